/* What a session knows. Inside secure/ only. */
#ifndef WP_SECURE_RATCHET_STATE_H
#define WP_SECURE_RATCHET_STATE_H

#include "proto/crypto/ratchet.h"

/* Keys of one direction between two changes of its ratchet key. */
struct ratchet_chain {
    bool open;
    uint8_t key[32];
    uint32_t next; /* number of the next message */
};

struct ratchet_state {
    uint8_t session[32]; /* hash of both devices' keys and the cluster: associated data of every message */
    uint8_t root[32];
    uint8_t own_public[WP_KEY_SIZE]; /* the ratchet keys of both sides */
    uint8_t own_secret[WP_KEY_SIZE];
    uint8_t peer_public[WP_KEY_SIZE];
    struct ratchet_chain sending;
    struct ratchet_chain receiving;
    uint32_t previous; /* length of the sending chain before */
    bool answered;
    uint8_t ephemeral[WP_KEY_SIZE]; /* how it began */
    uint32_t prekey;
    uint32_t one_time;
};

/* The key of a message that did not come yet. */
struct ratchet_skipped {
    uint8_t ratchet[WP_KEY_SIZE];
    uint32_t number;
    uint64_t since_ms;
    uint8_t key[32];
};

/* Oldest first. */
struct skipped_list {
    struct ratchet_skipped *items;
    uint32_t count;
    uint32_t capacity;
};

struct wp_ratchet {
    struct ratchet_state state;
    struct skipped_list skipped;
};

/* Of the stored form. Whoever grows a buffer step by step leaves secrets in the memory that it had before. */
size_t ratchet_stored_size(const struct wp_ratchet *ratchet);

/* Room for `extra` more without copies left behind. WP_OK or WP_E_NOMEM. */
int skipped_reserve(struct skipped_list *list, uint32_t extra);
/* Forgets the first `count` and wipes them. */
void skipped_drop(struct skipped_list *list, uint32_t first, uint32_t count);
void skipped_free(struct skipped_list *list);

#endif
