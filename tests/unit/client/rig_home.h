/* The rig's stand-in for the homes of pages (docs/developer/pages.md). It answers the RPCs `page`, `act` and
 * `link` with the product's rules (proto/page/status.h), and delivers statuses and texts.
 *
 * It keeps no deadlines and calls no covers. It learns who has a page from the deliveries that a test makes.
 * The stories cover the real home. */
#ifndef WP_TESTS_RIG_HOME_H
#define WP_TESTS_RIG_HOME_H

#include "proto/page/status.h"
#include "tests/unit/client/agent_rig.h"

/* For agent_rig.c. rig_home_answer returns RIG_PASS for an RPC that is not a home's. */
void rig_home_accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed);
void rig_home_delivery(struct rig_device *to, const struct wp_connection_message *message);
int rig_home_answer(
    struct rig_device *from, const char *method, struct wp_slice question, struct wp_buffer *out);
void rig_home_free(struct rig *rig);

/* Publishes the last status of the newest page, which then goes on without a home, and runs. */
void rig_home_leave(struct rig *rig);
/* Queues a status, which need not be well-formed. */
void rig_status_queue(struct rig_device *to, struct wp_slice packed);
/* Queues a link, with the device's key part if the link has one. It borrows from `link` until delivery. */
void rig_link_queue(
    struct rig_device *to, const struct rig_device *writer, const Wp__LinkAsk *link, bool is_enclosed);

#endif
