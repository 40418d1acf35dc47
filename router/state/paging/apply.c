/* The shell around the page's state machine. It decides nothing: each effect is one call into the shard's
 * mailboxes, receipts or outbox, in the order that router/page/effect.h prescribes. */
#include "router/state/paging/apply.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/codec.h"
#include "router/state/outbox.h"
#include "router/state/paging/flood.h"
#include "router/state/paging/held.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/view.h"
#include "router/state/recall.h"
#include "router/state/users.h"

/* What one event shares with all that it raises. */
struct apply {
    struct wp_machine *machine;
    struct wp_paging_view view;
    struct wp_notice notice;
    bool notice_is_open, confirmed;
};

static int event_apply(struct apply *apply, struct wp_trace *trace, const struct wp_page_event *event);

int wp_paging_send(struct wp_machine *machine, const struct wp_trace *trace, uint32_t shard,
    const struct wp_page_event *event, bool with_text)
{
    WP_ASSERT(shard != machine->shard);
    struct wp_page_signal signal;
    wp_page_signal_encode(&trace->page.head, event, &signal);
    /* The text must not fill the room that the outbox keeps for signals. */
    uint64_t bound = wp_machine_outbox_bytes_max(machine);
    bool has_room = machine->outbox.bytes < WP_OUTBOX_KEPT_FACTOR * bound + bound / 2;
    Wp__RecordHeld text = WP__RECORD_HELD__INIT;
    if (with_text && trace->held && has_room) {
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

static int shard_people_send(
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

static int people_send(struct apply *apply, struct wp_trace *trace, const struct wp_page_effect *effect)
{
    const struct wp_page_people *people = &effect->send.event.people.list;
    const struct people_signal signal = {apply, trace, effect};
    return wp_machine_by_shard(
        apply->machine, wp_page_people_names(people), people->count, shard_people_send, &signal);
}

/* A receipt borrows its names until the entry ends. */
static int receipt_give(
    struct wp_machine *machine, const struct wp_trace *trace, const struct wp_page_effect *effect)
{
    const char *user = wp_page_intern(&machine->intern, effect->receipt.user);
    const char *name = wp_page_intern(&machine->intern, effect->receipt.name);
    if (!user || !name) {
        return WP_E_NOMEM;
    }
    return wp_machine_ended(machine, wp_text_slice(user), trace->page.head.id, wp_text_slice(name),
        effect->receipt.state, effect->receipt.error);
}

static int withdraw(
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

static int notice_open(struct apply *apply, struct wp_trace *trace, const struct wp_page_effect *effect)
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

static int notice_offer(struct apply *apply, struct wp_trace *trace, struct wp_page_event event)
{
    WP_ASSERT(apply->notice_is_open);
    event.turn.has_text = apply->notice.has_text;
    if (!event.turn.refusal) {
        struct wp_mailbox *mailbox = mailbox_of(apply->machine, event.turn.person);
        event.turn.refusal = wp_notice_refusal(apply->machine, &apply->notice, mailbox);
    }
    return event_apply(apply, trace, &event);
}

static int notice_queue(struct apply *apply, const struct wp_page_effect *effect)
{
    WP_ASSERT(apply->notice_is_open);
    if (effect->queue.as_message) {
        wp_notice_promote(&apply->notice);
    }
    return wp_notice_queue(apply->machine, &apply->notice, mailbox_of(apply->machine, effect->queue.person));
}

static int effect_apply(struct apply *apply, struct wp_trace *trace, struct wp_trace *original,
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
        return receipt_give(machine, trace, effect);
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
        return wp_flood_pass(machine, trace->page.head.sender);
    case WP_DO_HAND_OVER:
    case WP_DO_PASS_READERS:
        return wp_buffer_append(&machine->traces.hand_overs,
            &(struct wp_hand_over){.trace = trace, .effect = *effect}, sizeof(struct wp_hand_over));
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

static int event_apply(struct apply *apply, struct wp_trace *trace, const struct wp_page_event *event)
{
    struct wp_page_effects *effects = &apply->machine->traces.effects;
    struct wp_trace *original = wp_trace_original(apply->machine, trace);
    apply->view.trace = trace;
    struct wp_page_world world = wp_paging_world(&apply->view);
    world.has_original = original != trace;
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
    return WP_OK;
}

int wp_paging_apply(struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event)
{
    bool confirmed;
    return wp_paging_ask(machine, trace, event, &confirmed);
}
