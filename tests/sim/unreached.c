/* The checks know what each sender submitted and was told, and what people were shown (screens.h). They know
 * nothing of the path that the cluster chose. A page that was replaced is judged by its successor. */
#include "tests/sim/unreached.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/screens.h"
#include "tests/sim/stat.h"

#define PAGES_MAX 1024U
#define NURSES ((1U << SIM_WARD_NURSES) - 1)
/* A leader has this long to act on a deadline, because a new one first waits for acknowledgements. A gap
 * between two entries may be an outage, and counts only up to GAP_MS_MAX. */
#define GRACE_MS 1000U
#define GAP_MS_MAX 100U

struct page {
    uint8_t id[WP_UUID_SIZE], alert[WP_ALERT_SIZE];
    char sender[WP_ADDRESS_SIZE], to[WP_ADDRESS_SIZE];
    Wp__Lane lane;
    bool to_team, to_role, skips_fallback, has_choice, has_key, from_person, is_plain;
    uint32_t home, sealed_for;
    uint64_t sent_us;
    struct page *earlier, *later; /* Its neighbours among the pages of its key that a shard has taken. */

    /* What its sender was told. */
    bool is_accepted, is_unreachable; /* What a submit was answered. */
    uint32_t members;                 /* Whose copies were accepted. */
    uint32_t finals, final_places;    /* The number of final receipts, and whom they name. */
    uint32_t turns;                   /* To whom it was routed or passed on. */
    uint32_t expired;                 /* In whose mailbox it has expired. */
    uint32_t owners;                  /* Who has acknowledged it. */
    bool is_misdated;                 /* It is refused for its id, and is still its key's page. */
    bool is_replaced, is_delayed, is_lost;

    /* If it is urgent: its deadline in the home's elapsed time, and how long the leader of `term` has run
     * since. */
    uint64_t due_ms, late_ms, term;
};

static struct {
    struct page pages[PAGES_MAX];
    uint32_t count;
    struct page *last; /* NULL: the last page is not followed. */
    uint64_t indexes[SIM_SHARDS + 1];
    uint64_t looked_indexes[SIM_SHARDS + 1], elapsed_ms[SIM_SHARDS + 1];
} all;

void sim_unreached_begin(void)
{
    memset(&all, 0, sizeof all);
}

void sim_unreached_send(const Wp__Header *header)
{
    all.last = NULL;
    if (sim_stat_level() < 4 || all.count == PAGES_MAX) {
        return;
    }
    struct page *page = all.last = &all.pages[all.count++];
    *page = (struct page){.lane = header->lane,
        .to_team = header->to_team,
        .to_role = header->to_role,
        .skips_fallback = header->skips_fallback,
        .has_choice = header->n_reroutes > 0,
        .has_key = header->alert.len > 0,
        .from_person = header->sealing == WP__SEALING__DEVICE,
        .is_plain = header->sealing == WP__SEALING__PLAIN,
        .home = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, header->recipient),
        .sent_us = sim_now_us()};
    memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
    if (page->has_key) {
        memcpy(page->alert, header->alert.data, WP_ALERT_SIZE);
    }
    snprintf(page->sender, sizeof page->sender, "%s", header->sender);
    snprintf(page->to, sizeof page->to, "%s", header->recipient);
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(page->id, id);
    sim_trace("ward page %td is %s, from %s to %s in lane %d, sealing %d, key %02x%02x", page - all.pages, id,
        page->sender, page->to, header->lane, header->sealing, page->alert[0], page->alert[1]);
}

void sim_unreached_sealed(const Wp__Header *header, uint32_t users)
{
    if (all.last && memcmp(all.last->id, header->message_id.data, WP_UUID_SIZE) == 0) {
        all.last->sealed_for |= users;
    }
}

static bool is_taken_in(const struct page *page)
{
    return page->is_accepted || page->is_unreachable;
}

static void key_link(struct page *page)
{
    for (uint32_t i = (uint32_t)(page - all.pages); i-- > 0 && !page->earlier;) {
        struct page *other = &all.pages[i];
        if (other->has_key && (is_taken_in(other) || other->is_misdated) &&
            memcmp(other->alert, page->alert, WP_ALERT_SIZE) == 0) {
            page->earlier = other;
            other->later = page;
        }
    }
}

void sim_unreached_submitted(uint32_t members, int error)
{
    if (!all.last) {
        return;
    }
    sim_trace("ward page %td: its submit is answered %s", all.last - all.pages, wp_error_slug(error));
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
    if (all.last->has_key && (is_taken_in(all.last) || all.last->is_misdated)) {
        key_link(all.last);
    }
}

const uint8_t *sim_unreached_acknowledged_key(void)
{
    for (const struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (page->has_key && page->owners && !page->later) {
            return page->alert;
        }
    }
    return NULL;
}

static void receipt_note(struct page *page, const struct wp_ended *receipt)
{
    int place = sim_ward_place(receipt->person);
    uint32_t person = place >= 0 ? 1U << place : 0;
    sim_trace("ward page %td: receipt %u (%s) of %.*s", page - all.pages, receipt->state,
        wp_error_slug(receipt->error), (int)receipt->person.size, (const char *)receipt->person.data);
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
    case WP__RECEIPT_STATE__DELAYED:
        page->is_delayed = true;
        break;
    default:
        break;
    }
}

static void receipt_take(const struct wp_ended *receipt)
{
    for (struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (memcmp(page->id, receipt->id, WP_UUID_SIZE) == 0 &&
            wp_slice_equal(receipt->sender, wp_text_slice(page->sender))) {
            receipt_note(page, receipt);
        }
    }
}

/* Only the first replica to apply an entry counts. */
int __real_wp_machine_ended_close(struct wp_machine *machine);
int __wrap_wp_machine_ended_close(struct wp_machine *machine);
int __wrap_wp_machine_ended_close(struct wp_machine *machine)
{
    if (all.count > 0 && sim_effective() && machine->entry_index > all.indexes[machine->shard]) {
        all.indexes[machine->shard] = machine->entry_index;
        const struct wp_ended *receipts = (const void *)machine->ended.data;
        const struct wp_ended_other *others = (const void *)machine->ended_others.data;
        for (size_t i = 0; i < machine->ended.size / sizeof *receipts; i++) {
            struct wp_ended receipt = receipts[i];
            receipt_take(&receipt);
            for (uint32_t k = 0, place = receipt.first_other; k < receipt.other_count; k++) {
                receipt.person = others[place].person;
                receipt_take(&receipt);
                place = others[place].next;
            }
        }
    }
    return __real_wp_machine_ended_close(machine);
}

/* A plain message is for people only if a nurse has a copy, which her receipt shows. */
static bool is_for_people(const struct page *page)
{
    bool is_plain = page->is_plain || page->members == 1U << SIM_WARD_DISPLAY;
    if (page->to_team && !page->members && !sim_screens_sight(page->id)->is_sealed) {
        is_plain = is_plain || page->final_places == 1U << SIM_WARD_DISPLAY; /* It has never had a person. */
    }
    return !is_plain || page->final_places & NURSES;
}

/* Whether no person's phone has it, as its recipient or in their place. */
static bool is_untaken(const struct page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    return !((sight->addressees | sight->deputies) & ~(1U << SIM_WARD_DISPLAY));
}

static void deadline_check(const struct wp_machine *machine, struct page *page, uint64_t gap_ms)
{
    uint64_t now_ms = all.elapsed_ms[machine->shard];
    if (!page->due_ms) {
        /* A team's copies go to the members' shards, so the home may hear of it much later. */
        if (!page->to_team || wp_trace_newest(machine, page->id)) {
            page->due_ms = now_ms + 1000 * strtoul(SIM_URGENT_DEADLINE_S, NULL, 10);
        }
        return;
    }
    if (now_ms < page->due_ms || !is_untaken(page)) {
        return;
    }
    if (page->term != machine->entry_term) {
        page->term = machine->entry_term;
        page->late_ms = 0;
    }
    page->late_ms += gap_ms;
    if (page->late_ms >= GRACE_MS && is_for_people(page) && !page->is_delayed && !page->is_lost &&
        !page->is_replaced) {
        sim_breach("I45", "no phone takes the urgent page %td for %s in time, and its sender is not told",
            page - all.pages, page->to);
    }
}

void sim_unreached_look(const struct wp_machine *machine)
{
    if (all.count == 0 || machine->applied_index <= all.looked_indexes[machine->shard]) {
        return;
    }
    uint64_t before_ms = all.elapsed_ms[machine->shard], now_ms = sim_elapsed_ms(machine, machine->time_ms);
    all.looked_indexes[machine->shard] = machine->applied_index;
    all.elapsed_ms[machine->shard] = now_ms;
    for (struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (page->lane == WP__LANE__URGENT && page->is_accepted && page->home == machine->shard &&
            page->late_ms < GRACE_MS) {
            deadline_check(machine, page, MIN(now_ms - before_ms, GAP_MS_MAX));
        }
    }
}

/* A refused page has no final receipt. An accepted one has one, or one for each copy if a team has it: as its
 * address, or as a role's step. A person hears of everybody for whom their device encrypted it. */
static bool has_right_receipts(const struct page *page)
{
    if (!page->is_accepted) {
        return !page->is_unreachable || page->finals == 0;
    }
    if (page->to_team && page->from_person && page->sealed_for & ~page->final_places) {
        return false;
    }
    if (page->lane == WP__LANE__STAT) {
        return true;
    }
    bool is_one_each = page->finals == (uint32_t)__builtin_popcount(page->final_places);
    if (page->to_team) {
        return is_one_each && (!page->members || page->final_places == page->members);
    }
    return page->finals == 1 || (page->to_role && page->finals > 0 && is_one_each) || page->is_replaced;
}

/* Who acknowledged a STAT that this urgent page corrects, and does not have its text on a phone. */
static uint32_t owners_missed(const struct page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    if (page->lane != WP__LANE__URGENT || sight->deputies || page->is_plain) {
        return 0;
    }
    uint32_t owners = 0;
    for (const struct page *earlier = page->earlier; earlier; earlier = earlier->earlier) {
        owners |= earlier->owners;
    }
    return owners & ~sight->holders;
}

/* Whether a phone of its recipients has its text. If that came late, the page must also have been rerouted,
 * unless there were nurses to try first. */
static bool has_arrived(const struct page *page)
{
    bool is_late = page->late_ms >= GRACE_MS && !page->has_choice && !page->to_role;
    return sim_screens_sight(page->id)->addressees & NURSES && !is_late && !owners_missed(page);
}

/* Whether it should have been shown to somebody, and was not. */
static bool is_missed(const struct page *page)
{
    bool is_stat = page->lane == WP__LANE__STAT;
    if (!is_taken_in(page) || page->is_replaced) {
        return false; /* Its gateway would have submitted it again, or its successor is judged. */
    }
    if (is_stat && (page->is_accepted || sim_stat_answered(page->id))) {
        return false;
    }
    if (!is_stat && (page->from_person || !is_for_people(page))) {
        return false;
    }
    const struct sim_sight *sight = sim_screens_sight(page->id);
    if (has_arrived(page) || sight->deputies & NURSES) {
        return false; /* The nurse was shown it, unless her phone was lost before she looked. */
    }
    if (sight->holders & page->turns & ~sight->addressees & NURSES && !owners_missed(page)) {
        return false; /* When her turn came, she had its text as the correction of an earlier page. */
    }
    uint32_t viewers = sight->viewers & (sight->deputies | sight->addressees);
    if (viewers >> SIM_WARD_FALLBACK & 1) {
        return false;
    }
    bool has_fallback = !page->skips_fallback && sim_ward_on_duty(SIM_WARD_FALLBACK, page->sent_us);
    if (viewers >> SIM_WARD_LAST_RESORT & 1) {
        /* The fallback comes first. A role's message may expire there, and then goes on. */
        return has_fallback && !is_stat && !(page->expired >> SIM_WARD_FALLBACK & 1);
    }
    return has_fallback || sim_ward_on_duty(SIM_WARD_LAST_RESORT, page->sent_us);
}

/* The notices of a flood must count every page that was missed, and none that was passed on singly. */
static const char *count_fault(const char *sender)
{
    const struct page *first = NULL;
    uint32_t missed = 0, unpassed = 0;
    for (const struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (strcmp(page->sender, sender) != 0) {
            continue;
        }
        unpassed += !(sim_screens_sight(page->id)->viewers >> SIM_WARD_FALLBACK & 1);
        if (is_missed(page) && missed++ == 0) {
            first = page;
        }
    }
    uint32_t counted = sim_screens_counted(sender);
    if (counted < missed) {
        return sim_text(
            "page %td for %s reaches neither a nurse nor the next in its path; notices count %u of %s's %u",
            first - all.pages, first->to, counted, sender, missed);
    }
    if (counted > unpassed && strcmp(sender, SIM_WARD_SENDER) != 0) {
        return sim_text(
            "notices count %u pages of %s, and only %u were not passed on", counted, sender, unpassed);
    }
    return NULL;
}

const char *sim_unreached_unfinished(void)
{
    for (const struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (!has_right_receipts(page)) {
            return sim_text(
                "page %td for %s has %u final receipts", page - all.pages, page->to, page->finals);
        }
        if (page->is_replaced && !page->later) {
            return sim_text("page %td for %s is replaced by no page", page - all.pages, page->to);
        }
        if (is_missed(page) && page->lane == WP__LANE__STAT) {
            return sim_text(
                "page %td, a refused STAT for %s, is shown to nobody", page - all.pages, page->to);
        }
        if (page == all.pages || strcmp(page->sender, page[-1].sender) != 0) {
            const char *fault = count_fault(page->sender);
            if (fault) {
                return fault;
            }
        }
    }
    return NULL;
}
