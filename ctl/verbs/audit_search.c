/* `audit search`: one page of the audit log, newest first, without reading the whole chains.
 *
 * 1. Each chain is read backwards, and each record is checked against the hash in the one after it.
 * 2. A cursor has, for each shard, the newest record that earlier pages have not passed.
 * 3. The record that a request was `asked` is hidden if its outcome follows within CONTEXT_RECORDS. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/json.h"
#include "ctl/access/filter.h"
#include "ctl/verbs/audit.h"
#include "proto/audit.h"
#include "proto/schema.h"

#define LIMIT_DEFAULT 100U
#define CHUNK_RECORDS 1000U /* The most that a router returns. */
#define CONTEXT_RECORDS 500U
#define BEYOND_THE_END (UINT64_C(1) << 62)

struct reader {
    uint32_t shard;
    uint64_t first;  /* The oldest record that the chain keeps. */
    uint64_t cursor; /* The newest record that has not been passed; 0: none is left. */
    uint64_t unread; /* The newest that has not been fetched. */
    unsigned chunk;
    bool linked; /* `hash` is that of record `unread`. */
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    json_t *rows;     /* Fetched, to be shown, newest first. */
    size_t at;        /* In `rows`. */
    json_t *outcomes; /* By request, how many still lack their `asked`. */
};

struct search {
    const struct ctl_arguments *arguments;
    struct ctl_access *access;
    struct wp_arena arena;
    struct reader *readers;
    unsigned reader_count;
    unsigned limit;
    json_int_t since_ms, until_ms;
};

[[nodiscard]] static int records_get(struct search *search, const struct reader *reader, uint64_t after,
    const char *query, json_t **ret_answer)
{
    char path[96];
    (void)snprintf(path, sizeof path, "/v1/audit/%u/%" PRIu64 "%s", reader->shard, after, query);
    return ctl_call(search->access, "GET", path, NULL, ret_answer);
}

static bool base64_decode(const json_t *value, uint8_t *bytes, size_t room, size_t *ret_size)
{
    return json_is_string(value) &&
           sodium_base642bin(bytes, room, json_string_value(value), json_string_length(value), NULL, ret_size,
               NULL, sodium_base64_VARIANT_ORIGINAL) == 0;
}

/* The record lives until the next call. NULL: it is unreadable. */
static const Wp__AuditRecord *record_decode(
    struct search *search, uint32_t shard, const json_t *row, uint8_t ret_hash[WP_AUDIT_HASH_SIZE])
{
    uint8_t bytes[4096];
    size_t size;
    Wp__AuditRecord *record;
    wp_arena_reset(&search->arena);
    if (!base64_decode(json_object_get(row, "record"), bytes, sizeof bytes, &size) ||
        wp_schema_decode(&wp__audit_record__descriptor, wp_slice(bytes, size), &search->arena,
            (ProtobufCMessage **)&record) ||
        record->previous.len != WP_AUDIT_HASH_SIZE) {
        return NULL;
    }
    wp_audit_hash(shard, (uint64_t)wp_json_number(row, "sequence"), wp_slice(bytes, size), ret_hash);
    return record;
}

/* Counts an outcome, or returns whether an `asked` has one. */
static bool is_answered(struct reader *reader, const Wp__AuditRecord *record)
{
    char key[4 * WP_AUDIT_TEXT_MAX];
    (void)snprintf(key, sizeof key, "%s\n%s\n%s", record->actor, record->action, record->object);
    json_int_t count = wp_json_number(reader->outcomes, key);
    bool asked = strcmp(record->outcome, WP_AUDIT_ASKED) == 0;
    if (asked && count <= 1) {
        json_object_del(reader->outcomes, key);
    } else {
        json_object_set_new(reader->outcomes, key, json_integer(asked ? count - 1 : count + 1));
    }
    return asked && count > 0;
}

/* Handles the record `unread`. */
[[nodiscard]] static int record_handle(struct search *search, struct reader *reader, const json_t *packed)
{
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    const Wp__AuditRecord *record = record_decode(search, reader->shard, packed, hash);
    uint64_t sequence = reader->unread--;
    bool intact = record && (uint64_t)wp_json_number(packed, "sequence") == sequence &&
                  (!reader->linked || memcmp(hash, reader->hash, sizeof hash) == 0);
    if (intact && !is_answered(reader, record) && sequence <= reader->cursor) {
        intact = !json_array_append_new(reader->rows,
            json_pack("{s:i, s:I, s:I, s:s, s:s, s:s, s:s}", "shard", (int)reader->shard, "sequence",
                (json_int_t)sequence, "time_ms", (json_int_t)record->time_ms, "actor", record->actor,
                "action", record->action, "object", record->object, "outcome", record->outcome));
    }
    if (!intact) {
        return ctl_fail(CTL_REFUSED,
            "audit chain of shard %u: record %" PRIu64
            " is missing or was modified; see wardpostctl audit verify",
            reader->shard, sequence);
    }
    memcpy(reader->hash, record->previous.data, sizeof reader->hash);
    reader->linked = true;
    return CTL_OK;
}

[[nodiscard]] static int chunk_read(struct search *search, struct reader *reader)
{
    json_t *answer = NULL;
    uint64_t after = reader->unread > reader->chunk ? reader->unread - reader->chunk : 0;
    int status = records_get(search, reader, after, "", &answer);
    const json_t *records = json_object_get(answer, "records");
    uint64_t lowest = (uint64_t)wp_json_number(json_array_get(records, 0), "sequence");
    /* A full chain drops its oldest records meanwhile, even between the reading of its head and of these. */
    reader->first = (uint64_t)wp_json_number(answer, "first");
    if (lowest > reader->first && (uint64_t)wp_json_number(answer, "last") >= WP_AUDIT_RECORDS_MAX &&
        after < reader->first) {
        reader->first = lowest;
    }
    reader->chunk = CHUNK_RECORDS;
    reader->at = 0;
    json_array_clear(reader->rows);
    while (!status && reader->unread > after && reader->unread >= reader->first) {
        status = record_handle(search, reader, json_array_get(records, reader->unread - lowest));
    }
    json_decref(answer);
    return status;
}

/* Makes rows[at] the reader's newest row, and `cursor` its number. */
[[nodiscard]] static int reader_fill(struct search *search, struct reader *reader)
{
    int status = CTL_OK;
    while (!status && reader->at == json_array_size(reader->rows) && reader->unread > 0 &&
           reader->unread >= reader->first && reader->cursor > 0) {
        status = chunk_read(search, reader);
    }
    reader->cursor = (uint64_t)wp_json_number(json_array_get(reader->rows, reader->at), "sequence");
    return status;
}

/* Lowers the cursor to the last record up to --until. Times never decrease along a chain. */
[[nodiscard]] static int until_seek(struct search *search, struct reader *reader)
{
    uint64_t low = reader->first > 0 ? reader->first - 1 : 0;
    int status = CTL_OK;
    while (!status && low + 1 < reader->cursor) {
        uint8_t hash[WP_AUDIT_HASH_SIZE];
        uint64_t middle = low + ((reader->cursor - low) / 2);
        json_t *answer = NULL;
        status = records_get(search, reader, middle, "?limit=1", &answer);
        const Wp__AuditRecord *record =
            record_decode(search, reader->shard, json_array_get(json_object_get(answer, "records"), 0), hash);
        if (record && (json_int_t)record->time_ms > search->until_ms) {
            reader->cursor = middle;
        } else {
            low = middle;
        }
        json_decref(answer);
    }
    return status;
}

/* `cursor` is set, and may lie beyond the chain's end. */
[[nodiscard]] static int reader_open(struct search *search, struct reader *reader)
{
    json_t *head = NULL;
    size_t size = 0;
    int status = records_get(search, reader, BEYOND_THE_END, "", &head);
    uint64_t last = (uint64_t)wp_json_number(head, "last");
    reader->first = (uint64_t)wp_json_number(head, "first");
    reader->cursor = reader->cursor < last ? reader->cursor : last;
    if (!status && search->until_ms && !search->arguments->after) {
        status = until_seek(search, reader);
    }
    reader->unread = reader->cursor + CONTEXT_RECORDS < last ? reader->cursor + CONTEXT_RECORDS : last;
    reader->linked = reader->unread == last &&
                     base64_decode(json_object_get(head, "hash"), reader->hash, sizeof reader->hash, &size);
    reader->chunk =
        reader->cursor == last && 2 * search->limit < CHUNK_RECORDS ? 2 * search->limit : CHUNK_RECORDS;
    json_decref(head);
    return status ? status : reader_fill(search, reader);
}

[[nodiscard]] static int readers_open(struct search *search)
{
    const char *text = search->arguments->after;
    int status = CTL_OK;
    for (unsigned i = 0; i < search->reader_count && !status; i++) {
        struct reader *reader = &search->readers[i];
        char *end = NULL;
        *reader = (struct reader){.shard = i + 1, .rows = json_array(), .outcomes = json_object()};
        reader->cursor = text ? strtoull(text, &end, 10) : UINT64_MAX;
        if (text && (end == text || *end != (i + 1 < search->reader_count ? '.' : '\0'))) {
            return ctl_fail(CTL_USAGE, "--after must be the cursor that the previous page gave");
        }
        text = text ? end + 1 : NULL;
        status = reader_open(search, reader);
    }
    return status;
}

static json_int_t time_of(const struct reader *reader)
{
    return wp_json_number(json_array_get(reader->rows, reader->at), "time_ms");
}

/* The reader whose row comes next, or NULL at the end of the log or of the period. */
static struct reader *reader_newest(const struct search *search)
{
    struct reader *newest = NULL;
    for (unsigned i = 0; i < search->reader_count; i++) {
        struct reader *reader = &search->readers[i];
        if (reader->cursor > 0 && (!newest || time_of(reader) > time_of(newest))) {
            newest = reader;
        }
    }
    return newest && time_of(newest) >= search->since_ms ? newest : NULL;
}

static bool row_matches(const struct search *search, json_t *row)
{
    const struct ctl_arguments *arguments = search->arguments;
    const char *const filters[][2] = {{"actor", arguments->actor}, {"what", arguments->action},
        {"of", arguments->object}, {"outcome", arguments->outcome}};
    bool matches = !search->until_ms || wp_json_number(row, "time_ms") <= search->until_ms;
    ctl_audit_words_put(row);
    for (size_t i = 0; i < sizeof filters / sizeof filters[0] && matches; i++) {
        const char *text = wp_json_string(row, filters[i][0]);
        matches = !filters[i][1] || (text && strcasestr(text, filters[i][1]));
    }
    return matches;
}

/* Stops before the first match that does not fit, so the next page is empty only after a time-out. */
[[nodiscard]] static int page_fill(struct search *search, json_t *page)
{
    uint64_t end_ms = wp_clock_boot_ms() + (search->arguments->timeout_s * UINT64_C(1000));
    int status = CTL_OK;
    bool late = false;
    for (struct reader *reader; !status && !late && (reader = reader_newest(search));) {
        json_t *row = json_array_get(reader->rows, reader->at);
        WP_ASSERT(row);
        if (!row_matches(search, row)) {
            late = wp_clock_boot_ms() >= end_ms;
        } else if (json_array_size(page) < search->limit) {
            json_array_append(page, row);
        } else {
            break;
        }
        reader->at++;
        status = reader_fill(search, reader);
    }
    return status;
}

static void page_print(const struct search *search, json_t *page)
{
    static const struct ctl_column columns[] = {{"time_ms", "TIME"}, {"actor", "ACTOR"}, {"what", "ACTION"},
        {"of", "OBJECT"}, {"outcome", "OUTCOME"}, {NULL, NULL}};
    const struct reader *newest = reader_newest(search);
    json_t *next = NULL;
    for (unsigned i = 0; newest && i < search->reader_count; i++) {
        json_t *before = next;
        next = json_sprintf(
            "%s%s%" PRIu64, i ? json_string_value(before) : "", i ? "." : "", search->readers[i].cursor);
        json_decref(before);
    }
    if (search->arguments->json) {
        ctl_print_json_new(json_pack("{s:O, s:O?, s:o?}", "records", page, "next", next, "next_ms",
            newest ? json_integer(time_of(newest)) : NULL));
    } else {
        ctl_print_table(page, columns);
    }
    if (next && !search->arguments->json) {
        ctl_fail(CTL_OK, "for older records, add --after %s", json_string_value(next));
    }
    json_decref(next);
}

[[nodiscard]] static int audit_search(const struct ctl_arguments *arguments)
{
    struct search search = {.arguments = arguments};
    int status = ctl_limit_read(arguments, LIMIT_DEFAULT, &search.limit);
    status = status ? status : ctl_period_read(arguments, true, &search.since_ms, &search.until_ms);
    status = status ? status : ctl_access_open(arguments, &search.access);
    if (status) {
        return status;
    }
    json_t *page = json_array();
    wp_arena_init(&search.arena, (size_t)64 * 1024);
    status = ctl_audit_chain_count(search.access, &search.reader_count);
    search.readers = calloc(search.reader_count + 1, sizeof *search.readers);
    if (!search.readers) {
        search.reader_count = 0;
        status = ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    if (!status) {
        status = readers_open(&search);
    }
    status = status ? status : page_fill(&search, page);
    if (!status) {
        page_print(&search, page);
    }
    for (unsigned i = 0; i < search.reader_count; i++) {
        json_decref(search.readers[i].rows);
        json_decref(search.readers[i].outcomes);
    }
    free(search.readers);
    wp_arena_fini(&search.arena);
    json_decref(page);
    ctl_access_close(&search.access);
    return status;
}

const struct ctl_verb ctl_audit_search_verbs[] = {
    {"audit search", NULL, "show one page of the audit log, newest first",
        "wardpostctl audit search --object alice --since 7d", FOR_CLUSTER | FOR_AUDIT | FOR_PATIENCE,
        .run = audit_search, .console = true},
    {0},
};
