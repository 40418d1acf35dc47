/* The line of one verb to the agent of the enrolled device: opens it, asks for the PIN when the device is
 * locked, turns refusals into a sentence and an exit code. */
#ifndef WP_PERSON_HOME_H
#define WP_PERSON_HOME_H

#include "client/agent/talk.h"
#include <stdio.h>

#include "client/cli/command.h"
#include "client/cli/show_page.h"
#include "proto/address.h"

/* The exit code for an error of the agent. */
int wp_exit_of(int error);

/* Opens the line; `unlock`: the verb needs messages, so the PIN is asked for when one is needed. WP_EXIT_OK,
 * or another exit code after a sentence on standard error. */
int wp_home_open(const struct wp_command *command, bool unlock, struct wp_talk **ret_talk);

/* Prints the `warnings` of the agent's `state`, one per line. */
void wp_warnings_print(FILE *out, const char *prefix, const json_t *state);

/* Prints them to standard error if opening `talk` started the agent. */
void wp_home_warn(struct wp_talk *talk);

/* One request (taken). The exit code; a refusal was printed. */
int wp_home_ask(struct wp_talk *talk, json_t *request, json_t **ret_answer);

/* One request (taken) whose refusal is not reported. Returns the reply, or NULL. */
json_t *wp_home_try(struct wp_talk *talk, json_t *request);
json_t *wp_home_details(struct wp_talk *talk, json_int_t key);

/* The message's status, followed by the agent's reasons for it. */
void wp_home_explain(struct wp_talk *talk, const json_t *message, char ret_text[WP_LINE_SIZE]);

/* For a verb whose work is still queued: WP_EXIT_OK, or WP_EXIT_DENIED if the administrator has locked, wiped
 * or removed the device meanwhile. `consequence` is then printed with the reason. */
int wp_home_barred(struct wp_talk *talk, const char *consequence);

/* Whether the device is connected, or an agent that just started may be in a moment; `state` as the agent
 * tells it. */
bool wp_home_connects(const json_t *state);

/* Whether it was connected, or began to try, within the last seconds. */
bool wp_home_fresh(const json_t *state);

/* Reads a PIN: the next line of WARDPOST_PIN_FD, else from the terminal without showing it. WP_OK;
 * WP_E_INVALID: there is neither, or it is empty, too long or given up (said on standard error). The caller
 * wipes it. */
int wp_pin_read(const char *prompt, char ret_pin[WP_PIN_SIZE_MAX + 1]);

/* Applies wp_input_tidy to a new PIN from WARDPOST_PIN_FD. WP_E_INVALID, reported on standard error, if
 * nothing is left. */
int wp_pin_tidy(char pin[WP_PIN_SIZE_MAX + 1]);

/* Asks for a new PIN, on a terminal twice. Errors as above. */
int wp_pin_new(char ret_pin[WP_PIN_SIZE_MAX + 1]);

/* The conversation that a word names, "@bob" or "#icu": bob, @bob, #icu, or none and `command->team`. `first`
 * becomes the number of arguments taken. WP_EXIT_OK, or WP_EXIT_USAGE after a sentence. */
int wp_chat_name(const struct wp_command *command, char ret_chat[WP_NAME_SIZE_MAX + 2], int *ret_first);

/* Prints clean text (taken and wiped; NULL: nothing). Its lines after the first are indented, so that none
 * looks like another message. */
void wp_lines_print(char **text);

/* One message as a row for people (also of several lines), or as JSON. */
void wp_message_print(const struct wp_command *command, struct wp_talk *talk, const json_t *message);

/* Prints a line that names the page to which `reply` belongs, if there is one. */
void wp_page_name_print(FILE *out, const struct wp_command *command, struct wp_talk *talk, const json_t *reply);

/* Warns on standard error of each person on the other side of the page who has gone or left the role. */
void wp_page_away_print(struct wp_talk *talk, const char *id);

/* Lists this user's unfinished pages, each with the command that hands it to `successor`. */
void wp_hand_over_print(const struct wp_command *command, struct wp_talk *talk, const char *successor);

/* Makes the request `send` or `forward` (borrowed) and says what becomes of the message. `chat` is its
 * address, or "" if it goes to a list of people. Returns an exit code. */
int wp_send_run(const struct wp_command *command, struct wp_talk *talk, const char *chat, json_t *request);

/* Prints the reasons for a message's status, its history and its people. */
void wp_details_print(struct wp_talk *talk, const json_t *message);

/* Says on standard error that a message of this user is overdue or delayed, if it is. The object `told`, which
 * may be NULL, remembers the lines so that none is printed twice in a row. */
void wp_overdue_print(struct wp_talk *talk, json_t *told, const json_t *message);

/* The same for the newest ten. Prints nothing if the device is locked. */
void wp_home_overdue_print(struct wp_talk *talk, json_t *told);

/* For a message that is printed and stays unread. JSON is for programs, and does not count. */
void wp_home_previewed(const struct wp_command *command, struct wp_talk *talk, const json_t *message);

/* One JSON value a line on standard output. On a terminal nothing but ASCII, so that no text steers it. */
void wp_json_line(const json_t *value);

/* The cluster's time as the agent knows it; the wall clock if the agent does not answer. */
uint64_t wp_home_now_ms(struct wp_talk *talk);

#endif
