/* Why: `wardpost agent`. */
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "client/agent/agent.h"
#include "client/agent/alert.h"
#include "client/agent/host.h"
#include "client/agent/network.h"
#include "client/agent/server.h"
#include "client/device/identity.h"

#define LOCK_TRIES 40u
#define LOCK_WAIT_MS 50u
#define LOG_SIZE_MAX (4 << 20) /* the log begins anew when an agent starts and finds it larger */

struct agent {
    struct wp_agent_host host;
    struct wp_settings settings;
    struct wp_server *server; /* NULL: not listening */
    uv_signal_t signals[2];
    struct wp_network network;
    struct wp_alert alert;
};

/* No keys in core dumps, none for a debugger of the same user. */
static void memory_protect(void)
{
    struct rlimit none = {0, 0};
    setrlimit(RLIMIT_CORE, &none);
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static void agent_tell(void *context, uint64_t program, json_t *line)
{
    struct agent *agent = context;
    if (agent->server) {
        wp_server_tell(agent->server, program, line);
    }
    if (program == 0) {
        wp_alert_event(&agent->alert, line);
    }
}

static void agent_watch(void *context, uint64_t program)
{
    struct agent *agent = context;
    wp_server_watch(agent->server, program);
}

static json_t *agent_warnings(void *context)
{
    struct agent *agent = context;
    json_t *warnings = wp_homedir_settings_warnings(&agent->host.home, &agent->settings);
    json_t *alert = wp_alert_warning(&agent->alert);
    if (alert) {
        json_array_append_new(warnings, alert);
    }
    return warnings;
}

static void agent_stopping(void *context)
{
    struct agent *agent = context;
    wp_alert_stop(&agent->alert);
    if (agent->server) {
        wp_server_stop(agent->server);
        agent->server = NULL;
    }
    wp_network_stop(&agent->network);
    for (unsigned i = 0; i < 2; i++) {
        uv_close((uv_handle_t *)&agent->signals[i], NULL);
    }
}

static void program_request(void *context, uint64_t program, json_t *request)
{
    wp_service_request(context, program, request);
}

static void program_gone(void *context, uint64_t program)
{
    wp_service_gone(context, program);
}

static void network_changed(void *context)
{
    wp_service_hurry(context);
}

static void signal_come(uv_signal_t *signal, int number)
{
    (void)number;
    wp_service_stop(signal->data);
}

static void handles_start(struct agent *agent)
{
    static const int numbers[] = {SIGTERM, SIGINT};
    uv_loop_t *loop = &agent->host.loop;
    for (unsigned i = 0; i < 2; i++) {
        uv_signal_init(loop, &agent->signals[i]);
        agent->signals[i].data = agent->host.service;
        uv_signal_start(&agent->signals[i], signal_come, numbers[i]);
    }
    if (wp_network_start(loop, network_changed, agent->host.service, &agent->network) != WP_OK) {
        wp_log(WP_LOG_WARN, "network_unwatched", "%s", "");
    }
    wp_alert_start(loop, agent->settings.alert, &agent->alert);
}

/* Who started us reads "ready" and goes on; what we say later is for the log. */
static void ready_say(const struct agent *agent)
{
    struct stat out, errors;
    bool same = fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &errors) == 0 &&
                S_ISFIFO(out.st_mode) && out.st_ino == errors.st_ino && out.st_dev == errors.st_dev;
    int log = same
                  ? openat(agent->host.home.folder, "agent.log", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)
                  : -1;
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    struct stat about;
    if (log >= 0 && fstat(log, &about) == 0 && about.st_size > LOG_SIZE_MAX && ftruncate(log, 0) != 0) {
        wp_log(WP_LOG_WARN, "log_kept", "%s", "");
    }
    puts("ready");
    fflush(stdout);
    if (null >= 0) {
        dup2(null, STDOUT_FILENO);
        close(null);
    }
    if (log >= 0) {
        dup2(log, STDERR_FILENO);
        close(log);
    }
}

static void warnings_log(struct agent *agent)
{
    json_t *warnings = agent_warnings(agent);
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        char quoted[600];
        wp_log(WP_LOG_WARN, "settings_warning", "text=%s",
            wp_log_quote(json_string_value(json_array_get(warnings, i)), quoted, sizeof quoted));
    }
    json_decref(warnings);
}

/* Other errors of the identity are reported when the service reads it. */
static int identity_check(struct wp_homedir *home, bool *ret_has_pin, char *text, size_t text_size)
{
    struct wp_files files = wp_homedir_files(home);
    struct wp_identity *identity = sodium_malloc(sizeof *identity);
    int error = identity ? wp_identity_read(&files, identity) : WP_E_NOMEM;
    bool missing = error == WP_E_NOT_FOUND || (!error && !identity->enrolled);
    *ret_has_pin = !error && identity->unlock.pin;
    sodium_free(identity);
    if (missing) {
        snprintf(text, text_size, "no device is enrolled in \"%s\"; run: wardpost enrol LINK", home->path);
    }
    return missing ? WP_E_NOT_FOUND : WP_OK;
}

/* A script may give the PIN. A device that the administrator has barred starts all the same, to confirm that
 * and to notice when it ends. */
static int pin_enter(struct agent *agent, char *text, size_t text_size)
{
    char pin[WP_PIN_SIZE_MAX + 1] = "", why[256] = "";
    if (wp_talk_pin(pin) != WP_OK) {
        return WP_OK;
    }
    json_t *request = json_pack("{s:s, s:o}", "do", "unlock", "pin", json_string_nocheck(pin));
    sodium_memzero(pin, sizeof pin);
    int error = wp_agent_host_ask(&agent->host, request, NULL, why, sizeof why);
    if (!error || wp_refusal_bars(error)) {
        return WP_OK;
    }
    snprintf(text, text_size, "cannot open the messages in \"%s\": %s", agent->host.home.path,
        why[0] ? why : wp_error_text(error));
    return error;
}

static int socket_open(struct agent *agent, char *text, size_t text_size)
{
    struct wp_server_callbacks callbacks = {agent->host.service, program_request, program_gone};
    int fd = -1;
    int error = wp_homedir_listen(&agent->host.home, &fd);
    error = error ? error : wp_server_start(&agent->host.loop, fd, &callbacks, &agent->server);
    if (error) {
        snprintf(text, text_size, "cannot open the socket \"%s/agent.sock\"", agent->host.home.path);
    }
    return error;
}

/* An agent that was told to stop may take a moment. */
static int home_take(const char *path, struct wp_homedir *home, char *text, size_t text_size)
{
    int error;
    for (unsigned i = 0; (error = wp_homedir_open(path, false, home, text, text_size)) == WP_E_BUSY; i++) {
        if (i == LOCK_TRIES) {
            break;
        }
        uv_sleep(LOCK_WAIT_MS);
    }
    return error;
}

/* The loop has been created, and this returns when the agent has stopped. */
static int agent_serve(struct agent *agent, bool has_pin, char *text, size_t text_size)
{
    handles_start(agent);
    int error = has_pin ? pin_enter(agent, text, text_size) : WP_OK;
    if (wp_service_stopping(agent->host.service)) { /* A signal came first. */
        error = WP_OK;
    } else if (error || (error = socket_open(agent, text, text_size)) != WP_OK) {
        wp_service_stop(agent->host.service);
    } else {
        ready_say(agent);
        warnings_log(agent);
    }
    wp_agent_host_run(&agent->host);
    return error;
}

int wp_agent_run(const char *home, char *ret_text, size_t text_size)
{
    struct agent *agent = calloc(1, sizeof *agent);
    if (!agent || sodium_init() < 0) {
        free(agent);
        snprintf(ret_text, text_size, "%s", wp_error_text(WP_E_NOMEM));
        return WP_E_NOMEM;
    }
    umask(0077);
    signal(SIGPIPE, SIG_IGN); /* the other end of a socket may be gone */
    memory_protect();
    struct wp_agent_host *host = &agent->host;
    *host = (struct wp_agent_host){.home = {.folder = -1, .lock = -1},
        .context = agent,
        .tell = agent_tell,
        .watch = agent_watch,
        .warnings = agent_warnings,
        .stopping = agent_stopping};
    bool has_pin = false;
    int error = home_take(home, &host->home, ret_text, text_size);
    error = error ? error : identity_check(&host->home, &has_pin, ret_text, text_size);
    error = error ? error : wp_homedir_settings(&host->home, &agent->settings, ret_text, text_size);
    struct wp_service_options options = {.settings = agent->settings};
    error = error ? error : wp_agent_host_start(host, options, ret_text, text_size);
    bool started = !error;
    error = error ? error : agent_serve(agent, has_pin, ret_text, text_size);
    wp_homedir_close(&host->home);
    if (started && uv_loop_alive(&host->loop) && !error) { /* a name lookup, and exit() would wait for it */
        _exit(EXIT_SUCCESS);
    }
    if (started) {
        uv_run(&host->loop, UV_RUN_DEFAULT);
        uv_loop_close(&host->loop);
    }
    free(agent);
    return error;
}
