/* Why this file exists: see qr.h. */
#include "ctl/io/qr.h"

#include <errno.h>
#include <qrencode.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/error.h"

/* The standard wants 4; cameras make do with 2, and small windows need the room. */
#define MARGIN 2

static bool module_dark(const QRcode *code, int x, int y)
{
    return x >= 0 && y >= 0 && x < code->width && y < code->width &&
           (code->data[y * code->width + x] & 1) != 0;
}

static void code_print(const QRcode *code, bool colours)
{
    static const char *const halves[2][2] = {{"█", "▀"}, {"▄", " "}}; /* [upper dark][lower dark] */
    for (int y = -MARGIN; y < code->width + MARGIN; y += 2) {
        fputs(colours ? "\033[40;97m" : "", stdout);
        for (int x = -MARGIN; x < code->width + MARGIN; x++) {
            fputs(halves[module_dark(code, x, y)][module_dark(code, x, y + 1)], stdout);
        }
        fputs(colours ? "\033[0m\n" : "\n", stdout);
    }
}

int ctl_qr_print(const char *text, char *ret_text, size_t text_size)
{
    struct winsize window;
    QRcode *code = QRcode_encodeString8bit(text, 0, QR_ECLEVEL_L);
    if (!code) {
        snprintf(ret_text, text_size, "cannot create the QR code: %s", strerror(errno));
        return WP_E_NOMEM;
    }
    int columns = code->width + 2 * MARGIN, lines = (columns + 1) / 2, error = WP_OK;
    bool terminal = isatty(STDOUT_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
    if (terminal && window.ws_row > 0 && (window.ws_col < columns || window.ws_row <= lines)) {
        snprintf(ret_text, text_size,
            "the QR code needs a terminal of %d columns by %d lines, but this one is %d by %d; enlarge it "
            "and try again, or use the link",
            columns, lines + 1, window.ws_col, window.ws_row);
        error = WP_E_TOO_LARGE;
    } else {
        code_print(code, terminal);
    }
    QRcode_free(code);
    return error;
}
