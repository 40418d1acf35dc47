/* Part of the tsan build: wrappers that show ThreadSanitizer two orderings that it cannot see by itself. */
#include <pthread.h>
#include <stddef.h>
#include <time.h>
#include <zmq.h>

#include "base/assert.h"

void __tsan_acquire(void *address);
void __tsan_release(void *address);
int __real_zmq_msg_init_data(zmq_msg_t *message, void *data, size_t size, zmq_free_fn *release, void *hint);
int __wrap_zmq_msg_init_data(zmq_msg_t *message, void *data, size_t size, zmq_free_fn *release, void *hint);
int __wrap_pthread_clockjoin_np(pthread_t thread, void **result, clockid_t clock, const struct timespec *end);

static void acquire_and_free(void *data, void *release)
{
    __tsan_acquire(data);
    ((zmq_free_fn *)release)(data, NULL);
}

/* The buffer reaches ZeroMQ's I/O thread through a lock-free pipe and is freed there. A suppression would not
 * do: matching it for every word of every buffer stalls that thread. */
int __wrap_zmq_msg_init_data(zmq_msg_t *message, void *data, size_t size, zmq_free_fn *release, void *hint)
{
    WP_ASSERT(release != NULL && hint == NULL);
    __tsan_release(data);
    return __real_zmq_msg_init_data(message, data, size, acquire_and_free, (void *)release);
}

/* The sanitizer intercepts only the timed join that uses the real-time clock. The deadline moves by less than
 * a second. */
int __wrap_pthread_clockjoin_np(pthread_t thread, void **result, clockid_t clock, const struct timespec *end)
{
    struct timespec now;
    struct timespec real_end;
    clock_gettime(clock, &now);
    clock_gettime(CLOCK_REALTIME, &real_end);
    real_end.tv_sec += end->tv_sec - now.tv_sec;
    return pthread_timedjoin_np(thread, result, &real_end);
}
