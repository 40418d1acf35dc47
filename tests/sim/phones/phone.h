/* A phone: the product's device (client/device/service.h) on simulated storage, clocks and network.
 *
 * A phone is asleep until it is woken. Asleep, its app is suspended: it has no connection, runs no turn, and
 * only displays pushes. Functions that wait run the world, so they must not be called from an event. */
#ifndef WP_SIM_PHONES_PHONE_H
#define WP_SIM_PHONES_PHONE_H

#include "client/device/host.h"
#include "gateway/relay/push.h"

#define SIM_PHONES_MAX 48U
#define SIM_PHONE_PIN "246813"

struct sim_flash;
struct sim_wire;
struct wp_service;

struct sim_phone {
    char name[32]; /* "ana", or for a further device "ana/desk". */
    char user[16];
    char device[32]; /* Its name in the cluster. */
    bool is_awake;
    bool has_signal;
    bool stays_open; /* Its owner does not put it away after an action. */
    bool is_retired; /* Nobody uses it any more. */
    uint64_t created_us, asleep_since_us;
    uint64_t rung_us;       /* When it last displayed a push. */
    uint32_t packets_left;  /* Until the signal is lost; 0: no loss is planned. */
    char counted_topic[64]; /* Unless it is empty, only packets that the phone publishes there count. */

    /* The rest belongs to phone.c. */
    struct sim_flash *flash;
    struct wp_service *service; /* NULL while the power is off. */
    struct sim_wire *wire;
    enum { SIM_STREAM_NONE, SIM_STREAM_OPENING, SIM_STREAM_OPEN, SIM_STREAM_ENDING } stream;
    uint64_t stream_number, turn_number; /* An event with an earlier number does nothing. */
    uint64_t boot_us, slept_us;
    uint64_t program; /* Of the newest request. */
    json_t *reply;
    uint8_t hash[WP_PIN_HASH_SIZE];
};

/* Each member may be NULL. */
struct sim_phone_hooks {
    void (*event)(struct sim_phone *phone, const json_t *event); /* As after the request `watch`. */
    void (*push)(struct sim_phone *phone, const char *title);
    /* An MQTT packet has left the phone or has reached it. */
    void (*packet)(struct sim_phone *phone);
};
extern struct sim_phone_hooks sim_phone_hooks;

/* The push service, for sim_cluster.push. It keeps a push until its phone has a signal and power. */
extern const struct wp_push_port sim_phone_push_port;

/* A phone that is asleep and not enrolled. It lives until the run ends. */
struct sim_phone *sim_phone_create(const char *name);
/* Iterates over the phones that are not retired; begin with NULL. */
struct sim_phone *sim_phone_next(const struct sim_phone *phone);
/* Returns NULL if there is none. */
struct sim_phone *sim_phone_find(const char *name);

/* Starts the phone if its power is off, brings the app to the front, and enters the PIN if it asks for one.
 */
void sim_phone_wake(struct sim_phone *phone);
void sim_phone_sleep(struct sim_phone *phone);
/* Without a signal, packets vanish, and neither side is told. */
void sim_phone_signal_set(struct sim_phone *phone, bool has_signal);
/* The signal is lost after this many further packets in either direction or, unless `topic` is empty, after
 * this many that the phone publishes to a topic that begins so. */
void sim_phone_signal_lose_after(struct sim_phone *phone, uint32_t packets, const char *topic);
/* The signal is lost now, and returns after a second. It may be called from a hook. */
void sim_phone_interrupt(struct sim_phone *phone);
/* The power fails after this many further writes and syncs, or with 0 now. */
void sim_phone_power_fail_after(struct sim_phone *phone, uint32_t operations);
bool sim_phone_has_power(const struct sim_phone *phone);
/* Gives the phone its signal back, and cancels every planned failure. */
void sim_phone_mend(struct sim_phone *phone);

/* Makes a request of an awake phone, and waits for the reply. The arguments are those of json_pack, for the
 * members besides "do". The reply is valid until the phone's next request. If none comes, its "error" is
 * "no-reply". */
const json_t *sim_phone_ask(struct sim_phone *phone, const char *request, const char *format, ...);
/* Subscribes to pushes, and returns whether the cluster has the subscription. */
bool sim_phone_subscribe(struct sim_phone *phone);

/* Waits until no phone has sent or received a packet for a moment. */
void sim_phones_settle(void);
/* The time of the last packet or push. */
uint64_t sim_phones_active_us(void);

#endif
