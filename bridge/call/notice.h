/* What a call says, joined from recordings: "A STAT page is waiting. Call 4 1 0 0. Press 1."
 *
 * A recording is raw G.711 at 8 kHz, of at most 10 s: NAME.al in A-law and NAME.ul in mu-law.
 * tools/build-audio lists their names and words. */
#ifndef WP_BRIDGE_CALL_NOTICE_H
#define WP_BRIDGE_CALL_NOTICE_H

#include "base/buffer.h"
#include "bridge/call/order.h"

enum wp_call_law { WP_CALL_A_LAW, WP_CALL_MU_LAW, WP_CALL_LAW_COUNT };

struct wp_call_notice {
    struct wp_buffer samples;
    size_t sender_ends[WP_RING_SENDERS_MAX]; /* After so many samples, each sender has been announced. */
    unsigned sender_count;
};

/* Fills a zeroed notice, with pauses around it so that it can be repeated. It reads every recording
 * in `folder`, so that a probe finds one that is missing. WP_OK, WP_E_NOT_FOUND (also for an empty, long or
 * WAV file) or WP_E_NOMEM. The caller frees the samples in any case. */
[[nodiscard]] int wp_call_notice_make(const char *folder, enum wp_call_law law, enum wp_call_kind kind,
    const struct wp_call_senders *senders, struct wp_call_notice *notice);

#endif
