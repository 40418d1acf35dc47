/* `wardpost-router --rebuild KEY=VALUE ...`: the part of `wardpostctl backup restore` and `cluster recover`
 * that needs the store. A plan does all the work of the real run and then discards the result. */
#ifndef WP_ROUTER_RECOVERY_OFFLINE_H
#define WP_ROUTER_RECOVERY_OFFLINE_H

#include "cluster/meta/roster.h"
#include "node/fabric/keys.h"
#include "router/identity.h"

/* Each member is the value of its key, or NULL. Lists are separated by commas. */
struct wp_offline_request {
    const char *verb;      /* "restore" or "recover". */
    const char *apply;     /* Any value. */
    const char *lost;      /* Names of routers. */
    const char *survivors; /* Data directories of other routers. A restore only checks that they are empty. */
    const char *backup, *secret_key;
    const char *answering; /* How many empty routers answered for the plan. */
    const char *journal;   /* Files. */
};

/* What the configuration file says. */
struct wp_offline_router {
    const char *name;
    const char *heads_file; /* The default journal. */
    struct wp_store_config store;
    const struct wp_identity *identity;
    const struct wp_keypair *keys;
    const struct wp_roster *roster;
};

/* Keeps a pointer into `setting`. WP_E_INVALID: unknown key. */
[[nodiscard]] int wp_offline_request_set(struct wp_offline_request *request, const char *setting);

/* Prints a JSON report and returns 0, or prints a sentence and returns an exit status of wardpostctl. */
[[nodiscard]] int wp_offline_run(
    const struct wp_offline_router *router, const struct wp_offline_request *request);

#endif
