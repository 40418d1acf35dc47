/* The encrypted text of an open trace, with the key parts of those who may yet get it
 * (docs/developer/device.md, "Held key parts"). These are for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_TRACES_HELD_H
#define WP_ROUTER_STATE_TRACES_HELD_H

#include "proto/key_parts.h"
#include "router/state/traces/traces.h"

/* With the largest body, a signal still fits a frame. */
#define WP_HELD_PARTS_BYTES_MAX (WP_KEY_PARTS_MAX * (size_t)640)

struct wp_device;

struct wp_held_text {
    LIST_ENTRY(wp_held_text) link, ended;
    struct wp_trace *trace;
    uint64_t expires_ms; /* Of the message. */
    bool has_ended;
    size_t size;
    uint8_t envelope[]; /* Packed. Its key parts are the held ones. */
};

/* Makes the record from a submit's envelope and its packed HeldParts. Its envelope is empty if there are no
 * parts, or if they are malformed. */
[[nodiscard]] int wp_held_make(const struct wp_machine *machine, struct wp_arena *arena,
    const Wp__Header *header, struct wp_slice envelope, struct wp_slice parts, Wp__RecordHeld *ret_record);
/* Keeps a copy, unless the trace has one already. */
[[nodiscard]] int wp_held_keep(
    struct wp_machine *machine, struct wp_trace *trace, const Wp__RecordHeld *record);
/* Has the text deleted at the end of the entry, if the page has one and is no longer open. */
void wp_held_review(struct wp_traces *traces, struct wp_trace *trace);
/* At the end of an entry, deletes what has ended or expired, and the oldest beyond the shard's bound. */
void wp_held_trim(struct wp_machine *machine);

/* Indexes the trace's held parts. Returns false if it has none that have not expired. */
bool wp_held_read(
    const struct wp_machine *machine, const struct wp_trace *trace, struct wp_key_parts *ret_parts);
/* The part that was made for this very device or for a mailbox key that it has, or NULL. */
const struct wp_key_part *wp_held_part(
    const struct wp_key_parts *parts, const struct wp_mailbox *mailbox, const struct wp_device *device);

#endif
