/* One restore or recovery, as shared by offline.c and its steps. A step that fails explains why in `text`. */
#ifndef WP_ROUTER_RECOVERY_JOB_H
#define WP_ROUTER_RECOVERY_JOB_H

#include <jansson.h>
#include <stdio.h>

#include "base/error.h"
#include "router/journal/journal.h"
#include "router/recovery/offline.h"
#include "router/recovery/probe.h"
#include "router/recovery/rebuild.h"
#include "router/recovery/workspace.h"

struct wp_rebuild_job {
    const struct wp_offline_router *router;
    const struct wp_offline_request *request;
    bool restore;
    struct wp_workspace workspace;

    struct wp_store *sources[WP_EPOCH_MERGED_MAX]; /* Copies of the data directories that have been used. */
    uint32_t source_nodes[WP_EPOCH_MERGED_MAX];
    uint32_t source_count;
    uint64_t epoch_seen;
    uint64_t backup_ms;
    uint32_t backup_replication; /* 0 in a recovery. */

    struct wp_store *store;
    struct wp_rebuild *rebuild;
    struct wp_roster *roster; /* Of the new epoch. */
    uint32_t self;
    struct wp_probe_answer answers[WP_ROSTER_NODES_MAX]; /* In the order of the roster. */

    struct wp_vault *vault;
    struct wp_journal *journal;
    struct wp_journal_report replayed;

    char text[2 * WP_WORKSPACE_PATH_SIZE];
};

/* Sets the job's text and evaluates to `error`. */
#define WP_JOB_FAIL(job, error, ...) (snprintf((job)->text, sizeof(job)->text, __VA_ARGS__), (error))

/* sources.c */

/* Adds a copy of the data directory to `sources`, unless it has never been used. */
[[nodiscard]] int wp_job_source_add(struct wp_rebuild_job *job, const char *path);
[[nodiscard]] int wp_job_backup_read(struct wp_rebuild_job *job);
/* Explains a failure of the new store, or returns WP_OK. */
[[nodiscard]] int wp_job_store_failure(struct wp_rebuild_job *job, int error);

/* routers.c */

/* Decides which routers the new epoch has, starting from `base`, and refuses if that could harm a living
 * cluster. Sets `roster`, `self` and `answers`. */
[[nodiscard]] int wp_job_routers_decide(struct wp_rebuild_job *job, const struct wp_roster *base);
/* Completes the roster of a restore with the settings in the backup. */
void wp_job_settings_restore(struct wp_rebuild_job *job);
bool wp_job_is_source(const struct wp_rebuild_job *job, uint32_t node);

/* report.c */

/* Describes a finished rebuild. NULL: out of memory. */
json_t *wp_job_report(const struct wp_rebuild_job *job);

#endif
