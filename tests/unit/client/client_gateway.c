#include "tests/unit/client/client_gateway.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/mqtt/mqtt.h"

struct server {
    struct gateway gateway; /* what the test sees */
    const enum gateway_step *script;
    int listener;
    int join[2]; /* a pipe that ends when the gateway is joined */
    SSL_CTX *tls;
    pthread_t thread;
};

struct line {
    int fd;
    SSL *ssl;
    struct wp_buffer in;
};

static int line_read(struct line *line, void *out, int size)
{
    return line->ssl ? SSL_read(line->ssl, out, size) : (int)read(line->fd, out, (size_t)size);
}

static void line_send(struct line *line, const struct wp_mqtt_packet *packet)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    WP_ASSERT(wp_mqtt_encode(packet, WP_MQTT_5, &bytes) == WP_OK);
    int size = (int)bytes.size;
    int sent =
        line->ssl ? SSL_write(line->ssl, bytes.data, size) : (int)write(line->fd, bytes.data, bytes.size);
    WP_ASSERT(sent == size);
    wp_buffer_free(&bytes);
}

/* False: the device is gone. The packet borrows from the line until the next call. */
static bool line_take(struct line *line, struct wp_arena *arena, struct wp_mqtt_packet *ret_packet)
{
    static _Thread_local uint8_t whole[4096];
    uint32_t size = 0;
    uint8_t code, part[1024];
    while (wp_mqtt_frame(wp_slice(line->in.data, line->in.size), sizeof whole, &size) == 0) {
        int count = line_read(line, part, sizeof part);
        if (count <= 0 || wp_buffer_append(&line->in, part, (size_t)count) != WP_OK) {
            return false;
        }
    }
    memcpy(whole, line->in.data, size);
    wp_buffer_consume(&line->in, size);
    return wp_mqtt_decode(wp_slice(whole, size), WP_MQTT_5, arena, ret_packet, &code) == WP_OK;
}

static void connack_send(struct line *line, enum gateway_step step)
{
    struct wp_mqtt_user_property user[] = {
        {wp_slice("wp-time", 7), wp_slice("1800000000000", 13)}, {wp_slice("wp-error", 8), {0}}};
    struct wp_mqtt_packet connack = {.type = WP_MQTT_CONNACK};
    connack.properties.user = user;
    connack.properties.user_count = 1;
    connack.properties.present = 1u << WP_MQTT_P_USER_PROPERTY;
    if (step == GATEWAY_CLOCK || step == GATEWAY_LOCKED) {
        user[1].value = step == GATEWAY_CLOCK ? wp_slice("clock", 5) : wp_slice("locked", 6);
        connack.properties.user_count = 2;
        connack.connack.code = step == GATEWAY_CLOCK ? WP_MQTT_RC_NOT_AUTHORIZED : WP_MQTT_RC_BANNED;
    }
    if (step == GATEWAY_BUSY) {
        connack.connack.code = WP_MQTT_RC_SERVER_BUSY;
    }
    line_send(line, &connack);
}

static void line_serve(struct server *server, struct line *line, enum gateway_step step)
{
    struct wp_arena arena;
    struct wp_mqtt_packet packet;
    struct gateway *gateway = &server->gateway;
    wp_arena_init(&arena, 65536);
    if (line_take(line, &arena, &packet)) {
        WP_ASSERT(packet.type == WP_MQTT_CONNECT);
        snprintf(gateway->passwords[gateway->connections], sizeof gateway->passwords[0], "%.*s",
            (int)packet.connect.password.size, (const char *)packet.connect.password.data);
        gateway->connections++;
        connack_send(line, step);
        if (step == GATEWAY_PAUSED) {
            char byte;
            WP_ASSERT(read(server->join[0], &byte, 1) == 0);
        }
        while ((step == GATEWAY_SERVE || step == GATEWAY_MUTE) && line_take(line, &arena, &packet)) {
            if (packet.type == WP_MQTT_PINGREQ && step == GATEWAY_SERVE) {
                line_send(line, &(struct wp_mqtt_packet){.type = WP_MQTT_PINGRESP});
            }
        }
    }
    wp_arena_fini(&arena);
}

static void *server_run(void *context)
{
    struct server *server = context;
    for (const enum gateway_step *step = server->script; *step != GATEWAY_END; step++) {
        struct line line = {.fd = accept(server->listener, NULL, NULL)};
        WP_ASSERT(line.fd >= 0);
        if (server->tls) {
            line.ssl = SSL_new(server->tls);
            SSL_set_fd(line.ssl, line.fd);
        }
        if (!line.ssl || SSL_accept(line.ssl) == 1) {
            line_serve(server, &line, *step);
        }
        SSL_free(line.ssl);
        close(line.fd);
        wp_buffer_free(&line.in);
    }
    return NULL;
}

/* Signed by `issuer`, or by itself. */
static X509 *certificate_make(EVP_PKEY *key, const char *name, X509 *issuer, EVP_PKEY *issuer_key)
{
    X509 *certificate = X509_new();
    X509_set_version(certificate, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), issuer ? 2 : 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -60);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 86400);
    X509_set_pubkey(certificate, key);
    X509_NAME_add_entry_by_txt(
        X509_get_subject_name(certificate), "CN", MBSTRING_ASC, (const unsigned char *)name, -1, -1, 0);
    X509_set_issuer_name(certificate, X509_get_subject_name(issuer ? issuer : certificate));
    char names[64];
    snprintf(names, sizeof names, "IP:%s", name);
    X509_EXTENSION *extension =
        issuer ? X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, names)
               : X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, "critical,CA:TRUE");
    WP_ASSERT(extension && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
    WP_ASSERT(X509_sign(certificate, issuer_key, EVP_sha256()) > 0);
    return certificate;
}

static void tls_make(struct server *server, const char *name)
{
    EVP_PKEY *issuer_key = EVP_EC_gen("P-256"), *key = EVP_EC_gen("P-256");
    X509 *issuer = certificate_make(issuer_key, "hospital", NULL, issuer_key);
    X509 *own = certificate_make(key, name, issuer, issuer_key);
    WP_ASSERT(X509_digest(issuer, EVP_sha256(), server->gateway.issuer_pin, NULL) == 1);
    WP_ASSERT(X509_digest(own, EVP_sha256(), server->gateway.own_pin, NULL) == 1);
    server->tls = SSL_CTX_new(TLS_server_method());
    WP_ASSERT(server->tls && SSL_CTX_use_cert_and_key(server->tls, own, key, NULL, 1) == 1);
    WP_ASSERT(SSL_CTX_add1_chain_cert(server->tls, issuer) == 1);
    X509_free(issuer);
    X509_free(own);
    EVP_PKEY_free(issuer_key);
    EVP_PKEY_free(key);
}

struct gateway *gateway_start(const enum gateway_step *script, const char *name)
{
    struct server *server = calloc(1, sizeof *server);
    WP_ASSERT(server);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    server->script = script;
    server->listener = socket(AF_INET, SOCK_STREAM, 0);
    WP_ASSERT(pipe(server->join) == 0);
    WP_ASSERT(bind(server->listener, (struct sockaddr *)&address, size) == 0);
    WP_ASSERT(listen(server->listener, 8) == 0);
    WP_ASSERT(getsockname(server->listener, (struct sockaddr *)&address, &size) == 0);
    snprintf(server->gateway.port, sizeof server->gateway.port, "%u", (unsigned)ntohs(address.sin_port));
    if (name) {
        tls_make(server, name);
    }
    WP_ASSERT(pthread_create(&server->thread, NULL, server_run, server) == 0);
    return &server->gateway;
}

void gateway_join(struct gateway **gateway)
{
    struct server *server = (struct server *)*gateway;
    *gateway = NULL;
    close(server->join[1]);
    pthread_join(server->thread, NULL);
    close(server->join[0]);
    close(server->listener);
    SSL_CTX_free(server->tls);
    free(server);
}
