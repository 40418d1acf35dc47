#include "client/core/pages/put_away.h"

#include <string.h>

#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/stat.h"
#include "proto/address.h"

int wp_page_put_away(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page, bool is_done)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    Wp__Reference reference = wp_message_reference(page);
    if (is_done) {
        answer.kind = page->mine ? WP__ANSWER__KIND__ENDED : WP__ANSWER__KIND__DONE;
        page->finished_ms = core->now_ms;
    } else {
        answer.kind = WP__ANSWER__KIND__HIDDEN;
        page->is_put_away = true;
    }
    answer.page = &reference;
    outgoing.to = wp_lend_text(core->identity.user);
    letter.kind = WP__LETTER__KIND__ANSWER;
    letter.answer = &answer;
    letter.read = &reference.id;
    letter.n_read = 1;
    letter.written_ms = core->now_ms;
    (void)wp_outbox_add(
        core, &outgoing, &letter); /* If the queue is full, the other devices keep the page. */
    if (!wp_stat_ensure(core, page)) {
        return core->failed;
    }
    return wp_stat_save(core, row, page);
}

void wp_page_statement_take(
    struct wp_core *core, const char *person, const Wp__Answer *answer, uint64_t time_ms)
{
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    if (!answer || !answer->page || answer->page->id.len != WP_UUID_SIZE ||
        !wp_address_valid(answer->page->sender) ||
        (answer->kind == WP__ANSWER__KIND__ENDED) != (strcmp(person, answer->page->sender) == 0)) {
        return;
    }
    if (answer->kind == WP__ANSWER__KIND__DONE || answer->kind == WP__ANSWER__KIND__ENDED) {
        event.kind = WP__HOME_EVENT__KIND__DONE;
    } else if (answer->kind == WP__ANSWER__KIND__HIDDEN) {
        event.kind = WP__HOME_EVENT__KIND__HIDDEN;
    } else if (answer->kind != WP__ANSWER__KIND__ACCEPTED) {
        return;
    }
    notice.kind = WP__HOME_NOTICE__KIND__EVENT;
    notice.event = &event;
    notice.name = wp_lend_text(person);
    notice.time_ms = time_ms;
    notice.signed_for = answer->page->sender;
    wp_stat_notice_take(core, wp_binary_slice(answer->page->id), &notice);
}
