/* Encrypts and decrypts the messages of a load. One thread.
 *
 * One generator stands in for thousands of phones, so it avoids public-key operations while it measures.
 * Content keys travel in anonymous boxes whose keys were agreed at enrolment, instead of in ratchet sessions;
 * both are opaque to the cluster. Deliveries can be sampled and decrypted afterwards. */
#ifndef WP_BENCH_LETTERS_H
#define WP_BENCH_LETTERS_H

#include "bench/traffic.h"
#include "client/mqtt/connection.h"

struct wp_letters;

struct wp_letters_counts {
    uint64_t opened;     /* Deliveries that decrypted to what was sent. */
    uint64_t unreadable; /* Deliveries that did not. */
};

/* Borrows `config` and `counts`. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_letters_create(
    const struct wp_load_config *config, struct wp_letters_counts *counts, struct wp_letters **ret_letters);
/* Opens the sample first. */
void wp_letters_finish(struct wp_letters **letters);

/* The text of every message. */
struct wp_slice wp_letters_text(const struct wp_letters *letters);

/* Encrypts the message for up to WP_KEY_PARTS_MAX of its devices, skipping the first `done`. The packed
 * Sealed is valid until the next call. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_letters_seal(struct wp_letters *letters, const struct wp_bench_identity *sender,
    const struct wp_traffic_message *message, uint32_t done, struct wp_slice *ret_packed);

/* Decrypts and counts a delivery. Returns whether it holds what was sent. */
bool wp_letters_open(struct wp_letters *letters, const struct wp_bench_identity *receiver,
    const struct wp_connection_message *delivery);

/* Offers a delivery to a uniform sample of bounded size. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_letters_sample(struct wp_letters *letters, const struct wp_bench_identity *receiver,
    const struct wp_connection_message *delivery);

#endif
