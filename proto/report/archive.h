/* The archive of response times: a directory with one file for each UTC day (day_file.h).
 *
 * 1. A write only adds: it merges with the day's file, and a damaged file is set aside, never deleted.
 * 2. A file is replaced by a rename, so a crash leaves the old or the new one, and readers need no lock.
 * 3. Writers hold a lock on the directory. A directory that does not exist is an empty archive.
 *
 * Calls block, and any thread or process may make them. Each returns WP_OK, WP_E_NOMEM, WP_E_TOO_LARGE or
 * WP_E_IO, which wp_archive_problem puts into words. */
#ifndef WP_PROTO_REPORT_ARCHIVE_H
#define WP_PROTO_REPORT_ARCHIVE_H

#include <jansson.h>

#include "base/buffer.h"
#include "proto/report/stat_set.h"

#define WP_ARCHIVE_DAY_MS UINT64_C(86400000)
#define WP_ARCHIVE_FILE_MAX ((size_t)256 << 20)
#define WP_ARCHIVE_ALL ((struct wp_period){0, INT64_MAX})

/* One caller's handle. Set `directory`, and zero the rest. */
struct wp_archive {
    const char *directory;
    unsigned written, set_aside; /* Counts of files. */
    char io_problem[400];
};

const char *wp_archive_problem(const struct wp_archive *archive, int error);

/* Whether `name` is that of a day's file, such as 2026-03-01.csv. */
bool wp_archive_name_valid(const char *name);

/* Appends the files' names to the array `names`, oldest first: those that a report of `period` needs, which
 * include the days around it, and the oldest, which says when the archive begins. */
[[nodiscard]] int wp_archive_list(struct wp_archive *archive, struct wp_period period, json_t *names);

/* Appends at most `limit` bytes of a file, from `offset` on. Also WP_E_NOT_FOUND. */
[[nodiscard]] int wp_archive_read(
    struct wp_archive *archive, const char *name, size_t offset, size_t limit, struct wp_buffer *out);

/* Adds the listed files to `set`. Those that are damaged or unreadable are named in the array `damaged`. */
[[nodiscard]] int wp_archive_load(
    struct wp_archive *archive, struct wp_period period, struct wp_stat_set *set, json_t *damaged);

/* Merges the set into the files of its days, durably. Reorders the set. */
[[nodiscard]] int wp_archive_store(struct wp_archive *archive, struct wp_stat_set *set);

/* Records that the archive is up to date now. */
[[nodiscard]] int wp_archive_run_note(struct wp_archive *archive);
/* The Unix time of the last such record, or 0. */
uint64_t wp_archive_run_time_s(const char *directory);

#endif
