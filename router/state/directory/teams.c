/* The table of teams: memory, the reads of machine.h, and loading. Members are sorted by name and unique. */
#include "router/state/directory/teams.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"

struct wp_slice wp_team_key(const void *team)
{
    const struct wp_team *self = team;
    return wp_slice(self->name, self->name_size);
}

struct wp_team *wp_machine_team_or_group(const struct wp_machine *machine, struct wp_slice name)
{
    return wp_names_find(&machine->teams, name, wp_names_hash(name));
}

struct wp_team *wp_machine_team(const struct wp_machine *machine, struct wp_slice name)
{
    struct wp_team *team = wp_machine_team_or_group(machine, name);
    return team && !team->group ? team : NULL;
}

struct wp_slice wp_team_member(const struct wp_machine *machine, const struct wp_team *team, uint32_t index)
{
    return wp_intern_name(&machine->intern, team->members[index].user);
}

char **wp_team_names(const struct wp_machine *machine, const struct wp_team *team)
{
    char **names = calloc(team->member_count + 1, sizeof(char *));
    for (uint32_t i = 0; names && i < team->member_count; i++) {
        names[i] = wp_lend_text((const char *)wp_team_member(machine, team, i).data);
    }
    return names;
}

/* Index of the first member with a name >= `user`. */
static uint32_t member_lower_bound(
    const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    uint32_t low = 0;
    uint32_t high = team->member_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (wp_slice_compare(wp_team_member(machine, team, middle), user) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct wp_team_seat *wp_team_seat_find(
    const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    uint32_t index = member_lower_bound(machine, team, user);
    bool found = index < team->member_count && wp_slice_equal(wp_team_member(machine, team, index), user);
    return found ? &team->members[index] : NULL;
}

bool wp_team_has(const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    return wp_team_seat_find(machine, team, user) != NULL;
}

bool wp_team_admits(const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    return team->open || wp_team_has(machine, team, user);
}

uint64_t wp_team_stamp(const struct wp_team *team)
{
    return ((wp_names_hash(wp_team_key(team)) + team->created_ms) * 1000003 + team->epoch) << 1 | 1;
}

/* Index of the first member with a name > `name`. */
static uint32_t member_upper_bound(
    const struct wp_machine *machine, const struct wp_team *team, struct wp_slice name)
{
    return member_lower_bound(machine, team, name) + wp_team_has(machine, team, name);
}

void wp_team_part(const struct wp_machine *machine, const struct wp_team *team, const char *after,
    const char *until, uint32_t *ret_first, uint32_t *ret_end)
{
    *ret_first = after[0] ? member_upper_bound(machine, team, wp_slice(after, strlen(after))) : 0;
    *ret_end =
        until[0] ? member_upper_bound(machine, team, wp_slice(until, strlen(until))) : team->member_count;
    *ret_end = *ret_end < *ret_first ? *ret_first : *ret_end;
}

struct wp_team *wp_machine_team_add(struct wp_machine *machine, struct wp_slice name)
{
    struct wp_team *team = calloc(1, sizeof *team + name.size + 1);
    if (!team) {
        return NULL;
    }
    memcpy(team->name, name.data, name.size);
    team->name_size = (uint8_t)name.size;
    if (wp_names_insert(&machine->teams, team, wp_names_hash(name))) {
        free(team);
        return NULL;
    }
    return team;
}

struct wp_team *wp_machine_group_add(
    struct wp_machine *machine, struct wp_slice id, const char *creator, uint32_t placement)
{
    struct wp_team_group *group = calloc(1, sizeof *group);
    struct wp_team *team = group ? wp_machine_team_add(machine, id) : NULL;
    if (!team) {
        free(group);
        return NULL;
    }
    (void)snprintf(group->creator, sizeof group->creator, "%s", creator);
    group->placement = placement;
    team->group = group;
    team->had_person = true;
    machine->group_count++;
    return team;
}

void wp_team_destroy(struct wp_team *team)
{
    if (team->group) {
        wp_bytes_release(&team->group->changes);
        free(team->group);
    }
    free(team->display_name);
    free(team->members);
    free(team);
}

bool wp_team_phone_set(struct wp_team *team, const char *phone)
{
    if (wp_profile_field_problem(WP_PROFILE_PHONE, phone)) {
        return false;
    }
    WP_ASSERT(strlen(phone) < sizeof team->phone);
    memcpy(team->phone, phone, strlen(phone) + 1);
    return true;
}

const char *wp_team_display_name(const struct wp_team *team)
{
    return team->display_name ? team->display_name : "";
}

int wp_team_display_name_set(struct wp_team *team, const char *name)
{
    if (wp_profile_text_problem(name)) {
        return WP_E_INVALID;
    }
    char *copy = name[0] ? strdup(name) : NULL;
    if (name[0] && !copy) {
        return WP_E_NOMEM;
    }
    free(team->display_name);
    team->display_name = copy;
    return WP_OK;
}

int wp_team_member_insert(struct wp_machine *machine, struct wp_team *team, struct wp_slice user)
{
    uint32_t number = wp_intern_get(&machine->intern, user);
    if (WP_ARRAY_RESERVE(team->members, team->member_count, team->member_capacity, 8)) {
        return WP_E_NOMEM;
    }
    if (!number) {
        return WP_E_NOMEM;
    }
    uint32_t index = member_lower_bound(machine, team, user);
    memmove(&team->members[index + 1], &team->members[index],
        (team->member_count - index) * sizeof *team->members);
    team->members[index] = (struct wp_team_seat){.user = number};
    team->member_count++;
    return WP_OK;
}

void wp_team_member_remove(const struct wp_machine *machine, struct wp_team *team, struct wp_slice user)
{
    uint32_t index = member_lower_bound(machine, team, user);
    WP_ASSERT(index < team->member_count && wp_slice_equal(wp_team_member(machine, team, index), user));
    team->person_count -= team->members[index].person;
    team->member_count--;
    memmove(&team->members[index], &team->members[index + 1],
        (team->member_count - index) * sizeof *team->members);
}

void wp_team_member_delete(struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    struct wp_key key;
    wp_key_names(&key, machine->shard, WP_KEY_MEMBER, wp_team_key(team), user);
    wp_state_delete(machine->batch, wp_key_slice(&key));
}

void wp_machine_team_delete(struct wp_machine *machine, struct wp_team *team)
{
    for (uint32_t i = 0; i < team->member_count; i++) {
        wp_team_member_delete(machine, team, wp_team_member(machine, team, i));
    }
    struct wp_key key;
    wp_key_name(&key, machine->shard, team->group ? WP_KEY_GROUP : WP_KEY_TEAM, wp_team_key(team));
    wp_state_delete(machine->batch, wp_key_slice(&key));
    machine->group_count -= team->group != NULL;
    wp_names_remove(&machine->teams, team, wp_names_hash(wp_team_key(team)));
    wp_team_destroy(team);
}

[[nodiscard]] static int group_put(struct wp_machine *machine, const struct wp_team *team)
{
    Wp__RecordGroup record = WP__RECORD_GROUP__INIT;
    record.epoch = team->epoch;
    record.created_ms = team->created_ms;
    record.active_ms = team->group->active_ms;
    record.creator = team->group->creator;
    record.placement = team->group->placement;
    record.changes = wp_lend_bytes(team->group->changes->data, team->group->changes->size);
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_GROUP, wp_team_key(team));
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_team_put(struct wp_machine *machine, const struct wp_team *team)
{
    if (team->group) {
        return group_put(machine, team);
    }
    Wp__RecordTeam record = WP__RECORD_TEAM__INIT;
    record.epoch = team->epoch;
    record.created_ms = team->created_ms;
    record.open = team->open;
    record.had_person = team->had_person;
    record.name = wp_lend_text(wp_team_display_name(team));
    record.phone = wp_lend_text(team->phone);
    record.directory_key =
        wp_lend_bytes(team->directory_key.bytes, team->directory_key.set ? WP_UUID_SIZE : 0);
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_TEAM, wp_team_key(team));
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_team_member_put(struct wp_machine *machine, const struct wp_team *team, struct wp_slice user)
{
    WP_ASSERT(wp_team_has(machine, team, user));
    Wp__RecordMember record = WP__RECORD_MEMBER__INIT;
    const struct wp_team_seat *seat = &team->members[member_lower_bound(machine, team, user)];
    record.person = seat->person;
    record.synced = seat->synced;
    record.owner = seat->owner;
    record.joined = seat->joined;
    record.epoch = team->epoch;
    struct wp_key key;
    wp_key_names(&key, machine->shard, WP_KEY_MEMBER, wp_team_key(team), user);
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_team_person_set(struct wp_machine *machine, struct wp_team *team, struct wp_slice user, bool person)
{
    struct wp_team_seat *seat = wp_team_seat_find(machine, team, user);
    if (!seat || seat->person == person) {
        return WP_OK;
    }
    seat->person = person;
    team->person_count = person ? team->person_count + 1 : team->person_count - 1;
    team->had_person = true;
    int error = wp_team_member_put(machine, team, user);
    return error ? error : wp_team_put(machine, team);
}

int wp_team_synced_set(struct wp_machine *machine, struct wp_team *team, struct wp_slice user)
{
    WP_ASSERT(wp_team_has(machine, team, user));
    team->members[member_lower_bound(machine, team, user)].synced = true;
    return wp_team_member_put(machine, team, user);
}

static struct wp_team_view view_of(const struct wp_team *team)
{
    return (struct wp_team_view){
        .team = team->name,
        .name = wp_team_display_name(team),
        .phone = team->phone,
        .created_ms = team->created_ms,
        .epoch = team->epoch,
        .members = team->member_count,
        .open = team->open,
        .had_person = team->had_person,
        .directory_key = team->directory_key.set ? team->directory_key.bytes : NULL,
    };
}

int wp_machine_team_find(const struct wp_machine *machine, const char *name, struct wp_team_view *ret_view)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    if (!team) {
        return WP_E_NOT_FOUND;
    }
    *ret_view = view_of(team);
    return WP_OK;
}

void wp_machine_teams_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_team_view *view), void *context)
{
    uint32_t count;
    void **teams = wp_names_sorted(&machine->teams, &count);
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_team *team = teams[i];
        const struct wp_team_view view = view_of(team);
        if (!team->group) {
            each(context, &view);
        }
    }
    free(teams);
}

bool wp_machine_may_send(const struct wp_machine *machine, const char *name, const char *user)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    return team && wp_team_admits(machine, team, wp_text_slice(user));
}

bool wp_machine_is_member(const struct wp_machine *machine, const char *name, const char *user)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    return team && wp_team_has(machine, team, wp_text_slice(user));
}

bool wp_machine_member_synced(const struct wp_machine *machine, const char *name, const char *user)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    return team && wp_team_has(machine, team, wp_text_slice(user)) &&
           team->members[member_lower_bound(machine, team, wp_text_slice(user))].synced;
}

int wp_machine_members_each(const struct wp_machine *machine, const char *name,
    void (*each)(void *context, const char *user), void *context)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    if (!team) {
        return WP_E_NOT_FOUND;
    }
    for (uint32_t i = 0; i < team->member_count; i++) {
        each(context, (const char *)wp_team_member(machine, team, i).data);
    }
    return WP_OK;
}

[[nodiscard]] static int load_team(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordTeam *record = value;
    struct wp_slice name;
    if (wp_key_parse_name(key, &name)) {
        return WP_E_CORRUPT;
    }
    struct wp_team *team = wp_machine_team_add(machine, name);
    if (!team) {
        return WP_E_NOMEM;
    }
    team->epoch = record->epoch;
    team->created_ms = record->created_ms;
    team->open = record->open;
    team->had_person = record->had_person;
    team->directory_key = wp_directory_key_of(record->directory_key);
    int error = wp_team_display_name_set(team, record->name);
    return error == WP_E_INVALID || !wp_team_phone_set(team, record->phone) ? WP_E_CORRUPT : error;
}

[[nodiscard]] static int load_group(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordGroup *record = value;
    struct wp_slice id;
    if (wp_key_parse_name(key, &id) || wp_machine_team_or_group(machine, id) || record->changes.len == 0) {
        return WP_E_CORRUPT;
    }
    struct wp_team *team = wp_machine_group_add(machine, id, record->creator, record->placement);
    if (!team) {
        return WP_E_NOMEM;
    }
    team->epoch = record->epoch;
    team->created_ms = record->created_ms;
    team->group->active_ms = record->active_ms;
    team->group->changes = wp_bytes_copy(record->changes.data, record->changes.len);
    return team->group->changes ? WP_OK : WP_E_NOMEM;
}

[[nodiscard]] static int load_member(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordMember *record = value;
    struct wp_slice name, user;
    struct wp_team *team =
        wp_key_parse_names(key, &name, &user) ? NULL : wp_machine_team_or_group(machine, name);
    if (!team || !wp_address_valid_n((const char *)user.data, user.size) ||
        (team->group && team->member_count == WP_GROUP_MEMBERS_MAX)) {
        return WP_E_CORRUPT;
    }
    int error = wp_team_member_insert(machine, team, user);
    if (!error) {
        struct wp_team_seat *seat = wp_team_seat_find(machine, team, user);
        seat->synced = record->synced;
        seat->person = record->person;
        seat->owner = record->owner;
        seat->joined = record->joined;
        team->person_count += seat->person;
    }
    return error;
}

static uint64_t team_hash(const struct wp_machine *machine, const struct wp_team *team)
{
    const uint64_t head[] = {wp_names_hash(wp_team_key(team)), team->epoch, team->created_ms, team->open};
    uint64_t hash = XXH3_64bits(head, sizeof head);
    for (uint32_t i = 0; i < team->member_count; i++) {
        struct wp_slice name = wp_team_member(machine, team, i);
        hash = XXH3_64bits_withSeed(name.data, name.size, hash) + team->members[i].person;
        hash += team->members[i].synced ? 2 : 0;
        hash += (team->members[i].owner ? 4 : 0) + ((uint64_t)team->members[i].joined << 3);
    }
    if (team->group) {
        const struct wp_team_group *group = team->group;
        hash = XXH3_64bits_withSeed(group->changes->data, group->changes->size, hash + group->active_ms);
        hash = XXH3_64bits_withSeed(group->creator, strlen(group->creator), hash + group->placement);
    }
    if (team->phone[0]) {
        hash = XXH3_64bits_withSeed(team->phone, strlen(team->phone), hash);
    }
    if (team->display_name) {
        hash = XXH3_64bits_withSeed(team->display_name, strlen(team->display_name), hash + 1);
    }
    if (team->directory_key.set) {
        hash = XXH3_64bits_withSeed(team->directory_key.bytes, WP_UUID_SIZE, hash);
    }
    return hash + team->person_count + team->had_person;
}

static void hash_teams(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < machine->teams.capacity; i++) {
        const struct wp_team *team = machine->teams.slots[i].object;
        sum += team ? team_hash(machine, team) : 0;
    }
    wp_hash_u64(state, sum);
}

const struct wp_record_kind wp_team_records = {
    WP_KEY_TEAM, 1, &wp__record_team__descriptor, load_team, .hash = hash_teams};
const struct wp_record_kind wp_team_group_records = {
    WP_KEY_GROUP, 3, &wp__record_group__descriptor, load_group, NULL, NULL};
const struct wp_record_kind wp_member_records = {
    WP_KEY_MEMBER, 1, &wp__record_member__descriptor, load_member, NULL, NULL};
