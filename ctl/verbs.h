/* The command line as two tables, verbs and options, from which parsing and help follow (main.c). */
#ifndef WP_CTL_VERBS_H
#define WP_CTL_VERBS_H

#include <getopt.h>

#include "ctl/command.h"

/* The rows of all verb tables in order; NULL past the last one. */
const struct ctl_verb *ctl_verb_at(size_t index);

enum option_id {
    OPTION_HELP = 'h',
    OPTION_OUTPUT = 'o',
    OPTION_DIR = 256,
    OPTION_JSON,
    OPTION_VERSION,
    OPTION_ROUTERS,
    OPTION_GATEWAYS,
    OPTION_SHARDS,
    OPTION_REACTORS,
    OPTION_PORT_BASE,
    OPTION_ALLOW_VOLATILE,
    OPTION_NO_START,
    OPTION_NODE,
    OPTION_SIGNAL,
    OPTION_ENV,
    OPTION_TIMEOUT,
    OPTION_NO_SAVE,
    OPTION_SOCKET,
    OPTION_FROM,
    OPTION_ENDPOINT,
    OPTION_KEY,
    OPTION_BY,
    OPTION_WAIT,
    OPTION_RECIPIENTS,
    OPTION_SENDERS,
    OPTION_LANES,
    OPTION_PER_MINUTE,
    OPTION_CA,
    OPTION_OUT,
    OPTION_CLUSTER,
    OPTION_ROOT,
    OPTION_CERTIFICATE,
    OPTION_HEADS,
    OPTION_CSR,
    OPTION_RENEW,
    OPTION_QR,
    OPTION_TLS,
    OPTION_YES,
};

#define CTL_OPTIONS_MAX 48u

struct ctl_option {
    struct option option;
    const char *argument; /* NULL = a mere switch */
    const char *help;
    unsigned verbs;
};

/* The last one has option.name NULL. */
extern const struct ctl_option ctl_options[];

#endif
