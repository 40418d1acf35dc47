/* Enrolment on several threads, because each device waits for several commits in a row.
 *
 * An attempt with an unknown outcome is never resumed: the device is removed and enrolled with new keys, so
 * the certificate that the cluster holds is always the one that `key_id` names. */
#include "bench/enrolment.h"

#include <pthread.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/clock.h"
#include "client/core/keys/prekeys.h"
#include "client/mqtt/connection.h"
#include "client/mqtt/uplink.h"
#include "ctl/api/operator.h"
#include "ctl/pki/authority.h"

/* An admin socket takes 64 connections from the router's own user, as in a playground, and 8 from another. */
#define WORKERS 28u
#define OPERATOR_WORKERS 7u
#define ATTEMPTS_MAX 6u
#define PAUSE_MS 500u
#define PATIENCE_MS 15000u
#define ARENA_BYTES 16384u

struct job {
    const struct wp_bench_site *site;
    const struct wp_enrolment_requests *requests;
    struct ctl_authority authority;
    struct wp_bench_identity *identities;
    uint32_t count;
    atomic_uint next;
    atomic_bool failed;
};

struct worker {
    struct job *job;
    pthread_t thread;
    struct wp_operator *op;
    struct wp_tls_client *tls;
    uv_loop_t loop;
    uv_timer_t deadline;
    struct wp_arena arena;
    uint32_t turn; /* Selects the gateway. It advances only when an attempt fails. */
    /* The remaining members describe the current attempt. */
    int error;
    struct wp_bench_identity *identity;
    struct wp_connection *connection;
    struct wp_stream *stream;
    uint32_t step;
    bool finished;
    struct wp_bench_name name;
    char text[256];
};

static json_t *base64_json(const uint8_t *data, size_t size)
{
    char text[2048];
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    return sodium_base64_encoded_len(size, variant) > sizeof text
               ? NULL
               : json_string(sodium_bin2base64(text, sizeof text, data, size, variant));
}

/* `route` lies below the current user. Takes `body`. */
[[nodiscard]] static int user_call(struct worker *worker, const char *method, const char *route, json_t *body)
{
    char path[256];
    snprintf(path, sizeof path, "/v1/users/%s/%s", worker->name.user, route);
    int error = wp_operator_call(worker->op, method, path, body, NULL, worker->text, sizeof worker->text);
    json_decref(body);
    return error;
}

[[nodiscard]] static int grant_add(struct worker *worker, const struct wp_sign_key *key)
{
    const struct ctl_authority *authority = &worker->job->authority;
    struct wp_buffer grant = WP_BUFFER_INIT;
    uint64_t now_ms = wp_clock_wall_ms();
    int error = wp_grant_sign(
        &authority->issuer, authority->cluster_id, worker->name.user, key->public_key, now_ms, &grant);
    if (!error) {
        error = user_call(worker, "POST", "grants",
            json_pack("{s:o,s:o,s:o,s:I}", "issuer",
                base64_json(authority->certificate.data, authority->certificate.size), "grant",
                base64_json(grant.data, grant.size), "key", base64_json(key->public_key, WP_KEY_SIZE),
                "expires", (json_int_t)(now_ms + WP_GRANT_LIFE_MS)));
    }
    wp_buffer_free(&grant);
    return error;
}

[[nodiscard]] static int device_remove(struct worker *worker)
{
    char route[WP_NAME_SIZE_MAX + 16];
    snprintf(route, sizeof route, "devices/%s", worker->name.device);
    int error = user_call(worker, "DELETE", route, NULL);
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

/* Generates the device's keys, and the connection that presents their certificate. */
[[nodiscard]] static int connection_create(struct worker *worker, const struct wp_sign_key *grant)
{
    const struct ctl_authority *authority = &worker->job->authority;
    struct wp_bench_keys *keys = &worker->identity->keys;
    struct wp_buffer password = WP_BUFFER_INIT;
    enum wp_password_kind kind;
    Wp__Token *token;
    Wp__Enrol *enrol = NULL;
    keys->cluster_id = authority->cluster_id;
    wp_device_keys_make(&keys->device);
    wp_agreed_make(keys->device.agree_public, &keys->agreed);
    int error = wp_enrol_write(&keys->device, grant, authority->root_key, authority->cluster_id,
        worker->name.user, worker->name.device, wp_clock_wall_ms(), &password);
    if (!error) {
        error =
            wp_password_read(wp_slice(password.data, password.size), &worker->arena, &kind, &token, &enrol);
    }
    if (!error) {
        const struct wp_connection_config config = {
            .username = worker->identity->username, .secret = (const char *)password.data};
        keys->key_id = wp_certificate_key_id(wp_slice(enrol->device->body.data, enrol->device->body.len));
        error = wp_connection_create(&config, &worker->connection);
    }
    wp_buffer_free(&password);
    return error;
}

/* The cluster stores as many prekeys as for a phone. Nobody starts a session with them, so the one-time keys
 * are random public halves. */
[[nodiscard]] static int prekeys_upload(struct worker *worker)
{
    uint8_t secret[WP_KEY_SIZE], halves[WP_ONE_TIME_COUNT][WP_KEY_SIZE];
    Wp__OneTimeKey keys[WP_ONE_TIME_COUNT], *list[WP_ONE_TIME_COUNT];
    Wp__PrekeysPut put = WP__PREKEYS_PUT__INIT;
    randombytes_buf(halves, sizeof halves);
    for (uint32_t i = 0; i < WP_ONE_TIME_COUNT; i++) {
        wp__one_time_key__init(&keys[i]);
        keys[i].id = i + 1;
        keys[i].key = wp_lend_bytes(halves[i], WP_KEY_SIZE);
        list[i] = &keys[i];
    }
    put.one_time = list;
    put.n_one_time = WP_ONE_TIME_COUNT;
    struct wp_buffer prekey = WP_BUFFER_INIT;
    int error = wp_prekey_make(&worker->identity->keys.device, 1, wp_clock_wall_ms(), secret, &prekey);
    if (!error) {
        error = wp_schema_decode(&wp__signed__descriptor, wp_slice(prekey.data, prekey.size), &worker->arena,
            (ProtobufCMessage **)&put.prekey);
    }
    wp_buffer_free(&prekey);
    uint8_t *packed = error ? NULL : wp_arena_alloc(&worker->arena, wp__prekeys_put__get_packed_size(&put));
    if (!packed) {
        return WP_E_NOMEM;
    }
    return wp_connection_ask(
        worker->connection, "prekeys", 1, wp_slice(packed, wp__prekeys_put__pack(&put, packed)));
}

[[nodiscard]] static int request_next(struct worker *worker)
{
    const struct wp_enrolment_requests *requests = worker->job->requests;
    int error = requests
                    ? requests->ask(requests->context, worker->name.user, worker->step++, worker->connection)
                    : WP_E_NOT_FOUND;
    uv_timer_again(&worker->deadline);
    worker->finished = error == WP_E_NOT_FOUND;
    return worker->finished ? WP_OK : error;
}

static void stream_ready(void *context)
{
    struct worker *worker = context;
    wp_connection_open(worker->connection, wp_clock_mono_us() / 1000);
    wp_stream_write(worker->stream, wp_connection_output(worker->connection));
}

static void stream_data(void *context, struct wp_slice bytes)
{
    struct worker *worker = context;
    struct wp_connection_event event;
    if (worker->finished) {
        return;
    }
    int error = wp_connection_receive(worker->connection, bytes, wp_clock_mono_us() / 1000);
    while (!error && !worker->finished && wp_connection_event(worker->connection, &event)) {
        error = event.kind == WP_CONNECTION_UP ? prekeys_upload(worker) : event.error;
        if (!error && event.kind == WP_CONNECTION_ANSWER) {
            error = request_next(worker);
        }
    }
    worker->finished |= error != WP_OK;
    if (worker->finished) {
        worker->error = error;
        wp_connection_close(worker->connection);
    }
    wp_stream_write(worker->stream, wp_connection_output(worker->connection));
    if (worker->finished) {
        wp_stream_close(worker->stream);
    }
}

static const struct wp_profile_gateway *gateway_of(const struct worker *worker)
{
    const struct wp_profile *gateways = worker->job->site->gateways;
    return &gateways->gateways[worker->turn % gateways->gateway_count];
}

static void stream_closed(void *context, const char *why)
{
    struct worker *worker = context;
    uv_timer_stop(&worker->deadline);
    if (!worker->finished) {
        worker->error = WP_E_UNAVAILABLE;
        snprintf(worker->text, sizeof worker->text, "%.80s:%.5s: %.160s", gateway_of(worker)->host,
            gateway_of(worker)->port, why);
    }
}

static void deadline_passed(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    wp_stream_drop(worker->stream, "the gateway did not respond in time");
}

[[nodiscard]] static int attempt_run(struct worker *worker)
{
    const struct wp_stream_callbacks callbacks = {worker, stream_ready, stream_data, stream_closed};
    struct wp_way way = {.host = gateway_of(worker)->host, .port = gateway_of(worker)->port};
    struct wp_sign_key grant;
    wp_sign_key_make(&grant);
    wp_arena_reset(&worker->arena);
    int error = grant_add(worker, &grant);
    if (error) {
        return error;
    }
    worker->finished = false;
    worker->step = 0;
    worker->text[0] = '\0';
    uv_update_time(&worker->loop);
    error = connection_create(worker, &grant);
    if (!error) {
        error = wp_stream_connect(&worker->loop, &way, PATIENCE_MS, worker->tls, &callbacks, &worker->stream);
    }
    if (!error) {
        uv_timer_start(&worker->deadline, deadline_passed, PATIENCE_MS, PATIENCE_MS);
        uv_run(&worker->loop, UV_RUN_DEFAULT);
        error = worker->error;
    }
    wp_connection_destroy(&worker->connection);
    wp_way_fini(&way);
    return error;
}

[[nodiscard]] static int device_enrol(struct worker *worker, uint32_t index)
{
    worker->identity = &worker->job->identities[index];
    worker->name = wp_bench_name_of(worker->identity);
    int error = attempt_run(worker);
    for (uint32_t attempt = 1; attempt < ATTEMPTS_MAX; attempt++) {
        if (error == WP_E_UNAVAILABLE || error == WP_E_NOT_LEADER || error == WP_E_TIMEOUT) {
            wp_clock_sleep_ms(PAUSE_MS);
        } else if (error != WP_E_EXISTS) {
            break;
        }
        worker->turn++;
        error = device_remove(worker);
        error = error ? error : attempt_run(worker);
    }
    worker->identity->enrolled = !error;
    return error;
}

static void *worker_run(void *context)
{
    struct worker *worker = context;
    struct job *job = worker->job;
    for (uint32_t i; !job->failed && (i = job->next++) < job->count;) {
        if ((i + 1) % 200 == 0 || i + 1 == job->count) {
            fprintf(stderr, "\renrolling devices %u of %u ", i + 1, job->count);
        }
        worker->error = job->identities[i].enrolled ? WP_OK : device_enrol(worker, i);
        if (worker->error) {
            job->failed = true;
        }
    }
    return NULL;
}

static void worker_fini(struct worker *worker)
{
    uv_close((uv_handle_t *)&worker->deadline, NULL);
    uv_run(&worker->loop, UV_RUN_DEFAULT);
    uv_loop_close(&worker->loop);
    wp_arena_fini(&worker->arena);
    wp_tls_client_destroy(&worker->tls);
    wp_operator_destroy(&worker->op);
}

[[nodiscard]] static int worker_start(
    struct worker *worker, struct job *job, uint32_t turn, char *ret_text, size_t text_size)
{
    const struct wp_profile *gateways = job->site->gateways;
    *worker = (struct worker){.job = job, .turn = turn};
    if (uv_loop_init(&worker->loop) != 0) {
        return WP_E_NOMEM;
    }
    uv_timer_init(&worker->loop, &worker->deadline);
    worker->deadline.data = worker;
    wp_arena_init(&worker->arena, ARENA_BYTES);
    int error = wp_bench_site_operator(job->site, &worker->op);
    if (!error && gateways->tls) {
        error = wp_uplink_tls_create(gateways, &worker->tls, ret_text, text_size);
    }
    if (!error && pthread_create(&worker->thread, NULL, worker_run, worker) != 0) {
        error = WP_E_NOMEM;
    }
    if (error) {
        job->failed = true;
        worker_fini(worker);
    }
    return error;
}

int wp_enrolment_run(const struct wp_bench_site *site, struct wp_bench_identity *identities, uint32_t count,
    const struct wp_enrolment_requests *requests, char *ret_text, size_t text_size)
{
    struct job job = {.site = site, .requests = requests, .identities = identities, .count = count};
    struct worker workers[WORKERS];
    unsigned started = 0;
    int error = ctl_authority_load(site->authority_dir, &job.authority, ret_text, text_size);
    if (error) {
        return error;
    }
    unsigned wanted = site->playground ? WORKERS : OPERATOR_WORKERS;
    while (started < wanted && started < count &&
           !(error = worker_start(&workers[started], &job, started, ret_text, text_size))) {
        started++;
    }
    for (struct worker *worker = workers; worker < workers + started; worker++) {
        pthread_join(worker->thread, NULL);
        if (!error && worker->error) {
            error = worker->error;
            snprintf(ret_text, text_size, "cannot enrol %s: %s", worker->identity->username,
                worker->text[0] ? worker->text : wp_error_text(error));
        }
        worker_fini(worker);
    }
    fputc('\n', stderr);
    ctl_authority_fini(&job.authority);
    return error;
}
