/* 1. Outcomes reach the dispatcher only from the timer, because a port must not call back into it.
 * 2. The log names addresses, and never the numbers that are rung. */
#include "bridge/ring/ringer.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/metric.h"
#include "base/try.h"
#include "bridge/cluster/login.h"
#include "bridge/ring/launcher.h"
#include "bridge/ring/pbx.h"
#include "bridge/ring/simulation.h"
#include "bridge/ring/texter.h"

#define TEXT_SIZE 1024U
#define PROBE_MS 60000U
#define PROBE_DOWN_MS 15000U
#define SILENCE_MS 2000U /* Without an answer for this long, the gateway may be gone. */
#define DRAIN_MS 3000U
#define ALLOW_SIZE 4001U /* The longest ring.allow. */

/* A job of the dispatcher that has started. */
struct slot {
    struct wp_ringer *ringer;
    char address[WP_ADDRESS_SIZE];
    struct wp_launcher_call *call; /* Until its outcome. */
    Wp__RingOutcome outcome;       /* RING_NONE, except between its end and the next tick. */
    char cause[WP_RING_CAUSE_SIZE];
    char target[WP_RING_TARGET_SIZE];
    unsigned positions[WP_RING_SENDERS_MAX]; /* Of each of the job's senders among the notice's numbers. */
    unsigned announced_count;                /* Of the notice's numbers. */
    bool has_rung;
    uint64_t simulated_end_ms;
};

struct wp_ringer {
    const struct wp_bridge_config *config;
    struct wp_bridge_login login;
    struct wp_dispatcher *dispatcher;
    struct wp_launcher launcher;
    struct wp_texter *texter;
    uv_timer_t timer;
    struct slot slots[WP_DISPATCHER_JOBS_MAX];
    struct wp_pbx pbx;
    struct wp_launcher_call *probe;
    uint64_t probe_at_ms, urge_at_ms, drain_end_ms;
    int refusal; /* The last one that was logged. */
    char allow_text[ALLOW_SIZE], *allow[ALLOW_SIZE / 2], *routes[WP_RING_ROUTES_MAX];
};

static uint64_t now_ms(const struct wp_ringer *ringer)
{
    return uv_now(ringer->timer.loop);
}

static bool places_calls(const struct wp_ring_config *ring)
{
    return ring->pbx[0] && !wp_ring_config_simulates(ring);
}

static void slot_end(struct slot *slot, Wp__RingOutcome outcome, const char *cause)
{
    slot->call = NULL;
    slot->outcome = outcome;
    snprintf(slot->cause, sizeof slot->cause, "%s", cause);
}

static void failure_log(const struct slot *slot, Wp__RingChannel channel, const char *reason)
{
    char quoted[TEXT_SIZE];
    wp_metric_add(WP_M_BRIDGE_RINGS_FAILED, 1);
    wp_log(WP_LOG_ERROR, "ring_failed", "address=%s by=%s reason=%s", slot->address,
        wp_ring_channel_word(channel), wp_log_quote(reason, quoted, sizeof quoted));
}

static void pbx_report(const struct wp_ringer *ringer, bool was_down, const struct wp_call_event *outcome)
{
    char cause[WP_RING_CAUSE_SIZE];
    wp_pbx_cause_write(outcome, cause);
    wp_metric_set(WP_M_BRIDGE_PBX_DOWN, ringer->pbx.is_down);
    if (ringer->pbx.is_down && !was_down) {
        wp_log(WP_LOG_ERROR, "pbx_down", "cause=%s", cause);
    } else if (was_down && !ringer->pbx.is_down) {
        wp_log(WP_LOG_INFO, "pbx_up", "%s", "");
    }
}

static void on_call_event(void *context, const struct wp_call_event *event)
{
    struct slot *slot = context;
    struct wp_ringer *ringer = slot->ringer;
    bool was_down = ringer->pbx.is_down;
    char cause[WP_RING_CAUSE_SIZE];
    if (!wp_call_event_is_outcome(event->type)) {
        slot->has_rung = true;
        slot->announced_count += event->type == WP_CALL_ANNOUNCED;
        wp_pbx_ringing_take(&ringer->pbx);
        pbx_report(ringer, was_down, event);
        return;
    }
    wp_pbx_cause_write(event, cause);
    slot_end(slot, wp_pbx_call_take(&ringer->pbx, slot->target, event, slot->has_rung), cause);
    pbx_report(ringer, was_down, event);
    if (slot->outcome == WP_RING(RING_FAILED) || slot->outcome == WP_RING(RING_UNAVAILABLE)) {
        failure_log(slot, WP_RING_CALL, cause);
        ringer->probe_at_ms = 0; /* It shows whether other numbers are worth calling. */
    }
}

static void on_probe_event(void *context, const struct wp_call_event *event)
{
    struct wp_ringer *ringer = context;
    bool was_down = ringer->pbx.is_down;
    if (!wp_call_event_is_outcome(event->type)) {
        return;
    }
    wp_pbx_probe_take(&ringer->pbx, event);
    pbx_report(ringer, was_down, event);
    ringer->probe = NULL;
    ringer->probe_at_ms = now_ms(ringer) + (ringer->pbx.is_down ? PROBE_DOWN_MS : PROBE_MS);
}

/* If it cannot start, it returns NULL after `on_event` has had the outcome. */
static struct wp_launcher_call *call_launch(const struct wp_ringer *ringer, const struct wp_ring_text *notice,
    void (*on_event)(void *context, const struct wp_call_event *event), void *context)
{
    char text[TEXT_SIZE] = "out of memory", quoted[TEXT_SIZE];
    struct wp_call_order order;
    struct wp_launcher_call *call = NULL;
    if (wp_ring_order_make(
            ringer->config, notice->kind, notice->to, &notice->senders, &order, text, sizeof text) == WP_OK) {
        call = wp_launcher_start(&ringer->launcher, &order, on_event, context);
    }
    explicit_bzero(&order, sizeof order);
    if (!call) {
        wp_log(WP_LOG_ERROR, "call_not_started", "reason=%s", wp_log_quote(text, quoted, sizeof quoted));
        on_event(context, &(struct wp_call_event){WP_CALL_UNAVAILABLE, WP_CALL_CAUSE_ORDER, 0});
    }
    return call;
}

static void on_text_done(void *context, enum wp_text_outcome outcome, const char *problem)
{
    struct slot *slot = context;
    if (outcome == WP_TEXT_ACCEPTED) {
        slot_end(slot, WP_RING(TEXT_ACCEPTED), "");
        return;
    }
    failure_log(slot, WP_RING_TEXT, problem);
    slot->announced_count = 0;
    if (outcome == WP_TEXT_DEFERRED) {
        slot_end(slot, WP_RING(TEXT_UNAVAILABLE), "");
    } else if (outcome == WP_TEXT_ROUTE_FAILED) {
        slot_end(slot, WP_RING(TEXT_FAILED), WP_DISPATCHER_ROUTE_DOWN);
    } else {
        slot_end(slot, WP_RING(TEXT_FAILED), "");
    }
}

/* `text.to` is ROUTE:TARGET. */
static void text_start(struct slot *slot, struct wp_ring_text text)
{
    char route[WP_RING_TARGET_SIZE], problem[TEXT_SIZE];
    size_t route_size = wp_ring_route_of(text.to).size;
    snprintf(route, sizeof route, "%.*s", (int)route_size, text.to);
    text.route = route;
    text.to += route_size + 1;
    text.done = on_text_done;
    text.context = slot;
    slot->announced_count = wp_texter_numbers_max(slot->ringer->texter, route);
    int error = wp_texter_send(slot->ringer->texter, &text, problem, sizeof problem);
    if (error == WP_E_INVALID || error == WP_E_TOO_LARGE) {
        on_text_done(slot, WP_TEXT_REFUSED, problem);
    } else if (error) {
        on_text_done(slot, WP_TEXT_DEFERRED, problem);
    }
}

/* Returns the number's position in the list. Senders who have the same number share one. */
static unsigned sender_add(struct wp_call_senders *senders, const char *number)
{
    struct wp_call_senders alone = {0};
    wp_call_senders_add(&alone, number);
    wp_call_senders_add(senders, number);
    unsigned position = 0;
    while (position < WP_RING_SENDERS_MAX && strcmp(senders->numbers[position], alone.numbers[0]) != 0) {
        position++;
    }
    return position;
}

/* A ring that announced nobody has failed for all its senders alike, or it would be repeated without end. */
static uint32_t unannounced_bits(const struct slot *slot)
{
    uint32_t bits = 0;
    for (unsigned i = 0; slot->announced_count > 0 && i < WP_RING_SENDERS_MAX; i++) {
        if (slot->positions[i] >= slot->announced_count) {
            bits |= 1U << i;
        }
    }
    return bits;
}

static void port_start(void *context, const struct wp_ring_job *job)
{
    struct wp_ringer *ringer = context;
    struct slot *slot = &ringer->slots[job->slot];
    struct wp_ring_text notice = {.to = job->target, .kind = WP_CALL_KIND_WAITING};
    WP_ASSERT(!slot->call && !slot->outcome);
    *slot = (struct slot){.ringer = ringer};
    snprintf(slot->address, sizeof slot->address, "%s", job->address);
    snprintf(slot->target, sizeof slot->target, "%s", job->target);
    if (job->channel == WP_RING_TEXT) {
        notice.sent_s = time(NULL);
    }
    if (job->notice == WP__RING_NOTICE__NOTICE_UNANSWERED) {
        notice.kind = WP_CALL_KIND_UNANSWERED;
    } else if (job->notice == WP__RING_NOTICE__NOTICE_TEST) {
        notice.kind = WP_CALL_KIND_TEST;
    }
    for (uint32_t i = 0; i < WP_RING_SENDERS_MAX; i++) {
        if (job->numbers[i]) {
            slot->positions[i] = sender_add(&notice.senders, job->numbers[i]);
        }
    }
    wp_metric_add(job->channel == WP_RING_CALL ? WP_M_BRIDGE_CALLS : WP_M_BRIDGE_TEXTS, 1);
    if (wp_ring_config_simulates(&ringer->config->ring)) {
        char sentence[WP_RING_SENTENCE_SIZE];
        wp_ring_sentence_write(&notice, sentence);
        struct wp_simulated_ring simulated = wp_ring_simulate(job, sentence);
        slot_end(slot, simulated.outcome, "simulated");
        slot->simulated_end_ms = now_ms(ringer) + simulated.duration_ms;
    } else if (job->channel == WP_RING_CALL) {
        slot->call = call_launch(ringer, &notice, on_call_event, slot);
    } else {
        text_start(slot, notice);
    }
}

static void port_stop(void *context, uint32_t index)
{
    struct wp_ringer *ringer = context;
    struct slot *slot = &ringer->slots[index];
    if (slot->call) {
        wp_launcher_stop(slot->call);
    } else if (slot->simulated_end_ms > now_ms(ringer)) {
        slot->simulated_end_ms = 0;
        slot->outcome = WP_RING(RING_STOPPED);
    }
}

[[nodiscard]] static int port_ask(void *context, const Wp__RingAsk *ask, uint64_t correlation)
{
    struct wp_ringer *ringer = context;
    uint8_t packed[2 * ALLOW_SIZE];
    if (!ringer->login.up) {
        return WP_E_UNAVAILABLE;
    }
    if (wp__ring_ask__get_packed_size(ask) > sizeof packed) {
        return WP_E_TOO_LARGE;
    }
    return wp_connection_ask(wp_device_connection(ringer->login.device), WP_RING_METHOD, correlation,
        wp_slice(packed, wp__ring_ask__pack(ask, packed)));
}

static void on_login_event(void *context, const struct wp_connection_event *event)
{
    struct wp_ringer *ringer = context;
    if (event->kind == WP_CONNECTION_ANSWER) {
        uv_update_time(ringer->timer.loop); /* A stall must not make an old claim look fresh. */
        ringer->urge_at_ms = now_ms(ringer) + SILENCE_MS;
        wp_dispatcher_answer(
            ringer->dispatcher, event->answer.number, event->error, event->answer.payload, now_ms(ringer));
    }
}

static void on_login_down(void *context)
{
    struct wp_ringer *ringer = context;
    wp_dispatcher_disconnected(ringer->dispatcher);
}

static void outcomes_hand_over(struct wp_ringer *ringer)
{
    for (uint32_t i = 0; i < WP_DISPATCHER_JOBS_MAX; i++) {
        struct slot *slot = &ringer->slots[i];
        if (slot->outcome && now_ms(ringer) >= slot->simulated_end_ms) {
            wp_log(WP_LOG_INFO, "ring_ended", "address=%s outcome=%s", slot->address,
                wp_ring_outcome_find(slot->outcome)->word);
            wp_dispatcher_done(
                ringer->dispatcher, i, slot->outcome, slot->cause, unannounced_bits(slot), now_ms(ringer));
            slot->outcome = WP_RING(RING_NONE);
        }
    }
    wp_dispatcher_pbx_set(ringer->dispatcher, !ringer->pbx.is_down, now_ms(ringer));
}

static void on_timer(uv_timer_t *timer)
{
    struct wp_ringer *ringer = timer->data;
    const struct wp_ring_config *ring = &ringer->config->ring;
    if (places_calls(ring) && ring->probe && !ringer->probe && now_ms(ringer) >= ringer->probe_at_ms) {
        const struct wp_ring_text probe = {.to = "", .kind = WP_CALL_KIND_PROBE};
        ringer->probe = call_launch(ringer, &probe, on_probe_event, ringer);
    }
    outcomes_hand_over(ringer);
    wp_dispatcher_tick(ringer->dispatcher, now_ms(ringer));
    struct wp_dispatcher_status status = wp_dispatcher_status(ringer->dispatcher);
    wp_metric_set(WP_M_BRIDGE_RINGS_WAITING, status.waiting);
    if (status.refusal && status.refusal != ringer->refusal) {
        wp_log(WP_LOG_WARN, "ringer_refused", "reason=%s text=\"it needs wardpostctl policy set ringer %s\"",
            wp_error_slug(status.refusal), ring->account);
    }
    ringer->refusal = status.refusal;
    if (ringer->login.up) {
        wp_device_flush(ringer->login.device);
    }
    if (ringer->login.device && now_ms(ringer) >= ringer->urge_at_ms) {
        ringer->urge_at_ms = now_ms(ringer) + SILENCE_MS;
        wp_device_urge(ringer->login.device);
    }
}

[[nodiscard]] static int settings_check(
    const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    struct wp_launcher launcher;
    WP_TRY(wp_ring_settings_check(config, ret_text, text_size));
    if (places_calls(&config->ring) &&
        (wp_launcher_init(&launcher, NULL) || access(launcher.program, X_OK))) {
        snprintf(ret_text, text_size, "ring.pbx needs the program \"%s\", which is not installed",
            launcher.program);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

int wp_ringer_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    if (!wp_ring_config_enabled(&config->ring)) {
        return WP_OK;
    }
    const struct wp_bridge_login login = {.config = config, .user = config->ring.account};
    WP_TRY(settings_check(config, ret_text, text_size));
    return wp_bridge_login_check(&login, ret_text, text_size);
}

static struct wp_dispatcher *dispatcher_make(struct wp_ringer *ringer)
{
    const struct wp_ring_config *ring = &ringer->config->ring;
    struct wp_dispatcher_config config = {{ringer, port_ask, port_start, port_stop}, ringer->allow,
        ringer->routes, .route_count = ring->routes_count, .caller_id = ring->caller_id,
        .lines = ring->lines};
    WP_ASSERT(strlen(ring->allow) < ALLOW_SIZE && ring->routes_count <= WP_RING_ROUTES_MAX);
    const char *list = ring->allow;
    for (struct wp_slice pattern; (pattern = wp_bridge_list_next(&list)).size > 0;) {
        char *copy = ringer->allow_text + ((const char *)pattern.data - ring->allow); /* Zeros follow it. */
        ringer->allow[config.allow_count++] = memcpy(copy, pattern.data, pattern.size);
    }
    for (uint32_t i = 0; i < ring->routes_count; i++) {
        ringer->routes[i] = ring->routes[i].name;
    }
    randombytes_buf(&config.first_claim, sizeof config.first_claim);
    return wp_dispatcher_create(&config);
}

int wp_ringer_start(uv_loop_t *loop, const struct wp_bridge_config *config, struct wp_ringer **ret_ringer,
    char *ret_text, size_t text_size)
{
    if (!wp_ring_config_enabled(&config->ring)) {
        *ret_ringer = NULL;
        return WP_OK;
    }
    WP_TRY(settings_check(config, ret_text, text_size));
    struct wp_ringer *ringer = calloc(1, sizeof *ringer);
    if (!ringer) {
        return WP_E_NOMEM;
    }
    ringer->config = config;
    ringer->dispatcher = dispatcher_make(ringer);
    ringer->texter = wp_texter_create(loop, config);
    if (!ringer->dispatcher || !ringer->texter) {
        wp_ringer_destroy(&ringer);
        return WP_E_NOMEM;
    }
    (void)wp_launcher_init(&ringer->launcher, loop); /* It has been checked if it is needed. */
    uv_timer_init(loop, &ringer->timer);
    ringer->timer.data = ringer;
    uv_timer_start(&ringer->timer, on_timer, 0, WP_DISPATCHER_TICK_MS);
    ringer->login = (struct wp_bridge_login){.config = config,
        .user = config->ring.account,
        .context = ringer,
        .event = on_login_event,
        .down = on_login_down};
    wp_bridge_login_start(&ringer->login, loop);
    *ret_ringer = ringer;
    return WP_OK;
}

struct wp_ringer_status wp_ringer_status(const struct wp_ringer *ringer)
{
    if (!ringer) {
        return (struct wp_ringer_status){0};
    }
    return (struct wp_ringer_status){.is_offline = !ringer->login.up,
        .is_draining =
            now_ms(ringer) < ringer->drain_end_ms && wp_dispatcher_status(ringer->dispatcher).jobs > 0,
        .expires_s = ringer->login.expires_s};
}

void wp_ringer_reload(struct wp_ringer *ringer)
{
    if (ringer) {
        wp_bridge_login_reload(&ringer->login);
        ringer->probe_at_ms = 0;
    }
}

void wp_ringer_drain(struct wp_ringer *ringer)
{
    if (ringer) {
        ringer->drain_end_ms = now_ms(ringer) + DRAIN_MS;
        wp_dispatcher_drain(ringer->dispatcher, now_ms(ringer));
    }
}

void wp_ringer_stop(struct wp_ringer *ringer)
{
    if (!ringer) {
        return;
    }
    wp_ringer_drain(ringer);
    if (ringer->probe) {
        wp_launcher_stop(ringer->probe);
    }
    wp_texter_stop(ringer->texter);
    wp_bridge_login_stop(&ringer->login);
    uv_close((uv_handle_t *)&ringer->timer, NULL);
}

void wp_ringer_destroy(struct wp_ringer **ringer)
{
    if (*ringer) {
        wp_texter_destroy(&(*ringer)->texter);
        wp_dispatcher_destroy(&(*ringer)->dispatcher);
    }
    free(*ringer);
    *ringer = NULL;
}
