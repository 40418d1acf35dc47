/* The home directory: who may have it, what the identity file keeps, and what opens the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/error.h"
#include "client/agent/home.h"
#include "tests/unit/client/agent_rig.h"

static char path[64];
static char text[300];

static int path_make(void **state)
{
    (void)state;
    snprintf(path, sizeof path, "/tmp/wp-home-XXXXXX");
    text[0] = '\0';
    return mkdtemp(path) && sodium_init() >= 0 ? 0 : -1;
}

static int path_remove(void **state)
{
    (void)state;
    static const char *const names[] = {
        "lock", "identity", "identity.new", "clock", "settings", "agent.sock"};
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        char file[128];
        snprintf(file, sizeof file, "%s/%s", path, names[i]);
        unlink(file);
    }
    return rmdir(path);
}

static struct wp_homedir home_open(void)
{
    struct wp_homedir home;
    assert_int_equal(wp_homedir_open(path, false, &home, text, sizeof text), WP_OK);
    return home;
}

static void one_agent_has_a_home(void **state)
{
    (void)state;
    struct wp_homedir home = home_open(), second;
    assert_int_equal(wp_homedir_open(path, false, &second, text, sizeof text), WP_E_BUSY);
    assert_non_null(strstr(text, "already running"));
    wp_homedir_close(&home);
    home = home_open();
    wp_homedir_close(&home);
    chmod(path, 0750);
    assert_int_equal(wp_homedir_open(path, false, &second, text, sizeof text), WP_E_DENIED);
    assert_non_null(strstr(text, "chmod 700"));
    assert_int_equal(wp_homedir_open("/tmp/wp-home-none", false, &second, text, sizeof text), WP_E_NOT_FOUND);
}

static struct wp_identity identity_make(const char *pin, uint8_t key[WP_STORE_KEY_SIZE])
{
    struct wp_identity identity = {.user = "ann", .device = "phone", .enrolled = true};
    wp_sign_key_make(&identity.sign);
    randombytes_buf(identity.share, sizeof identity.share);
    identity.share_known = true;
    randombytes_buf(key, WP_STORE_KEY_SIZE);
    identity.link = (struct wp_enrol_link){.cluster_id = 7,
        .user = "ann",
        .tls = true,
        .gateway_count = 2,
        .gateways = {"a.example:8883", "[::1]:8883"},
        .root_key = {1},
        .tls_pin = {2}};
    rig_seal(&identity, pin, key);
    return identity;
}

static void identity_comes_back_as_it_was(void **state)
{
    (void)state;
    struct wp_homedir home = home_open();
    struct wp_files files = wp_homedir_files(&home);
    uint8_t key[WP_STORE_KEY_SIZE], opened[WP_STORE_KEY_SIZE];
    struct wp_identity identity = identity_make(NULL, key), read;
    assert_int_equal(wp_identity_read(&files, &read), WP_E_NOT_FOUND);
    assert_int_equal(wp_identity_write(&files, &identity), WP_OK);
    assert_int_equal(wp_identity_read(&files, &read), WP_OK);
    assert_true(read.enrolled);
    assert_string_equal(read.device, "phone");
    assert_string_equal(read.link.gateways[1], "[::1]:8883");
    assert_memory_equal(&read.sign, &identity.sign, sizeof read.sign);
    assert_memory_equal(read.link.tls_pin, identity.link.tls_pin, sizeof read.link.tls_pin);
    assert_int_equal(rig_unseal(&read, NULL, opened), WP_OK);
    assert_memory_equal(opened, key, sizeof key);
    identity.enrolled = false;
    identity.link.code[3] = 9;
    assert_int_equal(wp_identity_write(&files, &identity), WP_OK);
    assert_int_equal(wp_identity_read(&files, &read), WP_OK);
    assert_false(read.enrolled);
    assert_int_equal(read.link.code[3], 9);
    char file[128];
    snprintf(file, sizeof file, "%s/identity", path);
    chmod(file, 0640);
    assert_int_equal(wp_identity_read(&files, &read), WP_E_DENIED);
    chmod(file, 0600);
    assert_int_equal(truncate(file, 40), 0);
    assert_int_equal(wp_identity_read(&files, &read), WP_E_CORRUPT);
    wp_homedir_close(&home);
}

static void store_opens_with_pin_and_share(void **state)
{
    (void)state;
    uint8_t key[WP_STORE_KEY_SIZE], opened[WP_STORE_KEY_SIZE];
    struct wp_identity identity = identity_make("2468", key);
    assert_int_equal(rig_unseal(&identity, "2468", opened), WP_OK);
    assert_memory_equal(opened, key, sizeof key);
    assert_int_equal(rig_unseal(&identity, "2469", opened), WP_E_PIN);
    assert_int_equal(rig_unseal(&identity, NULL, opened), WP_E_PIN);
    identity.share[0] ^= 1;
    assert_int_equal(rig_unseal(&identity, "2468", opened), WP_E_PIN);
}

static void settings_have_defaults_and_limits(void **state)
{
    (void)state;
    static const struct {
        const char *file;
        int error;
        uint32_t days;
    } cases[] = {{"{}", WP_OK, 90}, {"{\"keep_days\": 7}", WP_OK, 7}, {"{\"keep_days\": 0}", WP_E_CONFIG, 0},
        {"{\"keep_days\": \"x\"}", WP_E_CONFIG, 0}, {"[]", WP_E_CONFIG, 0}, {"{", WP_E_CONFIG, 0},
        {"{\"alert\": \"/usr/bin/true\"}", WP_OK, 90}, {"{\"alert\": \"true\"}", WP_E_CONFIG, 0},
        {"{\"alert\": 7}", WP_E_CONFIG, 0}};
    struct wp_homedir home = home_open();
    struct wp_settings settings;
    assert_int_equal(wp_homedir_settings(&home, &settings, text, sizeof text), WP_OK);
    assert_int_equal(settings.keep_messages, 200000);
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char file[128];
        snprintf(file, sizeof file, "%s/settings", path);
        FILE *out = fopen(file, "w");
        fputs(cases[i].file, out);
        fclose(out);
        assert_int_equal(wp_homedir_settings(&home, &settings, text, sizeof text), cases[i].error);
        assert_true(cases[i].error || settings.keep_days == cases[i].days);
    }
    wp_homedir_close(&home);
}

static void clock_is_kept(void **state)
{
    (void)state;
    struct wp_homedir home = home_open();
    struct wp_files files = wp_homedir_files(&home);
    assert_int_equal(wp_token_time_read(&files), 0);
    wp_token_time_write(&files, 123456789012);
    assert_int_equal(wp_token_time_read(&files), 123456789012);
    wp_homedir_close(&home);
}

static void a_refusal_is_kept_until_it_ends(void **state)
{
    (void)state;
    static const int errors[] = {WP_E_LOCKED, WP_E_WIPED, WP_E_REMOVED, WP_OK, WP_OK};
    struct wp_homedir home = home_open();
    struct wp_files files = wp_homedir_files(&home);
    assert_int_equal(wp_refusal_read(&files), WP_OK);
    for (unsigned i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        wp_refusal_write(&files, errors[i]);
        assert_int_equal(wp_refusal_read(&files), errors[i]);
    }
    wp_homedir_close(&home);
}

static void socket_of_a_dead_agent_is_replaced(void **state)
{
    (void)state;
    struct wp_homedir home = home_open();
    for (unsigned i = 0; i < 2; i++) {
        int fd = -1;
        struct stat about;
        char file[128];
        snprintf(file, sizeof file, "%s/agent.sock", path);
        assert_int_equal(wp_homedir_listen(&home, &fd), WP_OK);
        assert_int_equal(stat(file, &about), 0);
        assert_int_equal(about.st_mode & 0777, 0600);
        close(fd); /* the file stays, as after a kill */
    }
    wp_homedir_close(&home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(one_agent_has_a_home, path_make, path_remove),
        cmocka_unit_test_setup_teardown(identity_comes_back_as_it_was, path_make, path_remove),
        cmocka_unit_test_setup_teardown(store_opens_with_pin_and_share, path_make, path_remove),
        cmocka_unit_test_setup_teardown(settings_have_defaults_and_limits, path_make, path_remove),
        cmocka_unit_test_setup_teardown(clock_is_kept, path_make, path_remove),
        cmocka_unit_test_setup_teardown(a_refusal_is_kept_until_it_ends, path_make, path_remove),
        cmocka_unit_test_setup_teardown(socket_of_a_dead_agent_is_replaced, path_make, path_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
