/* Random walks through proto/page, at both feature levels. The module asserts its invariants in production,
 * so no act may make one fail: not a careless client's on a router, and not one that a device applies to a
 * forged status. People here therefore do anything that is well-formed, whatever their screens offer. */
#include <stdio.h>
#include <string.h>

#include "proto/page/correction.h"
#include "proto/page/summary.h"
#include "tests/support/page_home.h"
#include "tests/support/test.h"

#define PEOPLE_MAX 90U /* More than a page has parts. */
#define WALKS 3000U

static char people[PEOPLE_MAX][8];

struct walk {
    struct page_home home;
    uint64_t random;
    uint32_t people;
    bool is_forged;
};

static uint32_t below(struct walk *walk, uint32_t limit)
{
    walk->random = walk->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(walk->random >> 33) % limit;
}

static bool one_in(struct walk *walk, uint32_t count)
{
    return below(walk, count) == 0;
}

/* The first few people act most, so that their acts meet. */
static char *anybody(struct walk *walk)
{
    if (one_in(walk, 4)) {
        return people[below(walk, 3)];
    }
    return people[below(walk, walk->people)];
}

static size_t tags_choose(struct walk *walk, uint32_t basis, uint32_t ret_tags[WP_PAGE_TEXTS_MAX])
{
    const struct wp_page_status *status = &walk->home.buffer.status;
    size_t count = 0;
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        if (text->number <= basis && text->is_recalled && one_in(walk, 2)) {
            ret_tags[count++] = wp_recall_tag(text->tag);
        } else if (text->number <= basis && !one_in(walk, 8)) {
            ret_tags[count++] = text->tag;
        }
    }
    return count;
}

static void person_step(struct walk *walk)
{
    static uint8_t id[WP_UUID_SIZE];
    const struct wp_page_status *status = &walk->home.buffer.status;
    const struct wp_page_text *heading = wp_correction_newest(status);
    uint32_t seen[WP_PAGE_TEXTS_MAX];
    Wp__Reference page = WP__REFERENCE__INIT;
    Wp__Act act = WP__ACT__INIT;
    page.sender = people[0];
    page.id = act.id = wp_lend_bytes(id, sizeof id);
    act.page = &page;
    act.person = anybody(walk);
    act.kind = (Wp__Act__Kind)below(walk, WP_ACT_HIDE + 1);
    act.passing = (Wp__Act__Passing)below(walk, WP_PASSINGS);
    act.is_hand_over = one_in(walk, 2);
    if (act.kind == WP__ACT__KIND__FORWARD) {
        act.target = anybody(walk);
    }
    do {
        act.manner = (Wp__Act__Manner)(below(walk, WP_MANNERS) * one_in(walk, 2));
    } while (!wp_act_is_valid(&act));
    act.basis = status->number;
    if (one_in(walk, 3)) {
        act.basis = below(walk, status->number + 1);
    }
    if (heading && heading->number <= act.basis) {
        act.heading = heading->tag;
    }
    act.seen = seen;
    act.n_seen = tags_choose(walk, act.basis, seen);
    struct wp_page_act decoded = wp_act_decode(status, &act);
    decoded.is_last = one_in(walk, 8) && (decoded.kind == WP_ACT_DECLINE || wp_page_has_level_7(status));
    enum wp_act_verdict verdict = page_home_act(&walk->home, decoded, act.basis);
    if (wp_page_has_level_7(status) && decoded.manner == WP_MANNER_NO_TEXT) {
        assert_int_not_equal(verdict, WP_ACT_NO_ROOM);
    }
}

static void cluster_step(struct walk *walk)
{
    static const enum wp_act_kind kinds[] = {WP_ACT_ASK, WP_ACT_ASK, WP_ACT_GONE, WP_ACT_BACK, WP_ACT_OVERDUE,
        WP_ACT_CLOSE, WP_ACT_RECALL, WP_ACT_RECALL, WP_ACT_RECALL, WP_ACT_TAKE, WP_ACT_DECLINE};
    struct page_home *home = &walk->home;
    struct wp_page_act act = {kinds[below(walk, sizeof kinds / sizeof *kinds)], .person = anybody(walk)};
    act.is_desk = one_in(walk, 3);
    act.tag = 1 + below(walk, home->buffer.status.text_count + 1);
    if (act.kind == WP_ACT_RECALL && one_in(walk, 4)) {
        act.target = anybody(walk);
    }
    if (one_in(walk, 6)) {
        (void)page_home_deadline_pass(home, UINT64_MAX);
    } else if (home->holder && one_in(walk, 6)) {
        page_home_role_pass(home, anybody(walk));
    } else {
        page_home_apply(home, act);
    }
}

static void part_forge(struct walk *walk, struct wp_page_part *part)
{
    const struct wp_page_status *status = &walk->home.buffer.status;
    bool *const flags[] = {&part->is_hand_over, &part->is_late, &part->is_holder, &part->is_hidden,
        &part->has_taken, &part->has_gone, &part->asks_too, &part->is_desk, &part->owes_correction};
    *flags[below(walk, sizeof flags / sizeof *flags)] ^= true;
    part->side = (enum wp_side)(1 + below(walk, 2));
    part->state = (enum wp_part_state)below(walk, WP_PART_STATES);
    part->prior_state = (enum wp_part_state)below(walk, WP_PART_STATES);
    part->passing = (enum wp_passing)below(walk, WP_PASSINGS);
    part->turn = below(walk, status->number + 2);
    part->relieved_by = below(walk, status->number + 2);
    part->alerts = below(walk, 32);
    part->forwarder = NULL;
    if (part->state == WP_PART_ASKED && one_in(walk, 2)) {
        part->forwarder = status->parts[below(walk, status->part_count)].name;
    }
    if (one_in(walk, 4)) {
        part->name = anybody(walk);
    }
}

static void text_forge(struct walk *walk, struct wp_page_text *text)
{
    bool *const flags[] = {&text->is_answer, &text->is_seen, &text->is_late, &text->is_recalled,
        &text->is_outdated, &text->awaits_answer};
    *flags[below(walk, sizeof flags / sizeof *flags)] ^= true;
    text->side = (enum wp_side)(1 + below(walk, 2));
    text->manner = (enum wp_manner)below(walk, WP_MANNERS);
    text->writer = anybody(walk);
    text->tag = below(walk, 8);
}

static void status_forge(struct walk *walk)
{
    struct wp_page_status *status = &walk->home.buffer.status;
    bool *const flags[] = {
        &status->from_system, &status->was_taken, &status->has_answer, &status->is_ended, &status->was_ended};
    if (status->part_count > 0 && one_in(walk, 2)) {
        part_forge(walk, &status->parts[below(walk, status->part_count)]);
    } else if (status->text_count > 0 && one_in(walk, 2)) {
        text_forge(walk, &status->texts[below(walk, status->text_count)]);
    } else {
        *flags[below(walk, sizeof flags / sizeof *flags)] ^= true;
    }
}

static bool status_decodes(const struct wp_page_status *status)
{
    static const uint8_t id[WP_UUID_SIZE];
    static struct wp_page_status_message encoded;
    static struct wp_page_status_buffer decoded;
    wp_page_status_encode(status, id, &encoded);
    return wp_page_status_decode(&encoded.message, &decoded);
}

static void screen_check(struct walk *walk)
{
    const struct wp_page_status *status = &walk->home.buffer.status;
    const char *person = anybody(walk);
    const struct wp_page_summary summary = wp_page_summary_get(status, person);
    (void)wp_text_rings(status, person);
    (void)wp_correction_ring_get(status, person);
    if (summary.headline == WP_HEADLINE_ANSWERED || summary.headline == WP_HEADLINE_CORRECTION) {
        assert_non_null(summary.about);
    }
    if (!walk->is_forged && wp_correction_awaited(status)) {
        assert_false(wp_correction_newest(status)->is_seen);
        assert_false(summary.is_settled);
    }
}

/* Returns whether the page has run out of parts. */
static bool walk_take(uint64_t seed, uint32_t people_count, uint32_t steps, bool is_forged)
{
    static const char *const addresses[] = {people[1], "%medicine", "#pharmacy"};
    static struct walk walk;
    walk = (struct walk){.random = seed, .people = people_count, .is_forged = is_forged};
    const struct wp_page_status *status = &walk.home.buffer.status;
    struct wp_page_status page = {.sender = people[0], .level = (uint32_t)(6 + seed % 2)};
    page.address = addresses[below(&walk, 3)];
    page.lane = (Wp__Lane)below(&walk, 3);
    page.from_system = one_in(&walk, 4);
    page.climbs = page.lane == WP__LANE__URGENT && !page.from_system && one_in(&walk, 2);
    page_home_begin(&walk.home, &page, page.address[0] == '#' ? NULL : people[1]);
    for (uint32_t i = 0; i < steps; i++) {
        walk.home.now_ms += 1000;
        if (is_forged && one_in(&walk, 3)) {
            status_forge(&walk);
            if (!status_decodes(status)) {
                break;
            }
        }
        if (one_in(&walk, 4)) {
            cluster_step(&walk);
        } else {
            person_step(&walk);
        }
        screen_check(&walk);
        assert_true(i % 8 != 7 || status_decodes(status));
    }
    return status->part_count == WP_PAGE_PARTS_MAX;
}

static uint32_t walks_take(uint32_t count, uint32_t people_count, uint32_t steps, bool is_forged)
{
    uint32_t full = 0;
    for (uint32_t i = 0; i < PEOPLE_MAX; i++) {
        (void)snprintf(people[i], sizeof people[i], "u%u", i);
    }
    for (uint32_t seed = 0; seed < count; seed++) {
        full += walk_take(seed, people_count, steps, is_forged);
    }
    return full;
}

TEST(no_act_of_a_few_people_breaks_an_invariant)
{
    walks_take(WALKS, 4, 48, false);
    walks_take(WALKS, 6, 48, false);
}

TEST(no_act_on_a_full_page_breaks_an_invariant)
{
    assert_true(walks_take(WALKS / 50, PEOPLE_MAX, 400, false) > WALKS / 100);
}

TEST(no_act_on_a_forged_status_breaks_an_invariant)
{
    walks_take(2 * WALKS, 4, 32, true);
    walks_take(WALKS / 100, PEOPLE_MAX, 400, true);
}
