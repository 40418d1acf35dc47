/* Each route has its own HTTP client, so one that hangs delays no other. An HTTP client starts with its first
 * text. */
#include "bridge/ring/texter.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/try.h"
#include "bridge/net/http_client.h"
#include "bridge/ring/streak.h"
#include "bridge/ring/template.h"
#include "bridge/wctp/xml.h"

struct pending {
    struct wp_http_client_request request; /* First, so that the request leads back here. */
    struct wp_template_request rendered;
    LIST_ENTRY(pending) next;
    struct route *route;
    char to[WP_RING_TARGET_SIZE];
    void (*done)(void *context, enum wp_text_outcome outcome, const char *problem);
    void *context;
};

struct route {
    struct wp_http_client *client;
    LIST_HEAD(, pending) pending;
    unsigned pending_count;
    struct wp_streak failures;
};

struct wp_texter {
    uv_loop_t *loop;
    const struct wp_bridge_config *settings;
    struct route routes[]; /* In the order of the configuration. */
};

struct wp_texter *wp_texter_create(uv_loop_t *loop, const struct wp_bridge_config *settings)
{
    struct wp_texter *texter = calloc(1, sizeof *texter + settings->ring.routes_count * sizeof(struct route));
    if (texter) {
        texter->loop = loop;
        texter->settings = settings;
    }
    return texter;
}

void wp_ring_sentence_write(const struct wp_ring_text *text, char ret_sentence[WP_RING_SENTENCE_SIZE])
{
    static const char *const openings[] = {[WP_CALL_KIND_WAITING] = "A STAT page is waiting",
        [WP_CALL_KIND_UNANSWERED] = "A STAT page is unanswered",
        [WP_CALL_KIND_TEST] = "This is a test of STAT paging"};
    WP_ASSERT(text->kind < WP_CALL_KIND_PROBE);
    char *end = stpcpy(ret_sentence, openings[text->kind]);
    for (unsigned i = 0; i < WP_RING_SENDERS_MAX && text->senders.numbers[i][0]; i++) {
        if (i > 0) {
            end = stpcpy(end, ". Another STAT");
        }
        if (strcmp(text->senders.numbers[i], WP_CALL_UNLISTED) == 0) {
            end = stpcpy(end, ". See Wardpost for its sender");
        } else {
            end = stpcpy(stpcpy(end, ". Call "), text->senders.numbers[i]);
        }
    }
    end = stpcpy(end, ".");
    struct tm local;
    if (text->sent_s && localtime_r(&text->sent_s, &local)) {
        size_t room = WP_RING_SENTENCE_SIZE - (size_t)(end - ret_sentence);
        end[strftime(end, room, " Sent %d %b %H:%M %Z.", &local)] = '\0';
    }
}

[[nodiscard]] static int text_render(const struct wp_texter *texter, const struct wp_ring_route_config *route,
    const struct wp_ring_text *text, struct wp_template_request *request, char *ret_text, size_t text_size)
{
    struct {
        struct wp_ring_credentials credentials;
        char pair[sizeof(struct wp_ring_credentials)], basic[2 * sizeof(struct wp_ring_credentials)];
    } secret;
    WP_TRY(wp_ring_credentials_read(
        texter->settings, route->credentials_file, &secret.credentials, ret_text, text_size));
    const char *end =
        stpcpy(stpcpy(stpcpy(secret.pair, secret.credentials.username), ":"), secret.credentials.password);
    sodium_bin2base64(secret.basic, sizeof secret.basic, (const uint8_t *)secret.pair,
        (size_t)(end - secret.pair), sodium_base64_VARIANT_ORIGINAL);
    char sentence[WP_RING_SENTENCE_SIZE], id[25];
    uint8_t random[12];
    wp_ring_sentence_write(text, sentence);
    const char *number = text->senders.numbers[0];
    if (!number[0] || strcmp(number, WP_CALL_UNLISTED) == 0) {
        number = "0"; /* A numeric pager may not sound for an empty page. */
    }
    randombytes_buf(random, sizeof random);
    const char *const values[WP_TEMPLATE_PLACEHOLDER_COUNT] = {[WP_TEMPLATE_TO] = text->to,
        [WP_TEMPLATE_TEXT] = sentence,
        [WP_TEMPLATE_NUMBER] = number,
        [WP_TEMPLATE_ID] = sodium_bin2hex(id, sizeof id, random, sizeof random),
        [WP_TEMPLATE_USERNAME] = secret.credentials.username,
        [WP_TEMPLATE_PASSWORD] = secret.credentials.password,
        [WP_TEMPLATE_BASIC] = secret.basic};
    int error = WP_E_INVALID;
    if (text->to[0]) {
        error = wp_template_render(route, values, request);
    }
    explicit_bzero(&secret, sizeof secret);
    if (error) {
        snprintf(ret_text, text_size, "the target or the credentials cannot be put into the request");
    }
    return error;
}

static void pending_free(struct pending *pending)
{
    WP_ASSERT(pending->route->pending_count > 0);
    pending->route->pending_count--;
    LIST_REMOVE(pending, next);
    explicit_bzero(pending, sizeof *pending);
    free(pending);
}

/* A paging terminal reports a temporary failure as WCTP 6xx, usually in HTTP 200. */
static bool is_temporary(struct wp_slice response)
{
    struct wp_xml_document document;
    (void)wp_xml_read(response, wp_slice(NULL, 0), &document);
    const struct wp_xml_element *failure = document.root;
    if (failure && strcasecmp(failure->name, "wctp-Failure") != 0) {
        failure = wp_xml_find(failure, "wctp-Failure");
    }
    long code = strtol(wp_xml_attribute(failure, "errorCode"), NULL, 10);
    wp_xml_free(&document);
    return code / 100 == 6;
}

static enum wp_text_outcome response_take(const struct pending *pending, const char *problem)
{
    struct wp_streak *failures = &pending->route->failures;
    unsigned status = pending->request.status;
    if (!problem) {
        *failures = (struct wp_streak){0};
        return WP_TEXT_ACCEPTED;
    }
    if (pending->request.is_deferred) {
        return WP_TEXT_DEFERRED;
    }
    wp_streak_add(failures, pending->to, status);
    /* No target causes silence, a redirect or a refused login. */
    if (status == 0 || status / 100 == 3 || status == 401 || wp_streak_is_outage(failures)) {
        return WP_TEXT_ROUTE_FAILED;
    }
    return WP_TEXT_REFUSED;
}

static void on_posted(struct wp_http_client_request *request, const char *problem)
{
    struct pending *pending = (struct pending *)request;
    void (*done)(void *context, enum wp_text_outcome outcome, const char *problem) = pending->done;
    enum wp_text_outcome outcome = response_take(pending, problem);
    void *context = pending->context;
    pending_free(pending);
    done(context, outcome, problem);
}

/* Returns the number of routes if none has this name. */
static uint32_t route_find(const struct wp_ring_config *ring, const char *name)
{
    uint32_t index = 0;
    while (index < ring->routes_count && strcmp(ring->routes[index].name, name) != 0) {
        index++;
    }
    return index;
}

static bool route_uses(const struct wp_ring_route_config *route, const char *placeholder)
{
    return strstr(route->url, placeholder) || strstr(route->headers, placeholder) ||
           strstr(route->body, placeholder);
}

unsigned wp_texter_numbers_max(const struct wp_texter *texter, const char *route)
{
    const struct wp_ring_config *ring = &texter->settings->ring;
    uint32_t index = route_find(ring, route);
    if (index < ring->routes_count && !route_uses(&ring->routes[index], "{text}")) {
        return 1;
    }
    return WP_RING_SENDERS_MAX;
}

int wp_texter_send(
    struct wp_texter *texter, const struct wp_ring_text *text, char *ret_text, size_t text_size)
{
    const struct wp_ring_config *ring = &texter->settings->ring;
    uint32_t index = route_find(ring, text->route);
    if (index == ring->routes_count) {
        snprintf(ret_text, text_size, "this bridge has no such route");
        return WP_E_NOT_FOUND;
    }
    const struct wp_ring_route_config *config = &ring->routes[index];
    struct route *route = &texter->routes[index];
    if (route->pending_count == WP_TEXTER_PENDING_MAX) {
        snprintf(ret_text, text_size, "too many texts are queued for this route");
        return WP_E_FULL;
    }
    snprintf(ret_text, text_size, "out of memory");
    if (!route->client) {
        route->client = wp_http_client_create(texter->loop, NULL, NULL, NULL, NULL, NULL);
    }
    struct pending *pending = malloc(sizeof *pending);
    if (!route->client || !pending) {
        free(pending);
        return WP_E_NOMEM;
    }
    *pending = (struct pending){.request = {.method = config->method,
                                    .url = pending->rendered.url,
                                    .headers = pending->rendered.headers,
                                    .body = pending->rendered.body,
                                    .ca = config->ca,
                                    .expect = config->expect,
                                    .done = on_posted,
                                    .is_temporary = is_temporary},
        .route = route,
        .done = text->done,
        .context = text->context};
    snprintf(pending->to, sizeof pending->to, "%s", text->to);
    LIST_INSERT_HEAD(&route->pending, pending, next);
    route->pending_count++;
    int error = text_render(texter, config, text, &pending->rendered, ret_text, text_size);
    if (!error) {
        error = wp_http_client_send(route->client, &pending->request);
    }
    if (error) {
        pending_free(pending);
    }
    return error;
}

void wp_texter_stop(struct wp_texter *texter)
{
    for (uint32_t i = 0; i < texter->settings->ring.routes_count; i++) {
        if (texter->routes[i].client) {
            wp_http_client_stop(texter->routes[i].client);
        }
    }
}

void wp_texter_destroy(struct wp_texter **texter)
{
    struct wp_texter *taken = *texter;
    *texter = NULL;
    for (uint32_t i = 0; taken && i < taken->settings->ring.routes_count; i++) {
        wp_http_client_destroy(&taken->routes[i].client);
        for (struct pending *pending = LIST_FIRST(&taken->routes[i].pending), *later; pending;
            pending = later) {
            later = LIST_NEXT(pending, next);
            pending_free(pending);
        }
    }
    free(taken);
}
