/* Each file has two copies: what the device reads, and what survives. A sync replays the pending writes on
 * the second. */
#include "tests/sim/phones/flash.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "tests/sim/world.h"

#define FLASHES_MAX 64U
#define FILES_MAX 16U
#define SECTOR_SIZE 512U

struct write {
    size_t offset;
    struct wp_buffer bytes; /* Empty: the file is truncated at `offset`. */
};

struct file {
    char name[24]; /* Empty: the slot is free. */
    struct wp_buffer current, durable;
    struct wp_buffer pending; /* An array of struct write. */
    bool is_removed;          /* After the failure, so it returns with the power. */
};

struct sim_flash {
    char folder[16];
    struct file files[FILES_MAX];
    uint32_t operations_left; /* 0: no failure is planned. */
    bool has_failed;
};

struct handle {
    sqlite3_file base;
    struct sim_flash *flash;
    struct file *file;
};

static struct sim_flash flashes[FLASHES_MAX];
static uint32_t flash_count;

static void buffer_resize(struct wp_buffer *buffer, size_t size)
{
    if (size > buffer->size) {
        uint8_t *room = wp_buffer_reserve(buffer, size - buffer->size);
        WP_ASSERT(room);
        memset(room, 0, size - buffer->size);
    }
    buffer->size = size;
}

static void buffer_write(struct wp_buffer *buffer, size_t offset, const void *data, size_t size)
{
    buffer_resize(buffer, MAX(buffer->size, offset + size));
    if (size > 0) {
        memcpy(buffer->data + offset, data, size);
    }
}

/* Empties the pending writes. With `is_torn`, each reaches the durable copy whole, in part or not at all. */
static void pending_flush(struct file *file, bool is_torn)
{
    struct write *writes = (void *)file->pending.data;
    for (size_t i = 0; i < file->pending.size / sizeof *writes; i++) {
        struct write *write = &writes[i];
        bool is_lost = is_torn && sim_chance(400);
        size_t size = write->bytes.size;
        if (is_torn && sim_chance(200)) {
            size = sim_random(size / SECTOR_SIZE + 1) * SECTOR_SIZE;
        }
        if (!is_lost && write->bytes.size == 0) {
            buffer_resize(&file->durable, write->offset);
        } else if (!is_lost) {
            buffer_write(&file->durable, write->offset, write->bytes.data, size);
        }
        wp_buffer_free(&write->bytes);
    }
    file->pending.size = 0;
}

static void fail(struct sim_flash *flash)
{
    flash->has_failed = true;
    flash->operations_left = 0;
    for (uint32_t i = 0; i < FILES_MAX; i++) {
        pending_flush(&flash->files[i], true);
    }
}

static void operation_count(struct sim_flash *flash)
{
    if (flash->operations_left > 0 && --flash->operations_left == 0) {
        fail(flash);
    }
}

/* A size of 0 truncates the file at `offset`. */
static void file_write(
    struct sim_flash *flash, struct file *file, size_t offset, const void *data, size_t size)
{
    if (size == 0) {
        buffer_resize(&file->current, offset);
    } else {
        buffer_write(&file->current, offset, data, size);
    }
    if (!flash->has_failed) {
        struct write write = {.offset = offset};
        buffer_write(&write.bytes, 0, data, size);
        buffer_write(&file->pending, file->pending.size, &write, sizeof write);
        operation_count(flash);
    }
}

static struct file *file_find(struct sim_flash *flash, const char *name, bool creates)
{
    struct file *unused = NULL;
    for (uint32_t i = 0; i < FILES_MAX; i++) {
        struct file *file = &flash->files[i];
        if (strcmp(file->name, name) == 0 && !file->is_removed) {
            return file;
        }
        if (!file->name[0]) {
            unused = file;
        }
    }
    if (!creates) {
        return NULL;
    }
    WP_ASSERT(unused && strlen(name) < sizeof unused->name);
    (void)snprintf(unused->name, sizeof unused->name, "%s", name);
    return unused;
}

static void file_free(struct file *file)
{
    pending_flush(file, false);
    wp_buffer_free(&file->pending);
    wp_buffer_free(&file->current);
    wp_buffer_free(&file->durable);
    *file = (struct file){0};
}

static void file_remove(void *context, const char *name)
{
    struct sim_flash *flash = context;
    struct file *file = file_find(flash, name, false);
    if (file && flash->has_failed) {
        file->is_removed = true;
    } else if (file) {
        file_free(file);
    }
}

static int small_file_read(
    void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size)
{
    const struct file *file = file_find(context, name, false);
    if (!file) {
        return WP_E_NOT_FOUND;
    }
    *ret_size = MIN(file->current.size, capacity);
    if (*ret_size > 0) {
        memcpy(ret_bytes, file->current.data, *ret_size);
    }
    return WP_OK;
}

static int small_file_write(void *context, const char *name, struct wp_slice bytes, bool durable)
{
    struct sim_flash *flash = context;
    struct file *file = file_find(flash, name, true);
    if (!durable) {
        file_write(flash, file, 0, bytes.data, bytes.size);
        return WP_OK;
    }
    file->current.size = 0;
    buffer_write(&file->current, 0, bytes.data, bytes.size);
    if (!flash->has_failed) {
        pending_flush(file, false);
        file->durable.size = 0;
        buffer_write(&file->durable, 0, bytes.data, bytes.size);
        operation_count(flash);
    }
    return WP_OK;
}

static int vfs_close(sqlite3_file *base)
{
    (void)base;
    return SQLITE_OK;
}

static int vfs_read(sqlite3_file *base, void *out, int size, sqlite3_int64 offset)
{
    const struct wp_buffer *current = &((struct handle *)base)->file->current;
    size_t start = MIN((size_t)offset, current->size);
    size_t found = MIN((size_t)size, current->size - start);
    if (found > 0) {
        memcpy(out, current->data + start, found);
    }
    memset((uint8_t *)out + found, 0, (size_t)size - found);
    return found == (size_t)size ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

static int vfs_write(sqlite3_file *base, const void *data, int size, sqlite3_int64 offset)
{
    struct handle *handle = (struct handle *)base;
    WP_ASSERT(size > 0);
    file_write(handle->flash, handle->file, (size_t)offset, data, (size_t)size);
    return SQLITE_OK;
}

static int vfs_truncate(sqlite3_file *base, sqlite3_int64 size)
{
    struct handle *handle = (struct handle *)base;
    file_write(handle->flash, handle->file, (size_t)size, NULL, 0);
    return SQLITE_OK;
}

static int vfs_sync(sqlite3_file *base, int flags)
{
    (void)flags;
    struct handle *handle = (struct handle *)base;
    pending_flush(handle->file, false);
    operation_count(handle->flash);
    return SQLITE_OK;
}

static int vfs_size(sqlite3_file *base, sqlite3_int64 *ret_size)
{
    *ret_size = (sqlite3_int64)((struct handle *)base)->file->current.size;
    return SQLITE_OK;
}

/* One connection uses a store, so a lock always succeeds. */
static int vfs_lock(sqlite3_file *base, int level)
{
    (void)base;
    (void)level;
    return SQLITE_OK;
}

static int vfs_is_reserved(sqlite3_file *base, int *ret_is_reserved)
{
    (void)base;
    *ret_is_reserved = 0;
    return SQLITE_OK;
}

static int vfs_control(sqlite3_file *base, int operation, void *argument)
{
    (void)base;
    (void)operation;
    (void)argument;
    return SQLITE_NOTFOUND;
}

static int vfs_sector_size(sqlite3_file *base)
{
    (void)base;
    return SECTOR_SIZE;
}

static int vfs_characteristics(sqlite3_file *base)
{
    (void)base;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

/* A path is the number of a flash, a slash and the name of a file. */
static struct sim_flash *path_split(const char *path, const char **ret_name)
{
    char *end;
    unsigned long number = strtoul(path, &end, 10);
    WP_ASSERT(number < flash_count && *end == '/');
    *ret_name = end + 1;
    return &flashes[number];
}

static int vfs_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *base, int flags, int *ret_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
        .xClose = vfs_close,
        .xRead = vfs_read,
        .xWrite = vfs_write,
        .xTruncate = vfs_truncate,
        .xSync = vfs_sync,
        .xFileSize = vfs_size,
        .xLock = vfs_lock,
        .xUnlock = vfs_lock,
        .xCheckReservedLock = vfs_is_reserved,
        .xFileControl = vfs_control,
        .xSectorSize = vfs_sector_size,
        .xDeviceCharacteristics = vfs_characteristics};
    (void)vfs;
    WP_ASSERT(path); /* The store keeps temporary tables in memory. */
    const char *name;
    struct sim_flash *flash = path_split(path, &name);
    struct file *file = file_find(flash, name, (flags & SQLITE_OPEN_CREATE) != 0);
    *(struct handle *)base = (struct handle){{file ? &methods : NULL}, flash, file};
    if (ret_flags) {
        *ret_flags = flags;
    }
    return file ? SQLITE_OK : SQLITE_CANTOPEN;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *path, int syncs)
{
    (void)vfs;
    (void)syncs;
    const char *name;
    struct sim_flash *flash = path_split(path, &name);
    file_remove(flash, name);
    return SQLITE_OK;
}

static int vfs_access(sqlite3_vfs *vfs, const char *path, int flags, int *ret_exists)
{
    (void)vfs;
    (void)flags;
    const char *name;
    struct sim_flash *flash = path_split(path, &name);
    const struct file *file = file_find(flash, name, false);
    *ret_exists = file && file->current.size > 0;
    return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *path, int size, char *out)
{
    (void)vfs;
    (void)snprintf(out, (size_t)size, "%s", path);
    return SQLITE_OK;
}

static int vfs_randomness(sqlite3_vfs *vfs, int size, char *out)
{
    (void)vfs;
    sim_random_bytes(out, (uint64_t)size);
    return size;
}

struct sim_flash *sim_flash_create(void)
{
    static sqlite3_vfs vfs = {.iVersion = 1,
        .szOsFile = sizeof(struct handle),
        .mxPathname = 64,
        .zName = "flash",
        .xOpen = vfs_open,
        .xDelete = vfs_delete,
        .xAccess = vfs_access,
        .xFullPathname = vfs_full_path,
        .xRandomness = vfs_randomness};
    int status = sqlite3_vfs_register(&vfs, 1);
    WP_ASSERT(status == SQLITE_OK && flash_count < FLASHES_MAX);
    struct sim_flash *flash = &flashes[flash_count];
    (void)snprintf(flash->folder, sizeof flash->folder, "%u", flash_count++);
    return flash;
}

const char *sim_flash_folder(const struct sim_flash *flash)
{
    return flash->folder;
}

struct wp_files sim_flash_files(struct sim_flash *flash)
{
    return (struct wp_files){flash, small_file_read, small_file_write, file_remove};
}

void sim_flash_fail_after(struct sim_flash *flash, uint32_t operations)
{
    if (flash->has_failed) {
        return;
    }
    flash->operations_left = operations;
    if (operations == 0) {
        fail(flash);
    }
}

void sim_flash_fail_cancel(struct sim_flash *flash)
{
    flash->operations_left = 0;
}

bool sim_flash_has_failed(const struct sim_flash *flash)
{
    return flash->has_failed;
}

void sim_flash_restart(struct sim_flash *flash)
{
    WP_ASSERT(flash->has_failed);
    flash->has_failed = false;
    for (uint32_t i = 0; i < FILES_MAX; i++) {
        struct file *file = &flash->files[i];
        file->is_removed = false;
        file->current.size = 0;
        buffer_write(&file->current, 0, file->durable.data, file->durable.size);
        if (file->current.size == 0) {
            file_free(file);
        }
    }
}
