/* Shared by gateway.c, client.c and attach.c; nobody else includes it. */
#ifndef WP_GATEWAY_GATEWAY_INTERNAL_H
#define WP_GATEWAY_GATEWAY_INTERNAL_H

#include "base/arena.h"
#include "base/clock.h"
#include "gateway/relay/backlog.h"
#include "gateway/relay/drain.h"
#include "gateway/relay/gateway.h"
#include "gateway/relay/log_limit.h"
#include "gateway/relay/penalty.h"
#include "gateway/relay/refusal_limit.h"
#include "gateway/upstream/asks.h"
#include "gateway/upstream/lease.h"
#include "gateway/upstream/planning.h"
#include "gateway/upstream/sealing.h"
#include "node/pace.h"
#include "proto/health.h"

#define WP_TICK_MS 20u
#define WP_TICK_PHASES 10u /* each client is looked at every WP_TICK_MS * WP_TICK_PHASES */
#define WP_RETRY_MS 100u
#define WP_WIPE_MS 60000u

struct wp_client_slot {
    struct wp_client *client;
    uint32_t generation;
    uint32_t next_free;
};

/* A Detach that the link had no room for. */
struct wp_pending_detach {
    uint64_t session;
    uint64_t epoch;
    uint32_t shard;
};

/* A client that left while its first Attach was unanswered: the answer is followed by a Detach. */
struct wp_orphan {
    uint64_t session;
    uint32_t shard;
};

struct wp_dirty {
    TAILQ_HEAD(, wp_client) clients;
    uint32_t count;
};

struct wp_gateway {
    struct wp_gateway_setup config;
    struct wp_routing *routing;
    struct wp_submits *submits; /* NULL before the first shard map */
    struct wp_leases *leases;   /* likewise */
    struct wp_asks *asks;
    struct wp_health_reports bridges; /* For the next Lease. */
    struct wp_search *searches;       /* Open directory searches (search.h). */
    uint64_t search_count;
    struct wp_sealing *sealing;
    struct wp_planning *planning;
    LIST_HEAD(, wp_previous_queue) previous; /* previous.h */
    struct wp_recent_links *recent_links;    /* recent_links.h; NULL before the first */
    struct wp_refusal_limit *refusal_limit;
    TAILQ_HEAD(, wp_client) copiers;     /* clients whose copies wait for a turn with work left */
    struct wp_sealing_work sealing_work; /* left in this turn */
    uint32_t copy_first;
    uint8_t followers[WP_FOLLOWERS_MAX * WP_UUID_SIZE]; /* of the Submit that is being sent */
    uint8_t *choked;                                    /* [shard - 1]: its senders are not read */
    struct wp_client_slot *slots;
    uint32_t slot_count, slot_free;
    uint32_t client_count;
    struct wp_client *waiting_first, *waiting_last; /* clients whose Attach is to be sent */
    bool waiting_due;                               /* look at them at the end of the turn */
    struct wp_dirty prompt;  /* clients whose output is written at the end of this turn */
    struct wp_dirty routine; /* those whose output came from the backlog; written a slice at a time */
    struct wp_backlog backlog;
    uint64_t backlog_in, backlog_out; /* how many frames have entered it, and left it */
    bool in_backlog;                  /* output that is made now is routine */
    bool throttled;               /* a rate may be in force */
    TAILQ_HEAD(, wp_client) acks; /* clients whose acknowledgements gather */
    uint64_t acks_since_ms;
    uint32_t acks_at_once; /* that did not, since then */
    bool choke_ended;
    struct wp_pending_detach *detaches;
    uint32_t detach_count, detach_capacity;
    struct wp_orphan *orphans;
    uint32_t orphan_count, orphan_capacity;
    uint64_t held_bytes;
    uint64_t cluster_ahead_ms; /* of the boot clock; 0: no leader told its time yet */
    uint64_t converted_ms;     /* the latest of any LeaseReply */
    uint64_t lane_turn;
    struct wp_pace *pace;  /* of routine submits */
    uint64_t routine_turn; /* lane_turn in which some left last */
    uint32_t pump_first;
    uint32_t phase;
    uint64_t wipe_at_ms; /* keys that were agreed with devices are looked at */
    struct wp_penalties penalties;
    struct wp_log_limit tls_log, upgrade_log, subscription_log, publish_log, drain_log;
    struct wp_arena arena;       /* of one step */
    struct wp_arena frame_arena; /* of one frame, around the steps that it causes */
    uint8_t random[1024];
    uint32_t random_used;
    uv_timer_t *timer, *acks_timer;
    uv_prepare_t *prepare;
    struct wp_drains drains;
};

/* The clocks, read once for all that one frame or one read of a socket brings. */
struct wp_moment {
    uint64_t mono_us;
    uint64_t boot_ms;
};

static inline uint64_t wp_gateway_now_ms(void)
{
    return wp_clock_mono_us() / 1000;
}

struct wp_moment wp_moment_now(void);
/* What time it is for the leader of `shard`, or was for the last one that was asked about. The wall clock
 * only before any leader told. */
uint64_t wp_gateway_cluster_ms(struct wp_gateway *gateway, uint32_t shard, uint64_t boot_ms);

/* Fills in what a step of this client may use, now or at that moment. */
void wp_client_turn_begin(struct wp_client *client, struct wp_session_turn *turn);
void wp_client_turn_begin_at(struct wp_client *client, struct wp_moment now, struct wp_session_turn *turn);
/* Looks after the step: output, end, unblocking. */
void wp_client_turn_end(struct wp_client *client, struct wp_session_turn *turn);
struct wp_client *wp_gateway_client_find(struct wp_gateway *gateway, uint64_t number);
/* Goes on with a client that has outlived its connection, and frees it when nothing is left. */
void wp_client_drain(struct wp_client *client);
/* Its session has ended, and nothing more of it may be submitted, because of `error`. */
void wp_client_abandon(struct wp_client *client, int error);
/* Gives up what is left of a client without a connection. */
void wp_client_free(struct wp_client *client);
void wp_client_mark(struct wp_client *client);
void wp_client_unmark(struct wp_client *client);
/* Sends what the streams have for `shard` while its link takes it. */
void wp_gateway_pump(struct wp_gateway *gateway, uint32_t shard, uint64_t now_ms);
/* Brings the answer of one submit to its session. */
void wp_gateway_answer(struct wp_gateway *gateway, const struct wp_submit_answer *answer);

/* Queues a message of this client for the recipient's shard, encrypted when that is known to be wanted. It
 * may wait for its plan first. What wp_stream_push returns, or why a message to a role is refused. */
int wp_client_push(struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms);

/* The same for a message with Header.refusal, or to a team without members: only its plan can read it. */
int wp_client_push_unreached(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms);
/* The message is refused with `error`. Returns true if it is being submitted with Header.refusal: the answer
 * to that submit then brings the PUBLISH this refusal. Otherwise the caller refuses it now. `detail` is
 * static text or NULL. */
bool wp_client_refusal_pass(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, int error, const char *detail);
/* The shard has named the devices of this message's recipient. Its stream waits if the plan is not known. */
void wp_client_plan_await(struct wp_client *client, uint32_t shard, const Wp__Envelope *envelope);

/* Queues the messages that have finished waiting for their plans. */
void wp_gateway_planned_push(struct wp_gateway *gateway);

/* The same for a session's effect, which hears of a refusal. A page is routed first. */
void wp_client_submit(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);

int wp_client_push_batch(struct wp_client *client, uint32_t shard, const struct wp_submit_batch *batch);

/* team.c: the shard of a team tells who is to get a copy, or refuses the sender. */
void wp_gateway_on_members(struct wp_gateway *gateway, const Wp__SubmitReply *reply);

/* Whether a message to a team may be sent now (wp_submit_may_go); `context` is the gateway. */
bool wp_gateway_team_may_go(void *context, uint64_t owner, uint64_t publish, uint32_t line);
/* Messages to teams that waited for others stand in their streams again; the next pump sends them. */
void wp_client_teams_release(struct wp_client *client);

/* Submits queued copies while the stream to `shard` (0: each) takes them, now or in the next turns. */
void wp_client_copies_submit(struct wp_client *client, uint32_t shard);
/* A turn of the loop begins. */
void wp_gateway_sealing_renew(struct wp_gateway *gateway);
/* Goes on with those that had to wait, for one turn. */
void wp_gateway_copiers_serve(struct wp_gateway *gateway);
/* Its session ends. */
void wp_client_copier_remove(struct wp_client *client);
/* `answer` is what wp_submits_reply made of the reply to a batch. */
void wp_gateway_on_batch_reply(
    struct wp_gateway *gateway, const Wp__SubmitReply *reply, struct wp_submit_answer *answer);
/* A submit was given up. So are the copies queued behind it, which would otherwise each wait in turn. */
void wp_gateway_copies_abandon(
    struct wp_gateway *gateway, const struct wp_submit_answer *answer, uint64_t now_ms);
/* Sets team_stamp and followers in what wp_submits_next gave last. */
void wp_gateway_team_submit_fill(struct wp_gateway *gateway, Wp__Submit *submit);

/* attach.c */
void wp_client_attach_start(struct wp_client *client, const struct wp_session_effect *effect);
void wp_client_attach_again(struct wp_client *client, uint64_t at_ms);
/* What the device is told of a shard's answer. Routers that came back with empty disks know nobody, so "no
 * such user or device" is final only while the session's own shard has confirmed the session. A lock is left
 * for the refused resume to report. */
int wp_client_error_relayed(const struct wp_client *client, int error);
void wp_client_subscribe_try(struct wp_client *client);
void wp_client_session_keep(struct wp_client *client, uint64_t now_ms);
/* Ends the connection of a person's client that the cluster's feature level has left behind. */
void wp_client_level_check(struct wp_client *client);
void wp_client_detach(struct wp_client *client);
void wp_gateway_waiting_walk(struct wp_gateway *gateway);
void wp_gateway_detaches_flush(struct wp_gateway *gateway);
/* The link of the shard is gone, and with it the sessions there. */
void wp_gateway_detaches_forget(struct wp_gateway *gateway, uint32_t shard);
/* The shard of a session that an Attach was sent for; 0: unknown. */
uint32_t wp_gateway_session_shard(struct wp_gateway *gateway, uint64_t session);
/* The shard has a leader: whoever waits because it had none is tried now. */
void wp_gateway_waiting_hurry(struct wp_gateway *gateway, uint32_t shard);
void wp_gateway_on_attach_reply(
    struct wp_gateway *gateway, struct wp_link *link, const Wp__AttachReply *reply);
void wp_gateway_on_subscribe_reply(struct wp_gateway *gateway, const Wp__SubscribeReply *reply);

/* question.c */
void wp_client_ask(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);
/* Submits or answers the pages whose route is decided. */
void wp_client_pages_submit(struct wp_client *client, struct wp_session_turn *turn);
/* Queues a question of the gateway's own, whose answer is not for the device. Errors of wp_asks_add. */
int wp_client_ask_own(struct wp_client *client, uint32_t shard, const char *method,
    const ProtobufCMessage *question, uint32_t correlation);
/* Tells the sender's shard of a page with an alert key, if there is room for the question. */
void wp_client_alert_announce(struct wp_client *client, const Wp__Header *header);
void wp_client_cancel(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);
/* A wp_planning_asker; `context` is the gateway. */
int wp_gateway_plan_ask(void *context, uint64_t owner, const struct wp_plan_question *question);
/* Has the sender's shard record the refusals that the session waits with. */
void wp_client_refusals_record(struct wp_client *client, struct wp_session_turn *turn);
/* Sends the questions that no router has. */
void wp_gateway_asks_pump(struct wp_gateway *gateway);
void wp_gateway_on_ask_reply(struct wp_gateway *gateway, const Wp__AskReply *reply);
void wp_gateway_asks_give_up(struct wp_gateway *gateway);
void wp_client_asks_forget(struct wp_client *client);

/* acks.c */
typedef uint32_t (*wp_positions_list)(const struct wp_positions *positions, Wp__Lane lane, uint64_t *out);
/* Up to one Positions per lane, the receipts included, in the arena; returns how many, or WP_E_NOMEM. */
int wp_positions_pack(struct wp_arena *arena, const struct wp_positions *positions, wp_positions_list list,
    uint32_t count_max, Wp__Positions ***ret_rows);
/* The same for the `newest` acknowledgements, which `list` must yield, with those that were negative. */
int wp_acknowledged_pack(struct wp_arena *arena, const struct wp_positions *positions, wp_positions_list list,
    uint32_t newest, Wp__Positions ***ret_rows);
/* What the device acknowledged leaves at once when few others did, or when its window could run out, else
 * within 10 ms. */
void wp_client_acks_gather(struct wp_client *client);
/* At once; what the link does not take is tried again with the next, or by the tick. */
void wp_client_acks_send(struct wp_client *client);
/* Forgets old ones, while a leader is there that has them. */
void wp_client_acks_trim(struct wp_client *client);
/* The client goes. */
void wp_client_acks_forget(struct wp_client *client);

/* deliver.c */
void wp_gateway_on_deliver(struct wp_gateway *gateway, const Wp__Deliver *deliver, struct wp_slice payload);
void wp_gateway_on_deliver_many(
    struct wp_gateway *gateway, const struct wp_link *link, const Wp__DeliverMany *many);
void wp_client_held_drain(struct wp_client *client);
void wp_gateway_on_lease_reply(struct wp_gateway *gateway, struct wp_link *link, const Wp__LeaseReply *reply);
/* Asks for leases when it is time. */
void wp_gateway_lease_turn(struct wp_gateway *gateway);
/* Ends the connection of a device whose shard has had no lease for too long. */
void wp_client_lease_check(struct wp_client *client);

#endif
