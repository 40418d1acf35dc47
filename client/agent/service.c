/* Why: programs ask one agent for everything: what the core knows, and how the agent itself is.
 *
 * Invariant: with the store closed, only requests that need none of it are answered. */
#include "client/agent/service.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "client/core/contacts.h"
#include "client/core/messages.h"

#define STEPS_US 10000u /* of a turn, for requests that take many of them */

static struct wp_time_sample time_sample(void *context)
{
    const struct wp_service *service = context;
    return wp_timekeeper_sample(&service->timekeeper);
}

int wp_service_open_with(struct wp_service *service, const uint8_t key[WP_STORE_KEY_SIZE])
{
    struct wp_core_config config = {.identity = wp_identity_core(service->identity),
        .folder = service->home.path,
        .store_key = key,
        .settings = service->settings,
        .port = wp_service_port(service),
        .now_ms = wp_service_now_ms(service),
        .sample = time_sample};
    return wp_core_open(&config, &service->core);
}

int wp_service_open(struct wp_service *service, const char *pin)
{
    uint8_t *key = sodium_malloc(WP_STORE_KEY_SIZE);
    if (!key) {
        return WP_E_NOMEM;
    }
    int error = wp_unlock_open(&service->identity->unlock, pin, service->identity->share, key);
    error = error ? error : wp_service_open_with(service, key);
    sodium_free(key);
    return error;
}

static bool share_lent(const struct wp_service *service)
{
    const struct wp_identity *identity = service->identity;
    return identity->unlock.pin && identity->unlock.proved && identity->share_known;
}

void wp_service_share_forget(struct wp_service *service)
{
    if (share_lent(service)) {
        sodium_memzero(service->identity->share, sizeof service->identity->share);
        service->identity->share_known = false;
    }
}

/* When the share is forgotten if nothing is heard, whether the store is open or not; 0 = never. */
static uint64_t lease_end_ms(const struct wp_service *service)
{
    return share_lent(service) ? service->lease.heard_ms + service->settings.lease_s * 1000ull : 0;
}

void wp_service_lease(struct wp_service *service)
{
    uint64_t now_ms = wp_clock_boot_ms();
    if (wp_lease_tick(&service->lease, now_ms, wp_clock_mono_us() / 1000, service->online)) {
        wp_service_hurry(service);
    }
    uint64_t end_ms = lease_end_ms(service);
    if (end_ms && now_ms >= end_ms && !service->pins) {
        wp_log(WP_LOG_INFO, "lease_ended", "offline_s=%u", service->settings.lease_s);
        wp_service_close(service);
        wp_service_share_forget(service);
        wp_service_disconnect(
            service, "locked after too long offline; connect to the network and enter your PIN");
    }
}

static void running_end(struct wp_running *running)
{
    json_decref(running->request.in);
    json_decref(running->request.out);
    *running = (struct wp_running){0};
}

static json_t *state_json(const struct wp_service *service)
{
    const struct wp_core *core = service->core;
    const struct wp_identity *identity = service->identity;
    uint64_t end_ms = service->online ? 0 : lease_end_ms(service), boot_ms = wp_clock_boot_ms();
    uint64_t lease_ms = end_ms > boot_ms ? wp_service_now_ms(service) + (end_ms - boot_ms) : 0;
    int64_t unread = service->core ? wp_messages_unread(service->core, NULL) : 0;
    int64_t waiting =
        core ? wp_store_count(core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_WAITING, NULL) : 0;
    json_int_t offset_ms = (json_int_t)(wp_service_now_ms(service) - wp_clock_wall_ms());
    return json_pack("{s:s, s:s, s:b, s:s, s:I, s:I, s:I, s:b, s:b, s:s, s:I, s:I}", "user", identity->user,
        "device", identity->device, "online", service->online, "why", service->why, "since",
        (json_int_t)service->since_ms, "waiting", (json_int_t)waiting, "unread", (json_int_t)unread, "locked",
        core == NULL, "pin", identity->unlock.pin, "refused",
        service->refused ? wp_error_slug(service->refused) : "", "lease_ends", (json_int_t)lease_ms,
        "clock_offset", offset_ms);
}

static int refuse(struct wp_request *request, int error, const char *text)
{
    snprintf(request->text, sizeof request->text, "%s", text);
    return error;
}

static const char *member(const struct wp_request *request, const char *name)
{
    return json_string_value(json_object_get(request->in, name));
}

/* What is done is committed and told first; what is not done is refused. */
void wp_service_close(struct wp_service *service)
{
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        if (service->running[i].program) {
            wp_service_answer(service, service->running[i].program, &service->running[i].request, WP_E_PIN);
            running_end(&service->running[i]);
        }
    }
    if (service->core) {
        wp_core_turn(service->core);
        wp_core_close(&service->core);
    }
}

json_t *wp_service_warnings(const struct wp_service *service)
{
    json_t *warnings = wp_homedir_settings_warnings(&service->home, &service->settings);
    json_t *alert = wp_alert_warning(&service->alert);
    if (alert) {
        json_array_append_new(warnings, alert);
    }
    return warnings;
}

static int do_state(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    json_t *state = state_json(service);
    json_object_update(request->out, state);
    json_decref(state);
    json_object_set_new(request->out, "warnings", wp_service_warnings(service));
    if (service->core) {
        wp_arena_reset(&service->core->arena);
        json_object_set_new(request->out, "others", wp_contact_others_json(service->core));
    }
    return WP_OK;
}

static int do_watch(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)request;
    wp_server_watch(service->server, program);
    return WP_OK;
}

static int do_lock(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    if (!service->identity->unlock.pin) {
        return refuse(request, WP_E_INVALID, "cannot lock without a PIN; to set one, run: wardpost pin");
    }
    wp_service_close(service);
    wp_service_disconnect(service, "enter your PIN to reconnect");
    return WP_OK;
}

static int do_stop(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    (void)request;
    service->stopping = true; /* wp_service_turn ends everything when the answer is out */
    return WP_OK;
}

void wp_service_answer(struct wp_service *service, uint64_t program, struct wp_request *request, int error)
{
    json_t *number = json_object_get(request->in, "n");
    json_t *line = error ? json_object() : json_incref(request->out);
    if (error) {
        json_object_set_new(line, "error", json_string(wp_error_slug(error)));
        json_object_set_new(
            line, "message", json_string(request->text[0] ? request->text : wp_error_text(error)));
    }
    if (number) {
        json_object_set(line, "n", number);
    }
    if (service->core) {
        wp_effect_tell(service->core, program, line); /* not before what it says is safe */
    } else {
        wp_server_tell(service->server, program, line);
        json_decref(line);
    }
}

static int core_request(struct wp_service *service, struct wp_request *request)
{
    if (!service->core) {
        wp_service_retry(service);
        return service->refused
                   ? refuse(request, service->refused, wp_error_text(service->refused))
                   : refuse(request, WP_E_PIN, "this device is locked; enter your PIN to unlock it");
    }
    service->core->now_ms = wp_service_now_ms(service);
    int error = wp_request_do(service->core, request);
    return error == WP_E_VERSION ? refuse(request, WP_E_INVALID, "unknown request; see docs/device.md")
                                 : error;
}

static void idle_turn(uv_idle_t *idle)
{
    (void)idle; /* keeps the loop from waiting; wp_service_turn works */
}

/* A request that is not done goes on in later turns. */
static void request_park(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        struct wp_running *running = &service->running[i];
        if (running->program == 0) {
            running->program = program;
            running->request = *request;
            json_incref(request->in);
            json_incref(request->out);
            uv_idle_start(&service->idle, idle_turn);
            return;
        }
    }
    wp_service_answer(service, program, request, WP_E_BUSY);
}

static bool is_stat(const struct wp_request *request, const char *name)
{
    const char *lane = member(request, "lane");
    return lane && strcmp(name, "send") == 0 && strcmp(lane, "stat") == 0;
}

void wp_service_request(void *context, uint64_t program, json_t *in)
{
    static const struct {
        const char *name;
        int (*run)(struct wp_service *service, uint64_t program, struct wp_request *request);
    } verbs[] = {{"state", do_state}, {"watch", do_watch}, {"unlock", wp_pin_unlock}, {"pin", wp_pin_change},
        {"lock", do_lock}, {"stop", do_stop}};
    struct wp_service *service = context;
    struct wp_request request = {.in = in, .out = json_object()};
    const char *name = member(&request, "do");
    int error = WP_E_VERSION;
    wp_service_lease(service);       /* the machine may have slept */
    if (program > service->newest) { /* it has just connected */
        service->newest = program;
        wp_service_retry(service);
    }
    for (unsigned i = 0; name && i < sizeof verbs / sizeof verbs[0] && error == WP_E_VERSION; i++) {
        error = strcmp(verbs[i].name, name) == 0 ? verbs[i].run(service, program, &request) : error;
    }
    error = error == WP_E_VERSION ? core_request(service, &request) : error;
    if (!error && service->device && is_stat(&request, name)) {
        wp_device_urge(service->device);
    }
    if (error == WP_E_BUSY) {
        request_park(service, program, &request);
    } else if (error != WP_PIN_LATER) {
        wp_service_answer(service, program, &request, error);
    }
    json_decref(request.out);
}

void wp_service_gone(void *context, uint64_t program)
{
    struct wp_service *service = context;
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        if (service->running[i].program == program) {
            running_end(&service->running[i]);
        }
    }
}

/* Some steps a turn: they share its commit. */
static void running_go(struct wp_service *service)
{
    unsigned count = 0;
    uint64_t until_us = wp_clock_mono_us() + STEPS_US;
    for (unsigned i = 0; i < WP_RUNNING_MAX && service->core; i++) {
        struct wp_running *running = &service->running[i];
        int error = WP_E_BUSY;
        while (running->program && error == WP_E_BUSY) {
            error = core_request(service, &running->request);
            if (wp_clock_mono_us() >= until_us) {
                break;
            }
        }
        if (error != WP_E_BUSY) {
            wp_service_answer(service, running->program, &running->request, error);
            running_end(running);
        }
        count += running->program != 0;
    }
    if (count == 0) {
        uv_idle_stop(&service->idle);
    }
}

/* Says that the connection or the lock changed. */
static void state_tell(struct wp_service *service)
{
    bool locked = service->core == NULL;
    if (service->told_online == service->online && service->told_locked == locked) {
        return;
    }
    service->told_online = service->online;
    service->told_locked = locked;
    json_t *state = state_json(service);
    json_object_set_new(state, "event", json_string("state"));
    wp_server_tell(service->server, 0, state);
    json_decref(state);
}

/* A device that has nothing to do sleeps: what it waits for wakes it, but for the tick, which is for what has
 * to be tried again, and for the lease. */
static void tick_pace(struct wp_service *service)
{
    uint64_t end_ms = service->online ? 0 : lease_end_ms(service);
    bool soon = end_ms && end_ms < wp_clock_boot_ms() + 2 * WP_TICK_IDLE_MS;
    bool idle = !soon && !(service->core && wp_core_busy(service->core));
    uint64_t pace_ms = idle ? WP_TICK_IDLE_MS : WP_TICK_MS;
    if (uv_timer_get_repeat(&service->tick) != pace_ms && !service->stopping) {
        uv_timer_set_repeat(&service->tick, pace_ms);
        uv_timer_again(&service->tick);
    }
}

void wp_service_turn(struct wp_service *service)
{
    running_go(service);
    if (service->core) {
        int error = wp_core_turn(service->core);
        if (error) {
            /* What came in was not stored: it comes again on the next connection. */
            wp_service_disconnect(
                service, error == WP_E_NO_SPACE ? "the disk is full" : "cannot save messages on this device");
        }
    }
    if (service->device) {
        wp_device_flush(service->device);
    }
    state_tell(service);
    tick_pace(service);
    if (service->stopping) {
        wp_service_stop(service);
    }
}
