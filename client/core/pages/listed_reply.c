#include "client/core/pages/listed_reply.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/pages/outcome.h"

int wp_reply_send(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_thread thread;
    size_t room = 0;
    WP_TRY(wp_message_get(core, key, &row, &message));
    WP_ASSERT(message->mine && wp_message_is_listed(message));
    wp_thread_load(core, key, message, &thread);
    WP_TRY(wp_store_get(core->store, WP_TABLE_MESSAGES, key, &row)); /* Loading has overwritten its text. */
    for (size_t i = 0; i < message->thread->n_people; i++) {
        Wp__HomePerson *person = wp_message_person(core, message, message->thread->people[i], &room);
        if (!person) {
            return core->failed;
        }
        person->paged_ms = thread.page->time_ms;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        WP_TRY(wp_message_again(core, &row, message, message->people[i]->person, &room));
    }
    return WP_OK;
}
