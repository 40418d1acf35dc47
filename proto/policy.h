/* The cluster-wide policies, one row each. Validation, defaults, the feature level gate, the admin API,
 * propagation and the reference page follow from the rows. docs/developer/hacking.md shows how to add one.
 *
 * X(symbol, name, lowest feature level at which it can be set, values, destinations, help)
 *
 * Values:
 *   NUMBER(default,min,max)  The default is written in decimal digits.
 *   CHOICE("a b c")          The first word is the default. Code sees the index of the chosen word.
 *   NUMBER_CHOICE("4 5 6")   Likewise, but code sees the chosen number.
 *   USER, ADDRESS            A username; or a user, team or role. The default is WP_POLICY_NOBODY.
 *
 * Every router has every policy in its roster. Destinations, separated by blanks, say where else it is sent:
 *   ROUTERS                  Nowhere. Code reads the roster through router/reactor/policy.h.
 *   SHARDS(field)            To a field of CommandLimits, and on to the same member of wp_machine_limits,
 *                            which is 0 until the cluster reaches the row's feature level.
 *   SHARDS_MS(field)         Likewise, converted from seconds to milliseconds.
 *   SHARDS_TEXT(field)       Likewise for a USER or ADDRESS. Nobody is the empty string.
 *   GATEWAYS(field)          To a field of AttachReply, when a device connects.
 *   DEVICES(field)           To a field of PrekeysState, when a device connects. */
#ifndef WP_PROTO_POLICY_H
#define WP_PROTO_POLICY_H

#include <stdint.h>

// clang-format off
#define WP_POLICY_TABLE(X, ROUTERS, SHARDS, SHARDS_MS, SHARDS_TEXT, GATEWAYS, DEVICES)                       \
    X(LATE_DEVICE, late_device, 1, CHOICE("now oldest"), ROUTERS,                                            \
        "whether a user's additional device gets only new messages (now) or all stored ones (oldest)")       \
    X(WIPE_ADMINS, wipe_admins, 1, CHOICE("two one"), ROUTERS,                                               \
        "number of administrators, with different login names, required to wipe a device")                   \
    X(PLAIN_INTEGRATIONS, plain_integrations, 1, CHOICE("allow refuse"), ROUTERS,                            \
        "whether integrations may message each other; such messages are not end-to-end encrypted, so "       \
        "routers can read them")                                                                             \
    X(INTEGRATIONS_TO_TEAMS, integrations_to_teams, 1, CHOICE("sealed plain"), ROUTERS,                      \
        "whether integrations' messages to teams of people are encrypted for each member (sealed) or "       \
        "readable by routers (plain: faster, for clusters with only integrations)")                          \
    X(LINK_VALID_MAX, link_valid_max, 2, CHOICE("1d 10m 1h 8h 3d 7d 14d 30d"), ROUTERS,                      \
        "longest time for which a new enrolment link may be valid")                                          \
    X(PIN_LENGTH_MIN, pin_length_min, 1, NUMBER_CHOICE("4 5 6 7 8 9 10 11 12"), DEVICES(pin_length_min),     \
        "minimum length of a new or changed device PIN")                                                     \
    X(PIN_REQUIRED, pin_required, 2, CHOICE("off on"), DEVICES(pin_required),                                \
        "whether a device needs a PIN before it can read or send")                                           \
    X(DIRECT_PATH, direct_path, 2, CHOICE("off on"), ROUTERS,                                                \
        "whether two web apps also exchange messages directly, which shows each the other's IP address")     \
    X(OFFLINE_UNLOCK, offline_unlock, 2, CHOICE("on off"), DEVICES(online_unlock_only),                      \
        "whether the web app can be opened without a network, which delays a lock or wipe until its lease "  \
        "ends")                                                                                              \
    X(TRACE_LANES, trace_lanes, 2, CHOICE("urgent stat routine off"), SHARDS(trace_lanes),                   \
        "lowest lane whose messages are traced for \"wardpostctl message\"")                                 \
    X(DIRECT_GRACE_S, direct_grace_s, 2, NUMBER(900, 10, 28800), ROUTERS,                                    \
        "seconds for which a direct channel outlasts the cluster, and so may not notice a lock")             \
    X(IDLE_LOCK_S, idle_lock_s, 3, NUMBER(300, 30, 28800), DEVICES(idle_lock_s),                             \
        "seconds without use after which the web app locks, if it has a PIN")                                \
    X(DEVICE_KEEP_DAYS, device_keep_days, 5, NUMBER(0, 0, 3650), DEVICES(keep_days),                         \
        "days after which phones and other devices delete a message; 0: each device's own setting")          \
    X(HISTORY_HOURS, history_hours, 5, NUMBER(0, 0, 168), SHARDS(history_hours) DEVICES(history_hours),      \
        "hours of messages that a person's new device shows, plus up to 7 days without a device, at the "    \
        "cost of forward secrecy; 0: none")                                                                  \
    X(SHIFT_HOURS, shift_hours, 5, NUMBER(0, 0, 16), SHARDS(shift_hours) DEVICES(shift_hours),               \
        "hours after which a session on a shared phone ends; needs history_hours; 0: no shared phones")      \
    X(GROUPS_PER_PERSON, groups_per_person, 3, NUMBER(100, 0, 1000), ROUTERS,                                \
        "most groups that a person has started and is still in; 0: nobody can start one")                    \
    X(GROUP_MEMBERS_MAX, group_members_max, 3, NUMBER(50, 2, 250), ROUTERS, "most members of a group")       \
    X(GROUP_IDLE_DAYS, group_idle_days, 3, NUMBER(30, 1, 3650), ROUTERS,                                     \
        "days without a message or change after which a group is removed")                                   \
    X(URGENT_DEADLINE_S, urgent_deadline_s, 4, NUMBER(600, 0, 86400), SHARDS(urgent_deadline_s),             \
        "seconds after which an urgent page that nobody has opened is reported; 0: never")              \
    X(URGENT_CLIMBS, urgent_climbs, 6, CHOICE("off on"), SHARDS(urgent_climbs) DEVICES(urgent_climbs),       \
        "whether a person's urgent page rings again, and goes to the next cover at each deadline, until "    \
        "somebody takes it")                                                                                 \
    X(REROUTE_UNOPENED, reroute_unopened, 5, CHOICE("corrections all"), SHARDS(reroute_unopened),            \
        "which of a system's urgent pages go to the fallback when a device has them but nobody has opened "  \
        "them in time")                                                                                      \
    X(STAT_RING_HOURS, stat_ring_hours, 4, NUMBER(12, 1, 2160), SHARDS(stat_ring_hours),                     \
        "hours after which an unanswered STAT no longer rings telephones, or for new members and holders")   \
    X(RING_AFTER_S, ring_after_s, 4, NUMBER(30, 0, 3600), SHARDS(ring_after_s),                              \
        "seconds after which a person who has not answered a STAT is rung by telephone or pager")            \
    X(TRACE_KEEP_DAYS, trace_keep_days, 2, NUMBER(7, 1, 90), SHARDS(trace_keep_days),                        \
        "days for which a message's trace is kept")                                                          \
    X(STAT_DEADLINE_S, stat_deadline_s, 2, NUMBER(0, 0, 3600), SHARDS(stat_deadline_s),                      \
        "seconds after which an unacknowledged STAT is reported to its sender and the cover; 0: never")      \
    X(AUTO_UPGRADE, auto_upgrade, 6, CHOICE("on off"), ROUTERS,                                              \
        "whether the cluster raises its feature level by itself after an upgrade, which ends any rollback")  \
    X(RINGER, ringer, 4, USER, ROUTERS,                                                                      \
        "the integration as which bridges log in to place calls and send texts")                             \
    X(DEFAULT_COVER, default_cover, 2, ADDRESS, SHARDS_TEXT(default_cover),                                  \
        "the last resort: who is told of an overdue STAT after all other covers")                            \
    WP_POLICY_CONFIG_KEYS(X, SHARDS, SHARDS_MS, GATEWAYS)

/* These are also keys under `limits` in router.yaml, which gives a new cluster its first values. */
#define WP_POLICY_CONFIG_KEYS(X, SHARDS, SHARDS_MS, GATEWAYS)                                                \
    X(mailbox_messages_max, mailbox_messages_max, 1, NUMBER(10000, 1, 10000000),                             \
        SHARDS(mailbox_messages_max), "queued messages per user")                                            \
    X(mailbox_bytes_max, mailbox_bytes_max, 1, NUMBER(67108864, 1 << 16, 1ull << 40),                        \
        SHARDS(mailbox_bytes_max), "queued bytes per user")                                                  \
    X(body_bytes_max, body_bytes_max, 1, NUMBER(1048576, 1, 1572864), SHARDS(body_bytes_max),                \
        "message body size")                                                                                 \
    X(ttl_default_s, ttl_default_s, 1, NUMBER(604800, 1, 31536000),                                          \
        SHARDS_MS(ttl_default_ms) GATEWAYS(ttl_default_s), "default time to live")                           \
    X(ttl_max_s, ttl_max_s, 1, NUMBER(2592000, 1, 31536000), SHARDS_MS(ttl_max_ms),                          \
        "maximum time to live")                                                                              \
    X(seen_ids_max, seen_ids_max, 1, NUMBER(1000000, 1000, 100000000), SHARDS(seen_ids_max),                 \
        "message IDs kept per shard for deduplication")                                                      \
    X(stat_per_minute_max, stat_per_minute_max, 1, NUMBER(60, 0, 1000000), SHARDS(stat_per_minute_max),      \
        "STAT messages per user per minute; 0 = no limit")
// clang-format on

/* Views of the table. X gets every row, in which only the destinations of one kind expand to anything. */
#define WP_POLICY_SKIP(field)
#define WP_POLICY_TO_SHARDS(X, FIELD, MS, TEXT)                                                              \
    WP_POLICY_TABLE(X, , FIELD, MS, TEXT, WP_POLICY_SKIP, WP_POLICY_SKIP)
#define WP_POLICY_TO_GATEWAYS(X, FIELD)                                                                      \
    WP_POLICY_TABLE(X, , WP_POLICY_SKIP, WP_POLICY_SKIP, WP_POLICY_SKIP, FIELD, WP_POLICY_SKIP)
#define WP_POLICY_TO_DEVICES(X, FIELD)                                                                       \
    WP_POLICY_TABLE(X, , WP_POLICY_SKIP, WP_POLICY_SKIP, WP_POLICY_SKIP, WP_POLICY_SKIP, FIELD)
/* Two choices for X: the destinations alone, or as statements that can use the variable `policy`. */
#define WP_POLICY_DESTINATIONS(symbol, name, level, values, to, help) to
#define WP_POLICY_BLOCK(symbol, name, level, values, to, help)                                               \
    {                                                                                                        \
        __attribute__((unused)) const enum wp_policy policy = WP_POLICY_##symbol;                            \
        to                                                                                                   \
    }
/* FIELD(field) for each number that shards get, and TEXT(field) for each string. */
#define WP_POLICY_SHARD_FIELDS(FIELD, TEXT) WP_POLICY_TO_SHARDS(WP_POLICY_DESTINATIONS, FIELD, FIELD, TEXT)

#define WP_POLICY_SYMBOL(symbol, name, level, values, to, help) WP_POLICY_##symbol,
enum wp_policy { WP_POLICY_TABLE(WP_POLICY_SYMBOL, , , , , , ) WP_POLICY_COUNT };

#define WP_POLICY_NOBODY "none"
/* The largest number that is sent: so low that no sum or product of limits overflows. */
#define WP_POLICY_VALUE_MAX (UINT64_C(1) << 40)

enum wp_policy_type {
    WP_POLICY_TYPE_NUMBER,
    WP_POLICY_TYPE_CHOICE,
    WP_POLICY_TYPE_NUMBER_CHOICE,
    WP_POLICY_TYPE_USER,
    WP_POLICY_TYPE_ADDRESS
};

struct wp_policy_row {
    const char *name, *help;
    uint32_t level;
    enum wp_policy_type type;
    const char *words; /* The default, then the other values unless a NUMBER; separated by blanks. */
    uint64_t min, max; /* Of a NUMBER. */
};

extern const struct wp_policy_row wp_policies[WP_POLICY_COUNT];

/* Returns NULL if there is no such policy. */
const struct wp_policy_row *wp_policy_find(const char *name);

#endif
