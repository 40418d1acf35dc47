/* Parses arbitrary bytes as a staff list. A list without problems holds only what a router accepts, and the
 * directory finds each of its users. The bytes also serve as a search text, a duration and a telephone
 * number. */
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/input.h"
#include "ctl/import/staff.h"
#include "ctl/import/staff_check.h"
#include "proto/phone.h"
#include "proto/ring.h"
#include "proto/search.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void row_check(const json_t *row, const struct wp_search_query *arbitrary)
{
    const char *user = json_string_value(json_object_get(row, "user"));
    WP_ASSERT(user && wp_address_valid(user));
    json_t *teams = json_object_get(row, "teams");
    for (void *at = json_object_iter(teams); at; at = json_object_iter_next(teams, at)) {
        WP_ASSERT(wp_address_valid(json_object_iter_key(at)));
    }
    const char *phone = json_string_value(json_object_get(row, "phone"));
    WP_ASSERT(!phone || !wp_profile_field_problem(WP_PROFILE_PHONE, phone));
    const json_t *phones = json_object_get(row, "team_phones");
    for (size_t i = 0; i < json_array_size(phones); i++) {
        const json_t *entry = json_array_get(phones, i);
        phone = json_string_value(json_object_get(entry, "phone"));
        WP_ASSERT(wp_address_valid(json_string_value(json_object_get(entry, "team"))));
        WP_ASSERT(!phone || !wp_profile_field_problem(WP_PROFILE_PHONE, phone));
    }
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        const char *target = json_string_value(json_object_get(row, wp_ring_channel_word(channel)));
        WP_ASSERT(!target || !wp_ring_target_problem(channel, target));
    }
    char folded[WP_PROFILE_DESCRIBING][WP_SEARCH_FOLDED_SIZE];
    for (int i = 0; i < WP_PROFILE_DESCRIBING; i++) {
        const char *text = json_string_value(json_object_get(row, wp_profile_fields[i]));
        WP_ASSERT(!text || !wp_profile_text_problem(text));
        WP_ASSERT(wp_search_fold(text ? text : "", folded[i]) < WP_SEARCH_FOLDED_SIZE);
    }
    const char *const fields[WP_PROFILE_DESCRIBING] = {folded[0], folded[1], folded[2]};
    uint8_t order[WP_SEARCH_ORDER_SIZE];
    struct wp_search_query query;
    wp_search_query_parse(user, &query);
    WP_ASSERT(wp_search_match(&query, user, fields, order));
    wp_search_match(arbitrary, user, fields, order);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_input input;
    if (wp_input_decode(data, size, &input)) {
        return 0;
    }
    struct wp_search_query query;
    wp_search_query_parse(input.text, &query);
    WP_ASSERT(wp_duration_parse_ms(input.text) % 1000 == 0);
    struct wp_phone phone;
    WP_ASSERT(
        wp_phone_read(input.text, &phone) || !wp_profile_field_problem(WP_PROFILE_PHONE, phone.written));
    struct ctl_csv csv = {.literal = size % 4 == 0};
    /* A first line that begins with "!" is --layout. */
    struct ctl_columns columns = {0};
    char *text = input.text;
    char *stop = text[0] == '!' ? strchr(text, '\n') : NULL;
    if (stop) {
        *stop = '\0';
        columns.layout = text + 1;
        text = stop + 1;
    }
    size_t text_size = input.size - (size_t)(text - input.text);
    json_t *users = ctl_staff_parse(&csv, &columns, text, text_size);
    json_t *cluster = json_pack("{s:{s:s, s:s}}", "00417", "user", "00417", "phone", "0123");
    ctl_staff_check(&csv, users, cluster, cluster);
    size_t problems = json_array_size(csv.problems);
    WP_ASSERT(problems <= CTL_CSV_REMARKS_MAX);
    for (size_t i = 0; problems == 0 && i < json_array_size(users); i++) {
        row_check(json_array_get(users, i), &query);
    }
    (void)ctl_columns_finish(&columns, &csv, NULL);
    json_decref(cluster);
    json_decref(users);
    wp_input_free(&input);
    return 0;
}
