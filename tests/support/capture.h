/* Collects what a test writes to standard output or standard error. One capture runs at a time. */
#ifndef WP_TESTS_SUPPORT_CAPTURE_H
#define WP_TESTS_SUPPORT_CAPTURE_H

#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"

struct capture {
    int fd, saved_fd;
    FILE *file;
    char text[8192];
};

static inline void capture_begin(struct capture *capture, int fd)
{
    (void)fflush(NULL);
    *capture = (struct capture){.fd = fd, .saved_fd = dup(fd), .file = tmpfile()};
    WP_ASSERT(capture->saved_fd >= 0 && capture->file);
    (void)dup2(fileno(capture->file), fd);
}

/* Returns the text, which is in `capture`. */
static inline const char *capture_end(struct capture *capture)
{
    (void)fflush(NULL);
    (void)dup2(capture->saved_fd, capture->fd);
    (void)close(capture->saved_fd);
    ssize_t size = pread(fileno(capture->file), capture->text, sizeof capture->text - 1, 0);
    WP_ASSERT(size >= 0);
    (void)fclose(capture->file);
    return capture->text;
}

#endif
