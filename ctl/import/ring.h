/* The ring targets that `user import` or `directory sync` changes. Functions that return an exit status print
 * what is wrong. Single-threaded. */
#ifndef WP_CTL_IMPORT_RING_H
#define WP_CTL_IMPORT_RING_H

#include "ctl/ring/rings.h"

/* It begins zeroed, and is then a plan without changes. */
struct ctl_ring_import {
    json_t *present; /* The cluster's rows, by address. */
    json_t *changes; /* Rows for POST /v1/rings, by address. */
    bool verbose;    /* Print each change as it is planned. */
    size_t set, removed;
};

/* Reads the cluster's targets. Call ctl_ring_import_free after any outcome. */
[[nodiscard]] int ctl_ring_import_begin(
    struct ctl_ring_import *rings, struct ctl_access *access, bool verbose);
void ctl_ring_import_free(struct ctl_ring_import *rings);

/* Plans to give `user` a valid target. An empty one removes the present one. */
void ctl_ring_import_plan(
    struct ctl_ring_import *rings, const char *user, Wp__RingChannel channel, const char *target);

/* The users must exist by now. */
[[nodiscard]] int ctl_ring_import_apply(const struct ctl_ring_import *rings, struct ctl_access *access);

/* If there are changes, these print their counts, and add them to a verb's JSON output. */
void ctl_ring_import_print(const struct ctl_ring_import *rings);
void ctl_ring_import_counts_add(const struct ctl_ring_import *rings, json_t *output);

#endif
