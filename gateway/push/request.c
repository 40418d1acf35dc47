#include "gateway/push/request.h"

#include <inttypes.h>
#include <jansson.h>
#include <netinet/in.h>
#include <string.h>

#include "base/ca_bundle.h"
#include "base/clock.h"
#include "gateway/push/encrypt.h"
#include "gateway/push/wording.h"

#define RESPONSE_SIZE_MAX 16384U
#define SECRET_SIZE_MIN 32U
#define SECRET_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_+/=%"

/* The text is a Declarative Web Push message, which Safari can display without the service worker. */
static bool body_make(const Wp__Push *push, uint8_t ret_body[WP_PUSH_BODY_SIZE])
{
    const struct wp_push_wording *wording = wp_push_wording_of(push);
    char text[WP_PUSH_TEXT_SIZE];
    json_t *tag = push->position ? json_sprintf("%s-%" PRIu64, wording->kind, push->position) : NULL;
    /* Safari reports a tap only by opening this address. One that ends with "=" asks for the kind. */
    const char *app = push->subscription->app;
    const char *equals = strrchr(app, '=');
    json_t *navigate = json_sprintf("%s%s", app, equals && !equals[1] ? wording->kind : "");
    json_t *message = json_pack("{s:i, s:{s:s, s:s, s:o, s:b, s:s}, s:o*}", "web_push", 8030, "notification",
        "title", wording->title, "body", wording->body, "navigate", navigate, "silent", false, "data",
        wording->kind, "tag", tag);
    size_t size = json_dumpb(message, text, sizeof text, JSON_COMPACT);
    json_decref(message);
    return size > 0 && size < sizeof text &&
           wp_push_encrypt(push->subscription, wp_slice(text, size), ret_body);
}

static bool header_add(struct wp_push_request *request, const char *line)
{
    struct curl_slist *longer = line ? curl_slist_append(request->headers, line) : NULL;
    request->headers = longer ? longer : request->headers;
    return longer != NULL;
}

static bool headers_make(struct wp_push_request *request, struct wp_vapid *vapid)
{
    Wp__PushKind kind = request->push->kind;
    bool collapses = kind == WP__PUSH_KIND__PUSH_ROUTINE && !request->endpoint.apple;
    return header_add(request, wp_vapid_header(vapid, request->endpoint.origin, wp_clock_wall_ms() / 1000)) &&
           header_add(request, "Content-Type: application/octet-stream") &&
           header_add(request, "Content-Encoding: aes128gcm") && header_add(request, "Urgency: high") &&
           header_add(request, kind == WP__PUSH_KIND__PUSH_TEST ? "TTL: 60" : "TTL: 86400") &&
           (!collapses || header_add(request, "Topic: messages"));
}

/* The address is checked here, after resolution, so that DNS cannot point a vendor's name into the hospital.
 */
static curl_socket_t socket_open(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    (void)purpose;
    struct wp_push_request *request = context;
    const uint8_t *bytes = (const uint8_t *)address + offsetof(struct curl_sockaddr, addr);
    struct wp_slice ip = {0};
    if (address->family == AF_INET) {
        ip = wp_slice(bytes + offsetof(struct sockaddr_in, sin_addr), sizeof(struct in_addr));
    } else if (address->family == AF_INET6) {
        ip = wp_slice(bytes + offsetof(struct sockaddr_in6, sin6_addr), sizeof(struct in6_addr));
    }
    request->address_refused = request->public_only && !wp_push_address_public(ip);
    return request->address_refused ? CURL_SOCKET_BAD
                                    : wp_push_sockets_open(request->sockets, request->endpoint.origin,
                                          address, wp_clock_mono_us() / 1000);
}

static void reason_append(struct wp_push_request *request, struct wp_slice text)
{
    size_t size = strlen(request->reason);
    for (size_t i = 0; i < text.size && size < sizeof request->reason - 1; i++) {
        uint8_t letter = text.data[i];
        request->reason[size++] = (char)(letter >= ' ' && letter <= '~' ? letter : ' ');
    }
}

static size_t response_count(const char *data, size_t size, size_t count, void *context)
{
    (void)data;
    struct wp_push_request *request = context;
    request->received += size * count;
    return request->received <= RESPONSE_SIZE_MAX ? size * count : 0;
}

static size_t body_receive(const char *data, size_t size, size_t count, void *context)
{
    reason_append(context, wp_slice(data, size * count));
    return response_count(data, size, count, context);
}

bool wp_push_request_begin(
    struct wp_push_request *request, const char *proxy, struct curl_blob authorities, struct wp_vapid *vapid)
{
    uint8_t body[WP_PUSH_BODY_SIZE];
    CURL *handle = request->handle = curl_easy_init();
    if (!handle || !body_make(request->push, body) || !headers_make(request, vapid)) {
        return false;
    }
    request->public_only = !proxy[0] && !request->endpoint.listed;
    curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, socket_open);
    curl_easy_setopt(handle, CURLOPT_OPENSOCKETDATA, request);
    curl_easy_setopt(handle, CURLOPT_HTTPHEADER, request->headers);
    curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE, (long)sizeof body);
    curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, body_receive);
    curl_easy_setopt(handle, CURLOPT_WRITEDATA, request);
    curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, response_count);
    curl_easy_setopt(handle, CURLOPT_HEADERDATA, request);
    curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, (long)WP_PUSH_TIMEOUT_MS);
    curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L); /* A timeout does not wait for the resolver. */
    curl_easy_setopt(handle, CURLOPT_PIPEWAIT, 1L);
    /* Setting both proxy options, even to "", overrides the environment. Redirects are off by default. */
    return !curl_easy_setopt(handle, CURLOPT_PROXY, proxy) &&
           !curl_easy_setopt(handle, CURLOPT_NOPROXY, "") &&
           !curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "https") &&
           !curl_easy_setopt(handle, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           !curl_easy_setopt(handle, CURLOPT_PROXY_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           !curl_easy_setopt(handle, CURLOPT_CAINFO, wp_ca_bundle_path()) &&
           !curl_easy_setopt(handle, CURLOPT_PROXY_CAINFO, wp_ca_bundle_path()) &&
           !curl_easy_setopt(handle, CURLOPT_URL, request->push->subscription->endpoint) &&
           !curl_easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, (const char *)body) &&
           !(authorities.len > 0 && curl_easy_setopt(handle, CURLOPT_CAINFO_BLOB, &authorities));
}

static Wp__PushState outcome_of(long status)
{
    /* Microsoft's service throttles with 406. */
    if (status < 200 || status == 406 || status == 408 || status == 429 || status >= 500) {
        return WP__PUSH_STATE__PUSH_UNREACHABLE;
    }
    if (status == 404 || status == 410) {
        return WP__PUSH_STATE__PUSH_GONE;
    }
    return status < 300 ? WP__PUSH_STATE__PUSH_ON : WP__PUSH_STATE__PUSH_REFUSED;
}

/* A service may quote the endpoint or the VAPID token, so long runs of their letters are replaced by "*". */
static void secrets_mask(char *text)
{
    for (char *at = text; *at; at++) {
        size_t size = strspn(at, SECRET_LETTERS);
        if (size >= SECRET_SIZE_MIN) {
            *at = '*';
            memmove(at + 1, at + size, strlen(at + size) + 1);
        }
    }
}

const char *wp_push_request_end(struct wp_push_request *request, CURLcode code, Wp__PushReply *reply)
{
    long status = 0;
    long proxy_status = 0;
    curl_off_t retry_after_s = 0;
    if (request->handle) {
        curl_easy_getinfo(request->handle, CURLINFO_RESPONSE_CODE, &status);
        curl_easy_getinfo(request->handle, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
        curl_easy_getinfo(request->handle, CURLINFO_RETRY_AFTER, &retry_after_s);
        struct curl_header *header = NULL; /* Microsoft's service gives its reason in a header. */
        if (!curl_easy_header(request->handle, "X-WNS-Error-Description", 0, CURLH_HEADER, -1, &header)) {
            reason_append(request, wp_text_slice(header->value));
        }
    }
    if (code == CURLE_OPERATION_TIMEDOUT) {
        /* A young connection is spared: it may be the one that has just replaced the silent one. */
        wp_push_sockets_shut_down(
            request->sockets, request->endpoint.origin, wp_clock_mono_us() / 1000 - WP_PUSH_TIMEOUT_MS / 2);
    }
    curl_easy_cleanup(request->handle);
    curl_slist_free_all(request->headers);
    request->handle = NULL;
    request->headers = NULL;
    reply->outcome = outcome_of(status);
    reply->http_status = (uint32_t)status;
    if (retry_after_s > 0) {
        reply->retry_after_s = retry_after_s < UINT32_MAX ? (uint32_t)retry_after_s : UINT32_MAX;
    }
    if (status > 0) {
        secrets_mask(request->reason);
        return request->reason[0] ? request->reason : "the service gave no reason";
    }
    if (proxy_status >= 300) {
        return "the proxy refused the connection";
    }
    return request->address_refused ? "the host has a private address and is not in push.hosts"
                                    : curl_easy_strerror(code);
}
