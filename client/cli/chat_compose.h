/* Sends what is typed in `wardpost chat`. Text belongs to the screen on which it was typed: a request names a
 * page only if that page is open, and a refused text returns to its own screen. */
#ifndef WP_CLI_CHAT_COMPOSE_H
#define WP_CLI_CHAT_COMPOSE_H

#include "client/cli/chat_state.h"

/* The request `send` to the address of `chat`, and to the people among `pagers`, which may be NULL. It takes
 * `text`, and is NULL without one. */
json_t *wp_send_request(const char *chat, json_t *text, const char *lane, const json_t *pagers);

/* Whether the open screen has an entry line. */
bool wp_compose_possible(const struct wp_chat *chat);
/* "to bob", or "to ann, cem". A list that may be cut off begins with its length. */
void wp_compose_recipients(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE]);
/* The lines above the entry line: what Enter will do, who is away, and the quotation. */
void wp_compose_describe(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE]);

/* Whether the entry line has more than blanks. */
bool wp_compose_has_text(const struct wp_chat *chat);
/* Whether the user waits for the open page's answer. */
bool wp_compose_is_asker(const struct wp_chat *chat);
/* Whether a text on the open page would be urgent: as the user has chosen, or else as the page starts. */
bool wp_compose_is_urgent(const struct wp_chat *chat);
/* Whether Enter has to ask if the reply is urgent. */
bool wp_compose_asks_manner(const struct wp_chat *chat);
/* Whether the open chat is a team's that the user is not in; and whether a routine text there is a page. */
bool wp_compose_is_outsider(const struct wp_chat *chat);
bool wp_compose_asks_team(const struct wp_chat *chat);

/* Enter sends the text, unless the user has something to choose first. */
void wp_compose_enter(struct wp_chat *chat);
void wp_compose_send(struct wp_chat *chat, bool is_quiet);
/* Moves the entry line's text into `request`. */
void wp_compose_move(struct wp_chat *chat, json_t *request);
/* Returns the request's text, if it has one, to its own screen. Returns that draft, borrowed, or NULL. */
json_t *wp_compose_return(struct wp_chat *chat, const json_t *request);
/* The agent has refused a request with a text. Later texts of that screen return too, so that none overtakes.
 */
void wp_compose_refused(struct wp_chat *chat, const json_t *request, int error, const char *why);

#endif
