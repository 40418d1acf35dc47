/* 1. A queued message that was never published is cancelled. Any other may have arrived, so it is recalled.
 * 2. A recall names every id under which its recipient may know the message, and they all count as arrived.
 * So a late copy is a duplicate, and the next message misses nothing.
 * 3. Any of the sender's devices can begin a recall. The one that wrote the message repeats it, because only
 * that one knows of every copy.
 * 4. The cluster can close only a STAT that it has. So a closing waits for its message, and is repeated after
 * each further copy.
 * 5. The recall of a forward names its page. The new reader's device then withdraws what came with it, and
 * replies for all of that, whichever device has sent it.
 * 6. The recall of a page takes along what its sender had written on it. */
#include "client/core/recall/recall.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/passed.h"
#include "client/core/pages/stat.h"
#include "client/core/recall/recall_outcome.h"
#include "client/core/state/effects.h"
#include "client/core/status/home_status.h"
#include "client/core/status/recall_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define OUTCOME(name) WP__RECALL_OUTCOME__RECALL_##name
#define WITHOUT_MAX 64U
#define QUEUE_ROOM 16U

/* The resends of a message to single people. */
struct resends {
    struct wp_scan scan;
    uint8_t id[WP_UUID_SIZE];
    const char *person;
};

static struct resends resends_begin(int64_t key)
{
    return (struct resends){.scan = {.table = WP_TABLE_SENT, .down = true, .by_group = true, .group = key}};
}

/* Newest first. A resend by release 0.2.0 has no stored id, and gives zeros. */
static bool resends_next(struct wp_core *core, struct resends *resends)
{
    struct wp_row row;
    int error = WP_OK;
    while (!core->failed && (error = wp_store_next(core->store, &resends->scan, &row)) == WP_OK) {
        Wp__HomePerson *whom;
        memset(resends->id, 0, WP_UUID_SIZE);
        if (row.body.size == WP_UUID_SIZE) {
            memcpy(resends->id, row.body.data, WP_UUID_SIZE);
        }
        if (wp_row_head(core, &row, &wp__home_person__descriptor, (ProtobufCMessage **)&whom) == WP_OK &&
            wp_address_valid(whom->person)) {
            resends->person = whom->person;
            return true;
        }
    }
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return false;
}

struct ids {
    size_t count;
    uint8_t bytes[WP_RECALLS_MAX][WP_UUID_SIZE];
    ProtobufCBinaryData list[WP_RECALLS_MAX];
};

static void id_add(struct ids *ids, struct wp_slice id)
{
    static const uint8_t none[WP_UUID_SIZE];
    bool skip =
        id.size != WP_UUID_SIZE || ids->count == WP_RECALLS_MAX || memcmp(id.data, none, sizeof none) == 0;
    for (size_t i = 0; i < ids->count && !skip; i++) {
        skip = memcmp(ids->bytes[i], id.data, WP_UUID_SIZE) == 0;
    }
    if (!skip) {
        memcpy(ids->bytes[ids->count], id.data, WP_UUID_SIZE);
        ids->list[ids->count] = wp_lend_bytes(ids->bytes[ids->count], WP_UUID_SIZE);
        ids->count++;
    }
}

/* The first id is the one under which recipients store the message. `person` may be NULL. */
static void ids_find(struct wp_core *core, int64_t key, const Wp__HomeMessage *message,
    const Wp__HomePerson *person, struct ids *ret_ids)
{
    ret_ids->count = 0;
    id_add(ret_ids, wp_binary_slice(message->letter_id));
    id_add(ret_ids, wp_binary_slice(message->wire_id));
    id_add(ret_ids, wp_binary_slice(message->id));
    struct resends resends = resends_begin(key);
    while (person && person->recall_resent && resends_next(core, &resends)) {
        if (strcmp(resends.person, person->person) == 0) {
            id_add(ret_ids, wp_slice(resends.id, WP_UUID_SIZE));
        }
    }
}

/* Letter.outline. It borrows from `message`. */
static Wp__Letter outline_make(const Wp__HomeMessage *message, ProtobufCBinaryData id)
{
    Wp__Letter outline = WP__LETTER__INIT;
    struct wp_address to = wp_message_address(message);
    outline.id = id;
    outline.lane = message->lane;
    outline.written_ms = message->time_ms;
    outline.time_corrected = message->time_corrected;
    outline.floor_us = message->floor_us;
    outline.thread = message->thread;
    outline.to_team = to.kind == WP_ADDRESS_TEAM;
    outline.to = wp_lend_text(outline.to_team ? to.name : wp_address_of_chat(message->chat));
    return outline;
}

/* Whether it is a page that somebody has opened, and now has to confirm as withdrawn. */
static bool needs_confirming(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    struct wp_row row;
    if (!wp_message_is_page(message) || wp_store_get(core->store, WP_TABLE_MESSAGES, key, &row) != WP_OK) {
        return false;
    }
    bool is_read = row.state == WP__HOME_STATE__HOME_READ;
    for (size_t i = 0; i < message->n_people && !is_read; i++) {
        is_read = message->people[i]->state == WP__HOME_STATE__HOME_READ;
    }
    return is_read;
}

/* Whether the reader of this forward may be on the way to its patient. */
static bool may_be_on_the_way(struct wp_core *core, const Wp__HomeMessage *forward, const char *reader)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_page_status_buffer buffer;
    if (wp_message_get(core, forward->page_key, &row, &page) != WP_OK) {
        return false;
    }
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    const struct wp_page_part *part = wp_part_find(status, reader);
    return part && wp_page_has_level_7(status) && part->side == WP_SIDE_ANSWERER &&
           (status->lane == WP__LANE__STAT || (status->lane == WP__LANE__URGENT && part->has_taken));
}

/* Queues a recall for one person or, with NULL, for the message's team. Returns false if the queue is full.
 */
static bool letter_queue(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, Wp__HomePerson *person)
{
    struct wp_address to = wp_message_address(message);
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    struct ids ids;
    char id[WP_UUID_TEXT_SIZE];
    char text[WP_UUID_TEXT_SIZE + 32] = "(This message was recalled.)";
    ids_find(core, key, message, person, &ids);
    if (message->sealing == WP__SEALING__PLAIN) { /* An integration sees only the text. */
        wp_uuid_format(ids.bytes[0], id);
        (void)snprintf(text, sizeof text, "(Message %s was recalled.)", id);
    }
    outgoing.to = wp_lend_text(person ? person->person : to.name);
    outgoing.to_team = !person;
    outgoing.lane = message->lane == WP__LANE__ROUTINE ? WP__LANE__ROUTINE : WP__LANE__URGENT;
    outgoing.recalls = key;
    letter.kind = WP__LETTER__KIND__RECALL;
    letter.recall = true;
    letter.text = wp_binary(wp_text_slice(text));
    letter.written_ms = message->time_ms;
    letter.time_corrected = message->time_corrected;
    letter.id = ids.list[0];
    letter.read = ids.list;
    letter.n_read = ids.count;
    Wp__Thread thread = WP__THREAD__INIT;
    if (person && wp_message_introduces(message, person->person)) {
        thread.page = message->thread->page;
        letter.thread = &thread;
    }
    Wp__Letter outline = outline_make(message, letter.id);
    bool is_for_history =
        core->policy.history_hours > 0 && (message->page_key != 0 || wp_message_is_page(message));
    if (!letter.thread && (is_for_history || wp_forward_is_void(message, NULL))) {
        letter.outline = &outline;
    }
    Wp__Answer taken = WP__ANSWER__INIT;
    bool may_be_order = message->page_key != 0 && !letter.thread;
    bool is_taken = wp_home_work_get(core, NULL, message).was_taken;
    if (letter.thread && may_be_on_the_way(core, message, person->person)) {
        outgoing.lane = WP__LANE__URGENT;
        is_taken = true;
    }
    /* Somebody may be on the way, so it wakes the phone. */
    if (is_taken || may_be_order || needs_confirming(core, key, message)) {
        letter.answer = &taken;
    }
    /* A cover already has a notice, and needs no marker. */
    if (person && wp_names_have(wp_stat_of(message)->covers, wp_stat_of(message)->n_covers, person->person)) {
        letter.without = &person->person;
        letter.n_without = 1;
    } else if (to.kind == WP_ADDRESS_TEAM) {
        letter.to = wp_lend_text(to.name);
        letter.to_team = true;
    }
    return wp_outbox_add(core, &outgoing, &letter) == WP_OK;
}

/* Ends the message's traces, so that a STAT stops even if no letter can be encrypted. */
static void traces_end(
    struct wp_core *core, enum wp_stat_end end, int64_t key, const Wp__HomeMessage *message)
{
    struct wp_address to = wp_message_address(message);
    char address[WP_ADDRESS_SIZE];
    if (to.kind == WP_ADDRESS_NONE) {
        return; /* It is no page. */
    }
    wp_address_format(to.kind, to.name, address);
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    ask.address = address;
    ask.lane = message->lane;
    ask.id = message->wire_id.len > 0 ? message->wire_id : message->id;
    wp_stat_end_queue(core, end, key, &ask);
    if (message->lane != WP__LANE__STAT) {
        return;
    }
    if (message->letter_id.len > 0) {
        ask.id = message->letter_id;
        wp_stat_end_queue(core, end, key, &ask);
    }
    for (struct resends resends = resends_begin(key); resends_next(core, &resends);) {
        ask.address = wp_lend_text(resends.person);
        ask.id = wp_lend_bytes(resends.id, WP_UUID_SIZE);
        if (wp_uuid7_time_ms(resends.id) != 0) {
            wp_stat_end_queue(core, end, key, &ask);
        }
    }
}

/* A recall must reach whoever is a member now. */
static void team_expire(struct wp_core *core, const char *chat)
{
    Wp__HomeContact *team;
    if (wp_contact_load(core, chat, &team) == WP_OK) {
        team->stale = true;
        wp_contact_save(core, team);
    }
}

/* Adds those who have, or may have, a copy of their own. They get a recall of their own. */
static void people_complete(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    size_t room = 0;
    Wp__HomePerson *person;
    for (struct resends resends = resends_begin(key); resends_next(core, &resends);) {
        if ((person = wp_message_person(core, message, resends.person, &room))) {
            person->recall_resent = person->again = true;
        }
    }
    for (size_t i = 0; message->stat && i < message->stat->n_covers; i++) {
        const char *cover = message->stat->covers[i];
        if (wp_address_valid(cover) && wp_recall_concerns(message, cover) &&
            (person = wp_message_person(core, message, cover, &room))) {
            person->recall_resent = person->again = true;
        }
    }
    /* Other devices pass messages on to a page's takers and a forward's readers, and may be off or erased. */
    struct wp_thread thread;
    wp_thread_load(core, key, message, &thread);
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, thread.page, &buffer);
    uint32_t index = wp_text_index(status, wp_text_tag(wp_message_reference(message).id.data));
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        const char *reader = part->name;
        bool had_left = index < status->text_count && part->state == WP_PART_RELIEVED && !part->has_taken &&
                        part->ended_at < status->texts[index].number;
        if (wp_part_is_named(status, part) && !had_left &&
            (part->has_taken || part->state == WP_PART_DONE || part->due_ms != 0) &&
            strcmp(reader, core->identity.user) != 0 && !wp_message_had(message, reader) &&
            (person = wp_message_person(core, message, reader, &room))) {
            person->recall_resent = person->again = true;
        }
    }
}

/* Tells the watching programs of the replies whose quotation is now gone. */
static void quotations_update(struct wp_core *core, int64_t key, Wp__HomeMessage *recalled)
{
    struct wp_thread thread;
    wp_thread_load(core, key, recalled, &thread);
    for (size_t i = 0; i < thread.count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (thread.keys[i] > key && wp_message_get(core, thread.keys[i], &row, &reply) == WP_OK &&
            !reply->recall && wp_message_quote(reply) &&
            strcmp(wp_message_quote(reply)->sender, recalled->from) == 0) {
            wp_message_change(core, &row, reply, wp_slice(NULL, 0));
        }
        wp_scope_end(core, outer);
    }
}

static void advance(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    if (wp_message_owes_recalls(message)) {
        wp_copies_recall(core, message);
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    }
    if (wp_forward_is_void(message, NULL)) {
        wp_forward_undo(core, key, message);
    }
    if (message->recall) {
        quotations_update(core, key, message);
    }
    if (!wp_recall_is_here(message)) {
        return;
    }
    bool team = wp_message_address(message).kind == WP_ADDRESS_TEAM;
    people_complete(core, key, message);
    if (!message->recall->posted && (!team || letter_queue(core, key, message, NULL))) {
        message->recall->posted = true;
        traces_end(core, WP_STAT_RECALL, key, message);
        if (team) {
            team_expire(core, message->chat);
        }
    }
    for (size_t i = 0; i < message->n_people && !core->failed; i++) {
        Wp__HomePerson *person = message->people[i];
        if (!person->recall_alone && (person->again || !team)) {
            person->recall_alone = letter_queue(core, key, message, person);
        }
    }
    wp_recall_judge(core, &row, message);
    wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

void wp_recall_turn(struct wp_core *core)
{
    struct wp_buffer *due = &core->recalls_due;
    for (size_t at = 0; at < due->size && !core->failed; at += sizeof(int64_t)) {
        int64_t key;
        memcpy(&key, due->data + at, sizeof key);
        wp_arena_reset(&core->arena);
        advance(core, key);
    }
    due->size = 0;
}

void wp_recall_close_repeat(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    if (message->stat && message->stat->close_ms && !message->stat->close_error && !message->recall) {
        traces_end(core, WP_STAT_CLOSE, key, message);
    }
}

void wp_recall_repeat(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    wp_recall_close_repeat(core, row->key, message);
    wp_copies_recall_repeat(core, message);
    if (wp_recall_is_here(message)) {
        message->recall->posted = false;
        for (size_t i = 0; i < message->n_people; i++) {
            message->people[i]->recall_alone = false;
        }
        wp_message_recall_note(core, row, message);
    }
}

/* Those who joined the team after the message get no marker. */
static void newcomers_name(
    struct wp_core *core, const Wp__HomeMessage *message, const Wp__HomeContact *team, Wp__Letter *letter)
{
    letter->without = (char **)wp_arena_alloc(&core->arena, WITHOUT_MAX * sizeof *letter->without);
    for (size_t i = 0; letter->without && i < team->n_members && letter->n_without < WITHOUT_MAX; i++) {
        if (!wp_message_had(message, team->members[i])) {
            letter->without[letter->n_without++] = team->members[i];
        }
    }
}

void wp_recall_for_team(struct wp_core *core, int64_t key, const Wp__HomeContact *team, Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    bool changed = team && !message->people_known;
    if (changed) { /* Another device wrote it. */
        message->people_known = wp_message_people(core, message, team) == WP_OK;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        Wp__HomePerson *person = message->people[i];
        if (!person->again && (!team || !wp_contact_has_member(team, person->person))) {
            person->again = true;
            changed = true;
        }
    }
    if (team) {
        newcomers_name(core, message, team, letter);
    }
    if (changed) {
        wp_message_recall_note(core, &row, message);
    }
}

/* Erases a message of this user's, and takes its copies out of the queue. */
static void own_erase(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, uint64_t time_ms)
{
    struct wp_address to = wp_message_address(message);
    size_t room = 0;
    WP_ASSERT(message->mine);
    if (to.kind == WP_ADDRESS_USER) {
        wp_message_person(core, message, to.name, &room);
    }
    if (row->state == WP__HOME_STATE__HOME_WAITING) {
        row->state = WP__HOME_STATE__HOME_REFUSED;
        message->error = WP_E_RECALLED;
        message->reason = wp_text_copy(core, wp_error_text(WP_E_RECALLED));
    }
    wp_outbox_cancel(core, row->key);
    wp_stat_recalled(core, row->key, message, time_ms);
    if (wp_message_erase(core, row, message, time_ms) == WP_OK) {
        wp_act_recall_queue(core, row->key, message);
        wp_refused_text_end(core, message);
    }
}

/* It follows the COPY in the same queue. */
static void own_devices_tell(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    char *people[WP_PEOPLE_SHOWN];
    struct ids ids;
    ids_find(core, key, message, NULL, &ids);
    outgoing.to = wp_lend_text(core->identity.user);
    letter.kind = WP__LETTER__KIND__RECALL;
    letter.to = message->chat;
    letter.written_ms = message->time_ms;
    letter.id = message->wire_id.len > 0 ? message->wire_id : message->id;
    letter.read = ids.list;
    letter.n_read = ids.count;
    letter.planned = people;
    for (size_t i = 0; message->people_known && message->n_people <= WP_PEOPLE_SHOWN && i < message->n_people;
        i++) {
        people[letter.n_planned++] = message->people[i]->person;
    }
    (void)wp_outbox_add(core, &outgoing, &letter);
}

/* The letter to the message's own address never left, although a copy for an outsider may have. */
static void unsent_note(Wp__HomeMessage *message)
{
    message->recall->posted = message->people_known = true;
    for (size_t i = 0; i < message->n_people; i++) {
        if (!message->people[i]->outsider) {
            message->people[i]->recall = OUTCOME(UNDELIVERED);
        }
    }
}

[[nodiscard]] static int recall_begin(
    struct wp_core *core, struct wp_request *request, struct wp_row *row, Wp__HomeMessage *message)
{
    struct resends resends = resends_begin(row->key);
    bool unsent = wp_outbox_unsent(core, row->key) || wp_act_text_is_unsent(core, row->key, message);
    bool cancels = unsent && !resends_next(core, &resends);
    if (!cancels && core->outgoing_count + QUEUE_ROOM > WP_OUTBOX_MAX) {
        return WP_REFUSE(
            request, WP_E_FULL, "too many messages are queued; try again after this device reconnects");
    }
    own_erase(core, row, message, core->now_ms);
    if (core->failed) {
        return core->failed;
    }
    message->recall->here = true;
    message->recall->cancelled = cancels;
    if (unsent) {
        unsent_note(message);
    }
    if (!cancels) {
        own_devices_tell(core, row->key, message);
    }
    return wp_message_change(core, row, message, wp_slice(NULL, 0));
}

[[nodiscard]] static int requested_get(
    struct wp_core *core, const json_t *request, struct wp_row *row, Wp__HomeMessage **ret_message)
{
    const json_t *text = json_object_get(request, "id");
    uint8_t id[WP_UUID_SIZE];
    char alias[WP_NAME_SIZE_MAX + 1];
    if (!text) {
        return wp_message_get(core, wp_json_number(request, "key"), row, ret_message);
    }
    if (wp_uuid_parse(wp_slice(json_string_value(text), json_string_length(text)), id) != WP_OK) {
        return WP_E_INVALID;
    }
    return wp_message_find(core, core->identity.user, wp_slice(id, sizeof id), row, ret_message, alias);
}

/* The message of this user's that the request names, or the request's refusal. */
[[nodiscard]] static int own_get(
    struct wp_core *core, struct wp_request *request, struct wp_row *row, Wp__HomeMessage **ret_message)
{
    int error = requested_get(core, request->in, row, ret_message);
    if (error == WP_E_INVALID) {
        return WP_REFUSE(request, error, "invalid message ID: expected a UUID");
    }
    if (!error && !(*ret_message)->mine) {
        error = WP_E_NOT_FOUND;
    }
    if (error) {
        return WP_REFUSE(request, error,
            "this device has no such message of yours; only its sender can %s a message",
            wp_json_string(request->in, "do"));
    }
    return WP_OK;
}

int wp_recall_close(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    WP_TRY(wp_stat_closing_note(core, row, message));
    if (row->state != WP__HOME_STATE__HOME_WAITING) {
        traces_end(core, WP_STAT_CLOSE, row->key, message);
    }
    return core->failed;
}

int wp_recall_close_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    WP_TRY(own_get(core, request, &row, &message));
    if (wp_stat_can_close(&row, message)) {
        WP_TRY(wp_recall_close(core, &row, message));
    } else if (message->lane != WP__LANE__STAT && !(message->stat && message->stat->overdue)) {
        return WP_REFUSE(request, WP_E_INVALID, "only a STAT can be closed");
    }
    WP_TRY(wp_message_get(core, row.key, &row, &message));
    json_object_set_new(request->out, "message", wp_message_json(core, &row, message));
    return WP_OK;
}

/* Recalls what this user had written on a page before recalling it. If the queue was full, a repeated
 * request goes on from there. */
[[nodiscard]] static int replies_recall(
    struct wp_core *core, struct wp_request *request, int64_t key, Wp__HomeMessage *page, bool is_new)
{
    struct wp_thread thread;
    int error = WP_OK;
    wp_thread_load(core, key, page, &thread);
    for (size_t i = 0; i < thread.count && !error; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread.keys[i], &row, &reply) == WP_OK && reply->page_key == key &&
            reply->mine && !reply->recall &&
            (is_new || wp_message_written_ms(reply) < page->recall->time_ms)) {
            error = recall_begin(core, request, &row, reply);
        }
        wp_scope_end(core, outer);
    }
    return error;
}

[[nodiscard]] static int recall_check(
    struct wp_core *core, struct wp_request *request, const Wp__HomeMessage *text, bool was_refused)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_page_status_buffer buffer;
    if (wp_message_is_correction(text) && !was_refused) {
        return WP_REFUSE(
            request, WP_E_INVALID, "a correction cannot be recalled; correct the page again, or recall it");
    }
    if (wp_message_get(core, text->page_key, &row, &page) != WP_OK) {
        return WP_OK;
    }
    wp_home_status_get(core, page, &buffer);
    uint32_t index = wp_text_index(&buffer.status, wp_text_tag(wp_message_reference(text).id.data));
    if (index == buffer.status.text_count || wp_text_can_be_recalled(&buffer.status, index)) {
        return WP_OK;
    }
    return WP_REFUSE(
        request, WP_E_INVALID, "the page has been passed on, so this forward cannot be withdrawn");
}

int wp_recall_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    WP_TRY(own_get(core, request, &row, &message));
    bool is_new = !message->recall;
    if (is_new) {
        WP_TRY(recall_check(core, request, message, row.state == WP__HOME_STATE__HOME_REFUSED));
        WP_TRY(recall_begin(core, request, &row, message));
    }
    if (!wp_json_is(request->in, "do", "correct")) { /* A correction leaves the follow-ups standing. */
        WP_TRY(replies_recall(core, request, row.key, message, is_new));
    }
    wp_recall_turn(core);
    WP_TRY(wp_message_get(core, row.key, &row, &message));
    json_object_set_new(request->out, "message", wp_message_json(core, &row, message));
    return WP_OK;
}

int wp_recall_previewed_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    int error = wp_message_get(core, wp_json_number(request->in, "key"), &row, &message);
    if (error || (row.state != WP__HOME_STATE__HOME_NEW && !message->is_set_aside) || message->offered) {
        return error;
    }
    message->offered = true;
    return wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
}

/* Another of this user's devices has recalled the message. */
static void own_recall_handle(
    struct wp_core *core, const Wp__Letter *letter, struct wp_row *row, Wp__HomeMessage *message)
{
    size_t room = 0;
    own_erase(core, row, message, core->now_ms);
    for (size_t i = 0; i < letter->n_planned && i < WP_PEOPLE_SHOWN; i++) {
        if (wp_address_valid(letter->planned[i])) {
            wp_message_person(core, message, letter->planned[i], &room);
        }
    }
    people_complete(core, row->key, message);
    if (!core->failed) {
        message->people_known = message->people_known || letter->n_planned > 0;
        message->recall->here = strcmp(message->from_device, core->identity.device) == 0;
        wp_message_change(core, row, message, wp_slice(NULL, 0));
    }
}

/* Returns what this device reports for it. */
static Wp__RecallOutcome stored_recall_apply(
    struct wp_core *core, const Wp__Letter *letter, struct wp_row *row, Wp__HomeMessage *message)
{
    if (!message->recall && message->mine) {
        own_recall_handle(core, letter, row, message);
    } else if (!message->recall || message->passed_by[0]) {
        message->passed_by = wp_lend_text(""); /* No later copy replaces the marker. */
        wp_stat_opened_note(core, row, message);
        wp_stat_recalled(core, row->key, message, core->now_ms);
        bool may_be_acted_on = message->page_key != 0 && wp_row_was_opened(row, message) && !message->recall;
        wp_message_erase(core, row, message, core->now_ms);
        if (may_be_acted_on) { /* It may have been an order, so its marker must be seen too. */
            row->state = WP__HOME_STATE__HOME_NEW;
        }
        wp_message_change(core, row, message, wp_slice(NULL, 0));
    }
    return message->recall ? message->recall->outcome : OUTCOME(UNCONFIRMED);
}

static void marker_add(
    struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *marker, Wp__RecallOutcome outcome)
{
    Wp__HomeRecall recall = WP__HOME_RECALL__INIT;
    struct wp_row row;
    Wp__HomeMessage *stored;
    int64_t key;
    recall.time_ms = core->now_ms;
    recall.outcome = outcome;
    marker->id = letter->id;
    marker->recall = &recall;
    marker->unrecorded = false;
    marker->lane = WP__LANE__ROUTINE;
    marker->received_ms = 0;
    marker->time_ms =
        letter->written_ms && letter->written_ms < marker->time_ms ? letter->written_ms : marker->time_ms;
    Wp__HomeState state = marker->mine ? WP__HOME_STATE__HOME_SENT : WP__HOME_STATE__HOME_SEEN;
    /* A forward's marker joins its thread, because its reader may have written there meanwhile. */
    const Wp__Thread *said = letter->outline ? letter->outline->thread : NULL;
    bool is_forward = !marker->mine && said && said->n_newcomers > 0;
    int64_t page = is_forward ? wp_thread_file(core, said, false, marker) : 0;
    int error = wp_message_add(core, marker, state, wp_slice("", 0), &key);
    if (!error && is_forward) {
        wp_thread_add(core, page, key, marker);
    } else if (!error && marker->mine && wp_message_get(core, key, &row, &stored) == WP_OK) {
        own_recall_handle(core, letter, &row, stored);
    }
    marker->recall = NULL;
}

void wp_recall_take(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *marker)
{
    const ProtobufCBinaryData own_id = marker->id;
    Wp__RecallOutcome outcome = OUTCOME(UNCONFIRMED);
    bool has_copies = false;
    bool known = false; /* If it came and is not stored, it was deleted and may have been read. */
    if (letter->id.len != WP_UUID_SIZE || letter->n_read == 0 || letter->n_read > WP_RECALLS_MAX) {
        return;
    }
    for (size_t i = 0; i < letter->n_read; i++) {
        struct wp_slice id = wp_binary_slice(letter->read[i]);
        struct wp_row row;
        Wp__HomeMessage *message;
        char alias[WP_NAME_SIZE_MAX + 1];
        if (id.size != WP_UUID_SIZE) {
            return;
        }
        known = known || wp_order_arrival(core, marker->from, id) != WP_ARRIVAL_NONE;
        int error = wp_message_find(core, marker->from, id, &row, &message, alias);
        if (!error && strcmp(alias, WP_CARRIER_ALIAS) == 0) {
            wp_passed_recall(core, letter, marker->from, &row, message);
            return;
        }
        if (!error) {
            has_copies = has_copies || wp_message_has_copies(message);
            Wp__RecallOutcome stored = stored_recall_apply(core, letter, &row, message);
            outcome = stored > outcome ? stored : outcome;
            known = true;
        }
        if (!WP_BUG_IS(RECALL_LEAVES_GAP)) {
            wp_order_arrived(core, marker->from, id, WP__SEALING__DEVICE);
        }
    }
    if (!known && wp_order_remembers(core, wp_binary_slice(letter->id))) {
        outcome = OUTCOME(UNDELIVERED);
    }
    if (!known && wp_order_expects(core, letter)) {
        marker_add(core, letter, marker, outcome);
    }
    const struct wp_forward_recall passed = wp_passed_recall_forward(core, letter, marker->from);
    if (passed.outcome > outcome && outcome != OUTCOME(UNCONFIRMED)) {
        outcome = passed.outcome;
    }
    if (!marker->mine && outcome != OUTCOME(UNCONFIRMED)) {
        wp_recall_reply_send(core, marker->from, own_id, outcome, has_copies || passed.has_copies);
    }
}
