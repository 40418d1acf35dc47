/* The sending systems, and how each proves who it is. One thread.
 *
 * A sender is accepted only for its `protocols`, only from its `addresses` if it has any, and only over TLS
 * if it has none. Beyond that it needs:
 *
 *     JSON   its token
 *     WCTP   its token; if it has none, its addresses suffice
 *     HL7    its certificate if `certificate_name` is set; otherwise its addresses suffice
 *     SMTP   its token, or else as for HL7
 *
 * A secret that is presented must be right, if the sender has a token. */
#ifndef WP_BRIDGE_CORE_SENDERS_H
#define WP_BRIDGE_CORE_SENDERS_H

#include <sys/socket.h>

#include "base/bytes.h"
#include "base/input.h"
#include "node/config/bridge.h"

#define WP_BRIDGE_TOKENS_MAX 4u /* Several are valid while one is being replaced. */
#define WP_BRIDGE_TOKEN_HASH_SIZE 32u
#define WP_BRIDGE_TICKET_SIZE 17u

struct wp_bridge_sender {
    const struct wp_bridge_sender_config *config;
    unsigned index; /* In the configuration. */
    unsigned token_count;
    uint8_t tokens[WP_BRIDGE_TOKENS_MAX][WP_BRIDGE_TOKEN_HASH_SIZE];
    unsigned large_count; /* Large messages that are being received (exchange.h). */
};

struct wp_bridge_senders {
    const struct wp_bridge_config *config;
    struct wp_bridge_sender items[]; /* As many as config->senders. */
};

/* What is known about a connection before it has sent anything. */
struct wp_bridge_peer {
    struct sockaddr_storage address;
    bool tls;
    char certificate_name[130];                 /* Of a valid client certificate, or empty. */
    const struct wp_bridge_sender_config *only; /* Set on a listener that belongs to one sender. */
};

/* Without tokens. Borrows `config`. Release it with free. NULL when out of memory. */
struct wp_bridge_senders *wp_bridge_senders_create(const struct wp_bridge_config *config);

/* Reads NAME.token of each sender from the credentials directory: one token on each line. After
 * WP_E_CONFIG, with a sentence, or WP_E_NOMEM, all previous tokens stay valid. */
[[nodiscard]] int wp_bridge_senders_load(struct wp_bridge_senders *senders, char *ret_text, size_t text_size);
/* Adds a token to a sender that has room for it. */
void wp_bridge_sender_token_add(struct wp_bridge_sender *sender, struct wp_slice token);

/* Reads the file NAME + SUFFIX of the credentials directory, which others may not read. WP_E_NOT_FOUND or
 * WP_E_CONFIG, with a sentence. */
[[nodiscard]] int wp_bridge_secret_read(const struct wp_bridge_config *config, const char *name,
    const char *suffix, struct wp_input *ret_secret, char *ret_text, size_t text_size);

/* The first sender that the peer proves to be, or NULL. `name` and `secret` are empty if it gave none. */
struct wp_bridge_sender *wp_bridge_senders_identify(struct wp_bridge_senders *senders,
    enum wp_bridge_protocol protocol, const struct wp_bridge_peer *peer, struct wp_slice name,
    struct wp_slice secret);

/* A ticket stands for the sender's token in questions about one subject. It is valid at every bridge for as
 * long as that token is, and is empty for a sender without a token. */
void wp_bridge_sender_ticket(
    const struct wp_bridge_sender *sender, struct wp_slice subject, char ret_ticket[WP_BRIDGE_TICKET_SIZE]);
/* The sender whose ticket it is, if the peer may be that sender; or NULL. */
struct wp_bridge_sender *wp_bridge_senders_identify_ticket(struct wp_bridge_senders *senders,
    enum wp_bridge_protocol protocol, const struct wp_bridge_peer *peer, struct wp_slice subject,
    struct wp_slice ticket);

/* Whether any sender may use the protocol from this address, so that the connection is worth keeping. */
bool wp_bridge_senders_expect(const struct wp_bridge_senders *senders, enum wp_bridge_protocol protocol,
    const struct wp_bridge_peer *peer);

#endif
