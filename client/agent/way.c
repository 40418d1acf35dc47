/* Why: a device that is locked is to forget its keys at once, and to notice when it may go on.
 *
 * Invariants:
 *   1. There is a connection only while the store is open, or to ask whether a refusal still holds.
 *   2. When a connection ended for good or by our wish, `again` is armed, the store is closed or a PIN is at
 * work, which connects at its end. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "client/agent/service.h"
#include "proto/mqtt/mqtt.h"

#define AGAIN_MIN_MS 1000u
#define AGAIN_MAX_MS 60000u
#define REFUSED_MIN_MS 30000u /* locked, wiped or removed */
#define REFUSED_MAX_MS 240000u
#define CONFIRM_MS 100u /* until the administrator is told that the store is closed */

uint64_t wp_service_now_ms(const struct wp_service *service)
{
    return wp_timekeeper_now_ms(&service->timekeeper);
}

static int port_publish(void *context, const struct wp_connection_publish *publish)
{
    struct wp_service *service = context;
    return service->device ? wp_connection_publish(wp_device_connection(service->device), publish)
                           : WP_E_UNAVAILABLE;
}

static int port_ask(void *context, const char *method, uint64_t number, struct wp_slice question)
{
    struct wp_service *service = context;
    return service->device
               ? wp_connection_ask(wp_device_connection(service->device), method, number, question)
               : WP_E_UNAVAILABLE;
}

static int port_acknowledge(void *context, uint16_t packet_id)
{
    struct wp_service *service = context;
    return service->device ? wp_connection_acknowledge(wp_device_connection(service->device), packet_id)
                           : WP_E_UNAVAILABLE;
}

static void port_tell(void *context, uint64_t program, json_t *line)
{
    struct wp_service *service = context;
    wp_server_tell(service->server, program, line);
    if (program == 0) {
        wp_alert_event(&service->alert, line);
    }
}

struct wp_port wp_service_port(struct wp_service *service)
{
    return (struct wp_port){service, port_publish, port_ask, port_acknowledge, port_tell};
}

static void online_set(struct wp_service *service, bool online, const char *why)
{
    wp_lease_tick(&service->lease, wp_clock_boot_ms(), wp_clock_mono_us() / 1000, service->online);
    if (service->online != online) {
        service->since_ms = wp_service_now_ms(service);
        wp_log(WP_LOG_INFO, online ? "online" : "offline", "%s", "");
    }
    service->online = online;
    snprintf(service->why, sizeof service->why, "%s", online ? "" : why);
}

/* The cluster takes this device: after a refusal the store is opened again, when that needs no PIN. */
static void way_up(struct wp_service *service, const struct wp_connection_event *event)
{
    struct wp_connection *connection = wp_device_connection(service->device);
    wp_timekeeper_sync(&service->timekeeper, wp_device_cluster_ms(service->device));
    if (service->refused) {
        wp_homedir_refused_write(&service->home, WP_OK);
    }
    service->refused = 0;
    service->doubts = false;
    service->again_ms = 0;
    int error = WP_OK;
    if (!service->core && !service->identity->unlock.pin) {
        error = wp_service_open(service, NULL);
        wp_log(WP_LOG_INFO, "reopened", "result=%s", wp_error_slug(error));
    }
    if (!service->core) {
        wp_service_disconnect(service, error ? wp_store_error_text(error) : "enter your PIN to reconnect");
        return;
    }
    online_set(service, true, "");
    wp_lease_heard(&service->lease, wp_clock_boot_ms());
    wp_core_event(service->core, event, wp_service_now_ms(service));
    wp_connection_subscribe(connection);
    wp_connection_subscribe_receipts(connection);
}

void wp_service_bar(struct wp_service *service, int error)
{
    wp_log(WP_LOG_WARN, "refused", "reason=%s", wp_error_slug(error));
    if (service->refused != error && !service->identity->unlock.pin) {
        wp_homedir_refused_write(&service->home, error); /* nothing else keeps the next start from opening */
    }
    service->refused = error;
    wp_service_share_forget(service);
    wp_service_close(service);
}

/* The gateway's reasons are written for programmers. Returns one for the user, or NULL to keep the original.
 */
static const char *cause_of(const struct wp_connection_event *event)
{
    if (event->kind != WP_CONNECTION_DOWN && event->kind != WP_CONNECTION_REFUSED) {
        return NULL;
    }
    switch (event->code) {
    case WP_MQTT_RC_TAKEN_OVER:
        return "another program is connected as this device; its data may have been copied";
    case WP_MQTT_RC_SERVER_UNAVAILABLE:
    case WP_MQTT_RC_SERVER_BUSY:
    case WP_MQTT_RC_SERVER_SHUTTING_DOWN:
        return "service unavailable";
    default:
        return NULL;
    }
}

static void way_event(void *context, const struct wp_connection_event *event)
{
    struct wp_service *service = context;
    int error = event->error;
    service->cause = cause_of(event);
    if (event->kind == WP_CONNECTION_UP) {
        way_up(service, event);
    } else if (event->kind == WP_CONNECTION_DOWN && error == WP_E_NOT_FOUND) {
        service->doubts = true;
        wp_service_bar(service, WP_E_REMOVED);
    } else if (event->kind == WP_CONNECTION_REFUSED) {
        snprintf(service->why, sizeof service->why, "%s",
            error == WP_E_DENIED && event->text.size == 0 ? "the server rejected this device"
                                                          : wp_error_text(error));
        service->doubts = error == WP_E_AUTH || error == WP_E_REMOVED;
        if (wp_refusal_bars(error)) {
            wp_service_bar(service, error);
        }
    } else if (service->core) {
        wp_core_event(service->core, event, wp_service_now_ms(service));
    }
}

static void way_offline(void *context, const char *why)
{
    struct wp_service *service = context;
    why = strcmp(why, uv_strerror(UV_ECONNREFUSED)) == 0 ? "service unavailable" : why;
    online_set(service, false, service->cause ? service->cause : why);
    service->cause = NULL;
    if (service->core) {
        wp_core_down(service->core, false);
    }
}

static void again_due(uv_timer_t *timer)
{
    wp_service_connect(timer->data);
}

static void way_ended(void *context)
{
    struct wp_service *service = context;
    char why[sizeof service->why];
    unsigned least = service->refused ? REFUSED_MIN_MS : AGAIN_MIN_MS;
    unsigned most = service->refused ? REFUSED_MAX_MS : AGAIN_MAX_MS;
    snprintf(why, sizeof why, "%s", service->why);
    online_set(service, false, why);
    service->device = NULL;
    service->ended_ms = wp_clock_boot_ms();
    if (service->core) {
        wp_core_down(service->core, true);
    }
    if (service->stopping || (!service->core && !service->refused)) {
        return;
    }
    if (service->refused && service->refused != WP_E_REMOVED && service->heard != service->refused) {
        uv_timer_start(&service->again, again_due, CONFIRM_MS, 0);
        return;
    }
    service->again_ms = service->again_ms < least      ? least
                        : service->again_ms * 2 > most ? most
                                                       : service->again_ms * 2;
    uv_timer_start(&service->again, again_due, service->again_ms, 0);
}

static int way_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    struct wp_service *service = context;
    service->heard = service->refused;
    return wp_identity_password(
        &service->home, service->identity, service->doubts, service->heard, time_ms, out);
}

void wp_service_connect(struct wp_service *service)
{
    if (service->device || service->stopping || service->pins || (!service->core && !service->refused)) {
        return;
    }
    struct wp_profile profile;
    char text[256] = "";
    struct wp_device_callbacks callbacks = {service, way_event, way_offline, way_ended, way_password};
    uv_timer_stop(&service->again);
    wp_identity_profile(service->identity, &profile);
    profile.token_ms = wp_homedir_clock_read(&service->home);
    int error = wp_device_start(&service->loop, &profile, &callbacks, &service->device, text, sizeof text);
    if (error) {
        service->device = NULL;
        online_set(service, false, text[0] ? text : wp_error_text(error));
        uv_timer_start(&service->again, again_due, AGAIN_MAX_MS, 0);
    }
}

void wp_service_retry(struct wp_service *service)
{
    if (service->refused && wp_clock_boot_ms() >= service->ended_ms + AGAIN_MIN_MS) {
        wp_service_connect(service);
    }
}

void wp_service_hurry(void *context)
{
    struct wp_service *service = context;
    if (service->device) {
        wp_device_hurry(service->device);
    }
}

void wp_service_disconnect(struct wp_service *service, const char *why)
{
    online_set(service, false, why);
    uv_timer_stop(&service->again);
    if (service->device) {
        wp_device_stop(service->device); /* way_ended follows */
    }
}
