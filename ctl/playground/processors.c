/* Why this file exists: see processors.h. */
#include "ctl/playground/processors.h"

#include <dirent.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROUTERS 3u
#define MAJORITY 2u

void ctl_processors_take_turns(void)
{
    (void)sched_setscheduler(0, SCHED_BATCH, &(const struct sched_param){0});
}

static bool has_part(const struct wp_playground *playground, const struct wp_playground_node *node)
{
    unsigned routers = 0;
    for (unsigned i = 0; i < playground->node_count; i++) {
        routers += playground->nodes[i].kind == WP_PLAYGROUND_ROUTER;
    }
    return routers == ROUTERS && playground->reactors == 1 &&
           (node->kind == WP_PLAYGROUND_GATEWAY || node < playground->nodes + MAJORITY);
}

/* False unless the process has exactly two. */
static bool second_processor(pid_t pid, cpu_set_t *ret_set)
{
    if (sched_getaffinity(pid, sizeof *ret_set, ret_set) != 0 || CPU_COUNT(ret_set) != 2) {
        return false;
    }
    unsigned first = 0;
    while (!CPU_ISSET(first, ret_set)) {
        first++;
    }
    CPU_CLR(first, ret_set);
    return true;
}

static bool hands_commits_on(pid_t pid, pid_t thread)
{
    char path[64], name[32] = "";
    snprintf(path, sizeof path, "/proc/%d/task/%d/comm", (int)pid, (int)thread);
    FILE *file = fopen(path, "re");
    if (!file) {
        return false;
    }
    bool named = fgets(name, sizeof name, file) != NULL;
    fclose(file);
    return named &&
           (!strcmp(name, "reactor-0\n") || !strcmp(name, "wp-committer\n") || !strcmp(name, "ZMQbg/IO/0\n"));
}

void ctl_processors_bind(const struct wp_playground *playground, const struct wp_playground_node *node)
{
    char path[32];
    cpu_set_t second;
    pid_t pid = node->process.pid;
    snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    DIR *threads = has_part(playground, node) && second_processor(pid, &second) ? opendir(path) : NULL;
    if (!threads) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(threads));) {
        pid_t thread = (pid_t)strtol(entry->d_name, NULL, 10);
        if (thread > 0 && hands_commits_on(pid, thread)) {
            (void)sched_setaffinity(thread, sizeof second, &second);
        }
    }
    closedir(threads);
}
