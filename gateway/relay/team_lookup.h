/* Asks the shards of a large team's members whether all of them are integrations, and keeps the result in the
 * client's wp_team_kinds. The gateway's thread. */
#ifndef WP_GATEWAY_TEAM_LOOKUP_H
#define WP_GATEWAY_TEAM_LOOKUP_H

#include "gateway/relay/gateway.h"

#define WP_METHOD_INTEGRATIONS "integrations"

/* The team's shard refused a plain message of `line` and named these members. Returns true if the message is
 * to be sent again, because a lookup is pending or allows the fan-out; false if it needs copies. */
bool wp_team_lookup(
    struct wp_client *client, uint32_t line, uint64_t stamp, const struct wp_copy_members *members);

/* A shard answered the question with this correlation, or did not in time. */
void wp_team_lookup_answered(struct wp_client *client, uint32_t correlation, int error);

/* Discards all results if LeaseReply.converted_ms shows that an integration may have become a person. */
void wp_team_lookups_expire(struct wp_gateway *gateway, uint64_t converted_ms);

#endif
