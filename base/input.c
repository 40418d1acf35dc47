#include "base/input.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifndef __wasi__
#include <iconv.h>
#include <sys/mman.h>
#endif

#include "base/buffer.h"
#include "base/charset.h"
#include "base/error.h"

#define UTF8_BOM "\xef\xbb\xbf"
#define UTF8_BOM_SIZE 3u
#define READ_SIZE 32768u

/* The size of `text` without the characters of `set` at its end. */
static size_t trimmed_size(const char *text, size_t size, const char *set)
{
    while (size > 0 && text[size - 1] != '\0' && strchr(set, text[size - 1])) {
        size--;
    }
    return size;
}

size_t wp_input_tidy(char *text, size_t size)
{
    size_t out = 0;
    for (size_t at = 0; at < size;) {
        bool line_start = out == 0 || text[out - 1] == '\n';
        if (line_start && size - at >= UTF8_BOM_SIZE && memcmp(text + at, UTF8_BOM, UTF8_BOM_SIZE) == 0) {
            at += UTF8_BOM_SIZE;
        } else if (text[at] == '\r' || text[at] == '\n') {
            /* CRs before an LF are part of that line end; without an LF, each CR ends a line. */
            size_t first = at;
            while (at < size && text[at] == '\r') {
                at++;
            }
            bool feed = at < size && text[at] == '\n';
            size_t lines = feed ? 1 : at - first;
            at += feed;
            out = trimmed_size(text, out, " \t");
            memset(text + out, '\n', lines);
            out += lines;
        } else {
            text[out++] = text[at++];
        }
    }
    out = trimmed_size(text, out, " \t\n");
    explicit_bzero(text + out, size - out);
    return out;
}

static bool has_nul(const uint8_t *data, size_t size, size_t unit_size)
{
    for (size_t i = 0; i + unit_size <= size; i += unit_size) {
        if (data[i] == 0 && data[i + unit_size - 1] == 0) {
            return true;
        }
    }
    return false;
}

int wp_input_decode(const void *data, size_t size, struct wp_input *ret_input)
{
    bool utf16 = size >= 2 && (memcmp(data, "\xff\xfe", 2) == 0 || memcmp(data, "\xfe\xff", 2) == 0);
    if (utf16 && size % 2 != 0) {
        errno = EILSEQ;
        return WP_E_MALFORMED;
    }
    struct wp_slice text = wp_slice(data, size);
    struct wp_arena arena;
    wp_arena_init(&arena, 3 * size + 16);
    int converted = has_nul(data, size, utf16 ? 2 : 1) ? WP_E_NOT_TEXT
                                                       : wp_charset_decode(&text, wp_slice("", 0), &arena);
    if (converted != 1 && !utf16) {
        text = wp_slice(data, size); /* With its NUL bytes, for the caller to refuse. */
    }
    int error = converted == WP_E_NOT_TEXT ? (utf16 ? WP_E_MALFORMED : WP_OK)
                : converted < 0            ? converted
                                           : WP_OK;
    char *copy = error ? NULL : calloc(1, text.size + 1);
    if (copy && text.size > 0) {
        memcpy(copy, text.data, text.size);
    }
    if (converted == 1) {
        explicit_bzero((void *)(uintptr_t)text.data, text.size); /* It is in the arena. */
    }
    wp_arena_fini(&arena);
    if (!copy) {
        errno = error == WP_E_MALFORMED ? EILSEQ : ENOMEM;
        return error ? error : WP_E_NOMEM;
    }
    *ret_input = (struct wp_input){
        .text = copy, .size = wp_input_tidy(copy, text.size), .guessed = converted == 1 && !utf16};
    return WP_OK;
}

[[nodiscard]] static int read_all(int fd, size_t size_max, struct wp_buffer *raw)
{
    /* Secrets fit into the first allocation, so that growing leaves no copy of one behind. */
    while (raw->size < raw->capacity || wp_buffer_reserve(raw, READ_SIZE)) {
        ssize_t count = read(fd, raw->data + raw->size, raw->capacity - raw->size);
        if (count == 0) {
            return WP_OK;
        }
        if (count < 0 && errno != EINTR) {
            return WP_E_IO;
        }
        raw->size += count > 0 ? (size_t)count : 0;
        if (raw->size > size_max) {
            errno = EFBIG;
            return WP_E_TOO_LARGE;
        }
    }
    errno = ENOMEM;
    return WP_E_NOMEM;
}

#ifndef __wasi__
/* Text with a byte order mark says itself what it is. */
[[nodiscard]] static int transcode(const char *encoding, struct wp_buffer *raw)
{
    iconv_t converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)converter == -1) {
        return WP_E_INVALID;
    }
    bool marked =
        raw->size >= 3 && (memcmp(raw->data, UTF8_BOM, 3) == 0 || memcmp(raw->data, "\xff\xfe", 2) == 0 ||
                              memcmp(raw->data, "\xfe\xff", 2) == 0);
    struct wp_buffer text = WP_BUFFER_INIT;
    char *from = (char *)raw->data;
    size_t left = raw->size;
    int error = WP_OK;
    while (!marked && left > 0 && !error) {
        size_t room = left + READ_SIZE;
        char *to = (char *)wp_buffer_reserve(&text, room);
        if (!to) {
            error = WP_E_NOMEM;
        } else if (iconv(converter, &from, &left, &to, &room) == (size_t)-1 && errno != E2BIG) {
            error = WP_E_MALFORMED;
        } else {
            text.size = (size_t)(to - (char *)text.data);
        }
    }
    iconv_close(converter);
    if (text.size > 0 && !error) {
        wp_buffer_free(raw);
        *raw = text;
    } else {
        wp_buffer_free(&text);
    }
    errno = error == WP_E_NOMEM ? ENOMEM : EILSEQ;
    return error;
}
#else
[[nodiscard]] static int transcode(const char *encoding, struct wp_buffer *raw)
{
    (void)encoding;
    (void)raw;
    return WP_E_INVALID;
}
#endif

int wp_input_read(const char *path, size_t size_max, struct wp_input *ret_input)
{
    return wp_input_read_as(path, size_max, NULL, ret_input);
}

int wp_input_read_as(const char *path, size_t size_max, const char *encoding, struct wp_input *ret_input)
{
    struct wp_buffer raw = WP_BUFFER_INIT;
    struct stat file;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT || errno == ENOTDIR ? WP_E_NOT_FOUND : WP_E_IO;
    }
    int error = fstat(fd, &file) == 0 ? WP_OK : WP_E_IO;
    if (!error && S_ISREG(file.st_mode) && (uint64_t)file.st_size > size_max) {
        errno = EFBIG;
        error = WP_E_TOO_LARGE;
    }
    error = error ? error : read_all(fd, size_max, &raw);
    error = error || !encoding ? error : transcode(encoding, &raw);
    error = error ? error : wp_input_decode(raw.data, raw.size, ret_input);
    if (!error) {
        ret_input->mode = file.st_mode;
    }
    int reason = errno;
    close(fd);
    if (raw.data) {
        explicit_bzero(raw.data, raw.size);
    }
    wp_buffer_free(&raw);
    errno = reason;
    return error;
}

void wp_input_free(struct wp_input *input)
{
    if (input->text) {
        explicit_bzero(input->text, input->size);
    }
    free(input->text);
    *input = (struct wp_input){0};
}

#ifndef __wasi__ /* It has no memfd. */
const char *wp_input_copy_open(const char *path, struct wp_input_copy *ret_copy)
{
    struct wp_input input = {0};
    ret_copy->fd = memfd_create("input", MFD_CLOEXEC);
    snprintf(ret_copy->path, sizeof ret_copy->path, "/proc/self/fd/%d", ret_copy->fd);
    int error = wp_input_read(path, WP_INPUT_SIZE_MAX, &input);
    bool copied = !error && access(ret_copy->path, R_OK) == 0 &&
                  write(ret_copy->fd, input.text, input.size) == (ssize_t)input.size;
    wp_input_free(&input);
    return copied ? ret_copy->path : error == WP_E_TOO_LARGE ? "/dev/null" : path;
}

void wp_input_copy_close(struct wp_input_copy *copy)
{
    if (copy->fd >= 0) {
        close(copy->fd);
    }
    copy->fd = -1;
}
#endif
