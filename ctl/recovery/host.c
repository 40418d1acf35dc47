#include "ctl/recovery/host.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/io/program.h"
#include "ctl/playground/lifecycle.h"
#include "ctl/playground/settings.h"

#define SERVICE "wardpost-router"
#define STOP_TIMEOUT_MS 60000u

static bool listed(const char *list, const char *name)
{
    while (list && *list) {
        size_t size = strcspn(list, ", ");
        if (size == strlen(name) && strncmp(list, name, size) == 0) {
            return true;
        }
        list += size + (list[size] != '\0');
    }
    return false;
}

[[nodiscard]] static int playground_open(struct ctl_host *host, bool restore)
{
    int status = ctl_work_open(host->arguments, true, &host->work);
    if (status) {
        return status;
    }
    const struct wp_playground *playground = &host->work->playground;
    for (unsigned i = 0; i < playground->node_count; i++) {
        const struct wp_playground_node *node = &playground->nodes[i];
        if (node->kind != WP_PLAYGROUND_ROUTER || node->removed || listed(host->arguments->lost, node->id)) {
            continue;
        }
        bool used = access(ctl_path("%s/%s/data/log", playground->dir, node->id).text, F_OK) == 0;
        size_t size = strlen(host->others);
        if (!host->config.text[0] && (used || restore)) {
            host->config = ctl_path("%s/%s/%s", playground->dir, node->id, ctl_settings_name(node));
        } else if (used) {
            snprintf(
                host->others + size, sizeof host->others - size, "%s/%s/data,", playground->dir, node->id);
        }
    }
    return host->config.text[0]
               ? CTL_OK
               : ctl_fail(CTL_REFUSED, "no router %s",
                     restore ? "is left" : "with data is left; use wardpostctl backup restore");
}

int ctl_host_open(struct ctl_host *host, const struct ctl_arguments *arguments, bool restore)
{
    *host = (struct ctl_host){.arguments = arguments};
    if (!arguments->config && !arguments->socket) {
        return playground_open(host, restore);
    }
    if (geteuid() != 0) {
        return ctl_fail(CTL_REFUSED, "this command must be run as root, on the router");
    }
    host->config = ctl_path("%s", arguments->config ? arguments->config : CTL_ETC_DIR "/router.yaml");
    host->systemd = !arguments->config && access("/run/systemd/system", F_OK) == 0;
    return CTL_OK;
}

void ctl_host_close(struct ctl_host *host)
{
    if (host->work) {
        ctl_work_close(&host->work);
    }
}

static const json_t *router_row(const json_t *report, const struct wp_playground_node *node)
{
    json_t *name = json_string(node->id);
    const json_t *row = ctl_row_of(json_object_get(report, "routers"), "node", name);
    json_decref(name);
    return row;
}

[[nodiscard]] static int service_do(const char *action)
{
    return ctl_program_run((const char *[]){"systemctl", action, SERVICE, NULL}, NULL) == 0
               ? CTL_OK
               : ctl_fail(CTL_UNAVAILABLE, "cannot %s " SERVICE "; see journalctl -u " SERVICE, action);
}

int ctl_host_stop(struct ctl_host *host, const json_t *plan)
{
    if (host->systemd) {
        host->stopped[0] =
            ctl_program_run((const char *[]){"systemctl", "is-active", SERVICE, NULL}, NULL) == 0;
        return service_do("stop");
    }
    for (unsigned i = 0; host->work && i < host->work->playground.node_count; i++) {
        const struct wp_playground_node *node = &host->work->playground.nodes[i];
        if (!wp_json_is(plan, "node", node->id) && !wp_json_is(router_row(plan, node), "found", "data")) {
            continue;
        }
        host->stopped[i] = wp_playground_process_signal(&node->process, SIGTERM) == WP_OK;
        (void)wp_playground_process_signal(&node->process, SIGCONT);
        if (!ctl_process_gone_wait(&node->process, STOP_TIMEOUT_MS)) {
            return ctl_fail(CTL_TEMPORARY, "\"%s\" does not stop", node->id);
        }
    }
    return CTL_OK;
}

int ctl_host_start(struct ctl_host *host, const json_t *report)
{
    struct ctl_work *work = host->work;
    if (!work) {
        return host->systemd && (report || host->stopped[0]) ? service_do("start") : CTL_OK;
    }
    for (unsigned i = 0; i < work->playground.node_count; i++) {
        struct wp_playground_node *node = &work->playground.nodes[i];
        if (report && node->kind == WP_PLAYGROUND_ROUTER) {
            const json_t *row = router_row(report, node);
            node->removed = !row || wp_json_is(row, "outcome", "removed");
        } else if (host->stopped[i] && !wp_playground_process_alive(&node->process) &&
                   ctl_node_spawn(&work->playground, node, host->arguments, work->text, sizeof work->text)) {
            ctl_fail(CTL_UNAVAILABLE, "%s", work->text);
        }
    }
    int status = ctl_work_save(work);
    if (status || !report) {
        return status;
    }
    /* The new epoch first: the others would otherwise serve the old one for a moment. */
    const char *first = wp_json_string(report, "node");
    status = ctl_work_start(work, host->arguments, wp_playground_find(&work->playground, first));
    return status ? status : ctl_work_start(work, host->arguments, NULL);
}
