/* The people have no connections: they propose commands. A model follows each shard's log, from the commands
 * and their results alone, and so knows who was a member at the entry that accepted a message. It says
 * nothing about somebody whose deactivation has been asked for, because that reaches a group's shard at any
 * later time. */
#include "tests/sim/groups.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/group_id.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/membership/groups.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"

#define PEOPLE 5U
#define EVERYBODY ((1U << PEOPLE) - 1)
#define GROUPS_MAX 8U
#define ORDERS_MAX 2048U
#define REQUESTS_MAX 24U /* For one group, whose change log then still recognises every repeat. */
#define STEP_US 30000U

SIM_CHECK(
    i35_verdict, "I35-verdict", "a group accepts or refuses a command, as its author is a member or not");
SIM_CHECK(i35_readers, "I35-readers", "a group's message enters a mailbox, and somebody was not a member");
SIM_CHECK(i35_arrives, "I35-arrives", "a group's message has reached every member");
SIM_HAZARD(group_message_refused, "group-message-refused",
    "a member misses a group's message, where mailboxes are small");

enum stage { ADD, GRANT, ENROL, PREKEY, SUBSCRIBE, READY };

struct person {
    uint8_t link; /* The number of the enrolment link to make or to use. */
    char name[16], phone[24];
    enum stage stage;
    bool deactivated;
    uint64_t epoch, submits;
    struct sim_order *order;
};

/* Sets of people have a bit for each. */
struct group {
    char id[WP_GROUP_ID_SIZE];
    uint32_t members, requests;
    uint32_t owners;      /* A creator or successor counts from their first appointment of another. */
    uint32_t added, told; /* At any time. */
};

/* A command that was proposed. It is kept for late attempts. */
struct act {
    ProtobufCMessage *command;
    uint8_t id[WP_UUID_SIZE]; /* Of a message; otherwise zero. */
    struct sim_order *order;
    struct group *group;
    uint32_t actor;
    bool applied;
    uint32_t readers, reached; /* Of an accepted message. */
};

static struct {
    bool present, calm, leaving;
    uint32_t gone; /* Whose deactivation has been asked for. */
    struct person people[PEOPLE];
    struct group groups[GROUPS_MAX];
    uint32_t group_count, creations;
    struct act acts[ORDERS_MAX];
    uint32_t act_count;
    struct {
        uint32_t groups;
    } shards[SIM_SHARDS + 1];
} all;

static uint8_t any_signed[] = {0x0a, 1, 's'};

static uint32_t bit_of(struct wp_slice user)
{
    uint32_t place = 0;
    while (place < PEOPLE && !wp_slice_equal(user, wp_text_slice(all.people[place].name))) {
        place++;
    }
    return 1U << place & EVERYBODY;
}

static struct group *group_find(const char *id)
{
    for (uint32_t i = 0; i < all.group_count; i++) {
        if (strcmp(all.groups[i].id, id) == 0) {
            return &all.groups[i];
        }
    }
    return NULL;
}

static struct act *message_find(const uint8_t *id)
{
    for (uint32_t i = all.act_count; i-- > 0;) {
        if (all.acts[i].id[6] && memcmp(all.acts[i].id, id, WP_UUID_SIZE) == 0) {
            return &all.acts[i];
        }
    }
    return NULL;
}

static struct act *propose(
    struct person *person, const char *name, uint8_t type, const ProtobufCMessage *command)
{
    uint8_t packed[2048];
    WP_ASSERT(all.act_count < ORDERS_MAX && protobuf_c_message_get_packed_size(command) <= sizeof packed);
    struct act *act = &all.acts[all.act_count++];
    act->actor = bit_of(wp_text_slice(person->name));
    act->command = protobuf_c_message_unpack(
        command->descriptor, NULL, protobuf_c_message_pack(command, packed), packed);
    WP_ASSERT(act->command);
    sim_trace("groups: %s of %s for %s", command->descriptor->short_name, person->name, name);
    act->order = person->order = sim_order_create();
    person->order->name = name;
    person->order->command = type;
    person->order->message = act->command;
    return act;
}

/* The stage follows from the newest applied state, so a refused step is taken again. */
static void enrolment_step(struct person *person)
{
    uint8_t key[32] = {0x67, (uint8_t)(person - all.people), person->link};
    Wp__CommandUserAdd add = WP__COMMAND_USER_ADD__INIT;
    Wp__CommandGrantAdd grant = WP__COMMAND_GRANT_ADD__INIT;
    Wp__CommandAttach attach = WP__COMMAND_ATTACH__INIT;
    Wp__CommandDeviceEnrol enrol = WP__COMMAND_DEVICE_ENROL__INIT;
    Wp__CommandPrekeysPut prekeys = WP__COMMAND_PREKEYS_PUT__INIT;
    Wp__CommandSubscribe subscribe = WP__COMMAND_SUBSCRIBE__INIT;
    add.user = grant.user = attach.user = prekeys.user = subscribe.user = person->name;
    attach.device = prekeys.device = subscribe.device = wp_lend_text("phone");
    grant.key = enrol.grant_key = enrol.sign_key = wp_lend_bytes(key, sizeof key);
    grant.issuer = grant.grant = enrol.certificate = wp_lend_bytes(any_signed, sizeof any_signed);
    prekeys.prekey = sim_order_prekey();
    grant.expires_ms = sim_wall_ms() + 3600000;
    attach.token_ms = sim_wall_ms();
    enrol.attach = &attach;
    enrol.key_id = prekeys.number = 1;
    subscribe.epoch = person->epoch;
    subscribe.inbox = subscribe.notices = true;
    const struct {
        uint8_t type;
        const ProtobufCMessage *command;
    } steps[READY] = {{WP_COMMAND_USER_ADD, &add.base}, {WP_COMMAND_GRANT_ADD, &grant.base},
        {WP_COMMAND_DEVICE_ENROL, &enrol.base}, {WP_COMMAND_PREKEYS_PUT, &prekeys.base},
        {WP_COMMAND_SUBSCRIBE, &subscribe.base}};
    propose(person, person->name, steps[person->stage].type, steps[person->stage].command);
}

/* `group` is NULL to start one. A request's nonce is its place among the acts, plus one. */
static void change_propose(struct person *person, struct group *group)
{
    static const Wp__GroupChange__Kind kinds[] = {WP_GROUP_CHANGE(ADD), WP_GROUP_CHANGE(ADD),
        WP_GROUP_CHANGE(ADD), WP_GROUP_CHANGE(REMOVE), WP_GROUP_CHANGE(REMOVE), WP_GROUP_CHANGE(OWNER),
        WP_GROUP_CHANGE(LEAVE)};
    uint8_t commitment[WP_GROUP_COMMITMENT_SIZE] = {(uint8_t)all.creations};
    char *users[] = {all.people[sim_random(PEOPLE)].name, all.people[sim_random(PEOPLE)].name};
    Wp__GroupAsk ask = WP__GROUP_ASK__INIT;
    Wp__CommandGroup command = WP__COMMAND_GROUP__INIT;
    ask.kind = group ? kinds[sim_random(sizeof kinds / sizeof kinds[0])] : WP_GROUP_CHANGE(CREATE);
    ask.group = group ? group->id : ask.group;
    ask.commitment = wp_lend_bytes(commitment, sizeof commitment);
    ask.users = users;
    ask.n_users = group ? 1 : 2;
    ask.nonce = all.act_count + 1;
    command.user = person->name;
    command.device = wp_lend_text("phone");
    command.ask = &ask;
    command.groups_max = GROUPS_MAX;
    command.members_max = PEOPLE;
    ++*(group ? &group->requests : &all.creations);
    propose(person, group ? group->id : person->name, WP_COMMAND_GROUP, &command.base)->group = group;
}

/* It has a key part for everybody, as if its sender's list were outdated. Only the cluster can keep it from
 * them.
 */
static void message_propose(struct person *person, struct group *group)
{
    uint8_t id[WP_UUID_SIZE], random[WP_UUID_SIZE], packed[1024];
    Wp__KeyPart parts[PEOPLE], *pointers[PEOPLE];
    for (uint32_t i = 0; i < PEOPLE; i++) {
        pointers[i] = &parts[i];
        wp__key_part__init(&parts[i]);
        parts[i].device = all.people[i].phone;
        parts[i].key_id = 1;
    }
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, id);
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    Wp__CommandSubmit command = WP__COMMAND_SUBMIT__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(id, sizeof id);
    header.sender = command.user = person->name;
    header.sender_device = command.device = wp_lend_text("phone");
    header.recipient = group->id;
    header.to_team = true;
    header.lane = sim_chance(200) ? WP__LANE__STAT : WP__LANE__ROUTINE;
    header.sealing = WP__SEALING__DEVICE;
    envelope.header = &header;
    envelope.key_parts = pointers;
    envelope.n_key_parts = PEOPLE;
    envelope.body = wp_lend_bytes(any_signed, sizeof any_signed);
    command.epoch = ++person->submits;
    command.sequence = 1;
    command.envelope = wp_lend_bytes(packed, wp__envelope__pack(&envelope, packed));
    struct act *act = propose(person, group->id, WP_COMMAND_SUBMIT, &command.base);
    act->group = group;
    memcpy(act->id, id, sizeof id);
}

/* Whether everybody is enrolled. */
static bool is_set_up(void)
{
    bool ready = true;
    for (uint32_t i = 0; i < PEOPLE; i++) {
        ready = ready && all.people[i].stage == READY;
    }
    return ready;
}

static void person_step(struct person *person)
{
    uint32_t bit = bit_of(wp_text_slice(person->name));
    struct group *group = all.group_count > 0 ? &all.groups[sim_random(all.group_count)] : NULL;
    bool may_act = !all.calm && is_set_up() && all.act_count < ORDERS_MAX / 2;
    if (all.leaving || (all.gone & bit) || (may_act && !all.gone && sim_chance(2))) {
        Wp__CommandUserDeactivate command = WP__COMMAND_USER_DEACTIVATE__INIT;
        command.user = person->name;
        all.gone |= bit;
        propose(person, person->name, WP_COMMAND_USER_DEACTIVATE, &command.base);
    } else if (person->stage != READY) {
        enrolment_step(person);
    } else if (may_act && all.creations < GROUPS_MAX && sim_chance(group ? 5 : 200)) {
        change_propose(person, NULL);
    } else if (may_act && group && sim_chance(group->members & bit ? 200 : 30)) {
        if (group->requests < REQUESTS_MAX && sim_chance(500)) {
            change_propose(person, group);
        } else {
            message_propose(person, group);
        }
    }
}

/* NULL, or what has not arrived. A full mailbox refuses a member's copy. */
static const char *arrivals_missing(void)
{
    bool is_roomy = sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY;
    for (const struct act *act = all.acts; act < all.acts + all.act_count; act++) {
        if (is_roomy && act->readers & ~all.gone) {
            sim_tally(&i35_arrives, act->id);
        }
        if (!(act->readers & ~act->reached & ~all.gone)) {
            continue;
        }
        if (is_roomy) {
            return sim_text(
                "message %s does not reach every member of %s", sim_id_text(act->id), act->group->id);
        }
        sim_tally(&group_message_refused, act->id);
    }
    for (uint32_t i = 0; i < all.group_count; i++) {
        if (all.groups[i].added & ~all.groups[i].told & ~all.gone) {
            return sim_text("a new member of %s is not told", all.groups[i].id);
        }
    }
    return NULL;
}

static void step(void *context, uint64_t argument)
{
    bool idle = true;
    sim_after(STEP_US, NULL, step, context, argument);
    for (struct person *person = all.people; person < all.people + PEOPLE; person++) {
        if (person->order && sim_order_pursue(person->order)) {
            WP_ASSERT(person->order->error != WP_E_INVALID && person->order->error != WP_E_MALFORMED);
            person->order = NULL;
        } else if (!person->order && !person->deactivated && all.act_count < ORDERS_MAX) {
            person_step(person);
        }
        idle = idle && !person->order && person->stage == READY;
    }
    if (!all.leaving && all.calm && idle && !arrivals_missing()) {
        sim_counters_tally(arrivals_missing);
        all.leaving = true;
    }
}

/* The cluster must take a command from a member, and from nobody else. */
static void verdict_check(const struct act *act, int error)
{
    bool member = act->group->members & act->actor;
    if (!(all.gone & act->actor)) {
        sim_count(&i35_verdict);
    }
    if (!(all.gone & act->actor) && (member ? error == WP_E_UNKNOWN_RECIPIENT : !error)) {
        sim_breach("I35", "%s answers a %s with \"%s\"", act->group->id, member ? "member" : "non-member",
            wp_error_slug(error));
    }
}

static void change_follow(const Wp__GroupAsk *ask, const struct wp_result *result)
{
    struct act *act = &all.acts[ask->nonce - 1];
    if (act->applied) {
        /* A repeat of its creation brings an emptied group back. Any other repeat changes nothing. */
        act->applied = act->group->members & ~all.gone || ask->kind != WP_GROUP_CHANGE(CREATE);
    } else if (act->group) {
        verdict_check(act, result->error);
    }
    if (act->applied || result->error) {
        return;
    }
    if (!act->group) {
        WP_ASSERT(all.group_count < GROUPS_MAX);
        act->group = &all.groups[all.group_count++];
        snprintf(act->group->id, sizeof act->group->id, "%s", result->group);
    }
    act->group->owners |= ask->kind == WP_GROUP_CHANGE(OWNER) ? act->actor : 0;
    const struct group before = *act->group;
    uint32_t named =
        ask->kind == WP_GROUP_CHANGE(CREATE) || ask->kind == WP_GROUP_CHANGE(LEAVE) ? act->actor : 0;
    for (size_t i = 0; i < ask->n_users && ask->kind != WP_GROUP_CHANGE(LEAVE); i++) {
        named |= bit_of(wp_text_slice(ask->users[i]));
    }
    if (ask->kind == WP_GROUP_CHANGE(CREATE) || ask->kind == WP_GROUP_CHANGE(ADD)) {
        act->group->members |= named;
        act->group->added |= named;
    } else if (ask->kind == WP_GROUP_CHANGE(OWNER)) {
        act->group->owners |= named;
    } else {
        act->group->members &= ~named;
    }
    act->group->owners &= act->group->members;
    sim_chronicle_name(
        act->group->id, "has the members %02x, with a bit for each medic", act->group->members);
    /* The change log has only what changed something. A leaver may have dropped out, and is then added anew.
     */
    bool adds_leaver = ask->kind == WP_GROUP_CHANGE(ADD) && named & all.gone;
    act->applied =
        act->group->members != before.members || act->group->owners != before.owners || adds_leaver;
}

static void submit_follow(
    const Wp__CommandSubmit *command, const struct wp_result *result, struct wp_arena *arena)
{
    Wp__Envelope *envelope;
    if (!bit_of(wp_text_slice(command->user)) || result->submit.duplicate ||
        wp_schema_decode(&wp__envelope__descriptor, wp_slice(command->envelope.data, command->envelope.len),
            arena, (ProtobufCMessage **)&envelope)) {
        return;
    }
    struct act *act = message_find(envelope->header->message_id.data);
    WP_ASSERT(act);
    verdict_check(act, result->error);
    /* A refusal whose answer was lost has used the sequence number, so repeats cannot settle it. */
    act->order->answered = act->order->answered || result->error == WP_E_TIMEOUT;
    act->readers = result->error ? act->readers : act->group->members & ~act->actor;
}

static void commands_follow(struct wp_slice entry, const struct wp_applied *applied)
{
    struct wp_record_reader reader;
    struct wp_slice payload;
    struct wp_arena arena;
    uint64_t time_ms;
    uint8_t type;
    wp_arena_init(&arena, 64U << 20);
    bool open = wp_entry_open(entry, &time_ms, &reader) == WP_OK;
    for (uint32_t i = 0; open && wp_record_next(&reader, &type, &payload) == 1; i++) {
        ProtobufCMessage *command;
        if (type == WP_COMMAND_GROUP &&
            !wp_schema_decode(&wp__command_group__descriptor, payload, &arena, &command)) {
            change_follow(((Wp__CommandGroup *)command)->ask, &applied->results[i]);
        } else if (type == WP_COMMAND_SUBMIT &&
                   !wp_schema_decode(&wp__command_submit__descriptor, payload, &arena, &command)) {
            submit_follow((Wp__CommandSubmit *)command, &applied->results[i], &arena);
        }
    }
    wp_arena_fini(&arena);
}

/* A message, the cluster's notice in its place, and a request to resend it may each go only to its readers.
 */
static void row_check(const struct wp_machine *machine, const struct wp_appended *appended)
{
    const struct wp_mailbox *mailbox = wp_machine_mailbox(machine, appended->mailbox);
    const struct wp_lane *lane = &mailbox->lanes[appended->lane];
    uint32_t person = bit_of(wp_mailbox_key(mailbox));
    uint32_t index = person ? wp_lane_find(lane, appended->sequence) : WP_ROW_NONE;
    if (index == WP_ROW_NONE) {
        return;
    }
    const struct wp_row *row = wp_lane_row(lane, index);
    struct wp_slice name = wp_intern_name(&machine->intern, row->sender);
    struct act *act = message_find(row->id);
    if (appended->lane == WP__LANE__RECEIPT) {
        struct group *group =
            row->receipt_state == WP__RECEIPT_STATE__GROUP ? group_find((const char *)name.data) : NULL;
        if (group) {
            group->told |= person;
        }
        if (group && !(group->added & person)) {
            sim_breach("I35", "%s is told of %s, and was never a member", mailbox->user, group->id);
        }
        bool asks_text = row->receipt_state == WP__RECEIPT_STATE__RESEND ||
                         row->receipt_state == WP__RECEIPT_STATE__WANTED;
        person = asks_text ? bit_of(name) : 0;
    } else if (act) {
        act->reached |= person;
    }
    if (act && person && (act->readers | act->actor) != EVERYBODY) {
        sim_count(&i35_readers);
    }
    if (act && (person & ~act->readers)) {
        sim_breach("I35", "message %s of %s goes to somebody who was not a member when it was accepted",
            sim_id_text(act->id), act->group->id);
    }
}

static void state_look(const struct wp_machine *machine)
{
    all.shards[machine->shard].groups = machine->group_count;
    for (struct person *person = all.people; person < all.people + PEOPLE; person++) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person->name));
        const struct wp_device *phone = mailbox && mailbox->device_count > 0 ? mailbox->devices[0] : NULL;
        person->deactivated = person->deactivated || (mailbox && mailbox->deactivated_ms);
        if (phone) {
            person->stage = !phone->enrolled->prekey     ? PREKEY
                            : !phone->notices_subscribed ? SUBSCRIBE
                                                         : READY;
            person->epoch = phone->epoch;
        } else if (mailbox && !person->deactivated) {
            /* Links follow the calendar, so one may expire when that moves. The person then gets another. */
            bool has_link = wp_machine_links_open(machine, person->name, machine->time_ms) > 0;
            person->stage = has_link ? ENROL : GRANT;
            person->link = (uint8_t)(mailbox->grant_count - has_link);
        }
    }
    for (const struct group *group = all.groups; group < all.groups + all.group_count; group++) {
        const struct wp_team *team = wp_machine_team_or_group(machine, wp_text_slice(group->id));
        uint32_t owners = 0;
        for (uint32_t i = 0; team && i < team->member_count; i++) {
            owners += team->members[i].owner;
        }
        if (team && owners == 0) {
            sim_breach("I35", "%s has no owner", group->id);
        }
    }
}

void sim_groups_follow(
    const struct wp_machine *machine, struct wp_slice entry, const struct wp_applied *applied)
{
    if (!all.present) {
        return;
    }
    commands_follow(entry, applied);
    for (uint32_t i = 0; i < applied->appended_count; i++) {
        row_check(machine, &applied->appended[i]);
    }
    state_look(machine);
}

void sim_groups_create(void)
{
    all.present = true;
    for (uint32_t i = 0; i < PEOPLE; i++) {
        snprintf(all.people[i].name, sizeof all.people[i].name, "medic-%u", i);
        snprintf(all.people[i].phone, sizeof all.people[i].phone, "medic-%u/phone", i);
    }
    sim_after(100000, NULL, step, NULL, 0);
}

void sim_groups_calm(void)
{
    all.calm = true;
}

const char *sim_groups_unfinished(void)
{
    const char *lacks = all.present && !all.leaving ? arrivals_missing() : NULL;
    for (uint32_t i = 0; all.present && !lacks && i < PEOPLE; i++) {
        const struct sim_order *order = all.people[i].order;
        lacks = order ? sim_text("command %u of %s is not settled (%s)", order->command, all.people[i].name,
                            wp_error_slug(order->error))
                      : NULL;
    }
    for (uint32_t i = 0; all.present && !lacks && i < PEOPLE; i++) {
        lacks = all.people[i].deactivated ? NULL : "a member of a group is not deactivated";
    }
    for (uint32_t shard = 1; !lacks && shard <= SIM_SHARDS; shard++) {
        lacks =
            all.shards[shard].groups > 0 ? "a group remains after all its members were deactivated" : NULL;
    }
    return lacks;
}

void sim_groups_free(void)
{
    for (uint32_t i = 0; i < all.act_count; i++) {
        protobuf_c_message_free_unpacked(all.acts[i].command, NULL);
    }
    memset(&all, 0, sizeof all);
}
