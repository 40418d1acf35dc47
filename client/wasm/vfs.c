/* SQLite's file layer (sqlite.org/vfs.html) on the host's files.
 *
 * The host admits one instance at a time, so locks do nothing. There is no shared memory; the store's
 * exclusive locking mode lets the write-ahead log work without it. */
#include <sodium.h>
#include <sqlite3.h>
#include <string.h>

#include "base/clock.h"
#include "client/wasm/imports.h"

#define SECTOR_SIZE 4096
#define PATH_SIZE_MAX 512
#define UNIX_EPOCH_JULIAN_DAY 2440587.5
#define DAY_MS 86400000.0

struct file {
    sqlite3_file base;
    int handle;
};

static int handle_of(sqlite3_file *file)
{
    return ((struct file *)file)->handle;
}

static int file_close(sqlite3_file *file)
{
    (void)file;
    return SQLITE_OK;
}

static int file_read(sqlite3_file *file, void *ret_bytes, int size, sqlite3_int64 offset)
{
    size_t got = wp_import_file_read(handle_of(file), ret_bytes, (size_t)size, (double)offset);
    memset((uint8_t *)ret_bytes + got, 0, (size_t)size - got);
    return got == (size_t)size ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

[[nodiscard]] static int file_write(sqlite3_file *file, const void *bytes, int size, sqlite3_int64 offset)
{
    return wp_import_file_write(handle_of(file), bytes, (size_t)size, (double)offset) ? SQLITE_OK
                                                                                      : SQLITE_FULL;
}

[[nodiscard]] static int file_truncate(sqlite3_file *file, sqlite3_int64 size)
{
    return wp_import_file_truncate(handle_of(file), (double)size) ? SQLITE_OK : SQLITE_FULL;
}

[[nodiscard]] static int file_sync(sqlite3_file *file, int flags)
{
    (void)flags;
    return wp_import_file_flush(handle_of(file)) ? SQLITE_OK : SQLITE_FULL;
}

static int file_size(sqlite3_file *file, sqlite3_int64 *ret_size)
{
    *ret_size = (sqlite3_int64)wp_import_file_size(handle_of(file));
    return SQLITE_OK;
}

static int file_lock(sqlite3_file *file, int level)
{
    (void)file;
    (void)level;
    return SQLITE_OK;
}

static int file_is_reserved(sqlite3_file *file, int *ret_reserved)
{
    (void)file;
    *ret_reserved = 0;
    return SQLITE_OK;
}

static int file_control(sqlite3_file *file, int operation, void *argument)
{
    (void)file;
    (void)operation;
    (void)argument;
    return SQLITE_NOTFOUND;
}

static int file_sector_size(sqlite3_file *file)
{
    (void)file;
    return SECTOR_SIZE;
}

/* The same assumption as in SQLite's own layers for Unix and Windows. */
static int file_characteristics(sqlite3_file *file)
{
    (void)file;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int vfs_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *ret_file, int flags, int *ret_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
        .xClose = file_close,
        .xRead = file_read,
        .xWrite = file_write,
        .xTruncate = file_truncate,
        .xSync = file_sync,
        .xFileSize = file_size,
        .xLock = file_lock,
        .xUnlock = file_lock,
        .xCheckReservedLock = file_is_reserved,
        .xFileControl = file_control,
        .xSectorSize = file_sector_size,
        .xDeviceCharacteristics = file_characteristics};
    (void)vfs;
    int handle = name ? wp_import_file_open(name) : -1; /* Temporary files have no name. */
    *(struct file *)ret_file = (struct file){{handle < 0 ? NULL : &methods}, handle};
    if (ret_flags) {
        *ret_flags = flags;
    }
    return handle < 0 ? SQLITE_CANTOPEN : SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *name, int sync_folder)
{
    (void)vfs;
    (void)sync_folder;
    int handle = wp_import_file_open(name);
    bool gone = handle < 0 || (wp_import_file_truncate(handle, 0) && wp_import_file_flush(handle));
    return gone ? SQLITE_OK : SQLITE_IOERR_DELETE;
}

static int vfs_access(sqlite3_vfs *vfs, const char *name, int flags, int *ret_exists)
{
    (void)vfs;
    (void)flags;
    int handle = wp_import_file_open(name);
    *ret_exists = handle >= 0 && wp_import_file_size(handle) > 0;
    return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *name, int size, char *ret_path)
{
    (void)vfs;
    sqlite3_snprintf(size, ret_path, "%s", name);
    return strlen(name) < (size_t)size ? SQLITE_OK : SQLITE_CANTOPEN;
}

static int vfs_randomness(sqlite3_vfs *vfs, int size, char *ret_bytes)
{
    (void)vfs;
    randombytes_buf(ret_bytes, (size_t)size);
    return size;
}

/* SQLite sleeps only while it waits for another connection's lock. */
static int vfs_sleep(sqlite3_vfs *vfs, int duration_us)
{
    (void)vfs;
    (void)duration_us;
    return 0;
}

static int vfs_time(sqlite3_vfs *vfs, double *ret_julian_day)
{
    (void)vfs;
    *ret_julian_day = UNIX_EPOCH_JULIAN_DAY + (double)wp_clock_wall_ms() / DAY_MS;
    return SQLITE_OK;
}

int sqlite3_os_init(void)
{
    static sqlite3_vfs vfs = {.iVersion = 1,
        .szOsFile = sizeof(struct file),
        .mxPathname = PATH_SIZE_MAX,
        .zName = "host",
        .xOpen = vfs_open,
        .xDelete = vfs_delete,
        .xAccess = vfs_access,
        .xFullPathname = vfs_full_path,
        .xRandomness = vfs_randomness,
        .xSleep = vfs_sleep,
        .xCurrentTime = vfs_time};
    return sqlite3_vfs_register(&vfs, 1);
}

int sqlite3_os_end(void)
{
    return SQLITE_OK;
}
