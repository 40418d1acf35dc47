/* Fails over between servers, and compares their answers. libldap would fail over only while connecting. A
 * snapshot always comes from one server, because replicas may differ. */
#include "ctl/directory/servers.h"

#include <errno.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "ctl/command.h"

#define PASSWORD_SIZE_MAX 4096U
#define URLS_SIZE 1024U

[[nodiscard]] static int password_read(const char *path, struct wp_input *ret_password)
{
    if (wp_input_read(path, PASSWORD_SIZE_MAX, ret_password)) {
        return ctl_fail(CTL_IO, "cannot read the password file %s: %s", path, strerror(errno));
    }
    if (ret_password->mode & 07) {
        return ctl_fail(CTL_REFUSED, "other users can access %s; run chmod o= on it", path);
    }
    /* With an empty password, a bind succeeds as anonymous (RFC 4513 section 5.1.2). */
    if (ret_password->size == 0 || strcspn(ret_password->text, "\n") != ret_password->size) {
        return ctl_fail(CTL_REFUSED, "%s must hold the password on one line", path);
    }
    return CTL_OK;
}

/* Notes which returning leavers the answer `other` does not confirm. It is NULL if a server gave none.
 * Returns the number of returning leavers. */
static size_t returns_compare(struct ctl_plan *plan, const json_t *other)
{
    size_t count = 0;
    const char *name;
    json_t *user;
    json_object_foreach(plan->import.users, name, user)
    {
        const char *key = wp_json_string(user, "directory_key");
        const json_t *ours = json_object_get(plan->snapshot.people, key);
        const json_t *theirs = json_object_get(other, key);
        if (!ctl_user_left(user) || !ctl_person_enabled(ours)) {
            continue;
        }
        count++;
        if (!other) {
            json_object_set_new(plan->unconfirmed, name, json_true());
        } else if (!ctl_person_enabled(theirs)) {
            json_object_set_new(plan->outdated, name, json_true());
        }
    }
    return count;
}

static void replica_ask(const struct wp_directory_config *config, const char *url,
    const struct wp_input *password, struct ctl_plan *plan)
{
    char empty[] = "";
    char none[] = "none";
    struct wp_directory_config accounts = *config;
    accounts.teams_base = accounts.teams_filter = empty;
    accounts.attributes.name = accounts.attributes.title = none;
    accounts.attributes.department = accounts.attributes.phone = none;
    accounts.attributes.ring_call = accounts.attributes.ring_text = none;
    struct ctl_snapshot other;
    int status = ctl_snapshot_read(&accounts, url, password, &other);
    returns_compare(plan, status ? NULL : other.people);
    ctl_snapshot_free(&other);
}

[[nodiscard]] static int servers_try(const struct wp_directory_config *config, char *urls,
    const struct wp_input *password, struct ctl_plan *plan)
{
    char *rest;
    const char *url = strtok_r(urls, " ,", &rest);
    const char *next = strtok_r(NULL, " ,", &rest);
    plan->replicated = next != NULL;
    int status = ctl_snapshot_read(config, url, password, &plan->snapshot);
    bool failed_over = false;
    while (next && (status || json_object_size(plan->snapshot.people) == 0)) {
        ctl_fail(CTL_OK, "%s gave no usable answer; trying %s", url, next);
        url = next;
        next = strtok_r(NULL, " ,", &rest);
        failed_over = true;
        ctl_snapshot_free(&plan->snapshot);
        int outcome = ctl_snapshot_read(config, url, password, &plan->snapshot);
        if (outcome != CTL_UNAVAILABLE || !status) { /* A refusal says more than an outage. */
            status = outcome;
        }
    }
    if (status || returns_compare(plan, failed_over ? NULL : plan->snapshot.people) == 0) {
        return status;
    }
    for (; next; next = strtok_r(NULL, " ,", &rest)) {
        replica_ask(config, next, password, plan);
    }
    return CTL_OK;
}

int ctl_servers_read(const struct wp_directory_config *config, struct ctl_plan *plan)
{
    struct wp_input password = {0};
    char urls[URLS_SIZE];
    WP_ASSERT(strlen(config->url) < sizeof urls);
    memcpy(urls, config->url, strlen(config->url) + 1);
    int status = password_read(config->password_file, &password);
    if (!status) {
        status = servers_try(config, urls, &password, plan);
    }
    wp_input_free(&password);
    return status;
}
