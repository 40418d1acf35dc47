/* Text that people and their tools write: keys, secrets, settings, certificates and piped messages. Every
 * reader of such text goes through this module, so that all of them accept the same variations.
 *
 * Text may be secret: memory is wiped before it is released. Any thread. */
#ifndef WP_BASE_INPUT_H
#define WP_BASE_INPUT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define WP_INPUT_SIZE_MAX ((size_t)4 << 20) /* The limit for files that have none of their own. */

struct wp_input {
    char *text; /* NUL-terminated, but it may also contain NUL bytes. */
    size_t size;
    mode_t mode;  /* Type and permissions of the file that was read. */
    bool guessed; /* Bytes that are not UTF-8 were read as Windows-1252. */
};

/* In place: turns CRLF and CR into LF, and removes UTF-8 byte order marks at the start of a line
 * (concatenated files have several), blanks at the end of a line and line ends at the end of the text.
 * Returns the new size and zeroes the bytes after it. */
size_t wp_input_tidy(char *text, size_t size);

/* Copies `data`, converts it to UTF-8 if it is UTF-16 with a byte order mark or Windows-1252 (charset.h), and
 * tidies it. Other data that is not text is not converted. WP_OK, WP_E_MALFORMED (invalid UTF-16) or
 * WP_E_NOMEM. */
[[nodiscard]] int wp_input_decode(const void *data, size_t size, struct wp_input *ret_input);

/* Reads a file or pipe to its end and decodes it. Also WP_E_NOT_FOUND, WP_E_TOO_LARGE (more than `size_max`
 * bytes) or WP_E_IO. After any error, errno describes it. */
[[nodiscard]] int wp_input_read(const char *path, size_t size_max, struct wp_input *ret_input);

/* The same for a file in a known encoding, named as for iconv; NULL detects it. WP_E_INVALID: there is no
 * such encoding. WP_E_MALFORMED: the file is not in it. */
[[nodiscard]] int wp_input_read_as(
    const char *path, size_t size_max, const char *encoding, struct wp_input *ret_input);

/* Accepts an input that is zero-initialised or already freed. */
void wp_input_free(struct wp_input *input);

/* A decoded copy of a file, in memory, for a library that opens files by name. */
struct wp_input_copy {
    int fd;
    char path[32];
};

/* Returns the path of the copy, valid until wp_input_copy_close. If no copy can be made, returns `path`, so
 * that the library reports the problem. A file above WP_INPUT_SIZE_MAX appears empty, so that the library
 * refuses it without reading it. */
const char *wp_input_copy_open(const char *path, struct wp_input_copy *ret_copy);
void wp_input_copy_close(struct wp_input_copy *copy);

#endif
