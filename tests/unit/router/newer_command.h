/* Makes TEAM_ADD a command of feature level 2, in a program that wraps wp_command_find (tests/router.cmake).
 */
#ifndef WP_TESTS_NEWER_COMMAND_H
#define WP_TESTS_NEWER_COMMAND_H

#include "router/state/command.h"

static struct wp_command_kind newer;

const struct wp_command_kind *__real_wp_command_find(uint32_t type);
const struct wp_command_kind *__wrap_wp_command_find(uint32_t type);
const struct wp_command_kind *__wrap_wp_command_find(uint32_t type)
{
    return type == WP_COMMAND_TEAM_ADD ? &newer : __real_wp_command_find(type);
}

static inline int newer_command_set_up(void **state)
{
    (void)state;
    newer = wp_command_team_add;
    newer.level = 2;
    return 0;
}

#endif
