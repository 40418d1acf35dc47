/* Signed heads of audit chains: a line is believed wherever a log put it, and only as it was signed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/witness.h"

static struct wp_sign_key key;
static char line[WP_WITNESS_LINE_SIZE];

static int set_up(void **state)
{
    (void)state;
    uint8_t seed[WP_KEY_SIZE] = {7};
    struct wp_witness head = {.cluster_id = 0x00c0ffee00c0ffee, .router = "router-1", .shard = 3, .last = 17};
    memset(head.hash, 0xab, sizeof head.hash);
    wp_witness_key_derive(seed, &key);
    wp_witness_write(&head, 1767323045678, &key, line);
    return 0;
}

static void test_a_line_comes_back_from_what_a_log_made_of_it(void **state)
{
    (void)state;
    char logged[WP_WITNESS_LINE_SIZE + 100];
    struct wp_witness found;
    snprintf(logged, sizeof logged, "Jan  2 03:04:05 host wardpost-router[123]: %s\r\n", line);
    assert_int_equal(wp_witness_read(logged, key.public_key, &found), WP_OK);
    assert_string_equal(found.time, "2026-01-02T03:04:05Z");
    assert_true(found.cluster_id == 0x00c0ffee00c0ffee);
    assert_string_equal(found.router, "router-1");
    assert_int_equal(found.shard, 3);
    assert_int_equal(found.last, 17);
    assert_int_equal(found.hash[31], 0xab);
}

static void test_a_head_that_was_cut_off_hides_none_after_it(void **state)
{
    (void)state;
    char both[2 * WP_WITNESS_LINE_SIZE];
    struct wp_witness found;
    for (size_t size = strlen("wardpost-audit-head "); size < strlen(line); size++) {
        snprintf(both, sizeof both, "%.*s%s", (int)size, line, line);
        assert_int_equal(wp_witness_read(both, key.public_key, &found), WP_E_MALFORMED);
        const char *next = wp_witness_find(both + 1);
        assert_ptr_equal(next, both + size);
        assert_int_equal(wp_witness_read(next, key.public_key, &found), WP_OK);
        assert_null(wp_witness_find(next + 1));
    }
}

static void test_the_longest_line_fits(void **state)
{
    (void)state;
    struct wp_witness head = {.cluster_id = UINT64_MAX, .shard = UINT32_MAX, .last = UINT64_MAX}, found;
    char longest[WP_WITNESS_LINE_SIZE];
    memset(head.router, 'r', WP_NAME_SIZE_MAX);
    wp_witness_write(&head, 1767323045678, &key, longest);
    assert_int_equal(wp_witness_read(longest, key.public_key, &found), WP_OK);
    assert_true(found.last == UINT64_MAX && found.cluster_id == UINT64_MAX);
    assert_int_equal(strlen(found.router), WP_NAME_SIZE_MAX);
}

static void test_no_character_can_be_changed(void **state)
{
    (void)state;
    struct wp_witness found;
    for (size_t i = 0; i < strlen(line) - 2; i++) { /* "==" at the end says nothing */
        char changed[WP_WITNESS_LINE_SIZE];
        strcpy(changed, line);
        changed[i] = changed[i] == 'A' ? 'B' : 'A';
        assert_int_not_equal(wp_witness_read(changed, key.public_key, &found), WP_OK);
    }
}

static void test_what_is_no_line_of_this_cluster(void **state)
{
    (void)state;
    struct wp_witness found;
    struct wp_sign_key other;
    uint8_t seed[WP_KEY_SIZE] = {8};
    char cut[WP_WITNESS_LINE_SIZE];
    wp_witness_key_derive(seed, &other);
    assert_int_equal(wp_witness_read(line, other.public_key, &found), WP_E_AUTH);
    assert_int_equal(wp_witness_read("event=started", key.public_key, &found), WP_E_NOT_FOUND);
    assert_int_equal(wp_witness_read("", key.public_key, &found), WP_E_NOT_FOUND);
    for (size_t size = strlen("wardpost-audit-head "); size < strlen(line); size++) {
        memcpy(cut, line, size);
        cut[size] = '\0';
        assert_int_equal(wp_witness_read(cut, key.public_key, &found), WP_E_MALFORMED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_line_comes_back_from_what_a_log_made_of_it),
        cmocka_unit_test(test_a_head_that_was_cut_off_hides_none_after_it),
        cmocka_unit_test(test_the_longest_line_fits),
        cmocka_unit_test(test_no_character_can_be_changed),
        cmocka_unit_test(test_what_is_no_line_of_this_cluster),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, set_up, NULL);
}
