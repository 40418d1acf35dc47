/* A device's connection to a gateway: MQTT 5, sans-I/O. Bytes and time go in; bytes and events come out.
 *
 *     wp_connection_create -> wp_connection_open        (CONNECT is in the output)
 *     loop: bytes from the socket -> wp_connection_receive; drain wp_connection_event; write
 * wp_connection_output
 *
 * It keeps what was published and not yet answered (bounded by the gateway's Receive Maximum), so that after
 * a lost connection wp_connection_open on a new socket sends it again, with DUP and the same message id, in
 * order. One owner thread. Used by `wardpost`, by wardpost-bench and by libwardpost's shells. */
#ifndef WP_CLIENT_CONNECTION_H
#define WP_CLIENT_CONNECTION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/envelope.pb-c.h"
#include "proto/uuid.h"

#define WP_CONNECTION_CONNECT_MS 8000u /* without a CONNACK: DOWN */
#define WP_CONNECTION_ASK_MS 4000u     /* something is open and nothing was heard: PINGREQ */
#define WP_CONNECTION_ANSWER_MS 6000u  /* a PINGREQ without any answer: DOWN */
#define WP_CONNECTION_PROBE_MS 3000u   /* the same after wp_connection_probe */
#define WP_CONNECTION_SECRET_MAX 4096u /* bytes of the password */
#define WP_CONNECTION_PROPERTIES_MAX 20u
#define WP_CONNECTION_PARTS_MAX 8u /* of one team message that a device publishes together */

struct wp_connection;
struct wp_mqtt_user_property;

struct wp_connection_config {
    const char *username; /* "user/device"; borrowed for the call of create, copied */
    const char *secret;
    uint16_t keep_alive_s;    /* 0 = none */
    uint16_t receive_maximum; /* deliveries open towards us; 0 = 64 */
    bool clean_start;
    bool receipt_batches; /* Asks for them. Each receipt is still an event of its own. */
};

enum wp_connection_event_kind {
    WP_CONNECTION_UP,         /* CONNACK success: time_ms */
    WP_CONNECTION_REFUSED,    /* CONNACK failure: error, code, text, time_ms; the connection is over */
    WP_CONNECTION_SUBSCRIBED, /* SUBACK: error, code */
    WP_CONNECTION_PUBLISHED,  /* PUBACK: user, id, code (0 = accepted), text and error slug of a refusal */
    WP_CONNECTION_MESSAGE,    /* a delivery: message; acknowledge with wp_connection_acknowledge */
    WP_CONNECTION_RECEIPT,    /* how a message ended: receipt; acknowledge likewise */
    WP_CONNECTION_DOWN,       /* DISCONNECT from the gateway, protocol error or silence: code, text */
    WP_CONNECTION_ANSWER,     /* to wp_connection_ask: answer, or error */
};

/* The overdue STAT that a cover's notice is about, or the page below STAT that has reached nobody. */
struct wp_connection_cover {
    bool present;
    bool to_team;
    bool followed; /* The notice is for a recipient whom the text cannot reach, not for a cover. */
    bool is_later;  /* The notice is for somebody who has an earlier report. */
    bool unreached; /* The page was passed on because it had reached nobody. */
    uint8_t id[WP_UUID_SIZE];
    struct wp_slice sender;
    struct wp_slice to;
    struct wp_slice missed; /* Who acknowledged the page that it corrects, and has not got it; or empty. */
    uint64_t time_ms;
};

/* The other properties of a message from the cluster itself; all empty for anybody else's. */
struct wp_connection_service {
    struct wp_slice kind; /* The property wp-notice. */
    struct wp_slice role; /* Without its sigil. */
    struct wp_slice sender;
    uint64_t until_ms;
};

/* The message that a notice of the kind "link" is about. The page's sender is in wp_connection_service. */
struct wp_connection_link {
    bool present;
    uint8_t page[WP_UUID_SIZE];
    uint8_t id[WP_UUID_SIZE];
    struct wp_slice writer;
    bool is_enclosed; /* It passes an earlier message on, for an act that brings this user in. */
    uint64_t time_ms;
};

struct wp_connection_message {
    uint16_t packet_id;
    bool dup;
    bool drained; /* last of a catch-up */
    bool has_id;
    uint8_t id[WP_UUID_SIZE];
    Wp__Lane lane;
    struct wp_slice sender; /* user */
    struct wp_slice sender_device;
    struct wp_slice team; /* it was sent to; empty: to the user alone */
    uint64_t accepted_ms;
    Wp__Sealing sealing; /* not PLAIN: the body is a packed Sealed (docs/developer/device.md) */
    struct wp_slice content_type;
    struct wp_slice body;
    struct wp_connection_cover cover;
    struct wp_connection_service service;
    struct wp_connection_link link;
};

struct wp_connection_answer {
    struct wp_slice method;
    uint64_t number;         /* as given to ask */
    struct wp_slice payload; /* packed message of the method; empty with an error */
};

struct wp_connection_receipt {
    uint16_t packet_id; /* 0: the last receipt of its batch is acknowledged in its place */
    uint64_t sequence;  /* Its position in the mailbox, if it came in a batch; otherwise 0. */
    bool has_id;        /* not when it is about a device that is idle */
    uint8_t id[WP_UUID_SIZE];
    struct wp_slice state;  /* "delivered", "expired", "refused", "idle", "queued" */
    struct wp_slice person; /* or device */
    struct wp_slice error;  /* slug of a refusal; empty */
    uint64_t time_ms;
    bool notice;        /* `state` is then that of a notice (docs/integrator/mqtt.md). */
    bool team;          /* `person` names a team. */
    struct wp_slice by; /* Of an acknowledgement: "recipient", "cover" or "delivery". */
    bool role;          /* `person` names a role. */
    bool notice_only;   /* Whoever acknowledged saw only a notice. */
    struct wp_slice outcome; /* Of a ring: a word of proto/ring.c. */
};

/* Slices are borrowed until the next call of wp_connection_event or wp_connection_receive. */
struct wp_connection_event {
    enum wp_connection_event_kind kind;
    uint8_t code; /* MQTT reason code */
    int error;    /* what `slug` says: WP_OK or WP_E_*, WP_E_DENIED for a refusal without a word that is known
                   * here,    WP_E_CLOSED for a DOWN that we made ourselves */
    uint64_t time_ms;       /* UP, REFUSED: the cluster's time, since 1970; 0 = not told */
    uint64_t epoch;         /* UP, REFUSED: 0 until the cluster's first restore or recovery */
    uint32_t ttl_default_s; /* UP, with an epoch: the cluster's default time to live */
    bool session_present;
    bool locked;      /* PUBLISHED: accepted, but all devices of a recipient are locked */
    bool unreachable; /* PUBLISHED: accepted, but no device of the recipient is connected or can be woken */
    struct wp_slice text;     /* Reason String */
    struct wp_slice slug;     /* property wp-error */
    void *user;               /* PUBLISHED: as given to publish */
    uint8_t id[WP_UUID_SIZE]; /* PUBLISHED: message id */
    struct wp_connection_message message;
    struct wp_connection_receipt receipt;
    struct wp_connection_answer answer;
    const struct wp_mqtt_user_property *properties; /* Of the packet; see wp_connection_property. */
    uint32_t property_count;
};

/* The value of a user property of the event's packet. Its data is NULL if there is none. */
struct wp_slice wp_connection_property(const struct wp_connection_event *event, const char *name);

/* WP_OK, WP_E_NOMEM or WP_E_INVALID (user name or secret not representable). */
int wp_connection_create(const struct wp_connection_config *config, struct wp_connection **ret_connection);
void wp_connection_destroy(struct wp_connection **connection);

/* Replaces the password: the next wp_connection_open uses it. WP_OK, WP_E_INVALID (over
 * WP_CONNECTION_SECRET_MAX), WP_E_NOMEM. */
int wp_connection_set_secret(struct wp_connection *connection, const char *secret);

/* A new byte stream begins: forgets half-received bytes, queues CONNECT. */
int wp_connection_open(struct wp_connection *connection, uint64_t now_ms);

/* The byte stream is gone: not up any more; what is unanswered waits for the next wp_connection_open. */
void wp_connection_lost(struct wp_connection *connection);

/* Bytes from the stream, all taken. WP_OK or WP_E_NOMEM; what they mean comes as events. */
int wp_connection_receive(struct wp_connection *connection, struct wp_slice bytes, uint64_t now_ms);

/* Next event; false when there is none. */
bool wp_connection_event(struct wp_connection *connection, struct wp_connection_event *ret_event);

/* Bytes to be written; the shell consumes what it wrote with wp_buffer_consume. */
struct wp_buffer *wp_connection_output(struct wp_connection *connection);

/* Keep-alive, and noticing a gateway that answers nothing: call once a second, or when wp_connection_due_ms
 * says (it may say sooner after each other call; UINT64_MAX: not at all). */
int wp_connection_tick(struct wp_connection *connection, uint64_t now_ms);
uint64_t wp_connection_due_ms(const struct wp_connection *connection);

/* The network may have changed: asks the gateway at once whether it is there. One that was asked before gets
 * no more time for it. WP_OK, WP_E_UNAVAILABLE, WP_E_NOMEM. */
int wp_connection_probe(struct wp_connection *connection, uint64_t now_ms);

/* Subscribes to the inbox of this device (kept by the cluster until unsubscribed or a clean start). */
int wp_connection_subscribe(struct wp_connection *connection);
/* The same for receipts. */
int wp_connection_subscribe_receipts(struct wp_connection *connection);
/* The same for notices, which arrive as RECEIPT events. */
int wp_connection_subscribe_notices(struct wp_connection *connection);

struct wp_connection_publish {
    const char *recipient; /* user, team, or "%" and a role */
    bool to_team;
    Wp__Lane lane;
    uint32_t ttl_s;           /* 0 = the cluster's default */
    const uint8_t *id;        /* WP_UUID_SIZE bytes; NULL if `properties` identify it */
    struct wp_slice body;     /* copied */
    const char *content_type; /* NULL: none. With WP_SEALED_CONTENT_TYPE (secure/letter.h) the body is a
                                 packed Sealed */
    void *user;               /* given back in PUBLISHED */
    const uint8_t *resends;   /* Id of the accepted message that this one replaces, or NULL. */
    const char *topic;        /* Unless NULL, it replaces the topic of `recipient`. */
    const struct wp_mqtt_user_property *properties; /* Further ones, at most WP_CONNECTION_PROPERTIES_MAX. */
    uint32_t property_count;
};

/* WP_OK; WP_E_FULL: as many are open as the gateway takes; WP_E_UNAVAILABLE: not up; WP_E_BODY_TOO_LARGE:
 * over the gateway's Maximum Packet Size; WP_E_INVALID: recipient is no valid name; WP_E_NOMEM. */
int wp_connection_publish(struct wp_connection *connection, const struct wp_connection_publish *publish);

/* While the connection is not up: the open publish with this `user` is not sent again, and gets no PUBLISHED.
 */
void wp_connection_withdraw(struct wp_connection *connection, const void *user);

/* Asks the cluster (docs/developer/device.md, "RPCs"): `method` and the packed message of it. ANSWER comes
 * with the same `number`. Nothing here repeats a question: ask again after 5 s without an answer, and when
 * the connection is up again. WP_OK, WP_E_UNAVAILABLE (not up), WP_E_FULL (as many are open as may be),
 * WP_E_INVALID (method), WP_E_BODY_TOO_LARGE, WP_E_NOMEM. */
int wp_connection_ask(
    struct wp_connection *connection, const char *method, uint64_t number, struct wp_slice question);

/* Tells the gateway that a delivery is safe here. Each delivery once; `packet_id` 0 does nothing. */
int wp_connection_acknowledge(struct wp_connection *connection, uint16_t packet_id);

/* Like wp_connection_acknowledge, but tells the gateway that this device will never read the message. */
int wp_connection_reject(struct wp_connection *connection, uint16_t packet_id);

/* Queues a DISCONNECT; nothing more is sent. */
int wp_connection_close(struct wp_connection *connection);

uint32_t wp_connection_open_publishes(const struct wp_connection *connection);
/* How many publishes would be taken now. */
uint32_t wp_connection_publish_room(const struct wp_connection *connection);
bool wp_connection_is_up(const struct wp_connection *connection);

#endif
