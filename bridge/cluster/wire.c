/* Senders' keys may have any size and hold patient data, so the cluster gets hashes of them. All bridges of a
 * cluster must compute the same ones: changing them turns repeats into new pages during an upgrade. */
#include "bridge/cluster/wire.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/json.h"

#define KEY_SIZE ((WP_BRIDGE_KEY_TEXT_SIZE - 1) / 2)

static void property_add(struct wp_bridge_wire *wire, const char *name, struct wp_slice value)
{
    if (value.size > 0) {
        WP_ASSERT(wire->publish.property_count < WP_CONNECTION_PROPERTIES_MAX);
        wire->properties[wire->publish.property_count++] =
            (struct wp_mqtt_user_property){wp_text_slice(name), value};
    }
}

static struct wp_slice copy(uint8_t **at, struct wp_slice bytes)
{
    struct wp_slice copied = wp_slice(*at, bytes.size);
    if (bytes.size > 0) {
        memcpy(*at, bytes.data, bytes.size);
        *at += bytes.size;
    }
    return copied;
}

static struct wp_bridge_wire *wire_alloc(struct wp_slice body, size_t more, uint8_t **ret_more)
{
    struct wp_bridge_wire *wire = malloc(sizeof *wire + body.size + more);
    if (wire) {
        *wire = (struct wp_bridge_wire){.publish.properties = wire->properties};
        *ret_more = wire->bytes;
        wire->publish.body = copy(ret_more, body);
    }
    return wire;
}

static struct wp_bridge_wire *question_create(const char *method, struct wp_slice json)
{
    uint8_t *end;
    struct wp_bridge_wire *wire = wire_alloc(json, 0, &end);
    if (wire) {
        wire->method = method;
    }
    return wire;
}

static struct wp_bridge_wire *resolve_create(
    const struct wp_bridge_sender_config *sender, const struct wp_bridge_page *page)
{
    json_t *to = json_array();
    bool whole = true;
    for (unsigned i = 0; i < page->to_count; i++) {
        whole = whole && (page->to[i].size == 0 ||
                             !json_array_append_new(
                                 to, json_stringn((const char *)page->to[i].data, page->to[i].size)));
    }
    json_t *question = json_pack("{s:o, s:s*, s:b}", "to", to, "fallback",
        sender->fallback[0] ? sender->fallback : NULL, "stat", page->lane == WP__LANE__STAT);
    char *text = whole ? json_dumps(question, JSON_COMPACT) : NULL;
    struct wp_bridge_wire *wire = text ? question_create("resolve", wp_text_slice(text)) : NULL;
    free(text);
    json_decref(question);
    return wire;
}

static void keys_add(struct wp_bridge_wire *wire, const struct wp_bridge_page *page)
{
    const uint8_t kind[] = {page->action == WP_BRIDGE_CANCEL, (uint8_t)page->lane};
    struct wp_slice content[3 + WP_BRIDGE_CANDIDATES_MAX] = {wp_slice(kind, sizeof kind), page->alert_key,
        page->repeat_content.size > 0 ? page->repeat_content : page->text};
    if (page->former_alert_key.size > 0) {
        content[1] = page->former_alert_key;
        wp_bridge_key_make(&page->former_alert_key, 1, wire->former_alert_key);
        snprintf(wire->inquiry, sizeof wire->inquiry, "{\"alert\":\"%s\"}", wire->former_alert_key);
    }
    memcpy(content + 3, page->to, page->to_count * sizeof page->to[0]);
    uint8_t random[KEY_SIZE];
    struct wp_slice key = page->repeat_key;
    if (key.size == 0) {
        randombytes_buf(random, sizeof random);
        key = wp_slice(random, sizeof random);
    }
    wp_bridge_key_make(&key, 1, wire->repeat_key);
    wp_bridge_key_make(content, 3 + page->to_count, wire->repeat_content);
    if (page->alert_key.size > 0) {
        wp_bridge_key_make(&page->alert_key, 1, wire->alert_key);
    }
    if (page->alert_time_s) {
        snprintf(wire->alert_time, sizeof wire->alert_time, "%" PRIu64, page->alert_time_s);
    }
    property_add(wire, "wp-repeat-key", wp_text_slice(wire->repeat_key));
    property_add(wire, "wp-repeat-content", wp_text_slice(wire->repeat_content));
    property_add(wire, "wp-alert", wp_text_slice(wire->alert_key));
    if (page->is_follow_up) {
        property_add(wire, "wp-alert-seen", wp_text_slice(wire->alert_time));
    }
    if (!page->is_follow_up || page->action == WP_BRIDGE_CANCEL) {
        property_add(wire, "wp-alert-time", wp_text_slice(wire->alert_time));
    }
}

static void condition_add(struct wp_bridge_wire *wire, const struct wp_bridge_page *page)
{
    if (page->condition.size == 0) {
        return;
    }
    wp_bridge_key_make(&page->condition, 1, wire->condition);
    snprintf(wire->severity, sizeof wire->severity, "%u", page->severity);
    if (page->continues.size > 0) {
        wp_bridge_key_make(&page->continues, 1, wire->continues);
    }
    property_add(wire, "wp-alert-condition", wp_text_slice(wire->condition));
    property_add(wire, "wp-alert-severity", wp_text_slice(wire->severity));
    property_add(wire, "wp-alert-continues", wp_text_slice(wire->continues));
}

static void link_add(struct wp_bridge_wire *wire, const struct wp_bridge_link *link)
{
    if (link->key.size == 0) {
        return;
    }
    wp_bridge_key_make(&link->key, 1, wire->link_key);
    if (link->report.size > 0) {
        wp_bridge_key_make(&link->report, 1, wire->link_report);
    }
    if (link->time_s) {
        snprintf(wire->link_time, sizeof wire->link_time, "%" PRIu64, link->time_s);
    }
    property_add(wire, "wp-link", wp_text_slice(wire->link_key));
    property_add(wire, "wp-link-report", wp_text_slice(wire->link_report));
    property_add(wire, "wp-link-time", wp_text_slice(wire->link_time));
    if (link->corrects) {
        property_add(wire, "wp-link-corrects", wp_text_slice("1"));
    }
    if (link->is_conditional) {
        WP_ASSERT(!wire->inquiry[0]);
        wire->is_conditional = true;
        snprintf(wire->inquiry, sizeof wire->inquiry, "{\"link\":\"%s\",\"report\":\"%s\",\"lane\":\"%s\"}",
            wire->link_key, wire->link_report, wp_bridge_lane_name(link->earlier_lane));
    }
}

struct wp_bridge_wire *wp_bridge_wire_create(
    const struct wp_bridge_sender_config *sender, const struct wp_bridge_page *page)
{
    if (page->action == WP_BRIDGE_ASK || page->action == WP_BRIDGE_RESOLVE) {
        return page->action == WP_BRIDGE_ASK ? question_create(page->method, page->text)
                                             : resolve_create(sender, page);
    }
    size_t more = page->context.size;
    for (unsigned i = 0; i < page->to_count; i++) {
        more += page->to[i].size;
    }
    uint8_t *at;
    bool cancels = page->action == WP_BRIDGE_CANCEL;
    struct wp_bridge_wire *wire = wire_alloc(cancels ? wp_slice(NULL, 0) : page->text, more, &at);
    if (!wire) {
        return NULL;
    }
    keys_add(wire, page);
    wire->cancels = cancels;
    wire->publish.topic = cancels ? "wp/v1/cancel" : "wp/v1/page";
    if (cancels) {
        return wire;
    }
    condition_add(wire, page);
    link_add(wire, &page->link);
    if (page->is_update && wire->alert_key[0]) {
        property_add(wire, "wp-alert-update", wp_text_slice("1"));
    }
    wire->publish.lane = page->lane;
    wire->publish.ttl_s = page->ttl_s;
    unsigned to_max = WP_BRIDGE_CANDIDATES_MAX;
    if (wire->is_conditional) {
        property_add(wire, "wp-to", wp_text_slice("?")); /* The answer to the inquiry fills it in. */
        to_max--;
    }
    for (unsigned i = 0; i < page->to_count && i < to_max; i++) {
        property_add(wire, "wp-to", copy(&at, page->to[i]));
    }
    property_add(wire, "wp-fallback", wp_text_slice(sender->fallback));
    property_add(wire, "wp-context", copy(&at, page->context));
    bool reported = sender->callback_url[0] || (sender->wctp_polling && page->polled);
    property_add(wire, "wp-report", wp_text_slice(reported ? "1" : ""));
    return wire;
}

static void property_copy(
    const struct wp_connection_event *event, const char *name, char *out, size_t out_size)
{
    struct wp_slice value = wp_connection_property(event, name);
    snprintf(out, out_size, "%.*s", (int)value.size, value.size > 0 ? (const char *)value.data : "");
}

/* Changes the first property with this name, which must exist. */
static void property_set(struct wp_bridge_wire *wire, const char *name, const char *value)
{
    uint32_t at = 0;
    while (!wp_slice_equal(wire->properties[at].name, wp_text_slice(name))) {
        at++;
        WP_ASSERT(at < wire->publish.property_count);
    }
    wire->properties[at].value = wp_text_slice(value);
}

/* Returns the answer's address, which is empty if there is no such page, or the error. */
[[nodiscard]] static int previous_read(
    const struct wp_connection_event *event, char ret_address[WP_ADDRESS_SIZE + 1])
{
    if (event->error) {
        return event->error;
    }
    json_t *reply = json_loadb((const char *)event->answer.payload.data, event->answer.payload.size, 0, NULL);
    if (!reply) {
        return WP_E_UNAVAILABLE;
    }
    snprintf(ret_address, WP_ADDRESS_SIZE + 1, "%s", wp_json_text(reply, "to"));
    json_decref(reply);
    return WP_OK;
}

struct wp_bridge_outcome wp_bridge_wire_inquired(
    struct wp_bridge_wire *wire, const struct wp_connection_event *event)
{
    const struct wp_bridge_outcome pending = {.verdict = WP_BRIDGE_PENDING};
    int error = previous_read(event, wire->earlier_address);
    wire->inquiry[0] = '\0';
    if (!wire->is_conditional) {
        if (error || wire->earlier_address[0]) {
            property_set(wire, "wp-alert", wire->former_alert_key);
        }
        return pending;
    }
    if (error) {
        return wp_bridge_failure(error, NULL);
    }
    if (!wire->earlier_address[0]) {
        return (struct wp_bridge_outcome){.verdict = WP_BRIDGE_ACCEPTED};
    }
    wire->is_conditional = false;
    property_set(wire, "wp-to", wire->earlier_address);
    return pending;
}

struct wp_bridge_outcome wp_bridge_wire_outcome(
    const struct wp_bridge_wire *wire, const struct wp_connection_event *event)
{
    struct wp_bridge_outcome outcome = {.verdict = WP_BRIDGE_ACCEPTED, .cancelled = wire->cancels};
    if (event->error == WP_E_DENIED) { /* The error's own text sounds like a wrong login. */
        return wp_bridge_failure(
            WP_E_DENIED, "the sender may not send this page; see team senders and user limit");
    }
    if (event->error) {
        outcome = wp_bridge_failure(event->error, NULL);
        outcome.passed_on =
            event->kind == WP_CONNECTION_PUBLISHED && wp_connection_property(event, "wp-passed-on").size > 0;
        return outcome;
    }
    if (event->kind == WP_CONNECTION_PUBLISHED) {
        property_copy(event, "wp-id", outcome.id, sizeof outcome.id);
        property_copy(event, "wp-to", outcome.to, sizeof outcome.to);
        property_copy(event, "wp-warning", outcome.warning, sizeof outcome.warning);
        outcome.repeat = wp_connection_property(event, "wp-repeat").size > 0;
        outcome.fallback = wp_connection_property(event, "wp-fallback").size > 0;
        return outcome;
    }
    outcome.reply = json_loadb((const char *)event->answer.payload.data, event->answer.payload.size, 0, NULL);
    if (!outcome.reply) {
        return wp_bridge_failure(WP_E_UNAVAILABLE, "the gateway's reply is unreadable");
    }
    snprintf(outcome.to, sizeof outcome.to, "%s", wp_json_text(outcome.reply, "to"));
    outcome.fallback = wp_json_true(outcome.reply, "fallback");
    return outcome;
}
