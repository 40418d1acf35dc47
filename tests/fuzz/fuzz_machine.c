/* Fuzz target for the replicated state machine of a shard. The bytes choose the commands of each entry, and
 * when the machine is loaded again or loses what was not durable (tests/unit/machine_run.h): whatever comes,
 * it does what the plain model does, and equals its twin that was never loaded again. A breach ends the
 * process. */
#include "tests/unit/router/machine_run.h"

#define ENTRIES_MAX 400u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_slice script = {data, size};
    struct run *run = run_create(size > 0 ? data[0] : 0, &script);
    while (run->script.size > 0 && run->entry < ENTRIES_MAX) {
        run_entry(run);
        run->entry++;
    }
    run_finish(run);
    run_destroy(run);
    return 0;
}
