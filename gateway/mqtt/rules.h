/* What an integration may send, as its shard said when the device was attached (wp.Rules,
 * proto/envelope.proto). One thread. */
#ifndef WP_GATEWAY_RULES_H
#define WP_GATEWAY_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/address.h"
#include "proto/schema.h"

struct wp_rules;

/* Replaces *rules by what is packed here; empty: no rules, NULL. What was sent within the minute still
 * counts. WP_OK, WP_E_NOMEM, WP_E_MALFORMED: then nothing changes. */
int wp_rules_take(struct wp_rules **rules, struct wp_slice packed, uint64_t now_ms);
void wp_rules_free(struct wp_rules **rules);

/* Whether a message may go to this address, in this lane, now; it is counted when it may. `rules` may be
 * NULL. WP_OK; WP_E_DENIED or WP_E_RATE with a static sentence in ret_detail. */
int wp_rules_check(
    struct wp_rules *rules, struct wp_address to, Wp__Lane lane, uint64_t now_ms, const char **ret_detail);

/* Whether the rules, which may be NULL, list this recipient. For a page, whose `to.name` above is NULL. */
bool wp_rules_allow(const struct wp_rules *rules, struct wp_address to);
bool wp_rules_allow_lane(const struct wp_rules *rules, Wp__Lane lane);

#endif
