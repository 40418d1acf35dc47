/* Identifies the states of a page. */
#ifndef WP_TESTS_EXPLORE_RULES_HASH_H
#define WP_TESTS_EXPLORE_RULES_HASH_H

#include "proto/page/status.h"

uint64_t hash_mix(uint64_t hash, uint64_t value);
/* `name` may be NULL. The names in this world differ in their first letters. */
uint64_t hash_name(uint64_t hash, const char *name);
/* Covers all that later acts depend on. The rules only compare the numbers of a status, so each counts by
 * its rank. The status must have a number below 64. */
uint64_t page_status_hash(const struct wp_page_status *status);

#endif
