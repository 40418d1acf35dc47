/* A page is sent until it gets a yes, its state is asked for until that says delivered, and then it is
 * repeated once more. Three pages in a row share a repeat key.
 *
 * A page may reach a second recipient only if its alias moves and it was repeated before the ledger was known
 * to have it. */
#include "tests/sim/sender.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/mqtt/connection.h"
#include "proto/frame.h"
#include "proto/intake.h"
#include "proto/mqtt/mqtt.h"
#include "tests/sim/cluster.h"
#include "tests/sim/edge.h"
#include "tests/sim/orders.h"

#define STEP_US 40000U
#define PAGES_MAX 120U
#define BRIDGES 2U
#define PAGERS 4U
#define MEMBERS 3U /* The first pagers are the team. */
#define DEVICES (BRIDGES + PAGERS)
#define SETUP_MAX 24U
#define SECRET "secret"

enum { TO_PAGER, TO_TEAM, TO_MOVING, ALIASES };
static char aliases[ALIASES][16] = {"+1 555 0100", "4 West", "4W^412/A"};
static char targets[PAGERS + 1][16] = {"pager-0", "pager-1", "pager-2", "pager-3", "#beds"};
static char analyser[] = "analyser";

struct page {
    uint32_t alias;
    uint32_t open; /* Attempts without an answer. */
    uint32_t attempts;
    uint32_t owed, arrived; /* A bit for each pager. */
    uint8_t id[WP_UUID_SIZE];
    bool has_id;
    bool accepted, delivered, repeated;
    bool may_split;
    uint64_t asked_us;
};

struct device {
    char username[32];
    struct wp_connection *connection;
    struct sim_wire *wire;
    uint64_t online_us;
};

static struct {
    bool present, calm;
    struct sim_order *setup[SETUP_MAX], *move;
    uint32_t setup_count, setup_done;
    struct device devices[DEVICES];
    struct page pages[PAGES_MAX];
    uint32_t page_count;
    struct wp_buffer commands; /* ProtobufCMessage *, kept for late attempts. */
} sender;

static struct sim_order *order_make(const char *name, uint8_t command, const ProtobufCMessage *message)
{
    uint8_t packed[256];
    ProtobufCMessage *copy = protobuf_c_message_unpack(
        message->descriptor, NULL, protobuf_c_message_pack(message, packed), packed);
    int error = copy ? wp_buffer_append(&sender.commands, (void *)&copy, sizeof(void *)) : WP_E_NOMEM;
    WP_ASSERT(!error);
    struct sim_order *order = sim_order_create();
    order->name = name;
    order->command = command;
    order->message = copy;
    return order;
}

static struct sim_order *alias_order(uint32_t alias, char *target)
{
    static char canonical[ALIASES][WP_ALIAS_SIZE];
    Wp__Alias change = WP__ALIAS__INIT;
    Wp__Alias *changes = &change;
    Wp__CommandAliases command = WP__COMMAND_ALIASES__INIT;
    change.alias = aliases[alias];
    change.target = target;
    command.changes = &changes;
    command.n_changes = 1;
    (void)wp_alias_canonical(wp_text_slice(aliases[alias]), canonical[alias]);
    return order_make(canonical[alias], WP_COMMAND_ALIASES, &command.base);
}

static void setup_add(struct sim_order *order)
{
    WP_ASSERT(sender.setup_count < SETUP_MAX);
    sender.setup[sender.setup_count++] = order;
}

static void device_create(struct device *device, char *user, const char *name)
{
    uint8_t hash[WP_SECRET_HASH_SIZE];
    Wp__CommandUserAdd add_user = WP__COMMAND_USER_ADD__INIT;
    Wp__CommandDeviceAdd add = WP__COMMAND_DEVICE_ADD__INIT;
    wp_machine_secret_hash(sim_cluster.secret_key, wp_text_slice(SECRET), hash);
    add_user.user = add.user = user;
    add.device = wp_lend_text(name);
    add.secret_hash = wp_lend_bytes(hash, sizeof hash);
    setup_add(order_make(user, WP_COMMAND_USER_ADD, &add_user.base));
    setup_add(order_make(user, WP_COMMAND_DEVICE_ADD, &add.base));
    (void)snprintf(device->username, sizeof device->username, "%s/%s", user, name);
    const struct wp_connection_config config = {
        .username = device->username, .secret = SECRET, .keep_alive_s = 5};
    int error = wp_connection_create(&config, &device->connection);
    WP_ASSERT(!error);
}

static void team_create(void)
{
    char *members[MEMBERS + 1] = {targets[0], targets[1], targets[2], analyser};
    Wp__CommandTeamAdd add = WP__COMMAND_TEAM_ADD__INIT;
    Wp__CommandTeamMemberAdd join = WP__COMMAND_TEAM_MEMBER_ADD__INIT;
    add.team = join.team = targets[PAGERS] + 1;
    join.users = members;
    join.n_users = MEMBERS + 1;
    setup_add(order_make(add.team, WP_COMMAND_TEAM_ADD, &add.base));
    setup_add(order_make(add.team, WP_COMMAND_TEAM_MEMBER_ADD, &join.base));
}

static bool order_done(struct sim_order *order)
{
    if (sim_order_pursue(order) && order->error && order->error != WP_E_EXISTS) {
        WP_ASSERT(order->error == WP_E_NO_SPACE);
        order->answered = false;
    }
    return order->answered;
}

static void id_check(struct page *page, const uint8_t id[WP_UUID_SIZE], const char *where)
{
    if (page->has_id && memcmp(page->id, id, WP_UUID_SIZE) != 0 && !page->may_split) {
        sim_breach("I60", "page %td has a second id %s", page - sender.pages, where);
    }
    if (!page->has_id) {
        memcpy(page->id, id, WP_UUID_SIZE);
        page->has_id = true;
    }
}

static void attempt(struct page *page)
{
    struct device *bridge = &sender.devices[sim_random(BRIDGES)];
    char key[16];
    char body[16];
    uint32_t number = (uint32_t)(page - sender.pages);
    (void)snprintf(key, sizeof key, "key-%u", number / 3);
    (void)snprintf(body, sizeof body, "%u", number);
    const struct wp_mqtt_user_property properties[] = {{wp_text_slice("wp-to"), wp_text_slice("nobody")},
        {wp_text_slice("wp-to"), wp_text_slice(aliases[page->alias])},
        {wp_text_slice("wp-repeat-key"), wp_text_slice(key)}};
    const struct wp_connection_publish publish = {.topic = number % 2 ? "wp/v1/page/urgent" : "wp/v1/page",
        .body = wp_text_slice(body),
        .properties = properties,
        .property_count = sizeof properties / sizeof properties[0],
        .user = page};
    if (bridge->wire && wp_connection_publish(bridge->connection, &publish) == WP_OK) {
        sim_trace("%s sends page %u", bridge->username, number);
        page->may_split |= page->alias == TO_MOVING && page->attempts > 0 && !page->delivered;
        page->attempts++;
        page->open++;
        sim_wire_write(bridge->wire, wp_connection_output(bridge->connection));
    }
}

static void on_published(const struct wp_connection_event *event)
{
    struct page *page = event->user;
    sim_trace("page %td is answered %s", page - sender.pages, wp_error_slug(event->error));
    page->open--;
    if (event->error) {
        if (event->error != WP_E_ID_IN_FUTURE && wp_error_class(event->error) != WP_CLASS_RETRY) {
            sim_breach("I60", "page %td is refused: %s", page - sender.pages, wp_error_slug(event->error));
        }
        return;
    }
    uint8_t id[WP_UUID_SIZE];
    struct wp_slice to = wp_connection_property(event, "wp-to");
    if (wp_uuid_parse(wp_connection_property(event, "wp-id"), id) || to.size == 0) {
        sim_breach("I60", "the yes to page %td lacks its id or its address", page - sender.pages);
        return;
    }
    sim_trace("page %td goes to %.*s", page - sender.pages, (int)to.size, (const char *)to.data);
    if (!page->accepted && page->may_split) { /* Its state is asked for under an id that got a yes. */
        memcpy(page->id, id, WP_UUID_SIZE);
    }
    id_check(page, id, "in a PUBACK");
    page->owed |= to.data[0] == '#' ? (1U << MEMBERS) - 1 : 1U << (to.data[to.size - 1] - '0');
    page->repeated = page->delivered;
    page->accepted = true;
}

static void on_message(const struct device *device, const struct wp_connection_message *message)
{
    char body[16];
    (void)snprintf(body, sizeof body, "%.*s", (int)message->body.size, (const char *)message->body.data);
    struct page *page = &sender.pages[strtoul(body, NULL, 10) % PAGES_MAX];
    sim_trace("page %td reaches %s", page - sender.pages, device->username);
    id_check(page, message->id, "at a pager");
    page->arrived |= (1U << (device - sender.devices)) >> BRIDGES;
    if (page->accepted && page->arrived & ~page->owed && !page->may_split) {
        sim_breach("I60", "page %td reaches %s too", page - sender.pages, device->username);
    }
    wp_connection_acknowledge(device->connection, message->packet_id);
}

static void on_state(const struct wp_connection_event *event)
{
    struct page *page = &sender.pages[event->answer.number - 1];
    const struct wp_slice json = event->answer.payload;
    static const char delivered[] = "\"state\":\"delivered\",\"recipients\"";
    page->asked_us = 0;
    if (!event->error && memmem(json.data, json.size, delivered, sizeof delivered - 1)) {
        page->delivered = true;
        if (!page->arrived) {
            sim_breach("I61", "page %td is called delivered, and no pager has it", page - sender.pages);
        }
    } else if (event->error == WP_E_NOT_FOUND && page->delivered) {
        sim_breach("I61", "the state of page %td is forgotten", page - sender.pages);
    }
}

/* The connection sends what is open again by itself. */
static void go_offline(struct device *device)
{
    sim_wire_cut(&device->wire);
    wp_connection_lost(device->connection);
    device->online_us = sim_now_us() + sim_random(400000);
    for (uint32_t i = 0; device < sender.devices + BRIDGES && i < sender.page_count; i++) {
        struct page *page = &sender.pages[i];
        page->may_split |= page->alias == TO_MOVING && page->open > 0 && !page->delivered;
    }
}

static void events_take(struct device *device)
{
    struct wp_connection_event event;
    while (device->wire && wp_connection_event(device->connection, &event)) {
        if (event.kind == WP_CONNECTION_UP && device >= sender.devices + BRIDGES) {
            wp_connection_subscribe(device->connection);
        } else if (event.kind == WP_CONNECTION_PUBLISHED) {
            on_published(&event);
        } else if (event.kind == WP_CONNECTION_MESSAGE) {
            on_message(device, &event.message);
        } else if (event.kind == WP_CONNECTION_ANSWER) {
            on_state(&event);
        } else if (event.kind == WP_CONNECTION_REFUSED || event.kind == WP_CONNECTION_DOWN ||
                   (event.kind == WP_CONNECTION_SUBSCRIBED && event.code >= 0x80)) {
            go_offline(device);
        }
    }
    if (device->wire) {
        sim_wire_write(device->wire, wp_connection_output(device->connection));
    }
}

static void on_data(void *context, struct wp_slice bytes)
{
    struct device *device = context;
    int error = wp_connection_receive(device->connection, bytes, sim_now_us() / 1000);
    WP_ASSERT(!error);
    events_take(device);
}

static void on_lost(void *context)
{
    struct device *device = context;
    device->wire = NULL;
    go_offline(device);
}

static void device_step(struct device *device)
{
    if (device->wire && !sender.calm && sim_chance(8)) {
        go_offline(device);
    } else if (device->wire) {
        wp_connection_tick(device->connection, sim_now_us() / 1000);
    } else if (sim_now_us() >= device->online_us) {
        const struct sim_wire_owner owner = {device, on_data, on_lost};
        device->wire = sim_wire_connect(&sim_cluster.gateways[sim_random(sim_cluster.gateway_count)], &owner);
        wp_connection_open(device->connection, sim_now_us() / 1000);
    }
    events_take(device);
}

static void state_ask(struct page *page)
{
    struct device *bridge = &sender.devices[sim_random(BRIDGES)];
    char id[WP_UUID_TEXT_SIZE];
    char json[64];
    wp_uuid_format(page->id, id);
    (void)snprintf(json, sizeof json, "{\"id\":\"%s\"}", id);
    if (bridge->wire && wp_connection_ask(bridge->connection, "state", (uint64_t)(page - sender.pages) + 1,
                            wp_text_slice(json)) == WP_OK) {
        page->asked_us = sim_now_us();
        sim_wire_write(bridge->wire, wp_connection_output(bridge->connection));
    }
}

static void page_step(struct page *page)
{
    if (page->open == 0 && (!page->accepted || (page->delivered && !page->repeated))) {
        if (sim_chance(page->accepted ? 30 : 500)) {
            attempt(page);
        }
    } else if (!page->delivered && page->attempts < 4 && page->alias != TO_MOVING && sim_chance(100)) {
        attempt(page); /* The sender is impatient. */
    } else if (page->accepted && !page->delivered && sim_chance(200) &&
               (page->asked_us == 0 || sim_now_us() > page->asked_us + 6000000)) {
        state_ask(page);
    }
}

static void step(void *context, uint64_t argument)
{
    sim_after(STEP_US, NULL, step, context, argument);
    for (uint32_t i = 0; i < DEVICES && sender.setup_done >= 2 * DEVICES; i++) {
        device_step(&sender.devices[i]);
    }
    if (sender.setup_done < sender.setup_count) {
        sender.setup_done += order_done(sender.setup[sender.setup_done]);
        return;
    }
    if ((!sender.move || order_done(sender.move)) && !sender.calm && sim_chance(100)) {
        sender.move = alias_order(TO_MOVING, targets[sim_random(PAGERS + 1)]);
    }
    if (sender.page_count < PAGES_MAX && (sender.calm ? sender.page_count < 6 : sim_chance(250))) {
        sender.pages[sender.page_count++].alias = (uint32_t)sim_random(ALIASES);
    }
    for (uint32_t i = 0; i < sender.page_count; i++) {
        page_step(&sender.pages[i]);
    }
}

void sim_sender_begin(bool present)
{
    sender.present = present;
    if (!present) {
        return;
    }
    sim_cluster.mailbox_messages_max = SIM_MAILBOX_ROOMY;
    device_create(&sender.devices[0], analyser, "bridge-1");
    device_create(&sender.devices[1], analyser, "bridge-2");
    for (uint32_t i = 0; i < PAGERS; i++) {
        device_create(&sender.devices[BRIDGES + i], targets[i], "pager");
    }
    team_create();
    setup_add(alias_order(TO_PAGER, targets[PAGERS - 1]));
    setup_add(alias_order(TO_TEAM, targets[PAGERS]));
    setup_add(alias_order(TO_MOVING, targets[0]));
    sim_after(STEP_US, NULL, step, NULL, 0);
}

void sim_sender_calm(void)
{
    sender.calm = true;
}

const char *sim_sender_unfinished(void)
{
    if (sender.present && sender.page_count == 0) {
        return "no page is sent";
    }
    for (uint32_t i = 0; i < sender.page_count; i++) {
        const struct page *page = &sender.pages[i];
        const char *lacks = !page->accepted || page->open > 0 ? "gets no yes"
                            : page->owed & ~page->arrived     ? "got a yes, and does not arrive"
                            : !page->delivered                ? "never has the state delivered"
                            : !page->repeated                 ? "gets no yes for its repeat"
                                                              : NULL;
        if (lacks) {
            return sim_text("page %u %s", i, lacks);
        }
    }
    return NULL;
}

void sim_sender_free(void)
{
    ProtobufCMessage **commands = (void *)sender.commands.data;
    for (size_t i = 0; i < sender.commands.size / sizeof(void *); i++) {
        protobuf_c_message_free_unpacked(commands[i], NULL);
    }
    for (uint32_t i = 0; sender.present && i < DEVICES; i++) {
        wp_connection_destroy(&sender.devices[i].connection);
    }
    wp_buffer_free(&sender.commands);
    memset(&sender, 0, sizeof sender);
}
