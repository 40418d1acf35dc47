#include "client/core/requests/act_fallback.h"

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/link_queue.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/tracking.h"
#include "client/core/pages/unlinked_copies.h"
#include "client/core/requests/requests.h"
#include "client/core/sending/act_text.h"
#include "client/core/status/home_status.h"

static void text_send(struct wp_core *core, int64_t page_key, Wp__HomeAct *queued, uint64_t paged_ms)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (queued->act->passing ==
        WP__ACT__PASSING__FOR_ASKER) { /* A letter would pass on the user's own part. */
        wp_act_text_refuse(core, queued, "the page has changed");
        return;
    }
    wp_act_text_post(core, queued, paged_ms);
    if (wp_message_get(core, queued->text, &row, &message) != WP_OK || message->recall || !message->link) {
        return;
    }
    message->link = NULL;
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    wp_forward_take(core, page_key, message);
    wp_link_queue_add(core, queued->text);
    wp_unlinked_copies_for_covers(core, page_key);
}

static void openings_report(struct wp_core *core, int64_t key, Wp__HomeMessage *page)
{
    struct wp_thread thread;
    wp_thread_load(core, key, page, &thread);
    for (size_t i = 0; i < thread.count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread.keys[i], &row, &reply) == WP_OK &&
            row.state == WP__HOME_STATE__HOME_SEEN) {
            wp_track_opened(core, &row, reply);
        }
        wp_scope_end(core, outer);
    }
}

/* A refusal means that the page has changed since, which its status then shows. */
static void request_repeat(struct wp_core *core, int64_t key, const char *verb, bool is_announced)
{
    struct wp_request request = {.out = json_object(),
        .in = json_pack("{s:s, s:I, s:b}", "do", verb, "key", (json_int_t)key, "announced", is_announced)};
    (void)wp_request_do(core, &request);
    json_decref(request.in);
    json_decref(request.out);
}

/* Returns false if the page's first act is still for its home. */
static bool act_fall_back(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    wp_arena_reset(&core->arena);
    if (wp_message_get(core, key, &row, &page) != WP_OK || page->n_acts == 0 || wp_page_awaits_home(page)) {
        return false;
    }
    Wp__HomeAct *queued = page->acts[0];
    const Wp__Act__Kind kind = queued->act->kind;
    const bool has_text = queued->text != 0;
    wp_act_queue_remove(core, key, page, queued);
    wp_message_change_quietly(core, &row, page);
    if (has_text) {
        text_send(core, key, queued, page->time_ms);
    }
    if (!page->is_untracked) {
        return true; /* It was withdrawn. Finishing it now would confirm that unseen. */
    }
    if (kind == WP__ACT__KIND__OPEN) {
        openings_report(core, key, page);
    } else if (kind == WP__ACT__KIND__TAKE && !has_text) {
        request_repeat(core, key, "take", false);
    } else if (kind == WP__ACT__KIND__DONE) {
        request_repeat(core, key, "finish", has_text);
    } else if (kind == WP__ACT__KIND__HIDE) {
        request_repeat(core, key, "hide", false);
    }
    return true;
}

void wp_acts_fall_back(struct wp_core *core)
{
    for (uint32_t i = 0; i < core->acts.count && !core->failed;) {
        if (!act_fall_back(core, core->acts.pages[i].key)) {
            i++;
        }
    }
}
