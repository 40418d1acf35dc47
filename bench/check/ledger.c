/* Why: a run of a day has a billion messages, and only few of them can still break a promise.
 *
 * Invariants
 * 1. A block is in `slots` from its first message on; forgotten, its slot stays without it, so that a late
 * delivery is told from an invented one.
 * 2. A block whose messages are all done stands once in the list `oldest` .. `newest`, by the time of the
 * last. */
#include "bench/check/ledger.h"

#include <stdlib.h>

#include "base/error.h"

#define BLOCK_MESSAGES 1024u
#define SLOTS_FIRST 256u /* a power of two */

struct block {
    uint64_t index;
    uint32_t open; /* messages that are not done, or not sent yet */
    uint32_t done_ms;
    struct block *next;
    struct wp_ledger_message messages[BLOCK_MESSAGES];
};

struct slot {
    uint64_t index;
    struct block *block; /* NULL: forgotten */
    bool used;
};

struct wp_ledger {
    struct slot *slots; /* by index, open addressing */
    uint32_t slot_count;
    uint32_t slots_used;
    uint32_t block_count;
    struct block *oldest, *newest;
};

_Static_assert(sizeof(struct wp_ledger_message) == 48, "as the header says");

struct wp_ledger *wp_ledger_create(void)
{
    struct wp_ledger *ledger = calloc(1, sizeof *ledger);
    struct slot *slots = calloc(SLOTS_FIRST, sizeof *slots);
    if (!ledger || !slots) {
        free(ledger);
        free(slots);
        return NULL;
    }
    ledger->slots = slots;
    ledger->slot_count = SLOTS_FIRST;
    return ledger;
}

static void block_free(struct block *block)
{
    for (uint32_t i = 0; i < BLOCK_MESSAGES; i++) {
        if (block->messages[i].many) {
            free(block->messages[i].copies);
        }
    }
    free(block);
}

void wp_ledger_destroy(struct wp_ledger **ledger)
{
    struct wp_ledger *taken = *ledger;
    *ledger = NULL;
    if (!taken) {
        return;
    }
    for (uint32_t i = 0; i < taken->slot_count; i++) {
        if (taken->slots[i].block) {
            block_free(taken->slots[i].block);
        }
    }
    free(taken->slots);
    free(taken);
}

/* The slot of a block, or the empty one where it belongs. */
static struct slot *slot_of(struct slot *slots, uint32_t slot_count, uint64_t index)
{
    uint32_t place = (uint32_t)(index * 0x9e3779b97f4a7c15u >> 32) & (slot_count - 1);
    while (slots[place].used && slots[place].index != index) {
        place = (place + 1) & (slot_count - 1);
    }
    return &slots[place];
}

static int slots_grow(struct wp_ledger *ledger)
{
    uint32_t count = ledger->slot_count * 2;
    struct slot *slots = calloc(count, sizeof *slots);
    if (!slots) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < ledger->slot_count; i++) {
        if (ledger->slots[i].used) {
            *slot_of(slots, count, ledger->slots[i].index) = ledger->slots[i];
        }
    }
    free(ledger->slots);
    ledger->slots = slots;
    ledger->slot_count = count;
    return WP_OK;
}

int wp_ledger_add(struct wp_ledger *ledger, uint64_t number, struct wp_ledger_message **ret_message)
{
    uint64_t index = number / BLOCK_MESSAGES;
    struct slot *slot = slot_of(ledger->slots, ledger->slot_count, index);
    if (slot->used && !slot->block) {
        return WP_E_EXISTS;
    }
    if (!slot->used) {
        if (ledger->slots_used >= ledger->slot_count / 2) {
            if (slots_grow(ledger) != WP_OK) {
                return WP_E_NOMEM;
            }
            slot = slot_of(ledger->slots, ledger->slot_count, index);
        }
        struct block *block = calloc(1, sizeof *block);
        if (!block) {
            return WP_E_NOMEM;
        }
        block->index = index;
        block->open = BLOCK_MESSAGES;
        *slot = (struct slot){.index = index, .block = block, .used = true};
        ledger->slots_used++;
        ledger->block_count++;
    }
    *ret_message = &slot->block->messages[number % BLOCK_MESSAGES];
    return WP_OK;
}

struct wp_ledger_message *wp_ledger_find(struct wp_ledger *ledger, uint64_t number, bool *ret_forgotten)
{
    const struct slot *slot = slot_of(ledger->slots, ledger->slot_count, number / BLOCK_MESSAGES);
    *ret_forgotten = slot->used && !slot->block;
    if (!slot->block) {
        return NULL;
    }
    struct wp_ledger_message *message = &slot->block->messages[number % BLOCK_MESSAGES];
    return message->state == WP_LEDGER_NONE ? NULL : message;
}

void wp_ledger_done(struct wp_ledger *ledger, uint64_t number, uint32_t now_ms)
{
    struct block *block = slot_of(ledger->slots, ledger->slot_count, number / BLOCK_MESSAGES)->block;
    if (--block->open > 0) {
        return;
    }
    block->done_ms = now_ms;
    if (ledger->newest) {
        ledger->newest->next = block;
    } else {
        ledger->oldest = block;
    }
    ledger->newest = block;
}

void wp_ledger_forget(struct wp_ledger *ledger, uint32_t now_ms)
{
    while (ledger->oldest && now_ms - ledger->oldest->done_ms > WP_LEDGER_KEPT_MS) {
        struct block *block = ledger->oldest;
        ledger->oldest = block->next;
        if (!ledger->oldest) {
            ledger->newest = NULL;
        }
        slot_of(ledger->slots, ledger->slot_count, block->index)->block = NULL;
        ledger->block_count--;
        block_free(block);
    }
}

static int block_compare(const void *left, const void *right)
{
    const struct block *a = *(const struct block *const *)left, *b = *(const struct block *const *)right;
    return (a->index > b->index) - (a->index < b->index);
}

int wp_ledger_visit(struct wp_ledger *ledger,
    void (*visit)(void *context, uint64_t number, struct wp_ledger_message *message), void *context)
{
    uint32_t count = 0;
    struct block **blocks = calloc(ledger->block_count + 1, sizeof *blocks);
    if (!blocks) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < ledger->slot_count; i++) {
        if (ledger->slots[i].block) {
            blocks[count++] = ledger->slots[i].block;
        }
    }
    qsort(blocks, count, sizeof *blocks, block_compare);
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j < BLOCK_MESSAGES; j++) {
            if (blocks[i]->messages[j].state != WP_LEDGER_NONE) {
                visit(context, blocks[i]->index * BLOCK_MESSAGES + j, &blocks[i]->messages[j]);
            }
        }
    }
    free(blocks);
    return WP_OK;
}
