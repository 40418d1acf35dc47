/* wardpost-gateway: configuration, assembly, signals, management endpoint, clean stop. */
#include <inttypes.h>
#include <jansson.h>
#include <malloc.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "gateway/edge/edge.h"
#include "gateway/edge/renewal.h"
#include "node/tls/tls.h"
#include "gateway/push/sender.h"
#include "gateway/relay/gateway.h"
#include "gateway/upstream/router_file.h"
#include "gateway/web/server.h"
#include "node/config/config.h"
#include "node/fabric/fabric.h"
#include "node/fabric/keys.h"
#include "node/http/management.h"
#include "node/program.h"
#include "node/user_marker.h"
#include "node/watchdog.h"
#include "proto/health.h"

#define TEXT_SIZE 1024u
#define PACKET_OVERHEAD_MAX (64u * 1024) /* topic and properties around a body */
#define STATUS_EVERY_MS 250u
#define STOP_WITHIN_MS 1500u
#define ALONE_FIRST_MS 5000u /* without any router, before that is logged */
#define ALONE_AGAIN_MS 60000u
#define MEMORY_KEEP_BYTES (16 * 1024 * 1024)

/* What the threads of the management server may read. The loop writes it. */
struct status {
    pthread_mutex_t lock;
    bool ready;
    char why[256];
    char *json; /* body of /v1/status */
    json_t *trust; /* body of /trust */
};

struct program {
    uv_loop_t loop;
    struct wp_gateway_config *config;
    struct wp_keypair keys;
    void *zmq_context;
    struct wp_gateway *gateway;
    struct wp_edge *edge;
    struct wp_web *web;
    struct wp_push_sender *push;
    struct wp_signals *signals;
    struct wp_management *management;
    struct wp_watchdog *watchdog;
    uv_timer_t status_timer, stop_timer;
    struct status status;
    struct wp_health health;
    struct wp_user_marker marker;
    struct wp_renewal_trust trust;
    char trust_path[PATH_MAX]; /* keeps the CA that devices trust across restarts; empty: no state directory */
    struct wp_router_file routers;
    uint64_t alone_due_ms; /* when to log that no router is reachable; 0: one is */
    bool alone_told;
    bool stopping;
};

static struct wp_tls_files tls_files(const struct wp_gateway_config *config)
{
    return (struct wp_tls_files){.certificate = config->tls.certificate,
        .key = config->tls.key,
        .client_ca = config->tls.client_ca,
        .allow_tls_1_2 = strcmp(config->tls.version_min, "1.2") == 0};
}

static bool tls_used(const struct wp_gateway_config *config)
{
    return config->listen.mqtts[0] || config->listen.wss[0] || config->web.https[0];
}

/* Judges the files for all listeners before any of them loads them. With WP_OK, ret_text may be a warning.
 * Browsers have their own CAs, so `trust` matters only for mqtts. */
static int certificate_check(const struct wp_gateway_config *config, const struct wp_renewal_trust *trust,
    char *ret_text, size_t text_size)
{
    struct wp_tls_context *tls = NULL;
    if (!tls_used(config)) {
        return WP_OK;
    }
    const struct wp_tls_files files = tls_files(config);
    int error = wp_tls_context_create(&files, NULL, &tls, ret_text, text_size);
    wp_tls_context_destroy(&tls);
    return error ? error
                 : wp_renewal_check(
                       config->listen.mqtts[0] ? trust : NULL, files.certificate, ret_text, text_size);
}

/* Takes what devices trust from the gateway that runs with this configuration, if there is one. */
static int certificate_precheck(const struct wp_gateway_config *config, char *ret_text, size_t text_size)
{
    struct wp_renewal_trust trust = {0};
    if (config->listen.mqtts[0]) {
        (void)wp_renewal_fetch(config->management.address, config->node, &trust);
    }
    ret_text[0] = '\0';
    int error = certificate_check(config, &trust, ret_text, text_size);
    if (!error && ret_text[0]) {
        fprintf(stderr, "warning: %s\n", ret_text);
    }
    return error;
}

/* Records the verdict of certificate_check. `text` may be empty. */
static void certificate_note(struct program *program, int error, const char *text)
{
    char quoted[TEXT_SIZE];
    const char *certificate = program->config->tls.certificate;
    wp_metric_set(WP_M_CERTIFICATE_REFUSED, error != WP_OK);
    if (text[0]) {
        wp_log(WP_LOG_WARN, "certificate_warning", "reason=%s", wp_log_quote(text, quoted, sizeof quoted));
    }
    if (!tls_used(program->config)) {
        return;
    }
    if (!error || program->trust.list.anchors.count == 0) {
        wp_renewal_note(&program->trust, certificate);
    }
    if (!error && program->trust_path[0] && !wp_renewal_save(certificate, program->trust_path)) {
        wp_log(WP_LOG_WARN, "ca_not_saved", "file=%s", wp_log_quote(program->trust_path, quoted, sizeof quoted));
    }
}

/* Judges the files without loading them. */
static void certificate_review(struct program *program)
{
    char text[TEXT_SIZE] = "";
    int error = certificate_check(program->config, &program->trust, text, sizeof text);
    certificate_note(program, error, text);
}

/* A published list replaces what the gateway has concluded from its own chain, and may change the verdict. */
static const struct wp_renewal_trust *trust_get(struct program *program)
{
    const struct wp_gateway_list *list = &wp_routing_published(wp_gateway_routing(program->gateway))->list;
    if (list->serial > program->trust.list.serial) {
        program->trust.list = *list;
        certificate_review(program);
    }
    return &program->trust;
}

/* A start has no working certificate to keep, so it uses even files that it refuses. */
static void certificate_start(struct program *program)
{
    if (program->routers.dir) {
        snprintf(program->trust_path, sizeof program->trust_path, "%s/ca-%s.pem", program->routers.dir,
            program->config->cluster_id);
        wp_renewal_note(&program->trust, program->trust_path);
    }
    certificate_review(program);
}

static int config_check(void *context, const char *path, char *ret_text, size_t text_size)
{
    struct wp_gateway_config *config = NULL;
    struct wp_keypair keys;
    (void)context;
    int error = wp_gateway_config_load(path, &config, ret_text, text_size);
    error = error ? error : wp_keypair_load(config->fabric_key_file, &keys, ret_text, text_size);
    sodium_memzero(&keys, sizeof keys);
    error = error ? error : certificate_precheck(config, ret_text, text_size);
    error = error ? error : wp_web_check(config, ret_text, text_size);
    error = error ? error : wp_push_sender_create(config, NULL, NULL, ret_text, text_size);
    wp_gateway_config_free(&config);
    return error;
}

static void link_add(void *context, const char *node, const char *endpoint, bool up)
{
    json_array_append_new(
        context, json_pack("{s:s, s:s, s:b}", "node", node, "endpoint", endpoint, "up", up));
}

/* The process stays up without routers, so it says so in its log and in `systemctl status`. */
static void isolation_tell(struct program *program)
{
    uint64_t now_ms = uv_now(&program->loop);
    uint32_t links = wp_routing_links_up(wp_gateway_routing(program->gateway));
    wp_metric_set(WP_M_ROUTERS_UP, links);
    if (links > 0 || program->stopping) {
        if (program->alone_told) {
            (void)wp_notify("STATUS=");
        }
        program->alone_told = false;
        program->alone_due_ms = 0;
    } else if (program->alone_due_ms == 0) {
        program->alone_due_ms = now_ms + ALONE_FIRST_MS;
    } else if (now_ms >= program->alone_due_ms) {
        program->alone_told = true;
        program->alone_due_ms = now_ms + ALONE_AGAIN_MS;
        wp_log(WP_LOG_ERROR, "no_router_reachable", "hint=\"%s\"",
            "check the network, that this gateway is admitted, and that its configuration names a current "
            "router");
        (void)wp_notify("STATUS=not serving: no router is reachable");
    }
}

static void status_refresh(struct program *program)
{
    char why[256] = "";
    struct wp_routing *routing = wp_gateway_routing(program->gateway);
    bool ready = !program->stopping && wp_routing_ready(routing, why, sizeof why);
    if (program->stopping) {
        snprintf(why, sizeof why, "the gateway stops");
    }
    isolation_tell(program);
    wp_router_file_update(&program->routers, wp_routing_known(routing));
    json_t *links = json_array();
    wp_routing_links_each(routing, link_add, links);
    json_t *listeners = json_object();
    for (int kind = 0; kind < WP_EDGE_KIND_COUNT; kind++) {
        const char *address = wp_edge_address(program->edge, (enum wp_edge_kind)kind);
        if (address[0]) {
            json_object_set_new(listeners, wp_edge_kind_name((enum wp_edge_kind)kind), json_string(address));
        }
    }
    json_t *shards = json_pack("{s:I, s:I, s:I}", "count", (json_int_t)wp_routing_shard_count(routing), "up",
        (json_int_t)wp_routing_shards_up(routing), "leased", (json_int_t)wp_gateway_leases(program->gateway));
    json_t *root = json_pack("{s:s, s:s, s:I, s:I, s:o, s:o, s:o}", "node", program->config->node, "version",
        WP_VERSION, "connections", (json_int_t)wp_edge_connections(program->edge), "sessions",
        (json_int_t)wp_gateway_sessions(program->gateway), "listen", listeners, "routers", links, "shards",
        shards);
    json_t *trust = wp_renewal_json(trust_get(program), program->config->node);
    json_object_set_new(root, "epoch", json_integer((json_int_t)wp_routing_epoch(routing)));
    char *json = root ? json_dumps(root, JSON_COMPACT) : NULL;
    json_decref(root);
    wp_metric_set(WP_M_UP, ready);
    wp_metric_set(WP_M_GATEWAY_SHARDS, wp_routing_shard_count(routing));
    wp_metric_set(WP_M_CONNECTIONS_MAX, program->config->limits.connections_max);
    if (!program->marker.is_set && wp_gateway_sessions(program->gateway) > 0) {
        wp_user_marker_set(&program->marker);
    }
    program->health.had_users = program->marker.is_set;
    wp_health_tick(&program->health, wp_clock_boot_ms(), wp_clock_wall_ms() / 1000);
    if (ready && wp_health_own().failed >> WP_HEALTH_CERTIFICATE_EXPIRED & 1) {
        ready = false; /* Connected devices are still served, so wardpost_up stays 1. */
        snprintf(why, sizeof why, "a certificate in tls.certificate has expired; renew it");
    }
    pthread_mutex_lock(&program->status.lock);
    char *old = program->status.json;
    json_decref(program->status.trust);
    program->status.trust = trust;
    program->status.ready = ready;
    memcpy(program->status.why, why, sizeof why);
    program->status.json = json ? json : old;
    pthread_mutex_unlock(&program->status.lock);
    if (json) {
        free(old);
    }
}

static void on_status_timer(uv_timer_t *timer)
{
    status_refresh(timer->data);
}

/* On a thread of the management server. */
static bool on_ready(void *context, char *ret_why, size_t why_size)
{
    struct program *program = context;
    pthread_mutex_lock(&program->status.lock);
    bool ready = program->status.ready;
    snprintf(ret_why, why_size, "%s", program->status.why);
    pthread_mutex_unlock(&program->status.lock);
    return ready;
}

/* On a thread of the management server. */
static int on_trust(void *context, struct wp_buffer *out)
{
    struct program *program = context;
    pthread_mutex_lock(&program->status.lock);
    char *json = json_dumps(program->status.trust, JSON_COMPACT);
    pthread_mutex_unlock(&program->status.lock);
    int error = json ? wp_buffer_append(out, json, strlen(json)) : WP_E_NOMEM;
    free(json);
    return error;
}

/* On a thread of the management server. */
static int on_request(void *context, const struct wp_management_request *request, struct wp_buffer *out)
{
    struct program *program = context;
    if (strcmp(request->path, "/v1/status") != 0) {
        static const char body[] = "{\"error\":\"not-found\",\"text\":\"no such path\"}";
        (void)wp_buffer_append(out, body, sizeof body - 1);
        return 404;
    }
    if (strcmp(request->method, "GET") != 0) {
        static const char body[] = "{\"error\":\"invalid\",\"text\":\"only GET\"}";
        (void)wp_buffer_append(out, body, sizeof body - 1);
        return 405;
    }
    pthread_mutex_lock(&program->status.lock);
    const char *json = program->status.json;
    int error = json ? wp_buffer_append(out, json, strlen(json)) : WP_E_UNAVAILABLE;
    pthread_mutex_unlock(&program->status.lock);
    return error ? 503 : 200;
}

static void program_end(struct program *program)
{
    wp_edge_drop(program->edge);
    uv_stop(&program->loop);
}

/* Ends when everything is written, or when the time is up. */
static void on_stop_timer(uv_timer_t *timer)
{
    struct program *program = timer->data;
    static uint64_t since_ms;
    uint64_t now_ms = wp_clock_mono_us() / 1000;
    since_ms = since_ms ? since_ms : now_ms;
    bool idle = wp_edge_connections(program->edge) == 0 && wp_gateway_draining(program->gateway) == 0;
    if (idle || now_ms - since_ms > STOP_WITHIN_MS) {
        program_end(program);
    }
}

static void on_stop(void *context, int signal_number)
{
    struct program *program = context;
    if (program->stopping) {
        program_end(program);
        return;
    }
    wp_log(WP_LOG_INFO, "stopping", "signal=%d", signal_number);
    (void)wp_notify("STOPPING=1");
    program->stopping = true;
    wp_edge_stop(program->edge);
    wp_gateway_stop(program->gateway);
    uv_timer_start(&program->stop_timer, on_stop_timer, 20, 20);
}

static void on_reload(void *context)
{
    struct program *program = context;
    char text[TEXT_SIZE] = "", quoted[TEXT_SIZE];
    int error = certificate_check(program->config, trust_get(program), text, sizeof text);
    /* GnuTLS may refuse what OpenSSL has just accepted, so it comes first. */
    error = error ? error : wp_web_reload(program->web, text, sizeof text);
    error = error ? error : wp_edge_reload(program->edge, text, sizeof text);
    if (error) {
        wp_metric_set(WP_M_CERTIFICATE_REFUSED, 1);
        wp_log(WP_LOG_ERROR, "certificate_kept", "reason=%s", wp_log_quote(text, quoted, sizeof quoted));
    } else {
        certificate_note(program, WP_OK, text);
        wp_log(WP_LOG_INFO, "certificate_reloaded", "file=%s",
            program->config->tls.certificate ? program->config->tls.certificate : "-");
    }
}

static int gateway_start(struct program *program)
{
    const struct wp_gateway_config *config = program->config;
    uint64_t cluster_id = strtoull(config->cluster_id, NULL, 16);
    const char *state_dir = config->state_dir[0] ? config->state_dir : getenv("STATE_DIRECTORY");
    wp_router_file_open(&program->routers, &program->loop, state_dir, cluster_id);
    if (state_dir && state_dir[0]) {
        char marker_prefix[PATH_MAX];
        snprintf(marker_prefix, sizeof marker_prefix, "%s/", state_dir);
        wp_user_marker_open(&program->marker, marker_prefix, config->cluster_id);
    }
    struct wp_gateway_setup setup = {
        .policy = {.receive_maximum = config->limits.receive_maximum,
            .window = config->limits.window,
            .body_bytes_max = config->limits.body_bytes_max,
            .packet_bytes_max = config->limits.body_bytes_max + PACKET_OVERHEAD_MAX,
            .keep_alive_max_s = config->limits.keep_alive_max_s,
            .connect_timeout_ms = config->limits.connect_timeout_ms,
            .publish_per_second_max = config->limits.publish_per_second_max},
        .routing = {.fabric = {.loop = &program->loop,
                        .zmq_context = program->zmq_context,
                        .node = config->node,
                        .role = WP__ROLE__ROLE_GATEWAY,
                        .cluster_id = cluster_id,
                        .incarnation = wp_clock_wall_ms(),
                        .keys = &program->keys},
            .routers = config->routers,
            .router_count = config->router_count,
            .known = &program->routers.saved},
        .push = wp_push_sender_port(program->push),
        .context = program->edge,
        .output = wp_edge_output,
        .output_many = wp_edge_output_many,
        .resume = wp_edge_resume,
    };
    return wp_gateway_create(&setup, &program->gateway);
}

/* Under one host name, Chrome can use either the app or a certificate (node/tls/tls.h). */
static void browser_certificates_warn(const struct wp_gateway_config *config)
{
    if (!config->listen.wss[0] || !config->tls.client_ca[0] || !config->tls.allowed_origins[0]) {
        return;
    }
    wp_log(WP_LOG_WARN, "browser_certificates", "reason=\"%s\"",
        config->web.gateways[0]
            ? "pages in tls.allowed_origins must connect under a host name that web.gateways does not list"
            : "all browsers are asked for a certificate; if the app connects here, set web.gateways");
}

static int edge_make(struct program *program)
{
    const struct wp_gateway_config *config = program->config;
    browser_certificates_warn(config);
    struct wp_edge_config edge = {.loop = &program->loop,
        .listen = {[WP_EDGE_MQTT] = config->listen.mqtt,
            [WP_EDGE_MQTTS] = config->listen.mqtts,
            [WP_EDGE_WS] = config->listen.ws,
            [WP_EDGE_WSS] = config->listen.wss},
        .tls = tls_files(config),
        .allowed_origins = config->tls.allowed_origins,
        .app_gateways = config->web.gateways,
        .proxy_from = config->listen.proxy_from,
        .connections_max = config->limits.connections_max,
        .connections_per_address_max = config->limits.connections_per_address_max};
    return wp_edge_create(&edge, &program->edge);
}

static int management_start(struct program *program, char *ret_text, size_t text_size)
{
    const struct wp_management_config management = {.program = "gateway",
        .address = program->config->management.address && program->config->management.address[0]
                       ? program->config->management.address
                       : NULL,
        .allow_remote = program->config->management.allow_remote,
        .socket_path = program->config->management.socket && program->config->management.socket[0]
                           ? program->config->management.socket
                           : NULL,
        .context = program,
        .ready = on_ready,
        .trust = on_trust,
        .handle = on_request};
    return wp_management_create(&management, &program->management, ret_text, text_size);
}

/* Brings everything up; ret_text says what failed. */
static int program_start(struct program *program, char *ret_text, size_t text_size)
{
    const struct wp_signals_callbacks signals = {.context = program, .stop = on_stop, .reload = on_reload};
    int error = wp_keypair_load(program->config->fabric_key_file, &program->keys, ret_text, text_size);
    error = error ? error
                  : wp_push_sender_create(program->config, &program->loop, &program->push, ret_text, text_size);
    error = error ? error : wp_fabric_context_create(&program->zmq_context);
    error = error ? error : edge_make(program);
    error = error ? error : gateway_start(program);
    if (error) {
        return error;
    }
    error = wp_edge_start(program->edge, program->gateway, ret_text, text_size);
    error = error ? error : wp_web_create(program->config, &program->web, ret_text, text_size);
    error = error ? error : wp_signals_create(&program->loop, &signals, &program->signals);
    if (error) {
        return error;
    }
    certificate_start(program);
    status_refresh(program);
    uv_timer_start(&program->status_timer, on_status_timer, STATUS_EVERY_MS, STATUS_EVERY_MS);
    error = management_start(program, ret_text, text_size);
    /* The one loop that does the work is the watchdog's own. */
    const struct wp_watchdog_config watchdog = {.loop = &program->loop};
    return error ? error : wp_watchdog_create(&watchdog, &program->watchdog);
}

static void program_release(struct program *program)
{
    wp_watchdog_destroy(&program->watchdog);
    wp_management_destroy(&program->management);
    wp_web_destroy(&program->web);
    wp_signals_destroy(&program->signals);
    if (program->edge) {
        wp_edge_drop(program->edge);
    }
    wp_gateway_destroy(&program->gateway);
    wp_push_sender_destroy(&program->push);
    uv_close((uv_handle_t *)&program->status_timer, NULL);
    uv_close((uv_handle_t *)&program->stop_timer, NULL);
    while (uv_run(&program->loop, UV_RUN_DEFAULT)) {
    }
    wp_edge_destroy(&program->edge);
    wp_fabric_context_destroy(&program->zmq_context);
    (void)uv_loop_close(&program->loop);
    free(program->status.json);
    json_decref(program->status.trust);
    pthread_mutex_destroy(&program->status.lock);
    sodium_memzero(&program->keys, sizeof program->keys);
    wp_gateway_config_free(&program->config);
}

static int program_run(struct program *program)
{
    char text[TEXT_SIZE] = "", quoted[TEXT_SIZE];
    pthread_mutex_init(&program->status.lock, NULL);
    uv_loop_init(&program->loop);
    uv_timer_init(&program->loop, &program->status_timer);
    uv_timer_init(&program->loop, &program->stop_timer);
    program->status_timer.data = program->stop_timer.data = program;
    int error = program_start(program, text, sizeof text);
    if (error) {
        wp_log(WP_LOG_ERROR, "start_failed", "reason=%s text=%s", wp_error_slug(error),
            wp_log_quote(text[0] ? text : wp_error_text(error), quoted, sizeof quoted));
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
    static const struct wp_program description = {.name = "wardpost-gateway",
        .purpose = "accept device connections (MQTT 5 and 3.1.1) and relay messages to and from routers",
        .example = "wardpost-gateway --config /etc/wardpost/gateway.yaml",
        .check = config_check};
    static struct program program;
    struct wp_program_arguments arguments;
    /* What waits to be written to many devices is taken and given back many times a second: given back to the
     * kernel meanwhile, each page costs a fault. */
    mallopt(M_TRIM_THRESHOLD, MEMORY_KEEP_BYTES);
    mallopt(M_MMAP_THRESHOLD, MEMORY_KEEP_BYTES);
    int code = wp_program_parse(&description, argc, argv, &arguments);
    if (code >= 0) {
        return code;
    }
    char text[TEXT_SIZE] = "";
    int error = wp_gateway_config_load(arguments.config_path, &program.config, text, sizeof text);
    if (error) {
        fprintf(stderr, "%s\n", text[0] ? text : wp_error_text(error));
        return WP_EXIT_CONFIG;
    }
    enum wp_log_level level = WP_LOG_INFO;
    (void)wp_log_level_parse(program.config->log_level, &level);
    wp_log_init(program.config->node, level);
    if (sodium_init() < 0) {
        wp_log(WP_LOG_ERROR, "start_failed", "reason=no-random-numbers");
        return WP_EXIT_FAILURE;
    }
    (void)wp_descriptors_raise();
    return program_run(&program);
}
