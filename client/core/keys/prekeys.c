/* Why: others start sessions with this device while it is away; the cluster hands out these keys for it.
 *
 * Invariant: secret halves are in the store before the public ones leave, and stay as long as a message that
 * was sealed for them may be on its way. */
#include "client/core/keys/prekeys.h"

#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/state/questions.h"
#include "proto/frame.h"

enum { SIGNED, ONE_TIME };
#define CHECK_MS (6ull * 3600 * 1000)
#define ID_SKIP_MAX (1u << 31)
#define ONE_TIME_KEPT 1000u /* given out and not used yet */

static int secret_save(struct wp_core *core, int kind, const uint8_t secret[WP_KEY_SIZE],
    struct wp_slice public_half, struct wp_row *ret_row)
{
    *ret_row = (struct wp_row){.group = kind, .state = kind, .time_ms = core->now_ms};
    ret_row->head = wp_slice(secret, WP_KEY_SIZE);
    ret_row->body = public_half;
    return wp_core_fail(core, wp_store_save(core->store, WP_TABLE_PREKEYS, ret_row));
}

/* A prekey names the release that has made it. */
static bool is_current(struct wp_core *core, const struct wp_row *row)
{
    Wp__Signed *item;
    Wp__Prekey *prekey;
    return core->now_ms - row->time_ms < WP_PREKEY_LIFE_MS &&
           !wp_schema_decode(&wp__signed__descriptor, row->body, &core->arena, (ProtobufCMessage **)&item) &&
           !wp_schema_decode(&wp__prekey__descriptor, wp_binary_slice(item->body), &core->arena,
               (ProtobufCMessage **)&prekey) &&
           prekey->level == WP_FEATURE_LEVEL_MAX && strcmp(prekey->release, WP_VERSION) == 0;
}

/* The signed prekey of today, with its packed form in `out`; old ones go when nobody can have used them
 * lately. */
static int signed_get(struct wp_core *core, struct wp_buffer *out)
{
    struct wp_scan scan = {.table = WP_TABLE_PREKEYS, .down = true, .by_group = true, .group = SIGNED};
    struct wp_row row;
    uint64_t newer_ms = 0; /* when the one after this was made */
    int error;
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        if (newer_ms == 0 && is_current(core, &row)) {
            error = wp_buffer_append(out, row.body.data, row.body.size);
        } else if (newer_ms == 0) {
            newer_ms = core->now_ms; /* one is made below */
        }
        if (!error && newer_ms > 0 && newer_ms + WP_PREKEY_KEPT_MS < core->now_ms) {
            error = wp_store_delete(core->store, WP_TABLE_PREKEYS, row.key);
        }
        if (error) {
            return wp_core_fail(core, error);
        }
        newer_ms = row.time_ms;
    }
    if (error != WP_E_NOT_FOUND || out->size > 0) {
        return error == WP_E_NOT_FOUND ? WP_OK : wp_core_fail(core, error);
    }
    uint8_t secret[WP_KEY_SIZE];
    uint32_t id = (uint32_t)wp_store_key_next(core->store, WP_TABLE_PREKEYS);
    error = wp_prekey_make(core->keys, id, core->now_ms, secret, out);
    wp_core_fail(core, error);
    error = error ? error : secret_save(core, SIGNED, secret, wp_slice(out->data, out->size), &row);
    sodium_memzero(secret, sizeof secret);
    return error;
}

static int one_time_make(struct wp_core *core, Wp__OneTimeKey **ret_key)
{
    Wp__OneTimeKey *key = wp_arena_alloc(&core->arena, sizeof *key);
    uint8_t *public_half = wp_arena_alloc(&core->arena, WP_KEY_SIZE);
    uint8_t secret[WP_KEY_SIZE];
    struct wp_row row;
    if (!key || !public_half) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    randombytes_buf(secret, sizeof secret);
    crypto_scalarmult_base(public_half, secret);
    int error = secret_save(core, ONE_TIME, secret, wp_slice(NULL, 0), &row);
    sodium_memzero(secret, sizeof secret);
    wp__one_time_key__init(key);
    key->id = (uint32_t)row.key;
    key->key = wp_binary(wp_slice(public_half, WP_KEY_SIZE));
    *ret_key = key;
    return error;
}

int wp_prekeys_tell(struct wp_core *core, uint32_t fresh)
{
    if (wp_questions_count(core) == WP_QUESTIONS_MAX) {
        core->prekeys_due_ms = 0; /* The next turn tries again. */
        return WP_E_FULL;
    }
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__PrekeysPut put = WP__PREKEYS_PUT__INIT;
    Wp__OneTimeKey *keys[WP_ONE_TIME_COUNT];
    int error = signed_get(core, &packed);
    if (!error) {
        error = wp_schema_decode(&wp__signed__descriptor, wp_slice(packed.data, packed.size), &core->arena,
            (ProtobufCMessage **)&put.prekey);
    }
    for (uint32_t i = 0; i < fresh && i < WP_ONE_TIME_COUNT && !error; i++) {
        error = one_time_make(core, &keys[i]);
        put.n_one_time = i + 1;
    }
    put.one_time = keys;
    error = error ? error : wp_question_ask(core, "prekeys", "", "", &put.base);
    wp_buffer_free(&packed);
    core->prekeys_due_ms = core->now_ms + CHECK_MS;
    core->prekeys_accepted = false;
    core->one_time_used = 0;
    return error;
}

static const char length_value[] = "pin_length_min";
static const char idle_value[] = "idle_lock_s";
static const char keep_value[] = "keep_days";
static const char history_value[] = "history_hours";
static const char shift_value[] = "shift_hours";
static const char flags_value[] = "device_policy";
static const char level_value[] = "feature_level";
/* After a rollback, release 0.6.0 reads the cluster's feature level from the bits of LEVELS. */
enum { PIN_REQUIRED = 1, OFFLINE_UNLOCK = 2, LEVELS = 4 | 8 | 16 | 32, CLIMBS = 64 };

/* A missing value is 0. */
static int number_load(struct wp_core *core, const char *name, uint32_t *ret_number)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, name, &value);
    *ret_number = !error && value.size == 4 ? wp_get_u32le(value.data) : 0;
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

static int number_save(struct wp_core *core, const char *name, uint32_t number)
{
    uint8_t value[4];
    wp_put_u32le(value, number);
    return wp_core_fail(core, wp_store_value_save(core->store, name, wp_slice(value, sizeof value)));
}

int wp_device_policy_load(struct wp_core *core)
{
    uint32_t flags = 0;
    WP_TRY(number_load(core, level_value, &core->feature_level));
    WP_TRY(number_load(core, keep_value, &core->policy.keep_days));
    WP_TRY(number_load(core, history_value, &core->policy.history_hours));
    WP_TRY(number_load(core, shift_value, &core->policy.shift_hours));
    int error = number_load(core, length_value, &core->policy.pin_length_min);
    error = error ? error : number_load(core, idle_value, &core->policy.idle_lock_s);
    error = error ? error : number_load(core, flags_value, &flags);
    core->policy.pin_required = flags & PIN_REQUIRED;
    core->policy.offline_unlock = flags & OFFLINE_UNLOCK;
    core->policy.urgent_climbs = flags & CLIMBS;
    return error;
}

static int policy_note(struct wp_core *core, const Wp__PrekeysState *state)
{
    struct wp_device_policy old = core->policy;
    struct wp_device_policy now = {.pin_length_min = state->pin_length_min,
        .idle_lock_s = state->idle_lock_s,
        .keep_days = state->keep_days,
        .history_hours = state->history_hours,
        .shift_hours = state->shift_hours,
        .pin_required = state->pin_required,
        .offline_unlock = !state->online_unlock_only,
        .urgent_climbs = state->urgent_climbs};
    if (now.pin_length_min == old.pin_length_min && now.pin_required == old.pin_required &&
        now.offline_unlock == old.offline_unlock && now.idle_lock_s == old.idle_lock_s &&
        now.keep_days == old.keep_days && now.urgent_climbs == old.urgent_climbs &&
        now.history_hours == old.history_hours && now.shift_hours == old.shift_hours) {
        return WP_OK;
    }
    core->policy = now;
    if (now.keep_days != old.keep_days) {
        core->tidy_due_ms = 0;
        WP_TRY(number_save(core, keep_value, now.keep_days));
    }
    if (now.history_hours != old.history_hours || now.shift_hours != old.shift_hours) {
        core->own_due_ms = 0; /* The list has the user's mailbox key. */
        WP_TRY(number_save(core, history_value, now.history_hours));
        WP_TRY(number_save(core, shift_value, now.shift_hours));
    }
    uint32_t flags = (now.pin_required ? PIN_REQUIRED : 0u) | (now.offline_unlock ? OFFLINE_UNLOCK : 0u) |
                     (now.urgent_climbs ? CLIMBS : 0u) | LEVELS;
    int error = number_save(core, length_value, now.pin_length_min);
    error = error ? error : number_save(core, idle_value, now.idle_lock_s);
    return error ? error : number_save(core, flags_value, flags);
}

int wp_prekeys_answer(struct wp_core *core, const Wp__PrekeysState *state)
{
    core->is_cluster_too_old = state->feature_level < WP_FEATURE_LEVEL_FLOOR;
    if (state->feature_level != core->feature_level) {
        core->feature_level = state->feature_level;
        WP_TRY(number_save(core, level_value, core->feature_level));
    }
    int noted = policy_note(core, state);
    if (noted) {
        return noted;
    }
    core->prekeys_accepted = true;
    /* A home that was put back from a copy would give out ids again. No answer may use all of them up. */
    if (state->one_time_last < ID_SKIP_MAX) {
        wp_store_key_skip(core->store, WP_TABLE_PREKEYS, state->one_time_last);
    }
    if (state->one_time_left >= WP_ONE_TIME_LOW) {
        return WP_OK;
    }
    int64_t kind = ONE_TIME;
    struct wp_scan scan = {.table = WP_TABLE_PREKEYS, .by_group = true, .group = ONE_TIME};
    int64_t extra = wp_store_count(core->store, WP_TABLE_PREKEYS, ONE_TIME, &kind) - ONE_TIME_KEPT;
    struct wp_row row;
    for (; extra > 0 && wp_store_next(core->store, &scan, &row) == WP_OK; extra--) {
        int error = wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_PREKEYS, row.key));
        if (error) {
            return error;
        }
    }
    return wp_prekeys_tell(core, WP_ONE_TIME_COUNT - state->one_time_left);
}

bool wp_prekeys_published(const struct wp_core *core)
{
    return core->prekeys_accepted && core->prekeys_due_ms != 0;
}

int wp_prekey_secret(struct wp_core *core, uint32_t id, bool one_time, uint8_t ret_secret[WP_KEY_SIZE])
{
    struct wp_row row;
    int error = wp_store_get(core->store, WP_TABLE_PREKEYS, id, &row);
    if (error || row.state != (one_time ? ONE_TIME : SIGNED) || row.head.size != WP_KEY_SIZE) {
        return error == WP_E_NOT_FOUND || !error ? WP_E_NOT_FOUND : wp_core_fail(core, error);
    }
    memcpy(ret_secret, row.head.data, WP_KEY_SIZE);
    return WP_OK;
}
