/* An alert key or a link key may name a patient, so only its hash leaves the gateway. */
#include "gateway/mqtt/take_back.h"

#include <sodium.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/alert_order.h"
#include "proto/uuid.h"
#include "proto/value.h"

#define KEY_SIZE_MAX 256U
#define TIME_S_MAX 999999999999U /* It excludes milliseconds. */

/* How often the property occurs; *ret_value is the last. */
static uint32_t property_find(
    const struct wp_mqtt_properties *properties, const char *name, struct wp_slice *ret_value)
{
    uint32_t count = 0;
    *ret_value = wp_slice("", 0);
    for (uint32_t i = 0; i < properties->user_count; i++) {
        if (wp_slice_equal(properties->user[i].name, wp_text_slice(name))) {
            *ret_value = properties->user[i].value;
            count++;
        }
    }
    return count;
}

[[nodiscard]] static int hash_make(
    struct wp_arena *arena, struct wp_slice first, struct wp_slice second, ProtobufCBinaryData *ret_hash)
{
    crypto_generichash_state state;
    uint8_t size[4], *hash = wp_arena_alloc(arena, WP_ALERT_SIZE);
    if (!hash) {
        return WP_E_NOMEM;
    }
    wp_put_u32le(size, (uint32_t)first.size);
    crypto_generichash_init(&state, NULL, 0, WP_ALERT_SIZE);
    crypto_generichash_update(&state, size, sizeof size);
    crypto_generichash_update(&state, first.data, first.size);
    crypto_generichash_update(&state, second.data, second.size);
    crypto_generichash_final(&state, hash, WP_ALERT_SIZE);
    *ret_hash = wp_lend_bytes(hash, WP_ALERT_SIZE);
    return WP_OK;
}

int wp_page_key_hash(
    struct wp_arena *arena, const char *sender, struct wp_slice key, ProtobufCBinaryData *ret_hash)
{
    if (key.size == 0 || key.size > KEY_SIZE_MAX) {
        return WP_E_INVALID;
    }
    return hash_make(arena, wp_text_slice(sender), key, ret_hash);
}

int wp_link_report_hash(
    struct wp_arena *arena, const char *sender, struct wp_slice report, uint64_t *ret_hash)
{
    ProtobufCBinaryData hash;
    WP_TRY(wp_page_key_hash(arena, sender, report, &hash));
    *ret_hash = wp_get_u64le(hash.data) | 1;
    return WP_OK;
}

/* *ret_number is 0 if the property is absent or malformed. */
static bool number_read(
    const struct wp_mqtt_properties *properties, const char *name, uint64_t max, uint64_t *ret_number)
{
    struct wp_slice text;
    uint32_t count = property_find(properties, name, &text);
    *ret_number = 0;
    return count == 0 || (count == 1 && wp_value_number(text, max, ret_number));
}

/* Leaves `ask` alone if there is no key. */
[[nodiscard]] static int alert_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__AlertAsk *ask, const char **ret_detail)
{
    struct wp_slice key;
    uint32_t count = property_find(properties, "wp-alert", &key);
    if (count == 0) {
        return WP_OK;
    }
    if (session->person) {
        *ret_detail = "only an integration can use wp-alert";
        return WP_E_DENIED;
    }
    if (count > 1 || key.size == 0 || key.size > KEY_SIZE_MAX) {
        *ret_detail = "wp-alert must be one key of 1 to 256 bytes";
        return WP_E_INVALID;
    }
    if (!number_read(properties, "wp-alert-time", TIME_S_MAX, &ask->time_s)) {
        *ret_detail = "wp-alert-time must be one number of seconds since 1970";
        return WP_E_INVALID;
    }
    uint64_t last = session->alert_order ? session->alert_order : randombytes_uniform(UINT16_MAX + 1);
    ask->order = session->alert_order = wp_alert_order_next(last, turn->cluster_ms);
    return hash_make(turn->arena, wp_text_slice(session->user), key, &ask->key);
}

/* Reads what a page says about the course of its condition. */
[[nodiscard]] static int condition_read(const struct wp_session *session, struct wp_arena *arena,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail)
{
    struct wp_slice condition, key;
    uint64_t severity;
    if (!number_read(properties, "wp-alert-severity", 9, &severity)) {
        *ret_detail = "wp-alert-severity must be one digit";
    }
    header->alert_severity = (uint32_t)severity;
    struct wp_slice update;
    bool is_update = false;
    uint32_t count = property_find(properties, "wp-alert-update", &update);
    if (count > 1 || (count == 1 && !wp_value_boolean(update, &is_update))) {
        *ret_detail = "wp-alert-update must be 0 or 1";
    }
    header->is_update = is_update && header->alert.len > 0;
    if (session->person || property_find(properties, "wp-alert-condition", &condition) == 0) {
        return WP_OK;
    }
    ProtobufCBinaryData hash;
    WP_TRY(hash_make(arena, wp_text_slice(session->user), condition, &hash));
    header->alert_condition = wp_get_u64le(hash.data) | 1;
    if (property_find(properties, "wp-alert-continues", &key) == 0) {
        return WP_OK;
    }
    return hash_make(arena, wp_text_slice(session->user), key, &header->continues);
}

/* A page whose key or time is unreadable gets no key, so that it cannot replace a newer page. */
[[nodiscard]] static int replacement_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail)
{
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    int error = alert_read(session, turn, properties, &ask, ret_detail);
    if (error == WP_E_INVALID) {
        return WP_OK;
    }
    WP_TRY(error);
    if (!number_read(properties, "wp-alert-seen", TIME_S_MAX, &ask.seen_s) || (ask.seen_s && ask.time_s)) {
        *ret_detail = "wp-alert-seen must be one number of seconds since 1970, in place of wp-alert-time";
        return WP_OK;
    }
    header->alert = ask.key;
    header->alert_order = ask.order;
    header->alert_time_s = ask.time_s;
    header->alert_seen_s = ask.seen_s;
    return condition_read(session, turn->arena, properties, header, ret_detail);
}

[[nodiscard]] static int link_read(const struct wp_session *session, struct wp_arena *arena,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail)
{
    struct wp_slice key, report;
    uint32_t count = property_find(properties, "wp-link", &key);
    if (count == 0) {
        return WP_OK;
    }
    if (session->person) {
        *ret_detail = "only an integration can use wp-link";
        return WP_E_DENIED;
    }
    if (count > 1 || key.size == 0 || key.size > KEY_SIZE_MAX) {
        *ret_detail = "wp-link must be one key of 1 to 256 bytes";
        return WP_OK;
    }
    if (!number_read(properties, "wp-link-time", TIME_S_MAX, &header->link_time_s)) {
        *ret_detail = "wp-link-time must be one number of seconds since 1970";
    }
    count = property_find(properties, "wp-link-report", &report);
    if (count > 1 || (count == 1 && (report.size == 0 || report.size > KEY_SIZE_MAX))) {
        *ret_detail = "wp-link-report must be one ID of 1 to 256 bytes";
    } else if (count == 1) {
        WP_TRY(wp_link_report_hash(arena, session->user, report, &header->link_report));
    }
    struct wp_slice value;
    bool corrects = false;
    count = property_find(properties, "wp-link-corrects", &value);
    if (count > 1 || (count == 1 && !wp_value_boolean(value, &corrects))) {
        *ret_detail = "wp-link-corrects must be 0 or 1";
    }
    header->link_corrects = corrects;
    return wp_page_key_hash(arena, session->user, key, &header->link_key);
}

/* The value is a list of UUIDs with commas between them. */
[[nodiscard]] static int recalls_read(const struct wp_session *session, struct wp_arena *arena,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail)
{
    struct wp_slice list;
    uint32_t found = property_find(properties, "wp-recalls", &list);
    if (found == 0) {
        return WP_OK;
    }
    if (!session->person) {
        *ret_detail = "an integration takes a page back with wp-alert, not wp-recalls";
        return WP_E_DENIED;
    }
    size_t count = (list.size + 1) / WP_UUID_TEXT_SIZE;
    uint8_t *ids = wp_arena_alloc(arena, (size_t)WP_RECALLS_MAX * WP_UUID_SIZE);
    bool valid = found == 1 && header->lane != WP__LANE__STAT && count <= WP_RECALLS_MAX &&
                 count * WP_UUID_TEXT_SIZE == list.size + 1;
    for (size_t i = 0; ids && valid && i < count; i++) {
        const uint8_t *text = list.data + i * WP_UUID_TEXT_SIZE;
        valid = (i == 0 || text[-1] == ',') &&
                wp_uuid_parse(wp_slice(text, WP_UUID_TEXT_SIZE - 1), ids + i * WP_UUID_SIZE) == WP_OK;
    }
    if (!valid) {
        *ret_detail = "wp-recalls must list 1 to 8 UUIDs, and cannot be sent as STAT";
        return WP_E_INVALID;
    }
    header->recalls = wp_lend_bytes(ids, count * WP_UUID_SIZE);
    return ids ? WP_OK : WP_E_NOMEM;
}

int wp_take_back_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail)
{
    WP_TRY(replacement_read(session, turn, properties, header, ret_detail));
    WP_TRY(link_read(session, turn->arena, properties, header, ret_detail));
    return recalls_read(session, turn->arena, properties, header, ret_detail);
}

int wp_cancel_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__AlertAsk **ret_ask, const char **ret_detail)
{
    Wp__AlertAsk *ask = wp_arena_alloc(turn->arena, sizeof *ask);
    if (!ask) {
        return WP_E_NOMEM;
    }
    wp__alert_ask__init(ask);
    int error = alert_read(session, turn, properties, ask, ret_detail);
    if (!error && ask->key.len == 0) {
        *ret_detail = "a cancel needs the user property wp-alert";
        error = WP_E_INVALID;
    }
    if (!error &&
        (!number_read(properties, "wp-alert-seen", TIME_S_MAX, &ask->seen_s) || ask->seen_s > ask->time_s)) {
        *ret_detail = "wp-alert-seen must be one number of seconds since 1970, not after wp-alert-time";
        error = WP_E_INVALID;
    }
    /* What makes a cancel a repeat of another. The alert key does not, because every cancel has it. */
    struct wp_slice id, content, key;
    property_find(properties, "wp-alert", &key);
    property_find(properties, "wp-repeat-content", &content);
    bool has_id = property_find(properties, "wp-repeat-key", &id) || property_find(properties, "wp-id", &id);
    if (!has_id || wp_slice_equal(id, key)) {
        id = wp_slice(turn->random, WP_UUID_SIZE);
        turn->random_used = true;
    }
    *ret_ask = ask;
    return error ? error : hash_make(turn->arena, id, content, &ask->cancel);
}
