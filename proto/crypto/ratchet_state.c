/* The stored form, little endian: version; flags; the fixed members in the order of FIELDS; the number of
 * skipped keys and each of them. Whatever is read is whole, in its bounds, and writes the same bytes again.
 */
#include "proto/crypto/ratchet_state.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"

#define VERSION 1u
#define FLAG_ANSWERED 1u
#define FLAG_SENDING 2u
#define FLAG_RECEIVING 4u
#define FIXED_SIZE (2u + 8u * 32 + 5u * 4 + 4)
#define SKIPPED_SIZE (32u + 4 + 8 + 32)

int skipped_reserve(struct skipped_list *list, uint32_t extra)
{
    if (extra <= list->capacity - list->count) {
        return WP_OK;
    }
    uint32_t capacity = list->count + extra + 8;
    struct ratchet_skipped *items = calloc(capacity, sizeof *items);
    if (!items) {
        return WP_E_NOMEM;
    }
    if (list->count > 0) {
        memcpy(items, list->items, list->count * sizeof *items);
    }
    uint32_t count = list->count;
    skipped_free(list);
    *list = (struct skipped_list){.items = items, .count = count, .capacity = capacity};
    return WP_OK;
}

void skipped_drop(struct skipped_list *list, uint32_t first, uint32_t count)
{
    if (count == 0) {
        return;
    }
    list->count -= count;
    memmove(list->items + first, list->items + first + count, (list->count - first) * sizeof *list->items);
    sodium_memzero(list->items + list->count, count * sizeof *list->items);
}

void skipped_free(struct skipped_list *list)
{
    if (list->items) {
        sodium_memzero(list->items, list->capacity * sizeof *list->items);
        free(list->items);
    }
    *list = (struct skipped_list){0};
}

void wp_ratchet_destroy(struct wp_ratchet **ratchet)
{
    struct wp_ratchet *taken = *ratchet;
    *ratchet = NULL;
    if (taken) {
        skipped_free(&taken->skipped);
        sodium_memzero(taken, sizeof *taken);
        free(taken);
    }
}

/* X(kind, member): one table for writing and reading. */
#define FIELDS(X)                                                                                            \
    X(key, session)                                                                                          \
    X(key, root)                                                                                             \
    X(key, own_public)                                                                                       \
    X(key, own_secret)                                                                                       \
    X(key, peer_public)                                                                                      \
    X(key, sending.key)                                                                                      \
    X(key, receiving.key)                                                                                    \
    X(key, ephemeral)                                                                                        \
    X(number, sending.next)                                                                                  \
    X(number, receiving.next)                                                                                \
    X(number, previous)                                                                                      \
    X(number, prekey)                                                                                        \
    X(number, one_time)

static uint8_t *put_key(uint8_t *out, const uint8_t *key)
{
    memcpy(out, key, 32);
    return out + 32;
}

static uint8_t *put_number(uint8_t *out, const uint32_t *number)
{
    wp_put_u32le(out, *number);
    return out + 4;
}

static const uint8_t *get_key(const uint8_t *in, uint8_t *ret_key)
{
    memcpy(ret_key, in, 32);
    return in + 32;
}

static const uint8_t *get_number(const uint8_t *in, uint32_t *ret_number)
{
    *ret_number = wp_get_u32le(in);
    return in + 4;
}

#define REFERENCE_key(member) state->member
#define REFERENCE_number(member) &state->member

size_t ratchet_stored_size(const struct wp_ratchet *ratchet)
{
    return FIXED_SIZE + (size_t)ratchet->skipped.count * SKIPPED_SIZE;
}

int wp_ratchet_write(const struct wp_ratchet *ratchet, struct wp_buffer *out)
{
    const struct ratchet_state *state = &ratchet->state;
    const struct skipped_list *skipped = &ratchet->skipped;
    uint32_t count = WP_BUG == 63 ? 0 : skipped->count; /* 63: skipped keys are not stored */
    size_t size = FIXED_SIZE + (size_t)count * SKIPPED_SIZE;
    uint8_t *end = wp_buffer_reserve(out, size);
    if (!end) {
        return WP_E_NOMEM;
    }
    *end++ = VERSION;
    *end++ = (uint8_t)((state->answered ? FLAG_ANSWERED : 0) | (state->sending.open ? FLAG_SENDING : 0) |
                       (state->receiving.open ? FLAG_RECEIVING : 0));
#define X(kind, member) end = put_##kind(end, REFERENCE_##kind(member));
    FIELDS(X)
#undef X
    end = put_number(end, &count);
    for (uint32_t i = 0; i < count; i++) {
        const struct ratchet_skipped *item = &skipped->items[i];
        end = put_number(put_key(end, item->ratchet), &item->number);
        wp_put_u64le(end, item->since_ms);
        end = put_key(end + 8, item->key);
    }
    out->size += size;
    return WP_OK;
}

static const uint8_t *state_get(const uint8_t *in, struct ratchet_state *state)
{
    state->answered = *in & FLAG_ANSWERED;
    state->sending.open = *in & FLAG_SENDING;
    state->receiving.open = *in & FLAG_RECEIVING;
    in++;
#define X(kind, member) in = get_##kind(in, REFERENCE_##kind(member));
    FIELDS(X)
#undef X
    return in;
}

int wp_ratchet_read(struct wp_slice bytes, struct wp_ratchet **ret_ratchet)
{
    if (bytes.size < FIXED_SIZE) {
        return WP_E_MALFORMED;
    }
    if (bytes.data[0] != VERSION) {
        return WP_E_VERSION;
    }
    uint32_t count = wp_get_u32le(bytes.data + FIXED_SIZE - 4);
    if (bytes.data[1] > (FLAG_ANSWERED | FLAG_SENDING | FLAG_RECEIVING) || count > WP_RATCHET_SKIPPED_MAX ||
        bytes.size != FIXED_SIZE + (size_t)count * SKIPPED_SIZE) {
        return WP_E_MALFORMED;
    }
    struct wp_ratchet *ratchet = calloc(1, sizeof *ratchet);
    if (!ratchet || skipped_reserve(&ratchet->skipped, count) != WP_OK) {
        wp_ratchet_destroy(&ratchet);
        return WP_E_NOMEM;
    }
    const uint8_t *in = state_get(bytes.data + 1, &ratchet->state) + 4;
    for (uint32_t i = 0; i < count; i++) {
        struct ratchet_skipped *item = &ratchet->skipped.items[i];
        in = get_number(get_key(in, item->ratchet), &item->number);
        item->since_ms = wp_get_u64le(in);
        in = get_key(in + 8, item->key);
    }
    ratchet->skipped.count = count;
    if (ratchet->state.sending.next == UINT32_MAX || ratchet->state.receiving.next == UINT32_MAX) {
        wp_ratchet_destroy(&ratchet);
        return WP_E_MALFORMED;
    }
    *ret_ratchet = ratchet;
    return WP_OK;
}
