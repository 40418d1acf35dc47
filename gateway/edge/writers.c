/* 1. Writes below `taken` belong to who took them; `done` counts those that are finished.
 * 2. Between two runs taken == done == count: a thread that wakes late finds nothing. */
#include "gateway/edge/writers.h"

#include <pthread.h>
#include <sched.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"

#define PORTION 24u /* writes that a thread takes at once: the loop may have to wait for as many */

struct wp_writers {
    pthread_t threads[WP_WRITERS_MAX];
    uint32_t thread_count;
    pthread_mutex_t guard; /* of everything below */
    pthread_cond_t work_came, work_done;
    wp_writers_write write;
    void *const *items;
    uint32_t count, taken, done;
    bool stop;
};

/* Takes some of those that are left. Called with the guard, which it lets go of while it writes. */
static void portion_write(struct wp_writers *writers)
{
    wp_writers_write write = writers->write;
    void *const *items = writers->items + writers->taken;
    uint32_t left = writers->count - writers->taken, count = left < PORTION ? left : PORTION;
    writers->taken += count;
    pthread_mutex_unlock(&writers->guard);
    write(items, count);
    pthread_mutex_lock(&writers->guard);
    writers->done += count;
}

static void *writer_run(void *context)
{
    struct wp_writers *writers = context;
    pthread_mutex_lock(&writers->guard);
    while (!writers->stop) {
        if (writers->taken == writers->count) {
            pthread_cond_wait(&writers->work_came, &writers->guard);
            continue;
        }
        portion_write(writers);
        if (writers->done == writers->count) {
            pthread_cond_signal(&writers->work_done);
        }
        /* Only a processor that is spare helps, and better to give it up now than with writes in hand. */
        pthread_mutex_unlock(&writers->guard);
        sched_yield();
        pthread_mutex_lock(&writers->guard);
    }
    pthread_mutex_unlock(&writers->guard);
    return NULL;
}

int wp_writers_create(uint32_t count, struct wp_writers **ret_writers)
{
    WP_ASSERT(count <= WP_WRITERS_MAX);
    struct wp_writers *writers = calloc(1, sizeof *writers);
    if (!writers) {
        return WP_E_NOMEM;
    }
    pthread_mutex_init(&writers->guard, NULL);
    pthread_cond_init(&writers->work_came, NULL);
    pthread_cond_init(&writers->work_done, NULL);
    for (; writers->thread_count < count; writers->thread_count++) {
        pthread_t *thread = &writers->threads[writers->thread_count];
        if (pthread_create(thread, NULL, writer_run, writers) != 0) {
            wp_writers_destroy(&writers);
            return WP_E_NOMEM;
        }
        pthread_setname_np(*thread, "wp-writer");
    }
    *ret_writers = writers;
    return WP_OK;
}

void wp_writers_destroy(struct wp_writers **writers)
{
    struct wp_writers *taken = *writers;
    *writers = NULL;
    if (!taken) {
        return;
    }
    pthread_mutex_lock(&taken->guard);
    taken->stop = true;
    pthread_mutex_unlock(&taken->guard);
    pthread_cond_broadcast(&taken->work_came);
    for (uint32_t i = 0; i < taken->thread_count; i++) {
        pthread_join(taken->threads[i], NULL);
    }
    pthread_mutex_destroy(&taken->guard);
    pthread_cond_destroy(&taken->work_came);
    pthread_cond_destroy(&taken->work_done);
    free(taken);
}

void wp_writers_run(struct wp_writers *writers, wp_writers_write write, void *const *items, uint32_t count)
{
    pthread_mutex_lock(&writers->guard);
    writers->write = write;
    writers->items = items;
    writers->count = count;
    writers->taken = writers->done = 0;
    pthread_cond_broadcast(&writers->work_came);
    while (writers->taken < count) {
        portion_write(writers);
    }
    while (writers->done < count) {
        pthread_cond_wait(&writers->work_done, &writers->guard);
    }
    pthread_mutex_unlock(&writers->guard);
}
