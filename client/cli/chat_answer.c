/* Invariant: a key in a reply's `keys` is also in `shown`, with its whole text. */
#include "client/cli/chat_answer.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/show.h"

#define SHOWN_MAX 1000U

struct key_text {
    char text[24];
};

static struct key_text key_text(json_int_t key)
{
    struct key_text name;
    (void)snprintf(name.text, sizeof name.text, "%lld", (long long)key);
    return name;
}

void wp_answers_free(struct wp_answers *answers)
{
    json_decref(answers->shown);
    json_decref(answers->replies);
    *answers = (struct wp_answers){0};
}

void wp_answers_banner(struct wp_answers *answers, const json_t *message)
{
    json_int_t key = wp_json_number(message, "key");
    if (answers->banner_key != 0 && answers->banner_key != key) {
        answers->pause_end_ms = answers->now_ms + WP_ANSWERS_PAUSE_MS;
    }
    answers->asking = answers->asking && answers->banner_key == key;
    answers->banner_key = key;
    (void)snprintf(answers->banner_chat, sizeof answers->banner_chat, "%s", wp_json_text(message, "chat"));
}

void wp_answers_shown(struct wp_answers *answers, const json_t *message, int parts)
{
    json_int_t key = wp_json_number(message, "key");
    if (key != answers->banner_key && !wp_json_true(message, "acknowledgeable")) {
        return;
    }
    if (!answers->shown || json_object_size(answers->shown) > SHOWN_MAX) {
        json_decref(answers->shown);
        json_object_clear(answers->replies);
        answers->shown = json_object();
    }
    struct key_text name = key_text(key);
    json_int_t before = wp_json_number(answers->shown, name.text);
    json_object_set_new(answers->shown, name.text, json_integer(before | parts));
}

bool wp_answers_seen(const struct wp_answers *answers, json_int_t key)
{
    struct key_text name = key_text(key);
    return wp_json_number(answers->shown, name.text) == WP_SHOWN_WHOLE;
}

void wp_answers_changed(struct wp_answers *answers, const json_t *message)
{
    bool other_text = wp_json_true(message, "replaced") && wp_show_new(message);
    if (!other_text && wp_json_true(message, "declinable")) {
        return;
    }
    json_int_t key = wp_json_number(message, "key");
    json_t *keys = json_object_get(wp_answers_reply(answers, wp_json_text(message, "chat")), "keys");
    for (size_t i = json_array_size(keys); i-- > 0;) {
        if (json_integer_value(json_array_get(keys, i)) == key) {
            json_array_remove(keys, i);
        }
    }
    if (other_text) {
        struct key_text name = key_text(key);
        json_object_del(answers->shown, name.text);
        answers->pause_end_ms = answers->now_ms + WP_ANSWERS_PAUSE_MS;
    }
}

enum wp_answer_press wp_answers_press(struct wp_answers *answers)
{
    bool early = answers->now_ms < answers->pause_end_ms;
    json_int_t key = answers->banner_key;
    if (key == 0 && !early) {
        return WP_PRESS_NOTHING;
    }
    answers->pause_end_ms = answers->now_ms + WP_ANSWERS_PAUSE_MS; /* So a held key answers only once. */
    if (early) {
        return key == 0 || key == answers->answered_key ? WP_PRESS_REPEATED : WP_PRESS_EARLY;
    }
    if (!wp_answers_seen(answers, key)) {
        return WP_PRESS_UNSEEN;
    }
    answers->answered_key = key;
    return WP_PRESS_ANSWER;
}

/* Who wrote the STAT, also if the message is the cluster's notice about it. */
static const char *writer_of(const json_t *message)
{
    const json_t *sender = json_object_get(json_object_get(message, "cover"), "sender");
    return sender ? wp_address_of_chat(wp_json_text(sender, "chat")) : wp_json_text(message, "from");
}

static void pagers_keep_only(json_t *pagers, const char *user)
{
    for (size_t i = json_array_size(pagers); i-- > 0;) {
        if (strcmp(wp_address_of_chat(wp_json_text(json_array_get(pagers, i), "chat")), user) != 0) {
            json_array_remove(pagers, i);
        }
    }
}

json_t *wp_answers_omitted(const json_t *waiting, const json_t *chosen)
{
    json_t *omitted = json_array();
    for (size_t i = 0; i < json_array_size(waiting); i++) {
        json_t *pager = json_array_get(waiting, i);
        bool is_chosen = false;
        for (size_t k = 0; k < json_array_size(chosen) && !is_chosen; k++) {
            is_chosen =
                strcmp(wp_json_text(json_array_get(chosen, k), "chat"), wp_json_text(pager, "chat")) == 0;
        }
        if (!is_chosen && !wp_json_true(pager, "automated")) {
            json_array_append(omitted, pager);
        }
    }
    return omitted;
}

json_t *wp_answers_plan(const struct wp_answers *answers, const json_t *messages, const json_t *row,
    const json_t *thread, bool quotes)
{
    json_int_t page = wp_json_number(json_object_get(thread, "page"), "key");
    json_int_t subject = wp_json_number(thread, "reply_to");
    json_t *keys = json_array();
    const char *writer = NULL;
    for (size_t i = json_array_size(messages); i-- > 0;) {
        const json_t *message = json_array_get(messages, i);
        json_int_t key = wp_json_number(message, "key");
        if (!wp_json_true(message, "acknowledgeable") || !wp_answers_seen(answers, key) ||
            (quotes && page && key != page)) {
            continue;
        }
        writer = writer ? writer : writer_of(message);
        /* Advice that follows a decline is no answer. */
        if (strcmp(writer, writer_of(message)) == 0 && !json_object_get(message, "declined_here")) {
            if (json_array_size(keys) == 0) {
                subject = json_object_get(message, "cover") ? 0 : key;
            }
            json_array_append_new(keys, json_integer(key));
        }
    }
    const json_t *waiting = json_object_get(row, "pagers");
    const json_t *of_thread = json_object_get(thread, "pagers");
    bool answers_other = writer && json_array_size(keys) > 0 && (!of_thread || subject != page);
    json_t *pagers = json_deep_copy(of_thread && !answers_other ? of_thread : waiting);
    if (answers_other) {
        pagers_keep_only(pagers, writer);
    }
    return json_pack("{s:o, s:s*, s:o*, s:o, s:I}", "keys", keys, "writer", writer, "pagers", pagers,
        "omitted", wp_answers_omitted(waiting, pagers), "subject", of_thread ? subject : 0);
}

void wp_answers_begin(struct wp_answers *answers, const char *chat, json_t *reply)
{
    answers->replies = answers->replies ? answers->replies : json_object();
    json_object_set_new(answers->replies, chat, reply);
}

const json_t *wp_answers_reply(const struct wp_answers *answers, const char *chat)
{
    return json_object_get(answers->replies, chat);
}

void wp_answers_team_only(struct wp_answers *answers, const char *chat)
{
    json_t *reply = json_object_get(answers->replies, chat);
    json_t *keys = json_object_get(reply, "keys");
    json_t *pagers = json_object_get(reply, "pagers");
    pagers_keep_only(pagers, wp_json_text(reply, "writer"));
    if (json_array_size(pagers) > 0 && json_array_size(keys) > 0) {
        json_array_clear(keys);
        json_object_set_new(reply, "left_open", json_true());
    }
    json_array_clear(pagers);
    json_object_del(reply, "subject");
}

json_t *wp_send_request(const char *chat, const json_t *people, json_t *text, const char *lane)
{
    struct wp_address to = wp_address_parse_chat(chat);
    if (!people) {
        return json_pack("{s:s, s:s, s:o, s:s}", "do", "send", to.kind == WP_ADDRESS_TEAM ? "team" : "to",
            to.kind == WP_ADDRESS_ROLE ? chat : to.name, "text", text, "lane", lane);
    }
    json_t *names = json_array();
    for (size_t i = 0; i < json_array_size(people); i++) {
        json_array_append(names, json_object_get(json_array_get(people, i), "person"));
    }
    return json_pack("{s:s, s:o, s:o, s:s}", "do", "send", "people", names, "text", text, "lane", lane);
}

json_t *wp_answers_also(const json_t *pagers)
{
    json_t *also = pagers ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(pagers); i++) {
        const json_t *pager = json_array_get(pagers, i);
        if (!wp_json_true(pager, "automated")) {
            json_array_append_new(also, json_string(wp_address_of_chat(wp_json_text(pager, "chat"))));
        }
    }
    return also;
}

static void text_add(char text[WP_ANSWERS_TEXT_SIZE], const char *first, const char *second)
{
    size_t used = strlen(text);
    (void)snprintf(text + used, WP_ANSWERS_TEXT_SIZE - used, "%s%s", first, second);
}

/* Names the pagers who are `automated`, or the others, after `lead`. Returns whether there are any. */
static bool pagers_add(
    char text[WP_ANSWERS_TEXT_SIZE], const json_t *pagers, bool automated, const char *lead)
{
    bool some = false;
    for (size_t i = 0; i < json_array_size(pagers); i++) {
        const json_t *pager = json_array_get(pagers, i);
        if (wp_json_true(pager, "automated") == automated) {
            text_add(text, some ? ", " : lead, wp_address_of_chat(wp_json_text(pager, "chat")));
            some = true;
        }
    }
    return some;
}

void wp_answers_describe(const json_t *reply, const char *typed, char text[WP_ANSWERS_TEXT_SIZE])
{
    const json_t *pagers = json_object_get(reply, "pagers");
    if (wp_json_true(reply, "left_open")) {
        text_add(text, "Team only: this does not answer the STAT from ", wp_json_text(reply, "writer"));
        text_add(text, ".\n", "");
    }
    if (pagers_add(text, pagers, false, "Your reply also goes to ")) {
        text_add(text, " (not in this team).", typed[0] ? "  Ctrl-O team only\n" : "\n");
    }
    if (pagers_add(text, json_object_get(reply, "omitted"), false, "Your reply does not go to ")) {
        text_add(text, ".  Ctrl-Q quote their message\n", "");
    }
    if (pagers_add(text, pagers, true, "Your reply does not go to ")) {
        text_add(text, " (automated sender).\n", "");
    }
}
