/* The operator chooses each command from the newest applied state and ignores refusals, because a command
 * that timed out may take effect at any later time. The checks take a message's kind and recipients from the
 * history, never from the replica. */
#include "tests/sim/holder.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/certificate.h"
#include "proto/frame.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"
#include "tests/sim/push.h"
#include "tests/sim/replay.h"

#define PHONES_AT_ONCE 3u
#define STEP_US 20000u
#define PAUSE_US_MAX 500000u
#define STALLED_US 60000u
#define GRANT_LIFE_MS 3600000u

/* A phone has its own commands, so that a late attempt says what the first one said. */
struct phone {
    char name[16], address[32];
    uint8_t key[32], certificate[192], issuer[32];
    bool withdrawn; /* Its link was voided, or its issuer revoked, before it tried to enrol. */
    Wp__CommandIssuersRevoke revoke;
    const struct phone *replaces;
    Wp__CommandGrantAdd grant;
    Wp__CommandGrantReplace replace;
    Wp__CommandAttach attach;
    Wp__CommandDeviceEnrol enrol;
    Wp__CommandPrekeysPut prekeys;
    Wp__CommandDeviceLock lock, unlock;
    Wp__CommandDeviceRemove remove;
    Wp__CommandPushSet push;
};

/* The mailbox after the newest entry; the sets have a bit for each phone. */
struct view {
    uint64_t index;
    uint64_t epoch, journalled;
    bool exists, deactivated, person, off_duty;
    uint64_t phones, locked, with_prekey, with_push;
};

static char user_name[] = SIM_HOLDER_NAME;
static uint8_t any_signed[] = {0x0a, 1, 's'};

static struct {
    bool present, leaving;
    struct view view;
    struct sim_order *order;
    struct phone *granted; /* Enrols next. */
    bool grant_sure;       /* Its grant was accepted, and no attempt can still arrive. */
    uint64_t next_us;
    uint64_t reused_index, reused_ms;   /* The last reuse of the name, in elapsed time (clocks.h). */
    uint64_t indexes[SIM_SHARDS + 1];   /* Newest entry of each shard. */
    uint64_t outbox_us[SIM_SHARDS + 1]; /* When that entry left items in the outbox; 0 if it left none. */
    uint32_t phone_count;
    struct phone phones[SIM_PHONES_MAX];
    Wp__CommandUserAdd add;
    Wp__CommandUserDeactivate deactivate;
    Wp__CommandUserReuse reuse;
    Wp__CommandDeviceRelease release;
    Wp__CommandGrantsVoid void_links;
    bool released; /* Once in a run, a release meets a locked phone, which must stay locked. */
} holder = {.add = WP__COMMAND_USER_ADD__INIT,
    .release = WP__COMMAND_DEVICE_RELEASE__INIT,
    .void_links = WP__COMMAND_GRANTS_VOID__INIT,
    .deactivate = WP__COMMAND_USER_DEACTIVATE__INIT,
    .reuse = WP__COMMAND_USER_REUSE__INIT};

static uint32_t number_of(const struct phone *phone)
{
    return (uint32_t)(phone - holder.phones);
}

static uint64_t bit_of(const struct phone *phone)
{
    return UINT64_C(1) << number_of(phone);
}

static void order(uint8_t command, const ProtobufCMessage *message, const struct phone *phone)
{
    sim_trace("holder: %s %s", message->descriptor->short_name, phone ? phone->name : "");
    holder.order = sim_order_create();
    holder.order->name = user_name;
    holder.order->command = command;
    holder.order->message = message;
}

/* Gateways read the certificate to encrypt for the phone; nobody checks its signature. */
static void certificate_make(struct phone *phone)
{
    uint8_t body[128];
    Wp__DeviceCertificate certificate = WP__DEVICE_CERTIFICATE__INIT;
    certificate.user = user_name;
    certificate.device = phone->name;
    certificate.agree_key = phone->grant.key;
    Wp__Signed item = WP__SIGNED__INIT;
    item.body = (ProtobufCBinaryData){wp__device_certificate__pack(&certificate, body), body};
    phone->enrol.key_id = wp_certificate_key_id(wp_slice(body, item.body.len));
    phone->enrol.certificate =
        (ProtobufCBinaryData){wp__signed__pack(&item, phone->certificate), phone->certificate};
}

/* Each phone has an issuer of its own, newer than those before it. */
static void issuer_make(struct phone *phone)
{
    uint8_t body[16];
    Wp__IssuerCertificate certificate = WP__ISSUER_CERTIFICATE__INIT;
    Wp__Signed item = WP__SIGNED__INIT;
    certificate.created_ms = holder.phone_count;
    item.body = (ProtobufCBinaryData){wp__issuer_certificate__pack(&certificate, body), body};
    phone->grant.issuer = (ProtobufCBinaryData){wp__signed__pack(&item, phone->issuer), phone->issuer};
    wp__command_issuers_revoke__init(&phone->revoke);
    phone->revoke.before_ms = certificate.created_ms + 1;
}

static struct phone *phone_create(void)
{
    struct phone *phone = &holder.phones[holder.phone_count];
    *phone = (struct phone){.grant = WP__COMMAND_GRANT_ADD__INIT,
        .replace = WP__COMMAND_GRANT_REPLACE__INIT,
        .attach = WP__COMMAND_ATTACH__INIT,
        .enrol = WP__COMMAND_DEVICE_ENROL__INIT,
        .prekeys = WP__COMMAND_PREKEYS_PUT__INIT,
        .lock = WP__COMMAND_DEVICE_LOCK__INIT,
        .push = WP__COMMAND_PUSH_SET__INIT,
        .remove = WP__COMMAND_DEVICE_REMOVE__INIT};
    snprintf(phone->name, sizeof phone->name, "phone-%u", holder.phone_count);
    snprintf(phone->address, sizeof phone->address, "%s/phone-%u", user_name, holder.phone_count++);
    sim_random_bytes(phone->key, sizeof phone->key);
    phone->grant.user = phone->attach.user = phone->prekeys.user = user_name;
    phone->lock.user = phone->remove.user = user_name;
    phone->attach.device = phone->prekeys.device = phone->lock.device = phone->remove.device = phone->name;
    phone->grant.key = (ProtobufCBinaryData){sizeof phone->key, phone->key};
    phone->enrol.grant_key = phone->enrol.sign_key = phone->grant.key;
    phone->grant.grant = (ProtobufCBinaryData){sizeof any_signed, any_signed};
    phone->prekeys.prekey = sim_order_prekey();
    if (holder.phone_count % 3 == 0) { /* Its client is outdated, which changes rules only below level 7. */
        phone->prekeys.prekey = phone->grant.grant;
    }
    issuer_make(phone);
    phone->grant.expires_ms = sim_wall_ms() + GRANT_LIFE_MS;
    phone->replace.grant = &phone->grant;
    phone->attach.token_ms = sim_wall_ms();
    phone->enrol.attach = &phone->attach;
    phone->unlock = phone->lock;
    phone->lock.locked = true;
    certificate_make(phone);
    return phone;
}

static void grant(struct phone *replaces)
{
    if (holder.phone_count == SIM_PHONES_MAX) {
        return;
    }
    struct phone *phone = holder.granted = phone_create();
    phone->replaces = replaces;
    const Wp__CommandGrantTerms *link =
        sim_replay_link(number_of(phone), &phone->grant, replaces ? replaces->name : NULL);
    if (link) {
        order(WP_COMMAND_GRANT_TERMS, &link->base, phone);
    } else if (replaces) {
        phone->replace.device = replaces->name;
        order(WP_COMMAND_GRANT_REPLACE, &phone->replace.base, phone);
    } else {
        order(WP_COMMAND_GRANT_ADD, &phone->grant.base, phone);
    }
}

static void phone_subscribe(struct phone *phone)
{
    static char url[] = "https://push.example/";
    static uint8_t key[WP_PUSH_KEY_SIZE];
    static Wp__PushSubscription subscription = WP__PUSH_SUBSCRIPTION__INIT;
    static Wp__PushChoice choice = WP__PUSH_CHOICE__INIT;
    subscription.endpoint = subscription.app = url;
    subscription.key = (ProtobufCBinaryData){sizeof key, key};
    subscription.auth = (ProtobufCBinaryData){WP_PUSH_AUTH_SIZE, key};
    choice.subscription = &subscription;
    static Wp__PushMute mute = WP__PUSH_MUTE__INIT, *mutes = &mute;
    mute.address = wp_lend_text(SIM_MUTED_NAME);
    mute.until_ms = UINT64_MAX;
    choice.mutes = &mutes;
    choice.n_mutes = 1;
    phone->push.choice = &choice;
    order(WP_COMMAND_PUSH_SET, &phone->push.base, phone);
}

static void phone_change(const struct view *view)
{
    uint64_t phones = view->phones;
    uint32_t count = (uint32_t)__builtin_popcountll(phones);
    for (uint64_t skip = sim_random(count); skip > 0; skip--) {
        phones &= phones - 1;
    }
    struct phone *phone = &holder.phones[__builtin_ctzll(phones)];
    uint8_t command = 0;
    const ProtobufCMessage *own = NULL;
    if (view->with_prekey & ~view->locked & bit_of(phone)) {
        own = sim_replay_command(number_of(phone), &command);
    }
    if (own) {
        order(command, own, phone);
    } else if (!(view->with_prekey & bit_of(phone)) && sim_chance(700)) {
        order(WP_COMMAND_PREKEYS_PUT, &phone->prekeys.base, phone);
    } else if (sim_chance(300)) {
        bool locked = view->locked & bit_of(phone);
        order(WP_COMMAND_DEVICE_LOCK, locked ? &phone->unlock.base : &phone->lock.base, phone);
    } else if (sim_chance(400)) {
        grant(phone);
    } else if (count < PHONES_AT_ONCE && sim_chance(600)) {
        grant(NULL);
    } else {
        order(WP_COMMAND_DEVICE_REMOVE, &phone->remove.base, phone);
    }
}

/* Every fourth link is withdrawn before it is used, by one command or the other. */
static void link_use(void)
{
    struct phone *phone = holder.granted;
    if (holder.grant_sure && !phone->withdrawn && holder.phone_count % 4 == 2) {
        phone->withdrawn = true;
        if (holder.phone_count % 8 == 2) {
            order(WP_COMMAND_GRANTS_VOID, &holder.void_links.base, phone);
        } else {
            order(WP_COMMAND_ISSUERS_REVOKE, &phone->revoke.base, phone);
        }
    } else {
        phone->enrol.until_ms = sim_replay_shift_begin(number_of(phone));
        order(WP_COMMAND_DEVICE_ENROL, &phone->enrol.base, phone);
        holder.granted = NULL;
    }
}

static void duty_change(const struct view *view)
{
    static Wp__Duty duties[2] = {WP__DUTY__INIT, WP__DUTY__INIT};
    static Wp__CommandDuty commands[2] = {WP__COMMAND_DUTY__INIT, WP__COMMAND_DUTY__INIT};
    bool off_duty = !view->off_duty;
    duties[off_duty].off_duty = off_duty;
    commands[off_duty].user = user_name;
    commands[off_duty].duty = &duties[off_duty];
    order(WP_COMMAND_DUTY, &commands[off_duty].base, NULL);
}

static void command_choose(const struct view *view)
{
    if (!view->exists) {
        order(WP_COMMAND_USER_ADD, &holder.add.base, NULL);
    } else if (holder.leaving) {
        if (!view->deactivated && !sim_replay_has_shift()) { /* That must end by itself. */
            order(WP_COMMAND_USER_DEACTIVATE, &holder.deactivate.base, NULL);
        }
    } else if (view->deactivated) {
        order(WP_COMMAND_USER_REUSE, &holder.reuse.base, NULL);
    } else if (holder.granted) {
        link_use();
    } else if (!view->phones) {
        grant(NULL);
    } else if (view->phones & ~view->with_push) {
        phone_subscribe(&holder.phones[__builtin_ctzll(view->phones & ~view->with_push)]);
    } else if (view->off_duty != (holder.phone_count % 4 != 0)) {
        duty_change(view);
    } else if (view->locked && !holder.released) {
        holder.released = true;
        holder.release.all = true;
        order(WP_COMMAND_DEVICE_RELEASE, &holder.release.base, NULL);
    } else if (sim_chance(sim_replay_present() ? 20 : 150)) {
        order(WP_COMMAND_USER_DEACTIVATE, &holder.deactivate.base, NULL);
    } else {
        phone_change(view);
    }
}

/* Whether a transfer between shards is overdue; each delay is reported once. */
static bool transfer_stalled(void)
{
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        if (holder.outbox_us[shard] && sim_now_us() > holder.outbox_us[shard] + STALLED_US) {
            holder.outbox_us[shard] = 0;
            return true;
        }
    }
    return false;
}

/* A name is reused without a pause, while messages for the earlier holder are still on their way. */
static void step(void *context, uint64_t argument)
{
    sim_after(STEP_US, NULL, step, context, argument);
    if (holder.order && holder.order->command == WP_COMMAND_GRANT_TERMS &&
        holder.order->error == WP_E_UNAVAILABLE) {
        holder.order->answered = true; /* A late enrolment may have overtaken it for good. */
    }
    if (holder.order && sim_order_pursue(holder.order)) {
        WP_ASSERT(holder.order->error != WP_E_INVALID);
        sim_trace("holder: %s", wp_error_slug(holder.order->error));
        holder.grant_sure = !holder.order->error && !holder.order->doubtful;
        if (holder.granted && holder.order->error) {
            holder.granted->withdrawn = false;
        }
        holder.order = NULL;
        bool subscribes = holder.view.phones & ~holder.view.with_push;
        uint64_t pause_us_max = sim_replay_present() ? PAUSE_US_MAX / 4 : PAUSE_US_MAX;
        bool pauses = (holder.view.phones || sim_replay_present()) && !subscribes;
        holder.next_us = sim_now_us() + (pauses ? sim_random(pause_us_max) : 0);
    }
    bool may_leave = sim_cluster.plain_to_teams && holder.view.phones;
    if (!holder.order && may_leave && transfer_stalled()) {
        order(WP_COMMAND_USER_DEACTIVATE, &holder.deactivate.base, NULL);
    } else if (!holder.order && sim_now_us() >= holder.next_us) {
        command_choose(&holder.view);
    }
}

void sim_holder_create(void)
{
    holder.present = true;
    holder.void_links.user = holder.add.user = holder.deactivate.user = holder.reuse.user = user_name;
    sim_after(100000, NULL, step, NULL, 0);
}

bool sim_holder_present(void)
{
    return holder.present;
}

void sim_holder_address(struct sim_message *message)
{
    message->to_holder = holder.present;
    message->rerouted = holder.view.person;
}

void sim_holder_seal(struct sim_message *message, struct wp_buffer *out)
{
    Wp__KeyPart parts[WP_DEVICES_MAX + 1], *pointers[WP_DEVICES_MAX + 1];
    Wp__Sealed sealed = WP__SEALED__INIT;
    sealed.parts = pointers;
    sealed.body = (ProtobufCBinaryData){sizeof any_signed, any_signed};
    message->sealed_for = holder.view.phones;
    for (uint64_t phones = holder.view.phones; phones; phones &= phones - 1) {
        struct phone *phone = &holder.phones[__builtin_ctzll(phones)];
        Wp__KeyPart *part = &parts[sealed.n_parts];
        wp__key_part__init(part);
        part->device = phone->address;
        part->key_id = phone->enrol.key_id;
        part->part = sealed.body;
        pointers[sealed.n_parts++] = part;
    }
    Wp__KeyPart *for_key = pointers[sealed.n_parts] = &parts[sealed.n_parts];
    wp__key_part__init(for_key);
    for_key->part = sealed.body;
    sealed.n_parts += sim_replay_seal(message, for_key);
    uint8_t *bytes = wp_buffer_reserve(out, wp__sealed__get_packed_size(&sealed));
    WP_ASSERT(bytes);
    out->size += wp__sealed__pack(&sealed, bytes);
}

static struct phone *phone_of(const struct wp_device *device)
{
    struct phone *phone = holder.phones;
    while (phone->enrol.key_id != device->enrolled->key_id) {
        phone++;
        WP_ASSERT(phone < holder.phones + holder.phone_count);
    }
    return phone;
}

static void row_look(
    const struct wp_mailbox *mailbox, const struct view *view, uint32_t lane, const struct wp_row *row)
{
    const struct sim_message *message = sim_history_find(row->id);
    if (!message) { /* The cluster has announced a new phone, or reported pages on a lost one. */
        WP_ASSERT(sim_replay_present() && row->receipt_state == WP_ROW_NOTICE && !view->deactivated);
        return;
    }
    bool fanned_out = message->team && sim_cluster.plain_to_teams;
    bool is_older = wp_uuid7_time_ms(message->id) < mailbox->reused_ms;
    if (fanned_out) {
        is_older = view->index >= holder.reused_index && message->accepted_ms < holder.reused_ms;
    }
    if (view->deactivated || is_older) {
        sim_breach("I12", "message %u for a user who left waits in the mailbox", message->place);
    }
    uint64_t owed = 0, usable = view->phones & ~view->locked;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (wp_cursor_owing(&device->cursors[lane], row->sequence) != WP_SETTLED) {
            owed |= bit_of(phone_of(device));
        }
    }
    if (!message->rerouted || row->receipt_state == WP__RECEIPT_STATE__OVERDUE) { /* That is a notice. */
        return;
    }
    if (row->acknowledged && message->is_on_holder_phone) { /* It no longer waits. */
        return;
    }
    uint64_t sealed_for = message->sealed_for | sim_replay_readers(message);
    if ((message->sealed_for || message->holder_key) && (owed & ~sealed_for)) {
        sim_breach("I11", "a person's message %u waits for a phone that cannot decrypt it", message->place);
    }
    if ((usable & view->with_prekey) && !(owed & usable)) {
        sim_breach("I11", "message %u is neither returned nor passed to a usable phone", message->place);
    }
}

/* Each phone that was locked, unlocked or removed has an entry in the lock journal. A retired one has none.
 */
static void journal_look(const struct view *before, const struct view *after, uint64_t time_ms)
{
    uint64_t changed = before->phones & (~after->phones | (before->locked ^ after->locked));
    changed &= ~(sim_replay_retired(time_ms) & ~after->phones & ~before->locked);
    if (before->epoch == after->epoch &&
        after->journalled < before->journalled + (uint64_t)__builtin_popcountll(changed)) {
        sim_breach("I11", "a lock, unlock or removal is not in the journal");
    }
}

void sim_holder_look(const struct wp_machine *machine, uint64_t index)
{
    if (holder.present && index > holder.indexes[machine->shard]) {
        struct wp_machine_totals totals;
        wp_machine_totals(machine, &totals);
        holder.indexes[machine->shard] = index;
        holder.outbox_us[machine->shard] = totals.outbox_items ? sim_now_us() : 0;
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user_name));
    if (!mailbox) {
        return;
    }
    sim_push_look(mailbox, index);
    struct view view = {.index = index,
        .epoch = machine->epoch.number,
        .journalled = machine->journal.last,
        .exists = true,
        .deactivated = mailbox->deactivated_ms != 0,
        .person = mailbox->kind == WP_USER_PERSON,
        .off_duty = wp_machine_duty(machine, user_name).off_duty};
    if (index > holder.view.index && holder.view.deactivated && !view.deactivated) {
        holder.reused_index = index;
        holder.reused_ms = sim_elapsed_ms(machine, machine->time_ms);
    }
    uint64_t replaced = 0;
    uint32_t numbers[WP_DEVICES_MAX];
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        struct phone *phone = phone_of(device);
        if (phone->withdrawn) {
            sim_breach("I4", "%s was enrolled with a link that had been withdrawn", phone->name);
        }
        phone->prekeys.number = phone->push.device = device->number;
        phone->push.mailbox = mailbox->number;
        numbers[i] = number_of(phone);
        view.with_push |= device->enrolled->push ? bit_of(phone) : 0;
        view.phones |= bit_of(phone);
        view.locked |= device->locked_ms ? bit_of(phone) : 0;
        view.with_prekey |= device->enrolled->prekey ? bit_of(phone) : 0;
        replaced |= phone->replaces ? bit_of(phone->replaces) : 0;
    }
    if (index > holder.view.index) {
        sim_replay_look(machine, mailbox, numbers);
    }
    if (view.phones & (view.deactivated ? view.phones : replaced)) {
        sim_breach("I11", "a phone remains after its replacement or its user's deactivation");
    }
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t i = 0; i < mailbox->lanes[lane].count; i++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], i);
            if (!wp_row_is_status(machine, row) || view.deactivated) { /* A status is nobody's message. */
                row_look(mailbox, &view, lane, row);
            }
        }
    }
    if (index > holder.view.index) {
        journal_look(&holder.view, &view, machine->time_ms);
        holder.view = view;
    }
}

void sim_holder_leave(void)
{
    holder.leaving = true;
}

const char *sim_holder_unfinished(void)
{
    if (holder.present && (holder.order || !holder.view.deactivated)) {
        return "the last deactivation does not take effect";
    }
    const struct sim_message *message = sim_history_unended(SIM_HOLDER);
    return message ? sim_text("message %u for a user who left has no receipt", message->place) : NULL;
}
