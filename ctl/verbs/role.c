/* The verbs for on-call roles. A role's shard cannot check a name on another one, so that is done here. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/access/filter.h"
#include "ctl/ring/rings.h"
#include "ctl/verbs/cover.h"
#include "ctl/verbs/references.h"
#include "proto/phone.h"
#include "proto/role.h"

#define PATH_SIZE 192
#define SPANS_SHOWN_MAX 30U

static const char *role_of(const struct ctl_arguments *arguments)
{
    return wp_address_skip_sigil(arguments->name, WP_ADDRESS_ROLE);
}

[[nodiscard]] static int role_check(const struct ctl_arguments *arguments)
{
    return wp_address_valid(role_of(arguments))
               ? CTL_OK
               : ctl_fail(CTL_USAGE,
                     "\"%s\" is not a valid role name: use 1 to 64 characters from a-z 0-9 . _ -",
                     arguments->name);
}

/* It takes `body`. `part` follows the role in the path; with NULL, the path is that of all roles. */
[[nodiscard]] static int role_call(const struct ctl_arguments *arguments, const char *method,
    const char *part, json_t *body, json_t **ret_answer)
{
    char path[PATH_SIZE] = "/v1/roles";
    if (part) {
        snprintf(path, sizeof path, "/v1/roles/%.64s%s", role_of(arguments), part);
    }
    return ctl_call_once(arguments, method, path, body, ret_answer);
}

static void change_print(const struct ctl_arguments *arguments, const json_t *answer, const char *done)
{
    if (arguments->json) {
        ctl_print_json(answer);
    } else {
        printf("role %s %s\n", role_of(arguments), done);
    }
}

/* One request about the role and its output, unless `status` is a failure already. */
[[nodiscard]] static int change(const struct ctl_arguments *arguments, int status, const char *method,
    const char *part, json_t *body, const char *done)
{
    status = status ? status : role_check(arguments);
    if (status) {
        json_decref(body);
        return status;
    }
    json_t *answer = NULL;
    status = role_call(arguments, method, part, body, &answer);
    if (!status) {
        change_print(arguments, answer, done);
    }
    json_decref(answer);
    return status;
}

[[nodiscard]] static int text_add(json_t *body, enum wp_profile_field field, const char *typed)
{
    char *text = typed ? strdup(typed) : NULL;
    if (!text) {
        return typed ? ctl_fail(CTL_TEMPORARY, "out of memory") : CTL_OK;
    }
    wp_profile_text_tidy(text);
    const char *value = text;
    struct wp_phone phone;
    const char *problem = wp_phone_field_read(field, &value, &phone);
    json_object_set_new(body, wp_profile_fields[field], problem ? NULL : json_string(value));
    free(text);
    return problem ? ctl_fail(CTL_USAGE, "--%s %s", wp_profile_fields[field], problem) : CTL_OK;
}

[[nodiscard]] static int fields_add(const struct ctl_arguments *arguments, json_t *body)
{
    if (arguments->warn) {
        char *end;
        unsigned long hours = strtoul(arguments->warn, &end, 10);
        if (end == arguments->warn || (*end && strcmp(end, "h") != 0) || hours > WP_ROLE_WARN_HOURS_MAX) {
            return ctl_fail(CTL_USAGE, "invalid --warn \"%s\": expected a number of hours from 0 to %u",
                arguments->warn, WP_ROLE_WARN_HOURS_MAX);
        }
        json_object_set_new(body, "warn_hours", json_integer((json_int_t)hours));
    }
    int status = text_add(body, WP_PROFILE_NAME, arguments->display_name);
    return status ? status : text_add(body, WP_PROFILE_PHONE, arguments->phone);
}

[[nodiscard]] static int role_add(const struct ctl_arguments *arguments)
{
    json_t *body = json_object();
    json_object_set_new(body, "role", json_string(role_of(arguments)));
    return change(arguments, fields_add(arguments, body), "POST", NULL, body,
        "added; name its holder with wardpostctl role assign");
}

[[nodiscard]] static int role_set(const struct ctl_arguments *arguments)
{
    json_t *body = json_object();
    int status = fields_add(arguments, body);
    if (!status && json_object_size(body) == 0) {
        status = ctl_fail(CTL_USAGE, "role set requires --name, --phone or --warn");
    }
    return change(arguments, status, "POST", "/profile", body, "updated");
}

[[nodiscard]] static int role_remove(const struct ctl_arguments *arguments)
{
    WP_TRY(role_check(arguments));
    return ctl_address_remove(arguments, WP_ADDRESS_ROLE, role_of(arguments));
}

static bool is_none(const struct ctl_arguments *arguments)
{
    return arguments->word_count == 2 && strcmp(arguments->words[1], "none") == 0;
}

/* Adds a warning if the user cannot be paged. Being offline matters only for a shift that begins `at_once`.
 */
static void reach_check(
    struct ctl_access *access, const json_t *devices, const char *user, bool at_once, json_t *warnings)
{
    bool is_usable = ctl_has_usable_device(devices, false);
    if (!is_usable && ctl_ring_exists(access, user)) {
        json_array_append_new(
            warnings, json_sprintf("\"%s\" has no usable device, and " CTL_RING_ONLY, user));
    } else if (!is_usable) {
        json_array_append_new(
            warnings, json_sprintf("\"%s\" has no usable device, and is skipped until they have one", user));
    } else if (at_once && !ctl_has_usable_device(devices, true)) {
        json_array_append_new(warnings,
            json_sprintf("no device of \"%s\" is connected or can be woken, so the app will not ring", user));
    }
}

/* Only an active person can hold a role. */
[[nodiscard]] static int holder_check(
    const struct ctl_arguments *arguments, const char *user, bool at_once, json_t *warnings)
{
    char path[PATH_SIZE];
    json_t *answer = NULL;
    struct ctl_access *access;
    WP_TRY(ctl_user_check(user));
    WP_TRY(ctl_access_open(arguments, &access));
    snprintf(path, sizeof path, "/v1/users/%.64s/devices", user);
    int status = ctl_call(access, "GET", path, NULL, &answer);
    const json_t *first = json_array_get(json_object_get(answer, "devices"), 0);
    if (!status && (wp_json_is(answer, "state", "deactivated") || json_object_get(answer, "left"))) {
        status = ctl_fail(CTL_REFUSED, "\"%s\" has left, and cannot hold a role", user);
    } else if (!status && json_is_false(json_object_get(first, "keys"))) {
        status = ctl_fail(CTL_REFUSED, "\"%s\" is an integration, and cannot hold a role", user);
    } else if (!status) {
        reach_check(access, answer, user, at_once, warnings);
    }
    ctl_access_close(&access);
    json_decref(answer);
    return status;
}

[[nodiscard]] static int role_eligible(const struct ctl_arguments *arguments)
{
    json_t *users = json_array(), *warnings = json_array();
    int status = role_check(arguments);
    for (unsigned i = 1; i < arguments->word_count && !is_none(arguments) && !status; i++) {
        status = holder_check(arguments, arguments->all_words[i], false, warnings);
        json_array_append_new(users, json_string(arguments->all_words[i]));
    }
    ctl_warnings_report(warnings, NULL);
    return change(arguments, status, "POST", "/eligible", json_pack("{s:o}", "users", users), "updated");
}

/* Reads TARGET or TARGET:DELAY. */
[[nodiscard]] static int step_add(
    const struct ctl_arguments *arguments, const char *typed, json_t *targets, json_t *delays)
{
    char target[2 * WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE] = "";
    const char *colon = strchr(typed, ':');
    uint64_t delay_s = colon ? wp_duration_parse_ms(colon + 1) / 1000 : 0;
    if (colon && (delay_s == 0 || delay_s > WP_ROLE_DELAY_MAX_S)) {
        return ctl_fail(CTL_USAGE, "invalid delay in \"%s\": expected 1s to 1h, such as 90s or 5m", typed);
    }
    snprintf(target, sizeof target, "%.*s", (int)strcspn(typed, ":"), typed);
    int status = strcmp(target, "none") == 0 ? ctl_fail(CTL_USAGE, "give none alone, to remove all steps")
                                             : ctl_cover_resolve(arguments, target, address);
    json_array_append_new(targets, json_string(address));
    json_array_append_new(delays, json_integer((json_int_t)delay_s));
    return status;
}

[[nodiscard]] static int role_escalate(const struct ctl_arguments *arguments)
{
    json_t *targets = json_array(), *delays = json_array();
    int status = arguments->word_count - 1 > WP_ROLE_STEPS_MAX
                     ? ctl_fail(CTL_USAGE, "a role can have at most %u steps", WP_ROLE_STEPS_MAX)
                     : role_check(arguments);
    for (unsigned i = 1; i < arguments->word_count && !is_none(arguments) && !status; i++) {
        status = step_add(arguments, arguments->all_words[i], targets, delays);
    }
    return change(arguments, status, "POST", "/steps",
        json_pack("{s:o, s:o}", "to", targets, "delays_s", delays), "updated");
}

/* Reads a time, or a duration after `start_ms`. */
[[nodiscard]] static int moment_read(const char *text, bool is_end, json_int_t start_ms, json_int_t *ret_ms)
{
    uint64_t duration_ms = wp_duration_parse_ms(text + (text[0] == '+'));
    *ret_ms = start_ms + (json_int_t)duration_ms;
    const char *problem = duration_ms ? NULL : ctl_local_time_parse(text, start_ms, is_end, ret_ms);
    return problem ? ctl_fail(CTL_USAGE, "invalid --%s \"%s\": %s", is_end ? "until" : "from", text, problem)
                   : CTL_OK;
}

/* Only somebody at a terminal is asked, so scripts run on. */
[[nodiscard]] static int assignment_confirm(const struct ctl_arguments *arguments)
{
    char line[16];
    if (arguments->yes || arguments->json || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return CTL_OK;
    }
    fputs("Assign the role anyway? [y/N] ", stderr);
    if (fgets(line, sizeof line, stdin) && (line[0] == 'y' || line[0] == 'Y')) {
        return CTL_OK;
    }
    return ctl_fail(CTL_REFUSED, "not confirmed, so nothing was changed");
}

[[nodiscard]] static int override_add(
    const struct ctl_arguments *arguments, json_t *override, bool at_once, const char *done)
{
    if (arguments->dry_run) { /* No other request of a dry run names the role. */
        WP_TRY(role_call(arguments, "GET", "", NULL, NULL));
    }
    json_t *warnings = json_array();
    int status = holder_check(arguments, arguments->words[1], at_once, warnings);
    if (!status && arguments->dry_run) {
        return ctl_warnings_dry_run(arguments, warnings);
    }
    json_t *output = json_object();
    json_t *answer = NULL;
    ctl_warnings_report(warnings, output);
    if (!status && json_object_size(output) > 0) {
        status = assignment_confirm(arguments);
    }
    if (!status) {
        status = role_call(arguments, "POST", "/overrides", json_incref(override), &answer);
    }
    if (!status) {
        json_object_update(answer, output);
        change_print(arguments, answer, done);
    }
    json_decref(answer);
    json_decref(output);
    return status;
}

[[nodiscard]] static int role_assign(const struct ctl_arguments *arguments)
{
    if (!arguments->until) {
        return ctl_fail(CTL_USAGE, "role assign requires --until, for example --until 8h");
    }
    const char *user = arguments->words[1];
    bool at_once = !arguments->from || strcmp(arguments->from, "now") == 0;
    json_int_t now_ms = (json_int_t)wp_clock_wall_ms(), from_ms = now_ms, until_ms = 0;
    int status = at_once ? CTL_OK : moment_read(arguments->from, false, now_ms, &from_ms);
    status = status ? status : moment_read(arguments->until, true, from_ms, &until_ms);
    if (status) {
        return status;
    }
    char done[PATH_SIZE], from[CTL_LOCAL_TIME_SIZE], until[CTL_LOCAL_TIME_SIZE];
    if (until_ms <= from_ms || until_ms <= now_ms) {
        return ctl_fail(CTL_USAGE, "--until (%s) must be after --from (%s) and in the future",
            ctl_local_time_format(until_ms, until), ctl_local_time_format(from_ms, from));
    }
    snprintf(done, sizeof done, "is held by %.64s from %s until %s", user,
        ctl_local_time_format(from_ms, from), ctl_local_time_format(until_ms, until));
    WP_TRY(role_check(arguments));
    json_t *override =
        json_pack("{s:s, s:I, s:I}", "user", user, "from_ms", at_once ? 0 : from_ms, "until_ms", until_ms);
    status = override_add(arguments, override, from_ms <= now_ms, done);
    json_decref(override);
    return status;
}

/* The removal of an override can leave the role vacant, or give it back to somebody who cannot be paged. */
static void holder_review(const struct ctl_arguments *arguments, json_t *warnings)
{
    struct ctl_access *access;
    if (ctl_access_open(arguments, &access)) {
        return;
    }
    char text[PATH_SIZE];
    json_t *role = NULL;
    json_t *devices = NULL;
    snprintf(text, sizeof text, "/v1/roles/%.64s", role_of(arguments));
    (void)ctl_call(access, "GET", text, NULL, &role);
    const char *holder = wp_json_string(role, "holder");
    if (holder) {
        snprintf(text, sizeof text, "/v1/users/%.64s/devices", holder);
        if (ctl_call(access, "GET", text, NULL, &devices) == CTL_OK) {
            reach_check(access, devices, holder, true, warnings);
        }
    } else {
        wp_address_format(WP_ADDRESS_ROLE, role_of(arguments), text);
        ctl_references_check_vacant(access, text, warnings);
    }
    json_decref(devices);
    json_decref(role);
    ctl_access_close(&access);
}

[[nodiscard]] static int role_unassign(const struct ctl_arguments *arguments)
{
    const char *id = arguments->words[1];
    if (!id[0] || strlen(id) >= 20 || strspn(id, "0123456789") != strlen(id)) {
        return ctl_fail(
            CTL_USAGE, "invalid override \"%s\": expected its number in wardpostctl role show", id);
    }
    WP_TRY(role_check(arguments));
    char part[64];
    json_t *answer = NULL;
    snprintf(part, sizeof part, "/overrides/%.20s", id);
    int status = role_call(arguments, "DELETE", part, NULL, &answer);
    if (!status) {
        json_t *warnings = json_array();
        holder_review(arguments, warnings);
        ctl_warnings_report(warnings, answer);
        change_print(arguments, answer, "updated");
    }
    json_decref(answer);
    return status;
}

/* One text, such as "bob:90s carol(left)"; NULL if there are no entries. */
static json_t *entries_describe(const json_t *entries, const char *member)
{
    json_t *text = NULL;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        json_int_t delay_s = wp_json_number(entry, "delay_s");
        char delay[32] = "";
        if (delay_s) {
            snprintf(delay, sizeof delay, ":%" JSON_INTEGER_FORMAT "s", delay_s);
        }
        const char *mark = wp_json_true(entry, "removed") ? "(removed)" : "";
        json_t *longer = json_sprintf("%s%s%s%s%s", text ? json_string_value(text) : "", text ? " " : "",
            wp_json_string(entry, member), delay, json_object_get(entry, "left") ? "(left)" : mark);
        json_decref(text);
        text = longer;
    }
    return text;
}

/* A table shows times in UTC, and a rota is read by the clock on the wall. */
static void local_table_print(json_t *rows, const struct ctl_column *columns)
{
    char room[CTL_LOCAL_TIME_SIZE];
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        for (const struct ctl_column *column = columns; column->key; column++) {
            const json_t *cell = json_object_get(row, column->key);
            if (json_is_integer(cell) && strstr(column->key, "_ms")) {
                json_object_set_new(
                    row, column->key, json_string(ctl_local_time_format(json_integer_value(cell), room)));
            }
        }
    }
    ctl_print_table(rows, columns);
}

static void roles_print(json_t *roles)
{
    static const struct ctl_column columns[] = {{"role", "ROLE"}, {"name", "NAME"}, {"phone", "PHONE"},
        {"holder", "HOLDER"}, {"holder_until_ms", "UNTIL"}, {"gap_ms", "NEXT GAP"}, {"chain", "STEPS"}, {0}};
    for (size_t i = 0; i < json_array_size(roles); i++) {
        json_t *role = json_array_get(roles, i);
        json_object_set_new(role, "chain", entries_describe(json_object_get(role, "steps"), "to"));
    }
    local_table_print(roles, columns);
}

[[nodiscard]] static int role_list(const struct ctl_arguments *arguments)
{
    json_t *answer = NULL;
    int status = ctl_call_once(arguments, "GET", "/v1/roles", NULL, &answer);
    if (status) {
        return status;
    }
    json_object_set_new(answer, "roles", ctl_sorted(json_object_get(answer, "roles"), "role"));
    if (arguments->json) {
        ctl_print_json(answer);
    } else {
        roles_print(json_object_get(answer, "roles"));
    }
    size_t missing = wp_json_count(answer, "missing_shards");
    json_decref(answer);
    return missing
               ? ctl_fail(CTL_TEMPORARY, "the list is incomplete: %zu of the shards did not answer", missing)
               : CTL_OK;
}

/* Prints the rows of `member` that have not ended, under a heading. */
static void coming_print(
    const json_t *role, const char *member, const char *heading, const struct ctl_column *columns)
{
    const json_t *all = json_object_get(role, member);
    json_t *rows = json_array();
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *row = json_array_get(all, i);
        bool coming = wp_json_number(row, "until_ms") > wp_json_number(role, "now_ms");
        if (coming && count++ < SPANS_SHOWN_MAX) {
            json_array_append(rows, row);
        }
        if (json_is_null(json_object_get(row, "user"))) {
            json_object_set_new(row, "user", json_string("(gap)"));
        }
    }
    printf("\n%s%s\n", heading, count ? "" : ": none");
    if (count) {
        local_table_print(rows, columns);
    }
    if (count > SPANS_SHOWN_MAX) {
        printf("and %zu more, which --json lists\n", count - SPANS_SHOWN_MAX);
    }
    json_decref(rows);
}

static void role_print(json_t *role)
{
    static const struct ctl_column overrides[] = {
        {"id", "OVERRIDE"}, {"user", "HOLDER"}, {"from_ms", "FROM"}, {"until_ms", "UNTIL"}, {0}};
    json_t *alone = json_pack("[O]", role),
           *eligible = entries_describe(json_object_get(role, "eligible"), "user");
    roles_print(alone);
    printf("\nMay take it: %s\n", eligible ? json_string_value(eligible) : "nobody");
    coming_print(role, "timeline", "Coming shifts", overrides + 1);
    coming_print(role, "overrides", "Overrides among them", overrides);
    json_decref(eligible);
    json_decref(alone);
}

/* The role's shard knows which people have left, but not which teams and roles were removed. */
static void removed_steps_mark(struct ctl_access *access, const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(steps); i++) {
        json_t *step = json_array_get(steps, i);
        if (ctl_address_is_unknown(access, wp_json_text(step, "to"))) {
            json_object_set_new(step, "removed", json_true());
        }
    }
}

[[nodiscard]] static int role_show(const struct ctl_arguments *arguments)
{
    char path[PATH_SIZE];
    json_t *role = NULL;
    snprintf(path, sizeof path, "/v1/roles/%.64s", role_of(arguments));
    WP_TRY(role_check(arguments));
    struct ctl_access *access;
    WP_TRY(ctl_access_open(arguments, &access));
    int status = ctl_call(access, "GET", path, NULL, &role);
    removed_steps_mark(access, json_object_get(role, "steps"));
    ctl_access_close(&access);
    if (!status && arguments->json) {
        ctl_print_json(role);
    } else if (!status) {
        role_print(role);
    }
    json_decref(role);
    return status;
}

const struct ctl_verb ctl_role_verbs[] = {
    {"role add", "ROLE", "add an on-call role, which people write to as %ROLE",
        "wardpostctl role add cardio --name 'Cardiology on call' --phone 4711", FOR_CLUSTER | FOR_ROLE,
        .run = role_add, .audit = {{"POST /v1/roles", "role add"}}},
    {"role set", "ROLE", "change a role's display name, telephone number or gap alarm",
        "wardpostctl role set cardio --warn 72", FOR_CLUSTER | FOR_ROLE, .run = role_set,
        .audit = {{"POST /v1/roles/*/profile", "role set"}}},
    {"role remove", "ROLE", "remove a role; its open STAT messages go on to their next steps",
        "wardpostctl role remove cardio", FOR_CLUSTER | FOR_REMOVAL, .run = role_remove,
        .audit = {{"DELETE /v1/roles/*", "role remove"}}},
    {"role list", NULL, "list the roles and their holders", "wardpostctl role list", FOR_CLUSTER,
        .run = role_list, .console = true},
    {"role show", "ROLE", "show a role's steps, coming shifts and overrides", "wardpostctl role show cardio",
        FOR_CLUSTER, .run = role_show, .console = true},
    {"role assign", "ROLE USER", "give a role to a person for a time, whatever its schedule says",
        "wardpostctl role assign cardio omar --until 12h", FOR_CLUSTER | FOR_ASSIGN, .run = role_assign,
        .console = true, .audit = {{"POST /v1/roles/*/overrides", "role assign"}}},
    {"role unassign", "ROLE OVERRIDE", "remove an override, by its number in role show",
        "wardpostctl role unassign cardio 3", FOR_CLUSTER, .run = role_unassign, .console = true,
        .audit = {{"DELETE /v1/roles/*/overrides/*", "role unassign"}}},
    {"role eligible", "ROLE USER...", "set who may take a role or be handed it, or none",
        "wardpostctl role eligible cardio omar priya", FOR_CLUSTER, .run = role_eligible,
        .audit = {{"POST /v1/roles/*/eligible", "role eligible"}}},
    {"role escalate", "ROLE TARGET...",
        "set up to five steps, each a user, team or %ROLE with an optional :DELAY, or none",
        "wardpostctl role escalate cardio priya:3m '#icu' %consultant:10m", FOR_CLUSTER, .run = role_escalate,
        .audit = {{"POST /v1/roles/*/steps", "role escalate"}}},
    {0},
};
