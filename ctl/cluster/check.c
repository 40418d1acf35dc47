/* Failures are reported in many places, also by getopt and ssh, and all write to standard error. A monitoring
 * system reads standard output, or both as one. The check therefore collects standard error in a memory
 * file, and prints it after the summary. */
#include "ctl/cluster/check.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/json.h"

#define UNKNOWN 3
#define FAILURE_PREFIX "wardpostctl: "

static const char *const states[] = {"OK", "WARNING", "CRITICAL"};
static const char *const labels[] = {"Notice", "Warning", "Critical"};

/* --- the result --- */

int ctl_audience_check(const struct ctl_arguments *arguments)
{
    if (!arguments->audience) {
        return CTL_OK;
    }
    if (!arguments->check) {
        return ctl_fail(CTL_USAGE, "--audience needs --check");
    }
    for (enum wp_alarm_kind kind = 0; kind < WP_ALARM_KINDS; kind++) {
        if (strcmp(wp_alarm_audience(kind), arguments->audience) == 0) {
            return CTL_OK;
        }
    }
    return ctl_fail(CTL_USAGE, "--audience must be administrator, clinical or helpdesk");
}

/* A word of a later release is the administrator's. */
static void list_select(json_t *list, const char *member, const char *audience)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        enum wp_alarm_kind kind = wp_alarm_kind_of(ctl_text_of(json_array_get(list, i), member));
        if (strcmp(wp_alarm_audience(kind), audience) != 0) {
            json_array_remove(list, i);
        }
    }
}

void ctl_audience_select(json_t *view, const char *audience)
{
    list_select(json_object_get(view, "alarms"), "alarm", audience);
    list_select(json_object_get(view, "warnings"), "warning", audience);
    if (strcmp(audience, "administrator") != 0) { /* The router's summary is about replicas. */
        json_object_set_new(view, "summary", json_sprintf("nothing urgent for the audience %s", audience));
    }
}

/* A word of a later release counts as critical. */
static enum wp_severity severity_of(const json_t *entry)
{
    enum wp_severity severity = WP_SEVERITY_NOTICE;
    while (severity < WP_SEVERITY_CRITICAL && !wp_json_is(entry, "severity", wp_severity_word(severity))) {
        severity++;
    }
    return severity;
}

/* An entry that this program has made counts as having lasted. */
static enum wp_severity list_complete(json_t *list, const char *member)
{
    enum wp_severity worst = WP_SEVERITY_NOTICE;
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *entry = json_array_get(list, i);
        enum wp_alarm_kind kind = wp_alarm_kind_of(ctl_text_of(entry, member));
        if (!json_object_get(entry, "severity") && kind < WP_ALARM_KINDS) {
            json_object_set_new(
                entry, "severity", json_string(wp_severity_word(wp_alarm_rule_of(kind).severity)));
        }
        worst = MAX(worst, severity_of(entry));
    }
    return worst;
}

enum wp_severity ctl_health_complete(json_t *view)
{
    static const char *const words[] = {"ok", "warning", "critical"};
    enum wp_severity of_alarms = list_complete(json_object_get(view, "alarms"), "alarm");
    enum wp_severity of_warnings = list_complete(json_object_get(view, "warnings"), "warning");
    enum wp_severity worst = MAX(of_alarms, of_warnings);
    json_object_set_new(view, "health", json_string(words[worst]));
    return worst;
}

/* Prints `size` bytes of text as part of one line. */
static void text_print(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        char character = text[i];
        if (character == '|') {
            character = '/';
        } else if ((unsigned char)character < ' ') {
            character = ' ';
        }
        putchar(character);
    }
}

static void member_print(const json_t *object, const char *member)
{
    const char *text = ctl_text_of(object, member);
    text_print(text, strlen(text));
}

/* "|" can occur only in a string, where its escape means the same. */
static void json_print(const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    for (const char *at = text; at && *at; at++) {
        if (*at == '|') {
            fputs("\\u007c", stdout);
        } else {
            putchar(*at);
        }
    }
    putchar('\n');
    free(text);
}

/* Returns a new array of the alarms and warnings, the most severe first. */
static json_t *entries_sort(const json_t *view)
{
    static const char *const lists[] = {"alarms", "warnings"};
    json_t *sorted = json_array();
    for (int severity = WP_SEVERITY_CRITICAL; severity >= WP_SEVERITY_NOTICE; severity--) {
        for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
            const json_t *list = json_object_get(view, lists[k]);
            for (size_t i = 0; i < json_array_size(list); i++) {
                if ((int)severity_of(json_array_get(list, i)) == severity) {
                    json_array_append(sorted, json_array_get(list, i));
                }
            }
        }
    }
    return sorted;
}

static void summary_print(const json_t *view, const json_t *entries)
{
    size_t problems = 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        problems += severity_of(json_array_get(entries, i)) > WP_SEVERITY_NOTICE;
    }
    if (problems == 0) {
        printf("WARDPOST %s - ", states[WP_SEVERITY_NOTICE]);
        member_print(view, "summary");
    } else {
        printf("WARDPOST %s - ", states[severity_of(json_array_get(entries, 0))]);
        member_print(json_array_get(entries, 0), "text");
    }
    if (problems > 1) {
        printf(" (and %zu more)", problems - 1);
    }
    putchar('\n');
}

static void entry_print(const json_t *entry)
{
    enum wp_severity severity = severity_of(entry);
    printf("%s: ", labels[severity]);
    member_print(entry, json_object_get(entry, "alarm") ? "alarm" : "warning");
    printf(": ");
    member_print(entry, "text");
    long long rises_in_s = wp_json_number(entry, "rises_in_s");
    if (rises_in_s > 0 && severity < WP_SEVERITY_CRITICAL) {
        printf(" (%s in %lld s)", wp_severity_word(severity + 1), rises_in_s);
    }
    putchar('\n');
}

void ctl_check_print(const json_t *view, bool json)
{
    if (json) {
        json_print(view);
        return;
    }
    json_t *entries = entries_sort(view);
    summary_print(view, entries);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        entry_print(json_array_get(entries, i));
    }
    if (!wp_json_is(view, "health", "ok")) {
        puts("For the next steps, run wardpostctl cluster status");
    }
    json_decref(entries);
}

/* --- failures --- */

static bool has_word(int argc, char **argv, const char *word)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], word) == 0) {
            return true;
        }
    }
    return false;
}

/* getopt also takes an abbreviation of a long option. */
static bool has_option(int argc, char **argv, const char *option, size_t size_min)
{
    for (int i = 1; i < argc; i++) {
        size_t size = strcspn(argv[i], "=");
        if (size >= size_min && strncmp(argv[i], option, size) == 0) {
            return true;
        }
    }
    return false;
}

bool ctl_check_is_asked(int argc, char **argv)
{
    return has_option(argc, argv, "--check", strlen("--ch")) &&
           (has_word(argc, argv, "cluster") || has_word(argc, argv, "status"));
}

static bool is_json_asked(int argc, char **argv)
{
    return has_option(argc, argv, "--json", strlen("--js")) || has_word(argc, argv, "json") ||
           has_word(argc, argv, "-ojson") || has_word(argc, argv, "--output=json");
}

/* The summary is this program's first complaint. Those of ssh may come before it. */
static void unknown_print(const char *messages, bool json)
{
    const char *summary = "the check failed";
    const char *complaint = strstr(messages, FAILURE_PREFIX);
    if (complaint) {
        summary = complaint + strlen(FAILURE_PREFIX);
    }
    size_t size = strcspn(summary, "\n");
    if (json) {
        json_t *result =
            json_pack("{s:s, s:o?}", "health", "unknown", "summary", json_stringn(summary, size));
        json_print(result);
        json_decref(result);
        fputs(messages, stderr);
        return;
    }
    printf("WARDPOST UNKNOWN - ");
    text_print(summary, size);
    putchar('\n');
    for (const char *line = messages; *line; line += strspn(line, "\n")) {
        size = strcspn(line, "\n");
        if (summary < line || summary > line + size) {
            text_print(line, size);
            putchar('\n');
        }
        line += size;
    }
}

int ctl_check_run(int (*program)(int argc, char **argv), int argc, char **argv)
{
    bool json = is_json_asked(argc, argv);
    int original = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    int collected = memfd_create("stderr", MFD_CLOEXEC);
    if (collected >= 0) {
        dup2(collected, STDERR_FILENO);
    }
    int status = program(argc, argv);
    char messages[8192] = {};
    if (collected >= 0 && pread(collected, messages, sizeof messages - 1, 0) < 0) {
        messages[0] = '\0';
    }
    if (original >= 0) {
        dup2(original, STDERR_FILENO);
    }
    if (status > WP_SEVERITY_CRITICAL) {
        unknown_print(messages, json);
        return UNKNOWN;
    }
    fflush(stdout);
    fputs(messages, stderr);
    return status;
}
