/* Writes the log entries that each shard applies to a file, as input for test_machine_replay (README.md,
 * "Replaying released rules").
 *
 * The file is FOLDER/SEED-SHARD.log. Its numbers are 32-bit little-endian. It begins with the shard, the
 * number of shards and the 16 bytes of the hash key. Each entry follows as index, term, size and bytes. */
#ifndef WP_SIM_RECORD_H
#define WP_SIM_RECORD_H

#include <stdint.h>

#include "base/bytes.h"

/* NULL: nothing is recorded. A file that cannot be written ends the process with status 73. */
extern const char *sim_record_folder;

void sim_record_begin(uint64_t seed);
/* Call it once for each entry, in the order of the shard's log. */
void sim_record_entry(uint32_t shard, uint64_t index, uint64_t term, struct wp_slice entry);
void sim_record_end(void);

#endif
