/* An unknown member is an error: a misspelt "lane" must not turn a STAT into a routine message. */
#include "bridge/http/messages.h"

#include <stdio.h>

#include "base/metric.h"
#include "bridge/http/reply.h"

static const char *string_read(const json_t *value, struct wp_slice *ret_text, const char *problem)
{
    *ret_text = wp_json_slice(value);
    return json_is_string(value) ? NULL : problem;
}

/* Returns what is wrong with the member, or NULL. */
static const char *member_read(const char *name, const json_t *value, struct wp_bridge_page *page)
{
    if (strcmp(name, "to") == 0) {
        page->to_count = 1;
        return string_read(value, &page->to[0], "\"to\" must be one recipient, as a string");
    }
    if (strcmp(name, "text") == 0) {
        return string_read(value, &page->text, "\"text\" must be a string");
    }
    if (strcmp(name, "alert_key") == 0) {
        return string_read(value, &page->alert_key, "\"alert_key\" must be a string");
    }
    if (strcmp(name, "link_key") == 0) {
        return string_read(value, &page->link.key, "\"link_key\" must be a string");
    }
    if (strcmp(name, "is_update") == 0) {
        page->is_update = json_is_true(value);
        return json_is_boolean(value) ? NULL : "\"is_update\" must be true or false";
    }
    if (strcmp(name, "context") == 0) {
        return string_read(value, &page->context, "\"context\" must be a string");
    }
    if (strcmp(name, "lane") == 0) {
        return wp_bridge_lane_parse(wp_json_slice(value), &page->lane)
                   ? NULL
                   : "\"lane\" must be routine, urgent or stat";
    }
    if (strcmp(name, "ttl_s") == 0) {
        json_int_t seconds = json_integer_value(value);
        page->ttl_s = (uint32_t)seconds;
        return seconds >= 1 && seconds <= UINT32_MAX ? NULL
                                                     : "\"ttl_s\" must be a positive number of seconds";
    }
    if (strcmp(name, "cancel") == 0) {
        page->action = json_is_true(value) ? WP_BRIDGE_CANCEL : WP_BRIDGE_SEND;
        return json_is_boolean(value) ? NULL : "\"cancel\" must be true or false";
    }
    return "a member is unknown; the members are to, text, lane, ttl_s, alert_key, is_update, link_key, "
           "cancel and context";
}

/* An argument of the URL stands for a member that the body lacks. Returns false when out of memory. */
static bool arguments_merge(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, json_t *body)
{
    static const struct {
        const char *name;
        bool is_text;
    } members[] = {{"to", true}, {"text", true}, {"lane", true}, {"alert_key", true}, {"context", true},
        {"link_key", true}, {"is_update", false}, {"ttl_s", false}, {"cancel", false}};
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        const char *text = request->argument(request->context, members[i].name);
        const json_t *own = json_object_get(body, members[i].name);
        bool is_given = own && !json_is_null(own);
        if (!is_given && strcmp(members[i].name, "lane") == 0) {
            text = wp_json_lane_argument(exchange, request);
        }
        if (is_given || !text || !text[0]) {
            continue;
        }
        json_t *value = members[i].is_text ? json_string(text) : json_loads(text, JSON_DECODE_ANY, NULL);
        /* No member takes an array, so an unreadable argument is refused under its name. */
        if (json_object_set_new(body, members[i].name, value ? value : json_array()) != 0) {
            return false;
        }
    }
    return true;
}

static const char *page_read(json_t *body, struct wp_bridge_page *page)
{
    const char *name;
    json_t *value;
    json_object_foreach(body, name, value)
    {
        const char *problem = json_is_null(value) ? NULL : member_read(name, value, page);
        if (problem) {
            return problem;
        }
    }
    return page->action == WP_BRIDGE_SEND && page->to[0].size == 0 ? "\"to\" is missing" : NULL;
}

/* A cancellation or an empty probe is not a page. `body` is NULL if it is unreadable. */
static bool may_page(const struct wp_bridge_request *request, const json_t *body)
{
    if (!body) {
        return request->body.size > 0 || request->argument(request->context, "text");
    }
    return json_object_size(body) > 0 && !json_is_true(json_object_get(body, "cancel"));
}

void wp_messages_post(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    wp_metric_add(WP_M_BRIDGE_HTTP, 1);
    const char *key = request->header(request->context, "Idempotency-Key");
    struct wp_bridge_page page = {.repeat_key = wp_text_slice(key ? key : "")};
    char message[WP_JSON_MESSAGE_SIZE];
    json_t *body = NULL;
    int error = wp_json_parse(request, request->body, 0, &body, message);
    bool is_merged = !error && arguments_merge(exchange, request, body);
    const char *problem = is_merged ? page_read(body, &page) : message;
    if (!is_merged && error != WP_E_INVALID) {
        wp_json_error(exchange, 503, WP_E_NOMEM, wp_error_text(WP_E_NOMEM), NULL);
    } else if (problem) {
        if (may_page(request, body)) {
            wp_exchange_page_lost(exchange);
        }
        wp_json_invalid(exchange, problem);
    } else {
        /* The end of an alert is as pressing as its start. */
        page.lane = page.action == WP_BRIDGE_CANCEL ? WP__LANE__STAT : page.lane;
        wp_exchange_submit(exchange, &page, 1, wp_slice(NULL, 0));
    }
    json_decref(body);
}

static bool refusal_reply(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    if (outcome->verdict != WP_BRIDGE_ACCEPTED) {
        wp_json_error(exchange, wp_json_status(outcome), outcome->error, outcome->reason, NULL);
    }
    return outcome->verdict != WP_BRIDGE_ACCEPTED;
}

void wp_messages_posted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct wp_bridge_outcome *outcome = wp_bridge_worst(outcomes, count);
    if (refusal_reply(exchange, outcome)) {
        return;
    }
    const char *warning = outcome->warning[0] ? outcome->warning : NULL;
    wp_json_reply(exchange, (struct wp_bridge_response){.status = 200},
        outcome->cancelled
            ? json_pack("{s:s, s:s*}", "state", "cancelled", "warning", warning)
            : json_pack("{s:s, s:s, s:s, s:b, s:b, s:s*}", "id", outcome->id, "state", "accepted", "to",
                  outcome->to, "fallback", outcome->fallback, "repeat", outcome->repeat, "warning", warning));
}

void wp_messages_get(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    uint8_t id[WP_UUID_SIZE];
    char text[WP_UUID_TEXT_SIZE], question[64];
    if (wp_uuid_parse(wp_text_slice(request->path + strlen(WP_MESSAGES_PATH "/")), id) != WP_OK ||
        !wp_uuid7_valid(id)) {
        wp_json_error(exchange, 404, WP_E_NOT_FOUND, "this is not a message ID", NULL);
        return;
    }
    wp_uuid_format(id, text);
    snprintf(question, sizeof question, "{\"id\":\"%s\"}", text);
    const struct wp_bridge_page page = {
        .action = WP_BRIDGE_ASK, .method = "state", .text = wp_text_slice(question)};
    wp_exchange_submit(exchange, &page, 1, wp_slice(NULL, 0));
}

void wp_messages_got(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct wp_bridge_outcome *outcome = wp_bridge_worst(outcomes, count);
    if (!refusal_reply(exchange, outcome)) {
        wp_json_reply(exchange, (struct wp_bridge_response){.status = 200}, json_incref(outcome->reply));
    }
}
