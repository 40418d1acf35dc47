/* The stored and the transmitted form of a page (proto/trace.proto). No other code knows what the fields of a
 * Step mean. What a function here makes borrows from its arguments. */
#ifndef WP_ROUTER_PAGE_CODEC_H
#define WP_ROUTER_PAGE_CODEC_H

#include "router/page/event.h"
#include "router/page/state.h"

Wp__TraceHead wp_page_head_encode(const struct wp_page_head *head);
/* Returns false if it is NULL or malformed. */
bool wp_page_head_decode(const Wp__TraceHead *stored, struct wp_page_head *ret_head);

Wp__Step wp_step_encode(const struct wp_step *step);
/* Returns false if it is NULL or malformed, or of a kind that is never stored. */
bool wp_step_decode(const Wp__Step *stored, struct wp_step *ret_step);
/* The step's refusal, or WP_OK if its kind has none. */
int wp_step_error(const struct wp_step *step);
/* Returns a digest of the page's kinds of step for the state hash, which must agree between releases. Each kind sets the bit of its stored number, modulo 64. */
uint64_t wp_page_stored_kinds(const struct wp_page *page);

/* A signal with the parts that it points to. It must not be moved. */
struct wp_page_signal {
    Wp__TraceSignal message;
    Wp__TraceHead head;
    Wp__Step step;
};

/* The event must be one of the signals. The caller may add the held text to the message. */
void wp_page_signal_encode(
    const struct wp_page_head *head, const struct wp_page_event *event, struct wp_page_signal *ret_signal);
/* Returns false if it is malformed. */
bool wp_page_signal_decode(
    const Wp__TraceSignal *signal, struct wp_page_head *ret_head, struct wp_page_event *ret_event);

#endif
