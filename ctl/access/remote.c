#include "ctl/access/remote.h"

#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/api/discovery.h"

[[nodiscard]] static int list_refuse(const char *list)
{
    return ctl_fail(CTL_USAGE, "invalid --ssh \"%s\": expected up to %u [LOGIN@]HOST, separated by commas",
        list, WP_SSH_HOSTS_MAX);
}

int ctl_remote_from_option(struct ctl_arguments *arguments)
{
    static char socket[sizeof(struct wp_ssh_hosts)];
    if (wp_ssh_socket_format(arguments->ssh, socket, sizeof socket) != WP_OK) {
        return list_refuse(arguments->ssh);
    }
    arguments->socket = socket;
    return CTL_OK;
}

int ctl_remote_discover(struct ctl_arguments *arguments, bool remote)
{
    static struct wp_discovery found;
    if (wp_discovery_run(&found, arguments->dir, remote) != WP_OK) {
        return ctl_fail(
            CTL_NOT_FOUND, "%s; run wardpostctl cluster init again, or use --ssh HOSTS", found.problem);
    }
    if (found.inventory_unused) {
        fprintf(stderr,
            "wardpostctl: warning: using the playground in \"%s\", not the real cluster; choose with --dir "
            "or --ssh\n",
            arguments->dir);
    }
    if (found.socket[0]) {
        arguments->socket = found.socket;
    }
    return CTL_OK;
}

/* Returns NULL after printing the reason. */
static json_t *status_ask(const struct wp_ssh_host *host)
{
    char socket[sizeof WP_SSH_PREFIX + WP_SSH_DESTINATION_SIZE];
    char text[1024] = "out of memory";
    struct wp_operator *op = NULL;
    json_t *answer = NULL;
    (void)snprintf(socket, sizeof socket, WP_SSH_PREFIX "%s", host->destination);
    if (wp_operator_create_at(socket, &op) ||
        wp_operator_call(op, "GET", "/v1/status", NULL, &answer, text, sizeof text)) {
        (void)ctl_fail(CTL_UNAVAILABLE, "%s", text);
    }
    wp_operator_destroy(&op);
    return answer;
}

[[nodiscard]] static int statuses_collect(const struct wp_ssh_hosts *hosts, const char *node, json_t *all)
{
    json_t *answers = json_object_get(all, "answers");
    json_t *silent = json_object_get(all, "silent");
    for (const struct wp_ssh_host *host = hosts->rows; host < hosts->rows + hosts->count; host++) {
        if (node && host->node[0] && strcmp(host->node, node) != 0) {
            continue;
        }
        json_t *answer = status_ask(host);
        if (!answer) {
            const char *name = host->node[0] ? host->node : host->destination;
            json_array_append_new(silent, json_pack("{s:s, s:s}", "node", name, "reason", "does not answer"));
        } else if (!node) {
            json_array_append_new(answers, answer);
        } else if (wp_json_is(answer, "node", node)) {
            json_array_append_new(answers, answer);
            json_array_clear(silent);
            break;
        } else {
            json_decref(answer);
        }
    }
    if (json_array_size(answers) > 0) {
        return CTL_OK;
    }
    if (node && json_array_size(silent) == 0) {
        return ctl_fail(CTL_NOT_FOUND, "router \"%s\" not found", node);
    }
    return CTL_UNAVAILABLE;
}

int ctl_remote_statuses(const char *list, const char *node, json_t **ret_all)
{
    struct wp_ssh_hosts hosts;
    if (wp_ssh_hosts_parse(list, &hosts)) {
        return list_refuse(list);
    }
    json_t *all = json_pack("{s:[], s:[]}", "answers", "silent");
    int status = statuses_collect(&hosts, node, all);
    if (status) {
        json_decref(all);
        return status;
    }
    *ret_all = all;
    return CTL_OK;
}
