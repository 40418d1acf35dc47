#include "client/core/requests/page_actions.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/pages/put_away.h"
#include "client/core/pages/stat.h"
#include "client/core/recall/recall.h"
#include "client/core/requests/named_message.h"
#include "client/core/status/home_status.h"
#include "client/core/status/refusal.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"

struct page {
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_work work;
    bool has_home, takes_texts;
};

[[nodiscard]] static int page_get(struct wp_core *core, struct wp_request *request, struct page *ret_page)
{
    WP_TRY(wp_named_page_get(core, request, NULL, &ret_page->row, &ret_page->message));
    wp_work_get(core, &ret_page->row, ret_page->message, &ret_page->work);
    ret_page->has_home = wp_page_has_home(ret_page->message);
    ret_page->takes_texts = wp_page_takes_texts(core, ret_page->message);
    return WP_OK;
}

static bool asks(const struct wp_request *request, const char *verb)
{
    return wp_json_is(request->in, "do", verb);
}

static bool has_text(const struct wp_request *request)
{
    return json_string_length(json_object_get(request->in, "text")) > 0 ||
           json_object_get(request->in, "photo");
}

bool wp_page_is_forwarded_stat(struct wp_core *core, const struct wp_request *request)
{
    struct page page;
    struct wp_request probe = *request; /* It takes the refusal. */
    if (wp_named_message_get(core, &probe, NULL, &page.row, &page.message) != WP_OK ||
        !wp_message_is_page(page.message)) {
        return false;
    }
    wp_work_get(core, &page.row, page.message, &page.work);
    return page.work.is_forwarded_stat;
}

/* Without a home, a Done or Hide concerns only this user's devices. */
[[nodiscard]] static int act_queue(struct wp_core *core, struct page *page, Wp__Act__Kind kind)
{
    if (!page->has_home) {
        return wp_page_put_away(core, &page->row, page->message, kind == WP__ACT__KIND__DONE);
    }
    wp_act_queue_kind(core, page->row.key, page->message, kind);
    if (!wp_stat_ensure(core, page->message)) {
        return core->failed;
    }
    return wp_stat_save(core, &page->row, page->message);
}

[[nodiscard]] static int take(struct wp_core *core, struct page *page)
{
    if (wp_stat_can_acknowledge(page->message)) {
        return wp_stat_acknowledge(core, &page->row, page->message);
    }
    if (!page->has_home) {
        return WP_OK;
    }
    return act_queue(core, page, WP__ACT__KIND__TAKE);
}

[[nodiscard]] static int cant_begin(
    struct wp_core *core, struct wp_request *request, struct page *page, json_t **ret_send)
{
    const struct wp_work *work = &page->work;
    if (!work->can_decline && (work->is_open || page->message->mine)) {
        return WP_REFUSE(request, WP_E_INVALID, "this page does not await your answer; forward or finish it");
    }
    if (!work->can_decline) {
        return WP_OK;
    }
    const char *reason = wp_json_string(request->in, "text");
    bool has_reason = reason && reason[0];
    if (work->is_escalating && wp_stat_can_acknowledge(page->message)) {
        WP_TRY(wp_stat_decline(core, &page->row, page->message));
        if (!work->is_own && !has_reason) {
            return WP_OK;
        }
    } else if (!page->takes_texts) {
        WP_TRY(act_queue(core, page, WP__ACT__KIND__DECLINE));
    }
    if (!page->takes_texts && !has_reason) {
        return WP_OK;
    }
    bool is_teams = wp_message_address(page->message).kind == WP_ADDRESS_TEAM && !work->home.part.forwarder;
    bool is_routine = is_teams || page->message->lane == WP__LANE__ROUTINE;
    *ret_send = json_pack("{s:I, s:s, s:s, s:s, s:b}", "page", (json_int_t)page->row.key, "answer", "cant",
        "text", has_reason ? reason : "I can't take this page.", "lane", is_routine ? "routine" : "urgent",
        "automatic", !has_reason);
    return *ret_send ? WP_OK : WP_E_NOMEM;
}

/* Whether the other side has written something that this user has to read first. A placeholder that the user
 * has opened counts as its text, because nothing else may ever come. */
static bool has_unread_text(struct wp_core *core, struct page *page)
{
    struct wp_page_status_buffer buffer;
    struct wp_thread thread;
    bool found = false;
    wp_home_status_get(core, page->message, &buffer);
    wp_thread_load(core, page->row.key, page->message, &thread);
    for (size_t i = 0; i < thread.count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        uint32_t index = UINT32_MAX, seen_tag = 0;
        if (wp_message_get(core, thread.keys[i], &row, &reply) == WP_OK && !reply->mine) {
            seen_tag = wp_act_seen_tag(reply);
            index = wp_text_index(&buffer.status, wp_text_tag(reply->id.data));
            found =
                found || (index == buffer.status.text_count && wp_row_is_unread(&row) &&
                             wp_message_is_follow_up(reply) && page->work.home.part.side != WP_SIDE_ASKER);
        }
        wp_scope_end(core, outer);
        if (index >= buffer.status.text_count || buffer.texts[index].is_seen) {
            continue;
        }
        if (!wp_row_is_unread(&row)) {
            wp_act_text_seen(core, page->message, seen_tag);
        } else if (buffer.texts[index].side == WP_SIDE_ASKER && page->work.home.part.side != WP_SIDE_ASKER) {
            found = true;
        }
    }
    wp_row_save(core, WP_TABLE_MESSAGES, &page->row, &page->message->base, wp_slice(NULL, 0));
    return found;
}

/* The text that goes with a Done, if any. A sender who ends a page that somebody has taken must stop them. */
[[nodiscard]] static int last_text_write(
    struct wp_request *request, const struct page *page, json_t **ret_send)
{
    const struct wp_work *work = &page->work;
    bool is_asker = work->home.part.side == WP_SIDE_ASKER;
    bool stops_taker = page->has_home && page->message->mine && work->home.taker;
    if (has_text(request)) {
        *ret_send = json_pack("{s:s, s:O*, s:O*, s:O*}", "manner", is_asker ? "note" : "normal", "text",
            json_object_get(request->in, "text"), "photo", json_object_get(request->in, "photo"),
            "ends_draft", json_object_get(request->in, "ends_draft"));
        if (!is_asker && wp_json_is(request->in, "manner", "urgent")) {
            json_object_set_new(*ret_send, "manner", json_string("urgent"));
        }
    } else if (stops_taker) {
        *ret_send = json_pack("{s:s, s:b}", "text", "I have ended this page.", "quiet", true);
    } else {
        return WP_OK;
    }
    json_object_set_new(*ret_send, "page", json_integer(page->row.key));
    if (page->has_home && !(page->message->mine && work->is_escalating)) {
        json_object_set_new(*ret_send, "answer", json_string("finish"));
    }
    return *ret_send ? WP_OK : WP_E_NOMEM;
}

[[nodiscard]] static int finish_begin(
    struct wp_core *core, struct wp_request *request, struct page *page, json_t **ret_send)
{
    const struct wp_work *work = &page->work;
    const json_t *version = json_object_get(request->in, "version");
    if (version && (uint64_t)json_integer_value(version) != work->version) {
        return WP_REFUSE(request, WP_E_EXISTS, "the page has changed, so it is not finished; read it again");
    }
    if (work->can_finish && !work->is_withdrawn && has_unread_text(core, page)) {
        return WP_REFUSE(
            request, WP_E_EXISTS, "the page has an unread follow-up, so it is not finished; read that first");
    }
    bool is_repeat = work->home.part.state == WP_PART_DONE; /* An unseen text keeps the page open. */
    if (work->is_open && !work->can_finish && !is_repeat && !(page->message->mine && work->is_escalating)) {
        return WP_REFUSE(request, WP_E_INVALID, "%s",
            work->is_forwarding
                ? "the page stays yours until it is taken; to take it back, recall the forward"
                : "a page that has no text or is not sent yet cannot be finished");
    }
    if (!work->can_finish || work->is_withdrawn) {
        if (has_text(request)) {
            return WP_REFUSE(request, WP_E_EXISTS, "the page is not open, so the text was not sent");
        }
        return WP_OK;
    }
    /* A Done tells the home of the Take too. */
    if (work->can_take && wp_stat_can_acknowledge(page->message)) {
        WP_TRY(take(core, page));
    }
    return last_text_write(request, page, ret_send);
}

[[nodiscard]] static int thank_begin(
    struct wp_core *core, struct wp_request *request, struct page *page, json_t **ret_send)
{
    if (wp_page_side(core, page->message) != WP_SIDE_ASKER || page->work.is_withdrawn) {
        return WP_REFUSE(
            request, WP_E_INVALID, "only somebody who waits for the answer to a page can thank for it");
    }
    if (!page->has_home) {
        return WP_REFUSE(request, WP_E_INVALID, "this page is no longer tracked; finish it instead");
    }
    (void)has_unread_text(core, page);
    if (!page->takes_texts) {
        return act_queue(core, page, WP__ACT__KIND__THANK);
    }
    *ret_send = json_pack("{s:I, s:s, s:s, s:s, s:b}", "page", (json_int_t)page->row.key, "answer", "thank",
        "manner", "quiet", "text", "Thanks", "automatic", true);
    return *ret_send ? WP_OK : WP_E_NOMEM;
}

int wp_page_action_begin(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    struct page page;
    if (asks(request, "finish") || asks(request, "done") || asks(request, "hide")) {
        WP_TRY(wp_named_page_get(core, request, NULL, &page.row, &page.message));
        if (wp_refusal_dismiss(page.message)) {
            WP_TRY(wp_message_change_quietly(core, &page.row, page.message));
        }
    }
    WP_TRY(page_get(core, request, &page));
    const struct wp_work *work = &page.work;
    const Wp__HomeStat *stat = page.message->stat;
    if (work->is_shut_out && !asks(request, "hide")) {
        return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT, "you are not in this group");
    }
    if (asks(request, "cant") || asks(request, "decline")) {
        return cant_begin(core, request, &page, ret_send);
    }
    if (asks(request, "thank")) {
        return thank_begin(core, request, &page, ret_send);
    }
    if (asks(request, "finish")) {
        return finish_begin(core, request, &page, ret_send);
    }
    if (asks(request, "done") && !work->is_own && !work->home.part.has_taken && work->home.part.turn == 0 &&
        !wp_message_has_copies(page.message)) {
        return WP_REFUSE(request, WP_E_INVALID,
            "only a page that you took, or that was forwarded to you, can be marked done");
    }
    if (asks(request, "hide") && work->is_open) {
        if (!work->can_hide) {
            return WP_REFUSE(request, WP_E_INVALID, "this page is yours to answer, so it cannot be hidden");
        }
        if (!work->home.summary.can_hide) { /* The home would void the act. */
            return wp_page_put_away(core, &page.row, page.message, false);
        }
        return act_queue(core, &page, WP__ACT__KIND__HIDE);
    }
    bool takes = asks(request, "take") || asks(request, "acknowledge");
    if (takes && work->can_take) {
        return take(core, &page);
    }
    if (takes && !(work->is_own && work->home.part.state == WP_PART_TAKEN) &&
        !(stat && stat->acknowledged_here)) {
        return WP_REFUSE(request, WP_E_INVALID, "%s",
            work->is_finished ? "this page has ended, so it was not taken" : "you cannot take this page");
    }
    return WP_OK;
}

[[nodiscard]] static int finish(struct wp_core *core, struct page *page)
{
    if (page->work.is_withdrawn) {
        return wp_page_put_away(core, &page->row, page->message, false);
    }
    if (page->message->mine && page->work.is_escalating) {
        return wp_recall_close(core, &page->row, page->message);
    }
    return act_queue(core, page, WP__ACT__KIND__DONE);
}

int wp_page_action_end(struct wp_core *core, struct wp_request *request)
{
    struct page page;
    WP_TRY(page_get(core, request, &page));
    const Wp__HomeMessage *message = page.message;
    bool is_queued = message->n_acts > 0 &&
                     message->acts[message->n_acts - 1]->act->kind == WP__ACT__KIND__DONE &&
                     message->acts[message->n_acts - 1]->time_ms == core->now_ms && page.has_home;
    if (!is_queued && ((asks(request, "finish") && page.work.can_finish) ||
                          (asks(request, "done") && page.work.is_own && page.work.can_finish))) {
        WP_TRY(finish(core, &page));
    }
    WP_TRY(wp_message_get(core, page.row.key, &page.row, &page.message));
    json_t *shown = wp_message_json(core, &page.row, page.message);
    json_object_set(request->out, "reply", json_object_get(request->out, "message"));
    return json_object_set_new(request->out, "message", shown) ? WP_E_NOMEM : WP_OK;
}
