/* The checks know what each sender submitted and was told, and what people were shown (screens.h). They know
 * nothing of the path that the cluster chose. */
#include "tests/sim/unreached.h"

#include <stdio.h>

#include "base/error.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/screens.h"
#include "tests/sim/stat.h"

#define PAGES_MAX 1024U

struct page {
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], to[WP_ADDRESS_SIZE];
    bool is_stat, to_team, to_role, skips_fallback;
    uint64_t sent_us;
    bool is_accepted, is_unreachable; /* What a submit was answered. */
    uint32_t members;                 /* Whose copies were accepted. */
    uint32_t finals, final_places;    /* The number of final receipts, and whom they name. */
};

static struct {
    struct page pages[PAGES_MAX];
    uint32_t count;
    struct page *last; /* NULL: the last page is not followed. */
    uint64_t indexes[SIM_SHARDS + 1];
} all;

void sim_unreached_begin(void)
{
    memset(&all, 0, sizeof all);
}

void sim_unreached_send(const Wp__Header *header)
{
    bool is_stat = header->lane == WP__LANE__STAT;
    bool is_page = is_stat || header->sealing == WP__SEALING__GATEWAY;
    all.last = NULL;
    if (!is_page || header->alert.len || sim_stat_level() < 4 || all.count == PAGES_MAX) {
        return;
    }
    struct page *page = all.last = &all.pages[all.count++];
    *page = (struct page){.is_stat = is_stat,
        .to_team = header->to_team,
        .to_role = header->to_role,
        .skips_fallback = header->skips_fallback,
        .sent_us = sim_now_us()};
    memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
    snprintf(page->sender, sizeof page->sender, "%s", header->sender);
    snprintf(page->to, sizeof page->to, "%s", header->recipient);
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(page->id, id);
    sim_trace("page %td is %s, from %s to %s in lane %d", page - all.pages, id, page->sender, page->to,
        header->lane);
}

void sim_unreached_submitted(uint32_t members, int error)
{
    if (!all.last) {
        return;
    }
    if (!error) {
        all.last->is_accepted = true;
        all.last->members |= members;
    }
    if (error == WP_E_UNKNOWN_RECIPIENT || error == WP_E_REASSIGNED || error == WP_E_NO_DEVICE ||
        error == WP_E_MAILBOX_FULL) {
        all.last->is_unreachable = true;
    }
}

static void receipt_take(const struct wp_ended *receipt)
{
    if (receipt->state != WP__RECEIPT_STATE__DELIVERED && receipt->state != WP__RECEIPT_STATE__EXPIRED &&
        receipt->state != WP__RECEIPT_STATE__REFUSED) {
        return;
    }
    for (struct page *page = all.pages; page < all.pages + all.count; page++) {
        if (memcmp(page->id, receipt->id, WP_UUID_SIZE) == 0) {
            int place = sim_ward_place(receipt->person);
            sim_trace("page %td: final receipt %u (%s) of %.*s", page - all.pages, receipt->state,
                wp_error_slug(receipt->error), (int)receipt->person.size, (const char *)receipt->person.data);
            page->finals++;
            page->final_places |= place >= 0 ? 1U << place : 0;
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
        for (size_t i = 0; i < machine->ended.size / sizeof *receipts; i++) {
            receipt_take(&receipts[i]);
        }
    }
    return __real_wp_machine_ended_close(machine);
}

/* A refused page has no final receipt. An accepted one has one, or one for each copy if a team has it: as its
 * address, or as a role's step. */
static bool has_right_receipts(const struct page *page)
{
    if (!page->is_accepted) {
        return !page->is_unreachable || page->finals == 0;
    }
    if (page->is_stat) {
        return true;
    }
    bool is_one_each = page->finals == (uint32_t)__builtin_popcount(page->final_places);
    if (page->to_team) {
        return is_one_each && page->final_places == page->members;
    }
    return page->finals == 1 || (page->to_role && page->finals > 0 && is_one_each);
}

/* Whether it should have been shown to somebody, and was not. */
static bool is_missed(const struct page *page)
{
    if (page->is_stat && (page->is_accepted || sim_stat_answered(page->id))) {
        return false;
    }
    if (!page->is_accepted && !page->is_unreachable) {
        return false; /* Its gateway would have submitted it again. */
    }
    const struct sim_sight *sight = sim_screens_sight(page->id);
    for (int place = 0; place < SIM_WARD_NURSES; place++) {
        if (sight->phones[place]) {
            return false; /* The nurse was shown it, unless her phone was lost before she looked. */
        }
    }
    if (sight->viewers >> SIM_WARD_FALLBACK & 1) {
        return false;
    }
    bool has_fallback = !page->skips_fallback && sim_ward_on_duty(SIM_WARD_FALLBACK, page->sent_us);
    if (sight->viewers >> SIM_WARD_LAST_RESORT & 1) {
        return has_fallback && !page->is_stat; /* The fallback comes first. */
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
        if (is_missed(page) && page->is_stat) {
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
