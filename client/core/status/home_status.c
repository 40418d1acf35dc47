#include "client/core/status/home_status.h"

#include <string.h>

#include "client/core/people/groups.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define SIGNATURE_WAIT_MS 15000U /* The act of an open STAT's taker follows their acknowledgement. */

bool wp_page_has_home(const Wp__HomeMessage *page)
{
    return wp_message_is_page(page) && !page->is_homeless && !page->is_untracked && !page->recall &&
           !wp_stat_of(page)->withdrawn && strcmp(page->from, WP_SERVICE_NAME) != 0 &&
           !(page->mine && page->sealing == WP__SEALING__PLAIN);
}

bool wp_page_awaits_home(const Wp__HomeMessage *page)
{
    const Wp__HomeAct *first = page->acts[0];
    return wp_page_has_home(page) || first->act->kind == WP__ACT__KIND__LEAVE ||
           (!page->is_homeless && first->act->kind == WP__ACT__KIND__FORWARD && first->was_offered);
}

bool wp_page_has_unsent_act(const Wp__HomeMessage *page)
{
    for (size_t i = 0; i < page->n_acts; i++) {
        Wp__Act__Kind kind = page->acts[i]->act->kind;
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
    enum wp_act_verdict verdict = wp_page_status_judge(status, &act, queued->act->basis);
    if (verdict == WP_ACT_OVERTAKEN) {
        act = wp_act_void(act);
    }
    if (verdict != WP_ACT_NO_ROOM) {
        wp_page_status_apply(status, &act);
    }
}

bool wp_home_status_get(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_page_status_buffer *ret_buffer)
{
    if (!page->status || !wp_page_status_decode(page->status, ret_buffer)) {
        return false;
    }
    for (size_t i = 0; i < page->n_acts; i++) {
        unsent_apply(&ret_buffer->status, page->acts[i]);
    }
    struct wp_page_part *own = wp_part_find(&ret_buffer->status, core->identity.user);
    if (own && wp_stat_of(page)->dismissed) {
        own->alerts = 0;
    }
    return true;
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
    const char *user = core->identity.user;
    if (!wp_home_status_get(core, page, &buffer)) {
        if (page->mine || wp_page_has_only_added(page, user)) {
            return WP_SIDE_ASKER;
        }
        return WP_SIDE_ANSWERER;
    }
    const struct wp_page_part *own = wp_part_find(&buffer.status, user);
    if (!own) {
        return WP_SIDE_ANSWERER;
    }
    return own->side;
}

const char *wp_page_next_asker(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    if (!wp_home_status_get(core, page, &buffer)) {
        return NULL;
    }
    const struct wp_page_status *status = &buffer.status;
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

/* The released members know nothing of the sender, nor of somebody whom only the cluster has asked. */
static enum wp_assignee_state state_of(const struct wp_page_status *status, const struct wp_page_part *part)
{
    static const enum wp_assignee_state states[WP_PART_STATES] = {[WP_PART_ASKED] = WP_ASSIGNEE_ASKED,
        [WP_PART_TAKEN] = WP_ASSIGNEE_TAKEN,
        [WP_PART_DONE] = WP_ASSIGNEE_DONE,
        [WP_PART_DECLINED] = WP_ASSIGNEE_DECLINED,
        [WP_PART_RELIEVED] = WP_ASSIGNEE_RELIEVED};
    bool is_silent = part->turn == 0 && !part->has_taken && part->state != WP_PART_DECLINED;
    if (strcmp(part->name, status->sender) == 0 || is_silent) {
        return WP_ASSIGNEE_NONE;
    }
    if (wp_part_is_pending(part) && part->is_late) {
        return WP_ASSIGNEE_RETURNED;
    }
    return states[part->state];
}

static struct wp_assignee assignee_of(
    const struct wp_page_status *status, const struct wp_page_part *part, const char *user)
{
    struct wp_assignee assignee = {.person = part->name,
        .state = state_of(status, part),
        .forwarder = part->forwarder,
        .is_added = part->side == WP_SIDE_ASKER && strcmp(part->name, status->sender) != 0};
    if (assignee.state == WP_ASSIGNEE_RETURNED && strcmp(part->name, user) == 0) {
        assignee.state = WP_ASSIGNEE_ASKED;
    }
    /* A change of shift restarts no alarm that was answered. */
    assignee.rings = wp_part_is_pending(part) && part->side == WP_SIDE_ANSWERER &&
                     !(part->is_hand_over && status->was_taken);
    return assignee;
}

static bool has_confirmed_withdrawal(const Wp__HomeMessage *page)
{
    for (size_t i = 0; i < page->n_events; i++) {
        if (page->events[i]->kind == WP_EVENT(HIDDEN) && !page->events[i]->is_acted) {
            return true;
        }
    }
    return false;
}

static bool assignment_from_status(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_assignment *ret_assignment)
{
    struct wp_page_status_buffer buffer;
    if (!wp_home_status_get(core, page, &buffer)) {
        return false;
    }
    const struct wp_page_status *status = &buffer.status;
    const char *user = core->identity.user;
    *ret_assignment = (struct wp_assignment){.count = 1,
        .people[0].person = user,
        .was_taken = status->was_taken,
        .is_ended = status->is_ended,
        .is_hidden = has_confirmed_withdrawal(page)};
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (strcmp(part->name, user) == 0) {
            ret_assignment->people[0] = assignee_of(status, part, user);
            ret_assignment->is_hidden = ret_assignment->is_hidden || part->is_hidden;
        } else if (wp_address_valid(part->name) && ret_assignment->count < WP_ASSIGNEES_MAX) {
            ret_assignment->people[ret_assignment->count++] = assignee_of(status, part, user);
        }
    }
    return true;
}

void wp_assignment_get(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_assignment *ret_assignment)
{
    if (!assignment_from_status(core, page, ret_assignment)) {
        wp_events_replay(core, page, ret_assignment);
    }
}

/* The key of the sender's follow-up with this tag, or 0. */
static int64_t follow_up_key(const Wp__HomeMessage *page, uint32_t tag)
{
    for (size_t i = 0; i < page->n_events; i++) {
        if (page->events[i]->kind == WP_EVENT(FOLLOWED_UP) && page->events[i]->tag == tag) {
            return page->events[i]->reply;
        }
    }
    return 0;
}

/* The released members `unopened` and `returned`. */
static struct wp_warning warning_of(
    const Wp__HomeMessage *page, const struct wp_page_status *status, const struct wp_page_summary *summary)
{
    /* A forward shows that the page was opened, so it counts even while the page is overdue. */
    const struct wp_page_part *reader = wp_forward_late_for(status, summary->part);
    if (reader && summary->part->alerts & WP_PAGE_ALERT_NOT_TAKEN_OVER) {
        return (struct wp_warning){WP_WARNING_FORWARD, reader->name, reader->name, reader->due_ms, 0};
    }
    if (summary->headline == WP_HEADLINE_OVERDUE && (status->lane != WP__LANE__STAT || !page->mine)) {
        const char *awaited = status->address;
        if (summary->about) {
            awaited = summary->about;
        }
        return (struct wp_warning){WP_WARNING_PAGE, awaited, NULL, status->due_ms, 0};
    }
    if (summary->part->alerts & WP_PAGE_ALERT_UNSEEN && summary->unseen) {
        const char *awaited = status->address;
        const struct wp_page_part *asker = wp_part_first(status, WP_SIDE_ASKER, WP_PART_TAKEN);
        if (summary->unseen_by) {
            awaited = summary->unseen_by;
        } else if (asker && summary->unseen->side == WP_SIDE_ANSWERER) {
            awaited = asker->name; /* The asker has opened the answer after going. */
        }
        return (struct wp_warning){WP_WARNING_FOLLOW_UP, awaited, awaited, summary->unseen->due_ms,
            follow_up_key(page, summary->unseen->tag)};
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

/* Adds what only this device knows: whether it has the text, and whether a STAT rings here. */
static void actions_set(const struct wp_row *row, const Wp__HomeMessage *page,
    const struct wp_page_summary *summary, struct wp_work *work)
{
    bool has_text = wp_page_has_text(row, page);
    work->can_forward = has_text && !wp_message_stays_in_group(page) &&
                        (!wp_stat_of(page)->closed || work->assignment.was_taken);
    work->can_take = has_text && summary->can_take;
    work->can_decline = has_text && summary->can_decline;
    work->can_finish = has_text && summary->can_finish;
    work->can_hide = summary->can_hide || (!has_text && work->is_open);
    if (page->mine && work->is_escalating) {
        work->can_finish = wp_stat_can_close(row, page);
    } else if (work->is_escalating && wp_stat_can_acknowledge(page)) {
        work->can_take = !row->is_damaged;
        work->can_decline = wp_work_is_ringing(page, work);
        work->can_finish = has_text && !work->is_forwarding;
        work->can_hide = false;
    }
}

bool wp_home_work_get(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, struct wp_work *work)
{
    struct wp_page_status_buffer buffer;
    if (!wp_home_status_get(core, page, &buffer)) {
        return false;
    }
    const struct wp_page_status *status = &buffer.status;
    const struct wp_page_summary summary = wp_page_summary_get(status, core->identity.user);
    work->is_escalating = wp_page_status_is_escalating(status) && (work->is_escalating || !page->mine) &&
                          !wp_stat_of(page)->closed && !wp_stat_is_taken(wp_stat_of(page));
    work->is_forwarding = summary.is_forwarding;
    /* Another person's opening finishes a system's page, but does not show it to this user. */
    bool is_unread = work->ends_by_opening && wp_row_is_unread(row) && !status->was_taken;
    work->is_open = summary.is_open || wp_work_is_ringing(page, work) ||
                    (is_unread && summary.part->state == WP_PART_DONE);
    work->is_finished = summary.is_finished && !work->is_open;
    work->follows_role = summary.part->is_holder && wp_page_status_follows_role(status) && !page->mine &&
                         wp_time_distance_ms(core->now_ms, status->changed_ms) < WP_SHIFT_MS;
    work->warning = warning_of(page, status, &summary);
    work->version = version_of(status, summary.part->side);
    actions_set(row, page, &summary, work);
    work->home = (struct wp_home_view){.is_set = true, .summary = summary, .part = *summary.part};
    /* The caption of this user's own open STAT decides whether to call. */
    work->home.needs_call = wp_part_needs_call(status, summary.part) && !(page->mine && work->is_escalating);
    if (summary.unseen) {
        work->home.unseen = *summary.unseen;
    }
    work->home.summary.part = NULL; /* These point into the buffer. */
    work->home.summary.unseen = NULL;
    return true;
}

enum wp_manner wp_work_manner(
    const struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work)
{
    if (work->home.is_set) {
        return work->home.summary.manner;
    }
    if (page->lane != WP__LANE__ROUTINE && !work->is_finished && wp_page_side(core, page) == WP_SIDE_ASKER) {
        return WP_MANNER_URGENT;
    }
    return WP_MANNER_NORMAL;
}

bool wp_home_claim_is_unproven(const struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    for (size_t i = 0; i < stat->n_statements; i++) {
        if (strcmp(stat->statements[i]->name, person) == 0 && wp_stat_has_taker(stat, person)) {
            return false;
        }
    }
    for (size_t i = 0; page->status && i < page->status->n_parts; i++) {
        const Wp__PagePart *part = page->status->parts[i];
        if (strcmp(part->name, person) == 0 && strcmp(person, core->identity.user) != 0) {
            return wp_page_part_needs_proof(part) && !(page->proven >> i & 1) &&
                   wp_time_distance_ms(core->now_ms, part->time_ms) >= SIGNATURE_WAIT_MS;
        }
    }
    return false;
}
