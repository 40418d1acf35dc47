/* The story of a breach. Scenarios record what happens as lines of text, each under a subject: a page, the
 * name of a user, team or role, or everybody. A breach whose text contains the ID of a page is printed with
 * that page's story, so that a seed can be traced without `--trace`.
 *
 *     sim_chronicle_page(id, "%s is shown the text", user);
 *     sim_chronicle_name("%cardio", "passes to %s", user);
 *     sim_breach("I18", "page %s is ended by a notice", sim_id_text(id));
 *
 * 1. A story has the page's own lines. The room that is left goes to the nearest lines of everybody, and of
 *    each name or other page that the page's own lines or the breach mention.
 * 2. Recording draws no random number and schedules no event. Each line is also a line of `--trace`.
 * 3. Every replica applies each entry, so callers record only what the first replica does. */
#ifndef WP_SIM_CHRONICLE_H
#define WP_SIM_CHRONICLE_H

#include <stdint.h>

#define SIM_STORY_LINES_MAX 100U
#define SIM_STORY_SIZE 24576U

/* `id` has WP_UUID_SIZE bytes. A line that is too long is cut. */
void sim_chronicle_page(const uint8_t *id, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The line is printed after the name. */
void sim_chronicle_name(const char *name, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* For faults, and whatever else concerns everybody. */
void sim_chronicle_all(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* The ID as text, which is valid during the next three calls. */
const char *sim_id_text(const uint8_t *id);

/* Writes the story of the first page that `breach` names, or "" if it names no page with a line. */
void sim_chronicle_story(const char *breach, char ret_story[SIM_STORY_SIZE]);
void sim_chronicle_free(void);

#endif
