/* The inventory's keys and checks. Every value that passes, except the paths, can be written between single
 * quotes in YAML, and a machine's name is also safe as a file name. */
#include "node/config/inventory.h"

#include <ctype.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "node/config/config.h"
#include "node/config/load.h"
#include "proto/address.h"
#include "proto/origin.h"
#include "proto/push_endpoint.h"

#define GATEWAYS_MAX 64u /* The roster holds no more. */
/* A reactor is about half of a router's work. The rest is its ZeroMQ thread and its share of the storage. */
#define CORES_PER_REACTOR 2u
/* Links grow with the square of the reactors, so more than these must be asked for. */
#define DERIVED_REACTORS_MAX 16u

/* The columns are those of table.h. */
#define ROOT_KEYS(X, T)                                                                                      \
    X(T, TEXT, public_name, NULL, 1, 110, "host name that devices connect to; permanent")                    \
    X(T, U32, shards, "16", 1, 4096, "number of shards, a power of two; permanent")                          \
    X(T, TEXT, admin_group, "wardpost-admins", 1, 32, "local group with full access on the routers")         \
    X(T, TEXT, load_balancers, "", 0, 1000,                                                                  \
        "addresses, separated by commas, that send the PROXY protocol to the gateways")                      \
    X(T, BOOL, manage_haproxy, "false", 0, 1, "let the playbook replace haproxy.cfg on the load balancers")  \
    X(T, TEXT, last_resort, "", 0, 65,                                                                       \
        "user, '#team' or '%role' that the playbook makes the last resort, if there is none")                \
    X(T, BOOL, auto_upgrade, "true", 0, 1,                                                                   \
        "false: the playbook turns the policy auto_upgrade off, which holds the feature level")              \
    X(T, TEXT, journal_collector, "localhost", 1, 110,                                                       \
        "machine on which the playbook collects the lock journal, or none")                                  \
    X(T, TEXT, push_contact, "", 0, 200, "the gateways' push.contact; empty = no push notifications")        \
    X(T, TEXT, push_proxy, "", 0, 1000, "the gateways' push.proxy")                                          \
    X(T, TEXT, alertmanager, "", 0, 1000,                                                                    \
        "HOST:PORT or https://HOST:PORT of each Alertmanager, separated by commas; needs monitoring")        \
    X(T, BOOL, monitoring, "false", 0, 1, "serve health and metrics to other machines")

#define TLS_KEYS(X, T)                                                                                       \
    X(T, TEXT, certificate, "", 0, 2000,                                                                     \
        "chain (PEM) for public_name, relative to the inventory; empty = create a private CA")               \
    X(T, TEXT, key, "", 0, 2000, "its private key (PEM)")

#define SIGN_IN_KEYS(X, T)                                                                                   \
    X(T, TEXT, name, "", 0, 110, "host name of the self-service page; empty = no single sign-on")            \
    X(T, TEXT, address, "", 0, 110, "machine on which the playbook installs it; empty = its name")           \
    X(T, TEXT, provider, "", 0, 500, "https URL of the OpenID provider's discovery document")                \
    X(T, TEXT, client_id, "wardpost", 1, 200, "Wardpost's client ID at the provider")                        \
    X(T, TEXT, claim, "objectGUID", 1, 100, "claim that holds objectGUID or entryUUID")                      \
    X(T, TEXT, scope, "openid", 1, 200, "scopes that yield this claim, separated by blanks")                 \
    X(T, BOOL, end_session, "false", 0, 1, "end the provider's session after a sign-in on a shared device")

#define HELPDESK_KEYS(X, T)                                                                                  \
    X(T, TEXT, name, "", 0, 110, "host name of the help desk's console; empty = the playbook installs none") \
    X(T, TEXT, address, "", 0, 110, "machine on which the playbook installs it; empty = its name")

#define MACHINE_KEYS(X, T)                                                                                   \
    X(T, TEXT, name, NULL, 1, 64, "unique name")                                                             \
    X(T, TEXT, role, NULL, 1, 64, "router, gateway or bridge")                                               \
    X(T, TEXT, address, NULL, 1, 110, "host name, IPv4 or IPv6 address")                                     \
    X(T, U32, cores, "0", 0, 4096, "processor cores of the machine, which set a new router's reactors")      \
    X(T, U32, reactors, "1", 1, 64, "a router's reactor threads; default 1, or one for every two cores")

static const cyaml_schema_field_t machine_fields[] = {
    MACHINE_KEYS(WP_CONFIG_FIELD, struct wp_inventory_machine) CYAML_FIELD_END};
static const cyaml_schema_value_t machine_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct wp_inventory_machine, machine_fields)};
static const cyaml_schema_field_t tls_fields[] = {
    TLS_KEYS(WP_CONFIG_FIELD, typeof(((struct wp_inventory *)0)->tls)) CYAML_FIELD_END};
static const cyaml_schema_field_t sign_in_fields[] = {
    SIGN_IN_KEYS(WP_CONFIG_FIELD, typeof(((struct wp_inventory *)0)->sign_in)) CYAML_FIELD_END};
static const cyaml_schema_field_t helpdesk_fields[] = {
    HELPDESK_KEYS(WP_CONFIG_FIELD, typeof(((struct wp_inventory *)0)->helpdesk)) CYAML_FIELD_END};
static const cyaml_schema_field_t root_fields[] = {
    CYAML_FIELD_SEQUENCE("machines", CYAML_FLAG_POINTER, struct wp_inventory, machines, &machine_schema, 0,
        WP_CONFIG_ITEMS_MAX),
    CYAML_FIELD_MAPPING("tls", CYAML_FLAG_OPTIONAL, struct wp_inventory, tls, tls_fields),
    CYAML_FIELD_MAPPING("sign_in", CYAML_FLAG_OPTIONAL, struct wp_inventory, sign_in, sign_in_fields),
    CYAML_FIELD_MAPPING("helpdesk", CYAML_FLAG_OPTIONAL, struct wp_inventory, helpdesk, helpdesk_fields),
    ROOT_KEYS(WP_CONFIG_FIELD, struct wp_inventory) CYAML_FIELD_END};
static const cyaml_schema_value_t schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct wp_inventory, root_fields)};

#define ROW(T, type, name, default_text, min, max, help)                                                     \
    {"", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, name), NULL, 0},
#define TLS_ROW(T, type, name, default_text, min, max, help)                                                 \
    {"tls", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, tls.name), NULL, 0},
#define SIGN_IN_ROW(T, type, name, default_text, min, max, help)                                             \
    {"sign_in", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, sign_in.name), NULL, 0},
#define HELPDESK_ROW(T, type, name, default_text, min, max, help)                                            \
    {"helpdesk", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, helpdesk.name), NULL, 0},
static const struct wp_config_row machine_rows[] = {MACHINE_KEYS(ROW, struct wp_inventory_machine)};
static const struct wp_config_row rows[] = {
    {"", "machines", WP_CONFIG_LIST, NULL, 1, WP_CONFIG_ITEMS_MAX, "routers, gateways and bridges", 0,
        machine_rows, WP_CONFIG_COUNT(machine_rows)},
    ROOT_KEYS(ROW, struct wp_inventory) TLS_KEYS(TLS_ROW, struct wp_inventory)
        SIGN_IN_KEYS(SIGN_IN_ROW, struct wp_inventory) HELPDESK_KEYS(HELPDESK_ROW, struct wp_inventory)};

/* Lowers the letters of `text` up to the first character of `stop`. */
static void case_lower(char *text, const char *stop)
{
    for (size_t i = 0, size = strcspn(text, stop); i < size; i++) {
        text[i] = (char)tolower((unsigned char)text[i]);
    }
}

[[nodiscard]] static int host_check(
    struct wp_config_guard *guard, unsigned line, const char *key, const char *host)
{
    if (wp_config_host_valid(host) && strcmp(host, "0.0.0.0") != 0 && strcmp(host, "::") != 0) {
        return WP_OK;
    }
    return wp_config_guard_fail(guard, line,
        "\"%s\" must be a host name or an IP address, without port or brackets, not \"%s\"", key, host);
}

/* Also fills in the members that the file does not give. */
[[nodiscard]] static int machine_check(
    struct wp_config_guard *guard, const struct wp_inventory *inventory, uint32_t index)
{
    struct wp_inventory_machine *machine = &inventory->machines[index];
    unsigned line = machine->line = wp_config_guard_item_line(guard, "", "machines", index);
    case_lower(machine->name, "");
    case_lower(machine->role, "");
    case_lower(machine->address, "");
    machine->router = strcmp(machine->role, "router") == 0;
    machine->gateway = strcmp(machine->role, "gateway") == 0;
    machine->reactors_derived = machine->router && machine->reactors == 0;
    machine->reactors = machine->reactors ? machine->reactors : 1;
    int error = wp_config_check_name(guard, line, "name", machine->name);
    error = error ? error : host_check(guard, line, "address", machine->address);
    if (error) {
        return error;
    }
    if (!machine->router && !machine->gateway && strcmp(machine->role, "bridge") != 0) {
        return wp_config_guard_fail(guard, line,
            "\"role\" must be router, gateway or bridge, not \"%s\"; list a machine twice to give it two",
            machine->role);
    }
    if (machine->reactors > (machine->router ? inventory->shards : 1)) {
        return wp_config_guard_fail(
            guard, line, "\"reactors\" is for routers, and must not exceed \"shards\"");
    }
    for (const struct wp_inventory_machine *other = inventory->machines; other < machine; other++) {
        if (strcmp(other->name, machine->name) == 0) {
            return wp_config_guard_fail(
                guard, line, "the name \"%s\" is already used in line %u", machine->name, other->line);
        }
        if (strcmp(other->role, machine->role) == 0 && strcmp(other->address, machine->address) == 0) {
            return wp_config_guard_fail(guard, line,
                "the address \"%s\" is already used by the %s in line %u", machine->address, other->role,
                other->line);
        }
    }
    return WP_OK;
}

/* Every other server on the router's machine takes the place of one reactor. */
static uint32_t reactors_derive(
    const struct wp_inventory *inventory, const struct wp_inventory_machine *router)
{
    uint32_t reactors = router->cores / CORES_PER_REACTOR;
    for (uint32_t i = 0; i < inventory->machines_count && reactors > 1; i++) {
        const struct wp_inventory_machine *other = &inventory->machines[i];
        if (other != router && strcmp(other->address, router->address) == 0) {
            reactors--;
        }
    }
    return MAX(1, MIN(reactors, MIN(inventory->shards, DERIVED_REACTORS_MAX)));
}

[[nodiscard]] static int machines_check(struct wp_config_guard *guard, const struct wp_inventory *inventory)
{
    uint32_t routers = 0, gateways = 0;
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        int error = machine_check(guard, inventory, i);
        if (error) {
            return error;
        }
        routers += inventory->machines[i].router;
        gateways += inventory->machines[i].gateway;
    }
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        struct wp_inventory_machine *machine = &inventory->machines[i];
        if (machine->reactors_derived) {
            machine->reactors = reactors_derive(inventory, machine);
        }
    }
    unsigned line = wp_config_guard_line(guard, "", "machines");
    if (routers == 2) {
        return wp_config_guard_fail(
            guard, line, "two routers cannot tolerate the loss of either; list three, or one for a trial");
    }
    if (routers == 0 || routers > WP_CONFIG_ROUTERS_MAX || gateways == 0 || gateways > GATEWAYS_MAX) {
        return wp_config_guard_fail(guard, line,
            "a cluster needs 1 to %u routers and 1 to %u gateways, not %u and %u", WP_CONFIG_ROUTERS_MAX,
            GATEWAYS_MAX, routers, gateways);
    }
    return WP_OK;
}

[[nodiscard]] static int balancers_check(struct wp_config_guard *guard, const char *list)
{
    for (struct wp_slice item; (item = wp_origin_list_next(&list)).size > 0;) {
        char address[64];
        snprintf(address, sizeof address, "%.*s", (int)item.size, (const char *)item.data);
        if (wp_config_host_family(address) == AF_UNSPEC) {
            return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "load_balancers"),
                "\"load_balancers\" must list IP addresses, not \"%s\"", address);
        }
    }
    return WP_OK;
}

bool wp_inventory_alertmanager_next(const char **list, struct wp_inventory_alertmanager *ret_entry)
{
    struct wp_slice item = wp_origin_list_next(list);
    if (item.size == 0) {
        return false;
    }
    const char *start = (const char *)item.data;
    const char *end = start + item.size;
    bool tls = strncmp(start, "https://", strlen("https://")) == 0;
    if (tls || strncmp(start, "http://", strlen("http://")) == 0) {
        start += strlen(tls ? "https://" : "http://");
    }
    end -= end > start && end[-1] == '/';
    ret_entry->scheme = tls ? "https" : "http";
    snprintf(ret_entry->target, sizeof ret_entry->target, "%.*s", (int)(end - start), start);
    return true;
}

[[nodiscard]] static int alertmanagers_check(
    struct wp_config_guard *guard, const struct wp_inventory *inventory)
{
    unsigned line = wp_config_guard_line(guard, "", "alertmanager");
    const char *list = inventory->alertmanager;
    for (struct wp_inventory_alertmanager entry; wp_inventory_alertmanager_next(&list, &entry);) {
        char host[111]; /* So short that a target which was cut off does not pass. */
        uint32_t port = 0;
        if (!wp_config_address_split(entry.target, host, sizeof host, &port) || port == 0 ||
            !wp_config_host_valid(host)) {
            return wp_config_guard_fail(guard, line,
                "\"alertmanager\" must list HOST:PORT, such as alerts.hospital.example:9093, not \"%s\"",
                entry.target);
        }
        if (!inventory->monitoring) {
            return wp_config_guard_fail(guard, line, "\"alertmanager\" needs \"monitoring: true\"");
        }
    }
    return WP_OK;
}

/* The URL may be empty, or use `scheme` or https. */
[[nodiscard]] static int url_check(
    struct wp_config_guard *guard, const char *key, const char *url, const char *scheme)
{
    bool known =
        strncmp(url, scheme, strlen(scheme)) == 0 || strncmp(url, "https://", strlen("https://")) == 0;
    if (!url[0] || (known && !strchr(url, '\''))) {
        return WP_OK;
    }
    return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", key),
        "\"%s\" must start with %s or https://, with any quote written as %%27", key, scheme);
}

[[nodiscard]] static int playbook_keys_check(
    struct wp_config_guard *guard, const struct wp_inventory *inventory)
{
    case_lower(inventory->last_resort, "");
    case_lower(inventory->journal_collector, "");
    if (inventory->last_resort[0] &&
        (!wp_address_well_formed(inventory->last_resort) || strcmp(inventory->last_resort, "none") == 0)) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "last_resort"),
            "\"last_resort\" must be a username, '#team' or '%%role', not \"%s\"", inventory->last_resort);
    }
    if (inventory->manage_haproxy && !inventory->load_balancers[0]) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "manage_haproxy"),
            "\"manage_haproxy\" needs \"load_balancers\"");
    }
    return host_check(guard, wp_config_guard_line(guard, "", "journal_collector"), "journal_collector",
        inventory->journal_collector);
}

/* The value goes into a web server's configuration and through Ansible's templates. */
[[nodiscard]] static int console_text_check(struct wp_config_guard *guard, const char *section,
    const char *key, const char *text, const char *punctuation)
{
    for (; *text; text++) {
        if (!isalnum((unsigned char)*text) && !strchr(punctuation, *text)) {
            return wp_config_guard_fail(guard, wp_config_guard_line(guard, section, key),
                "\"%s\" may contain only ASCII letters, digits and \"%s\"", key, punctuation);
        }
    }
    return WP_OK;
}

/* Checks the name or the address of the help desk or of the self-service page. */
[[nodiscard]] static int console_host_check(struct wp_config_guard *guard,
    const struct wp_inventory *inventory, const char *section, const char *key, char *host)
{
    if (!host[0]) {
        return WP_OK;
    }
    unsigned line = wp_config_guard_line(guard, section, key);
    case_lower(host, "");
    WP_TRY(host_check(guard, line, key, host));
    bool is_taken = strcmp(host, inventory->public_name) == 0;
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        is_taken = is_taken || strcmp(host, inventory->machines[i].address) == 0;
    }
    if (strcmp(section, "sign_in") != 0) {
        is_taken = is_taken || strcmp(host, inventory->sign_in.name) == 0 ||
                   strcmp(host, inventory->sign_in.address) == 0;
    }
    if (is_taken) {
        return wp_config_guard_fail(guard, line,
            "the server of \"%s\" holds the issuer key and needs a machine of its own, not \"%s\"", section,
            host);
    }
    return WP_OK;
}

[[nodiscard]] static int helpdesk_check(struct wp_config_guard *guard, const struct wp_inventory *inventory)
{
    const typeof(inventory->helpdesk) *helpdesk = &inventory->helpdesk;
    if (helpdesk->address[0] && !helpdesk->name[0]) {
        return wp_config_guard_fail(
            guard, wp_config_guard_line(guard, "helpdesk", "address"), "\"helpdesk\" needs a \"name\"");
    }
    WP_TRY(console_text_check(guard, "helpdesk", "name", helpdesk->name, ".-"));
    WP_TRY(console_host_check(guard, inventory, "helpdesk", "name", helpdesk->name));
    return console_host_check(guard, inventory, "helpdesk", "address", helpdesk->address);
}

[[nodiscard]] static int sign_in_check(struct wp_config_guard *guard, const struct wp_inventory *inventory)
{
    const typeof(inventory->sign_in) *sign_in = &inventory->sign_in;
    if (!sign_in->name[0] && !sign_in->provider[0] && !sign_in->address[0]) {
        return WP_OK;
    }
    if (!sign_in->name[0] || strncmp(sign_in->provider, "https://", strlen("https://")) != 0) {
        unsigned line = wp_config_guard_line(guard, "sign_in", sign_in->provider[0] ? "provider" : "name");
        return wp_config_guard_fail(
            guard, line, "\"sign_in\" needs a \"name\", and a \"provider\" that starts with https://");
    }
    WP_TRY(console_text_check(guard, "sign_in", "name", sign_in->name, ".-"));
    WP_TRY(console_host_check(guard, inventory, "sign_in", "name", sign_in->name));
    WP_TRY(console_host_check(guard, inventory, "sign_in", "address", sign_in->address));
    WP_TRY(console_text_check(guard, "sign_in", "provider", sign_in->provider, ".-_~:/?=&%"));
    WP_TRY(console_text_check(guard, "sign_in", "client_id", sign_in->client_id, ".-_:/@"));
    WP_TRY(console_text_check(guard, "sign_in", "claim", sign_in->claim, ".-_"));
    return console_text_check(guard, "sign_in", "scope", sign_in->scope, ".-_:/ ");
}

[[nodiscard]] static int inventory_check(struct wp_config_guard *guard, const void *loaded)
{
    const struct wp_inventory *inventory = loaded;
    if ((inventory->shards & (inventory->shards - 1)) != 0) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "shards"),
            "\"shards\" must be a power of two, not %u", inventory->shards);
    }
    if (!inventory->tls.certificate[0] != !inventory->tls.key[0]) {
        return wp_config_guard_fail(guard,
            wp_config_guard_line(guard, "tls", inventory->tls.key[0] ? "key" : "certificate"),
            "\"tls\" needs both \"certificate\" and \"key\"");
    }
    if (strchr(inventory->admin_group, '\'')) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "admin_group"),
            "\"admin_group\" must not contain a quote");
    }
    WP_TRY(playbook_keys_check(guard, inventory));
    case_lower(inventory->public_name, ""); /* As in a browser's origin. */
    case_lower(inventory->alertmanager, "");
    case_lower(inventory->push_contact, ":");
    case_lower(inventory->push_proxy, ":");
    int error = host_check(
        guard, wp_config_guard_line(guard, "", "public_name"), "public_name", inventory->public_name);
    error = error ? error : balancers_check(guard, inventory->load_balancers);
    error = error ? error : url_check(guard, "push_contact", inventory->push_contact, "mailto:");
    if (!error && inventory->push_contact[0] && !wp_push_contact_valid(inventory->push_contact)) {
        error = wp_config_guard_fail(
            guard, wp_config_guard_line(guard, "", "push_contact"), "\"push_contact\" " WP_PUSH_CONTACT_RULE);
    }
    error = error ? error : alertmanagers_check(guard, inventory);
    error = error ? error : url_check(guard, "push_proxy", inventory->push_proxy, "http://");
    WP_TRY(error);
    WP_TRY(machines_check(guard, inventory));
    WP_TRY(sign_in_check(guard, inventory));
    return helpdesk_check(guard, inventory);
}

const struct wp_config_kind wp_config_inventory_kind = {
    "Inventory", rows, WP_CONFIG_COUNT(rows), &schema, inventory_check, true};

int wp_inventory_load(const char *path, struct wp_inventory **ret_inventory, char *ret_text, size_t text_size)
{
    return wp_config_load(&wp_config_inventory_kind, path, (void **)ret_inventory, ret_text, text_size);
}

/* Returns the reason for a failure, or NULL. */
static const char *host_resolve(const char *host, bool *ret_ipv6)
{
    struct addrinfo *list;
    int error = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (error) {
        return gai_strerror(error);
    }
    *ret_ipv6 = false;
    for (const struct addrinfo *at = list; at; at = at->ai_next) {
        *ret_ipv6 = *ret_ipv6 || at->ai_family == AF_INET6;
    }
    freeaddrinfo(list);
    return NULL;
}

int wp_inventory_resolve(struct wp_inventory *inventory, const char *path, char *ret_text, size_t text_size)
{
    const char *reason = host_resolve(inventory->public_name, &inventory->public_ipv6);
    if (reason) {
        snprintf(ret_text, text_size, "%s: the public name \"%s\" does not resolve: %s", path,
            inventory->public_name, reason);
    }
    for (uint32_t i = 0; i < inventory->machines_count && !reason; i++) {
        struct wp_inventory_machine *machine = &inventory->machines[i];
        reason = host_resolve(machine->address, &machine->ipv6);
        if (reason) {
            snprintf(ret_text, text_size, "%s:%u: \"%s\" does not resolve: %s", path, machine->line,
                machine->address, reason);
        }
    }
    return reason ? WP_E_CONFIG : WP_OK;
}

void wp_inventory_free(struct wp_inventory **inventory)
{
    wp_config_free(&wp_config_inventory_kind, (void **)inventory);
}
