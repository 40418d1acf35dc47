/* A saved mail as the dialogue that would deliver it, for `explain`. Pure. */
#ifndef WP_BRIDGE_SMTP_MAIL_FILE_H
#define WP_BRIDGE_SMTP_MAIL_FILE_H

#include "base/buffer.h"
#include "base/bytes.h"

bool wp_mail_file_recognise(struct wp_slice file);
/* The envelope's recipients are those of the header. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mail_file_wrap(struct wp_slice file, struct wp_buffer *out);

#endif
