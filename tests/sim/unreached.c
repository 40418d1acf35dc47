/* The checks know what each sender submitted and was told (pages.h), and what people were shown (screens.h).
 * A page that was replaced is judged by its successor. */
#include "tests/sim/unreached.h"

#include <sys/param.h>

#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/openings.h"
#include "tests/sim/pages.h"
#include "tests/sim/rota.h"
#include "tests/sim/screens.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"

/* A leader has this long to act on a deadline, because a new one first waits for acknowledgements. A gap
 * between two entries may be an outage, and counts only up to GAP_MS_MAX. */
#define GRACE_MS 1000U
#define GAP_MS_MAX 100U

SIM_CHECK(i45_late, "I45-late", "no phone takes an urgent page in time, and its sender must be told");
SIM_CHECK(i45_receipts, "I45-receipts",
    "a page that a shard has accepted or passed on has the right final receipts");
SIM_CHECK(i45_passed_on, "I45-passed-on",
    "a page that has not reached its recipient is shown to the fallback or last resort");
SIM_CHECK(i45_off_duty, "I45-off-duty",
    "a system's urgent page does not stay unopened with somebody who is off duty");
SIM_CHECK(i45_missed_taker, "I45-missed-taker",
    "the last resort is told of a taker who has not opened a correction");
SIM_HAZARD(page_reaches_nobody, "page-reaches-nobody",
    "a page has not reached its recipient, and there is no fallback or last resort to be reached");
SIM_HAZARD(page_only_counted, "page-only-counted",
    "a page has not reached its recipient, and is only counted in the notice of a flood");
SIM_HAZARD(urgent_page_unread, "urgent-page-unread",
    "a system's urgent page is stored on a phone and goes no further, and nobody is shown its text");
SIM_HAZARD(missed_correction_untold, "missed-correction-untold",
    "a taker has not opened the correction of a STAT, and there is no last resort to be told");

static struct {
    uint64_t looked_indexes[SIM_SHARDS + 1], elapsed_ms[SIM_SHARDS + 1];
} all;

void sim_unreached_begin(void)
{
    memset(&all, 0, sizeof all);
}

/* Whether no person's phone has it, as its recipient or in their place. */
static bool is_untaken(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    return !((sight->addressees | sight->deputies) & ~(1U << SIM_WARD_DISPLAY));
}

/* A text that somebody has stored as a reader of an earlier page counts once they hold the
 * page's role. They get no second copy. */
static bool has_reader_as_holder(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    return page->to_role && sight->holders & sight->called & sim_staff_present(page->address, page->sent_us);
}

static void deadline_check(const struct wp_machine *machine, struct sim_page *page, uint64_t gap_ms)
{
    uint64_t now_ms = all.elapsed_ms[machine->shard];
    if (has_reader_as_holder(page)) {
        page->had_reader_as_holder = true;
    }
    if (!page->due_ms) {
        /* A team's copies go to the members' shards, so the home may hear of it much later. */
        if (!page->to_team || wp_trace_newest(machine, page->id)) {
            page->due_ms = now_ms + SIM_URGENT_DEADLINE_MS;
        }
        return;
    }
    if (now_ms < page->due_ms || !is_untaken(page) || page->had_reader_as_holder) {
        return;
    }
    if (page->term != machine->entry_term) {
        page->term = machine->entry_term;
        page->late_ms = 0;
    }
    page->late_ms += gap_ms;
    if (page->late_ms >= GRACE_MS && sim_page_is_for_people(page)) {
        sim_count(&i45_late);
    }
    if (page->late_ms >= GRACE_MS && sim_page_is_for_people(page) && !page->is_delayed && !page->is_lost &&
        !page->is_replaced) {
        sim_breach("I45", "no phone takes the urgent page %s for %s in time, and its sender is not told",
            sim_id_text(page->id), page->to);
    }
}

void sim_unreached_look(const struct wp_machine *machine)
{
    if (sim_page_count == 0 || machine->applied_index <= all.looked_indexes[machine->shard]) {
        return;
    }
    uint64_t before_ms = all.elapsed_ms[machine->shard], now_ms = sim_elapsed_ms(machine, machine->time_ms);
    all.looked_indexes[machine->shard] = machine->applied_index;
    all.elapsed_ms[machine->shard] = now_ms;
    for (struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        if (page->lane == WP__LANE__URGENT && page->is_accepted && page->home == machine->shard &&
            page->late_ms < GRACE_MS) {
            deadline_check(machine, page, MIN(now_ms - before_ms, GAP_MS_MAX));
        }
    }
}

/* A refused page has no final receipt. An accepted one has one, or one for each copy if a team has it: as its
 * address, or as a role's step. A person hears of everybody for whom their device encrypted it. */
static bool has_right_receipts(const struct sim_page *page)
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
    if (!page->to_team && page->finals > 1 && !sim_rota_reached_team(page->id)) {
        return false; /* Following its role brings no further one. */
    }
    if (page->to_team) {
        return is_one_each && (!page->members || page->final_places == page->members);
    }
    return page->finals == 1 || (page->to_role && page->finals > 0 && is_one_each) || page->is_replaced;
}

/* Who acknowledged a STAT that this page corrects. An urgent correction is also owed to whoever has opened an
 * earlier text. */
static uint32_t owners_of(const struct sim_page *page)
{
    uint32_t owners = 0;
    bool counts_openers = page->lane == WP__LANE__URGENT && !page->is_update;
    for (const struct sim_page *earlier = page->earlier; earlier; earlier = earlier->earlier) {
        owners |= earlier->owners;
        if (counts_openers) {
            owners |= sim_openings_reported(earlier);
        }
    }
    return owners;
}

/* The owners who have not opened this urgent correction. */
static uint32_t owners_missed(const struct sim_page *page)
{
    if (page->lane != WP__LANE__URGENT || page->is_plain) {
        return 0;
    }
    return owners_of(page) & ~sim_openings_possible(page);
}

/* The nurses who are off duty, and have not opened this urgent page. Its role's holder counts as on duty. */
static uint32_t off_duty_missed(const struct sim_page *page)
{
    if (page->lane != WP__LANE__URGENT || page->is_plain || !page->has_deadline) {
        return 0;
    }
    uint32_t nurses = page->off_duty & ~sim_openings_possible(page);
    if (page->to_role) {
        return nurses & ~sim_staff_ever(page->address, page->sent_us);
    }
    return nurses;
}

/* The nurses with whom the page may stay. Storing is enough only for a page that corrects nothing that
 * somebody has seen, only under the default policy, and only with a nurse who is on duty. */
static uint32_t keepers_of(const struct sim_page *page)
{
    bool must_be_opened =
        page->lane == WP__LANE__URGENT && !page->is_plain && (page->reroutes_unopened || owners_missed(page));
    if (must_be_opened) {
        return sim_openings_possible(page) & SIM_NURSES;
    }
    return SIM_NURSES & ~off_duty_missed(page);
}

/* Whether a recipient has its text. If that came late, the page must also have been rerouted, unless there
 * were nurses to try first. */
static bool has_arrived(const struct sim_page *page)
{
    bool is_late = page->late_ms >= GRACE_MS && !page->has_choice && !page->to_role;
    return sim_screens_sight(page->id)->addressees & keepers_of(page) && !is_late && !owners_missed(page);
}

/* Whose turn has come. The sender does not hear of a new holder who has the page already. */
static uint32_t turns_of(const struct sim_page *page)
{
    if (page->to_team) {
        return page->turns | page->final_places; /* A member has had her turn, even if her copy expired. */
    }
    if (!page->to_role) {
        return page->turns;
    }
    return page->turns | sim_staff_ever(page->address, page->sent_us);
}

/* Whether it should have been shown to somebody, and was not. */
static bool is_missed(const struct sim_page *page)
{
    bool is_stat = page->lane == WP__LANE__STAT;
    if (!sim_page_is_taken_in(page) || page->is_replaced) {
        return false; /* Its gateway would have submitted it again, or its successor is judged. */
    }
    if (is_stat && (page->is_accepted || sim_stat_answered(page->id))) {
        return false;
    }
    if (!is_stat && (page->from_person || !sim_page_is_for_people(page))) {
        return false;
    }
    const struct sim_sight *sight = sim_screens_sight(page->id);
    if ((sight->addressees | sight->deputies) & off_duty_missed(page)) {
        sim_tally(&i45_off_duty, page->id);
    }
    if (has_arrived(page) || sight->deputies & keepers_of(page)) {
        if (page->lane == WP__LANE__URGENT && !sight->readers && !page->is_recalled) {
            sim_tally(&urgent_page_unread, page->id);
        }
        return false;
    }
    if (sight->holders & turns_of(page) & ~sight->addressees & keepers_of(page) && !owners_missed(page)) {
        return false; /* When her turn came, she had its text as the correction of an earlier page. */
    }
    uint32_t viewers = sight->viewers & (sight->deputies | sight->addressees);
    if (viewers & (1U << SIM_WARD_FALLBACK | 1U << SIM_WARD_LAST_RESORT)) {
        sim_tally(&i45_passed_on, page->id);
    }
    if (viewers >> SIM_WARD_FALLBACK & 1) {
        return false;
    }
    bool has_fallback = !page->skips_fallback && sim_ward_on_duty(SIM_WARD_FALLBACK, page->sent_us);
    if (viewers >> SIM_WARD_LAST_RESORT & 1) {
        /* The fallback comes first. A role's message may expire there, and then goes on. */
        return has_fallback && !is_stat && !(page->expired >> SIM_WARD_FALLBACK & 1);
    }
    if (has_fallback || sim_ward_on_duty(SIM_WARD_LAST_RESORT, page->sent_us)) {
        sim_tally(&page_only_counted, page->id); /* count_fault checks that it is. */
        return true;
    }
    sim_tally(&page_reaches_nobody, page->id);
    return false;
}

/* The notices of a flood must count every page that was missed, and none that was passed on singly. */
static const char *count_fault(const char *sender)
{
    const struct sim_page *first = NULL;
    uint32_t missed = 0, unpassed = 0;
    for (const struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        if (strcmp(page->sender, sender) != 0) {
            continue;
        }
        unpassed += !(sim_screens_sight(page->id)->viewers >> SIM_WARD_FALLBACK & 1);
        if (!is_missed(page)) {
            continue;
        }
        if (page->lane == WP__LANE__STAT) {
            return sim_text(
                "page %s, a refused STAT for %s, is shown to nobody", sim_id_text(page->id), page->to);
        }
        if (missed++ == 0) {
            first = page;
        }
    }
    uint32_t counted = sim_screens_counted(sender);
    if (counted < missed) {
        return sim_text(
            "page %s for %s reaches neither a nurse nor the next in its path; notices count %u of %s's %u",
            sim_id_text(first->id), first->to, counted, sender, missed);
    }
    if (counted > unpassed) {
        return sim_text(
            "notices count %u pages of %s, and only %u were not passed on", counted, sender, unpassed);
    }
    return NULL;
}

/* Who took an earlier STAT, and has not opened this correction of it, which has ended. */
static uint32_t takers_missed(const struct sim_page *page)
{
    if (page->lane != WP__LANE__STAT || !page->ended_us || page->later || page->is_recalled ||
        page->is_replaced || page->is_update) {
        return 0;
    }
    return owners_of(page) & ~sim_openings_possible(page);
}

/* The cluster's message about a missed taker names the person, but not the page. */
static const char *takers_fault(void)
{
    uint32_t missed[SIM_WARD_NURSES] = {0};
    for (const struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        uint32_t takers = takers_missed(page);
        if (!takers) {
            continue;
        }
        if (!sim_ward_on_duty(SIM_WARD_LAST_RESORT, page->sent_us)) {
            sim_tally(&missed_correction_untold, page->id);
            continue;
        }
        sim_tally(&i45_missed_taker, page->id);
        for (int place = 0; place < SIM_WARD_NURSES; place++) {
            missed[place] += takers >> place & 1;
            if (missed[place] > sim_screens_missed_count(SIM_WARD_LAST_RESORT, place)) {
                return sim_text("%s has not opened page %s, which corrects a STAT that they took, and the "
                                "last resort is not told",
                    sim_ward_user(place), sim_id_text(page->id));
            }
        }
    }
    return NULL;
}

/* Whether the fallback or the last resort was called before the text had reached the page's home, and still
 * has only that notice of a page that needs them. */
static bool lacks_late_text(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    if (page->ended_us || page->is_recalled || page->is_replaced) {
        return false;
    }
    const int places[] = {SIM_WARD_FALLBACK, SIM_WARD_LAST_RESORT};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        if ((sight->early & ~sight->holders) >> places[i] & 1 && !page->declined[places[i]].order &&
            sim_ward_on_duty(places[i], page->sent_us)) {
            return true;
        }
    }
    return false;
}

static bool is_senders_first(const struct sim_page *page)
{
    const struct sim_page *first = sim_pages;
    while (strcmp(first->sender, page->sender) != 0) {
        first++;
    }
    return first == page;
}

const char *sim_unreached_unfinished(void)
{
    for (const struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        if (lacks_late_text(page)) {
            return sim_text("the text of page %s does not follow its notice", sim_id_text(page->id));
        }
        if (page->is_unreachable || (page->is_accepted && page->lane != WP__LANE__STAT)) {
            sim_tally(&i45_receipts, page->id);
        }
        if (!has_right_receipts(page)) {
            return sim_text(
                "page %s for %s has %u final receipts", sim_id_text(page->id), page->to, page->finals);
        }
        if (page->is_replaced && !page->later) {
            return sim_text("page %s for %s is replaced by no page", sim_id_text(page->id), page->to);
        }
        if (is_senders_first(page)) {
            const char *fault = count_fault(page->sender);
            if (fault) {
                return fault;
            }
        }
    }
    return takers_fault();
}
