/* A day's file is CSV, followed by the periods that it covers and a checksum. Because the periods are in the
 * same file as the records, the loss of a record always shows as a gap. */
#include "proto/report/day_file.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/input.h"
#include "base/try.h"

#define HEADING                                                                                              \
    "kind,system,to,accepted_ms,prior_wait_ms,acknowledged_ms,end,ended_ms,overdue,rerouted,rung,key,"       \
    "series,order"
#define COVERS "# covers,"
#define LINE_SIZE 512U
#define TIME_MAX_MS (UINT64_C(1) << 48)

static const char *const kinds[WP_STAT_KINDS] = {[WP_STAT_RING] = "ring",
    [WP_STAT_REFUSED] = "refused",
    [WP_STAT_LOAD_TEST] = "load-test",
    [WP_STAT_PAGE] = "page"};

static const char *const ends[WP_END_COUNT] = {[WP_END_NONE] = "",
    [WP_END_CLOSED] = "closed",
    [WP_END_CLOSED_BY_SENDER] = "closed-by-sender",
    [WP_END_RECALLED] = "recalled",
    [WP_END_REPLACED] = "replaced",
    [WP_END_DELIVERED] = "delivered"};

/* The last line, without its end. `b2sum -l 128` gives the same hash. */
static void checksum_format(const void *data, size_t size, char ret_line[LINE_SIZE])
{
    uint8_t hash[16];
    char text[2 * sizeof hash + 1];
    crypto_generichash(hash, sizeof hash, data, size, NULL, 0);
    snprintf(ret_line, LINE_SIZE, "# checksum,%s", sodium_bin2hex(text, sizeof text, hash, sizeof hash));
}

[[nodiscard]] static int record_format(const struct wp_stat_record *record, struct wp_buffer *out)
{
    char line[LINE_SIZE], key[2 * WP_STAT_KEY_SIZE + 1], series[sizeof key];
    sodium_bin2hex(key, sizeof key, record->key, WP_STAT_KEY_SIZE);
    sodium_bin2hex(series, sizeof series, record->series, WP_STAT_KEY_SIZE);
    size_t size = (size_t)snprintf(line, sizeof line,
        "%s,%s,%s,%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%s,%" PRIu64 ",%d,%d,%d,%s,%s,%" PRIu64 "\n",
        kinds[record->kind], record->system, record->to, record->accepted_ms, record->prior_wait_ms,
        record->acknowledged_ms, ends[record->end], record->ended_ms, record->overdue, record->rerouted,
        record->rung, key, series, record->alert_order);
    WP_ASSERT(size < sizeof line);
    return wp_buffer_append(out, line, size);
}

int wp_day_file_format(const struct wp_stat_set *set, struct wp_buffer *out)
{
    char line[LINE_SIZE];
    size_t start = out->size;
    WP_TRY(wp_buffer_append(out, HEADING "\n", strlen(HEADING "\n")));
    for (uint32_t i = 0; i < set->count; i++) {
        WP_TRY(record_format(&set->records[i], out));
    }
    for (uint32_t i = 0; i < set->period_count; i++) {
        const struct wp_period *period = &set->periods[i];
        snprintf(line, sizeof line, COVERS "%" PRIu64 ",%" PRIu64 "\n", period->since_ms, period->until_ms);
        WP_TRY(wp_buffer_append(out, line, strlen(line)));
    }
    checksum_format(out->data + start, out->size - start, line);
    WP_TRY(wp_buffer_append(out, line, strlen(line)));
    return wp_buffer_append(out, "\n", 1);
}

/* The unread fields of a line. After a bad one, the values that are read mean nothing. */
struct fields {
    char *rest;
    bool is_bad;
};

static const char *field_next(struct fields *fields)
{
    if (!fields->rest) {
        fields->is_bad = true;
        return "";
    }
    return strsep(&fields->rest, ",");
}

static uint64_t number_next(struct fields *fields, uint64_t max)
{
    const char *text = field_next(fields);
    char *end;
    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    fields->is_bad |= text[0] < '0' || text[0] > '9' || *end || errno || number > max;
    return number;
}

static unsigned word_next(struct fields *fields, const char *const *words, unsigned count)
{
    const char *text = field_next(fields);
    for (unsigned i = 0; i < count; i++) {
        if (strcmp(text, words[i]) == 0) {
            return i;
        }
    }
    fields->is_bad = true;
    return 0;
}

static void key_next(struct fields *fields, uint8_t ret_key[WP_STAT_KEY_SIZE])
{
    const char *text = field_next(fields);
    size_t size = 0;
    int failed = sodium_hex2bin(ret_key, WP_STAT_KEY_SIZE, text, strlen(text), NULL, &size, NULL);
    fields->is_bad |= failed || size != WP_STAT_KEY_SIZE;
}

[[nodiscard]] static int record_parse(struct fields fields, struct wp_stat_set *set)
{
    struct wp_stat_record record = {.kind = word_next(&fields, kinds, WP_STAT_KINDS)};
    const char *system = field_next(&fields);
    const char *to = field_next(&fields);
    record.accepted_ms = number_next(&fields, TIME_MAX_MS);
    record.prior_wait_ms = number_next(&fields, TIME_MAX_MS);
    record.acknowledged_ms = number_next(&fields, TIME_MAX_MS);
    record.end = word_next(&fields, ends, WP_END_COUNT);
    record.ended_ms = number_next(&fields, TIME_MAX_MS);
    record.overdue = number_next(&fields, 1);
    record.rerouted = number_next(&fields, 1);
    record.rung = number_next(&fields, 1);
    key_next(&fields, record.key);
    key_next(&fields, record.series);
    record.alert_order = number_next(&fields, UINT64_MAX);
    if (fields.is_bad || fields.rest || (system[0] && !wp_address_valid(system)) ||
        (to[0] && !wp_address_well_formed(to))) {
        return WP_E_CORRUPT;
    }
    snprintf(record.system, sizeof record.system, "%s", system);
    snprintf(record.to, sizeof record.to, "%s", to);
    return wp_stat_set_add(set, &record);
}

[[nodiscard]] static int period_parse(struct fields fields, struct wp_stat_set *set)
{
    uint64_t since_ms = number_next(&fields, TIME_MAX_MS);
    uint64_t until_ms = number_next(&fields, TIME_MAX_MS);
    if (fields.is_bad || fields.rest) {
        return WP_E_CORRUPT;
    }
    return wp_stat_set_cover(set, since_ms, until_ms);
}

/* Overwrites the separators in the text, which has no line end after its checksum. */
[[nodiscard]] static int text_parse(char *text, size_t size, struct wp_stat_set *set)
{
    char *last = strrchr(text, '\n'), checksum[LINE_SIZE];
    if (!last || strlen(text) != size) {
        return WP_E_CORRUPT;
    }
    checksum_format(text, (size_t)(last + 1 - text), checksum);
    *last = '\0';
    if (strcmp(last + 1, checksum) != 0 || strcmp(strsep(&text, "\n"), HEADING) != 0) {
        return WP_E_CORRUPT;
    }
    while (text) {
        char *line = strsep(&text, "\n");
        if (strncmp(line, COVERS, strlen(COVERS)) == 0) {
            WP_TRY(period_parse((struct fields){.rest = line + strlen(COVERS)}, set));
        } else {
            WP_TRY(record_parse((struct fields){.rest = line}, set));
        }
    }
    return WP_OK;
}

int wp_day_file_parse(struct wp_slice bytes, struct wp_stat_set *set)
{
    if (bytes.size == 0) {
        return WP_E_CORRUPT;
    }
    struct wp_input input;
    int error = wp_input_decode(bytes.data, bytes.size, &input);
    if (error == WP_E_MALFORMED) {
        return WP_E_CORRUPT;
    }
    WP_TRY(error);
    uint32_t count = set->count, period_count = set->period_count;
    error = text_parse(input.text, input.size, set);
    if (error) {
        set->count = count;
        set->period_count = period_count;
    }
    wp_input_free(&input);
    return error;
}
