#include "client/core/status/home_status.h"

#include <string.h>

#include "client/core/people/groups.h"
#include "client/core/status/page_facts.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define SIGNATURE_WAIT_MS 15000U /* The act of an open STAT's taker follows their acknowledgement. */

bool wp_page_has_home(const Wp__HomeMessage *page)
{
    return wp_message_is_page(page) && !page->is_untracked && !page->recall && !wp_stat_of(page)->withdrawn &&
           strcmp(page->from, WP_SERVICE_NAME) != 0 &&
           !(page->mine && (page->sealing == WP__SEALING__PLAIN || page->error == WP_E_PLAIN));
}

bool wp_page_has_unsent_act(const Wp__HomeMessage *page)
{
    for (size_t i = 0; i < page->n_acts; i++) {
        Wp__Act__Kind kind = page->acts[i]->act->kind;
        if (page->acts[i]->act->manner == WP__ACT__MANNER__CORRECTION) {
            return true;
        }
        if (kind > WP__ACT__KIND__WRITE && kind < WP__ACT__KIND__HIDE && kind != WP__ACT__KIND__THANK) {
            return true;
        }
    }
    return false;
}

Wp__HomeAct *wp_page_act_of(const Wp__HomeMessage *page, int64_t key)
{
    for (size_t i = 0; i < page->n_acts; i++) {
        if (page->acts[i]->text == key) {
            return page->acts[i];
        }
    }
    return NULL;
}

/* The home will judge the act in the same way, unless something has happened meanwhile. */
static void unsent_apply(struct wp_page_status *status, const Wp__HomeAct *queued)
{
    if (queued->act->kind == WP__ACT__KIND__LEAVE || !wp_act_is_valid(queued->act)) {
        return;
    }
    struct wp_page_act act = wp_act_decode(status, queued->act);
    act.time_ms = queued->time_ms;
    if (act.manner != WP_MANNER_NO_TEXT && wp_text_index(status, act.tag) < status->text_count) {
        return; /* The status has overtaken the reply to the RPC. */
    }
    wp_page_act_predict(status, act, queued->act->basis);
}

static const struct wp_page_status *status_get(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, struct wp_page_status_buffer *buffer)
{
    struct wp_page_status *status = wp_page_facts_apply(core, row, page, buffer);
    for (size_t i = 0; i < page->n_acts; i++) {
        unsent_apply(status, page->acts[i]);
    }
    if (page->finished_ms != 0 && !wp_page_has_home(page)) {
        const struct wp_page_act done = {
            WP_ACT_DONE, .person = core->identity.user, .seen = UINT64_MAX, .time_ms = page->finished_ms};
        wp_page_act_predict(status, done, status->number);
    }
    struct wp_page_part *own = wp_part_find(status, core->identity.user);
    if (own && (wp_stat_of(page)->dismissed || page->is_put_away)) {
        own->alerts = 0;
    }
    return status;
}

const struct wp_page_status *wp_home_status_get(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_page_status_buffer *ret_buffer)
{
    return status_get(core, NULL, page, ret_buffer);
}

bool wp_page_has_alert(const struct wp_core *core, const Wp__HomeMessage *page)
{
    for (size_t i = 0; page->status && i < page->status->n_parts; i++) {
        if (strcmp(page->status->parts[i]->name, core->identity.user) == 0) {
            return page->status->parts[i]->alerts != 0;
        }
    }
    return false;
}

enum wp_side wp_page_side(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_part *own =
        wp_part_find(wp_home_status_get(core, page, &buffer), core->identity.user);
    if (!own) {
        return WP_SIDE_ANSWERER;
    }
    return own->side;
}

const char *wp_page_next_asker(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    const struct wp_page_part *sender = wp_part_find(status, status->sender);
    if (!sender || (sender->state != WP_PART_RELIEVED && !sender->has_gone)) {
        return NULL;
    }
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part != sender && part->side == WP_SIDE_ASKER && part->state <= WP_PART_DONE && !part->has_gone &&
            strcmp(part->name, core->identity.user) != 0) {
            return part->name;
        }
    }
    return NULL;
}

bool wp_part_is_named(const struct wp_page_status *status, const struct wp_page_part *part)
{
    bool has_acted = part->has_taken || part->state == WP_PART_DECLINED;
    return (part->turn > 0 || has_acted) && wp_address_valid(part->name) &&
           strcmp(part->name, status->sender) != 0;
}

bool wp_part_is_engaged(const struct wp_page_status *status, const struct wp_page_part *part)
{
    return part && wp_part_is_named(status, part) && (wp_part_is_open(part) || part->state == WP_PART_DONE) &&
           !(wp_part_is_pending(part) && part->is_late);
}

bool wp_page_awaits_reader(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (wp_part_is_pending(part) && part->opened_ms == 0 && wp_page_has_home(page) &&
            wp_time_distance_ms(core->now_ms, part->time_ms) < WP_SHIFT_MS) {
            return true;
        }
    }
    return false;
}

/* The released members `unopened` and `returned`. */
static struct wp_warning warning_of(
    const Wp__HomeMessage *page, const struct wp_page_status *status, const struct wp_page_summary *summary)
{
    /* A forward shows that the page was opened, so it counts even while the page is overdue. */
    const struct wp_page_part *reader = wp_forward_late_for(status, summary->part);
    if (reader && summary->part->alerts & WP_PAGE_ALERT_NOT_TAKEN_OVER) {
        return (struct wp_warning){WP_WARNING_FORWARD, reader->name, reader->due_ms};
    }
    if (summary->headline == WP_HEADLINE_OVERDUE && (status->lane != WP__LANE__STAT || !page->mine)) {
        const char *awaited = status->address;
        if (summary->about) {
            awaited = summary->about;
        }
        return (struct wp_warning){WP_WARNING_PAGE, awaited, status->due_ms};
    }
    if (summary->part->alerts & WP_PAGE_ALERT_UNSEEN && summary->unseen) {
        const char *awaited = status->address;
        const struct wp_page_part *asker = wp_part_first(status, WP_SIDE_ASKER, WP_PART_TAKEN);
        if (summary->unseen_by) {
            awaited = summary->unseen_by;
        } else if (asker && summary->unseen->side == WP_SIDE_ANSWERER) {
            awaited = asker->name; /* The asker has opened the answer after going. */
        }
        return (struct wp_warning){WP_WARNING_FOLLOW_UP, awaited, summary->unseen->due_ms};
    }
    return (struct wp_warning){0};
}

/* It changes with each text of the other side that the user would have to read before finishing. */
static uint64_t version_of(const struct wp_page_status *status, enum wp_side side)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < status->text_count; i++) {
        count += status->texts[i].side != side && wp_manner_asks(status->texts[i].manner);
    }
    return 2 * count;
}

static struct wp_home_view view_of(
    const struct wp_page_status *status, const struct wp_page_summary *summary, const char *user)
{
    struct wp_home_view view = {.has_answer = status->has_answer,
        .is_take_optional = wp_take_is_optional(status),
        .address = status->address,
        .summary = *summary,
        .part = *summary->part};
    const char *finisher = NULL;
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->side != WP_SIDE_ANSWERER || part->state == WP_PART_RELIEVED) {
            continue;
        }
        if (part->is_holder && !wp_part_is_pending(part)) {
            view.holder = part->name;
        }
        if (part->state == WP_PART_TAKEN && !view.taker) {
            view.taker = part->name;
        }
        if (part->has_taken && strcmp(part->name, user) != 0 && (!finisher || part->state == WP_PART_TAKEN)) {
            finisher = part->name;
        }
    }
    view.former_taker = finisher;
    if (summary->unseen) {
        view.unseen = *summary->unseen;
    }
    view.summary.part = NULL; /* These point into the status. */
    view.summary.unseen = NULL;
    return view;
}

/* Adds what only this device knows: whether it has the text, and whether a STAT rings here. */
static void actions_set(const struct wp_row *row, const Wp__HomeMessage *page, struct wp_work *work)
{
    const struct wp_page_summary *summary = &work->home.summary;
    bool has_text = wp_page_has_text(row, page), is_queued = row->state == WP__HOME_STATE__HOME_WAITING;
    work->can_forward = has_text && !wp_message_stays_in_group(page) &&
                        (!wp_stat_of(page)->closed || work->was_taken) && !(work->is_escalating && is_queued);
    work->can_take = has_text && summary->can_take;
    work->can_decline = has_text && summary->can_decline;
    work->can_finish = has_text && summary->can_finish && work->is_open && !is_queued;
    work->can_hide = work->is_open && (summary->can_hide || !has_text || wp_page_has_moved_on(page));
    if (wp_page_is_untracked(page)) {
        work->can_take = work->can_decline = work->home.summary.can_thank = false;
        work->can_finish = has_text && work->is_open;
    }
    if (page->mine && work->is_escalating) {
        work->can_finish = wp_stat_can_close(row, page);
    } else if (work->is_escalating && wp_stat_can_acknowledge(page)) {
        work->can_take = !row->is_damaged;
        work->can_decline = wp_work_is_ringing(page, work);
        work->can_finish = has_text && !work->is_forwarding;
        work->can_hide = false;
    }
}

/* Whoever has acted on a text must confirm that it no longer stands. */
static void withdrawal_set(
    const struct wp_page_status *status, const Wp__HomeMessage *page, struct wp_work *work)
{
    const struct wp_page_part *own = &work->home.part;
    bool has_acted =
        (wp_part_is_named(status, own) && own->state == WP_PART_DONE) || wp_stat_of(page)->was_opened;
    bool is_asked_anew = page->corrected_by != 0 && own->state == WP_PART_ASKED;
    work->is_open = !page->is_put_away && !own->is_hidden && (has_acted || (work->is_own && !is_asked_anew));
    work->is_finished = true;
    work->can_finish = work->is_open;
    work->version++;
    work->home = (struct wp_home_view){.address = status->address, .holder = work->home.holder, .part = *own};
    work->home.part.alerts = 0;
    work->home.summary.manner = WP_MANNER_NORMAL;
}

static bool follows_role(const struct wp_core *core, const struct wp_page_status *status,
    const struct wp_row *row, const Wp__HomeMessage *page)
{
    /* Without a status, only the cluster knows whether an opened page still follows. */
    bool is_known = page->status || (page->follows_role && row->state == WP__HOME_STATE__HOME_NEW);
    return is_known && !wp_page_is_untracked(page) && wp_page_status_follows_role(status) &&
           wp_time_distance_ms(core->now_ms, status->changed_ms) < WP_SHIFT_MS;
}

struct wp_work wp_home_work_get(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = status_get(core, row, page, &buffer);
    const struct wp_page_summary summary = wp_page_summary_get(status, core->identity.user);
    const struct wp_page_part *own = summary.part;
    bool is_put_away = page->is_put_away || (page->finished_ms != 0 && !wp_page_has_home(page));
    struct wp_work work = {.home = view_of(status, &summary, core->identity.user),
        .was_taken = status->was_taken,
        .is_own = wp_part_is_named(status, own) && wp_part_is_open(own) && !own->is_hidden && !is_put_away,
        .is_withdrawn = page->recall || wp_stat_of(page)->withdrawn,
        .is_forwarding = summary.is_forwarding,
        .version = version_of(status, own->side)};
    if (work.is_withdrawn) {
        withdrawal_set(status, page, &work);
        return work;
    }
    /* A change of shift restarts no alarm that was answered. */
    work.is_forwarded_stat = page->lane == WP__LANE__STAT && wp_page_has_home(page) &&
                             !wp_stat_of(page)->closed && work.is_own && !work.is_forwarding &&
                             wp_part_is_pending(own) && own->side == WP_SIDE_ANSWERER &&
                             !(own->is_hand_over && status->was_taken);
    if (!row) {
        return work;
    }
    work.is_escalating = wp_page_status_is_escalating(status) && !wp_stat_of(page)->closed;
    if (page->mine) {
        work.is_escalating = work.is_escalating && wp_stat_awaits_answer(row, page);
    } else if (wp_stat_of(page)->forwarded && !page->status) {
        work.is_escalating = false; /* Only the status can say that nobody has taken a forwarded STAT. */
    }
    /* Another person's opening finishes a system's page, but does not show it to this user. */
    bool is_unread = status->from_system && page->lane != WP__LANE__STAT && wp_row_is_unread(row) &&
                     !status->was_taken && own->state == WP_PART_DONE;
    work.is_open = ((summary.is_open || is_unread) && !is_put_away) || wp_work_is_ringing(page, &work) ||
                   (page->mine && work.is_escalating);
    work.is_finished = summary.is_finished && !work.is_open;
    work.follows_role = own->is_holder && follows_role(core, status, row, page);
    work.warning = warning_of(page, status, &summary);
    /* The caption of this user's own open STAT decides whether to call. */
    work.home.needs_call = wp_part_needs_call(status, own) && !(page->mine && work.is_escalating);
    actions_set(row, page, &work);
    return work;
}

bool wp_home_claim_is_unproven(const struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    if (wp_take_is_proven(page, person)) {
        return false;
    }
    for (size_t i = 0; page->status && i < page->status->n_parts; i++) {
        const Wp__PagePart *part = page->status->parts[i];
        if (strcmp(part->name, person) == 0 && strcmp(person, core->identity.user) != 0) {
            return wp_page_part_needs_proof(part) &&
                   wp_time_distance_ms(core->now_ms, part->time_ms) >= SIGNATURE_WAIT_MS;
        }
    }
    return false;
}
