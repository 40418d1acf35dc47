/* Runs one wardpost-call for each order, and reads its events. It waits for nothing but fork and exec.
 * Call it from the loop's thread, in a process that ignores SIGPIPE. */
#ifndef WP_BRIDGE_RING_LAUNCHER_H
#define WP_BRIDGE_RING_LAUNCHER_H

#include <limits.h>
#include <uv.h>

#include "bridge/call/event.h"
#include "bridge/call/order.h"

/* A good value for `hang_ms`. It exceeds both WP_CALL_HEARTBEAT_MS and WP_CALL_LINGER_MS. */
#define WP_LAUNCHER_HANG_MS 5000u

struct wp_launcher {
    uv_loop_t *loop;
    char program[PATH_MAX];
    /* A process is killed if it has no heartbeat for this long, or lives this long after its stop, its
     * outcome or the limits in its order. */
    uint32_t hang_ms;
};

struct wp_launcher_call;

/* Sets the defaults. The program is ../lib/wardpost/wardpost-call from the folder of the running one. A
 * launcher holds no resources. WP_OK or WP_E_NOT_FOUND. */
[[nodiscard]] int wp_launcher_init(struct wp_launcher *launcher, uv_loop_t *loop);

/* Starts a call or probe with a valid order. `on_event` gets every event but the heartbeat, and never during
 * a call of this module. The last is exactly one outcome, also if the program is missing, crashes or hangs;
 * with it the handle becomes invalid. The loop stays alive until the process has ended. NULL when out of
 * memory. */
struct wp_launcher_call *wp_launcher_start(const struct wp_launcher *launcher,
    const struct wp_call_order *order, void (*on_event)(void *context, const struct wp_call_event *event),
    void *context);

/* Asks for CANCEL or BYE; repeating that is harmless. An outcome still follows: WP_CALL_STOPPED, unless the
 * call had another first. */
void wp_launcher_stop(struct wp_launcher_call *call);

#endif
