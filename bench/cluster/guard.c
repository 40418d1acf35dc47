/* The guard's process and its requests.
 *
 * The status is read once a second, which leaves no audit record. A search of the traces does, so overdue
 * STATs are listed only when the number in their alarm changes. */
#include "bench/cluster/guard.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"

#define POLL_MS 1000U
#define OVERDUE_ALARM "stat-overdue"
#define OVERDUE_MAX 1000

/* The memory that the supervisor, the guard and the load share. */
struct shared {
    pthread_mutex_t mutex; /* It is robust, because any of them can be killed. */
    struct wp_alarms alarms;
};

struct wp_guard {
    struct wp_deployment *deployment;
    bool protect;
    pid_t pid; /* 0 unless the guard's process runs. */
    struct shared *shared;
    struct wp_alarms alarms;                /* This process's copy. */
    json_t *overdue_before;                 /* The STATs that were overdue before the run, or NULL. */
    char overdue_text[WP_ALARMS_TEXT_SIZE]; /* The alarm's text at the last complete search. */
};

static void shared_copy(struct shared *shared, struct wp_alarms *to, const struct wp_alarms *from)
{
    if (pthread_mutex_lock(&shared->mutex) == EOWNERDEAD) {
        pthread_mutex_consistent(&shared->mutex);
    }
    *to = *from;
    pthread_mutex_unlock(&shared->mutex);
}

static void findings_publish(struct wp_guard *guard)
{
    if (!guard->protect) {
        guard->alarms.stop_reason[0] = '\0';
    }
    shared_copy(guard->shared, &guard->shared->alarms, &guard->alarms);
}

void wp_guard_read(struct wp_guard *guard, struct wp_alarms *ret_alarms)
{
    shared_copy(guard->shared, ret_alarms, &guard->shared->alarms);
}

[[nodiscard]] static int request(struct wp_guard *guard, struct wp_operator *op, const char *method,
    const char *path, const json_t *body, json_t **ret_answer)
{
    struct wp_deployment *deployment = guard->deployment;
    return wp_operator_call(op, method, path, body, ret_answer, deployment->text, sizeof deployment->text);
}

/* Lists the overdue STATs if their alarm has changed. Otherwise `ret_messages` is not written. */
[[nodiscard]] static int overdue_search(struct wp_guard *guard, struct wp_operator *op, json_t **ret_messages)
{
    const char *text = wp_alarms_text(&guard->alarms, OVERDUE_ALARM);
    if (!text[0]) {
        guard->overdue_text[0] = '\0';
    }
    if (!guard->protect || strcmp(text, guard->overdue_text) == 0) {
        return WP_OK;
    }
    json_t *query = json_pack("{s:s,s:i}", "state", "overdue", "limit", OVERDUE_MAX), *answer = NULL;
    int error = request(guard, op, "POST", "/v1/messages", query, &answer);
    if (!error) {
        *ret_messages = json_incref(json_object_get(answer, "messages"));
        if (wp_json_count(answer, "missing_shards") == 0) {
            (void)snprintf(guard->overdue_text, sizeof guard->overdue_text, "%s", text);
        }
    }
    json_decref(query);
    json_decref(answer);
    return error;
}

/* Waits out a harmful alarm, which may be only a change of leader. */
[[nodiscard]] static int baseline_take(struct wp_guard *guard, struct wp_operator *op)
{
    for (;;) {
        json_t *status = NULL;
        WP_TRY(request(guard, op, "GET", "/v1/cluster", NULL, &status));
        wp_alarms_observe(&guard->alarms, status, wp_clock_mono_us() / 1000);
        bool settled = !guard->protect || !wp_alarms_harmful(&guard->alarms);
        if (settled) {
            guard->alarms = (struct wp_alarms){0};
            wp_alarms_observe(&guard->alarms, status, wp_clock_mono_us() / 1000);
        }
        json_decref(status);
        if (settled || guard->alarms.stop_reason[0]) {
            break;
        }
        wp_clock_sleep_ms(POLL_MS);
    }
    wp_alarms_print(&guard->alarms, stderr);
    if (guard->alarms.stop_reason[0]) {
        return wp_deployment_fail(guard->deployment, WP_E_UNAVAILABLE,
            "not started, because the alarm %s says that pages are refused or late; see wardpostctl cluster "
            "status, or add --ignore-alarms",
            wp_alarms_harmful(&guard->alarms)->word);
    }
    return overdue_search(guard, op, &guard->overdue_before);
}

static struct shared *shared_create(void)
{
    struct shared *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED) {
        return NULL;
    }
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&shared->mutex, &attributes);
    pthread_mutexattr_destroy(&attributes);
    return shared;
}

int wp_guard_create(struct wp_deployment *deployment, bool protect, struct wp_guard **ret_guard)
{
    struct wp_guard *guard = calloc(1, sizeof *guard);
    if (!guard) {
        return WP_E_NOMEM;
    }
    guard->deployment = deployment;
    guard->protect = protect;
    guard->shared = shared_create();
    struct wp_operator *op = NULL;
    int error = guard->shared ? wp_bench_site_operator(&deployment->site, &op) : WP_E_NOMEM;
    if (!error) {
        error = baseline_take(guard, op);
    }
    wp_operator_destroy(&op);
    if (error) {
        wp_guard_destroy(&guard);
        return error;
    }
    findings_publish(guard);
    *ret_guard = guard;
    return WP_OK;
}

/* A request that fails is repeated by the next poll. */
static void cluster_poll(struct wp_guard *guard, struct wp_operator *op)
{
    json_t *status = NULL, *overdue = NULL;
    uint32_t printed = guard->alarms.count;
    int error = request(guard, op, "GET", "/v1/cluster", NULL, &status);
    wp_alarms_observe(&guard->alarms, error ? NULL : status, wp_clock_mono_us() / 1000);
    for (; printed < guard->alarms.count; printed++) {
        fputc('\n', stderr); /* It ends the load's line of progress. */
        wp_alarms_row_print(&guard->alarms.rows[printed], stderr);
    }
    if (!error && !guard->alarms.stop_reason[0] && overdue_search(guard, op, &overdue) == WP_OK) {
        wp_alarms_overdue_compare(&guard->alarms, guard->overdue_before, overdue);
    }
    json_decref(status);
    json_decref(overdue);
    findings_publish(guard);
}

bool wp_guard_start(struct wp_guard *guard)
{
    pid_t parent = getpid(), pid = fork();
    if (pid != 0) {
        guard->pid = pid > 0 ? pid : 0;
        return pid > 0;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    struct wp_operator *op = NULL;
    if (getppid() == parent && wp_bench_site_operator(&guard->deployment->site, &op) == WP_OK) {
        while (!guard->alarms.stop_reason[0]) {
            wp_clock_sleep_ms(POLL_MS);
            cluster_poll(guard, op);
        }
    }
    wp_operator_destroy(&op);
    _exit(0);
}

const char *wp_guard_stop_reason(struct wp_guard *guard)
{
    if (guard->pid == 0 || waitpid(guard->pid, NULL, WNOHANG) == 0) {
        return NULL;
    }
    guard->pid = 0;
    wp_guard_read(guard, &guard->alarms);
    if (!guard->alarms.stop_reason[0]) {
        (void)snprintf(guard->alarms.stop_reason, sizeof guard->alarms.stop_reason,
            "the process that watches the cluster's alarms has ended");
        findings_publish(guard);
    }
    return guard->protect ? guard->alarms.stop_reason : NULL;
}

void wp_guard_end(struct wp_guard *guard)
{
    if (guard->pid > 0) {
        kill(guard->pid, SIGKILL);
        (void)TEMP_FAILURE_RETRY(waitpid(guard->pid, NULL, 0));
        guard->pid = 0;
    }
}

void wp_guard_destroy(struct wp_guard **guard)
{
    struct wp_guard *taken = *guard;
    *guard = NULL;
    if (!taken) {
        return;
    }
    if (taken->shared) {
        munmap(taken->shared, sizeof *taken->shared);
    }
    json_decref(taken->overdue_before);
    free(taken);
}
