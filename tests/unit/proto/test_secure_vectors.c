/* The primitives give what their standards print: HKDF-SHA256 (RFC 5869 appendix A), X25519 (RFC 7748
 * sections 5.2 and 6.1), Ed25519 (RFC 8032 section 7.1). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "proto/crypto/hkdf.h"

#define BYTES_MAX 128u

static size_t bytes_of(const char *hex, uint8_t ret_bytes[BYTES_MAX])
{
    size_t size;
    assert_int_equal(sodium_hex2bin(ret_bytes, BYTES_MAX, hex, strlen(hex), " ", &size, NULL), 0);
    return size;
}

static const struct hkdf_vector {
    const char *key, *salt, *info, *result;
} hkdf_vectors[] = {
    {"0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b", "000102030405060708090a0b0c", "f0f1f2f3f4f5f6f7f8f9",
        "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf34007208d5b887185865"},
    {"000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
     "202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f"
     "404142434445464748494a4b4c4d4e4f",
        "606162636465666768696a6b6c6d6e6f707172737475767778797a7b7c7d7e7f"
        "808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f"
        "a0a1a2a3a4a5a6a7a8a9aaabacadaeaf",
        "b0b1b2b3b4b5b6b7b8b9babbbcbdbebfc0c1c2c3c4c5c6c7c8c9cacbcccdcecf"
        "d0d1d2d3d4d5d6d7d8d9dadbdcdddedfe0e1e2e3e4e5e6e7e8e9eaebecedeeef"
        "f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff",
        "b11e398dc80327a1c8e7f78c596a49344f012eda2d4efad8a050cc4c19afa97c"
        "59045a99cac7827271cb41c65e590e09da3275600c2f09b8367793a9aca3db71"
        "cc30c58179ec3e87c14c01d5c1f3434f1d87"},
    {"0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b", "", "",
        "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8"},
};

static void test_hkdf(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof hkdf_vectors / sizeof hkdf_vectors[0]; i++) {
        const struct hkdf_vector *vector = &hkdf_vectors[i];
        uint8_t key[BYTES_MAX], salt[BYTES_MAX], info[BYTES_MAX], expected[BYTES_MAX], result[BYTES_MAX];
        size_t size = bytes_of(vector->result, expected);
        wp_hkdf(wp_slice(salt, bytes_of(vector->salt, salt)), wp_slice(key, bytes_of(vector->key, key)),
            wp_slice(info, bytes_of(vector->info, info)), result, size);
        assert_memory_equal(result, expected, size);
    }
}

static const struct {
    const char *secret, *point, *result;
} agreement_vectors[] = {
    {"a546e36bf0527c9d3b16154b82465edd62144c0ac1fc5a18506a2244ba449ac4",
        "e6db6867583030db3594c1a424b15f7c726624ec26b3353b10a903a6d0ab1c4c",
        "c3da55379de9c6908e94ea4df28d084f32eccf03491c71f754b4075577a28552"},
    {"4b66e9d4d1b4673c5ad22691957d6af5c11b6421e0ea01d42ca4169e7918ba0d",
        "e5210f12786811d3f4b7959d0538ae2c31dbe7106fc03c3efc4cd549c715a493",
        "95cbde9476e8907d7aade45cb4b873f88b595a68799fa152e6f8f7647aac7957"},
    {"77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a",
        "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f",
        "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742"},
    {"5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb",
        "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a",
        "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742"},
};

static void test_x25519(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof agreement_vectors / sizeof agreement_vectors[0]; i++) {
        uint8_t secret[BYTES_MAX], point[BYTES_MAX], expected[BYTES_MAX], result[32];
        bytes_of(agreement_vectors[i].secret, secret);
        bytes_of(agreement_vectors[i].point, point);
        bytes_of(agreement_vectors[i].result, expected);
        assert_int_equal(crypto_scalarmult(result, secret, point), 0);
        assert_memory_equal(result, expected, sizeof result);
    }
    uint8_t secret[32] = {1}, zero[32] = {0}, result[32];
    assert_int_equal(crypto_scalarmult(result, secret, zero), -1); /* section 6.1: all zeros is refused */
}

static const struct {
    const char *seed, *public_key, *message, *signature;
} signature_vectors[] = {
    {"9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
        "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a", "",
        "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46b"
        "d25bf5f0595bbe24655141438e7a100b"},
    {"4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
        "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c", "72",
        "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c"
        "387b2eaeb4302aeeb00d291612bb0c00"},
    {"c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
        "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025", "af82",
        "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac18ff9b538d16f290ae67f760984dc659"
        "4a7c15e9716ed28dc027beceea1ec40a"},
};

static void test_ed25519(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof signature_vectors / sizeof signature_vectors[0]; i++) {
        uint8_t seed[BYTES_MAX], expected_key[BYTES_MAX], message[BYTES_MAX], expected[BYTES_MAX];
        uint8_t key[32], secret[64], signature[64];
        bytes_of(signature_vectors[i].seed, seed);
        bytes_of(signature_vectors[i].public_key, expected_key);
        bytes_of(signature_vectors[i].signature, expected);
        size_t size = bytes_of(signature_vectors[i].message, message);
        assert_int_equal(crypto_sign_seed_keypair(key, secret, seed), 0);
        assert_memory_equal(key, expected_key, sizeof key);
        assert_int_equal(crypto_sign_detached(signature, NULL, message, size, secret), 0);
        assert_memory_equal(signature, expected, sizeof signature);
        assert_int_equal(crypto_sign_verify_detached(signature, message, size, key), 0);
        signature[0] ^= 1;
        assert_int_equal(crypto_sign_verify_detached(signature, message, size, key), -1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hkdf),
        cmocka_unit_test(test_x25519),
        cmocka_unit_test(test_ed25519),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
