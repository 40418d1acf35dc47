/* `cluster init` turns an inventory into these files, in the inventory's directory:
 *
 *     wardpost-ca/                    the enrolment CA
 *     wardpost-cluster/cluster.json   what can never change: ID, public name, shard count, initial routers
 *     wardpost-cluster/keys/          every key
 *     wardpost-cluster/NAME.bundle    rewritten by each run, like hosts.json, haproxy.cfg and prometheus.yml
 *
 * 1. Nothing is written until the inventory and the site's settings have passed every check.
 * 2. No key is overwritten. Once cluster.json exists, the CA, the cluster key and the keys of the initial
 * routers are not created again even if they are missing. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/input_json.h"
#include "base/try.h"
#include "ctl/command.h"
#include "ctl/io/file.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/certificate.h"
#include "ctl/pki/curve.h"
#include "ctl/pki/keygen.h"
#include "ctl/pki/trust.h"
#include "ctl/pki/way.h"
#include "ctl/pki/web_link.h"
#include "ctl/setup/bundle.h"
#include "ctl/setup/hosts.h"
#include "ctl/setup/paths.h"
#include "ctl/setup/settings.h"
#include "ctl/setup/templates.h"
#include "node/fabric/certificate.h"

#define RECORD_MEMBERS "{s:s, s:s, s:i, s:o}"
#define ROUTER_MEMBERS "{s:s, s:s, s:i}"

struct init {
    const char *file;
    struct wp_inventory *inventory;
    json_t *record;   /* The content of cluster.json, which `bootstrap` points into. */
    json_t *settings; /* The files of the site's settings. */
    struct ctl_bootstrap bootstrap;
    bool first;
    bool for_restore; /* The inventory's routers become the initial ones. */
    struct ctl_path out, keys, ca, tls_chain, tls_key;
    char text[1024];
};

/* Prints the sentence of a failed call, and returns its exit status. */
[[nodiscard]] static int status_of(const struct init *init, int error)
{
    return error ? ctl_fail(ctl_exit_of(error), "%s", init->text) : CTL_OK;
}

static bool missing(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* Routers and gateways have keys for the fabric. A bridge has none. */
static bool is_peer(const struct wp_inventory_machine *machine)
{
    return machine->router || machine->gateway;
}

static struct ctl_path beside_inventory(const struct init *init, const char *name)
{
    const char *slash = name[0] == '/' ? NULL : strrchr(init->file, '/');
    return ctl_path("%.*s%s", slash ? (int)(slash + 1 - init->file) : 0, init->file, name);
}

static struct ctl_path key_path(const struct init *init, const char *name, const char *suffix)
{
    return ctl_path("%s/%s%s", init->keys.text, name, suffix);
}

static struct ctl_path bundle_path(const struct init *init, const char *name)
{
    return ctl_path("%s/%s.bundle", init->out.text, name);
}

/* Frees `content`. */
[[nodiscard]] static int output_write(struct init *init, const char *name, char *content)
{
    if (!content) {
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    int error = ctl_file_write(ctl_path("%s/%s", init->out.text, name).text, 0644, content, strlen(content),
        init->text, sizeof init->text);
    free(content);
    return status_of(init, error);
}

static json_t *record_make(const struct wp_inventory *inventory)
{
    char id[CTL_CLUSTER_ID_SIZE];
    json_t *routers = json_array();
    ctl_cluster_id_make(id);
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        const struct wp_inventory_machine *machine = &inventory->machines[i];
        if (machine->router) {
            json_array_append_new(routers, json_pack(ROUTER_MEMBERS, "name", machine->name, "address",
                                               machine->address, "reactors", (int)machine->reactors));
        }
    }
    return json_pack(RECORD_MEMBERS, "id", id, "public_name", inventory->public_name, "shards",
        (int)inventory->shards, "routers", routers);
}

static bool routers_unpack(json_t *routers, struct ctl_bootstrap *bootstrap)
{
    bootstrap->router_count = (unsigned)json_array_size(routers);
    bool good = bootstrap->router_count >= 1 && bootstrap->router_count <= WP_CONFIG_ROUTERS_MAX;
    for (unsigned i = 0; good && i < bootstrap->router_count; i++) {
        struct ctl_initial_router *router = &bootstrap->routers[i];
        good = json_unpack(json_array_get(routers, i), ROUTER_MEMBERS, "name", &router->name, "address",
                   &router->address, "reactors", &router->reactors) == 0;
    }
    return good;
}

[[nodiscard]] static int change_refuse(const struct init *init, const char *what, const char *name)
{
    return ctl_fail(CTL_REFUSED,
        "%s: %s \"%s\" cannot change once the cluster is created; use another directory for a new cluster",
        init->file, what, name);
}

/* Whether an earlier run left a CA or a bundle. Both contain the cluster's ID. */
static bool cluster_exists(const struct init *init)
{
    bool exists =
        !missing(ctl_path("%s/issuer.key", init->ca.text).text) || ctl_authority_root_here(init->ca.text);
    for (uint32_t i = 0; i < init->inventory->machines_count && !exists; i++) {
        exists = !missing(bundle_path(init, init->inventory->machines[i].name).text);
    }
    return exists;
}

/* The reactors that an earlier run gave a router, or 0 if it is new. */
[[nodiscard]] static int reactors_given(
    const struct init *init, const struct wp_inventory_machine *router, uint32_t *ret_reactors)
{
    const struct ctl_initial_router *initial = ctl_bootstrap_find(&init->bootstrap, router->name);
    if (initial) {
        *ret_reactors = (uint32_t)initial->reactors;
        return CTL_OK;
    }
    struct ctl_path path = bundle_path(init, router->name);
    if (missing(path.text)) {
        *ret_reactors = 0;
        if (!router->reactors_derived || router->cores == 0 ||
            missing(key_path(init, router->name, ".cert").text)) {
            return CTL_OK;
        }
        return ctl_fail(CTL_REFUSED,
            "%s:%u: a router keeps its number of reactors, but %s is missing; copy \"reactors\" from that "
            "router's " CTL_ETC_DIR "/router.yaml into this line",
            init->file, router->line, path.text);
    }
    struct ctl_bundle bundle;
    WP_TRY(ctl_bundle_load(path.text, &bundle));
    *ret_reactors = (uint32_t)bundle.reactors;
    json_decref(bundle.root);
    return CTL_OK;
}

/* Peers find a shard's port by a router's number of reactors, so a change of its cores must not change that.
 */
[[nodiscard]] static int reactors_keep(const struct init *init, struct wp_inventory_machine *router)
{
    uint32_t given = 0;
    WP_TRY(reactors_given(init, router, &given));
    if (given == 0 || given == router->reactors) {
        return CTL_OK;
    }
    if (router->reactors_derived) {
        ctl_fail(CTL_OK,
            "note: \"%s\" keeps reactors: %u, although a new router with this line would get %u; "
            "see \"Reactors\" in docs/operator/sizing.md",
            router->name, given, router->reactors);
        router->reactors = given;
    } else if (!ctl_bootstrap_find(&init->bootstrap, router->name)) { /* An initial router is refused. */
        ctl_fail(CTL_OK,
            "warning: \"%s\" had reactors: %u; if it has joined the cluster, put that number back",
            router->name, given);
    }
    return CTL_OK;
}

/* Reads cluster.json or prepares a new one, and checks that the inventory agrees with it. */
[[nodiscard]] static int record_open(struct init *init)
{
    const struct wp_inventory *inventory = init->inventory;
    struct ctl_path path = ctl_path("%s/cluster.json", init->out.text);
    init->first = missing(path.text);
    if (init->first && init->for_restore) {
        return ctl_fail(
            CTL_REFUSED, "--for-restore needs the lost cluster's keys, but %s is missing", path.text);
    }
    if (init->first && cluster_exists(init)) {
        return ctl_fail(CTL_REFUSED,
            "this directory has the CA or bundles of an existing cluster, but %s is missing; restore it, or "
            "use another directory for a new cluster",
            path.text);
    }
    init->record = init->first ? record_make(inventory) : wp_input_json(path.text, WP_INPUT_SIZE_MAX, NULL);
    if (init->for_restore) {
        json_t *renewed = record_make(inventory);
        json_object_set(init->record, "routers", json_object_get(renewed, "routers"));
        json_decref(renewed);
    }
    const char *public_name;
    int shards;
    json_t *routers;
    if (json_unpack(init->record, RECORD_MEMBERS, "id", &init->bootstrap.cluster_id, "public_name",
            &public_name, "shards", &shards, "routers", &routers) != 0 ||
        !routers_unpack(routers, &init->bootstrap)) {
        return ctl_fail(CTL_IO, "%s is unreadable or damaged", path.text);
    }
    if (strcmp(public_name, inventory->public_name) != 0) {
        return change_refuse(init, "the public name", public_name);
    }
    if (shards != (int)inventory->shards) {
        return change_refuse(init, "the value of", "shards");
    }
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        struct wp_inventory_machine *machine = &inventory->machines[i];
        if (machine->router) {
            WP_TRY(reactors_keep(init, machine));
        }
        const struct ctl_initial_router *was = ctl_bootstrap_find(&init->bootstrap, machine->name);
        if (was && (!machine->router || was->reactors != (int)machine->reactors)) {
            return change_refuse(init, "the role and reactors of", machine->name);
        }
        if (was && strcasecmp(was->address, machine->address) != 0) {
            return ctl_fail(CTL_REFUSED,
                "%s: the address of \"%s\" cannot change from %s unless the router gets a new name; see "
                "docs/operator/runbooks/changed-address.md",
                init->file, machine->name, was->address);
        }
    }
    return CTL_OK;
}

[[nodiscard]] static int tls_check(struct init *init)
{
    const struct wp_inventory *inventory = init->inventory;
    if (!inventory->tls.certificate[0]) {
        init->tls_chain = key_path(init, "tls", ".pem");
        init->tls_key = key_path(init, "tls", ".key");
        struct ctl_path ca_key = key_path(init, "ca", ".key");
        bool issued = !missing(key_path(init, "ca", ".pem").text) || !missing(init->tls_chain.text);
        if (issued && missing(init->tls_key.text) && missing(ca_key.text)) {
            return ctl_fail(CTL_IO,
                "cannot renew the certificate without \"%s\"; restore it, because devices trust only that CA",
                ca_key.text);
        }
        return CTL_OK;
    }
    init->tls_chain = beside_inventory(init, inventory->tls.certificate);
    init->tls_key = beside_inventory(init, inventory->tls.key);
    return status_of(init, ctl_server_certificate_check(init->tls_chain.text, init->tls_key.text,
                               inventory->public_name, init->text, sizeof init->text));
}

[[nodiscard]] static int keys_provide(struct init *init)
{
    const struct wp_inventory *inventory = init->inventory;
    struct ctl_path path = key_path(init, "cluster", ".key");
    int error = ctl_folder_make(init->keys.text, init->text, sizeof init->text);
    if (!error && init->first && missing(path.text)) {
        error = ctl_cluster_key_make(path.text, init->text, sizeof init->text);
    }
    for (uint32_t i = 0; i < inventory->machines_count && !error; i++) {
        const char *name = inventory->machines[i].name;
        path = key_path(init, name, ".cert");
        if (is_peer(&inventory->machines[i]) && missing(path.text) &&
            (init->first || init->for_restore || !ctl_bootstrap_find(&init->bootstrap, name))) {
            error = ctl_zcert_make(path.text, init->text, sizeof init->text);
        }
    }
    path = key_path(init, "push", ".key");
    if (!error && inventory->push_contact[0] && missing(path.text)) {
        error = ctl_push_key_make(path.text, init->text, sizeof init->text);
    }
    if (!error && !inventory->tls.certificate[0] && missing(init->tls_key.text)) {
        error = ctl_server_certificate_make(
            init->keys.text, inventory->public_name, init->text, sizeof init->text);
    }
    return status_of(init, error);
}

/* Does the work of `ca init` and `ca gateways`. */
[[nodiscard]] static int authority_create(struct init *init)
{
    struct wp_enrol_link way = {0};
    struct ctl_url_host host = ctl_url_host(init->inventory->public_name);
    struct ctl_path address = ctl_path("%s:%u", host.text, CTL_MQTTS_PORT);
    const char *ca = init->ca.text, *chain = init->tls_chain.text;
    int error = ctl_way_make((char *[]){address.text}, 1, chain, &way, init->text, sizeof init->text);
    error = error ? error : ctl_authority_make(ca, init->bootstrap.cluster_id, init->text, sizeof init->text);
    error = error
                ? error
                : ctl_web_url_save(ca, ctl_path("https://%s", host.text).text, init->text, sizeof init->text);
    error = error ? error : ctl_trust_record(ca, &way, chain, init->text, sizeof init->text);
    error = error ? error : ctl_way_save(ca, &way, init->text, sizeof init->text);
    return status_of(init, error);
}

static void new_tls_ca_warn(struct init *init)
{
    struct wp_enrol_link way;
    uint8_t pin[sizeof way.tls_pin];
    if (ctl_way_load(init->ca.text, &way, init->text, sizeof init->text) == WP_OK &&
        ctl_certificate_digest(init->tls_chain.text, pin, init->text, sizeof init->text) == WP_OK &&
        memcmp(pin, way.tls_pin, sizeof pin) != 0) {
        ctl_fail(CTL_OK,
            "warning: enrolment links name another CA certificate than the one in \"%s\"; follow \"Renew a "
            "gateway certificate\" in docs/operator/certificates.md",
            init->tls_chain.text);
    }
}

[[nodiscard]] static int file_add(json_t *files, const char *name, const char *source)
{
    struct wp_input input;
    if (wp_input_read(source, WP_INPUT_SIZE_MAX, &input) != WP_OK) {
        return ctl_fail(CTL_IO, "cannot read \"%s\": %s; restore it from a backup", source, strerror(errno));
    }
    int failed = json_object_set_new(files, name, json_sprintf("%s\n", input.text));
    wp_input_free(&input);
    return failed ? ctl_fail(CTL_IO, "\"%s\" is not a text file", source) : CTL_OK;
}

[[nodiscard]] static int peer_add(const struct init *init, json_t *files, const char *name)
{
    return file_add(files, ctl_path("peers/%s.cert", name).text, key_path(init, name, ".cert").text);
}

[[nodiscard]] static int keys_add(
    const struct init *init, const struct wp_inventory_machine *machine, json_t *files)
{
    int status = file_add(
        files, ctl_path("%s.key", machine->role).text, key_path(init, machine->name, ".cert_secret").text);
    if (machine->router) {
        status = status ? status : file_add(files, "cluster.key", key_path(init, "cluster", ".key").text);
    } else {
        status = status ? status : file_add(files, "gateway-tls.key", init->tls_key.text);
        status = status ? status : file_add(files, "gateway-tls.pem", init->tls_chain.text);
        if (!status && init->inventory->push_contact[0]) {
            status = file_add(files, "push.key", key_path(init, "push", ".key").text);
        }
    }
    for (unsigned i = 0; i < init->bootstrap.router_count && !status; i++) {
        status = peer_add(init, files, init->bootstrap.routers[i].name);
    }
    for (uint32_t i = 0; i < init->inventory->machines_count && !status; i++) {
        const struct wp_inventory_machine *peer = &init->inventory->machines[i];
        status = is_peer(peer) ? peer_add(init, files, peer->name) : CTL_OK;
    }
    return status;
}

/* What a bridge trusts: only the certificates of the gateways' chain, whose file may also hold their key. */
[[nodiscard]] static int gateway_ca_add(const struct init *init, json_t *files)
{
    static const char begin[] = "-----BEGIN CERTIFICATE-----", end[] = "-----END CERTIFICATE-----\n";
    int status = file_add(files, "gateway-ca.pem", init->tls_chain.text);
    json_t *file = json_object_get(files, "gateway-ca.pem");
    char *text = status ? NULL : strdup(json_string_value(file));
    size_t size = 0;
    for (const char *from, *to = text; text && (from = strstr(to, begin)) && (to = strstr(from, end));) {
        to += strlen(end);
        memmove(text + size, from, (size_t)(to - from));
        size += (size_t)(to - from);
    }
    if (!status && (!text || json_string_setn(file, text, size) != 0)) {
        status = ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    free(text);
    return status;
}

[[nodiscard]] static int bundle_write(
    struct init *init, const struct wp_inventory_machine *machine, json_t *rows)
{
    char key[WP_KEY_TEXT_SIZE] = "";
    struct ctl_path path = bundle_path(init, machine->name);
    struct ctl_bundle bundle = {.files = json_object(),
        .name = machine->name,
        .role = machine->role,
        .address = machine->address,
        .public_key = key,
        .created_ms = (json_int_t)wp_clock_wall_ms(),
        .reactors = (int)machine->reactors};
    char *config = ctl_template_machine(init->inventory, &init->bootstrap, machine);
    int status =
        is_peer(machine) ? keys_add(init, machine, bundle.files) : gateway_ca_add(init, bundle.files);
    if (!status && config) {
        status = ctl_site_settings_apply(init->settings, machine, &config);
    }
    if (!status && json_object_set_new(
                       bundle.files, ctl_path("%s.yaml", machine->role).text, json_string(config)) != 0) {
        status = ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    if (!status && is_peer(machine)) {
        status = status_of(init, wp_zcert_load_public(key_path(init, machine->name, ".cert").text, key,
                                     init->text, sizeof init->text));
    }
    status = status ? status : ctl_bundle_save(path.text, &bundle);
    json_array_append_new(rows, json_pack("{s:s, s:s, s:s, s:s}", "name", machine->name, "role",
                                    machine->role, "address", machine->address, "bundle", path.text));
    json_decref(bundle.files);
    free(config);
    return status;
}

[[nodiscard]] static int everything_write(struct init *init, json_t *rows)
{
    const struct wp_inventory *inventory = init->inventory;
    int status = keys_provide(init);
    if (!status && (init->first || init->for_restore)) {
        status = init->first ? authority_create(init) : CTL_OK;
        status =
            status ? status : output_write(init, "cluster.json", json_dumps(init->record, JSON_INDENT(2)));
    } else if (!status) {
        new_tls_ca_warn(init);
    }
    for (uint32_t i = 0; i < inventory->machines_count && !status; i++) {
        status = bundle_write(init, &inventory->machines[i], rows);
    }
    if (!status && inventory->load_balancers[0]) {
        status = output_write(init, "haproxy.cfg", ctl_template_haproxy(inventory));
    }
    if (!status && inventory->monitoring) {
        status = output_write(init, "prometheus.yml", ctl_template_prometheus(inventory));
    }
    if (!status) { /* It comes last, because the playbook takes its time for that of a complete run. */
        status = output_write(init, "hosts.json", ctl_hosts_format(inventory, &init->bootstrap, init->file));
    }
    return status;
}

/* The number of ports may follow from `cores`, and a closed port makes some shards unreachable. */
static void ports_print(const struct wp_inventory *inventory)
{
    uint32_t most = 1;
    for (uint32_t i = 0; i < inventory->machines_count; i++) {
        most = MAX(most, inventory->machines[i].reactors);
    }
    if (most > 1) {
        printf("Routers have up to %u reactors. Let routers and gateways reach their TCP ports %u to %u.\n",
            most, CTL_FABRIC_PORT, CTL_FABRIC_PORT + most - 1);
    }
}

static void summary_print(const struct init *init, const json_t *rows)
{
    static const struct ctl_column columns[] = {
        {"name", "NAME"}, {"role", "ROLE"}, {"address", "ADDRESS"}, {"bundle", "BUNDLE"}, {NULL, NULL}};
    printf(init->first ? "Created cluster %s.\n\n"
                       : "Updated the bundles of cluster %s. Existing keys are unchanged.\n\n",
        init->bootstrap.cluster_id);
    ctl_print_table(rows, columns);
    if (init->for_restore) {
        printf("\nRun wardpostctl cluster install BUNDLE on each machine, and then wardpostctl backup "
               "restore FILE on one router.\n");
    } else {
        printf("\nTo make the machines match the inventory, run:\n\n");
        ctl_hosts_command_print(ctl_path("%s/hosts.json", init->out.text).text);
        printf("\n");
    }
    ports_print(init->inventory);
    if (init->first) {
        printf("Back up %s and %s, which contain secret keys, and move %s/root.key offline.\n",
            init->out.text, init->ca.text, init->ca.text);
    }
    if (init->first && !init->inventory->last_resort[0]) {
        printf("Who gets the pages that nobody answers? Name them as last_resort in the inventory.\n");
    }
    if (!init->inventory->tls.certificate[0]) {
        printf(
            "The inventory names no TLS certificate, so browsers must trust %s/ca.pem.\n", init->keys.text);
        if (ctl_ca_unconstrained(key_path(init, "ca", ".pem").text)) {
            printf("That CA can certify any site. To restrict it, see \"The private CA\" in "
                   "docs/operator/web.md.\n");
        }
    }
    if (!init->inventory->alertmanager[0]) {
        printf("The inventory names no alertmanager, so alerts about overdue STATs reach nobody.\n");
    }
    if (ctl_bootstrap_outgrown(&init->bootstrap, init->inventory)) {
        printf("This cluster began with one router. If it still keeps one copy of each message, see \"Grow a "
               "pilot\" in docs/operator/machines.md before you install that router's bundle.\n");
    } else if (init->bootstrap.router_count == 1) {
        printf("A cluster with one router keeps one copy of each message, until you add two routers.\n");
    }
}

[[nodiscard]] static int cluster_init(const struct ctl_arguments *arguments)
{
    struct init init = {.file = arguments->name, .for_restore = arguments->for_restore};
    init.out = beside_inventory(&init, CTL_CLUSTER_DIR);
    init.keys = ctl_path("%s/keys", init.out.text);
    init.ca = beside_inventory(&init, CTL_CA_DIR);
    int error = wp_inventory_load(init.file, &init.inventory, init.text, sizeof init.text);
    error = error ? error : wp_inventory_resolve(init.inventory, init.file, init.text, sizeof init.text);
    int status = status_of(&init, error == WP_E_CONFIG ? WP_E_INVALID : error);
    int lock = open(beside_inventory(&init, ".").text, O_RDONLY | O_CLOEXEC);
    if (!status && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        status = ctl_fail(CTL_TEMPORARY, "another cluster init is running in this directory");
    }
    json_t *rows = json_array();
    status = status ? status : record_open(&init);
    status = status ? status : tls_check(&init);
    struct ctl_path settings = beside_inventory(&init, "settings");
    status = status ? status
                    : ctl_site_settings_find(
                          settings.text, init.inventory, init.bootstrap.router_count, &init.settings);
    status = status ? status : everything_write(&init, rows);
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:b, s:s, s:O}", "cluster", init.bootstrap.cluster_id, "created",
            init.first, "ca", init.ca.text, "machines", rows));
    } else if (!status) {
        summary_print(&init, rows);
    }
    if (lock >= 0) {
        close(lock);
    }
    json_decref(rows);
    json_decref(init.record);
    json_decref(init.settings);
    wp_inventory_free(&init.inventory);
    return status;
}

const struct ctl_verb ctl_init_verbs[] = {
    {"cluster init", "INVENTORY",
        "create a bundle of keys and configuration for each machine, and the enrolment CA",
        "wardpostctl cluster init inventory.yaml", FOR_INIT, .run = cluster_init},
    {0},
};
