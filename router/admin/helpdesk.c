/* Keeps the help desk away from integrations, whose secrets let their holder page in a system's name.
 *
 * 1. A change to an integration is refused unless it is listed as harmless, so a new route starts closed.
 * 2. If the leader cannot say what the user is, nothing is changed. */
#include "router/admin/helpdesk.h"

#include <fnmatch.h>
#include <stdio.h>

#include "base/error.h"
#include "base/json.h"

struct admin_answer admin_helpdesk_refusal(const char *action, const char *power)
{
    return admin_refusal(WP_E_DENIED,
        "permission denied: the help desk may not %s; an administrator can do it, or add \"%s\" to the "
        "routers' setting management.helpdesk_powers",
        action, power);
}

static bool route_matches(const struct admin_request *request, const char *pattern)
{
    return fnmatch(pattern, request->route->pattern, FNM_EXTMATCH) == 0;
}

/* A new name has the kind "integration" too, until it is invited. It counts as one only once it has been set
 * up as one, and stays one when its devices are gone. */
static bool is_integration(const json_t *user)
{
    return wp_json_is(user, "kind", "integration") &&
           (wp_json_true(user, "had_secret") || wp_json_count(user, "devices") > 0 ||
               json_object_get(user, "silence_max_s") || json_is_object(json_object_get(user, "rules")));
}

bool admin_helpdesk_admit(
    struct wp_admin *admin, const struct admin_request *request, struct admin_answer *ret_refusal)
{
    const struct wp_helpdesk_powers *powers = &admin->config.helpdesk;
    bool watch = route_matches(request, "*/watch");
    if (!admin_helpdesk_lacks(request, watch ? powers->alarms : powers->secrets) ||
        request->route->audit == ADMIN_READ || route_matches(request, "*/@(profile|cover|wipe)")) {
        return true;
    }
    if (route_matches(request, "*/@(devices|rules)")) {
        *ret_refusal = admin_helpdesk_refusal("create a secret or set an integration's limits", "secrets");
        return false;
    }
    char path[ADMIN_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/v1/users/%s/devices", request->name);
    struct admin_answer user = admin_leader_read(admin, request, path, admin_device_list);
    if (user.status != 200) {
        *ret_refusal = user;
        return false;
    }
    /* Any other limit, even a shorter one, starts the watch again and so ends its alarm. */
    const json_t *limit = json_object_get(user.body, "silence_max_s");
    bool changes_watch = limit && !json_equal(limit, json_object_get(request->body, "silence_max_s"));
    bool refused = watch ? changes_watch : is_integration(user.body);
    json_decref(user.body);
    if (refused && watch) {
        *ret_refusal = admin_helpdesk_refusal("change or end a watch", "alarms");
    } else if (refused) {
        *ret_refusal = admin_helpdesk_refusal("change an integration or its devices", "secrets");
    }
    return !refused;
}
