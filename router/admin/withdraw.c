/* Voids enrolment links and revokes issuers. */
#include "router/admin/withdraw.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/crypto/certificate.h"
#include "proto/frame.h"
#include "proto/issuer.h"

#define CERTIFICATE_SIZE_MAX 1024U

static struct admin_answer links_void(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandGrantsVoid command = WP__COMMAND_GRANTS_VOID__INIT;
    command.user = wp_lend_text(request->name);
    int error = admin_propose(admin, request->shard, WP_COMMAND_GRANTS_VOID, &command.base);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "user \"%s\" not found; see wardpostctl user list", request->name);
    }
    return error ? admin_failure(error) : admin_ok(200, json_pack("{s:s}", "user", request->name));
}

[[nodiscard]] static int revocation_read(struct wp_reactor *reactor, uint32_t shard, void *ret_ms)
{
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, shard))) {
        return WP_E_NOT_LEADER;
    }
    *(uint64_t *)ret_ms = wp_machine_issuers_from_ms(machine);
    return WP_OK;
}

static struct admin_answer revocation_get(struct wp_admin *admin, const struct admin_request *request)
{
    uint64_t before_ms = 0;
    int error = admin_call(admin, request->shard, revocation_read, &before_ms, sizeof before_ms);
    if (error) {
        return error == WP_E_NOT_LEADER ? admin_not_leader(admin, request->shard) : admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:I}", "revoked_before_ms", (json_int_t)before_ms));
}

int admin_issuer_check(struct wp_admin *admin, struct wp_slice certificate)
{
    struct wp_issuer_claim claim;
    uint64_t before_ms = 0;
    /* A revocation reaches shard 1 first. */
    int error = admin_call(admin, 1, revocation_read, &before_ms, sizeof before_ms);
    if (error == WP_E_NOT_LEADER) {
        struct admin_answer answer = {0};
        error = admin_leader_ask(admin, 1, "/v1/shards/1/issuers", &answer);
        before_ms = (uint64_t)json_integer_value(json_object_get(answer.body, "revoked_before_ms"));
        error = error || answer.status != 200 ? WP_E_UNAVAILABLE : WP_OK;
        json_decref(answer.body);
    }
    if (error || before_ms == 0) {
        return error;
    }
    return wp_issuer_claim_read(certificate, &claim) || claim.created_ms < before_ms ? WP_E_UNTRUSTED : WP_OK;
}

static bool successor_read(
    const struct wp_admin *admin, const json_t *body, struct wp_issuer_claim *ret_claim)
{
    uint8_t packed[CERTIFICATE_SIZE_MAX];
    size_t size = 0;
    const char *text = json_string_value(json_object_get(body, "issuer"));
    return text &&
           sodium_base642bin(packed, sizeof packed, text, strlen(text), NULL, &size, NULL,
               sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
           wp_issuer_claim_read(wp_slice(packed, size), ret_claim) == WP_OK && ret_claim->created_ms > 0 &&
           ret_claim->cluster_id == strtoull(admin->config.cluster_id, NULL, 16);
}

/* Routers lack the root key and cannot verify the successor. That is safe, because no request can make a
 * revoked issuer valid again, and one from the future cannot block later issuers. */
static struct admin_answer issuers_revoke(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_issuer_claim successor;
    if (!successor_read(admin, request->body, &successor)) {
        return admin_refusal(WP_E_INVALID,
            "\"issuer\" must be the certificate of an issuer of cluster %s, in base64url",
            admin->config.cluster_id);
    }
    if (successor.created_ms > wp_clock_wall_ms() + WP_TOKEN_WINDOW_MS) {
        return admin_refusal(
            WP_E_INVALID, "the new issuer is dated in the future; check this machine's clock");
    }
    Wp__CommandIssuersRevoke command = WP__COMMAND_ISSUERS_REVOKE__INIT;
    command.before_ms = successor.created_ms;
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        int error = admin_propose(admin, shard, WP_COMMAND_ISSUERS_REVOKE, &command.base);
        if (error) {
            return admin_refusal(
                WP_E_UNAVAILABLE, "shard %u did not take the revocation: %s", shard, wp_error_text(error));
        }
        admin_journal_shard_wait(admin, shard);
    }
    return admin_ok(200, json_pack("{s:I}", "revoked_before_ms", (json_int_t)command.before_ms));
}

const struct admin_route admin_withdraw_routes[] = {
    {"DELETE", "/v1/users/*/grants", WP_OPERATOR_HELPDESK, {NULL}, links_void, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/issuers/revoke", WP_OPERATOR_ADMIN, {NULL}, issuers_revoke, ADMIN_AUDIT_BEST_EFFORT},
    {"GET", "/v1/shards/*/issuers", WP_OPERATOR_VIEWER, {NULL}, revocation_get, ADMIN_READ},
    {0},
};
