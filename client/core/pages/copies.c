/* Invariants:
 *   1. Unless it is linked, what was written to a team leaves it only if the page's sender wrote or got it.
 *   2. A reply for a role that names no thread goes only to somebody to whom a person forwards the page.
 *   3. An unproven copy (proof.h) goes further only with a message that the user has written. */
#include "client/core/pages/copies.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/original.h"
#include "client/core/history/photos.h"
#include "client/core/history/reports.h"
#include "client/core/history/sequence.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/outbox.h"
#include "client/core/status/proof.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

static size_t copies_count(const Wp__HomeMessage *message, const char *person)
{
    size_t count = 0;
    for (size_t i = 0; i < message->n_copies; i++) {
        count += !message->copies[i]->recalled && strcmp(message->copies[i]->person, person) == 0;
    }
    return count;
}

static bool can_pass(const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool is_readable = row->state != WP__HOME_STATE__HOME_UNREADABLE &&
                       row->state != WP__HOME_STATE__HOME_UNREADABLE_SEEN && !message->lost;
    return is_readable && !row->is_damaged && !message->recall &&
           !(message->stat && message->stat->withdrawn);
}

void wp_copy_record(struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeCopy *copy)
{
    if (message->n_copies == WP_COPIES_MAX) {
        message->copies++;
        message->n_copies--;
        message->exposed = true;
    }
    size_t size = sizeof(Wp__HomeCopy *);
    Wp__HomeCopy **copies =
        (Wp__HomeCopy **)wp_arena_copy(core, (void *)message->copies, message->n_copies * size, size);
    Wp__HomeCopy *kept = wp_arena_copy(core, copy, sizeof *copy, 0);
    if (copies && kept) {
        copies[message->n_copies++] = kept;
        message->copies = copies;
    }
}

static void copy_queue(
    struct wp_core *core, const struct wp_copy_order *order, struct wp_row *row, Wp__HomeMessage *message)
{
    if (!can_pass(row, message) || strcmp(message->from, order->person) == 0) {
        return;
    }
    if (order->before == 0 && wp_copy_is_unproven(message)) {
        return; /* No message of this user's asks for it, so the user has not vouched for it. */
    }
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__HomeCopy copy = WP__HOME_COPY__INIT;
    uint8_t id[WP_UUID_SIZE];
    wp_id_make(core, id);
    copy.id = outgoing.id = letter.id = wp_lend_bytes(id, sizeof id);
    copy.person = outgoing.to = wp_lend_text(order->person);
    copy.reply = order->reply;
    outgoing.lane = order->lane;
    outgoing.alone = true;
    outgoing.passes = row->key;
    letter.written_ms = wp_message_written_ms(message);
    letter.time_corrected = true;
    if (wp_outbox_add(core, &outgoing, &letter) != WP_OK) {
        return;
    }
    wp_copy_record(core, message, &copy);
    wp_message_change(core, row, message, wp_slice(NULL, 0));
}

/* Others in a team may have written only for its members. */
static bool may_leave_team(struct wp_core *core, const Wp__HomeMessage *page, const Wp__HomeMessage *message)
{
    Wp__HomeContact *team;
    if (message->link || message->linked) {
        return true;
    }
    if (page->mine && wp_contact_load(core, message->chat, &team) == WP_OK &&
        !wp_contact_has_member(team, core->identity.user)) {
        return true; /* This user has only what was written for outsiders. */
    }
    return strcmp(message->from, page->from) == 0 || (message->mine && wp_message_had(message, page->from));
}

bool wp_copy_is_enclosable(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_row *row,
    const Wp__HomeMessage *message)
{
    bool is_teams = message->page_key != 0 && wp_message_address(message).kind == WP_ADDRESS_TEAM;
    /* A reply that a system cannot read is refused, but is still for its page's people. */
    bool has_failed = row->state == WP__HOME_STATE__HOME_REFUSED && !wp_reply_is_to_system(message);
    return can_pass(row, message) && (message->page_key == 0 || !has_failed) &&
           (!is_teams || may_leave_team(core, page, message));
}

/* A message keeps listing those whom it failed to reach, such as a member who had just left the team. */
static bool was_sent_to(const Wp__HomeMessage *message, const char *person)
{
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *entry = message->people[i];
        if (strcmp(entry->person, person) == 0) {
            return entry->state != WP__HOME_STATE__HOME_REFUSED &&
                   entry->state != WP__HOME_STATE__HOME_EXPIRED;
        }
    }
    return wp_message_had(message, person);
}

bool wp_copies_was_given(const Wp__HomeMessage *message, const char *person)
{
    const Wp__Thread *thread = message->thread;
    return wp_names_have(thread->people, thread->n_people, person) ||
           (message->mine && was_sent_to(message, person)) || strcmp(message->passed_by, person) == 0 ||
           copies_count(message, person) > 0;
}

static bool is_needed(struct wp_core *core, const struct wp_copy_order *order, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message)
{
    const Wp__Thread *thread = message->thread;
    if (message != page && (!thread || !thread->page)) {
        return order->reply != 0;
    }
    if (message != page && wp_message_address(message).kind == WP_ADDRESS_TEAM &&
        !may_leave_team(core, page, message)) {
        return false;
    }
    return !order->lacks || order->lacks(core, order, page, message);
}

/* The gateway could not encrypt a page's later reports for somebody to whom the page is forwarded afterwards.
 */
static void later_reports_queue(
    struct wp_core *core, struct wp_copy_order order, const struct wp_thread *thread)
{
    struct wp_later_reports reports;
    wp_later_reports_load(core, thread->key, thread->page, &reports);
    for (size_t i = 0; i < reports.count; i++) {
        struct wp_row row;
        Wp__HomeMessage *report;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, reports.keys[i], &row, &report) == WP_OK) {
            copy_queue(core, &order, &row, report);
        }
        wp_scope_end(core, outer);
    }
}

void wp_copies_queue(struct wp_core *core, const struct wp_copy_order *order, const struct wp_thread *thread)
{
    int64_t keys[WP_THREAD_MESSAGES_MAX];
    memcpy(keys, thread->keys, sizeof keys);
    wp_sequence_sort(core, keys, thread->count);
    for (size_t i = 0; i <= thread->count; i++) {
        int64_t key = i == 0 ? thread->key : keys[i - 1];
        struct wp_row row;
        Wp__HomeMessage *message;
        const struct wp_arena outer = wp_scope_begin(core);
        if ((order->before == 0 || key < order->before) &&
            wp_message_get(core, key, &row, &message) == WP_OK &&
            is_needed(core, order, i == 0 ? message : thread->page, message)) {
            copy_queue(core, order, &row, message);
        }
        wp_scope_end(core, outer);
    }
}

void wp_copies_for_resend(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *reply, const char *person, Wp__Lane lane)
{
    struct wp_thread thread;
    struct wp_copy_order order = {.person = person, .lane = lane, .before = key};
    Wp__HomeMessage loaded = *reply;
    if (wp_message_introduces(reply, person)) {
        order.reply = key;
    }
    wp_thread_load(core, order.before, &loaded, &thread);
    if (thread.key == order.before) {
        return;
    }
    if (order.reply != 0) { /* They go first, so that the page never stands without them. */
        later_reports_queue(core, order, &thread);
    }
    wp_copies_queue(core, &order, &thread);
}

static bool is_correction(
    struct wp_core *, const struct wp_copy_order *, const Wp__HomeMessage *, const Wp__HomeMessage *message)
{
    return wp_message_is_correction(message);
}

void wp_copies_for_corrections(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, const char *person, Wp__Lane lane)
{
    const struct wp_copy_order order = {
        .person = person, .lane = MIN(lane, WP__LANE__URGENT), .lacks = is_correction};
    struct wp_thread thread;
    wp_thread_load(core, key, page, &thread);
    wp_copies_queue(core, &order, &thread);
}

/* The cluster tells a device the time, and so could turn it back. It cannot undo later messages. */
bool wp_copies_is_recent(struct wp_core *core, const Wp__HomeMessage *message)
{
    struct wp_scan scan = {.table = WP_TABLE_SEEN, .down = true};
    struct wp_row newest;
    uint64_t since_ms = message->mine ? message->time_ms : message->received_ms;
    if (wp_store_next(core->store, &scan, &newest) == WP_OK && newest.time_ms > since_ms + WP_SHIFT_MS) {
        return false;
    }
    return wp_time_distance_ms(core->now_ms, since_ms) <= WP_SHIFT_MS;
}

bool wp_copies_stat_is_open(struct wp_core *core, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = page->stat;
    if (page->lane != WP__LANE__STAT || !wp_page_can_travel(page) || !wp_copies_is_recent(core, page)) {
        return false;
    }
    if (!stat) {
        return page->mine;
    }
    bool is_answered = stat->n_takers > 0 || (stat->answer && !stat->answer->notice_only);
    return !is_answered && !stat->closed && !stat->close_ms && !stat->forwarded;
}

bool wp_copy_stands(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, outgoing->passes, &row, &message) != WP_OK || !can_pass(&row, message)) {
        return false;
    }
    for (size_t i = 0; i < message->n_copies; i++) {
        if (wp_slice_equal(wp_binary_slice(message->copies[i]->id), wp_binary_slice(letter->id))) {
            return !message->copies[i]->recalled;
        }
    }
    return true;
}

/* To whom the message was written, as far as this device knows. */
static char *address_of(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (message->addressed[0]) {
        return message->addressed;
    }
    if (message->mine || wp_address_parse_chat(message->chat).kind == WP_ADDRESS_TEAM) {
        return wp_lend_text(wp_address_of_chat(message->chat));
    }
    return wp_lend_text(core->identity.user);
}

/* A page that was queued for long has got another ID since this user's reply named it. */
static void page_id_update(struct wp_core *core, const Wp__HomeMessage *reply, Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (reply->mine && letter->thread && letter->thread->page &&
        wp_reference_find(core, letter->thread->page, &row, &page) == WP_OK && page->mine) {
        letter->thread->page->id = wp_message_reference(page).id;
    }
}

/* Makes the letter of a message that has no original. This user's own is signed now. */
[[nodiscard]] static int letter_remake(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, Wp__Passed *passed)
{
    Wp__HomeOutgoing source;
    Wp__Letter letter;
    WP_TRY(wp_message_letter(core, row, message, &source, &letter));
    page_id_update(core, message, &letter);
    WP_TRY(wp_photo_fill(core, &source, &letter));
    letter.lane = message->lane;
    letter.reply = NULL;
    wp_report_write(message, &letter);
    if (message->written_ms) {
        letter.written_ms = message->written_ms;
    }
    passed->address = address_of(core, message);
    passed->id = wp_message_reference(message).id;
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error;
    if (message->mine) {
        struct wp_signature_cache cache = {0};
        passed->sender_device = wp_lend_text(core->identity.device);
        passed->chain = wp_own_chain(core);
        const struct wp_letter_bound bound =
            wp_letter_bound_to(passed->sender, passed->sender_device, passed->address, passed->id.data);
        error = wp_letter_sign(&core->keys->sign, &bound, &letter, &cache, &packed);
    } else {
        passed->automated =
            message->sealing != WP__SEALING__DEVICE && !wp_message_claims_person(core, message);
        error = wp_pack(&letter.base, &packed);
    }
    if (!error) {
        passed->letter = wp_lend_bytes(wp_arena_copy(core, packed.data, packed.size, 0), packed.size);
        explicit_bzero(packed.data, packed.size);
    }
    wp_buffer_free(&packed);
    return wp_core_fail(core, error);
}

int wp_copy_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    static const Wp__Passed empty = WP__PASSED__INIT;
    struct wp_row row;
    Wp__HomeMessage *message;
    WP_TRY(wp_core_fail(core, wp_message_get(core, outgoing->passes, &row, &message)));
    Wp__Passed *passed = letter->passed = wp_arena_copy(core, &empty, sizeof empty, 0);
    if (!passed) {
        return core->failed;
    }
    letter->text = wp_binary(wp_text_slice("(A forwarded message cannot be displayed here.)"));
    passed->sender = message->from;
    passed->sender_device = message->from_device;
    if (!message->original || message->original->letter.len == 0) {
        WP_TRY(letter_remake(core, &row, message, passed));
        return core->failed;
    }
    struct wp_slice packed;
    WP_TRY(wp_core_fail(core, wp_original_letter(core, row.key, message, &packed)));
    passed->letter = wp_binary(packed);
    passed->address = message->original->address;
    passed->id = message->original->id;
    if (message->original->chain.len > 0) {
        passed->chain = wp_decoded(core, &wp__chain__descriptor, wp_binary_slice(message->original->chain));
    } else {
        passed->chain = wp_contact_chain(core, message->from, message->from_device);
    }
    return core->failed;
}

/* The recall names the letter that carried the copy. */
static void copy_recall(
    struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeCopy *copy, const Wp__HomeNotice *withdrawn)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    outgoing.to = copy->person;
    letter.kind = WP__LETTER__KIND__RECALL;
    letter.recall = true;
    letter.text = wp_binary(wp_text_slice("(A forwarded message was withdrawn.)"));
    letter.id = copy->id;
    letter.read = &copy->id;
    letter.without = &copy->person; /* If the copy never came, no marker stands for it. */
    letter.n_read = letter.n_without = 1;
    Wp__Thread thread = WP__THREAD__INIT;
    if (!withdrawn && !message->recall) { /* Only a forward has ended, and another may stand. */
        letter.thread = &thread;
    }
    if (withdrawn) {
        letter.answer = &answer;
        if (withdrawn->kind == WP__HOME_NOTICE__KIND__CANCELLED) {
            answer.kind = WP__ANSWER__KIND__CANCELLED;
        } else if (withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED) {
            answer.kind = WP__ANSWER__KIND__REPLACED;
        }
    }
    if (withdrawn && copy->reply != 0) { /* They were asked to deal with it, and may be on the way. */
        outgoing.lane = WP__LANE__URGENT;
    }
    /* This user's other devices hear of it as this one did. */
    bool is_own = strcmp(copy->person, core->identity.user) == 0;
    bool is_told = withdrawn && copy->is_enclosed;
    copy->recalled = is_own || is_told || wp_outbox_add(core, &outgoing, &letter) == WP_OK;
}

void wp_copies_recall(struct wp_core *core, Wp__HomeMessage *message)
{
    const Wp__HomeNotice *withdrawn = message->stat ? message->stat->withdrawn : NULL;
    for (size_t i = 0; i < message->n_copies; i++) {
        if (!message->copies[i]->recalled) {
            copy_recall(core, message, message->copies[i], withdrawn);
        }
    }
}

void wp_copies_recall_repeat(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeNotice *withdrawn = message->stat ? message->stat->withdrawn : NULL;
    for (size_t i = 0; i < message->n_copies; i++) {
        Wp__HomeCopy copy = *message->copies[i];
        if (copy.recalled) {
            copy_recall(core, message, &copy, withdrawn);
        }
    }
}

static void forward_recall(struct wp_core *core, int64_t reply_key, const Wp__HomeMessage *reply, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    bool changed = false;
    const struct wp_arena outer = wp_scope_begin(core);
    size_t count = wp_message_get(core, key, &row, &message) == WP_OK ? message->n_copies : 0;
    for (size_t i = 0; i < count; i++) {
        Wp__HomeCopy *copy = message->copies[i];
        if (copy->reply == reply_key && !copy->recalled && wp_forward_is_void(reply, copy->person)) {
            copy_recall(core, message, copy, NULL);
            changed = true;
        }
    }
    if (changed) {
        wp_message_change(core, &row, message, wp_slice(NULL, 0));
    }
    wp_scope_end(core, outer);
}

void wp_copies_recall_forward(
    struct wp_core *core, const struct wp_thread *thread, int64_t key, const Wp__HomeMessage *reply)
{
    struct wp_later_reports reports;
    wp_later_reports_load(core, thread->key, thread->page, &reports);
    for (size_t i = 0; i < reports.count; i++) {
        forward_recall(core, key, reply, reports.keys[i]);
    }
    forward_recall(core, key, reply, thread->key);
    for (size_t i = 0; i < thread->count && thread->keys[i] < key; i++) {
        forward_recall(core, key, reply, thread->keys[i]);
    }
}
