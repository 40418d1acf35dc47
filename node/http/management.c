/* HTTP for people and scrapers.
 *
 * 1. The TCP address serves only reading (health, metrics); commands go through the
 *    unix socket, whose authority is the kernel's word about the peer (node/operators.h).
 * 2. A body is kept only where a command may come (unix socket, /v1/), of who may do something, and only up
 *    to BODY_SIZE_MAX; more is read and thrown away so that the client gets its answer.
 * 3. Who may do nothing gets a sentence, and cannot keep others out: a user has USER_CONNECTIONS_MAX at most,
 *    and all of them together leave some to root and the user of this process.
 * 4. What may wait for another machine (names of users and groups) happens on the connection's own thread.
 * 5. Every answer that is not a success is JSON: {"error": slug, "message": sentence}. */
#include "node/http/management.h"

#include <jansson.h>
#include <microhttpd.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "node/http/management_socket.h"
#include "node/http/respond.h"
#include "node/http/server.h"
#include "proto/alarm.h"

#define BODY_SIZE_MAX (8u * 1024 * 1024)
#define CONNECTIONS_MAX 64u
#define USER_CONNECTIONS_MAX 8u
#define ADDRESS_CONNECTIONS_MAX 16u /* One remote machine must not crowd out the health checks. */
#define OTHERS_MAX (CONNECTIONS_MAX - 16u)
#define IDLE_TIMEOUT_S 30u
#define TYPE_JSON "application/json"
#define TYPE_TEXT "text/plain; charset=utf-8"
#define TYPE_METRICS "text/plain; version=0.0.4; charset=utf-8"

struct wp_management {
    struct wp_management_config config;
    char address[64];
    char socket_path[sizeof((struct sockaddr_un *)0)->sun_path];
    struct wp_http_handler tcp_handler, local_handler;
    struct MHD_Daemon *tcp;
    struct MHD_Daemon *local;
    pthread_mutex_t guard;    /* of what follows */
    uid_t others[OTHERS_MAX]; /* whose unix connections are open, without root's and our own user's */
    unsigned other_count;
};

/* Who is at the other end of a unix connection. */
struct operator
{
    uid_t uid;
    bool counted;    /* stands in `others` */
    bool identified; /* `role` and `name` are known */
    enum wp_role role;
    char name[WP_OPERATOR_NAME_SIZE];
};

/* One request while its body arrives. */
struct request {
    struct wp_buffer body;
    bool body_kept; /* else it is read and forgotten */
    bool too_large;
    bool no_memory;
};

static enum MHD_Result answer(struct MHD_Connection *connection, unsigned status, const char *type,
    const char *allow, const void *data, size_t size)
{
    const struct wp_http_header headers[] = {{"Content-Type", type}, {"Allow", allow}, {0}};
    return wp_http_respond(connection, status, wp_http_response_copy(data, size), headers);
}

static enum MHD_Result answer_error(
    struct MHD_Connection *connection, unsigned status, int error, const char *message)
{
    json_t *body = json_pack("{s:s, s:s}", "error", wp_error_slug(error), "message", message);
    char *text = body ? json_dumps(body, JSON_COMPACT) : NULL;
    enum MHD_Result result =
        text ? answer(connection, status, TYPE_JSON,
                   status == MHD_HTTP_METHOD_NOT_ALLOWED ? "GET, HEAD" : NULL, text, strlen(text))
             : MHD_NO;
    free(text);
    json_decref(body);
    return result;
}

static enum MHD_Result live_answer(struct wp_management *management, struct MHD_Connection *connection)
{
    (void)management;
    return answer(connection, MHD_HTTP_OK, TYPE_TEXT, NULL, "alive\n", 6);
}

static enum MHD_Result ready_answer(struct wp_management *management, struct MHD_Connection *connection)
{
    char why[256] = "not ready";
    const struct wp_management_config *config = &management->config;
    if (config->ready && !config->ready(config->context, why, sizeof why)) {
        return answer_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, WP_E_UNAVAILABLE, why);
    }
    return answer(connection, MHD_HTTP_OK, TYPE_TEXT, NULL, "ready\n", 6);
}

static enum MHD_Result trust_answer(struct wp_management *management, struct MHD_Connection *connection)
{
    const struct wp_management_config *config = &management->config;
    struct wp_buffer out = WP_BUFFER_INIT;
    enum MHD_Result result =
        config->trust && config->trust(config->context, &out) == WP_OK
            ? answer(connection, MHD_HTTP_OK, TYPE_JSON, NULL, out.data, out.size)
            : answer_error(connection, MHD_HTTP_NOT_FOUND, WP_E_NOT_FOUND, "no such path");
    wp_buffer_free(&out);
    return result;
}

static enum MHD_Result metrics_answer(struct wp_management *management, struct MHD_Connection *connection)
{
    const struct wp_management_config *config = &management->config;
    struct wp_buffer out = WP_BUFFER_INIT;
    if (config->before_metrics) {
        config->before_metrics(config->context);
    }
    int error = wp_metric_render(config->program, &out);
    if (!error) {
        error = wp_alarm_metric_render(&out);
    }
    enum MHD_Result result =
        error ? answer_error(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, error, wp_error_text(error))
              : answer(connection, MHD_HTTP_OK, TYPE_METRICS, NULL, out.data, out.size);
    wp_buffer_free(&out);
    return result;
}

static const struct page {
    const char *path;
    enum MHD_Result (*answer)(struct wp_management *management, struct MHD_Connection *connection);
} pages[] = {{"/livez", live_answer}, {"/readyz", ready_answer}, {"/metrics", metrics_answer},
    {"/trust", trust_answer}};

/* A request for one of the pages, or for nothing that we have. */
static enum MHD_Result page_answer(
    struct wp_management *management, struct MHD_Connection *connection, const char *path, const char *method)
{
    for (unsigned i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        if (strcmp(path, pages[i].path) != 0) {
            continue;
        }
        if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
            return answer_error(
                connection, MHD_HTTP_METHOD_NOT_ALLOWED, WP_E_INVALID, "this page is only read");
        }
        return pages[i].answer(management, connection);
    }
    return answer_error(connection, MHD_HTTP_NOT_FOUND, WP_E_NOT_FOUND, "no such page");
}

/* False: this user, or all others together, have as many connections as they may. */
static bool other_enter(struct wp_management *management, uid_t uid)
{
    unsigned own = 0;
    pthread_mutex_lock(&management->guard);
    for (unsigned i = 0; i < management->other_count; i++) {
        own += management->others[i] == uid;
    }
    bool room = own < USER_CONNECTIONS_MAX && management->other_count < OTHERS_MAX;
    if (room) {
        management->others[management->other_count++] = uid;
    }
    pthread_mutex_unlock(&management->guard);
    return room;
}

static void other_leave(struct wp_management *management, uid_t uid)
{
    pthread_mutex_lock(&management->guard);
    unsigned i = 0;
    while (management->others[i] != uid) {
        i++;
    }
    management->others[i] = management->others[--management->other_count];
    pthread_mutex_unlock(&management->guard);
}

/* On the thread that accepts everybody: only what the kernel knows at once. */
static void operator_came(struct wp_management *management, int fd, void **connection_context)
{
    struct operator* operator= calloc(1, sizeof *operator);
    *connection_context = operator;
    bool known = operator&& wp_operator_uid(fd, &operator->uid);
    bool ours = known && (operator->uid == 0 || operator->uid == geteuid());
    if (known && !ours) {
        operator->counted = other_enter(management, operator->uid);
    }
    if (!ours && !(known && operator->counted)) {
        shutdown(fd, SHUT_RDWR);
    }
}

/* A unix connection begins or ends. */
static void local_notified(void *context, struct MHD_Connection *connection, void **connection_context,
    enum MHD_ConnectionNotificationCode code)
{
    struct wp_management *management = context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        operator_came(management,
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
            connection_context);
        return;
    }
    struct operator* operator= * connection_context;
    if (operator&& operator->counted) {
        other_leave(management, operator->uid);
    }
    free(operator);
    *connection_context = NULL;
}

/* Who asks; NULL on a TCP connection. On the connection's thread. */
static const struct operator* asker(struct wp_management *management, struct MHD_Connection *connection)
{
    struct operator* operator= MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
        ->socket_context;
    if (operator&& !operator->identified) {
        int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        operator->role = wp_operator_identify(fd, &management->config.groups, operator->name);
        operator->identified = true;
    }
    return operator;
}

static enum MHD_Result command_answer(struct wp_management *management, struct MHD_Connection *connection,
    const char *path, const char *method, const struct request *request, const struct operator* operator)
{
    const struct wp_management_config *config = &management->config;
    if (request->too_large) {
        return answer_error(connection, MHD_HTTP_CONTENT_TOO_LARGE, WP_E_TOO_LARGE, "the body is over 8 MiB");
    }
    if (request->no_memory) {
        return answer_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, WP_E_NOMEM, wp_error_text(WP_E_NOMEM));
    }
    if (!config->handle) {
        return answer_error(connection, MHD_HTTP_NOT_FOUND, WP_E_NOT_FOUND, "this process takes no commands");
    }
    struct wp_management_request command = {
        method, path, {request->body.data, request->body.size}, connection, operator->name, operator->role };
    char name[WP_OPERATOR_NAME_SIZE];
    const char *person = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Wardpost-Person");
    if (person) {
        int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        memcpy(name, operator->name, sizeof name);
        if (!wp_operator_delegate(fd, &config->groups, person, name)) {
            return answer_error(connection, MHD_HTTP_FORBIDDEN, WP_E_DENIED,
                "only members of management.console_group may act for a person, who needs a valid login "
                "name");
        }
        command.actor = name;
        command.role = WP_OPERATOR_HELPDESK;
    }
    struct wp_buffer out = WP_BUFFER_INIT;
    int status = config->handle(config->context, &command, &out);
    enum MHD_Result result = answer(connection, (unsigned)status, TYPE_JSON, NULL, out.data, out.size);
    wp_buffer_free(&out);
    return result;
}

static void body_take(struct request *request, const char *data, size_t size)
{
    if (!request->body_kept || request->too_large || request->no_memory) {
        return;
    }
    if (size > BODY_SIZE_MAX - request->body.size) {
        request->too_large = true;
        wp_buffer_free(&request->body);
    } else if (wp_buffer_append(&request->body, data, size) != WP_OK) {
        request->no_memory = true;
        wp_buffer_free(&request->body);
    }
}

/* MHD calls this once at the head of a request, then for each piece of its body, then once at its end. */
static enum MHD_Result request_run(struct wp_management *management, struct MHD_Connection *connection,
    const char *path, const char *method, const char *data, size_t *data_size, void **request_context,
    bool local)
{
    struct request *request = *request_context;
    bool command = local && strncmp(path, "/v1/", 4) == 0;
    const struct operator* operator= asker(management, connection);
    bool denied = local && (!operator|| operator->role == WP_OPERATOR_NONE);
    if (!request) {
        *request_context = request = calloc(1, sizeof *request);
        if (request) {
            request->body_kept = command && !denied;
        }
        return request ? MHD_YES : MHD_NO;
    }
    if (*data_size > 0) {
        body_take(request, data, *data_size);
        *data_size = 0;
        return MHD_YES;
    }
    if (denied) {
        return answer_error(connection, MHD_HTTP_FORBIDDEN, WP_E_DENIED,
            "only root, the user of this process and members of the groups in its configuration may talk to "
            "it");
    }
    return command ? command_answer(management, connection, path, method, request, operator)
                   : page_answer(management, connection, path, method);
}

const char *wp_management_argument(const struct wp_management_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->arguments, MHD_GET_ARGUMENT_KIND, name);
}

static enum MHD_Result tcp_run(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context)
{
    (void)version;
    return request_run(context, connection, path, method, data, data_size, request_context, false);
}

static enum MHD_Result local_run(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context)
{
    (void)version;
    return request_run(context, connection, path, method, data, data_size, request_context, true);
}

static void request_ended(void *context, struct MHD_Connection *connection, void **request_context,
    enum MHD_RequestTerminationCode code)
{
    (void)context;
    (void)connection;
    (void)code;
    struct request *request = *request_context;
    if (request) {
        wp_buffer_free(&request->body);
        free(request);
    }
    *request_context = NULL;
}

static int complain(char *ret_text, size_t text_size, int error, const char *what, const char *subject)
{
    snprintf(ret_text, text_size, "management: %s \"%s\"", what, subject);
    return error;
}

static struct MHD_Daemon *daemon_start(
    struct wp_management *management, int fd, MHD_AccessHandlerCallback run)
{
    struct wp_http_handler *handler = run == tcp_run ? &management->tcp_handler : &management->local_handler;
    *handler = (struct wp_http_handler){.on_request = run, .on_request_end = request_ended, .context = management};
    /* A thread per connection, because a command may wait seconds for the log. */
    struct MHD_Daemon *daemon = WP_HTTP_SERVER_START(
        MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL | MHD_USE_ITC, handler,
        MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, IDLE_TIMEOUT_S,
        MHD_OPTION_STRICT_FOR_CLIENT, wp_http_lenient_strictness(), MHD_OPTION_PER_IP_CONNECTION_LIMIT,
        run == tcp_run && management->config.allow_remote ? ADDRESS_CONNECTIONS_MAX : 0u,
        run == local_run ? MHD_OPTION_NOTIFY_CONNECTION : MHD_OPTION_END, local_notified, management);
    if (!daemon) {
        close(fd);
    }
    return daemon;
}

static int management_start(struct wp_management *management, char *ret_text, size_t text_size)
{
    const struct wp_management_config *config = &management->config;
    const char *missing = wp_operator_groups_missing(&config->groups);
    if (missing) { /* the machine's directory may still be away: each request asks it again */
        char quoted[128];
        wp_log(WP_LOG_WARN, "group_unknown", "group=%s", wp_log_quote(missing, quoted, sizeof quoted));
    }
    int fd = -1;
    if (config->address) {
        int error =
            wp_http_listen("management", config->address, !config->allow_remote, &fd, ret_text, text_size);
        if (error) {
            return error;
        }
        wp_management_address_format(fd, management->address, sizeof management->address);
        management->tcp = daemon_start(management, fd, tcp_run);
        if (!management->tcp) {
            return complain(ret_text, text_size, WP_E_NOMEM, "cannot start the server on", config->address);
        }
    }
    if (config->socket_path) {
        int error = wp_management_local_listen(
            config->socket_path, wp_operator_groups_any(&config->groups), &fd, ret_text, text_size);
        if (error) {
            return error;
        }
        memcpy(management->socket_path, config->socket_path, strlen(config->socket_path) + 1);
        management->local = daemon_start(management, fd, local_run);
        if (!management->local) {
            return complain(
                ret_text, text_size, WP_E_NOMEM, "cannot start the server on", config->socket_path);
        }
    }
    return WP_OK;
}

int wp_management_create(const struct wp_management_config *config, struct wp_management **ret_management,
    char *ret_text, size_t text_size)
{
    struct wp_management *management = calloc(1, sizeof *management);
    if (!management) {
        return complain(ret_text, text_size, WP_E_NOMEM, "out of memory for", config->program);
    }
    management->config = *config;
    pthread_mutex_init(&management->guard, NULL);
    int error = management_start(management, ret_text, text_size);
    if (error) {
        wp_management_destroy(&management);
        return error;
    }
    *ret_management = management;
    return WP_OK;
}

const char *wp_management_address(const struct wp_management *management)
{
    return management->address;
}

void wp_management_destroy(struct wp_management **management)
{
    struct wp_management *taken = *management;
    *management = NULL;
    if (!taken) {
        return;
    }
    if (taken->socket_path[0] != '\0') {
        unlink(taken->socket_path);
    }
    if (taken->tcp) {
        MHD_stop_daemon(taken->tcp);
    }
    if (taken->local) {
        MHD_stop_daemon(taken->local);
    }
    pthread_mutex_destroy(&taken->guard);
    free(taken);
}
