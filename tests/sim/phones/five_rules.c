/* These checks do not call proto/page, and do not know in which order the home got the acts. Each therefore
 * demands only what follows in every order. For example, if nobody who may be an answerer has opened Ana's
 * Urgent text, and no asker has ended the page, then an asker reads "call". */
#include "tests/sim/phones/five_rules.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "proto/address.h"
#include "tests/sim/cluster.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/world.h"

SIM_CHECK(listed, "S-listed", "unfinished work is on an answerer's list, or has come back to an asker");
SIM_CHECK(
    unseen, "S-unseen", "a text that the other side has not opened keeps the page on both sides' lists");
SIM_CHECK(urgent_text, "S-urgent-text", "an Urgent text that the other side has not opened says \"call\"");
SIM_CHECK(glanced, "S-glance", "an asker's Urgent text that is opened, but not answered, says \"call\"");
SIM_CHECK(tracked, "S-tracked", "no page of level 7 reads \"No longer tracked\"");
SIM_CHECK(relieved, "S-relieved", "a forwarder keeps the page until somebody else has it");
SIM_CHECK(returned, "S-returned", "a forward that nobody answers returns to its forwarder, on every device");
SIM_CHECK(page_deadline, "S-deadline", "the sender of an urgent page that nobody has is told to call");
SIM_CHECK(
    climbed, "S-climbs", "an urgent page that nobody has taken by its deadline is with the first cover");
SIM_CHECK(taken, "S-taken", "\"Taken by\" names somebody who has taken it");
SIM_CHECK(waiting, "S-waiting", "\"Waiting for\" names somebody who has it open, and has not taken it");
SIM_CHECK(warned, "S-warning", "\"Not seen\", \"can't take it\" and \"has not taken over\" are true");
SIM_CHECK(agreed, "S-agree", "the phones of a page's people agree whether it waits, is taken or is over");

SIM_HAZARD(own_reader, "H-writer-becomes-reader",
    "an asker is asked to answer, and her own Urgent text then counts as seen");
SIM_HAZARD(opened_early, "H-group-text-opened-early",
    "a group's text that is opened before its act arrives stays \"Not seen\"");

/* Somebody who is removed from a group gets no further status. */
static bool has_left(const struct sim_post *page, const struct sim_phone *phone)
{
    return (page->removed & sim_person_bit(phone->user)) != 0;
}

/* Whether all these people have had one phone since the page was written. */
static bool are_steady(const struct sim_views *views, uint32_t people)
{
    return (people & ~sim_views_steady(views, views->page)) == 0;
}

static const json_t *page_of(const struct sim_views *views, size_t index)
{
    return json_object_get(views->of[index].found, "page");
}

/* Who has written a text that the other side has to see. */
static uint32_t writers_of(const struct sim_post *page)
{
    uint32_t people = 0;
    for (const struct sim_post *post = page; post; post = sim_post_next(post)) {
        if (post->page == page && post->weight != SIM_TEXT_ASIDE) {
            people |= sim_person_bit(post->writer);
        }
    }
    return people;
}

/* Rule 1. */
static void work_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    bool is_finished_by_opening = page->is_from_system && strcmp(page->lane, "stat") != 0 && page->openers;
    bool has_arrived = (sim_views_readers(views, page) & page->answerers) != 0;
    if (page->finishers || is_finished_by_opening || !has_arrived || !are_steady(views, page->named) ||
        (page->is_from_system && page->decliners)) {
        return;
    }
    sim_count(&listed);
    uint32_t listing = sim_views_listing(views);
    uint32_t told = sim_views_reading(views, "can't take it") | sim_views_reading(views, "call");
    if (!(listing & page->answerers) && !(told & page->askers)) {
        sim_verdict_breach(&listed, page, "nobody has finished it, and no answerer has it listed");
    } else if (!page->is_from_system && !(listing & page->askers)) {
        sim_verdict_breach(&listed, page, "nobody has finished it, and no asker has it listed");
    }
}

/* Whose opening may make the text seen. While a taker has the page, nobody else's does. */
static uint32_t readers_of(const struct sim_post *text)
{
    const struct sim_post *page = text->page;
    if (!text->is_askers) {
        return page->askers;
    }
    bool has_taker = text->awaited && !(text->awaited & (page->finishers | page->askers));
    if (has_taker && !(page->finishers & page->answerers) && !(page->finishers & page->askers)) {
        return page->answerers & (page->takers | writers_of(page));
    }
    return page->answerers;
}

/* Whether an asker has handed over to the answerer who has the page, who then has nobody to wait for. */
static bool has_both_parts(const struct sim_post *page, uint32_t person)
{
    for (const struct sim_post *post = page; post; post = sim_post_next(post)) {
        if (post->page == page && post->kind == SIM_POST_FORWARD && post->is_askers && post->is_own_part &&
            !post->is_withdrawn && sim_person_bit(post->to) == person) {
            return (page->takers & person) != 0;
        }
    }
    return false;
}

/* Rule 2. */
static void text_judge(const struct sim_views *views, const struct sim_post *text, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    uint32_t writer = sim_person_bit(text->writer);
    uint32_t own_side = writer | (text->is_askers ? page->askers : page->answerers);
    bool may_change_sides = (writer & page->askers & page->answerers) != 0;
    /* A system's page may have nobody on the asking side. */
    bool may_lack_reader = page->is_from_system && !text->is_askers;
    if ((text->openers & readers_of(text)) || page->enders || may_lack_reader ||
        (may_change_sides && text->openers) || !are_steady(views, own_side & (page->actors | writer))) {
        return;
    }
    uint32_t listing = sim_views_listing(views);
    bool is_hidden = (page->finishers & ~page->takers & ~page->askers) != 0;
    sim_count(&unseen);
    if (!(listing & own_side) && !is_hidden) {
        sim_verdict_breach(&unseen, text, "it is not seen, and nobody on its side has the page listed");
    } else if (!text->is_askers && are_steady(views, page->askers) && !(listing & page->askers)) {
        sim_verdict_breach(&unseen, text, "it is not seen, and no asker has the page listed");
    }
    if (text->weight != SIM_TEXT_URGENT || !deadlines_passed ||
        (!text->is_askers && has_both_parts(page, writer))) {
        return;
    }
    sim_count(&urgent_text);
    if (sim_views_reading(views, "call") & own_side) {
        return;
    }
    if (text->is_askers && may_change_sides) {
        sim_verdict_hazard(&own_reader, text);
    } else {
        sim_verdict_breach(&urgent_text, text, "it is not seen, and nobody on its side reads \"call\"");
    }
}

/* An open STAT's Take says nothing of texts, and so answers them all. */
static void question_judge(const struct sim_views *views, const struct sim_post *text)
{
    const struct sim_post *page = views->page;
    bool may_be_answered = text->has_response || (strcmp(page->lane, "stat") == 0 && !text->awaited);
    if (!page->has_level_7 || !text->is_askers || text->weight != SIM_TEXT_URGENT || !text->openers ||
        may_be_answered || page->enders || page->decliners || (page->askers & page->answerers) ||
        !are_steady(views, page->named)) {
        return;
    }
    sim_count(&glanced);
    if (!(sim_views_reading(views, "call") & page->askers)) {
        sim_verdict_breach(&glanced, text, "it has no answer, and no asker reads \"call\"");
    }
}

/* Who has said Can't, or was to get the part of somebody who has. Such a forward lapses with that part. */
static uint32_t lapsed_of(const struct sim_post *page)
{
    uint32_t people = page->decliners;
    for (const struct sim_post *post = page; post; post = sim_post_next(post)) {
        if (post->page == page && post->kind == SIM_POST_FORWARD && post->is_own_part &&
            (sim_person_bit(post->writer) & people)) {
            people |= sim_person_bit(post->to) & ~page->takers;
        }
    }
    return people;
}

/* Rule 3. */
static void forward_judge(
    const struct sim_views *views, const struct sim_post *forward, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    uint32_t writer = sim_person_bit(forward->writer);
    uint32_t others = (page->takers | (writers_of(page) & page->forwarded)) & ~writer;
    bool may_have_ended = others || page->finishers || (lapsed_of(page) & writer);
    bool may_follow_role = page->to[0] == '%' && !forward->is_askers && !(sim_members(page->to) & writer);
    if (may_have_ended || may_follow_role || !are_steady(views, writer)) {
        return;
    }
    sim_count(&relieved);
    if (!(sim_views_listing(views) & writer)) {
        sim_verdict_unless_stranger(&relieved, forward,
            sim_text("nobody else has the page, and it is off the list of %s", forward->writer));
    }
    uint32_t reader = sim_person_bit(forward->to);
    bool is_addition = !forward->is_own_part && (page->askers & reader);
    if (!deadlines_passed || strcmp(page->lane, "urgent") != 0 || (page->actors & reader) || is_addition ||
        (forward->is_hand_over && page->takers) || page->forwarded != reader ||
        (page->named_twice & reader)) {
        return;
    }
    for (size_t i = 0; i < views->count; i++) {
        const struct sim_phone *phone = views->of[i].phone;
        /* An urgent report that replaces an open STAT is a STAT, whose forward ends with any Take. */
        if (sim_person_bit(phone->user) == writer && !sim_work_is(page_of(views, i), "settled") &&
            !(wp_json_is(page_of(views, i), "lane", "stat") && (page->takers & writer))) {
            sim_count(&returned);
            if (!sim_status_is(page_of(views, i), "unanswered")) {
                sim_verdict_unless_stranger(&returned, forward,
                    sim_text(
                        "%s is not told, and reads \"%s\"", phone->name, sim_status_text(page_of(views, i))));
            }
        }
    }
}

/* Rule 5. Without the policy, opening the page is enough. */
static void deadline_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    uint32_t writer = sim_person_bit(page->writer);
    uint32_t steady = sim_views_steady(views, page);
    bool is_had =
        (page->takers & page->answerers) || (!sim_post_climbs(page) && (page->openers & page->answerers));
    if (strcmp(page->lane, "urgent") != 0 || is_had || page->enders || page->is_announcement ||
        sim_post_stays_in_group(page) || !(steady & writer)) {
        return;
    }
    uint32_t told = sim_views_reading(views, "call") | sim_views_reading(views, "can't take it") |
                    sim_views_reading(views, "Not delivered");
    if (are_steady(views, page->askers)) {
        sim_count(&page_deadline);
        if (!(told & page->askers)) {
            sim_verdict_breach(&page_deadline, page, "no answerer has it, and no asker is told");
        }
    }
    uint32_t readers = sim_views_readers(views, page);
    uint32_t covers = sim_first_cover(page->to) & steady & ~writer & ~page->actors;
    if (sim_post_climbs(page) && covers && (readers & sim_members(page->to) & ~writer)) {
        sim_count(&climbed);
        if (covers & ~readers) {
            sim_verdict_breach(&climbed, page, "nobody has taken it, and the cover of %s lacks it", page->to);
        }
    }
}

/* Whether the post can be what the person is said not to have seen. With `is_late`, it must have a deadline.
 */
static bool is_owed(const struct sim_views *views, const struct sim_post *post, uint32_t person, bool is_late)
{
    /* A phone that loses power can forget an opening, and then shows the text as unread again. */
    bool is_new = wp_json_is(sim_views_post(views, person, post), "state", "new");
    bool is_unopened = is_new || !(post->openers & person);
    if (post->kind == SIM_POST_HEADING) {
        return is_unopened;
    }
    if (post->is_withdrawn && post->openers && post->weight != SIM_TEXT_ASIDE && !post->is_askers) {
        return is_new || !(post->recall_openers & person);
    }
    if (post->weight == SIM_TEXT_URGENT) {
        return is_unopened || (post->is_askers && !(post->responders & person));
    }
    return is_unopened && post->weight == SIM_TEXT_NORMAL && !is_late;
}

static bool owes_text(const struct sim_views *views, uint32_t person, bool is_late)
{
    for (const struct sim_post *post = views->page; post; post = sim_post_next(post)) {
        if (post->page == views->page && sim_person_bit(post->writer) != person &&
            is_owed(views, post, person, is_late)) {
            return true;
        }
    }
    return false;
}

static void warning_judge(const struct sim_views *views, const struct sim_phone *phone, const json_t *shown)
{
    const struct sim_post *page = views->page;
    const json_t *not_seen = json_object_get(json_object_get(shown, "work"), "not_seen");
    uint32_t reader = sim_person_bit(wp_json_text(json_object_get(not_seen, "by"), "chat"));
    uint32_t person = sim_person_bit(wp_json_text(json_object_get(shown, "status"), "name"));
    bool is_true = true;
    if (reader && are_steady(views, reader)) {
        sim_count(&warned);
        is_true = owes_text(views, reader, wp_json_true(not_seen, "late"));
        if (!is_true && sim_post_stays_in_group(page)) {
            sim_verdict_hazard(&opened_early, page);
            is_true = true;
        }
    }
    if (person && sim_status_says(shown, "can't take it")) {
        sim_count(&warned);
        is_true = is_true && (person & (page->decliners | page->forwarded));
    }
    if (person && sim_status_says(shown, "has not taken over")) {
        sim_count(&warned);
        is_true = is_true && (person & page->forwarded) &&
                  !sim_status_says(sim_views_post(views, person, page), "Taken by you");
    }
    if (!is_true) {
        sim_verdict_breach(&warned, page, "%s reads \"%s\" (%s)", phone->name, sim_status_text(shown),
            wp_json_text(json_object_get(shown, "status"), "note"));
    }
}

static void headline_judge(const struct sim_views *views, const struct sim_phone *phone, const json_t *shown)
{
    const struct sim_post *page = views->page;
    const char *name = wp_json_text(json_object_get(shown, "status"), "name");
    uint32_t person = sim_person_bit(name);
    if (sim_status_is(shown, "taken")) {
        sim_count(&taken);
        uint32_t named = sim_status_people(shown, phone);
        if (!named || (named & ~page->takers)) {
            sim_verdict_breach(&taken, page, "%s reads \"%s\"", phone->name, sim_status_text(shown));
        }
    }
    if (sim_status_says(shown, "Waiting for") && sim_work_is_askers(shown) && sim_work_is(shown, "open") &&
        person && are_steady(views, person)) {
        const json_t *theirs = sim_views_post(views, person, page);
        sim_count(&waiting);
        if (!sim_work_is(theirs, "open") || sim_status_says(theirs, "Taken by you")) {
            sim_verdict_breach(&waiting, page, "%s reads \"%s\", but %s reads \"%s\"%s", phone->name,
                sim_status_text(shown), name, sim_status_text(theirs),
                sim_work_is(theirs, "open") ? "" : ", off the list");
        }
    }
}

/* A warning, or a forward that is late, takes the place of the headline only for those whom it concerns. */
static void agreement_judge(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    uint32_t people = (sim_person_bit(page->writer) | page->actors | page->forwarded) & ~page->dropped;
    if (page->is_from_system) { /* The reader of an earlier version then finishes a copy of their own. */
        people &= ~page->unforwarded;
    }
    size_t first = views->count;
    for (size_t i = 0; i < views->count; i++) {
        const struct sim_phone *phone = views->of[i].phone;
        const json_t *shown = page_of(views, i);
        bool has_headline = sim_status_is(shown, "waiting") || sim_status_is(shown, "taken") ||
                            sim_status_is(shown, "done") || sim_status_is(shown, "closed");
        bool is_offered = (page->forwarded & sim_person_bit(phone->user)) && sim_screen_offers(shown, "cant");
        bool is_warning = sim_status_says(shown, "has not seen the correction");
        if (!has_headline || is_warning || is_offered || !(people & sim_person_bit(phone->user)) ||
            has_left(page, phone) || phone->created_us > page->written_us) {
            continue;
        }
        if (first == views->count) {
            first = i;
            continue;
        }
        sim_count(&agreed);
        if (!sim_status_is(page_of(views, first), wp_json_text(json_object_get(shown, "status"), "code"))) {
            sim_verdict_breach(&agreed, page, "%s reads \"%s\", and %s \"%s\"", views->of[first].phone->name,
                sim_status_text(page_of(views, first)), phone->name, sim_status_text(shown));
        }
    }
}

void sim_five_rules_judge(const struct sim_views *views, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    bool is_page = false;
    for (size_t i = 0; i < views->count; i++) {
        is_page = is_page || json_object_get(page_of(views, i), "work");
        headline_judge(views, views->of[i].phone, page_of(views, i));
        if (sim_cluster.epoch != 0 && sim_work_is(page_of(views, i), "untracked")) {
            return; /* A restore has taken its home. */
        }
        if (deadlines_passed && page->has_level_7 && is_page) {
            sim_count(&tracked);
            if (sim_work_is(page_of(views, i), "untracked") &&
                !sim_status_is(page_of(views, i), "undelivered")) {
                sim_verdict_breach(&tracked, page, "%s no longer tracks it", views->of[i].phone->name);
            }
        }
    }
    if (!is_page || sim_post_is_void(page)) {
        return;
    }
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].phone->created_us < page->written_us && !has_left(page, views->of[i].phone)) {
            warning_judge(views, views->of[i].phone, page_of(views, i));
        }
    }
    agreement_judge(views);
    if (deadlines_passed) {
        work_judge(views);
        deadline_judge(views);
    }
    for (const struct sim_post *post = sim_post_next(page); post; post = sim_post_next(post)) {
        const json_t *own =
            post->page == page ? sim_views_post(views, sim_person_bit(post->writer), post) : NULL;
        if (!own || post->is_withdrawn || sim_status_is(own, "undelivered")) {
            continue;
        }
        if (post->kind == SIM_POST_FORWARD) {
            forward_judge(views, post, deadlines_passed);
        } else if (post->weight != SIM_TEXT_ASIDE) {
            text_judge(views, post, deadlines_passed);
        }
        if (deadlines_passed) {
            question_judge(views, post);
        }
    }
}
