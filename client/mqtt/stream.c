/* Why: the same connection code for `wardpost`, the bench and later the library's shells.
 *
 * Invariants:
 *   1. `closed` is called exactly once, from a close callback, never from inside a call of ours. It waits for
 * no name lookup, which may take half a minute.
 *   2. Plain bytes reach TLS only in wp_stream_write and in order; while the handshake runs they wait in
 * `early`. */
#include "client/mqtt/stream.h"

#include <errno.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ca_bundle.h"
#include "base/error.h"
#include "base/input.h"
#include "proto/x509/chain.h"

#define READ_SIZE (64u * 1024)
#define WHY_SIZE 200u
#define LOOKUP_MS 500u /* for a name that was found before, and twice as long after each that was late */
#define LOOKUP_MAX_MS 16000u
#define HANDSHAKE_MS 9000u /* gateways with many newcomers take their time */

struct wp_tls_client {
    SSL_CTX *context;
    uint8_t pin[WP_TLS_PIN_SIZE];
    struct wp_tls_anchors anchors;
    struct wp_anchor used;
};

struct wp_stream {
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_getaddrinfo_t lookup;
    uv_timer_t timer; /* for the step that is being done, up to `ready` */
    struct wp_way *way;
    unsigned patience_ms;
    struct wp_stream_callbacks callbacks;
    SSL *ssl;
    BIO *from_network;
    BIO *to_network;
    struct wp_buffer early; /* plain bytes written before the handshake was done */
    size_t unwritten;
    bool trying;  /* an address */
    bool reached; /* it took the connection */
    int ready;
    int closing;    /* 1: when everything is written; 2: uv_close was called; 3: closed, lookup open */
    int looking_up; /* the name lookup has not come back: the memory must outlive it */
    char why[WHY_SIZE];
};

/* Between read_alloc and read_done nothing else runs on the loop, so that all streams of a thread share it.
 */
static _Thread_local uint8_t read_buffer[READ_SIZE];

struct write_job {
    uv_write_t request;
    struct wp_stream *stream;
    size_t size;
    uint8_t *data;
};

static void policy_set(struct wp_tls_client *tls)
{
    SSL_CTX_set_min_proto_version(tls->context, TLS1_3_VERSION);
    /* As the gateway has them. A machine whose own first choice is another one would be sent back for a
     * second try, which costs both sides more than all the rest of the handshake. */
    SSL_CTX_set1_groups_list(tls->context, "X25519:P-256");
    SSL_CTX_set_verify(tls->context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_mode(tls->context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE);
}

/* OpenSSL's own file exists only on the distribution that built the library. */
static bool system_cas_load(SSL_CTX *context)
{
    const char *bundle = wp_ca_bundle_path();
    if (!getenv(X509_get_default_cert_file_env()) && access(X509_get_default_cert_file(), F_OK) != 0 &&
        access(bundle, F_OK) == 0 && !SSL_CTX_load_verify_file(context, bundle)) {
        return false;
    }
    return SSL_CTX_set_default_verify_paths(context) == 1;
}

int wp_tls_client_create(
    const char *ca_path, struct wp_tls_client **ret_tls, char *ret_text, size_t text_size)
{
    struct wp_tls_client *tls = calloc(1, sizeof *tls);
    if (!tls) {
        return WP_E_NOMEM;
    }
    tls->context = SSL_CTX_new(TLS_client_method());
    struct wp_input_copy copy = {.fd = -1};
    int loaded =
        tls->context && (ca_path ? SSL_CTX_load_verify_file(tls->context, wp_input_copy_open(ca_path, &copy))
                                 : system_cas_load(tls->context));
    wp_input_copy_close(&copy);
    if (!loaded) {
        snprintf(ret_text, text_size, "cannot load the trusted certificate \"%s\"",
            ca_path ? ca_path : "system default");
        wp_tls_client_destroy(&tls);
        return WP_E_CONFIG;
    }
    policy_set(tls);
    *ret_tls = tls;
    return WP_OK;
}

int wp_tls_client_identify(
    struct wp_tls_client *tls, const char *certificate, const char *key, char *ret_text, size_t text_size)
{
    STACK_OF(X509) *chain = wp_x509_read(certificate, ret_text, text_size);
    if (!chain || !wp_x509_current(chain, certificate, ret_text, text_size) ||
        wp_x509_key_encrypted(key, ret_text, text_size)) {
        wp_x509_free(chain);
        return WP_E_CONFIG;
    }
    struct wp_input_copy copy;
    BIO *file = BIO_new_file(wp_input_copy_open(key, &copy), "r");
    EVP_PKEY *secret = file ? PEM_read_bio_PrivateKey(file, NULL, NULL, NULL) : NULL;
    bool good = secret && SSL_CTX_use_cert_and_key(tls->context, sk_X509_value(chain, 0), secret, NULL, 1) == 1;
    EVP_PKEY_free(secret);
    BIO_free(file);
    wp_input_copy_close(&copy);
    wp_x509_free(chain);
    ERR_clear_error();
    if (!good) {
        snprintf(ret_text, text_size, "cannot use \"%s\" as the key of the certificate \"%s\"", key, certificate);
    }
    return good ? WP_OK : WP_E_CONFIG;
}

static int anchors_verify(struct wp_tls_client *tls, STACK_OF(X509) * sent, const char *host)
{
    struct wp_anchors pinned = {0};
    const struct wp_anchors *own = tls->anchors.proven;
    const struct wp_anchor *used = NULL;
    if (!own || own->count == 0) {
        const X509 *certificate = wp_x509_pinned(sent, tls->pin);
        pinned.count = certificate && wp_x509_anchor(certificate, &pinned.items[0]);
        own = &pinned;
    }
    int result = tls->anchors.offered ? wp_x509_verify_any(sent, tls->anchors.offered, host, &used)
                                      : X509_V_ERR_CERT_UNTRUSTED;
    if (result != X509_V_OK) {
        int second = wp_x509_verify_any(sent, own, host, &used);
        result = second == X509_V_ERR_CERT_UNTRUSTED ? result : second;
    }
    tls->used = used ? *used : (struct wp_anchor){0};
    return result;
}

/* The untrusted certificates of `check` are all that the gateway sent, with its own first. */
static int pinned_verify(X509_STORE_CTX *check, void *context)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct wp_stream *stream = SSL_get_app_data(ssl);
    int result = anchors_verify(context, X509_STORE_CTX_get0_untrusted(check), stream->way->host);
    X509_STORE_CTX_set_error(check, result);
    return result == X509_V_OK;
}

const struct wp_anchor *wp_tls_client_anchor(const struct wp_tls_client *tls)
{
    return tls && tls->used.size > 0 ? &tls->used : NULL;
}

int wp_tls_client_create_pinned(const uint8_t pin[WP_TLS_PIN_SIZE], struct wp_tls_anchors anchors,
    struct wp_tls_client **ret_tls, char *ret_text, size_t text_size)
{
    struct wp_tls_client *tls = calloc(1, sizeof *tls);
    if (!tls) {
        return WP_E_NOMEM;
    }
    tls->anchors = anchors;
    memcpy(tls->pin, pin, WP_TLS_PIN_SIZE);
    tls->context = SSL_CTX_new(TLS_client_method());
    if (!tls->context) {
        snprintf(ret_text, text_size, "cannot set up TLS");
        wp_tls_client_destroy(&tls);
        return WP_E_CONFIG;
    }
    policy_set(tls);
    SSL_CTX_set_cert_verify_callback(tls->context, pinned_verify, tls);
    *ret_tls = tls;
    return WP_OK;
}

void wp_tls_client_destroy(struct wp_tls_client **tls)
{
    struct wp_tls_client *taken = *tls;
    *tls = NULL;
    if (taken) {
        SSL_CTX_free(taken->context);
        free(taken);
    }
}

static void stream_free(struct wp_stream *stream)
{
    SSL_free(stream->ssl);
    wp_buffer_free(&stream->early);
    free(stream);
}

static void timer_closed(uv_handle_t *handle)
{
    struct wp_stream *stream = handle->data;
    stream->closing = 3;
    stream->callbacks.closed(stream->callbacks.context, stream->why);
    if (!stream->looking_up) { /* else lookup_done frees it */
        stream_free(stream);
    }
}

static void tcp_closed(uv_handle_t *handle)
{
    struct wp_stream *stream = handle->data;
    uv_close((uv_handle_t *)&stream->timer, timer_closed);
}

static void stream_end(struct wp_stream *stream, const char *why)
{
    if (stream->closing >= 2) {
        return;
    }
    if (stream->why[0] == '\0') {
        snprintf(stream->why, sizeof stream->why, "%s", why);
    }
    stream->closing = 2;
    if (stream->looking_up) {
        uv_cancel((uv_req_t *)&stream->lookup); /* one that waits for its thread is not to begin */
    }
    uv_timer_stop(&stream->timer);
    uv_close((uv_handle_t *)&stream->tcp, tcp_closed);
}

static void write_done(uv_write_t *request, int status)
{
    struct write_job *job = request->data;
    struct wp_stream *stream = job->stream;
    stream->unwritten -= job->size;
    free(job->data);
    free(job);
    if (status < 0) {
        stream_end(stream, uv_strerror(status));
    } else if (stream->closing == 1 && stream->unwritten == 0) {
        stream_end(stream, "closed");
    }
}

/* Takes `data`. Tries at once; what the kernel does not take now goes in a request. */
static int raw_write(struct wp_stream *stream, uint8_t *data, size_t size)
{
    size_t done = 0;
    if (stream->unwritten == 0) {
        uv_buf_t now = uv_buf_init((char *)data, (unsigned)size);
        int count = uv_try_write((uv_stream_t *)&stream->tcp, &now, 1);
        done = count > 0 ? (size_t)count : 0;
    }
    if (done == size) {
        free(data);
        return WP_OK;
    }
    struct write_job *job = malloc(sizeof *job);
    if (!job) {
        free(data);
        return WP_E_NOMEM;
    }
    *job = (struct write_job){.stream = stream, .size = size - done, .data = data};
    job->request.data = job;
    uv_buf_t rest = uv_buf_init((char *)data + done, (unsigned)(size - done));
    int status = uv_write(&job->request, (uv_stream_t *)&stream->tcp, &rest, 1, write_done);
    if (status < 0) {
        free(data);
        free(job);
        stream_end(stream, uv_strerror(status));
        return WP_E_CLOSED;
    }
    stream->unwritten += size - done;
    return WP_OK;
}

static int tls_flush(struct wp_stream *stream)
{
    size_t size = BIO_ctrl_pending(stream->to_network);
    if (size == 0) {
        return WP_OK;
    }
    uint8_t *data = malloc(size);
    if (!data) {
        return WP_E_NOMEM;
    }
    BIO_read(stream->to_network, data, (int)size);
    return raw_write(stream, data, size);
}

static void tls_fail(struct wp_stream *stream)
{
    long verified = SSL_get_verify_result(stream->ssl);
    char text[WHY_SIZE];
    if (verified != X509_V_OK) {
        snprintf(text, sizeof text, "the server's certificate is not trusted: %s",
            X509_verify_cert_error_string(verified));
    } else {
        char reason[120];
        ERR_error_string_n(ERR_peek_last_error(), reason, sizeof reason);
        snprintf(text, sizeof text, "TLS failed: %s", reason);
    }
    ERR_clear_error();
    stream_end(stream, text);
}

static int tls_write(struct wp_stream *stream, const uint8_t *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        size_t count = 0;
        if (SSL_write_ex(stream->ssl, data + done, size - done, &count) != 1) {
            tls_fail(stream);
            return WP_E_CLOSED;
        }
        done += count;
    }
    return tls_flush(stream);
}

static void stream_ready(struct wp_stream *stream)
{
    stream->ready = 1;
    stream->way->lookup_ms = LOOKUP_MS;
    uv_timer_stop(&stream->timer);
    stream->callbacks.ready(stream->callbacks.context);
    if (stream->early.size > 0 && stream->closing < 2) {
        tls_write(stream, stream->early.data, stream->early.size);
    }
    wp_buffer_free(&stream->early);
}

static void tls_advance(struct wp_stream *stream)
{
    if (!SSL_is_init_finished(stream->ssl)) {
        int result = SSL_do_handshake(stream->ssl);
        int reason = SSL_get_error(stream->ssl, result);
        if (result != 1 && reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE) {
            tls_flush(stream);
            tls_fail(stream);
            return;
        }
        tls_flush(stream);
        if (result != 1) {
            return;
        }
        stream_ready(stream);
    }
    while (stream->closing < 2) {
        uint8_t plain[16384];
        size_t count = 0;
        if (SSL_read_ex(stream->ssl, plain, sizeof plain, &count) == 1) {
            stream->callbacks.data(stream->callbacks.context, wp_slice(plain, count));
            continue;
        }
        int reason = SSL_get_error(stream->ssl, 0);
        if (reason == SSL_ERROR_ZERO_RETURN) {
            stream_end(stream, "the server closed the connection");
        } else if (reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE) {
            tls_fail(stream);
        }
        break;
    }
    if (stream->closing < 2) {
        tls_flush(stream);
    }
}

static void read_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    (void)handle;
    (void)suggested;
    *buffer = uv_buf_init((char *)read_buffer, sizeof read_buffer);
}

static void read_done(uv_stream_t *handle, ssize_t count, const uv_buf_t *buffer)
{
    struct wp_stream *stream = handle->data;
    if (count < 0) {
        stream_end(stream, count == UV_EOF ? "the server closed the connection" : uv_strerror((int)count));
    } else if (count > 0 && stream->ssl) {
        BIO_write(stream->from_network, buffer->base, (int)count);
        tls_advance(stream);
    } else if (count > 0) {
        stream->callbacks.data(stream->callbacks.context, wp_slice(buffer->base, (size_t)count));
    }
}

static void time_up(uv_timer_t *timer);

static void connect_done(uv_connect_t *request, int status)
{
    struct wp_stream *stream = request->data;
    if (status < 0) {
        stream_end(stream, uv_strerror(status));
        return;
    }
    stream->reached = true;
    uv_timer_start(&stream->timer, time_up, HANDSHAKE_MS, 0);
    uv_tcp_nodelay(&stream->tcp, 1);
    uv_read_start((uv_stream_t *)&stream->tcp, read_alloc, read_done);
    if (stream->ssl) {
        tls_advance(stream);
    } else {
        stream_ready(stream);
    }
}

static void address_try(struct wp_stream *stream)
{
    struct wp_way *way = stream->way;
    const struct addrinfo *address = way->next ? way->next : way->found;
    way->next = address->ai_next;
    stream->trying = true;
    stream->connect.data = stream;
    uv_timer_start(&stream->timer, time_up, stream->patience_ms, 0);
    int status = uv_tcp_connect(&stream->connect, &stream->tcp, address->ai_addr, connect_done);
    if (status < 0) {
        stream_end(stream, uv_strerror(status));
    }
}

static void time_up(uv_timer_t *timer)
{
    struct wp_stream *stream = timer->data;
    struct wp_way *way = stream->way;
    if (stream->trying) {
        stream_end(stream, "the server is not responding");
        return;
    }
    way->lookup_ms = way->lookup_ms * 2 > LOOKUP_MAX_MS ? LOOKUP_MAX_MS : way->lookup_ms * 2;
    if (way->found) {
        address_try(stream);
    } else {
        stream_end(stream, "the DNS server is not responding");
    }
}

void wp_way_fini(struct wp_way *way)
{
    uv_freeaddrinfo(way->found);
    way->found = way->next = NULL;
}

static void lookup_done(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct wp_stream *stream = request->data;
    stream->looking_up = 0;
    if (stream->closing >= 2) {
        uv_freeaddrinfo(found);
        if (stream->closing == 3) {
            stream_free(stream);
        }
        return;
    }
    if (status == 0) {
        wp_way_fini(stream->way);
        stream->way->found = stream->way->next = found;
        stream->way->lookup_ms = LOOKUP_MS;
    }
    if (stream->trying) {
        return; /* a late answer is for the next stream */
    }
    if (stream->way->found) {
        address_try(stream);
    } else {
        stream_end(stream, uv_strerror(status));
    }
}

static void name_look_up(uv_loop_t *loop, struct wp_stream *stream)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
    int status =
        uv_getaddrinfo(loop, &stream->lookup, lookup_done, stream->way->host, stream->way->port, &hints);
    if (status < 0) {
        stream_end(stream, uv_strerror(status));
        return;
    }
    stream->looking_up = 1;
    if (stream->way->lookup_ms > 0) {
        uv_timer_start(&stream->timer, time_up, stream->way->lookup_ms, 0);
    }
}

static int tls_prepare(struct wp_stream *stream, struct wp_tls_client *tls, const char *host)
{
    stream->ssl = SSL_new(tls->context);
    stream->from_network = BIO_new(BIO_s_mem());
    stream->to_network = BIO_new(BIO_s_mem());
    if (!stream->ssl || !stream->from_network || !stream->to_network) {
        BIO_free(stream->from_network);
        BIO_free(stream->to_network);
        return WP_E_NOMEM;
    }
    SSL_set_bio(stream->ssl, stream->from_network, stream->to_network);
    SSL_set_app_data(stream->ssl, stream);
    SSL_set_connect_state(stream->ssl);
    X509_VERIFY_PARAM *rules = SSL_get0_param(stream->ssl);
    if (X509_VERIFY_PARAM_set1_ip_asc(rules, host) != 1) {
        ERR_clear_error();
        SSL_set_tlsext_host_name(stream->ssl, host);
        if (SSL_set1_host(stream->ssl, host) != 1) {
            return WP_E_NOMEM;
        }
    }
    return WP_OK;
}

int wp_stream_connect(uv_loop_t *loop, struct wp_way *way, unsigned patience_ms, struct wp_tls_client *tls,
    const struct wp_stream_callbacks *callbacks, struct wp_stream **ret_stream)
{
    struct wp_stream *stream = calloc(1, sizeof *stream);
    if (!stream) {
        return WP_E_NOMEM;
    }
    stream->callbacks = *callbacks;
    stream->way = way;
    stream->patience_ms = patience_ms;
    stream->tcp.data = stream->timer.data = stream->lookup.data = stream;
    if ((tls && tls_prepare(stream, tls, way->host) != WP_OK) || uv_tcp_init(loop, &stream->tcp) < 0) {
        SSL_free(stream->ssl);
        free(stream);
        return WP_E_NOMEM;
    }
    uv_timer_init(loop, &stream->timer);
    uv_update_time(loop); /* the caller may have worked for long */
    *ret_stream = stream;
    if (way->next) {
        address_try(stream);
    } else {
        name_look_up(loop, stream);
    }
    return WP_OK;
}

bool wp_stream_reached(const struct wp_stream *stream)
{
    return stream->reached;
}

bool wp_stream_stranded(const struct wp_stream *stream)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } own;
    int size = sizeof own;
    if (uv_tcp_getsockname(&stream->tcp, &own.any, &size) != 0) {
        return false;
    }
    if (own.any.sa_family == AF_INET6) {
        own.v6.sin6_port = 0;
    } else {
        own.v4.sin_port = 0;
    }
    int trial = socket(own.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool stranded = trial >= 0 && bind(trial, &own.any, (socklen_t)size) != 0 && errno == EADDRNOTAVAIL;
    if (trial >= 0) {
        close(trial);
    }
    return stranded;
}

int wp_stream_write(struct wp_stream *stream, struct wp_buffer *buffer)
{
    if (stream->closing) {
        return WP_E_CLOSED;
    }
    int error = WP_OK;
    if (stream->ssl && !stream->ready) {
        error = wp_buffer_append(&stream->early, buffer->data, buffer->size);
        buffer->size = 0;
        return error;
    }
    if (buffer->size == 0) {
        return WP_OK;
    }
    if (stream->ssl) {
        error = tls_write(stream, buffer->data, buffer->size);
        buffer->size = 0;
        return error;
    }
    if (stream->unwritten == 0) {
        uv_buf_t now = uv_buf_init((char *)buffer->data, (unsigned)buffer->size);
        int count = uv_try_write((uv_stream_t *)&stream->tcp, &now, 1);
        if (count > 0) {
            wp_buffer_consume(buffer, (size_t)count);
        }
    }
    if (buffer->size > 0) {
        uint8_t *data = malloc(buffer->size);
        if (!data) {
            return WP_E_NOMEM;
        }
        memcpy(data, buffer->data, buffer->size);
        error = raw_write(stream, data, buffer->size);
        buffer->size = 0;
    }
    return error;
}

void wp_stream_close(struct wp_stream *stream)
{
    if (stream->closing) {
        return;
    }
    if (stream->ssl && stream->ready) {
        SSL_shutdown(stream->ssl);
        tls_flush(stream);
    }
    stream->closing = 1;
    if (stream->unwritten == 0) {
        stream_end(stream, "closed");
    }
}

void wp_stream_drop(struct wp_stream *stream, const char *why)
{
    stream_end(stream, why);
}
