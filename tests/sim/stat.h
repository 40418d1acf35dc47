/* Acknowledges some STAT messages, and checks the deadlines and the alarms of all (I13, I14, I18). With a
 * ward, it also checks how each one ends, against what people were shown and did (I18, I19). */
#ifndef WP_SIM_STAT_H
#define WP_SIM_STAT_H

#include "router/state/machine.h"
#include "tests/sim/orders.h"

#define SIM_STAT_DEADLINE_S "1"
#define SIM_STAT_DEADLINE_MS 1000U
#define SIM_URGENT_DEADLINE_S "2"
#define SIM_URGENT_DEADLINE_MS 2000U

void sim_stat_begin(void);
void sim_stat_free(void);
/* After each entry that a replica has applied. */
void sim_stat_look(const struct wp_machine *machine);

/* Whether it is a STAT of the ward, whose people may answer it. */
bool sim_stat_answerable(const uint8_t *id);
/* The person acknowledges it after reading its text (`takes_on`), or passes it on in another way. */
void sim_stat_answer(const uint8_t *id, int place, bool takes_on, const struct sim_order *order);
/* The id of a recent STAT of the ward, or NULL. *ret_address lasts until the run ends. */
const uint8_t *sim_stat_recent(const char **ret_address);
/* An operator or its sender asks for this end: WP__RECEIPT_STATE__CLOSED or WP__RECEIPT_STATE__RECALLED.
 * The closing of a team's STAT may come while it is still being sent. */
void sim_stat_end(const uint8_t *id, Wp__ReceiptState state, const struct sim_order *order);

/* Whether its sender has been told of an acknowledgement, or that it is closed or taken back. */
bool sim_stat_answered(const uint8_t *id);

/* These return NULL, or what is still awaited: for I13, I18 and I19. */
const char *sim_stat_unfinished(void);
const char *sim_stat_unanswered(void);
const char *sim_stat_stranded(void);

#endif
