/* PINs: never shown, never an argument, wiped after use. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input.h"
#include "client/cli/home.h"

/* wp_talk_pin closes the descriptor after one line; a copy keeps the next line for the next question. */
static int script_read(const char *number, char ret_pin[WP_PIN_SIZE_MAX + 1])
{
    char name[16];
    int copy = dup((int)strtol(number, NULL, 10)); /* wp_talk_pin checks the number */
    int error = wp_talk_pin(ret_pin);
    if (copy >= 0) {
        snprintf(name, sizeof name, "%d", copy);
        setenv("WARDPOST_PIN_FD", name, 1);
    }
    if (error) {
        fprintf(stderr, "wardpost: cannot read a PIN (one line of 1 to %u bytes) from WARDPOST_PIN_FD\n",
            WP_PIN_SIZE_MAX);
    }
    return error ? WP_E_INVALID : WP_OK;
}

/* Ctrl-C comes as a character, so that the terminal is put back before anything ends. */
static int keys_read(int terminal, char ret_pin[WP_PIN_SIZE_MAX + 1])
{
    size_t size = 0;
    for (;;) {
        char key;
        ssize_t count = read(terminal, &key, 1);
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count <= 0 || key == 3 || key == 4 || key == 27) {
            return WP_E_INVALID;
        }
        if (key == '\n' || key == '\r') {
            ret_pin[size] = '\0';
            return size > 0 ? WP_OK : WP_E_INVALID;
        }
        if (key == 8 || key == 127) {
            size -= size > 0;
        } else if (key == 21) {
            size = 0;
        } else if (size < WP_PIN_SIZE_MAX) {
            ret_pin[size++] = key;
        }
    }
}

int wp_pin_read(const char *prompt, char ret_pin[WP_PIN_SIZE_MAX + 1])
{
    struct termios before, quiet;
    const char *script = getenv("WARDPOST_PIN_FD");
    if (script) {
        return script_read(script, ret_pin);
    }
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    if (terminal < 0 || tcgetattr(terminal, &before) != 0) {
        fprintf(stderr, "wardpost: cannot ask for the PIN without a terminal; to read it from a file, run: "
                        "WARDPOST_PIN_FD=3 wardpost COMMAND 3<FILE\n");
        if (terminal >= 0) {
            close(terminal);
        }
        return WP_E_INVALID;
    }
    quiet = before;
    quiet.c_lflag &= ~(tcflag_t)(ECHO | ICANON | ISIG);
    quiet.c_cc[VMIN] = 1;
    quiet.c_cc[VTIME] = 0;
    tcsetattr(terminal, TCSAFLUSH, &quiet);
    dprintf(terminal, "%s", prompt);
    int error = keys_read(terminal, ret_pin);
    tcsetattr(terminal, TCSAFLUSH, &before);
    dprintf(terminal, "\n");
    close(terminal);
    if (error) {
        explicit_bzero(ret_pin, WP_PIN_SIZE_MAX + 1);
        fprintf(stderr, "wardpost: no PIN entered\n");
    }
    return error;
}

int wp_pin_tidy(char pin[WP_PIN_SIZE_MAX + 1])
{
    if (wp_input_tidy(pin, strlen(pin)) == 0) {
        fprintf(stderr, "wardpost: WARDPOST_PIN_FD has no line with the new PIN\n");
        return WP_E_INVALID;
    }
    return WP_OK;
}

int wp_pin_new(char ret_pin[WP_PIN_SIZE_MAX + 1])
{
    char again[WP_PIN_SIZE_MAX + 1];
    int error = wp_pin_read("New PIN: ", ret_pin);
    if (error || getenv("WARDPOST_PIN_FD")) {
        return error ? error : wp_pin_tidy(ret_pin);
    }
    error = wp_pin_read("Confirm PIN: ", again);
    if (!error && strcmp(again, ret_pin) != 0) {
        fprintf(stderr, "wardpost: the PINs do not match; nothing was changed\n");
        error = WP_E_INVALID;
    }
    explicit_bzero(again, sizeof again);
    if (error) {
        explicit_bzero(ret_pin, WP_PIN_SIZE_MAX + 1);
    }
    return error;
}
