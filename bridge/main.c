/* wardpost-bridge: arguments, assembly, health, signals and a clean stop. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/metric.h"
#include "bridge/cluster/submitter.h"
#include "bridge/core/local_time.h"
#include "bridge/edges.h"
#include "bridge/explain.h"
#include "bridge/hl7/rule_check.h"
#include "bridge/ring/ringer.h"
#include "node/http/management.h"
#include "node/program.h"
#include "node/watchdog.h"
#include "proto/health.h"
#include "proto/x509/chain.h"

#define TEXT_SIZE 1024u
#define STATUS_EVERY_MS 100u

struct bridge_program {
    uv_loop_t loop;
    struct wp_bridge_config *config;
    struct wp_bridge_senders *senders;
    struct wp_submitter *submitter;
    struct wp_bridge_edges *edges;
    struct wp_ringer *ringer; /* NULL without a `ring` section. */
    struct wp_signals *signals;
    struct wp_management *management;
    struct wp_watchdog *watchdog;
    uv_timer_t timer;
    struct wp_health health;
    uint64_t listeners_expire_s, gateway_ca_expires_s;
    _Atomic bool is_locked_out; /* Every listener needs the certificate, which has expired. */
    bool stopping;
};

[[nodiscard]] static int config_check(void *context, const char *path, char *ret_text, size_t text_size)
{
    struct wp_bridge_config *config = NULL;
    (void)context;
    int error = wp_bridge_config_load(path, &config, ret_text, text_size);
    if (error) {
        return error;
    }
    wp_hl7_rules_check(config, wp_bridge_warning_print);
    struct wp_bridge_senders *senders = wp_bridge_senders_create(config);
    error = senders ? wp_bridge_senders_load(senders, ret_text, text_size) : WP_E_NOMEM;
    error = error ? error : wp_submitter_check(config, ret_text, text_size);
    error = error ? error : wp_bridge_edges_check(config, ret_text, text_size);
    if (!error) {
        error = wp_ringer_check(config, ret_text, text_size);
    }
    free(senders);
    wp_bridge_config_free(&config);
    return error;
}

/* 0 stands for none. */
static uint64_t earlier_s(uint64_t a, uint64_t b)
{
    return a && (!b || a < b) ? a : b;
}

static void expiries_read(struct bridge_program *program)
{
    program->listeners_expire_s = wp_bridge_edges_expires_s(program->edges);
    wp_metric_set(WP_M_CA_EXPIRES,
        earlier_s(program->gateway_ca_expires_s, wp_x509_trust_expires_s(program->config->tls.client_ca)));
}

/* A bridge with a plain listener stays ready, or a load balancer would also cut off that listener's senders.
 */
static void health_check(struct bridge_program *program)
{
    const struct wp_bridge_config *config = program->config;
    uint64_t wall_s = wp_clock_wall_ms() / 1000;
    bool has_plain = config->listen.http[0] || config->listen.mllp[0] || config->listen.smtp[0];
    program->is_locked_out =
        !has_plain && program->listeners_expire_s && program->listeners_expire_s < wall_s;
    wp_health_tick(&program->health, wp_clock_boot_ms(), wall_s);
}

static void on_timer(uv_timer_t *timer)
{
    struct bridge_program *program = timer->data;
    struct wp_submitter_status status = wp_submitter_status(program->submitter);
    struct wp_ringer_status ringer = wp_ringer_status(program->ringer);
    wp_metric_set(WP_M_BRIDGE_PENDING, status.pending);
    wp_metric_set(WP_M_BRIDGE_LINKS_DOWN, status.links_down + ringer.is_offline);
    wp_metric_set(WP_M_BRIDGE_EXPIRES,
        earlier_s(program->listeners_expire_s, earlier_s(status.expires_s, ringer.expires_s)));
    wp_metric_set(WP_M_UP, status.serving && !program->stopping);
    health_check(program);
    if (program->stopping && status.pending == 0 && !ringer.is_draining) {
        uv_stop(&program->loop);
    }
}

/* On a thread of the management server. */
static bool on_ready(void *context, char *ret_why, size_t why_size)
{
    struct bridge_program *program = context;
    if (program->is_locked_out) {
        snprintf(ret_why, why_size, "a certificate in tls.certificate has expired; renew it");
        return false;
    }
    snprintf(
        ret_why, why_size, "the bridge is stopping, or no sender is logged in to a gateway; see its log");
    return wp_metric_get(WP_M_UP) != 0;
}

/* The pages that are on their way still get their answers, unless a second signal comes. */
static void on_stop(void *context, int signal_number)
{
    struct bridge_program *program = context;
    if (program->stopping) {
        uv_stop(&program->loop);
        return;
    }
    wp_log(WP_LOG_INFO, "stopping", "signal=%d", signal_number);
    (void)wp_notify("STOPPING=1");
    program->stopping = true;
    wp_submitter_drain(program->submitter);
    wp_ringer_drain(program->ringer);
}

static void reload_log(int error, const char *done, const char *kept, const char *text)
{
    char quoted[TEXT_SIZE];
    if (error) {
        wp_log(WP_LOG_ERROR, kept, "reason=%s", wp_log_quote(text, quoted, sizeof quoted));
    } else {
        wp_log(WP_LOG_INFO, done, "%s", "");
    }
}

static void on_reload(void *context)
{
    struct bridge_program *program = context;
    char text[TEXT_SIZE] = "out of memory";
    wp_submitter_reload(program->submitter);
    wp_ringer_reload(program->ringer);
    reload_log(
        wp_bridge_senders_load(program->senders, text, sizeof text), "tokens_reloaded", "tokens_kept", text);
    reload_log(wp_bridge_edges_reload(program->edges, text, sizeof text), "certificate_reloaded",
        "certificate_kept", text);
    expiries_read(program);
}

[[nodiscard]] static int program_start(struct bridge_program *program, char *ret_text, size_t text_size)
{
    const struct wp_bridge_config *config = program->config;
    const struct wp_signals_callbacks signals = {.context = program, .stop = on_stop, .reload = on_reload};
    const struct wp_management_config management = {.program = "bridge",
        .address = config->management.address[0] ? config->management.address : NULL,
        .allow_remote = config->management.allow_remote,
        .socket_path = config->management.socket[0] ? config->management.socket : NULL,
        .context = program,
        .ready = on_ready};
    program->senders = wp_bridge_senders_create(config);
    int error = program->senders ? wp_bridge_senders_load(program->senders, ret_text, text_size) : WP_E_NOMEM;
    if (!error) {
        program->submitter = wp_submitter_create(&program->loop, program->senders);
        error = program->submitter
                    ? wp_bridge_edges_start(&program->loop, wp_submitter_host(program->submitter),
                          &program->edges, ret_text, text_size)
                    : WP_E_NOMEM;
    }
    if (!error) {
        error = wp_ringer_start(&program->loop, config, &program->ringer, ret_text, text_size);
    }
    error = error ? error : wp_signals_create(&program->loop, &signals, &program->signals);
    error = error ? error : wp_management_create(&management, &program->management, ret_text, text_size);
    if (error) {
        return error;
    }
    program->gateway_ca_expires_s = wp_x509_trust_expires_s(config->gateways.ca); /* It is not reloaded. */
    expiries_read(program);
    uv_timer_start(&program->timer, on_timer, 0, STATUS_EVERY_MS);
    return wp_watchdog_create(&(struct wp_watchdog_config){.loop = &program->loop}, &program->watchdog);
}

static void program_release(struct bridge_program *program)
{
    wp_watchdog_destroy(&program->watchdog);
    wp_management_destroy(&program->management);
    wp_signals_destroy(&program->signals);
    if (program->submitter) {
        wp_submitter_stop(program->submitter);
    }
    wp_ringer_stop(program->ringer);
    wp_bridge_edges_stop(program->edges);
    uv_close((uv_handle_t *)&program->timer, NULL);
    while (uv_run(&program->loop, UV_RUN_DEFAULT)) {
    }
    wp_bridge_edges_destroy(&program->edges);
    wp_ringer_destroy(&program->ringer);
    wp_submitter_destroy(&program->submitter);
    (void)uv_loop_close(&program->loop);
    free(program->senders);
}

static void rule_warning_log(const char *text)
{
    char quoted[TEXT_SIZE];
    wp_log(WP_LOG_WARN, "hl7_rule_never_matches", "reason=%s", wp_log_quote(text, quoted, sizeof quoted));
}

[[nodiscard]] static int program_run(struct bridge_program *program)
{
    char text[TEXT_SIZE] = "", quoted[TEXT_SIZE];
    uv_loop_init(&program->loop);
    uv_timer_init(&program->loop, &program->timer);
    program->timer.data = program;
    wp_hl7_rules_check(program->config, rule_warning_log);
    int error = program_start(program, text, sizeof text);
    if (error) {
        wp_log(WP_LOG_ERROR, "start_failed", "reason=%s text=%s", wp_error_slug(error),
            wp_log_quote(error == WP_E_NOMEM ? wp_error_text(error) : text, quoted, sizeof quoted));
    } else {
        wp_log(WP_LOG_INFO, "started", "version=%s", WP_VERSION);
        (void)wp_notify("READY=1");
        uv_run(&program->loop, UV_RUN_DEFAULT);
        wp_log(WP_LOG_INFO, "stopped", "clean=1");
    }
    program_release(program);
    return wp_program_exit_code(error);
}

int main(int argc, char **argv)
{
    static const struct wp_program description = {.name = "wardpost-bridge",
        .purpose = "take pages over HTTPS, HL7, WCTP and SMTP, and ring telephones",
        .example = "wardpost-bridge --config /etc/wardpost/bridge.yaml",
        .other_usage = "wardpost-bridge explain FILE [--config FILE] [--sender NAME]",
        .other_help =
            "Explain\n"
            "  FILE                   a message, or - for standard input; shows the page and the answer\n"
            "  --sender NAME          whose settings and rules in the configuration apply\n"
            "  exit status            0 if it would be taken, 65 if refused, 66 if it cannot be read\n",
        .check = config_check};
    static struct bridge_program program;
    struct wp_program_arguments arguments;
    if (sodium_init() < 0) {
        fprintf(stderr, "wardpost-bridge: no source of random numbers\n");
        return WP_EXIT_FAILURE;
    }
    if (argc > 1 && strcmp(argv[1], "explain") == 0) {
        if (argc != 3 || strcmp(argv[2], "--help") != 0) {
            return wp_bridge_explain(argc - 2, argv + 2);
        }
        argc--, argv++;
    }
    int code = wp_program_parse(&description, argc, argv, &arguments);
    if (code >= 0) {
        return code;
    }
    char text[TEXT_SIZE] = "out of memory";
    if (wp_bridge_config_load(arguments.config_path, &program.config, text, sizeof text) != WP_OK) {
        fprintf(stderr, "%s\n", text);
        return WP_EXIT_CONFIG;
    }
    enum wp_log_level level = WP_LOG_INFO;
    (void)wp_log_level_parse(program.config->log_level, &level);
    wp_log_init(program.config->node, level);
    wp_bridge_time_zone_set(program.config->time_zone);
    if (!program.config->time_zone[0] && !wp_bridge_time_zone_is_known()) {
        wp_log(WP_LOG_WARN, "time_zone_unknown", "reason=\"%s\"",
            "the machine is on UTC, so pages show each sender's own clock; set time_zone");
    }
    (void)wp_descriptors_raise();
    code = program_run(&program);
    wp_bridge_config_free(&program.config);
    return code;
}
