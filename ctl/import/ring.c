/* Compares wanted ring targets with the cluster's, and sends only the differences. */
#include "ctl/import/ring.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "ctl/import/import.h"

int ctl_ring_import_begin(struct ctl_ring_import *rings, struct ctl_access *access, bool verbose)
{
    rings->changes = json_object();
    rings->verbose = verbose;
    return ctl_rings_get(access, &rings->present);
}

void ctl_ring_import_free(struct ctl_ring_import *rings)
{
    json_decref(rings->present);
    json_decref(rings->changes);
}

void ctl_ring_import_plan(
    struct ctl_ring_import *rings, const char *user, Wp__RingChannel channel, const char *target)
{
    WP_ASSERT(!target[0] || !wp_ring_target_problem(channel, target));
    const char *word = wp_ring_channel_word(channel);
    if (strcmp(target, ctl_ring_target_of(json_object_get(rings->present, user), channel)) == 0) {
        return;
    }
    json_t *row = json_object_get(rings->changes, user);
    if (!row) {
        row = json_pack("{s:s}", "address", user);
        json_object_set_new(rings->changes, user, row);
    }
    if (target[0]) {
        json_object_set_new(row, word, json_string(target));
        rings->set++;
    } else {
        json_object_set_new(row, word, json_null());
        rings->removed++;
    }
    if (rings->verbose) {
        printf("set the ring %s of %s to %s\n", word, user, target[0] ? target : "none");
    }
}

int ctl_ring_import_apply(const struct ctl_ring_import *rings, struct ctl_access *access)
{
    json_t *rows = json_array();
    for (void *at = json_object_iter(rings->changes); at; at = json_object_iter_next(rings->changes, at)) {
        json_array_append(rows, json_object_iter_value(at));
    }
    int status = ctl_import_post(access, "/v1/rings", "rings", rows);
    json_decref(rows);
    return status;
}

void ctl_ring_import_print(const struct ctl_ring_import *rings)
{
    if (json_object_size(rings->changes) > 0) {
        printf("ring targets: %zu set, %zu removed; wardpostctl ring list shows any that cannot be rung\n",
            rings->set, rings->removed);
    }
}

void ctl_ring_import_counts_add(const struct ctl_ring_import *rings, json_t *output)
{
    if (json_object_size(rings->changes) > 0) {
        json_object_set_new(output, "rings_set", json_integer((json_int_t)rings->set));
        json_object_set_new(output, "rings_removed", json_integer((json_int_t)rings->removed));
    }
}
