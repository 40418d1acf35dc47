/* Decides which STAT messages a key or a reply in `wardpost chat` answers. Pure.
 *
 * A STAT is answered only after its text has been on the screen. A key answers the one that the banner last
 * showed, unless it comes too soon to be meant for that one. A reply answers those that had been shown, and
 * goes to those who had paged, when its first character was typed. It answers only the latest sender's,
 * and then goes to no other pager, because "on my way" cannot mean two beds. Its words decide nothing: the
 * user is asked whether it takes the STAT or passes it on. */
#ifndef WP_CLI_CHAT_ANSWER_H
#define WP_CLI_CHAT_ANSWER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/address.h"

#define WP_ANSWERS_PAUSE_MS 700U /* Longer than the delay before a held key repeats. */
#define WP_ANSWERS_TEXT_SIZE 1400U

enum wp_shown { WP_SHOWN_START = 1, WP_SHOWN_END = 2, WP_SHOWN_WHOLE = 3 };

/* All zero is a valid initial state. */
struct wp_answers {
    uint64_t now_ms;       /* Monotonic. */
    uint64_t pause_end_ms; /* A key before this answers nothing. */
    json_int_t banner_key; /* 0: no banner was drawn. */
    char banner_chat[WP_ADDRESS_SIZE];
    json_int_t answered_key; /* By the last key. */
    bool asking;             /* "Take it or pass it on?" is on the screen. A new banner ends that. */
    json_t *shown;           /* For each message's key, the bits of enum wp_shown. */
    json_t *replies; /* For each chat, {"keys", "writer", "pagers", "omitted", "subject", "left_open"}. */
};

enum wp_answer_press {
    WP_PRESS_NOTHING,  /* There is no banner. */
    WP_PRESS_REPEATED, /* It repeats the key that has just answered. */
    WP_PRESS_EARLY,    /* It may be meant for an earlier banner. */
    WP_PRESS_UNSEEN,   /* The message must be shown first. */
    WP_PRESS_ANSWER,
};

void wp_answers_free(struct wp_answers *answers);

/* The banner is drawn for `message`, which may be NULL. */
void wp_answers_banner(struct wp_answers *answers, const json_t *message);
/* These parts (enum wp_shown) of a message are on the screen. */
void wp_answers_shown(struct wp_answers *answers, const json_t *message, int parts);
bool wp_answers_seen(const struct wp_answers *answers, json_int_t key);
/* The agent reports a new or changed message. */
void wp_answers_changed(struct wp_answers *answers, const json_t *message);
/* The key to acknowledge or to decline was pressed. */
enum wp_answer_press wp_answers_press(struct wp_answers *answers);

/* A new reference to what a reply would answer in a chat with these messages and this row (or NULL) in the
 * agent's list. It continues `thread` (or NULL) unless it answers another STAT, which it cannot if it
 * `quotes`. */
json_t *wp_answers_plan(const struct wp_answers *answers, const json_t *messages, const json_t *row,
    const json_t *thread, bool quotes);
/* Such a reply is begun in `chat`. Takes the reference. */
void wp_answers_begin(struct wp_answers *answers, const char *chat, json_t *reply);
/* What the reply in `chat` answers, borrowed, or NULL. */
const json_t *wp_answers_reply(const struct wp_answers *answers, const char *chat);
/* Keeps the reply in `chat` within the team. It then answers no STAT of a non-member. */
void wp_answers_team_only(struct wp_answers *answers, const char *chat);
/* The request `send` to `people` (each with `person`) or, if that is NULL, to the address of `chat`. It takes
 * `text`, and is NULL without one. */
json_t *wp_send_request(const char *chat, const json_t *people, json_t *text, const char *lane);
/* The people among the pagers `waiting` who are not among `chosen`, a new reference. */
json_t *wp_answers_omitted(const json_t *waiting, const json_t *chosen);
/* The member `also` of the request `send`, a new reference; NULL if `pagers` is. */
json_t *wp_answers_also(const json_t *pagers);
/* Adds to `text` who gets `typed` besides the team. `reply` may be a row of the list while nothing is typed.
 */
void wp_answers_describe(const json_t *reply, const char *typed, char text[WP_ANSWERS_TEXT_SIZE]);

#endif
