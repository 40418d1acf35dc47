/* Groups and pending names are rows of the table VALUES, in two row groups of their own. A stored name has
 * been checked against the group's id. */
#include "client/core/people/groups.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/people/names.h"

#define PENDING_LIFE_MS (30ULL * 24 * 3600 * 1000)
#define TITLE_NAMES 3U
#define SENTENCE_NAMES 8U

enum { ROWS_GROUPS = 0x6701, ROWS_PENDING }; /* These are stored. */
enum { STATE_SETTLED, STATE_BUSY };

/* Returns a new row if there is none. */
static struct wp_row row_find(struct wp_core *core, bool pending, const char *key)
{
    struct wp_row fresh = {.group = pending ? ROWS_PENDING : ROWS_GROUPS, .has_mark = true};
    struct wp_row row;
    wp_store_mark(core->store, WP_TABLE_VALUES, wp_text_slice(pending ? "group-name" : "group"),
        wp_text_slice(key), fresh.mark);
    int error = wp_store_find(core->store, WP_TABLE_VALUES, fresh.mark, &row);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return error ? fresh : row;
}

static struct wp_row row_of(struct wp_core *core, const Wp__HomeGroup *group)
{
    return row_find(core, !group->id[0], group->id[0] ? group->id : group->name->text);
}

static Wp__HomeGroup *row_decode(struct wp_core *core, struct wp_row row)
{
    ProtobufCMessage *head = NULL;
    return row.key && wp_row_head(core, &row, &wp__home_group__descriptor, &head) == WP_OK
               ? (Wp__HomeGroup *)head
               : NULL;
}

Wp__HomeGroup *wp_groups_find(struct wp_core *core, const char *id)
{
    return row_decode(core, row_find(core, false, id));
}

Wp__HomeGroup *wp_groups_find_pending(struct wp_core *core, const char *name)
{
    return row_decode(core, row_find(core, true, name));
}

int wp_groups_save(struct wp_core *core, const Wp__HomeGroup *group)
{
    struct wp_row row = row_of(core, group);
    bool busy = group->outdated || (group->n_members > 0 && !group->name);
    row.state = busy ? STATE_BUSY : STATE_SETTLED;
    core->groups.check_ms = busy ? 0 : core->groups.check_ms;
    return core->failed ? core->failed
                        : wp_row_save(core, WP_TABLE_VALUES, &row, &group->base, wp_slice(NULL, 0));
}

int wp_groups_delete(struct wp_core *core, const Wp__HomeGroup *group)
{
    struct wp_row row = row_of(core, group);
    if (group->id[0]) {
        wp_store_forget(core->store);
    }
    return row.key ? wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_VALUES, row.key))
                   : core->failed;
}

struct wp_scan wp_groups_scan(enum wp_groups_set set)
{
    return (struct wp_scan){.table = WP_TABLE_VALUES,
        .by_group = true,
        .by_state = set == WP_GROUPS_BUSY,
        .group = set == WP_GROUPS_PENDING ? ROWS_PENDING : ROWS_GROUPS,
        .state = STATE_BUSY};
}

Wp__HomeGroup *wp_groups_next(struct wp_core *core, struct wp_scan *scan)
{
    struct wp_row row;
    int error = core->failed ? core->failed : wp_store_next(core->store, scan, &row);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return error ? NULL : row_decode(core, row);
}

bool wp_groups_lists(char *const *users, size_t count, const char *user)
{
    size_t i = 0;
    while (i < count && strcmp(users[i], user) != 0) {
        i++;
    }
    return i < count;
}

void wp_groups_letter_name(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    const char *id = outgoing->to_team ? outgoing->to : letter->to_team ? letter->to : "";
    const Wp__HomeGroup *group = wp_group_id_valid(id) ? wp_groups_find(core, id) : NULL;
    letter->group_name = group ? group->name : NULL;
}

static bool has_messages(struct wp_core *core, const char *id)
{
    char chat[WP_ADDRESS_SIZE];
    struct wp_row row;
    wp_address_format_chat(WP_ADDRESS_TEAM, id, chat);
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat)};
    return wp_store_next(core->store, &scan, &row) != WP_E_NOT_FOUND;
}

/* A pending name has the time of its request in `ask_ms`. */
void wp_groups_tidy(struct wp_core *core)
{
    struct wp_scan scans[] = {wp_groups_scan(WP_GROUPS_ALL), wp_groups_scan(WP_GROUPS_PENDING)};
    for (size_t i = 0; i < sizeof scans / sizeof scans[0]; i++) {
        for (const Wp__HomeGroup *group; (group = wp_groups_next(core, &scans[i]));
            wp_arena_reset(&core->arena)) {
            if (group->id[0] ? wp_groups_is_out(group) && !has_messages(core, group->id)
                             : core->time_known && core->now_ms > group->ask_ms + PENDING_LIFE_MS) {
                wp_groups_delete(core, group);
            }
        }
    }
}

static void text_append(json_t *text, const char *more)
{
    json_t *joined = json_pack("s+", json_string_value(text), more);
    json_string_set(text, json_string_value(joined));
    json_decref(joined);
}

/* Whether somebody else among `users` has the display name of `user`. */
static bool has_namesake(const struct wp_core *core, const char *user, char *const *users, size_t count)
{
    const json_t *name = json_object_get(wp_name_peek(core, user), "name");
    for (size_t i = 0; i < count && json_string_length(name) > 0; i++) {
        if (strcmp(users[i], user) != 0 &&
            json_equal(name, json_object_get(wp_name_peek(core, users[i]), "name"))) {
            return true;
        }
    }
    return false;
}

/* The username follows a name that also belongs to a member, or to somebody else in `users`. */
static void person_append(struct wp_core *core, json_t *text, const char *user, const Wp__HomeGroup *group,
    char *const *users, size_t count)
{
    if (strcmp(user, core->identity.user) == 0) {
        text_append(text, json_string_length(text) > 0 ? "you" : "You");
        return;
    }
    json_t *person = json_pack("{s:s}", "name", user);
    wp_name_add(core, person, "name", user);
    text_append(text, json_string_value(json_object_get(person, "name")));
    json_decref(person);
    if (has_namesake(core, user, users, count) ||
        (group && has_namesake(core, user, group->members, group->n_members))) {
        text_append(text, " (");
        text_append(text, user);
        text_append(text, ")");
    }
}

/* Appends "Ann, you and 3 more", leaving out `except`. This user comes first. */
static void people_append(struct wp_core *core, json_t *text, const Wp__HomeGroup *group, char *const *users,
    size_t count, const char *except, size_t shown_max)
{
    WP_ASSERT(shown_max > 0 && shown_max <= SENTENCE_NAMES);
    const char *shown[SENTENCE_NAMES];
    const char *own = core->identity.user;
    size_t shown_count = 0;
    if (strcmp(own, except) != 0 && wp_groups_lists(users, count, own)) {
        shown[shown_count++] = own;
    }
    size_t hidden = 0;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(users[i], except) == 0 || strcmp(users[i], own) == 0) {
            continue;
        }
        if (shown_count < shown_max) {
            shown[shown_count++] = users[i];
        } else {
            hidden++;
        }
    }
    for (size_t i = 0; i < shown_count; i++) {
        text_append(text, i == 0 ? "" : i + 1 < shown_count || hidden ? ", " : " and ");
        person_append(core, text, shown[i], group, users, count);
    }
    char more[32];
    (void)snprintf(more, sizeof more, " and %zu more", hidden);
    text_append(text, hidden ? more : "");
}

static json_t *title_json(struct wp_core *core, const Wp__HomeGroup *group)
{
    json_t *title = json_string(group->name ? group->name->text : group->n_members > 1 ? "" : "Group");
    if (!group->name) {
        people_append(core, title, group, group->members, group->n_members, core->identity.user, TITLE_NAMES);
    }
    return title;
}

static json_t *people_json(struct wp_core *core, const Wp__HomeGroup *group)
{
    json_t *people = json_array();
    for (size_t i = 0; i < group->n_members; i++) {
        json_t *person = json_pack("{s:s, s:b}", "user", group->members[i], "owner",
            wp_groups_lists(group->owners, group->n_owners, group->members[i]));
        wp_name_add_profile(core, person, group->members[i]);
        json_array_append_new(people, person);
    }
    return people;
}

json_t *wp_groups_json(struct wp_core *core, const char *id, bool people)
{
    static const Wp__HomeGroup unknown = WP__HOME_GROUP__INIT;
    const Wp__HomeGroup *group = wp_groups_find(core, id);
    group = group ? group : &unknown;
    return json_pack("{s:s, s:o, s:b, s:b, s:b, s:I, s:o*}", "id", id, "title", title_json(core, group),
        "named", group->name != NULL, "member", !wp_groups_is_out(group), "owner",
        wp_groups_lists(group->owners, group->n_owners, core->identity.user), "members",
        (json_int_t)group->n_members, "people", people ? people_json(core, group) : NULL);
}

/* With a maker, a sentence is: maker, `verb`, people, `end`. Without one, it is the people and one of the
 * other two endings. */
static const struct wording {
    const char *word;
    const char *verb, *end;
    const char *singular, *plural;
} wordings[] = {
    [WP_CHANGE(CREATE)] = {"create", " started the group with ", ".", " started the group.",
        " started the group."},
    [WP_CHANGE(ADD)] = {"add", " added ", ".", " was added.", " were added."},
    [WP_CHANGE(REMOVE)] = {"remove", " removed ", ".", " is no longer in the group.",
        " are no longer in the group."},
    [WP_CHANGE(LEAVE)] = {"leave", " removed ", ".", " left.", " left."},
    [WP_CHANGE(OWNER)] = {"owner", " made ", " an owner.", " is now an owner.", " are now an owner."},
    [WP_CHANGE(EXCLUDED)] = {"excluded", "", "", "", " are no longer in this group."},
    [WP_CHANGE(EXPIRED)] = {"expired", "", "", "",
        " are no longer in this group. It expired because nobody used it."},
};

static json_t *sentence_json(struct wp_core *core, const Wp__HomeGroup *group, const Wp__GroupChange *change,
    const struct wording *wording)
{
    json_t *text = json_string("");
    bool alone = change->n_users == 1;
    if (change->user[0] && !(alone && strcmp(change->users[0], change->user) == 0)) {
        person_append(core, text, change->user, group, change->users, change->n_users);
        text_append(text, wording->verb);
        people_append(core, text, group, change->users, change->n_users, change->user, SENTENCE_NAMES);
        text_append(text, wording->end);
    } else {
        people_append(core, text, group, change->users, change->n_users, "", SENTENCE_NAMES);
        bool singular = alone && strcmp(change->users[0], core->identity.user) != 0;
        text_append(text, singular ? wording->singular : wording->plural);
    }
    return text;
}

void wp_groups_message_json(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    const char *id = wp_group_id_of_chat(message->chat);
    const Wp__GroupChange *change = message->change;
    if (id) {
        json_object_set_new(out, "group", wp_groups_json(core, id, false));
    }
    if (message->is_announcement && !message->is_page) {
        json_object_set_new(out, "announcement", json_true());
    }
    if (change && (size_t)change->kind < sizeof wordings / sizeof wordings[0]) {
        const Wp__HomeGroup *group = id ? wp_groups_find(core, id) : NULL;
        json_object_set_new(out, "change", json_string(wordings[change->kind].word));
        json_object_set_new(out, "text", sentence_json(core, group, change, &wordings[change->kind]));
    }
}

bool wp_message_stays_in_group(const Wp__HomeMessage *message)
{
    bool is_page = message->as_page || (message->lane != WP__LANE__ROUTINE && !message->is_announcement);
    bool has_list = message->level >= 7 || (message->status && message->status->level >= 7);
    return wp_group_id_of_chat(message->chat) && !(is_page && has_list);
}
