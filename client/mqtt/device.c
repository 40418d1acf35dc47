/* Why: every interactive program wants "stay connected"; the connection machine itself knows no sockets, and
 * when to try again is decided in retry.h.
 *
 * Invariants:
 *   1. At most one of {stream, reconnect timer armed} is active while not stopping.
 *   2. While there is a stream the tick timer is armed for the first moment at which something may be due. */
#include "client/mqtt/device.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "proto/mqtt/mqtt.h"

#define KEEP_ALIVE_S 16u
#define TICK_MIN_MS 10u
#define TICK_MAX_MS 15000u
#define LOOKUP_MS 9000u /* of a name never found before, when there is another gateway */
#define STOP_MS 3000u   /* at the end, for what was written to leave */
#define WHY_SIZE 200u
/* When the network changes, an attempt so young is not begun anew but has less time; and no urgent message
 * makes another one begin so soon. */
#define FRESH_MS 1000u

struct wp_device {
    uv_loop_t *loop;
    struct wp_profile profile;
    struct wp_device_callbacks callbacks;
    struct wp_connection *connection;
    struct wp_tls_client *tls;
    struct wp_stream *stream;
    uv_timer_t reconnect;
    uv_timer_t tick;
    uint64_t tick_ms; /* when the tick timer ends; 0 = not armed */
    struct wp_retry retry;
    struct wp_way ways[WP_PROFILE_GATEWAYS_MAX];
    unsigned way;        /* of the present or next stream */
    unsigned tried;      /* ways in this attempt, all addresses of each */
    uint64_t connect_ms; /* the present stream was begun */
    uint64_t up_by_ms;   /* or it is given up; UINT64_MAX: it gives up by itself */
    bool urged;          /* while the present stream was not up yet */
    bool stopping;
    bool finished;
    bool silent;        /* the present stream ends for a reason that nobody needs to know */
    char why[WHY_SIZE]; /* the present stream ends; empty: as the stream says */
    int handles;        /* uv handles that are not closed yet */
};

static uint64_t device_now_ms(void)
{
    return wp_clock_boot_ms();
}

static void handle_closed(uv_handle_t *handle)
{
    struct wp_device *device = handle->data;
    if (--device->handles > 0) {
        return;
    }
    device->callbacks.ended(device->callbacks.context);
    for (unsigned i = 0; i < device->profile.gateway_count; i++) {
        wp_way_fini(&device->ways[i]);
    }
    wp_connection_destroy(&device->connection);
    wp_tls_client_destroy(&device->tls);
    explicit_bzero(device->profile.secret, sizeof device->profile.secret);
    free(device);
}

static void device_finish(struct wp_device *device)
{
    if (device->finished) {
        return;
    }
    device->finished = true;
    uv_close((uv_handle_t *)&device->reconnect, handle_closed);
    uv_close((uv_handle_t *)&device->tick, handle_closed);
}

static void device_connect(struct wp_device *device);

static void reconnect_due(uv_timer_t *timer)
{
    device_connect(timer->data);
}

static void reconnect_arm(struct wp_device *device)
{
    uv_timer_start(&device->reconnect, reconnect_due, wp_retry_delay_ms(&device->retry, device_now_ms()), 0);
}

/* When the connection has something to do, or the stream has to have come up. */
static uint64_t due_ms(const struct wp_device *device)
{
    uint64_t due = wp_connection_due_ms(device->connection);
    uint64_t stuck = wp_connection_is_up(device->connection) ? UINT64_MAX : device->up_by_ms;
    return due < stuck ? due : stuck;
}

static void tick_due(uv_timer_t *timer);

static void tick_arm(struct wp_device *device)
{
    if (!device->stream || device->stopping) {
        return;
    }
    uint64_t now = device_now_ms(), due = due_ms(device);
    uint64_t delay = due > now + TICK_MAX_MS   ? TICK_MAX_MS
                     : due > now + TICK_MIN_MS ? due - now
                                               : TICK_MIN_MS;
    if (device->tick_ms == 0 || now + delay < device->tick_ms) {
        device->tick_ms = now + delay;
        uv_update_time(device->loop);
        uv_timer_start(&device->tick, tick_due, delay, 0);
    }
}

/* True when the owner is to be told. */
static bool refusal_take(struct wp_device *device, const struct wp_connection_event *event)
{
    enum wp_retry_verdict verdict = wp_retry_refused(&device->retry, event, device_now_ms());
    device->stopping |= verdict == WP_RETRY_NEVER;
    device->silent = verdict == WP_RETRY_SILENT;
    const char *why =
        event->error == WP_E_DENIED ? wp_mqtt_reason_text(event->code) : wp_error_text(event->error);
    snprintf(device->why, sizeof device->why, "%s", why);
    return !device->silent;
}

static void events_drain(struct wp_device *device)
{
    struct wp_connection_event event;
    while (wp_connection_event(device->connection, &event)) {
        bool tell = true;
        if (event.kind == WP_CONNECTION_UP) {
            device->urged = false;
            wp_retry_up(&device->retry, &event, device_now_ms());
        } else if (event.kind == WP_CONNECTION_REFUSED) {
            tell = refusal_take(device, &event);
        } else if (event.kind == WP_CONNECTION_DOWN) {
            wp_retry_down(&device->retry, &event);
            snprintf(device->why, sizeof device->why, "%.*s",
                (int)(event.text.size < WHY_SIZE ? event.text.size : WHY_SIZE),
                (const char *)event.text.data);
        }
        if (tell) {
            device->callbacks.event(device->callbacks.context, &event);
        }
        if ((event.kind == WP_CONNECTION_REFUSED || event.kind == WP_CONNECTION_DOWN) && device->stream) {
            wp_stream_drop(device->stream, "closed");
        }
    }
    wp_device_flush(device);
}

/* The password of this attempt goes to the connection; nothing of it stays here. */
static int password_renew(struct wp_device *device)
{
    if (!device->callbacks.password) {
        return WP_OK;
    }
    struct wp_buffer password = WP_BUFFER_INIT;
    uint64_t time_ms = wp_retry_token_ms(&device->retry, device_now_ms());
    int error = device->callbacks.password(device->callbacks.context, time_ms, &password);
    if (!error && !password.data) {
        error = WP_E_INVALID;
    }
    if (!error) {
        error = wp_connection_set_secret(device->connection, (const char *)password.data);
    }
    if (password.data) {
        explicit_bzero(password.data, password.capacity);
    }
    wp_buffer_free(&password);
    return error;
}

static void stream_ready(void *context)
{
    struct wp_device *device = context;
    int error = password_renew(device);
    if (!error) {
        error = wp_connection_open(device->connection, device_now_ms());
    }
    if (error) {
        wp_stream_drop(device->stream, wp_error_text(error));
        return;
    }
    wp_device_flush(device);
}

static void stream_data(void *context, struct wp_slice bytes)
{
    struct wp_device *device = context;
    if (wp_connection_receive(device->connection, bytes, device_now_ms()) != WP_OK) {
        wp_stream_close(device->stream);
        return;
    }
    events_drain(device);
}

/* False: that was the last one of this attempt. */
static bool way_next(struct wp_device *device)
{
    if (!device->ways[device->way].next) {
        device->way = (device->way + 1) % device->profile.gateway_count;
        device->tried++;
    }
    return device->tried < device->profile.gateway_count;
}

/* Where nobody takes the connection the next address follows at once, and nobody needs to know. */
static void stream_closed(void *context, const char *why)
{
    struct wp_device *device = context;
    bool reached = wp_stream_reached(device->stream);
    bool goes_on = way_next(device) && !reached && !device->stopping;
    device->stream = NULL;
    device->tick_ms = 0;
    uv_timer_stop(&device->tick);
    wp_connection_lost(device->connection);
    if (goes_on) {
        uv_timer_start(&device->reconnect, reconnect_due, 0, 0);
        return;
    }
    if (!device->stopping && !device->silent) {
        device->callbacks.offline(device->callbacks.context, device->why[0] ? device->why : why);
    }
    device->silent = false;
    device->why[0] = '\0';
    if (device->stopping) {
        device_finish(device);
        return;
    }
    device->tried = 0;
    if (!reached) {
        wp_retry_missed(&device->retry);
    }
    reconnect_arm(device);
    if (device->urged) {
        device->urged = false;
        wp_device_urge(device);
    }
}

static void device_connect(struct wp_device *device)
{
    struct wp_stream_callbacks callbacks = {device, stream_ready, stream_data, stream_closed};
    device->connect_ms = device_now_ms();
    device->up_by_ms = UINT64_MAX;
    if (wp_stream_connect(device->loop, &device->ways[device->way], wp_retry_patience_ms(&device->retry),
            device->tls, &callbacks, &device->stream) != WP_OK) {
        device->callbacks.offline(device->callbacks.context, wp_error_text(WP_E_NOMEM));
        reconnect_arm(device);
        return;
    }
    tick_arm(device);
}

static void tick_due(uv_timer_t *timer)
{
    struct wp_device *device = timer->data;
    uint64_t now_ms = device_now_ms();
    device->tick_ms = 0;
    wp_connection_tick(device->connection, now_ms);
    events_drain(device);
    if (device->stream && !device->stopping && !wp_connection_is_up(device->connection) &&
        now_ms >= device->up_by_ms) {
        wp_stream_drop(device->stream, "the server is not responding");
    }
}

static int tls_create(
    const struct wp_profile *profile, struct wp_tls_client **ret_tls, char *ret_text, size_t text_size)
{
    return profile->tls_pinned ? wp_tls_client_create_pinned(profile->tls_pin, ret_tls, ret_text, text_size)
                               : wp_tls_client_create(profile->ca_path[0] ? profile->ca_path : NULL, ret_tls,
                                     ret_text, text_size);
}

int wp_device_start(uv_loop_t *loop, const struct wp_profile *profile,
    const struct wp_device_callbacks *callbacks, struct wp_device **ret_device, char *ret_text,
    size_t text_size)
{
    struct wp_device *device = calloc(1, sizeof *device);
    if (!device) {
        return WP_E_NOMEM;
    }
    device->loop = loop;
    device->profile = *profile;
    device->callbacks = *callbacks;
    wp_retry_init(&device->retry, wp_clock_mono_us() ^ (uint64_t)(uintptr_t)device, wp_clock_wall_ms(),
        device_now_ms(), profile->token_ms);
    struct wp_connection_config config = {.username = profile->username,
        .secret = profile->secret,
        .keep_alive_s = profile->keep_alive_s ? profile->keep_alive_s : KEEP_ALIVE_S};
    int error = wp_connection_create(&config, &device->connection);
    if (!error && profile->tls) {
        error = tls_create(profile, &device->tls, ret_text, text_size);
    }
    if (error) {
        wp_connection_destroy(&device->connection);
        free(device);
        return error;
    }
    uv_timer_init(loop, &device->reconnect);
    uv_timer_init(loop, &device->tick);
    device->reconnect.data = device;
    device->tick.data = device;
    device->handles = 2;
    for (unsigned i = 0; i < profile->gateway_count; i++) {
        device->ways[i].host = device->profile.gateways[i].host;
        device->ways[i].port = device->profile.gateways[i].port;
        device->ways[i].lookup_ms = profile->gateway_count > 1 ? LOOKUP_MS : 0;
    }
    device->way = (unsigned)wp_prng_below(&device->retry.prng, profile->gateway_count);
    device_connect(device);
    *ret_device = device;
    return WP_OK;
}

struct wp_connection *wp_device_connection(struct wp_device *device)
{
    return device->connection;
}

void wp_device_flush(struct wp_device *device)
{
    struct wp_buffer *output = wp_connection_output(device->connection);
    if (device->stream && output->size > 0) {
        wp_stream_write(device->stream, output);
    }
    tick_arm(device);
}

uint64_t wp_device_cluster_ms(const struct wp_device *device)
{
    return wp_retry_cluster_ms(&device->retry, device_now_ms());
}

void wp_device_hurry(struct wp_device *device)
{
    uint64_t now_ms = device_now_ms();
    if (device->stopping) {
        return;
    }
    device->ways[device->way].next = NULL; /* its name may mean something else here */
    bool up = device->stream && wp_connection_is_up(device->connection);
    if (up && !wp_stream_stranded(device->stream)) {
        wp_connection_probe(device->connection, now_ms);
        wp_device_flush(device);
        return;
    }
    wp_retry_hurry(&device->retry);
    if (device->stream && !up && now_ms - device->connect_ms < FRESH_MS) {
        device->up_by_ms = device->connect_ms + WP_CONNECTION_PROBE_MS;
        tick_arm(device);
    } else if (device->stream) {
        wp_stream_drop(device->stream, "the network changed");
    } else {
        reconnect_arm(device);
    }
}

void wp_device_urge(struct wp_device *device)
{
    uint64_t now_ms = device_now_ms(), next_ms = device->connect_ms + FRESH_MS;
    if (device->stopping) {
        return;
    }
    if (device->stream && wp_connection_is_up(device->connection)) {
        wp_connection_probe(device->connection, now_ms);
        wp_device_flush(device);
    } else if (device->stream) {
        device->urged = true;
    } else {
        uint64_t delay_ms = next_ms > now_ms ? next_ms - now_ms : 0;
        if (uv_timer_get_due_in(&device->reconnect) > delay_ms) {
            uv_timer_start(&device->reconnect, reconnect_due, delay_ms, 0);
        }
    }
}

static void stop_due(uv_timer_t *timer)
{
    struct wp_device *device = timer->data;
    wp_stream_drop(device->stream, "closed");
}

void wp_device_stop(struct wp_device *device)
{
    if (device->stopping) {
        return;
    }
    device->stopping = true;
    uv_timer_stop(&device->reconnect);
    if (!device->stream) {
        device_finish(device);
        return;
    }
    wp_connection_close(device->connection);
    wp_device_flush(device);
    wp_stream_close(device->stream);
    uv_timer_start(&device->reconnect, stop_due, STOP_MS, 0);
}
