/* Why: other programs get plain structs and a stable interface; JSON and the agent's socket stay behind it.
 */
#include "client/lib/wardpost.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/agent/talk.h"
#include "proto/address.h"

#define EXPORT __attribute__((visibility("default")))

#define DECLINE_LOOKS 60
#define DECLINE_LOOK_MS 50

struct wardpost {
    struct wp_talk *talk;
    json_t *lent; /* what the caller's strings live in */
    int64_t written_ms;
    char acknowledged_by[WP_NAME_SIZE_MAX + 1];
    bool overdue;
    bool verified;
    char declined_by[WP_NAME_SIZE_MAX + 1];
    bool closed;
    char role[WP_ADDRESS_SIZE];
    bool unread;
    char sentence[512];
};

EXPORT int wardpost_open(const char *home, struct wardpost **ret_line, char *ret_text, size_t text_size)
{
    char path[WP_HOME_SIZE_MAX];
    struct wardpost *line = calloc(1, sizeof *line);
    int error = line ? wp_talk_home(home, path) : WP_E_NOMEM;
    if (error) {
        snprintf(ret_text, text_size, "%s",
            error == WP_E_NOMEM ? wp_error_text(error) : "no data folder is set; set WARDPOST_HOME");
    } else {
        error = wp_talk_open(path, &line->talk, ret_text, text_size);
    }
    if (error) {
        free(line);
        return error;
    }
    *ret_line = line;
    return WP_OK;
}

EXPORT void wardpost_close(struct wardpost **line)
{
    struct wardpost *taken = *line;
    *line = NULL;
    if (taken) {
        wp_talk_close(&taken->talk);
        json_decref(taken->lent);
        free(taken);
    }
}

EXPORT const char *wardpost_word(int error)
{
    return wp_error_slug(error);
}

EXPORT const char *wardpost_sentence(const struct wardpost *line)
{
    return line->sentence;
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text ? text : "";
}

static void message_fill(struct wardpost *line, const json_t *object, struct wardpost_message *message)
{
    *message = (struct wardpost_message){
        .key = json_integer_value(json_object_get(object, "key")),
        .id = text_of(object, "id"),
        .chat = text_of(object, "chat"),
        .from = text_of(object, "from"),
        .text = text_of(object, "text"),
        .lane = text_of(object, "lane"),
        .state = text_of(object, "state"),
        .sealing = text_of(object, "sealing"),
        .reason = text_of(object, "reason"),
        .time_ms = json_integer_value(json_object_get(object, "time")),
        .mine = json_is_true(json_object_get(object, "mine")),
    };
    if (json_object_get(object, "photo") && !message->text[0]) {
        message->text = "[photo]";
    }
    line->written_ms = json_integer_value(json_object_get(object, "written"));
    const json_t *answer = json_object_get(object, "acknowledged");
    snprintf(line->acknowledged_by, sizeof line->acknowledged_by, "%s",
        strcmp(text_of(answer, "by"), "delivery") == 0 ? "" : text_of(answer, "person"));
    line->verified = json_is_true(json_object_get(answer, "verified"));
    line->unread = json_is_true(json_object_get(answer, "notice_only"));
    const json_t *role =
        json_object_get(object, json_object_get(object, "as_role") ? "as_role" : "addressed");
    const char *address = role ? text_of(role, "chat") : message->chat;
    snprintf(line->role, sizeof line->role, "%s",
        address[0] == '%' ? address : "");
    line->overdue = json_object_get(object, "overdue") != NULL;
    const json_t *declined = json_object_get(object, "declined");
    snprintf(line->declined_by, sizeof line->declined_by, "%s",
        text_of(json_array_get(declined, json_array_size(declined) - 1), "person"));
    line->closed = json_object_get(object, "closed") != NULL;
}

EXPORT const char *wardpost_declined_by(const struct wardpost *line)
{
    return line->declined_by;
}

EXPORT bool wardpost_closed_by_operator(const struct wardpost *line)
{
    return line->closed;
}

EXPORT const char *wardpost_acknowledged_by(const struct wardpost *line)
{
    return line->acknowledged_by;
}

EXPORT bool wardpost_overdue(const struct wardpost *line)
{
    return line->overdue;
}

EXPORT const char *wardpost_role(const struct wardpost *line)
{
    return line->role;
}

EXPORT bool wardpost_acknowledged_unread(const struct wardpost *line)
{
    return line->unread;
}

EXPORT bool wardpost_acknowledgement_verified(const struct wardpost *line)
{
    return line->verified;
}

EXPORT int64_t wardpost_written_ms(const struct wardpost *line)
{
    return line->written_ms;
}

/* Asks and keeps the answer for as long as the caller may look at it. */
static int ask(struct wardpost *line, json_t *request)
{
    json_t *answer = NULL;
    line->sentence[0] = '\0';
    int error = wp_talk_ask(line->talk, request, &answer, line->sentence, sizeof line->sentence);
    if (!error) {
        json_decref(line->lent);
        line->lent = answer;
    }
    return error;
}

EXPORT int wardpost_send(
    struct wardpost *line, const struct wardpost_letter *letter, struct wardpost_message *ret_message)
{
    if (!letter->text || !letter->to == !letter->team) {
        snprintf(line->sentence, sizeof line->sentence, "a message needs text and either a user or a team");
        return WP_E_INVALID;
    }
    json_t *request = json_pack("{s:s, s:s, s:s, s:s}", "do", "send", letter->to ? "to" : "team",
        letter->to ? letter->to : letter->team, "text", letter->text, "lane",
        letter->lane ? letter->lane : "routine");
    if (letter->ttl_s) {
        json_object_set_new(request, "ttl", json_integer(letter->ttl_s));
    }
    if (letter->plain) {
        json_object_set_new(request, "plain", json_true());
    }
    int error = ask(line, request);
    if (!error && ret_message) {
        message_fill(line, json_object_get(line->lent, "message"), ret_message);
    }
    return error;
}

EXPORT int wardpost_history(struct wardpost *line, const char *chat, int64_t before, unsigned count,
    void (*each)(void *context, const struct wardpost_message *message), void *context)
{
    json_t *request = json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat, "count", (int)count);
    if (before > 0) {
        json_object_set_new(request, "before", json_integer(before));
    }
    int error = ask(line, request);
    size_t i;
    const json_t *row;
    /* A callback may use the line, which lends another answer then. */
    json_t *answer = error ? NULL : json_incref(line->lent);
    json_array_foreach(json_object_get(answer, "messages"), i, row)
    {
        struct wardpost_message message;
        message_fill(line, row, &message);
        each(context, &message);
    }
    json_decref(answer);
    return error;
}

EXPORT int wardpost_read(struct wardpost *line, const char *chat)
{
    return ask(line, json_pack("{s:s, s:s}", "do", "read", "chat", chat));
}

EXPORT int wardpost_acknowledge(struct wardpost *line, int64_t key)
{
    return ask(line, json_pack("{s:s, s:I}", "do", "acknowledge", "key", (json_int_t)key));
}

/* It polls, because watching would change what wardpost_next gives. */
EXPORT int wardpost_decline(struct wardpost *line, int64_t key)
{
    int error = ask(line, json_pack("{s:s, s:I}", "do", "decline", "key", (json_int_t)key));
    const json_t *message = json_object_get(line->lent, "message");
    for (int i = 0; !error; i++) {
        const char *unsent = text_of(json_object_get(message, "declined_here"), "unsent");
        if (!unsent[0]) {
            return WP_OK;
        }
        bool queued = strcmp(unsent, "queued") == 0;
        if (!queued || i == DECLINE_LOOKS) {
            snprintf(line->sentence, sizeof line->sentence, "%s",
                queued ? "the decline is queued until this device reconnects"
                       : "the service refused the decline; call the sender");
            return queued ? WP_E_TIMEOUT : WP_E_DENIED;
        }
        poll(NULL, 0, DECLINE_LOOK_MS);
        error = ask(line, json_pack("{s:s, s:s, s:I, s:i}", "do", "messages", "chat",
                              text_of(message, "chat"), "before", (json_int_t)key + 1, "count", 1));
        message = json_array_get(json_object_get(line->lent, "messages"), 0);
    }
    return error;
}

EXPORT int wardpost_watch(struct wardpost *line)
{
    return ask(line, json_pack("{s:s}", "do", "watch"));
}

EXPORT int wardpost_next(struct wardpost *line, unsigned timeout_ms, struct wardpost_message *ret_message)
{
    for (;;) {
        json_t *event = NULL;
        int error = wp_talk_next(line->talk, timeout_ms, &event);
        if (error) {
            snprintf(line->sentence, sizeof line->sentence, "%s", wp_error_text(error));
            return error;
        }
        const json_t *message = json_object_get(event, "message");
        if (message) {
            json_decref(line->lent);
            line->lent = event;
            message_fill(line, message, ret_message);
            return WP_OK;
        }
        json_decref(event); /* about the connection: not told here */
    }
}

EXPORT int wardpost_fd(const struct wardpost *line)
{
    return wp_talk_fd(line->talk);
}
