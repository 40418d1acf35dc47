#include "router/state/records/epoch.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

#define EPOCH_LEVEL 2u
/* Small against the 2^32 positions that a lane may span. */
#define COUNTER_JUMP (UINT64_C(1) << 20)

struct wp_machine_epoch wp_machine_epoch(const struct wp_machine *machine)
{
    return machine->epoch;
}

uint64_t wp_machine_time_ms(const struct wp_machine *machine)
{
    return machine->time_ms;
}

static void mailbox_advance(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        mailbox->lanes[lane].tail += COUNTER_JUMP;
    }
    mailbox->epoch_floor += COUNTER_JUMP;
    mailbox->dirty_record = true;
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        device->epoch += COUNTER_JUMP;
        /* Nothing is known about the lost period, so it does not count as idle time. */
        device->active_ms += machine->time_ms - machine->epoch.state_ms;
        wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    }
}

[[nodiscard]] static int epoch_put(struct wp_machine *machine)
{
    Wp__RecordEpoch record = WP__RECORD_EPOCH__INIT;
    record.number = machine->epoch.number;
    record.began_ms = machine->epoch.began_ms;
    record.state_ms = machine->epoch.state_ms;
    record.restored = machine->epoch.restored;
    record.forgets_repeats = machine->epoch.forgets_repeats;
    struct wp_key key;
    wp_key_tag(&key, machine->shard, WP_KEY_EPOCH);
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_machine_epoch_begin(
    struct wp_machine *machine, const struct wp_machine_epoch *epoch, const char *actor)
{
    Wp__CommandLevel level = WP__COMMAND_LEVEL__INIT;
    level.level = EPOCH_LEVEL;
    machine->epoch = *epoch;
    machine->epoch.forgets_repeats = machine->level >= 4;
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        mailbox_advance(machine, machine->mailboxes[i]);
    }
    char object[32];
    snprintf(object, sizeof object, "epoch %" PRIu64, epoch->number);
    const char *action = epoch->restored ? "backup.restore" : "cluster.recover";
    int error = wp_command_level.apply(machine, &level, &(struct wp_result){0});
    error = error ? error : epoch_put(machine);
    return error ? error : wp_machine_audit(machine, actor, action, object, WP_OK);
}

[[nodiscard]] static int load_epoch(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordEpoch *record = value;
    (void)key;
    machine->epoch = (struct wp_machine_epoch){
        record->number, record->began_ms, record->state_ms, record->restored, record->forgets_repeats};
    return record->number > 0 && record->number < UINT32_MAX ? WP_OK : WP_E_CORRUPT;
}

const struct wp_record_kind wp_epoch_records = {
    WP_KEY_EPOCH, EPOCH_LEVEL, &wp__record_epoch__descriptor, load_epoch, NULL, NULL};
