/* Each firing alert is a page, and each resolved one cancels it.
 *
 * Alertmanager sends a whole group again whenever one of its alerts changes, and annotations often hold a
 * measured value. An alert is therefore known by its labels, its start and its recipient, but not its text.
 * That is both its repeat key and its alert key, so it pages again after it has resolved, even with the same
 * start. Alertmanager resolves an alert by itself when Prometheus is cut off for some minutes. A resolution
 * is known by its end, so one that is sent twice spares a page that has come between.
 */
#include "bridge/http/alertmanager.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/metric.h"
#include "bridge/http/reply.h"

/* What the slices of a page point to. */
struct alert_bytes {
    struct wp_buffer key, text;
};

static struct wp_slice member(const json_t *alert, const char *section, const char *name)
{
    return wp_json_slice(json_object_get(section ? json_object_get(alert, section) : alert, name));
}

/* Appends nothing if the value is empty. */
static bool part_add(struct wp_buffer *out, const char *separator, struct wp_slice value)
{
    return value.size == 0 ||
           (wp_buffer_append(out, separator, out->size > 0 ? strlen(separator) : 0) == WP_OK &&
               wp_buffer_append(out, value.data, value.size) == WP_OK);
}

static bool text_make(const json_t *alert, struct wp_buffer *text)
{
    struct wp_slice name = member(alert, "labels", "alertname");
    bool whole = part_add(text, "", name.size > 0 ? name : wp_text_slice("Alert")) &&
                 part_add(text, " on ", member(alert, "labels", "instance")) &&
                 part_add(text, ": ", member(alert, "annotations", "summary")) &&
                 part_add(text, "\n", member(alert, "annotations", "description"));
    wp_bridge_text_finish(text);
    return whole;
}

static bool key_make(const json_t *alert, struct wp_slice to, struct wp_buffer *key)
{
    char *labels = json_dumps(json_object_get(alert, "labels"), JSON_COMPACT | JSON_SORT_KEYS);
    bool whole = labels && part_add(key, "", wp_text_slice(labels)) &&
                 part_add(key, "\n", member(alert, NULL, "startsAt")) && part_add(key, "\n", to);
    free(labels);
    return whole;
}

/* A label of the alert, or else an argument of the URL. */
static struct wp_slice setting(
    const json_t *alert, const char *label, const struct wp_bridge_request *request, const char *argument)
{
    struct wp_slice value = member(alert, "labels", label);
    const char *common = request->argument(request->context, argument);
    return value.size > 0 || !common ? value : wp_text_slice(common);
}

/* One alert's wrong label must not hold up the others. Without a recipient it goes to the fallback or is
 * refused by itself, and an unknown lane errs on the side of waking somebody. */
static bool page_make(const json_t *alert, const struct wp_bridge_request *request, struct alert_bytes *bytes,
    struct wp_bridge_page *page)
{
    struct wp_slice to = setting(alert, "wardpost_to", request, "to");
    struct wp_slice lane = setting(alert, "wardpost_lane", request, "lane");
    bool resolved = wp_slice_equal(member(alert, NULL, "status"), wp_text_slice("resolved"));
    if (!key_make(alert, to, &bytes->key) || (!resolved && !text_make(alert, &bytes->text))) {
        return false;
    }
    struct wp_slice key = wp_slice(bytes->key.data, bytes->key.size);
    *page = (struct wp_bridge_page){.action = resolved ? WP_BRIDGE_CANCEL : WP_BRIDGE_SEND,
        .lane = lane.size > 0 ? WP__LANE__STAT : WP__LANE__URGENT,
        .to = {to},
        .to_count = to.size > 0,
        .text = wp_slice(bytes->text.data, bytes->text.size),
        .repeat_key = key,
        .repeat_content = key,
        .alert_key = key,
        .condition = key,
        .continues = key};
    if (resolved) {
        page->repeat_key = member(alert, NULL, "endsAt");
    }
    wp_bridge_lane_parse(lane, &page->lane);
    return true;
}

static void alerts_submit(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, const json_t *alerts)
{
    size_t count = json_array_size(alerts);
    WP_ASSERT(count > 0 && count <= WP_BRIDGE_BATCH_MAX);
    struct wp_bridge_page *pages = calloc(count, sizeof *pages);
    struct alert_bytes *bytes = calloc(count, sizeof *bytes);
    bool whole = pages && bytes;
    for (size_t i = 0; whole && i < count; i++) {
        whole = page_make(json_array_get(alerts, i), request, &bytes[i], &pages[i]);
    }
    if (whole) {
        wp_metric_add(WP_M_BRIDGE_HTTP, count);
        wp_exchange_submit(exchange, pages, count, wp_slice(NULL, 0));
    } else {
        wp_json_error(exchange, 503, WP_E_NOMEM, wp_error_text(WP_E_NOMEM), NULL);
    }
    for (size_t i = 0; bytes && i < count; i++) {
        wp_buffer_free(&bytes[i].key);
        wp_buffer_free(&bytes[i].text);
    }
    free(bytes);
    free(pages);
}

void wp_alertmanager_post(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    json_t *body = wp_json_body(exchange, request);
    if (!body) {
        return;
    }
    const json_t *alerts = json_object_get(body, "alerts");
    size_t count = json_array_size(alerts);
    bool valid = count >= 1 && count <= WP_BRIDGE_BATCH_MAX;
    for (size_t i = 0; valid && i < count; i++) {
        valid = json_is_object(json_object_get(json_array_get(alerts, i), "labels"));
    }
    if (!valid) {
        wp_json_invalid(exchange, "\"alerts\" must list 1 to 1000 alerts, each with its labels");
    } else {
        if (json_integer_value(json_object_get(body, "truncatedAlerts")) > 0) {
            wp_exchange_note(
                exchange, WP_BRIDGE_MALFORMED, "Alertmanager left alerts out; remove max_alerts");
        }
        alerts_submit(exchange, request, alerts);
    }
    json_decref(body);
}

void wp_alertmanager_posted(
    struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct wp_bridge_outcome *worst = wp_bridge_worst(outcomes, count);
    if (worst->verdict == WP_BRIDGE_ACCEPTED) {
        wp_json_reply(
            exchange, (struct wp_bridge_response){.status = 200}, json_pack("{s:i}", "accepted", (int)count));
    } else { /* Alertmanager retries only after a status of 5xx. */
        wp_json_error(exchange, worst->verdict == WP_BRIDGE_DEFERRED ? 503 : wp_json_status(worst),
            worst->error, worst->reason, NULL);
    }
}
