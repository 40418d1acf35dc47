/* The same words appear in the chat and in the output of verbs. docs/clinician/status.md explains each. */
#include "client/cli/show_stat.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/show.h"
#include "client/cli/show_recall.h"
#include "proto/address.h"

#define APPEND(text, ...) wp_show_append(text, WP_STAT_TEXT_SIZE, __VA_ARGS__)

static const char *name_of(const json_t *peer)
{
    return json_object_get(peer, "group") ? "the group" : wp_address_of_chat(wp_json_text(peer, "chat"));
}

static bool is_by_person(const json_t *answer)
{
    return answer && strcmp(wp_json_text(answer, "by"), "delivery") != 0;
}

static bool has_failed(const json_t *message)
{
    const char *state = wp_json_text(message, "state");
    return strcmp(state, "refused") == 0 || strcmp(state, "expired") == 0;
}

/* An outgoing STAT that nobody has acknowledged, or an urgent message that no device has taken. */
static void open_describe(const json_t *message, char text[WP_STAT_TEXT_SIZE])
{
    const json_t *told = json_object_get(json_object_get(message, "overdue"), "told");
    const json_t *declined = json_object_get(message, "declined");
    bool has_left = strcmp(wp_json_text(message, "error"), "unknown-recipient") == 0;
    if (json_object_get(message, "delayed") && has_left) {
        APPEND(text, "Not delivered to %s, who has left or is unknown: call for help.", name_of(message));
    } else if (json_object_get(message, "delayed")) {
        APPEND(text, "Not delivered to %s%s: call instead.", name_of(message),
            has_failed(message) ? "" : " yet");
    }
    if (declined) {
        const json_t *first = json_array_get(declined, 0);
        APPEND(text, "%s by %s",
            wp_json_true(first, "verified") ? "Declined" : "The server reports: declined",
            wp_json_text(first, "person"));
        APPEND(text, json_array_size(declined) > 1 ? " and %zu more." : ".", json_array_size(declined) - 1);
    }
    if (!told) {
        return;
    }
    if (declined || json_object_get(message, "group")) {
        APPEND(text, "%sNot acknowledged: call for help now.", declined ? " " : "");
    } else if (wp_address_parse(name_of(message)).kind == WP_ADDRESS_ROLE) {
        APPEND(text, "Not acknowledged by %s: call for help now.", name_of(message));
    } else if (has_left) {
        APPEND(text, "Not acknowledged: call for help now.");
    } else {
        APPEND(text, "Not acknowledged: call %s now.", name_of(message));
    }
    if (wp_json_true(json_object_get(message, "overdue"), "restored")) {
        APPEND(text, " The service was restored, and may no longer escalate it.");
        return;
    }
    const char *nobody =
        json_object_get(message, "rings") ? "No cover was told in the app." : "No cover was told.";
    APPEND(text, " %s", json_array_size(told) > 0 ? "Cover told:" : nobody);
    for (size_t i = 0; i < json_array_size(told); i++) {
        APPEND(text, " %s%c", name_of(json_array_get(told, i)), i + 1 < json_array_size(told) ? ',' : '.');
    }
}

const json_t *wp_show_alarm(const json_t *message)
{
    const json_t *overdue = json_object_get(message, "overdue");
    return overdue ? overdue : json_object_get(message, "delayed");
}

void wp_show_overdue(json_t *told, const json_t *message, char ret_text[WP_STAT_TEXT_SIZE])
{
    const json_t *alarm = wp_show_alarm(message);
    const char *id = wp_json_text(message, "id");
    ret_text[0] = '\0';
    if (!alarm || wp_json_true(alarm, "dismissed")) {
        json_object_del(told, id);
        return;
    }
    if (json_object_get(message, "delayed")) {
        APPEND(ret_text, "! your urgent message to %s %s (%s). ", name_of(message),
            has_failed(message) ? "has failed" : "is delayed", id);
    } else {
        APPEND(ret_text, "! your STAT to %s is overdue (%s). ", name_of(message), id);
    }
    open_describe(message, ret_text);
    if (strcmp(wp_json_text(told, id), ret_text) == 0) {
        ret_text[0] = '\0';
    } else {
        json_object_set_new(told, id, json_string(ret_text));
    }
}

static const char *own_decline_text(const char *unsent)
{
    static const char *const rows[][2] = {{"", "you declined"}, {"queued", "decline queued"},
        {"unavailable", "! not declined: declining is not available on this service; call the sender"}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(unsent, rows[i][0]) == 0) {
            return rows[i][1];
        }
    }
    return "! not declined: the service refused it; call the sender";
}

static const char *closing_text(const char *unsent)
{
    if (strcmp(unsent, "queued") == 0) {
        return "closing queued; it escalates until the service has that";
    }
    if (strcmp(unsent, "unavailable") == 0) {
        return "! not closed: the service is too old for that; it still escalates, so call the help desk";
    }
    return "! not closed: the service refused; it still escalates, so call the help desk";
}

static const char *closed_text(const json_t *message)
{
    if (strcmp(wp_json_text(json_object_get(message, "closed"), "by"), "sender") != 0) {
        return "closed by an administrator without an acknowledgement";
    }
    return wp_json_true(message, "mine") ? "closed by you" : "closed by its sender; it needs no answer";
}

/* Adds everybody who took the STAT besides `first`. */
static void takers_describe(const json_t *message, const char *first, char text[WP_STAT_TEXT_SIZE])
{
    const json_t *taker;
    size_t i;
    json_array_foreach(json_object_get(message, "takers"), i, taker)
    {
        if (strcmp(wp_json_text(taker, "person"), first) != 0) {
            APPEND(text, "; %s acknowledged by %s",
                wp_json_true(taker, "verified") ? "✓" : "the server reports:", wp_json_text(taker, "person"));
        }
    }
}

void wp_show_acknowledgement(const json_t *message, char ret_text[WP_STAT_TEXT_SIZE])
{
    const json_t *answer = json_object_get(message, "acknowledged");
    const json_t *declined = json_object_get(message, "declined_here");
    const json_t *closing = json_object_get(message, "closing");
    const char *unsent = wp_json_text(answer, "unsent");
    if (wp_show_recall(message, ret_text)) {
        return;
    }
    if (unsent[0]) {
        APPEND(ret_text, "%s",
            strcmp(unsent, "queued") == 0 ? "acknowledgement queued"
                                          : "! your acknowledgement could not be passed on; reply or call");
    } else if (json_object_get(message, "closed")) {
        APPEND(ret_text, "%s", closed_text(message));
    } else if (closing) {
        APPEND(ret_text, "%s", closing_text(wp_json_text(closing, "unsent")));
    } else if (is_by_person(answer)) {
        APPEND(ret_text, "%s acknowledged by %s%s",
            wp_json_true(answer, "verified") ? "✓" : "the server reports:", wp_json_text(answer, "person"),
            strcmp(wp_json_text(answer, "by"), "cover") == 0 ? " (cover)" : "");
        APPEND(ret_text, "%s", wp_json_true(answer, "notice_only") ? ", who has not seen the text" : "");
        takers_describe(message, wp_json_text(answer, "person"), ret_text);
    } else if (declined) {
        APPEND(ret_text, "%s", own_decline_text(wp_json_text(declined, "unsent")));
    } else if (answer && wp_json_true(message, "mine")) {
        APPEND(ret_text, "the recipient's device cannot acknowledge");
    } else {
        open_describe(message, ret_text);
    }
}

const char *wp_show_taker(const json_t *message)
{
    const json_t *answer = json_object_get(message, "acknowledged");
    if (!is_by_person(answer) || wp_json_true(answer, "notice_only")) {
        return "";
    }
    return wp_json_text(answer, "person");
}

bool wp_show_list_failure(const json_t *message)
{
    char failure[400];
    wp_show_failure(message, failure, sizeof failure);
    return failure[0] && !wp_show_taker(message)[0] &&
           strcmp(wp_json_text(json_object_get(message, "closed"), "by"), "sender") != 0;
}

bool wp_show_answer_failed(const json_t *message)
{
    const char *member = wp_json_true(message, "mine") ? "closing" : "declined_here";
    const char *unsent = wp_json_text(json_object_get(message, member), "unsent");
    return unsent[0] && strcmp(unsent, "queued") != 0;
}

void wp_show_duty(const char *user, const json_t *profile, char ret_text[WP_STAT_TEXT_SIZE])
{
    const char *cover = wp_json_text(profile, "cover");
    ret_text[0] = '\0';
    if (wp_json_true(profile, "off_duty")) {
        (void)snprintf(ret_text, WP_STAT_TEXT_SIZE, "%s is off duty, %s%s", user,
            cover[0] ? "covered by " : "with no cover named", cover);
    }
}

bool wp_show_rings(const json_t *event, json_int_t *overdue_key)
{
    const json_t *message = json_object_get(event, "message");
    const json_t *overdue = wp_show_alarm(message);
    if (wp_json_true(event, "quiet")) {
        return false;
    }
    if (overdue && wp_json_number(message, "key") != *overdue_key) {
        *overdue_key = wp_json_number(message, "key");
        return !wp_json_true(overdue, "dismissed");
    }
    bool answered = is_by_person(json_object_get(message, "acknowledged")) ||
                    json_object_get(message, "closed") || json_object_get(message, "declined_here");
    return strcmp(wp_json_text(event, "event"), "remind") == 0 || wp_show_answer_failed(message) ||
           (strcmp(wp_json_text(message, "lane"), "stat") == 0 && wp_show_new(message) && !answered);
}
