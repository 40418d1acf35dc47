/* The state of the device core, and the helpers that every module uses: failure, rows and the arena. They
 * call no module. The entry points are in dispatcher.h.
 *
 * Two rules hold for every module header in this folder. The function that first sees a store error records
 * it with wp_core_fail. Returned structs and strings are in core->arena and live until the current event,
 * request or letter is done; returned JSON values belong to the caller. */
#ifndef WP_AGENT_CORE_H
#define WP_AGENT_CORE_H

#include <jansson.h>

#include "base/arena.h"
#include "client/core/state/cluster_time.h"
#include "client/core/state/store.h"
#include "client/mqtt/connection.h"
#include "proto/crypto/direct_frame.h"
#include "proto/crypto/letter_signature.h"
#include "proto/crypto/link.h"
#include "proto/home.pb-c.h"
#include "proto/schema.h"

#define WP_OUTBOX_MAX 10000u
#define WP_TEXT_SIZE_MAX 65536u
#define WP_QUESTIONS_MAX 32u
#define WP_SERVICE_NAME "wardpost" /* The sender of the cluster's notices. */

struct wp_settings {
    uint32_t keep_days;
    uint32_t keep_messages;
    uint32_t keep_mib;
    uint32_t lease_s; /* a device with a PIN that hears nothing for so long locks itself */
    char alert[256];  /* path of the program for new STAT messages; empty: none */
};

/* The cluster's policies for devices, as last heard. All zero until then. */
struct wp_device_policy {
    uint32_t pin_length_min;
    uint32_t idle_lock_s;
    uint32_t keep_days; /* 0: the hospital has set none. */
    uint32_t history_hours;
    uint32_t shift_hours;
    bool pin_required;
    bool offline_unlock;
    bool urgent_climbs; /* A person's urgent page goes to the covers until it is taken. */
};

/* Who this device is. The members are borrowed while the core lives. */
struct wp_core_identity {
    const char *user, *device;
    const struct wp_enrol_link *link; /* The cluster id and root key. */
};

/* Where effects go. The first three are those of client/connection.h. */
struct wp_port {
    void *context;
    int (*publish)(void *context, const struct wp_connection_publish *publish);
    int (*ask)(void *context, const char *method, uint64_t number, struct wp_slice question);
    int (*acknowledge)(void *context, uint16_t packet_id);
    /* `line` (borrowed) for one program, or for all that watch (0). */
    void (*tell)(void *context, uint64_t program, json_t *line);
    /* wp_connection_withdraw; may be NULL. */
    void (*withdraw)(void *context, const void *user);
};

/* Reads this machine's clocks; `context` is that of the port. */
typedef struct wp_time_sample wp_time_sampler(void *context);

/* A part of a letter to a team (parts.h) that is open, or was refused and is kept for the next try. */
struct wp_part {
    void *user; /* Of its publish. It depends only on the letter and the range. */
    bool open;
    char until[WP_NAME_SIZE_MAX + 1];
    struct wp_buffer sealed;
    uint64_t sealed_ms;
    uint64_t sealed_with; /* core->session_count at that time. */
};

/* What the parts of one letter share, so that it is signed once. Zeroed before the first. */
struct wp_signing {
    struct wp_signature_cache cache;
    bool has_held_key;
    uint8_t held_key[WP_KEY_SIZE];
};

struct wp_parts {
    struct wp_part slots[WP_CONNECTION_PARTS_MAX];
    struct wp_signing signing;
    int refusal;      /* The first one. It takes effect when no part is open. */
    char reason[256]; /* Of that refusal. */
};

/* A letter that has to leave, as the pump sees it. */
struct wp_outgoing {
    int64_t key;
    char to[WP_ADDRESS_SIZE]; /* HomeOutgoing.to */
    bool to_team;
    bool alone;   /* to one person of a team, or once more */
    bool replay;  /* HomeOutgoing.replay */
    bool follows; /* HomeOutgoing.follows */
    uint8_t lane;
    int64_t photo;   /* HomeOutgoing.photo */
    uint8_t open;    /* publishes without an answer; only the parts of a letter to a team make several */
    bool asked;      /* its recipient's devices were asked for since the last refusal */
    int64_t message; /* HomeOutgoing.message */
    int64_t recalls; /* HomeOutgoing.recalls */
    int64_t answers; /* HomeOutgoing.answers */
    bool cancelled;  /* HomeOutgoing.cancelled */
    bool is_on_page; /* HomeOutgoing.is_on_page */
    bool direct;     /* it was sent on the present direct channel */
    bool unknown;    /* Its recipient is no user now. It is a STAT, and leaves all the same. */
    bool is_time_estimated; /* It has HomeOutgoing.clock. */
    uint8_t tries;
    uint8_t stale;     /* refusals in a row because of devices */
    uint64_t later_ms; /* not before */
    uint8_t id[WP_UUID_SIZE];
    char asked_until[WP_NAME_SIZE_MAX + 1]; /* devices of members up to here are known, or were asked for */
    struct wp_parts *parts;  /* of a letter to a team, in place of `sealed`; NULL: none was sealed */
    struct wp_buffer sealed; /* what was published last, for the next try; empty: it is to be sealed */
    uint8_t sealed_before[WP_UUID_SIZE]; /* Letter.before in it; zero: none */
    uint64_t sealed_ms;
    uint64_t published_ms;
    uint64_t yields_until_ms;              /* Until then, a photo lets other letters go first. */
    uint64_t plan_since_ms, plan_began_ms; /* as in wp_plan_walk; 0: it has not waited for its plan */
    uint64_t sealed_with;                  /* core->session_count then */
    uint64_t look_at; /* members are looked at again when so many questions were answered (answer_count) */
};

struct wp_question {
    uint64_t number; /* 0: free */
    char method[16];
    char name[WP_NAME_SIZE_MAX + 1];
    bool start;                       /* sessions are to be started */
    char renew[WP_NAME_SIZE_MAX + 1]; /* device that gets a new session in any case */
    uint64_t asked_ms;                /* 0: has to be asked */
    uint8_t *payload;
    size_t payload_size;
};

/* How a message ended for somebody, or who read it. */
struct wp_outcome {
    uint8_t id[WP_UUID_SIZE];
    char person[WP_ADDRESS_SIZE];
    Wp__HomeState state;
    int error;
    uint64_t time_ms;
    bool taken;
};

/* The state of channel.c. */
struct wp_channel {
    bool open;
    struct wp_channel_peer {
        char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1];
        uint8_t sign_key[WP_KEY_SIZE];
        struct wp_direct_keys keys;
    } peer;
    uint64_t question; /* The open RPC for a pass; 0: none. */
    uint64_t asked_ms;
    uint64_t pass_ms;              /* When the last pass was asked for; 0: there was none yet. */
    uint64_t ends_ms;              /* 0: in the next turn. */
    struct wp_buffer acknowledged; /* Ids of STAT messages, until the channel is usable. */
    struct wp_channel_counts {
        uint32_t channels, won, lost;
    } counts; /* Not reported yet. */
};

#define WP_DIRECT_QUEUES 4u /* Of received frames: one for each lane, and one for replies. */

#define WP_SEARCHES_MAX 8u

struct wp_directory_rpc {
    uint64_t number; /* 0: free. */
    uint64_t asked_ms;
    bool answered;
    int error;
    struct wp_buffer payload; /* The question; a search replaces it by the answer. */
};

/* The state of names.c and directory.c. */
struct wp_directory {
    json_t *names;  /* By username. */
    json_t *wanted; /* Its keys are the users to look up. */
    struct wp_directory_rpc look_up;
    uint32_t pause_ms; /* Between the last look-up and the next. */
    struct wp_directory_rpc searches[WP_SEARCHES_MAX];
    unsigned search_count;
};

/* The state of group_sync.c. Zero means that everything is due. */
struct wp_groups {
    uint64_t list_ms;                        /* When the cluster is next asked for this user's groups. */
    uint64_t check_ms;                       /* When the stored groups are next looked at. */
    char listed_until[WP_NAME_SIZE_MAX + 1]; /* The last id of the previous page of that list. */
    char leaving[WP_NAME_SIZE_MAX + 1];      /* The notice of a leave can overtake its answer. */
};

/* The last change of a role's holder that the user has asked for. Its notice can overtake its answer. */
struct wp_role_change {
    char role[WP_NAME_SIZE_MAX + 2]; /* The address; empty: no notice is expected. */
    bool is_taken;
    uint64_t asked_ms;
};

/* A page with queued acts (act_queue.h), and how far its first act has come. */
struct wp_acting_page {
    int64_t key;
    uint8_t awaited_acts; /* How many of its acts somebody waits for. */
    uint8_t tries;
    uint8_t stale;               /* Refusals because the list had grown or was missing. */
    uint64_t tried_ms;           /* When it was first tried on this connection; 0: it has not been. */
    uint64_t since_ms, began_ms; /* As in wp_plan_walk; 0: it has not waited for its plan. */
    uint64_t later_ms;           /* Not before. */
};

struct wp_acts {
    struct wp_acting_page *pages;
    uint32_t count, capacity;
};

/* The state of replay.c. */
struct wp_replay {
    uint64_t until_ms;       /* What the cluster accepted before this is history; 0: no replay is running. */
    bool is_delivered;       /* The cluster has no more of it. */
    unsigned rounds;         /* That have ended. */
    uint64_t now_ms;         /* The present, while core->now_ms is a row's time. */
    uint64_t ask_ms;         /* When the cluster is next asked. */
    uint64_t apply_ms;       /* When the next round begins at the latest; 0: nothing is staged. */
    struct wp_buffer round;  /* The rows of this round that are left, the oldest last. */
    struct wp_buffer chains; /* Of past_senders.c. */
};

struct wp_core_effect;
struct wp_plans;

struct wp_core {
    struct wp_core_identity identity;
    struct wp_device_keys *keys; /* sodium_malloc */
    struct wp_settings settings;
    unsigned parts_max; /* devices that a letter is sealed for at a time: WP_KEY_PARTS_MAX; tests need few */
    struct wp_store *store;
    struct wp_port port;
    struct wp_arena arena; /* of the event, request or letter at hand */
    uint64_t now_ms;       /* the cluster's time */
    wp_time_sampler *sample;
    bool up;
    bool is_upgrading; /* Stored messages are being filed (page_upgrade.h). */
    bool is_replaying; /* The delivery at hand is history, and `now_ms` is its time (replay.h). */
    int failed; /* the transaction is to be given up */
    struct wp_core_effect *effects;
    uint32_t effect_count, effect_capacity;
    struct wp_outgoing *outgoing; /* replays, last added first; then the rest in the order of their keys */
    uint32_t outgoing_count, outgoing_capacity;
    struct wp_outcome *outcomes; /* of this turn */
    uint32_t outcome_count, outcome_capacity;
    struct wp_question questions[WP_QUESTIONS_MAX];
    uint64_t question_number;
    uint64_t answer_count;
    uint32_t round_trip_ms;       /* Of held_parts.c; 0: not measured yet. */
    bool prekeys_accepted;        /* The cluster has confirmed the last upload. */
    uint32_t feature_level;       /* Of the cluster, as last heard; 0: unknown. */
    bool is_cluster_too_old;      /* It has named a feature level that this release does not serve at. */
    int64_t request_heading;      /* That the request at hand states (history/heading.h); 0: none. */
    bool acknowledgements_asked;  /* No stored acknowledgement needs a new RPC now. */
    bool restore_checked;         /* Neither does restore_check.c. */
    struct wp_buffer recalls_due; /* Keys of recalled messages to look at when the turn ends. */
    uint64_t session_count;       /* that began since the store was opened */
    uint64_t prekeys_due_ms;      /* the cluster is asked how many it has */
    uint64_t own_due_ms;          /* and who the other devices of this person are */
    uint64_t listed_until_ms;     /* When this shift device ends, as of the last such list; 0: not known. */
    uint64_t tidy_due_ms;
    bool time_known;        /* the cluster was reached: this machine's clock is not far off */
    unsigned one_time_used; /* since then */
    struct wp_channel channel;
    struct wp_buffer direct_held[WP_DIRECT_QUEUES];
    struct wp_device_policy policy;
    struct {
        char peer[2 * WP_NAME_SIZE_MAX + 2];
        uint64_t time_ms;
    } mended[16]; /* who got a new session lately */
    unsigned mended_next;
    struct wp_directory directory;
    struct wp_groups groups;
    uint32_t teams_revision; /* Grows when the stored list of this user's teams changes. */
    struct wp_role_change role_change;
    struct wp_acts acts;
    struct wp_replay replay;
    bool wanted_served;       /* No stored notice `wanted` needs a look now. */
    uint64_t wanted_since_ms; /* Such notices have waited for their pages' lists since then; 0: none waits. */
    uint64_t wanted_due_ms;   /* They need another look then; 0: never. */
    struct wp_plans *plans;
    uint64_t plan_due_ms;      /* A letter or a link stops waiting then; 0: none waits. */
    uint64_t epoch, epoch_max; /* Of the cluster: at the last connection, and the highest ever seen. */
};

/* Notes a failure; returns `error`. The rest of the turn may go on: all of it is given up. */
int wp_core_fail(struct wp_core *core, int error);

/* Whether a time of the cluster may lie before the last restore or recovery. An epoch's number is at least
 * the second in which it began. One in the future came from a wrong clock, and says nothing. */
static inline bool wp_core_predates_epoch(const struct wp_core *core, uint64_t time_ms)
{
    return time_ms / 1000 <= core->epoch && core->epoch <= core->now_ms / 1000 + 60;
}

/* Packs at the end of `out`. WP_OK or WP_E_NOMEM. */
int wp_pack(const ProtobufCMessage *message, struct wp_buffer *out);
/* Saves `head` and, when it is not empty, `body` in `row`. */
int wp_row_save(struct wp_core *core, enum wp_table table, struct wp_row *row, const ProtobufCMessage *head,
    struct wp_slice body);
/* Decodes the head of a row into the arena of the core. */
int wp_row_head(struct wp_core *core, const struct wp_row *row, const ProtobufCMessageDescriptor *descriptor,
    ProtobufCMessage **ret_head);
/* Gives the core an empty arena until wp_scope_end, which frees it. A loop over messages that others have
 * written needs this, or they could fill the arena and fail every turn. What was allocated before stays valid. */
struct wp_arena wp_scope_begin(struct wp_core *core);
void wp_scope_end(struct wp_core *core, struct wp_arena outer);
/* Lowers the arena's limit to what a sound message of this size needs when it is decoded. Returns the limit
 * that the caller must put back. */
size_t wp_decoding_limit(struct wp_core *core, size_t size);
/* Decodes into the arena, within that limit. NULL: it is malformed. */
void *wp_decoded(struct wp_core *core, const ProtobufCMessageDescriptor *type, struct wp_slice packed);
/* Copies `size` bytes into the arena, with room for `more`. NULL after a failure. */
void *wp_arena_copy(struct wp_core *core, const void *data, size_t size, size_t more);
/* This device's certificates; NULL if they cannot be read. */
Wp__Chain *wp_own_chain(struct wp_core *core);
/* In the arena; NULL unless this is a shift device whose session was extended. */
const Wp__HomeExtensions *wp_own_extensions(struct wp_core *core);
char *wp_text_copy(struct wp_core *core, const char *text); /* into the arena; "" when it is full */
/* The address of this kind and name, in the arena; NULL if the name is invalid. */
char *wp_address_copy(struct wp_core *core, enum wp_address_kind kind, struct wp_slice name);
static inline ProtobufCBinaryData wp_binary(struct wp_slice bytes)
{
    return wp_lend_bytes(bytes.data, bytes.size);
}
static inline struct wp_slice wp_binary_slice(ProtobufCBinaryData bytes)
{
    return wp_slice(bytes.data, bytes.len);
}

#endif
