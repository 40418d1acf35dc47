/* Anybody who knows an id can write a statement. So it counts by itself only from somebody who was given the
 * STAT, and otherwise merely confirms what the cluster reports. */
#include "client/core/pages/statement.h"

#include <string.h>

#include "base/assert.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/stat.h"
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

static const struct {
    Wp__HomeEvent__Kind event;
    Wp__Answer__Kind answer;
} event_kinds[] = {
    {WP__HOME_EVENT__KIND__TAKEN, WP__ANSWER__KIND__ACCEPTED},
    {WP__HOME_EVENT__KIND__DONE, WP__ANSWER__KIND__DONE},
    {WP__HOME_EVENT__KIND__ENDED, WP__ANSWER__KIND__ENDED},
    {WP__HOME_EVENT__KIND__HIDDEN, WP__ANSWER__KIND__HIDDEN},
};

/* NULL if the answer is no event, or not this person's to give. */
static Wp__HomeEvent *event_read(struct wp_core *core, const char *person, const Wp__Answer *answer)
{
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    for (size_t i = 0; i < sizeof event_kinds / sizeof event_kinds[0]; i++) {
        event.kind = event_kinds[i].event;
        if (event_kinds[i].answer == answer->kind &&
            (event.kind == WP__HOME_EVENT__KIND__ENDED) == (strcmp(person, answer->page->sender) == 0)) {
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
        notice.event = event_read(core, person, answer);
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
