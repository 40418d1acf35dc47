/* The messages that are linked to a page, at the page's home. They have the order of the page's links. These
 * are for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_TRACES_LINK_STORE_H
#define WP_ROUTER_STATE_TRACES_LINK_STORE_H

#include "router/state/traces/traces.h"

/* Whether the page has room for a further envelope of this size. */
bool wp_link_fits(const struct wp_machine *machine, const struct wp_trace *trace, size_t size);
/* Stores a copy of the message under this number, which is the next one or replaces an earlier message. A
 * replacement keeps a detached envelope if it has its `detached_size`. */
[[nodiscard]] int wp_link_store(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordLink *message);
/* Returns the number of the message with this ID, or the count of links if there is none. */
uint32_t wp_link_number(const struct wp_trace *trace, struct wp_slice id);
/* Finds the envelope of a message with a `detached_size`. The result is in `room`, which the caller frees, or
 * lasts for the entry. It may also return an error of the store. */
[[nodiscard]] int wp_link_envelope_read(struct wp_machine *machine, const struct wp_trace *trace,
    uint32_t number, struct wp_buffer *room, ProtobufCBinaryData *ret_envelope);
/* Deletes the texts if the page can reach no further people with a key part, or the shard has no room. */
[[nodiscard]] int wp_link_texts_review(struct wp_machine *machine, struct wp_trace *trace);
/* Deletes the records of a trace that is being removed. */
void wp_link_records_delete(struct wp_machine *machine, struct wp_trace *trace);
/* Frees the messages in memory. */
void wp_links_free(struct wp_trace *trace);

#endif
