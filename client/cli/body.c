/* The text of `wardpost send`, for both kinds of devices. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/error.h"
#include "client/cli/command.h"

#define BODY_SIZE_MAX (1024u * 1024)

int wp_body_read(const struct wp_command *command, int first, struct wp_buffer *ret_body)
{
    if (command->argument_count > first && strcmp(command->arguments[first], "-") != 0) {
        for (int i = first; i < command->argument_count; i++) {
            if (i > first && wp_buffer_append(ret_body, " ", 1) != WP_OK) {
                return WP_E_NOMEM;
            }
            if (wp_buffer_append(ret_body, command->arguments[i], strlen(command->arguments[i])) != WP_OK) {
                return WP_E_NOMEM;
            }
        }
        return WP_OK;
    }
    if (isatty(STDIN_FILENO)) {
        fprintf(stderr, "Type your message, then press Ctrl-D on a new line to send it.\n");
    }
    for (;;) {
        uint8_t *end = wp_buffer_reserve(ret_body, 65536);
        if (!end) {
            return WP_E_NOMEM;
        }
        ssize_t count = read(STDIN_FILENO, end, 65536);
        if (count < 0 && errno != EINTR) {
            return WP_E_IO;
        }
        if (count == 0) {
            break;
        }
        ret_body->size += count > 0 ? (size_t)count : 0;
        if (ret_body->size > BODY_SIZE_MAX) {
            return WP_E_BODY_TOO_LARGE;
        }
    }
    if (ret_body->size > 0 && ret_body->data[ret_body->size - 1] == '\n') {
        ret_body->size--; /* the line end that `echo` adds is not part of the text */
    }
    return WP_OK;
}
