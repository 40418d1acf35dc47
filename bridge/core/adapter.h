/* What an adapter is, and all that it may call (bridge/README.md).
 *
 * An adapter does no I/O. It works on an exchange, which is one TCP connection or one HTTP
 * request. Hooks are never nested, and answers leave in the order in which they were said or submitted. */
#ifndef WP_BRIDGE_CORE_ADAPTER_H
#define WP_BRIDGE_CORE_ADAPTER_H

#include "bridge/core/page.h"
#include "bridge/core/senders.h"

struct wp_exchange;

struct wp_bridge_argument {
    const char *name;
    const char *value; /* NULL if the argument has no "=". */
};

struct wp_bridge_request {
    const char *method, *path;
    struct wp_slice body; /* Empty in the hook `head`. */
    void *context;
    /* The value of a header or of a decoded query argument, or NULL. */
    const char *(*header)(void *context, const char *name);
    const char *(*argument)(void *context, const char *name);
    /* The arguments from 0, in their order, and then one whose name is NULL. Without it, there are none. */
    struct wp_bridge_argument (*argument_at)(void *context, unsigned index);
};

/* Unless it is required, a hook may be NULL. */
struct wp_adapter {
    const char *name; /* As `explain` shows it. */
    enum wp_bridge_protocol protocol;
    size_t state_size; /* See wp_exchange_state. */

    /* Required. All outcomes of one wp_exchange_submit are there. `memo` is a copy, aligned for any type. */
    void (*answer)(struct wp_exchange *exchange, struct wp_slice memo,
        const struct wp_bridge_outcome *outcomes, size_t count);
    /* Required. A message exceeds the sender's size limit (WP_E_TOO_LARGE), or there is no room for it now
     * (WP_E_FULL). `start` is what has arrived. The exchange ends after this. */
    void (*overflow)(struct wp_exchange *exchange, int error, struct wp_slice start);
    void (*release)(void *state);

    /* A dialogue on TCP. `open` is called once, after the handshake of a TLS listener. */
    void (*open)(struct wp_exchange *exchange);
    /* Gets all bytes that it has not consumed, and returns how many it consumes: one message or command at
     * most, or 0 to wait for more. Leave a message unconsumed until it is complete, so that the limits on
     * size and time apply to it, and keep in the state how far it has been searched. */
    size_t (*input)(struct wp_exchange *exchange, struct wp_slice bytes);
    /* The connection has ended before `input` consumed these bytes. It can only take note of that. */
    void (*truncated)(struct wp_exchange *exchange, struct wp_slice bytes);
    bool lockstep;        /* `input` is not called while an answer is outstanding. */
    bool starts_tls;      /* It may call wp_exchange_start_tls. */
    bool stays_open;      /* An idle connection is probed by TCP keep-alive instead of being closed. */
    uint32_t patience_ms; /* How long its senders wait out an outage, if longer than limits.answer_ms. */

    /* Requests on the HTTP listeners, for `path` and everything below it. */
    const char *path;
    void (*head)(
        struct wp_exchange *exchange, const struct wp_bridge_request *request); /* Before the body. */
    void (*request)(struct wp_exchange *exchange, const struct wp_bridge_request *request);

    /* Required, for `explain`. Whether a file is of this protocol, however damaged. */
    bool (*recognise)(struct wp_slice file);
    /* Appends what a client would send to deliver the file. Without it, that is the file itself. */
    int (*wrap)(struct wp_slice file, struct wp_buffer *out);
    const char *explain_path; /* Where a file would be posted, if not to `path`. */

    /* For the senders whose callback_format is `name`. */
    const char *callback_type;
    /* Appends the request for one item of the RPC `changes`, or nothing to skip it. WP_OK or WP_E_NOMEM. */
    int (*callback)(const struct wp_bridge_sender_config *sender, json_t *change, struct wp_buffer *out);
    /* Judges the body of a 2xx response: ACCEPTED, DEFERRED to post it again, or REFUSED to drop it. */
    enum wp_bridge_verdict (*callback_judge)(struct wp_slice response);
};

/* The adapter's own `state_size` bytes, zeroed at first. */
void *wp_exchange_state(struct wp_exchange *exchange);
const struct wp_bridge_config *wp_exchange_config(const struct wp_exchange *exchange);
/* NULL until a login has succeeded. */
const struct wp_bridge_sender_config *wp_exchange_sender(const struct wp_exchange *exchange);

/* Identifies the sender by the rules of senders.h, with empty slices for what the protocol does not give.
 * After a failure there is no sender. */
bool wp_exchange_login(struct wp_exchange *exchange, struct wp_slice name, struct wp_slice secret);
/* The token of an Authorization header (RFC 6750 section 2.1), or an empty slice. */
struct wp_slice wp_bridge_bearer(const struct wp_bridge_request *request);
/* For a later question that cannot carry a token. After a login by ticket, ask only about its subject. */
void wp_exchange_ticket(
    const struct wp_exchange *exchange, struct wp_slice subject, char ret_ticket[WP_BRIDGE_TICKET_SIZE]);
void wp_exchange_login_ticket(struct wp_exchange *exchange, struct wp_slice subject, struct wp_slice ticket);

/* Gets the unconsumed part of a request's body, and returns how much it consumes, like the hook `input`. */
typedef size_t wp_exchange_reader(struct wp_exchange *exchange, const struct wp_bridge_request *request);
/* In the hook `head`: has the body read while it arrives, in lockstep. The size limit then applies to what is
 * unconsumed, which the hook `request` gets as the body. */
void wp_exchange_stream(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, wp_exchange_reader *reader);

/* Submits the sender's pages (see WP_BRIDGE_BATCH_MAX), and reserves a place for their common answer. */
void wp_exchange_submit(
    struct wp_exchange *exchange, const struct wp_bridge_page *pages, size_t count, struct wp_slice memo);

/* The reading of a message that may take long, which must not delay other senders. */
struct wp_bridge_parser {
    /* On any thread. It may use only its arguments, the configuration and metrics. */
    void (*parse)(void *work, struct wp_slice message);
    /* A hook, unless the exchange has ended. It submits or answers. */
    void (*finish)(struct wp_exchange *exchange, void *work);
    void (*release)(void *work); /* Frees it. */
    size_t slow_size;            /* A smaller message is parsed at once. */
};
/* Copies the message, and takes `work`, which may be NULL for lack of memory. The adapter gets no
 * input until `finish`. */
void wp_exchange_parse(
    struct wp_exchange *exchange, const struct wp_bridge_parser *parser, void *work, struct wp_slice message);

/* A message yields no page. These count it, and tell the log, `explain` and the watch for silent senders.
 * `cause` is a sentence without anything of the message. The adapter still has to answer. */
enum wp_bridge_note {
    WP_BRIDGE_IGNORED,      /* It is taken, and needs no page. */
    WP_BRIDGE_MALFORMED,    /* It is refused for its form or content. */
    WP_BRIDGE_UNKNOWN_FLAG, /* It does page, and `cause` names its HL7 flag. */
    WP_BRIDGE_WARNING,      /* It is taken, although a part of it was not understood. */
    WP_BRIDGE_DENIED,       /* It is refused because no sender was identified. */
};
void wp_exchange_note(struct wp_exchange *exchange, enum wp_bridge_note note, const char *cause);
/* Notes WP_BRIDGE_WARNING for an HTTP request, once for each static `sentence`, and keeps it for the answer.
 */
void wp_exchange_warn(struct wp_exchange *exchange, const char *sentence);
/* Those sentences, followed by NULL. */
const char *const *wp_exchange_warnings(const struct wp_exchange *exchange);
/* What may have been a page is dropped, and the cluster does not know of it. The fallback gets a count of
 * these. Without a sender this does nothing, so that a stranger cannot page anybody. */
void wp_exchange_page_lost(struct wp_exchange *exchange);

/* Sends bytes in one piece, after all earlier answers. */
void wp_exchange_say(struct wp_exchange *exchange, struct wp_slice bytes);
/* Sends bytes to the sender's hl7_ack_address, on another connection. They may be lost. */
void wp_exchange_say_aside(struct wp_exchange *exchange, struct wp_slice bytes);
/* Takes no more input, and closes after the earlier answers. In the hook `answer`, later ones are dropped. */
void wp_exchange_close(struct wp_exchange *exchange);

/* Whether the sender has closed the connection, or at least its own side, and so will repeat nothing. The
 * host counts its deferred pages as lost. */
bool wp_exchange_is_unattended(struct wp_exchange *exchange);

bool wp_exchange_is_secure(const struct wp_exchange *exchange);
/* Whether the connection is not secure, and the bridge has a certificate. */
bool wp_exchange_can_start_tls(const struct wp_exchange *exchange);
/* Starts TLS after the earlier answers. Unconsumed input and the login are discarded (RFC 3207 4.2). */
void wp_exchange_start_tls(struct wp_exchange *exchange);

/* The strings are literals. */
struct wp_bridge_response {
    unsigned status;
    const char *type;
    const char *header, *value; /* One more header, or NULL. */
};
/* Answers an HTTP request, which ends the exchange. */
void wp_exchange_respond(
    struct wp_exchange *exchange, struct wp_bridge_response response, struct wp_slice body);

#endif
