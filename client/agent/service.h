/* An agent as a process: home, socket, connection and core on one loop. For run.c, service.c and way.c alone.
 */
#ifndef WP_AGENT_SERVICE_H
#define WP_AGENT_SERVICE_H

#include <uv.h>

#include "base/error.h"
#include "client/agent/alert.h"
#include "client/agent/home.h"
#include "client/agent/lease.h"
#include "client/agent/network.h"
#include "client/agent/server.h"
#include "client/agent/timekeeper.h"
#include "client/core/requests.h"
#include "client/mqtt/device.h"

#define WP_RUNNING_MAX 32u
#define WP_TICK_MS 1000u
#define WP_TICK_IDLE_MS 15000u

/* A request that is not done: a long search. */
struct wp_running {
    uint64_t program; /* 0: free */
    struct wp_request request;
};

struct wp_service {
    uv_loop_t loop;
    struct wp_homedir home;
    struct wp_settings settings;
    struct wp_timekeeper timekeeper;
    struct wp_identity *identity; /* sodium_malloc */
    struct wp_core *core;         /* NULL: the store is closed */
    struct wp_server *server;
    uv_timer_t tick, again;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle; /* runs while a request does */
    uv_signal_t signals[2];
    struct wp_network network;
    struct wp_alert alert;
    struct wp_running running[WP_RUNNING_MAX];
    bool stopping;

    /* way.c */
    struct wp_device *device; /* NULL: none at the moment */
    bool online;
    bool told_online, told_locked; /* in the last event */
    uint64_t since_ms;             /* online or not */
    struct wp_lease lease;
    char why[200]; /* not online */
    int refused;   /* WP_E_LOCKED, WP_E_WIPED, WP_E_REMOVED: the keys were wiped from memory */
    int heard;     /* what of these the cluster knows that we know */
    bool doubts;   /* the next connection asks whether the cluster has this device still */
    unsigned again_ms;
    const char *cause; /* Shown in place of the gateway's reason for ending this connection, or NULL. */
    uint64_t ended_ms; /* the last connection, or try */
    uint64_t newest;   /* program that asked something */

    struct wp_pin_work *pins; /* the first is at work; pin.c */
    /* PINs that were wrong */
    unsigned wrong;
    uint64_t try_ms;
};

/* --- way.c: the connection, and when there is none --- */

uint64_t wp_service_now_ms(const struct wp_service *service);
struct wp_port wp_service_port(struct wp_service *service);
/* Whether it says that the administrator locked, wiped or removed this device. */
static inline bool wp_refusal_bars(int error)
{
    return error == WP_E_LOCKED || error == WP_E_WIPED || error == WP_E_REMOVED;
}
/* The administrator did: closes the store. The next connection confirms it. */
void wp_service_bar(struct wp_service *service, int error);
/* Connects unless the store is closed. */
void wp_service_connect(struct wp_service *service);
/* Somebody is waiting: asks now whether a refusal by the administrator still holds, at most once a second. */
void wp_service_retry(struct wp_service *service);
/* The network changed or the machine woke up: looks whether the connection is still one. */
void wp_service_hurry(void *service);
/* Ends the connection; the next one knows nothing of it. */
void wp_service_disconnect(struct wp_service *service, const char *why);

/* --- service.c --- */

/* Opens the store. WP_OK, WP_E_PIN and the errors of wp_core_open. */
int wp_service_open(struct wp_service *service, const char *pin);
int wp_service_open_with(struct wp_service *service, const uint8_t key[WP_STORE_KEY_SIZE]);
/* Closes it and wipes its keys. */
void wp_service_close(struct wp_service *service);
/* Forgets the share that the cluster gave: the PIN then opens the store only with the cluster, which counts
 * wrong ones. */
void wp_service_share_forget(struct wp_service *service);
/* Locks a device with a PIN that was offline for too long, and forgets its share. Call once a second, and
 * before requests. */
void wp_service_lease(struct wp_service *service);
/* The request's answer, or its refusal with request->text. */
void wp_service_answer(struct wp_service *service, uint64_t program, struct wp_request *request, int error);
void wp_service_request(void *context, uint64_t program, json_t *request);
void wp_service_gone(void *context, uint64_t program);
/* After each turn of the loop. */
void wp_service_turn(struct wp_service *service);
void wp_service_stop(struct wp_service *service);

/* --- pin.c --- */

#define WP_PIN_LATER 1 /* the request is answered when the PIN was tried */

/* Requests. WP_OK or an error when they are answered at once. */
int wp_pin_unlock(struct wp_service *service, uint64_t program, struct wp_request *request);
int wp_pin_change(struct wp_service *service, uint64_t program, struct wp_request *request);
/* The agent stops: what the cluster is asked for is given up. */
void wp_pins_stop(struct wp_service *service);

/* A new array of sentences about the settings and the alert program; empty if nothing is wrong. */
json_t *wp_service_warnings(const struct wp_service *service);

#endif
