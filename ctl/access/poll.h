/* The requests of a verb that waits. A router that is busy copying shards answers late, and one that restarts
 * not at all, so a failed request is repeated until the verb's own deadline. Single-threaded. */
#ifndef WP_CTL_ACCESS_POLL_H
#define WP_CTL_ACCESS_POLL_H

#include "ctl/access/access.h"

struct ctl_poll {
    struct ctl_access *access;
    uint64_t end_us; /* On the monotonic clock. One attempt is made even after it. */
    bool connected;  /* Until a router has been reached, a failure to connect is final. */
};

/* Both return an exit status, print only the final failure, and give a new reference on success. */
[[nodiscard]] int ctl_poll_get(struct ctl_poll *poll, const char *path, json_t **ret_answer);
/* The answers of all routers that give one: an array that is never empty. */
[[nodiscard]] int ctl_poll_all(struct ctl_poll *poll, const char *path, json_t **ret_answers);

#endif
