/* The table of covers and its record. A cover may live on another shard, so only its form is checked here;
 * one that does not exist is skipped when its turn comes. */
#include "router/state/directory/cover.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/cover.h"
#include "proto/load_test.h"
#include "router/state/directory/presence_changes.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/machine_inner.h"

static struct wp_slice covers_key(const void *covers)
{
    return wp_text_slice(((const struct wp_covers *)covers)->address);
}

static struct wp_covers *covers_find(const struct wp_machine *machine, const char *address)
{
    return wp_names_find(&machine->covers, wp_text_slice(address), wp_names_hash(wp_text_slice(address)));
}

void wp_machine_covers_init(struct wp_machine *machine)
{
    wp_names_init(&machine->covers, covers_key);
}

void wp_machine_covers_fini(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->covers.capacity; i++) {
        free(machine->covers.slots[i].object);
    }
    wp_names_fini(&machine->covers);
}

const struct wp_covers *wp_machine_covers(const struct wp_machine *machine, const char *address)
{
    static const struct wp_covers none;
    const struct wp_covers *covers = covers_find(machine, address);
    if (!covers) {
        return &none;
    }
    return covers;
}

const struct wp_cover *wp_cover_in_effect(const struct wp_covers *covers)
{
    static const struct wp_cover nobody;
    if (covers->chosen.address[0] && !covers->chosen.left) {
        return &covers->chosen;
    }
    if (covers->standing.left) {
        return &nobody;
    }
    return &covers->standing;
}

const char *wp_cover_former(const struct wp_covers *covers)
{
    if (covers->chosen.left) {
        return covers->chosen.address;
    }
    if (covers->standing.left) {
        return covers->standing.address;
    }
    return "";
}

Wp__Duty wp_machine_duty(const struct wp_machine *machine, const char *user)
{
    const struct wp_covers *covers = wp_machine_covers(machine, user);
    Wp__Duty duty = WP__DUTY__INIT;
    duty.off_duty = covers->chosen.named_ms != 0;
    if (duty.off_duty) {
        duty.cover = wp_lend_text(wp_cover_in_effect(covers)->address);
    }
    duty.until_ms = covers->off_duty_until_ms;
    return duty;
}

static void key_make(const struct wp_machine *machine, const char *address, struct wp_key *ret_key)
{
    struct wp_address parsed = wp_address_parse(address);
    wp_key_names(ret_key, machine->shard, WP_KEY_COVER, wp_text_slice(wp_address_noun(parsed.kind)),
        wp_text_slice(parsed.name));
}

void wp_machine_covers_drop(struct wp_machine *machine, const char *address)
{
    struct wp_covers *covers = covers_find(machine, address);
    if (covers) {
        struct wp_key key;
        key_make(machine, address, &key);
        wp_state_delete(machine->batch, wp_key_slice(&key));
        wp_names_remove(&machine->covers, covers, wp_names_hash(covers_key(covers)));
        free(covers);
    }
}

/* Returns NULL when out of memory. */
static struct wp_covers *covers_get(struct wp_machine *machine, const char *address)
{
    struct wp_covers *covers = covers_find(machine, address);
    if (covers) {
        return covers;
    }
    covers = calloc(1, sizeof *covers);
    if (!covers) {
        return NULL;
    }
    snprintf(covers->address, sizeof covers->address, "%s", address);
    if (wp_names_insert(&machine->covers, covers, wp_names_hash(covers_key(covers)))) {
        free(covers);
        return NULL;
    }
    return covers;
}

static bool cover_valid(const char *address, const char *cover)
{
    return wp_address_well_formed(address) && strcmp(address, cover) != 0 &&
           (!cover[0] || wp_address_well_formed(cover));
}

static void cover_set(struct wp_cover *cover, const char *address, uint64_t named_ms)
{
    memset(cover, 0, sizeof *cover); /* It is hashed whole. */
    cover->named_ms = named_ms;
    snprintf(cover->address, sizeof cover->address, "%s", address);
}

/* A role has steps in place of a cover. */
static bool can_be_covered(const struct wp_machine *machine, struct wp_address address)
{
    if (address.kind == WP_ADDRESS_TEAM) {
        return wp_machine_team(machine, wp_text_slice(address.name)) != NULL;
    }
    return address.kind == WP_ADDRESS_USER && wp_machine_user_active(machine, address.name);
}

[[nodiscard]] static int change_check(
    const struct wp_machine *machine, const char *address, const char *cover)
{
    if (!wp_machine_address_known(machine, cover)) {
        return WP_E_FEATURE_LEVEL;
    }
    if (!cover_valid(address, cover)) {
        return WP_E_INVALID;
    }
    if (!can_be_covered(machine, wp_address_parse(address))) {
        return WP_E_NOT_FOUND;
    }
    return WP_OK;
}

[[nodiscard]] static int covers_put(struct wp_machine *machine, struct wp_covers *covers)
{
    Wp__RecordCover record = WP__RECORD_COVER__INIT;
    record.address = covers->address;
    record.standing = covers->standing.address;
    record.standing_ms = covers->standing.named_ms;
    record.chosen = covers->chosen.address;
    record.off_duty_ms = covers->chosen.named_ms;
    record.off_duty_until_ms = covers->off_duty_until_ms;
    record.standing_left = covers->standing.left;
    record.chosen_left = covers->chosen.left;
    struct wp_key key;
    key_make(machine, covers->address, &key);
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_covers_name(struct wp_machine *machine, const Wp__CommandCover *command, struct wp_result *result)
{
    result->error = change_check(machine, command->address, command->cover);
    if (result->error) {
        return WP_OK;
    }
    struct wp_covers *covers = covers_get(machine, command->address);
    if (!covers) {
        return WP_E_NOMEM;
    }
    cover_set(&covers->standing, command->cover, machine->time_ms);
    return covers_put(machine, covers);
}

static void until_set(struct wp_machine *machine, struct wp_covers *covers, uint64_t until_ms)
{
    covers->off_duty_until_ms = until_ms;
    if (until_ms && until_ms < machine->duty_due_ms) {
        machine->duty_due_ms = until_ms;
    }
}

[[nodiscard]] static int choice_check(
    const struct wp_machine *machine, const char *user, const char *cover, uint64_t until_ms)
{
    bool reserved = machine->level >= 3 && strcmp(cover, WP_COVER_LOAD_TEST) == 0;
    if (reserved || (until_ms && !wp_off_duty_end_valid(until_ms, machine->time_ms))) {
        return WP_E_INVALID;
    }
    return change_check(machine, user, cover);
}

int wp_covers_choose(struct wp_machine *machine, const Wp__CommandDuty *command, struct wp_result *result)
{
    const char *cover = "";
    uint64_t since_ms = 0, until_ms = 0;
    if (command->duty && command->duty->off_duty) {
        cover = command->duty->cover;
        since_ms = machine->time_ms;
        if (machine->level >= 3) {
            until_ms = command->duty->until_ms;
        }
    }
    result->error = choice_check(machine, command->user, cover, until_ms);
    if (result->error) {
        return WP_OK;
    }
    struct wp_covers *covers = covers_get(machine, command->user);
    if (!covers) {
        return WP_E_NOMEM;
    }
    cover_set(&covers->chosen, cover, since_ms);
    until_set(machine, covers, until_ms);
    WP_TRY(wp_presence_changed(machine, command->user));
    return covers_put(machine, covers);
}

bool wp_covers_due(struct wp_machine *machine, uint64_t now_ms)
{
    if (machine->duty_due_ms <= now_ms) {
        machine->duty_due_ms = UINT64_MAX;
        for (uint32_t i = 0; i < machine->covers.capacity; i++) {
            struct wp_covers *covers = machine->covers.slots[i].object;
            if (covers) {
                until_set(machine, covers, covers->off_duty_until_ms);
            }
        }
    }
    return machine->duty_due_ms <= now_ms;
}

int wp_covers_expire(struct wp_machine *machine)
{
    if (!wp_covers_due(machine, machine->time_ms)) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < machine->covers.capacity; i++) {
        struct wp_covers *covers = machine->covers.slots[i].object;
        if (covers && covers->off_duty_until_ms && covers->off_duty_until_ms <= machine->time_ms) {
            WP_ASSERT(covers->chosen.named_ms != 0);
            cover_set(&covers->chosen, "", 0);
            until_set(machine, covers, 0);
            WP_TRY(wp_presence_changed(machine, covers->address));
            WP_TRY(covers_put(machine, covers));
        }
    }
    return WP_OK;
}

/* Returns whether the cover has changed. A leaver was named up to `time_ms`, and anybody else after it. */
static bool left_set(struct wp_cover *cover, const char *user, bool left, uint64_t time_ms)
{
    bool is_meant = left == (cover->named_ms <= time_ms) && strcmp(cover->address, user) == 0;
    if (!is_meant || cover->left == left) {
        return false;
    }
    cover->left = left;
    return true;
}

[[nodiscard]] static int covers_left_set(
    struct wp_machine *machine, const char *user, bool left, uint64_t time_ms)
{
    for (uint32_t i = 0; i < machine->covers.capacity; i++) {
        struct wp_covers *covers = machine->covers.slots[i].object;
        bool standing = covers && left_set(&covers->standing, user, left, time_ms);
        bool chosen = covers && left_set(&covers->chosen, user, left, time_ms);
        if (standing || chosen) {
            WP_TRY(covers_put(machine, covers));
        }
    }
    return WP_OK;
}

int wp_covers_leaver_mark(struct wp_machine *machine, const char *user, uint64_t left_ms)
{
    return covers_left_set(machine, user, true, left_ms);
}

int wp_covers_leaver_unmark(struct wp_machine *machine, const char *user, uint64_t since_ms)
{
    return covers_left_set(machine, user, false, since_ms);
}

[[nodiscard]] static int load_cover(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordCover *record = value;
    if (!cover_valid(record->address, record->standing) || !cover_valid(record->address, record->chosen)) {
        return WP_E_CORRUPT;
    }
    struct wp_key expected;
    key_make(machine, record->address, &expected);
    if (!wp_slice_equal(key, wp_key_slice(&expected))) {
        return WP_E_CORRUPT;
    }
    struct wp_covers *covers = covers_get(machine, record->address);
    if (!covers) {
        return WP_E_NOMEM;
    }
    cover_set(&covers->standing, record->standing, record->standing_ms);
    cover_set(&covers->chosen, record->chosen, record->off_duty_ms);
    if (record->off_duty_ms) {
        until_set(machine, covers, record->off_duty_until_ms);
    }
    covers->standing.left = record->standing_left;
    covers->chosen.left = record->chosen_left;
    return WP_OK;
}

/* Without an end of off duty, the hash is that of level 2. */
static uint64_t covers_hash(const struct wp_covers *covers)
{
    return XXH3_64bits(covers, offsetof(struct wp_covers, off_duty_until_ms)) + covers->off_duty_until_ms;
}

/* A sum, because the order of the table is not replicated. */
static void hash_covers(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < machine->covers.capacity; i++) {
        const struct wp_covers *covers = machine->covers.slots[i].object;
        if (covers) {
            sum += covers_hash(covers);
        }
    }
    if (machine->covers.count > 0) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_cover_records = {
    WP_KEY_COVER, 2, &wp__record_cover__descriptor, load_cover, .hash = hash_covers};
