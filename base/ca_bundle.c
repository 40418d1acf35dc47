/* Takes the first of the distributions' files that exists. */
#include "base/ca_bundle.h"

#include <stddef.h>
#include <unistd.h>

static const char *const paths[] = {
    "/etc/ssl/certs/ca-certificates.crt",                /* Debian and Ubuntu */
    "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL */
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* The file to which RHEL's path links */
    "/etc/ssl/ca-bundle.pem",                            /* SUSE */
};

const char *wp_ca_bundle_path(void)
{
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (access(paths[i], F_OK) == 0) {
            return paths[i];
        }
    }
    return paths[0];
}
