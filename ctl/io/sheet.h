/* A printable page of enrolment links: one card to cut out for each person. The HTML is self-contained and
 * has no scripts. Write errors are left in the stream's error flag. */
#ifndef WP_CTL_IO_SHEET_H
#define WP_CTL_IO_SHEET_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

void ctl_sheet_begin(FILE *out);
/* `person` has "user", the fields of a profile, and perhaps the device that it "replaces".
 * `web` is the link that opens the web app, or NULL. Returns
 * WP_OK, or WP_E_TOO_LARGE if the link does not fit into a QR code. */
[[nodiscard]] int ctl_sheet_card(
    FILE *out, const json_t *person, const char *link, const char *web, uint64_t expires_ms);
void ctl_sheet_end(FILE *out);

#endif
