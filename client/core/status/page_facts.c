#include "client/core/status/page_facts.h"

#include <string.h>

#include "client/core/status/proof.h"
#include "client/core/status/work.h"
#include "proto/address.h"

void wp_page_act_predict(struct wp_page_status *status, struct wp_page_act act, uint32_t basis)
{
    enum wp_act_verdict verdict = wp_page_status_judge(status, &act, basis);
    if (verdict == WP_ACT_OVERTAKEN) {
        act = wp_act_void(act);
    }
    if (verdict != WP_ACT_NO_ROOM) {
        wp_page_status_apply(status, &act);
    }
}

static void fact_apply(
    struct wp_page_status *status, enum wp_act_kind kind, const char *person, uint64_t time_ms)
{
    wp_page_status_apply(status, &(struct wp_page_act){kind, .person = person, .time_ms = time_ms});
}

bool wp_page_ends_by_delivery(const struct wp_row *row, const Wp__HomeMessage *page)
{
    const Wp__HomeNotice *answer = wp_stat_of(page)->answer;
    if (answer) {
        return page->mine && answer->kind == WP__HOME_NOTICE__KIND__BY_DELIVERY;
    }
    return page->mine && page->sealing == WP__SEALING__PLAIN && row->state == WP__HOME_STATE__HOME_DELIVERED;
}

/* A notice without the text asks for a telephone call, which opening it does not make. */
static bool is_from_system(const Wp__HomeMessage *page)
{
    return !page->mine && page->sealing != WP__SEALING__DEVICE && !page->unverified && !page->service &&
           !page->lost && !wp_copy_is_unproven(page) && strcmp(page->from, WP_SERVICE_NAME) != 0;
}

static const char *address_of(const struct wp_core *core, const Wp__HomeMessage *page)
{
    if (page->mine || wp_address_parse_chat(page->chat).kind == WP_ADDRESS_TEAM) {
        return wp_address_of_chat(page->chat);
    }
    if (wp_address_parse(page->addressed).kind == WP_ADDRESS_ROLE) {
        return page->addressed;
    }
    return core->identity.user;
}

/* To whom the cluster has last given this user's page to a role, or NULL. */
static const Wp__HomePerson *holder_find(const Wp__HomeMessage *page)
{
    const Wp__HomePerson *holder = NULL;
    for (size_t i = 0; i < page->n_people; i++) {
        const Wp__HomePerson *person = page->people[i];
        if (person->state < WP__HOME_STATE__HOME_EXPIRED &&
            (!holder || person->routed_ms >= holder->routed_ms)) {
            holder = person;
        }
    }
    return holder;
}

static void sent_facts_apply(struct wp_page_status *status, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    const enum wp_address_kind kind = wp_address_parse(status->address).kind;
    const Wp__HomePerson *holder = holder_find(page);
    if (kind == WP_ADDRESS_USER) {
        fact_apply(status, WP_ACT_ASK, status->address, page->time_ms);
    } else if (kind == WP_ADDRESS_ROLE && holder) {
        fact_apply(status, WP_ACT_HOLDER, holder->person, page->time_ms);
    }
    for (size_t i = 0; i < stat->n_covers; i++) {
        fact_apply(status, WP_ACT_ASK, stat->covers[i], page->time_ms);
    }
    for (size_t i = 0; i < stat->n_declines; i++) {
        fact_apply(status, WP_ACT_DECLINE, stat->declines[i]->name, stat->declines[i]->time_ms);
    }
}

/* The cluster never takes the notice `unopened` back, so the read receipts are applied before it. */
static void deadline_facts_apply(
    struct wp_page_status *status, const struct wp_row *row, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    if (!stat->unopened || stat->unopened->is_dismissed || wp_stat_is_delayed(row, page)) {
        return;
    }
    if (wp_address_parse(status->address).kind == WP_ADDRESS_USER &&
        row->state == WP__HOME_STATE__HOME_READ) {
        fact_apply(status, WP_ACT_OPEN, status->address, page->outcome_ms);
    }
    for (size_t i = 0; i < page->n_people; i++) {
        if (page->people[i]->state == WP__HOME_STATE__HOME_READ && !page->people[i]->outsider) {
            fact_apply(status, WP_ACT_OPEN, page->people[i]->person, page->people[i]->time_ms);
        }
    }
    status->due_ms = stat->unopened->time_ms;
    fact_apply(status, WP_ACT_TIME, NULL, status->due_ms);
}

static void received_facts_apply(struct wp_page_status *status, const char *user, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    if (wp_address_parse(status->address).kind == WP_ADDRESS_ROLE && !stat->covering && !page->has_climbed) {
        fact_apply(status, WP_ACT_HOLDER, user, page->time_ms);
    } else if (wp_address_parse_chat(page->chat).kind != WP_ADDRESS_TEAM) {
        fact_apply(status, WP_ACT_ASK, user, page->time_ms);
    }
    if (wp_stat_is_declined(stat)) {
        fact_apply(status, WP_ACT_DECLINE, user, stat->declined_ms);
    }
}

static void status_derive(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_page_status *status)
{
    status->sender = page->from;
    status->address = address_of(core, page);
    status->lane = page->lane;
    status->level = page->level;
    status->from_system = is_from_system(page);
    status->climbs = core->policy.urgent_climbs && page->lane == WP__LANE__URGENT && !status->from_system;
    wp_page_status_begin(status, wp_message_written_ms(page), 0);
    if (page->mine) {
        sent_facts_apply(status, page);
    } else {
        received_facts_apply(status, core->identity.user, page);
    }
}

/* These notices can overtake the status that says the same. A withdrawn page keeps its last status. */
static void escalation_facts_apply(struct wp_page_status *status, const Wp__HomeStat *stat)
{
    for (size_t i = 0; i < stat->n_takers; i++) {
        fact_apply(status, WP_ACT_TAKE, stat->takers[i]->name, stat->takers[i]->time_ms);
    }
    if (stat->n_takers == 0 && wp_stat_is_taken(stat)) { /* Release 0.3.0 kept no list. */
        fact_apply(status, WP_ACT_TAKE, stat->answer->name, stat->answer->time_ms);
    }
    if (stat->closed && !stat->withdrawn && !status->was_taken) {
        fact_apply(status, WP_ACT_CLOSE, NULL, stat->closed->time_ms);
    }
}

struct wp_page_status *wp_page_facts_apply(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, struct wp_page_status_buffer *buffer)
{
    struct wp_page_status *status = &buffer->status;
    bool is_derived = !page->status || !wp_page_status_decode(page->status, buffer);
    if (is_derived) {
        status_derive(core, page, wp_page_status_buffer_init(buffer));
    }
    status->is_homeless = false; /* The device's own facts still apply to a last status. */
    if (is_derived || wp_page_status_is_escalating(status)) {
        escalation_facts_apply(status, wp_stat_of(page));
    }
    if (!row || !(is_derived || page->is_untracked)) {
        return status;
    }
    if (page->mine) {
        deadline_facts_apply(status, row, page);
    }
    if (status->from_system && !wp_row_is_unread(row) && !page->is_set_aside) {
        fact_apply(status, WP_ACT_OPEN, core->identity.user, page->time_ms);
    } else if (wp_page_ends_by_delivery(row, page)) {
        fact_apply(status, WP_ACT_CLOSE, NULL, page->time_ms);
    }
    return status;
}
