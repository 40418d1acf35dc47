/* The issuer's side of history (docs/developer/history.md): the file history.key beside issuer.key, and what
 * it adds to an enrolment link. Single-threaded. An int result is an exit status, and what is wrong has been
 * printed. */
#ifndef WP_CTL_HISTORY_KEY_H
#define WP_CTL_HISTORY_KEY_H

#include "ctl/access/access.h"
#include "ctl/pki/authority.h"
#include "proto/crypto/mailbox.h"

/* What a grant gets from history, a shift or self-service. Start it zeroed, and free `terms`. */
struct ctl_grant_terms {
    uint64_t shift_ms, mailbox_key_ms; /* As in Grant. */
    struct wp_buffer terms;            /* The packed GrantTerms. */
    bool has_terms;
    unsigned history_hours; /* Not 0: the device will get the person's history. */
};

/* Prepares the terms for the user and code of `link`. `dir` holds `authority`. A personal link is made
 * without history, and with a warning, if history.key is missing or is another cluster's. */
[[nodiscard]] int ctl_grant_terms_make(const struct ctl_arguments *arguments, struct ctl_access *access,
    const char *dir, const struct ctl_authority *authority, const struct wp_enrol_link *link,
    struct ctl_grant_terms *terms);

/* Makes a new key for `user`, packed and in base64url. Returns NULL if memory runs out. */
json_t *ctl_mailbox_key_json(
    const struct ctl_authority *authority, const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user);
/* Whether `history_key` has made the first of the keys in a user's member `history`, or there is none. */
bool ctl_history_key_fits(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user, const json_t *history);

/* Returns a new reference, or NULL. */
json_t *ctl_base64_json(const void *data, size_t size);

#endif
