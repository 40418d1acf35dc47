/* Counts failed heap allocations, so that code which must be deterministic can detect one that a callee has
 * ignored or reported as another error.
 *
 *     uint64_t failures = wp_alloc_failures();
 *     int error = wp_alloc_check(failures, entry_apply(...));
 *
 * A program that uses this links wp_alloc, which routes its malloc, calloc, realloc and strdup through
 * alloc.c. Allocations inside shared libraries are not counted, so give protobuf-c an allocator. Reaching an
 * arena's limit is not a failure. */
#ifndef WP_BASE_ALLOC_H
#define WP_BASE_ALLOC_H

#include <stdint.h>

/* The number of allocations that have failed on this thread. */
uint64_t wp_alloc_failures(void);

/* Returns WP_E_NOMEM if an allocation has failed on this thread since wp_alloc_failures returned `failures`,
 * or else `error`. */
[[nodiscard]] int wp_alloc_check(uint64_t failures, int error);

#endif
