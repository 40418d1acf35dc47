/* What the kernel says about the network, and what of it is worth a packet. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include "base/error.h"
#include "client/agent/network.h"

/* A route through a gateway, which is `age_s` old. */
static size_t route_make(
    uint8_t *out, uint16_t type, unsigned char family, unsigned char size, uint32_t gateway, uint32_t age_s)
{
    struct rtmsg route = {.rtm_family = family, .rtm_dst_len = size, .rtm_type = RTN_UNICAST};
    struct nlmsghdr header = {.nlmsg_type = type, .nlmsg_len = NLMSG_LENGTH(sizeof route + 16)};
    struct rtattr via = {8, RTA_GATEWAY}, age = {8, RTA_EXPIRES};
    memcpy(out, &header, sizeof header);
    memcpy(out + NLMSG_HDRLEN, &route, sizeof route);
    uint8_t *at = out + NLMSG_HDRLEN + sizeof route;
    memcpy(at, &via, 4);
    memcpy(at + 4, &gateway, 4);
    memcpy(at + 8, &age, 4);
    memcpy(at + 12, &age_s, 4);
    return header.nlmsg_len;
}

static bool hint(struct wp_network *network, uint16_t type, unsigned char family, unsigned char size,
    uint32_t gateway, uint32_t age_s)
{
    uint8_t bytes[128];
    network->hint = false;
    assert_true(
        wp_network_take(network, wp_slice(bytes, route_make(bytes, type, family, size, gateway, age_s))));
    return network->hint;
}

static void only_another_default_route_is_a_hint(void **state)
{
    (void)state;
    struct wp_network network = {0};
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET, 0, 1, 5));
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET6, 0, 9, 5));
    assert_false(hint(&network, RTM_NEWROUTE, AF_INET, 0, 1, 6)); /* told again, as routers do */
    assert_false(hint(&network, RTM_NEWROUTE, AF_INET6, 0, 9, 6));
    assert_false(hint(&network, RTM_NEWROUTE, AF_INET, 24, 2, 5));
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET, 0, 2, 6));
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET, 0, 1, 6)); /* and back */
    assert_true(hint(&network, RTM_DELROUTE, AF_INET, 0, 1, 6));
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET, 0, 1, 6));
}

static void routers_that_speak_in_turn_change_nothing(void **state)
{
    (void)state;
    struct wp_network network = {0};
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(hint(&network, RTM_NEWROUTE, AF_INET6, 0, i % 2, i), i < 2);
    }
    assert_true(hint(&network, RTM_DELROUTE, AF_INET6, 0, 1, 0));
    assert_true(hint(&network, RTM_NEWROUTE, AF_INET6, 0, 1, 0));
    for (uint32_t gateway = 2; gateway < 40; gateway++) { /* more than are remembered */
        assert_true(hint(&network, RTM_NEWROUTE, AF_INET6, 0, gateway, 0));
    }
}

/* Several at once, and each way in which they may end too early: memory checkers see what is read. */
static void messages_may_be_cut_anywhere(void **state)
{
    (void)state;
    struct wp_network network = {0};
    uint8_t whole[128];
    size_t size = route_make(whole, RTM_NEWROUTE, AF_INET, 24, 1, 1);
    size += route_make(whole + size, RTM_NEWROUTE, AF_INET, 0, 1, 1);
    for (size_t cut = 0; cut < size; cut++) {
        uint8_t *bytes = test_malloc(cut + 1);
        memcpy(bytes, whole, cut);
        wp_network_take(&network, wp_slice(bytes, cut));
        test_free(bytes);
        assert_false(network.hint);
    }
    wp_network_take(&network, wp_slice(whole, size));
    assert_true(network.hint);
    for (unsigned length = 0; length < 256; length++) { /* an attribute that says it is shorter or longer */
        whole[NLMSG_HDRLEN + sizeof(struct rtmsg)] = (uint8_t)length;
        wp_network_take(&network, wp_slice(whole, size / 2));
    }
}

static void count(void *context)
{
    ++*(unsigned *)context;
}

static void give_up(uv_timer_t *timer)
{
    (void)timer;
    fail_msg("a change was not told");
}

/* Answers that nobody reads fill the socket, and the kernel drops the next one: it may have been a change,
 * and those after it are told as well. */
static void what_the_kernel_drops_is_a_change_and_not_the_end(void **state)
{
    (void)state;
    struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
    } ask = {{sizeof ask, RTM_GETLINK, NLM_F_REQUEST | NLM_F_ACK, 0, 0}, {.ifi_index = 1}};
    struct wp_network network;
    unsigned changes = 0;
    int small = 1;
    uv_loop_t loop;
    uv_timer_t end;
    uv_loop_init(&loop);
    uv_timer_init(&loop, &end);
    uv_timer_start(&end, give_up, 20000, 0);
    assert_int_equal(wp_network_start(&loop, count, &changes, &network), WP_OK);
    assert_int_equal(setsockopt(network.fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small), 0);
    for (unsigned turn = 1; turn <= 3; turn++) {
        for (unsigned i = 0; i < 64; i++) {
            send(network.fd, &ask, sizeof ask, 0);
        }
        while (changes < turn) {
            uv_run(&loop, UV_RUN_ONCE);
        }
    }
    wp_network_stop(&network);
    uv_close((uv_handle_t *)&end, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_another_default_route_is_a_hint),
        cmocka_unit_test(routers_that_speak_in_turn_change_nothing),
        cmocka_unit_test(messages_may_be_cut_anywhere),
        cmocka_unit_test(what_the_kernel_drops_is_a_change_and_not_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
