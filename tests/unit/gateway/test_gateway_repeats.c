/* Which MQTT 3.1.1 publishes count as repeats, and which refusals as permanent. */
#include <stdlib.h>

#include "base/error.h"
#include "gateway/mqtt/refusal.h"
#include "gateway/mqtt/repeats.h"
#include "proto/frame.h"
#include "tests/support/test.h"

#define CLIENT_ID 7U

/* The first PUBLISH of a new connection. */
static struct wp_attempt attempt(Wp__RefusedPublish *earlier, uint64_t now_ms, uint16_t packet_id, bool dup)
{
    uint8_t key[16] = {1};
    struct wp_repeats *repeats = NULL;
    Wp__AttachReply reply = WP__ATTACH_REPLY__INIT;
    reply.fingerprint_key = (ProtobufCBinaryData){sizeof key, key};
    reply.time_ms = now_ms;
    reply.refused = &earlier;
    reply.n_refused = earlier != NULL;
    assert_int_equal(wp_repeats_create(&reply, "engine", CLIENT_ID, &repeats), WP_OK);
    const struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.id = packet_id, .dup = dup, .topic = wp_slice("t", 1), .payload = wp_slice("x", 1)}};
    struct wp_attempt result = wp_repeats_match(repeats, &packet, 1);
    free(repeats);
    return result;
}

TEST(test_a_repeat_is_told_from_a_new_run)
{
    uint8_t id[WP_UUID_SIZE] = {0};
    Wp__RefusedPublish earlier = WP__REFUSED_PUBLISH__INIT;
    earlier.id = (ProtobufCBinaryData){sizeof id, id};
    earlier.fingerprint = attempt(NULL, 0, 1, false).fingerprint;
    earlier.error = WP_E_DENIED;
    earlier.attempts = 1;
    earlier.packet_id = 700;
    assert_false(attempt(NULL, 0, 700, false).repeat);
    assert_true(attempt(NULL, 0, 700, true).repeat);
    assert_true(attempt(&earlier, WP_REFUSAL_MEMORY_MS - 1, 700, false).repeat);
    assert_false(attempt(&earlier, WP_REFUSAL_MEMORY_MS, 700, false).repeat);

    earlier.packet_id = 1;
    assert_false(attempt(&earlier, 0, 1, false).repeat);
    earlier.attempts = WP_REPEAT_ATTEMPTS - 1;
    assert_true(attempt(&earlier, 0, 1, false).repeat);
    earlier.dropped = true;
    assert_false(attempt(&earlier, 0, 1, false).repeat);
}

TEST(test_load_and_outages_are_never_permanent)
{
    assert_true(wp_refusal_permanent(WP_E_UNKNOWN_RECIPIENT));
    assert_true(wp_refusal_permanent(WP_E_REASSIGNED));
    assert_true(wp_refusal_permanent(WP_E_NOT_TEXT));
    const int temporary[] = {WP_E_MAILBOX_FULL, WP_E_FULL, WP_E_RATE, WP_E_UNAVAILABLE, WP_E_TIMEOUT,
        WP_E_DISK_RESERVE, WP_E_NOMEM};
    for (size_t i = 0; i < sizeof temporary / sizeof temporary[0]; i++) {
        assert_false(wp_refusal_permanent(temporary[i]));
    }
}
