/* The output of --help, from the tables of verbs and options. */
#include "ctl/cli/help.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "ctl/cli/verbs.h"

#define PREFIXES_MAX 12

/* A command is listed at the longest prefix of its words that this table has. */
static const struct task {
    const char *heading;
    const char *prefixes[PREFIXES_MAX];
} tasks[] = {
    {"Everyday commands", {"cluster status", "console", "enrol", "user list", "device lock", "role list",
                              "role assign", "message", "report"}},
    {"People", {"user", "directory"}},
    {"Devices", {"device"}},
    {"Teams", {"team"}},
    {"On-call roles", {"role"}},
    {"Unanswered STATs and policies", {"user cover", "team cover", "role escalate", "ring", "policy"}},
    {"Hospital systems", {"bridge", "alias", "user limit", "user watch"}},
    {"Installation and upgrades", {"cluster init", "cluster install", "cluster admit", "cluster await-safe",
                                      "cluster replicate", "cluster upgrade", "clock"}},
    {"Routers and gateways", {"status", "cluster", "node", "gateway", "shard", "relay", "support-bundle"}},
    {"Backup and recovery", {"backup", "report archive", "cluster recover", "cluster set-time"}},
    {"Audit log", {"audit"}},
    {"Certificates and keys", {"ca", "keygen"}},
    {"Test cluster", {"playground"}},
};
#define TASK_COUNT (sizeof tasks / sizeof tasks[0])

static void options_help(uint64_t set)
{
    for (size_t i = 0; ctl_options[i].option.name; i++) {
        const struct ctl_option *row = &ctl_options[i];
        char left[64];
        if (row->verbs & (set | FOR_ALL)) {
            (void)snprintf(left, sizeof left, "--%s%s%s", row->option.name, row->argument ? " " : "",
                row->argument ? row->argument : "");
            printf("  %-22s %s\n", left, row->help);
        }
    }
}

static void exits_help(void)
{
    printf("\nExit status\n");
#define X(name, number, meaning) printf("  %-2d  %s\n", number, meaning);
    CTL_EXIT_TABLE(X)
#undef X
}

void ctl_help_verb(const struct ctl_verb *verb)
{
    printf("Usage: wardpostctl %s%s%s [OPTION]...\n\n%c%s.\n\nExample\n  %s\n\nOptions\n", verb->words,
        verb->names ? " " : "", verb->names ? verb->names : "", toupper(verb->help[0]), verb->help + 1,
        verb->example);
    options_help(verb->options);
    exits_help();
}

static bool verb_starts_with(const struct ctl_verb *verb, const char *words)
{
    size_t size = strlen(words);
    return strncmp(verb->words, words, size) == 0 && (verb->words[size] == ' ' || verb->words[size] == '\0');
}

static const char *prefix_find(const struct ctl_verb *verb)
{
    const char *longest = "";
    for (size_t i = 0; i < TASK_COUNT; i++) {
        for (const char *const *prefix = tasks[i].prefixes; *prefix; prefix++) {
            if (verb_starts_with(verb, *prefix) && strlen(*prefix) > strlen(longest)) {
                longest = *prefix;
            }
        }
    }
    WP_ASSERT(longest[0] != '\0');
    return longest;
}

static void summary_print(const struct ctl_verb *verb)
{
    char left[64];
    (void)snprintf(left, sizeof left, "%s %s", verb->words, verb->names ? verb->names : "");
    printf("  %-31s  %s\n", left, verb->help);
}

static void footer_print(void)
{
    printf("\nCluster commands use --socket PATH or --ssh HOSTS, or else the playground, this machine's\n"
           "router, or the routers of the inventory in the working directory, in that order.\n"
           "Run wardpostctl COMMAND --help for its options and an example.\n\nOptions for all commands\n");
    options_help(0);
    exits_help();
}

static void task_print(const struct task *task)
{
    printf("\n%s\n", task->heading);
    for (const char *const *prefix = task->prefixes; *prefix; prefix++) {
        for (size_t i = 0; ctl_verb_at(i); i++) {
            if (prefix_find(ctl_verb_at(i)) == *prefix) {
                summary_print(ctl_verb_at(i));
            }
        }
    }
}

void ctl_help_overview(void)
{
    printf("Usage: wardpostctl COMMAND [OPTION]...\n");
    for (size_t i = 0; i < TASK_COUNT; i++) {
        task_print(&tasks[i]);
    }
    footer_print();
}

void ctl_help_noun(const char *noun)
{
    printf("Usage: wardpostctl COMMAND [OPTION]...\n\nCommands\n");
    for (size_t i = 0; ctl_verb_at(i); i++) {
        if (verb_starts_with(ctl_verb_at(i), noun)) {
            summary_print(ctl_verb_at(i));
        }
    }
    footer_print();
}
