/* Why this file exists: the command line of wardpostctl follows from the two tables of verbs.h; help, parsing
 * and checks read them and nothing else knows a verb's name. */
#include <getopt.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/cli/help.h"
#include "ctl/cluster/check.h"
#include "ctl/playground/ports.h"
#include "ctl/access/remote.h"
#include "ctl/cli/verbs.h"
#include "proto/address.h"

/* -- parsing
 * ----------------------------------------------------------------------------------------------------- */

/* Words of "SHARD NODE". */
static unsigned words_count(const char *names)
{
    unsigned count = names ? 1 : 0;
    for (; names && *names; names++) {
        count += *names == ' ';
    }
    return count;
}

/* "TEAM USER..." takes any number of the last one, at least one. */
static bool words_open(const char *names)
{
    size_t size = names ? strlen(names) : 0;
    return size > 3 && strcmp(names + size - 3, "...") == 0;
}

static bool group_exists(const char *word)
{
    for (size_t i = 0; ctl_verb_at(i); i++) {
        size_t size = strlen(word);
        if (strncmp(ctl_verb_at(i)->words, word, size) == 0 && ctl_verb_at(i)->words[size] == ' ') {
            return true;
        }
    }
    return false;
}

/* The verb that the first words are; ret_used says how many. NULL: none. */
static const struct ctl_verb *verb_find(char *const *words, int count, int *ret_used)
{
    for (size_t i = 0; ctl_verb_at(i); i++) {
        char text[64];
        int used = (int)words_count(ctl_verb_at(i)->words);
        size_t size = 0;
        for (int k = 0; k < used && k < count && size < sizeof text; k++) {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%s", k ? " " : "", words[k]);
        }
        if (used <= count && size < sizeof text && strcmp(ctl_verb_at(i)->words, text) == 0) {
            *ret_used = used;
            return ctl_verb_at(i);
        }
    }
    return NULL;
}

static int number_parse(
    const char *option, const char *text, unsigned lowest, unsigned highest, unsigned *ret_number)
{
    char *end;
    unsigned long number = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || number < lowest || number > highest) {
        return ctl_fail(
            CTL_USAGE, "invalid --%s \"%s\": expected a number from %u to %u", option, text, lowest, highest);
    }
    *ret_number = (unsigned)number;
    return CTL_OK;
}

static int signal_parse(const char *text, int *ret_signal)
{
    unsigned number;
    if (text[0] >= '0' && text[0] <= '9') {
        int status = number_parse("signal", text, 1, NSIG - 1, &number);
        *ret_signal = status ? *ret_signal : (int)number;
        return status;
    }
    const char *name = strncmp(text, "SIG", 3) == 0 ? text + 3 : text;
    for (int candidate = 1; candidate < NSIG; candidate++) {
        const char *known = sigabbrev_np(candidate);
        if (known && strcmp(known, name) == 0) {
            *ret_signal = candidate;
            return CTL_OK;
        }
    }
    return ctl_fail(CTL_USAGE, "invalid --signal \"%s\": expected KILL, TERM, STOP, CONT or a number", text);
}

static int environment_parse(const char *text, struct ctl_arguments *arguments)
{
    const char *equals = strchr(text, '=');
    if (!equals || equals == text) {
        return ctl_fail(CTL_USAGE, "invalid --env \"%s\": expected NAME=VALUE", text);
    }
    if (arguments->environment_count == CTL_ENVIRONMENT_MAX) {
        return ctl_fail(CTL_USAGE, "--env can be given at most %u times", CTL_ENVIRONMENT_MAX);
    }
    arguments->environment[arguments->environment_count++] = text;
    return CTL_OK;
}

static int shards_parse(const char *text, unsigned *ret_shards)
{
    int status = number_parse("shards", text, 1, 1024, ret_shards);
    if (!status && (*ret_shards & (*ret_shards - 1)) != 0) {
        return ctl_fail(CTL_USAGE, "invalid --shards %u: expected a power of two", *ret_shards);
    }
    return status;
}

static int output_parse(const char *text, bool *ret_json)
{
    if (strcmp(text, "json") != 0 && strcmp(text, "table") != 0) {
        return ctl_fail(CTL_USAGE, "invalid -o \"%s\": expected table or json", text);
    }
    *ret_json = text[0] == 'j';
    return CTL_OK;
}

static size_t row_of(int id)
{
    size_t i = 0;
    while (ctl_options[i + 1].option.name && ctl_options[i].option.val != id) {
        i++;
    }
    return i;
}

/* Joins the values of a rota's list option, so that advice can be added to any command. Returns NULL if the
 * list is too long, and `value` for other options. */
static const char *list_join(int id, const char *value)
{
    static const int ids[] = {
        OPTION_MEMBER(layout), OPTION_MEMBER(shifts), OPTION_MEMBER(ignore), OPTION_MEMBER(domains)};
    static char lists[sizeof ids / sizeof ids[0]][8192];
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        if (ids[i] == id) {
            size_t used = strlen(lists[i]), room = sizeof lists[i] - used;
            return (size_t)snprintf(lists[i] + used, room, "%s%s", used ? ", " : "", value) < room ? lists[i] : NULL;
        }
    }
    return value;
}

/* An option whose ID is OPTION_MEMBER(...). */
static int plain_take(int id, const char *value, struct ctl_arguments *arguments)
{
    const struct ctl_option *row = &ctl_options[row_of(id)];
    char *member = (char *)arguments + (id - OPTION_MEMBER_BASE);
    if (!row->argument) {
        *(bool *)member = true;
        return CTL_OK;
    }
    const char *whole = list_join(id, value);
    if (!whole) {
        return ctl_fail(CTL_USAGE, "--%s is too long", row->option.name);
    }
    *(const char **)(void *)member = whole;
    if (!value[0] && (row->verbs & ~(uint64_t)FOR_ROLE) != FOR_PROFILE) {
        return ctl_fail(CTL_USAGE, "--%s must not be empty", row->option.name);
    }
    return CTL_OK;
}

/* One option into `arguments`; CTL_USAGE when its value is wrong. */
static int option_take(int id, const char *value, struct ctl_arguments *arguments)
{
    switch (id) {
    case OPTION_OUTPUT:
        return output_parse(value, &arguments->json);
    case OPTION_ROUTERS:
        return number_parse("routers", value, 1, WP_PLAYGROUND_ROUTERS_MAX, &arguments->routers);
    case OPTION_GATEWAYS:
        return number_parse("gateways", value, 1, WP_PLAYGROUND_GATEWAYS_MAX, &arguments->gateways);
    case OPTION_BRIDGE:
        arguments->bridges += arguments->bridges == 0;
        return CTL_OK;
    case OPTION_BRIDGES:
        return number_parse("bridges", value, 1, WP_PLAYGROUND_BRIDGES_MAX, &arguments->bridges);
    case OPTION_SHARDS:
        return shards_parse(value, &arguments->shards);
    case OPTION_REACTORS:
        return number_parse("reactors", value, 1, 64, &arguments->reactors);
    case OPTION_PORT_BASE:
        return number_parse("port-base", value, CTL_PORT_BASE_MIN, CTL_PORT_BASE_MAX, &arguments->port_base);
    case OPTION_SIGNAL:
        return signal_parse(value, &arguments->signal);
    case OPTION_ENV:
        return environment_parse(value, arguments);
    case OPTION_PER_MINUTE:
        return number_parse("per-minute", value, 1, 1000000, &arguments->per_minute);
    case OPTION_KEEP:
        return number_parse("keep", value, 1, 100000, &arguments->keep);
    case OPTION_COUNT:
        return number_parse("count", value, 1, 1000000, &arguments->count);
    case OPTION_TIMEOUT:
        return number_parse("timeout", value, 1, 3600, &arguments->timeout_s);
    default:
        return plain_take(id, value, arguments);
    }
}

/* What was asked for besides the arguments. */
struct asked {
    bool help;
    bool version;
    bool seen[CTL_OPTIONS_MAX];
};

static int options_parse(int argc, char **argv, struct ctl_arguments *arguments, struct asked *asked)
{
    struct option options[CTL_OPTIONS_MAX] = {{0}};
    for (size_t i = 0; ctl_options[i].option.name; i++) {
        options[i] = ctl_options[i].option;
    }
    int status = CTL_OK;
    for (int id = getopt_long(argc, argv, "o:h", options, NULL); id != -1 && !status;
         id = status ? -1 : getopt_long(argc, argv, "o:h", options, NULL)) {
        if (id == '?') {
            return CTL_USAGE; /* getopt_long has said what is wrong */
        }
        asked->seen[row_of(id)] = true;
        if (id == OPTION_MEMBER(recipients) || id == OPTION_MEMBER(senders)) {
            wp_address_lower(optarg);
        }
        if (id == OPTION_HELP) {
            asked->help = true;
        } else if (id == OPTION_VERSION) {
            asked->version = true;
        } else {
            status = option_take(id, optarg, arguments);
        }
    }
    return status;
}

/* Whether the verb takes these options and this number of words. */
static int verb_check(const struct ctl_verb *verb, const struct asked *asked, int words_left,
    const struct ctl_arguments *arguments)
{
    bool accepted[CTL_OPTIONS_MAX] = {0};
    for (size_t i = 0; ctl_options[i].option.name; i++) {
        accepted[row_of(ctl_options[i].option.val)] |= (ctl_options[i].verbs & (verb->options | FOR_ALL)) != 0;
    }
    for (size_t i = 0; ctl_options[i].option.name; i++) {
        if (asked->seen[i] && !accepted[i]) {
            return ctl_fail(CTL_USAGE, "%s does not accept --%s", verb->words, ctl_options[i].option.name);
        }
    }
    const char *from = verb->options & FOR_DEVICE ? arguments->from : NULL;
    if (from && strcmp(from, "oldest") != 0 && strcmp(from, "now") != 0) {
        return ctl_fail(CTL_USAGE, "invalid --from \"%s\": expected now or oldest", from);
    }
    int wanted = arguments->all ? 0 : (int)words_count(verb->names);
    wanted -= (verb->options & FOR_INVITE) && arguments->replace && words_left == 1; /* The cluster knows whom. */
    wanted -= verb->names && verb->names[0] == '['; /* "[ID]..." may be none. */
    if (words_open(verb->names) ? words_left < wanted : words_left != wanted) {
        return ctl_fail(CTL_USAGE, "usage: wardpostctl %s%s%s%s [OPTION]...", verb->words,
            verb->names ? " " : "", verb->names ? verb->names : "", verb->options & FOR_RELEASE ? "|--all" : "");
    }
    if ((verb->options & FOR_NODE) && !arguments->node) {
        return ctl_fail(CTL_USAGE, "%s requires --node, for example --node router-1", verb->words);
    }
    return CTL_OK;
}

/* People, devices and teams are named as they are typed, but for capitals. */
static void names_lower(const struct ctl_verb *verb, char *const *words, int count)
{
    static const char *const groups[] = {"user ", "device ", "enrol", "team ", "role "};
    if (verb->names && strncmp(verb->names, "FILE", 4) == 0) {
        return;
    }
    count -= verb->names && (strstr(verb->names, " FILE") || strstr(verb->names, " TEXT"));
    for (unsigned i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        for (int k = 0; k < count && strncmp(verb->words, groups[i], strlen(groups[i])) == 0; k++) {
            wp_address_lower(words[k]);
        }
    }
}

static int verb_unknown(char *const *words, int count)
{
    if (count == 0) {
        return ctl_fail(CTL_USAGE, "no command given; see wardpostctl --help");
    }
    bool group = group_exists(words[0]);
    return ctl_fail(CTL_USAGE, "unknown command \"%s%s%s\"; see wardpostctl %s%s--help", words[0],
        count > 1 ? " " : "", count > 1 ? words[1] : "", group ? words[0] : "", group ? " " : "");
}

/* A restore or recovery never goes to another machine. */
static int socket_find(const struct ctl_verb *verb, const struct asked *asked, struct ctl_arguments *arguments)
{
    bool chosen = arguments->socket || asked->seen[row_of(OPTION_MEMBER(dir))];
    if (arguments->ssh && chosen) {
        return ctl_fail(CTL_USAGE, "--ssh cannot be combined with --socket or --dir");
    }
    if (arguments->ssh) {
        return ctl_remote_from_option(arguments);
    }
    if (chosen || !(verb->options & (FOR_CLUSTER | FOR_EPOCH))) {
        return CTL_OK;
    }
    return ctl_remote_discover(arguments, verb->options & FOR_CLUSTER);
}

static int command_run(int argc, char **argv)
{
    struct ctl_arguments arguments = {.dir = "playground", .routers = 1, .timeout_s = 60, .signal = SIGKILL};
    struct asked asked = {.help = false};
    if (sodium_init() < 0) {
        return ctl_fail(CTL_UNAVAILABLE, "cannot initialise libsodium");
    }
    int status = options_parse(argc, argv, &arguments, &asked);
    if (status) {
        return status;
    }
    char *const *words = argv + optind;
    int count = argc - optind, used = 0;
    if (asked.version) {
        printf("wardpostctl %s\n", WP_VERSION);
        return CTL_OK;
    }
    const struct ctl_verb *verb = verb_find(words, count, &used);
    if (asked.help && (verb || count == 0 || group_exists(words[0]))) {
        if (verb) {
            ctl_help_verb(verb);
        } else if (count) {
            ctl_help_noun(words[0]);
        } else {
            ctl_help_overview();
        }
        return CTL_OK;
    }
    if (!verb) {
        return verb_unknown(words, count);
    }
    status = verb_check(verb, &asked, count - used, &arguments);
    if (!status) {
        status = socket_find(verb, &asked, &arguments);
    }
    if (status) {
        return status;
    }
    names_lower(verb, words + used, count - used);
    for (unsigned i = 0; i < words_count(verb->names); i++) {
        arguments.words[i] = words[used + (int)i];
    }
    arguments.name = arguments.words[0];
    arguments.all_words = words + used;
    arguments.word_count = (unsigned)(count - used);
    return verb->run(&arguments);
}

int main(int argc, char **argv)
{
    if (ctl_check_is_asked(argc, argv)) {
        return ctl_check_run(command_run, argc, argv);
    }
    return command_run(argc, argv);
}
