/* Submits whose body has to be sealed here (gateway/sealing.h), and their place in the stream. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "gateway/upstream/submits_internal.h"

/* Sends `sealed` (taken) from now on, or with NULL what was pushed. */
static void entry_seal_set(struct wp_submits *submits, struct entry *entry, struct wp_buffer *sealed)
{
    size_t size = sealed ? sealed->size : entry->envelope_size;
    if (entry->ticket == 0) {
        struct shard *shard = wp_submits_shard(submits, entry->stream->shard);
        shard->waiting_bytes = shard->waiting_bytes - entry->size + size;
    }
    free(entry->sealed);
    entry->sealed = sealed ? sealed->data : NULL;
    entry->size = size;
}

static int entry_seal(struct wp_submits *submits, struct entry *entry)
{
    struct wp_buffer sealed = WP_BUFFER_INIT;
    struct wp_submit_list list;
    int error = submits->seal
                    ? submits->seal(submits->seal_context, wp_slice(entry->envelope, entry->envelope_size),
                          &sealed, &list)
                    : WP_E_NOT_FOUND;
    if (error) {
        wp_buffer_free(&sealed);
        return error;
    }
    entry_seal_set(submits, entry, &sealed);
    entry->list = list;
    return WP_OK;
}

void wp_stream_seal(struct wp_submits *submits, struct wp_stream *stream, struct wp_buffer *sealed,
    struct wp_submit_list list)
{
    WP_ASSERT(stream->last && stream->last->ticket == 0);
    entry_seal_set(submits, stream->last, sealed);
    stream->last->list = list;
}

/* A list of devices came before the log, so that the number is still free; without one it was used
 * up. */
int wp_submit_seal_again(struct wp_submits *submits, struct entry *entry, const Wp__SubmitReply *reply)
{
    if (!submits->seal || (reply->error == WP_E_STALE_DEVICES && !entry->sealed)) {
        return reply->error; /* sealed by the device: it knows what to do */
    }
    if (++entry->sealings > WP_SUBMIT_SEALINGS_MAX) {
        return WP_E_UNAVAILABLE;
    }
    for (struct entry *at = entry; at; at = at->next) {
        int error = WP_E_NOT_FOUND;
        if (reply->error == WP_E_NOT_SEALED && !at->sealed && !at->to_team && entry->stream->pauses == 0) {
            error = entry_seal(submits, at);
        }
        if (at == entry && error && error != WP_E_NOT_FOUND) {
            return error;
        }
        if (reply->error == WP_E_STALE_DEVICES && at->sealed) {
            entry_seal_set(submits, at, NULL); /* the refusal of the plain one brings the devices */
        }
    }
    wp_submits_unsend(submits, entry, reply->devices.len == 0);
    return WP_OK;
}

void wp_stream_pause(struct wp_stream *stream)
{
    stream->pauses++;
}

void wp_stream_resume(struct wp_submits *submits, struct wp_stream *stream)
{
    WP_ASSERT(stream->pauses > 0);
    if (--stream->pauses > 0 || !stream->unsent) {
        return;
    }
    for (struct entry *at = stream->unsent; at; at = at->next) {
        if (!at->sealed && !at->to_team) {
            (void)entry_seal(submits, at); /* Otherwise it goes as it is, and the shard says what it needs. */
        }
    }
    wp_submits_unsend(submits, stream->unsent, false);
}

/* What is under way to the same person was sealed for other devices, and may be refused for it: what follows
 * would pass it. */
bool wp_stream_must_wait(const struct wp_stream *stream)
{
    const struct entry *next = stream->unsent;
    if (stream->pauses > 0) {
        return true;
    }
    for (const struct entry *at = stream->first; next->sealed && at != next; at = at->next) {
        if (at->sealed && at->list.person == next->list.person && at->list.told != next->list.told) {
            return true;
        }
    }
    return false;
}
