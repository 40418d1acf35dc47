/* wardpost-sim: many runs, each in a process of its own: one that aborts is a result, and each begins alike.
 * See README.md. */
#include <getopt.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "proto/frame.h"
#include "tests/sim/counters.h"
#include "tests/sim/fault_names.h"
#include "tests/sim/phones/story.h"
#include "tests/sim/ports.h"
#include "tests/sim/record.h"
#include "tests/sim/run.h"
#include "tests/sim/shrink.h"
#include "tests/sim/world.h"
#include "tests/support/bug.h"

#define JOBS_MAX 64u

extern const char wp_sim_commit[]; /* written by tools/cmake/commit.cmake */

struct job {
    struct sim_options options;
    pid_t pid; /* 0: free */
    int end;   /* the result comes here */
    bool second;
    struct sim_result first; /* of the same seed */
};

static struct {
    struct sim_options options; /* of every run; seconds 0: as the seed decides */
    uint64_t count;
    uint64_t real_seconds; /* no run begins later; 0: any time */
    uint32_t jobs;
    bool twice, shrink, counts;
    const char *expected; /* Prefixes of the counters that must be above zero. */
    const char *stop_at;  /* The hazard that counts as a breach. */
} plan = {.options = {.seed = 1, .kinds = SIM_FAULT_EVERY}, .count = 1, .jobs = 1};

static struct {
    uint64_t seeds, breaches, doubled, events, sent, accepted, shown, faults;
    uint64_t hash; /* of the last run */
} sum;

/* --- runs --- */

static void job_start(struct job *job)
{
    int ends[2];
    fflush(stdout);
    if (pipe(ends) != 0 || (job->pid = fork()) < 0) {
        exit(70);
    }
    if (job->pid == 0) {
        struct sim_result result = {0};
        close(ends[0]);
        sim_run(&job->options, &result);
        fflush(stdout);
        _exit(write(ends[1], &result, sizeof result) == (ssize_t)sizeof result ? 0 : 70);
    }
    close(ends[1]);
    job->end = ends[0];
}

static void job_result(struct job *job, struct sim_result *result)
{
    size_t got = 0;
    int status = 0;
    for (ssize_t n;
         got < sizeof *result && (n = read(job->end, (char *)result + got, sizeof *result - got)) > 0;) {
        got += (size_t)n;
    }
    close(job->end);
    waitpid(job->pid, &status, 0);
    job->pid = 0;
    if (got < sizeof *result) {
        memset(result, 0, sizeof *result);
        snprintf(result->breach, sizeof result->breach, "the run ended with %s %d",
            WIFSIGNALED(status) ? "signal" : "status",
            WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
    }
}

void sim_run_apart(const struct sim_options *options, struct sim_result *ret_result)
{
    struct job job = {.options = *options};
    job_start(&job);
    job_result(&job, ret_result);
}

static void breach_print(const struct sim_options *options, const struct sim_result *result)
{
    char bug[64] = "";
    if (wp_bug) {
        snprintf(bug, sizeof bug, "WP_BUG=%s ", wp_bug_name());
    }
    printf("BREACH seed %llu: %s\n  replay: %swardpost-sim --seed %llu --seconds %llu --faults ",
        (unsigned long long)options->seed, result->breach, bug, (unsigned long long)options->seed,
        (unsigned long long)options->seconds);
    sim_fault_names_print(options->kinds, stdout);
    if (options->level) {
        printf(" --level %u", options->level);
    }
    if (plan.stop_at) {
        printf(" --stop-at %s", plan.stop_at);
    }
    const char *before = " --without ";
    for (uint32_t i = 0; i < SIM_FAULTS_MAX; i++) {
        if (options->without[i]) {
            printf("%s%u", before, i);
            before = ",";
        }
    }
    printf(" --trace --log   (build of %s)\n", wp_sim_commit);
    fputs(result->story, stdout);
}

static void digests_print(uint64_t seed, const struct sim_result *result)
{
    const struct sim_digests *digests = &result->digests;
    printf("seed %llu state %016llx frames %016llx trace %016llx (%llu commits, %llu frames)\n",
        (unsigned long long)seed, (unsigned long long)digests->state, (unsigned long long)digests->frames,
        (unsigned long long)result->hash, (unsigned long long)digests->commit_count,
        (unsigned long long)digests->frame_count);
}

/* One seed in a hundred runs twice, and the traces must be equal. */
static void result_take(struct job *job, struct sim_result *result)
{
    if (!job->second && (plan.twice || job->options.seed % 100 == 99)) {
        job->first = *result;
        job->second = true;
        job_start(job);
        return;
    }
    if (job->second && job->first.hash != result->hash && !result->breach[0]) {
        snprintf(result->breach, sizeof result->breach, "two runs differ: trace %016llx and %016llx",
            (unsigned long long)job->first.hash, (unsigned long long)result->hash);
    }
    if (job->second && memcmp(&job->first.digests, &result->digests, sizeof result->digests) != 0 &&
        !result->breach[0]) {
        snprintf(result->breach, sizeof result->breach, "two runs differ in their digests");
    }
    if (sim_digest_on) {
        digests_print(job->options.seed, result);
    }
    sum.doubled += job->second;
    sum.seeds++;
    sum.events += result->events;
    sum.sent += result->sent;
    sum.accepted += result->accepted;
    sum.shown += result->shown;
    sum.faults += result->faults;
    sum.hash = result->hash;
    if (result->breach[0]) {
        sum.breaches++;
        breach_print(&job->options, result);
        if (plan.shrink) {
            struct sim_options shorter = job->options;
            sim_shrink(&shorter, result);
            printf("SHORTER, %llu runs later:\n", (unsigned long long)sim_shrink_runs());
            breach_print(&shorter, result);
        }
    }
}

/* Many short runs find more than few long ones, but some things need time to go wrong. */
static uint64_t seconds_of(uint64_t seed)
{
    static const uint8_t seconds[] = {20, 10, 10, 5, 5, 5, 5, 5, 5};
    return seconds[seed % sizeof seconds];
}

static uint64_t real_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void run_all(void)
{
    static struct job jobs[JOBS_MAX];
    struct pollfd waits[JOBS_MAX];
    uint64_t next = 0, start_ms = real_ms();
    for (uint32_t busy = 1; busy > 0;) {
        busy = 0;
        for (uint32_t i = 0; i < plan.jobs; i++) {
            bool late = plan.real_seconds && real_ms() > start_ms + plan.real_seconds * 1000;
            bool found = wp_bug && sum.breaches;
            if (!jobs[i].pid && next < plan.count && !late && !found) {
                jobs[i] = (struct job){.options = plan.options};
                jobs[i].options.seed += next++;
                if (jobs[i].options.seconds == 0) {
                    jobs[i].options.seconds = seconds_of(jobs[i].options.seed);
                }
                job_start(&jobs[i]);
            }
            busy += jobs[i].pid != 0;
            waits[i] = (struct pollfd){.fd = jobs[i].pid ? jobs[i].end : -1, .events = POLLIN};
        }
        if (busy > 0 && poll(waits, plan.jobs, -1) < 0) {
            exit(70);
        }
        for (uint32_t i = 0; i < plan.jobs; i++) {
            struct sim_result result;
            if (jobs[i].pid && waits[i].revents) {
                job_result(&jobs[i], &result);
                result_take(&jobs[i], &result);
            }
        }
    }
    double seconds = (double)(real_ms() - start_ms) / 1000.0;
    printf("%llu seeds, %llu breaches; %llu faults, %llu messages sent, %llu accepted, %llu shown, %llu "
           "events, %llu "
           "seeds run twice; %.1f s, %.1f seeds/s\n",
        (unsigned long long)sum.seeds, (unsigned long long)sum.breaches, (unsigned long long)sum.faults,
        (unsigned long long)sum.sent, (unsigned long long)sum.accepted, (unsigned long long)sum.shown,
        (unsigned long long)sum.events, (unsigned long long)sum.doubled, seconds,
        (double)sum.seeds / (seconds > 0 ? seconds : 1));
    if (plan.count == 1) {
        printf("trace %016llx\n", (unsigned long long)sum.hash);
    }
}

/* --- command line --- */

static const char usage[] =
    "usage: wardpost-sim [--seed N] [--count N] [--jobs N] [--for S] [--seconds S] [--faults LIST]\n"
    "                    [--level N] [--without LIST] [--shrink] [--twice] [--digest]\n"
    "                    [--record FOLDER] [--counts] [--expect LIST] [--stop-at HAZARD]\n"
    "                    [--trace] [--log]\n"
    "       wardpost-sim story --help\n"
    "\n"
    "Runs a whole cluster (routers, gateways, devices) on a simulated clock, network and disk. A seed is a "
    "run.\n"
    "  --seed N        first seed (1)\n"
    "  --count N       so many seeds from there (1)\n"
    "  --jobs N        so many at once (1)\n"
    "  --for S         begin no run after S seconds of real time\n"
    "  --seconds S     simulated time with faults (5, 10 or 20: the seed decides)\n"
    "  --faults LIST   faults and sets of faults, separated by commas (default); --help lists them\n"
    "  --level N       stay at this level: the floor or the highest (the seed picks a start, and it rises)\n"
    "  --without LIST  leave out these faults, as a replay says\n"
    "  --shrink        after a breach, search for a run with fewer faults that ends alike\n"
    "  --twice         every seed twice; the traces must be equal (always for one in a hundred)\n"
    "  --digest        print for each seed the digests of all state written and all frames sent\n"
    "  --record FOLDER write the entries that each shard applies to a file there\n"
    "  --counts        print how often each check applied and each known hazard occurred\n"
    "  --expect LIST   fail if a check or hazard whose name begins with one of these was never counted\n"
    "  --stop-at NAME  treat this hazard as a breach\n"
    "  --trace         print every message and fault; --log: the programs' log lines too\n"
    "WP_BUG=NAME in the environment switches a seeded bug on (base/bug.h).\n"
    "example: wardpost-sim --seed 1 --count 200 --jobs 2\n";

static void without_take(const char *list)
{
    for (char *end; *list; list = *end ? end + 1 : end) {
        unsigned long number = strtoul(list, &end, 10);
        if (end == list) {
            return;
        }
        plan.options.without[number % SIM_FAULTS_MAX] = true;
    }
}

static uint64_t number_of(const char *text)
{
    return strtoull(text, NULL, 10);
}

static bool option_take(int choice)
{
    switch (choice) {
    case 's':
        plan.options.seed = number_of(optarg);
        return true;
    case 'c':
        plan.count = number_of(optarg);
        return true;
    case 'j':
        plan.jobs = (uint32_t)number_of(optarg);
        return plan.jobs >= 1 && plan.jobs <= JOBS_MAX;
    case 'r':
        plan.real_seconds = number_of(optarg);
        return true;
    case 't':
        plan.options.seconds = number_of(optarg);
        return true;
    case 'f':
        if (!sim_fault_names_parse(optarg, stderr, &plan.options.kinds)) {
            exit(64);
        }
        return true;
    case 'e':
        plan.options.level = (uint32_t)number_of(optarg);
        return plan.options.level >= WP_FEATURE_LEVEL_FLOOR && plan.options.level <= WP_FEATURE_LEVEL_MAX;
    case 'd':
        sim_digest_on = true;
        return true;
    case 'o':
        sim_record_folder = optarg;
        return true;
    case 'w':
        without_take(optarg);
        return true;
    case 'n':
        plan.counts = true;
        return true;
    case 'E':
        plan.expected = optarg;
        return true;
    case 'S':
        plan.stop_at = optarg;
        return sim_counters_stop_at(optarg);
    case 'x':
        plan.shrink = true;
        return true;
    case '2':
        plan.twice = true;
        return true;
    case 'v':
        sim_trace_on = true;
        return true;
    case 'l':
        sim_log_on = true;
        return true;
    default:
        return false;
    }
}

int main(int argc, char **argv)
{
    static const struct option rows[] = {{"seed", 1, 0, 's'}, {"count", 1, 0, 'c'}, {"jobs", 1, 0, 'j'},
        {"for", 1, 0, 'r'}, {"seconds", 1, 0, 't'}, {"faults", 1, 0, 'f'}, {"without", 1, 0, 'w'},
        {"shrink", 0, 0, 'x'}, {"twice", 0, 0, '2'}, {"trace", 0, 0, 'v'}, {"log", 0, 0, 'l'},
        {"level", 1, 0, 'e'}, {"digest", 0, 0, 'd'}, {"record", 1, 0, 'o'},
        {"counts", 0, 0, 'n'}, {"expect", 1, 0, 'E'}, {"stop-at", 1, 0, 'S'},
        {"help", 0, 0, 'h'}, {0, 0, 0, 0}};
    sim_entropy_install();
    if (sodium_init() < 0) {
        return 70;
    }
    sim_counters_init();
    if (argc > 1 && strcmp(argv[1], "story") == 0) {
        return sim_story_main(argc - 1, argv + 1);
    }
    for (int choice; (choice = getopt_long(argc, argv, "", rows, NULL)) != -1;) {
        if (choice == 'h') {
            fputs(usage, stdout);
            fputs("\nSets and faults for --faults, which also takes the number of a recorded run:\n", stdout);
            sim_fault_names_help(stdout);
            return 0;
        }
        if (!option_take(choice)) {
            fputs(usage, stderr);
            return 64;
        }
    }
    if (sim_run_left_out(&plan.options)) {
        fputs("wardpost-sim: left out, because of disaster or phones: ", stderr);
        sim_fault_names_print(sim_run_left_out(&plan.options), stderr);
        fputc('\n', stderr);
    }
    run_all();
    if (plan.counts) {
        sim_counters_print(stdout);
    }
    if (plan.expected && !sim_counters_expect(plan.expected, stdout)) {
        return 1;
    }
    return sum.breaches ? 1 : 0;
}
