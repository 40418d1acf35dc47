/* The verbs `alias add`, `remove`, `list` and `import`. An alias's shard cannot check a target on another
 * one, so that is done here. */
#include "ctl/verbs/alias.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/access/list.h"
#include "ctl/cluster/goal.h"
#include "ctl/import/alias_file.h"
#include "ctl/import/import.h"
#include "ctl/schedule/preview.h"
#include "proto/alias.h"
#include "proto/profile.h"

#define CLOSED_TEAM                                                                                          \
    "only members may write to %s; to let integrations, run: wardpostctl team senders %s anyone"

/* What is known of the users, teams and roles. */
struct targets {
    struct ctl_access *access;
    json_t *rows[WP_ADDRESS_NONE]; /* By name; null: there is no such name. */
    bool listed[WP_ADDRESS_NONE];  /* `rows` has all of that kind. */
    int status;                    /* Of the first request that failed, which was printed. */
};

/* Users are many, so for one alias they are asked about one by one. */
[[nodiscard]] static int targets_open(
    const struct ctl_arguments *arguments, bool list_users, struct targets *targets)
{
    *targets = (struct targets){.listed = {[WP_ADDRESS_USER] = list_users, [WP_ADDRESS_TEAM] = true}};
    int status = ctl_access_open(arguments, &targets->access);
    if (!status && list_users) {
        status = ctl_list_by_name(targets->access, CTL_LIST_USERS, &targets->rows[WP_ADDRESS_USER]);
    }
    return status ? status
                  : ctl_list_by_name(targets->access, CTL_LIST_TEAMS, &targets->rows[WP_ADDRESS_TEAM]);
}

static void targets_close(struct targets *targets)
{
    for (int kind = 0; kind < WP_ADDRESS_NONE; kind++) {
        json_decref(targets->rows[kind]);
    }
    if (targets->access) {
        ctl_access_close(&targets->access);
    }
}

/* Returns NULL if there is no such name, or a request has failed. */
static const json_t *target_find(struct targets *targets, enum wp_address_kind kind, const char *name)
{
    targets->rows[kind] = targets->rows[kind] ? targets->rows[kind] : json_object();
    if (!targets->listed[kind] && !targets->status && !json_object_get(targets->rows[kind], name)) {
        struct ctl_access *access = targets->access;
        char path[128];
        json_t *row = NULL;
        (void)snprintf(path, sizeof path, "/v1/%ss/%.64s%s", wp_address_noun(kind), name,
            kind == WP_ADDRESS_USER ? "/devices" : "");
        int error = wp_operator_call(access->op, "GET", path, NULL, &row, access->text, sizeof access->text);
        if (error && error != WP_E_NOT_FOUND) {
            targets->status = ctl_fail(ctl_exit_of(error), "%s", access->text);
        }
        json_object_set(targets->rows[kind], name, error ? json_null() : row);
        json_decref(row);
    }
    const json_t *row = json_object_get(targets->rows[kind], name);
    return json_is_object(row) ? row : NULL;
}

static bool has_left(const json_t *row)
{
    return wp_json_is(row, "state", "deactivated") || wp_json_true(row, "left") ||
           wp_json_number(row, "left_ms") > 0;
}

/* A name without a sigil is a user's, or else a team's, or else a role's. Returns its row, or NULL. */
static const json_t *target_resolve(
    struct targets *targets, const char *typed, char ret_address[WP_ADDRESS_SIZE])
{
    const struct wp_address named = wp_address_parse_chat(typed);
    for (enum wp_address_kind kind = 0; kind < WP_ADDRESS_NONE; kind++) {
        const json_t *row = named.kind == kind || named.kind == WP_ADDRESS_NONE
                                ? target_find(targets, kind, named.name)
                                : NULL;
        if (row) {
            wp_address_format(kind, named.name, ret_address);
            return row;
        }
    }
    return NULL;
}

/* Why pages for a stored alias do not reach its target; NULL if they do. It needs the list of users. */
static const char *alias_fault(struct targets *targets, const json_t *alias)
{
    const struct wp_address target = wp_address_parse(wp_json_string(alias, "target"));
    const json_t *row = target_find(targets, target.kind, target.name);
    if (!row || has_left(row)) {
        return row ? "left" : "removed";
    }
    bool newer = wp_json_number(row, "created_ms") > wp_json_number(alias, "named_ms");
    return newer && target.kind == WP_ADDRESS_USER ? "reassigned" : NULL;
}

int ctl_aliases_get(struct ctl_access *access, json_t **ret_aliases)
{
    int status = CTL_OK;
    char after[2 * WP_ALIAS_SIZE] = "";
    *ret_aliases = json_object();
    for (json_int_t shard = 1, count = 1; shard <= count && !status; shard += !after[0]) {
        char path[64 + sizeof after];
        json_t *page = NULL;
        (void)snprintf(path, sizeof path, "/v1/shards/%lld/aliases?after=%s", (long long)shard, after);
        status = ctl_call(access, "GET", path, NULL, &page);
        const json_t *rows = json_object_get(page, "aliases");
        for (size_t i = 0; i < json_array_size(rows); i++) {
            json_t *row = json_array_get(rows, i);
            char canonical[WP_ALIAS_SIZE];
            if (wp_json_string(row, "alias") && wp_json_string(row, "target") &&
                wp_alias_canonical(wp_text_slice(wp_json_string(row, "alias")), canonical)) {
                json_object_set(*ret_aliases, canonical, row);
            }
        }
        (void)snprintf(
            after, sizeof after, "%s", wp_json_string(page, "next") ? wp_json_string(page, "next") : "");
        count = wp_json_number(page, "shard_count");
        json_decref(page);
    }
    return status;
}

/* Copies the alias of the command line without its stray blanks. */
[[nodiscard]] static int alias_parse(const char *typed, char ret_alias[WP_ALIAS_SIZE])
{
    const char *problem = wp_alias_problem(typed);
    if (problem) {
        return ctl_fail(CTL_USAGE, "the alias \"%s\" %s", ctl_csv_shown(typed), problem);
    }
    (void)snprintf(ret_alias, WP_ALIAS_SIZE, "%s", typed);
    wp_profile_text_tidy(ret_alias);
    return CTL_OK;
}

/* A `target` of NULL removes the alias. */
static json_t *change_pack(const char *alias, const char *target)
{
    return json_pack("{s:s, s:s?}", "alias", alias, "target", target);
}

[[nodiscard]] static int change_send(
    const struct ctl_arguments *arguments, struct ctl_access *access, const char *alias, const char *target)
{
    int status = ctl_call(
        access, "POST", "/v1/aliases", json_pack("{s:[o]}", "aliases", change_pack(alias, target)), NULL);
    if (!status && arguments->json) {
        ctl_print_json_new(change_pack(alias, target));
    } else if (!status) {
        printf("alias \"%s\" %s%s\n", alias, target ? "goes to " : "removed", target ? target : "");
    }
    return status;
}

[[nodiscard]] static int alias_add(const struct ctl_arguments *arguments)
{
    char alias[WP_ALIAS_SIZE];
    char typed[WP_ADDRESS_SIZE + 1];
    char address[WP_ADDRESS_SIZE];
    (void)snprintf(typed, sizeof typed, "%s", arguments->words[1]);
    wp_address_lower(typed);
    int status = alias_parse(arguments->name, alias);
    if (!status && !wp_address_valid(wp_address_parse_chat(typed).name)) {
        status = ctl_fail(CTL_USAGE, "\"%s\" is not a valid target: give a username, #team or %%role",
            ctl_csv_shown(arguments->words[1]));
    }
    if (status) {
        return status;
    }
    struct targets targets;
    status = targets_open(arguments, false, &targets);
    const json_t *row = status ? NULL : target_resolve(&targets, typed, address);
    status = status ? status : targets.status;
    if (!status && (!row || has_left(row))) {
        status = ctl_fail(CTL_NOT_FOUND, "\"%s\" is not an active user, a team or a role", typed);
    }
    status = status ? status : change_send(arguments, targets.access, alias, address);
    if (!status && wp_json_is(row, "senders", "members")) {
        ctl_fail(CTL_OK, CLOSED_TEAM, address, wp_address_parse(address).name);
    }
    targets_close(&targets);
    return status;
}

[[nodiscard]] static int alias_remove(const struct ctl_arguments *arguments)
{
    char alias[WP_ALIAS_SIZE];
    struct targets targets = {0};
    int status = alias_parse(arguments->name, alias);
    status = status ? status : ctl_access_open(arguments, &targets.access);
    status = status ? status : change_send(arguments, targets.access, alias, NULL);
    targets_close(&targets);
    return status;
}

[[nodiscard]] static int alias_list(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {
        {"alias", "ALIAS"}, {"target", "TARGET"}, {"fault", "FAULT"}, {"named_ms", "SINCE"}, {NULL, NULL}};
    struct targets targets;
    json_t *aliases = NULL;
    json_t *rows = json_array();
    int status = targets_open(arguments, true, &targets);
    status = status ? status : ctl_aliases_get(targets.access, &aliases);
    for (void *at = json_object_iter(aliases); at && !status; at = json_object_iter_next(aliases, at)) {
        json_t *row = json_object_iter_value(at);
        json_object_set_new(row, "fault", json_pack("s?", alias_fault(&targets, row)));
        json_array_append(rows, row);
        status = targets.status;
    }
    json_t *sorted = ctl_sorted(rows, "alias");
    if (!status && arguments->json) {
        ctl_print_json(sorted);
    } else if (!status) {
        ctl_print_table(sorted, columns);
    }
    json_decref(sorted);
    json_decref(rows);
    json_decref(aliases);
    targets_close(&targets);
    return status;
}

/* How a file differs from the cluster. Each row is a change for POST /v1/aliases, with the target `before`.
 */
struct difference {
    json_t *changes;
    json_t *closed; /* The teams that have had their warning, as keys. */
    size_t added, changed, removed, unchanged, kept;
};

static void change_note(
    struct difference *difference, const char *alias, const char *target, const json_t *stored)
{
    json_t *change = change_pack(alias, target);
    json_object_set(change, "before", stored ? json_object_get(stored, "target") : json_null());
    json_array_append_new(difference->changes, change);
    *(!stored ? &difference->added : target ? &difference->changed : &difference->removed) += 1;
}

static void row_compare(struct difference *difference, struct targets *targets, struct ctl_csv *csv,
    const json_t *row, const json_t *stored)
{
    char address[WP_ADDRESS_SIZE];
    const char *typed = wp_json_string(row, "target");
    const json_t *target = target_resolve(targets, typed, address);
    csv->line = (unsigned)wp_json_number(row, "line");
    if (!target) {
        if (!targets->status) {
            ctl_csv_problem(csv, "\"%s\" is not a user, a team or a role", typed);
        }
        return;
    }
    bool same = wp_json_is(stored, "target", address);
    if (has_left(target)) {
        ctl_csv_warning(
            csv, "\"%s\" has left, so these pages go to the next candidate or the fallback", typed);
    } else if (same && alias_fault(targets, stored)) {
        /* An old list must not hand a leaver's pages to whoever has the name now. */
        ctl_csv_warning(
            csv, "the name \"%s\" has passed to somebody else; if they are meant, use alias add", typed);
    }
    if (wp_json_is(target, "senders", "members") && !json_object_get(difference->closed, address)) {
        json_object_set(difference->closed, address, json_true());
        ctl_csv_warning(csv, CLOSED_TEAM, address, wp_address_parse(address).name);
    }
    if (same) {
        difference->unchanged++;
    } else {
        change_note(difference, wp_json_string(row, "alias"), address, stored);
    }
}

[[nodiscard]] static int difference_find(const struct ctl_arguments *arguments, struct targets *targets,
    json_t *rows, json_t *aliases, struct difference *difference)
{
    struct ctl_csv csv = {.literal = arguments->literal};
    for (void *at = json_object_iter(rows); at; at = json_object_iter_next(rows, at)) {
        row_compare(difference, targets, &csv, json_object_iter_value(at),
            json_object_get(aliases, json_object_iter_key(at)));
    }
    for (void *at = json_object_iter(aliases); at; at = json_object_iter_next(aliases, at)) {
        const char *canonical = json_object_iter_key(at);
        const json_t *stored = json_object_iter_value(at);
        if (json_object_get(rows, canonical)) {
            continue;
        }
        if (arguments->prune && strcmp(canonical, WP_ALIAS_FALLBACK) != 0) {
            change_note(difference, wp_json_string(stored, "alias"), NULL, stored);
        } else {
            difference->kept++;
        }
    }
    int status = ctl_csv_finish(&csv, arguments->name);
    return targets->status ? targets->status : status;
}

static void difference_print(
    const struct ctl_arguments *arguments, const struct difference *difference, json_t *columns)
{
    if (arguments->json) {
        ctl_print_json_new(
            json_pack("{s:I, s:I, s:I, s:I, s:I, s:b, s:O, s:O}", "added", (json_int_t)difference->added,
                "changed", (json_int_t)difference->changed, "removed", (json_int_t)difference->removed,
                "unchanged", (json_int_t)difference->unchanged, "kept", (json_int_t)difference->kept,
                "dry_run", arguments->dry_run, "changes", difference->changes, "columns", columns));
        return;
    }
    for (size_t i = 0; i < json_array_size(difference->changes); i++) {
        const json_t *change = json_array_get(difference->changes, i);
        const char *before = wp_json_string(change, "before");
        const char *target = wp_json_string(change, "target");
        printf("%s \"%s\": %s%s%s\n",
            !before  ? "add"
            : target ? "change"
                     : "remove",
            wp_json_string(change, "alias"), before ? before : "", before && target ? " -> " : "",
            target ? target : "");
    }
    if (arguments->dry_run) {
        ctl_preview_columns_print(columns);
        putchar('\n');
    }
    printf("aliases: %zu added, %zu changed, %zu removed, %zu unchanged, %zu kept that the file lacks\n%s",
        difference->added, difference->changed, difference->removed, difference->unchanged, difference->kept,
        arguments->dry_run ? "This was a dry run; nothing was changed.\n" : "");
}

[[nodiscard]] static int alias_import(const struct ctl_arguments *arguments)
{
    json_t *rows;
    json_t *columns;
    int status = ctl_alias_file_read(arguments, &rows, &columns);
    if (status) {
        return status;
    }
    struct targets targets = {0};
    struct difference difference = {.changes = json_array(), .closed = json_object()};
    json_t *aliases = NULL;
    status = targets_open(arguments, true, &targets);
    status = status ? status : ctl_aliases_get(targets.access, &aliases);
    status = status ? status : difference_find(arguments, &targets, rows, aliases, &difference);
    if (!status && !arguments->dry_run) {
        status = ctl_import_post(targets.access, "/v1/aliases", "aliases", difference.changes);
        if (status) {
            ctl_fail(CTL_OK, "the import is incomplete; it is safe to run it again");
        }
    }
    if (!status) {
        difference_print(arguments, &difference, columns);
    }
    json_decref(difference.changes);
    json_decref(difference.closed);
    json_decref(aliases);
    json_decref(rows);
    json_decref(columns);
    targets_close(&targets);
    return status;
}

const struct ctl_verb ctl_alias_verbs[] = {
    {"alias add", "ALIAS TARGET",
        "send pages for a pager number, provider ID, bed or unit to a user, #team or %role; the alias * is "
        "the "
        "fallback",
        "wardpostctl alias add 4711 alice", FOR_CLUSTER, .run = alias_add,
        .audit = {{"POST /v1/aliases", "alias change"}}},
    {"alias remove", "ALIAS", "remove an alias", "wardpostctl alias remove 4711", FOR_CLUSTER,
        .run = alias_remove},
    {"alias list", NULL, "list the aliases, and mark those whose target is gone", "wardpostctl alias list",
        FOR_CLUSTER, .run = alias_list},
    {"alias import", "FILE",
        "add and change aliases from a CSV file (alias, target), and show the difference",
        "wardpostctl alias import pagers.csv --dry-run", FOR_CLUSTER | FOR_IMPORT | FOR_CSV | FOR_ALIASES,
        .run = alias_import},
    {0},
};
