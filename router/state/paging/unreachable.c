/* The command UNREACHABLE, with which a leader warns the senders of messages to roles. The warning is the
 * receipt `queued`, so it never follows the final receipt, nor hides that all devices are locked. */
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"

/* Only a person's message has this warning, as when it is addressed to a person. */
static bool is_waiting(const struct wp_row *row)
{
    return row->sealing == 1 + WP__SEALING__DEVICE && !row->receipt_state && !row->acknowledged &&
           !row->quiet;
}

bool wp_machine_role_copy(
    const struct wp_machine *machine, const struct wp_appended *appended, Wp__Undelivered *ret_message)
{
    const struct wp_mailbox *mailbox = wp_machine_mailbox(machine, appended->mailbox);
    const struct wp_lane *rows = &mailbox->lanes[appended->lane];
    uint32_t index = wp_lane_find(rows, appended->sequence);
    if (index == WP_ROW_NONE) {
        return false;
    }
    const struct wp_row *row = wp_lane_row(rows, index);
    const struct wp_trace *trace = wp_trace_newest(machine, row->id);
    if (!trace || !trace->page.addressing->has_holder) {
        return false;
    }
    wp__undelivered__init(ret_message);
    if (is_waiting(row)) {
        ret_message->id = wp_lend_bytes(row->id, WP_UUID_SIZE);
        ret_message->sender = wp_lend_text((const char *)wp_intern_name(&machine->intern, row->sender).data);
        ret_message->person = wp_lend_text(mailbox->user);
    }
    return true;
}

[[nodiscard]] static int sender_warn(struct wp_machine *machine, const Wp__Undelivered *message)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(message->person));
    if (message->id.len != WP_UUID_SIZE || !mailbox || wp_mailbox_unreachable(mailbox)) {
        return WP_OK;
    }
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = mailbox->lanes[lane].count; index-- > 0;) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (!is_waiting(row) || memcmp(row->id, message->id.data, WP_UUID_SIZE) != 0) {
                continue;
            }
            struct wp_slice sender = wp_intern_name(&machine->intern, row->sender);
            if (wp_slice_equal(sender, wp_text_slice(message->sender))) {
                return wp_machine_ended(machine, sender, row->id, wp_mailbox_key(mailbox),
                    WP__RECEIPT_STATE__QUEUED, WP_E_UNAVAILABLE);
            }
        }
    }
    return WP_OK;
}

[[nodiscard]] static int apply_unreachable(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUnreachable *command = message;
    (void)result;
    for (size_t i = 0; i < command->n_messages; i++) {
        WP_TRY(sender_warn(machine, command->messages[i]));
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_unreachable = {
    &wp__command_unreachable__descriptor, apply_unreachable, 4, WP_CMD_WHEN_FULL};
