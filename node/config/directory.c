/* The keys of directory.yaml and their checks. */
#include "node/config/directory.h"

#include <string.h>
#include <strings.h>

#include "base/duration.h"
#include "base/error.h"
#include "node/config/load.h"
#include "proto/address.h"

/* The columns are those of table.h. */
#define ROOT_KEYS(X, T)                                                                                      \
    X(T, TEXT, url, NULL, 1, 1000, "ldaps://HOST, or ldap://HOST for StartTLS; several with spaces")         \
    X(T, TEXT, ca_file, "", 0, 2000, "the CA of the server's certificate; empty = the system's CAs")         \
    X(T, TEXT, bind_dn, NULL, 1, 1000, "the account that reads the directory")                               \
    X(T, TEXT, password_file, NULL, 1, 2000, "its password")                                                 \
    X(T, TEXT, base, NULL, 1, 1000, "where the people are")                                                  \
    X(T, TEXT, people_filter, "", 0, 4000, "which of them are users")                                        \
    X(T, TEXT, teams_base, "", 0, 1000, "where the groups are that become teams")                            \
    X(T, TEXT, teams_filter, "", 0, 4000, "which of them do")                                                \
    X(T, TEXT, teams_prefix, "", 0, 64, "removed from the names of groups")                                  \
    X(T, TEXT, deactivate_after, "14d", 1, 16, "time from a leaver's lock to the deactivation, or never")    \
    X(T, TEXT, referrals, "refuse", 1, 16, "refuse or ignore an answer that refers to another server")       \
    X(T, TEXT, ring_text_route, "", 0, 64, "the route for values of attributes.ring_text that name none")    \
    X(T, U32, leave_percent, "5", 0, 100, "share of the people that may leave in one sync")                  \
    X(T, U32, page_size, "500", 2, 1000, "entries in a page, and members in a range")                        \
    X(T, U32, timeout_s, "30", 1, 600, "time for each answer of the server")

#define ATTRIBUTE_KEYS(X, T)                                                                                 \
    X(T, TEXT, user, "", 0, 64, "the username")                                                              \
    X(T, TEXT, name, "", 0, 64, "the display name, or none")                                                 \
    X(T, TEXT, title, "", 0, 64, "the job title, or none")                                                   \
    X(T, TEXT, department, "", 0, 64, "the department, or none")                                             \
    X(T, TEXT, phone, "", 0, 64, "the telephone number, or none")                                            \
    X(T, TEXT, ring_call, "none", 1, 64, "the number that an unanswered STAT calls, or none")                \
    X(T, TEXT, ring_text, "none", 1, 64, "the pager or SMS number that it texts, or none")

static const cyaml_schema_field_t attribute_fields[] = {
    ATTRIBUTE_KEYS(WP_CONFIG_FIELD, typeof(((struct wp_directory_config *)0)->attributes)) CYAML_FIELD_END};
static const cyaml_schema_field_t root_fields[] = {
    CYAML_FIELD_MAPPING(
        "attributes", CYAML_FLAG_OPTIONAL, struct wp_directory_config, attributes, attribute_fields),
    ROOT_KEYS(WP_CONFIG_FIELD, struct wp_directory_config) CYAML_FIELD_END};
static const cyaml_schema_value_t schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct wp_directory_config, root_fields)};

#define ROW(T, type, name, default_text, min, max, help)                                                     \
    {"", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, name), NULL, 0},
#define ATTRIBUTE_ROW(T, type, name, default_text, min, max, help)                                           \
    {"attributes", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, attributes.name),      \
        NULL, 0},
static const struct wp_config_row rows[] = {
    ROOT_KEYS(ROW, struct wp_directory_config) ATTRIBUTE_KEYS(ATTRIBUTE_ROW, struct wp_directory_config)};

[[nodiscard]] static int key_fail(struct wp_config_guard *guard, const char *key, const char *rule)
{
    return wp_config_guard_fail(guard, wp_config_guard_line(guard, "", key), "\"%s\" must be %s", key, rule);
}

/* All servers have one scheme, because it decides how TLS begins. Without a host, libldap would choose one.
 */
static bool urls_valid(const char *list)
{
    const char *scheme = strncasecmp(list, "ldaps:", 6) == 0 ? "ldaps://" : "ldap://";
    for (const char *at = list; *at; at += strspn(at, " ,")) {
        if (strncasecmp(at, scheme, strlen(scheme)) != 0 || strcspn(at + strlen(scheme), " ,/:") == 0) {
            return false;
        }
        at += strcspn(at, " ,");
    }
    return true;
}

/* A filter is joined to another, so it must be one parenthesised term. */
static bool filter_valid(const char *filter)
{
    int depth = 0;
    for (const char *at = filter; *at; at++) {
        depth += (*at == '(') - (*at == ')');
        if (depth < 0 || (depth == 0) != (at[1] == '\0')) {
            return false;
        }
    }
    return !filter[0] || filter[0] == '(';
}

[[nodiscard]] static int directory_check(struct wp_config_guard *guard, const void *loaded)
{
    static const char filter[] = "an LDAP filter in parentheses, such as (employeeType=clinical)";
    const struct wp_directory_config *config = loaded;
    if (!urls_valid(config->url)) {
        return key_fail(guard, "url", "ldaps://HOST or ldap://HOST, or several of one kind");
    }
    if (!filter_valid(config->people_filter) || !filter_valid(config->teams_filter)) {
        return key_fail(
            guard, filter_valid(config->people_filter) ? "teams_filter" : "people_filter", filter);
    }
    if (strcmp(config->deactivate_after, "never") != 0 && !wp_duration_parse_ms(config->deactivate_after)) {
        return key_fail(guard, "deactivate_after", "a duration such as 14d or 12h, or never");
    }
    if (strcmp(config->referrals, "refuse") != 0 && strcmp(config->referrals, "ignore") != 0) {
        return key_fail(guard, "referrals", "refuse or ignore");
    }
    if (config->ring_text_route[0] && !wp_address_valid(config->ring_text_route)) {
        return key_fail(
            guard, "ring_text_route", "the name of a bridge's route in lower case, such as pager");
    }
    return WP_OK;
}

static const struct wp_config_kind kind = {.program = "Directory",
    .rows = rows,
    .row_count = WP_CONFIG_COUNT(rows),
    .schema = &schema,
    .check = directory_check};

int wp_directory_config_load(
    const char *path, struct wp_directory_config **ret_config, char *ret_text, size_t text_size)
{
    return wp_config_load(&kind, path, (void **)ret_config, ret_text, text_size);
}

void wp_directory_config_free(struct wp_directory_config **config)
{
    wp_config_free(&kind, (void **)config);
}
