/* See history.h. */
#include "tests/sim/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/error.h"
#include "gateway/mqtt/positions.h"
#include "router/state/machine.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/disk.h"
#include "tests/sim/holder.h"
#include "tests/sim/people.h"
#include "tests/sim/ports.h"
#include "tests/sim/world.h"

#define MESSAGES_MAX 65536u
#define STREAMS_MAX 8192u
#define GIVEN_UP_MS_MIN 4500u /* a gateway gives a message up after 5 s */
#define LATE_MS_MAX 1500u     /* 1 s, and what the clocks that count may be apart */

static struct sim_message messages[MESSAGES_MAX];
static uint32_t message_count;
static uint32_t buckets[2 * MESSAGES_MAX]; /* place + 1 */
static uint64_t shown_count;
static uint64_t removed_devices;
static uint64_t last_shown[SIM_DEVICES_MAX][STREAMS_MAX]; /* number + 1 of the last first delivery */

static uint32_t bucket_of(const uint8_t id[WP_UUID_SIZE])
{
    uint32_t at = (uint32_t)(XXH3_64bits(id, WP_UUID_SIZE) % (2 * MESSAGES_MAX));
    while (buckets[at] && memcmp(messages[buckets[at] - 1].id, id, WP_UUID_SIZE) != 0) {
        at = (at + 1) % (2 * MESSAGES_MAX);
    }
    return at;
}

struct sim_message *sim_history_add(void)
{
    WP_ASSERT(message_count < MESSAGES_MAX);
    struct sim_message *message = &messages[message_count];
    uint8_t random[10];
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, message->id);
    message->published_us = sim_now_us();
    message->published_ms = sim_elapsed_min_ms();
    message->place = message_count;
    buckets[bucket_of(message->id)] = ++message_count;
    return message;
}

struct sim_message *sim_history_at(uint32_t place)
{
    return place < message_count ? &messages[place] : NULL;
}

struct sim_message *sim_history_find(const uint8_t id[WP_UUID_SIZE])
{
    uint32_t place = buckets[bucket_of(id)];
    return place ? &messages[place - 1] : NULL;
}

void sim_history_team_changes(uint32_t team, uint64_t devices, bool join)
{
    for (uint32_t i = 0; i < message_count; i++) {
        struct sim_message *message = &messages[i];
        if (message->team == team + 1 && message->state == SIM_UNKNOWN) {
            message->allowed |= join ? devices : 0;
            message->newcomers |= join ? devices : 0;
            message->recipients &= join ? ~UINT64_C(0) : ~devices;
        }
    }
}

void sim_history_sent_again(uint32_t sender)
{
    for (uint32_t i = message_count; i > 0; i--) {
        struct sim_message *message = &messages[i - 1];
        message->again = message->again || (message->sender == sender && message->state == SIM_UNKNOWN);
    }
}

typedef int rejected_fn(struct wp_machine *, const Wp__Header *, int);
rejected_fn __real_wp_stat_rejected, __wrap_wp_stat_rejected;
int __wrap_wp_stat_rejected(struct wp_machine *machine, const Wp__Header *header, int refusal)
{
    if (refusal == WP_E_ID_IN_FUTURE && sim_clocks_disturbed()) {
        struct sim_message *message = sim_history_find(header->message_id.data);
        if (message) {
            message->misdated = true;
        }
    }
    return __real_wp_stat_rejected(machine, header, refusal);
}

/* Whether it was accepted so late that a gateway may have given up its first attempt. The cluster's time does not
 * tell once clocks are wrong: it may have been corrected since, or have lost an outage. */
static bool may_be_given_up(const struct sim_message *message, uint64_t accepted_ms)
{
    if (sim_clocks_disturbed()) {
        return message->queued_us >= message->published_us + GIVEN_UP_MS_MIN * UINT64_C(1000);
    }
    return accepted_ms >= sim_wall_ms() - (sim_now_us() - message->published_us) / 1000 + GIVEN_UP_MS_MIN;
}

/* What a device sends again over another connection comes behind what it sent later, when the first one was
 * given up by the gateway (docs/integrator/mqtt.md), or refused (no space, mailbox full, no member yet), and the
 * device did not hear of it. Or when it was copied for the members of a team before this one joined. */
static bool may_be_late(const struct sim_message *message, uint32_t device, uint64_t accepted_ms)
{
    bool roomy = sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY;
    bool newcomer = !sim_cluster.plain_to_teams && (message->newcomers >> device & 1);
    if (message->before_recovery && (message->again || message->state == SIM_UNKNOWN)) {
        return true; /* The recovery may have kept an attempt that the old epoch never committed. */
    }
    return message->again &&
           (message->wavering || message->misdated || newcomer || !roomy ||
               may_be_given_up(message, accepted_ms) || sim_disks_full_us() >= message->published_us);
}

/* Wrong clocks make accepted_ms useless, so the true time counts. An outage with wrong clocks may not. */
static uint64_t age_ms(const struct sim_message *message, uint64_t accepted_ms)
{
    if (!sim_clocks_disturbed()) {
        return sim_wall_ms() > accepted_ms ? sim_wall_ms() - accepted_ms : 0;
    }
    return sim_clocks_restarted_since(message->published_us) ? 0 : (sim_now_us() - message->queued_us) / 1000;
}

static bool has_expired_early(const struct sim_message *message, uint64_t expired_ms)
{
    uint64_t ttl_ms = message->ttl_s * UINT64_C(1000);
    if (ttl_ms == 0) {
        return true;
    }
    if (sim_clocks_disturbed()) {
        return sim_elapsed_max_ms() < message->published_ms + ttl_ms;
    }
    return expired_ms + LATE_MS_MAX < sim_wall_ms() - (sim_now_us() - message->published_us) / 1000 + ttl_ms;
}

void sim_history_show(uint32_t device, const uint8_t id[WP_UUID_SIZE], uint64_t accepted_ms, bool dup)
{
    struct sim_message *message = sim_history_find(id);
    uint64_t bit = UINT64_C(1) << device;
    if (!message) {
        sim_breach("I1", "device %u shows a message that nobody sent", device);
        return;
    }
    WP_ASSERT(message->stream < STREAMS_MAX);
    if (message->state == SIM_REFUSED) {
        sim_breach(
            "I1", "device %u shows message %u, which was refused", device, (unsigned)(message - messages));
    }
    if (!(message->allowed & bit)) {
        sim_breach(
            "I4", "device %u shows message %u, which is for others", device, (unsigned)(message - messages));
    }
    if (message->surfaced & bit) {
        sim_breach("I3", "device %u shows message %u twice", device, (unsigned)(message - messages));
    }
    uint64_t *last = &last_shown[device][message->stream];
    if (!dup && !may_be_late(message, device, accepted_ms) && message->number + 1 < *last) {
        sim_breach("I2", "device %u shows message %u (number %llu of its stream) after number %llu", device,
            (unsigned)(message - messages), (unsigned long long)message->number,
            (unsigned long long)*last - 1);
    }
    if (message->ttl_s && age_ms(message, accepted_ms) > message->ttl_s * UINT64_C(1000) + LATE_MS_MAX) {
        sim_breach("I5", "device %u shows message %u %llu ms after its end", device,
            (unsigned)(message - messages),
            (unsigned long long)(age_ms(message, accepted_ms) - message->ttl_s * UINT64_C(1000)));
    }
    *last = message->number + 1 > *last ? message->number + 1 : *last;
    message->surfaced |= bit;
    shown_count++;
}

static void receipt_once(struct sim_message *message, const struct wp_connection_receipt *receipt)
{
    char person[16];
    unsigned user;
    snprintf(person, sizeof person, "%.*s", (int)receipt->person.size, (const char *)receipt->person.data);
    if (sscanf(person, "user-%u", &user) != 1 || user >= SIM_USERS_MAX) {
        sim_breach("I3", "a receipt of message %u is about \"%s\"", message->place, person);
        return;
    }
    uint16_t place =
        receipt->sequence ? wp_position_packet_id(WP__LANE__RECEIPT, receipt->sequence) : receipt->packet_id;
    /* A recovery may lose an acknowledgement and keep its receipt, which is then made again. */
    if (!message->before_recovery && message->receipts[user] && message->receipts[user] != place) {
        sim_breach("I3", "message %u has two receipts of %s", message->place, person);
    }
    message->receipts[user] = place;
}

void sim_history_receipt(const struct wp_connection_receipt *receipt)
{
    struct sim_message *message = sim_history_find(receipt->id);
    if (!message) {
        sim_breach("I1", "a receipt for a message that nobody sent");
        return;
    }
    sim_trace("receipt of message %u: %.*s %.*s %.*s", message->place, (int)receipt->person.size,
        (const char *)receipt->person.data, (int)receipt->state.size, (const char *)receipt->state.data,
        (int)receipt->error.size, (const char *)receipt->error.data);
    if (wp_slice_equal(receipt->state, wp_slice("queued", 6))) {
        return; /* a warning, not an end */
    }
    receipt_once(message, receipt);
    bool delivered = wp_slice_equal(receipt->state, wp_slice("delivered", 9));
    bool is_shown = message->surfaced != 0;
    if (delivered && wp_slice_equal(receipt->person, wp_text_slice(SIM_HOLDER_NAME))) {
        message->holder_delivered_ms = receipt->time_ms;
        is_shown = message->is_on_holder_phone;
    }
    if (delivered && message->unreported && !message->before_recovery) {
        sim_breach("I3", "quiet message %u is reported as delivered", message->place);
    } else if (delivered && !is_shown) {
        sim_breach("I1", "message %u is said to be delivered, and no device has it", message->place);
    } else if (wp_slice_equal(receipt->state, wp_slice("expired", 7)) && has_expired_early(message, receipt->time_ms)) {
        sim_breach("I5", "message %u expired early", message->place);
    }
}

const struct sim_message *sim_history_unended(uint32_t user)
{
    for (uint32_t i = 0; i < message_count; i++) {
        const struct sim_message *message = &messages[i];
        if (message->to_holder && message->state == SIM_ACCEPTED && !message->receipts[user] &&
            !(removed_devices >> message->sender & 1)) {
            return message;
        }
    }
    return NULL;
}

const char *sim_history_unreceipted(void)
{
    for (uint32_t i = 0; i < message_count; i++) {
        const struct sim_message *message = &messages[i];
        if (message->before_recovery || message->quiet || message->state != SIM_ACCEPTED ||
            sim_history_removed(message->sender)) {
            continue;
        }
        for (uint32_t user = 0; user < SIM_USERS_MAX; user++) {
            if (!message->receipts[user] && (message->recipients & sim_people_devices(1u << user))) {
                return sim_text("message %u gets no receipt of user-%u", i, user);
            }
        }
    }
    return NULL;
}

bool sim_history_removed(uint32_t device)
{
    return removed_devices >> device & 1;
}

void sim_history_device_removed(uint32_t device)
{
    removed_devices |= UINT64_C(1) << device;
    for (uint32_t i = 0; i < message_count; i++) {
        messages[i].recipients &= ~(UINT64_C(1) << device);
    }
}

/* How many messages each device may lack. When a mailbox keeps more than its bound, the oldest messages that
 * another device of the person has acknowledged go, though this one lags behind (docs/developer/reliability.md). As many as
 * the bound stay, so no more go than came beyond it. */
static void count_dropped_max(uint64_t dropped_max[SIM_DEVICES_MAX])
{
    uint64_t kept_max = WP_MAILBOX_KEPT_FACTOR * sim_cluster.mailbox_messages_max;
    uint64_t sent[SIM_DEVICES_MAX] = {0};
    for (uint32_t i = 0; i < message_count; i++) {
        uint64_t devices = messages[i].state == SIM_REFUSED ? 0 : messages[i].allowed;
        for (; devices; devices &= devices - 1) {
            sent[__builtin_ctzll(devices)]++;
        }
    }
    for (uint32_t i = 0; i < SIM_DEVICES_MAX; i++) {
        dropped_max[i] = sent[i] > kept_max ? sent[i] - kept_max : 0;
    }
}

uint64_t sim_history_missing(const struct sim_message *message)
{
    return message->recipients & ~(message->surfaced & message->acknowledged);
}

/* Whether every recipient has the message, or it may have been dropped for those that lack it. */
static bool is_settled(const struct sim_message *message, uint64_t dropped_max[SIM_DEVICES_MAX])
{
    uint64_t missing = sim_history_missing(message);
    for (; message->surfaced && missing; missing &= missing - 1) {
        uint64_t *left = &dropped_max[__builtin_ctzll(missing)];
        if (*left == 0) {
            return false;
        }
        --*left;
    }
    return missing == 0;
}

bool sim_history_complete(const struct sim_message **ret_missing)
{
    uint64_t dropped_max[SIM_DEVICES_MAX];
    count_dropped_max(dropped_max);
    for (uint32_t i = 0; i < message_count; i++) {
        const struct sim_message *message = &messages[i];
        if (message->state == SIM_ACCEPTED && message->ttl_s == 0 && !is_settled(message, dropped_max)) {
            *ret_missing = message;
            return false;
        }
    }
    return true;
}

void sim_history_counts(uint64_t *ret_sent, uint64_t *ret_accepted, uint64_t *ret_shown)
{
    *ret_sent = message_count;
    *ret_accepted = 0;
    *ret_shown = shown_count;
    for (uint32_t i = 0; i < message_count; i++) {
        *ret_accepted += messages[i].state == SIM_ACCEPTED;
    }
}

void sim_history_free(void)
{
    memset(messages, 0, message_count * sizeof *messages);
}
