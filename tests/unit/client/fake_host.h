/* A host for one device (client/device/host.h) with a simulated cluster behind it. It has no threads, sockets
 * or real clocks; only the store is on disk. Time stands still unless the test or a pending request moves it.
 */
#ifndef WP_TESTS_FAKE_HOST_H
#define WP_TESTS_FAKE_HOST_H

#include "client/device/identity.h"
#include "client/device/service.h"

#define FAKE_FILES_MAX 8u
#define FAKE_LEASE_MS 600000ull

struct fake_file {
    char name[16]; /* Empty: free. */
    uint8_t bytes[1024];
    size_t size;
};

struct fake_cluster {
    struct wp_sign_key root, grant;
    struct wp_buffer issuer, granted, certificate; /* Packed; the last is empty until the link is used. */
    uint64_t shift_ms;                             /* Of the link. */
    uint8_t sign_key[WP_KEY_SIZE];
    uint8_t share[WP_SHARE_SIZE], proof[WP_PROOF_SIZE];
    bool proved;
    unsigned wrong_pins;
    bool share_lost;
    unsigned deposits; /* Attempts that carried the share. */
    int deposit_error;
    int refusal;   /* Of every login; set with fake_refuse. */
    int confirmed; /* The refusal that the device last confirmed. */
    Wp__PrekeysState policy;
    int upload_error;     /* The answer to every upload of prekeys. */
    unsigned logins;      /* With a valid token, whether refused or not. */
    uint32_t token_level; /* Of the last one. */
};

struct fake {
    struct wp_service *service;
    struct wp_service_options options; /* Those of a phone; they apply from the next restart. */
    struct wp_clocks clocks;
    struct fake_cluster cluster;
    struct fake_file files[FAKE_FILES_MAX];
    char folder[48];
    char link[WP_LINK_SIZE_MAX]; /* A web link for the user "ann". */
    bool offline;
    enum { FAKE_NO_STREAM, FAKE_OPENING, FAKE_OPEN, FAKE_CLOSING } stream;
    struct wp_buffer to_cluster, to_device;
    bool hashing;
    uint8_t hash[WP_PIN_HASH_SIZE];
    uint64_t due_ms;
    json_t *reply; /* To the last request; NULL until it has come. */
};

/* A cmocka fixture: a running device with an empty home. */
int fake_setup(void **state);
int fake_teardown(void **state);

/* Replaces the link, before it is used. With 0, it is for a personal device. */
void fake_link_issue(struct fake *fake, uint64_t shift_ms);
/* The process is killed, and starts again after `pause_ms`. */
void fake_restart(struct fake *fake, uint64_t pause_ms);
/* Runs a turn and gives the device one input. Returns false if there is nothing to do. */
bool fake_step(struct fake *fake);
/* Lets time pass while the device runs. */
void fake_wait(struct fake *fake, uint64_t duration_ms);
/* The administrator locks or wipes the device, or with WP_OK unlocks it. */
void fake_refuse(struct fake *fake, int refusal);

/* Both take the request. The second waits for the reply and returns its error slug, or "". */
void fake_request(struct fake *fake, json_t *request);
const char *fake_ask(struct fake *fake, json_t *request);
/* A member of the state, valid until the next request. */
json_t *fake_state(struct fake *fake, const char *member);
/* NULL if there is none. */
struct fake_file *fake_file(struct fake *fake, const char *name);

#endif
