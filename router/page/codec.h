/* Converts a page to and from the stored and transmitted form (proto/trace.proto). No other code knows what
 * the fields of a Step mean. Every result borrows from the function's arguments. */
#ifndef WP_ROUTER_PAGE_CODEC_H
#define WP_ROUTER_PAGE_CODEC_H

#include "router/page/event.h"
#include "router/page/state.h"

Wp__TraceHead wp_page_head_encode(const struct wp_page_head *head);
/* Returns false if `stored` is NULL or malformed. */
bool wp_page_head_decode(const Wp__TraceHead *stored, struct wp_page_head *ret_head);

Wp__Step wp_step_encode(const struct wp_step *step);
/* Returns false if `stored` is NULL or malformed, or of a kind that is never stored. */
bool wp_step_decode(const Wp__Step *stored, struct wp_step *ret_step);
/* Returns the step's refusal, or WP_OK for a kind without a refusal. */
[[nodiscard]] int wp_step_error(const struct wp_step *step);
/* Returns a digest of the page's kinds of step for the state hash. Each kind sets one bit:
 * the stored number modulo 64. */
uint64_t wp_page_stored_kinds(const struct wp_page *page);

/* The message points to the other members, so the structure must not be moved. */
struct wp_page_signal {
    Wp__TraceSignal message;
    Wp__TraceHead head;
    Wp__Step step;
};

/* The event must be one of the signals. The caller may add the held text to the message. */
void wp_page_signal_encode(
    const struct wp_page_head *head, const struct wp_page_event *event, struct wp_page_signal *ret_signal);
/* Returns false if the signal is malformed. */
bool wp_page_signal_decode(
    const Wp__TraceSignal *signal, struct wp_page_head *ret_head, struct wp_page_event *ret_event);

#endif
