/* The table of users and their devices. A mailbox is never removed, so its number is its index plus one. */
#include "router/state/directory/users.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/bridge.h"
#include "router/state/directory/grants.h"

struct wp_slice wp_mailbox_key(const void *mailbox)
{
    const struct wp_mailbox *self = mailbox;
    return wp_slice(self->user, self->user_size);
}

struct wp_mailbox *wp_machine_mailbox(const struct wp_machine *machine, uint64_t number)
{
    return number >= 1 && number <= machine->mailbox_count ? machine->mailboxes[number - 1] : NULL;
}

struct wp_mailbox *wp_machine_user(const struct wp_machine *machine, struct wp_slice user)
{
    return wp_names_find(&machine->users, user, wp_names_hash(user));
}

bool wp_machine_user_active(const struct wp_machine *machine, const char *user)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    return mailbox && !mailbox->deactivated_ms;
}

int wp_mailbox_holder_check(const struct wp_mailbox *mailbox, uint64_t time_ms)
{
    if (mailbox->deactivated_ms) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    return time_ms < mailbox->reused_ms ? WP_E_REASSIGNED : WP_OK;
}

bool wp_mailbox_lost_only_former(const struct wp_mailbox *mailbox)
{
    return mailbox->reused_ms && mailbox->next_device - mailbox->reused_device == mailbox->device_count;
}

struct wp_device *wp_mailbox_device(const struct wp_mailbox *mailbox, uint64_t number)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (mailbox->devices[i]->number == number) {
            return mailbox->devices[i];
        }
    }
    return NULL;
}

struct wp_device *wp_mailbox_device_named(const struct wp_mailbox *mailbox, const char *name)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (strcmp(mailbox->devices[i]->name, name) == 0) {
            return mailbox->devices[i];
        }
    }
    return NULL;
}

int wp_device_barred(const struct wp_device *device)
{
    if (!device->locked_ms) {
        return device->held ? WP_E_HELD : WP_OK;
    }
    return device->enrolled && device->enrolled->share.wiped_ms ? WP_E_WIPED : WP_E_LOCKED;
}

bool wp_device_share_lost(const struct wp_device *device)
{
    return device->enrolled && device->enrolled->share.loss != WP_LOSS_NONE;
}

bool wp_device_usable(const struct wp_device *device)
{
    return !wp_device_barred(device) && !wp_device_share_lost(device);
}

bool wp_mailbox_has_prekey(const struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (wp_device_usable(device) && device->enrolled && device->enrolled->prekey) {
            return true;
        }
    }
    return false;
}

void wp_device_loss_set(struct wp_machine *machine, struct wp_device *device, enum wp_share_loss loss)
{
    WP_ASSERT(device->enrolled && machine->shares_lost >= wp_device_share_lost(device));
    machine->shares_lost = machine->shares_lost + (loss != WP_LOSS_NONE) - wp_device_share_lost(device);
    device->enrolled->share.loss = (uint8_t)loss;
}

void wp_device_held_set(struct wp_machine *machine, struct wp_device *device, bool held)
{
    machine->held = machine->held + held - device->held;
    device->held = held;
}

struct wp_mailbox *wp_machine_mailbox_add(struct wp_machine *machine, struct wp_slice user)
{
    if (machine->mailbox_count == WP_EXPIRY_MAILBOX_MAX ||
        WP_ARRAY_RESERVE(machine->mailboxes, machine->mailbox_count, machine->mailbox_capacity, 64)) {
        return NULL;
    }
    struct wp_mailbox *mailbox = calloc(1, sizeof *mailbox + user.size + 1);
    if (!mailbox) {
        return NULL;
    }
    memcpy(mailbox->user, user.data, user.size);
    mailbox->user_size = (uint8_t)user.size;
    mailbox->number = machine->mailbox_count + 1;
    mailbox->next_device = 1;
    if (wp_names_insert(&machine->users, mailbox, wp_names_hash(user))) {
        free(mailbox);
        return NULL;
    }
    machine->mailboxes[machine->mailbox_count++] = mailbox;
    return mailbox;
}

static void device_destroy(struct wp_device *device)
{
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        wp_cursor_fini(&device->cursors[lane]);
    }
    if (device->enrolled) {
        wp_bytes_release(&device->enrolled->chain);
        wp_bytes_release(&device->enrolled->prekey);
        wp_bytes_release(&device->enrolled->secrets);
        free(device->enrolled->one_time);
        free(device->enrolled->push);
        free(device->enrolled);
    }
    free(device);
}

void wp_mailbox_destroy(struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        device_destroy(mailbox->devices[i]);
    }
    free(mailbox->devices);
    wp_bytes_release(&mailbox->profile);
    wp_bytes_release(&mailbox->rules);
    wp_bytes_release(&mailbox->tombstones);
    wp__record_history__free_unpacked(mailbox->history, NULL);
    wp__record_sign_ins__free_unpacked(mailbox->sign_ins, NULL);
    wp_grants_destroy(mailbox);
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        wp_lane_fini(&mailbox->lanes[lane]);
    }
    free(mailbox);
}

struct wp_device *wp_device_bridge_peer(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    if (mailbox->kind != WP_USER_INTEGRATION) {
        return NULL;
    }
    char name[WP_NAME_SIZE_MAX + sizeof WP_BRIDGE_STAT_SUFFIX];
    (void)snprintf(name, sizeof name, "%s" WP_BRIDGE_STAT_SUFFIX, device->name);
    size_t size = wp_bridge_name_size(device->name);
    if (size > 0) {
        name[size] = '\0';
    }
    return wp_mailbox_device_named(mailbox, name);
}

bool wp_device_is_bridge(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    return device->of_bridge || wp_device_bridge_peer(mailbox, device);
}

int wp_machine_bridge_user_index(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    struct wp_slice user = wp_mailbox_key(mailbox);
    if (wp_names_find(&machine->bridge_users, user, wp_names_hash(user))) {
        return WP_OK;
    }
    return wp_names_insert(&machine->bridge_users, mailbox, wp_names_hash(user));
}

struct wp_device *wp_machine_device_add(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *name, uint32_t number)
{
    if (wp_bridge_name_size(name) > 0 && wp_machine_bridge_user_index(machine, mailbox)) {
        return NULL;
    }
    struct wp_device **devices =
        realloc(mailbox->devices, (mailbox->device_count + 1) * sizeof(struct wp_device *));
    if (!devices) {
        return NULL;
    }
    mailbox->devices = devices;
    struct wp_device *device = calloc(1, sizeof *device + strlen(name) + 1);
    if (!device) {
        return NULL;
    }
    memcpy(device->name, name, strlen(name) + 1);
    device->number = number;
    mailbox->devices[mailbox->device_count++] = device;
    machine->devices++;
    return device;
}

void wp_machine_device_drop(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    uint32_t index = 0;
    while (index < mailbox->device_count && mailbox->devices[index] != device) {
        index++;
    }
    WP_ASSERT(index < mailbox->device_count);
    mailbox->device_count--;
    memmove(&mailbox->devices[index], &mailbox->devices[index + 1],
        (mailbox->device_count - index) * sizeof(struct wp_device *));
    machine->shares_lost -= wp_device_share_lost(device);
    device_destroy(device);
    machine->devices--;
}

int wp_machine_emit(struct wp_machine *machine, enum wp_event_type type, uint64_t mailbox, uint32_t device)
{
    const struct wp_event event = {machine->ordinal, type, mailbox, device};
    return wp_buffer_append(&machine->events, &event, sizeof event);
}
