#include "client/core/pages/home.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/pages/relief.h"
#include "client/core/pages/statement.h"
#include "client/core/people/groups.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/link_status.h"
#include "proto/address.h"
#include "proto/crypto/act_signature.h"

/* Anybody who knows a page's ID can write a statement. If a stranger's is true, the home hears of it too. */
bool wp_home_is_ended_by(const Wp__HomeMessage *page, const Wp__HomeNotice *statement)
{
    if (!page->status || !wp_page_has_home(page) || strcmp(statement->signed_for, page->from) != 0) {
        return false;
    }
    for (size_t i = 0; i < page->status->n_parts; i++) {
        if (strcmp(page->status->parts[i]->name, statement->name) == 0) {
            return true;
        }
    }
    return wp_page_lists(page, statement->name) || wp_message_had(page, statement->name);
}

static bool act_proves(const Wp__Act *act, const Wp__PageStatus *status, const Wp__PagePart *part)
{
    bool is_for_page = strcmp(act->page->sender, status->page->sender) == 0 &&
                       wp_slice_equal(wp_binary_slice(act->page->id), wp_binary_slice(status->page->id));
    bool is_done = part->state == WP__PAGE_PART__STATE__DONE;
    return is_for_page &&
           (act->kind == WP__ACT__KIND__DONE || (act->kind == WP__ACT__KIND__TAKE && !is_done));
}

/* The cluster's word for who has signed saves checking the wrong chains. */
static bool names(struct wp_core *core, const Wp__SignedAct *item, const char *person)
{
    const Wp__Act *said = NULL;
    if (item->act) {
        said = wp_decoded(core, &wp__act__descriptor, wp_binary_slice(item->act->body));
    }
    return said && strcmp(said->person, person) == 0;
}

static bool part_is_proven(struct wp_core *core, const Wp__PageStatus *status, const Wp__PagePart *part)
{
    const struct wp_enrol_link *link = core->identity.link;
    bool is_proven = false;
    const struct wp_arena outer = wp_scope_begin(core);
    for (size_t i = 0; i < status->n_acts && i < WP_PAGE_PARTS_MAX; i++) {
        if (names(core, status->acts[i], part->name)) {
            const Wp__Act *act =
                wp_act_verify(status->acts[i], link->root_key, link->cluster_id, part->name, &core->arena);
            is_proven = act && act_proves(act, status, part);
            break;
        }
    }
    wp_scope_end(core, outer);
    return is_proven;
}

/* Returns a bit for each part whose state a signed act confirms. */
static uint64_t proofs_check(struct wp_core *core, const Wp__HomeMessage *page, const Wp__PageStatus *status)
{
    uint64_t proven = 0;
    for (size_t i = 0; i < status->n_parts; i++) {
        const Wp__PagePart *part = status->parts[i], *known = NULL;
        if (page->status && i < page->status->n_parts && page->proven >> i & 1) {
            known = page->status->parts[i];
        }
        bool is_known = known && strcmp(known->name, part->name) == 0 && known->state == part->state;
        if (wp_page_part_needs_proof(part) && (is_known || part_is_proven(core, status, part))) {
            proven |= UINT64_C(1) << i;
        }
    }
    return proven;
}

static bool is_newer(const Wp__PageStatus *status, const Wp__PageStatus *known)
{
    if (!known || status->epoch != known->epoch) {
        return !known || status->epoch > known->epoch;
    }
    return status->number > known->number;
}

/* The released member `done`. It names this user from the moment of their own Done. */
static void done_note(struct wp_core *core, Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    page->stat->done = NULL;
    if (!wp_home_status_get(core, page, &buffer)) {
        return;
    }
    const struct wp_page_summary summary = wp_page_summary_get(&buffer.status, core->identity.user);
    const struct wp_page_part *finisher = summary.part;
    if (summary.headline == WP_HEADLINE_DONE) {
        finisher = wp_part_find(&buffer.status, summary.about);
    }
    if (finisher && finisher->state == WP_PART_DONE && finisher->has_taken) {
        bool is_proven = !wp_home_claim_is_unproven(core, page, finisher->name);
        wp_stat_done_set(core, page, finisher->name, finisher->time_ms, is_proven);
    }
}

static void member_tell(struct wp_core *core, int64_t key, const Wp__HomeMessage *page,
    const Wp__HomeEvent *event, const char *member)
{
    if (wp_address_valid(member) && strcmp(member, core->identity.user) != 0 &&
        strcmp(member, page->from) != 0) {
        wp_event_send(core, key, page, event, member);
    }
}

/* Without a home, a Take is a reply to the whole team. The Take of an act was not, so a member with an older
 * device would go on to do the same work. */
static void members_tell(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *page, const Wp__HomeEvent *event)
{
    const Wp__PageState *list = wp_page_people(page);
    for (size_t i = 0; list && i < list->n_people; i++) {
        member_tell(core, key, page, event, list->people[i]->name);
    }
    if (!wp_group_id_of_chat(page->chat)) {
        return;
    }
    const Wp__HomeGroup *group = wp_groups_find(core, wp_address_parse_chat(page->chat).name);
    for (size_t i = 0; group && i < group->n_members; i++) {
        member_tell(core, key, page, event, group->members[i]);
    }
}

/* A device with an older release has missed what this user told only the home. */
static void own_event_repeat(struct wp_core *core, int64_t key, Wp__HomeMessage *page)
{
    for (size_t i = page->n_events; i-- > 0;) {
        const Wp__HomeEvent *event = page->events[i];
        if (event->reply == 0 && event->kind != WP_EVENT(DECLINED) && event->kind != WP_EVENT(HIDDEN) &&
            strcmp(event->person, core->identity.user) == 0) {
            wp_event_announce(core, key, page, event, false);
            if (!page->mine && wp_message_address(page).kind == WP_ADDRESS_TEAM) {
                members_tell(core, key, page, event);
            }
            return;
        }
    }
}

bool wp_home_status_merge(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__PageStatus *status, bool *ret_alerts)
{
    struct wp_page_status_buffer buffer;
    if (page->is_homeless || !wp_page_status_decode(status, &buffer) ||
        strcmp(status->page->sender, page->from) != 0 || !wp_stat_ensure(core, page)) {
        return false;
    }
    /* The proof of an open STAT's Take can follow under the same number. */
    bool is_same =
        page->status && page->status->epoch == status->epoch && page->status->number == status->number;
    if (!is_newer(status, page->status) && !is_same) {
        return false;
    }
    const struct wp_page_part *own = wp_part_find(&buffer.status, core->identity.user);
    *ret_alerts = own && own->alerts != 0 && (!page->status || own->alerted_at > page->status->number);
    page->proven = proofs_check(core, page, status);
    Wp__PageStatus kept = *status;
    kept.n_acts = 0;
    page->status = wp_arena_copy(core, &kept, sizeof kept, 0);
    page->home_address = status->address;
    page->is_page = true;
    page->stat->dismissed = page->stat->dismissed && !*ret_alerts;
    if (*ret_alerts) {
        wp_list_set(core, WP_LIST_WARNED, key, true);
    }
    done_note(core, page);
    if (status->is_homeless || status->epoch < core->epoch) {
        wp_home_leave(core, key, page, false);
    }
    if (status->is_homeless) {
        own_event_repeat(core, key, page);
    }
    return !core->failed;
}

void wp_home_status_take(struct wp_core *core, int64_t key, Wp__PageStatus *status)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    bool alerts = false;
    if (wp_message_get(core, key, &row, &page) != WP_OK || page->page_key != 0 ||
        !wp_home_status_merge(core, key, page, status, &alerts)) {
        return;
    }
    if (alerts) {
        wp_message_change(core, &row, page, wp_slice(NULL, 0));
    } else {
        wp_message_change_quietly(core, &row, page);
    }
    wp_relief_review(core, key);
}

static void event_append(struct wp_core *core, Wp__HomeMessage *page, Wp__HomeEvent__Kind kind,
    const char *person, uint64_t time_ms)
{
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    event.kind = kind;
    event.person = wp_lend_text(person);
    event.time_ms = time_ms;
    event.clock = wp_event_clock_next(page);
    event.is_listed = true;
    wp_event_add(core, page, &event);
}

/* The log has the forwards and follow-ups already, because they are texts. */
static void events_append(struct wp_core *core, Wp__HomeMessage *page, const struct wp_page_status *status)
{
    static const struct {
        enum wp_part_state state;
        Wp__HomeEvent__Kind kind;
    } order[] = {{WP_PART_DECLINED, WP_EVENT(DECLINED)}, {WP_PART_DONE, WP_EVENT(DONE)},
        {WP_PART_TAKEN, WP_EVENT(TAKEN)}};
    for (size_t k = 0; k < sizeof order / sizeof order[0]; k++) {
        for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count;
            part++) {
            bool is_by_opening = part->state == WP_PART_DONE && !part->has_taken && !status->has_answer;
            /* The log knows only the askers whom the sender has added. Another's Take would be the answer. */
            bool is_unknown = part->side == WP_SIDE_ASKER && !status->from_system &&
                              !wp_page_has_only_added(page, part->name);
            if (part->state == order[k].state && wp_address_valid(part->name) && !is_by_opening &&
                !is_unknown && strcmp(part->name, status->sender) != 0) {
                event_append(core, page, order[k].kind, part->name, part->time_ms);
            }
        }
    }
    if (status->is_ended && !status->from_system) {
        event_append(core, page, WP_EVENT(ENDED), status->sender, status->changed_ms);
    }
}

void wp_page_untrack(struct wp_core *, int64_t, Wp__HomeMessage *page)
{
    page->is_untracked = true;
}

void wp_home_leave(struct wp_core *core, int64_t key, Wp__HomeMessage *page, bool tells_home)
{
    struct wp_page_status_buffer buffer;
    if (page->is_homeless) {
        return;
    }
    size_t kept = 0;
    for (size_t i = 0; i < page->n_events; i++) { /* The queued acts will add theirs again. */
        if (!page->events[i]->is_acted) {
            page->events[kept++] = page->events[i];
        }
    }
    page->n_events = kept;
    if (page->status && wp_page_status_decode(page->status, &buffer)) {
        events_append(core, page, &buffer.status);
    }
    if (tells_home && page->status && !core->is_replaying) {
        Wp__HomeAct *queued = wp_act_queue_kind(core, key, page, WP__ACT__KIND__LEAVE);
        if (queued) {
            queued->act->page = page->status->page;
        }
    }
    page->is_homeless = true;
    page->status = NULL;
    page->overtaken_act = NULL;
    page->proven = page->n_seen_texts = 0;
}
