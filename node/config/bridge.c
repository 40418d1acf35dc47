/* The keys of bridge.yaml and their checks. */
#include "node/config/bridge.h"

#include <iconv.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "base/time_zone.h"
#include "base/try.h"
#include "node/config/load.h"
#include "node/config/networks.h"
#include "node/config/table.h"
#include "proto/origin.h"

#define GATEWAYS_MAX 16u /* As many as a client's profile holds. */
#define SENDERS_MAX 256u
#define RECIPIENT_SIZE_MAX 128u

/* The columns are those of table.h. */
#define ROOT_KEYS(X, T)                                                                                      \
    X(T, TEXT, node, NULL, 1, 59, "name of this bridge, and of its device in each sender's account")         \
    X(T, TEXT, log_level, "info", 1, 5, "lowest level logged: debug, info, warn, error")                     \
    X(T, TEXT, time_zone, "", 0, 63, "the hospital's, such as America/New_York; empty = the machine's")      \
    X(T, TEXT, credentials, "/etc/wardpost/bridge", 1, 800, "directory with the senders' tokens and secrets")

#define GATEWAY_KEYS(X, T)                                                                                   \
    X(T, TEXT, addresses, NULL, 1, 4000, "HOST:PORT of the gateways' MQTT listeners, separated by commas")   \
    X(T, TEXT, ca, "", 0, 1000, "CA (PEM) of the gateways' certificate; empty = the system's")               \
    X(T, BOOL, tls, "true", 0, 1, "connect with TLS; false is for loopback only")

#define LISTEN_KEYS(X, T)                                                                                    \
    X(T, TEXT, https, "", 0, 64, "HOST:PORT of JSON and WCTP over TLS; empty = off")                         \
    X(T, TEXT, http, "", 0, 64, "the same without TLS, for senders with addresses")                          \
    X(T, TEXT, mllps, "", 0, 64, "HOST:PORT of HL7 over TLS; empty = off")                                   \
    X(T, TEXT, mllp, "", 0, 64, "the same without TLS, for senders with addresses")                          \
    X(T, TEXT, smtp, "", 0, 64, "HOST:PORT of SMTP, with STARTTLS if there is a certificate; empty = off")

#define TLS_KEYS(X, T)                                                                                       \
    X(T, TEXT, certificate, "", 0, 4000, "certificate chain (PEM) of the listeners")                         \
    X(T, TEXT, key, "", 0, 4000, "its private key (PEM)")                                                    \
    X(T, TEXT, client_ca, "", 0, 4000, "CA (PEM) that signs senders' certificates, for mllps and smtp")      \
    X(T, TEXT, version_min, "1.2", 0, 16, "lowest TLS version: 1.2 (ECDHE with AEAD suites only) or 1.3")

#define SMTP_KEYS(X, T)                                                                                      \
    X(T, TEXT, hostname, "", 0, 255, "name in the greeting; empty = node")                                   \
    X(T, TEXT, domains, "", 0, 4000,                                                                         \
        "domains that mail may be addressed to, separated by commas; * = any; listen.smtp needs it")         \
    X(T, U32, recipients_max, "100", 1, 1000, "recipients of one mail")

#define LIMIT_KEYS(X, T)                                                                                     \
    X(T, U32, connections_max, "1024", 1, 16384, "open connections of all listeners")                        \
    X(T, U32, connections_per_address_max, "256", 1, 16384, "open connections from one address")             \
    X(T, U32, idle_s, "60", 1, 86400, "idle time after which a connection is closed, except for HL7")        \
    X(T, U32, message_s, "30", 1, 3600, "time to log in, and to transmit one message")                       \
    X(T, U32, answer_ms, "4000", 100, 60000, "time to wait for the cluster before the sender must repeat")

#define SENDER_KEYS(X, T)                                                                                    \
    X(T, TEXT, name, NULL, 1, 64, "its integration account")                                                 \
    X(T, TEXT, protocols, NULL, 1, 64, "json, wctp, hl7 or smtp, separated by commas")                       \
    X(T, TEXT, addresses, "", 0, 4000,                                                                       \
        "the only addresses or networks that it connects from, separated by commas; these need no TLS")      \
    X(T, TEXT, certificate_name, "", 0, 64, "common name of its client certificate, for HL7 and SMTP")       \
    X(T, TEXT, fallback, "", 0, 128, "recipient for unknown names, or none; empty = the alias *")            \
    X(T, U32, message_bytes_max, "1048576", 1024, 16777216, "size of one request or alert")                  \
    X(T, U32, per_minute_max, "0", 0, 100000000, "routine and urgent pages per minute; 0 = no limit")        \
    X(T, U32, pending_max, "128", 1, 16384, "waiting pages, counted apart for STAT")                         \
    X(T, TEXT, callback_url, "", 0, 2000, "where state changes are posted")                                  \
    X(T, TEXT, callback_format, "json", 1, 16, "json or wctp")                                               \
    X(T, TEXT, callback_ca, "", 0, 4000, "CA (PEM) of that server; empty = the system's")                    \
    X(T, TEXT, mllp, "", 0, 64, "HOST:PORT of an HL7 listener without TLS for this sender alone")            \
    X(T, TEXT, hl7_charset, "", 0, 64, "character set of messages without MSH-18, named as for iconv")       \
    X(T, BOOL, hl7_local_times, "false", 0, 1, "times without a zone are local, whatever MSH-7 says")        \
    X(T, BOOL, hl7_original_mode, "false", 0, 1, "always answer in original mode")                           \
    X(T, BOOL, hl7_test_data, "false", 0, 1, "also page for messages marked as test data")                   \
    X(T, TEXT, hl7_ack_address, "", 0, 300, "HOST:PORT for application acknowledgements in enhanced mode")   \
    X(T, TEXT, wctp_sender_id, "", 0, 255, "its senderID, if that is not its name")                          \
    X(T, BOOL, wctp_polling, "false", 0, 1, "keep state changes until it polls for them")

#define RULE_KEYS(X, T)                                                                                      \
    X(T, TEXT, sender, "", 0, 1000, "senders that it applies to, separated by commas")                       \
    X(T, TEXT, type, "", 0, 1000, "message types such as ORU^R01, separated by commas")                      \
    X(T, TEXT, code, "", 0, 4000, "observation or alarm codes, separated by commas")                         \
    X(T, TEXT, flags, "", 0, 1000, "flags or priorities such as HH or PH, separated by commas")              \
    X(T, TEXT, place, "", 0, 4000, "units, rooms or beds, separated by commas")                              \
    X(T, TEXT, lane, NULL, 1, 16, "routine, urgent, stat, or none for no page")                              \
    X(T, TEXT, to, "", 0, 1000, "recipients to try in order, such as {ordering} or #icu, separated by commas")

#define MAIL_RULE_KEYS(X, T)                                                                                 \
    X(T, TEXT, sender, NULL, 1, 64, "the sender that it applies to")                                         \
    X(T, TEXT, subject, NULL, 1, 256,                                                                        \
        "the whole subject, with {key} once, and {word} or {any} for what varies")                           \
    X(T, TEXT, action, NULL, 1, 16,                                                                          \
        "page (replaces the key's page), once (not for a reminder), cancel or routine")

#define RING_KEYS(X, T)                                                                                      \
    X(T, TEXT, account, WP_BRIDGE_RINGER, 1, 64, "the integration that the policy ringer names")             \
    X(T, TEXT, pbx, "", 0, 64, "IP:PORT of the telephone system, or simulated; empty = no calls")            \
    X(T, TEXT, transport, "udp", 1, 16, "udp or tcp")                                                        \
    X(T, TEXT, allow, "", 0, 4000, "numbers that may be dialled, with X for any digit, separated by commas") \
    X(T, TEXT, caller_id, "", 0, 40, "the number that calls come from")                                      \
    X(T, TEXT, domain, "", 0, 255, "domain of SIP addresses; empty = pbx")                                   \
    X(T, TEXT, realm, "", 0, 255, "the only realm whose challenges are answered")                            \
    X(T, TEXT, credentials_file, "", 0, 128, "file in credentials with the SIP user name and password")      \
    X(T, TEXT, local_address, "", 0, 45, "this machine's address for calls; empty = by its route to pbx")    \
    X(T, U32, rtp_port_min, "16384", 1024, 65535, "lowest UDP port for audio")                               \
    X(T, U32, rtp_port_max, "32767", 1024, 65535, "highest UDP port for audio")                              \
    X(T, TEXT, audio, "", 0, 1000, "directory with the site's own recordings; empty = the installed ones")   \
    X(T, BOOL, probe, "true", 0, 1, "check the telephone system with OPTIONS every minute")                  \
    X(T, U32, lines, "4", 1, 64, "calls at the same time")

#define ROUTE_KEYS(X, T)                                                                                     \
    X(T, TEXT, name, NULL, 1, 32, "the name by which a text target selects it")                              \
    X(T, TEXT, method, "POST", 1, 16, "GET, POST or PUT")                                                    \
    X(T, TEXT, url, NULL, 1, 2000, "template of the URL")                                                    \
    X(T, TEXT, headers, "", 0, 2000, "templates of headers, NAME: VALUE, separated by commas")               \
    X(T, TEXT, content_type, "", 0, 128, "media type of the body: a form, JSON or XML")                      \
    X(T, TEXT, body, "", 0, 4000, "template of the body")                                                    \
    X(T, TEXT, credentials_file, "", 0, 128, "file in credentials with a user name and password, or a key")  \
    X(T, TEXT, expect, "", 0, 200, "text that the response must contain; empty = any with status 2xx")       \
    X(T, TEXT, ca, "", 0, 4000, "CA (PEM) of the server; empty = the system's")

#define CONFIG struct wp_bridge_config
#define SENDER struct wp_bridge_sender_config
#define RULE struct wp_bridge_hl7_rule
#define MAIL_RULE struct wp_mail_rule
#define RING struct wp_ring_config
#define ROUTE struct wp_ring_route_config
#define FIELDS(name, KEYS, T)                                                                                \
    static const cyaml_schema_field_t name##_fields[] = {KEYS(WP_CONFIG_FIELD, T) CYAML_FIELD_END}
#define SECTION_FIELDS(name, KEYS) FIELDS(name, KEYS, typeof(((CONFIG *)0)->name))
#define SECTION(name) CYAML_FIELD_MAPPING(#name, CYAML_FLAG_OPTIONAL, CONFIG, name, name##_fields)
#define SEQUENCE(name, schema, max)                                                                          \
    CYAML_FIELD_SEQUENCE(#name, CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, CONFIG, name, &(schema), 0, max)

SECTION_FIELDS(gateways, GATEWAY_KEYS);
SECTION_FIELDS(listen, LISTEN_KEYS);
SECTION_FIELDS(tls, TLS_KEYS);
SECTION_FIELDS(smtp, SMTP_KEYS);
SECTION_FIELDS(management, WP_CONFIG_MANAGEMENT);
SECTION_FIELDS(limits, LIMIT_KEYS);
FIELDS(sender, SENDER_KEYS, SENDER);
FIELDS(rule, RULE_KEYS, RULE);
static const cyaml_schema_value_t sender_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, SENDER, sender_fields)};
static const cyaml_schema_value_t rule_schema = {CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, RULE, rule_fields)};
FIELDS(mail_rule, MAIL_RULE_KEYS, MAIL_RULE);
static const cyaml_schema_value_t mail_rule_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, MAIL_RULE, mail_rule_fields)};
FIELDS(route, ROUTE_KEYS, ROUTE);
static const cyaml_schema_value_t route_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, ROUTE, route_fields)};
static const cyaml_schema_field_t ring_fields[] = {
    CYAML_FIELD_SEQUENCE("routes", CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, RING, routes, &route_schema, 0,
        WP_CONFIG_ITEMS_MAX),
    RING_KEYS(WP_CONFIG_FIELD, RING) CYAML_FIELD_END};
static const cyaml_schema_field_t root_fields[] = {SECTION(gateways), SECTION(listen), SECTION(tls),
    SECTION(smtp), SECTION(management), SECTION(limits), SECTION(ring),
    SEQUENCE(senders, sender_schema, WP_CONFIG_ITEMS_MAX),
    SEQUENCE(hl7_rules, rule_schema, WP_CONFIG_ITEMS_MAX),
    SEQUENCE(mail_rules, mail_rule_schema, WP_CONFIG_ITEMS_MAX),
    ROOT_KEYS(WP_CONFIG_FIELD, CONFIG) CYAML_FIELD_END};
static const cyaml_schema_value_t schema = {CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, CONFIG, root_fields)};

#define ROW(T, type, name, default_text, min, max, help)                                                     \
    {"", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, name), NULL, 0},
/* NOLINTBEGIN(bugprone-macro-parentheses): a member designator takes none. */
#define SECTION_ROW(section, type, name, default_text, min, max, help)                                       \
    {#section, #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(CONFIG, section.name), NULL,  \
        0},
/* NOLINTEND(bugprone-macro-parentheses) */
#define LIST_ROW(name, items, help)                                                                          \
    {"", #name, WP_CONFIG_LIST, "", 0, WP_CONFIG_ITEMS_MAX, help, 0, items, WP_CONFIG_COUNT(items)},
static const struct wp_config_row sender_rows[] = {SENDER_KEYS(ROW, SENDER)};
static const struct wp_config_row rule_rows[] = {RULE_KEYS(ROW, RULE)};
static const struct wp_config_row mail_rule_rows[] = {MAIL_RULE_KEYS(ROW, MAIL_RULE)};
static const struct wp_config_row route_rows[] = {ROUTE_KEYS(ROW, ROUTE)};
/* clang-format off */
static const struct wp_config_row rows[] = {
    ROOT_KEYS(ROW, CONFIG)
    GATEWAY_KEYS(SECTION_ROW, gateways)
    LISTEN_KEYS(SECTION_ROW, listen)
    TLS_KEYS(SECTION_ROW, tls)
    LIST_ROW(senders, sender_rows, "the sending systems")
    LIST_ROW(hl7_rules, rule_rows, "the first rule whose conditions all hold applies, before the defaults")
    LIST_ROW(mail_rules, mail_rule_rows, "the first rule that matches the subject of a mail applies")
    SMTP_KEYS(SECTION_ROW, smtp)
    RING_KEYS(SECTION_ROW, ring)
    {"ring", "routes", WP_CONFIG_LIST, "", 0, WP_CONFIG_ITEMS_MAX, "SMS gateways and paging terminals", 0,
        route_rows, WP_CONFIG_COUNT(route_rows)},
    WP_CONFIG_MANAGEMENT(SECTION_ROW, management)
    LIMIT_KEYS(SECTION_ROW, limits)
};
/* clang-format on */
static_assert(WP_CONFIG_COUNT(rows) <= WP_CONFIG_ROWS_MAX, "the guard keeps a line per row");

/* The position of `word` among `words`, which end with NULL; -1 if it is not there. */
[[nodiscard]] static int word_find(struct wp_slice word, const char *const *words)
{
    for (int i = 0; words[i]; i++) {
        if (strlen(words[i]) == word.size && strncasecmp(words[i], (const char *)word.data, word.size) == 0) {
            return i;
        }
    }
    return -1;
}

[[nodiscard]] static int address_check(
    struct wp_config_guard *guard, unsigned line, const char *key, const char *address)
{
    char host[256];
    uint32_t port;
    return !address[0] ||
                   (wp_config_address_split(address, host, sizeof host, &port) && wp_config_host_valid(host))
               ? WP_OK
               : wp_config_guard_fail(guard, line, "\"%s\" must be HOST:PORT, not \"%s\"", key, address);
}

[[nodiscard]] static int gateways_check(struct wp_config_guard *guard, const CONFIG *config)
{
    unsigned line = wp_config_guard_line(guard, "gateways", "addresses");
    unsigned count = 0;
    const char *list = config->gateways.addresses;
    for (struct wp_slice entry; (entry = wp_origin_list_next(&list)).size > 0; count++) {
        char address[300] = "", host[256];
        uint32_t port;
        memcpy(address, entry.data, entry.size < sizeof address ? entry.size : 0);
        if (!wp_config_address_split(address, host, sizeof host, &port) || !wp_config_host_valid(host)) {
            return wp_config_guard_fail(guard, line, "\"addresses\" must list HOST:PORT, not \"%.*s\"",
                (int)entry.size, (const char *)entry.data);
        }
        if (!config->gateways.tls && !wp_config_host_loopback(host)) {
            return wp_config_guard_fail(guard, line, "\"%s\" is not on loopback, so it needs TLS", host);
        }
        /* Otherwise a nurse could read that a call was taken which was never made. */
        if (wp_ring_config_simulates(&config->ring) && !wp_config_host_loopback(host)) {
            return wp_config_guard_fail(guard, wp_config_guard_line(guard, "ring", "pbx"),
                "a simulated telephone system is only for playgrounds, whose gateways are on loopback");
        }
    }
    return count >= 1 && count <= GATEWAYS_MAX
               ? WP_OK
               : wp_config_guard_fail(guard, line, "\"addresses\" must list 1 to %u gateways", GATEWAYS_MAX);
}

[[nodiscard]] static int listeners_check(struct wp_config_guard *guard, const CONFIG *config)
{
    const struct {
        const char *key, *address;
        bool tls;
    } listeners[] = {{"http", config->listen.http, false}, {"https", config->listen.https, true},
        {"mllp", config->listen.mllp, false}, {"mllps", config->listen.mllps, true},
        {"smtp", config->listen.smtp, false}};
    if (!config->tls.certificate[0] != !config->tls.key[0]) {
        return wp_config_guard_fail(guard,
            wp_config_guard_line(guard, "tls", config->tls.key[0] ? "key" : "certificate"),
            "\"tls\" needs both \"certificate\" and \"key\"");
    }
    if (strcmp(config->tls.version_min, "1.2") != 0 && strcmp(config->tls.version_min, "1.3") != 0) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "tls", "version_min"),
            "\"version_min\" must be 1.2 or 1.3, not \"%s\"", config->tls.version_min);
    }
    /* Otherwise mail for outsiders would page their namesakes. */
    if (config->listen.smtp[0] && !config->smtp.domains[0]) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "listen", "smtp"),
            "\"smtp\" needs smtp.domains, the domains that pages are addressed to");
    }
    int error = WP_OK;
    for (size_t i = 0; i < WP_CONFIG_COUNT(listeners) && !error; i++) {
        unsigned line = wp_config_guard_line(guard, "listen", listeners[i].key);
        error = address_check(guard, line, listeners[i].key, listeners[i].address);
        if (!error && listeners[i].tls && listeners[i].address[0] && !config->tls.certificate[0]) {
            error = wp_config_guard_fail(
                guard, line, "\"%s\" needs tls.certificate and tls.key", listeners[i].key);
        }
    }
    return error;
}

[[nodiscard]] static int protocols_parse(struct wp_config_guard *guard, unsigned line, SENDER *sender)
{
    static const char *const names[] = {[WP_BRIDGE_JSON] = "json",
        [WP_BRIDGE_WCTP] = "wctp",
        [WP_BRIDGE_HL7] = "hl7",
        [WP_BRIDGE_SMTP] = "smtp",
        NULL};
    const char *list = sender->protocols;
    for (struct wp_slice entry; (entry = wp_origin_list_next(&list)).size > 0;) {
        int protocol = word_find(entry, names);
        if (protocol < 0) {
            return wp_config_guard_fail(guard, line,
                "\"protocols\" must list json, wctp, hl7 or smtp, not \"%.*s\"", (int)entry.size,
                (const char *)entry.data);
        }
        sender->protocol_set |= 1u << protocol;
    }
    return WP_OK;
}

[[nodiscard]] static int callback_check(struct wp_config_guard *guard, unsigned line, const SENDER *sender)
{
    const char *url = sender->callback_url;
    bool plain = strncasecmp(url, "http://", strlen("http://")) == 0;
    if (url[0] && ((!plain && strncasecmp(url, "https://", strlen("https://")) != 0) || strchr(url, ' '))) {
        return wp_config_guard_fail(guard, line, "\"callback_url\" must be an https:// or http:// URL");
    }
    if (plain && !sender->addresses[0]) {
        return wp_config_guard_fail(
            guard, line, "\"callback_url\" must use https, unless the sender has \"addresses\"");
    }
    if (url[0] && sender->wctp_polling) {
        return wp_config_guard_fail(guard, line, "choose either \"callback_url\" or \"wctp_polling\"");
    }
    return word_find(wp_text_slice(sender->callback_format), (const char *const[]){"json", "wctp", NULL}) >= 0
               ? WP_OK
               : wp_config_guard_fail(guard, line, "\"callback_format\" must be json or wctp");
}

[[nodiscard]] static int hl7_check(struct wp_config_guard *guard, unsigned line, const SENDER *sender)
{
    if ((sender->protocol_set & 1u << WP_BRIDGE_HL7) && !sender->addresses[0] &&
        (sender->mllp[0] || !sender->certificate_name[0])) {
        return wp_config_guard_fail(guard, line, "HL7 has no login, so \"%s\" needs \"addresses\"%s",
            sender->name, sender->mllp[0] ? "" : " or \"certificate_name\"");
    }
    if (sender->hl7_charset[0]) {
        iconv_t trial = iconv_open("UTF-8", sender->hl7_charset);
        if ((intptr_t)trial == -1) {
            return wp_config_guard_fail(
                guard, line, "\"%s\" is not a character set; see iconv --list", sender->hl7_charset);
        }
        iconv_close(trial);
    }
    int error = address_check(guard, line, "mllp", sender->mllp);
    return error ? error : address_check(guard, line, "hl7_ack_address", sender->hl7_ack_address);
}

/* Whether HL7 messages of both would arrive on one listener, with nothing to tell them apart. */
static bool indistinguishable(const SENDER *one, const SENDER *other)
{
    if (!(one->protocol_set & other->protocol_set & 1u << WP_BRIDGE_HL7) || one->mllp[0] || other->mllp[0] ||
        strcmp(one->certificate_name, other->certificate_name) != 0) {
        return false;
    }
    return !one->addresses[0] || !other->addresses[0] ||
           wp_networks_overlap(one->addresses, other->addresses);
}

[[nodiscard]] static int sender_check(struct wp_config_guard *guard, const CONFIG *config, uint32_t index)
{
    SENDER *sender = &config->senders[index];
    unsigned line = wp_config_guard_item_line(guard, "", "senders", index);
    int error = wp_config_item_defaults_set(sender_rows, WP_CONFIG_COUNT(sender_rows), sender);
    error = error ? error : wp_config_check_name(guard, line, "name", sender->name);
    error = error ? error : protocols_parse(guard, line, sender);
    error = error ? error : callback_check(guard, line, sender);
    error = error ? error : hl7_check(guard, line, sender);
    if (error) {
        return error;
    }
    struct wp_slice invalid = wp_networks_find_invalid(sender->addresses);
    if (invalid.size > 0) {
        return wp_config_guard_fail(guard, line,
            "\"addresses\" must list addresses or networks such as 10.0.0.5 or 10.0.1.0/28, not \"%.*s\"",
            (int)invalid.size, (const char *)invalid.data);
    }
    if (sender->certificate_name[0] && !config->tls.client_ca[0]) {
        return wp_config_guard_fail(guard, line, "\"certificate_name\" needs tls.client_ca");
    }
    for (const SENDER *other = config->senders; other < sender; other++) {
        if (strcmp(other->name, sender->name) == 0) {
            return wp_config_guard_fail(guard, line, "the sender \"%s\" is listed twice", sender->name);
        }
        if (indistinguishable(sender, other)) {
            return wp_config_guard_fail(guard, line,
                "HL7 messages of \"%s\" and \"%s\" cannot be told apart; give one its own \"mllp\" port",
                other->name, sender->name);
        }
    }
    return WP_OK;
}

struct wp_slice wp_bridge_list_next(const char **list)
{
    const char *entry = *list + strspn(*list, ", \t\r\n");
    size_t size = strcspn(entry, ",\t\r\n");
    *list = entry + size;
    while (size > 0 && entry[size - 1] == ' ') {
        size--;
    }
    return wp_slice(entry, size);
}

bool wp_bridge_hl7_recipient_parse(struct wp_slice entry, struct wp_bridge_hl7_recipient *ret_recipient)
{
    static const char *const names[] = {[WP_BRIDGE_HL7_ORDERING] = "{ordering}",
        [WP_BRIDGE_HL7_ATTENDING] = "{attending}",
        [WP_BRIDGE_HL7_COPIES] = "{copies}",
        [WP_BRIDGE_HL7_PARTICIPANT] = "{participant}",
        [WP_BRIDGE_HL7_BED] = "{bed}",
        [WP_BRIDGE_HL7_ROOM] = "{room}",
        [WP_BRIDGE_HL7_UNIT] = "{unit}",
        NULL};
    const uint8_t *open = memchr(entry.data, '{', entry.size), *close = memrchr(entry.data, '}', entry.size);
    if (!open || !close || close < open) {
        *ret_recipient =
            (struct wp_bridge_hl7_recipient){.before = entry, .party = WP_BRIDGE_HL7_PARTY_COUNT};
        return !open && !close;
    }
    int party = word_find(wp_slice(open, (size_t)(close + 1 - open)), names);
    if (party >= 0) {
        *ret_recipient = (struct wp_bridge_hl7_recipient){wp_slice(entry.data, (size_t)(open - entry.data)),
            wp_slice(close + 1, (size_t)(entry.data + entry.size - close - 1)),
            (enum wp_bridge_hl7_party)party};
    }
    return party >= 0;
}

[[nodiscard]] static int rule_lists_check(struct wp_config_guard *guard, unsigned line, const RULE *rule)
{
    const char *list = rule->type;
    for (struct wp_slice type;
        strcasecmp(rule->lane, "none") != 0 && (type = wp_bridge_list_next(&list)).size > 0;) {
        if (word_find(type, (const char *const[]){"ORU^R01", "ORU^R30", "ORU^R31", "ORU^R32", "OUL^R22",
                                "ORU^R40", NULL}) < 0) {
            return wp_config_guard_fail(guard, line,
                "only ORU^R01, ORU^R30 to R32, OUL^R22 and ORU^R40 can page, not \"%.*s\"", (int)type.size,
                (const char *)type.data);
        }
    }
    unsigned count = 0;
    list = rule->to;
    for (struct wp_slice entry; (entry = wp_bridge_list_next(&list)).size > 0; count++) {
        struct wp_bridge_hl7_recipient recipient;
        if (entry.size > RECIPIENT_SIZE_MAX || !wp_bridge_hl7_recipient_parse(entry, &recipient)) {
            return wp_config_guard_fail(guard, line,
                "a recipient has up to 128 bytes and at most one of {ordering}, {attending}, {copies}, "
                "{participant}, {bed}, {room} and {unit}, unlike \"%.*s\"",
                (int)entry.size, (const char *)entry.data);
        }
    }
    return count <= WP_BRIDGE_HL7_RECIPIENTS_MAX
               ? WP_OK
               : wp_config_guard_fail(
                     guard, line, "\"to\" may list at most %u recipients", WP_BRIDGE_HL7_RECIPIENTS_MAX);
}

[[nodiscard]] static int rule_check(struct wp_config_guard *guard, const CONFIG *config, uint32_t index)
{
    RULE *rule = &config->hl7_rules[index];
    unsigned line = wp_config_guard_item_line(guard, "", "hl7_rules", index);
    int error = wp_config_item_defaults_set(rule_rows, WP_CONFIG_COUNT(rule_rows), rule);
    if (error) {
        return error;
    }
    if (word_find(wp_text_slice(rule->lane),
            (const char *const[]){"routine", "urgent", "stat", "none", NULL}) < 0) {
        return wp_config_guard_fail(guard, line, "\"lane\" must be routine, urgent, stat or none");
    }
    const char *list = rule->sender;
    for (struct wp_slice name; (name = wp_bridge_list_next(&list)).size > 0;) {
        bool known = false;
        for (uint32_t i = 0; i < config->senders_count; i++) {
            known = known || wp_slice_equal(name, wp_text_slice(config->senders[i].name));
        }
        if (!known) {
            return wp_config_guard_fail(
                guard, line, "\"%.*s\" is not one of the senders", (int)name.size, (const char *)name.data);
        }
    }
    return rule_lists_check(guard, line, rule);
}

static bool sends_mail(const CONFIG *config, const char *name)
{
    for (uint32_t i = 0; i < config->senders_count; i++) {
        if (strcmp(config->senders[i].name, name) == 0) {
            return config->senders[i].protocol_set & 1u << WP_BRIDGE_SMTP;
        }
    }
    return false;
}

/* Returns NULL, or why a rule that is valid by itself cannot work among the others. */
static const char *mail_rule_conflict(const CONFIG *config, const MAIL_RULE *rule)
{
    unsigned counts[WP_MAIL_ROUTINE + 1] = {0};
    for (const MAIL_RULE *other = config->mail_rules; other < config->mail_rules + config->mail_rules_count;
        other++) {
        if (strcmp(other->sender, rule->sender) != 0) {
            continue;
        }
        if (other < rule && strcmp(other->subject, rule->subject) == 0) {
            return "an earlier rule of this sender has the same \"subject\"";
        }
        counts[other->kind]++;
    }
    if (rule->kind == WP_MAIL_ONCE && counts[WP_MAIL_CANCEL] == 0) {
        return "\"once\" needs a rule with \"action: cancel\", or a problem that returns would not page";
    }
    if (rule->kind == WP_MAIL_ONCE && counts[WP_MAIL_ONCE] > WP_MAIL_ONCE_RULES_MAX) {
        return "a sender can have at most 9 rules with \"action: once\"";
    }
    if (rule->kind == WP_MAIL_CANCEL && counts[WP_MAIL_PAGE] + counts[WP_MAIL_ONCE] == 0) {
        return "there is nothing to cancel; add a rule with \"action: page\" for this sender";
    }
    return NULL;
}

[[nodiscard]] static int mail_rules_check(struct wp_config_guard *guard, const CONFIG *config)
{
    for (uint32_t i = 0; i < config->mail_rules_count; i++) {
        MAIL_RULE *rule = &config->mail_rules[i];
        unsigned line = wp_config_guard_item_line(guard, "", "mail_rules", i);
        if (!sends_mail(config, rule->sender)) {
            return wp_config_guard_fail(
                guard, line, "\"%s\" is not a sender with the protocol smtp", rule->sender);
        }
        const char *mistake = wp_mail_rule_check(rule);
        if (mistake) {
            return wp_config_guard_fail(guard, line, "%s", mistake);
        }
    }
    for (uint32_t i = 0; i < config->mail_rules_count; i++) {
        const char *conflict = mail_rule_conflict(config, &config->mail_rules[i]);
        if (conflict) {
            return wp_config_guard_fail(
                guard, wp_config_guard_item_line(guard, "", "mail_rules", i), "%s", conflict);
        }
    }
    return WP_OK;
}

[[nodiscard]] static int ring_check(struct wp_config_guard *guard, const CONFIG *config)
{
    const RING *ring = &config->ring;
    for (uint32_t i = 0; i < ring->routes_count; i++) {
        WP_TRY(wp_config_item_defaults_set(route_rows, WP_CONFIG_COUNT(route_rows), &ring->routes[i]));
    }
    for (uint32_t i = 0; wp_ring_config_enabled(ring) && i < config->senders_count; i++) {
        if (strcmp(config->senders[i].name, ring->account) == 0) {
            return wp_config_guard_fail(guard, wp_config_guard_item_line(guard, "", "senders", i),
                "\"%s\" is ring.account, so it cannot also be a sender", ring->account);
        }
    }
    return wp_ring_config_check(guard, ring);
}

/* A name such as EST is in the database, but has no summer time. */
[[nodiscard]] static int time_zone_check(struct wp_config_guard *guard, const char *name)
{
    char found[WP_TIME_ZONE_NAME_SIZE];
    if (!name[0] || ((strchr(name, '/') || strcmp(name, "UTC") == 0) && wp_time_zone_find(name, found))) {
        return WP_OK;
    }
    return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "time_zone"),
        "\"time_zone\" must be a name such as America/New_York, not \"%s\"; see timedatectl list-timezones",
        name);
}

[[nodiscard]] static int bridge_check(struct wp_config_guard *guard, const void *loaded)
{
    const CONFIG *config = loaded;
    int error = wp_config_check_name(guard, wp_config_guard_line(guard, "", "node"), "node", config->node);
    error = error ? error : wp_config_check_log_level(guard, config->log_level);
    error = error ? error : gateways_check(guard, config);
    error = error ? error : listeners_check(guard, config);
    if (!error && config->senders_count > SENDERS_MAX) {
        error = wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "senders"),
            "a bridge has at most %u senders", SENDERS_MAX);
    }
    for (uint32_t i = 0; i < config->senders_count && !error; i++) {
        error = sender_check(guard, config, i);
    }
    for (uint32_t i = 0; i < config->hl7_rules_count && !error; i++) {
        error = rule_check(guard, config, i);
    }
    WP_TRY(error);
    WP_TRY(time_zone_check(guard, config->time_zone));
    WP_TRY(mail_rules_check(guard, config));
    WP_TRY(ring_check(guard, config));
    return wp_config_check_management(guard, config->management.address, config->management.allow_remote);
}

const struct wp_config_kind wp_config_bridge_kind = {
    "wardpost-bridge", rows, WP_CONFIG_COUNT(rows), &schema, bridge_check, true};

int wp_bridge_config_load(const char *path, CONFIG **ret_config, char *ret_text, size_t text_size)
{
    return wp_config_load(&wp_config_bridge_kind, path, (void **)ret_config, ret_text, text_size);
}

int wp_bridge_config_parse(const char *content, CONFIG **ret_config, char *ret_text, size_t text_size)
{
    return wp_config_parse(&wp_config_bridge_kind, content, strlen(content), "bridge.yaml",
        (void **)ret_config, ret_text, text_size);
}

void wp_bridge_config_free(CONFIG **config)
{
    wp_config_free(&wp_config_bridge_kind, (void **)config);
}
