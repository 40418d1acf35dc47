/* The page is a pure state machine: a page and an event go in, and the changed page and a list of effects
 * come out. README.md describes the files of this folder.
 *
 * 1. Nothing here does I/O, reads a clock, or sees the shard's state other than through wp_page_world.
 * 2. The same page, world and event always give the same result, on every replica and in every release. */
#ifndef WP_ROUTER_PAGE_PAGE_H
#define WP_ROUTER_PAGE_PAGE_H

#include "router/page/effect.h"
#include "router/page/state.h"

/* Applies the event to the page, and appends to `effects`. Returns WP_OK, or WP_E_NOMEM, after which the page
 * can only be destroyed. WP_ON_NOTE, WP_ON_LOST and WP_ON_DEVICES_CHANGED need no view of the world, and
 * their only effects are WP_DO_STORE and WP_DO_REVIEW. */
[[nodiscard]] int wp_page_handle(struct wp_page *page, const struct wp_page_world *world,
    const struct wp_page_event *event, struct wp_page_effects *effects);

/* Whether this signal creates a page on a shard that does not know the message yet. */
bool wp_page_begins_with(const struct wp_page_event *signal);

#endif
