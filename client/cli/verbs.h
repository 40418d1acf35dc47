/* The command line as two tables, verbs and options: parsing, --help, manual pages and completion follow from
 * them. */
#ifndef WP_PERSON_VERBS_H
#define WP_PERSON_VERBS_H

#include <getopt.h>

#include "client/cli/command.h"

/* Options that not every verb takes, as a set. */
enum wp_option_set {
    WP_FOR_ALL = 1 << 0,
    WP_FOR_SEND = 1 << 1,
    WP_FOR_TEAM = 1 << 2,
    WP_FOR_COUNT = 1 << 3,
    WP_FOR_TIME = 1 << 4,
    WP_FOR_ENROL = 1 << 5,
    WP_FOR_VERIFY = 1 << 6,
    WP_FOR_SECRET = 1 << 7, /* a device with a secret */
    WP_FOR_DELETE = 1 << 8,
    WP_FOR_IDS = 1 << 9,
    WP_FOR_MANNER = 1 << 10,
    WP_FOR_FORWARD = 1 << 11,
    WP_FOR_ROLE = 1 << 14,
};

/* In the order of --help: what a person needs first comes first. */
enum wp_verb_group { WP_GROUP_BEGIN, WP_GROUP_MESSAGES, WP_GROUP_PEOPLE, WP_GROUP_DEVICE, WP_GROUP_COUNT };

struct wp_verb {
    enum wp_verb_group group;
    const char *name;
    const char *arguments; /* as shown; "" = none */
    int least;             /* arguments that it needs */
    int most;              /* -1: any number */
    const char *help;      /* A summary, then optionally a newline and sentences for the verb's own help. */
    const char *example;
    unsigned options;
    int (*person)(const struct wp_command *command); /* with an enrolled device; NULL: not there */
    int (*secret)(const struct wp_command *command); /* with --as; NULL: not there */
};

/* The last one has name NULL. */
extern const struct wp_verb wp_verbs[];
extern const char *const wp_verb_groups[WP_GROUP_COUNT];

enum wp_option_id {
    WP_OPTION_HELP = 'h',
    WP_OPTION_OUTPUT = 'o',
    WP_OPTION_AS = 256,
    WP_OPTION_GATEWAY,
    WP_OPTION_SECRET_FILE,
    WP_OPTION_TLS,
    WP_OPTION_CA,
    WP_OPTION_LANE,
    WP_OPTION_TTL,
    WP_OPTION_TIMEOUT,
    WP_OPTION_NUMBER,
    WP_OPTION_ID,
    WP_OPTION_DIR,
    WP_OPTION_VERSION,
    WP_OPTION_SEEN,
    WP_OPTION_TEAM,
    WP_OPTION_WAIT,
    WP_OPTION_HOME,
    WP_OPTION_DEVICE,
    WP_OPTION_PIN,
    WP_OPTION_YES,
    WP_OPTION_NO,
    WP_OPTION_ALL,
    WP_OPTION_PLAIN,
    WP_OPTION_REPLY,
    WP_OPTION_REPLY_TO,
    WP_OPTION_PAGE,
    WP_OPTION_ANNOUNCE,
    WP_OPTION_IDS,
    WP_OPTION_MANNER,
    WP_OPTION_ADD,
    WP_OPTION_INSTEAD,
    WP_OPTION_HAND_OVER,
    WP_OPTION_FOR_ASKER,
};

struct wp_option {
    struct option option;
    const char *argument; /* NULL = a mere switch */
    const char *help;
    unsigned verbs;
};

#define WP_OPTIONS_MAX 40u

/* The last one has option.name NULL. */
extern const struct wp_option wp_options[];

/* The verb of this name; NULL. */
const struct wp_verb *wp_verb_find(const char *name);

/* Prints the help of one verb, or of all with NULL. */
void wp_help_print(const struct wp_verb *verb);

#endif
