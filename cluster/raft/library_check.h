/* Checks at run time that the installed libraft and Wardpost agree on who frees what.
 *
 * C-Raft has changed its memory ownership without changing its version number or soname, so neither the
 * compiler nor the loader notices a different library. The replica handles both known ownership rules
 * (raft.md, rules 3 and 6). This check detects a third one. */
#ifndef WP_CLUSTER_RAFT_LIBRARY_CHECK_H
#define WP_CLUSTER_RAFT_LIBRARY_CHECK_H

enum wp_library_verdict {
    WP_LIBRARY_COMPATIBLE,
    WP_LIBRARY_LEAKS,    /* Memory was left allocated. */
    WP_LIBRARY_UNPROVEN, /* The trial did not finish, but no memory was misused. */
    WP_LIBRARY_UNSAFE,   /* Memory was freed twice, or was freed without having been allocated. */
};

/* Runs a group of two replicas in memory, on a heap that records every allocation of the library. It replaces
 * the library's process-wide heap meanwhile, so call it before any replica exists. */
enum wp_library_verdict wp_library_check(void);

#endif
