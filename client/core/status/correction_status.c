#include "client/core/status/correction_status.h"

#include "client/core/status/home_status.h"
#include "client/core/status/refusal.h"
#include "client/core/status/thread_status.h"
#include "proto/page/correction.h"
#include "proto/page/query.h"

bool wp_page_corrects_in_place(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    if (!page->mine || !wp_page_takes_texts(core, page) ||
        (!page->status && row->state == WP__HOME_STATE__HOME_REFUSED)) {
        return false;
    }
    return wp_page_has_level_7(wp_home_status_get(core, page, &buffer));
}

/* The correction can overtake the status that lists it, so this also holds for the status before. */
bool wp_correction_is_silent(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    const struct wp_page_part *part = wp_part_of(status, core->identity.user);
    bool was_shown = page->offered || wp_row_was_opened(row, page);
    if (!part) {
        return !was_shown;
    }
    if (part->owes_correction || wp_part_has_written(status, part, true)) {
        return false;
    }
    if (part->state == WP_PART_RELIEVED || part->state == WP_PART_DECLINED) {
        return !was_shown || wp_correction_ring_get(status, core->identity.user) == WP_CORRECTION_SILENT;
    }
    return !was_shown && !part->has_taken;
}

bool wp_correction_reminds(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    return page->lane == WP__LANE__STAT && page->status && wp_page_has_home(page) &&
           wp_correction_ring_get(wp_home_status_get(core, page, &buffer), core->identity.user) ==
               WP_CORRECTION_STAT;
}

void wp_correction_work_json_add(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, json_t *work)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_part *part = NULL;
    if (page->status && wp_page_has_home(page)) {
        part = wp_part_find(wp_home_status_get(core, page, &buffer), core->identity.user);
    }
    wp_flag_add(work, "owes_correction", part && part->owes_correction);
    if (wp_correction_reminds(core, page)) {
        json_object_set_new(work, "alert", json_string("answer"));
    }
    wp_flag_add(work, "corrects_in_place", wp_page_corrects_in_place(core, row, page));
}
