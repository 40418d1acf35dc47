/* A personal device as a state machine: enrolment, connection, PIN, lease and the messaging core, driven by
 * the JSON requests of docs/reference/agent.md. Its only I/O is the store; the rest goes through host.h.
 *
 *     wp_service_create
 *     loop: any inputs (request, stream, hash, hurry), then wp_service_turn, which says when to call it again
 *
 * One owner thread. Call sodium_init first. */
#ifndef WP_DEVICE_SERVICE_H
#define WP_DEVICE_SERVICE_H

#include "client/core/dispatcher.h"
#include "client/core/history/retention.h"
#include "client/device/host.h"

#define WP_SETTINGS_DEFAULT                                                                                  \
    {.keep_days = WP_KEEP_DAYS_DEFAULT, .keep_messages = 200000, .keep_mib = 1024, .lease_s = 8 * 3600}

struct wp_service;

struct wp_service_options {
    const char *folder; /* Of the store; borrowed while the service lives. */
    struct wp_settings settings;
    /* Used when `enrol` names no device, with "-2", "-3" and so on appended if it is taken. Borrowed while
     * the service lives. NULL: "device". */
    const char *device_name;
    /* Optional. Appended to messages about a missing PIN; borrowed while the service lives. */
    const char *pin_advice;
    bool replace_damaged;    /* A damaged identity counts as an empty home, which `enrol` overwrites. */
    unsigned gateway_count;  /* Of a transport that has its own addresses; 0: those of the link. */
    uint32_t pin_length_min; /* In characters; the cluster's policy may raise it. */
    bool keep_share; /* Keeps WP_FILE_SHARE, so that the PIN opens the store offline after a restart. */
};

/* Reads the identity and, if there is no PIN, opens the store. An empty home is not an error. Copies both
 * structs. WP_OK, or with a sentence in ret_text: WP_E_CORRUPT, WP_E_VERSION, WP_E_DENIED, WP_E_IO,
 * WP_E_NO_SPACE, WP_E_NOMEM. */
[[nodiscard]] int wp_service_create(const struct wp_host *host, const struct wp_service_options *options,
    struct wp_service **ret_service, char *ret_text, size_t text_size);
/* Wipes all keys, without calling the host. As in a crash, what the last turn has not committed is lost. */
void wp_service_destroy(struct wp_service **service);

/* Takes a request from a program, whose number is above 0 and never reused. The service may keep a reference.
 * The reply goes to wp_host.tell, now or in a later call. */
void wp_service_request(struct wp_service *service, uint64_t program, json_t *request);
/* The program no longer waits for replies. Unlike other inputs, this may come from inside wp_host.tell. */
void wp_service_gone(struct wp_service *service, uint64_t program);

/* Events of the stream (transport.h). */
void wp_service_stream_ready(struct wp_service *service);
void wp_service_stream_data(struct wp_service *service, struct wp_slice bytes);
void wp_service_stream_end(struct wp_service *service, const struct wp_stream_end *end);

/* The result of wp_host.hash; NULL if it failed. */
void wp_service_hashed(struct wp_service *service, const uint8_t hash[WP_PIN_HASH_SIZE]);

/* The network has changed or the app is in front again: checks the connection, or connects at once. */
void wp_service_hurry(struct wp_service *service);

/* Does what is due, commits, and then sends and replies. Returns the time in milliseconds after which it must
 * be called again if no input comes sooner; 0 while a long request is running. */
uint64_t wp_service_turn(struct wp_service *service);

/* Does the same as the request `stop`: the next turn closes the store and the connection. */
void wp_service_stop(struct wp_service *service);
/* Whether that turn has run, and whether the stream has ended too. */
bool wp_service_stopping(const struct wp_service *service);
bool wp_service_stopped(const struct wp_service *service);

#endif
