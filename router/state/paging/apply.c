/* The shell around the page's state machine. It decides nothing: each effect is one call into the shard's
 * mailboxes, receipts or outbox, in the order that router/page/effect.h prescribes. */
#include "router/state/paging/apply.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/codec.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/recall.h"
#include "router/state/paging/flood.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/view.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/held.h"
#include "router/state/traces/link_store.h"

/* What one event shares with all that it raises. */
struct apply {
    struct wp_machine *machine;
    struct wp_paging_view view;
    struct wp_notice notice;
    bool notice_is_open, confirmed;
};

[[nodiscard]] static int event_apply(
    struct apply *apply, struct wp_trace *trace, const struct wp_page_event *event);

bool wp_paging_text_has_room(const struct wp_machine *machine)
{
    uint64_t bound = wp_machine_outbox_bytes_max(machine);
    return machine->outbox.bytes < WP_OUTBOX_KEPT_FACTOR * bound + bound / 2;
}

int wp_paging_send(struct wp_machine *machine, const struct wp_trace *trace, uint32_t shard,
    const struct wp_page_event *event, bool with_text)
{
    WP_ASSERT(shard != machine->shard);
    struct wp_page_signal signal;
    wp_page_signal_encode(&trace->page.head, event, &signal);
    Wp__RecordHeld text = WP__RECORD_HELD__INIT;
    if (with_text && trace->held && wp_paging_text_has_room(machine)) {
        text.expires_ms = trace->held->expires_ms;
        text.envelope = wp_lend_bytes(trace->held->envelope, trace->held->size);
        signal.message.held = &text;
    }
    return wp_machine_outbox_signal(machine, shard, wp_machine_signal_field(machine), &signal.message.base);
}

struct people_signal {
    struct apply *apply;
    struct wp_trace *trace;
    const struct wp_page_effect *effect;
};

[[nodiscard]] static int shard_people_send(
    struct wp_machine *machine, const void *context, uint32_t shard, char **people, size_t count)
{
    const struct people_signal *signal = context;
    struct wp_page_event event = signal->effect->send.event;
    event.people.list = (struct wp_page_people){.count = count, .many = people};
    if (shard == machine->shard) {
        return event_apply(signal->apply, signal->trace, &event);
    }
    return wp_paging_send(machine, signal->trace, shard, &event, signal->effect->send.with_text);
}

[[nodiscard]] static int people_send(
    struct apply *apply, struct wp_trace *trace, const struct wp_page_effect *effect)
{
    const struct wp_page_people *people = &effect->send.event.people.list;
    const struct people_signal signal = {apply, trace, effect};
    return wp_machine_by_shard(
        apply->machine, wp_page_people_names(people), people->count, shard_people_send, &signal);
}

/* A receipt borrows its names until the entry ends. */
[[nodiscard]] static int receipt_give(struct wp_machine *machine, const uint8_t *id, const char *user,
    const char *name, Wp__ReceiptState state, int error)
{
    user = wp_page_intern(&machine->intern, user);
    name = wp_page_intern(&machine->intern, name);
    if (!user || !name) {
        return WP_E_NOMEM;
    }
    return wp_machine_ended(machine, wp_text_slice(user), id, wp_text_slice(name), state, error);
}

[[nodiscard]] static int report_send(
    struct wp_machine *machine, const Wp__TraceHead *report, const struct wp_page_event *event)
{
    struct wp_page_head head;
    if (!wp_page_head_decode(report, &head)) {
        return WP_OK;
    }
    uint32_t home = wp_machine_home_of(machine, wp_address_parse(head.address));
    if (home != machine->shard) {
        struct wp_page_signal signal;
        wp_page_signal_encode(&head, event, &signal);
        return wp_machine_outbox_signal(
            machine, home, wp_machine_signal_field(machine), &signal.message.base);
    }
    struct wp_trace *later = wp_trace_find(machine, &head);
    if (!later) {
        return WP_OK;
    }
    return wp_paging_apply(machine, later, event);
}

/* Whether a copy for this shard gets its text. If not, its person gets a notice, and the devices that have
 * the text are asked for it. A team that gets many photos at once must not fill the outbox for other
 * messages. */
static bool copy_has_room(const struct wp_machine *machine, const struct wp_trace *trace, uint32_t shard,
    const struct wp_page_event *event)
{
    const Wp__RecordLink *message = event->message;
    if (shard == machine->shard) {
        return !trace->page.head.rules->keeps_status ||
               wp_notice_can_release(machine, message->envelope.len + message->detached_size);
    }
    if (event->people.call.copy.has_receipts) {
        return true;
    }
    if (message->detached_size > 0) {
        return machine->outbox.bytes < wp_machine_outbox_bytes_max(machine) / 2;
    }
    return wp_paging_text_has_room(machine);
}

[[nodiscard]] static int link_send(
    struct apply *apply, struct wp_trace *trace, const struct wp_page_effect *effect)
{
    struct wp_machine *machine = apply->machine;
    uint32_t number = effect->link.number;
    WP_ASSERT(number < trace->link_count);
    Wp__RecordLink message = *trace->links[number];
    struct wp_page_event event = effect->link.event;
    if (event.kind == WP_ON_LATER_READERS) {
        return report_send(machine, message.report, &event);
    }
    if (message.recalled && !message.was_released) {
        return WP_OK;
    }
    if (!message.was_released) {
        message.was_released = true;
        WP_TRY(wp_link_store(machine, trace, number, &message));
        message = *trace->links[number];
    }
    event.message = &message;
    uint32_t shard = wp_machine_shard_of(machine, wp_text_slice(event.people.list.one));
    struct wp_buffer room = {0};
    int error = WP_OK;
    if (!copy_has_room(machine, trace, shard, &event)) {
        message.envelope = wp_lend_bytes(NULL, 0);
    } else if (message.detached_size > 0) {
        error = wp_link_envelope_read(machine, trace, number, &room, &message.envelope);
    }
    message.detached_size = 0;
    if (!error && shard == machine->shard) {
        error = event_apply(apply, trace, &event);
    } else if (!error) {
        error = wp_paging_send(machine, trace, shard, &event, false);
    }
    wp_buffer_free(&room);
    return error;
}

[[nodiscard]] static int withdraw(
    struct wp_machine *machine, const struct wp_trace *trace, const struct wp_page_effect *effect)
{
    const struct wp_page_head *head = &trace->page.head;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(effect->withdraw.person));
    if (!mailbox) {
        return WP_OK;
    }
    return wp_recall_rows_remove(
        machine, mailbox, head->sender, head->id, head->lane, effect->withdraw.spare_text);
}

/* A page offers and queues notices only for users whom it has found. */
static struct wp_mailbox *mailbox_of(const struct wp_machine *machine, const char *person)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person));
    WP_ASSERT(mailbox);
    return mailbox;
}

[[nodiscard]] static int link_refuse(
    struct wp_machine *machine, const struct wp_page_event *event, int refusal)
{
    return receipt_give(machine, event->message->id.data, event->message->writer,
        wp_page_people_names(&event->people.list)[0], WP__RECEIPT_STATE__REFUSED, refusal);
}

[[nodiscard]] static int link_queue(
    struct wp_machine *machine, const struct wp_trace *trace, const struct wp_page_event *event)
{
    const Wp__RecordLink *message = event->message;
    struct wp_mailbox *mailbox = mailbox_of(machine, wp_page_people_names(&event->people.list)[0]);
    if (!message->recalled) {
        int refusal;
        WP_TRY(wp_notice_link(machine, &trace->page.head, message, &event->people.call, mailbox, &refusal));
        if (!refusal) {
            return WP_OK;
        }
        return link_refuse(machine, event, refusal);
    }
    if (event->people.call.copy.has_receipts) {
        WP_TRY(wp_recall_texts_remove(machine, mailbox, message->writer, message->id.data));
    }
    WP_TRY(
        wp_recall_rows_remove(machine, mailbox, message->writer, message->id.data, WP__LANE__ROUTINE, true));
    WP_TRY(
        wp_recall_rows_remove(machine, mailbox, message->writer, message->id.data, WP__LANE__URGENT, true));
    return receipt_give(
        machine, message->id.data, mailbox->user, message->writer, WP__RECEIPT_STATE__RECALLED, WP_OK);
}

[[nodiscard]] static int notice_open(
    struct apply *apply, struct wp_trace *trace, const struct wp_page_effect *effect)
{
    struct wp_machine *machine = apply->machine;
    const struct wp_page_people *people = &effect->notice.people;
    enum wp_notice_reason reason = effect->notice.reason;
    const char *to = effect->notice.to;
    WP_ASSERT(!apply->notice_is_open);
    apply->notice_is_open = true;
    WP_TRY(wp_notice_open(machine, trace, reason, to, effect->notice.missed, wp_page_people_names(people),
        people->count, &apply->notice));
    if (!effect->notice.must_fit || !apply->notice.has_text ||
        !wp_notice_refusal(machine, &apply->notice, mailbox_of(machine, to))) {
        return WP_OK;
    }
    wp_notice_close(machine, &apply->notice);
    return wp_notice_open(machine, trace, reason, to, effect->notice.missed, NULL, 0, &apply->notice);
}

[[nodiscard]] static int notice_offer(struct apply *apply, struct wp_trace *trace, struct wp_page_event event)
{
    WP_ASSERT(apply->notice_is_open);
    event.turn.has_text = apply->notice.has_text;
    if (!event.turn.refusal) {
        struct wp_mailbox *mailbox = mailbox_of(apply->machine, event.turn.person);
        event.turn.refusal = wp_notice_refusal(apply->machine, &apply->notice, mailbox);
    }
    return event_apply(apply, trace, &event);
}

[[nodiscard]] static int notice_queue(struct apply *apply, const struct wp_page_effect *effect)
{
    WP_ASSERT(apply->notice_is_open);
    if (effect->queue.as_message) {
        wp_notice_promote(&apply->notice);
    }
    return wp_notice_queue(apply->machine, &apply->notice, mailbox_of(apply->machine, effect->queue.person));
}

[[nodiscard]] static int effect_apply(struct apply *apply, struct wp_trace *trace, struct wp_trace *original,
    const struct wp_page_effect *effect)
{
    struct wp_machine *machine = apply->machine;
    switch (effect->kind) {
    case WP_DO_STORE:
        return wp_trace_store(machine, trace, &effect->step);
    case WP_DO_CONFIRM:
        apply->confirmed = true;
        break;
    case WP_DO_RECEIPT:
        return receipt_give(machine, trace->page.head.id, effect->receipt.user, effect->receipt.name,
            effect->receipt.state, effect->receipt.error);
    case WP_DO_REVIEW:
        return wp_trace_review(machine, trace, effect->review.person);
    case WP_DO_RAISE:
        return event_apply(apply, trace, &effect->event);
    case WP_DO_RAISE_ORIGINAL:
        WP_ASSERT(original != trace);
        return event_apply(apply, original, &effect->event);
    case WP_DO_SEND:
        return wp_paging_send(
            machine, trace, effect->send.shard, &effect->send.event, effect->send.with_text);
    case WP_DO_SEND_PEOPLE:
        return people_send(apply, trace, effect);
    case WP_DO_KEEP_TEXT:
        return wp_held_keep(machine, trace, effect->text);
    case WP_DO_WITHDRAW:
        return withdraw(machine, trace, effect);
    case WP_DO_COUNT:
        if (effect->count.is_merged) {
            return wp_flood_add(machine, trace->page.head.sender, 1);
        }
        return wp_flood_pass(machine, trace->page.head.sender, effect->count.is_backlog);
    case WP_DO_HAND_OVER:
    case WP_DO_PASS_READERS:
        return wp_buffer_append(&machine->traces.hand_overs,
            &(struct wp_hand_over){.trace = trace, .effect = *effect}, sizeof(struct wp_hand_over));
    case WP_DO_LINK_KEEP:
        return wp_link_store(machine, trace, effect->link.number, effect->link.event.message);
    case WP_DO_LINK_SEND:
        return link_send(apply, trace, effect);
    case WP_DO_LINK_QUEUE:
        return link_queue(machine, trace, &effect->link.event);
    case WP_DO_LINK_WARN:
        return receipt_give(machine, trace->links[effect->link.number]->id.data, trace->page.head.sender,
            effect->link.event.party.person, WP__RECEIPT_STATE__UNOPENED, WP_OK);
    case WP_DO_LINK_REFUSE:
        return link_refuse(machine, &effect->link.event, effect->link.refusal);
    case WP_DO_RECIPIENT:
        return wp_buffer_append(
            &machine->traces.recipients, (const void *)&effect->recipient, sizeof effect->recipient);
    case WP_DO_INFORM:
        return wp_notice_inform(
            machine, &trace->page.head, &effect->inform.call, mailbox_of(machine, effect->inform.person));
    case WP_DO_NOTICE_OPEN:
        return notice_open(apply, trace, effect);
    case WP_DO_NOTICE_OFFER:
        return notice_offer(apply, trace, effect->event);
    case WP_DO_NOTICE_QUEUE:
        return notice_queue(apply, effect);
    case WP_DO_NOTICE_CLOSE:
        wp_notice_close(machine, &apply->notice);
        apply->notice_is_open = false;
        break;
    }
    return WP_OK;
}

[[nodiscard]] static int event_apply(
    struct apply *apply, struct wp_trace *trace, const struct wp_page_event *event)
{
    struct wp_page_effects *effects = &apply->machine->traces.effects;
    struct wp_trace *original = wp_trace_original(apply->machine, trace);
    apply->view.trace = trace;
    struct wp_page_world world = wp_paging_world(&apply->view);
    world.has_original = original != trace;
    world.holds_text = trace->held != NULL;
    uint32_t first = effects->count;
    WP_TRY(wp_trace_handle(apply->machine, trace, &world, event));
    for (uint32_t i = first; i < effects->count; i++) {
        const struct wp_page_effect effect = effects->items[i]; /* A raised event can move the array. */
        WP_TRY(effect_apply(apply, trace, original, &effect));
    }
    effects->count = first;
    return WP_OK;
}

int wp_paging_ask(struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event,
    bool *ret_confirmed)
{
    struct apply apply = {.machine = machine, .view.machine = machine};
    int error = event_apply(&apply, trace, event);
    free((void *)apply.view.members);
    WP_TRY(error);
    WP_ASSERT(!apply.notice_is_open);
    *ret_confirmed = apply.confirmed;
    return wp_link_texts_review(machine, wp_trace_original(machine, trace));
}

int wp_paging_apply(struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event)
{
    bool confirmed;
    return wp_paging_ask(machine, trace, event, &confirmed);
}
