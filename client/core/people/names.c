/* An entry of the cache is {"name", "title", "department", "phone", "deactivated", "signed_out", "off_duty",
 * "cover", "off_duty_until", "key", "checked"}: `key` is its row, or 0, and `checked` is when the cluster
 * confirmed it. That time is not stored, so each name is checked again after a start. A full cache drops its
 * oldest entry. */
#include "client/core/people/names.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "proto/group_id.h"
#include "proto/profile.h"

#define NAMES_MAX 10000U
#define WANTED_MAX 5000U
#define FRESH_MS (10ULL * 60 * 1000)

static json_t *entry_create(const Wp__DirectoryEntry *entry, int64_t key, uint64_t checked_ms)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:b, s:b, s:b, s:s, s:I, s:I, s:I}", "name", entry->name, "title",
        entry->title, "department", entry->department, "phone", entry->phone, "deactivated",
        entry->deactivated, "signed_out", entry->signed_out, "off_duty", entry->off_duty, "cover",
        entry->cover, "off_duty_until", (json_int_t)entry->off_duty_until_ms, "key", (json_int_t)key,
        "checked", (json_int_t)checked_ms);
}

int wp_name_cache_load(struct wp_core *core)
{
    wp_name_cache_free(core);
    core->directory.names = json_object();
    core->directory.wanted = json_object();
    struct wp_scan scan = {.table = WP_TABLE_NAMES};
    struct wp_row row;
    int error = core->directory.names && core->directory.wanted ? WP_OK : WP_E_NOMEM;
    while (!error && (error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        Wp__DirectoryEntry *entry;
        wp_arena_reset(&core->arena);
        error = wp_row_head(core, &row, &wp__directory_entry__descriptor, (ProtobufCMessage **)&entry);
        if (!error &&
            json_object_set_new(core->directory.names, entry->id, entry_create(entry, row.key, 0))) {
            error = WP_E_NOMEM;
        }
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

void wp_name_cache_free(struct wp_core *core)
{
    json_decref(core->directory.names);
    json_decref(core->directory.wanted);
    core->directory.names = NULL;
    core->directory.wanted = NULL;
}

const json_t *wp_name_peek(const struct wp_core *core, const char *user)
{
    return json_object_get(core->directory.names, user);
}

void wp_name_refresh(struct wp_core *core, const char *user)
{
    if (json_object_size(core->directory.wanted) < WANTED_MAX && wp_address_well_formed(user)) {
        json_object_set_new(core->directory.wanted, user, json_true());
    }
}

static const json_t *name_use(struct wp_core *core, const char *user)
{
    const json_t *entry = wp_name_peek(core, user);
    bool fresh =
        wp_json_number(entry, "key") && core->now_ms - (uint64_t)wp_json_number(entry, "checked") < FRESH_MS;
    if (!fresh) {
        wp_name_refresh(core, user);
    }
    return entry;
}

static void text_add(json_t *object, const char *member, json_t *text)
{
    if (json_string_length(text) > 0) {
        json_object_set(object, member, text);
    }
}

void wp_name_add(struct wp_core *core, json_t *object, const char *member, const char *user)
{
    text_add(object, member, json_object_get(name_use(core, user), "name"));
}

void wp_name_add_phone(struct wp_core *core, json_t *object, const char *address)
{
    text_add(object, "phone", json_object_get(name_use(core, address), "phone"));
}

bool wp_name_is_signed_out(struct wp_core *core, const char *user)
{
    return wp_json_true(name_use(core, user), "signed_out");
}

void wp_name_add_profile(struct wp_core *core, json_t *object, const char *user)
{
    const json_t *entry = name_use(core, user);
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        text_add(object, wp_profile_fields[i], json_object_get(entry, wp_profile_fields[i]));
    }
    if (wp_json_true(entry, "signed_out")) {
        json_object_set_new(object, "signed_out", json_true());
    }
    json_int_t until_ms = wp_json_number(entry, "off_duty_until");
    if (wp_json_true(entry, "off_duty") && (!until_ms || (uint64_t)until_ms > core->now_ms)) {
        json_t *cover = json_object_get(entry, "cover");
        json_object_set_new(object, "off_duty_until", until_ms ? json_integer(until_ms) : NULL);
        json_object_set_new(object, "off_duty", json_true());
        text_add(object, "cover", cover);
        wp_name_add(core, object, "cover_name", json_string_value(cover));
    }
}

static void oldest_drop(struct wp_core *core)
{
    void *oldest = json_object_iter(core->directory.names);
    int64_t key = wp_json_number(json_object_iter_value(oldest), "key");
    if (key) {
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_NAMES, key));
    }
    json_object_del(core->directory.names, json_object_iter_key(oldest));
}

static bool differs(const json_t *old, const Wp__DirectoryEntry *entry)
{
    const char *const fields[WP_PROFILE_FIELDS] = {
        entry->name, entry->title, entry->department, entry->phone};
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        if (!wp_json_is(old, wp_profile_fields[i], fields[i])) {
            return true;
        }
    }
    return !wp_json_is(old, "cover", entry->cover) ||
           (uint64_t)wp_json_number(old, "off_duty_until") != entry->off_duty_until_ms ||
           wp_json_true(old, "off_duty") != (bool)entry->off_duty ||
           wp_json_true(old, "signed_out") != (bool)entry->signed_out ||
           wp_json_true(old, "deactivated") != (bool)entry->deactivated;
}

bool wp_name_learn(struct wp_core *core, const Wp__DirectoryEntry *entry)
{
    const json_t *old = wp_name_peek(core, entry->id);
    struct wp_row row = {.key = wp_json_number(old, "key")};
    bool shown = row.key || json_object_get(core->directory.wanted, entry->id);
    bool changed = differs(old, entry);
    if (!old && json_object_size(core->directory.names) >= NAMES_MAX) {
        oldest_drop(core);
    }
    if (shown && (changed || !row.key)) {
        wp_row_save(core, WP_TABLE_NAMES, &row, &entry->base, wp_slice(NULL, 0));
    }
    json_object_set_new(core->directory.names, entry->id, entry_create(entry, row.key, core->now_ms));
    json_object_del(core->directory.wanted, entry->id);
    return shown && changed;
}

const char *wp_display_name(struct wp_core *core, const char *address)
{
    wp_name_add(core, NULL, "name", address);
    const char *name = wp_json_string(wp_name_peek(core, address), "name");
    return name && name[0] ? name : address;
}

const char *wp_name_in_sentence(struct wp_core *core, const char *address)
{
    if (strcmp(address, core->identity.user) == 0) {
        return "you";
    }
    if (wp_group_id_of_chat(address)) {
        return "the group";
    }
    return wp_display_name(core, address);
}

json_t *wp_peer_json(struct wp_core *core, const char *address)
{
    struct wp_address peer = wp_address_parse(address);
    char chat[WP_ADDRESS_SIZE];
    wp_address_format_chat(peer.kind, peer.name, chat);
    json_t *out = json_pack("{s:s}", "chat", chat);
    wp_name_add(core, out, "name", address);
    wp_name_add_phone(core, out, address);
    return out;
}
