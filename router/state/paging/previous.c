/* Before encrypting a correction, a gateway needs to know the state and the readers of the previous page,
 * which are spread over several shards. Each shard answers the RPC "previous" with one part. For example, the
 * laboratory's shard names a potassium STAT to Omar. Omar's shard says that the STAT is open and names the
 * shard of his cover Dee, and that shard names Dee as a reader.
 *
 * 1. Answering changes no state, and a sender can ask only about that sender's own pages.
 * 2. A missing or outdated answer can cost a reader the text or make an alarm page again, but ends no
 *    page. */
#include <sys/param.h>

#include "base/error.h"
#include "proto/alert_order.h"
#include "router/page/codec.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/alert_key.h"
#include "router/state/paging/reports.h"
#include "router/state/traces/trace.h"

#define UNANSWERED_STANDS_MS UINT64_C(86400000) /* Then a condition that nobody has taken on pages again. */

static void page_add(struct wp_previous *previous, const struct wp_alert_page *page, const char *sender)
{
    if (!page->address[0]) {
        return;
    }
    size_t index = previous->answer.n_pages++;
    const struct wp_page_head head = wp_alert_page_head(page, sender);
    previous->heads[index] = wp_page_head_encode(&head);
    previous->heads[index].id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    previous->pages[index] = &previous->heads[index];
}

static void key_describe(
    const struct wp_alert_key *alert, const Wp__AlertAsk *ask, uint64_t now_ms, struct wp_previous *previous)
{
    Wp__Previous *answer = &previous->answer;
    page_add(previous, &alert->page, alert->sender);
    page_add(previous, &alert->open_stat, alert->sender);
    if (now_ms < alert->replaced_ms + WP_ALERT_IN_FLIGHT_MS) {
        page_add(previous, &alert->before, alert->sender);
    }
    /* A condition that has begun again does not continue the page of the earlier time. */
    if (!alert->page_time_s || ask->time_s <= alert->page_time_s) {
        answer->condition = alert->condition;
    }
    answer->rank = alert->rank;
    answer->late = wp_alert_key_is_late(alert, MAX(ask->time_s, ask->seen_s));
    answer->open_stat = alert->stat_order > MAX(alert->page_order, alert->cancel_order) &&
                        !wp_alert_precedes(ask->order, alert->stat_order) &&
                        now_ms < wp_alert_order_ms(alert->stat_order) + WP_ALERT_IN_FLIGHT_MS;
}

static bool stands(const struct wp_page *page, uint64_t now_ms)
{
    if (page->state == WP_PAGE_RECALLED) {
        return false;
    }
    bool may_be_lost = wp_page_has(page, WP_STEP_REJECTED) || wp_page_has(page, WP_STEP_REFUSED) ||
                       wp_page_has(page, WP_STEP_EXPIRED) || wp_page_reached_nobody(page);
    return wp_page_is_answered(page) || (!may_be_lost && now_ms < page->head.time_ms + UNANSWERED_STANDS_MS);
}

static void page_describe(const struct wp_page *page, uint64_t now_ms, struct wp_previous *previous)
{
    Wp__Previous *answer = &previous->answer;
    answer->open_stat = wp_page_is_open_stat(page);
    answer->stands = page->is_home && stands(page, now_ms);
    for (uint32_t i = 0; i < page->peer_count && answer->n_shards < WP_PREVIOUS_READERS_MAX; i++) {
        previous->shards[answer->n_shards++] = page->peers[i].shard;
    }
    /* The newest come first: covers and successors, before the members of a large team. */
    for (uint32_t i = page->parties.contact_count; i-- > 0 && answer->n_readers < WP_PREVIOUS_READERS_MAX;) {
        const struct wp_party_contact *contact = &page->parties.contacts[i];
        if (wp_page_reader_since(page, contact, now_ms)) {
            previous->readers[answer->n_readers++] = wp_lend_text(wp_party_of(&page->parties, contact)->name);
        }
    }
}

int wp_machine_previous(struct wp_machine *machine, const char *sender, const Wp__PreviousAsk *ask,
    uint64_t now_ms, struct wp_previous *ret_previous)
{
    Wp__Previous *answer = &ret_previous->answer;
    wp__previous__init(answer);
    answer->pages = ret_previous->pages;
    answer->shards = ret_previous->shards;
    answer->readers = ret_previous->readers;
    if (ask->link_key.len == WP_ALERT_SIZE) {
        wp_reports_describe(machine, sender, ask, now_ms, ret_previous);
        if (!ask->alert) {
            return WP_OK;
        }
    }
    if (ask->alert && ask->alert->key.len == WP_ALERT_SIZE) {
        const struct wp_alert_key *alert =
            wp_alert_key_get(&machine->alerts, sender, ask->alert->key.data, false);
        if (alert) {
            key_describe(alert, ask->alert, now_ms, ret_previous);
        }
        return WP_OK;
    }
    struct wp_page_head head;
    if (!wp_page_head_decode(ask->page, &head) || strcmp(head.sender, sender) != 0) {
        return WP_E_INVALID;
    }
    answer->pages[answer->n_pages++] = ask->page;
    /* Attempts in lower lanes have readers of their own. The page itself comes last, and has the last word.
     */
    for (uint32_t lane = 0, own = head.lane; lane <= own; lane++) {
        head.lane = lane;
        const struct wp_trace *trace = wp_trace_find(machine, &head);
        if (trace) {
            page_describe(&trace->page, now_ms, ret_previous);
        }
    }
    return WP_OK;
}
