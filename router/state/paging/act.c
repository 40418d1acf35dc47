/* The command ACT, with which a person does something with a page at its home (router/page/act.c).
 *
 * 1. Every check precedes the first change, so a refused act leaves nothing behind.
 * 2. An act that the page has no room for gets the verdict FULL. Below level 7, it makes the page homeless.
 *    An act without a text always fits, unless clients have made thousands of changes to one page.
 * 3. A repeated act gets the first answer, with the present status.
 * 4. The home trusts the gateway for the person's name. Only devices verify the signature. */
#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/act.h"
#include "router/page/decision.h"
#include "router/page/people.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/link.h"
#include "router/state/paging/status.h"
#include "router/state/paging/view.h"
#include "router/state/traces/act_store.h"
#include "router/state/traces/link_store.h"

#define ACTS_MAX 512U /* From level 7, a further act is recorded only if it changes something. */
#define CHANGES_MAX 4096U
#define ENCLOSURES_MAX 128U
#define SIGNED_ACT_SIZE_MAX 4096U

/* One command as it is being applied. */
struct request {
    struct wp_machine *machine;
    const Wp__CommandAct *command;
    const Wp__ActAsk *ask;
    Wp__Act *act;
    struct wp_trace *trace;
    struct wp_result *result;
    struct wp_page_deed deed;
    Wp__RecordLink text;
};

static bool text_is_valid(const Wp__ActAsk *ask, const Wp__Act *act)
{
    if ((act->manner != WP__ACT__MANNER__NO_TEXT) != (ask->text != NULL)) {
        return false;
    }
    for (size_t i = 0; i < ask->n_enclosures; i++) {
        if (ask->enclosures[i]->id.len != WP_UUID_SIZE) {
            return false;
        }
    }
    return !ask->text ||
           ((uint32_t)ask->text->lane < WP__LANE__STAT && ask->text->n_sent_to <= WP_LINK_SENT_TO_MAX);
}

/* Decodes the act, and returns whether the command is well formed. */
static bool request_read(struct request *request)
{
    const Wp__ActAsk *ask = request->ask;
    if (!ask || !wp_page_ask_is_valid(ask->page) || !ask->page->address[0] || !ask->act || !ask->act->act ||
        wp__signed_act__get_packed_size(ask->act) > SIGNED_ACT_SIZE_MAX ||
        ask->n_enclosures > ENCLOSURES_MAX || !wp_address_valid(request->command->device)) {
        return false;
    }
    const ProtobufCBinaryData *body = &ask->act->act->body;
    if (wp_schema_decode(&wp__act__descriptor, wp_slice(body->data, body->len), &request->machine->arena,
            (ProtobufCMessage **)&request->act)) {
        return false;
    }
    const Wp__Act *act = request->act;
    return wp_act_is_valid(act) && text_is_valid(ask, act) &&
           strcmp(act->person, request->command->user) == 0 &&
           strcmp(act->page->sender, ask->page->sender) == 0 &&
           memcmp(act->page->id.data, ask->page->id.data, WP_UUID_SIZE) == 0;
}

/* `record` is NULL if the page is homeless. */
[[nodiscard]] static int reply_make(struct request *request, const Wp__RecordAct *record)
{
    struct wp_status_message status;
    Wp__ActReply reply = WP__ACT_REPLY__INIT;
    reply.verdict = WP__ACT_REPLY__VERDICT__HOMELESS;
    if (request->trace->page.state == WP_PAGE_RECALLED) {
        reply.verdict = WP__ACT_REPLY__VERDICT__WITHDRAWN;
    }
    if (record) {
        reply.verdict = record->verdict;
        reply.void_reason = record->void_reason;
        reply.recipients = record->recipients;
        reply.n_recipients = record->n_recipients;
    }
    if (request->trace->page.status.is_touched) {
        reply.status = wp_status_encode(request->machine, request->trace, &status);
    }
    uint8_t *packed =
        wp_arena_alloc(&request->machine->entry_arena, wp__act_reply__get_packed_size(&reply) + 1);
    if (!packed) {
        return WP_E_NOMEM;
    }
    request->result->act.reply = wp_slice(packed, wp__act_reply__pack(&reply, packed));
    return WP_OK;
}

[[nodiscard]] static int full_reply(struct request *request)
{
    if (request->trace->page.head.rules->keeps_status) {
        Wp__RecordAct refusal = WP__RECORD_ACT__INIT;
        refusal.verdict = WP__ACT_REPLY__VERDICT__FULL;
        return reply_make(request, &refusal);
    }
    const struct wp_step step = {WP_STEP_ACT, .name = request->act->person, .act.kind = WP_ACT_LEAVE};
    WP_TRY(
        wp_paging_apply(request->machine, request->trace, &(struct wp_page_event){WP_ON_STEP, .step = step}));
    return reply_make(request, NULL);
}

static bool has_tag(const uint32_t *tags, size_t count, uint32_t tag)
{
    for (size_t i = 0; i < count; i++) {
        if (tags[i] == tag) {
            return true;
        }
    }
    return false;
}

/* The following three return WP_OK, WP_E_NOMEM or the command's refusal. */

[[nodiscard]] static int message_make(const struct request *request, ProtobufCBinaryData id,
    const Wp__Sealed *sealed, Wp__RecordLink *ret_message)
{
    wp__record_link__init(ret_message);
    ret_message->id = id;
    ret_message->writer = request->command->user;
    ret_message->time_ms = request->machine->time_ms;
    ret_message->lane = request->ask->text->lane;
    return wp_link_envelope_make(
        request->machine, request->command->device, request->ask->page->address, sealed, ret_message);
}

[[nodiscard]] static int enclosures_make(struct request *request, const char *newcomer)
{
    const Wp__ActAsk *ask = request->ask;
    const struct wp_page_list *list = &request->trace->page.list;
    if (strcmp(ask->newcomer, newcomer) != 0 || ask->n_enclosures == 0) {
        return WP_E_STALE_DEVICES;
    }
    for (uint32_t i = 0; i < list->link_count; i++) {
        const struct wp_link *link = &list->links[i];
        if (has_tag(ask->enclosed, ask->n_enclosed, link->tag)) {
            request->deed.enclosed |= UINT64_C(1) << i;
        } else if (!link->is_recalled && !has_tag(ask->left_out, ask->n_left_out, link->tag)) {
            return WP_E_STALE_DEVICES;
        }
    }
    Wp__RecordLink *copies = wp_arena_alloc(&request->machine->arena, ask->n_enclosures * sizeof *copies);
    if (!copies) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < ask->n_enclosures; i++) {
        WP_TRY(message_make(request, ask->enclosures[i]->id, ask->enclosures[i]->sealed, &copies[i]));
    }
    request->deed.enclosures = copies;
    request->deed.enclosure_count = ask->n_enclosures;
    return WP_OK;
}

[[nodiscard]] static int text_make(struct request *request, const struct wp_page_world *world)
{
    const struct wp_page *page = &request->trace->page;
    const Wp__LinkAsk *text = request->ask->text;
    for (uint32_t i = 0; i < page->list.link_count; i++) {
        if (page->list.links[i].tag == request->deed.act.tag) {
            return WP_E_INVALID;
        }
    }
    if (!wp_page_has_list(page)) {
        return message_make(request, request->act->id, NULL, &request->text);
    }
    if (wp_page_version_is_stale(page, world, text->version)) {
        return WP_E_STALE_DEVICES;
    }
    if (!wp_paging_text_has_room(request->machine)) {
        return WP_E_UNAVAILABLE;
    }
    request->deed.sent_to = (struct wp_page_people){.count = text->n_sent_to, .many = text->sent_to};
    const char *newcomer = wp_page_act_newcomer(page, world, &request->deed.act);
    if (newcomer) {
        WP_TRY(enclosures_make(request, newcomer));
    }
    return message_make(request, request->act->id, text->sealed, &request->text);
}

/* The RPC "decline" may have brought the same answer first. */
static bool repeats_decline(const struct wp_page *page, const struct wp_page_act *act)
{
    const struct wp_page_part *part = wp_part_find(&page->status, act->person);
    return wp_page_is_stat(page) && act->kind == WP_ACT_DECLINE && part && part->state == WP_PART_DECLINED;
}

static bool needs_proof(enum wp_act_kind kind)
{
    return kind == WP_ACT_TAKE || kind == WP_ACT_DONE;
}

/* Decides whether the act is to be recorded, and returns whether there is room for that. */
static bool record_reserve(struct request *request)
{
    const struct wp_trace *trace = request->trace;
    const struct wp_page_act *act = &request->deed.act;
    if (trace->act_count < ACTS_MAX || !trace->page.head.rules->keeps_status) {
        return trace->act_count < ACTS_MAX;
    }
    bool brings_proof = needs_proof(act->kind) && !wp_act_proof_find(trace, act->person);
    request->deed.is_unrecorded =
        act->manner == WP_MANNER_NO_TEXT && !brings_proof && wp_page_act_is_idle(&trace->page, act);
    return request->deed.is_unrecorded || trace->act_count < CHANGES_MAX;
}

[[nodiscard]] static int deed_apply(struct request *request, enum wp_void_reason void_reason)
{
    struct wp_machine *machine = request->machine;
    struct wp_buffer *recipients = &machine->traces.recipients;
    recipients->size = 0;
    WP_TRY(wp_paging_apply(machine, request->trace,
        &(struct wp_page_event){WP_ON_ACT, .message = &request->text, .deed = &request->deed}));
    Wp__RecordAct record = WP__RECORD_ACT__INIT;
    record.id = request->act->id;
    record.person = request->act->person;
    if (void_reason != WP_VOID_NONE) {
        record.verdict = WP__ACT_REPLY__VERDICT__OVERTAKEN;
    }
    if (request->trace->page.head.rules->keeps_status) {
        record.void_reason = void_reason;
    }
    record.recipients = (char **)(void *)recipients->data;
    record.n_recipients = recipients->size / sizeof(char *);
    if (needs_proof(request->deed.act.kind)) {
        record.proof = request->ask->act;
    }
    if (!request->deed.is_unrecorded) {
        WP_TRY(wp_act_store(machine, request->trace, &record));
    }
    return reply_make(request, &record);
}

[[nodiscard]] static int act_decide(struct request *request, const struct wp_page_world *world)
{
    const struct wp_page *page = &request->trace->page;
    struct wp_page_act *act = &request->deed.act;
    *act = wp_act_decode(&page->status, request->act);
    WP_TRY(wp_page_act_complete(page, world, act));
    enum wp_act_verdict verdict = wp_page_status_judge(&page->status, act, request->act->basis);
    enum wp_void_reason void_reason = WP_VOID_NONE;
    if (verdict == WP_ACT_OVERTAKEN && !repeats_decline(page, act)) {
        void_reason = wp_act_void_reason(&page->status, act, request->act->basis);
        *act = wp_act_void(*act);
    }
    if (verdict == WP_ACT_NO_ROOM || !wp_page_act_fits(page, act) || !record_reserve(request)) {
        return full_reply(request);
    }
    if (act->manner != WP_MANNER_NO_TEXT) {
        request->result->error = text_make(request, world);
    }
    if (request->result->error == WP_E_NOMEM) {
        return WP_E_NOMEM;
    }
    if (request->result->error) {
        return WP_OK;
    }
    if (!wp_link_fits(request->machine, request->trace, request->text.envelope.len)) {
        return full_reply(request);
    }
    return deed_apply(request, void_reason);
}

static bool rules_allow(const struct wp_page_rules *rules, const Wp__Act *act)
{
    if (rules->keeps_status) {
        return act->kind != WP__ACT__KIND__LEAVE;
    }
    return act->manner != WP__ACT__MANNER__CORRECTION;
}

[[nodiscard]] static int apply_act(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAct *command = message;
    struct request request = {machine, command, command->message, .result = result,
        .deed.device = command->device, .text = WP__RECORD_LINK__INIT};
    if (!request_read(&request)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    request.trace = wp_page_find_at_home(machine, request.ask->page, command->user);
    if (!request.trace) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    const Wp__RecordAct *earlier = wp_act_record_find(request.trace, request.act->id.data);
    if ((earlier && strcmp(earlier->person, command->user) != 0) ||
        !rules_allow(request.trace->page.head.rules, request.act)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    if (earlier || !wp_page_is_decided(&request.trace->page)) {
        return reply_make(&request, earlier);
    }
    struct wp_paging_view view = {.machine = machine, .trace = request.trace};
    const struct wp_page_world world = wp_paging_world(&view);
    int error = act_decide(&request, &world);
    free((void *)view.members);
    return error;
}

const struct wp_command_kind wp_command_act = {
    &wp__command_act__descriptor, apply_act, 6, WP_CMD_AFTER_CURSORS};
