/* A removal cannot be undone, so among several devices the operator chooses. */
#include "ctl/verbs/replace.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"

[[nodiscard]] static int device_choose(
    const char *user, const json_t *devices, char ret_device[WP_NAME_SIZE_MAX + 1])
{
    char names[1200] = "";
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        const char *name = wp_json_string(device, "device");
        size_t size = strlen(names);
        snprintf(ret_device, WP_NAME_SIZE_MAX + 1, "%s", name ? name : "");
        snprintf(names + size, sizeof names - size, "%s%s%s", i > 0 ? ", " : "", ret_device,
            wp_json_true(device, "locked") ? " (locked)" : "");
    }
    if (json_array_size(devices) == 0) {
        return ctl_fail(CTL_REFUSED, "%s has no device to replace; omit --replace", user);
    }
    if (json_array_size(devices) > 1) {
        return ctl_fail(CTL_USAGE, "%s has several devices: %s; name one with --device", user, names);
    }
    return CTL_OK;
}

int ctl_replaced_find(
    const struct ctl_arguments *arguments, struct ctl_access *access, char ret_device[WP_NAME_SIZE_MAX + 1])
{
    ret_device[0] = '\0';
    if (!arguments->replace) {
        return arguments->device ? ctl_fail(CTL_USAGE, "--device needs --replace") : CTL_OK;
    }
    if (arguments->device && !wp_address_valid(arguments->device)) {
        return ctl_fail(CTL_USAGE, "\"%s\" is not a valid device name", arguments->device);
    }
    if (arguments->device) {
        snprintf(ret_device, WP_NAME_SIZE_MAX + 1, "%s", arguments->device);
        return CTL_OK;
    }
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/users/%s/devices", arguments->name);
    int status = ctl_call(access, "GET", path, NULL, &answer);
    status = status ? status : device_choose(arguments->name, json_object_get(answer, "devices"), ret_device);
    json_decref(answer);
    return status;
}

json_t *ctl_replaced_list(const struct ctl_arguments *arguments, const json_t *answer)
{
    const json_t *devices = json_object_get(answer, "devices");
    if (!arguments->replace || arguments->device || json_array_size(devices) == 0) {
        return json_pack("[s]", arguments->device ? arguments->device : "");
    }
    json_t *names = json_array();
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        if (wp_json_true(device, "share_lost") ||
            (json_array_size(devices) == 1 && wp_json_true(device, "locked"))) {
            json_array_append(names, json_object_get(device, "device"));
        }
    }
    if (json_array_size(names) == 0) {
        const char *user = wp_json_string(answer, "user");
        ctl_fail(CTL_OK, "skipping \"%s\", who has %s; use wardpostctl enrol %s --replace --device NAME",
            user, json_array_size(devices) == 1 ? "a device that may still work" : "several devices", user);
    }
    return names;
}
