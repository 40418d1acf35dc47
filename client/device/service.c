/* Dispatches the requests of programs, reports the device's state, and runs the turn.
 *
 * Invariant: with the store closed, only requests that need none of it are answered. */
#include "client/device/service.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/outbox.h"
#include "client/core/people/names.h"
#include "client/core/people/own_teams.h"
#include "client/core/state/effects.h"
#include "client/device/service_internal.h"
#include "client/device/shift.h"
#include "proto/shift.h"

#define STEPS_MS 10u /* Of a turn, for requests that take many steps. */
#define TICK_MS 1000ull
#define TICK_IDLE_MS 15000ull
#define IDLE_LOCK_S 300u /* Until a cluster names another time. */

int wp_request_refuse(struct wp_request *request, int error, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    vsnprintf(request->text, sizeof request->text, format, list);
    va_end(list);
    return error;
}

const char *wp_request_text(const struct wp_request *request, const char *name)
{
    return json_string_value(json_object_get(request->in, name));
}

struct wp_running wp_running_begin(uint64_t program, const struct wp_request *request)
{
    json_incref(request->in);
    json_incref(request->out);
    return (struct wp_running){program, *request};
}

void wp_running_end(struct wp_running *running)
{
    json_decref(running->request.in);
    json_decref(running->request.out);
    *running = (struct wp_running){0};
}

static struct wp_time_sample time_sample(void *context)
{
    const struct wp_service *service = context;
    return wp_timekeeper_sample(&service->timekeeper);
}

int wp_service_open_with(struct wp_service *service, const uint8_t key[WP_STORE_KEY_SIZE])
{
    struct wp_core_config config = {.identity = wp_identity_core(service->identity),
        .folder = service->options.folder,
        .store_key = key,
        .settings = service->options.settings,
        .port = wp_service_port(service),
        .now_ms = wp_service_now_ms(service),
        .sample = time_sample};
    int error = wp_core_open(&config, &service->core);
    if (!error) {
        service->policy = service->core->policy;
    }
    return error;
}

int wp_service_open(struct wp_service *service)
{
    uint8_t *key = sodium_malloc(WP_STORE_KEY_SIZE);
    if (!key) {
        return WP_E_NOMEM;
    }
    int error = wp_unlock_open(&service->identity->unlock, NULL, service->identity->share, key);
    error = error ? error : wp_service_open_with(service, key);
    if (!error) {
        wp_identity_prove(service->identity, NULL);
    }
    sodium_free(key);
    return error;
}

void wp_service_close(struct wp_service *service)
{
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        if (service->running[i].program) {
            wp_service_answer(service, service->running[i].program, &service->running[i].request, WP_E_PIN);
            wp_running_end(&service->running[i]);
        }
    }
    if (service->core) {
        service->policy = service->core->policy;
        (void)wp_core_turn(service->core);
        wp_core_close(&service->core);
        sodium_memzero(service->identity->proof, sizeof service->identity->proof);
        service->identity->proof_known = false;
    }
}

void wp_service_hash(
    struct wp_service *service, const struct wp_unlock *unlock, const char *pin, wp_hash_done *done)
{
    static const uint8_t unused[WP_PIN_HASH_SIZE];
    if (!unlock->pin) {
        done(service, unused);
        return;
    }
    service->hash_done = done;
    service->host.hash(service->host.context, pin, unlock->salt);
}

void wp_service_hashed(struct wp_service *service, const uint8_t hash[WP_PIN_HASH_SIZE])
{
    wp_hash_done *done = service->hash_done;
    service->hash_done = NULL;
    if (done) {
        done(service, hash);
    }
}

uint32_t wp_service_pin_length_min(const struct wp_service *service)
{
    uint32_t least = service->options.pin_length_min;
    least = least > WP_PIN_LENGTH_MIN ? least : WP_PIN_LENGTH_MIN;
    return least > service->policy.pin_length_min ? least : service->policy.pin_length_min;
}

bool wp_service_pin_required(const struct wp_service *service)
{
    return service->policy.pin_required || service->identity->until_ms != 0;
}

bool wp_service_pin_missing(const struct wp_service *service)
{
    return wp_service_pin_required(service) && !service->identity->unlock.pin;
}

static uint32_t idle_lock_s(const struct wp_service *service)
{
    return service->policy.idle_lock_s ? service->policy.idle_lock_s : IDLE_LOCK_S;
}

static void number_add(json_t *out, const char *member, uint64_t number)
{
    if (number != 0) {
        json_object_set_new(out, member, json_integer((json_int_t)number));
    }
}

/* How many warnings of a shift device's end are due. */
static uint32_t warnings_due(const struct wp_service *service)
{
    return wp_shift_warnings_due(service->identity->until_ms, wp_service_now_ms(service));
}

static bool is_past_end(const struct wp_service *service)
{
    return service->identity->until_ms != 0 && wp_service_now_ms(service) >= service->identity->until_ms;
}

static json_t *state_json(const struct wp_service *service)
{
    const struct wp_identity *identity = service->identity;
    struct wp_core *core = service->core;
    struct wp_clocks clocks = service->host.clocks(service->host.context);
    uint64_t now_ms = wp_service_now_ms(service);
    uint64_t end_ms = service->online ? 0 : wp_share_end_ms(service);
    uint64_t lease_ms = end_ms > clocks.boot_ms ? now_ms + (end_ms - clocks.boot_ms) : 0;
    int64_t unread = core ? wp_messages_unread(core, NULL) : 0;
    int64_t waiting =
        core ? wp_store_count(core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_WAITING, NULL) : 0;
    json_t *out = json_pack("{s:s, s:s, s:b, s:s, s:I, s:I, s:I, s:b, s:b, s:s, s:I, s:I, s:b, s:I, s:b}",
        "user", identity->user, "device", identity->device, "online", service->online, "why", service->why,
        "since", (json_int_t)service->since_ms, "waiting", (json_int_t)waiting, "unread", (json_int_t)unread,
        "locked", identity->enrolled && !core, "pin", identity->unlock.pin, "refused",
        service->refused ? wp_error_slug(service->refused) : "", "lease_ends", (json_int_t)lease_ms,
        "clock_offset", (json_int_t)(now_ms - clocks.wall_ms), "enrolled", identity->enrolled,
        "pin_length_min", (json_int_t)wp_service_pin_length_min(service), "pin_required",
        wp_service_pin_required(service));
    json_object_set_new(out, "waiting_stat", json_integer(core ? wp_outbox_stat_count(core) : 0));
    json_object_set_new(out, "waiting_pages", json_integer(core ? wp_outbox_paging_count(core) : 0));
    json_object_set_new(out, "idle_lock_s", json_integer(idle_lock_s(service)));
    if (wp_biometric_on(&identity->unlock.biometric)) {
        json_object_set_new(out, "biometric", json_string(identity->unlock.biometric.credential));
    }
    /* After `bad-credentials`, only the next attempt tells whether the device was removed. */
    if (core && !service->online && !service->obstacle && (!service->why[0] || service->doubts)) {
        json_object_set_new(out, "connecting", json_true());
    }
    json_object_set_new(out, "release", json_string(WP_VERSION));
    if (service->obstacle) {
        json_object_set_new(out, "obstacle", json_string(wp_error_slug(service->obstacle)));
    }
    if (core && core->epoch) {
        json_object_set_new(out, "epoch", json_integer((json_int_t)core->epoch));
    }
    number_add(out, "until", identity->until_ms);
    number_add(out, "ending", warnings_due(service));
    if (is_past_end(service)) {
        json_object_set_new(out, "ended", json_true());
    }
    if (service->policy.shift_hours > 0) {
        json_object_set_new(out, "manages_sessions", json_true());
    }
    number_add(out, "history_hours", service->policy.history_hours);
    number_add(out, "shift_hours", service->policy.shift_hours);
    if (identity->name[0]) {
        json_object_set_new(out, "name", json_string(identity->name));
    }
    if (core && core->replay.until_ms != 0) {
        json_object_set_new(out, "replaying", json_true());
        number_add(out, "replay_until", core->replay.rounds == 0 ? core->replay.until_ms : 0);
    }
    if (core) {
        wp_name_add_profile(core, out, identity->user);
        json_object_set_new(out, "teams", wp_own_teams_json(core));
        json_object_set_new(out, "keep_days", json_integer(wp_keep_days(core)));
    }
    return out;
}

/* Programs that watch get an event when this changes. */
static struct wp_state_summary state_summary(const struct wp_service *service)
{
    const struct wp_core *core = service->core;
    const bool flags[] = {service->online, service->identity->enrolled, service->identity->enrolled && !core,
        wp_service_pin_missing(service), core && core->replay.until_ms != 0, core && core->replay.rounds % 2,
        service->policy.history_hours != 0, service->policy.shift_hours != 0, is_past_end(service),
        warnings_due(service) > 0, warnings_due(service) > 1};
    unsigned summary = (unsigned)-(service->refused ? service->refused : service->obstacle);
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        summary = summary * 2 + flags[i];
    }
    struct wp_state_summary result = {.flags = summary,
        .idle_lock_s = idle_lock_s(service),
        .until_s = (uint32_t)(service->identity->until_ms / 1000)};
    if (core) {
        result.waiting_stat = wp_outbox_stat_count(core);
        result.waiting_pages = wp_outbox_paging_count(core);
        result.teams_revision = core->teams_revision;
    }
    return result;
}

static void event_tell(struct wp_service *service, const char *name, json_t *members)
{
    json_object_set_new(members, "event", json_string(name));
    if (members) {
        service->host.tell(service->host.context, 0, members);
    }
    json_decref(members);
}

[[nodiscard]] static int do_state(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    const struct wp_host *host = &service->host;
    json_object_update_new(request->out, state_json(service));
    json_object_set_new(
        request->out, "warnings", host->warnings ? host->warnings(host->context) : json_array());
    if (service->core) {
        wp_arena_reset(&service->core->arena);
        json_object_set_new(request->out, "others", wp_contact_others_json(service->core));
    }
    return WP_OK;
}

[[nodiscard]] static int do_watch(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)request;
    if (service->host.watch) {
        service->host.watch(service->host.context, program);
    }
    return WP_OK;
}

[[nodiscard]] static int do_lock(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    if (!service->identity->unlock.pin) {
        return wp_request_refuse(
            request, WP_E_INVALID, "cannot lock without a PIN%s", service->options.pin_advice);
    }
    wp_service_close(service);
    wp_service_disconnect(service, "enter your PIN to reconnect");
    return WP_OK;
}

/* The next connection asks the cluster whether the shift is over, or after a sign-out says so. */
static void shift_end(struct wp_service *service, const char *why)
{
    wp_service_bar(service, WP_E_REMOVED);
    wp_service_disconnect(service, why);
    wp_service_connect(service);
}

/* Closes a shift device's store when its time has come. Returns when it is due again. */
static uint64_t shift_turn(struct wp_service *service)
{
    struct wp_identity *identity = service->identity;
    if (!identity->enrolled || identity->until_ms == 0) {
        return WP_NEVER;
    }
    if (service->core) {
        wp_shift_identity_update(service->core, &service->host.files, identity);
    }
    uint64_t now_ms = wp_service_now_ms(service);
    if (now_ms >= identity->until_ms) {
        if (!service->refused) {
            shift_end(service, "the shift has ended");
        }
        return WP_NEVER;
    }
    uint64_t warning_ms =
        wp_shift_warning_ms(identity->until_ms, wp_shift_warnings_due(identity->until_ms, now_ms));
    return wp_service_boot_ms(service) + (wp_sooner_ms(warning_ms, identity->until_ms) - now_ms);
}

[[nodiscard]] static int do_sign_out(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    if (service->identity->until_ms == 0) {
        return wp_request_refuse(request, WP_E_INVALID, "this is a personal device, which does not sign out");
    }
    if (service->pins) {
        return wp_request_refuse(request, WP_E_BUSY, "a PIN is being checked; try again in a moment");
    }
    bool discards = json_is_true(json_object_get(request->in, "discard"));
    struct wp_pending pending = {0};
    int error = wp_pending_count(service->core, service->options.folder, &pending);
    if (error && !discards) {
        return wp_request_refuse(
            request, error, "cannot check for unsent messages: %s", wp_error_text(error));
    }
    json_object_set_new(request->out, "unsent", json_integer(pending.messages));
    json_object_set_new(request->out, "unreported", json_integer(pending.reports));
    if (pending.messages + pending.reports > 0 && !discards) {
        return WP_OK;
    }
    /* With the store closed, the user may be at work elsewhere while somebody else signs them out here. */
    if (service->core && !json_is_true(json_object_get(request->in, "only_here"))) {
        service->identity->left_ms = wp_service_now_ms(service);
        (void)wp_identity_write(&service->host.files, service->identity); /* Only a restart would need it. */
    }
    WP_TRY(wp_sign_out_packet_add(service->identity, wp_service_now_ms(service), request->out));
    wp_refusal_write(&service->host.files, WP_E_REMOVED);
    service->is_signed_out = true;
    service->heard = WP_OK;
    shift_end(service, "signed out");
    return WP_OK;
}

[[nodiscard]] static int do_stop(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    (void)request;
    wp_service_stop(service);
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
        wp_effect_tell(service->core, program, line); /* It leaves after the commit. */
    } else if (line) {
        service->host.tell(service->host.context, program, line);
        json_decref(line);
    }
}

[[nodiscard]] static int core_request(struct wp_service *service, struct wp_request *request)
{
    if (!service->core) {
        wp_service_retry(service);
        return service->refused ? service->refused
                                : wp_request_refuse(request, WP_E_PIN,
                                      "this device is locked; enter your PIN to unlock it");
    }
    if (wp_service_pin_missing(service)) {
        return wp_request_refuse(request, WP_E_PIN_REQUIRED, "%s%s", wp_error_text(WP_E_PIN_REQUIRED),
            service->options.pin_advice);
    }
    service->core->now_ms = wp_service_now_ms(service);
    int error = wp_request_do(service->core, request);
    return error == WP_E_VERSION
               ? wp_request_refuse(request, WP_E_INVALID, "unknown request; see docs/reference/agent.md")
               : error;
}

/* An unfinished request goes on in later turns. */
[[nodiscard]] static int request_park(
    struct wp_service *service, uint64_t program, const struct wp_request *request)
{
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        if (service->running[i].program == 0) {
            service->running[i] = wp_running_begin(program, request);
            return WP_REPLY_LATER;
        }
    }
    return WP_E_BUSY;
}

[[nodiscard]] static int request_run(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    static const struct {
        const char *name;
        int (*run)(struct wp_service *service, uint64_t program, struct wp_request *request);
        bool needs_device;
    } verbs[] = {{"state", do_state, false}, {"watch", do_watch, false}, {"stop", do_stop, false},
        {"link", wp_enrol_link, false}, {"enrol", wp_enrol_begin, false}, {"unlock", wp_pin_unlock, true},
        {"pin", wp_pin_change, true}, {"biometric", wp_pin_biometric, true}, {"lock", do_lock, true},
        {"sign-out", do_sign_out, true}};
    const char *name = wp_request_text(request, "do");
    bool enrolled = service->identity->enrolled;
    for (size_t i = 0; name && i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verbs[i].name, name) == 0 && (enrolled || !verbs[i].needs_device)) {
            return verbs[i].run(service, program, request);
        }
    }
    if (!enrolled) {
        return wp_request_refuse(request, WP_E_NOT_FOUND, "this device is not enrolled");
    }
    int error = core_request(service, request);
    const char *lane = wp_request_text(request, "lane");
    bool stat = name && lane && strcmp(name, "send") == 0 && strcmp(lane, "stat") == 0;
    bool answer = name && (strcmp(name, "acknowledge") == 0 || strcmp(name, "decline") == 0 ||
                              strcmp(name, "recall") == 0 || strcmp(name, "close") == 0 ||
                              strcmp(name, "correct") == 0);
    if (!error && service->dialer && (stat || answer)) {
        wp_dialer_urge(service->dialer);
    }
    return error == WP_E_BUSY ? request_park(service, program, request) : error;
}

void wp_service_request(struct wp_service *service, uint64_t program, json_t *request)
{
    struct wp_request work = {.in = request, .out = json_object()};
    wp_share_lease(service); /* The machine may have slept. */
    shift_turn(service);
    if (program > service->newest) { /* It has just connected. */
        service->newest = program;
        wp_service_retry(service);
    }
    int error = service->shut_down ? WP_E_CLOSED : request_run(service, program, &work);
    if (error != WP_REPLY_LATER) {
        wp_service_answer(service, program, &work, error);
    }
    json_decref(work.out);
}

void wp_service_gone(struct wp_service *service, uint64_t program)
{
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        if (service->running[i].program == program) {
            wp_running_end(&service->running[i]);
        }
    }
}

/* Takes several steps of each, which share the turn's commit. Returns whether any can go on at once. */
static bool running_go(struct wp_service *service)
{
    bool any = false;
    uint64_t until_ms = wp_service_boot_ms(service) + STEPS_MS;
    for (unsigned i = 0; i < WP_RUNNING_MAX && service->core; i++) {
        struct wp_running *running = &service->running[i];
        int error = WP_E_BUSY;
        while (running->program && error == WP_E_BUSY) {
            error = core_request(service, &running->request);
            if (running->request.waits || wp_service_boot_ms(service) >= until_ms) {
                break;
            }
        }
        if (error != WP_E_BUSY) {
            wp_service_answer(service, running->program, &running->request, error);
            wp_running_end(running);
        }
        any |= running->program && !running->request.waits;
    }
    return any;
}

/* The tick serves retries and the lease. An idle device needs it seldom, because inputs wake it. */
static uint64_t tick_due_ms(const struct wp_service *service)
{
    uint64_t end_ms = service->online ? 0 : wp_share_end_ms(service);
    bool soon = end_ms && end_ms < wp_service_boot_ms(service) + 2 * TICK_IDLE_MS;
    bool busy = soon || (service->core && wp_core_busy(service->core));
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        busy = busy || service->running[i].program;
    }
    uint64_t due_ms = service->ticked_ms + (busy ? TICK_MS : TICK_IDLE_MS);
    uint64_t core_ms = service->core ? wp_core_due_ms(service->core) : 0;
    if (core_ms) {
        uint64_t now_ms = wp_service_now_ms(service);
        due_ms = wp_sooner_ms(due_ms, core_ms > now_ms ? wp_service_boot_ms(service) + core_ms - now_ms : 1);
    }
    return due_ms;
}

static void tick(struct wp_service *service)
{
    service->ticked_ms = wp_service_boot_ms(service);
    wp_timekeeper_tick(&service->timekeeper);
    if (service->core) {
        wp_core_tick(service->core, wp_service_now_ms(service));
    }
    wp_share_lease(service);
}

static void core_turn(struct wp_service *service)
{
    service->policy = service->core->policy;
    int error = wp_core_turn(service->core);
    if (error) {
        /* What came in was not stored, and comes again on the next connection. */
        wp_service_disconnect(
            service, error == WP_E_NO_SPACE ? "the disk is full" : "cannot save messages on this device");
    }
}

static void shut_down(struct wp_service *service)
{
    service->shut_down = true;
    service->hash_done = NULL;
    sodium_memzero(&service->fetch, sizeof service->fetch);
    wp_pins_free(service);
    wp_enrol_free(service);
    wp_service_disconnect(service, "the device is stopping");
    if (service->dialer) {
        wp_dialer_stop(service->dialer);
    }
    wp_service_close(service);
    event_tell(service, "stop", json_object()); /* Programs that watch must not start another agent. */
}

/* Returns when the next turn is due, apart from the dialer. */
static uint64_t turn_run(struct wp_service *service)
{
    if (wp_service_boot_ms(service) >= tick_due_ms(service)) {
        tick(service);
    }
    if (!service->stopping) {
        wp_way_turn(service);
    }
    bool running = running_go(service);
    uint64_t shift_ms = shift_turn(service);
    if (service->core) {
        core_turn(service);
    }
    uint64_t due_ms = wp_sooner_ms(shift_ms, wp_enrol_turn(service));
    due_ms = wp_sooner_ms(due_ms, wp_share_turn(service));
    if (service->online && service->dialer && service->use == WP_DIAL_MESSAGES) {
        due_ms =
            wp_sooner_ms(due_ms, wp_deposit_turn(&service->deposit, service->identity,
                                     wp_dialer_connection(service->dialer), wp_service_boot_ms(service)));
    }
    wp_share_keep(service);
    if (service->dialer) {
        wp_dialer_flush(service->dialer);
    }
    const struct wp_state_summary summary = state_summary(service);
    if (memcmp(&service->told, &summary, sizeof summary) != 0) {
        service->told = summary;
        event_tell(service, "state", state_json(service));
    }
    if (service->stopping) {
        shut_down(service);
    }
    if (running || (service->core && service->core->effect_count > 0)) {
        return 0;
    }
    return wp_sooner_ms(due_ms, wp_sooner_ms(service->again_ms, tick_due_ms(service)));
}

uint64_t wp_service_turn(struct wp_service *service)
{
    uint64_t due_ms = service->shut_down ? wp_service_boot_ms(service) + TICK_IDLE_MS : turn_run(service);
    if (service->shut_down) {
        wp_way_turn(service);
    }
    if (service->dialer) {
        due_ms = wp_sooner_ms(due_ms, wp_dialer_due_ms(service->dialer));
    }
    uint64_t now_ms = wp_service_boot_ms(service);
    return due_ms > now_ms ? due_ms - now_ms : 0;
}

void wp_service_stop(struct wp_service *service)
{
    service->stopping = true;
}

bool wp_service_stopping(const struct wp_service *service)
{
    return service->shut_down;
}

bool wp_service_stopped(const struct wp_service *service)
{
    return service->shut_down && !service->dialer;
}

/* A device without a PIN opens at once, unless the administrator is known to have barred it. */
[[nodiscard]] static int home_load(struct wp_service *service, char *ret_text, size_t text_size)
{
    const char *folder = service->options.folder;
    int error = wp_identity_read(&service->host.files, service->identity);
    if (error == WP_E_NOT_FOUND || (error == WP_E_CORRUPT && service->options.replace_damaged)) {
        sodium_memzero(service->identity, sizeof *service->identity);
    } else if (error) {
        snprintf(ret_text, text_size, "cannot read \"%s/identity\": %s", folder, wp_error_text(error));
        return error;
    }
    wp_share_restore(service);
    if (service->identity->until_ms != 0 && wp_refusal_read(&service->host.files) == WP_E_REMOVED) {
        service->is_signed_out = true;
        service->refused = WP_E_REMOVED;
    }
    /* Its session may have been ended while the battery was flat, and nobody may ever enter the PIN again. */
    service->doubts = service->identity->enrolled && service->identity->until_ms != 0;
    if (!service->identity->enrolled || service->identity->unlock.pin) {
        return WP_OK;
    }
    service->refused = wp_refusal_read(&service->host.files);
    error = service->refused ? WP_OK : wp_service_open(service);
    if (error) {
        snprintf(ret_text, text_size, "cannot open the messages in \"%s\": %s", folder,
            wp_store_error_text(error));
    }
    return error;
}

int wp_service_create(const struct wp_host *host, const struct wp_service_options *options,
    struct wp_service **ret_service, char *ret_text, size_t text_size)
{
    struct wp_service *service = calloc(1, sizeof *service);
    struct wp_identity *identity = sodium_malloc(sizeof *identity);
    if (!service || !identity) {
        free(service);
        sodium_free(identity);
        snprintf(ret_text, text_size, "%s", wp_error_text(WP_E_NOMEM));
        return WP_E_NOMEM;
    }
    struct wp_clocks clocks = host->clocks(host->context);
    service->host = *host;
    service->options = *options;
    service->options.pin_advice = options->pin_advice ? options->pin_advice : "";
    service->identity = identity;
    service->again_ms = WP_NEVER;
    service->ticked_ms = clocks.boot_ms;
    wp_timekeeper_open(&service->host, &service->timekeeper);
    wp_lease_begin(&service->lease, clocks.boot_ms, clocks.awake_ms);
    int error = home_load(service, ret_text, text_size);
    if (error) {
        wp_service_destroy(&service);
        return error;
    }
    service->since_ms = wp_service_now_ms(service);
    service->told = state_summary(service);
    wp_service_connect(service);
    *ret_service = service;
    return WP_OK;
}

void wp_service_destroy(struct wp_service **service)
{
    struct wp_service *taken = *service;
    *service = NULL;
    if (!taken) {
        return;
    }
    for (unsigned i = 0; i < WP_RUNNING_MAX; i++) {
        wp_running_end(&taken->running[i]);
    }
    wp_pins_free(taken);
    wp_enrol_free(taken);
    wp_dialer_destroy(&taken->dialer);
    wp_core_close(&taken->core);
    sodium_free(taken->identity);
    sodium_memzero(taken, sizeof *taken);
    free(taken);
}
