/* Why this file exists: a process that a test kills, or that a colleague finds next morning, must be exactly
 * the one that was started here, and must owe nothing to the shell that started it.
 *
 * Invariants
 * 1. A started process holds no descriptor of its starter: a caller that reads our output to its end is not
 * kept waiting. */
#include "ctl/playground/lifecycle.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "ctl/io/file.h"
#include "ctl/playground/processors.h"
#include "ctl/playground/settings.h"

#define POLL_MS 20
#define PAGE_TIMEOUT_MS 1000L
#define LOG_LINES_MAX 15u

/* -- state
 * ------------------------------------------------------------------------------------------------------- */

const char *ctl_node_state_name(enum ctl_node_state state)
{
    static const char *const names[] = {
        [CTL_NODE_DOWN] = "down",
        [CTL_NODE_STOPPED] = "stopped",
        [CTL_NODE_STARTING] = "starting",
        [CTL_NODE_READY] = "ready",
    };
    return names[state];
}

/* Whether SIGSTOP holds the process: asking it would only run into the timeout. */
static bool process_held(pid_t pid)
{
    char path[64], state = ' ';
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *file = fopen(path, "re");
    if (file) {
        bool good = fscanf(file, "%*d (%*[^)]) %c", &state) == 1;
        fclose(file);
        return good && (state == 'T' || state == 't');
    }
    return false;
}

enum ctl_node_state ctl_node_state_get(
    struct wp_operator *op, const struct wp_playground_node *node, char *ret_why, size_t why_size)
{
    ret_why[0] = '\0';
    if (!wp_playground_process_alive(&node->process)) {
        return CTL_NODE_DOWN;
    }
    if (process_held(node->process.pid)) {
        return CTL_NODE_STOPPED;
    }
    char address[32];
    long status = 0;
    struct wp_buffer page = WP_BUFFER_INIT;
    wp_playground_endpoint(node, WP_PLAYGROUND_MANAGEMENT, address);
    int error = wp_operator_page(op, address, "/readyz", PAGE_TIMEOUT_MS, &page, &status);
    bool ready = error == WP_OK && status == 200;
    if (error) {
        snprintf(ret_why, why_size, "%s is not responding (%s)", address, wp_error_text(error));
    } else if (!ready) {
        int size = (int)(page.size < 200 ? page.size : 200);
        snprintf(ret_why, why_size, "%.*s", size, page.size ? (const char *)page.data : "");
        ret_why[strcspn(ret_why, "\r\n")] = '\0';
    }
    wp_buffer_free(&page);
    return ready ? CTL_NODE_READY : CTL_NODE_STARTING;
}

/* -- start
 * ------------------------------------------------------------------------------------------------------- */

static bool session_shared;

bool ctl_session_echo(int *ret_status)
{
    pid_t parent = getpid(), ended;
    int status = 0;
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        session_shared = setsid() >= 0;
        /* An interrupt ends the parent alone: it is in the terminal's session. */
        if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent) {
            _exit(CTL_TEMPORARY);
        }
    }
    if (pid <= 0) {
        return false;
    }
    do {
        ended = waitpid(pid, &status, 0);
    } while (ended < 0 && errno == EINTR);
    *ret_status = ended == pid && WIFEXITED(status) ? WEXITSTATUS(status) : CTL_TEMPORARY;
    return true;
}

/* In the child: becomes the program, or tells errno through `report` and ends. */
static void child_run(
    const char *program, const char *config, int log_fd, int report, const struct ctl_arguments *arguments)
{
    char option[] = "--config";
    char *const words[] = {(char *)(uintptr_t)program, option, (char *)(uintptr_t)config, NULL};
    int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    sigset_t none;
    sigemptyset(&none);
    if ((session_shared || setsid() >= 0) && chdir("/") == 0 && null_fd >= 0 && dup2(null_fd, 0) == 0 &&
        dup2(log_fd, 1) == 1 && dup2(log_fd, 2) == 2 && close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) == 0 &&
        sigprocmask(SIG_SETMASK, &none, NULL) == 0) {
        signal(SIGPIPE, SIG_DFL);
        (void)setenv("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 0); /* huge pages, as with the units */
        char folder[WP_PLAYGROUND_PATH_SIZE];
        snprintf(folder, sizeof folder, "%s", config);
        (void)setenv("STATE_DIRECTORY", dirname(folder), 1); /* likewise */
        ctl_processors_take_turns();
        setenv("WARDPOST_PLAYGROUND", "1", 1); /* Its routers expect no backups, archive or collector. */
        for (unsigned i = 0; i < arguments->environment_count; i++) {
            putenv((char *)(uintptr_t)arguments->environment[i]);
        }
        execvp(program, words);
    }
    int reason = errno;
    ssize_t written = write(report, &reason, sizeof reason);
    _exit(written == sizeof reason ? 127 : 126);
}

/* Forks; WP_OK with the pid once the program runs. errno tells the reason otherwise. */
static int child_start(const char *program, const char *config, int log_fd,
    const struct ctl_arguments *arguments, pid_t *ret_pid)
{
    int report[2];
    if (pipe2(report, O_CLOEXEC) != 0) {
        return WP_E_IO;
    }
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        child_run(program, config, log_fd, report[1], arguments);
    }
    close(report[1]);
    int reason = pid < 0 ? errno : 0;
    ssize_t size = pid < 0 ? 0 : read(report[0], &reason, sizeof reason);
    close(report[0]);
    if (pid < 0 || size == (ssize_t)sizeof reason) {
        errno = reason;
        return WP_E_IO;
    }
    *ret_pid = pid;
    return WP_OK;
}

/* Where this start's lines begin in the log is kept beside it, so that a failure shows them and no older
 * ones. */
static int log_open(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    struct stat info;
    char mark[WP_PLAYGROUND_PATH_SIZE + 8], text[32], ignored[256];
    if (fd >= 0 && fstat(fd, &info) == 0) {
        snprintf(mark, sizeof mark, "%s.start", path);
        snprintf(text, sizeof text, "%lld\n", (long long)info.st_size);
        if (ctl_file_write(mark, 0600, text, strlen(text), ignored, sizeof ignored) != WP_OK) {
            close(fd);
            return -1;
        }
    }
    return fd;
}

int ctl_node_spawn(const struct wp_playground *playground, struct wp_playground_node *node,
    const struct ctl_arguments *arguments, char *ret_text, size_t text_size)
{
    char program[WP_PLAYGROUND_PATH_SIZE], config[WP_PLAYGROUND_PATH_SIZE], log[WP_PLAYGROUND_PATH_SIZE],
        pid_path[WP_PLAYGROUND_PATH_SIZE], text[32];
    pid_t pid = 0;
    static const char *const programs[] = {"wardpost-router", "wardpost-gateway", "wardpost-bridge"};
    wp_playground_program(programs[node->kind], program, sizeof program);
    if (wp_playground_path(playground, node, ctl_settings_name(node), config, sizeof config) != WP_OK ||
        wp_playground_path(playground, node, "log", log, sizeof log) != WP_OK ||
        wp_playground_path(playground, node, "pid", pid_path, sizeof pid_path) != WP_OK) {
        snprintf(ret_text, text_size, "the path of \"%s\" is too long", node->id);
        return WP_E_IO;
    }
    int log_fd = log_open(log);
    if (log_fd < 0) {
        snprintf(ret_text, text_size, "cannot write the log \"%s\": %s", log, strerror(errno));
        return WP_E_IO;
    }
    int error = child_start(program, config, log_fd, arguments, &pid);
    if (error) {
        snprintf(ret_text, text_size, "cannot start \"%s\": %s", program, strerror(errno));
        close(log_fd);
        return error;
    }
    close(log_fd);
    if (wp_playground_process_read(pid, &node->process) != WP_OK) {
        node->process =
            (struct wp_playground_process){.pid = pid}; /* ended already; the wait for ready tells */
    }
    snprintf(text, sizeof text, "%d\n", (int)pid);
    return ctl_file_write(pid_path, 0600, text, strlen(text), ret_text, text_size);
}

/* -- waiting
 * ----------------------------------------------------------------------------------------------------- */

/* Prints the last lines that the node logged since its start. */
static void log_show(const struct wp_playground *playground, const struct wp_playground_node *node)
{
    char path[WP_PLAYGROUND_PATH_SIZE], mark[WP_PLAYGROUND_PATH_SIZE + 8], line[600];
    long long start = 0;
    if (wp_playground_path(playground, node, "log", path, sizeof path) != WP_OK) {
        return;
    }
    snprintf(mark, sizeof mark, "%s.start", path);
    FILE *file = fopen(mark, "re");
    if (file) {
        if (fscanf(file, "%lld", &start) != 1) {
            start = 0;
        }
        fclose(file);
    }
    file = fopen(path, "re");
    if (!file) {
        return;
    }
    unsigned long count = 0, number = 0;
    fseek(file, (long)start, SEEK_SET);
    while (fgets(line, sizeof line, file)) {
        count++;
    }
    fprintf(stderr, "--- last lines of %s\n", path);
    fseek(file, (long)start, SEEK_SET);
    while (fgets(line, sizeof line, file)) {
        if (number++ + LOG_LINES_MAX >= count) {
            fprintf(stderr, "    %s%s", line, strchr(line, '\n') ? "" : "\n");
        }
    }
    fclose(file);
}

/* How a child of ours ended, in words; empty when it was not ours to collect. */
static void end_describe(pid_t pid, char *out, size_t out_size)
{
    int status;
    out[0] = '\0';
    if (waitpid(pid, &status, WNOHANG) != pid) {
        return;
    }
    if (WIFEXITED(status)) {
        snprintf(out, out_size, " with status %d", WEXITSTATUS(status));
    } else if (WIFSIGNALED(status)) {
        snprintf(out, out_size, " on SIG%s", sigabbrev_np(WTERMSIG(status)));
    }
}

int ctl_node_ready_wait(const struct wp_playground *playground, struct wp_operator *op,
    const struct wp_playground_node *node, unsigned timeout_s, char *ret_text, size_t text_size)
{
    uint64_t end_us = wp_clock_mono_us() + (uint64_t)timeout_s * 1000000;
    char why[256];
    for (;;) {
        enum ctl_node_state state = ctl_node_state_get(op, node, why, sizeof why);
        if (state == CTL_NODE_READY) {
            ctl_processors_bind(playground, node);
            return WP_OK;
        }
        if (state == CTL_NODE_DOWN) {
            char how[64];
            end_describe(node->process.pid, how, sizeof how);
            log_show(playground, node);
            snprintf(ret_text, text_size, "\"%s\" exited%s during startup; see its log above", node->id, how);
            return WP_E_CLOSED;
        }
        if (wp_clock_mono_us() >= end_us) {
            log_show(playground, node);
            snprintf(ret_text, text_size, "\"%s\" is not ready after %u s%s%s", node->id, timeout_s,
                why[0] ? ": " : "", why);
            return WP_E_TIMEOUT;
        }
        wp_clock_sleep_ms(POLL_MS);
    }
}

/* -- end
 * ---------------------------------------------------------------------------------------------------------
 */

bool ctl_process_gone_wait(const struct wp_playground_process *process, unsigned timeout_ms)
{
    uint64_t end_us = wp_clock_mono_us() + (uint64_t)timeout_ms * 1000;
    while (wp_playground_process_alive(process)) {
        if (wp_clock_mono_us() >= end_us) {
            return false;
        }
        wp_clock_sleep_ms(POLL_MS / 4);
    }
    return true;
}
