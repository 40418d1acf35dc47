/* The enrolment link: what is written is read again, and nothing else is. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/link.h"

static struct wp_enrol_link sample(bool tls)
{
    struct wp_enrol_link link = {
        .cluster_id = UINT64_MAX - 5, .user = "alice", .tls = tls, .gateway_count = 2};
    memset(link.code, 0xc0, sizeof link.code);
    memset(link.root_key, 0x12, sizeof link.root_key);
    memset(link.tls_pin, tls ? 0x51 : 0, sizeof link.tls_pin);
    snprintf(link.gateways[0], sizeof link.gateways[0], "gate-1.hospital.example:8883");
    snprintf(link.gateways[1], sizeof link.gateways[1], "[fd00::1]:8883");
    return link;
}

static void test_round_trip(void **state)
{
    (void)state;
    for (int tls = 0; tls < 2; tls++) {
        struct wp_enrol_link link = sample(tls), read;
        char text[WP_LINK_SIZE_MAX], pasted[WP_LINK_SIZE_MAX + 8];
        assert_int_equal(wp_enrol_link_write(&link, text), WP_OK);
        assert_int_equal(strncmp(text, "wardpost://enrol/", 17), 0);
        snprintf(pasted, sizeof pasted, " \t%s\r\n", text);
        assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
        assert_memory_equal(&read, &link, sizeof link);
    }
}

static void test_link_from_a_mail(void **state)
{
    (void)state;
    static const char *const around[][2] = {{"<", ">"}, {"\"", "\"."}, {"(", "),"}, {"\u201c", "\u201d"},
        {"<URL:", "/>"}, {"Run: wardpost enrol ", "!"}, {"\xef\xbb\xbf", "\u00a0\r\n"}};
    static const char *const breaks[] = {"\n", " \r\n> > ", "=\r\n", "\u200b"};
    struct wp_enrol_link link = sample(true), other = sample(false), read;
    char text[WP_LINK_SIZE_MAX], second[WP_LINK_SIZE_MAX], pasted[WP_LINK_PASTED_SIZE_MAX + 1];
    assert_int_equal(wp_enrol_link_write(&link, text), WP_OK);
    for (size_t i = 0; i < sizeof around / sizeof around[0]; i++) {
        snprintf(pasted, sizeof pasted, "%s%s%s", around[i][0], text, around[i][1]);
        assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
        assert_memory_equal(&read, &link, sizeof link);
    }
    for (size_t i = 0; i < sizeof breaks / sizeof breaks[0]; i++) {
        for (int at = 1; text[at]; at++) {
            snprintf(pasted, sizeof pasted, "%.*s%s%s", at, text, breaks[i], text + at);
            assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
        }
    }
    snprintf(pasted, sizeof pasted, "W%s<%s>", text + 1, text);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);

    /* Two different links are ambiguous. */
    assert_int_equal(wp_enrol_link_write(&other, second), WP_OK);
    snprintf(pasted, sizeof pasted, "%s <%s>", text, second);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_E_MALFORMED);
    snprintf(pasted, sizeof pasted, "%*s", (int)WP_LINK_PASTED_SIZE_MAX, text);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_E_MALFORMED);
}

static void test_web_link(void **state)
{
    (void)state;
    static const char *const prefixes[] = {
        "https://chat.example.org/#", "http://localhost:8080/#", "Open <HTTPS://example.org/app/\r\n> #"};
    struct wp_enrol_link link = sample(true), read;
    char text[WP_LINK_SIZE_MAX], pasted[3 * WP_LINK_SIZE_MAX];
    assert_int_equal(wp_enrol_link_write(&link, text), WP_OK);
    const char *record = strrchr(text, '/') + 1;
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        snprintf(pasted, sizeof pasted, "%s%s.", prefixes[i], record);
        assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
        assert_memory_equal(&read, &link, sizeof link);
    }
    snprintf(pasted, sizeof pasted, "https://a.example/#%s<https://a.example/#%s>", record, record);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
    snprintf(pasted, sizeof pasted, "See https://a.example/#help, then use %s", text);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_OK);
    snprintf(pasted, sizeof pasted, "https://a.example/%s", record);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_E_MALFORMED);
    snprintf(pasted, sizeof pasted, "https://a.example/#%s", record + 1);
    assert_int_equal(wp_enrol_link_read(pasted, &read), WP_E_MALFORMED);
    assert_int_equal(wp_enrol_link_read("https://a.example/#", &read), WP_E_MALFORMED);
}

static void test_every_character_counts(void **state)
{
    (void)state;
    struct wp_enrol_link link = sample(true), read;
    char text[WP_LINK_SIZE_MAX];
    assert_int_equal(wp_enrol_link_write(&link, text), WP_OK);
    size_t size = strlen(text);
    memset(&read, 0xee, sizeof read);
    struct wp_enrol_link before = read;
    for (size_t i = 0; i < size; i++) {
        char right = text[i];
        text[i] = right == 'x' ? 'y' : 'x';
        assert_int_equal(wp_enrol_link_read(text, &read), WP_E_MALFORMED);
        text[i] = '\0'; /* cut here */
        assert_int_equal(wp_enrol_link_read(text, &read), WP_E_MALFORMED);
        text[i] = right;
    }
    assert_memory_equal(&read, &before, sizeof read); /* untouched when it is refused */
    char twice[WP_LINK_SIZE_MAX + 16];
    snprintf(twice, sizeof twice, "%s and more", text);
    assert_int_equal(wp_enrol_link_read(twice, &read), WP_E_MALFORMED);
    assert_int_equal(wp_enrol_link_read("", &read), WP_E_MALFORMED);
    assert_int_equal(wp_enrol_link_read("wardpost://enrol/", &read), WP_E_MALFORMED);
}

/* A right checksum over something that is no link: `packed` is what stands before the checksum. */
static int read_packed(const uint8_t *packed, size_t size)
{
    uint8_t bytes[512], hash[32];
    char text[WP_LINK_SIZE_MAX] = "wardpost://enrol/";
    struct wp_enrol_link read;
    memcpy(bytes, packed, size);
    crypto_generichash(hash, sizeof hash, packed, size, NULL, 0);
    memcpy(bytes + size, hash, 8);
    sodium_bin2base64(text + 17, sizeof text - 17, bytes, size + 8, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    return wp_enrol_link_read(text, &read);
}

static void test_packed_nonsense(void **state)
{
    (void)state;
    /* version, cluster, code, root; then one gateway without TLS, a name, "h:1" */
    uint8_t packed[128] = {1};
    size_t size = 1 + 8 + 16 + 32;
    static const uint8_t rest[] = {1, 1, 'a', 3, 0, 'h', ':', '1'};
    memcpy(packed + size, rest, sizeof rest);
    size += sizeof rest;
    assert_int_equal(read_packed(packed, size), WP_OK);
    assert_int_equal(read_packed(packed, size + 1), WP_E_MALFORMED); /* something behind it */
    for (size_t cut = 0; cut < size; cut++) {
        assert_int_equal(read_packed(packed, cut), WP_E_MALFORMED);
    }
    static const struct {
        size_t place;
        uint8_t value;
    } changes[] = {
        {0, 2},     /* an unknown version */
        {57, 0},    /* no gateway */
        {57, 9},    /* too many */
        {57, 0x81}, /* a pin that is not there */
        {58, 200},  /* a name beyond the end */
        {59, 'A'},  /* no name */
        {59, 0},    /* a name that ends early */
        {61, 200},  /* a gateway that is too large */
        {62, ' '},  /* no gateway */
        {63, '.'},  /* without a port */
        {64, '0'},  /* port 0 */
    };
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        uint8_t changed[128];
        memcpy(changed, packed, sizeof changed);
        changed[changes[i].place] = changes[i].value;
        assert_int_equal(read_packed(changed, size), WP_E_MALFORMED);
    }
}

static void test_what_is_not_written(void **state)
{
    (void)state;
    char text[WP_LINK_SIZE_MAX];
    static const char *const gateways[] = {
        "", "host", ":8883", "host:", "host:0", "host:65536", "host:123456", "host:+1", "ho st:1", "a/b:1"};
    for (size_t i = 0; i < sizeof gateways / sizeof gateways[0]; i++) {
        struct wp_enrol_link link = sample(false);
        snprintf(link.gateways[1], sizeof link.gateways[1], "%s", gateways[i]);
        assert_int_equal(wp_enrol_link_write(&link, text), WP_E_INVALID);
    }
    struct wp_enrol_link link = sample(false);
    memset(link.gateways[0], 'x', sizeof link.gateways[0]); /* no end mark */
    assert_int_equal(wp_enrol_link_write(&link, text), WP_E_INVALID);
    link = sample(false);
    link.gateway_count = 0;
    assert_int_equal(wp_enrol_link_write(&link, text), WP_E_INVALID);
    link.gateway_count = WP_LINK_GATEWAYS_MAX + 1;
    assert_int_equal(wp_enrol_link_write(&link, text), WP_E_INVALID);
    link = sample(false);
    link.user[0] = '\0';
    assert_int_equal(wp_enrol_link_write(&link, text), WP_E_INVALID);
}

/* Whatever fits is read again; whatever does not is said so. */
static void test_size_limit(void **state)
{
    (void)state;
    struct wp_enrol_link link = sample(true), read;
    char text[WP_LINK_SIZE_MAX];
    link.gateway_count = 4;
    bool refused = false;
    for (size_t size = 1; size < 240; size++) {
        for (unsigned i = 0; i < 4; i++) {
            memset(link.gateways[i], 0, sizeof link.gateways[i]);
            memset(link.gateways[i], 'h', size);
            memcpy(link.gateways[i] + size, ":8883", 6);
        }
        int error = wp_enrol_link_write(&link, text);
        assert_true(error == WP_OK ? !refused : error == WP_E_TOO_LARGE);
        refused = error != WP_OK;
        if (!error) {
            assert_true(strlen(text) < WP_LINK_SIZE_MAX);
            assert_int_equal(wp_enrol_link_read(text, &read), WP_OK);
            assert_memory_equal(&read, &link, sizeof link);
        }
    }
    assert_true(refused);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_link_from_a_mail),
        cmocka_unit_test(test_web_link),
        cmocka_unit_test(test_every_character_counts),
        cmocka_unit_test(test_packed_nonsense),
        cmocka_unit_test(test_what_is_not_written),
        cmocka_unit_test(test_size_limit),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
