/* What a message of the agent (docs/integrator/agent.md) looks like to a person: the same words in a
 * conversation and in tables. Pure. `message` is JSON of the agent; a member that is missing counts as empty.
 */
#ifndef WP_PERSON_SHOW_H
#define WP_PERSON_SHOW_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A member as text; "" when it is none. */
const char *wp_json_text(const json_t *object, const char *name);
json_int_t wp_json_number(const json_t *object, const char *name);
bool wp_json_true(const json_t *object, const char *name);

/* Adds to the string in `text`, which has room for `text_size` bytes. What does not fit is cut off. */
__attribute__((format(printf, 3, 4))) void wp_show_append(char *text, size_t text_size, const char *format, ...);
/* Likewise adds `lead` and the `person` of each of `people`, unless there are none. */
void wp_show_people(char *text, size_t text_size, const char *lead, const json_t *people);

/* How far an own message came: "queued", "✓ sent", "✓✓ delivered", "✓✓ read", to a team "✓✓ read by 2 of 5";
 * empty for messages of others and for those that failed. */
void wp_show_status(const json_t *message, char *ret_text, size_t text_size);

/* Why an own message will not arrive, and what to do: "✗ not delivered: ..."; empty when there is nothing to
 * say. */
void wp_show_failure(const json_t *message, char *ret_text, size_t text_size);

/* Who cannot receive an own message because their devices are locked or unreachable; empty: nobody. */
void wp_show_warning(const json_t *message, char *ret_text, size_t text_size);

/* Whether its person has not seen it yet; also one that could not be opened. */
bool wp_show_new(const json_t *message);

/* Whether it, or the part for somebody of a team, was kept back because it would have left unencrypted. */
bool wp_show_kept(const json_t *message);

/* Who could read it on the way: "not encrypted", "automated message", or "" when only its people can.
 * "sender not verified" replaces the first two for text in the name of a person. */
const char *wp_show_sealing(const json_t *message);

/* The warning that goes before the text in a one-line preview, with a trailing space; or "". */
const char *wp_show_caution(const json_t *message);
/* The warning that a newer message arrived before this one or may be missing, or "". */
const char *wp_show_overtaken(const json_t *message);
/* The message that represents a conversation in the list. */
const json_t *wp_show_preview(const json_t *chat);

/* When the message was written. An agent of 0.1.0 tells only when the cluster accepted it. */
uint64_t wp_show_written_ms(const json_t *message);

/* "late: arrived 3 hours after it was written"; empty for a message that arrived in time. */
void wp_show_late(const json_t *message, char *ret_text, size_t text_size);

/* "written 09:02 by the sender's clock"; empty unless that unverified time is long before the message's. */
void wp_show_claimed(const json_t *message, char *ret_text, size_t text_size);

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
