/* `wardpost chat` without a terminal: keys, events and answers of the agent go in; requests to the agent and
 * a drawn canvas come out. Pure: no clock, no I/O. One owner thread.
 *
 *     wp_chat_create("@bob", &chat);
 *     while ((request = wp_chat_request(chat))) { ask the agent; wp_chat_answer(chat, request, ...); }
 *     wp_chat_draw(chat, &canvas, now_ms);
 */
#ifndef WP_PERSON_CHAT_H
#define WP_PERSON_CHAT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/cli/canvas.h"
#include "client/cli/edit.h"
#include "proto/address.h"

struct wp_chat;

/* `open` names the first conversation, "@bob" or "#icu"; NULL: the list. WP_OK or WP_E_NOMEM. */
int wp_chat_create(const char *open, struct wp_chat **ret_chat);
void wp_chat_destroy(struct wp_chat **chat);

/* Sets the monotonic time, which ends Undo and tells a repeated key from a deliberate one. Call it before
 * keys, before drawing, and once a second. */
void wp_chat_clock(struct wp_chat *chat, uint64_t mono_ms);

/* A character (any below WP_KEY_NONE) or a key. */
void wp_chat_key(struct wp_chat *chat, uint32_t key);

/* An event of the agent. */
void wp_chat_event(struct wp_chat *chat, const json_t *event);

/* What the agent is to be asked next, a new reference; NULL: nothing. Drawing may want more (older messages).
 * Its member `context` is only for wp_chat_answer. */
json_t *wp_chat_request(struct wp_chat *chat);

/* Whether there is such a request. */
bool wp_chat_wants(const struct wp_chat *chat);

/* Asks for everything again: the agent is another one. */
void wp_chat_refresh(struct wp_chat *chat);

/* The answer to `request`: WP_OK with `answer`, or an error with its sentence. */
void wp_chat_answer(
    struct wp_chat *chat, const json_t *request, int error, const char *text, const json_t *answer);

/* Stops waiting for Undo: queues the request that finishes the page. Call it before the screen goes away. */
void wp_chat_commit(struct wp_chat *chat);

/* Draws on the canvas as it was reset: its size is that of the terminal. */
void wp_chat_draw(struct wp_chat *chat, struct wp_canvas *canvas, uint64_t now_ms);

/* What was typed and not sent on each screen, borrowed: {"@bob": {"text", "lane"}}; "error", "why" and "to"
 * when it was refused. */
json_t *wp_chat_drafts(struct wp_chat *chat);

/* Whether the person or the agent ended it; then `ret_why` is a sentence to leave behind, or "". */
bool wp_chat_over(const struct wp_chat *chat, const char **ret_why);

#endif
