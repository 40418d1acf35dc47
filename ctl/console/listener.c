/* The HTTP listener that the console and the self-service page share. */
#include "ctl/console/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/try.h"
#include "node/http/server.h"

#define CONNECTIONS_MAX 64u
#define IDLE_TIMEOUT_S 300u

/* Plain HTTP would expose passwords and enrolment links, except on loopback. */
int ctl_listener_origin_read(const char *url, char ret_origin[CTL_ORIGIN_SIZE])
{
    bool secure = strncmp(url, "https://", 8) == 0;
    const char *host = secure ? url + 8 : strncmp(url, "http://127.0.0.1:", 17) == 0 ? url + 7 : "";
    size_t size = strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]");
    if (size == 0 || size > 300 || (host[size] && strcmp(host + size, "/") != 0)) {
        return ctl_fail(CTL_USAGE, "--url must be https://NAME or https://NAME:PORT, without a path");
    }
    size -= secure && size > 4 && strncmp(host + size - 4, ":443", 4) == 0 ? 4 : 0; /* A browser omits it. */
    snprintf(ret_origin, CTL_ORIGIN_SIZE, "%.*s", (int)((size_t)(host - url) + size), url);
    return CTL_OK;
}

static unsigned port_of(struct MHD_Daemon *daemon)
{
    return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

bool ctl_listener_is_same_origin(const char *origin, struct MHD_Connection *connection, bool is_post)
{
    char local[32];
    const char *ours = origin;
    if (!ours[0]) {
        snprintf(local, sizeof local, "http://127.0.0.1:%u",
            port_of(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_DAEMON)->daemon));
        ours = local;
    }
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    const char *theirs = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Origin");
    if (!host || strcasecmp(host, strrchr(ours, '/') + 1) != 0) {
        return false;
    }
    if (theirs) {
        return strcasecmp(theirs, ours) == 0;
    }
    return !(is_post && origin[0]);
}

/* Binds a socket that only this process's user and group can use. It replaces one that nobody listens on. */
[[nodiscard]] static int socket_listen(const char *path, int *ret_fd)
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

/* Nothing needs saving, and an orderly stop would wait for verbs that are still running. */
static void on_stop(int signal_number)
{
    (void)signal_number;
    _exit(CTL_OK);
}

int ctl_listener_start(const char *path, MHD_AccessHandlerCallback on_request,
    MHD_RequestCompletedCallback on_request_end, void *context, unsigned *ret_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_OptionItem place[] = {{MHD_OPTION_SOCK_ADDR, 0, &address}, {MHD_OPTION_END, 0, NULL}};
    if (path) {
        int fd = MHD_INVALID_SOCKET;
        WP_TRY(socket_listen(path, &fd));
        place[0] = (struct MHD_OptionItem){MHD_OPTION_LISTEN_SOCKET, fd, NULL};
    }
    (void)signal(SIGINT, on_stop);
    (void)signal(SIGTERM, on_stop);
    (void)signal(SIGPIPE, SIG_IGN);
    static struct wp_http_handler handler; /* A process has one listener. */
    handler = (struct wp_http_handler){
        .on_request = on_request, .on_request_end = on_request_end, .context = context};
    struct MHD_Daemon *daemon = WP_HTTP_SERVER_START(
        MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL | MHD_USE_ITC,
        &handler, MHD_OPTION_ARRAY, place, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, IDLE_TIMEOUT_S);
    if (!daemon) {
        return ctl_fail(CTL_UNAVAILABLE, "cannot listen on %s", path ? path : "127.0.0.1");
    }
    *ret_port = port_of(daemon);
    return CTL_OK;
}

void ctl_listener_announce(const struct ctl_arguments *arguments, const char *origin)
{
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s}", "url", origin));
    } else {
        printf("Serving %s to the web server on %s.\n", origin, arguments->listen);
    }
}

void ctl_listener_wait(void)
{
    (void)fflush(stdout);
    for (;;) {
        pause();
    }
}
