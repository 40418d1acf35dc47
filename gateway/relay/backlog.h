/* Routine deliveries and receipts that a gateway has read from its links and not yet handed to sessions.
 *
 * One small frame can be the work of hundreds of deliveries, so a socket's buffer can hold a large part of a
 * second. The gateway therefore empties its sockets at once, acts on everything else, and works through this
 * queue a slice at a time. To the protocol that is the same as a wait in the sender's routine lane. A frame's
 * credit is returned when it leaves the queue, so the links' windows bound the memory.
 *
 * No I/O and no clock; one thread. */
#ifndef WP_GATEWAY_RELAY_BACKLOG_H
#define WP_GATEWAY_RELAY_BACKLOG_H

#include "gateway/upstream/routing.h"

struct wp_backlog_frame {
    struct wp_link_life from;
    enum wp_frame_type type;
    struct wp_slice payload;
};

/* All zero is an empty queue. */
struct wp_backlog {
    struct wp_buffer frames;
    uint64_t gather_until_ms, repeats_since_ms;
    uint32_t repeats;
    size_t taken; /* Bytes at the front that have left. */
};

/* Whether a frame belongs in the queue. A malformed one may. */
bool wp_backlog_wants(enum wp_frame_type type, struct wp_slice payload);
/* Copies the frame. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_backlog_push(struct wp_backlog *backlog, const struct wp_backlog_frame *frame);
/* Takes the oldest frame, whose payload is borrowed until the next call. Returns false if there is none. */
bool wp_backlog_take(struct wp_backlog *backlog, struct wp_backlog_frame *ret_frame);
bool wp_backlog_empty(const struct wp_backlog *backlog);
void wp_backlog_fini(struct wp_backlog *backlog);

/* Socket writes are most of the cost of a delivery. A burst of plain team messages arrives together and
 * shares them, but an encrypted burst arrives spread out. So while many members get one encrypted message
 * after another, the backlog is left to fill for WP_BACKLOG_GATHER_MS each time that it runs empty. */
#define WP_BACKLOG_GATHER_MS 100U
#define WP_BACKLOG_REPEATS_MIN 512U /* Within WP_BACKLOG_REPEAT_MS. */
#define WP_BACKLOG_REPEAT_MS 100U

/* Notes an encrypted team message for a member; `*last_ms` is the member's, and is 0 at first. */
void wp_backlog_note_copy(struct wp_backlog *backlog, uint64_t *last_ms, uint64_t now_ms);
/* Call it after taking frames. */
void wp_backlog_note_worked(struct wp_backlog *backlog, uint64_t now_ms);
/* Whether frames wait and are to be taken now. */
bool wp_backlog_due(const struct wp_backlog *backlog, uint64_t now_ms);

#endif
