/* Invariants:
 *   1. Effects run after the commit of their turn, or not at all.
 *   2. After a failed turn, what is held in memory is loaded from the store again. */
#include "client/core/dispatcher.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "client/core/directory/directory.h"
#include "client/core/directory/group_sync.h"
#include "client/core/history/messages.h"
#include "client/core/history/page_upgrade.h"
#include "client/core/history/retention.h"
#include "client/core/history/salvage.h"
#include "client/core/keys/mailbox_keys.h"
#include "client/core/keys/prekeys.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/channel.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/wanted.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/recall/recall.h"
#include "client/core/receiving/answers.h"
#include "client/core/receiving/direct.h"
#include "client/core/receiving/epoch.h"
#include "client/core/receiving/replay.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/sending/act_pump.h"
#include "client/core/sending/outbox_pump.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "proto/plan.h"

#define ARENA_SIZE (12u << 20)
#define TIDY_MS (10ull * 60 * 1000)
#define PLANS_MAX 2048u
#define EFFECTS_KEPT 1024u

/* Runs an effect. If the connection refuses it, its module is told, and tries again later. */
static void effect_run(struct wp_core *core, struct wp_core_effect *effect)
{
    int error = wp_effect_run(core, effect);
    if (error && effect->kind == WP_CORE_EFFECT_PUBLISH) {
        struct wp_connection_event event = {.kind = WP_CONNECTION_PUBLISHED, .code = 0x83, .error = error};
        event.user = effect->publish.user;
        memcpy(event.id, effect->id, WP_UUID_SIZE);
        wp_outbox_published(core, &event);
    } else if (error) {
        WP_ASSERT(effect->kind == WP_CORE_EFFECT_ASK);
        wp_question_refused(core, effect->number);
    }
}

/* Opens the periodic RPCs that are due, then sends every open RPC that is due. */
static void questions_turn(struct wp_core *core)
{
    if (!core->up || core->failed) {
        return;
    }
    if (core->now_ms >= core->prekeys_due_ms || core->one_time_used >= WP_ONE_TIME_LOW) {
        wp_arena_reset(&core->arena);
        (void)wp_prekeys_tell(core, 0);
    }
    if (core->now_ms >= core->own_due_ms && wp_question_devices(core, core->identity.user, NULL) == WP_OK) {
        core->own_due_ms = core->now_ms + WP_OWN_DEVICES_MS;
    }
    wp_questions_send(core);
}

int wp_core_turn(struct wp_core *core)
{
    wp_outcomes_take(core);
    wp_replay_turn(core);
    wp_recall_turn(core);
    wp_stat_turn(core);
    wp_groups_turn(core);
    wp_restore_check_turn(core);
    wp_wanted_turn(core);
    questions_turn(core);
    wp_outbox_pump(core);
    wp_acts_pump(core);
    if (core->up && !core->failed) {
        wp_questions_send(core); /* Those that a letter waits for. */
    }
    wp_direct_turn(core);
    wp_recall_turn(core); /* Those two can change recalled messages as well. */
    wp_directory_turn(core);
    int error = core->failed ? core->failed : wp_store_commit(core->store);
    /* What a refused publish changes is committed with the next turn. */
    struct wp_core_effect *effects = core->effects;
    size_t count = core->effect_count, capacity = core->effect_capacity;
    core->effects = NULL;
    core->effect_count = core->effect_capacity = 0;
    if (error) {
        wp_log(WP_LOG_ERROR, "store_failed", "reason=%s", wp_error_slug(error));
        wp_store_rollback(core->store);
        core->failed = 0;
        memset(core->mended, 0, sizeof core->mended); /* Requests for new sessions were rolled back too. */
        core->channel.ends_ms = 0;                    /* Otherwise its writes could fail every turn. */
        wp_outbox_free(core);
        wp_act_queue_free(core);
        wp_questions_free(core);
        wp_directory_down(core);
    }
    for (size_t i = 0; i < count; i++) {
        if (error) {
            wp_effect_drop(core, &effects[i], error);
        } else {
            effect_run(core, &effects[i]);
        }
        wp_effect_free(&effects[i]);
    }
    if (core->effects || capacity > EFFECTS_KEPT) {
        free(effects);
    } else {
        core->effects = effects;
        core->effect_capacity = capacity;
    }
    if (error) {
        int loaded = wp_outbox_load(core);
        if (!loaded) {
            loaded = wp_act_queue_load(core);
        }
        if (!loaded) {
            loaded = wp_replay_load(core);
        }
        loaded = loaded ? loaded : wp_device_epoch_load(core);
        loaded = loaded ? loaded : wp_name_cache_load(core);
        return loaded ? loaded : error;
    }
    return WP_OK;
}

[[nodiscard]] static int keys_read(struct wp_core *core)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, "keys", &value);
    if (!error && value.size != sizeof *core->keys) {
        error = WP_E_CORRUPT;
    }
    if (!error) {
        memcpy(core->keys, value.data, sizeof *core->keys);
    }
    return error == WP_E_NOT_FOUND ? WP_E_CORRUPT : error;
}

int wp_core_open(const struct wp_core_config *config, struct wp_core **ret_core)
{
    struct wp_core *core = calloc(1, sizeof *core);
    if (!core) {
        return WP_E_NOMEM;
    }
    core->identity = config->identity;
    core->settings = config->settings;
    core->port = config->port;
    core->now_ms = config->now_ms;
    core->sample = config->sample;
    core->parts_max = WP_KEY_PARTS_MAX;
    wp_arena_init(&core->arena, ARENA_SIZE);
    core->keys = sodium_malloc(sizeof *core->keys);
    int error = core->keys ? wp_store_open(config->folder, config->store_key, &core->store) : WP_E_NOMEM;
    if (!error) {
        wp_store_salvage_set(core->store, wp_row_salvage);
    }
    error = error ? error : wp_plans_create(PLANS_MAX, &core->plans);
    error = error ? error : keys_read(core);
    error = error ? error : wp_message_keys_load(core);
    error = error ? error : wp_device_policy_load(core);
    error = error ? error : wp_device_epoch_load(core);
    error = error ? error : wp_outbox_load(core);
    error = error ? error : wp_name_cache_load(core);
    if (!error) {
        error = wp_act_queue_load(core);
    }
    if (!error) {
        error = wp_replay_load(core);
    }
    if (!error) {
        error = wp_pages_upgrade(core);
    }
    if (error) {
        wp_core_close(&core);
        return error;
    }
    *ret_core = core;
    return WP_OK;
}

void wp_core_close(struct wp_core **core)
{
    struct wp_core *taken = *core;
    *core = NULL;
    if (!taken) {
        return;
    }
    for (size_t i = 0; i < taken->effect_count; i++) {
        wp_effect_free(&taken->effects[i]);
    }
    free(taken->effects);
    wp_direct_close(taken);
    wp_outbox_free(taken);
    wp_act_queue_free(taken);
    wp_replay_free(taken);
    wp_questions_free(taken);
    wp_directory_down(taken);
    wp_name_cache_free(taken);
    wp_plans_destroy(&taken->plans);
    wp_buffer_free(&taken->recalls_due);
    free(taken->outcomes);
    wp_store_close(&taken->store);
    wp_arena_fini(&taken->arena);
    sodium_free(taken->keys);
    free(taken);
}

void wp_core_event(struct wp_core *core, const struct wp_connection_event *event, uint64_t now_ms)
{
    core->now_ms = now_ms;
    wp_arena_reset(&core->arena);
    switch (event->kind) {
    case WP_CONNECTION_UP:
        core->up = true;
        core->tidy_due_ms = core->time_known ? core->tidy_due_ms : 0;
        core->time_known = true;
        wp_outbox_redate(core);
        wp_act_queue_redate(core);
        core->prekeys_due_ms = 0;
        core->own_due_ms = 0;
        core->restore_checked = false;
        wp_device_epoch_take(core, event);
        wp_outbox_down(core, false); /* The time may have changed, so waiting letters try again now. */
        break;
    case WP_CONNECTION_PUBLISHED:
        wp_outbox_published(core, event);
        break;
    case WP_CONNECTION_MESSAGE:
    case WP_CONNECTION_RECEIPT:
        wp_delivery_take(core, event);
        break;
    case WP_CONNECTION_ANSWER:
        if (!wp_channel_answer(core, event) && !wp_directory_answer(core, event)) {
            wp_answer_take(core, event);
        }
        break;
    default:
        break;
    }
}

void wp_core_down(struct wp_core *core, bool anew)
{
    core->up = false;
    wp_questions_down(core);
    wp_acts_down(core);
    wp_plans_down(core->plans);
    wp_directory_down(core);
    wp_outbox_down(core, anew);
}

uint64_t wp_core_due_ms(const struct wp_core *core)
{
    const uint64_t times_ms[] = {core->plan_due_ms, core->wanted_due_ms, wp_replay_due_ms(core)};
    uint64_t due_ms = 0;
    for (size_t i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        if (times_ms[i] != 0 && (due_ms == 0 || times_ms[i] < due_ms)) {
            due_ms = times_ms[i];
        }
    }
    return due_ms;
}

bool wp_core_busy(const struct wp_core *core)
{
    bool busy = core->channel.open || core->now_ms >= core->tidy_due_ms;
    for (unsigned i = 0; i < WP_QUESTIONS_MAX && !busy && core->up; i++) {
        busy = core->questions[i].number != 0;
    }
    return busy || (core->up && (core->outgoing_count > 0 || core->acts.count > 0));
}

void wp_core_tick(struct wp_core *core, uint64_t now_ms)
{
    core->now_ms = now_ms;
    wp_arena_reset(&core->arena);
    wp_stat_tick(core);
    if (now_ms >= core->tidy_due_ms && core->replay.until_ms == 0) { /* Staged rows must not age out. */
        wp_mailbox_secrets_tidy(core);
        int more = wp_messages_tidy(core);
        more += wp_retention_apply(core);
        wp_groups_tidy(core);
        core->tidy_due_ms = more > 0 ? now_ms : now_ms + TIDY_MS;
    }
}
