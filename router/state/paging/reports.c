/* The reports of one order can have different homes, so their sender's shard links them. For example, a
 * preliminary potassium is a STAT to %cardiology, and the normal final result goes to Omar. Each home reports
 * its page to the laboratory's shard, which has the final result given to everybody who has the STAT.
 *
 * 1. A page is announced through its home, which therefore knows the page before any link arrives.
 * 2. A link only adds readers, so two pages whose order is in doubt are linked in both directions.
 * 3. The pages of one report are not linked to each other, and a page that is known already links nothing.
 * 4. A page is kept for a day. A full table drops its oldest page, and a full key the oldest page of its
 *    lowest lane. */
#include "router/state/paging/reports.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/codec.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/alert_key.h"
#include "router/state/paging/link.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/trace.h"

/* RecordLinkedPage in memory. */
struct wp_linked_page {
    TAILQ_ENTRY(wp_linked_page) list;
    struct wp_map_node by_key;
    uint64_t number;
    uint64_t report, time_s, sent_ms, expires_ms;
    struct wp_alert_page page;
    uint8_t key[WP_ALERT_SIZE];
    char sender[WP_NAME_SIZE_MAX + 1];
};

/* The pages of one sender and key, oldest first. */
struct series {
    struct wp_linked_page *pages[WP_LINKED_PAGES_MAX];
    uint32_t count;
};

void wp_reports_init(struct wp_reports *reports)
{
    TAILQ_INIT(&reports->all);
}

void wp_reports_fini(struct wp_reports *reports)
{
    for (struct wp_linked_page *page = TAILQ_FIRST(&reports->all), *next; page; page = next) {
        next = TAILQ_NEXT(page, list);
        free(page);
    }
    wp_map_fini(&reports->by_key);
}

static uint64_t key_hash(const uint8_t *key)
{
    return wp_names_hash(wp_slice(key, WP_ALERT_SIZE));
}

static struct series series_find(const struct wp_reports *reports, const char *sender, const uint8_t *key)
{
    struct series series = {0};
    for (struct wp_map_node *at = wp_map_find(&reports->by_key, key_hash(key)); at;
        at = wp_map_find_next(at)) {
        struct wp_linked_page *page = WP_MAP_OBJECT(at, struct wp_linked_page, by_key);
        if (memcmp(page->key, key, WP_ALERT_SIZE) != 0 || strcmp(page->sender, sender) != 0) {
            continue;
        }
        WP_ASSERT(series.count < WP_LINKED_PAGES_MAX);
        uint32_t place = series.count++;
        for (; place > 0 && series.pages[place - 1]->number > page->number; place--) {
            series.pages[place] = series.pages[place - 1];
        }
        series.pages[place] = page;
    }
    return series;
}

static bool page_decode(const Wp__RecordLinkedPage *record, struct wp_linked_page *ret_page)
{
    struct wp_page_head head;
    if (!wp_page_head_decode(record->page, &head) || record->key.len != WP_ALERT_SIZE) {
        return false;
    }
    *ret_page = (struct wp_linked_page){.report = record->report,
        .time_s = record->time_s,
        .sent_ms = record->sent_ms,
        .expires_ms = record->expires_ms,
        .page = wp_alert_page_of(&head)};
    memcpy(ret_page->key, record->key.data, WP_ALERT_SIZE);
    snprintf(ret_page->sender, sizeof ret_page->sender, "%s", head.sender);
    return true;
}

/* The result borrows from the page. */
static Wp__TraceHead head_encode(const struct wp_alert_page *page, const char *sender)
{
    const struct wp_page_head head = wp_alert_page_head(page, sender);
    Wp__TraceHead encoded = wp_page_head_encode(&head);
    encoded.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    return encoded;
}

/* Adds a copy, whose number must be the highest. */
[[nodiscard]] static int page_insert(struct wp_reports *reports, const struct wp_linked_page *page)
{
    struct wp_linked_page *copy = malloc(sizeof *copy);
    if (!copy) {
        return WP_E_NOMEM;
    }
    *copy = *page;
    if (wp_map_insert(&reports->by_key, &copy->by_key, key_hash(copy->key))) {
        free(copy);
        return WP_E_NOMEM;
    }
    TAILQ_INSERT_TAIL(&reports->all, copy, list);
    reports->last_number = copy->number;
    return WP_OK;
}

static void page_remove(struct wp_machine *machine, struct wp_linked_page *page)
{
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_REPORTS, page->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    wp_map_remove(&machine->reports.by_key, &page->by_key);
    TAILQ_REMOVE(&machine->reports.all, page, list);
    free(page);
}

/* Each new page removes a few that have expired, so that no entry takes long. */
static void room_make(struct wp_machine *machine, const struct series *series)
{
    enum { REMOVALS_MAX = 16 };
    if (series->count == WP_LINKED_PAGES_MAX) {
        struct wp_linked_page *least = series->pages[0];
        for (uint32_t i = 1; i < series->count && least->expires_ms > machine->time_ms; i++) {
            if (series->pages[i]->page.lane < least->page.lane) {
                least = series->pages[i];
            }
        }
        page_remove(machine, least);
    }
    struct wp_linked_page *oldest = TAILQ_FIRST(&machine->reports.all);
    for (unsigned i = 0; oldest && i < REMOVALS_MAX; i++) {
        if (oldest->expires_ms > machine->time_ms && machine->reports.by_key.count < WP_REPORTS_MAX) {
            break;
        }
        struct wp_linked_page *next = TAILQ_NEXT(oldest, list);
        page_remove(machine, oldest);
        oldest = next;
    }
}

static bool is_other_report(const struct wp_linked_page *page, uint64_t report, uint64_t now_ms)
{
    return now_ms < page->expires_ms && (!report || page->report != report);
}

/* Whether `later` may be the later one, by the sender's clock or by that of the gateways. */
static bool may_follow(
    const struct wp_linked_page *earlier, const struct wp_linked_page *later, uint64_t doubt_ms)
{
    return (earlier->time_s && later->time_s > earlier->time_s) ||
           later->sent_ms + doubt_ms >= earlier->sent_ms;
}

[[nodiscard]] static int link_make(
    struct wp_machine *machine, const struct wp_linked_page *earlier, const struct wp_linked_page *later)
{
    const struct wp_page_head earlier_head = wp_alert_page_head(&earlier->page, earlier->sender);
    const struct wp_page_head later_head = wp_alert_page_head(&later->page, later->sender);
    return wp_link_report(machine, &earlier_head, &later_head);
}

static bool is_same_id(const struct wp_linked_page *page, const struct wp_linked_page *other)
{
    return memcmp(page->page.id, other->page.id, WP_UUID_SIZE) == 0;
}

/* At the sender's shard. A team's page can come in two lanes under one ID. */
[[nodiscard]] static int page_register(
    struct wp_machine *machine, struct wp_linked_page *page, Wp__RecordLinkedPage record)
{
    const struct series series = series_find(&machine->reports, page->sender, page->key);
    for (uint32_t i = 0; i < series.count; i++) {
        const struct wp_linked_page *known = series.pages[i];
        if (is_same_id(known, page) && known->page.lane == page->page.lane &&
            strcmp(known->page.address, page->page.address) == 0) {
            return WP_OK;
        }
    }
    for (uint32_t i = 0; i < series.count; i++) {
        const struct wp_linked_page *known = series.pages[i];
        if (is_same_id(known, page) || !is_other_report(known, page->report, machine->time_ms)) {
            continue;
        }
        if (may_follow(known, page, WP_ALERT_CLOCKS_APART_MS)) {
            WP_TRY(link_make(machine, known, page));
        }
        if (may_follow(page, known, 0)) {
            WP_TRY(link_make(machine, page, known));
        }
    }
    room_make(machine, &series);
    page->number = machine->reports.last_number + 1;
    page->expires_ms = record.expires_ms = machine->time_ms + WP_REPORTS_KEEP_MS;
    WP_TRY(page_insert(&machine->reports, page));
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_REPORTS, page->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

[[nodiscard]] static int signal_send(struct wp_machine *machine, uint32_t shard, Wp__RecordLinkedPage *record)
{
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
    signal.linked_page = record;
    return wp_machine_outbox_signal(machine, shard, wp_machine_signal_field(machine), &signal.base);
}

int wp_reports_signal_handle(struct wp_machine *machine, Wp__RecordLinkedPage *signal)
{
    struct wp_linked_page page;
    if (machine->level < 5 || !page_decode(signal, &page)) {
        return WP_OK;
    }
    uint32_t shard = wp_machine_shard_of(machine, wp_text_slice(page.sender));
    if (shard != machine->shard) {
        return signal_send(machine, shard, signal);
    }
    return page_register(machine, &page, *signal);
}

int wp_reports_accepted(struct wp_machine *machine, const Wp__Header *header)
{
    struct wp_reports *reports = &machine->reports;
    if (machine->level < 5 || header->link_key.len != WP_ALERT_SIZE) {
        return WP_OK;
    }
    const struct wp_trace *trace = wp_trace_of_submit(machine, header);
    if (!trace ||
        (reports->announced_index == machine->entry_index && reports->announced_trace == trace->number)) {
        return WP_OK;
    }
    reports->announced_index = machine->entry_index;
    reports->announced_trace = trace->number;
    const struct wp_alert_page page = wp_alert_page_of(&trace->page.head);
    Wp__TraceHead head = head_encode(&page, header->sender);
    Wp__RecordLinkedPage record = WP__RECORD_LINKED_PAGE__INIT;
    record.page = &head;
    record.key = header->link_key;
    record.report = header->link_report;
    record.time_s = header->link_time_s;
    record.sent_ms = header->received_ms;
    uint32_t home = wp_machine_home_of(machine, wp_address_parse(page.address));
    if (home != machine->shard) {
        return signal_send(machine, home, &record);
    }
    return wp_reports_signal_handle(machine, &record);
}

void wp_reports_describe(const struct wp_machine *machine, const char *sender, const Wp__PreviousAsk *ask,
    uint64_t now_ms, struct wp_previous *previous)
{
    const struct series series = series_find(&machine->reports, sender, ask->link_key.data);
    previous->answer.earlier = previous->earlier;
    for (uint32_t i = 0; i < series.count; i++) {
        const struct wp_linked_page *page = series.pages[i];
        if (is_other_report(page, ask->link_report, now_ms) && page->page.lane >= ask->lane_min) {
            size_t index = previous->answer.n_earlier++;
            previous->earlier_heads[index] = head_encode(&page->page, page->sender);
            previous->earlier[index] = &previous->earlier_heads[index];
        }
    }
}

[[nodiscard]] static int load_linked_page(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    struct wp_linked_page page;
    if (!page_decode(value, &page) || wp_key_parse_mailbox(key, &page.number) ||
        series_find(&machine->reports, page.sender, page.key).count == WP_LINKED_PAGES_MAX) {
        return WP_E_CORRUPT;
    }
    return page_insert(&machine->reports, &page);
}

static void hash_linked_pages(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (const struct wp_linked_page *page = TAILQ_FIRST(&machine->reports.all); page;
        page = TAILQ_NEXT(page, list)) {
        const uint64_t row[] = {
            page->number, page->report, page->time_s, page->sent_ms, page->expires_ms, page->page.lane};
        wp_hash_bytes(state, wp_slice(row, sizeof row));
        wp_hash_bytes(state, wp_slice(page->page.id, WP_UUID_SIZE));
        wp_hash_bytes(state, wp_slice(page->key, WP_ALERT_SIZE));
        wp_hash_bytes(state, wp_text_slice(page->page.address));
        wp_hash_bytes(state, wp_text_slice(page->sender));
    }
}

const struct wp_record_kind wp_linked_page_records = {
    WP_KEY_REPORTS, 5, &wp__record_linked_page__descriptor, load_linked_page, .hash = hash_linked_pages};
