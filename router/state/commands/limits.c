/* Limits are state of the shard: what an entry is decided by stands in the log before it, so that the files
 * of the routers cannot make replicas differ. LIMITS brings them; until the first one, those given at create
 * hold. */
#include "router/state/machine_inner.h"
#include "router/state/directory/roles.h"

#include "base/error.h"

static void limits_take(struct wp_machine *machine, const Wp__CommandLimits *command)
{
    struct wp_machine_limits *limits = &machine->limits;
    machine->limits_known = true;
    machine->limits_version = command->version;
#define COPY(field) limits->field = command->field;
#define COPY_TEXT(field) strcpy(limits->field, command->field); /* a valid address */
    WP_POLICY_SHARD_FIELDS(COPY, COPY_TEXT)
}

static bool number_valid(uint64_t value)
{
    return value <= WP_POLICY_VALUE_MAX;
}

static bool limits_valid(const Wp__CommandLimits *command)
{
    bool valid = true;
#define CHECK(field) valid &= number_valid(command->field);
#define CHECK_TEXT(field) valid &= !command->field[0] || wp_address_well_formed(command->field);
    WP_POLICY_SHARD_FIELDS(CHECK, CHECK_TEXT)
    return valid && command->history_hours * UINT64_C(3600000) < WP_RECEIPT_LIFE_MS &&
           command->seen_ids_max >= 1 && command->seen_ids_max <= WP_SEEN_IDS_MAX;
}

static int apply_limits(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandLimits *command = message;
    if (machine->limits_known && command->version <= machine->limits_version) {
        result->error = WP_E_UNAVAILABLE; /* of a leader that has an older roster than the one before it */
        return WP_OK;
    }
    bool valid = limits_valid(command);
#define CHECK_KNOWN(field) valid = valid && wp_machine_address_known(machine, command->field);
    WP_POLICY_SHARD_FIELDS(WP_POLICY_SKIP, CHECK_KNOWN)
    if (!valid) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    limits_take(machine, command);
    struct wp_key key;
    wp_key_tag(&key, machine->shard, WP_KEY_LIMITS);
    int error = wp_seen_resize(machine->seen, command->seen_ids_max);
    if (error || WP_BUG == 46) { /* 46: limits are not persisted */
        return error;
    }
    return wp_machine_put_packed(machine, &key, &command->base);
}

const struct wp_command_kind wp_command_limits = {&wp__command_limits__descriptor, apply_limits, 1, 0};

static int load_limits(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    (void)key;
    if (!limits_valid(value)) {
        return WP_E_CORRUPT;
    }
    limits_take(machine, value);
    return wp_seen_resize(machine->seen, machine->limits.seen_ids_max);
}

static void hash_limits(const struct wp_machine *machine, XXH3_state_t *state)
{
    const struct wp_machine_limits *limits = &machine->limits;
    wp_hash_u64(state, machine->limits_known);
    wp_hash_u64(state, machine->limits_version);
#define IN_FORCE (machine->level >= wp_policies[policy].level)
#define HASH(field) wp_hash_u64(state, IN_FORCE ? limits->field : 0);
#define HASH_TEXT(field) wp_hash_bytes(state, wp_text_slice(IN_FORCE ? limits->field : ""));
    WP_POLICY_TO_SHARDS(WP_POLICY_BLOCK, HASH, HASH, HASH_TEXT)
}

const struct wp_record_kind wp_limits_records = {
    WP_KEY_LIMITS, 1, &wp__command_limits__descriptor, load_limits, .hash = hash_limits};

bool wp_machine_limits_due(
    const struct wp_machine *machine, uint64_t version, const struct wp_machine_limits *limits)
{
    const struct wp_machine_limits *own = &machine->limits;
    if (machine->limits_known && version <= machine->limits_version) {
        return false;
    }
    bool differs = !machine->limits_known;
#define COMPARE(field) differs |= own->field != limits->field;
#define COMPARE_TEXT(field) differs |= strcmp(own->field, limits->field) != 0;
    WP_POLICY_SHARD_FIELDS(COMPARE, COMPARE_TEXT)
    return differs;
}
