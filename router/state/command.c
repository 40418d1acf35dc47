/* Looks up a command's row by its type number. */
#include "router/state/command.h"

const struct wp_command_kind *wp_command_find(uint32_t type)
{
    static const struct wp_command_kind *const kinds[] = {
#define X(name, number, message) [number] = &wp_##message,
        WP_COMMAND_TABLE(X)
#undef X
    };
    return type < sizeof kinds / sizeof kinds[0] ? kinds[type] : NULL;
}
