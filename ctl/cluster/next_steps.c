/* Derives the next steps from one router's view of the cluster.
 *
 * A router that looks down may only be cut off. While starting routers can bring a majority back, recovery
 * and restore, which lose data, are therefore named second and only under a condition. */
#include "ctl/cluster/next_steps.h"

#include <string.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"

#define COLUMNS 80U
#define STARTING_S 10
#define LIST_SIZE 1024U
#define SHELL_SAFE "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-"
#define RENEW_TEXT                                                                                           \
    "Replace the certificate and its key: for gateways, the files in the inventory's tls; for a bridge, "    \
    "those in secrets/NAME. The manual covers the private CA and a change of CA. Then, on the "              \
    "administrator's machine:"
#define APPLY_COMMAND                                                                                        \
    "wardpostctl cluster init inventory.yaml && "                                                            \
    "ansible-playbook -i wardpost-cluster/hosts.json /usr/share/wardpost/ansible/site.yml"

enum condition { UP = 1, DOWN = 2, EMPTIED = 4, FORMING = 8, REBUILDING = 16, ANY = 31 };

/* The prospects of a group, from best to worst. */
enum outlook { HAS_MAJORITY, NEEDS_START, NEEDS_RECOVERY, NEEDS_BACKUP };

struct advice {
    const json_t *view;
    const char *playground;
    json_t *steps;
    json_t *last; /* The step that was added last. */
    char list[LIST_SIZE];
};

/* Returns 0 for a removed router. */
static unsigned condition_of(const json_t *node)
{
    static const char *const words[] = {"up", "down", "emptied", "forming", "rebuilding"};
    if (!node || wp_json_is(node, "state", "removed")) {
        return 0;
    }
    for (unsigned i = 0; i < sizeof words / sizeof *words; i++) {
        if (wp_json_is(node, "condition", words[i])) {
            return 1U << i;
        }
    }
    return DOWN;
}

static unsigned condition_named(const json_t *view, const json_t *name)
{
    return condition_of(ctl_row_of(json_object_get(view, "nodes"), "node", name));
}

/* Returns a new array with the names of the routers that are in one of the conditions. */
static json_t *routers_in(const json_t *view, unsigned conditions)
{
    const json_t *nodes = json_object_get(view, "nodes");
    json_t *names = json_array();
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        if (condition_of(json_array_get(nodes, i)) & conditions) {
            json_array_append(names, json_object_get(json_array_get(nodes, i), "node"));
        }
    }
    return names;
}

static size_t count_in(const json_t *view, unsigned conditions)
{
    json_t *names = routers_in(view, conditions);
    size_t count = json_array_size(names);
    json_decref(names);
    return count;
}

/* The result is valid until the next call. */
static const char *list_of(struct advice *advice, unsigned conditions, const char *separator)
{
    json_t *names = routers_in(advice->view, conditions);
    advice->list[0] = '\0';
    for (size_t i = 0, used = 0; i < json_array_size(names) && used < LIST_SIZE; i++) {
        used += (size_t)snprintf(advice->list + used, LIST_SIZE - used, "%s%s", i ? separator : "",
            json_string_value(json_array_get(names, i)));
    }
    json_decref(names);
    return advice->list;
}

static bool has_alarm(const json_t *view, const char *word)
{
    json_t *value = json_string(word);
    bool found = ctl_row_of(json_object_get(view, "alarms"), "alarm", value) != NULL;
    json_decref(value);
    return found;
}

static enum outlook outlook_of(const json_t *view, const json_t *group)
{
    const json_t *wanted = json_object_get(group, "wanted");
    size_t half = json_array_size(wanted) / 2;
    size_t up = 0;
    size_t down = 0;
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        unsigned condition = condition_named(view, json_array_get(wanted, i));
        up += (condition & (UP | REBUILDING)) != 0;
        down += condition == DOWN;
    }
    if (json_is_string(json_object_get(group, "leader")) || up > half) {
        return HAS_MAJORITY;
    }
    if (up == 0) {
        return NEEDS_BACKUP;
    }
    return up + down > half ? NEEDS_START : NEEDS_RECOVERY;
}

static enum outlook outlook_worst(const json_t *view)
{
    const json_t *groups = json_object_get(view, "shards");
    enum outlook worst = HAS_MAJORITY;
    for (size_t i = 0; i < json_array_size(groups); i++) {
        enum outlook outlook = outlook_of(view, json_array_get(groups, i));
        worst = outlook > worst ? outlook : worst;
    }
    return worst;
}

/* Takes `text`. The step is about the routers that are in one of the conditions. */
static void step_add(struct advice *advice, const char *action, unsigned conditions, json_t *text)
{
    json_t *step = json_pack(
        "{s:s, s:o, s:o}", "action", action, "routers", routers_in(advice->view, conditions), "text", text);
    advice->last = json_array_append_new(advice->steps, step) ? NULL : step;
}

/* Adds a wardpostctl command to the last step, with the playground's directory quoted for a shell. */
static void command_add(struct advice *advice, const char *words, const char *argument)
{
    const char *dir = advice->playground;
    char option[LIST_SIZE] = "";
    if (dir && strcmp(dir, "playground") != 0) {
        const char *quote = dir[strspn(dir, SHELL_SAFE)] ? "'" : "";
        size_t used = (size_t)snprintf(option, sizeof option, " --dir %s", quote);
        for (; *dir && used + 6 < sizeof option; dir++) {
            used += (size_t)snprintf(option + used, 5, "%c%s", *dir, *dir == '\'' ? "\\''" : "");
        }
        snprintf(option + used, 2, "%s", quote);
    }
    json_object_set_new(advice->last, "command", json_sprintf("wardpostctl %s%s%s", words, argument, option));
}

/* Puts a pointer to a runbook before the text of the last step. Runbooks do not apply to a playground. */
static void runbook_add(struct advice *advice, const char *condition, const char *name)
{
    if (!advice->playground) {
        json_object_set_new(advice->last, "text",
            json_sprintf("%s, see docs/operator/runbooks/%s.md. %s", condition, name,
                wp_json_text(advice->last, "text")));
    }
}

static void start_advise(struct advice *advice, const char *why)
{
    if (advice->view && count_in(advice->view, DOWN) == 0) {
        return;
    }
    const char *whom = advice->view ? list_of(advice, DOWN, ", ") : "any router that is stopped";
    const char *hung = advice->view ? "A router that hangs must be killed first. " : "";
    const char *how = advice->playground ? "" : ", or repair the network. On a stopped router";
    step_add(
        advice, "start", DOWN, json_sprintf("%s%sStart %s%s:", why, hung, whom, advice->view ? how : ""));
    if (advice->playground) {
        command_add(advice, "playground up", "");
    } else {
        json_object_set_new(advice->last, "command", json_string("systemctl start wardpost-router"));
    }
}

static void restore_advise(struct advice *advice, const char *text)
{
    step_add(advice, "restore", 0, json_string(text));
    command_add(advice, "backup restore FILE", "");
}

static void wait_advise(struct advice *advice, unsigned conditions, json_t *text)
{
    step_add(advice, "wait", conditions, text);
    command_add(advice, "cluster await-safe", "");
}

/* While the meta group has a leader, emptied routers get other shards back, and no longer count as lost. */
static const char *emptied_note(const json_t *view)
{
    const json_t *meta = json_array_get(json_object_get(view, "shards"), 0);
    if (count_in(view, EMPTIED) == 0) {
        return "";
    }
    return json_is_string(json_object_get(meta, "leader"))
               ? "Stop the emptied routers first. "
               : "Emptied routers may keep running and rejoin by themselves. ";
}

static void recover_advise(struct advice *advice, bool backup)
{
    const json_t *asked = json_object_get(advice->view, "asked");
    json_t *survivors = routers_in(advice->view, UP);
    const json_t *survivor =
        condition_named(advice->view, asked) == UP ? asked : json_array_get(survivors, 0);
    if (survivor) {
        bool unsure = count_in(advice->view, DOWN) > 0;
        step_add(advice, "recover", DOWN | EMPTIED,
            json_sprintf("%s data of %s is %s recover from %s%s. %s%s%s prints a plan and changes nothing:",
                unsure ? "Only if the" : "The", list_of(advice, DOWN | EMPTIED, ", "),
                unsure ? "permanently lost," : "gone, and with it the majority, so",
                json_string_value(survivor),
                backup ? ", with a backup for the shards that no survivor has" : "",
                emptied_note(advice->view),
                json_array_size(survivors) > 1 && !advice->playground
                    ? "Pass the other survivors' data with --survivors. "
                    : "",
                advice->playground ? "This" : "Run this as root on that survivor; it"));
        command_add(advice, backup ? "cluster recover --backup FILE --lost " : "cluster recover --lost ",
            list_of(advice, DOWN | EMPTIED, ","));
        json_object_set_new(advice->last, "survivor", json_deep_copy(survivor));
    } else {
        restore_advise(
            advice, "Only if every router has lost its data, start them empty and restore a backup:");
    }
    json_decref(survivors);
}

static void add_advise(struct advice *advice, json_t *text)
{
    step_add(advice, "add", 0, text);
    command_add(advice, advice->playground ? "playground router-add" : "cluster admit BUNDLE", " --wait");
}

bool ctl_no_gateway_connected(const json_t *view)
{
    const json_t *gateways = json_object_get(view, "gateways");
    return gateways && !ctl_row_of(gateways, "up", json_true());
}

bool ctl_roster_is_current(const json_t *view)
{
    return json_is_string(json_object_get(json_array_get(json_object_get(view, "shards"), 0), "leader"));
}

static void gateway_advise(struct advice *advice)
{
    step_add(advice, "gateway", 0,
        json_string(advice->playground
                        ? "No device can connect without a gateway. Kill one that hangs. Start one:"
                        : "No device can connect without a gateway. If one is running, its /readyz and its "
                          "log say why it is not connected. Kill one that hangs. On a stopped gateway:"));
    if (advice->playground) {
        command_add(advice, "playground up", "");
    } else {
        json_object_set_new(advice->last, "command", json_string("systemctl start wardpost-gateway"));
    }
}

/* A gateway remembers the highest epoch until it stops. A restore without the journal can begin a lower one.
 */
static void gateway_restart_advise(struct advice *advice)
{
    step_add(advice, "gateway", 0,
        json_string("If a running gateway logs old_epoch_refused, it has met a higher epoch. Restart it:"));
    if (advice->playground) {
        command_add(advice, "playground kill --node GATEWAY", "");
        step_add(advice, "gateway", 0, json_string("Then:"));
        command_add(advice, "playground up", "");
    } else {
        json_object_set_new(advice->last, "command", json_string("systemctl restart wardpost-gateway"));
    }
}

static void bridge_advise(struct advice *advice)
{
    step_add(advice, "bridge", 0,
        json_string(
            "wardpostctl bridge list shows which logins are missing, and gateway_down in the bridge's log "
            "says why. For a retired bridge, use wardpostctl bridge forget. For a retired sender, use "
            "wardpostctl device remove on both devices. Kill a bridge that hangs. Start a stopped one:"));
    if (advice->playground) {
        command_add(advice, "playground up", "");
    } else {
        json_object_set_new(advice->last, "command", json_string("systemctl start wardpost-bridge"));
    }
}

/* An empty router that waits to join cannot tell a cluster that has not admitted it from one that is gone. */
static void joining_advise(struct advice *advice)
{
    step_add(advice, "ask", 0,
        json_string("This router has no data and has not joined a cluster. If another router still has the "
                    "cluster's data, follow its advice, and add this one there if it is new. Ask each:"));
    command_add(advice, "cluster status", "");
    if (advice->playground) {
        restore_advise(advice, "If every router has lost its data, restore a backup:");
        return;
    }
    step_add(advice, "init", 0,
        json_string("If every router has lost its data, restore a backup. First make new bundles on the "
                    "administrator's machine, and install them on the routers and gateways:"));
    command_add(advice, "cluster init inventory.yaml --for-restore", "");
    restore_advise(advice, "Then, on one router:");
}

/* The alarms that one command ends on a real cluster. */
static void upkeep_advise(struct advice *advice)
{
    static const struct {
        const char *alarm, *action, *text, *command;
    } steps[] = {
        {"certificate-expired", "renew", RENEW_TEXT, APPLY_COMMAND},
        {"certificate-expiring", "renew", RENEW_TEXT, APPLY_COMMAND},
        {"gateway-down", "gateway",
            "If the gateway is running, its /readyz says why it is not connected. On a stopped gateway:",
            "systemctl start wardpost-gateway"},
        {"backup-overdue", "backup",
            "Check that wardpost-backup.timer is enabled, and make a backup now. On a router:",
            "systemctl start wardpost-backup"},
        {"archive-silent", "archive",
            "Check that wardpost-archive.timer is enabled, and archive now. On each router named above:",
            "systemctl start wardpost-archive"},
    };
    if (advice->playground) {
        return;
    }
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        json_t *action = json_string(steps[i].action);
        bool is_advised = ctl_row_of(advice->steps, "action", action) != NULL;
        json_decref(action);
        if (has_alarm(advice->view, steps[i].alarm) && !is_advised) {
            step_add(advice, steps[i].action, 0, json_string(steps[i].text));
            json_object_set_new(advice->last, "command", json_string(steps[i].command));
        }
    }
}

static void serving_advise(struct advice *advice)
{
    const json_t *view = advice->view;
    json_int_t replication = wp_json_number(view, "replication");
    json_int_t missing = replication - (json_int_t)count_in(view, ANY);
    start_advise(advice, "");
    if (count_in(view, DOWN) > 0) {
        runbook_add(advice, "If its address has changed", "changed-address");
        runbook_add(advice, "If a router is lost", "lost-router");
    }
    if (ctl_no_gateway_connected(view)) {
        gateway_advise(advice);
        if (wp_json_number(view, "epoch") > 0) {
            gateway_restart_advise(advice);
        }
    } else if (has_alarm(view, "bridge-down")) {
        bridge_advise(advice);
    }
    if (missing > 0) {
        add_advise(advice,
            json_sprintf("Add %lld router%s to get back to %lld copies%s:", missing, missing == 1 ? "" : "s",
                replication, advice->playground ? "" : ", with the inventory and the playbook, or by hand"));
        runbook_add(advice, "If the lost routers have returned", "lost-site");
    } else if (count_in(view, EMPTIED | REBUILDING) > 0) {
        wait_advise(advice, EMPTIED | REBUILDING,
            json_sprintf("The other routers rebuild %s. Restart none of them until this succeeds:",
                list_of(advice, EMPTIED | REBUILDING, ", ")));
    } else if (has_alarm(view, "under-replicated") && count_in(view, DOWN) == 0) {
        wait_advise(
            advice, 0, json_string("The shards are being copied to the other routers. Wait for that:"));
    }
    if (has_alarm(view, "devices-held")) {
        step_add(advice, "release", 0,
            json_string(
                "Repeat the locks, wipes and removals that the cluster may have lost. Then release the "
                "held devices:"));
        command_add(advice, "device release --all", "");
    }
    if (has_alarm(view, "shares-lost")) {
        step_add(advice, "invite", 0,
            json_string(
                "Phones that still hold their key share deposit it when the app is opened. Print cards "
                "for the others, on the administrator's machine:"));
        command_add(advice, "user invite --replace cards.html", "");
    }
    upkeep_advise(advice);
    if (has_alarm(view, "data-lost")) {
        restore_advise(advice, "Add no users. Restore the latest backup:");
        runbook_add(advice, "For the whole procedure", "lost-cluster");
    } else if (wp_json_true(view, "no_users")) {
        restore_advise(advice, "This cluster has no users yet. If it replaces one that was lost:");
    }
}

/* Until a router has heard from the others, its view is that of a lost majority or cluster. */
static bool is_starting(const json_t *view)
{
    return json_object_get(view, "uptime_s") && wp_json_number(view, "uptime_s") < STARTING_S &&
           count_in(view, EMPTIED | FORMING) == 0;
}

json_t *ctl_next_steps(const json_t *view, const char *playground)
{
    struct advice advice = {.view = view, .playground = playground, .steps = json_array()};
    enum outlook outlook = outlook_worst(view);
    bool is_member = condition_named(view, json_object_get(view, "asked")) != 0;
    if (!view) {
        /* Silence is no evidence of lost data. Routers that have lost theirs say so once they run. */
        start_advise(&advice, playground ? ""
                                         : "The cluster may still be serving: check the connection, "
                                           "and ask any other router. ");
    } else if (!playground && is_starting(view) && (!is_member || outlook != HAS_MAJORITY)) {
        wait_advise(
            &advice, 0, json_string("This router has just started. Wait until it has found the others:"));
    } else if (!is_member && wp_json_number(view, "roster_version") == 0) {
        joining_advise(&advice);
    } else if (!is_member) {
        add_advise(
            &advice, json_string("This router is not a member of the cluster. Add it on one that is:"));
    } else if (count_in(view, FORMING) > 0) {
        start_advise(&advice,
            "A new cluster forms only when all of its routers run, and one that is down may "
            "still have data. ");
        restore_advise(&advice, "Only if there was a cluster and every router has lost its data:");
    } else if (outlook == HAS_MAJORITY) {
        serving_advise(&advice);
    } else {
        start_advise(&advice, outlook == NEEDS_START
                                  ? "Ask the others too: if they are serving, this router is cut off or was "
                                    "removed, and must not be recovered. Service resumes when a majority of "
                                    "the routers is back. "
                                  : "Every router that still has data is needed. ");
        if (count_in(view, DOWN) > 0) {
            runbook_add(&advice, "If a data center will be down for hours", "lost-site");
        }
        recover_advise(&advice, outlook == NEEDS_BACKUP);
    }
    return advice.steps;
}

json_t *ctl_next_steps_unresponsive(const char *playground)
{
    struct advice advice = {.playground = playground, .steps = json_array()};
    step_add(&advice, "restart", 0,
        json_string(
            "A router is running, but does not answer. Ask again, and ask any other router: the cluster may "
            "still be serving. If it still hangs, check its disk and restart it:"));
    if (playground) {
        command_add(&advice, "playground kill --node ROUTER", "");
        step_add(&advice, "start", 0, json_string("Then:"));
        command_add(&advice, "playground up", "");
    } else {
        json_object_set_new(advice.last, "command", json_string("systemctl restart wardpost-router"));
    }
    return advice.steps;
}

void ctl_wrapped_print(FILE *out, const char *text)
{
    for (size_t column = 0; *text; text += strspn(text, " ")) {
        size_t size = strcspn(text, " ");
        if (column > 0) {
            bool fits = column + 1 + size <= COLUMNS;
            fputc(fits ? ' ' : '\n', out);
            column = fits ? column + 1 : 0;
        }
        fprintf(out, "%.*s", (int)size, text);
        column += size;
        text += size;
    }
}

void ctl_next_steps_print(FILE *out, const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        fputc('\n', out);
        ctl_wrapped_print(out, wp_json_string(step, "text"));
        fprintf(out, "\n    %s\n", wp_json_text(step, "command"));
    }
}
