/* Gathers what each reactor knows of the cluster into one overview. */
#include <stdlib.h>

#include "base/error.h"
#include "router/admin/admin_state.h"
#include "router/reactor/reactor.h"

static void overview_free(struct admin_task *task)
{
    free(task->data);
}

static void overview_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    wp_reactor_overview(reactor, task->data);
    admin_job_finish(task);
}

int admin_overview(struct wp_admin *admin, struct wp_overview **ret_overview)
{
    struct wp_overview *overview = wp_overview_create(admin->config.shard_count);
    struct admin_task *task =
        overview ? admin_task_create(admin, overview_run, overview_free, overview) : NULL;
    if (!task) {
        free(overview);
        return WP_E_NOMEM;
    }
    int error = admin_task_perform(task, admin_every_reactor(admin));
    if (!error) {
        wp_overview_count(overview);
        *ret_overview = overview;
        task->data = NULL;
    }
    admin_task_release(task);
    return error;
}
