/* Why: the sender of a message wants to know who has it and who read it.
 *
 * Invariant: the state of a person only moves forward: waiting, sent, delivered, read; expired and refused
 * only from the first two, and a later delivery (it was sent again) replaces them. The exception is
 * a message that was unread on a lost device, which is "sent" again while its resend is under way. */
#include "client/core/pages/outcome.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/placeholder.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/wanted_store.h"
#include "client/core/people/names.h"
#include "client/core/state/effects.h"
#include "client/core/status/home_status.h"
#include "client/core/status/recall_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define RETURNED_MAX 3u /* resends to one person that may come back and be sent once more */
#define LATER_MAX 200u  /* messages after a resent one that are searched for corrections */

/* How far a state is; an end without a delivery is further than "sent". */
static unsigned rank_of(Wp__HomeState state)
{
    static const unsigned ranks[] = {[WP__HOME_STATE__HOME_WAITING] = 0,
        [WP__HOME_STATE__HOME_SENT] = 1,
        [WP__HOME_STATE__HOME_EXPIRED] = 2,
        [WP__HOME_STATE__HOME_REFUSED] = 2,
        [WP__HOME_STATE__HOME_DELIVERED] = 3,
        [WP__HOME_STATE__HOME_READ] = 4};
    return (size_t)state < sizeof ranks / sizeof ranks[0] ? ranks[state] : 0;
}

/* The least that is true for everybody who can still get it; an end without a delivery only when it is
 * everybody's. For a role one person is enough, so the most counts. */
Wp__HomeState wp_outcome_of_all(const Wp__HomeMessage *message, Wp__HomeState now)
{
    Wp__HomeState least = WP__HOME_STATE__HOME_READ, ended = now;
    size_t counted = 0;
    bool role = wp_message_address(message).kind == WP_ADDRESS_ROLE;
    for (size_t i = 0; i < message->n_people; i++) {
        Wp__HomeState state = message->people[i]->state;
        if (rank_of(state) == 2) {
            ended = state;
            continue;
        }
        bool counts = role ? rank_of(state) > rank_of(least) : rank_of(state) < rank_of(least);
        least = counted++ == 0 || counts ? state : least;
    }
    return message->n_people == 0 ? now : counted == 0 ? ended : least;
}

/* Whether what is said of `person` goes into the message's list of people. */
static bool is_listed(const Wp__HomeMessage *message, const char *person)
{
    return wp_message_address(message).kind != WP_ADDRESS_USER &&
           wp_address_parse(person).kind != WP_ADDRESS_ROLE;
}

Wp__HomeState wp_outcome_of(const struct wp_row *row, const Wp__HomeMessage *message, const char *person)
{
    if (!is_listed(message, person) && wp_message_had(message, person)) {
        return (Wp__HomeState)row->state;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, person) == 0) {
            return message->people[i]->state;
        }
    }
    return WP__HOME_STATE__HOME_WAITING;
}

/* The state SENT is no outcome: its error says whether the person's devices are all locked or unreachable. */
static bool warning_set(
    struct wp_core *core, Wp__HomeMessage *message, size_t *room, const char *person, int error)
{
    Wp__HomePerson *entry =
        is_listed(message, person) ? wp_message_person(core, message, person, room) : NULL;
    bool routed = entry && entry->state == WP__HOME_STATE__HOME_WAITING &&
                  wp_message_address(message).kind == WP_ADDRESS_ROLE;
    if (routed) {
        entry->state = WP__HOME_STATE__HOME_SENT;
    }
    if (error == WP_E_EXISTS) {
        return routed;
    }
    protobuf_c_boolean *flag = entry ? &entry->locked : &message->locked;
    protobuf_c_boolean *unreachable = entry ? &entry->unreachable : &message->unreachable;
    bool changed = *flag != (error == WP_E_LOCKED) || *unreachable != (error == WP_E_UNAVAILABLE);
    if (error == WP_E_LOCKED) {
        wp_name_refresh(core, person); /* The profile says whether they have signed out. */
    }
    *flag = error == WP_E_LOCKED;
    *unreachable = error == WP_E_UNAVAILABLE;
    if (entry && !entry->outsider && !message->people_known && entry->state == WP__HOME_STATE__HOME_WAITING) {
        entry->state = WP__HOME_STATE__HOME_SENT; /* of a copy, which lists only who was heard of */
    }
    return changed || routed;
}

/* False: nothing is new. The message is to be saved when all is set. */
static bool outcome_set(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room,
    const char *person, Wp__HomeState state, int error, uint64_t time_ms)
{
    if (!is_listed(message, person)) {
        if (rank_of(state) <= rank_of((Wp__HomeState)row->state)) {
            return false;
        }
        row->state = state;
        message->outcome_ms = time_ms;
        message->error = error;
        message->reason = wp_text_copy(core, error ? wp_error_text(error) : "");
        return true;
    }
    Wp__HomePerson *entry = wp_message_person(core, message, person, room);
    if (!entry || rank_of(state) <= rank_of(entry->state)) {
        return false;
    }
    entry->state = state;
    entry->time_ms = time_ms;
    entry->error = error;
    return true;
}

/* Whether the message is a reply to a page that the person has declined or is handing over. */
static bool has_left_page(
    struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message, const char *person)
{
    struct wp_row other;
    Wp__HomeMessage *page;
    struct wp_page_status_buffer buffer;
    bool has_left = false;
    if (!is_listed(message, person) || message->page_key == 0 || wp_message_introduces(message, person)) {
        return false;
    }
    if (wp_message_get(core, message->page_key, &other, &page) == WP_OK) {
        const struct wp_page_summary theirs =
            wp_page_summary_get(wp_home_status_get(core, page, &buffer), person);
        has_left = theirs.part->state > WP_PART_DONE || theirs.is_forwarding;
    }
    if (wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, &other)) == WP_OK) {
        row->body = other.body; /* The page's has overwritten it. */
    }
    return has_left;
}

/* The same for what the cluster or a reader reports. */
static bool report_set(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room,
    const char *person, Wp__HomeState state, int error, uint64_t time_ms)
{
    if (state != WP__HOME_STATE__HOME_SENT) {
        return outcome_set(core, row, message, room, person, state, error, time_ms);
    }
    /* With shared phones, whoever has handed a page over has usually signed out. Nobody needs to call them. */
    if (error == WP_E_LOCKED && core->policy.shift_hours > 0 && has_left_page(core, row, message, person)) {
        error = WP_OK;
    }
    bool changed = warning_set(core, message, room, person, error);
    for (size_t i = 0; error == WP_E_EXISTS && i < message->n_people; i++) { /* A role can return. */
        Wp__HomePerson *entry = message->people[i];
        if (strcmp(entry->person, person) == 0 && time_ms > entry->routed_ms) {
            entry->routed_ms = time_ms;
            changed = true;
        }
    }
    return changed;
}

static int outcomes_save(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    if (message->people_known && !message->recall &&
        (message->posted || row->state != WP__HOME_STATE__HOME_WAITING)) {
        row->state = wp_outcome_of_all(message, (Wp__HomeState)row->state);
    }
    return wp_stat_outcome_save(core, row, message);
}

int wp_outcome_note(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person,
    Wp__HomeState state, int error, uint64_t time_ms)
{
    size_t room = 0;
    bool changed = outcome_set(core, row, message, &room, person, state, error, time_ms);
    return changed ? outcomes_save(core, row, message) : core->failed;
}

static int64_t early_group(const struct wp_core *core, struct wp_slice id)
{
    uint8_t mark[WP_MARK_SIZE];
    int64_t group;
    wp_message_mark(core, core->identity.user, id, mark);
    memcpy(&group, mark, sizeof group);
    return group;
}

static void outcome_keep(struct wp_core *core, const struct wp_outcome *outcome)
{
    Wp__HomePerson head = WP__HOME_PERSON__INIT;
    struct wp_row row = {
        .group = early_group(core, wp_slice(outcome->id, WP_UUID_SIZE)), .time_ms = core->now_ms};
    if (outcome->error == WP_E_RESEND || !wp_contact_others(core)) {
        return; /* nobody else sends in this person's name: it is of a letter that is not shown */
    }
    head.person = wp_text_copy(core, outcome->person);
    head.state = outcome->state;
    head.error = outcome->error;
    head.time_ms = outcome->time_ms;
    wp_row_save(core, WP_TABLE_EARLY, &row, &head.base, wp_slice(NULL, 0));
}

void wp_outcomes_apply(struct wp_core *core, struct wp_slice id, int64_t key)
{
    struct wp_scan scan = {.table = WP_TABLE_EARLY, .by_group = true, .group = early_group(core, id)};
    struct wp_row early, row;
    Wp__HomeMessage *message;
    size_t room = 0;
    bool changed = false;
    int error = wp_message_get(core, key, &row, &message);
    while (!error && !core->failed && wp_store_next(core->store, &scan, &early) == WP_OK) {
        Wp__HomePerson *head;
        error = wp_row_head(core, &early, &wp__home_person__descriptor, (ProtobufCMessage **)&head);
        if (!error) {
            changed = report_set(core, &row, message, &room, head->person, head->state, head->error,
                          head->time_ms) ||
                      changed;
            wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_EARLY, early.key));
        }
    }
    if (changed) {
        outcomes_save(core, &row, message);
    }
    wp_stat_catch_up(core, key, id);
}

/* A recalled message or its recall has come back, so `person` gets the recall alone. Returns whether that is
 * new. */
static bool recall_again(struct wp_core *core, Wp__HomeMessage *message, const char *person, size_t *room)
{
    bool had = wp_recall_is_here(message) && wp_message_had(message, person);
    Wp__HomePerson *entry = had ? wp_message_person(core, message, person, room) : NULL;
    if (!entry || entry->returned >= 2 * RETURNED_MAX) {
        return false;
    }
    entry->returned++;
    entry->again = true;
    entry->recall_alone = false;
    return true;
}

static int resend_queue(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person,
    size_t *room, bool if_unread)
{
    struct wp_address to = wp_message_address(message);
    bool is_fixed = to.kind == WP_ADDRESS_USER || to.kind == WP_ADDRESS_NONE;
    if (!message->mine || row->is_damaged || (is_fixed && !wp_message_had(message, person)) ||
        (to.kind == WP_ADDRESS_ROLE &&
            (!wp_address_valid(person) || strcmp(person, core->identity.user) == 0))) {
        wp_log(WP_LOG_WARN, "again_refused", "person=%s", person);
        return WP_E_INVALID;
    }
    if (message->recall) {
        return recall_again(core, message, person, room) ? wp_message_recall_note(core, row, message)
                                                         : WP_E_EXISTS;
    }
    Wp__HomePerson *entry = wp_message_person(core, message, person, room);
    if (!entry || entry->again) {
        return entry ? WP_E_EXISTS : core->failed;
    }
    Wp__HomeOutgoing outgoing;
    Wp__Letter letter;
    if (wp_message_letter(core, row, message, &outgoing, &letter)) {
        return core->failed;
    }
    outgoing.to = wp_text_copy(core, person);
    outgoing.alone = true;
    outgoing.if_unread = if_unread;
    outgoing.follows = wp_stat_reached_somebody(row, message);
    outgoing.lane = wp_message_lane_for(entry, message->lane);
    if (outgoing.lane == WP__LANE__STAT) {
        outgoing.resends = message->wire_id.len > 0 ? message->wire_id : message->id;
    }
    letter.id = wp_message_reference(message).id;
    letter.recovered = entry->recovered;
    wp_resend_address(message, person, &letter);
    bool is_first = to.kind == WP_ADDRESS_NONE && entry->state == WP__HOME_STATE__HOME_WAITING;
    if (to.kind == WP_ADDRESS_NONE) {
        outgoing.lane = wp_reply_lane(message, person);
    }
    if (!is_first && to.kind != WP_ADDRESS_TEAM && (to.kind != WP_ADDRESS_USER || wp_message_is_follow_up(message))) {
        wp_copies_for_resend(core, row->key, message, person, outgoing.lane);
    }
    int error = wp_outbox_add(core, &outgoing, &letter);
    if (error == WP_E_FULL) {
        return error;
    }
    if (wp_message_is_page(message)) {
        wp_copies_for_corrections(core, row->key, message, person, outgoing.lane);
    }
    entry->again = !is_first;
    warning_set(core, message, room, person, WP_OK);
    return error ? error : wp_message_change(core, row, message, wp_slice(NULL, 0));
}

int wp_message_again(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person, size_t *room)
{
    return resend_queue(core, row, message, person, room, false);
}

void wp_message_resent(struct wp_core *core, const Wp__Letter *copy)
{
    struct wp_row row, other;
    Wp__HomeMessage *message, *known;
    char alone[WP_NAME_SIZE_MAX + 1];
    size_t room = 0;
    const char *own = core->identity.user;
    struct wp_slice id = wp_binary_slice(copy->resent_id);
    if (wp_message_find(core, own, id, &other, &known, alone) != WP_E_NOT_FOUND ||
        wp_message_find(core, own, wp_binary_slice(copy->id), &row, &message, alone) != WP_OK) {
        return;
    }
    Wp__HomePerson *entry = wp_message_person(core, message, copy->resent_to, &room);
    if (!entry || wp_message_alias_add(core, row.key, id, copy->resent_to) != WP_OK) {
        return;
    }
    entry->again = true;
    if (wp_message_is_listed(message) && entry->state == WP__HOME_STATE__HOME_WAITING) {
        entry->state = WP__HOME_STATE__HOME_SENT;
    }
    if (entry->error == WP_E_STALE_DEVICES || message->error == WP_E_STALE_DEVICES) {
        row.state = entry->state = WP__HOME_STATE__HOME_SENT;
        message->error = entry->error = WP_OK;
    }
    warning_set(core, message, &room, copy->resent_to, WP_OK);
    if (outcomes_save(core, &row, message) == WP_OK) {
        wp_outcomes_apply(core, id, row.key);
    }
}

/* Tells a sender, or the own devices, which messages of `from` were read. */
static int marks_send(
    struct wp_core *core, const char *to, const char *from, ProtobufCBinaryData *ids, size_t count, bool skipped)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_text_copy(core, to);
    letter.kind = WP__LETTER__KIND__READ;
    letter.written_ms = core->now_ms;
    letter.to = wp_text_copy(core, from);
    letter.read = ids;
    letter.n_read = count;
    letter.was_skipped = skipped;
    int error = wp_outbox_add(core, &outgoing, &letter);
    return error == WP_E_FULL ? WP_OK : error; /* the mark is lost, not the message */
}

int wp_read_marks_send(struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count)
{
    WP_TRY(marks_send(core, from, from, ids, count, false));
    return marks_send(core, core->identity.user, from, ids, count, false);
}

int wp_skip_marks_send(struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count)
{
    return marks_send(core, core->identity.user, from, ids, count, true);
}

int wp_unproven_marks_send(struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text(core->identity.user);
    letter.kind = WP__LETTER__KIND__READ;
    letter.written_ms = core->now_ms;
    letter.to = wp_lend_text(from);
    letter.read_unproven = ids;
    letter.n_read_unproven = count;
    int error = wp_outbox_add(core, &outgoing, &letter);
    return error == WP_E_FULL ? WP_OK : error;
}

/* The notice does not say which way the person has gone, because it may be old. */
static void presence_take(struct wp_core *core, const struct wp_connection_receipt *receipt)
{
    const char *person = wp_address_copy(core, WP_ADDRESS_USER, receipt->person);
    wp_effect_acknowledge(core, receipt->packet_id);
    if (person) {
        wp_name_refresh(core, person);
    }
}

void wp_receipt_take(struct wp_core *core, const struct wp_connection_receipt *receipt)
{
    static const struct {
        const char *word;
        Wp__HomeState state;
    } words[] = {{"delivered", WP__HOME_STATE__HOME_DELIVERED}, {"expired", WP__HOME_STATE__HOME_EXPIRED},
        {"refused", WP__HOME_STATE__HOME_REFUSED}, {"queued", WP__HOME_STATE__HOME_SENT}};
    bool resend = receipt->notice && wp_slice_equal(receipt->state, wp_slice("resend", strlen("resend")));
    bool routed = receipt->notice && wp_slice_equal(receipt->state, wp_text_slice("routed"));
    if (receipt->notice && wp_slice_equal(receipt->state, wp_text_slice("wanted"))) {
        wp_wanted_take(core, receipt);
        return;
    }
    if (receipt->notice && wp_slice_equal(receipt->state, wp_text_slice("presence"))) {
        presence_take(core, receipt);
        return;
    }
    if (receipt->notice && !resend && !routed) {
        wp_placeholder_add(core, receipt);
        wp_stat_notice(core, receipt);
        return;
    }
    const unsigned count = sizeof words / sizeof words[0];
    char person[WP_ADDRESS_SIZE];
    struct wp_slice id = wp_slice(receipt->id, WP_UUID_SIZE);
    unsigned word = 0;
    while (word < count &&
           !wp_slice_equal(receipt->state, wp_slice(words[word].word, strlen(words[word].word)))) {
        word++;
    }
    if (receipt->packet_id) { /* A batch is acknowledged with its last receipt. */
        wp_effect_acknowledge(core, receipt->packet_id);
    }
    if (!receipt->has_id || (word == count && !resend && !routed) ||
        receipt->person.size > WP_NAME_SIZE_MAX) {
        return;
    }
    snprintf(person, sizeof person, "%s%.*s", receipt->role ? wp_address_prefix(WP_ADDRESS_ROLE) : "",
        (int)receipt->person.size, receipt->person.size ? (const char *)receipt->person.data : "");
    if (!receipt->notice) {
        int error = wp_error_find((const char *)receipt->error.data, receipt->error.size);
        wp_outcome_add(core, id, person, words[word].state, error, receipt->time_ms);
    } else if (wp_address_valid(person)) { /* It keeps its place among the receipts. */
        wp_outcome_add(core, id, person, WP__HOME_STATE__HOME_SENT, routed ? WP_E_EXISTS : WP_E_RESEND,
            receipt->time_ms);
    }
}

int wp_outcome_add(struct wp_core *core, struct wp_slice id, const char *person, Wp__HomeState state,
    int error, uint64_t time_ms)
{
    if (WP_ARRAY_RESERVE(core->outcomes, core->outcome_count, core->outcome_capacity, 64)) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    struct wp_outcome *outcome = &core->outcomes[core->outcome_count++];
    *outcome = (struct wp_outcome){.state = state, .error = error, .time_ms = time_ms};
    memcpy(outcome->id, id.data, WP_UUID_SIZE);
    snprintf(outcome->person, sizeof outcome->person, "%s", person);
    return WP_OK;
}

/* Whether a message that came back from `person` is sent again, here or by the device that wrote it.
 * `resend`: it was a resend that came back. */
static bool return_take(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room,
    const char *person, bool resend)
{
    bool ours = strcmp(message->from_device, core->identity.device) == 0;
    Wp__HomePerson *entry =
        wp_message_had(message, person) ? wp_message_person(core, message, person, room) : NULL;
    if (!ours) {
        return entry && entry->again && !resend;
    }
    if (entry && resend && entry->returned < RETURNED_MAX) {
        entry->returned++;
        entry->again = false;
    }
    return wp_message_again(core, row, message, person, room) == WP_OK;
}

/* Sends an open STAT to a person who has replaced a phone or joined the team. A copy that is still waiting in
 * the cluster is left alone, because its receipt causes the resend. */
static void stat_follow(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room, const char *person)
{
    bool team = is_listed(message, person);
    const Wp__HomeStat *stat = message->stat;
    /* Whoever has acknowledged only a notice still needs the text. */
    bool settled = stat && (stat->closed || (wp_stat_has_answer(stat, WP__HOME_NOTICE__KIND__BY_RECIPIENT) &&
                                                !stat->answer->notice_only));
    if (settled || strcmp(message->from_device, core->identity.device) != 0 ||
        strcmp(person, core->identity.user) == 0 || (!team && !wp_message_had(message, person)) ||
        wp_outbox_resends(core, row->key, person) || wp_wanted_resend_defer(core, message, person)) {
        return;
    }
    Wp__HomePerson *entry = wp_message_person(core, message, person, room);
    if (!entry || (team ? entry->state : row->state) == WP__HOME_STATE__HOME_SENT ||
        entry->returned >= RETURNED_MAX) {
        return;
    }
    entry->returned += entry->again;
    entry->again = entry->outsider = false;
    (void)wp_message_again(core, row, message, person, room);
}

/* What was written after message `key` may correct it, so that is resent too if it is unread. */
static void later_resend(struct wp_core *core, int64_t key, const char *chat, const char *person)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat),
        .from = key};
    struct wp_row row;
    for (unsigned i = 0; i < LATER_MAX && wp_store_next(core->store, &scan, &row) == WP_OK; i++) {
        Wp__HomeMessage *later;
        if (wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&later) == WP_OK &&
            later->mine && later->lane == WP__LANE__ROUTINE && later->id.len == WP_UUID_SIZE) {
            wp_outcome_add(core, wp_binary_slice(later->id), person, WP__HOME_STATE__HOME_SENT, WP_E_RESEND,
                core->now_ms);
        }
    }
}

/* Resends a message below STAT that `person` had not read when they lost the device that has it. Returns
 * whether it did. */
static bool unread_resend(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room, const char *person)
{
    bool has_expired = message->ttl_s && message->time_ms + message->ttl_s * UINT64_C(1000) < core->now_ms;
    if (has_expired || strcmp(message->from_device, core->identity.device) != 0 ||
        wp_outcome_of(row, message, person) != WP__HOME_STATE__HOME_DELIVERED) {
        return false;
    }
    Wp__HomePerson *entry = wp_message_person(core, message, person, room);
    if (!entry || entry->returned >= RETURNED_MAX) {
        return false;
    }
    entry->returned += entry->again;
    entry->again = false;
    /* A correction may be in another conversation or from somebody else, so the reader is always warned. */
    entry->recovered = true;
    if (resend_queue(core, row, message, person, room, true) != WP_OK) {
        return false;
    }
    if (is_listed(message, person)) {
        entry->state = WP__HOME_STATE__HOME_SENT;
    } else {
        row->state = WP__HOME_STATE__HOME_SENT;
    }
    if (message->lane == WP__LANE__URGENT) {
        later_resend(core, row->key, message->chat, person);
        struct wp_row saved = {0}; /* The scan has overwritten the text. */
        wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, &saved));
        row->body = saved.body;
    }
    return true;
}

/* Sends a page below STAT to a role's new holder or a team's new member, who has no key for it. The page must
 * be recent and unanswered, so the cluster cannot ask for old messages. Returns whether the notice was such a
 * request. */
static bool page_follow(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room, const char *person)
{
    enum wp_address_kind kind = wp_message_address(message).kind;
    Wp__HomeState state = wp_outcome_of(row, message, person);
    bool is_new = state == WP__HOME_STATE__HOME_WAITING ||
                  (kind == WP_ADDRESS_ROLE && state == WP__HOME_STATE__HOME_SENT);
    if (!is_new || (kind != WP_ADDRESS_ROLE && kind != WP_ADDRESS_TEAM) ||
        !wp_message_is_page(message)) {
        return false;
    }
    struct wp_work work;
    wp_work_get(core, row, message, &work);
    uint64_t age_ms = wp_time_distance_ms(core->now_ms, message->time_ms);
    bool has_expired = age_ms >= WP_SHIFT_MS || (message->ttl_s && age_ms >= message->ttl_s * UINT64_C(1000));
    if (!has_expired && !work.is_finished && !work.was_taken &&
        strcmp(message->from_device, core->identity.device) == 0 &&
        strcmp(person, core->identity.user) != 0 && !wp_wanted_resend_defer(core, message, person)) {
        (void)wp_message_again(core, row, message, person, room);
    }
    return true;
}

/* Anybody who knows a message's id can claim to have read it. That must not make them a recipient, who may
 * ask for it again. A role's holder can be faster than the notice that names them, and a team's cover is not
 * a member. */
static bool read_counts(const Wp__HomeMessage *message, const char *person)
{
    enum wp_address_kind kind = wp_message_address(message).kind;
    bool planned = wp_message_plans_for(message, person);
    return wp_message_had(message, person) || (kind == WP_ADDRESS_ROLE && planned) ||
           (kind == WP_ADDRESS_TEAM && !planned && !message->people_known);
}

/* True: the message has changed and is to be saved. */
static bool outcome_take(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, size_t *room,
    const struct wp_outcome *outcome, bool resend)
{
    if (!message->mine ||
        (outcome->state == WP__HOME_STATE__HOME_READ && !read_counts(message, outcome->person))) {
        return false;
    }
    /* A group's earlier messages do not follow to a new member. */
    if (outcome->error == WP_E_RESEND && message->people_known && wp_group_id_of_chat(message->chat) &&
        !wp_message_had(message, outcome->person)) {
        return false;
    }
    if (message->recall && outcome->error == WP_E_STALE_DEVICES) {
        return recall_again(core, message, outcome->person, room);
    }
    if (message->recall && outcome->error == WP_E_RESEND) {
        return false;
    }
    if (outcome->state == WP__HOME_STATE__HOME_SENT && outcome->error == WP_E_RESEND) {
        if (message->lane != WP__LANE__STAT) {
            return !page_follow(core, row, message, room, outcome->person) &&
                   unread_resend(core, row, message, room, outcome->person);
        }
        stat_follow(core, row, message, room, outcome->person);
        return false;
    }
    if (outcome->error == WP_E_STALE_DEVICES &&
        return_take(core, row, message, room, outcome->person, resend)) {
        return false;
    }
    return report_set(
        core, row, message, room, outcome->person, outcome->state, outcome->error, outcome->time_ms);
}

/* All of one message, from the first on. */
static void message_outcomes_take(struct wp_core *core, size_t first)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alone[WP_NAME_SIZE_MAX + 1];
    const struct wp_outcome oldest = core->outcomes[first]; /* Taking one can add others, and move all. */
    struct wp_slice id = wp_slice(oldest.id, WP_UUID_SIZE);
    size_t room = 0;
    bool changed = false;
    wp_arena_reset(&core->arena);
    int found = wp_message_find(core, core->identity.user, id, &row, &message, alone);
    for (size_t i = first; i < core->outcome_count; i++) {
        if (memcmp(core->outcomes[i].id, id.data, WP_UUID_SIZE) != 0) {
            continue;
        }
        core->outcomes[i].taken = true;
        const struct wp_outcome outcome = core->outcomes[i];
        if (found == WP_E_NOT_FOUND) {
            outcome_keep(core, &outcome);
        } else if (found == WP_OK &&
                   (strcmp(alone, WP_RECALL_ALIAS) != 0 || outcome.error == WP_E_STALE_DEVICES)) {
            changed = outcome_take(core, &row, message, &room, &outcome, alone[0] != '\0') || changed;
        }
    }
    if (changed) {
        outcomes_save(core, &row, message);
    }
}

void wp_outcomes_take(struct wp_core *core)
{
    for (size_t i = 0; i < core->outcome_count && !core->failed; i++) {
        if (!core->outcomes[i].taken) {
            message_outcomes_take(core, i);
        }
    }
    core->outcome_count = 0;
}
