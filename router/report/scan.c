/* Summarises traces. Only a STAT's home describes it, but a ring is traced by the shard of whoever was rung.
 */
#include "router/report/scan.h"

#include <stdlib.h>

#include "proto/frame.h"
#include "proto/load_test.h"
#include "proto/report.pb-c.h"
#include "proto/ring.h"
#include "router/state/paging/paging.h"
#include "router/state/records/epoch.h"

#define STEPS_MAX 16384U /* A batch ends early if its traces are those of large teams. */

static Wp__StatSummary__End end_of(const struct wp_step *step)
{
    if (step->kind == WP_STEP_CLOSED) {
        return WP__STAT_SUMMARY__END__CLOSED;
    }
    if (step->kind == WP_STEP_RECALLED && step->recall.reason == WP_RECALL_REPLACED) {
        return WP__STAT_SUMMARY__END__REPLACED;
    }
    if (step->kind == WP_STEP_RECALLED) {
        return WP__STAT_SUMMARY__END__RECALLED;
    }
    if (step->kind == WP_STEP_ACKNOWLEDGED && step->ack.rank == WP_BY_DELIVERY) {
        return WP__STAT_SUMMARY__END__SETTLED;
    }
    return WP__STAT_SUMMARY__END__NONE;
}

static Wp__StatSummary__Kind kind_of(const struct wp_page *page)
{
    if (!page->is_home) {
        return WP__STAT_SUMMARY__KIND__RING;
    }
    if (wp_load_test_same_run(page->head.sender, page->head.address)) {
        return WP__STAT_SUMMARY__KIND__LOAD_TEST;
    }
    if (wp_page_has(page, WP_STEP_REJECTED) &&
        (!page->timer.started_ms || wp_page_has(page, WP_STEP_MERGED))) {
        return WP__STAT_SUMMARY__KIND__REFUSED;
    }
    return WP__STAT_SUMMARY__KIND__PAGE;
}

/* A resend's answer is traced with its original. A home that has only heard of a recall has had no STAT. */
static bool is_listed(const struct wp_page *page)
{
    if (!wp_page_is_stat(page) || page->head.is_resend || page->head.merged) {
        return false;
    }
    if (!page->is_home) {
        return wp_page_has(page, WP_STEP_RING);
    }
    return page->timer.started_ms || wp_page_has(page, WP_STEP_REJECTED);
}

/* The summary borrows from the trace. */
static Wp__StatSummary summary_of(const struct wp_trace *trace)
{
    const struct wp_page_head *head = &trace->page.head;
    Wp__StatSummary stat = WP__STAT_SUMMARY__INIT;
    stat.kind = kind_of(&trace->page);
    stat.id = wp_lend_bytes(head->id, WP_UUID_SIZE);
    stat.sender = wp_lend_text(head->sender);
    stat.address = wp_lend_text(head->address);
    stat.from_system = head->from_system;
    if (!head->rules->reroutes) { /* Feature level 3 knows only that no device encrypted it. */
        stat.from_system = head->rules->follows_people && !head->resendable;
    }
    stat.accepted_ms = wp_page_accepted_ms(&trace->page);
    stat.prior_wait_ms = wp_page_prior_wait_ms(&trace->page);
    stat.overdue = wp_page_has(&trace->page, WP_STEP_OVERDUE);
    if (trace->page.timer.deadline_ms && stat.prior_wait_ms >= trace->page.timer.deadline_ms) {
        stat.overdue = true;
    }
    if (head->meant_for) {
        stat.meant_for = wp_lend_text(head->meant_for);
    }
    if (head->alert_order) {
        stat.alert = wp_lend_bytes(head->alert, WP_ALERT_SIZE);
        stat.alert_order = head->alert_order;
    }
    for (uint32_t i = 0; i < trace->step_count; i++) {
        const struct wp_step *step = &trace->steps[i];
        if (!stat.end && end_of(step)) {
            stat.end = end_of(step);
            stat.ended_ms = step->time_ms;
            stat.closed_by_sender = step->kind == WP_STEP_CLOSED && step->name[0];
        }
        if (!stat.acknowledged_ms && step->kind == WP_STEP_ACKNOWLEDGED && step->ack.rank > WP_BY_DELIVERY) {
            stat.acknowledged_ms = step->time_ms;
        }
        if (step->kind == WP_STEP_RING &&
            (step->ring.outcome == WP_RING(RING_STARTED) || step->ring.outcome == WP_RING(TEXT_ACCEPTED))) {
            stat.rung = true;
        }
    }
    return stat;
}

static const struct wp_trace *cursor_find(
    const struct wp_machine *machine, const struct wp_scan_cursor *cursor)
{
    for (const struct wp_trace *trace = wp_trace_newest(machine, cursor->id); trace; trace = trace->same_id) {
        if (trace->number == cursor->number) {
            return trace;
        }
    }
    /* Traces are mostly dropped oldest first, so few remain before one that is gone. */
    const struct wp_trace *trace = TAILQ_FIRST(&wp_machine_traces(machine)->all);
    while (trace && trace->number < cursor->number) {
        trace = TAILQ_NEXT(trace, all);
    }
    return trace;
}

static void coverage_limit(Wp__StatBatch *batch, Wp__StatBatch__Limit limit, uint64_t from_ms)
{
    if (from_ms > batch->covered_from_ms) {
        batch->covered_from_ms = from_ms;
        batch->limit = limit;
    }
}

int wp_report_scan(const struct wp_machine *machine, const struct wp_scan_cursor *cursor, uint64_t now_ms,
    struct wp_buffer *out)
{
    Wp__StatSummary *list[WP_SCAN_TRACES_MAX], *stats = malloc(WP_SCAN_TRACES_MAX * sizeof *stats);
    if (!stats) {
        return WP_E_NOMEM;
    }
    Wp__StatBatch batch = WP__STAT_BATCH__INIT;
    batch.stats = list;
    batch.now_ms = now_ms;
    if (TAILQ_EMPTY(&wp_machine_traces(machine)->all)) {
        struct wp_machine_totals totals;
        wp_machine_totals(machine, &totals);
        batch.is_empty = totals.users == 0;
    }
    if (now_ms >= wp_traces_keep_ms(machine)) {
        coverage_limit(&batch, WP__STAT_BATCH__LIMIT__AGE, now_ms - wp_traces_keep_ms(machine) + 1);
    }
    coverage_limit(&batch, WP__STAT_BATCH__LIMIT__DROPPED, wp_traces_dropped_ms(machine) + 1);
    coverage_limit(&batch, WP__STAT_BATCH__LIMIT__EPOCH, wp_machine_epoch(machine).began_ms);
    const struct wp_trace *trace = cursor_find(machine, cursor);
    if (!wp_trace_lane_shown(machine, WP__LANE__STAT)) {
        batch.limit = WP__STAT_BATCH__LIMIT__OFF;
        trace = NULL;
    }
    for (uint32_t i = 0, steps = 0; trace && i < WP_SCAN_TRACES_MAX && steps < STEPS_MAX; i++) {
        if (is_listed(&trace->page)) {
            stats[i] = summary_of(trace);
            list[batch.n_stats++] = &stats[i];
            steps += trace->step_count;
        }
        trace = TAILQ_NEXT(trace, all);
    }
    if (trace) {
        batch.next_number = trace->number;
        batch.next_id = wp_lend_bytes(trace->page.head.id, WP_UUID_SIZE);
    }
    int error = WP_E_NOMEM;
    uint8_t *room = wp_buffer_reserve(out, wp__stat_batch__get_packed_size(&batch));
    if (room) {
        out->size += wp__stat_batch__pack(&batch, room);
        error = WP_OK;
    }
    free(stats);
    return error;
}
