/* The push sender, with a listener on loopback that never answers. */
#include <stdint.h>

#include <openssl/pem.h>
#include <unistd.h>

#include "base/error.h"
#include "base/metric.h"
#include "gateway/push/request.h"
#include "gateway/push/sender.h"
#include "tests/support/test.h"

static char key_file[] = "push-key-XXXXXX";
static char contact[] = "mailto:it@ward.example";
static char host[32];
static char url[64];
static int listener;
static uint8_t key[WP_PUSH_KEY_SIZE];
static Wp__PushTicket ticket = WP__PUSH_TICKET__INIT;
static Wp__PushSubscription subscription = WP__PUSH_SUBSCRIPTION__INIT;
static Wp__Push push = WP__PUSH__INIT;
static unsigned deferred;

/* Replaces the relay, which is not linked. */
void wp_gateway_push_done(struct wp_gateway *gateway, const Wp__PushReply *reply)
{
    (void)gateway;
    deferred += reply->outcome == WP__PUSH_STATE__PUSH_OFF;
}

static int set_up(void **state)
{
    (void)state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t address_size = sizeof address;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_false(listener < 0 || bind(listener, (struct sockaddr *)&address, address_size) ||
                 listen(listener, 256) || getsockname(listener, (struct sockaddr *)&address, &address_size));
    (void)snprintf(host, sizeof host, "127.0.0.1:%d", ntohs(address.sin_port));
    (void)snprintf(url, sizeof url, "https://%s/", host);

    size_t size = 0;
    EVP_PKEY *pair = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    BIO *file = BIO_new_fd(mkstemp(key_file), BIO_CLOSE);
    assert_true(PEM_write_bio_PrivateKey(file, pair, NULL, NULL, 0, NULL, NULL));
    assert_true(EVP_PKEY_get_octet_string_param(pair, "pub", key, sizeof key, &size));
    BIO_free(file);
    EVP_PKEY_free(pair);
    subscription.endpoint = subscription.app = url;
    subscription.key = (ProtobufCBinaryData){sizeof key, key};
    subscription.auth = (ProtobufCBinaryData){WP_PUSH_AUTH_SIZE, key};
    push.ticket = &ticket;
    push.subscription = &subscription;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close(listener);
    return unlink(key_file);
}

TEST_GROUP_FIXTURE(set_up, tear_down);

TEST(test_a_host_that_is_not_listed_gets_no_connection_at_a_private_address)
{
    struct wp_vapid *vapid = NULL;
    struct wp_push_request request = {.push = &push};
    Wp__PushReply reply = WP__PUSH_REPLY__INIT;
    assert_int_equal(wp_vapid_create(key_file, contact, &vapid, NULL, 0), WP_OK);
    assert_true(wp_push_request_begin(&request, "", (struct curl_blob){0}, vapid));
    assert_non_null(
        strstr(wp_push_request_end(&request, curl_easy_perform(request.handle), &reply), "private address"));
    assert_int_equal(accept(listener, NULL, NULL), -1);
    wp_vapid_destroy(&vapid);
}

TEST(test_only_the_old_sockets_of_one_service_are_shut_down)
{
    struct wp_push_sockets sockets = {0};
    const struct curl_sockaddr kind = {.family = AF_INET, .socktype = SOCK_STREAM};
    int fds[] = {wp_push_sockets_open(&sockets, "a", &kind, 1), wp_push_sockets_open(&sockets, "a", &kind, 2),
        wp_push_sockets_open(&sockets, "b", &kind, 1), wp_push_sockets_open(&sockets, "a", &kind, 1)};
    /* The last descriptor now belongs to somebody else. */
    int other = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(dup2(other, fds[3]), fds[3]);
    close(other);
    struct sockaddr_in address;
    socklen_t size = sizeof address;
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(connect(fds[i], (struct sockaddr *)&address, size), 0);
    }
    wp_push_sockets_shut_down(&sockets, "a", 1);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(send(fds[i], "x", 1, MSG_NOSIGNAL), i == 0 ? -1 : 1);
        close(fds[i]);
    }
    wp_push_sockets_fini(&sockets);
}

TEST(test_a_slow_service_holds_a_bounded_number_of_requests_and_leaves_room_for_stat)
{
    char none[] = "";
    const struct wp_gateway_config config = {.push = {key_file, contact, host, none, none}};
    struct wp_push_sender *sender = NULL;
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(wp_push_sender_create(&config, &loop, &sender, NULL, 0), WP_OK);
    const struct wp_push_port port = wp_push_sender_port(sender);
    static const Wp__PushKind kinds[] = {
        WP__PUSH_KIND__PUSH_ROUTINE, WP__PUSH_KIND__PUSH_URGENT, WP__PUSH_KIND__PUSH_STAT};
    for (int round = 0; round < 3; round++) {
        push.kind = kinds[round];
        for (int i = 0; i < 5000; i++) {
            port.send(port.context, NULL, &push);
        }
        assert_int_equal(wp_metric_get(WP_M_PUSH_OPEN), 64 + 32 * round);
    }
    assert_int_equal(deferred, 15000 - 128);
    wp_push_sender_destroy(&sender);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}
