/* Reads the STATs of one shard from its traces, in batches that are short enough for a reactor's turn. */
#ifndef WP_ROUTER_REPORT_SCAN_H
#define WP_ROUTER_REPORT_SCAN_H

#include "router/state/machine.h"

#define WP_SCAN_TRACES_MAX 1024U

/* The `next_number` and `next_id` of a batch, or zeroes for the first. It is valid on every replica, also
 * after its trace has been dropped. */
struct wp_scan_cursor {
    uint64_t number;
    uint8_t id[WP_UUID_SIZE];
};

/* Appends a packed StatBatch. Call it on the machine's thread. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_report_scan(const struct wp_machine *machine, const struct wp_scan_cursor *cursor,
    uint64_t now_ms, struct wp_buffer *out);

#endif
