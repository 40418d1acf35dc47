/* HKDF with SHA-256 (RFC 5869): keys from keys. Pure. */
#ifndef WP_SECURE_HKDF_H
#define WP_SECURE_HKDF_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define WP_HKDF_SIZE_MAX (255u * 32)

/* Extract and expand: `size` bytes (1 to WP_HKDF_SIZE_MAX) that follow from `key`, which nobody can tell from
 * random ones. An empty salt is the RFC's default; `info` names the purpose and keeps keys of different ones
 * apart. */
void wp_hkdf(struct wp_slice salt, struct wp_slice key, struct wp_slice info, uint8_t *ret_key, size_t size);

#endif
