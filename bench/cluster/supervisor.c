/* The supervisor of a run on a deployed cluster.
 *
 * Invariants
 *   1. Once the child exists, the supervisor blocks the signals that would end it, so the clean-up always
 * runs.
 *   2. The child has its own session and gets signals only through the supervisor. It stops if the supervisor
 * dies.
 *   3. The run's directory is deleted only after a complete clean-up. */
#include "bench/cluster/supervisor.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/error.h"
#include "bench/cluster/guard.h"
#include "bench/cluster/overdue.h"
#include "ctl/api/locations.h"

static int failure_report(const struct wp_deployment *deployment, int error)
{
    fprintf(stderr, "wardpost-bench: %s\n",
        deployment->text[0] && error != WP_E_NOMEM ? deployment->text : wp_error_text(error));
    return error == WP_E_IO ? EX_IOERR : EX_UNAVAILABLE;
}

static void advice_print(const struct wp_deployment *deployment, const char *when)
{
    fprintf(stderr, "%s, run:\n  wardpost-bench clean \"%s\" --cluster \"%s\" --ca \"%s\"\n", when,
        deployment->manifest.dir, deployment->site.socket, deployment->site.authority_dir);
}

/* Returns an exit status. Only an active user can acknowledge a STAT message, so that comes first. */
[[nodiscard]] static int clean_up(struct wp_deployment *deployment)
{
    int error = wp_manifest_reload(&deployment->manifest, deployment->text, sizeof deployment->text);
    if (!error && deployment->manifest.stat) {
        error = wp_overdue_acknowledge(deployment);
    }
    error = error ? error : wp_deployment_vacate(deployment);
    if (error) {
        failure_report(deployment, error);
        advice_print(deployment, "The clean-up is incomplete. To finish it");
        return EX_TEMPFAIL;
    }
    wp_manifest_delete(&deployment->manifest);
    return EX_OK;
}

[[nodiscard]] static int earlier_run_clean(struct wp_deployment *deployment, const char *dir)
{
    int error = wp_manifest_open(&deployment->manifest, dir, deployment->text, sizeof deployment->text);
    if (!error && strcmp(deployment->manifest.cluster_id, deployment->cluster_id) != 0) {
        error = wp_deployment_fail(deployment, WP_E_CONFIG, "\"%s\" ran on another cluster", dir);
    }
    return error ? failure_report(deployment, error) : clean_up(deployment);
}

/* Ctrl-Z stops the run too: suspending only the supervisor would leave the load running. */
static void signals_block(sigset_t *ret_blocked, sigset_t *ret_before)
{
    static const int numbers[] = {SIGCHLD, SIGUSR1, SIGINT, SIGTERM, SIGQUIT, SIGTSTP};
    struct sigaction hangup;
    sigemptyset(ret_blocked);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        sigaddset(ret_blocked, numbers[i]);
    }
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) { /* nohup ignores it. */
        sigaddset(ret_blocked, SIGHUP);
    }
    signal(SIGCHLD, SIG_DFL);
    sigprocmask(SIG_BLOCK, ret_blocked, ret_before);
}

/* Returns the child's exit status. The first interruption sends it `stop`, and the second kills it. The
 * guard's order to stop counts as a first interruption. */
[[nodiscard]] static int child_await(pid_t child, struct wp_guard *guard, const sigset_t *signals, int stop)
{
    int status = 0;
    bool interrupted = false;
    while (waitpid(child, &status, WNOHANG) == 0) {
        const char *reason = interrupted ? NULL : wp_guard_stop_reason(guard);
        if (reason) {
            kill(child, stop);
            interrupted = true;
            fprintf(stderr, "\nwardpost-bench: stopping the load: %s\n", reason);
        }
        int number = sigwaitinfo(signals, NULL);
        if (number == SIGUSR1) {
            kill(child, number);
        } else if (number > 0 && number != SIGCHLD) {
            kill(child, interrupted ? SIGKILL : stop);
            interrupted = true;
        }
    }
    if (WIFEXITED(status)) {
        return WEXITSTATUS(status);
    }
    fprintf(stderr, "\nwardpost-bench: no result: %s\n",
        interrupted ? "interrupted" : strsignal(WTERMSIG(status)));
    return EX_UNAVAILABLE;
}

[[nodiscard]] static int scenario_run(struct wp_bench *bench, int (*measure)(struct wp_bench *bench))
{
    struct wp_deployment *deployment = bench->deployment;
    struct wp_bench_arguments *arguments = &bench->arguments;
    fprintf(stderr, "cluster %s at %s\n", deployment->cluster_id, deployment->site.socket);
    bool stat = arguments->scenario->lane == WP__LANE__STAT || arguments->scenario->hospital;
    int error = stat ? wp_overdue_policies_check(deployment) : WP_OK;
    if (!error) {
        error = wp_guard_create(deployment, !arguments->ignore_alarms, &deployment->guard);
    }
    if (!error) {
        error = wp_manifest_create(&deployment->manifest, arguments->prefix, deployment->cluster_id, stat,
            deployment->text, sizeof deployment->text);
    }
    if (error) {
        return failure_report(deployment, error);
    }
    /* SIGTERM ends only the current load, so a scenario of several loads would go on to the next. */
    int stop = arguments->scenario->kind == WP_BENCH_LOAD && !arguments->rate_max ? SIGTERM : SIGKILL;
    sigset_t blocked, before;
    signals_block(&blocked, &before);
    advice_print(deployment, "If this process is killed before it has cleaned up");
    pid_t parent = getpid(), child = -1;
    if (wp_guard_start(deployment->guard)) {
        child = fork();
    }
    if (child == 0) {
        setsid();
        prctl(PR_SET_PDEATHSIG, stop);
        sigprocmask(SIG_SETMASK, &before, NULL);
        arguments->prefix = deployment->manifest.run;
        return getppid() == parent ? measure(bench) : EX_UNAVAILABLE;
    }
    if (child < 0) {
        fprintf(stderr, "wardpost-bench: cannot start a process: %s\n", strerror(errno));
    }
    int status = child < 0 ? EX_SOFTWARE : child_await(child, deployment->guard, &blocked, stop);
    wp_guard_end(deployment->guard);
    int cleaned = clean_up(deployment);
    return cleaned ? cleaned : status;
}

int wp_supervisor_run(struct wp_bench *bench, int (*measure)(struct wp_bench *bench))
{
    const struct wp_bench_arguments *arguments = &bench->arguments;
    struct wp_deployment deployment = {0};
    int status, error = wp_deployment_open(
                    &deployment, arguments->cluster, arguments->ca ? arguments->ca : CTL_CA_DIR);
    bench->deployment = &deployment;
    if (error) {
        status = failure_report(&deployment, error);
    } else {
        status = arguments->clean ? earlier_run_clean(&deployment, arguments->clean)
                                  : scenario_run(bench, measure);
    }
    bench->deployment = NULL;
    wp_guard_destroy(&deployment.guard);
    wp_manifest_close(&deployment.manifest);
    return status;
}
