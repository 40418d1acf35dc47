/* Starts, watches and ends the processes of a playground. Single-threaded; waits by polling, at most as long
 * as told. */
#ifndef WP_CTL_LIFECYCLE_H
#define WP_CTL_LIFECYCLE_H

#include <stdbool.h>
#include <stddef.h>

#include "ctl/api/operator.h"
#include "ctl/api/playground.h"
#include "ctl/command.h"

enum ctl_node_state {
    CTL_NODE_DOWN,
    CTL_NODE_STOPPED,  /* by SIGSTOP */
    CTL_NODE_STARTING, /* runs, and does not say that it is ready */
    CTL_NODE_READY,
};

/* "down", "stopped", "starting", "ready". */
const char *ctl_node_state_name(enum ctl_node_state state);

/* What a node is doing now; the reason why it is not ready in ret_why (empty when there is none to tell). */
enum ctl_node_state ctl_node_state_get(
    struct wp_operator *op, const struct wp_playground_node *node, char *ret_why, size_t why_size);

/* Nodes started from now on share a session. Linux gives each session an equal part of the processor
 * (sched(7), autogroup): with one for each node a busy one waits although others need little. Goes on in a
 * child process, of which the caller's is the echo: true there, with the exit status in *ret_status. Before
 * anything is open. */
bool ctl_session_echo(int *ret_status);

/* Starts a node that is down, detached: own session or the shared one, output to its log file, nothing
 * inherited but the environment and arguments->environment. Fills node->process and the file "pid". WP_E_IO
 * with a sentence. */
int ctl_node_spawn(const struct wp_playground *playground, struct wp_playground_node *node,
    const struct ctl_arguments *arguments, char *ret_text, size_t text_size);

/* Waits until the node says that it is ready, and gives its threads their processors. WP_E_CLOSED: it ended.
 * WP_E_TIMEOUT. Both with a sentence; the lines that it logged since its start are printed on stderr. */
int ctl_node_ready_wait(const struct wp_playground *playground, struct wp_operator *op,
    const struct wp_playground_node *node, unsigned timeout_s, char *ret_text, size_t text_size);

/* Whether the process is gone within `timeout_ms`. */
bool ctl_process_gone_wait(const struct wp_playground_process *process, unsigned timeout_ms);

#endif
