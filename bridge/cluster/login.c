/* A bridge reads no messages. It rejects those that people send to a sender's account, so that they learn
 * of it at once instead of seeing "sent" until the message expires. */
#include "bridge/cluster/login.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "bridge/core/report.h"
#include "bridge/core/senders.h"
#include "proto/health.h"
#include "proto/origin.h"
#include "proto/x509/chain.h"

#define RETRY_MS 3000u
#define TEXT_SIZE 1024u
#define HEALTH_NUMBER UINT64_MAX /* The login's owner counts its own questions up from 1. */

struct identity {
    char name[2 * WP_NAME_SIZE_MAX + 2]; /* USER@DEVICE */
    char certificate[PATH_MAX], key[PATH_MAX];
    bool certified;
};

static struct identity identity_of(const struct wp_bridge_login *login)
{
    const struct wp_bridge_config *config = login->config;
    struct identity identity;
    snprintf(identity.name, sizeof identity.name, "%s@%s%s", login->user, config->node,
        login->stat ? WP_BRIDGE_STAT_SUFFIX : "");
    snprintf(
        identity.certificate, sizeof identity.certificate, "%s/%s.pem", config->credentials, identity.name);
    snprintf(identity.key, sizeof identity.key, "%s/%s.key", config->credentials, identity.name);
    identity.certified = config->gateways.tls && access(identity.certificate, F_OK) == 0;
    return identity;
}

[[nodiscard]] static int profile_make(const struct wp_bridge_config *config, const struct identity *identity,
    struct wp_profile *profile, char *ret_text, size_t text_size)
{
    *profile = (struct wp_profile){.tls = config->gateways.tls};
    snprintf(profile->username, sizeof profile->username, "%s", identity->name);
    profile->username[strcspn(profile->username, "@")] = '/';
    snprintf(profile->ca_path, sizeof profile->ca_path, "%s", config->gateways.ca);
    const char *list = config->gateways.addresses;
    for (struct wp_slice entry; (entry = wp_origin_list_next(&list)).size > 0;) {
        char address[300];
        snprintf(address, sizeof address, "%.*s", (int)entry.size, (const char *)entry.data);
        wp_profile_gateway_add(profile, address); /* The configuration has checked it. */
    }
    if (identity->certified) {
        return WP_OK;
    }
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.secret", config->credentials, identity->name);
    return wp_profile_secret_load(path, profile, ret_text, text_size);
}

int wp_bridge_login_check(const struct wp_bridge_login *login, char *ret_text, size_t text_size)
{
    struct identity identity = identity_of(login);
    struct wp_profile profile;
    struct wp_tls_client *tls = NULL;
    int error = profile_make(login->config, &identity, &profile, ret_text, text_size);
    if (!error && profile.tls) {
        error = wp_tls_client_create(profile.ca_path[0] ? profile.ca_path : NULL, &tls, ret_text, text_size);
    }
    if (!error && identity.certified) {
        error = wp_tls_client_identify(tls, identity.certificate, identity.key, ret_text, text_size);
    }
    wp_tls_client_destroy(&tls);
    explicit_bzero(profile.secret, sizeof profile.secret);
    return error;
}

static void login_log(
    const struct wp_bridge_login *login, enum wp_log_level level, const char *event, const char *reason)
{
    char quoted[TEXT_SIZE];
    wp_log(level, event, "device=%s/%s%s%s%s", login->user, login->config->node,
        login->stat ? WP_BRIDGE_STAT_SUFFIX : "", reason ? " reason=" : "",
        reason ? wp_log_quote(reason, quoted, sizeof quoted) : "");
}

/* Only the first failure after a working connection is logged. */
static void on_offline(void *context, const char *why)
{
    struct wp_bridge_login *login = context;
    if (!login->complained) {
        login->complained = true;
        login_log(login, WP_LOG_ERROR, "gateway_down", why);
    }
    if (login->up) {
        login->up = false;
        login->down(login->context);
    }
}

/* Every login but STAT's reports, because any of them may be the only one that works. */
static void on_health_due(uv_timer_t *timer)
{
    struct wp_bridge_login *login = timer->data;
    const Wp__Health health = wp_health_own();
    if (!login->up || login->stat || login->is_health_pending) {
        return;
    }
    uint8_t packed[96];
    WP_ASSERT(wp__health__get_packed_size(&health) <= sizeof packed);
    login->is_health_pending =
        wp_connection_ask(wp_device_connection(login->device), WP_HEALTH_METHOD, HEALTH_NUMBER,
            wp_slice(packed, wp__health__pack(&health, packed))) == WP_OK;
    wp_device_flush(login->device);
}

static void on_event(void *context, const struct wp_connection_event *event)
{
    struct wp_bridge_login *login = context;
    struct wp_connection *connection = wp_device_connection(login->device);
    char why[256];
    switch (event->kind) {
    case WP_CONNECTION_UP:
        login->up = true;
        login->complained = false;
        login->is_health_pending = false;
        uv_timer_start(&login->timer, on_health_due, 0, WP_HEALTH_REPEAT_MS);
        login_log(login, WP_LOG_INFO, "gateway_up", NULL);
        wp_bridge_report_epoch(event->epoch);
        if (!login->stat && !event->session_present) {
            wp_connection_subscribe(connection);
        }
        login->event(login->context, event);
        break;
    case WP_CONNECTION_REFUSED:
    case WP_CONNECTION_DOWN:
        snprintf(why, sizeof why, "%.*s", (int)event->text.size,
            event->text.size ? (const char *)event->text.data : "");
        login->complained = login->complained && event->error != WP_E_AUTH;
        on_offline(login, why[0] ? why : wp_error_text(event->error));
        break;
    case WP_CONNECTION_MESSAGE:
        wp_connection_reject(connection, event->message.packet_id);
        break;
    case WP_CONNECTION_RECEIPT:
        wp_connection_acknowledge(connection, event->receipt.packet_id);
        break;
    case WP_CONNECTION_SUBSCRIBED:
        break;
    case WP_CONNECTION_ANSWER:
        if (event->answer.number == HEALTH_NUMBER) {
            login->is_health_pending = false;
        }
        login->event(login->context, event); /* The owner may be waiting for room on the connection. */
        break;
    default:
        login->event(login->context, event);
    }
}

static void on_timer(uv_timer_t *timer);

static void on_ended(void *context)
{
    struct wp_bridge_login *login = context;
    login->device = NULL;
    if (!login->stopping) {
        uv_timer_start(&login->timer, on_timer, RETRY_MS, 0);
    }
}

[[nodiscard]] static int certificate_load(
    struct wp_bridge_login *login, const struct identity *identity, char *ret_text, size_t text_size)
{
    int error = wp_device_identify(login->device, identity->certificate, identity->key, ret_text, text_size);
    STACK_OF(X509) *chain = error ? NULL : wp_x509_read(identity->certificate, ret_text, text_size);
    login->expires_s = chain ? wp_x509_expires_s(chain) : login->expires_s;
    wp_x509_free(chain);
    return error;
}

static void on_timer(uv_timer_t *timer)
{
    struct wp_bridge_login *login = timer->data;
    WP_ASSERT(!login->device);
    const struct wp_device_callbacks callbacks = {
        .context = login, .event = on_event, .offline = on_offline, .ended = on_ended};
    struct identity identity = identity_of(login);
    struct wp_profile profile;
    char text[TEXT_SIZE] = "out of memory";
    int error = profile_make(login->config, &identity, &profile, text, sizeof text);
    error =
        error ? error : wp_device_start(timer->loop, &profile, &callbacks, &login->device, text, sizeof text);
    explicit_bzero(profile.secret, sizeof profile.secret);
    if (error) {
        on_offline(login, text);
        on_ended(login);
    } else if (identity.certified && certificate_load(login, &identity, text, sizeof text) != WP_OK) {
        on_offline(login, text);
        wp_device_stop(login->device);
    }
}

void wp_bridge_login_start(struct wp_bridge_login *login, uv_loop_t *loop)
{
    uv_timer_init(loop, &login->timer);
    login->timer.data = login;
    on_timer(&login->timer);
}

void wp_bridge_login_reload(struct wp_bridge_login *login)
{
    struct identity identity = identity_of(login);
    char text[TEXT_SIZE];
    if (login->device && identity.certified &&
        certificate_load(login, &identity, text, sizeof text) != WP_OK) {
        login_log(login, WP_LOG_ERROR, "certificate_kept", text);
    }
}

void wp_bridge_login_stop(struct wp_bridge_login *login)
{
    login->stopping = true;
    login->up = false;
    uv_close((uv_handle_t *)&login->timer, NULL);
    if (login->device) {
        wp_device_stop(login->device);
    }
}
