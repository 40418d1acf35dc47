/* Opens what a new epoch is built from: data directories and a backup. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cluster/meta/self.h"
#include "proto/backup/reader.h"
#include "router/reactor/replicas/epoch.h"
#include "router/recovery/job.h"

int wp_job_store_failure(struct wp_rebuild_job *job, int error)
{
    char detail[256] = "";
    if (error == WP_E_NO_SPACE) {
        return WP_JOB_FAIL(job, error,
            "not enough disk space beside \"%s\": this needs twice the size of the data, plus 1.25 times "
            "storage.disk_reserve_bytes",
            job->workspace.data);
    }
    if (error && job->store) {
        wp_store_error_text(job->store, detail, sizeof detail);
    }
    return error ? WP_JOB_FAIL(job, error, "cannot build the new data directory: %s",
                       detail[0] ? detail : wp_error_text(error))
                 : WP_OK;
}

[[nodiscard]] static int copy_open(struct wp_rebuild_job *job, const char *path, struct wp_store **ret_store)
{
    char copy[WP_WORKSPACE_PATH_SIZE], reason[512];
    int error = wp_workspace_copy(&job->workspace, path, job->source_count, copy);
    if (error == WP_E_BUSY) {
        return WP_JOB_FAIL(job, WP_E_EXISTS,
            "\"%s\" keeps changing, so its router is in service; check wardpostctl cluster status, and stop "
            "the "
            "router if you are sure",
            path);
    }
    if (error) {
        return error == WP_E_NO_SPACE
                   ? wp_job_store_failure(job, error)
                   : WP_JOB_FAIL(job, WP_E_IO, "cannot copy \"%s\": %s", path, strerror(errno));
    }
    struct wp_store_config config = job->router->store;
    config.path = copy;
    config.accept_loss = true; /* A shortened log is still the best that is left. */
    error = wp_store_open_rocks(&config, ret_store, reason, sizeof reason);
    error = error ? error : wp_identity_claim(*ret_store, job->router->identity, reason, sizeof reason);
    return error ? WP_JOB_FAIL(
                       job, error, "cannot use \"%s\"; if it is damaged, move it away: %s", path, reason)
                 : WP_OK;
}

[[nodiscard]] static int source_epoch_check(
    struct wp_rebuild_job *job, const char *path, struct wp_store *store)
{
    struct wp_fabric_epoch own, newer;
    if (wp_epoch_load(store, WP_FACT_EPOCH, &own) || wp_epoch_load(store, WP_FACT_SUPERSEDED, &newer)) {
        return WP_JOB_FAIL(job, WP_E_CORRUPT, "cannot read the epoch in \"%s/facts\"", path);
    }
    job->epoch_seen = MAX(job->epoch_seen, MAX(own.number, newer.number));
    if (!job->restore && newer.number > own.number) {
        return WP_JOB_FAIL(job, WP_E_EXISTS,
            "\"%s\" is outdated: the cluster was restored or recovered without it (epoch %" PRIu64
            "). If that epoch has lost all its data too, delete facts/superseded in this directory",
            path, newer.number);
    }
    return WP_OK;
}

int wp_job_source_add(struct wp_rebuild_job *job, const char *path)
{
    char log[WP_WORKSPACE_PATH_SIZE];
    struct wp_store *store = NULL;
    snprintf(log, sizeof log, "%s/log", path);
    if (access(log, F_OK) != 0 && errno == ENOENT) {
        return path == job->workspace.data
                   ? WP_OK
                   : WP_JOB_FAIL(job, WP_E_NOT_FOUND, "\"%s\" is not a router's data directory", path);
    }
    if (job->source_count == WP_EPOCH_MERGED_MAX) {
        return WP_JOB_FAIL(job, WP_E_TOO_LARGE, "a cluster has at most %u routers", WP_EPOCH_MERGED_MAX);
    }
    int error = copy_open(job, path, &store);
    error = error ? error : source_epoch_check(job, path, store);
    if (!error && wp_epoch_fate(store, job->router->identity->shard_count, &(struct wp_fabric_epoch){0}) !=
                      WP_EPOCH_ADOPT) {
        bool written;
        job->source_nodes[job->source_count] =
            wp_raft_id_node(wp_replica_stored(store, WP_META_GROUP, &written));
        job->sources[job->source_count++] = store;
    } else if (store) {
        wp_store_close(&store);
    }
    return error;
}

[[nodiscard]] static int manifest_check(struct wp_rebuild_job *job, const struct wp_backup_manifest *manifest)
{
    const struct wp_identity *identity = job->router->identity;
    const char *path = job->request->backup;
    job->backup_ms = manifest->time_ms;
    if (manifest->cluster_id != identity->cluster_id) {
        return WP_JOB_FAIL(job, WP_E_INVALID,
            "\"%s\" is a backup of another cluster: its cluster.id is %016" PRIx64
            ", and this router's is %016" PRIx64
            ". Restore it on empty routers that have that cluster's bundles, or in the playground that made "
            "it; see \"Rehearse a restore\" in docs/operator/backup.md",
            path, manifest->cluster_id, identity->cluster_id);
    }
    if (memcmp(manifest->key_check, identity->key_check, sizeof identity->key_check) != 0) {
        return WP_JOB_FAIL(job, WP_E_INVALID, "\"%s\" needs another cluster.key than this router has", path);
    }
    if (manifest->shard_count != identity->shard_count) {
        return WP_JOB_FAIL(job, WP_E_INVALID, "\"%s\" has %u shards, but cluster.shards is %u", path,
            manifest->shard_count, identity->shard_count);
    }
    return WP_OK;
}

[[nodiscard]] static int chunk_import(struct wp_rebuild *rebuild, struct wp_backup_chunk *chunk)
{
    int error = WP_OK;
    for (struct wp_slice key, value; !error && wp_backup_row_next(&chunk->rows, &key, &value);) {
        error = wp_rebuild_row(rebuild, chunk->group, key, value);
    }
    return error || !chunk->last ? error
                                 : wp_rebuild_rows_end(rebuild, chunk->group, chunk->index, chunk->term);
}

int wp_job_backup_read(struct wp_rebuild_job *job)
{
    struct wp_backup_reader *reader = NULL;
    int error = wp_backup_reader_open(
        job->request->backup, job->request->secret_key, &reader, job->text, sizeof job->text);
    error = error ? error : manifest_check(job, wp_backup_reader_manifest(reader));
    for (int more = 1; !error && more > 0;) {
        struct wp_backup_chunk chunk;
        more = wp_backup_reader_next(
            reader, job->router->identity->backup_key, &chunk, job->text, sizeof job->text);
        error = more > 0 ? wp_job_store_failure(job, chunk_import(job->rebuild, &chunk)) : more;
    }
    wp_backup_reader_close(&reader);
    return error;
}
