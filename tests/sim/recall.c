/* The checks use what devices were sent and told. Only the inherited deadline is read from a replica, because
 * faults may delay any deadline. */
#include "tests/sim/recall.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/mqtt/connection.h"
#include "proto/frame.h"
#include "proto/mqtt/mqtt.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/edge.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"

#define STEP_US 20000U
#define ITEMS_MAX 1024U
#define EPISODES_MAX 128U
#define SWITCH_US 3500000U /* Beyond the time in which a key's order depends on arrival. */
#define TEAM "readers"

SIM_CHECK(i30_undelivered, "I30-undelivered",
    "a recalled message is called never delivered, and no device may have got it");
SIM_CHECK(
    i30_not_overdue, "I30-not-overdue", "a STAT was taken back, and must not become overdue afterwards");
SIM_CHECK(i30_not_delivered, "I30-not-delivered",
    "a message to a person was recalled before any device had it, and must not come on a later connection");
SIM_CHECK(i31_last_open, "I31-last-open", "of a key's pages, only the last is open");
SIM_CHECK(i31_inherits, "I31-inherits", "a page inherits the wait of its key's first page");
SIM_CHECK(i31_readers, "I31-readers", "a device that showed an earlier page of a key shows the last one");
SIM_CHECK(i31_told, "I31-told", "a device that has a message is told that it was taken back");
SIM_HAZARD(team_message_after_recall, "team-message-after-recall",
    "a team's message is delivered after its recall was accepted");
SIM_HAZARD(overtaken_stat_stays_open, "overtaken-stat-stays-open",
    "a STAT stays open, although a later STAT with its key was answered or replaced");

#define SUBSCRIPTION_RACE_US 50000U

/* Devices. The first reader has two, and the absent one connects only after the faults. The relief is never
 * paged, and is only forwarded pages. */
enum { CLERK, MONITOR_A, MONITOR_B, READER, READER_TABLET, SECOND, THIRD, ABSENT, RELIEF, DEVICES };
static const char *const users[DEVICES] = {
    "clerk", "monitor", "monitor", "reader", "reader", "second", "third", "absent", "relief"};

struct device {
    char name[32], secret[16];
    uint8_t secret_hash[WP_SECRET_HASH_SIZE];
    Wp__CommandUserAdd user;
    Wp__CommandDeviceAdd add;
    struct sim_order *orders[2];
    struct wp_connection *connection;
    struct sim_wire *wire;
    uint64_t opened_us, back_us;
    uint32_t subscriptions; /* On this connection. */
    bool subscribed;        /* Ever. */
    uint64_t subscribed_us; /* When it first did. */
};

/* Publishes with one alert key. */
struct episode {
    uint32_t left;
    bool storm;    /* STAT pages for the absent reader, each soon after the last. */
    bool fades;    /* The same, but only the first is sure to be a STAT. */
    bool switches; /* Its last publish is a cancel through the other device, much later. */
    bool unsure;   /* An answer or a connection was lost, so the order of its publishes is unknown. */
    uint64_t next_us;
};

/* A message, a page or a cancel. */
struct item {
    uint8_t id[WP_UUID_SIZE];
    const char *to; /* NULL: a cancel. */
    Wp__Lane lane;
    struct item *recalls;
    struct episode *episode;
    enum { OPEN, ACCEPTED, FAILED } state;
    uint64_t recall_us;                /* When the clerk is to recall it; 0: it has. */
    uint64_t recalled_us;              /* When that was accepted. */
    uint64_t ask_us;                   /* When the RPC `recall` is due; 0: it is not. */
    uint32_t shown, undelivered, told; /* A bit for each device. */
    uint32_t noticed, rang;            /* Likewise: it showed a notice about it; it showed it as a STAT. */
    uint64_t ended_ms, overdue_ms;     /* Of the notices to its sender. */
    uint32_t heard_end, heard_overdue; /* A bit for each of the sender's devices. */
    bool overdue_follows;              /* One of them first heard "overdue" after the end. */
    bool ask_answered, unknown_alert, acknowledged;
    uint32_t superseded_after;     /* So many items had been published when its home heard of a later one. */
    uint64_t started_ms, since_ms; /* These and the next are from its home. */
    uint64_t correction;           /* Of that shard, when they were read. */
    bool has_deadline, escalated;
    Wp__ForwardAsk forward_ask;
    Wp__CommandForward forward;
    struct sim_order *forwarded; /* To the relief; NULL: it was not. */
};

static struct {
    bool calm;
    struct device devices[DEVICES];
    Wp__CommandTeamAdd team;
    Wp__CommandTeamMemberAdd members;
    char *names[5];
    struct sim_order *orders[2];
    struct item items[ITEMS_MAX];
    struct episode episodes[EPISODES_MAX];
    uint32_t item_count, episode_count;
} world;

static struct item *item_find(const uint8_t *id)
{
    for (uint32_t i = world.item_count; i-- > 0;) {
        if (memcmp(world.items[i].id, id, WP_UUID_SIZE) == 0) {
            return &world.items[i];
        }
    }
    return NULL;
}

static uint32_t devices_of(struct wp_slice user)
{
    uint32_t devices = 0;
    for (uint32_t i = 0; i < DEVICES; i++) {
        devices |= (uint32_t)wp_slice_equal(user, wp_text_slice(users[i])) << i;
    }
    return devices;
}

static void truth_check(const struct item *item)
{
    /* The times of two notices cannot be compared across a correction. Their order can. */
    bool is_late = sim_clocks_corrected() ? item->overdue_follows : item->overdue_ms > item->ended_ms;
    if (item->shown & item->undelivered) {
        sim_breach("I30", "recalled message %s is called never delivered, and a device got it",
            sim_id_text(item->id));
    } else if (item->ended_ms && is_late) {
        sim_breach("I30", "STAT %s becomes overdue after it was taken back", sim_id_text(item->id));
    }
}

static void go_offline(struct device *device, uint64_t for_us)
{
    sim_wire_cut(&device->wire);
    wp_connection_lost(device->connection);
    device->subscriptions = 0;
    device->back_us = sim_now_us() + for_us;
    for (uint32_t i = 0; strcmp(device->user.user, users[MONITOR_A]) == 0 && i < world.item_count; i++) {
        struct episode *episode = world.items[i].episode;
        if (episode && (world.items[i].state == OPEN || (episode->left > episode->switches))) {
            episode->unsure = true;
        }
    }
}

static struct sim_order *order_make(const char *name, uint8_t command, const ProtobufCMessage *message)
{
    struct sim_order *order = sim_order_create();
    order->name = name;
    order->command = command;
    order->message = message;
    return order;
}

/* These devices have no keys and so may not use the RPC `forward`. An order brings its command instead.
 * A page of level 7 refuses it (I47), so its forwards are left to the real phones. */
static void forward_order(struct item *item, const struct device *reader)
{
    wp__forward_ask__init(&item->forward_ask);
    wp__command_forward__init(&item->forward);
    item->forward_ask.id = wp_lend_bytes(item->id, WP_UUID_SIZE);
    item->forward_ask.sender = wp_lend_text(users[MONITOR_A]);
    item->forward_ask.person = wp_lend_text(users[RELIEF]);
    item->forward.user = reader->user.user;
    item->forward.message = &item->forward_ask;
    item->forwarded = order_make(reader->user.user, WP_COMMAND_FORWARD, &item->forward.base);
    sim_chronicle_page(item->id, "%s asks to forward it", reader->name);
}

/* Returns false if the device goes away without acknowledging it. */
static bool message_take(struct device *device, const struct wp_connection_event *event)
{
    const struct wp_connection_message *message = &event->message;
    uint8_t id[WP_UUID_SIZE];
    struct item *item = NULL;
    if (wp_uuid_parse(wp_connection_property(event, "wp-notice-id"), id) == WP_OK) {
        item = item_find(id);
    }
    if (item) { /* These readers have no keys, so the cluster holds no text for them. */
        sim_chronicle_page(item->id, "%s shows a notice", device->name);
        item->noticed |= 1U << (device - world.devices);
    }
    item = item_find(message->id);
    if (item) {
        sim_chronicle_page(item->id, "%s shows the text", device->name);
        item->rang |= (uint32_t)(message->lane == WP__LANE__STAT) << (device - world.devices);
        item->shown |= 1U << (device - world.devices);
        truth_check(item);
    }
    if (item && item->episode && device >= &world.devices[READER] && !item->forwarded && !world.calm &&
        sim_chance(300)) {
        forward_order(item, device);
    }
    bool is_after_recall = item && item->recalled_us && item->recalled_us < device->opened_us;
    if (is_after_recall && strcmp(item->to, TEAM) == 0) {
        sim_count_page(&team_message_after_recall, item->id);
    } else if (is_after_recall) {
        sim_breach("I30", "message %s is delivered after its recall", sim_id_text(item->id));
    }
    return world.calm || !sim_chance(250);
}

/* Notices are kept only for a subscriber. These devices' first subscription may have crossed what was just
 * heard. */
static uint32_t new_subscribers(void)
{
    uint32_t found = 0;
    for (uint32_t i = READER; i < DEVICES; i++) {
        const struct device *device = &world.devices[i];
        if (device->subscribed && sim_now_us() - device->subscribed_us < SUBSCRIPTION_RACE_US) {
            found |= 1U << i;
        }
    }
    return found;
}

static void notice_take(const struct device *device, const struct wp_connection_receipt *notice)
{
    struct item *item = notice->has_id && notice->notice ? item_find(notice->id) : NULL;
    bool ends = wp_slice_equal(notice->state, wp_text_slice("recalled")) ||
                wp_slice_equal(notice->state, wp_text_slice("cancelled")) ||
                wp_slice_equal(notice->state, wp_text_slice("replaced"));
    if (!item) {
        return;
    }
    sim_chronicle_page(
        item->id, "%s hears %.*s", device->name, (int)notice->state.size, (const char *)notice->state.data);
    if (ends && (device >= &world.devices[READER] || (device == &world.devices[CLERK]) == !!item->episode)) {
        item->told |= 1U << (device - world.devices); /* The senders are in the team too. */
    } else if (ends) {
        item->ended_ms = notice->time_ms;
        item->told |= new_subscribers();
        item->heard_end |= 1U << (device - world.devices);
    } else if (wp_slice_equal(notice->state, wp_text_slice("overdue"))) {
        uint32_t bit = 1U << (device - world.devices);
        item->overdue_ms = notice->time_ms;
        item->overdue_follows = item->overdue_follows || (item->heard_end & ~item->heard_overdue & bit);
        item->heard_overdue |= bit;
    } else if (wp_slice_equal(notice->state, wp_text_slice("undelivered"))) {
        item->undelivered |= devices_of(notice->person);
    } else if (wp_slice_equal(notice->state, wp_text_slice("acknowledged"))) {
        item->acknowledged = true;
    }
    truth_check(item);
}

static void puback_take(const struct wp_connection_event *event)
{
    struct item *item = event->user;
    sim_chronicle_page(item->id, "the publish is answered: %s", wp_error_slug(event->error));
    item->state = event->code == 0 ? ACCEPTED : FAILED;
    item->unknown_alert = wp_connection_property(event, "wp-warning").size > 0 && !item->to;
    if (item->episode && event->code != 0) {
        item->episode->unsure = true;
    } else if (item->recalls && event->code == 0) {
        item->recalls->recalled_us = sim_now_us();
    }
}

/* Returns false if the connection is over. */
static bool event_take(struct device *device, const struct wp_connection_event *event)
{
    switch (event->kind) {
    case WP_CONNECTION_UP:
        wp_connection_subscribe(device->connection);
        wp_connection_subscribe_notices(device->connection);
        return true;
    case WP_CONNECTION_SUBSCRIBED:
        device->subscriptions += event->code < 0x80;
        if (!device->subscribed && device->subscriptions == 2) {
            device->subscribed = true;
            device->subscribed_us = sim_now_us();
        }
        return event->code < 0x80;
    case WP_CONNECTION_PUBLISHED:
        puback_take(event);
        return true;
    case WP_CONNECTION_MESSAGE:
        return message_take(device, event) &&
               wp_connection_acknowledge(device->connection, event->message.packet_id) == WP_OK;
    case WP_CONNECTION_RECEIPT:
        notice_take(device, &event->receipt);
        return wp_connection_acknowledge(device->connection, event->receipt.packet_id) == WP_OK;
    case WP_CONNECTION_ANSWER:
        if (!event->error) {
            world.items[event->answer.number - 1].ask_us = 0;
            world.items[event->answer.number - 1].ask_answered = true;
        }
        return true;
    default:
        return false;
    }
}

static void events_take(struct device *device)
{
    struct wp_connection_event event;
    while (wp_connection_event(device->connection, &event)) {
        if (!event_take(device, &event)) {
            go_offline(device, 100000 + sim_random(device >= &world.devices[READER] ? 3000000 : 300000));
            return;
        }
    }
    sim_wire_write(device->wire, wp_connection_output(device->connection));
}

static void wire_data(void *context, struct wp_slice bytes)
{
    struct device *device = context;
    int error = wp_connection_receive(device->connection, bytes, sim_now_us() / 1000);
    WP_ASSERT(!error);
    events_take(device);
}

static void wire_lost(void *context)
{
    struct device *device = context;
    device->wire = NULL;
    go_offline(device, sim_random(300000));
}

/* Returns NULL if the connection does not take it. */
static struct item *publish(struct device *device, struct item draft)
{
    char key[24], time[24];
    uint8_t random[WP_UUID_SIZE];
    struct item *item = &world.items[world.item_count];
    if (world.item_count == ITEMS_MAX || device->subscriptions < 2) {
        return NULL;
    }
    *item = draft;
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, item->id);
    snprintf(key, sizeof key, "%td", item->episode ? item->episode - world.episodes : 0);
    snprintf(time, sizeof time, "%u", world.item_count + 1);
    const struct wp_mqtt_user_property alert[] = {{wp_text_slice("wp-alert"), wp_text_slice(key)},
        {wp_text_slice("wp-alert-time"), wp_text_slice(time)}};
    const struct wp_connection_publish what = {.recipient = item->to,
        .to_team = item->to && strcmp(item->to, TEAM) == 0,
        .topic = item->to ? NULL : "wp/v1/cancel",
        .lane = item->lane,
        .id = item->id,
        .body = wp_text_slice("text"),
        .user = item,
        .properties = alert,
        .property_count = item->episode ? 2 : 0};
    if (wp_connection_publish(device->connection, &what)) {
        return NULL;
    }
    sim_chronicle_page(item->id, "%s publishes it to %s, lane %d, key %s", device->name,
        item->to ? item->to : "cancel", item->lane, item->episode ? key : "none");
    for (const struct item *other = world.items; other < item; other++) {
        if (other == item->recalls || (item->episode && other->episode == item->episode)) {
            sim_chronicle_page(item->id, "it follows %s", sim_id_text(other->id));
            sim_chronicle_page(other->id, "%s follows it", sim_id_text(item->id));
        }
    }
    world.item_count++;
    return item;
}

static const char *reader_choose(void)
{
    return sim_chance(300) ? TEAM : users[READER + sim_random(ABSENT - READER)];
}

static void recall_ask(struct device *clerk, struct item *item)
{
    uint8_t packed[128];
    char address[WP_ADDRESS_SIZE];
    wp_address_format(strcmp(item->to, TEAM) == 0 ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, item->to, address);
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    ask.id = wp_lend_bytes(item->id, WP_UUID_SIZE);
    ask.address = address;
    ask.lane = item->lane;
    wp_connection_ask(clerk->connection, "recall", (uint64_t)(item - world.items) + 1,
        wp_slice(packed, wp__recall_ask__pack(&ask, packed)));
    item->ask_us = sim_now_us() + 2000000;
}

/* A recall follows its PUBACK at once, or after up to three seconds. */
static void clerk_step(struct device *clerk)
{
    for (struct item *item = world.items; item < world.items + world.item_count; item++) {
        if (item->state == ACCEPTED && item->recall_us && item->recall_us <= sim_now_us() &&
            publish(clerk, (struct item){.to = item->to, .lane = sim_chance(500), .recalls = item})) {
            item->recall_us = 0;
            item->ask_us = item->lane == WP__LANE__STAT;
        }
        if (item->ask_us && item->ask_us <= sim_now_us()) {
            recall_ask(clerk, item);
        }
    }
    if (!world.calm && sim_chance(100)) {
        publish(clerk, (struct item){.to = reader_choose(),
                           .lane = (Wp__Lane)sim_random(WP_LANE_COUNT),
                           .recall_us = sim_now_us() + (sim_chance(300) ? 0 : sim_random(3000000))});
    }
}

static void episode_step(struct episode *episode)
{
    bool last = episode->left == 1, switches = last && episode->switches;
    bool cancels = switches || (!episode->storm && sim_chance(300));
    for (uint32_t i = 0; switches && i < world.item_count; i++) {
        if (world.items[i].episode == episode && world.items[i].state == OPEN) {
            episode->next_us = sim_now_us() + SWITCH_US;
            return;
        }
    }
    struct item draft = {.episode = episode, .lane = WP__LANE__STAT};
    if (episode->storm) {
        draft.to = users[ABSENT];
    } else if (!cancels) {
        draft.to = reader_choose();
    }
    if (!episode->storm || (episode->fades && episode->next_us)) {
        draft.lane = (Wp__Lane)sim_random(WP_LANE_COUNT);
    }
    if (publish(&world.devices[switches ? MONITOR_B : MONITOR_A], draft)) {
        episode->left--;
        uint64_t pause_us = episode->storm || sim_chance(500) ? sim_random(400000) : 0;
        episode->next_us = sim_now_us() + (episode->left == 1 && episode->switches ? SWITCH_US : pause_us);
    }
}

static void monitor_step(void)
{
    if (!world.calm && world.episode_count < EPISODES_MAX && sim_chance(30)) {
        bool storm = sim_chance(250);
        world.episodes[world.episode_count++] = (struct episode){
            .left = 2 + (uint32_t)sim_random(4), .storm = storm, .switches = !storm && sim_chance(500)};
        world.episodes[world.episode_count - 1].fades = storm && sim_chance(500);
    }
    for (struct episode *episode = world.episodes; episode < world.episodes + world.episode_count;
        episode++) {
        if (episode->left > 0 && episode->next_us <= sim_now_us()) {
            episode_step(episode);
        }
    }
}

/* Whether the later page had a successor before the earlier one's home heard of either, and could end without
 * a STAT to take over: it was answered, or was replaced at once. */
static bool has_come_and_gone(const struct item *later, const struct item *earlier)
{
    for (const struct item *next = later + 1; next < world.items + earlier->superseded_after; next++) {
        if (next->episode == later->episode) {
            return (later->acknowledged || !later->superseded_after) && later->ended_ms;
        }
    }
    return false;
}

/* Whether a page may stay open although it is not its key's last: it is a STAT, or may have been raised to
 * one, and only lower lanes follow. A STAT that overtook it, and has come and gone, does not count. */
static bool may_outlast(const struct item *page)
{
    bool has_stat = false, is_overtaken = false;
    for (const struct item *item = world.items; item < world.items + world.item_count; item++) {
        if (item->episode != page->episode || item->unknown_alert) {
            continue; /* The sender was told that such a cancel ended nothing. */
        }
        if (item > page && has_come_and_gone(item, page)) {
            is_overtaken = is_overtaken || item->lane == WP__LANE__STAT;
            continue;
        }
        if (item > page && (!item->to || item->lane == WP__LANE__STAT)) {
            return false;
        }
        has_stat = item->to && (has_stat || item->lane == WP__LANE__STAT);
    }
    if (is_overtaken) {
        sim_tally(&overtaken_stat_stays_open, page->id);
    }
    return has_stat;
}

/* Every device that showed a page since the key's last cancel shows the last one. A STAT that nobody has seen
 * still rings when its reader comes. */
static const char *readers_unfinished(const struct episode *episode)
{
    const struct item *last = NULL;
    uint32_t readers = 0, earlier_readers = 0, rang = 0;
    for (const struct item *item = world.items; item < world.items + world.item_count; item++) {
        if (item->episode == episode && item->to) {
            last = item;
            earlier_readers = readers;
            readers |= item->shown | item->noticed;
            rang |= item->rang;
        } else if (item->episode == episode) {
            last = NULL;
            readers = 0;
        }
    }
    if (!last) {
        return NULL;
    }
    if (earlier_readers) {
        sim_tally(&i31_readers, last->id);
    }
    uint32_t lacking = readers & ~(last->shown | last->noticed);
    if (lacking) {
        return sim_text("%s had an earlier text, and does not get page %s",
            world.devices[__builtin_ctz(lacking)].name, sim_id_text(last->id));
    }
    if (episode->storm && !(rang & 1U << ABSENT)) {
        return sim_text("no STAT is left for the absent reader of page %s", sim_id_text(last->id));
    }
    return NULL;
}

/* Of a key's pages, only the last is open, unless a cancel followed it. */
static const char *episode_unfinished(const struct episode *episode)
{
    const struct item *first = NULL, *page = NULL;
    bool escalated =
        false; /* The first page, or one of the same millisecond, which has no wait to inherit. */
    for (const struct item *item = world.items; item < world.items + world.item_count; item++) {
        if (item->episode != episode) {
            continue;
        }
        if (item->state == OPEN || (page && !page->ended_ms && !may_outlast(page))) {
            return sim_text(
                "item %s has no answer, or does not end the page before it", sim_id_text(item->id));
        }
        if (page) {
            sim_tally(&i31_last_open, page->id);
        }
        if (!item->to && !first && !item->unknown_alert) {
            sim_breach("I31", "cancel %s finds a page, and there was none", sim_id_text(item->id));
        }
        page = item->to ? item : NULL;
        first = first ? first : page;
        escalated = escalated || (page && page->escalated && page->started_ms == first->started_ms);
    }
    if (page && page->ended_ms) {
        sim_breach("I31", "page %s has ended, although nothing followed it", sim_id_text(page->id));
    }
    bool inherits = episode->storm && !episode->fades && page && page != first && first->has_deadline;
    if (inherits) {
        sim_tally(&i31_inherits, page->id);
    }
    if (inherits && (page->since_ms ? page->since_ms : page->started_ms) > first->started_ms &&
        !(page->since_ms && escalated)) {
        return sim_text(
            "page %s does not inherit the wait of page %s", sim_id_text(page->id), sim_id_text(first->id));
    }
    return NULL;
}

static const char *alerts_unfinished(void)
{
    const char *lacks = NULL;
    for (uint32_t i = 0; i < world.episode_count && !lacks; i++) {
        const struct episode *episode = &world.episodes[i];
        lacks = episode->left && world.item_count < ITEMS_MAX ? "the monitor cannot publish"
                : episode->unsure                             ? NULL
                                                              : episode_unfinished(episode);
    }
    return lacks;
}

/* truth_check and message_take judge each event as it comes. This counts the items that they have judged. */
static void item_tally(const struct item *item)
{
    if (item->undelivered) {
        sim_tally(&i30_undelivered, item->id);
    }
    if (item->ended_ms && item->lane == WP__LANE__STAT) {
        sim_tally(&i30_not_overdue, item->id);
    }
    if (item->recalled_us && !item->shown && strcmp(item->to, TEAM) != 0) {
        sim_tally(&i30_not_delivered, item->id);
    }
    if (item->ended_ms && item->shown) {
        sim_tally(&i31_told, item->id);
    }
}

const char *sim_recall_unfinished(void)
{
    for (const struct item *item = world.items; item < world.items + world.item_count; item++) {
        item_tally(item);
        if (item->ask_us || (item->ask_answered && !item->ended_ms)) {
            return sim_text("the recall of STAT %s is not confirmed", sim_id_text(item->id));
        }
        if (item->forwarded && !item->forwarded->answered) {
            return sim_text("the forward of page %s is not confirmed", sim_id_text(item->id));
        }
        uint32_t untold = item->ended_ms ? item->shown & ~item->told : 0;
        if (untold) {
            return sim_text("%s has item %s, and is not told that it was taken back",
                world.devices[__builtin_ctz(untold)].name, sim_id_text(item->id));
        }
    }
    const char *lacks = alerts_unfinished();
    for (uint32_t i = 0; i < world.episode_count && !lacks; i++) {
        if (!world.episodes[i].unsure) {
            lacks = readers_unfinished(&world.episodes[i]);
        }
    }
    return lacks;
}

static bool orders_done(struct sim_order *orders[2])
{
    return sim_order_pursue(orders[0]) && sim_order_pursue(orders[1]);
}

static void device_step(struct device *device)
{
    bool absent =
        device == &world.devices[ABSENT] && (!world.calm || (!device->subscribed && alerts_unfinished()));
    if (!device->wire && !absent && sim_now_us() >= device->back_us) {
        const struct sim_wire_owner owner = {device, wire_data, wire_lost};
        device->wire = sim_wire_connect(&sim_cluster.gateways[sim_random(sim_cluster.gateway_count)], &owner);
        device->opened_us = sim_now_us();
        wp_connection_open(device->connection, sim_now_us() / 1000);
    }
    if (device->wire && device >= &world.devices[READER] && device->subscribed && !world.calm &&
        sim_chance(20)) {
        go_offline(device, sim_random(3000000));
    } else if (device->wire) {
        wp_connection_tick(device->connection, sim_now_us() / 1000);
        events_take(device);
    }
}

static void step(void *context, uint64_t argument)
{
    sim_after(STEP_US, NULL, step, context, argument);
    bool ready = orders_done(world.orders), subscribed = true;
    for (uint32_t i = 0; i < DEVICES; i++) {
        ready = orders_done(world.devices[i].orders) && ready;
        subscribed = subscribed && (world.devices[i].subscribed || i == ABSENT);
    }
    for (struct item *item = world.items; item < world.items + world.item_count; item++) {
        if (item->forwarded && sim_order_pursue(item->forwarded) && item->forwarded->error &&
            sim_cluster.level < 7) {
            sim_breach("I31", "a reader cannot forward page %s: %s", sim_id_text(item->id),
                wp_error_slug(item->forwarded->error));
        }
        if (item->forwarded && item->forwarded->answered && !item->forwarded->error) {
            item->shown |= 1U << RELIEF;
        }
    }
    if (ready && subscribed) {
        clerk_step(&world.devices[CLERK]);
        monitor_step();
    }
    for (uint32_t i = 0; ready && i < DEVICES; i++) {
        device_step(&world.devices[i]);
    }
}

static void device_create(uint32_t index)
{
    struct device *device = &world.devices[index];
    snprintf(device->name, sizeof device->name, "%s/d%u", users[index], index);
    snprintf(device->secret, sizeof device->secret, "secret-%u", index);
    wp_machine_secret_hash(sim_cluster.secret_key, wp_text_slice(device->secret), device->secret_hash);
    wp__command_user_add__init(&device->user);
    wp__command_device_add__init(&device->add);
    device->user.user = device->add.user = wp_lend_text(users[index]);
    device->add.device = strchr(device->name, '/') + 1;
    device->add.secret_hash = wp_lend_bytes(device->secret_hash, sizeof device->secret_hash);
    device->orders[0] = order_make(users[index], WP_COMMAND_USER_ADD, &device->user.base);
    device->orders[1] = order_make(users[index], WP_COMMAND_DEVICE_ADD, &device->add.base);
    const struct wp_connection_config config = {
        .username = device->name, .secret = device->secret, .keep_alive_s = 10};
    int error = wp_connection_create(&config, &device->connection);
    WP_ASSERT(!error);
}

void sim_recall_begin(bool present)
{
    static const uint32_t members[] = {CLERK, MONITOR_A, READER, SECOND, THIRD};
    if (!present) {
        return;
    }
    for (uint32_t i = 0; i < DEVICES; i++) {
        device_create(i);
    }
    wp__command_team_add__init(&world.team);
    wp__command_team_member_add__init(&world.members);
    world.team.team = world.members.team = wp_lend_text(TEAM);
    world.members.users = world.names;
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        world.names[world.members.n_users++] = wp_lend_text(users[members[i]]);
    }
    world.orders[0] = order_make(TEAM, WP_COMMAND_TEAM_ADD, &world.team.base);
    world.orders[1] = order_make(TEAM, WP_COMMAND_TEAM_MEMBER_ADD, &world.members.base);
    sim_after(0, NULL, step, NULL, 0);
}

bool sim_recall_sends(const char *user)
{
    return strcmp(user, users[CLERK]) == 0 || strcmp(user, users[MONITOR_A]) == 0;
}

void sim_recall_mark(Wp__Header *header)
{
    const struct item *item = item_find(header->message_id.data);
    if (item && item->recalls) {
        header->recalls = wp_lend_bytes(item->recalls->id, WP_UUID_SIZE);
    }
}

void sim_recall_look(const struct wp_machine *machine)
{
    for (struct item *item = world.items; item < world.items + world.item_count; item++) {
        const struct wp_trace *trace = item->episode ? wp_trace_newest(machine, item->id) : NULL;
        if (trace && !item->superseded_after && wp_page_has(&trace->page, WP_STEP_SUPERSEDED)) {
            item->superseded_after = world.item_count;
        }
        if (trace && item->episode->storm && trace->page.timer.started_ms) {
            /* A correction moves only the times that a page still needs. */
            if (!item->started_ms || item->correction == machine->correction.number) {
                item->started_ms = sim_elapsed_ms(machine, trace->page.timer.started_ms);
                item->correction = machine->correction.number;
            }
            item->has_deadline = trace->page.timer.deadline_ms > 0;
            item->escalated = item->escalated || trace->page.chain.cover_count > 0 ||
                              wp_trace_step(trace, WP_STEP_OVERDUE, NULL);
            uint64_t since_ms = sim_elapsed_ms(machine, trace->page.timer.since_ms);
            bool is_exact = item->correction == machine->correction.number || wp_page_is_active(&trace->page);
            if (trace->page.timer.since_ms && is_exact && (!item->since_ms || since_ms < item->since_ms)) {
                item->since_ms = since_ms;
            }
        }
    }
}

void sim_recall_calm(void)
{
    world.calm = true;
}

void sim_recall_free(void)
{
    for (uint32_t i = 0; i < DEVICES; i++) {
        wp_connection_destroy(&world.devices[i].connection);
    }
    memset(&world, 0, sizeof world);
}
