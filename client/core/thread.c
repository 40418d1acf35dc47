/* A thread's messages are found through references in the table STATS, whose group is the negated key of
 * the page. An orphan, whose page has not arrived, waits in a group made from the page's sender and id. */
#include "client/core/thread.h"

#include <string.h>

#include "base/error.h"
#include "client/core/messages.h"
#include "client/core/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

/* A device that lacks a page takes a later message for it, and names that in its replies. */
#define DEPTH_MAX 4U

/* The message that this one names as its page. A reply from release 0.3.0 names only a role's message.
 * *key is that of the message, or 0 if it is not stored yet, and becomes the page's. */
static bool parent_find(
    struct wp_core *core, const Wp__HomeMessage *message, int64_t *key, Wp__HomeMessage **ret_parent)
{
    Wp__Reference reference = WP__REFERENCE__INIT;
    struct wp_row row;
    Wp__HomeMessage *parent;
    if (*key != 0 && message->lane == WP__LANE__STAT) {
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
    if (*key != 0 && strcmp(parent->chat, message->chat) != 0) {
        return false; /* It was not filed with that page. */
    }
    *key = row.key;
    *ret_parent = parent;
    return true;
}

/* Replaces a message and its key by those of its page. */
static void page_find(struct wp_core *core, int64_t *key, Wp__HomeMessage **message)
{
    for (unsigned depth = 0; depth < DEPTH_MAX && parent_find(core, *message, key, message); depth++) {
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

/* Moves an orphan, and the replies that took it for their page, to the thread that it now leads to. */
static void orphan_adopt(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    int64_t page = key;
    if (wp_message_get(core, key, &row, &message) == WP_OK) {
        page_find(core, &page, &message);
    }
    if (page == key) {
        return;
    }
    reference_add(core, -page, key);
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = -key};
    while (wp_store_next(core->store, &scan, &row) == WP_OK) {
        reference_add(core, -page, row.state);
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, row.key));
    }
}

void wp_thread_add(struct wp_core *core, int64_t page, int64_t key, const Wp__HomeMessage *message)
{
    if (page == 0 && message->thread && message->thread->page) {
        const Wp__Reference *missing = message->thread->page;
        reference_add(core, orphans_group(core, missing->sender, missing->id), key);
    } else if (page != 0 && page != key) {
        reference_add(core, -page, key);
    }
    struct wp_scan scan = {
        .table = WP_TABLE_STATS, .by_group = true, .group = orphans_group(core, message->from, message->id)};
    struct wp_row row;
    while (wp_store_next(core->store, &scan, &row) == WP_OK) {
        const struct wp_arena outer = wp_scope_begin(core);
        orphan_adopt(core, row.state);
        wp_scope_end(core, outer);
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, row.key));
    }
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
    if (message->sealing == WP__SEALING__DEVICE || wp_message_unauthenticated(core, message)) {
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
    for (size_t i = 0; page->stat && i < page->stat->n_takers; i++) {
        wp_people_add(core, people, page->stat->takers[i]->name);
    }
    addressees_add(core, page, people);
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
}

bool wp_message_is_page(const Wp__HomeMessage *message)
{
    bool is_notice = message->stat && message->stat->cover_sender[0];
    return !is_notice && !wp_group_id_of_chat(message->chat) &&
           (message->lane == WP__LANE__STAT || message->addressed[0] || message->passed_by[0] ||
               wp_address_parse_chat(message->chat).kind == WP_ADDRESS_ROLE);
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
    if (wp_group_id_of_chat(thread->page->chat) || wp_group_id_of_chat(message->chat)) {
        return false;
    }
    if (message->mine || wp_message_is_page(thread->page)) {
        return true;
    }
    wp_thread_people(core, thread, &people);
    return wp_names_have(
        people.names, people.count, message->passed_by[0] ? message->passed_by : message->from);
}

void wp_thread_place(struct wp_core *core, int64_t page, Wp__HomeMessage *reply)
{
    if (!reply->thread || !reply->thread->page) {
        return;
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, reply->chat)};
    struct wp_row row;
    Wp__HomeMessage *above;
    reply->apart = true;
    if (page != 0 && wp_store_next(core->store, &scan, &row) == WP_OK &&
        wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&above) == WP_OK) {
        page_find(core, &row.key, &above);
        reply->apart = row.key != page;
    }
}

static int64_t page_join(struct wp_core *core, bool stays, Wp__HomeMessage *message)
{
    struct wp_thread thread;
    wp_thread_load(core, 0, message, &thread);
    if (thread.key == 0) {
        return 0;
    }
    if (strcmp(message->chat, thread.page->chat) != 0) {
        if (stays || !admits(core, &thread, message)) {
            return 0;
        }
        message->chat = thread.page->chat;
    }
    return thread.key;
}

int64_t wp_thread_file(struct wp_core *core, const Wp__Thread *said, bool stays, Wp__HomeMessage *message)
{
    if (said) {
        message->thread = thread_copy(core, said);
    }
    int64_t page = page_join(core, stays, message);
    wp_thread_place(core, page, message);
    return page;
}
