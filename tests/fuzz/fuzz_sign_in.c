/* Gives arbitrary text to the parsers of a provider's claims. A key that is accepted survives formatting. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "ctl/console/sign_in.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *claim = calloc(size + 1, 1);
    WP_ASSERT(claim);
    if (size > 0) {
        memcpy(claim, data, size);
    }
    uint8_t key[WP_UUID_SIZE];
    if (ctl_sign_in_key_parse(claim, key) == WP_OK) {
        char text[WP_UUID_TEXT_SIZE];
        uint8_t again[WP_UUID_SIZE];
        wp_uuid_format(key, text);
        WP_ASSERT(ctl_sign_in_key_parse(text, again) == WP_OK && memcmp(key, again, sizeof key) == 0);
    }
    struct ctl_sign_in sign_in;
    if (ctl_sign_in_time_parse(claim, "1800000000", &sign_in) == WP_OK) {
        WP_ASSERT(sign_in.is_stale || sign_in.authenticated_s >= 1800000000 - CTL_SIGN_IN_AGE_MAX_S);
    }
    free(claim);
    return 0;
}
