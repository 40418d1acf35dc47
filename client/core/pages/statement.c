#include "client/core/pages/statement.h"

#include <string.h>

#include "proto/address.h"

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
    notice.kind = WP__HOME_NOTICE__KIND__EVENT;
    notice.event = event_read(core, person, answer);
    if (!notice.event) {
        return false;
    }
    notice.name = wp_lend_text(person);
    notice.time_ms = time_ms;
    notice.provisional = true;
    notice.signed_for = answer->page->sender;
    *ret_notice = notice;
    return true;
}
