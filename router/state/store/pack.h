/* From feature level 5, the routine messages of one log entry are stored together in a pack, under a number
 * that only grows. pack.c has the reasons and an example.
 *
 * It belongs to the state machine's thread. An int result is WP_OK, WP_E_NOMEM or an error of the store. */
#ifndef WP_ROUTER_STATE_STORE_PACK_H
#define WP_ROUTER_STATE_STORE_PACK_H

#include "proto/schema.h"
#include "router/state/tables/expiry.h"
#include "router/state/tables/handles.h"
#include "router/state/tables/mailbox.h"
#include "router/state/tables/pack_format.h"

struct wp_machine;
struct wp_mailbox;

/* All zero is empty. */
struct wp_packs {
    struct wp_handles handles;
    struct wp_buffer fresh;  /* The messages of the current entry, which are stored at its end. */
    struct wp_buffer dirty;  /* The handles of the packs that the entry has changed, as uint32_t. */
    struct wp_expiry stale;  /* The packs that have something to erase, by when. */
    struct wp_buffer stored; /* The RecordPack that was read last. */
};

void wp_packs_fini(struct wp_packs *packs);

/* Whether the row's records are a pack's, or are yet to be written. */
static inline bool wp_row_is_packed(uint32_t lane, const struct wp_row *row)
{
    return lane == WP__LANE__ROUTINE && row->shared && !row->body;
}

/* Whether a new row goes to wp_pack_add. */
bool wp_pack_takes(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row);
/* Announces the packed RecordDeferred of the row that is added next. One with times gets a record of its own,
 * where a correction of the time finds it. `record` is borrowed until the end of the entry. */
[[nodiscard]] int wp_pack_add_deferred(struct wp_machine *machine, struct wp_slice record, bool has_times);
/* Stores a row that was just appended to its lane. `envelope` is borrowed until the end of the entry. */
[[nodiscard]] int wp_pack_add(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope);

/* These take a packed row, or a copy of one that has left its pack in the current entry. */

void wp_pack_row_changed(struct wp_machine *machine, const struct wp_row *row);
/* The row leaves its pack, or no longer has a RecordDeferred. What it leaves behind is erased soon. */
void wp_pack_release(struct wp_machine *machine, const struct wp_row *row);
/* The result is valid until the next call. */
[[nodiscard]] int wp_pack_read(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_row *row, struct wp_pack_item *ret_item);

/* The number in the key of the row's RecordPack, or 0 if it has none yet. */
uint64_t wp_pack_number(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row);

/* When wp_packs_erase next has something to do, or UINT64_MAX. */
uint64_t wp_packs_due_ms(const struct wp_machine *machine);
/* Has a few packs that are due rewritten with only what their rows still need. */
void wp_packs_erase(struct wp_machine *machine);
/* Writes what the entry has added and changed. */
[[nodiscard]] int wp_packs_flush(struct wp_machine *machine);

#endif
