/* Threads that help the loop with writing to many sockets at once. A write costs the kernel some
 * microseconds, and a message to a large team is a thousand of them: the last member waits for all.
 *
 * They know descriptors and bytes, nothing else, and work only while wp_writers_run waits for them. All
 * functions: thread of the loop. */
#ifndef WP_GATEWAY_EDGE_WRITERS_H
#define WP_GATEWAY_EDGE_WRITERS_H

#include <stdint.h>

#include "base/bytes.h"

#define WP_WRITERS_MAX 3u

struct wp_writers;

struct wp_write {
    int fd;                /* of a socket */
    struct wp_slice bytes; /* borrowed */
    size_t written;        /* set: what the socket took without waiting; 0 also when it failed */
};

/* With `count` threads, at most WP_WRITERS_MAX; 0: the caller does it all. WP_E_NOMEM. */
int wp_writers_create(uint32_t count, struct wp_writers **ret_writers);
void wp_writers_destroy(struct wp_writers **writers);

/* Tries each write once, in no order, and returns when all are done. The caller writes too, so it never waits
 * for a thread that has not begun. No socket may be named twice. */
void wp_writers_run(struct wp_writers *writers, struct wp_write *writes, uint32_t count);

#endif
