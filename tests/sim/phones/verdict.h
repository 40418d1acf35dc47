/* How an oracle reports on a post, so that the story of its page can be printed. */
#ifndef WP_SIM_PHONES_VERDICT_H
#define WP_SIM_PHONES_VERDICT_H

#include "tests/sim/counters.h"
#include "tests/sim/phones/facts.h"

void sim_verdict_breach(const struct sim_counter *check, const struct sim_post *post, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void sim_verdict_hazard(const struct sim_counter *known, const struct sim_post *post);
/* As sim_verdict_breach, but counts a hazard if the post is by a stranger. */
void sim_verdict_unless_stranger(
    const struct sim_counter *check, const struct sim_post *post, const char *text);
/* The first page of the series that the breach, or the hazard of `--stop-at`, is about; or NULL. */
const struct sim_post *sim_verdict_subject(void);

#endif
