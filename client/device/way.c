/* The connection for messages. A device that is barred forgets its keys at once, and notices when it may go
 * on.
 *
 * Invariants:
 *   1. There is such a connection only while the store is open, or to ask whether a refusal still holds
 *      or a shift device's session has ended.
 *   2. After one has ended, `again_ms` is set, or the store is closed, or a PIN or an enrolment is running
 * and connects at its end. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "client/device/service_internal.h"
#include "proto/mqtt/mqtt.h"

#define AGAIN_MIN_MS 1000u
#define AGAIN_MAX_MS 60000u
#define UNKNOWN_MAX_MS 10000u /* A restore may be under way. */
#define REFUSED_MIN_MS 30000u /* locked, wiped or removed */
#define REFUSED_MAX_MS 240000u
#define LIST_EVERY_MS 270000u     /* With the idle tick, this is within 5 minutes. */
#define CONFIRM_MS 100u           /* until the administrator is told that the store is closed */

/* The connection that the core may use, or NULL. */
static struct wp_connection *core_connection(const struct wp_service *service)
{
    return service->dialer && service->use != WP_DIAL_SHARE ? wp_dialer_connection(service->dialer) : NULL;
}

static int port_publish(void *context, const struct wp_connection_publish *publish)
{
    struct wp_connection *connection = core_connection(context);
    return connection ? wp_connection_publish(connection, publish) : WP_E_UNAVAILABLE;
}

static int port_ask(void *context, const char *method, uint64_t number, struct wp_slice question)
{
    struct wp_connection *connection = core_connection(context);
    return connection ? wp_connection_ask(connection, method, number, question) : WP_E_UNAVAILABLE;
}

static int port_acknowledge(void *context, uint16_t packet_id)
{
    struct wp_connection *connection = core_connection(context);
    return connection ? wp_connection_acknowledge(connection, packet_id) : WP_E_UNAVAILABLE;
}

static void port_withdraw(void *context, const void *user)
{
    struct wp_connection *connection = core_connection(context);
    if (connection && !wp_connection_is_up(connection)) {
        wp_connection_withdraw(connection, user);
    }
}

/* A device that lacks a required PIN still announces messages, so that alerts ring, but not their text. */
static void port_tell(void *context, uint64_t program, json_t *line)
{
    struct wp_service *service = context;
    if (program == 0 && wp_service_pin_missing(service)) {
        json_object_set_new(json_object_get(line, "message"), "text", json_string(""));
    }
    service->host.tell(service->host.context, program, line);
}

struct wp_port wp_service_port(struct wp_service *service)
{
    return (struct wp_port){service, port_publish, port_ask, port_acknowledge, port_tell, port_withdraw};
}

static void online_set(struct wp_service *service, bool online, const char *why)
{
    struct wp_clocks clocks = service->host.clocks(service->host.context);
    wp_lease_tick(&service->lease, clocks.boot_ms, clocks.awake_ms, service->online);
    if (service->online != online) {
        service->since_ms = wp_service_now_ms(service);
        wp_log(WP_LOG_INFO, online ? "online" : "offline", "%s", "");
    }
    service->online = online;
    snprintf(service->why, sizeof service->why, "%s", online ? "" : why);
}

/* A browser has its own addresses and CAs, and a link without TLS is for a playground. */
static bool trust_kept(const struct wp_service *service)
{
    return service->host.transport.anchor && service->identity->link.tls;
}

/* Learns from the stream, which is ready, and gives the dialer the present addresses. */
static void trust_update(struct wp_service *service)
{
    const struct wp_transport *transport = &service->host.transport;
    struct wp_profile_gateway gateway;
    struct wp_profile profile = {0};
    const struct wp_anchor *anchor = transport->anchor(transport->context, &gateway);
    if (anchor && wp_trust_reached(&service->trust, &gateway, anchor)) {
        wp_log(
            WP_LOG_INFO, "gateways_proven", "serial=%llu", (unsigned long long)service->trust.proven.serial);
    }
    wp_trust_profile(&service->trust, &profile);
    wp_dialer_gateways_set(service->dialer, &profile);
}

static void list_ask(struct wp_service *service)
{
    uint8_t question[16];
    Wp__GatewaysAsk ask = WP__GATEWAYS_ASK__INIT;
    ask.serial = service->trust.offered.serial;
    if (port_ask(service, "gateways", 0, wp_slice(question, wp__gateways_ask__pack(&ask, question))) ==
        WP_OK) {
        service->list_ask_ms = wp_service_boot_ms(service) + LIST_EVERY_MS;
    }
}

/* A gateway without a new list answers with nothing. */
static void list_take(struct wp_service *service, const struct wp_connection_event *event)
{
    if (event->error || event->answer.payload.size == 0 || !trust_kept(service)) {
        return;
    }
    int error = wp_trust_offer(&service->trust, event->answer.payload);
    wp_log(error ? WP_LOG_WARN : WP_LOG_INFO, "gateway_list", "result=%s serial=%llu", wp_error_slug(error),
        (unsigned long long)service->trust.offered.serial);
    trust_update(service);
}

/* The cluster takes this device: after a refusal the store is opened again, when that needs no PIN. */
static void way_up(struct wp_service *service, const struct wp_connection_event *event)
{
    struct wp_connection *connection = wp_dialer_connection(service->dialer);
    if (service->is_signed_out) { /* This connection began before. */
        wp_service_disconnect(service, "signed out");
        return;
    }
    wp_timekeeper_sync(&service->timekeeper, wp_dialer_cluster_ms(service->dialer));
    if (service->refused) {
        wp_refusal_write(&service->host.files, WP_OK);
    }
    service->refused = 0;
    service->obstacle = WP_OK;
    service->doubts = false;
    service->backoff_ms = 0;
    int error = WP_OK;
    if (!service->core && !service->identity->unlock.pin) {
        error = wp_service_open(service);
        wp_log(WP_LOG_INFO, "reopened", "result=%s", wp_error_slug(error));
    }
    if (!service->core) {
        wp_service_disconnect(service, error ? wp_store_error_text(error) : "enter your PIN to reconnect");
        return;
    }
    if (event->epoch != service->core->epoch && wp_connection_open_publishes(connection) > 0) {
        /* This connection is about to repeat them, ahead of earlier messages that the cluster has lost. */
        wp_connection_lost(connection);
        wp_service_disconnect(service, "the server was restored; connecting again");
        return;
    }
    online_set(service, true, "");
    service->list_ask_ms = 0;
    wp_deposit_begin(&service->deposit);
    wp_lease_heard(&service->lease, wp_service_boot_ms(service));
    wp_core_event(service->core, event, wp_service_now_ms(service));
    /* Notices come first, or a waiting STAT would count as acknowledged by its delivery. */
    wp_connection_subscribe_notices(connection);
    wp_connection_subscribe(connection);
    wp_connection_subscribe_receipts(connection);
}

void wp_service_bar(struct wp_service *service, int error)
{
    wp_log(WP_LOG_WARN, "refused", "reason=%s", wp_error_slug(error));
    if (service->refused != error && !service->identity->unlock.pin && service->identity->until_ms == 0) {
        wp_refusal_write(&service->host.files, error); /* nothing else keeps the next start from opening */
    }
    service->refused = error;
    service->obstacle = WP_OK;
    wp_share_forget(service);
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

static void way_refused(struct wp_service *service, const struct wp_connection_event *event)
{
    int error = event->error;
    if (error == WP_E_REMOVED && service->core && event->epoch < service->core->epoch) {
        error = WP_E_UNKNOWN_DEVICE; /* That cluster may predate this device. */
    }
    if (wp_refusal_hinders(error)) {
        service->obstacle = error;
        service->cause = wp_refusal_text(error);
    }
    snprintf(service->why, sizeof service->why, "%s",
        error == WP_E_DENIED && event->text.size == 0 ? "the server rejected this device"
                                                      : wp_refusal_text(error));
    if (wp_refusal_bars(error)) {
        wp_service_bar(service, error);
    }
    service->doubts = error == WP_E_AUTH || error == WP_E_REMOVED || service->obstacle == WP_E_UNKNOWN_DEVICE;
}

/* A cluster of an earlier release admits any client, so the client has to refuse it. */
static void cluster_level_check(struct wp_service *service)
{
    if (service->core && service->core->is_cluster_too_old) {
        service->core->is_cluster_too_old = false;
        service->obstacle = WP_E_FEATURE_LEVEL;
        service->backoff_ms = AGAIN_MAX_MS;
        service->cause = "the hospital's servers are too old for this version of Wardpost; tell your administrator";
        wp_service_disconnect(service, service->cause);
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
        way_refused(service, event);
    } else if (event->kind == WP_CONNECTION_ANSWER &&
               wp_slice_equal(event->answer.method, wp_slice("gateways", strlen("gateways")))) {
        list_take(service, event);
    } else if (event->kind == WP_CONNECTION_ANSWER &&
               wp_slice_equal(event->answer.method, wp_text_slice("share"))) {
        wp_deposit_answered(&service->deposit, event->error);
    } else if (service->core) {
        wp_core_event(service->core, event, wp_service_now_ms(service));
        cluster_level_check(service);
    }
}

static void way_offline(void *context, const char *why)
{
    struct wp_service *service = context;
    why = strcmp(why, "connection refused") == 0 ? "service unavailable" : why;
    online_set(service, false, service->cause ? service->cause : why);
    service->cause = NULL;
    if (service->core) {
        wp_core_down(service->core, false);
    }
}

static void way_ended(struct wp_service *service)
{
    char why[sizeof service->why];
    unsigned least = service->refused ? REFUSED_MIN_MS : AGAIN_MIN_MS;
    unsigned most = service->refused ? REFUSED_MAX_MS : service->obstacle ? UNKNOWN_MAX_MS : AGAIN_MAX_MS;
    snprintf(why, sizeof why, "%s", service->why);
    online_set(service, false, why);
    service->ended_ms = wp_service_boot_ms(service);
    if (service->core) {
        wp_core_down(service->core, true);
    }
    if (service->stopping || (!service->core && !service->refused)) {
        return;
    }
    bool confirms = service->refused != WP_E_REMOVED || service->is_signed_out;
    if (service->refused && confirms && service->heard != service->refused) {
        service->again_ms = service->ended_ms + CONFIRM_MS;
        return;
    }
    unsigned doubled_ms = service->backoff_ms * 2 > most ? most : service->backoff_ms * 2;
    service->backoff_ms = service->backoff_ms < least ? least : doubled_ms;
    service->again_ms = service->ended_ms + service->backoff_ms;
}

static int way_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    struct wp_service *service = context;
    if (service->is_signed_out) {
        service->heard = WP_E_REMOVED;
        return wp_identity_password(service->identity, false, WP_E_REMOVED, time_ms, out);
    }
    /* A token that has heard WP_E_REMOVED would sign a shift device out. */
    service->doubts = service->doubts || (service->refused == WP_E_REMOVED && service->identity->until_ms != 0);
    service->heard = service->refused;
    wp_token_time_write(&service->host.files, time_ms);
    return wp_identity_password(service->identity, service->doubts, service->heard, time_ms, out);
}

static uint64_t dialer_boot_ms(void *context)
{
    return wp_service_boot_ms(context);
}

int wp_service_dial(struct wp_service *service, enum wp_dialer_use use, struct wp_dialer_config callbacks)
{
    struct wp_profile profile;
    wp_identity_profile(service->identity, &profile);
    if (trust_kept(service)) {
        if (use == WP_DIAL_ENROL) {
            service->host.files.remove(service->host.files.context, WP_FILE_GATEWAYS);
        }
        wp_trust_load(&service->trust, &service->host.files, &service->identity->link);
        wp_trust_profile(&service->trust, &profile);
    }
    profile.token_ms = wp_token_time_read(&service->host.files);
    if (service->options.gateway_count > 0) {
        profile.gateway_count = service->options.gateway_count;
    }
    callbacks.transport = service->host.transport;
    callbacks.wall_ms = service->host.clocks(service->host.context).wall_ms;
    randombytes_buf(&callbacks.seed, sizeof callbacks.seed);
    callbacks.receipt_batches = true;
    callbacks.context = service;
    callbacks.boot_ms = dialer_boot_ms;
    service->use = use;
    return wp_dialer_create(&profile, &callbacks, &service->dialer);
}

void wp_service_connect(struct wp_service *service)
{
    if (service->dialer || service->stopping || service->pins || service->enrolment ||
        (!service->core && !service->refused && !(service->doubts && service->identity->until_ms != 0))) {
        return;
    }
    service->again_ms = WP_NEVER;
    int error = wp_service_dial(service, WP_DIAL_MESSAGES,
        (struct wp_dialer_config){.event = way_event, .offline = way_offline, .password = way_password});
    if (error) {
        online_set(service, false, wp_error_text(error));
        service->again_ms = wp_service_boot_ms(service) + AGAIN_MAX_MS;
    }
}

void wp_service_retry(struct wp_service *service)
{
    if (service->refused && wp_service_boot_ms(service) >= service->ended_ms + AGAIN_MIN_MS) {
        wp_service_connect(service);
    }
}

void wp_service_disconnect(struct wp_service *service, const char *why)
{
    online_set(service, false, why);
    if (service->dialer || !service->core) { /* Otherwise nothing would schedule the next attempt. */
        service->again_ms = WP_NEVER;
    }
    if (service->dialer && service->use == WP_DIAL_MESSAGES) {
        wp_dialer_stop(service->dialer); /* way_ended follows. */
    }
}

void wp_way_turn(struct wp_service *service)
{
    if (service->dialer) {
        wp_dialer_tick(service->dialer);
    }
    if (service->dialer && wp_dialer_ended(service->dialer)) {
        wp_dialer_destroy(&service->dialer);
        if (service->use == WP_DIAL_MESSAGES) {
            way_ended(service);
        } else {
            wp_service_connect(service);
        }
    }
    if (service->online && trust_kept(service) && wp_service_boot_ms(service) >= service->list_ask_ms) {
        list_ask(service);
    }
    if (wp_service_boot_ms(service) >= service->again_ms) {
        service->again_ms = WP_NEVER;
        wp_service_connect(service);
    }
}

void wp_service_hurry(struct wp_service *service)
{
    if (service->dialer) {
        wp_dialer_hurry(service->dialer);
    }
}

void wp_service_stream_ready(struct wp_service *service)
{
    if (service->dialer && trust_kept(service)) {
        trust_update(service);
    }
    if (service->dialer) {
        wp_dialer_stream_ready(service->dialer);
    }
}

void wp_service_stream_data(struct wp_service *service, struct wp_slice bytes)
{
    if (service->dialer) {
        wp_dialer_stream_data(service->dialer, bytes);
    }
}

void wp_service_stream_end(struct wp_service *service, const struct wp_stream_end *end)
{
    if (service->dialer) {
        wp_dialer_stream_end(service->dialer, end);
    }
}
