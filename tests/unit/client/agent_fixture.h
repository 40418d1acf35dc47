/* The rig of a test program that has one at a time, and steps that work on that rig. */
#ifndef WP_TESTS_AGENT_FIXTURE_H
#define WP_TESTS_AGENT_FIXTURE_H

#include "tests/unit/client/agent_json.h"

/* The test's set-up creates the rig, and agent_teardown destroys it. */
extern struct rig *rig;

int agent_teardown(void **state);

/* Runs the rig several times, for work that takes more than one round. */
void agent_settle(void);
/* Brings the device online, and runs. */
void agent_reconnect(struct rig_device *device);
/* Sends any routine letter past the requests, as a program of an earlier release would, and runs. */
void agent_letter_send(struct rig_device *device, const char *to, const Wp__Letter *letter);
/* Decodes a valid message into the rig's arena. */
void *agent_unpack(const ProtobufCMessageDescriptor *type, struct wp_slice packed);
/* Delivers a PUBLISH of the gateway. `pairs` has names and values of user properties, then NULL. */
void page_publish(struct rig_device *device, const char *topic, const char *const *pairs,
    struct wp_slice payload, const char *content_type);

#endif
