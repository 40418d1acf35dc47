/* What people experienced, and what must be true of it (invariants of docs/developer/reliability.md). */
#ifndef WP_SIM_HISTORY_H
#define WP_SIM_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "client/mqtt/connection.h"
#include "proto/uuid.h"

#define SIM_DEVICES_MAX 32u
#define SIM_USERS_MAX 12u

struct sim_message {
    uint8_t id[WP_UUID_SIZE];
    uint32_t sender;     /* device */
    uint64_t recipients; /* devices that must get it */
    uint64_t allowed;    /* devices that may get it: also who joined or left the team at about that time */
    uint64_t newcomers;  /* those of them that joined the team while its sender had no answer */
    uint32_t team;       /* number + 1; 0: it is to a user */
    uint64_t stream;     /* what its order is kept within: sender, addressee, lane */
    uint64_t number;     /* in the order of sending within the stream */
    uint32_t size;       /* of its body, whose bytes are all 'A' + the sender's number */
    uint32_t ttl_s;      /* 0: the default, which outlives every run */
    uint64_t published_us;
    uint64_t published_ms; /* No shard's elapsed time (clocks.h) was less then. */
    uint64_t queued_us;    /* When a shard last added it to a mailbox. */
    enum { SIM_UNKNOWN, SIM_ACCEPTED, SIM_REFUSED } state;
    bool again;                       /* its sender had to send it over another connection */
    bool misdated;                    /* A shard has refused an attempt for the time in its id. */
    bool wavering;                    /* its sender was about to join or leave the team */
    uint64_t surfaced;                /* devices that showed it */
    uint64_t acknowledged;            /* devices of people who said so with any of theirs */
    uint32_t place;                   /* in the order of sending */
    uint16_t receipts[SIM_USERS_MAX]; /* packet identifier of each person's receipt; 0: none came */
    uint64_t accepted_ms;             /* The elapsed time of the first shard that accepted it, or 0. */
    bool before_recovery;             /* It was first sent in an earlier epoch. */
    bool is_routine;                  /* By its lane. */
    bool is_page;                     /* It is a STAT for somebody other than its sender. */
    uint32_t raises;                  /* Place + 1 of the STAT that it sends again after a recovery. */
    bool to_holder;                   /* the person of holder.h is a recipient */
    bool rerouted;                    /* its recipient was a person before it was sent */
    uint64_t sealed_for;              /* that person's phones, if its sender encrypted it */
    uint32_t holder_key;              /* That person's mailbox key, if it has a part for one (replay.c). */
    bool is_on_holder_phone;          /* One of those phones has got it. */
    uint64_t holder_delivered_ms;     /* The time in that person's receipt `delivered`, or 0. */
    bool quiet;                       /* See quiet.h. */
    bool unreported;                  /* It must get no `delivered` receipt. */
    bool unechoed;                    /* It must not reach the device that sent it. */
};

struct sim_message *sim_history_add(void);
/* By its place; NULL after the last. */
struct sim_message *sim_history_at(uint32_t place);
/* NULL: nobody sent it. */
struct sim_message *sim_history_find(const uint8_t id[WP_UUID_SIZE]);
/* `devices` begin to join a team, or to leave it: messages that are not answered yet may be accepted before
 * or after. */
void sim_history_team_changes(uint32_t team, uint64_t devices, bool join);
/* The device sends everything again that it has no answer to. */
void sim_history_sent_again(uint32_t sender);
/* A device shows a message for the first time. */
void sim_history_show(uint32_t device, const uint8_t id[WP_UUID_SIZE], uint64_t accepted_ms, bool dup);
/* A sender is told how a message ended for a person: once, though the receipt may come again, as the same
 * packet. */
void sim_history_receipt(const struct wp_connection_receipt *receipt);
/* The device is gone from the cluster: it need not get anything that was sent so far. */
void sim_history_device_removed(uint32_t device);
bool sim_history_removed(uint32_t device);
/* Devices that must still get it: they never showed it, or their person acknowledged it with none and it has
 * to come again. */
uint64_t sim_history_missing(const struct sim_message *message);
/* At the end: whether every accepted message is where it must be; false with the first that is missing. */
bool sim_history_complete(const struct sim_message **ret_missing);
/* An accepted message with `to_holder` whose sender still lacks the final receipt of `user`, or NULL. A
 * sender that was ever removed may miss receipts. */
const struct sim_message *sim_history_unended(uint32_t user);
/* NULL, or which receipt of an accepted message has not reached its sender. */
const char *sim_history_unreceipted(void);
void sim_history_counts(uint64_t *ret_sent, uint64_t *ret_accepted, uint64_t *ret_shown);
void sim_history_free(void);

#endif
