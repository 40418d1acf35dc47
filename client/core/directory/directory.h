/* The staff directory on a device: the `directory` request, and the RPCs that refresh the cache of names
 * (names.h). Nothing here is retried for long, because the device can always answer from what it knows. */
#ifndef WP_CORE_DIRECTORY_H
#define WP_CORE_DIRECTORY_H

#include "client/core/state/request.h"

/* The request (docs/reference/agent.md). Returns WP_E_BUSY, with request->waits set, until the cluster has
 * answered. */
[[nodiscard]] int wp_directory_request(struct wp_core *core, struct wp_request *request);
/* Sends one RPC on behalf of a request. Returns WP_E_BUSY while it waits, WP_E_UNAVAILABLE without an answer,
 * or the cluster's result. The payload is borrowed until the next request or event. */
[[nodiscard]] int wp_directory_call(struct wp_core *core, struct wp_request *request, const char *method,
    const ProtobufCMessage *ask, struct wp_slice *ret_payload);
/* A role as in the replies to requests, or NULL if the entry is malformed. Caches its name. */
json_t *wp_directory_role_json(struct wp_core *core, const Wp__DirectoryEntry *entry);
/* Takes the answer to an RPC. Returns false if it belongs to another module. */
bool wp_directory_answer(struct wp_core *core, const struct wp_connection_event *event);
/* At the end of each turn: asks for the names that are wanted. */
void wp_directory_turn(struct wp_core *core);
/* The connection is lost, or the core closes: no answer will come. */
void wp_directory_down(struct wp_core *core);

#endif
