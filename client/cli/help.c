/* --help. Its form is that of all programs, which tools/manual.py reads to make manual pages and completion:
 * a heading stands at the margin, an entry two columns in, its text after two spaces or more, an example
 * below it. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/verbs.h"

static void options_print(const char *heading, unsigned set)
{
    printf("\n%s\n", heading);
    for (const struct wp_option *row = wp_options; row->option.name; row++) {
        char left[64];
        if (row->verbs & set) {
            snprintf(left, sizeof left, "--%s%s%s", row->option.name, row->argument ? " " : "",
                row->argument ? row->argument : "");
            printf("  %-19s  %s\n", left, row->help);
        }
    }
}

static void verbs_print(void)
{
    for (unsigned group = 0; group < WP_GROUP_COUNT; group++) {
        printf("\n%s\n", wp_verb_groups[group]);
        for (const struct wp_verb *verb = wp_verbs; verb->name; verb++) {
            char left[64];
            if (verb->group == group) {
                snprintf(
                    left, sizeof left, "%s%s%s", verb->name, verb->arguments[0] ? " " : "", verb->arguments);
                printf("  %-19s  %.*s\n%25s%s\n", left, (int)strcspn(verb->help, "\n"), verb->help, "",
                    verb->example);
            }
        }
    }
}

void wp_help_print(const struct wp_verb *verb)
{
    if (verb) {
        const char *details = strchrnul(verb->help, '\n');
        printf("Usage: wardpost %s%s%s [OPTION]...\n\n%c%.*s.%s\n\nExample\n  %s\n", verb->name,
            verb->arguments[0] ? " " : "", verb->arguments, toupper((unsigned char)verb->help[0]),
            (int)(details - verb->help - 1), verb->help + 1, details, verb->example);
        options_print("Options", verb->options | WP_FOR_ALL);
    } else {
        printf("Usage: wardpost COMMAND [OPTION]...\n\nSend end-to-end encrypted messages to people and "
               "teams.\n");
        verbs_print();
        options_print("Options for all commands (see wardpost COMMAND --help for more)", WP_FOR_ALL);
    }
    if (verb && verb->secret) {
        options_print("Options for devices that use a secret", WP_FOR_SECRET);
    }
    printf("\nExit status\n");
#define X(name, number, meaning) printf("  %-2d  %s\n", number, meaning);
    WP_EXIT_TABLE(X)
#undef X
}
