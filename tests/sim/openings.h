/* The ward's phones report what their owners open. An unopened page must follow its role or team and warn its
 * sender, and an opened one must not warn (I46). Sets of users have a bit for each place in the ward. */
#ifndef WP_SIM_OPENINGS_H
#define WP_SIM_OPENINGS_H

#include "tests/sim/pages.h"

void sim_openings_begin(void);
/* The person is shown the text of this page or linked message, on a phone that reports that. */
void sim_openings_note(int place, const uint8_t *id);
/* Returns the next report of the person's phones, or NULL. */
struct sim_order *sim_openings_report(int place);

/* Whose opening the cluster has confirmed. They had the page from the cluster, and not only a forward. */
uint32_t sim_openings_reported(const struct sim_page *page);
/* Whom the cluster may count as having opened the page. */
uint32_t sim_openings_possible(const struct sim_page *page);

/* The home warns the page's sender, at this elapsed time. */
void sim_openings_warned(const struct sim_page *page, uint64_t now_ms);
struct wp_step;
/* A new entry records this step of the page. */
void sim_openings_step(const struct wp_machine *machine, const uint8_t *id, const struct wp_step *step);
/* Returns NULL, or what is still awaited. */
const char *sim_openings_unfinished(void);
/* A plain message is for people only if a nurse has a copy, which her receipt shows. */
bool sim_page_is_for_people(const struct sim_page *page);

#endif
