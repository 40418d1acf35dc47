/* Keys of everything the state machine of a shard keeps in the `state` instance.
 *
 *     key := shard:u32be tag:u8 rest         (numbers big endian, so that key order is number order)
 *
 * One shard is one contiguous range, which is what a snapshot streams. Values: proto/record.proto.
 * Pure; a key is built on the caller's stack. Tags are stored: add, never reuse. */
#ifndef WP_ROUTER_KEYS_H
#define WP_ROUTER_KEYS_H

#include <stdint.h>

#include "base/bytes.h"
#include "proto/address.h"

enum wp_key_tag {
    WP_KEY_MACHINE = 1,     /* -                            RecordMachine */
    WP_KEY_USER = 2,        /* mailbox:u64                  RecordUser */
    WP_KEY_DEVICE = 3,      /* mailbox:u64 device:u32       RecordDevice */
    WP_KEY_MAILBOX = 4,     /* mailbox:u64                  RecordMailbox */
    WP_KEY_CURSOR = 5,      /* mailbox:u64 device:u32 lane:u8  RecordCursor */
    WP_KEY_INDEX = 6,       /* mailbox:u64 lane:u8 sequence:u64  RecordIndex */
    WP_KEY_MESSAGE = 7,     /* mailbox:u64 lane:u8 sequence:u64  RecordMessage */
    WP_KEY_STREAM = 8,      /* user 0x00 device             RecordStream */
    WP_KEY_SEEN = 9,        /* bucket:u64 entry:u64         RecordSeen */
    WP_KEY_RATE = 10,       /* user                         RecordRate */
    WP_KEY_TEAM = 12,       /* team                         RecordTeam */
    WP_KEY_MEMBER = 13,     /* team 0x00 user               RecordMember */
    WP_KEY_OUTBOX = 14,     /* destination:u64              RecordOutbox */
    WP_KEY_ITEM = 15,       /* destination:u64 sequence:u64  OutboxItem (command.proto) */
    WP_KEY_TAKEN = 16,      /* source:u64                   RecordWatermark */
    WP_KEY_LIMITS = 17,     /* -                            CommandLimits (command.proto) */
    WP_KEY_BODY = 18,       /* number:u64                   RecordMessage, for the rows that name it */
    WP_KEY_GRANT = 19,      /* mailbox:u64 first 8 bytes of the grant's key  RecordGrant */
    WP_KEY_ENROLLED = 20,   /* mailbox:u64 device:u64       RecordEnrolled */
    WP_KEY_ONE_TIME = 21,   /* mailbox:u64 device:u32 id:u32  OneTimeKey (device.proto) */
    WP_KEY_AUDIT = 22,      /* sequence:u64                 AuditRecord (audit.proto) */
    WP_KEY_AUDIT_HEAD = 23, /* -                          AuditHead */
    WP_KEY_LEVEL = 24,      /* -                            CommandLevel (command.proto) */
    WP_KEY_PROFILE = 25,    /* mailbox:u64                  RecordProfile */
    WP_KEY_REFUSALS = 26,   /* user                         RecordRefusals (command.proto) */
    WP_KEY_PUSH = 27,       /* mailbox:u64 device:u64       RecordPush (push.proto) */
    WP_KEY_TRACE = 28,      /* number:u64 index:u64         TraceHead, then each Step (trace.proto) */
    WP_KEY_COVER = 29,      /* "user" or "team" 0x00 name   RecordCover (trace.proto) */
    WP_KEY_EPOCH = 30,      /* -                            RecordEpoch */
    WP_KEY_JOURNAL = 31,    /* sequence:u64                 0: JournalHead; else JournalEntry (audit.proto) */
    WP_KEY_ISSUERS = 32,    /* -                            CommandIssuersRevoke (command.proto) */
    WP_KEY_GROUP = 33,      /* group                        RecordGroup (command.proto) */
    WP_KEY_ROLE = 34,       /* role                         RecordRole (trace.proto) */
    WP_KEY_HOLDING = 35,    /* role                         RecordHolding (trace.proto) */
    WP_KEY_HELD = 36,       /* number of a trace:u64        RecordHeld (trace.proto) */
    WP_KEY_ALIAS = 37,      /* alias in its canonical form  Alias (intake.proto) */
    WP_KEY_LEDGER = 38,     /* number:u64                   LedgerEntry (intake.proto) */
    WP_KEY_WATCH = 39,      /* user                         CommandWatch (intake.proto) */
    WP_KEY_ALERT = 40,      /* number:u64                   RecordAlert (trace.proto) */
    WP_KEY_FALLBACK = 41,   /* -                            Choice (envelope.proto) */
    WP_KEY_FLOOD = 42,      /* user                         RecordFlood (trace.proto) */
    WP_KEY_REMOVED = 43,    /* role                         RecordRole, with only its former holders */
    WP_KEY_SHARED_INDEX = 44, /* mailbox:u64 lane:u8 sequence:u64 of its first row  RecordSharedIndex */
    WP_KEY_DEFERRED = 45,     /* mailbox:u64 lane:u8 sequence:u64  RecordDeferred (trace.proto) */
    WP_KEY_RING = 46,         /* "user-call" and so on 0x00 name  RecordRing (ring.proto) */
    WP_KEY_CORRECTION = 47,   /* number:u64                   CommandTimeSet (command.proto) */
    WP_KEY_LINK = 48,         /* number of a trace:u64 index:u64  RecordLink (trace.proto) */
    WP_KEY_REPORTS = 49,      /* number:u64                   RecordLinkedPage (trace.proto) */
    WP_KEY_HISTORY = 50,      /* mailbox:u64                  RecordHistory */
    WP_KEY_SIGN_INS = 51,     /* mailbox:u64                  RecordSignIns */
    WP_KEY_PACK_INDEX = 52,   /* number:u64                   RecordPackIndex */
    WP_KEY_PACK = 53,         /* number:u64                   RecordPack */
    WP_KEY_ACT = 54,          /* number of a trace:u64 index:u64  RecordAct (page.proto) */
    WP_KEY_DETACHED = 55,     /* number of a trace:u64 index:u64  the Envelope of that RecordLink */
    WP_KEY_END = 56,          /* above every tag in use */
};

#define WP_KEY_SIZE_MAX (5u + 2u * WP_NAME_SIZE_MAX + 1u)

struct wp_key {
    uint32_t size;
    uint8_t data[WP_KEY_SIZE_MAX];
};

static inline struct wp_slice wp_key_slice(const struct wp_key *key)
{
    return wp_slice(key->data, key->size);
}

/* First possible key of `tag`; of WP_KEY_END: the end of the range of the shard's keys. */
void wp_key_tag(struct wp_key *key, uint32_t shard, enum wp_key_tag tag);

/* Keys that are one number (USER, MAILBOX: the mailbox; OUTBOX, TAKEN: a shard; BODY, AUDIT: its number). */
void wp_key_mailbox(struct wp_key *key, uint32_t shard, enum wp_key_tag tag, uint64_t mailbox);
void wp_key_device(struct wp_key *key, uint32_t shard, uint64_t mailbox, uint32_t device);
void wp_key_cursor(struct wp_key *key, uint32_t shard, uint64_t mailbox, uint32_t device, uint8_t lane);
/* INDEX or MESSAGE. */
void wp_key_position(struct wp_key *key, uint32_t shard, enum wp_key_tag tag, uint64_t mailbox, uint8_t lane,
    uint64_t sequence);
/* Names are checked before: at most WP_NAME_SIZE_MAX bytes. */
/* STREAM: user and device; MEMBER: team and user. */
void wp_key_names(
    struct wp_key *key, uint32_t shard, enum wp_key_tag tag, struct wp_slice first, struct wp_slice second);
/* RATE: user; TEAM. */
void wp_key_name(struct wp_key *key, uint32_t shard, enum wp_key_tag tag, struct wp_slice name);
/* SEEN: bucket and entry; ITEM: destination and sequence; GRANT, ENROLLED; ONE_TIME: device << 32 | id. */
void wp_key_pair(struct wp_key *key, uint32_t shard, enum wp_key_tag tag, uint64_t first, uint64_t second);

/* What a key read back from the store says. WP_OK, or WP_E_CORRUPT when its size is not that of the tag. */
int wp_key_parse_mailbox(struct wp_slice key, uint64_t *ret_mailbox);
int wp_key_parse_device(struct wp_slice key, uint64_t *ret_mailbox, uint32_t *ret_device);
int wp_key_parse_cursor(struct wp_slice key, uint64_t *ret_mailbox, uint32_t *ret_device, uint8_t *ret_lane);
int wp_key_parse_position(
    struct wp_slice key, uint64_t *ret_mailbox, uint8_t *ret_lane, uint64_t *ret_sequence);
int wp_key_parse_names(struct wp_slice key, struct wp_slice *ret_first, struct wp_slice *ret_second);
int wp_key_parse_name(struct wp_slice key, struct wp_slice *ret_name);
int wp_key_parse_pair(struct wp_slice key, uint64_t *ret_first, uint64_t *ret_second);

#endif
