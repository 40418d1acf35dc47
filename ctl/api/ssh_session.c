#include "ctl/api/ssh_session.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json.h"

/* Runs ssh without its first argument, our ControlPath, if the user has a shared connection to the host $0.
 * A new login might need a password or a second factor. The checks can block, so the child makes them. Its
 * first byte of output is a wp_ssh_route. */
#define SHARING_SCRIPT                                                                                       \
    "is_open() { ssh \"$@\" -O check -- \"$0\" </dev/null >/dev/null 2>&1; }; "                              \
    "if is_open; then printf u; shift; elif is_open \"$1\"; then printf o; else printf l; fi; "              \
    "exec ssh \"$@\""
#define LOGIN_SCRIPT "printf l; exec ssh \"$@\""

/* Returns an errno value. Logins, keys, ports and jump hosts are left to the user's ssh configuration. */
[[nodiscard]] static int ssh_spawn(
    struct wp_ssh_session *session, int fd, const char *destination, const char *control_dir)
{
    char control[128] = "-oControlPath=none";
    const char *script = control_dir ? SHARING_SCRIPT : LOGIN_SCRIPT;
    if (control_dir && control_dir[0]) {
        (void)snprintf(control, sizeof control, "-oControlPath=%s/%%C", control_dir);
    }
    const char *words[] = {"/bin/sh", "-c", script, destination, control, "-T", "-a", "-x", "-oBatchMode=yes",
        "-oClearAllForwardings=yes", "-oRemoteCommand=none", "-oSessionType=default", "-oStdinNull=no",
        "-oForkAfterAuthentication=no", "-oLogLevel=ERROR", "-oConnectTimeout=8", "-oServerAliveInterval=5",
        "-oControlMaster=auto", "-oControlPersist=60", "--", destination, "wardpostctl relay", NULL};
    const int standard[] = {fd, fd, session->errors_fd};
    posix_spawn_file_actions_t actions;
    int error = posix_spawn_file_actions_init(&actions);
    if (error) {
        return error;
    }
    for (int i = STDIN_FILENO; i <= STDERR_FILENO && !error; i++) {
        error = posix_spawn_file_actions_adddup2(&actions, standard[i], i);
    }
    if (!error) {
        error = posix_spawn(&session->pid, words[0], &actions, NULL, (void *)words, environ);
    }
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

/* Returns an errno value. */
[[nodiscard]] static int process_start(
    struct wp_ssh_session *session, const char *destination, const char *control_dir)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return errno;
    }
    session->fd = ends[0];
    int error = ssh_spawn(session, ends[1], destination, control_dir);
    close(ends[1]);
    if (error) {
        close(ends[0]);
    }
    return error;
}

void wp_ssh_session_start(struct wp_ssh_session *session, const char *destination, const char *control_dir)
{
    WP_ASSERT(session->state == WP_SSH_CLOSED);
    *session = (struct wp_ssh_session){.errors_fd = memfd_create("ssh", MFD_CLOEXEC), .failure = "no answer"};
    int error = errno;
    if (session->errors_fd >= 0) {
        error = process_start(session, destination, control_dir);
        if (!error) {
            session->state = WP_SSH_CONNECTING;
            return;
        }
        close(session->errors_fd);
    }
    (void)snprintf(session->failure, sizeof session->failure, "cannot run ssh: %s", strerror(error));
}

/* Keeps the last line of `text` that is not empty. The text comes from another machine. */
static void failure_note(struct wp_ssh_session *session, const char *text)
{
    for (text += strspn(text, "\r\n"); *text; text += strspn(text, "\r\n")) {
        size_t size = strcspn(text, "\r\n");
        (void)snprintf(session->failure, sizeof session->failure, "%.*s", (int)size, text);
        text += size;
    }
    for (char *at = session->failure; *at; at++) {
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
}

/* A login script may print before the greeting, and nologin explains itself on standard output. */
static void line_take(struct wp_ssh_session *session)
{
    session->line[session->line_size] = '\0';
    session->line_size = 0;
    const char *start = strstr(session->line, WP_RELAY_GREETING "{");
    if (!start) {
        failure_note(session, session->line);
        return;
    }
    json_t *greeting = json_loads(start + strlen(WP_RELAY_GREETING), 0, NULL);
    if (greeting) {
        (void)snprintf(session->node, sizeof session->node, "%s", wp_json_text(greeting, "node"));
        session->unserved = wp_json_number(greeting, "unserved");
        session->state = WP_SSH_OPEN;
    }
    json_decref(greeting);
}

void wp_ssh_session_advance(struct wp_ssh_session *session)
{
    WP_ASSERT(session->state == WP_SSH_CONNECTING);
    char block[4096] = "";
    ssize_t size = recv(session->fd, block, sizeof block, MSG_DONTWAIT);
    if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
        if (pread(session->errors_fd, block, sizeof block - 1, 0) > 0) {
            failure_note(session, block);
        } else if (!session->has_output) { /* At our log level, newer versions of ssh do not report this. */
            failure_note(session, "Connection closed by the host");
        }
        wp_ssh_session_close(session);
    }
    for (ssize_t i = 0; i < size; i++) {
        if (session->route == WP_SSH_ROUTE_UNKNOWN) {
            session->route = (enum wp_ssh_route)block[i];
            continue;
        }
        session->has_output = true;
        if (block[i] == '\n') {
            line_take(session);
        } else if (session->line_size + 1 < sizeof session->line) {
            session->line[session->line_size++] = block[i];
        }
    }
}

bool wp_ssh_session_is_silent(const struct wp_ssh_session *session)
{
    return session->state == WP_SSH_CONNECTING && session->route != WP_SSH_ROUTE_LOGIN &&
           !session->has_output;
}

/* ssh exits with 255 for every failure, and does not translate its messages. */
bool wp_ssh_session_is_refused(const struct wp_ssh_session *session)
{
    return strstr(session->failure, "Permission denied (") ||
           strstr(session->failure, "Disconnected from ") ||
           strstr(session->failure, "Host key verification failed");
}

bool wp_ssh_session_is_dropped(const struct wp_ssh_session *session)
{
    return strstr(session->failure, "Connection closed by ") ||
           strstr(session->failure, "Connection reset by ");
}

void wp_ssh_session_close(struct wp_ssh_session *session)
{
    if (session->state == WP_SSH_CLOSED) {
        return;
    }
    WP_ASSERT(session->pid > 0);
    close(session->fd);
    close(session->errors_fd);
    kill(session->pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(session->pid, NULL, 0));
    session->state = WP_SSH_CLOSED;
}
