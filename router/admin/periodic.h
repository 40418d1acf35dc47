/* A thread that calls a function at an interval, for work that waits for reactors or other routers. */
#ifndef WP_ROUTER_ADMIN_PERIODIC_H
#define WP_ROUTER_ADMIN_PERIODIC_H

#include <pthread.h>
#include <semaphore.h>

/* The caller fills the first four members, and zeroes the rest. */
struct admin_periodic {
    const char *name; /* Of the thread, at most 15 characters. */
    unsigned interval_s;
    void (*run)(void *context);
    void *context;
    bool is_running;
    pthread_t thread;
    sem_t stop;
};

/* The first call comes after one interval. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int admin_periodic_start(struct admin_periodic *periodic);
/* Waits for a call that is under way. It does nothing if the thread was not started. */
void admin_periodic_stop(struct admin_periodic *periodic);

#endif
