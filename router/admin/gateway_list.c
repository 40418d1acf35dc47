/* /v1/gateway-list: the signed list that enrolled devices fetch. Routers lack the root key, so they check
 * only its form; devices verify it. */
#include <sodium.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "proto/crypto/gateways.h"
#include "router/admin/meta.h"
#include "router/admin/withdraw.h"

#define SERIAL_AHEAD_MS 86400000u /* A serial far in the future would block all later lists. */
#define VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING

static struct admin_answer list_get(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    char text[sodium_base64_ENCODED_LEN(WP_GATEWAY_LIST_SIZE_MAX, VARIANT)];
    struct wp_roster *roster = NULL;
    int error = admin_roster_get(admin, &roster);
    if (error) {
        return admin_failure(error);
    }
    const struct wp_roster_gateway_list *list = &roster->gateway_list;
    sodium_bin2base64(text, sizeof text, list->packed, list->size, VARIANT);
    json_t *body = json_pack("{s:I, s:s}", "serial", (json_int_t)list->serial, "list", text);
    wp_roster_release(&roster);
    return admin_ok(200, body);
}

/* Devices that have not yet seen a list of the new issuer would believe one of a revoked issuer. */
[[nodiscard]] static int signer_check(struct wp_admin *admin, const struct wp_roster_gateway_list *list)
{
    Wp__SignedGatewayList *item = wp__signed_gateway_list__unpack(NULL, list->size, list->packed);
    int error = item ? admin_issuer_check(admin, wp_slice(item->issuer.data, item->issuer.len)) : WP_E_NOMEM;
    wp__signed_gateway_list__free_unpacked(item, NULL);
    return error;
}

static struct admin_answer list_set(struct wp_admin *admin, const struct admin_request *request)
{
    const char *text = json_string_value(json_object_get(request->body, "list"));
    json_int_t serial = json_integer_value(json_object_get(request->body, "serial"));
    struct wp_roster_asked asked = {0};
    struct wp_roster_gateway_list *list = &asked.gateway_list;
    struct wp_gateway_list opened;
    struct admin_answer refusal;
    if (!text || serial <= 0 || (uint64_t)serial > wp_clock_wall_ms() + SERIAL_AHEAD_MS ||
        sodium_base642bin(
            list->packed, sizeof list->packed, text, strlen(text), NULL, &list->size, NULL, VARIANT) ||
        wp_gateway_list_open(wp_slice(list->packed, list->size), NULL, 0, &opened) ||
        opened.serial != (uint64_t)serial) {
        return admin_refusal(WP_E_INVALID, "\"list\" must be a signed gateway list in base64url, and "
                                           "\"serial\" its serial, at most a day ahead of the clock");
    }
    int error = signer_check(admin, list);
    if (error) {
        return error == WP_E_UNTRUSTED ? admin_refusal(error, ADMIN_ISSUER_REVOKED) : admin_failure(error);
    }
    list->serial = opened.serial;
    return admin_change_perform(admin, WP_META_GATEWAY_LIST, &asked, &refusal)
               ? refusal
               : admin_ok(200, json_pack("{s:I}", "serial", serial));
}

const struct admin_route admin_gateway_list_routes[] = {
    {"GET", "/v1/gateway-list", WP_OPERATOR_VIEWER, {NULL}, list_get, ADMIN_READ},
    {"POST", "/v1/gateway-list", WP_OPERATOR_ADMIN, {"serial"}, list_set, ADMIN_AUDIT_REQUIRED},
    {0},
};
