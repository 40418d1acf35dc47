/* When one device gets its next wake-up (docs/reference/notifications.md). Pure; times are
 * monotonic and above zero. A zeroed struct is a device that has never been woken. */
#ifndef WP_ROUTER_REACTOR_WAKEUP_H
#define WP_ROUTER_REACTOR_WAKEUP_H

#include "router/state/push/push.h"

#define WP_WAKEUP_REPEAT_MS 30000U
#define WP_WAKEUP_REMIND_MS 180000U

struct wp_wakeup {
    /* Set by the caller. */
    bool test;                /* Until the test has an outcome. */
    uint64_t repeat_until_ms; /* Until then a STAT counts as unacknowledged. */
    uint64_t remind_until_ms; /* Until then an urgent page counts as untaken. */
    /* The last attempt. */
    Wp__PushKind kind;
    uint64_t covers[WP_SEQUENCE_COUNT]; /* Its answer clears the lanes that are to be retried. */
    uint64_t open_until_ms;             /* 0: it was answered. */
    /* Private. */
    uint64_t first[WP_SEQUENCE_COUNT], first_ms[WP_SEQUENCE_COUNT];
    uint64_t routine_at_ms, repeat_at_ms, remind_at_ms, test_at_ms, sent_ms, answered_ms;
    uint64_t hand_over_until_ms;   /* Until then, more of a hand-over does not ring again. */
    bool has_hand_over;            /* The last attempt was for a role or a hand-over, among others. */
    uint32_t backoff_ms, asked_ms; /* Pauses after the last reply: our own, and Retry-After. */
    uint32_t failures, refusals;
    uint64_t refused[WP_SEQUENCE_COUNT]; /* Rows up to here wait for `refused_until_ms`. */
    uint64_t refused_since_ms, refused_until_ms;
};

/* Asks for a test, which leaves after the delay. */
void wp_wakeup_test(struct wp_wakeup *wakeup, uint32_t delay_s, uint64_t now_ms);
/* Whether the reminder of an untaken urgent page is due. */
bool wp_wakeup_reminds(const struct wp_wakeup *wakeup, uint64_t now_ms);
/* Whether a wake-up is due, and which. */
bool wp_wakeup_due(struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, bool connected,
    uint64_t now_ms, Wp__PushKind *ret_kind);
/* For a wake-up that is due: whether it is only more of a hand-over that has just rung. If so, it is not to
 * be sent, and `covers` is to be recorded as if it had succeeded. */
bool wp_wakeup_skip(
    struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, Wp__PushKind kind, uint64_t now_ms);
void wp_wakeup_sent(
    struct wp_wakeup *wakeup, const struct wp_push_backlog *backlog, Wp__PushKind kind, uint64_t now_ms);
/* Takes the reply to the last attempt. Returns whether its outcome should be recorded. */
bool wp_wakeup_answered(struct wp_wakeup *wakeup, const Wp__PushReply *reply, uint64_t now_ms);
/* After wp_wakeup_due: whether nothing waits and no timer runs, so that the struct can be dropped. */
bool wp_wakeup_idle(const struct wp_wakeup *wakeup, uint64_t now_ms);

#endif
