/* The web app's HTTP and HTTPS listeners, on libmicrohttpd. Their threads share only data that is constant
 * after the start, and every response carries the security headers. */
#include "gateway/web/server.h"

#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "gateway/web/site.h"
#include "node/http/management_socket.h"
#include "node/http/respond.h"
#include "node/http/server.h"
#include "node/tls/https.h"

#define IDLE_TIMEOUT_S 15u
#define TEXT_SIZE 1024u
#define CACHE_REVALIDATE "no-cache"
#define CACHE_PERMANENTLY "public, max-age=31536000, immutable"

struct wp_web {
    const struct wp_gateway_config *config;
    char *policy;
    char *config_json; /* NULL without web.gateways and web.enrol_url */
    struct wp_http_handler handler;
    struct MHD_Daemon *http, *https;
};

/* Adds the headers of `own`, which ends with {0}, and the security headers. Takes `response`, which may be
 * NULL. */
static enum MHD_Result respond(const char *policy, struct MHD_Connection *connection, unsigned status,
    struct MHD_Response *response, const struct wp_http_header *own)
{
    bool tls = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION) != NULL;
    const struct wp_http_header security[] = {{"Content-Security-Policy", policy},
        {"Strict-Transport-Security", tls ? "max-age=31536000" : NULL}, {"X-Content-Type-Options", "nosniff"},
        {"X-Frame-Options", "DENY"}, {"Referrer-Policy", "no-referrer"},
        {"Cross-Origin-Opener-Policy", "same-origin"}, {"Cross-Origin-Resource-Policy", "same-origin"},
        /* WebKit ignores navigator.audioSession, which overrides Silent Mode, if the microphone is barred. */
        {"Permissions-Policy", "camera=(self), microphone=(self), geolocation=(), payment=(), usb=()"}, {0}};
    return wp_http_respond(connection, status, wp_http_headers_add(response, own), security);
}

static enum MHD_Result text_respond(const struct wp_web *web, struct MHD_Connection *connection,
    unsigned status, const char *type, const char *text)
{
    const struct wp_http_header headers[] = {{"Content-Type", type}, {"Cache-Control", CACHE_REVALIDATE},
        {"Allow", status == MHD_HTTP_METHOD_NOT_ALLOWED ? "GET, HEAD" : NULL}, {0}};
    return respond(web->policy, connection, status, wp_http_response_copy(text, strlen(text)), headers);
}

static enum MHD_Result error_respond(
    const struct wp_web *web, struct MHD_Connection *connection, unsigned status)
{
    return text_respond(
        web, connection, status, "text/plain; charset=utf-8", MHD_get_reason_phrase_for(status));
}

static enum MHD_Result file_respond(
    const struct wp_web *web, struct MHD_Connection *connection, const char *path)
{
    const char *encodings = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept-Encoding");
    const char *cached = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "If-None-Match");
    struct wp_site_file file;
    int error = wp_site_open(web->config->web.root, path, wp_site_accepts_gzip(encodings), &file);
    if (error) {
        return error_respond(
            web, connection, error == WP_E_NOT_FOUND ? MHD_HTTP_NOT_FOUND : MHD_HTTP_INTERNAL_SERVER_ERROR);
    }
    const struct wp_http_header headers[] = {{"Content-Type", file.type}, {"ETag", file.etag},
        {"Cache-Control", file.immutable ? CACHE_PERMANENTLY : CACHE_REVALIDATE}, {"Vary", "Accept-Encoding"},
        {"Content-Encoding", file.gzip ? "gzip" : NULL}, {0}};
    struct MHD_Response *response = MHD_create_response_from_fd64(file.size, file.fd);
    if (!response) {
        close(file.fd);
    }
    /* libmicrohttpd omits the body for HEAD and for status 304. */
    bool unchanged = cached && strstr(cached, file.etag);
    const char *policy = wp_site_own_policy(path);
    return respond(policy ? policy : web->policy, connection, unchanged ? MHD_HTTP_NOT_MODIFIED : MHD_HTTP_OK,
        response, headers);
}

/* Called for the head of a request, for each piece of its body, and at its end. A response before the end
 * closes the connection. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data,
    size_t *data_size, /* NOLINT(readability-non-const-parameter) */
    void **request_context)
{
    const struct wp_web *web = context;
    (void)version;
    (void)data;
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        return error_respond(web, connection, MHD_HTTP_METHOD_NOT_ALLOWED);
    }
    if (!*request_context) {
        *request_context = context;
        return MHD_YES;
    }
    if (*data_size > 0) {
        return MHD_NO;
    }
    if (web->config_json && strcmp(path, "/config.json") == 0) {
        return text_respond(web, connection, MHD_HTTP_OK, "application/json", web->config_json);
    }
    return file_respond(web, connection, path);
}

[[nodiscard]] static int listener_open(struct wp_web *web, bool tls, char *ret_text, size_t text_size)
{
    const struct wp_gateway_config *config = web->config;
    const char *protocol = tls ? "https" : "http", *address = tls ? config->web.https : config->web.http;
    if (!address[0]) {
        return WP_OK;
    }
    int fd;
    int error = wp_http_listen(tls ? "web.https" : "web.http", address, !tls, &fd, ret_text, text_size);
    if (error) {
        return error;
    }
    char bound[64] = "";
    wp_management_address_format(fd, bound, sizeof bound);
    unsigned flags = MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL | MHD_USE_ITC | (tls ? MHD_USE_TLS : 0);
    /* These listeners take no PROXY header, so all browsers share the load balancer's address. */
    unsigned per_address_max = config->listen.proxy_from[0] ? 0 : config->limits.connections_per_address_max;
    struct MHD_Daemon *daemon =
        WP_HTTP_SERVER_START(flags, &web->handler, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT,
            config->web.connections_max, MHD_OPTION_PER_IP_CONNECTION_LIMIT, per_address_max,
            MHD_OPTION_CONNECTION_TIMEOUT, IDLE_TIMEOUT_S, tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END,
            wp_https_priorities(strcmp(config->tls.version_min, "1.2") == 0), MHD_OPTION_HTTPS_CERT_CALLBACK2,
            wp_https_credentials_retrieve);
    if (!daemon) {
        /* libmicrohttpd may have closed the socket already, and the process is about to exit. */
        snprintf(ret_text, text_size, "web.%s: cannot start the server on \"%s\"", protocol, address);
        return WP_E_UNAVAILABLE;
    }
    *(tls ? &web->https : &web->http) = daemon;
    wp_log(WP_LOG_INFO, "listening", "protocol=%s address=%s", protocol, bound);
    return WP_OK;
}

[[nodiscard]] static int root_check(const struct wp_gateway_config *config, char *ret_text, size_t text_size)
{
    struct wp_site_file file;
    if (!config->web.http[0] && !config->web.https[0]) {
        return WP_OK;
    }
    if (wp_site_open(config->web.root, "/", false, &file) != WP_OK) {
        snprintf(ret_text, text_size, "web.root \"%s\" contains no readable index.html", config->web.root);
        return WP_E_CONFIG;
    }
    close(file.fd);
    return WP_OK;
}

[[nodiscard]] static int credentials_load(
    const struct wp_gateway_config *config, char *ret_text, size_t text_size)
{
    return config->web.https[0]
               ? wp_https_credentials_load(config->tls.certificate, config->tls.key, ret_text, text_size)
               : WP_OK;
}

int wp_web_check(const struct wp_gateway_config *config, char *ret_text, size_t text_size)
{
    int error = root_check(config, ret_text, text_size);
    error = error ? error : credentials_load(config, ret_text, text_size);
    wp_https_credentials_free();
    return error;
}

int wp_web_create(
    const struct wp_gateway_config *config, struct wp_web **ret_web, char *ret_text, size_t text_size)
{
    char warning[TEXT_SIZE], quoted[TEXT_SIZE];
    if (root_check(config, warning, sizeof warning) != WP_OK) {
        wp_log(WP_LOG_WARN, "web_app_missing", "reason=%s", wp_log_quote(warning, quoted, sizeof quoted));
    }
    struct wp_web *web = calloc(1, sizeof *web);
    const char *gateways = config->web.gateways;
    bool has_config = gateways[0] || config->web.enrol_url[0];
    if (web) {
        web->config = config;
        web->handler = (struct wp_http_handler){.on_request = on_request, .context = web};
        web->policy = wp_site_policy(gateways, config->web.enrol_url);
        web->config_json = has_config ? wp_site_config(gateways, config->web.enrol_url) : NULL;
    }
    int error = web && web->policy && (web->config_json || !has_config) ? WP_OK : WP_E_NOMEM;
    if (error) {
        snprintf(ret_text, text_size, "out of memory for the web server");
    }
    error = error ? error : credentials_load(config, ret_text, text_size);
    error = error ? error : listener_open(web, false, ret_text, text_size);
    error = error ? error : listener_open(web, true, ret_text, text_size);
    if (error) {
        wp_web_destroy(&web);
        return error;
    }
    *ret_web = web;
    return WP_OK;
}

int wp_web_reload(struct wp_web *web, char *ret_text, size_t text_size)
{
    return credentials_load(web->config, ret_text, text_size);
}

void wp_web_destroy(struct wp_web **web)
{
    struct wp_web *taken = *web;
    *web = NULL;
    if (!taken) {
        return;
    }
    if (taken->http) {
        MHD_stop_daemon(taken->http);
    }
    if (taken->https) {
        MHD_stop_daemon(taken->https);
    }
    wp_https_credentials_free();
    free(taken->policy);
    free(taken->config_json);
    free(taken);
}
