/* A group of alerts is submitted in batches while it arrives, so its size is bounded neither by memory nor by
 * the time that the loop can spare. The scanner only cuts the body into items, which are its members and its
 * alerts. Jansson reads each alert by itself, so one that is too large or unreadable harms no other.
 *
 * Alertmanager retries only after a 5xx, and reports a resolution only if the group has had a 2xx. So an
 * alert that cannot be paged fails the request only if a retry would help, or if no other was accepted. */
#include "bridge/http/alertmanager.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/metric.h"
#include "bridge/http/alert.h"
#include "bridge/http/members.h"
#include "bridge/http/messages.h"
#include "bridge/http/reply.h"
#include "proto/value.h"

#define BATCH_ALERTS 100U
#define BATCH_SIZE 32768U
#define NAME "\"alerts\""

/* Takes the next byte, and returns whether it separates two items. */
static bool byte_scan(struct wp_alertmanager_group *group, const uint8_t *bytes)
{
    uint8_t byte = bytes[group->scanned++];
    if (group->in_string) {
        group->in_string = group->is_escaped || byte != '"';
        group->is_escaped = !group->is_escaped && byte == '\\';
        group->follows_name = !group->in_string && group->scanned >= strlen(NAME) &&
                              memcmp(bytes + group->scanned - strlen(NAME), NAME, strlen(NAME)) == 0;
    } else if (byte == '"') {
        group->in_string = true;
    } else if (byte == '[' || byte == '{') {
        if (++group->depth == 2 && byte == '[' && group->follows_name) {
            group->in_alerts = group->has_list = true;
        }
        return group->depth == 1U + group->in_alerts;
    } else if (byte == ']' || byte == '}' || byte == ',') {
        bool separates = group->depth == 1U + group->in_alerts;
        group->depth -= byte != ',' && group->depth > 0;
        group->in_alerts = group->in_alerts && group->depth >= 2;
        return separates;
    }
    return false;
}

/* A full mailbox can last for days, and the cluster has passed its page on. */
static bool needs_retry(const struct wp_bridge_outcome *outcome)
{
    return outcome->verdict == WP_BRIDGE_DEFERRED && outcome->error != WP_E_MAILBOX_FULL;
}

static void failure_note(struct wp_alertmanager_group *group, struct wp_bridge_outcome failure)
{
    group->refused++;
    if (failure.verdict > group->failure.verdict || needs_retry(&failure)) {
        group->failure = failure;
    }
}

static void group_answer(struct wp_exchange *exchange)
{
    const struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    const struct wp_bridge_outcome *failure = &group->failure;
    if (group->accepted > 0 && !needs_retry(failure)) {
        json_t *reply = json_pack("{s:I}", "accepted", group->accepted);
        if (group->refused > 0) {
            json_object_set_new(reply, "refused", json_integer(group->refused));
        }
        wp_json_accepted(exchange, reply);
    } else if (failure->verdict == WP_BRIDGE_DEFERRED) {
        wp_json_error(exchange, 503, failure->error, failure->reason, NULL);
    } else {
        wp_json_error(exchange, wp_json_status(failure), failure->error, failure->reason, NULL);
    }
}

static void alert_refuse(struct wp_exchange *exchange, int error, const char *reason)
{
    if (error != WP_E_NOMEM) {
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, reason);
        wp_exchange_page_lost(exchange);
    }
    failure_note(wp_exchange_state(exchange), wp_bridge_failure(error, error == WP_E_NOMEM ? NULL : reason));
}

/* It may be empty. */
static struct wp_slice lane_argument(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    const char *named = request->argument(request->context, "lane");
    Wp__Lane lane = WP__LANE__ROUTINE;
    if (named && named[0]) {
        return wp_text_slice(named);
    }
    if (wp_priority_arguments_read(exchange, request, &lane)) {
        return wp_text_slice(wp_bridge_lane_name(lane));
    }
    return wp_slice(NULL, 0);
}

static bool has_one_recipient(const json_t *batch)
{
    const json_t *first = json_object_get(json_object_get(json_array_get(batch, 0), "labels"), "wardpost_to");
    for (size_t i = 1; i < json_array_size(batch); i++) {
        const json_t *to =
            json_object_get(json_object_get(json_array_get(batch, i), "labels"), "wardpost_to");
        if (to != first && !json_equal(to, first)) {
            return false;
        }
    }
    return true;
}

/* The message may describe every alert of the group, so only somebody who gets them all may read it. It
 * follows the alerts, and so comes too late for earlier batches. */
static void notification_judge(struct wp_exchange *exchange)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    struct wp_webhook_notification *notification = &group->notification;
    notification->has_several_alerts = json_array_size(group->batch) > 1;
    notification->withholds_message =
        !group->is_complete || group->has_earlier_batch || !has_one_recipient(group->batch);
    if (notification->withholds_message && notification->message.size > 0) {
        wp_exchange_warn(exchange,
            "the message is not shown, because the group is large or has several recipients; use annotations");
    }
    if (group->has_earlier_batch && notification->title.size > 0 && notification->title.data[0] != '[') {
        wp_exchange_warn(exchange, "the title is not shown on every page, because the group is large");
    }
    group->has_earlier_batch = true;
}

/* Hooks are never nested, so they can share the arrays. */
static void batch_submit(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    static struct wp_bridge_page pages[WP_BRIDGE_BATCH_MAX + 1];
    static struct wp_webhook_bytes bytes[WP_BRIDGE_BATCH_MAX + 1];
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    const char *to = request->argument(request->context, "to");
    const struct wp_webhook_defaults defaults = {
        wp_text_slice(to ? to : ""), lane_argument(exchange, request), &group->notification};
    notification_judge(exchange);
    const size_t listed = json_array_size(group->batch);
    size_t count = 0;
    for (size_t i = 0; i < listed; i++) {
        int error =
            wp_webhook_alert_read(json_array_get(group->batch, i), &defaults, &bytes[i], &pages[count]);
        if (bytes[i].warning) {
            wp_exchange_warn(exchange, bytes[i].warning);
        }
        if (error) {
            alert_refuse(exchange, error, "an alert has no labels");
        } else {
            count++;
        }
    }
    group->submitted = count - (group->is_complete && group->truncated > 0); /* The notice is no alert. */
    if (count > 0) {
        wp_metric_add(WP_M_BRIDGE_HTTP, count);
        wp_exchange_submit(exchange, pages, MIN(count, WP_BRIDGE_BATCH_MAX), wp_slice(NULL, 0));
    } else if (group->is_complete) {
        group_answer(exchange);
    }
    for (size_t i = 0; i < listed; i++) {
        wp_webhook_bytes_free(&bytes[i]);
    }
    json_array_clear(group->batch);
    group->batch_size = 0;
}

/* Takes `alert`, which may be NULL for lack of memory. */
static void batch_add(struct wp_alertmanager_group *group, json_t *alert)
{
    group->batch = group->batch ? group->batch : json_array();
    if (json_array_append_new(group->batch, alert) != 0) {
        failure_note(group, wp_bridge_failure(WP_E_NOMEM, NULL));
    }
}

static void alert_parse(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, struct wp_slice item)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    struct wp_request_body alert;
    int error = WP_E_TOO_LARGE;
    if (!group->is_oversized) {
        error = wp_request_json_read(request, item, &alert);
    }
    if (error) {
        alert_refuse(exchange, error, "an alert is not a valid JSON object, or exceeds a size limit");
        return;
    }
    if (alert.warning) {
        wp_exchange_warn(exchange, alert.warning);
    }
    batch_add(group, alert.object);
    group->batch_size += item.size;
    bool is_full = json_array_size(group->batch) == BATCH_ALERTS || group->batch_size >= BATCH_SIZE;
    if (is_full && group->in_alerts) { /* The last alert waits for "truncatedAlerts". */
        batch_submit(exchange, request);
    }
}

static void notification_read(struct wp_alertmanager_group *group, const char *name, const json_t *value)
{
    if (wp_webhook_notification_read(&group->notification, name, value) != WP_OK) {
        failure_note(group, wp_bridge_failure(WP_E_NOMEM, NULL));
    }
}

/* Most members repeat what the alerts say, and can be as large, so they are not parsed. */
static void member_parse(struct wp_alertmanager_group *group, struct wp_slice item)
{
    char text[64], digits[16], name[16];
    (void)snprintf(text, sizeof text, "%.*s", (int)MIN(item.size, sizeof text - 1), (const char *)item.data);
    if (sscanf(text, "\"truncatedAlerts\" : %15[0-9]", digits) == 1) {
        group->truncated = strtoll(digits, NULL, 10);
    }
    int start = 0;
    if (sscanf(text, "\"%15[a-z]\" :%n", name, &start) != 1 || start == 0 ||
        !wp_webhook_notification_has(name)) {
        return;
    }
    const struct wp_slice written = wp_value_trim(wp_slice(item.data + start, item.size - (size_t)start));
    json_t *value = NULL;
    if (written.size > 0 && written.data[0] != '[' && written.data[0] != '{') {
        value = json_loadb((const char *)written.data, written.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    notification_read(group, name, value);
    json_decref(value);
}

/* The same for a body that is read whole. */
static void members_take(struct wp_alertmanager_group *group, json_t *object)
{
    const char *name;
    json_t *value;
    wp_webhook_notification_free(&group->notification);
    json_object_foreach(object, name, value)
    {
        if (wp_webhook_notification_has(name)) {
            notification_read(group, name, value);
        }
    }
    group->truncated = json_integer_value(json_object_get(object, "truncatedAlerts"));
}

size_t wp_alertmanager_stream(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    const uint8_t *bytes = request->body.data;
    size_t size_max = wp_exchange_sender(exchange)->message_bytes_max;
    while (group->scanned < request->body.size) {
        bool is_alert = group->in_alerts;
        group->start += group->start == group->scanned && isspace(bytes[group->start]);
        bool has_ended = byte_scan(group, bytes);
        if (has_ended) {
            struct wp_slice item = wp_slice(bytes + group->start, group->scanned - 1 - group->start);
            if (!is_alert) {
                member_parse(group, item);
            } else if (item.size > 0 || group->is_oversized) {
                alert_parse(exchange, request, item);
            }
            group->start = group->scanned;
        }
        /* Without a list, the body may be in UTF-16, and is read whole. */
        if (group->has_list && (has_ended || group->scanned == size_max)) {
            size_t size = group->scanned;
            group->is_oversized = !has_ended;
            group->start = group->scanned = 0;
            return size;
        }
    }
    return 0;
}

void wp_alertmanager_post(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    struct wp_request_body body = {.problem = "the body is not valid JSON: it ends too early"};
    int error = group->depth > 0 ? WP_E_INVALID : WP_OK;
    group->is_complete = true;
    if (!group->has_list) {
        error = wp_request_json_read(request, request->body, &body);
        group->batch = json_incref(json_object_get(body.object, "alerts"));
        members_take(group, body.object);
        bool is_message = json_object_size(body.object) > 0 && !json_is_array(group->batch);
        json_decref(body.object);
        if (is_message) {
            wp_exchange_warn(
                exchange, "the body has no list \"alerts\", so it was read as for " WP_MESSAGES_PATH);
            group->submitted = WP_BRIDGE_RECIPIENTS_MAX;
            wp_messages_submit(exchange, request, WP__LANE__URGENT);
            return;
        }
    }
    size_t count = json_array_size(group->batch);
    if (error == WP_E_NOMEM) {
        wp_json_error(exchange, 503, error, wp_error_text(error), NULL);
    } else if (error) {
        if (group->has_list || request->body.size > 0) {
            wp_exchange_page_lost(exchange);
        }
        wp_json_invalid(exchange, body.problem);
    } else if (count == 0 && group->accepted == 0 && group->refused == 0) {
        wp_json_invalid(exchange, "\"alerts\" must list at least one alert");
    } else if (count > WP_BRIDGE_BATCH_MAX) {
        wp_exchange_page_lost(exchange);
        wp_json_invalid(exchange, "a group of more than 1000 alerts must be in UTF-8");
    } else {
        if (group->truncated > 0) {
            wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, "the sender left alerts out; remove max_alerts");
            batch_add(group, wp_webhook_notice(json_array_get(group->batch, count - 1), group->truncated));
        }
        batch_submit(exchange, request);
    }
}

void wp_alertmanager_release(void *state)
{
    struct wp_alertmanager_group *group = state;
    json_decref(group->batch);
    wp_webhook_notification_free(&group->notification);
}

void wp_alertmanager_posted(
    struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    for (size_t i = 0; i < count; i++) {
        bool is_alert = i < group->submitted;
        if (outcomes[i].verdict == WP_BRIDGE_ACCEPTED) {
            group->accepted += is_alert;
        } else if (is_alert || needs_retry(&outcomes[i])) {
            failure_note(group, outcomes[i]);
        }
    }
    if (group->is_complete) {
        group_answer(exchange);
    }
}
