/* A forward goes from device to device, but a later cancel or correction must not depend on the forwarder's
 * phone. For example, Omar forwards a potassium result to Dee and goes home, and then the laboratory corrects
 * the value. Omar's phone has registered Dee as a reader, so the cluster sends Dee the correction.
 *
 * 1. Only somebody who was given the page can register a reader, and only that person can undo the forward.
 * 2. The new reader hears of a cancel or replacement, and gets the later page (replacement.c).
 * 3. The new reader has no turn and cannot answer the page, so the escalation does not change. */
#include "router/page/forward.h"

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/outcome.h"

#define FORWARDS_MAX 32U /* On each shard. Any further reader hears only from the forwarder's device. */

/* The person's last contact that gave them the page, unless the name is another's now; or NULL. */
static const struct wp_party_contact *copy_find(const struct wp_page_run *run, const char *person)
{
    static const enum wp_party_contact_kind kinds[] = {
        WP_CONTACT_RECIPIENT, WP_CONTACT_NOTICE, WP_CONTACT_COVER_NOTICE, WP_CONTACT_FORWARD};
    const struct wp_page_user user = wp_page_user_find(run, person);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct wp_party_contact *contact = wp_party_contact_find(&run->page->parties, person, kinds[i]);
        if (contact && !wp_page_user_check(&user, contact->time_ms)) {
            return contact;
        }
    }
    return NULL;
}

int wp_page_on_forward(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_party_contact *copy = copy_find(run, event->forward.by);
    if (!page->head.alert_order || !copy || !wp_page_can_be_party(page, event->forward.to)) {
        return WP_OK;
    }
    if (copy->kind == WP_CONTACT_FORWARD && !event->forward.undone &&
        !wp_party_forward_find(&page->parties, event->forward.by, NULL)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    const struct wp_step step = {WP_STEP_FORWARDED, .name = event->forward.to, .forwarder = event->forward.by,
        .forward.undone = event->forward.undone};
    return wp_page_send(run, step.name, (struct wp_page_event){WP_ON_STEP, .step = step}, false);
}

static uint32_t forwards_count(const struct wp_parties *parties)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        count += parties->contacts[i].kind == WP_CONTACT_FORWARD;
    }
    return count;
}

int wp_page_forward_handle(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_step *step = &event->step;
    bool stands = wp_party_forward_find(&page->parties, step->name, step->forwarder) != NULL;
    if (stands && step->forward.undone) {
        return wp_page_record(run, *step);
    }
    const struct wp_page_user user = wp_page_user_find(run, step->name);
    if (stands || step->forward.undone || wp_page_user_check(&user, run->world->now_ms) ||
        forwards_count(&page->parties) >= FORWARDS_MAX) {
        return WP_OK;
    }
    if (!page->is_home && !WP_BUG_IS(FORWARD_NOT_JOINED)) {
        WP_TRY(wp_page_report(run, (struct wp_step){WP_STEP_COVER_JOINED, .join.shard = run->world->shard}));
    }
    WP_TRY(wp_page_record(run, *step));
    if (page->state != WP_PAGE_RECALLED) {
        return WP_OK;
    }
    return wp_page_notify_latecomer(run, step->name);
}
