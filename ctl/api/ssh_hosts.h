/* A list of routers' machines, as it is given to --ssh. */
#ifndef WP_CTL_API_SSH_HOSTS_H
#define WP_CTL_API_SSH_HOSTS_H

#include <stddef.h>

/* Wherever the path of an admin socket is expected, this prefix introduces a list instead. */
#define WP_SSH_PREFIX "ssh://"
#define WP_SSH_HOSTS_MAX 64U
#define WP_SSH_NODE_SIZE 65U
#define WP_SSH_DESTINATION_SIZE 320U

struct wp_ssh_host {
    char node[WP_SSH_NODE_SIZE];               /* The router that is expected there, or empty. */
    char destination[WP_SSH_DESTINATION_SIZE]; /* [LOGIN@]HOST, which ssh cannot take for an option. */
};

struct wp_ssh_hosts {
    unsigned count;
    struct wp_ssh_host rows[WP_SSH_HOSTS_MAX];
};

/* Returns what follows WP_SSH_PREFIX, or NULL if `socket` is a path or NULL. */
const char *wp_ssh_list_of(const char *socket);

/* Parses one or more [NODE=][LOGIN@]HOST, separated by commas or white space. WP_E_INVALID. */
[[nodiscard]] int wp_ssh_hosts_parse(const char *list, struct wp_ssh_hosts *hosts);

/* Writes WP_SSH_PREFIX and the list. WP_E_INVALID if the list does not parse or fit. */
[[nodiscard]] int wp_ssh_socket_format(const char *list, char *ret_socket, size_t size);

#endif
