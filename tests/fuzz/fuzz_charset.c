/* Fuzz target for charset decoding. The input is a Content Type, a line feed and a body. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/charset.h"
#include "base/error.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *line_end = size > 0 ? memchr(data, '\n', size) : NULL;
    if (!line_end) {
        return 0;
    }
    struct wp_slice content_type = wp_slice(data, (size_t)(line_end - data));
    struct wp_slice body = wp_slice(line_end + 1, size - content_type.size - 1), text = body;
    struct wp_arena arena;
    wp_arena_init(&arena, 3 * body.size + 16);
    int result = wp_charset_decode(&text, content_type, &arena);
    if (result < 0) {
        WP_ASSERT(result == WP_E_NOT_TEXT && text.data == body.data && text.size == body.size);
    } else if (text.size > 0) {
        WP_ASSERT(!memchr(text.data, 0, text.size));
        /* A device decodes again what a gateway decoded, and must find valid UTF-8. */
        WP_ASSERT(wp_charset_decode(&text, wp_slice(NULL, 0), &arena) != 1);
    }
    wp_arena_fini(&arena);
    return 0;
}
