/* Why: what comes in is opened, stored, and only then acknowledged.
 *
 * Invariants:
 *   1. A message that was taken is known by its sender and id before its acknowledgement leaves: it may come
 * again, and its key opens only once.
 *   2. Whatever it holds, a message is acknowledged: one that cannot be opened is shown as such and answered
 * with a new session, so that the next ones can.
 *   3. The cluster chooses the sender and id of a delivery. So an id is recorded only for what opened, and
 * only an authenticated message keeps a later one with the same id out. */
#include "client/core/receiving/inbox.h"

#include <stdio.h>
#include <string.h>

#include "base/charset.h"
#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "client/core/directory/group_sync.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/history/original.h"
#include "client/core/history/photos.h"
#include "client/core/history/preferences.h"
#include "client/core/history/reports.h"
#include "client/core/history/sequence.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/released.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/outbox.h"
#include "client/core/outbox/reactions.h"
#include "client/core/pages/following.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/merge.h"
#include "client/core/pages/missing_link.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/pagers.h"
#include "client/core/pages/passed.h"
#include "client/core/pages/put_away.h"
#include "client/core/pages/relief.h"
#include "client/core/pages/replaced_page.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/stat_raise.h"
#include "client/core/pages/tracking.h"
#include "client/core/pages/wanted.h"
#include "client/core/recall/recall.h"
#include "client/core/recall/recall_outcome.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/receiving/role_messages.h"
#include "client/core/sending/act_text.h"
#include "client/core/state/effects.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define MENDED_MS 60000u /* a device gets a new session at most so often */
/* No user has this name. The ids under it were read on an earlier device, and their messages are not here. */
#define READ_EARLIER "/read"
/* Likewise, for the read marks of another device that have overtaken a message in a higher lane. */
#define READ_AHEAD "/ahead"

struct incoming {
    const struct wp_connection_message *message;
    char sender[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    char team[WP_NAME_SIZE_MAX + 1]; /* empty: to this person alone */
    struct wp_slice id;
    Wp__Lane lane;
    Wp__Sealing sealing;
    bool direct;                   /* It came on the direct path. */
    bool released;                 /* It came with a notice and a held key part. */
    bool linked;                   /* That notice was a link's. */
    char address[WP_ADDRESS_SIZE]; /* To which it was encrypted. */
    struct wp_unsealed unsealed;
};

static bool name_take(struct wp_slice from, char to[WP_NAME_SIZE_MAX + 1])
{
    if (!wp_address_valid_n((const char *)from.data, from.size)) {
        return false;
    }
    memcpy(to, from.data, from.size);
    to[from.size] = '\0';
    return true;
}

/* The lane of a signed letter is the one that its sender chose, whatever the cluster says. */
static void unsealed_note(struct incoming *in)
{
    in->sealing = wp_proof_sealing(in->unsealed.proof);
    if (in->unsealed.proof == WP_PROOF_SIGNATURE) {
        in->lane = in->unsealed.letter->lane;
    }
}

/* WP_E_NOT_FOUND: there is no part for this device. */
static int letter_open(struct wp_core *core, struct incoming *in)
{
    wp_address_format(in->team[0] ? WP_ADDRESS_TEAM : WP_ADDRESS_USER,
        in->team[0] ? in->team : core->identity.user, in->address);
    const struct wp_letter_bound bound = wp_letter_bound_to(in->sender, in->device, in->address, in->id.data);
    WP_TRY(wp_unseal(core, &bound, in->message->body, &in->unsealed));
    unsealed_note(in);
    return WP_OK;
}

/* Asks the sender for message `id` again, in a new session with the device `renew` unless that is empty. */
static void resend_ask(struct wp_core *core, const char *sender, ProtobufCBinaryData id, const char *renew)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_text_copy(core, sender);
    outgoing.renew = wp_text_copy(core, renew);
    letter.kind = WP__LETTER__KIND__CONFIRM;
    letter.read = &id;
    letter.n_read = 1;
    (void)wp_outbox_add(core, &outgoing, &letter);
}

/* The next letter tells the device that its last one was not read, in a session that is new. */
static void session_mend(struct wp_core *core, const struct incoming *in)
{
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    snprintf(peer, sizeof peer, "%s/%s", in->sender, in->device);
    bool lately = false;
    for (unsigned i = 0; i < sizeof core->mended / sizeof core->mended[0]; i++) {
        lately = lately || (strcmp(core->mended[i].peer, peer) == 0 &&
                               core->now_ms - core->mended[i].time_ms < MENDED_MS);
    }
    if (!lately) {
        unsigned place = core->mended_next++ % (sizeof core->mended / sizeof core->mended[0]);
        memcpy(core->mended[place].peer, peer, sizeof peer);
        core->mended[place].time_ms = core->now_ms;
    }
    resend_ask(core, in->sender, wp_binary(in->id), lately ? "" : in->device);
}

static Wp__HomeMessage message_of(
    struct wp_core *core, const struct incoming *in, const char *name, bool team)
{
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    char chat[WP_NAME_SIZE_MAX + 2];
    wp_address_format_chat(team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, name, chat);
    message.id = wp_binary(in->id);
    message.chat = wp_text_copy(core, chat);
    message.from = wp_text_copy(core, in->sender);
    message.from_device = wp_text_copy(core, in->device);
    message.time_ms = in->message->accepted_ms ? in->message->accepted_ms : core->now_ms;
    message.received_ms = core->now_ms;
    if (core->is_replaying) { /* It arrives only now, unless a read mark follows. */
        message.received_ms = core->replay.now_ms;
    }
    message.lane = in->lane;
    message.sealing = in->sealing;
    message.direct = message.unrecorded = in->direct;
    return message;
}

/* A letter cannot have been written after the cluster accepted it, whatever its sender's clock said. */
static uint64_t written_of(const Wp__Letter *letter, uint64_t accepted_ms)
{
    return letter->written_ms > 0 && letter->written_ms < accepted_ms ? letter->written_ms : accepted_ms;
}

/* The first message after a change of the sender's keys says so. */
static bool contact_changed(struct wp_core *core, const char *user)
{
    Wp__HomeContact *contact;
    if (wp_contact_load(core, user, &contact) != WP_OK || !contact->changed || contact->told) {
        return false;
    }
    contact->told = true;
    wp_contact_save(core, contact);
    return true;
}

/* Keeps the name of a missing predecessor. If only an unauthenticated copy of it came, asks for the original.
 */
static void gap_note(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message)
{
    message->before = letter->before;
    if (core->is_replaying || !wp_order_expects(core, letter) || !wp_order_misses(core, message)) {
        message->before = wp_binary(wp_slice(NULL, 0));
        return;
    }
    if (message->unrecorded) {
        return; /* The predecessor may still be queued in the cluster. */
    }
    wp_log(WP_LOG_WARN, "message_missing", "from=%s/%s", message->from, message->from_device);
    if (wp_order_arrival(core, message->from, wp_binary_slice(letter->before)) ==
        WP_ARRIVAL_UNAUTHENTICATED) {
        resend_ask(core, message->from, letter->before, "");
    }
}

/* Whether a resent message has been shown here and then deleted. */
static bool was_deleted(struct wp_core *core, const struct incoming *in, struct wp_slice id)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    return !wp_slice_equal(id, in->id) &&
           wp_order_arrival(core, in->sender, id) == WP_ARRIVAL_AUTHENTICATED &&
           wp_message_find(core, in->sender, id, &row, &message, person) == WP_E_NOT_FOUND;
}

/* The routed copy of a message has arrived. If it had come directly, it now gets the cluster's time, and what
 * was waiting for the cluster to know it is sent. */
static void direct_recorded(
    struct wp_core *core, const char *sender, struct wp_slice id, uint64_t accepted_ms)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    if (wp_message_find(core, sender, id, &row, &message, person) != WP_OK || !message->unrecorded) {
        return;
    }
    message->unrecorded = false;
    row.time_ms = message->time_ms = accepted_ms ? accepted_ms : message->time_ms;
    if (row.state == WP__HOME_STATE__HOME_SEEN) {
        wp_read_marks_send(core, sender, &message->id, 1);
        wp_track_opened(core, &row, message);
    }
    wp_message_change(core, &row, message, wp_slice(NULL, 0));
    wp_stat_received(core, row.key, id);
}

static void text_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter);

/* History has a recall in the place of its message. If the user had read that, it is rebuilt without its text, so
 * that it has its replies and answers, and the user learns that a page which they took no longer stands. */
static void outline_take(struct wp_core *core, const struct incoming *recall, const Wp__Letter *letter)
{
    const struct wp_slice id = wp_binary_slice(letter->id);
    if (!core->is_replaying || !letter->outline || letter->outline->recall || id.size != WP_UUID_SIZE ||
        (unsigned)letter->outline->lane > WP__LANE__STAT || wp_order_arrival(core, READ_EARLIER, id) == WP_ARRIVAL_NONE ||
        wp_order_arrival(core, recall->sender, id) != WP_ARRIVAL_NONE) {
        return;
    }
    struct wp_connection_message delivery = *recall->message;
    struct incoming in = *recall;
    delivery.accepted_ms = written_of(letter->outline, delivery.accepted_ms);
    in.message = &delivery;
    in.id = id;
    in.lane = letter->outline->lane;
    in.unsealed.proof = WP_PROOF_OWN; /* There is no signed original to keep. */
    text_take(core, &in, letter->outline);
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    if (wp_message_find(core, in.sender, id, &row, &message, person) == WP_OK) {
        row.state = WP__HOME_STATE__HOME_SEEN;
        wp_message_change(core, &row, message, wp_slice(NULL, 0));
    }
}

/* From another of this user's devices, `letter->to` is the chat. */
static void recall_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    bool own = strcmp(in->sender, core->identity.user) == 0;
    bool team = in->team[0] || (letter->to_team && wp_address_valid(letter->to));
    Wp__HomeMessage marker = message_of(core, in,
        in->team[0] ? in->team
        : team      ? letter->to
                    : in->sender,
        team);
    struct wp_address chat = wp_address_parse_chat(letter->to);
    marker.mine = own;
    marker.chat = own ? letter->to : marker.chat;
    if (!own && in->unsealed.proof == WP_PROOF_SIGNATURE) {
        outline_take(core, in, letter);
    }
    if (!own || (chat.kind != WP_ADDRESS_NONE && wp_address_valid(chat.name))) {
        wp_recall_take(core, letter, &marker);
    }
}

static void recall_reply_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    wp_recall_reply_take(core, in->sender, in->device, letter);
}

static void text_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    if (letter->recall && in->sealing == WP__SEALING__DEVICE) {
        recall_take(core, in, letter);
        return;
    }
    /* Sent again alone, it belongs where it was sent first, under its first id. */
    bool again = letter->id.len == WP_UUID_SIZE;
    bool team = in->team[0] || (again && !in->released && letter->to_team && wp_address_valid(letter->to));
    const char *name = in->team[0] ? in->team : team ? letter->to : in->sender;
    Wp__HomeMessage message = message_of(core, in, name, team);
    int64_t key = 0;
    if (again && was_deleted(core, in, wp_binary_slice(letter->id))) {
        return;
    }
    if (again) {
        message.id = letter->id;
        message.recovered = letter->recovered;
        /* the next one may name it so */
        wp_order_arrived(core, in->sender, wp_binary_slice(letter->id), in->sealing);
        if (!in->direct) {
            direct_recorded(core, in->sender, wp_binary_slice(letter->id), in->message->accepted_ms);
        }
    }
    bool is_strong = wp_proof_is_strong(in->unsealed.proof);
    if (is_strong && letter->passed && wp_passed_take(core, letter->passed, &message)) {
        wp_wanted_review(core);
        return;
    }
    message.changed =
        in->sealing == WP__SEALING__DEVICE && !in->unsealed.is_familiar && contact_changed(core, in->sender);
    /* A gateway always has the cluster's time; a device of 0.1.0 may have used its own clock. */
    if (letter->time_corrected || in->sealing == WP__SEALING__GATEWAY) {
        message.written_ms = written_of(letter, message.time_ms);
    } else {
        message.claimed_ms = written_of(letter, message.time_ms);
    }
    /* The cluster checks only the senders of what is addressed to the group itself. */
    message.non_member =
        team && (letter->non_member || (!in->team[0] && wp_groups_lacks(core, message.chat, in->sender)));
    if (team && letter->non_member) {
        wp_pagers_forget_member(core, message.chat, in->sender);
    }
    if (in->linked) {
        message.linked = true;
        wp_role_reply_take(core, letter->reply, &message);
    } else if (in->released) {                                /* Its predecessor was for the addressee. */
        bool unrouted = strcmp(in->address, in->sender) == 0; /* It was for a name that does not exist. */
        message.addressed = wp_text_copy(core, unrouted ? "" : in->address);
        message.unreached = unrouted;
        wp_unreached_take(core, &in->message->cover, &message);
    } else {
        gap_note(core, letter, &message);
    }
    if (!team && !in->released) {
        bool role = again && wp_address_parse(letter->to).kind == WP_ADDRESS_ROLE &&
                    wp_address_well_formed(letter->to);
        message.addressed = role ? letter->to : message.addressed;
        wp_role_reply_take(core, letter->reply, &message);
        wp_role_service_take(core, &in->message->service, &message);
        wp_unreached_service_take(core, in->message, &message);
    }
    if (wp_role_service_superseded(core, &message)) {
        return;
    }
    message.as_page = letter->as_page;
    message.is_announcement = letter->is_announcement && wp_group_id_of_chat(message.chat);
    int64_t page = wp_thread_file(core, is_strong ? letter->thread : NULL, in->team[0] != '\0', &message);
    wp_sequence_receive(core, letter, message.time_ms, &message);
    if (wp_message_is_listed(&message)) { /* It names the role only for older devices. */
        message.addressed = wp_lend_text("");
    }
    struct wp_slice text = wp_letter_text(core, letter, &message);
    struct wp_slice type = wp_slice(letter->content_type, strlen(letter->content_type));
    /* What is not text is stored as it is. */
    (void)wp_charset_decode(
        &text, in->sealing == WP__SEALING__PLAIN ? in->message->content_type : type, &core->arena);
    if (in->unsealed.proof == WP_PROOF_SIGNATURE) {
        wp_original_keep(core, &in->unsealed, in->address, in->id, text, &message);
    }
    wp_report_read(core, letter, &message);
    message.has_alert_key = letter->has_alert_key && in->sealing == WP__SEALING__GATEWAY;
    wp_stat_prepare(core, &message, in->message);
    wp_following_prepare(core, in->message, letter, &message);
    if (message.stat && in->released) {
        message.stat->covering = !in->message->cover.followed;
        message.stat->had_earlier = in->message->cover.is_later;
    }
    message.has_climbed = in->released && !in->linked && message.lane == WP__LANE__URGENT &&
                          in->sealing == WP__SEALING__DEVICE && !in->message->cover.followed &&
                          !message.unreached;
    if (wp_notice_absorb(core, &message)) {
        return;
    }
    Wp__HomeState state = WP__HOME_STATE__HOME_NEW;
    if (wp_role_service_confirms(core, &message)) {
        state = WP__HOME_STATE__HOME_SEEN;
        message.lane = WP__LANE__ROUTINE;
        if (core->policy.history_hours > 0) {
            wp_skip_marks_send(core, message.from, &message.id, 1);
        }
    }
    /* A quiet Thanks or forward needs no reading, even if it has overtaken its page. */
    if (message.thread && message.thread->is_quiet && message.thread->is_automatic &&
        !wp_message_introduces(&message, core->identity.user)) {
        state = WP__HOME_STATE__HOME_SEEN;
    }
    if (message.lane == WP__LANE__URGENT &&
        wp_order_arrival(core, READ_AHEAD, wp_binary_slice(message.id)) != WP_ARRIVAL_NONE) {
        state = WP__HOME_STATE__HOME_SEEN;
    }
    if (state == WP__HOME_STATE__HOME_NEW && wp_relief_covers(core, &message)) {
        state = WP__HOME_STATE__HOME_SEEN;
        message.is_set_aside = true;
    }
    bool is_new = wp_message_store(core, &message, state, text, letter->photo, &key) == WP_OK;
    if (is_new) {
        wp_thread_add(core, page, key, &message);
        wp_forward_take(core, page, &message);
        wp_stat_stored(core, key, page, &message);
        wp_report_file(core, key, &message);
        wp_following_stored(core, key, &message);
    }
    if (is_new && is_strong) {
        wp_replaced_page_end(core, letter, key, &message);
    }
    bool follows_role = message.thread && message.thread->page && wp_address_parse(message.addressed).kind == WP_ADDRESS_ROLE;
    if (is_new && !in->linked && message.lacks_page && (wp_message_is_listed(&message) || follows_role || wp_message_is_follow_up(&message))) { /* A resend brings the page. */
        resend_ask(core, in->sender, message.id, "");
    }
    wp_role_service_tell(core, &message);
    wp_restore_check_note(core, &message);
    if (page != 0 || wp_message_is_page(&message)) {
        wp_wanted_review(core);
    }
    if (again && is_strong && letter->first_sent_ms != 0 && message.lane != WP__LANE__ROUTINE && !in->direct) {
        wp_page_raised(core, key, in->id, written_of(letter, message.time_ms));
    }
    if (message.stat) {
        wp_stat_received(core, key, in->direct ? wp_slice(NULL, 0) : in->id);
        if (is_new && !wp_message_unauthenticated(core, &message)) {
            wp_notices_replace(core, key);
        }
    } else if (in->sealing != WP__SEALING__DEVICE || in->linked || wp_message_is_page(&message)) { /* It may have ended already. */
        wp_stat_catch_up(core, key, wp_binary_slice(message.id));
    }
}

/* A message can have several copies, in any order. */
static void members_take(struct wp_core *core, const Wp__Letter *copy, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    size_t room = 0;
    if (copy->n_members == 0 || wp_message_get(core, key, &row, &message) != WP_OK || message->posted ||
        strcmp(message->from_device, core->identity.device) == 0) {
        return;
    }
    for (size_t i = 0; i < copy->n_members && i < WP_PEOPLE_SHOWN; i++) {
        Wp__HomePerson *member = NULL;
        if (wp_address_valid(copy->members[i])) {
            member = wp_message_person(core, message, copy->members[i], &room);
        }
        if (member && member->state == WP__HOME_STATE__HOME_WAITING) {
            member->state = WP__HOME_STATE__HOME_SENT;
        }
    }
    message->people_known = message->posted = true;
    row.state = wp_outcome_of_all(message, (Wp__HomeState)row.state);
    wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

static void copy_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    int64_t key;
    bool has_failed = letter->kind == WP__LETTER__KIND__FAILED_COPY;
    bool role = letter->kind == WP__LETTER__KIND__ROLE_COPY ||
                (has_failed && wp_address_parse(letter->to).kind == WP_ADDRESS_ROLE);
    if (strcmp(in->sender, core->identity.user) != 0 ||
        !wp_address_valid(role ? wp_address_skip_sigil(letter->to, WP_ADDRESS_ROLE) : letter->to) ||
        letter->id.len != WP_UUID_SIZE) {
        return; /* only this person's own devices may say what this person sent */
    }
    Wp__HomeMessage message = message_of(core, in, letter->to, letter->to_team);
    struct wp_slice text = wp_photo_receive(core, letter, &message);
    message.id = letter->id;
    message.mine = true;
    message.received_ms = core->now_ms;
    if (strcmp(in->device, core->identity.device) == 0) { /* An earlier device had this one's name. */
        message.from_device = wp_lend_text("");
    }
    message.chat = role ? letter->to : message.chat;
    message.people_known = role;
    if (letter->raised) {
        message.lane = WP__LANE__STAT;
    } else if (letter->was_urgent) {
        message.lane = WP__LANE__URGENT;
    }
    message.reply = letter->reply;
    message.as_page = letter->as_page;
    message.is_announcement = letter->is_announcement && wp_group_id_of_chat(message.chat);
    bool has_list = letter->thread && letter->thread->n_people > 0;
    int64_t page = wp_thread_file(core, letter->thread, !has_list, &message);
    message.people_known = message.people_known || has_list;
    message.planned = letter->planned;
    message.n_planned = letter->n_planned;
    uint64_t accepted_ms = message.time_ms;
    message.time_ms = written_of(letter, accepted_ms);
    wp_sequence_receive(core, letter, accepted_ms, &message);
    Wp__HomeState state = WP__HOME_STATE__HOME_SENT;
    if (letter->kind == WP__LETTER__KIND__REFUSED_COPY) {
        message.lane = WP__LANE__STAT;
    }
    if (letter->kind == WP__LETTER__KIND__REFUSED_COPY || (has_failed && !letter->resent_to[0])) {
        state = WP__HOME_STATE__HOME_REFUSED;
        message.error = letter->refusal;
        message.reason = wp_text_copy(core, wp_error_text(letter->refusal));
    }
    int error = wp_message_store(core, &message, state, text, letter->photo, &key);
    if ((!error || error == WP_E_EXISTS) && state == WP__HOME_STATE__HOME_SENT) {
        members_take(core, letter, key);
        wp_replaced_page_end(core, letter, key, &message);
    }
    if (!error) {
        wp_thread_add(core, page, key, &message);
        wp_forward_take(core, page, &message);
        wp_stat_stored(core, key, page, &message);
        wp_outcomes_apply(core, wp_binary_slice(letter->id), key);
        if (letter->raised && wp_core_predates_epoch(core, in->message->accepted_ms)) {
            wp_stat_lapse(core, key, true);
        }
    }
    if (has_failed) {
        if (wp_address_valid(letter->resent_to)) {
            wp_outcome_add(core, wp_binary_slice(letter->id), letter->resent_to, WP__HOME_STATE__HOME_REFUSED,
                letter->refusal, accepted_ms);
        }
        return;
    }
    if (letter->resent_id.len == WP_UUID_SIZE && wp_address_valid(letter->resent_to)) {
        wp_message_resent(core, letter);
    }
    if (letter->raised || (letter->first_sent_ms != 0 && letter->was_urgent)) {
        wp_stat_raise_copied(core, letter);
    }
}

static void seen_elsewhere(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    row->state = WP__HOME_STATE__HOME_SEEN;
    if (core->is_replaying && message->received_ms > core->now_ms) {
        message->received_ms = message->time_ms;
    }
    wp_message_change(core, row, message, wp_slice(NULL, 0));
}

/* Another device has shown a placeholder or an unproven text. The real message with its id stays unread. */
static void unproven_read_take(struct wp_core *core, const Wp__Letter *letter)
{
    for (size_t i = 0; i < letter->n_read_unproven && i < WP_READ_MAX; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        char person[WP_NAME_SIZE_MAX + 1];
        struct wp_slice id = wp_binary_slice(letter->read_unproven[i]);
        if (id.size == WP_UUID_SIZE && wp_message_find(core, letter->to, id, &row, &message, person) == WP_OK &&
            row.state == WP__HOME_STATE__HOME_NEW && (message->lost || wp_message_unauthenticated(core, message) ||
                (core->is_replaying && message->lacks_page))) { /* replay_review.c has shown a notice in its place. */
            seen_elsewhere(core, &row, message);
        }
    }
}

/* From a recipient: it read ours. From an own device: it showed what `to` had sent. */
static void read_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    bool own = strcmp(in->sender, core->identity.user) == 0;
    if (own) {
        unproven_read_take(core, letter);
    }
    for (size_t i = 0; i < letter->n_read && i < WP_READ_MAX; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        char person[WP_NAME_SIZE_MAX + 1];
        struct wp_slice id = wp_binary_slice(letter->read[i]);
        if (id.size == WP_UUID_SIZE && !own) {
            wp_outcome_add(
                core, id, in->sender, WP__HOME_STATE__HOME_READ, WP_OK, written_of(letter, core->now_ms));
            wp_link_read_note(core, id, in->sender);
        } else if (id.size == WP_UUID_SIZE &&
                   wp_message_find(core, letter->to, id, &row, &message, person) == WP_OK &&
                   row.state == WP__HOME_STATE__HOME_NEW) {
            seen_elsewhere(core, &row, message);
            if (!letter->was_skipped && !core->is_replaying) {
                wp_track_opened(core, &row, message);
            }
        } else if (id.size == WP_UUID_SIZE && core->is_replaying) {
            wp_order_arrived(core, READ_EARLIER, id, WP__SEALING__DEVICE);
        } else if (id.size == WP_UUID_SIZE && wp_order_arrival(core, letter->to, id) == WP_ARRIVAL_NONE) {
            wp_order_arrived(core, READ_AHEAD, id, WP__SEALING__DEVICE);
        }
    }
}

static void answer_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    if (wp_proof_is_strong(in->unsealed.proof)) {
        wp_page_statement_take(core, in->sender, letter->answer, written_of(letter, core->now_ms));
    }
}

static void reaction_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    if (wp_proof_is_strong(in->unsealed.proof)) {
        wp_reaction_take(core, in->sender, letter->reaction);
    }
}

static void preference_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    if (strcmp(in->sender, core->identity.user) == 0 && wp_proof_is_strong(in->unsealed.proof) &&
        letter->preference) {
        (void)wp_preference_merge(core, letter->preference);
    }
}

/* A device could not read these; the session that this came in is new, so it gets them once more. */
static void confirm_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    for (size_t i = 0; i < letter->n_read && i < WP_READ_MAX; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        char person[WP_NAME_SIZE_MAX + 1];
        const char *own = core->identity.user;
        if (letter->read[i].len != WP_UUID_SIZE || strcmp(in->sender, own) == 0 ||
            wp_message_find(core, own, wp_binary_slice(letter->read[i]), &row, &message, person) != WP_OK) {
            continue;
        }
        /* A role's new holder can be faster than the notice that names them. */
        bool may_hold = message->thread && wp_message_address(message).kind == WP_ADDRESS_ROLE &&
                        wp_message_plans_for(message, in->sender);
        if ((may_hold || wp_message_had(message, in->sender)) && strcmp(message->from_device, core->identity.device) == 0) {
            size_t room = 0;
            (void)wp_message_again(core, &row, message, in->sender, &room);
        }
    }
}

static void unreadable_take(struct wp_core *core, struct incoming *in)
{
    int64_t key;
    in->sealing = WP__SEALING__DEVICE;
    Wp__HomeMessage message = message_of(core, in, in->team[0] ? in->team : in->sender, in->team[0] != '\0');
    wp_log(WP_LOG_WARN, "message_unreadable", "from=%s/%s", in->sender, in->device);
    if (strcmp(in->sender, core->identity.user) != 0) {
        (void)wp_message_add(core, &message, WP__HOME_STATE__HOME_UNREADABLE, wp_slice("", 0), &key);
    }
    session_mend(core, in);
}

/* A message that only a removed device could decrypt, and that nobody will resend unasked: an integration's, or
 * one in the history. It has not arrived, so it can still be sent under the same id. */
static void lost_take(struct wp_core *core, struct incoming *in)
{
    char text[2 * WP_NAME_SIZE_MAX + 160];
    int64_t key;
    in->sealing = WP__SEALING__GATEWAY;
    Wp__HomeMessage message = message_of(core, in, in->team[0] ? in->team : in->sender, in->team[0] != '\0');
    struct wp_row row;
    Wp__HomeMessage *notice;
    if (message.lane == WP__LANE__STAT && wp_stat_notice_find(core, &message, &row, &notice)) {
        return; /* The copy has come again after its notice, which takes a placeholder's place (merge.h). */
    }
    message.lost = true;
    if (core->is_replaying) { /* It may be long finished. The cluster announces a page that is still open. */
        message.lane = WP__LANE__ROUTINE;
    }
    snprintf(text, sizeof text,
        "A message from %s was sent to a device that you no longer have, and cannot be shown here. Ask %s "
        "what it said.",
        in->sender, in->sender);
    (void)wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, wp_slice(text, strlen(text)), &key);
}

static void letter_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    static void (*const takers[])(struct wp_core *, const struct incoming *, const Wp__Letter *) = {
        [WP__LETTER__KIND__TEXT] = text_take,
        [WP__LETTER__KIND__READ] = read_take,
        [WP__LETTER__KIND__COPY] = copy_take,
        [WP__LETTER__KIND__CONFIRM] = confirm_take,
        [WP__LETTER__KIND__ROLE_COPY] = copy_take,
        [WP__LETTER__KIND__REFUSED_COPY] = copy_take,
        [WP__LETTER__KIND__FAILED_COPY] = copy_take,
        [WP__LETTER__KIND__RECALL] = recall_take,
        [WP__LETTER__KIND__RECALL_REPLY] = recall_reply_take,
        [WP__LETTER__KIND__ANSWER] = answer_take,
        [WP__LETTER__KIND__REACTION] = reaction_take,
        [WP__LETTER__KIND__PREFERENCE] = preference_take,
    };
    bool signed_for = in->sealing == WP__SEALING__DEVICE;
    size_t kind = (size_t)letter->kind;
    if (in->unsealed.proof == WP_PROOF_BROKEN) {
        resend_ask(core, in->sender, wp_binary(in->id), "");
    }
    if (wp_groups_letter(core, in->sender, in->team, signed_for, letter)) {
        return;
    }
    /* Only devices with keys have more to say than a text; kinds of later versions are passed over. */
    if (kind < sizeof takers / sizeof takers[0] && takers[kind] &&
        (signed_for || kind == WP__LETTER__KIND__TEXT)) {
        takers[kind](core, in, letter);
    }
}

/* Takes the message that came with a notice. Returns false if the notice is to be shown: the message does not
 * open, or it has been here before and must ring again, as a STAT or as a page that reached nobody. */
static bool released_take(
    struct wp_core *core, const struct wp_connection_message *notice, const struct wp_released *released)
{
    if (!released->original) {
        return false;
    }
    const Wp__Header *header = released->original->header;
    struct incoming in = {
        .message = notice, .id = wp_binary_slice(header->message_id), .lane = notice->lane, .released = true};
    memcpy(in.address, released->address, sizeof in.address);
    snprintf(in.sender, sizeof in.sender, "%s", header->sender);
    snprintf(in.device, sizeof in.device, "%s", header->sender_device);
    enum wp_arrival earlier = wp_order_arrival(core, in.sender, in.id);
    if (earlier != WP_ARRIVAL_AUTHENTICATED && wp_released_open(core, released, &in.unsealed) != WP_OK) {
        wp_log(WP_LOG_WARN, "message_unreadable", "from=%s/%s", in.sender, in.device);
        if (header->to_role && header->sealing == WP__SEALING__DEVICE) { /* Its sender reads "delivered". */
            resend_ask(core, in.sender, header->message_id, "");
        }
        if (notice->lane == WP__LANE__STAT && !core->is_replaying) {
            wp_stat_unopened_queue(core, header);
        }
        return false;
    }
    unsealed_note(&in);
    if (earlier == WP_ARRIVAL_AUTHENTICATED ||
        (earlier != WP_ARRIVAL_NONE && in.sealing != WP__SEALING__DEVICE)) {
        return notice->lane != WP__LANE__STAT && !notice->cover.unreached;
    }
    wp_order_arrived(core, in.sender, in.id, in.sealing);
    letter_take(core, &in, in.unsealed.letter);
    return true;
}

/* The sender of a raised page gives her texts to its new home, which has yet to hear who has opened them. */
static void opening_repeat(struct wp_core *core, const char *writer, struct wp_slice id)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    char alias[WP_NAME_SIZE_MAX + 1];
    if (!core->is_replaying && wp_core_predates_epoch(core, wp_uuid7_time_ms(id.data)) &&
        wp_message_find(core, writer, id, &row, &text, alias) == WP_OK && wp_row_was_opened(&row, text)) {
        wp_act_opening_queue(core, text);
    }
}

/* Takes the message that came with a link's notice. Only a signed reply counts: anything else was not
 * written as a link. Returns false if there is none. */
static bool link_take(struct wp_core *core, const struct wp_connection_message *notice)
{
    struct wp_released released;
    if (!wp_released_read(core, notice, &released) || !released.original) {
        return false;
    }
    const Wp__Header *header = released.original->header;
    struct incoming in = {
        .message = notice, .id = wp_binary_slice(header->message_id), .released = true, .linked = true};
    memcpy(in.address, released.address, sizeof in.address);
    snprintf(in.sender, sizeof in.sender, "%s", header->sender);
    snprintf(in.device, sizeof in.device, "%s", header->sender_device);
    if (strcmp(in.sender, core->identity.user) == 0 ||
        wp_order_arrival(core, in.sender, in.id) == WP_ARRIVAL_AUTHENTICATED) {
        opening_repeat(core, in.sender, in.id);
        return true;
    }
    if (wp_released_open(core, &released, &in.unsealed) != WP_OK || in.unsealed.proof != WP_PROOF_SIGNATURE) {
        wp_log(WP_LOG_WARN, "message_unreadable", "from=%s/%s", in.sender, in.device);
        return false;
    }
    const Wp__Letter *letter = in.unsealed.letter;
    bool is_reply = letter->thread && letter->thread->page && !letter->passed;
    if (!(is_reply || (notice->link.is_enclosed && letter->passed)) || letter->lane == WP__LANE__STAT ||
        letter->recall) {
        return false;
    }
    unsealed_note(&in);
    if (notice->lane == WP__LANE__ROUTINE) { /* It rings only for whoever is responsible. */
        in.lane = WP__LANE__ROUTINE;
    }
    wp_order_arrived(core, in.sender, in.id, in.sealing);
    text_take(core, &in, letter);
    struct wp_row row;
    Wp__HomeMessage *page;
    /* The copy of a raised page has only its first ID. */
    if (is_reply && core->epoch != 0 && wp_reference_find(core, letter->thread->page, &row, &page) == WP_OK) {
        wp_page_raised(core, row.key, wp_slice(notice->link.page, WP_UUID_SIZE), 0);
    }
    return true;
}

void wp_inbox_take(struct wp_core *core, const struct wp_connection_message *message)
{
    struct incoming in = {.message = message, .id = wp_slice(message->id, WP_UUID_SIZE), .lane = message->lane};
    wp_effect_acknowledge(core, message->packet_id);
    if (!message->has_id || !name_take(message->sender, in.sender) ||
        !name_take(message->sender_device, in.device) ||
        (message->team.size > 0 && !name_take(message->team, in.team))) {
        wp_log(WP_LOG_WARN, "message_malformed", "%s", "");
        return;
    }
    if (wp_slice_equal(message->service.kind, wp_text_slice("status"))) {
        wp_stat_status_take(core, message->body);
        return;
    }
    if (wp_slice_equal(message->service.kind, wp_text_slice("session-ending"))) {
        return; /* It has woken the phone. The device's state shows the warning, also without a network. */
    }
    enum wp_arrival earlier = wp_order_arrival(core, in.sender, in.id);
    if (core->failed || earlier == WP_ARRIVAL_AUTHENTICATED) {
        direct_recorded(core, in.sender, in.id, message->accepted_ms);
        return;
    }
    if (earlier == WP_ARRIVAL_NONE && (wp_unreached_mark(core, message) || wp_following_absorb(core, message))) {
        wp_order_arrived(core, in.sender, in.id, in.sealing);
        return;
    }
    if (message->link.present) {
        if (earlier == WP_ARRIVAL_NONE && !link_take(core, message) && !message->link.is_enclosed) {
            wp_missing_link_add(core, message);
        }
        wp_order_arrived(core, in.sender, in.id, in.sealing);
        return;
    }
    Wp__Letter plain = WP__LETTER__INIT;
    in.unsealed.letter = &plain;
    int error = WP_OK;
    struct wp_released released;
    if (wp_released_read(core, message, &released)) {
        if (earlier == WP_ARRIVAL_NONE && released_take(core, message, &released)) {
            wp_order_arrived(core, in.sender, in.id, in.sealing);
            return;
        }
        plain.text = wp_binary(released.notice);
    } else if (message->sealing == WP__SEALING__PLAIN) {
        plain.text = wp_binary(message->body);
    } else {
        error = letter_open(core, &in);
    }
    if (error == WP_OK && (earlier == WP_ARRIVAL_NONE || in.sealing == WP__SEALING__DEVICE)) {
        wp_order_arrived(core, in.sender, in.id, in.sealing);
        letter_take(core, &in, in.unsealed.letter);
    } else if (error == WP_E_UNREADABLE) {
        unreadable_take(core, &in);
    } else if (error == WP_E_NOT_FOUND && (message->sealing == WP__SEALING__GATEWAY || core->is_replaying) &&
               strcmp(in.sender, core->identity.user) != 0) {
        lost_take(core, &in);
    }
}

bool wp_inbox_take_direct(struct wp_core *core, const Wp__DirectFrame *frame)
{
    const struct wp_connection_message message = {
        .lane = (Wp__Lane)frame->lane, .body = wp_binary_slice(frame->body)};
    struct incoming in = {
        .message = &message, .id = wp_binary_slice(frame->id), .lane = message.lane, .direct = true};
    memcpy(in.sender, core->channel.peer.user, sizeof in.sender);
    memcpy(in.device, core->channel.peer.device, sizeof in.device);
    if (letter_open(core, &in) != WP_OK || in.sealing != WP__SEALING__DEVICE) {
        return false;
    }
    const Wp__Letter *letter = in.unsealed.letter;
    if (letter->kind != WP__LETTER__KIND__TEXT || letter->to_team) {
        return false;
    }
    wp_order_arrived(core, in.sender, in.id, in.sealing);
    text_take(core, &in, letter);
    return true;
}
