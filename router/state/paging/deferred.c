/* A trace would double the cost of accepting an integration's routine page, and most such pages never need
 * one. The copy is therefore only marked in the mailbox row, and the page starts when anything but a delivery
 * happens. For example, a normal sodium result waits for Omar. If his phone fetches the result, no page ever
 * starts. If the copy expires, the page starts as of the acceptance, and goes to the fallback.
 *
 * 1. A deferred copy is unacknowledged, and the recipient's devices have not changed since the acceptance.
 * 2. A RecordDeferred, which exists only on disk, holds what a user's page needs beyond the row. The record
 *    goes when the page starts or the copy is delivered. From level 5 it has no text: the page reads the
 *    mailbox's. A page starts in the entry that removes its row, while the store still has that text.
 * 3. A team's page always starts. A shard follows the first members, and defers only the copies of the rest.
 *    Those copies start once none of the followed members can take the page any more.
 * 4. A person's routine pages start in the order of their acceptance. */
#include "router/state/paging/deferred.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/recall.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/paging/apply.h"
#include "router/state/traces/held.h"

#define FOLLOWED_MEMBERS_MIN 8U

/* Below level 5, a RecordDeferred of the entry being applied, which the store does not have yet. */
struct fresh_record {
    uint64_t mailbox, sequence;
    struct wp_slice packed; /* In the entry's arena. */
};

static bool follows_enough_members(const struct wp_page *page)
{
    if (page->has_reported && page->reported != WP_CAN_ANSWER) {
        return false;
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < page->parties.contact_count && count < FOLLOWED_MEMBERS_MIN; i++) {
        const struct wp_party_contact *contact = &page->parties.contacts[i];
        count += contact->kind == WP_CONTACT_RECIPIENT && contact->standing == WP_STANDING_IN;
    }
    return count == FOLLOWED_MEMBERS_MIN;
}

static bool is_team_page(const struct wp_trace *trace, struct wp_slice sender)
{
    const struct wp_page *page = &trace->page;
    return page->addressing->has_members && page->head.lane == WP__LANE__ROUTINE &&
           wp_slice_equal(wp_text_slice(page->head.sender), sender);
}

bool wp_page_can_defer(const struct wp_machine *machine, const Wp__Header *header,
    const struct wp_mailbox *mailbox, bool is_copy)
{
    if (machine->level < 4 || header->lane != WP__LANE__ROUTINE || header->sealing != WP__SEALING__GATEWAY ||
        header->from_person || header->passed_on || header->quiet || header->alert.len > 0 ||
        (machine->level >= 5 && header->link_key.len > 0) || header->resends.len > 0 ||
        wp_header_recalls(machine->level, header) || wp_trace_lane_shown(machine, WP__LANE__ROUTINE)) {
        return false;
    }
    if (mailbox->kind != WP_USER_PERSON || wp_mailbox_unreachable(mailbox) ||
        strcmp(mailbox->user, header->sender) == 0) {
        return false;
    }
    const struct wp_trace *trace = wp_trace_newest(machine, header->message_id.data);
    if (!is_copy) {
        return !trace && !header->team[0];
    }
    return trace && !trace->same_id && is_team_page(trace, wp_text_slice(header->sender)) &&
           strcmp(wp_address_parse(trace->address).name, header->team) == 0 &&
           follows_enough_members(&trace->page);
}

static void record_key(
    const struct wp_machine *machine, uint64_t mailbox, uint64_t sequence, struct wp_key *key)
{
    wp_key_position(key, machine->shard, WP_KEY_DEFERRED, mailbox, WP__LANE__ROUTINE, sequence);
}

int wp_page_defer(struct wp_machine *machine, const Wp__Header *header, const struct wp_mailbox *mailbox,
    struct wp_slice envelope, struct wp_slice parts, struct wp_row *row)
{
    WP_ASSERT(machine->time_ms > 0);
    row->deferred_ms = machine->time_ms;
    row->has_deferred_record =
        !row->body && (parts.size > 0 || header->n_reroutes > 0 || header->skips_fallback);
    if (!row->has_deferred_record) {
        return WP_OK;
    }
    Wp__RecordHeld held = WP__RECORD_HELD__INIT;
    Wp__RecordDeferred record = WP__RECORD_DEFERRED__INIT;
    if (machine->level < 5) {
        WP_TRY(wp_held_make(machine, &machine->arena, header, envelope, parts, &held));
        record.held = &held;
    } else if (parts.size <= WP_HELD_PARTS_BYTES_MAX) {
        record.parts = wp_lend_bytes(parts.data, parts.size);
    }
    record.choices = header->reroutes;
    record.n_choices = header->n_reroutes;
    record.skips_fallback = header->skips_fallback;
    uint8_t *packed = wp_arena_alloc(&machine->entry_arena, wp__record_deferred__get_packed_size(&record));
    if (!packed) {
        return WP_E_NOMEM;
    }
    const struct fresh_record fresh = {mailbox->number, mailbox->lanes[WP__LANE__ROUTINE].tail + 1,
        wp_slice(packed, wp__record_deferred__pack(&record, packed))};
    if (wp_pack_takes(machine, WP__LANE__ROUTINE, row)) {
        return wp_pack_add_deferred(machine, fresh.packed, record.n_choices > 0);
    }
    struct wp_key key;
    record_key(machine, fresh.mailbox, fresh.sequence, &key);
    wp_state_insert(machine->batch, wp_key_slice(&key), fresh.packed);
    return wp_buffer_append(&machine->traces.deferred_records, &fresh, sizeof fresh);
}

static void record_delete(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    if (row->has_deferred_record && wp_row_is_packed(WP__LANE__ROUTINE, row)) {
        wp_pack_release(machine, row);
    } else if (row->has_deferred_record) {
        struct wp_key key;
        record_key(machine, mailbox->number, row->sequence, &key);
        wp_state_delete(machine->batch, wp_key_slice(&key));
    }
}

static const struct fresh_record *fresh_find(
    const struct wp_machine *machine, uint64_t mailbox, uint64_t sequence)
{
    const struct wp_buffer *list = &machine->traces.deferred_records;
    const struct fresh_record *fresh = (const void *)list->data;
    for (size_t i = 0; i < list->size / sizeof *fresh; i++) {
        if (fresh[i].mailbox == mailbox && fresh[i].sequence == sequence) {
            return &fresh[i];
        }
    }
    return NULL;
}

[[nodiscard]] static int decode(struct wp_machine *machine, const ProtobufCMessageDescriptor *type,
    struct wp_slice packed, void *ret_message)
{
    if (wp_schema_decode(type, packed, &machine->deferred_arena, ret_message)) {
        return WP_E_CORRUPT;
    }
    return WP_OK;
}

[[nodiscard]] static int stored_decode(struct wp_machine *machine, const ProtobufCMessageDescriptor *type,
    const struct wp_key *key, void *ret_message)
{
    machine->scratch.size = 0;
    int error = wp_state_get(machine->store, wp_key_slice(key), &machine->scratch);
    if (error == WP_E_NOT_FOUND) {
        return WP_E_CORRUPT;
    }
    WP_TRY(error);
    return decode(machine, type, wp_slice(machine->scratch.data, machine->scratch.size), ret_message);
}

/* The results are in the machine's arena for such records, or as wp_pack_read gives them. The envelope is the
 * mailbox's, and is read only for a record with `parts`. */
[[nodiscard]] static int record_read(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_row *row, Wp__RecordDeferred **ret_record, struct wp_slice *ret_envelope)
{
    if (wp_row_is_packed(WP__LANE__ROUTINE, row)) {
        struct wp_pack_item item;
        WP_TRY(wp_pack_read(machine, mailbox, row, &item));
        *ret_envelope = item.envelope;
        return decode(machine, &wp__record_deferred__descriptor, item.deferred, ret_record);
    }
    const struct fresh_record *fresh = fresh_find(machine, mailbox->number, row->sequence);
    if (fresh) {
        return decode(machine, &wp__record_deferred__descriptor, fresh->packed, ret_record);
    }
    struct wp_key key;
    record_key(machine, mailbox->number, row->sequence, &key);
    WP_TRY(stored_decode(machine, &wp__record_deferred__descriptor, &key, ret_record));
    if ((*ret_record)->parts.len > 0) {
        Wp__RecordMessage *message;
        wp_key_position(
            &key, machine->shard, WP_KEY_MESSAGE, mailbox->number, WP__LANE__ROUTINE, row->sequence);
        WP_TRY(stored_decode(machine, &wp__record_message__descriptor, &key, &message));
        *ret_envelope = wp_slice(message->envelope.data, message->envelope.len);
    }
    return WP_OK;
}

/* Gives the page its text. A sender made the envelope and the parts, so a malformed one is no damage to the
 * store: the page only has no text. */
[[nodiscard]] static int text_hold(struct wp_machine *machine, struct wp_trace *trace,
    const struct wp_row *row, const Wp__RecordDeferred *record, struct wp_slice envelope)
{
    if (record->held) {
        return wp_held_keep(machine, trace, record->held);
    }
    Wp__Envelope *decoded;
    if (record->parts.len == 0 || WP_BUG_IS(DEFERRED_TEXT_NOT_READ) ||
        decode(machine, &wp__envelope__descriptor, envelope, &decoded) || !decoded->header) {
        return WP_OK;
    }
    Wp__RecordHeld held;
    WP_TRY(wp_held_make(machine, &machine->deferred_arena, decoded->header, envelope,
        wp_slice(record->parts.data, record->parts.len), &held));
    held.expires_ms = row->expires_ms;
    return wp_held_keep(machine, trace, &held);
}

[[nodiscard]] static int user_page_start(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    Wp__RecordDeferred none = WP__RECORD_DEFERRED__INIT, *record = &none;
    struct wp_slice envelope = wp_slice(NULL, 0);
    wp_arena_reset(&machine->deferred_arena);
    if (row->has_deferred_record) {
        WP_TRY(record_read(machine, mailbox, row, &record, &envelope));
        record_delete(machine, mailbox, row);
    }
    struct wp_page_head head = {.sender = (const char *)wp_intern_name(&machine->intern, row->sender).data,
        .address = mailbox->user,
        .rules = wp_page_rules_choose(machine->level, true),
        .time_ms = row->deferred_ms,
        .lane = WP__LANE__ROUTINE,
        .from_system = true,
        .skips_fallback = record->skips_fallback};
    memcpy(head.id, row->id, WP_UUID_SIZE);
    struct wp_trace *trace;
    WP_TRY(wp_trace_get(machine, &head, &trace));
    const struct wp_page_event event = {WP_ON_ACCEPTED, .accepted = {.time_ms = row->deferred_ms,
                                                            .person = mailbox->user,
                                                            .choices = record->choices,
                                                            .choice_count = record->n_choices}};
    WP_TRY(wp_paging_apply(machine, trace, &event));
    if (!wp_page_open(trace->page.state)) {
        return WP_OK;
    }
    return text_hold(machine, trace, row, record, envelope);
}

/* The oldest is the one that the copy was deferred for. Returns NULL if the trace has been dropped. */
static struct wp_trace *team_page_find(const struct wp_machine *machine, const struct wp_row *row)
{
    struct wp_trace *oldest = NULL;
    for (struct wp_trace *trace = wp_trace_newest(machine, row->id); trace; trace = trace->same_id) {
        if (is_team_page(trace, wp_intern_name(&machine->intern, row->sender))) {
            oldest = trace;
        }
    }
    return oldest;
}

[[nodiscard]] static int page_start(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    WP_ASSERT(row->deferred_ms);
    if (!row->body) {
        return user_page_start(machine, mailbox, row);
    }
    struct wp_trace *trace = team_page_find(machine, row);
    if (!trace) {
        return WP_OK;
    }
    const struct wp_page_event event = {
        WP_ON_ACCEPTED, .accepted = {.time_ms = row->deferred_ms, .person = mailbox->user}};
    return wp_paging_apply(machine, trace, &event);
}

static int start_compare(const void *a, const void *b)
{
    const struct wp_deferred_start *x = a, *y = b;
    const uint64_t first[] = {x->row.deferred_ms, x->mailbox->number, x->row.sequence};
    const uint64_t second[] = {y->row.deferred_ms, y->mailbox->number, y->row.sequence};
    size_t i = 0;
    while (i < 2 && first[i] == second[i]) {
        i++;
    }
    return (first[i] > second[i]) - (first[i] < second[i]);
}

int wp_deferred_start_queued(struct wp_machine *machine)
{
    struct wp_traces *traces = &machine->traces;
    size_t start_count = traces->deferred_starts.size / sizeof(struct wp_deferred_start);
    size_t loss_count = traces->untraced_losses.size / sizeof(struct wp_untraced_loss);
    if (start_count > 1) {
        qsort(traces->deferred_starts.data, start_count, sizeof(struct wp_deferred_start), start_compare);
    }
    for (size_t i = 0; i < start_count && !WP_BUG_IS(DEFERRED_PAGE_NEVER_STARTS); i++) {
        const struct wp_deferred_start start =
            ((const struct wp_deferred_start *)(void *)traces->deferred_starts.data)[i];
        WP_TRY(page_start(machine, start.mailbox, &start.row));
    }
    for (size_t i = 0; i < loss_count && start_count > 0; i++) {
        const struct wp_untraced_loss loss =
            ((const struct wp_untraced_loss *)(void *)traces->untraced_losses.data)[i];
        WP_TRY(wp_stat_undelivered(machine, loss.sender, loss.id, loss.person, loss.refusal));
    }
    WP_ASSERT(traces->deferred_starts.size == start_count * sizeof(struct wp_deferred_start));
    traces->deferred_starts.size = 0;
    traces->untraced_losses.size = 0;
    return WP_OK;
}

/* Queues the start of the mailbox's copies of the team page `id` or, with NULL, of the user's own pages. */
[[nodiscard]] static int rows_start_later(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const uint8_t *id)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__ROUTINE];
    for (uint32_t index = 0; index < rows->count; index++) {
        struct wp_row *row = wp_lane_row(rows, index);
        bool is_meant = !row->body;
        if (id) {
            is_meant = row->body && memcmp(row->id, id, WP_UUID_SIZE) == 0;
        }
        if (row->deferred_ms && is_meant) {
            WP_TRY(wp_page_start_later(machine, mailbox, row));
            wp_mailbox_row_changed(machine, mailbox, WP__LANE__ROUTINE, row);
        }
    }
    return WP_OK;
}

int wp_deferred_start_earlier(struct wp_machine *machine, const char *person)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person));
    if (mailbox) {
        WP_TRY(rows_start_later(machine, mailbox, NULL));
    }
    return wp_deferred_start_queued(machine);
}

/* Whether the page may have deferred copies, and no followed member can take the page. If one copy has
 * expired, the other copies are about to expire too. */
static bool needs_other_members(const struct wp_machine *machine, const struct wp_page *page)
{
    const struct wp_parties *parties = &page->parties;
    if (!page->addressing->has_members || page->head.lane != WP__LANE__ROUTINE || !page->head.from_system ||
        !wp_page_open(page->state) || parties->count < FOLLOWED_MEMBERS_MIN ||
        (page->has_reported && page->reported != WP_CAN_ANSWER)) {
        return false;
    }
    for (const struct wp_party *party = parties->items; party < parties->items + parties->count; party++) {
        if (party->expired) {
            return false;
        }
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(party->name));
        if (!party->refusal && mailbox && mailbox->kind == WP_USER_PERSON &&
            !wp_mailbox_unreachable(mailbox)) {
            return false;
        }
    }
    return true;
}

int wp_deferred_start_members(struct wp_machine *machine)
{
    const struct wp_review *reviews = (const void *)machine->traces.reviews.data;
    for (size_t i = 0; i < machine->traces.reviews.size / sizeof *reviews; i++) {
        const struct wp_page *page = &reviews[i].trace->page;
        if ((i > 0 && reviews[i - 1].trace == reviews[i].trace) || !needs_other_members(machine, page)) {
            continue;
        }
        for (uint32_t k = 0; k < machine->mailbox_count; k++) { /* The team may live on another shard. */
            WP_TRY(rows_start_later(machine, machine->mailboxes[k], page->head.id));
        }
    }
    return wp_deferred_start_queued(machine);
}

/* Whether an open page with the copy's id has yet to hear of a delivery on this shard. */
static bool delivery_is_awaited(const struct wp_machine *machine, const struct wp_row *row)
{
    for (const struct wp_trace *trace = wp_trace_newest(machine, row->id); trace; trace = trace->same_id) {
        if (wp_page_open(trace->page.state) && !wp_page_has(&trace->page, WP_STEP_REACHED_PERSON)) {
            return true;
        }
    }
    return false;
}

int wp_page_deferred_delivered(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_row *row)
{
    WP_ASSERT(row->deferred_ms);
    if (delivery_is_awaited(machine, row)) {
        return wp_page_start_later(machine, mailbox, row);
    }
    record_delete(machine, mailbox, row);
    row->deferred_ms = 0;
    row->has_deferred_record = false;
    return WP_OK;
}
