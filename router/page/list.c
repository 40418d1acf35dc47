/* The people of a page live on many shards, and their phones are asleep. The home therefore keeps one list.
 * For example, Ann's STAT goes to Omar, escalates to Dee, and Dee takes the STAT and forwards it to Bob. The
 * list has Omar, Dee and Bob, who all get the page's texts. Only the status says who is responsible.
 *
 * The names of a recorded step are interned, so changes compare pointers. Queries accept any string. */
#include "router/page/list.h"

#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/page/query.h"

struct wp_listed *wp_page_list_entry(const struct wp_page_list *list, const char *person)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->people[i].name, person) == 0) {
            return &list->people[i];
        }
    }
    return NULL;
}

[[nodiscard]] static int listed_get(
    struct wp_page_list *list, const struct wp_step *step, struct wp_listed **ret_listed)
{
    *ret_listed = wp_page_list_entry(list, step->name);
    if (!*ret_listed) {
        WP_TRY(WP_ARRAY_RESERVE(list->people, list->count, list->capacity, 1));
        *ret_listed = &list->people[list->count++];
        **ret_listed = (struct wp_listed){.name = step->name, .since_ms = step->time_ms};
    }
    return WP_OK;
}

[[nodiscard]] static int person_replay(struct wp_page_list *list, const struct wp_step *step)
{
    struct wp_listed *listed;
    WP_TRY(listed_get(list, step, &listed));
    if (step->listed.reason == WP_LISTED_EXCUSED) {
        return WP_OK;
    }
    if (step->listed.reason == WP_LISTED_LEFT) {
        listed->has_left = true;
        return WP_OK;
    }
    listed->since_ms = step->time_ms;
    if (step->listed.reason == WP_LISTED_MEMBER) {
        listed->is_member = true;
    } else if (step->listed.reason == WP_LISTED_LATER) {
        listed->has_earlier = true;
    } else {
        listed->is_given = true;
        listed->has_left = false;
    }
    return WP_OK;
}

int wp_page_list_act_replay(struct wp_page_list *list, const struct wp_step *step)
{
    if (!wp_act_needs_part(step->act.kind) || step->act.kind == WP_ACT_HIDE) {
        return WP_OK;
    }
    bool is_new = !wp_page_list_entry(list, step->name);
    struct wp_listed *listed;
    WP_TRY(listed_get(list, step, &listed));
    listed->is_member = listed->is_member || is_new;
    listed->has_acted = true;
    return WP_OK;
}

[[nodiscard]] static int taker_replay(struct wp_page_list *list, const struct wp_step *step)
{
    struct wp_listed *taker;
    WP_TRY(listed_get(list, step, &taker));
    taker->has_taken = true;
    return WP_OK;
}

[[nodiscard]] static int forward_replay(
    struct wp_page_list *list, const struct wp_step *step, bool is_escalating)
{
    struct wp_listed *reader;
    WP_TRY(listed_get(list, step, &reader));
    reader->since_ms = step->time_ms;
    WP_TRY(WP_ARRAY_RESERVE(list->forwards, list->forward_count, list->forward_capacity, 1));
    list->forwards[list->forward_count++] = (struct wp_forward){.reader = step->name,
        .forwarder = step->forwarder,
        .time_ms = step->time_ms,
        .is_owed = true,
        .was_escalating = is_escalating};
    return WP_OK;
}

static void forward_end_replay(struct wp_page_list *list, const struct wp_step *step)
{
    for (uint32_t i = 0; i < list->forward_count; i++) {
        struct wp_forward *forward = &list->forwards[i];
        if (forward->reader == step->name && forward->forwarder == step->forwarder) {
            forward->is_owed = false;
            forward->is_undone = forward->is_undone || step->forward_end.reason == WP_FORWARD_UNDONE;
        }
    }
}

[[nodiscard]] static int link_add(struct wp_page_list *list, const struct wp_step *step)
{
    if (list->link_count == WP_PAGE_LINKS_MAX) {
        return WP_OK; /* Only a damaged store has more. */
    }
    WP_TRY(WP_ARRAY_RESERVE(list->links, list->link_count, list->link_capacity, 1));
    list->links[list->link_count++] = (struct wp_link){.writer = step->name, .tag = step->link.tag};
    return WP_OK;
}

static void recall_replay(struct wp_page_list *list, const struct wp_step *step)
{
    for (uint32_t i = 0; i < list->link_count; i++) {
        list->links[i].is_recalled = list->links[i].is_recalled || list->links[i].tag == step->link.tag;
    }
}

static void opening_replay(struct wp_page_list *list, const struct wp_step *step)
{
    if (step->opening.in_turn) {
        list->is_opened = true;
        list->has_older_reader = list->has_older_reader || step->opening.by_delivery;
        list->is_opened_later = list->is_opened_later || step->round > 0;
    }
}

int wp_page_list_replay(struct wp_page_list *list, const struct wp_step *step, bool is_escalating)
{
    if (wp_step_is_take(step)) {
        return taker_replay(list, step);
    }
    switch (step->kind) {
    case WP_STEP_LISTED:
        return person_replay(list, step);
    case WP_STEP_FORWARD_OWED:
        return forward_replay(list, step, is_escalating);
    case WP_STEP_FORWARD_ENDED:
        forward_end_replay(list, step);
        break;
    case WP_STEP_LINKED:
        return link_add(list, step);
    case WP_STEP_LINK_RECALLED:
        recall_replay(list, step);
        break;
    case WP_STEP_OPENED:
        opening_replay(list, step);
        break;
    default:
        break;
    }
    return WP_OK;
}

void wp_page_list_fini(struct wp_page_list *list)
{
    free(list->people);
    free(list->forwards);
    free(list->links);
}

const struct wp_listed *wp_page_list_find(const struct wp_page_list *list, const char *person)
{
    static const struct wp_listed stranger;
    const struct wp_listed *listed = wp_page_list_entry(list, person);
    if (!listed) {
        return &stranger;
    }
    return listed;
}

const struct wp_forward *wp_page_list_forward(const struct wp_page_list *list, const char *reader)
{
    for (uint32_t i = list->forward_count; i-- > 0;) {
        if (!list->forwards[i].is_undone && strcmp(list->forwards[i].reader, reader) == 0) {
            return &list->forwards[i];
        }
    }
    return NULL;
}

const struct wp_forward *wp_page_list_forward_owed(
    const struct wp_page_list *list, const char *reader, const char *forwarder)
{
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        if (forward->is_owed && strcmp(forward->reader, reader) == 0 &&
            (!forwarder || strcmp(forward->forwarder, forwarder) == 0)) {
            return forward;
        }
    }
    return NULL;
}
