/* Invariants:
 *   1. A delivery is acknowledged in the transaction that stages it, and leaves the stage in the one that
 *      applies it.
 *   2. A new page never waits for the history. New chat does, so that it follows the old in its conversation.
 */
#include "client/core/receiving/replay.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "client/core/directory/group_sync.h"
#include "client/core/keys/mailbox_keys.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/recall/recall.h"
#include "client/core/recall/recall_outcome.h"
#include "client/core/receiving/inbox.h"
#include "client/core/receiving/replay_review.h"
#include "client/core/receiving/staged.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"

#define ASK_AGAIN_MS 100U
#define ROWS_PER_TURN 256U

static const char value_name[] = "replay_until";
static const char method[] = "history";

struct position {
    int64_t time_ms;
    int64_t key;
};

[[nodiscard]] static int until_save(struct wp_store *store, uint64_t until_ms)
{
    uint8_t value[8];
    wp_put_u64le(value, until_ms);
    return wp_store_value_save(store, value_name, wp_slice(value, sizeof value));
}

int wp_replay_prepare(struct wp_store *store, const struct wp_enrol_link *link, const Wp__Devices *devices)
{
    if (devices->secrets.len == 0) {
        return WP_OK;
    }
    WP_TRY(wp_mailbox_secrets_save(store, link, devices));
    return until_save(store, devices->enrolled_ms);
}

static struct wp_scan staged_scan(void)
{
    return (struct wp_scan){
        .table = WP_TABLE_EARLY, .by_group = true, .group = WP_STAGED_GROUP, .no_values = true};
}

static void round_schedule(struct wp_core *core)
{
    if (core->replay.apply_ms == 0) {
        core->replay.apply_ms = core->now_ms + WP_REPLAY_ROUND_MS;
    }
}

int wp_replay_load(struct wp_core *core)
{
    struct wp_slice value;
    wp_replay_free(core);
    int error = wp_store_value_read(core->store, value_name, &value);
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    core->replay.until_ms = value.size == 8 ? wp_get_u64le(value.data) : 0;
    struct wp_scan scan = staged_scan();
    struct wp_row row;
    if (wp_store_next(core->store, &scan, &row) == WP_OK) {
        round_schedule(core);
    }
    return WP_OK;
}

void wp_replay_free(struct wp_core *core)
{
    wp_buffer_free(&core->replay.round);
    wp_buffer_free(&core->replay.chains);
    core->replay = (struct wp_replay){0};
}

static void delivery_apply(struct wp_core *core, const struct wp_connection_event *event)
{
    if (event->kind == WP_CONNECTION_MESSAGE) {
        wp_inbox_take(core, &event->message);
    } else if (!wp_groups_notice(core, &event->receipt) && !wp_recall_notice(core, &event->receipt)) {
        wp_receipt_take(core, &event->receipt);
    }
}

void wp_delivery_take(struct wp_core *core, const struct wp_connection_event *event)
{
    bool is_message = event->kind == WP_CONNECTION_MESSAGE;
    uint64_t time_ms = is_message ? event->message.accepted_ms : event->receipt.time_ms;
    bool is_routine = is_message && event->message.lane == WP__LANE__ROUTINE;
    if (core->replay.until_ms == 0 || (time_ms >= core->replay.until_ms && !is_routine)) {
        delivery_apply(core, event);
        return;
    }
    wp_staged_save(core, event, time_ms);
    wp_effect_acknowledge(core, is_message ? event->message.packet_id : event->receipt.packet_id);
    round_schedule(core);
}

bool wp_replay_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    if (strcmp(question->method, method) != 0) {
        return false;
    }
    if (event->error) { /* It is repeated when it is overdue. */
        return true;
    }
    const Wp__HistoryState *state = wp_decoded(core, &wp__history_state__descriptor, event->answer.payload);
    core->replay.is_delivered = state && !state->is_replaying;
    core->replay.ask_ms = core->now_ms + ASK_AGAIN_MS;
    wp_question_close(core, question);
    return true;
}

static int position_compare(const void *first, const void *second)
{
    const struct position *a = first, *b = second;
    if (a->time_ms != b->time_ms) {
        return a->time_ms > b->time_ms ? -1 : 1;
    }
    return (a->key < b->key) - (a->key > b->key);
}

static void round_begin(struct wp_core *core)
{
    struct wp_buffer *round = &core->replay.round;
    struct wp_scan scan = staged_scan();
    struct wp_row row;
    int error;
    WP_ASSERT(round->size == 0);
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        const struct position position = {row.state, row.key};
        wp_core_fail(core, wp_buffer_append(round, &position, sizeof position));
    }
    if (error != WP_E_NOT_FOUND) {
        wp_core_fail(core, error);
    }
    if (round->size > 0) {
        qsort(round->data, round->size / sizeof(struct position), sizeof(struct position), position_compare);
    }
    core->replay.apply_ms = 0;
}

static void oldest_apply(struct wp_core *core)
{
    struct wp_replay *replay = &core->replay;
    struct wp_connection_event event;
    struct position position;
    replay->round.size -= sizeof position;
    memcpy(&position, replay->round.data + replay->round.size, sizeof position);
    wp_arena_reset(&core->arena);
    if (!wp_staged_take(core, position.key, &event)) {
        return;
    }
    replay->now_ms = core->now_ms;
    core->is_replaying = (uint64_t)position.time_ms < replay->until_ms;
    if (core->is_replaying && position.time_ms > 0) {
        core->now_ms = (uint64_t)position.time_ms;
    }
    delivery_apply(core, &event);
    wp_outcomes_take(core);
    wp_recall_turn(core);
    core->is_replaying = false;
    core->now_ms = replay->now_ms;
}

static bool round_is_due(const struct wp_core *core)
{
    const struct wp_replay *replay = &core->replay;
    return replay->apply_ms != 0 && (replay->is_delivered || core->now_ms >= replay->apply_ms);
}

static bool can_ask(const struct wp_core *core)
{
    return core->up && !core->replay.is_delivered && !wp_question_open(core, method, "");
}

void wp_replay_turn(struct wp_core *core)
{
    struct wp_replay *replay = &core->replay;
    if (replay->until_ms == 0) {
        return;
    }
    WP_ASSERT(core->outcome_count == 0 || core->failed);
    if (can_ask(core) && core->now_ms >= replay->ask_ms) {
        Wp__HistoryAsk ask = WP__HISTORY_ASK__INIT;
        replay->ask_ms = core->now_ms + ASK_AGAIN_MS;
        (void)wp_question_ask(core, method, "", NULL, &ask.base);
    }
    if (replay->round.size == 0 && round_is_due(core)) {
        round_begin(core);
    }
    bool was_applying = replay->round.size > 0;
    for (unsigned i = 0; i < ROWS_PER_TURN && replay->round.size > 0 && !core->failed; i++) {
        oldest_apply(core);
    }
    if (replay->round.size > 0 || core->failed) {
        return;
    }
    if (was_applying) {
        wp_replay_finished_mark(core);
    }
    if (replay->is_delivered && replay->apply_ms == 0) {
        wp_replay_orphans_remove(core);
        wp_core_fail(core, until_save(core->store, 0));
        wp_replay_free(core);
    } else if (was_applying) {
        replay->rounds++;
    }
    if (was_applying) {
        wp_stat_tick(core); /* What is still open rings now. */
    }
}

uint64_t wp_replay_due_ms(const struct wp_core *core)
{
    const struct wp_replay *replay = &core->replay;
    if (replay->until_ms == 0) {
        return 0;
    }
    if (replay->round.size > 0 || replay->is_delivered) {
        return core->now_ms;
    }
    if (can_ask(core)) {
        return replay->ask_ms > core->now_ms ? replay->ask_ms : core->now_ms;
    }
    return replay->apply_ms;
}
