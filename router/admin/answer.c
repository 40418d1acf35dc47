/* Builds admin responses and maps errors to HTTP statuses. */
#include "router/admin/answer.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"

struct admin_answer admin_ok(int status, json_t *body)
{
    return body ? (struct admin_answer){.status = status, .body = body}
                : admin_refusal(WP_E_NOMEM, "out of memory");
}

json_t *admin_base64_pack(struct wp_slice bytes)
{
    size_t size = sodium_base64_ENCODED_LEN(bytes.size, sodium_base64_VARIANT_ORIGINAL);
    char *text = malloc(size);
    json_t *value = text ? json_string(sodium_bin2base64(
                               text, size, bytes.data, bytes.size, sodium_base64_VARIANT_ORIGINAL))
                         : NULL;
    free(text);
    return value;
}

[[nodiscard]] static int status_of(int error)
{
    static const struct {
        int error;
        int status;
    } rows[] = {{WP_E_INVALID, 400}, {WP_E_MALFORMED, 400}, {WP_E_NOT_FOUND, 404},
        {WP_E_UNKNOWN_RECIPIENT, 404}, {WP_E_EXISTS, 409}, {WP_E_FULL, 409}, {WP_E_TOO_LARGE, 400},
        {WP_E_NOT_LEADER, 421}, {WP_E_DENIED, 409}, {WP_E_BUSY, 409}, {WP_E_WIPED, 409},
        {WP_E_FEATURE_LEVEL, 409}, {WP_E_DEACTIVATED, 409}, {WP_E_UNTRUSTED, 409}, {WP_E_LOCKED, 409}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        if (rows[i].error == error) {
            return rows[i].status;
        }
    }
    return 503;
}

struct admin_answer admin_refusal(int error, const char *format, ...)
{
    char message[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    json_t *body = json_pack("{s:s, s:s}", "error", wp_error_slug(error), "message", message);
    return (struct admin_answer){.status = status_of(error), .body = body};
}

struct admin_answer admin_failure(int error)
{
    return admin_refusal(error, "%s",
        error == WP_E_TIMEOUT ? "the request timed out; it may still take effect" : wp_error_text(error));
}

struct admin_answer admin_name_refusal(const char *what, const char *name)
{
    return admin_refusal(WP_E_INVALID,
        "\"%.80s\" is not a valid %s name: use 1 to 64 characters from a-z 0-9 . _ -", name, what);
}

struct admin_answer admin_role_refusal(const struct wp_management_request *request, enum wp_role needed)
{
    return admin_refusal(WP_E_DENIED, "permission denied: this requires the %s role, but %s has the %s role",
        wp_role_name(needed), request->actor, wp_role_name(request->role));
}
