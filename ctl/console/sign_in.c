/* Sign-ins as the web server reports them.
 *
 * The web server asks the provider for `prompt=login`, but that request passes through the browser. The next
 * holder of a shared phone can remove the parameter, and the provider then vouches for the previous holder
 * without asking. Such a token has an old auth_time, or one that has already been used. */
#include "ctl/console/sign_in.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"

#define SECONDS_DIGITS_MAX 12U

/* A text has one reading only: trying both byte orders could match another person's key. */
int ctl_sign_in_key_parse(const char *claim, uint8_t ret_key[WP_UUID_SIZE])
{
    /* The first three fields of a binary GUID are little-endian. */
    static const uint8_t order[WP_UUID_SIZE] = {3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15};
    static const int variants[] = {sodium_base64_VARIANT_ORIGINAL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING,
        sodium_base64_VARIANT_URLSAFE, sodium_base64_VARIANT_URLSAFE_NO_PADDING};
    if (!claim) {
        return WP_E_INVALID;
    }
    size_t size = strlen(claim);
    if (size == WP_UUID_TEXT_SIZE + 1 && claim[0] == '{' && claim[size - 1] == '}') {
        return wp_uuid_parse(wp_slice(claim + 1, size - 2), ret_key);
    }
    if (size == WP_UUID_TEXT_SIZE - 1) {
        return wp_uuid_parse(wp_slice(claim, size), ret_key);
    }
    /* libsodium 1.0.18 takes some bytes outside ASCII for base64. */
    if (strspn(claim, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_=") != size) {
        return WP_E_INVALID;
    }
    for (size_t i = 0; i < sizeof variants / sizeof variants[0]; i++) {
        uint8_t guid[WP_UUID_SIZE];
        size_t decoded = 0;
        if (sodium_base642bin(guid, sizeof guid, claim, size, NULL, &decoded, NULL, variants[i]) == 0 &&
            decoded == sizeof guid) {
            for (size_t k = 0; k < sizeof guid; k++) {
                ret_key[k] = guid[order[k]];
            }
            return WP_OK;
        }
    }
    return WP_E_INVALID;
}

[[nodiscard]] static int seconds_parse(const char *text, uint64_t *ret_s)
{
    if (!text || strlen(text) > SECONDS_DIGITS_MAX || strspn(text, "0123456789") != strlen(text)) {
        return WP_E_INVALID;
    }
    uint64_t seconds = strtoull(text, NULL, 10);
    if (seconds == 0) {
        return WP_E_INVALID;
    }
    *ret_s = seconds;
    return WP_OK;
}

/* Both times are from the provider's clock, so this machine's clock does not matter. */
int ctl_sign_in_time_parse(const char *auth_time, const char *iat, struct ctl_sign_in *sign_in)
{
    uint64_t authenticated_s;
    uint64_t issued_s;
    WP_TRY(seconds_parse(auth_time, &authenticated_s));
    WP_TRY(seconds_parse(iat, &issued_s));
    sign_in->authenticated_s = authenticated_s;
    sign_in->is_stale = issued_s > authenticated_s + CTL_SIGN_IN_AGE_MAX_S;
    return WP_OK;
}

static bool ring_covers(const struct ctl_sign_ins_used *used, const struct ctl_sign_in *sign_in)
{
    WP_ASSERT(sign_in->authenticated_s > 0);
    for (uint32_t i = 0; i < CTL_SIGN_INS_USED_MAX; i++) {
        const struct ctl_sign_in *entry = &used->ring[i];
        if (entry->authenticated_s >= sign_in->authenticated_s &&
            memcmp(entry->key, sign_in->key, WP_UUID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

bool ctl_sign_in_is_used(struct ctl_sign_ins_used *used, const struct ctl_sign_in *sign_in)
{
    pthread_mutex_lock(&used->guard);
    bool is_used = ring_covers(used, sign_in);
    pthread_mutex_unlock(&used->guard);
    return is_used;
}

bool ctl_sign_in_use(struct ctl_sign_ins_used *used, const struct ctl_sign_in *sign_in)
{
    pthread_mutex_lock(&used->guard);
    bool is_first = !ring_covers(used, sign_in);
    if (is_first) {
        WP_ASSERT(used->next < CTL_SIGN_INS_USED_MAX);
        used->ring[used->next] = *sign_in;
        used->next = (used->next + 1) % CTL_SIGN_INS_USED_MAX;
    }
    pthread_mutex_unlock(&used->guard);
    return is_first;
}
