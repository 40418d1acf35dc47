/* Each shard's copy of the fallback, which is the target of the alias "*".
 *
 * The alias lives on one shard, which signals every change to all others. A page's home can therefore choose
 * the fallback without asking. */
#include "router/state/paging/fallback.h"

#include <stdio.h>

#include "base/error.h"
#include "base/try.h"
#include "router/state/store/outbox.h"

static bool fallback_parse(struct wp_machine *machine, const Wp__Choice *fallback)
{
    if (fallback->address[0] && !wp_address_well_formed(fallback->address)) {
        return false;
    }
    snprintf(machine->fallback.address, sizeof machine->fallback.address, "%s", fallback->address);
    machine->fallback.named_ms = fallback->named_ms;
    return true;
}

int wp_fallback_store(struct wp_machine *machine, const Wp__Choice *fallback)
{
    if (!fallback_parse(machine, fallback)) {
        return WP_OK;
    }
    struct wp_key key;
    wp_key_tag(&key, machine->shard, WP_KEY_FALLBACK);
    return wp_machine_put_packed(machine, &key, &fallback->base);
}

int wp_fallback_changed(struct wp_machine *machine, const char *target, uint64_t named_ms)
{
    if (machine->level < 4) {
        return WP_OK;
    }
    Wp__Choice fallback = WP__CHOICE__INIT;
    fallback.address = wp_lend_text(target);
    fallback.named_ms = named_ms;
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
    signal.fallback = &fallback;
    for (uint32_t shard = 1; shard <= machine->limits.shard_count; shard++) {
        if (shard != machine->shard) {
            WP_TRY(wp_machine_outbox_signal_force(machine, shard, WP_ITEM_SIGNAL_4, &signal.base));
        }
    }
    return wp_fallback_store(machine, &fallback);
}

int wp_machine_fallback_agree(struct wp_machine *machine, const struct wp_machine *owner)
{
    if (machine->level < 4 || machine == owner) {
        return WP_OK;
    }
    Wp__Choice fallback = WP__CHOICE__INIT;
    fallback.address = wp_lend_text(owner->fallback.address);
    fallback.named_ms = owner->fallback.named_ms;
    return wp_fallback_store(machine, &fallback);
}

[[nodiscard]] static int load_fallback(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    (void)key;
    if (!fallback_parse(machine, value)) {
        return WP_E_CORRUPT;
    }
    return WP_OK;
}

static void hash_fallback(const struct wp_machine *machine, XXH3_state_t *state)
{
    if (machine->fallback.address[0]) {
        wp_hash_bytes(state, wp_text_slice(machine->fallback.address));
        wp_hash_u64(state, machine->fallback.named_ms);
    }
}

const struct wp_record_kind wp_fallback_records = {
    WP_KEY_FALLBACK, 4, &wp__choice__descriptor, load_fallback, .hash = hash_fallback};
