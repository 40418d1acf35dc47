/* Which gateway lists a device takes, and when it gives up its old addresses and anchors. */
#include <sodium.h>

#include "base/error.h"
#include "client/device/trust.h"
#include "tests/support/test.h"

#define NOW_MS 1790000000000u

static uint8_t file[2 * WP_GATEWAY_LIST_SIZE_MAX];
static size_t file_size;
static struct wp_trust trust;

static int file_read(void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size)
{
    (void)context;
    (void)name;
    *ret_size = file_size < capacity ? file_size : capacity;
    memcpy(ret_bytes, file, *ret_size);
    return WP_OK;
}

static int file_write(void *context, const char *name, struct wp_slice bytes, bool durable)
{
    (void)context;
    (void)name;
    assert_true(durable);
    memcpy(file, bytes.data, bytes.size);
    file_size = bytes.size;
    return WP_OK;
}

/* Offers a list with the address new:2 and the anchor {2}, from an issuer created at `issuer_ms`. */
static int offer(const struct wp_sign_key *root, uint64_t cluster_id, uint64_t issuer_ms, uint64_t serial)
{
    const struct wp_gateway_list list = {
        .serial = serial, .address_count = 1, .addresses = {"new:2"}, .anchors = {1, {{1, {2}}}}};
    struct wp_sign_key issuer;
    struct wp_buffer certificate = WP_BUFFER_INIT;
    struct wp_buffer packed = WP_BUFFER_INIT;
    wp_sign_key_make(&issuer);
    assert_int_equal(wp_issuer_sign(root, cluster_id, issuer.public_key, issuer_ms, &certificate), WP_OK);
    assert_int_equal(wp_gateway_list_sign(
                         &list, cluster_id, &issuer, wp_slice(certificate.data, certificate.size), &packed),
        WP_OK);
    for (size_t i = 0; i < packed.size; i++) {
        packed.data[i] ^= 1;
        assert_int_not_equal(wp_trust_offer(&trust, wp_slice(packed.data, packed.size)), WP_OK);
        packed.data[i] ^= 1;
    }
    int error = wp_trust_offer(&trust, wp_slice(packed.data, packed.size));
    wp_buffer_free(&certificate);
    wp_buffer_free(&packed);
    return error;
}

static int group_set_up(void **state)
{
    (void)state;
    return sodium_init() < 0;
}

TEST_GROUP_FIXTURE(group_set_up, NULL);

TEST(test_only_a_newer_signed_list_counts_and_only_once_it_has_worked)
{
    const struct wp_files files = {.read = file_read, .write = file_write};
    const struct wp_profile_gateway old = {"old", "1"};
    const struct wp_profile_gateway new = {"new", "2"};
    const struct wp_anchor first = {1, {1}};
    const struct wp_anchor second = {1, {2}};
    struct wp_enrol_link link = {.cluster_id = 7, .gateway_count = 1, .gateways = {"old:1"}};
    struct wp_profile profile = {0};
    struct wp_sign_key root;
    struct wp_sign_key stranger;
    wp_sign_key_make(&root);
    wp_sign_key_make(&stranger);
    memcpy(link.root_key, root.public_key, sizeof link.root_key);
    wp_trust_load(&trust, &files, &link);
    assert_true(wp_trust_reached(&trust, &old, &first));

    assert_int_equal(offer(&stranger, 7, NOW_MS, 10), WP_E_UNTRUSTED);
    assert_int_equal(offer(&root, 8, NOW_MS, 10), WP_E_UNTRUSTED);
    assert_int_equal(offer(&root, 7, NOW_MS, 2 * NOW_MS), WP_E_UNTRUSTED);
    assert_int_equal(offer(&root, 7, NOW_MS, 10), WP_OK);
    wp_trust_load(&trust, &files, &link);
    assert_int_equal(offer(&root, 7, NOW_MS, 9), WP_E_EXISTS);
    assert_int_equal(offer(&root, 7, NOW_MS - 1, 11), WP_E_EXISTS);

    assert_false(wp_trust_reached(&trust, &old, &second));
    assert_false(wp_trust_reached(&trust, &new, &first));
    wp_trust_profile(&trust, &profile);
    assert_int_equal(profile.gateway_count, 2);
    assert_true(wp_anchors_contain(profile.tls_anchors.proven, &first));

    assert_true(wp_trust_reached(&trust, &new, &second));
    wp_trust_load(&trust, &files, &link);
    wp_trust_profile(&trust, &profile);
    assert_int_equal(profile.gateway_count, 1);
    assert_false(wp_anchors_contain(profile.tls_anchors.proven, &first));
}
