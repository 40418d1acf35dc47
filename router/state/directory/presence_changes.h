/* Collects the people whose presence an entry may have changed. paging/presence.c tells their pages. */
#ifndef WP_ROUTER_STATE_PRESENCE_CHANGES_H
#define WP_ROUTER_STATE_PRESENCE_CHANGES_H

struct wp_machine;

/* The user's duty, devices or roles have changed, so they may have gone or come back. */
[[nodiscard]] int wp_presence_changed(struct wp_machine *machine, const char *user);

#endif
