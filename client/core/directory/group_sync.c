/* 1. Every difference between two member lists appears in the conversation, also if the cluster's change log
 *    does not explain it.
 * 2. A name leaves only for somebody in a member list that was fetched after they asked or were added.
 * 3. `outdated` is cleared when an RPC is opened, so a notice that overtakes its answer causes another. If
 * the process ends in between, the list that is fetched at each start shows the difference. */
#include "client/core/directory/group_sync.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/outbox.h"
#include "client/core/people/groups.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "proto/search.h"

#define LIST_MS (6ULL * 3600 * 1000) /* Only needed if a notice has expired or was displaced. */
#define LIST_RETRY_MS 15000U
#define WELCOME_WAIT_MS 20000U /* A new member waits this long for the name before asking for it. */
#define ASK_PAUSE_MS UINT64_C(60000)
#define ASK_DOUBLINGS_MAX 10U
#define ASKED_AT_ONCE 3U
#define ASKERS_MAX 32U
#define QUESTIONS_MAX 8U /* Groups wait while this many RPCs are open, and leave the rest to messages. */
#define CLOCK_MARGIN_MS 60000U

/* Returns the stored group or a new, outdated one. NULL after a failure. */
static Wp__HomeGroup *group_ensure(struct wp_core *core, const char *id)
{
    Wp__HomeGroup *group = wp_groups_find(core, id);
    if (group || core->failed) {
        return group;
    }
    group = wp_arena_alloc(&core->arena, sizeof *group);
    if (!group) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    wp__home_group__init(group);
    group->id = wp_text_copy(core, id);
    group->outdated = true;
    return group;
}

static void pages_mark(struct wp_core *core, const char *chat, bool is_out)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_PAGES);
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *page;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, &row, &page) == WP_OK && strcmp(page->chat, chat) == 0) {
            page->is_from_former_group = is_out;
            wp_message_change_quietly(core, &row, page);
        }
        wp_scope_end(core, outer);
    }
}

/* Saves the group and tells the programs. */
static void group_publish(struct wp_core *core, const Wp__HomeGroup *group)
{
    char chat[WP_ADDRESS_SIZE];
    wp_address_format_chat(WP_ADDRESS_TEAM, group->id, chat);
    bool was_out = wp_groups_is_out(wp_groups_find(core, group->id));
    wp_groups_save(core, group);
    if (wp_groups_is_out(group) != was_out) {
        pages_mark(core, chat, !was_out);
    }
    wp_effect_tell(core, 0, json_pack("{s:s, s:s}", "event", "group", "chat", chat));
}

static void members_expire(struct wp_core *core, const char *id)
{
    char address[WP_ADDRESS_SIZE];
    Wp__HomeContact *contact;
    wp_address_format(WP_ADDRESS_TEAM, id, address);
    if (wp_contact_load(core, address, &contact) == WP_OK && !contact->stale) {
        contact->stale = true;
        wp_contact_save(core, contact);
    }
}

static void group_outdate(struct wp_core *core, Wp__HomeGroup *group)
{
    group->outdated = true;
    wp_groups_save(core, group);
    members_expire(core, group->id);
}

void wp_groups_refresh(struct wp_core *core, const char *id)
{
    Wp__HomeGroup *group = group_ensure(core, id);
    if (group) {
        group_outdate(core, group);
    }
}

bool wp_groups_notice(struct wp_core *core, const struct wp_connection_receipt *receipt)
{
    if (!receipt->notice || !wp_slice_equal(receipt->state, wp_text_slice("group"))) {
        return false;
    }
    char id[WP_GROUP_ID_SIZE + 1];
    (void)snprintf(id, sizeof id, "%.*s", (int)receipt->person.size, (const char *)receipt->person.data);
    wp_effect_acknowledge(core, receipt->packet_id);
    Wp__HomeGroup *group = wp_group_id_valid(id) ? group_ensure(core, id) : NULL;
    if (group) {
        group->expired = wp_slice_equal(receipt->error, wp_text_slice(wp_error_slug(WP_E_EXPIRED)));
        group->ask_ms = group->epoch ? group->ask_ms : core->now_ms + WELCOME_WAIT_MS;
        group_outdate(core, group);
    }
    return true;
}

/* A letter to one user about the group. The outbox adds the name if `letter.to_team` is set. */
static void letter_queue(
    struct wp_core *core, const Wp__HomeGroup *group, const char *user, Wp__Letter letter)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    uint8_t id[WP_UUID_SIZE];
    wp_id_make(core, id);
    outgoing.id = letter.id = wp_lend_bytes(id, sizeof id);
    outgoing.to = wp_lend_text(user);
    outgoing.alone = letter.welcome;
    letter.to = group->id;
    letter.to_team = letter.kind != WP__LETTER__KIND__GROUP_NAME_ASK;
    letter.written_ms = core->now_ms;
    letter.time_corrected = true;
    (void)wp_outbox_add(core, &outgoing, &letter);
}

static void kind_queue(
    struct wp_core *core, const Wp__HomeGroup *group, const char *user, Wp__Letter__Kind kind)
{
    Wp__Letter letter = WP__LETTER__INIT;
    letter.kind = kind;
    letter_queue(core, group, user, letter);
}

/* A welcome is a text, so it wakes the phone. */
static void welcomes_queue(struct wp_core *core, const Wp__HomeGroup *group, const Wp__GroupChange *change)
{
    char text[WP_PROFILE_TEXT_MAX + 64] = "I have added you to this group.";
    if (group->name) {
        (void)snprintf(text, sizeof text, "I have added you to the group \"%s\".", group->name->text);
    }
    Wp__Letter letter = WP__LETTER__INIT;
    letter.text = wp_binary(wp_text_slice(text));
    letter.welcome = true;
    for (size_t i = 0; i < change->n_users; i++) {
        if (strcmp(change->users[i], core->identity.user) == 0) {
            kind_queue(core, group, change->users[i], WP__LETTER__KIND__GROUP_NAME);
        } else if (wp_groups_lists(group->members, group->n_members, change->users[i])) {
            letter_queue(core, group, change->users[i], letter);
        }
    }
}

static bool is_joining(const Wp__GroupChange *change)
{
    return change->kind == WP_CHANGE(CREATE) || change->kind == WP_CHANGE(ADD);
}

/* A change is unread if it has put this user into the group or out of it since this device exists. */
static void line_add(struct wp_core *core, const Wp__HomeGroup *group, Wp__GroupChange *change)
{
    const char *own = core->identity.user;
    char chat[WP_ADDRESS_SIZE];
    uint8_t id[WP_UUID_SIZE];
    int64_t key;
    wp_id_make(core, id);
    wp_address_format_chat(WP_ADDRESS_TEAM, group->id, chat);
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    message.id = wp_lend_bytes(id, sizeof id);
    message.chat = chat;
    message.from = wp_lend_text(WP_SERVICE_NAME);
    message.from_device = wp_lend_text("cluster");
    message.time_ms = change->time_ms && change->time_ms < core->now_ms ? change->time_ms : core->now_ms;
    message.change = change;
    bool unread = (is_joining(change) || change->kind == WP_CHANGE(EXCLUDED)) &&
                  strcmp(change->user, own) != 0 && wp_groups_lists(change->users, change->n_users, own) &&
                  message.time_ms + CLOCK_MARGIN_MS >= wp_order_enrolled_ms(core);
    (void)wp_message_add(
        core, &message, unread ? WP__HOME_STATE__HOME_NEW : WP__HOME_STATE__HOME_SEEN, wp_slice("", 0), &key);
}

static void own_line_add(
    struct wp_core *core, const Wp__HomeGroup *group, Wp__GroupChange__Kind kind, uint64_t time_ms)
{
    Wp__GroupChange change = WP__GROUP_CHANGE__INIT;
    char *own = wp_lend_text(core->identity.user);
    change.kind = kind;
    change.time_ms = time_ms;
    change.users = &own;
    change.n_users = 1;
    line_add(core, group, &change);
}

static void membership_end(struct wp_core *core, Wp__HomeGroup *group, Wp__GroupChange__Kind kind)
{
    bool was_member = group->n_members > 0;
    group->epoch += group->epoch == 0;
    group->n_members = group->n_owners = group->n_askers = 0;
    group_publish(core, group);
    members_expire(core, group->id);
    if (was_member) {
        own_line_add(core, group, kind, 0);
    }
}

void wp_groups_left(struct wp_core *core, const char *id)
{
    Wp__HomeGroup *group = wp_groups_find(core, id);
    if (group) {
        membership_end(core, group, WP_CHANGE(LEAVE));
    }
}

static bool names_valid(char *const *users, size_t count)
{
    size_t i = 0;
    while (i < count && wp_address_valid(users[i])) {
        i++;
    }
    return i == count;
}

/* Whether the change is well-formed and newer than `old`. */
static bool is_news(const Wp__HomeGroup *old, const Wp__GroupChange *change)
{
    return change->epoch > old->epoch && (uint32_t)change->kind <= WP_CHANGE(OWNER) && change->n_users > 0 &&
           names_valid(change->users, change->n_users) &&
           (!change->user[0] || wp_address_valid(change->user));
}

/* Whether `user` would be a member if nothing had happened since `old` but the logged changes. */
static bool is_expected(const Wp__HomeGroup *old, const Wp__GroupInfo *info, const char *user)
{
    for (size_t i = info->n_changes; i-- > 0;) {
        const Wp__GroupChange *change = info->changes[i];
        if (change->kind != WP_CHANGE(OWNER) && wp_groups_lists(change->users, change->n_users, user) &&
            is_news(old, change)) {
            return is_joining(change);
        }
    }
    return wp_groups_lists(old->members, old->n_members, user);
}

/* One line for those of `users` whom the change log would not have where they are. */
static void surprises_add(struct wp_core *core, const Wp__HomeGroup *old, const Wp__Team *team, bool members)
{
    char *const *users = members ? team->members : old->members;
    size_t count = members ? team->n_members : old->n_members;
    Wp__GroupChange change = WP__GROUP_CHANGE__INIT;
    change.kind = members ? WP_CHANGE(ADD) : WP_CHANGE(REMOVE);
    change.users = (char **)wp_arena_alloc(&core->arena, (count + 1) * sizeof(char *));
    wp_core_fail(core, change.users ? WP_OK : WP_E_NOMEM);
    for (size_t i = 0; change.users && i < count; i++) {
        if (wp_groups_lists(team->members, team->n_members, users[i]) == members &&
            is_expected(old, team->group, users[i]) != members) {
            change.users[change.n_users++] = users[i];
        }
    }
    if (change.n_users > 0) {
        line_add(core, old, &change);
    }
}

static void changes_handle(
    struct wp_core *core, const Wp__HomeGroup *old, const Wp__HomeGroup *group, const Wp__Team *team)
{
    const Wp__GroupInfo *info = team->group;
    const struct wp_core_identity *own = &core->identity;
    if (!is_expected(old, info, own->user)) { /* The log no longer reaches back to this user's arrival. */
        own_line_add(core, group, WP_CHANGE(ADD), info->n_changes > 0 ? info->changes[0]->time_ms : 0);
    }
    for (size_t i = 0; i < info->n_changes; i++) {
        Wp__GroupChange *change = info->changes[i];
        if (!is_news(old, change)) {
            continue;
        }
        line_add(core, group, change);
        /* An earlier device may have had this one's name. */
        if (is_joining(change) && strcmp(change->user, own->user) == 0 &&
            strcmp(change->device, own->device) == 0 &&
            change->time_ms + CLOCK_MARGIN_MS >= wp_order_enrolled_ms(core)) {
            welcomes_queue(core, group, change);
        }
    }
    if (old->n_members > 0) {
        surprises_add(core, old, team, true);
        surprises_add(core, old, team, false);
    }
}

/* A group that this device has created gets its pending name. */
static void name_adopt(struct wp_core *core, Wp__HomeGroup *group, const Wp__GroupInfo *info)
{
    struct wp_scan scan = wp_groups_scan(WP_GROUPS_PENDING);
    for (Wp__HomeGroup *pending; !group->name && (pending = wp_groups_next(core, &scan));) {
        pending->name->placement = info->placement;
        if (wp_group_id_matches(group->id, pending->name)) {
            group->name = pending->name;
            wp_groups_delete(core, pending);
        }
    }
}

void wp_groups_answer(struct wp_core *core, const char *id, const Wp__Team *team)
{
    static Wp__GroupInfo no_info = WP__GROUP_INFO__INIT;
    Wp__HomeGroup *group = wp_group_id_valid(id) ? group_ensure(core, id) : NULL;
    if (!group) {
        return;
    }
    core->groups.check_ms = 0;
    if (team && !team->group && !group->name && group->epoch == 0) {
        return; /* A team from before feature level 3 can have a name of this form. */
    }
    if (!team || !wp_groups_lists(team->members, team->n_members, core->identity.user)) {
        Wp__GroupChange__Kind kind = group->expired ? WP_CHANGE(EXPIRED) : WP_CHANGE(EXCLUDED);
        membership_end(core, group, strcmp(core->groups.leaving, id) == 0 ? WP_CHANGE(LEAVE) : kind);
        return;
    }
    Wp__Team answer = *team;
    answer.group = team->group ? team->group : &no_info;
    const Wp__HomeGroup old = *group;
    name_adopt(core, group, answer.group);
    group->epoch = team->epoch ? team->epoch : 1;
    group->members = team->members;
    group->n_members = team->n_members;
    group->owners = answer.group->owners;
    group->n_owners = answer.group->n_owners;
    for (; !group->outdated && group->n_askers > 0; group->n_askers--) {
        const char *asker = group->askers[group->n_askers - 1];
        if (wp_groups_lists(group->members, group->n_members, asker)) {
            kind_queue(core, group, asker, WP__LETTER__KIND__GROUP_NAME);
        }
    }
    if (old.epoch != group->epoch || old.n_members != group->n_members || old.name != group->name) {
        group_publish(core, group);
    } else {
        wp_groups_save(core, group);
    }
    changes_handle(core, &old, group, &answer);
}

static void asker_add(struct wp_core *core, Wp__HomeGroup *group, const char *user)
{
    char *askers[ASKERS_MAX];
    if (group->n_askers >= ASKERS_MAX || wp_groups_lists(group->askers, group->n_askers, user)) {
        return;
    }
    for (size_t i = 0; i < group->n_askers; i++) {
        askers[i] = group->askers[i];
    }
    Wp__HomeGroup asked = *group;
    askers[asked.n_askers++] = wp_lend_text(user);
    asked.askers = askers;
    asked.outdated = true;
    wp_groups_save(core, &asked);
}

bool wp_groups_letter(
    struct wp_core *core, const char *sender, const char *team, bool authenticated, const Wp__Letter *letter)
{
    bool asks = letter->kind == WP__LETTER__KIND__GROUP_NAME_ASK;
    const char *id = team[0] ? team : letter->to_team || asks ? letter->to : "";
    if (!wp_group_id_valid(id)) {
        return false;
    }
    Wp__HomeGroup *group = group_ensure(core, id);
    if (!group) {
        return true;
    }
    if (asks && authenticated && group->name && group->n_members > 0) {
        asker_add(core, group, sender);
    } else if (!asks && !group->name && letter->group_name && wp_group_id_matches(id, letter->group_name)) {
        group->name = letter->group_name;
        group_publish(core, group);
    } else if (!asks && group->outdated) {
        wp_groups_save(core, group); /* It may be new. */
    }
    return asks || letter->welcome || letter->kind == WP__LETTER__KIND__GROUP_NAME;
}

bool wp_groups_lacks(struct wp_core *core, const char *chat, const char *user)
{
    const char *id = wp_group_id_of_chat(chat);
    const Wp__HomeGroup *group = id ? wp_groups_find(core, id) : NULL;
    return group && group->n_members > 0 && !wp_groups_lists(group->members, group->n_members, user);
}

void wp_groups_listed(struct wp_core *core, const Wp__Directory *page)
{
    struct wp_groups *state = &core->groups;
    json_t *listed = json_object();
    char last[sizeof state->listed_until] = "";
    for (size_t i = 0; i < page->n_teams; i++) {
        const Wp__DirectoryEntry *entry = page->teams[i];
        bool fits = wp_group_id_valid(entry->id) && strcmp(entry->id, state->listed_until) > 0;
        Wp__HomeGroup *group = fits ? group_ensure(core, entry->id) : NULL;
        if (!group) {
            continue;
        }
        json_object_set_new(listed, entry->id, json_true());
        (void)snprintf(last, sizeof last, "%s", entry->id);
        if (group->epoch != entry->epoch || group->n_members == 0) {
            group_outdate(core, group);
        }
    }
    bool more = page->more && last[0];
    bool partial = page->partial;
    struct wp_scan scan = wp_groups_scan(WP_GROUPS_ALL);
    for (Wp__HomeGroup *group; !partial && (group = wp_groups_next(core, &scan));
        wp_arena_reset(&core->arena)) {
        bool covered = strcmp(group->id, state->listed_until) > 0 && (!more || strcmp(group->id, last) <= 0);
        if (covered && !wp_groups_is_out(group) && !json_object_get(listed, group->id)) {
            group_outdate(core, group);
        }
    }
    json_decref(listed);
    if (partial) {
        state->list_ms = core->now_ms + LIST_RETRY_MS;
        return;
    }
    (void)snprintf(state->listed_until, sizeof state->listed_until, "%s", more ? last : "");
    state->list_ms = more ? 0 : core->now_ms + LIST_MS;
}

static void list_ask(struct wp_core *core)
{
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.count = WP_SEARCH_HITS_MAX;
    if (!core->groups.listed_until[0]) {
        ask.text = wp_lend_text(wp_address_prefix(WP_ADDRESS_TEAM));
        (void)wp_question_ask(core, "directory", WP_TEAMS_QUESTION, NULL, &ask.base);
    }
    ask.groups = true;
    ask.text = core->groups.listed_until;
    if (wp_question_ask(core, "directory", WP_GROUPS_QUESTION, NULL, &ask.base) == WP_OK) {
        core->groups.list_ms = core->now_ms + LIST_MS;
    }
}

/* Asks this user's other devices and the next few members, others each time. */
static void name_ask(struct wp_core *core, Wp__HomeGroup *group)
{
    size_t own = 0;
    size_t others = group->n_members - 1;
    while (own < others && strcmp(group->members[own], core->identity.user) != 0) {
        own++;
    }
    kind_queue(core, group, core->identity.user, WP__LETTER__KIND__GROUP_NAME_ASK);
    for (size_t i = 0; i < ASKED_AT_ONCE && i < others; i++) {
        size_t distance = 1 + ((size_t)group->asked * ASKED_AT_ONCE + i) % others;
        kind_queue(core, group, group->members[(own + distance) % group->n_members],
            WP__LETTER__KIND__GROUP_NAME_ASK);
    }
    group->ask_ms = core->now_ms +
                    (ASK_PAUSE_MS << (group->asked < ASK_DOUBLINGS_MAX ? group->asked : ASK_DOUBLINGS_MAX));
    group->asked++;
    wp_groups_save(core, group);
}

/* Returns when the group next needs attention. The answer to an open RPC brings it too. */
static uint64_t group_attend(struct wp_core *core, Wp__HomeGroup *group)
{
    if (wp_question_open(core, "team", group->id)) {
        return UINT64_MAX;
    }
    if (group->outdated) {
        group->outdated = wp_question_team(core, group->id) != WP_OK;
        wp_groups_save(core, group);
        return UINT64_MAX;
    }
    if (core->now_ms >= group->ask_ms) {
        name_ask(core, group);
    }
    return group->ask_ms;
}

void wp_groups_turn(struct wp_core *core)
{
    struct wp_groups *state = &core->groups;
    if (!core->up || core->failed) {
        return;
    }
    if (core->now_ms >= state->list_ms) {
        list_ask(core);
    }
    if (core->now_ms < state->check_ms || wp_questions_count(core) >= QUESTIONS_MAX) {
        return;
    }
    uint64_t due_ms = UINT64_MAX;
    struct wp_scan scan = wp_groups_scan(WP_GROUPS_BUSY);
    wp_arena_reset(&core->arena);
    for (Wp__HomeGroup *group; due_ms > 0 && (group = wp_groups_next(core, &scan));
        wp_arena_reset(&core->arena)) {
        uint64_t next_ms = wp_questions_count(core) < QUESTIONS_MAX ? group_attend(core, group) : 0;
        due_ms = next_ms < due_ms ? next_ms : due_ms;
    }
    state->check_ms = due_ms;
}
