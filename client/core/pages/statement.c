/* Anybody who knows an id can write a statement. So it counts by itself only from somebody who was given the
 * STAT, and otherwise merely confirms what the cluster reports. */
#include "client/core/pages/statement.h"

#include <string.h>

#include "base/assert.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/stat.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define NOTICE(name) WP__HOME_NOTICE__KIND__##name

Wp__Reference wp_stat_reference(const Wp__HomeMessage *message)
{
    Wp__Reference page = WP__REFERENCE__INIT;
    page.sender = message->from;
    page.id = message->id;
    if (message->stat && message->stat->cover_sender[0]) {
        page.sender = message->stat->cover_sender;
        page.id = message->stat->cover_id;
    }
    return page;
}

static void statement_queue(struct wp_core *core, const Wp__HomeMessage *message, Wp__Answer__Kind kind,
    const char *person, bool is_replay)
{
    WP_ASSERT(message->stat);
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    Wp__Reference page = wp_stat_reference(message);
    answer.kind = kind;
    answer.page = &page;
    answer.as_cover = wp_stat_own_role(message->stat) == NOTICE(BY_COVER);
    outgoing.to = wp_lend_text(person);
    outgoing.replay = is_replay;
    letter.kind = WP__LETTER__KIND__ANSWER;
    letter.answer = &answer;
    letter.read = &page.id; /* So it does not go to a later holder of the name. */
    letter.n_read = 1;
    letter.written_ms = core->now_ms;
    if (kind == WP__ANSWER__KIND__DECLINED) {
        letter.written_ms = message->stat->declined_ms;
    } else if (kind == WP__ANSWER__KIND__CLOSED) {
        page = wp_message_reference(message); /* As its copies name it. */
        const Wp__HomeNotice *closed = message->stat->closed;
        letter.written_ms = closed ? closed->time_ms : message->stat->close_ms;
        answer.by_operator = closed && !closed->by_sender;
    } else if (message->stat->answer) {
        letter.written_ms = message->stat->answer->time_ms;
    }
    (void)wp_outbox_add(core, &outgoing, &letter); /* If the queue is full, the report stays unconfirmed. */
}

void wp_statement_send(
    struct wp_core *core, const Wp__HomeMessage *message, Wp__Answer__Kind kind, const char *person)
{
    statement_queue(core, message, kind, person, false);
}

void wp_closure_replay(struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    statement_queue(core, page, WP__ANSWER__KIND__CLOSED, person, true);
}

void wp_closure_send(struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    WP_ASSERT(page->mine && page->stat);
    if (page->stat->closed && page->stat->closed->by_sender && !wp_stat_is_taken(page->stat)) {
        wp_statement_send(core, page, WP__ANSWER__KIND__CLOSED, person);
    }
}

static const struct {
    Wp__HomeEvent__Kind event;
    Wp__Answer__Kind answer;
} event_kinds[] = {
    {WP_EVENT(TAKEN), WP__ANSWER__KIND__ACCEPTED},
    {WP_EVENT(DONE), WP__ANSWER__KIND__DONE},
    {WP_EVENT(ENDED), WP__ANSWER__KIND__ENDED},
    {WP_EVENT(HIDDEN), WP__ANSWER__KIND__HIDDEN},
};

void wp_event_send(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, const Wp__HomeEvent *event,
    const char *person)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    Wp__Reference reference = wp_message_reference(page);
    for (size_t i = 0; i < sizeof event_kinds / sizeof event_kinds[0]; i++) {
        if (event_kinds[i].event == event->kind) {
            answer.kind = event_kinds[i].answer;
        }
    }
    WP_ASSERT(answer.kind != WP__ANSWER__KIND__TAKEN); /* The other events travel as replies. */
    answer.page = &reference;
    answer.clock = event->clock;
    answer.unseen_from = event->unseen_from;
    answer.as_cover = event->is_successors;
    outgoing.to = wp_lend_text(person);
    outgoing.answers = strcmp(person, core->identity.user) != 0 ? key : 0;
    letter.kind = WP__LETTER__KIND__ANSWER;
    letter.answer = &answer;
    letter.read = &reference.id;
    letter.n_read = 1;
    letter.written_ms = event->time_ms;
    (void)wp_outbox_add(core, &outgoing, &letter);
}

/* An answer to a text that is not verified says nothing about the real one, which may have the same id. So
 * the page's sender does not hear of it. */
void wp_event_announce(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, const Wp__HomeEvent *event, bool is_untaken)
{
    struct wp_thread thread;
    struct wp_people people = {0};
    wp_thread_load(core, key, page, &thread);
    wp_thread_people(core, &thread, &people);
    for (size_t i = 0; is_untaken && i < page->n_planned; i++) {
        wp_people_add(core, &people, page->planned[i]);
    }
    for (size_t i = 0; i < people.count; i++) {
        if (strcmp(people.names[i], page->from) != 0 || !wp_message_unauthenticated(core, page)) {
            wp_event_send(core, key, page, event, people.names[i]);
        }
    }
    for (size_t i = 0; is_untaken && i < page->n_people && i < WP_PEOPLE_SHOWN; i++) {
        if (!wp_names_have(people.names, people.count, page->people[i]->person)) {
            wp_event_send(core, key, page, event, page->people[i]->person);
        }
    }
}

void wp_event_foresee(struct wp_core *core, Wp__HomeMessage *page, Wp__HomeEvent__Kind kind)
{
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    event.kind = kind;
    event.person = wp_lend_text(core->identity.user);
    event.clock = wp_event_clock_next(page);
    event.time_ms = core->now_ms;
    event.is_acted = true;
    if (!wp_stat_ensure(core, page)) {
        return;
    }
    if (!page->status) {
        wp_event_add(core, page, &event);
    }
    if (kind == WP_EVENT(DONE)) {
        wp_stat_done_set(core, page, event.person, event.time_ms, true);
    }
}

/* NULL if the answer is no event, or not this person's to give. */
static Wp__HomeEvent *event_read(
    struct wp_core *core, const char *person, const Wp__Answer *answer, uint64_t time_ms)
{
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    event.person = wp_lend_text(person);
    event.time_ms = time_ms;
    event.clock = answer->clock;
    event.unseen_from = answer->unseen_from;
    event.is_successors = answer->as_cover;
    if (!wp_event_clock_is_plausible(core, event.clock)) {
        event.clock = time_ms * 1000;
    }
    for (size_t i = 0; i < sizeof event_kinds / sizeof event_kinds[0]; i++) {
        event.kind = event_kinds[i].event;
        if (event_kinds[i].answer == answer->kind &&
            (event.kind == WP_EVENT(ENDED)) == (strcmp(person, answer->page->sender) == 0)) {
            return wp_arena_copy(core, &event, sizeof event, 0);
        }
    }
    return NULL;
}

bool wp_statement_read(struct wp_core *core, const char *person, const Wp__Letter *letter, uint64_t time_ms,
    Wp__HomeNotice *ret_notice)
{
    const Wp__Answer *answer = letter->answer;
    if (!answer || !answer->page || answer->page->id.len != WP_UUID_SIZE ||
        !wp_address_valid(answer->page->sender)) {
        return false;
    }
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    switch (answer->kind) {
    case WP__ANSWER__KIND__TAKEN:
    case WP__ANSWER__KIND__NOTICE_SEEN:
        notice.kind = answer->as_cover ? NOTICE(BY_COVER) : NOTICE(BY_RECIPIENT);
        notice.notice_only = answer->kind == WP__ANSWER__KIND__NOTICE_SEEN;
        break;
    case WP__ANSWER__KIND__DECLINED:
        notice.kind = NOTICE(DECLINED);
        break;
    case WP__ANSWER__KIND__CLOSED:
        if (strcmp(person, answer->page->sender) != 0) {
            return false;
        }
        notice.kind = NOTICE(CLOSED);
        notice.by_sender = !answer->by_operator;
        break;
    default:
        notice.kind = NOTICE(EVENT);
        notice.event = event_read(core, person, answer, time_ms);
        if (!notice.event) {
            return false;
        }
    }
    notice.name = wp_lend_text(person);
    notice.time_ms = time_ms;
    notice.provisional = true;
    notice.signed_for = answer->page->sender;
    *ret_notice = notice;
    return true;
}

static bool is_recipient(const Wp__HomeMessage *message, const char *person)
{
    struct wp_address to = wp_message_address(message);
    if (to.kind == WP_ADDRESS_USER) {
        return strcmp(to.name, person) == 0;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, person) == 0) {
            return !message->people[i]->outsider;
        }
    }
    /* The notice that names a role's holder may be lost too. */
    return to.kind == WP_ADDRESS_ROLE && wp_message_plans_for(message, person);
}

bool wp_statement_counts(
    const struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeNotice *statement)
{
    if (!message->mine) { /* This user has answered on another device. */
        return strcmp(statement->name, core->identity.user) == 0 && statement->kind != NOTICE(DECLINED) &&
               (!statement->notice_only || message->stat->cover_sender[0]);
    }
    bool recipient = is_recipient(message, statement->name);
    if (message->lane != WP__LANE__STAT || !(recipient || wp_message_plans_for(message, statement->name))) {
        return false;
    }
    if (!recipient && statement->kind == NOTICE(BY_RECIPIENT)) {
        statement->kind = NOTICE(BY_COVER);
    }
    return true;
}

void wp_stat_done_set(
    struct wp_core *core, Wp__HomeMessage *page, const char *person, uint64_t time_ms, bool is_verified)
{
    Wp__HomeNotice done = WP__HOME_NOTICE__INIT;
    done.kind = WP__HOME_NOTICE__KIND__DONE;
    done.name = wp_lend_text(person);
    done.time_ms = time_ms;
    if (is_verified) {
        done.signed_for = page->from;
    }
    page->stat->done = wp_arena_copy(core, &done, sizeof done, 0);
}
