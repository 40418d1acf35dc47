/* The host of one device (client/device/host.h). The device must not be re-entered, so whatever it causes
 * comes back to it as a later event. */
#include "tests/sim/phones/phone.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "client/device/service.h"
#include "gateway/push/wording.h"
#include "proto/mqtt/mqtt.h"
#include "tests/sim/edge.h"
#include "tests/sim/phones/flash.h"
#include "tests/sim/ports.h"
#include "tests/sim/world.h"

#define PUSH_SERVICE "https://push.example/"
#define HANDSHAKE_US 20000U
#define INTERRUPTION_US 1000000U
#define QUIET_US 700000U
#define SETTLE_US_MAX 15000000U
#define REPLY_US_MAX 30000000U
#define PUSHES_KEPT_MAX 64U
#define PACKET_SIZE_MAX (4U << 20)

struct sim_phone_hooks sim_phone_hooks;

static struct sim_phone phones[SIM_PHONES_MAX];
static uint32_t phone_count;
static uint64_t busy_until_us; /* The time of the last packet, or the end of an interruption. */
static uint64_t pushed_us;

/* The titles of the pushes that wait for each phone. */
static struct {
    const char *titles[PUSHES_KEPT_MAX];
    uint32_t count;
} kept_pushes[SIM_PHONES_MAX];

static void turn(struct sim_phone *phone);

bool sim_phone_has_power(const struct sim_phone *phone)
{
    return !sim_flash_has_failed(phone->flash);
}

static bool is_running(const struct sim_phone *phone)
{
    return phone->is_awake && phone->service && sim_phone_has_power(phone);
}

static void stream_end_deliver(struct sim_phone *phone)
{
    phone->stream = SIM_STREAM_NONE;
    phone->stream_number++;
    wp_service_stream_end(phone->service, &(struct wp_stream_end){"no network", phone->has_signal, false});
}

static void on_stream_end(void *context, uint64_t number)
{
    struct sim_phone *phone = context;
    if (number == phone->stream_number && is_running(phone)) {
        stream_end_deliver(phone);
        turn(phone);
    }
}

/* A phone that is asleep hears of the end when it wakes. */
static void stream_end(struct sim_phone *phone, bool is_heard)
{
    sim_wire_end(&phone->wire, is_heard);
    if (phone->stream == SIM_STREAM_OPENING || phone->stream == SIM_STREAM_OPEN) {
        phone->stream = SIM_STREAM_ENDING;
        sim_after(1000, NULL, on_stream_end, phone, phone->stream_number);
    }
}

/* `sent` is empty for a packet that has arrived. */
static void packet_count(struct sim_phone *phone, struct wp_slice sent)
{
    size_t topic_size = strlen(phone->counted_topic);
    bool counts =
        topic_size == 0 || (sent.size > 0 && memmem(sent.data, sent.size, phone->counted_topic, topic_size));
    busy_until_us = MAX(busy_until_us, sim_now_us());
    if (counts && phone->packets_left > 0 && --phone->packets_left == 0) {
        sim_phone_signal_set(phone, false);
    }
    if (sim_phone_hooks.packet) {
        sim_phone_hooks.packet(phone);
    }
}

/* Removes the first MQTT packet from `bytes`, which holds whole packets, and returns it. */
static struct wp_slice packet_take(struct wp_slice *bytes)
{
    uint32_t size = 0;
    int found = wp_mqtt_frame(*bytes, PACKET_SIZE_MAX, &size);
    WP_ASSERT(found == 1 && size <= bytes->size);
    struct wp_slice packet = wp_slice(bytes->data, size);
    *bytes = wp_slice(bytes->data + size, bytes->size - size);
    return packet;
}

static void on_data(void *context, struct wp_slice bytes)
{
    struct sim_phone *phone = context;
    while (bytes.size > 0 && phone->wire && is_running(phone)) {
        wp_service_stream_data(phone->service, packet_take(&bytes));
        packet_count(phone, wp_slice(NULL, 0));
    }
    turn(phone);
}

static void on_lost(void *context)
{
    struct sim_phone *phone = context;
    phone->wire = NULL;
    stream_end(phone, false);
}

static void on_stream_ready(void *context, uint64_t number)
{
    struct sim_phone *phone = context;
    if (number != phone->stream_number || phone->stream != SIM_STREAM_OPENING || !is_running(phone)) {
        return;
    }
    if (!phone->wire) {
        stream_end(phone, false);
        return;
    }
    phone->stream = SIM_STREAM_OPEN;
    wp_service_stream_ready(phone->service);
    turn(phone);
}

static int stream_open(
    void *context, const struct wp_profile *profile, unsigned gateway, unsigned patience_ms)
{
    (void)profile;
    (void)patience_ms;
    struct sim_phone *phone = context;
    WP_ASSERT(phone->stream == SIM_STREAM_NONE);
    phone->stream = SIM_STREAM_OPENING;
    if (phone->has_signal && sim_phone_has_power(phone)) {
        const struct sim_wire_owner owner = {phone, on_data, on_lost};
        phone->wire = sim_wire_connect(sim_gateway_at(gateway), &owner);
    }
    sim_after(HANDSHAKE_US, NULL, on_stream_ready, phone, phone->stream_number);
    return WP_OK;
}

static void stream_write(void *context, struct wp_buffer *buffer)
{
    struct sim_phone *phone = context;
    struct wp_slice bytes = wp_slice(buffer->data, buffer->size);
    struct wp_buffer copy = WP_BUFFER_INIT;
    while (bytes.size > 0 && phone->wire && sim_phone_has_power(phone)) {
        struct wp_slice packet = packet_take(&bytes);
        int error = wp_buffer_append(&copy, packet.data, packet.size);
        WP_ASSERT(!error);
        sim_wire_write(phone->wire, &copy);
        packet_count(phone, packet);
    }
    wp_buffer_free(&copy);
    buffer->size = 0;
}

static void stream_close(void *context, bool flush)
{
    (void)flush; /* What was written is on the wire already. */
    struct sim_phone *phone = context;
    stream_end(phone, sim_phone_has_power(phone));
}

static struct wp_clocks clocks_read(void *context)
{
    const struct sim_phone *phone = context;
    uint64_t boot_ms = 1 + (sim_now_us() - phone->boot_us) / 1000;
    return (struct wp_clocks){.boot_id = phone->boot_us + 1,
        .boot_ms = boot_ms,
        .awake_ms = boot_ms - phone->slept_us / 1000,
        .wall_ms = sim_wall_ms()};
}

static void on_hashed(void *context, uint64_t boot_us)
{
    struct sim_phone *phone = context;
    if (phone->service && phone->boot_us == boot_us) {
        wp_service_hashed(phone->service, phone->hash);
        turn(phone);
    }
}

/* A fast hash takes the place of Argon2id. */
static void pin_hash(void *context, const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE])
{
    struct sim_phone *phone = context;
    crypto_generichash(
        phone->hash, sizeof phone->hash, (const uint8_t *)pin, strlen(pin), salt, WP_PIN_SALT_SIZE);
    sim_after(1000, NULL, on_hashed, phone, phone->boot_us);
}

static void line_take(void *context, uint64_t program, json_t *line)
{
    struct sim_phone *phone = context;
    if (!sim_phone_has_power(phone)) {
        return;
    }
    if (sim_log_on) {
        char *text = json_dumps(line, JSON_COMPACT);
        printf("%10.3f %-10s # %s\n", (double)sim_now_us() / 1000.0, phone->name, text);
        free(text);
    }
    if (program == 0 && sim_phone_hooks.event) {
        sim_phone_hooks.event(phone, line);
    } else if (program == phone->program && !phone->reply) {
        phone->reply = json_incref(line);
    }
}

static void power_off(struct sim_phone *phone)
{
    sim_trace("%s loses power", phone->name);
    sim_wire_end(&phone->wire, false);
    phone->stream = SIM_STREAM_NONE;
    phone->stream_number++;
    phone->is_awake = false;
    wp_service_destroy(&phone->service);
}

static void on_turn_due(void *context, uint64_t number)
{
    struct sim_phone *phone = context;
    if (number == phone->turn_number) {
        turn(phone);
    }
}

static void turn(struct sim_phone *phone)
{
    if (is_running(phone)) {
        uint64_t due_ms = wp_service_turn(phone->service);
        if (due_ms < UINT32_MAX) {
            sim_after(due_ms * 1000 + 100, NULL, on_turn_due, phone, ++phone->turn_number);
        }
    }
    if (phone->service && !sim_phone_has_power(phone)) {
        power_off(phone);
    }
}

static void pushes_display(struct sim_phone *phone)
{
    size_t index = (size_t)(phone - phones);
    if (!phone->has_signal || !sim_phone_has_power(phone) || phone->is_retired) {
        return;
    }
    for (uint32_t i = 0; i < kept_pushes[index].count && sim_phone_hooks.push; i++) {
        phone->rung_us = sim_now_us();
        sim_phone_hooks.push(phone, kept_pushes[index].titles[i]);
    }
    kept_pushes[index].count = 0;
}

static int push_check(void *context, const Wp__PushSubscription *subscription)
{
    (void)context;
    (void)subscription;
    return WP_OK;
}

static void push_send(void *context, struct wp_gateway *gateway, const Wp__Push *push)
{
    (void)context;
    unsigned long index = strtoul(push->subscription->endpoint + strlen(PUSH_SERVICE), NULL, 10);
    WP_ASSERT(index < phone_count);
    if (!sim_effective()) {
        return;
    }
    pushed_us = sim_now_us();
    if (kept_pushes[index].count < PUSHES_KEPT_MAX) {
        kept_pushes[index].titles[kept_pushes[index].count++] = wp_push_wording_of(push)->title;
    }
    pushes_display(&phones[index]);
    Wp__PushReply reply = WP__PUSH_REPLY__INIT;
    reply.ticket = push->ticket;
    reply.outcome = WP__PUSH_STATE__PUSH_ON;
    wp_gateway_push_done(gateway, &reply);
}

const struct wp_push_port sim_phone_push_port = {.server_key = {4}, .check = push_check, .send = push_send};

static void boot(struct sim_phone *phone)
{
    const struct wp_host host = {.transport = {phone, stream_open, stream_write, stream_close, NULL, NULL},
        .files = sim_flash_files(phone->flash),
        .context = phone,
        .clocks = clocks_read,
        .hash = pin_hash,
        .tell = line_take};
    const struct wp_service_options options = {.folder = sim_flash_folder(phone->flash),
        .settings = WP_SETTINGS_DEFAULT,
        .device_name = "phone",
        .gateway_count = sim_gateway_count(),
        .pin_length_min = 6,
        .keep_share = true};
    char text[256];
    if (!sim_phone_has_power(phone)) {
        sim_flash_restart(phone->flash);
    }
    phone->boot_us = phone->asleep_since_us = sim_now_us();
    phone->slept_us = 0;
    if (wp_service_create(&host, &options, &phone->service, text, sizeof text) != WP_OK) {
        sim_breach("S-store", "%s does not start: %s", phone->name, text);
    }
    pushes_display(phone);
}

struct sim_phone *sim_phone_create(const char *name)
{
    WP_ASSERT(phone_count < SIM_PHONES_MAX);
    struct sim_phone *phone = &phones[phone_count++];
    (void)snprintf(phone->name, sizeof phone->name, "%s", name);
    (void)snprintf(phone->user, sizeof phone->user, "%.*s", (int)strcspn(name, "/"), name);
    phone->has_signal = true;
    phone->created_us = sim_now_us();
    phone->flash = sim_flash_create();
    return phone;
}

struct sim_phone *sim_phone_next(const struct sim_phone *phone)
{
    for (size_t i = phone ? (size_t)(phone - phones) + 1 : 0; i < phone_count; i++) {
        if (!phones[i].is_retired) {
            return &phones[i];
        }
    }
    return NULL;
}

struct sim_phone *sim_phone_find(const char *name)
{
    struct sim_phone *phone = sim_phone_next(NULL);
    while (phone && strcmp(phone->name, name) != 0) {
        phone = sim_phone_next(phone);
    }
    return phone;
}

/* The app is in front again, or the network has changed. */
static void reconnect(struct sim_phone *phone)
{
    if (!is_running(phone)) {
        return;
    }
    if (phone->stream != SIM_STREAM_NONE && !phone->wire) {
        stream_end_deliver(phone);
    }
    wp_service_hurry(phone->service);
    turn(phone);
}

void sim_phone_wake(struct sim_phone *phone)
{
    if (phone->is_awake) {
        return;
    }
    if (!phone->service) {
        boot(phone);
    }
    sim_trace("%s wakes", phone->name);
    phone->is_awake = true;
    phone->slept_us += sim_now_us() - phone->asleep_since_us;
    reconnect(phone);
    const json_t *state = sim_phone_ask(phone, "state", "{}");
    if (wp_json_true(state, "locked") && wp_json_true(state, "pin")) {
        sim_phone_ask(phone, "unlock", "{s:s}", "pin", SIM_PHONE_PIN);
    }
}

void sim_phone_sleep(struct sim_phone *phone)
{
    if (phone->is_awake) {
        sim_trace("%s sleeps", phone->name);
        phone->is_awake = false;
        phone->asleep_since_us = sim_now_us();
        stream_end(phone, true);
    }
}

static void on_signal(void *context, uint64_t argument)
{
    (void)argument;
    sim_phone_signal_set(context, true);
}

void sim_phone_signal_set(struct sim_phone *phone, bool has_signal)
{
    sim_trace("%s %s its signal", phone->name, has_signal ? "has" : "loses");
    phone->has_signal = has_signal;
    if (has_signal) {
        pushes_display(phone);
        reconnect(phone);
    } else {
        sim_wire_end(&phone->wire, false);
    }
}

void sim_phone_signal_lose_after(struct sim_phone *phone, uint32_t packets, const char *topic)
{
    (void)snprintf(phone->counted_topic, sizeof phone->counted_topic, "%s", topic);
    phone->packets_left = packets;
}

void sim_phone_interrupt(struct sim_phone *phone)
{
    if (phone->has_signal) {
        sim_phone_signal_set(phone, false);
        sim_after(INTERRUPTION_US, NULL, on_signal, phone, 0);
        busy_until_us = sim_now_us() + INTERRUPTION_US;
    }
}

void sim_phone_power_fail_after(struct sim_phone *phone, uint32_t operations)
{
    sim_flash_fail_after(phone->flash, operations);
    if (phone->service && !sim_phone_has_power(phone)) {
        power_off(phone);
    }
}

void sim_phone_mend(struct sim_phone *phone)
{
    sim_flash_fail_cancel(phone->flash);
    phone->packets_left = 0;
    if (!phone->has_signal) {
        sim_phone_signal_set(phone, true);
    }
}

const json_t *sim_phone_ask(struct sim_phone *phone, const char *request, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *members = json_vpack_ex(NULL, 0, format, arguments);
    va_end(arguments);
    WP_ASSERT(members);
    json_object_set_new(members, "do", json_string(request));
    json_decref(phone->reply);
    phone->reply = NULL;
    if (is_running(phone)) {
        wp_service_request(phone->service, ++phone->program, members);
        turn(phone);
    }
    json_decref(members);
    uint64_t end_us = sim_now_us() + REPLY_US_MAX;
    while (!phone->reply && is_running(phone) && sim_now_us() < end_us) {
        if (!sim_run_until(sim_now_us() + 10000)) {
            break;
        }
    }
    if (!phone->reply) {
        phone->reply = json_pack("{s:s, s:s}", "error", "no-reply", "message", "the phone does not answer");
    }
    return phone->reply;
}

bool sim_phone_subscribe(struct sim_phone *phone)
{
    const uint8_t key[WP_PUSH_KEY_SIZE] = {4};
    char endpoint[64];
    char key_text[128];
    char auth_text[32];
    (void)snprintf(endpoint, sizeof endpoint, PUSH_SERVICE "%td", phone - phones);
    sodium_bin2base64(key_text, sizeof key_text, key, sizeof key, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    sodium_bin2base64(
        auth_text, sizeof auth_text, key, WP_PUSH_AUTH_SIZE, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    const json_t *reply = sim_phone_ask(phone, "push", "{s:{s:s, s:{s:s, s:s}}, s:s}", "subscription",
        "endpoint", endpoint, "keys", "p256dh", key_text, "auth", auth_text, "app", "https://ward.example/");
    return wp_json_is(reply, "state", "on");
}

uint64_t sim_phones_active_us(void)
{
    return MAX(busy_until_us, pushed_us);
}

void sim_phones_settle(void)
{
    uint64_t start_us = sim_now_us();
    while (sim_now_us() < start_us + SETTLE_US_MAX && sim_run_until(sim_now_us() + 100000)) {
        if (sim_now_us() >= start_us + QUIET_US && sim_now_us() >= busy_until_us + QUIET_US) {
            return;
        }
    }
}
