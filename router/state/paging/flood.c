/* For each integration, how many of its pages have lately reached nobody.
 *
 * 1. A shard passes on a few of a sender's pages each minute, with their texts. It only counts the rest.
 *    A backlog, such as the waiting results of a leaver, is late or lost all at once without any fault of
 *    its sender. Its allowance is separate, and only keeps the fallback's mailbox from filling.
 * 2. The sender's shard adds up the counts. It reports the sum a moment after the first, and then at most
 * once a minute.
 * 3. The table is sorted by name, and has only the senders of the last minute or two.
 * 4. A time that lies ahead of the shard's counts as past, so that no correction of the clock delays a
 * notice.
 */
#include "router/state/paging/flood.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "router/state/store/outbox.h"

#define PASSED_MAX 10U
#define PASSED_BACKLOG_MAX 500U
#define WINDOW_MS 60000U
#define GATHER_MS 5000U

/* RecordFlood in memory. */
struct wp_flood {
    const char *sender; /* Interned. */
    uint64_t window_ms, merged_ms, notice_ms;
    uint32_t passed, merged, passed_backlog;
};

static bool has_passed(uint64_t since_ms, uint64_t wait_ms, uint64_t now_ms)
{
    return now_ms >= since_ms + wait_ms || now_ms + WINDOW_MS < since_ms;
}

/* The index at which the sender is, or would be. */
static uint32_t index_of(const struct wp_floods *floods, const char *sender)
{
    uint32_t low = 0, high = floods->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (strcmp(floods->items[middle].sender, sender) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct wp_flood *flood_find(const struct wp_floods *floods, const char *sender)
{
    uint32_t index = index_of(floods, sender);
    if (index == floods->count || strcmp(floods->items[index].sender, sender) != 0) {
        return NULL;
    }
    return &floods->items[index];
}

/* Finds or adds a sender. Returns NULL when out of memory. */
static struct wp_flood *flood_get(struct wp_machine *machine, const char *sender)
{
    struct wp_floods *floods = &machine->floods;
    struct wp_flood *flood = flood_find(floods, sender);
    if (flood) {
        return flood;
    }
    const char *name = wp_page_intern(&machine->intern, sender);
    if (!name || WP_ARRAY_RESERVE(floods->items, floods->count, floods->capacity, 4)) {
        return NULL;
    }
    uint32_t index = index_of(floods, sender);
    flood = &floods->items[index];
    memmove(flood + 1, flood, (floods->count++ - index) * sizeof *flood);
    *flood = (struct wp_flood){.sender = name};
    return flood;
}

[[nodiscard]] static int flood_save(struct wp_machine *machine, const struct wp_flood *flood)
{
    Wp__RecordFlood record = WP__RECORD_FLOOD__INIT;
    record.sender = wp_lend_text(flood->sender);
    record.window_ms = flood->window_ms;
    record.passed = flood->passed;
    record.passed_backlog = flood->passed_backlog;
    record.merged = flood->merged;
    record.merged_ms = flood->merged_ms;
    record.notice_ms = flood->notice_ms;
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_FLOOD, wp_text_slice(flood->sender));
    return wp_machine_put_packed(machine, &key, &record.base);
}

bool wp_flood_is_on(const struct wp_machine *machine, const char *sender, bool is_backlog)
{
    const struct wp_flood *flood = flood_find(&machine->floods, sender);
    if (!flood || has_passed(flood->window_ms, WINDOW_MS, machine->time_ms)) {
        return false;
    }
    if (is_backlog) {
        return flood->passed_backlog >= PASSED_BACKLOG_MAX;
    }
    return flood->passed >= PASSED_MAX;
}

int wp_flood_pass(struct wp_machine *machine, const char *sender, bool is_backlog)
{
    struct wp_flood *flood = flood_get(machine, sender);
    if (!flood) {
        return WP_E_NOMEM;
    }
    if (has_passed(flood->window_ms, WINDOW_MS, machine->time_ms)) {
        flood->window_ms = machine->time_ms;
        flood->passed = flood->passed_backlog = 0;
    }
    if (is_backlog) {
        flood->passed_backlog++;
    } else {
        flood->passed++;
    }
    return flood_save(machine, flood);
}

int wp_flood_add(struct wp_machine *machine, const char *sender, uint32_t count)
{
    if (machine->level < 4 || count == 0 || !wp_address_valid(sender)) {
        return WP_OK;
    }
    uint32_t shard = wp_machine_shard_of(machine, wp_text_slice(sender));
    if (shard != machine->shard) {
        Wp__RecordFlood record = WP__RECORD_FLOOD__INIT;
        record.sender = wp_lend_text(sender);
        record.merged = count;
        Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
        signal.flood = &record;
        return wp_machine_outbox_signal(machine, shard, WP_ITEM_SIGNAL_4, &signal.base);
    }
    struct wp_flood *flood = flood_get(machine, sender);
    if (!flood) {
        return WP_E_NOMEM;
    }
    if (flood->merged == 0) {
        flood->merged_ms = machine->time_ms;
    }
    flood->merged += MIN(count, UINT32_MAX - flood->merged);
    return flood_save(machine, flood);
}

static bool is_due(const struct wp_flood *flood, uint64_t now_ms)
{
    return flood->merged > 0 && has_passed(flood->merged_ms, GATHER_MS, now_ms) &&
           has_passed(flood->notice_ms, WINDOW_MS, now_ms);
}

static bool is_over(const struct wp_flood *flood, uint64_t now_ms)
{
    return flood->merged == 0 && has_passed(flood->window_ms, WINDOW_MS, now_ms) &&
           has_passed(flood->notice_ms, WINDOW_MS, now_ms);
}

bool wp_flood_due(const struct wp_machine *machine, uint64_t now_ms)
{
    for (uint32_t i = 0; i < machine->floods.count; i++) {
        if (is_due(&machine->floods.items[i], now_ms) || is_over(&machine->floods.items[i], now_ms)) {
            return true;
        }
    }
    return false;
}

int wp_flood_take(struct wp_machine *machine, const char **ret_sender, uint32_t *ret_count)
{
    struct wp_floods *floods = &machine->floods;
    for (uint32_t i = floods->count; i-- > 0;) {
        struct wp_flood *flood = &floods->items[i];
        if (is_due(flood, machine->time_ms)) {
            *ret_sender = flood->sender;
            *ret_count = flood->merged;
            flood->merged = 0;
            flood->notice_ms = machine->time_ms;
            return flood_save(machine, flood);
        }
        if (is_over(flood, machine->time_ms)) {
            struct wp_key key;
            wp_key_name(&key, machine->shard, WP_KEY_FLOOD, wp_text_slice(flood->sender));
            wp_state_delete(machine->batch, wp_key_slice(&key));
            memmove(flood, flood + 1, (--floods->count - i) * sizeof *flood);
        }
    }
    *ret_count = 0;
    return WP_OK;
}

[[nodiscard]] static int load_flood(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordFlood *record = value;
    struct wp_slice name;
    if (wp_key_parse_name(key, &name) || !wp_address_valid(record->sender) ||
        !wp_slice_equal(name, wp_text_slice(record->sender))) {
        return WP_E_CORRUPT;
    }
    struct wp_flood *flood = flood_get(machine, record->sender);
    if (!flood) {
        return WP_E_NOMEM;
    }
    *flood = (struct wp_flood){flood->sender, record->window_ms, record->merged_ms, record->notice_ms,
        record->passed, record->merged, record->passed_backlog};
    return WP_OK;
}

static void hash_floods(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (uint32_t i = 0; i < machine->floods.count; i++) {
        const struct wp_flood *flood = &machine->floods.items[i];
        const uint64_t row[] = {
            flood->window_ms, flood->merged_ms, flood->notice_ms, flood->passed, flood->merged};
        wp_hash_bytes(state, wp_text_slice(flood->sender));
        wp_hash_bytes(state, wp_slice(row, sizeof row));
        if (flood->passed_backlog > 0) { /* The hashes of released levels stay as they are. */
            wp_hash_bytes(state, wp_slice(&flood->passed_backlog, sizeof flood->passed_backlog));
        }
    }
}

const struct wp_record_kind wp_flood_records = {
    WP_KEY_FLOOD, 4, &wp__record_flood__descriptor, load_flood, .hash = hash_floods};
