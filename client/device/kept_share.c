/* The file holds, in little endian: version (1 byte), wrong PINs (1), the rest of the lease in milliseconds
 * (8), the clocks when it was written (a time sample), and the share.
 *
 * It stores the rest of the lease instead of its end, so that no setting of the clock gives back time that
 * the device has seen pass.
 *
 * The file is deleted when the lease ends, after three wrong or interrupted PIN checks, and on hearing of a
 * lock, wipe or removal. It is rewritten every minute, and a clock that is set back to before the last write
 * deletes it too. */
#include "client/device/kept_share.h"

#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/state/cluster_time.h"

#define VERSION 1u
#define REFRESH_MS 60000u

enum {
    AT_VERSION,
    AT_WRONG,
    AT_LEFT,
    AT_CLOCKS = AT_LEFT + 8,
    AT_SHARE = AT_CLOCKS + WP_TIME_SAMPLE_SIZE,
    FILE_SIZE = AT_SHARE + WP_SHARE_SIZE,
};

static struct wp_time_sample sample_take(const struct wp_host *host)
{
    struct wp_clocks clocks = host->clocks(host->context);
    return (struct wp_time_sample){
        .boot_id = clocks.boot_id, .boot_ms = clocks.boot_ms, .wall_ms = clocks.wall_ms};
}

/* Across a restart only the wall clock can tell, and one that went back tells nothing. */
static uint64_t elapsed_ms(const struct wp_time_sample *then, const struct wp_time_sample *now)
{
    if (wp_time_same_boot(then, now)) {
        return now->boot_ms - then->boot_ms;
    }
    if (now->wall_ms + WP_TIME_STEP_MS < then->wall_ms) {
        return UINT64_MAX;
    }
    return now->wall_ms > then->wall_ms ? now->wall_ms - then->wall_ms : 0;
}

bool wp_kept_share_load(struct wp_kept_share *kept, const struct wp_host *host,
    uint8_t ret_share[WP_SHARE_SIZE], struct wp_share_terms *ret_terms)
{
    uint8_t bytes[FILE_SIZE + 1] = {0};
    size_t size = 0;
    int error = host->files.read(host->files.context, WP_FILE_SHARE, bytes, sizeof bytes, &size);
    struct wp_time_sample now = sample_take(host);
    struct wp_time_sample then = {0};
    wp_time_sample_decode(wp_slice(bytes + AT_CLOCKS, WP_TIME_SAMPLE_SIZE), &then);
    uint64_t left_ms = wp_get_u64le(bytes + AT_LEFT);
    uint64_t passed_ms = elapsed_ms(&then, &now);
    bool valid = !error && size == FILE_SIZE && bytes[AT_VERSION] == VERSION &&
                 bytes[AT_WRONG] < WP_WRONG_PINS_OFFLINE && passed_ms < left_ms;
    *kept = (struct wp_kept_share){.exists = error != WP_E_NOT_FOUND};
    if (valid) {
        memcpy(ret_share, bytes + AT_SHARE, WP_SHARE_SIZE);
        *ret_terms = (struct wp_share_terms){now.boot_ms + (left_ms - passed_ms), bytes[AT_WRONG]};
    } else {
        wp_kept_share_remove(kept, host);
    }
    sodium_memzero(bytes, sizeof bytes);
    return valid;
}

void wp_kept_share_save(struct wp_kept_share *kept, const struct wp_host *host,
    const uint8_t share[WP_SHARE_SIZE], const struct wp_share_terms *terms)
{
    struct wp_time_sample now = sample_take(host);
    if (terms->wrong == kept->wrong && now.boot_ms < kept->fresh_until_ms) {
        return;
    }
    uint8_t bytes[FILE_SIZE] = {[AT_VERSION] = VERSION, [AT_WRONG] = (uint8_t)terms->wrong};
    wp_put_u64le(bytes + AT_LEFT, terms->end_ms > now.boot_ms ? terms->end_ms - now.boot_ms : 0);
    wp_time_sample_encode(&now, bytes + AT_CLOCKS);
    memcpy(bytes + AT_SHARE, share, WP_SHARE_SIZE);
    int error = host->files.write(host->files.context, WP_FILE_SHARE, wp_slice(bytes, sizeof bytes), true);
    sodium_memzero(bytes, sizeof bytes);
    if (error) {
        wp_log(WP_LOG_WARN, "share_not_kept", "reason=%s", wp_error_slug(error));
        host->files.remove(host->files.context, WP_FILE_SHARE);
    }
    *kept = (struct wp_kept_share){
        .exists = !error, .wrong = terms->wrong, .fresh_until_ms = now.boot_ms + REFRESH_MS};
}

void wp_kept_share_remove(struct wp_kept_share *kept, const struct wp_host *host)
{
    if (kept->exists) {
        host->files.remove(host->files.context, WP_FILE_SHARE);
    }
    *kept = (struct wp_kept_share){0};
}
