/* What enrolled devices trust, as far as the authority's folder tells:
 *
 *     gateways.anchor   name and key of the CA of the chain that `ca gateways` recorded (proto/anchor.h)
 *     gateways.list     the list that `ca publish` last published (proto/crypto/gateways.h)
 *
 * Single-threaded. */
#ifndef WP_CTL_TRUST_H
#define WP_CTL_TRUST_H

#include "ctl/access/access.h"
#include "ctl/pki/authority.h"
#include "proto/crypto/link.h"

/* Records the CA of the chain, and warns on stderr if devices would reject the chain or not find the gateways
 * of `way`. Call it before the way is saved. WP_E_INVALID (expired) or WP_E_IO with a sentence. */
[[nodiscard]] int ctl_trust_record(const char *dir, const struct wp_enrol_link *way, const char *certificate,
    char *ret_text, size_t text_size);

/* Publishes the last published list again, or else the recorded one, signed by the present issuer. Returns an
 * exit status, and prints what is wrong. */
[[nodiscard]] int ctl_trust_republish(
    struct ctl_access *access, const char *dir, const struct ctl_authority *authority);

#endif
