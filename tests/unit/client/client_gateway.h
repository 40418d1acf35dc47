/* A gateway for one test of client/device.h: a thread that takes one connection after the other and does what
 * its script says. With TLS its certificate is signed by another one, which it sends along. */
#ifndef WP_TESTS_CLIENT_GATEWAY_H
#define WP_TESTS_CLIENT_GATEWAY_H

#include <stdbool.h>
#include <stdint.h>

#define GATEWAY_CLUSTER_MS UINT64_C(1800000000000)
#define GATEWAY_CONNECTIONS_MAX 10u

enum gateway_step {
    GATEWAY_END,    /* no more connections */
    GATEWAY_CLOCK,  /* refuses, and tells GATEWAY_CLUSTER_MS */
    GATEWAY_LOCKED, /* refuses */
    GATEWAY_BUSY,   /* refuses for now */
    GATEWAY_SERVE,  /* accepts, answers pings until the device goes */
    GATEWAY_MUTE,   /* accepts, then answers nothing */
    GATEWAY_PAUSED, /* accepts, then reads nothing until it is joined */
};

struct gateway {
    char port[8];
    uint8_t issuer_pin[32], own_pin[32]; /* SHA-256 of its certificates */
    char passwords[GATEWAY_CONNECTIONS_MAX][64];
    unsigned connections;
};

/* `name`: the IP address that its certificate is for; NULL: no TLS. */
struct gateway *gateway_start(const enum gateway_step *script, const char *name);
/* Waits until the script is done. */
void gateway_join(struct gateway **gateway);

#endif
