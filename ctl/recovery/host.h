/* The router on which a restore or recovery runs: this machine's, or one of a playground. Each function
 * returns an exit status, and prints its errors. */
#ifndef WP_CTL_RECOVERY_HOST_H
#define WP_CTL_RECOVERY_HOST_H

#include "ctl/playground/work.h"
#include "ctl/setup/paths.h"

struct ctl_host {
    const struct ctl_arguments *arguments;
    struct ctl_path config;
    struct ctl_work *work; /* NULL outside a playground. */
    /* The data directories of the playground's other routers. */
    char others[WP_PLAYGROUND_ROUTERS_MAX * WP_PLAYGROUND_PATH_SIZE];
    bool systemd;
    bool stopped[WP_PLAYGROUND_NODES_MAX]; /* By ctl_host_stop. Under systemd, only the first. */
};

/* Close it also after an error. */
[[nodiscard]] int ctl_host_open(struct ctl_host *host, const struct ctl_arguments *arguments, bool restore);
void ctl_host_close(struct ctl_host *host);

/* Stops the router, and in a playground the others that have data in `plan`. */
[[nodiscard]] int ctl_host_stop(struct ctl_host *host, const json_t *plan);
/* Starts the routers of `report`; with NULL, those that were stopped. Does nothing to a router that is
 * neither in a playground nor under systemd. */
[[nodiscard]] int ctl_host_start(struct ctl_host *host, const json_t *report);

#endif
