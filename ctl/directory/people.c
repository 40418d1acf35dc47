/* A linked user is found by key alone. A username counts only for an account that has no user yet.
 *
 * 1. A user keeps its username when the account is renamed.
 * 2. An unlinked user is changed only by being adopted, which takes the same username and an agreeing name.
 * 3. A deactivated leaver's name is free, also for the leaver, who then begins like a new person.
 * 4. A leaver returns only through an answer that is newer than the lock. */
#include "ctl/directory/people.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/import/names.h"

static bool is_deactivated(const json_t *user)
{
    return wp_json_is(user, "state", "deactivated");
}

static void order(
    const struct ctl_plan *plan, json_t *list, const char *name, const char *key, const char *verb)
{
    json_object_set_new(list, name, json_string(key));
    if (plan->import.verbose && verb) {
        printf("%s user %s\n", verb, name);
    }
}

static void leaver_plan(struct ctl_plan *plan, json_t *user, uint64_t now_ms)
{
    const char *name = wp_json_string(user, "user");
    const char *key = wp_json_string(user, "directory_key");
    uint64_t left_ms = (uint64_t)wp_json_number(user, "left_ms");
    if (!ctl_user_left(user)) {
        order(plan, plan->suspend, name, key, is_deactivated(user) ? NULL : "lock");
        json_object_set_new(user, "left_ms", json_integer((json_int_t)now_ms));
        plan->leavers += !is_deactivated(user);
    } else if (now_ms >= left_ms && now_ms - left_ms >= plan->grace_ms) {
        order(plan, plan->expire, name, key, "deactivate");
        json_object_set_new(user, "state", json_string("deactivated"));
    }
}

/* Whether the answer is newer than the lock. An entry that has not changed since is so if the server that
 * caused the lock now agrees, and that may have been any. A single server must show another cause. */
static bool is_newer(const struct ctl_plan *plan, const json_t *user, const json_t *person)
{
    const char *name = wp_json_string(user, "user");
    json_int_t left_s = wp_json_number(user, "left_ms") / 1000;
    if (json_object_get(plan->outdated, name)) {
        return false;
    }
    if (ctl_person_changed_s(person) >= left_s) {
        return true;
    }
    if (plan->replicated) {
        return !json_object_get(plan->unconfirmed, name);
    }
    return ctl_person_changed_s(person) == 0 || plan->snapshot.filter_changed_s >= left_s;
}

/* Whether a leaver whose account is enabled may return. If not, that is a problem. */
static bool return_check(struct ctl_plan *plan, const json_t *user, const json_t *person)
{
    if (plan->unlock || is_newer(plan, user, person)) {
        return true;
    }
    ctl_plan_problem(plan,
        "%s stays %s: the account is enabled, but the server may be out of date. If the person is back, sync "
        "once with --unlock",
        wp_json_string(user, "user"), is_deactivated(user) ? "deactivated" : "locked");
    return false;
}

/* Plans the profile of a user whose account is enabled. */
static void person_place(struct ctl_plan *plan, const char *key, const json_t *user)
{
    const json_t *person = json_object_get(plan->snapshot.people, key);
    const char *name = wp_json_string(user, "user");
    const char *twin = wp_json_string(plan->placed, key);
    WP_ASSERT(ctl_person_enabled(person));
    if (is_deactivated(user)) {
        ctl_fail(CTL_OK, "%s is enabled in the directory, but was deactivated by hand and stays so", name);
    } else if (twin) {
        ctl_plan_problem(plan, "%s and %s are both linked to %s; deactivate one", twin, name,
            wp_json_string(person, "dn"));
    } else {
        json_object_set_new(plan->placed, key, json_string(name));
        ctl_import_user(&plan->import, name, person, false);
    }
}

/* Adds the user's key to `known`, unless the user's name is free now. */
static void linked_plan(struct ctl_plan *plan, json_t *user, uint64_t now_ms, json_t *known)
{
    const char *name = wp_json_string(user, "user");
    const char *key = wp_json_string(user, "directory_key");
    const json_t *person = json_object_get(plan->snapshot.people, key);
    plan->followed += !is_deactivated(user) && !ctl_user_left(user);
    if (!ctl_person_enabled(person)) {
        leaver_plan(plan, user, now_ms);
        if (!is_deactivated(user)) {
            json_object_set_new(known, key, json_true());
        }
        return;
    }
    json_object_set_new(known, key, json_true());
    if (ctl_user_left(user)) {
        if (!return_check(plan, user, person)) {
            return;
        }
        order(plan, plan->resume, name, key, "unlock");
        json_object_del(user, "left_ms");
    }
    if (plan->import.verbose && !wp_json_is(person, "user", name)) {
        printf("user %s is %s in the directory\n", name, wp_json_string(person, "user"));
    }
    person_place(plan, key, user);
}

/* An old account may have the name of a locum who was added by hand, so this needs --adopt. */
static void disabled_plan(struct ctl_plan *plan, const char *key, const json_t *person, json_t *user)
{
    const char *name = wp_json_string(user, "user");
    const char *shown = wp_json_string(user, "name");
    if (!user || is_deactivated(user) || wp_json_string(user, "directory_key") ||
        wp_json_true(user, "integration") || json_object_get(plan->links, name) ||
        (shown && !ctl_names_agree(shown, wp_json_string(person, "name")))) {
        return;
    }
    if (!plan->adopt) {
        ctl_fail(CTL_OK, "%s is disabled in the directory, but is not linked to it; --adopt locks such users",
            name);
        return;
    }
    order(plan, plan->links, name, key, NULL);
    order(plan, plan->adopted_leavers, name, key, "adopt and lock");
    plan->adopted++;
    plan->followed++;
    plan->leavers++;
}

/* Why the account cannot have the user of its name; NULL if it can. */
static const char *obstacle_of(const struct ctl_plan *plan, const json_t *person, const json_t *user)
{
    bool agree = ctl_names_agree(wp_json_string(user, "name"), wp_json_string(person, "name"));
    if (wp_json_true(user, "integration")) {
        return "is an integration";
    }
    if (ctl_user_left(user)) {
        return "is a leaver; if it is another person, deactivate it to free the name";
    }
    if (wp_json_string(user, "directory_key")) {
        return "is linked to another account";
    }
    if (is_deactivated(user)) {
        return agree ? NULL : "is deactivated; free the name with user add --reuse --name";
    }
    return agree || plan->adopt ? NULL : "has another display name; if it is the same person, use --adopt";
}

static void newcomer_plan(struct ctl_plan *plan, const char *key, const json_t *person, json_int_t claims)
{
    const char *name = wp_json_string(person, "user");
    const json_t *user = json_object_get(plan->import.users, name);
    bool vacant = !user || (is_deactivated(user) && ctl_user_left(user));
    if (vacant && wp_json_is(user, "directory_key", key) && !return_check(plan, user, person)) {
        return;
    }
    const char *obstacle = !ctl_username_valid(name) ? "is not a valid username"
                           : claims > 1              ? "is wanted by several accounts"
                           : vacant                  ? NULL
                                                     : obstacle_of(plan, person, user);
    if (obstacle) {
        ctl_plan_problem(plan,
            "skipping %s: \"%s\" %s. To choose its user, run wardpostctl directory link USER %s",
            wp_json_string(person, "dn"), name, obstacle, key);
    } else if (vacant) {
        order(plan, plan->links, name, key, NULL);
        json_object_set_new(plan->placed, key, json_string(name));
        ctl_import_user(&plan->import, name, person, true);
    } else {
        order(plan, plan->links, name, key, "adopt");
        plan->adopted++;
        person_place(plan, key, user);
    }
}

static void unlinked_plan(struct ctl_plan *plan, const json_t *known)
{
    json_t *claims = json_object(); /* By username, the number of accounts that want it. */
    const char *key;
    json_t *person;
    json_object_foreach(plan->snapshot.people, key, person)
    {
        const char *name = wp_json_string(person, "user");
        if (ctl_person_enabled(person) && !json_object_get(known, key)) {
            json_object_set_new(claims, name, json_integer(wp_json_number(claims, name) + 1));
        }
    }
    json_object_foreach(plan->snapshot.people, key, person)
    {
        const char *name = wp_json_string(person, "user");
        json_int_t count = wp_json_number(claims, name);
        if (json_object_get(known, key)) {
            continue;
        }
        if (ctl_person_enabled(person) && !name[0]) {
            ctl_fail(CTL_OK, "skipping %s, which has no username", wp_json_string(person, "dn"));
        } else if (ctl_person_enabled(person)) {
            newcomer_plan(plan, key, person, count);
        } else if (count == 0) {
            disabled_plan(plan, key, person, json_object_get(plan->import.users, name));
        }
    }
    json_decref(claims);
}

void ctl_people_plan(struct ctl_plan *plan, uint64_t now_ms)
{
    json_t *known = json_object();
    if (plan->snapshot.missing[0]) {
        ctl_plan_problem(plan, "the group %s does not exist; correct people_filter", plan->snapshot.missing);
    }
    for (void *at = json_object_iter(plan->import.users); at;
        at = json_object_iter_next(plan->import.users, at)) {
        json_t *user = json_object_iter_value(at);
        if (wp_json_string(user, "directory_key") && !(is_deactivated(user) && ctl_user_left(user))) {
            linked_plan(plan, user, now_ms, known);
        }
    }
    unlinked_plan(plan, known);
    json_decref(known);
}
