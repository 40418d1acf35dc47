/* Decodes arbitrary bytes. The result is terminated, has no CR, and is not changed by tidying it again. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_input input;
    int error = wp_input_decode(data, size, &input);
    if (error) {
        WP_ASSERT(error == WP_E_MALFORMED && size >= 2 && data[0] >= 0xfe);
        return 0;
    }
    WP_ASSERT(input.size <= 3 * size && input.text[input.size] == '\0');
    WP_ASSERT(!memchr(input.text, '\r', input.size));
    WP_ASSERT(wp_input_tidy(input.text, input.size) == input.size);
    wp_input_free(&input);
    return 0;
}
