/* Who gets the text that is typed in `wardpost chat`: the people of a thread, or the conversation's address.
 *
 * Invariant: a message goes to exactly those whom the entry line names. They follow the agent's `thread`
 * until the first character is typed, and from then on change only by the user's keys. */
#ifndef WP_CLI_CHAT_TARGET_H
#define WP_CLI_CHAT_TARGET_H

#include "client/cli/chat_state.h"
#include "client/cli/show_thread.h"

/* Asks for the open conversation's thread. `anew` forgets the user's choices. */
void wp_target_ask(struct wp_chat *chat, bool anew);
/* The agent's answer to `thread`, and to `role`. */
void wp_target_take(struct wp_chat *chat, const json_t *request, const json_t *answer);
void wp_target_holder_take(struct wp_chat *chat, const json_t *role);
/* Checks whether the person whose conversation is open is off duty, and who holds its role or its page's. */
void wp_chat_profile_ask(struct wp_chat *chat);
/* What wp_target_begin would settle now, a new reference. */
json_t *wp_target_plan(const struct wp_chat *chat);
/* Settles which STAT messages the typed text answers, and which pagers get it. */
void wp_target_begin(struct wp_chat *chat);

/* Takes a key that changes the recipients or the quotation. Returns false if it means nothing here. */
bool wp_target_key(struct wp_chat *chat, uint32_t key);
/* The people who get the text, as a new array of {"person"}; NULL if it goes to the address. */
json_t *wp_target_people(const struct wp_chat *chat);
/* Adds the quotation, and the keys that are on offer, to `text`. Each line ends with a newline. */
void wp_target_describe(const struct wp_chat *chat, char *text, size_t text_size);

/* The request `send` for the typed text, which also ends the quotation. NULL if the recipients of a
 * quotation are not known yet. */
json_t *wp_target_send(struct wp_chat *chat);
/* The agent has refused the last message in the conversation `name`, so those choices apply again. */
void wp_target_restore(struct wp_chat *chat, const char *name);

#endif
