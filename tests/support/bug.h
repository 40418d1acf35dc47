/* The seeded bug of a test build, chosen at run time (tools/cmake/testing.cmake). */
#ifndef WP_TESTS_SUPPORT_BUG_H
#define WP_TESTS_SUPPORT_BUG_H

/* The number of the active bug, or 0. It is set before main() from WP_BUG in the environment. */
extern int wp_bug;

#endif
