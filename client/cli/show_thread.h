/* The words for a message's place in a thread (docs/developer/threads.md), and the order of conversations.
 * Pure. Each function writes clean text, which is empty if it has nothing to say. */
#ifndef WP_CLI_SHOW_THREAD_H
#define WP_CLI_SHOW_THREAD_H

#include <jansson.h>

#define WP_THREAD_TEXT_SIZE 1400U

/* "┌ bob: Any bleeding?", for the member `quote` of a message, or for a message that is to be quoted. */
void wp_show_quote(const json_t *quote, char ret_text[WP_THREAD_TEXT_SIZE]);
/* To whom a page was forwarded or passed on, and whether it is done. */
void wp_show_progress(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE]);
/* The warning for a text that was passed on without its sender's signature. */
void wp_show_unsigned(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE]);
/* What goes before a conversation's last message in a list: "you: ", or a writer who is not its peer. */
void wp_show_writer(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE]);

/* Moves the rows with something open to the start of `chats` in the agent's reply to that request. Rows get
 * the member `open`, with words such as "not done; ", unless they are open only for being unread. */
void wp_show_open_first(json_t *answer);

#endif
