/* A report takes time to reach the page's home, and a hand-over to reach the former holder's shard. A warning
 * is therefore false only if an opening certainly counted, and is missing only if none can have counted. */
#include "tests/sim/openings.h"

#include "proto/intake.h"
#include "router/state/directory/cover.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/counters.h"
#include "tests/sim/rota.h"
#include "tests/sim/screens.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/world.h"

#define UNREPORTED_MAX 1024U

SIM_CHECK(i46_climbs, "I46-climbs", "an urgent page that nobody has taken goes to a cover at its deadline");
SIM_CHECK(i46_follows, "I46-follows", "a person's page that is opened, but not answered, follows its role");
SIM_HAZARD(holder_overtaken, "holder-overtaken",
    "a role's new holder does not get a person's page of level 6, because an earlier opening ends it before she is served");

/* What each person has opened, in order. The reports from `next` on are still to be sent. */
static struct unreported {
    const uint8_t *ids[UNREPORTED_MAX];
    uint32_t count, next;
} unreported[SIM_WARD_USERS];

/* For each page, who has opened it after it had certainly followed its address away from them. */
static uint32_t late_openers[SIM_PAGES_MAX];

/* For each page that climbs, in its home's elapsed time. */
static struct climb {
    uint64_t owed_ms; /* When its sender was warned, although its address had a cover; 0: never. */
    uint32_t rounds;
    bool is_untracked; /* It was forwarded to somebody whose phones report no Take. */
} climbs[SIM_PAGES_MAX];

void sim_openings_begin(void)
{
    memset(climbs, 0, sizeof climbs);
    memset(unreported, 0, sizeof unreported);
    memset(late_openers, 0, sizeof late_openers);
}

void sim_openings_note(int place, const uint8_t *id)
{
    struct unreported *queue = &unreported[place];
    if (queue->count < UNREPORTED_MAX) {
        queue->ids[queue->count++] = id;
    }
}

static struct sim_order *read_order(int place, const struct sim_page *page, const uint8_t *id)
{
    ProtobufCBinaryData ids = wp_lend_bytes(id, WP_UUID_SIZE);
    Wp__ReadAsk ask = WP__READ_ASK__INIT;
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    ask.sender = wp_lend_text(page->sender);
    ask.from_person = page->from_person;
    ask.ids = &ids;
    ask.n_ids = 1;
    if (id != page->id) {
        ask.page = wp_lend_bytes(page->id, WP_UUID_SIZE);
    }
    command.user = sim_ward_user(place);
    command.pages = &ask;
    sim_trace("%s reports opening %s %td", command.user, ask.page.len ? "a follow-up to page" : "page",
        page - sim_pages);
    return sim_ward_order(command.user, WP_COMMAND_READ, &command.base);
}

/* Whether the page has been queued for somebody who is at its address now, and has left this person. While a
 * role is vacant, the page stays with its former holder. */
static bool has_moved_on(const struct sim_page *page, int place)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    uint64_t settled_us = sim_pages_settled_us();
    if (!page->to_role || (sight->called | sim_staff_ever(page->address, settled_us)) >> place & 1) {
        return false;
    }
    uint32_t holders = sim_staff_throughout(page->address, settled_us);
    if (!holders) {
        return false;
    }
    uint64_t queued_us = sight->queued_us[__builtin_ctz(holders)];
    /* Otherwise the person may have got it as a step of the role. */
    bool was_holder = page->first_holder >> place & 1 && !sim_rota_began_vacant(page->id) &&
                      sight->queued_us[place] < queued_us;
    return was_holder && queued_us < settled_us && !(sight->called & holders);
}

struct sim_order *sim_openings_report(int place)
{
    struct unreported *queue = &unreported[place];
    while (queue->next < queue->count) {
        const uint8_t *id = queue->ids[queue->next++];
        struct sim_page *page = sim_page_find(id);
        bool is_reported = page && (page->lane != WP__LANE__ROUTINE || page->to_role || page->has_key);
        if (is_reported && !page->opened[place].order) {
            struct sim_order *order = read_order(place, page, page->id);
            page->opened[place] = sim_act_make(order);
            late_openers[page - sim_pages] |= (uint32_t)has_moved_on(page, place) << place;
            return order;
        }
    }
    return NULL;
}

static bool has_reported_by(const struct sim_page *page, int place, uint64_t time_us)
{
    uint64_t queued_us = sim_screens_sight(page->id)->queued_us[place];
    return sim_act_done_by(&page->opened[place], time_us) && queued_us &&
           queued_us < page->opened[place].sent_us && !sim_ward_has_left(place);
}

uint32_t sim_openings_reported(const struct sim_page *page)
{
    uint32_t openers = 0;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        openers |= (uint32_t)has_reported_by(page, place, UINT64_MAX) << place;
    }
    return openers;
}

/* Whoever acts has opened the page. A delivery counts for somebody whose phones do not report, and for a
 * cover who gets only a notice. */
uint32_t sim_openings_possible(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    uint32_t openers = sight->bare_deputies;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        bool is_assumed = sight->holders >> place & 1 && sim_ward_was_silent(place, page->sent_us);
        bool has_acted =
            page->taken[place].order || (page->is_answered_by_acts && page->declined[place].order);
        if (page->opened[place].order || has_acted || is_assumed) {
            openers |= 1U << place;
        }
    }
    return openers & ~(1U << SIM_WARD_DISPLAY);
}

/* Whether somebody may have opened the page in their turn. */
static bool may_be_opened(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    uint32_t openers = sim_openings_possible(page);
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        bool is_late = late_openers[page - sim_pages] >> place & 1 && !page->taken[place].order &&
                       !(sim_staff_ever(page->address, page->opened[place].sent_us) >> place & 1);
        bool has_no_turn =
            !sight->queued_us[place] && !(sim_staff_ever(page->address, page->sent_us) >> place & 1);
        if (is_late || has_no_turn) {
            openers &= ~(1U << place);
        }
    }
    return openers != 0;
}

static bool warns_sender(const struct sim_page *page)
{
    return page->from_person && page->lane == WP__LANE__URGENT && page->purpose == WP__PURPOSE__PURPOSE_PAGE;
}

void sim_openings_warned(const struct sim_page *page, uint64_t now_ms)
{
    ptrdiff_t number = page - sim_pages;
    if (!warns_sender(page) || page->is_warned) {
        sim_breach(
            "I46", "the sender of page %td gets a warning that is not meant for it, or a second", number);
    } else if (now_ms < page->sent_ms + SIM_URGENT_DEADLINE_MS) {
        sim_breach("I46", "the sender of page %td is warned early", number);
    } else if (!sim_screens_sight(page->id)->holders) {
        sim_breach("I46", "page %td is called unopened, and no phone has its text", number);
    }
    uint64_t settled_us = sim_pages_settled_us();
    uint32_t staff =
        sim_staff_throughout(page->address, settled_us) & sim_staff_present(page->address, page->sent_us);
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        /* A copy that expires on its way to the phone ends its recipient's turn. */
        bool counts = !page->may_climb || sim_act_done_by(&page->taken[place], settled_us);
        if (counts && (staff & ~page->expired) >> place & 1 && has_reported_by(page, place, settled_us)) {
            sim_breach(
                "I46", "page %td is called unopened, and %s has opened it", number, sim_ward_user(place));
        }
    }
}

/* Whether somebody may have taken the page, or may have it on phones that cannot say so. */
static bool may_be_taken(const struct sim_page *page)
{
    uint32_t holders = sim_screens_sight(page->id)->holders;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        if (page->taken[place].order || (holders >> place & 1 && sim_ward_was_silent(place, page->sent_us))) {
            return true;
        }
    }
    return climbs[page - sim_pages].is_untracked;
}

static void round_check(const struct sim_page *page, const struct wp_step *cover, uint64_t now_ms)
{
    ptrdiff_t number = page - sim_pages;
    struct climb *climb = &climbs[number];
    if (page->to_role && (!page->finals || page->is_lost)) {
        return; /* A vacant role's page passes on in any case. */
    }
    if (cover->cover.kind != WP_COVER_NAMED) {
        sim_breach("I46", "page %td climbs to %s, who is no cover", number, cover->name);
    } else if (climb->rounds++ == 0 && climb->owed_ms && now_ms > climb->owed_ms) {
        sim_breach("I46", "page %td climbs late", number);
    }
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        if (sim_act_done_by(&page->taken[place], sim_pages_settled_us())) {
            sim_breach("I46", "page %td climbs, and %s has taken it", number, sim_ward_user(place));
        }
    }
}

void sim_openings_step(const struct wp_machine *machine, const uint8_t *id, const struct wp_step *step)
{
    const struct sim_page *page = sim_page_find(id);
    if (!page || !page->climbs || machine->shard != page->home) {
        return;
    }
    uint64_t now_ms = sim_elapsed_ms(machine, machine->time_ms);
    struct climb *climb = &climbs[page - sim_pages];
    if (step->kind == WP_STEP_COVER) {
        round_check(page, step, now_ms);
    }
    if (step->kind == WP_STEP_FORWARD_ENDED && step->forward_end.reason == WP_FORWARD_UNTRACKED) {
        climb->is_untracked = true;
    }
    bool has_cover =
        !page->to_role && wp_cover_in_effect(wp_machine_covers(machine, page->address))->address[0];
    bool has_declined = false;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        has_declined = has_declined || page->declined[place].order; /* The chain may have ended early. */
    }
    if (step->kind == WP_STEP_UNOPENED && has_cover && !has_declined && !page->is_delayed) {
        climb->owed_ms = now_ms;
    }
}

bool sim_page_is_for_people(const struct sim_page *page)
{
    bool is_plain = page->is_plain || page->members == 1U << SIM_WARD_DISPLAY;
    if (page->to_team && !page->members && !sim_screens_sight(page->id)->is_sealed) {
        is_plain = is_plain || page->final_places == 1U << SIM_WARD_DISPLAY; /* It has never had a person. */
    }
    return !is_plain || page->final_places & SIM_NURSES;
}

/* The nurses who have come to the page's address since it was sent, and have kept their phones. */
static uint32_t newcomers_of(const struct sim_page *page)
{
    uint32_t nurses = 0;
    for (int place = 0; place < SIM_WARD_NURSES; place++) {
        nurses |= (uint32_t)sim_ward_is_steady(place, page->sent_us) << place;
    }
    return nurses & sim_staff_present(page->address, page->sent_us) &
           ~sim_staff_throughout(page->address, page->sent_us);
}

/* Returns somebody at the page's address who could have it and does not, or -1. */
static int newcomer_missed(const struct sim_page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    /* A system's page that did not arrive at once has gone down its path, and I45 follows it. */
    bool is_rerouted = !page->from_person && (page->is_delayed || page->is_lost || sight->called);
    if (!(page->to_role || page->to_team) || !sight->holders || is_rerouted) {
        return -1;
    }
    if (page->to_team && !sim_page_is_for_people(page)) {
        return -1; /* It has ended with its delivery to an integration. */
    }
    uint32_t newcomers = newcomers_of(page);
    for (int place = 0; place < SIM_WARD_NURSES; place++) {
        if (newcomers >> place & 1 && !sight->queued_us[place]) {
            return place;
        }
    }
    return -1;
}

/* If only somebody who has left the address has it, or it has expired on its way to the phone, the sender may
 * hear instead that it has not arrived. */
static bool lacks_warning(const struct sim_page *page)
{
    uint32_t holders = sim_screens_sight(page->id)->holders;
    if (!holders || page->is_warned) {
        return false;
    }
    return holders & ~page->expired & sim_staff_throughout(page->address, page->sent_us) ||
           !(page->is_delayed || page->is_lost);
}

/* Whether the page goes to its role's next holder although somebody has opened it. A person's page does
 * until it is taken or, at level 6, loses its status. */
static bool outlasts_opening(const struct sim_page *page)
{
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        if (page->taken[place].order || (page->declined[place].order && !page->is_answered_by_acts)) {
            return false;
        }
    }
    return page->to_role && page->from_person;
}

const char *sim_openings_unfinished(void)
{
    for (struct sim_page *page = sim_pages; page < sim_pages + sim_page_count; page++) {
        if (!page->is_accepted || !sim_page_awaits_opening(page) || page->ended_us) {
            continue;
        }
        const struct climb *climb = &climbs[page - sim_pages];
        bool is_untaken = page->climbs && !may_be_taken(page);
        if (is_untaken && climb->owed_ms) {
            sim_tally(&i46_climbs, page->id);
        }
        if (is_untaken && climb->owed_ms && climb->rounds == 0) {
            return sim_text("page %td is not taken in time, and goes to no cover", page - sim_pages);
        }
        bool is_attended = may_be_opened(page) && !is_untaken;
        if (is_attended && !outlasts_opening(page)) {
            continue;
        }
        if (is_attended && newcomers_of(page)) {
            sim_tally(&i46_follows, page->id);
        }
        if (!is_attended && warns_sender(page) && page->has_deadline && lacks_warning(page)) {
            return sim_text("page %td for %s is stored, nobody opens it, and its sender is not warned",
                page - sim_pages, page->address);
        }
        int missed = newcomer_missed(page);
        if (missed >= 0 && is_attended && !page->has_level_7 && sim_rota_end_overtook(page->id, missed)) {
            sim_tally(&holder_overtaken, page->id);
        } else if (missed >= 0) {
            return sim_text("page %s is unanswered, and has not followed %s to %s", sim_id_text(page->id),
                page->address, sim_ward_user(missed));
        }
    }
    return NULL;
}
