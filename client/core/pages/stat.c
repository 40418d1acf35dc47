/* What is known about a STAT is stored in its message (HomeStat). The table STATS holds references to
 * messages: the lists, one group for each id that a notice may name, and those of thread.c. A reference can
 * outlive its message. */
#include "client/core/pages/stat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/channel.h"
#include "client/core/pages/home.h"
#include "client/core/pages/relief.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "client/core/status/correction_status.h"
#include "client/core/status/home_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/refusal.h"
#include "client/core/status/ring_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define IDS_MAX 8U
#define COVERS_MAX 16U
#define EARLY_STATEMENTS_MAX 64U /* About one id. */
#define RPCS_MAX 8U
#define READS_MAX 2U /* They must leave room for the RPCs that sending needs. */
#define LISTED_MAX 10U
#define OPEN_LISTED_MAX 100U

/* Stored as groups. In UNACKNOWLEDGED, a row's state counts reminders and its time is the last alert's. */
enum list {
    UNACKNOWLEDGED = WP_LIST_UNACKNOWLEDGED,
    OVERDUE = 2,
    UNSENT = 3,
    UNSENT_DECLINES = 4,
    UNSENT_RECALLS = 5,
    UNSENT_CLOSES = 6,
    DELAYED = 7,
    TAKEN = WP_LIST_TAKEN,
    AWAITING = WP_LIST_AWAITING,
    UNANSWERED = 11, /* This user's pages to a role, below STAT. */
    ROLE_PAGES = 12, /* Those that this user has got. */
    CALLING = 13,    /* This user's STAT messages about which a telephone is being called. */
    UNSENT_UNOPENED = 14,
    UNSENT_READS = WP_LIST_UNSENT_READS,
    WARNED = WP_LIST_WARNED,
};

static bool is_word(struct wp_slice text, const char *word)
{
    return wp_slice_equal(text, wp_slice(word, strlen(word)));
}

static int64_t id_group(const struct wp_core *core, struct wp_slice id)
{
    uint8_t mark[WP_MARK_SIZE];
    wp_store_mark(core->store, WP_TABLE_STATS, id, wp_slice(NULL, 0), mark);
    return (int64_t)wp_get_u64le(mark);
}

/* The head of the next row; NULL at the end or after a failure. */
static void *head_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *row)
{
    ProtobufCMessage *head = NULL;
    int error = core->failed ? core->failed : wp_store_next(core->store, scan, row);
    if (error) {
        wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
        return NULL;
    }
    error = wp_row_head(core, row,
        scan->table == WP_TABLE_STATS ? &wp__home_reference__descriptor : &wp__home_notice__descriptor,
        &head);
    return error ? NULL : head;
}

/* Whether an incoming STAT awaits this user's answer. Only a recipient silences it for the recipients. */
static bool is_unacknowledged(const struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    bool as_cover = wp_stat_own_role(stat) == WP__HOME_NOTICE__KIND__BY_COVER;
    bool open = as_cover ? !stat->answer : wp_stat_can_acknowledge(message);
    return (open && !stat->forwarded && !wp_stat_is_set_aside(stat)) ||
           wp_home_work_get(core, NULL, message).is_forwarded_stat || wp_correction_reminds(core, message);
}

static void lists_update(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    if (message->mine) {
        bool open = wp_stat_is_unanswered(message) && !stat->closed;
        wp_list_set(core, OVERDUE, key, wp_stat_is_overdue(stat) && open && !stat->dismissed);
        wp_list_set(core, DELAYED, key, stat->delayed && !stat->dismissed);
        if (stat->unopened) {
            wp_list_set(core, WARNED, key, true);
        }
        if (stat->delayed || wp_stat_is_overdue(stat)) {
            wp_list_set(core, AWAITING, key, true);
        }
    } else {
        wp_list_set(core, UNACKNOWLEDGED, key, is_unacknowledged(core, message));
    }
}

int wp_stat_save(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message)
{
    lists_update(core, row->key, message);
    return wp_message_change(core, row, message, wp_slice(NULL, 0));
}

static bool has_failed(const struct wp_row *row)
{
    return row->state == WP__HOME_STATE__HOME_REFUSED || row->state == WP__HOME_STATE__HOME_EXPIRED;
}

int wp_stat_outcome_save(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    if (message->lane == WP__LANE__URGENT && has_failed(row) && !message->recall && !message->direct &&
        wp_stat_ensure(core, message)) {
        message->stat->delayed = true;
        return wp_stat_save(core, row, message);
    }
    return wp_message_change(core, row, message, wp_slice(NULL, 0));
}

/* Below STAT, a page goes to a cover only because its role is vacant, and is not overdue. */
static bool cover_add(struct wp_core *core, Wp__HomeMessage *page, char *name)
{
    Wp__HomeStat *stat = page->stat;
    for (size_t i = 0; i < stat->n_covers; i++) {
        if (strcmp(stat->covers[i], name) == 0) {
            return false;
        }
    }
    char **covers =
        (char **)wp_arena_copy(core, (void *)stat->covers, stat->n_covers * sizeof name, sizeof name);
    if (!covers || stat->n_covers >= COVERS_MAX) {
        return false;
    }
    covers[stat->n_covers++] = name;
    stat->covers = covers;
    stat->overdue = stat->overdue || page->lane == WP__LANE__STAT;
    return true;
}

static bool flag_raise(protobuf_c_boolean *flag)
{
    bool changed = !*flag;
    *flag = true;
    return changed;
}

static bool notified_set(Wp__HomeMessage *message, const char *person)
{
    bool changed = flag_raise(&message->stat->notified) || message->unreachable;
    message->unreachable = false;
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, person) == 0) {
            changed = flag_raise(&message->people[i]->notified) || changed;
            message->people[i]->unreachable = false;
        }
    }
    return changed;
}

/* This user has declined, perhaps on another device. That does not answer a later notice to them as a cover.
 */
static bool own_decline_confirm(struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeNotice *notice)
{
    Wp__HomeStat *stat = message->stat;
    if (strcmp(notice->name, core->identity.user) != 0 ||
        ((stat->cover_sender[0] || stat->covering) && notice->time_ms <= message->time_ms)) {
        return false;
    }
    stat->declined_ms = stat->declined_ms ? stat->declined_ms : core->now_ms;
    return flag_raise(&stat->decline_accepted);
}

static bool withdraws(const Wp__HomeNotice *notice)
{
    return notice->kind >= WP__HOME_NOTICE__KIND__RECALLED && notice->kind <= WP__HOME_NOTICE__KIND__REPLACED;
}

static bool withdrawn_set(Wp__HomeStat *stat, Wp__HomeNotice *notice)
{
    stat->closed = stat->closed ? stat->closed : notice;
    stat->withdrawn = stat->withdrawn ? stat->withdrawn : notice;
    return stat->withdrawn == notice;
}

void wp_stat_opened_note(struct wp_core *core, const struct wp_row *row, Wp__HomeMessage *message)
{
    bool has_ended = message->recall || (message->stat && message->stat->withdrawn);
    if (!has_ended && !message->mine && wp_row_was_opened(row, message) &&
        message->sealing == WP__SEALING__DEVICE && wp_message_is_page(message) &&
        wp_stat_ensure(core, message)) {
        message->stat->was_opened = true;
    }
}

void wp_stat_corrected_note(struct wp_row *row, const Wp__HomeMessage *message)
{
    if (message->stat->withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED &&
        message->sealing == WP__SEALING__DEVICE && row->state == WP__HOME_STATE__HOME_NEW) {
        row->state = WP__HOME_STATE__HOME_SEEN;
    }
}

/* Whether this user has only opened an integration's page, and may be acting on it. Below STAT, opening is
 * all that an integration asks for. A STAT counts while it still rings here, so that the end of an alarm does
 * not disturb whoever has declined it or has left it to its taker. */
static bool may_act_on_opening(const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (!wp_row_was_opened(row, message) || message->has_moved_on) {
        return false;
    }
    if (message->lane != WP__LANE__STAT) {
        return !message->status && message->n_acts == 0;
    }
    return wp_page_has_text(row, message) && wp_stat_can_acknowledge(message) &&
           !wp_stat_is_taken(message->stat) && !wp_stat_is_declined(message->stat);
}

/* Takes a notice that the sender has taken the message back. That can happen in any lane. */
static void withdrawal_apply(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, Wp__HomeNotice *notice)
{
    if (strcmp(wp_stat_reference(message).sender, notice->name) != 0 || !wp_stat_ensure(core, message)) {
        return;
    }
    wp_stat_opened_note(core, row, message);
    const Wp__HomeNotice *claimed = message->stat->withdrawn;
    if (claimed && wp_copy_is_withdrawn_by_carrier(message)) {
        if (claimed->kind != notice->kind) {
            row->state = WP__HOME_STATE__HOME_NEW;
        }
        message->stat->withdrawn = NULL;
    }
    bool may_be_acting = may_act_on_opening(row, message); /* The withdrawal ends the ringing. */
    if (!withdrawn_set(message->stat, notice)) {
        return;
    }
    if (notice->kind == WP__HOME_NOTICE__KIND__CANCELLED) {
        message->stat->was_opened = may_be_acting;
    }
    wp_stat_corrected_note(row, message);
    /* A member of a covering team, or a link's reader, gets no recall from the sender. */
    bool is_second_hand = message->stat->covering || message->passed_by[0] || message->linked;
    if (notice->kind == WP__HOME_NOTICE__KIND__RECALLED && is_second_hand && !message->recall) {
        bool may_be_acted_on = message->page_key != 0 && wp_row_was_opened(row, message) && !message->lost;
        message->passed_by = wp_lend_text("");
        wp_message_erase(core, row, message, notice->time_ms);
        if (may_be_acted_on) { /* It may have been an order, so its marker must be seen too. */
            row->state = WP__HOME_STATE__HOME_NEW;
        }
    }
    wp_stat_save(core, row, message);
}

void wp_stat_recalled(struct wp_core *core, int64_t key, Wp__HomeMessage *message, uint64_t time_ms)
{
    Wp__HomeNotice recalled = WP__HOME_NOTICE__INIT;
    recalled.kind = WP__HOME_NOTICE__KIND__RECALLED;
    recalled.name = message->from;
    recalled.time_ms = time_ms;
    if (message->lane == WP__LANE__STAT && wp_stat_ensure(core, message)) {
        withdrawn_set(message->stat, wp_arena_copy(core, &recalled, sizeof recalled, 0));
        lists_update(core, key, message);
    }
}

static bool takes_text(const Wp__HomeNotice *notice)
{
    bool by_person = notice->kind == WP__HOME_NOTICE__KIND__BY_COVER ||
                     notice->kind == WP__HOME_NOTICE__KIND__BY_RECIPIENT;
    return by_person && !notice->notice_only;
}

static bool taker_add(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeNotice *notice)
{
    for (size_t i = 0; takes_text(notice) && i < message->stat->n_takers; i++) {
        if (strcmp(message->stat->takers[i]->name, notice->name) == 0) {
            message->stat->takers[i]->kind = notice->kind; /* The status does not say who is a cover. */
        }
    }
    Wp__HomeStat *stat = message->stat;
    return takes_text(notice) && wp_stat_list_add(core, &stat->takers, &stat->n_takers, notice);
}

/* A page that had reached no device at its deadline gets only `delayed`, and is still unopened when it
 * arrives. */
static bool unopened_set(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeNotice *notice)
{
    Wp__HomeWarning warning = WP__HOME_WARNING__INIT;
    warning.time_ms = notice->time_ms;
    if (!page->mine || !wp_message_is_page(page) || page->stat->unopened) {
        return false;
    }
    page->stat->unopened = wp_arena_copy(core, &warning, sizeof warning, 0);
    return true;
}

/* Returns whether the message changed. */
static bool answer_merge(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeNotice *notice)
{
    Wp__HomeStat *stat = message->stat;
    switch (notice->kind) {
    case WP__HOME_NOTICE__KIND__NOTIFIED:
        return message->mine && notified_set(message, notice->name);
    case WP__HOME_NOTICE__KIND__OVERDUE:
        return message->mine && flag_raise(&stat->overdue);
    case WP__HOME_NOTICE__KIND__DELAYED:
        unopened_set(core, message, notice);
        return message->mine && flag_raise(&stat->delayed);
    case WP__HOME_NOTICE__KIND__UNOPENED:
        return unopened_set(core, message, notice);
    case WP__HOME_NOTICE__KIND__COVERED:
        return message->mine && cover_add(core, message, notice->name);
    case WP__HOME_NOTICE__KIND__DECLINED:
        if (!message->mine) {
            return own_decline_confirm(core, message, notice);
        }
        return wp_stat_list_add(core, &stat->declines, &stat->n_declines, notice);
    case WP__HOME_NOTICE__KIND__CLOSED:
        stat->closed = stat->closed ? stat->closed : notice;
        return stat->closed == notice;
    case WP__HOME_NOTICE__KIND__BY_DELIVERY:
    case WP__HOME_NOTICE__KIND__BY_COVER:
    case WP__HOME_NOTICE__KIND__BY_RECIPIENT:
        break;
    default:
        return false; /* A later release stored it. */
    }
    /* The acknowledgement of a notice leaves the STAT open, so the sender is shown any reader instead. */
    if (message->mine && wp_stat_has_answer(stat, WP__HOME_NOTICE__KIND__BY_COVER) &&
        notice->kind != WP__HOME_NOTICE__KIND__BY_DELIVERY &&
        stat->answer->notice_only != notice->notice_only) {
        stat->answer = notice->notice_only ? stat->answer : notice;
        return stat->answer == notice;
    }
    /* Among equals, the cluster decides who was first. */
    bool settles = stat->answer && stat->answer->kind == notice->kind && stat->answer->provisional &&
                   !notice->provisional;
    if (wp_stat_has_answer(stat, notice->kind) && !settles) {
        return false;
    }
    stat->answer = notice;
    return true;
}

static bool notice_merge(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeNotice *notice)
{
    bool changed = taker_add(core, message, notice);
    return answer_merge(core, message, notice) || changed;
}

/* Takes an acknowledgement that has come on the direct path. Anybody who knows the ID can send one. */
static bool statement_merge(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeNotice *statement)
{
    Wp__HomeStat *stat = message->stat;
    if (!message->mine || message->lane != WP__LANE__STAT ||
        strcmp(statement->signed_for, message->from) != 0 ||
        strcmp(wp_address_of_chat(message->chat), statement->name) != 0) {
        return false;
    }
    bool changed = wp_stat_list_add(core, &stat->statements, &stat->n_statements, statement);
    return notice_merge(core, message, statement) || changed;
}

static void rings_save(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message)
{
    wp_list_set(core, CALLING, row->key, wp_ring_is_calling(message->stat));
    wp_message_change_quietly(core, row, message);
}

static void notice_save(struct wp_core *core, int64_t key, Wp__HomeNotice *notice)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    if (withdraws(notice)) {
        withdrawal_apply(core, &row, message, notice);
        return;
    }
    if (notice->kind == WP__HOME_NOTICE__KIND__RING) {
        if (message->mine && wp_stat_ensure(core, message) &&
            wp_ring_notice_merge(core, message->stat, notice)) {
            rings_save(core, &row, message);
        }
        return;
    }
    if (!(message->mine || message->stat || notice->event) || !wp_stat_ensure(core, message)) {
        return;
    }
    bool has_changed;
    if (notice->event) {
        has_changed = wp_page_statement_merge(core, message, notice);
    } else if (notice->signed_for[0]) {
        has_changed = statement_merge(core, message, notice);
    } else {
        has_changed = notice_merge(core, message, notice);
    }
    if (has_changed) {
        wp_stat_save(core, &row, message);
    }
}

static void status_save(struct wp_core *core, int64_t key, Wp__PageStatus *status)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    bool alerts = false;
    if (wp_message_get(core, key, &row, &page) != WP_OK || page->page_key != 0) {
        return;
    }
    const uint32_t number = page->status ? page->status->number : 0;
    const bool reminded = wp_correction_reminds(core, page);
    if (!wp_home_status_merge(core, key, page, status, &alerts)) {
        return;
    }
    if (alerts) {
        wp_message_change(core, &row, page, wp_slice(NULL, 0));
    } else {
        wp_message_change_quietly(core, &row, page);
    }
    wp_home_crossings_tell(core, key, page, number);
    if (!reminded && wp_correction_reminds(core, page)) {
        wp_stat_ring_again(core, key);
    }
    wp_relief_review(core, key);
}

static void notice_apply(struct wp_core *core, int64_t key, Wp__HomeNotice *notice)
{
    const struct wp_arena outer = wp_scope_begin(core);
    if (notice->status) {
        status_save(core, key, notice->status);
    } else {
        notice_save(core, key, notice);
    }
    wp_scope_end(core, outer);
}

void wp_stat_notice_take(struct wp_core *core, struct wp_slice id, Wp__HomeNotice *notice)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = id_group(core, id)};
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    const char *sender = withdraws(notice) ? notice->name : core->identity.user;
    if (notice->signed_for[0]) {
        sender = notice->signed_for;
    }
    if (wp_message_find(core, sender, id, &row, &message, person) == WP_OK) {
        notice_apply(core, row.key, notice);
    }
    for (const Wp__HomeReference *reference; (reference = head_next(core, &scan, &row));) {
        notice_apply(core, reference->message, notice);
    }
    /* The message, or a cover's notice about it, may still be on its way. */
    row =
        (struct wp_row){.group = scan.group, .state = notice->signed_for[0] != '\0', .time_ms = core->now_ms};
    if (row.state == 0 ||
        wp_store_count(core->store, WP_TABLE_EARLY, row.state, &scan.group) < EARLY_STATEMENTS_MAX) {
        wp_row_save(core, WP_TABLE_EARLY, &row, &notice->base, wp_slice(NULL, 0));
    }
}

void wp_stat_status_take(struct wp_core *core, struct wp_slice body)
{
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.kind = WP__HOME_NOTICE__KIND__STATUS;
    notice.status = wp_decoded(core, &wp__page_status__descriptor, body);
    const Wp__Reference *named = notice.status ? notice.status->page : NULL;
    if (!named || named->id.len != WP_UUID_SIZE || !wp_address_valid(named->sender)) {
        return;
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_reference_find(core, named, &row, &page) == WP_OK ||
        (wp_stat_find(core, wp_binary_slice(named->id), &row, &page) == WP_OK &&
            strcmp(page->from, named->sender) == 0)) {
        notice_apply(core, row.key, &notice);
        return;
    }
    row = (struct wp_row){.group = id_group(core, wp_binary_slice(named->id)), .time_ms = core->now_ms};
    wp_row_save(core, WP_TABLE_EARLY, &row, &notice.base, wp_slice(NULL, 0));
}

void wp_stat_catch_up(struct wp_core *core, int64_t key, struct wp_slice id)
{
    struct wp_scan scan = {.table = WP_TABLE_EARLY, .by_group = true, .group = id_group(core, id)};
    struct wp_row row;
    for (Wp__HomeNotice *notice; (notice = head_next(core, &scan, &row));) {
        notice_apply(core, key, notice);
    }
}

void wp_stat_watch(struct wp_core *core, int64_t key, struct wp_slice id)
{
    wp_list_set(core, id_group(core, id), key, true);
    wp_stat_catch_up(core, key, id);
}

void wp_stat_notice(struct wp_core *core, const struct wp_connection_receipt *receipt)
{
    static const char *const states[] = {[WP__HOME_NOTICE__KIND__NOTIFIED] = "notified",
        [WP__HOME_NOTICE__KIND__OVERDUE] = "overdue",
        [WP__HOME_NOTICE__KIND__COVERED] = "covered",
        [WP__HOME_NOTICE__KIND__BY_DELIVERY] = "acknowledged",
        [WP__HOME_NOTICE__KIND__BY_COVER] = "acknowledged",
        [WP__HOME_NOTICE__KIND__BY_RECIPIENT] = "acknowledged",
        [WP__HOME_NOTICE__KIND__DECLINED] = "declined",
        [WP__HOME_NOTICE__KIND__CLOSED] = "closed",
        [WP__HOME_NOTICE__KIND__DELAYED] = "delayed",
        [WP__HOME_NOTICE__KIND__RECALLED] = "recalled",
        [WP__HOME_NOTICE__KIND__CANCELLED] = "cancelled",
        [WP__HOME_NOTICE__KIND__REPLACED] = "replaced",
        [WP__HOME_NOTICE__KIND__UNOPENED] = "unopened"};
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.name = wp_address_copy(core, receipt->team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, receipt->person);
    notice.notice_only = receipt->notice_only;
    notice.by_sender = is_word(receipt->by, "sender");
    notice.time_ms = receipt->time_ms;
    wp_effect_acknowledge(core, receipt->packet_id);
    if (receipt->has_id && is_word(receipt->state, "ring") && wp_ring_notice_read(core, receipt, &notice)) {
        wp_stat_notice_take(core, wp_slice(receipt->id, WP_UUID_SIZE), &notice);
        return;
    }
    for (size_t kind = 0; receipt->has_id && notice.name && kind < sizeof states / sizeof states[0]; kind++) {
        const char *role = kind < WP_STAT_NOTICE_KINDS ? wp_stat_roles[kind] : NULL;
        if (states[kind] && is_word(receipt->state, states[kind]) && (!role || is_word(receipt->by, role))) {
            notice.kind = (Wp__HomeNotice__Kind)kind;
            wp_stat_notice_take(core, wp_slice(receipt->id, WP_UUID_SIZE), &notice);
        }
    }
}

static Wp__HomeNotice provisional_answer(Wp__HomeNotice__Kind role, const char *person, uint64_t time_ms)
{
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.kind = role;
    notice.name = wp_lend_text(person);
    notice.time_ms = time_ms;
    notice.provisional = true;
    return notice;
}

void wp_stat_acknowledged(struct wp_core *core, struct wp_slice id, const char *person, uint64_t time_ms)
{
    Wp__HomeNotice notice = provisional_answer(WP__HOME_NOTICE__KIND__BY_RECIPIENT, person, time_ms);
    notice.signed_for = wp_lend_text(core->identity.user);
    wp_stat_notice_take(core, id, &notice);
}

void wp_stat_prepare(
    struct wp_core *core, Wp__HomeMessage *message, const struct wp_connection_message *delivery)
{
    const struct wp_connection_cover *cover = &delivery->cover;
    if (message->lane != WP__LANE__STAT || strcmp(message->from, core->identity.user) == 0 ||
        !wp_stat_ensure(core, message) || !cover->present || message->sealing != WP__SEALING__PLAIN) {
        return;
    }
    char *sender = wp_address_copy(core, WP_ADDRESS_USER, cover->sender);
    char *to = wp_address_copy(core, WP_ADDRESS_ROLE, delivery->service.role);
    to = to ? to : wp_address_copy(core, cover->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, cover->to);
    if (sender && to) {
        message->stat->cover_id = wp_lend_bytes(cover->id, WP_UUID_SIZE);
        message->stat->cover_sender = sender;
        message->stat->cover_to = to;
        message->stat->cover_time_ms = cover->time_ms;
        message->stat->followed = cover->followed;
        message->stat->had_earlier = cover->is_later;
        message->unreached = cover->unreached;
    }
}

/* The STAT itself or, for a notice, its text if that was shown here before the answer. Otherwise NULL. */
static const Wp__HomeMessage *text_find(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    struct wp_row row;
    Wp__HomeMessage *text;
    char person[WP_NAME_SIZE_MAX + 1];
    if (!stat->cover_sender[0]) {
        return message;
    }
    if (stat->acknowledged_here && !wp_stat_has_taker(stat, core->identity.user)) {
        return NULL;
    }
    if (wp_message_find(core, stat->cover_sender, wp_binary_slice(stat->cover_id), &row, &text, person)) {
        return NULL;
    }
    if (text->lost || row.is_damaged || wp_copy_is_withdrawn_by_carrier(text) ||
        (wp_copy_is_unproven(text) && !wp_copy_is_announced(text))) {
        return NULL;
    }
    return row.state == WP__HOME_STATE__HOME_SEEN ? text : NULL;
}

/* Queues the RPCs for the message's ids from `first` on. They are sent even if the message is deleted. */
static void rpcs_queue(
    struct wp_core *core, enum list list, int64_t key, const Wp__HomeMessage *message, size_t first)
{
    Wp__HomeStat *stat = message->stat;
    for (size_t i = first; i < stat->n_ids; i++) {
        struct wp_row row = {.group = list, .time_ms = core->now_ms};
        Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
        reference.message = key;
        reference.id = stat->ids[i];
        reference.sender = wp_stat_reference(message).sender;
        reference.opened = text_find(core, message) != NULL;
        wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
    }
    core->acknowledgements_asked = false;
}

void wp_stat_end_queue(struct wp_core *core, enum wp_stat_end end, int64_t key, Wp__RecallAsk *ask)
{
    static const enum list lists[] = {[WP_STAT_RECALL] = UNSENT_RECALLS, [WP_STAT_CLOSE] = UNSENT_CLOSES};
    struct wp_row row = {.group = lists[end], .time_ms = core->now_ms};
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    reference.message = key;
    reference.recall = ask;
    wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
    core->acknowledgements_asked = false;
}

void wp_stat_unopened_queue(struct wp_core *core, const Wp__Header *page)
{
    struct wp_row row = {.group = UNSENT_UNOPENED, .time_ms = core->now_ms};
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    reference.id = page->message_id;
    reference.sender = page->sender;
    wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
    core->acknowledgements_asked = false;
}

void wp_stat_acknowledge_again(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    if (message->stat && message->stat->acknowledged_here && message->stat->accepted) {
        rpcs_queue(core, UNSENT, key, message, 0);
    } else if (message->stat && message->stat->decline_accepted && wp_stat_can_acknowledge(message)) {
        rpcs_queue(core, UNSENT_DECLINES, key, message, 0);
    }
}

static void id_add(struct wp_core *core, Wp__HomeStat *stat, ProtobufCBinaryData id)
{
    for (size_t i = 0; i < stat->n_ids; i++) {
        if (wp_slice_equal(wp_binary_slice(stat->ids[i]), wp_binary_slice(id))) {
            return;
        }
    }
    ProtobufCBinaryData *ids = wp_arena_copy(core, stat->ids, stat->n_ids * sizeof id, sizeof id);
    if (ids && stat->n_ids < IDS_MAX) {
        ids[stat->n_ids++] = id;
        stat->ids = ids;
    }
}

void wp_stat_received(struct wp_core *core, int64_t key, struct wp_slice wire_id)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK || message->mine || !message->stat) {
        return;
    }
    Wp__HomeStat *stat = message->stat;
    size_t known = stat->n_ids;
    if (stat->cover_sender[0]) {
        id_add(core, stat, stat->cover_id);
    } else if (wire_id.size > 0) {
        /* A resend by release 0.1.0 has a deadline under each of its ids. */
        id_add(core, stat, message->id);
        id_add(core, stat, wp_binary(wire_id));
    }
    if (stat->acknowledged_here) {
        rpcs_queue(core, UNSENT, key, message, known);
    } else if (wp_stat_is_declined(stat)) {
        rpcs_queue(core, UNSENT_DECLINES, key, message, known);
    }
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    lists_update(core, key, message);
    wp_list_set(core, id_group(core, wp_binary_slice(message->id)), key, true);
    for (size_t i = known; i < stat->n_ids; i++) {
        wp_stat_watch(core, key, wp_binary_slice(stat->ids[i]));
    }
}

int wp_stat_acknowledge(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    Wp__HomeNotice answer =
        provisional_answer(wp_stat_own_role(message->stat), core->identity.user, core->now_ms);
    answer.notice_only = !text_find(core, message);
    message->stat->answer = wp_arena_copy(core, &answer, sizeof answer, 0);
    message->stat->acknowledged_here = true;
    if (message->stat->answer) {
        taker_add(core, message, message->stat->answer);
    }
    rpcs_queue(core, UNSENT, row->key, message, 0);
    wp_channel_acknowledge(core, message);
    if (wp_page_has_home(message)) {
        wp_act_queue_kind(core, row->key, message, WP__ACT__KIND__TAKE);
    }
    return wp_stat_save(core, row, message);
}

void wp_stat_stored(struct wp_core *core, int64_t key, int64_t page, const Wp__HomeMessage *message)
{
    if (message->lane == WP__LANE__STAT && message->mine) {
        wp_list_set(core, AWAITING, key, true);
    } else if (page != 0 && !message->mine) {
        wp_list_set(core, UNANSWERED, page, false);
    } else if (page == 0 && message->mine && wp_message_address(message).kind == WP_ADDRESS_ROLE) {
        wp_list_set(core, UNANSWERED, key, true);
    } else if (page == 0 && message->lane != WP__LANE__STAT &&
               wp_address_parse(message->addressed).kind == WP_ADDRESS_ROLE) {
        struct wp_thread thread;
        Wp__HomeMessage loaded = *message;
        wp_thread_load(core, key, &loaded, &thread);
        for (size_t i = 0; i < thread.count; i++) { /* These overtook it, and stood in for it. */
            wp_list_set(core, ROLE_PAGES, thread.keys[i], false);
        }
        wp_list_set(core, ROLE_PAGES, key, true);
    }
}

/* A decline that the cluster has refused can be tried again. */
int wp_stat_decline(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    if (wp_stat_is_declined(message->stat)) {
        return WP_OK;
    }
    message->stat->declined_ms = core->now_ms;
    message->stat->decline_refusals = 0;
    message->stat->decline_error = WP_OK;
    rpcs_queue(core, UNSENT_DECLINES, row->key, message, 0);
    if (wp_page_has_home(message)) {
        wp_act_queue_kind(core, row->key, message, WP__ACT__KIND__DECLINE);
    }
    return wp_stat_save(core, row, message);
}

int wp_stat_find(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = id_group(core, id)};
    /* The cluster's notice about a STAT is found under its id too, but the text comes first. */
    int64_t key = 0;
    for (const Wp__HomeReference *reference; (reference = head_next(core, &scan, ret_row));) {
        if (wp_message_get(core, reference->message, ret_row, ret_message) == WP_OK &&
            (key == 0 || wp_slice_equal(wp_binary_slice((*ret_message)->id), id))) {
            key = reference->message;
        }
    }
    return wp_message_get(core, key, ret_row, ret_message);
}

bool wp_stat_notice_find(
    struct wp_core *core, const Wp__HomeMessage *text, struct wp_row *ret_row, Wp__HomeMessage **ret_notice)
{
    struct wp_scan scan = {
        .table = WP_TABLE_STATS, .by_group = true, .group = id_group(core, wp_binary_slice(text->id))};
    for (const Wp__HomeReference *reference; (reference = head_next(core, &scan, ret_row));) {
        if (wp_message_get(core, reference->message, ret_row, ret_notice) == WP_OK && (*ret_notice)->stat &&
            strcmp((*ret_notice)->stat->cover_sender, text->from) == 0) {
            return true;
        }
    }
    return false;
}

/* The message that a request names by `key`, or an incoming STAT by `id`. */
[[nodiscard]] static int requested_get(
    struct wp_core *core, const struct wp_request *request, struct wp_row *row, Wp__HomeMessage **ret_message)
{
    const json_t *text = json_object_get(request->in, "id");
    uint8_t id[WP_UUID_SIZE];
    if (!text) {
        return wp_message_get(core, wp_json_number(request->in, "key"), row, ret_message);
    }
    if (wp_uuid_parse(wp_slice(json_string_value(text), json_string_length(text)), id) != WP_OK) {
        return WP_E_INVALID;
    }
    return wp_stat_find(core, wp_slice(id, sizeof id), row, ret_message);
}

[[nodiscard]] static int answer_request(struct wp_core *core, struct wp_request *request,
    int (*answer)(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message))
{
    struct wp_row row;
    Wp__HomeMessage *message = NULL;
    int error = requested_get(core, request, &row, &message);
    if (error || message->mine || !message->stat) {
        return WP_REFUSE(request, error ? error : WP_E_NOT_FOUND, "%s",
            error == WP_E_INVALID ? "invalid message ID: expected a UUID"
                                  : "this device has not received such a STAT message");
    }
    if (row.is_damaged && answer == wp_stat_acknowledge) {
        return WP_REFUSE(
            request, WP_E_INVALID, "this STAT cannot be shown, so decline it and call its sender");
    }
    error = wp_stat_can_acknowledge(message) ? answer(core, &row, message) : WP_OK;
    if (!error) {
        json_object_set_new(request->out, "message", wp_message_json(core, &row, message));
    }
    return error;
}

int wp_stat_acknowledge_request(struct wp_core *core, struct wp_request *request)
{
    return answer_request(core, request, wp_stat_acknowledge);
}

int wp_stat_decline_request(struct wp_core *core, struct wp_request *request)
{
    return answer_request(core, request, wp_stat_decline);
}

static bool needs_call(const struct wp_row *row, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    return message->mine && (has_failed(row) || (stat && stat->unopened) ||
                                (stat && (wp_stat_is_overdue(stat) || stat->delayed || stat->n_declines > 0 ||
                                             (stat->answer && stat->answer->notice_only))));
}

int wp_stat_dismiss_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message = NULL;
    int error = requested_get(core, request, &row, &message);
    bool was_warned = !error && (wp_refusal_dismiss(message) || wp_page_has_alert(core, message));
    if (error || !(was_warned || needs_call(&row, message)) || !wp_stat_ensure(core, message)) {
        return WP_REFUSE(request, error ? error : WP_E_NOT_FOUND, "there is no such overdue message");
    }
    message->stat->dismissed = true;
    if (message->stat->unopened) {
        message->stat->unopened->is_dismissed = true;
    }
    return wp_stat_save(core, &row, message);
}

int wp_stat_closing_note(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    if (!wp_stat_ensure(core, message)) {
        return core->failed;
    }
    message->stat->close_ms = core->now_ms;
    message->stat->close_error = WP_OK;
    return wp_stat_save(core, row, message);
}

[[nodiscard]] static int rpcs_open(struct wp_core *core, enum list list, const char *method)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = list};
    struct wp_row row;
    const Wp__HomeReference *reference;
    int error = WP_OK;
    unsigned count = list == UNSENT_READS ? READS_MAX : RPCS_MAX;
    wp_arena_reset(&core->arena);
    for (unsigned i = 0; i < count && !error && (reference = head_next(core, &scan, &row)); i++) {
        char name[24];
        Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
        ask.id = reference->id;
        ask.sender = reference->sender;
        ask.opened = reference->opened;
        (void)snprintf(name, sizeof name, "%lld", (long long)row.key);
        const ProtobufCMessage *question = &ask.base;
        if (reference->recall) {
            question = &reference->recall->base;
        } else if (reference->read) {
            question = &reference->read->base;
        }
        error = wp_question_ask(core, method, name, NULL, question);
    }
    return error;
}

void wp_stat_turn(struct wp_core *core)
{
    if (core->up && !core->acknowledgements_asked) {
        core->acknowledgements_asked = rpcs_open(core, UNSENT, "acknowledge") == WP_OK &&
                                       rpcs_open(core, UNSENT_DECLINES, "decline") == WP_OK &&
                                       rpcs_open(core, UNSENT_RECALLS, "recall") == WP_OK &&
                                       rpcs_open(core, UNSENT_CLOSES, "close") == WP_OK &&
                                       rpcs_open(core, UNSENT_UNOPENED, "unopened") == WP_OK &&
                                       rpcs_open(core, UNSENT_READS, "read") == WP_OK;
    }
}

int64_t wp_stat_unsent_count(struct wp_store *store)
{
    static const int64_t lists[] = {
        UNSENT, UNSENT_DECLINES, UNSENT_RECALLS, UNSENT_CLOSES, UNSENT_UNOPENED, UNSENT_READS};
    int64_t count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        count += wp_store_count(store, WP_TABLE_STATS, 0, &lists[i]);
    }
    return count;
}

/* A STAT is closed once the cluster has taken that for each of its ids. The cluster sends no notice for one
 * that it has forgotten. */
static void close_confirm(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    Wp__HomeStat *stat = message->stat;
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = UNSENT_CLOSES};
    struct wp_row row;
    for (const Wp__HomeReference *reference; (reference = head_next(core, &scan, &row));) {
        if (reference->message == key) {
            return;
        }
    }
    Wp__HomeNotice closed = WP__HOME_NOTICE__INIT;
    closed.kind = WP__HOME_NOTICE__KIND__CLOSED;
    closed.by_sender = true;
    closed.time_ms = stat->close_ms;
    if (!stat->closed) {
        stat->closed = wp_arena_copy(core, &closed, sizeof closed, 0);
    }
}

/* Records the cluster's answer in the message. */
static void verdict_note(struct wp_core *core, int64_t key, enum list list, int error)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (key == 0 || list == UNSENT_RECALLS || wp_message_get(core, key, &row, &message) != WP_OK ||
        !message->stat) {
        return;
    }
    Wp__HomeStat *stat = message->stat;
    if (list == UNSENT) {
        stat->accepted = stat->accepted || !error;
        stat->refusals += error != WP_OK;
    } else if (list == UNSENT_CLOSES) {
        stat->close_error = error;
        if (!error) {
            close_confirm(core, key, message);
        }
    } else {
        stat->decline_accepted = stat->decline_accepted || !error;
        stat->decline_refusals += error != WP_OK;
        stat->decline_error = error;
    }
    wp_stat_save(core, &row, message);
}

bool wp_stat_answer(struct wp_core *core, const char *name, int error)
{
    if (error && error != WP_E_NOT_FOUND && error != WP_E_DENIED && error != WP_E_INVALID) {
        return false;
    }
    int64_t key = strtoll(name, NULL, 10);
    struct wp_scan scan = {.table = WP_TABLE_STATS, .from = key - 1};
    struct wp_row row;
    const Wp__HomeReference *reference = head_next(core, &scan, &row);
    core->acknowledgements_asked = false;
    if (!reference || row.key != key) {
        return true;
    }
    wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, key));
    verdict_note(core, reference->message, (enum list)row.group, error);
    return true;
}

static bool belongs(
    const struct wp_core *core, int64_t list, const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (list == AWAITING) {
        bool is_delayed = wp_stat_is_delayed(row, message) && !(has_failed(row) && message->stat->dismissed);
        return wp_stat_awaits_answer(row, message) || is_delayed || wp_page_awaits_reader(core, message);
    }
    if (list == UNANSWERED) {
        return !message->recall && wp_time_distance_ms(core->now_ms, message->time_ms) < WP_PAGE_RECENT_MS;
    }
    if (list == ROLE_PAGES) {
        return !message->recall && wp_time_distance_ms(core->now_ms, message->received_ms) < WP_SHIFT_MS;
    }
    if (list == UNACKNOWLEDGED) { /* A forward can end without a change of its page's `stat`. */
        return message->stat && is_unacknowledged(core, message);
    }
    if (list == WARNED) {
        struct wp_work work;
        wp_work_get(core, row, message, &work);
        return work.warning.kind != WP_WARNING_NONE;
    }
    if (list == TAKEN) {
        return wp_home_work_get(core, NULL, message).is_own;
    }
    return message->stat && (list != DELAYED || wp_stat_is_delayed(row, message));
}

/* The next message of a list as JSON, or NULL. Drops stale references. Resets the arena. */
static json_t *listed_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *entry)
{
    for (;;) {
        struct wp_row row;
        Wp__HomeMessage *message;
        wp_arena_reset(&core->arena);
        const Wp__HomeReference *reference = head_next(core, scan, entry);
        if (!reference) {
            return NULL;
        }
        if (wp_message_get(core, reference->message, &row, &message) == WP_OK &&
            belongs(core, scan->group, &row, message)) {
            return wp_message_json(core, &row, message);
        }
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, entry->key));
    }
}

static void list_add(struct wp_core *core, enum list list, const char *member, unsigned count, json_t *out)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .down = true, .by_group = true, .group = list};
    struct wp_row entry;
    json_t *messages = json_array();
    json_t *message;
    for (unsigned i = 0; i < count && (message = listed_next(core, &scan, &entry)); i++) {
        if (list == ROLE_PAGES) {
            json_object_set(message, "open", json_object_get(json_object_get(message, "work"), "open"));
        }
        json_array_append_new(messages, message);
    }
    if (json_array_size(messages) > 0) {
        json_object_set(out, member, messages);
    }
    json_decref(messages);
}

void wp_stat_delayed_add(struct wp_core *core, json_t *out)
{
    list_add(core, DELAYED, "delayed", LISTED_MAX, out);
}

void wp_stat_lists_add(struct wp_core *core, json_t *out)
{
    list_add(core, UNACKNOWLEDGED, "unacknowledged", LISTED_MAX, out);
    list_add(core, OVERDUE, "overdue", LISTED_MAX, out);
    wp_stat_delayed_add(core, out);
    list_add(core, WARNED, "warned", LISTED_MAX, out);
    list_add(core, TAKEN, "taken", OPEN_LISTED_MAX, out);
    list_add(core, AWAITING, "awaiting", OPEN_LISTED_MAX, out);
    list_add(core, UNANSWERED, "unanswered", OPEN_LISTED_MAX, out);
    list_add(core, ROLE_PAGES, "role_pages", OPEN_LISTED_MAX, out);
}

static void calls_expire(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = CALLING};
    struct wp_row entry;
    for (const Wp__HomeReference *reference; (reference = head_next(core, &scan, &entry));) {
        struct wp_row row;
        Wp__HomeMessage *message;
        if (wp_message_get(core, reference->message, &row, &message) != WP_OK || !message->stat) {
            wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, entry.key));
        } else if (wp_ring_calls_expire(message->stat, core->now_ms)) {
            rings_save(core, &row, message);
        }
        wp_arena_reset(&core->arena);
    }
}

static void reminder_emit(struct wp_core *core, json_t *message)
{
    json_object_del(message, "text");
    json_object_del(message, "headings");
    json_object_del(message, "quote");
    json_object_del(message, "group");
    wp_effect_tell(core, 0, json_pack("{s:s, s:O}", "event", "remind", "stat", message));
}

void wp_stat_ring_again(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    bool is_awaited = wp_stat_can_acknowledge(message) && !wp_stat_is_set_aside(message->stat);
    if (!is_awaited && !wp_home_work_get(core, NULL, message).is_forwarded_stat &&
        !wp_correction_reminds(core, message)) {
        return;
    }
    json_t *shown = wp_message_json(core, &row, message);
    reminder_emit(core, shown);
    json_decref(shown);
    wp_list_set(core, UNACKNOWLEDGED, key, false);
    lists_update(core, key, message);
}

/* Only the newest STAT reminds, so that many of them ring no more often than one. */
static void reminder_send(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .down = true, .by_group = true, .group = UNACKNOWLEDGED};
    struct wp_row entry;
    json_t *message;
    while ((message = listed_next(core, &scan, &entry)) && json_object_get(message, "takers") &&
           !wp_json_is(json_object_get(message, "work"), "alert", "answer")) {
        json_decref(message); /* A cover has taken it. */
    }
    if (message && entry.state < WP_REMINDERS_MAX &&
        wp_time_distance_ms(entry.time_ms, core->now_ms) >= WP_REMIND_MS) {
        Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
        reference.message = wp_json_number(message, "key");
        entry.state++;
        entry.time_ms = core->now_ms;
        wp_row_save(core, WP_TABLE_STATS, &entry, &reference.base, wp_slice(NULL, 0));
        reminder_emit(core, message);
    }
    json_decref(message);
}

void wp_stat_tick(struct wp_core *core)
{
    calls_expire(core);
    if (core->replay.until_ms == 0 || core->replay.rounds > 0) {
        reminder_send(core);
    }
}
