/* I14, I18, I45 and I46 judge by what people were shown and did, and by what senders and operators are told.
 * The ward's phones read the envelopes in their mailboxes (screens.h). A person is shown a stored message
 * later, newest first, and says truthfully whether the text was shown. Phones sleep, nurses
 * overlook one message in four for good, and a page has held key parts for three people in four. Once the
 * faults end, only the fallback and the last resort read what is left. With roles, six wards in ten are
 * steady: people are seldom busy and keep their phones, so that many pages are opened. Three runs in ten have
 * the policy reroute_unopened=all.
 *
 * The checks allow for the following:
 *
 * - A page's status is neither its text nor a notice, so it shows the page to nobody.
 * - A routine page counts as delivered once a recipient's phone has stored it. Under the default policy, so
 * does a system's urgent page that corrects nothing that somebody has seen.
 * - Shards hear of each other late. A warning is false only if the opening had passed through all outboxes by
 *   then.
 * - Following an address is checked for people whose phones have not changed meanwhile.
 * - Forwards of people's pages, replies, later reports of an order and closing a page below STAT are left to
 *   the real phones.
 * - A system's message to a team that has never had a person may be meant for integrations, so it needs no
 *   held text. A replacement keeps its text for a minute.
 * - Held parts do not travel with the copies that a team's shard fans out. A member on another shard whose
 *   copy is outdated may get only a notice.
 * - A gateway's copies bring the text to the members' shards. A round that begins before the home has heard
 *   from any of those may first give only a notice. The fallback and the last resort must then
 *   get the text.
 * - An urgent deadline is missed once one leader of the home has applied entries for a further second. For a
 *   team, it counts from when the home has a trace.
 * - The ward submits to the shards as a gateway would, so a gateway's own refusals are left to unit tests.
 *
 * Receipts are read where a shard makes them, because the ward's senders have no connections.
 *
 * A signal between shards can cause another, so what is settled is counted in sweeps. A sweep ends when every
 * outbox has been empty at some moment since the sweep began. */
#include "tests/sim/pages.h"

#include <stdio.h>

#include "base/error.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/entries.h"
#include "tests/sim/narrator.h"
#include "tests/sim/openings.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"

/* The longest chain: a reader's shard, the earlier page's home, the sender's shard, the later page's home. */
#define SWEEPS 3U

SIM_CHECK(i47_status, "I47-status", "a page of level 7 keeps its status, whatever anybody does");

struct sim_page sim_pages[SIM_PAGES_MAX];
uint32_t sim_page_count;

static struct {
    struct sim_page *last; /* NULL: the last page is not followed. */
    struct {
        uint64_t index, receipts_index, elapsed_ms;
        bool has_deadline, reroutes_unopened, urgent_climbs;
    } shards[SIM_SHARDS + 1];
    uint32_t off_duty;              /* A bit for each nurse. */
    uint32_t sending, unswept;      /* A bit for each shard whose outbox is not empty, and has not been. */
    uint64_t sweeps_us[SWEEPS + 1]; /* When the last sweeps began, oldest first. */
} all;

void sim_pages_begin(void)
{
    memset(&all, 0, sizeof all);
    sim_page_count = 0;
}

static void outbox_look(const struct wp_machine *machine)
{
    uint32_t shard = 1U << machine->shard;
    all.sending |= shard;
    if (machine->outbox.items == 0) {
        all.sending &= ~shard;
        all.unswept &= ~shard;
    }
    for (uint32_t i = 0; i <= SWEEPS && !all.unswept; i++) {
        memmove(all.sweeps_us, all.sweeps_us + 1, SWEEPS * sizeof all.sweeps_us[0]);
        all.sweeps_us[SWEEPS] = sim_now_us();
        all.unswept = all.sending;
    }
}

static void duty_look(const struct wp_machine *machine)
{
    for (int place = 0; place < SIM_WARD_NURSES; place++) {
        const char *nurse = sim_ward_user(place);
        uint32_t bit = 1U << place;
        if (wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, nurse) != machine->shard) {
            continue;
        }
        if (wp_machine_duty(machine, nurse).off_duty) {
            all.off_duty |= bit;
        } else if (all.off_duty & bit) {
            all.off_duty &= ~bit;
            for (struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
                page->off_duty &= ~bit;
            }
        }
    }
}

void sim_pages_look(const struct wp_machine *machine)
{
    if (machine->applied_index <= all.shards[machine->shard].index) {
        return;
    }
    all.shards[machine->shard].index = machine->applied_index;
    all.shards[machine->shard].elapsed_ms = sim_elapsed_ms(machine, machine->time_ms);
    all.shards[machine->shard].has_deadline = machine->limits.urgent_deadline_s > 0;
    all.shards[machine->shard].reroutes_unopened = machine->limits.reroute_unopened != 0;
    all.shards[machine->shard].urgent_climbs = machine->limits.urgent_climbs != 0;
    outbox_look(machine);
    duty_look(machine);
}

void sim_pages_step(const struct wp_page *stored)
{
    if (!stored->head.rules->keeps_status) {
        return;
    }
    struct sim_page *page = sim_page_find(stored->head.id);
    if (page) { /* A phone learns the level from the page's list. */
        page->has_level_7 = true;
        page->is_answered_by_acts = page->lane != WP__LANE__STAT;
    }
    if (stored->status.is_touched) {
        sim_entry_count(&i47_status, stored->head.id);
    }
    /* A delivery settles a STAT that only a system receives, and ends its status. */
    bool is_settled = wp_page_has(stored, WP_STEP_ACKNOWLEDGED) && !stored->status.was_taken;
    if (stored->status.is_homeless && !is_settled) {
        sim_breach("I47", "page %s has lost its status", sim_id_text(stored->head.id));
    }
}

uint64_t sim_pages_settled_us(void)
{
    return all.sweeps_us[0];
}

struct sim_act sim_act_make(const struct sim_order *order)
{
    return (struct sim_act){order, sim_now_us(), sim_pages_settled_us()};
}

bool sim_act_done_by(const struct sim_act *act, uint64_t time_us)
{
    return act->order && act->order->answered && !act->order->error && act->order->answered_us < time_us;
}

bool sim_page_may_climb(const Wp__Header *header)
{
    return sim_cluster.urgent_climbs && header->lane == WP__LANE__URGENT &&
           header->sealing == WP__SEALING__DEVICE && header->purpose == WP__PURPOSE__PURPOSE_PAGE;
}

void sim_pages_send(const Wp__Header *header, uint32_t planned)
{
    all.last = NULL;
    if (sim_page_count == SIM_PAGES_MAX) {
        return;
    }
    struct sim_page *page = all.last = &sim_pages[sim_page_count++];
    *page = (struct sim_page){.lane = header->lane,
        .to_team = header->to_team,
        .to_role = header->to_role,
        .skips_fallback = header->skips_fallback,
        .has_choice = header->n_reroutes > 0,
        .has_key = header->alert.len > 0,
        .from_person = header->sealing == WP__SEALING__DEVICE,
        .is_plain = header->sealing == WP__SEALING__PLAIN,
        .purpose = header->purpose,
        .is_update = header->is_update,
        .expires = header->ttl_ms > 0,
        .is_answered_by_acts = header->lane != WP__LANE__STAT && sim_page_count % 4 != 0,
        .home = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, header->recipient),
        .off_duty = all.off_duty,
        .planned = planned,
        .sent_us = sim_now_us()};
    page->sent_ms = sim_page_home_ms(page);
    page->has_deadline = all.shards[page->home].has_deadline;
    page->reroutes_unopened = all.shards[page->home].reroutes_unopened;
    page->may_climb = sim_page_may_climb(header);
    page->climbs = page->may_climb && all.shards[page->home].urgent_climbs;
    memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
    if (page->has_key) {
        memcpy(page->alert, header->alert.data, WP_ALERT_SIZE);
    }
    snprintf(page->sender, sizeof page->sender, "%s", header->sender);
    snprintf(page->to, sizeof page->to, "%s", header->recipient);
    enum wp_address_kind kind = WP_ADDRESS_USER;
    if (page->to_team) {
        kind = WP_ADDRESS_TEAM;
    } else if (page->to_role) {
        kind = WP_ADDRESS_ROLE;
    }
    wp_address_format(kind, page->to, page->address);
    page->first_holder = sim_staff_present(page->address, page->sent_us);
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(page->id, id);
    sim_trace("ward page %td is %s, from %s to %s in lane %d, sealing %d, key %02x%02x", page - sim_pages, id,
        page->sender, page->to, header->lane, header->sealing, page->alert[0], page->alert[1]);
}

void sim_pages_sealed(const Wp__Header *header, uint32_t users)
{
    if (all.last && memcmp(all.last->id, header->message_id.data, WP_UUID_SIZE) == 0) {
        all.last->sealed_for |= users;
    }
}

bool sim_page_is_taken_in(const struct sim_page *page)
{
    return page->is_accepted || page->is_unreachable;
}

static void key_link(struct sim_page *page)
{
    for (uint32_t i = (uint32_t)(page - sim_pages); i-- > 0 && !page->earlier;) {
        struct sim_page *other = &sim_pages[i];
        if (other->has_key && (sim_page_is_taken_in(other) || other->is_misdated) &&
            memcmp(other->alert, page->alert, WP_ALERT_SIZE) == 0) {
            page->earlier = other;
            other->later = page;
            sim_chronicle_page(page->id, "it replaces page %s", sim_id_text(other->id));
            sim_chronicle_page(other->id, "page %s replaces it", sim_id_text(page->id));
        }
    }
}

void sim_pages_submitted(uint32_t members, int error)
{
    if (!all.last) {
        return;
    }
    sim_chronicle_page(all.last->id, "its sender is answered: %s", wp_error_slug(error));
    if (!error) {
        all.last->is_accepted = true;
        all.last->members |= members;
    }
    if (error == WP_E_UNKNOWN_RECIPIENT || error == WP_E_REASSIGNED || error == WP_E_NO_DEVICE ||
        error == WP_E_MAILBOX_FULL) {
        all.last->is_unreachable = true;
    }
    /* The answer to an earlier attempt was lost, but a receipt shows that it was refused and passed on. */
    if (error == WP_E_STALE_DEVICES && !all.last->to_team && all.last->turns) {
        all.last->is_unreachable = true;
    }
    all.last->is_misdated = all.last->is_misdated || error == WP_E_ID_IN_FUTURE || error == WP_E_ID_TOO_OLD;
    if (all.last->has_key && (sim_page_is_taken_in(all.last) || all.last->is_misdated)) {
        key_link(all.last);
    }
}

struct sim_page *sim_page_find(const uint8_t *id)
{
    for (uint32_t i = sim_page_count; i-- > 0;) {
        if (memcmp(sim_pages[i].id, id, WP_UUID_SIZE) == 0) {
            return &sim_pages[i];
        }
    }
    return NULL;
}

const uint8_t *sim_pages_seen_key(void)
{
    for (const struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        bool is_seen = page->owners || (!page->earlier && sim_openings_reported(page));
        if (page->has_key && is_seen && !page->later) {
            return page->alert;
        }
    }
    return NULL;
}

bool sim_page_awaits_opening(const struct sim_page *page)
{
    if (page->lane == WP__LANE__STAT || page->is_plain) {
        return false;
    }
    if (page->from_person && page->purpose != WP__PURPOSE__PURPOSE_PAGE) {
        return page->to_role && page->purpose == WP__PURPOSE__PURPOSE_UNSTATED;
    }
    return page->to_role || page->lane == WP__LANE__URGENT;
}

bool sim_page_has_list(const struct sim_page *page)
{
    return page->is_accepted && (page->lane == WP__LANE__STAT || sim_page_awaits_opening(page));
}

uint64_t sim_page_home_ms(const struct sim_page *page)
{
    return all.shards[page->home].elapsed_ms;
}

static bool is_ending(const struct wp_ended *receipt)
{
    switch (receipt->state) {
    case WP__RECEIPT_STATE__ACKNOWLEDGED:
    case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
        return !receipt->error;
    case WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY:
    case WP__RECEIPT_STATE__CLOSED:
    case WP__RECEIPT_STATE__CLOSED_TEAM:
    case WP__RECEIPT_STATE__CLOSED_ROLE:
    case WP__RECEIPT_STATE__RECALLED:
    case WP__RECEIPT_STATE__REPLACED:
        return true;
    default:
        return false;
    }
}

static void receipt_note(struct sim_page *page, const struct wp_ended *receipt)
{
    int place = sim_ward_place(receipt->person);
    uint32_t person = place >= 0 ? 1U << place : 0;
    if (!page->ended_us && is_ending(receipt)) {
        page->ended_us = sim_now_us();
    }
    switch (receipt->state) {
    case WP__RECEIPT_STATE__DELIVERED:
    case WP__RECEIPT_STATE__EXPIRED:
    case WP__RECEIPT_STATE__REFUSED:
        page->finals++;
        page->final_places |= person;
        if (receipt->state == WP__RECEIPT_STATE__EXPIRED) {
            page->expired |= person;
        }
        page->is_lost = page->is_lost || receipt->state != WP__RECEIPT_STATE__DELIVERED;
        break;
    case WP__RECEIPT_STATE__ACKNOWLEDGED:
    case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
        if (!receipt->error) { /* Otherwise they have seen only a notice. */
            page->owners |= person;
        }
        break;
    case WP__RECEIPT_STATE__ROUTED:
    case WP__RECEIPT_STATE__COVERED:
        page->turns |= person;
        break;
    case WP__RECEIPT_STATE__REPLACED:
        page->is_replaced = true;
        break;
    case WP__RECEIPT_STATE__RECALLED:
        page->is_recalled = true;
        break;
    case WP__RECEIPT_STATE__UNOPENED:
        page->is_warned = true;
        break;
    case WP__RECEIPT_STATE__DELAYED:
        page->is_delayed = true;
        break;
    default:
        break;
    }
}

static void receipt_take(const struct wp_machine *machine, const struct wp_ended *receipt)
{
    sim_narrate_receipt(machine, receipt);
    if (sim_page_count == 0) {
        return;
    }
    uint64_t now_ms = sim_elapsed_ms(machine, machine->time_ms);
    struct sim_page *page = sim_page_find(receipt->id);
    bool is_senders = page && wp_slice_equal(receipt->sender, wp_text_slice(page->sender));
    if (receipt->state == WP__RECEIPT_STATE__UNOPENED && is_senders) {
        sim_openings_warned(page, now_ms);
    }
    if (is_senders) {
        receipt_note(page, receipt);
    }
}

/* Only the first replica to apply an entry counts. */
int __real_wp_machine_ended_close(struct wp_machine *machine);
int __wrap_wp_machine_ended_close(struct wp_machine *machine);
int __wrap_wp_machine_ended_close(struct wp_machine *machine)
{
    if (sim_effective() && machine->entry_index > all.shards[machine->shard].receipts_index) {
        all.shards[machine->shard].receipts_index = machine->entry_index;
        const struct wp_ended *receipts = (const void *)machine->ended.data;
        const struct wp_ended_other *others = (const void *)machine->ended_others.data;
        for (size_t i = 0; i < machine->ended.size / sizeof *receipts; i++) {
            struct wp_ended receipt = receipts[i];
            receipt_take(machine, &receipt);
            for (uint32_t k = 0, place = receipt.first_other; k < receipt.other_count; k++) {
                receipt.person = others[place].person;
                receipt_take(machine, &receipt);
                place = others[place].next;
            }
        }
    }
    return __real_wp_machine_ended_close(machine);
}
