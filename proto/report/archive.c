/* Reads and writes the archive's directory. */
#include "proto/report/archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/io.h"
#include "base/try.h"
#include "proto/report/day_file.h"

#define NAME_SIZE 32U
#define LAST_RUN "last-run"
#define PARTIAL ".partial"
#define LAST_DAY_MS UINT64_C(253402214400000) /* 9999-12-31 */
/* The corrections and resends of a page are in the files of their own days. */
#define MARGIN_MS (31 * WP_ARCHIVE_DAY_MS)

static int io_fail(struct wp_archive *archive, const char *action, const char *name)
{
    snprintf(archive->io_problem, sizeof archive->io_problem, "cannot %s %.250s/%s: %s", action,
        archive->directory, name, strerror(errno));
    return WP_E_IO;
}

const char *wp_archive_problem(const struct wp_archive *archive, int error)
{
    if (error == WP_E_IO) {
        return archive->io_problem;
    }
    if (error == WP_E_TOO_LARGE) {
        return "there are too many STATs for one report; choose a shorter period";
    }
    return wp_error_text(error);
}

bool wp_archive_name_valid(const char *name)
{
    return fnmatch("[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9].csv", name, 0) == 0;
}

static void name_format(uint64_t time_ms, char ret_name[NAME_SIZE])
{
    struct tm day;
    gmtime_r(&(time_t){(time_t)(MIN(time_ms, LAST_DAY_MS) / 1000)}, &day);
    strftime(ret_name, NAME_SIZE, "%F.csv", &day);
}

[[nodiscard]] static int is_day_file(const struct dirent *entry)
{
    return wp_archive_name_valid(entry->d_name);
}

int wp_archive_list(struct wp_archive *archive, struct wp_period period, json_t *names)
{
    char first[NAME_SIZE], last[NAME_SIZE];
    name_format(period.since_ms - MIN(period.since_ms, MARGIN_MS), first);
    name_format(MIN(period.until_ms, LAST_DAY_MS) + MARGIN_MS, last);
    struct dirent **entries = NULL;
    int count = scandir(archive->directory, &entries, is_day_file, alphasort), error = WP_OK;
    if (count < 0 && errno != ENOENT) {
        return io_fail(archive, "list", "");
    }
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        bool is_wanted = i == 0 || (strcmp(name, first) >= 0 && strcmp(name, last) <= 0);
        if (is_wanted && json_array_append_new(names, json_string(name))) {
            error = WP_E_NOMEM;
        }
        free(entries[i]);
    }
    free((void *)entries);
    return error;
}

[[nodiscard]] static int range_read(int fd, size_t offset, size_t limit, struct wp_buffer *out)
{
    struct stat status;
    if (fstat(fd, &status) != 0 || lseek(fd, (off_t)offset, SEEK_SET) < 0) {
        return WP_E_IO;
    }
    size_t size = MIN((size_t)status.st_size, limit);
    uint8_t *room = wp_buffer_reserve(out, size + 1);
    if (!room) {
        return WP_E_NOMEM;
    }
    ssize_t got = wp_read_all(fd, room, size);
    if (got < 0) {
        return WP_E_IO;
    }
    out->size += (size_t)got;
    return WP_OK;
}

int wp_archive_read(
    struct wp_archive *archive, const char *name, size_t offset, size_t limit, struct wp_buffer *out)
{
    WP_ASSERT(wp_archive_name_valid(name));
    char path[PATH_MAX + NAME_SIZE];
    snprintf(path, sizeof path, "%s/%s", archive->directory, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT) {
        return WP_E_NOT_FOUND;
    }
    if (fd < 0) {
        return io_fail(archive, "read", name);
    }
    int error = range_read(fd, offset, limit, out);
    if (error == WP_E_IO) {
        io_fail(archive, "read", name);
    }
    close(fd);
    return error;
}

/* Leaves the file's content in `bytes`. */
[[nodiscard]] static int day_load(
    struct wp_archive *archive, const char *name, struct wp_buffer *bytes, struct wp_stat_set *set)
{
    bytes->size = 0;
    WP_TRY(wp_archive_read(archive, name, 0, WP_ARCHIVE_FILE_MAX, bytes));
    return wp_day_file_parse(wp_slice(bytes->data, bytes->size), set);
}

int wp_archive_load(
    struct wp_archive *archive, struct wp_period period, struct wp_stat_set *set, json_t *damaged)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    json_t *names = json_array();
    int error = wp_archive_list(archive, period, names);
    for (size_t i = 0; !error && i < json_array_size(names); i++) {
        json_t *name = json_array_get(names, i);
        error = day_load(archive, json_string_value(name), &bytes, set);
        if (error == WP_E_CORRUPT || error == WP_E_IO || error == WP_E_NOT_FOUND) {
            json_array_append(damaged, name);
            error = WP_OK;
        }
    }
    json_decref(names);
    wp_buffer_free(&bytes);
    return error;
}

struct writer {
    struct wp_archive *archive;
    int directory; /* Locked. */
    struct wp_stat_set day;
    struct wp_buffer before, after;
};

[[nodiscard]] static int file_replace(struct writer *writer, const char *name)
{
    unlinkat(writer->directory, PARTIAL, 0);
    int fd = openat(writer->directory, PARTIAL, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    if (fd < 0) {
        return io_fail(writer->archive, "write", name);
    }
    int error = WP_OK;
    if (wp_write_all(fd, writer->after.data, writer->after.size) && fsync(fd) == 0 &&
        renameat(writer->directory, PARTIAL, writer->directory, name) == 0 && fsync(writer->directory) == 0) {
        writer->archive->written++;
    } else {
        error = io_fail(writer->archive, "write", name);
        unlinkat(writer->directory, PARTIAL, 0);
    }
    close(fd);
    return error;
}

[[nodiscard]] static int file_set_aside(struct writer *writer, const char *name)
{
    char aside[2 * NAME_SIZE];
    snprintf(aside, sizeof aside, "%s.damaged-%08" PRIx32, name,
        XXH32(writer->before.data, writer->before.size, 0));
    if (renameat(writer->directory, name, writer->directory, aside) != 0) {
        return io_fail(writer->archive, "rename", name);
    }
    writer->archive->set_aside++;
    return WP_OK;
}

/* Merges writer->day into the file. */
[[nodiscard]] static int day_store(struct writer *writer, uint64_t day_ms)
{
    char name[NAME_SIZE];
    struct wp_buffer *before = &writer->before, *after = &writer->after;
    name_format(day_ms, name);
    int error = day_load(writer->archive, name, before, &writer->day);
    if (error == WP_E_CORRUPT) {
        WP_TRY(file_set_aside(writer, name));
    } else if (error != WP_E_NOT_FOUND) {
        WP_TRY(error);
    }
    wp_stat_set_normalise(&writer->day);
    after->size = 0;
    WP_TRY(wp_day_file_format(&writer->day, after));
    if (!error && wp_slice_equal(wp_slice(before->data, before->size), wp_slice(after->data, after->size))) {
        return WP_OK;
    }
    return file_replace(writer, name);
}

/* The first time from `from_ms` on that a period covers, or that of record `next`; UINT64_MAX: none. */
static uint64_t next_time_ms(const struct wp_stat_set *set, uint32_t next, uint64_t from_ms)
{
    uint64_t time_ms = next < set->count ? set->records[next].accepted_ms : UINT64_MAX;
    for (uint32_t i = 0; i < set->period_count; i++) {
        if (set->periods[i].until_ms > from_ms) {
            return MIN(time_ms, MAX(set->periods[i].since_ms, from_ms));
        }
    }
    return time_ms;
}

/* The set's records and periods are in the order of time. */
[[nodiscard]] static int days_store(struct writer *writer, const struct wp_stat_set *set)
{
    uint32_t next = 0;
    uint64_t time_ms = next_time_ms(set, next, 0);
    while (time_ms < LAST_DAY_MS) {
        uint64_t day_ms = time_ms - time_ms % WP_ARCHIVE_DAY_MS, end_ms = day_ms + WP_ARCHIVE_DAY_MS;
        wp_stat_set_free(&writer->day);
        for (; next < set->count && set->records[next].accepted_ms < end_ms; next++) {
            WP_TRY(wp_stat_set_add(&writer->day, &set->records[next]));
        }
        for (uint32_t i = 0; i < set->period_count; i++) {
            struct wp_period all = set->periods[i];
            WP_TRY(wp_stat_set_cover(&writer->day, MAX(all.since_ms, day_ms), MIN(all.until_ms, end_ms)));
        }
        WP_TRY(day_store(writer, day_ms));
        time_ms = next_time_ms(set, next, end_ms);
    }
    return WP_OK;
}

[[nodiscard]] static int by_acceptance(const void *left, const void *right)
{
    const struct wp_stat_record *a = left, *b = right;
    return wp_number_compare(a->accepted_ms, b->accepted_ms);
}

[[nodiscard]] static int directory_open(struct wp_archive *archive, int *ret_fd)
{
    if (mkdir(archive->directory, 0750) != 0 && errno != EEXIST) {
        return io_fail(archive, "create", "");
    }
    int fd = open(archive->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return io_fail(archive, "open", "");
    }
    *ret_fd = fd;
    return WP_OK;
}

int wp_archive_store(struct wp_archive *archive, struct wp_stat_set *set)
{
    wp_stat_set_normalise(set);
    if (set->count > 0) {
        qsort(set->records, set->count, sizeof *set->records, by_acceptance);
    }
    struct writer writer = {.archive = archive};
    WP_TRY(directory_open(archive, &writer.directory));
    int error;
    if (flock(writer.directory, LOCK_EX) == 0) {
        error = days_store(&writer, set);
    } else {
        error = io_fail(archive, "lock", "");
    }
    close(writer.directory);
    wp_stat_set_free(&writer.day);
    wp_buffer_free(&writer.before);
    wp_buffer_free(&writer.after);
    return error;
}

int wp_archive_run_note(struct wp_archive *archive)
{
    int directory, error = WP_OK;
    WP_TRY(directory_open(archive, &directory));
    int fd = openat(directory, LAST_RUN, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640); /* Sets its time. */
    if (fd < 0 || close(fd) != 0) {
        error = io_fail(archive, "write", LAST_RUN);
    }
    close(directory);
    return error;
}

uint64_t wp_archive_run_time_s(const char *directory)
{
    char path[PATH_MAX + NAME_SIZE];
    struct stat status;
    snprintf(path, sizeof path, "%s/" LAST_RUN, directory);
    if (stat(path, &status) != 0) {
        return 0;
    }
    return (uint64_t)status.st_mtime;
}
