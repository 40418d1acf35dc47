#include "client/core/outbox/link_queue.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/status/link_status.h"
#include "client/core/status/stat_status.h"
#include "proto/address.h"

#define REPEAT_AGE_MAX_MS (2 * WP_SHIFT_MS)

/* Returns the message's entry, which starts anew. NULL after a failure. */
static struct wp_queued_link *entry_put(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    struct wp_links *links = &core->links;
    struct wp_queued_link *entry = wp_link_find(core, key);
    if (!entry) {
        if (WP_ARRAY_RESERVE(links->queue, links->count, links->capacity, 16)) {
            wp_core_fail(core, WP_E_NOMEM);
            return NULL;
        }
        entry = &links->queue[links->count++];
        for (; entry > links->queue && entry[-1].key > key; entry--) {
            *entry = entry[-1];
        }
    }
    *entry = (struct wp_queued_link){.key = key,
        .page = message->page_key,
        .is_recall = message->recall != NULL,
        .has_photo = message->photo != NULL};
    return entry;
}

int wp_link_queue_load(struct wp_core *core)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_QUEUED_LINKS);
    scan.down = false;
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *message;
        wp_arena_reset(&core->arena);
        if (wp_message_get(core, key, &row, &message) != WP_OK || !message->link) {
            wp_list_set(core, WP_LIST_QUEUED_LINKS, key, false);
            continue;
        }
        struct wp_queued_link *entry = entry_put(core, key, message);
        if (entry) {
            entry->is_awaited = row.state == WP__HOME_STATE__HOME_WAITING;
        }
    }
    return core->failed;
}

void wp_link_queue_free(struct wp_core *core)
{
    free(core->links.queue);
    core->links = (struct wp_links){0};
}

static struct wp_queued_link *enqueue(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    static const Wp__HomeLink empty = WP__HOME_LINK__INIT;
    if (!message->link) {
        message->link = wp_arena_copy(core, &empty, sizeof empty, 0);
    }
    if (!message->link) {
        return NULL;
    }
    message->link->state = message->recall ? WP_LINK(RECALLING) : WP_LINK(QUEUED);
    wp_list_set(core, WP_LIST_QUEUED_LINKS, key, true);
    return entry_put(core, key, message);
}

static bool page_get(
    struct wp_core *core, const Wp__HomeMessage *message, struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    return message->page_key != 0 && wp_message_get(core, message->page_key, ret_row, ret_page) == WP_OK &&
           wp_page_can_travel(*ret_page);
}

static void list_expire(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page)
{
    if (page->list) {
        page->list->is_outdated = true;
        wp_row_save(core, WP_TABLE_MESSAGES, row, &page->base, wp_slice(NULL, 0));
    }
}

void wp_link_queue_add(struct wp_core *core, int64_t key)
{
    struct wp_row row, page_row;
    Wp__HomeMessage *message, *page;
    if (wp_message_get(core, key, &row, &message) != WP_OK || !page_get(core, message, &page_row, &page)) {
        return;
    }
    WP_ASSERT(message->mine && !message->link);
    /* On a page from below feature level 6, a role can change hands while the list's version stays the same.
     */
    if (wp_message_is_follow_up(message) && wp_message_address(page).kind == WP_ADDRESS_ROLE) {
        list_expire(core, &page_row, page);
    }
    struct wp_queued_link *entry = enqueue(core, key, message);
    if (entry) {
        entry->is_awaited = true;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    }
}

void wp_link_queue_repeat(struct wp_core *core, int64_t key)
{
    struct wp_row row, page_row;
    Wp__HomeMessage *message, *page;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, key, &row, &message) == WP_OK && message->link &&
        wp_time_distance_ms(core->now_ms, message->time_ms) < REPEAT_AGE_MAX_MS &&
        (!message->recall || message->link->was_offered) && page_get(core, message, &page_row, &page)) {
        list_expire(core, &page_row, page);
        enqueue(core, key, message);
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    }
    wp_scope_end(core, outer);
}

void wp_link_queue_repeat_page(struct wp_core *core, int64_t key)
{
    struct wp_scan scan = wp_list_scan(-key);
    for (int64_t reply; (reply = wp_list_next(core, &scan));) {
        wp_link_queue_repeat(core, reply);
    }
}

void wp_link_queue_recall(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    WP_ASSERT(message->mine && message->recall);
    /* The device that wrote the message may be off, so any other takes its link back too. */
    bool is_foreign = strcmp(message->from_device, core->identity.device) != 0;
    if (message->link ? message->link->was_offered : is_foreign && page_get(core, message, &row, &page)) {
        if (enqueue(core, key, message)) {
            message->link->was_offered = true;
        }
        return;
    }
    struct wp_queued_link *entry = wp_link_find(core, key);
    if (entry) {
        wp_link_queue_remove(core, entry);
    }
    message->link = NULL;
}

void wp_link_queue_remove(struct wp_core *core, struct wp_queued_link *entry)
{
    struct wp_links *links = &core->links;
    WP_ASSERT(entry >= links->queue && entry < links->queue + links->count);
    wp_list_set(core, WP_LIST_QUEUED_LINKS, entry->key, false);
    size_t behind = links->count - (size_t)(entry - links->queue) - 1;
    memmove(entry, entry + 1, behind * sizeof *entry);
    links->count--;
}

static bool may_have(const Wp__HomeMessage *message, const char *person)
{
    bool found = wp_names_have(message->link->readers, message->link->n_readers, person);
    for (size_t i = 0; i < message->n_copies && !found; i++) {
        found = strcmp(message->copies[i]->person, person) == 0;
    }
    return found;
}

void wp_link_read_note(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &message, alias) == WP_OK && message->link &&
        may_have(message, person) && !wp_message_had(message, person) &&
        wp_names_add(core, &message->link->read_by, &message->link->n_read_by, person)) {
        wp_message_change_quietly(core, &row, message);
    }
    wp_scope_end(core, outer);
}
