/* A message is one line: its name in the story, its lane, who wrote it, its text, and then what stands beside
 * it. */
#include "tests/sim/phones/screen.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "proto/group_id.h"
#include "tests/sim/phones/step.h"
#include "tests/sim/phones/transcript.h"

struct line {
    char text[900];
    size_t size;
};

__attribute__((format(printf, 2, 3))) static void line_append(struct line *line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line->text + line->size, sizeof line->text - line->size, format, arguments);
    va_end(arguments);
    line->size = strlen(line->text);
    for (char *end = line->text; (end = strchr(end, '\n'));) {
        *end = ' ';
    }
}

static json_t *id_find(struct sim_phone *phone, const char *id)
{
    const json_t *reply = sim_phone_ask(phone, "page", "{s:s}", "id", id);
    if (json_object_get(reply, "page")) {
        return json_deep_copy(reply);
    }
    json_t *message = json_object_get(sim_phone_ask(phone, "message", "{s:s}", "id", id), "message");
    return json_is_object(message) ? json_pack("{s:O}", "page", message) : NULL;
}

json_t *sim_screen_find(struct sim_phone *phone, const struct sim_post *post)
{
    json_t *found = id_find(phone, post->id);
    if (found || post->is_from_system || !post->text[0]) {
        return found;
    }
    /* A message that has waited for long on its writer's phone leaves under a new ID. */
    const json_t *reply = sim_phone_ask(phone, "search", "{s:s}", "text", post->text);
    for (size_t i = 0; i < wp_json_count(reply, "messages"); i++) {
        const json_t *message = json_array_get(json_object_get(reply, "messages"), i);
        if (sim_post_of(message) == post) {
            char id[WP_UUID_TEXT_SIZE];
            (void)snprintf(id, sizeof id, "%s", wp_json_text(message, "id"));
            return id_find(phone, id);
        }
    }
    return NULL;
}

bool sim_screen_offers(const json_t *page, const char *action)
{
    const json_t *actions = json_object_get(json_object_get(page, "work"), "actions");
    for (size_t i = 0; i < json_array_size(actions); i++) {
        if (strcmp(json_string_value(json_array_get(actions, i)), action) == 0) {
            return true;
        }
    }
    return false;
}

/* A group's address is random, so its title stands for it. */
static const char *chat_name(const json_t *object)
{
    const char *title = wp_json_string(json_object_get(object, "group"), "title");
    return title ? title : wp_json_text(object, "chat");
}

/* As in the app, a notice that stands for a page is headed by that page's sender. */
static const char *sender_name(const json_t *message)
{
    const json_t *about = json_object_get(message, "cover");
    if (!about) {
        about = json_object_get(message, "service");
    }
    const char *chat = wp_json_string(json_object_get(about, "sender"), "chat");
    if (chat && json_object_get(message, "work")) {
        return chat + 1;
    }
    return wp_json_text(message, "from");
}

static void parties_append(struct line *line, const json_t *message)
{
    const char *chat = wp_json_text(message, "chat");
    const json_t *forwarded_to = json_array_get(json_object_get(message, "forwarded_to"), 0);
    bool is_mine = wp_json_true(message, "mine");
    bool is_page = json_object_get(message, "work") != NULL;
    if (is_mine && is_page) {
        line_append(line, "to %s", chat_name(message) + (chat[0] == '@'));
    } else {
        line_append(line, "from %s", is_mine ? "you" : sender_name(message));
    }
    if (!is_mine && is_page && json_object_get(message, "addressed")) {
        const char *addressed = wp_json_text(json_object_get(message, "addressed"), "chat");
        if (wp_group_id_of_chat(addressed)) {
            addressed = "a group";
        }
        line_append(line, " %s %s", wp_json_true(message, "as_cover") ? "as cover for" : "for", addressed);
    } else if (!is_mine && is_page && chat[0] == '#') {
        line_append(line, " for %s", chat_name(message));
    }
    if (wp_json_true(message, "correction")) {
        line_append(line, ", correcting");
    }
    if (forwarded_to) {
        line_append(line, ", forwarding to %s", wp_json_text(forwarded_to, "person"));
    }
}

static void text_append(struct line *line, const json_t *message)
{
    const json_t *service = json_object_get(message, "service");
    const json_t *quote = json_object_get(message, "quote");
    if (quote && !wp_json_true(quote, "implied") && !json_object_get(message, "forwarded_to")) {
        line_append(line, ", quoting \"%s\"", wp_json_text(quote, "text"));
    }
    if (service && json_object_get(service, "role")) { /* Its sentence may have a time. */
        line_append(line, ": notice \"%s\" about %s", wp_json_text(service, "kind"),
            wp_json_text(json_object_get(service, "role"), "chat"));
    } else if (service || json_object_get(message, "cover") || json_object_get(message, "notice")) {
        line_append(line, ": a notice without the text");
    } else if (wp_json_text(message, "text")[0]) {
        line_append(line, ": \"%s\"", wp_json_text(message, "text"));
    }
    if (json_object_get(message, "photo")) {
        line_append(line, " with a photo");
    }
    for (size_t i = 0; i < wp_json_count(message, "headings"); i++) {
        line_append(line, " | was \"%s\"",
            wp_json_text(json_array_get(json_object_get(message, "headings"), i), "text"));
    }
    if (json_object_get(message, "heading") && !wp_json_true(message, "correction")) {
        line_append(line, " | about \"%s\"", wp_json_text(json_object_get(message, "heading"), "text"));
    }
    if (json_object_get(message, "crossed")) {
        line_append(line, " | %s", wp_json_text(json_object_get(message, "crossed"), "note"));
    }
}

static void standing_append(struct line *line, const json_t *message)
{
    const json_t *status = json_object_get(message, "status");
    const json_t *caution = json_object_get(message, "caution");
    const json_t *reactions = json_object_get(message, "reactions");
    const char *alert = wp_json_string(json_object_get(message, "work"), "alert");
    if (status) {
        line_append(line, " | %s", wp_json_text(status, "text"));
    }
    if (json_object_get(status, "note")) {
        line_append(line, " (%s)", wp_json_text(status, "note"));
    }
    if (caution && !wp_json_is(caution, "code", "written")) { /* "Written at" is only a time. */
        line_append(line, " | caution: %s", wp_json_text(caution, "text"));
    }
    if (json_object_get(message, "first_sent")) {
        line_append(line, " | Sent again");
    }
    if (wp_json_true(message, "has_later_report")) {
        line_append(line, " | Later report exists");
    }
    for (size_t i = 0; i < json_array_size(reactions); i++) {
        line_append(line, " | thumbs-up from %s", wp_json_text(json_array_get(reactions, i), "person"));
    }
    if (wp_json_number(message, "unread") > 0) {
        line_append(line, " | %lld unread", (long long)wp_json_number(message, "unread"));
    }
    if (alert) {
        line_append(line, " | banner: %s", alert);
    } else if (wp_json_true(json_object_get(message, "work"), "owes_correction")) {
        line_append(line, " | banner: correction");
    }
}

static void message_print(const char *who, const char *indent, const json_t *message)
{
    struct line line = {0};
    const struct sim_post *post = sim_post_of(message);
    if (post && post->label[0]) {
        line_append(&line, "[%s] ", post->label);
    }
    if (!wp_json_is(message, "lane", "routine")) {
        line_append(&line, "%s ", wp_json_is(message, "lane", "stat") ? "STAT" : "urgent");
    }
    parties_append(&line, message);
    text_append(&line, message);
    standing_append(&line, message);
    sim_transcript_print("%s: %s%s", who, indent, line.text);
}

void sim_screen_message(const struct sim_phone *phone, const json_t *message)
{
    message_print(phone->name, "", message);
}

void sim_screen_dated(const struct sim_phone *phone, const char *time, const json_t *message)
{
    char prefix[16];
    (void)snprintf(prefix, sizeof prefix, "%s ", time);
    message_print(phone->name, prefix, message);
    if (json_object_get(message, "page_text")) {
        sim_transcript_print("%s:   on the page \"%s\"", phone->name, wp_json_text(message, "page_text"));
    }
}

void sim_screen_messages(const struct sim_phone *phone, const json_t *messages)
{
    for (size_t i = 0; i < json_array_size(messages); i++) {
        sim_screen_message(phone, json_array_get(messages, i));
    }
}

void sim_screen_page(const struct sim_phone *phone, const json_t *found)
{
    const json_t *page = json_object_get(found, "page");
    const json_t *actions = json_object_get(json_object_get(page, "work"), "actions");
    sim_screen_message(phone, page);
    for (size_t i = 0; i < wp_json_count(found, "replies"); i++) {
        message_print(phone->name, "  ", json_array_get(json_object_get(found, "replies"), i));
    }
    for (size_t i = 0; i < wp_json_count(found, "later_reports"); i++) {
        message_print(
            phone->name, "  later report: ", json_array_get(json_object_get(found, "later_reports"), i));
    }
    struct line buttons = {0};
    for (size_t i = 0; i < json_array_size(actions); i++) {
        line_append(&buttons, " %s", json_string_value(json_array_get(actions, i)));
    }
    if (wp_json_true(json_object_get(page, "work"), "can_thank")) {
        line_append(&buttons, " thank");
    }
    for (size_t i = 0; i < wp_json_count(found, "away"); i++) {
        const json_t *person = json_array_get(json_object_get(found, "away"), i);
        sim_transcript_print(
            "%s:   %s: %s", phone->name, wp_json_text(person, "chat"), wp_json_text(person, "reason"));
    }
    if (buttons.size > 0) {
        sim_transcript_print("%s:   buttons:%s", phone->name, buttons.text);
    }
}

static void draft_print(struct sim_phone *phone, const json_t *page)
{
    const json_t *reply = sim_phone_ask(phone, "draft", "{s:I}", "page", wp_json_number(page, "key"));
    const char *text = wp_json_string(json_object_get(reply, "draft"), "text");
    if (text) {
        sim_transcript_print("%s:   draft: \"%s\"", phone->name, text);
    }
}

void sim_screen_composer(struct sim_phone *phone, const json_t *found)
{
    for (size_t i = 0; i < wp_json_count(found, "to"); i++) {
        const json_t *reader = json_array_get(json_object_get(found, "to"), i);
        if (wp_json_true(reader, "off_duty")) {
            sim_transcript_print(
                "%s:   a reply goes to %s (off duty)", phone->name, wp_json_text(reader, "chat") + 1);
        }
    }
    draft_print(phone, json_object_get(found, "page"));
}

void sim_screen_open_work(struct sim_phone *phone)
{
    const json_t *reply = sim_phone_ask(phone, "roles", "{}");
    for (size_t i = 0; i < wp_json_count(reply, "roles"); i++) {
        const json_t *role = json_array_get(json_object_get(reply, "roles"), i);
        if (wp_json_true(role, "mine")) {
            sim_transcript_print("%s: is warned: still holds %s", phone->name, wp_json_text(role, "chat"));
        }
    }
    reply = sim_phone_ask(phone, "overview", "{}");
    for (size_t i = 0; i < wp_json_count(reply, "pages"); i++) {
        const json_t *page = json_array_get(json_object_get(reply, "pages"), i);
        const json_t *work = json_object_get(page, "work");
        bool is_unanswered =
            wp_json_true(page, "mine") && wp_json_true(work, "open") && wp_json_true(work, "untaken");
        if (is_unanswered || json_object_get(work, "hand_over")) {
            message_print(phone->name, "is warned: ", page);
        }
    }
}

/* As in the app's row: the latest follow-up, and the last reply if it is unread, has not arrived or has
 * crossed another. */
static void row_print(const struct sim_phone *phone, const json_t *page)
{
    const json_t *follow_up = json_object_get(page, "follow_up");
    const json_t *last = json_object_get(page, "last_reply");
    const json_t *status = json_object_get(last, "status");
    sim_screen_message(phone, page);
    if (follow_up) {
        message_print(phone->name, "  ", follow_up);
    }
    bool needs_notice = wp_json_is(last, "state", "new") || wp_json_is(status, "code", "sending") ||
                        wp_json_is(status, "code", "undelivered") || json_object_get(last, "crossed");
    if (needs_notice && wp_json_number(last, "key") != wp_json_number(follow_up, "key")) {
        message_print(phone->name, "  ", last);
    }
}

static void triage_print(const struct sim_phone *phone, const json_t *page)
{
    const json_t *work = json_object_get(page, "work"), *progress = json_object_get(work, "progress");
    const struct sim_post *post = sim_post_of(page);
    struct line line = {0};
    line_append(&line, "[%s]", post ? post->label : "");
    standing_append(&line, page);
    if (wp_json_true(json_object_get(page, "status"), "failed")) {
        line_append(&line, " | red");
    }
    if (progress) {
        line_append(&line, " | %s %s", wp_json_text(progress, "stage"),
            sim_step_minute((uint64_t)wp_json_number(progress, "time")));
    }
    if (json_object_get(progress, "by")) {
        line_append(&line, " (%s)", wp_json_text(json_object_get(progress, "by"), "name"));
    }
    if (json_object_get(work, "reason")) {
        line_append(&line, " | reason: \"%s\"", wp_json_text(work, "reason"));
    }
    if (json_object_get(work, "had_by")) {
        line_append(&line, " | had by %s", wp_json_text(json_object_get(work, "had_by"), "name"));
    }
    sim_transcript_print(
        "%s: %s: %s", phone->name, wp_json_true(work, "needs_me") ? "needs me" : "waiting", line.text);
}

void sim_screen_triage(struct sim_phone *phone)
{
    const json_t *pages = json_object_get(sim_phone_ask(phone, "overview", "{}"), "pages");
    for (int needs_me = 1; needs_me >= 0; needs_me--) {
        for (size_t i = 0; i < json_array_size(pages); i++) {
            if (wp_json_true(json_object_get(json_array_get(pages, i), "work"), "needs_me") == needs_me) {
                triage_print(phone, json_array_get(pages, i));
            }
        }
    }
}

void sim_screen_state(struct sim_phone *phone)
{
    const json_t *state = sim_phone_ask(phone, "state", "{}");
    struct line teams = {0};
    for (size_t i = 0; i < wp_json_count(state, "teams"); i++) {
        line_append(&teams, " #%s", json_string_value(json_array_get(json_object_get(state, "teams"), i)));
    }
    sim_transcript_print("%s: %lld unsent on pages | teams:%s", phone->name,
        (long long)wp_json_number(state, "waiting_pages"), teams.size > 0 ? teams.text : " none");
}

void sim_screen_list(struct sim_phone *phone)
{
    const json_t *overview = sim_phone_ask(phone, "overview", "{}");
    size_t rows = wp_json_count(overview, "pages");
    if (json_object_get(overview, "error")) {
        sim_transcript_print("%s: the app is closed (%s)", phone->name, wp_json_text(overview, "error"));
        return;
    }
    for (size_t i = 0; i < rows; i++) {
        row_print(phone, json_array_get(json_object_get(overview, "pages"), i));
    }
    for (size_t i = 0; i < wp_json_count(overview, "chats"); i++) {
        const json_t *chat = json_array_get(json_object_get(overview, "chats"), i);
        if (wp_json_number(chat, "unread") > 0) {
            struct line line = {0};
            parties_append(&line, json_object_get(chat, "last"));
            text_append(&line, json_object_get(chat, "last"));
            sim_transcript_print("%s: chat %s, last %s | %lld unread%s", phone->name, chat_name(chat),
                line.text, (long long)wp_json_number(chat, "unread"),
                json_object_get(chat, "muted_until") ? " | muted" : "");
            rows++;
        }
    }
    if (rows == 0) {
        sim_transcript_print("%s: nothing is waiting", phone->name);
    }
}
