/* HomeStat.forwards has one entry for each new reader of this user's own page. Its kind is NOTIFIED until
 * that person has read it, and then BY_RECIPIENT. */
#include "client/core/pages/forwards.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/statement.h"
#include "client/core/status/thread_status.h"

static Wp__HomeNotice *entry_find(const Wp__HomeStat *stat, const char *person)
{
    for (size_t i = 0; stat && i < stat->n_forwards; i++) {
        if (strcmp(stat->forwards[i]->name, person) == 0) {
            return stat->forwards[i];
        }
    }
    return NULL;
}

static void entry_add(struct wp_core *core, Wp__HomeStat *stat, char *person)
{
    Wp__HomeNotice entry = WP__HOME_NOTICE__INIT;
    Wp__HomeNotice *known = entry_find(stat, person);
    entry.name = person;
    entry.time_ms = core->now_ms;
    if (known) {
        *known = entry;
        return;
    }
    Wp__HomeNotice *kept = wp_arena_copy(core, &entry, sizeof entry, 0);
    if (kept) {
        wp_stat_list_add(core, &stat->forwards, &stat->n_forwards, kept);
    }
}

void wp_forward_take(struct wp_core *core, int64_t page, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    const Wp__Thread *thread = reply->thread;
    if (page == 0 || !thread || thread->n_newcomers == 0 || reply->sealing != WP__SEALING__DEVICE ||
        wp_message_get(core, page, &row, &message) != WP_OK || message->recall ||
        !wp_stat_ensure(core, message)) {
        return;
    }
    Wp__HomeStat *stat = message->stat;
    stat->done = NULL;
    if (reply->mine) {
        stat->handed_on = true;
    } else if (!message->mine && wp_message_introduces(reply, core->identity.user)) {
        stat->handed_on = false;
    }
    for (size_t i = 0; message->mine && i < thread->n_newcomers; i++) {
        if (strcmp(thread->newcomers[i], core->identity.user) != 0) {
            entry_add(core, stat, thread->newcomers[i]);
            wp_closure_send(core, message, thread->newcomers[i]);
        }
    }
    wp_stat_save(core, &row, message);
}

/* Whether another forward of this user's still stands. */
static bool is_handed_on(struct wp_core *core, const struct wp_thread *thread)
{
    bool found = false;
    for (size_t i = 0; i < thread->count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &reply) == WP_OK && !reply->recall && reply->thread) {
            bool stands = reply->mine && reply->thread->n_newcomers > 0 && !wp_forward_is_void(reply, NULL);
            found = stands || (found && !wp_message_introduces(reply, core->identity.user));
        }
        wp_scope_end(core, outer);
    }
    return found;
}

void wp_forward_undo(struct wp_core *core, int64_t key, Wp__HomeMessage *reply)
{
    struct wp_thread thread;
    struct wp_row row;
    Wp__HomeMessage *page;
    wp_thread_load(core, key, reply, &thread);
    if (thread.key == key) {
        return;
    }
    wp_copies_recall_forward(core, &thread, key, reply);
    if (wp_message_get(core, thread.key, &row, &page) != WP_OK || !page->stat) {
        return;
    }
    Wp__HomeStat *stat = page->stat;
    bool was_replaced = stat->withdrawn && stat->withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED;
    struct wp_row own;
    if (was_replaced && reply->mine && !reply->exposed &&
        wp_store_get(core->store, WP_TABLE_MESSAGES, key, &own) == WP_OK) {
        reply->exposed = true; /* The cluster has sent them the correction, which no recall takes back. */
        wp_row_save(core, WP_TABLE_MESSAGES, &own, &reply->base, wp_slice(NULL, 0));
    }
    size_t kept = 0;
    for (size_t i = 0; i < stat->n_forwards; i++) {
        if (!wp_forward_is_void(reply, stat->forwards[i]->name) ||
            stat->forwards[i]->kind != WP__HOME_NOTICE__KIND__NOTIFIED) {
            stat->forwards[kept++] = stat->forwards[i];
        }
    }
    bool changed = kept < stat->n_forwards;
    stat->n_forwards = kept;
    if (reply->mine && stat->handed_on && !is_handed_on(core, &thread)) {
        stat->handed_on = false;
        changed = true;
        if (stat->done && strcmp(stat->done->name, core->identity.user) == 0) {
            stat->done = NULL; /* The user had put it away as somebody else's. */
        }
    }
    if (changed) {
        wp_stat_save(core, &row, page);
    }
}

void wp_forward_read(struct wp_core *core, const Wp__HomeMessage *reply)
{
    if (!wp_message_introduces(reply, core->identity.user) || !reply->thread->page) {
        return;
    }
    Wp__Reference *page = reply->thread->page;
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_reference_find(core, page, &row, &message) == WP_OK && !message->mine && !message->recall &&
        message->sealing == WP__SEALING__DEVICE) {
        wp_read_marks_send(core, page->sender, &page->id, 1);
    }
}

void wp_forward_confirm(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &page, alias) == WP_OK) {
        Wp__HomeNotice *entry = entry_find(page->stat, person);
        if (entry && entry->kind == WP__HOME_NOTICE__KIND__NOTIFIED) {
            entry->kind = WP__HOME_NOTICE__KIND__BY_RECIPIENT;
            wp_stat_save(core, &row, page);
        }
    }
    wp_scope_end(core, outer);
}
