/* A thread's messages are found through references in the table STATS, whose group is the negated key of
 * the page. An orphan, whose page has not arrived, waits in a group made from the page's sender and id. */
#include "client/core/history/thread.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/former_readers.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/status/home_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/page/codec.h"

/* A device that lacks a page takes a later message for it, and names that in its replies. */
#define DEPTH_MAX 4U
#define PAGES_COMPARED_MAX 200U

/* The message that this one names as its page. A reply from release 0.3.0 names only a role's message.
 * *key is that of the message, or 0 if it is not stored yet, and becomes the page's. */
static bool parent_find(
    struct wp_core *core, const Wp__HomeMessage *message, int64_t *key, Wp__HomeMessage **ret_parent)
{
    Wp__Reference reference = WP__REFERENCE__INIT;
    struct wp_row row;
    Wp__HomeMessage *parent;
    if (*key != 0 && message->page_key == 0 && (message->lane == WP__LANE__STAT || message->is_page)) {
        return false; /* It may be filed as an answer to a role's message, but is a page of its own. */
    }
    if (message->thread && message->thread->page) {
        reference = *message->thread->page;
    } else if (message->reply && !message->mine) {
        reference.sender = wp_lend_text(core->identity.user);
        reference.id = message->reply->id;
    } else {
        return false;
    }
    if (wp_reference_find(core, &reference, &row, &parent) != WP_OK) {
        return false;
    }
    if (*key != 0 && message->page_key == 0 && strcmp(parent->chat, message->chat) != 0) {
        return false; /* It was not filed with that page. */
    }
    *key = row.key;
    *ret_parent = parent;
    return true;
}

/* Replaces a message and its key by those of its page. */
static void page_find(struct wp_core *core, int64_t *key, Wp__HomeMessage **message)
{
    const Wp__Thread *said = (*message)->thread;
    for (unsigned depth = 0; depth < DEPTH_MAX && parent_find(core, *message, key, message); depth++) {
        if (said && said->is_chosen && (*message)->page_key == 0) {
            return; /* A forwarded chat message is the page, and not whatever that quotes. */
        }
    }
}

void wp_thread_load(struct wp_core *core, int64_t key, Wp__HomeMessage *message, struct wp_thread *ret_thread)
{
    page_find(core, &key, &message);
    struct wp_scan scan = {.table = WP_TABLE_STATS, .down = true, .by_group = true, .group = -key};
    struct wp_row row;
    int64_t newest_first[WP_THREAD_MESSAGES_MAX];
    size_t count = 0;
    while (key != 0 && count < WP_THREAD_MESSAGES_MAX && wp_store_next(core->store, &scan, &row) == WP_OK) {
        newest_first[count++] = row.state;
    }
    *ret_thread = (struct wp_thread){.key = key, .page = message, .count = count};
    for (size_t i = 0; i < count; i++) {
        ret_thread->keys[i] = newest_first[count - 1 - i];
    }
}

static void reference_add(struct wp_core *core, int64_t group, int64_t key)
{
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    struct wp_row row = {.group = group, .state = key, .time_ms = core->now_ms};
    reference.message = key;
    wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
}

static int64_t orphans_group(const struct wp_core *core, const char *sender, ProtobufCBinaryData id)
{
    uint8_t mark[WP_MARK_SIZE];
    wp_message_mark(core, sender, wp_binary_slice(id), mark);
    return (int64_t)wp_get_u64le(mark);
}

void wp_people_add(const struct wp_core *core, struct wp_people *people, const char *name)
{
    if (people->count < WP_THREAD_PEOPLE_MAX && wp_address_valid(name) &&
        strcmp(name, core->identity.user) != 0 && !wp_names_have(people->names, people->count, name)) {
        people->names[people->count++] = wp_lend_text(name);
    }
}

/* Whoever a recalled message has forwarded the page to is not among its people. */
static void message_people(struct wp_core *core, const Wp__HomeMessage *message, struct wp_people *people)
{
    if (message->sealing == WP__SEALING__DEVICE || wp_message_claims_person(core, message)) {
        wp_people_add(core, people, message->from);
    }
    for (size_t i = 0; message->thread && !message->recall && i < message->thread->n_people; i++) {
        wp_people_add(core, people, message->thread->people[i]);
    }
}

static void addressees_add(const struct wp_core *core, const Wp__HomeMessage *page, struct wp_people *people)
{
    struct wp_address to = wp_message_address(page);
    if (!page->mine) {
        wp_people_add(core, people, page->unreached ? "" : page->addressed);
    } else if (to.kind == WP_ADDRESS_USER) {
        wp_people_add(core, people, to.name);
    }
    for (size_t i = 0; page->mine && to.kind == WP_ADDRESS_ROLE && i < page->n_people; i++) {
        if (page->people[i]->state != WP__HOME_STATE__HOME_REFUSED) {
            wp_people_add(core, people, page->people[i]->person);
        }
    }
    /* Until somebody takes it, any cover who was rung may be about to. */
    const Wp__HomeStat *stat = page->stat;
    bool is_untaken = page->mine && stat && stat->n_takers == 0 && !stat->closed;
    for (size_t i = 0; is_untaken && to.kind != WP_ADDRESS_TEAM && i < stat->n_covers; i++) {
        if (wp_message_plans_for(page, stat->covers[i])) {
            wp_people_add(core, people, stat->covers[i]);
        }
    }
}

void wp_thread_people(struct wp_core *core, const struct wp_thread *thread, struct wp_people *people)
{
    const Wp__HomeMessage *page = thread->page;
    message_people(core, page, people);
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (wp_part_is_engaged(status, part)) {
            wp_people_add(core, people, part->name);
        }
    }
    addressees_add(core, page, people);
    const size_t kept = people->count;
    for (size_t i = thread->count; i-- > 0;) {
        struct wp_row row;
        Wp__HomeMessage *message;
        size_t known = people->count;
        struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &message) == WP_OK) {
            message_people(core, message, people);
        }
        struct wp_arena scope = core->arena; /* New names must outlive it. */
        core->arena = outer;
        for (; known < people->count; known++) {
            people->names[known] = wp_text_copy(core, people->names[known]);
        }
        wp_arena_fini(&scope);
    }
    wp_former_readers_remove(core, thread, people, kept);
}

bool wp_page_can_travel(const Wp__HomeMessage *message)
{
    return wp_message_is_page(message) && strcmp(message->from, WP_SERVICE_NAME) != 0;
}

bool wp_recent_page_find(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_PAGES);
    int64_t key, found = 0;
    for (unsigned i = 0; i < PAGES_COMPARED_MAX && found == 0 && (key = wp_list_next(core, &scan)); i++) {
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, ret_row, ret_page) == WP_OK &&
            wp_slice_equal(wp_binary_slice((*ret_page)->id), id)) {
            found = key;
        }
        wp_scope_end(core, outer);
    }
    return found != 0 && wp_message_get(core, found, ret_row, ret_page) == WP_OK;
}

size_t wp_open_pages_count(struct wp_core *core, const char *chat, int64_t *ret_oldest)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_ACTIVE_PAGES);
    size_t count = 0;
    *ret_oldest = 0;
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *page;
        struct wp_work work = {0};
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, &row, &page) == WP_OK && wp_message_is_page(page) &&
            strcmp(page->chat, chat) == 0) {
            wp_work_get(core, &row, page, &work);
        }
        wp_scope_end(core, outer);
        count += work.is_open;
        if (work.is_open && (count == 1 || key < *ret_oldest)) {
            *ret_oldest = key;
        }
    }
    return count;
}

/* Unknown fields are left out of this and the following copies, because they would be stored. */
static Wp__Reference *reference_copy(struct wp_core *core, const Wp__Reference *said)
{
    if (!said || said->id.len != WP_UUID_SIZE || !wp_address_valid(said->sender)) {
        return NULL;
    }
    Wp__Reference reference = WP__REFERENCE__INIT;
    reference.sender = said->sender;
    reference.id = said->id;
    return wp_arena_copy(core, &reference, sizeof reference, 0);
}

static bool names_valid(char *const *names, size_t count)
{
    bool valid = count <= WP_THREAD_PEOPLE_MAX;
    for (size_t i = 0; i < count && valid; i++) {
        valid = wp_address_valid(names[i]);
    }
    return valid;
}

static Wp__Thread *thread_copy(struct wp_core *core, const Wp__Thread *said)
{
    Wp__Thread thread = WP__THREAD__INIT;
    thread.page = reference_copy(core, said->page);
    thread.is_chosen = said->is_chosen;
    thread.effect = said->effect;
    thread.is_escalating = said->is_escalating;
    thread.is_quiet = said->is_quiet;
    thread.is_automatic = said->is_automatic;
    thread.is_correction = said->is_correction;
    if (said->heading.len == WP_UUID_SIZE) {
        thread.heading = said->heading;
    }
    thread.quote = reference_copy(core, said->quote);
    if (thread.page && names_valid(said->people, said->n_people) &&
        names_valid(said->newcomers, said->n_newcomers)) {
        thread.people = said->people;
        thread.n_people = said->n_people;
        thread.newcomers = said->newcomers;
        thread.n_newcomers = said->n_newcomers;
    }
    return wp_arena_copy(core, &thread, sizeof thread, 0);
}

/* A page is open to those whom the cluster rings, which this device may not know. Into any other
 * conversation, only its people can write. */
static bool admits(struct wp_core *core, const struct wp_thread *thread, const Wp__HomeMessage *message)
{
    struct wp_people people = {0};
    if (wp_page_can_travel(thread->page)) {
        return true;
    }
    if (wp_group_id_of_chat(thread->page->chat) || wp_group_id_of_chat(message->chat)) {
        return false;
    }
    if (message->mine) {
        return true;
    }
    /* Any member may forward a team's chat, and only its writer's device is sure to know the members. */
    if (message->thread && message->thread->n_newcomers > 0 &&
        wp_message_address(thread->page).kind == WP_ADDRESS_TEAM &&
        (!thread->page->mine || wp_message_had(thread->page, message->from))) {
        return true;
    }
    wp_thread_people(core, thread, &people);
    return wp_names_have(
        people.names, people.count, message->passed_by[0] ? message->passed_by : message->from);
}

static bool involves(const struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    const struct wp_page_part *part = wp_part_find(status, person);
    if (strcmp(page->from, person) == 0 || (part && wp_part_is_named(status, part))) {
        return true;
    }
    return page->mine &&
           (wp_message_had(page, person) || (page->n_people == 0 && wp_message_plans_for(page, person)) ||
               (page->stat && wp_names_have(page->stat->covers, page->stat->n_covers, person)));
}

/* Whether the reply's writer had another page with this user in the 12 hours before. Release 0.4.0 guesses
 * among those, finished or not. */
static bool has_other_page(struct wp_core *core, int64_t page, const Wp__HomeMessage *reply)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_PAGES);
    uint64_t written_ms = wp_message_written_ms(reply);
    bool found = false, is_past = false;
    int64_t key;
    for (unsigned i = 0; i < PAGES_COMPARED_MAX && !found && !is_past && (key = wp_list_next(core, &scan));
        i++) {
        struct wp_row row;
        Wp__HomeMessage *other;
        const struct wp_arena outer = wp_scope_begin(core);
        if (key != page && wp_message_get(core, key, &row, &other) == WP_OK && wp_message_is_page(other) &&
            !other->lacks_page) {
            uint64_t other_ms = wp_message_written_ms(other);
            is_past = !other->is_page && row.time_ms + 2 * WP_SHIFT_MS < written_ms;
            bool is_current =
                other_ms + WP_SHIFT_MS > written_ms || wp_home_work_get(core, NULL, other).is_own;
            bool shares_team = wp_message_address(other).kind == WP_ADDRESS_TEAM &&
                               strcmp(other->chat, reply->chat) == 0 && !reply->non_member;
            found =
                other_ms <= written_ms && is_current && (shares_team || involves(core, other, reply->from));
        }
        wp_scope_end(core, outer);
    }
    return found;
}

/* A team is not told when one of its chat messages is forwarded, so members go on replying in its chat. On
 * the page's screen, such a reply would seem to have reached the new reader. */
static bool is_team_chat(const Wp__HomeMessage *page, const Wp__HomeMessage *reply)
{
    return page->is_page && !page->as_page && page->lane == WP__LANE__ROUTINE &&
           reply->lane == WP__LANE__ROUTINE && wp_message_address(reply).kind == WP_ADDRESS_TEAM &&
           strcmp(reply->from, page->from) != 0;
}

/* A team's new member, or a new phone, has the team's earlier page in its sender's conversation. */
static bool is_to_pages_team(const Wp__HomeMessage *page, const Wp__HomeMessage *reply)
{
    return !reply->mine && (page->lane != WP__LANE__ROUTINE || page->as_page) &&
           strcmp(reply->chat, page->addressed) == 0;
}

/* Returns the key of the first message of the thread that `message` joins, or 0. If that is a page, the
 * message stands on its screen. */
static int64_t page_join(struct wp_core *core, bool stays, Wp__HomeMessage *message)
{
    struct wp_thread thread;
    const Wp__Thread *said = message->thread;
    wp_thread_load(core, 0, message, &thread);
    message->lacks_page = said && said->page;
    bool is_itself = strcmp(thread.page->from, message->from) == 0 &&
                     wp_slice_equal(wp_binary_slice(thread.page->id), wp_binary_slice(message->id));
    if (is_itself || thread.page->page_key != 0 || thread.page->change) {
        return 0;
    }
    bool was_to_chat = strcmp(message->chat, thread.page->chat) == 0;
    if (!was_to_chat) {
        bool can_move = !stays || (!core->is_upgrading && is_to_pages_team(thread.page, message));
        if (!can_move || !admits(core, &thread, message)) {
            return 0;
        }
        message->chat = thread.page->chat;
    }
    message->lacks_page = false;
    bool is_chosen = said && (said->is_chosen || said->n_newcomers > 0);
    if (!is_chosen && was_to_chat && is_team_chat(thread.page, message)) {
        return 0;
    }
    if (message->lane != WP__LANE__STAT && (is_chosen || wp_message_is_page(thread.page))) {
        message->page_key = thread.key;
        bool may_be_new_page = said && !said->quote && strcmp(message->from, thread.page->from) == 0;
        message->is_ambiguous = !is_chosen && !message->mine && !message->lost &&
                                (may_be_new_page || has_other_page(core, thread.key, message));
    } else if (message->lane == WP__LANE__URGENT) {
        message->is_page = true;
    }
    return thread.key;
}

int64_t wp_thread_file(struct wp_core *core, const Wp__Thread *said, bool stays, Wp__HomeMessage *message)
{
    if (said) {
        message->thread = thread_copy(core, said);
    }
    return page_join(core, stays, message);
}

/* A stored reply makes its message a page, and brings back a page that this user had put away. */
static void effects_record(struct wp_core *core, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    const Wp__Thread *thread = reply->thread;
    if (!thread || wp_message_get(core, reply->page_key, &row, &page) != WP_OK) {
        return;
    }
    bool is_forward = wp_message_introduces(reply, core->identity.user);
    bool asks = is_forward || (!thread->is_quiet && !reply->mine);
    bool comes_back = asks && (page->is_put_away || page->finished_ms != 0) && !page->recall &&
                      !wp_stat_of(page)->withdrawn;
    if (wp_message_is_page(page) && !is_forward && !comes_back) {
        return;
    }
    page->is_page = page->is_page || !wp_message_is_page(page);
    if (is_forward) {
        page->was_escalating = thread->is_escalating;
    }
    if (comes_back) {
        page->is_put_away = false;
        page->finished_ms = 0;
    }
    wp_message_change_quietly(core, &row, page);
}

/* Files a stored message again. Returns whether it has joined a thread. */
static bool refile(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    int64_t page = 0;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, key, &row, &message) == WP_OK) {
        const char *chat = message->chat;
        enum wp_address_kind kind = wp_message_address(message).kind;
        page =
            page_join(core, kind == WP_ADDRESS_TEAM || (message->mine && kind != WP_ADDRESS_NONE), message);
        if (page != 0) {
            reference_add(core, -page, key);
            wp_message_replace(core, &row, chat, message, wp_slice(NULL, 0));
            effects_record(core, message);
        }
    }
    wp_scope_end(core, outer);
    return page != 0;
}

/* Moves the orphans that name a message, and the replies that took them for their page, to its thread. */
static void orphans_adopt(struct wp_core *core, const char *sender, ProtobufCBinaryData id)
{
    struct wp_scan orphans = {
        .table = WP_TABLE_STATS, .by_group = true, .group = orphans_group(core, sender, id)};
    struct wp_row orphan, reply;
    while (wp_store_next(core->store, &orphans, &orphan) == WP_OK) {
        if (!refile(core, orphan.state)) {
            continue;
        }
        int64_t end = wp_store_key_next(core->store, WP_TABLE_STATS);
        struct wp_scan replies = {.table = WP_TABLE_STATS, .by_group = true, .group = -orphan.state};
        while (wp_store_next(core->store, &replies, &reply) == WP_OK && reply.key < end) {
            if (refile(core, reply.state)) {
                wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, reply.key));
            }
        }
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, orphan.key));
    }
}

void wp_thread_add(struct wp_core *core, int64_t page, int64_t key, const Wp__HomeMessage *message)
{
    const Wp__Reference *named = message->thread ? message->thread->page : NULL;
    if (page == 0 && named) {
        reference_add(core, orphans_group(core, named->sender, named->id), key);
    } else if (page != 0 && page != key) {
        reference_add(core, -page, key);
        effects_record(core, message);
    }
    if (page != 0 && named &&
        message->thread->n_newcomers > 0) { /* A newcomer's reply can overtake the forward. */
        orphans_adopt(core, named->sender, named->id);
    }
    orphans_adopt(core, message->from, message->id);
}

void wp_thread_remove(struct wp_core *core, int64_t page, int64_t key)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = -page};
    struct wp_row row;
    while (!core->failed && wp_store_next(core->store, &scan, &row) == WP_OK) {
        if (row.state == key) {
            wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, row.key));
        }
    }
}

void wp_thread_upgrade(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    page_join(core, true, message);
    if (message->page_key != 0 && !message->thread) { /* Release 0.3.0 kept no references. */
        reference_add(core, -message->page_key, row->key);
    }
    if (message->page_key != 0 || message->lacks_page || wp_message_is_page(message)) {
        wp_message_change_quietly(core, row, message);
        effects_record(core, message);
    }
}
