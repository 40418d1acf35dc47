/* The hosts file for the playbook in deploy/ansible: an Ansible inventory in JSON, without any secret. */
#ifndef WP_CTL_SETUP_HOSTS_H
#define WP_CTL_SETUP_HOSTS_H

#include "ctl/setup/templates.h"

/* `path` is the inventory's. Returns text that the caller frees, or NULL when out of memory. */
char *ctl_hosts_format(
    const struct wp_inventory *inventory, const struct ctl_bootstrap *bootstrap, const char *path);

/* Prints the shell command that runs the playbook with a hosts file. */
void ctl_hosts_command_print(const char *hosts_path);

#endif
