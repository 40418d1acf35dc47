/* See people.h. */
#include "tests/sim/people.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/mqtt/connection.h"
#include "proto/address.h"
#include "proto/crypto/letter.h"
#include "proto/frame.h"
#include "router/state/machine.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/edge.h"
#include "tests/sim/history.h"
#include "tests/sim/holder.h"
#include "tests/sim/orders.h"
#include "tests/sim/replicas.h"
#include "tests/sim/salvage.h"
#include "tests/sim/teams.h"

#define USERS_MAX SIM_USERS_MAX
#define LANES 3u
#define OPEN_MAX 256u
#define STEP_US 15000u
#define RECIPIENTS_MAX (USERS_MAX + SIM_TEAMS_MAX)

struct user {
    char name[16];
    uint64_t devices;
    struct sim_order *adding;
    Wp__CommandUserAdd add;
};

struct refusal {
    uint32_t orders; /* made so far */
    struct sim_order *order;
    uint8_t id[16];
    Wp__RefusedPublish publish, *list;
    Wp__CommandRefusals command;
};

struct device {
    uint32_t index;
    uint32_t user;
    char username[32];
    char secret[24];
    struct wp_connection *connection;
    struct sim_wire *wire;
    uint32_t gateway;
    uint64_t online_from_us; /* does not connect before */
    bool subscribed;         /* once, ever */
    bool subscribing;
    bool fragile;         /* often ends between receiving and acknowledging */
    uint32_t poison;      /* place of a message that it never acknowledges while people are active; 0: none */
    bool outlived;        /* its connection is older than the end of its removal: it says nothing */
    bool unsure;          /* a removal without a clear outcome may still take effect */
    uint64_t epoch;       /* the highest so far */
    uint64_t epoch_index; /* the entry of its shard after which that was seen */
    bool recovered;       /* Its connection is to a cluster in a new epoch. */
    struct sim_order *adding;
    struct sim_order *removing; /* NULL: it is not to be removed */
    Wp__CommandDeviceAdd add;
    Wp__CommandDeviceRemove remove;
    struct sim_order *locking; /* a lock or its end; NULL: neither is asked for */
    bool locked;               /* for sure: it may not connect */
    bool barred;               /* its connection began while it was locked */
    bool lock_unsure;          /* an order without a clear outcome may still take effect */
    uint64_t unlock_from_us;
    Wp__CommandDeviceLock lock;
    Wp__CommandDeviceLock unlock;
    struct refusal refusal;
    uint8_t secret_hash[WP_SECRET_HASH_SIZE];
    uint64_t numbers[RECIPIENTS_MAX][LANES];
};

static struct {
    uint32_t user_count, device_count;
    struct user users[USERS_MAX];
    struct device devices[SIM_DEVICES_MAX];
    uint64_t settled; /* devices that get everything that is sent to them from now on */
    bool active;
    uint64_t rate; /* one in so many steps of a device sends */
} people;

/* --- a device --- */

static void device_add_order(struct device *device)
{
    device->adding = sim_order_create();
    device->adding->name = device->add.user;
    device->adding->command = WP_COMMAND_DEVICE_ADD;
    device->adding->message = &device->add.base;
}

static void lock_order(struct device *device, const Wp__CommandDeviceLock *message)
{
    sim_trace("device %u is to be %s", device->index, message->locked ? "locked" : "unlocked");
    device->locked = false; /* not for sure until the answer */
    device->locking = sim_order_create();
    device->locking->name = device->add.user;
    device->locking->command = WP_COMMAND_DEVICE_LOCK;
    device->locking->message = &message->base;
}

/* A lock ends after some seconds, at the latest when the faults do. */
static void lock_pursue(struct device *device)
{
    if (device->locking && sim_order_pursue(device->locking)) {
        device->lock_unsure = device->lock_unsure || device->locking->doubtful;
        device->locked = device->locking->message == &device->lock.base && !device->locking->error;
        device->locking = NULL;
        device->unlock_from_us = sim_now_us() + sim_random(4000000);
    }
    if (device->locked && (!people.active || sim_now_us() >= device->unlock_from_us)) {
        lock_order(device, &device->unlock);
    }
}

static void wire_write(struct device *device)
{
    if (device->wire) {
        sim_wire_write(device->wire, wp_connection_output(device->connection));
    }
}

static void go_offline(struct device *device, uint64_t for_us)
{
    sim_trace("device %u goes offline", device->index);
    sim_wire_cut(&device->wire);
    wp_connection_lost(device->connection);
    device->subscribing = false;
    device->online_from_us = sim_now_us() + for_us;
}

static void connection_create(struct device *device)
{
    const struct wp_connection_config config = {.username = device->username,
        .secret = device->secret,
        .keep_alive_s = 10,
        .receive_maximum = 8,
        .receipt_batches = device->index % 3 != 2};
    int error = wp_connection_create(&config, &device->connection);
    WP_ASSERT(error == WP_OK);
}

/* The program ends and starts again: what it had not been answered it does not know any more; what it showed
 * it knows (client/seen.h). */
static void device_crash(struct device *device)
{
    go_offline(device, sim_random(500000));
    wp_connection_destroy(&device->connection);
    connection_create(device);
    sim_trace("device %u crashes", device->index);
}

static bool on_message(struct device *device, const struct wp_connection_message *message)
{
    struct sim_message *known = message->has_id ? sim_history_find(message->id) : NULL;
    bool seen = known && (known->surfaced & (UINT64_C(1) << device->index));
    if (known && (message->body.size != known->size || message->body.data[0] != 'A' + known->sender ||
                     memcmp(message->body.data, message->body.data + 1, known->size - 1) != 0)) {
        sim_breach("I1", "device %u gets message %u with another body", device->index, known->place);
    }
    if (known && known->unechoed && known->sender == device->index && !known->before_recovery &&
        !sim_history_removed(device->index)) {
        sim_breach("I3", "device %u gets its own quiet message %u", device->index, known->place);
    }
    if (!seen) {
        sim_trace("device %u shows %d dup=%d", device->index, known ? (int)known->place : -1, message->dup);
        sim_history_show(device->index, message->id, message->accepted_ms, message->dup);
    }
    if (sim_chance(!people.active ? 0 : device->fragile ? 800 : 5)) {
        return false; /* dies before it acknowledges */
    }
    if (sim_cluster.delivery_timeout_ms < 30000 && known && !device->poison && sim_chance(10)) {
        device->poison = known->place;
    }
    if (!people.active || !known || known->place != device->poison || device->poison == 0) {
        wp_connection_acknowledge(device->connection, message->packet_id);
        if (known) {
            known->acknowledged |= people.users[device->user].devices;
        }
    }
    return true;
}

/* Who could tell may be dead or paused meanwhile, and the others behind: then there is nothing to compare. */
static void epoch_check(struct device *device)
{
    uint64_t index;
    uint64_t epoch = sim_replicas_epoch(people.users[device->user].name, device->add.device, &index);
    if (epoch == 0 || index < device->epoch_index) {
        return;
    }
    if (epoch < device->epoch) {
        sim_breach("I2", "device %u is attached under epoch %llu after %llu", device->index,
            (unsigned long long)epoch, (unsigned long long)device->epoch);
    }
    device->epoch = epoch;
    device->epoch_index = index;
}

static void on_published(const struct wp_connection_event *event)
{
    struct sim_message *message = event->user;
    char slug[24];
    snprintf(slug, sizeof slug, "%.*s", (int)event->slug.size, (const char *)event->slug.data);
    if (event->code != 0) {
        sim_trace("message %u refused code=%02x slug=%s", message->place, event->code, slug);
    }
    /* In time nobody said so: it may have been accepted (docs/integrator/mqtt.md). */
    sim_trace("message %u answered code=%02x", message->place, event->code);
    bool unknown = event->code != 0 && (!strcmp(slug, "unavailable") || !strcmp(slug, "timeout"));
    if (message->state == SIM_UNKNOWN && !unknown) {
        message->state = event->code == 0 ? SIM_ACCEPTED : SIM_REFUSED;
    }
}

/* False: the device is not what it was (connection lost or made anew). */
static bool on_event(struct device *device, const struct wp_connection_event *event)
{
    switch (event->kind) {
    case WP_CONNECTION_UP:
        if (device->barred && device->locked && !device->lock_unsure) {
            sim_breach("I4", "device %u connects although it is locked", device->index);
        }
        device->subscribing = true;
        device->recovered = event->epoch != 0;
        wp_connection_subscribe(device->connection);
        wp_connection_subscribe_receipts(device->connection);
        return true;
    case WP_CONNECTION_SUBSCRIBED:
        if (event->code >= 0x80) { /* no leader took it in time */
            sim_trace("device %u may not subscribe code=%02x", device->index, event->code);
            go_offline(device, 100000 + sim_random(900000));
            return false;
        }
        device->subscribed = true;
        epoch_check(device);
        if (!device->removing && !device->unsure && !device->outlived) {
            people.settled |= UINT64_C(1) << device->index;
        }
        return true;
    case WP_CONNECTION_PUBLISHED:
        on_published(event);
        return true;
    case WP_CONNECTION_MESSAGE:
        if (!on_message(device, &event->message)) {
            device_crash(device);
            return false;
        }
        return true;
    case WP_CONNECTION_RECEIPT:
        if (event->receipt.has_id) {
            sim_history_receipt(&event->receipt);
        }
        wp_connection_acknowledge(device->connection, event->receipt.packet_id);
        return true;
    case WP_CONNECTION_ANSWER: /* nobody asked */
        return true;
    case WP_CONNECTION_REFUSED:
        /* A removal whose outcome was not known may take effect after the device was added again. */
        if (device->subscribed && !device->removing && device->adding->answered && event->code == 0x86) {
            device_add_order(device);
        }
        if (event->code == 0x8a && !device->locked && !device->locking) { /* a lock that took effect late */
            lock_order(device, &device->unlock);
        }
        __attribute__((fallthrough));
    case WP_CONNECTION_DOWN:
        sim_trace("device %u down code=%02x", device->index, event->code);
        go_offline(device, 100000 + sim_random(900000));
        return false;
    }
    return true;
}

static void on_wire_data(void *context, struct wp_slice bytes)
{
    struct device *device = context;
    struct wp_connection_event event;
    int error = wp_connection_receive(device->connection, bytes, sim_now_us() / 1000);
    WP_ASSERT(error == WP_OK);
    while (wp_connection_event(device->connection, &event)) {
        if (!on_event(device, &event)) {
            return;
        }
    }
    wire_write(device);
}

static void on_wire_lost(void *context)
{
    struct device *device = context;
    device->wire = NULL;
    go_offline(device, 50000 + sim_random(500000));
}

static void go_online(struct device *device)
{
    const struct sim_wire_owner owner = {device, on_wire_data, on_wire_lost};
    device->gateway = sim_chance(300) ? (uint32_t)sim_random(sim_cluster.gateway_count) : device->gateway;
    device->outlived = false;
    device->barred = device->locked;
    device->wire = sim_wire_connect(&sim_cluster.gateways[device->gateway], &owner);
    sim_trace("device %u (%s) connects to gateway-%u", device->index, device->username, device->gateway + 1);
    sim_history_sent_again(device->index);
    wp_connection_open(device->connection, sim_now_us() / 1000);
    wire_write(device);
    device->gateway = (device->gateway + 1) % sim_cluster.gateway_count; /* for the next time */
}

/* Sends a new message, or raises `stat` if that is not NULL. Returns NULL if the device may not write there. */
static struct sim_message *publish(
    struct device *device, bool to_team, uint32_t to, const struct sim_message *stat)
{
    if (to_team && !(sim_team_maybe(to) & (1u << device->user))) {
        return NULL; /* only members send to a team */
    }
    bool to_holder = !to_team && sim_holder_present() && sim_chance(150);
    to = to_holder ? SIM_HOLDER : to;
    uint32_t lane = stat ? WP__LANE__STAT : (uint32_t)sim_random(LANES);
    uint32_t place = to_team ? people.user_count + to : to;
    struct sim_message *message = sim_history_add();
    message->sender = device->index;
    message->stream = (device->index * RECIPIENTS_MAX + place) * LANES + lane;
    message->is_routine = lane == WP__LANE__ROUTINE;
    message->is_page = lane == WP__LANE__STAT && (to_team || to != device->user);
    message->raises = stat ? stat->place + 1 : 0;
    message->ttl_s = !stat && sim_chance(100) ? 1 + (uint32_t)sim_random(4) : 0;
    message->team = to_team ? to + 1 : 0;
    message->quiet =
        !to_team && !to_holder && lane != WP__LANE__STAT && message->id[15] % (to == device->user ? 2 : 8) == 0;
    message->wavering = to_team && !(sim_team_surely(to) & (1u << device->user));
    uint32_t others = ~(1u << device->user); /* of a team: who sends gets no copy */
    message->recipients = sim_people_devices(to_team ? sim_team_surely(to) & others : 1u << to);
    message->allowed = sim_people_devices(to_team ? sim_team_maybe(to) & others : 1u << to);
    message->newcomers = to_team ? sim_people_devices(sim_team_joining(to)) : 0;
    message->recipients &= people.settled;
    if (to_team && sim_cluster.mailbox_messages_max < SIM_MAILBOX_ROOMY) {
        message->recipients =
            0; /* a member whose mailbox is full does not get it, which its sender is told */
    }
    uint8_t body[2048];
    size_t size = 1 + sim_random(sim_chance(50) ? sizeof body : 64);
    message->size = (uint32_t)size;
    memset(body, 'A' + (int)device->index, size); /* a person gets only text */
    struct wp_buffer sealed = WP_BUFFER_INIT;
    if (to_team || to_holder) {
        sim_holder_address(message);
    }
    if (to_holder && sim_chance(500)) {
        sim_holder_seal(message, &sealed);
    }
    const char *user = to_holder ? SIM_HOLDER_NAME : people.users[to].name;
    const struct wp_connection_publish what = {.recipient = to_team ? sim_team_name(to) : user,
        .to_team = to_team,
        .lane = (Wp__Lane)lane,
        .ttl_s = message->ttl_s,
        .id = message->id,
        .resends = stat ? stat->id : NULL,
        .body = sealed.size ? wp_slice(sealed.data, sealed.size) : wp_slice(body, size),
        .content_type = sealed.size ? WP_SEALED_CONTENT_TYPE : NULL,
        .user = message};
    int error = wp_connection_publish(device->connection, &what);
    wp_buffer_free(&sealed);
    sim_trace("device %u sends %u stream=%u to=%s lane=%u error=%d", device->index, message->place,
        (unsigned)message->stream, what.recipient, lane, error);
    if (error) {
        message->state = SIM_REFUSED; /* it never left */
        return message;
    }
    message->number = ++device->numbers[place][lane];
    wire_write(device);
    return message;
}

static void stat_raise(struct device *device)
{
    const struct sim_message *stat =
        sim_salvage_to_raise(device->index, wp_connection_open_publishes(device->connection) == 0);
    if (stat) {
        uint32_t to = stat->team ? stat->team - 1 : (uint32_t)(stat->stream / LANES % RECIPIENTS_MAX);
        sim_salvage_raised(stat, publish(device, stat->team != 0, to, stat));
    }
}

/* Records a dropped MQTT 3.1.1 publish as a gateway would, twice, as if its PUBACK had been lost. The history
 * allows one receipt for it. */
static void refusal_pursue(struct device *device)
{
    struct refusal *refusal = &device->refusal;
    /* A start with clocks that are ahead counts as an outage, which outlasts the memory of refusals. */
    if (refusal->orders == 0 && people.active && sim_chance(2) && !sim_clocks_enabled()) {
        struct sim_message *message = sim_history_add();
        message->sender = device->index;
        message->state = SIM_REFUSED;
        memcpy(refusal->id, message->id, sizeof refusal->id);
        wp__refused_publish__init(&refusal->publish);
        refusal->publish.id = (ProtobufCBinaryData){sizeof refusal->id, refusal->id};
        refusal->publish.error = WP_E_DENIED;
        refusal->publish.dropped = true;
        refusal->publish.recipient = people.users[0].name;
        refusal->list = &refusal->publish;
        wp__command_refusals__init(&refusal->command);
        refusal->command.user = device->add.user;
        refusal->command.publishes = &refusal->list;
        refusal->command.n_publishes = 1;
    } else if (refusal->orders == 0 || !sim_order_pursue(refusal->order) || refusal->orders == 2) {
        return;
    }
    refusal->orders++;
    refusal->order = sim_order_create();
    refusal->order->name = device->add.user;
    refusal->order->command = WP_COMMAND_REFUSALS;
    refusal->order->message = &refusal->command.base;
}

static void device_step(void *context, uint64_t argument)
{
    struct device *device = context;
    (void)argument;
    sim_after(STEP_US / 2 + sim_random(STEP_US), NULL, device_step, device, 0);
    if (!sim_order_pursue(people.users[device->user].adding) || !sim_order_pursue(device->adding)) {
        return;
    }
    if (device->removing && sim_order_pursue(device->removing)) {
        device->unsure = device->unsure || device->removing->doubtful;
        device->removing = NULL;
        device->outlived = true;
        device_add_order(device);
        return;
    }
    lock_pursue(device);
    refusal_pursue(device);
    if (!device->wire) {
        if (sim_now_us() >= device->online_from_us) {
            go_online(device);
        }
        return;
    }
    wp_connection_tick(device->connection, sim_now_us() / 1000);
    struct wp_connection_event event;
    while (wp_connection_event(device->connection, &event)) {
        if (!on_event(device, &event)) {
            return;
        }
    }
    if (people.active && device->subscribed && wp_connection_is_up(device->connection) &&
        sim_random(people.rate) == 0) {
        bool to_team = sim_teams_count() > 0 && sim_chance(200);
        publish(device, to_team, (uint32_t)sim_random(to_team ? sim_teams_count() : people.user_count), NULL);
    }
    if (device->recovered && wp_connection_is_up(device->connection)) {
        stat_raise(device);
    }
    if (!people.active && device->poison &&
        sim_chance(4)) { /* what was set aside comes with every second attachment */
        go_offline(device, 100000);
        return;
    }
    if (people.active && device->subscribed && sim_chance(2)) {
        if (sim_chance(300)) {
            device_crash(device);
        } else {
            go_offline(device, sim_random(sim_chance(300) ? 6000000 : 500000));
        }
        return;
    }
    wire_write(device);
}

/* --- all of them --- */

static void user_add(uint32_t number)
{
    struct user *user = &people.users[number];
    snprintf(user->name, sizeof user->name, "user-%u", number);
    wp__command_user_add__init(&user->add);
    user->add.user = user->name;
    user->adding = sim_order_create();
    user->adding->name = user->name;
    user->adding->command = WP_COMMAND_USER_ADD;
    user->adding->message = &user->add.base;
}

static void device_add(uint32_t user, const char *name)
{
    struct device *device = &people.devices[people.device_count];
    device->index = people.device_count++;
    device->user = user;
    device->gateway = (uint32_t)sim_random(sim_cluster.gateway_count);
    snprintf(device->username, sizeof device->username, "user-%u/%s", user, name);
    snprintf(device->secret, sizeof device->secret, "%016llx", (unsigned long long)sim_random(UINT64_MAX));
    people.users[user].devices |= UINT64_C(1) << device->index;
    connection_create(device);
    wp_machine_secret_hash(
        sim_cluster.secret_key, wp_slice(device->secret, strlen(device->secret)), device->secret_hash);
    wp__command_device_add__init(&device->add);
    device->add.user = people.users[user].name;
    device->add.device = strchr(device->username, '/') + 1;
    device->add.secret_hash = (ProtobufCBinaryData){sizeof device->secret_hash, device->secret_hash};
    wp__command_device_remove__init(&device->remove);
    device->remove.user = device->add.user;
    device->remove.device = device->add.device;
    wp__command_device_lock__init(&device->lock);
    device->lock.user = device->add.user;
    device->lock.device = device->add.device;
    device->unlock = device->lock;
    device->lock.locked = true;
    device->fragile = sim_chance(300);
    device_add_order(device);
    sim_after(100000 + sim_random(STEP_US), NULL, device_step, device, 0);
}

void sim_people_create(uint32_t users)
{
    WP_ASSERT(users <= USERS_MAX);
    memset(&people, 0, sizeof people);
    people.user_count = users;
    people.rate = 4 + sim_random(20);
    for (uint32_t i = 0; i < users; i++) {
        user_add(i);
        device_add(i, "phone");
        if (sim_chance(300)) {
            device_add(i, "pager");
        }
    }
}

uint64_t sim_people_devices(uint32_t users)
{
    uint64_t devices = 0;
    for (uint32_t i = 0; i < people.user_count; i++) {
        devices |= users & (1u << i) ? people.users[i].devices : 0;
    }
    return devices;
}

void sim_people_away(uint64_t for_us)
{
    for (uint32_t i = 0; i < people.device_count; i++) {
        if (people.devices[i].wire && sim_chance(400)) {
            go_offline(&people.devices[i], for_us + sim_random(for_us));
        }
    }
}

void sim_people_change(void)
{
    struct device *device = &people.devices[sim_random(people.device_count)];
    if (device->removing || !device->adding->answered || device->locking || device->locked) {
        return;
    }
    if (!device->unsure && sim_chance(500)) {
        lock_order(device, &device->lock);
        return;
    }
    sim_trace("device %u is removed, and added again", device->index);
    people.settled &= ~(UINT64_C(1) << device->index);
    sim_history_device_removed(device->index);
    device->removing = sim_order_create();
    device->removing->name = device->add.user;
    device->removing->command = WP_COMMAND_DEVICE_REMOVE;
    device->removing->message = &device->remove.base;
}

bool sim_people_ready(void)
{
    for (uint32_t i = 0; i < people.device_count; i++) {
        if (!people.devices[i].subscribed) {
            return false;
        }
    }
    return true;
}

void sim_people_active(bool active)
{
    people.active = active;
}

bool sim_people_quiet(void)
{
    for (uint32_t i = 0; i < people.device_count; i++) {
        if (!people.devices[i].wire || people.devices[i].removing || people.devices[i].locking ||
            people.devices[i].locked || wp_connection_open_publishes(people.devices[i].connection) > 0) {
            return false;
        }
    }
    return true;
}

void sim_people_free(void)
{
    for (uint32_t i = 0; i < people.device_count; i++) {
        wp_connection_destroy(&people.devices[i].connection);
    }
}
