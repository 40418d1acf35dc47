/* Reads the rows that belong in a backup, chunk by chunk, from one consistent view of a group. A view stays
 * open between requests and pins the store's files, so their number and idle time are bounded. Any thread
 * except a reactor's: reading may wait for the disk. */
#ifndef WP_ROUTER_ADMIN_EXPORT_H
#define WP_ROUTER_ADMIN_EXPORT_H

#include "proto/backup/chunk.h"
#include "storage/store.h"

#define WP_EXPORTS_MAX 8u /* One more closes the view that has been idle longest. */
#define WP_EXPORT_IDLE_MS_MAX 30000u

struct wp_exports;

/* Returns NULL when out of memory. */
struct wp_exports *wp_exports_create(struct wp_store *store);
/* Call it before the store closes. */
void wp_exports_destroy(struct wp_exports **exports);

/* Completes `chunk`, whose group and number the caller sets; its rows replace the contents of `rows`. Chunk 0
 * opens a view and the last one closes it. Returns WP_OK, WP_E_NOT_FOUND (no view of this backup is at that
 * chunk), WP_E_NOMEM or an error of the store. */
[[nodiscard]] int wp_exports_read(struct wp_exports *exports, const struct wp_backup_manifest *backup,
    uint64_t now_ms, struct wp_backup_chunk *chunk, struct wp_buffer *rows);

/* Closes the views that have been idle for too long. */
void wp_exports_expire(struct wp_exports *exports, uint64_t now_ms);

#endif
