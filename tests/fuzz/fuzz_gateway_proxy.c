/* Fuzz target for the PROXY protocol. Every prefix of a valid header is accepted as incomplete and never asks
 * for a byte beyond the header. What follows the header does not change the result. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "gateway/edge/proxy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Parses a copy of exactly `size` bytes, so that a sanitizer sees any read beyond them. */
static bool prefix_parse(const uint8_t *data, size_t size, struct wp_proxy_header *header)
{
    uint8_t *copy = malloc(size ? size : 1);
    WP_ASSERT(copy);
    memcpy(copy, data, size);
    bool valid = wp_proxy_parse(wp_slice(copy, size), header);
    free(copy);
    return valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_proxy_header whole, part;
    bool valid = prefix_parse(data, size, &whole);
    size_t requested = 0;
    for (size_t read = 0; read <= size; read++) {
        if (!prefix_parse(data, read, &part)) {
            WP_ASSERT(!valid);
            break;
        }
        if (part.missing == 0) {
            WP_ASSERT(valid && whole.missing == 0 && requested == read);
            WP_ASSERT(wp_slice_equal(
                wp_slice(&part.source, sizeof part.source), wp_slice(&whole.source, sizeof whole.source)));
            break;
        }
        requested = read + part.missing > requested ? read + part.missing : requested;
        WP_ASSERT(requested <= WP_PROXY_SIZE_MAX);
    }
    return 0;
}
