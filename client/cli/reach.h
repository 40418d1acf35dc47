/* Asks the agent whether people can be reached, and adds the members `warning` and `off_duty` to them. */
#ifndef WP_CLI_REACH_H
#define WP_CLI_REACH_H

#include "client/agent/talk.h"

/* `people` is an array of objects with the member `person`. Returns false if the cluster did not answer. */
bool wp_reach_add(struct wp_talk *talk, json_t *people);
/* For the holders of the array `roles`. */
void wp_reach_add_holders(struct wp_talk *talk, const json_t *roles);

#endif
