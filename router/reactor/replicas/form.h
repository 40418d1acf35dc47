/* Founding a cluster, and not taking an emptied disk for a founder (docs/developer/cluster.md, "Forming").
 *
 * A replica that begins with the configuration's list may be the first ever, or one whose disk was emptied:
 * of what it had voted for and acknowledged it would know nothing. So it follows, but neither votes nor
 * stands for election until one of these holds:
 *   - the roster names this data directory as the one of this node: the cluster knows it as it is;
 *   - no other member of its group holds more than the founding entry, as each of them reports: then nobody
 * ever led it, and there is nothing to forget. Either is noted on the disk before the replica votes, so it
 * holds for this directory for ever. Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_FORM_H
#define WP_ROUTER_REACTOR_FORM_H

#include "router/reactor/shard.h"

/* Notes that the group's replica on this data directory has nothing that it forgot: it may vote, after later
 * starts too. For a replica that the leader of its group called, under an id given for it. May wait for the
 * disk; any thread. Errors of wp_store_fact_set. */
int wp_form_accept(struct wp_store *store, uint32_t group);
/* The same for this one id, so it can precede the wipe that replaces a barred replica. A crash may complete
 * that wipe and prevent wp_form_accept. */
int wp_form_call_note(struct wp_store *store, uint32_t group, uint64_t replica);
/* Whether neither this router nor any that it hears has the data of a cluster. Reactor 0 only. */
bool wp_form_pending(struct wp_reactor *reactor);
/* Whether the node is known to run without the data that its replicas need. Reactor 0 only. */
bool wp_form_empty(struct wp_reactor *reactor, const struct wp_roster_node *node);
/* A replica was opened at the start of the process. */
void wp_form_bar(struct shard *shard);

#endif
