#include "client/core/status/stat_status.h"

#include <string.h>

#include "base/error.h"
#include "client/core/people/names.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

const char *const wp_stat_roles[WP_STAT_NOTICE_KINDS] = {[WP__HOME_NOTICE__KIND__BY_DELIVERY] = "delivery",
    [WP__HOME_NOTICE__KIND__BY_COVER] = "cover",
    [WP__HOME_NOTICE__KIND__BY_RECIPIENT] = "recipient"};

static bool is_acknowledgement(const Wp__HomeNotice *notice)
{
    return notice->kind == WP__HOME_NOTICE__KIND__BY_COVER ||
           notice->kind == WP__HOME_NOTICE__KIND__BY_RECIPIENT;
}

bool wp_notices_have(Wp__HomeNotice *const *list, size_t count, const Wp__HomeNotice *notice)
{
    for (size_t i = 0; i < count; i++) {
        bool alike =
            list[i]->kind == notice->kind || (is_acknowledgement(list[i]) && is_acknowledgement(notice));
        if (alike && list[i]->notice_only == notice->notice_only &&
            strcmp(list[i]->name, notice->name) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_stat_has_taker(const Wp__HomeStat *stat, const char *person)
{
    for (size_t i = 0; stat && i < stat->n_takers; i++) {
        if (strcmp(stat->takers[i]->name, person) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_take_is_proven(const Wp__HomeMessage *page, const char *person)
{
    for (size_t i = 0; page->status && i < page->status->n_parts; i++) {
        if (page->proven >> i & 1 && strcmp(page->status->parts[i]->name, person) == 0) {
            return true;
        }
    }
    for (size_t i = 0; page->stat && i < page->stat->n_statements; i++) {
        const Wp__HomeNotice *said = page->stat->statements[i];
        if (is_acknowledgement(said) && !said->notice_only && strcmp(said->name, person) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_stat_has_answer(const Wp__HomeStat *stat, Wp__HomeNotice__Kind least)
{
    return stat->answer && stat->answer->kind >= least;
}

bool wp_stat_is_taken(const Wp__HomeStat *stat)
{
    return stat->n_takers > 0 ||
           (wp_stat_has_answer(stat, WP__HOME_NOTICE__KIND__BY_COVER) && !stat->answer->notice_only);
}

bool wp_stat_is_unanswered(const Wp__HomeMessage *message)
{
    return !message->stat->answer || (message->mine && message->stat->answer->notice_only);
}

Wp__HomeNotice__Kind wp_stat_own_role(const Wp__HomeStat *stat)
{
    bool cover = stat->covering || (stat->cover_sender[0] && !stat->followed);
    return cover ? WP__HOME_NOTICE__KIND__BY_COVER : WP__HOME_NOTICE__KIND__BY_RECIPIENT;
}

bool wp_stat_can_acknowledge(const Wp__HomeMessage *message)
{
    return !message->mine && message->lane == WP__LANE__STAT && message->stat && !message->stat->forwarded &&
           !message->stat->closed && !wp_stat_has_answer(message->stat, wp_stat_own_role(message->stat));
}

bool wp_stat_is_declined(const Wp__HomeStat *stat)
{
    bool refused = stat->decline_refusals > 0 && stat->decline_refusals >= stat->n_ids;
    return stat->declined_ms != 0 && (stat->decline_accepted || !refused);
}

bool wp_stat_is_set_aside(const Wp__HomeStat *stat)
{
    return stat && (stat->closed || wp_stat_is_declined(stat));
}

bool wp_stat_awaits_answer(const struct wp_row *row, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    if (!message->mine || message->recall) {
        return false;
    }
    if (stat && (stat->closed || !wp_stat_is_unanswered(message))) {
        return false;
    }
    /* One that has failed may escalate all the same. The copy from a device of release 0.3.0 has no lane. */
    bool failed = row->state == WP__HOME_STATE__HOME_REFUSED || row->state == WP__HOME_STATE__HOME_EXPIRED;
    return (stat && wp_stat_is_overdue(stat)) || (message->lane == WP__LANE__STAT && !failed);
}

bool wp_stat_can_close(const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool queued = message->stat && message->stat->close_ms && !message->stat->close_error;
    return !queued && wp_stat_awaits_answer(row, message);
}

static bool has_arrived(int64_t state)
{
    return state == WP__HOME_STATE__HOME_DELIVERED || state == WP__HOME_STATE__HOME_READ;
}

bool wp_stat_reached_somebody(const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool reached = has_arrived(row->state);
    for (size_t i = 0; i < message->n_people && !reached; i++) {
        reached = !message->people[i]->outsider && has_arrived(message->people[i]->state);
    }
    return reached;
}

bool wp_stat_is_delayed(const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (!message->stat || !message->stat->delayed || message->recall || wp_reply_is_to_system(message)) {
        return false;
    }
    return wp_message_is_listed(message) ? !has_arrived(row->state) : !wp_stat_reached_somebody(row, message);
}

/* Why the cluster has refused an RPC. Only an earlier release has stored `feature-level`. */
static const char *refusal_name(int error)
{
    return error == WP_E_FEATURE_LEVEL || error == WP_E_NOT_FOUND ? "unavailable" : "refused";
}

static json_t *own_decline_json(const Wp__HomeStat *stat)
{
    const char *unsent = refusal_name(stat->decline_error);
    if (wp_stat_is_declined(stat)) {
        unsent = stat->decline_accepted ? NULL : "queued";
    }
    return json_pack("{s:I, s:s*}", "time", (json_int_t)stat->declined_ms, "unsent", unsent);
}

/* {"person", "name", "time"}, and "verified" if more than the cluster's word shows that the person said it.
 */
static json_t *notice_json(struct wp_core *core, const Wp__HomeMessage *message, const Wp__HomeNotice *notice)
{
    const Wp__HomeStat *stat = message->stat;
    json_t *out = json_pack("{s:s, s:I}", "person", notice->name, "time", (json_int_t)notice->time_ms);
    wp_name_add(core, out, "name", notice->name);
    bool given_here = stat->acknowledged_here && strcmp(notice->name, core->identity.user) == 0;
    if (given_here || notice->signed_for[0] ||
        (is_acknowledgement(notice) && wp_take_is_proven(message, notice->name))) {
        json_object_set_new(out, "verified", json_true());
    }
    return out;
}

static json_t *notices_json(
    struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeNotice *const *notices, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(list, notice_json(core, message, notices[i]));
    }
    return list;
}

static json_t *answer_json(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    const Wp__HomeNotice *answer = stat->answer;
    json_t *out = notice_json(core, message, answer);
    json_object_set_new(out, "by", json_string(wp_stat_roles[answer->kind]));
    wp_flag_add(out, "notice_only", answer->notice_only);
    if (stat->acknowledged_here && answer->provisional && !stat->accepted) {
        bool refused = stat->n_ids > 0 && stat->refusals >= stat->n_ids;
        json_object_set_new(out, "unsent", json_string(refused ? "refused" : "queued"));
    }
    return out;
}

static json_t *told_json(struct wp_core *core, const Wp__HomeStat *stat)
{
    json_t *told = json_array();
    for (size_t i = 0; i < stat->n_covers; i++) {
        json_array_append_new(told, wp_peer_json(core, stat->covers[i]));
    }
    return told;
}

void wp_stat_json_add(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, json_t *out)
{
    const Wp__HomeStat *stat = message->stat;
    wp_flag_add(out, "closable", wp_stat_can_close(row, message));
    if (!stat) {
        return;
    }
    if (wp_stat_is_delayed(row, message)) {
        json_t *delayed = json_pack("{s:b}", "dismissed", stat->dismissed);
        wp_name_add_phone(core, delayed, wp_address_of_chat(message->chat));
        json_object_set_new(out, "delayed", delayed);
    }
    if (wp_stat_can_acknowledge(message)) {
        json_object_set_new(out, "acknowledgeable", json_true());
        if (stat->declined_ms == 0) {
            json_object_set_new(out, "declinable", json_true());
        } else {
            json_object_set_new(out, "declined_here", own_decline_json(stat));
        }
    }
    if (stat->n_declines > 0) {
        json_object_set_new(out, "declined", notices_json(core, message, stat->declines, stat->n_declines));
    }
    if (stat->n_takers > 0) {
        json_object_set_new(out, "takers", notices_json(core, message, stat->takers, stat->n_takers));
    }
    if (stat->n_covers > 0) {
        json_object_set_new(out, "told", told_json(core, stat));
    }
    wp_flag_add(out, "notified", stat->notified);
    bool unanswered = wp_stat_is_unanswered(message);
    if (stat->closed && (unanswered || !wp_stat_has_answer(stat, WP__HOME_NOTICE__KIND__BY_COVER))) {
        json_object_set_new(out, "closed",
            json_pack("{s:I, s:s*}", "time", (json_int_t)stat->closed->time_ms, "by",
                stat->closed->by_sender ? "sender" : NULL));
    } else if (stat->answer) {
        json_object_set_new(out, "acknowledged", answer_json(core, message));
    }
    if (stat->close_ms && unanswered && !stat->closed) {
        const char *unsent = stat->close_error ? refusal_name(stat->close_error) : "queued";
        json_object_set_new(
            out, "closing", json_pack("{s:I, s:s}", "time", (json_int_t)stat->close_ms, "unsent", unsent));
    }
    if (wp_stat_is_overdue(stat) && unanswered && !stat->closed) {
        json_t *overdue =
            json_pack("{s:o, s:b}", "told", told_json(core, stat), "dismissed", stat->dismissed);
        wp_flag_add(overdue, "restored", stat->lapsed);
        wp_name_add_phone(core, overdue, wp_address_of_chat(message->chat));
        json_object_set_new(out, "overdue", overdue);
    }
    if (stat->cover_sender[0]) {
        json_object_set_new(out, "cover",
            json_pack("{s:o, s:o, s:I, s:o*, s:o*}", "sender", wp_peer_json(core, stat->cover_sender), "to",
                wp_peer_json(core, stat->cover_to), "time", (json_int_t)stat->cover_time_ms, "followed",
                stat->followed ? json_true() : NULL, "later", stat->had_earlier ? json_true() : NULL));
    }
}
