/* The feature level of a shard. LEVEL records it in the shard's own log, so every replica changes its rules
 * at the same entry and older entries replay as they did. A rule of level N tests `machine->level >= N`. */
#include "base/bug.h"
#include "base/error.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"
#include "router/state/membership/staff.h"

[[nodiscard]] static int level_apply(struct wp_machine *machine, const Wp__CommandLevel *command)
{
    if (command->level > WP_FEATURE_LEVEL_MAX) {
        return WP_E_VERSION; /* This build does not know the rules of the entries that follow. */
    }
    machine->level = command->level;
    return WP_OK;
}

[[nodiscard]] static int apply_level(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandLevel *command = message;
    struct wp_key key;
    (void)result;
    if (command->level <= machine->level) {
        return WP_OK;
    }
    if (command->level >= 4) {
        machine->traces.dropped_ms = wp_traces_dropped_ms(machine);
    }
    bool surveys = machine->level < 3 && command->level >= 3;
    int error = level_apply(machine, command);
    error = error || !surveys ? error : wp_staff_survey(machine);
    error = error || machine->journal.began_ms ? error : wp_machine_journal_begin(machine, 0, 0);
    if (!error && machine->level >= 4) {
        error = wp_aliases_fallback_announce(machine);
    }
    if (error || WP_BUG_IS(LEVEL_NOT_STORED)) {
        return error;
    }
    wp_key_tag(&key, machine->shard, WP_KEY_LEVEL);
    return wp_machine_put_packed(machine, &key, &command->base);
}

const struct wp_command_kind wp_command_level = {&wp__command_level__descriptor, apply_level, 2, 0};

[[nodiscard]] static int load_level(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__CommandLevel *record = value;
    (void)key;
    return record->level <= WP_FEATURE_LEVEL_MIN ? WP_E_CORRUPT : level_apply(machine, record);
}

static void hash_level(const struct wp_machine *machine, XXH3_state_t *state)
{
    wp_hash_u64(state, machine->level);
}

const struct wp_record_kind wp_level_records = {
    WP_KEY_LEVEL, 2, &wp__command_level__descriptor, load_level, .hash = hash_level};

uint32_t wp_machine_level(const struct wp_machine *machine)
{
    return machine->level;
}
