/* The command WATCH: integrations that must be heard from regularly, and when they last were.
 *
 * That time is replicated, so no gateway, change of leader or restart can hide a silence.
 *
 * A gateway proposes "heard" at most 16 times within the limit for each connection. The leader compares the
 * replicated time with its own clock. */
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"

struct watch {
    uint64_t heard_ms; /* Or when the watch began. */
    uint32_t silence_max_s;
    char user[WP_NAME_SIZE_MAX + 1];
};

static struct wp_slice watch_key(const void *watch)
{
    return wp_text_slice(((const struct watch *)watch)->user);
}

static struct watch *watch_find(const struct wp_machine *machine, const char *user)
{
    return wp_names_find(&machine->watches, wp_text_slice(user), wp_names_hash(wp_text_slice(user)));
}

/* A watch ends when its user leaves, and does not pass to the next holder of the name. */
static bool watch_holds(const struct wp_machine *machine, const struct watch *watch)
{
    const struct wp_mailbox *mailbox = watch ? wp_machine_user(machine, watch_key(watch)) : NULL;
    return mailbox && mailbox->kind == WP_USER_INTEGRATION &&
           wp_mailbox_holder_check(mailbox, watch->heard_ms) == WP_OK;
}

void wp_watches_init(struct wp_machine *machine)
{
    wp_names_init(&machine->watches, watch_key);
}

void wp_watches_fini(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->watches.capacity; i++) {
        free(machine->watches.slots[i].object);
    }
    wp_names_fini(&machine->watches);
}

[[nodiscard]] static int watch_keep(struct wp_machine *machine, const Wp__CommandWatch *record)
{
    WP_ASSERT(record->silence_max_s > 0);
    struct watch *watch = watch_find(machine, record->user);
    if (!watch) {
        watch = calloc(1, sizeof *watch);
        if (!watch) {
            return WP_E_NOMEM;
        }
        (void)snprintf(watch->user, sizeof watch->user, "%s", record->user);
        if (wp_names_insert(&machine->watches, watch, wp_names_hash(watch_key(watch)))) {
            free(watch);
            return WP_E_NOMEM;
        }
    }
    watch->silence_max_s = record->silence_max_s;
    watch->heard_ms = record->heard_ms;
    return WP_OK;
}

[[nodiscard]] static int watch_put(
    struct wp_machine *machine, const char *user, uint32_t silence_max_s, uint64_t heard_ms)
{
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_WATCH, wp_text_slice(user));
    if (silence_max_s == 0) {
        struct watch *watch = watch_find(machine, user);
        if (watch) {
            wp_names_remove(&machine->watches, watch, wp_names_hash(watch_key(watch)));
            wp_state_delete(machine->batch, wp_key_slice(&key));
            free(watch);
        }
        return WP_OK;
    }
    Wp__CommandWatch record = WP__COMMAND_WATCH__INIT;
    record.user = wp_lend_text(user);
    record.silence_max_s = silence_max_s;
    record.heard_ms = heard_ms;
    int error = wp_machine_put_packed(machine, &key, &record.base);
    return error ? error : watch_keep(machine, &record);
}

[[nodiscard]] static int apply_watch(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandWatch *command = message;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    result->error = !mailbox || mailbox->deactivated_ms         ? WP_E_NOT_FOUND
                    : mailbox->kind != WP_USER_INTEGRATION      ? WP_E_DENIED
                    : command->silence_max_s > WP_SILENCE_S_MAX ? WP_E_INVALID
                                                                : WP_OK;
    uint32_t before_s = wp_machine_silence_max_s(machine, command->user);
    uint32_t after_s = command->heard ? before_s : command->silence_max_s;
    /* A script that sets the same limit again must not end an alarm. */
    if (result->error || (!command->heard && after_s == before_s)) {
        return WP_OK;
    }
    int error = watch_put(machine, command->user, after_s, machine->time_ms);
    /* Gateways learn the limit when its devices attach. */
    return error || command->heard ? error
                                   : wp_machine_emit(machine, WP_EVENT_MAILBOX_CHANGED, mailbox->number, 0);
}

const struct wp_command_kind wp_command_watch = {
    &wp__command_watch__descriptor, apply_watch, 3, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

uint32_t wp_machine_silence_max_s(const struct wp_machine *machine, const char *user)
{
    const struct watch *watch = watch_find(machine, user);
    return watch_holds(machine, watch) ? watch->silence_max_s : 0;
}

/* It may have been heard for one interval after the last report. */
static bool is_silent(const struct wp_machine *machine, const struct watch *watch, uint64_t now_ms)
{
    return now_ms > watch->heard_ms + (uint64_t)watch->silence_max_s * 1000 +
                        wp_heard_interval_ms(watch->silence_max_s) &&
           watch_holds(machine, watch);
}

uint32_t wp_machine_silent(const struct wp_machine *machine, uint64_t now_ms, char *ret_users, size_t size)
{
    WP_ASSERT(size > 0);
    uint32_t silent = 0;
    for (uint32_t i = 0; i < machine->watches.capacity; i++) {
        const struct watch *watch = machine->watches.slots[i].object;
        silent += watch && is_silent(machine, watch, now_ms);
    }
    uint32_t count = 0;
    void **sorted = silent > 0 ? wp_names_sorted(&machine->watches, &count) : NULL;
    size_t used = 0;
    ret_users[0] = '\0';
    for (uint32_t i = 0; i < count; i++) {
        const struct watch *watch = sorted[i];
        if (is_silent(machine, watch, now_ms) && used + 2 + strlen(watch->user) < size) {
            used += (size_t)snprintf(ret_users + used, size - used, "%s%s", used ? ", " : "", watch->user);
        }
    }
    free((void *)sorted);
    return silent;
}

[[nodiscard]] static int load_watch(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__CommandWatch *record = value;
    struct wp_slice user;
    bool valid = wp_key_parse_name(key, &user) == WP_OK && wp_address_valid(record->user) &&
                 wp_slice_equal(user, wp_text_slice(record->user)) && record->silence_max_s > 0;
    return valid ? watch_keep(machine, record) : WP_E_CORRUPT;
}

/* A sum, because the order of the table is not replicated. */
static void hash_watches(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < machine->watches.capacity; i++) {
        const struct watch *watch = machine->watches.slots[i].object;
        if (watch) {
            const uint64_t row[] = {watch->heard_ms, watch->silence_max_s};
            sum += XXH3_64bits_withSeed(row, sizeof row, wp_names_hash(watch_key(watch)));
        }
    }
    if (machine->watches.count > 0) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_watch_records = {
    WP_KEY_WATCH, 3, &wp__command_watch__descriptor, load_watch, .hash = hash_watches};
