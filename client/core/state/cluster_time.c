/* Derives the cluster's time from this machine's clocks. */
#include "client/core/state/cluster_time.h"

void wp_time_sample_encode(const struct wp_time_sample *sample, uint8_t ret_bytes[WP_TIME_SAMPLE_SIZE])
{
    wp_put_u64le(ret_bytes, sample->boot_id);
    wp_put_u64le(ret_bytes + 8, sample->boot_ms);
    wp_put_u64le(ret_bytes + 16, sample->wall_ms);
    wp_put_u64le(ret_bytes + 24, sample->cluster_ms);
}

bool wp_time_sample_decode(struct wp_slice bytes, struct wp_time_sample *ret_sample)
{
    if (bytes.size != WP_TIME_SAMPLE_SIZE) {
        return false;
    }
    *ret_sample = (struct wp_time_sample){.boot_id = wp_get_u64le(bytes.data),
        .boot_ms = wp_get_u64le(bytes.data + 8),
        .wall_ms = wp_get_u64le(bytes.data + 16),
        .cluster_ms = wp_get_u64le(bytes.data + 24)};
    return true;
}

bool wp_time_same_boot(const struct wp_time_sample *earlier, const struct wp_time_sample *later)
{
    return earlier->boot_id == later->boot_id && earlier->boot_ms <= later->boot_ms;
}

uint64_t wp_time_estimate_ms(const struct wp_time_sample *synced, const struct wp_time_sample *now)
{
    if (synced->cluster_ms == 0) {
        return now->wall_ms;
    }
    if (wp_time_same_boot(synced, now)) {
        return synced->cluster_ms + (now->boot_ms - synced->boot_ms);
    }
    /* The wall clock keeps its offset. If it went back, at least the time since the boot has passed. */
    return synced->cluster_ms +
           (now->wall_ms > synced->wall_ms ? now->wall_ms - synced->wall_ms : now->boot_ms);
}

uint64_t wp_time_correct_ms(
    uint64_t estimate_ms, const struct wp_time_sample *then, const struct wp_time_sample *now)
{
    if (wp_time_same_boot(then, now)) {
        return now->cluster_ms - (now->boot_ms - then->boot_ms);
    }
    /* The wall clock measures the interval unless it was set in between, which an impossible result shows. */
    uint64_t reboot_ms = now->cluster_ms - now->boot_ms;
    uint64_t by_wall_ms = now->cluster_ms - (now->wall_ms - then->wall_ms);
    if (by_wall_ms + WP_TIME_STEP_MS >= then->cluster_ms && by_wall_ms <= reboot_ms) {
        return by_wall_ms;
    }
    return estimate_ms < reboot_ms ? estimate_ms : reboot_ms;
}
