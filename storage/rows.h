/* Changes of `state` that its body does not have yet: for each key what became of it last, and ranges of keys
 * that were deleted. A row that came and went here leaves nothing.
 *
 * Memory is taken back as a whole by wp_rows_reset. One thread at a time. */
#ifndef WP_STORAGE_ROWS_H
#define WP_STORAGE_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buffer.h"
#include "base/bytes.h"

#define WP_ROWS_SIZE_CLASSES 210u /* enough for any value: its size has 32 bits */

struct wp_body_batch;
struct wp_rows_slot;

struct wp_rows {
    struct wp_arena arena;      /* rows and ranges; `used` tells how much this is */
    struct wp_rows_slot *slots; /* open addressing; a power of two, at most half in use */
    uint32_t capacity;
    uint32_t count;
    void *spare[WP_ROWS_SIZE_CLASSES]; /* by size: what rows left, each beginning with the next */
    struct wp_buffer ranges;           /* struct wp_rows_range[], in their order */
};

void wp_rows_init(struct wp_rows *rows);
void wp_rows_fini(struct wp_rows *rows);
/* Forgets everything. */
void wp_rows_reset(struct wp_rows *rows);

/* The key comes soon: begins to fetch what finds it, since the table is larger than the processor's cache. */
void wp_rows_expect(const struct wp_rows *rows, struct wp_slice key);
/* WP_OK or WP_E_NOMEM. `absent`: the body has no such key. */
int wp_rows_put(struct wp_rows *rows, struct wp_slice key, struct wp_slice value, bool absent);
int wp_rows_delete(struct wp_rows *rows, struct wp_slice key);
/* Every key in [from, to). */
int wp_rows_delete_range(struct wp_rows *rows, struct wp_slice from, struct wp_slice to);
/* As wp_state_delete_run. */
int wp_rows_delete_run(struct wp_rows *rows, struct wp_slice first, uint64_t count);

enum wp_rows_answer { WP_ROWS_UNKNOWN, WP_ROWS_VALUE, WP_ROWS_GONE };
/* With WP_ROWS_VALUE the value, borrowed until the next change. */
enum wp_rows_answer wp_rows_find(const struct wp_rows *rows, struct wp_slice key, struct wp_slice *ret_value);

/* The memory that they take, and more for each range. Never falls before the reset. */
uint64_t wp_rows_bytes(const struct wp_rows *rows);

/* Puts the changes into a batch of a body, rows in the order of their keys. WP_OK or WP_E_NOMEM. */
int wp_rows_write(const struct wp_rows *rows, struct wp_body_batch *batch);

#endif
