/* The epoch is stored in the transaction that queues the replays, so a crash loses neither.
 *
 * A replay goes to one recipient, or to a role, under a new id. Under the old one, a team's shard that
 * survived would discard it although a member's shard lost the copy, and a lost receipt would never be made
 * again. An open STAT goes to its whole team instead, so that it has one deadline and one chain of covers. */
#include "client/core/receiving/epoch.h"

#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/stat_raise.h"
#include "client/core/pages/tracking.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/recall/recall.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/sending/act_text.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define DAY_S (24U * 3600)
#define TTL_DEFAULT_S (7 * DAY_S) /* If the gateway does not name the policy. */
#define LAPSE_AGE_MAX_S (7 * DAY_S)
#define QUEUED_MAX (WP_OUTBOX_MAX / 2) /* Replays leave room for new messages. */

static const char value_name[] = "epoch";

int wp_device_epoch_load(struct wp_core *core)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, value_name, &value);
    bool stored = !error && value.size == 16;
    core->epoch = stored ? wp_get_u64le(value.data) : 0;
    core->epoch_max = stored ? wp_get_u64le(value.data + 8) : 0;
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

/* The head of the next row, or NULL at the end or after a failure. Resets the arena. */
static void *head_next(
    struct wp_core *core, struct wp_scan *scan, const ProtobufCMessageDescriptor *type, struct wp_row *row)
{
    ProtobufCMessage *head = NULL;
    wp_arena_reset(&core->arena);
    int error = core->failed ? core->failed : wp_store_next(core->store, scan, row);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return error || wp_row_head(core, row, type, &head) ? NULL : head;
}

static void contacts_expire(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_CONTACTS};
    struct wp_row row;
    for (Wp__HomeContact *contact; (contact = head_next(core, &scan, &wp__home_contact__descriptor, &row));) {
        contact->stale = true;
        wp_row_save(core, WP_TABLE_CONTACTS, &row, &contact->base, wp_slice(NULL, 0));
    }
}

static uint64_t age_s(const struct wp_core *core, const Wp__HomeMessage *message)
{
    return core->now_ms > message->time_ms ? (core->now_ms - message->time_ms) / 1000 : 0;
}

/* A closing that is still queued counts, because it does not name the id of a replay. */
static bool is_closed(const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    return stat && (stat->closed || (stat->close_ms && !stat->close_error));
}

/* Fills in all but the recipient. A time to live of 0 means that the message has expired or is damaged. */
[[nodiscard]] static int replay_prepare(struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, uint32_t ttl_default_s, Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    int error = wp_message_letter(core, row, message, outgoing, letter);
    if (error) {
        return error;
    }
    ProtobufCBinaryData wire_id = message->wire_id.len > 0 ? message->wire_id : message->id;
    uint32_t ttl_s = message->ttl_s ? message->ttl_s : ttl_default_s;
    letter->id = message->letter_id.len > 0 ? message->letter_id : wire_id;
    struct wp_address to = wp_message_address(message);
    wp_resend_address(message, wp_address_parse_chat(message->chat).name, letter);
    for (size_t i = 0; i < message->n_people; i++) {
        letter->recovered = letter->recovered || message->people[i]->recovered;
    }
    outgoing->alone = outgoing->replay = true;
    outgoing->ttl_s = age_s(core, message) < ttl_s ? ttl_s - (uint32_t)age_s(core, message) : 0;
    if (row->is_damaged) {
        outgoing->ttl_s = 0;
    }
    if (message->stat && (!wp_stat_is_unanswered(message) || is_closed(message))) {
        outgoing->lane = WP__LANE__ROUTINE; /* It is settled, so it must not ring. */
    } else if (outgoing->lane == WP__LANE__STAT && age_s(core, message) > WP_STAT_RAISE_AGE_MAX_S) {
        outgoing->lane = WP__LANE__URGENT;
    }
    if (message->sealing == WP__SEALING__PLAIN && to.kind == WP_ADDRESS_USER) {
        outgoing->id = wire_id; /* An integration has nothing else to recognise a duplicate by. */
        outgoing->submitted = true;
    } else if (outgoing->lane == WP__LANE__STAT) {
        outgoing->resends = wire_id;
    }
    return WP_OK;
}

[[nodiscard]] static int replay_queue(
    struct wp_core *core, Wp__HomeOutgoing outgoing, const Wp__Letter *letter, char *person)
{
    if (outgoing.ttl_s == 0) {
        return WP_E_EXPIRED;
    }
    outgoing.to = person;
    return core->outgoing_count < QUEUED_MAX ? wp_outbox_add(core, &outgoing, letter) : WP_E_FULL;
}

/* Queues an open page for its own address, and returns whether it did. A group may have gained members, who
 * must not get its earlier messages. */
static bool page_raise(
    struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeOutgoing outgoing, Wp__Letter raised)
{
    const Wp__Letter *letter = &raised;
    if (outgoing.lane == WP__LANE__ROUTINE || outgoing.lane != message->lane ||
        wp_group_id_of_chat(message->chat)) {
        return false;
    }
    raised.first_sent_ms = message->time_ms;
    outgoing.raises = true;
    if (letter->to_team) {
        outgoing.to_team = true;
        outgoing.alone = false;
    }
    return replay_queue(core, outgoing, letter, letter->to) == WP_OK;
}

/* What cannot be replayed ends here, because its receipt may never come. After `raised`, only a team's
 * outsiders still need a copy. */
static void copies_replay(struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeOutgoing outgoing,
    const Wp__Letter *letter, bool raised)
{
    /* The cluster does not check a replay against a group. Somebody who was removed just before the message
     * was accepted may be among its people, and has no receipt. */
    const Wp__HomeGroup *group = wp_group_id_of_chat(message->chat) ? wp_groups_find(core, letter->to) : NULL;
    bool has_list = letter->to_team || wp_message_is_listed(message);
    size_t count = has_list ? message->n_people : 1;
    for (size_t i = 0; i < count && !core->failed; i++) {
        if (has_list && message->people[i]->state != WP__HOME_STATE__HOME_SENT) {
            continue;
        }
        if (raised && !(letter->to_team && message->people[i]->outsider)) {
            continue;
        }
        char *person = has_list ? message->people[i]->person : letter->to;
        Wp__HomeOutgoing copy = outgoing;
        copy.lane = letter->to_team ? wp_message_lane_for(message->people[i], copy.lane) : copy.lane;
        copy.lane = wp_message_is_listed(message) ? wp_reply_lane(message, person) : copy.lane;
        copy.resends.len = copy.lane == WP__LANE__STAT ? copy.resends.len : 0;
        bool gone = group && group->epoch > 0 && !wp_groups_lists(group->members, group->n_members, person);
        int error = gone ? WP_E_UNKNOWN_RECIPIENT : replay_queue(core, copy, letter, person);
        if (error) {
            wp_outcome_add(core, wp_binary_slice(message->id), person,
                error == WP_E_EXPIRED ? WP__HOME_STATE__HOME_EXPIRED : WP__HOME_STATE__HOME_REFUSED,
                error == WP_E_EXPIRED ? WP_OK : error, core->now_ms);
        }
    }
}

/* The note of a forward would arrive without its page, so the user is asked to send a new page. */
static bool forward_refuse(struct wp_core *core, int64_t key, const Wp__HomeMessage *note)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (!note->thread || note->thread->n_newcomers == 0) {
        return false;
    }
    for (size_t i = 0; i < note->n_people; i++) {
        if (note->people[i]->state == WP__HOME_STATE__HOME_SENT &&
            wp_message_introduces(note, note->people[i]->person) &&
            wp_message_get(core, note->page_key, &row, &page) == WP_OK) {
            wp_act_text_refuse(core, page, key, "the page is no longer tracked");
            wp_message_change(core, &row, page, wp_slice(NULL, 0));
            break;
        }
    }
    return true;
}

static bool is_open(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    return wp_stat_is_open(row, message) || wp_urgent_page_is_open(core, row, message);
}

/* Whether the text will go to the new home of its page, which is older and so is raised after it. */
static bool follows_raise(struct wp_core *core, const Wp__HomeMessage *text)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    return text->link && wp_message_is_listed(text) &&
           wp_message_get(core, text->page_key, &row, &page) == WP_OK && is_open(core, &row, page) &&
           page->status && !wp_group_id_of_chat(page->chat) && age_s(core, page) <= WP_STAT_RAISE_AGE_MAX_S &&
           strcmp(page->from_device, core->identity.device) == 0;
}

/* Returns whether the message is raised. A closed STAT asks nothing of those who lack it. */
static bool message_replay(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, uint32_t ttl_default_s)
{
    Wp__HomeOutgoing outgoing;
    Wp__Letter letter;
    bool open = is_open(core, row, message);
    bool undelivered = row->state == WP__HOME_STATE__HOME_SENT && !message->recall && !is_closed(message);
    bool raised = false;
    if ((open || undelivered) && strcmp(message->from_device, core->identity.device) == 0 &&
        !forward_refuse(core, row->key, message) &&
        replay_prepare(core, row, message, ttl_default_s, &outgoing, &letter) == WP_OK) {
        raised = open && page_raise(core, message, outgoing, letter);
        if (raised && message->lane == WP__LANE__URGENT) {
            wp_former_home_end(core, row->key);
        }
        if (undelivered && !follows_raise(core, message)) {
            copies_replay(core, message, outgoing, &letter, raised);
        }
    }
    if (open && !raised) {
        wp_stat_lapse(core, row->key, true);
    }
    return raised;
}

/* A page that the cluster has yet to accept gets its home in the new epoch. */
static void page_untrack(struct wp_core *core, int64_t key, bool is_recent)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) != WP_OK || row.state == WP__HOME_STATE__HOME_WAITING ||
        page->unrecorded) {
        return;
    }
    page->is_untracked = true;
    if (is_recent) {
        wp_message_change_quietly(core, &row, page);
    } else {
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    }
}

static void history_replay(struct wp_core *core, uint32_t ttl_default_s)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .down = true};
    struct wp_row row;
    for (Wp__HomeMessage *message; (message = head_next(core, &scan, &wp__home_message__descriptor, &row));) {
        bool is_recent = age_s(core, message) < (uint64_t)LAPSE_AGE_MAX_S, is_raised = false;
        if (is_recent || row.state == WP__HOME_STATE__HOME_SENT) {
            wp_recall_repeat(core, &row, message);
            is_raised = message->mine && message_replay(core, &row, message, ttl_default_s);
        }
        if (!is_raised && wp_page_has_home(message)) {
            page_untrack(core, row.key, is_recent);
        }
        if (!message->mine && age_s(core, message) < (uint64_t)DAY_S) {
            wp_stat_acknowledge_again(core, row.key, message);
            if (row.state == WP__HOME_STATE__HOME_SEEN && message->page_key == 0) {
                wp_track_opened(core, &row, message);
            }
        }
    }
}

void wp_device_epoch_take(struct wp_core *core, const struct wp_connection_event *up)
{
    uint8_t value[16];
    if (up->epoch == core->epoch) {
        return;
    }
    wp_log(WP_LOG_INFO, "cluster_epoch", "epoch=%llu before=%llu", (unsigned long long)up->epoch,
        (unsigned long long)core->epoch);
    core->epoch = up->epoch;
    core->epoch_max = up->epoch > core->epoch_max ? up->epoch : core->epoch_max;
    wp_put_u64le(value, core->epoch);
    wp_put_u64le(value + 8, core->epoch_max);
    wp_core_fail(core, wp_store_value_save(core->store, value_name, wp_slice(value, sizeof value)));
    wp_questions_free(core); /* An unanswered upload may hold one-time keys that were already given out. */
    wp_restore_check_begin(core);
    contacts_expire(core);
    history_replay(core, up->ttl_default_s ? up->ttl_default_s : TTL_DEFAULT_S);
    wp_outbox_free(core);
    wp_core_fail(core, wp_outbox_load(core));
    wp_core_fail(core, wp_name_cache_load(core));
}
