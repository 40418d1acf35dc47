/* The list of verb tables, in the order of the help, and the table of options. */
#include "ctl/verbs.h"

#include <stddef.h>

extern const struct ctl_verb ctl_init_verbs[], ctl_install_verbs[], ctl_recover_verbs[], ctl_restore_verbs[];
extern const struct ctl_verb ctl_playground_verbs[], ctl_router_add_verbs[], ctl_directory_verbs[],
    ctl_integration_verbs[], ctl_lock_verbs[], ctl_wipe_verbs[], ctl_release_verbs[], ctl_enrol_verbs[], ctl_team_verbs[],
    ctl_list_verbs[], ctl_status_verbs[], ctl_cluster_verbs[], ctl_nodes_verbs[], ctl_policy_verbs[],
    ctl_shards_verbs[], ctl_ca_verbs[], ctl_audit_show_verbs[], ctl_audit_verbs[], ctl_keygen_verbs[];
extern const struct ctl_verb ctl_profile_verbs[], ctl_import_verbs[], ctl_trust_verbs[];
extern const struct ctl_verb ctl_backup_create_verbs[], ctl_backup_verify_verbs[];
extern const struct ctl_verb ctl_traffic_verbs[], ctl_console_verbs[];
extern const struct ctl_verb ctl_cover_verbs[], ctl_message_verbs[];

static const struct ctl_verb *const verb_tables[] = {ctl_playground_verbs, ctl_router_add_verbs,
    ctl_directory_verbs, ctl_profile_verbs, ctl_import_verbs, ctl_integration_verbs, ctl_lock_verbs,
    ctl_release_verbs,
    ctl_wipe_verbs, ctl_enrol_verbs, ctl_team_verbs, ctl_list_verbs, ctl_cover_verbs, ctl_message_verbs,
    ctl_status_verbs, ctl_cluster_verbs,
    ctl_recover_verbs, ctl_init_verbs, ctl_install_verbs,
    ctl_backup_create_verbs, ctl_backup_verify_verbs, ctl_restore_verbs,
    ctl_nodes_verbs, ctl_policy_verbs, ctl_shards_verbs, ctl_ca_verbs, ctl_trust_verbs, ctl_audit_show_verbs,
    ctl_audit_verbs, ctl_keygen_verbs, ctl_traffic_verbs, ctl_console_verbs};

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
    {{"dir", required_argument, NULL, OPTION_MEMBER(dir)}, "DIR",
        "playground directory (default ./playground)", FOR_ALL},
    {{"socket", required_argument, NULL, OPTION_MEMBER(socket)}, "PATH",
        "admin socket of a router (default: this machine's, unless there is a playground)", FOR_CLUSTER},
    {{"output", required_argument, NULL, OPTION_OUTPUT}, "FORMAT",
        "output format: table (default) or json; short form -o", FOR_ALL},
    {{"json", no_argument, NULL, OPTION_MEMBER(json)}, NULL, "same as -o json", FOR_ALL},
    {{"help", no_argument, NULL, OPTION_HELP}, NULL, "show this help", FOR_ALL},
    {{"version", no_argument, NULL, OPTION_VERSION}, NULL, "show the version", FOR_ALL},
    {{"routers", required_argument, NULL, OPTION_ROUTERS}, "N", "number of routers (1 to 9, default 1)",
        FOR_UP},
    {{"gateways", required_argument, NULL, OPTION_GATEWAYS}, "M", "number of gateways (1 to 16, default 1)",
        FOR_UP},
    {{"shards", required_argument, NULL, OPTION_SHARDS}, "S",
        "number of shards, a power of two; cannot be changed later (default: one per reactor thread, at "
        "least 4)",
        FOR_UP},
    {{"reactors", required_argument, NULL, OPTION_REACTORS}, "W",
        "reactor threads per router (1 to 16; default 2, or 1 in a playground with fewer than 2 cores per "
        "router)",
        FOR_UP | FOR_NODE_ADD},
    {{"port-base", required_argument, NULL, OPTION_PORT_BASE}, "P",
        "use fixed ports: router i at P+20(i-1); gateway j from P+200+10(j-1) for mqtt, mqtts, ws, wss, "
        "management, web (default: any free ports)",
        FOR_UP},
    {{"allow-volatile", no_argument, NULL, OPTION_MEMBER(allow_volatile)}, NULL,
        "allow a directory on a memory file system (tmpfs)", FOR_UP},
    {{"no-start", no_argument, NULL, OPTION_MEMBER(no_start)}, NULL,
        "write the files, but start nothing", FOR_UP | FOR_INSTALL},
    {{"node", required_argument, NULL, OPTION_MEMBER(node)}, "NAME",
        "node name, such as router-1 or gateway-1", FOR_NODE | FOR_WHICH},
    {{"signal", required_argument, NULL, OPTION_SIGNAL}, "SIGNAL", "signal name or number (default KILL)",
        FOR_SIGNAL},
    {{"env", required_argument, NULL, OPTION_ENV}, "NAME=VALUE",
        "set an environment variable for the started processes; can be repeated", FOR_START},
    {{"timeout", required_argument, NULL, OPTION_TIMEOUT}, "SECONDS", "maximum time to wait (default 60)",
        FOR_START | FOR_PATIENCE | FOR_WAIT},
    {{"from", required_argument, NULL, OPTION_MEMBER(from)}, "now|oldest",
        "whether an additional device gets only new messages or all stored ones (default: policy "
        "late_device); a user's first device gets all",
        FOR_DEVICE},
    {{"no-save", no_argument, NULL, OPTION_MEMBER(no_save)}, NULL,
        "do not save the secret in the playground directory", FOR_SECRET},
    {{"endpoint", required_argument, NULL, OPTION_MEMBER(endpoint)}, "ENDPOINT",
        "address of the router's first reactor, tcp://HOST:PORT", FOR_NODE_ADD},
    {{"key", required_argument, NULL, OPTION_MEMBER(key)}, "KEY",
        "the node's public certificate file, or its public key as printed by keygen curve", FOR_KEY},
    {{"by", required_argument, NULL, OPTION_MEMBER(by)}, "NAME",
        "router that takes over the replicas (default: any)", FOR_REPLACE},
    {{"name", required_argument, NULL, OPTION_MEMBER(display_name)}, "TEXT", "display name, in any script",
        FOR_PROFILE},
    {{"title", required_argument, NULL, OPTION_MEMBER(title)}, "TEXT", "job title", FOR_PROFILE},
    {{"department", required_argument, NULL, OPTION_MEMBER(department)}, "TEXT", "department", FOR_PROFILE},
    {{"valid", required_argument, NULL, OPTION_MEMBER(valid)}, "DURATION",
        "how long a link can be used, such as 30m, 8h or 7d; at most the policy link_valid_max (default 10m; "
        "on "
        "a sheet, 1d)",
        FOR_LINKS},
    {{"user", required_argument, NULL, OPTION_MEMBER(user)}, "USER",
        "messages to this user, also through a team", FOR_MESSAGES},
    {{"team", required_argument, NULL, OPTION_MEMBER(team)}, "TEAM",
        "messages to this team", FOR_MESSAGES},
    {{"sender", required_argument, NULL, OPTION_MEMBER(sender)}, "USER",
        "messages from this user", FOR_MESSAGES},
    {{"state", required_argument, NULL, OPTION_MEMBER(state)}, "STATE",
        "accepted, pushed, delivered, acknowledged, overdue, expired, refused, or "
        "unacknowledged (STAT only)", FOR_MESSAGES},
    {{"since", required_argument, NULL, OPTION_MEMBER(since)}, "TIME",
        "a duration before now, such as 2h, or a time in UTC, such as 2026-03-01T14:30", FOR_MESSAGES},
    {{"until", required_argument, NULL, OPTION_MEMBER(until)}, "TIME",
        "the latest time, in the same forms", FOR_MESSAGES},
    {{"limit", required_argument, NULL, OPTION_MEMBER(limit)}, "N",
        "number of messages (1 to 1000, default 100)", FOR_MESSAGES},
    {{"dry-run", no_argument, NULL, OPTION_MEMBER(dry_run)}, NULL,
        "show what would change, and change nothing", FOR_IMPORT | FOR_INSTALL},
    {{"recipients", required_argument, NULL, OPTION_MEMBER(recipients)}, "LIST",
        "comma-separated users and #teams that the integration may send to", FOR_LIMIT},
    {{"senders", required_argument, NULL, OPTION_MEMBER(senders)}, "LIST",
        "comma-separated users that may send to the integration", FOR_LIMIT},
    {{"lanes", required_argument, NULL, OPTION_MEMBER(lanes)}, "LIST",
        "comma-separated lanes that the integration may use: routine, urgent, stat", FOR_LIMIT},
    {{"per-minute", required_argument, NULL, OPTION_PER_MINUTE}, "N", "maximum number of messages per minute",
        FOR_LIMIT},
    {{"wait", no_argument, NULL, OPTION_MEMBER(wait)}, NULL, "wait until the operation is complete",
        FOR_WAIT},
    {{"ca", required_argument, NULL, OPTION_MEMBER(ca)}, "DIR",
        "certificate authority directory (default: the playground's, otherwise ./" CTL_CA_DIR ")", FOR_CA},
    {{"out", required_argument, NULL, OPTION_MEMBER(out)}, "DIR",
        "directory to create it in (default ./" CTL_CA_DIR ")", FOR_CA_INIT},
    {{"cluster", required_argument, NULL, OPTION_MEMBER(cluster)}, "ID",
        "cluster ID (cluster.id in router.yaml)", FOR_CA_INIT},
    {{"root", required_argument, NULL, OPTION_MEMBER(root)}, "FILE",
        "root key file (default: root.key in the certificate authority directory)", FOR_CA_ROTATE},
    {{"certificate", required_argument, NULL, OPTION_MEMBER(certificate)}, "FILE",
        "TLS certificate chain of the gateways; devices trust the CA whose certificate is last in the file",
        FOR_CA_GATEWAYS},
    {{"next", required_argument, NULL, OPTION_MEMBER(next)}, "FILE",
        "certificate chain from a new CA, which devices are to trust as well", FOR_CA_PUBLISH},
    {{"web", required_argument, NULL, OPTION_MEMBER(web)}, "URL",
        "URL of the web app, for enrolment links that open it; kept until changed; none removes it",
        FOR_CA_GATEWAYS},
    {{"heads", required_argument, NULL, OPTION_MEMBER(heads)}, "FILE",
        "also check the chains against the signed heads in this file or log, kept outside the cluster",
        FOR_HEADS},
    {{"encrypt-to", required_argument, NULL, OPTION_MEMBER(encrypt_to)}, "FILE",
        "encrypt the backup to this public key (see keygen backup)", FOR_BACKUP},
    {{"keep", required_argument, NULL, OPTION_KEEP}, "N",
        "in a directory, keep only this cluster's newest N backups (default: all)", FOR_BACKUP},
    {{"secret-key", required_argument, NULL, OPTION_MEMBER(secret_key)}, "FILE",
        "secret key of an encrypted backup", FOR_SECRET_KEY},
    {{"csr", required_argument, NULL, OPTION_MEMBER(csr)}, "FILE",
        "certificate signing request, so that the private key stays on the device (default: generate a key)",
        FOR_CSR},
    {{"renew", required_argument, NULL, OPTION_MEMBER(renew)}, "FILE",
        "renew this certificate for the same key, without contacting the cluster", FOR_CSR},
    {{"qr", no_argument, NULL, OPTION_MEMBER(qr)}, NULL, "also show the link as a QR code", FOR_ENROL},
    {{"tls", no_argument, NULL, OPTION_MEMBER(tls)}, NULL,
        "make a playground's link use TLS; other links always do", FOR_ENROL},
    {{"yes", no_argument, NULL, OPTION_MEMBER(yes)}, NULL,
        "do not ask for confirmation; for a wipe, do not require a second administrator (playground only; sets "
        "policy wipe_admins to one)",
        FOR_WIPE | FOR_EPOCH},
    {{"lost", required_argument, NULL, OPTION_MEMBER(lost)}, "NAMES",
        "comma-separated routers whose data is gone; those that do not answer are removed", FOR_EPOCH},
    {{"apply", no_argument, NULL, OPTION_MEMBER(apply)}, NULL, "carry out the plan", FOR_RECOVER},
    {{"journal", required_argument, NULL, OPTION_MEMBER(journal)}, "FILES",
        "comma-separated logs with the lock journal (default: audit.heads_file); without it, devices are held",
        FOR_EPOCH},
    {{"survivors", required_argument, NULL, OPTION_MEMBER(survivors)}, "DIRS",
        "comma-separated copies of the other survivors' data directories", FOR_RECOVER},
    {{"backup", required_argument, NULL, OPTION_MEMBER(backup)}, "FILE",
        "backup for the shards that no survivor has", FOR_RECOVER},
    {{"config", required_argument, NULL, OPTION_MEMBER(config)}, "FILE",
        "configuration of a router that you stop and start yourself (default: this machine's service)",
        FOR_EPOCH},
    {{"all", no_argument, NULL, OPTION_MEMBER(all)}, NULL, "release every held device; give no USER/DEVICE",
        FOR_RELEASE},
    {{"reuse", no_argument, NULL, OPTION_MEMBER(reuse)}, NULL,
        "give the name of a deactivated user to a new one, who inherits nothing", FOR_REUSE},
    {{"replace", no_argument, NULL, OPTION_MEMBER(replace)}, NULL,
        "remove the user's old device when the link is used", FOR_SUCCESSOR},
    {{"device", required_argument, NULL, OPTION_MEMBER(device)}, "NAME",
        "the device to replace, if the user has several", FOR_SUCCESSOR},
    {{NULL, 0, NULL, 0}, NULL, NULL, 0},
};
