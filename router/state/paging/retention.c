/* When traces are removed, and the end of an entry.
 *
 * 1. A pinned page never ages out: an overdue STAT, or an integration's page that no device has taken.
 * 2. A full shard drops what costs least.
 * 3. Before an open page is dropped, for room or for age, it gets the chance to raise the alarm.
 * 4. A decided page with an open part does not age out for OPEN_PART_KEEP_MS, whatever the policies say.
 * 5. From feature level 7, trace_lanes decides only what operators see. A page that its home has dropped can
 * no longer be acted on, so a full shard drops a finished page only after all mere traces. */
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/state/directory/cover.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/alert.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/deferred.h"
#include "router/state/paging/flood.h"
#include "router/state/paging/presence.h"
#include "router/state/paging/status.h"
#include "router/state/traces/held.h"

#define CLUSTER_RECORDS_MAX 1000000U
#define SHARD_RECORDS_MIN 20000U
#define AGED_PER_ENTRY_MAX 256U
#define DAY_MS UINT64_C(86400000)
#define KEEP_DAYS_DEFAULT 7U
#define OPEN_PART_KEEP_MS (7 * DAY_MS)
#define IDLE_TRIM_MS 60000U /* Any entry removes old traces; an idle shard gets one this much later. */

/* What removing a trace would cost, lowest first. */
enum loss {
    LOSS_REFUSAL,
    LOSS_UNSEEN_HISTORY,
    LOSS_HISTORY,
    LOSS_FINISHED_PAGE,
    LOSS_ROUTINE_DELIVERY,
    LOSS_DELIVERY,
    LOSS_ACKNOWLEDGEMENT,
    LOSS_DEADLINE
};

/* Whether phones show the message as a page, and need this trace to act on it. They show a system's routine
 * message to a person or team as an ordinary message, until somebody acts on it. */
static bool takes_acts(const struct wp_page *page)
{
    bool is_ordinary = page->head.from_system && page->head.lane == WP__LANE__ROUTINE &&
                       !page->addressing->has_holder && page->chain.cover_count == 0;
    return page->head.rules->keeps_status && wp_page_is_decided(page) &&
           (!is_ordinary || page->status.is_touched);
}

static enum loss loss_of(const struct wp_machine *machine, const struct wp_page *page)
{
    if (wp_page_climb_due_ms(page) != UINT64_MAX) {
        return LOSS_DELIVERY;
    }
    bool is_page = takes_acts(page);
    bool is_owed =
        wp_page_is_live(page) || ((page->status.is_touched || is_page) && wp_page_has_open_part(page));
    if (page->state == WP_PAGE_UNOPENED || (is_owed && !wp_page_is_active(page))) {
        return LOSS_ROUTINE_DELIVERY;
    }
    if (wp_page_awaits_delivery(page) && wp_page_needs_taker(page)) {
        return page->head.lane == WP__LANE__ROUTINE ? LOSS_ROUTINE_DELIVERY : LOSS_DELIVERY;
    }
    if (wp_page_has(page, WP_STEP_MERGED) && wp_page_has(page, WP_STEP_REJECTED)) {
        return LOSS_REFUSAL;
    }
    if (!is_page && wp_page_awaits_delivery(page) && !page->addressing->has_holder &&
        !wp_page_has(page, WP_STEP_ALERT) && !wp_page_has(page, WP_STEP_VACANT) &&
        !wp_trace_lane_shown(machine, page->head.lane)) {
        return LOSS_UNSEEN_HISTORY;
    }
    if (wp_page_open(page->state) && page->timer.escalate_ms) {
        return LOSS_DEADLINE;
    }
    if (wp_page_is_rejected(page)) {
        return LOSS_REFUSAL;
    }
    bool is_recent = machine->time_ms < page->head.time_ms + DAY_MS;
    if (wp_page_needs_taker(page) && (is_recent || wp_page_is_pinned(page))) {
        return LOSS_ACKNOWLEDGEMENT;
    }
    if (is_page) {
        return LOSS_FINISHED_PAGE;
    }
    return LOSS_HISTORY;
}

uint64_t wp_traces_keep_ms(const struct wp_machine *machine)
{
    if (machine->level < 7 && machine->limits.trace_lanes == WP_TRACE_OFF) {
        return DAY_MS;
    }
    if (machine->limits.trace_keep_days == 0) {
        return KEEP_DAYS_DEFAULT * DAY_MS;
    }
    return machine->limits.trace_keep_days * DAY_MS;
}

/* Whether it is an open STAT whose home is yet to say that it is overdue or has ended. Only the home has its
 * deadline, and after a leap in time the trace is old before that signal arrives. */
static bool awaits_home(const struct wp_machine *machine, const struct wp_page *page)
{
    return machine->level >= 4 && machine->limits.stat_deadline_s > 0 && !page->is_home &&
           page->head.rules->kept_until_answered && wp_page_is_stat(page) && wp_page_is_active(page);
}

/* Until when the page cannot age out, whatever the policies say. */
static uint64_t spared_until_ms(const struct wp_page *page)
{
    if (wp_page_is_pinned(page)) {
        return UINT64_MAX;
    }
    if (wp_page_has_open_part(page)) {
        return page->head.time_ms + OPEN_PART_KEEP_MS;
    }
    return 0;
}

/* The oldest trace that can age out, if it has done so by `time_ms`; or NULL. */
static struct wp_trace *aged_by(struct wp_machine *machine, uint64_t time_ms)
{
    struct wp_traces *traces = &machine->traces;
    struct wp_trace *trace = TAILQ_FIRST(&traces->all);
    if (traces->pinned && time_ms < traces->pinned_until_ms) {
        trace = TAILQ_NEXT(traces->pinned, all);
    } else {
        traces->pinned = NULL;
        traces->pinned_until_ms = UINT64_MAX;
    }
    for (; trace && spared_until_ms(&trace->page) > time_ms; trace = TAILQ_NEXT(trace, all)) {
        traces->pinned = trace;
        traces->pinned_until_ms = MIN(traces->pinned_until_ms, spared_until_ms(&trace->page));
    }
    for (; trace; trace = TAILQ_NEXT(trace, all)) {
        const struct wp_page *page = &trace->page;
        if (spared_until_ms(page) > time_ms) {
            continue;
        }
        if (page->head.time_ms + wp_traces_keep_ms(machine) > time_ms ||
            loss_of(machine, page) == LOSS_DEADLINE) {
            return NULL;
        }
        if (!awaits_home(machine, page)) {
            return trace;
        }
    }
    return NULL;
}

static bool pages_due(struct wp_traces *traces, uint64_t now_ms)
{
    if (traces->due_ms > now_ms) {
        return false;
    }
    traces->due_ms = UINT64_MAX;
    for (const struct wp_trace *trace = TAILQ_FIRST(&traces->active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        uint64_t due_ms = wp_page_due_ms(&trace->page);
        traces->due_ms = MIN(traces->due_ms, due_ms);
    }
    return traces->due_ms <= now_ms;
}

bool wp_machine_stat_due(struct wp_machine *machine, uint64_t now_ms)
{
    struct wp_traces *traces = &machine->traces;
    bool has_roles = machine->roles.count > 0 || machine->removed_roles.count > 0;
    return pages_due(traces, now_ms) || (has_roles && machine->roles_due_ms <= now_ms) ||
           (traces->held_bytes > 0 && traces->held_due_ms <= now_ms) || wp_covers_due(machine, now_ms) ||
           wp_flood_due(machine, now_ms) ||
           (now_ms > IDLE_TRIM_MS && aged_by(machine, now_ms - IDLE_TRIM_MS));
}

[[nodiscard]] static int trace_evict(struct wp_machine *machine, struct wp_trace *trace, bool is_loss)
{
    WP_TRY(wp_paging_apply(machine, trace, &(struct wp_page_event){.kind = WP_ON_EVICT}));
    WP_TRY(wp_statuses_publish(machine));
    machine->drops[WP_DROP_STAT_FORGOTTEN] += is_loss;
    if (machine->level >= 4 && wp_page_is_stat(&trace->page) &&
        loss_of(machine, &trace->page) != LOSS_REFUSAL) {
        machine->traces.dropped_ms = MAX(machine->traces.dropped_ms, wp_page_accepted_ms(&trace->page));
    }
    wp_trace_remove(machine, trace);
    return WP_OK;
}

[[nodiscard]] static int aged_remove(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < AGED_PER_ENTRY_MAX; i++) {
        struct wp_trace *trace = aged_by(machine, machine->time_ms);
        if (!trace) {
            break;
        }
        const struct wp_page *page = &trace->page;
        bool had_no_deadline = page->head.rules->kept_until_answered && page->timer.started_ms &&
                               wp_page_open(page->state) && !wp_page_awaits_delivery(page);
        WP_TRY(trace_evict(machine, trace, had_no_deadline));
    }
    return WP_OK;
}

static uint32_t records_max(const struct wp_machine *machine)
{
    uint32_t share = CLUSTER_RECORDS_MAX / MAX(machine->limits.shard_count, 1U);
    return MAX(share, SHARD_RECORDS_MIN);
}

struct wp_trace_usage wp_machine_trace_usage(const struct wp_machine *machine)
{
    struct wp_trace_usage usage = {.records = machine->traces.records, .limit = records_max(machine)};
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        usage.open += trace->step_count + 1;
    }
    return usage;
}

uint64_t wp_traces_dropped_ms(const struct wp_machine *machine)
{
    if (machine->level < 4 && machine->traces.records > records_max(machine) * UINT64_C(9) / 10) {
        return machine->time_ms;
    }
    return machine->traces.dropped_ms;
}

[[nodiscard]] static int room_make(struct wp_machine *machine)
{
    struct wp_traces *traces = &machine->traces;
    uint32_t bound = records_max(machine);
    if (traces->records <= bound) {
        return WP_OK;
    }
    bound -= bound / 100; /* Freeing some spare room spreads the cost of the scan over many entries. */
    for (enum loss loss = LOSS_REFUSAL; loss <= LOSS_DEADLINE; loss++) {
        for (struct wp_trace *trace = TAILQ_FIRST(&traces->all), *next; trace && traces->records > bound;
            trace = next) {
            next = TAILQ_NEXT(trace, all);
            if (loss_of(machine, &trace->page) == loss) {
                WP_TRY(trace_evict(machine, trace, loss > LOSS_DELIVERY));
            }
        }
    }
    return WP_OK;
}

static struct wp_review review_at(const struct wp_machine *machine, size_t index)
{
    return ((const struct wp_review *)(const void *)machine->traces.reviews.data)[index];
}

/* All parties get what they lack before any shard reports what they can do. A report can make a page follow
 * its role, which asks for further reviews. */
[[nodiscard]] static int reviews_apply(struct wp_machine *machine)
{
    for (size_t first = 0, end; first < machine->traces.reviews.size / sizeof(struct wp_review);
        first = end) {
        end = machine->traces.reviews.size / sizeof(struct wp_review);
        for (size_t i = first; i < end; i++) {
            const struct wp_review review = review_at(machine, i);
            const struct wp_page_event event = {WP_ON_REVIEW_PARTY, .party.person = review.person};
            if (review.person) {
                WP_TRY(wp_paging_apply(machine, review.trace, &event));
            }
        }
        for (size_t i = first; i < end; i++) {
            struct wp_trace *trace = review_at(machine, i).trace;
            if (trace->in_review) {
                trace->in_review = false;
                WP_TRY(wp_paging_apply(machine, trace, &(struct wp_page_event){.kind = WP_ON_REVIEW}));
            }
        }
    }
    return WP_OK;
}

int wp_paging_entry_close(struct wp_machine *machine)
{
    WP_TRY(wp_alert_hand_overs_apply(machine));
    WP_TRY(wp_deferred_start_queued(machine));
    WP_TRY(wp_deferred_start_members(machine));
    WP_TRY(reviews_apply(machine));
    WP_TRY(wp_presence_changes_apply(machine));
    WP_TRY(wp_statuses_publish(machine));
    WP_TRY(aged_remove(machine));
    WP_TRY(room_make(machine));
    wp_held_trim(machine);
    machine->traces.released_bytes = 0;
    machine->traces.reviews.size = 0; /* These include those that evicted traces have asked for. */
    machine->traces.hand_overs.size = 0;
    machine->traces.untraced_losses.size = 0;
    machine->traces.deferred_records.size = 0;
    machine->traces.fresh_envelopes.size = 0;
    WP_ASSERT(machine->traces.deferred_starts.size == 0); /* Reviews and evictions remove no deferred row. */
    return WP_OK;
}
