/* Every setting of a rota is both an option and a key of a feed: --date-order is date_order. An option with a
 * list may be repeated. A key may not, so the line for a feed includes the list that the feed already has. */
#include "ctl/schedule/advice.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"

#define COMMENT_COLUMN 44

json_t *ctl_question_new(const char *format, ...)
{
    va_list values;
    va_start(values, format);
    json_t *question = json_pack("{s:o?, s:[]}", "problem", json_vsprintf(format, values), "answers");
    va_end(values);
    return question;
}

void ctl_question_offer(json_t *question, const char *option, const char *says, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    json_array_append_new(json_object_get(question, "answers"),
        json_pack("{s:s, s:s, s:o}", "option", option, "says", says, "value", json_vsprintf(format, values)));
    va_end(values);
}

void ctl_question_offer_shift(json_t *question, const char *name, bool has_times)
{
    char code[CTL_KEY_SIZE];
    ctl_hours_code(ctl_csv_shown(name), code);
    if (!has_times) {
        ctl_question_offer(question, "shifts", "on call for these hours", "%s=" CTL_HOURS_BLANK, code);
    }
    ctl_question_offer(question, "shifts", has_times ? "on call" : "on call all day", "%s=on", code);
    ctl_question_offer(question, "shifts", "not on call for this role", "%s=off", code);
}

void ctl_question_keep(struct ctl_csv *remarks, json_t *question, json_t **first)
{
    const char *problem = wp_json_string(question, "problem");
    ctl_csv_problem(remarks, "%s", problem ? problem : "invalid entry");
    if (*first || wp_json_count(question, "answers") == 0) {
        json_decref(question);
        return;
    }
    json_object_set_new(question, "line", json_integer(remarks->line));
    *first = question;
}

void ctl_question_ask(struct ctl_schedule *schedule, json_t *question)
{
    ctl_question_keep(&schedule->remarks, question, &schedule->question);
}

void ctl_question_ask_zone(struct ctl_schedule *schedule, const char *problem)
{
    json_t *question = ctl_question_new("%s", problem);
    ctl_question_offer(question, "zone", "such as Europe/London", "AREA/CITY");
    ctl_question_ask(schedule, question);
}

json_t *ctl_question_handover(const char *problem)
{
    json_t *question = ctl_question_new("%s", problem);
    ctl_question_offer(question, "handover", "when a day on call begins, such as 08:00", "HH:MM");
    return question;
}

/* Prints the key for the option at the start of the text, and returns its length. */
[[nodiscard]] static int key_print(FILE *out, const char *option)
{
    int size = (int)strspn(option, "abcdefghijklmnopqrstuvwxyz-");
    for (int i = 0; i < size; i++) {
        (void)fputc(option[i] == '-' ? '_' : option[i], out);
    }
    return size;
}

/* Leaves quoted cells as they are, and so the rest of a sentence that names a whole command. */
static void sentence_reword(json_t *sentence)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (!out) {
        return;
    }
    const char *at = json_string_value(sentence);
    const char *command = strstr(at, "wardpostctl ");
    for (bool is_quoted = false; *at;) {
        is_quoted ^= *at == '"';
        if (is_quoted || strncmp(at, " --", 3) != 0 || (command && at > command)) {
            (void)fputc(*at++, out);
            continue;
        }
        bool is_flag = strncmp(at, " --literal", strlen(" --literal")) == 0;
        (void)fputs(" the key \"", out);
        at += 3 + key_print(out, at + 3);
        (void)fputs(is_flag ? ": true\"" : "\"", out);
    }
    if (fclose(out) == 0) {
        json_string_set(sentence, text);
    }
    free(text);
}

void ctl_advice_reword(struct ctl_csv *remarks)
{
    for (size_t i = 0; i < json_array_size(remarks->problems); i++) {
        sentence_reword(json_array_get(remarks->problems, i));
    }
    for (size_t i = 0; i < json_array_size(remarks->warnings); i++) {
        sentence_reword(json_array_get(remarks->warnings, i));
    }
}

/* Prints text for use between single quotes, with `quote` for each of its own. Returns the bytes printed. */
[[nodiscard]] static int escaped_print(const char *text, const char *quote)
{
    int size = 0;
    for (; *text; text++) {
        size += *text == '\'' ? fprintf(stderr, "%s", quote) : fprintf(stderr, "%c", *text);
    }
    return size;
}

/* `feed` is NULL for the command line. */
static void answer_print(const struct ctl_schedule *feed, const json_t *answer)
{
    const char *option = wp_json_text(answer, "option");
    const char *present = NULL;
    if (feed && strcmp(option, "layout") == 0) {
        present = feed->layout;
    } else if (feed && strcmp(option, "shifts") == 0) {
        present = feed->hours.text;
    }
    int width = fprintf(stderr, "    ");
    if (feed) {
        width += key_print(stderr, option);
        width += fprintf(stderr, ": '");
    } else {
        width += fprintf(stderr, "--%s '", option);
    }
    if (present && present[0]) {
        width += escaped_print(present, "''");
        width += fprintf(stderr, ", ");
    }
    width += escaped_print(wp_json_text(answer, "value"), feed ? "''" : "'\\''");
    (void)fprintf(stderr, "'%*s  # %s\n", width < COMMENT_COLUMN ? COMMENT_COLUMN - width : 0, "",
        wp_json_text(answer, "says"));
}

static void answers_print(const struct ctl_schedule *feed, const json_t *question)
{
    const json_t *answers = json_object_get(question, "answers");
    long long line = wp_json_number(question, "line");
    const char *which = json_array_size(answers) > 1 ? "one of these" : "this";
    if (!answers) {
        return;
    }
    if (feed) {
        (void)fprintf(stderr, "To say what line %lld means, set %s in the feed's YAML file:\n", line, which);
    } else {
        (void)fprintf(stderr, "To say what line %lld means, add %s to the command:\n", line, which);
    }
    for (size_t i = 0; i < json_array_size(answers); i++) {
        answer_print(feed, json_array_get(answers, i));
    }
}

void ctl_question_print(const json_t *question)
{
    answers_print(NULL, question);
}

void ctl_advice_print(const struct ctl_schedule *schedule)
{
    answers_print(schedule->is_feed ? schedule : NULL, schedule->question);
}
