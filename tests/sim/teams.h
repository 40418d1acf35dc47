/* Teams and who is in them while messages are sent. Of each member it is known since when it surely is one,
 * and until when it may be: between a command and its answer, both are possible. */
#ifndef WP_SIM_TEAMS_H
#define WP_SIM_TEAMS_H

#include <stdbool.h>
#include <stdint.h>

#define SIM_TEAMS_MAX 3u

/* `users` of user-0, user-1 ...; repeats what a router refuses for now. */
void sim_teams_create(uint32_t teams, uint32_t users);
uint32_t sim_teams_count(void);
const char *sim_team_name(uint32_t team);
/* Bits of users. */
uint32_t sim_team_surely(uint32_t team);
uint32_t sim_team_maybe(uint32_t team);
uint32_t sim_team_joining(uint32_t team); /* whom a command may still add */
/* Somebody joins or leaves a team. */
void sim_teams_change(void);
/* Every team is there, every change has its answer. */
bool sim_teams_quiet(void);

#endif
