/* The commands with which people act on a page: ACKNOWLEDGE, DECLINE, UNOPENED, FORWARD, CLOSE, SENDER_CLOSE,
 * RECALL and UNDELIVERED.
 *
 * 1. One id can reach a person under several addresses, and is displayed once. An answer or a closing
 *    therefore goes to every page with that id.
 * 2. A recalled text leaves the mailboxes separately (state/mailbox/recall.h), so a STAT stops even if
 *    nothing can be encrypted for its recipients. */
#include <stdio.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/audit.h"
#include "proto/profile.h"
#include "router/state/directory/users.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/link.h"
#include "router/state/store/outbox.h"

/* Gives the event to the page, and lets the command succeed if it concerned that page. */
[[nodiscard]] static int page_ask(struct wp_machine *machine, struct wp_trace *trace,
    const struct wp_page_event *event, struct wp_result *result)
{
    bool confirmed;
    WP_TRY(wp_paging_ask(machine, trace, event, &confirmed));
    if (confirmed) {
        result->error = WP_OK;
    }
    return WP_OK;
}

/* Devices say whether they have shown a text since the release that opens held key parts. From level 7, only
 * such a client is served, although its device may still have an earlier prekey. */
static bool cannot_say(struct wp_machine *machine, const struct wp_device *device)
{
    if (machine->level >= 7 && device->enrolled) {
        return false;
    }
    if (!device->enrolled || !device->enrolled->prekey) {
        return true;
    }
    const struct wp_bytes *packed = device->enrolled->prekey;
    Wp__Signed *signed_prekey;
    Wp__Prekey *prekey;
    if (wp_schema_decode(&wp__signed__descriptor, wp_slice(packed->data, packed->size), &machine->arena,
            (ProtobufCMessage **)&signed_prekey) ||
        wp_schema_decode(&wp__prekey__descriptor, wp_slice(signed_prekey->body.data, signed_prekey->body.len),
            &machine->arena, (ProtobufCMessage **)&prekey)) {
        return false; /* In doubt, the page stays open. */
    }
    return !prekey->opens_held;
}

[[nodiscard]] static int answer_apply(struct wp_machine *machine, struct wp_page_answer answer,
    const Wp__AcknowledgeAsk *ask, struct wp_result *result)
{
    if (!ask || ask->id.len != WP_UUID_SIZE || !wp_address_valid(answer.device)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    result->error = WP_E_NOT_FOUND;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(answer.person));
    if (!mailbox) {
        return WP_OK;
    }
    const struct wp_device *device = wp_mailbox_device_named(mailbox, answer.device);
    if (device) {
        answer.device_created_ms = device->created_ms;
        answer.cannot_say = !ask->opened && cannot_say(machine, device);
    }
    answer.opened = ask->opened;
    for (struct wp_trace *trace = wp_trace_newest(machine, ask->id.data); trace; trace = trace->same_id) {
        if (strcmp(trace->page.head.sender, ask->sender) == 0) {
            WP_TRY(page_ask(machine, trace, &(struct wp_page_event){WP_ON_ANSWER, .answer = answer}, result));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int apply_acknowledge(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAcknowledge *command = message;
    const struct wp_page_answer answer = {
        WP_ANSWER_ACKNOWLEDGE, .person = command->user, .device = command->device};
    return answer_apply(machine, answer, command->message, result);
}

const struct wp_command_kind wp_command_acknowledge = {
    &wp__command_acknowledge__descriptor, apply_acknowledge, 2, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

[[nodiscard]] static int apply_decline(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDecline *command = message;
    const struct wp_page_answer answer = {
        WP_ANSWER_DECLINE, .person = command->user, .device = command->device};
    return answer_apply(machine, answer, command->message, result);
}

const struct wp_command_kind wp_command_decline = {
    &wp__command_decline__descriptor, apply_decline, 3, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

[[nodiscard]] static int apply_unopened(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUnopened *command = message;
    const struct wp_page_answer answer = {
        WP_ANSWER_UNOPENED, .person = command->user, .device = command->device};
    return answer_apply(machine, answer, command->message, result);
}

const struct wp_command_kind wp_command_unopened = {
    &wp__command_unopened__descriptor, apply_unopened, 4, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

/* Refuses with WP_E_NOT_FOUND if the user was not given the page, or it has neither a list nor an alert key.
 */
[[nodiscard]] static int apply_forward(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandForward *command = message;
    const Wp__ForwardAsk *ask = command->message;
    if (!ask || ask->id.len != WP_UUID_SIZE || !wp_address_valid(command->user)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    result->error = WP_E_NOT_FOUND;
    struct wp_page_event event = {
        WP_ON_FORWARD, .forward = {command->user, ask->person, ask->undone, 0, ask->is_correction}};
    for (struct wp_trace *trace = wp_trace_newest(machine, ask->id.data); trace; trace = trace->same_id) {
        if (strcmp(trace->page.head.sender, ask->sender) == 0) {
            event.forward.brought = wp_link_bits(trace, ask->brought, ask->n_brought);
            WP_TRY(page_ask(machine, trace, &event, result));
        }
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_forward = {
    &wp__command_forward__descriptor, apply_forward, 4, WP_CMD_WHEN_FULL};

/* Refuses with WP_E_EXISTS if the message is known, but is no open STAT. */
[[nodiscard]] static int apply_close(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandClose *command = message;
    if (command->id.len != WP_UUID_SIZE || strlen(command->actor) > WP_AUDIT_TEXT_MAX ||
        !command->reason[0] || wp_profile_text_problem(command->reason)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_trace *trace = wp_trace_newest(machine, command->id.data);
    if (!trace) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    result->error = WP_E_EXISTS;
    const struct wp_page_event event = {.kind = WP_ON_CLOSE};
    for (; trace; trace = trace->same_id) {
        WP_TRY(page_ask(machine, wp_trace_original(machine, trace), &event, result));
    }
    if (result->error) {
        return WP_OK;
    }
    char id[WP_UUID_TEXT_SIZE], object[WP_AUDIT_TEXT_MAX + 1];
    wp_uuid_format(command->id.data, id);
    snprintf(object, sizeof object, "%s reason=%s", id, command->reason);
    return wp_machine_audit(machine, command->actor, "message.close", object, WP_OK);
}

const struct wp_command_kind wp_command_close = {&wp__command_close__descriptor, apply_close, 3,
    WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

static bool sender_ask_valid(const struct wp_machine *machine, const char *user, const Wp__RecallAsk *ask)
{
    return ask && ask->id.len == WP_UUID_SIZE && (uint32_t)ask->lane < WP_LANE_COUNT &&
           wp_address_valid(user) && wp_address_well_formed(ask->address) &&
           wp_machine_home_of(machine, wp_address_parse(ask->address)) == machine->shard;
}

/* A trace is found by its sender, so nobody closes or recalls another's. */
static struct wp_page_head asked_head(
    const struct wp_machine *machine, const char *user, const Wp__RecallAsk *ask)
{
    struct wp_page_head head = {.sender = user,
        .address = ask->address,
        .rules = wp_page_rules_choose(machine->level, ask->lane == WP__LANE__STAT),
        .time_ms = machine->time_ms,
        .lane = ask->lane};
    memcpy(head.id, ask->id.data, WP_UUID_SIZE);
    return head;
}

/* It succeeds also if the STAT has ended or is forgotten, because nothing escalates then. */
[[nodiscard]] static int apply_sender_close(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandSenderClose *command = message;
    if (!sender_ask_valid(machine, command->user, command->message) || !wp_address_valid(command->device)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    const struct wp_page_head head = asked_head(machine, command->user, command->message);
    if (head.lane == WP__LANE__STAT) { /* It may still be on its way, and must not begin to escalate then. */
        struct wp_trace *trace;
        WP_TRY(wp_trace_get(machine, &head, &trace));
    }
    const struct wp_page_event event = {WP_ON_CLOSE, .close = {command->user, command->device}};
    for (struct wp_trace *trace = wp_trace_newest(machine, command->message->id.data); trace;
        trace = trace->same_id) {
        if (strcmp(trace->page.head.sender, command->user) == 0) {
            WP_TRY(wp_paging_apply(machine, wp_trace_original(machine, trace), &event));
        }
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_sender_close = {
    &wp__command_sender_close__descriptor, apply_sender_close, 4, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

[[nodiscard]] static int apply_recall(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRecall *command = message;
    if (!sender_ask_valid(machine, command->user, command->message)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    const struct wp_page_head head = asked_head(machine, command->user, command->message);
    if (head.lane != WP__LANE__STAT && machine->limits.trace_lanes == WP_TRACE_OFF &&
        !wp_trace_find(machine, &head)) {
        return WP_OK;
    }
    /* Its lane may not be traced. Or a STAT is still on its way, and must not begin to escalate then. */
    struct wp_trace *trace;
    WP_TRY(wp_trace_get(machine, &head, &trace));
    struct wp_page_event event = {WP_ON_RECALL, .recall.reason = WP_RECALL_PERSON};
    if (machine->level >= 6 && command->message->is_corrected) {
        event.recall.reason = WP_RECALL_REPLACED;
    }
    return wp_paging_apply(machine, trace, &event);
}

const struct wp_command_kind wp_command_recall = {
    &wp__command_recall__descriptor, apply_recall, 3, WP_CMD_WHEN_FULL};

[[nodiscard]] static int undelivered_note(struct wp_machine *machine, const Wp__Undelivered *message)
{
    if (message->id.len != WP_UUID_SIZE || !wp_address_valid(message->sender) ||
        !wp_address_valid(message->person)) {
        return WP_OK;
    }
    /* A receipt borrows its names until the entry ends. */
    const char *sender = wp_page_intern(&machine->intern, message->sender);
    const char *person = wp_page_intern(&machine->intern, message->person);
    if (!sender || !person) {
        return WP_E_NOMEM;
    }
    struct wp_trace *trace =
        wp_trace_of(machine, message->id.data, wp_text_slice(sender), person, WP_CONTACT_RECIPIENT);
    if (trace) {
        WP_TRY(wp_trace_note(machine, trace, (struct wp_step){WP_STEP_UNDELIVERED, .name = person}));
    }
    return wp_machine_ended(machine, wp_text_slice(sender), message->id.data, wp_text_slice(person),
        WP__RECEIPT_STATE__UNDELIVERED, WP_OK);
}

[[nodiscard]] static int apply_undelivered(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUndelivered *command = message;
    (void)result;
    for (size_t i = 0; i < command->n_messages; i++) {
        WP_TRY(undelivered_note(machine, command->messages[i]));
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_undelivered = {
    &wp__command_undelivered__descriptor, apply_undelivered, 3, WP_CMD_WHEN_FULL};
