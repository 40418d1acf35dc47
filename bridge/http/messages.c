/* Sends and cancels pages, and reads their states. */
#include "bridge/http/messages.h"

#include <stdio.h>

#include "base/metric.h"
#include "bridge/http/members.h"
#include "bridge/http/reply.h"

void wp_messages_submit(struct wp_exchange *exchange, const struct wp_bridge_request *request, Wp__Lane lane)
{
    wp_metric_add(WP_M_BRIDGE_HTTP, 1);
    struct wp_request_body body;
    struct wp_json_pages members = {.problem = body.problem, .may_page = true};
    int error = wp_request_body_read(request, &body);
    if (body.warning) {
        wp_exchange_warn(exchange, body.warning);
    }
    if (!error) {
        error = wp_json_pages_read(exchange, request, &body, lane, &members);
    }
    if (error == WP_E_INVALID) {
        if (members.may_page) {
            wp_exchange_page_lost(exchange);
        }
        wp_json_invalid(exchange, members.problem);
    } else if (error) {
        wp_json_error(exchange, 503, error, wp_error_text(error), NULL);
    } else {
        wp_exchange_submit(exchange, members.pages, members.count, wp_slice(NULL, 0));
    }
    wp_json_pages_free(&members);
    json_decref(body.object);
}

void wp_messages_post(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    wp_messages_submit(exchange, request, WP__LANE__ROUTINE);
}

static bool refusal_reply(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    if (outcome->verdict != WP_BRIDGE_ACCEPTED) {
        wp_json_error(exchange, wp_json_status(outcome), outcome->error, outcome->reason, NULL);
    }
    return outcome->verdict != WP_BRIDGE_ACCEPTED;
}

static json_t *outcome_pack(const struct wp_bridge_outcome *outcome)
{
    const char *warning = outcome->warning[0] ? outcome->warning : NULL;
    if (outcome->cancelled) {
        return json_pack("{s:s, s:s*}", "state", "cancelled", "warning", warning);
    }
    return json_pack("{s:s, s:s, s:s, s:b, s:b, s:s*}", "id", outcome->id, "state", "accepted", "to",
        outcome->to, "fallback", outcome->fallback, "repeat", outcome->repeat, "warning", warning);
}

void wp_messages_posted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count)
{
    if (refusal_reply(exchange, wp_bridge_worst(outcomes, count))) {
        return;
    }
    json_t *answer = outcome_pack(&outcomes[0]);
    if (count > 1) {
        json_t *others = json_array();
        for (size_t i = 1; i < count; i++) {
            json_array_append_new(others, outcome_pack(&outcomes[i]));
        }
        json_object_set_new(answer, "others", others);
    }
    wp_json_accepted(exchange, answer);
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
