/* What a turn does outside the store: events and replies for programs, and packets for the cluster.
 *
 * Modules queue effects. The dispatcher runs them in order after the turn's commit, or drops them all. */
#ifndef WP_CORE_EFFECTS_H
#define WP_CORE_EFFECTS_H

#include "client/core/state/core.h"

enum wp_core_effect_kind {
    WP_CORE_EFFECT_TELL_EARLY,
    WP_CORE_EFFECT_TELL,
    WP_CORE_EFFECT_ACKNOWLEDGE,
    WP_CORE_EFFECT_PUBLISH,
    WP_CORE_EFFECT_ASK,
};

struct wp_core_effect {
    enum wp_core_effect_kind kind;
    uint64_t number; /* TELL: the program; ACKNOWLEDGE: the packet id; ASK: the RPC. */
    json_t *line;
    struct wp_connection_publish publish; /* wp_effect_run points it at the copies below. */
    char recipient[WP_ADDRESS_SIZE];      /* ASK: the method. */
    uint8_t id[WP_UUID_SIZE];
    uint8_t resends[WP_UUID_SIZE];
    struct wp_mqtt_user_property *property; /* Its value follows it in the same allocation. */
    uint8_t *bytes;
    size_t size;
};

/* Each queues one effect, and returns WP_OK or WP_E_NOMEM, which fails the turn. `line` is taken, and is
 * dropped if it is about history. */
int wp_effect_tell(struct wp_core *core, uint64_t program, json_t *line);
int wp_effect_acknowledge(struct wp_core *core, uint16_t packet_id);
/* `publish` has at most one property, whose name is a constant. */
[[nodiscard]] int wp_effect_publish(struct wp_core *core, const struct wp_connection_publish *publish);
int wp_effect_ask(struct wp_core *core, const struct wp_question *question);
/* An event that precedes the other effects of its turn, so that it does not wait while a program draws. */
int wp_effect_tell_early(struct wp_core *core, json_t *line);

/* Passes the effect to the port. Only a PUBLISH or an ASK can return an error, which is the port's. */
[[nodiscard]] int wp_effect_run(struct wp_core *core, struct wp_core_effect *effect);
/* The commit failed with `error`. A reply to a program is replaced by that error; nothing else happens. */
void wp_effect_drop(struct wp_core *core, const struct wp_core_effect *effect, int error);
/* Wipes and frees what the effect holds. */
void wp_effect_free(struct wp_core_effect *effect);

#endif
