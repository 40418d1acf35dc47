/* MAILBOX_KEY and HISTORY_TRIM: a person's history begins, and its old end is cut off.
 *
 * A new device starts exactly at the policy's limit, so the trim only frees space and may be late.
 *
 * The leader proposes HISTORY_TRIM every 10 minutes, and every 5 s while a replica's space is short: its
 * router uses three quarters of its memory bound, or has less than twice its disk reserve free. The command:
 *
 * 1. notes any absence that has begun without a change of devices;
 * 2. deletes up to 20,000 rows that are too old and, if space is short, the oldest quarter of the remaining
 *    period;
 * 3. deletes the mailbox keys too if the policy is off.
 *
 * That a device is inactive is not stored, and a restarted replica finds it again. So only HISTORY_TRIM drops
 * the rows that such a device has let go of. */
#include "router/state/directory/history.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_keys.h"
#include "router/state/mailbox/history_replay.h"
#include "router/state/mailbox/reroute.h"

#define TRIM_INTERVAL_MS (UINT64_C(10) * 60 * 1000)
#define TRIM_ROWS_MAX 20000U /* For one entry. */

[[nodiscard]] static int apply_mailbox_key(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandMailboxKey *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    const Wp__MailboxKey *claim = wp_mailbox_key_claim(command->key, &machine->arena);
    if (!mailbox || mailbox->kind != WP_USER_PERSON || mailbox->deactivated_ms) {
        result->error = WP_E_NOT_FOUND;
    } else if (!claim || strcmp(claim->user, command->user) != 0) {
        result->error = WP_E_INVALID;
    } else if (machine->limits.history_hours == 0) {
        result->error = WP_E_UNAVAILABLE; /* The policy may be on its way. */
    } else if (mailbox->history) {
        result->error = WP_E_EXISTS;
    }
    if (result->error) {
        return WP_OK;
    }
    WP_TRY(wp_grants_void_kind(machine, mailbox, WP_GRANT_SHIFT));
    return wp_history_key_set(machine, mailbox, command->key, 0);
}

const struct wp_command_kind wp_command_mailbox_key = {
    &wp__command_mailbox_key__descriptor, apply_mailbox_key, 5, WP_CMD_OPERATOR};

struct trim {
    struct wp_machine *machine;
    uint64_t before_ms; /* Rows that were written earlier go, although the policy would keep them. */
    uint32_t rows_left;
};

/* Returns false if the entry's limit was reached first. */
static bool lane_trim(struct trim *trim, struct wp_mailbox *mailbox, uint32_t lane)
{
    struct wp_machine *machine = trim->machine;
    for (uint32_t index = 0; index < mailbox->lanes[lane].count;) {
        const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
        bool is_kept = wp_history_keeps(machine, mailbox, lane, row);
        if ((is_kept && wp_row_time_ms(machine, lane, row) >= trim->before_ms) ||
            !wp_mailbox_row_is_free(mailbox, lane, row)) {
            index++;
            continue;
        }
        if (trim->rows_left == 0) {
            return false;
        }
        trim->rows_left--;
        machine->drops[WP_DROP_HISTORY] += is_kept;
        wp_mailbox_drop(machine, mailbox, lane, index);
    }
    return true;
}

static bool mailbox_trim(struct trim *trim, struct wp_mailbox *mailbox)
{
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        if (!lane_trim(trim, mailbox, lane)) {
            return false;
        }
    }
    if (trim->machine->limits.history_hours == 0) {
        wp_history_keys_drop(trim->machine, mailbox);
    }
    return true;
}

/* When the oldest row was written that is kept only as history; the present if there is none. */
static uint64_t oldest_ms(const struct wp_machine *machine)
{
    uint64_t time_ms = machine->time_ms;
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        for (uint32_t lane = 0; mailbox->history && lane < WP_SEQUENCE_COUNT; lane++) {
            for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
                const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
                if (wp_mailbox_row_is_free(mailbox, lane, row)) {
                    time_ms = MIN(time_ms, wp_row_time_ms(machine, lane, row));
                }
            }
        }
    }
    return time_ms;
}

[[nodiscard]] static int apply_history_trim(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandHistoryTrim *command = message;
    struct trim trim = {.machine = machine, .rows_left = TRIM_ROWS_MAX};
    (void)result;
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        struct wp_mailbox *mailbox = machine->mailboxes[i];
        if (mailbox->history) {
            wp_mailbox_touch(machine, mailbox);
            /* Somebody may have been away since before feature level 6, or before their first key. */
            WP_TRY(wp_history_absence_note(machine, mailbox, wp_mailbox_unreachable(mailbox)));
        }
    }
    if (command->is_space_short) {
        uint64_t from_ms = oldest_ms(machine);
        trim.before_ms = from_ms + (machine->time_ms - from_ms) / 4 + 1;
    }
    machine->history_trim_ms = 0;
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        if (machine->mailboxes[i]->history && !mailbox_trim(&trim, machine->mailboxes[i])) {
            return WP_OK;
        }
    }
    machine->history_trim_ms = machine->time_ms + TRIM_INTERVAL_MS;
    return WP_OK;
}

const struct wp_command_kind wp_command_history_trim = {
    &wp__command_history_trim__descriptor, apply_history_trim, 5, WP_CMD_WHEN_FULL};

bool wp_machine_history_trim_due(const struct wp_machine *machine, bool is_space_short, uint64_t now_ms)
{
    if (machine->histories == 0) {
        return false;
    }
    return is_space_short || machine->limits.history_hours == 0 || now_ms >= machine->history_trim_ms;
}

const struct wp_key_part *wp_machine_key_part(
    const struct wp_machine *machine, const struct wp_key_parts *parts, uint64_t number, const char *name)
{
    const struct wp_mailbox *mailbox = wp_machine_mailbox(machine, number);
    if (!mailbox) {
        return NULL;
    }
    const struct wp_key_part *own = wp_key_parts_find(parts, mailbox->user, name);
    if (!mailbox->history) {
        return own;
    }
    const struct wp_device *device = wp_mailbox_device_named(mailbox, name);
    if (!device || !device->enrolled || (own && wp_enrolled_has_key(device->enrolled, own->key_id))) {
        return own;
    }
    const struct wp_key_part *part = wp_history_part_for(parts, mailbox, device);
    if (part) {
        return part;
    }
    return own;
}

void wp_machine_history_view(
    const struct wp_machine *machine, const char *user, struct wp_history_view *ret_view)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    *ret_view = (struct wp_history_view){0};
    if (!mailbox || !wp_history_is_on(machine, mailbox)) {
        return;
    }
    struct wp_arena arena;
    wp_arena_init(&arena, 1U << 16);
    const Wp__MailboxKey *claim = wp_mailbox_key_claim(mailbox->history->current, &arena);
    if (claim) {
        ret_view->created_ms = claim->created_ms;
    }
    wp_arena_fini(&arena);
    for (; ret_view->count < mailbox->history->n_keys; ret_view->count++) {
        const Wp__HistoryKey *key = mailbox->history->keys[ret_view->count];
        ret_view->keys[ret_view->count].id = key->id;
        memcpy(ret_view->keys[ret_view->count].salt, key->salt.data, WP_MAILBOX_SALT_SIZE);
    }
}

Wp__HistoryState wp_machine_history_state(const struct wp_machine *machine, uint64_t number, uint32_t device)
{
    const struct wp_mailbox *mailbox = wp_machine_mailbox(machine, number);
    Wp__HistoryState state = WP__HISTORY_STATE__INIT;
    const struct wp_device *asker = wp_mailbox_device(mailbox, device);
    /* The statuses of pages are owed only with the first prekey, which also ends the offer of the secrets. */
    bool awaits_statuses = machine->level >= 6 && asker->enrolled && asker->enrolled->secrets;
    state.is_replaying = awaits_statuses || wp_device_is_replaying(mailbox, asker);
    if (mailbox->sign_ins) {
        state.sign_ins = mailbox->sign_ins->sign_ins;
        state.n_sign_ins = mailbox->sign_ins->n_sign_ins;
    }
    return state;
}
