/* Below feature level 7 a page can lose its status at any step, so the list works out responsibility as well.
 * For example, Dee takes a STAT and forwards it to Bob. Dee is responsible until Bob takes the page. */
#include "router/page/homeless_list.h"

#include "router/page/decision.h"

/* Somebody who has asked two colleagues needs only one of them. */
static void siblings_relieve(struct wp_page_list *list, const char *forwarder)
{
    for (uint32_t i = 0; i < list->forward_count; i++) {
        struct wp_forward *forward = &list->forwards[i];
        forward->is_taken = forward->is_taken || (forward->is_owed && forward->forwarder == forwarder);
    }
}

static void take_replay(struct wp_page_list *list, struct wp_listed *taker)
{
    taker->is_responsible = true;
    taker->is_relieved = false;
    for (uint32_t i = 0; i < list->forward_count; i++) {
        struct wp_forward *forward = &list->forwards[i];
        if (forward->reader != taker->name || forward->is_taken || forward->is_undone) {
            continue;
        }
        forward->is_taken = true;
        struct wp_listed *forwarder = wp_page_list_entry(list, forward->forwarder);
        if (forwarder) { /* The page's sender is not on the list. */
            forwarder->is_responsible = false;
            forwarder->is_relieved = true;
            siblings_relieve(list, forwarder->name);
        }
    }
}

static void take_undo(struct wp_page *page, struct wp_listed *reader, const struct wp_step *end)
{
    reader->is_responsible = false;
    struct wp_listed *forwarder = wp_page_list_entry(&page->list, end->forwarder);
    if (forwarder && wp_part_find(&page->status, end->forwarder)->state != WP_PART_RELIEVED) {
        forwarder->is_relieved = false;
        forwarder->is_responsible = forwarder->has_taken;
    }
}

static void link_replay(struct wp_page_list *list, struct wp_listed *person, const struct wp_step *step)
{
    for (uint32_t i = 0; i < list->link_count; i++) {
        if (list->links[i].tag != step->link.tag) {
            continue;
        }
        if (step->kind != WP_STEP_LINK_OPENED) {
            list->links[i].due_ms = 0;
        } else if (person) {
            person->opened_links |= UINT64_C(1) << i;
        }
    }
}

void wp_page_homeless_replay(struct wp_page *page, const struct wp_step *step)
{
    struct wp_page_list *list = &page->list;
    struct wp_listed *person = wp_page_list_entry(list, step->name);
    uint64_t due_ms = step->time_ms + step->start.deadline_s * UINT64_C(1000);
    if (wp_step_is_take(step)) {
        take_replay(list, person);
    } else if (wp_page_step_undoes_take(page, step)) {
        take_undo(page, person, step);
    } else if (step->kind == WP_STEP_LISTED) {
        person->is_excused = person->is_excused || step->listed.reason == WP_LISTED_EXCUSED;
        person->is_responsible = person->is_responsible || step->listed.reason == WP_LISTED_HOLDER;
    } else if (step->kind == WP_STEP_OPENED && person) {
        person->cannot_report = step->opening.by_delivery;
    } else if (step->kind == WP_STEP_FORWARD_OWED) {
        list->forwards[list->forward_count - 1].due_ms = due_ms;
    } else if (step->kind == WP_STEP_FORWARD_ENDED && step->forward_end.reason == WP_FORWARD_UNTRACKED) {
        list->has_older_reader = true;
    } else if (step->kind == WP_STEP_FOLLOW_UP && list->link_count > 0) {
        list->links[list->link_count - 1].due_ms = due_ms;
        list->links[list->link_count - 1].awaited = step->name;
    } else if (step->kind == WP_STEP_FOLLOW_UP_DUE || step->kind == WP_STEP_LINK_OPENED ||
               step->kind == WP_STEP_LINK_RECALLED) {
        link_replay(list, person, step);
    }
}

enum wp_forward_end wp_page_homeless_forward_end(const struct wp_page *page, const struct wp_forward *forward)
{
    if (forward->is_taken) {
        return WP_FORWARD_TAKEN;
    }
    if (page->state == WP_PAGE_RECALLED || (forward->was_escalating && !wp_page_open(page->state))) {
        return WP_FORWARD_OVERTAKEN;
    }
    return WP_FORWARD_LATE;
}

uint64_t wp_page_follow_up_due_ms(const struct wp_page *page, uint32_t number)
{
    if (!page->list.links[number].due_ms) {
        return UINT64_MAX;
    }
    const struct wp_page_text *text = wp_page_link_text(page, number);
    if (!text || !wp_page_is_decided(page)) {
        return page->list.links[number].due_ms;
    }
    if (!wp_text_is_pending(text) || text->is_late) {
        return text->time_ms;
    }
    return UINT64_MAX;
}
