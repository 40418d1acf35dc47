/* The commands of the released feature levels. A replay log cannot show that a new command was given a
 * released level, although a router of that release would be unable to apply it. */
#include "router/state/command.h"
#include "tests/support/test.h"

#define RELEASED_LEVEL 6U
#define LAST_RELEASED_COMMAND 79U

TEST(exactly_the_released_commands_have_a_released_level)
{
    static const uint32_t types[] = {
#define X(name, number, message) number,
        WP_COMMAND_TABLE(X)
#undef X
    };
    uint32_t released = 0;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (wp_command_find(types[i])->level <= RELEASED_LEVEL) {
            assert_in_range(types[i], 1, LAST_RELEASED_COMMAND);
            released++;
        }
    }
    assert_int_equal(released, LAST_RELEASED_COMMAND);
}
