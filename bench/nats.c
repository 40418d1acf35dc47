/* The NATS parser. An operation is a control line of fields, and for MSG and HMSG a counted payload. */
#include "bench/nats.h"

#include <string.h>
#include <strings.h>

#define FIELDS_MAX 5u /* HMSG has subject, sid, reply, header size and total size. */

static const struct {
    const char *name;
    enum wp_nats_kind kind;
    unsigned sizes; /* The control line ends with this many byte counts. */
} operations[] = {{"MSG", WP_NATS_MSG, 1}, {"HMSG", WP_NATS_MSG, 2}, {"PONG", WP_NATS_PONG, 0},
    {"PING", WP_NATS_PING, 0}, {"INFO", WP_NATS_INFO, 0}, {"+OK", WP_NATS_OK, 0}, {"-ERR", WP_NATS_ERR, 0}};

bool wp_nats_number(struct wp_slice text, uint32_t max, uint32_t *ret_number)
{
    uint64_t number = 0;
    if (text.size == 0) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        unsigned digit = text.data[i] - (unsigned)'0';
        number = number * 10 + digit;
        if (digit > 9 || number > max) {
            return false;
        }
    }
    *ret_number = (uint32_t)number;
    return true;
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

/* Removes the first field and the blanks after it from the line. */
static struct wp_slice field_next(struct wp_slice *line)
{
    size_t at = 0;
    while (at < line->size && !is_blank(line->data[at])) {
        at++;
    }
    struct wp_slice field = wp_slice(line->data, at);
    while (at < line->size && is_blank(line->data[at])) {
        at++;
    }
    *line = wp_slice(line->data + at, line->size - at);
    return field;
}

/* Returns as wp_nats_parse. The payload begins at offset `start` of the input. */
[[nodiscard]] static int message_parse(struct wp_slice input, size_t start, struct wp_slice line,
    unsigned sizes, struct wp_nats_operation *ret_operation)
{
    struct wp_slice fields[FIELDS_MAX] = {{0}};
    unsigned count = 0;
    while (line.size > 0 && count < 3 + sizes) {
        fields[count++] = field_next(&line);
    }
    uint32_t total = 0, headers = 0;
    if (line.size > 0 || count < 2 + sizes ||
        !wp_nats_number(fields[count - 1], WP_NATS_PAYLOAD_SIZE_MAX, &total) ||
        (sizes == 2 && !wp_nats_number(fields[count - 2], total, &headers))) {
        return -1;
    }
    if (input.size < start + total + 2) {
        return 0;
    }
    if (memcmp(input.data + start + total, "\r\n", 2) != 0) {
        return -1;
    }
    *ret_operation = (struct wp_nats_operation){.kind = WP_NATS_MSG,
        .subject = fields[0],
        .sid = fields[1],
        .reply = count == 3 + sizes ? fields[2] : wp_slice(NULL, 0),
        .headers = wp_slice(input.data + start, headers),
        .payload = wp_slice(input.data + start + headers, total - headers)};
    return (int)(start + total + 2);
}

int wp_nats_parse(struct wp_slice input, struct wp_nats_operation *ret_operation)
{
    size_t searched = input.size < WP_NATS_LINE_SIZE_MAX ? input.size : WP_NATS_LINE_SIZE_MAX;
    const uint8_t *end = searched > 0 ? memchr(input.data, '\n', searched) : NULL;
    if (!end) {
        return searched == WP_NATS_LINE_SIZE_MAX ? -1 : 0;
    }
    if (end == input.data || end[-1] != '\r') {
        return -1;
    }
    size_t size = (size_t)(end - input.data) + 1;
    struct wp_slice line = wp_slice(input.data, size - 2);
    struct wp_slice name = field_next(&line);
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        if (name.size != strlen(operations[i].name) ||
            strncasecmp((const char *)name.data, operations[i].name, name.size) != 0) {
            continue;
        }
        if (operations[i].sizes > 0) {
            return message_parse(input, size, line, operations[i].sizes, ret_operation);
        }
        *ret_operation = (struct wp_nats_operation){.kind = operations[i].kind, .payload = line};
        return (int)size;
    }
    return -1;
}
