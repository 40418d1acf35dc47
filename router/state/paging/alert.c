/* An integration cancels or corrects a page by alert key, but the pages of one key can have different homes
 * that know nothing of each other. The integration's shard connects those homes. For example, the laboratory
 * sends Omar a potassium STAT, and then sends a corrected STAT to #icu:
 *
 *     PAGE        #icu to laboratory   The correction is accepted, and becomes the key's newest page.
 *     REPLACE     laboratory to Omar   The first STAT is superseded, but stays open.
 *     HAND_OVER   Omar to laboratory   The wait and alarm go on to #icu as TAKE_OVER.
 *     READERS     Omar to laboratory   Omar's name goes on to #icu as ADD_READERS.
 *     TAKEN_OVER  #icu to Omar         The first STAT ends as replaced.
 *
 * This file routes those signals between the shards, and applies the command ALERT (README.md).
 *
 * 1. A home reports a page once, after acceptance. A repeat replaces nothing, nor does a refused page that is
 *    not rerouted.
 * 2. A report can arrive after a later page or a cancel. The reported page is then the one that ends.
 * 3. Readers go to the newest page, and an open STAT to the newest STAT. If no STAT takes over, the key keeps
 *    the open STAT as `open_stat`, for a later STAT or a cancel to end.
 * 4. A page from before feature level 4 ends at once, and the newest page inherits the wait and the readers.
 *    The same holds for an undelivered page with an urgent deadline, but no STAT inherits that wait.
 * 5. A page that nobody can read ends no open page that somebody can read.
 * 6. A page about another condition replaces nothing. A condition that began again has no earlier readers.
 * 7. A gateway may raise the lane of only one attempt of a team's page. Each lane then has a trace, and the
 *    highest stands for the page. The attempts share an id, and so end together. */
#include "router/state/paging/alert.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/alert_order.h"
#include "router/state/directory/users.h"
#include "router/state/paging/alert_signal.h"
#include "router/state/paging/apply.h"
#include "router/state/store/outbox.h"
#include "router/state/store/time_step.h"
#include "router/state/traces/trace.h"

#define SIGNAL(kind) WP__ALERT_SIGNAL__KIND__##kind

typedef int signal_fn(struct wp_machine *machine, const struct wp_alert_signal *signal);

static uint32_t home_of(const struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    return wp_machine_home_of(machine, wp_address_parse(signal->page.address));
}

/* Calls `handle` at once if the signal is for this shard. */
[[nodiscard]] static int to_shard(
    struct wp_machine *machine, uint32_t shard, const struct wp_alert_signal *signal, signal_fn *handle)
{
    if (shard == machine->shard) {
        return handle(machine, signal);
    }
    return wp_alert_signal_send(machine, shard, signal);
}

[[nodiscard]] static int to_home(
    struct wp_machine *machine, const struct wp_alert_signal *signal, signal_fn *handle)
{
    return to_shard(machine, home_of(machine, signal), signal, handle);
}

[[nodiscard]] static int to_sender(
    struct wp_machine *machine, const struct wp_alert_signal *signal, signal_fn *handle)
{
    return to_shard(machine, wp_machine_shard_of(machine, wp_text_slice(signal->sender)), signal, handle);
}

[[nodiscard]] static int to_later(
    struct wp_machine *machine, const struct wp_alert_signal *signal, signal_fn *handle)
{
    return to_shard(
        machine, wp_machine_home_of(machine, wp_address_parse(signal->later.address)), signal, handle);
}

static struct wp_trace *trace_of(
    const struct wp_machine *machine, const struct wp_alert_signal *signal, const struct wp_alert_page *page)
{
    const struct wp_page_head head = wp_alert_page_head(page, signal->sender);
    return wp_trace_find(machine, &head);
}

static bool is_same(const struct wp_alert_page *page, const struct wp_alert_page *other)
{
    return memcmp(page->id, other->id, WP_UUID_SIZE) == 0 && page->lane == other->lane &&
           strcmp(page->address, other->address) == 0;
}

/* At the home: whether people can get only a notice of the page. A role's holder also needs the held text. */
static bool lacks_text(const struct wp_trace *trace)
{
    const struct wp_page *page = &trace->page;
    return page->head.alert_order && !trace->held &&
           (wp_page_has_no_copy(page) || page->addressing->has_holder);
}

/* At the home: returns the page's accepted attempt in this lane, or NULL. */
static struct wp_trace *attempt_find(
    const struct wp_machine *machine, const struct wp_trace *trace, uint32_t lane)
{
    struct wp_page_head head = trace->page.head;
    head.lane = lane;
    struct wp_trace *attempt = wp_trace_find(machine, &head);
    if (!attempt || !wp_page_has(&attempt->page, WP_STEP_ALERT)) {
        return NULL;
    }
    if (attempt != trace && !head.alert_order && !attempt->page.head.alert_order) {
        return NULL; /* Below feature level 4, each lane is a separate page. */
    }
    return attempt;
}

/* The accepted attempt in the highest lane, or else the trace itself. */
static struct wp_trace *attempt_highest(const struct wp_machine *machine, struct wp_trace *trace)
{
    for (uint32_t lane = WP_LANE_COUNT; lane-- > 0;) {
        struct wp_trace *attempt = attempt_find(machine, trace, lane);
        if (attempt) {
            return attempt;
        }
    }
    return trace;
}

/* Makes an attempt pass on the readers without ending. */
[[nodiscard]] static int attempt_supersede(struct wp_machine *machine, struct wp_trace *attempt)
{
    return wp_paging_apply(
        machine, attempt, &(struct wp_page_event){WP_ON_SUPERSEDED, .superseded.stays = true});
}

/* Supersedes and ends the page's other attempts, as far as that has happened to this one. */
[[nodiscard]] static int attempts_follow(struct wp_machine *machine, const struct wp_trace *trace)
{
    const struct wp_page *page = &trace->page;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        struct wp_trace *other = attempt_find(machine, trace, lane);
        if (!other || other == trace) {
            continue;
        }
        if (wp_page_has(page, WP_STEP_SUPERSEDED)) {
            WP_TRY(attempt_supersede(machine, other));
        }
        if (page->state == WP_PAGE_RECALLED) {
            WP_TRY(wp_paging_apply(machine, other,
                &(struct wp_page_event){WP_ON_RECALL, .recall.reason = page->outcome.recall.reason}));
        }
    }
    return WP_OK;
}

/* Applies an event that can supersede or end the page. */
[[nodiscard]] static int end_apply(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event)
{
    WP_TRY(wp_paging_apply(machine, trace, event));
    return attempts_follow(machine, trace);
}

/* At the home of the newest page, adds the wait of a replaced page. */
[[nodiscard]] static int inherit_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->page);
    if (!trace) {
        return WP_OK;
    }
    return wp_paging_apply(
        machine, trace, &(struct wp_page_event){WP_ON_INHERIT, .inherit.since_ms = signal->since_ms});
}

/* At the sender's shard, relays a replaced page's wait to the newest page. */
[[nodiscard]] static int unanswered_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    const struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, signal->sender, signal->key, false);
    if (!alert || !alert->page.address[0] || wp_alert_precedes(signal->order, alert->cancel_order) ||
        (signal->urgent && alert->page.lane == WP__LANE__STAT) || WP_BUG_IS(REPLACEMENT_RESTARTS_WAIT)) {
        return WP_OK;
    }
    struct wp_alert_signal relayed = *signal;
    relayed.kind = SIGNAL(INHERIT);
    relayed.page = alert->page;
    return to_home(machine, &relayed, inherit_handle);
}

/* Passes on the readers and owners of a page from before feature level 4. Such a page does not store the
 * alert key, so the home repeats the REPLACE to the page's other shards. */
[[nodiscard]] static int old_readers_pass(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_alert_signal *signal)
{
    const struct wp_page *page = &trace->page;
    for (uint32_t i = 0; i < page->peer_count; i++) {
        WP_TRY(wp_alert_signal_send(machine, page->peers[i].shard, signal));
    }
    if (page->parties.count == 0) {
        return WP_OK;
    }
    struct wp_hand_over item = {.trace = trace,
        .effect = {WP_DO_PASS_READERS, .readers = {0, page->parties.contact_count}},
        .order = signal->order};
    memcpy(item.key, signal->key, WP_ALERT_SIZE);
    return wp_buffer_append(&machine->traces.hand_overs, &item, sizeof item);
}

/* Cancels or replaces a page at the home. After old_readers_pass, the other shards run this too. */
[[nodiscard]] static int end_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->page);
    if (!trace) {
        return WP_OK;
    }
    if (signal->kind == SIGNAL(CANCEL)) {
        return end_apply(
            machine, trace, &(struct wp_page_event){WP_ON_RECALL, .recall.reason = WP_RECALL_CANCELLED});
    }
    const struct wp_page *page = &trace->page;
    if (machine->level >= 4 && (!page->head.alert_order || !page->is_home)) {
        WP_TRY(old_readers_pass(machine, trace, signal));
        if (!page->is_home || signal->stays) {
            return WP_OK;
        }
    }
    if (signal->stays || attempt_highest(machine, trace) != trace) {
        return attempt_supersede(machine, trace); /* A higher attempt is reported and ended separately. */
    }
    struct wp_alert_signal report = *signal;
    report.kind = SIGNAL(UNANSWERED);
    bool unanswered =
        wp_page_unanswered_since(page, machine->time_ms, machine->limits.stat_deadline_s, &report.since_ms);
    struct wp_page_event event = {WP_ON_RECALL, .recall.reason = WP_RECALL_REPLACED};
    if (page->head.alert_order) {
        event =
            (struct wp_page_event){WP_ON_SUPERSEDED, .superseded.later_lacks_text = signal->later_lacks_text};
        unanswered = unanswered && !wp_page_is_stat(page); /* A STAT is handed over. */
        report.urgent = true;
    } else if (signal->later_lacks_text && wp_page_open(page->state)) {
        return WP_OK;
    }
    WP_TRY(end_apply(machine, trace, &event));
    if (!unanswered) {
        return WP_OK;
    }
    return to_sender(machine, &report, unanswered_handle);
}

/* Sends CANCEL or REPLACE to the home of `page`, unless `page` is empty. */
[[nodiscard]] static int end_send(struct wp_machine *machine, Wp__AlertSignal__Kind kind,
    const struct wp_alert_key *alert, const struct wp_alert_page *page, uint64_t order)
{
    const struct wp_alert_signal end = {
        .kind = kind, .sender = alert->sender, .key = alert->key, .page = *page, .order = order};
    if (!page->address[0]) {
        return WP_OK;
    }
    return to_home(machine, &end, end_handle);
}

/* At the home of a superseded STAT, handles the later STAT's confirmation. */
[[nodiscard]] static int taken_over_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->page);
    if (!trace) {
        return WP_OK;
    }
    return end_apply(
        machine, trace, &(struct wp_page_event){WP_ON_TAKEN_OVER, .inherit.overdue = signal->overdue});
}

static signal_fn hand_over_handle, readers_handle;

/* At the home of the later STAT, confirms the hand-over or returns the signal to the sender's shard. */
[[nodiscard]] static int take_over_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->later);
    const struct wp_page_event event = {
        WP_ON_TAKE_OVER, .inherit = {signal->since_ms, signal->overdue, signal->for_people, signal->capable}};
    bool confirmed = false;
    if (trace && (signal->lacks_text || !lacks_text(trace))) {
        WP_TRY(wp_paging_ask(machine, trace, &event, &confirmed));
    }
    struct wp_alert_signal reply = *signal;
    if (!confirmed) {
        reply.kind = SIGNAL(HAND_OVER);
        return to_sender(machine, &reply, hand_over_handle);
    }
    reply.kind = SIGNAL(TAKEN_OVER);
    return to_home(machine, &reply, taken_over_handle);
}

/* The STAT that is to take over from the signal's page, or NULL. Neither is asked twice. */
static const struct wp_alert_page *later_stat(
    const struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    if (alert->open_stat.address[0] && is_same(&alert->open_stat, &signal->later)) {
        return NULL;
    }
    if (alert->page.lane == WP__LANE__STAT && !is_same(&alert->page, &signal->later)) {
        return &alert->page;
    }
    if (alert->open_stat_order > signal->order) {
        return &alert->open_stat;
    }
    return NULL;
}

/* At the sender's shard, finds a STAT to take over, or keeps the superseded STAT as `open_stat`. */
[[nodiscard]] static int hand_over_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, signal->sender, signal->key, false);
    if (!alert || is_same(&alert->page, &signal->page) || is_same(&alert->open_stat, &signal->page)) {
        return WP_OK;
    }
    if ((!alert->page.address[0] && signal->order <= alert->page_order) ||
        wp_alert_precedes(signal->order, alert->cancel_order)) {
        return end_send(machine, SIGNAL(CANCEL), alert, &signal->page, signal->order);
    }
    const struct wp_alert_page *later = later_stat(alert, signal);
    if (later) {
        struct wp_alert_signal relayed = *signal;
        relayed.kind = SIGNAL(TAKE_OVER);
        relayed.later = *later;
        if (WP_BUG_IS(REPLACEMENT_RESTARTS_WAIT)) {
            relayed.since_ms = UINT64_MAX;
        }
        return to_later(machine, &relayed, take_over_handle);
    }
    /* Of two STATs with the same order, neither would give way. */
    if (alert->open_stat_order == signal->order) {
        return WP_OK;
    }
    const struct wp_alert_key was = *alert;
    wp_alert_key_unsave(machine, alert);
    alert->open_stat = signal->page;
    alert->open_stat_order = signal->order;
    WP_TRY(wp_alert_key_save(machine, alert));
    if (was.open_stat_order > signal->order) {
        return WP_OK; /* The STAT that was kept before is the later one, and has declined to take over. */
    }
    return end_send(machine, SIGNAL(REPLACE), alert, &was.open_stat, was.open_stat_order);
}

/* At the home of the later page, adds readers or owners. A page that is replaced too sends them back. */
[[nodiscard]] static int add_readers_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->later);
    struct wp_page_event event = {
        WP_ON_READERS, .people = {.call.named_ms = signal->since_ms,
                           .list = {.count = signal->reader_count, .many = signal->readers},
                           .only_opened = signal->openers}};
    if (signal->owners) {
        event.kind = WP_ON_OWNERS;
    }
    bool confirmed = true;
    if (trace && trace->page.head.alert_order) {
        WP_TRY(wp_paging_ask(machine, trace, &event, &confirmed));
    }
    if (confirmed) {
        return WP_OK;
    }
    struct wp_alert_signal back = *signal;
    back.kind = SIGNAL(READERS);
    return to_sender(machine, &back, readers_handle);
}

/* At the sender's shard, relays readers or owners to the newest page. */
[[nodiscard]] static int readers_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    const struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, signal->sender, signal->key, false);
    if (!alert || !alert->page.address[0] || is_same(&alert->page, &signal->later) ||
        wp_alert_precedes(signal->order, alert->cancel_order) || signal->order < alert->began_order) {
        return WP_OK;
    }
    struct wp_alert_signal relayed = *signal;
    relayed.kind = SIGNAL(ADD_READERS);
    relayed.later = alert->page;
    return to_later(machine, &relayed, add_readers_handle);
}

[[nodiscard]] static int readers_flush(struct wp_machine *machine, struct wp_alert_signal *signal)
{
    if (signal->reader_count > 0) {
        WP_TRY(to_sender(machine, signal, readers_handle));
    }
    signal->reader_count = 0;
    return WP_OK;
}

/* Sends one signal for each run of readers with the same time. `signal` has room for all. */
[[nodiscard]] static int readers_send(
    struct wp_machine *machine, const struct wp_hand_over *item, struct wp_alert_signal *signal)
{
    const struct wp_page *page = &item->trace->page;
    for (uint32_t i = item->effect.readers.first; i < item->effect.readers.end; i++) {
        const struct wp_party_contact *contact = &page->parties.contacts[i];
        const char *person = wp_party_of(&page->parties, contact)->name;
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person));
        uint64_t since_ms = wp_page_reader_since(page, contact, machine->time_ms);
        if (!since_ms || !mailbox || wp_mailbox_holder_check(mailbox, contact->time_ms)) {
            continue;
        }
        if (since_ms != signal->since_ms) {
            WP_TRY(readers_flush(machine, signal));
        }
        signal->since_ms = since_ms;
        signal->readers[signal->reader_count++] = wp_lend_text(person);
    }
    WP_TRY(readers_flush(machine, signal));
    signal->owners = true;
    for (uint32_t i = 0; i < page->parties.count; i++) {
        const struct wp_party *party = &page->parties.items[i];
        signal->since_ms = wp_page_owner_since(page, party, machine->time_ms);
        signal->openers = signal->since_ms && wp_page_owner_only_opened(party);
        if (signal->since_ms) {
            signal->readers[signal->reader_count++] = wp_lend_text(party->name);
            WP_TRY(readers_flush(machine, signal));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int hand_over_apply(struct wp_machine *machine, const struct wp_hand_over *item)
{
    const struct wp_page *page = &item->trace->page;
    struct wp_alert_signal signal = {.kind = SIGNAL(HAND_OVER),
        .sender = page->head.sender,
        .key = page->head.alert,
        .page = wp_alert_page_of(&page->head),
        .order = page->head.alert_order};
    if (item->order) {
        signal.key = item->key;
        signal.order = item->order;
    }
    if (item->effect.kind == WP_DO_HAND_OVER) {
        if (!wp_page_unanswered_since(page, machine->time_ms, 0, &signal.since_ms)) {
            /* The STAT was answered later in the entry, so no page needs to take over. */
            return end_apply(machine, item->trace, &(struct wp_page_event){.kind = WP_ON_SUPERSEDED});
        }
        signal.overdue = wp_page_overdue(page->state);
        signal.lacks_text = lacks_text(item->trace);
        signal.for_people = wp_page_goes_to_people(page);
        signal.capable = wp_page_has(page, WP_STEP_CAPABLE);
        return to_sender(machine, &signal, hand_over_handle);
    }
    signal.kind = SIGNAL(READERS);
    signal.readers = (char **)calloc(page->parties.contact_count + page->parties.count, sizeof(char *));
    if (!signal.readers) {
        return WP_E_NOMEM;
    }
    int error = readers_send(machine, item, &signal);
    free((void *)signal.readers);
    return error;
}

int wp_alert_hand_overs_apply(struct wp_machine *machine)
{
    const struct wp_buffer *queue = &machine->traces.hand_overs;
    for (size_t at = 0; at < queue->size; at += sizeof(struct wp_hand_over)) {
        struct wp_hand_over item; /* One can bring further ones, and so move the queue. */
        memcpy(&item, queue->data + at, sizeof item);
        WP_TRY(hand_over_apply(machine, &item));
    }
    return WP_OK;
}

/* After a clock was set back, the stamps from before would outrank every new page. */
static void orders_void(const struct wp_machine *machine, struct wp_alert_key *alert, uint64_t order)
{
    uint64_t *const stored[] = {&alert->page_order, &alert->announced_order, &alert->cancel_order,
        &alert->stat_order, &alert->began_order};
    for (size_t i = 0; i < sizeof stored / sizeof stored[0]; i++) {
        if (wp_alert_order_is_void(machine, *stored[i], order)) {
            *stored[i] = 0;
        }
    }
}

static bool is_other_condition(const struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    return alert->page.address[0] && alert->condition && signal->condition &&
           alert->condition != signal->condition;
}

/* A sender who names no condition may date each update as a beginning. */
static bool begins_again(const struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    return signal->condition && alert->page_time_s && signal->time_s > alert->page_time_s;
}

/* Whether a follow-up may be older than the key's page, which has neither a time nor a condition, as before
 * feature level 4. One that states a severity is taken for a change of that page. */
static bool may_be_late(const struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    return alert->page.address[0] && !alert->condition && !alert->page_time_s && !alert->began_s &&
           signal->condition && signal->seen_s && signal->rank % wp_alert_rank(1, 0) == 0;
}

/* Makes the signal's page the newest of an unsaved key. */
static void page_set(
    const struct wp_machine *machine, struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    bool is_other = is_other_condition(alert, signal);
    wp_alert_key_note(machine, alert, signal->order, signal->time_s, signal->seen_s);
    if (machine->level >= 4) {
        if (!alert->before.address[0] || machine->time_ms >= alert->replaced_ms + WP_ALERT_IN_FLIGHT_MS) {
            alert->before = alert->page;
        }
        if (is_other || begins_again(alert, signal)) {
            alert->began_order = signal->order;
            alert->before = (struct wp_alert_page){0};
        }
        alert->replaced_ms = machine->time_ms;
        alert->page_time_s = MAX(signal->time_s, signal->seen_s);
        alert->condition = signal->condition;
        alert->rank = signal->rank;
    }
    if (signal->page.lane == WP__LANE__STAT || is_other) {
        alert->open_stat = (struct wp_alert_page){0};
        alert->open_stat_order = 0;
    }
    /* The new page also stands for the replaced page, so a cancel must be later than both. */
    if (!alert->page.address[0] || signal->order > alert->page_order) {
        alert->page_order = signal->order;
    }
    alert->page = signal->page;
}

/* A STAT that is dated before the key's page, and has the same condition, ends with that page. */
[[nodiscard]] static int late_page_keep(
    struct wp_machine *machine, struct wp_alert_key *alert, const struct wp_alert_signal *signal)
{
    if (signal->page.lane != WP__LANE__STAT || !signal->condition || signal->condition != alert->condition ||
        !alert->page.address[0] || alert->open_stat.address[0]) {
        return WP_OK;
    }
    wp_alert_key_unsave(machine, alert);
    alert->open_stat = signal->page;
    alert->open_stat_order = signal->order;
    return wp_alert_key_save(machine, alert);
}

/* At the sender's shard, decides whether a reported page is the key's newest, and which page ends. */
[[nodiscard]] static int page_register(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, signal->sender, signal->key, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    struct wp_alert_key was = *alert;
    orders_void(machine, &was, signal->order);
    uint64_t stated_s = MAX(signal->time_s, signal->seen_s);
    bool has_page = was.page.address[0], is_other = is_other_condition(&was, signal);
    bool is_newer = was.page_time_s && stated_s > was.page_time_s;
    if (was.number && !is_newer && wp_alert_key_supersedes(&was, signal->order) &&
        !WP_BUG_IS(LAST_ARRIVAL_WINS)) {
        if (is_other) {
            return WP_OK;
        }
        struct wp_alert_signal end = *signal;
        end.kind = SIGNAL(CANCEL);
        end.lacks_text = false;
        if (has_page) {
            end.kind = SIGNAL(REPLACE);
        }
        return to_home(machine, &end, end_handle);
    }
    bool is_older = has_page && stated_s && stated_s < was.page_time_s;
    /* The key's time may come from a later, announced page, which will replace this page anyway. */
    if (wp_alert_key_is_late(&was, stated_s) && (is_older || signal->order >= was.announced_order)) {
        WP_ASSERT(was.number);
        return late_page_keep(machine, alert, signal);
    }
    wp_alert_key_unsave(machine, alert);
    orders_void(machine, alert, signal->order);
    page_set(machine, alert, signal);
    bool stays = may_be_late(&was, signal);
    if (stays && was.page.lane == WP__LANE__STAT && !alert->open_stat.address[0]) {
        alert->open_stat = was.page;
        alert->open_stat_order = was.page_order;
    }
    WP_TRY(wp_alert_key_save(machine, alert));
    if (is_other) {
        return WP_OK;
    }
    if (is_older && was.page_time_s - stated_s > WP_ALERT_LATE_MAX_S) {
        return WP_OK; /* The key follows the new clock, but nothing proves that this page is the later. */
    }
    if (signal->page.lane == WP__LANE__STAT) {
        WP_TRY(end_send(machine, SIGNAL(REPLACE), alert, &was.open_stat, was.open_stat_order));
    }
    if (!has_page) {
        return WP_OK;
    }
    struct wp_alert_signal end = *signal;
    end.kind = SIGNAL(REPLACE);
    end.page = was.page;
    end.order = was.page_order;
    end.stays = stays;
    end.later_lacks_text = signal->lacks_text;
    end.lacks_text = false;
    return to_home(machine, &end, end_handle);
}

/* At the home, reports the page to the sender's shard once, however many shards have accepted a copy. */
[[nodiscard]] static int page_handle(struct wp_machine *machine, const struct wp_alert_signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal, &signal->page);
    if (!trace || wp_page_has(&trace->page, WP_STEP_ALERT)) {
        return WP_OK;
    }
    const struct wp_trace *earlier = attempt_highest(machine, trace);
    WP_TRY(wp_trace_note(machine, trace, (struct wp_step){.kind = WP_STEP_ALERT}));
    struct wp_alert_signal report = *signal;
    report.lacks_text = lacks_text(trace);
    if (earlier == trace) {
        return to_sender(machine, &report, page_register);
    }
    if (earlier->page.state == WP_PAGE_RECALLED || earlier->page.head.lane > trace->page.head.lane) {
        return attempts_follow(machine, earlier);
    }
    if (earlier->page.head.alert_order) {
        report.order = earlier->page.head.alert_order; /* A repeat keeps the first attempt's order. */
    }
    return to_sender(machine, &report, page_register);
}

int wp_alert_accepted(struct wp_machine *machine, const Wp__Header *header)
{
    if (machine->level < 3 || header->alert.len != WP_ALERT_SIZE) {
        return WP_OK;
    }
    struct wp_trace *trace = wp_trace_of_submit(machine, header);
    if (!trace || wp_page_has(&trace->page, WP_STEP_ALERT)) {
        return WP_OK;
    }
    struct wp_alert_signal signal = {.kind = SIGNAL(PAGE),
        .sender = trace->page.head.sender,
        .key = header->alert.data,
        .page = wp_alert_page_of(&trace->page.head),
        .order = wp_retime_order(machine, header->alert_order),
        .time_s = header->alert_time_s};
    if (machine->level >= 4) {
        signal.seen_s = header->alert_seen_s;
        signal.condition = header->alert_condition;
        signal.rank = wp_alert_rank(header->lane - header->lanes_raised, header->alert_severity);
    }
    if (!trace->page.is_home) {
        WP_TRY(wp_trace_note(machine, trace, (struct wp_step){.kind = WP_STEP_ALERT}));
    }
    return to_home(machine, &signal, page_handle);
}

int wp_alert_signal_handle(struct wp_machine *machine, const Wp__TraceSignal *message)
{
    static signal_fn *const handlers[] = {[SIGNAL(PAGE)] = page_handle,
        [SIGNAL(CANCEL)] = end_handle,
        [SIGNAL(REPLACE)] = end_handle,
        [SIGNAL(UNANSWERED)] = unanswered_handle,
        [SIGNAL(INHERIT)] = inherit_handle,
        [SIGNAL(HAND_OVER)] = hand_over_handle,
        [SIGNAL(TAKE_OVER)] = take_over_handle,
        [SIGNAL(TAKEN_OVER)] = taken_over_handle,
        [SIGNAL(READERS)] = readers_handle,
        [SIGNAL(ADD_READERS)] = add_readers_handle};
    struct wp_alert_signal signal;
    if (machine->level < 3 || !wp_alert_signal_decode(message, &signal) ||
        (size_t)signal.kind >= sizeof handlers / sizeof handlers[0]) {
        return WP_OK;
    }
    if (signal.kind == SIGNAL(PAGE) && home_of(machine, &signal) != machine->shard) {
        /* A home that made two corrections in one step cannot move a stamp from between them. */
        signal.order = MIN(signal.order, wp_retime_order(machine, signal.order));
        return page_register(machine, &signal); /* The signal comes from the home. */
    }
    return handlers[signal.kind](machine, &signal);
}

/* A gateway announces each page while submitting, so that a cancel right behind the page finds the key. */
[[nodiscard]] static int announcement_handle(
    struct wp_machine *machine, struct wp_alert_key *alert, const Wp__AlertAsk *ask)
{
    wp_alert_key_unsave(machine, alert);
    orders_void(machine, alert, ask->order);
    uint64_t seen_s = 0;
    if (machine->level >= 4) {
        seen_s = ask->seen_s;
        if (ask->stat) {
            alert->stat_order = MAX(alert->stat_order, ask->order);
        }
    }
    wp_alert_key_note(machine, alert, ask->order, ask->time_s, seen_s);
    if (!wp_alert_precedes(ask->order, alert->announced_order)) {
        alert->announced_order = ask->order;
    }
    return wp_alert_key_save(machine, alert);
}

[[nodiscard]] static int cancel_handle(
    struct wp_machine *machine, struct wp_alert_key *alert, const Wp__AlertAsk *cancel)
{
    const struct wp_alert_key was = *alert;
    bool late = wp_alert_key_doubts_end(machine, alert, cancel);
    bool ends =
        !late && was.page.address[0] && wp_alert_key_cancel_follows(machine, alert, cancel, was.page_order);
    bool awaited = !late && was.announced_order && !wp_alert_key_supersedes(alert, was.announced_order) &&
                   wp_alert_key_cancel_follows(machine, alert, cancel, was.announced_order);
    /* A page that was published after the cancel may have arrived first. */
    bool ends_stat =
        was.open_stat.address[0] &&
        (ends || (!late && !cancel->resent && wp_alert_precedes(was.open_stat_order, cancel->order)));
    wp_alert_key_unsave(machine, alert);
    if (ends_stat) {
        alert->open_stat = (struct wp_alert_page){0};
        alert->open_stat_order = 0;
    }
    if (ends || (awaited && !was.page.address[0])) {
        alert->page = alert->before = (struct wp_alert_page){0};
        if (awaited) {
            alert->page_order = was.announced_order;
        }
    }
    bool has_order = machine->level < 4 || !cancel->resent || ends || awaited;
    if (!late && has_order && !wp_alert_precedes(cancel->order, was.cancel_order)) {
        alert->cancel_order = cancel->order;
        if (machine->level >= 4 && !alert->page.address[0]) {
            alert->page_time_s = cancel->time_s;
        }
    }
    wp_alert_key_cancel_add(alert, cancel->cancel.data, ends || awaited || ends_stat);
    /* A late cancel is taken for the end of the earlier condition. One with `seen_s` can come again. */
    alert->overlaps = alert->overlaps && late && cancel->seen_s;
    if (ends || awaited) {
        alert->began_s = alert->seen_s = 0;
    }
    WP_TRY(wp_alert_key_save(machine, alert));
    if (ends_stat) {
        WP_TRY(end_send(machine, SIGNAL(CANCEL), alert, &was.open_stat, was.open_stat_order));
    }
    if (!ends) {
        return WP_OK;
    }
    return end_send(machine, SIGNAL(CANCEL), alert, &was.page, was.page_order);
}

const uint8_t *wp_alert_last_cancel(struct wp_machine *machine, const char *sender, const uint8_t *key)
{
    const struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, sender, key, false);
    if (!alert || alert->cancel_count == 0) {
        return NULL;
    }
    return alert->cancels[0].id;
}

/* Refuses a cancel that finds no page with WP_E_UNKNOWN_RECIPIENT. */
[[nodiscard]] static int apply_alert(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAlert *command = message;
    const Wp__AlertAsk *ask = command->alert;
    if (!ask || !wp_address_valid(command->user) || ask->key.len != WP_ALERT_SIZE || ask->order == 0 ||
        (ask->cancel.len != 0 && ask->cancel.len != WP_UUID_SIZE)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, command->user, ask->key.data, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    Wp__AlertAsk retimed = *ask;
    retimed.order = wp_retime_order(machine, ask->order);
    if (ask->cancel.len == 0) {
        return announcement_handle(machine, alert, &retimed);
    }
    const struct wp_alert_cancel *cancel = wp_alert_key_cancel_find(alert, ask->cancel.data);
    if (!cancel) { /* A repeated cancel only gets the first answer again. */
        WP_TRY(cancel_handle(machine, alert, &retimed));
        cancel = &alert->cancels[0];
    }
    if (!cancel->found) {
        result->error = WP_E_UNKNOWN_RECIPIENT;
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_alert = {
    &wp__command_alert__descriptor, apply_alert, 3, WP_CMD_WHEN_FULL};
