/* Acts on a page that its home decides. Each is a row of `moves`. */
#ifndef WP_TESTS_EXPLORE_MOVES_ACTS_H
#define WP_TESTS_EXPLORE_MOVES_ACTS_H

#include "tests/explore/world.h"

uint32_t act_where(const struct world *world, uint32_t user);
uint32_t heading_where(const struct world *world, uint32_t subject);
void act_correct(struct world *world, uint32_t subject);
void act_open(struct world *world, uint32_t user);
void act_take(struct world *world, uint32_t user);
void act_decline(struct world *world, uint32_t user);
void act_finish(struct world *world, uint32_t user);

uint32_t text_where(const struct world *world, uint32_t user);
void act_write(struct world *world, uint32_t user);
void act_forward_to_bob(struct world *world, uint32_t user);
void act_forward_to_cal(struct world *world, uint32_t user);

/* The cluster has queued a text or an enclosure for the person. */
void act_copy_note(struct world *world, const struct wp_page_event *copy, enum person person);

#endif
