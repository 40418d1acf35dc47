/* The signed text lines of the lock journal. A checkpoint states how many entries a series has:
 *
 *     wardpost-journal cluster=ID router=NAME series=SHARD/EPOCH/BEGAN_MS time_ms=T checkpoint=LAST voters=3
 *         prior=EPOCH/LAST signature=BASE64
 *     wardpost-journal cluster=ID router=NAME series=SHARD/EPOCH/BEGAN_MS time_ms=T entry=7 action=lock
 *         created_ms=T number=1 object=alice/phone [key=HEX] signature=BASE64
 *
 * The signature is Ed25519 over the text before " signature=", with the key of the audit heads. The first
 * word separates the two uses. Pure. */
#ifndef WP_ROUTER_JOURNAL_LINE_H
#define WP_ROUTER_JOURNAL_LINE_H

#include "proto/crypto/witness.h"
#include "router/state/audit/journal.h"

#define WP_JOURNAL_WORD "wardpost-journal "
#define WP_JOURNAL_LINE_SIZE 640u
#define WP_JOURNAL_CHECKPOINT_MS (UINT64_C(15) * 60 * 1000) /* The interval while nothing changes. */

struct wp_journal_line {
    uint64_t cluster_id;
    char router[WP_NAME_SIZE_MAX + 1];
    uint32_t shard;
    uint32_t voters;               /* Only in a checkpoint. */
    struct wp_journal_head head;   /* An entry has only `epoch` and `began_ms`. */
    struct wp_journal_entry entry; /* A checkpoint has only `time_ms`; its `sequence` is 0. */
};

/* Appends the line with its line end. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_journal_line_write(
    const struct wp_journal_line *line, const struct wp_sign_key *key, struct wp_buffer *out);

/* Reads the line at the start of `text` and ignores what follows its signature. WP_OK, WP_E_MALFORMED (torn),
 * WP_E_NOT_FOUND (of another cluster) or WP_E_AUTH (forged). */
[[nodiscard]] int wp_journal_line_read(
    const char *text, uint64_t cluster_id, const uint8_t key[WP_KEY_SIZE], struct wp_journal_line *ret_line);

/* Such as "lock". */
const char *wp_journal_action_name(enum wp_journal_action action);

#endif
