/* What a mailbox has kept is taken from the receipts that senders got, and which keys a phone has from its
 * link. A key is known by its place in the order in which the keys became current, counted from 1. */
#include "tests/sim/replay.h"

#include "base/assert.h"
#include "proto/frame.h"
#include "router/state/directory/history.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/disk.h"
#include "tests/sim/holder.h"
#include "tests/sim/ports.h"

#define BATCH_MAX 16U /* Positions of one lane in an acknowledgement. */
#define BATCHES_MAX 512U
#define PUBLISHED_MAX 16U
#define SHIFT_MS_MAX 3000U

SIM_CHECK(
    i80_delivered, "I80-delivered", "a phone with history must be offered a message that was delivered");
SIM_CHECK(
    i80_waiting, "I80-waiting", "a phone with history must be offered a waiting message with a mailbox part");
SIM_CHECK(i80_secret, "I80-secret",
    "a phone is enrolled with secrets, which must not include that of the current key");
SIM_HAZARD(history_lost, "history-lost",
    "a new phone is not offered a delivered message, where mailboxes are small or a disk has been full");

struct signed_key {
    uint8_t body[128];
    Wp__Signed issuer, key;
    Wp__SignedMailboxKey item;
};

struct batch {
    uint64_t sequences[BATCH_MAX];
    struct sim_message *messages[BATCH_MAX]; /* NULL: a notice of the cluster. */
    uint32_t count, lane;
};

struct phone {
    struct signed_key next;
    Wp__GrantTerms terms;
    Wp__CommandGrantTerms link;
    Wp__CommandShiftEnd sign_out;
    uint32_t keys; /* It has the secrets of so many, if it got the history. */
    uint32_t number;
    uint64_t until_ms;
    bool was_seen, has_history, signs_out;
    struct batch owed; /* After the newest entry. */
};

struct acknowledgement {
    struct batch batch;
    Wp__Positions positions, *lanes;
    Wp__CursorAdvance advance, *advances;
    Wp__CommandCursors command;
};

static char user_name[] = SIM_HOLDER_NAME;

static struct {
    bool is_present, has_shift;
    uint64_t mailbox, key_id, keys_made;
    uint32_t key, acknowledgement_count, published_count;
    struct phone phones[SIM_PHONES_MAX];
    struct acknowledgement acknowledgements[BATCHES_MAX];
    struct signed_key published[PUBLISHED_MAX];
    Wp__CommandMailboxKey publications[PUBLISHED_MAX];
} replay;

void sim_replay_begin(bool is_present)
{
    replay.is_present = is_present;
}

bool sim_replay_present(void)
{
    return replay.is_present;
}

/* Gateways encrypt for the key; nobody checks its signatures. */
static Wp__SignedMailboxKey *key_make(struct signed_key *made)
{
    uint8_t bytes[WP_MAILBOX_KEY_SIZE];
    Wp__MailboxKey body = WP__MAILBOX_KEY__INIT;
    sim_random_bytes(bytes, sizeof bytes);
    body.version = 1;
    body.user = user_name;
    body.key = wp_lend_bytes(bytes, sizeof bytes);
    body.salt = wp_lend_bytes(bytes, WP_MAILBOX_SALT_SIZE);
    body.created_ms = ++replay.keys_made;
    *made = (struct signed_key){
        .issuer = WP__SIGNED__INIT, .key = WP__SIGNED__INIT, .item = WP__SIGNED_MAILBOX_KEY__INIT};
    made->key.body = wp_lend_bytes(made->body, wp__mailbox_key__pack(&body, made->body));
    made->item.issuer = &made->issuer;
    made->item.key = &made->key;
    return &made->item;
}

const Wp__CommandGrantTerms *sim_replay_link(uint32_t phone, Wp__CommandGrantAdd *grant, char *replaces)
{
    if (!replay.is_present || sim_chance(150)) {
        return NULL;
    }
    struct phone *linked = &replay.phones[phone];
    wp__grant_terms__init(&linked->terms);
    wp__command_grant_terms__init(&linked->link);
    linked->terms.next_key = key_make(&linked->next);
    linked->terms.current_id = replay.key_id;
    linked->terms.is_shift = sim_chance(500);
    linked->terms.secrets = grant->key;
    linked->keys = replay.key;
    linked->link.grant = grant;
    linked->link.terms = &linked->terms;
    if (replaces) {
        linked->link.replaces = replaces;
    }
    return &linked->link;
}

uint64_t sim_replay_shift_begin(uint32_t phone)
{
    if (replay.phones[phone].terms.is_shift) {
        replay.phones[phone].until_ms = sim_wall_ms() + sim_random(SHIFT_MS_MAX);
    }
    return replay.phones[phone].until_ms;
}

static const ProtobufCMessage *acknowledgement_make(const struct phone *phone)
{
    struct acknowledgement *made = &replay.acknowledgements[replay.acknowledgement_count++];
    *made = (struct acknowledgement){phone->owed, WP__POSITIONS__INIT, &made->positions,
        WP__CURSOR_ADVANCE__INIT, &made->advance, WP__COMMAND_CURSORS__INIT};
    for (uint32_t i = 0; i < made->batch.count; i++) {
        if (made->batch.messages[i]) {
            made->batch.messages[i]->is_on_holder_phone = true;
        }
    }
    made->positions.lane = (Wp__Lane)made->batch.lane;
    made->positions.sequence = made->batch.sequences;
    made->positions.n_sequence = made->batch.count;
    made->advance.mailbox = replay.mailbox;
    made->advance.device = phone->number;
    made->advance.acknowledged = &made->lanes;
    made->advance.n_acknowledged = made->command.n_advances = 1;
    made->command.advances = &made->advances;
    return &made->command.base;
}

const ProtobufCMessage *sim_replay_command(uint32_t phone, uint8_t *ret_command)
{
    struct phone *acting = &replay.phones[phone];
    if (!replay.is_present) {
        return NULL;
    }
    if (replay.key_id == 0 && replay.published_count < PUBLISHED_MAX) {
        Wp__CommandMailboxKey *command = &replay.publications[replay.published_count];
        wp__command_mailbox_key__init(command);
        command->user = user_name;
        command->key = key_make(&replay.published[replay.published_count++]);
        *ret_command = WP_COMMAND_MAILBOX_KEY;
        return &command->base;
    }
    if (acting->owed.count > 0 && replay.acknowledgement_count < BATCHES_MAX && sim_chance(600)) {
        *ret_command = WP_COMMAND_CURSORS;
        return acknowledgement_make(acting);
    }
    if (acting->until_ms && sim_chance(300)) {
        wp__command_shift_end__init(&acting->sign_out);
        acting->sign_out.user = user_name;
        acting->sign_out.number = acting->number;
        acting->signs_out = true;
        *ret_command = WP_COMMAND_SHIFT_END;
        return &acting->sign_out.base;
    }
    return NULL;
}

bool sim_replay_seal(struct sim_message *message, Wp__KeyPart *part)
{
    static char name[] = SIM_HOLDER_NAME "/" WP_MAILBOX_DEVICE;
    if (replay.key_id == 0 || sim_chance(300)) {
        return false;
    }
    message->holder_key = replay.key;
    part->device = name;
    part->key_id = replay.key_id;
    return true;
}

uint64_t sim_replay_readers(const struct sim_message *message)
{
    uint64_t phones = 0;
    for (uint32_t i = 0; message->holder_key > 0 && i < SIM_PHONES_MAX; i++) {
        if (replay.phones[i].has_history && replay.phones[i].keys >= message->holder_key) {
            phones |= UINT64_C(1) << i;
        }
    }
    return phones;
}

uint64_t sim_replay_retired(uint64_t time_ms)
{
    uint64_t phones = 0;
    for (uint32_t i = 0; replay.is_present && i < SIM_PHONES_MAX; i++) {
        const struct phone *phone = &replay.phones[i];
        if (phone->signs_out || (phone->until_ms && phone->until_ms <= time_ms)) {
            phones |= UINT64_C(1) << i;
        }
    }
    return phones;
}

bool sim_replay_has_shift(void)
{
    return replay.has_shift && !sim_clocks_disturbed();
}

/* The message's row; NULL if the mailbox has none. */
static const struct wp_row *row_find(
    const struct wp_mailbox *mailbox, const struct sim_message *message, uint32_t *ret_lane)
{
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t i = 0; i < mailbox->lanes[lane].count; i++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], i);
            if (memcmp(row->id, message->id, WP_UUID_SIZE) == 0) {
                *ret_lane = lane;
                return row;
            }
        }
    }
    return NULL;
}

/* A run is shorter than the history, which gives way only in a small mailbox or on a full disk. */
static void offer_check(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    bool is_whole = sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY && sim_disks_full_us() == 0;
    const struct sim_message *message;
    uint32_t offered = 0;
    for (uint32_t place = 0; (message = sim_history_at(place)); place++) {
        uint32_t lane = 0;
        const struct wp_row *row = message->to_holder ? row_find(mailbox, message, &lane) : NULL;
        bool is_delivered = message->holder_delivered_ms > mailbox->reused_ms;
        bool is_history = is_whole && is_delivered;
        bool is_waiting = row && !row->acknowledged && message->holder_key > 0;
        bool is_offered = row && wp_cursor_owing(&device->cursors[lane], row->sequence) == WP_OWED;
        bool is_kept = is_offered && row->expires_ms > machine->time_ms;
        if (is_history) {
            sim_count(&i80_delivered);
        } else if (is_delivered && !is_kept) {
            sim_count_page(&history_lost, message->id);
        }
        if (is_waiting) {
            sim_count(&i80_waiting);
        }
        if (is_history && !is_kept) {
            sim_breach("I80", "%s is not offered message %s, which was delivered", device->name,
                sim_id_text(message->id));
        }
        if (is_waiting && !is_offered) {
            sim_breach("I80", "%s is not offered message %s, which waits for it", device->name,
                sim_id_text(message->id));
        }
        offered += is_history;
    }
    sim_trace("holder: %s is offered %u delivered messages", device->name, offered);
}

static void owed_note(const struct wp_machine *machine, const struct wp_mailbox *mailbox, struct phone *phone)
{
    struct batch *owed = &phone->owed;
    owed->count = 0;
    for (uint32_t lane = WP_LANE_COUNT; lane-- > 0 && owed->count == 0;) {
        const struct wp_lane *rows = &mailbox->lanes[lane];
        struct wp_pending pending = {0};
        while (owed->count < BATCH_MAX && wp_machine_next_pending(machine, mailbox->number, phone->number,
                                              (Wp__Lane)lane, pending.sequence, machine->time_ms, &pending)) {
            owed->lane = lane;
            owed->messages[owed->count] =
                sim_history_find(wp_lane_row(rows, wp_lane_find(rows, pending.sequence))->id);
            owed->sequences[owed->count++] = pending.sequence;
        }
    }
}

void sim_replay_look(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const uint32_t *phones)
{
    uint64_t key_id = wp_history_current_id(machine, mailbox);
    uint32_t newcomers = 0;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        newcomers += !replay.phones[phones[i]].was_seen;
    }
    replay.has_shift = false;
    for (uint32_t i = 0; replay.is_present && i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        struct phone *phone = &replay.phones[phones[i]];
        if (!phone->was_seen) {
            phone->was_seen = true;
            phone->number = device->number;
            phone->has_history = replay.key_id != 0 && phone->terms.current_id == replay.key_id;
            if (newcomers > 1) { /* One entry has brought a key that was never seen as current. */
                phone->has_history = device->enrolled->has_history;
            }
            if (device->enrolled->secrets) {
                sim_count(&i80_secret);
            }
            if (phone->has_history) {
                offer_check(machine, mailbox, device);
            }
        }
        if (device->enrolled->secrets && phone->terms.current_id == key_id) {
            sim_breach("I80", "%s is given the secret of the current mailbox key", device->name);
        }
        replay.has_shift = replay.has_shift || phone->until_ms != 0;
        owed_note(machine, mailbox, phone);
    }
    replay.key += key_id != replay.key_id;
    replay.key_id = key_id;
    replay.mailbox = mailbox->number;
}
