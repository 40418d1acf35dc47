/* How --check-config asks a running gateway for /trust, against a scripted server on loopback. */
#include <stdint.h>

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "gateway/edge/renewal.h"
#include "tests/support/steady_clock.h"
#include "tests/support/test.h"

#define ANSWER_SIZE_MAX 32767
#define PATIENCE_MS 20000

static const struct wp_renewal_trust published = {
    .list = {.serial = 7, .address_count = 1, .addresses = {"ward.example:8883"}}, .pin = {1, 2, 3}};

struct server {
    int listener;
    char address[64];
    char answer[ANSWER_SIZE_MAX + 2];
    bool slow; /* It sends one byte every 100 ms. */
    char request[1024];
    bool sigpipe_changed; /* While the client waited for the answer. */
};

/* `host` is numeric. `name` is how the client is told to reach it. */
static void server_listen(struct server *server, const char *host, const char *name)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *found = NULL;
    char port[8];
    assert_int_equal(getaddrinfo(host, "0", &hints, &found), 0);
    *server = (struct server){.listener = socket(found->ai_family, SOCK_STREAM, 0)};
    bool listens =
        server->listener >= 0 && bind(server->listener, found->ai_addr, found->ai_addrlen) == 0 &&
        listen(server->listener, 1) == 0 &&
        getsockname(server->listener, found->ai_addr, &found->ai_addrlen) == 0 &&
        getnameinfo(found->ai_addr, found->ai_addrlen, NULL, 0, port, sizeof port, NI_NUMERICSERV) == 0;
    bool ipv6 = found->ai_family == AF_INET6;
    freeaddrinfo(found);
    if (!listens && ipv6) {
        skip();
    }
    assert_true(listens);
    (void)snprintf(server->address, sizeof server->address, "%s:%s", name, port);
}

/* Prepares the answer of gateway-1, padded with spaces in a header and before the JSON. */
static void server_prepare(struct server *server, int header_padding, int body_padding)
{
    json_t *page = wp_renewal_json(&published, "gateway-1");
    char *body = json_dumps(page, JSON_COMPACT);
    assert_non_null(body);
    int size = snprintf(server->answer, sizeof server->answer,
        "HTTP/1.1 200 OK\r\nPadding: %*s.\r\nContent-Length: %05zu\r\n\r\n%*s%s", header_padding, "",
        body_padding + strlen(body), body_padding, "", body);
    assert_in_range(size, 1, sizeof server->answer - 1);
    free(body);
    json_decref(page);
}

static bool server_called(const struct server *server, int timeout_ms)
{
    return poll(&(struct pollfd){.fd = server->listener, .events = POLLIN}, 1, timeout_ms) == 1;
}

static void *server_run(void *context)
{
    struct server *server = context;
    int peer = server_called(server, PATIENCE_MS) ? accept(server->listener, NULL, NULL) : -1;
    if (peer < 0) {
        return NULL;
    }
    (void)recv(peer, server->request, sizeof server->request - 1, 0);
    struct sigaction action;
    server->sigpipe_changed = sigaction(SIGPIPE, NULL, &action) != 0 || action.sa_handler != SIG_DFL;
    for (const char *rest = server->answer; *rest;) {
        ssize_t sent = send(peer, rest, server->slow ? 1 : strlen(rest), MSG_NOSIGNAL);
        if (sent <= 0) {
            break;
        }
        rest += sent;
        wp_clock_sleep_ms(server->slow ? 100 : 0);
    }
    close(peer);
    return NULL;
}

/* Serves one request. Returns whether the client took the answer, and checks what it read if so. */
static bool fetch(struct server *server, const char *node)
{
    struct wp_renewal_trust trust = {0};
    pthread_t thread;
    server->request[0] = '\0';
    assert_int_equal(pthread_create(&thread, NULL, server_run, server), 0);
    bool taken = wp_renewal_fetch(server->address, node, &trust);
    pthread_join(thread, NULL);
    assert_memory_equal(server->request, "GET /trust HTTP/1.", 18);
    assert_false(server->sigpipe_changed);
    if (taken) {
        assert_int_equal(trust.list.serial, published.list.serial);
        assert_string_equal(trust.list.addresses[0], published.list.addresses[0]);
        assert_memory_equal(trust.pin, published.pin, sizeof trust.pin);
    }
    return taken;
}

static int group_set_up(void **state)
{
    (void)state;
    /* The caller's environment must neither hide a use of the proxy nor receive a request. */
    static const char *const inherited[] = {"http_proxy", "all_proxy", "ALL_PROXY", "no_proxy", "NO_PROXY"};
    for (size_t i = 0; i < sizeof inherited / sizeof inherited[0]; i++) {
        unsetenv(inherited[i]);
    }
    (void)signal(SIGPIPE, SIG_DFL);
    steady_clock_start();
    return 0;
}

TEST_GROUP_FIXTURE(group_set_up, NULL);

TEST(test_only_a_whole_answer_of_the_named_node_counts)
{
    struct server server;
    server_listen(&server, "127.0.0.1", "127.0.0.1");
    server_prepare(&server, 0, 0);
    assert_true(fetch(&server, "gateway-1"));
    assert_false(fetch(&server, "gateway-2"));
    server.answer[strlen(server.answer) - 1] = '\0';
    assert_false(fetch(&server, "gateway-1"));
    (void)snprintf(
        server.answer, sizeof server.answer, "HTTP/1.1 404 Not Found\r\n\r\n{\"error\":\"not_found\"}");
    assert_false(fetch(&server, "gateway-1"));
    server.answer[0] = '\0';
    assert_false(fetch(&server, "gateway-1"));
    close(server.listener);
}

TEST(test_the_management_address_may_be_a_wildcard)
{
    struct server server;
    server_listen(&server, "127.0.0.1", "0.0.0.0");
    server_prepare(&server, 0, 0);
    assert_true(fetch(&server, "gateway-1"));
    close(server.listener);
}

TEST(test_the_management_address_may_be_ipv6)
{
    struct server server;
    server_listen(&server, "::1", "[::1]");
    server_prepare(&server, 0, 0);
    assert_true(fetch(&server, "gateway-1"));
    close(server.listener);
}

TEST(test_headers_and_body_share_one_size_limit)
{
    struct server server;
    server_listen(&server, "127.0.0.1", "127.0.0.1");
    server_prepare(&server, 0, 0);
    int room = ANSWER_SIZE_MAX - (int)strlen(server.answer);
    server_prepare(&server, 1000, room - 1000);
    assert_true(fetch(&server, "gateway-1"));
    server_prepare(&server, 1000, room - 999);
    assert_false(fetch(&server, "gateway-1"));
    server_prepare(&server, 1001, room - 1000);
    assert_false(fetch(&server, "gateway-1"));
    close(server.listener);
}

TEST(test_a_slow_answer_is_abandoned_after_two_seconds)
{
    struct server server;
    server_listen(&server, "127.0.0.1", "127.0.0.1");
    server_prepare(&server, 0, 0);
    server.slow = true;
    uint64_t began_us = wp_clock_mono_us();
    assert_false(fetch(&server, "gateway-1"));
    assert_in_range((wp_clock_mono_us() - began_us) / 1000, 1900, 10000);
    close(server.listener);
}

TEST(test_neither_a_proxy_nor_a_redirect_leads_elsewhere)
{
    struct server server;
    struct server other;
    server_listen(&server, "127.0.0.1", "127.0.0.1");
    server_listen(&other, "127.0.0.1", "127.0.0.1");
    assert_int_equal(setenv("http_proxy", other.address, 1) | setenv("all_proxy", other.address, 1), 0);
    server_prepare(&server, 0, 0);
    assert_true(fetch(&server, "gateway-1"));
    assert_int_equal(unsetenv("http_proxy") | unsetenv("all_proxy"), 0);
    (void)snprintf(server.answer, sizeof server.answer,
        "HTTP/1.1 302 Found\r\nLocation: http://%s/trust\r\nContent-Length: 0\r\n\r\n", other.address);
    assert_false(fetch(&server, "gateway-1"));
    assert_false(server_called(&other, 0));
    close(server.listener);
    close(other.listener);
}
