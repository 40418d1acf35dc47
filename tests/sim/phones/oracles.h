/* Judges what the phones show by what people did (facts.h). README.md lists the checks and the known hazards.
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

/* Gives every phone a signal and power, and waits until all have caught up. They stay awake. */
void sim_oracles_rest(void);
/* Judges the screens after sim_oracles_rest. `deadlines_passed`: every urgent deadline has passed since the
 * last one. */
void sim_oracles_judge(bool deadlines_passed);

/* The first page of the series that the breach or the hazard of `--stop-at` is about, or NULL. */
const struct sim_post *sim_oracles_subject(void);

#endif
