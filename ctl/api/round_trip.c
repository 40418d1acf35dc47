#include "ctl/api/round_trip.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/try.h"

#define HEAD_SIZE_MAX 4096U
#define VERSION "HTTP/1.1 "
#define LENGTH "\r\nContent-Length: "
#define HEAD_END "\r\n\r\n"

[[nodiscard]] static int socket_await(int fd, short events, uint64_t deadline_ms)
{
    for (uint64_t now_ms = wp_clock_boot_ms(); now_ms < deadline_ms; now_ms = wp_clock_boot_ms()) {
        if (poll(&(struct pollfd){.fd = fd, .events = events}, 1, (int)(deadline_ms - now_ms)) > 0) {
            return WP_OK;
        }
    }
    return WP_E_TIMEOUT;
}

[[nodiscard]] static int text_send(int fd, const char *text, uint64_t deadline_ms)
{
    for (size_t sent = 0, total = strlen(text); sent < total;) {
        WP_TRY(socket_await(fd, POLLOUT, deadline_ms));
        ssize_t size = send(fd, text + sent, total - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (size >= 0) {
            sent += (size_t)size;
        } else if (errno != EAGAIN) {
            return WP_E_UNAVAILABLE;
        }
    }
    return WP_OK;
}

/* Head and body are written together, because ssh may delay a second small packet. */
[[nodiscard]] static int request_send(int fd, const struct wp_round_trip *request, uint64_t deadline_ms)
{
    if (strpbrk(request->path, " \t\r\n")) {
        return WP_E_INVALID;
    }
    char *text;
    if (asprintf(&text, "%s %s HTTP/1.1\r\nHost: router%s%s" LENGTH "%zu" HEAD_END "%s", request->method,
            request->path, request->header[0] ? "\r\n" : "", request->header, strlen(request->body),
            request->body) < 0) {
        return WP_E_NOMEM;
    }
    int error = text_send(fd, text, deadline_ms);
    free(text);
    return error;
}

[[nodiscard]] static int block_receive(int fd, struct wp_buffer *out, uint64_t deadline_ms)
{
    char block[16384];
    WP_TRY(socket_await(fd, POLLIN, deadline_ms));
    ssize_t size = recv(fd, block, sizeof block, MSG_DONTWAIT);
    if (size <= 0) {
        return WP_E_UNAVAILABLE;
    }
    return wp_buffer_append(out, block, (size_t)size);
}

/* Leaves in `out` what has arrived of the body. */
[[nodiscard]] static int head_receive(
    int fd, struct wp_buffer *out, char ret_head[HEAD_SIZE_MAX], uint64_t deadline_ms)
{
    while (out->size < HEAD_SIZE_MAX) {
        WP_TRY(block_receive(fd, out, deadline_ms));
        const uint8_t *end = memmem(out->data, out->size, HEAD_END, strlen(HEAD_END));
        size_t size = end ? (size_t)(end - out->data) + strlen(HEAD_END) : HEAD_SIZE_MAX;
        if (size < HEAD_SIZE_MAX) {
            memcpy(ret_head, out->data, size);
            ret_head[size] = '\0';
            wp_buffer_consume(out, size);
            return WP_OK;
        }
    }
    return WP_E_MALFORMED;
}

int wp_round_trip_head_parse(const char *head, long *ret_status, size_t *ret_body_size)
{
    const char *length = strcasestr(head, LENGTH);
    if (strncmp(head, VERSION, strlen(VERSION)) != 0 || !length) {
        return WP_E_MALFORMED;
    }
    length += strlen(LENGTH);
    size_t digits = strspn(length, "0123456789");
    if (digits == 0 || length[digits] != '\r') {
        return WP_E_MALFORMED;
    }
    size_t size = strtoul(length, NULL, 10);
    if (size > WP_ADMIN_ANSWER_SIZE_MAX) {
        return WP_E_TOO_LARGE;
    }
    *ret_status = strtol(head + strlen(VERSION), NULL, 10);
    *ret_body_size = size;
    return WP_OK;
}

int wp_round_trip_perform(
    int fd, const struct wp_round_trip *request, struct wp_buffer *out, long *ret_status)
{
    WP_ASSERT(out->size == 0);
    uint64_t deadline_ms = wp_clock_boot_ms() + (uint64_t)request->timeout_ms;
    char head[HEAD_SIZE_MAX];
    size_t body_size = 0;
    WP_TRY(request_send(fd, request, deadline_ms));
    WP_TRY(head_receive(fd, out, head, deadline_ms));
    WP_TRY(wp_round_trip_head_parse(head, ret_status, &body_size));
    while (out->size < body_size) {
        WP_TRY(block_receive(fd, out, deadline_ms));
    }
    return out->size == body_size ? WP_OK : WP_E_MALFORMED;
}
