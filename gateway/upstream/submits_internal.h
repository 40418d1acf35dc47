/* Shared by submits.c and submits_seal.c; nobody else includes it. The invariants stand in submits.c. */
#ifndef WP_GATEWAY_SUBMITS_INTERNAL_H
#define WP_GATEWAY_SUBMITS_INTERNAL_H

#include "gateway/upstream/submits.h"

#define LANE_COUNT 3u

struct entry {
    struct wp_stream *stream;
    struct entry *next, *previous; /* of the stream */
    struct entry *younger, *older; /* of the shard */
    uint64_t publish;
    uint64_t sequence;
    uint64_t ticket; /* 0: not sent */
    uint64_t pushed_ms;
    uint64_t sent_ms;
    uint32_t slot;
    Wp__Lane lane;
    bool to_team;
    bool is_patient;     /* a read mark or an own copy, which waits at its shard for company */
    uint32_t line;       /* of a plain message to a team from an integration; 0: another one */
    uint32_t attempts;   /* times sent that may have reached the log */
    uint32_t generation; /* of its slot when it was pushed */
    uint32_t sealings;   /* times that the shard wanted it sealed, or sealed anew */
    uint32_t batch;      /* wp_submit_batch.number; its members stand behind the envelope */
    uint32_t members_size;
    uint32_t rank;   /* its place among the followers of `leader` */
    uint64_t leader; /* ticket of the last sending that named it as a follower */
    uint8_t *sealed;
    struct wp_submit_list list; /* of `sealed` */
    size_t size;                /* of what is sent */
    size_t envelope_size;
    uint8_t envelope[];
};

struct wp_stream {
    struct wp_stream *ready_next, *ready_previous;
    struct entry *first, *last, *unsent;
    struct entry *held; /* to teams, waiting for earlier ones; linked by `next`, in no other list */
    const char *user, *device;
    uint64_t owner;
    uint64_t epoch;
    uint64_t next_sequence;
    uint64_t refused_sequence; /* lowest number that a refusal gave back; 0 = none */
    uint64_t turn;
    uint64_t bytes; /* as pushed, of the entries from `first` to `last` */
    uint32_t count; /* of those */
    uint32_t shard;
    uint32_t waiting[LANE_COUNT]; /* unsent entries by their lane */
    uint32_t teams_open;          /* entries to teams that were sent and have no answer */
    uint32_t pauses;              /* wp_stream_pause without its wp_stream_resume */
    Wp__Lane turn_lane;
    int8_t ready_lane; /* -1: in no list */
    bool integration;
};

struct ready_list {
    struct wp_stream *first, *last;
};

struct shard {
    struct ready_list ready[LANE_COUNT];
    uint32_t budget[LANE_COUNT]; /* what is left of 8:4:1 */
    struct entry *oldest, *youngest;
    struct wp_stream *offered; /* what wp_submits_next gave, and how it is to leave */
    uint64_t offered_turn;
    uint64_t offered_ms;
    Wp__Lane offered_lane;
    struct wp_pacer bytes[WP__LANE__STAT]; /* of the two lanes that are throttled */
    struct wp_pacer teams;       /* routine submits to teams, at the lowest rate that a leader asks for */
    struct wp_pacer teams_asked; /* that of its own leader; never charged */
    uint64_t waiting_bytes;
    uint64_t open;        /* submits that fill the window, were sent and have no answer */
    uint64_t teams_open;  /* the same of those to teams, in any lane */
    uint64_t retry_ms;    /* nothing is sent before it */
    uint64_t pause_ms;    /* the last one; 0: it takes submits */
    uint64_t answered_ms; /* when it last answered one for good */
};

struct slot {
    struct entry *entry;
    uint32_t generation;
    uint32_t next_free;
};

struct wp_submits {
    uint32_t shard_count;
    struct shard *shards; /* [shard - 1] */
    struct slot *slots;
    uint32_t slot_count;
    uint32_t slot_free; /* UINT32_MAX: none */
    uint64_t count;
    uint64_t open;    /* the sum of the shards' */
    struct wp_window window;
    wp_submit_seal seal;
    void *seal_context;
    wp_submit_may_go may_go;
    void *order_context;
};

struct shard *wp_submits_shard(const struct wp_submits *submits, uint32_t shard);
/* Everything from `entry` on is to be sent again, with its number or (renumber) with a new one. */
void wp_submits_unsend(struct wp_submits *submits, struct entry *entry, bool renumber);

/* Takes the entry out of its stream and shard; it keeps its slot. */
void wp_entry_unlink(struct wp_submits *submits, struct entry *entry);
/* Puts it at the end of both, unsent and without a number. */
void wp_entry_link(struct wp_submits *submits, struct entry *entry, uint64_t now_ms);
void wp_entry_free(struct wp_submits *submits, struct entry *entry);
struct entry *wp_entry_find(const struct wp_submits *submits, uint64_t ticket);
/* The entry never reached the log, so its number is free again. `error`, or what is known instead. */
int wp_entry_refused(struct entry *entry, int error);

/* submits_order.c */

uint32_t wp_entry_line(const struct wp_stream *stream, const Wp__Header *header);
/* True: the next entry of the stream was taken out, since it has to wait for an earlier one. */
bool wp_stream_hold_next(struct wp_submits *submits, struct wp_stream *stream);

/* submits_seal.c */

/* The shard wants `entry` sealed, or with other key parts. WP_OK: it is sent again, and what stands behind it
 * with it; else the answer for the device. */
int wp_submit_seal_again(struct wp_submits *submits, struct entry *entry, const Wp__SubmitReply *reply);
/* Whether the next entry of the stream has to wait for answers. */
bool wp_stream_must_wait(const struct wp_stream *stream);

#endif
