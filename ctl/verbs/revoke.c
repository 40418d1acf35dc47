/* "ca revoke": replaces the issuer, and has the cluster refuse every earlier one.
 *
 * Revoking by age needs no record of the stolen key, which may have been rotated or lost long ago. The new
 * issuer is saved first, so that the folder never holds only a revoked key. Repeating the command is
 * harmless. */
#include <sodium.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/pki/trust.h"

#define TEXT_SIZE 1024

/* Refuses what would replace the issuer without revoking it. A damaged or lost issuer.key is no obstacle. */
[[nodiscard]] static int conditions_check(struct ctl_access *access, const char *dir)
{
    char ignored[TEXT_SIZE];
    struct ctl_authority old;
    json_t *view;
    int status = ctl_view_get(access, &view);
    if (status) {
        return status;
    }
    if (ctl_authority_load(dir, &old, ignored, sizeof ignored) == WP_OK) {
        if (!wp_json_is(view, "cluster_id", old.cluster)) {
            status =
                ctl_fail(CTL_REFUSED, "the certificate authority in \"%s\" belongs to another cluster", dir);
        } else if (old.created_ms >= wp_clock_wall_ms()) {
            status = ctl_fail(
                CTL_REFUSED, "the issuer in \"%s\" is dated in the future; check this machine's clock", dir);
        }
        ctl_authority_fini(&old);
    }
    json_decref(view);
    return status;
}

[[nodiscard]] static int successor_make(
    const struct ctl_arguments *arguments, const char *dir, struct ctl_authority *ret_authority)
{
    char text[TEXT_SIZE];
    char own[TEXT_SIZE + 16];
    snprintf(own, sizeof own, "%s/root.key", dir);
    int error = ctl_authority_rotate(dir, arguments->root ? arguments->root : own, text, sizeof text);
    if (error == WP_E_NOT_FOUND && !arguments->root) {
        return ctl_fail(CTL_NOT_FOUND, "the root key is not in \"%s\"; specify it with --root FILE", dir);
    }
    error = error ? error : ctl_authority_load(dir, ret_authority, text, sizeof text);
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : CTL_OK;
}

[[nodiscard]] static int predecessors_revoke(
    struct ctl_access *access, const char *dir, const struct ctl_authority *authority)
{
    char text[2 * TEXT_SIZE];
    sodium_bin2base64(text, sizeof text, authority->certificate.data, authority->certificate.size,
        sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    int status = ctl_call(access, "POST", "/v1/issuers/revoke", json_pack("{s:s}", "issuer", text), NULL);
    status = status ? status : ctl_trust_republish(access, dir, authority);
    return status
               ? ctl_fail(status,
                     "the revocation is incomplete, and earlier issuers may still be valid; run this again")
               : CTL_OK;
}

[[nodiscard]] static int ca_revoke(const struct ctl_arguments *arguments)
{
    char room[TEXT_SIZE];
    struct ctl_access *access;
    struct ctl_authority authority = {0};
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    status = conditions_check(access, dir);
    status = status ? status : successor_make(arguments, dir, &authority);
    status = status ? status : predecessors_revoke(access, dir, &authority);
    if (!status && arguments->json) {
        ctl_print_json_new(
            json_pack("{s:s, s:I}", "dir", dir, "revoked_before_ms", (json_int_t)authority.created_ms));
    } else if (!status) {
        printf(
            "Created a new issuer in %s/issuer.key. Every earlier issuer is revoked, and its unused links "
            "are "
            "void.\nCopy the file to wherever else links are made.\n\nEnrolled devices keep working. If a "
            "key was "
            "stolen, find the enrolments since then with wardpostctl audit show, and remove the devices that "
            "their owners do not recognise.\nFor the other keys, see "
            "docs/operator/runbooks/administrator-leaves.md.\n",
            dir);
    }
    ctl_authority_fini(&authority);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_revoke_verbs[] = {
    {"ca revoke", NULL, "create a new issuer with the root key, and revoke all earlier ones",
        "wardpostctl ca revoke --root /media/safe/root.key", FOR_CLUSTER | FOR_CA | FOR_CA_ROTATE,
        .run = ca_revoke, .audit = {{"POST /v1/issuers/revoke", "ca revoke"}}},
    {0},
};
