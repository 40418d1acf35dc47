/* Work must not rest with somebody who has gone, but only that person's shard knows of their duty and their
 * devices. For example, Marta opens Ana's page and signs out. Marta's shard reports that to the home, whose
 * status then gives the page back to Ana.
 *
 * 1. A shard watches the people who have an open part. The statuses say who has. Until the first status,
 * those are the people whom the cluster has asked by name or as a holder.
 * 2. The shard records what it has reported, and reports only a change. A status therefore causes at most one
 *    report, and the status that follows from that report causes none.
 * 3. A return is reported even after the part has ended, because the part may open again.
 * 4. An untouched page of a system has nobody to go back to, and is not watched. The exception is a holder
 *    or cover for whose next device it waits, because a colleague's opening must then relieve that person. */
#include "router/page/presence.h"

#include "base/error.h"
#include "base/try.h"
#include "proto/page/correction.h"
#include "router/page/correction.h"
#include "router/page/decision.h"

/* Whether the person is an asker who has opened their own part by asking again. */
static bool has_asked_again(const struct wp_page_status *status, const struct wp_page_part *part)
{
    const struct wp_page_text *last = wp_text_last(status);
    return last && last->side == WP_SIDE_ASKER && last->time_ms == part->time_ms &&
           strcmp(last->writer, part->name) == 0;
}

enum wp_page_work wp_page_work_of(const struct wp_page *page, const char *person)
{
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    if (!wp_page_is_decided(page) || !part || !wp_part_is_open(part)) {
        return WP_WORK_NONE;
    }
    if (wp_correction_ring_get(&page->status, person) == WP_CORRECTION_STAT) {
        return WP_WORK_CORRECTED;
    }
    if (part->has_taken || has_asked_again(&page->status, part)) {
        return WP_WORK_TAKEN;
    }
    return WP_WORK_OPEN;
}

bool wp_page_minds_presence(const struct wp_page *page)
{
    if (!page->head.rules->decides || page->state == WP_PAGE_RECALLED ||
        (page->is_home && !wp_page_is_decided(page))) {
        return false;
    }
    return wp_page_has(page, WP_STEP_PRESENCE) || (!page->head.from_system && wp_page_can_be_decided(page));
}

/* Whether the contact has earned its party a part of their own. A cover gets that with the notice. */
static bool gives_part(const struct wp_page *page, const struct wp_party_contact *contact)
{
    if (contact->kind == WP_CONTACT_COVER_NOTICE) {
        return true;
    }
    return !page->addressing->has_members && (contact->kind == WP_CONTACT_RECIPIENT ||
                                                 (contact->kind == WP_CONTACT_ADDED && contact->round == 0));
}

static bool is_watched(const struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_find(&page->parties, person);
    if (party->work != WP_WORK_UNKNOWN) {
        return party->work != WP_WORK_NONE;
    }
    for (uint32_t number = party->last_contact; number > 0 && !page->head.from_system;) {
        const struct wp_party_contact *contact = &page->parties.contacts[number - 1];
        if (gives_part(page, contact)) {
            return !wp_page_user_find(run, person).has_older_device;
        }
        number = contact->previous;
    }
    return false;
}

int wp_page_contacts_check(struct wp_page_run *run, uint32_t first)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = first; i < page->parties.contact_count; i++) {
        const struct wp_party_contact *contact = &page->parties.contacts[i];
        const char *person = wp_party_of(&page->parties, contact)->name;
        if (contact->kind == WP_CONTACT_COVER_NOTICE && wp_page_waits_at_desk(page) &&
            wp_page_user_find(run, person).awaits_device) {
            WP_TRY(wp_page_holder_watch(run, person));
        } else if (wp_page_minds_presence(page) && gives_part(page, contact) &&
                   run->world->view->presence(run->world->context, person) != WP_PRESENT) {
            WP_TRY(wp_page_raise(run, (struct wp_page_event){WP_ON_PRESENCE, .presence.person = person}));
        }
    }
    return WP_OK;
}

int wp_page_holder_watch(struct wp_page_run *run, const char *holder)
{
    if (!run->page->head.from_system || !wp_page_can_be_decided(run->page)) {
        return WP_OK;
    }
    return wp_page_raise(run, (struct wp_page_event){WP_ON_PRESENCE, .presence = {holder, WP_WORK_OPEN}});
}

static enum wp_presence presence_of(const struct wp_page_run *run, const char *person)
{
    const struct wp_party *party = wp_party_find(&run->page->parties, person);
    if (party->presence != WP_PRESENT && wp_page_user_find(run, person).reused_ms >= party->presence_ms) {
        return WP_ABSENT; /* The name has passed to somebody else. */
    }
    return run->world->view->presence(run->world->context, person);
}

int wp_page_on_presence(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->presence.person;
    WP_TRY(wp_page_correction_work_note(run, person, event->presence.work));
    enum wp_presence before = wp_party_find(&run->page->parties, person)->presence;
    bool had_work = is_watched(run, person), has_work = had_work;
    if (event->presence.work != WP_WORK_UNKNOWN) {
        has_work = event->presence.work != WP_WORK_NONE;
    }
    enum wp_presence now = presence_of(run, person);
    if (!has_work && now != WP_PRESENT) {
        now = before;
    }
    if (now == before && has_work == had_work) {
        return WP_OK;
    }
    WP_TRY(
        wp_page_record(run, (struct wp_step){WP_STEP_PRESENCE, .name = person, .presence = {now, has_work}}));
    bool is_reported = now != before;
    if (has_work && !had_work && now != WP_PRESENT) {
        /* The home ignores a report about somebody without a part. Off duty, one can still take work on. */
        is_reported = now == WP_ABSENT || event->presence.work < WP_WORK_TAKEN;
    }
    if (!is_reported) {
        return WP_OK;
    }
    struct wp_step report = {WP_STEP_ACT, .name = person, .act.kind = WP_ACT_GONE};
    if (now == WP_PRESENT) {
        report.act.kind = WP_ACT_BACK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    return wp_page_step_send(run, run->page->head.address, report);
}

int wp_page_on_presence_report(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_step *step = &event->step;
    const struct wp_page_part *part = wp_part_find(&run->page->status, step->name);
    if (!wp_page_is_decided(run->page) || !part || part->has_gone == (step->act.kind == WP_ACT_GONE)) {
        return WP_OK;
    }
    return wp_page_record(run, (struct wp_step){WP_STEP_ACT, .name = step->name, .act.kind = step->act.kind});
}
