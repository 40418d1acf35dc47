/* "user void-links": withdraws enrolment links that were lost, or given to the wrong person. */
#include <stdio.h>

#include "base/json.h"
#include "ctl/access/access.h"

/* The devices are listed after the links are void, so that one that was enrolled a moment ago is among them.
 */
[[nodiscard]] static int user_void_links(const struct ctl_arguments *arguments)
{
    char grants[128];
    char devices[128];
    struct ctl_access *access;
    json_t *before = NULL;
    json_t *after = NULL;
    const char *user = arguments->name;
    int status = ctl_user_check(user);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    snprintf(grants, sizeof grants, "/v1/users/%s/grants", user);
    snprintf(devices, sizeof devices, "/v1/users/%s/devices", user);
    status = ctl_call(access, "GET", devices, NULL, &before);
    status = status ? status : ctl_call(access, "DELETE", grants, NULL, NULL);
    status = status ? status : ctl_call(access, "GET", devices, NULL, &after);
    ctl_access_close(&access);
    json_int_t count = wp_json_number(before, "links");
    size_t enrolled = wp_json_count(after, "devices");
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:I}", "user", user, "voided", count));
    } else if (!status) {
        printf("%s: %lld unused link%s voided\n", user, (long long)count, count == 1 ? "" : "s");
        if (enrolled > 0) {
            printf("A link that was already used has enrolled a device. Check the %zu of %s: wardpostctl "
                   "device list %s\n",
                enrolled, user, user);
        }
    }
    json_decref(before);
    json_decref(after);
    return status;
}

const struct ctl_verb ctl_links_verbs[] = {
    {"user void-links", "USER", "void all of a user's unused enrolment links; enrolled devices keep working",
        "wardpostctl user void-links alice", FOR_CLUSTER, .run = user_void_links, .console = true,
        .audit = {{"DELETE /v1/users/*/grants", "user void-links"}}},
    {0},
};
