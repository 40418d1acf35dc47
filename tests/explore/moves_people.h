/* Opening, forwards and linked messages. Each pair is a row of `moves`. */
#ifndef WP_TESTS_EXPLORE_MOVES_PEOPLE_H
#define WP_TESTS_EXPLORE_MOVES_PEOPLE_H

#include "tests/explore/world.h"

uint32_t open_where(const struct world *world, uint32_t person);
void page_open(struct world *world, uint32_t person);

uint32_t to_bob_where(const struct world *world, uint32_t by);
void to_bob_forward(struct world *world, uint32_t by);
uint32_t to_cal_where(const struct world *world, uint32_t by);
void to_cal_forward(struct world *world, uint32_t by);
uint32_t undo_where(const struct world *world, uint32_t reader);
void forward_undo(struct world *world, uint32_t reader);

uint32_t link_where(const struct world *world, uint32_t writer);
void link_write(struct world *world, uint32_t writer);
uint32_t link_recall_where(const struct world *world, uint32_t number);
void link_recall(struct world *world, uint32_t number);
uint32_t follow_ups_where(const struct world *world, uint32_t person);
void follow_ups_open(struct world *world, uint32_t person);

/* Whether the cluster would accept the answer of a forward's reader. If not, the device repeats it later. */
bool answer_is_found(const struct world *world, const struct wp_page_event *answer);
/* Notes in the history that the person takes the page, or else passes it on. */
void answer_note(struct world *world, uint32_t person, bool takes);

#endif
