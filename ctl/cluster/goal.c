/* Why this file exists: see goal.h. */
#include "ctl/cluster/goal.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"

#define POLL_MS 250L
#define STALL_US 3000000u /* A router that has just been added looks down for a moment. */

const json_t *ctl_row_of(const json_t *rows, const char *key, const json_t *value)
{
    size_t i;
    const json_t *row, *found = NULL;
    json_array_foreach(rows, i, row)
    {
        found = json_equal(json_object_get(row, key), value) ? row : found;
    }
    return found;
}

bool ctl_may_be_moving(const json_t *shard)
{
    return json_is_true(json_object_get(shard, "moving")) || json_is_null(json_object_get(shard, "leader"));
}

unsigned ctl_moving_count(const json_t *view)
{
    unsigned count = 0;
    size_t i;
    const json_t *shard;
    json_array_foreach(json_object_get(view, "shards"), i, shard)
    {
        count += ctl_may_be_moving(shard);
    }
    return count;
}

const char *ctl_policy_of(const json_t *answer, const char *name)
{
    json_t *key = json_string(name);
    const json_t *row = ctl_row_of(json_object_get(answer, "policies"), "policy", key);
    json_decref(key);
    return ctl_text_of(row, "value");
}

static json_int_t copies_of(const json_t *view)
{
    return json_integer_value(json_object_get(view, "replication"));
}

bool ctl_goal_even(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size)
{
    json_int_t least = INT64_MAX, most = 0, active = 0;
    bool listed = false, reachable = false;
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(view, "nodes"), i, node)
    {
        json_int_t replicas = json_integer_value(json_object_get(node, "replicas"));
        if (ctl_text_is(node, "state", "active")) {
            active++;
            if (ctl_text_is(node, "node", goal->node)) {
                listed = true;
                reachable = json_is_true(json_object_get(node, "reachable"));
            }
            least = replicas < least ? replicas : least;
            most = replicas > most ? replicas : most;
        }
    }
    if (listed && !reachable) {
        snprintf(ret_line, line_size, "%s is down or unreachable", goal->node);
        return false;
    }
    snprintf(ret_line, line_size, "%s: routers have %lld to %lld replicas each, %u shard%s moving",
        goal->node, (long long)least, (long long)most, ctl_moving_count(view),
        ctl_moving_count(view) == 1 ? " is" : "s are");
    /* After a recovery, the cluster cannot be safe until it has enough routers again. */
    const json_t *shards = json_object_get(view, "shards");
    bool too_few = active < copies_of(view);
    bool even = most - least <= 1 || copies_of(view) == 1; /* A single copy never moves. */
    return listed && even && ctl_moving_count(view) == 0 &&
           (too_few ? least == most && ctl_fine_count(shards) == json_array_size(shards)
                    : json_is_true(json_object_get(view, "safe")));
}

/* What becomes of the shards when a router is added or revived. */
static const char *balance_text(const json_t *view, bool waited)
{
    size_t active = 0, i;
    const json_t *node;
    json_array_foreach(json_object_get(view, "nodes"), i, node)
    {
        active += ctl_text_is(node, "state", "active");
    }
    if (copies_of(view) == 1) {
        return active < 3
                   ? "; no shards move, because the cluster keeps one copy of each. For three copies, add "
                     "another router and run wardpostctl cluster replicate 3"
                   : "; no shards move, because the cluster keeps one copy of each. For three copies, run "
                     "wardpostctl cluster replicate 3";
    }
    if (waited) {
        return "; shards are rebalanced";
    }
    return ctl_view_stall(view) ? "; shards are not moving yet" : "; shards are being rebalanced";
}

static int timeout_fail(const struct ctl_arguments *arguments, const json_t *view, const char *line)
{
    const char *why = ctl_view_stall(view);
    if (!why && !json_is_true(json_object_get(view, "safe"))) {
        why = json_string_value(json_object_get(view, "summary"));
    }
    return ctl_fail(CTL_TEMPORARY, "timed out after %u s; the operation continues in the background: %s%s%s",
        arguments->timeout_s, line, why ? "; " : "", why ? why : "");
}

int ctl_goal_wait(struct ctl_access *access, const struct ctl_arguments *arguments,
    const struct ctl_goal *goal, const char **ret_outcome)
{
    uint64_t moving_us = wp_clock_mono_us(); /* when it was last not stalled */
    uint64_t end_us = moving_us + (uint64_t)arguments->timeout_s * 1000000;
    struct ctl_poll poll = {.access = access, .end_us = arguments->wait ? end_us : 0, .connected = true};
    int status = CTL_OK;
    *ret_outcome = "";
    for (bool done = false, warned = false; !done;) {
        char line[256] = "";
        json_t *view;
        status = ctl_view_poll(&poll, &view);
        if (status) {
            return arguments->wait ? status : CTL_OK; /* The change itself was made. */
        }
        uint64_t now_us = wp_clock_mono_us();
        const char *stall = ctl_view_stall(view);
        bool reached = goal->reached(goal, view, line, sizeof line);
        moving_us = stall ? moving_us : now_us;
        if (stall && !reached && !warned && now_us >= moving_us + STALL_US) {
            ctl_progress("");
            ctl_fail(CTL_OK, "warning: stalled: %s", stall);
            warned = true;
        }
        done = reached || (arguments->wait ? now_us >= end_us : !stall || warned);
        ctl_progress(done ? "" : line);
        if (!done) {
            nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
        } else if (!reached && arguments->wait) {
            status = timeout_fail(arguments, view, line);
        } else if (goal->reached == ctl_goal_even) {
            *ret_outcome = balance_text(view, arguments->wait);
        }
        json_decref(view);
    }
    return status;
}

int ctl_change(const struct ctl_arguments *arguments, const char *path, json_t *body,
    const struct ctl_goal *goal, const char *done)
{
    struct ctl_access *access;
    json_t *answer = NULL;
    const char *outcome = "";
    int status = ctl_access_open(arguments, &access);
    if (status) {
        json_decref(body);
        return status;
    }
    status = ctl_call(access, "POST", path, body, &answer);
    if (!status && goal) {
        status = ctl_goal_wait(access, arguments, goal, &outcome);
    }
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        printf("%s%s\n", done, outcome);
    }
    json_decref(answer);
    ctl_access_close(&access);
    return status;
}
