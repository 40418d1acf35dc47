/* The words for roles and covers, the same in the chat and in the output of verbs. Each function writes "" if
 * there is nothing to say, and its text is safe for a terminal. */
#ifndef WP_CLI_SHOW_ROLE_H
#define WP_CLI_SHOW_ROLE_H

#include <jansson.h>
#include <stdbool.h>

#define WP_ROLE_TEXT_SIZE 640U

/* What follows the sender's name: " to %cardio", " as %cardio" or " as cover for %cardio"; then the
 * people of a list, and ", passed on by cem". */
void wp_show_addressed(const json_t *message, char ret_text[WP_ROLE_TEXT_SIZE]);
/* Why this user has a message that was for somebody else; or an empty text. */
const char *wp_show_why_here(const json_t *message);
/* Who else may get this user's open STAT. */
void wp_show_planned(const json_t *message, char ret_text[WP_ROLE_TEXT_SIZE]);
/* Why a page may not reach somebody, such as "has no device". `person` is as in the reply to `reach`. */
void wp_show_obstacle(const json_t *person, char ret_text[WP_ROLE_TEXT_SIZE]);
/* Who holds a role and until when, and their obstacle. `role` is as in the reply to the request `role`. */
void wp_show_holder(const json_t *role, char ret_text[WP_ROLE_TEXT_SIZE]);

#endif
