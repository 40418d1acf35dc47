/* Fuzz target for the search of messages. The input's first line is the query. */
#include <string.h>

#include "base/assert.h"
#include "client/core/history/match.h"
#include "client/core/state/fold.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_buffer folded = WP_BUFFER_INIT;
    int error = wp_text_fold(wp_slice(data, size), &folded);
    WP_ASSERT(!error);
    const uint8_t *end = memchr(folded.data, '\n', folded.size);
    if (end) {
        struct wp_slice query = wp_slice(folded.data, (size_t)(end - folded.data));
        wp_text_matches(wp_slice(end + 1, folded.size - query.size - 1), query);
        WP_ASSERT(wp_text_matches(wp_slice(folded.data, folded.size), query) == (query.size > 0));
    }
    wp_buffer_free(&folded);
    return 0;
}
