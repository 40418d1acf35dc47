/* A group of alerts is submitted in batches while it arrives, so its size is bounded neither by memory nor by
 * the time that the loop can spare. The scanner only finds where to cut: Jansson validates each batch.
 *
 * Alertmanager retries only after a 5xx, and reports a resolution only if the group has had a 2xx. So an
 * alert that cannot be paged fails the request only if a retry would help, or if no other was accepted. */
#include "bridge/http/alertmanager.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/metric.h"
#include "base/try.h"
#include "bridge/http/alert.h"
#include "bridge/http/reply.h"

#define BATCH_ALERTS 100U
#define BATCH_SIZE 32768U
#define NAME "\"alerts\""
#define OPENING "{" NAME ":["
#define CLOSING "]}"

/* Takes the next byte, and returns whether it is the comma after an alert. */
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
        if (++group->depth == 2) {
            group->in_alerts = byte == '[' && group->follows_name;
        }
    } else if (byte == ']' || byte == '}') {
        group->depth -= group->depth > 0;
    } else if (byte == ',') {
        return group->in_alerts && group->depth == 2;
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
        wp_json_reply(exchange, (struct wp_bridge_response){.status = 200}, reply);
    } else if (failure->verdict == WP_BRIDGE_DEFERRED) {
        wp_json_error(exchange, 503, failure->error, failure->reason, NULL);
    } else {
        wp_json_error(exchange, wp_json_status(failure), failure->error, failure->reason, NULL);
    }
}

static struct wp_slice argument_get(const struct wp_bridge_request *request, const char *name)
{
    const char *value = request->argument(request->context, name);
    return wp_text_slice(value ? value : "");
}

/* `pages` has room for all. Those that speak for an alert come first. */
static void pages_submit(struct wp_exchange *exchange, const struct wp_bridge_request *request,
    const json_t *alerts, struct wp_webhook_bytes *bytes, struct wp_bridge_page *pages)
{
    static const char unlabelled[] = "an alert has no labels";
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    const struct wp_webhook_defaults defaults = {argument_get(request, "to"), argument_get(request, "lane")};
    struct wp_bridge_page *extra = pages + json_array_size(alerts);
    size_t count = 0;
    size_t extra_count = 0;
    for (size_t i = 0; i < json_array_size(alerts); i++) {
        struct wp_bridge_page made[WP_WEBHOOK_PAGES_MAX];
        int result = wp_webhook_alert_read(json_array_get(alerts, i), &defaults, &bytes[i], made);
        if (result == WP_E_INVALID) {
            wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, unlabelled);
            failure_note(group, wp_bridge_failure(result, unlabelled));
        } else if (result < 0) {
            failure_note(group, wp_bridge_failure(result, NULL));
        } else {
            pages[count++] = made[0];
        }
        if (result == WP_WEBHOOK_PAGES_MAX) {
            extra[extra_count++] = made[1];
        }
    }
    memmove(pages + count, extra, extra_count * sizeof *pages);
    group->submitted = count;
    if (count > 0) {
        wp_metric_add(WP_M_BRIDGE_HTTP, count);
        wp_exchange_submit(exchange, pages, MIN(count + extra_count, WP_BRIDGE_BATCH_MAX), wp_slice(NULL, 0));
    } else if (group->is_complete) {
        group_answer(exchange);
    }
}

static void alerts_submit(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, const json_t *alerts)
{
    size_t count = json_array_size(alerts);
    if (count == 0) {
        wp_json_invalid(exchange, "\"alerts\" must list at least one alert");
        return;
    }
    if (count > WP_BRIDGE_BATCH_MAX) { /* The scanner could not read it. */
        wp_json_invalid(exchange, "a group of more than 1000 alerts must be in UTF-8");
        return;
    }
    struct wp_bridge_page *pages = calloc(WP_WEBHOOK_PAGES_MAX * count, sizeof *pages);
    struct wp_webhook_bytes *bytes = calloc(count, sizeof *bytes);
    if (pages && bytes) {
        pages_submit(exchange, request, alerts, bytes, pages);
    } else {
        wp_json_error(exchange, 503, WP_E_NOMEM, wp_error_text(WP_E_NOMEM), NULL);
    }
    for (size_t i = 0; bytes && i < count; i++) {
        wp_webhook_bytes_free(&bytes[i]);
    }
    free(bytes);
    free(pages);
}

/* Makes a JSON document of a part of the body. */
static int document_make(
    const struct wp_alertmanager_group *group, struct wp_slice part, struct wp_buffer *document)
{
    WP_TRY(wp_buffer_append(document, OPENING, group->is_continued ? strlen(OPENING) : 0));
    WP_TRY(wp_buffer_append(document, part.data, part.size));
    return wp_buffer_append(document, CLOSING, group->is_complete ? 0 : strlen(CLOSING));
}

static void batch_submit(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, struct wp_slice part)
{
    struct wp_buffer document = WP_BUFFER_INIT;
    json_t *body = NULL;
    if (document_make(wp_exchange_state(exchange), part, &document) == WP_OK) {
        struct wp_bridge_request batch = *request;
        batch.body = wp_slice(document.data, document.size);
        body = wp_json_body(exchange, &batch, JSON_ALLOW_NUL);
    } else {
        wp_json_error(exchange, 503, WP_E_NOMEM, wp_error_text(WP_E_NOMEM), NULL);
    }
    wp_buffer_free(&document);
    if (!body) {
        return;
    }
    if (json_integer_value(json_object_get(body, "truncatedAlerts")) > 0) {
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, "Alertmanager left alerts out; remove max_alerts");
    }
    alerts_submit(exchange, request, json_object_get(body, "alerts"));
    json_decref(body);
}

size_t wp_alertmanager_stream(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    size_t size_max = MIN(BATCH_SIZE, wp_exchange_sender(exchange)->message_bytes_max / 4);
    while (group->scanned < request->body.size) {
        if (byte_scan(group, request->body.data) &&
            (++group->listed == BATCH_ALERTS || group->scanned >= size_max)) {
            size_t size = group->scanned;
            batch_submit(exchange, request, wp_slice(request->body.data, size - 1));
            group->is_continued = true;
            group->scanned = group->listed = 0;
            return size;
        }
    }
    return 0;
}

void wp_alertmanager_post(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    struct wp_alertmanager_group *group = wp_exchange_state(exchange);
    group->is_complete = true;
    batch_submit(exchange, request, request->body);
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
