/* Repairs a request whose sender pasted a text such as "SpO2 <85 & falling" into its XML. Pure. */
#ifndef WP_BRIDGE_WCTP_PAYLOAD_H
#define WP_BRIDGE_WCTP_PAYLOAD_H

#include "base/buffer.h"
#include "base/bytes.h"

/* Appends the request with each bare "&" escaped, also in attributes. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_wctp_ampersands_escape(struct wp_slice request, struct wp_buffer *out);
/* Appends the request with its first text escaped. Returns WP_OK, WP_E_NOMEM, or WP_E_NOT_FOUND if it has no
 * text within a page's size limit. */
[[nodiscard]] int wp_wctp_payload_escape(struct wp_slice request, struct wp_buffer *out);

#endif
