/* The router decides what the level waits for (router/admin/upgrade.c), and this file puts that into words.
 */
#include "ctl/cluster/upgrade.h"

#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/json.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/io/confirm.h"

const char *ctl_release_text(const json_t *device, bool is_outdated)
{
    const char *release = wp_json_string(device, "release");
    return release || !is_outdated ? release : "before 0.6.0";
}

static const char *standing_text(const json_t *device)
{
    if (wp_json_true(device, "role_holder")) {
        return "its owner holds a role within 24 hours";
    }
    if (wp_json_true(device, "cover")) {
        return "its owner is the last resort or a role's step";
    }
    return wp_json_true(device, "recent") ? "connected within 24 hours" : "not connected for a day";
}

/* Prints the devices that are refused already, or else the others. The heading stands only above a list. */
static void devices_print(const json_t *upgrade, bool are_refused, const char *heading)
{
    const json_t *devices = json_object_get(upgrade, "devices");
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        if (wp_json_true(device, "refused") == are_refused) {
            printf("%s  %s/%s (%s; %s)\n", heading, wp_json_text(device, "user"),
                wp_json_text(device, "device"), ctl_release_text(device, true), standing_text(device));
            heading = "";
        }
    }
}

static void due_print(const json_t *upgrade)
{
    char text[64] = "";
    struct tm parts;
    time_t due_s = wp_json_number(upgrade, "due_ms") / 1000;
    (void)strftime(text, sizeof text, "%a %Y-%m-%d %H:%M %Z", localtime_r(&due_s, &parts));
    printf(
        "it rises to %lld on %s, unless a server restarts or an old device connects. That ends any rollback\n",
        wp_json_number(upgrade, "level"), text);
}

static void waits_print(const json_t *upgrade)
{
    printf("it rises to %lld by itself, and waits for:\n", wp_json_number(upgrade, "level"));
    if (wp_json_true(upgrade, "held")) {
        puts("  the policy auto_upgrade, which is off");
    }
    const json_t *servers = json_object_get(upgrade, "servers");
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const json_t *server = json_array_get(servers, i);
        printf("  %s (%s)\n", wp_json_text(server, "name"),
            wp_json_true(server, "absent") ? "not connected" : "not running the new release yet");
    }
    devices_print(upgrade, false, "");
    json_int_t more =
        wp_json_number(upgrade, "devices_waited_for") - (json_int_t)wp_json_count(upgrade, "devices");
    if (more > 0) {
        printf(
            "  %lld more device%s; see wardpostctl cluster upgrade --dry-run\n", more, more == 1 ? "" : "s");
    }
    if (wp_json_count(upgrade, "missing_shards") > 0 && json_array_size(servers) == 0) {
        puts("  a shard that does not answer");
    }
}

void ctl_feature_level_print(const json_t *view)
{
    const json_t *upgrade = json_object_get(view, "upgrade");
    printf(
        "Feature level %lld%s", wp_json_number(view, "feature_level"), json_is_object(upgrade) ? "; " : "\n");
    if (wp_json_number(upgrade, "due_ms")) {
        due_print(upgrade);
    } else if (json_is_object(upgrade)) {
        waits_print(upgrade);
    }
}

/* Lists who would be cut off. Only somebody at a terminal is asked. */
[[nodiscard]] static int outdated_review(const struct ctl_arguments *arguments, const json_t *upgrade)
{
    devices_print(upgrade, true, "These devices are refused until their clients are updated:\n");
    devices_print(
        upgrade, false, "These devices will be refused at the new level, until their clients are updated:\n");
    if (wp_json_count(upgrade, "missing_shards") > 0) {
        puts("Further outdated devices are not known yet, because some shards have an older leader or none.");
    } else if (arguments->dry_run && wp_json_count(upgrade, "devices") == 0) {
        puts("No device is outdated.");
    }
    if (arguments->dry_run || arguments->yes || wp_json_number(upgrade, "devices_waited_for") == 0 ||
        !isatty(STDIN_FILENO)) {
        return CTL_OK;
    }
    return ctl_confirm("Some of them are in use, and their owners get no pages until then.", "upgrade");
}

[[nodiscard]] static int level_raise(
    const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *upgrade)
{
    json_t *answer = NULL;
    WP_TRY(ctl_call(access, "POST", "/v1/cluster/upgrade", NULL, &answer));
    if (arguments->json) {
        json_t *devices = json_object_get(upgrade, "devices");
        json_object_set_new(answer, "devices", devices ? json_incref(devices) : json_array());
        ctl_print_json(answer);
    } else {
        printf("the cluster is at feature level %lld, the highest that its nodes support\n",
            wp_json_number(answer, "feature_level"));
    }
    json_decref(answer);
    return CTL_OK;
}

int ctl_cluster_upgrade(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    json_t *answer = NULL;
    WP_TRY(ctl_access_open(arguments, &access));
    int error = wp_operator_call(
        access->op, "GET", "/v1/cluster/upgrade", NULL, &answer, access->text, sizeof access->text);
    int status = CTL_OK;
    if (error && error != WP_E_NOT_FOUND) {
        status = ctl_fail(ctl_exit_of(error), "%s", access->text);
    } else if (error && arguments->dry_run) {
        status = ctl_fail(ctl_exit_of(error),
            "this router's release cannot list outdated devices; upgrade the routers first");
    }
    const json_t *upgrade = json_object_get(answer, "upgrade");
    if (!status && !arguments->json) {
        status = outdated_review(arguments, upgrade);
    }
    if (!status && !arguments->dry_run) {
        status = level_raise(arguments, access, upgrade);
    } else if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        puts("Nothing was changed.");
    }
    json_decref(answer);
    ctl_access_close(&access);
    return status;
}
