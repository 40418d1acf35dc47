/* Keeps a device connected. When to try again is decided in retry.h.
 *
 * Invariant: without a stream, the dialer either has ended or waits for `timer_ms` to open the next one. */
#include "client/mqtt/dialer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/mqtt/mqtt.h"

#define KEEP_ALIVE_S 16u
#define TICK_MAX_MS 15000u
#define STOP_MS 3000u /* For the last bytes to leave. */
#define WHY_SIZE 200u
/* When the network changes, an attempt this young gets less time instead of being restarted. Urgent messages
 * do not start attempts more often either. */
#define FRESH_MS 1000u

enum stream_state { STREAM_NONE, STREAM_OPENING, STREAM_READY, STREAM_CLOSING };

struct wp_dialer {
    struct wp_profile profile;
    struct wp_dialer_config config;
    struct wp_connection *connection;
    struct wp_retry retry;
    enum stream_state stream;
    /* Without a stream: when the next one opens. With one that is not up: when it is dropped. */
    uint64_t timer_ms;
    unsigned gateway;    /* Of the current or next stream. */
    unsigned tried;      /* Gateways in this attempt, with all addresses of each. */
    uint64_t connect_ms; /* When the latest stream was opened. */
    bool urged;          /* While the current stream was not up yet. */
    bool stopping;
    bool silent;        /* The current stream ends for a reason that is not worth reporting. */
    char why[WHY_SIZE]; /* Why the current stream ends; if empty, the transport says. */
};

static uint64_t boot_ms(const struct wp_dialer *dialer)
{
    return dialer->config.boot_ms(dialer->config.context);
}

static bool is_up(const struct wp_dialer *dialer)
{
    return dialer->stream == STREAM_READY && wp_connection_is_up(dialer->connection);
}

static void stream_close(struct wp_dialer *dialer, bool flush)
{
    dialer->stream = STREAM_CLOSING;
    dialer->timer_ms = flush ? boot_ms(dialer) + STOP_MS : UINT64_MAX;
    dialer->config.transport.close(dialer->config.transport.context, flush);
}

static void stream_drop(struct wp_dialer *dialer, const char *why)
{
    if (!dialer->why[0]) {
        snprintf(dialer->why, sizeof dialer->why, "%s", why);
    }
    stream_close(dialer, false);
}

static void reconnect_schedule(struct wp_dialer *dialer)
{
    uint64_t now_ms = boot_ms(dialer);
    dialer->timer_ms = now_ms + wp_retry_delay_ms(&dialer->retry, now_ms);
}

/* Returns whether the owner is to be told. */
static bool refusal_handle(struct wp_dialer *dialer, const struct wp_connection_event *event)
{
    enum wp_retry_verdict verdict = wp_retry_refused(&dialer->retry, event, boot_ms(dialer));
    dialer->stopping |= verdict == WP_RETRY_NEVER;
    dialer->silent = verdict == WP_RETRY_SILENT;
    const char *why =
        event->error == WP_E_DENIED ? wp_mqtt_reason_text(event->code) : wp_error_text(event->error);
    snprintf(dialer->why, sizeof dialer->why, "%s", why);
    return !dialer->silent;
}

static void events_drain(struct wp_dialer *dialer)
{
    struct wp_connection_event event;
    while (dialer->stream == STREAM_READY && wp_connection_event(dialer->connection, &event)) {
        bool tell = true;
        if (event.kind == WP_CONNECTION_UP) {
            dialer->urged = false;
            dialer->timer_ms = UINT64_MAX;
            wp_retry_up(&dialer->retry, &event, boot_ms(dialer));
        } else if (event.kind == WP_CONNECTION_REFUSED) {
            tell = refusal_handle(dialer, &event);
        } else if (event.kind == WP_CONNECTION_DOWN) {
            wp_retry_down(&dialer->retry, &event);
            snprintf(dialer->why, sizeof dialer->why, "%.*s",
                (int)(event.text.size < WHY_SIZE ? event.text.size : WHY_SIZE),
                (const char *)event.text.data);
        }
        if (tell) {
            dialer->config.event(dialer->config.context, &event);
        }
        if (event.kind == WP_CONNECTION_REFUSED || event.kind == WP_CONNECTION_DOWN) {
            stream_drop(dialer, "closed");
        }
    }
    wp_dialer_flush(dialer);
}

/* Only the connection keeps the password. */
[[nodiscard]] static int password_renew(struct wp_dialer *dialer)
{
    if (!dialer->config.password) {
        return WP_OK;
    }
    struct wp_buffer password = WP_BUFFER_INIT;
    uint64_t time_ms = wp_retry_token_ms(&dialer->retry, boot_ms(dialer));
    int error = dialer->config.password(dialer->config.context, time_ms, &password);
    if (!error && !password.data) {
        error = WP_E_INVALID;
    }
    if (!error) {
        error = wp_connection_set_secret(dialer->connection, (const char *)password.data);
    }
    if (password.data) {
        explicit_bzero(password.data, password.capacity);
    }
    wp_buffer_free(&password);
    return error;
}

void wp_dialer_stream_ready(struct wp_dialer *dialer)
{
    if (dialer->stream != STREAM_OPENING) {
        return;
    }
    dialer->stream = STREAM_READY;
    int error = password_renew(dialer);
    if (!error) {
        error = wp_connection_open(dialer->connection, boot_ms(dialer));
    }
    if (error) {
        stream_drop(dialer, wp_error_text(error));
    }
    wp_dialer_flush(dialer);
}

void wp_dialer_stream_data(struct wp_dialer *dialer, struct wp_slice bytes)
{
    if (dialer->stream != STREAM_READY) {
        return;
    }
    if (wp_connection_receive(dialer->connection, bytes, boot_ms(dialer)) != WP_OK) {
        stream_close(dialer, true);
    }
    events_drain(dialer);
}

/* If an address does not accept the connection, the next one is tried at once and without a report. */
void wp_dialer_stream_end(struct wp_dialer *dialer, const struct wp_stream_end *end)
{
    if (dialer->stream == STREAM_NONE) {
        return;
    }
    if (!end->more) {
        dialer->gateway = (dialer->gateway + 1) % dialer->profile.gateway_count;
        dialer->tried++;
    }
    dialer->stream = STREAM_NONE;
    dialer->timer_ms = 0;
    wp_connection_lost(dialer->connection);
    if (!dialer->stopping && (end->reached || dialer->tried >= dialer->profile.gateway_count)) {
        if (!dialer->silent) {
            dialer->config.offline(dialer->config.context, dialer->why[0] ? dialer->why : end->why);
        }
        dialer->tried = 0;
        if (!end->reached) {
            wp_retry_missed(&dialer->retry);
        }
        reconnect_schedule(dialer);
        if (dialer->urged) {
            dialer->urged = false;
            wp_dialer_urge(dialer);
        }
    }
    dialer->silent = false;
    dialer->why[0] = '\0';
}

static void stream_open(struct wp_dialer *dialer)
{
    const struct wp_transport *transport = &dialer->config.transport;
    dialer->connect_ms = boot_ms(dialer);
    dialer->timer_ms = UINT64_MAX;
    dialer->stream = STREAM_OPENING;
    int error = transport->open(
        transport->context, &dialer->profile, dialer->gateway, wp_retry_patience_ms(&dialer->retry));
    if (error) {
        wp_dialer_stream_end(dialer, &(struct wp_stream_end){.why = wp_error_text(error)});
    }
}

uint64_t wp_dialer_due_ms(const struct wp_dialer *dialer)
{
    if (wp_dialer_ended(dialer)) {
        return 0;
    }
    uint64_t due_ms = boot_ms(dialer) + TICK_MAX_MS;
    if (dialer->stream == STREAM_READY && wp_connection_due_ms(dialer->connection) < due_ms) {
        due_ms = wp_connection_due_ms(dialer->connection);
    }
    return dialer->timer_ms < due_ms ? dialer->timer_ms : due_ms;
}

void wp_dialer_tick(struct wp_dialer *dialer)
{
    uint64_t now_ms = boot_ms(dialer);
    if (dialer->stream == STREAM_READY && now_ms >= wp_connection_due_ms(dialer->connection)) {
        wp_connection_tick(dialer->connection, now_ms);
        events_drain(dialer);
    }
    if (now_ms < dialer->timer_ms) {
        return;
    }
    if (dialer->stream != STREAM_NONE) {
        stream_drop(dialer, "the server is not responding");
    } else if (!dialer->stopping) {
        stream_open(dialer);
    }
}

int wp_dialer_create(
    const struct wp_profile *profile, const struct wp_dialer_config *config, struct wp_dialer **ret_dialer)
{
    if (profile->gateway_count == 0) {
        return WP_E_INVALID;
    }
    struct wp_dialer *dialer = calloc(1, sizeof *dialer);
    if (!dialer) {
        return WP_E_NOMEM;
    }
    dialer->profile = *profile;
    dialer->config = *config;
    wp_retry_init(&dialer->retry, config->seed, config->wall_ms, boot_ms(dialer), profile->token_ms);
    dialer->gateway = (unsigned)wp_prng_below(&dialer->retry.prng, profile->gateway_count);
    struct wp_connection_config connection = {.username = profile->username,
        .secret = profile->secret,
        .receipt_batches = config->receipt_batches,
        .keep_alive_s = profile->keep_alive_s ? profile->keep_alive_s : KEEP_ALIVE_S};
    int error = wp_connection_create(&connection, &dialer->connection);
    if (error) {
        wp_dialer_destroy(&dialer);
        return error;
    }
    *ret_dialer = dialer;
    return WP_OK;
}

void wp_dialer_destroy(struct wp_dialer **dialer)
{
    struct wp_dialer *taken = *dialer;
    *dialer = NULL;
    if (taken) {
        wp_connection_destroy(&taken->connection);
        explicit_bzero(taken->profile.secret, sizeof taken->profile.secret);
        free(taken);
    }
}

void wp_dialer_gateways_set(struct wp_dialer *dialer, const struct wp_profile *profile)
{
    dialer->profile.gateway_count = profile->gateway_count;
    memcpy(dialer->profile.gateways, profile->gateways, sizeof dialer->profile.gateways);
    dialer->gateway %= profile->gateway_count;
}

struct wp_connection *wp_dialer_connection(struct wp_dialer *dialer)
{
    return dialer->connection;
}

void wp_dialer_flush(struct wp_dialer *dialer)
{
    struct wp_buffer *output = wp_connection_output(dialer->connection);
    if (dialer->stream == STREAM_READY && output->size > 0) {
        dialer->config.transport.write(dialer->config.transport.context, output);
    }
}

uint64_t wp_dialer_cluster_ms(const struct wp_dialer *dialer)
{
    return wp_retry_cluster_ms(&dialer->retry, boot_ms(dialer));
}

void wp_dialer_hurry(struct wp_dialer *dialer)
{
    const struct wp_transport *transport = &dialer->config.transport;
    uint64_t now_ms = boot_ms(dialer);
    if (dialer->stopping) {
        return;
    }
    bool stranded = transport->reroute && transport->reroute(transport->context, dialer->gateway);
    if (is_up(dialer) && !stranded) {
        wp_connection_probe(dialer->connection, now_ms);
        wp_dialer_flush(dialer);
        return;
    }
    wp_retry_hurry(&dialer->retry);
    if (dialer->stream == STREAM_NONE) {
        reconnect_schedule(dialer);
    } else if (!is_up(dialer) && now_ms - dialer->connect_ms < FRESH_MS) {
        dialer->timer_ms = dialer->connect_ms + WP_CONNECTION_PROBE_MS;
    } else {
        stream_drop(dialer, "the network changed");
    }
}

void wp_dialer_urge(struct wp_dialer *dialer)
{
    if (dialer->stopping) {
        return;
    }
    if (is_up(dialer)) {
        wp_connection_probe(dialer->connection, boot_ms(dialer));
        wp_dialer_flush(dialer);
    } else if (dialer->stream != STREAM_NONE) {
        dialer->urged = true;
    } else if (dialer->timer_ms > dialer->connect_ms + FRESH_MS) {
        dialer->timer_ms = dialer->connect_ms + FRESH_MS;
    }
}

void wp_dialer_stop(struct wp_dialer *dialer)
{
    if (dialer->stopping) {
        return;
    }
    dialer->stopping = true;
    if (dialer->stream == STREAM_OPENING || dialer->stream == STREAM_READY) {
        wp_connection_close(dialer->connection);
        wp_dialer_flush(dialer);
        stream_close(dialer, true);
    }
}

bool wp_dialer_ended(const struct wp_dialer *dialer)
{
    return dialer->stopping && dialer->stream == STREAM_NONE;
}
