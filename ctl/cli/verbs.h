/* The command line as two tables, verbs and options, from which parsing and help follow (main.c). */
#ifndef WP_CTL_VERBS_H
#define WP_CTL_VERBS_H

#include <getopt.h>
#include <stddef.h>

#include "ctl/command.h"

/* The last one is NULL. */
extern const struct ctl_verb *const ctl_verb_tables[];
/* The rows of all verb tables in order; NULL past the last one. */
const struct ctl_verb *ctl_verb_at(size_t index);

enum option_id {
    OPTION_HELP = 'h',
    OPTION_OUTPUT = 'o',
    OPTION_VERSION = 256,
    OPTION_ROUTERS,
    OPTION_GATEWAYS,
    OPTION_BRIDGE,
    OPTION_BRIDGES,
    OPTION_SHARDS,
    OPTION_REACTORS,
    OPTION_PORT_BASE,
    OPTION_SIGNAL,
    OPTION_ENV,
    OPTION_TIMEOUT,
    OPTION_PER_MINUTE,
    OPTION_KEEP,
    OPTION_COUNT,
    OPTION_MEMBER_BASE,
};

/* The ID of an option that is stored unparsed in struct ctl_arguments: as a string, or as a bool if it has no
 * argument. */
#define OPTION_MEMBER(member) (OPTION_MEMBER_BASE + (int)offsetof(struct ctl_arguments, member))

#define CTL_OPTIONS_MAX 160u

struct ctl_option {
    struct option option;
    const char *argument; /* NULL = a mere switch */
    const char *help;
    uint64_t verbs;
};

/* The last one has option.name NULL. */
extern const struct ctl_option ctl_options[];

#endif
