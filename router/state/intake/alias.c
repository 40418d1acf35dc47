/* The command ALIASES, and what a name stands for.
 *
 * An alias lives on the shard of its canonical form, as does the user, team or role of that name, so one
 * shard answers for all of them. An alias's target usually lives elsewhere, and is looked at when it is used.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"
#include "router/state/mailbox/reroute.h"

static_assert(WP_ALIAS_SIZE_MAX + 5 <= WP_KEY_SIZE_MAX, "an alias fits into a key");

/* Only the store has the spelling that the operator chose. */
struct alias {
    uint64_t named_ms;
    char text[]; /* The canonical form and then the target, each with its terminator. */
};

static struct wp_slice alias_key(const void *alias)
{
    return wp_text_slice(((const struct alias *)alias)->text);
}

static const char *alias_target(const struct alias *alias)
{
    return alias->text + strlen(alias->text) + 1;
}

static struct alias *alias_find(const struct wp_machine *machine, const char *canonical)
{
    struct wp_slice key = wp_text_slice(canonical);
    return wp_names_find(&machine->aliases, key, wp_names_hash(key));
}

void wp_aliases_init(struct wp_machine *machine)
{
    wp_names_init(&machine->aliases, alias_key);
}

void wp_aliases_fini(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->aliases.capacity; i++) {
        free(machine->aliases.slots[i].object);
    }
    wp_names_fini(&machine->aliases);
}

[[nodiscard]] static int alias_keep(
    struct wp_machine *machine, const char *canonical, const Wp__Alias *record)
{
    size_t key_size = strlen(canonical) + 1;
    size_t target_size = strlen(record->target) + 1;
    struct alias *alias = malloc(sizeof *alias + key_size + target_size);
    if (!alias) {
        return WP_E_NOMEM;
    }
    alias->named_ms = record->named_ms;
    memcpy(alias->text, canonical, key_size);
    memcpy(alias->text + key_size, record->target, target_size);
    int error = wp_names_insert(&machine->aliases, alias, wp_names_hash(alias_key(alias)));
    if (error) {
        free(alias);
    }
    return error;
}

static bool change_read(const Wp__Alias *change, char ret_canonical[WP_ALIAS_SIZE])
{
    return !wp_alias_problem(change->alias) &&
           (!change->target[0] || wp_address_well_formed(change->target)) &&
           wp_alias_canonical(wp_text_slice(change->alias), ret_canonical);
}

[[nodiscard]] static int change_make(struct wp_machine *machine, const Wp__Alias *change)
{
    char canonical[WP_ALIAS_SIZE];
    bool valid = change_read(change, canonical);
    WP_ASSERT(valid);
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_ALIAS, wp_text_slice(canonical));
    struct alias *old = alias_find(machine, canonical);
    if (old) {
        wp_names_remove(&machine->aliases, old, wp_names_hash(alias_key(old)));
        free(old);
    }
    if (strcmp(canonical, WP_ALIAS_FALLBACK) == 0) {
        WP_TRY(wp_fallback_changed(machine, change->target, machine->time_ms));
    }
    if (!change->target[0]) {
        wp_state_delete(machine->batch, wp_key_slice(&key));
        return WP_OK;
    }
    Wp__Alias record = WP__ALIAS__INIT;
    record.alias = change->alias;
    record.target = change->target;
    record.named_ms = machine->time_ms;
    int error = wp_machine_put_packed(machine, &key, &record.base);
    return error ? error : alias_keep(machine, canonical, &record);
}

int wp_aliases_fallback_announce(struct wp_machine *machine)
{
    const struct alias *alias = alias_find(machine, WP_ALIAS_FALLBACK);
    if (!alias) {
        return WP_OK;
    }
    return wp_fallback_changed(machine, alias_target(alias), alias->named_ms);
}

/* WP_E_NOT_FOUND: all that it asks for is to remove aliases that do not exist. */
[[nodiscard]] static int changes_check(const struct wp_machine *machine, const Wp__CommandAliases *command)
{
    size_t count = machine->aliases.count;
    bool changes = false;
    for (size_t i = 0; i < command->n_changes; i++) {
        char canonical[WP_ALIAS_SIZE];
        if (!change_read(command->changes[i], canonical)) {
            return WP_E_INVALID;
        }
        bool exists = alias_find(machine, canonical) != NULL;
        count += !exists && command->changes[i]->target[0];
        changes = changes || exists || command->changes[i]->target[0];
    }
    return count > WP_ALIASES_MAX ? WP_E_FULL : changes ? WP_OK : WP_E_NOT_FOUND;
}

[[nodiscard]] static int apply_aliases(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAliases *command = message;
    int error = WP_OK;
    result->error = changes_check(machine, command);
    for (size_t i = 0; i < command->n_changes && !result->error && !error; i++) {
        error = change_make(machine, command->changes[i]);
    }
    return error;
}

const struct wp_command_kind wp_command_aliases = {
    &wp__command_aliases__descriptor, apply_aliases, 3, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

/* Each of these returns false if there is no such name of its kind, and otherwise judges it in *target. */
typedef bool target_fn(
    const struct wp_machine *machine, const char *sender, const char *name, Wp__Target *target);

static bool user_judge(
    const struct wp_machine *machine, const char *sender, const char *name, Wp__Target *target)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(name));
    if (!mailbox || strcmp(name, sender) == 0) {
        return false;
    }
    if (target->named_ms && target->named_ms < mailbox->reused_ms && !WP_BUG_IS(ALIAS_FOLLOWS_REUSED_NAME)) {
        target->obstacle = WP_E_REASSIGNED;
    } else if (mailbox->deactivated_ms || mailbox->left_ms) {
        target->obstacle = WP_E_UNKNOWN_RECIPIENT;
        target->last_resort = mailbox->deactivated_ms != 0; /* The other would only be queued. */
    } else if (wp_mailbox_sender_check(mailbox, wp_text_slice(sender))) {
        target->obstacle = WP_E_DENIED;
    } else if (!wp_mailbox_takes_messages(machine, mailbox)) {
        target->obstacle = WP_E_NO_DEVICE;
        target->last_resort = true;
    } else if (wp_mailbox_unreachable(mailbox)) {
        target->obstacle = WP_E_LOCKED;
        target->last_resort = true;
    }
    return true;
}

static bool team_judge(
    const struct wp_machine *machine, const char *sender, const char *name, Wp__Target *target)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    if (!team) {
        return false;
    }
    target->recipients = team->member_count - wp_team_has(machine, team, wp_text_slice(sender));
    if (!wp_team_admits(machine, team, wp_text_slice(sender))) {
        target->obstacle = WP_E_DENIED;
    } else if (target->recipients == 0 || (team->had_person && team->person_count == 0)) {
        target->obstacle = WP_E_VACANT;
        target->last_resort = true;
    }
    return true;
}

/* A vacant role that has steps goes on to those. */
static bool role_judge(
    const struct wp_machine *machine, const char *sender, const char *name, Wp__Target *target)
{
    (void)sender;
    const struct wp_rota *rota = wp_machine_role(machine, name);
    if (rota && !rota->role->holder && rota->role->n_steps == 0) {
        target->obstacle = WP_E_VACANT;
        target->last_resort = true;
    }
    return rota != NULL;
}

int wp_machine_target(const struct wp_machine *machine, const char *sender, const Wp__TargetAsk *ask,
    struct wp_arena *arena, Wp__Target *ret_target)
{
    static target_fn *const judges[WP_ADDRESS_NONE] = {
        [WP_ADDRESS_USER] = user_judge, [WP_ADDRESS_TEAM] = team_judge, [WP_ADDRESS_ROLE] = role_judge};
    struct wp_address named = wp_address_parse_chat(ask->name);
    const struct alias *alias = named.kind == WP_ADDRESS_NONE ? alias_find(machine, named.name) : NULL;
    wp__target__init(ret_target);
    if (alias) {
        ret_target->alias = true;
        ret_target->address = wp_lend_text(alias_target(alias));
        ret_target->named_ms = alias->named_ms;
        return WP_OK;
    }
    char *address = wp_arena_alloc(arena, WP_ADDRESS_SIZE);
    if (!address) {
        return WP_E_NOMEM;
    }
    /* Of several kinds with this name, the first that can be reached counts, or else the first. */
    for (enum wp_address_kind kind = 0; kind < WP_ADDRESS_NONE; kind++) {
        Wp__Target target = WP__TARGET__INIT;
        target.named_ms = ask->named_ms;
        target.recipients = 1;
        if ((named.kind == WP_ADDRESS_NONE || named.kind == kind) &&
            judges[kind](machine, sender, named.name, &target) &&
            (!ret_target->address[0] || (ret_target->obstacle && !target.obstacle))) {
            wp_address_format(kind, named.name, address);
            *ret_target = target;
            ret_target->address = address;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int load_alias(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__Alias *record = value;
    char canonical[WP_ALIAS_SIZE];
    if (!change_read(record, canonical) || !record->target[0]) {
        return WP_E_CORRUPT;
    }
    struct wp_key expected;
    wp_key_name(&expected, machine->shard, WP_KEY_ALIAS, wp_text_slice(canonical));
    return wp_slice_equal(key, wp_key_slice(&expected)) ? alias_keep(machine, canonical, record)
                                                        : WP_E_CORRUPT;
}

/* A sum, because the order of the table is not replicated. */
static void hash_aliases(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < machine->aliases.capacity; i++) {
        const struct alias *alias = machine->aliases.slots[i].object;
        if (alias) {
            sum += XXH3_64bits_withSeed(
                alias->text, strlen(alias->text) + 1 + strlen(alias_target(alias)), alias->named_ms);
        }
    }
    if (machine->aliases.count > 0) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_alias_records = {
    WP_KEY_ALIAS, 3, &wp__alias__descriptor, load_alias, .hash = hash_aliases};
