/* The text of `wardpost send`, for both kinds of devices. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/input.h"
#include "client/cli/command.h"
#include "client/cli/home.h"

#define BODY_SIZE_MAX (1024u * 1024)

static bool piped(const struct wp_command *command, int first)
{
    int count = command->argument_count - first;
    return count <= 0 || (count == 1 && strcmp(command->arguments[first], "-") == 0);
}

static int bytes_read(const struct wp_command *command, int first, struct wp_buffer *ret_body)
{
    if (!piped(command, first)) {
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
    return WP_OK;
}

/* Returns whether `body` is plain text whose every CR is part of a CRLF. Binary data, HL7 segments and MLLP
 * frames are not. */
static bool has_crlf_lines(const struct wp_buffer *body)
{
    for (size_t i = 0; i < body->size; i++) {
        uint8_t byte = body->data[i];
        bool crlf = byte == '\r' && i + 1 < body->size && body->data[i + 1] == '\n';
        if (byte < ' ' && byte != '\t' && byte != '\n' && !crlf) {
            return false;
        }
    }
    return true;
}

int wp_body_read(const struct wp_command *command, int first, struct wp_buffer *ret_body)
{
    int error = bytes_read(command, first, ret_body);
    if (error || !piped(command, first)) {
        return error;
    }
    size_t size = ret_body->size;
    if (size > 0 && ret_body->data[size - 1] == '\n') {
        /* the line end that `echo` adds is not part of the text */
        ret_body->size -= size > 1 && ret_body->data[size - 2] == '\r' && has_crlf_lines(ret_body) ? 2 : 1;
    }
    return WP_OK;
}

int wp_body_text_read(const struct wp_command *command, int first, json_t **ret_text)
{
    struct wp_buffer raw = WP_BUFFER_INIT;
    struct wp_input decoded = {0};
    int error = bytes_read(command, first, &raw);
    if (!error && piped(command, first)) {
        error = wp_input_decode(raw.data, raw.size, &decoded);
    }
    const char *text = decoded.text ? decoded.text : raw.data ? (const char *)raw.data : "";
    size_t size = decoded.text ? decoded.size : raw.size;
    const char *problem = NULL;
    if (error) {
        problem = error == WP_E_MALFORMED ? "it is not valid UTF-16" : wp_error_text(error);
    } else if (memchr(text, '\0', size)) {
        problem = "it contains a NUL byte; only text is allowed";
    } else {
        *ret_text = json_stringn(text, size);
        problem = *ret_text ? NULL : "it is not valid UTF-8";
    }
    if (!problem && decoded.guessed) {
        fprintf(stderr, "wardpost: warning: the text is not valid UTF-8 and was read as Windows-1252; "
                        "check its accents and units\n");
    }
    if (raw.data) {
        explicit_bzero(raw.data, raw.size);
    }
    wp_buffer_free(&raw);
    wp_input_free(&decoded);
    if (problem) {
        fprintf(stderr, "wardpost: cannot read the text: %s\n", problem);
        return error ? wp_exit_of(error) : WP_EXIT_USAGE;
    }
    return WP_EXIT_OK;
}
