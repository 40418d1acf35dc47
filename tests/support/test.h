/* Unit tests that register themselves with cmocka. A file of tests needs no list and no main():
 *
 *     TEST_FIXTURE(set_up, tear_down);
 *
 *     TEST(a_new_queue_is_empty)
 *     {
 *         assert_int_equal(queue_length(*state), 0);
 *     }
 *
 * All tests of a program are in one file, and run in source order. */
#ifndef WP_TESTS_SUPPORT_TEST_H
#define WP_TESTS_SUPPORT_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Either function may be NULL. */
struct test_fixture {
    CMFixtureFunction setup, teardown;
};

extern struct test_fixture test_fixture, test_group_fixture;

/* Names the functions that run before and after each TEST of the file. */
#define TEST_FIXTURE(before, after) struct test_fixture test_fixture = {before, after}

/* Names the functions that run once, before the first test and after the last. */
#define TEST_GROUP_FIXTURE(before, after) struct test_fixture test_group_fixture = {before, after}

/* Defines a test. The body follows, and may use cmocka's `void **state`. */
#define TEST(name) TEST_WITH(name, test_fixture.setup, test_fixture.teardown)

/* Defines a test with its own fixture in place of the file's TEST_FIXTURE. */
#define TEST_WITH(name, before, after)                                                                       \
    static void name(void **state);                                                                          \
    TEST_REGISTER(name, cmocka_unit_test_setup_teardown(name, before, after))                                \
    static void name(void **state __attribute__((unused)))

/* Registers any cmocka test, such as a second run of a function with an initial state. `id` is an identifier
 * that is unique in the file. */
#define TEST_REGISTER(id, ...)                                                                               \
    __attribute__((constructor)) static void test_register_##id(void)                                        \
    {                                                                                                        \
        test_register(__LINE__, (struct CMUnitTest)__VA_ARGS__);                                             \
    }

void test_register(int line, struct CMUnitTest test);

/* Runs the tests and returns the exit status. If WP_TEST_FILTER is set, only the tests whose names match that
 * shell pattern run. Aborts if there is no test to run. The default main() calls this function; a program
 * that takes arguments defines its own main(). */
int tests_run(void);

#endif
