/* The PROXY protocol parser. */
#include "gateway/edge/proxy.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define V1_SIGNATURE "PROXY "
#define V1_SIZE_MAX 107u
#define V2_SIGNATURE "\r\n\r\n\0\r\nQUIT\n"
#define V2_FIXED_SIZE 16u

enum { V2_LOCAL = 0x20, V2_PROXY = 0x21 };
enum { V2_TCP4 = 0x11, V2_TCP6 = 0x21, V2_FAMILY_MAX = 3, V2_TRANSPORT_MAX = 2 };

static void source_set(struct wp_proxy_header *header, int family, const uint8_t *address, uint16_t port)
{
    if (family == AF_INET) {
        struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
        memcpy(&v4.sin_addr, address, sizeof v4.sin_addr);
        memcpy(&header->source, &v4, sizeof v4);
    } else {
        struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
        memcpy(&v6.sin6_addr, address, sizeof v6.sin6_addr);
        memcpy(&header->source, &v6, sizeof v6);
    }
}

/* Parses the fields that follow the protocol: two addresses, then two ports without leading zeros. */
static bool v1_fields_parse(char *fields, int family, struct wp_proxy_header *header)
{
    uint8_t addresses[2][16];
    unsigned long ports[2];
    for (int i = 0; i < 2; i++) {
        const char *text = strsep(&fields, " ");
        if (!text || inet_pton(family, text, addresses[i]) != 1) {
            return false;
        }
    }
    for (int i = 0; i < 2; i++) {
        const char *text = strsep(&fields, " ");
        if (!text || !text[0] || text[strspn(text, "0123456789")] || (text[0] == '0' && text[1])) {
            return false;
        }
        ports[i] = strtoul(text, NULL, 10);
    }
    source_set(header, family, addresses[0], (uint16_t)ports[0]);
    return !fields && ports[0] <= UINT16_MAX && ports[1] <= UINT16_MAX;
}

static bool v1_parse(struct wp_slice bytes, struct wp_proxy_header *header)
{
    const uint8_t *end = memchr(bytes.data, '\n', bytes.size < V1_SIZE_MAX ? bytes.size : V1_SIZE_MAX);
    if (!end) {
        header->missing = bytes.data[bytes.size - 1] == '\r' ? 1 : 2;
        return bytes.size < V1_SIZE_MAX;
    }
    char line[V1_SIZE_MAX] = "";
    size_t size = (size_t)(end - bytes.data) - 1;
    memcpy(line, bytes.data, size);
    if (end[-1] != '\r' || strlen(line) != size) {
        return false;
    }
    char *fields = line + strlen(V1_SIGNATURE);
    const char *protocol = strsep(&fields, " ");
    return strcmp(protocol, "UNKNOWN") == 0 ||
           (strcmp(protocol, "TCP4") == 0 && v1_fields_parse(fields, AF_INET, header)) ||
           (strcmp(protocol, "TCP6") == 0 && v1_fields_parse(fields, AF_INET6, header));
}

static bool v2_parse(struct wp_slice bytes, struct wp_proxy_header *header)
{
    if (bytes.size < V2_FIXED_SIZE) {
        header->missing = V2_FIXED_SIZE - bytes.size;
        return true;
    }
    uint8_t command = bytes.data[12];
    uint8_t protocol = command == V2_LOCAL ? 0 : bytes.data[13];
    size_t size = V2_FIXED_SIZE + wp_get_u16be(bytes.data + 14);
    if ((command != V2_LOCAL && command != V2_PROXY) || protocol >> 4 > V2_FAMILY_MAX ||
        (protocol & 15) > V2_TRANSPORT_MAX || size > WP_PROXY_SIZE_MAX) {
        return false;
    }
    header->missing = bytes.size < size ? size - bytes.size : 0;
    if (header->missing > 0 || (protocol != V2_TCP4 && protocol != V2_TCP6)) {
        return true;
    }
    size_t ports_offset = V2_FIXED_SIZE + (protocol == V2_TCP4 ? 8 : 32);
    if (size < ports_offset + 4) {
        return false;
    }
    source_set(header, protocol == V2_TCP4 ? AF_INET : AF_INET6, bytes.data + V2_FIXED_SIZE,
        wp_get_u16be(bytes.data + ports_offset));
    return true;
}

static bool may_begin_with(struct wp_slice bytes, const char *signature, size_t size)
{
    return memcmp(bytes.data, signature, bytes.size < size ? bytes.size : size) == 0;
}

bool wp_proxy_parse(struct wp_slice bytes, struct wp_proxy_header *header)
{
    memset(header, 0, sizeof *header);
    if (bytes.size == 0) {
        header->missing = WP_PROXY_SIZE_MIN;
        return true;
    }
    if (may_begin_with(bytes, V1_SIGNATURE, sizeof V1_SIGNATURE - 1)) {
        return v1_parse(bytes, header);
    }
    return may_begin_with(bytes, V2_SIGNATURE, sizeof V2_SIGNATURE - 1) && v2_parse(bytes, header);
}
