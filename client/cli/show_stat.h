/* The words for acknowledgements, overdue messages and people who are off duty. Pure. Each function writes an
 * empty text if it has nothing to say. Only usernames and team names appear, so the texts are clean. */
#ifndef WP_CLI_SHOW_STAT_H
#define WP_CLI_SHOW_STAT_H

#include <jansson.h>
#include <stdbool.h>

#define WP_STAT_TEXT_SIZE 1400U

/* "✓ acknowledged by bob", or that it was declined or closed, or that it is overdue, who was told, and to
 * call. For a message that was taken back, it is wp_show_recall. */
void wp_show_acknowledgement(const json_t *message, char ret_text[WP_STAT_TEXT_SIZE]);
/* The member `overdue` or `delayed` of this user's message, or NULL. */
const json_t *wp_show_alarm(const json_t *message);
/* A line for a verb, if the message has such an alarm and that is not dismissed. `told` is an object that
 * remembers the lines for each message, so that none comes twice in a row; it may be NULL. */
void wp_show_overdue(json_t *told, const json_t *message, char ret_text[WP_STAT_TEXT_SIZE]);
/* The username of the person who has read the STAT and acknowledged it, or "". */
const char *wp_show_taker(const json_t *message);
/* Whether a list of conversations marks it as failed. A STAT that somebody has since dealt with is not. */
bool wp_show_list_failure(const json_t *message);
/* Whether the cluster has refused this user's decline or closing. */
bool wp_show_answer_failed(const json_t *message);
/* "bob is off duty, covered by carol". `profile` has the members `off_duty` and `cover`. */
void wp_show_duty(const char *user, const json_t *profile, char ret_text[WP_STAT_TEXT_SIZE]);
/* Whether an event of the agent should ring the bell. `overdue_key` remembers the last overdue message. */
bool wp_show_rings(const json_t *event, json_int_t *overdue_key);

#endif
