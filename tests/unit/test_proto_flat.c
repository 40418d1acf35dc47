/* The short way of decoding beside protobuf-c: whatever it takes, the library takes too, and makes the same
 * of it. Good messages are bent at random, byte by byte. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/prng.h"
#include "proto/flat.h"
#include "proto/schema.h"

#define ROUNDS 100000u
#define SIZE_MAX_BYTES 256u

/* Whether the short way took it. */
static int both_decode(const ProtobufCMessageDescriptor *descriptor, struct wp_slice bytes)
{
    uint8_t ours[2 * SIZE_MAX_BYTES], theirs[2 * SIZE_MAX_BYTES];
    struct wp_arena arena;
    wp_arena_init(&arena, 4096);
    ProtobufCMessage *flat = wp_flat_decode(descriptor, bytes, &arena);
    assert_true(flat || arena.used == 0);
    if (flat) {
        ProtobufCMessage *whole = protobuf_c_message_unpack(descriptor, NULL, bytes.size, bytes.data);
        assert_non_null(whole);
        size_t size = protobuf_c_message_pack(whole, theirs);
        assert_int_equal(protobuf_c_message_pack(flat, ours), size);
        assert_memory_equal(ours, theirs, size);
        protobuf_c_message_free_unpacked(whole, NULL);
    }
    wp_arena_fini(&arena);
    return flat != NULL;
}

static void bent_compare(const ProtobufCMessage *message)
{
    uint8_t good[SIZE_MAX_BYTES], bent[SIZE_MAX_BYTES];
    size_t size = protobuf_c_message_pack(message, good);
    unsigned taken = 0;
    struct wp_prng prng;
    wp_prng_init(&prng, 1);
    assert_true(both_decode(message->descriptor, wp_slice(good, size)));
    for (unsigned round = 0; round < ROUNDS; round++) {
        memcpy(bent, good, size);
        for (unsigned i = 0; i <= round % 3; i++) {
            bent[wp_prng_below(&prng, size)] = (uint8_t)wp_prng_next(&prng);
        }
        size_t kept = round % 5 ? size : (size_t)wp_prng_below(&prng, size);
        taken += (unsigned)both_decode(message->descriptor, wp_slice(bent, kept));
    }
    assert_in_range(taken, ROUNDS / 20, ROUNDS - ROUNDS / 20);
}

static void test_a_header(void **state)
{
    (void)state;
    char ann[] = "ann", phone[] = "phone", icu[] = "icu";
    uint8_t id[16] = {1, 2, 3};
    Wp__Header header = WP__HEADER__INIT;
    header.version = UINT32_MAX;
    header.message_id = (ProtobufCBinaryData){sizeof id, id};
    header.sender = header.until = ann;
    header.sender_device = phone;
    header.recipient = icu;
    header.lane = WP__LANE__STAT;
    header.received_ms = UINT64_C(1) << 62;
    header.to_team = 1;
    bent_compare(&header.base);
}

static void test_an_answer(void **state)
{
    (void)state;
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    reply.ticket = UINT64_C(7) << 32;
    reply.error = -300;
    reply.accepted_ms = UINT64_C(1800000000000);
    reply.duplicate = 1;
    bent_compare(&reply.base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_header), cmocka_unit_test(test_an_answer)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
