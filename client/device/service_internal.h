/* The state of a device, shared by the parts of its state machine. For this folder only. */
#ifndef WP_DEVICE_SERVICE_INTERNAL_H
#define WP_DEVICE_SERVICE_INTERNAL_H

#include "base/error.h"
#include "client/core/requests/requests.h"
#include "client/device/deposit.h"
#include "client/device/identity.h"
#include "client/device/kept_share.h"
#include "client/device/lease.h"
#include "client/device/service.h"
#include "client/device/timekeeper.h"
#include "client/device/trust.h"
#include "client/mqtt/dialer.h"

#define WP_RUNNING_MAX 32u
#define WP_REPLY_LATER 1 /* Returned by a request that is answered in a later call. */
#define WP_NEVER UINT64_MAX

/* A request that outlives the call that brought it. It holds references to its JSON. */
struct wp_running {
    uint64_t program; /* 0: free. */
    struct wp_request request;
};

/* Which part uses the dialer. A device has one connection at a time. */
enum wp_dialer_use { WP_DIAL_MESSAGES, WP_DIAL_ENROL, WP_DIAL_SHARE };

typedef void wp_hash_done(struct wp_service *service, const uint8_t *hash);
/* `share` is NULL after an error; `why` is a sentence about it. */
typedef void wp_share_done(struct wp_service *service, int error, const char *why, const uint8_t *share);

struct wp_share_fetch {
    wp_share_done *done;  /* NULL: none is running. */
    uint8_t question[96]; /* A packed ShareAsk. */
    size_t question_size;
    bool dialed;
    uint64_t ask_ms, end_ms;
};

/* Times are on the boot clock unless stated otherwise. */
struct wp_state_summary {
    uint32_t flags, idle_lock_s, waiting_stat, waiting_pages, teams_revision, until_s;
};

struct wp_service {
    struct wp_host host;
    struct wp_service_options options;
    struct wp_timekeeper timekeeper;
    struct wp_identity *identity;   /* From sodium_malloc. */
    struct wp_core *core;           /* NULL: the store is closed. */
    struct wp_device_policy policy; /* The core's, remembered while the store is closed. */
    struct wp_running running[WP_RUNNING_MAX];
    uint64_t ticked_ms;
    uint64_t newest;              /* The latest program that has sent a request. */
    struct wp_state_summary told; /* Of the last event `state`. */
    bool stopping, shut_down;
    wp_hash_done *hash_done; /* NULL: no hash is awaited. */

    struct wp_dialer *dialer; /* NULL: none at the moment. */
    enum wp_dialer_use use;
    bool online;
    uint64_t since_ms;  /* The cluster's time when `online` last changed. */
    char why[200];      /* It is not online. */
    const char *cause;  /* Shown in place of the gateway's reason for ending this connection, or NULL. */
    int refused;        /* WP_E_LOCKED, WP_E_WIPED or WP_E_REMOVED: the keys were wiped from memory. */
    int heard;          /* The refusal that the device last confirmed to the cluster. */
    int obstacle;       /* See wp_refusal_hinders; it lasts until the cluster accepts or bars the device. */
    bool doubts;        /* The next connection asks whether the cluster still has this device. */
    bool is_signed_out; /* The file of the refusal exists, and the device connects only to report it. */
    unsigned backoff_ms;
    uint64_t again_ms; /* When to connect again, or WP_NEVER. */
    uint64_t ended_ms; /* When the last connection or attempt ended. */

    struct wp_trust trust; /* Loaded with each dialer. */
    uint64_t list_ask_ms;  /* When to ask for the gateway list again. */

    struct wp_lease lease;
    struct wp_kept_share kept;
    struct wp_share_fetch fetch;
    struct wp_deposit deposit;
    uint64_t fetched_ms;            /* The cluster's time when the last fetch first connected. */
    struct wp_enrolment *enrolment; /* NULL: none is running. */
    struct wp_pin_work *pins;       /* A queue, of which the first is running. */
    unsigned wrong;                 /* Consecutive wrong PINs. */
    bool attempting;                /* A PIN is being checked, and counts as wrong after a restart. */
    uint64_t try_ms;                /* No PIN is tried before this. */
};

static inline uint64_t wp_service_boot_ms(const struct wp_service *service)
{
    return service->host.clocks(service->host.context).boot_ms;
}

/* The cluster's time. */
static inline uint64_t wp_service_now_ms(const struct wp_service *service)
{
    return wp_timekeeper_now_ms(&service->timekeeper);
}

/* Whether the error is one that follows a restore. It needs the user's attention, but closes nothing. */
static inline bool wp_refusal_hinders(int error)
{
    return error == WP_E_UNKNOWN_DEVICE || error == WP_E_HELD || error == WP_E_SHARE_LOST ||
           error == WP_E_VERSION;
}

/* The user's words for the cluster's refusal of a connection. */
static inline const char *wp_refusal_text(int error)
{
    return error == WP_E_VERSION ? "this version of Wardpost is too old for the hospital's servers; update it"
                                 : wp_error_text(error);
}

static inline uint64_t wp_sooner_ms(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* service.c */

/* Opens the store with its key, or as a device without a PIN. The errors of wp_core_open. */
[[nodiscard]] int wp_service_open_with(struct wp_service *service, const uint8_t key[WP_STORE_KEY_SIZE]);
[[nodiscard]] int wp_service_open(struct wp_service *service);
/* Commits and replies, refuses unfinished requests, closes the store and wipes its keys. */
void wp_service_close(struct wp_service *service);
/* Sends the reply, or the error with request->text. */
void wp_service_answer(struct wp_service *service, uint64_t program, struct wp_request *request, int error);
/* Has the host hash the PIN for `unlock`. If that needs no PIN, calls `done` at once with an unused hash. */
void wp_service_hash(
    struct wp_service *service, const struct wp_unlock *unlock, const char *pin, wp_hash_done *done);
/* The larger of the host's and the cluster's minimum. */
uint32_t wp_service_pin_length_min(const struct wp_service *service);
/* Whether the cluster's policy or a shift requires a PIN, and whether this device lacks that. */
bool wp_service_pin_required(const struct wp_service *service);
bool wp_service_pin_missing(const struct wp_service *service);

/* Sets the request's message and returns `error`. */
int wp_request_refuse(struct wp_request *request, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* A string member, or NULL. */
const char *wp_request_text(const struct wp_request *request, const char *name);
struct wp_running wp_running_begin(uint64_t program, const struct wp_request *request);
void wp_running_end(struct wp_running *running);

/* way.c */

struct wp_port wp_service_port(struct wp_service *service);
/* Creates the dialer, of which there must be none. `callbacks` needs only event, offline and password; they
 * get the service as their context. */
[[nodiscard]] int wp_service_dial(
    struct wp_service *service, enum wp_dialer_use use, struct wp_dialer_config callbacks);
/* Connects for messages, unless the store is closed or the dialer is needed for something else. */
void wp_service_connect(struct wp_service *service);
/* Ends the connection for messages; the next one knows nothing of it. */
void wp_service_disconnect(struct wp_service *service, const char *why);
/* Somebody is waiting: asks now whether the administrator's refusal still holds, at most once a second. */
void wp_service_retry(struct wp_service *service);
/* Closes the store because the administrator has barred the device. The next connection confirms it. */
void wp_service_bar(struct wp_service *service, int error);
/* Runs the dialer's timers, disposes of one that has ended, and reconnects when that is due. */
void wp_way_turn(struct wp_service *service);

/* share.c */

/* Asks the cluster for the share, on a connection of its own and for up to 15 s. `new_proof` (NULL: none)
 * replaces `proof`. Errors for `done`: WP_E_PIN, WP_E_UNAVAILABLE, WP_E_NOMEM and refusals of the device. */
void wp_share_fetch(struct wp_service *service, const uint8_t proof[WP_PROOF_SIZE], const uint8_t *new_proof,
    wp_share_done *done);
/* Returns when it is due again. */
uint64_t wp_share_turn(struct wp_service *service);
/* When the share is forgotten unless the cluster is heard, whether or not the store is open; 0: never. */
uint64_t wp_share_end_ms(const struct wp_service *service);
/* Afterwards the PIN opens the store only with the cluster, which counts wrong ones. */
void wp_share_forget(struct wp_service *service);
/* Locks a device with a PIN that has been offline for too long. Call it at each tick and before requests. */
void wp_share_lease(struct wp_service *service);
/* Reads the kept share at the start. */
void wp_share_restore(struct wp_service *service);
/* Writes or removes the kept share to match the state. */
void wp_share_keep(struct wp_service *service);

/* pin.c and enrol.c: requests, which return WP_OK, WP_REPLY_LATER or an error. */

[[nodiscard]] int wp_pin_unlock(struct wp_service *service, uint64_t program, struct wp_request *request);
[[nodiscard]] int wp_pin_change(struct wp_service *service, uint64_t program, struct wp_request *request);
[[nodiscard]] int wp_pin_biometric(struct wp_service *service, uint64_t program, struct wp_request *request);
/* Drops all of them without a reply. */
void wp_pins_free(struct wp_service *service);

[[nodiscard]] int wp_enrol_link(struct wp_service *service, uint64_t program, struct wp_request *request);
[[nodiscard]] int wp_enrol_begin(struct wp_service *service, uint64_t program, struct wp_request *request);
/* Call it after the core's turn. Returns when it is due again. */
uint64_t wp_enrol_turn(struct wp_service *service);
void wp_enrol_free(struct wp_service *service);

#endif
