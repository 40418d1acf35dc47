/* Whoever acts on a page acts on the heading that she saw. For example, Marta takes "Bed 4: chest pain" and
 * sets off, and Ana corrects that to bed 14. Marta now owes an opening of the correction, and Ana is told to
 * call if none comes in time. Ben, who was only asked, owes nothing: he reads the new heading when he looks.
 *
 * 1. Takers owe the opening, and so do those who have answered, or are asked again after an answer. Each
 * opens it for herself.
 * 2. So does somebody whose Take, Done or text under the old heading arrives after the correction.
 * 3. The correction is seen while nobody owes that. Only then does it have no deadline.
 * 4. A later correction takes over the deadline of an unseen one. */
#include "proto/page/correction.h"

#include <string.h>

#include "base/assert.h"
#include "proto/page/query.h"

/* Returns the count of texts if there is none. */
static uint32_t newest_index(const struct wp_page_status *status)
{
    for (uint32_t i = status->text_count; i-- > 0;) {
        if (status->texts[i].manner == WP_MANNER_CORRECTION) {
            return i;
        }
    }
    return status->text_count;
}

const struct wp_page_text *wp_correction_newest(const struct wp_page_status *status)
{
    uint32_t index = newest_index(status);
    if (index == status->text_count) {
        return NULL;
    }
    return &status->texts[index];
}

/* Whether a colleague's Take of an unfinished STAT has relieved the person, who may be running all the same.
 */
static bool may_be_running(const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (status->lane != WP__LANE__STAT || part->state != WP_PART_RELIEVED || part->has_taken ||
        part->has_gone || part->side != WP_SIDE_ANSWERER ||
        !wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_TAKEN)) {
        return false;
    }
    return part == wp_part_of_team(status) || (part->has_opened && !wp_part_has_written(status, part, false));
}

enum wp_correction_ring wp_correction_ring_get(const struct wp_page_status *status, const char *person)
{
    const struct wp_page_part *part = wp_part_of(status, person);
    if (!part || strcmp(person, status->sender) == 0) {
        return WP_CORRECTION_SILENT;
    }
    if (part->owes_correction && status->lane == WP__LANE__STAT && part->state == WP_PART_TAKEN) {
        return WP_CORRECTION_STAT;
    }
    if (part->owes_correction) {
        return WP_CORRECTION_URGENT;
    }
    if (wp_part_is_open(part) && part->has_gone &&
        (status->lane == WP__LANE__ROUTINE || wp_part_has_stand_in(status, part))) {
        return WP_CORRECTION_SILENT;
    }
    /* A colleague who has thanked for an order may be carrying it out. */
    if (wp_part_is_open(part) || (part->state == WP_PART_DONE && !part->has_gone)) {
        return WP_CORRECTION_IF_SHOWN;
    }
    if (wp_part_has_written(status, part, true)) {
        return WP_CORRECTION_IF_ON_DUTY;
    }
    if (may_be_running(status, part)) {
        return WP_CORRECTION_IF_SHOWN;
    }
    return WP_CORRECTION_SILENT;
}

static void opening_require(
    struct wp_page_status *status, struct wp_page_part *part, const struct wp_page_act *act)
{
    uint32_t index = newest_index(status);
    if (index == status->text_count || part->seen >> index & 1 || part->side != WP_SIDE_ANSWERER ||
        !wp_part_is_open(part) || part == wp_part_of_team(status)) {
        return;
    }
    part->owes_correction = true;
    part->is_hidden = false;
    struct wp_page_text *correction = &status->texts[index];
    if (!correction->is_seen) {
        return;
    }
    correction->is_seen = false;
    wp_text_deadline_set(correction, act);
}

void wp_correction_begin(struct wp_page_status *status, const struct wp_page_act *act)
{
    WP_ASSERT(newest_index(status) + 1 == status->text_count);
    struct wp_page_text *correction = &status->texts[status->text_count - 1];
    correction->is_seen = true;
    for (struct wp_page_text *earlier = status->texts; earlier < correction; earlier++) {
        earlier->is_outdated = true;
        if (earlier->manner == WP_MANNER_CORRECTION && !earlier->is_seen) {
            correction->due_ms = earlier->due_ms;
            correction->is_late = earlier->is_late;
            correction->is_seen = false;
            earlier->is_seen = true;
        }
    }
    bool was_worked_on = status->has_answer || status->was_taken;
    status->has_answer = false;
    for (uint32_t i = 0; i < status->part_count; i++) {
        struct wp_page_part *part = &status->parts[i];
        if (part->state == WP_PART_TAKEN || (was_worked_on && part->turn == status->number) ||
            wp_part_has_written(status, part, true)) {
            opening_require(status, part, act);
        }
    }
}

void wp_correction_miss(
    struct wp_page_status *status, struct wp_page_part *part, const struct wp_page_act *act)
{
    if (act->kind == WP_ACT_TAKE || (act->kind == WP_ACT_WRITE && act->manner == WP_MANNER_NO_TEXT) ||
        wp_manner_asks(act->manner)) {
        opening_require(status, part, act);
    }
}

void wp_correction_review(struct wp_page_status *status)
{
    uint32_t index = newest_index(status);
    for (uint32_t i = 0; i < status->part_count; i++) {
        struct wp_page_part *part = &status->parts[i];
        part->owes_correction = part->owes_correction && index < status->text_count &&
                                !(part->seen >> index & 1) && part->side == WP_SIDE_ANSWERER &&
                                wp_part_is_open(part);
    }
}
