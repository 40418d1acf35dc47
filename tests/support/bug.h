/* The seeded bug of a test build, chosen at run time (tools/cmake/testing.cmake). */
#ifndef WP_TESTS_SUPPORT_BUG_H
#define WP_TESTS_SUPPORT_BUG_H

/* The number of the active bug, or 0. It is set before main() from the name in WP_BUG in the environment. An
 * unknown name aborts the program. */
extern int wp_bug;

/* The name of the active bug, or "NONE". */
const char *wp_bug_name(void);

#endif
