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

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "client/agent/agent.h"
#include "client/agent/service.h"
#include "client/agent/share.h"

#define LOCK_TRIES 40u
#define LOCK_WAIT_MS 50u
#define LOG_SIZE_MAX (4 << 20) /* the log begins anew when an agent starts and finds it larger */

/* No keys in core dumps, none for a debugger of the same user. */
static void memory_protect(void)
{
    struct rlimit none = {0, 0};
    setrlimit(RLIMIT_CORE, &none);
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static void tick_due(uv_timer_t *timer)
{
    struct wp_service *service = timer->data;
    wp_timekeeper_tick(&service->timekeeper);
    if (service->core) {
        wp_core_tick(service->core, wp_service_now_ms(service));
    }
    wp_service_lease(service);
}

static void prepare_due(uv_prepare_t *prepare)
{
    wp_service_turn(prepare->data);
}

static void check_due(uv_check_t *check)
{
    wp_service_turn(check->data);
}

static void signal_come(uv_signal_t *signal, int number)
{
    struct wp_service *service = signal->data;
    (void)number;
    service->stopping = true;
}

static void handles_start(struct wp_service *service)
{
    static const int numbers[] = {SIGTERM, SIGINT};
    uv_loop_t *loop = &service->loop;
    uv_timer_init(loop, &service->tick);
    uv_timer_init(loop, &service->again);
    uv_prepare_init(loop, &service->prepare);
    uv_check_init(loop, &service->check);
    uv_idle_init(loop, &service->idle);
    service->tick.data = service->again.data = service->prepare.data = service->check.data = service;
    for (unsigned i = 0; i < 2; i++) {
        uv_signal_init(loop, &service->signals[i]);
        service->signals[i].data = service;
        uv_signal_start(&service->signals[i], signal_come, numbers[i]);
    }
    if (wp_network_start(loop, wp_service_hurry, service, &service->network) != WP_OK) {
        wp_log(WP_LOG_WARN, "network_unwatched", "%s", "");
    }
    wp_alert_start(loop, service->settings.alert, &service->alert);
    uv_timer_start(&service->tick, tick_due, WP_TICK_MS, WP_TICK_MS);
    uv_prepare_start(&service->prepare, prepare_due);
    uv_check_start(&service->check, check_due);
}

void wp_service_stop(struct wp_service *service)
{
    uv_handle_t *const handles[] = {(uv_handle_t *)&service->tick, (uv_handle_t *)&service->again,
        (uv_handle_t *)&service->prepare, (uv_handle_t *)&service->check, (uv_handle_t *)&service->idle,
        (uv_handle_t *)&service->signals[0], (uv_handle_t *)&service->signals[1]};
    if (uv_is_closing(handles[0])) {
        return;
    }
    wp_pins_stop(service);
    wp_service_disconnect(service, "the background agent is stopping");
    wp_service_close(service);
    wp_alert_stop(&service->alert);
    json_t *stop = json_pack("{s:s}", "event", "stop"); /* who watches is not to start another one */
    wp_server_tell(service->server, 0, stop);
    json_decref(stop);
    wp_server_stop(service->server);
    wp_network_stop(&service->network);
    for (unsigned i = 0; i < sizeof handles / sizeof handles[0]; i++) {
        uv_close(handles[i], NULL);
    }
}

/* Who started us reads "ready" and goes on; what we say later is for the log. */
static void ready_say(const struct wp_service *service)
{
    struct stat out, errors;
    bool same = fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &errors) == 0 &&
                S_ISFIFO(out.st_mode) && out.st_ino == errors.st_ino && out.st_dev == errors.st_dev;
    int log = same
                  ? openat(service->home.folder, "agent.log", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)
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

static void warnings_log(const struct wp_service *service)
{
    json_t *warnings = wp_service_warnings(service);
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        char quoted[600];
        wp_log(WP_LOG_WARN, "settings_warning", "text=%s",
            wp_log_quote(json_string_value(json_array_get(warnings, i)), quoted, sizeof quoted));
    }
    json_decref(warnings);
}

static int identity_load(struct wp_service *service, char *text, size_t text_size)
{
    service->identity = sodium_malloc(sizeof *service->identity);
    int error = service->identity ? wp_homedir_identity_read(&service->home, service->identity) : WP_E_NOMEM;
    if (!error && !service->identity->enrolled) {
        error = WP_E_NOT_FOUND;
    }
    if (error == WP_E_NOT_FOUND) {
        snprintf(
            text, text_size, "no device is enrolled in \"%s\"; run: wardpost enrol LINK", service->home.path);
    } else if (error) {
        snprintf(
            text, text_size, "cannot read \"%s/identity\": %s", service->home.path, wp_error_text(error));
    }
    return error;
}

/* Without a PIN at once, unless the administrator is known to be against it; with one, a script may give it.
 */
static int store_open(struct wp_service *service, char *text, size_t text_size)
{
    char pin[WP_PIN_SIZE_MAX + 1] = "";
    bool wanted = service->identity->unlock.pin;
    service->refused = wanted ? WP_OK : wp_homedir_refused_read(&service->home);
    if (service->refused) {
        return WP_OK;
    }
    if (wanted && wp_talk_pin(pin) != WP_OK) {
        return WP_OK;
    }
    char why[256] = "";
    uint8_t *key = sodium_malloc(WP_STORE_KEY_SIZE);
    int error = key ? wp_share_unlock(&service->home, service->identity, pin, key, NULL, why, sizeof why)
                    : WP_E_NOMEM;
    error = error ? error : wp_service_open_with(service, key);
    sodium_free(key);
    sodium_memzero(pin, sizeof pin);
    if (wp_refusal_bars(error)) {
        wp_service_bar(service, error);
        return WP_OK; /* to confirm it, and to notice when it ends */
    }
    if (error) {
        snprintf(text, text_size, "cannot open the messages in \"%s\": %s", service->home.path,
            why[0] ? why : wp_store_error_text(error));
    }
    return error;
}

static int service_start(struct wp_service *service, char *text, size_t text_size)
{
    int fd = -1;
    int error = identity_load(service, text, text_size);
    wp_timekeeper_open(service->home.folder, &service->timekeeper);
    wp_lease_begin(&service->lease, wp_clock_boot_ms(), wp_clock_mono_us() / 1000);
    error = error ? error : wp_homedir_settings(&service->home, &service->settings, text, text_size);
    error = error ? error : store_open(service, text, text_size);
    if (!error && wp_homedir_listen(&service->home, &fd) != WP_OK) {
        snprintf(text, text_size, "cannot open the socket \"%s/agent.sock\"", service->home.path);
        error = WP_E_IO;
    }
    return error ? error : fd;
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

static void handle_see(uv_handle_t *handle, void *context)
{
    (void)handle;
    *(bool *)context = true;
}

static bool handles_left(uv_loop_t *loop)
{
    bool any = false;
    uv_walk(loop, handle_see, &any);
    return any;
}

int wp_agent_run(const char *home, char *ret_text, size_t text_size)
{
    struct wp_service *service = calloc(1, sizeof *service);
    if (!service || sodium_init() < 0) {
        free(service);
        snprintf(ret_text, text_size, "%s", wp_error_text(WP_E_NOMEM));
        return WP_E_NOMEM;
    }
    umask(0077);
    signal(SIGPIPE, SIG_IGN); /* the other end of a socket may be gone */
    memory_protect();
    uv_loop_init(&service->loop);
    int result = home_take(home, &service->home, ret_text, text_size);
    result = result ? result : service_start(service, ret_text, text_size);
    if (result >= 0) {
        struct wp_server_callbacks callbacks = {service, wp_service_request, wp_service_gone};
        handles_start(service);
        int error = wp_server_start(&service->loop, result, &callbacks, &service->server);
        service->since_ms = wp_service_now_ms(service);
        service->told_locked = service->core == NULL;
        wp_service_connect(service);
        ready_say(service);
        warnings_log(service);
        while (service->pins || handles_left(&service->loop)) {
            uv_run(&service->loop, UV_RUN_ONCE);
        }
        result = error;
    }
    wp_core_close(&service->core);
    sodium_free(service->identity);
    wp_homedir_close(&service->home);
    if (uv_loop_alive(&service->loop)) { /* a name lookup, and exit() would wait for its thread */
        _exit(result ? EXIT_FAILURE : EXIT_SUCCESS);
    }
    uv_loop_close(&service->loop);
    free(service);
    return result;
}
