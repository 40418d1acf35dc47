/* Why this file exists: the command line of `wardpost` follows from the tables of verbs.h, and leads to one
 * of two ways: the agent of an enrolled device, or with --as a device with a secret that connects by itself.
 */
#include <getopt.h>
#include <malloc.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "client/cli/text.h"
#include "client/cli/verbs.h"
#include "proto/address.h"

struct arguments {
    struct wp_command command;
    const char *home;
    const char *as;
    const char *dir;
    const char *secret_file;
    const char *ca;
    const char *seen_file;
    bool tls;
    bool help;
    bool seen[WP_OPTIONS_MAX];
};

static int number_parse(const char *name, const char *text, uint32_t highest, uint32_t *ret_value)
{
    char *end;
    unsigned long value = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || value == 0 || value > highest) {
        fprintf(
            stderr, "wardpost: invalid --%s \"%s\": expected a number from 1 to %u\n", name, text, highest);
        return WP_E_INVALID;
    }
    *ret_value = (uint32_t)value;
    return WP_OK;
}

static int lane_parse(const char *text, Wp__Lane *ret_lane)
{
    for (unsigned i = 0; i <= WP__LANE__STAT; i++) {
        if (strcmp(text, wp_lane_name((Wp__Lane)i)) == 0) {
            *ret_lane = (Wp__Lane)i;
            return WP_OK;
        }
    }
    fprintf(stderr, "wardpost: invalid --lane \"%s\": expected stat, urgent or routine\n", text);
    return WP_E_INVALID;
}

static int id_parse(const char *text, struct wp_command *command)
{
    command->has_id =
        wp_uuid_parse(wp_slice(text, strlen(text)), command->id) == WP_OK && wp_uuid7_valid(command->id);
    if (!command->has_id) {
        fprintf(stderr, "wardpost: invalid --id \"%s\": expected a version 7 UUID\n", text);
    }
    return command->has_id ? WP_OK : WP_E_INVALID;
}

static int output_parse(const char *text, struct wp_command *command)
{
    command->json = strcmp(text, "json") == 0;
    if (!command->json && strcmp(text, "table") != 0) {
        fprintf(stderr, "wardpost: invalid -o \"%s\": expected table or json\n", text);
        return WP_E_INVALID;
    }
    return WP_OK;
}

static int gateway_parse(const char *text, struct wp_command *command)
{
    int error = wp_profile_gateway_add(&command->profile, text);
    if (error) {
        fprintf(stderr, "wardpost: invalid --gateway \"%s\": expected HOST:PORT\n", text);
    }
    return error;
}

static int manner_parse(const char *text, struct wp_command *command)
{
    static const char *const manners[] = {"auto", "normal", "urgent", "quiet"};
    for (size_t i = 0; i < sizeof manners / sizeof manners[0]; i++) {
        if (strcmp(text, manners[i]) == 0) {
            command->manner = manners[i];
            return WP_OK;
        }
    }
    fprintf(stderr, "wardpost: invalid --manner \"%s\": expected auto, normal, urgent or quiet\n", text);
    return WP_E_INVALID;
}

static int passing_set(const char *passing, struct wp_command *command)
{
    if (command->passing && strcmp(command->passing, passing) != 0) {
        fputs("wardpost: choose only one of --add, --instead, --hand-over and --for-asker\n", stderr);
        return WP_E_INVALID;
    }
    command->passing = passing;
    return WP_OK;
}

/* Options that are kept as they are: the place of a text, or of a switch. */
static bool option_keep(struct arguments *arguments, int id, const char *value)
{
    struct wp_command *command = &arguments->command;
    const struct {
        int id;
        const char **text;
        bool *flag;
    } rows[] = {{WP_OPTION_HOME, &arguments->home, NULL}, {WP_OPTION_AS, &arguments->as, NULL},
        {WP_OPTION_DIR, &arguments->dir, NULL}, {WP_OPTION_SECRET_FILE, &arguments->secret_file, NULL},
        {WP_OPTION_SEEN, &arguments->seen_file, NULL}, {WP_OPTION_CA, &arguments->ca, &arguments->tls},
        {WP_OPTION_TLS, NULL, &arguments->tls}, {WP_OPTION_TEAM, &command->team, NULL},
        {WP_OPTION_WAIT, NULL, &command->wait}, {WP_OPTION_PLAIN, NULL, &command->plain},
        {WP_OPTION_REPLY, NULL, &command->reply}, {WP_OPTION_REPLY_TO, &command->reply_to, NULL},
        {WP_OPTION_IDS, NULL, &command->ids}, {WP_OPTION_PAGE, NULL, &command->as_page},
        {WP_OPTION_ANNOUNCE, NULL, &command->announces},
        {WP_OPTION_DEVICE, &command->device, NULL}, {WP_OPTION_PIN, NULL, &command->pin},
        {WP_OPTION_YES, NULL, &command->yes}, {WP_OPTION_NO, NULL, &command->no},
        {WP_OPTION_ALL, NULL, &command->all}, {WP_OPTION_HELP, NULL, &arguments->help}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].id != id) {
            continue;
        }
        if (rows[i].text) {
            *rows[i].text = value;
        }
        if (rows[i].flag) {
            *rows[i].flag = true;
        }
        return true;
    }
    return false;
}

static int option_take(struct arguments *arguments, int id, const char *value)
{
    struct wp_command *command = &arguments->command;
    uint32_t seconds = 0;
    int error = WP_OK;
    if (option_keep(arguments, id, value)) {
        return WP_OK;
    }
    switch (id) {
    case WP_OPTION_GATEWAY:
        return gateway_parse(value, command);
    case WP_OPTION_LANE:
        command->has_lane = true;
        return lane_parse(value, &command->lane);
    case WP_OPTION_MANNER:
        return manner_parse(value, command);
    case WP_OPTION_ADD:
        return passing_set("add", command);
    case WP_OPTION_INSTEAD:
        return passing_set("instead", command);
    case WP_OPTION_HAND_OVER:
        return passing_set("own_part", command);
    case WP_OPTION_FOR_ASKER:
        return passing_set("for_asker", command);
    case WP_OPTION_TTL:
        return number_parse("ttl", value, 30u * 24 * 3600, &command->ttl_s);
    case WP_OPTION_TIMEOUT:
        error = number_parse("timeout", value, 24u * 3600, &seconds);
        command->timeout_ms = seconds * 1000;
        return error;
    case WP_OPTION_NUMBER:
        return number_parse("count", value, 1000000000u, &command->count);
    case WP_OPTION_ID:
        return id_parse(value, command);
    case WP_OPTION_OUTPUT:
        return output_parse(value, command);
    case WP_OPTION_VERSION:
        printf("wardpost %s\n", WP_VERSION);
        exit(WP_EXIT_OK);
    default:
        fprintf(stderr, "wardpost: see wardpost --help\n");
        return WP_E_INVALID;
    }
}

/* getopt_long takes a word of a message for an option if it begins with a dash. */
static void dash_hint(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        bool send = strcmp(argv[i], "send") == 0;
        if (send || strcmp(argv[i], "search") == 0) {
            fprintf(stderr,
                "wardpost: if the text begins with a dash, put -- before it, after all options:\n  wardpost "
                "%s -- \"-5 mmol/L\"\n",
                send ? "send bob" : "search");
            return;
        }
    }
}

static int options_parse(int argc, char **argv, struct arguments *arguments)
{
    struct option options[WP_OPTIONS_MAX] = {{0}};
    for (size_t i = 0; wp_options[i].option.name; i++) {
        options[i] = wp_options[i].option;
    }
    for (int id; (id = getopt_long(argc, argv, "ho:", options, NULL)) != -1;) {
        if (id == WP_OPTION_AS || id == WP_OPTION_TEAM || id == WP_OPTION_DEVICE) {
            wp_address_lower(optarg);
        }
        if (option_take(arguments, id, optarg) != WP_OK) {
            if (id == '?' || id == WP_OPTION_OUTPUT) {
                dash_hint(argc, argv);
            }
            return WP_E_INVALID;
        }
        for (size_t i = 0; options[i].name; i++) {
            arguments->seen[i] |= options[i].val == id;
        }
    }
    return WP_OK;
}

static int profile_fill(struct arguments *arguments, char *text, size_t text_size)
{
    struct wp_profile *profile = &arguments->command.profile;
    if (profile->gateway_count == 0) {
        return wp_profile_from_playground(
            arguments->dir, arguments->as, arguments->tls, profile, text, text_size);
    }
    profile->tls = arguments->tls;
    snprintf(profile->username, sizeof profile->username, "%s", arguments->as);
    snprintf(profile->ca_path, sizeof profile->ca_path, "%s", arguments->ca ? arguments->ca : "");
    snprintf(profile->seen_path, sizeof profile->seen_path, "%s",
        arguments->seen_file ? arguments->seen_file : "");
    if (!arguments->secret_file) {
        snprintf(text, text_size, "--gateway requires --secret-file FILE");
        return WP_E_INVALID;
    }
    return wp_profile_secret_load(arguments->secret_file, profile, text, text_size);
}

/* Letters to change, add or leave out to get from one word to the other (Levenshtein). */
static size_t distance(const char *a, const char *b)
{
    size_t row[32], size = strlen(b);
    if (size >= 32) {
        return size;
    }
    for (size_t k = 0; k <= size; k++) {
        row[k] = k;
    }
    for (size_t i = 0; a[i]; i++) {
        size_t corner = row[0];
        row[0] = i + 1;
        for (size_t k = 0; k < size; k++) {
            size_t change = corner + (a[i] != b[k]), other = (row[k] < row[k + 1] ? row[k] : row[k + 1]) + 1;
            corner = row[k + 1];
            row[k + 1] = change < other ? change : other;
        }
    }
    return row[size];
}

/* The verb that somebody may have meant. */
static const char *verb_guess(const char *typed)
{
    const char *best = "";
    size_t least = SIZE_MAX;
    for (const struct wp_verb *verb = wp_verbs; verb->name; verb++) {
        size_t now = distance(typed, verb->name);
        best = now < least ? verb->name : best;
        least = now < least ? now : least;
    }
    return best;
}

/* Whether the verb takes these options and so many arguments. */
static int verb_check(const struct wp_verb *verb, const struct arguments *arguments)
{
    unsigned taken = verb->options | WP_FOR_ALL | (verb->secret ? WP_FOR_SECRET : 0u);
    int count = arguments->command.argument_count;
    for (size_t i = 0; wp_options[i].option.name; i++) {
        if (arguments->seen[i] && !(wp_options[i].verbs & taken)) {
            fprintf(stderr, "wardpost: %s does not accept --%s; see wardpost %s --help\n", verb->name,
                wp_options[i].option.name, verb->name);
            return WP_EXIT_USAGE;
        }
    }
    const struct wp_command *command = &arguments->command;
    if ((command->reply_to && command->team) || (arguments->as && (command->reply_to || command->ids))) {
        fprintf(stderr, "wardpost: %s cannot be combined with %s\n", command->ids ? "--ids" : "--reply-to",
            arguments->as ? "--as" : "--team");
        return WP_EXIT_USAGE;
    }
    if (command->as_page && (arguments->as || command->reply || command->reply_to)) {
        fputs("wardpost: --page cannot be combined with --as, --reply or --reply-to\n", stderr);
        return WP_EXIT_USAGE;
    }
    if (command->manner && (verb->options & WP_FOR_SEND) && (!command->reply_to || command->has_lane)) {
        fputs("wardpost: --manner requires --reply-to, and cannot be combined with --lane\n", stderr);
        return WP_EXIT_USAGE;
    }
    if (command->manner && !(verb->options & WP_FOR_SEND) && (count < 2 || strcmp(command->manner, "quiet") == 0)) {
        fputs("wardpost: done --manner requires a TEXT, and an answer cannot be quiet\n", stderr);
        return WP_EXIT_USAGE;
    }
    bool nobody = (verb->options & WP_FOR_TEAM) && !command->team && !command->reply_to && count == 0;
    if (nobody || count < verb->least || (verb->most >= 0 && count > verb->most)) {
        fprintf(stderr, "Usage: wardpost %s %s\nExample: %s\n", verb->name, verb->arguments, verb->example);
        return WP_EXIT_USAGE;
    }
    return WP_EXIT_OK;
}

static int secret_run(const struct wp_verb *verb, struct arguments *arguments)
{
    char text[512] = "";
    int error = profile_fill(arguments, text, sizeof text);
    if (error) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
        return error == WP_E_INVALID ? WP_EXIT_USAGE : WP_EXIT_CONFIG;
    }
    return verb->secret(&arguments->command);
}

static int person_run(const struct wp_verb *verb, struct arguments *arguments)
{
    if (!verb->person || arguments->command.profile.gateway_count > 0) {
        fprintf(stderr, "wardpost: specify a device with --as USER/DEVICE\n");
        return WP_EXIT_USAGE;
    }
    if (wp_talk_home(arguments->home, arguments->command.home) != WP_OK) {
        fprintf(stderr, "wardpost: the data folder is not set or its path is too long; use --home DIR\n");
        return WP_EXIT_USAGE;
    }
    return verb->person(&arguments->command);
}

/* What goes through JSON are texts of people. */
static void memory_wipe(void *memory)
{
    if (memory) {
        explicit_bzero(memory, malloc_usable_size(memory));
    }
    free(memory);
}

/* Whether `wardpost` alone means "show me my messages": a device is enrolled here, and somebody sits in front
 * of it. */
static bool device_here(const struct arguments *arguments)
{
    char home[WP_HOME_SIZE_MAX], identity[WP_HOME_SIZE_MAX + 16];
    if (arguments->as || !isatty(STDIN_FILENO) || wp_talk_home(arguments->home, home) != WP_OK) {
        return false;
    }
    snprintf(identity, sizeof identity, "%s/identity", home);
    return access(identity, F_OK) == 0;
}

int main(int argc, char **argv)
{
    static struct arguments arguments = {.command = {.timeout_ms = 30000}, .dir = "playground"};
    if (options_parse(argc, argv, &arguments) != WP_OK) {
        return WP_EXIT_USAGE;
    }
    bool bare = optind == argc && !arguments.help && device_here(&arguments);
    const struct wp_verb *verb = bare            ? wp_verb_find("chat")
                                 : optind < argc ? wp_verb_find(argv[optind])
                                                 : NULL;
    if (arguments.help || (optind == argc && !bare)) {
        wp_help_print(verb);
        return arguments.help ? WP_EXIT_OK : WP_EXIT_USAGE;
    }
    if (!verb && strcmp(argv[optind], "unlock") == 0) {
        fprintf(stderr, "wardpost: there is no unlock command; run wardpost inbox and enter your PIN\n");
        return WP_EXIT_USAGE;
    }
    if (!verb) {
        fprintf(stderr,
            "wardpost: unknown command \"%s\"; did you mean wardpost %s?\nFor a list of commands, run: "
            "wardpost --help\n",
            argv[optind], verb_guess(argv[optind]));
        return WP_EXIT_USAGE;
    }
    arguments.command.argument_count = bare ? 0 : argc - optind - 1;
    arguments.command.arguments = argv + optind + 1;
    int exit_code = verb_check(verb, &arguments);
    if (exit_code) {
        return exit_code;
    }
    if (sodium_init() < 0 || wp_text_init() != WP_OK) {
        fprintf(stderr, "wardpost: cannot initialize libsodium or the C.UTF-8 locale\n");
        return WP_EXIT_SOFTWARE;
    }
    json_set_alloc_funcs(malloc, memory_wipe);
    return arguments.as ? secret_run(verb, &arguments) : person_run(verb, &arguments);
}
