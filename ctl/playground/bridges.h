/* The bridges of a playground. They share one sender, whose credentials are in DIR/credentials. */
#ifndef WP_CTL_PLAYGROUND_BRIDGES_H
#define WP_CTL_PLAYGROUND_BRIDGES_H

#include "ctl/api/operator.h"
#include "ctl/api/playground.h"

/* Adds bridges until there are `count`, and saves the playground. `port_base` is that of the command line, or
 * 0. WP_E_UNAVAILABLE (no free port), WP_E_IO or WP_E_NOMEM, with a sentence. */
[[nodiscard]] int ctl_playground_bridges_add(
    struct wp_playground *playground, unsigned count, unsigned port_base, char *ret_text, size_t text_size);

/* Before a bridge starts: gives it its devices, for which the cluster must be running the first time. */
[[nodiscard]] int ctl_playground_bridge_admit(const struct wp_playground *playground, struct wp_operator *op,
    const struct wp_playground_node *node, char *ret_text, size_t text_size);

/* Whether the cluster answers that it lacks the bridge's device, as after the loss of all data. */
bool ctl_playground_bridge_is_unknown(struct wp_operator *op, const struct wp_playground_node *node);

#endif
