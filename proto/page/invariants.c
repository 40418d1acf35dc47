/* 1. A part with a forwarder is ASKED.
 * 2. A text that is seen stays seen. The exceptions are a text that is being recalled, and a correction.
 * 3. An answerer's repeated Take or Can't leaves her part as it is.
 * 4. Once anybody was asked, work that is owed has an open answerer, or has been declined. */
#include "proto/page/invariants.h"

#include <string.h>

#include "base/assert.h"
#include "proto/page/query.h"

static bool forwards_are_asked(const struct wp_page_status *status)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (wp_part_is_pending(&status->parts[i]) && status->parts[i].state != WP_PART_ASKED) {
            return false;
        }
    }
    return true;
}

static uint64_t seen_texts(const struct wp_page_status *status, const struct wp_page_act *act)
{
    uint64_t seen = 0;
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        bool is_being_recalled = act->kind == WP_ACT_RECALL && text->tag == act->tag;
        if (text->is_seen && text->manner != WP_MANNER_CORRECTION && !is_being_recalled) {
            seen |= UINT64_C(1) << i;
        }
    }
    return seen;
}

static bool work_has_owner(const struct wp_page_status *status)
{
    bool was_asked = false;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == WP_SIDE_ANSWERER && (wp_part_is_open(part) || part->state == WP_PART_DECLINED)) {
            return true;
        }
        was_asked = was_asked || part->side == WP_SIDE_ANSWERER;
    }
    return !was_asked || !wp_side_owes(status, WP_SIDE_ANSWERER);
}

/* A forged status can make the sender an answerer. The rules never ask her, and reopen her part as an
 * asker's. */
static bool is_sender_answerer(const struct wp_page_status *status)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (status->parts[i].side == WP_SIDE_ANSWERER && strcmp(status->parts[i].name, status->sender) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_repeat(const struct wp_page_part *part, const struct wp_page_act *act)
{
    if (!part || part->side != WP_SIDE_ANSWERER || act->manner != WP_MANNER_NO_TEXT) {
        return false;
    }
    return (act->kind == WP_ACT_TAKE && part->state == WP_PART_TAKEN && part->has_taken) ||
           (act->kind == WP_ACT_DECLINE && part->state == WP_PART_DECLINED);
}

struct wp_page_invariants wp_page_invariants_note(
    const struct wp_page_status *status, const struct wp_page_act *act)
{
    const struct wp_page_part *part = wp_part_find(status, act->person);
    struct wp_page_invariants before = {.seen = seen_texts(status, act),
        .forwards_are_asked = forwards_are_asked(status),
        .work_has_owner = work_has_owner(status)};
    if (before.forwards_are_asked && is_repeat(part, act) && !is_sender_answerer(status)) {
        before.is_repeat = true;
        before.repeat_state = part->state;
    }
    return before;
}

void wp_page_invariants_assert(const struct wp_page_status *status, const struct wp_page_act *act,
    const struct wp_page_invariants *before)
{
    WP_ASSERT(!before->forwards_are_asked || forwards_are_asked(status));
    WP_ASSERT((seen_texts(status, act) & before->seen) == before->seen);
    WP_ASSERT(!before->is_repeat || wp_part_find(status, act->person)->state == before->repeat_state);
    WP_ASSERT(!before->work_has_owner || work_has_owner(status) || is_sender_answerer(status));
}
