/* Anti-entropy between archives. One side compares the hashes of the files, fetches those that differ and
 * merges them into its own. Routers pull from each other, and wardpostctl pulls a copy from a router.
 *
 * Threads and errors are as in archive.h. */
#ifndef WP_PROTO_REPORT_SYNC_H
#define WP_PROTO_REPORT_SYNC_H

#include "proto/report/archive.h"

/* The answer to GET /v1/archive/index/SINCE_MS/UNTIL_MS: a new {"files": {NAME: HASH}}. */
[[nodiscard]] int wp_archive_index(struct wp_archive *archive, struct wp_period period, json_t **ret_answer);
/* The answer to GET /v1/archive/files/NAME/OFFSET: a new {"chunk": BASE64, "more"}. Also WP_E_NOT_FOUND. */
[[nodiscard]] int wp_archive_chunk(
    struct wp_archive *archive, const char *name, size_t offset, json_t **ret_answer);

struct wp_archive_source {
    json_t *(*get)(void *context, const char *path); /* Returns a new reference, or NULL on failure. */
    void *context;
    unsigned skipped; /* Counts the files that were damaged at the source. */
};

/* Also WP_E_UNAVAILABLE if the source fails. The files that were merged until then stay. */
[[nodiscard]] int wp_archive_pull(
    struct wp_archive *archive, struct wp_period period, struct wp_archive_source *source);

#endif
