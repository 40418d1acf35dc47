/* Which seeded bug the code under test has: the product compiles WP_BUG as a number, this test as a variable.
 */
#ifndef WP_TESTS_UNIT_SECURE_BUG_H
#define WP_TESTS_UNIT_SECURE_BUG_H

extern int wp_secure_bug;

#endif
