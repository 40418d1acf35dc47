/* Gives arbitrary text to the filters of a support bundle. They write printable ASCII, and no mail address.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "ctl/support/redact.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(size + 1, 1);
    char *result = nullptr;
    size_t result_size = 0;
    FILE *out = open_memstream(&result, &result_size);
    WP_ASSERT(text && out);
    if (size > 0) {
        memcpy(text, data, size);
    }
    (void)ctl_redact_is_config_error(text);
    ctl_redact_sentence(out, text);
    if (ctl_redact_is_log_line(text)) {
        ctl_redact_log_line(out, text);
    }
    WP_ASSERT(fclose(out) == 0);
    for (size_t i = 0; i < result_size; i++) {
        bool is_end = result[i] == '\n' && i + 1 == result_size;
        WP_ASSERT(is_end || (result[i] >= ' ' && result[i] <= '~' && result[i] != '@'));
    }
    free(result);
    free(text);
    return 0;
}
