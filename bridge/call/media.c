/* libre passes on RTP from any address and at any time. A key counts only if it comes from the address in the
 * peer's SDP, and was pressed after the answer. Its port is not compared, because some peers send from
 * another. */
#include "bridge/call/media.h"

#include <re.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"

#define PACKET_MS 20u
#define PACKET_SAMPLES 160u
#define BACKLOG_MS_MAX 100u
#define PAYLOAD_PCMU 0
#define PAYLOAD_PCMA 8
#define PAYLOAD_EVENT 101

struct wp_media {
    struct rtp_sock *rtp;
    struct sdp_session *session;
    struct sdp_media *audio;
    struct mbuf *packet;
    const struct wp_call_notice *notices;
    void (*on_key)(void *context);
    void (*on_announced)(void *context);
    void *context;
    /* These come from the peer's last usable SDP. */
    struct sa peer;
    int payload, event_payload;
    bool is_negotiated, is_held;

    struct tmr timer;
    bool is_playing, has_early_key;
    uint32_t early_key_timestamp; /* All packets of one press have the same. */
    uint32_t timestamp;
    size_t position; /* In samples since the notice first began. */
    unsigned announced_count;
    uint64_t due_ms;
};

/* Any packet of a press will do, because all but its last may be lost. The peer should use the payload type
 * of our offer, but some use that of their answer. */
static void on_rtp(const struct sa *source, const struct rtp_header *header, struct mbuf *body, void *context)
{
    struct wp_media *media = context;
    if ((header->pt != PAYLOAD_EVENT && header->pt != media->event_payload) || mbuf_get_left(body) < 4 ||
        mbuf_buf(body)[0] != 1) {
        return;
    }
    if (!media->is_playing) {
        media->has_early_key = true;
        media->early_key_timestamp = header->ts;
        return;
    }
    bool is_early = media->has_early_key && header->ts == media->early_key_timestamp;
    if (!is_early && sa_cmp(source, &media->peer, SA_ADDR)) {
        media->on_key(media->context);
    }
}

[[nodiscard]] static int format_add(
    struct wp_media *media, const char *payload, const char *name, const char *parameters)
{
    return sdp_format_add(
        NULL, media->audio, false, payload, name, 8000, 1, NULL, NULL, NULL, false, parameters);
}

struct wp_media *wp_media_create(const struct wp_call_order *order, const struct sa *local,
    const struct wp_call_notice *notices, void (*on_key)(void *context), void (*on_announced)(void *context),
    void *context)
{
    struct wp_media *media = malloc(sizeof *media);
    if (!media) {
        return NULL;
    }
    *media = (struct wp_media){.packet = mbuf_alloc(RTP_HEADER_SIZE + PACKET_SAMPLES),
        .notices = notices,
        .on_key = on_key,
        .on_announced = on_announced,
        .context = context,
        .event_payload = PAYLOAD_EVENT,
        .timestamp = rand_u32()};
    /* libre rounds a port down to an even one. */
    uint16_t port_min = (uint16_t)(order->rtp_port_min + order->rtp_port_min % 2);
    if (!media->packet ||
        rtp_listen(&media->rtp, IPPROTO_UDP, local, port_min, (uint16_t)order->rtp_port_max, false, on_rtp,
            NULL, media) ||
        sdp_session_alloc(&media->session, local) ||
        sdp_media_add(&media->audio, media->session, "audio", sa_port(rtp_local(media->rtp)), "RTP/AVP") ||
        format_add(media, "8", "PCMA", NULL) || format_add(media, "0", "PCMU", NULL) ||
        format_add(media, "101", "telephone-event", "0-15") ||
        sdp_media_set_lattr(media->audio, true, "ptime", "%u", PACKET_MS)) {
        mem_deref(media->session);
        mem_deref(media->rtp);
        mem_deref(media->packet);
        free(media);
        return NULL;
    }
    return media;
}

/* Static payload types need no rtpmap, so they may have no name. */
static bool is_g711(struct sdp_format *format, void *context)
{
    (void)context;
    return format->sup && (format->pt == PAYLOAD_PCMA || format->pt == PAYLOAD_PCMU);
}

int wp_media_decode(struct wp_media *media, struct mbuf *sdp, bool is_offer)
{
    int error = sdp_decode(media->session, sdp, is_offer);
    if (error) {
        return error;
    }
    const struct sdp_format *codec =
        sdp_media_format_apply(media->audio, false, NULL, -1, NULL, -1, -1, is_g711, NULL);
    if (!codec) {
        return EPROTO;
    }
    const struct sdp_format *events = sdp_media_rformat(media->audio, "telephone-event");
    if (events) {
        media->event_payload = events->pt;
    }
    media->payload = codec->pt;
    media->peer = *sdp_media_raddr(media->audio);
    media->is_held = !(sdp_media_dir(media->audio) & SDP_SENDONLY) || !sa_isset(&media->peer, SA_ALL);
    media->is_negotiated = true;
    return 0;
}

bool wp_media_is_negotiated(const struct wp_media *media)
{
    return media->is_negotiated;
}

int wp_media_encode(struct wp_media *media, bool is_offer, struct mbuf **ret_sdp)
{
    return sdp_encode(ret_sdp, media->session, is_offer);
}

static void packet_send(struct wp_media *media)
{
    const struct wp_call_notice *notice = &media->notices[WP_CALL_MU_LAW];
    if (media->payload == PAYLOAD_PCMA) {
        notice = &media->notices[WP_CALL_A_LAW];
    }
    bool is_first = media->position == 0;
    media->packet->pos = RTP_HEADER_SIZE;
    media->packet->end = RTP_HEADER_SIZE + PACKET_SAMPLES;
    for (unsigned i = 0; i < PACKET_SAMPLES; i++) {
        mbuf_buf(media->packet)[i] = notice->samples.data[media->position++ % notice->samples.size];
    }
    (void)rtp_send(
        media->rtp, &media->peer, false, is_first, (uint8_t)media->payload, media->timestamp, media->packet);
    if (media->announced_count < notice->sender_count &&
        media->position >= notice->sender_ends[media->announced_count]) {
        media->announced_count++;
        media->on_announced(media->context);
    }
}

/* A stall delays the notice, so that no digit is skipped. After a hold, it begins again. */
static void on_timer(void *context)
{
    struct wp_media *media = context;
    uint64_t now_ms = wp_clock_mono_us() / 1000;
    for (; media->due_ms <= now_ms; media->due_ms += PACKET_MS) {
        if (media->is_held) {
            media->position = 0;
        } else if (now_ms - media->due_ms <= BACKLOG_MS_MAX) {
            packet_send(media);
        }
        media->timestamp += PACKET_SAMPLES;
    }
    tmr_start(&media->timer, media->due_ms - now_ms, on_timer, media);
}

void wp_media_play(struct wp_media *media)
{
    WP_ASSERT(media->is_negotiated && !media->is_playing);
    media->is_playing = true;
    media->due_ms = wp_clock_mono_us() / 1000;
    on_timer(media);
}

void wp_media_stop(struct wp_media *media)
{
    media->is_playing = false;
    tmr_cancel(&media->timer);
}
