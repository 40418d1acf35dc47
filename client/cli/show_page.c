/* The agent validates usernames and addresses, so only texts and display names are cleaned here. */
#include "client/cli/show_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/label.h"
#include "client/cli/show.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define CONTEXT_COLUMNS 45U
#define QUOTE_COLUMNS 50U
#define EXCERPT_BYTES 800U

const json_t *wp_show_work(const json_t *message)
{
    return json_object_get(message, "work");
}

bool wp_show_offers(const json_t *page, const char *action)
{
    if (strcmp(action, "thank") == 0) {
        return wp_json_true(wp_show_work(page), "can_thank");
    }
    const json_t *actions = json_object_get(wp_show_work(page), "actions");
    for (size_t i = 0; i < json_array_size(actions); i++) {
        const char *offered = json_string_value(json_array_get(actions, i));
        if (offered && strcmp(offered, action) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends `lead` and the name of `address`, unless that is empty. */
static void name_append(char text[WP_LINE_SIZE], const char *lead, json_t *names, const char *address)
{
    char label[WP_LABEL_SIZE];
    wp_label_name(names, address, NULL, label);
    wp_show_clean(text, WP_LINE_SIZE, lead, label);
}

void wp_show_away(char text[WP_LINE_SIZE], const json_t *thread, json_t *names)
{
    const json_t *away = json_object_get(thread, "away");
    for (size_t i = 0; i < json_array_size(away); i++) {
        const json_t *person = json_array_get(away, i), *holder = json_object_get(person, "holder");
        name_append(text, "! ", names, wp_json_text(person, "chat"));
        if (holder) {
            name_append(text, " has left the role; ask ", names, wp_json_text(holder, "chat"));
        } else {
            wp_show_append(text, WP_LINE_SIZE, " has gone");
            name_append(text, "; ask ", names, wp_json_text(person, "cover"));
        }
        wp_show_append(text, WP_LINE_SIZE, "\n");
    }
}

const char *wp_show_lane(const json_t *message)
{
    if (!wp_show_work(message)) {
        return "";
    }
    if (wp_json_is(message, "lane", "stat")) {
        return "STAT ";
    }
    if (wp_json_is(message, "lane", "urgent") || wp_json_true(wp_show_work(message), "pressed")) {
        return "urgent ";
    }
    return "";
}

const char *wp_show_later(const json_t *message)
{
    if (wp_json_true(message, "has_later_report")) {
        return "LATER REPORT EXISTS";
    }
    return json_object_get(message, "first_sent") ? "Sent again after a restore" : "";
}

void wp_show_reactions(const json_t *message, char ret_text[WP_LINE_SIZE])
{
    ret_text[0] = '\0';
    wp_show_people(ret_text, WP_LINE_SIZE, "thumbs-up from ", json_object_get(message, "reactions"));
}

void wp_show_route(const json_t *message, json_t *names, char ret_text[WP_LINE_SIZE])
{
    const json_t *work = wp_show_work(message), *to = json_object_get(message, "to");
    const json_t *addressed = json_object_get(message, "addressed");
    char label[WP_LABEL_SIZE] = "";
    bool mine = wp_json_true(message, "mine");
    if (mine) {
        (void)snprintf(ret_text, WP_LINE_SIZE, "you");
    } else if (names) {
        wp_label_name(names, wp_json_text(message, "from"), NULL, ret_text);
    } else {
        wp_label_sender(message, ret_text);
    }
    if (to && (mine || !work)) {
        for (size_t i = 0; i < json_array_size(to); i++) {
            name_append(
                ret_text, i == 0 ? " to " : ", ", names, wp_json_text(json_array_get(to, i), "person"));
        }
    } else if (addressed) {
        wp_label_name(names, wp_json_text(addressed, "chat"), addressed, label);
    } else if (mine || wp_address_parse_chat(wp_json_text(message, "chat")).kind == WP_ADDRESS_TEAM) {
        wp_label_name(names, wp_json_text(message, "chat"), message, label);
    }
    wp_show_clean(ret_text, WP_LINE_SIZE, " to ", label);
    const char *forwarder = wp_json_text(json_object_get(work, "forwarded_by"), "person");
    const char *taker = wp_json_text(json_object_get(work, "had_by"), "person");
    name_append(ret_text, ", forwarded by ", names, forwarder);
    if (strcmp(taker, forwarder) != 0) {
        name_append(ret_text, ", was with ", names, taker);
    }
}

static void progress_append(char text[WP_LINE_SIZE], const json_t *progress, json_t *names)
{
    const char *reader = wp_json_text(json_object_get(progress, "by"), "chat");
    if (wp_json_is(progress, "stage", "seen")) {
        char when[WP_TIME_SIZE];
        wp_show_time((uint64_t)wp_json_number(progress, "time"), when);
        wp_show_append(text, WP_LINE_SIZE, "Seen%s", strrchr(when, ' '));
    } else if (wp_json_is(progress, "stage", "delivered")) {
        wp_show_append(text, WP_LINE_SIZE, "Delivered");
    } else if (reader[0]) {
        name_append(text, "Not on ", names, reader);
        wp_show_append(text, WP_LINE_SIZE, "'s phone yet");
    } else {
        wp_show_append(text, WP_LINE_SIZE, "Not on a phone yet");
    }
}

void wp_show_standing(const json_t *page, json_t *names, bool is_brief, char ret_text[WP_LINE_SIZE])
{
    const json_t *status = json_object_get(page, "status");
    const json_t *progress = json_object_get(wp_show_work(page), "progress");
    const char *reason = wp_json_text(wp_show_work(page), "reason");
    if (wp_json_is(status, "code", "undelivered")) {
        progress = NULL;
    }
    bool only_waits = progress && wp_json_is(status, "code", "waiting") && !json_object_get(status, "note");
    ret_text[0] = '\0';
    if (!is_brief || wp_show_failed(page) || !(reason[0] || only_waits)) {
        wp_show_status(page, ret_text);
    }
    wp_show_clean(ret_text, WP_LINE_SIZE, ret_text[0] ? " · Reason: " : "Can't: ", reason);
    if (progress) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s", ret_text[0] ? " · " : "");
        progress_append(ret_text, progress, names);
    }
}

static void words_append(char text[WP_LINE_SIZE], const char *lead, const char *words, unsigned columns)
{
    char *clean = wp_text_clean(words, strnlen(words, EXCERPT_BYTES), false);
    if (clean) {
        size_t size = wp_text_fit(clean, strlen(clean), columns);
        wp_show_append(text, WP_LINE_SIZE, "%s%.*s%s", lead, (int)size, clean, clean[size] ? "…" : "");
        explicit_bzero(clean, strlen(clean));
    }
    free(clean);
}

void wp_show_heading(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE])
{
    const json_t *earlier = json_object_get(message, "headings"),
                 *heading = json_object_get(message, "heading");
    ret_text[0] = '\0';
    if (earlier) {
        heading = json_array_get(earlier, json_array_size(earlier) - 1);
        words_append(ret_text, "Corrected. It was: ", wp_json_text(heading, "text"), columns);
    } else if (wp_json_true(message, "correction")) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s", heading ? "Earlier correction" : "Correction");
    } else if (heading) {
        words_append(ret_text, "About the earlier text: ", wp_json_text(heading, "text"), columns);
    }
}

void wp_show_crossing(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE])
{
    ret_text[0] = '\0';
    words_append(ret_text, "", wp_json_text(json_object_get(message, "crossed"), "note"), columns);
}

void wp_show_context(char text[WP_LINE_SIZE], const json_t *message, unsigned columns)
{
    char heading[WP_LINE_SIZE], crossing[WP_LINE_SIZE];
    wp_show_heading(message, columns / 3, heading);
    wp_show_crossing(message, columns, crossing);
    if (heading[0] && !wp_show_work(message)) {
        wp_show_append(text, WP_LINE_SIZE, "(%s) ", heading);
    }
    if (crossing[0]) {
        wp_show_append(text, WP_LINE_SIZE, "(%s) ", crossing);
    }
}

void wp_show_excerpt(char text[WP_LINE_SIZE], const json_t *message, unsigned columns)
{
    char caution[WP_STATUS_SIZE];
    wp_show_caution(message, caution);
    if (caution[0] || wp_json_true(message, "unauthenticated")) { /* A quotation has only the flag. */
        wp_show_append(text, WP_LINE_SIZE, "(%s) ", caution[0] ? caution : "sender not verified");
    }
    wp_show_context(text, message, CONTEXT_COLUMNS);
    char *whole = wp_show_text(message, false);
    if (whole) {
        size_t size = wp_text_fit(whole, strnlen(whole, EXCERPT_BYTES), columns);
        bool is_cut = whole[size] || wp_json_true(message, "cut");
        wp_show_append(text, WP_LINE_SIZE, "%.*s%s", (int)size, whole, is_cut ? "…" : "");
        explicit_bzero(whole, strlen(whole));
    }
    free(whole);
}

void wp_show_quote(const json_t *quote, char ret_text[WP_LINE_SIZE])
{
    ret_text[0] = '\0';
    if (!quote) {
        return;
    }
    bool is_withdrawn = json_object_get(quote, "withdrawn") && !json_object_get(quote, "recalled");
    (void)snprintf(ret_text, WP_LINE_SIZE, "┌ %s: %s%s",
        wp_json_true(quote, "mine") ? "you" : wp_json_text(quote, "from"),
        json_object_get(quote, "key") ? "" : "(the quoted message is not on this device)",
        is_withdrawn ? "(withdrawn) " : "");
    wp_show_excerpt(ret_text, quote, QUOTE_COLUMNS);
}

void wp_show_preview(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE])
{
    const char *peer = wp_address_of_chat(wp_json_text(message, "chat"));
    ret_text[0] = '\0';
    wp_show_clean(ret_text, WP_LINE_SIZE, "", wp_json_text(message, "page_text"));
    if (ret_text[0]) {
        size_t size = wp_text_fit(ret_text, strlen(ret_text), columns / 4);
        (void)snprintf(ret_text + size, WP_LINE_SIZE - size, "%s", ret_text[size] ? "… └ " : " └ ");
    }
    if (wp_json_true(message, "mine")) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%syou: ", wp_show_failed(message) ? "✗ " : "");
    } else if (!wp_json_is(message, "from", peer) && !json_object_get(message, "change")) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s: ", wp_json_text(message, "from"));
    }
    wp_show_excerpt(ret_text, message, columns);
}

void wp_show_follow_up(const json_t *follow_up, unsigned columns, char ret_text[WP_LINE_SIZE])
{
    (void)snprintf(ret_text, WP_LINE_SIZE, "└ %s", wp_show_failed(follow_up) ? "✗ " : "");
    wp_show_excerpt(ret_text, follow_up, columns);
}

bool wp_show_detail(const json_t *details, size_t index, char ret_text[WP_LINE_SIZE])
{
    const json_t *reasons = json_object_get(details, "reasons"),
                 *history = json_object_get(details, "history");
    ret_text[0] = '\0';
    if (index < json_array_size(reasons)) {
        wp_show_clean(ret_text, WP_LINE_SIZE, "", json_string_value(json_array_get(reasons, index)));
        return true;
    }
    index -= json_array_size(reasons);
    if (index < json_array_size(history)) {
        wp_show_time((uint64_t)wp_json_number(json_array_get(history, index), "time"), ret_text);
        wp_show_clean(ret_text, WP_LINE_SIZE, "  ", wp_json_text(json_array_get(history, index), "text"));
        return true;
    }
    const json_t *people = json_object_get(json_object_get(details, "message"), "people");
    const json_t *person = json_array_get(people, index - json_array_size(history));
    char status[WP_STATUS_SIZE];
    wp_show_status(person, status);
    wp_show_append(ret_text, WP_LINE_SIZE, "%-16s  %s", wp_json_text(person, "person"), status);
    return person != NULL;
}

bool wp_show_rings(const json_t *event, json_int_t *alert_key)
{
    const json_t *message = json_object_get(event, "message");
    const json_t *work = wp_show_work(message), *delayed = json_object_get(message, "delayed");
    if (wp_json_true(event, "quiet") || wp_json_true(event, "muted")) {
        return false;
    }
    if (wp_json_true(message, "correction")) {
        return wp_show_new(message);
    }
    if (wp_json_is(work, "alert", "answer")) {
        return wp_show_new(message) || wp_show_failed(message);
    }
    if (json_object_get(work, "alert") || (delayed && !wp_json_true(delayed, "dismissed"))) {
        bool is_new = *alert_key != wp_json_number(message, "key");
        *alert_key = wp_json_number(message, "key");
        return is_new;
    }
    return wp_json_is(event, "event", "remind");
}
