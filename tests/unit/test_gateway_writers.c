/* Many sockets are written to at once: each gets its bytes once, whoever writes them, and one that is full or
 * closed holds up nobody. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "gateway/edge/writers.h"

#define SOCKETS 203u
#define ROUNDS 400u

static void test_each_write_is_done_once_when_the_run_returns(void **state)
{
    (void)state;
    int ends[SOCKETS][2];
    for (uint32_t i = 0; i < SOCKETS; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends[i]), 0);
    }
    for (uint32_t threads = 0; threads <= WP_WRITERS_MAX; threads++) {
        struct wp_writers *writers;
        assert_int_equal(wp_writers_create(threads, &writers), WP_OK);
        for (uint32_t round = 0; round < ROUNDS; round++) {
            struct wp_write writes[SOCKETS];
            uint32_t words[SOCKETS], came[2], count = round % (SOCKETS + 1);
            for (uint32_t i = 0; i < count; i++) {
                words[i] = round * SOCKETS + i;
                writes[i] = (struct wp_write){ends[i][0], wp_slice(&words[i], sizeof *words), 0};
            }
            wp_writers_run(writers, writes, count);
            for (uint32_t i = count; i-- > 0;) {
                assert_int_equal(writes[i].written, sizeof *words);
                assert_int_equal(recv(ends[i][1], came, sizeof came, MSG_DONTWAIT), sizeof *words);
                assert_int_equal(came[0], words[i]);
            }
        }
        wp_writers_destroy(&writers);
        assert_null(writers);
    }
    for (uint32_t i = 0; i < SOCKETS; i++) {
        close(ends[i][0]);
        close(ends[i][1]);
    }
}

static void test_a_socket_takes_what_it_can_without_waiting_or_a_signal(void **state)
{
    (void)state;
    static const uint8_t much[16u << 20];
    int slow[2], gone[2];
    struct wp_writers *writers;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, slow), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, gone), 0);
    close(gone[1]);
    assert_int_equal(wp_writers_create(1, &writers), WP_OK);
    struct wp_write writes[] = {{slow[0], wp_slice(much, sizeof much), 0}, {gone[0], wp_slice(much, 1), 1}};
    wp_writers_run(writers, writes, 2);
    assert_in_range(writes[0].written, 1, sizeof much - 1);
    assert_int_equal(writes[1].written, 0);
    wp_writers_run(writers, writes, 1);
    assert_int_equal(writes[0].written, 0);
    wp_writers_destroy(&writers);
    close(slow[0]);
    close(slow[1]);
    close(gone[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_write_is_done_once_when_the_run_returns),
        cmocka_unit_test(test_a_socket_takes_what_it_can_without_waiting_or_a_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
