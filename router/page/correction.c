/* The status says who needs a correction, but only a person's own shard knows her devices and her duty, and
 * can ring her again. For example, Marta takes a STAT for bed 4, and Ana corrects it to bed 14. The home
 * sends Marta's shard the text, and that shard pushes and telephones until a status says that she has opened
 * it.
 *
 * 1. A correction adds no ring while the page itself is still queued, because the phone fetches both at once.
 * 2. Its copy is never queued in the routine lane unless the page is routine, so that it keeps up with the
 * page.
 * 3. WP_STEP_CORRECTION_OWED begins and ends the repeated ringing. Each new correction begins it anew. */
#include "router/page/correction.h"

#include "base/error.h"
#include "proto/page/correction.h"
#include "router/page/decision.h"

bool wp_page_link_is_heading(const struct wp_page *page, uint32_t number)
{
    const struct wp_page_text *heading = wp_correction_newest(&page->status);
    return heading && heading->tag == page->list.links[number].tag;
}

void wp_page_correction_call_set(const struct wp_page *page, const char *person, struct wp_page_call *call)
{
    const struct wp_page_status *status = &page->status;
    enum wp_correction_ring ring = wp_correction_ring_get(status, person);
    call->wakes = ring != WP_CORRECTION_SILENT;
    call->copy.correction_ring = (uint8_t)ring;
    call->copy.lane = (uint8_t)wp_text_lane(page->head.lane, WP_MANNER_CORRECTION);
    if (ring == WP_CORRECTION_URGENT) {
        call->copy.lane = WP__LANE__URGENT;
    }
    const struct wp_page_part *part = wp_part_of(status, person);
    bool is_asked = call->wakes && part->side == WP_SIDE_ANSWERER && wp_part_is_open(part);
    call->copy.is_stat = ring == WP_CORRECTION_STAT || (is_asked && wp_page_status_is_escalating(status));
}

/* No step records the delivery of a forwarder's copy, so whatever is no longer queued may have been shown. */
static bool may_have_been_shown(const struct wp_page_run *run, const char *person)
{
    const struct wp_parties *parties = &run->page->parties;
    for (uint32_t i = 0; i < parties->device_count; i++) {
        const struct wp_party_device *device = &parties->devices[i];
        if ((device->text_ms || device->notice_ms || device->cover_notice_ms) &&
            strcmp(device->person, person) == 0) {
            return true;
        }
    }
    return !wp_page_user_find(run, person).device ||
           !run->world->view->is_queued(run->world->context, person);
}

[[nodiscard]] static int owed_record(struct wp_page_run *run, const char *person, bool is_owed)
{
    return wp_page_record(
        run, (struct wp_step){WP_STEP_CORRECTION_OWED, .name = person, .correction.is_owed = is_owed});
}

int wp_page_correction_copy_handle(struct wp_page_run *run, const char *person, struct wp_page_call *call)
{
    switch (call->copy.correction_ring) {
    case WP_CORRECTION_IF_SHOWN:
        call->wakes = may_have_been_shown(run, person);
        return WP_OK;
    case WP_CORRECTION_IF_ON_DUTY:
        call->wakes = run->world->view->presence(run->world->context, person) == WP_PRESENT;
        return WP_OK;
    case WP_CORRECTION_STAT:
        return owed_record(run, person, true);
    default:
        return WP_OK;
    }
}

int wp_page_correction_work_note(struct wp_page_run *run, const char *person, enum wp_page_work work)
{
    bool is_owed = work == WP_WORK_CORRECTED;
    bool was_owed = wp_party_find(&run->page->parties, person)->correction_ms != 0;
    if (work == WP_WORK_UNKNOWN || is_owed == was_owed) {
        return WP_OK;
    }
    return owed_record(run, person, is_owed);
}
