/* The codec of alert signals. Routers of two releases exchange these signals during an upgrade, so the bytes
 * are fixed, although two fields have two meanings. For example, `owners` in a READERS signal says that Omar
 * has acknowledged a potassium result, but in a REPLACE signal that the result's page stays open.
 *
 * 1. In REPLACE, the field `owners` carries `stays`.
 * 2. In REPLACE, the field `lacks_text` carries `later_lacks_text`. UNANSWERED and INHERIT copy the field. */
#include "router/state/paging/alert_signal.h"

#include "router/page/codec.h"
#include "router/state/store/outbox.h"

int wp_alert_signal_send(struct wp_machine *machine, uint32_t shard, const struct wp_alert_signal *signal)
{
    const struct wp_page_head head = wp_alert_page_head(&signal->page, signal->sender);
    Wp__TraceHead page = wp_page_head_encode(&head);
    Wp__AlertSignal alert = WP__ALERT_SIGNAL__INIT;
    alert.kind = signal->kind;
    alert.key = wp_lend_bytes(signal->key, WP_ALERT_SIZE);
    alert.order = signal->order;
    alert.since_ms = signal->since_ms;
    alert.time_s = signal->time_s;
    alert.seen_s = signal->seen_s;
    alert.condition = signal->condition;
    alert.rank = signal->rank;
    alert.overdue = signal->overdue;
    alert.lacks_text = signal->lacks_text || signal->later_lacks_text;
    alert.for_people = signal->for_people;
    alert.capable = signal->capable;
    alert.urgent = signal->urgent;
    alert.owners = signal->owners || signal->stays;
    alert.openers = signal->openers;
    const struct wp_page_head later_head = wp_alert_page_head(&signal->later, signal->sender);
    Wp__TraceHead later = wp_page_head_encode(&later_head);
    if (signal->later.address[0]) {
        alert.later = &later;
    }
    Wp__TraceSignal outer = WP__TRACE_SIGNAL__INIT;
    outer.members = signal->readers;
    outer.n_members = signal->reader_count;
    outer.head = &page;
    outer.alert = &alert;
    return wp_machine_outbox_signal(machine, shard, wp_machine_signal_field(machine), &outer.base);
}

bool wp_alert_signal_decode(const Wp__TraceSignal *message, struct wp_alert_signal *ret_signal)
{
    const Wp__AlertSignal *alert = message->alert;
    struct wp_page_head head;
    if (!wp_page_head_decode(message->head, &head) || alert->key.len != WP_ALERT_SIZE) {
        return false;
    }
    bool is_replace = alert->kind == WP__ALERT_SIGNAL__KIND__REPLACE;
    bool is_about_later = is_replace || alert->kind == WP__ALERT_SIGNAL__KIND__UNANSWERED ||
                          alert->kind == WP__ALERT_SIGNAL__KIND__INHERIT;
    *ret_signal = (struct wp_alert_signal){.kind = alert->kind,
        .sender = head.sender,
        .key = alert->key.data,
        .page = wp_alert_page_of(&head),
        .order = alert->order,
        .since_ms = alert->since_ms,
        .time_s = alert->time_s,
        .seen_s = alert->seen_s,
        .condition = alert->condition,
        .rank = alert->rank,
        .overdue = alert->overdue,
        .lacks_text = alert->lacks_text && !is_about_later,
        .later_lacks_text = alert->lacks_text && is_about_later,
        .for_people = alert->for_people,
        .capable = alert->capable,
        .urgent = alert->urgent,
        .owners = alert->owners && !is_replace,
        .openers = alert->openers,
        .stays = alert->owners && is_replace,
        .readers = message->members,
        .reader_count = message->n_members};
    if (wp_page_head_decode(alert->later, &head)) {
        ret_signal->later = wp_alert_page_of(&head);
    }
    return true;
}
