/* The audio stream of a call: its SDP (RFC 3264), the notice as RTP, and keys as telephone events (RFC 4733).
 * It runs on libre's loop, and lives as long as the process. Errors are errno values, as in libre. */
#ifndef WP_BRIDGE_CALL_MEDIA_H
#define WP_BRIDGE_CALL_MEDIA_H

#include "bridge/call/notice.h"

struct mbuf;
struct sa;
struct wp_media;

/* `notices` has one for each law, and is borrowed. `on_key` is called when the peer presses 1 while the
 * notice is playing, possibly several times for one press. `on_announced` is called once for each sender,
 * whose last sample has then been sent; it must not stop the stream. NULL if there is no memory or no free
 * port. */
struct wp_media *wp_media_create(const struct wp_call_order *order, const struct sa *local,
    const struct wp_call_notice *notices, void (*on_key)(void *context), void (*on_announced)(void *context),
    void *context);

/* Takes the peer's offer or answer. If it has no G.711, this fails and the stream continues as it was. */
[[nodiscard]] int wp_media_decode(struct wp_media *media, struct mbuf *sdp, bool is_offer);
/* Whether wp_media_decode has succeeded. */
bool wp_media_is_negotiated(const struct wp_media *media);
/* Makes our offer or answer. The caller releases it with mem_deref. */
[[nodiscard]] int wp_media_encode(struct wp_media *media, bool is_offer, struct mbuf **ret_sdp);

/* Repeats the notice until wp_media_stop. The stream must be negotiated. */
void wp_media_play(struct wp_media *media);
void wp_media_stop(struct wp_media *media);

#endif
