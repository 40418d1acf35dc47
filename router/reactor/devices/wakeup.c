#include "router/reactor/devices/wakeup.h"

#include <sys/param.h>

#include "proto/push.h"

#define SILENT_MS 2000U
#define SILENT_ROUTINE_MS 5000U
#define COALESCE_MS 60000U
#define TEST_GAP_MS 3000U
#define BUSY_MS 500U
#define REPLY_MS (WP_PUSH_TIMEOUT_MS + 2000U)
#define BACKOFF_MS_MAX 15000U
#define BACKOFF_ROUTINE_MS_MAX 300000U
#define RETRY_AFTER_S_MAX 3600U
#define FAILURES_REPORTED 3U

static const Wp__PushKind lane_kinds[WP_SEQUENCE_COUNT] = {WP__PUSH_KIND__PUSH_ROUTINE,
    WP__PUSH_KIND__PUSH_URGENT, WP__PUSH_KIND__PUSH_STAT, WP__PUSH_KIND__PUSH_OVERDUE};

/* A connected device is silent when the same row has stayed first in line. */
static bool lane_due(struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, uint32_t lane,
    bool connected, uint64_t now_ms)
{
    bool routine = lane == WP__LANE__ROUTINE;
    if (wakeup->first[lane] != backlog->first[lane]) {
        wakeup->first[lane] = backlog->first[lane];
        wakeup->first_ms[lane] = now_ms;
    }
    if (!backlog->first[lane] || (routine && backlog->ignored && now_ms < wakeup->routine_at_ms)) {
        return false;
    }
    return !connected || now_ms >= wakeup->first_ms[lane] + (routine ? SILENT_ROUTINE_MS : SILENT_MS);
}

static bool backing_off(const struct wp_wakeup *wakeup, Wp__PushKind kind, uint64_t now_ms)
{
    uint64_t pause_ms = UINT64_C(500) << MIN(wakeup->failures, 10U);
    uint64_t pause_ms_max = kind == WP__PUSH_KIND__PUSH_ROUTINE ? BACKOFF_ROUTINE_MS_MAX : BACKOFF_MS_MAX;
    return wakeup->failures > 0 && now_ms < wakeup->failed_ms + MIN(pause_ms, pause_ms_max);
}

bool wp_wakeup_due(struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, bool connected,
    uint64_t now_ms, Wp__PushKind *ret_kind)
{
    bool due = wakeup->test && now_ms >= wakeup->test_at_ms;
    Wp__PushKind kind = due ? WP__PUSH_KIND__PUSH_TEST : WP__PUSH_KIND__PUSH_ROUTINE;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        if (lane_due(wakeup, backlog, lane, connected, now_ms)) {
            due = true;
            kind = MAX(kind, lane_kinds[lane]);
        }
    }
    if (now_ms < wakeup->repeat_until_ms && now_ms >= wakeup->repeat_at_ms) {
        due = true;
        kind = WP__PUSH_KIND__PUSH_STAT;
    }
    /* A higher priority waits neither for the last attempt nor for its back-off, but obeys Retry-After. */
    bool waits =
        kind <= wakeup->kind && (now_ms < wakeup->open_until_ms || backing_off(wakeup, kind, now_ms));
    *ret_kind = kind;
    return due && !waits && now_ms >= wakeup->retry_at_ms;
}

void wp_wakeup_sent(
    struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, Wp__PushKind kind, uint64_t now_ms)
{
    bool message = kind != WP__PUSH_KIND__PUSH_TEST && kind != WP__PUSH_KIND__PUSH_OVERDUE;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        bool lower = message && lane != WP__LANE__RECEIPT && lane_kinds[lane] < kind;
        wakeup->covers[lane] = lower || lane_kinds[lane] == kind ? backlog->tail[lane] : 0;
    }
    wakeup->kind = kind;
    wakeup->open_until_ms = now_ms + REPLY_MS;
}

bool wp_wakeup_answered(struct wp_wakeup *wakeup, const Wp__PushReply *reply, uint64_t now_ms)
{
    bool test = wakeup->kind == WP__PUSH_KIND__PUSH_TEST;
    wakeup->open_until_ms = 0;
    if (reply->outcome == WP__PUSH_STATE__PUSH_OFF) {
        wakeup->retry_at_ms = now_ms + BUSY_MS;
        return false;
    }
    if (test) {
        wakeup->test = false;
        wakeup->test_at_ms = now_ms + TEST_GAP_MS;
    }
    if (reply->outcome == WP__PUSH_STATE__PUSH_UNREACHABLE) {
        wakeup->failed_ms = now_ms;
        wakeup->retry_at_ms = now_ms + UINT64_C(1000) * MIN(reply->retry_after_s, RETRY_AFTER_S_MAX);
        return ++wakeup->failures == FAILURES_REPORTED || test;
    }
    wakeup->failures = 0;
    wakeup->routine_at_ms = now_ms + COALESCE_MS;
    if (wakeup->kind == WP__PUSH_KIND__PUSH_STAT) {
        wakeup->repeat_at_ms = now_ms + WP_WAKEUP_REPEAT_MS;
    }
    return true;
}

bool wp_wakeup_idle(const struct wp_wakeup *wakeup, uint64_t now_ms)
{
    const uint64_t *first = wakeup->first;
    return !wakeup->test && !(first[0] | first[1] | first[2] | first[3]) && now_ms >= wakeup->open_until_ms &&
           now_ms >= wakeup->routine_at_ms && now_ms >= wakeup->retry_at_ms && now_ms >= wakeup->test_at_ms &&
           now_ms >= wakeup->repeat_until_ms;
}
