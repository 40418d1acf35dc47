/* Reads the values of the configuration of a router, gateway or bridge, or of any part of one. Keys, types
 * and ranges are checked, but not how the keys fit together. Spelling is as free as in the inventory
 * (guard.h).
 *
 * Errors are those of wp_router_config_load. After one, no key is set. */
#ifndef WP_NODE_CONFIG_PARTIAL_H
#define WP_NODE_CONFIG_PARTIAL_H

#include "node/config/values.h"

[[nodiscard]] int wp_config_values_load(
    const char *role, const char *path, struct wp_config_values *values, char *ret_text, size_t text_size);
/* The same, but `filter` may replace each value. */
[[nodiscard]] int wp_config_values_load_filtered(const char *role, const char *path, wp_config_filter *filter,
    struct wp_config_values *values, char *ret_text, size_t text_size);
/* Messages call the content `name`. */
[[nodiscard]] int wp_config_values_parse(const char *role, const char *content, const char *name,
    struct wp_config_values *values, char *ret_text, size_t text_size);

/* Whether a server has a section or key of this name, which may be written as SECTION.KEY. */
bool wp_config_key_exists(const char *name);

#endif
