/* crash_vault: every moment at which the power could fail while shares are kept, erased and dropped
 * (router/vault.h), as crash_images does it for the store. See README.md.
 *
 * Each step of the plan is one call; the next life begins on an image of the last one and repeats the step
 * that was cut. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/prng.h"
#include "router/reactor/devices/vault.h"
#include "storage/file.h"
#include "tests/crash/disk.h"
#include "tests/crash/life.h"
#include "tests/support/storage_rocks.h"

#define STEPS 60u /* of a life */
#define LIVES 4u
#define LASTS 10u /* steps from the keeping of a share to its end */

#ifdef WP_VAULT_UNSYNCED /* a vault that promises before it is true */
int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    (void)fd;
    return 0;
}
#endif

static const uint8_t key[32] = {9};
static uint64_t images, breaches;

/* --- the plan: of four steps two keep a share, one erases one, one drops one ------------------- */

enum { KEEPS_ERASED, KEEPS_DROPPED, ERASES, DROPS };

static struct wp_share_owner share_of(uint32_t number, uint8_t ret_share[WP_SHARE_SIZE])
{
    crypto_generichash(ret_share, WP_SHARE_SIZE, (const uint8_t *)&number, sizeof number, NULL, 0);
    return (struct wp_share_owner){1, number, 1};
}

static int step_run(struct wp_vault *vault, uint32_t step)
{
    uint8_t share[WP_SHARE_SIZE], id[WP_SHARE_ID_SIZE];
    bool keeps = step % 4 < ERASES;
    if (!keeps && step < LASTS) {
        return WP_OK;
    }
    const struct wp_share_owner owner = share_of(keeps ? step : step - LASTS, share);
    wp_share_id(share, id);
    return keeps               ? wp_vault_keep(vault, &owner, share)
           : step % 4 == DROPS ? wp_vault_drop(vault, id)
                               : wp_vault_erase(vault, &owner);
}

/* What the outside was told: numbers from 1 on. A step that was begun and is not done may be either. */
struct promises {
    uint32_t begun;
    uint32_t done;
};

static struct promises promises_of(struct wp_slice marks)
{
    struct promises promises = {0};
    for (size_t at = 0; at + 2 * sizeof(uint32_t) <= marks.size; at += 2 * sizeof(uint32_t)) {
        memcpy(&promises, marks.data + at, sizeof promises);
    }
    return promises;
}

/* --- the program that is recorded -------------------------------------------------------------- */

static void need(bool condition, const char *what)
{
    if (!condition) {
        fprintf(stderr, "crash_vault: %s: %s\n", what, strerror(errno));
        _exit(1);
    }
}

static int life_live(const char *directory)
{
    char path[600], text[512] = "";
    uint8_t marks[STEPS * LIVES * 4 * sizeof(struct promises)];
    struct wp_vault *vault;
    uint32_t damaged;
    snprintf(path, sizeof path, "%s/marks", directory);
    int fd = open(path, O_RDWR | O_CREAT | O_APPEND, 0600);
    ssize_t size = read(fd, marks, sizeof marks);
    need(size >= 0, "cannot read the marks");
    struct promises promises = promises_of(wp_slice(marks, (size_t)size));
    snprintf(path, sizeof path, "%s/data", directory);
    need((mkdir(path, 0700) == 0 || errno == EEXIST) && wp_directory_sync(directory) == WP_OK, path);
    snprintf(path, sizeof path, "%s/data/vault", directory);
    need(wp_vault_open(path, key, &vault, &damaged, text, sizeof text) == WP_OK, text);
    for (uint32_t i = 0; i < STEPS; i++) {
        promises.begun = promises.done + 1;
        need(write(fd, &promises, sizeof promises) == sizeof promises, "cannot write a mark");
        need(step_run(vault, promises.begun) == WP_OK, "a step failed");
        promises.done = promises.begun;
        need(write(fd, &promises, sizeof promises) == sizeof promises, "cannot write a mark");
    }
    _exit(0);
}

/* --- one image --------------------------------------------------------------------------------- */

static bool share_is_good(struct wp_vault *vault, uint32_t number, const struct promises *promises)
{
    uint8_t wanted[WP_SHARE_SIZE], share[WP_SHARE_SIZE], id[WP_SHARE_ID_SIZE];
    const struct wp_share_owner owner = share_of(number, wanted);
    const enum wp_share_state end = number % 4 == KEEPS_ERASED ? WP_SHARE_ERASED : WP_SHARE_FREE;
    const uint32_t ends = number + LASTS;
    wp_share_id(wanted, id);
    enum wp_share_state state = wp_vault_state(vault, id);
    bool may_kept = promises->begun >= number && promises->done < ends;
    bool may_end = promises->begun >= ends && state == end;
    bool may_none = promises->done < number && state == WP_SHARE_FREE;
    if (state == WP_SHARE_KEPT) {
        return may_kept && wp_vault_read(vault, id, share) == WP_OK &&
               memcmp(share, wanted, sizeof share) == 0;
    }
    return (may_end || may_none) && !wp_vault_holds(vault, &owner, NULL) &&
           (state == WP_SHARE_FREE || wp_vault_keep(vault, &owner, wanted) == WP_E_WIPED);
}

static void image_try(struct disk *disk, enum disk_view view, const char *scratch)
{
    char path[600], text[512] = "";
    struct wp_vault *vault = NULL;
    uint32_t damaged = 0, wrong = 0;
    const struct promises promises = promises_of(disk_read(disk, "marks"));
    if (promises.begun == 0 || disk_image_hash(disk, view, "data") == 0) {
        return;
    }
    snprintf(path, sizeof path, "%s/image", scratch);
    mkdir(path, 0700);
    disk_image_write(disk, view, "data", path);
    snprintf(path, sizeof path, "%s/image/data/vault", scratch);
    int error = wp_vault_open(path, key, &vault, &damaged, text, sizeof text);
    for (uint32_t number = 1; !error && number <= promises.begun && !wrong; number++) {
        wrong = number % 4 < ERASES && !share_is_good(vault, number, &promises) ? number : 0;
    }
    if (error || wrong || damaged > (promises.begun > promises.done)) {
        printf("BREACH view %s, step %u begun, %u done: share %u, %u damaged, %s\n", disk_view_names[view],
            promises.begun, promises.done, wrong, damaged, text);
        breaches++;
    }
    wp_vault_close(&vault);
    snprintf(path, sizeof path, "%s/image", scratch);
    rocks_directory_remove(path);
    images++;
}

/* --- lives ------------------------------------------------------------------------------------- */

static void marks_save(struct wp_slice marks, const char *directory)
{
    char path[600];
    snprintf(path, sizeof path, "%s/marks", directory);
    FILE *file = fopen(path, "w");
    bool written = file && (marks.size == 0 || fwrite(marks.data, 1, marks.size, file) == marks.size);
    need(written && fclose(file) == 0, path);
}

/* The disk with which the next life begins. */
static struct disk *life_run(struct disk *disk, struct wp_prng *prng, const char *scratch)
{
    char directory[512], path[512];
    snprintf(directory, sizeof directory, "%s/life", scratch);
    snprintf(path, sizeof path, "%s/trace", scratch);
    mkdir(directory, 0700);
    disk_image_write(disk, DISK_WRITTEN, "data", directory);
    marks_save(disk_read(disk, "marks"), directory);
    char program[] = "/proc/self/exe", mode[] = "run";
    char *const words[] = {program, mode, directory, NULL};
    struct trace trace;
    need(life_record(words, directory, path, &trace) == 0, "the vault did not go on after a cut");
    uint64_t cut = trace.count / 2 + wp_prng_below(prng, trace.count / 2);
    enum disk_view view = (enum disk_view)wp_prng_below(prng, DISK_HOLE);
    struct disk *next = NULL;
    size_t at = 0;
    for (uint64_t i = 0; i < trace.count && breaches < 5; i++) {
        const uint8_t *rest;
        const struct trace_head head = trace_next(&trace, &at, &rest);
        disk_apply(disk, &head, rest);
        for (enum disk_view each = 0; each < DISK_VIEWS; each++) {
            image_try(disk, each, scratch);
        }
        next = i == cut ? disk_cut(disk, view) : next;
    }
    free(trace.data);
    rocks_directory_remove(directory);
    return next;
}

int main(int argc, char **argv)
{
    char scratch[] = "/dev/shm/wp-crash-XXXXXX";
    struct wp_prng prng;
    need(sodium_init() >= 0, "libsodium does not start");
    if (argc == 3 && strcmp(argv[1], "run") == 0) {
        return life_live(argv[2]);
    }
    need(mkdtemp(scratch) != NULL, scratch);
    wp_prng_init(&prng, 1);
    struct disk *disk = disk_create();
    for (uint32_t life = 0; life < LIVES && disk && !breaches; life++) {
        struct disk *next = life_run(disk, &prng, scratch);
        disk_destroy(&disk);
        disk = next;
    }
    if (disk) {
        disk_destroy(&disk);
    }
    rocks_directory_remove(scratch);
    printf("reached: %llu crash images of the vault, %llu breaches\n", (unsigned long long)images,
        (unsigned long long)breaches);
    return breaches || images < 1000 ? 1 : 0;
}
