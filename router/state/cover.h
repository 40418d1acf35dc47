/* Who covers for the users and teams of a shard, and who is off duty. It belongs to the state machine's
 * thread. An address is a username, or "#" and a team. */
#ifndef WP_ROUTER_STATE_COVER_H
#define WP_ROUTER_STATE_COVER_H

#include "router/state/machine.h"

struct wp_cover {
    uint64_t named_ms;             /* Somebody who took over the name later is not meant. */
    char address[WP_ADDRESS_SIZE]; /* Empty: nobody. */
};

struct wp_covers {
    struct wp_cover standing; /* Named by an operator. */
    struct wp_cover chosen;   /* Named by the person, who is off duty unless its time is 0. */
    char address[WP_ADDRESS_SIZE];
};

void wp_machine_covers_init(struct wp_machine *machine);
void wp_machine_covers_fini(struct wp_machine *machine);
/* Never NULL. It is borrowed until the next apply. */
const struct wp_covers *wp_machine_covers(const struct wp_machine *machine, const char *address);
/* Removes the covers of a name that is given up. Only during apply. */
void wp_machine_covers_drop(struct wp_machine *machine, const char *address);
/* What the user and colleagues are told. It borrows likewise. */
Wp__Duty wp_machine_duty(const struct wp_machine *machine, const char *user);

static inline const struct wp_cover *wp_cover_in_effect(const struct wp_covers *covers)
{
    return covers->chosen.address[0] ? &covers->chosen : &covers->standing;
}

#endif
