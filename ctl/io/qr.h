/* A text as a QR code in the terminal, two modules a character, dark on light whatever the terminal's colours
 * are. Single-threaded. */
#ifndef WP_CTL_QR_H
#define WP_CTL_QR_H

#include <stddef.h>

/* Prints it on stdout. WP_E_TOO_LARGE: the window has fewer columns or lines than it needs; WP_E_NOMEM. Then
 * nothing is printed and a sentence says why. */
int ctl_qr_print(const char *text, char *ret_text, size_t text_size);

#endif
