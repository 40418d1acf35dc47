/* Reads a page's `work` (docs/reference/agent-pages.md, "Pages"), and describes messages in one line. Pure.
 * Every text is clean, and is empty if there is nothing to say. */
#ifndef WP_CLI_SHOW_PAGE_H
#define WP_CLI_SHOW_PAGE_H

#include <jansson.h>

#define WP_LINE_SIZE 1400U

/* Returns NULL unless the message is a page. */
const json_t *wp_show_work(const json_t *message);
bool wp_show_offers(const json_t *page, const char *action);
/* "STAT ", "urgent " or "". A reply or a notice has no priority of its own to show. */
const char *wp_show_lane(const json_t *message);
/* "noor (Noor Vance) to %cardio", or "you to bob". With `names` (label.h), it uses those instead. */
void wp_show_route(const json_t *message, json_t *names, char ret_text[WP_LINE_SIZE]);
/* A page's status, with how far it has come or why it was declined. If `is_brief`, those replace a status
 * that adds nothing to them. */
void wp_show_standing(const json_t *page, json_t *names, bool is_brief, char ret_text[WP_LINE_SIZE]);
#define WP_WHOLE_COLUMNS 300U

/* What a corrected page said before, or to which earlier heading a text belongs, cut at `columns`. */
void wp_show_heading(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE]);
/* "Written before Marta saw: RR 8", cut at `columns`. */
void wp_show_crossing(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE]);
/* Adds those two of a reply to `text`, each in parentheses. They precede its text, so that no cut loses them.
 */
void wp_show_context(char text[WP_LINE_SIZE], const json_t *message, unsigned columns);
/* Adds the caution, the context, and the text up to `columns`, to `text`. */
void wp_show_excerpt(char text[WP_LINE_SIZE], const json_t *message, unsigned columns);
/* "┌ bob: Any bleeding?", for the member `quote` of a message, or for a message that is to be quoted. */
void wp_show_quote(const json_t *quote, char ret_text[WP_LINE_SIZE]);
/* A message in a list, with its writer unless that is the conversation's peer. A found reply names its page.
 */
void wp_show_preview(const json_t *message, unsigned columns, char ret_text[WP_LINE_SIZE]);
/* "└ Moved to bed 9", for the `follow_up` of a page in a list. */
void wp_show_follow_up(const json_t *follow_up, unsigned columns, char ret_text[WP_LINE_SIZE]);
/* Line `index` of the reply to `details`: reasons, history, then people. Returns false after the last. */
bool wp_show_detail(const json_t *details, size_t index, char ret_text[WP_LINE_SIZE]);
/* Who has given it a thumbs-up, or "". */
void wp_show_reactions(const json_t *message, char ret_text[WP_LINE_SIZE]);
/* Whether an event of the agent should ring the bell. `alert_key` remembers the last alert that rang. */
bool wp_show_rings(const json_t *event, json_int_t *alert_key);

/* The mark of a message that has a later report, and otherwise "". */
const char *wp_show_later(const json_t *message);

/* Appends a line for each person in `away` of the reply to `page`. */
void wp_show_away(char text[WP_LINE_SIZE], const json_t *thread, json_t *names);

#endif
