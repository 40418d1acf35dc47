/* --help. Its form is that of all programs, which tools/manual.py reads to make manual pages and completion:
 * a heading stands at the margin, an entry two columns in, its text after two spaces or more, an example
 * below it. */
#include <stdio.h>

#include "client/cli/verbs.h"

static void options_print(const char *heading, unsigned set)
{
    printf("\n%s\n", heading);
    for (const struct wp_option *row = wp_options; row->option.name; row++) {
        char left[64];
        if (row->verbs & set) {
            snprintf(left, sizeof left, "--%s%s%s", row->option.name, row->argument ? " " : "",
                row->argument ? row->argument : "");
            printf("  %-22s  %s\n", left, row->help);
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
                printf("  %-22s  %s\n                            %s\n", left, verb->help, verb->example);
            }
        }
    }
}

void wp_help_print(const struct wp_verb *verb)
{
    if (verb) {
        printf("Usage: wardpost %s%s%s [OPTION]...\n\n%s.\n\nExample\n  %s\n", verb->name,
            verb->arguments[0] ? " " : "", verb->arguments, verb->help, verb->example);
        options_print("Options", verb->options | WP_FOR_ALL);
    } else {
        printf("Usage: wardpost VERB [OPTION]...\n\nMessages to people and teams, readable by them and by "
               "nobody else.\n");
        verbs_print();
        options_print("Options of every verb (wardpost VERB --help has the others)", WP_FOR_ALL);
    }
    if (verb && verb->secret) {
        options_print("Options of a device with a secret", WP_FOR_SECRET);
    }
    printf("\nExit status\n");
#define X(name, number, meaning) printf("  %-2d  %s\n", number, meaning);
    WP_EXIT_TABLE(X)
#undef X
}
