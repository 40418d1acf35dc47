/* The audit chain of a shard: what was changed, by whom, in an order that cannot be altered unnoticed.
 *
 * 1. Records are numbered 1, 2, 3 ... without a gap; each holds the hash of the one before.
 * 2. At most WP_AUDIT_RECORDS_MAX are kept; what remains still proves itself, and its oldest one names the
 * hash of what left. */
#include "base/error.h"
#include "proto/audit.h"
#include "router/state/machine_inner.h"

static int head_put(struct wp_machine *machine)
{
    Wp__AuditHead record = WP__AUDIT_HEAD__INIT;
    record.first = machine->audit.first;
    record.last = machine->audit.last;
    record.hash = (ProtobufCBinaryData){sizeof machine->audit.hash, machine->audit.hash};
    struct wp_key key;
    wp_key_tag(&key, machine->shard, WP_KEY_AUDIT_HEAD);
    return wp_machine_put_packed(machine, &key, &record.base);
}

static void oldest_drop(struct wp_machine *machine)
{
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_AUDIT, machine->audit.first++);
    wp_state_delete(machine->batch, wp_key_slice(&key));
}

int wp_machine_audit(
    struct wp_machine *machine, const char *actor, const char *action, const char *object, int outcome_error)
{
    return wp_machine_audit_text(
        machine, actor, action, object, outcome_error ? wp_error_slug(outcome_error) : "ok");
}

int wp_machine_audit_text(struct wp_machine *machine, const char *actor, const char *action,
    const char *object, const char *outcome)
{
    struct wp_audit_view *chain = &machine->audit;
    uint8_t previous[WP_AUDIT_HASH_SIZE];
    memcpy(previous, chain->hash, sizeof previous);
    Wp__AuditRecord record = WP__AUDIT_RECORD__INIT;
    record.time_ms = machine->time_ms;
    /* protobuf-c has no const strings; packing only reads them. */
    record.actor = (char *)(uintptr_t)actor;
    record.action = (char *)(uintptr_t)action;
    record.object = (char *)(uintptr_t)object;
    record.outcome = (char *)(uintptr_t)outcome;
    record.previous = (ProtobufCBinaryData){sizeof previous, previous};
    uint8_t *packed = wp_arena_alloc(&machine->arena, wp__audit_record__get_packed_size(&record));
    if (!packed) {
        return WP_E_NOMEM;
    }
    size_t size = wp__audit_record__pack(&record, packed);
    chain->last++;
    wp_audit_hash(machine->shard, chain->last, wp_slice(packed, size), chain->hash);
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_AUDIT, chain->last);
    int error = wp_machine_put_packed(machine, &key, &record.base);
    if (chain->last - chain->first >= WP_AUDIT_RECORDS_MAX) {
        oldest_drop(machine);
    }
    return error ? error : head_put(machine);
}

static int apply_audit(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAudit *command = message;
    if (strlen(command->actor) > WP_AUDIT_TEXT_MAX || strlen(command->action) > WP_AUDIT_TEXT_MAX ||
        strlen(command->object) > WP_AUDIT_TEXT_MAX || strlen(command->outcome) > WP_AUDIT_TEXT_MAX) {
        result->error = WP_E_TOO_LARGE;
        return WP_OK;
    }
    return wp_machine_audit_text(machine, command->actor, command->action, command->object, command->outcome);
}

const struct wp_command_kind wp_command_audit = {
    &wp__command_audit__descriptor, apply_audit, 1, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

void wp_machine_audit_head(const struct wp_machine *machine, struct wp_audit_view *ret_view)
{
    *ret_view = machine->audit;
    ret_view->since_ms = machine->journal.began_ms;
}

static int load_audit_head(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__AuditHead *record = value;
    (void)key;
    if (record->hash.len != WP_AUDIT_HASH_SIZE || record->first < 1 || record->first > record->last) {
        return WP_E_CORRUPT;
    }
    machine->audit.first = record->first;
    machine->audit.last = record->last;
    memcpy(machine->audit.hash, record->hash.data, WP_AUDIT_HASH_SIZE);
    return WP_OK;
}

static void hash_audit(const struct wp_machine *machine, XXH3_state_t *state)
{
    wp_hash_u64(state, machine->audit.first);
    wp_hash_u64(state, machine->audit.last);
    wp_hash_bytes(state, wp_slice(machine->audit.hash, sizeof machine->audit.hash));
}

const struct wp_record_kind wp_audit_head_records = {
    WP_KEY_AUDIT_HEAD, 1, &wp__audit_head__descriptor, load_audit_head, .hash = hash_audit};
