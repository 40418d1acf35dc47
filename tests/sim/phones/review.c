#include "tests/sim/phones/review.h"

#include <string.h>

#include "base/json.h"
#include "tests/sim/faults.h"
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
SIM_CHECK(taken, "S-taken", "\"Taken by\" names somebody who has taken it");
SIM_CHECK(waiting, "S-waiting", "\"Waiting for\" names somebody who has it open, and has not taken it");
SIM_CHECK(page_deadline, "S-deadline", "the sender of an urgent page that nobody opens is told to call");
SIM_CHECK(
    follow_up_deadline, "S-follow-up", "the writer of a follow-up that no answerer opens is told to call");
SIM_CHECK(placed, "S-place", "a reply stands under its own page, and below what its writer had read");
SIM_CHECK(ordered, "S-order", "all phones show a page's replies in one order");
SIM_CHECK(linked, "S-linked", "whoever has a page has each of its replies, or a notice of it");
SIM_CHECK(followed, "S-follows", "an unopened page is with the present holder of its role");
SIM_CHECK(
    climbed, "S-climbs", "an urgent page that nobody has taken by its deadline is with the first cover");
SIM_CHECK(returned, "S-returned", "a forward that nobody answers returns to its forwarder");
SIM_CHECK(withdrawn, "S-withdrawn", "the reader of a withdrawn forward is no longer asked");
SIM_CHECK(corrected, "S-corrected", "whoever has a page that was corrected has the correction");

SIM_HAZARD(
    correction_crosses, "H-correction-crosses-forward", "a forward's reader lacks the page's correction");
SIM_HAZARD(wrong_opener, "H-follow-up-opened-by-added",
    "a colleague whom the sender has only added ends a follow-up's deadline");
SIM_HAZARD(
    false_undelivered, "H-forward-not-delivered", "a forward that has arrived reads \"Not delivered\"");
SIM_HAZARD(closed_follow_up, "H-follow-up-on-closed-page",
    "a follow-up to a page that was closed untaken has no deadline");
SIM_HAZARD(
    overtaken_forward, "H-answer-overtakes-forward", "an answer that overtakes its forward is forgotten");
SIM_HAZARD(added_answers, "H-added-answers-page",
    "the Take or Done of an added colleague who may hold the role counts as the role's answer");

static bool is_overtaken(const struct sim_post *forward)
{
    return forward->is_overtaken;
}
SIM_HAZARD(text_lost, "H-result-without-text",
    "a system's page that is sent while a router fails arrives as a notice");
SIM_HAZARD(
    one_device_told, "H-return-on-one-device", "a forward returns only on the device that has sent it");
SIM_HAZARD(withdrawal_lost, "H-withdrawn-forward-stays",
    "a forward that is cut off and withdrawn stays open at its reader");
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

static bool is_void(const struct sim_post *post)
{
    return post->is_withdrawn || post->page->is_withdrawn || post->page->correction;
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
        uint32_t reader = sim_person_bit(post->to);
        if (post->kind == SIM_POST_FORWARD && (sim_views_readers(views, page) & reader)) {
            sim_verdict_hazard(&false_undelivered, post);
        } else if (holders & reader) {
            sim_verdict_breach(&undelivered, post, "%s reads \"%s\", but it has arrived", post->writer,
                sim_status_text(own));
        }
        return;
    }
    if (is_void(post)) {
        return;
    }
    if (owed ||
        (is_reachable && post == page && (page->named & ~writer) && !sim_status_is(own, "unanswered"))) {
        sim_count(&arrived);
        bool is_missing = (owed & ~holders) || !holders;
        if (is_missing && is_only_noticed(views, owed)) {
            sim_verdict_hazard(&text_lost, post);
        } else if (is_missing &&
                   !(post->page->second_id[0] && sim_verdict_missing_is_known(post, owed & ~holders))) {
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

static void responsibility_judge(
    const struct sim_views *views, const struct sim_phone *phone, const json_t *message)
{
    const struct sim_post *page = views->page;
    const char *name = wp_json_text(json_object_get(message, "status"), "name");
    uint32_t person = sim_person_bit(name);
    if (sim_status_is(message, "taken")) {
        sim_count(&taken);
        if (!(page->takers & (person ? person : sim_person_bit(phone->user)))) {
            sim_verdict_breach(&taken, page, "%s reads \"%s\"", phone->name, sim_status_text(message));
        }
    }
    if (sim_status_is(message, "waiting") && wp_json_true(message, "mine") &&
        phone->created_us < page->written_us && (person & sim_views_steady(views, page))) {
        const json_t *theirs = sim_views_post(views, person, page);
        sim_count(&waiting);
        bool is_true =
            wp_json_true(json_object_get(theirs, "work"), "open") && !sim_status_is(theirs, "taken");
        if (!is_true && sim_forward_find(page, is_overtaken)) {
            sim_verdict_hazard(&overtaken_forward, page);
        } else if (!is_true) {
            sim_verdict_breach(&waiting, page, "%s reads \"%s\", but %s reads \"%s\"%s", phone->name,
                sim_status_text(message), name, sim_status_text(theirs),
                wp_json_true(json_object_get(theirs, "work"), "open") ? "" : ", off the list");
        }
    }
}

/* `own` is the page on its sender's phone. */
static void deadline_judge(const struct sim_post *post, const json_t *own)
{
    const struct sim_post *page = post->page;
    bool is_senders = strcmp(post->writer, page->writer) == 0 && post->kind != SIM_POST_FORWARD;
    bool is_followed = json_object_get(own, "work") && !json_object_get(own, "group");
    uint32_t answerers = ~page->added | sim_members(page->to);
    for (const struct sim_post *other = page; other; other = sim_post_next(other)) {
        if (other->page == page && other->is_to_named) {
            answerers |= sim_person_bit(other->to);
        }
    }
    if (!is_senders || !is_followed || strcmp(post->lane, "urgent") != 0 || is_void(post) ||
        page->ended_us > post->written_us || (post->openers & answerers)) {
        return;
    }
    const struct sim_counter *check = post == page ? &page_deadline : &follow_up_deadline;
    sim_count(check);
    if (sim_status_is(own, "unanswered") || sim_status_is(own, "undelivered")) {
        return;
    }
    bool reads_answered = sim_status_is(own, "done") || sim_status_is(own, "taken");
    if (reads_answered && page->to[0] == '%' && page->takers && !(page->takers & answerers)) {
        sim_verdict_hazard(&added_answers, post);
    } else if (post != page && post->openers) {
        sim_verdict_hazard(&wrong_opener, post);
    } else if (post != page && page->ended_us && (sim_status_is(own, "closed") || page->forwarded)) {
        sim_verdict_hazard(&closed_follow_up, post);
    } else if (sim_forward_find(page, is_overtaken)) {
        sim_verdict_hazard(&overtaken_forward, post);
    } else {
        sim_verdict_breach(check, post, "no answerer has opened it, and %s reads \"%s\"", post->writer,
            sim_status_text(own));
    }
}

static void return_judge(const struct sim_views *views, const struct sim_post *forward, const json_t *own)
{
    const json_t *page_shown = sim_views_post(views, sim_person_bit(forward->writer), views->page);
    const struct sim_post *page = forward->page;
    bool is_sole = page->forwarded == sim_person_bit(forward->to);
    if (strcmp(page->lane, "urgent") != 0 || !is_sole || page->answerers || is_void(forward) ||
        sim_status_is(own, "undelivered") || json_object_get(page_shown, "group")) {
        return;
    }
    sim_count(&returned);
    unsigned told = 0;
    unsigned untold = 0;
    for (size_t i = 0; i < views->count; i++) {
        if (strcmp(views->of[i].phone->user, forward->writer) == 0 &&
            views->of[i].phone->created_us < page->written_us) {
            bool is_told = sim_status_is(json_object_get(views->of[i].found, "page"), "unanswered");
            told += is_told;
            untold += !is_told;
        }
    }
    if (told > 0 && untold > 0) {
        sim_verdict_hazard(&one_device_told, forward);
    } else if (untold > 0) {
        sim_verdict_breach(&returned, forward, "%s is not told, and reads \"%s\"", forward->writer,
            sim_status_text(page_shown));
    }
}

static void link_judge(const struct sim_views *views, const struct sim_post *reply, const json_t *own)
{
    const struct sim_post *page = views->page;
    uint32_t at_work =
        (page->takers | page->forwarded | sim_members(page->to)) & sim_views_steady(views, page);
    bool has_links = strncmp(page->to, "#group-", strlen("#group-")) != 0;
    if (!has_links || is_void(reply) || sim_status_is(own, "undelivered")) {
        return;
    }
    for (size_t i = 0; i < views->count; i++) {
        const json_t *shown = json_object_get(views->of[i].found, "page");
        bool is_open = wp_json_true(json_object_get(shown, "work"), "open");
        if (is_open && !sim_status_is(shown, "withdrawn") &&
            (at_work & sim_person_bit(views->of[i].phone->user))) {
            sim_count(&linked);
            if (!sim_screen_post(views->of[i].found, reply) &&
                !sim_verdict_missing_is_known(reply, sim_person_bit(views->of[i].phone->user))) {
                sim_verdict_breach(
                    &linked, reply, "%s has the page open without it", views->of[i].phone->name);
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
        if (!shown || !(page->dropped & person & ~page->answerers)) {
            continue;
        }
        sim_count(&withdrawn);
        if (sim_status_is(shown, "waiting") && sim_forward_find(page, sim_forward_is_interrupted)) {
            sim_verdict_hazard(&withdrawal_lost, page);
        } else if (sim_status_is(shown, "waiting")) {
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
    bool is_untouched = was_sent && !page->openers && !page->answerers && !is_void(page) && !page->ended_us;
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

static void climb_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    uint32_t steady = sim_views_steady(views, page), writer = sim_person_bit(page->writer);
    uint32_t covers = sim_first_cover(page->to) & steady & ~writer & ~page->answerers;
    bool has_arrived =
        (steady & writer) && (sim_views_readers(views, page) & sim_members(page->to) & ~writer);
    if (!sim_post_climbs(page) || !covers || !has_arrived || page->takers || page->ended_us ||
        is_void(page)) {
        return;
    }
    sim_count(&climbed);
    if (covers & ~sim_views_readers(views, page)) {
        sim_verdict_breach(&climbed, page, "nobody has taken it, and the cover of %s lacks it", page->to);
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
    if (!readers || latest->is_withdrawn) {
        return;
    }
    struct sim_views later;
    sim_views_fill(&later, latest);
    uint32_t lacking = readers & ~sim_views_readers(&later, latest);
    /* A colleague whom a person has added to their page is told whom to call instead. */
    for (uint32_t added = lacking & page->added; added; added &= added - 1) {
        const json_t *status = json_object_get(sim_views_post(views, added & -added, page), "status");
        if (!page->is_from_system && wp_json_is(status, "code", "corrected") &&
            json_object_get(status, "note")) {
            lacking &= ~(added & -added);
        }
    }
    bool have_notices = is_only_noticed(&later, lacking);
    sim_views_free(&later);
    uint32_t forwarded = 0;
    for (const struct sim_post *earlier = sim_post_origin(page); earlier; earlier = earlier->correction) {
        if (sim_forward_find(earlier, sim_forward_is_interrupted)) {
            forwarded |= earlier->forwarded;
        }
    }
    const json_t *shown = sim_views_post(views, lacking, page);
    bool stays_open =
        sim_faults_count() > 0 && wp_json_is(shown, "lane", "stat") && !json_object_get(shown, "withdrawn");
    sim_count(&corrected);
    if ((lacking & ~forwarded) && have_notices) {
        sim_verdict_hazard(&text_lost, page);
    } else if ((lacking & ~forwarded) && stays_open) {
        sim_verdict_hazard(&stat_stays_open, page);
    } else if (lacking & ~forwarded) {
        sim_verdict_breach(&corrected, page, "one of its readers lacks [%s]", latest->label);
    } else if (lacking) {
        sim_verdict_hazard(&correction_crosses, page);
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
                   !is_void(post)) {
            sim_verdict_breach(&arrived, post, "the phone of %s has lost it", post->writer);
        }
        if (own && post->kind == SIM_POST_REPLY) {
            link_judge(views, post, own);
        }
        if (own && deadlines_passed && post->kind == SIM_POST_FORWARD) {
            return_judge(views, post, own);
        } else if (own && deadlines_passed) {
            deadline_judge(post, sim_views_post(views, sim_person_bit(post->writer), page));
        }
    }
    for (size_t i = 0; i < views->count; i++) {
        responsibility_judge(views, views->of[i].phone, json_object_get(views->of[i].found, "page"));
    }
    thread_judge(views);
    role_judge(views);
    if (deadlines_passed) {
        climb_judge(views);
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
