/* The table of replicated commands. WP_COMMAND_TABLE (proto/frame.h) assigns the type numbers; each command's
 * row is defined beside its apply function, under the name of its message. Decoding, forwarding, the
 * disk-full exceptions and the feature-level gate all read the row. */
#ifndef WP_ROUTER_STATE_COMMAND_H
#define WP_ROUTER_STATE_COMMAND_H

#include "proto/frame.h"
#include "router/state/machine.h"

enum wp_command_flag {
    WP_CMD_OPERATOR = 1,      /* Any router accepts it and forwards it to the shard's leader. */
    WP_CMD_WHEN_FULL = 2,     /* It protects someone or frees space, so a full disk does not stop it. */
    WP_CMD_AFTER_CURSORS = 4, /* Acknowledgements that the leader has batched enter the log before it. */
    /* It changes the stored records directly, so it must be alone in its entry. The machine then loads them.
     */
    WP_CMD_REWRITES = 8,
};

struct wp_command_kind {
    const ProtobufCMessageDescriptor *descriptor; /* NULL: `apply` gets the payload as a struct wp_slice. */
    /* Returns WP_OK with the outcome, a refusal included, in *result. An error stops the state machine. */
    int (*apply)(struct wp_machine *machine, const void *message, struct wp_result *result);
    uint32_t level; /* The lowest feature level at which it may be proposed. */
    uint32_t flags;
};

#define X(name, number, message) extern const struct wp_command_kind wp_##message;
WP_COMMAND_TABLE(X)
#undef X

/* Returns NULL for a type that this build does not know. */
const struct wp_command_kind *wp_command_find(uint32_t type);

#endif
