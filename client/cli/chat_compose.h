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
/* The lines above the entry line: the quotation, and who gets the text besides a team. */
void wp_compose_describe(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE]);

/* Enter sends the text, unless the user has something to choose first. */
void wp_compose_enter(struct wp_chat *chat);
void wp_compose_send(struct wp_chat *chat);
/* The agent has refused the request `send`. Later texts of that screen return too, so that none overtakes. */
void wp_compose_refused(struct wp_chat *chat, const json_t *request, int error, const char *why);

/* How the text on the open page would be sent: as the user has chosen, or else as the page starts. */
enum wp_chat_sequel wp_compose_manner(const struct wp_chat *chat);

#endif
