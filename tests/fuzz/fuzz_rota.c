/* Parses arbitrary bytes as a rota, in either format. Its shifts are what a router accepts. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "ctl/schedule/calendar.h"
#include "ctl/schedule/midnight.h"
#include "ctl/schedule/moment.h"
#include "ctl/schedule/people.h"
#include "ctl/schedule/precedence.h"
#include "ctl/schedule/skipped.h"
#include "ctl/schedule/table.h"
#include "proto/role.h"

#define NEW_YEAR_2027_S 1798761600

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void shifts_check(struct ctl_schedule *schedule)
{
    WP_ASSERT(schedule->count > 0 && schedule->count <= WP_ROLE_SHIFTS_MAX);
    ctl_schedule_resolve(schedule);
    ctl_schedule_check(schedule);
    ctl_precedence_apply(schedule);
    ctl_skipped_check(schedule);
    for (uint32_t i = 0; i < schedule->count; i++) {
        const struct ctl_shift *shift = &schedule->shifts[i];
        WP_ASSERT(schedule->from_s <= schedule->first_s && schedule->first_s <= shift->from_s);
        WP_ASSERT(shift->from_s < shift->until_s && shift->until_s <= schedule->last_s);
        WP_ASSERT(i == 0 || shift[-1].from_s <= shift->from_s);
        WP_ASSERT(json_object_get(schedule->users, shift->person));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct ctl_schedule schedule = {.from_s = NEW_YEAR_2027_S,
        .zone.name = "Europe/London",
        .handover_s = 8 * 3600,
        .date_orders = CTL_ANY_ORDER,
        .role = "cardio",
        .role_name = "",
        .ignored = "registrar",
        .users =
            json_pack("{s:{s:s}, s:{s:s}}", "omar", "name", "Omar Haddad", "priya", "name", "Dr Priya Nair"),
        .is_feed = size % 2};
    WP_ASSERT(ctl_hours_define(
        "Day 08:00-20:00, Night 8pm-8am, X=on, C=off, W=Fri 17:00-Mon 08:00", &schedule.hours));
    /* A first line that begins with "!" is --layout, and one with "?" is --shifts. */
    char setting[512] = "";
    const uint8_t *stop = size > 0 && (data[0] == '!' || data[0] == '?') ? memchr(data, '\n', size) : NULL;
    if (stop && (size_t)(stop - data) < sizeof setting) {
        memcpy(setting, data + 1, (size_t)(stop - data) - 1);
        if (data[0] == '!') {
            schedule.layout = setting;
        } else {
            (void)ctl_hours_define(setting, &schedule.hours);
        }
        size -= (size_t)(stop + 1 - data);
        data = stop + 1;
    }
    struct wp_input input;
    char *bytes = malloc(size + 1);
    WP_ASSERT(bytes);
    memcpy(bytes, data, size);
    bool is_calendar = ctl_calendar_unfold(bytes, &size);
    if (!wp_input_decode(bytes, size, &input)) {
        ctl_midnight_parse(
            &schedule, is_calendar ? ctl_calendar_parse : ctl_rota_table_parse, input.text, input.size);
        ctl_schedule_end(&schedule);
        if (!schedule.remarks.problems) {
            shifts_check(&schedule);
        }
        (void)ctl_schedule_free(&schedule, NULL);
        wp_input_free(&input);
    }
    json_decref(schedule.users);
    free(bytes);
    return 0;
}
