/* Writes one wctp-Operation. Every value is escaped, so no text can change its structure. Pure. */
#ifndef WP_BRIDGE_WCTP_WRITER_H
#define WP_BRIDGE_WCTP_WRITER_H

#include "base/buffer.h"

#define WP_WCTP_WRITER_DEPTH_MAX 8u

struct wp_wctp_writer {
    struct wp_buffer *out;
    const char *open[WP_WCTP_WRITER_DEPTH_MAX];
    unsigned depth;
    bool in_tag; /* The last start tag still lacks its ">". */
    int error;
};

/* `version` is 1 to 3, for WCTP 1.1 to 1.3. */
const char *wp_wctp_version_name(unsigned version);
void wp_wctp_begin(struct wp_wctp_writer *writer, struct wp_buffer *out, unsigned version);
/* Closes all open elements. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_wctp_end(struct wp_wctp_writer *writer);

/* Names are literals, and values are UTF-8. An attribute with an empty value is left out. */
void wp_wctp_open(struct wp_wctp_writer *writer, const char *name);
void wp_wctp_attribute(struct wp_wctp_writer *writer, const char *name, const char *value);
void wp_wctp_text(struct wp_wctp_writer *writer, const char *text);
void wp_wctp_close(struct wp_wctp_writer *writer);

/* A whole wctp-Failure. */
void wp_wctp_failure(struct wp_wctp_writer *writer, unsigned code, const char *text);

#endif
