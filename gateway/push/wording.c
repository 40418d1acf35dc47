#include "gateway/push/wording.h"

static const struct wp_push_wording wordings[] = {
    [WP__PUSH_KIND__PUSH_ROUTINE] = {"routine", "New message", "Open Wardpost to read it."},
    [WP__PUSH_KIND__PUSH_URGENT] = {"urgent", "Urgent message", "Open Wardpost to read it."},
    [WP__PUSH_KIND__PUSH_TEST] = {"test", "Test notification", "Wardpost can wake this device."},
    [WP__PUSH_KIND__PUSH_OVERDUE] = {"overdue", "STAT not acknowledged", "Nobody has answered. Call now."},
    [WP__PUSH_KIND__PUSH_STAT] = {"stat", "STAT message", "Open Wardpost to acknowledge it."},
};

const struct wp_push_wording *wp_push_wording_of(const Wp__Push *push)
{
    static const struct wp_push_wording resend = {
        "resend", "Message not delivered", "Open Wardpost to send it again."};
    static const struct wp_push_wording delayed = {
        "delayed", "Urgent message not answered", "Open Wardpost to see whom to call."};
    static const struct wp_push_wording recalled[] = {
        {"recalled", "STAT taken back", "Open Wardpost to see which."},
        {"ended", "STAT taken back", "No STAT is waiting for you."}};
    if (push->resend) {
        return &resend;
    }
    if (push->delayed) {
        return &delayed;
    }
    if (push->recalled) {
        return &recalled[push->no_stat != 0];
    }
    return &wordings[push->kind];
}
