/* Each request is an exchange, and its connection is suspended while that waits for the cluster.
 *
 * 1. libmicrohttpd's time-out restarts with every byte, so connections have deadlines of their own here.
 * 2. libmicrohttpd drops a request whose client resets the connection, so it gets a proxy's socket.
 * 3. It also drops what it has buffered of a body when it reads the end of the connection. So a body is
 * always taken, and it is the proxy that pauses while the exchange waits. */
#include "bridge/net/web.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "bridge/core/report.h"
#include "bridge/net/socket_proxy.h"
#include "node/http/management_socket.h"
#include "node/http/respond.h"
#include "node/http/server.h"
#include "node/tls/https.h"

#define SWEEP_MS 250u
#define BACKLOG 1024
/* Most clients read the answer only once they have sent the body, so a refused one is read and discarded. One
 * that is announced as larger than this is not. A chunked one is, until its deadline: libmicrohttpd cannot
 * respond in the middle of a body. */
#define DISCARD_SIZE_MAX (16U << 20)

/* MHD_USE_NO_THREAD_SAFETY, which the header of libmicrohttpd 0.9.75 lacks. */
#define USE_NO_THREAD_SAFETY (1U << 19)

/* It lives until both its proxy and its connection are closed. */
struct web_client {
    struct wp_socket_proxy proxy; /* First, so that it leads back to the client. */
    LIST_ENTRY(web_client) next;
    struct wp_bridge_web *web;
    struct MHD_Connection *connection; /* NULL once libmicrohttpd has closed it. */
    struct wp_bridge_pass pass;
    uint64_t deadline_ms;
    struct wp_exchange *exchange; /* Of the current request. */
    bool body_ended, requested, suspended;
    bool idle; /* Between two requests. */
};

struct wp_bridge_web {
    struct wp_bridge_web_config config;
    const struct wp_bridge_config *settings;
    struct wp_http_handler handler;
    struct MHD_Daemon *daemon;
    struct web_client *adding; /* During MHD_add_connection. */
    uv_tcp_t listener;
    uv_poll_t poll;
    uv_idle_t idle;
    uv_timer_t timer;
    unsigned references; /* Open handles, and clients. */
    LIST_HEAD(, web_client) clients;
};

static void on_idle(uv_idle_t *idle);

static void daemon_run(struct wp_bridge_web *web)
{
    MHD_UNSIGNED_LONG_LONG timeout_ms;
    MHD_run(web->daemon);
    if (MHD_get_timeout(web->daemon, &timeout_ms) == MHD_YES && timeout_ms == 0) {
        uv_idle_start(&web->idle, on_idle);
    } else {
        uv_idle_stop(&web->idle);
    }
}

static void on_idle(uv_idle_t *idle)
{
    daemon_run(idle->data);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    daemon_run(poll->data);
}

static void deadline_set(struct web_client *client, uint32_t seconds)
{
    client->deadline_ms = uv_now(client->web->config.loop) + (uint64_t)seconds * 1000;
}

static bool is_waiting(const struct web_client *client)
{
    return client->exchange && wp_exchange_phase(client->exchange) == WP_EXCHANGE_WAITING;
}

static void on_sweep(uv_timer_t *timer)
{
    struct wp_bridge_web *web = timer->data;
    for (struct web_client *client = LIST_FIRST(&web->clients); client; client = LIST_NEXT(client, next)) {
        if (is_waiting(client) || uv_now(timer->loop) < client->deadline_ms) {
            continue;
        }
        if (!client->idle) {
            wp_bridge_report(WP_REPORT_TIMED_OUT, NULL, &client->pass.address,
                "the request was not transmitted within limits.message_s");
        }
        client->deadline_ms = UINT64_MAX;
        wp_socket_proxy_close(&client->proxy);
    }
}

static void web_release(struct wp_bridge_web *web)
{
    if (--web->references == 0) {
        free(web);
    }
}

static void client_release(struct web_client *client)
{
    if (client->connection || client->proxy.handles > 0) {
        return;
    }
    if (client->web) {
        LIST_REMOVE(client, next);
        wp_bridge_gate_leave(client->web->config.gate, &client->pass);
        web_release(client->web);
    }
    free(client);
}

static void on_proxy_closed(struct wp_socket_proxy *proxy)
{
    client_release((struct web_client *)proxy);
}

static void on_accept(uv_stream_t *listener, int status)
{
    struct wp_bridge_web *web = listener->data;
    if (status != 0) {
        return;
    }
    struct web_client *client = calloc(1, sizeof *client);
    if (!client) { /* libuv would never accept another connection on this listener. */
        wp_log(WP_LOG_ERROR, "out_of_memory", "listener=%s", web->config.name);
        abort();
    }
    struct sockaddr_storage *address = &client->pass.address;
    client->proxy.closed = on_proxy_closed;
    int fd = -1;
    if (wp_socket_proxy_accept(&client->proxy, listener, address) &&
        wp_bridge_gate_admits(web->config.gate, address)) {
        fd = wp_socket_proxy_start(&client->proxy);
    }
    if (fd < 0) {
        wp_socket_proxy_close(&client->proxy);
        return;
    }
    client->web = web;
    web->references++;
    deadline_set(client, web->settings->limits.message_s);
    LIST_INSERT_HEAD(&web->clients, client, next);
    wp_bridge_gate_enter(web->config.gate, &client->pass);
    web->adding = client;
    /* It closes the socket if it fails, and the proxy then closes too. */
    (void)MHD_add_connection(web->daemon, fd, (struct sockaddr *)address, sizeof *address);
    web->adding = NULL;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **connection_context,
    enum MHD_ConnectionNotificationCode code)
{
    struct wp_bridge_web *web = context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        WP_ASSERT(web->adding); /* A daemon without threads adds a connection at once. */
        *connection_context = web->adding;
        web->adding->connection = connection;
        return;
    }
    struct web_client *client = *connection_context;
    wp_exchange_destroy(&client->exchange);
    client->connection = NULL;
    client_release(client);
}

static bool has_ended(const struct web_client *client)
{
    return wp_exchange_phase(client->exchange) == WP_EXCHANGE_ENDED;
}

static void on_wake(void *owner)
{
    struct web_client *client = owner;
    if (is_waiting(client)) {
        return;
    }
    deadline_set(client, client->web->settings->limits.message_s);
    wp_socket_proxy_pause(&client->proxy, false);
    if (client->suspended) {
        client->suspended = false;
        MHD_resume_connection(client->connection);
        uv_idle_start(&client->web->idle, on_idle);
    }
}

static bool peer_has_closed(void *owner)
{
    const struct web_client *client = owner;
    return wp_socket_proxy_peer_has_closed(&client->proxy);
}

static const char *header_get(void *connection, const char *name)
{
    return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

static const char *argument_get(void *connection, const char *name)
{
    return MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, name);
}

struct argument_search {
    unsigned skipped; /* How many are still to be skipped. */
    struct wp_bridge_argument found;
};

static enum MHD_Result on_argument(
    void *context, enum MHD_ValueKind kind, const char *name, const char *value)
{
    struct argument_search *search = context;
    (void)kind;
    if (search->skipped-- > 0) {
        return MHD_YES;
    }
    search->found = (struct wp_bridge_argument){name, value};
    return MHD_NO;
}

static struct wp_bridge_argument argument_at(void *connection, unsigned index)
{
    struct argument_search search = {.skipped = index};
    MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, on_argument, &search);
    return search.found;
}

static const struct wp_adapter *adapter_find(const struct wp_adapter *const *adapters, const char *path)
{
    const struct wp_adapter *found = NULL;
    for (; *adapters; adapters++) {
        const char *own = (*adapters)->path;
        size_t size = own ? strlen(own) : 0;
        if (own && strncmp(path, own, size) == 0 && (size == 0 || path[size] == '\0' || path[size] == '/') &&
            (!found || size > strlen(found->path))) {
            found = *adapters;
        }
    }
    WP_ASSERT(found != NULL);
    return found;
}

static enum MHD_Result respond(struct web_client *client)
{
    struct wp_bridge_response response = wp_exchange_response(client->exchange);
    const struct wp_buffer *body = wp_exchange_output(client->exchange);
    /* A sender that has to wait gives up its connection, which its next STAT may need. One that has closed
     * may have left further requests. */
    bool waits =
        (response.status == MHD_HTTP_TOO_MANY_REQUESTS || response.status == MHD_HTTP_SERVICE_UNAVAILABLE) &&
        !peer_has_closed(client);
    const struct wp_http_header headers[] = {{"Content-Type", response.type}, {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"}, {"Connection", waits ? "close" : NULL},
        {response.header, response.value}, {0}};
    return response.status ? wp_http_respond(client->connection, response.status,
                                 wp_http_response_copy(body->data, body->size), headers)
                           : MHD_NO;
}

static enum MHD_Result request_begin(struct web_client *client, const struct wp_bridge_request *request)
{
    const struct wp_bridge_web *web = client->web;
    const struct wp_bridge_peer peer = {.address = client->pass.address, .tls = web->config.tls};
    const char *length = header_get(client->connection, "Content-Length");
    size_t body_size = length ? strtoull(length, NULL, 10) : 0;
    client->exchange = wp_exchange_create(
        web->config.host, adapter_find(web->config.adapters, request->path), &peer, on_wake, client);
    if (!client->exchange) {
        return MHD_NO;
    }
    wp_exchange_watch_peer(client->exchange, peer_has_closed);
    client->idle = client->body_ended = client->requested = false;
    deadline_set(client, web->settings->limits.message_s);
    wp_exchange_head(client->exchange, request, body_size);
    bool unread = body_size > DISCARD_SIZE_MAX || header_get(client->connection, "Expect");
    return has_ended(client) && unread ? respond(client) : MHD_YES;
}

/* A request target may be a whole URL (RFC 9112 section 3.2.2). */
static const char *path_of(const char *target)
{
    if (strncasecmp(target, "http://", strlen("http://")) != 0 &&
        strncasecmp(target, "https://", strlen("https://")) != 0) {
        return target;
    }
    const char *path = strchr(strstr(target, "//") + 2, '/');
    return path ? path : "/";
}

/* Called for the head of a request, for each piece of its body, at its end, and again when it is resumed. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context)
{
    struct web_client *client =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    const struct wp_bridge_request request = {.method = method,
        .path = path_of(path),
        .context = connection,
        .header = header_get,
        .argument = argument_get,
        .argument_at = argument_at};
    (void)context;
    (void)version;
    if (!*request_context) {
        *request_context = client;
        return request_begin(client, &request);
    }
    if (*data_size > 0) {
        wp_exchange_input(client->exchange, wp_slice(data, *data_size));
        *data_size = 0;
        wp_socket_proxy_pause(&client->proxy, is_waiting(client));
        return MHD_YES;
    }
    /* It is suspended only in the second call after the body, when libmicrohttpd has stopped reading.
     * Otherwise that would read on after the resumption, and drop a client that has closed its sending side.
     */
    if (client->body_ended && is_waiting(client)) {
        client->suspended = true;
        MHD_suspend_connection(connection);
        return MHD_YES;
    }
    client->body_ended = true;
    if (!client->requested && !is_waiting(client)) {
        client->requested = true;
        wp_exchange_request(client->exchange, &request);
    }
    return has_ended(client) ? respond(client) : MHD_YES;
}

static void on_request_end(void *context, struct MHD_Connection *connection, void **request_context,
    enum MHD_RequestTerminationCode code)
{
    struct web_client *client = *request_context;
    (void)context;
    (void)connection;
    (void)code;
    *request_context = NULL;
    if (client) {
        wp_exchange_destroy(&client->exchange);
        client->idle = true;
        deadline_set(client, client->web->settings->limits.idle_s);
    }
}

static void on_refusal(struct MHD_Connection *connection, const char *reason)
{
    const struct web_client *client =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    wp_bridge_report(WP_REPORT_MALFORMED, NULL, &client->pass.address, reason);
}

static void on_closed(uv_handle_t *handle)
{
    web_release(handle->data);
}

static unsigned daemon_flags(bool tls)
{
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;
    if (tls) {
        flags |= MHD_USE_TLS;
    }
    /* Version 1.0 would otherwise add a connection only in its next run. */
    if (wp_http_library_is_v1()) {
        flags |= USE_NO_THREAD_SAFETY;
    }
    return flags;
}

int wp_bridge_web_create(const struct wp_bridge_web_config *config, struct wp_bridge_web **ret_web,
    char *ret_text, size_t text_size)
{
    int fd;
    int error = wp_http_listen(config->name, config->address, false, &fd, ret_text, text_size);
    if (error) {
        return error;
    }
    struct wp_bridge_web *web = calloc(1, sizeof *web);
    if (!web) {
        close(fd);
        return WP_E_NOMEM;
    }
    char bound[64] = "";
    wp_management_address_format(fd, bound, sizeof bound);
    web->config = *config;
    web->settings = config->host->senders->config;
    web->handler = (struct wp_http_handler){on_request, on_request_end, web, on_refusal};
    /* At its own limit libmicrohttpd would refuse connections in silence, so the gate's must come first. */
    web->daemon = WP_HTTP_SERVER_START(daemon_flags(config->tls), &web->handler, MHD_OPTION_STRICT_FOR_CLIENT,
        wp_http_lenient_strictness(), MHD_OPTION_CONNECTION_LIMIT, web->settings->limits.connections_max + 1,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, web,
        config->tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END,
        wp_https_priorities(strcmp(web->settings->tls.version_min, "1.2") == 0),
        MHD_OPTION_HTTPS_CERT_CALLBACK2, wp_https_credentials_retrieve);
    if (!web->daemon || uv_poll_init(config->loop, &web->poll,
                            MHD_get_daemon_info(web->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd) != 0) {
        snprintf(ret_text, text_size, "%s: cannot start the server on \"%s\"", config->name, config->address);
        MHD_stop_daemon(web->daemon);
        close(fd);
        free(web);
        return WP_E_UNAVAILABLE;
    }
    uv_idle_init(config->loop, &web->idle);
    uv_timer_init(config->loop, &web->timer);
    uv_tcp_init(config->loop, &web->listener);
    web->listener.data = web->poll.data = web->idle.data = web->timer.data = web;
    web->references = 4;
    if (uv_tcp_open(&web->listener, fd) != 0 ||
        uv_listen((uv_stream_t *)&web->listener, BACKLOG, on_accept) != 0) {
        snprintf(ret_text, text_size, "%s: cannot listen on \"%s\"", config->name, config->address);
        wp_bridge_web_destroy(&web);
        return WP_E_UNAVAILABLE;
    }
    uv_poll_start(&web->poll, UV_READABLE, on_poll);
    uv_timer_start(&web->timer, on_sweep, SWEEP_MS, SWEEP_MS);
    wp_log(WP_LOG_INFO, "listening", "protocol=%s address=%s", config->name, bound);
    *ret_web = web;
    return WP_OK;
}

void wp_bridge_web_destroy(struct wp_bridge_web **web)
{
    struct wp_bridge_web *taken = *web;
    *web = NULL;
    if (taken) {
        MHD_run(taken->daemon); /* It sends the last answers. */
        uv_close((uv_handle_t *)&taken->listener, on_closed);
        uv_close((uv_handle_t *)&taken->poll, on_closed);
        uv_close((uv_handle_t *)&taken->idle, on_closed);
        uv_close((uv_handle_t *)&taken->timer, on_closed);
        MHD_stop_daemon(taken->daemon);
        for (struct web_client *client = LIST_FIRST(&taken->clients); client;
            client = LIST_NEXT(client, next)) {
            wp_socket_proxy_close(&client->proxy);
        }
    }
}
