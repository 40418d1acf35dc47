/* The questions that a gateway asks about the pages of integrations (router/state/intake/README.md). All but
 * "target", "previous" and "refused" go to the asker's own shard.
 *
 * The ledger hears of a page to a user shortly after its PUBACK. The leader therefore remembers recent
 * lookups, and holds a second one for the same digest for up to a second. If the report takes longer and the
 * alias has changed, both targets get the page. Claiming every page would close that window at the cost of a
 * second commit. */
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/try.h"
#include "router/reactor/messages/ask.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/intake/intake.h"
#include "router/state/paging/paging.h"

/* No log checks these answers, and a deposed leader could name a former recipient or miss a page. */
[[nodiscard]] static int reading_check(const struct shard *shard)
{
    return wp_shard_confirmed(shard, wp_clock_boot_ms()) ? WP_OK : WP_E_UNAVAILABLE;
}

[[nodiscard]] static int sender_check(const struct shard *shard, const struct asker *asker)
{
    return asker->own && !asker->view.sign_key ? reading_check(shard) : WP_E_DENIED;
}

[[nodiscard]] static int page_check(
    const struct shard *shard, const struct asker *asker, const Wp__LedgerEntry *page)
{
    return page->id.len == WP_UUID_SIZE ? sender_check(shard, asker) : WP_E_INVALID;
}

[[nodiscard]] static int ask_target(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    Wp__Target target;
    int error = reading_check(shard);
    error = error ? error
                  : wp_machine_target(shard->machine, asker->user, (const Wp__TargetAsk *)question,
                        &shard->reactor->frame_arena, &target);
    if (error) {
        return error;
    }
    /* A unit may have the name of a sending system. The submit would be refused, so the page has to go on. */
    if (shard->reactor->plain_refused && !target.alias && !target.obstacle &&
        wp_machine_is_integration(shard->machine, target.address)) {
        target.obstacle = WP_E_PLAIN_REFUSED;
    }
    return wp_ask_pack(&target.base, out);
}

[[nodiscard]] static int earlier_pack(
    struct shard *shard, const char *sender, const uint8_t *id, struct wp_buffer *out)
{
    Wp__Lookup lookup = WP__LOOKUP__INIT;
    int error = wp_ledger_earlier(shard->machine, sender, id, wp_reactor_time(shard->reactor),
        &shard->reactor->frame_arena, &lookup.earlier);
    return error || !lookup.earlier ? error : wp_ask_pack(&lookup.base, out);
}

[[nodiscard]] static int ask_lookup(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    const Wp__LedgerEntry *page = (const Wp__LedgerEntry *)question;
    int error = page_check(shard, asker, page);
    if (error || !page->repeat_key) {
        return error;
    }
    error = earlier_pack(shard, asker->user, page->id.data, out);
    bool in_doubt =
        !error && out->size == 0 && wp_ledger_in_doubt(shard->machine, page->id.data, wp_clock_boot_ms());
    return in_doubt ? WP_E_UNAVAILABLE : error; /* The gateway asks again. */
}

[[nodiscard]] static int ask_cancelled(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    const Wp__AlertAsk *ask = (const Wp__AlertAsk *)question;
    int error = ask->key.len == WP_ALERT_SIZE ? sender_check(shard, asker) : WP_E_INVALID;
    const uint8_t *cancel = error ? NULL : wp_alert_last_cancel(shard->machine, asker->user, ask->key.data);
    if (!cancel) {
        return error;
    }
    Wp__AlertAsk last = WP__ALERT_ASK__INIT;
    last.cancel = wp_lend_bytes(cancel, WP_UUID_SIZE);
    return wp_ask_pack(&last.base, out);
}

[[nodiscard]] static int ask_previous(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    struct wp_previous previous;
    WP_TRY(reading_check(shard));
    WP_TRY(wp_machine_previous(shard->machine, asker->user, (const Wp__PreviousAsk *)question,
        wp_reactor_time(shard->reactor), &previous));
    return wp_ask_pack(&previous.answer.base, out);
}

[[nodiscard]] static int claim_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    struct wp_arena arena;
    Wp__Lookup lookup = WP__LOOKUP__INIT;
    wp_arena_init(&arena, (size_t)WP_FRAME_SIZE_MAX);
    int error = wp_ledger_earlier(
        shard->machine, wait->user, wait->page.id, shard->reactor->leader_ms, &arena, &lookup.earlier);
    error = error ? error : wp_ask_pack(&lookup.base, out);
    wp_arena_fini(&arena);
    return error;
}

[[nodiscard]] static int ask_claim(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__LedgerEntry page = *(const Wp__LedgerEntry *)question;
    int error = page_check(shard, asker, &page);
    if (error) {
        return error;
    }
    Wp__CommandLedgerClaim command = WP__COMMAND_LEDGER_CLAIM__INIT;
    WP_ASSERT(strlen(asker->user) < sizeof wait->user);
    page.sender = memcpy(wait->user, asker->user, strlen(asker->user) + 1);
    command.entry = &page;
    memcpy(wait->page.id, page.id.data, WP_UUID_SIZE);
    wait->answer = claim_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_LEDGER_CLAIM, &command.base, wait);
}

[[nodiscard]] static int ask_state(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    const Wp__LedgerEntry *page = (const Wp__LedgerEntry *)question;
    Wp__LedgerEntry *entry = NULL;
    int error = page_check(shard, asker, page);
    error = error ? error
                  : wp_ledger_state(shard->machine, asker->user, page->id.data,
                        wp_reactor_time(shard->reactor), &shard->reactor->frame_arena, &entry);
    return error ? error : wp_ask_pack(&entry->base, out);
}

[[nodiscard]] static int changes_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    struct wp_arena arena;
    Wp__Changes changes;
    wp_arena_init(&arena, (size_t)WP_FRAME_SIZE_MAX);
    int error = wp_ledger_changes(shard->machine, wait->user, wait->changes.count, wait->changes.hold_s,
        wp_clock_boot_ms(), &arena, &changes);
    error = error ? error : wp_ask_pack(&changes.base, out);
    wp_arena_fini(&arena);
    return error;
}

[[nodiscard]] static int ask_changes(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__ChangesAsk *ask = (const Wp__ChangesAsk *)question;
    bool valid = ask->n_confirm <= WP_CHANGES_MAX && ask->count <= WP_CHANGES_MAX &&
                 ask->hold_s <= WP_CHANGES_HOLD_S_MAX;
    int error = valid ? sender_check(shard, asker) : WP_E_INVALID;
    if (error) {
        return error;
    }
    Wp__CommandLedgerConfirm command = WP__COMMAND_LEDGER_CONFIRM__INIT;
    WP_ASSERT(strlen(asker->user) < sizeof wait->user);
    command.user = memcpy(wait->user, asker->user, strlen(asker->user) + 1);
    command.sequences = ask->confirm;
    command.n_sequences = ask->n_confirm;
    wait->changes.count = ask->count;
    wait->changes.hold_s = ask->hold_s;
    wait->answer = changes_answer;
    *waits = ask->n_confirm > 0;
    return *waits ? wp_ask_propose(shard, WP_COMMAND_LEDGER_CONFIRM, &command.base, wait)
                  : changes_answer(shard, wait, NULL, out);
}

[[nodiscard]] static int ask_heard(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)question, (void)out;
    if (!asker->own) {
        return WP_E_DENIED;
    }
    Wp__CommandWatch command = WP__COMMAND_WATCH__INIT;
    command.user = wp_lend_text(asker->user);
    command.heard = true;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_WATCH, &command.base, wait);
}

[[nodiscard]] static int ask_read(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__ReadAsk pages = *(const Wp__ReadAsk *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    command.user = wp_lend_text(asker->user);
    command.pages = &pages;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_READ, &command.base, wait);
}

[[nodiscard]] static int ask_refused(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    const Wp__RefusedAsk *ask = (const Wp__RefusedAsk *)question;
    if (ask->count == 0 || wp_machine_was_integration(shard->machine, ask->recipient)) {
        return WP_OK; /* No person has missed them. */
    }
    Wp__CommandRefusals command = WP__COMMAND_REFUSALS__INIT;
    command.user = wp_lend_text(asker->user);
    command.count = ask->count;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_REFUSALS, &command.base, wait);
}

const struct ask_method wp_intake_methods[] = {
    {"target", &wp__target_ask__descriptor, ask_target},
    {"lookup", &wp__ledger_entry__descriptor, ask_lookup},
    {"cancelled", &wp__alert_ask__descriptor, ask_cancelled},
    {"previous", &wp__previous_ask__descriptor, ask_previous},
    {"claim", &wp__ledger_entry__descriptor, ask_claim},
    {"state", &wp__ledger_entry__descriptor, ask_state},
    {"changes", &wp__changes_ask__descriptor, ask_changes},
    {"heard", &wp__command_watch__descriptor, ask_heard},
    {"read", &wp__read_ask__descriptor, ask_read},
    {WP_METHOD_REFUSED, &wp__refused_ask__descriptor, ask_refused},
    {0},
};
