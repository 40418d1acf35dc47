/* Reads this machine's clocks and stores their offset from the cluster's time. */
#include "client/agent/timekeeper.h"

#include <fcntl.h>
#include <sodium.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"

#define FILE_NAME "clock-offset"

/* Returns the part of `bytes` that was read, which is empty after an error. */
static struct wp_slice file_read(int folder, const char *path, uint8_t *bytes, size_t capacity)
{
    int fd = openat(folder, path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return wp_slice(NULL, 0);
    }
    ssize_t size = read(fd, bytes, capacity);
    close(fd);
    return wp_slice(bytes, size > 0 ? (size_t)size : 0);
}

/* Without the kernel's boot id (random(4)), the start of this process counts as the boot. */
static void boot_identify(struct wp_timekeeper *keeper)
{
    uint8_t text[64];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    struct wp_slice id = file_read(AT_FDCWD, "/proc/sys/kernel/random/boot_id", text, sizeof text);
    if (id.size > 0) {
        crypto_generichash(hash, sizeof hash, id.data, id.size, NULL, 0);
    } else {
        randombytes_buf(hash, sizeof hash);
        keeper->boot_start_ms = wp_clock_boot_ms();
    }
    keeper->boot_id = wp_get_u64le(hash);
}

void wp_timekeeper_open(int folder, struct wp_timekeeper *ret_keeper)
{
    uint8_t bytes[WP_TIME_SAMPLE_SIZE];
    *ret_keeper = (struct wp_timekeeper){.folder = folder};
    boot_identify(ret_keeper);
    wp_time_sample_decode(file_read(folder, FILE_NAME, bytes, sizeof bytes), &ret_keeper->synced);
}

struct wp_time_sample wp_timekeeper_sample(const struct wp_timekeeper *keeper)
{
    struct wp_time_sample now = {.boot_id = keeper->boot_id,
        .boot_ms = wp_clock_boot_ms() - keeper->boot_start_ms,
        .wall_ms = wp_clock_wall_ms(),
        .cluster_ms = keeper->synced.cluster_ms};
    if (wp_time_same_boot(&keeper->synced, &now)) {
        now.cluster_ms = wp_time_estimate_ms(&keeper->synced, &now);
    }
    return now;
}

uint64_t wp_timekeeper_now_ms(const struct wp_timekeeper *keeper)
{
    struct wp_time_sample now = wp_timekeeper_sample(keeper);
    return wp_time_estimate_ms(&keeper->synced, &now);
}

void wp_timekeeper_sync(struct wp_timekeeper *keeper, uint64_t cluster_ms)
{
    uint8_t bytes[WP_TIME_SAMPLE_SIZE];
    keeper->synced = wp_timekeeper_sample(keeper);
    keeper->synced.cluster_ms = cluster_ms;
    wp_time_sample_encode(&keeper->synced, bytes);
    /* Overwriting in place works on a full disk too. */
    int fd = openat(keeper->folder, FILE_NAME, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, bytes, sizeof bytes) != (ssize_t)sizeof bytes) {
        wp_log(WP_LOG_WARN, "clock_offset_not_saved", "%s", "");
    }
    if (fd >= 0) {
        close(fd);
    }
}

void wp_timekeeper_tick(struct wp_timekeeper *keeper)
{
    const struct wp_time_sample *synced = &keeper->synced;
    struct wp_time_sample now = wp_timekeeper_sample(keeper);
    uint64_t expected_ms = synced->wall_ms + (now.boot_ms - synced->boot_ms);
    if (wp_time_same_boot(synced, &now) && wp_time_distance_ms(now.wall_ms, expected_ms) >= WP_TIME_STEP_MS) {
        wp_timekeeper_sync(keeper, now.cluster_ms);
    }
}
