/* Routers cannot check a mailbox key, because they lack the root key. Senders do. */
#include "router/admin/history.h"

#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "proto/frame.h"
#include "router/admin/meta.h"

#define PACKED_SIZE_MAX 4096U
#define ARENA_SIZE (64U << 10)
#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING

/* Returns 0 if the roster cannot be read. */
static uint64_t policy_read(struct wp_admin *admin, enum wp_policy policy)
{
    struct wp_roster *roster;
    if (admin_roster_get(admin, &roster) != WP_OK) {
        return 0;
    }
    uint64_t value = wp_policy_number(roster, policy);
    wp_roster_release(&roster);
    return value;
}

json_t *admin_history_pack(struct wp_admin *admin, const struct wp_history_view *view)
{
    uint64_t hours = policy_read(admin, WP_POLICY_HISTORY_HOURS);
    if (hours == 0) {
        return NULL;
    }
    json_t *keys = json_array();
    for (uint32_t i = 0; i < view->count; i++) {
        char id[17];
        char salt[sodium_base64_ENCODED_LEN(WP_MAILBOX_SALT_SIZE, BASE64)];
        (void)snprintf(id, sizeof id, "%016llx", (unsigned long long)view->keys[i].id);
        sodium_bin2base64(salt, sizeof salt, view->keys[i].salt, WP_MAILBOX_SALT_SIZE, BASE64);
        json_array_append_new(keys, json_pack("{s:s, s:s}", "id", id, "salt", salt));
    }
    return json_pack("{s:I, s:I, s:I, s:o}", "hours", (json_int_t)hours, "shift_hours",
        (json_int_t)policy_read(admin, WP_POLICY_SHIFT_HOURS), "created_ms", (json_int_t)view->created_ms,
        "keys", keys);
}

/* Decodes a member that holds a packed message in base64url. WP_OK or WP_E_INVALID. */
[[nodiscard]] static int member_decode(const json_t *body, const char *member,
    const ProtobufCMessageDescriptor *type, struct wp_arena *arena, ProtobufCMessage **ret_message)
{
    uint8_t packed[PACKED_SIZE_MAX];
    size_t size = 0;
    const char *text = wp_json_string(body, member);
    if (!text ||
        sodium_base642bin(packed, sizeof packed, text, strlen(text), NULL, &size, NULL, BASE64) != 0 ||
        wp_schema_decode(type, wp_slice(packed, size), arena, ret_message) != WP_OK) {
        return WP_E_INVALID;
    }
    return WP_OK;
}

[[nodiscard]] static int terms_propose(struct wp_admin *admin, const struct admin_request *request,
    const Wp__CommandGrantReplace *grant, uint64_t shift_ms, struct wp_arena *arena)
{
    Wp__CommandGrantTerms command = WP__COMMAND_GRANT_TERMS__INIT;
    command.grant = grant->grant;
    command.replaces = grant->device;
    WP_TRY(member_decode(
        request->body, "terms", &wp__grant_terms__descriptor, arena, (ProtobufCMessage **)&command.terms));
    command.terms->is_shift = shift_ms > 0;
    if (shift_ms > 0 && shift_ms > policy_read(admin, WP_POLICY_SHIFT_HOURS) * 3600 * 1000) {
        return WP_E_INVALID;
    }
    return admin_propose(admin, request->shard, WP_COMMAND_GRANT_TERMS, &command.base);
}

int admin_grant_terms_propose(struct wp_admin *admin, const struct admin_request *request,
    const Wp__CommandGrantReplace *grant, uint64_t shift_ms)
{
    struct wp_arena arena;
    wp_arena_init(&arena, ARENA_SIZE);
    int error = terms_propose(admin, request, grant, shift_ms, &arena);
    wp_arena_fini(&arena);
    return error;
}

static struct admin_answer mailbox_key_add(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_arena arena;
    Wp__CommandMailboxKey command = WP__COMMAND_MAILBOX_KEY__INIT;
    command.user = wp_lend_text(request->name);
    wp_arena_init(&arena, ARENA_SIZE);
    int error = member_decode(
        request->body, "key", &wp__signed_mailbox_key__descriptor, &arena, (ProtobufCMessage **)&command.key);
    if (!error) {
        error = admin_propose(admin, request->shard, WP_COMMAND_MAILBOX_KEY, &command.base);
    }
    wp_arena_fini(&arena);
    switch (error) {
    case WP_OK:
        return admin_ok(201, json_pack("{s:s}", "user", request->name));
    case WP_E_INVALID:
        return admin_refusal(error, "\"key\" must be a mailbox key of \"%s\", in base64url", request->name);
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "\"%s\" is not a person who has enrolled", request->name);
    case WP_E_EXISTS:
        return admin_refusal(error, "\"%s\" already has a mailbox key", request->name);
    default:
        return admin_failure(error);
    }
}

static struct admin_answer user_unbar(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandUserUnbar command = WP__COMMAND_USER_UNBAR__INIT;
    command.user = wp_lend_text(request->name);
    int error = admin_propose(admin, request->shard, WP_COMMAND_USER_UNBAR, &command.base);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "user \"%s\" not found; see wardpostctl user list", request->name);
    }
    if (error) {
        return admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:s}", "user", request->name));
}

static struct admin_answer session_end(struct wp_admin *admin, const struct admin_request *request)
{
    const char *user = request->name;
    const char *device = request->device;
    Wp__CommandSessionEnd command = WP__COMMAND_SESSION_END__INIT;
    command.user = wp_lend_text(user);
    command.device = wp_lend_text(device);
    int error = admin_propose(admin, request->shard, WP_COMMAND_SESSION_END, &command.base);
    switch (error) {
    case WP_OK:
        return admin_ok(200, json_pack("{s:s, s:s}", "user", user, "device", device));
    case WP_E_NOT_FOUND:
        return admin_refusal(
            error, "user \"%s\" has no device \"%s\"; see wardpostctl device list %s", user, device, user);
    case WP_E_DENIED:
        return admin_refusal(error,
            "%s/%s is not a shared device, so it has no session; lock or remove it instead", user, device);
    default:
        return admin_failure(error);
    }
}

const struct admin_route admin_history_routes[] = {
    {"POST", "/v1/users/*/devices/*/end-session", WP_OPERATOR_HELPDESK, {NULL}, session_end,
        ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/users/*/mailbox-key", WP_OPERATOR_HELPDESK, {NULL}, mailbox_key_add, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/users/*/unbar", WP_OPERATOR_HELPDESK, {NULL}, user_unbar, ADMIN_AUDIT_REQUIRED},
    {0},
};
