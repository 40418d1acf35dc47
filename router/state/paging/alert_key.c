/* A cancel can be delayed or repeated, and must not end a newer page of the same key. For example, the alarm
 * of bed 4 ends at 03:00 and begins again at 03:01, and then the monitor reconnects and repeats the cancel of
 * 03:00. The second page must keep ringing. This file stores what is known of each key, and decides what came
 * first (alert_key.md).
 *
 * 1. A cancel ends a page only if the cancel is provably later: by the times that the sender states, by the
 *    gateways' stamps, or because this shard knew of the page before the cancel reached a gateway. An earlier
 *    stated time overrules the other two.
 * 2. A full table drops the key that changed least recently, whose page stays open. Keys without a page go
 *    first, except recent keys, which are needed to recognise a late page or a repeated cancel.
 * 3. The members that feature level 4 added stay zero below that level. */
#include "router/state/paging/alert_key.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/alert_order.h"
#include "router/page/codec.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/alert.h"

#define RECENT_CHANGES (WP_ALERTS_MAX / 4)
#define FOUND_AT (WP_UUID_SIZE - 1) /* The record keeps an older cancel's `found` in this byte of the id. */
#define KEY_AT offsetof(struct wp_alert_key, key)

static_assert(offsetof(struct wp_alert_key, sender) == KEY_AT + WP_ALERT_SIZE, "The index spans both.");

static struct wp_slice alert_name(const void *object)
{
    const struct wp_alert_key *alert = object;
    return wp_slice((const char *)object + KEY_AT, WP_ALERT_SIZE + strlen(alert->sender));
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

struct wp_alert_page wp_alert_page_of(const struct wp_page_head *head)
{
    struct wp_alert_page page = {.lane = head->lane};
    memcpy(page.id, head->id, WP_UUID_SIZE);
    snprintf(page.address, sizeof page.address, "%s", head->address);
    return page;
}

struct wp_page_head wp_alert_page_head(const struct wp_alert_page *page, const char *sender)
{
    struct wp_page_head head = {.sender = sender, .address = page->address, .lane = page->lane};
    memcpy(head.id, page->id, WP_UUID_SIZE);
    return head;
}

struct wp_alert_key *wp_alert_key_get(
    struct wp_alerts *alerts, const char *sender, const uint8_t *key, bool add)
{
    struct wp_alert_key wanted = {0};
    memcpy(wanted.key, key, WP_ALERT_SIZE);
    snprintf(wanted.sender, sizeof wanted.sender, "%s", sender);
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

void wp_alert_key_unsave(struct wp_machine *machine, struct wp_alert_key *alert)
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
        wp_alert_key_unsave(machine, oldest);
        wp_names_remove(&alerts->by_key, oldest, wp_names_hash(alert_name(oldest)));
        free(oldest);
    }
}

/* Returns `stored`, or NULL if there is no page. */
static Wp__TraceHead *page_encode(const struct wp_alert_page *page, const char *sender, Wp__TraceHead *stored)
{
    if (!page->address[0]) {
        return NULL;
    }
    const struct wp_page_head head = wp_alert_page_head(page, sender);
    *stored = wp_page_head_encode(&head);
    stored->id = wp_lend_bytes(page->id, WP_UUID_SIZE); /* The head does not outlive this call. */
    return stored;
}

static void cancels_encode(const struct wp_alert_key *alert, uint8_t ret_stored[][WP_UUID_SIZE])
{
    for (size_t i = 0; i < WP_ALERT_CANCELS_MAX; i++) {
        memcpy(ret_stored[i], alert->cancels[i].id, WP_UUID_SIZE);
        if (i > 0) {
            ret_stored[i][FOUND_AT] = alert->cancels[i].found;
        }
    }
}

int wp_alert_key_save(struct wp_machine *machine, struct wp_alert_key *alert)
{
    WP_ASSERT(alert->number == 0);
    room_make(machine);
    alert->number = ++machine->alerts.last_number;
    TAILQ_INSERT_TAIL(list_of(&machine->alerts, alert), alert, list);
    Wp__RecordAlert record = WP__RECORD_ALERT__INIT;
    record.sender = alert->sender;
    record.key = wp_lend_bytes(alert->key, WP_ALERT_SIZE);
    Wp__TraceHead page, before, open_stat = WP__TRACE_HEAD__INIT;
    if (!WP_BUG_IS(ALERT_PAGE_NOT_STORED)) {
        record.page = page_encode(&alert->page, record.sender, &page);
    }
    record.page_order = alert->page_order;
    record.announced_order = alert->announced_order;
    record.cancel_order = alert->cancel_order;
    uint8_t cancels[WP_ALERT_CANCELS_MAX][WP_UUID_SIZE];
    cancels_encode(alert, cancels);
    record.cancel = wp_lend_bytes(cancels, (size_t)alert->cancel_count * WP_UUID_SIZE);
    record.cancel_found = alert->cancels[0].found;
    record.began_s = alert->began_s;
    record.seen_s = alert->seen_s;
    record.overlaps = alert->overlaps;
    record.page_time_s = alert->page_time_s;
    record.heard_ms = alert->heard_ms;
    record.stat_order = alert->stat_order;
    record.began_order = alert->began_order;
    record.condition = alert->condition;
    record.rank = alert->rank;
    record.replaced_ms = alert->replaced_ms;
    record.before = page_encode(&alert->before, record.sender, &before);
    record.open_stat = page_encode(&alert->open_stat, record.sender, &open_stat);
    open_stat.alert_order = alert->open_stat_order;
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_ALERT, alert->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

void wp_alert_key_cancel_add(struct wp_alert_key *alert, const uint8_t *id, bool found)
{
    memmove(alert->cancels + 1, alert->cancels, sizeof alert->cancels - sizeof alert->cancels[0]);
    memcpy(alert->cancels[0].id, id, WP_UUID_SIZE);
    alert->cancels[0].found = found;
    alert->cancel_count += alert->cancel_count < WP_ALERT_CANCELS_MAX;
}

const struct wp_alert_cancel *wp_alert_key_cancel_find(const struct wp_alert_key *alert, const uint8_t *id)
{
    for (size_t i = 0; i < alert->cancel_count; i++) {
        if (memcmp(alert->cancels[i].id, id, FOUND_AT) == 0) {
            return &alert->cancels[i];
        }
    }
    return NULL;
}

bool wp_alert_key_supersedes(const struct wp_alert_key *alert, uint64_t order)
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

static uint64_t latest_s(const struct wp_alert_key *alert)
{
    return MAX(alert->began_s, alert->seen_s);
}

/* Some devices date every message about an alarm with the alarm's start. */
bool wp_alert_key_is_late(const struct wp_alert_key *alert, uint64_t time_s)
{
    return time_s && time_s != alert->began_s && time_s < latest_s(alert) &&
           latest_s(alert) - time_s <= WP_ALERT_LATE_MAX_S;
}

/* Whether the key has had another condition than the newest, whose cancel can still come or be repeated. */
static bool has_earlier_condition(const struct wp_machine *machine, const struct wp_alert_key *alert)
{
    uint64_t until_ms = wp_alert_order_ms(alert->cancel_order) + WP_ALERT_LATE_MAX_S * UINT64_C(1000);
    return alert->overlaps ||
           (alert->cancel_count > 0 && (!alert->cancel_order || machine->time_ms < until_ms));
}

bool wp_alert_key_doubts_end(
    const struct wp_machine *machine, const struct wp_alert_key *alert, const Wp__AlertAsk *cancel)
{
    uint64_t time_s = cancel->time_s;
    if (machine->level < 4 || !time_s) {
        return wp_alert_key_is_late(alert, time_s);
    }
    uint64_t last_s = latest_s(alert);
    if (alert->page.address[0]) {
        last_s = MAX(last_s, alert->page_time_s);
    }
    if (cancel->seen_s) {
        return cancel->seen_s < last_s && has_earlier_condition(machine, alert);
    }
    if (time_s == alert->began_s || time_s == last_s) {
        return alert->overlaps;
    }
    return time_s < last_s;
}

bool wp_alert_key_cancel_follows(const struct wp_machine *machine, const struct wp_alert_key *alert,
    const Wp__AlertAsk *cancel, uint64_t order)
{
    /* A stamp is ahead of this shard's time only if that was set back, or stood still during an outage. */
    bool page_is_ahead = machine->level >= 4 && (order & UINT16_MAX) != (cancel->order & UINT16_MAX) &&
                         wp_alert_order_ms(order) > alert->heard_ms;
    bool was_known = wp_alert_order_ms(cancel->order) >= alert->heard_ms;
    if (!wp_alert_follows(cancel->order, order) && !(page_is_ahead && was_known)) {
        return false;
    }
    bool has_time = latest_s(alert) && (alert->page_time_s || !alert->page.address[0]);
    bool is_later = cancel->time_s > latest_s(alert) || cancel->seen_s >= latest_s(alert);
    if (machine->level < 4 || (has_time && is_later)) {
        return true;
    }
    return !cancel->resent && !wp_alert_order_is_void(machine, cancel->order, order) &&
           (wp_alert_precedes(order, cancel->order) || was_known);
}

void wp_alert_key_note(const struct wp_machine *machine, struct wp_alert_key *alert, uint64_t order,
    uint64_t time_s, uint64_t seen_s)
{
    WP_ASSERT(alert->number == 0);
    if (machine->level >= 4) {
        if (order != alert->announced_order && order != alert->page_order) {
            alert->heard_ms = machine->time_ms;
        }
        alert->overlaps = alert->overlaps || (time_s && latest_s(alert) && time_s != alert->began_s);
    }
    uint64_t stated_s = MAX(time_s, seen_s);
    if (!stated_s || stated_s == alert->began_s || wp_alert_key_is_late(alert, stated_s)) {
        return;
    }
    if (time_s || stated_s < latest_s(alert)) { /* The condition is new, or the clock was reset. */
        alert->began_s = time_s;
    }
    alert->seen_s = seen_s;
}

bool wp_alert_order_is_void(const struct wp_machine *machine, uint64_t stored, uint64_t order)
{
    return machine->level >= 4 && (stored & UINT16_MAX) != (order & UINT16_MAX) &&
           wp_alert_order_ms(stored) > machine->time_ms + WP_ALERT_CLOCKS_APART_MS;
}

[[nodiscard]] static int page_load(const Wp__TraceHead *stored, struct wp_alert_page *ret_page)
{
    struct wp_page_head head;
    if (!stored) {
        return WP_OK;
    }
    if (!wp_page_head_decode(stored, &head)) {
        return WP_E_CORRUPT;
    }
    *ret_page = wp_alert_page_of(&head);
    return WP_OK;
}

[[nodiscard]] static int load_alert(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordAlert *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || !wp_address_valid(record->sender) ||
        record->key.len != WP_ALERT_SIZE || record->cancel.len % WP_UUID_SIZE != 0 ||
        record->cancel.len > (size_t)WP_ALERT_CANCELS_MAX * WP_UUID_SIZE) {
        return WP_E_CORRUPT;
    }
    struct wp_alert_key *alert = wp_alert_key_get(&machine->alerts, record->sender, record->key.data, true);
    if (!alert) {
        return WP_E_NOMEM;
    }
    if (alert->number) {
        return WP_E_CORRUPT;
    }
    alert->number = machine->alerts.last_number = number;
    WP_TRY(page_load(record->page, &alert->page));
    WP_TRY(page_load(record->before, &alert->before));
    WP_TRY(page_load(record->open_stat, &alert->open_stat));
    if (record->open_stat) {
        alert->open_stat_order = record->open_stat->alert_order;
    }
    alert->page_order = record->page_order;
    alert->announced_order = record->announced_order;
    alert->cancel_order = record->cancel_order;
    alert->cancel_count = (uint8_t)(record->cancel.len / WP_UUID_SIZE);
    for (size_t i = 0; i < alert->cancel_count; i++) {
        memcpy(alert->cancels[i].id, record->cancel.data + i * WP_UUID_SIZE, WP_UUID_SIZE);
        alert->cancels[i].found = alert->cancels[i].id[FOUND_AT] != 0;
    }
    alert->cancels[0].found = record->cancel_found;
    alert->began_s = record->began_s;
    alert->seen_s = record->seen_s;
    alert->overlaps = record->overlaps;
    alert->page_time_s = record->page_time_s;
    alert->heard_ms = record->heard_ms;
    alert->stat_order = record->stat_order;
    alert->began_order = record->began_order;
    alert->condition = record->condition;
    alert->rank = record->rank;
    alert->replaced_ms = record->replaced_ms;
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
                alert->cancel_order, alert->cancels[0].found, alert->began_s};
            wp_hash_bytes(state, wp_slice(row, sizeof row));
            wp_hash_bytes(state, wp_slice(alert->page.id, WP_UUID_SIZE));
            uint8_t cancels[WP_ALERT_CANCELS_MAX][WP_UUID_SIZE];
            cancels_encode(alert, cancels);
            wp_hash_bytes(state, wp_slice(cancels, sizeof cancels));
            const uint64_t more[] = {alert->seen_s, alert->overlaps, alert->page_time_s, alert->heard_ms,
                alert->stat_order, alert->condition, alert->rank, alert->replaced_ms, alert->open_stat_order,
                alert->began_order};
            if (machine->level >= 4) {
                wp_hash_bytes(state, wp_slice(more, sizeof more));
            }
        }
    }
}

const struct wp_record_kind wp_alert_records = {
    WP_KEY_ALERT, 3, &wp__record_alert__descriptor, load_alert, .hash = hash_alerts};
