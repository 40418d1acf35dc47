/* The vault: what it keeps is there after a start, what it erased is nowhere in the file and does not come
 * back, and damage is noticed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "router/reactor/devices/vault.h"

#define SLOT_SIZE 128

static char dir[64];
static char path[80];
static const uint8_t key[32] = {7};
static struct wp_vault *vault;
static uint32_t damaged;

static int vault_open(const uint8_t with[32])
{
    char text[256] = "";
    wp_vault_close(&vault);
    int error = wp_vault_open(path, with, &vault, &damaged, text, sizeof text);
    assert_true(!error || strlen(text) > 10);
    return error;
}

static int setup(void **state)
{
    (void)state;
    snprintf(dir, sizeof dir, "vault-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/data.vault", dir);
    return vault_open(key);
}

static int teardown(void **state)
{
    (void)state;
    wp_vault_close(&vault);
    unlink(path);
    return rmdir(dir);
}

/* Keeps a share made of `number` for device `number`; its id. */
static const uint8_t *keep(uint32_t number)
{
    static uint8_t ids[4][WP_SHARE_ID_SIZE];
    static unsigned next;
    uint8_t share[WP_SHARE_SIZE];
    struct wp_share_owner owner = {1 + number % 2, number, 100 + number};
    memset(share, (int)number, sizeof share);
    assert_int_equal(wp_vault_keep(vault, &owner, share), WP_OK);
    next = (next + 1) % 4;
    wp_share_id(share, ids[next]);
    return ids[next];
}

static void read_expect(const uint8_t *id, uint32_t number)
{
    uint8_t share[WP_SHARE_SIZE], wanted[WP_SHARE_SIZE];
    memset(wanted, (int)number, sizeof wanted);
    assert_int_equal(wp_vault_read(vault, id, share), WP_OK);
    assert_memory_equal(share, wanted, sizeof share);
}

static void test_a_share_is_there_after_a_start(void **state)
{
    (void)state;
    struct stat file;
    const uint8_t *id = keep(5);
    read_expect(id, 5);
    assert_int_equal(vault_open(key), WP_OK);
    assert_int_equal(damaged, 0);
    read_expect(id, 5);
    assert_int_equal(stat(path, &file), 0);
    assert_int_equal(file.st_mode & 0777, 0600);
    keep(5); /* again: nothing changes */
    uint32_t cursor = 0;
    struct wp_vault_row rows[4];
    assert_int_equal(wp_vault_rows(vault, 2, &cursor, rows, 4), 1);
    assert_int_equal(rows[0].owner.mailbox, 105);
    cursor = 0;
    assert_int_equal(wp_vault_rows(vault, 1, &cursor, rows, 4), 0);
}

/* Whether the slot with this device opens to a share, by a copy of the file that is taken now. */
static bool copy_has(const uint8_t *id)
{
    char copy_path[96], text[256];
    char content[1 << 17];
    struct wp_vault *copy;
    uint8_t share[WP_SHARE_SIZE];
    uint32_t count;
    snprintf(copy_path, sizeof copy_path, "%s/copy", dir);
    int from = open(path, O_RDONLY), to = open(copy_path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ssize_t size = read(from, content, sizeof content);
    assert_true(size > 0 && write(to, content, (size_t)size) == size);
    close(from);
    close(to);
    assert_int_equal(wp_vault_open(copy_path, key, &copy, &count, text, sizeof text), WP_OK);
    bool has = wp_vault_read(copy, id, share) == WP_OK;
    wp_vault_close(&copy);
    unlink(copy_path);
    return has;
}

static void test_what_is_erased_is_gone_and_does_not_come_back(void **state)
{
    (void)state;
    uint8_t share[WP_SHARE_SIZE];
    struct wp_share_owner owner = {2, 5, 105};
    const uint8_t *id = keep(5), *other = keep(7);
    assert_true(copy_has(id));
    uint8_t held[WP_SHARE_ID_SIZE];
    assert_true(wp_vault_holds(vault, &owner, held));
    assert_memory_equal(held, id, sizeof held);
    assert_int_equal(wp_vault_erase(vault, &owner), WP_OK);
    assert_false(copy_has(id));
    assert_false(wp_vault_holds(vault, &owner, NULL));
    for (int start = 0; start < 2; start++) { /* as well after a start */
        memset(share, 5, sizeof share);
        assert_int_equal(wp_vault_keep(vault, &owner, share), WP_E_WIPED);
        assert_int_equal(wp_vault_read(vault, id, share), WP_E_NOT_FOUND);
        assert_int_equal(wp_vault_state(vault, id), WP_SHARE_ERASED);
        read_expect(other, 7);
        assert_int_equal(vault_open(key), WP_OK);
    }
    assert_int_equal(wp_vault_erase(vault, &owner), WP_OK);
    assert_int_equal(wp_vault_drop(vault, id), WP_OK);
    assert_int_equal(wp_vault_state(vault, id), WP_SHARE_FREE);
}

static void test_damage_is_noticed_and_costs_one_share(void **state)
{
    (void)state;
    const uint8_t *first = keep(1), *second = keep(2);
    for (int byte = 0; byte < SLOT_SIZE - 16; byte++) {
        uint8_t value;
        int fd = open(path, O_RDWR);
        assert_int_equal(pread(fd, &value, 1, byte), 1);
        value ^= 0x40;
        assert_int_equal(pwrite(fd, &value, 1, byte), 1);
        close(fd);
        assert_int_equal(vault_open(key), WP_OK);
        assert_int_equal(damaged, 1);
        assert_int_equal(wp_vault_state(vault, first), WP_SHARE_FREE);
        read_expect(second, 2);
        first = keep(1); /* into the same slot */
        second = keep(2);
    }
}

/* Changes a byte of the sealed share in the first slot. */
static void first_damage(void)
{
    uint8_t byte;
    int fd = open(path, O_RDWR);
    assert_int_equal(pread(fd, &byte, 1, 60), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, 60), 1);
    close(fd);
}

static void test_damage_in_use_is_noticed(void **state)
{
    (void)state;
    uint8_t share[WP_SHARE_SIZE];
    const uint8_t *id = keep(1);
    first_damage();
    assert_int_equal(wp_vault_read(vault, id, share), WP_E_CORRUPT);
    assert_int_equal(wp_vault_state(vault, id), WP_SHARE_FREE);
}

static void test_another_key_is_refused_and_destroys_nothing(void **state)
{
    (void)state;
    static const uint8_t other[32] = {8};
    const uint8_t *first = keep(1), *second = keep(2);
    assert_int_equal(vault_open(other), WP_E_CONFIG);
    assert_null(vault);
    assert_int_equal(vault_open(key), WP_OK);
    assert_int_equal(damaged, 0);
    read_expect(first, 1);
    read_expect(second, 2);
}

/* The only share there is says nothing about the key when it is damaged. */
static void test_damage_is_no_other_key(void **state)
{
    (void)state;
    const uint8_t *id = keep(1);
    first_damage();
    assert_int_equal(vault_open(key), WP_OK);
    assert_int_equal(damaged, 1);
    assert_int_equal(wp_vault_state(vault, id), WP_SHARE_FREE);
}

static void test_it_grows(void **state)
{
    (void)state;
    enum { COUNT = 1100 };
    uint8_t share[WP_SHARE_SIZE], ids[COUNT][WP_SHARE_ID_SIZE];
    for (uint32_t i = 0; i < COUNT; i++) {
        struct wp_share_owner owner = {1, i, 1};
        randombytes_buf(share, sizeof share);
        wp_share_id(share, ids[i]);
        assert_int_equal(wp_vault_keep(vault, &owner, share), WP_OK);
    }
    assert_int_equal(vault_open(key), WP_OK);
    uint32_t cursor = 0, seen = 0, count;
    struct wp_vault_row rows[100];
    while ((count = wp_vault_rows(vault, 1, &cursor, rows, 100)) > 0) {
        seen += count;
    }
    assert_int_equal(seen, COUNT);
    for (uint32_t i = 0; i < COUNT; i++) {
        assert_int_equal(wp_vault_state(vault, ids[i]), WP_SHARE_KEPT);
    }
}

static void test_a_place_that_cannot_be_written_is_named(void **state)
{
    (void)state;
    struct wp_vault *none = NULL;
    char text[256] = "";
    assert_int_equal(wp_vault_open("/nowhere/data.vault", key, &none, &damaged, text, sizeof text), WP_E_IO);
    assert_non_null(strstr(text, "/nowhere/data.vault"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_share_is_there_after_a_start, setup, teardown),
        cmocka_unit_test_setup_teardown(test_what_is_erased_is_gone_and_does_not_come_back, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damage_is_noticed_and_costs_one_share, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damage_in_use_is_noticed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_another_key_is_refused_and_destroys_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damage_is_no_other_key, setup, teardown),
        cmocka_unit_test_setup_teardown(test_it_grows, setup, teardown),
        cmocka_unit_test(test_a_place_that_cannot_be_written_is_named),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
