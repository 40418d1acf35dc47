/* The interval runs from the end of one call to the start of the next, so calls never pile up. */
#include "router/admin/periodic.h"

#include <time.h>

#include "base/error.h"

static void *thread_run(void *context)
{
    struct admin_periodic *periodic = context;
    pthread_setname_np(pthread_self(), periodic->name);
    for (;;) {
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += periodic->interval_s;
        if (sem_clockwait(&periodic->stop, CLOCK_MONOTONIC, &until) == 0) {
            return NULL;
        }
        periodic->run(periodic->context);
    }
}

int admin_periodic_start(struct admin_periodic *periodic)
{
    sem_init(&periodic->stop, 0, 0);
    if (pthread_create(&periodic->thread, NULL, thread_run, periodic)) {
        sem_destroy(&periodic->stop);
        return WP_E_NOMEM;
    }
    periodic->is_running = true;
    return WP_OK;
}

void admin_periodic_stop(struct admin_periodic *periodic)
{
    if (periodic->is_running) {
        sem_post(&periodic->stop);
        pthread_join(periodic->thread, NULL);
        sem_destroy(&periodic->stop);
        periodic->is_running = false;
    }
}
