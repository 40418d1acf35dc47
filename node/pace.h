/* The pace of what is sent in small portions: while one is under way, the next gathers company (the idea of
 * Nagle's algorithm, with a bound on the wait). What a portion costs everybody on its way (turns, frames, a
 * synced write) hardly depends on its size. With nothing under way it leaves at once, so who has little to do
 * is not touched. Thread of the loop. */
#ifndef WP_NODE_PACE_H
#define WP_NODE_PACE_H

#include <stdbool.h>
#include <uv.h>

#define WP_PACE_BYTES 16384u /* a portion of this size needs no company */

struct wp_pace;

/* WP_E_NOMEM. */
int wp_pace_create(uv_loop_t *loop, void (*due)(void *context), void *context, struct wp_pace **ret_pace);
/* Its memory goes with the loop's next turn. */
void wp_pace_destroy(struct wp_pace **pace);

/* Whether something small that would leave now has to wait; then `due` is called within about 3 ms, when it
 * may. What may leave in a turn of the loop may throughout it: what is ready in one leaves together. */
bool wp_pace_holds(struct wp_pace *pace);
void wp_pace_left(struct wp_pace *pace); /* something left */
/* What the next portion waited for is answered: what waits may leave, and `due` is not called for it. */
void wp_pace_answered(struct wp_pace *pace);

#endif
