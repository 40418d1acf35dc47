/* Two on-call roles for the ward (ward.h), whose steps, shifts and overrides keep changing, and the checks of
 * the messages to them (I40 to I43). */
#ifndef WP_SIM_ROTA_H
#define WP_SIM_ROTA_H

#include "router/state/machine.h"

void sim_rota_begin(bool present);
bool sim_rota_present(void);
/* The name of either role. */
char *sim_rota_choose(void);
/* One turn of whoever keeps the rota. With `calm`, nothing new begins. */
void sim_rota_step(bool calm);
/* After each entry that a replica has applied. */
void sim_rota_look(const struct wp_machine *machine);
/* Whether the nurse's shard ended this page below STAT between making her its holder and serving her. */
bool sim_rota_end_overtook(const uint8_t *id, int place);
/* Whether this message to a role has gone to a team, as one of the role's steps. */
bool sim_rota_reached_team(const uint8_t *id);
/* Whether the role had no holder when it accepted this message. */
bool sim_rota_began_vacant(const uint8_t *id);
/* A bit for each place whose turn may have come in this message to a role. */
uint32_t sim_rota_turns(const uint8_t *id);
/* Returns NULL, or what is still awaited. */
const char *sim_rota_unfinished(void);

#endif
