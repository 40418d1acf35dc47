/* The command ALERT, and the table of alert keys (docs/developer/recall.md).
 *
 * 1. The integration's shard keeps the newest page of each key, wherever that went. A page's home reports it
 *    once, and only after it was accepted, so a refused page or a repeat replaces nothing.
 * 2. A report can arrive after a later page or a cancel. Its own page is then the one that ends.
 * 3. The home of a replaced STAT says how long it had gone unanswered, and the newest page inherits that.
 * 4. A cancel ends only a page with an earlier stamp. Neither a cancel nor a page ends one whose condition
 *    began after the time that they state. In doubt, the page stays.
 * 5. A full table drops the key that changed least recently, and its page goes on. Keys without a page go
 *    first, except recent ones, which are needed to recognise a late page or a repeated cancel. */
#include "router/state/paging/alert.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/alert_order.h"
#include "router/state/intake/intake.h"
#include "router/state/outbox.h"
#include "router/state/paging/stat.h"

#define SIGNAL(kind) WP__ALERT_SIGNAL__KIND__##kind
#define CANCELS_MAX 8U              /* A client that reconnects repeats all its open publishes. */
#define FOUND_AT (WP_UUID_SIZE - 1) /* In an older cancel's id, this byte is replaced by its answer. */
#define RECENT_CHANGES (WP_ALERTS_MAX / 4)
#define LATE_MAX_S 86400U /* A time that lies further back comes from a clock that was reset. */

struct page {
    uint8_t id[WP_UUID_SIZE];
    Wp__Lane lane;
    char address[WP_ADDRESS_SIZE]; /* Empty: there is none. */
};

/* RecordAlert in memory. */
struct wp_alert_key {
    TAILQ_ENTRY(wp_alert_key) list;
    uint64_t number; /* Of its record; 0 while it is being changed, and in no list. */
    struct page page;
    uint64_t page_order; /* Without a page: that of the newest one that was cancelled. */
    uint64_t announced_order, cancel_order;
    uint64_t began_s;
    uint8_t cancels[CANCELS_MAX][WP_UUID_SIZE]; /* Their ids, newest first. */
    uint8_t cancel_count;
    bool cancel_found;                               /* By the newest. */
    char name[WP_ALERT_SIZE + WP_NAME_SIZE_MAX + 1]; /* The key, then the sender. */
};

static struct wp_slice alert_name(const void *object)
{
    const struct wp_alert_key *alert = object;
    return wp_slice(alert->name, WP_ALERT_SIZE + strlen(alert->name + WP_ALERT_SIZE));
}

void wp_alerts_init(struct wp_alerts *alerts)
{
    wp_names_init(&alerts->by_key, alert_name);
    TAILQ_INIT(&alerts->open);
    TAILQ_INIT(&alerts->ended);
}

void wp_alerts_fini(struct wp_alerts *alerts)
{
    for (uint32_t i = 0; i < alerts->by_key.capacity; i++) {
        free(alerts->by_key.slots[i].object);
    }
    wp_names_fini(&alerts->by_key);
}

static struct wp_alert_list *list_of(struct wp_alerts *alerts, const struct wp_alert_key *alert)
{
    return alert->page.address[0] ? &alerts->open : &alerts->ended;
}

static struct page page_of(const Wp__TraceHead *head)
{
    struct page page = {.lane = head->lane};
    memcpy(page.id, head->id.data, WP_UUID_SIZE);
    snprintf(page.address, sizeof page.address, "%s", head->address);
    return page;
}

/* The result borrows from both arguments, and suffices to find the trace. */
static Wp__TraceHead head_of(const struct page *page, const char *sender)
{
    Wp__TraceHead head = WP__TRACE_HEAD__INIT;
    head.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    head.sender = wp_lend_text(sender);
    head.address = wp_lend_text(page->address);
    head.lane = page->lane;
    return head;
}

/* Finds a key or, with `add`, adds it. NULL: it is unknown, or there is no memory. */
static struct wp_alert_key *alert_get(
    struct wp_alerts *alerts, const char *sender, const uint8_t *key, bool add)
{
    struct wp_alert_key wanted = {0};
    memcpy(wanted.name, key, WP_ALERT_SIZE);
    snprintf(wanted.name + WP_ALERT_SIZE, WP_NAME_SIZE_MAX + 1, "%s", sender);
    uint64_t hash = wp_names_hash(alert_name(&wanted));
    struct wp_alert_key *alert = wp_names_find(&alerts->by_key, alert_name(&wanted), hash);
    if (alert || !add || !(alert = malloc(sizeof *alert))) {
        return alert;
    }
    *alert = wanted;
    if (wp_names_insert(&alerts->by_key, alert, hash)) {
        free(alert);
        return NULL;
    }
    return alert;
}

/* Takes a key out of the store and its list, to be changed and then saved. */
static void alert_unsave(struct wp_machine *machine, struct wp_alert_key *alert)
{
    if (alert->number) {
        struct wp_key key;
        wp_key_mailbox(&key, machine->shard, WP_KEY_ALERT, alert->number);
        wp_state_delete(machine->batch, wp_key_slice(&key));
        TAILQ_REMOVE(list_of(&machine->alerts, alert), alert, list);
        alert->number = 0;
    }
}

static void room_make(struct wp_machine *machine)
{
    struct wp_alerts *alerts = &machine->alerts;
    if (alerts->by_key.count > WP_ALERTS_MAX) {
        struct wp_alert_key *oldest = TAILQ_FIRST(&alerts->ended);
        if (!oldest || alerts->last_number - oldest->number < RECENT_CHANGES) {
            oldest = TAILQ_FIRST(&alerts->open);
        }
        WP_ASSERT(oldest);
        alert_unsave(machine, oldest);
        wp_names_remove(&alerts->by_key, oldest, wp_names_hash(alert_name(oldest)));
        free(oldest);
    }
}

static int alert_save(struct wp_machine *machine, struct wp_alert_key *alert)
{
    WP_ASSERT(alert->number == 0);
    room_make(machine);
    alert->number = ++machine->alerts.last_number;
    TAILQ_INSERT_TAIL(list_of(&machine->alerts, alert), alert, list);
    Wp__RecordAlert record = WP__RECORD_ALERT__INIT;
    record.sender = alert->name + WP_ALERT_SIZE;
    record.key = wp_lend_bytes(alert->name, WP_ALERT_SIZE);
    Wp__TraceHead head = head_of(&alert->page, record.sender);
    record.page = alert->page.address[0] && WP_BUG != 148 ? &head : NULL; /* 148: the page is not persisted */
    record.page_order = alert->page_order;
    record.announced_order = alert->announced_order;
    record.cancel_order = alert->cancel_order;
    record.cancel = wp_lend_bytes(alert->cancels, (size_t)alert->cancel_count * WP_UUID_SIZE);
    record.cancel_found = alert->cancel_found;
    record.began_s = alert->began_s;
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_ALERT, alert->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

/* What an AlertSignal says. */
struct signal {
    Wp__AlertSignal__Kind kind;
    const char *sender;
    const uint8_t *key;
    struct page page;
    uint64_t order, since_ms, time_s;
};

static int signal_send(struct wp_machine *machine, uint32_t shard, const struct signal *signal)
{
    Wp__TraceHead head = head_of(&signal->page, signal->sender);
    Wp__AlertSignal alert = WP__ALERT_SIGNAL__INIT;
    alert.kind = signal->kind;
    alert.key = wp_lend_bytes(signal->key, WP_ALERT_SIZE);
    alert.order = signal->order;
    alert.since_ms = signal->since_ms;
    alert.time_s = signal->time_s;
    Wp__TraceSignal outer = WP__TRACE_SIGNAL__INIT;
    outer.head = &head;
    outer.alert = &alert;
    return wp_machine_outbox_signal(machine, shard, WP_ITEM_SIGNAL_3, &outer.base);
}

typedef int signal_fn(struct wp_machine *machine, const struct signal *signal);

static uint32_t home_of(const struct wp_machine *machine, const struct signal *signal)
{
    return wp_machine_home_of(machine, wp_address_parse(signal->page.address));
}

/* These two call `take` at once if the signal is for this shard. */

static int to_home(struct wp_machine *machine, const struct signal *signal, signal_fn *take)
{
    uint32_t shard = home_of(machine, signal);
    return shard == machine->shard ? take(machine, signal) : signal_send(machine, shard, signal);
}

static int to_sender(struct wp_machine *machine, const struct signal *signal, signal_fn *take)
{
    uint32_t shard = wp_machine_shard_of(machine, wp_text_slice(signal->sender));
    return shard == machine->shard ? take(machine, signal) : signal_send(machine, shard, signal);
}

static struct wp_trace *trace_of(const struct wp_machine *machine, const struct signal *signal)
{
    Wp__TraceHead head = head_of(&signal->page, signal->sender);
    return wp_trace_find(machine, &head);
}

/* At the home of the newest page. */
static int inherit_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace || signal->since_ms >= machine->time_ms ||
        (trace->since_ms && trace->since_ms <= signal->since_ms)) {
        return WP_OK;
    }
    const struct wp_step step = {
        .kind = WP_STEP(INHERITED), .value = (int32_t)MIN(machine->time_ms - signal->since_ms, INT32_MAX)};
    return wp_trace_add(machine, trace, step);
}

/* At the sender's shard. */
static int unanswered_take(struct wp_machine *machine, const struct signal *signal)
{
    const struct wp_alert_key *alert = alert_get(&machine->alerts, signal->sender, signal->key, false);
    if (!alert || !alert->page.address[0] || wp_alert_precedes(signal->order, alert->cancel_order) ||
        WP_BUG == 149) { /* 149: each replacement has a deadline of its own */
        return WP_OK;
    }
    struct signal onward = *signal;
    onward.kind = SIGNAL(INHERIT);
    onward.page = alert->page;
    return to_home(machine, &onward, inherit_take);
}

/* When a STAT would have had to begin, to be this far along its chain by its deadlines alone. */
static uint64_t unanswered_since_ms(const struct wp_machine *machine, const struct wp_trace *trace)
{
    uint64_t own_ms = (trace->escalate_ms ? trace->escalate_ms : machine->time_ms) - trace->planned_ms;
    return trace->since_ms ? MIN(own_ms, trace->since_ms) : own_ms;
}

/* A page below STAT passes on what it inherited for one deadline, so an alarm that alternates between two
 * lanes still escalates. */
static bool is_unanswered(const struct wp_machine *machine, const struct wp_trace *trace)
{
    uint64_t deadline_ms = trace->time_ms + UINT64_C(1000) * machine->limits.stat_deadline_s;
    return trace->lane == WP__LANE__STAT ? trace->started_ms && wp_page_open(trace->state)
                                         : trace->since_ms && machine->time_ms < deadline_ms;
}

/* At the home of a page that is cancelled or replaced. */
static int end_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace) {
        return WP_OK;
    }
    bool replaced = signal->kind == SIGNAL(REPLACE);
    bool unanswered = replaced && is_unanswered(machine, trace);
    struct signal report = *signal;
    report.kind = SIGNAL(UNANSWERED);
    report.since_ms = unanswered_since_ms(machine, trace);
    int error = wp_stat_announce(machine, trace,
        (struct wp_step){
            .kind = WP_STEP(RECALLED), .value = replaced ? WP_RECALL_REPLACED : WP_RECALL_CANCELLED});
    return error || !unanswered ? error : to_sender(machine, &report, unanswered_take);
}

static bool is_superseded(const struct wp_alert_key *alert, uint64_t order)
{
    /* Between connections, the clocks count if the announcements agree with them. */
    bool earlier = alert->page.address[0]
                       ? order < alert->page_order && alert->page_order == alert->announced_order
                       : order == alert->page_order;
    return earlier || wp_alert_precedes(order, alert->page_order) ||
           wp_alert_precedes(order, alert->cancel_order);
}

/* Whether the sender speaks of an earlier condition than the newest that it has paged about. */
static bool is_late(const struct wp_alert_key *alert, uint64_t time_s)
{
    return time_s && time_s < alert->began_s && alert->began_s - time_s <= LATE_MAX_S;
}

static void began_set(struct wp_alert_key *alert, uint64_t time_s)
{
    alert->began_s = time_s && !is_late(alert, time_s) ? time_s : alert->began_s;
}

/* At the sender's shard. */
static int page_register(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_alert_key *alert = alert_get(&machine->alerts, signal->sender, signal->key, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    struct signal end = *signal;
    end.kind = alert->page.address[0] ? SIGNAL(REPLACE) : SIGNAL(CANCEL);
    if (alert->number && is_superseded(alert, signal->order) &&
        WP_BUG != 150) { /* 150: the last to arrive wins */
        return to_home(machine, &end, end_take);
    }
    /* If a later page is announced, the time may be that one's, and it replaces this page anyway. */
    if (is_late(alert, signal->time_s) && signal->order >= alert->announced_order) {
        WP_ASSERT(alert->number);
        return WP_OK;
    }
    end.page = alert->page;
    end.order = alert->page_order;
    alert_unsave(machine, alert);
    alert->page = signal->page;
    began_set(alert, signal->time_s);
    /* It also stands for the page that it replaces, so a cancel must be later than both. */
    alert->page_order = end.page.address[0] ? MAX(signal->order, end.order) : signal->order;
    int error = alert_save(machine, alert);
    return error || !end.page.address[0] ? error : to_home(machine, &end, end_take);
}

/* At the page's home, from every shard that has accepted a copy. */
static int page_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace || wp_trace_has(trace, WP_STEP(ALERT))) {
        return WP_OK;
    }
    int error = wp_trace_add(machine, trace, (struct wp_step){.kind = WP_STEP(ALERT)});
    return error ? error : to_sender(machine, signal, page_register);
}

int wp_alert_accepted(struct wp_machine *machine, const Wp__Header *header)
{
    struct wp_trace *trace = machine->level >= 3 && header->alert.len == WP_ALERT_SIZE
                                 ? wp_trace_newest(machine, header->message_id.data)
                                 : NULL;
    const char *name = header->team[0] ? header->team : header->recipient;
    while (trace && (trace->lane != header->lane || strcmp(trace->sender, header->sender) != 0 ||
                        strcmp(trace->to.name, name) != 0)) {
        trace = trace->namesake;
    }
    if (!trace || wp_trace_has(trace, WP_STEP(ALERT))) {
        return WP_OK;
    }
    struct signal signal = {.kind = SIGNAL(PAGE),
        .sender = trace->sender,
        .key = header->alert.data,
        .page.lane = header->lane,
        .order = header->alert_order,
        .time_s = header->alert_time_s};
    memcpy(signal.page.id, trace->id, WP_UUID_SIZE);
    snprintf(signal.page.address, sizeof signal.page.address, "%s", trace->address);
    int error = trace->home ? WP_OK : wp_trace_add(machine, trace, (struct wp_step){.kind = WP_STEP(ALERT)});
    return error ? error : to_home(machine, &signal, page_take);
}

int wp_alert_signal_take(struct wp_machine *machine, const Wp__TraceSignal *signal)
{
    static signal_fn *const takers[] = {[SIGNAL(PAGE)] = page_take,
        [SIGNAL(CANCEL)] = end_take,
        [SIGNAL(REPLACE)] = end_take,
        [SIGNAL(UNANSWERED)] = unanswered_take,
        [SIGNAL(INHERIT)] = inherit_take};
    const Wp__AlertSignal *alert = signal->alert;
    if (machine->level < 3 || !wp_trace_head_valid(signal->head) || alert->key.len != WP_ALERT_SIZE ||
        (size_t)alert->kind >= sizeof takers / sizeof takers[0]) {
        return WP_OK;
    }
    const struct signal taken = {alert->kind, signal->head->sender, alert->key.data, page_of(signal->head),
        alert->order, alert->since_ms, alert->time_s};
    bool from_home = taken.kind == SIGNAL(PAGE) && home_of(machine, &taken) != machine->shard;
    return (from_home ? page_register : takers[taken.kind])(machine, &taken);
}

/* A gateway announces each page while it submits it, so that a cancel right behind it is not called unknown.
 */
static int announcement_take(struct wp_machine *machine, struct wp_alert_key *alert, const Wp__AlertAsk *ask)
{
    alert_unsave(machine, alert);
    alert->announced_order =
        wp_alert_precedes(ask->order, alert->announced_order) ? alert->announced_order : ask->order;
    began_set(alert, ask->time_s);
    return alert_save(machine, alert);
}

static int cancel_take(
    struct wp_machine *machine, struct wp_alert_key *alert, const Wp__CommandAlert *command)
{
    uint64_t order = command->alert->order;
    const struct signal end = {
        SIGNAL(CANCEL), command->user, command->alert->key.data, alert->page, alert->page_order, 0, 0};
    bool late = is_late(alert, command->alert->time_s);
    bool ends = !late && alert->page.address[0] && wp_alert_follows(order, alert->page_order);
    bool awaited = !late && alert->announced_order && !is_superseded(alert, alert->announced_order) &&
                   wp_alert_follows(order, alert->announced_order);
    alert_unsave(machine, alert);
    if (ends || (awaited && !alert->page.address[0])) {
        alert->page = (struct page){0};
        alert->page_order = awaited ? alert->announced_order : alert->page_order;
    }
    alert->cancel_order = late || wp_alert_precedes(order, alert->cancel_order) ? alert->cancel_order : order;
    alert->cancels[0][FOUND_AT] = alert->cancel_found;
    memmove(alert->cancels + 1, alert->cancels, sizeof alert->cancels - WP_UUID_SIZE);
    memcpy(alert->cancels, command->alert->cancel.data, WP_UUID_SIZE);
    alert->cancel_count += alert->cancel_count < CANCELS_MAX;
    alert->cancel_found = ends || awaited;
    alert->began_s = alert->cancel_found ? 0 : alert->began_s;
    int error = alert_save(machine, alert);
    return error || !ends ? error : to_home(machine, &end, end_take);
}

const uint8_t *wp_alert_last_cancel(struct wp_machine *machine, const char *sender, const uint8_t *key)
{
    const struct wp_alert_key *alert = alert_get(&machine->alerts, sender, key, false);
    return alert && alert->cancel_count > 0 ? alert->cancels[0] : NULL;
}

/* Refuses a cancel that finds no page with WP_E_UNKNOWN_RECIPIENT. */
static int apply_alert(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAlert *command = message;
    const Wp__AlertAsk *ask = command->alert;
    if (!ask || !wp_address_valid(command->user) || ask->key.len != WP_ALERT_SIZE || ask->order == 0 ||
        (ask->cancel.len != 0 && ask->cancel.len != WP_UUID_SIZE)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_alert_key *alert = alert_get(&machine->alerts, command->user, ask->key.data, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    if (ask->cancel.len == 0) {
        return announcement_take(machine, alert, ask);
    }
    for (uint32_t i = 0; i < alert->cancel_count; i++) {
        if (memcmp(alert->cancels[i], ask->cancel.data, FOUND_AT) == 0) {
            bool found = i == 0 ? alert->cancel_found : alert->cancels[i][FOUND_AT] != 0;
            result->error = found ? WP_OK : WP_E_UNKNOWN_RECIPIENT;
            return WP_OK;
        }
    }
    int error = cancel_take(machine, alert, command);
    result->error = alert->cancel_found ? WP_OK : WP_E_UNKNOWN_RECIPIENT;
    return error;
}

const struct wp_command_kind wp_command_alert = {
    &wp__command_alert__descriptor, apply_alert, 3, WP_CMD_WHEN_FULL};

static int load_alert(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordAlert *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || !wp_address_valid(record->sender) ||
        record->key.len != WP_ALERT_SIZE || record->cancel.len % WP_UUID_SIZE != 0 ||
        record->cancel.len > (size_t)CANCELS_MAX * WP_UUID_SIZE ||
        (record->page && !wp_trace_head_valid(record->page))) {
        return WP_E_CORRUPT;
    }
    struct wp_alert_key *alert = alert_get(&machine->alerts, record->sender, record->key.data, true);
    if (!alert || alert->number) {
        return alert ? WP_E_CORRUPT : WP_E_NOMEM;
    }
    alert->number = machine->alerts.last_number = number;
    alert->page = record->page ? page_of(record->page) : (struct page){0};
    alert->page_order = record->page_order;
    alert->announced_order = record->announced_order;
    alert->cancel_order = record->cancel_order;
    alert->cancel_count = (uint8_t)(record->cancel.len / WP_UUID_SIZE);
    if (alert->cancel_count > 0) {
        memcpy(alert->cancels, record->cancel.data, record->cancel.len);
    }
    alert->cancel_found = record->cancel_found;
    alert->began_s = record->began_s;
    TAILQ_INSERT_TAIL(list_of(&machine->alerts, alert), alert, list);
    return WP_OK;
}

static void hash_alerts(const struct wp_machine *machine, XXH3_state_t *state)
{
    const struct wp_alert_list *const lists[] = {&machine->alerts.open, &machine->alerts.ended};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct wp_alert_key *alert = TAILQ_FIRST(lists[i]); alert;
            alert = TAILQ_NEXT(alert, list)) {
            const uint64_t row[] = {i, alert->number, alert->page_order, alert->announced_order,
                alert->cancel_order, alert->cancel_found, alert->began_s};
            wp_hash_bytes(state, wp_slice(row, sizeof row));
            wp_hash_bytes(state, wp_slice(alert->page.id, WP_UUID_SIZE));
            wp_hash_bytes(state, wp_slice(alert->cancels, sizeof alert->cancels));
        }
    }
}

const struct wp_record_kind wp_alert_records = {
    WP_KEY_ALERT, 3, &wp__record_alert__descriptor, load_alert, .hash = hash_alerts};
