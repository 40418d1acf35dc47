/* crash_images: every moment of a store's life at which the power could fail. See README.md.
 *
 * A life of the store is recorded: every change of its files in order. Each beginning of that record is a
 * moment of a power cut; for each moment and each view (disk.h) the files are made as they would be found,
 * and a store is opened on them. The next life begins on one of these images, so that starts after a cut are
 * cut in turn. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "base/prng.h"
#include "tests/crash/disk.h"
#include "tests/crash/examine.h"
#include "tests/crash/life.h"
#include "tests/support/storage_rocks.h"

#define SEEN_SLOTS (1u << 20)
#define LIFE_STEPS 25u
#define IMAGE_SECONDS_MAX 60u
#define BREACHES_MAX 5u /* enough to see what they have in common */

static struct {
    uint64_t target; /* images */
    uint64_t seed;
    const char *scratch;
    unsigned workers;
} options;

static struct plan plan;
static uint64_t seen[SEEN_SLOTS]; /* hashes of images with their promises */
static uint64_t images;
static uint64_t moments;
static uint64_t lives;
static uint64_t by_view[DISK_VIEWS];
static unsigned breaches;
static unsigned running;

static _Noreturn void give_up(const char *what)
{
    fprintf(stderr, "crash_images: %s: %s\n", what, strerror(errno));
    exit(70);
}

/* --- one image --------------------------------------------------------------------------------- */

static void marks_save(struct wp_slice marks, const char *directory)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/marks", directory);
    FILE *file = fopen(path, "w");
    if (file == NULL || (marks.size > 0 && fwrite(marks.data, 1, marks.size, file) != marks.size) ||
        fclose(file) != 0) {
        give_up(path);
    }
}

static bool image_is_good(
    const char *directory, const struct promises *promises, char *text, size_t text_size)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/data", directory);
    struct wp_store_config config = examine_config(path);
    struct wp_store *store;
    struct standing standing;
    return wp_store_open_rocks(&config, &store, text, text_size) == WP_OK &&
           examine(store, &plan, promises, &standing, text, text_size);
}

/* Says what is wrong and leaves the image beside the program; not that of a seeded bug, which is expected. */
static void breach_keep(struct disk *disk, enum disk_view view, const char *text)
{
    char kept[64];
    char here[512];
    printf("BREACH seed %llu, life %llu, after change %llu, view %s: %s\n", (unsigned long long)plan.seed,
        (unsigned long long)lives, (unsigned long long)moments, disk_view_names[view], text);
    if (getenv("WP_CRASH_RUN") == NULL && getcwd(here, sizeof here) != NULL) {
        snprintf(kept, sizeof kept, "crash-image-%llu-%llu", (unsigned long long)plan.seed,
            (unsigned long long)images);
        rocks_directory_remove(kept);
        mkdir(kept, 0700);
        disk_image_write(disk, view, "data", kept);
        marks_save(disk_read(disk, "marks"), kept);
        printf("    again: cd %s && cp -r %s again && ./crash_images --image again %llu\n", here, kept,
            (unsigned long long)plan.seed);
    }
    fflush(stdout);
}

/* In a process of its own, which ends with the store open. */
static _Noreturn void image_try(struct disk *disk, enum disk_view view, const struct promises *promises)
{
    char directory[512];
    char text[1024] = "";
    snprintf(directory, sizeof directory, "%s/image-%llu", options.scratch, (unsigned long long)images);
    alarm(IMAGE_SECONDS_MAX);
    if (mkdir(directory, 0700) != 0) {
        give_up(directory);
    }
    disk_image_write(disk, view, "data", directory);
    bool good = image_is_good(directory, promises, text, sizeof text);
    rocks_directory_remove(directory);
    if (!good) {
        breach_keep(disk, view, text);
    }
    _exit(good ? 0 : 1);
}

static void worker_wait(void)
{
    int status;
    pid_t child = wait(&status);
    if (child < 0) {
        give_up("wait");
    }
    running--;
    if (WIFSIGNALED(status)) {
        printf("BREACH seed %llu, life %llu: the process that opened %s/image-%ld ended by signal %d\n",
            (unsigned long long)plan.seed, (unsigned long long)lives, options.scratch, (long)child,
            WTERMSIG(status));
    }
    breaches += !WIFEXITED(status) || WEXITSTATUS(status) != 0;
}

static bool seen_before(uint64_t hash)
{
    uint64_t *slot = &seen[hash % SEEN_SLOTS];
    while (*slot != 0 && *slot != hash) {
        slot = slot == &seen[SEEN_SLOTS - 1] ? seen : slot + 1;
    }
    bool before = *slot == hash;
    *slot = hash;
    return before;
}

static void moment_try(struct disk *disk)
{
    struct promises promises;
    promises_read(&plan, disk_read(disk, "marks"), &promises);
    const uint64_t promised[] = {
        plan.seed, promises.log_done, promises.state_done, promises.fact_done, promises.boot};
    uint64_t promise = 0;
    for (unsigned i = 0; i < sizeof promised / sizeof promised[0]; i++) {
        promise = plan_entry_digest(promise, i, promised[i]);
    }
    for (enum disk_view view = 0; view < DISK_VIEWS; view++) {
        uint64_t hash = disk_image_hash(disk, view, "data");
        if (hash == 0 || seen_before(plan_entry_digest(promise, 0, hash))) {
            continue;
        }
        images++;
        by_view[view]++;
        while (running >= options.workers) {
            worker_wait();
        }
        fflush(stdout);
        pid_t child = fork();
        if (child == 0) {
            image_try(disk, view, &promises);
        }
        running += child > 0;
    }
}

/* --- a life ------------------------------------------------------------------------------------ */

/* Runs the next steps below `directory` under the recorder. */
static struct trace plan_record(const char *directory, char *ending)
{
    char path[600], below[600], seed[32], steps[32];
    char run[] = "./crash_run";
    char *program = getenv("WP_CRASH_RUN");
    snprintf(path, sizeof path, "%s/trace", options.scratch);
    snprintf(below, sizeof below, "%s", directory);
    snprintf(seed, sizeof seed, "%llu", (unsigned long long)plan.seed);
    snprintf(steps, sizeof steps, "%u", LIFE_STEPS);
    char *const words[] = {program != NULL ? program : run, below, seed, steps, ending, NULL};
    struct trace trace;
    if (life_record(words, directory, path, &trace) != 0) {
        printf("BREACH seed %llu, life %llu: the store did not go on after a cut that it had survived\n",
            (unsigned long long)plan.seed, (unsigned long long)lives);
        exit(1);
    }
    return trace;
}

/* The trace missed nothing: the directory is what the disk in memory says. */
static void life_compare(struct disk *disk, const char *directory)
{
    char copy[600];
    char command[2048];
    snprintf(copy, sizeof copy, "%s/copy", options.scratch);
    mkdir(copy, 0700);
    disk_image_write(disk, DISK_WRITTEN, "data", copy);
    snprintf(command, sizeof command, "diff -r -x 'LOG*' %s/data %s/data", directory, copy);
    if (system(command) != 0) {
        fputs("crash_images: the trace is not complete\n", stderr);
        exit(70);
    }
    rocks_directory_remove(copy);
}

/* One life, and a cut at each of its moments. The disk as it was found at one of them, drawn beforehand, is
 * where the next life begins. */
static struct disk *life_run(struct disk *disk, struct wp_prng *prng)
{
    char directory[512];
    snprintf(directory, sizeof directory, "%s/life", options.scratch);
    rocks_directory_remove(directory);
    mkdir(directory, 0700);
    disk_image_write(disk, DISK_WRITTEN, "data", directory);
    marks_save(disk_read(disk, "marks"), directory);
    char stop[] = "stop", die[] = "die";
    bool stops = wp_prng_below(prng, 2) == 0;
    struct trace trace = plan_record(directory, stops ? stop : die);
    uint64_t cut = trace.count / 2 + wp_prng_below(prng, trace.count / 2);
    enum disk_view view = (enum disk_view)wp_prng_below(prng, DISK_HOLE);
    bool unsynced =
        wp_prng_below(prng, 2) == 0; /* behind the next write of the store: its sync is still to come */
    struct disk *next = NULL;
    size_t at = 0;
    for (uint64_t i = 0; i < trace.count && images < options.target && breaches < BREACHES_MAX; i++) {
        const uint8_t *rest;
        const struct trace_head head = trace_next(&trace, &at, &rest);
        disk_apply(disk, &head, rest);
        moments++;
        moment_try(disk);
        bool writes = head.kind == TRACE_WRITE && head.data_size > sizeof(struct mark);
        if (next == NULL && i >= cut && (!unsynced || writes)) {
            next = disk_cut(disk, unsynced ? DISK_WRITTEN : view);
        }
    }
    if (stops && at == trace.size) {
        life_compare(disk, directory);
    }
    free(trace.data);
    lives++;
    return next;
}

/* --- all of it --------------------------------------------------------------------------------- */

static int image_again(const char *directory, uint64_t seed)
{
    char path[4096];
    char text[1024] = "";
    static struct mark marks[8192];
    struct promises promises;
    snprintf(path, sizeof path, "%s/marks", directory);
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        give_up(path);
    }
    size_t size = fread(marks, 1, sizeof marks, file);
    fclose(file);
    plan_make(&plan, seed);
    promises_read(&plan, wp_slice(marks, size), &promises);
    bool good = image_is_good(directory, &promises, text, sizeof text);
    puts(good ? "as promised" : text);
    fflush(stdout);
    _exit(good ? 0 : 1);
}

static bool plan_is_over(const struct disk *disk)
{
    struct promises promises;
    promises_read(&plan, disk_read(disk, "marks"), &promises);
    return promises.begun + 1 >= PLAN_STEPS;
}

static void run(void)
{
    struct wp_prng prng;
    struct disk *disk = NULL;
    wp_prng_init(&prng, options.seed);
    plan.seed = options.seed - 1;
    while (images < options.target && breaches == 0) {
        if (disk != NULL && plan_is_over(disk)) {
            disk_destroy(&disk);
        }
        if (disk == NULL) {
            plan_make(&plan, plan.seed + 1);
            disk = disk_create();
        }
        struct disk *next = life_run(disk, &prng);
        disk_destroy(&disk);
        disk = next;
    }
    while (running > 0) {
        worker_wait();
    }
    if (disk != NULL) {
        disk_destroy(&disk);
    }
}

static uint64_t images_of_effort(void)
{
    const char *effort = getenv("WP_EFFORT");
    uint64_t count = effort != NULL && strcmp(effort, "soak") == 0 ? 5000 : 500;
#ifdef __SANITIZE_ADDRESS__
    count /= 5; /* the same moments, slower */
#endif
    return count;
}

int main(int argc, char **argv)
{
    char scratch[] = "/dev/shm/wp-crash-XXXXXX";
    char here[] = "wp-crash-XXXXXX";
    wp_log_init("crash_images", WP_LOG_ERROR);
    if (argc == 4 && strcmp(argv[1], "--image") == 0) {
        return image_again(argv[2], strtoull(argv[3], NULL, 10));
    }
    if (argc > 3 || (argc > 1 && strtoull(argv[1], NULL, 10) == 0)) {
        fputs("usage: crash_images [IMAGES [SEED]] | --image DIR SEED\n", stderr);
        return 64;
    }
    options.target = argc > 1 ? strtoull(argv[1], NULL, 10) : images_of_effort();
    options.seed = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    options.workers = 2 * (unsigned)processors; /* an open waits for its threads now and then */
    /* What a cut leaves is decided here, not by the file system: memory will do. */
    options.scratch = mkdtemp(scratch) != NULL ? scratch : mkdtemp(here);
    if (options.scratch == NULL) {
        give_up("cannot make a directory");
    }
    struct timespec begun;
    struct timespec ended;
    clock_gettime(CLOCK_MONOTONIC, &begun);
    run();
    clock_gettime(CLOCK_MONOTONIC, &ended);
    double seconds = (double)(ended.tv_sec - begun.tv_sec) + (double)(ended.tv_nsec - begun.tv_nsec) / 1e9;
    printf("reached: %llu crash images from %llu moments of %llu lives, %.0f a second, %u breaches\n   ",
        (unsigned long long)images, (unsigned long long)moments, (unsigned long long)lives,
        (double)images / seconds, breaches);
    for (enum disk_view view = 0; view < DISK_VIEWS; view++) {
        printf(" %s %llu", disk_view_names[view], (unsigned long long)by_view[view]);
    }
    putchar('\n');
    rocks_directory_remove(options.scratch);
    return breaches == 0 ? 0 : 1;
}
