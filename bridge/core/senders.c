/* Tokens are kept and compared as hashes, so the time of a comparison tells nothing about them. */
#include "bridge/core/senders.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "node/config/networks.h"

#define TOKEN_SIZE_MIN 16u
#define SECRET_FILE_SIZE_MAX 4096u

struct wp_bridge_senders *wp_bridge_senders_create(const struct wp_bridge_config *config)
{
    struct wp_bridge_senders *senders =
        calloc(1, sizeof *senders + config->senders_count * sizeof senders->items[0]);
    if (senders) {
        senders->config = config;
        for (unsigned i = 0; i < config->senders_count; i++) {
            senders->items[i] = (struct wp_bridge_sender){.config = &config->senders[i], .index = i};
        }
    }
    return senders;
}

int wp_bridge_secret_read(const struct wp_bridge_config *config, const char *name, const char *suffix,
    struct wp_input *ret_secret, char *ret_text, size_t text_size)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s%s", config->credentials, name, suffix);
    int error = wp_input_read(path, SECRET_FILE_SIZE_MAX, ret_secret);
    if (error) {
        snprintf(ret_text, text_size, "cannot read \"%s\": %s", path, strerror(errno));
        return error == WP_E_NOT_FOUND ? error : WP_E_CONFIG;
    }
    if (ret_secret->mode & 077) {
        snprintf(ret_text, text_size, "\"%s\" is accessible to other users; run chmod 600 on it", path);
        wp_input_free(ret_secret);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

static void token_hash(struct wp_slice token, uint8_t ret_hash[WP_BRIDGE_TOKEN_HASH_SIZE])
{
    crypto_generichash(ret_hash, WP_BRIDGE_TOKEN_HASH_SIZE, token.data, token.size, NULL, 0);
}

void wp_bridge_sender_token_add(struct wp_bridge_sender *sender, struct wp_slice token)
{
    WP_ASSERT(sender->token_count < WP_BRIDGE_TOKENS_MAX);
    token_hash(token, sender->tokens[sender->token_count++]);
}

static bool has_token(const struct wp_bridge_sender *sender, const uint8_t hash[WP_BRIDGE_TOKEN_HASH_SIZE])
{
    bool found = false;
    for (unsigned i = 0; i < sender->token_count; i++) {
        found = found || sodium_memcmp(sender->tokens[i], hash, WP_BRIDGE_TOKEN_HASH_SIZE) == 0;
    }
    return found;
}

static bool needs_token(const struct wp_bridge_sender_config *config)
{
    bool listed = config->addresses[0];
    return (config->protocol_set & 1u << WP_BRIDGE_JSON) ||
           (!listed && (config->protocol_set & 1u << WP_BRIDGE_WCTP)) ||
           (!listed && !config->certificate_name[0]);
}

[[nodiscard]] static int tokens_load(
    const struct wp_bridge_config *config, struct wp_bridge_sender *sender, char *ret_text, size_t text_size)
{
    struct wp_input file;
    int error = wp_bridge_secret_read(config, sender->config->name, ".token", &file, ret_text, text_size);
    if (error) {
        return error == WP_E_NOT_FOUND && !needs_token(sender->config) ? WP_OK : WP_E_CONFIG;
    }
    bool good = true;
    for (const char *at = file.text; good && *(at += strspn(at, " \t\n"));) {
        size_t size = strcspn(at, "\n");
        good = size >= TOKEN_SIZE_MIN && sender->token_count < WP_BRIDGE_TOKENS_MAX;
        if (good) {
            wp_bridge_sender_token_add(sender, wp_slice(at, size));
        }
        at += size;
    }
    wp_input_free(&file);
    if (!good || sender->token_count == 0) {
        snprintf(ret_text, text_size, "\"%s/%s.token\" must have 1 to %u lines of at least %u characters",
            config->credentials, sender->config->name, WP_BRIDGE_TOKENS_MAX, TOKEN_SIZE_MIN);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

/* A bearer token comes without a name, so it must say whose it is. */
[[nodiscard]] static int uniqueness_check(const struct wp_bridge_sender *first,
    const struct wp_bridge_sender *sender, char *ret_text, size_t text_size)
{
    for (const struct wp_bridge_sender *other = first; other < sender; other++) {
        for (unsigned i = 0; i < sender->token_count; i++) {
            if (has_token(other, sender->tokens[i])) {
                snprintf(ret_text, text_size, "the senders \"%s\" and \"%s\" have the same token",
                    other->config->name, sender->config->name);
                return WP_E_CONFIG;
            }
        }
    }
    return WP_OK;
}

int wp_bridge_senders_load(struct wp_bridge_senders *senders, char *ret_text, size_t text_size)
{
    const struct wp_bridge_config *config = senders->config;
    struct wp_bridge_senders *fresh = wp_bridge_senders_create(config);
    int error = fresh ? WP_OK : WP_E_NOMEM;
    for (unsigned i = 0; i < config->senders_count && !error; i++) {
        error = tokens_load(config, &fresh->items[i], ret_text, text_size);
        error = error ? error : uniqueness_check(fresh->items, &fresh->items[i], ret_text, text_size);
    }
    for (unsigned i = 0; i < config->senders_count && !error; i++) {
        fresh->items[i].large_count = senders->items[i].large_count;
        senders->items[i] = fresh->items[i];
    }
    free(fresh);
    return error;
}

static bool may_connect(const struct wp_bridge_sender_config *config, enum wp_bridge_protocol protocol,
    const struct wp_bridge_peer *peer)
{
    bool own_listener = protocol == WP_BRIDGE_HL7 && !peer->tls && config->mllp[0];
    return (config->protocol_set & 1u << protocol) && (peer->only ? peer->only == config : !own_listener) &&
           (config->addresses[0] ? wp_networks_contain(config->addresses, &peer->address) : peer->tls);
}

static bool proven_without_secret(const struct wp_bridge_sender *sender, enum wp_bridge_protocol protocol,
    const struct wp_bridge_peer *peer)
{
    const struct wp_bridge_sender_config *config = sender->config;
    if (protocol == WP_BRIDGE_JSON || protocol == WP_BRIDGE_WCTP) {
        return protocol == WP_BRIDGE_WCTP && sender->token_count == 0 && config->addresses[0];
    }
    return config->certificate_name[0] ? strcmp(config->certificate_name, peer->certificate_name) == 0
                                       : config->addresses[0] != '\0';
}

static bool is_named(const struct wp_bridge_sender_config *config, struct wp_slice name)
{
    return name.size == 0 || wp_slice_equal(name, wp_text_slice(config->name)) ||
           wp_slice_equal(name, wp_text_slice(config->wctp_sender_id));
}

struct wp_bridge_sender *wp_bridge_senders_identify(struct wp_bridge_senders *senders,
    enum wp_bridge_protocol protocol, const struct wp_bridge_peer *peer, struct wp_slice name,
    struct wp_slice secret)
{
    uint8_t hash[WP_BRIDGE_TOKEN_HASH_SIZE];
    token_hash(secret, hash);
    struct wp_bridge_sender *found = NULL;
    for (unsigned i = 0; i < senders->config->senders_count; i++) {
        struct wp_bridge_sender *sender = &senders->items[i];
        if (secret.size > 0 && has_token(sender, hash)) { /* Tokens are unique, so the name adds nothing. */
            return may_connect(sender->config, protocol, peer) ? sender : NULL;
        }
        /* A certificate says more than an address that several senders may share. */
        bool better = !found || (sender->config->certificate_name[0] && !found->config->certificate_name[0]);
        if (better && (secret.size == 0 || sender->token_count == 0) && is_named(sender->config, name) &&
            proven_without_secret(sender, protocol, peer) && may_connect(sender->config, protocol, peer)) {
            found = sender;
        }
    }
    return found;
}

static void ticket_make(const uint8_t key[WP_BRIDGE_TOKEN_HASH_SIZE], struct wp_slice subject,
    char ret_ticket[WP_BRIDGE_TICKET_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash(hash, sizeof hash, subject.data, subject.size, key, WP_BRIDGE_TOKEN_HASH_SIZE);
    sodium_bin2hex(ret_ticket, WP_BRIDGE_TICKET_SIZE, hash, WP_BRIDGE_TICKET_SIZE / 2);
}

void wp_bridge_sender_ticket(
    const struct wp_bridge_sender *sender, struct wp_slice subject, char ret_ticket[WP_BRIDGE_TICKET_SIZE])
{
    ret_ticket[0] = '\0';
    if (sender->token_count > 0) { /* The last token is the one that outlives a replacement. */
        ticket_make(sender->tokens[sender->token_count - 1], subject, ret_ticket);
    }
}

struct wp_bridge_sender *wp_bridge_senders_identify_ticket(struct wp_bridge_senders *senders,
    enum wp_bridge_protocol protocol, const struct wp_bridge_peer *peer, struct wp_slice subject,
    struct wp_slice ticket)
{
    char own[WP_BRIDGE_TICKET_SIZE];
    for (unsigned i = 0; i < senders->config->senders_count && ticket.size == sizeof own - 1; i++) {
        struct wp_bridge_sender *sender = &senders->items[i];
        for (unsigned k = 0; k < sender->token_count && may_connect(sender->config, protocol, peer); k++) {
            ticket_make(sender->tokens[k], subject, own);
            if (sodium_memcmp(own, ticket.data, ticket.size) == 0) {
                return sender;
            }
        }
    }
    return NULL;
}

bool wp_bridge_senders_expect(const struct wp_bridge_senders *senders, enum wp_bridge_protocol protocol,
    const struct wp_bridge_peer *peer)
{
    for (unsigned i = 0; i < senders->config->senders_count; i++) {
        if (may_connect(senders->items[i].config, protocol, peer)) {
            return true;
        }
    }
    return false;
}
