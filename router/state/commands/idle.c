/* The command IDLE_CHECK, which warns the owner of a device that has not connected for a long time. */
#include "base/error.h"
#include "router/state/machine_inner.h"

/* The warning comes after this fraction of the time at which a device stops holding messages. */
#define IDLE_NUMERATOR 5U
#define IDLE_DENOMINATOR 7U

static bool device_idle(const struct wp_machine *machine, const struct wp_device *device, uint64_t now_ms)
{
    uint64_t after_ms = machine->limits.inactive_ms / IDLE_DENOMINATOR * IDLE_NUMERATOR;
    return !device->warned && now_ms >= device->active_ms + after_ms;
}

bool wp_machine_idle_due(const struct wp_machine *machine, uint64_t now_ms)
{
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        for (uint32_t d = 0; d < mailbox->device_count; d++) {
            if (device_idle(machine, mailbox->devices[d], now_ms)) {
                return true;
            }
        }
    }
    return false;
}

[[nodiscard]] static int device_warn(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    struct wp_idle idle = {
        .mailbox = mailbox->number, .device = device->number, .active_ms = device->active_ms};
    device->warned = true;
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    /* The entry may go on to remove the device, and its name with it. */
    uint32_t name = wp_intern_get(&machine->intern, wp_slice(device->name, strlen(device->name)));
    int error = name ? wp_buffer_append(&machine->idle, &idle, sizeof idle) : WP_E_NOMEM;
    return error ? error
                 : wp_machine_ended(machine, wp_slice(mailbox->user, mailbox->user_size), NULL,
                       wp_intern_name(&machine->intern, name), WP__RECEIPT_STATE__IDLE, WP_OK);
}

[[nodiscard]] static int apply_idle_check(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    (void)message;
    (void)result;
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        struct wp_mailbox *mailbox = machine->mailboxes[i];
        for (uint32_t d = 0; d < mailbox->device_count; d++) {
            int error = device_idle(machine, mailbox->devices[d], machine->time_ms)
                            ? device_warn(machine, mailbox, mailbox->devices[d])
                            : WP_OK;
            if (error) {
                return error;
            }
        }
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_idle_check = {NULL, apply_idle_check, 1, 0};
