/* Joins the configuration's listeners and callbacks with their adapters. */
#include "bridge/edges.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "bridge/adapters.h"
#include "bridge/net/callbacks.h"
#include "bridge/net/http_client.h"
#include "bridge/net/tcp.h"
#include "bridge/net/web.h"
#include "bridge/net/workers.h"
#include "node/config/config.h"
#include "node/tls/https.h"
#include "proto/x509/chain.h"

struct wp_bridge_edges {
    uv_loop_t *loop;
    struct wp_bridge_host host; /* The caller's, with the workers. */
    const struct wp_bridge_config *config;
    struct wp_bridge_gate gate;
    struct wp_tls_context *tls;
    struct wp_bridge_web *http, *https;
    struct wp_bridge_tcp *mllp, *mllps, *smtp;
    struct sender_edges {
        struct wp_bridge_tcp *mllp;
        struct wp_callbacks *callbacks;
    } senders[];
};

/* Replaces *context only if both TLS libraries accept the files. */
[[nodiscard]] static int certificate_load(
    const struct wp_bridge_config *config, struct wp_tls_context **context, char *ret_text, size_t text_size)
{
    const struct wp_tls_files files = {.certificate = config->tls.certificate,
        .key = config->tls.key,
        .client_ca = config->tls.client_ca,
        .for_senders = true,
        .allow_tls_1_2 = strcmp(config->tls.version_min, "1.2") == 0};
    if (!files.certificate[0]) {
        return WP_OK;
    }
    struct wp_tls_context *fresh = NULL;
    int error = wp_tls_context_create(&files, *context, &fresh, ret_text, text_size);
    error = error ? error : wp_https_credentials_load(files.certificate, files.key, ret_text, text_size);
    wp_tls_context_destroy(error ? &fresh : context);
    *context = error ? *context : fresh;
    return error;
}

/* A start has no working certificate to keep, so it does not ask this. */
[[nodiscard]] static int certificate_dates_check(
    const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    const char *path = config->tls.certificate;
    STACK_OF(X509) *chain = path[0] ? wp_x509_read(path, ret_text, text_size) : NULL;
    bool good = !path[0] || (chain && wp_x509_current(chain, path, ret_text, text_size));
    wp_x509_free(chain);
    return good ? WP_OK : WP_E_CONFIG;
}

/* Whether the kernel lets only one of two listeners bind. Either address may be empty. */
static bool addresses_collide(const char *one, const char *other)
{
    char hosts[2][64];
    uint32_t ports[2];
    if (!wp_config_address_split(one, hosts[0], sizeof hosts[0], &ports[0]) ||
        !wp_config_address_split(other, hosts[1], sizeof hosts[1], &ports[1]) || ports[0] != ports[1] ||
        ports[0] == 0) {
        return false;
    }
    bool collide = strcasecmp(hosts[0], hosts[1]) == 0;
    for (unsigned i = 0; i < 2; i++) {
        collide = collide || strcmp(hosts[i], "::") == 0 ||
                  (strcmp(hosts[i], "0.0.0.0") == 0 && wp_config_host_family(hosts[!i]) == AF_INET);
    }
    return collide;
}

/* The address of each listener in turn, which may be empty; NULL after the last. */
static const char *listener_address(const struct wp_bridge_config *config, size_t index)
{
    const char *const shared[] = {config->listen.http, config->listen.https, config->listen.mllp,
        config->listen.mllps, config->listen.smtp, config->management.address};
    const size_t count = sizeof shared / sizeof shared[0];
    if (index < count) {
        return shared[index];
    }
    return index - count < config->senders_count ? config->senders[index - count].mllp : NULL;
}

[[nodiscard]] static int ports_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    const char *address;
    for (size_t i = 0; (address = listener_address(config, i)); i++) {
        for (size_t earlier = 0; earlier < i; earlier++) {
            if (addresses_collide(listener_address(config, earlier), address)) {
                snprintf(ret_text, text_size, "the listeners \"%s\" and \"%s\" need different ports",
                    listener_address(config, earlier), address);
                return WP_E_CONFIG;
            }
        }
    }
    return WP_OK;
}

/* A start does not ask this, so that the other senders are still served. */
[[nodiscard]] static int protocols_check(const struct wp_bridge_config *config,
    const struct wp_bridge_sender_config *sender, char *ret_text, size_t text_size)
{
    bool listed = sender->addresses[0];
    bool web = config->listen.https[0] || (listed && config->listen.http[0]);
    const struct {
        const char *name, *needs;
        bool served;
    } protocols[] = {[WP_BRIDGE_JSON] = {"json", "listen.https, or listen.http and \"addresses\"", web},
        [WP_BRIDGE_WCTP] = {"wctp", "listen.https, or listen.http and \"addresses\"", web},
        [WP_BRIDGE_HL7] = {"hl7", "listen.mllps, its own \"mllp\", or listen.mllp and \"addresses\"",
            config->listen.mllps[0] || sender->mllp[0] || (listed && config->listen.mllp[0])},
        [WP_BRIDGE_SMTP] = {"smtp", "listen.smtp, and tls.certificate or \"addresses\"",
            config->listen.smtp[0] && (listed || config->tls.certificate[0])}};
    for (unsigned i = 0; i < sizeof protocols / sizeof protocols[0]; i++) {
        if ((sender->protocol_set & 1u << i) && !protocols[i].served) {
            snprintf(ret_text, text_size, "the sender \"%s\" has no listener for %s: it needs %s",
                sender->name, protocols[i].name, protocols[i].needs);
            return WP_E_CONFIG;
        }
    }
    return WP_OK;
}

int wp_bridge_edges_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    struct wp_tls_context *tls = NULL;
    int error = ports_check(config, ret_text, text_size);
    error = error ? error : certificate_load(config, &tls, ret_text, text_size);
    error = error ? error : certificate_dates_check(config, ret_text, text_size);
    wp_tls_context_destroy(&tls);
    wp_https_credentials_free();
    for (unsigned i = 0; i < config->senders_count && !error; i++) {
        error = protocols_check(config, &config->senders[i], ret_text, text_size);
        if (!error && config->senders[i].callback_url[0]) {
            error = wp_http_client_check(config, &config->senders[i], ret_text, text_size);
        }
    }
    return error;
}

[[nodiscard]] static int web_start(struct wp_bridge_edges *edges, bool tls, char *ret_text, size_t text_size)
{
    const struct wp_bridge_web_config web = {.loop = edges->loop,
        .host = &edges->host,
        .gate = &edges->gate,
        .adapters = wp_bridge_adapters,
        .name = tls ? "https" : "http",
        .address = tls ? edges->config->listen.https : edges->config->listen.http,
        .tls = tls};
    return web.address[0]
               ? wp_bridge_web_create(&web, tls ? &edges->https : &edges->http, ret_text, text_size)
               : WP_OK;
}

/* `tcp` has its name, address, `tls` and `only`. */
[[nodiscard]] static int tcp_start(struct wp_bridge_edges *edges, enum wp_bridge_protocol protocol,
    struct wp_bridge_tcp_config tcp, struct wp_bridge_tcp **ret_tcp, char *ret_text, size_t text_size)
{
    const struct wp_adapter *const *adapter = wp_bridge_adapters;
    while (*adapter && (*adapter)->protocol != protocol) {
        adapter++;
    }
    if (!tcp.address[0]) {
        return WP_OK;
    }
    WP_ASSERT(*adapter);
    tcp.loop = edges->loop;
    tcp.host = &edges->host;
    tcp.gate = &edges->gate;
    tcp.adapter = *adapter;
    tcp.tls_context = &edges->tls;
    return wp_bridge_tcp_create(&tcp, ret_tcp, ret_text, text_size);
}

[[nodiscard]] static int sender_start(
    struct wp_bridge_edges *edges, unsigned index, char *ret_text, size_t text_size)
{
    struct wp_bridge_sender *sender = &edges->host.senders->items[index];
    const struct wp_bridge_sender_config *config = sender->config;
    int error = tcp_start(edges, WP_BRIDGE_HL7,
        (struct wp_bridge_tcp_config){.name = "mllp", .address = config->mllp, .only = config},
        &edges->senders[index].mllp, ret_text, text_size);
    if (error || !config->callback_url[0]) {
        return error;
    }
    const struct wp_adapter *const *adapter = wp_bridge_adapters;
    while (
        *adapter && !((*adapter)->callback && strcasecmp((*adapter)->name, config->callback_format) == 0)) {
        adapter++;
    }
    WP_ASSERT(*adapter != NULL);
    edges->senders[index].callbacks = wp_callbacks_create(edges->loop, &edges->host, sender, *adapter);
    return edges->senders[index].callbacks ? WP_OK : WP_E_NOMEM;
}

int wp_bridge_edges_start(uv_loop_t *loop, const struct wp_bridge_host *host,
    struct wp_bridge_edges **ret_edges, char *ret_text, size_t text_size)
{
    const struct wp_bridge_config *config = host->senders->config;
    struct wp_bridge_edges *edges =
        calloc(1, sizeof *edges + config->senders_count * sizeof edges->senders[0]);
    if (!edges) {
        return WP_E_NOMEM;
    }
    *ret_edges = edges;
    edges->loop = loop;
    edges->config = edges->gate.config = config;
    edges->host = *host;
    edges->host.offload = wp_bridge_workers_add;
    edges->host.workers = wp_bridge_workers_create(loop, config->senders_count);
    if (!edges->host.workers) {
        return WP_E_NOMEM;
    }
    const struct {
        enum wp_bridge_protocol protocol;
        struct wp_bridge_tcp_config tcp;
        struct wp_bridge_tcp **listener;
    } dialogues[] = {{WP_BRIDGE_HL7, {.name = "mllp", .address = config->listen.mllp}, &edges->mllp},
        {WP_BRIDGE_HL7, {.name = "mllps", .address = config->listen.mllps, .tls = true}, &edges->mllps},
        {WP_BRIDGE_SMTP, {.name = "smtp", .address = config->listen.smtp}, &edges->smtp}};
    int error = certificate_load(config, &edges->tls, ret_text, text_size);
    error = error ? error : web_start(edges, false, ret_text, text_size);
    error = error ? error : web_start(edges, true, ret_text, text_size);
    for (size_t i = 0; i < sizeof dialogues / sizeof dialogues[0] && !error; i++) {
        error = tcp_start(
            edges, dialogues[i].protocol, dialogues[i].tcp, dialogues[i].listener, ret_text, text_size);
    }
    for (unsigned i = 0; i < config->senders_count && !error; i++) {
        error = sender_start(edges, i, ret_text, text_size);
    }
    return error;
}

int wp_bridge_edges_reload(struct wp_bridge_edges *edges, char *ret_text, size_t text_size)
{
    int error = certificate_dates_check(edges->config, ret_text, text_size);
    return error ? error : certificate_load(edges->config, &edges->tls, ret_text, text_size);
}

uint64_t wp_bridge_edges_expires_s(const struct wp_bridge_edges *edges)
{
    return edges->tls ? wp_tls_context_expires_s(edges->tls) : 0;
}

void wp_bridge_edges_stop(struct wp_bridge_edges *edges)
{
    if (!edges) {
        return;
    }
    wp_bridge_workers_destroy(&edges->host.workers);
    wp_bridge_web_destroy(&edges->http);
    wp_bridge_web_destroy(&edges->https);
    wp_bridge_tcp_destroy(&edges->mllp);
    wp_bridge_tcp_destroy(&edges->mllps);
    wp_bridge_tcp_destroy(&edges->smtp);
    for (unsigned i = 0; i < edges->config->senders_count; i++) {
        wp_bridge_tcp_destroy(&edges->senders[i].mllp);
        if (edges->senders[i].callbacks) {
            wp_callbacks_stop(edges->senders[i].callbacks);
        }
    }
}

void wp_bridge_edges_destroy(struct wp_bridge_edges **edges)
{
    struct wp_bridge_edges *taken = *edges;
    *edges = NULL;
    if (!taken) {
        return;
    }
    for (unsigned i = 0; i < taken->config->senders_count; i++) {
        wp_callbacks_destroy(&taken->senders[i].callbacks);
    }
    wp_tls_context_destroy(&taken->tls);
    wp_https_credentials_free();
    free(taken);
}
