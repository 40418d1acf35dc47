/* wp-bench-secure [rounds]: what keys cost, in CPU time of one thread, without a network or a disk.
 *
 * A letter of 512 bytes to one device and back open, in a session that stands; how long the start of a
 * session takes on both sides; the same letter to a team of 60 devices; the chain of a device. Each figure is
 * the median of `rounds`. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/letter.h"

#define CLUSTER_ID 1u
#define NOW_MS 1790000000000u
#define TEAM 60u
#define TEXT_SIZE 512u
#define ROUNDS_MAX 100000u

struct device {
    struct wp_device_keys keys;
    Wp__Chain chain;
    Wp__DeviceCertificate *certificate;
    uint8_t prekey_secret[WP_KEY_SIZE];
    Wp__Signed *prekey;
};

struct bench {
    struct wp_sign_key root;
    struct wp_arena kept;
    struct wp_arena arena; /* of one round */
    struct device sender;
    struct device team[TEAM];
    struct wp_ratchet *sending[TEAM];
    struct wp_ratchet *receiving; /* of the first one */
    struct wp_buffer body, part, bytes;
    double *samples;
    unsigned rounds;
};

static const struct wp_letter_bound bound = {
    .sender = "alice", .sender_device = "phone", .recipient = "ward", .to_team = true};

static double cpu_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static Wp__Signed *signed_keep(struct bench *bench)
{
    ProtobufCMessage *message;
    WP_ASSERT(wp_schema_decode(&wp__signed__descriptor, wp_slice(bench->bytes.data, bench->bytes.size),
                  &bench->kept, &message) == WP_OK);
    bench->bytes.size = 0;
    return (Wp__Signed *)message;
}

static void device_make(struct bench *bench, const struct wp_sign_key *issuer, struct device *device)
{
    struct wp_sign_key grant;
    wp_sign_key_make(&grant);
    wp_device_keys_make(&device->keys);
    device->chain = (Wp__Chain)WP__CHAIN__INIT;
    WP_ASSERT(wp_issuer_sign(&bench->root, CLUSTER_ID, issuer->public_key, NOW_MS, &bench->bytes) == WP_OK);
    device->chain.issuer = signed_keep(bench);
    WP_ASSERT(wp_grant_sign(issuer, CLUSTER_ID, "alice", grant.public_key, NOW_MS, &bench->bytes) == WP_OK);
    device->chain.grant = signed_keep(bench);
    WP_ASSERT(
        wp_device_sign(&grant, CLUSTER_ID, "alice", "phone", &device->keys, NOW_MS, &bench->bytes) == WP_OK);
    device->chain.device = signed_keep(bench);
    WP_ASSERT(wp_chain_check(&device->chain, bench->root.public_key, CLUSTER_ID, NULL, NULL, &bench->kept,
                  &device->certificate) == WP_OK);
    WP_ASSERT(wp_prekey_make(&device->keys, 1, NOW_MS, device->prekey_secret, &bench->bytes) == WP_OK);
    device->prekey = signed_keep(bench);
}

static void part_seal(struct bench *bench, unsigned to, const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    bench->bytes.size = 0;
    bench->part.size = 0;
    WP_ASSERT(wp_letter_bind(&bound, "alice/phone", &bench->bytes) == WP_OK);
    WP_ASSERT(wp_ratchet_seal(bench->sending[to], wp_slice(bench->bytes.data, bench->bytes.size), key,
                  &bench->part) == WP_OK);
}

static void letter_seal(struct bench *bench, unsigned devices)
{
    static uint8_t text[TEXT_SIZE];
    uint8_t key[WP_CONTENT_KEY_SIZE];
    Wp__Letter letter = WP__LETTER__INIT;
    letter.text = (ProtobufCBinaryData){.len = sizeof text, .data = text};
    bench->body.size = 0;
    WP_ASSERT(wp_letter_seal(&bound, &letter, key, &bench->body) == WP_OK);
    for (unsigned to = devices; to-- > 0;) { /* the part for the first one is left to be opened */
        part_seal(bench, to, key);
    }
}

static Wp__SealedKey *part_read(struct bench *bench)
{
    ProtobufCMessage *message;
    WP_ASSERT(wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(bench->part.data, bench->part.size),
                  &bench->arena, &message) == WP_OK);
    return (Wp__SealedKey *)message;
}

static void letter_open(struct bench *bench, const Wp__SealedKey *part)
{
    uint8_t key[WP_CONTENT_KEY_SIZE];
    Wp__Letter *letter;
    WP_ASSERT(wp_ratchet_open(bench->receiving, wp_slice(bench->bytes.data, bench->bytes.size), part, NOW_MS,
                  key) == WP_OK);
    WP_ASSERT(wp_letter_open(&bound, key, wp_slice(bench->body.data, bench->body.size), &bench->arena,
                  &letter) == WP_OK);
    WP_ASSERT(letter->text.len == TEXT_SIZE);
}

static void round_one(struct bench *bench)
{
    letter_seal(bench, 1);
    letter_open(bench, part_read(bench));
}

static void round_team(struct bench *bench)
{
    letter_seal(bench, TEAM);
}

static void round_start(struct bench *bench)
{
    wp_ratchet_destroy(&bench->sending[0]);
    WP_ASSERT(wp_ratchet_start(&bench->sender.keys, bench->team[0].certificate, bench->team[0].prekey, NULL,
                  &bench->sending[0]) == WP_OK);
    letter_seal(bench, 1);
}

static void round_accept(struct bench *bench)
{
    Wp__SealedKey *part = part_read(bench);
    wp_ratchet_destroy(&bench->receiving);
    WP_ASSERT(wp_ratchet_accept(&bench->team[0].keys, bench->sender.certificate, part->start,
                  bench->team[0].prekey_secret, NULL, &bench->receiving) == WP_OK);
    letter_open(bench, part);
}

static void round_chain(struct bench *bench)
{
    Wp__DeviceCertificate *certificate;
    WP_ASSERT(wp_chain_check(&bench->sender.chain, bench->root.public_key, CLUSTER_ID, NULL, NULL,
                  &bench->arena, &certificate) == WP_OK);
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void measure(struct bench *bench, const char *what, void (*round)(struct bench *))
{
    for (unsigned i = 0; i < bench->rounds; i++) {
        wp_arena_reset(&bench->arena);
        double begin_us = cpu_us();
        round(bench);
        bench->samples[i] = cpu_us() - begin_us;
    }
    qsort(bench->samples, bench->rounds, sizeof *bench->samples, by_value);
    printf("%-58s %8.1f us\n", what, bench->samples[bench->rounds / 2]);
}

int main(int argc, char **argv)
{
    unsigned long rounds = argc > 1 ? strtoul(argv[1], NULL, 10) : 2000;
    if (argc > 2 || rounds == 0 || rounds > ROUNDS_MAX || sodium_init() < 0) {
        fprintf(stderr, "usage: wp-bench-secure [rounds, at most %u]\n", ROUNDS_MAX);
        return 64;
    }
    struct bench *bench = calloc(1, sizeof *bench);
    WP_ASSERT(bench != NULL);
    bench->rounds = (unsigned)rounds;
    bench->samples = calloc(rounds, sizeof *bench->samples);
    WP_ASSERT(bench->samples != NULL);
    wp_arena_init(&bench->kept, 8u << 20);
    wp_arena_init(&bench->arena, 8u << 20);
    struct wp_sign_key issuer;
    wp_sign_key_make(&bench->root);
    wp_sign_key_make(&issuer);
    device_make(bench, &issuer, &bench->sender);
    for (unsigned i = 0; i < TEAM; i++) {
        device_make(bench, &issuer, &bench->team[i]);
        WP_ASSERT(wp_ratchet_start(&bench->sender.keys, bench->team[i].certificate, bench->team[i].prekey,
                      NULL, &bench->sending[i]) == WP_OK);
    }
    measure(bench, "start a session and seal 512 bytes", round_start);
    measure(bench, "accept it and open them", round_accept);
    measure(bench, "seal 512 bytes for one device, and open them there", round_one);
    measure(bench, "seal 512 bytes for a team of 60 devices", round_team);
    measure(bench, "check the chain of a device", round_chain);
    for (unsigned i = 0; i < TEAM; i++) {
        wp_ratchet_destroy(&bench->sending[i]);
    }
    wp_ratchet_destroy(&bench->receiving);
    wp_arena_fini(&bench->kept);
    wp_arena_fini(&bench->arena);
    wp_buffer_free(&bench->body);
    wp_buffer_free(&bench->part);
    wp_buffer_free(&bench->bytes);
    free(bench->samples);
    free(bench);
    return 0;
}
