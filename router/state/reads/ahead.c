/* Applying waits for memory more than it computes: from a name to its mailbox, on to its devices, their
 * cursors and the end of the lane, each is a miss of the processor's cache that tells where the next one is.
 * So these are fetched for a group of messages first, step by step, with the misses of a step side by side.
 *
 * Nothing here changes or decides anything, and what cannot be read is passed over. */
#include "router/state/machine_inner.h"

#include "base/prefetch.h"
#include "proto/frame.h"
#include "proto/wire.h"
#include "router/state/directory/users.h"

static void mailboxes_expect(const struct wp_mailbox *const *mailboxes, const uint32_t *lanes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        wp_prefetch(mailboxes[i], mailboxes[i] ? sizeof *mailboxes[i] + 1 : 0);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_lane *lane = mailboxes[i] ? &mailboxes[i]->lanes[lanes[i]] : NULL;
        if (lane && lane->rows) {
            wp_prefetch(wp_lane_row(lane, 0), sizeof(uint64_t));
            wp_prefetch(wp_lane_row(lane, lane->count), sizeof *lane->rows);
        }
        __builtin_prefetch(lane ? mailboxes[i]->devices : NULL);
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t d = 0; mailboxes[i] && d < mailboxes[i]->device_count; d++) {
            wp_prefetch(mailboxes[i]->devices[d], sizeof(struct wp_device));
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t d = 0; mailboxes[i] && d < mailboxes[i]->device_count; d++) {
            const struct wp_enrolled *enrolled = mailboxes[i]->devices[d]->enrolled;
            if (enrolled) {
                __builtin_prefetch(&enrolled->key_id);
                __builtin_prefetch(&enrolled->share.loss);
            }
        }
    }
}

void wp_machine_users_expect(
    const struct wp_machine *machine, const struct wp_slice *users, uint32_t count, uint32_t lane)
{
    const struct wp_mailbox *mailboxes[WP_AHEAD_COUNT];
    uint32_t lanes[WP_AHEAD_COUNT];
    for (uint32_t i = 0; i < count; i++) {
        mailboxes[i] = wp_names_guess(&machine->users, wp_names_hash(users[i]));
        lanes[i] = lane;
    }
    mailboxes_expect(mailboxes, lanes, count);
}

void wp_machine_advances_expect(
    const struct wp_machine *machine, Wp__CursorAdvance *const *advances, size_t left)
{
    const struct wp_mailbox *mailboxes[WP_AHEAD_COUNT];
    uint32_t lanes[WP_AHEAD_COUNT], count = 0;
    for (size_t i = 0; i < left && i < WP_AHEAD_COUNT; i++) {
        if (advances[i]->n_acknowledged > 0 && advances[i]->acknowledged[0]->lane < WP_SEQUENCE_COUNT) {
            mailboxes[count] = wp_machine_mailbox(machine, advances[i]->mailbox);
            lanes[count++] = advances[i]->acknowledged[0]->lane;
        }
    }
    mailboxes_expect(mailboxes, lanes, count);
}

/* Of a CommandSubmit: fetches the place of its id, and tells its recipient and lane. */
static bool submit_expect(
    const struct wp_machine *machine, struct wp_slice payload, uint64_t *ret_hash, uint32_t *ret_lane)
{
    enum { USER, DEVICE, ENVELOPE = 4, COMMAND_FIELDS };
    enum { ID = 1, RECIPIENT = 4, LANE, HEADER_FIELDS };
    struct wp_wire_field command[COMMAND_FIELDS], first, header[HEADER_FIELDS];
    if (wp_wire_fields(payload, command, COMMAND_FIELDS) ||
        wp_wire_next(&command[ENVELOPE].bytes, &first) != 1 ||
        wp_wire_fields(first.bytes, header, HEADER_FIELDS) || header[ID].bytes.size != WP_UUID_SIZE ||
        header[LANE].value >= WP_LANE_COUNT || command[USER].bytes.size - 1 >= WP_NAME_SIZE_MAX ||
        command[DEVICE].bytes.size - 1 >= WP_NAME_SIZE_MAX) {
        return false;
    }
    uint64_t sender;
    (void)wp_streams_find(&machine->streams, command[USER].bytes, command[DEVICE].bytes, &sender);
    wp_seen_expect(machine->seen, sender, header[ID].bytes.data);
    *ret_hash = wp_names_hash(header[RECIPIENT].bytes);
    *ret_lane = (uint32_t)header[LANE].value;
    return true;
}

void wp_machine_commands_expect(const struct wp_machine *machine, struct wp_record_reader reader)
{
    const struct wp_mailbox *mailboxes[WP_AHEAD_COUNT];
    uint32_t lanes[WP_AHEAD_COUNT], count = 0;
    uint64_t hash;
    uint8_t type;
    struct wp_slice payload;
    for (uint32_t i = 0; i < WP_AHEAD_COUNT && wp_record_next(&reader, &type, &payload) == 1; i++) {
        if (type == WP_COMMAND_SUBMIT && submit_expect(machine, payload, &hash, &lanes[count])) {
            mailboxes[count++] = wp_names_guess(&machine->users, hash);
        }
    }
    mailboxes_expect(mailboxes, lanes, count);
}
