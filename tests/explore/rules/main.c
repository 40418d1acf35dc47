/* Runs proto/page through every sequence of up to DEPTH acts by four people (../README.md).
 *
 * Usage: wardpost-explore-rules DEPTH [SCENARIO_NUMBER] */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "proto/page/summary.h"
#include "tests/explore/rules/hash.h"
#include "tests/explore/rules/oracle.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define DEPTH_MAX 7U
#define VISITED_BITS 24U /* A state that is evicted is only explored again. */

enum offer {
    ALWAYS,
    IF_TAKE,
    IF_DECLINE,
    IF_FINISH,
    IF_THANK,
    IF_HIDE,
    IF_ASKER,
    IF_ASKER_GONE,
    IF_CORRECTABLE
};

/* What a screen offers. An act that `may_cross` is also tried from a phone that has had no status or text. */
static const struct move {
    const char *verb;
    enum offer offer;
    bool may_cross;
    struct wp_page_act act;
} moves[] = {
    {"opens", ALWAYS, true, {.kind = WP_ACT_OPEN}},
    {"writes", ALWAYS, true, {WP_ACT_WRITE, .manner = WP_MANNER_NORMAL}},
    {"urges", ALWAYS, false, {WP_ACT_WRITE, .manner = WP_MANNER_URGENT}},
    {"writes-quietly", ALWAYS, false, {WP_ACT_WRITE, .manner = WP_MANNER_QUIET}},
    {"takes", IF_TAKE, true, {.kind = WP_ACT_TAKE}},
    {"declines", IF_DECLINE, true, {WP_ACT_DECLINE, .manner = WP_MANNER_NOTE}},
    {"finishes", IF_FINISH, true, {.kind = WP_ACT_DONE}},
    {"finishes-with-text", IF_FINISH, false, {WP_ACT_DONE, .manner = WP_MANNER_NORMAL}},
    {"thanks", IF_THANK, true, {WP_ACT_THANK, .manner = WP_MANNER_QUIET}},
    {"hides", IF_HIDE, true, {.kind = WP_ACT_HIDE}},
    {"corrects", IF_CORRECTABLE, false, {WP_ACT_WRITE, .manner = WP_MANNER_CORRECTION}},
    {"forwards", ALWAYS, false, {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET}},
    {"hands-over", ALWAYS, false, {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .is_hand_over = true}},
    {"adds", IF_ASKER, false, {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_ADD}},
    {"asks-instead", IF_ASKER, false,
        {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_INSTEAD}},
    {"tells-instead", IF_ASKER_GONE, false,
        {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_FOR_ASKER}},
};

/* The state at one depth, and the step that leads on from it. */
static struct level {
    struct page_home home;
    const char *person, *verb, *target, *remark;
} levels[DEPTH_MAX + 1];

static uint64_t visited[1U << VISITED_BITS]; /* A hash, with the remaining depth in its low three bits. */
static uint64_t state_count;
static unsigned depth_max, scenario;

static void breach_check(const char *breach, unsigned depth)
{
    static const char *const lanes[] = {
        [WP__LANE__ROUTINE] = "routine", [WP__LANE__URGENT] = "urgent", [WP__LANE__STAT] = "stat"};
    const struct wp_page_status *page = &levels[0].home.buffer.status;
    if (!breach) {
        return;
    }
    printf("BREACH: %s\nscenario %u: %s %s %s, level %u\n", breach, scenario, page->sender, lanes[page->lane],
        page->address, page->level);
    for (const struct level *level = levels; level < levels + depth; level++) {
        printf("    %s %s %s%s\n", level->person, level->verb, level->target, level->remark);
    }
    exit(EXIT_FAILURE);
}

static struct page_home *step_begin(unsigned depth, const char *person, const char *verb)
{
    levels[depth].person = person;
    levels[depth].verb = verb;
    levels[depth].target = levels[depth].remark = "";
    page_home_copy(&levels[depth + 1].home, &levels[depth].home);
    return &levels[depth + 1].home;
}

static void explore(unsigned depth);

static void step_end(unsigned depth, const struct wp_page_act *act)
{
    breach_check(oracle_act_check(&levels[depth].home, act, &levels[depth + 1].home), depth + 1);
    explore(depth + 1);
}

static bool is_offered(
    const struct wp_page_status *status, const struct wp_page_summary *summary, enum offer offer)
{
    const bool offers[] = {[ALWAYS] = true,
        [IF_TAKE] = summary->can_take,
        [IF_DECLINE] = summary->can_decline,
        [IF_FINISH] = summary->can_finish,
        [IF_THANK] = summary->can_thank,
        [IF_HIDE] = summary->can_hide,
        [IF_ASKER] = summary->part->side == WP_SIDE_ASKER,
        [IF_ASKER_GONE] = summary->part->alerts & WP_PAGE_ALERT_GONE,
        [IF_CORRECTABLE] = wp_page_has_level_7(status) && strcmp(summary->part->name, status->sender) == 0};
    return offers[offer];
}

/* Whether nobody else in the team, which is everybody but the first person, is still asked. */
static bool is_last_member(const struct wp_page_status *status, const char *person)
{
    for (size_t i = 1; i < PEOPLE; i++) {
        const struct wp_page_part *part = wp_part_of(status, people[i]);
        bool has_hidden = part && part->is_hidden && wp_page_has_level_7(status);
        if (people[i] != person && !has_hidden && (!part || part->state != WP_PART_DECLINED)) {
            return false;
        }
    }
    return true;
}

/* People who have nothing to do with the page yet are alike, so only the first of them needs to be tried.
 * `taken` is such a person who is acting, or NULL. */
static bool is_worth_trying(const struct page_home *home, const char *person, const char *taken)
{
    const struct wp_page_status *status = &home->buffer.status;
    for (size_t i = 1; i < PEOPLE && people[i] != person; i++) {
        if (people[i] != taken && people[i] != home->holder && !wp_part_find(status, people[i])) {
            return person == home->holder || wp_part_find(status, person);
        }
    }
    return person != people[0] || !status->from_system;
}

static void act_try(unsigned depth, const char *verb, struct wp_page_act act, bool is_crossing)
{
    const struct wp_page_status *status = &levels[depth].home.buffer.status;
    struct page_home *next = step_begin(depth, act.person, verb);
    uint32_t basis = 0;
    if (act.target) {
        levels[depth].target = act.target;
    }
    if (is_crossing) {
        levels[depth].remark = "(offline)";
    } else {
        basis = status->number;
        act.seen = (UINT64_C(1) << status->text_count) - 1;
    }
    bool may_be_last = act.kind == WP_ACT_DECLINE || (act.kind == WP_ACT_HIDE && wp_page_has_level_7(status));
    act.is_last = may_be_last && is_last_member(status, act.person);
    act = page_home_act_place(next, act, basis);
    if (page_home_act(next, act, basis) == WP_ACT_OVERTAKEN) {
        if (!is_crossing && act.kind != WP_ACT_FORWARD) {
            breach_check("an act that the screen offers is overtaken", depth + 1);
        }
        act = wp_act_void(act);
    }
    step_end(depth, &act);
}

static void person_moves_try(unsigned depth, const char *person)
{
    const struct wp_page_status *status = &levels[depth].home.buffer.status;
    const struct wp_page_summary summary = wp_page_summary_get(status, person);
    for (const struct move *move = moves; move < moves + COUNT(moves); move++) {
        struct wp_page_act act = move->act;
        act.person = person;
        if (move->may_cross) {
            act_try(depth, move->verb, act, true);
        }
        if (!is_offered(status, &summary, move->offer)) {
            continue;
        }
        if (act.kind != WP_ACT_FORWARD) {
            act_try(depth, move->verb, act, false);
            continue;
        }
        for (size_t i = 0; i < PEOPLE; i++) {
            act.target = people[i];
            if (act.target != person && is_worth_trying(&levels[depth].home, act.target, person)) {
                act_try(depth, move->verb, act, false);
            }
        }
    }
}

static void unjudged_try(
    unsigned depth, const char *person, const char *verb, enum wp_act_kind kind, uint32_t tag)
{
    const struct wp_page_act act = {kind, .person = person, .tag = tag};
    page_home_apply(step_begin(depth, person, verb), act);
    step_end(depth, &act);
}

static void person_try(unsigned depth, const char *person)
{
    const struct page_home *home = &levels[depth].home;
    const struct wp_page_status *status = &home->buffer.status;
    const struct wp_page_part *own = wp_part_find(status, person);
    bool is_member = person != people[0] && wp_part_of_team(status);
    if (own || is_member) {
        person_moves_try(depth, person);
    }
    if (own && own->has_gone) {
        unjudged_try(depth, person, "returns", WP_ACT_BACK, 0);
    } else if (own) {
        unjudged_try(depth, person, "leaves", WP_ACT_GONE, 0);
    }
    if (status->lane == WP__LANE__STAT && ((own && own->side == WP_SIDE_ANSWERER) || (!own && is_member))) {
        unjudged_try(depth, person, "acknowledges", WP_ACT_TAKE, 0);
        unjudged_try(depth, person, "refuses", WP_ACT_DECLINE, 0);
    }
    if (status->lane != WP__LANE__ROUTINE && person != people[0] && !own) {
        unjudged_try(depth, person, "covers", WP_ACT_ASK, 0);
    }
    if (status->lane == WP__LANE__STAT && person != people[0] && !own) {
        const struct wp_page_act ask = {WP_ACT_ASK, .person = person, .is_desk = true};
        page_home_apply(step_begin(depth, person, "is the last resort"), ask);
        step_end(depth, &ask);
    }
    if (home->holder && home->holder != person) {
        page_home_role_pass(step_begin(depth, person, "holds"), person);
        explore(depth + 1);
    }
}

static void steps_try(unsigned depth)
{
    const struct wp_page_status *status = &levels[depth].home.buffer.status;
    for (size_t i = 0; i < PEOPLE; i++) {
        if (is_worth_trying(&levels[depth].home, people[i], NULL)) {
            person_try(depth, people[i]);
        }
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        char verb[32];
        (void)snprintf(verb, sizeof verb, "recalls text %u", i + 1);
        unjudged_try(depth, status->texts[i].writer, verb, WP_ACT_RECALL, status->texts[i].tag);
    }
    if (wp_page_status_is_escalating(status)) {
        unjudged_try(depth, "the STAT", "escalates", WP_ACT_OVERDUE, 0);
        unjudged_try(depth, "the STAT", "is closed", WP_ACT_CLOSE, 0);
    }
    if (page_home_deadline_pass(step_begin(depth, "a deadline", "passes"), UINT64_MAX)) {
        explore(depth + 1);
    }
}

static void explore(unsigned depth)
{
    const struct page_home *home = &levels[depth].home;
    uint64_t hash = hash_mix(hash_name(page_status_hash(&home->buffer.status), home->holder), home->now_ms);
    hash = hash_mix(hash, scenario) & ~(uint64_t)DEPTH_MAX;
    uint64_t *slot = &visited[hash >> (64 - VISITED_BITS)];
    bool is_known = (*slot & ~(uint64_t)DEPTH_MAX) == hash;
    if (is_known && (*slot & DEPTH_MAX) >= depth_max - depth) {
        return;
    }
    *slot = hash | (depth_max - depth);
    if (!is_known) {
        state_count++;
        breach_check(oracle_state_check(home), depth);
    }
    if (depth < depth_max) {
        steps_try(depth);
    }
}

static void scenario_run(struct wp_page_status *page, long chosen)
{
    const char *first = people[1];
    if (page->address[0] == '#') {
        first = NULL;
    }
    for (page->level = 6; page->level <= 7; page->level++) {
        scenario++;
        if (chosen == 0 || chosen == scenario) {
            page_home_begin(&levels[0].home, page, first);
            explore(0);
        }
    }
}

int main(int argc, char **argv)
{
    static const Wp__Lane lanes[] = {WP__LANE__ROUTINE, WP__LANE__URGENT, WP__LANE__STAT};
    const char *const addresses[] = {people[1], "%medicine", "#pharmacy"};
    long chosen = 0;
    if (argc > 1) {
        depth_max = (unsigned)strtoul(argv[1], NULL, 10);
    }
    if (argc > 2) {
        chosen = strtol(argv[2], NULL, 10);
    }
    if (depth_max == 0 || depth_max > DEPTH_MAX) {
        (void)fprintf(
            stderr, "Usage: %s DEPTH [SCENARIO_NUMBER]; the depth is 1 to %u\n", argv[0], DEPTH_MAX);
        return 2;
    }
    for (size_t i = 0; i < COUNT(lanes) * COUNT(addresses); i++) {
        struct wp_page_status page = {.sender = people[0],
            .address = addresses[i % COUNT(addresses)],
            .lane = lanes[i / COUNT(addresses)]};
        scenario_run(&page, chosen);
        if (page.lane == WP__LANE__URGENT) {
            page.climbs = true;
            scenario_run(&page, chosen);
        }
        page = (struct wp_page_status){
            .sender = "lab", .address = page.address, .lane = page.lane, .from_system = true};
        scenario_run(&page, chosen);
    }
    WP_ASSERT(state_count > 0);
    printf("%llu states\n", (unsigned long long)state_count);
    return EXIT_SUCCESS;
}
