/* X25519 for a million schedules: key pairs come from a pool, and what two of them agree on is computed once.
 * All values are the real ones; within a schedule no pair is given out twice. The linker puts these functions
 * before libsodium's (tests/secure.cmake). */
#ifndef WP_TESTS_UNIT_SECURE_POOL_H
#define WP_TESTS_UNIT_SECURE_POOL_H

#include <stdint.h>

/* Begins a schedule; what it draws follows from the seed. */
void pool_begin(uint64_t seed);

#endif
