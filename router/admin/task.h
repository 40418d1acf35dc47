/* Work that an HTTP thread hands to the reactors. The thread waits at most 5 s; after a time-out the work may
 * still run, so it never points into the caller's memory. */
#ifndef WP_ROUTER_ADMIN_TASK_H
#define WP_ROUTER_ADMIN_TASK_H

#include <pthread.h>

#include "router/admin/admin.h"

/* Proposes a copy of `message` to `shard` and waits until it is applied. Returns the command's result, or an
 * error of wp_reactor_propose or admin_task_perform. */
[[nodiscard]] int admin_propose(
    struct wp_admin *admin, uint32_t shard, uint8_t command, const ProtobufCMessage *message);

typedef int admin_call_fn(struct wp_reactor *reactor, uint32_t shard, void *data);
/* Runs `call` on the reactor of `shard` with a copy of `data`, which holds no pointers, and copies it back.
 * Returns the result of `call`, WP_E_NOMEM, or an error of admin_task_perform. */
[[nodiscard]] int admin_call(
    struct wp_admin *admin, uint32_t shard, admin_call_fn *call, void *data, size_t size);
/* A call that returns WP_OK if the reactor leads the shard, and otherwise WP_E_NOT_LEADER. */
[[nodiscard]] int admin_leading_check(struct wp_reactor *reactor, uint32_t shard, void *unused);

/* Work handed to some reactors. Held by the HTTP thread and by each of its jobs; the last one frees it. */
struct admin_task {
    pthread_mutex_t guard;
    pthread_cond_t finished;
    uint32_t references;
    uint32_t pending; /* jobs that are not finished */
    struct wp_admin *admin;
    /* On the reactor's thread; calls admin_job_finish once, now or later. */
    void (*run)(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index);
    void (*free_data)(struct admin_task *task);
    void *data;
};

struct admin_task *admin_task_create(struct wp_admin *admin,
    void (*run)(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index),
    void (*free_data)(struct admin_task *task), void *data);
/* Hands the task to every reactor whose bit is set and waits for all of them. WP_OK: what they wrote may be
 * read. WP_E_TIMEOUT, WP_E_UNAVAILABLE: it may not, they may still write. */
[[nodiscard]] int admin_task_perform(struct admin_task *task, uint64_t reactor_bits);
/* The same for nobody who waits: WP_OK or WP_E_UNAVAILABLE. */
[[nodiscard]] int admin_task_begin(struct admin_task *task, uint64_t reactor_bits);
void admin_task_release(struct admin_task *task);
void admin_job_finish(struct admin_task *task);

#endif
