/* Chooses the router that gets the admin requests.
 *
 * A frozen router accepts connections, so a change sent to it could neither be confirmed nor safely repeated.
 * A router that has just rebooted, or is cut off, answers but describes a cluster without a majority.
 *
 * 1. No request is sent before the relay's greeting shows that the router answers.
 * 2. The first router that knows a leader for every shard wins; if none does, the one that knows the most.
 * 3. Attempts overlap, so that a dead machine costs one second while a slow login still succeeds.
 * 4. The winner is noted in a file and tried first, because the console runs a process for each request.
 * 5. A shared connection can die unnoticed, so a new login competes with one that stays silent. The shared
 *    connection is left open: it may only be slow, and a second factor may make it the only way in.
 * 6. A refused login is not repeated at once, or a command that polls would get its address blocked. */
#include "ctl/api/failover.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/io.h"
#include "ctl/api/ssh_session.h"

#define STAGGER_MS 1000U
#define GREETING_TIMEOUT_MS 15000U
#define BETTER_TIMEOUT_MS 4000U /* Applies instead once any router has answered. */
#define SILENCE_MS 3000U        /* This leaves time for a new login within GREETING_TIMEOUT_MS. */
#define REFUSAL_PAUSE_MS 6000U  /* sshd's default penalty for a refused login lasts 5 s. */
/* The choice is then made again. This is well below the 30 s after which a router closes an idle socket. */
#define SESSION_AGE_MAX_MS 10000U
/* A socket's path has at most 107 bytes, of which ssh adds 58. */
#define CONTROL_DIR_SIZE 50U

/* The state of one host. */
struct attempt {
    struct wp_ssh_session session;
    struct wp_ssh_session login; /* It competes with a silent `session`, and takes its place if it wins. */
    uint64_t login_due_ms;       /* UINT64_MAX once `login` has been started. */
    uint64_t paused_until_ms;
};

struct wp_failover {
    struct wp_ssh_hosts hosts;
    struct attempt attempts[WP_SSH_HOSTS_MAX];
    unsigned current; /* Is tried first. Between calls, no other session is open. */
    uint64_t opened_ms;
    char control_dir[CONTROL_DIR_SIZE]; /* Empty if there is none, which only costs time. */
};

/* Whoever can write to the directory could pose as a router. */
static void control_dir_provide(struct wp_failover *failover)
{
    const char *parent = getenv("TMPDIR");
    if (!parent || parent[0] != '/' || strpbrk(parent, " \t\n\"'\\%$#")) {
        parent = "/tmp";
    }
    char path[CONTROL_DIR_SIZE];
    if ((size_t)snprintf(path, sizeof path, "%s/wardpost-ssh-%u", parent, geteuid()) >= sizeof path) {
        return;
    }
    struct stat info;
    (void)mkdir(path, 0700);
    if (lstat(path, &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == geteuid() &&
        (info.st_mode & 0777) == 0700) {
        memcpy(failover->control_dir, path, sizeof path);
    }
}

/* The file is only a hint, so concurrent writers need no lock. */
[[nodiscard]] static int winner_open(const struct wp_failover *failover, int flags)
{
    if (!failover->control_dir[0] || failover->hosts.count == 1) {
        return -1;
    }
    char path[CONTROL_DIR_SIZE + sizeof "/router"];
    (void)snprintf(path, sizeof path, "%s/router", failover->control_dir);
    return open(path, flags | O_CLOEXEC, 0600);
}

static void winner_load(struct wp_failover *failover)
{
    char destination[WP_SSH_DESTINATION_SIZE] = "";
    int fd = winner_open(failover, O_RDONLY);
    if (fd < 0) {
        return;
    }
    ssize_t size = read(fd, destination, sizeof destination - 1);
    close(fd);
    for (unsigned i = 0; i < failover->hosts.count && size > 0; i++) {
        if (strcmp(failover->hosts.rows[i].destination, destination) == 0) {
            failover->current = i;
        }
    }
}

static void winner_save(const struct wp_failover *failover)
{
    int fd = winner_open(failover, O_WRONLY | O_CREAT);
    if (fd >= 0) {
        (void)wp_write_all(fd, failover->hosts.rows[failover->current].destination, WP_SSH_DESTINATION_SIZE);
        close(fd);
    }
}

int wp_failover_create(const char *list, struct wp_failover **ret_failover)
{
    struct wp_failover *failover = calloc(1, sizeof *failover);
    if (!failover) {
        return WP_E_NOMEM;
    }
    int error = wp_ssh_hosts_parse(list, &failover->hosts);
    if (error) {
        free(failover);
        return error;
    }
    control_dir_provide(failover);
    winner_load(failover);
    *ret_failover = failover;
    return WP_OK;
}

void wp_failover_abandon(struct wp_failover *failover)
{
    wp_ssh_session_close(&failover->attempts[failover->current].session);
    failover->current = (failover->current + 1) % failover->hosts.count;
}

void wp_failover_destroy(struct wp_failover **failover)
{
    if (*failover) {
        wp_failover_abandon(*failover);
        free(*failover);
        *failover = NULL;
    }
}

static bool leads_to(const struct wp_ssh_session *session, const char *node)
{
    return session->state == WP_SSH_OPEN && (!node[0] || strcmp(session->node, node) == 0);
}

static struct wp_ssh_session *best_find(struct wp_failover *failover, const char *node)
{
    struct wp_ssh_session *best = NULL;
    for (unsigned i = 0; i < failover->hosts.count; i++) {
        struct wp_ssh_session *session = &failover->attempts[i].session;
        if (leads_to(session, node) && (!best || session->unserved < best->unserved)) {
            best = session;
        }
    }
    return best;
}

static void attempt_start(struct wp_failover *failover, unsigned host)
{
    struct attempt *attempt = &failover->attempts[host];
    if (wp_clock_boot_ms() < attempt->paused_until_ms) {
        return; /* The session keeps the reason. */
    }
    wp_ssh_session_start(&attempt->session, failover->hosts.rows[host].destination, failover->control_dir);
    attempt->login_due_ms = wp_clock_boot_ms() + SILENCE_MS;
}

static void attempt_advance(struct attempt *attempt, const char *destination)
{
    struct wp_ssh_session *session = &attempt->session;
    struct wp_ssh_session *login = &attempt->login;
    if (session->state != WP_SSH_CONNECTING) {
        return;
    }
    wp_ssh_session_advance(session);
    if (login->state == WP_SSH_CONNECTING) {
        wp_ssh_session_advance(login);
    }
    if (login->state == WP_SSH_OPEN ||
        (login->state == WP_SSH_CONNECTING && session->state == WP_SSH_CLOSED)) {
        wp_ssh_session_close(session);
        *session = *login;
        login->state = WP_SSH_CLOSED;
    }
    if (session->state == WP_SSH_CLOSED && wp_ssh_session_is_refused(session)) {
        attempt->paused_until_ms = wp_clock_boot_ms() + REFUSAL_PAUSE_MS;
    }
    if (wp_ssh_session_is_silent(session) && wp_clock_boot_ms() >= attempt->login_due_ms) {
        attempt->login_due_ms = UINT64_MAX;
        wp_ssh_session_start(login, destination, nullptr);
    }
}

/* Waits for input. Returns false if the deadline has passed, or no session is connecting. */
static bool sessions_advance(struct wp_failover *failover, uint64_t deadline_ms)
{
    struct pollfd fds[2 * WP_SSH_HOSTS_MAX];
    unsigned count = 0;
    uint64_t wake_ms = deadline_ms;
    for (unsigned i = 0; i < failover->hosts.count; i++) {
        const struct attempt *attempt = &failover->attempts[i];
        if (attempt->session.state != WP_SSH_CONNECTING) {
            continue;
        }
        fds[count++] = (struct pollfd){.fd = attempt->session.fd, .events = POLLIN};
        if (attempt->login.state == WP_SSH_CONNECTING) {
            fds[count++] = (struct pollfd){.fd = attempt->login.fd, .events = POLLIN};
        }
        if (wp_ssh_session_is_silent(&attempt->session)) {
            wake_ms = MIN(wake_ms, attempt->login_due_ms);
        }
    }
    uint64_t now_ms = wp_clock_boot_ms();
    if (count == 0 || now_ms >= deadline_ms) {
        return false;
    }
    (void)poll(fds, count, (int)(MAX(wake_ms, now_ms) - now_ms));
    for (unsigned i = 0; i < failover->hosts.count; i++) {
        attempt_advance(&failover->attempts[i], failover->hosts.rows[i].destination);
    }
    return true;
}

/* Returns the winner, or NULL. The caller closes the other sessions. */
static struct wp_ssh_session *race(struct wp_failover *failover, const char *node)
{
    unsigned count = failover->hosts.count;
    struct wp_ssh_session *best = NULL;
    for (unsigned tried = 0; tried < count; tried++) {
        attempt_start(failover, (failover->current + tried) % count);
        uint64_t started_ms = wp_clock_boot_ms();
        unsigned wait_ms = STAGGER_MS;
        do {
            best = best_find(failover, node);
            if (best && (node[0] || best->unserved == 0)) {
                return best;
            }
            if (tried + 1 == count) {
                wait_ms = best ? BETTER_TIMEOUT_MS : GREETING_TIMEOUT_MS;
            }
        } while (sessions_advance(failover, started_ms + wait_ms));
    }
    return best;
}

/* Returns the length, as snprintf does. */
[[nodiscard]] static int attempt_describe(
    const struct attempt *attempt, const char *destination, char *text, size_t size)
{
    const struct wp_ssh_session *session = &attempt->session;
    const char *failure = session->failure;
    if (wp_ssh_session_is_silent(session) && attempt->login_due_ms == UINT64_MAX) {
        failure = attempt->login.failure;
        if (session->route != WP_SSH_ROUTE_OWN) { /* Our own connection closes itself by its keep-alive. */
            return snprintf(text, size,
                "\n  %s: your shared ssh connection is silent; close it with \"ssh -O exit %s\" "
                "and log in again. A new login failed: %s",
                destination, destination, failure);
        }
    }
    if (wp_ssh_session_is_dropped(session)) {
        return snprintf(text, size,
            "\n  %s: %s (after refused logins, sshd may block this address for a while)", destination,
            failure);
    }
    return snprintf(text, size, "\n  %s: %s", destination, failure);
}

static void failure_describe(const struct wp_failover *failover, const char *node, char *text, size_t size)
{
    size_t used = (size_t)snprintf(text, size, "cannot reach %s over ssh", node[0] ? node : "a router");
    for (unsigned i = 0; i < failover->hosts.count && used < size; i++) {
        if (failover->attempts[i].session.state != WP_SSH_OPEN) {
            used += (size_t)attempt_describe(
                &failover->attempts[i], failover->hosts.rows[i].destination, text + used, size - used);
        }
    }
}

/* Between requests, a socket is readable only if the other end has closed it. */
static bool is_reusable(const struct wp_failover *failover, const char *node)
{
    const struct wp_ssh_session *session = &failover->attempts[failover->current].session;
    return leads_to(session, node) && wp_clock_boot_ms() - failover->opened_ms < SESSION_AGE_MAX_MS &&
           poll(&(struct pollfd){.fd = session->fd, .events = POLLIN}, 1, 0) == 0;
}

int wp_failover_connect(
    struct wp_failover *failover, const char *node, int *ret_fd, char *ret_text, size_t text_size)
{
    if (is_reusable(failover, node)) {
        *ret_fd = failover->attempts[failover->current].session.fd;
        return WP_OK;
    }
    wp_ssh_session_close(&failover->attempts[failover->current].session);
    const struct wp_ssh_session *winner = race(failover, node);
    if (!winner) {
        failure_describe(failover, node, ret_text, text_size);
    }
    for (unsigned i = 0; i < failover->hosts.count; i++) {
        wp_ssh_session_close(&failover->attempts[i].login);
        if (&failover->attempts[i].session == winner) {
            failover->current = i;
        } else {
            wp_ssh_session_close(&failover->attempts[i].session);
        }
    }
    if (!winner) {
        return WP_E_CLOSED;
    }
    failover->opened_ms = wp_clock_boot_ms();
    winner_save(failover);
    *ret_fd = winner->fd;
    return WP_OK;
}
