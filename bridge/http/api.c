/* Routes and authenticates a request by its head, so that a stranger's body is never kept. */
#include "bridge/http/api.h"

#include <stdlib.h>

#include "bridge/http/alertmanager.h"
#include "bridge/http/messages.h"
#include "bridge/http/multipart.h"
#include "bridge/http/reply.h"

static const struct api_route {
    const char *method;
    const char *path; /* With a final slash, it matches the paths below it. */
    void (*request)(struct wp_exchange *exchange, const struct wp_bridge_request *request);
    void (*answer)(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count);
    wp_exchange_reader *stream; /* It may be NULL. */
} routes[] = {
    {"POST", WP_MESSAGES_PATH, wp_messages_post, wp_messages_posted, NULL},
    {"GET", WP_MESSAGES_PATH "/", wp_messages_get, wp_messages_got, NULL},
    {"POST", "/v1/alertmanager", wp_alertmanager_post, wp_alertmanager_posted, wp_alertmanager_stream},
};

struct api_state {
    struct wp_alertmanager_group group;
    const struct api_route *route;
};

static const struct api_route *route_find(const char *path)
{
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        size_t size = strlen(routes[i].path);
        if (strncmp(path, routes[i].path, size) == 0 &&
            (path[size] == '\0' || routes[i].path[size - 1] == '/')) {
            return &routes[i];
        }
    }
    return NULL;
}

static void on_head(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    static const char denied[] = "the bearer token is missing or wrong, or is not valid from this address or "
                                 "without TLS";
    struct api_state *state = wp_exchange_state(exchange);
    state->route = route_find(request->path);
    bool is_misdirected =
        strcmp(request->method, "POST") == 0 && (!state->route || strcmp(state->route->method, "POST") != 0);
    struct wp_slice token = wp_bridge_bearer(request);
    if (is_misdirected && token.size > 0 && wp_exchange_login(exchange, wp_slice(NULL, 0), token)) {
        wp_exchange_page_lost(exchange);
    }
    if (!state->route) {
        wp_json_error(exchange, 404, WP_E_NOT_FOUND, "no such path", NULL);
    } else if (strcmp(request->method, state->route->method) != 0) {
        wp_json_error(
            exchange, 405, WP_E_INVALID, "this path does not take that method", state->route->method);
    } else if (!wp_exchange_login(exchange, wp_slice(NULL, 0), token)) {
        wp_exchange_note(exchange, WP_BRIDGE_DENIED, denied);
        wp_json_error(exchange, 401, WP_E_AUTH, denied, NULL);
    } else if (state->route->stream) {
        wp_exchange_stream(exchange, request, state->route->stream);
    }
}

static void on_request(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    const struct api_state *state = wp_exchange_state(exchange);
    state->route->request(exchange, request);
}

static void on_answer(struct wp_exchange *exchange, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct api_state *state = wp_exchange_state(exchange);
    (void)memo;
    state->route->answer(exchange, outcomes, count);
}

static void on_overflow(struct wp_exchange *exchange, int error, struct wp_slice start)
{
    const struct api_state *state = wp_exchange_state(exchange);
    (void)start;
    if (error == WP_E_TOO_LARGE) {
        if (strcmp(state->route->method, "POST") == 0) {
            wp_exchange_page_lost(exchange);
        }
        wp_json_error(exchange, 413, error, "the request exceeds the sender's message_bytes_max", NULL);
    } else {
        wp_json_error(exchange, 503, error, "too many large requests of the sender are in progress", NULL);
    }
}

/* Byte order marks and the zero bytes of UTF-16 are skipped like white space. */
static bool recognise(struct wp_slice file)
{
    size_t at = 0;
    while (at < file.size && (file.data[at] <= ' ' || file.data[at] >= 0x80)) {
        at++;
    }
    return at < file.size && (file.data[at] == '{' || wp_multipart_is_form(file));
}

[[nodiscard]] static int callback_make(
    const struct wp_bridge_sender_config *sender, json_t *change, struct wp_buffer *out)
{
    (void)sender;
    char *text = json_dumps(change, JSON_COMPACT);
    int error = text ? wp_buffer_append(out, text, strlen(text)) : WP_E_NOMEM;
    free(text);
    return error;
}

const struct wp_adapter wp_json_adapter = {.name = "JSON",
    .protocol = WP_BRIDGE_JSON,
    .state_size = sizeof(struct api_state),
    .answer = on_answer,
    .overflow = on_overflow,
    .release = wp_alertmanager_release,
    .path = "",
    .head = on_head,
    .request = on_request,
    .recognise = recognise,
    .explain_path = WP_MESSAGES_PATH,
    .callback_type = "application/json",
    .callback = callback_make};
