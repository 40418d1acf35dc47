/* Playgrounds that are laid out at the same time get ports of their own, although nothing listens yet. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdbool.h>

#include "base/error.h"
#include "ctl/playground/ports.h"

#define PICKS 450u /* of two ports each: by chance alone some thirteen pairs of them would overlap */

static void test_no_port_is_picked_twice(void **state)
{
    (void)state;
    static bool picked[UINT16_MAX + 1];
    char text[200];
    for (unsigned i = 0; i < PICKS; i++) {
        struct wp_playground_node node = {0};
        assert_int_equal(ctl_ports_pick_router(&node, 1, text, sizeof text), WP_OK);
        uint16_t fabric = node.ports[WP_PLAYGROUND_FABRIC], management = node.ports[WP_PLAYGROUND_MANAGEMENT];
        assert_false(picked[fabric] || picked[management]);
        picked[fabric] = picked[management] = true;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_port_is_picked_twice)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
