/* `wardpostctl console`: an HTTP server on loopback for one browser tab, or with --listen a shared one on a
 * Unix socket, behind a web server that signs people in (docs/operator/helpdesk.md).
 *
 * 1. Only the page's own files, which contain no data, are served without a secret.
 * 2. The token in the printed link is exchanged once for a session key. Both travel in the Authorization
 * header: a cookie would also be sent to every other port of this host.
 * 3. Host and Origin must be ours, which keeps out other sites and DNS rebinding.
 * 4. Each connection has a thread. Only `token_used` changes after the start.
 * 5. A shared console believes X-Remote-User, so only the web server may reach its socket. A browser sends
 * its sign-in with any site's request, so a POST must also name our origin. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <microhttpd.h>
#include <qrencode.h>
#include <signal.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/console/run.h"
#include "ctl/verbs/cluster.h"
#include "node/http/respond.h"
#include "proto/audit.h"

#define SECRET_BYTES 24u
#define SECRET_SIZE (2 * SECRET_BYTES + 1)
#define BODY_SIZE_MAX 65536u
#define CONNECTIONS_MAX 64u
#define IDLE_TIMEOUT_S 300u
#define TYPE_TEXT "text/plain; charset=utf-8"
#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])

struct console {
    const struct ctl_arguments *arguments;
    char folder[PATH_MAX];
    char token[SECRET_SIZE], session[SECRET_SIZE];
    atomic_bool token_used;
    char origin[320]; /* Of a shared console: "https://NAME". Otherwise empty. */
};

static const struct console_file {
    const char *path, *name, *type;
} files[] = {{"/", "index.html", "text/html; charset=utf-8"},
    {"/console.js", "console.js", "text/javascript; charset=utf-8"},
    {"/console.css", "console.css", "text/css; charset=utf-8"}, {"/icon.svg", "icon.svg", "image/svg+xml"}};

/* Takes `response`, which may be NULL. */
static enum MHD_Result respond(
    struct MHD_Connection *connection, unsigned status, const char *type, struct MHD_Response *response)
{
    const struct wp_http_header headers[] = {{"Content-Type", type}, {"Cache-Control", "no-store"},
        {"Content-Security-Policy",
            "default-src 'self'; frame-ancestors 'none'; form-action 'none'; base-uri 'none'"},
        {"X-Content-Type-Options", "nosniff"}, {"Cross-Origin-Opener-Policy", "same-origin"},
        {"Cross-Origin-Resource-Policy", "same-origin"}, {0}};
    return wp_http_respond(connection, status, response, headers);
}

static enum MHD_Result text_respond(struct MHD_Connection *connection, unsigned status, const char *text)
{
    return respond(connection, status, TYPE_TEXT, wp_http_response_copy(text, strlen(text)));
}

/* Takes `fd`. */
static enum MHD_Result fd_respond(struct MHD_Connection *connection, const char *type, int fd)
{
    struct stat info;
    struct MHD_Response *response =
        fstat(fd, &info) == 0 ? MHD_create_response_from_fd64((uint64_t)info.st_size, fd) : NULL;
    if (!response) {
        close(fd);
    }
    return respond(connection, MHD_HTTP_OK, type, response);
}

static int file_open(const struct console *console, const struct console_file *file)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/%.14s", console->folder, file->name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

static enum MHD_Result file_respond(
    const struct console *console, struct MHD_Connection *connection, const char *path)
{
    for (size_t i = 0; i < COUNT(files); i++) {
        int fd = strcmp(path, files[i].path) == 0 ? file_open(console, &files[i]) : -1;
        if (fd >= 0) {
            return fd_respond(connection, files[i].type, fd);
        }
    }
    return text_respond(connection, MHD_HTTP_NOT_FOUND, "no such page");
}

/* Who is signed in to a shared console; otherwise NULL. */
static const char *person_of(const struct console *console, struct MHD_Connection *connection)
{
    return console->origin[0] ? MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "X-Remote-User")
                              : NULL;
}

static enum MHD_Result verb_respond(
    const struct console *console, struct MHD_Connection *connection, const struct wp_buffer *body)
{
    int fd = -1;
    json_t *request = json_loadb((const char *)body->data, body->size, 0, NULL);
    int error = ctl_console_run(console->arguments, person_of(console, connection), request, &fd);
    json_decref(request);
    if (error == WP_E_INVALID) {
        return text_respond(connection, MHD_HTTP_BAD_REQUEST, "the console does not offer this command");
    }
    return error ? text_respond(connection, MHD_HTTP_INTERNAL_SERVER_ERROR,
                       "the command did not finish; a requested change may or may not have been made")
                 : fd_respond(connection, "application/json", fd);
}

/* Responds with the modules of a QR code of the body, row by row: "1" for dark and "0" for light. */
static enum MHD_Result qr_respond(struct MHD_Connection *connection, const struct wp_buffer *body)
{
    QRcode *code = QRcode_encodeData((int)body->size, body->data, 0, QR_ECLEVEL_L);
    if (!code) {
        return text_respond(connection, MHD_HTTP_BAD_REQUEST, "the link does not fit into a QR code");
    }
    size_t size = (size_t)code->width * (size_t)code->width;
    for (size_t i = 0; i < size; i++) {
        code->data[i] = code->data[i] & 1 ? '1' : '0';
    }
    struct MHD_Response *response = MHD_create_response_from_buffer(size, code->data, MHD_RESPMEM_MUST_COPY);
    QRcode_free(code);
    return respond(connection, MHD_HTTP_OK, TYPE_TEXT, response);
}

static unsigned port_of(struct MHD_Daemon *daemon)
{
    return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

static bool origin_is_ours(const struct console *console, struct MHD_Connection *connection, bool is_post)
{
    char local[32];
    const char *ours = console->origin;
    if (!ours[0]) {
        snprintf(local, sizeof local, "http://127.0.0.1:%u",
            port_of(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_DAEMON)->daemon));
        ours = local;
    }
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    const char *origin = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Origin");
    return host && strcasecmp(host, strrchr(ours, '/') + 1) == 0 &&
           (origin ? strcasecmp(origin, ours) == 0 : !(is_post && console->origin[0]));
}

static bool presents(struct MHD_Connection *connection, const char *secret)
{
    char expected[sizeof "Bearer " + SECRET_SIZE];
    size_t size = (size_t)snprintf(expected, sizeof expected, "Bearer %s", secret);
    const char *header = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Authorization");
    return header && strlen(header) == size && sodium_memcmp(header, expected, size) == 0;
}

/* Responds at once, unless the request is authorised and its body is needed. */
static enum MHD_Result request_begin(struct console *console, struct MHD_Connection *connection,
    const char *path, const char *method, void **ret_body)
{
    bool is_post = strcmp(method, "POST") == 0;
    bool signs_in = is_post && strcmp(path, "/api/session") == 0;
    const char *person = person_of(console, connection);
    if (!origin_is_ours(console, connection, is_post)) {
        return text_respond(connection, MHD_HTTP_FORBIDDEN, "requests from another origin are refused");
    }
    if (console->origin[0] && !(person && wp_audit_person_valid(person))) {
        return text_respond(connection, MHD_HTTP_FORBIDDEN,
            "the web server did not say who is signed in, or that name has more than 64 characters or others "
            "than "
            "ASCII letters, digits and . _ - @ \\");
    }
    if (!is_post) {
        return file_respond(console, connection, strcmp(method, "GET") == 0 ? path : "");
    }
    if (signs_in && person) {
        return text_respond(connection, MHD_HTTP_OK, person);
    }
    if (signs_in && presents(connection, console->token) && !atomic_exchange(&console->token_used, true)) {
        return text_respond(connection, MHD_HTTP_OK, console->session);
    }
    if (!person && !presents(connection, console->session)) {
        return text_respond(connection, MHD_HTTP_UNAUTHORIZED,
            "this link is not valid, or has already been used; run wardpostctl console again for a new one");
    }
    *ret_body = calloc(1, sizeof(struct wp_buffer));
    return *ret_body ? MHD_YES : MHD_NO;
}

/* Called for the head of a request, for each piece of its body, and at its end. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context)
{
    struct wp_buffer *body = *request_context;
    (void)version;
    if (!body) {
        return request_begin(context, connection, path, method, request_context);
    }
    if (*data_size > 0) {
        bool kept =
            *data_size <= BODY_SIZE_MAX - body->size && wp_buffer_append(body, data, *data_size) == WP_OK;
        *data_size = 0;
        return kept ? MHD_YES : MHD_NO;
    }
    if (strcmp(path, "/api/run") == 0) {
        return verb_respond(context, connection, body);
    }
    return strcmp(path, "/api/qr") == 0 ? qr_respond(connection, body)
                                        : text_respond(connection, MHD_HTTP_NOT_FOUND, "no such page");
}

static void on_request_end(
    void *context, struct MHD_Connection *connection, void **body, enum MHD_RequestTerminationCode code)
{
    (void)context;
    (void)connection;
    (void)code;
    if (*body) {
        wp_buffer_free(*body);
        free(*body);
        *body = NULL;
    }
}

static int folder_find(struct console *console)
{
    static const char *const places[] = {"../share/wardpost/console", "../../console"};
    for (size_t i = 0; i < COUNT(places); i++) {
        wp_playground_program(places[i], console->folder, sizeof console->folder);
        int fd = console->folder[0] == '/' ? file_open(console, &files[0]) : -1;
        if (fd >= 0) {
            close(fd);
            return CTL_OK;
        }
    }
    return ctl_fail(
        CTL_IO, "the console's files are not in share/wardpost/console; in a source tree, run make build");
}

static void secret_draw(char ret_text[SECRET_SIZE])
{
    uint8_t bytes[SECRET_BYTES];
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(ret_text, SECRET_SIZE, bytes, sizeof bytes);
}

/* Nothing needs saving, and an orderly stop would wait for verbs that are still running. */
static void on_stop(int signal_number)
{
    (void)signal_number;
    _exit(CTL_OK);
}

/* Plain HTTP would expose passwords and enrolment links, except on loopback. */
static int origin_read(const char *url, struct console *console)
{
    bool secure = strncmp(url, "https://", 8) == 0;
    const char *host = secure ? url + 8 : strncmp(url, "http://127.0.0.1:", 17) == 0 ? url + 7 : "";
    size_t size = strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]");
    if (size == 0 || size > 300 || (host[size] && strcmp(host + size, "/") != 0)) {
        return ctl_fail(CTL_USAGE, "--url must be https://NAME or https://NAME:PORT, without a path");
    }
    size -= secure && size > 4 && strncmp(host + size - 4, ":443", 4) == 0 ? 4 : 0; /* A browser omits it. */
    snprintf(console->origin, sizeof console->origin, "%.*s", (int)((size_t)(host - url) + size), url);
    return CTL_OK;
}

/* Binds a socket that only this process's user and group can use. It replaces one that nobody listens on. */
static int socket_listen(const char *path, int *ret_fd)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat info;
    if (strlen(path) >= sizeof address.sun_path) {
        return ctl_fail(CTL_USAGE, "the path of --listen is too long");
    }
    memcpy(address.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (lstat(path, &info) == 0 && S_ISSOCK(info.st_mode) &&
        connect(fd, (struct sockaddr *)&address, sizeof address) != 0 && errno == ECONNREFUSED) {
        unlink(path);
    }
    mode_t mask = umask(0117);
    bool listens = bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, SOMAXCONN) == 0;
    umask(mask);
    *ret_fd = fd;
    return listens ? CTL_OK : ctl_fail(CTL_UNAVAILABLE, "cannot listen on \"%s\": %s", path, strerror(errno));
}

/* A shared console starts even while the cluster is down, and its page says so. */
static int console_prepare(struct console *console, int *ret_fd)
{
    const struct ctl_arguments *arguments = console->arguments;
    if (!arguments->listen != !arguments->url) {
        return ctl_fail(CTL_USAGE, "--listen and --url must be given together");
    }
    json_t *view = NULL;
    /* A wrong socket or a missing role is reported here. */
    int status = arguments->url ? origin_read(arguments->url, console) : ctl_view_once(arguments, &view);
    json_decref(view);
    status = status ? status : folder_find(console);
    return status || !arguments->listen ? status : socket_listen(arguments->listen, ret_fd);
}

static int ctl_console(const struct ctl_arguments *arguments)
{
    struct console console = {.arguments = arguments};
    int fd = MHD_INVALID_SOCKET;
    int status = console_prepare(&console, &fd);
    if (status) {
        return status;
    }
    secret_draw(console.token);
    secret_draw(console.session);
    (void)signal(SIGINT, on_stop);
    (void)signal(SIGTERM, on_stop);
    (void)signal(SIGPIPE, SIG_IGN);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_OptionItem place[] = {{MHD_OPTION_SOCK_ADDR, 0, &address}, {MHD_OPTION_END, 0, NULL}};
    if (arguments->listen) {
        place[0] = (struct MHD_OptionItem){MHD_OPTION_LISTEN_SOCKET, fd, NULL};
    }
    struct MHD_Daemon *daemon = MHD_start_daemon(
        MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL | MHD_USE_ITC, 0, NULL,
        NULL, on_request, &console, MHD_OPTION_ARRAY, place, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, IDLE_TIMEOUT_S, MHD_OPTION_NOTIFY_COMPLETED, on_request_end, NULL,
        MHD_OPTION_END);
    if (!daemon) {
        return ctl_fail(
            CTL_UNAVAILABLE, "cannot listen on %s", arguments->listen ? arguments->listen : "127.0.0.1");
    }
    char url[128];
    snprintf(url, sizeof url, "http://127.0.0.1:%u/#token=%s", port_of(daemon), console.token);
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s}", "url", arguments->listen ? console.origin : url));
    } else if (arguments->listen) {
        printf("Serving %s to the web server on %s.\n", console.origin, arguments->listen);
    } else {
        printf("Open this link in a browser on this machine. It works once.\n\n    %s\n\n"
               "Press Ctrl-C to stop the console.\n",
            url);
    }
    (void)fflush(stdout);
    for (;;) {
        pause();
    }
}

const struct ctl_verb ctl_console_verbs[] = {
    {"console", NULL,
        "manage the cluster in a browser: on this machine with your own role, or as a help desk",
        "wardpostctl console", FOR_CLUSTER | FOR_CA | FOR_CONSOLE, .run = ctl_console},
    {0},
};
