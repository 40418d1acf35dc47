/* Writes the playbook's hosts file. Ansible evaluates any value with braces as a template. The inventory
 * allows none in names and addresses, and paths are written in hexadecimal. */
#include "ctl/setup/hosts.h"

#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/api/playground.h"
#include "ctl/setup/paths.h"
#include "proto/frame.h"
#include "proto/origin.h"

/* The files, relative to the inventory, after a change of which the bundles are stale. */
static json_t *sources_pack(const struct wp_inventory *inventory, const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *names[] = {
        slash ? slash + 1 : path, "settings", inventory->tls.certificate, inventory->tls.key};
    json_t *sources = json_array();
    for (size_t i = 0; i < sizeof names / sizeof names[0] && names[i][0]; i++) {
        char hex[2 * PATH_MAX + 1];
        sodium_bin2hex(hex, sizeof hex, (const uint8_t *)names[i], strnlen(names[i], PATH_MAX));
        json_array_append_new(sources, json_string(hex));
    }
    return sources;
}

/* The routers, as wp_ssh_hosts_parse reads them. */
static json_t *ssh_list_pack(const struct wp_inventory *inventory)
{
    json_t *list = json_string("");
    for (uint32_t i = 0; i < inventory->machines_count && list; i++) {
        const struct wp_inventory_machine *machine = &inventory->machines[i];
        if (machine->router) {
            json_t *longer = json_sprintf("%s%s%s=%s", json_string_value(list),
                json_string_length(list) ? "," : "", machine->name, machine->address);
            json_decref(list);
            list = longer;
        }
    }
    return list;
}

char *ctl_hosts_format(
    const struct wp_inventory *inventory, const struct ctl_bootstrap *bootstrap, const char *path)
{
    json_t *machines = json_object(), *initial = json_array(), *balancers = json_array();
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        const struct wp_inventory_machine *machine = &inventory->machines[i];
        json_object_set_new(machines, machine->name, json_pack("{s:s}", "ansible_host", machine->address));
    }
    for (unsigned i = 0; i < bootstrap->router_count; i++) {
        json_array_append_new(initial, json_string(bootstrap->routers[i].name));
    }
    const char *list = inventory->manage_haproxy ? inventory->load_balancers : "";
    for (struct wp_slice item; (item = wp_origin_list_next(&list)).size > 0;) {
        json_array_append_new(balancers, json_stringn((const char *)item.data, item.size));
    }
    json_t *others = json_copy(balancers);
    if (strcmp(inventory->journal_collector, "none") != 0) {
        json_array_append_new(others, json_string(inventory->journal_collector));
    }
    json_t *site =
        json_pack("{s:s, s:s, s:i, s:o, s:b, s:s, s:s, s:o, s:o}", "id", bootstrap->cluster_id, "version",
            WP_VERSION, "feature_level", (int)WP_FEATURE_LEVEL_MAX, "initial_routers", initial, "outgrown",
            ctl_bootstrap_outgrown(bootstrap, inventory), "last_resort", inventory->last_resort, "collector",
            inventory->journal_collector, "haproxy", balancers, "sources", sources_pack(inventory, path));
    json_object_update_new(site, json_pack("{s:i, s:b}", "serving_floor", (int)WP_FEATURE_LEVEL_FLOOR,
                                     "auto_upgrade", inventory->auto_upgrade));
    const typeof(inventory->sign_in) *sign_in = &inventory->sign_in;
    if (sign_in->name[0]) {
        const char *address = sign_in->address[0] ? sign_in->address : sign_in->name;
        json_array_append_new(others, json_string(address));
        json_object_set_new(site, "sign_in",
            json_pack("{s:s, s:{s:s, s:s, s:s, s:s, s:s, s:s}}", "address", address, "settings", "name",
                sign_in->name, "provider", sign_in->provider, "client_id", sign_in->client_id, "claim",
                sign_in->claim, "scope", sign_in->scope, "end_session",
                sign_in->end_session ? "true" : "false"));
    }
    const typeof(inventory->helpdesk) *helpdesk = &inventory->helpdesk;
    if (helpdesk->name[0]) {
        const char *address = helpdesk->address[0] ? helpdesk->address : helpdesk->name;
        json_array_append_new(others, json_string(address));
        json_object_set_new(site, "helpdesk",
            json_pack("{s:s, s:{s:s}}", "address", address, "settings", "name", helpdesk->name));
    }
    json_object_set_new(site, "ssh", ssh_list_pack(inventory));
    json_t *root = json_pack("{s:{s:{s:o, s:o}}, s:{s:o}}", "all", "vars", "wardpost_site", site,
        "wardpost_other_hosts", others, "wardpost_machines", "hosts", machines);
    char *text = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    return text;
}

static void shell_word_print(const char *word)
{
    putchar(' ');
    for (; *word; word++) {
        if (*word == '\n') {
            fputs("'\n'", stdout);
        } else {
            printf("%s%c", strchr(" \t!\"#$&'()*;<>?[\\]^`{|}~", *word) ? "\\" : "", *word);
        }
    }
}

void ctl_hosts_command_print(const char *hosts_path)
{
    char beside[PATH_MAX], prefix[PATH_MAX];
    wp_playground_program("../share/wardpost/ansible", beside, sizeof beside);
    bool installed = beside[0] == '/' && realpath(beside, prefix);
    printf("    ansible-playbook -i");
    shell_word_print(hosts_path);
    shell_word_print(ctl_path("%s/site.yml", installed ? prefix : "/usr/share/wardpost/ansible").text);
    putchar('\n');
}
