#include "client/core/requests/page_row.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/messages.h"
#include "client/core/history/replies.h"
#include "client/core/state/fold.h"
#include "client/core/status/home_status.h"
#include "client/core/status/progress.h"
#include "client/core/status/status.h"

/* What is kept of the page while its replies are read, newest first. */
struct page_row {
    json_t *out, *work;
    json_t *unread_by_chat;
    unsigned unread;
    bool heeds_texts; /* An unread text asks something of this user, whatever else `work` says. */
    uint32_t tag_count, tags[WP_PAGE_TEXTS_MAX]; /* Of the texts that the status accounts for. */
    bool needs_user;
    struct wp_progress progress;
    bool has_crossed; /* The last text that the home has got has crossed another, and has the next tag. */
    uint32_t crossed_tag;
    char decliner[WP_ADDRESS_SIZE]; /* Whose reason is still to be found, or empty. */
};

static bool is_forward(const Wp__HomeMessage *reply)
{
    return reply->thread && reply->thread->n_newcomers > 0;
}

static bool is_automatic(const Wp__HomeMessage *reply)
{
    return reply->thread && reply->thread->is_automatic;
}

/* A forward that goes back where it came from is a Can't too. */
static bool passes_page_on(const Wp__HomeMessage *reply)
{
    return is_forward(reply) || (reply->thread && reply->thread->effect == WP__THREAD__EFFECT__DECLINES);
}

static void unread_count(struct page_row *page, const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (wp_row_is_unread(row)) {
        json_int_t count = wp_json_number(page->unread_by_chat, message->chat);
        json_object_set_new(page->unread_by_chat, message->chat, json_integer(count + 1));
        page->unread++;
    }
}

/* A text that has not come through the page's home is not in the status, so nothing else shows it. */
static bool is_letter(const struct page_row *page, const Wp__HomeMessage *reply)
{
    for (uint32_t i = 0; i < page->tag_count; i++) {
        if (page->tags[i] == wp_text_tag(reply->id.data)) {
            return false;
        }
    }
    return true;
}

static void work_complete(
    struct wp_core *core, struct page_row *page, const struct wp_row *row, const Wp__HomeMessage *reply)
{
    if (reply->recall) {
        return;
    }
    if (strcmp(reply->from, page->decliner) == 0 && passes_page_on(reply)) {
        page->decliner[0] = '\0';
        if (!is_automatic(reply) && !reply->lost && row->body.size > 0) {
            json_object_set_new(page->work, "reason", wp_text_json(row->body));
        }
    }
    if (wp_message_introduces(reply, page->progress.person)) {
        wp_progress_advance(&page->progress, row, reply);
    }
    if (reply->mine || wp_message_is_quiet(reply, core->identity.user)) {
        return;
    }
    bool is_take = reply->thread && reply->thread->effect == WP__THREAD__EFFECT__TAKES;
    bool asks = page->heeds_texts && !is_take && !passes_page_on(reply);
    if (is_letter(page, reply)) {
        page->progress.applies = false;
        asks = asks || (!reply->linked && !reply->passed_by[0]);
    }
    page->needs_user = page->needs_user || (asks && wp_row_is_unread(row));
}

static bool is_heading(const json_t *page, int64_t key)
{
    const json_t *earlier = json_object_get(page, "headings");
    for (size_t i = 0; i < json_array_size(earlier); i++) {
        if (wp_json_number(json_array_get(earlier, i), "key") == key) {
            return true;
        }
    }
    return wp_json_number(json_object_get(page, "work"), "heading") == key;
}

static void reply_list(
    struct wp_core *core, struct page_row *page, const struct wp_row *row, const Wp__HomeMessage *reply)
{
    json_t *out = page->out;
    unread_count(page, row, reply);
    bool is_text = !is_forward(reply) && !reply->recall; /* Each forward travels as urgent. */
    wp_flag_add(out, "urgent_reply", wp_row_is_unread(row) && reply->lane == WP__LANE__URGENT && is_text);
    if (is_heading(out, row->key)) {
        return; /* The row has it as its text, and must not lose an unseen one to it. */
    }
    /* An unsent last reply keeps its page on the list, which a Thanks must not. */
    bool is_last =
        !json_object_get(out, "last_reply") && !(reply->mine && wp_thread_is_thanks(reply->thread));
    /* A crossed text was often written first. Its note quotes the other, so the row has both. */
    if (page->has_crossed && wp_text_tag(wp_message_reference(reply).id.data) == page->crossed_tag) {
        const json_t *status = json_object_get(json_object_get(out, "last_reply"), "status");
        is_last = !wp_json_is(status, "code", "sending") && !wp_json_true(status, "failed");
    }
    bool is_follow_up = wp_json_true(page->work, "open") && !json_object_get(out, "follow_up") &&
                        wp_json_is(out, "from", reply->from) && is_text && !is_automatic(reply);
    if (!is_last && !is_follow_up) {
        return;
    }
    json_t *shown = wp_message_json(core, row, reply); /* Only once: it overwrites the row's text. */
    if (is_last) {
        json_object_set(out, "last_reply", shown);
    }
    if (is_follow_up) {
        json_object_set(out, "follow_up", shown);
    }
    json_decref(shown);
}

static void crossed_text_find(struct page_row *page, const Wp__PageStatus *status)
{
    for (size_t i = 0; status && i < status->n_texts; i++) {
        const Wp__PageText *text = status->texts[i];
        if (wp_manner_asks((enum wp_manner)text->manner) && !text->is_recalled) {
            page->has_crossed = text->crossed != 0 || text->lost_race;
            page->crossed_tag = text->tag;
        }
    }
}

static json_t *page_read(struct wp_core *core, int64_t key, bool is_listed, json_t *unread_by_chat)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_work work;
    struct wp_replies replies;
    wp_arena_reset(&core->arena);
    if (wp_message_get(core, key, &row, &message) != WP_OK || !wp_message_is_page(message)) {
        return NULL;
    }
    wp_work_get(core, &row, message, &work);
    struct page_row page = {.out = wp_message_json(core, &row, message),
        .unread_by_chat = unread_by_chat,
        .heeds_texts = work.is_forwarding || !message->status || !wp_page_has_home(message),
        .progress = wp_progress_get(core, &row, message, &work)};
    page.work = json_object_get(page.out, "work");
    for (size_t i = 0; message->status && i < message->status->n_texts && i < WP_PAGE_TEXTS_MAX; i++) {
        page.tags[page.tag_count++] = message->status->texts[i]->tag;
    }
    if (wp_json_is(page.work, "came_back", "declined") && work.home.summary.about) {
        (void)snprintf(page.decliner, sizeof page.decliner, "%s", work.home.summary.about);
    }
    crossed_text_find(&page, message->status);
    unread_count(&page, &row, message);
    wp_replies_load(core, key, &replies);
    while (wp_reply_next(core, &replies, &row, &message)) {
        work_complete(core, &page, &row, message);
        if (is_listed) {
            reply_list(core, &page, &row, message);
        }
    }
    wp_flag_add(page.work, "needs_me", page.needs_user);
    json_object_set_new(page.work, "progress", wp_progress_json(core, &page.progress));
    if (is_listed) {
        json_object_set_new(page.out, "unread", json_integer(page.unread));
    }
    return page.out;
}

json_t *wp_page_json(struct wp_core *core, int64_t key)
{
    return page_read(core, key, false, NULL);
}

json_t *wp_page_row_json(struct wp_core *core, int64_t key, json_t *unread_by_chat)
{
    return page_read(core, key, true, unread_by_chat);
}
