/* How a person uses a phone for one line of a story: she takes it out, waits for it to catch up, acts, waits
 * for that to leave, and puts it away. Also what she hears in between. */
#ifndef WP_SIM_PHONES_USE_H
#define WP_SIM_PHONES_USE_H

#include "tests/sim/phones/phone.h"

/* Sets the hooks `event` and `push` of the phones. */
void sim_use_init(void);

void sim_use_begin(struct sim_phone *phone);
void sim_use_end(struct sim_phone *phone);

/* Prints the error of a reply, if it has one, and returns whether it has none. */
bool sim_use_succeeded(const struct sim_phone *phone, const json_t *reply);
/* For a request that needs the cluster. If the connection breaks, the person tries once more. Takes
 * `members`. */
const json_t *sim_use_ask_online(struct sim_phone *phone, const char *request, json_t *members);

/* The address as a device writes it: "omar" is "@omar", and the name of a group is its chat. Valid until the
 * next call. */
const char *sim_use_address(const char *word);
void sim_use_group_name(const char *word, const char *chat);

#endif
