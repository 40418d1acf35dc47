/* Reads this machine's clocks and stores their offset from the cluster's time. */
#include "client/device/timekeeper.h"

#include "base/error.h"
#include "base/log.h"

void wp_timekeeper_open(const struct wp_host *host, struct wp_timekeeper *ret_keeper)
{
    uint8_t bytes[WP_TIME_SAMPLE_SIZE];
    size_t size = 0;
    *ret_keeper = (struct wp_timekeeper){.host = host};
    if (host->files.read(host->files.context, WP_FILE_CLOCK_OFFSET, bytes, sizeof bytes, &size) == WP_OK) {
        wp_time_sample_decode(wp_slice(bytes, size), &ret_keeper->synced);
    }
}

struct wp_time_sample wp_timekeeper_sample(const struct wp_timekeeper *keeper)
{
    struct wp_clocks clocks = keeper->host->clocks(keeper->host->context);
    struct wp_time_sample now = {.boot_id = clocks.boot_id,
        .boot_ms = clocks.boot_ms,
        .wall_ms = clocks.wall_ms,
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
    const struct wp_files *files = &keeper->host->files;
    if (files->write(files->context, WP_FILE_CLOCK_OFFSET, wp_slice(bytes, sizeof bytes), false) != WP_OK) {
        wp_log(WP_LOG_WARN, "clock_offset_not_saved", "%s", "");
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
