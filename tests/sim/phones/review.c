#include "tests/sim/phones/review.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/faults.h"
#include "tests/sim/phones/five_rules.h"
#include "tests/sim/phones/headings.h"
#include "tests/sim/phones/system.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/phones/views.h"
#include "tests/sim/world.h"

#define REST_ROUNDS_MAX 30U

SIM_CHECK(sent, "S-sent", "at rest, nothing reads \"Sending\"");
SIM_CHECK(
    arrived, "S-arrived", "a text is on the phones of those who must have it, unless its writer is told");
SIM_CHECK(delivered, "S-delivered",
    "\"Delivered\" means that a phone has it, and \"Read\" that somebody opened it");
SIM_CHECK(undelivered, "S-undelivered", "\"Not delivered\" means that its reader does not have it");
SIM_CHECK(placed, "S-place", "a reply stands under its own page, and below what its writer had read");
SIM_CHECK(ordered, "S-order", "all phones show a page's replies in one order");
SIM_CHECK(linked, "S-linked", "whoever has a page has each of its replies, or a notice of it");
SIM_CHECK(
    whole, "S-whole", "a forward's reader has the page and every text that its forwarder had, or nothing");
SIM_CHECK(followed, "S-follows", "an unanswered page is with the present holder of its role");
SIM_CHECK(receipted, "S-receipt", "a system gets exactly one final receipt for each recipient of its page");
SIM_CHECK(withdrawn, "S-withdrawn", "the reader of a withdrawn forward is no longer asked");
SIM_CHECK(corrected, "S-corrected", "whoever has a page that was corrected has the correction");

SIM_HAZARD(text_lost, "H-result-without-text",
    "a system's page that is sent while a router fails arrives as a notice");
SIM_HAZARD(stat_stays_open, "H-stat-outlasts-correction",
    "an urgent correction that is sent while a router fails leaves its STAT open, and misses the covers");

void sim_review_rest(void)
{
    bool is_at_rest = false;
    for (uint32_t round = 0; round < REST_ROUNDS_MAX && !is_at_rest; round++) {
        for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
            sim_phone_mend(phone);
            sim_phone_wake(phone);
        }
        sim_phones_settle();
        is_at_rest = round > 0;
        for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
            const json_t *state = sim_phone_ask(phone, "state", "{}");
            bool is_usable = !wp_json_text(state, "refused")[0];
            if (is_usable && (!wp_json_true(state, "online") || wp_json_number(state, "waiting") > 0)) {
                is_at_rest = false;
            }
        }
    }
}

/* Whether the page came from a system while the cluster had faults, and all these people have a notice of it.
 */
static bool is_only_noticed(const struct sim_views *views, uint32_t people)
{
    uint32_t noticed = views->page->noticed;
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].found) {
            noticed |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return views->page->is_from_system && sim_faults_count() > 0 && noticed && !(people & ~noticed);
}

/* Whose copy disproves that the reply was not delivered. If somebody on the page has lost their phone, the
 * reply may be meant for them, and the people who only read along do not count. */
static uint32_t reply_readers(const struct sim_views *views, const struct sim_post *reply)
{
    const struct sim_post *page = reply->page;
    if ((page->named & ~sim_views_steady(views, page)) == 0) {
        return ~0U;
    }
    uint32_t people = 0;
    for (size_t i = 0; i < views->count; i++) {
        const json_t *shown = json_object_get(views->of[i].found, "page");
        bool is_other_side = sim_work_is(shown, "open") && sim_work_is_askers(shown) != reply->is_askers;
        if (is_other_side || !json_object_get(shown, "work")) {
            people |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return people;
}

static void arrival_judge(const struct sim_views *views, const struct sim_post *post, const json_t *own)
{
    const struct sim_post *page = post->page;
    uint32_t writer = sim_person_bit(post->writer);
    uint32_t holders = sim_views_readers(views, post) & ~writer;
    uint32_t steady = sim_views_steady(views, page);
    uint32_t owed = (sim_person_bit(post->to) | sim_person_bit(page->writer)) & steady & ~writer;
    bool is_reachable = (page->named & ~steady) == 0;

    sim_count(&sent);
    if (sim_status_is(own, "sending")) {
        sim_verdict_breach(&sent, post, "%s still reads \"Sending\"", post->writer);
    }
    for (size_t i = 0; post->is_withdrawn && i < views->count; i++) {
        const json_t *shown = sim_screen_post(views->of[i].found, post);
        if (json_object_get(shown, "recalled") && sim_status_is(shown, "undelivered")) {
            sim_verdict_breach(&undelivered, post, "it is withdrawn, and %s reads \"Not delivered\"",
                views->of[i].phone->name);
        }
    }
    if (sim_status_is(own, "undelivered")) {
        sim_count(&undelivered);
        uint32_t readers = sim_person_bit(post->to);
        if (post->kind == SIM_POST_REPLY && !post->is_withdrawn) { /* A recall ends a delivery. */
            readers = reply_readers(views, post);
        }
        if (holders & readers) {
            sim_verdict_unless_stranger(&undelivered, post,
                sim_text("%s reads \"%s\", but it has arrived", post->writer, sim_status_text(own)));
        }
        return;
    }
    if (sim_post_is_void(post)) {
        return;
    }
    /* A page to one's own role reaches nobody if it is closed before its first step. */
    bool claims_reader = !sim_status_is(own, "unanswered") && !sim_status_is(own, "closed");
    if (owed || (is_reachable && post == page && (page->named & ~writer) && claims_reader)) {
        sim_count(&arrived);
        bool is_missing = (owed & ~holders) || !holders;
        if (is_missing && is_only_noticed(views, owed)) {
            sim_verdict_hazard(&text_lost, post);
        } else if (is_missing) {
            sim_verdict_breach(
                &arrived, post, "somebody lacks it, and %s reads \"%s\"", post->writer, sim_status_text(own));
        }
    }
    if (is_reachable && (sim_status_is(own, "delivered") || sim_status_is(own, "read"))) {
        sim_count(&delivered);
        if (!holders || (sim_status_is(own, "read") && !post->openers)) {
            sim_verdict_breach(&delivered, post, "%s reads \"%s\"", post->writer, sim_status_text(own));
        }
    }
}

static void forward_judge(const struct sim_views *views, const struct sim_post *forward, const json_t *own)
{
    const struct sim_post *page = views->page;
    uint32_t reader = sim_person_bit(forward->to) & sim_views_steady(views, page);
    uint32_t writer = sim_person_bit(forward->writer);
    if (!reader || sim_post_is_void(forward)) {
        return;
    }
    sim_count(&whole);
    if (sim_status_is(own, "undelivered")) {
        if (!(page->named_twice & reader) && sim_views_post(views, reader, page)) {
            sim_verdict_breach(&whole, forward, "it has failed, and its reader has the page");
        }
        return;
    }
    unsigned age = 0;
    for (const struct sim_post *post = page; post != forward && age < 64; post = sim_post_next(post)) {
        if (post->page != page) {
            continue;
        }
        bool was_had =
            post == page || (forward->follows >> age & 1U) || sim_person_bit(post->writer) == writer;
        const json_t *shown = sim_views_post(views, writer, post);
        bool is_passable = (sim_views_readers(views, post) & writer) && !sim_status_is(shown, "undelivered");
        if (was_had && is_passable && !post->is_withdrawn && !(sim_views_readers(views, post) & reader)) {
            sim_verdict_breach(&whole, forward, "its reader lacks the text of [%s]", post->label);
        }
        age++;
    }
}

static void link_judge(const struct sim_views *views, const struct sim_post *reply, const json_t *own)
{
    const struct sim_post *page = views->page;
    uint32_t at_work =
        (page->takers | page->forwarded | sim_members(page->to)) & sim_views_steady(views, page);
    if (sim_post_stays_in_group(page) || sim_post_is_void(reply) || sim_status_is(own, "undelivered")) {
        return;
    }
    for (size_t i = 0; i < views->count; i++) {
        const json_t *shown = json_object_get(views->of[i].found, "page");
        bool is_open = wp_json_true(json_object_get(shown, "work"), "open");
        if (is_open && !sim_status_is(shown, "withdrawn") &&
            (at_work & sim_person_bit(views->of[i].phone->user))) {
            sim_count(&linked);
            if (!sim_screen_post(views->of[i].found, reply)) {
                char text[100];
                (void)snprintf(
                    text, sizeof text, "%s has the page open without it", views->of[i].phone->name);
                sim_verdict_unless_stranger(&linked, reply, text);
            }
        }
    }
}

static void withdrawal_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    for (size_t i = 0; i < views->count; i++) {
        const json_t *shown = json_object_get(views->of[i].found, "page");
        uint32_t person = sim_person_bit(views->of[i].phone->user);
        if (!shown || !(page->dropped & person & ~page->actors)) {
            continue;
        }
        sim_count(&withdrawn);
        if (sim_work_is(shown, "open") && !sim_status_is(shown, "withdrawn") && !sim_post_is_void(page)) {
            sim_verdict_breach(
                &withdrawn, page, "%s still reads \"%s\"", views->of[i].phone->name, sim_status_text(shown));
        }
    }
}

static void role_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    uint32_t holder = sim_members(page->to) & sim_views_steady(views, page) & ~sim_person_bit(page->writer);
    /* Somebody who signs out may choose to discard what she has not sent. */
    bool was_sent = page->is_from_system || (sim_person_bit(page->writer) & sim_views_steady(views, page));
    bool is_finished = page->is_from_system && page->openers;
    bool is_untouched = was_sent && !is_finished && !page->actors && !sim_post_is_void(page);
    if (page->to[0] == '%' && __builtin_popcount(sim_members(page->to)) == 1 && holder && is_untouched &&
        !page->was_vacant) {
        sim_count(&followed);
        if (!sim_views_post(views, holder, page) && is_only_noticed(views, holder)) {
            sim_verdict_hazard(&text_lost, page);
        } else if (!sim_views_post(views, holder, page)) {
            sim_verdict_breach(&followed, page, "the holder of %s does not have it", page->to);
        }
    }
}

/* Compares the places of two replies on all phones that show both. */
static void order_judge(const struct sim_views *views, const struct sim_post *earlier,
    const struct sim_post *later, bool was_read)
{
    unsigned before = 0;
    unsigned after = 0;
    for (size_t i = 0; i < views->count; i++) {
        int first = sim_screen_place(views->of[i].found, earlier);
        int second = sim_screen_place(views->of[i].found, later);
        before += first >= 0 && second > first;
        after += second >= 0 && first > second;
    }
    if (before + after > 1) {
        sim_count(&ordered);
    }
    if (before > 0 && after > 0) {
        sim_verdict_breach(&ordered, later, "phones disagree whether it follows [%s]", earlier->label);
    } else if (after > 0 && was_read) {
        sim_verdict_breach(&placed, later, "it stands above [%s], which its writer had read", earlier->label);
    }
}

static void thread_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    for (size_t i = 0; i < views->count; i++) {
        const json_t *replies = json_object_get(views->of[i].found, "replies");
        for (size_t k = 0; k < json_array_size(replies); k++) {
            const struct sim_post *post = sim_post_of(json_array_get(replies, k));
            sim_count(&placed);
            if (post && post->page != page) {
                sim_verdict_breach(
                    &placed, post, "%s shows it under [%s]", views->of[i].phone->name, page->label);
            }
        }
    }
    unsigned age = 0;
    for (const struct sim_post *earlier = page; earlier && age < 64; earlier = sim_post_next(earlier)) {
        for (const struct sim_post *later = earlier;
            earlier->page == page && (later = sim_post_next(later));) {
            if (later->page == page) {
                order_judge(views, earlier, later, (later->follows >> age & 1U) != 0);
            }
        }
        age += earlier->page == page;
    }
}

static void correction_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    const struct sim_post *latest = page->correction;
    while (latest->correction) {
        latest = latest->correction;
    }
    uint32_t readers = sim_views_readers(views, page);
    if (!readers || latest->is_withdrawn || !latest->id[0]) {
        return;
    }
    struct sim_views later;
    sim_views_fill(&later, latest);
    uint32_t lacking = readers & ~sim_views_readers(&later, latest);
    bool have_notices = is_only_noticed(&later, lacking);
    sim_views_free(&later);
    const json_t *shown = sim_views_post(views, lacking, page);
    bool stays_open =
        sim_faults_count() > 0 && wp_json_is(shown, "lane", "stat") && !json_object_get(shown, "withdrawn");
    sim_count(&corrected);
    if (lacking && have_notices) {
        sim_verdict_hazard(&text_lost, page);
    } else if (lacking && stays_open) {
        sim_verdict_hazard(&stat_stays_open, page);
    } else if (lacking) {
        sim_verdict_breach(&corrected, page, "one of its readers lacks [%s]", latest->label);
    }
}

static void receipt_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    if (!page->is_from_system) {
        return;
    }
    sim_count(&receipted);
    const json_t *receipts = sim_system_receipts(page->writer, page->id);
    uint32_t people = 0;
    for (size_t i = 0; i < json_array_size(receipts); i++) {
        const char *name = json_string_value(json_array_get(receipts, i));
        if (people & sim_person_bit(name)) {
            sim_verdict_breach(&receipted, page, "%s has two final receipts of %s", page->writer, name);
        }
        people |= sim_person_bit(name);
    }
    uint32_t owed = sim_views_readers(views, page) & sim_members(page->to);
    if (page->to[0] == '%' ? owed && !receipts : (owed & ~people & ~page->forwarded) != 0) {
        sim_verdict_breach(&receipted, page, "%s lacks a final receipt", page->writer);
    }
}

static void page_judge(const struct sim_views *views, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
        if (post->page != page) {
            continue;
        }
        const json_t *own = sim_views_post(views, sim_person_bit(post->writer), post);
        if (own || (post->is_from_system && post->id[0])) {
            arrival_judge(views, post, own);
        } else if (post->id[0] && (sim_person_bit(post->writer) & sim_views_steady(views, post)) &&
                   !sim_post_is_void(post)) {
            sim_verdict_breach(&arrived, post, "the phone of %s has lost it", post->writer);
        }
        if (own && post->kind == SIM_POST_REPLY) {
            link_judge(views, post, own);
        }
        if (own && post->kind == SIM_POST_FORWARD) {
            forward_judge(views, post, own);
        }
    }
    sim_five_rules_judge(views, deadlines_passed);
    sim_headings_judge(views, deadlines_passed);
    thread_judge(views);
    role_judge(views);
    if (deadlines_passed) {
        receipt_judge(views);
    }
    withdrawal_judge(views);
    if (page->correction) {
        correction_judge(views);
    }
}

void sim_review_judge(bool deadlines_passed)
{
    for (const struct sim_post *page = sim_post_next(NULL); page && !sim_breach_text()[0];
        page = sim_post_next(page)) {
        if (page->page == page && page->id[0]) {
            struct sim_views views;
            sim_views_fill(&views, page);
            page_judge(&views, deadlines_passed);
            if (sim_breach_text()[0]) {
                sim_views_print(&views);
            }
            sim_views_free(&views);
        }
    }
}
