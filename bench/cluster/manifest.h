/* The manifest of a run on a deployed cluster: the users and teams that it may have created.
 *
 * A run is named PREFIX-RANDOM, with 48 random bits, and all its names start with that. Its directory holds
 * the manifest and the devices' keys, and is locked while any process of the run lives. Names are recorded
 * before they are created. Every error comes with a sentence. */
#ifndef WP_BENCH_CLUSTER_MANIFEST_H
#define WP_BENCH_CLUSTER_MANIFEST_H

#include <jansson.h>
#include <stdint.h>

#include "proto/address.h"

#define WP_MANIFEST_PREFIX_SIZE_MAX 19u

struct wp_manifest {
    char dir[512];
    int lock;
    json_t *root; /* It owns the members below. */
    const char *run, *cluster_id;
    json_t *groups; /* Maps each group to its number of users. */
    json_t *teams;
    int stat; /* Nonzero if the run sends STAT messages. */
};

/* Creates a new run in the current directory. The caller closes the manifest, also after an error. */
[[nodiscard]] int wp_manifest_create(struct wp_manifest *manifest, const char *prefix, const char *cluster_id,
    bool stat, char *text, size_t text_size);
/* Opens the directory of a run that has ended. The caller closes the manifest, also after an error. */
[[nodiscard]] int wp_manifest_open(
    struct wp_manifest *manifest, const char *dir, char *text, size_t text_size);
/* Reads what another process of the run has recorded. */
[[nodiscard]] int wp_manifest_reload(struct wp_manifest *manifest, char *text, size_t text_size);
/* Accepts a zeroed manifest. */
void wp_manifest_close(struct wp_manifest *manifest);
/* Deletes the run's files, and its directory unless somebody put other files there. */
void wp_manifest_delete(const struct wp_manifest *manifest);

[[nodiscard]] int wp_manifest_group_add(
    struct wp_manifest *manifest, const char *group, uint32_t count, char *text, size_t text_size);
[[nodiscard]] int wp_manifest_team_add(
    struct wp_manifest *manifest, const char *team, char *text, size_t text_size);

/* Whether the name, which may be NULL, starts with the run's. */
bool wp_manifest_owns(const struct wp_manifest *manifest, const char *name);
/* The name that population.h gives to a user of a group. */
void wp_manifest_user(const char *group, uint32_t index, char ret_name[WP_NAME_SIZE_MAX + 1]);

#endif
