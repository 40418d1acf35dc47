/* A firing alert is a page, and a resolved one cancels it.
 *
 * 1. An alert is its labels and its recipient. That is both its alert key and its repeat key, so it pages
 *    again after it has resolved, even with the same start.
 * 2. Annotations often hold a reading, so they do not make a page new. A later start does, because the
 *    resolution before it may never have been sent.
 * 3. A resolution is dated by the last second in which the alert fired, and is never a repeat. It spares only
 *    a page with a later start, and only if the cluster knows of an earlier one that it can belong to. */
#include "bridge/http/alert.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/try.h"
#include "bridge/core/credentials.h"
#include "bridge/core/local_time.h"
#include "bridge/http/reply.h"
#include "proto/value.h"

#define SERIES_COMPARED_MAX 4096U /* Bytes. */

static struct wp_slice member(const json_t *alert, const char *section, const char *name)
{
    return wp_json_slice(json_object_get(section ? json_object_get(alert, section) : alert, name));
}

/* Appends nothing if the value is empty. */
[[nodiscard]] static int part_add(struct wp_buffer *out, const char *separator, struct wp_slice value)
{
    if (value.size > 0 && out->size > 0) {
        WP_TRY(wp_buffer_append(out, separator, strlen(separator)));
    }
    return wp_buffer_append(out, value.data, value.size);
}

[[nodiscard]] static int json_add(
    struct wp_buffer *out, const char *separator, const json_t *value, size_t flags)
{
    char *text = json_dumps(value, flags | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    int error = text ? part_add(out, separator, wp_text_slice(text)) : WP_E_NOMEM;
    free(text);
    return error;
}

/* Its `utc_s` is 0 if it is unknown, as is Go's zero time. */
static struct wp_bridge_time time_of(const json_t *alert, const char *name)
{
    const char *text = json_string_value(json_object_get(alert, name));
    struct wp_bridge_time time;
    if (!text || !wp_bridge_time_parse(text, &time) || time.utc_s <= 0) {
        return (struct wp_bridge_time){0};
    }
    return time;
}

/* Appends a line for each member, except the strings with the `shown` names, which end with NULL. */
[[nodiscard]] static int members_add(struct wp_buffer *text, json_t *members, const char *const *shown)
{
    const char *name;
    json_t *value;
    json_object_foreach(members, name, value)
    {
        bool is_text = json_is_string(value);
        bool is_done = json_is_null(value) || (is_text && json_string_length(value) == 0);
        for (const char *const *at = shown; *at; at++) {
            is_done = is_done || (is_text && strcmp(*at, name) == 0);
        }
        if (is_done) {
            continue;
        }
        WP_TRY(part_add(text, "\n", wp_text_slice(name)));
        char time[WP_BRIDGE_TIME_TEXT_SIZE];
        if (wp_credential_is(wp_text_slice(name), wp_json_slice(value))) {
            WP_TRY(part_add(text, ": ", wp_text_slice(WP_CREDENTIAL_MARK)));
        } else if (is_text) {
            WP_TRY(part_add(text, ": ", wp_bridge_value_show(wp_json_slice(value), time)));
        } else {
            WP_TRY(json_add(text, ": ", value, JSON_COMPACT));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int annotations_add(const json_t *alert, struct wp_buffer *text)
{
    static const char *const shown[] = {"summary", "description", "message", NULL};
    const json_t *values = json_object_get(alert, "values"); /* Grafana's readings. */
    if (json_object_size(values) > 0) {
        WP_TRY(json_add(text, "\nValues: ", values, JSON_REAL_PRECISION(15)));
    } else {
        WP_TRY(part_add(text, "\nValues: ", member(alert, NULL, "valueString")));
    }
    WP_TRY(part_add(text, "\n", member(alert, "annotations", "description")));
    WP_TRY(part_add(text, "\n", member(alert, "annotations", "message")));
    return members_add(text, json_object_get(alert, "annotations"), shown);
}

[[nodiscard]] static int labels_and_start_add(const json_t *alert, struct wp_buffer *text)
{
    static const char *const shown[] = {"alertname", "instance", "wardpost_to", "wardpost_lane", NULL};
    WP_TRY(members_add(text, json_object_get(alert, "labels"), shown));
    const struct wp_bridge_time start = time_of(alert, "startsAt");
    char local[WP_BRIDGE_TIME_TEXT_SIZE];
    if (wp_bridge_time_show(start, local)) {
        return part_add(text, "\nSince ", wp_text_slice(local));
    }
    if (start.utc_s == 0) {
        return WP_OK;
    }
    return part_add(text, "\nSince ", member(alert, NULL, "startsAt"));
}

/* Whether the page has the value of each `name=value` in a list, except those of internal labels. */
static bool has_label_values(const struct wp_buffer *text, const char *list, size_t size)
{
    for (const char *at = list, *end = list + size; at < end; at++) {
        const char *name = at + strspn(at, " ");
        at += strcspn(at, ",}");
        const char *sign = memchr(name, '=', (size_t)(at - name));
        const char *value = sign ? sign : name;
        if (strncmp(name, "__", 2) != 0 &&
            !wp_webhook_has_words(text, wp_slice(value, (size_t)(at - value)))) {
            return false;
        }
    }
    return true;
}

/* Grafana's valueString reads "[ var='B0' metric='Fridge 2' labels={room=B12} value=9.1 ]". With a classic
 * condition, nothing else names the series. */
[[nodiscard]] static int series_add(const json_t *alert, struct wp_buffer *text)
{
    const char *series = json_string_value(json_object_get(alert, "valueString"));
    if (!series || json_object_size(json_object_get(alert, "values")) == 0) {
        return WP_OK;
    }
    bool is_known = strlen(series) <= SERIES_COMPARED_MAX;
    for (const char *at = series; is_known && (at = strstr(at, "metric='"));) {
        at += strlen("metric='");
        is_known = wp_webhook_has_words(text, wp_slice(at, strcspn(at, "'")));
    }
    for (const char *at = series; is_known && (at = strstr(at, "labels={"));) {
        at += strlen("labels={");
        const size_t size = strcspn(at, "}");
        is_known = has_label_values(text, at, size);
        at += size;
    }
    if (is_known) {
        return WP_OK;
    }
    return part_add(text, "\nSeries: ", wp_text_slice(series));
}

/* A script that imitates the webhook may put its words beside the labels. */
[[nodiscard]] static int other_members_add(json_t *alert, struct wp_buffer *text)
{
    static const char *const known[] = {"status", "startsAt", "endsAt", "updatedAt", "fingerprint",
        "generatorURL", "silenceURL", "dashboardURL", "panelURL", "imageURL", "embeddedImage", "ruleUID",
        "valueString", NULL};
    json_t *strings = json_object();
    int error = strings ? WP_OK : WP_E_NOMEM;
    const char *name;
    json_t *value;
    json_object_foreach(alert, name, value)
    {
        if (json_is_string(value) && json_object_set(strings, name, value) != 0) {
            error = WP_E_NOMEM;
        }
    }
    if (!error) {
        error = members_add(text, strings, known);
    }
    json_decref(strings);
    return error;
}

[[nodiscard]] static int text_make(
    json_t *alert, const struct wp_webhook_notification *notification, struct wp_buffer *text)
{
    struct wp_slice name = member(alert, "labels", "alertname");
    WP_TRY(part_add(text, "", name.size > 0 ? name : wp_text_slice("Alert")));
    WP_TRY(part_add(text, " on ", member(alert, "labels", "instance")));
    WP_TRY(part_add(text, ": ", member(alert, "annotations", "summary")));
    size_t headline_size = text->size;
    WP_TRY(annotations_add(alert, text));
    WP_TRY(labels_and_start_add(alert, text));
    if (text->size > WP_BRIDGE_TEXT_SIZE_MAX) { /* The end is cut, and must not be what names the alert. */
        text->size = headline_size;
        WP_TRY(labels_and_start_add(alert, text));
        WP_TRY(annotations_add(alert, text));
    }
    WP_TRY(other_members_add(alert, text));
    WP_TRY(series_add(alert, text));
    WP_TRY(wp_webhook_notification_show(notification, json_object_get(alert, "labels"), text));
    wp_credentials_mask_in_data(text);
    wp_bridge_text_finish(text);
    return WP_OK;
}

[[nodiscard]] static int key_make(
    const json_t *labels, struct wp_slice start, struct wp_slice to, struct wp_buffer *key)
{
    WP_TRY(json_add(key, "", labels, JSON_COMPACT));
    WP_TRY(part_add(key, "\n", start));
    return part_add(key, "\n", to);
}

static struct wp_slice label_or(const json_t *alert, const char *label, struct wp_slice otherwise)
{
    struct wp_slice value = member(alert, "labels", label);
    return value.size > 0 ? value : otherwise;
}

/* Without a recipient it goes to the fallback. An unknown lane errs on the side of waking somebody. */
static struct wp_bridge_page page_address(
    const json_t *alert, const struct wp_webhook_defaults *defaults, struct wp_webhook_bytes *bytes)
{
    struct wp_bridge_page page = {
        .lane = WP__LANE__URGENT, .to = {label_or(alert, "wardpost_to", defaults->to)}};
    const json_t *to = json_object_get(json_object_get(alert, "labels"), "wardpost_to");
    if (json_is_integer(to)) {
        (void)snprintf(bytes->to, sizeof bytes->to, "%" JSON_INTEGER_FORMAT, json_integer_value(to));
        page.to[0] = wp_text_slice(bytes->to);
    }
    if (page.to[0].size > 0 && page.to[0].data[page.to[0].size - 1] == '\n') { /* From a block in YAML. */
        page.to[0] = wp_value_trim(page.to[0]);
    }
    page.to_count = page.to[0].size > 0;
    struct wp_slice lane = label_or(alert, "wardpost_lane", defaults->lane);
    if (lane.size > 0 && !wp_bridge_lane_parse(lane, &page.lane)) {
        page.lane = WP__LANE__STAT;
        bytes->warning = "the lane must be routine, urgent or stat, so the alert is a STAT";
    }
    return page;
}

int wp_webhook_alert_read(json_t *alert, const struct wp_webhook_defaults *defaults,
    struct wp_webhook_bytes *bytes, struct wp_bridge_page *ret_page)
{
    struct wp_bridge_page page = page_address(alert, defaults, bytes);
    bool is_firing = !wp_value_is(member(alert, NULL, "status"), "resolved");
    if (is_firing) {
        WP_TRY(text_make(alert, defaults->notification, &bytes->text));
        page.text = wp_slice(bytes->text.data, bytes->text.size);
    }
    const json_t *labels = json_object_get(alert, "labels");
    if (!json_is_object(labels)) {
        if (!is_firing || json_object_size(json_object_get(alert, "annotations")) == 0) {
            return WP_E_INVALID;
        }
        bytes->warning = "an alert has no labels, so its repeats and its resolution cannot be recognised";
        *ret_page = page;
        return WP_OK;
    }
    WP_TRY(key_make(labels, wp_slice(NULL, 0), page.to[0], &bytes->key));
    WP_TRY(key_make(labels, member(alert, NULL, "startsAt"), page.to[0], &bytes->occurrence));
    struct wp_slice key = wp_slice(bytes->key.data, bytes->key.size);
    page.alert_key = key;
    page.repeat_content = wp_slice(bytes->occurrence.data, bytes->occurrence.size);
    uint64_t start_s = (uint64_t)time_of(alert, "startsAt").utc_s;
    if (is_firing) {
        page.repeat_key = page.condition = page.continues = key;
        page.alert_time_s = start_s;
    } else {
        page.action = WP_BRIDGE_CANCEL;
        uint64_t end_s = (uint64_t)time_of(alert, "endsAt").utc_s;
        page.alert_time_s = end_s ? MAX(start_s, end_s - 1) : 0;
        page.is_follow_up = end_s != 0;
    }
    *ret_page = page;
    return WP_OK;
}

json_t *wp_webhook_notice(const json_t *last, json_int_t count)
{
    const json_t *labels = json_object_get(last, "labels");
    return json_pack("{s:O*, s:{s:I}, s:{s:s, s:O*, s:O*, s:O*}}", "startsAt",
        json_object_get(last, "startsAt"), "annotations", "Left out by the sender", count, "labels",
        "alertname", "More alerts are not shown", "Grouped with", json_object_get(labels, "alertname"),
        "wardpost_to", json_object_get(labels, "wardpost_to"), "wardpost_lane",
        json_object_get(labels, "wardpost_lane"));
}

void wp_webhook_bytes_free(struct wp_webhook_bytes *bytes)
{
    wp_buffer_free(&bytes->key);
    wp_buffer_free(&bytes->occurrence);
    wp_buffer_free(&bytes->text);
    bytes->warning = NULL;
}
