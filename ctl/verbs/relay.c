/* `wardpostctl relay`: connects standard input and output to this machine's admin socket, after the greeting
 * that ctl/api/ssh_session.h describes.
 *
 * 1. The relay has no privilege. The router derives the role and the audited name from its process.
 * 2. It interprets nothing that the client sends, so it is safe as a forced command.
 * 3. It never connects a second time, so the greeting is about the connection that gets the requests. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/error.h"
#include "base/io.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/api/round_trip.h"
#include "ctl/api/ssh_session.h"
#include "ctl/command.h"
#include "ctl/setup/paths.h"

#define STATUS_TIMEOUT_MS 8000
#define SEND_TIMEOUT_S 60 /* A frozen router must not keep relays alive. */

[[nodiscard]] static int router_connect(int fd, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct timeval timeout = {.tv_sec = SEND_TIMEOUT_S};
    if ((size_t)snprintf(address.sun_path, sizeof address.sun_path, "%s", path) >= sizeof address.sun_path) {
        return ctl_fail(CTL_USAGE, "--socket is too long");
    }
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
        connect(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
        return CTL_OK;
    }
    if (errno == ENOENT || errno == ECONNREFUSED) {
        return ctl_fail(CTL_UNAVAILABLE, "the router is not running");
    }
    return ctl_fail(CTL_UNAVAILABLE, "cannot connect to \"%s\": %s", path, strerror(errno));
}

[[nodiscard]] static int unserved_count(const json_t *status)
{
    const json_t *shards = json_object_get(status, "shards");
    int count = !wp_json_true(status, "ready");
    for (size_t i = 0; i < json_array_size(shards); i++) {
        count += !wp_json_string(json_array_get(shards, i), "leader");
    }
    return count;
}

[[nodiscard]] static int greet(int fd)
{
    const struct wp_round_trip request = {"GET", "/v1/status", "", "", STATUS_TIMEOUT_MS};
    struct wp_buffer body = WP_BUFFER_INIT;
    long code = 0;
    int error = wp_round_trip_perform(fd, &request, &body, &code);
    json_t *answer = json_loadb((const char *)body.data, body.size, 0, NULL);
    wp_buffer_free(&body);
    int status = CTL_OK;
    if (error) {
        status = ctl_fail(CTL_TEMPORARY, "the router does not answer");
    } else if (code != 200) {
        status = ctl_fail(CTL_REFUSED, "the router refused: %s", wp_json_text(answer, "message"));
    } else { /* A node's name has no character that JSON escapes. */
        dprintf(STDOUT_FILENO, WP_RELAY_GREETING "{\"node\": \"%s\", \"unserved\": %d}\n",
            wp_json_text(answer, "node"), unserved_count(answer));
    }
    json_decref(answer);
    return status;
}

static bool block_copy(int from, int to)
{
    char block[65536];
    ssize_t size = read(from, block, sizeof block);
    return size > 0 && wp_write_all(to, block, (size_t)size);
}

/* Ends when either side closes. Requests and answers alternate, so blocking writes cannot deadlock. */
[[nodiscard]] static int relay_serve(int fd, const char *path)
{
    WP_TRY(router_connect(fd, path));
    WP_TRY(greet(fd));
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
    bool is_open = true;
    while (is_open && poll(fds, 2, -1) > 0) {
        if (fds[0].revents) {
            is_open = block_copy(fd, STDOUT_FILENO);
        } else {
            is_open = block_copy(STDIN_FILENO, fd);
        }
    }
    return CTL_OK;
}

[[nodiscard]] static int relay_run(const struct ctl_arguments *arguments)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return ctl_fail(CTL_TEMPORARY, "cannot create a socket: %s", strerror(errno));
    }
    int status = relay_serve(fd, arguments->socket ? arguments->socket : CTL_SOCKET_OF("router"));
    close(fd);
    return status;
}

const struct ctl_verb ctl_relay_verbs[] = {
    {"relay", NULL, "connect standard input and output to this router's admin socket; --ssh runs this",
        "wardpostctl relay", FOR_RELAY, .run = relay_run},
    {0},
};
