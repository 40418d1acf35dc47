/* A read-only connection to an LDAP server, always over TLS 1.2 or later with a verified certificate. A
 * search either yields every entry with every value, or fails. Referrals are never followed. Functions return
 * an exit status and print what is wrong. Blocking and single-threaded. */
#ifndef WP_CTL_DIRECTORY_CONNECTION_H
#define WP_CTL_DIRECTORY_CONNECTION_H

#include <jansson.h>

#include "base/input.h"
#include "node/config/directory.h"

struct ctl_ldap;

/* Connects to the one server at `url`, and binds. It borrows `config`. */
[[nodiscard]] int ctl_ldap_open(const struct wp_directory_config *config, const char *url,
    const struct wp_input *password, struct ctl_ldap **ret_ldap);
void ctl_ldap_close(struct ctl_ldap **ldap);

/* Gets an entry (entry.h), which it may keep a reference to. Any status but CTL_OK ends the search. */
typedef int ctl_entry_fn(json_t *entry, void *context);

/* Searches the subtree of `base` in pages (RFC 2696). `attributes` ends with NULL. */
[[nodiscard]] int ctl_ldap_search(struct ctl_ldap *ldap, const char *base, const char *filter,
    const char *const *attributes, ctl_entry_fn *each, void *context);

/* Reads one entry as a new reference. It is NULL if the entry does not exist, may not be read or is on
 * another server, but empty in the last case if referrals are ignored. */
[[nodiscard]] int ctl_ldap_read(
    struct ctl_ldap *ldap, const char *dn, const char *const *attributes, json_t **ret_entry);

/* Returns the filter "(attribute=value)" as a new string, with the value escaped. */
json_t *ctl_ldap_term(const char *attribute, const char *value);

/* Looks for up to `limit` entries (0: all) in the subtree of `base`, and returns them with one attribute as a
 * new array. It omits what the server refers to and, with a limit, what it refuses. It takes `filter`. */
[[nodiscard]] int ctl_ldap_find(struct ctl_ldap *ldap, const char *base, json_t *filter,
    const char *attribute, int limit, json_t **ret_entries);

/* If the server sent only the first range of a group's "member", reads the others. */
[[nodiscard]] int ctl_ldap_members_complete(struct ctl_ldap *ldap, json_t *group);

#endif
