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
#include <fcntl.h>
#include <limits.h>
#include <microhttpd.h>
#include <qrencode.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/try.h"
#include "ctl/cluster/cluster.h"
#include "ctl/console/listener.h"
#include "ctl/console/run.h"
#include "ctl/console/self_service.h"
#include "node/http/respond.h"
#include "proto/audit.h"

#define SECRET_BYTES 24u
#define SECRET_SIZE (2 * SECRET_BYTES + 1)
#define BODY_SIZE_MAX 65536u
#define TYPE_TEXT "text/plain; charset=utf-8"
#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])

struct console {
    const struct ctl_arguments *arguments;
    char folder[PATH_MAX];
    char token[SECRET_SIZE], session[SECRET_SIZE];
    atomic_bool token_used;
    char origin[CTL_ORIGIN_SIZE]; /* Of a shared console: "https://NAME". Otherwise empty. */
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

[[nodiscard]] static int file_open(const struct console *console, const struct console_file *file)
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
    if (!ctl_listener_is_same_origin(console->origin, connection, is_post)) {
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

[[nodiscard]] static int folder_find(struct console *console)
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

/* A shared console starts even while the cluster is down, and its page says so. */
[[nodiscard]] static int console_prepare(struct console *console)
{
    const struct ctl_arguments *arguments = console->arguments;
    if (arguments->url) {
        WP_TRY(ctl_listener_origin_read(arguments->url, console->origin));
    } else {
        json_t *view = NULL;
        /* A wrong socket or a missing role is reported here. */
        int status = ctl_view_once(arguments, &view);
        json_decref(view);
        WP_TRY(status);
    }
    return folder_find(console);
}

[[nodiscard]] static int ctl_console(const struct ctl_arguments *arguments)
{
    if (!arguments->listen != !arguments->url) {
        return ctl_fail(CTL_USAGE, "--listen and --url must be given together");
    }
    if (arguments->self_service) {
        return ctl_self_service_run(arguments);
    }
    struct console console = {.arguments = arguments};
    WP_TRY(console_prepare(&console));
    secret_draw(console.token);
    secret_draw(console.session);
    unsigned port;
    WP_TRY(ctl_listener_start(arguments->listen, on_request, on_request_end, &console, &port));
    char url[128];
    snprintf(url, sizeof url, "http://127.0.0.1:%u/#token=%s", port, console.token);
    if (arguments->listen) {
        ctl_listener_announce(arguments, console.origin);
    } else if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s}", "url", url));
    } else {
        printf("Open this link in a browser on this machine. It works once.\n\n    %s\n\n"
               "Press Ctrl-C to stop the console.\n",
            url);
    }
    ctl_listener_wait();
}

const struct ctl_verb ctl_console_verbs[] = {
    {"console", NULL,
        "manage the cluster in a browser: on this machine with your own role, or as a help desk; with "
        "--self-service, let staff set up their own devices",
        "wardpostctl console", FOR_CLUSTER | FOR_CA | FOR_CONSOLE, .run = ctl_console,
        .audit = {{"POST /v1/sign-in/refusals", "sign-in refused"}}},
    {0},
};
