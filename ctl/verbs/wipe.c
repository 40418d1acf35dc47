/* Why this file exists: a wipe is done when every replica says so, and until then the administrator is told
 * who does not. */
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "ctl/access/access.h"
#include "ctl/cluster/cluster.h"
#include "ctl/verbs/references.h"

#define POLL_MS 200L

/* "erased on 2 of 3 routers, router-3 pending"; whether that is all. */
static bool progress_text(const json_t *state, char *ret_text, size_t text_size)
{
    const json_t *replicas = json_object_get(state, "replicas"), *replica;
    char pending[512] = "";
    size_t erased = 0, used = 0, i;
    json_array_foreach(replicas, i, replica)
    {
        if (json_is_true(json_object_get(replica, "erased"))) {
            erased++;
        } else if (used < sizeof pending) {
            used += (size_t)snprintf(pending + used, sizeof pending - used, "%s%s", used ? ", " : "",
                json_string_value(json_object_get(replica, "node")));
        }
    }
    size_t count = json_array_size(replicas);
    snprintf(ret_text, text_size, "erased on %zu of %zu router%s%s%s%s", erased, count, count == 1 ? "" : "s",
        used ? ", " : "", pending, used ? " pending" : "");
    return count > 0 && erased == count;
}

static int wipe_wait(const struct ctl_arguments *arguments, struct ctl_access *access, const char *path,
    const char *user, bool needs_admin)
{
    uint64_t end_us = wp_clock_mono_us() + (uint64_t)arguments->timeout_s * 1000000;
    struct ctl_poll poll = {.access = access, .end_us = end_us, .connected = true};
    char line[640];
    for (;;) {
        json_t *state = NULL;
        int status = ctl_poll_get(&poll, path, &state);
        bool waits = !status && !json_is_true(json_object_get(state, "wiped"));
        if (waits && needs_admin) {
            status = ctl_fail(CTL_TEMPORARY,
                "%s is not wiped yet: an administrator (not \"%s\") must request the same wipe within 10 "
                "minutes; the help desk cannot complete one without \"wipe\" in the routers' setting "
                "management.helpdesk_powers",
                arguments->name, json_string_value(json_object_get(state, "asked_by")));
        } else if (waits) {
            status = ctl_fail(CTL_TEMPORARY,
                "%s is not wiped yet: a second administrator (not \"%s\") must run the same command within "
                "10 minutes",
                arguments->name, json_string_value(json_object_get(state, "asked_by")));
        }
        bool done = !status && progress_text(state, line, sizeof line);
        if (done) {
            json_t *warnings = json_array();
            ctl_progress("");
            ctl_references_check_vacant(access, user, warnings);
            ctl_warnings_report(warnings, state);
        }
        if (done && arguments->json) {
            ctl_print_json(state);
        }
        json_decref(state);
        if (status || done) {
            ctl_progress("");
            if (done && !arguments->json) {
                printf("%s is wiped: key %s; the data stored on the device is permanently unreadable\n",
                    arguments->name, line);
            }
            return status;
        }
        if (wp_clock_mono_us() >= end_us) {
            ctl_progress("");
            return ctl_fail(CTL_TEMPORARY,
                "%s: key %s; the wipe continues in the background, run this command again to check",
                arguments->name, line);
        }
        ctl_progress(line);
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
}

static int ctl_device_wipe(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1], path[256];
    struct ctl_access *access;
    int status = ctl_device_check(arguments->name, user, device);
    if (!status && arguments->yes && arguments->socket) {
        status = ctl_fail(
            CTL_USAGE, "--yes works only in a playground; a second administrator must run the same command");
    }
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    if (arguments->yes) {
        status =
            ctl_call(access, "POST", "/v1/policies/wipe_admins", json_pack("{s:s}", "value", "one"), NULL);
    }
    snprintf(path, sizeof path, "/v1/users/%s/devices/%s/wipe", user, device);
    json_t *answer = NULL;
    status = status ? status : ctl_call(access, "POST", path, json_object(), &answer);
    bool needs_admin = json_is_true(json_object_get(answer, "needs_admin"));
    json_decref(answer);
    if (!status && !arguments->json) {
        printf("%s: wipe requested\n", arguments->name);
        fflush(stdout);
    }
    status = status ? status : wipe_wait(arguments, access, path, user, needs_admin);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_wipe_verbs[] = {
    {"device wipe", "USER/DEVICE",
        "make a lost device's data permanently unreadable; a second administrator must run the same command",
        "wardpostctl device wipe alice/phone", FOR_CLUSTER | FOR_PATIENCE | FOR_WIPE, .run = ctl_device_wipe,
        .console = true},
    {0},
};
