/* A shard's table of traces: for each message, its page and the steps that it took on this shard.
 *
 * 1. Traces are removed only at the end of an entry, so pointers to them are valid throughout apply.
 * 2. Whenever a page takes an event, its trace has all of its earlier steps.
 *
 * It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_TRACES_TRACE_H
#define WP_ROUTER_STATE_TRACES_TRACE_H

#include "router/state/tables/mailbox.h"
#include "router/state/traces/traces.h"

/* A page to look at when the entry ends. */
struct wp_review {
    struct wp_trace *trace;
    const char *person; /* Interned: a party who may lack the STAT. NULL: none. */
};

/* A status to publish when the entry ends. */
struct wp_publication {
    struct wp_trace *trace;
    uint32_t previous; /* The status's number before it changed. */
};

/* A deferred page that is to start (deferred.h). */
struct wp_deferred_start {
    const struct wp_mailbox *mailbox;
    struct wp_row row; /* As it was while it was deferred. */
};

/* The loss of a copy that has no trace, and may get one from a deferred start. Names last for the entry. */
struct wp_untraced_loss {
    struct wp_slice sender, person;
    uint8_t id[WP_UUID_SIZE];
    int refusal;
};

/* The trace with the same id, sender, address and lane, or NULL. */
struct wp_trace *wp_trace_find(const struct wp_machine *machine, const struct wp_page_head *head);
/* The trace of a submitted message, or NULL. */
struct wp_trace *wp_trace_of_submit(const struct wp_machine *machine, const Wp__Header *header);
/* The newest trace of the message that has had this kind of contact with `person`, or NULL. */
struct wp_trace *wp_trace_of(const struct wp_machine *machine, const uint8_t *id, struct wp_slice sender,
    const char *person, enum wp_party_contact_kind contact);
/* The trace of a message that was meant for `person`, who may have joined its team since; or NULL. */
struct wp_trace *wp_trace_meant_for(
    const struct wp_machine *machine, const uint8_t *id, const char *sender, const char *person);
/* The trace that has the deadline: for a resend that of its first copy, if it is still there. Never NULL. */
struct wp_trace *wp_trace_original(const struct wp_machine *machine, struct wp_trace *trace);

/* The following are for apply. An int result is WP_OK or WP_E_NOMEM. */

/* Finds the trace, or creates it with a copy of the head. A trace that began with the sender's closing learns
 * from the head whether a system sent the page. */
[[nodiscard]] int wp_trace_get(
    struct wp_machine *machine, const struct wp_page_head *head, struct wp_trace **ret_trace);
/* Frees the trace. */
void wp_trace_remove(struct wp_machine *machine, struct wp_trace *trace);
/* Gives an event to the page, and keeps the table's indexes current. The effects are appended to those in
 * machine->traces, for the caller to carry out and remove. */
[[nodiscard]] int wp_trace_handle(struct wp_machine *machine, struct wp_trace *trace,
    const struct wp_page_world *world, const struct wp_page_event *event);
/* Carries out WP_DO_STORE. */
[[nodiscard]] int wp_trace_store(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_step *step);
/* Carries out WP_DO_REVIEW. */
[[nodiscard]] int wp_trace_review(struct wp_machine *machine, struct wp_trace *trace, const char *person);

#endif
