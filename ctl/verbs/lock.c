/* Why this file exists: who has lost a phone wants to know when it is harmless, not when a command was taken.
 */
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "ctl/access/access.h"
#include "ctl/cluster/goal.h"
#include "ctl/verbs/references.h"

#define POLL_MS 100L
#define CONFIRM_MS 3000u /* a connected device needs less */

struct effect {
    bool done; /* the cluster has cut the device off, or takes it again */
    json_int_t confirmed_ms;
};

static int effect_check(
    struct ctl_poll *poll, const char *user, const char *device, bool lock, struct effect *ret_effect)
{
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/users/%s/devices", user);
    int status = ctl_poll_get(poll, path, &answer);
    const json_t *row = NULL, *each;
    size_t i;
    json_array_foreach(json_object_get(answer, "devices"), i, each)
    {
        row = ctl_text_is(each, "device", device) ? each : row;
    }
    ret_effect->done = row && json_is_true(json_object_get(row, lock ? "in_effect" : "locked")) == lock;
    ret_effect->confirmed_ms = json_integer_value(json_object_get(row, "confirmed_ms"));
    json_decref(answer);
    return status;
}

static int effect_wait(struct ctl_access *access, const struct ctl_arguments *arguments, const char *user,
    const char *device, bool lock, struct effect *ret_effect)
{
    uint64_t end_us = wp_clock_mono_us() + (uint64_t)arguments->timeout_s * 1000000;
    struct ctl_poll poll = {.access = access, .end_us = end_us, .connected = true};
    int status = effect_check(&poll, user, device, lock, ret_effect);
    while (!status && !ret_effect->done) {
        if (wp_clock_mono_us() >= end_us) {
            return ctl_fail(CTL_TEMPORARY,
                "the request was accepted but is not in effect after %u s; it continues in the background, "
                "see wardpostctl device list %s",
                arguments->timeout_s, user);
        }
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
        status = effect_check(&poll, user, device, lock, ret_effect);
    }
    return status;
}

/* A device that is switched off cannot: that is no failure. */
static void confirmation_wait(
    struct ctl_access *access, const char *user, const char *device, struct effect *effect)
{
    uint64_t end_us = wp_clock_mono_us() + CONFIRM_MS * UINT64_C(1000);
    struct ctl_poll poll = {.access = access, .end_us = end_us, .connected = true};
    int status = CTL_OK;
    while (!status && !effect->confirmed_ms && wp_clock_mono_us() < end_us) {
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
        status = effect_check(&poll, user, device, true, effect);
    }
}

static void lock_print(
    const struct ctl_arguments *arguments, bool lock, const struct effect *effect, json_t *warnings)
{
    json_t *root = json_pack("{s:s, s:b}", "device", arguments->name, "locked", lock);
    ctl_warnings_report(warnings, root);
    if (arguments->json) {
        if (lock) {
            json_object_set_new(root, "confirmed_ms",
                effect->confirmed_ms ? json_integer(effect->confirmed_ms) : json_null());
        }
        ctl_print_json(root);
    } else if (lock) {
        printf("%s: %s\n", arguments->name,
            effect->confirmed_ms
                ? "confirmed by the device"
                : "not yet confirmed by the device; it is notified when it next tries to connect");
    }
    json_decref(root);
}

static int lock_set(const struct ctl_arguments *arguments, bool lock)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1], path[256];
    struct ctl_access *access;
    int status = ctl_device_check(arguments->name, user, device);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/users/%s/devices/%s/%s", user, device, lock ? "lock" : "unlock");
    status = ctl_call(access, "POST", path, json_object(), NULL);
    if (!status && !arguments->json) {
        printf("%s: %s requested\n", arguments->name, lock ? "lock" : "unlock");
        fflush(stdout);
    }
    struct effect effect = {0};
    status = status ? status : effect_wait(access, arguments, user, device, lock, &effect);
    if (!status && !arguments->json) {
        printf("%s: in effect: %s\n", arguments->name,
            lock ? "the device is disconnected and cannot reconnect" : "the device can connect again");
        fflush(stdout);
    }
    if (!status && lock) {
        confirmation_wait(access, user, device, &effect);
    }
    if (!status) {
        json_t *warnings = json_array();
        if (lock) {
            ctl_references_check_vacant(access, user, warnings);
        }
        lock_print(arguments, lock, &effect, warnings);
    }
    ctl_access_close(&access);
    return status;
}

static int ctl_device_lock(const struct ctl_arguments *arguments)
{
    return lock_set(arguments, true);
}

static int ctl_device_unlock(const struct ctl_arguments *arguments)
{
    return lock_set(arguments, false);
}

const struct ctl_verb ctl_lock_verbs[] = {
    {"device lock", "USER/DEVICE", "disconnect and lock a lost device; waits until the lock is in effect",
        "wardpostctl device lock alice/phone", FOR_CLUSTER | FOR_PATIENCE, .run = ctl_device_lock,
        .console = true, .audit = {{"POST /v1/users/*/devices/*/*", "device "}}},
    {"device unlock", "USER/DEVICE", "allow a locked device to connect again",
        "wardpostctl device unlock alice/phone", FOR_CLUSTER | FOR_PATIENCE, .run = ctl_device_unlock,
        .console = true},
    {0},
};
