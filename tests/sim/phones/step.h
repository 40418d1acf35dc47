/* One line of a story: an optional time, and a sentence that matches the pattern of a verb.
 *
 * In a pattern, a word stands for itself, `a|b` for one of those words, and `[...]` for an optional part.
 * These capture a value for the verb:
 *
 *     PHONE    the name of a phone, such as ana or ana/desk
 *     POST     the name of an earlier page or message
 *     TEXT     a text in double quotes
 *     LIST     all further words up to the pattern's next word
 *     NAME     and any other capital word: one word
 */
#ifndef WP_SIM_PHONES_STEP_H
#define WP_SIM_PHONES_STEP_H

#include <stdio.h>

#include "tests/sim/phones/facts.h"
#include "tests/sim/phones/phone.h"

#define SIM_STEP_WORDS_MAX 32U

struct sim_step {
    struct sim_phone *phone;
    struct sim_post *post;
    const char *text; /* NULL if there is none. */
    const char *list[SIM_STEP_WORDS_MAX];
    size_t list_count;
    struct {
        const char *key, *value;
    } words[SIM_STEP_WORDS_MAX];
    size_t word_count;
};

struct sim_verb {
    const char *pattern;
    void (*run)(const struct sim_step *step);
};

/* Each table ends with {0}. The first pattern that matches decides. */
extern const struct sim_verb sim_setup_verbs[], sim_phone_verbs[], sim_page_verbs[], sim_people_verbs[];

/* The word that a capital word of the pattern has captured, or NULL. */
const char *sim_step_word(const struct sim_step *step, const char *key);
/* Whether the line has this word of its pattern. */
bool sim_step_has(const struct sim_step *step, const char *word);
/* The story cannot go on, because it is wrong or its set-up has failed. */
#define sim_step_fail(...) sim_breach("story", __VA_ARGS__)

/* Waits until the line's time, adds it to the transcript, and runs it. */
void sim_step_run(const char *line);
/* How long the clock would run before this line. */
uint64_t sim_step_wait_us(const char *line);
/* The story's clock, as HH:MM:SS. */
const char *sim_step_clock(void);
/* The wall clock, in milliseconds, at which the story's clock next shows `time`. */
uint64_t sim_step_wall_ms(const char *time);
/* What the story's clock showed at this time of the wall clock, as HH:MM. Valid until the next call. */
const char *sim_step_minute(uint64_t wall_ms);
void sim_step_patterns_print(FILE *out);

#endif
