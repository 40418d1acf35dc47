/* Selects the seeded bug by its name. The value of WP_BUG when this file is compiled is the default. */
#include "tests/support/bug.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"

int wp_bug = WP_BUG;

const char *wp_bug_name(void)
{
    switch (wp_bug) { /* Two bugs with one number would be a duplicate case. */
#define X(name, number, fault)                                                                               \
    case number:                                                                                             \
        return #name;
        WP_BUG_TABLE(X)
#undef X
    default:
        return "NONE";
    }
}

__attribute__((constructor)) static void bug_select(void)
{
    static const struct {
        const char *name;
        int number;
    } bugs[] = {{"NONE", WP_BUG_NONE},
#define X(name, number, fault) {#name, number},
        WP_BUG_TABLE(X)
#undef X
    };
    const char *name = getenv("WP_BUG");
    if (!name) {
        return;
    }
    for (size_t i = 0; i < sizeof bugs / sizeof bugs[0]; i++) {
        if (strcmp(name, bugs[i].name) == 0) {
            wp_bug = bugs[i].number;
            return;
        }
    }
    (void)fprintf(stderr, "WP_BUG: base/bug.h has no seeded bug named \"%s\"\n", name);
    abort(); /* For a test that must fail, ctest accepts any exit status but 0. It never accepts a signal. */
}
