/* Any text as the query of a URL: each "&" ends one argument, and decoding loses no byte. */
#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/http/query.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static size_t decoded_size(const char *text, size_t size)
{
    size_t count = 0;
    for (size_t i = 0; i < size; i++, count++) {
        if (text[i] == '%' && i + 2 < size && isxdigit((uint8_t)text[i + 1]) &&
            isxdigit((uint8_t)text[i + 2])) {
            i += 2;
        }
    }
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *original = calloc(size + 1, 1);
    WP_ASSERT(original);
    memcpy(original, data, size);
    char *copy = strdup(original);
    WP_ASSERT(copy);
    const char *rest = original;
    struct wp_http_argument argument;
    for (char *query = copy; wp_http_query_next(&query, &argument);) {
        const size_t written = strcspn(rest, "&");
        const size_t read = strlen(argument.name) + (argument.value ? 1 + strlen(argument.value) : 0);
        WP_ASSERT(read == decoded_size(rest, written));
        rest += written + (rest[written] == '&');
    }
    WP_ASSERT(*rest == '\0');
    free(original);
    free(copy);
    return 0;
}
