/* Why this file exists: an integration may prove itself with a certificate instead of a secret. The cluster
 * knows the device by its public key, so a renewed certificate for the same key needs nobody's consent. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/command.h"
#include "ctl/pki/certificate.h"

#define TEXT_SIZE 1024

/* The folder with the authority of integrations, made when it is the first certificate. */
static int authority_find(const struct ctl_arguments *arguments, char room[TEXT_SIZE], const char **ret_dir)
{
    char text[TEXT_SIZE];
    const char *dir = ctl_ca_dir(arguments, room, TEXT_SIZE);
    if (access(dir, F_OK) != 0) {
        return ctl_fail(CTL_NOT_FOUND,
            "no certificate authority in \"%s\"; specify its directory with --ca DIR, or create one with "
            "wardpostctl ca init",
            dir);
    }
    int error = ctl_clients_ca_make(dir, text, sizeof text);
    *ret_dir = dir;
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : CTL_OK;
}

static int device_add(const struct ctl_arguments *arguments, const char *user, const char *device,
    const struct ctl_client_key *key)
{
    char path[128], digest[2 * sizeof key->digest + 1];
    snprintf(path, sizeof path, "/v1/users/%s/devices", user);
    sodium_bin2hex(digest, sizeof digest, key->digest, sizeof key->digest);
    return ctl_call_once(
        arguments, "POST", path, json_pack("{s:s, s:s}", "device", device, "key", digest), NULL);
}

static void certificate_print(
    const struct ctl_arguments *arguments, const char *dir, const char *base, bool key_here)
{
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:o, s:o}", "username", arguments->name, "certificate",
            json_sprintf("%s.pem", base), "key", key_here ? json_sprintf("%s.key", base) : json_null()));
        return;
    }
    printf("device %s %s\ncertificate  %s.pem\n", arguments->name,
        arguments->renew ? "certificate renewed" : "added", base);
    if (key_here) {
        printf("key          %s.key (move it to the device; do not keep a copy)\n", base);
    }
    printf("The device connects over TLS with this certificate and needs no username or password.\n");
    if (arguments->socket && !arguments->renew) {
        printf("Each gateway needs a copy of %s/" CTL_CLIENTS_CA ".pem as tls.client_ca.\n", dir);
    }
}

static int files_write(
    const struct ctl_arguments *arguments, const struct ctl_client_key *key, const char *base)
{
    char text[TEXT_SIZE];
    int error = ctl_client_certificate_save(key, base, text, sizeof text);
    if (!error) {
        return CTL_OK;
    }
    return arguments->renew ? ctl_fail(ctl_exit_of(error), "%s", text)
                            : ctl_fail(ctl_exit_of(error),
                                  "%s; the device was added without a certificate: run wardpostctl device "
                                  "remove %s, then try again",
                                  text, arguments->name);
}

static int ctl_device_certificate(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1], base[160], room[TEXT_SIZE],
        text[TEXT_SIZE];
    const char *dir = NULL;
    struct ctl_client_key key;
    int status = ctl_device_check(arguments->name, user, device);
    if (!status && strlen(arguments->name) > CTL_CLIENT_NAME_MAX) {
        status = ctl_fail(CTL_USAGE, "\"%s\" is too long for a certificate: the limit is %u characters",
            arguments->name, CTL_CLIENT_NAME_MAX);
    }
    if (!status && arguments->csr && arguments->renew) {
        status = ctl_fail(CTL_USAGE, "--csr cannot be combined with --renew");
    }
    status = status ? status : authority_find(arguments, room, &dir);
    if (status) {
        return status;
    }
    if (ctl_client_key_take(arguments->csr, arguments->renew, arguments->name, &key, text, sizeof text)) {
        return ctl_fail(CTL_USAGE, "%s", text);
    }
    /* The cluster is asked once nothing but writing can fail, and nothing is written before it agreed: the
     * files may be those of a device that is there. */
    int error = ctl_client_certificate_sign(dir, arguments->name, &key, text, sizeof text);
    status = error ? ctl_fail(ctl_exit_of(error), "%s", text) : CTL_OK;
    status = status || arguments->renew ? status : device_add(arguments, user, device, &key);
    if (!status) {
        snprintf(base, sizeof base, "%s@%s", user, device); /* no name has an @: files of its own */
        status = files_write(arguments, &key, base);
    }
    if (!status) {
        certificate_print(arguments, dir, base, key.here);
    }
    ctl_client_key_free(&key);
    return status;
}

const struct ctl_verb ctl_integration_verbs[] = {
    {"device certificate", "USER/DEVICE",
        "add a device that authenticates with a certificate instead of a secret",
        "wardpostctl device certificate lab/engine", FOR_CLUSTER | FOR_CA | FOR_CSR,
        .run = ctl_device_certificate},
    {0},
};
