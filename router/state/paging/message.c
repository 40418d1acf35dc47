/* Turns what happens to a message, from its submit to a device, into events of its page.
 *
 * 1. A page (router/page/state.h) and a message with an alert key are always traced. Other messages are
 *    traced if the policy shows their lane.
 * 2. Recalls and messages to oneself are never traced. */
#include <stdio.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/dispatch_wire.h"
#include "proto/group_id.h"
#include "proto/wire.h"
#include "router/page/codec.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/recall.h"
#include "router/state/paging/alert.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/deferred.h"
#include "router/state/paging/fallback.h"
#include "router/state/paging/link.h"
#include "router/state/paging/reports.h"
#include "router/state/paging/status.h"
#include "router/state/store/outbox.h"
#include "router/state/store/time_step.h"
#include "router/state/traces/held.h"

static void address_of(const Wp__Header *header, char ret_address[WP_ADDRESS_SIZE])
{
    if (header->to_team) {
        wp_address_format(WP_ADDRESS_TEAM, header->recipient, ret_address);
    } else if (header->team[0]) { /* It is one member's copy. */
        wp_address_format(WP_ADDRESS_TEAM, header->team, ret_address);
    } else if (header->to_role) {
        wp_address_format(WP_ADDRESS_ROLE, header->recipient, ret_address);
    } else {
        wp_address_format(WP_ADDRESS_USER, header->recipient, ret_address);
    }
}

/* Below STAT, an attempt whose predecessor was rerouted counts as a person's message, and so is not. */
static bool is_from_system(const Wp__Header *header)
{
    return header->sealing != WP__SEALING__DEVICE && !header->from_person &&
           (!header->passed_on || header->lane == WP__LANE__STAT);
}

static bool is_traced_anyway(const struct wp_machine *machine, const Wp__Header *header)
{
    return header->lane == WP__LANE__STAT || (header->alert.len && machine->level >= 3) ||
           (header->link_key.len && machine->level >= 5) || wp_trace_lane_shown(machine, header->lane);
}

static bool is_to_group(const Wp__Header *header)
{
    const char *team = header->team;
    if (header->to_team) {
        team = header->recipient;
    }
    return wp_group_id_valid(team);
}

/* Whether the sender's device says that the message is a page, which from feature level 6 holds in any lane.
 */
static bool is_marked_page(const struct wp_machine *machine, const Wp__Header *header)
{
    return header->purpose == WP__PURPOSE__PURPOSE_PAGE && machine->level >= 6 &&
           header->sealing == WP__SEALING__DEVICE;
}

/* Whether the cluster follows a message below STAT until a device has it. All shards of a team must agree on
 * that, or have no trace of it. */
static bool is_followed(const struct wp_machine *machine, const Wp__Header *header)
{
    bool is_announcement =
        machine->level >= 7 && header->purpose == WP__PURPOSE__PURPOSE_CHAT && is_to_group(header);
    if (machine->level < 4 || header->quiet || is_announcement ||
        (!is_from_system(header) && header->lane != WP__LANE__URGENT && !is_marked_page(machine, header))) {
        return false;
    }
    if (header->sealing != WP__SEALING__PLAIN) {
        return true; /* It is for people. */
    }
    if (header->to_team) {
        const struct wp_team *team = wp_machine_team(machine, wp_text_slice(header->recipient));
        if (team && team->member_count <= 1 &&
            team->member_count == wp_team_has(machine, team, wp_text_slice(header->sender))) {
            return true; /* Nobody gets a copy. */
        }
    }
    return (header->to_team || header->team[0]) && is_traced_anyway(machine, header);
}

static bool is_to_self(const Wp__Header *header)
{
    return !header->to_team && !header->to_role && strcmp(header->recipient, header->sender) == 0;
}

/* A STAT to a deactivated integration does not count, because it escalates like any other. */
static bool is_for_integration(const struct wp_machine *machine, const Wp__Header *header)
{
    if (header->to_team || header->to_role) {
        return false;
    }
    if (header->lane == WP__LANE__STAT) {
        return wp_machine_is_integration(machine, header->recipient);
    }
    return wp_machine_was_integration(machine, header->recipient);
}

static bool is_senders_mistake(int refusal)
{
    return refusal == WP_E_ID_IN_FUTURE || refusal == WP_E_ID_TOO_OLD || refusal == WP_E_EXPIRY_TOO_LONG ||
           refusal == WP_E_BODY_TOO_LARGE;
}

/* The gateway counts what this leaves out (wp_refused_fate). */
bool wp_stat_passes_on(const struct wp_machine *machine, const Wp__Header *header, int refusal)
{
    if (machine->level < 4 || header->team[0] || header->passed_on ||
        wp_header_recalls(machine->level, header)) {
        return false;
    }
    if (header->refusal) { /* A page is for people even if it names an integration. */
        return is_from_system(header) &&
               (header->keyed || is_to_self(header) || !is_for_integration(machine, header));
    }
    if (is_to_self(header)) {
        return false;
    }
    if (is_senders_mistake(refusal)) { /* A team's is counted by the gateway, which alone sees all copies. */
        return is_from_system(header) && !header->to_team && !is_for_integration(machine, header);
    }
    if (refusal != WP_E_UNKNOWN_RECIPIENT && refusal != WP_E_NO_DEVICE && refusal != WP_E_REASSIGNED &&
        refusal != WP_E_MAILBOX_FULL) {
        return false;
    }
    if (!is_from_system(header)) { /* A group that a person cannot find may be one of others. */
        return header->lane == WP__LANE__STAT && !(header->to_team && wp_group_id_valid(header->recipient));
    }
    return header->lane == WP__LANE__STAT || !is_for_integration(machine, header);
}

/* Whether the refusal means that the address is not the one that the sender meant, or is barred to it. */
static bool is_unrouted(const struct wp_machine *machine, const Wp__Header *header, int refusal)
{
    if (refusal == WP_E_NO_DEVICE || refusal == WP_E_MAILBOX_FULL) {
        return is_to_self(header);
    }
    if (refusal != WP_E_UNKNOWN_RECIPIENT) {
        return true;
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(header->recipient));
    return header->to_team || header->to_role || !mailbox || !mailbox->deactivated_ms;
}

/* A restore or recovery may have lost the trace of a message that is now sent again. Its id still dates it.
 */
static uint64_t first_sent_ms(const struct wp_machine *machine, const Wp__Header *header)
{
    const uint8_t *id = header->message_id.data;
    if (header->resends.len == WP_UUID_SIZE) {
        id = header->resends.data;
    }
    uint64_t made_ms = wp_uuid7_time_ms(id);
    if (made_ms >= machine->epoch.began_ms || made_ms + wp_traces_keep_ms(machine) < machine->time_ms) {
        return 0;
    }
    return made_ms;
}

/* A device of release 0.4.0 does not say whether its message is a page, and cannot show a warning. */
static void opening_expect(
    const struct wp_machine *machine, const Wp__Header *header, struct wp_page_head *head)
{
    bool is_page = header->lane == WP__LANE__URGENT || header->to_role || is_marked_page(machine, header);
    if (head->from_system) {
        head->awaits_opening = is_page && header->lane != WP__LANE__STAT;
    } else if (is_page && header->lane != WP__LANE__STAT && header->sealing == WP__SEALING__DEVICE) {
        /* A device does not mark a group's urgent page, because it cannot be sure of the feature level. */
        bool is_groups = head->rules->lists_groups && header->purpose == WP__PURPOSE__PURPOSE_UNSTATED &&
                         is_to_group(header);
        head->warns_sender = header->purpose == WP__PURPOSE__PURPOSE_PAGE || is_groups;
        head->awaits_opening =
            head->warns_sender || (header->purpose == WP__PURPOSE__PURPOSE_UNSTATED && header->to_role);
    }
}

static bool is_climber(const struct wp_machine *machine, const struct wp_page_head *head)
{
    const struct wp_address to = wp_address_parse(head->address);
    return machine->level >= 6 && machine->limits.urgent_climbs && machine->limits.urgent_deadline_s > 0 &&
           head->warns_sender && head->lane == WP__LANE__URGENT &&
           (head->rules->lists_groups || to.kind != WP_ADDRESS_TEAM || !wp_group_id_valid(to.name));
}

/* The head borrows from `header` and `address`. `refusal` is the submit's, or WP_OK. Returns false if the
 * header is malformed. */
static bool head_of(const struct wp_machine *machine, const Wp__Header *header, int refusal,
    char address[WP_ADDRESS_SIZE], struct wp_page_head *ret_head)
{
    address_of(header, address);
    if (header->message_id.len != WP_UUID_SIZE || (uint32_t)header->lane >= WP_LANE_COUNT ||
        !wp_address_valid(header->sender) || !wp_address_well_formed(address)) {
        return false;
    }
    bool passes_on = refusal && wp_stat_passes_on(machine, header, refusal);
    bool is_page =
        header->lane == WP__LANE__STAT || header->to_role || passes_on || is_followed(machine, header);
    const struct wp_page_rules *rules = wp_page_rules_choose(machine->level, is_page);
    *ret_head = (struct wp_page_head){.sender = header->sender,
        .address = address,
        .rules = rules,
        .lane = header->lane,
        .resendable = rules->follows_people && header->sealing == WP__SEALING__DEVICE};
    if (rules->reroutes) {
        ret_head->from_system = is_from_system(header);
        ret_head->skips_fallback = header->skips_fallback;
        ret_head->is_unrouted = passes_on && is_unrouted(machine, header, refusal);
        ret_head->first_sent_ms = first_sent_ms(machine, header);
        if (wp_address_well_formed(header->meant_for) && strcmp(header->meant_for, address) != 0) {
            ret_head->meant_for = header->meant_for;
        }
    }
    if (rules->lists_people) {
        opening_expect(machine, header, ret_head);
        ret_head->climbs = is_climber(machine, ret_head);
        /* An alarm's next reading corrects nothing. A report, which has a link key, says whether it does. */
        ret_head->is_update =
            header->is_update || (header->alert_condition != 0 && header->link_key.len == 0);
        ret_head->has_link_key = ret_head->from_system && header->link_key.len == WP_ALERT_SIZE;
        ret_head->link_corrects =
            rules->owes_linked_corrections && ret_head->has_link_key && header->link_corrects;
        if (header->team[0] && header->sealing != WP__SEALING__DEVICE) {
            ret_head->team_epoch = header->team_epoch;
        }
    }
    if (ret_head->has_link_key) {
        memcpy(ret_head->link_key, header->link_key.data, WP_ALERT_SIZE);
    }
    memcpy(ret_head->id, header->message_id.data, WP_UUID_SIZE);
    if (machine->level >= 4 && header->alert.len == WP_ALERT_SIZE) {
        memcpy(ret_head->alert, header->alert.data, WP_ALERT_SIZE);
        ret_head->alert_order = wp_retime_order(machine, header->alert_order);
    }
    return true;
}

static bool is_traced(const struct wp_machine *machine, const Wp__Header *header)
{
    if (header->to_role) {
        return true;
    }
    if (machine->level < 2 || !(is_traced_anyway(machine, header) || is_followed(machine, header))) {
        return false;
    }
    return !is_to_self(header) && !wp_header_recalls(machine->level, header);
}

/* Marks the head as a resend if the message that it names was meant for the same person. */
static void resend_mark(const struct wp_machine *machine, const Wp__Header *header, struct wp_page_head *head)
{
    if (header->resends.len != WP_UUID_SIZE) {
        return;
    }
    const struct wp_trace *trace =
        wp_trace_meant_for(machine, header->resends.data, head->sender, head->address);
    if (!trace || trace->page.head.lane != head->lane) {
        head->is_resend = WP_BUG_IS(RAISED_STAT_UNTIMED);
        return;
    }
    const struct wp_page_head *earlier = &trace->page.head;
    head->is_resend = true;
    if (earlier->is_resend) {
        memcpy(head->resends, earlier->resends, WP_UUID_SIZE);
    } else {
        memcpy(head->resends, earlier->id, WP_UUID_SIZE);
    }
}

/* Gives the event to the message's page, if it is traced. A new page is dated `time_ms`. */
[[nodiscard]] static int submit_apply(struct wp_machine *machine, const Wp__Header *header, int refusal,
    uint64_t time_ms, const struct wp_page_event *event)
{
    char address[WP_ADDRESS_SIZE];
    struct wp_page_head head;
    if (!head_of(machine, header, refusal, address, &head)) {
        return WP_OK;
    }
    if (head.from_system && head.lane == WP__LANE__ROUTINE &&
        wp_address_parse(address).kind == WP_ADDRESS_USER) {
        WP_TRY(wp_deferred_start_earlier(machine, address));
    }
    head.time_ms = time_ms;
    resend_mark(machine, header, &head);
    struct wp_trace *trace;
    WP_TRY(wp_trace_get(machine, &head, &trace));
    return wp_paging_apply(machine, trace, event);
}

int wp_stat_rejected(struct wp_machine *machine, const Wp__Header *header, int refusal)
{
    bool passes_on = wp_stat_passes_on(machine, header, refusal);
    /* After these two, it is encrypted again and resubmitted at once. */
    bool returns = refusal == WP_E_STALE_DEVICES || refusal == WP_E_NOT_SEALED;
    if (!passes_on && (returns || !is_traced(machine, header))) {
        return WP_OK;
    }
    const struct wp_page_event event = {WP_ON_REJECTED, .rejected.error = refusal};
    return submit_apply(machine, header, refusal, machine->time_ms, &event);
}

static struct wp_page_event accepted_event(const Wp__Header *header, uint64_t accepted_ms)
{
    return (struct wp_page_event){WP_ON_ACCEPTED,
        .accepted = {
            .time_ms = accepted_ms, .choices = header->reroutes, .choice_count = header->n_reroutes}};
}

int wp_stat_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    if (!is_traced(machine, header)) {
        return WP_OK;
    }
    char name[WP_ADDRESS_SIZE];
    struct wp_page_event event = accepted_event(header, accepted_ms);
    if (person.size > 0) {
        snprintf(name, sizeof name, "%.*s", (int)person.size, (const char *)person.data);
        event.accepted.person = name;
    }
    return submit_apply(machine, header, WP_OK, accepted_ms, &event);
}

int wp_stat_plain_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    Wp__Header for_people = *header;
    if (machine->level >= 4 && is_from_system(header)) {
        for_people.sealing = WP__SEALING__GATEWAY; /* It is followed as an encrypted copy would be. */
    }
    return wp_stat_accepted(machine, &for_people, accepted_ms, person);
}

int wp_stat_pass_on(struct wp_machine *machine, const Wp__Header *header, int refusal,
    struct wp_slice envelope, struct wp_slice parts)
{
    const struct wp_page_event event = accepted_event(header, machine->time_ms);
    WP_TRY(submit_apply(machine, header, refusal, machine->time_ms, &event));
    return wp_stat_hold(machine, header, envelope, parts);
}

int wp_stat_earlier_refusal(const struct wp_machine *machine, const Wp__Header *header)
{
    char address[WP_ADDRESS_SIZE];
    struct wp_page_head head;
    if (!head_of(machine, header, WP_OK, address, &head)) {
        return WP_OK;
    }
    const struct wp_trace *trace = wp_trace_find(machine, &head);
    if (!trace || !trace->page.head.is_unrouted || trace->step_count == 0 ||
        trace->steps[0].kind != WP_STEP_REJECTED) {
        return WP_OK;
    }
    return trace->steps[0].refusal.error;
}

bool wp_stat_started(const struct wp_machine *machine, const Wp__Header *header)
{
    char address[WP_ADDRESS_SIZE];
    address_of(header, address);
    for (const struct wp_trace *trace = wp_trace_newest(machine, header->message_id.data); trace;
        trace = trace->same_id) {
        if (trace->page.timer.started_ms && strcmp(trace->page.head.sender, header->sender) == 0 &&
            strcmp(trace->address, address) == 0) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int text_hold(struct wp_machine *machine, struct wp_trace *trace,
    const Wp__Header *header, struct wp_slice envelope, struct wp_slice parts)
{
    Wp__RecordHeld text;
    WP_TRY(wp_held_make(machine, &machine->arena, header, envelope, parts, &text));
    WP_TRY(wp_held_keep(machine, trace, &text));
    if (!trace->held || trace->page.is_home) {
        return WP_OK;
    }
    /* An integration's copies bypass their team's shard. */
    uint32_t home = wp_machine_home_of(machine, wp_address_parse(trace->address));
    return wp_paging_send(machine, trace, home, &(struct wp_page_event){.kind = WP_ON_TEXT}, true);
}

/* A plain text is never held, but a team's plain copy may bring the encrypted one (HeldParts.sealed). */
[[nodiscard]] static int attached_text_hold(
    struct wp_machine *machine, struct wp_trace *trace, const Wp__Header *header, struct wp_slice held)
{
    enum { HELD_SEALED = 1 };
    struct wp_wire_field field;
    if (machine->level < 4 || !header->team[0] || wp_wire_next(&held, &field) != 1 ||
        field.number != HELD_SEALED || field.type != WP_WIRE_BYTES) {
        return WP_OK;
    }
    struct wp_slice parts = wp_envelope_held_cut(&field.bytes);
    return text_hold(machine, trace, header, field.bytes, parts);
}

int wp_stat_hold(
    struct wp_machine *machine, const Wp__Header *header, struct wp_slice envelope, struct wp_slice parts)
{
    char address[WP_ADDRESS_SIZE];
    struct wp_page_head head;
    if ((parts.size == 0 && !header->to_role) || !head_of(machine, header, WP_OK, address, &head)) {
        return WP_OK;
    }
    struct wp_trace *trace = wp_trace_find(machine, &head);
    if (!trace || !wp_page_open(trace->page.state) || trace->page.head.is_resend) {
        return WP_OK;
    }
    bool had_text = trace->held != NULL;
    if (!had_text && header->sealing != WP__SEALING__PLAIN) {
        WP_TRY(text_hold(machine, trace, header, envelope, parts));
    } else if (!had_text) {
        WP_TRY(attached_text_hold(machine, trace, header, parts));
    }
    if (!had_text && wp_page_serves_late_text(&trace->page)) {
        WP_TRY(wp_paging_apply(machine, trace, &(struct wp_page_event){.kind = WP_ON_TEXT_ARRIVED}));
    }
    return wp_paging_apply(machine, trace, &(struct wp_page_event){.kind = WP_ON_TEXT_HELD});
}

/* Returns NULL also for a row that only stands for a message to a removed device. */
static struct wp_trace *row_trace(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    struct wp_slice sender = wp_intern_name(&machine->intern, row->sender);
    if (!row->receipt_state) {
        return wp_trace_of(machine, row->id, sender, mailbox->user, WP_CONTACT_RECIPIENT);
    }
    if (row->receipt_state != WP_ROW_NOTICE) {
        return NULL;
    }
    struct wp_trace *trace = wp_trace_of(machine, row->id, sender, mailbox->user, WP_CONTACT_COVER_NOTICE);
    if (trace) {
        return trace;
    }
    return wp_trace_of(machine, row->id, sender, mailbox->user, WP_CONTACT_NOTICE);
}

/* A role's STAT that has passed on from a removed device is a notice, which can be acknowledged. Returns NULL
 * for any other row. */
static struct wp_trace *rerouted_notice_trace(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    if (machine->level < 4 || row->receipt_state != WP__RECEIPT_STATE__REFUSED) {
        return NULL;
    }
    struct wp_slice sender = wp_intern_name(&machine->intern, row->sender);
    struct wp_trace *trace = wp_trace_of(machine, row->id, sender, mailbox->user, WP_CONTACT_RECIPIENT);
    if (!trace || !trace->page.addressing->has_holder || !wp_page_is_stat(&trace->page)) {
        return NULL;
    }
    return trace;
}

bool wp_stat_lacks_text(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, const struct wp_row *row)
{
    if (!row->body || row->receipt_state) {
        return false;
    }
    struct wp_slice sender = wp_intern_name(&machine->intern, row->sender);
    for (const struct wp_trace *trace = wp_trace_newest(machine, row->id); trace; trace = trace->same_id) {
        const struct wp_page *page = &trace->page;
        if (page->addressing->has_holder && wp_slice_equal(sender, wp_text_slice(page->head.sender)) &&
            wp_party_has_release(&page->parties, mailbox->user)) {
            return !wp_party_device_find(&page->parties, mailbox->user, device->name)->released_ms;
        }
    }
    return false;
}

int wp_stat_delivered(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, const struct wp_row *row)
{
    WP_ASSERT(lane < WP_LANE_COUNT);
    WP_TRY(wp_deferred_start_queued(machine));
    if (machine->traces.in_lane[lane] == 0) {
        return WP_OK;
    }
    struct wp_trace *trace = row_trace(machine, mailbox, row);
    if (!trace) {
        trace = rerouted_notice_trace(machine, mailbox, row);
    }
    if (!trace) {
        return WP_OK;
    }
    const struct wp_page_event event = {
        WP_ON_DELIVERED, .delivered = {mailbox->user, device->name, .is_notice = row->receipt_state != 0}};
    return wp_paging_apply(machine, trace, &event);
}

int wp_machine_notified(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, struct wp_row *row)
{
    if (row->deferred_ms) { /* If the page is ever shown, its trace must have the wake-up. */
        WP_TRY(wp_page_start_later(machine, mailbox, row));
        wp_mailbox_row_changed(machine, mailbox, WP__LANE__ROUTINE, row);
        WP_TRY(wp_deferred_start_earlier(machine, mailbox->user));
    }
    WP_TRY(wp_deferred_start_queued(machine));
    struct wp_trace *trace = row_trace(machine, mailbox, row);
    if (trace) {
        WP_TRY(wp_trace_note(
            machine, trace, (struct wp_step){WP_STEP_PUSHED, .name = mailbox->user, .device = device->name}));
    }
    return wp_machine_row_ended(machine, mailbox, row, WP__RECEIPT_STATE__NOTIFIED);
}

/* The home may have dropped an older page, which must not come back as an open one. */
#define EARLY_JOIN_MS UINT64_C(600000)

/* An integration's copies go straight to the members' shards. If a member forwards one, the new reader's
 * shard can register with the home before any of those has. This does not start the page. */
static bool is_early_join(const struct wp_page_head *head, const struct wp_page_event *event, uint64_t now_ms)
{
    return event->kind == WP_ON_STEP && event->step.kind == WP_STEP_COVER_JOINED && head->alert_order &&
           wp_address_parse(head->address).kind == WP_ADDRESS_TEAM && now_ms < head->time_ms + EARLY_JOIN_MS;
}

int wp_machine_signal_apply(struct wp_machine *machine, struct wp_slice packed)
{
    Wp__TraceSignal *signal;
    if (machine->level < 2 || wp_schema_decode(&wp__trace_signal__descriptor, packed, &machine->arena,
                                  (ProtobufCMessage **)&signal)) {
        return WP_OK;
    }
    if (signal->alert) {
        return wp_alert_signal_handle(machine, signal);
    }
    if (signal->linked_page) {
        return wp_reports_signal_handle(machine, signal->linked_page);
    }
    if (signal->status && machine->level >= 6) {
        return wp_status_signal_handle(machine, signal);
    }
    if (signal->fallback && machine->level >= 4) {
        return wp_fallback_store(machine, signal->fallback);
    }
    if (signal->flood) {
        return wp_flood_add(machine, signal->flood->sender, signal->flood->merged);
    }
    struct wp_page_head head, later;
    if (machine->level >= 5 && wp_page_head_decode(signal->report, &later) &&
        wp_page_head_decode(signal->head, &head)) {
        return wp_link_report(machine, &head, &later);
    }
    struct wp_page_event event;
    if (!wp_page_signal_decode(signal, &head, &event)) {
        return WP_OK;
    }
    if (!wp_trace_find(machine, &head) && !wp_page_begins_with(&event) &&
        !is_early_join(&head, &event, machine->time_ms)) {
        return WP_OK;
    }
    struct wp_trace *trace;
    WP_TRY(wp_trace_get(machine, &head, &trace));
    return wp_paging_apply(machine, trace, &event);
}
