/* Why this file exists: see vault.h.
 *
 * Invariants
 * 1. A slot is written whole, never over the end of a sector, and synced before anybody is told.
 * 2. Memory holds no share: a row says which slot has it.
 * 3. Nothing is overwritten at a start before it is clear that the key is the right one.
 * 4. The id of an erased share stays with its slot until the device itself is forgotten (wp_vault_drop). */
#include "router/reactor/devices/vault.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/map.h"
#include "storage/file.h"

#define SLOT_SIZE 128u
#define HEAD_SIZE 24u
#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define PLAIN_SIZE (WP_SHARE_SIZE + WP_SHARE_ID_SIZE)
#define KEY_NAME_SIZE 16u
#define KEY_NAME_AT (SLOT_SIZE - KEY_NAME_SIZE)
#define SLOTS_MORE 512u /* the file grows by */

struct row {
    struct wp_map_node node; /* by id */
    struct wp_vault_row is;
    uint32_t slot;
};

struct wp_vault {
    pthread_mutex_t writer; /* held while the disk is waited for: one change at a time */
    pthread_mutex_t guard;  /* over rows and ids, never held for long; who changes them has `writer` too */
    int fd;
    uint8_t key[crypto_aead_xchacha20poly1305_ietf_KEYBYTES];
    uint8_t key_name[KEY_NAME_SIZE];
    struct row **rows; /* by slot; NULL = free */
    uint32_t slot_count;
    struct wp_map ids;
};

void wp_share_id(const uint8_t share[WP_SHARE_SIZE], uint8_t ret_id[WP_SHARE_ID_SIZE])
{
    crypto_generichash(ret_id, WP_SHARE_ID_SIZE, share, WP_SHARE_SIZE, (const uint8_t *)"wpshare", 7);
}

static void guard_take(const struct wp_vault *vault)
{
    pthread_mutex_lock((pthread_mutex_t *)(uintptr_t)&vault->guard);
}

static void guard_give(const struct wp_vault *vault)
{
    pthread_mutex_unlock((pthread_mutex_t *)(uintptr_t)&vault->guard);
}

/* For changes, which may then look at the rows without `guard`. */
static void writer_take(struct wp_vault *vault)
{
    pthread_mutex_lock(&vault->writer);
}

static void writer_give(struct wp_vault *vault)
{
    pthread_mutex_unlock(&vault->writer);
}

/* --- slots -------------------------------------------------------------------------------------------------
 */

static void head_put(uint8_t *slot, const struct wp_vault_row *row)
{
    memcpy(slot, "WPV1", 4);
    wp_put_u32le(slot + 4, (uint32_t)row->state);
    wp_put_u32le(slot + 8, row->owner.shard);
    wp_put_u32le(slot + 12, row->owner.device);
    wp_put_u64le(slot + 16, row->owner.mailbox);
}

/* Writes a row with its share (NULL: an erased one has none) into its slot, or zeros (`row` NULL). Synced. */
static int slot_write(
    struct wp_vault *vault, uint32_t number, const struct wp_vault_row *row, const uint8_t *share)
{
    uint8_t slot[SLOT_SIZE] = {0};
    uint8_t plain[PLAIN_SIZE] = {0};
    if (row) {
        head_put(slot, row);
        randombytes_buf(slot + HEAD_SIZE, NONCE_SIZE);
        if (share) {
            memcpy(plain, share, WP_SHARE_SIZE);
        }
        memcpy(plain + WP_SHARE_SIZE, row->id, WP_SHARE_ID_SIZE);
        crypto_aead_xchacha20poly1305_ietf_encrypt(slot + HEAD_SIZE + NONCE_SIZE, NULL, plain, PLAIN_SIZE,
            slot, HEAD_SIZE, NULL, slot + HEAD_SIZE, vault->key);
        memcpy(slot + KEY_NAME_AT, vault->key_name, KEY_NAME_SIZE);
        sodium_memzero(plain, sizeof plain);
    }
    int error = wp_file_write(vault->fd, wp_slice(slot, SLOT_SIZE), (uint64_t)number * SLOT_SIZE);
    return error ? error : fdatasync(vault->fd) == 0 ? WP_OK : wp_file_failure();
}

/* What a slot holds: WP_OK (state WP_SHARE_FREE: nothing) or WP_E_CORRUPT. */
static int slot_read(const struct wp_vault *vault, const uint8_t slot[SLOT_SIZE],
    struct wp_vault_row *ret_row, uint8_t *ret_share)
{
    uint8_t plain[PLAIN_SIZE];
    *ret_row = (struct wp_vault_row){.state = WP_SHARE_FREE};
    if (sodium_is_zero(slot, SLOT_SIZE)) {
        return WP_OK;
    }
    uint32_t state = wp_get_u32le(slot + 4);
    if (memcmp(slot, "WPV1", 4) != 0 || (state != WP_SHARE_KEPT && state != WP_SHARE_ERASED) ||
        crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL, slot + HEAD_SIZE + NONCE_SIZE,
            PLAIN_SIZE + crypto_aead_xchacha20poly1305_ietf_ABYTES, slot, HEAD_SIZE, slot + HEAD_SIZE,
            vault->key) != 0) {
        return WP_E_CORRUPT;
    }
    ret_row->state = (enum wp_share_state)state;
    ret_row->owner =
        (struct wp_share_owner){wp_get_u32le(slot + 8), wp_get_u32le(slot + 12), wp_get_u64le(slot + 16)};
    memcpy(ret_row->id, plain + WP_SHARE_SIZE, WP_SHARE_ID_SIZE);
    if (ret_share) {
        memcpy(ret_share, plain, WP_SHARE_SIZE);
    }
    sodium_memzero(plain, sizeof plain);
    return WP_OK;
}

/* --- rows --------------------------------------------------------------------------------------------------
 */

static uint64_t id_hash(const uint8_t id[WP_SHARE_ID_SIZE])
{
    return wp_get_u64le(id);
}

static struct row *row_find(const struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    struct wp_map_node *node = wp_map_find(&vault->ids, id_hash(id));
    while (node && memcmp(WP_MAP_OBJECT(node, struct row, node)->is.id, id, WP_SHARE_ID_SIZE) != 0) {
        node = wp_map_find_next(node);
    }
    return node ? WP_MAP_OBJECT(node, struct row, node) : NULL;
}

static int row_add(struct wp_vault *vault, uint32_t slot, const struct wp_vault_row *is)
{
    struct row *row = calloc(1, sizeof *row);
    if (!row) {
        return WP_E_NOMEM;
    }
    row->is = *is;
    row->slot = slot;
    guard_take(vault);
    int error = wp_map_insert(&vault->ids, &row->node, id_hash(is->id));
    if (!error) {
        vault->rows[slot] = row;
    }
    guard_give(vault);
    if (error) {
        free(row);
    }
    return error;
}

static void row_remove(struct wp_vault *vault, struct row *row)
{
    guard_take(vault);
    wp_map_remove(&vault->ids, &row->node);
    vault->rows[row->slot] = NULL;
    guard_give(vault);
    free(row);
}

/* --- life --------------------------------------------------------------------------------------------------
 */

static int slots_grow(struct wp_vault *vault, uint32_t count)
{
    int problem = posix_fallocate(vault->fd, 0, (off_t)count * SLOT_SIZE);
    if (problem || fsync(vault->fd) != 0) {
        return problem ? wp_file_error(problem) : wp_file_failure();
    }
    guard_take(vault);
    struct row **rows = realloc(vault->rows, count * sizeof *rows);
    if (rows) {
        memset(rows + vault->slot_count, 0, (count - vault->slot_count) * sizeof *rows);
        vault->rows = rows;
        vault->slot_count = count;
    }
    guard_give(vault);
    return rows ? WP_OK : WP_E_NOMEM;
}

/* Whether the key is another one: nothing opens, and a slot that is whole otherwise says so. */
static int key_check(const struct wp_vault *vault)
{
    uint8_t slot[SLOT_SIZE];
    struct wp_vault_row is;
    bool other = false;
    for (uint32_t i = 0; i < vault->slot_count; i++) {
        if (pread(vault->fd, slot, SLOT_SIZE, (off_t)i * SLOT_SIZE) != (ssize_t)SLOT_SIZE) {
            return wp_file_failure();
        }
        int error = slot_read(vault, slot, &is, NULL);
        if (!error && is.state != WP_SHARE_FREE) {
            return WP_OK;
        }
        other = other || (error && memcmp(slot, "WPV1", 4) == 0 &&
                             memcmp(slot + KEY_NAME_AT, vault->key_name, KEY_NAME_SIZE) != 0);
    }
    return other ? WP_E_CONFIG : WP_OK;
}

static int slots_load(struct wp_vault *vault, uint32_t *ret_damaged)
{
    uint8_t slot[SLOT_SIZE];
    struct wp_vault_row is;
    int error = key_check(vault);
    for (uint32_t i = 0; i < vault->slot_count && !error; i++) {
        if (pread(vault->fd, slot, SLOT_SIZE, (off_t)i * SLOT_SIZE) != (ssize_t)SLOT_SIZE) {
            return wp_file_failure();
        }
        error = slot_read(vault, slot, &is, NULL);
        *ret_damaged += error != WP_OK;
        error = error ? slot_write(vault, i, NULL, NULL) : is.state ? row_add(vault, i, &is) : WP_OK;
    }
    return error;
}

static int directory_sync(const char *path)
{
    char parent[4096];
    const char *slash = strrchr(path, '/');
    snprintf(parent, sizeof parent, "%.*s", slash ? (int)(slash - path) : 1, slash ? path : ".");
    return wp_directory_sync(parent[0] ? parent : "/");
}

static void open_explain(const char *path, int error, char *ret_text, size_t text_size)
{
    if (error == WP_E_CONFIG) {
        snprintf(ret_text, text_size,
            "the shares of devices in \"%s\" were kept under another cluster key: put that key back "
            "(cluster.key_file), or, when this router begins in a new cluster, move this file away",
            path);
    } else {
        snprintf(ret_text, text_size, "cannot open the vault \"%s\": %s", path,
            error == WP_E_NOMEM ? "out of memory" : strerror(errno));
    }
}

/* A descriptor of a copy in memory, or -1. */
static int memory_copy(const char *path)
{
    int from = open(path, O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        return -1;
    }
    int to = memfd_create("vault", MFD_CLOEXEC);
    if (to >= 0 && sendfile(to, from, NULL, INT32_MAX) < 0) {
        close(to);
        to = -1;
    }
    close(from);
    return to;
}

static int vault_open(const char *path, bool copy, const uint8_t key[32], struct wp_vault **ret_vault,
    uint32_t *ret_damaged, char *ret_text, size_t text_size)
{
    struct wp_vault *vault = calloc(1, sizeof *vault);
    struct stat file;
    if (!vault) {
        snprintf(ret_text, text_size, "out of memory");
        return WP_E_NOMEM;
    }
    *ret_damaged = 0;
    pthread_mutex_init(&vault->guard, NULL);
    pthread_mutex_init(&vault->writer, NULL);
    memcpy(vault->key, key, sizeof vault->key);
    crypto_generichash(
        vault->key_name, KEY_NAME_SIZE, (const uint8_t *)"wpvault", 7, vault->key, sizeof vault->key);
    vault->fd = copy ? memory_copy(path) : open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int error = vault->fd < 0 || fstat(vault->fd, &file) ? wp_file_failure() : WP_OK;
    if (!error) {
        uint32_t count = (uint32_t)((uint64_t)file.st_size / SLOT_SIZE);
        error = slots_grow(vault, count > SLOTS_MORE ? count : SLOTS_MORE);
    }
    error = error ? error : slots_load(vault, ret_damaged);
    error = error ? error : directory_sync(path);
    if (error) {
        open_explain(path, error, ret_text, text_size);
        wp_vault_close(&vault);
        return error;
    }
    *ret_vault = vault;
    return WP_OK;
}

int wp_vault_open(const char *path, const uint8_t key[32], struct wp_vault **ret_vault, uint32_t *ret_damaged,
    char *ret_text, size_t text_size)
{
    return vault_open(path, false, key, ret_vault, ret_damaged, ret_text, text_size);
}

int wp_vault_open_copy(
    const char *path, const uint8_t key[32], struct wp_vault **ret_vault, char *ret_text, size_t text_size)
{
    uint32_t damaged;
    return vault_open(path, true, key, ret_vault, &damaged, ret_text, text_size);
}

void wp_vault_close(struct wp_vault **vault)
{
    struct wp_vault *closed = *vault;
    if (!closed) {
        return;
    }
    for (uint32_t i = 0; i < closed->slot_count; i++) {
        free(closed->rows[i]);
    }
    free(closed->rows);
    wp_map_fini(&closed->ids);
    if (closed->fd >= 0) {
        close(closed->fd);
    }
    pthread_mutex_destroy(&closed->guard);
    pthread_mutex_destroy(&closed->writer);
    sodium_memzero(closed->key, sizeof closed->key);
    free(closed);
    *vault = NULL;
}

/* --- shares ------------------------------------------------------------------------------------------------
 */

static int slot_free_find(struct wp_vault *vault, uint32_t *ret_slot)
{
    for (uint32_t i = 0; i < vault->slot_count; i++) {
        if (!vault->rows[i]) {
            *ret_slot = i;
            return WP_OK;
        }
    }
    *ret_slot = vault->slot_count;
    return slots_grow(vault, vault->slot_count + SLOTS_MORE);
}

int wp_vault_keep(
    struct wp_vault *vault, const struct wp_share_owner *owner, const uint8_t share[WP_SHARE_SIZE])
{
    struct wp_vault_row is = {.owner = *owner, .state = WP_SHARE_KEPT};
    uint32_t slot;
    wp_share_id(share, is.id);
    writer_take(vault);
    const struct row *same = row_find(vault, is.id);
    int error = same && same->is.state == WP_SHARE_ERASED ? WP_E_WIPED : WP_OK;
    if (!same) {
        error = slot_free_find(vault, &slot);
        error = error ? error : slot_write(vault, slot, &is, share);
        error = error ? error : row_add(vault, slot, &is);
    }
    writer_give(vault);
    return error;
}

int wp_vault_read(
    struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE], uint8_t ret_share[WP_SHARE_SIZE])
{
    uint8_t slot[SLOT_SIZE];
    struct wp_vault_row is;
    writer_take(vault);
    struct row *row = row_find(vault, id);
    int error = row && row->is.state == WP_SHARE_KEPT ? WP_OK : WP_E_NOT_FOUND;
    if (!error && pread(vault->fd, slot, SLOT_SIZE, (off_t)row->slot * SLOT_SIZE) != (ssize_t)SLOT_SIZE) {
        error = wp_file_failure();
    }
    if (!error && (slot_read(vault, slot, &is, ret_share) || memcmp(is.id, id, WP_SHARE_ID_SIZE) != 0)) {
        error = WP_E_CORRUPT;
        (void)slot_write(vault, row->slot, NULL, NULL);
        row_remove(vault, row);
    }
    writer_give(vault);
    return error;
}

static bool owner_same(const struct wp_share_owner *a, const struct wp_share_owner *b)
{
    return a->shard == b->shard && a->mailbox == b->mailbox && a->device == b->device;
}

int wp_vault_erase(struct wp_vault *vault, const struct wp_share_owner *owner)
{
    int error = WP_OK;
    writer_take(vault);
    for (uint32_t i = 0; i < vault->slot_count && !error; i++) {
        struct row *row = vault->rows[i];
        if (row && row->is.state == WP_SHARE_KEPT && owner_same(&row->is.owner, owner)) {
            struct wp_vault_row erased = row->is;
            erased.state = WP_SHARE_ERASED;
            error = slot_write(vault, i, &erased, NULL);
            guard_take(vault);
            row->is.state = error ? WP_SHARE_KEPT : WP_SHARE_ERASED;
            guard_give(vault);
        }
    }
    writer_give(vault);
    return error;
}

int wp_vault_drop(struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    writer_take(vault);
    struct row *row = row_find(vault, id);
    int error = row ? slot_write(vault, row->slot, NULL, NULL) : WP_OK;
    if (row && !error) {
        row_remove(vault, row);
    }
    writer_give(vault);
    return error;
}

enum wp_share_state wp_vault_state(const struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    guard_take(vault);
    const struct row *row = row_find(vault, id);
    enum wp_share_state state = row ? row->is.state : WP_SHARE_FREE;
    guard_give(vault);
    return state;
}

bool wp_vault_holds(
    const struct wp_vault *vault, const struct wp_share_owner *owner, uint8_t ret_id[WP_SHARE_ID_SIZE])
{
    bool holds = false;
    guard_take(vault);
    for (uint32_t i = 0; i < vault->slot_count && !holds; i++) {
        const struct row *row = vault->rows[i];
        holds = row && row->is.state == WP_SHARE_KEPT && owner_same(&row->is.owner, owner);
        if (holds && ret_id) {
            memcpy(ret_id, row->is.id, WP_SHARE_ID_SIZE);
        }
    }
    guard_give(vault);
    return holds;
}

uint32_t wp_vault_rows(const struct wp_vault *vault, uint32_t shard, uint32_t *cursor,
    struct wp_vault_row *ret_rows, uint32_t count)
{
    uint32_t filled = 0;
    guard_take(vault);
    for (; *cursor < vault->slot_count && filled < count; (*cursor)++) {
        const struct row *row = vault->rows[*cursor];
        if (row && row->is.owner.shard == shard) {
            ret_rows[filled++] = row->is;
        }
    }
    guard_give(vault);
    return filled;
}
