/* Selects the seeded bug. The value of WP_BUG when this file is compiled is the default. */
#include "tests/support/bug.h"

#include <stdlib.h>

int wp_bug = WP_BUG;

__attribute__((constructor)) static void bug_select(void)
{
    const char *number = getenv("WP_BUG");
    if (number != NULL) {
        wp_bug = (int)strtol(number, NULL, 10);
    }
}
