/* The list of verb tables, in the order of the help, and the table of options. */
#include "ctl/verbs.h"

#include <stddef.h>

extern const struct ctl_verb ctl_playground_verbs[], ctl_router_add_verbs[], ctl_directory_verbs[],
    ctl_integration_verbs[], ctl_lock_verbs[], ctl_wipe_verbs[], ctl_enrol_verbs[], ctl_team_verbs[],
    ctl_list_verbs[], ctl_status_verbs[], ctl_cluster_verbs[], ctl_nodes_verbs[], ctl_policy_verbs[],
    ctl_shards_verbs[], ctl_ca_verbs[], ctl_audit_show_verbs[], ctl_audit_verbs[], ctl_keygen_verbs[];

static const struct ctl_verb *const verb_tables[] = {ctl_playground_verbs, ctl_router_add_verbs,
    ctl_directory_verbs, ctl_integration_verbs, ctl_lock_verbs, ctl_wipe_verbs, ctl_enrol_verbs,
    ctl_team_verbs, ctl_list_verbs, ctl_status_verbs, ctl_cluster_verbs, ctl_nodes_verbs, ctl_policy_verbs,
    ctl_shards_verbs, ctl_ca_verbs, ctl_audit_show_verbs, ctl_audit_verbs, ctl_keygen_verbs};

const struct ctl_verb *ctl_verb_at(size_t index)
{
    for (size_t i = 0; i < sizeof verb_tables / sizeof verb_tables[0]; i++) {
        for (const struct ctl_verb *verb = verb_tables[i]; verb->words; verb++) {
            if (index-- == 0) {
                return verb;
            }
        }
    }
    return NULL;
}

const struct ctl_option ctl_options[] = {
    {{"dir", required_argument, NULL, OPTION_DIR}, "DIR", "the playground's folder (default ./playground)",
        FOR_ALL},
    {{"socket", required_argument, NULL, OPTION_SOCKET}, "PATH",
        "admin socket of one router, outside of a playground", FOR_CLUSTER},
    {{"output", required_argument, NULL, OPTION_OUTPUT}, "FORMAT", "-o, table (default) or json", FOR_ALL},
    {{"json", no_argument, NULL, OPTION_JSON}, NULL, "the same as -o json", FOR_ALL},
    {{"help", no_argument, NULL, OPTION_HELP}, NULL, "this text", FOR_ALL},
    {{"version", no_argument, NULL, OPTION_VERSION}, NULL, "the version", FOR_ALL},
    {{"routers", required_argument, NULL, OPTION_ROUTERS}, "N", "routers (1 to 9, default 1)", FOR_UP},
    {{"gateways", required_argument, NULL, OPTION_GATEWAYS}, "M", "gateways (1 to 16, default 1)", FOR_UP},
    {{"shards", required_argument, NULL, OPTION_SHARDS}, "S",
        "shards, a power of two, fixed for ever (default: one for each thread that leads, at least 4)",
        FOR_UP},
    {{"reactors", required_argument, NULL, OPTION_REACTORS}, "W",
        "router threads that own shards (1 to 16; default 2, or 1 when a playground has fewer cores for each "
        "router)",
        FOR_UP | FOR_NODE_ADD},
    {{"port-base", required_argument, NULL, OPTION_PORT_BASE}, "P",
        "fixed ports: router i at P+20(i-1), gateway j at P+200+10(j-1): mqtt, mqtts, ws, wss, management "
        "(default: free ones)",
        FOR_UP},
    {{"allow-volatile", no_argument, NULL, OPTION_ALLOW_VOLATILE}, NULL, "accept a folder in memory (tmpfs)",
        FOR_UP},
    {{"no-start", no_argument, NULL, OPTION_NO_START}, NULL, "make the folder only", FOR_UP},
    {{"node", required_argument, NULL, OPTION_NODE}, "NAME", "router-1, gateway-1, ...",
        FOR_NODE | FOR_WHICH},
    {{"signal", required_argument, NULL, OPTION_SIGNAL}, "SIGNAL", "name or number (default KILL)",
        FOR_SIGNAL},
    {{"env", required_argument, NULL, OPTION_ENV}, "NAME=VALUE",
        "environment of what is started; may be repeated", FOR_START},
    {{"timeout", required_argument, NULL, OPTION_TIMEOUT}, "SECONDS", "how long to wait (default 60)",
        FOR_START | FOR_PATIENCE | FOR_WAIT},
    {{"from", required_argument, NULL, OPTION_FROM}, "now|oldest",
        "where a later device of a user begins (default: policy late_device); the first one gets everything "
        "kept",
        FOR_DEVICE},
    {{"no-save", no_argument, NULL, OPTION_NO_SAVE}, NULL,
        "do not keep the secret in the playground's folder", FOR_SECRET},
    {{"endpoint", required_argument, NULL, OPTION_ENDPOINT}, "ENDPOINT",
        "where its first reactor listens, tcp://ADDRESS:PORT", FOR_NODE_ADD},
    {{"key", required_argument, NULL, OPTION_KEY}, "KEY", "its public key, as keygen curve printed it",
        FOR_KEY},
    {{"by", required_argument, NULL, OPTION_BY}, "NAME", "the router that gets its replicas (default: any)",
        FOR_REPLACE},
    {{"recipients", required_argument, NULL, OPTION_RECIPIENTS}, "LIST",
        "users and #teams that it may write to, with commas between them", FOR_LIMIT},
    {{"senders", required_argument, NULL, OPTION_SENDERS}, "LIST", "users that may write to it", FOR_LIMIT},
    {{"lanes", required_argument, NULL, OPTION_LANES}, "LIST", "of routine, urgent, stat", FOR_LIMIT},
    {{"per-minute", required_argument, NULL, OPTION_PER_MINUTE}, "N", "messages that it may send a minute",
        FOR_LIMIT},
    {{"wait", no_argument, NULL, OPTION_WAIT}, NULL, "return when all of it is done", FOR_WAIT},
    {{"ca", required_argument, NULL, OPTION_CA}, "DIR",
        "folder of the authority (default: the playground's, else ./" CTL_CA_DIR ")", FOR_CA},
    {{"out", required_argument, NULL, OPTION_OUT}, "DIR", "where to make it (default ./" CTL_CA_DIR ")",
        FOR_CA_INIT},
    {{"cluster", required_argument, NULL, OPTION_CLUSTER}, "ID", "cluster.id of its routers", FOR_CA_INIT},
    {{"root", required_argument, NULL, OPTION_ROOT}, "FILE",
        "the root key (default: root.key in the authority's folder)", FOR_CA_ROTATE},
    {{"certificate", required_argument, NULL, OPTION_CERTIFICATE}, "FILE",
        "TLS certificate of the gateways; the last one in the file counts, which signed the others",
        FOR_CA_GATEWAYS},
    {{"heads", required_argument, NULL, OPTION_HEADS}, "FILE",
        "a file or log with signed heads, kept outside: the chains must be what they say", FOR_HEADS},
    {{"csr", required_argument, NULL, OPTION_CSR}, "FILE",
        "signing request of the device, whose key then never leaves it (default: a key is made here)",
        FOR_CSR},
    {{"renew", required_argument, NULL, OPTION_RENEW}, "FILE",
        "the device's older certificate: it gets a new one for the same key, and the cluster is not asked",
        FOR_CSR},
    {{"qr", no_argument, NULL, OPTION_QR}, NULL, "show the link as a QR code too", FOR_ENROL},
    {{"tls", no_argument, NULL, OPTION_TLS}, NULL,
        "in a playground: let the device connect over TLS; others always do", FOR_ENROL},
    {{"yes", no_argument, NULL, OPTION_YES}, NULL, "in a playground: no second administrator is needed",
        FOR_WIPE},
    {{NULL, 0, NULL, 0}, NULL, NULL, 0},
};
