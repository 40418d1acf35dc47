/* The inventory, from which `wardpostctl cluster init` generates the configuration of every machine. */
#ifndef WP_NODE_CONFIG_INVENTORY_H
#define WP_NODE_CONFIG_INVENTORY_H

#include <stddef.h>
#include <stdint.h>

struct wp_inventory_machine {
    char *name, *role, *address;
    uint32_t cores; /* 0 if the file does not say. */
    uint32_t reactors;
    bool reactors_derived; /* The file does not give `reactors`, which suits a new router with its `cores`. */
    unsigned line;         /* Where it is in the file. */
    bool router, gateway;  /* With neither, it is a bridge. */
    bool ipv6;             /* Set by wp_inventory_resolve: it has an IPv6 address. */
};

struct wp_inventory {
    char *public_name;
    struct wp_inventory_machine *machines;
    uint32_t machines_count;
    uint32_t shards;
    char *admin_group;
    char *load_balancers;
    char *push_contact, *push_proxy;
    char *alertmanager;
    char *last_resort, *journal_collector;
    bool monitoring, manage_haproxy, auto_upgrade;
    bool public_ipv6; /* Set by wp_inventory_resolve. */
    struct {
        char *certificate, *key;
    } tls;
    struct {
        char *name; /* Empty without single sign-on. */
        char *address, *provider, *client_id, *claim, *scope;
        bool end_session;
    } sign_in;
    struct {
        char *name; /* Empty if the playbook does not install a help desk. */
        char *address;
    } helpdesk;
};

struct wp_inventory_alertmanager {
    const char *scheme; /* "http" or "https" */
    char target[128];   /* HOST:PORT */
};

/* Reads the next entry of a list like `alertmanager`, and advances the list. Returns false at its end. The
 * entry is not checked. */
bool wp_inventory_alertmanager_next(const char **list, struct wp_inventory_alertmanager *ret_entry);

/* Loads and checks a file. WP_E_NOT_FOUND or WP_E_CONFIG, with a sentence that names the file and line. */
[[nodiscard]] int wp_inventory_load(
    const char *path, struct wp_inventory **ret_inventory, char *ret_text, size_t text_size);
/* Checks that every name resolves, which blocks. WP_E_CONFIG with such a sentence. */
[[nodiscard]] int wp_inventory_resolve(
    struct wp_inventory *inventory, const char *path, char *ret_text, size_t text_size);
void wp_inventory_free(struct wp_inventory **inventory);

#endif
