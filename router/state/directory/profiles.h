/* Users' profiles: name, title, department and telephone number. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_DIRECTORY_PROFILES_H
#define WP_ROUTER_STATE_DIRECTORY_PROFILES_H

#include "proto/search.h"
#include "router/state/machine.h"

/* Points `ret_fields` into the profile of a struct wp_user_view. With NULL, all fields are empty. */
void wp_profile_unpack(const struct wp_bytes *profile, const char *ret_fields[WP_PROFILE_FIELDS]);
/* Likewise, and points `ret_folded` to the forms that a search compares. */
void wp_profile_unpack_folded(const struct wp_bytes *profile, const char *ret_fields[WP_PROFILE_FIELDS],
    const char *ret_folded[WP_PROFILE_FIELDS]);

/* Whether a user with the profile of a struct wp_user_view matches. */
bool wp_profile_matches(
    const struct wp_bytes *profile, const char *user, const struct wp_search_query *query);

bool wp_profile_fields_valid(const char *const fields[WP_PROFILE_FIELDS]);

struct wp_mailbox;

/* For apply. Sets and stores the fields that `change` selects, which must be valid. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mailbox_profile_change(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__ProfileChange *change);

#endif
