/* Splits a line into words, and matches them against each verb's pattern by backtracking. */
#include "tests/sim/phones/step.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tests/sim/phones/hospital.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/ports.h"
#include "tests/sim/world.h"

#define DAY_S 86400U
#define LATE_S_MAX 60U      /* Each line takes a few seconds, so several lines may name the same minute. */
#define MISTAKE_S_MAX 3600U /* A time that is earlier than this is on the next day. */

struct word {
    const char *text; /* NULL after the last word. */
    bool is_quoted;
};

static const struct sim_verb *const verb_tables[] = {
    sim_setup_verbs, sim_phone_verbs, sim_page_verbs, sim_people_verbs};

/* The story's clock showed `origin_s` at `origin_us`, which is 0 until a line has a time. */
static uint64_t origin_us, origin_s;

/* Cuts `line` into words in place. Returns false if a quotation does not end, or there are too many words. */
static bool words_split(char *line, struct word ret_words[SIM_STEP_WORDS_MAX])
{
    size_t count = 0;
    for (line += strspn(line, " ,"); *line; line += strspn(line, " ,")) {
        bool is_quoted = *line == '"';
        line += is_quoted;
        char *end = line + strcspn(line, is_quoted ? "\"" : " ,");
        if ((is_quoted && !*end) || count == SIM_STEP_WORDS_MAX - 1) {
            return false;
        }
        ret_words[count++] = (struct word){line, is_quoted};
        line = end + (*end != '\0');
        *end = '\0';
    }
    ret_words[count] = (struct word){0};
    return true;
}

static const struct word *furthest; /* No pattern has matched the line beyond this word. */

static bool is_among(const char *text, const char *choices, size_t size)
{
    for (size_t at = 0; at < size;) {
        size_t length = strcspn(choices + at, "| ]");
        if (length == strlen(text) && memcmp(choices + at, text, length) == 0) {
            return true;
        }
        at += length + 1;
    }
    return false;
}

/* Whether `word` fits the pattern's word `key`, of `size` characters. If so, `step` has its value. */
static bool word_match(const char *key, size_t size, const struct word *word, struct sim_step *step)
{
    if (!word->text || word->is_quoted != is_among("TEXT", key, size)) {
        return false;
    }
    if (word->is_quoted) {
        step->text = word->text;
        return true;
    }
    if (is_among("PHONE", key, size)) {
        step->phone = sim_phone_find(word->text);
        return step->phone != NULL;
    }
    if (is_among("POST", key, size)) {
        step->post = sim_post_labelled(word->text);
        return step->post != NULL;
    }
    step->words[step->word_count].key = key;
    step->words[step->word_count++].value = word->text;
    return isupper((unsigned char)key[0]) || is_among(word->text, key, size);
}

static bool match(
    const char *pattern, const struct word *words, struct sim_step step, struct sim_step *ret_step)
{
    pattern += strspn(pattern, " ]");
    if (words > furthest && step.list_count == 0) {
        furthest = words;
    }
    if (*pattern == '[') {
        return match(pattern + 1, words, step, ret_step) ||
               match(strchr(pattern, ']'), words, step, ret_step);
    }
    if (!*pattern) {
        *ret_step = step;
        return !words->text;
    }
    size_t size = strcspn(pattern, " ]");
    if (!is_among("LIST", pattern, size)) {
        return word_match(pattern, size, words, &step) && match(pattern + size, words + 1, step, ret_step);
    }
    while (words->text && !words->is_quoted) {
        step.list[step.list_count++] = (words++)->text;
        if (match(pattern + size, words, step, ret_step)) {
            return true;
        }
    }
    return false;
}

const char *sim_step_word(const struct sim_step *step, const char *key)
{
    for (size_t i = 0; i < step->word_count; i++) {
        if (is_among(key, step->words[i].key, strcspn(step->words[i].key, " ]"))) {
            return step->words[i].value;
        }
    }
    return NULL;
}

bool sim_step_has(const struct sim_step *step, const char *word)
{
    const char *found = sim_step_word(step, word);
    return found && strcmp(found, word) == 0;
}

/* Reads HH:MM or HH:MM:SS. */
static bool time_parse(const char *text, uint64_t *ret_s)
{
    size_t size = strlen(text);
    if ((size != 5 && size != 8) || strspn(text, "0123456789:") != size || text[2] != ':') {
        return false;
    }
    *ret_s = strtoull(text, NULL, 10) * 3600 + strtoull(text + 3, NULL, 10) * 60;
    if (size == 8) {
        *ret_s += strtoull(text + 6, NULL, 10);
    }
    return *ret_s < DAY_S;
}

static uint64_t clock_us(void)
{
    return origin_s * 1000000 + sim_now_us() - origin_us;
}

/* How long it is until the clock shows `time_s`; 0 if that has just passed. */
static uint64_t until_us(uint64_t time_s)
{
    const uint64_t day_us = DAY_S * UINT64_C(1000000);
    uint64_t late_us = (clock_us() + day_us - time_s * 1000000) % day_us;
    if (late_us > MISTAKE_S_MAX * UINT64_C(1000000)) {
        return day_us - late_us;
    }
    if (late_us > LATE_S_MAX * UINT64_C(1000000)) {
        sim_step_fail("it is already %s", sim_step_clock());
    }
    return 0;
}

const char *sim_step_clock(void)
{
    static char text[16];
    unsigned time_s = (unsigned)(clock_us() / 1000000 % DAY_S);
    (void)snprintf(text, sizeof text, "%02u:%02u:%02u", time_s / 3600, time_s / 60 % 60, time_s % 60);
    return text;
}

uint64_t sim_step_wall_ms(const char *time)
{
    uint64_t time_s = 0;
    if (!time_parse(time, &time_s) || origin_us == 0) {
        sim_step_fail("\"%s\" is not a time, or no line has set the clock", time);
    }
    return sim_wall_ms() + until_us(time_s) / 1000;
}

const char *sim_step_minute(uint64_t wall_ms)
{
    static char text[16];
    unsigned time_s = (unsigned)((clock_us() / 1000 + wall_ms - sim_wall_ms()) / 1000 % DAY_S);
    (void)snprintf(text, sizeof text, "%02u:%02u", time_s / 3600, time_s / 60 % 60);
    return text;
}

static void sentence_run(const struct word *words)
{
    furthest = words;
    for (size_t i = 0; i < sizeof verb_tables / sizeof verb_tables[0]; i++) {
        for (const struct sim_verb *verb = verb_tables[i]; verb->pattern; verb++) {
            struct sim_step step;
            if (match(verb->pattern, words, (struct sim_step){0}, &step)) {
                sim_transcript_about(step.post ? sim_post_origin(step.post) : NULL);
                verb->run(&step);
                return;
            }
        }
    }
    sim_step_fail(
        "the line does not go on as expected at \"%s\": check its names, and `wardpost-sim story --help`",
        furthest->text ? furthest->text : "(its end)");
}

uint64_t sim_step_wait_us(const char *line)
{
    char word[16];
    uint64_t time_s = 0;
    (void)snprintf(word, sizeof word, "%.*s", (int)strcspn(line, " "), line);
    if (origin_us == 0 || !time_parse(word, &time_s)) {
        return 0;
    }
    return until_us(time_s);
}

void sim_step_run(const char *line)
{
    struct word words[SIM_STEP_WORDS_MAX];
    char *copy = strdup(line);
    WP_ASSERT(copy);
    bool is_split = words_split(copy, words);
    uint64_t time_s = 0;
    bool has_time = is_split && words[0].text && time_parse(words[0].text, &time_s);
    if (has_time && origin_us == 0) {
        origin_us = sim_now_us();
        origin_s = time_s;
    } else if (has_time) {
        sim_hospital_wait(until_us(time_s));
    }
    sim_transcript_line(line);
    if (!is_split) {
        sim_step_fail("the line has too many words, or a quotation that does not end");
    } else if (!sim_breach_text()[0]) {
        sentence_run(words + has_time);
    }
    sim_transcript_flush();
    free(copy);
}

void sim_step_patterns_print(FILE *out)
{
    for (size_t i = 0; i < sizeof verb_tables / sizeof verb_tables[0]; i++) {
        (void)fputc('\n', out);
        for (const struct sim_verb *verb = verb_tables[i]; verb->pattern; verb++) {
            (void)fprintf(out, "  %s\n", verb->pattern);
        }
    }
}
