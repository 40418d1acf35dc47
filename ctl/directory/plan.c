/* A sync keeps no state of its own: the next one compares again and finishes what is missing.
 *
 * 1. Leavers are locked first.
 * 2. A name is out of all teams before it passes to somebody else.
 * 3. New members join before old ones go, so a team is not empty in between. */
#include "ctl/directory/plan.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/error.h"
#include "base/try.h"

#define SUSPEND_FAILURES_MAX 10U

#define SETS(plan)                                                                                           \
    {&(plan)->placed, &(plan)->links, &(plan)->team_links, &(plan)->suspend, &(plan)->resume,                \
        &(plan)->expire, &(plan)->adopted_leavers, &(plan)->leaving_first, &(plan)->leaving_last,            \
        &(plan)->unconfirmed, &(plan)->outdated}

int ctl_plan_begin(struct ctl_plan *plan)
{
    json_t **const sets[] = SETS(plan);
    for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++) {
        *sets[i] = json_object();
    }
    plan->problems = json_array();
    return ctl_import_begin(&plan->import);
}

void ctl_plan_free(struct ctl_plan *plan)
{
    json_t **const sets[] = SETS(plan);
    for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++) {
        json_decref(*sets[i]);
    }
    json_decref(plan->problems);
    ctl_snapshot_free(&plan->snapshot);
    ctl_ring_import_free(&plan->rings);
    ctl_import_free(&plan->import);
}

void ctl_plan_problem(struct ctl_plan *plan, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    json_t *text = json_vsprintf(format, values);
    va_end(values);
    ctl_fail(CTL_OK, "%s", text ? json_string_value(text) : "out of memory");
    json_array_append_new(plan->problems, text);
}

/* One may always go, or a small site could lose nobody. */
[[nodiscard]] static int share_check(size_t part, size_t whole, unsigned percent, const char *what)
{
    if (part <= 1 || part * 100 <= whole * percent) {
        return CTL_OK;
    }
    return ctl_fail(CTL_REFUSED,
        "%zu of %zu %s, which is more than %u%%; see --dry-run, and if it is right, run once with "
        "--leave-percent %zu",
        part, whole, what, percent, (part * 100 + whole - 1) / whole);
}

int ctl_plan_check(const struct ctl_plan *plan, unsigned percent)
{
    if (json_object_size(plan->snapshot.people) == 0 && percent < 100) {
        return ctl_fail(CTL_REFUSED,
            "the directory returned nobody; check base, people_filter and what bind_dn may read");
    }
    if (plan->snapshot.missing[0] && plan->leavers > 0) {
        return ctl_fail(
            CTL_REFUSED, "people would leave, perhaps because a group in people_filter is missing");
    }
    int status = share_check(plan->leavers, plan->followed, percent, "people would leave");
    int teams = share_check(plan->emptied, plan->staffed, percent, "teams would lose their whole group");
    return status ? status : teams;
}

/* Posts the key of each of `names` to /v1/`collection`/NAME/`action`. */
[[nodiscard]] static int each_post(
    const struct ctl_plan *plan, const char *collection, json_t *names, const char *action)
{
    int status = CTL_OK;
    unsigned failures = 0;
    const char *name;
    json_t *key;
    json_object_foreach(names, name, key)
    {
        char path[160];
        json_t *body = json_pack("{s:O}", "key", key);
        if (names == plan->expire) {
            json_object_set_new(body, "grace_s", json_integer((json_int_t)(plan->grace_ms / 1000)));
        }
        (void)snprintf(path, sizeof path, "/v1/%s/%s/%s", collection, name, action);
        int failed = ctl_call(plan->import.access, "POST", path, body, NULL);
        status = status ? status : failed;
        /* One leaver who cannot be locked must not protect the others. */
        if (failed && (names != plan->suspend || ++failures == SUSPEND_FAILURES_MAX)) {
            break;
        }
    }
    return status;
}

/* "Not found" means that somebody else has removed the members or the team. */
[[nodiscard]] static int members_remove(struct ctl_access *access, json_t *leaving)
{
    const char *team;
    json_t *users;
    json_object_foreach(leaving, team, users)
    {
        char path[128];
        json_t *body = json_pack("{s:O}", "remove", users);
        (void)snprintf(path, sizeof path, "/v1/teams/%s/members", team);
        int error = wp_operator_call(access->op, "POST", path, body, NULL, access->text, sizeof access->text);
        json_decref(body);
        if (error && error != WP_E_NOT_FOUND) {
            return ctl_fail(ctl_exit_of(error), "%s", access->text);
        }
    }
    return CTL_OK;
}

[[nodiscard]] static int users_link(const struct ctl_plan *plan)
{
    json_t *rows = json_array();
    const char *user;
    json_t *key;
    json_object_foreach(plan->links, user, key)
    {
        json_array_append_new(rows, json_pack("{s:s, s:O}", "user", user, "key", key));
    }
    int status = ctl_import_post(plan->import.access, "/v1/directory/links", "users", rows);
    json_decref(rows);
    return status;
}

int ctl_plan_apply(const struct ctl_plan *plan)
{
    int status = each_post(plan, "users", plan->suspend, "suspend");
    status = status ? status : each_post(plan, "users", plan->resume, "resume");
    status = status ? status : each_post(plan, "users", plan->expire, "expire");
    status = status ? status : members_remove(plan->import.access, plan->leaving_first);
    status = status ? status : users_link(plan);
    status = status ? status : each_post(plan, "users", plan->adopted_leavers, "suspend");
    status = status ? status : each_post(plan, "teams", plan->team_links, "directory");
    status = status ? status : ctl_import_apply(&plan->import);
    if (status) {
        return status;
    }
    WP_TRY(members_remove(plan->import.access, plan->leaving_last));
    return ctl_ring_import_apply(&plan->rings, plan->import.access);
}
