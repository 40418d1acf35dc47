/* The surgeons' phones never connect, so their rings are due at once. The last two surgeons have no phone:
 * their STAT messages are refused, and escalate. */
#include "tests/sim/rings.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"
#include "tests/sim/ringers.h"

#define STEP_US 40000U
#define SURGEONS 5U
#define ENROLLED 3U
#define DESK SURGEONS
#define PAGES_MAX 24U
#define SETUP_MAX 40U

SIM_CHECK(i70_rung, "I70-rung", "an open STAT has had its ring on one channel of its addressee or cover");

static char addresses[SIM_RINGS_PLACES][16] = {
    "surgeon-0", "surgeon-1", "surgeon-2", "surgeon-3", "surgeon-4", "#reception"};
static const int covers[SURGEONS] = {1, -1, DESK, -1, -1};
static uint8_t any_signed[] = {0x0a, 1, 's'};

struct page {
    uint8_t id[WP_UUID_SIZE];
    const char *sender;
    uint32_t to;
    uint64_t sent_us, end_at_us; /* 0: nobody ends it. */
    struct sim_order *submit, *end;
    uint64_t ended_us[SIM_SHARDS + 1]; /* When each shard first applied its end; 0: never. */
    uint64_t known_us[SIM_SHARDS + 1]; /* The same for its leader, whose disk may be the slowest. */
    bool has_started;
};

static struct {
    bool present, calm;
    struct sim_order *setup[SETUP_MAX];
    uint32_t setup_count, setup_done;
    struct page pages[PAGES_MAX];
    uint32_t page_count;
    uint64_t attachments;
    struct wp_buffer commands; /* ProtobufCMessage *, kept for late attempts. */
} rings;

static struct sim_order *order_make(const char *address, uint8_t command, const ProtobufCMessage *message)
{
    uint8_t packed[512];
    WP_ASSERT(protobuf_c_message_get_packed_size(message) <= sizeof packed);
    ProtobufCMessage *copy = protobuf_c_message_unpack(
        message->descriptor, NULL, protobuf_c_message_pack(message, packed), packed);
    WP_ASSERT(copy);
    int error = wp_buffer_append(&rings.commands, (void *)&copy, sizeof(void *));
    WP_ASSERT(!error);
    struct sim_order *order = sim_order_create();
    order->name = wp_address_parse(address).name;
    order->command = command;
    order->message = copy;
    return order;
}

static void setup_add(const char *address, uint8_t command, const ProtobufCMessage *message)
{
    WP_ASSERT(rings.setup_count < SETUP_MAX);
    rings.setup[rings.setup_count++] = order_make(address, command, message);
}

static void user_add(const char *user)
{
    Wp__CommandUserAdd add = WP__COMMAND_USER_ADD__INIT;
    add.user = wp_lend_text(user);
    setup_add(user, WP_COMMAND_USER_ADD, &add.base);
}

static void phone_enrol(uint32_t place)
{
    uint8_t key[32] = {0xee, (uint8_t)place};
    Wp__CommandGrantAdd grant = WP__COMMAND_GRANT_ADD__INIT;
    Wp__CommandAttach attach = WP__COMMAND_ATTACH__INIT;
    Wp__CommandDeviceEnrol enrol = WP__COMMAND_DEVICE_ENROL__INIT;
    grant.user = attach.user = addresses[place];
    grant.key = enrol.grant_key = enrol.sign_key = wp_lend_bytes(key, sizeof key);
    grant.issuer = grant.grant = enrol.certificate = wp_lend_bytes(any_signed, sizeof any_signed);
    grant.expires_ms = sim_wall_ms() + 24 * UINT64_C(3600000);
    attach.device = wp_lend_text("phone");
    attach.token_ms = sim_wall_ms();
    enrol.attach = &attach;
    enrol.key_id = 1;
    setup_add(addresses[place], WP_COMMAND_GRANT_ADD, &grant.base);
    setup_add(addresses[place], WP_COMMAND_DEVICE_ENROL, &enrol.base);
}

static void targets_set(uint32_t place)
{
    char text[16];
    snprintf(text, sizeof text, "pager:410%u", place);
    Wp__RingTarget call = WP__RING_TARGET__INIT, pager = WP__RING_TARGET__INIT, *changes[] = {&call, &pager};
    Wp__CommandRingTargets command = WP__COMMAND_RING_TARGETS__INIT;
    call.address = pager.address = addresses[place];
    call.target = strchr(text, ':') + 1;
    pager.channel = WP_RING_TEXT;
    pager.target = text;
    command.changes = changes;
    command.n_changes = 2;
    setup_add(addresses[place], WP_COMMAND_RING_TARGETS, &command.base);
}

static void setup_plan(void)
{
    uint8_t hash[WP_SECRET_HASH_SIZE];
    wp_machine_secret_hash(sim_cluster.secret_key, wp_text_slice(SIM_RINGS_SECRET), hash);
    user_add(SIM_RINGS_RINGER);
    for (uint32_t i = 0; i < SIM_RINGERS; i++) {
        Wp__CommandDeviceAdd add = WP__COMMAND_DEVICE_ADD__INIT;
        add.user = wp_lend_text(SIM_RINGS_RINGER);
        add.device = wp_lend_text(sim_ringer_device(i));
        add.secret_hash = wp_lend_bytes(hash, sizeof hash);
        setup_add(SIM_RINGS_RINGER, WP_COMMAND_DEVICE_ADD, &add.base);
    }
    Wp__CommandTeamAdd team = WP__COMMAND_TEAM_ADD__INIT;
    team.team = addresses[DESK] + 1;
    setup_add(addresses[DESK], WP_COMMAND_TEAM_ADD, &team.base);
    for (uint32_t place = 0; place < SURGEONS; place++) {
        user_add(addresses[place]);
        if (place < ENROLLED) {
            phone_enrol(place);
        }
    }
    for (uint32_t place = 0; place < SIM_RINGS_PLACES; place++) {
        targets_set(place);
        if (place < SURGEONS && covers[place] >= 0) {
            Wp__CommandCover cover = WP__COMMAND_COVER__INIT;
            cover.address = addresses[place];
            cover.cover = addresses[covers[place]];
            setup_add(addresses[place], WP_COMMAND_COVER, &cover.base);
        }
    }
}

/* A router refuses a command while its disk is full. */
static bool order_done(struct sim_order *order)
{
    if (sim_order_pursue(order) && order->error == WP_E_NO_SPACE) {
        order->answered = false;
    }
    return order->answered;
}

static void stat_send(void)
{
    struct page *page = &rings.pages[rings.page_count++];
    uint8_t random[WP_UUID_SIZE], packed[256];
    char device[32];
    *page = (struct page){.to = (uint32_t)sim_random(SURGEONS), .sent_us = sim_now_us()};
    page->sender = SIM_RINGS_SENDER;
    if (rings.page_count % 2) {
        page->sender = SIM_RINGS_SECOND_SENDER;
    }
    if (sim_chance(600)) {
        page->end_at_us = sim_now_us() + 1 + sim_random(4000000);
    }
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, page->id);
    snprintf(device, sizeof device, "%s/phone", addresses[page->to]);
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    Wp__CommandSubmit command = WP__COMMAND_SUBMIT__INIT;
    part.device = device;
    part.key_id = 1;
    header.version = 1;
    header.message_id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    header.sender = header.sender_device = command.user = command.device = wp_lend_text(page->sender);
    header.recipient = addresses[page->to];
    header.lane = WP__LANE__STAT;
    header.sealing = WP__SEALING__DEVICE;
    envelope.header = &header;
    envelope.key_parts = &parts;
    envelope.n_key_parts = 1;
    command.epoch = ++rings.attachments;
    command.sequence = 1;
    command.envelope = wp_lend_bytes(packed, wp__envelope__pack(&envelope, packed));
    page->submit = order_make(addresses[page->to], WP_COMMAND_SUBMIT, &command.base);
}

static struct sim_order *end_order(const struct page *page)
{
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    Wp__CommandAcknowledge acknowledge = WP__COMMAND_ACKNOWLEDGE__INIT;
    Wp__CommandClose close = WP__COMMAND_CLOSE__INIT;
    ask.id = close.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(page->sender);
    ask.opened = true;
    acknowledge.user = addresses[page->to];
    acknowledge.device = wp_lend_text("phone");
    acknowledge.message = &ask;
    close.actor = close.reason = wp_lend_text("phoned");
    if (page->to < ENROLLED) {
        return order_make(addresses[page->to], WP_COMMAND_ACKNOWLEDGE, &acknowledge.base);
    }
    return order_make(addresses[page->to], WP_COMMAND_CLOSE, &close.base);
}

static void step(void *context, uint64_t argument)
{
    sim_after(STEP_US, NULL, step, context, argument);
    if (rings.setup_done > SIM_RINGERS) {
        sim_ringers_step(!rings.calm && rings.setup_done == rings.setup_count);
    }
    if (rings.setup_done < rings.setup_count) {
        rings.setup_done += order_done(rings.setup[rings.setup_done]);
        return;
    }
    bool is_idle = true;
    for (struct page *page = rings.pages; page < rings.pages + rings.page_count; page++) {
        /* If the answer to a refused submit is lost, its repeats get none. */
        is_idle = (page->has_started || order_done(page->submit)) && is_idle;
        if (page->has_started && page->end_at_us && !page->end && sim_now_us() >= page->end_at_us) {
            page->end = end_order(page);
        }
        if (page->end) {
            order_done(page->end);
        }
    }
    if (is_idle && rings.page_count < PAGES_MAX && (!rings.calm || rings.page_count < 3) && sim_chance(60)) {
        stat_send();
    }
}

void sim_rings_begin(bool present)
{
    rings.present = present;
    if (present) {
        setup_plan();
        sim_ringers_begin();
        sim_after(STEP_US, NULL, step, NULL, 0);
    }
}

bool sim_rings_present(void)
{
    return rings.present;
}

uint32_t sim_rings_sender_bit(const char *user)
{
    if (strcmp(user, SIM_RINGS_SECOND_SENDER) == 0) {
        return 2;
    }
    return strcmp(user, SIM_RINGS_SENDER) == 0;
}

bool sim_rings_ready(void)
{
    return rings.setup_done == rings.setup_count;
}

void sim_rings_look(const struct wp_machine *machine, bool is_leader)
{
    for (struct page *page = rings.pages; page < rings.pages + rings.page_count; page++) {
        const struct wp_trace *trace = wp_trace_newest(machine, page->id);
        if (!trace) {
            continue;
        }
        page->has_started = page->has_started || trace->page.timer.started_ms;
        if (is_leader && !wp_page_open(trace->page.state) && !page->known_us[machine->shard]) {
            page->known_us[machine->shard] = sim_now_us();
        }
        if (!wp_page_open(trace->page.state) && !page->ended_us[machine->shard]) {
            page->ended_us[machine->shard] = sim_now_us();
            sim_chronicle_page(page->id, "it ends on shard %u", machine->shard);
        }
    }
}

static bool is_for(const struct page *page, uint32_t place)
{
    return page->to == place || covers[page->to] == (int)place;
}

static uint32_t shard_of(uint32_t place)
{
    return wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, wp_address_parse(addresses[place]).name);
}

bool sim_rings_is_needed(uint32_t place, uint64_t time_us, bool by_leader)
{
    for (const struct page *page = rings.pages; page < rings.pages + rings.page_count; page++) {
        uint64_t end_us = (by_leader ? page->known_us : page->ended_us)[shard_of(place)];
        if (is_for(page, place) && page->has_started && (!end_us || end_us >= time_us)) {
            return true;
        }
    }
    return false;
}

void sim_rings_calm(void)
{
    rings.calm = true;
}

static const char *stat_unfinished(const struct page *page)
{
    if (!page->has_started) {
        if (page->submit->error == WP_E_ID_IN_FUTURE && sim_clocks_disturbed()) {
            return NULL; /* Its sender was refused. */
        }
        return sim_text(
            "STAT %s is not submitted: %s", sim_id_text(page->id), wp_error_slug(page->submit->error));
    }
    if (page->end_at_us && !page->ended_us[shard_of(page->to)]) {
        return sim_text("STAT %s does not end", sim_id_text(page->id));
    }
    for (uint32_t place = 0; place < SIM_RINGS_PLACES && !page->end_at_us; place++) {
        for (uint32_t channel = 0; channel < WP_RING_CHANNELS && is_for(page, place); channel++) {
            sim_tally(&i70_rung, page->id);
            if (!sim_ringers_have_rung(place, (Wp__RingChannel)channel, page->sender, page->sent_us)) {
                return sim_text("STAT %s is open, and %s gets no %s for it, or only one that fails",
                    sim_id_text(page->id), addresses[place], wp_ring_channel_word((Wp__RingChannel)channel));
            }
        }
    }
    return NULL;
}

const char *sim_rings_unfinished(void)
{
    if (rings.present && rings.page_count < 3) {
        return "the theatre sends too few STAT messages";
    }
    for (const struct page *page = rings.pages; page < rings.pages + rings.page_count; page++) {
        const char *lacks = stat_unfinished(page);
        if (lacks) {
            return lacks;
        }
    }
    return NULL;
}

void sim_rings_leave(void)
{
    for (uint32_t place = 0; rings.present && place < ENROLLED; place++) {
        Wp__CommandUserDeactivate command = WP__COMMAND_USER_DEACTIVATE__INIT;
        command.user = addresses[place];
        setup_add(addresses[place], WP_COMMAND_USER_DEACTIVATE, &command.base);
    }
}

void sim_rings_free(void)
{
    ProtobufCMessage **commands = (ProtobufCMessage **)(void *)rings.commands.data;
    for (size_t i = 0; i < rings.commands.size / sizeof(void *); i++) {
        protobuf_c_message_free_unpacked(commands[i], NULL);
    }
    wp_buffer_free(&rings.commands);
    sim_ringers_free();
    memset(&rings, 0, sizeof rings);
}
