/* The console runs only the verbs whose row sets `console`, and only with the options listed here. None of
 * these takes a file name, and the page's words follow "--". A request therefore cannot reach the caller's
 * files or another cluster. */
#include "ctl/console/run.h"

#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/cli/verbs.h"

#define REQUEST_WORDS_MAX 1000u
#define OWN_WORDS_MAX 16u
#define MESSAGE_SIZE 4096u

static const char *const options[] = {"--action", "--actor", "--after", "--count", "--department", "--device",
    "--from", "--limit", "--name", "--object", "--outcome", "--phone", "--reason", "--search", "--sender",
    "--since", "--state", "--team", "--timeout", "--title", "--to", "--until", "--user", "--valid", "--call",
    "--text", "--by", NULL};
static const char *const switches[] = {
    "--all", "--dry-run", "--no-wait", "--replace", "--self-service", "--shift", NULL};
/* What the verbs of a shared console need from its environment, for the times on a card and for ssh. */
static const char *const inherited[] = {"TZ", "PATH", "TMPDIR", "SSH_AUTH_SOCK", NULL};

struct command_line {
    char verb[32];
    char **environment;
    size_t count;
    const char *words[OWN_WORDS_MAX + REQUEST_WORDS_MAX];
};

static bool listed(const char *const *list, const char *text, size_t size)
{
    while (*list && !wp_slice_equal(wp_text_slice(*list), wp_slice(text, size))) {
        list++;
    }
    return *list != NULL;
}

/* Returns NULL unless the console may run a verb of exactly these words. */
static const struct ctl_verb *allowed_verb_find(const char *words)
{
    const struct ctl_verb *verb;
    for (size_t i = 0; (verb = ctl_verb_at(i)); i++) {
        if (verb->console && strcmp(verb->words, words) == 0) {
            return verb;
        }
    }
    return NULL;
}

/* Whether the first argument, if any, would select another verb, as in `report archive`. */
static bool forms_other_verb(const struct ctl_verb *verb, const char *argument)
{
    if (!argument) {
        return false;
    }
    char words[64];
    snprintf(words, sizeof words, "%s %s", verb->words, argument);
    for (size_t i = 0; ctl_verb_at(i); i++) {
        if (strcmp(ctl_verb_at(i)->words, words) == 0) {
            return true;
        }
    }
    return false;
}

/* A value must be attached, or the option would consume the "--" that follows it. */
static bool option_allowed(const char *text)
{
    const char *equals = strchr(text, '=');
    return equals ? listed(options, text, (size_t)(equals - text)) : listed(switches, text, strlen(text));
}

static void word_add(struct command_line *line, const char *word)
{
    line->words[line->count++] = word;
}

static bool words_add(struct command_line *line, const json_t *words, bool are_options)
{
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        if (!word || (are_options && !option_allowed(word))) {
            return false;
        }
        word_add(line, word);
    }
    return json_is_array(words);
}

static bool line_build(const struct ctl_arguments *console, json_t *request, struct command_line *line)
{
    const char *name;
    json_t *words, *chosen;
    if (json_unpack(request, "{s:s, s:o, s:o}", "verb", &name, "words", &words, "options", &chosen) != 0) {
        return false;
    }
    const struct ctl_verb *verb = allowed_verb_find(name);
    if (!verb || json_array_size(words) + json_array_size(chosen) > REQUEST_WORDS_MAX) {
        return false;
    }
    if (forms_other_verb(verb, json_string_value(json_array_get(words, 0)))) {
        return false;
    }
    word_add(line, "wardpostctl");
    word_add(line, "--json");
    word_add(line, console->socket ? "--socket" : "--dir");
    word_add(line, console->socket ? console->socket : console->dir);
    if (console->ca && (verb->options & FOR_CA)) {
        word_add(line, "--ca");
        word_add(line, console->ca);
    }
    if (!words_add(line, chosen, true)) {
        return false;
    }
    word_add(line, "--");
    snprintf(line->verb, sizeof line->verb, "%s", verb->words);
    for (char *rest = line->verb; rest;) {
        word_add(line, strsep(&rest, " "));
    }
    return words_add(line, words, false);
}

/* Returns the exit status, or -1. */
[[nodiscard]] static int child_run(struct command_line *line, int out, int errors)
{
    posix_spawn_file_actions_t actions;
    pid_t child;
    int status;
    if (posix_spawn_file_actions_init(&actions) != 0) {
        return -1;
    }
    bool ended =
        posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO) == 0 &&
        posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO) == 0 &&
        posix_spawn(&child, "/proc/self/exe", &actions, NULL, (void *)line->words, line->environment) == 0 &&
        waitpid(child, &status, 0) == child;
    posix_spawn_file_actions_destroy(&actions);
    return ended && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static bool result_write(struct command_line *line, int out, int errors)
{
    char text[MESSAGE_SIZE];
    int status = dprintf(out, "{\"output\":[") > 0 ? child_run(line, out, errors) : -1;
    ssize_t size = status < 0 ? -1 : pread(errors, text, sizeof text, 0);
    json_t *message = NULL;
    for (; !message && size >= 0; size--) { /* The text may be cut within a UTF-8 sequence. */
        message = json_stringn(text, (size_t)size);
    }
    char *quoted = json_dumps(message, JSON_ENCODE_ANY);
    bool written = quoted && dprintf(out, "],\"status\":%d,\"message\":%s}", status, quoted) > 0;
    free(quoted);
    json_decref(message);
    return written;
}

int ctl_console_run(const struct ctl_arguments *console, const char *person, json_t *request, int *ret_fd)
{
    char variable[sizeof CTL_PERSON_VARIABLE + 128];
    char *environment[sizeof inherited / sizeof inherited[0] + 1] = {variable};
    snprintf(variable, sizeof variable, CTL_PERSON_VARIABLE "=%s", person ? person : "");
    for (size_t i = 0, count = 1; environ[i] && inherited[count - 1]; i++) {
        if (listed(inherited, environ[i], strcspn(environ[i], "="))) {
            environment[count++] = environ[i];
        }
    }
    struct command_line line = {.environment = person ? environment : environ};
    if (!line_build(console, request, &line)) {
        return WP_E_INVALID;
    }
    int out = memfd_create("output", MFD_CLOEXEC);
    if (out < 0) {
        return WP_E_IO;
    }
    int errors = memfd_create("errors", MFD_CLOEXEC);
    bool written = errors >= 0 && result_write(&line, out, errors);
    if (errors >= 0) {
        close(errors);
    }
    if (!written) {
        close(out);
        return WP_E_IO;
    }
    *ret_fd = out;
    return WP_OK;
}
