#include "client/core/pages/forwards.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/stat.h"
#include "client/core/status/thread_status.h"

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
    wp_stat_save(core, &row, message);
    /* The cluster now tells this user how the page or its forward ends, and may have been faster. */
    if (message->mine) {
        wp_stat_catch_up(core, page, wp_binary_slice(wp_message_reference(message).id));
    } else {
        wp_stat_watch(core, page, wp_binary_slice(message->id));
    }
    if (wp_message_introduces(reply, core->identity.user) && !wp_row_is_unread(&row)) {
        wp_stat_ring_again(core, page); /* An unread STAT has just rung. */
    }
}

static bool forwards_to(const Wp__Letter *letter, const char *person)
{
    return letter->thread && wp_names_have(letter->thread->newcomers, letter->thread->n_newcomers, person);
}

/* The page's copy is no longer sent, so the forward's note would stand alone: an order without its patient.
 */
bool wp_forward_is_outdated(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *reply, *page;
    return forwards_to(letter, outgoing->to) &&
           wp_message_get(core, outgoing->message, &row, &reply) == WP_OK &&
           wp_message_get(core, reply->page_key, &row, &page) == WP_OK &&
           (page->recall || (page->stat && page->stat->withdrawn));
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
}
