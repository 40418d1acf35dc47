/* The settings that a support bundle shows. A key that is not on the allow-list appears without its value,
 * and comments never appear. */
#ifndef WP_CTL_SUPPORT_SETTINGS_H
#define WP_CTL_SUPPORT_SETTINGS_H

#include <jansson.h>
#include <stdio.h>

/* A server's management.address and management.socket. Each is empty if it is not set, or is withheld. */
struct ctl_management {
    char address[300], socket[300];
};

/* Writes the configuration file of a "router", "gateway" or "bridge". Errors are those of
 * wp_config_values_load, whose sentence may quote the file. */
[[nodiscard]] int ctl_support_settings_write(FILE *out, const char *role, const char *path,
    struct ctl_management *ret_management, char *ret_text, size_t text_size);

/* Writes the answer to GET /v1/policies. */
void ctl_support_policies_write(FILE *out, const json_t *answer);

#endif
