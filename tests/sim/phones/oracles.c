/* Leaks and false alarms are judged as they happen. Statuses are judged at rest, because a phone that has not
 * caught up cannot know better. */
#include "tests/sim/phones/oracles.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/counters.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/world.h"

#define REST_ROUNDS_MAX 30U

SIM_CHECK(named, "S-named", "a text, or a notice of it, is only on the phones of people who were named");
SIM_CHECK(calm_status, "S-calm-status", "on a calm day, no status says \"call\"");
SIM_CHECK(calm_ring, "S-calm-ring", "on a calm day, a phone rings only for something that waits on it");
SIM_CHECK(button, "S-button", "a button that a page offers works");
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
SIM_CHECK(corrected, "S-corrected", "whoever has a page that was corrected has the correction");

SIM_HAZARD(
    correction_crosses, "H-correction-crosses-forward", "a forward's reader lacks the page's correction");
SIM_HAZARD(
    former_member, "H-button-of-former-member", "a group's page offers buttons to somebody who was removed");
SIM_HAZARD(wrong_opener, "H-follow-up-opened-by-added",
    "a colleague whom the sender has only added ends a follow-up's deadline");
SIM_HAZARD(
    false_undelivered, "H-forward-not-delivered", "a forward that has arrived reads \"Not delivered\"");

SIM_HAZARD(needless_resend, "H-forward-alarms-writer", "a forward makes a writer's phone ring with \"Message not delivered\"");
SIM_HAZARD(needless_copy, "H-copy-rings-taker", "after the Take of a forward, copies of texts that the taker has ring the phone");
SIM_HAZARD(closed_follow_up, "H-follow-up-on-closed-page", "a follow-up to a page that was closed untaken has no deadline");

SIM_HAZARD(forward_to_taker, "H-forward-to-taker", "a forward to somebody who has taken the page returns unanswered");
SIM_HAZARD(overtaken_forward, "H-answer-overtakes-forward", "an answer that overtakes its forward is forgotten");

static bool is_calm;
static const struct sim_post *subject;
static uint32_t rung; /* Whose phones have rung since they were last woken. */

/* What every person's phone shows of one page. */
struct views {
    const struct sim_post *page;
    struct {
        const struct sim_phone *phone;
        json_t *found; /* As from sim_screen_find. */
    } of[SIM_PHONES_MAX];
    size_t count;
};

static void subject_set(const struct sim_post *post)
{
    if (!sim_breach_text()[0]) {
        subject = sim_post_origin(post);
    }
}

__attribute__((format(printf, 3, 4))) static void breach(
    const struct sim_counter *check, const struct sim_post *post, const char *format, ...)
{
    char text[400];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    subject_set(post);
    sim_breach(check->name, "[%s] %s: %s", post->label[0] ? post->label : post->text, post->page->id, text);
}

static void hazard(const struct sim_counter *known, const struct sim_post *post)
{
    const struct sim_post *before = subject;
    subject_set(post);
    sim_count(known);
    if (!sim_breach_text()[0]) {
        subject = before;
    }
}

const struct sim_post *sim_oracles_subject(void)
{
    return subject;
}

static bool status_is(const json_t *message, const char *code)
{
    return wp_json_is(json_object_get(message, "status"), "code", code);
}

static const char *status_text(const json_t *message)
{
    return wp_json_text(json_object_get(message, "status"), "text");
}

/* The first forward of `page`, or with NULL of any page, for which `is_meant` holds. */
static const struct sim_post *forward_find(const struct sim_post *page, bool (*is_meant)(const struct sim_post *))
{
    for (const struct sim_post *post = sim_post_next(page); post; post = sim_post_next(post)) {
        if (post->kind == SIM_POST_FORWARD && (!page || post->page == page) && is_meant(post)) {
            return post;
        }
    }
    return NULL;
}

static bool is_to_taker(const struct sim_post *forward)
{
    return forward->is_to_taker;
}

static bool is_overtaken(const struct sim_post *forward)
{
    return forward->is_overtaken;
}

static bool is_latest(const struct sim_post *forward)
{
    return !sim_post_next(forward);
}

void sim_oracles_expect_calm(void)
{
    is_calm = true;
    rung = 0;
}

void sim_oracles_message(const struct sim_phone *phone, const json_t *message)
{
    struct sim_post *post = sim_post_of(message);
    if (!post) {
        return;
    }
    post->receivers |= sim_person_bit(phone->user);
    if (strcmp(post->writer, phone->user) != 0) {
        sim_count(&named);
        if (!(post->page->named & sim_person_bit(phone->user))) {
            breach(&named, post, "it is on the phone of %s, whom nobody has named", phone->user);
        }
    }
    if (is_calm && json_object_get(message, "status")) {
        sim_count(&calm_status);
        if (json_object_get(message, "returned") && forward_find(post->page, is_to_taker)) {
            hazard(&forward_to_taker, post);
        } else if (status_is(message, "unanswered") || status_is(message, "undelivered")) {
            breach(&calm_status, post, "%s reads \"%s\"", phone->name, status_text(message));
        }
    }
}

void sim_oracles_push(const struct sim_phone *phone, const char *title)
{
    rung |= sim_person_bit(phone->user);
    if (!is_calm || !strstr(title, " not ")) {
        return;
    }
    if (strcmp(title, "Message not delivered") == 0 && forward_find(NULL, is_latest)) {
        hazard(&needless_resend, forward_find(NULL, is_latest));
    } else if (strcmp(title, "Urgent message not answered") == 0 && forward_find(NULL, is_to_taker)) {
        hazard(&forward_to_taker, forward_find(NULL, is_to_taker));
    } else {
        sim_breach(calm_status.name, "the phone of %s rings with \"%s\"", phone->name, title);
    }
}

void sim_oracles_woken(struct sim_phone *phone)
{
    bool has_rung = rung & sim_person_bit(phone->user);
    rung &= ~sim_person_bit(phone->user);
    if (!is_calm || !has_rung) {
        return;
    }
    const json_t *overview = sim_phone_ask(phone, "overview", "{}");
    bool waits = false;
    for (size_t i = 0; i < wp_json_count(overview, "pages"); i++) {
        const json_t *page = json_array_get(json_object_get(overview, "pages"), i);
        waits |=
            wp_json_number(page, "unread") > 0 || json_object_get(json_object_get(page, "work"), "alert");
    }
    for (size_t i = 0; i < wp_json_count(overview, "chats"); i++) {
        waits |= wp_json_number(json_array_get(json_object_get(overview, "chats"), i), "unread") > 0;
    }
    sim_count(&calm_ring);
    if (waits) {
        return;
    }
    for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
        if (post->forwarded & post->takers & sim_person_bit(phone->user)) {
            hazard(&needless_copy, post);
            return;
        }
    }
    sim_breach(calm_ring.name, "the phone of %s has rung, and shows nothing new", phone->name);
}

void sim_oracles_button(const struct sim_phone *phone, const struct sim_post *page, const json_t *reply)
{
    if (!sim_phone_has_power(phone)) {
        return;
    }
    for (struct sim_post *post = sim_post_next(page); post; post = sim_post_next(post)) {
        if (post->page == page && (sim_person_bit(post->to) & sim_person_bit(phone->user) & ~post->receivers)) {
            post->is_overtaken = true;
        }
    }
    sim_count(&button);
    bool has_left = page->to[0] == '#' && !(sim_members(page->to) & sim_person_bit(phone->user));
    if (has_left && wp_json_is(reply, "message", "you are not in this group")) {
        hazard(&former_member, page);
    } else if (json_object_get(reply, "error")) {
        breach(&button, page, "%s is refused: %s", phone->name, wp_json_text(reply, "message"));
    }
}

void sim_oracles_rest(void)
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

/* The post among what a phone shows of its page, or NULL. */
static const json_t *shown_in(const json_t *found, const struct sim_post *post)
{
    const json_t *page = json_object_get(found, "page");
    if (post == post->page) {
        return page;
    }
    for (size_t i = 0; i < wp_json_count(found, "replies"); i++) {
        const json_t *reply = json_array_get(json_object_get(found, "replies"), i);
        if (sim_post_of(reply) == post) {
            return reply;
        }
    }
    return NULL;
}

/* The post on a phone of one of these people, or NULL. */
static const json_t *shown_to(const struct views *views, uint32_t people, const struct sim_post *post)
{
    for (size_t i = 0; i < views->count; i++) {
        const json_t *message = shown_in(views->of[i].found, post);
        if (message && (people & sim_person_bit(views->of[i].phone->user))) {
            return message;
        }
    }
    return NULL;
}

/* Who can read the post's text. */
static uint32_t holders_of(const struct views *views, const struct sim_post *post)
{
    uint32_t holders = 0;
    for (size_t i = 0; i < views->count; i++) {
        const json_t *message = shown_in(views->of[i].found, post);
        /* The cluster adds a line to a fallback's page, and a device words a forward that has no note. */
        if (message && !json_object_get(message, "notice") &&
            strncmp(wp_json_text(message, "text"), post->text, strlen(post->text)) == 0) {
            holders |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return holders;
}

/* Who has a phone that has been in use, and usable, ever since the post was written. */
static uint32_t steady_since(const struct views *views, const struct sim_post *post)
{
    uint32_t people = 0;
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].phone->created_us < post->written_us) {
            people |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return people;
}

static bool is_void(const struct sim_post *post)
{
    return post->is_withdrawn || post->page->is_withdrawn || post->page->correction;
}

static void arrival_judge(const struct views *views, const struct sim_post *post, const json_t *own)
{
    const struct sim_post *page = post->page;
    uint32_t writer = sim_person_bit(post->writer);
    uint32_t holders = holders_of(views, post) & ~writer;
    uint32_t steady = steady_since(views, page);
    uint32_t owed = (sim_person_bit(post->to) | sim_person_bit(page->writer)) & steady & ~writer;
    bool is_reachable = (page->named & ~steady) == 0;

    sim_count(&sent);
    if (status_is(own, "sending")) {
        breach(&sent, post, "%s still reads \"Sending\"", post->writer);
    }
    if (status_is(own, "undelivered")) {
        sim_count(&undelivered);
        uint32_t reader = sim_person_bit(post->to);
        if (post->kind == SIM_POST_FORWARD && (holders_of(views, page) & reader)) {
            hazard(&false_undelivered, post);
        } else if (holders & reader) {
            breach(&undelivered, post, "%s reads \"%s\", but it has arrived", post->writer, status_text(own));
        }
        return;
    }
    if (is_void(post)) {
        return;
    }
    if (owed || (is_reachable && post == page && (page->named & ~writer) && !status_is(own, "unanswered"))) {
        sim_count(&arrived);
        if ((owed & ~holders) || !holders) {
            breach(&arrived, post, "somebody lacks it, and %s reads \"%s\"", post->writer, status_text(own));
        }
    }
    if (is_reachable && (status_is(own, "delivered") || status_is(own, "read"))) {
        sim_count(&delivered);
        if (!holders || (status_is(own, "read") && !post->openers)) {
            breach(&delivered, post, "%s reads \"%s\"", post->writer, status_text(own));
        }
    }
}

static void responsibility_judge(
    const struct views *views, const struct sim_phone *phone, const json_t *message)
{
    const struct sim_post *page = views->page;
    const char *name = wp_json_text(json_object_get(message, "status"), "name");
    uint32_t person = sim_person_bit(name);
    if (status_is(message, "taken")) {
        sim_count(&taken);
        if (!(page->takers & (person ? person : sim_person_bit(phone->user)))) {
            breach(&taken, page, "%s reads \"%s\"", phone->name, status_text(message));
        }
    }
    if (status_is(message, "waiting") && wp_json_true(message, "mine") &&
        (person & steady_since(views, page))) {
        const json_t *theirs = shown_to(views, person, page);
        sim_count(&waiting);
        bool is_true = wp_json_true(json_object_get(theirs, "work"), "open") && !status_is(theirs, "taken");
        if (!is_true && forward_find(page, is_overtaken)) {
            hazard(&overtaken_forward, page);
        } else if (!is_true) {
            breach(&waiting, page, "%s reads \"%s\", but %s reads \"%s\"%s", phone->name,
                status_text(message), name, status_text(theirs),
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
    if (status_is(own, "unanswered") || status_is(own, "undelivered")) {
        return;
    }
    if (post != page && post->openers) {
        hazard(&wrong_opener, post);
    } else if (post != page && page->ended_us && (status_is(own, "closed") || page->forwarded)) {
        hazard(&closed_follow_up, post);
    } else if (forward_find(page, is_overtaken)) {
        hazard(&overtaken_forward, post);
    } else {
        breach(check, post, "no answerer has opened it, and %s reads \"%s\"", post->writer, status_text(own));
    }
}

static void views_fill(struct views *views, const struct sim_post *page)
{
    *views = (struct views){.page = page};
    for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
        if (!wp_json_true(sim_phone_ask(phone, "state", "{}"), "locked")) {
            views->of[views->count].phone = phone;
            views->of[views->count++].found = sim_screen_find(phone, page);
        }
    }
}

static void views_free(struct views *views)
{
    while (views->count > 0) {
        json_decref(views->of[--views->count].found);
    }
}

static void correction_judge(const struct views *views)
{
    const struct sim_post *page = views->page;
    const struct sim_post *latest = page->correction;
    while (latest->correction) {
        latest = latest->correction;
    }
    uint32_t readers = holders_of(views, page);
    if (!readers || latest->is_withdrawn) {
        return;
    }
    struct views later;
    views_fill(&later, latest);
    uint32_t lacking = readers & ~holders_of(&later, latest);
    views_free(&later);
    uint32_t forwarded = 0;
    for (const struct sim_post *earlier = sim_post_origin(page); earlier; earlier = earlier->correction) {
        forwarded |= earlier->forwarded;
    }
    sim_count(&corrected);
    if (lacking & ~forwarded) {
        breach(&corrected, page, "one of its readers lacks [%s]", latest->label);
    } else if (lacking) {
        hazard(&correction_crosses, page);
    }
}

static void page_judge(const struct views *views, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    for (const struct sim_post *post = page; post; post = sim_post_next(post)) {
        if (post->page != page) {
            continue;
        }
        const json_t *own = shown_to(views, sim_person_bit(post->writer), post);
        if (own || (post->is_from_system && post->id[0])) {
            arrival_judge(views, post, own);
        } else if (post->id[0] && (sim_person_bit(post->writer) & steady_since(views, post)) &&
                   !is_void(post)) {
            breach(&arrived, post, "the phone of %s has lost it", post->writer);
        }
        if (own && deadlines_passed) {
            deadline_judge(post, shown_to(views, sim_person_bit(post->writer), page));
        }
    }
    for (size_t i = 0; i < views->count; i++) {
        responsibility_judge(views, views->of[i].phone, json_object_get(views->of[i].found, "page"));
    }
    if (page->correction) {
        correction_judge(views);
    }
}

/* Adds everybody's screen to the breach's story. */
static void views_print(const struct views *views)
{
    sim_transcript_line("# The screens at rest:");
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].found) {
            sim_screen_page(views->of[i].phone, views->of[i].found);
        }
    }
}

void sim_oracles_judge(bool deadlines_passed)
{
    for (const struct sim_post *page = sim_post_next(NULL); page && !sim_breach_text()[0];
        page = sim_post_next(page)) {
        if (page->page == page && page->id[0]) {
            struct views views;
            views_fill(&views, page);
            page_judge(&views, deadlines_passed);
            if (sim_breach_text()[0]) {
                views_print(&views);
            }
            views_free(&views);
        }
    }
}
