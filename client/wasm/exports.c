/* What the module exports to JavaScript: one device (client/device/service.h), and the PIN hash.
 * client/web/src/device/worker/core.ts declares the same list. Strings are UTF-8 and end with a NUL. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/device/service.h"
#include "client/wasm/imports.h"
#include "client/wasm/slots.h"

#define PIN_LENGTH_MIN 6u

/* Declares and begins the definition of an exported function. */
#define EXPORT(type, name, parameters)                                                                       \
    __attribute__((export_name(#name))) type wp_export_##name parameters;                                    \
    type wp_export_##name parameters

static struct wp_service *service;
static uint64_t boot_id;

[[nodiscard]] static int transport_open(
    void *context, const struct wp_profile *profile, unsigned gateway, unsigned patience_ms)
{
    (void)context;
    (void)profile;
    (void)gateway;
    wp_import_stream_open(patience_ms);
    return WP_OK;
}

static void transport_write(void *context, struct wp_buffer *bytes)
{
    (void)context;
    wp_import_stream_write(bytes->data, bytes->size);
    bytes->size = 0;
}

static void transport_close(void *context, bool flush)
{
    (void)context;
    wp_import_stream_close(flush);
}

static struct wp_clocks host_clocks(void *context)
{
    (void)context;
    double ms[3];
    wp_import_clocks(ms);
    return (struct wp_clocks){boot_id, (uint64_t)ms[0], (uint64_t)ms[1], (uint64_t)ms[2]};
}

static void host_hash(void *context, const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE])
{
    (void)context;
    wp_import_hash(pin, salt);
}

/* Without memory for a reply, only a restart tells the page that it will not come. */
static void host_tell(void *context, uint64_t program, json_t *line)
{
    (void)context;
    char *text = json_dumps(line, JSON_COMPACT);
    if (!text) {
        abort();
    }
    wp_import_tell((uint32_t)program, text);
    free(text);
}

static void error_tell(uint32_t program, int error, const char *message)
{
    json_t *line = json_pack("{s:s, s:s}", "error", wp_error_slug(error), "message", message);
    host_tell(NULL, program, line);
    json_decref(line);
}

EXPORT(void *, allocate, (size_t size))
{
    return malloc(size);
}

EXPORT(void, release, (void *block))
{
    free(block);
}

/* Call it once. `key` encrypts the small files. On failure, it tells `program` the error and returns false.
 */
EXPORT(bool, start, (uint32_t program, const uint8_t key[WP_SLOTS_KEY_SIZE], const char *device_name))
{
    static struct wp_slots slots = {.folder = "."};
    static char name[WP_NAME_SIZE_MAX + 1];
    WP_ASSERT(!service && sodium_init() >= 0);
    json_object_seed(randombytes_random());
    randombytes_buf(&boot_id, sizeof boot_id);
    memcpy(slots.key, key, sizeof slots.key);
    snprintf(name, sizeof name, "%s", device_name);
    struct wp_host host = {
        .transport = {.open = transport_open, .write = transport_write, .close = transport_close},
        .clocks = host_clocks,
        .hash = host_hash,
        .tell = host_tell};
    const struct wp_service_options options = {.folder = slots.folder,
        .settings = WP_SETTINGS_DEFAULT,
        .device_name = name,
        .replace_damaged = true,
        .gateway_count = 1, /* The transport presents all gateways as addresses of one. */
        .pin_length_min = PIN_LENGTH_MIN,
        .keep_share = true};
    char text[256] = "";
    int error = wp_slots_open(&slots, &host.files);
    error = error ? error : wp_service_create(&host, &options, &service, text, sizeof text);
    if (error) {
        error_tell(program, error, wp_store_error_text(error));
    }
    return !error;
}

/* Each request counts as a program of its own, so its number identifies the reply. */
EXPORT(void, request, (uint32_t program, const char *text))
{
    json_t *request = json_loads(text, 0, NULL);
    if (json_is_object(request)) {
        wp_service_request(service, program, request);
    } else {
        error_tell(program, WP_E_INVALID, "the text contains a character that is not allowed");
    }
    json_decref(request);
}

EXPORT(void, stream_ready, (void))
{
    wp_service_stream_ready(service);
}

EXPORT(void, stream_data, (const uint8_t *bytes, size_t size))
{
    wp_service_stream_data(service, wp_slice(bytes, size));
}

EXPORT(void, stream_end, (const char *why, bool reached, bool more))
{
    wp_service_stream_end(service, &(struct wp_stream_end){why, reached, more});
}

EXPORT(void, hashed, (const uint8_t *hash))
{
    wp_service_hashed(service, hash);
}

EXPORT(void, hurry, (void))
{
    wp_service_hurry(service);
}

EXPORT(double, turn, (void))
{
    return (double)wp_service_turn(service);
}

/* Needs no device. Run it in an instance of its own, because a module's memory never shrinks. */
EXPORT(bool, pin_hash, (const char *pin, const uint8_t *salt, uint8_t *ret_hash))
{
    return sodium_init() >= 0 && wp_pin_hash(pin, salt, ret_hash) == WP_OK;
}
