/* What a message of the agent (docs/integrator/agent.md) looks like to a person: the same words in a
 * conversation and in tables. Pure. `message` is JSON of the agent; a member that is missing counts as empty.
 */
#ifndef WP_PERSON_SHOW_H
#define WP_PERSON_SHOW_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/json.h"

#define WP_STATUS_SIZE 400U
#define WP_TIME_SIZE 32U

/* Adds to the string in `text`, which has room for `text_size` bytes. What does not fit is cut off. */
__attribute__((format(printf, 3, 4))) void wp_show_append(char *text, size_t text_size, const char *format, ...);
/* Likewise adds `lead` and the `person` of each of `people`, unless there are none. */
void wp_show_people(char *text, size_t text_size, const char *lead, const json_t *people);
/* Likewise adds `lead` and a clean copy of `words`, unless that is empty. */
void wp_show_clean(char *text, size_t text_size, const char *lead, const char *words);

/* The agent's status of a message or of one of its people, such as "✓✓ Read, 2 of 5"; or an empty text. */
void wp_show_status(const json_t *message, char ret_text[WP_STATUS_SIZE]);
bool wp_show_failed(const json_t *message);
/* The agent's caution, or an empty text. Returns whether it is a warning. */
bool wp_show_caution(const json_t *message, char ret_text[WP_STATUS_SIZE]);
/* Whether its sender has corrected it. One-line previews then hide its text. */
bool wp_show_outdated(const json_t *message);

/* Compares two messages by their place in a conversation, and inserts one into an array in that order. */
int wp_show_compare(const json_t *first, const json_t *second);
void wp_show_insert(json_t *messages, json_t *message);

/* Whether its person has not seen it yet; also one that could not be opened. */
bool wp_show_new(const json_t *message);

/* Whether it, or the part for somebody of a team, was kept back because it would have left unencrypted. */
bool wp_show_kept(const json_t *message);

/* Who could read it on the way: "not encrypted", "automated message", or "" when only its people can. */
const char *wp_show_sealing(const json_t *message);

/* When the message was written. */
uint64_t wp_show_written_ms(const json_t *message);

/* Local time as "2026-12-15 14:02". */
void wp_show_time(uint64_t time_ms, char ret_text[WP_TIME_SIZE]);

/* Converts this machine's wall clock to the cluster's time, in which the agent gives all times. */
uint64_t wp_show_now_ms(const json_t *state, uint64_t wall_ms);

/* Clean text of the message, or a sentence in its place when it cannot be opened. Freed by the caller; NULL:
 * no memory. */
char *wp_show_text(const json_t *message, bool lines);

/* Local time as "14:02" today, "yesterday", "Tue" within a week, else "2026-12-15". */
void wp_show_when(uint64_t time_ms, uint64_t now_ms, char *ret_text, size_t text_size);

/* Two lines: since when it is offline and what is queued, then why. Empty while the device is online. */
void wp_show_offline(const json_t *state, uint64_t wall_ms, char *ret_text, size_t text_size);

#endif
