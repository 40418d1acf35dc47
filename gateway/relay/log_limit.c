#include "gateway/relay/log_limit.h"

bool wp_log_limit_allow(struct wp_log_limit *limit, uint64_t key, uint64_t now_ms, uint64_t *ret_suppressed)
{
    if (limit->count == 0 || now_ms - limit->start_ms >= WP_LOG_LIMIT_WINDOW_MS) {
        limit->start_ms = now_ms;
        limit->count = 0;
    }
    uint32_t same = 0;
    for (uint32_t i = 0; i < limit->count; i++) {
        same += limit->keys[i] == key;
    }
    if (limit->count == WP_LOG_LIMIT_LINES_MAX || same == WP_LOG_LIMIT_KEY_LINES_MAX) {
        limit->suppressed++;
        return false;
    }
    limit->keys[limit->count++] = key;
    *ret_suppressed = limit->suppressed;
    limit->suppressed = 0;
    return true;
}
