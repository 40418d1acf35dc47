/* Threads that help the loop with writing to many connections at once. Encrypting and writing cost some
 * microseconds each, and a message to a large team is a thousand of them: the last member waits for all.
 *
 * They work only while wp_writers_run waits for them. All functions: thread of the loop. */
#ifndef WP_GATEWAY_EDGE_WRITERS_H
#define WP_GATEWAY_EDGE_WRITERS_H

#include <stdint.h>

#define WP_WRITERS_MAX 3u

struct wp_writers;

/* Writes for `count` items, at least one. On any thread, beside calls for other items: it touches only what
 * belongs to its own, and does not wait. */
typedef void (*wp_writers_write)(void *const *items, uint32_t count);

/* With `count` threads, at most WP_WRITERS_MAX; 0: the caller does it all. WP_E_NOMEM. */
int wp_writers_create(uint32_t count, struct wp_writers **ret_writers);
void wp_writers_destroy(struct wp_writers **writers);

/* Gives each item to `write` once, in no order, and returns when all are done. The caller writes too, so it
 * never waits for a thread that has not begun. No item may be named twice. */
void wp_writers_run(struct wp_writers *writers, wp_writers_write write, void *const *items, uint32_t count);

#endif
