/* CONNECT and CONNACK (MQTT 5 sections 3.1 and 3.2; 3.1.1 likewise). */
#include "gateway/mqtt/session.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/metric.h"
#include "base/names.h"
#include "gateway/mqtt/batch.h"
#include "gateway/mqtt/refusal.h"
#include "gateway/mqtt/session_internal.h"
#include "proto/crypto/certificate.h"

#define CONNACK_311_BAD_CLIENT_ID 2
#define CONNACK_311_UNAVAILABLE 3
#define CONNACK_311_CREDENTIALS 4

/* Adds a property after those of wp_session_words_set, unless `number` is 0. */
static void number_add(
    struct wp_mqtt_packet *packet, struct wp_session_words *words, const char *name, uint64_t number)
{
    if (number) {
        uint32_t i = packet->properties.user_count++;
        int size = snprintf(words->numbers[i], sizeof words->numbers[i], "%" PRIu64, number);
        words->user[i] = (struct wp_mqtt_user_property){
            wp_slice(name, strlen(name)), wp_slice(words->numbers[i], (size_t)size)};
        packet->properties.present |= 1u << WP_MQTT_P_USER_PROPERTY;
    }
}

void wp_session_words_set(
    struct wp_mqtt_packet *packet, struct wp_session_words *words, int error, uint64_t time_ms)
{
    uint32_t count = 0;
    if (error) {
        const char *slug = wp_error_slug(error);
        words->user[count++] =
            (struct wp_mqtt_user_property){wp_slice("wp-error", 8), wp_slice(slug, strlen(slug))};
    }
    packet->properties.user = words->user;
    packet->properties.user_count = count;
    packet->properties.present |= count ? 1u << WP_MQTT_P_USER_PROPERTY : 0;
    number_add(packet, words, "wp-time", time_ms);
}

void wp_session_refuse_connect(struct wp_session *session, struct wp_session_turn *turn, int error,
    uint8_t code, uint8_t code_311, const char *detail)
{
    struct wp_mqtt_packet packet = {
        .type = WP_MQTT_CONNACK, .connack = {.code = session->version == WP_MQTT_5 ? code : code_311}};
    const char *text = detail ? detail : wp_error_text(error);
    packet.properties.reason_string = wp_slice(text, strlen(text));
    packet.properties.present = 1u << WP_MQTT_P_REASON_STRING;
    struct wp_session_words words;
    wp_session_words_set(&packet, &words, error, session->cluster_ms);
    number_add(&packet, &words, "wp-epoch", session->cluster_epoch);
    if (wp_mqtt_encoded_size(&packet, session->version) > session->packet_bytes_max) {
        packet.properties = (struct wp_mqtt_properties){0};
    }
    wp_session_send(session, turn, &packet);
    wp_session_finish(session, error, code, text);
}

struct connect_refusal {
    int error;
    uint8_t code;
    uint8_t code_311; /* 0: this cannot be wrong in 3.1.1 */
    const char *detail;
};

/* Without a password the certificate says who it is; a user name has to say the same. */
static const struct connect_refusal *certificate_take(
    const struct wp_mqtt_packet *packet, struct wp_session *session)
{
#define REFUSAL(text)                                                                                        \
    {                                                                                                        \
        WP_E_AUTH, WP_MQTT_RC_BAD_CREDENTIALS, CONNACK_311_CREDENTIALS, text                                 \
    }
    static const struct connect_refusal by_state[] = {
        [WP_CERTIFICATE_EXPIRED] =
            REFUSAL("the device's certificate has expired: renew it with wardpostctl device certificate"),
        [WP_CERTIFICATE_EARLY] =
            REFUSAL("the device's certificate is not valid yet: compare the gateway's clock"),
        [WP_CERTIFICATE_FOREIGN] = REFUSAL(
            "the device's certificate is not of this cluster: make one with wardpostctl device certificate"),
        [WP_CERTIFICATE_CROSS_ORIGIN] =
            REFUSAL("a client certificate is not accepted from this Origin: add it to tls.allowed_origins"),
    };
    static const struct connect_refusal nameless =
        REFUSAL("the device's certificate does not name user/device");
    static const struct connect_refusal other =
        REFUSAL("the user name is not that of the device's certificate; it may be left out");
#undef REFUSAL
    const struct wp_certificate *certificate = session->certificate;
    struct wp_slice name = wp_slice(certificate->name, strlen(certificate->name));
    if (certificate->state != WP_CERTIFICATE_GOOD) {
        return &by_state[certificate->state];
    }
    if (packet->connect.has_username && packet->connect.username.size > 0 &&
        !wp_slice_equal(packet->connect.username, name)) {
        return &other;
    }
    return wp_address_split(certificate->name, name.size, session->user, session->device) ? &nameless : NULL;
}

/* What is wrong with a CONNECT before anybody is asked; NULL: nothing. */
static const struct connect_refusal *connect_check(
    const struct wp_mqtt_packet *packet, struct wp_session *session)
{
    static const struct connect_refusal enhanced = {WP_E_DENIED, WP_MQTT_RC_BAD_AUTH_METHOD,
        CONNACK_311_UNAVAILABLE, "enhanced authentication is not offered"};
    static const struct connect_refusal client_id = {WP_E_INVALID, WP_MQTT_RC_BAD_CLIENT_ID,
        CONNACK_311_BAD_CLIENT_ID, "an empty Client Identifier needs Clean Session 1"};
    static const struct connect_refusal username = {WP_E_AUTH, WP_MQTT_RC_BAD_CREDENTIALS,
        CONNACK_311_CREDENTIALS, "the user name must be user/device, with the device's secret as password"};
    bool v5 = session->version == WP_MQTT_5;
    if (v5 && wp_mqtt_has(&packet->properties, WP_MQTT_P_AUTH_METHOD)) {
        return &enhanced;
    }
    if (!v5 && packet->connect.client_id.size == 0 && !packet->connect.clean_start) {
        return &client_id;
    }
    if (session->certificate && packet->connect.password.size == 0) {
        return certificate_take(packet, session);
    }
    free(session->certificate);
    session->certificate = NULL;
    if (!packet->connect.has_username || !packet->connect.has_password ||
        packet->connect.password.size == 0 || packet->connect.password.size > WP_PASSWORD_SIZE_MAX ||
        wp_address_split((const char *)packet->connect.username.data, packet->connect.username.size,
            session->user, session->device) != WP_OK) {
        return &username;
    }
    return NULL;
}

static void keep_alive_set(struct wp_session *session, uint16_t asked_s)
{
    uint32_t max_s = session->policy->keep_alive_max_s;
    uint32_t used_s = asked_s;
    if (max_s > 0 && (asked_s == 0 || asked_s > max_s)) {
        /* 3.1.1 cannot be told another value, so there the client's own rules. */
        session->server_keep_alive = session->version == WP_MQTT_5;
        used_s = session->server_keep_alive ? max_s : asked_s;
    }
    session->keep_alive_s = (uint16_t)used_s;
    session->silence_ms_max = used_s * 1500u;
}

static void limits_take(struct wp_session *session, const struct wp_mqtt_properties *properties)
{
    session->window = session->policy->window;
    if (session->version != WP_MQTT_5) {
        return;
    }
    if (wp_mqtt_has(properties, WP_MQTT_P_RECEIVE_MAXIMUM) && properties->receive_maximum < session->window) {
        session->window = properties->receive_maximum;
    }
    if (wp_mqtt_has(properties, WP_MQTT_P_MAXIMUM_PACKET_SIZE)) {
        session->packet_bytes_max = properties->maximum_packet_size;
    }
    if (wp_mqtt_has(properties, WP_MQTT_P_REQUEST_PROBLEM_INFO)) {
        session->problem_info = properties->request_problem_info != 0;
    }
    session->receipt_batches = wp_session_batches_asked(session, properties);
}

/* The feature level of a person's client, or 0 for an integration. Whether the password is right is the router's to
 * say. */
static uint32_t level_of(struct wp_slice password, struct wp_arena *arena)
{
    enum wp_password_kind kind = WP_PASSWORD_SECRET;
    Wp__Token *token;
    Wp__Enrol *enrol;
    if (wp_password_read(password, arena, &kind, &token, &enrol) != WP_OK || kind == WP_PASSWORD_SECRET) {
        return 0;
    }
    return wp_token_level(kind == WP_PASSWORD_TOKEN ? token : enrol->token);
}

void wp_session_on_connect(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_packet *packet, struct wp_session_effect *effect)
{
    session->version = packet->connect.version;
    session->clean_start = packet->connect.clean_start;
    limits_take(session, &packet->properties);
    keep_alive_set(session, packet->connect.keep_alive);
    const struct connect_refusal *refusal = connect_check(packet, session);
    if (refusal) {
        if (refusal->error == WP_E_AUTH) {
            wp_metric_add(WP_M_AUTH_FAILURES, 1);
        }
        wp_session_refuse_connect(
            session, turn, refusal->error, refusal->code, refusal->code_311, refusal->detail);
        return;
    }
    if (session->version == WP_MQTT_5 && packet->connect.client_id.size == 0) {
        session->assigned_client_id = true;
        for (unsigned i = 0; i < 16; i++) {
            snprintf(session->client_id + (size_t)i * 2, 3, "%02x", turn->random[i]);
        }
        turn->random_used = true;
    }
    const struct wp_slice will = packet->connect.will_topic;
    if (will.size > 0 && !memmem(will.data, will.size, "wp/v1/", strlen("wp/v1/"))) {
        session->status_topic_hash = wp_names_hash(will);
    }
    session->client_id_hash =
        packet->connect.client_id.size ? wp_names_hash(packet->connect.client_id) | 1 : 0;
    session->resends = !session->clean_start && session->client_id_hash != 0;
    session->persists = session->resends && (session->version == WP_MQTT_311 ||
                                                (wp_mqtt_has(&packet->properties, WP_MQTT_P_SESSION_EXPIRY) &&
                                                    packet->properties.session_expiry > 0));
    session->state = WP_SESSION_ATTACHING;
    effect->kind = WP_SESSION_ATTACH;
    session->level = session->certificate ? 0 : level_of(packet->connect.password, turn->arena);
    session->person = session->level > 0;
    effect->attach.secret = packet->connect.password;
    effect->attach.clean_start = session->clean_start;
    effect->attach.window = session->window;
}

static void connack_properties(const struct wp_session *session, struct wp_mqtt_properties *properties)
{
    properties->session_expiry = UINT32_MAX;
    properties->receive_maximum = (uint16_t)session->policy->receive_maximum;
    properties->maximum_qos = 1;
    properties->retain_available = 0;
    properties->maximum_packet_size = session->policy->packet_bytes_max;
    properties->subscription_id_available = 0;
    properties->shared_available = 0;
    properties->present = 1u << WP_MQTT_P_SESSION_EXPIRY | 1u << WP_MQTT_P_RECEIVE_MAXIMUM |
                          1u << WP_MQTT_P_MAXIMUM_QOS | 1u << WP_MQTT_P_RETAIN_AVAILABLE |
                          1u << WP_MQTT_P_MAXIMUM_PACKET_SIZE | 1u << WP_MQTT_P_SUBSCRIPTION_ID_AVAILABLE |
                          1u << WP_MQTT_P_SHARED_AVAILABLE;
    if (session->assigned_client_id) {
        properties->assigned_client_id = wp_slice(session->client_id, strlen(session->client_id));
        properties->present |= 1u << WP_MQTT_P_ASSIGNED_CLIENT_ID;
    }
    if (session->server_keep_alive) {
        properties->server_keep_alive = session->keep_alive_s;
        properties->present |= 1u << WP_MQTT_P_SERVER_KEEP_ALIVE;
    }
}

void wp_session_attached(
    struct wp_session *session, struct wp_session_turn *turn, const Wp__AttachReply *reply)
{
    if (session->state != WP_SESSION_ATTACHING) {
        return;
    }
    session->cluster_ms = reply->time_ms;
    session->cluster_epoch = reply->cluster_epoch;
    if (reply->error != WP_OK) {
        if (reply->error == WP_E_AUTH || reply->error == WP_E_REMOVED || reply->error == WP_E_UNKNOWN_DEVICE) {
            wp_metric_add(WP_M_AUTH_FAILURES, 1);
        }
        const char *detail = session->certificate && reply->error == WP_E_AUTH
                                 ? "the device was removed, or added with another certificate or a secret"
                                 : NULL;
        if (reply->error == WP_E_VERSION) {
            detail = WP_REFUSAL_TOO_OLD;
        }
        wp_session_refuse_connect(session, turn, reply->error, wp_refusal_connack(reply->error),
            wp_refusal_connack_311(reply->error), detail);
        return;
    }
    int error = wp_rules_take(&session->rules, wp_slice(reply->rules.data, reply->rules.len), turn->now_ms);
    if (!error && session->version == WP_MQTT_311 &&
        wp_repeats_create(reply, session->device, session->client_id_hash, &session->repeats) == WP_E_NOMEM) {
        error = WP_E_NOMEM;
    }
    if (error) {
        wp_session_refuse_connect(
            session, turn, error, wp_refusal_connack(error), wp_refusal_connack_311(error), NULL);
        return;
    }
    session->epoch = reply->epoch;
    session->inbox_subscribed = reply->inbox_subscribed;
    session->receipts_subscribed = reply->receipts_subscribed;
    session->notices_subscribed = reply->notices_subscribed;
    session->keep_due = session->persists && !session->person && !reply->session_present;
    bool is_subscribed = reply->inbox_subscribed || reply->receipts_subscribed || reply->notices_subscribed;
    bool is_present = reply->session_present && !session->clean_start && (is_subscribed || session->persists);
    session->state = WP_SESSION_LIVE;
    session->heard_ms = turn->now_ms;
    struct wp_session_words words;
    struct wp_mqtt_packet packet = {.type = WP_MQTT_CONNACK,
        .connack = {.session_present = is_present, .code = WP_MQTT_RC_SUCCESS}};
    if (session->version == WP_MQTT_5) {
        connack_properties(session, &packet.properties);
        wp_session_words_set(&packet, &words, WP_OK, reply->time_ms);
        number_add(&packet, &words, "wp-epoch", reply->cluster_epoch);
        number_add(&packet, &words, "wp-ttl-default", reply->cluster_epoch ? reply->ttl_default_s : 0);
        if (wp_mqtt_encoded_size(&packet, WP_MQTT_5) > session->packet_bytes_max) {
            packet.properties.present &= ~(1u << WP_MQTT_P_USER_PROPERTY);
            packet.properties.user_count = 0;
        }
        if (wp_mqtt_encoded_size(&packet, WP_MQTT_5) > session->packet_bytes_max) {
            /* What must be announced does not fit into what the client takes: there is no way to serve it. */
            wp_session_finish(session, WP_E_TOO_LARGE, WP_MQTT_RC_PACKET_TOO_LARGE,
                "Maximum Packet Size below the CONNACK");
            return;
        }
    }
    wp_session_send(session, turn, &packet);
}
