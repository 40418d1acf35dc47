/* A reference lies on the shard of its owner, so the lists of all shards are searched. */
#include "ctl/verbs/references.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/access/list.h"
#include "ctl/cluster/goal.h"
#include "ctl/ring/rings.h"
#include "ctl/verbs/alias.h"
#include "proto/alias.h"

#define PATH_SIZE 128

struct search {
    struct ctl_access *access;
    json_t *lost;     /* The addresses that are searched for, each with whether it is still rung. */
    const char *note; /* It follows the address in a warning. */
    json_t *teams;    /* By name. */
    json_t *warnings;
    bool incomplete;
};

/* A new reference, or NULL. */
static json_t *fetch(struct ctl_access *access, const char *path)
{
    json_t *answer = NULL;
    if (wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text)) {
        json_decref(answer);
        return NULL;
    }
    return answer;
}

static bool are_members_lost(struct search *search, const char *team)
{
    size_t count = (size_t)wp_json_number(json_object_get(search->teams, team), "members");
    if (count == 0 || count > json_object_size(search->lost)) {
        return false;
    }
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "/v1/teams/%.64s/members", team);
    json_t *answer = fetch(search->access, path);
    const json_t *members = json_object_get(answer, "members");
    bool lost = json_array_size(members) > 0;
    for (size_t i = 0; lost && i < json_array_size(members); i++) {
        lost = json_object_get(search->lost, json_string_value(json_array_get(members, i))) != NULL;
    }
    json_decref(answer);
    return lost;
}

static bool is_lost(struct search *search, const char *address)
{
    struct wp_address parsed = wp_address_parse(address);
    if (json_object_get(search->lost, address)) {
        return true;
    }
    if (parsed.kind != WP_ADDRESS_TEAM) {
        return false;
    }
    if (!are_members_lost(search, parsed.name)) {
        json_object_del(search->teams, parsed.name); /* It is not asked about again. */
        return false;
    }
    json_object_set(search->lost, address, json_boolean(ctl_ring_exists(search->access, address)));
    return true;
}

static bool is_only_rung(struct search *search, const char *address)
{
    return is_lost(search, address) && wp_json_true(search->lost, address);
}

/* "role cardio needs a new step in place of bob" */
static void reference_check(
    struct search *search, const char *kind, const char *owner, const char *use, const char *address)
{
    if (is_only_rung(search, address)) {
        json_array_append_new(search->warnings, json_sprintf("%s %s has the %s %s%s, which " CTL_RING_ONLY,
                                                    kind, owner, use, address, search->note));
    } else if (is_lost(search, address)) {
        json_array_append_new(search->warnings,
            json_sprintf("%s %s needs a new %s in place of %s%s", kind, owner, use, address, search->note));
    }
}

static void covers_check(struct search *search, const char *kind, json_t *rows)
{
    for (void *at = json_object_iter(rows); at; at = json_object_iter_next(rows, at)) {
        const json_t *row = json_object_iter_value(at);
        reference_check(search, kind, json_object_iter_key(at), "cover", wp_json_text(row, "cover"));
        reference_check(search, kind, json_object_iter_key(at), "cover", wp_json_text(row, "former_cover"));
    }
}

static void roles_check(struct search *search, bool with_steps)
{
    json_t *answer = fetch(search->access, "/v1/roles");
    const json_t *roles = json_object_get(answer, "roles");
    search->incomplete |= !answer || wp_json_count(answer, "missing_shards") > 0;
    for (size_t i = 0; i < json_array_size(roles); i++) {
        const json_t *role = json_array_get(roles, i);
        const json_t *steps = json_object_get(role, "steps");
        if (!with_steps) {
            reference_check(
                search, "role", wp_json_text(role, "role"), "holder", wp_json_text(role, "holder"));
        }
        for (size_t k = 0; with_steps && k < json_array_size(steps); k++) {
            reference_check(search, "role", wp_json_text(role, "role"), "step",
                wp_json_text(json_array_get(steps, k), "to"));
        }
    }
    json_decref(answer);
}

static void aliases_check(struct search *search)
{
    json_t *aliases = NULL;
    search->incomplete |= ctl_aliases_get(search->access, &aliases) != CTL_OK;
    for (void *at = json_object_iter(aliases); at; at = json_object_iter_next(aliases, at)) {
        const json_t *row = json_object_iter_value(at);
        bool is_fallback = strcmp(json_object_iter_key(at), WP_ALIAS_FALLBACK) == 0;
        reference_check(search, is_fallback ? "the fallback alias" : "alias", wp_json_text(row, "alias"),
            "target", wp_json_text(row, "target"));
    }
    json_decref(aliases);
}

static void last_resort_check(struct search *search)
{
    json_t *answer = fetch(search->access, "/v1/policies");
    const char *last = ctl_policy_of(answer, "default_cover");
    search->incomplete |= !answer;
    if (is_only_rung(search, last)) {
        json_array_append_new(
            search->warnings, json_sprintf("the last resort %s%s " CTL_RING_ONLY, last, search->note));
    } else if (is_lost(search, last)) {
        json_array_append_new(search->warnings,
            json_sprintf(
                "the policy default_cover is still %s%s, so a STAT has no last resort", last, search->note));
    }
    json_decref(answer);
}

static void all_check(struct search *search)
{
    json_t *users = NULL;
    json_t *teams = NULL;
    search->incomplete |= ctl_list_by_name(search->access, CTL_LIST_USERS, &users) != CTL_OK;
    search->incomplete |= ctl_list_by_name(search->access, CTL_LIST_TEAMS, &teams) != CTL_OK;
    search->teams = json_copy(teams);
    last_resort_check(search);
    covers_check(search, "user", users);
    covers_check(search, "team", teams);
    roles_check(search, true);
    aliases_check(search);
    json_decref(users);
    json_decref(teams);
}

static struct search search_of(
    struct ctl_access *access, const char *address, const char *note, json_t *warnings)
{
    return (struct search){access, json_pack("{s:b}", address, false), note, .warnings = warnings};
}

static void search_end(struct search *search)
{
    if (search->incomplete) {
        json_array_append_new(
            search->warnings, json_string("not every role, cover and alias could be checked for this name"));
    }
    json_decref(search->lost);
    json_decref(search->teams);
}

void ctl_references_check(struct ctl_access *access, json_t *addresses, json_t *warnings)
{
    struct search search = {access, json_object(), "", .warnings = warnings};
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        json_object_set(search.lost, json_string_value(json_array_get(addresses, i)), json_false());
    }
    json_decref(addresses);
    all_check(&search);
    search_end(&search);
}

void ctl_references_check_holder(struct ctl_access *access, const char *user, json_t *warnings)
{
    struct search search = search_of(access, user, "", warnings);
    roles_check(&search, false);
    json_decref(search.lost); /* The check of the steps, which follows, says if the list is incomplete. */
}

static void shifts_check(struct search *search, const char *role, const char *user)
{
    static const char *const lists[] = {"shifts", "overrides"};
    char path[PATH_SIZE];
    size_t count = 0;
    snprintf(path, sizeof path, "/v1/roles/%.64s", role);
    json_t *answer = fetch(search->access, path);
    search->incomplete |= !answer;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const json_t *rows = json_object_get(answer, lists[i]);
        for (size_t k = 0; k < json_array_size(rows); k++) {
            const json_t *row = json_array_get(rows, k);
            count += wp_json_is(row, "user", user) && !json_object_get(row, "left") &&
                     wp_json_number(row, "from_ms") > (json_int_t)wp_clock_wall_ms();
        }
    }
    if (count > 0) {
        json_array_append_new(
            search->warnings, json_sprintf("role %s needs a new holder for the later shifts of %s (%zu)%s",
                                  role, user, count, search->note));
    }
    json_decref(answer);
}

static void later_shifts_check(struct search *search, const char *user)
{
    json_t *answer = fetch(search->access, "/v1/roles");
    const json_t *roles = json_object_get(answer, "roles");
    for (size_t i = 0; i < json_array_size(roles); i++) {
        shifts_check(search, wp_json_text(json_array_get(roles, i), "role"), user);
    }
    json_decref(answer);
}

void ctl_references_check_leaver(struct ctl_access *access, const char *user, json_t *warnings)
{
    struct search search = search_of(access, user, "", warnings);
    json_t *users = NULL;
    ctl_references_check_holder(access, user, warnings);
    later_shifts_check(&search, user);
    (void)ctl_list_by_name(access, CTL_LIST_USERS, &users); /* The check of the steps reports a failure. */
    const json_t *queued = json_object_get(json_object_get(users, user), "queued");
    json_int_t stat = wp_json_number(queued, "stat");
    json_int_t all = stat + wp_json_number(queued, "urgent") + wp_json_number(queued, "routine");
    if (all > 0) {
        json_array_append_new(warnings,
            json_sprintf("messages are queued for %s, and deactivation ends them (%lld, of which STAT: %lld)",
                user, (long long)all, (long long)stat));
    }
    json_decref(users);
    search_end(&search);
}

void ctl_references_check_aliases(
    struct ctl_access *access, const char *address, const char *note, json_t *warnings)
{
    struct search search = search_of(access, address, note, warnings);
    aliases_check(&search);
    search_end(&search);
}

bool ctl_has_usable_device(const json_t *answer, bool awake)
{
    static const char *const obstacles[] = {"locked", "wiped", "held", "share_lost"};
    const json_t *devices = json_object_get(answer, "devices");
    bool usable = false;
    for (size_t i = 0; i < json_array_size(devices) && !usable; i++) {
        const json_t *device = json_array_get(devices, i);
        usable = !awake || wp_json_true(device, "attached") || wp_json_is(device, "push", "on");
        for (size_t k = 0; k < sizeof obstacles / sizeof obstacles[0]; k++) {
            usable = usable && !wp_json_true(device, obstacles[k]);
        }
    }
    return usable;
}

static const struct {
    const char *part; /* It follows the name in the path that reads one. */
    const char *vacancy;
} kinds[] = {[WP_ADDRESS_USER] = {"/devices", " (no usable device)"},
    [WP_ADDRESS_TEAM] = {"/members", " (no members)"},
    [WP_ADDRESS_ROLE] = {"", " (no holder)"}};

static bool is_vacant(enum wp_address_kind kind, const json_t *answer)
{
    if (kind == WP_ADDRESS_USER) {
        return !ctl_has_usable_device(answer, false);
    }
    if (kind == WP_ADDRESS_TEAM) {
        return wp_json_count(answer, "members") == 0;
    }
    return !wp_json_text(answer, "holder")[0];
}

void ctl_references_check_vacant(struct ctl_access *access, const char *address, json_t *warnings)
{
    struct wp_address parsed = wp_address_parse(address);
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "/v1/%ss/%.64s%s", wp_address_noun(parsed.kind), parsed.name,
        kinds[parsed.kind].part);
    json_t *answer = fetch(access, path);
    bool vacant = answer && is_vacant(parsed.kind, answer);
    bool has_left = json_object_get(answer, "left") != NULL;
    json_decref(answer);
    if (!vacant) {
        return;
    }
    struct search search = search_of(access, address, kinds[parsed.kind].vacancy, warnings);
    json_object_set(search.lost, address, json_boolean(!has_left && ctl_ring_exists(access, address)));
    if (parsed.kind == WP_ADDRESS_USER) {
        roles_check(&search, false);
        later_shifts_check(&search, address);
    }
    all_check(&search);
    search_end(&search);
}

bool ctl_address_is_unknown(struct ctl_access *access, const char *address)
{
    struct wp_address parsed = wp_address_parse(address);
    if (parsed.kind >= sizeof kinds / sizeof kinds[0]) {
        return false;
    }
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "/v1/%ss/%.64s%s", wp_address_noun(parsed.kind), parsed.name,
        kinds[parsed.kind].part);
    return wp_operator_call(access->op, "GET", path, NULL, NULL, access->text, sizeof access->text) ==
           WP_E_NOT_FOUND;
}

void ctl_references_check_exists(struct ctl_access *access, const char *address, json_t *warnings)
{
    if (ctl_address_is_unknown(access, address)) {
        struct wp_address parsed = wp_address_parse(address);
        json_array_append_new(warnings,
            json_sprintf("there is no %s \"%s\"; check the spelling, and in --to write #TEAM or %%ROLE",
                wp_address_noun(parsed.kind), parsed.name));
    }
}

void ctl_warnings_report(json_t *warnings, json_t *output)
{
    fflush(stdout);
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        fprintf(stderr, "wardpostctl: warning: %s\n", json_string_value(json_array_get(warnings, i)));
    }
    if (output && json_array_size(warnings) > 0) {
        json_object_set(output, "warnings", warnings);
    }
    json_decref(warnings);
}

int ctl_warnings_dry_run(const struct ctl_arguments *arguments, json_t *warnings)
{
    json_t *output = json_pack("{s:b}", "dry_run", true);
    ctl_warnings_report(warnings, output);
    if (arguments->json) {
        ctl_print_json(output);
    } else {
        puts("This was a dry run; nothing was changed.");
    }
    json_decref(output);
    return CTL_OK;
}

[[nodiscard]] static int address_remove(const struct ctl_arguments *arguments, struct ctl_access *access,
    enum wp_address_kind kind, const char *name)
{
    char path[PATH_SIZE];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/%ss/%.64s%s", wp_address_noun(kind), name,
        arguments->dry_run ? kinds[kind].part : "");
    int status = ctl_call(access, arguments->dry_run ? "GET" : "DELETE", path, NULL, &answer);
    if (status) {
        json_decref(answer);
        return status;
    }
    char address[WP_ADDRESS_SIZE];
    json_t *warnings = json_array();
    wp_address_format(kind, name, address);
    ctl_references_check(access, json_pack("[s]", address), warnings);
    if (arguments->dry_run) {
        json_decref(answer);
        return ctl_warnings_dry_run(arguments, warnings);
    }
    if (!arguments->json) {
        printf("%s %s removed\n", wp_address_noun(kind), name);
    }
    ctl_warnings_report(warnings, answer);
    if (arguments->json) {
        ctl_print_json(answer);
    }
    json_decref(answer);
    return CTL_OK;
}

int ctl_address_remove(const struct ctl_arguments *arguments, enum wp_address_kind kind, const char *name)
{
    struct ctl_access *access;
    WP_TRY(ctl_access_open(arguments, &access));
    int status = address_remove(arguments, access, kind, name);
    ctl_access_close(&access);
    return status;
}
