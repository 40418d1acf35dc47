/* The values of a configuration file in a canonical form, in which files can be compared and combined key by
 * key. Two files that differ only in comments, quoting, layout or the order of their keys have equal values.
 *
 * A scalar is YAML on one line. A list is one "\n    - {KEY: SCALAR, ...}" for each item. Any thread. */
#ifndef WP_NODE_CONFIG_VALUES_H
#define WP_NODE_CONFIG_VALUES_H

#include "node/config/guard.h"

struct wp_config_values {
    const struct wp_config_row *rows;
    size_t row_count;
    char *texts[WP_CONFIG_ROWS_MAX]; /* Owned, one for each row. NULL if the key is not set. */
};

/* These return WP_OK or WP_E_NOMEM. */

/* Appends literal text to a row's value. */
[[nodiscard]] int wp_config_values_append(
    struct wp_config_values *values, size_t row, const char *text, size_t size);
/* Appends the canonical form of `scalar`, which is valid UTF-8 and a valid value of `type`. */
[[nodiscard]] int wp_config_values_append_scalar(
    struct wp_config_values *values, size_t row, enum wp_config_type type, const char *scalar);
/* Replaces a row's value with a copy of `text`, or unsets it if that is NULL. */
[[nodiscard]] int wp_config_values_set(struct wp_config_values *values, size_t row, const char *text);

/* Whether a row has the same effect in both. A key that is not set has its default. */
bool wp_config_values_equal(const struct wp_config_values *a, const struct wp_config_values *b, size_t row);

/* A configuration file that begins with `header`. The caller frees it. NULL when out of memory. */
char *wp_config_values_format(const struct wp_config_values *values, const char *header);

/* Accepts values that are zero-initialised or already freed. */
void wp_config_values_free(struct wp_config_values *values);

#endif
