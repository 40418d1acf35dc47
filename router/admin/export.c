/* The source of backups. A request takes its view out of the table while it reads, so the lock is never held
 * during I/O. */
#include "router/admin/export.h"

#include <pthread.h>
#include <stdlib.h>

#include "cluster/meta/roster.h"
#include "proto/ring.h"
#include "router/state/tables/keys.h"

/* Chunks share the links between routers with Raft, so they are small. */
#define CHUNK_TARGET_BYTES 32768u

static_assert((int)WP_BACKUP_TAG_USER == WP_KEY_USER && (int)WP_BACKUP_TAG_DEVICE == WP_KEY_DEVICE &&
                  (int)WP_BACKUP_TAG_TEAM == WP_KEY_TEAM && (int)WP_BACKUP_TAG_AUDIT == WP_KEY_AUDIT,
    "wardpostctl counts rows by these tags");

struct export_view {
    struct wp_state_iter *iter; /* NULL in a free slot, which is all zeroes. */
    uint8_t backup_id[16];
    uint32_t group, next_number;
    uint64_t index, term;
    uint64_t used_ms;
};

struct wp_exports {
    struct wp_store *store;
    pthread_mutex_t guard;
    struct export_view views[WP_EXPORTS_MAX];
};

/* There is no default case, so that the compiler demands a decision about every new tag. */
static bool tag_exported(enum wp_key_tag tag)
{
    switch (tag) {
    case WP_KEY_MACHINE:
    case WP_KEY_USER:
    case WP_KEY_DEVICE:
    case WP_KEY_MAILBOX:
    case WP_KEY_TEAM:
    case WP_KEY_ALIAS:
    case WP_KEY_FALLBACK:
    case WP_KEY_WATCH:
    case WP_KEY_GROUP:
    case WP_KEY_MEMBER:
    case WP_KEY_LIMITS:
    case WP_KEY_ENROLLED:
    case WP_KEY_AUDIT:
    case WP_KEY_AUDIT_HEAD:
    case WP_KEY_LEVEL:
    case WP_KEY_PROFILE:
    case WP_KEY_PUSH:
    case WP_KEY_COVER:
    case WP_KEY_RING:
    case WP_KEY_ROLE:
    case WP_KEY_REMOVED:
    case WP_KEY_HOLDING:
    case WP_KEY_EPOCH:
    case WP_KEY_JOURNAL:
    case WP_KEY_ISSUERS:
    case WP_KEY_CORRECTION:
    case WP_KEY_SIGN_INS:
        return true;
    case WP_KEY_CURSOR:
    case WP_KEY_INDEX:
    case WP_KEY_SHARED_INDEX:
    case WP_KEY_PACK_INDEX:
    case WP_KEY_PACK:
    case WP_KEY_MESSAGE:
    case WP_KEY_STREAM:
    case WP_KEY_SEEN:
    case WP_KEY_LEDGER:
    case WP_KEY_RATE:
    case WP_KEY_OUTBOX:
    case WP_KEY_ITEM:
    case WP_KEY_TAKEN:
    case WP_KEY_BODY:
    case WP_KEY_GRANT:
    case WP_KEY_ONE_TIME:
    case WP_KEY_REFUSALS:
    case WP_KEY_TRACE:
    case WP_KEY_HELD:
    case WP_KEY_LINK:
    case WP_KEY_DETACHED:
    case WP_KEY_ACT:
    case WP_KEY_DEFERRED:
    case WP_KEY_ALERT:
    case WP_KEY_REPORTS:
    case WP_KEY_FLOOD:
    case WP_KEY_HISTORY: /* By the time of a restore, a phone may hold the secret of the current key. */
    case WP_KEY_END:
        break;
    }
    return false;
}

struct wp_exports *wp_exports_create(struct wp_store *store)
{
    struct wp_exports *exports = calloc(1, sizeof *exports);
    if (exports) {
        exports->store = store;
        pthread_mutex_init(&exports->guard, NULL);
    }
    return exports;
}

void wp_exports_destroy(struct wp_exports **exports)
{
    wp_exports_expire(*exports, UINT64_MAX);
    pthread_mutex_destroy(&(*exports)->guard);
    free(*exports);
    *exports = NULL;
}

static void view_swap(struct export_view *a, struct export_view *b)
{
    struct export_view kept = *a;
    *a = *b;
    *b = kept;
}

void wp_exports_expire(struct wp_exports *exports, uint64_t now_ms)
{
    for (uint32_t i = 0; i < WP_EXPORTS_MAX; i++) {
        struct export_view expired = {0};
        pthread_mutex_lock(&exports->guard);
        if (exports->views[i].used_ms + WP_EXPORT_IDLE_MS_MAX < now_ms) {
            view_swap(&exports->views[i], &expired);
        }
        pthread_mutex_unlock(&exports->guard);
        wp_state_iter_destroy(&expired.iter);
    }
}

static struct export_view view_take(
    struct wp_exports *exports, const struct wp_backup_manifest *backup, uint32_t group)
{
    struct export_view taken = {0};
    pthread_mutex_lock(&exports->guard);
    for (uint32_t i = 0; i < WP_EXPORTS_MAX && !taken.iter; i++) {
        struct export_view *view = &exports->views[i];
        if (view->group == group && !memcmp(view->backup_id, backup->id, sizeof backup->id)) {
            view_swap(view, &taken);
        }
    }
    pthread_mutex_unlock(&exports->guard);
    return taken;
}

/* Exchanges `view` for a free slot, or else for the least recently used one. */
static void view_keep(struct wp_exports *exports, struct export_view *view)
{
    pthread_mutex_lock(&exports->guard);
    struct export_view *oldest = exports->views;
    for (uint32_t i = 1; i < WP_EXPORTS_MAX; i++) {
        oldest = exports->views[i].used_ms < oldest->used_ms ? &exports->views[i] : oldest;
    }
    view_swap(oldest, view);
    pthread_mutex_unlock(&exports->guard);
}

/* Moves on to a row that is exported, if there is one. */
static bool view_skip(const struct export_view *view)
{
    while (wp_state_iter_valid(view->iter)) {
        unsigned tag = wp_state_iter_key(view->iter).data[WP_BACKUP_TAG_OFFSET];
        if (view->group == WP_META_GROUP || tag_exported(tag)) {
            return true;
        }
        while (tag < WP_KEY_END && !tag_exported(tag)) {
            tag++;
        }
        if (tag >= WP_KEY_END) {
            break;
        }
        struct wp_key next;
        wp_key_tag(&next, view->group, tag);
        wp_state_iter_seek(view->iter, wp_key_slice(&next));
    }
    return false;
}

/* A ring in progress, a test and a rest all concern the moment, and a claim names pages and their senders.
 * Only the target and the outcome of a finished ring are exported. */
[[nodiscard]] static int ring_append(struct wp_buffer *rows, struct wp_slice key, struct wp_slice value)
{
    Wp__RecordRing *stored = wp__record_ring__unpack(NULL, value.size, value.data);
    if (!stored) {
        return WP_E_CORRUPT;
    }
    Wp__RecordRing ring = WP__RECORD_RING__INIT;
    ring.address = stored->address;
    ring.channel = stored->channel;
    ring.target = stored->target;
    if (!stored->claim) {
        ring.outcome = stored->outcome;
        ring.cause = stored->cause;
        ring.outcome_ms = stored->outcome_ms;
    }
    uint8_t packed[512];
    int error = WP_OK;
    if (wp__record_ring__get_packed_size(&ring) > sizeof packed) {
        error = WP_E_CORRUPT;
    } else if (ring.target[0]) {
        error = wp_backup_row_append(rows, key, wp_slice(packed, wp__record_ring__pack(&ring, packed)));
    }
    wp__record_ring__free_unpacked(stored, NULL);
    return error;
}

[[nodiscard]] static int row_append(const struct export_view *view, struct wp_buffer *rows)
{
    struct wp_slice key = wp_state_iter_key(view->iter);
    if (view->group != WP_META_GROUP && key.data[WP_BACKUP_TAG_OFFSET] == WP_KEY_RING) {
        return ring_append(rows, key, wp_state_iter_value(view->iter));
    }
    return wp_backup_row_append(rows, key, wp_state_iter_value(view->iter));
}

[[nodiscard]] static int view_read(
    struct export_view *view, struct wp_backup_chunk *chunk, struct wp_buffer *rows)
{
    int error = WP_OK;
    rows->size = 0;
    while (!error && rows->size < CHUNK_TARGET_BYTES && view_skip(view)) {
        error = row_append(view, rows);
        wp_state_iter_next(view->iter);
    }
    chunk->index = view->index;
    chunk->term = view->term;
    chunk->last = !view_skip(view);
    chunk->rows = wp_slice(rows->data, rows->size);
    view->next_number++;
    return error ? error : wp_state_iter_error(view->iter);
}

int wp_exports_read(struct wp_exports *exports, const struct wp_backup_manifest *backup, uint64_t now_ms,
    struct wp_backup_chunk *chunk, struct wp_buffer *rows)
{
    struct export_view view = view_take(exports, backup, chunk->group);
    if (chunk->number == 0) {
        wp_state_iter_destroy(&view.iter);
        view = (struct export_view){.group = chunk->group};
        memcpy(view.backup_id, backup->id, sizeof backup->id);
        view.iter = wp_state_view_create(exports->store, chunk->group, &view.index, &view.term);
        if (!view.iter) {
            return WP_E_NOMEM;
        }
    }
    int error = view.next_number == chunk->number ? view_read(&view, chunk, rows) : WP_E_NOT_FOUND;
    if (!error && !chunk->last) {
        view.used_ms = now_ms;
        view_keep(exports, &view);
    }
    wp_state_iter_destroy(&view.iter);
    return error;
}
