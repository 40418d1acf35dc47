/* The settings of `wardpostctl directory sync` (docs/operator/directory.md). */
#ifndef WP_NODE_CONFIG_DIRECTORY_H
#define WP_NODE_CONFIG_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

/* No text is NULL. An empty base or attribute stands for the default. */
struct wp_directory_config {
    char *url, *ca_file, *bind_dn, *password_file;
    char *base, *people_filter;
    char *teams_base, *teams_filter, *teams_prefix;
    char *deactivate_after; /* A duration, or "never". */
    char *referrals;        /* "refuse" or "ignore". */
    char *ring_text_route;  /* For a text target that names none. */
    uint32_t leave_percent, page_size, timeout_s;
    struct {
        char *user, *name, *title, *department, *phone;
        char *ring_call, *ring_text; /* Never empty. */
    } attributes;
};

/* Loads and checks a file. WP_E_NOT_FOUND or WP_E_CONFIG, with a sentence that names the file and line. */
[[nodiscard]] int wp_directory_config_load(
    const char *path, struct wp_directory_config **ret_config, char *ret_text, size_t text_size);
void wp_directory_config_free(struct wp_directory_config **config);

#endif
