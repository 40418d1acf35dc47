/* The only file that uses libldap. */
#include "ctl/directory/connection.h"

#include <ldap.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ca_bundle.h"
#include "ctl/command.h"
#include "ctl/directory/entry.h"
#include "proto/schema.h"

#define ENTRIES_MAX 500000U /* Of one search, and members of one group. */

struct ctl_ldap {
    LDAP *handle;
    const struct wp_directory_config *config;
    struct timeval timeout;
    struct ldap_conncb on_connect;
};

struct search {
    const char *base, *filter;
    const char *const *attributes;
    ctl_entry_fn *each;
    void *context;
    struct berval cookie; /* Of the next page. */
    unsigned count;       /* Entries and pages so far. */
};

static const char *advice_for(int code)
{
    switch (code) {
    case LDAP_SERVER_DOWN:
    case LDAP_CONNECT_ERROR:
        return "; check that the server is reachable and offers TLS 1.2 or later, that its certificate "
               "names the host in url, and that ca_file has its CA";
    case LDAP_INVALID_CREDENTIALS:
        return "; check bind_dn and password_file";
    case LDAP_ADMINLIMIT_EXCEEDED:
        return "; lower page_size, index memberOf, or lift the account's limits (OpenLDAP: "
               "size.prtotal=unlimited size.unchecked=unlimited)";
    case LDAP_SIZELIMIT_EXCEEDED:
        return "; lower page_size, or lift the account's limit on paged searches (OpenLDAP: "
               "size.prtotal=unlimited)";
    case LDAP_NO_SUCH_OBJECT:
    case LDAP_REFERRAL:
        return "; check that this server has the entry, and that bind_dn may read it";
    default:
        return "";
    }
}

static bool is_down(int code)
{
    return code == LDAP_SERVER_DOWN || code == LDAP_CONNECT_ERROR || code == LDAP_TIMEOUT ||
           code == LDAP_BUSY || code == LDAP_UNAVAILABLE;
}

[[nodiscard]] static int fail(const struct ctl_ldap *ldap, int code, const char *action, const char *object)
{
    char *diagnostic = NULL;
    char detail[CTL_ENTRY_TEXT_SIZE];
    char shown[CTL_ENTRY_TEXT_SIZE];
    ldap_get_option(ldap->handle, LDAP_OPT_DIAGNOSTIC_MESSAGE, (void *)&diagnostic);
    ctl_entry_shown(diagnostic && strcmp(diagnostic, "(unknown error code)") != 0 ? diagnostic : "", detail);
    ldap_memfree(diagnostic);
    return ctl_fail(is_down(code) ? CTL_UNAVAILABLE : CTL_REFUSED, "cannot %s %s: %s%s%s%s", action,
        ctl_entry_shown(object, shown), ldap_err2string(code), detail[0] ? ": " : "", detail,
        advice_for(code));
}

/* With GnuTLS, libldap ignores LDAP_OPT_X_TLS_PROTOCOL_MIN (ldap.conf(5)), so the version is checked before
 * anything is sent. GnuTLS calls it "TLS1.2", and OpenSSL "TLSv1.2". */
static bool tls_is_current(LDAP *handle)
{
    char *name = NULL;
    ldap_get_option(handle, LDAP_OPT_X_TLS_VERSION, (void *)&name);
    bool current = name && strncmp(name, "TLS", 3) == 0 && strcmp(name + strspn(name, "TLSv"), "1.2") >= 0;
    ldap_memfree(name);
    return current;
}

[[nodiscard]] static int tls_configure(const struct ctl_ldap *ldap)
{
    const int verify = LDAP_OPT_X_TLS_HARD;
    const int version = LDAP_OPT_X_TLS_PROTOCOL_TLS1_2;
    const int server = 0;
    struct wp_input_copy copy;
    const char *ca_file = ldap->config->ca_file;
    if (!ca_file[0]) {
        ca_file = wp_ca_bundle_path();
    }
    const char *path = wp_input_copy_open(ca_file, &copy);
    bool failed = ldap_set_option(ldap->handle, LDAP_OPT_X_TLS_REQUIRE_CERT, &verify) ||
                  ldap_set_option(ldap->handle, LDAP_OPT_X_TLS_PROTOCOL_MIN, &version) ||
                  ldap_set_option(ldap->handle, LDAP_OPT_X_TLS_CACERTFILE, path) ||
                  ldap_set_option(ldap->handle, LDAP_OPT_X_TLS_NEWCTX, &server);
    wp_input_copy_close(&copy);
    if (failed) {
        return ctl_fail(CTL_IO, "cannot load certificates in PEM format from %s", ca_file);
    }
    return CTL_OK;
}

/* libldap 2.5 applies its timeouts neither to a TLS handshake nor to the rest of a TLS record. */
static volatile sig_atomic_t handshake_fd = -1;

static void handshake_abort(int number)
{
    (void)number;
    shutdown(handshake_fd, SHUT_RDWR);
}

[[nodiscard]] static int connected(LDAP *handle, Sockbuf *buffer, LDAPURLDesc *server,
    struct sockaddr *address, struct ldap_conncb *callback)
{
    const struct ctl_ldap *ldap = callback->lc_arg;
    ber_socket_t fd;
    (void)handle;
    (void)server;
    (void)address;
    ber_sockbuf_ctrl(buffer, LBER_SB_OPT_GET_FD, &fd);
    handshake_fd = fd;
    alarm(ldap->config->timeout_s);
    return setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &ldap->timeout, sizeof ldap->timeout);
}

static void disconnected(LDAP *handle, Sockbuf *buffer, struct ldap_conncb *callback)
{
    (void)handle;
    (void)buffer;
    (void)callback;
}

[[nodiscard]] static int session_begin(
    struct ctl_ldap *ldap, const char *url, const struct wp_input *password)
{
    const struct wp_directory_config *config = ldap->config;
    const int version = LDAP_VERSION3;
    ldap->on_connect = (struct ldap_conncb){connected, disconnected, ldap};
    if (ldap_initialize(&ldap->handle, url) ||
        ldap_set_option(ldap->handle, LDAP_OPT_PROTOCOL_VERSION, &version) ||
        ldap_set_option(ldap->handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) ||
        ldap_set_option(ldap->handle, LDAP_OPT_NETWORK_TIMEOUT, &ldap->timeout) ||
        ldap_set_option(ldap->handle, LDAP_OPT_TIMEOUT, &ldap->timeout) ||
        ldap_set_option(ldap->handle, LDAP_OPT_CONNECT_CB, &ldap->on_connect)) {
        return ctl_fail(CTL_REFUSED, "\"%s\" is not a valid LDAP URL", url);
    }
    int status = tls_configure(ldap);
    if (status) {
        return status;
    }
    int code = strncasecmp(url, "ldaps:", 6) == 0 ? ldap_connect(ldap->handle)
                                                  : ldap_start_tls_s(ldap->handle, NULL, NULL);
    alarm(0);
    if (code || !ldap_tls_inplace(ldap->handle)) {
        return fail(
            ldap, code > 0 || code == LDAP_TIMEOUT ? code : LDAP_CONNECT_ERROR, "start TLS with", url);
    }
    if (!tls_is_current(ldap->handle)) {
        return ctl_fail(CTL_UNAVAILABLE, "cannot start TLS with %s: it does not offer TLS 1.2 or later", url);
    }
    struct berval secret = {password->size, password->text};
    code = ldap_sasl_bind_s(ldap->handle, config->bind_dn, LDAP_SASL_SIMPLE, &secret, NULL, NULL, NULL);
    return code ? fail(ldap, code, "sign in as", config->bind_dn) : CTL_OK;
}

int ctl_ldap_open(const struct wp_directory_config *config, const char *url, const struct wp_input *password,
    struct ctl_ldap **ret_ldap)
{
    struct ctl_ldap *ldap = calloc(1, sizeof *ldap);
    /* No ldap.conf, .ldaprc or variable may weaken the settings. */
    if (!ldap || setenv("LDAPNOINIT", "1", 1)) {
        free(ldap);
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGALRM, handshake_abort);
    ldap->config = config;
    ldap->timeout.tv_sec = config->timeout_s;
    int status = session_begin(ldap, url, password);
    if (status) {
        ctl_ldap_close(&ldap);
    } else {
        *ret_ldap = ldap;
    }
    return status;
}

void ctl_ldap_close(struct ctl_ldap **ldap)
{
    if (*ldap && (*ldap)->handle) {
        ldap_unbind_ext((*ldap)->handle, NULL, NULL);
    }
    free(*ldap);
    *ldap = NULL;
}

static bool attribute_add(json_t *entry, struct berval name, const struct berval *values)
{
    char *key = strndup(name.bv_val, name.bv_len);
    json_t *list = json_array();
    bool complete = key && list;
    for (; complete && values && values->bv_val; values++) {
        complete = json_array_append_new(list, json_stringn_nocheck(values->bv_val, values->bv_len)) == 0;
    }
    if (complete) {
        wp_address_lower(key);
        complete = json_object_set_nocheck(entry, key, list) == 0;
    }
    json_decref(list);
    free(key);
    return complete;
}

/* Returns NULL rather than a part of the entry. */
static json_t *entry_convert(const struct ctl_ldap *ldap, LDAPMessage *message)
{
    char dn_name[] = "dn";
    BerElement *reader = NULL;
    struct berval dn[2] = {{0}};
    json_t *entry = json_object();
    bool complete = ldap_get_dn_ber(ldap->handle, message, &reader, dn) == LDAP_SUCCESS && dn[0].bv_val &&
                    attribute_add(entry, (struct berval){2, dn_name}, dn);
    for (bool more = true; complete && more;) {
        struct berval name = {0};
        struct berval *values = NULL;
        complete = ldap_get_attribute_ber(ldap->handle, message, reader, &name, &values) == LDAP_SUCCESS;
        more = name.bv_val != NULL;
        complete = complete && (!more || attribute_add(entry, name, values));
        ber_memfree(values);
    }
    ber_free(reader, 0);
    if (!complete) {
        json_decref(entry);
    }
    return complete ? entry : NULL;
}

[[nodiscard]] static int request(struct ctl_ldap *ldap, const char *base, int scope, const char *filter,
    const char *const *attributes, LDAPControl *control, int limit, LDAPMessage **ret_result)
{
    char **names; /* libldap only reads them. */
    memcpy((void *)&names, (const void *)&attributes, sizeof names);
    return ldap_search_ext_s(ldap->handle, base, scope, filter, names, 0, (LDAPControl *[]){control, NULL},
        NULL, &ldap->timeout, limit, ret_result);
}

int ctl_ldap_read(struct ctl_ldap *ldap, const char *dn, const char *const *attributes, json_t **ret_entry)
{
    LDAPMessage *result = NULL;
    int code =
        request(ldap, dn, LDAP_SCOPE_BASE, "(objectClass=*)", attributes, NULL, LDAP_NO_LIMIT, &result);
    LDAPMessage *found = code ? NULL : ldap_first_entry(ldap->handle, result);
    *ret_entry = found ? entry_convert(ldap, found) : NULL;
    code = found && !*ret_entry ? LDAP_DECODING_ERROR : code;
    ldap_msgfree(result);
    if (code == LDAP_REFERRAL && strcmp(ldap->config->referrals, "ignore") == 0) {
        *ret_entry = json_object();
    }
    bool absent = code == LDAP_NO_SUCH_OBJECT || code == LDAP_REFERRAL || code == LDAP_INVALID_DN_SYNTAX;
    return code && !absent ? fail(ldap, code, "read", dn) : CTL_OK;
}

json_t *ctl_ldap_term(const char *attribute, const char *value)
{
    struct berval escaped = {0};
    ldap_bv2escaped_filter_value(&(struct berval){strlen(value), wp_lend_text(value)}, &escaped);
    json_t *term = json_sprintf("(%s=%s)", attribute, escaped.bv_val ? escaped.bv_val : "");
    ber_memfree(escaped.bv_val);
    return term;
}

int ctl_ldap_find(struct ctl_ldap *ldap, const char *base, json_t *filter, const char *attribute, int limit,
    json_t **ret_entries)
{
    LDAPMessage *result = NULL;
    int code = request(ldap, base, LDAP_SCOPE_SUBTREE, json_string_value(filter),
        (const char *const[]){attribute, NULL}, NULL, limit, &result);
    json_decref(filter);
    if (is_down(code) || (code && limit == LDAP_NO_LIMIT)) {
        ldap_msgfree(result);
        return fail(ldap, code, "search", base);
    }
    *ret_entries = json_array();
    LDAPMessage *at = result ? ldap_first_entry(ldap->handle, result) : NULL;
    for (; at; at = ldap_next_entry(ldap->handle, at)) {
        json_array_append_new(*ret_entries, entry_convert(ldap, at));
    }
    ldap_msgfree(result);
    return CTL_OK;
}

/* The root of every Active Directory domain refers to these partitions, which hold no people. */
static bool is_system_partition(const char *url)
{
    return strcasestr(url, "/DC=DomainDnsZones,") || strcasestr(url, "/DC=ForestDnsZones,") ||
           strcasestr(url, "/CN=Configuration,");
}

[[nodiscard]] static int references_check(const struct ctl_ldap *ldap, LDAPMessage *result)
{
    int status = CTL_OK;
    LDAPMessage *at =
        strcmp(ldap->config->referrals, "ignore") ? ldap_first_reference(ldap->handle, result) : NULL;
    for (; at && !status; at = ldap_next_reference(ldap->handle, at)) {
        char **urls = NULL;
        char shown[CTL_ENTRY_TEXT_SIZE];
        ldap_parse_reference(ldap->handle, at, &urls, NULL, 0);
        if (!urls || !urls[0] || !is_system_partition(urls[0])) {
            status = ctl_fail(CTL_REFUSED,
                "the answer is incomplete: a part of it is at %s; choose a narrower base, or set referrals: "
                "ignore",
                ctl_entry_shown(urls ? urls[0] : "", shown));
        }
        ber_memvfree((void **)urls);
    }
    return status;
}

/* A server that does not page omits the control from its only answer. */
[[nodiscard]] static int cookie_parse(const struct ctl_ldap *ldap, struct search *search, LDAPMessage *result)
{
    LDAPControl **controls = NULL;
    ber_int_t estimate;
    bool first = search->cookie.bv_len == 0;
    ber_memfree(search->cookie.bv_val);
    search->cookie = (struct berval){0};
    int code = ldap_parse_result(ldap->handle, result, NULL, NULL, NULL, NULL, &controls, 0);
    LDAPControl *paging = code ? NULL : ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, NULL);
    if (paging) {
        code = ldap_parse_pageresponse_control(ldap->handle, paging, &estimate, &search->cookie);
    }
    ldap_controls_free(controls);
    return code || paging || first ? code : LDAP_CONTROL_NOT_FOUND;
}

[[nodiscard]] static int page_read(struct ctl_ldap *ldap, struct search *search)
{
    LDAPControl *paging = NULL;
    LDAPMessage *result = NULL;
    int code = ldap_create_page_control(
        ldap->handle, (ber_int_t)ldap->config->page_size, &search->cookie, 0, &paging);
    code = code ? code
                : request(ldap, search->base, LDAP_SCOPE_SUBTREE, search->filter, search->attributes, paging,
                      LDAP_NO_LIMIT, &result);
    ldap_control_free(paging);
    code = code ? code : cookie_parse(ldap, search, result);
    int status = code ? fail(ldap, code, "search", search->base) : references_check(ldap, result);
    LDAPMessage *at = status ? NULL : ldap_first_entry(ldap->handle, result);
    for (; at && !status; at = ldap_next_entry(ldap->handle, at)) {
        json_t *entry = entry_convert(ldap, at);
        status = entry ? search->each(entry, search->context)
                       : fail(ldap, LDAP_DECODING_ERROR, "search", search->base);
        json_decref(entry);
        search->count++;
    }
    ldap_msgfree(result);
    if (!status && search->count++ > ENTRIES_MAX) {
        status = ctl_fail(CTL_REFUSED, "%s has more than %u matching entries", search->base, ENTRIES_MAX);
    }
    return status;
}

int ctl_ldap_search(struct ctl_ldap *ldap, const char *base, const char *filter,
    const char *const *attributes, ctl_entry_fn *each, void *context)
{
    struct search search = {
        .base = base, .filter = filter, .attributes = attributes, .each = each, .context = context};
    int status;
    do {
        status = page_read(ldap, &search);
    } while (!status && search.cookie.bv_len > 0);
    ber_memfree(search.cookie.bv_val);
    return status;
}

/* The values of the entry's attribute "member;range=...", and its name. NULL if it has none. */
static json_t *range_find(json_t *entry, const char **ret_name)
{
    json_t *values;
    json_object_foreach(entry, *ret_name, values)
    {
        if (strncmp(*ret_name, "member;range=", 13) == 0) {
            return values;
        }
    }
    return NULL;
}

/* Each range after the first begins with the last member that is known. If that is another one, the group has
 * changed meanwhile, and a member may have been missed. */
static bool range_append(json_t *members, json_t *entry, uint32_t *ret_high)
{
    const char *name;
    uint32_t low;
    size_t known = json_array_size(members);
    json_t *values = range_find(entry, &name);
    if (!values || !ctl_range_parse(name, &low, ret_high) || low != (known ? known - 1 : 0) ||
        (known && !json_equal(json_array_get(values, 0), json_array_get(members, low)))) {
        return false;
    }
    for (size_t i = known ? 1 : 0; i < json_array_size(values); i++) {
        json_array_append(members, json_array_get(values, i));
    }
    size_t count = json_array_size(members);
    return *ret_high == CTL_RANGE_END ||
           (count == *ret_high + (size_t)1 && count > known && count < ENTRIES_MAX);
}

int ctl_ldap_members_complete(struct ctl_ldap *ldap, json_t *group)
{
    const char *name;
    if (!range_find(group, &name)) {
        return CTL_OK;
    }
    json_t *members = json_array();
    uint32_t high = 0;
    int status = CTL_OK;
    bool sound = range_append(members, group, &high);
    while (sound && high != CTL_RANGE_END) {
        char next[64];
        json_t *part = NULL;
        (void)snprintf(next, sizeof next, "member;range=%u-%u", high, high + ldap->config->page_size - 1);
        status = ctl_ldap_read(ldap, ctl_entry_first(group, "dn"), (const char *const[]){next, NULL}, &part);
        sound = range_append(members, part, &high);
        json_decref(part);
    }
    json_object_set_new(group, "member", members);
    char shown[CTL_ENTRY_TEXT_SIZE];
    return sound || status
               ? status
               : ctl_fail(CTL_TEMPORARY, "the members of %s are incomplete, or changed while they were read",
                     ctl_entry_shown(ctl_entry_first(group, "dn"), shown));
}
