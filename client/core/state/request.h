/* One request from a local program, as its handler sees it. The table of handlers is in requests.c. */
#ifndef WP_CORE_REQUEST_H
#define WP_CORE_REQUEST_H

#include <stdio.h>

#include "client/core/state/core.h"

struct wp_request {
    json_t *in;          /* Borrowed. */
    json_t *out;         /* Receives the members of the reply. */
    struct wp_scan scan; /* Where a search resumes; initially zero. */
    uint64_t waits;      /* If not 0, the RPC it waits for: only an event or a tick can finish it. */
    bool checked;        /* The first of its two RPCs has succeeded. */
    uint64_t until_ms;   /* A change to a group repeats its RPC until then, */
    uint64_t nonce;      /* with the same nonce */
    uint8_t salt[16];    /* and the same salt of a new group's name. */
    char text[256];      /* The error message; if empty, the error's standard text applies. */
};

/* Formats the request's error message, and yields `error`. It is a macro because the static analyser cannot
 * follow a value through a variadic function. */
#define WP_REFUSE(request, error, ...)                                                                       \
    ((void)snprintf((request)->text, sizeof((request)->text), __VA_ARGS__), (error))

#endif
