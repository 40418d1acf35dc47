/* The entry points of the device core. They pass connection events and the time to the modules, and end each
 * turn. No module calls them. The only I/O is the store, and a core has one owner thread.
 *
 *     connection events, requests (requests.h), time  ->  changes in the store, and queued effects
 *     wp_core_turn                                    ->  commit, then the effects leave through the port
 *
 * No reply, acknowledgement or encrypted byte leaves before its transaction is durable, so a crash cannot
 * undo what anyone was told. */
#ifndef WP_CORE_DISPATCHER_H
#define WP_CORE_DISPATCHER_H

#include "client/core/state/core.h"

struct wp_core_config {
    struct wp_core_identity identity;
    const char *folder; /* Of the store. */
    const uint8_t *store_key;
    struct wp_settings settings;
    struct wp_port port;
    uint64_t now_ms;
    wp_time_sampler *sample; /* Optional. With it, times given before the first connection are corrected. */
};

/* WP_OK or an error of wp_store_open. */
[[nodiscard]] int wp_core_open(const struct wp_core_config *config, struct wp_core **ret_core);
/* Discards what was not committed, as a crash would. Wipes all keys. */
void wp_core_close(struct wp_core **core);

/* Takes any event of client/mqtt/connection.h except REFUSED. The event is borrowed. */
void wp_core_event(struct wp_core *core, const struct wp_connection_event *event, uint64_t now_ms);
/* The connection is lost. With `anew`, the next one knows nothing of what was published on this one. */
void wp_core_down(struct wp_core *core, bool anew);
/* The cluster's time at which it needs a tick, besides the regular ones; 0: none. */
uint64_t wp_core_due_ms(const struct wp_core *core);
/* Whether work is pending or may need a retry. */
bool wp_core_busy(const struct wp_core *core);
/* Call it once a second while the core is busy, and less often otherwise. */
void wp_core_tick(struct wp_core *core, uint64_t now_ms);

/* Ends a turn of the loop. If the commit fails, drops the effects, tells the programs that wait, and returns
 * the error; the caller must then replace the connection. */
[[nodiscard]] int wp_core_turn(struct wp_core *core);

#endif
