/* A router in a container that may have little of the machine's memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "router/memory.h"

static void file_write(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void test_the_bound_of_the_own_group_counts(void **state)
{
    (void)state;
    assert_int_equal(
        system("rm -rf memory.d && mkdir -p memory.d/proc/self memory.d/sys/fs/cgroup/a/b.service"), 0);
    uint64_t machine = wp_memory_bytes("memory.d");
    assert_true(machine > 1000000);
    file_write("memory.d/proc/self/cgroup", "1:cpu:/\n0::/a/b.service\n");
    assert_int_equal(wp_memory_bytes("memory.d"), machine);
    file_write("memory.d/sys/fs/cgroup/a/b.service/memory.max", "1000000\n");
    assert_int_equal(wp_memory_bytes("memory.d"), 1000000);
    file_write("memory.d/sys/fs/cgroup/a/b.service/memory.max", "max\n");
    assert_int_equal(wp_memory_bytes("memory.d"), machine);
    assert_int_equal(system("rm -r memory.d"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_bound_of_the_own_group_counts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
