/* Hands work from an HTTP thread to the reactors and waits for it. */
#include "router/admin/task.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "router/admin/admin_state.h"

#define WAIT_S_MAX 5

struct admin_task *admin_task_create(struct wp_admin *admin,
    void (*run)(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index),
    void (*free_data)(struct admin_task *task), void *data)
{
    struct admin_task *task = calloc(1, sizeof(*task));
    if (!task) {
        return NULL;
    }
    pthread_mutex_init(&task->guard, NULL);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&task->finished, &monotonic);
    pthread_condattr_destroy(&monotonic);
    task->references = 1;
    task->admin = admin;
    task->run = run;
    task->free_data = free_data;
    task->data = data;
    return task;
}

void admin_task_release(struct admin_task *task)
{
    pthread_mutex_lock(&task->guard);
    bool last = --task->references == 0;
    pthread_mutex_unlock(&task->guard);
    if (last) {
        task->free_data(task);
        pthread_mutex_destroy(&task->guard);
        pthread_cond_destroy(&task->finished);
        free(task);
    }
}

void admin_job_finish(struct admin_task *task)
{
    pthread_mutex_lock(&task->guard);
    if (--task->pending == 0) {
        pthread_cond_signal(&task->finished);
    }
    pthread_mutex_unlock(&task->guard);
    admin_task_release(task);
}

struct task_job {
    struct wp_reactor_job job;
    struct admin_task *task;
    uint32_t reactor_index;
};

static void task_job_run(struct wp_reactor_job *base, struct wp_reactor *reactor)
{
    struct task_job *job = (struct task_job *)base;
    job->task->run(job->task, reactor, job->reactor_index);
    free(job);
}

[[nodiscard]] static int task_post(struct admin_task *task, uint32_t reactor_index)
{
    struct task_job *job = calloc(1, sizeof(*job));
    if (!job) {
        return WP_E_NOMEM;
    }
    job->job.run = task_job_run;
    job->task = task;
    job->reactor_index = reactor_index;
    pthread_mutex_lock(&task->guard);
    task->references++;
    task->pending++;
    pthread_mutex_unlock(&task->guard);
    int error = wp_reactor_post(task->admin->config.reactors[reactor_index], &job->job);
    if (error) {
        free(job);
        admin_job_finish(task);
    }
    return error;
}

int admin_task_begin(struct admin_task *task, uint64_t reactor_bits)
{
    int error = WP_OK;
    for (uint32_t i = 0; i < task->admin->config.reactor_count && !error; i++) {
        error = reactor_bits & (UINT64_C(1) << i) ? task_post(task, i) : WP_OK;
    }
    return error ? WP_E_UNAVAILABLE : WP_OK;
}

int admin_task_perform(struct admin_task *task, uint64_t reactor_bits)
{
    int error = admin_task_begin(task, reactor_bits);
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += WAIT_S_MAX;
    pthread_mutex_lock(&task->guard);
    int waited = 0;
    while (task->pending > 0 && waited == 0) {
        waited = pthread_cond_timedwait(&task->finished, &task->guard, &until);
    }
    bool finished = task->pending == 0;
    pthread_mutex_unlock(&task->guard);
    return error ? error : finished ? WP_OK : WP_E_TIMEOUT;
}

/* The state of admin_call and admin_propose, which outlives a caller that has timed out. */
struct shard_job {
    struct wp_answer answer; /* First, because the reactor passes it to the callback. */
    struct admin_task *task;
    uint32_t shard;
    int error;
    uint8_t command;
    ProtobufCMessage *message;
    admin_call_fn *call;
    alignas(max_align_t) uint8_t data[];
};

static void shard_job_free(struct admin_task *task)
{
    struct shard_job *job = task->data;
    protobuf_c_message_free_unpacked(job->message, NULL);
    free(job);
}

static void shard_job_done(struct wp_answer *answer, uint32_t item, int error)
{
    (void)item;
    struct shard_job *job = (struct shard_job *)answer;
    job->error = error;
    admin_job_finish(job->task);
}

static void shard_job_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct shard_job *job = task->data;
    int error = job->call
                    ? job->call(reactor, job->shard, job->data)
                    : wp_reactor_propose(reactor, job->shard, job->command, job->message, &job->answer, 0);
    if (job->call || error) {
        shard_job_done(&job->answer, 0, error);
    }
}

/* Returns NULL when out of memory. The task owns the job, which has room for `size` bytes of data. */
static struct admin_task *shard_task_create(struct wp_admin *admin, uint32_t shard, size_t size)
{
    struct shard_job *job = calloc(1, sizeof(*job) + size);
    struct admin_task *task = job ? admin_task_create(admin, shard_job_run, shard_job_free, job) : NULL;
    if (!task) {
        free(job);
        return NULL;
    }
    job->answer.answered = shard_job_done;
    job->task = task;
    job->shard = shard;
    return task;
}

int admin_call(struct wp_admin *admin, uint32_t shard, admin_call_fn *call, void *data, size_t size)
{
    struct admin_task *task = shard_task_create(admin, shard, size);
    if (!task) {
        return WP_E_NOMEM;
    }
    struct shard_job *job = task->data;
    job->call = call;
    memcpy(job->data, data, size);
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, shard));
    if (!error) {
        memcpy(data, job->data, size);
        error = job->error;
    }
    admin_task_release(task);
    return error;
}

int admin_leading_check(struct wp_reactor *reactor, uint32_t shard, void *unused)
{
    (void)unused;
    bool leads = wp_reactor_machine(reactor, shard) && wp_group_leading(wp_reactor_group(reactor, shard));
    return leads ? WP_OK : WP_E_NOT_LEADER;
}

int admin_propose(struct wp_admin *admin, uint32_t shard, uint8_t command, const ProtobufCMessage *message)
{
    struct admin_task *task = shard_task_create(admin, shard, protobuf_c_message_get_packed_size(message));
    if (!task) {
        return WP_E_NOMEM;
    }
    struct shard_job *job = task->data;
    size_t size = protobuf_c_message_pack(message, job->data);
    job->command = command;
    job->message = protobuf_c_message_unpack(message->descriptor, NULL, size, job->data);
    int error =
        job->message ? admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, shard)) : WP_E_NOMEM;
    error = error ? error : job->error;
    admin_task_release(task);
    return error;
}
