/* Judges each event on a phone by what people did (facts.h). README.md lists the checks and the known
 * hazards.
 */
#ifndef WP_SIM_PHONES_ORACLES_H
#define WP_SIM_PHONES_ORACLES_H

#include "tests/sim/phones/facts.h"
#include "tests/sim/phones/phone.h"

/* Everybody answers in time from now on, and nothing fails. */
void sim_oracles_expect_calm(void);

/* A message is new or has changed on the phone. */
void sim_oracles_message(const struct sim_phone *phone, const json_t *message);
void sim_oracles_push(const struct sim_phone *phone, const char *title);
/* The phone has been woken, and has caught up. */
void sim_oracles_woken(struct sim_phone *phone);
/* The reply to a button that the page has offered. */
void sim_oracles_button(const struct sim_phone *phone, const struct sim_post *page, const json_t *reply);

#endif
