/* Keeps a device connected: a connection (connection.h) over a transport, with jittered back-off over several
 * gateways. It does no I/O itself. One owner thread.
 *
 * While connected it is due every 15 s at the latest, so that it soon notices that the machine has slept. It
 * detects a silently dead connection within 18 s (three quarters of the keep-alive, plus 6 s), or within 10 s
 * when something is unanswered. */
#ifndef WP_CLIENT_DIALER_H
#define WP_CLIENT_DIALER_H

#include "client/mqtt/connection.h"
#include "client/mqtt/retry.h"
#include "client/mqtt/transport.h"

struct wp_dialer;

/* None of the callbacks may destroy the dialer, and none is called after it has been stopped. */
struct wp_dialer_config {
    struct wp_transport transport;
    uint64_t wall_ms;     /* Now. */
    uint64_t seed;        /* Of the jitter. */
    bool receipt_batches; /* As in wp_connection_config. */
    void *context;
    uint64_t (*boot_ms)(void *context);
    /* Any event of the connection. REFUSED stops the dialer unless the refusal is temporary. The first of a
     * series of refusals for a wrong clock is not reported: the dialer adopts the cluster's time and retries.
     */
    void (*event)(void *context, const struct wp_connection_event *event);
    /* An attempt has failed or a connection has ended, and the dialer will try again. */
    void (*offline)(void *context, const char *why);
    /* Optional; replaces profile.secret. Appends the NUL-terminated password for the attempt that begins now.
     * `time_ms` is the best estimate of the cluster's time and grows with each call; give the last one to the
     * next dialer as profile.token_ms. An error counts as a failed attempt. */
    int (*password)(void *context, uint64_t time_ms, struct wp_buffer *out);
};

/* Copies both structs. The first tick starts to connect. WP_OK, WP_E_NOMEM or WP_E_INVALID. */
[[nodiscard]] int wp_dialer_create(
    const struct wp_profile *profile, const struct wp_dialer_config *config, struct wp_dialer **ret_dialer);
/* Does not close the stream. */
void wp_dialer_destroy(struct wp_dialer **dialer);

/* Takes the gateways of `profile`, which has at least one, for later streams. */
void wp_dialer_gateways_set(struct wp_dialer *dialer, const struct wp_profile *profile);

/* Events of the transport. */
void wp_dialer_stream_ready(struct wp_dialer *dialer);
void wp_dialer_stream_data(struct wp_dialer *dialer, struct wp_slice bytes);
void wp_dialer_stream_end(struct wp_dialer *dialer, const struct wp_stream_end *end);

/* When to call wp_dialer_tick, on the boot clock; any other call may change it. 0 once it has ended. */
uint64_t wp_dialer_due_ms(const struct wp_dialer *dialer);
void wp_dialer_tick(struct wp_dialer *dialer);

/* For publish, ask, subscribe and acknowledge; call wp_dialer_flush afterwards. */
struct wp_connection *wp_dialer_connection(struct wp_dialer *dialer);
void wp_dialer_flush(struct wp_dialer *dialer);

/* The cluster's time in milliseconds since 1970; this machine's until a gateway has reported it. */
uint64_t wp_dialer_cluster_ms(const struct wp_dialer *dialer);

/* The network has changed or the machine has woken up: tries now, with a new back-off. If it is connected
 * from an address that this machine still has, the gateway gets 3 s to answer a ping. May be called often. */
void wp_dialer_hurry(struct wp_dialer *dialer);
/* Something urgent is to be sent. If connected, the gateway gets 3 s to answer a ping. Otherwise the next
 * attempt begins at once, or after the current one, but at most one per second. */
void wp_dialer_urge(struct wp_dialer *dialer);

/* Sends DISCONNECT if connected, and closes the stream within 3 s. */
void wp_dialer_stop(struct wp_dialer *dialer);
/* Whether it was stopped or permanently refused, and has no stream any more. */
bool wp_dialer_ended(const struct wp_dialer *dialer);

#endif
