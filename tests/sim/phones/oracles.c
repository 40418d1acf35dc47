/* The oracles that judge each event as it happens: leaks, false alarms, and buttons. */
#include "tests/sim/phones/oracles.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/faults.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/phones/views.h"
#include "tests/sim/world.h"

#define ROUTINE_PAUSE_US 60000000U

SIM_CHECK(named, "S-named", "a text, or a notice of it, is only on the phones of people who were named");
SIM_CHECK(calm_status, "S-calm-status",
    "on a calm day, no status or push says \"call\", \"has gone\" or \"not delivered\"");
SIM_CHECK(calm_ring, "S-calm-ring", "on a calm day, a phone rings only for something that waits on it");
SIM_CHECK(rings, "S-rings", "on a calm day, a message rings the sleeping phone of its addressee");
SIM_CHECK(button, "S-button", "a button that a page offers works");
SIM_CHECK(former, "S-former", "on a calm day, the reader of a withdrawn forward gets no later reply");
SIM_CHECK(latecomer, "S-latecomer",
    "whoever gets a page later gets its replies too, while their writers' phones sleep");

static bool is_calm;
static uint32_t rung; /* Whose phones have rung since they were last woken. */

void sim_oracles_expect_calm(void)
{
    is_calm = true;
    rung = 0;
}

static void notice_record(const struct sim_phone *phone, const json_t *message)
{
    const char *sender = wp_json_text(json_object_get(json_object_get(message, "service"), "sender"), "chat");
    for (struct sim_post *post = sim_post_next(NULL); post && sender[0]; post = sim_post_next(post)) {
        if (post->is_from_system && strcmp(post->writer, sender + 1) == 0) {
            post->noticed |= sim_person_bit(phone->user);
        }
    }
}

static void calm_judge(const struct sim_phone *phone, const json_t *message)
{
    const struct sim_post *post = sim_post_of(message);
    /* A writer's other device may hear that a message is refused just before it hears that she has withdrawn
     * it. Her own device shows the withdrawal before the simulator has recorded it. */
    if (!is_calm || !post || !json_object_get(message, "status") || post->is_withdrawn ||
        sim_status_is(message, "withdrawn")) {
        return;
    }
    sim_count(&calm_status);
    if (sim_status_is(message, "unanswered") || sim_status_is(message, "undelivered") ||
        sim_status_says(message, "has gone") || wp_json_true(json_object_get(message, "status"), "failed") ||
        wp_json_is(json_object_get(message, "work"), "alert", "call") ||
        (sim_status_says(message, "call") && !sim_status_is(message, "corrected"))) {
        sim_verdict_breach(&calm_status, post, "%s reads \"%s\"", phone->name, sim_status_text(message));
    }
}

/* Some statuses change with time alone, and cause no event. */
static void list_judge(struct sim_phone *phone)
{
    const json_t *pages = json_object_get(sim_phone_ask(phone, "overview", "{}"), "pages");
    for (size_t i = 0; i < json_array_size(pages); i++) {
        calm_judge(phone, json_array_get(pages, i));
        calm_judge(phone, json_object_get(json_array_get(pages, i), "last_reply"));
    }
}

void sim_oracles_message(const struct sim_phone *phone, const json_t *message)
{
    struct sim_post *post = sim_post_of(message);
    if (!post) {
        notice_record(phone, message);
        return;
    }
    if (post == post->page && post->id[0] && !wp_json_is(message, "id", post->id)) {
        (void)snprintf(post->second_id, sizeof post->second_id, "%s", wp_json_text(message, "id"));
    }
    post->receivers |= sim_person_bit(phone->user);
    if (strcmp(post->writer, phone->user) != 0) {
        sim_count(&named);
        if (!(post->page->named & sim_person_bit(phone->user))) {
            sim_verdict_breach(&named, post, "it is on the phone of %s, whom nobody has named", phone->user);
        }
    }
    if (wp_json_is(json_object_get(message, "link"), "state", "linked")) {
        post->is_linked = true;
    }
    if (is_calm && post->former_readers) {
        sim_count(&former);
        if (post->former_readers & post->page->dropped & sim_person_bit(phone->user)) {
            sim_verdict_breach(
                &former, post, "it is on the phone of %s, whose forward was withdrawn", phone->user);
        }
    }
    calm_judge(phone, message);
}

void sim_oracles_push(const struct sim_phone *phone, const char *title)
{
    /* A further device also rings for what was read on the first. */
    if (strcmp(phone->name, phone->user) == 0) {
        rung |= sim_person_bit(phone->user);
    }
    if (is_calm && (strstr(title, "not ") || strstr(title, "come back"))) {
        sim_breach(calm_status.name, "the phone of %s rings with \"%s\"", phone->name, title);
    }
}

/* The phone alone has caught up, so only the cluster can have brought the replies. Those of its own user
 * come from the phone that wrote them. */
static void latecomer_judge(struct sim_phone *phone)
{
    uint32_t person = sim_person_bit(phone->user);
    if (!phone->has_signal || sim_faults_count() > 0 ||
        !wp_json_true(sim_phone_ask(phone, "state", "{}"), "online")) {
        return;
    }
    for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
        const struct sim_post *page = post->page;
        bool is_holder =
            page->to[0] == '%' && sim_members(page->to) == person && phone->created_us < page->written_us;
        /* The recall of a page takes its sender's replies along. */
        bool is_withdrawn =
            post->is_withdrawn || (page->is_withdrawn && strcmp(post->writer, page->writer) == 0);
        if (!post->is_linked || post->kind != SIM_POST_REPLY || is_withdrawn || !is_holder || page->enders ||
            (page->forwarded & person) || sim_person_bit(post->writer) == person) {
            continue;
        }
        json_t *found = sim_screen_find(phone, page);
        if (wp_json_true(json_object_get(json_object_get(found, "page"), "work"), "open")) {
            sim_count(&latecomer);
            if (!sim_screen_post(found, post)) {
                sim_verdict_breach(&latecomer, post, "%s has the page without it", phone->name);
            }
        }
        json_decref(found);
    }
}

static void ring_judge(const struct sim_phone *phone)
{
    for (const struct sim_post *post = sim_post_next(NULL); is_calm && post; post = sim_post_next(post)) {
        bool is_theirs = post == post->page && sim_person_bit(post->to) == sim_person_bit(phone->user);
        if (is_theirs && post->written_us > phone->asleep_since_us && !post->openers) {
            sim_count(&rings);
            /* Routine messages ring at most once a minute. */
            uint64_t pause_us = strcmp(post->lane, "routine") == 0 ? ROUTINE_PAUSE_US : 0;
            if (phone->rung_us == 0 || phone->rung_us + pause_us < post->written_us) {
                sim_verdict_breach(&rings, post, "the phone of %s has not rung", phone->name);
            }
        }
    }
}

void sim_oracles_woken(struct sim_phone *phone)
{
    ring_judge(phone);
    latecomer_judge(phone);
    if (is_calm) {
        list_judge(phone);
    }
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
    for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
        if (post->is_withdrawn && (post->page->named & ~post->openers & sim_person_bit(phone->user))) {
            return; /* It may have rung before it was withdrawn. */
        }
    }
    sim_count(&calm_ring);
    if (!waits) {
        sim_breach(calm_ring.name, "the phone of %s has rung, and shows nothing new", phone->name);
    }
}

void sim_oracles_button(const struct sim_phone *phone, const struct sim_post *page, const json_t *reply)
{
    if (!sim_phone_has_power(phone)) {
        return;
    }
    sim_count(&button);
    if (json_object_get(reply, "error")) {
        sim_verdict_breach(&button, page, "%s is refused: %s", phone->name, wp_json_text(reply, "message"));
    }
}
