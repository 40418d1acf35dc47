#include "tests/unit/client/fake_host.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/frame.h"
#include "proto/mqtt/mqtt.h"
#include "tests/support/test.h"

#define CLUSTER 77u
#define PATIENCE_MS 60000u

/* `error` becomes the property wp-error. */
static void packet_send(struct fake *fake, struct wp_mqtt_packet packet, int error)
{
    struct wp_mqtt_user_property slug = {wp_text_slice("wp-error"), wp_text_slice(wp_error_slug(error))};
    if (error) {
        packet.properties.present |= 1u << WP_MQTT_P_USER_PROPERTY;
        packet.properties.user = &slug;
        packet.properties.user_count = 1;
    }
    assert_int_equal(wp_mqtt_encode(&packet, WP_MQTT_5, &fake->to_device), WP_OK);
}

/* The link works for one key, which may show it again. */
static int login(struct fake_cluster *cluster, struct wp_slice password, struct wp_arena *arena)
{
    enum wp_password_kind kind;
    Wp__Token *token = NULL;
    Wp__Enrol *enrol = NULL;
    assert_int_equal(wp_password_read(password, arena, &kind, &token, &enrol), WP_OK);
    token = kind == WP_PASSWORD_ENROL ? enrol->token : token;
    if (cluster->certificate.size == 0) {
        Wp__DeviceCertificate *certificate;
        assert_int_equal(kind, WP_PASSWORD_ENROL);
        if (enrol->is_shared && cluster->shift_ms == 0) {
            return WP_E_DENIED;
        }
        assert_int_equal(wp_device_certificate_check(enrol->device, cluster->grant.public_key, CLUSTER, "ann",
                             "phone", arena, &certificate),
            WP_OK);
        memcpy(cluster->sign_key, certificate->sign_key.data, WP_KEY_SIZE);
        assert_int_equal(wp_pack(&enrol->device->base, &cluster->certificate), WP_OK);
    }
    if (wp_token_check(token, cluster->sign_key, CLUSTER, "ann", "phone") != WP_OK) {
        return WP_E_LINK_USED;
    }
    cluster->confirmed = token->heard;
    cluster->token_level = token->level;
    cluster->logins++;
    return cluster->refusal;
}

static void *decode(const ProtobufCMessageDescriptor *type, struct wp_slice bytes, struct wp_arena *arena)
{
    ProtobufCMessage *message = NULL;
    assert_int_equal(wp_schema_decode(type, bytes, arena, &message), WP_OK);
    return message;
}

static Wp__Signed *signed_decode(const struct wp_buffer *packed, struct wp_arena *arena)
{
    return decode(&wp__signed__descriptor, wp_slice(packed->data, packed->size), arena);
}

static int devices_answer(const struct fake_cluster *cluster, struct wp_arena *arena, struct wp_buffer *out)
{
    Wp__Chain chain = WP__CHAIN__INIT;
    Wp__DeviceKeys keys = WP__DEVICE_KEYS__INIT;
    Wp__DeviceKeys *list[] = {&keys};
    Wp__Devices devices = WP__DEVICES__INIT;
    chain.issuer = signed_decode(&cluster->issuer, arena);
    chain.grant = signed_decode(&cluster->granted, arena);
    chain.device = signed_decode(&cluster->certificate, arena);
    keys.chain = &chain;
    devices.devices = list;
    devices.n_devices = 1;
    devices.person = true;
    return wp_pack(&devices.base, out);
}

static int deposit_answer(struct fake_cluster *cluster, const Wp__ShareDeposit *deposit)
{
    if (deposit->share.len == 0) {
        return cluster->share_lost ? WP_E_SHARE_LOST : WP_OK;
    }
    cluster->deposits++;
    if (cluster->deposit_error) {
        return cluster->deposit_error;
    }
    memcpy(cluster->share, deposit->share.data, WP_SHARE_SIZE);
    memcpy(cluster->proof, deposit->proof.data, WP_PROOF_SIZE);
    cluster->share_lost = false;
    return WP_OK;
}

static int share_answer(struct fake_cluster *cluster, const Wp__ShareAsk *ask, struct wp_buffer *out)
{
    if (ask->deposit) {
        return deposit_answer(cluster, ask->deposit);
    }
    if (cluster->share_lost) {
        return WP_E_SHARE_LOST;
    }
    if (cluster->proved && memcmp(ask->proof.data, cluster->proof, WP_PROOF_SIZE) != 0) {
        cluster->wrong_pins++;
        return WP_E_PIN;
    }
    cluster->proved = true;
    memcpy(cluster->proof, ask->new_proof.len ? ask->new_proof.data : ask->proof.data, WP_PROOF_SIZE);
    Wp__Share share = WP__SHARE__INIT;
    share.share = wp_lend_bytes(cluster->share, WP_SHARE_SIZE);
    return wp_pack(&share.base, out);
}

static void question_answer(struct fake *fake, const struct wp_mqtt_packet *question, struct wp_arena *arena)
{
    struct fake_cluster *cluster = &fake->cluster;
    struct wp_slice topic = question->publish.topic;
    struct wp_buffer out = WP_BUFFER_INIT;
    struct wp_mqtt_packet reply = {.type = WP_MQTT_PUBLISH};
    int error = WP_E_UNAVAILABLE;
    reply.publish.topic = wp_text_slice("wp/v1/reply/other");
    if (wp_slice_equal(topic, wp_text_slice("wp/v1/rpc/devices"))) {
        reply.publish.topic = wp_text_slice("wp/v1/reply/devices");
        const Wp__DevicesAsk *ask = decode(&wp__devices_ask__descriptor, question->publish.payload, arena);
        error = strcmp(ask->user, "ann") == 0 ? devices_answer(cluster, arena, &out) : WP_E_UNAVAILABLE;
    } else if (wp_slice_equal(topic, wp_text_slice("wp/v1/rpc/prekeys"))) {
        reply.publish.topic = wp_text_slice("wp/v1/reply/prekeys");
        error = cluster->upload_error ? cluster->upload_error : wp_pack(&cluster->policy.base, &out);
    } else if (wp_slice_equal(topic, wp_text_slice("wp/v1/rpc/share"))) {
        reply.publish.topic = wp_text_slice("wp/v1/reply/share");
        error =
            share_answer(cluster, decode(&wp__share_ask__descriptor, question->publish.payload, arena), &out);
    }
    assert_int_equal(wp_mqtt_encode_puback(question->publish.id, &fake->to_device), WP_OK);
    reply.publish.payload = wp_slice(out.data, out.size);
    reply.properties.present = 1u << WP_MQTT_P_CORRELATION_DATA;
    reply.properties.correlation_data = question->properties.correlation_data;
    packet_send(fake, reply, error);
    wp_buffer_free(&out);
}

static void packet_serve(struct fake *fake)
{
    struct wp_arena arena;
    struct wp_mqtt_packet packet;
    uint32_t size = 0;
    uint8_t reason = 0;
    const uint8_t *bytes = fake->to_cluster.data;
    wp_arena_init(&arena, 1u << 20);
    assert_int_equal(wp_mqtt_frame(wp_slice(bytes, fake->to_cluster.size), 1u << 20, &size), 1);
    assert_int_equal(wp_mqtt_decode(wp_slice(bytes, size), WP_MQTT_5, &arena, &packet, &reason), WP_OK);
    if (packet.type == WP_MQTT_CONNECT) {
        int error = login(&fake->cluster, packet.connect.password, &arena);
        uint8_t code = error ? WP_MQTT_RC_NOT_AUTHORIZED : 0;
        packet_send(fake, (struct wp_mqtt_packet){.type = WP_MQTT_CONNACK, .connack.code = code}, error);
    } else if (packet.type == WP_MQTT_PINGREQ) {
        packet_send(fake, (struct wp_mqtt_packet){.type = WP_MQTT_PINGRESP}, WP_OK);
    } else if (packet.type == WP_MQTT_PUBLISH) {
        question_answer(fake, &packet, &arena);
    }
    wp_arena_fini(&arena);
    wp_buffer_consume(&fake->to_cluster, size);
}

static int stream_open(void *context, const struct wp_profile *profile, unsigned gateway, unsigned wait_ms)
{
    (void)profile;
    (void)gateway;
    (void)wait_ms;
    struct fake *fake = context;
    assert_int_equal(fake->stream, FAKE_NO_STREAM);
    fake->stream = FAKE_OPENING;
    fake->to_cluster.size = 0;
    fake->to_device.size = 0;
    return WP_OK;
}

static void stream_write(void *context, struct wp_buffer *bytes)
{
    struct fake *fake = context;
    assert_int_equal(wp_buffer_append(&fake->to_cluster, bytes->data, bytes->size), WP_OK);
    bytes->size = 0;
}

static void stream_close(void *context, bool flush)
{
    (void)flush;
    struct fake *fake = context;
    fake->stream = FAKE_CLOSING;
}

struct fake_file *fake_file(struct fake *fake, const char *name)
{
    for (unsigned i = 0; i < FAKE_FILES_MAX; i++) {
        if (strcmp(fake->files[i].name, name) == 0) {
            return &fake->files[i];
        }
    }
    return NULL;
}

static int file_read(void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size)
{
    const struct fake_file *file = fake_file(context, name);
    if (!file) {
        return WP_E_NOT_FOUND;
    }
    *ret_size = file->size < capacity ? file->size : capacity;
    memcpy(ret_bytes, file->bytes, *ret_size);
    return WP_OK;
}

static int file_write(void *context, const char *name, struct wp_slice bytes, bool durable)
{
    (void)durable;
    struct fake_file *file = fake_file(context, fake_file(context, name) ? name : "");
    if (!file || bytes.size > sizeof file->bytes) {
        return WP_E_IO;
    }
    snprintf(file->name, sizeof file->name, "%s", name);
    memcpy(file->bytes, bytes.data, bytes.size);
    file->size = bytes.size;
    return WP_OK;
}

static void file_remove(void *context, const char *name)
{
    struct fake *fake = context;
    struct fake_file *file = fake_file(fake, name);
    char path[96];
    if (file) {
        *file = (struct fake_file){0};
    }
    snprintf(path, sizeof path, "%s/%s", fake->folder, name);
    unlink(path);
}

static struct wp_clocks host_clocks(void *context)
{
    const struct fake *fake = context;
    return fake->clocks;
}

/* A fast hash in place of Argon2id. */
static void host_hash(void *context, const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE])
{
    struct fake *fake = context;
    assert_false(fake->hashing);
    fake->hashing = true;
    crypto_generichash(
        fake->hash, sizeof fake->hash, (const uint8_t *)pin, strlen(pin), salt, WP_PIN_SALT_SIZE);
}

static void host_tell(void *context, uint64_t program, json_t *line)
{
    struct fake *fake = context;
    if (program != 0) {
        assert_null(fake->reply);
        fake->reply = json_incref(line);
    }
}

void fake_restart(struct fake *fake, uint64_t pause_ms)
{
    const struct wp_host host = {.transport = {fake, stream_open, stream_write, stream_close, NULL},
        .files = {fake, file_read, file_write, file_remove},
        .context = fake,
        .clocks = host_clocks,
        .hash = host_hash,
        .tell = host_tell};
    char text[256];
    wp_service_destroy(&fake->service);
    fake->stream = FAKE_NO_STREAM;
    fake->hashing = false;
    fake->clocks = (struct wp_clocks){fake->clocks.boot_id + 1, 1, 1, fake->clocks.wall_ms + pause_ms};
    assert_int_equal(wp_service_create(&host, &fake->options, &fake->service, text, sizeof text), WP_OK);
    fake_wait(fake, 0);
}

bool fake_step(struct fake *fake)
{
    fake->due_ms = wp_service_turn(fake->service);
    if (fake->hashing) {
        fake->hashing = false;
        wp_service_hashed(fake->service, fake->hash);
    } else if (fake->stream == FAKE_CLOSING || (fake->stream != FAKE_NO_STREAM && fake->offline)) {
        fake->stream = FAKE_NO_STREAM;
        wp_service_stream_end(fake->service, &(struct wp_stream_end){"no network", !fake->offline, false});
    } else if (fake->stream == FAKE_OPENING) {
        fake->stream = FAKE_OPEN;
        wp_service_stream_ready(fake->service);
    } else if (fake->stream == FAKE_OPEN && fake->to_device.size > 0) {
        wp_service_stream_data(fake->service, wp_slice(fake->to_device.data, fake->to_device.size));
        fake->to_device.size = 0;
    } else if (fake->stream == FAKE_OPEN && fake->to_cluster.size > 0) {
        packet_serve(fake);
    } else {
        return fake->due_ms == 0;
    }
    return true;
}

void fake_wait(struct fake *fake, uint64_t duration_ms)
{
    for (;;) {
        for (unsigned steps = 0; fake_step(fake); steps++) {
            assert_true(steps < 1000); /* Otherwise the device never rests. */
        }
        if (duration_ms == 0) {
            return;
        }
        uint64_t step_ms = fake->due_ms < duration_ms ? fake->due_ms : duration_ms;
        fake->clocks.boot_ms += step_ms;
        fake->clocks.awake_ms += step_ms;
        fake->clocks.wall_ms += step_ms;
        duration_ms -= step_ms;
    }
}

void fake_refuse(struct fake *fake, int refusal)
{
    fake->cluster.refusal = refusal;
    if (fake->stream != FAKE_NO_STREAM) {
        fake->stream = FAKE_CLOSING;
    }
}

void fake_request(struct fake *fake, json_t *request)
{
    json_decref(fake->reply);
    fake->reply = NULL;
    wp_service_request(fake->service, 1, request);
    json_decref(request);
}

const char *fake_ask(struct fake *fake, json_t *request)
{
    fake_request(fake, request);
    fake_wait(fake, 0);
    for (unsigned waited_ms = 0; !fake->reply; waited_ms += 100) {
        assert_true(waited_ms < PATIENCE_MS);
        fake_wait(fake, 100);
    }
    const char *slug = json_string_value(json_object_get(fake->reply, "error"));
    return slug ? slug : "";
}

json_t *fake_state(struct fake *fake, const char *member)
{
    assert_string_equal(fake_ask(fake, json_pack("{s:s}", "do", "state")), "");
    json_t *value = json_object_get(fake->reply, member);
    assert_non_null(value);
    return value;
}

void fake_link_issue(struct fake *fake, uint64_t shift_ms)
{
    struct fake_cluster *cluster = &fake->cluster;
    struct wp_enrol_link link = {
        .cluster_id = CLUSTER, .user = "ann", .gateway_count = 1, .gateways = {"localhost:1"}};
    struct wp_sign_key issuer;
    char text[WP_LINK_SIZE_MAX];
    uint64_t now_ms = fake->clocks.wall_ms;
    Wp__Grant body = WP__GRANT__INIT;
    body.created_ms = now_ms;
    body.expires_ms = now_ms + WP_GRANT_LIFE_MS;
    body.shift_ms = cluster->shift_ms = shift_ms;
    cluster->issuer.size = cluster->granted.size = 0;
    wp_sign_key_make(&cluster->root);
    wp_sign_key_make(&issuer);
    randombytes_buf(link.code, sizeof link.code);
    wp_grant_key_derive(link.code, &cluster->grant);
    memcpy(link.root_key, cluster->root.public_key, WP_KEY_SIZE);
    assert_int_equal(
        wp_issuer_sign(&cluster->root, CLUSTER, issuer.public_key, now_ms, &cluster->issuer), WP_OK);
    assert_int_equal(
        wp_grant_sign_body(&issuer, CLUSTER, "ann", cluster->grant.public_key, body, &cluster->granted),
        WP_OK);
    assert_int_equal(wp_enrol_link_write(&link, text), WP_OK);
    snprintf(fake->link, sizeof fake->link, "https://ward.example/#%.900s", strrchr(text, '/') + 1);
}

int fake_setup(void **state)
{
    struct fake *fake = calloc(1, sizeof *fake);
    if (!fake || sodium_init() < 0) {
        free(fake);
        return -1;
    }
    snprintf(fake->folder, sizeof fake->folder, "/tmp/wp-device-%08x%08x", randombytes_random(),
        randombytes_random());
    assert_int_equal(mkdir(fake->folder, 0700), 0);
    fake->options = (struct wp_service_options){.folder = fake->folder,
        .settings = WP_SETTINGS_DEFAULT,
        .device_name = "phone",
        .pin_length_min = 6,
        .keep_share = true};
    fake->options.settings.lease_s = FAKE_LEASE_MS / 1000;
    fake->clocks.wall_ms = 1800000000000;
    wp__prekeys_state__init(&fake->cluster.policy);
    fake->cluster.policy.one_time_left = 100;
    fake->cluster.policy.feature_level = WP_FEATURE_LEVEL_MAX;
    randombytes_buf(fake->cluster.share, sizeof fake->cluster.share);
    fake_link_issue(fake, 0);
    fake_restart(fake, 0);
    *state = fake;
    return 0;
}

int fake_teardown(void **state)
{
    struct fake *fake = *state;
    wp_service_destroy(&fake->service);
    file_remove(fake, "store.db");
    file_remove(fake, "store.db-wal");
    file_remove(fake, "store.db-shm");
    rmdir(fake->folder);
    wp_buffer_free(&fake->cluster.issuer);
    wp_buffer_free(&fake->cluster.granted);
    wp_buffer_free(&fake->cluster.certificate);
    wp_buffer_free(&fake->to_cluster);
    wp_buffer_free(&fake->to_device);
    json_decref(fake->reply);
    free(fake);
    return 0;
}
