/* The SIP settings are checked by making the order for a probe. */
#include "bridge/ring/settings.h"

#include <stdio.h>
#include <unistd.h>

#include "base/try.h"
#include "bridge/core/senders.h"
#include "bridge/net/http_client.h"
#include "bridge/ring/allow.h"
#include "bridge/ring/template.h"
#include "node/config/config.h"

int wp_ring_credentials_read(const struct wp_bridge_config *settings, const char *file,
    struct wp_ring_credentials *ret_credentials, char *ret_text, size_t text_size)
{
    *ret_credentials = (struct wp_ring_credentials){0};
    if (!file[0]) {
        return WP_OK;
    }
    if (strchr(file, '/')) {
        snprintf(ret_text, text_size, "credentials_file must name a file in \"%s\", without a directory",
            settings->credentials);
        return WP_E_CONFIG;
    }
    struct wp_input input;
    if (wp_bridge_secret_read(settings, file, "", &input, ret_text, text_size) != WP_OK) {
        return WP_E_CONFIG;
    }
    const char *password = input.text, *line_end = strchr(input.text, '\n');
    size_t username_size = 0;
    if (line_end) {
        username_size = (size_t)(line_end - input.text);
        password = line_end + 1;
    }
    int error = WP_OK;
    if (username_size >= sizeof ret_credentials->username || !password[0] || strchr(password, '\n') ||
        strlen(password) >= sizeof ret_credentials->password) {
        snprintf(ret_text, text_size,
            "\"%s/%s\" must have a user name and a password of up to 255 bytes, each on its own line",
            settings->credentials, file);
        error = WP_E_CONFIG;
    } else {
        memcpy(ret_credentials->username, input.text, username_size);
        memcpy(ret_credentials->password, password, strlen(password) + 1);
    }
    wp_input_free(&input);
    return error;
}

#define COPY(member, text) snprintf(member, sizeof(member), "%s", text)

int wp_ring_order_make(const struct wp_bridge_config *settings, enum wp_call_kind kind, const char *to,
    const struct wp_call_senders *senders, struct wp_call_order *order, char *ret_text, size_t text_size)
{
    const struct wp_ring_config *ring = &settings->ring;
    *order = (struct wp_call_order){.kind = kind,
        .transport = strcmp(ring->transport, "tcp") == 0 ? WP_CALL_TCP : WP_CALL_UDP,
        .rtp_port_min = ring->rtp_port_min,
        .rtp_port_max = ring->rtp_port_max,
        .senders = *senders,
        .silence_ms = WP_CALL_SILENCE_MS,
        .ring_ms = WP_CALL_RING_MS,
        .notice_ms = WP_CALL_NOTICE_MS};
    if (!wp_config_address_split(ring->pbx, order->pbx, sizeof order->pbx, &order->pbx_port)) {
        snprintf(ret_text, text_size, "ring.pbx is not set");
        return WP_E_CONFIG;
    }
    if (kind != WP_CALL_KIND_PROBE && !wp_ring_allow_matches(ring->allow, to)) {
        snprintf(ret_text, text_size, "the number does not match ring.allow");
        return WP_E_DENIED;
    }
    struct wp_ring_credentials credentials;
    WP_TRY(wp_ring_credentials_read(settings, ring->credentials_file, &credentials, ret_text, text_size));
    COPY(order->username, credentials.username);
    COPY(order->password, credentials.password);
    explicit_bzero(&credentials, sizeof credentials);
    COPY(order->realm, ring->realm);
    COPY(order->local_address, ring->local_address);
    COPY(order->domain, ring->domain);
    COPY(order->caller_id, ring->caller_id);
    COPY(order->audio, ring->audio);
    COPY(order->to, to);
    const char *problem = wp_call_order_problem(order);
    if (problem) {
        snprintf(ret_text, text_size, "ring: %s", problem);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

[[nodiscard]] static int calls_check(
    const struct wp_bridge_config *settings, char *ret_text, size_t text_size)
{
    const char *list = settings->ring.allow;
    struct wp_slice invalid = wp_ring_allow_find_invalid(list);
    if (invalid.size == 0 && wp_bridge_list_next(&list).size == 0) {
        invalid = wp_text_slice(settings->ring.allow);
    }
    if (invalid.size > 0) {
        snprintf(ret_text, text_size,
            "ring.allow must list patterns such as 4XXX or +447XXXXXXXXX, not \"%.*s\"", (int)invalid.size,
            (const char *)invalid.data);
        return WP_E_CONFIG;
    }
    if (wp_ring_config_simulates(&settings->ring)) {
        return WP_OK;
    }
    struct wp_call_order order;
    int error = wp_ring_order_make(
        settings, WP_CALL_KIND_PROBE, "", &(struct wp_call_senders){0}, &order, ret_text, text_size);
    explicit_bzero(&order, sizeof order);
    return error;
}

static bool route_uses(const struct wp_ring_route_config *route, const char *placeholder)
{
    return strstr(route->url, placeholder) || strstr(route->headers, placeholder) ||
           strstr(route->body, placeholder);
}

[[nodiscard]] static int route_check(const struct wp_bridge_config *settings,
    const struct wp_ring_route_config *route, char *ret_text, size_t text_size)
{
    const char *problem = wp_template_problem(route);
    if (!problem && !wp_http_client_url_valid(route->url)) {
        problem = "url is not a valid URL";
    }
    if (!problem && route->ca[0] && access(route->ca, R_OK) != 0) {
        problem = "the file in ca cannot be read";
    }
    char text[1024];
    struct wp_ring_credentials credentials;
    if (!problem &&
        wp_ring_credentials_read(settings, route->credentials_file, &credentials, text, sizeof text)) {
        problem = text;
    }
    if (!problem && !credentials.username[0] &&
        (route_uses(route, "{username}") || route_uses(route, "{basic}"))) {
        problem = "credentials_file must have the user name and the password, each on its own line";
    }
    explicit_bzero(&credentials, sizeof credentials);
    if (problem) {
        snprintf(ret_text, text_size, "route \"%s\": %s", route->name, problem);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

int wp_ring_settings_check(const struct wp_bridge_config *settings, char *ret_text, size_t text_size)
{
    if (settings->ring.pbx[0]) {
        WP_TRY(calls_check(settings, ret_text, text_size));
    }
    for (uint32_t i = 0; i < settings->ring.routes_count; i++) {
        WP_TRY(route_check(settings, &settings->ring.routes[i], ret_text, text_size));
    }
    return WP_OK;
}
