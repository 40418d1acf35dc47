/* Policies of the cluster: what holds for all routers alike, choices of the operator and the limits that
 * replicas decide by. The roster keeps them as text; which text means something is in proto/policy.h.
 * Apply of the meta group takes any, since replicas of several builds must decide alike: the router that is
 * asked checks. Pure. */
#ifndef WP_ROUTER_POLICY_H
#define WP_ROUTER_POLICY_H

#include <stdint.h>

#include "cluster/meta/roster.h"
#include "proto/policy.h"
#include "router/state/machine.h"

_Static_assert(WP_POLICY_COUNT + 4 <= WP_ROSTER_POLICIES_MAX,
    "the roster holds them all, the backup time, two sync statuses and the correction of the time");

/* Places of the words of LATE_DEVICE. */
enum wp_late_device { WP_LATE_DEVICE_NOW, WP_LATE_DEVICE_OLDEST };
/* Likewise of WIPE_ADMINS. */
enum wp_wipe_admins { WP_WIPE_ADMINS_TWO, WP_WIPE_ADMINS_ONE };
/* Likewise of PLAIN_INTEGRATIONS. */
enum wp_plain_integrations { WP_PLAIN_INTEGRATIONS_ALLOW, WP_PLAIN_INTEGRATIONS_REFUSE };
/* Likewise of INTEGRATIONS_TO_TEAMS. */
enum wp_integrations_to_teams { WP_INTEGRATIONS_TO_TEAMS_SEALED, WP_INTEGRATIONS_TO_TEAMS_PLAIN };

/* Likewise of DIRECT_PATH. */
enum wp_direct_path { WP_DIRECT_PATH_OFF, WP_DIRECT_PATH_ON };

/* The roster keeps the Unix time of the last complete backup beside the policies. It cannot be set as one. */
#define WP_POLICY_KEY_BACKUP_TIME "last_backup_s"

/* The value of a numeric policy, or the index of the word of a CHOICE. */
uint64_t wp_policy_number(const struct wp_roster *roster, enum wp_policy policy);
const char *wp_policy_name(enum wp_policy policy);
const char *wp_policy_meaning(enum wp_policy policy);
/* What it may be, for people: the words, or "MIN to MAX". */
void wp_policy_values(enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE]);
/* WP_OK, WP_E_NOT_FOUND (no such policy), WP_E_INVALID (`value` is none of its words, or out of its bounds).
 */
int wp_policy_check(const char *name, const char *value, enum wp_policy *ret_policy);
/* What holds, as text: the default when nobody chose (or there is no roster: NULL), or when what was chosen
 * means nothing to this build. */
void wp_policy_text(
    const struct wp_roster *roster, enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE]);
/* Of a choice: the place of the word that holds. No roster (NULL): the default. */
uint32_t wp_policy_get(const struct wp_roster *roster, enum wp_policy policy);
/* Sets a policy in a roster that nobody else has yet. */
void wp_policy_put(struct wp_roster *roster, enum wp_policy policy, const char *value);

/* The limits that hold (NULL: the defaults), into those members of ret_limits that LIMITS changes. */
void wp_policy_limits(const struct wp_roster *roster, struct wp_machine_limits *ret_limits);
/* These set the fields that the table names under GATEWAYS and DEVICES. */
void wp_policy_for_gateway(const struct wp_roster *roster, Wp__AttachReply *message);
void wp_policy_for_device(const struct wp_roster *roster, Wp__PrekeysState *message);
/* What a machine is created with, on every router alike. */
struct wp_machine_limits wp_policy_first_limits(uint32_t shard_count, const uint8_t hash_key[16]);
/* NULL, or a sentence about the two limits that contradict each other once `policy` is `value`. */
const char *wp_policy_clash(const struct wp_roster *roster, enum wp_policy policy, const char *value);

#endif
