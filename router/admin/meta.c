/* Requests that change who belongs to the cluster: each is one command of the meta group, proposed from
 * reactor 0 of whichever router was asked. What the group refuses is put into words here, with what to do. */
#include <stdlib.h>
#include <time.h>

#include "base/error.h"
#include "router/admin/meta.h"
#include "router/reactor/replicas/meta.h"

#define ROSTER_WAITS 20u
#define ROSTER_WAIT_MS 10L
#define BUSY_RETRIES 12u
#define BUSY_PAUSE_MS 200L

/* One command on its way. */
struct change {
    struct wp_roster_change change; /* first: its answer is given back */
    struct admin_task *task;
    uint64_t version; /* of the roster here before */
    int error;        /* outcome */
};

static void change_free(struct admin_task *task)
{
    free(task->data);
}

static void change_answered(struct wp_answer *answer, uint32_t item, int error)
{
    (void)item;
    struct change *change = (struct change *)answer;
    bool asked_only = change->change.unknown && error == WP_E_TIMEOUT; /* so nothing may still be done */
    change->error = asked_only ? WP_E_UNAVAILABLE : error;
    admin_job_finish(change->task);
}

static void change_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct change *change = task->data;
    change->change.answer.answered = change_answered;
    change->task = task;
    change->version = wp_reactor_roster(reactor)->version;
    int error = wp_roster_change_propose(&change->change, reactor);
    if (error) {
        change->error = error;
        admin_job_finish(task);
    }
}

/* --- in words
 * -----------------------------------------------------------------------------------------------
 */

static const char *sentence_of(const struct change *change)
{
    static const struct {
        uint8_t command;
        int error;
        const char *sentence;
    } rows[] = {
        {WP_META_NODE_ADD, WP_E_EXISTS, "a router with this name or key already exists"},
        {WP_META_NODE_ADD, WP_E_FULL, "the cluster has the maximum number of routers; remove one first"},
        {WP_META_NODE_ADD, WP_E_INVALID,
            "the endpoint must be tcp://ADDRESS:PORT and the key must be a 40-character public key"},
        {WP_META_NODE_STATE, WP_E_BUSY,
            "the router still has replicas, or a shard has no leader; run wardpostctl node drain and wait "
            "for it to finish"},
        {WP_META_NODE_REPLACE, WP_E_DENIED,
            "too few active routers would remain for the replication factor; add one first with wardpostctl "
            "cluster admit BUNDLE (or node add)"},
        {WP_META_WANTED_SET, WP_E_UNAVAILABLE,
            "the cluster configuration changed during the request; try again"},
        {WP_META_WANTED_SET, WP_E_DENIED, "the replica cannot be moved to that router"},
        {WP_META_GATEWAY_ADD, WP_E_EXISTS, "a gateway with this name or key already exists"},
        {WP_META_GATEWAY_ADD, WP_E_FULL, "the cluster has the maximum number of gateways"},
        {WP_META_GATEWAY_ADD, WP_E_INVALID, "the key must be a 40-character public key"},
        {WP_META_REPLICATION, WP_E_DENIED,
            "too few routers are active for so many copies; add routers first"},
        {WP_META_GATEWAY_LIST, WP_E_EXISTS, "a newer gateway list was published meanwhile; try again"},
        {WP_META_POLICY, WP_E_EXISTS, "the time was set meanwhile; see wardpostctl cluster status"},
        {WP_META_GATEWAY_REVOKE, WP_E_NOT_FOUND, "gateway not found; see wardpostctl gateway list"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows) && !change->change.unknown; i++) {
        if (rows[i].command == change->change.command && rows[i].error == change->error) {
            return rows[i].sentence;
        }
    }
    if (change->change.command == WP_META_NODE_STATE && change->error == WP_E_DENIED) {
        return change->change.asked.state == WP_NODE_REMOVED
                   ? "the router is active; run wardpostctl node drain first, or wardpostctl node replace if "
                     "it has failed"
                   : "too few active routers would remain for the replication factor; add one first with "
                     "wardpostctl cluster admit BUNDLE (or node add)";
    }
    switch (change->error) {
    case WP_E_NOT_LEADER:
    case WP_E_UNAVAILABLE:
    case WP_E_CLOSED:
        return "the meta group has no leader, or this router has not caught up with it; try again, or see "
               "wardpostctl cluster status";
    case WP_E_TIMEOUT:
        return "the meta group did not respond within 5 seconds; the change may still take effect";
    default:
        return wp_error_text(change->error);
    }
}

static struct admin_answer change_refusal(const struct change *change)
{
    if (change->change.unknown && change->error == WP_E_NOT_FOUND) {
        return admin_refusal(
            change->error, "router \"%.64s\" not found; see wardpostctl node list", change->change.unknown);
    }
    if (change->error == WP_E_FEATURE_LEVEL) {
        return admin_failure(change->error);
    }
    if (change->change.sentence[0]) {
        return admin_refusal(change->error, "%s", change->change.sentence);
    }
    /* Which router asks whom is no matter of the operator's. */
    int error = change->error == WP_E_NOT_LEADER ? WP_E_UNAVAILABLE : change->error;
    const char *name = change->change.asked.name;
    return admin_refusal(error, "%s%s%s", name, name[0] ? ": " : "", sentence_of(change));
}

/* Waits a moment until this router knows what was decided elsewhere, so that who asked sees it here. A
 * command that changed nothing makes no new roster: then the wait is for nothing, and short. */
static void roster_wait(struct wp_admin *admin, uint64_t version)
{
    bool newer = false;
    for (uint32_t i = 0; i < ROSTER_WAITS && !newer; i++) {
        struct wp_overview *overview;
        if (admin_overview(admin, &overview)) {
            return;
        }
        newer = overview->roster_version > version;
        free(overview);
        if (!newer) {
            nanosleep(&(struct timespec){.tv_nsec = ROSTER_WAIT_MS * 1000000L}, NULL);
        }
    }
}

static int change_perform(struct wp_admin *admin, uint8_t command, const struct wp_roster_asked *asked,
    struct admin_answer *ret_refusal)
{
    struct change *change = calloc(1, sizeof(*change));
    struct admin_task *task = change ? admin_task_create(admin, change_run, change_free, change) : NULL;
    if (!task) {
        free(change);
        *ret_refusal = admin_refusal(WP_E_NOMEM, "out of memory");
        return WP_E_NOMEM;
    }
    change->change.command = command;
    change->change.asked = *asked;
    int error = admin_task_perform(task, 1);
    if (error) {
        *ret_refusal = admin_failure(error);
    } else if (change->error) {
        error = change->error;
        *ret_refusal = change_refusal(change);
    }
    uint64_t version = error ? 0 : change->version;
    admin_task_release(task);
    if (!error) {
        roster_wait(admin, version);
    }
    return error;
}

int admin_change_perform(struct wp_admin *admin, uint8_t command, const struct wp_roster_asked *asked,
    struct admin_answer *ret_refusal)
{
    int error = change_perform(admin, command, asked, ret_refusal);
    /* What is known of other routers' groups is up to a second old: a replica that just left still counts. */
    for (uint32_t i = 0; i < BUSY_RETRIES && error == WP_E_BUSY; i++) {
        json_decref(ret_refusal->body);
        nanosleep(&(struct timespec){.tv_nsec = BUSY_PAUSE_MS * 1000000L}, NULL);
        error = change_perform(admin, command, asked, ret_refusal);
    }
    return error;
}
