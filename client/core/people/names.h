/* The cache of users' profiles and of the labels of teams and roles, by address. It is held in memory, so
 * that showing a name costs no read, and is written through to the store. Showing a name that is missing or
 * old makes it wanted; directory.h then asks the cluster. */
#ifndef WP_CORE_NAMES_H
#define WP_CORE_NAMES_H

#include "client/core/state/core.h"

/* Replaces the cache by what the store has. WP_OK or an error of the store. */
[[nodiscard]] int wp_name_cache_load(struct wp_core *core);
void wp_name_cache_free(struct wp_core *core);

/* Sets `member` of `object` to the user's display name, if it is known. Does not touch the store or arena. */
void wp_name_add(struct wp_core *core, json_t *object, const char *member, const char *user);
/* Likewise sets "phone". */
void wp_name_add_phone(struct wp_core *core, json_t *object, const char *address);
/* Likewise sets every field of the profile. */
void wp_name_add_profile(struct wp_core *core, json_t *object, const char *user);
/* Whether the user's shift has ended and they have no other device, as far as the cache knows. */
bool wp_name_is_signed_out(struct wp_core *core, const char *user);
/* Likewise returns a new {"chat", "name", "phone"}. */
json_t *wp_peer_json(struct wp_core *core, const char *address);
/* Likewise returns the display name, borrowed, or else the address. */
const char *wp_display_name(struct wp_core *core, const char *address);
/* The same, or "you", or "the group". */
const char *wp_name_in_sentence(struct wp_core *core, const char *address);
/* Returns the cached {"name", "title", "department", "deactivated"}, borrowed, or NULL. Does not make the
 * name wanted. */
const json_t *wp_name_peek(const struct wp_core *core, const char *user);

/* Has the name looked up again now. */
void wp_name_refresh(struct wp_core *core, const char *user);

/* Records what the cluster said about a user and returns whether a name that was shown has changed. Names
 * that have never been wanted, such as search results, are kept in memory only. */
bool wp_name_learn(struct wp_core *core, const Wp__DirectoryEntry *entry);

#endif
