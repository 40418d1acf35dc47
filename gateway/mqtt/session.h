/* The MQTT session of one connection: a state machine over bytes, frames and time (MQTT 5 and 3.1.1).
 *
 *     NEW --CONNECT--> ATTACHING --AttachReply--> LIVE --...--> CLOSED
 *
 * It does no I/O, reads no clock, draws no randomness and calls nobody back. Each step takes one event,
 * appends the bytes for the device to turn->out and returns at most one effect: a frame that the caller has
 * to bring to a router. What the effect points to lives in turn->arena and in the input until the next step.
 *
 * A session names the device that the CONNECT proved; the Client Identifier means nothing. It sends a
 * delivery once: what is unacknowledged when the connection ends is the router's to send again. PUBACKs leave
 * in the order of the PUBLISHes (MQTT 5 section 4.6), whatever the order of the answers. Only that of a quiet
 * message, which a router may hold back, can be passed.
 *
 * With `drains`, a CLOSED session still takes PUBLISHes and their answers, but writes nothing
 * (session_drain.c).
 *
 * One thread. Memory per idle session: the struct. */
#ifndef WP_GATEWAY_SESSION_H
#define WP_GATEWAY_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buffer.h"
#include "gateway/mqtt/page.h"
#include "gateway/mqtt/positions.h"
#include "gateway/mqtt/repeats.h"
#include "gateway/mqtt/rules.h"
#include "node/tls/certificate.h"
#include "proto/address.h"
#include "proto/mqtt/mqtt.h"
#include "proto/schema.h"

/* What every session of a gateway has in common. */
struct wp_session_policy {
    uint32_t receive_maximum; /* PUBLISHes a device may have open towards us, 1..1024 */
    uint32_t window;          /* deliveries open towards a device */
    uint32_t body_bytes_max;
    uint32_t packet_bytes_max; /* announced as Maximum Packet Size */
    uint32_t keep_alive_max_s; /* 0: the client's own */
    uint32_t connect_timeout_ms;
    uint32_t publish_per_second_max; /* 0: no limit */
};

enum wp_session_state {
    WP_SESSION_NEW,       /* nothing but CONNECT is allowed */
    WP_SESSION_ATTACHING, /* a well-formed CONNECT waits for the AttachReply; nothing is read */
    WP_SESSION_LIVE,
    WP_SESSION_CLOSED, /* nothing more is taken in or given out: write what is in the buffer, then close */
};

/* A subscription that a step denied, for the log. Of several in one packet, this is the last. */
struct wp_session_denial {
    const char *detail; /* static text; NULL: none was denied */
    int error;
};

/* Messages that a step refused, and that can only be counted. */
struct wp_session_refused {
    uint32_t count;
    char recipient[WP_NAME_SIZE_MAX + 1]; /* the user whom all were for, or empty */
};

/* What one step may use. */
struct wp_session_turn {
    uint64_t now_ms;       /* monotonic */
    uint64_t now_us;       /* the same clock, for latency */
    uint64_t cluster_ms;   /* what time it is for the routers */
    const uint8_t *random; /* 16 fresh random bytes; random_used tells that the next step needs others */
    bool random_used;
    struct wp_arena *arena;            /* reset by the caller between steps */
    struct wp_buffer *out;             /* bytes for the device are appended */
    struct wp_session_denial denial;   /* cleared by the caller, set by the step */
    struct wp_session_denial warning;  /* likewise: what is to be logged about a PUBLISH */
    struct wp_session_refused refused; /* likewise */
};

enum wp_session_effect_kind {
    WP_SESSION_NOTHING,
    WP_SESSION_ATTACH,    /* bring an Attach to the user's shard, answer with wp_session_attached */
    WP_SESSION_SUBSCRIBE, /* bring a Subscribe there, answer with wp_session_subscribed */
    WP_SESSION_ASK,       /* a question: say with wp_session_submitted whether it is taken */
    WP_SESSION_SUBMIT,    /* bring a Submit to the recipient's shard, answer with wp_session_submitted */
    WP_SESSION_CANCEL,    /* bring an AlertAsk to the user's shard, answer with wp_session_submitted */
};

struct wp_session_effect {
    enum wp_session_effect_kind kind;
    union {
        struct {
            struct wp_slice secret; /* empty: session.certificate */
            bool clean_start;
            uint32_t window;
        } attach;
        struct {
            uint64_t request; /* session.request_inbox and request_receipts say what is wanted */
        } subscribe;
        struct {
            uint64_t publish;
            struct wp_slice method, question, correlation;
        } ask;
        struct {
            uint64_t publish; /* number of the PUBLISH in this session: 1, 2, 3 ... */
            Wp__Envelope *envelope;
            const struct wp_page_request *page; /* not NULL: the recipient is yet to be chosen */
            /* Not WP_OK: pass it on, and refuse it with this error and `detail`. */
            int refusal;
            const char *detail;
        } submit;
        struct {
            uint64_t publish;
            Wp__AlertAsk *ask;
        } cancel;
    };
};

/* What the PUBACK of a page says besides its id. */
struct wp_session_page {
    bool routed; /* the rest is set, and `recipient` is the name in its address */
    bool fallback;
    bool repeat;
    uint8_t kind; /* enum wp_address_kind */
};

/* One PUBLISH that has no PUBACK yet. */
struct wp_session_publish {
    uint64_t received_us; /* 0: a question */
    uint64_t accepted_ms;
    const char *detail; /* Reason String; NULL: the text of `error` */
    uint16_t packet_id;
    uint8_t qos;
    bool is_message;       /* no question, cancel or status of a broker */
    bool is_counted;       /* its temporary failure is in a count for the fallback */
    bool relies_on_resend; /* see wp_refused_relies_on_resend */
    bool answered;
    uint8_t warning; /* enum wp_session_warning */
    bool made_id;    /* `id` was made here and goes back in the PUBACK */
    bool quiet;      /* later PUBACKs need not wait for its own */
    bool closed;     /* its PUBACK has left */
    bool again;      /* with DUP: an earlier connection has sent it too */
    bool copied; /* plain text to a team: a copy for each member, of which the team's shard knows nothing */
    bool to_user;       /* its topic names a user, who is in `recipient` */
    uint8_t disconnect; /* not 0: its refusal is a DISCONNECT with this code */
    int refusal;        /* it is being passed on, and gets this answer whatever the shard's is */
    int error;
    uint8_t id[16];
    struct wp_session_page page;
    /* The rest only with session.repeats, except as said there. */
    struct wp_attempt attempt;
    bool recorded; /* its refusal is known to the sender's shard, or cannot be */
    char recipient[WP_NAME_SIZE_MAX + 1];
};

/* Why a session closed. Kept for the log. */
struct wp_session_end {
    int error;            /* WP_OK: the device said goodbye */
    uint8_t code;         /* reason code that was or would have been sent */
    const char *detail;   /* static text */
    bool refused_publish; /* 3.1.1: a PUBLISH was refused; `error` says why */
    bool awaits_resend;   /* the close stands for a refusal: the sender repeats what has no PUBACK */
    bool sent_away;       /* the sender was told to connect again */
};

struct wp_session {
    const struct wp_session_policy *policy;
    enum wp_session_state state;
    enum wp_mqtt_version version;
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    uint64_t epoch;
    uint64_t cluster_ms;    /* leader time of the answer to CONNECT; 0 = none yet */
    uint64_t cluster_epoch; /* of that answer */
    uint64_t opened_ms;
    uint64_t heard_ms;         /* last packet */
    uint64_t partial_ms;       /* since when the start of an unfinished packet is there; 0 = none */
    uint32_t silence_ms_max;   /* 1.5 x Keep Alive; 0 = none */
    uint32_t packet_bytes_max; /* what the client can take */
    uint32_t window;
    uint32_t level;         /* Of a person's client, as wp_token_level. */
    uint16_t keep_alive_s;  /* what the client asked for */
    bool server_keep_alive; /* policy replaced it */
    bool clean_start;
    bool resends;   /* Clean Start 0 and a Client Identifier: its library resends what has no PUBACK */
    bool persists;  /* it also wants its session to outlast the connection */
    bool keep_due;  /* it persists and has sent no SUBSCRIBE, and its shard has no session for it yet */
    bool is_broker; /* it has unsubscribed from a foreign filter, or published below $SYS */
    bool problem_info;
    bool person;    /* the device has keys and seals what it sends to a team */
    bool passes_on; /* set by the caller: what is readable is delivered, and a person hears of the rest */
    bool breaking;  /* a PUBLISH with `disconnect` is open: nothing more is read */
    bool drains;    /* set by the caller: PUBLISHes are still submitted after the end */
    bool input_ended;      /* what follows in the input is void, or has been counted as lost */
    bool has_disconnected; /* its input has a DISCONNECT */
    bool gives_ids;        /* its last message had `wp-id` or a repeat key */
    bool inbox_subscribed;
    bool receipts_subscribed;
    bool notices_subscribed;
    bool assigned_client_id;
    bool stopped_for_rate;
    bool publish_waits;   /* the next packet is a PUBLISH beyond Receive Maximum */
    bool receipt_batches; /* the CONNECT asked for them */
    char client_id[33];   /* the assigned one */

    struct wp_session_publish *publishes; /* ring of those without a PUBACK, oldest first */
    uint32_t publish_first, publish_count, publish_capacity;
    uint32_t closed_count;   /* of those in the ring: their PUBACK has passed a quiet one */
    uint64_t publish_number; /* of the newest */
    uint64_t tokens_x1000;   /* token bucket of publish_per_second_max */
    uint64_t tokens_ms;
    uint64_t alert_order; /* of the last publish with an alert key; 0: none */

    /* The one SUBSCRIBE or UNSUBSCRIBE that waits for the router; nothing is read meanwhile. */
    uint64_t request;          /* number of the newest */
    uint64_t request_since_ms; /* 0 = none waits */
    bool request_unsubscribes;
    bool request_inbox; /* the subscriptions once it is answered */
    bool request_receipts;
    bool request_notices;
    uint16_t request_packet_id;
    uint8_t *request_codes;
    uint32_t request_count;

    struct wp_repeats *repeats; /* of 3.1.1; NULL: every refusal ends the connection */
    uint64_t client_id_hash;    /* 0: the Client Identifier is empty */
    uint64_t status_topic_hash; /* of its Will, unless that is one of our topics; else 0 */
    uint32_t skip_bytes;        /* still to come of an oversized PUBLISH */
    bool refusing;              /* a first attempt was refused: nothing more is read */
    bool recording;             /* wp_session_refusals_recorded is awaited */

    struct wp_rules *rules;             /* of an integration; NULL: none */
    struct wp_certificate *certificate; /* in place of a secret; NULL: none, or it has a password */
    struct wp_positions positions;
    struct wp_session_end end;
};

void wp_session_init(struct wp_session *session, const struct wp_session_policy *policy, uint64_t now_ms);
void wp_session_fini(struct wp_session *session);

/* Takes at most one packet from the front of `input` (bytes as they arrived, any cut). Returns the bytes
 * consumed; 0: more are needed, or the session is blocked, or closed and does not drain. */
size_t wp_session_input(struct wp_session *session, struct wp_session_turn *turn, struct wp_slice input,
    struct wp_session_effect *ret_effect);

/* Whether input is not taken now, however much there is. */
bool wp_session_blocked(const struct wp_session *session);

/* The router's answers. `reply`, answers to questions not asked and answers after the end are ignored. */
void wp_session_attached(
    struct wp_session *session, struct wp_session_turn *turn, const Wp__AttachReply *reply);
void wp_session_subscribed(
    struct wp_session *session, struct wp_session_turn *turn, uint64_t request, int error);
void wp_session_submitted(struct wp_session *session, struct wp_session_turn *turn, uint64_t publish,
    int error, uint64_t accepted_ms);

/* As wp_session_submitted with an error, and with a static sentence for the Reason String. */
void wp_session_refuse(struct wp_session *session, struct wp_session_turn *turn, uint64_t publish, int error,
    const char *detail);
/* The same, but the answer waits for wp_session_submitted. */
void wp_session_refuse_later(
    struct wp_session *session, struct wp_session_publish *publish, int error, const char *detail);
/* The PUBLISH with this number, valid until the next step; NULL if it has been answered. */
struct wp_session_publish *wp_session_publish_find(struct wp_session *session, uint64_t publish);

enum wp_session_warning {
    WP_WARN_NOTHING,
    WP_WARN_LOCKED,
    WP_WARN_UNREACHABLE,
    WP_WARN_UNKNOWN_ALERT,
    WP_WARN_NOT_UNDERSTOOD,
};
/* Before wp_session_submitted: a successful PUBACK is to carry this warning. */
void wp_session_warn(struct wp_session *session, uint64_t publish, enum wp_session_warning warning);

/* MQTT 3.1.1: whether the oldest open PUBLISH waits for its refusal to be recorded at the sender's shard.
 * Then fills `ret_refusals` from turn->arena and the session, valid until the next step. Ask after every
 * step. */
bool wp_session_refusals_due(
    struct wp_session *session, struct wp_session_turn *turn, Wp__RefusedPublishes *ret_refusals);
/* The outcome of that. A recorded repeat is acknowledged, and its refusal returned; anything else ends the
 * session and returns WP_OK. */
int wp_session_refusals_recorded(struct wp_session *session, struct wp_session_turn *turn, int error);

/* The answer to a question: `payload`, or `error`. */
void wp_session_answer(struct wp_session *session, struct wp_session_turn *turn, const char *method,
    struct wp_slice correlation, int error, struct wp_slice payload);

/* A delivery arrived from the router. WP_OK: it is recorded as open; give it to wp_session_deliver when its
 * turn comes. WP_E_EXISTS: it is open already, or its acknowledgement is on the way: do nothing. WP_E_BUSY,
 * WP_E_NOMEM: it cannot be sent on this connection and stays queued. WP_E_CLOSED: the session is not live. */
int wp_session_deliver_admit(
    struct wp_session *session, uint64_t now_ms, const Wp__Deliver *deliver, bool resumed);

/* Appends the PUBLISH of an admitted delivery, which has `left_ms` (gateway/leader_time.h). WP_OK;
 * WP_E_EXPIRED: that is 0, not sent; WP_E_TOO_LARGE: over the client's Maximum Packet Size, not sent (MQTT 5
 * section 3.1.2.11.4): it stays queued. */
int wp_session_deliver(struct wp_session *session, struct wp_session_turn *turn, const Wp__Deliver *deliver,
    const Wp__Envelope *envelope, uint64_t left_ms);

/* The PUBLISH that the members of a team get, without any key part. Zeros at first; its owner frees
 * `bytes`. */
struct wp_session_shared {
    struct wp_buffer bytes;
    size_t payload_size;
    enum wp_mqtt_version version;
    uint32_t expiry_s;
};

/* The same for one of many who get this envelope, accepted at the same time: where nothing but the packet
 * identifier and the key part differ, it is encoded once. */
int wp_session_deliver_shared(struct wp_session *session, struct wp_session_turn *turn,
    const Wp__Deliver *deliver, const Wp__Envelope *envelope, uint64_t left_ms,
    struct wp_session_shared *shared);

/* The same for a receipt. */
int wp_session_deliver_receipt(struct wp_session *session, struct wp_session_turn *turn,
    const Wp__Deliver *deliver, const Wp__Receipt *receipt);

/* The router or the gateway ends the connection: DISCONNECT (MQTT 5) with the code for `error`, or CONNACK
 * before the session is live. `detail` is static text or NULL. */
void wp_session_close(
    struct wp_session *session, struct wp_session_turn *turn, int error, const char *detail);

/* PUBLISHes that have failed without a PUBACK. */
struct wp_session_losses {
    uint32_t failed;
    uint32_t unreported; /* of those: messages that will not be retried, and of which no person has heard */
    int error;           /* of the last one that has an answer */
};

/* The connection has ended, with `unread` not taken yet. Returns how many PUBLISHes are in that. */
uint32_t wp_session_drain_begin(struct wp_session *session, struct wp_slice unread, bool peer_closed);
/* After the end: forgets the oldest PUBLISHes as far as they are answered, and adds to `losses`. */
void wp_session_drain_settle(struct wp_session *session, struct wp_session_losses *losses);
/* Gives up all the others, and those in `unread`. */
void wp_session_drain_end(struct wp_session *session, struct wp_slice unread, struct wp_session_losses *losses);

/* Time passed: CONNECT and packet timeouts, keep-alive, rate, memory. Call about four times a second. */
void wp_session_tick(struct wp_session *session, struct wp_session_turn *turn);

/* Tells that bytes of an unfinished packet are waiting (or not): the start of the slow-loris clock. */
void wp_session_partial(struct wp_session *session, uint64_t now_ms, bool partial);

#endif
