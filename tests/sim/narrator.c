/* Steps and receipts have the names that the code gives them, so that a line leads to its source. */
#include "tests/sim/narrator.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"

#define NAME(kind) [WP_STEP_##kind] = #kind

/* The steps that are left out repeat another line, or only count shards. */
static const char *const step_names[WP_STEP_KINDS] = {NAME(REJECTED), NAME(ACCEPTED), NAME(REFUSED),
    NAME(EXPIRED), NAME(DELIVERED), NAME(UNDELIVERED), NAME(DEVICE_LOST), NAME(ADDED), NAME(REMOVED),
    NAME(DECLINED), NAME(NOTICE_ACKNOWLEDGED), NAME(RESEND_ASKED), NAME(RESEND_DUE), NAME(COVER_REFUSED),
    NAME(READER), NAME(FORWARDED), NAME(WANTED), NAME(RING), NAME(OPENED), NAME(FORWARD_OWED),
    NAME(FORWARD_ENDED), NAME(FORWARD_RETURNED), NAME(LINKED), NAME(FOLLOW_UP), NAME(FOLLOW_UP_DUE),
    NAME(LINK_OPENED), NAME(LINK_RECALLED), NAME(LINK_WANTED), NAME(REPORT), NAME(REACHED),
    NAME(REACHED_PERSON), NAME(OWNER_REACHED), NAME(HOLDER_REACHED), NAME(NEXT), NAME(NEXT_NOW),
    NAME(PLANNED), NAME(STARTED), NAME(HOLDER), NAME(VACANT), NAME(CHOICE), NAME(COVER), NAME(DELAYED),
    NAME(MERGED), NAME(ENDED), NAME(INHERITED), NAME(DEADLINE), NAME(OWNER), NAME(SUPERSEDED), NAME(STORED),
    NAME(UNOPENED), NAME(OWNER_MISSED), NAME(TEXT_KEPT), NAME(CORRECTION_OWED), NAME(OVERDUE),
    NAME(ACKNOWLEDGED), NAME(CLOSED), NAME(RECALLED), NAME(ROUTED), NAME(RETURNED)};

static const char *enum_name(const ProtobufCEnumDescriptor *descriptor, int value)
{
    const ProtobufCEnumValue *named = protobuf_c_enum_descriptor_get_value(descriptor, value);
    if (!named) {
        return "?";
    }
    return named->name;
}

static void submit_narrate(const Wp__Envelope *envelope)
{
    const Wp__Header *header = envelope->header;
    char address[WP_ADDRESS_SIZE];
    sim_header_address(header, address);
    sim_chronicle_page(header->message_id.data, "%s submits it to %s: lane %s, sealing %s, ttl %llu ms",
        header->sender, address, enum_name(&wp__lane__descriptor, header->lane),
        enum_name(&wp__sealing__descriptor, header->sealing), (unsigned long long)header->ttl_ms);
    if (header->alert.len == WP_ALERT_SIZE) {
        sim_chronicle_page(header->message_id.data,
            "its alert key begins with %02x%02x, and its order is %llx", header->alert.data[0],
            header->alert.data[1], (unsigned long long)header->alert_order);
    }
    for (size_t i = 0; i < header->n_reroutes; i++) {
        sim_chronicle_page(header->message_id.data, "its further choice is %s", header->reroutes[i]->address);
    }
}

/* A command of a person or an operator about one page. */
struct deed {
    ProtobufCBinaryData id; /* Empty: the command is about no page. */
    const char *actor, *verb, *object;
};

static struct deed answer_deed(const struct sim_command *command)
{
    if (command->type == WP_COMMAND_DECLINE) {
        const Wp__CommandDecline *decline = command->message;
        return (struct deed){decline->message->id, decline->user, "declines it", ""};
    }
    const Wp__CommandAcknowledge *acknowledge = command->message;
    struct deed deed = {acknowledge->message->id, acknowledge->user, "acknowledges it", ""};
    if (!acknowledge->message->opened) {
        deed.object = " without having seen the text";
    }
    return deed;
}

static struct deed forward_deed(const Wp__CommandForward *forward)
{
    struct deed deed = {forward->message->id, forward->user, "forwards it to ", forward->message->person};
    if (forward->message->undone) {
        deed.verb = "undoes the forward to ";
    }
    return deed;
}

static struct deed act_deed(const Wp__CommandAct *command)
{
    static const char *const verbs[] = {"opens it", "writes on it", "takes it", "declines it", "finishes it",
        "thanks for it", "forwards it to ", "hides it", "makes it homeless"};
    const Wp__ActAsk *ask = command->message;
    Wp__Act *act = wp__act__unpack(NULL, ask->act->act->body.len, ask->act->act->body.data);
    WP_ASSERT(act && (size_t)act->kind < sizeof verbs / sizeof verbs[0]);
    struct deed deed = {ask->page->id, command->user, verbs[act->kind], ""};
    if (act->kind == WP__ACT__KIND__FORWARD) {
        deed.object = ask->newcomer;
    }
    wp__act__free_unpacked(act, NULL);
    return deed;
}

static struct deed deed_of(const struct sim_command *command)
{
    const struct deed none = {0};
    if (!command->message) {
        return none;
    }
    if (command->type == WP_COMMAND_ACKNOWLEDGE || command->type == WP_COMMAND_DECLINE) {
        return answer_deed(command);
    }
    if (command->type == WP_COMMAND_FORWARD) {
        return forward_deed(command->message);
    }
    if (command->type == WP_COMMAND_CLOSE) {
        return (struct deed){
            ((const Wp__CommandClose *)command->message)->id, "an operator", "closes it", ""};
    }
    if (command->type == WP_COMMAND_SENDER_CLOSE) {
        const Wp__CommandSenderClose *close = command->message;
        return (struct deed){close->message->id, close->user, "closes it", ""};
    }
    if (command->type == WP_COMMAND_RECALL) {
        const Wp__CommandRecall *recall = command->message;
        return (struct deed){recall->message->id, recall->user, "recalls it", ""};
    }
    if (command->type == WP_COMMAND_LINK) {
        const Wp__CommandLink *link = command->message;
        return (struct deed){
            link->message->id, link->user, "links it to page ", sim_id_text(link->message->page->id.data)};
    }
    if (command->type == WP_COMMAND_ACT) {
        return act_deed(command->message);
    }
    return none;
}

void sim_narrate_command(const struct sim_command *command)
{
    const struct deed deed = deed_of(command);
    if (command->envelope) {
        submit_narrate(command->envelope);
    } else if (deed.id.len == WP_UUID_SIZE) {
        sim_chronicle_page(deed.id.data, "%s %s%s", deed.actor, deed.verb, deed.object);
    }
}

void sim_narrate_result(const struct sim_command *command)
{
    if (!command->error) {
        return;
    }
    const struct deed deed = deed_of(command);
    const char *slug = wp_error_slug(command->error);
    if (command->envelope) {
        sim_chronicle_page(command->envelope->header->message_id.data, "the submit is refused: %s", slug);
    } else if (deed.id.len == WP_UUID_SIZE) {
        sim_chronicle_page(deed.id.data, "the command of %s is refused: %s", deed.actor, slug);
    }
}

/* Writes what a step says besides its name and round. */
static void detail_format(const struct wp_step *step, char *text, size_t size)
{
    static const char *const abilities[WP_ABILITY_COUNT] = {"do nothing", "only receive", "answer"};
    text[0] = '\0';
    if (step->kind == WP_STEP_REJECTED || step->kind == WP_STEP_REFUSED ||
        step->kind == WP_STEP_COVER_REFUSED || step->kind == WP_STEP_RETURNED) {
        snprintf(text, size, ": %s", wp_error_slug(step->refusal.error));
    } else if (step->kind == WP_STEP_REPORT) {
        snprintf(text, size, ": shard %u can %s", step->report.shard, abilities[step->report.ability]);
    } else if (step->kind == WP_STEP_INHERITED) {
        snprintf(text, size, ": waited %u ms", step->inherit.waited_ms);
    }
}

void sim_narrate_step(const struct wp_machine *machine, const uint8_t *id, const struct wp_step *step)
{
    if (!sim_entry_is_new(machine) || !step_names[step->kind]) {
        return;
    }
    char name[WP_ADDRESS_SIZE + 1] = "", round[16] = "", detail[64];
    if (step->name && step->name[0]) {
        snprintf(name, sizeof name, " %s", step->name);
    }
    if (step->round > 0) {
        snprintf(round, sizeof round, " in round %u", step->round);
    }
    detail_format(step, detail, sizeof detail);
    sim_chronicle_page(id, "shard %u: %s%s%s%s", machine->shard, step_names[step->kind], name, round, detail);
}

void sim_narrate_receipt(const struct wp_machine *machine, const struct wp_ended *receipt)
{
    if (!sim_entry_is_new(machine)) {
        return;
    }
    char error[48] = "";
    if (receipt->error) {
        snprintf(error, sizeof error, " (%s)", wp_error_slug(receipt->error));
    }
    sim_chronicle_page(receipt->id, "receipt for %.*s: %s %.*s%s", (int)receipt->sender.size,
        (const char *)receipt->sender.data, enum_name(&wp__receipt_state__descriptor, (int)receipt->state),
        (int)receipt->person.size, (const char *)receipt->person.data, error);
}
