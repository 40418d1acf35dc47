/* `backup create`: fetches the chunks of every group through the admin API and writes them to one file. The
 * cluster is told of the backup only when the file is durable, and old files are deleted only after that. */
#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/json.h"
#include "ctl/access/access.h"
#include "ctl/backup/destination.h"
#include "ctl/backup/predecessor.h"
#include "ctl/backup/summary.h"
#include "proto/backup/key.h"
#include "proto/backup/writer.h"

#define RETRY_PAUSE_MS 250u
#define THROTTLE_FACTOR 3u
#define THROTTLE_MS_MAX 20u

struct backup_run {
    const struct ctl_arguments *arguments;
    const uint8_t *recipient; /* NULL without encryption. */
    struct ctl_access *access;
    struct ctl_destination destination;
    json_t *begun; /* {"ticket": ...} */
    const char *ticket;
    struct wp_backup_manifest manifest;
    struct wp_backup_writer *writer;
    struct wp_buffer chunk;
    uint64_t give_up_ms; /* 0 until something fails. */
};

/* Whether to try again after `error`; pauses if so. */
static bool retry(struct backup_run *run, int error)
{
    if (ctl_exit_of(error) != CTL_TEMPORARY) {
        return false;
    }
    if (run->give_up_ms == 0) {
        run->give_up_ms = wp_clock_boot_ms() + run->arguments->timeout_s * UINT64_C(1000);
    }
    wp_clock_sleep_ms(RETRY_PAUSE_MS);
    return wp_clock_boot_ms() < run->give_up_ms;
}

[[nodiscard]] static int post(
    struct backup_run *run, const char *path, const json_t *body, json_t **ret_answer)
{
    struct ctl_access *access = run->access;
    int error;
    do {
        error =
            wp_operator_call(access->op, "POST", path, body, ret_answer, access->text, sizeof access->text);
    } while (retry(run, error));
    return error;
}

[[nodiscard]] static int begin(struct backup_run *run)
{
    int error = post(run, "/v1/backups", NULL, &run->begun);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", run->access->text);
    }
    uint8_t manifest[WP_BACKUP_MANIFEST_SIZE];
    run->ticket = wp_json_string(run->begun, "ticket");
    if (!run->ticket || strlen(run->ticket) < 2 * sizeof manifest ||
        sodium_hex2bin(manifest, sizeof manifest, run->ticket, 2 * sizeof manifest, NULL, NULL, NULL)) {
        return ctl_fail(CTL_UNAVAILABLE, "the router's response has no valid ticket");
    }
    run->manifest = wp_backup_manifest_decode(manifest);
    return CTL_OK;
}

[[nodiscard]] static int chunk_decode(const json_t *text, struct wp_buffer *out)
{
    size_t size = json_string_length(text);
    out->size = 0;
    return size > 0 && wp_buffer_reserve(out, size) &&
                   sodium_base642bin(out->data, size, json_string_value(text), size, NULL, &out->size, NULL,
                       sodium_base64_VARIANT_ORIGINAL) == 0
               ? WP_OK
               : WP_E_CORRUPT;
}

[[nodiscard]] static int chunk_copy(struct backup_run *run, const struct wp_backup_scan *scan)
{
    struct ctl_access *access = run->access;
    char path[512];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/backups/%s/%u/%u", run->ticket, scan->group, scan->number);
    int error = wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text);
    error = error ? error : chunk_decode(json_object_get(answer, "chunk"), &run->chunk);
    json_decref(answer);
    return error ? error : wp_backup_writer_add(run->writer, wp_slice(run->chunk.data, run->chunk.size));
}

/* Copies every chunk. The pause after each leaves most of the processor time to messages. */
[[nodiscard]] static int chunks_copy(struct backup_run *run)
{
    const struct wp_backup_scan *scan = wp_backup_writer_scan(run->writer);
    bool terminal = isatty(STDERR_FILENO);
    int error = WP_OK, write_errno = 0;
    for (uint64_t bytes = 0; !error && !wp_backup_scan_done(scan); bytes += run->chunk.size) {
        if (terminal) {
            fprintf(stderr, "\rBacking up shard %u of %u, %.1f MB", scan->group, scan->manifest.shard_count,
                (double)bytes / 1e6);
        }
        uint64_t began_us = wp_clock_mono_us();
        error = chunk_copy(run, scan);
        write_errno = errno;
        uint64_t pause_ms = (wp_clock_mono_us() - began_us) * THROTTLE_FACTOR / 1000;
        wp_clock_sleep_ms(pause_ms < THROTTLE_MS_MAX ? (uint32_t)pause_ms : THROTTLE_MS_MAX);
    }
    fputs(terminal ? "\r\033[K" : "", stderr);
    errno = write_errno;
    return error;
}

/* A lost view cannot be resumed, so each attempt starts the file again. */
[[nodiscard]] static int download(struct backup_run *run)
{
    int fd = run->destination.fd, error;
    do {
        wp_backup_writer_destroy(&run->writer);
        error = ftruncate(fd, 0) != 0 || lseek(fd, 0, SEEK_SET) != 0
                    ? WP_E_IO
                    : wp_backup_writer_create(fd, &run->manifest, run->recipient, &run->writer);
        error = error ? error : chunks_copy(run);
    } while (retry(run, error));
    if (error == WP_OK || error == WP_E_IO) {
        return error ? ctl_destination_fail(&run->destination) : CTL_OK;
    }
    if (!run->writer) {
        return ctl_fail(ctl_exit_of(error), "%s",
            error == WP_E_INVALID ? "the public key is not usable" : "out of memory");
    }
    return ctl_fail(ctl_exit_of(error), "no backup was written: cannot read shard %u: %s",
        wp_backup_writer_scan(run->writer)->group,
        error == WP_E_CORRUPT ? "the router sent an invalid chunk" : run->access->text);
}

[[nodiscard]] static int commit(struct backup_run *run)
{
    char path[PATH_MAX];
    const struct wp_backup_scan *scan = wp_backup_writer_scan(run->writer);
    bool compared =
        !run->arguments->displace && ctl_destination_predecessor(&run->destination, &run->manifest, path);
    int status = compared ? ctl_backup_predecessor_check(run->destination.fd, scan, path) : CTL_OK;
    ctl_backup_counts_note(run->destination.fd, scan);
    return status ? status : ctl_destination_commit(&run->destination, &run->manifest);
}

[[nodiscard]] static int complete(struct backup_run *run)
{
    run->give_up_ms = 0;
    int error = post(run, "/v1/backups/complete", run->begun, NULL);
    if (error) {
        return ctl_fail(ctl_exit_of(error),
            "\"%s\" is a complete backup, but the cluster could not record it: %s", run->destination.path,
            run->access->text);
    }
    ctl_backup_summary_print(run->arguments->json, "Backup created.", run->destination.path,
        wp_backup_writer_scan(run->writer), run->recipient);
    /* An earlier release may have left a backup without users as the newest. */
    bool prunes =
        run->arguments->displace || wp_backup_writer_scan(run->writer)->rows_by_tag[WP_BACKUP_TAG_USER] > 0;
    return run->arguments->keep && prunes ? ctl_destination_prune(&run->destination, run->arguments->keep)
                                          : CTL_OK;
}

[[nodiscard]] static int backup_create(const struct ctl_arguments *arguments)
{
    uint8_t recipient[WP_BACKUP_KEY_SIZE];
    struct backup_run run = {.arguments = arguments};
    if (arguments->encrypt_to) {
        char text[1024];
        int error =
            wp_backup_key_read(WP_BACKUP_KEY_PUBLIC, arguments->encrypt_to, recipient, text, sizeof text);
        if (error) {
            return ctl_fail(ctl_exit_of(error), "%s", text);
        }
        run.recipient = recipient;
    }
    signal(SIGXFSZ, SIG_IGN); /* A file size limit is then reported like a full disk. */
    int status = ctl_destination_open(&run.destination, arguments->name);
    if (!status && arguments->keep && !run.destination.dated) {
        status =
            ctl_fail(CTL_USAGE, "--keep needs an existing directory, and \"%s\" is not one", arguments->name);
    }
    status = status ? status : ctl_access_open(arguments, &run.access);
    status = status ? status : begin(&run);
    status = status ? status : download(&run);
    status = status ? status : commit(&run);
    status = status ? status : complete(&run);
    wp_backup_writer_destroy(&run.writer);
    wp_buffer_free(&run.chunk);
    json_decref(run.begun);
    ctl_destination_close(&run.destination);
    if (run.access) {
        ctl_access_close(&run.access);
    }
    return status;
}

const struct ctl_verb ctl_backup_create_verbs[] = {
    {"backup create", "FILE", "back up a running cluster, except its messages; a directory gets a dated file",
        "wardpostctl backup create monday.backup --encrypt-to backup.key.pub",
        FOR_CLUSTER | FOR_PATIENCE | FOR_BACKUP, .run = backup_create,
        .audit = {{"POST /v1/backups", "backup create"}, {"POST /v1/backups/*", "backup"}}},
    {0},
};
