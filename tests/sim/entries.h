/* Reads the commands of each shard's log for the modules that follow what operators, senders and phones have
 * asked for (namings.h, keys.h, narrator.h and groups.h). Every replica applies each entry, and the first one
 * to do so speaks for all. */
#ifndef WP_SIM_ENTRIES_H
#define WP_SIM_ENTRIES_H

#include "router/state/machine.h"
#include "tests/sim/counters.h"

/* Whether the machine is in the middle of an entry that no replica has applied before. */
bool sim_entry_is_new(const struct wp_machine *machine);

/* As sim_count_page, for a check that every replica runs within an entry. Only the first replica counts. */
void sim_entry_count(const struct sim_counter *counter, const uint8_t *id);

/* Writes the user, team or role to which the message is addressed. */
void sim_header_address(const Wp__Header *header, char ret_address[WP_ADDRESS_SIZE]);
/* Returns "" if the header has no property of this name. */
const char *sim_header_property(const Wp__Header *header, const char *name);

/* A command of the entry. It is valid until the entry ends. */
struct sim_command {
    uint8_t type;
    const void *message;          /* Of the type's schema; NULL: no module reads this type. */
    const Wp__Envelope *envelope; /* Of a submit; otherwise NULL. */
    int error;                    /* Its result, once the entry has been applied. */
};

#endif
