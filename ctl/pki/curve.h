/* Creates CURVE keys as CZMQ certificates (zcert(3)). */
#ifndef WP_CTL_PKI_CURVE_H
#define WP_CTL_PKI_CURVE_H

#include <stddef.h>

/* Writes the public certificate PATH and the secret one PATH_secret (mode 0600). If either exists, nothing is
 * changed: WP_E_EXISTS. Also WP_E_IO. Each with a sentence. */
[[nodiscard]] int ctl_zcert_make(const char *path, char *ret_text, size_t text_size);

#endif
