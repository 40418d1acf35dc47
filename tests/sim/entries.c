/* Commands are narrated before their entry is applied, so that a story has causes before effects. The models
 * follow afterwards, because they need the results. */
#include "tests/sim/entries.h"

#include "base/assert.h"
#include "base/error.h"
#include "proto/frame.h"
#include "proto/intake.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/groups.h"
#include "tests/sim/keys.h"
#include "tests/sim/namings.h"
#include "tests/sim/narrator.h"

#define ARENA_BYTES_MAX (64U << 20)

static const ProtobufCMessageDescriptor *const schemas[UINT8_MAX + 1] = {
    [WP_COMMAND_SUBMIT] = &wp__command_submit__descriptor,
    [WP_COMMAND_SUBMIT_COPIES] = &wp__command_submit_copies__descriptor,
    [WP_COMMAND_ACKNOWLEDGE] = &wp__command_acknowledge__descriptor,
    [WP_COMMAND_DECLINE] = &wp__command_decline__descriptor,
    [WP_COMMAND_CLOSE] = &wp__command_close__descriptor,
    [WP_COMMAND_SENDER_CLOSE] = &wp__command_sender_close__descriptor,
    [WP_COMMAND_RECALL] = &wp__command_recall__descriptor,
    [WP_COMMAND_FORWARD] = &wp__command_forward__descriptor,
    [WP_COMMAND_LINK] = &wp__command_link__descriptor,
    [WP_COMMAND_ACT] = &wp__command_act__descriptor,
    [WP_COMMAND_TEAM_MEMBER_ADD] = &wp__command_team_member_add__descriptor,
    [WP_COMMAND_TEAM_MEMBER_REMOVE] = &wp__command_team_member_remove__descriptor,
    [WP_COMMAND_COVER] = &wp__command_cover__descriptor,
    [WP_COMMAND_DUTY] = &wp__command_duty__descriptor,
    [WP_COMMAND_ROLE] = &wp__command_role__descriptor,
    [WP_COMMAND_ALIASES] = &wp__command_aliases__descriptor,
    [WP_COMMAND_LIMITS] = &wp__command_limits__descriptor,
};

/* The newest entry of each shard. A recovery begins a new epoch, and with it a new log. */
static struct {
    uint64_t epoch, index;
} newest[SIM_SHARDS + 1];

static const struct wp_machine *applying; /* The machine that is in a new entry, or NULL. */

bool sim_entry_is_new(const struct wp_machine *machine)
{
    return machine == applying && sim_effective();
}

void sim_entry_count(const struct sim_counter *counter, const uint8_t *id)
{
    if (applying && sim_effective()) {
        sim_count_page(counter, id);
    }
}

void sim_header_address(const Wp__Header *header, char ret_address[WP_ADDRESS_SIZE])
{
    if (header->team[0]) {
        wp_address_format(WP_ADDRESS_TEAM, header->team, ret_address);
    } else if (header->to_team) {
        wp_address_format(WP_ADDRESS_TEAM, header->recipient, ret_address);
    } else if (header->to_role) {
        wp_address_format(WP_ADDRESS_ROLE, header->recipient, ret_address);
    } else {
        wp_address_format(WP_ADDRESS_USER, header->recipient, ret_address);
    }
}

const char *sim_header_property(const Wp__Header *header, const char *name)
{
    for (size_t i = 0; i < header->n_properties; i++) {
        if (strcmp(header->properties[i]->name, name) == 0) {
            return header->properties[i]->value;
        }
    }
    return "";
}

static bool is_new(const struct wp_machine *machine, uint64_t index)
{
    if (machine->epoch.number != newest[machine->shard].epoch) {
        return machine->epoch.number > newest[machine->shard].epoch;
    }
    return index > newest[machine->shard].index;
}

/* Returns NULL if the bytes are malformed. The cluster then refuses the command. */
static const void *decode(
    const ProtobufCMessageDescriptor *schema, struct wp_slice bytes, struct wp_arena *arena)
{
    ProtobufCMessage *message;
    if (wp_schema_decode(schema, bytes, arena, &message)) {
        return NULL;
    }
    return message;
}

static struct sim_command command_read(uint8_t type, struct wp_slice payload, struct wp_arena *arena)
{
    struct sim_command command = {.type = type};
    if (schemas[type]) {
        command.message = decode(schemas[type], payload, arena);
    }
    if (!command.message || (type != WP_COMMAND_SUBMIT && type != WP_COMMAND_SUBMIT_COPIES)) {
        return command;
    }
    ProtobufCBinaryData packed;
    if (type == WP_COMMAND_SUBMIT) {
        packed = ((const Wp__CommandSubmit *)command.message)->envelope;
    } else {
        packed = ((const Wp__CommandSubmitCopies *)command.message)->envelope;
    }
    const Wp__Envelope *envelope =
        decode(&wp__envelope__descriptor, wp_slice(packed.data, packed.len), arena);
    if (envelope && envelope->header && envelope->header->message_id.len == WP_UUID_SIZE) {
        command.envelope = envelope;
    }
    return command;
}

/* Appends a struct sim_command for each record of the entry. */
static void commands_read(struct wp_slice entry, struct wp_arena *arena, struct wp_buffer *commands)
{
    struct wp_record_reader reader;
    struct wp_slice payload;
    uint64_t time_ms;
    uint8_t type;
    if (wp_entry_open(entry, &time_ms, &reader)) {
        return;
    }
    while (wp_record_next(&reader, &type, &payload) == 1) {
        const struct sim_command command = command_read(type, payload, arena);
        int error = wp_buffer_append(commands, &command, sizeof command);
        WP_ASSERT(!error);
    }
}

typedef int apply_fn(
    struct wp_machine *, uint64_t, uint64_t, struct wp_slice, struct wp_arena *, struct wp_applied *);
apply_fn __real_wp_machine_apply, __wrap_wp_machine_apply;
int __wrap_wp_machine_apply(struct wp_machine *machine, uint64_t index, uint64_t term, struct wp_slice entry,
    struct wp_arena *arena, struct wp_applied *ret_applied)
{
    if (!sim_effective() || !is_new(machine, index)) {
        return __real_wp_machine_apply(machine, index, term, entry, arena, ret_applied);
    }
    struct wp_arena own;
    struct wp_buffer buffer = {0};
    wp_arena_init(&own, ARENA_BYTES_MAX);
    commands_read(entry, &own, &buffer);
    struct sim_command *commands = (void *)buffer.data;
    size_t count = buffer.size / sizeof *commands;
    for (size_t i = 0; i < count; i++) {
        sim_narrate_command(&commands[i]);
    }
    sim_keys_entry_begin();
    applying = machine;
    int error = __real_wp_machine_apply(machine, index, term, entry, arena, ret_applied);
    applying = NULL;
    if (!error && sim_effective()) {
        newest[machine->shard].epoch = machine->epoch.number;
        newest[machine->shard].index = index;
        for (size_t i = 0; i < count && i < ret_applied->result_count; i++) {
            commands[i].error = ret_applied->results[i].error;
            sim_narrate_result(&commands[i]);
            sim_namings_follow(machine, &commands[i]);
            sim_keys_follow(machine, &commands[i]);
        }
        sim_namings_entry_end(machine);
        sim_keys_entry_end();
        sim_groups_follow(machine, entry, ret_applied);
    }
    wp_buffer_free(&buffer);
    wp_arena_fini(&own);
    return error;
}
