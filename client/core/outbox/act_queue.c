#include "client/core/outbox/act_queue.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/crossing.h"
#include "client/core/history/heading.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/thread_status.h"

/* A text that leaves as letters too is counted by the outbox. */
static bool is_awaited(const Wp__HomeAct *queued)
{
    const Wp__Act *act = queued->act;
    if (act->kind == WP__ACT__KIND__WRITE) {
        return act->manner != WP__ACT__MANNER__QUIET && !queued->has_letters;
    }
    return act->kind == WP__ACT__KIND__TAKE || act->kind == WP__ACT__KIND__DECLINE ||
           act->kind == WP__ACT__KIND__DONE || act->kind == WP__ACT__KIND__FORWARD;
}

void wp_act_queue_update(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct wp_acts *acts = &core->acts;
    bool has_acts = page && page->n_acts > 0;
    uint32_t at = 0;
    while (at < acts->count && acts->pages[at].key != key) {
        at++;
    }
    wp_list_set(core, WP_LIST_QUEUED_ACTS, key, has_acts);
    if (!has_acts && at < acts->count) {
        acts->count--;
        memmove(&acts->pages[at], &acts->pages[at + 1], (acts->count - at) * sizeof acts->pages[0]);
    } else if (has_acts && at == acts->count &&
               wp_core_fail(core, WP_ARRAY_RESERVE(acts->pages, acts->count, acts->capacity, 4)) == WP_OK) {
        acts->pages[acts->count++] = (struct wp_acting_page){.key = key};
    }
    if (has_acts && at < acts->count) {
        acts->pages[at].awaited_acts = 0;
        for (size_t i = 0; i < page->n_acts; i++) {
            acts->pages[at].awaited_acts += is_awaited(page->acts[i]);
        }
    }
}

/* Release 0.6.0 and earlier had a queue of links. Their texts have also left as letters. */
static void old_links_end(struct wp_core *core)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_QUEUED_LINKS);
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *message;
        wp_arena_reset(&core->arena);
        wp_list_set(core, WP_LIST_QUEUED_LINKS, key, false);
        if (wp_message_get(core, key, &row, &message) == WP_OK && message->link) {
            message->link->state = WP_LINK(UNLISTED);
            if (message->recall) {
                wp_act_recall_queue(core, key, message);
            }
            wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
        }
    }
}

int wp_act_queue_load(struct wp_core *core)
{
    old_links_end(core);
    struct wp_scan scan = wp_list_scan(WP_LIST_QUEUED_ACTS);
    scan.down = false;
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *page;
        wp_arena_reset(&core->arena);
        if (wp_message_get(core, key, &row, &page) != WP_OK) {
            page = NULL;
        }
        wp_act_queue_update(core, key, page);
    }
    return core->failed;
}

void wp_act_queue_free(struct wp_core *core)
{
    free(core->acts.pages);
    core->acts = (struct wp_acts){0};
}

/* A text that is dated ahead would stand below its answer. An act keeps no sample of the clocks, as the
 * outbox does, so the present is the best time that is known. The floors keep the order of the queue. */
static void texts_redate(struct wp_core *core, const Wp__HomeMessage *page)
{
    for (size_t i = 0; i < page->n_acts; i++) {
        struct wp_row row;
        Wp__HomeMessage *text;
        const struct wp_arena outer = wp_scope_begin(core);
        if (page->acts[i]->text != 0 && !page->acts[i]->was_offered &&
            wp_message_get(core, page->acts[i]->text, &row, &text) == WP_OK &&
            wp_message_order(text) >= (core->now_ms + WP_TIME_STEP_MS) * 1000) {
            row.time_ms = text->time_ms = MIN(text->time_ms, core->now_ms);
            text->floor_us = core->now_ms * 1000 + i;
            wp_message_change_quietly(core, &row, text);
        }
        wp_scope_end(core, outer);
    }
}

void wp_act_queue_redate(struct wp_core *core)
{
    WP_ASSERT(core->time_known);
    for (uint32_t i = 0; i < core->acts.count && !core->failed; i++) {
        struct wp_row row;
        Wp__HomeMessage *page;
        if (wp_message_get(core, core->acts.pages[i].key, &row, &page) == WP_OK) {
            texts_redate(core, page);
        }
        wp_arena_reset(&core->arena);
    }
}

/* A Take or Can't must not wait for a photo. */
static bool overtakes(const Wp__Act *act, const Wp__HomeAct *earlier)
{
    bool is_answer = act->kind == WP__ACT__KIND__TAKE || act->kind == WP__ACT__KIND__DECLINE;
    return is_answer && act->manner == WP__ACT__MANNER__NO_TEXT &&
           earlier->act->kind <= WP__ACT__KIND__WRITE && !earlier->was_offered;
}

static void act_complete(struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__Act *act)
{
    uint8_t id[WP_UUID_SIZE];
    if (act->id.len == 0) {
        wp_id_make(core, id);
        act->id = wp_lend_bytes(wp_arena_copy(core, id, sizeof id, 0), sizeof id);
    }
    const Wp__Reference reference = wp_message_reference(page);
    act->page = wp_arena_copy(core, &reference, sizeof reference, 0);
    act->cluster_id = core->identity.link->cluster_id;
    act->person = wp_lend_text(core->identity.user);
    act->side = (Wp__PagePart__Side)wp_page_side(core, page);
    const ProtobufCBinaryData heading = wp_heading_seen_id(core, key, page);
    if (heading.len > 0) { /* Whoever acts under a correction has read it, if only as the heading of a row. */
        act->heading = wp_text_tag(heading.data);
        wp_act_text_seen(core, page, act->heading);
    }
    if (wp_manner_asks((enum wp_manner)act->manner)) {
        wp_crossing_shown_fill(core, key, act);
    }
    act->seen = page->seen_texts;
    act->n_seen = page->n_seen_texts;
    if (page->status) {
        act->basis = page->status->number;
    }
}

Wp__HomeAct *wp_act_queue_add(struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__Act act)
{
    const size_t size = sizeof(Wp__HomeAct *);
    Wp__HomeAct fresh = WP__HOME_ACT__INIT;
    act_complete(core, key, page, &act);
    fresh.act = wp_arena_copy(core, &act, sizeof act, 0);
    fresh.time_ms = core->now_ms;
    Wp__HomeAct *queued = wp_arena_copy(core, &fresh, sizeof fresh, 0);
    Wp__HomeAct **acts = (Wp__HomeAct **)wp_arena_copy(core, (void *)page->acts, page->n_acts * size, size);
    if (core->failed) {
        return NULL;
    }
    WP_ASSERT(wp_act_is_valid(&act));
    size_t at = page->n_acts++;
    for (; at > 0 && overtakes(&act, acts[at - 1]); at--) {
        acts[at] = acts[at - 1];
    }
    acts[at] = queued;
    page->acts = acts;
    if (act.kind != WP__ACT__KIND__OPEN) {
        page->overtaken_act = NULL;
        page->awaits_look = false;
    }
    wp_act_queue_update(core, key, page);
    return queued;
}

Wp__HomeAct *wp_act_queue_kind(struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__Act__Kind kind)
{
    Wp__Act act = WP__ACT__INIT;
    act.kind = kind;
    return wp_act_queue_add(core, key, page, act);
}

void wp_act_queue_remove(struct wp_core *core, int64_t key, Wp__HomeMessage *page, const Wp__HomeAct *queued)
{
    size_t kept = 0;
    for (size_t i = 0; i < page->n_acts; i++) {
        if (page->acts[i] != queued) {
            page->acts[kept++] = page->acts[i];
        }
    }
    WP_ASSERT(kept + 1 == page->n_acts);
    page->n_acts = kept;
    wp_act_queue_update(core, key, page);
}

void wp_act_queue_answers_drop(struct wp_core *core, int64_t key, Wp__HomeMessage *page)
{
    for (size_t i = page->n_acts; i-- > 0;) {
        Wp__HomeAct *queued = page->acts[i];
        const Wp__Act__Kind kind = queued->act->kind;
        if (kind != WP__ACT__KIND__TAKE && kind != WP__ACT__KIND__DECLINE && kind != WP__ACT__KIND__DONE) {
            continue;
        }
        if (queued->text != 0) {
            queued->act->kind = WP__ACT__KIND__WRITE;
        } else {
            wp_act_queue_remove(core, key, page, queued);
        }
    }
}

void wp_act_recall_queue(struct wp_core *core, int64_t key, Wp__HomeMessage *text)
{
    static const Wp__HomeLink empty = WP__HOME_LINK__INIT;
    struct wp_row row;
    Wp__HomeMessage *page;
    WP_ASSERT(text->mine && text->recall);
    /* The device that wrote the text may be off, so any other takes it back too. */
    bool is_foreign = strcmp(text->from_device, core->identity.device) != 0;
    if (!(text->link ? text->link->was_offered : is_foreign) ||
        wp_message_get(core, text->page_key, &row, &page) != WP_OK) {
        text->link = NULL;
        return;
    }
    if (!text->link) {
        text->link = wp_arena_copy(core, &empty, sizeof empty, 0);
    }
    Wp__HomeAct *queued = wp_act_queue_kind(core, row.key, page, WP__ACT__KIND__OPEN);
    if (queued) {
        queued->recalls = key;
        queued->act->id = wp_message_reference(text).id;
        text->link->state = WP_LINK(RECALLING);
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    }
}

uint32_t wp_act_seen_tag(const Wp__HomeMessage *reply)
{
    uint32_t tag = wp_text_tag(reply->id.data);
    return reply->recall ? wp_recall_tag(tag) : tag;
}

void wp_act_text_seen(struct wp_core *core, Wp__HomeMessage *page, uint32_t tag)
{
    for (size_t i = 0; i < page->n_seen_texts; i++) {
        if (page->seen_texts[i] == tag) {
            return;
        }
    }
    if (page->n_seen_texts == WP_PAGE_TEXTS_MAX) {
        page->seen_texts++;
        page->n_seen_texts--;
    }
    uint32_t *tags = wp_arena_copy(core, page->seen_texts, page->n_seen_texts * sizeof tag, sizeof tag);
    if (tags) {
        tags[page->n_seen_texts++] = tag;
        page->seen_texts = tags;
    }
}

void wp_act_opening_queue(struct wp_core *core, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    const struct wp_arena outer = wp_scope_begin(core);
    bool has_home = reply->page_key != 0 && reply->id.len == WP_UUID_SIZE &&
                    wp_message_get(core, reply->page_key, &row, &page) == WP_OK && wp_page_has_home(page);
    if (has_home) {
        wp_act_text_seen(core, page, wp_act_seen_tag(reply));
        const Wp__HomeAct *last = page->n_acts > 0 ? page->acts[page->n_acts - 1] : NULL;
        if (last && last->act->kind == WP__ACT__KIND__OPEN && !last->recalls && !last->was_offered) {
            wp_act_queue_remove(core, row.key, page, last); /* The new act says all that this one does. */
        }
        wp_act_queue_kind(core, row.key, page, WP__ACT__KIND__OPEN);
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    }
    wp_scope_end(core, outer);
}

bool wp_act_text_is_unsent(struct wp_core *core, int64_t key, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (!wp_acts_wait_for(core, reply->page_key) ||
        wp_message_get(core, reply->page_key, &row, &page) != WP_OK) {
        return false;
    }
    const Wp__HomeAct *queued = wp_page_act_of(page, key);
    return queued && !queued->has_letters && !queued->was_offered;
}

void wp_refused_text_end(struct wp_core *core, Wp__HomeMessage *text)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (text->can_continue && wp_message_get(core, text->page_key, &row, &page) == WP_OK) {
        page->refused_texts -= page->refused_texts > 0;
        wp_message_change_quietly(core, &row, page);
    }
    text->can_continue = false;
}
