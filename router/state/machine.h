/* The replicated state machine of one shard: users, devices, mailboxes, cursors, duplicate ids, streams,
 * expiry, teams, and the outbox towards other shards (docs/developer/fanout.md).
 *
 * apply is deterministic (no wall clock, float, hash-iteration order or pointer order), never fails for what
 * a command says (a refusal is a result), and is the only thing that changes replicated state. It sees no
 * socket, no RocksDB and no Raft. Memory holds the whole index (users, devices, cursors, one small row per
 * message); bodies stay in the store.
 *
 * One owner thread. Times are leader times in milliseconds since the epoch, carried in the entry head; the
 * machine uses max(previous, given). */
#ifndef WP_ROUTER_MACHINE_H
#define WP_ROUTER_MACHINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "proto/address.h"
#include "proto/key_parts.h"
#include "proto/mailbox_key.h"
#include "proto/policy.h"
#include "proto/frame.h"
#include "proto/schema.h"
#include "proto/uuid.h"
#include "storage/store.h"

#define WP_LANE_COUNT 3u         /* of messages */
#define WP_SEQUENCE_COUNT 4u     /* of a mailbox: the lanes and the receipts (WP__LANE__RECEIPT) */
#define WP_DEVICES_MAX 16u       /* active devices per user */
#define WP_SET_ASIDE_ATTEMPTS 5u /* deliveries on so many connections, then set aside */
#define WP_WINDOW_MAX 1024u      /* deliveries open per device and lane */

/* A mailbox keeps at most so many times its bounds: beyond, the oldest messages that a device has
 * acknowledged go, whoever else was still to get them. */
#define WP_MAILBOX_KEPT_FACTOR 4u

#ifndef WP_RECEIPTS_MAX        /* a test makes it small */
#define WP_RECEIPTS_MAX 10000u /* rows in the receipts of a mailbox; the oldest goes */
#endif
#define WP_RECEIPT_LIFE_MS (30ull * 24 * 3600 * 1000) /* from the end of the message */
#define WP_TEAMS_MAX 10000u                           /* per shard */
#define WP_TEAM_MEMBERS_MAX 5000u
#define WP_TEAM_BYTES_MAX (256ull << 20) /* envelope of a message times members */
/* Beyond either, a plain message is fanned out if all members are integrations (docs/developer/device.md). */
#define WP_TEAM_COPIES_MAX 256u
#define WP_TEAM_COPIES_BYTES_MAX (4ull << 20) /* envelope times members */
/* Beyond so many rows, or bytes of envelopes times members, appended by one entry a message to a team is
 * refused: what the entry makes must fit into memory, the rows on every replica, the bytes before the sockets
 * of the gateways. */
#define WP_ENTRY_ROWS_MAX 100000u
#define WP_ENTRY_BYTES_MAX (256ull << 20)
#define WP_OUTBOX_BYTES_MAX (64ull << 20) /* per shard; the default of limits.outbox_bytes_max */
#define WP_OUTBOX_KEPT_FACTOR 4u          /* receipts are dropped beyond so many times the bound */
#define WP_GRANTS_MAX 8u                  /* of a user that can still be used */
#ifndef WP_ONE_TIME_KEYS_MAX              /* a test makes it small */
#define WP_ONE_TIME_KEYS_MAX 200u         /* of a device */
#endif

/* The first device of a user decides (docs/developer/device.md). */
enum wp_user_kind {
    WP_USER_INTEGRATION, /* devices with secrets; undecided until the first one */
    WP_USER_AWAITED, /* no device yet, but a grant: a person from now on, unless a device with a secret comes
                        first */
    WP_USER_PERSON,  /* for ever */
};

struct wp_machine;

/* What every replica of a shard must have the same. The policies are state: LIMITS in the log changes
 * them, and what is given at create only holds until the first one. The others never change in a cluster. */
struct wp_machine_limits {
#define WP_LIMIT(field) __typeof__(((Wp__CommandLimits *)0)->field) field;
#define WP_LIMIT_TEXT(field) char field[WP_ADDRESS_SIZE];
    WP_POLICY_SHARD_FIELDS(WP_LIMIT, WP_LIMIT_TEXT) /* one member for each policy in CommandLimits */
    uint64_t inactive_ms;         /* a device unseen for so long stops holding records; 7 days */
    uint64_t outbox_bytes_max;    /* team messages are refused beyond; 0 = WP_OUTBOX_BYTES_MAX */
    uint8_t hash_key[16];         /* of wp_shard_of */
    uint32_t shard_count;         /* 0 = this shard is the only one */
};

/* Loads the shard's state into memory (reads index rows, no bodies). WP_E_CORRUPT, WP_E_IO, WP_E_NOMEM. */
int wp_machine_create(struct wp_store *store, uint32_t shard, const struct wp_machine_limits *limits,
    struct wp_machine **ret_machine);
void wp_machine_destroy(struct wp_machine **machine);

/* --- apply ------------------------------------------------------------------------------------------------
 */

/* What came of one command, in the order of the commands (`ordinal` counts them in the entry from 0). */
struct wp_result {
    uint32_t ordinal;
    uint8_t command; /* enum wp_command_type */
    int error;       /* WP_OK or the refusal */
    union {
        struct { /* SUBMIT: when error is WP_OK and not duplicate, a message stands in the mailbox. `mailbox`
                    is 0 when it went to a team. What to deliver: wp_applied.appended */
            bool duplicate;
            bool locked; /* the recipient is a person who has no usable device */
            uint64_t accepted_ms;
            uint64_t expires_ms;
            uint64_t first_ms;    /* of a keyed duplicate: the time in the id that was accepted */
            uint64_t resend_from; /* with WP_E_RESEND */
            uint64_t mailbox;
            Wp__Lane lane;
            uint64_t sequence;
            struct wp_slice envelope; /* packed; borrowed from the entry */
        } submit;
        struct {               /* SUBMIT_COPIES: some members may have their copies whatever the error is */
            bool locked;       /* one of them is a person who has no usable device */
            uint32_t accepted; /* members */
            uint32_t duplicates;
            uint32_t stale_count;         /* with WP_E_STALE_DEVICES */
            const struct wp_slice *stale; /* their names; borrowed until the next apply */
            uint64_t accepted_ms;         /* the latest; 0: nobody has a copy */
            uint64_t resend_from;         /* with WP_E_RESEND */
        } copies;
        struct { /* ATTACH, DEVICE_ENROL */
            uint64_t mailbox;
            uint32_t device;
            uint64_t epoch;
            bool session_present;
            bool inbox_subscribed;
            bool receipts_subscribed;
            bool notices_subscribed;
            uint32_t set_aside; /* messages not offered in this attachment (WP_SET_ASIDE_ATTEMPTS) */
        } attach;
        struct { /* SUBSCRIBE, DEVICE_ADD, DEVICE_REMOVE, DEVICE_LOCK, SHARE_ASK, DEVICE_WIPE, USER_ADD,
                    GRANT_ADD */
            uint64_t mailbox;
            uint32_t device;
            bool had_receipts, had_notices; /* before a SUBSCRIBE */
        } admin;
        struct { /* EXPIRE */
            uint32_t expired;
            bool more; /* the limit was reached and others are due */
        } expire;
        uint32_t overdue; /* STAT_DUE: deadlines that fired */
        struct {          /* TEAM_*: state after it */
            uint64_t epoch;
            uint32_t members;
            uint32_t changed; /* members that came or went */
        } team;
        const char *group;      /* GROUP: its id; borrowed until the next apply */
        struct {                /* TRANSFER_IN */
            uint64_t watermark; /* everything of the source up to here was applied */
            uint32_t taken;     /* items that were new */
        } transfer;
        struct { /* PREKEYS_PUT */
            uint32_t one_time_left;
            uint32_t one_time_last;
        } prekeys;
        struct { /* PREKEY_TAKE: its part of wp_machine_keys_given */
            uint32_t first;
            uint32_t count;
            uint32_t lacking; /* devices without a key left */
        } taken;
        struct {
            bool was_released;
        } link;
        struct {
            struct wp_slice reply; /* A packed ActReply, borrowed until the next apply. */
        } act;
    };
};

/* A row that came to a mailbox: a message, a member's copy of a team message, or a receipt. In the order in
 * which they came, which is the order to deliver them in. Copies of one team message stand together and share
 * `envelope`. */
struct wp_appended {
    uint64_t mailbox;
    Wp__Lane lane;
    uint64_t sequence;
    uint64_t accepted_ms;
    uint64_t expires_ms;
    uint64_t body; /* number of the shared body; 0: a record of its own, or a receipt */
    struct wp_slice
        envelope; /* packed; borrowed from the entry. Of a receipt: empty, see wp_machine_receipt */
    bool own;     /* The device that wrote it to its own user is not owed it. The row may be gone already. */
};

/* A device that was unseen for long: its owner's other devices have been told with a receipt. */
struct wp_idle {
    uint64_t mailbox;
    uint32_t device;
    uint64_t active_ms;
};

/* A one-time key that was given out. */
struct wp_taken_key {
    uint32_t device; /* number */
    uint32_t id;
    uint8_t key[32];
};

/* A position that left a mailbox otherwise than by acknowledgement (expired, or beyond
 * WP_MAILBOX_KEPT_FACTOR): stop delivering it. */
struct wp_removal {
    uint64_t mailbox;
    Wp__Lane lane;
    uint64_t sequence;
};

enum wp_event_type {
    WP_EVENT_DEVICE_LOCKED, /* Also when it is wiped. */
    WP_EVENT_DEVICE_REMOVED,
    WP_EVENT_MAILBOX_CHANGED, /* Its devices must attach again, to get new rules or inherited messages. */
};

/* A change that concerns connected devices. It takes effect after the answer to the command that made it, and
 * before the answer to the next. */
struct wp_event {
    uint32_t ordinal; /* of that command */
    enum wp_event_type type;
    uint64_t mailbox;
    uint32_t device;
};

struct wp_applied {
    const struct wp_result *results; /* in the arena given to apply */
    uint32_t result_count;
    /* The others are borrowed until the next apply. */
    const struct wp_removal *removals;
    uint32_t removal_count;
    const struct wp_appended *appended;
    uint32_t appended_count;
    const struct wp_idle *idle;
    uint32_t idle_count;
    const struct wp_event *events;
    uint32_t event_count;
    uint64_t digest; /* Of the entry's net writes (storage/batch_digest.h); 0 if it has none. */
};

/* Applies one entry and commits state with (index, term) in one batch. Results live in `arena`. An entry at
 * or below the applied index is skipped with no results; an empty one (a barrier of the log) only moves the
 * applied index. Errors are the store's (the process must stop) or WP_E_NOMEM, which any failed
 * allocation gives, whatever the command made of it. An entry that cannot be decoded is WP_E_CORRUPT: it was
 * checked before it was proposed. After an error memory and store differ: every later call gives the same
 * error. */
int wp_machine_apply(struct wp_machine *machine, uint64_t index, uint64_t term, struct wp_slice entry,
    struct wp_arena *arena, struct wp_applied *ret_applied);

/* --- leader reads: pure, current as of the last apply
 * -------------------------------------------------------- */

struct wp_device_view {
    uint64_t mailbox;
    uint32_t device; /* number in the mailbox */
    uint64_t epoch;
    bool inbox_subscribed;
    bool receipts_subscribed;
    bool notices_subscribed;
    bool is_new;             /* never attached, as far as its epoch tells: there is nothing to resume */
    int barred;              /* WP_E_LOCKED, WP_E_WIPED or WP_E_HELD; WP_OK: it may connect */
    uint64_t barred_ms;      /* since when */
    bool confirmed;          /* it knows */
    const uint8_t *sign_key; /* of an enrolled device, borrowed until the next apply; NULL: it has a secret */
    uint64_t token_ms;       /* of the last token taken */
    uint64_t connection;     /* that it opened */
    uint32_t one_time_left;  /* one-time keys of an enrolled device */
    uint32_t one_time_last;  /* highest id of one that ever came */
    uint64_t until_ms;       /* when a shift device ends; 0: it is none */
    bool has_older_prekey;   /* Its client is older than 0.6.0, or has not connected since feature level 6 began. */
};

/* Why a device cannot get its share, from feature level 3. Such a device is not usable, but it may connect,
 * because it may still be able to deposit the share. The numbers are stored. */
enum wp_share_loss {
    WP_LOSS_NONE,
    WP_LOSS_SHARE, /* No vault has it. */
    WP_LOSS_PROOF, /* The PIN was set or changed in a period that a restore or recovery lost. */
};

/* What the cluster keeps for an enrolled device (router/vault.h has the share itself). */
struct wp_share_view {
    uint64_t mailbox;
    uint32_t device;
    const uint8_t *id;    /* 16 bytes, borrowed until the next apply; NULL: none yet */
    uint64_t wiped_ms;    /* 0 = not wiped */
    const char *asked_by; /* who wanted it wiped and waits for a second one; "" = nobody. Borrowed */
    uint64_t asked_ms;
    enum wp_share_loss loss;
    uint64_t deposited_ms; /* 0: never */
};
/* WP_OK; WP_E_NOT_FOUND: no such device, or it has no keys. */
int wp_machine_share_find(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, struct wp_share_view *ret_view);
/* Whether state names the share `id` of this device, or may come to: not once it names another, or the device
 * is gone. A machine that has not applied the device's own beginning cannot know, and says yes. */
bool wp_machine_share_possible(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, const uint8_t id[16]);
/* Calls `each` for every device that has a share, or had one that was wiped. */
void wp_machine_shares_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_share_view *view), void *context);
/* Another number whenever one of these changed, but for removed devices. */
uint64_t wp_machine_shares_version(const struct wp_machine *machine);

/* Keyed BLAKE2b-256 of a device's secret, for CommandDeviceAdd.secret_hash; `key` as in
 * wp_machine_authenticate. */
#define WP_SECRET_HASH_SIZE 32u
void wp_machine_secret_hash(
    const uint8_t key[32], struct wp_slice secret, uint8_t ret_hash[WP_SECRET_HASH_SIZE]);

/* What stands for the secret of a device that has a certificate: made from the hash of its public key, which
 * is no secret, so that nobody without `key` could say it as a password. */
void wp_machine_certificate_secret(
    const uint8_t key[32], const uint8_t public_key[32], uint8_t ret_secret[32]);

/* Whether the credentials open the device; constant time in the secret. `key` is the 32-byte key of the
 * secret hash. WP_OK or WP_E_AUTH (unknown user, device or wrong secret alike). */
int wp_machine_authenticate(const struct wp_machine *machine, const uint8_t key[32], const char *user,
    const char *device, struct wp_slice secret, struct wp_device_view *ret_view);
int wp_machine_device_find(
    const struct wp_machine *machine, const char *user, const char *device, struct wp_device_view *ret_view);
/* Whether the grant with this key would let `user` enrol a new `device` now. WP_OK with issuer and grant,
 * packed and borrowed until the next apply; WP_E_AUTH (none with this key), WP_E_LINK_USED,
 * WP_E_LINK_EXPIRED (or void), WP_E_EXISTS (a device has the name), WP_E_FULL. */
int wp_machine_grant_find(const struct wp_machine *machine, const char *user, const char *device,
    const uint8_t key[32], uint64_t now_ms, struct wp_slice *ret_issuer, struct wp_slice *ret_grant);
/* How many of the user's enrolment links are neither used, void nor expired. */
uint32_t wp_machine_links_open(const struct wp_machine *machine, const char *user, uint64_t now_ms);
/* Issuers that were created before this time are revoked; 0: none is. */
uint64_t wp_machine_issuers_from_ms(const struct wp_machine *machine);
/* One-time keys that the last entry gave out; until the next apply. */
const struct wp_taken_key *wp_machine_keys_given(const struct wp_machine *machine);
/* Whether the user is a person, or is awaited to be one (enum wp_user_kind). */
bool wp_machine_is_person(const struct wp_machine *machine, const char *user);
/* Whether a plain message, packed `envelope_size` bytes, may get into the log: WP_OK; to a person
 * WP_E_NOT_SEALED, or WP_E_NO_DEVICE when there is none to seal for. To a team WP_E_NOT_SEALED says that each
 * member is to get a copy of their own, WP_E_DENIED that the sender is no member, WP_E_BODY_TOO_LARGE that
 * the copies would be. WP_E_NOT_FOUND: there is no such user or team. */
int wp_machine_plain_check(
    const struct wp_machine *machine, const Wp__Header *header, uint64_t envelope_size);
/* A number that changes with the team's members, if a message of this size is worth a fan-out; else 0. */
uint64_t wp_machine_team_stamp(const struct wp_machine *machine, const char *team, uint64_t envelope_size);
/* The team's stamp if this is a STAT and the team has no member to get it, from feature level 3; else 0. */
uint64_t wp_machine_empty_team_stamp(const struct wp_machine *machine, const Wp__Header *header);
/* Whether the user is known to be an integration, and so receives plain bodies. */
bool wp_machine_is_integration(const struct wp_machine *machine, const char *user);
/* Likewise, but also if it has been deactivated. */
bool wp_machine_was_integration(const struct wp_machine *machine, const char *user);
/* When a former integration was last invited to enrol; 0: not since the machine was loaded. */
uint64_t wp_machine_converted_ms(const struct wp_machine *machine);
/* Appends the packed Devices (device.proto) of the user, with the one-time keys in `taken`. WP_OK,
 * WP_E_NOT_FOUND or WP_E_NOMEM. */
int wp_machine_devices_pack(const struct wp_machine *machine, const char *user,
    const struct wp_taken_key *taken, uint32_t taken_count, struct wp_buffer *out);
/* Appends to a user's packed Devices what only this new device of theirs is told. WP_OK or WP_E_NOMEM. */
int wp_machine_secrets_pack(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, struct wp_buffer *out);
/* The key part that is delivered to a device: its own, or else one for a mailbox key that it has. NULL: none. */
const struct wp_key_part *wp_machine_key_part(
    const struct wp_machine *machine, const struct wp_key_parts *parts, uint64_t number, const char *name);
/* A person's mailbox keys, the current one first. There are none unless the policy history_hours is set. */
struct wp_history_view {
    uint64_t created_ms; /* of the current one */
    uint32_t count;
    struct {
        uint64_t id;
        uint8_t salt[WP_MAILBOX_SALT_SIZE];
    } keys[WP_MAILBOX_KEYS_MAX];
};
void wp_machine_history_view(
    const struct wp_machine *machine, const char *user, struct wp_history_view *ret_view);
/* Of a device that exists. It borrows from the machine until the next apply. */
Wp__HistoryState wp_machine_history_state(const struct wp_machine *machine, uint64_t number, uint32_t device);
/* Whether the leader is to propose HISTORY_TRIM, or SHIFT_END for all devices. */
bool wp_machine_history_trim_due(const struct wp_machine *machine, bool is_space_short, uint64_t now_ms);
bool wp_machine_shift_due(const struct wp_machine *machine, uint64_t now_ms);
/* Whether a message with this id was accepted from the device, as far as is applied here and known still. */
bool wp_machine_accepted(
    const struct wp_machine *machine, struct wp_slice user, struct wp_slice device, const Wp__Header *header);
bool wp_machine_user_exists(const struct wp_machine *machine, const char *user);
/* Whether the user exists and is not deactivated. */
bool wp_machine_user_active(const struct wp_machine *machine, const char *user);
/* The name that belongs to a mailbox number; NULL when there is none. */
const char *wp_machine_mailbox_user(const struct wp_machine *machine, uint64_t mailbox);

/* Next message that `device` still has to get in `lane` at a position > after: not passed, not acknowledged,
 * not set aside, not expired at `now_ms`. False when there is none. O(log n) or better. */
struct wp_pending {
    uint64_t sequence;
    uint64_t expires_ms;
    uint32_t size;
    bool sent_before; /* goes out with DUP */
    bool notice;      /* in the lane of the receipts */
    uint64_t body;    /* number of the shared body; 0: a record of its own, or a receipt */
    uint64_t pack;    /* The number of the RecordPack that stands in for its own record, or 0. */
};
bool wp_machine_next_pending(const struct wp_machine *machine, uint64_t mailbox, uint32_t device,
    Wp__Lane lane, uint64_t after, uint64_t now_ms, struct wp_pending *ret_pending);

/* A receipt that is kept; `person` is borrowed until the machine ends. WP_E_NOT_FOUND when it left. */
struct wp_receipt_view {
    uint8_t id[16]; /* zero with WP__RECEIPT_STATE__IDLE */
    const char *person;
    Wp__ReceiptState state;
    int error;
    uint64_t time_ms;
    uint64_t expires_ms;
};
int wp_machine_receipt(
    const struct wp_machine *machine, uint64_t mailbox, uint64_t sequence, struct wp_receipt_view *ret_view);

/* Earliest expiry of any message kept, UINT64_MAX when none: propose EXPIRE when leader time is past it. A
 * lower bound. */
uint64_t wp_machine_expiry_due_ms(const struct wp_machine *machine);

/* How far back the duplicate window reaches at `now_ms`: 24 h unless it had to shrink. For the metric. */
uint64_t wp_machine_seen_window_ms(const struct wp_machine *machine, uint64_t now_ms);
/* How many lanes, from routine upwards, that window and the outbox have no room for. */
void wp_machine_lanes_refused(
    const struct wp_machine *machine, uint64_t now_ms, uint32_t *ret_by_window, uint32_t *ret_by_outbox);

/* Whether the machine was never told its limits, or others than `limits` by a roster older than `version`:
 * propose LIMITS. */
bool wp_machine_limits_due(
    const struct wp_machine *machine, uint64_t version, const struct wp_machine_limits *limits);

/* The feature level that the shard's log has reached. */
uint32_t wp_machine_level(const struct wp_machine *machine);

/* Whether a device was unseen for long and its owner was not told yet: propose IDLE_CHECK. O(devices). */
bool wp_machine_idle_due(const struct wp_machine *machine, uint64_t now_ms);

/* What was given up, for the operator to see. */
enum wp_drop {
    WP_DROP_RECEIPT_OUTBOX,    /* a receipt: the outbox was over its bound */
    WP_DROP_RECEIPT_DISPLACED, /* the oldest receipt of a sender with WP_RECEIPTS_MAX, for a newer one */
    WP_DROP_RECEIPT_OLD,       /* a receipt that no device took in WP_RECEIPT_LIFE_MS */
    WP_DROP_CHANGES,           /* a page whose events its sender never confirmed left the ledger */
    WP_DROP_REPEAT_KEY,        /* a repeat key's first page, for a later one with other content */
    WP_DROP_COPY_REFUSED,      /* a member's copy of a team message: no such user, or no room */
    WP_DROP_COPY_EXPIRED,      /* a member's copy that came after its expiry */
    WP_DROP_MESSAGE_TRIMMED,   /* a message that one device has, for those that lag behind */
    WP_DROP_STAT_FORGOTTEN,    /* the trace of an unacknowledged STAT: the shard had too many */
    WP_DROP_HISTORY,           /* a row of history before its time: space was short */
    WP_DROP_COUNT
};

struct wp_machine_totals {
    uint64_t users, devices, messages, bytes;
    uint64_t held;        /* devices */
    uint64_t shares_lost; /* devices that are not wiped and cannot get their share */
    uint64_t receipts;    /* rows kept */
    uint64_t bodies;      /* shared */
    uint64_t teams;
    uint64_t outbox_items;
    uint64_t outbox_pushed; /* items that were ever pending, since the machine was created or loaded */
    uint64_t outbox_bytes;
    uint64_t drops[WP_DROP_COUNT]; /* since the machine was created */
};
void wp_machine_totals(const struct wp_machine *machine, struct wp_machine_totals *ret_totals);

/* Calls `each` for every user in name order. */
struct wp_user_view {
    const char *user;
    uint64_t mailbox;
    uint64_t created_ms;
    uint64_t queued[WP_LANE_COUNT];
    uint64_t queued_bytes;
    struct wp_bytes *profile; /* For wp_profile_unpack (directory.h); NULL: none. Retain it to keep it. */
    uint32_t devices;
    uint64_t deactivated_ms;      /* 0: active */
    const char *cover;            /* in effect; empty: none */
    const char *former_cover;     /* who is still named, but has left; empty: none */
    bool integration;             /* it has a device with a secret or certificate */
    const uint8_t *directory_key; /* WP_UUID_SIZE bytes; NULL: it is not linked to the staff directory */
    uint64_t left_ms;             /* since when its account there is disabled or gone; 0: it is not */
    bool off_duty, signed_out;
    uint32_t usable, held, shares_lost; /* of its devices */
    uint64_t barred_ms;                 /* since when self-service is refused; 0: it is not */
};
void wp_machine_users_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_user_view *view), void *context);

/* What an enrolled device's latest prekey says about its client. All zero without a prekey. */
struct wp_client_release {
    uint32_t level;                  /* The highest feature level that it is known to support. */
    char name[WP_VERSION_TEXT_SIZE]; /* Empty if it is older than 0.6.0, as far as the prekey shows. */
};

/* Calls `each` for every device of `user` that is not removed; WP_E_NOT_FOUND without the user. */
struct wp_device_detail {
    const char *device;
    uint32_t number;
    uint64_t created_ms;
    uint64_t epoch;
    uint64_t active_ms; /* the last sign of life as it is stored: up to an hour early */
    uint64_t seen_ms;   /* the same, but exact; 0 if there was none since this replica was loaded */
    bool inbox_subscribed;
    bool receipts_subscribed;
    bool inactive;      /* as of the last command that looked at the mailbox */
    bool enrolled;      /* it has keys */
    bool of_bridge;     /* see wp_device_is_bridge */
    uint64_t locked_ms; /* 0 = not locked */
    bool share_lost;
    uint64_t confirmed_ms; /* when it confirmed its lock or wipe; 0 = not yet */
    uint32_t one_time_left;
    uint64_t pending[WP_SEQUENCE_COUNT];
    uint64_t set_aside;
    uint64_t until_ms; /* when a shift device ends; 0: it is none */
    struct wp_client_release release;
    bool is_usable;  /* It is not locked, wiped or held, and has its share. */
    bool is_refused; /* Its client is too old for the feature level. */
};
int wp_machine_devices_each(const struct wp_machine *machine, const char *user,
    void (*each)(void *context, const struct wp_device_detail *detail), void *context);

/* --- teams */

struct wp_team_view {
    const char *team;
    const char *name;  /* for display; "": none */
    const char *phone; /* "": none */
    uint64_t created_ms;
    uint64_t epoch;
    uint32_t members;
    bool open;                    /* users who are not members may send to it */
    bool had_person;              /* as a member, now or earlier */
    const uint8_t *directory_key; /* as in struct wp_user_view */
};
/* Calls `each` for every team in name order. */
void wp_machine_teams_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_team_view *view), void *context);
/* WP_E_NOT_FOUND without the team. */
int wp_machine_team_find(const struct wp_machine *machine, const char *team, struct wp_team_view *ret_view);
/* Whether the team exists and `user` is a member, or it is open. */
bool wp_machine_may_send(const struct wp_machine *machine, const char *team, const char *user);
/* Whether the user is a member because the team's directory group listed it. */
bool wp_machine_member_synced(const struct wp_machine *machine, const char *team, const char *user);
bool wp_machine_is_member(const struct wp_machine *machine, const char *team, const char *user);
/* Calls `each` for every member of `team` in name order; WP_E_NOT_FOUND without the team. */
int wp_machine_members_each(const struct wp_machine *machine, const char *team,
    void (*each)(void *context, const char *user), void *context);

/* --- outbox: what this shard owes to others */

struct wp_outbox_view {
    uint64_t first;     /* oldest item pending; last + 1 when there is none */
    uint64_t last;      /* newest item ever */
    uint64_t bytes;     /* of the items pending */
    uint32_t receipts;  /* pending receipts */
    uint64_t team_last; /* newest message to a team, pending or not; 0: none since the start */
};
/* False when `destination` is no other shard. */
bool wp_machine_outbox(
    const struct wp_machine *machine, uint32_t destination, struct wp_outbox_view *ret_view);
/* Packed OutboxItem of a pending sequence, and how many receipts it is (0: a team message); empty when it is
 * not pending. Borrowed until the next apply. */
struct wp_slice wp_machine_outbox_item(
    const struct wp_machine *machine, uint32_t destination, uint64_t sequence, uint32_t *ret_receipts);
/* What this shard has of the outbox of `source`. */
uint64_t wp_machine_taken(const struct wp_machine *machine, uint32_t source);

#define WP_RULE_NAMES_MAX 64u /* in each list of an integration's rules */
/* Packed Rules of a user (NULL: nobody), borrowed until the next apply; empty: none. */
struct wp_slice wp_machine_rules(const struct wp_machine *machine, const char *user);

/* --- audit chain (docs/operator/audit.md) */

struct wp_audit_view {
    uint64_t first; /* oldest record kept */
    uint64_t last;  /* newest; 0 = none */
    uint8_t hash[32];
    uint64_t since_ms; /* as in struct wp_witness; set by wp_machine_audit_head */
};
void wp_machine_audit_head(const struct wp_machine *machine, struct wp_audit_view *ret_view);

/* XXH3 of all replicated state in key order, for comparing replicas and restarts. Reads everything: tests and
 * tools only. */
int wp_machine_hash(struct wp_machine *machine, uint64_t *ret_hash);

#endif
