/* Two searches find the people and the groups that become teams. A member that is neither is read by its
 * name, because it may be a nested group anywhere in the tree, or a person's name in another spelling.
 * What cannot be resolved is recorded, never dropped. */
#include "ctl/directory/snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/command.h"
#include "ctl/directory/connection.h"
#include "ctl/directory/entry.h"
#include "proto/phone.h"
#include "proto/ring.h"

#define ACTIVE_DIRECTORY_OID "1.2.840.113556.1.4.800"
#define GROUP_PHONE "telephoneNumber"
#define FILTER_SIZE 4200U
#define LOOK_UPS_MAX 200000U

/* What differs between the kinds of server. */
struct dialect {
    const char *people, *groups; /* Filters. */
    const char *key, *user, *primary_group;
    const char *required; /* Without it, a disabled account would pass for an enabled one. */
    const char *fields[WP_PROFILE_FIELDS];
};

static const struct dialect active_directory = {"(sAMAccountType=805306368)(!(isCriticalSystemObject=TRUE))",
    "(objectClass=group)", "objectGUID", "sAMAccountName", "primaryGroupID", "userAccountControl",
    {"displayName", "title", "department", "telephoneNumber"}};
static const struct dialect plain_ldap = {"(|(objectClass=person)(objectClass=posixAccount))",
    "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))", "entryUUID",
    "uid", "gidNumber", "entryUUID", {"displayName", "title", "ou", "telephoneNumber"}};

struct reader {
    const struct wp_directory_config *config;
    struct ctl_snapshot *snapshot;
    struct ctl_ldap *ldap;
    struct dialect dialect;                                 /* With the configured attributes. */
    char names[WP_PROFILE_FIELDS + 1][CTL_ENTRY_TEXT_SIZE]; /* Storage for those, and for the username's. */
    const char *ring_attributes[WP_RING_CHANNELS];
    char ring_names[WP_RING_CHANNELS][CTL_ENTRY_TEXT_SIZE]; /* Storage for those. */
    const char *const *group_attributes;
    const char *suffix; /* The naming context of `base`. */
    bool strict;        /* The schema forbids a groupOfNames without members. */
    json_t *by_dn;      /* A person's key, a group's entry, false for another entry, or null for none. */
    json_t *by_uid;   /* The set of people with each uid, which POSIX groups list; null if no entry has it. */
    json_t *by_group; /* The set of people with each primary group. */
    json_t *roots;    /* The entries of the snapshot's groups. */
    unsigned look_ups;
};

/* A name's form in `by_dn`, for the caller to free. A uniqueMember may end with #'bits'B. */
static char *dn_fold(const char *dn)
{
    char *folded = strdup(dn);
    char *suffix = folded ? strstr(folded, "#'") : NULL;
    if (suffix && strcmp(suffix + 2 + strspn(suffix + 2, "01"), "'B") == 0) {
        *suffix = '\0';
    }
    if (folded) {
        wp_address_lower(folded);
    }
    return folded;
}

/* Takes `value`. */
[[nodiscard]] static int dn_note(struct reader *reader, const char *dn, json_t *value)
{
    char *folded = dn_fold(dn);
    int failed = json_object_set_new_nocheck(reader->by_dn, folded, value);
    free(folded);
    return failed ? ctl_fail(CTL_TEMPORARY, "out of memory") : CTL_OK;
}

static void set_add(json_t *sets, const char *name, const char *key)
{
    char folded[CTL_ENTRY_TEXT_SIZE];
    ctl_entry_shown(name, folded);
    wp_address_lower(folded);
    if (!json_object_get(sets, folded)) {
        json_object_set_new(sets, folded, json_object());
    }
    json_object_set_new(json_object_get(sets, folded), key, json_true());
}

[[nodiscard]] static int unreadable(const json_t *entry, const char *attribute)
{
    char dn[CTL_ENTRY_TEXT_SIZE];
    return ctl_fail(CTL_REFUSED,
        "the answer is incomplete: %s has no valid %s; let bind_dn read that attribute",
        ctl_entry_shown(ctl_entry_first(entry, "dn"), dn), attribute);
}

/* A name is never cleared. A value that cannot be stored clears the field, because the old one is outdated.
 */
static void field_parse(
    const struct reader *reader, const json_t *entry, enum wp_profile_field field, json_t *person)
{
    const char *attribute = reader->dialect.fields[field];
    const char *value = ctl_entry_first(entry, attribute);
    char text[CTL_ENTRY_TEXT_SIZE];
    if (strcmp(attribute, "none") == 0) {
        return;
    }
    ctl_entry_shown(!value && field == WP_PROFILE_NAME ? ctl_entry_first(entry, "cn") : value, text);
    struct wp_phone phone;
    value = text;
    const char *problem = wp_phone_field_read(field, &value, &phone);
    if (problem && wp_json_true(person, "enabled")) {
        ctl_fail(CTL_OK, "%s: ignoring %s, which %s", wp_json_string(person, "dn"), attribute, problem);
    }
    if (field != WP_PROFILE_NAME || (text[0] && !problem)) {
        json_object_set_new(person, wp_profile_fields[field], json_string(problem ? "" : value));
    }
}

static void ring_parse(
    const struct reader *reader, const json_t *entry, Wp__RingChannel channel, json_t *person)
{
    const json_t *values = ctl_entry_values(entry, reader->ring_attributes[channel]);
    if (json_array_size(values) == 0) {
        return;
    }
    json_t *shown = json_array();
    for (size_t i = 0; i < json_array_size(values); i++) {
        char text[CTL_ENTRY_TEXT_SIZE];
        ctl_entry_shown(json_string_value(json_array_get(values, i)), text);
        json_array_append_new(shown, json_string(text));
    }
    json_object_set_new(person, wp_ring_channel_word(channel), shown);
}

[[nodiscard]] static int person_add(json_t *entry, void *context)
{
    struct reader *reader = context;
    char key[WP_UUID_TEXT_SIZE];
    char dn[CTL_ENTRY_TEXT_SIZE];
    char user[CTL_ENTRY_TEXT_SIZE];
    if (!ctl_entry_key(entry, key)) {
        return unreadable(entry, reader->dialect.key);
    }
    if (!ctl_entry_first(entry, reader->dialect.required)) {
        return unreadable(entry, reader->dialect.required);
    }
    ctl_entry_shown(ctl_entry_first(entry, reader->dialect.user), user);
    user[strcspn(user, "@")] = '\0'; /* The attribute may be mail or userPrincipalName. */
    wp_address_lower(user);
    json_t *person =
        json_pack("{s:s, s:s, s:I, s:b}", "dn", ctl_entry_shown(ctl_entry_first(entry, "dn"), dn), "user",
            user, "changed_s", (json_int_t)ctl_entry_changed_s(entry), "enabled",
            !ctl_entry_disabled(entry, (int64_t)(wp_clock_wall_ms() / 1000)));
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        field_parse(reader, entry, (enum wp_profile_field)i, person);
    }
    ring_parse(reader, entry, WP_RING_CALL, person);
    ring_parse(reader, entry, WP_RING_TEXT, person);
    if (json_object_set_new(reader->snapshot->people, key, person)) {
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    const json_t *uids = ctl_entry_values(entry, "uid");
    for (size_t i = 0; i < json_array_size(uids); i++) {
        set_add(reader->by_uid, json_string_value(json_array_get(uids, i)), key);
    }
    set_add(reader->by_group, ctl_entry_first(entry, reader->dialect.primary_group), key);
    return dn_note(reader, ctl_entry_first(entry, "dn"), json_string(key));
}

[[nodiscard]] static int group_add(json_t *entry, void *context)
{
    struct reader *reader = context;
    char key[WP_UUID_TEXT_SIZE];
    if (!ctl_entry_key(entry, key)) {
        return unreadable(entry, reader->dialect.key);
    }
    json_object_set(reader->roots, key, entry);
    int status = ctl_ldap_members_complete(reader->ldap, entry);
    return status ? status : dn_note(reader, ctl_entry_first(entry, "dn"), json_incref(entry));
}

static bool lists_members(const json_t *entry)
{
    return ctl_entry_first(entry, "member") || ctl_entry_first(entry, "uniqueMember");
}

/* Whether the entry is a group whose members are dynamic, or may not be read. */
static bool hides_members(const struct reader *reader, const json_t *entry)
{
    bool listing = ctl_entry_has(entry, "objectClass", "groupOfNames") ||
                   ctl_entry_has(entry, "objectClass", "groupOfUniqueNames");
    bool dynamic = ctl_entry_has(entry, "objectClass", "groupOfURLs") ||
                   ctl_entry_has(entry, "objectClass", "msExchDynamicDistributionList");
    if (ctl_entry_first(entry, "memberURL") && (listing || !lists_members(entry))) {
        return true;
    }
    return !lists_members(entry) && (dynamic || (listing && reader->strict));
}

[[nodiscard]] static int member_look_up(struct reader *reader, const char *dn)
{
    json_t *entry = NULL;
    char key[WP_UUID_TEXT_SIZE];
    char number[CTL_ENTRY_TEXT_SIZE];
    if (++reader->look_ups > LOOK_UPS_MAX) {
        return ctl_fail(CTL_REFUSED, "the groups have more than %u members that are not users", LOOK_UPS_MAX);
    }
    WP_TRY(ctl_ldap_read(reader->ldap, dn, reader->group_attributes, &entry));
    if (!entry) {
        return dn_note(reader, dn, json_null());
    }
    int status = ctl_ldap_members_complete(reader->ldap, entry);
    bool person = ctl_entry_key(entry, key) && json_object_get(reader->snapshot->people, key);
    bool group =
        lists_members(entry) || hides_members(reader, entry) || ctl_entry_group_number(entry, number);
    /* These stand for other entries. A role with a password is a service's account. */
    bool indirect = ctl_entry_has(entry, "objectClass", "alias") ||
                    (ctl_entry_has(entry, "objectClass", "organizationalRole") &&
                        !ctl_entry_has(entry, "objectClass", "simpleSecurityObject"));
    if (!status && (person || indirect)) {
        status = dn_note(reader, dn, person ? json_string(key) : json_null());
    } else if (!status) {
        status = dn_note(reader, dn, group ? json_incref(entry) : json_false());
    }
    json_decref(entry);
    return status;
}

/* The members of one team, and the groups that they come from. Each group is queued once, so cycles end. */
struct expansion {
    json_t *members;
    json_t *unresolved;
    json_t *queue;
    json_t *queued; /* By the address of its entry. */
};

static void unresolved_add(struct expansion *expansion, const char *name)
{
    char shown[CTL_ENTRY_TEXT_SIZE];
    json_object_set_new(expansion->unresolved, ctl_entry_shown(name, shown), json_true());
}

static void group_queue(struct expansion *expansion, json_t *group)
{
    char address[32];
    (void)snprintf(address, sizeof address, "%p", (void *)group);
    if (!json_object_get(expansion->queued, address)) {
        json_object_set_new(expansion->queued, address, json_true());
        json_array_append(expansion->queue, group);
    }
}

[[nodiscard]] static int names_expand(struct reader *reader, const json_t *names, struct expansion *expansion)
{
    int status = CTL_OK;
    for (size_t i = 0; i < json_array_size(names) && !status; i++) {
        char *dn = dn_fold(json_string_value(json_array_get(names, i)));
        if (!dn) {
            return ctl_fail(CTL_TEMPORARY, "out of memory");
        }
        status = !dn[0] || json_object_get(reader->by_dn, dn) ? CTL_OK : member_look_up(reader, dn);
        json_t *member = json_object_get(reader->by_dn, dn);
        if (json_is_string(member)) {
            json_object_set_new(expansion->members, json_string_value(member), json_true());
        } else if (json_is_object(member)) {
            group_queue(expansion, member);
        } else if (json_is_null(member)) {
            unresolved_add(expansion, json_string_value(json_array_get(names, i)));
        }
        free(dn);
    }
    return status;
}

[[nodiscard]] static int group_expand(struct reader *reader, const json_t *group, struct expansion *expansion)
{
    char text[CTL_ENTRY_TEXT_SIZE];
    const json_t *uids = ctl_entry_values(group, "memberUid");
    for (size_t i = 0; i < json_array_size(uids); i++) {
        ctl_entry_shown(json_string_value(json_array_get(uids, i)), text);
        wp_address_lower(text);
        if (!json_object_get(reader->by_uid, text)) { /* The account may be outside `base` or the filter. */
            json_t *found;
            WP_TRY(ctl_ldap_find(reader->ldap, reader->suffix, ctl_ldap_term("uid", text), "uid", 1, &found));
            json_object_set_new(reader->by_uid, text, json_array_size(found) ? json_object() : json_null());
            json_decref(found);
        }
        json_t *people = json_object_get(reader->by_uid, text);
        if (json_is_object(people)) {
            json_object_update(expansion->members, people);
        } else {
            unresolved_add(expansion, text);
        }
    }
    bool is_hidden = hides_members(reader, group);
    if (!is_hidden && !uids && reader->strict && ctl_entry_has(group, "objectClass", "posixGroup")) {
        json_t *empty; /* For OpenLDAP, an attribute that may not be read is neither present nor absent. */
        WP_TRY(ctl_ldap_find(
            reader->ldap, ctl_entry_first(group, "dn"), json_string("(!(memberUid=*))"), "cn", 1, &empty));
        is_hidden = json_array_size(empty) == 0;
        json_decref(empty);
    }
    if (is_hidden) {
        unresolved_add(expansion, ctl_entry_first(group, "dn"));
    }
    if (ctl_entry_group_number(group, text)) { /* A group does not list those whose primary group it is. */
        json_object_update(expansion->members, json_object_get(reader->by_group, text));
    }
    int status = names_expand(reader, ctl_entry_values(group, "member"), expansion);
    return status ? status : names_expand(reader, ctl_entry_values(group, "uniqueMember"), expansion);
}

/* Returns a new string, or NULL. Few groups have a number, so its absence must not clear the team's. */
static json_t *group_phone(const struct reader *reader, const json_t *group)
{
    char phone[CTL_ENTRY_TEXT_SIZE];
    char dn[CTL_ENTRY_TEXT_SIZE];
    ctl_entry_shown(ctl_entry_first(group, GROUP_PHONE), phone);
    if (!phone[0] || strcmp(reader->dialect.fields[WP_PROFILE_PHONE], "none") == 0) {
        return NULL;
    }
    struct wp_phone number;
    const char *problem = wp_phone_read(phone, &number);
    if (problem) {
        ctl_fail(CTL_OK, "%s: ignoring " GROUP_PHONE ", which %s",
            ctl_entry_shown(ctl_entry_first(group, "dn"), dn), problem);
    }
    return problem ? NULL : json_string(number.written);
}

[[nodiscard]] static int team_expand(struct reader *reader, const char *key, json_t *root)
{
    struct expansion expansion = {json_object(), json_object(), json_array(), json_object()};
    int status = CTL_OK;
    group_queue(&expansion, root);
    for (size_t i = 0; i < json_array_size(expansion.queue) && !status; i++) {
        status = group_expand(reader, json_array_get(expansion.queue, i), &expansion);
    }
    char dn[CTL_ENTRY_TEXT_SIZE];
    char name[CTL_ENTRY_TEXT_SIZE];
    size_t prefix = strlen(reader->config->teams_prefix);
    ctl_entry_shown(ctl_entry_first(root, "cn"), name);
    json_object_set_new(reader->snapshot->groups, key,
        json_pack("{s:s, s:s, s:o, s:o, s:o*}", "dn", ctl_entry_shown(ctl_entry_first(root, "dn"), dn),
            "name", name + (strncasecmp(name, reader->config->teams_prefix, prefix) == 0 ? prefix : 0),
            "members", expansion.members, "unresolved", expansion.unresolved, "phone",
            group_phone(reader, root)));
    json_decref(expansion.queue);
    json_decref(expansion.queued);
    return status;
}

[[nodiscard]] static int groups_read(struct reader *reader, bool ranges)
{
    const struct wp_directory_config *config = reader->config;
    char filter[FILTER_SIZE];
    char range[40];
    (void)snprintf(range, sizeof range, "member;range=0-%u", config->page_size - 1);
    const char *const attributes[] = {reader->dialect.key, "objectClass", "cn", ranges ? range : "member",
        "uniqueMember", "memberUid", "memberURL", "objectSid", "gidNumber", GROUP_PHONE, NULL};
    (void)snprintf(filter, sizeof filter, "(&%s%s)", reader->dialect.groups, config->teams_filter);
    reader->group_attributes = attributes;
    int status = ctl_ldap_search(reader->ldap, config->teams_base[0] ? config->teams_base : config->base,
        filter, attributes, group_add, reader);
    const char *key;
    json_t *root;
    json_object_foreach(reader->roots, key, root)
    {
        status = status ? status : team_expand(reader, key, root);
    }
    reader->group_attributes = NULL;
    return status;
}

static void filter_change_note(struct ctl_snapshot *snapshot, const json_t *group)
{
    if (ctl_entry_changed_s(group) > snapshot->filter_changed_s) {
        snapshot->filter_changed_s = ctl_entry_changed_s(group);
    }
}

/* Notes when the group of a memberOf term has changed, or that it is missing. One that has members exists,
 * even if it may not be read. */
[[nodiscard]] static int filter_group_read(struct reader *reader, const char *term, int size)
{
    char dn[FILTER_SIZE];
    json_t *group = NULL;
    json_t *members = NULL;
    (void)snprintf(dn, sizeof dn, "%.*s", size - (int)sizeof CTL_MEMBER_OF, term + strlen(CTL_MEMBER_OF));
    WP_TRY(ctl_ldap_read(reader->ldap, dn, (const char *const[]){"modifyTimestamp", NULL}, &group));
    if (group) {
        filter_change_note(reader->snapshot, group);
        json_decref(group);
        return CTL_OK;
    }
    WP_TRY(ctl_ldap_find(
        reader->ldap, reader->config->base, json_stringn(term, (size_t)size), "cn", 1, &members));
    if (json_array_size(members) == 0) {
        ctl_entry_shown(dn, reader->snapshot->missing);
    }
    json_decref(members);
    return CTL_OK;
}

/* memberOf names only the groups that list an entry directly. This writes the term, or any of those for the
 * groups nested in its group. Each term is queued once, so cycles end. */
[[nodiscard]] static int term_widen(struct reader *reader, const char *term, int size, FILE *out)
{
    int status = filter_group_read(reader, term, size);
    json_t *terms = json_object();
    json_object_setn_new_nocheck(terms, term, (size_t)size, json_true());
    (void)fputs("(|", out);
    for (void *at = json_object_iter(terms); at && !status; at = json_object_iter_next(terms, at)) {
        json_t *nested = NULL;
        (void)fputs(json_object_iter_key(at), out);
        status = ctl_ldap_find(reader->ldap, reader->suffix,
            json_sprintf("(&%s%s)", reader->dialect.groups, json_object_iter_key(at)), "modifyTimestamp", 0,
            &nested);
        for (size_t i = 0; i < json_array_size(nested); i++) {
            json_t *next = ctl_ldap_term("memberOf", ctl_entry_first(json_array_get(nested, i), "dn"));
            json_object_set_new(terms, json_string_value(next), json_true());
            json_decref(next);
            filter_change_note(reader->snapshot, json_array_get(nested, i));
        }
        json_decref(nested);
    }
    (void)fputc(')', out);
    json_decref(terms);
    return status;
}

[[nodiscard]] static int filter_write(struct reader *reader, FILE *out)
{
    const char *rest = reader->config->people_filter;
    int size;
    (void)fprintf(out, "(&%s", reader->dialect.people);
    for (const char *term; (term = ctl_member_of_find(rest, &size)); rest = term + size) {
        (void)fprintf(out, "%.*s", (int)(term - rest), rest);
        WP_TRY(term_widen(reader, term, size, out));
    }
    (void)fprintf(out, "%s)", rest);
    return fflush(out) ? ctl_fail(CTL_TEMPORARY, "out of memory") : CTL_OK;
}

[[nodiscard]] static int people_read(struct reader *reader)
{
    const struct dialect *dialect = &reader->dialect;
    const char *const attributes[] = {dialect->key, dialect->user, dialect->primary_group, "cn", "uid",
        dialect->fields[WP_PROFILE_NAME], dialect->fields[WP_PROFILE_TITLE],
        dialect->fields[WP_PROFILE_DEPARTMENT], dialect->fields[WP_PROFILE_PHONE], "userAccountControl",
        "accountExpires", "pwdAccountLockedTime", "pwdStartTime", "pwdEndTime", "shadowExpire",
        "nsAccountLock", "sambaAcctFlags", "modifyTimestamp", reader->ring_attributes[WP_RING_CALL],
        reader->ring_attributes[WP_RING_TEXT], NULL};
    char *filter = NULL;
    size_t size;
    FILE *out = open_memstream(&filter, &size);
    if (!out) {
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    int status = filter_write(reader, out);
    (void)fclose(out);
    if (!status) {
        status = ctl_ldap_search(reader->ldap, reader->config->base, filter, attributes, person_add, reader);
    }
    free(filter);
    return status;
}

/* Replaces the default `attribute` with the configured one. A server answers with an attribute's first name,
 * also when it is asked for an alias or the OID. `buffer` keeps that name. */
[[nodiscard]] static int attribute_choose(
    struct reader *reader, const char *configured, char buffer[CTL_ENTRY_TEXT_SIZE], const char **attribute)
{
    json_t *found;
    *attribute = configured[0] ? configured : *attribute;
    if (!configured[0] || strcmp(configured, "none") == 0) {
        return CTL_OK;
    }
    WP_TRY(ctl_ldap_find(
        reader->ldap, reader->config->base, json_sprintf("(%s=*)", configured), configured, 1, &found));
    json_t *entry = json_array_get(found, 0);
    json_object_del(entry, "dn");
    if (json_object_size(entry) == 1) {
        *attribute = ctl_entry_shown(json_object_iter_key(json_object_iter(entry)), buffer);
        if (!strchr(configured, ';')) {
            buffer[strcspn(buffer, ";")] = '\0';
        }
    } else if (!ctl_entry_values(entry, configured)) {
        ctl_fail(CTL_OK, "warning: no account has the attribute %s; check its name and what bind_dn may read",
            configured);
    }
    json_decref(found);
    return CTL_OK;
}

static const char *suffix_of(const json_t *root, const char *base)
{
    const json_t *contexts = ctl_entry_values(root, "namingContexts");
    for (size_t i = 0; i < json_array_size(contexts); i++) {
        const char *suffix = strcasestr(base, json_string_value(json_array_get(contexts, i)));
        if (suffix) {
            return suffix;
        }
    }
    return base;
}

[[nodiscard]] static int directory_read(struct reader *reader)
{
    const struct wp_directory_config *config = reader->config;
    const char *const fields[WP_PROFILE_FIELDS] = {config->attributes.name, config->attributes.title,
        config->attributes.department, config->attributes.phone};
    json_t *root = NULL;
    WP_TRY(ctl_ldap_read(reader->ldap, "",
        (const char *const[]){"supportedCapabilities", "objectClass", "namingContexts", NULL}, &root));
    bool active = ctl_entry_has(root, "supportedCapabilities", ACTIVE_DIRECTORY_OID);
    reader->strict = ctl_entry_has(root, "objectClass", "OpenLDAProotDSE");
    reader->suffix = suffix_of(root, config->base);
    json_decref(root);
    reader->dialect = active ? active_directory : plain_ldap;
    WP_TRY(attribute_choose(
        reader, config->attributes.user, reader->names[WP_PROFILE_FIELDS], &reader->dialect.user));
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        WP_TRY(attribute_choose(reader, fields[i], reader->names[i], &reader->dialect.fields[i]));
    }
    const char *const rings[WP_RING_CHANNELS] = {
        [WP_RING_CALL] = config->attributes.ring_call, [WP_RING_TEXT] = config->attributes.ring_text};
    for (unsigned i = 0; i < WP_RING_CHANNELS; i++) {
        WP_TRY(attribute_choose(reader, rings[i], reader->ring_names[i], &reader->ring_attributes[i]));
    }
    WP_TRY(people_read(reader));
    return config->teams_base[0] || config->teams_filter[0] ? groups_read(reader, active) : CTL_OK;
}

int ctl_snapshot_read(const struct wp_directory_config *config, const char *url,
    const struct wp_input *password, struct ctl_snapshot *snapshot)
{
    *snapshot = (struct ctl_snapshot){.people = json_object(), .groups = json_object()};
    struct reader reader = {.config = config,
        .snapshot = snapshot,
        .by_dn = json_object(),
        .by_uid = json_object(),
        .by_group = json_object(),
        .roots = json_object()};
    int status = ctl_ldap_open(config, url, password, &reader.ldap);
    if (!status) {
        status = directory_read(&reader);
    }
    ctl_ldap_close(&reader.ldap);
    json_decref(reader.by_dn);
    json_decref(reader.by_uid);
    json_decref(reader.by_group);
    json_decref(reader.roots);
    return status;
}

void ctl_snapshot_free(struct ctl_snapshot *snapshot)
{
    json_decref(snapshot->people);
    json_decref(snapshot->groups);
    *snapshot = (struct ctl_snapshot){0};
}
