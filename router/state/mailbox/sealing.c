/* Whether a message can be read by those who are to get it.
 *
 * 1. To a person only sealed bodies, with a part for each enrolled device, as it is now, and for no other
 * device of that person.
 * 2. To an integration only plain ones: its devices have no keys.
 * 3. Nothing to a user whose kind is undecided.
 * 4. A part for a mailbox key is for the current one, because phones hold the earlier ones. A device may leave
 * it out if the person has a device. A gateway may not: only a refusal makes it learn of the key. */
#include "router/state/machine_inner.h"

#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/store/outbox.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"

static struct wp_key_parts *parts_of(struct wp_machine *machine, struct wp_sealed *sealed)
{
    if (!sealed->read || machine->key_parts.envelope.data != sealed->envelope.data) {
        (void)wp_key_parts_read(&machine->key_parts, sealed->envelope); /* It was checked when submitted. */
        sealed->read = true;
    }
    return &machine->key_parts;
}

/* Index of the device that a key part is for; device_count when there is none like it now. */
static uint32_t device_of(const struct wp_mailbox *mailbox, const struct wp_key_part *key)
{
    uint32_t i = 0;
    while (i < mailbox->device_count &&
           !(mailbox->devices[i]->enrolled && mailbox->devices[i]->enrolled->key_id == key->key_id &&
               wp_slice_equal(wp_text_slice(mailbox->devices[i]->name), key->device))) {
        i++;
    }
    return i;
}

bool wp_mailbox_undecided(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    uint32_t first_device = mailbox->reused_ms ? mailbox->reused_device : 1;
    return machine->level >= 2 && mailbox->kind == WP_USER_INTEGRATION &&
           mailbox->next_device == first_device;
}

static bool is_integration(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return mailbox->kind == WP_USER_INTEGRATION && !wp_mailbox_undecided(machine, mailbox);
}

int wp_mailbox_sealed_check(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_sealed *sealed)
{
    if (is_integration(machine, mailbox)) {
        return sealed->sealing == WP__SEALING__PLAIN ? WP_OK : WP_E_STALE_DEVICES;
    }
    if (!wp_mailbox_takes_messages(machine, mailbox)) {
        return WP_E_NO_DEVICE;
    }
    if (sealed->sealing == WP__SEALING__PLAIN) {
        return WP_E_NOT_SEALED;
    }
    const struct wp_key_parts *parts = parts_of(machine, sealed);
    _Static_assert(WP_DEVICES_MAX < 32, "a bit for each device");
    uint32_t lacking = (1u << mailbox->device_count) - 1;
    struct wp_slice user = wp_slice(mailbox->user, mailbox->user_size);
    for (uint32_t i = 0; i < mailbox->device_count && wp_slice_equal(user, sealed->sender); i++) {
        if (wp_slice_equal(wp_text_slice(mailbox->devices[i]->name), sealed->sender_device)) {
            lacking &= ~(1u << i);
        }
    }
    uint64_t current_id = wp_history_current_id(machine, mailbox);
    bool has_mailbox_part = false, is_outdated = false;
    for (const struct wp_key_part *key = NULL; (key = wp_key_parts_of(parts, user, key));) {
        if (wp_key_part_is_mailbox(key) && machine->level >= 5) {
            has_mailbox_part = true;
            is_outdated = is_outdated || current_id == 0 || key->key_id != current_id;
            continue;
        }
        uint32_t device = device_of(mailbox, key);
        if (device == mailbox->device_count) {
            sealed->removed = true;
            return WP_E_STALE_DEVICES;
        }
        lacking &= ~(1u << device);
    }
    if (lacking || is_outdated) {
        return WP_E_STALE_DEVICES;
    }
    if (has_mailbox_part || current_id == 0) {
        return WP_OK;
    }
    if (sealed->sealing == WP__SEALING__GATEWAY) {
        return WP_E_STALE_DEVICES;
    }
    return wp_mailbox_lacks_devices(machine, mailbox) ? WP_E_NO_DEVICE : WP_OK;
}

/* Whether a device has the message or will get it. */
static bool has_reader(const struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row)
{
    bool found = row->acknowledged;
    for (uint32_t i = 0; i < mailbox->device_count && !found; i++) {
        found = wp_cursor_owing(&mailbox->devices[i]->cursors[lane], row->sequence) != WP_SETTLED;
    }
    return found;
}

int wp_mailbox_unreadable_return(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (mailbox->kind != WP_USER_PERSON || mailbox->device_count == 0 || machine->level >= 2) {
        return WP_OK; /* without a device nobody could seal them anew: they wait for one, or expire */
    }
    struct wp_slice person = wp_slice(mailbox->user, mailbox->user_size);
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count;) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (has_reader(mailbox, lane, row)) {
                index++;
                continue;
            }
            int error = wp_machine_ended(machine, wp_intern_name(&machine->intern, row->sender), row->id,
                person, WP__RECEIPT_STATE__REFUSED, WP_E_STALE_DEVICES);
            error = error ? error : wp_mailbox_remove(machine, mailbox, lane, index);
            if (error) {
                return error;
            }
        }
    }
    return WP_OK;
}

size_t wp_envelope_for_shard(
    struct wp_machine *machine, struct wp_sealed *sealed, uint32_t shard, uint8_t *to)
{
    struct wp_key_parts *parts = parts_of(machine, sealed);
    for (uint32_t i = 0; i < parts->count && parts->items[i].shard == 0; i++) {
        parts->items[i].shard = wp_machine_shard_of(machine, parts->items[i].user);
    }
    return wp_key_parts_select_shard(parts, shard, to);
}

int wp_team_former_members_refuse(
    struct wp_machine *machine, const struct wp_team *team, struct wp_sealed *sealed, const uint8_t *id)
{
    if (machine->level < 4 || sealed->sealing != WP__SEALING__DEVICE) {
        return WP_OK;
    }
    const struct wp_key_parts *parts = parts_of(machine, sealed);
    for (const struct wp_key_part *part = parts->items; part < parts->items + parts->count; part++) {
        if (!wp_team_has(machine, team, part->user) && !wp_slice_equal(part->user, sealed->sender) &&
            wp_key_parts_of(parts, part->user, NULL) == part) {
            WP_TRY(wp_machine_ended(
                machine, sealed->sender, id, part->user, WP__RECEIPT_STATE__REFUSED, WP_E_UNKNOWN_RECIPIENT));
        }
    }
    return WP_OK;
}

bool wp_machine_is_person(const struct wp_machine *machine, const char *user)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_slice(user, strlen(user)));
    return mailbox && mailbox->kind != WP_USER_INTEGRATION;
}

bool wp_machine_is_integration(const struct wp_machine *machine, const char *user)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    return mailbox && !mailbox->deactivated_ms && is_integration(machine, mailbox);
}

bool wp_machine_was_integration(const struct wp_machine *machine, const char *user)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    return mailbox && is_integration(machine, mailbox);
}

uint64_t wp_machine_converted_ms(const struct wp_machine *machine)
{
    return machine->converted_ms;
}

static bool is_large(const struct wp_team *team, uint64_t envelope_size)
{
    return team->member_count > WP_TEAM_COPIES_MAX ||
           team->member_count * envelope_size > WP_TEAM_COPIES_BYTES_MAX;
}

uint64_t wp_machine_team_stamp(const struct wp_machine *machine, const char *name, uint64_t envelope_size)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    bool worth = team && machine->level >= 2 && team->person_count == 0 && is_large(team, envelope_size);
    return worth ? wp_team_stamp(team) : 0;
}

uint64_t wp_machine_empty_team_stamp(const struct wp_machine *machine, const Wp__Header *header)
{
    const struct wp_team *team = machine->level >= 3 && header->to_team && header->lane == WP__LANE__STAT
                                     ? wp_machine_team(machine, wp_text_slice(header->recipient))
                                     : NULL;
    bool empty = team && team->member_count == wp_team_has(machine, team, wp_text_slice(header->sender));
    return empty ? wp_team_stamp(team) : 0;
}

static int plain_to_team_check(
    const struct wp_machine *machine, const Wp__Header *header, uint64_t envelope_size)
{
    const struct wp_team *team =
        wp_machine_team(machine, wp_slice(header->recipient, strlen(header->recipient)));
    if (!team) {
        return WP_E_NOT_FOUND;
    }
    if (!wp_team_admits(machine, team, wp_slice(header->sender, strlen(header->sender)))) {
        return WP_E_DENIED;
    }
    if (machine->level < 2 && is_large(team, envelope_size)) {
        return WP_OK; /* a gateway of level 1 would hold all copies in memory at once */
    }
    return team->member_count * envelope_size <= WP_TEAM_BYTES_MAX ? WP_E_NOT_SEALED : WP_E_BODY_TOO_LARGE;
}

int wp_machine_plain_check(const struct wp_machine *machine, const Wp__Header *header, uint64_t envelope_size)
{
    if (header->to_role) {
        return wp_machine_role(machine, header->recipient) ? WP_E_NOT_SEALED : WP_E_NOT_FOUND;
    }
    if (header->to_team) {
        return plain_to_team_check(machine, header, envelope_size);
    }
    const struct wp_mailbox *mailbox =
        wp_machine_user(machine, wp_slice(header->recipient, strlen(header->recipient)));
    if (mailbox && mailbox->deactivated_ms) {
        return header->team[0] ? WP_E_NOT_SEALED : WP_E_UNKNOWN_RECIPIENT; /* the text stays out of the log */
    }
    if (mailbox && is_integration(machine, mailbox)) {
        return WP_OK;
    }
    /* A copy that nobody can read is sealed all the same: the log tells the sender, and has no text. */
    if (header->team[0] || (mailbox && wp_mailbox_takes_messages(machine, mailbox))) {
        return WP_E_NOT_SEALED;
    }
    return mailbox ? WP_E_NO_DEVICE : WP_E_NOT_FOUND;
}
