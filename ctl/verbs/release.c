/* "device release": ends the hold that a restore or recovery without a complete journal puts on devices. */
#include <stdio.h>

#include "base/json.h"
#include "ctl/access/access.h"

[[nodiscard]] static int device_release(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1], path[256] = "/v1/devices/release";
    struct ctl_access *access;
    json_t *answer;
    int status = arguments->all ? CTL_OK : ctl_device_check(arguments->name, user, device);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    if (!arguments->all) {
        snprintf(path, sizeof path, "/v1/users/%s/devices/%s/release", user, device);
    }
    status = ctl_call(access, "POST", path, json_object(), &answer);
    ctl_access_close(&access);
    if (status) {
        return status;
    }
    long long count = wp_json_number(answer, "released");
    if (arguments->json) {
        ctl_print_json(answer);
    } else if (arguments->all) {
        printf("released %lld device%s; locked devices stay locked, and the others connect at their next "
               "attempt\n",
            count, count == 1 ? "" : "s");
    } else {
        printf("%s: released; the device can connect again\n", arguments->name);
    }
    json_decref(answer);
    return CTL_OK;
}

const struct ctl_verb ctl_release_verbs[] = {
    {"device release", "USER/DEVICE", "allow a device that is held after a restore or recovery to connect",
        "wardpostctl device release alice/phone", FOR_CLUSTER | FOR_RELEASE, .run = device_release,
        .console = true, .audit = {{"POST /v1/devices/*", "all devices"}}},
    {0},
};
