/* What the files of the state machine share. Private to router/machine*.c; everybody else reads machine.h.
 *
 * Memory mirrors the store: what an entry changes in memory it also puts into the one batch of the entry,
 * rows that change several times (mailboxes, cursors, streams) once at its end (machine_flush.c). After an
 * error in the middle of an entry the two differ; the machine then refuses every further entry with that
 * error. */
#ifndef WP_ROUTER_MACHINE_INNER_H
#define WP_ROUTER_MACHINE_INNER_H

#include "base/names.h"
#include "proto/key_parts.h"
#include "proto/profile.h"
#include "proto/ring.h"
#include "proto/shift.h"
#include "router/state/command.h"
#include "router/state/records/epoch.h"
#include "router/state/audit/journal.h"
#include "router/state/paging/paging.h"
#include "router/state/records.h"
#include "router/state/store/pack.h"
#include "router/state/store/shared_index.h"
#include "router/state/tables/bodies.h"
#include "router/state/tables/expiry.h"
#include "router/state/tables/intern.h"
#include "router/state/tables/mailbox.h"
#include "router/state/tables/outbox.h"
#include "router/state/tables/seen.h"
#include "router/state/tables/stream.h"

#define WP_INDEX_SIZE_MAX                                                                                    \
    (12u * 12u + 18u + 2u + WP_NAME_SIZE_MAX) /* RecordIndex: twelve numbers, id, sender */
#define WP_DEVICE_DIRTY_RECORD 1u
#define WP_DEVICE_DIRTY_CURSOR(lane) (2u << (lane))

/* What an enrolled device has in place of a secret (machine_prekeys.c). */
struct wp_one_time {
    uint32_t id;
    uint8_t key[32];
};
/* Which share of its store key the cluster keeps for a device, and who may have it (machine_share.c). */
struct wp_share {
    bool named; /* `id` and `proof` are there */
    uint8_t id[16];
    uint8_t proof[32];
    uint8_t proof_before[32]; /* counts too until `proof` was used: the device may not have heard that it
                                 changed */
    bool changed;             /* there is one */
    uint32_t wrong;           /* proofs since the last right one */
    uint64_t wiped_ms;
    uint64_t asked_ms; /* when the first administrator wanted it wiped */
    char asked_by[WP_NAME_SIZE_MAX + 1];
    bool asked_by_helpdesk; /* From feature level 4: only an administrator can confirm that request. */
    uint8_t loss; /* enum wp_share_loss; none once it is wiped */
    uint64_t deposited_ms;
};

struct wp_enrolled {
    uint8_t sign_key[32];
    uint64_t key_id;
    struct wp_bytes *chain;  /* packed Chain */
    struct wp_bytes *prekey; /* packed Signed; NULL = none yet */
    uint32_t one_time_last;  /* highest id that ever came */
    uint32_t one_time_count;
    struct wp_one_time *one_time; /* ascending by id */
    bool reports_pages;           /* As its prekey says. */
    bool sends_acts;              /* Likewise. */
    struct wp_share share;
    struct wp_device_push *push; /* NULL: it has never reported a subscription (push.h) */
    uint64_t until_ms;           /* When a shift device ends; 0: it is a personal device. */
    bool has_history;            /* It was given the earlier mailbox keys (history.h). */
    uint64_t replay_tails[WP_SEQUENCE_COUNT]; /* With history, the last positions when it enrolled; else 0. */
    struct wp_bytes *secrets;                 /* GrantTerms.secrets, until it has a prekey; NULL: none. */
    uint32_t warnings;                        /* How many have been given of `until_ms`. */
    uint32_t former_count;
    uint64_t former_key_ids[WP_EXTENSIONS_MAX]; /* Of the certificates that extensions have replaced. */
};

/* Whether the device can open a key part that was made for this certificate. */
static inline bool wp_enrolled_has_key(const struct wp_enrolled *enrolled, uint64_t key_id)
{
    bool found = enrolled->key_id == key_id;
    for (uint32_t i = 0; i < enrolled->former_count && !found; i++) {
        found = enrolled->former_key_ids[i] == key_id;
    }
    return found;
}

/* Permission to enrol one device. Used ones are remembered for a while, so that nobody wonders. */
struct wp_grant {
    uint8_t key[32];
    uint64_t expires_ms;
    bool used;
    bool voided;             /* with `used`: it was withdrawn, and enrolled nothing */
    uint32_t replaces;       /* number of the device that its use removes; 0: none */
    struct wp_bytes *issuer; /* packed Signed; NULL once used */
    struct wp_bytes *grant;
    struct wp_bytes *terms; /* packed GrantTerms; NULL: it has none, or is used */
    uint8_t kinds;          /* enum wp_grant_kind, as the terms say */
};
enum wp_grant_kind { WP_GRANT_SELF_SERVICE = 1, WP_GRANT_SHIFT = 2 };

struct wp_device {
    uint32_t number;
    uint8_t dirty; /* WP_DEVICE_DIRTY_* */
    bool inbox_subscribed;
    bool receipts_subscribed;
    bool notices_subscribed;
    bool acknowledges; /* its user can acknowledge a STAT on it */
    bool held;         /* refused until it is released (commands/hold.c) */
    bool leaver_lock;  /* it is locked only because its owner left (commands/directory.c) */
    bool pin_lock;     /* From feature level 5: it is locked only because of wrong PINs. */
    bool of_bridge;    /* it was one of a bridge's two devices when the other was removed */
    bool warned;       /* its owner was told that it is idle */
    bool inactive;     /* holds no records; kept current by wp_mailbox_touch */
    uint64_t created_ms;
    uint64_t active_ms;
    uint64_t seen_ms; /* active_ms, but exact. It is neither stored nor hashed, and is 0 after a load. */
    uint64_t epoch;
    uint64_t locked_ms;           /* 0 = not locked */
    uint64_t confirmed_ms;        /* when it confirmed its lock or wipe; 0 = not yet */
    uint64_t token_ms;            /* of the last token taken */
    uint64_t connection;          /* that it opened */
    struct wp_enrolled *enrolled; /* NULL: it has a secret */
    uint8_t secret_hash[WP_SECRET_HASH_SIZE];
    struct wp_cursor cursors[WP_SEQUENCE_COUNT];
    char name[]; /* NUL-terminated */
};

/* Whether the device is subscribed to a row with this state in the lane of the receipts. */
static inline bool wp_device_wants(const struct wp_device *device, uint32_t state)
{
    return wp_receipt_is_notice(state) ? device->notices_subscribed : device->receipts_subscribed;
}

/* The objectGUID or entryUUID of a user's account or a team's group in the staff directory. */
struct wp_directory_key {
    bool set;
    uint8_t bytes[WP_UUID_SIZE];
};

/* Anything but 16 bytes is no key. */
static inline struct wp_directory_key wp_directory_key_of(ProtobufCBinaryData packed)
{
    struct wp_directory_key key = {.set = packed.len == WP_UUID_SIZE};
    if (key.set) {
        memcpy(key.bytes, packed.data, sizeof key.bytes);
    }
    return key;
}

struct wp_mailbox {
    struct wp_mailbox *dirty_next;
    bool dirty;        /* on the dirty list */
    bool dirty_record; /* RecordMailbox changed */
    bool dirty_user;   /* RecordUser changed */
    uint8_t user_size;
    uint8_t kind;                /* enum wp_user_kind */
    struct wp_bytes *rules;      /* packed Rules of an integration; NULL: none */
    struct wp_bytes *tombstones; /* see tombstones.h; NULL: none */
    struct wp_bytes *profile;    /* Name, title and so on (commands/profile.c); NULL: none. */
    Wp__RecordHistory *history;  /* See history.h; NULL: the person has no mailbox key. */
    Wp__RecordSignIns *sign_ins; /* See sign_ins.h; NULL: none. */
    uint8_t grant_count;
    uint32_t number;
    uint32_t next_device;
    uint32_t device_count;
    struct wp_device **devices; /* in the order of their numbers */
    struct wp_grant *grants;    /* in no order */
    uint64_t created_ms;
    uint64_t epoch_floor;
    uint64_t deactivated_ms;  /* 0: active */
    uint64_t reused_ms;       /* when the name passed to its present holder; 0: it never had another */
    uint32_t reused_device;   /* next_device at that time */
    uint64_t bytes;           /* of all messages kept */
    uint64_t inactive_due_ms; /* no device turns inactive before */
    struct wp_lane lanes[WP_SEQUENCE_COUNT];
    struct wp_directory_key directory_key;
    uint64_t left_ms; /* since when its directory account is disabled or gone; 0: it is not */
    /* Not replicated (recall.h): only positions up to these can have reached a device. */
    uint64_t exposed[WP_LANE_COUNT];
    uint64_t exposed_term; /* in which that holds */
    char user[];           /* NUL-terminated */
};

struct wp_team_seat {
    uint32_t user;   /* interned */
    bool person;     /* as far as this shard has heard (paging/staff.c) */
    bool synced;     /* the team's directory group listed the member */
    bool owner;      /* of a group */
    uint32_t joined; /* as in RecordMember */
};

/* What a group has beyond a team (groups.h). */
struct wp_team_group {
    uint64_t active_ms;
    struct wp_bytes *changes; /* RecordGroup.changes; NULL only while it is being created */
    uint32_t placement;
    char creator[WP_NAME_SIZE_MAX + 1];
};

struct wp_team {
    uint64_t epoch;
    uint64_t created_ms;
    struct wp_team_seat *members; /* ascending by name */
    struct wp_team_group *group;  /* NULL: it is not a group */
    uint32_t person_count;
    uint32_t member_count;
    uint32_t member_capacity;
    bool open; /* users who are not members may send to it */
    bool had_person;
    struct wp_directory_key directory_key;
    char phone[WP_PROFILE_PHONE_MAX + 1];
    char *display_name; /* NULL: none */
    uint8_t name_size;
    char name[]; /* NUL-terminated */
};

/* A message that ended, or a device that is idle: told to `sender` at the end of the entry. Names are
 * borrowed for as long as the entry. */
struct wp_ended {
    uint32_t destination; /* shard of `sender` */
    uint32_t ordinal;
    struct wp_slice sender;
    struct wp_slice person;
    struct wp_slice ledger_entry; /* with PAGE_ACCEPTED */
    uint8_t id[WP_UUID_SIZE];
    uint8_t state; /* Wp__ReceiptState */
    int16_t error;
    uint64_t time_ms;
    /* Further members of a team for whom the same holds: a list in wp_machine.ended_others. */
    uint32_t other_count, first_other, last_other;
};

struct wp_ended_other {
    struct wp_slice person;
    uint32_t next; /* Its place in wp_machine.ended_others. */
};

#define WP_DELIVERIES_OPEN_MAX 256u

/* Messages to delete that follow each other without a gap. */
struct wp_delete_run {
    struct wp_mailbox *mailbox; /* NULL = none */
    uint32_t lane;
    bool records; /* with records of their own */
    uint64_t from;
    uint64_t to;
};

struct wp_machine {
    struct wp_store *store;
    uint32_t shard;
    int failed; /* error that stopped the machine */
    struct wp_machine_limits limits;
    bool limits_known; /* from the log */
    uint64_t limits_version;
    uint32_t level;                       /* the feature level that the log has reached */
    uint32_t record_levels[WP_KEY_END];   /* by tag: the level that a record needs (records.h) */
    struct lane_expected *lanes_expected; /* while loading: (mailbox - 1) * WP_SEQUENCE_COUNT + lane */
    struct wp_machine_epoch epoch;
    uint64_t applied_index;
    uint64_t time_ms;
    Wp__CommandTimeSet correction; /* The last one (retime.h). */
    int64_t step_ms;               /* By which that one moved the time. */
    uint64_t peak_ms;              /* The latest time from which any correction began, */
    int64_t peak_total_ms;         /* and the total of the corrections before that one. */

    struct wp_names users;
    struct wp_names bridge_users; /* An index of those that may have a bridge's devices; not replicated. */
    struct wp_mailbox **mailboxes; /* number - 1 */
    uint32_t mailbox_count;
    uint32_t mailbox_capacity;
    struct wp_names streams;
    struct wp_names rates;
    struct wp_seen *seen;
    struct wp_expiry expiry;
    struct wp_intern intern;
    struct wp_names aliases; /* this and the next two: intake/intake.h */
    struct wp_names watches;
    struct wp_page_ledger *ledger;
    struct wp_names teams;
    uint32_t group_count; /* of `teams` */
    struct wp_bodies bodies;
    struct wp_shared_indexes shared_indexes;
    struct wp_packs packs;
    uint64_t body_last; /* highest number given out, to a body or a pack */
    struct wp_outbox outbox;
    struct wp_audit_view audit;
    struct wp_journal_head journal;
    uint64_t issuers_from_ms; /* issuers that were created earlier are revoked */
    uint64_t held;            /* devices */
    uint64_t shares_lost;     /* devices */
    struct wp_traces traces;
    struct wp_alerts alerts;
    struct wp_reports reports;
    struct wp_floods floods;
    struct wp_cover fallback;      /* From feature level 4. */
    struct wp_names covers;        /* struct wp_covers by address */
    struct wp_names roles;         /* struct wp_role (roles.h) */
    struct wp_names holdings;      /* Wp__RecordHolding by role, of this shard's users */
    struct wp_names removed_roles; /* Wp__RecordRole by name */
    uint32_t last_role_generation; /* The highest that any role has had; 0 below feature level 6. */
    struct wp_names rings[WP_RING_CHANNELS]; /* Wp__RecordRing by address */
    uint64_t roles_due_ms;         /* A lower bound of the next change of a holder; not replicated. */
    uint64_t duty_due_ms;          /* A lower bound of every end of off duty; not replicated. */
    uint64_t warning_due_ms;       /* The same as the next, for the warnings before those ends. */
    uint64_t shift_due_ms;         /* A lower bound of the end of every shift device, or 0; not replicated. */
    uint64_t history_trim_ms;      /* When HISTORY_TRIM is next due; not replicated. */
    uint32_t histories;            /* Mailboxes that have a key. */
    uint64_t receipts;             /* rows kept */
    uint64_t drops[WP_DROP_COUNT]; /* not replicated: for the operator */
    uint64_t messages;
    uint64_t bytes;
    uint64_t devices;
    uint32_t persons;         /* users that are not WP_USER_INTEGRATION */
    uint64_t converted_ms;    /* not replicated: wp_machine_converted_ms */
    struct wp_names refusals; /* Wp__RecordRefusals by user */
    uint64_t shares_version;  /* not replicated: grows when a share or a wipe changes */

    /* The entry being applied. */
    struct wp_state_batch *batch;
    struct wp_mailbox *dirty_mailboxes;
    struct wp_buffer dirty_streams; /* struct wp_stream * */
    struct wp_buffer seen_ids;      /* as RecordSeen.ids */
    uint64_t seen_bucket;
    uint64_t entry_index;
    uint64_t entry_term;
    uint32_t ordinal; /* of the command being applied */
    struct wp_delete_run run;
    struct wp_buffer removals;     /* struct wp_removal */
    struct wp_buffer appended;     /* struct wp_appended */
    uint64_t appended_bytes;       /* of their envelopes */
    struct wp_buffer idle;         /* struct wp_idle */
    struct wp_buffer events;       /* struct wp_event */
    struct wp_buffer taken;        /* struct wp_taken_key */
    struct wp_buffer recalled;     /* struct wp_recalled */
    struct wp_buffer ended;        /* struct wp_ended */
    struct wp_buffer ended_others; /* receipt.c */
    /* By a hash of the message id: 1 + the place in `ended` of a delivery that other members may join. */
    uint32_t deliveries_open[WP_DELIVERIES_OPEN_MAX];
    uint32_t deliveries_from; /* Those before this place take no further members. */
    struct wp_buffer item;         /* an outbox item being packed */
    struct wp_buffer scratch;      /* a value on its way into the batch */
    struct wp_arena arena;         /* of one command */
    struct wp_arena entry_arena;   /* envelopes that the entry made */
    struct wp_arena deferred_arena; /* of one deferred page that starts */
    struct wp_key_parts key_parts; /* of the message being looked at */
};

static inline void wp_machine_shift_note(struct wp_machine *machine, const struct wp_enrolled *enrolled)
{
    if (enrolled->until_ms == 0) {
        return;
    }
    if (machine->shift_due_ms == 0 || enrolled->until_ms < machine->shift_due_ms) {
        machine->shift_due_ms = enrolled->until_ms;
    }
    uint64_t warning_ms = wp_shift_warning_ms(enrolled->until_ms, enrolled->warnings);
    if (machine->warning_due_ms == 0 || warning_ms < machine->warning_due_ms) {
        machine->warning_due_ms = warning_ms;
    }
}

/* When a message id was made. One that is still in use from before the time was set back is dated anew: some
 * of its copies may have been accepted, so the others must not be refused. */
static inline uint64_t wp_machine_id_time_ms(const struct wp_machine *machine, const uint8_t id[WP_UUID_SIZE])
{
    uint64_t made_ms = wp_uuid7_time_ms(id), moved_ms = made_ms + (uint64_t)machine->step_ms;
    if (made_ms <= machine->time_ms + WP_SEEN_AHEAD_MAX_MS || made_ms > machine->peak_ms + WP_SEEN_AHEAD_MAX_MS) {
        return made_ms;
    }
    if (machine->step_ms < 0 && moved_ms <= machine->correction.time_ms + WP_SEEN_AHEAD_MAX_MS) {
        return moved_ms;
    }
    return made_ms + (uint64_t)(machine->correction.total_ms - machine->peak_total_ms);
}

/* --- machine_flush.c: records into the batch ---------------------------------------------------------------
 */

void wp_machine_mailbox_dirty(struct wp_machine *machine, struct wp_mailbox *mailbox);
void wp_machine_device_dirty(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device, uint8_t what);
/* RecordMessage, under the key of a message or of a shared body. */
int wp_machine_put_record(struct wp_machine *machine, const struct wp_key *key, uint64_t accepted_ms,
    uint64_t expires_ms, struct wp_slice envelope);
/* A deep copy, to be freed with protobuf_c_message_free_unpacked. NULL: out of memory. */
void *wp_record_copy(const ProtobufCMessage *record);
/* Packs `message` into the scratch buffer and puts it. WP_OK or WP_E_NOMEM. */
int wp_machine_put_packed(
    struct wp_machine *machine, const struct wp_key *key, const ProtobufCMessage *message);
/* Packs a row as RecordIndex into `room`. */
struct wp_slice wp_machine_index_pack(
    const struct wp_machine *machine, const struct wp_row *row, uint8_t room[WP_INDEX_SIZE_MAX]);
/* The row that a stored RecordIndex describes. WP_OK, WP_E_CORRUPT or WP_E_NOMEM. */
int wp_machine_index_read(
    struct wp_machine *machine, const Wp__RecordIndex *record, uint64_t sequence, struct wp_row *ret_row);
/* RecordIndex of a row that is in no shared record; `is_new`: the first one. */
void wp_machine_put_index(struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row, bool is_new);
int wp_machine_put_rate(struct wp_machine *machine, const struct wp_rate *rate);
int wp_machine_put_seen(
    struct wp_machine *machine, uint64_t bucket, uint64_t sender, const uint8_t id[WP_UUID_SIZE]);
/* Deletes the index of a message that leaves its lane, and its record unless it shares a body, joining
 * neighbours into ranges. */
void wp_machine_delete_message(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row);
/* Everything still owed to the batch. */
int wp_machine_flush(struct wp_machine *machine);

/* --- machine_holding.c: who holds a message, and when it goes
 * ------------------------------------------------- */

/* Notes devices that turned inactive by machine time and drops what only they held. First step of every
 * command that looks at a mailbox. */
void wp_mailbox_touch(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* The device showed itself. */
void wp_mailbox_device_active(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);
/* Stores a change to a row that is kept. */
void wp_mailbox_row_changed(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row);
/* Erases the row from memory and store. */
void wp_mailbox_drop(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index);
/* Erases the row and tells the caller of apply that nobody gets it any more. WP_OK or WP_E_NOMEM. */
int wp_mailbox_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index);
/* Keeps what slow devices hold within WP_MAILBOX_KEPT_FACTOR times the bounds. WP_OK or WP_E_NOMEM. */
int wp_mailbox_trim(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* Whether a device acknowledged the row and no other holds it. */
bool wp_mailbox_row_is_free(const struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row);
/* The device is no longer owed the row, although it has not acknowledged it. WP_OK or WP_E_NOMEM. */
int wp_device_row_settle(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device,
    uint32_t lane, uint64_t sequence);
/* Drops the row when it is free, unless it is history. */
bool wp_mailbox_drop_if_free(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index);
/* The same for every message kept. */
void wp_mailbox_sweep(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* `author` wrote the message that was just appended to its own mailbox, and counts as having acknowledged it.
 */
int wp_mailbox_own_settle(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_device *author);
/* What counts against the bounds: what the most advanced active device still has to get. */
void wp_mailbox_backlog(const struct wp_mailbox *mailbox, uint64_t *ret_messages, uint64_t *ret_bytes);
/* Whether the bounds leave room for a message of `size` bytes: WP_OK or WP_E_MAILBOX_FULL. */
int wp_mailbox_room(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint64_t size);
/* A new row at the tail of a sequence, which the caller of apply is told of; `row` has everything but
 * `sequence`, which is set. With `envelope` (borrowed from the entry) its record is put too, unless the row
 * names a shared body, which it holds from now on. WP_OK or WP_E_NOMEM. */
int wp_mailbox_append(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope);
/* Whether a heap entry is a message still kept, and where. */
bool wp_machine_expiry_row(const struct wp_machine *machine, const struct wp_expiry_entry *entry,
    struct wp_mailbox **ret_mailbox, uint32_t *ret_lane, uint32_t *ret_index);

/* --- machine_ahead.c: hints that change nothing
 * --------------------------------------------------------- */

#define WP_AHEAD_COUNT 16u

/* A message comes soon to this lane of these users, at most WP_AHEAD_COUNT. */
void wp_machine_users_expect(
    const struct wp_machine *machine, const struct wp_slice *users, uint32_t count, uint32_t lane);
/* The first WP_AHEAD_COUNT of the `left` advances are applied soon. */
void wp_machine_advances_expect(
    const struct wp_machine *machine, Wp__CursorAdvance *const *advances, size_t left);
/* The next WP_AHEAD_COUNT commands are applied soon. */
void wp_machine_commands_expect(const struct wp_machine *machine, struct wp_record_reader reader);

/* --- machine_submit.c
 * ----------------------------------------------------------------------------------------- */

/* Drops the buckets of the duplicate window whose time is over, and with `want_room` what must go to take an
 * id. */
void wp_machine_seen_drop(struct wp_machine *machine, bool want_room);

/* --- machine_receipt.c: how messages end, and who is told
 * -------------------------------------------------------- */

/* Notes an end; `id` is NULL with IDLE. WP_OK or WP_E_NOMEM. */
int wp_machine_ended(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, Wp__ReceiptState state, int error);
/* Likewise that a page was accepted, with its packed LedgerEntry. */
int wp_machine_page_accepted(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, struct wp_slice ledger_entry);
/* The same for a message that is kept. */
int wp_machine_row_ended(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_row *row, Wp__ReceiptState state);
/* Whether the sender of this row is not told of `state`. */
bool wp_row_unreported(const struct wp_machine *machine, const struct wp_row *row, Wp__ReceiptState state);
/* Brings what ended in this entry to its senders or their outboxes. After the last command. */
int wp_machine_ended_close(struct wp_machine *machine);
/* A receipt for a user of this shard; nothing when no device of the user wants them. */
int wp_machine_receipt_append(struct wp_machine *machine, const struct wp_ended *ended);

/* --- machine_body.c: what the copies of a team message share
 * --------------------------------------------------- */

/* Puts a body under a new number; the caller holds it until wp_machine_body_release. WP_OK or WP_E_NOMEM. */
int wp_machine_body_put(struct wp_machine *machine, uint64_t accepted_ms, uint64_t expires_ms,
    struct wp_slice envelope, uint64_t *ret_number);
/* One holder more. WP_OK or WP_E_NOMEM. */
int wp_machine_body_hold(struct wp_machine *machine, uint64_t number);
/* One holder less; the body goes with the last one. */
void wp_machine_body_release(struct wp_machine *machine, uint64_t number);

/* --- machine_sealing.c: bodies that only the recipient's devices can open
 * ----------------------------------------------- */

struct wp_sealed {
    Wp__Sealing sealing;
    struct wp_slice sender; /* the device whose own part may be missing */
    struct wp_slice sender_device;
    struct wp_slice envelope; /* packed */
    bool read;                /* into the machine's key_parts */
    bool removed;             /* result: it has a part for a device that the recipient no longer has */
};
/* Whether the devices of the mailbox, as they are now, can read the message: WP_OK, WP_E_NOT_SEALED,
 * WP_E_STALE_DEVICES or WP_E_NO_DEVICE. One message at a time. */
int wp_mailbox_sealed_check(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_sealed *sealed);
/* Whether the user has never had a device or a grant. Always false below feature level 2. */
bool wp_mailbox_undecided(const struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* The envelope with the key parts for users of `shard` alone. Its size; written to `to` unless that is NULL.
 */
size_t wp_envelope_for_shard(
    struct wp_machine *machine, struct wp_sealed *sealed, uint32_t shard, uint8_t *to);
/* A device encrypts for the members that it last heard of. Tells it of those who are no longer members, or it
 * would wait for them, and send them the message after a restore. WP_OK or WP_E_NOMEM. */
int wp_team_former_members_refuse(
    struct wp_machine *machine, const struct wp_team *team, struct wp_sealed *sealed, const uint8_t *id);
/* Messages to a person that no device has or will get go back to their senders, who seal them anew.
 * Only at feature level 1; see reroute.h. */
int wp_mailbox_unreadable_return(struct wp_machine *machine, struct wp_mailbox *mailbox);

/* --- machine_prekeys.c: what stands with an enrolled device
 * ----------------------------------------------------------- */

/* For loading. WP_OK, WP_E_NOMEM or WP_E_CORRUPT. */
int wp_enrolled_load(struct wp_device *device, const Wp__RecordEnrolled *record);
int wp_enrolled_one_time_load(struct wp_device *device, const Wp__OneTimeKey *key);
/* RecordEnrolled, which has everything but the one-time keys. WP_OK or WP_E_NOMEM. */
int wp_enrolled_put(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device);
void wp_enrolled_delete(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device);

/* --- machine_team.c
 * ------------------------------------------------------------------------------------------- */

/* A message for members of a team, at the shard that keeps it for them. */
struct wp_team_message {
    const Wp__Header *header;
    struct wp_sealed sealed;
    struct wp_slice envelope; /* borrowed from the entry */
    struct wp_slice sender;   /* likewise */
    const uint8_t *id;
    uint32_t first, end; /* members that it is for; only where the team is */
    uint32_t lane;
    uint64_t accepted_ms;
    uint64_t expires_ms;
    uint64_t body; /* 0 until the first copy; then held for the fan-out until wp_machine_team_close */
    struct wp_slice members[WP_AHEAD_COUNT]; /* who was named and has not got it yet */
    uint32_t member_count;
};

/* Queues the message for each of its members but the sender: here, or in the outbox towards the member's
 * shard. */
int wp_machine_team_send(
    struct wp_machine *machine, const struct wp_team *team, struct wp_team_message *message);
/* Queues it for one member of this shard or refuses it, which the sender is told: in their order, at the
 * latest in wp_machine_team_close. `user` is borrowed until then. */
int wp_machine_team_take(struct wp_machine *machine, struct wp_team_message *message, struct wp_slice user);
/* After the last member of this shard. */
int wp_machine_team_close(struct wp_machine *machine, struct wp_team_message *message);

/* --- machine_users.c
 * ------------------------------------------------------------------------------------------ */

/* A new device of `mailbox`, its cursors not begun. NULL: out of memory. */
struct wp_device *wp_mailbox_device_new(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *name);
/* Removes and frees the device. wp_mailbox_orphans_take must follow. WP_OK or WP_E_NOMEM. */
int wp_mailbox_device_remove(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);
/* The same for a shift device that has ended in the ordinary way. */
int wp_mailbox_device_retire(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);
/* Decides about what only removed devices were to get; see wp_mailbox_reroute. WP_OK or WP_E_NOMEM. */
int wp_mailbox_orphans_take(struct wp_machine *machine, struct wp_mailbox *mailbox, bool was_unreachable);
/* Where a sequence of a new device begins: with everything kept, or with what comes from now on. */
void wp_device_begin(struct wp_mailbox *mailbox, struct wp_device *device, uint32_t lane, bool all);
/* ATTACH of a device that was found. An error stops the machine. */
int wp_device_attach(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device,
    const Wp__CommandAttach *command, struct wp_result *result);

/* --- machine_rules.c
 * ------------------------------------------------------------------------------------------- */

/* Keeps a copy; empty: none. WP_OK or WP_E_NOMEM. */
int wp_mailbox_rules_set(struct wp_mailbox *mailbox, struct wp_slice packed);
/* Whether this user may write to the mailbox: WP_OK or WP_E_DENIED. */
int wp_mailbox_sender_check(const struct wp_mailbox *mailbox, struct wp_slice sender);

/* Removes the user's profile, also from the store (commands/profile.c). */
void wp_mailbox_profile_drop(struct wp_machine *machine, struct wp_mailbox *mailbox);

/* --- machine_audit.c
 * ------------------------------------------------------------------------------------------- */

/* Adds a record with the outcome of this entry's time; `outcome_error` WP_OK is "ok". WP_OK or WP_E_NOMEM. */
int wp_machine_audit(
    struct wp_machine *machine, const char *actor, const char *action, const char *object, int outcome_error);
int wp_machine_audit_text(struct wp_machine *machine, const char *actor, const char *action,
    const char *object, const char *outcome);
/* Whether the row is the status of a page (paging/status.c). */
bool wp_row_is_status(const struct wp_machine *machine, const struct wp_row *row);

#endif
