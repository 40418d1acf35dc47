/* Submit streams: what the gateway has to bring to the shards, in order and once, over links that come and
 * go.
 *
 * A stream is (attachment of a sender device, recipient shard). Its submits are numbered 1, 2, 3 ... under
 * the attach epoch; the shard refuses a gap, so pipelined submits never change order. The caller pulls what
 * is to be sent next, reports what the router answered and which shard lost its link; nothing here does I/O
 * or reads a clock.
 *
 * A submit that was answered with WP_E_RESEND, WP_E_NOT_LEADER or WP_E_UNAVAILABLE, or whose link was lost,
 * is sent again with its message id; the device hears nothing of it unless it takes too long. So is one that
 * has to be sealed here first, or anew (WP_E_NOT_SEALED, WP_E_STALE_DEVICES), and it keeps its place. One
 * thread. */
#ifndef WP_GATEWAY_SUBMITS_H
#define WP_GATEWAY_SUBMITS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "gateway/upstream/window.h"
#include "node/throttle.h"
#include "proto/frame.h"
#include "proto/schema.h"
#include "proto/uuid.h"

#define WP_SUBMIT_WAIT_MS                                                                                    \
    5000u /* a submit that could not be sent is given up when its shard took nothing so long */
#define WP_SUBMIT_ANSWER_MS 30000u /* a submit on a live link that is never answered is given up after it */
#define WP_SUBMIT_RETRY_MS 100u    /* longest pause of a shard that has no leader; the first one is a tenth */

/* With so many messages to teams open at a shard, a sender's next one waits for the answer to one of its own,
 * while all that waits is routine. Each is the work of as many as the team has members: more at once are
 * accepted faster than devices take them, and hold up their shard. */
#define WP_TEAMS_OPEN_MAX 4u

/* A stream with this much unanswered takes no further copies of team messages. */
#define WP_STREAM_COPIES_MAX 64u
#define WP_STREAM_COPIES_BYTES_MAX (1024u * 1024)
#define WP_STREAM_COPIES_STAT_FACTOR 3u /* so that throttled copies, however large, leave room for STAT */

#define WP_SUBMIT_SEALINGS_MAX 8u /* of one message, when its recipient's devices keep changing */

#define WP_SUBMIT_ENVELOPE_MAX (WP_FRAME_SIZE_MAX - 1024) /* packed, with the members of a batch */

/* So many messages that wait for the same team and lane share the members that are fetched for the one before
 * them. Up to this size, no team is too large for them. */
#define WP_FOLLOWERS_MAX 32u
#define WP_FOLLOWER_BYTES_MAX (32u * 1024)

struct wp_submits;
struct wp_stream;

/* Whose devices something was sealed for, and as they were when. */
struct wp_submit_list {
    uint32_t person; /* a hash */
    uint64_t told;   /* another number for each list */
};

/* Appends the sealed form of a packed envelope: gateway/sealing.h. WP_E_NOT_FOUND: it stays as it is. */
typedef int (*wp_submit_seal)(void *context, struct wp_slice envelope,
    struct wp_buffer *out, struct wp_submit_list *ret_list);

/* Whether an integration's plain message to a team may be sent now: it may have to wait for the copies of an
 * earlier one. `line`: a hash of team and lane. */
typedef bool (*wp_submit_may_go)(void *context, uint64_t owner, uint64_t publish, uint32_t line);

/* What to tell the session: the answer to its PUBLISH number `publish`. */
struct wp_submit_answer {
    uint64_t owner;
    uint64_t publish;
    int error;
    uint64_t accepted_ms;
    bool locked;       /* all devices of a recipient are locked */
    uint32_t shard;    /* whose stream has one entry less; 0: none */
    bool unreachable;  /* no device of the recipient is connected or can be woken */
    uint32_t batch;    /* wp_submit_batch.number; 0: it is no batch */
    uint32_t copies;   /* how many copies of a team message it answers; 0 is one */
    uint64_t first_ms; /* as in SubmitReply */
    bool resent;       /* the gateway sent it more than once */
};

/* Copies of a team message for several members of one shard (Submit.members). */
struct wp_submit_batch {
    uint64_t publish;
    uint32_t number; /* not 0 */
    Wp__Lane lane;
    struct wp_slice envelope; /* packed */
    struct wp_slice members;
};

/* For shards 1..shard_count. WP_E_NOMEM. */
int wp_submits_create(uint32_t shard_count, struct wp_submits **ret_submits);
/* Without it a refusal for a plain body is an answer for the device. */
void wp_submits_sealer_set(struct wp_submits *submits, wp_submit_seal seal, void *context);
/* Without it none waits. */
void wp_submits_order_set(struct wp_submits *submits, wp_submit_may_go may_go, void *context);
/* Streams must be closed before. */
void wp_submits_destroy(struct wp_submits **submits);

/* `user` and `device` are borrowed and must outlive the stream; `owner` comes back in answers. WP_E_NOMEM. */
int wp_stream_open(struct wp_submits *submits, uint32_t shard, uint64_t owner, const char *user,
    const char *device, uint64_t epoch, struct wp_stream **ret_stream);
/* Its device has no keys; the shards are told with each submit. */
void wp_stream_integration_set(struct wp_stream *stream);
/* Forgets what is unanswered: the device is gone and will publish again what it got no PUBACK for. */
void wp_stream_close(struct wp_submits *submits, struct wp_stream **stream);

/* Packs the envelope and queues it. WP_E_NOMEM, WP_E_TOO_LARGE (over WP_FRAME_SIZE_MAX). */
int wp_stream_push(struct wp_submits *submits, struct wp_stream *stream, uint64_t publish,
    const Wp__Envelope *envelope, uint64_t now_ms);

/* Queues a copy of the batch; errors as above. If its reply names stale members, it is answered, and the
 * batches behind it are dropped without an answer: the shard has taken none of them. */
int wp_stream_push_batch(struct wp_submits *submits, struct wp_stream *stream,
    const struct wp_submit_batch *batch, uint64_t now_ms);

/* Whether more than `bytes` of what was pushed has not left yet. */
bool wp_stream_waits(const struct wp_stream *stream, size_t bytes);

/* Whether it is below both bounds for copies in this lane. `stream` may be NULL. */
bool wp_stream_takes_copy(const struct wp_stream *stream, Wp__Lane lane);

/* What was pushed last, and has not left yet, is sent in this form. `sealed` is taken. */
void wp_stream_seal(struct wp_submits *submits, struct wp_stream *stream, struct wp_buffer *sealed,
    struct wp_submit_list list);

/* Until it is resumed as often, the stream sends nothing, and seals nothing that a shard refuses as plain. */
void wp_stream_pause(struct wp_stream *stream);
void wp_stream_resume(struct wp_submits *submits, struct wp_stream *stream);

/* What waited for earlier messages and may go now stands at the end of the stream again. */
void wp_stream_release(struct wp_submits *submits, struct wp_stream *stream, uint64_t now_ms);
/* The shard refused this message to a team before its log. True: it has to wait for an earlier one, and is
 * sent again afterwards. */
bool wp_submits_hold(struct wp_submits *submits, uint64_t ticket);
/* The same whether or not it has to wait: the next wp_stream_release may put it back. */
void wp_submits_hold_always(struct wp_submits *submits, uint64_t ticket);
/* Line of what wp_submits_next gave last, with its owner; 0: it is no plain message to a team. */
uint32_t wp_submits_offered_line(const struct wp_submits *submits, uint32_t shard, uint64_t *ret_owner);
/* Writes Submit.followers for what wp_submits_next gave last, with this ticket, and returns its size. */
size_t wp_submits_followers_name(struct wp_submits *submits, uint32_t shard, uint64_t ticket,
    uint8_t ids[WP_FOLLOWERS_MAX * WP_UUID_SIZE]);
/* Once the message of `line` with this reply is answered: removes the next of its followers from the stream,
 * and appends its packed envelope. Returns its PUBLISH; 0: there is none left, or no memory. */
uint64_t wp_stream_follower_take(struct wp_submits *submits, struct wp_stream *stream, uint32_t line,
    const Wp__SubmitReply *reply, struct wp_buffer *out);
/* PUBLISH of the last message before this one to the same team and lane that has no answer; 0: there is none.
 */
uint64_t wp_submits_team_before(const struct wp_submits *submits, uint64_t ticket, uint32_t *ret_line);

/* What `shard` should be sent next: fills *ret_submit (borrowed until the next call on `submits`) and the
 * link lane. False: nothing, or the shard pauses. Lanes are served 8:4:1, devices in turn. `turn` names the
 * batch that is being filled: within one, a stream keeps to one lane, since the link may reorder lanes.
 * Nothing from below `lowest`. */
bool wp_submits_next(struct wp_submits *submits, uint32_t shard, Wp__Lane lowest, uint64_t turn,
    uint64_t now_ms, Wp__Submit *ret_submit, Wp__Lane *ret_lane);
/* The link took what wp_submits_next gave. */
void wp_submits_sent(struct wp_submits *submits, uint32_t shard);

/* The leader of a shard set its rates, which hold for routine and urgent submits until they lapse. */
void wp_submits_throttle(struct wp_submits *submits, const Wp__Throttle *throttle, uint64_t now_ms);
/* The number of shards for which a rate is in force. */
uint32_t wp_submits_throttled(const struct wp_submits *submits, uint64_t now_ms);

/* A router answered. True: *ret_answer is for the session. False: handled here (to be sent again, or stale).
 */
bool wp_submits_reply(struct wp_submits *submits, const Wp__SubmitReply *reply, uint64_t now_ms,
    struct wp_submit_answer *ret_answer);

/* The answer to a sending that was superseded. A refusal before the log shows that this sending was not
 * accepted, so that the next refusal is final too. */
void wp_submits_stale_reply(struct wp_submits *submits, const Wp__SubmitReply *reply);

/* The envelope with this ticket as it was pushed; empty: as below. */
struct wp_slice wp_submits_envelope(const struct wp_submits *submits, uint64_t ticket);
/* Owner of its stream; 0: as below. */
uint64_t wp_submits_owner(const struct wp_submits *submits, uint64_t ticket);
/* Shard of the submit with this ticket; 0: it was answered, or is to be sent again. */
uint32_t wp_submits_shard_of(const struct wp_submits *submits, uint64_t ticket);

/* The link of the shard is gone, or another router leads it: everything unanswered is to be sent again. */
void wp_submits_shard_lost(struct wp_submits *submits, uint32_t shard);
/* The shard can be tried at once, whatever was said before. */
void wp_submits_shard_found(struct wp_submits *submits, uint32_t shard);

/* Gives up one submit of `shard` that waited too long; false when there is none (left). `up`: its link is up.
 * What waits behind others while the shard takes them one by one, as after a fail-over, is not given up. */
bool wp_submits_give_up(struct wp_submits *submits, uint32_t shard, bool up, uint64_t now_ms,
    struct wp_submit_answer *ret_answer);

/* Bytes of `shard` that no link has taken yet. */
uint64_t wp_submits_waiting_bytes(const struct wp_submits *submits, uint32_t shard);
/* Submits without an answer, over all shards. */
uint64_t wp_submits_count(const struct wp_submits *submits);
/* Those of them that were sent and fill the routine window. */
uint64_t wp_submits_routine_open(const struct wp_submits *submits);

#endif
