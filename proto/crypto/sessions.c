/* Stored, little endian: version, the number of sessions, the starts, and each session after its size (4). */
#include "proto/crypto/sessions.h"

#include "base/error.h"
#include "proto/crypto/ratchet_state.h"

#define VERSION 1u
#define HEAD_SIZE (2u + 8 * WP_SESSION_STARTS_MAX)

void wp_sessions_free(struct wp_sessions *sessions)
{
    for (unsigned i = 0; i < WP_SESSIONS_MAX; i++) {
        wp_ratchet_destroy(&sessions->items[i]);
    }
    *sessions = (struct wp_sessions){0};
}

/* Ephemeral keys are random: 64 bits tell one start from another. */
static uint64_t start_mark(const uint8_t ephemeral[WP_KEY_SIZE])
{
    return wp_get_u64le(ephemeral);
}

void wp_sessions_add(struct wp_sessions *sessions, struct wp_ratchet **ratchet)
{
    struct wp_ratchet **items = sessions->items;
    wp_ratchet_destroy(&items[WP_SESSIONS_MAX - 1]);
    memmove(items + 1, items, (WP_SESSIONS_MAX - 1) * sizeof *items);
    items[0] = *ratchet;
    *ratchet = NULL;
    memmove(sessions->starts + 1, sessions->starts, (WP_SESSION_STARTS_MAX - 1) * sizeof *sessions->starts);
    sessions->starts[0] = start_mark(items[0]->state.ephemeral);
}

bool wp_sessions_may_accept(const struct wp_sessions *sessions, const Wp__SealedKey *sealed)
{
    if (!sealed->start || sealed->start->ephemeral.len != WP_KEY_SIZE) {
        return false;
    }
    uint64_t mark = start_mark(sealed->start->ephemeral.data);
    for (unsigned i = 0; i < WP_SESSION_STARTS_MAX && WP_BUG != 65; i++) { /* 65: a start counts again */
        if (sessions->starts[i] == mark) {
            return false;
        }
    }
    return true;
}

int wp_sessions_open(struct wp_sessions *sessions, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint64_t now_ms, uint8_t ret_key[WP_CONTENT_KEY_SIZE])
{
    struct wp_ratchet **items = sessions->items;
    int error = WP_E_UNREADABLE;
    for (unsigned i = 0; i < WP_SESSIONS_MAX && items[i] && error == WP_E_UNREADABLE; i++) {
        error = wp_ratchet_open(items[i], bound, sealed, now_ms, ret_key);
        if (!error) {
            struct wp_ratchet *opened = items[i];
            memmove(items + 1, items, i * sizeof *items);
            items[0] = opened;
        }
    }
    return error;
}

int wp_sessions_write(const struct wp_sessions *sessions, struct wp_buffer *out)
{
    size_t before = out->size;
    size_t size = HEAD_SIZE;
    uint8_t head[HEAD_SIZE] = {VERSION};
    while (head[1] < WP_SESSIONS_MAX && sessions->items[head[1]]) {
        size += 4 + ratchet_stored_size(sessions->items[head[1]++]);
    }
    if (!wp_buffer_reserve(out, size)) {
        return WP_E_NOMEM;
    }
    for (unsigned i = 0; i < WP_SESSION_STARTS_MAX; i++) {
        wp_put_u64le(head + 2 + 8 * i, sessions->starts[i]);
    }
    int error = wp_buffer_append(out, head, sizeof head);
    for (unsigned i = 0; !error && i < head[1]; i++) {
        static const uint8_t unknown[4];
        size_t place = out->size;
        error = wp_buffer_append(out, unknown, sizeof unknown);
        error = error ? error : wp_ratchet_write(sessions->items[i], out);
        if (!error) {
            wp_put_u32le(out->data + place, (uint32_t)(out->size - place - sizeof unknown));
        }
    }
    out->size = error ? before : out->size;
    return error;
}

int wp_sessions_read(struct wp_slice bytes, struct wp_sessions *ret_sessions)
{
    if (bytes.size < HEAD_SIZE) {
        return WP_E_MALFORMED;
    }
    if (bytes.data[0] != VERSION) {
        return WP_E_VERSION;
    }
    struct wp_sessions sessions = {0};
    unsigned count = bytes.data[1];
    int error = count <= WP_SESSIONS_MAX ? WP_OK : WP_E_MALFORMED;
    for (unsigned i = 0; i < WP_SESSION_STARTS_MAX; i++) {
        sessions.starts[i] = wp_get_u64le(bytes.data + 2 + 8 * i);
    }
    bytes = wp_slice(bytes.data + HEAD_SIZE, bytes.size - HEAD_SIZE);
    for (unsigned i = 0; !error && i < count; i++) {
        size_t size = bytes.size >= 4 ? wp_get_u32le(bytes.data) : 0;
        if (bytes.size < 4 || size > bytes.size - 4) {
            error = WP_E_MALFORMED;
            break;
        }
        error = wp_ratchet_read(wp_slice(bytes.data + 4, size), &sessions.items[i]);
        bytes = wp_slice(bytes.data + 4 + size, bytes.size - 4 - size);
    }
    if (error || bytes.size > 0) {
        wp_sessions_free(&sessions);
        return error ? error : WP_E_MALFORMED;
    }
    *ret_sessions = sessions;
    return WP_OK;
}
