/* Fuzz target for the reader of JPEG headers. */
#include "base/assert.h"
#include "client/core/history/jpeg.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_jpeg_size found;
    if (wp_jpeg_measure(wp_slice(data, size), &found)) {
        WP_ASSERT(found.width >= 1 && found.width <= UINT16_MAX);
        WP_ASSERT(found.height >= 1 && found.height <= UINT16_MAX);
    }
    return 0;
}
