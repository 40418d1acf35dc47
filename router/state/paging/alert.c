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
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/alert_order.h"
#include "router/page/codec.h"
#include "router/state/intake/intake.h"
#include "router/state/outbox.h"
#include "router/state/paging/apply.h"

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
    if (alert->page.address[0]) {
        return &alerts->open;
    }
    return &alerts->ended;
}

static struct page page_of(const struct wp_page_head *head)
{
    struct page page = {.lane = head->lane};
    memcpy(page.id, head->id, WP_UUID_SIZE);
    snprintf(page.address, sizeof page.address, "%s", head->address);
    return page;
}

/* The result borrows from both arguments, and suffices to find the trace. */
static struct wp_page_head head_of(const struct page *page, const char *sender)
{
    struct wp_page_head head = {.sender = sender, .address = page->address, .lane = page->lane};
    memcpy(head.id, page->id, WP_UUID_SIZE);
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
    if (alert || !add) {
        return alert;
    }
    alert = malloc(sizeof *alert);
    if (!alert) {
        return NULL;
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
    const struct wp_page_head head = head_of(&alert->page, record.sender);
    Wp__TraceHead page = wp_page_head_encode(&head);
    if (alert->page.address[0] && !WP_BUG_IS(ALERT_PAGE_NOT_STORED)) {
        record.page = &page;
    }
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
    const struct wp_page_head head = head_of(&signal->page, signal->sender);
    Wp__TraceHead page = wp_page_head_encode(&head);
    Wp__AlertSignal alert = WP__ALERT_SIGNAL__INIT;
    alert.kind = signal->kind;
    alert.key = wp_lend_bytes(signal->key, WP_ALERT_SIZE);
    alert.order = signal->order;
    alert.since_ms = signal->since_ms;
    alert.time_s = signal->time_s;
    Wp__TraceSignal outer = WP__TRACE_SIGNAL__INIT;
    outer.head = &page;
    outer.alert = &alert;
    return wp_machine_outbox_signal(machine, shard, wp_machine_signal_field(machine), &outer.base);
}

typedef int signal_fn(struct wp_machine *machine, const struct signal *signal);

static uint32_t home_of(const struct wp_machine *machine, const struct signal *signal)
{
    return wp_machine_home_of(machine, wp_address_parse(signal->page.address));
}

/* Calls `take` at once if the signal is for this shard. */
static int to_shard(struct wp_machine *machine, uint32_t shard, const struct signal *signal, signal_fn *take)
{
    if (shard == machine->shard) {
        return take(machine, signal);
    }
    return signal_send(machine, shard, signal);
}

static int to_home(struct wp_machine *machine, const struct signal *signal, signal_fn *take)
{
    return to_shard(machine, home_of(machine, signal), signal, take);
}

static int to_sender(struct wp_machine *machine, const struct signal *signal, signal_fn *take)
{
    return to_shard(machine, wp_machine_shard_of(machine, wp_text_slice(signal->sender)), signal, take);
}

static struct wp_trace *trace_of(const struct wp_machine *machine, const struct signal *signal)
{
    const struct wp_page_head head = head_of(&signal->page, signal->sender);
    return wp_trace_find(machine, &head);
}

/* At the home of the newest page. */
static int inherit_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace) {
        return WP_OK;
    }
    return wp_paging_apply(
        machine, trace, &(struct wp_page_event){WP_ON_INHERIT, .inherit.since_ms = signal->since_ms});
}

/* At the sender's shard. */
static int unanswered_take(struct wp_machine *machine, const struct signal *signal)
{
    const struct wp_alert_key *alert = alert_get(&machine->alerts, signal->sender, signal->key, false);
    if (!alert || !alert->page.address[0] || wp_alert_precedes(signal->order, alert->cancel_order) ||
        WP_BUG_IS(REPLACEMENT_RESTARTS_WAIT)) {
        return WP_OK;
    }
    struct signal onward = *signal;
    onward.kind = SIGNAL(INHERIT);
    onward.page = alert->page;
    return to_home(machine, &onward, inherit_take);
}

/* At the home of a page that is cancelled or replaced. */
static int end_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace) {
        return WP_OK;
    }
    if (signal->kind == SIGNAL(CANCEL)) {
        return wp_paging_apply(
            machine, trace, &(struct wp_page_event){WP_ON_RECALL, .recall.reason = WP_RECALL_CANCELLED});
    }
    struct signal report = *signal;
    report.kind = SIGNAL(UNANSWERED);
    bool unanswered = wp_page_unanswered_since(
        &trace->page, machine->time_ms, machine->limits.stat_deadline_s, &report.since_ms);
    WP_TRY(wp_paging_apply(
        machine, trace, &(struct wp_page_event){WP_ON_RECALL, .recall.reason = WP_RECALL_REPLACED}));
    if (!unanswered) {
        return WP_OK;
    }
    return to_sender(machine, &report, unanswered_take);
}

static bool is_superseded(const struct wp_alert_key *alert, uint64_t order)
{
    if (wp_alert_precedes(order, alert->page_order) || wp_alert_precedes(order, alert->cancel_order)) {
        return true;
    }
    if (!alert->page.address[0]) {
        return order == alert->page_order;
    }
    /* Between connections, the clocks count if the announcements agree with them. */
    return order < alert->page_order && alert->page_order == alert->announced_order;
}

/* Whether the sender speaks of an earlier condition than the newest that it has paged about. */
static bool is_late(const struct wp_alert_key *alert, uint64_t time_s)
{
    return time_s && time_s < alert->began_s && alert->began_s - time_s <= LATE_MAX_S;
}

static void began_set(struct wp_alert_key *alert, uint64_t time_s)
{
    if (time_s && !is_late(alert, time_s)) {
        alert->began_s = time_s;
    }
}

/* At the sender's shard. */
static int page_register(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_alert_key *alert = alert_get(&machine->alerts, signal->sender, signal->key, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    struct signal end = *signal;
    bool has_page = alert->page.address[0];
    end.kind = SIGNAL(CANCEL);
    if (has_page) {
        end.kind = SIGNAL(REPLACE);
    }
    if (alert->number && is_superseded(alert, signal->order) && !WP_BUG_IS(LAST_ARRIVAL_WINS)) {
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
    if (!has_page) {
        alert->page_order = signal->order;
        return alert_save(machine, alert);
    }
    /* It also stands for the page that it replaces, so a cancel must be later than both. */
    alert->page_order = MAX(signal->order, end.order);
    WP_TRY(alert_save(machine, alert));
    return to_home(machine, &end, end_take);
}

/* At the page's home, from every shard that has accepted a copy. */
static int page_take(struct wp_machine *machine, const struct signal *signal)
{
    struct wp_trace *trace = trace_of(machine, signal);
    if (!trace || wp_page_has(&trace->page, WP_STEP_ALERT)) {
        return WP_OK;
    }
    WP_TRY(wp_trace_note(machine, trace, (struct wp_step){.kind = WP_STEP_ALERT}));
    return to_sender(machine, signal, page_register);
}

/* The trace of a submitted page, or NULL. */
static struct wp_trace *submitted_find(const struct wp_machine *machine, const Wp__Header *header)
{
    const char *name = header->recipient;
    if (header->team[0]) {
        name = header->team;
    }
    for (struct wp_trace *trace = wp_trace_newest(machine, header->message_id.data); trace;
        trace = trace->same_id) {
        const struct wp_page_head *head = &trace->page.head;
        if (head->lane == header->lane && strcmp(head->sender, header->sender) == 0 &&
            strcmp(wp_address_parse(head->address).name, name) == 0) {
            return trace;
        }
    }
    return NULL;
}

int wp_alert_accepted(struct wp_machine *machine, const Wp__Header *header)
{
    if (machine->level < 3 || header->alert.len != WP_ALERT_SIZE) {
        return WP_OK;
    }
    struct wp_trace *trace = submitted_find(machine, header);
    if (!trace || wp_page_has(&trace->page, WP_STEP_ALERT)) {
        return WP_OK;
    }
    const struct signal signal = {.kind = SIGNAL(PAGE),
        .sender = trace->page.head.sender,
        .key = header->alert.data,
        .page = page_of(&trace->page.head),
        .order = header->alert_order,
        .time_s = header->alert_time_s};
    if (!trace->page.is_home) {
        WP_TRY(wp_trace_note(machine, trace, (struct wp_step){.kind = WP_STEP_ALERT}));
    }
    return to_home(machine, &signal, page_take);
}

int wp_alert_signal_take(struct wp_machine *machine, const Wp__TraceSignal *signal)
{
    static signal_fn *const takers[] = {[SIGNAL(PAGE)] = page_take,
        [SIGNAL(CANCEL)] = end_take,
        [SIGNAL(REPLACE)] = end_take,
        [SIGNAL(UNANSWERED)] = unanswered_take,
        [SIGNAL(INHERIT)] = inherit_take};
    const Wp__AlertSignal *alert = signal->alert;
    struct wp_page_head head;
    if (machine->level < 3 || !wp_page_head_decode(signal->head, &head) || alert->key.len != WP_ALERT_SIZE ||
        (size_t)alert->kind >= sizeof takers / sizeof takers[0]) {
        return WP_OK;
    }
    const struct signal taken = {alert->kind, head.sender, alert->key.data, page_of(&head), alert->order,
        alert->since_ms, alert->time_s};
    if (taken.kind == SIGNAL(PAGE) && home_of(machine, &taken) != machine->shard) {
        return page_register(machine, &taken); /* It comes from the home. */
    }
    return takers[taken.kind](machine, &taken);
}

/* A gateway announces each page while it submits it, so that a cancel right behind it is not called unknown.
 */
static int announcement_take(struct wp_machine *machine, struct wp_alert_key *alert, const Wp__AlertAsk *ask)
{
    alert_unsave(machine, alert);
    if (!wp_alert_precedes(ask->order, alert->announced_order)) {
        alert->announced_order = ask->order;
    }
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
        if (awaited) {
            alert->page_order = alert->announced_order;
        }
    }
    if (!late && !wp_alert_precedes(order, alert->cancel_order)) {
        alert->cancel_order = order;
    }
    alert->cancels[0][FOUND_AT] = alert->cancel_found;
    memmove(alert->cancels + 1, alert->cancels, sizeof alert->cancels - WP_UUID_SIZE);
    memcpy(alert->cancels, command->alert->cancel.data, WP_UUID_SIZE);
    alert->cancel_count += alert->cancel_count < CANCELS_MAX;
    alert->cancel_found = ends || awaited;
    if (alert->cancel_found) {
        alert->began_s = 0;
    }
    WP_TRY(alert_save(machine, alert));
    if (!ends) {
        return WP_OK;
    }
    return to_home(machine, &end, end_take);
}

const uint8_t *wp_alert_last_cancel(struct wp_machine *machine, const char *sender, const uint8_t *key)
{
    const struct wp_alert_key *alert = alert_get(&machine->alerts, sender, key, false);
    if (!alert || alert->cancel_count == 0) {
        return NULL;
    }
    return alert->cancels[0];
}

/* Whether the key's cancel with this index, from the newest, found a page. */
static bool cancel_found(const struct wp_alert_key *alert, uint32_t index)
{
    if (index == 0) {
        return alert->cancel_found;
    }
    return alert->cancels[index][FOUND_AT] != 0;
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
    uint32_t index = 0;
    while (index < alert->cancel_count && memcmp(alert->cancels[index], ask->cancel.data, FOUND_AT) != 0) {
        index++;
    }
    if (index == alert->cancel_count) { /* It is no repeat. */
        WP_TRY(cancel_take(machine, alert, command));
        index = 0;
    }
    if (!cancel_found(alert, index)) {
        result->error = WP_E_UNKNOWN_RECIPIENT;
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_alert = {
    &wp__command_alert__descriptor, apply_alert, 3, WP_CMD_WHEN_FULL};

static int load_alert(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordAlert *record = value;
    uint64_t number;
    struct wp_page_head head;
    if (wp_key_parse_mailbox(key, &number) || !wp_address_valid(record->sender) ||
        record->key.len != WP_ALERT_SIZE || record->cancel.len % WP_UUID_SIZE != 0 ||
        record->cancel.len > (size_t)CANCELS_MAX * WP_UUID_SIZE ||
        (record->page && !wp_page_head_decode(record->page, &head))) {
        return WP_E_CORRUPT;
    }
    struct wp_alert_key *alert = alert_get(&machine->alerts, record->sender, record->key.data, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    if (alert->number) {
        return WP_E_CORRUPT;
    }
    alert->number = machine->alerts.last_number = number;
    if (record->page) {
        alert->page = page_of(&head);
    }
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
