/* The ward has no connections: its phones and its operator propose commands, each one at a time. They choose
 * them from the newest applied state and ignore most refusals, because a command that timed out may take
 * effect at any later time. */
#include "tests/sim/ward.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/alert_order.h"
#include "proto/intake.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/openings.h"
#include "tests/sim/orders.h"
#include "tests/sim/pages.h"
#include "tests/sim/ports.h"
#include "tests/sim/role_notices.h"
#include "tests/sim/rota.h"
#include "tests/sim/screens.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/unreached.h"

#define STEP_US 30000U
#define BUSY_US_MAX 4000000U
#define TEAMS 2U
#define ANNEX "#annex" /* A further team, of the porter alone. */
#define UNKNOWN "nobody"
#define PHONE_NUMBER_MAX 48U
#define NAMES_MAX 32U
#define ROWS_MAX 32U
#define LOSES_SHARES 1U /* This nurse's phones lose their share where the others' are locked. */
#define DESK_WIPES 2U   /* Only the help desk asks to wipe her phones. */
#define SWITCHES_OFF 3  /* Where there are roles, this nurse's phone is off while she is busy. */
#define AWAY 4          /* Where mailboxes are small, this nurse's phone is off until the faults end. */
#define SENDER_PAGES 8U /* Too few for a flood. */
#define GRANT_LIFE_MS 3600000U
#define PEOPLE (((1U << SIM_WARD_USERS) - 1) & ~(1U << SIM_WARD_DISPLAY))

SIM_CHECK(i46_act, "I46-act", "the home of a page below STAT accepts a Take or a Can't as an act");

struct phone {
    char name[16];
    uint32_t number;
    uint64_t epoch, key_id;
    bool usable, share_lost, has_prekey, acknowledges;
    uint32_t owed_count;
    Wp__Lane lane;
    uint64_t owed[ROWS_MAX];
};

/* A mailbox after the newest entry. */
struct view {
    uint64_t index, mailbox;
    bool deactivated, full;
    uint32_t phone_count;
    struct phone phones[SIM_WARD_PHONES_MAX];
};

struct user {
    char name[16];
    struct view view;
    struct sim_order *order;
    uint32_t grants, wipes;
    bool granted, has_left;
    bool is_asleep;          /* While the person is busy, their phones fetch and report nothing. */
    uint64_t changed_us;     /* When its usable phones last changed, or its mailbox was last full. */
    uint64_t silent_us;      /* When it last had usable phones, and none that reports. */
    uint64_t busy_us;        /* Until then, the person does not look at a phone. */
    uint64_t able_us;        /* Since when it has had a phone and room in its mailbox; 0: not now. */
    uint64_t deposited;      /* A bit for each phone that has ever tried to. */
    uint64_t lost_index[64]; /* By phone: the first entry after which its share was seen to be lost. */
};

/* A team after the newest entry. Sets of users have a bit for each place. */
struct team_view {
    uint64_t index, epoch;
    uint32_t members;
    bool had_person;
};

/* The page that is being sent. A gateway sends an integration's to a team as batches of copies. */
struct copies {
    Wp__Header header;
    uint8_t id[WP_UUID_SIZE], alert[WP_ALERT_SIZE];
    char sender[16], address[WP_ADDRESS_SIZE];
    Wp__Choice choice, *choices;
    uint32_t left, batch; /* Who has no answer yet, and who of them is in the batch that is under way. */
    uint32_t planned;     /* For whom there are held key parts, where there are roles. */
    bool for_people;      /* SubmitReply.for_people. */
};

static struct {
    bool present, calm, leaving, takes_back, floods;
    bool is_steady; /* People are seldom busy and keep their phones, and so do more with their pages. */
    const char *fallback;
    struct sim_order *fallback_order;
    uint32_t fallback_shards; /* A bit for each shard that names it. */
    uint64_t fallback_us;     /* Since when all do. */
    uint32_t monitor_pages;
    struct team_view teams[TEAMS];
    struct copies copies;
    struct user users[SIM_WARD_USERS];
    struct sim_order *operator, *sender;
    uint32_t turns; /* Of the operator, whose first ones set up the teams. */
    uint64_t sent;
    uint8_t key_pages[2][UINT8_MAX + 1]; /* By the first two bytes of the alert key. */
    char names[NAMES_MAX][16];
    struct wp_buffer commands; /* ProtobufCMessage *, kept for late attempts. */
} ward;

static char teams[TEAMS][8] = {"ward-0", "ward-1"};
static uint8_t any_signed[] = {0x0a, 1, 's'};

/* An attempt may fire long after the order was answered. */
static const char *name_keep(const char *name)
{
    uint32_t i = 0;
    while (ward.names[i][0] && strcmp(ward.names[i], name) != 0) {
        i++;
        WP_ASSERT(i < NAMES_MAX);
    }
    snprintf(ward.names[i], sizeof ward.names[i], "%s", name);
    return ward.names[i];
}

struct sim_order *sim_ward_order(const char *name, uint8_t command, const ProtobufCMessage *message)
{
    uint8_t packed[4096];
    WP_ASSERT(protobuf_c_message_get_packed_size(message) <= sizeof packed);
    ProtobufCMessage *copy = protobuf_c_message_unpack(
        message->descriptor, NULL, protobuf_c_message_pack(message, packed), packed);
    int error = copy ? wp_buffer_append(&ward.commands, (void *)&copy, sizeof(void *)) : WP_E_NOMEM;
    WP_ASSERT(!error);
    sim_trace("ward: %s for %s", message->descriptor->short_name, name);
    struct sim_order *order = sim_order_create();
    order->name = name_keep(name);
    order->command = command;
    order->message = copy;
    return order;
}

static void user_order(struct user *user, uint8_t command, const ProtobufCMessage *message)
{
    user->order = sim_ward_order(user->name, command, message);
}

static int place_of(const struct user *user)
{
    return (int)(user - ward.users);
}

/* If the answer to a refused submit is lost, only a new attachment can learn the outcome. */
static void attachment_renew(struct sim_order *order)
{
    void *command = (void *)(uintptr_t)order->message; /* It is the ward's own copy. */
    if (order->command == WP_COMMAND_SUBMIT) {
        ((Wp__CommandSubmit *)command)->epoch = ++ward.sent;
    } else if (order->command == WP_COMMAND_SUBMIT_COPIES) {
        ((Wp__CommandSubmitCopies *)command)->epoch = ++ward.sent;
    }
    order->error = WP_OK;
}

static bool is_idle(struct sim_order **order)
{
    if (*order && !(*order)->open && (*order)->error == WP_E_TIMEOUT) {
        attachment_renew(*order);
    }
    if (*order && (*order)->error == WP_E_MAILBOX_FULL) {
        (*order)->answered = true; /* Not every sender tries again. */
    }
    if (*order && sim_order_pursue(*order)) {
        WP_ASSERT((*order)->error != WP_E_INVALID && (*order)->error != WP_E_MALFORMED);
        *order = NULL;
    }
    return !*order;
}

/* Adds a grant, or enrols with the last one. */
static void enrolment_step(struct user *user, struct phone *replaced)
{
    char name[16];
    user->grants += !user->granted;
    uint8_t key[32] = {(uint8_t)user->grants, (uint8_t)(user - ward.users)};
    snprintf(name, sizeof name, "phone-%u", user->grants % 4); /* Names come again. */
    Wp__CommandGrantAdd grant = WP__COMMAND_GRANT_ADD__INIT;
    Wp__CommandGrantReplace replace = WP__COMMAND_GRANT_REPLACE__INIT;
    Wp__CommandAttach attach = WP__COMMAND_ATTACH__INIT;
    Wp__CommandDeviceEnrol enrol = WP__COMMAND_DEVICE_ENROL__INIT;
    grant.user = attach.user = user->name;
    grant.key = enrol.grant_key = enrol.sign_key = wp_lend_bytes(key, sizeof key);
    grant.issuer = grant.grant = enrol.certificate = wp_lend_bytes(any_signed, sizeof any_signed);
    grant.expires_ms = sim_wall_ms() + GRANT_LIFE_MS;
    attach.device = name;
    attach.token_ms = sim_wall_ms();
    enrol.attach = &attach;
    enrol.key_id = user->grants;
    replace.grant = &grant;
    if (user->granted) {
        user_order(user, WP_COMMAND_DEVICE_ENROL, &enrol.base);
    } else if (replaced) {
        replace.device = replaced->name;
        user_order(user, WP_COMMAND_GRANT_REPLACE, &replace.base);
    } else {
        user_order(user, WP_COMMAND_GRANT_ADD, &grant.base);
    }
    user->granted = !user->granted;
}

static void phone_receive(struct user *user, struct phone *phone)
{
    Wp__Positions positions = WP__POSITIONS__INIT, *lanes = &positions;
    Wp__CursorAdvance advance = WP__CURSOR_ADVANCE__INIT, *advances = &advance;
    Wp__CommandCursors command = WP__COMMAND_CURSORS__INIT;
    sim_role_notices_show(
        (int)(user - ward.users), phone->number, phone->lane, phone->owed, phone->owed_count);
    positions.lane = phone->lane;
    positions.sequence = positions.rejected = phone->owed;
    positions.n_sequence = phone->owed_count;
    positions.n_rejected = user == &ward.users[SIM_WARD_DISPLAY] && sim_chance(200);
    for (size_t i = positions.n_rejected; phone->lane != WP__LANE__RECEIPT && i < phone->owed_count; i++) {
        sim_screens_store(place_of(user), phone->number, phone->key_id, phone->lane, phone->owed[i]);
    }
    advance.mailbox = user->view.mailbox;
    advance.device = phone->number;
    advance.acknowledged = &lanes;
    advance.n_acknowledged = 1;
    command.advances = &advances;
    command.n_advances = 1;
    user_order(user, WP_COMMAND_CURSORS, &command.base);
}

static bool is_switched_off(const struct user *user)
{
    bool sleeps = user->is_asleep || (place_of(user) == SWITCHES_OFF && sim_rota_present());
    return sleeps && sim_now_us() < user->busy_us && !ward.calm;
}

static bool is_person(const struct user *user)
{
    return place_of(user) != SIM_WARD_DISPLAY;
}

/* What a phone does by itself. Returns false if it has nothing to do. */
static bool phone_step(struct user *user, struct phone *phone)
{
    bool nurse = user < &ward.users[SIM_WARD_NURSES];
    if (is_person(user) && !phone->has_prekey) {
        Wp__CommandPrekeysPut command = WP__COMMAND_PREKEYS_PUT__INIT;
        command.user = user->name;
        command.device = phone->name;
        command.number = phone->number;
        command.prekey = sim_order_prekey();
        user_order(user, WP_COMMAND_PREKEYS_PUT, &command.base);
    } else if (nurse && !phone->acknowledges) {
        Wp__CommandSubscribe command = WP__COMMAND_SUBSCRIBE__INIT;
        command.user = user->name;
        command.device = phone->name;
        command.epoch = phone->epoch;
        command.inbox = command.notices = true;
        user_order(user, WP_COMMAND_SUBSCRIBE, &command.base);
    } else if (phone->owed_count > 0 && !is_switched_off(user) && (!nurse || ward.calm || sim_chance(200))) {
        phone_receive(user, phone);
    } else if (!is_switched_off(user)) {
        user->order = sim_openings_report(place_of(user));
    }
    return user->order != NULL;
}

/* A bit for the number of each. */
static uint64_t phones_usable(const struct view *view)
{
    uint64_t phones = 0;
    for (uint32_t i = 0; i < view->phone_count; i++) {
        phones |= (uint64_t)view->phones[i].usable << view->phones[i].number % 64;
    }
    return phones;
}

static struct phone *screen_phone(struct user *user, struct sim_screen screen)
{
    struct phone *phone = user->view.phones;
    while (phone->number != screen.phone) {
        phone++;
    }
    return phone;
}

/* The act has no text, and its person has the newest status, so no other act overtakes a Take. */
static void act_order(struct user *user, struct phone *phone, struct sim_page *page, Wp__Act__Kind kind)
{
    uint8_t id[WP_UUID_SIZE], body[256];
    sim_random_bytes(id, sizeof id);
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__PageAsk asked = WP__PAGE_ASK__INIT;
    reference.id = asked.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    reference.sender = asked.sender = page->sender;
    asked.address = page->address;
    Wp__Act act = WP__ACT__INIT;
    act.page = &reference;
    act.id = wp_lend_bytes(id, sizeof id);
    act.person = user->name;
    act.kind = kind;
    act.basis = UINT32_MAX;
    Wp__Signed item = WP__SIGNED__INIT;
    Wp__SignedAct signed_act = WP__SIGNED_ACT__INIT;
    Wp__ActAsk ask = WP__ACT_ASK__INIT;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    item.body = wp_lend_bytes(body, wp__act__pack(&act, body));
    signed_act.act = &item;
    ask.page = &asked;
    ask.act = &signed_act;
    command.user = user->name;
    command.device = phone->name;
    command.message = &ask;
    user->order = sim_ward_order(page->to, WP_COMMAND_ACT, &command.base);
}

static void nurse_answer(struct user *user, struct sim_screen screen)
{
    if (ward.calm || !screen.id) {
        return;
    }
    struct sim_page *page = sim_page_find(screen.id);
    bool is_stat = sim_stat_answerable(screen.id);
    if (!is_stat && !(page && sim_page_has_list(page) && screen.opened && is_person(user))) {
        return;
    }
    struct phone *phone = screen_phone(user, screen);
    if (!phone->acknowledges) {
        return;
    }
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    ask.opened = screen.opened;
    ask.id = wp_lend_bytes(screen.id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(SIM_WARD_SENDER);
    if (page) {
        ask.sender = page->sender;
    }
    Wp__CommandAcknowledge acknowledge = WP__COMMAND_ACKNOWLEDGE__INIT;
    Wp__CommandDecline decline = WP__COMMAND_DECLINE__INIT;
    acknowledge.user = decline.user = user->name;
    acknowledge.device = decline.device = phone->name;
    acknowledge.message = decline.message = &ask;
    bool acknowledges = sim_chance(600);
    if (page && page->is_answered_by_acts) {
        act_order(user, phone, page, acknowledges ? WP__ACT__KIND__TAKE : WP__ACT__KIND__DECLINE);
    } else if (acknowledges) {
        user_order(user, WP_COMMAND_ACKNOWLEDGE, &acknowledge.base);
    } else {
        user_order(user, WP_COMMAND_DECLINE, &decline.base);
    }
    if (is_stat) {
        sim_stat_answer(screen.id, place_of(user), acknowledges && screen.opened, user->order);
    }
    if (page && !acknowledges) {
        page->declined[place_of(user)] = sim_act_make(user->order);
    } else if (page && screen.opened) {
        page->taken[place_of(user)] = sim_act_make(user->order);
    }
}

static struct sim_screen screen_show(struct user *user)
{
    struct sim_screen screen = sim_screens_show(place_of(user), phones_usable(&user->view));
    if (screen.opened && is_person(user)) {
        sim_openings_note(place_of(user), screen.id);
    }
    return screen;
}

/* The report changes no turn and ends no page, so every invariant must hold with it. */
static void unopened_report(struct user *user, struct sim_screen screen)
{
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    ask.id = wp_lend_bytes(screen.id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(SIM_WARD_SENDER);
    Wp__CommandUnopened command = WP__COMMAND_UNOPENED__INIT;
    command.user = user->name;
    command.device = screen_phone(user, screen)->name;
    command.message = &ask;
    user_order(user, WP_COMMAND_UNOPENED, &command.base);
}

/* People look at their phones now and then, and answer at once, later or never. A notice is answered sooner,
 * because it says that the page is overdue. Once the faults end, everybody reads everything, except the
 * nurses. */
static void person_look(struct user *user)
{
    uint64_t phones = phones_usable(&user->view);
    if (ward.calm && place_of(user) < SIM_WARD_NURSES) {
        return;
    }
    while (ward.calm && screen_show(user).id) {
    }
    if (sim_now_us() < user->busy_us) {
        return;
    }
    if (sim_chance(ward.is_steady ? 20 : 80)) {
        user->busy_us = sim_now_us() + sim_random(BUSY_US_MAX);
        user->is_asleep = place_of(user) < SIM_WARD_NURSES && sim_chance(200);
    } else if (sim_chance(600)) {
        struct sim_screen screen = screen_show(user);
        if (sim_chance(screen.opened ? 150 : 500)) {
            nurse_answer(user, screen);
        } else if (screen.id && !ward.calm && sim_chance(100)) {
            unopened_report(user, screen);
        }
    } else if (sim_chance(80)) {
        nurse_answer(user, sim_screens_revisit(place_of(user), phones));
    }
}

static void nurse_leave(struct user *user)
{
    Wp__CommandUserDeactivate command = WP__COMMAND_USER_DEACTIVATE__INIT;
    command.user = user->name;
    user->has_left = true;
    user_order(user, WP_COMMAND_USER_DEACTIVATE, &command.base);
}

/* Any nurse, the display, a team or a role. */
static void address_choose(char ret_address[WP_ADDRESS_SIZE])
{
    if (sim_rota_present() && sim_chance(500)) {
        wp_address_format(WP_ADDRESS_ROLE, sim_rota_choose(), ret_address);
        return;
    }
    bool team = sim_chance(400);
    wp_address_format(team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER,
        team ? teams[sim_random(TEAMS)] : ward.users[sim_random(SIM_WARD_DISPLAY + 1)].name, ret_address);
}

/* The phone loses its share, or deposits it. */
static void share_change(struct user *user, struct phone *phone)
{
    Wp__ShareChange change = WP__SHARE_CHANGE__INIT, *changes = &change;
    Wp__CommandSharesLost lost = WP__COMMAND_SHARES_LOST__INIT;
    Wp__CommandShareAsk deposit = WP__COMMAND_SHARE_ASK__INIT;
    change.mailbox = user->view.mailbox;
    change.device = deposit.number = phone->number;
    change.loss = WP_LOSS_PROOF;
    lost.changes = &changes;
    lost.n_changes = 1;
    deposit.user = user->name;
    deposit.device = phone->name;
    deposit.proof = wp_lend_bytes(sim_cluster.secret_key, 32);
    deposit.share = wp_lend_bytes(sim_cluster.secret_key, 16);
    deposit.deposit = true;
    if (phone->share_lost) {
        user->deposited |= UINT64_C(1) << phone->number % 64;
        user_order(user, WP_COMMAND_SHARE_ASK, &deposit.base);
    } else {
        user_order(user, WP_COMMAND_SHARES_LOST, &lost.base);
    }
}

/* Two logins of the help desk ask, which is not enough. */
static void helpdesk_wipe(struct user *user, Wp__CommandDeviceWipe *wipe)
{
    wipe->alone = false;
    wipe->from_helpdesk = true;
    wipe->by = wp_lend_text(user->wipes++ % 2 ? "omar" : "maria");
    user_order(user, WP_COMMAND_DEVICE_WIPE, &wipe->base);
}

static bool is_helpdesks(const struct user *user)
{
    return user == &ward.users[DESK_WIPES];
}

static void nurse_change(struct user *user)
{
    struct phone *phone = &user->view.phones[sim_random(user->view.phone_count)];
    Wp__CommandDeviceLock lock = WP__COMMAND_DEVICE_LOCK__INIT;
    Wp__CommandDeviceWipe wipe = WP__COMMAND_DEVICE_WIPE__INIT;
    lock.user = wipe.user = user->name;
    lock.device = wipe.device = phone->name;
    lock.locked = phone->usable;
    wipe.by = wp_lend_text("admin");
    wipe.alone = true;
    bool locks = sim_chance(400);
    if (locks && user == &ward.users[LOSES_SHARES]) {
        share_change(user, phone);
    } else if (locks) {
        user_order(user, WP_COMMAND_DEVICE_LOCK, &lock.base);
    } else if (sim_chance(200)) {
        if (is_helpdesks(user)) {
            helpdesk_wipe(user, &wipe);
        } else {
            user_order(user, WP_COMMAND_DEVICE_WIPE, &wipe.base);
        }
    } else if (sim_chance(200)) {
        nurse_leave(user);
    } else if (user->grants < PHONE_NUMBER_MAX) {
        enrolment_step(user, user->view.phone_count > 1 || sim_chance(700) ? phone : NULL);
    }
}

static struct phone *phone_unusable(struct view *view)
{
    for (uint32_t i = 0; i < view->phone_count; i++) {
        if (!view->phones[i].usable) {
            return &view->phones[i];
        }
    }
    return NULL;
}

size_t sim_ward_parts_make(uint32_t users, struct sim_parts *parts)
{
    size_t count = 0;
    for (uint32_t place = 0; place < SIM_WARD_USERS; place++) {
        const struct user *user = &ward.users[place];
        for (uint32_t i = 0; users >> place & 1 && i < user->view.phone_count; i++, count++) {
            parts->list[count] = &parts->items[count];
            wp__key_part__init(parts->list[count]);
            snprintf(parts->devices[count], sizeof parts->devices[count], "%.15s/%.15s", user->name,
                user->view.phones[i].name);
            parts->items[count].device = parts->devices[count];
            parts->items[count].key_id = user->view.phones[i].key_id;
        }
    }
    return count;
}

static uint32_t owners_of(Wp__KeyPart *const *parts, size_t count, uint64_t ret_keys[SIM_WARD_USERS])
{
    uint32_t owners = 0;
    memset(ret_keys, 0, SIM_WARD_USERS * sizeof *ret_keys);
    for (size_t i = 0; i < count; i++) {
        int place = sim_ward_place(wp_slice(parts[i]->device, strcspn(parts[i]->device, "/")));
        WP_ASSERT(place >= 0);
        owners |= 1U << place;
        if (parts[i]->key_id <= ward.users[place].grants) {
            ret_keys[place] |= UINT64_C(1) << parts[i]->key_id % 64;
        }
    }
    return owners;
}

/* The cluster keeps no text of a system's message that may have been meant for an integration. */
static bool is_text_kept(const Wp__Header *header)
{
    for (uint32_t i = 0; i < TEAMS && header->sealing == WP__SEALING__GATEWAY && !ward.copies.batch; i++) {
        if (strcmp(header->recipient, teams[i]) == 0) {
            return ward.teams[i].had_person;
        }
    }
    return header->sealing != WP__SEALING__PLAIN;
}

static uint32_t shard_of(int place)
{
    return wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, ward.users[place].name);
}

/* The nurses who would get their copy from the team's shard through its outbox. */
static uint32_t fanned_out_to(const Wp__Header *header)
{
    if (!header->to_team || ward.copies.batch) {
        return 0;
    }
    uint32_t nurses = 0, home = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, header->recipient);
    for (int place = 0; place < SIM_WARD_NURSES; place++) {
        nurses |= (uint32_t)(shard_of(place) != home) << place;
    }
    return nurses;
}

/* Packs what a plain batch carries for the readers of the page that it replaces. */
static ProtobufCBinaryData attachment_pack(Wp__Header header, uint8_t packed[2048])
{
    struct sim_parts ahead;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    header.sealing = WP__SEALING__GATEWAY;
    held.parts = ahead.list;
    held.n_parts = sim_ward_parts_make(ward.copies.planned, &ahead);
    envelope.header = &header;
    envelope.body = wp_lend_bytes(any_signed, sizeof any_signed);
    envelope.held = &held;
    uint64_t keys[SIM_WARD_USERS];
    owners_of(held.parts, held.n_parts, keys);
    sim_screens_seal(header.message_id.data, keys, 0);
    return wp_lend_bytes(packed, wp__envelope__pack(&envelope, packed));
}

/* Packs a message. If it is encrypted, it has a key part for each phone of `nurses`. Where there are roles,
 * it also has held parts for its plan, some of them for an earlier phone of the same name. */
static ProtobufCBinaryData envelope_pack(Wp__Header *header, uint32_t nurses, uint8_t packed[2048])
{
    struct sim_parts ordinary, ahead;
    uint8_t attachment[2048];
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = header;
    envelope.key_parts = ordinary.list;
    envelope.n_key_parts = sim_ward_parts_make(
        header->sealing && !header->to_role ? nurses & ((1U << SIM_WARD_NURSES) - 1) : 0, &ordinary);
    envelope.body = wp_lend_bytes(any_signed, sizeof any_signed);
    if (sim_rota_present() && header->sealing) {
        held.parts = ahead.list;
        held.n_parts = sim_ward_parts_make(ward.copies.planned, &ahead);
        for (size_t i = 0; i < held.n_parts; i++) {
            held.parts[i]->key_id += sim_chance(100) ? PHONE_NUMBER_MAX : 0;
        }
        envelope.held = &held;
    } else if (sim_rota_present() && ward.copies.batch && ward.copies.for_people && header->alert.len > 0) {
        held.sealed = attachment_pack(*header, attachment);
        envelope.held = &held;
    }
    uint64_t keys[SIM_WARD_USERS];
    sim_pages_sealed(header, owners_of(envelope.key_parts, envelope.n_key_parts, keys));
    if (is_text_kept(header)) {
        owners_of(held.parts, held.n_parts, keys);
        sim_screens_seal(header->message_id.data, keys, fanned_out_to(header));
    }
    return wp_lend_bytes(packed, wp__envelope__pack(&envelope, packed));
}

static Wp__Header header_make(char *sender, uint8_t id[WP_UUID_SIZE])
{
    uint8_t random[WP_UUID_SIZE];
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, id);
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(id, WP_UUID_SIZE);
    header.sender = header.sender_device = sender;
    return header;
}

/* Each submit is the first of a new attachment, so a late one is refused and none waits for another. */
static struct sim_order *submit_order(Wp__Header *header)
{
    uint8_t packed[2048];
    Wp__CommandSubmit command = WP__COMMAND_SUBMIT__INIT;
    command.user = command.device = header->sender;
    command.epoch = ++ward.sent;
    command.sequence = 1;
    command.envelope = envelope_pack(header, UINT32_MAX, packed);
    return sim_ward_order(header->recipient, WP_COMMAND_SUBMIT, &command.base);
}

static bool is_away(const struct user *user)
{
    return place_of(user) == AWAY && sim_cluster.mailbox_messages_max < SIM_MAILBOX_ROOMY && !ward.calm;
}

static void mailbox_fill(struct user *user)
{
    uint8_t id[WP_UUID_SIZE];
    if (!user->view.full) {
        Wp__Header header = header_make(user->name, id);
        header.recipient = user->name;
        header.sealing = WP__SEALING__DEVICE;
        user->order = submit_order(&header);
    }
}

static void user_step(struct user *user)
{
    bool nurse = user < &ward.users[SIM_WARD_NURSES];
    struct view *view = &user->view;
    if (!view->mailbox) {
        Wp__CommandUserAdd command = WP__COMMAND_USER_ADD__INIT;
        command.user = user->name;
        user_order(user, WP_COMMAND_USER_ADD, &command.base);
    } else if (view->deactivated) {
        Wp__CommandUserReuse command = WP__COMMAND_USER_REUSE__INIT;
        command.user = user->name;
        if (!ward.calm && sim_chance(20)) {
            user_order(user, WP_COMMAND_USER_REUSE, &command.base);
        }
    } else if (nurse && ward.leaving) {
        nurse_leave(user);
    } else if (ward.leaving && phone_unusable(view)) {
        Wp__CommandDeviceRemove command = WP__COMMAND_DEVICE_REMOVE__INIT;
        command.user = user->name;
        command.device = phone_unusable(view)->name;
        user_order(user, WP_COMMAND_DEVICE_REMOVE, &command.base);
    } else if (view->phone_count == 0 && user == &ward.users[SIM_WARD_DISPLAY]) {
        Wp__CommandDeviceAdd command = WP__COMMAND_DEVICE_ADD__INIT;
        command.user = command.device = user->name;
        command.secret_hash = wp_lend_bytes(sim_cluster.secret_key, WP_SECRET_HASH_SIZE);
        user_order(user, WP_COMMAND_DEVICE_ADD, &command.base);
    } else if (place_of(user) != SIM_WARD_PORTER && (view->phone_count == 0 || user->granted)) {
        enrolment_step(user, NULL);
    } else if (is_away(user) && view->phones[0].has_prekey && view->phones[0].acknowledges) {
        mailbox_fill(user);
    } else if (nurse && !ward.calm && !is_away(user) && sim_chance(ward.is_steady ? 2 : 15)) {
        nurse_change(user);
    } else {
        person_look(user);
        for (uint32_t i = 0; i < view->phone_count && !user->order; i++) {
            if (view->phones[i].usable && phone_step(user, &view->phones[i])) {
                break;
            }
        }
    }
}

static void members_change(char *team, char **users, size_t count, bool join)
{
    Wp__CommandTeamMemberAdd add = WP__COMMAND_TEAM_MEMBER_ADD__INIT;
    Wp__CommandTeamMemberRemove remove = WP__COMMAND_TEAM_MEMBER_REMOVE__INIT;
    add.team = remove.team = team;
    add.users = remove.users = users;
    add.n_users = remove.n_users = count;
    ward.operator = join ? sim_ward_order(team, WP_COMMAND_TEAM_MEMBER_ADD, &add.base)
                         : sim_ward_order(team, WP_COMMAND_TEAM_MEMBER_REMOVE, &remove.base);
}

static void cover_change(void)
{
    char address[WP_ADDRESS_SIZE], other[WP_ADDRESS_SIZE];
    address_choose(address);
    address_choose(other);
    struct wp_address to = wp_address_parse(address);
    int place = sim_ward_place(wp_text_slice(address));
    const char *name = place >= 0 ? ward.users[place].name : teams[strcmp(to.name, teams[0]) != 0];
    Wp__Duty duty = WP__DUTY__INIT;
    Wp__CommandDuty chosen = WP__COMMAND_DUTY__INIT;
    Wp__CommandCover standing = WP__COMMAND_COVER__INIT;
    chosen.user = standing.address = address;
    duty.cover = standing.cover = wp_lend_text(strcmp(address, other) == 0 ? "" : other);
    duty.off_duty = sim_chance(700);
    chosen.duty = &duty;
    ward.operator = place >= 0 && sim_chance(300) ? sim_ward_order(name, WP_COMMAND_DUTY, &chosen.base)
                                                  : sim_ward_order(name, WP_COMMAND_COVER, &standing.base);
}

static void stat_close(void)
{
    const char *address;
    const uint8_t *id = sim_stat_recent(&address);
    if (!id) {
        return;
    }
    Wp__CommandClose command = WP__COMMAND_CLOSE__INIT;
    command.id = wp_lend_bytes(id, WP_UUID_SIZE);
    command.actor = command.reason = wp_lend_text("phoned");
    ward.operator = sim_ward_order(wp_address_parse(address).name, WP_COMMAND_CLOSE, &command.base);
    sim_stat_end(id, WP__RECEIPT_STATE__CLOSED, ward.operator);
}

/* Its sender closes a STAT, or recalls it. */
static void stat_take_back(const uint8_t *id, const char *address, Wp__ReceiptState state)
{
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandRecall recall = WP__COMMAND_RECALL__INIT;
    Wp__CommandSenderClose close = WP__COMMAND_SENDER_CLOSE__INIT;
    ask.id = wp_lend_bytes(id, WP_UUID_SIZE);
    ask.address = wp_lend_text(address);
    ask.lane = WP__LANE__STAT;
    recall.user = close.user = close.device = wp_lend_text(SIM_WARD_SENDER);
    recall.message = close.message = &ask;
    const char *name = wp_address_parse(address).name;
    if (state == WP__RECEIPT_STATE__CLOSED) {
        ward.operator = sim_ward_order(name, WP_COMMAND_SENDER_CLOSE, &close.base);
    } else {
        ward.operator = sim_ward_order(name, WP_COMMAND_RECALL, &recall.base);
    }
    sim_stat_end(id, state, ward.operator);
}

static void recent_take_back(Wp__ReceiptState state)
{
    const char *address;
    const uint8_t *id = sim_stat_recent(&address);
    if (id) {
        stat_take_back(id, address, state);
    }
}

/* A router refuses the command while its disk is full. */
static bool is_fallback_named(void)
{
    return ward.fallback_order && !ward.fallback_order->error;
}

static void fallback_name(void)
{
    Wp__Alias alias = WP__ALIAS__INIT, *changes = &alias;
    Wp__CommandAliases command = WP__COMMAND_ALIASES__INIT;
    alias.alias = wp_lend_text(WP_ALIAS_FALLBACK);
    alias.target = wp_lend_text(ward.fallback);
    command.changes = &changes;
    command.n_changes = 1;
    ward.fallback_order = sim_ward_order(WP_ALIAS_FALLBACK, WP_COMMAND_ALIASES, &command.base);
    ward.operator = ward.fallback_order;
}

static void operator_step(void)
{
    uint32_t turn = ward.turns++;
    char *team = teams[turn < 2 * TEAMS ? turn / 2 : sim_random(TEAMS)];
    char *users[] = {ward.users[sim_random(SIM_WARD_DISPLAY + 1)].name, ward.users[SIM_WARD_DISPLAY].name,
        wp_lend_text(SIM_WARD_SENDER)};
    if (turn < 2 * TEAMS && turn % 2 == 0) {
        Wp__CommandTeamAdd command = WP__COMMAND_TEAM_ADD__INIT;
        command.team = team;
        ward.operator = sim_ward_order(team, WP_COMMAND_TEAM_ADD, &command.base);
    } else if (turn < 2 * TEAMS) {
        members_change(team, users, 3, true);
    } else if (turn == 2 * TEAMS) {
        Wp__CommandTeamAdd command = WP__COMMAND_TEAM_ADD__INIT;
        command.team = wp_lend_text(&ANNEX[1]);
        ward.operator = sim_ward_order(command.team, WP_COMMAND_TEAM_ADD, &command.base);
    } else if (turn == 2 * TEAMS + 1) {
        users[0] = ward.users[SIM_WARD_PORTER].name;
        members_change(wp_lend_text(&ANNEX[1]), users, 1, true);
    } else if (ward.fallback[0] && !is_fallback_named() && ward.users[SIM_WARD_FALLBACK].view.mailbox) {
        fallback_name();
    } else if (sim_chance(60)) {
        members_change(team, users, 1, sim_chance(450));
    } else if (sim_chance(80)) {
        cover_change();
    } else if (sim_chance(15)) {
        stat_close();
    } else if (sim_chance(15)) {
        recent_take_back(WP__RECEIPT_STATE__CLOSED);
    } else if (ward.takes_back && sim_chance(30)) {
        recent_take_back(WP__RECEIPT_STATE__RECALLED);
    }
}

/* The display gets a plain batch of its own. Some nurses' phones are unknown, as to a gateway that has just
 * started. */
static void batch_send(struct copies *copies)
{
    uint8_t packed[2048], members[256];
    char *names[SIM_WARD_NURSES];
    int first = __builtin_ctz(copies->left);
    Wp__Team team = WP__TEAM__INIT;
    team.members = names;
    copies->batch = 0;
    for (int place = first; place == first || place < SIM_WARD_NURSES; place++) {
        if (copies->left >> place & 1 && shard_of(place) == shard_of(first)) {
            copies->batch |= 1U << place;
            names[team.n_members++] = ward.users[place].name;
        }
    }
    copies->header.sealing = first == SIM_WARD_DISPLAY ? WP__SEALING__PLAIN : WP__SEALING__GATEWAY;
    uint32_t unknown = sim_chance(300) ? (uint32_t)sim_random(1U << SIM_WARD_NURSES) : 0;
    Wp__CommandSubmitCopies command = WP__COMMAND_SUBMIT_COPIES__INIT;
    command.user = command.device = copies->header.sender;
    command.epoch = ++ward.sent;
    command.sequence = 1;
    command.envelope = envelope_pack(&copies->header, copies->batch & ~unknown, packed);
    command.members = wp_lend_bytes(members, wp__team__pack(&team, members));
    ward.sender = sim_ward_order(names[0], WP_COMMAND_SUBMIT_COPIES, &command.base);
}

/* An address at which a page will find nobody, or may not. */
static void dead_end_choose(char ret_address[WP_ADDRESS_SIZE])
{
    const char *const addresses[] = {UNKNOWN, ANNEX, ward.users[SIM_WARD_PORTER].name, ward.users[AWAY].name};
    size_t index = sim_random(sizeof addresses / sizeof addresses[0]);
    if (ward.floods && sim_chance(700)) {
        index = 0;
    }
    snprintf(ret_address, WP_ADDRESS_SIZE, "%s", addresses[index]);
}

/* Begins a page from this sender to any address. */
static Wp__Header *page_begin(const char *sender, uint32_t dead_end_per_mille)
{
    struct copies *page = &ward.copies;
    snprintf(page->sender, sizeof page->sender, "%s", sender);
    if (sim_chance(dead_end_per_mille)) {
        dead_end_choose(page->address);
    } else {
        address_choose(page->address);
    }
    struct wp_address to = wp_address_parse(page->address);
    page->header = header_make(page->sender, page->id);
    page->header.recipient = wp_lend_text(to.name);
    page->header.to_team = to.kind == WP_ADDRESS_TEAM;
    page->header.to_role = to.kind == WP_ADDRESS_ROLE;
    page->planned = PEOPLE;
    uint64_t left_out = sim_random(1U << SIM_WARD_USERS);
    page->planned &= ~(uint32_t)(left_out & sim_random(1U << SIM_WARD_USERS));
    page->header.ttl_ms = sim_chance(150) ? 1 + sim_random(2000) : 0;
    return &page->header;
}

/* What a gateway adds to an integration's page. */
static void path_choose(struct copies *page)
{
    if (strcmp(page->address, UNKNOWN) == 0 && sim_chance(500)) {
        page->header.refusal = WP_E_UNKNOWN_RECIPIENT;
    }
    page->header.skips_fallback = sim_chance(100);
    if (sim_chance(200)) {
        wp__choice__init(&page->choice);
        page->choice.address = ward.users[sim_random(SIM_WARD_NURSES)].name;
        page->choice.named_ms = sim_wall_ms();
        page->choices = &page->choice;
        page->header.reroutes = &page->choices;
        page->header.n_reroutes = 1;
    }
}

/* What a gateway is told about a team. */
static struct team_view team_of(const char *address)
{
    if (strcmp(address, ANNEX) == 0) {
        return (struct team_view){.members = 1U << SIM_WARD_PORTER};
    }
    return ward.teams[strcmp(address + 1, teams[0]) != 0];
}

static void page_send(bool as_copies)
{
    struct copies *page = &ward.copies;
    if (page->header.sealing == WP__SEALING__GATEWAY) {
        path_choose(page);
    }
    sim_pages_send(&page->header, page->planned);
    page->batch = 0;
    if (as_copies) {
        page->left = team_of(page->address).members;
        page->header.team_epoch = team_of(page->address).epoch;
        page->for_people = team_of(page->address).had_person;
        batch_send(page);
    } else {
        ward.sender = submit_order(&page->header);
    }
}

/* The laboratory sends STAT messages, as an integration or as a person, and below STAT only where there are
 * roles. It corrects some that were acknowledged. It is a member of the teams with nurses. */
static void lab_send(void)
{
    struct copies *page = &ward.copies;
    Wp__Header *header = page_begin(SIM_WARD_SENDER, 100);
    const uint8_t *corrected = ward.takes_back && sim_chance(300) ? sim_pages_seen_key() : NULL;
    if (corrected || (ward.takes_back && sim_chance(400))) {
        page->alert[0] = corrected ? corrected[0] : (uint8_t)sim_random(2);
        page->alert[1] = corrected ? corrected[1] : (uint8_t)(ward.sent / 32); /* A key has a few pages. */
        header->alert = wp_lend_bytes(page->alert, WP_ALERT_SIZE);
        /* All come through one connection. They have no time, which a correction would have to move. */
        header->alert_order = (uint64_t)++ward.key_pages[page->alert[0]][page->alert[1]] << 16;
        WP_ASSERT(wp_alert_order_ms(header->alert_order) == 0);
    }
    header->lane = WP__LANE__STAT;
    if (corrected) {
        header->lane = sim_chance(400) ? WP__LANE__STAT : WP__LANE__URGENT;
        header->is_update = sim_chance(150);
    } else if (sim_rota_present() && sim_chance(250)) {
        header->lane = (Wp__Lane)sim_random(2);
    }
    bool as_copies = header->to_team && team_of(page->address).members &&
                     (strcmp(page->address, ANNEX) == 0 || sim_chance(400));
    bool is_plain = strcmp(page->address, ward.users[SIM_WARD_DISPLAY].name) == 0 ||
                    (header->to_team && !as_copies && sim_chance(600));
    if (!is_plain) {
        bool as_person = !as_copies && !header->alert.len && sim_chance(500);
        header->sealing = as_person ? WP__SEALING__DEVICE : WP__SEALING__GATEWAY;
    }
    page_send(as_copies);
    /* The copies and the closing go to different shards, so either may reach the team's first. */
    if (as_copies && header->lane == WP__LANE__STAT && !header->alert.len && sim_rota_present() &&
        !ward.operator && sim_chance(300)) {
        stat_take_back(page->id, page->address, WP__RECEIPT_STATE__CLOSED);
    }
}

/* The laboratory's staff page people below STAT. Some messages are replies, or state no purpose. */
static void person_send(void)
{
    Wp__Header *header = page_begin(SIM_WARD_SENDER, 50);
    header->lane = sim_chance(800) ? WP__LANE__URGENT : WP__LANE__ROUTINE;
    header->sealing = WP__SEALING__DEVICE;
    header->purpose = sim_chance(700) ? WP__PURPOSE__PURPOSE_PAGE : (Wp__Purpose)sim_random(3);
    if (strcmp(ward.copies.address, ward.users[SIM_WARD_DISPLAY].name) != 0) {
        page_send(false);
    }
}

/* Monitors send pages below STAT to people. */
static void monitor_send(void)
{
    char sender[32];
    snprintf(sender, sizeof sender, "monitor-%u", ward.floods ? 0 : ward.monitor_pages++ / SENDER_PAGES);
    Wp__Header *header = page_begin(sender, ward.floods ? 800 : 400);
    header->lane = (Wp__Lane)sim_random(2);
    header->sealing = WP__SEALING__GATEWAY;
    bool to_display = strcmp(ward.copies.address, ward.users[SIM_WARD_DISPLAY].name) == 0;
    if (!to_display &&
        (!header->to_team || team_of(ward.copies.address).members & ~(1U << SIM_WARD_DISPLAY))) {
        page_send(header->to_team);
    }
}

static void sender_pursue(void)
{
    const struct sim_order *order = ward.sender;
    if (!is_idle(&ward.sender)) {
        return;
    }
    if (order && (order->command == WP_COMMAND_SUBMIT || order->error != WP_E_STALE_DEVICES)) {
        sim_pages_submitted(ward.copies.batch, order->error);
        ward.copies.left &= ~ward.copies.batch;
    }
    if (ward.copies.left) {
        batch_send(&ward.copies);
    } else if (!ward.calm && sim_chance(150)) {
        if (sim_chance(300)) {
            person_send();
        } else {
            lab_send();
        }
    } else if (!ward.calm && sim_chance(ward.floods ? 400 : 120)) {
        monitor_send();
    }
}

static void step(void *context, uint64_t argument)
{
    sim_after(STEP_US, NULL, step, context, argument);
    for (struct user *user = ward.users; user < ward.users + SIM_WARD_USERS; user++) {
        const struct sim_order *order = user->order;
        if (!is_idle(&user->order)) {
            continue;
        }
        bool answer =
            order && (order->command == WP_COMMAND_ACKNOWLEDGE || order->command == WP_COMMAND_DECLINE);
        if (answer && order->error && !user->has_left) {
            sim_breach(
                "I18", "%s cannot answer a page on their phone: %s", user->name, wp_error_slug(order->error));
        }
        if (order && order->command == WP_COMMAND_ACT && !order->error) {
            sim_count(&i46_act);
        }
        user_step(user);
    }
    if (is_idle(&ward.operator) && !ward.calm) {
        operator_step();
    }
    sender_pursue();
    sim_rota_step(ward.calm);
    if (!ward.leaving && ward.calm && !ward.sender && !sim_stat_stranded() && !sim_stat_unanswered() &&
        !sim_rota_unfinished() && !sim_role_notices_untrue() && !sim_openings_unfinished()) {
        sim_counters_tally(sim_stat_stranded);
        sim_counters_tally(sim_rota_unfinished);
        sim_counters_tally(sim_role_notices_untrue);
        sim_counters_tally(sim_openings_unfinished);
        ward.leaving = true;
    }
}

void sim_ward_create(bool takes_back)
{
    ward.present = true;
    ward.takes_back = takes_back;
    ward.copies.planned = PEOPLE;
    for (unsigned place = 0; place < SIM_WARD_NURSES; place++) {
        snprintf(ward.users[place].name, sizeof ward.users[place].name, "nurse-%u", place);
    }
    snprintf(ward.users[SIM_WARD_DISPLAY].name, sizeof ward.users[0].name, "display");
    snprintf(ward.users[SIM_WARD_LAST_RESORT].name, sizeof ward.users[0].name, SIM_WARD_DESK);
    snprintf(ward.users[SIM_WARD_FALLBACK].name, sizeof ward.users[0].name, "office");
    snprintf(ward.users[SIM_WARD_PORTER].name, sizeof ward.users[0].name, "porter");
    const char *const fallbacks[] = {
        ward.users[SIM_WARD_FALLBACK].name, ward.users[SIM_WARD_FALLBACK].name, ANNEX, ""};
    ward.fallback = fallbacks[sim_random(sizeof fallbacks / sizeof fallbacks[0])];
    ward.floods = sim_chance(150);
    sim_cluster.has_last_resort = sim_chance(650);
    sim_cluster.reroutes_unopened = sim_chance(300);
    ward.is_steady = sim_rota_present() && sim_chance(600);
    sim_after(100000, NULL, step, NULL, 0);
}

int sim_ward_place(struct wp_slice user)
{
    int place = ward.present ? SIM_WARD_USERS - 1 : -1;
    while (place >= 0 && !wp_slice_equal(user, wp_text_slice(ward.users[place].name))) {
        place--;
    }
    return place;
}

uint32_t sim_ward_bit(const char *user)
{
    int place = sim_ward_place(wp_text_slice(user));
    return place >= 0 ? 1U << place : 0;
}

bool sim_ward_has_left(int place)
{
    return ward.users[place].has_left;
}

char *sim_ward_user(int place)
{
    return ward.users[place].name;
}

bool sim_ward_on_duty(int place, uint64_t since_us)
{
    uint64_t able_us = ward.users[place].able_us;
    if (!able_us || able_us >= since_us) {
        return false;
    }
    if (place == SIM_WARD_LAST_RESORT) {
        return sim_cluster.has_last_resort;
    }
    return strcmp(ward.fallback, ward.users[place].name) == 0 && ward.fallback_us &&
           ward.fallback_us < since_us;
}

const char *sim_ward_fallback(void)
{
    return ward.fallback;
}

uint64_t sim_ward_phones(int place)
{
    if (ward.users[place].has_left) {
        return 0;
    }
    return phones_usable(&ward.users[place].view);
}

uint64_t sim_ward_keys(int place)
{
    const struct view *view = &ward.users[place].view;
    uint64_t keys = 0;
    for (uint32_t i = 0; i < view->phone_count; i++) {
        keys |= (uint64_t)view->phones[i].usable << view->phones[i].key_id % 64;
    }
    return keys;
}

bool sim_ward_is_steady(int place, uint64_t since_us)
{
    return sim_ward_phones(place) && ward.users[place].changed_us < since_us;
}

bool sim_ward_was_silent(int place, uint64_t since_us)
{
    return !is_person(&ward.users[place]) || ward.users[place].silent_us >= since_us;
}

static void phones_narrate(const struct user *user)
{
    char list[64] = "";
    for (uint32_t i = 0; i < user->view.phone_count; i++) {
        size_t used = strlen(list);
        if (user->view.phones[i].usable) {
            snprintf(list + used, sizeof list - used, " %u", user->view.phones[i].number);
        }
    }
    if (list[0]) {
        sim_chronicle_name(user->name, "has the usable phones%s", list);
    } else if (user->view.deactivated) {
        sim_chronicle_name(user->name, "has left");
    } else {
        sim_chronicle_name(user->name, "has no usable phone");
    }
}

/* `before` has the phones that were usable after the previous entry. */
static void phones_note(struct user *user, uint64_t before, uint32_t level)
{
    const struct view *view = &user->view;
    bool has_prekey = false, lacks_prekey = false;
    for (uint32_t i = 0; i < view->phone_count; i++) {
        has_prekey = has_prekey || (view->phones[i].usable && view->phones[i].has_prekey);
        lacks_prekey = lacks_prekey || (view->phones[i].usable && !view->phones[i].has_prekey);
    }
    if (phones_usable(view) != before) {
        phones_narrate(user);
    }
    if (view->full || lacks_prekey || phones_usable(view) != before) {
        user->changed_us = sim_now_us();
    }
    if (lacks_prekey && !has_prekey &&
        level < 7) { /* From that level, every phone counts as one that reports. */
        user->silent_us = UINT64_MAX;
    } else if (user->silent_us == UINT64_MAX) {
        user->silent_us = sim_now_us();
    }
}

static void phone_look(
    const struct wp_mailbox *mailbox, const struct wp_device *device, struct phone *ret_phone)
{
    *ret_phone = (struct phone){.number = device->number,
        .epoch = device->epoch,
        .key_id = device->enrolled ? device->enrolled->key_id : 0,
        .usable = !wp_device_barred(device) && !wp_device_share_lost(device),
        .share_lost = wp_device_share_lost(device),
        .has_prekey = device->enrolled && device->enrolled->prekey,
        .acknowledges = device->acknowledges};
    snprintf(ret_phone->name, sizeof ret_phone->name, "%.15s", device->name);
    /* Lanes are independent, so where their order matters, half of the phones fetch the routine one last. */
    uint32_t first = sim_rota_present() ? device->number % 2 : 0;
    for (uint32_t turn = 0; turn < WP_SEQUENCE_COUNT && ret_phone->owed_count == 0; turn++) {
        uint32_t lane = (first + turn) % WP_SEQUENCE_COUNT;
        ret_phone->lane = (Wp__Lane)lane;
        for (uint32_t i = 0; i < mailbox->lanes[lane].count && ret_phone->owed_count < ROWS_MAX; i++) {
            uint64_t sequence = wp_lane_row(&mailbox->lanes[lane], i)->sequence;
            if (wp_cursor_owing(&device->cursors[lane], sequence) != WP_SETTLED) {
                ret_phone->owed[ret_phone->owed_count++] = sequence;
            }
        }
    }
}

static void teams_look(const struct wp_machine *machine)
{
    for (uint32_t i = 0; ward.present && i < TEAMS; i++) {
        const struct wp_team *team = wp_machine_team(machine, wp_text_slice(teams[i]));
        if (!team || machine->applied_index <= ward.teams[i].index) {
            continue;
        }
        ward.teams[i] = (struct team_view){
            .index = machine->applied_index, .epoch = team->epoch, .had_person = team->had_person};
        for (int place = 0; place <= SIM_WARD_DISPLAY; place++) {
            ward.teams[i].members |=
                (uint32_t)wp_team_has(machine, team, wp_text_slice(ward.users[place].name)) << place;
        }
    }
}

/* A share stays lost on every replica until its phone deposits it or is wiped, or a recovery loses that. */
static void losses_check(
    struct user *user, const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count && machine->epoch.number == 0; i++) {
        const struct wp_device *device = mailbox->devices[i];
        uint64_t *index = &user->lost_index[device->number % 64];
        if (wp_device_share_lost(device)) {
            *index = *index ? *index : machine->applied_index;
        } else if (*index && machine->applied_index >= *index && wp_device_barred(device) != WP_E_WIPED &&
                   !(user->deposited >> device->number % 64 & 1)) {
            sim_breach("I7", "a replica forgets that %s/%s has lost its share", user->name, device->name);
        }
    }
}

/* The fallback is in force once every shard has heard of it. */
static void fallback_look(const struct wp_machine *machine)
{
    ward.fallback_shards |= (uint32_t)(machine->fallback.address[0] != '\0') << (machine->shard - 1);
    if (!ward.fallback_us && ward.fallback_shards == (1U << SIM_SHARDS) - 1) {
        ward.fallback_us = sim_now_us();
    }
}

void sim_ward_look(const struct wp_machine *machine)
{
    fallback_look(machine);
    teams_look(machine);
    for (struct user *user = ward.users; ward.present && user < ward.users + SIM_WARD_USERS; user++) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user->name));
        struct view *view = &user->view;
        if (mailbox) {
            losses_check(user, machine, mailbox);
        }
        if (!mailbox || machine->applied_index <= view->index) {
            continue;
        }
        uint64_t phones = phones_usable(view);
        view->index = machine->applied_index;
        view->mailbox = mailbox->number;
        view->deactivated = mailbox->deactivated_ms != 0;
        view->phone_count =
            mailbox->device_count < SIM_WARD_PHONES_MAX ? mailbox->device_count : SIM_WARD_PHONES_MAX;
        for (uint32_t i = 0; i < view->phone_count; i++) {
            phone_look(mailbox, mailbox->devices[i], &view->phones[i]);
            if (is_helpdesks(user) && machine->epoch.number == 0 &&
                wp_device_barred(mailbox->devices[i]) == WP_E_WIPED) {
                sim_breach("I4", "the help desk alone has wiped %s/%s", user->name, view->phones[i].name);
            }
        }
        uint64_t messages, bytes;
        wp_mailbox_backlog(mailbox, &messages, &bytes);
        if (!view->full && messages >= sim_cluster.mailbox_messages_max) {
            sim_chronicle_name(user->name, "has a full mailbox");
        }
        view->full = messages >= sim_cluster.mailbox_messages_max;
        phones_note(user, phones, machine->level);
        if (view->full || view->phone_count == 0) {
            user->able_us = 0;
        } else if (!user->able_us) {
            user->able_us = sim_now_us();
        }
    }
    if (ward.present) {
        sim_pages_look(machine);
        sim_staff_look(machine, machine->applied_index);
    }
    sim_unreached_look(machine);
    sim_rota_look(machine);
    sim_role_notices_look(machine);
}

void sim_ward_calm(void)
{
    ward.calm = true;
}

const char *sim_ward_unfinished(void)
{
    const char *lacks = ward.leaving ? NULL : sim_stat_stranded();
    if (!lacks && !ward.leaving) {
        lacks = sim_role_notices_untrue();
    }
    if (!lacks && !ward.leaving) {
        lacks = sim_openings_unfinished();
    }
    if (!lacks && is_fallback_named() && !ward.fallback_us) {
        lacks = "a shard does not hear of the fallback";
    }
    if (!lacks && ward.sender) {
        lacks = "a submit gets no answer";
    }
    for (int place = 0; ward.present && !lacks && place < SIM_WARD_NURSES; place++) {
        lacks = ward.users[place].view.deactivated ? NULL : "a nurse does not leave";
    }
    return lacks;
}

void sim_ward_free(void)
{
    ProtobufCMessage **commands = (void *)ward.commands.data;
    for (size_t i = 0; i < ward.commands.size / sizeof(void *); i++) {
        protobuf_c_message_free_unpacked(commands[i], NULL);
    }
    wp_buffer_free(&ward.commands);
    sim_screens_free();
    memset(&ward, 0, sizeof ward);
}
