/* Plans are cached in memory, and keys in the contacts. The RPCs are named by MARK and the plan's number of
 * the question, never by a user, so that no message waits for one of them by mistake. */
#include "client/core/sending/held_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/prekeys.h"
#include "client/core/keys/shift_devices.h"
#include "client/core/pages/tracking.h"
#include "client/core/state/questions.h"
#include "proto/mailbox_key.h"

#define NEXT_COVERS_MAX 8U
#define MARK '+'
#define QUESTIONS_MAX 12U       /* The other places are for a message's own recipients. */
#define ROUND_TRIP_MAX_MS 1000U /* Also assumed until the first answer. */

static uint32_t round_trip_ms(const struct wp_core *core)
{
    return core->round_trip_ms ? core->round_trip_ms : ROUND_TRIP_MAX_MS;
}

/* The estimate rises at once and falls slowly. It uses only reads, since other RPCs wait for a commit. */
static void round_trip_measure(struct wp_core *core, const struct wp_question *question)
{
    if (question->asked_ms == 0 || question->start ||
        (strcmp(question->method, "devices") != 0 && strcmp(question->method, "plan") != 0)) {
        return;
    }
    uint64_t took_ms = wp_time_distance_ms(question->asked_ms, core->now_ms);
    uint32_t sample_ms = took_ms < ROUND_TRIP_MAX_MS ? (uint32_t)took_ms + 1 : ROUND_TRIP_MAX_MS;
    uint32_t smoothed_ms = (3 * core->round_trip_ms + sample_ms) / 4;
    core->round_trip_ms = sample_ms > smoothed_ms ? sample_ms : smoothed_ms;
}

bool wp_held_parts_wanted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    bool escalates = outgoing->lane == WP__LANE__STAT && (!outgoing->alone || outgoing->replay);
    if (outgoing->lane == WP__LANE__URGENT && core->policy.urgent_climbs) {
        escalates = wp_track_purpose(core, outgoing, letter) == WP__PURPOSE__PURPOSE_PAGE;
    }
    return letter->kind == WP__LETTER__KIND__TEXT && outgoing->message &&
           (escalates || wp_address_parse(outgoing->to).kind == WP_ADDRESS_ROLE);
}

[[nodiscard]] static int question_ask(void *context, const struct wp_plan_question *question)
{
    struct wp_core *core = context;
    unsigned open = 0;
    bool moving = false;
    uint32_t wait_ms = wp_plan_wait_ms(WP_HELD_WAIT_MS, round_trip_ms(core));
    for (const struct wp_question *at = core->questions; at < core->questions + WP_QUESTIONS_MAX; at++) {
        if (at->number && at->name[0] == MARK) {
            open++;
            moving = moving || at->asked_ms == 0 || core->now_ms - at->asked_ms < wait_ms;
        }
    }
    char name[16];
    Wp__PlanAsk plan = WP__PLAN_ASK__INIT;
    Wp__DevicesAsk devices = WP__DEVICES_ASK__INIT;
    (void)snprintf(name, sizeof name, "%c%lu", MARK, (unsigned long)question->number);
    plan.address = devices.user = wp_lend_text(question->subject);
    plan.step = question->query == WP_PLAN_STEP;
    int error = WP_E_FULL;
    if (open < QUESTIONS_MAX || question->query == WP_PLAN_ADDRESSEE) {
        error = question->query == WP_PLAN_KEYS ? wp_question_ask(core, "devices", name, NULL, &devices.base)
                                                : wp_question_ask(core, "plan", name, NULL, &plan.base);
    }
    return error == WP_E_FULL && question->hurries && !moving ? WP_E_UNAVAILABLE : error;
}

bool wp_held_parts_walk(struct wp_core *core, struct wp_plan_walk *walk)
{
    walk->sender = core->identity.user;
    walk->ask = question_ask;
    walk->context = core;
    walk->wait_ms = WP_HELD_WAIT_MS;
    walk->round_trip_ms = round_trip_ms(core);
    walk->now_ms = core->now_ms;
    return wp_plans_walk(core->plans, walk);
}

bool wp_held_parts_ready(struct wp_core *core, struct wp_outgoing *entry)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(entry->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, entry->to, address);
    if (entry->plan_since_ms == 0) {
        entry->plan_since_ms = entry->plan_began_ms = core->now_ms;
    }
    struct wp_plan_walk walk = {.address = address,
        .lane = (Wp__Lane)entry->lane,
        .skips_fallback = entry->lane != WP__LANE__STAT,
        .since_ms = entry->plan_since_ms,
        .began_ms = entry->plan_began_ms};
    bool ready = wp_held_parts_walk(core, &walk);
    entry->plan_began_ms = walk.began_ms;
    if (!ready && (core->plan_due_ms == 0 || walk.due_ms < core->plan_due_ms)) {
        core->plan_due_ms = walk.due_ms;
    }
    return ready;
}

bool wp_held_parts_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    if (!event->error) {
        round_trip_measure(core, question);
    }
    if (question->name[0] != MARK) {
        return false;
    }
    uint32_t number = (uint32_t)strtoul(question->name + 1, NULL, 10);
    wp_question_close(core, question);
    const char *user =
        wp_plans_answered(core->plans, number, event->error, event->answer.payload, core->now_ms);
    Wp__Devices nobody = WP__DEVICES__INIT;
    Wp__Devices *devices = &nobody;
    Wp__HomeContact *known;
    if (user && (event->error ? event->error == WP_E_UNKNOWN_RECIPIENT && !wp_contact_load(core, user, &known)
                              : !wp_schema_decode(&wp__devices__descriptor, event->answer.payload,
                                    &core->arena, (ProtobufCMessage **)&devices))) {
        (void)wp_contact_listed(core, user, devices, NULL);
    }
    return true;
}

/* The user's contact, unless it is so old that its prekeys may be deleted before the message expires. */
static const Wp__HomeContact *contact_get(struct wp_core *core, const char *user)
{
    Wp__HomeContact *contact;
    return wp_contact_load(core, user, &contact) == WP_OK &&
                   wp_time_distance_ms(contact->listed_ms, core->now_ms) < WP_PREKEY_LIFE_MS
               ? contact
               : NULL;
}

static bool gets_part(const struct wp_core *core, const Wp__HomeDevice *device)
{
    return device->listed && wp_device_is_present(core, device) && device->prekey;
}

static size_t parts_count(const struct wp_core *core, const Wp__HomeContact *contact)
{
    size_t count = contact && contact->mailbox_key.len > 0;
    for (size_t i = 0; contact && i < contact->n_devices; i++) {
        count += gets_part(core, contact->devices[i]);
    }
    return count;
}

bool wp_held_parts_reach(struct wp_core *core, const char *user)
{
    return parts_count(core, contact_get(core, user)) > 0;
}

/* A part for `device`, which needs only a name, a key id and a prekey. NULL after a failure or for a weak
 * key. */
static Wp__KeyPart *part_make(struct wp_core *core, struct wp_held_sealer *sealer, const char *user,
    const Wp__HomeDevice *device, const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    struct wp_buffer packed = WP_BUFFER_INIT;
    (void)snprintf(peer, sizeof peer, "%s/%s", user, device->device);
    int error = wp_held_seal(sealer, peer, device->prekey, key, &packed);
    Wp__KeyPart *part = error ? NULL : wp_arena_alloc(&core->arena, sizeof *part + packed.size);
    if (part) {
        wp__key_part__init(part);
        part->device = wp_text_copy(core, peer);
        part->key_id = device->key_id;
        part->part = wp_lend_bytes(memcpy(part + 1, packed.data, packed.size), packed.size);
    } else if (error != WP_E_UNTRUSTED) { /* A weak prekey costs only that device its part. */
        wp_core_fail(core, WP_E_NOMEM);
    }
    wp_buffer_free(&packed);
    return part;
}

Wp__KeyPart *wp_mailbox_part_make(struct wp_core *core, struct wp_held_sealer *sealer,
    const Wp__HomeContact *contact, const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    if (contact->mailbox_key.len != WP_MAILBOX_KEY_SIZE) {
        return NULL;
    }
    Wp__Prekey prekey = WP__PREKEY__INIT;
    Wp__HomeDevice mailbox = WP__HOME_DEVICE__INIT;
    prekey.key = contact->mailbox_key;
    mailbox.device = wp_lend_text(WP_MAILBOX_DEVICE);
    mailbox.key_id = wp_mailbox_key_id(contact->mailbox_key.data);
    mailbox.prekey = &prekey;
    return part_make(core, sealer, contact->name, &mailbox, key);
}

static void held_add(Wp__Sealed *sealed, Wp__KeyPart *part)
{
    if (part) {
        WP_ASSERT(sealed->n_held < WP_KEY_PARTS_MAX);
        sealed->held[sealed->n_held++] = part;
    }
}

/* An earlier try may have been accepted, so its people stay listed. */
static void planned_note(struct wp_core *core, int64_t key, const char *const *people, size_t count)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (count == 0 || wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    size_t before = message->n_planned;
    char **planned = (char **)wp_arena_alloc(&core->arena, (before + count) * sizeof(char *));
    if (!planned) {
        wp_core_fail(core, WP_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < before; i++) {
        planned[i] = message->planned[i];
    }
    message->planned = planned;
    for (size_t i = 0; i < count; i++) {
        if (!wp_message_plans_for(message, people[i])) {
            planned[message->n_planned++] = wp_lend_text(people[i]);
        }
    }
    if (message->n_planned > before) {
        wp_message_change(core, &row, message, wp_slice(NULL, 0));
    }
}

/* Only a STAT goes on to the last resort. */
static void covers_note(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const struct wp_plan_walk *walk)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    uint32_t end = walk->covers_end;
    if (outgoing->lane == WP__LANE__STAT) {
        end = walk->chain_end;
    }
    bool escalates = outgoing->lane == WP__LANE__STAT ||
                     (outgoing->lane == WP__LANE__URGENT && core->policy.urgent_climbs);
    if (!escalates || end == walk->covers_begin ||
        wp_message_get(core, outgoing->message, &row, &message) != WP_OK || message->n_next_covers > 0) {
        return;
    }
    for (uint32_t i = walk->covers_begin; i < end && message->n_next_covers < NEXT_COVERS_MAX; i++) {
        wp_names_add(core, &message->next_covers, &message->n_next_covers, walk->people[i]);
    }
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
}

size_t wp_held_parts_make(struct wp_core *core, const char **people, size_t count,
    struct wp_held_sealer *sealer, const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed)
{
    if (count == 0) {
        return 0;
    }
    size_t reached = 0;
    sealed->held = (Wp__KeyPart **)wp_arena_copy(core, NULL, 0, WP_KEY_PARTS_MAX * sizeof(Wp__KeyPart *));
    for (size_t i = 0; i < count && sealed->held && !core->failed; i++) {
        const Wp__HomeContact *contact = contact_get(core, people[i]);
        size_t before = sealed->n_held;
        if (!contact || before + parts_count(core, contact) > WP_KEY_PARTS_MAX) {
            continue;
        }
        for (size_t j = 0; j < contact->n_devices; j++) {
            if (gets_part(core, contact->devices[j])) {
                held_add(sealed, part_make(core, sealer, contact->name, contact->devices[j], key));
            }
        }
        held_add(sealed, wp_mailbox_part_make(core, sealer, contact, key));
        if (sealed->n_held > before) {
            people[reached++] = people[i];
        }
    }
    return reached;
}

int wp_held_parts_add(struct wp_core *core, const Wp__HomeOutgoing *outgoing, struct wp_held_sealer *sealer,
    const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(outgoing->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, outgoing->to, address);
    struct wp_plan_walk walk = {.address = address,
        .sender = core->identity.user,
        .skips_fallback = outgoing->lane != WP__LANE__STAT};
    (void)wp_plans_walk(core->plans, &walk);
    covers_note(core, outgoing, &walk);
    size_t reached = wp_held_parts_make(core, walk.people, walk.count, sealer, key, sealed);
    planned_note(core, outgoing->message, walk.people, reached);
    return core->failed;
}
