/* Reports do not arrive in their order: a STAT overtakes a routine result, and a cover may get the final
 * result before the preliminary one. So each report is compared with all others of its sender and link key,
 * which are one list (lists.h).
 *
 * 1. The sender's times of issue decide if both reports state one and they differ. Otherwise the times at
 *    which the reports reached a gateway do.
 * 2. The pages of one report are not later than each other. */
#include "client/core/history/reports.h"

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"

/* What decides the order of a stored report. */
struct issue {
    int64_t key;
    uint64_t report, time_s, written_ms;
};

struct issues {
    size_t count;
    struct issue items[WP_LATER_REPORTS_MAX];
};

void wp_report_read(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message)
{
    if (letter->link_key.len != WP_ALERT_SIZE || message->sealing != WP__SEALING__GATEWAY) {
        return;
    }
    Wp__HomeReport report = WP__HOME_REPORT__INIT;
    report.link_key = letter->link_key;
    report.link_report = letter->link_report;
    report.link_time_s = letter->link_time_s;
    message->report = wp_arena_copy(core, &report, sizeof report, 0);
}

void wp_report_write(const Wp__HomeMessage *message, Wp__Letter *letter)
{
    if (message->report) {
        letter->link_key = message->report->link_key;
        letter->link_report = message->report->link_report;
        letter->link_time_s = message->report->link_time_s;
    }
}

static int64_t list_of(const struct wp_core *core, const Wp__HomeMessage *message)
{
    uint8_t mark[WP_MARK_SIZE];
    wp_store_mark(core->store, WP_TABLE_STATS, wp_text_slice(message->from),
        wp_binary_slice(message->report->link_key), mark);
    return (int64_t)wp_get_u64le(mark);
}

static struct issue issue_of(int64_t key, const Wp__HomeMessage *message)
{
    const Wp__HomeReport *report = message->report;
    return (struct issue){key, report->link_report, report->link_time_s, wp_message_written_ms(message)};
}

static bool precedes(const struct issue *one, const struct issue *other)
{
    if (one->time_s && other->time_s && one->time_s != other->time_s) {
        return one->time_s < other->time_s;
    }
    if (one->written_ms != other->written_ms) {
        return one->written_ms < other->written_ms;
    }
    return one->key < other->key;
}

/* Loads the link key's pages of other reports. A list can name a message that is gone, or
 * a copy whose original has since come with another key. */
static void others_load(struct wp_core *core, const Wp__HomeMessage *message, struct issues *ret_others)
{
    struct wp_scan scan = wp_list_scan(list_of(core, message));
    const Wp__HomeReport *report = message->report;
    ret_others->count = 0;
    for (int64_t key; ret_others->count < WP_LATER_REPORTS_MAX && (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *other;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, &row, &other) == WP_OK && other->report &&
            wp_slice_equal(wp_binary_slice(other->report->link_key), wp_binary_slice(report->link_key)) &&
            (!report->link_report || other->report->link_report != report->link_report)) {
            ret_others->items[ret_others->count++] = issue_of(key, other);
        }
        wp_scope_end(core, outer);
    }
}

static void later_mark(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, key, &row, &message) == WP_OK && message->report &&
        !message->report->has_later) {
        message->report->has_later = true;
        wp_message_change_quietly(core, &row, message);
    }
    wp_scope_end(core, outer);
}

void wp_report_file(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    if (!message->report) {
        return;
    }
    struct issues others;
    const struct issue own = issue_of(key, message);
    others_load(core, message, &others);
    for (const struct issue *other = others.items; other < others.items + others.count; other++) {
        if (precedes(other, &own)) {
            later_mark(core, other->key);
        } else if (precedes(&own, other)) {
            later_mark(core, key);
        }
    }
    wp_list_set(core, list_of(core, message), key, true);
}

void wp_later_reports_load(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, struct wp_later_reports *ret_reports)
{
    ret_reports->count = 0;
    if (!message->report || !message->report->has_later) {
        return;
    }
    struct issues others;
    const struct issue *sorted[WP_LATER_REPORTS_MAX], own = issue_of(key, message);
    others_load(core, message, &others);
    for (const struct issue *other = others.items; other < others.items + others.count; other++) {
        if (!precedes(&own, other)) {
            continue;
        }
        size_t place = ret_reports->count++;
        for (; place > 0 && precedes(other, sorted[place - 1]); place--) {
            sorted[place] = sorted[place - 1];
        }
        sorted[place] = other;
    }
    for (size_t i = 0; i < ret_reports->count; i++) {
        ret_reports->keys[i] = sorted[i]->key;
    }
}
