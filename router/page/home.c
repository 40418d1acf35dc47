/* The people of a page can live on several shards, which must agree on one deadline and one outcome. The
 * shard of the page's address, called the home, decides both. For example, Cal and Dee of #icu acknowledge a
 * STAT at the same moment on two shards. Both shards report to the home, and everybody reads the name in the
 * report that arrived first.
 *
 * 1. A shard with recipients or covers joins the home, sends reports, and receives the outcomes.
 * 2. Only the home decides which acknowledgement counts.
 * 3. Abilities and a cover's replies count only for the current round. Answers count in any round. */
#include "router/page/home.h"

#include <string.h>
#include <sys/param.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/arrival.h"
#include "router/page/decision.h"
#include "router/page/outcome.h"
#include "router/page/people.h"

#define CHOICES_MAX 8U

[[nodiscard]] static int step_send(struct wp_page_run *run, uint32_t shard, struct wp_step step)
{
    return wp_page_emit(run,
        (struct wp_page_effect){WP_DO_SEND, .send = {.event = {WP_ON_STEP, .step = step}, .shard = shard}});
}

[[nodiscard]] static int peer_handle(struct wp_page_run *run, struct wp_step join)
{
    const struct wp_page *page = run->page;
    uint32_t shard = join.join.shard;
    if (shard == run->world->shard || shard < 1 || shard > run->world->shard_count) {
        return WP_OK;
    }
    bool for_covers = join.kind == WP_STEP_COVER_JOINED;
    for (uint32_t i = 0; i < page->peer_count; i++) {
        if (page->peers[i].shard == shard && page->peers[i].for_covers == for_covers) {
            return WP_OK;
        }
    }
    if (wp_page_has(page, WP_STEP_SUPERSEDED)) {
        WP_TRY(step_send(run, shard, (struct wp_step){.kind = WP_STEP_SUPERSEDED}));
    }
    if (page->has_outcome) {
        WP_TRY(step_send(run, shard, page->outcome));
    }
    for (uint32_t i = 0; page->state == WP_PAGE_ROUTING && i < page->parties.count; i++) {
        const struct wp_party *party = &page->parties.items[i];
        if (party->is_awaited) {
            const struct wp_step owner = {WP_STEP_OWNER, .time_ms = party->owner_ms, .name = party->name,
                .owner.kind = WP_OWNER_AWAITED};
            WP_TRY(step_send(run, shard, owner));
        }
    }
    return wp_page_record(run, join);
}

[[nodiscard]] static int ability_handle(struct wp_page_run *run, struct wp_step step)
{
    const struct wp_page *page = run->page;
    if (!page->head.rules->detects_vacancy || !wp_page_open(page->state) ||
        step.round != page->chain.cover_count) {
        return WP_OK;
    }
    if (page->state == WP_PAGE_ROUTING && wp_page_not_yet_queued(page)) {
        if (step.report.ability == WP_CAN_ANSWER && !wp_page_awaits_delivery(page)) {
            return wp_page_routing_end(run);
        }
        return wp_page_record(run, step);
    }
    /* The sender hears of a cover once somebody there has the notice queued. */
    const char *cover = wp_page_chain_cover(&page->chain);
    if (cover && page->chain.best == WP_CAN_NOTHING && step.report.ability != WP_CAN_NOTHING) {
        WP_TRY(wp_page_notify_covered(run, cover));
    }
    return wp_page_record(run, step);
}

[[nodiscard]] static int record_if(struct wp_page_run *run, bool condition, struct wp_step step)
{
    if (!condition) {
        return WP_OK;
    }
    return wp_page_record(run, step);
}

/* Every shard that has accepted a copy reports the choices. */
[[nodiscard]] static int choice_handle(struct wp_page_run *run, struct wp_step step)
{
    const struct wp_page_chain *chain = &run->page->chain;
    for (uint32_t i = 0; i < chain->choice_count; i++) {
        if (strcmp(chain->choices[i].address, step.name) == 0) {
            return WP_OK;
        }
    }
    return record_if(run, wp_page_can_reroute(run->page) && chain->choice_count < CHOICES_MAX, step);
}

[[nodiscard]] static int delivery_handle(struct wp_page_run *run, struct wp_step step)
{
    const struct wp_page *page = run->page;
    bool is_new = !wp_page_has(page, step.kind) || step.kind == WP_STEP_OWNER_REACHED ||
                  (step.round > 0 && !page->was_passed_on);
    WP_TRY(record_if(run, is_new, step));
    return wp_page_arrival_review(run);
}

/* Somebody who takes a page below STAT, or a STAT that has ended, acts on the text all the same. */
[[nodiscard]] static int acknowledgement_handle(struct wp_page_run *run, struct wp_step step)
{
    const struct wp_page *page = run->page;
    bool has_list = wp_page_has_list(page);
    const struct wp_page_part *part = wp_part_find(&page->status, step.name);
    if (wp_page_is_decided(page) && part && part->side == WP_SIDE_ASKER) {
        return WP_OK; /* An asker's Take answers nothing. */
    }
    if (!(page->head.alert_order || has_list) ||
        wp_page_transition_find(page->state, wp_page_trigger_of(&step))) {
        return wp_page_announce(run, step);
    }
    bool is_new = !wp_party_find(&page->parties, step.name)->acknowledged;
    if (has_list) { /* A page can come back to somebody who had taken it before. */
        const struct wp_forward *forward = wp_page_list_forward(&page->list, step.name);
        is_new = is_new || (forward && !wp_page_forward_is_taken(page, forward));
    }
    WP_TRY(record_if(
        run, is_new, (struct wp_step){WP_STEP_OWNER, .name = step.name, .owner.kind = WP_OWNER_LATE}));
    return wp_page_climb_review(run);
}

int wp_page_report(struct wp_page_run *run, struct wp_step step)
{
    const struct wp_page *page = run->page;
    if (!page->is_home) {
        return wp_page_step_send(run, page->head.address, step);
    }
    uint32_t round = page->chain.cover_count;
    switch (step.kind) {
    case WP_STEP_ACKNOWLEDGED:
        return acknowledgement_handle(run, step);
    case WP_STEP_CLOSED:
        return wp_page_announce(run, step);
    case WP_STEP_JOINED:
    case WP_STEP_COVER_JOINED:
        return peer_handle(run, step);
    case WP_STEP_REPORT:
        return ability_handle(run, step);
    case WP_STEP_NEXT:
    case WP_STEP_NEXT_NOW:
        return record_if(run, step.next.number == (int32_t)round, step);
    case WP_STEP_EXPECTED:
        return record_if(run, round > 0 && step.round == round, step);
    case WP_STEP_HOLDER_REACHED:
    case WP_STEP_KEPT_FOR_HOLDER:
        return wp_page_record(run, step);
    case WP_STEP_CHOICE:
        return choice_handle(run, step);
    case WP_STEP_REACHED:
    case WP_STEP_REACHED_PERSON:
    case WP_STEP_OWNER_REACHED:
        return delivery_handle(run, step);
    case WP_STEP_OPENED:
        WP_TRY(wp_page_record(run, step));
        return wp_page_arrival_review(run);
    case WP_STEP_CAPABLE:
    case WP_STEP_FOR_PEOPLE:
        return record_if(run, !wp_page_has(page, step.kind), step);
    default:
        return WP_OK;
    }
}

int wp_page_share(struct wp_page_run *run, struct wp_step step)
{
    WP_TRY(record_if(run, !run->page->is_home, step));
    return wp_page_report(run, step);
}

int wp_page_share_once(struct wp_page_run *run, struct wp_step step)
{
    if (wp_page_has(run->page, step.kind)) {
        return WP_OK;
    }
    return wp_page_share(run, step);
}

int wp_page_share_capability(struct wp_page_run *run, const char *person, uint64_t accepted_ms)
{
    const struct wp_page *page = run->page;
    bool needs_reader = page->head.rules->needs_reader;
    if (wp_page_has(page, WP_STEP_CAPABLE) || (!wp_page_is_stat(page) && !needs_reader)) {
        return WP_OK;
    }
    struct wp_page_user user = wp_page_user_find(run, person);
    if (wp_page_is_stat(page) && user.can_acknowledge) {
        return wp_page_share_once(run, (struct wp_step){WP_STEP_CAPABLE, .time_ms = accepted_ms});
    }
    if (needs_reader && (user.kind == WP_PAGE_USER_PERSON || user.kind == WP_PAGE_USER_UNDECIDED)) {
        return wp_page_share_once(run, (struct wp_step){WP_STEP_FOR_PEOPLE, .time_ms = accepted_ms});
    }
    return WP_OK;
}

/* Whether a key part was released to this device, and not only to a lost device of the same name. */
static bool has_key_part(const struct wp_page_run *run, const struct wp_party_device *device)
{
    const struct wp_page_user user = wp_page_user_find(run, device->person);
    if (user.device && strcmp(user.device, device->name) == 0 &&
        device->released_ms < user.device_created_ms) {
        return false;
    }
    return device->released_ms != 0;
}

bool wp_page_has_text(const struct wp_page_run *run, const char *person)
{
    const struct wp_parties *parties = &run->page->parties;
    for (uint32_t i = 0; i < parties->device_count; i++) {
        const struct wp_party_device *device = &parties->devices[i];
        bool has_notice = device->cover_notice_ms || (device->notice_ms && run->page->head.awaits_opening);
        if (strcmp(device->person, person) == 0 &&
            (device->text_ms || (has_notice && has_key_part(run, device)))) {
            return true;
        }
    }
    return false;
}

int wp_page_owner_review(struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    if (page->state != WP_PAGE_ROUTING || page->head.rules->lists_people ||
        !wp_party_find(&page->parties, person)->is_awaited || !wp_page_has_text(run, person)) {
        return WP_OK;
    }
    return wp_page_share(run, (struct wp_step){WP_STEP_OWNER_REACHED, .name = person});
}

int wp_page_owner_add(struct wp_page_run *run, struct wp_step owner)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_find(&page->parties, owner.name);
    bool has_taken_since = party->is_opener && owner.owner.kind != WP_OWNER_OPENER;
    if (!wp_page_can_be_party(page, owner.name) || (page->is_home && party->owner_ms && !has_taken_since)) {
        return WP_OK;
    }
    bool can_wait = wp_page_is_stat(page) || page->state == WP_PAGE_ROUTING ||
                    wp_page_transition_find(page->state, WP_WHEN_OWNER);
    bool has_seen = page->is_home && (party->has_opened || party->is_assumed_open);
    if (owner.owner.kind == WP_OWNER_AWAITED && (!can_wait || has_seen)) {
        owner.owner.kind = WP_OWNER_EARLIER;
    }
    WP_TRY(wp_page_record(run, owner));
    if (owner.owner.kind != WP_OWNER_AWAITED || wp_page_is_stat(page)) {
        return WP_OK;
    }
    WP_TRY(wp_page_peers_notify(run, owner));
    return wp_page_owner_review(run, owner.name);
}

int wp_page_join(struct wp_page_run *run, uint64_t accepted_ms)
{
    return wp_page_report(
        run, (struct wp_step){WP_STEP_JOINED, .time_ms = accepted_ms, .join.shard = run->world->shard});
}

/* How long a round lasts. `own_s` is a step's own delay, which only a STAT observes, or 0. */
static uint32_t wait_s(const struct wp_page_run *run, uint32_t own_s)
{
    if (wp_page_awaits_delivery(run->page) && run->page->head.lane == WP__LANE__URGENT) {
        return run->world->urgent_deadline_s;
    }
    if (!wp_page_is_stat(run->page)) {
        return 0;
    }
    if (own_s) {
        return own_s;
    }
    return run->world->deadline_s;
}

/* Copies the role's steps, so that a later change of them leaves this page alone. */
[[nodiscard]] static int role_plan(struct wp_page_run *run, const char *name)
{
    WP_TRY(wp_page_share_once(run, (struct wp_step){.kind = WP_STEP_FOR_PEOPLE}));
    const Wp__RecordRole *role = run->world->view->role(run->world->context, name);
    for (size_t i = 0; role && i < role->n_steps; i++) {
        const Wp__RoleEntry *entry = role->steps[i];
        const struct wp_step planned = {WP_STEP_PLANNED, .time_ms = entry->named_ms, .name = entry->address,
            .plan.delay_s = wait_s(run, entry->delay_s)};
        WP_TRY(wp_page_record(run, planned));
    }
    return WP_OK;
}

[[nodiscard]] static int members_list(struct wp_page_run *run, struct wp_page_people members)
{
    const struct wp_page *page = run->page;
    if (!wp_page_has_list(page) || !(wp_page_is_stat(page) || page->head.awaits_opening) ||
        members.count > WP_PAGE_MEMBERS_LISTED_MAX) {
        return WP_OK;
    }
    for (size_t i = 0; i < members.count; i++) {
        const struct wp_step listed = {
            WP_STEP_LISTED, .name = wp_page_people_names(&members)[i], .listed.reason = WP_LISTED_MEMBER};
        WP_TRY(record_if(run, wp_page_can_be_party(page, listed.name), listed));
    }
    return WP_OK;
}

[[nodiscard]] static int members_expect(struct wp_page_run *run, const char *name)
{
    const struct wp_page_world *world = run->world;
    const struct wp_page_head *head = &run->page->head;
    struct wp_page_team team;
    WP_TRY(world->view->team(world->context, name, &team));
    if (!team.exists && head->rules->reroutes) { /* A removed team may have had people. */
        return wp_page_share_once(run, (struct wp_step){.kind = WP_STEP_FOR_PEOPLE});
    }
    if (!team.exists) {
        return WP_OK;
    }
    int32_t shards = wp_page_other_shards(run, team.members, head->sender);
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_EXPECTED, .expected.shards = shards}));
    WP_TRY(members_list(run, team.members));
    bool has_cover = world->view->covers(world->context, head->address).standing.address[0];
    if (head->rules->needs_reader && (team.had_person || has_cover)) {
        return wp_page_share_once(run, (struct wp_step){.kind = WP_STEP_FOR_PEOPLE});
    }
    return WP_OK;
}

int wp_page_start(struct wp_page_run *run, uint64_t accepted_ms)
{
    const struct wp_page *page = run->page;
    bool is_page = wp_page_is_stat(page) || page->addressing->has_holder || wp_page_awaits_delivery(page);
    if (!is_page || !page->is_home || page->timer.started_ms || page->head.is_resend) {
        return WP_OK;
    }
    if (page->head.rules->starts_by_own_time) {
        accepted_ms = MIN(accepted_ms, run->world->now_ms);
    }
    const char *name = wp_address_parse(page->head.address).name;
    if (page->addressing->has_holder && !page->head.is_unrouted) {
        WP_TRY(wp_page_role_bind(run, page->head.address));
        WP_TRY(role_plan(run, name));
    }
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_STARTED, .time_ms = accepted_ms, .start.deadline_s = wait_s(run, 0)}));
    if (page->addressing->has_members && !page->head.is_unrouted) {
        WP_TRY(members_expect(run, name));
    }
    return wp_page_review_later(run, NULL);
}

/* An integration's copies go straight to the members' shards, which then state when they accepted them. */
bool wp_page_is_first_report(const struct wp_step *report)
{
    bool is_first = report->kind == WP_STEP_JOINED || report->kind == WP_STEP_CAPABLE ||
                    report->kind == WP_STEP_FOR_PEOPLE;
    return is_first && report->time_ms;
}

int wp_page_on_step(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_step *step = &event->step;
    if (run->page->is_home) {
        if (wp_page_is_first_report(step)) {
            WP_TRY(wp_page_start(run, step->time_ms));
        }
        return wp_page_report(run, *step);
    }
    if (step->kind == WP_STEP_RECALLED && WP_BUG_IS(RECALL_STAYS_AT_HOME)) {
        return WP_OK;
    }
    if (step->kind == WP_STEP_SUPERSEDED) {
        return record_if(run, !wp_page_has(run->page, step->kind), *step);
    }
    if (step->kind == WP_STEP_OWNER) {
        return wp_page_owner_add(run, *step);
    }
    if (!wp_step_is_outcome(step)) {
        return WP_OK;
    }
    return wp_page_announce(run, *step);
}

int wp_page_on_inherit(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    uint64_t now_ms = run->world->now_ms, known_ms = now_ms;
    if (wp_page_awaits_delivery(page) && page->timer.started_ms && !page->timer.deadline_ms) {
        WP_TRY(wp_page_record(
            run, (struct wp_step){WP_STEP_DEADLINE, .start.deadline_s = run->world->urgent_deadline_s}));
    }
    if (page->timer.since_ms) {
        known_ms = MIN(now_ms, page->timer.since_ms);
    }
    bool raises_alarm = event->inherit.overdue && page->state == WP_PAGE_WAITING;
    if (event->inherit.since_ms >= known_ms && !raises_alarm) {
        return WP_OK;
    }
    uint32_t waited_ms = (uint32_t)MIN(now_ms - MIN(event->inherit.since_ms, known_ms), INT32_MAX);
    return wp_page_record(run,
        (struct wp_step){WP_STEP_INHERITED, .inherits_alarm = raises_alarm, .inherit.waited_ms = waited_ms});
}

int wp_page_leave(struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    const struct wp_step step = {WP_STEP_ACT, .name = person, .act.kind = WP_ACT_LEAVE};
    if (page->head.rules->keeps_status) {
        return WP_OK;
    }
    if (!page->is_home && wp_page_can_be_decided(page)) {
        return wp_page_report(run, step);
    }
    if (!wp_page_is_decided(page)) {
        return WP_OK;
    }
    return wp_page_record(run, step);
}

int wp_page_reader_register(struct wp_page_run *run, const char *reader, const char *forwarder, bool undone)
{
    return wp_page_step_send(run, reader,
        (struct wp_step){
            WP_STEP_FORWARDED, .name = reader, .forwarder = forwarder, .forward.undone = undone});
}
