/* "user publish-keys" and "user unbar", and what "policy set" adds for history (docs/operator/history.md). */
#include "ctl/verbs/history.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/access/list.h"
#include "ctl/cluster/goal.h"
#include "ctl/pki/history_key.h"
#include "ctl/pki/way.h"

#define TRIES_MAX 50U /* A new policy takes a moment to reach the shards. */
#define PAUSE_US 100000U

struct publisher {
    struct ctl_access *access;
    struct ctl_authority authority;
    uint8_t history_key[WP_HISTORY_KEY_SIZE];
    bool is_new; /* The file was created just now. */
    size_t published;
};

/* Loads history.key, or creates it while nobody has a key from another. */
[[nodiscard]] static int history_key_open(struct publisher *publisher, const char *dir)
{
    struct ctl_access *access = publisher->access;
    json_t *users = NULL;
    json_t *sample = NULL;
    int status = ctl_users_get(access, "history", &users);
    const char *user = wp_json_string(json_array_get(users, 0), "user");
    if (!status && user) {
        char path[128];
        (void)snprintf(path, sizeof path, "/v1/users/%s/devices", user);
        status = ctl_call(access, "GET", path, NULL, &sample);
    }
    int error = WP_OK;
    if (!status) {
        error =
            ctl_authority_history_key(dir, false, publisher->history_key, access->text, sizeof access->text);
        publisher->is_new = error == WP_E_NOT_FOUND && !user;
    }
    if (publisher->is_new) {
        error =
            ctl_authority_history_key(dir, true, publisher->history_key, access->text, sizeof access->text);
    }
    if (error) {
        status =
            ctl_fail(CTL_REFUSED, "%s; see \"The history key\" in docs/operator/history.md", access->text);
    } else if (!status && !ctl_history_key_fits(&publisher->authority, publisher->history_key, user,
                              json_object_get(sample, "history"))) {
        status = ctl_fail(CTL_REFUSED,
            "\"%s/history.key\" is not this cluster's; see \"The history key\" in docs/operator/history.md",
            dir);
    }
    json_decref(sample);
    json_decref(users);
    return status;
}

[[nodiscard]] static int key_publish(struct publisher *publisher, const char *user)
{
    struct ctl_access *access = publisher->access;
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/users/%s/mailbox-key", user);
    json_t *body =
        json_pack("{s:o}", "key", ctl_mailbox_key_json(&publisher->authority, publisher->history_key, user));
    int error = wp_operator_call(access->op, "POST", path, body, NULL, access->text, sizeof access->text);
    for (unsigned tries = 1; error == WP_E_UNAVAILABLE && tries < TRIES_MAX; tries++) {
        usleep(PAUSE_US);
        error = wp_operator_call(access->op, "POST", path, body, NULL, access->text, sizeof access->text);
    }
    json_decref(body);
    publisher->published += error == WP_OK;
    if (error && error != WP_E_EXISTS &&
        error != WP_E_NOT_FOUND) { /* They have enrolled or left meanwhile. */
        return ctl_fail(
            ctl_exit_of(error), "%s: %s; run wardpostctl user publish-keys again", user, access->text);
    }
    return CTL_OK;
}

[[nodiscard]] static int keys_publish(struct publisher *publisher, const char *dir)
{
    json_t *users = NULL;
    int status = history_key_open(publisher, dir);
    if (!status) {
        status = ctl_users_get(publisher->access, "no-history", &users);
    }
    for (size_t i = 0; i < json_array_size(users) && !status; i++) {
        status = key_publish(publisher, wp_json_string(json_array_get(users, i), "user"));
    }
    json_decref(users);
    return status;
}

[[nodiscard]] static int history_is_on(struct ctl_access *access, bool *ret_is_on)
{
    json_t *answer = NULL;
    int status = ctl_call(access, "GET", "/v1/policies", NULL, &answer);
    const json_t *policies = json_object_get(answer, "policies");
    *ret_is_on = false;
    for (size_t i = 0; i < json_array_size(policies); i++) {
        const json_t *row = json_array_get(policies, i);
        if (wp_json_is(row, "policy", "history_hours")) {
            *ret_is_on = !wp_json_is(row, "value", "0");
        }
    }
    json_decref(answer);
    return status;
}

/* After "policy set", a missing authority is no failure, and the outcome goes to standard error. */
[[nodiscard]] static int publish(const struct ctl_arguments *arguments, bool follows_policy)
{
    char room[1024];
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    struct publisher publisher = {0};
    int status = ctl_access_open(arguments, &publisher.access);
    if (status) {
        return status;
    }
    struct ctl_access *access = publisher.access;
    bool is_on = follows_policy;
    if (!follows_policy) {
        status = history_is_on(access, &is_on);
    }
    if (!status && !is_on) {
        status =
            ctl_fail(CTL_REFUSED, "history is off; turn it on with wardpostctl policy set history_hours 72");
    }
    int error =
        status ? WP_OK : ctl_authority_load(dir, &publisher.authority, access->text, sizeof access->text);
    if (error && follows_policy) {
        ctl_fail(CTL_OK, "nobody has history yet: run wardpostctl user publish-keys where the issuer key is");
    } else if (error) {
        status = ctl_fail(ctl_exit_of(error), "%s", access->text);
    } else if (!status) {
        status = keys_publish(&publisher, dir);
        ctl_authority_fini(&publisher.authority);
    }
    if (publisher.is_new && !status) {
        ctl_fail(CTL_OK,
            "created %s/history.key: back it up, and copy it to every machine that has issuer.key", dir);
    }
    if (!status && !error && !arguments->json) {
        printf("History begins now for %zu more %s.\n", publisher.published,
            publisher.published == 1 ? "person" : "people");
    } else if (!status && !follows_policy) {
        ctl_print_json_new(json_pack("{s:I}", "published", (json_int_t)publisher.published));
    }
    ctl_access_close(&publisher.access);
    sodium_memzero(&publisher, sizeof publisher);
    return status;
}

int ctl_history_policy_follow(const struct ctl_arguments *arguments, const char *policy, const char *value)
{
    unsigned long hours = strtoul(value, NULL, 10);
    (void)fflush(stdout);
    if (strcmp(policy, "shift_hours") == 0 && hours > 0) {
        return ctl_fail(CTL_OK,
            "sessions on shared devices do not change safety numbers, so contacts are no longer "
            "warned of every device that is added to a person");
    }
    if (strcmp(policy, "history_hours") != 0) {
        return CTL_OK;
    }
    if (hours == 0) {
        return ctl_fail(CTL_OK,
            "all history is being deleted, and shared devices are off; destroy every copy of "
            "history.key, which can still decrypt recorded messages");
    }
    ctl_fail(CTL_OK,
        "history gives up forward secrecy: whoever can enrol a person can read their last %lu hours, and "
        "whoever "
        "has history.key can read every message that they have recorded; see SECURITY.md",
        hours);
    return publish(arguments, true);
}

[[nodiscard]] static int user_publish_keys(const struct ctl_arguments *arguments)
{
    return publish(arguments, false);
}

[[nodiscard]] static int user_unbar(const struct ctl_arguments *arguments)
{
    char path[128];
    char done[160];
    int status = ctl_user_check(arguments->name);
    if (status) {
        return status;
    }
    (void)snprintf(path, sizeof path, "/v1/users/%s/unbar", arguments->name);
    (void)snprintf(done, sizeof done, "%s can set up devices by signing in again", arguments->name);
    return ctl_change(arguments, path, json_object(), NULL, done);
}

[[nodiscard]] static int device_end_session(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    char path[256];
    char done[256];
    int status = ctl_device_check(arguments->name, user, device);
    if (status) {
        return status;
    }
    (void)snprintf(path, sizeof path, "/v1/users/%s/devices/%s/end-session", user, device);
    (void)snprintf(done, sizeof done, "the session of %s has ended", arguments->name);
    return ctl_change(arguments, path, json_object(), NULL, done);
}

const struct ctl_verb ctl_history_verbs[] = {
    {"device end-session", "USER/DEVICE", "sign a person out of a shared device; lock a missing one instead",
        "wardpostctl device end-session alice/shared", FOR_CLUSTER, .run = device_end_session,
        .console = true},
    {"user publish-keys", NULL, "start the history of everybody who has none; needs the policy history_hours",
        "wardpostctl user publish-keys", FOR_CLUSTER | FOR_CA, .run = user_publish_keys,
        .audit = {{"POST /v1/users/*/mailbox-key", "user publish-keys"}}},
    {"user unbar", "USER", "let a person set up devices by signing in again, after one was locked as lost",
        "wardpostctl user unbar alice", FOR_CLUSTER, .run = user_unbar, .console = true,
        .audit = {{"POST /v1/users/*/unbar", "user unbar"}}},
    {0},
};
