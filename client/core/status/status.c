/* A status has few words, so it must never sound safer than the truth. Each function therefore tests the
 * worst case first. details.c gives the reasons. */
#include "client/core/status/status.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/people/names.h"
#include "client/core/status/home_caption.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/refusal.h"
#include "client/core/status/role_status.h"
#include "client/core/status/signed_out.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define SIGNATURE_WAIT_MS 15000U /* A taker's statement follows the cluster's report. */
#define UNSEEN_MS 1800000U
#define NOT_READ "Not read" /* In place of "Delivered", once the reader has signed out. */

static const struct {
    const char *code, *text;
} statuses[] = {
    [WP_CODE_SENDING] = {"sending", "Sending"},
    [WP_CODE_SENT] = {"sent", "Sent"},
    [WP_CODE_DELIVERED] = {"delivered", "Delivered"},
    [WP_CODE_READ] = {"read", "Read"},
    [WP_CODE_UNDELIVERED] = {"undelivered", "Not delivered: call"},
    [WP_CODE_WAITING] = {"waiting", "Waiting for "},
    [WP_CODE_UNANSWERED] = {"unanswered", "No answer: call"},
    [WP_CODE_TAKEN] = {"taken", "Taken by "},
    [WP_CODE_DONE] = {"done", "Done"},
    [WP_CODE_CLOSED] = {"closed", "Closed, not taken"},
    [WP_CODE_CORRECTED] = {"corrected", "Corrected"},
    [WP_CODE_WITHDRAWN] = {"withdrawn", "Withdrawn"},
};

static enum wp_status_code progress_of(int64_t state, bool is_warned)
{
    switch (state) {
    case WP__HOME_STATE__HOME_WAITING:
        return WP_CODE_SENDING;
    case WP__HOME_STATE__HOME_SENT:
        return is_warned ? WP_CODE_UNDELIVERED : WP_CODE_SENT;
    case WP__HOME_STATE__HOME_DELIVERED:
        return WP_CODE_DELIVERED;
    case WP__HOME_STATE__HOME_READ:
        return WP_CODE_READ;
    default:
        return WP_CODE_UNDELIVERED;
    }
}

static enum wp_status_code recipient_progress(const Wp__HomePerson *person)
{
    return progress_of(person->state, person->locked || person->unreachable);
}

/* The entry of the person to whom this user's message forwards its page, or NULL. */
static const Wp__HomePerson *new_reader_of(const Wp__HomeMessage *message)
{
    for (size_t i = 0; i < message->n_people; i++) {
        if (wp_message_introduces(message, message->people[i]->person) && message->thread->n_newcomers == 1) {
            return message->people[i];
        }
    }
    return NULL;
}

/* A team or role needs only one reader. Each person who was named must get the message. */
static enum wp_status_code delivery_of(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, size_t *ret_reached)
{
    const Wp__HomePerson *reader = new_reader_of(message);
    if (reader) { /* The others only learn of a forward, and need not have it. */
        enum wp_status_code code = recipient_progress(reader);
        if (code != WP_CODE_UNDELIVERED && wp_reply_is_awaited(core, message)) {
            return WP_CODE_SENDING;
        }
        return code;
    }
    if (wp_reply_is_to_system(message)) {
        if (wp_reply_is_awaited(core, message)) {
            return WP_CODE_SENDING;
        }
        return WP_CODE_SENT;
    }
    size_t counts[WP_CODE_UNDELIVERED + 1] = {0};
    bool has_missed = wp_stat_is_delayed(row, message);
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        enum wp_status_code code = recipient_progress(person);
        counts[code]++;
        has_missed = has_missed ||
                     (code == WP_CODE_UNDELIVERED && (person->outsider || wp_message_is_listed(message)));
    }
    *ret_reached = counts[WP_CODE_DELIVERED] + counts[WP_CODE_READ];
    /* With shared phones, chat waits for the next shift as a matter of course. */
    bool is_chat =
        message->lane == WP__LANE__ROUTINE && message->page_key == 0 && !wp_message_is_page(message);
    bool is_locked = message->locked && !(is_chat && core->policy.shift_hours > 0);
    enum wp_status_code code =
        progress_of(row->state, (is_locked || message->unreachable) && !message->direct);
    if (has_missed ||
        (code == WP_CODE_SENT && message->n_people > 0 && counts[WP_CODE_UNDELIVERED] == message->n_people)) {
        return WP_CODE_UNDELIVERED;
    }
    if (code != WP_CODE_UNDELIVERED && wp_reply_is_awaited(core, message)) {
        return WP_CODE_SENDING;
    }
    return code == WP_CODE_SENT && *ret_reached > 0 ? WP_CODE_DELIVERED : code;
}

void wp_work_get(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page,
    struct wp_work *ret_work)
{
    struct wp_work work = wp_home_work_get(core, row, page);
    /* The home refuses the acts of a group's former member, unless the page is theirs by name. */
    work.is_shut_out =
        page->is_from_former_group && !page->mine && !work.home.part.has_taken && work.home.part.turn == 0;
    if (work.is_shut_out) {
        work.is_open = work.is_escalating = work.home.summary.needs_person = work.home.summary.can_thank =
            false;
        work.can_take = work.can_decline = work.can_finish = work.can_forward = work.can_hide = false;
    }
    work.is_open = work.is_open || wp_refusal_needs_user(page);
    *ret_work = work;
}

/* How this user's own last answer stands, until it has left the device; otherwise WP_CODE_NONE. */
static enum wp_status_code answer_progress(const Wp__HomeMessage *page, const json_t *shown)
{
    static const char *const answers[] = {"acknowledged", "declined_here", "closing"};
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        const char *unsent = wp_json_string(json_object_get(shown, answers[i]), "unsent");
        if (unsent) {
            return strcmp(unsent, "queued") == 0 ? WP_CODE_SENDING : WP_CODE_UNDELIVERED;
        }
    }
    if (wp_page_has_unsent_act(page)) {
        return WP_CODE_SENDING;
    }
    return WP_CODE_NONE;
}

/* `work` is NULL unless the message is a page. */
static struct wp_caption status_of(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, const struct wp_work *work, enum wp_status_code delivery,
    const json_t *shown)
{
    const Wp__HomeNotice *withdrawn = wp_stat_of(message)->withdrawn;
    if (message->recall || withdrawn) {
        bool is_replaced = withdrawn && withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED;
        return (struct wp_caption){is_replaced ? WP_CODE_CORRECTED : WP_CODE_WITHDRAWN, NULL};
    }
    if (!work) {
        return (struct wp_caption){delivery, NULL};
    }
    enum wp_status_code unsent = answer_progress(message, shown);
    if (unsent != WP_CODE_NONE) {
        return (struct wp_caption){unsent, NULL};
    }
    return wp_home_caption(core, row, message, work, delivery);
}

static json_t *status_json(enum wp_status_code code, const char *name)
{
    json_t *out = json_pack("{s:s, s:s+, s:s*}", "code", statuses[code].code, "text", statuses[code].text,
        name ? name : "", "name", name);
    wp_flag_add(out, "failed", code == WP_CODE_UNDELIVERED || code == WP_CODE_UNANSWERED);
    return out;
}

json_t *wp_recipient_status_json(struct wp_core *core, const Wp__HomePerson *person)
{
    json_t *status = status_json(recipient_progress(person), NULL);
    if (!wp_reader_has_signed_out(core, person->person, person->state)) {
        return status;
    }
    if (person->state == WP__HOME_STATE__HOME_DELIVERED) {
        json_object_set_new(status, "text", json_string(NOT_READ));
    }
    json_object_set_new(status, "note", json_string("signed out"));
    return status;
}

static const char *name_of(struct wp_core *core, struct wp_caption status)
{
    if (status.code != WP_CODE_WAITING && status.code != WP_CODE_TAKEN) {
        return NULL;
    }
    if (!status.address) {
        return "somebody else";
    }
    return wp_name_in_sentence(core, status.address);
}

/* Replaces a callee who has no number by somebody who has one. `person` may be NULL. */
static void callee_fall_back(struct wp_core *core, json_t *callee, const char *person)
{
    if (!person || json_object_get(callee, "phone")) {
        return;
    }
    json_t *other = wp_peer_json(core, person);
    if (json_object_get(other, "phone")) {
        json_object_clear(callee);
        json_object_update(callee, other);
    }
    json_decref(other);
}

/* The other party or, if that has left or has no number, the latest cover or the role's holder. */
static json_t *callee_json(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, const char *responsible)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    if (!page->mine && !work->home.needs_call) {
        const char *asker = wp_page_next_asker(core, page);
        if (asker) {
            return wp_peer_json(core, asker);
        }
        const char *sender = page->service ? page->service->sender : stat->cover_sender;
        return wp_peer_json(core, sender[0] ? sender : page->from);
    }
    if (responsible) {
        json_t *person = wp_peer_json(core, responsible);
        const char *holder = work->home.holder;
        if (page->mine && holder && strcmp(holder, responsible) == 0) {
            callee_fall_back(core, person, wp_address_of_chat(page->chat)); /* The role's own telephone. */
        }
        return person;
    }
    json_t *callee = wp_peer_json(core, page->mine ? wp_address_of_chat(page->chat) : page->addressed);
    if (page->error == WP_E_UNKNOWN_RECIPIENT) {
        json_object_del(callee, "phone");
    }
    for (size_t i = stat->n_covers; i-- > 0;) {
        callee_fall_back(core, callee, stat->covers[i]);
    }
    callee_fall_back(core, callee, work->home.holder);
    return callee;
}

/* Whether another member has taken a team's recent STAT before this user has opened it. It may be a call for
 * everybody, such as an arrest. Older ones must not bury the open pages of somebody who returns to work. */
static bool is_unseen(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page,
    const struct wp_work *work)
{
    return page->lane == WP__LANE__STAT && wp_message_address(page).kind == WP_ADDRESS_TEAM &&
           wp_row_is_unread(row) && work->was_taken && !work->is_open && !work->is_finished &&
           work->home.part.turn == 0 && !work->home.part.has_taken &&
           work->home.part.state != WP_PART_DECLINED &&
           wp_time_distance_ms(core->now_ms, wp_message_written_ms(page)) < UNSEEN_MS;
}

/* The next step is then to choose somebody, and the status says whether that presses. */
static bool has_come_back(const struct wp_work *work)
{
    return work->home.summary.headline >= WP_HEADLINE_DECLINED && !work->is_escalating;
}

/* Whether the next step on an open page is this user's. page_row.c adds the unread replies. */
static bool needs_user(const struct wp_row *row, const Wp__HomeMessage *page, const struct wp_work *work,
    struct wp_caption status)
{
    if (status.code == WP_CODE_UNDELIVERED && !wp_stat_of(page)->dismissed) {
        return true;
    }
    return work->home.summary.needs_person ||
           (wp_row_is_unread(row) && work->home.part.state == WP_PART_DONE);
}

static json_t *work_json(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page,
    const struct wp_work *work, struct wp_caption status)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    const char *forwarder = work->home.part.forwarder;
    bool can_reopen = page->mine && work->is_finished && !work->is_withdrawn && !stat->closed;
    bool has_failed = row->state >= WP__HOME_STATE__HOME_EXPIRED || stat->delayed || wp_stat_is_overdue(stat);
    const char *alert = NULL, *hand_over = NULL;
    if (wp_work_is_ringing(page, work)) {
        alert = hand_over = "answer";
    } else if (work->is_forwarded_stat) {
        alert = "answer";
        hand_over = "forward";
    } else if (work->is_open && work->is_withdrawn) {
        alert = "changed";
        hand_over = "confirm";
    } else if (work->is_open && work->follows_role) {
        hand_over = "follow";
    } else if (work->is_open && !page->mine && work->can_forward) {
        hand_over = "forward";
    } else if (work->is_open && page->mine && !stat->dismissed && !has_come_back(work) &&
               (status.code == WP_CODE_UNANSWERED || (status.code == WP_CODE_UNDELIVERED && has_failed))) {
        alert = "call";
    }
    if (work->home.needs_call && !alert) {
        alert = "call";
    }
    if (work->warning.kind == WP_WARNING_FOLLOW_UP) {
        status.address = work->warning.awaited;
    }
    json_t *callee = callee_json(core, page, work, status.address);
    json_t *out = json_pack("{s:[s*, s*, s*, s*, s*, s*], s:s*, s:s*, s:o, s:I}", "actions",
        work->can_take ? "take" : NULL, work->can_decline ? "cant" : NULL,
        work->can_forward ? "forward" : NULL, work->can_finish ? "finish" : NULL,
        work->can_hide ? "hide" : NULL, can_reopen ? "reopen" : NULL, "alert", alert, "hand_over", hand_over,
        "call", callee, "version", (json_int_t)work->version);
    wp_flag_add(out, "open", work->is_open);
    wp_flag_add(out, "finished", work->is_finished);
    wp_flag_add(out, "passing_on", work->is_open && work->is_forwarding);
    wp_flag_add(out, "unseen", is_unseen(core, row, page, work));
    wp_flag_add(out, "needs_me",
        wp_json_true(out, "unseen") || (work->is_open && (alert || needs_user(row, page, work, status))));
    wp_flag_add(out, "untaken", work->is_escalating || !work->was_taken);
    if (forwarder && work->can_decline) {
        json_object_set_new(out, "forwarded_by", wp_person_json(core, forwarder));
        if (work->home.former_taker) {
            json_object_set_new(out, "had_by", wp_person_json(core, work->home.former_taker));
        }
    }
    wp_home_work_json_add(core, page, work, out);
    return out;
}

bool wp_reply_is_orphan(const Wp__HomeMessage *message, const json_t *shown)
{
    const Wp__Thread *thread = message->thread;
    return !json_object_get(shown, "page_key") && !message->is_page &&
           (message->page_key != 0 ||
               (thread && thread->page && (thread->is_chosen || !thread->quote) && message->lacks_page));
}

static json_t *caution_json(
    struct wp_core *core, const Wp__HomeMessage *message, struct wp_caption status, const json_t *shown)
{
    static const char *const doubts[] = {"replaced", "damaged", "missing", "notice", "cover"};
    const json_t *answer = json_object_get(shown, "acknowledged");
    bool is_claim = (status.code == WP_CODE_TAKEN || status.code == WP_CODE_DONE) && status.address;
    if (is_claim && wp_home_claim_is_unproven(core, message, status.address)) {
        return json_pack(
            "{s:s, s:s+}", "code", "check", "text", "Check with ", wp_display_name(core, status.address));
    }
    if (message->mine && !message->status && status.code == WP_CODE_TAKEN && answer &&
        !json_object_get(answer, "verified") && strcmp(message->stat->answer->name, status.address) == 0 &&
        wp_time_distance_ms(core->now_ms, message->stat->answer->time_ms) >= SIGNATURE_WAIT_MS) {
        return json_pack("{s:s, s:s+}", "code", "check", "text", "Check with ", name_of(core, status));
    }
    if (message->mine) {
        return NULL;
    }
    bool is_doubtful = message->is_ambiguous || wp_reply_is_orphan(message, shown) ||
                       (message->service && message->service->sender[0]) ||
                       wp_json_is(shown, "state", "unreadable");
    for (size_t i = 0; i < sizeof doubts / sizeof doubts[0]; i++) {
        is_doubtful = is_doubtful || json_object_get(shown, doubts[i]);
    }
    json_t *passed = wp_copy_caution_json(core, message, is_doubtful);
    if (passed || message->recall) {
        return passed;
    }
    if (is_doubtful || json_object_get(shown, "unauthenticated")) {
        return json_pack("{s:s, s:s}", "code", "check", "text", "Check with the sender");
    }
    json_t *time = json_object_get(shown, "claimed");
    bool is_late =
        json_object_get(shown, "late") && !message->passed_by[0]; /* Every forwarded text is old. */
    if (!time && (message->recovered || is_late)) {
        time = json_object_get(shown, "written");
    }
    if (!time) {
        return NULL;
    }
    return json_pack("{s:s, s:s, s:O}", "code", "written", "text", "Written at", "time", time);
}

static bool may_have_been_seen(const json_t *recalled)
{
    const char *outcome = wp_json_string(recalled, "outcome");
    return outcome && (strcmp(outcome, "read") == 0 || strcmp(outcome, "unconfirmed") == 0 ||
                          json_object_get(recalled, "copies"));
}

/* A page's headline says more, unless the page only waits. */
static void signed_out_add(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message,
    enum wp_status_code code, json_t *status, json_t *out)
{
    bool is_waiting = code == WP_CODE_SENT || code == WP_CODE_DELIVERED || code == WP_CODE_UNDELIVERED ||
                      (code == WP_CODE_WAITING && !message->status);
    const char *reader = wp_signed_out_reader(core, row, message);
    if (!reader) {
        return;
    }
    json_object_set_new(out, "signed_out", wp_person_json(core, reader));
    if (code == WP_CODE_DELIVERED) {
        json_object_set_new(status, "text", json_string(NOT_READ));
    }
    if (is_waiting && !json_object_get(status, "note")) {
        json_object_set_new(status, "note", json_sprintf("%s has signed out", wp_display_name(core, reader)));
    }
}

/* Replaces the words of a status that is no reason to call, although its code usually is. */
static void status_calm(json_t *shown, const char *text)
{
    json_object_set_new(shown, "text", json_string(text));
    json_object_del(shown, "failed");
}

void wp_status_json_add(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, json_t *out)
{
    struct wp_work work;
    bool is_page = wp_message_is_page(message);
    size_t reached = 0;
    enum wp_status_code delivery = WP_CODE_NONE;
    if (message->mine) {
        delivery = delivery_of(core, row, message, &reached);
    }
    if (is_page) {
        wp_work_get(core, row, message, &work);
        wp_page_parts_json_add(core, message, &work, out);
        wp_flag_add(out, "acknowledgeable", work.is_forwarded_stat);
        wp_flag_add(out, "declinable", work.is_forwarded_stat);
    }
    const struct wp_caption status = status_of(core, row, message, is_page ? &work : NULL, delivery, out);
    if (is_page) {
        json_object_set_new(out, "work", work_json(core, row, message, &work, status));
    }
    json_object_set_new(out, "caution", caution_json(core, message, status, out));
    if (status.code == WP_CODE_NONE) {
        return;
    }
    json_t *shown = status_json(status.code, name_of(core, status));
    json_t *link_note = wp_link_note(core, message), *page_note = NULL;
    if (is_page && !work.is_withdrawn) {
        wp_home_status_complete(core, message, &work, status, shown);
    }
    if (status.code == WP_CODE_UNDELIVERED && message->error == WP_E_RECALLED &&
        wp_forward_is_void(message, NULL)) {
        status_calm(shown, "Not forwarded"); /* The page stays with its forwarder, and says why. */
    } else if (wp_reply_is_to_system(message) && status.code != WP_CODE_SENDING) {
        status_calm(shown, "Kept on this page");
        page_note =
            json_sprintf("%s cannot read it", wp_display_name(core, wp_address_of_chat(message->chat)));
    }
    if (link_note) {
        json_object_set_new(shown, "note", link_note);
        wp_flag_add(shown, "failed", wp_link_has_failed(message));
    } else if (may_have_been_seen(json_object_get(out, "recalled"))) {
        json_object_set_new(shown, "note", json_string("may have been seen"));
        /* Whoever has read a corrected page gets the new text. Only a call replaces a withdrawn one. */
        wp_flag_add(shown, "failed", status.code == WP_CODE_WITHDRAWN);
    } else if (page_note) {
        json_object_set(shown, "note", page_note);
    } else if (!json_object_get(shown, "note") &&
               (status.code == WP_CODE_DELIVERED || status.code == WP_CODE_READ) && reached > 0 &&
               reached < message->n_people) {
        json_object_set_new(shown, "note", json_sprintf("%zu of %zu", reached, message->n_people));
    }
    json_decref(page_note);
    signed_out_add(core, row, message, status.code, shown, out);
    json_object_set_new(out, "status", shown);
}
