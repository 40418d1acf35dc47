#include "tests/unit/client/agent_fixture.h"

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "client/mqtt/connection_internal.h"
#include "tests/support/test.h"

struct rig *rig;

int agent_teardown(void **state)
{
    (void)state;
    rig_destroy(rig);
    return 0;
}

void agent_settle(void)
{
    for (unsigned i = 0; i < 4; i++) {
        rig_run(rig);
    }
}

void agent_reconnect(struct rig_device *device)
{
    rig_up(device);
    rig_run(rig);
}

void agent_letter_send(struct rig_device *device, const char *to, const Wp__Letter *letter)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    outgoing.to = wp_lend_text(to);
    assert_int_equal(wp_outbox_add(device->core, &outgoing, letter), WP_OK);
    rig_run(rig);
}

void *agent_unpack(const ProtobufCMessageDescriptor *type, struct wp_slice packed)
{
    ProtobufCMessage *message;
    assert_int_equal(wp_schema_decode(type, packed, &rig->arena, &message), WP_OK);
    return message;
}

void page_publish(struct rig_device *device, const char *topic, const char *const *pairs,
    struct wp_slice payload, const char *content_type)
{
    struct wp_mqtt_user_property user[12];
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH, .properties.user = user};
    struct wp_connection_event event = {0};
    packet.publish.qos = 1;
    packet.publish.topic = wp_text_slice(topic);
    packet.publish.payload = payload;
    packet.properties.content_type = wp_text_slice(content_type);
    for (; *pairs; pairs += 2) {
        user[packet.properties.user_count++] =
            (struct wp_mqtt_user_property){wp_text_slice(pairs[0]), wp_text_slice(pairs[1])};
    }
    assert_true(wp_incoming_publish(&packet, &event));
    rig_deliver(device, &event);
}
