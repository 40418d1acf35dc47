/* The steps of a restore or recovery, in order. */
#include "router/recovery/offline.h"

#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "router/reactor/devices/vault.h"
#include "router/reactor/replicas/epoch.h"
#include "router/recovery/job.h"
#include "storage/file.h"

#define REPORT_FILE "rebuild.json"

int wp_offline_request_set(struct wp_offline_request *request, const char *setting)
{
    const struct {
        const char *prefix, **value;
    } keys[] = {{"verb=", &request->verb}, {"apply=", &request->apply}, {"lost=", &request->lost},
        {"survivors=", &request->survivors}, {"backup=", &request->backup},
        {"secret-key=", &request->secret_key}, {"answering=", &request->answering},
        {"journal=", &request->journal}};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (strncmp(setting, keys[i].prefix, strlen(keys[i].prefix)) == 0) {
            *keys[i].value = setting + strlen(keys[i].prefix);
            return WP_OK;
        }
    }
    return WP_E_INVALID;
}

[[nodiscard]] static int workspace_open(struct wp_rebuild_job *job, const char *data)
{
    int error = wp_workspace_open(&job->workspace, data);
    if (error == WP_E_BUSY) {
        return WP_JOB_FAIL(job, error, "another restore or recovery is running on \"%s\"", data);
    }
    error = error || !job->request->apply ? error : wp_workspace_lock_data(&job->workspace);
    if (error == WP_E_BUSY) {
        return WP_JOB_FAIL(job, error, "%s is running; stop it and try again", job->router->name);
    }
    return error ? WP_JOB_FAIL(job, WP_E_IO, "cannot write beside \"%s\": %s", data, strerror(errno)) : WP_OK;
}

/* Identifies the request well enough to recognize its repetition. */
static json_t *request_json(const struct wp_offline_request *request)
{
    struct stat backup = {0};
    if (request->backup) {
        (void)stat(request->backup, &backup);
    }
    return json_sprintf("%s %s %s %jd %jd.%ld", request->verb, request->journal ? request->journal : "-",
        request->lost ? request->lost : "-", (intmax_t)backup.st_size, (intmax_t)backup.st_mtim.tv_sec,
        backup.st_mtim.tv_nsec);
}

/* The report of the same request, if that was interrupted after the exchange and before the router started.
 */
static json_t *report_resume(const struct wp_rebuild_job *job)
{
    const uint64_t unstarted_boots = 2; /* One to build the directory, and one to open its copy. */
    char path[WP_WORKSPACE_PATH_SIZE];
    if (job->source_count == 0 || wp_store_boot(job->sources[0]) != unstarted_boots) {
        return NULL;
    }
    snprintf(path, sizeof path, "%s/" REPORT_FILE, job->workspace.data);
    json_t *report = json_load_file(path, 0, NULL), *request = request_json(job->request);
    bool same = json_equal(json_object_get(report, "request"), request);
    json_decref(request);
    if (!same) {
        json_decref(report);
    } else if (json_is_string(json_object_get(report, "kept"))) {
        wp_workspace_commit_finish(json_string_value(json_object_get(report, "kept")));
    }
    return same ? report : NULL;
}

[[nodiscard]] static int sources_open(struct wp_rebuild_job *job)
{
    if (!job->restore && job->source_count == 0) {
        return WP_JOB_FAIL(job, WP_E_INVALID,
            "%s has no data; run this on a router that survived, or use wardpostctl backup restore",
            job->router->name);
    }
    char *list = strdup(job->request->survivors ? job->request->survivors : ""), *rest = list;
    int error = list ? WP_OK : WP_E_NOMEM;
    for (const char *path; !error && (path = strtok_r(rest, ",", &rest));) {
        error = wp_job_source_add(job, path);
    }
    free(list);
    for (uint32_t i = 0; i < job->source_count && job->restore && !error; i++) {
        if (wp_store_populated(job->sources[i], job->router->identity->shard_count)) {
            error = WP_JOB_FAIL(job, WP_E_EXISTS,
                "the cluster has users, perhaps from an earlier restore; a backup is restored only into an "
                "empty cluster. If a majority of "
                "the "
                "routers is lost, use wardpostctl cluster recover");
        }
    }
    return error;
}

[[nodiscard]] static int journal_open(struct wp_rebuild_job *job, const char *vault_path)
{
    const struct wp_identity *identity = job->router->identity;
    const char *paths = job->request->journal, *own = job->router->heads_file;
    paths = paths ? paths : own && access(own, F_OK) == 0 ? own : NULL;
    int error = WP_OK;
    if (paths) {
        error = wp_journal_load(
            paths, identity->cluster_id, identity->audit_seed, &job->journal, job->text, sizeof job->text);
    }
    if (!error && access(vault_path, F_OK) == 0) {
        error = wp_vault_open_copy(vault_path, identity->vault_key, &job->vault, job->text, sizeof job->text);
    }
    return error;
}

[[nodiscard]] static int store_create(struct wp_rebuild_job *job)
{
    const struct wp_identity *identity = job->router->identity;
    struct wp_store_config config = job->router->store;
    config.path = job->workspace.built;
    int error = wp_store_open_rocks(&config, &job->store, job->text, sizeof job->text);
    error = error ? error : wp_identity_claim(job->store, identity, job->text, sizeof job->text);
    return error ? error
                 : wp_rebuild_create(job->store, identity->shard_count, identity->hash_key, &job->rebuild);
}

[[nodiscard]] static int restore_gather(struct wp_rebuild_job *job)
{
    int error = wp_job_backup_read(job);
    error = error ? error : wp_job_store_failure(job, wp_rebuild_load(job->rebuild));
    error = error ? error : wp_job_routers_decide(job, job->router->roster);
    if (!error) {
        wp_job_settings_restore(job);
    }
    return error;
}

[[nodiscard]] static int recovery_gather(struct wp_rebuild_job *job)
{
    struct wp_rebuild *rebuild = job->rebuild;
    int error = wp_rebuild_survivors(rebuild, job->sources, job->source_count);
    if (error) {
        return error == WP_E_INVALID
                   ? WP_JOB_FAIL(job, error,
                         "the survivors belong to different epochs; name those of the older one in --lost")
                   : wp_job_store_failure(job, error);
    }
    if (!rebuild->meta || !wp_meta_roster(rebuild->meta)) {
        return WP_JOB_FAIL(job, WP_E_INVALID, "%s never joined a cluster; use wardpostctl backup restore",
            job->router->name);
    }
    error = wp_job_routers_decide(job, wp_meta_roster(rebuild->meta));
    error = error || !job->request->backup ? error : wp_job_backup_read(job);
    for (uint32_t shard = 1; shard <= rebuild->limits.shard_count && !error; shard++) {
        if (rebuild->groups[shard].origin == WP_REBUILD_MISSING) {
            error = WP_JOB_FAIL(job, WP_E_INVALID,
                "no survivor has shard %u; add --backup FILE to take such shards from a backup", shard);
        }
    }
    return error ? error : wp_job_store_failure(job, wp_rebuild_load(rebuild));
}

[[nodiscard]] static int journal_replay(struct wp_machine *machine, void *context)
{
    struct wp_rebuild_job *job = context;
    return wp_journal_replay(job->journal, job->vault, machine, &job->replayed);
}

[[nodiscard]] static int epoch_begin(struct wp_rebuild_job *job)
{
    const char *login = getlogin(); /* The person, also under sudo. */
    const struct passwd *user = login ? NULL : getpwuid(getuid());
    const struct wp_rebuild_order order = {.roster = job->roster,
        .self = job->self,
        .now_ms = wp_clock_wall_ms(),
        .epoch_seen = MAX(job->epoch_seen, wp_journal_last_epoch(job->journal)),
        .actor = login  ? login
                 : user ? user->pw_name
                        : "?",
        .edit = journal_replay,
        .context = job};
    return wp_job_store_failure(job, wp_rebuild_finish(job->rebuild, &order));
}

static void store_close(struct wp_rebuild_job *job)
{
    wp_rebuild_destroy(&job->rebuild);
    if (job->store) {
        wp_store_close(&job->store);
    }
}

[[nodiscard]] static int commit(struct wp_rebuild_job *job, json_t *report, const char *vault_path)
{
    const struct wp_workspace *workspace = &job->workspace;
    char kept[WP_WORKSPACE_PATH_SIZE], stamp[20];
    time_t seconds = (time_t)job->rebuild->epoch.number;
    do {
        (void)strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", gmtime_r(&seconds, &(struct tm){0}));
        snprintf(kept, sizeof kept, "%s.before-%s", workspace->data, stamp);
        seconds++;
    } while (access(kept, F_OK) == 0);
    /* A later restore may know nothing of this epoch, and relies on the clock to be above it. */
    while (wp_clock_wall_ms() / 1000 == job->rebuild->epoch.number) {
        wp_clock_sleep_ms(20);
    }
    store_close(job);
    json_object_set_new(report, "kept", json_string(kept));
    json_object_set_new(report, "request", request_json(job->request));
    char *text = json_dumps(report, JSON_INDENT(2));
    int error = text ? wp_file_replace(workspace->built, REPORT_FILE, wp_text_slice(text)) : WP_E_NOMEM;
    free(text);
    /* A vault that root brought from another machine must be readable by the router. */
    if (!error && job->vault && lchown(vault_path, workspace->owner, workspace->group) != 0) {
        error = WP_E_IO;
    }
    error = error ? error : wp_workspace_commit(workspace, kept);
    return error ? WP_JOB_FAIL(job, WP_E_IO, "cannot replace \"%s\": %s", workspace->data,
                       errno == EBUSY || errno == EXDEV ? "it is a mount point" : strerror(errno))
                 : WP_OK;
}

[[nodiscard]] static int job_run(struct wp_rebuild_job *job, json_t **ret_report)
{
    char data[PATH_MAX], vault_path[WP_WORKSPACE_PATH_SIZE];
    snprintf(data, sizeof data, "%s", job->router->store.path);
    for (size_t size = strlen(data); size > 1 && data[size - 1] == '/'; size--) {
        data[size - 1] = '\0';
    }
    snprintf(vault_path, sizeof vault_path, "%s.vault", data);
    int error = workspace_open(job, data);
    error = error ? error : wp_job_source_add(job, job->workspace.data);
    *ret_report = error ? NULL : report_resume(job);
    if (error || *ret_report) {
        return error;
    }
    error = sources_open(job);
    error = error ? error : store_create(job);
    error = error ? error : job->restore ? restore_gather(job) : recovery_gather(job);
    error = error ? error : journal_open(job, vault_path);
    error = error ? error : epoch_begin(job);
    *ret_report = error ? NULL : wp_job_report(job);
    error = error || *ret_report ? error : WP_E_NOMEM;
    return error || !job->request->apply ? error : commit(job, *ret_report, vault_path);
}

[[nodiscard]] static int exit_status(int error)
{
    switch (error) {
    case WP_OK:
        return EX_OK;
    case WP_E_NOT_FOUND:
        return EX_NOINPUT;
    case WP_E_IO:
    case WP_E_NO_SPACE:
        return EX_IOERR;
    case WP_E_BUSY:
    case WP_E_NOMEM:
        return EX_TEMPFAIL;
    default:
        return EX_DATAERR;
    }
}

int wp_offline_run(const struct wp_offline_router *router, const struct wp_offline_request *request)
{
    struct wp_rebuild_job job = {.router = router, .request = request};
    json_t *report = NULL;
    job.restore = request->verb && strcmp(request->verb, "restore") == 0 && request->backup;
    if (!job.restore && !(request->verb && strcmp(request->verb, "recover") == 0)) {
        puts("--rebuild is for wardpostctl backup restore and wardpostctl cluster recover");
        return EX_USAGE;
    }
    umask(077);
    int error = job_run(&job, &report);
    store_close(&job);
    for (uint32_t i = 0; i < job.source_count; i++) {
        wp_store_close(&job.sources[i]);
    }
    wp_roster_release(&job.roster);
    wp_journal_destroy(&job.journal);
    wp_vault_close(&job.vault);
    wp_workspace_close(&job.workspace);
    if (error) {
        fputs(job.text[0] ? job.text : wp_error_text(error), stdout);
    } else {
        json_object_del(report, "request");
        json_dumpf(report, stdout, JSON_COMPACT);
    }
    json_decref(report);
    return exit_status(error);
}
