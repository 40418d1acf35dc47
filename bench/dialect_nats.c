/* A device of the load that speaks the native protocol of NATS, with or without JetStream.
 *
 * Invariants
 *   1. A slot is busy from a publish to its answer. JetStream names the slot in the subject of its answer.
 *      Core NATS answers each PING in order, so the oldest slot is the one that a PONG answers.
 *   2. The first `read` bytes of the input were handed out as events.
 *   3. A delivery is acknowledged before the next event is read, while `reply` still points into the input.
 */
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "bench/dialect.h"
#include "bench/nats.h"
#include "proto/address.h"
#include "proto/mqtt/mqtt.h"

#define SLOTS 1024u
#define LINE_SIZE_MAX 2048u
#define STREAM "BENCH"
#define SID_ANSWERS "1"
#define SID_MESSAGES "2"

enum phase { PHASE_DOWN, PHASE_AWAIT_INFO, PHASE_CONNECTING, PHASE_SUBSCRIBING, PHASE_UP };

struct slot {
    bool busy;
    void *user;
};

struct device {
    bool jetstream;
    enum phase phase;
    const char *login, *password;
    char name[WP_NAME_SIZE_MAX + 1];
    char address[WP_NAME_SIZE_MAX + 1]; /* It receives the messages to this user or team. */
    uint16_t receive_maximum;
    struct wp_buffer input, output;
    size_t read;
    struct wp_slice reply;
    uint32_t next_slot, busy_count;
    struct slot slots[]; /* A sender has SLOTS of them, and a receiver has none. */
};

[[nodiscard]] static int device_create(
    const struct wp_dialect_config *config, bool jetstream, void **ret_device)
{
    struct device *device = calloc(1, sizeof *device + (config->receiver ? 0 : SLOTS * sizeof(struct slot)));
    if (!device) {
        return WP_E_NOMEM;
    }
    const char *username = config->connection.username;
    snprintf(device->name, sizeof device->name, "%.*s", (int)strcspn(username, "/"), username);
    memcpy(device->address, device->name, sizeof device->address);
    if (config->team) {
        snprintf(device->address, sizeof device->address, "%s", config->team);
    }
    device->jetstream = jetstream;
    device->login = config->login;
    device->password = config->login ? config->password : NULL;
    device->receive_maximum = config->connection.receive_maximum;
    *ret_device = device;
    return WP_OK;
}

[[nodiscard]] static int core_create(const struct wp_dialect_config *config, void **ret_device)
{
    return device_create(config, false, ret_device);
}

[[nodiscard]] static int jetstream_create(const struct wp_dialect_config *config, void **ret_device)
{
    return device_create(config, true, ret_device);
}

static void destroy(void *context)
{
    struct device *device = context;
    if (device) {
        wp_buffer_free(&device->input);
        wp_buffer_free(&device->output);
        free(device);
    }
}

/* Appends formatted text to the output. */
__attribute__((format(printf, 2, 3))) static int put(struct device *device, const char *format, ...)
{
    char line[LINE_SIZE_MAX];
    va_list values;
    va_start(values, format);
    int size = vsnprintf(line, sizeof line, format, values);
    va_end(values);
    return (size_t)size < sizeof line ? wp_buffer_append(&device->output, line, (size_t)size)
                                      : WP_E_TOO_LARGE;
}

[[nodiscard]] static int open_stream(void *context, uint64_t now_ms)
{
    struct device *device = context;
    (void)now_ms;
    device->input.size = device->output.size = device->read = 0;
    device->phase = PHASE_AWAIT_INFO;
    return WP_OK;
}

static void lost(void *context)
{
    struct device *device = context;
    device->phase = PHASE_DOWN;
    device->output.size = 0;
    /* The load reports these messages as unanswered. */
    if (device->busy_count > 0) {
        memset(device->slots, 0, SLOTS * sizeof(struct slot));
        device->busy_count = 0;
    }
}

[[nodiscard]] static int receive(void *context, struct wp_slice bytes, uint64_t now_ms)
{
    struct device *device = context;
    (void)now_ms;
    wp_buffer_consume(&device->input, device->read);
    device->read = 0;
    return wp_buffer_append(&device->input, bytes.data, bytes.size);
}

static struct wp_slice text_of(const char *text)
{
    return wp_slice(text, strlen(text));
}

static bool end_with(struct wp_connection_event *event, struct wp_slice text)
{
    event->kind = WP_CONNECTION_DOWN;
    event->code = WP_MQTT_RC_UNSPECIFIED;
    event->text = text;
    return true;
}

[[nodiscard]] static int connect_put(struct device *device)
{
    json_t *options = json_pack("{s:b,s:b,s:b,s:b,s:s,s:s,s:s*,s:s*}", "verbose", false, "pedantic", false,
        "headers", true, "no_responders", true, "lang", "c", "version", WP_VERSION, "user", device->login,
        "pass", device->password);
    char *text = json_dumps(options, JSON_COMPACT);
    int error = text ? put(device, "CONNECT %s\r\n", text) : WP_E_INVALID;
    free(text);
    json_decref(options);
    if (!error && device->jetstream) {
        error = put(device, "SUB _INBOX.%s.* " SID_ANSWERS "\r\n", device->name);
    }
    device->phase = PHASE_CONNECTING;
    return error ? error : put(device, "PING\r\n");
}

static bool slot_answer(struct device *device, uint32_t slot, struct wp_connection_event *event)
{
    if (device->busy_count == 0 || !device->slots[slot].busy) {
        return false;
    }
    device->slots[slot].busy = false;
    device->busy_count--;
    event->kind = WP_CONNECTION_PUBLISHED;
    event->user = device->slots[slot].user;
    return true;
}

static bool phase_complete(struct device *device, struct wp_connection_event *event)
{
    event->kind = device->phase == PHASE_CONNECTING ? WP_CONNECTION_UP : WP_CONNECTION_SUBSCRIBED;
    device->phase = PHASE_UP;
    return true;
}

/* An answer of JetStream is a JSON object that has the member "error" on failure. It is searched, not parsed,
 * so that the generator does not slow NATS down. An empty answer is status 503: nothing serves the subject.
 */
static bool answer_handle(
    struct device *device, const struct wp_nats_operation *answer, struct wp_connection_event *event)
{
    static const char member[] = "\"error\":";
    bool unserved = answer->payload.size == 0;
    const uint8_t *error =
        unserved ? NULL : memmem(answer->payload.data, answer->payload.size, member, sizeof member - 1);
    if (error) {
        event->text = wp_slice(error, answer->payload.size - (size_t)(error - answer->payload.data));
    }
    if (unserved || error) {
        event->code = WP_MQTT_RC_UNSPECIFIED;
        event->slug = text_of(unserved ? "no-responders" : "jetstream-error");
    }
    if (device->phase == PHASE_SUBSCRIBING) {
        return event->code ? end_with(event, error ? event->text : event->slug)
                           : phase_complete(device, event);
    }
    const uint8_t *end = answer->subject.data + answer->subject.size;
    const uint8_t *dot = memrchr(answer->subject.data, '.', answer->subject.size);
    uint32_t slot;
    return dot && wp_nats_number(wp_slice(dot + 1, (size_t)(end - dot) - 1), SLOTS - 1, &slot) &&
           slot_answer(device, slot, event);
}

/* Returns true if the operation is an event for the load. */
static bool operation_handle(
    struct device *device, const struct wp_nats_operation *operation, struct wp_connection_event *event)
{
    int error = WP_OK;
    switch (operation->kind) {
    case WP_NATS_MSG:
        if (wp_slice_equal(operation->sid, text_of(SID_ANSWERS))) {
            return answer_handle(device, operation, event);
        }
        device->reply = operation->reply;
        event->kind = WP_CONNECTION_MESSAGE;
        event->message.body = operation->payload;
        return true;
    case WP_NATS_PONG:
        if (device->phase == PHASE_CONNECTING || device->phase == PHASE_SUBSCRIBING) {
            return phase_complete(device, event);
        }
        return !device->jetstream &&
               slot_answer(device, (device->next_slot + SLOTS - device->busy_count) % SLOTS, event);
    case WP_NATS_ERR:
        return end_with(event, operation->payload);
    case WP_NATS_INFO:
        error = device->phase == PHASE_AWAIT_INFO ? connect_put(device) : WP_OK;
        break;
    case WP_NATS_PING:
        error = put(device, "PONG\r\n");
        break;
    case WP_NATS_OK:
        break;
    }
    return error && end_with(event, text_of(wp_error_text(error)));
}

static bool event(void *context, struct wp_connection_event *ret_event)
{
    struct device *device = context;
    device->reply.size = 0;
    while (device->read < device->input.size) {
        struct wp_nats_operation operation;
        int size = wp_nats_parse(
            wp_slice(device->input.data + device->read, device->input.size - device->read), &operation);
        if (size == 0) {
            return false;
        }
        memset(ret_event, 0, sizeof *ret_event);
        if (size < 0) {
            device->read = device->input.size;
            return end_with(ret_event, text_of("the server does not speak the NATS protocol"));
        }
        device->read += (size_t)size;
        if (operation_handle(device, &operation, ret_event)) {
            return true;
        }
    }
    /* As in the other dialects, the next device reuses this memory while it is in the cache. */
    device->read = 0;
    wp_buffer_free(&device->input);
    return false;
}

static struct wp_buffer *output(void *context)
{
    struct device *device = context;
    return &device->output;
}

/* The server sends the keep-alive requests. */
[[nodiscard]] static int tick(void *context, uint64_t now_ms)
{
    (void)context;
    (void)now_ms;
    return WP_OK;
}

/* Creating a durable consumer again with the same configuration keeps its position. */
[[nodiscard]] static int subscribe(void *context)
{
    struct device *device = context;
    const char *name = device->name;
    device->phase = PHASE_SUBSCRIBING;
    if (!device->jetstream) {
        return put(device, "SUB bench.%s " SID_MESSAGES "\r\nPING\r\n", device->address);
    }
    char request[512];
    int size = snprintf(request, sizeof request,
        "{\"stream_name\":\"" STREAM "\",\"config\":{\"durable_name\":\"%s\",\"deliver_subject\":\"to.%s\","
        "\"filter_subject\":\"bench.%s\",\"ack_policy\":\"explicit\",\"max_ack_pending\":%u}}",
        name, name, device->address, device->receive_maximum);
    WP_ASSERT((size_t)size < sizeof request);
    return put(device,
        "SUB to.%s " SID_MESSAGES "\r\nPUB $JS.API.CONSUMER.DURABLE.CREATE." STREAM
        ".%s _INBOX.%s.c %d\r\n%s\r\n",
        name, name, name, size, request);
}

[[nodiscard]] static int publish(void *context, const struct wp_connection_publish *message)
{
    struct device *device = context;
    if (device->phase != PHASE_UP) {
        return WP_E_UNAVAILABLE;
    }
    if (device->busy_count == SLOTS) {
        return WP_E_FULL;
    }
    uint32_t slot = device->next_slot;
    while (device->slots[slot].busy) {
        slot = (slot + 1) % SLOTS;
    }
    size_t before = device->output.size;
    const char *end = device->jetstream ? "\r\n" : "\r\nPING\r\n";
    int error = device->jetstream
                    ? put(device, "PUB bench.%s _INBOX.%s.%u %zu\r\n", message->recipient, device->name, slot,
                          message->body.size)
                    : put(device, "PUB bench.%s %zu\r\n", message->recipient, message->body.size);
    error = error ? error : wp_buffer_append(&device->output, message->body.data, message->body.size);
    error = error ? error : wp_buffer_append(&device->output, end, strlen(end));
    if (error) {
        device->output.size = before;
        return error;
    }
    device->slots[slot] = (struct slot){.busy = true, .user = message->user};
    device->next_slot = (slot + 1) % SLOTS;
    device->busy_count++;
    return WP_OK;
}

[[nodiscard]] static int acknowledge(void *context, uint16_t packet_id)
{
    struct device *device = context;
    (void)packet_id;
    if (!device->jetstream || device->reply.size == 0) {
        return WP_OK;
    }
    return put(device, "PUB %.*s 4\r\n+ACK\r\n", (int)device->reply.size, (const char *)device->reply.data);
}

[[nodiscard]] static int close_stream(void *context)
{
    struct device *device = context;
    device->phase = PHASE_DOWN;
    return WP_OK;
}

#define DIALECT(creator)                                                                                     \
    {.create = (creator),                                                                                    \
        .destroy = destroy,                                                                                  \
        .open = open_stream,                                                                                 \
        .lost = lost,                                                                                        \
        .receive = receive,                                                                                  \
        .event = event,                                                                                      \
        .output = output,                                                                                    \
        .tick = tick,                                                                                        \
        .subscribe = subscribe,                                                                              \
        .publish = publish,                                                                                  \
        .acknowledge = acknowledge,                                                                          \
        .close = close_stream}

const struct wp_dialect wp_dialect_nats = DIALECT(core_create);
const struct wp_dialect wp_dialect_jetstream = DIALECT(jetstream_create);
