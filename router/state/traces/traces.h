/* A shard's table of traced messages, and the calls through which mailboxes report what happened to a page's
 * copy. These calls queue no message: paging/ does that when the entry ends. Apart from paging/, other code
 * includes only this header of the folder, and only reads its structs.
 *
 * It belongs to the state machine's thread, and does nothing below feature level 2. Times are leader times.
 */
#ifndef WP_ROUTER_STATE_TRACES_TRACES_H
#define WP_ROUTER_STATE_TRACES_TRACES_H

#include <sys/queue.h>

#include "base/names.h"
#include "router/page/page.h"
#include "router/state/machine.h"
#include "router/state/traces/incident.h"

/* The receipt_state of a mailbox row that is a notice about a page. The row has the page's id and sender. */
#define WP_ROW_NOTICE WP__RECEIPT_STATE__OVERDUE
/* The sender of the cluster's own messages. */
#define WP_NOTICE_SENDER "wardpost"

/* The words of the policy trace_lanes. */
enum wp_trace_lanes { WP_TRACE_URGENT, WP_TRACE_STAT, WP_TRACE_ROUTINE, WP_TRACE_OFF };

/* A page, with its steps for operators to see and its place in the shard's tables. */
struct wp_trace {
    TAILQ_ENTRY(wp_trace) all, active;
    struct wp_trace *same_id; /* The next older trace with the same id. */
    struct wp_step *steps;
    struct wp_held_text *held; /* The message and its held key parts (held.h); NULL: none. */
    Wp__RecordLink **links;    /* The messages of the page's links (link_store.h). */
    Wp__RecordAct **acts;      /* The records of its acts (act_store.h). */
    uint64_t number;
    uint32_t step_count, step_capacity;
    uint32_t link_count, act_count;
    bool in_review, is_unpublished; /* Only during an entry. */
    uint8_t noted;                  /* A bit for each kind of incident that it has had. Not replicated. */
    struct wp_page page;
    char address[]; /* The page borrows it. */
};

TAILQ_HEAD(wp_trace_list, wp_trace);

struct wp_traces {
    struct wp_names by_id;       /* The newest trace with each id. */
    struct wp_trace_list all;    /* Oldest first, but a deferred page joins it only when it starts. */
    struct wp_trace_list active; /* The pages of wp_page_is_live, in the same order. */
    struct wp_trace *pinned;     /* Neither it nor an older one can age out; NULL: unknown. Not replicated. */
    uint64_t pinned_until_ms;    /* That holds only until this time. */
    struct wp_buffer publications;    /* struct wp_publication, of the entry being applied. */
    struct wp_buffer recipients;      /* The interned names from WP_DO_RECIPIENT, of the act being applied. */
    struct wp_buffer reviews;         /* struct wp_review, of the entry being applied. */
    struct wp_buffer hand_overs;      /* struct wp_hand_over, likewise. */
    struct wp_buffer deferred_starts; /* struct wp_deferred_start, likewise. */
    struct wp_buffer untraced_losses; /* struct wp_untraced_loss, likewise. */
    struct wp_buffer presence_changes; /* The interned names from wp_presence_changed, likewise. */
    struct wp_buffer deferred_records; /* Those that the entry has written (deferred.c). */
    struct wp_buffer fresh_envelopes;  /* The detached ones that the entry has written (link_store.c). */
    struct wp_page_effects effects;    /* Of the events under way, the innermost last. */
    struct wp_buffer
        responses; /* The uint64_t waits, in ms, of the STATs that the last entry acknowledged. */
    uint64_t records;
    uint64_t dropped_ms; /* See wp_traces_dropped_ms; 0 below feature level 4. */
    LIST_HEAD(, wp_held_text) held;
    LIST_HEAD(, wp_held_text) held_ended; /* Those of them whose pages have ended during this entry. */
    uint64_t held_bytes, link_bytes;
    uint64_t detached_bytes;  /* Of the links' envelopes that are only on disk. */
    struct wp_trace *loading; /* Only while links or acts are loaded: the trace of the last one. */
    uint64_t held_due_ms;     /* A lower bound of their expiry; not replicated. */
    uint64_t released_bytes;  /* By the entry being applied. */
    uint64_t due_ms;          /* A lower bound of every wp_page_due_ms; not replicated. */
    uint32_t in_lane[WP_LANE_COUNT];
    struct wp_incidents incidents[WP_INCIDENT_KINDS];
};

/* The following are reads. What they return is borrowed until the next apply. */

const struct wp_traces *wp_machine_traces(const struct wp_machine *machine);
/* Whether the policy lets operators see traces of this lane. STAT is tracked either way. */
bool wp_trace_lane_shown(const struct wp_machine *machine, uint32_t lane);
/* The newest trace with this id, or NULL. */
struct wp_trace *wp_trace_newest(const struct wp_machine *machine, const uint8_t id[WP_UUID_SIZE]);
/* Searches the trace for operators: the last step of this kind, with this name unless that is NULL; or NULL.
 * Valid until a step is added. */
const struct wp_step *wp_trace_step(
    const struct wp_trace *trace, enum wp_page_step_kind kind, const char *name);

/* The following are for the life of the machine. */

void wp_traces_init(struct wp_traces *traces);
void wp_traces_fini(struct wp_traces *traces);

/* The following are for apply. An int result is WP_OK or WP_E_NOMEM. */

struct wp_mailbox;
struct wp_row;

/* Has the page of a deferred row started by the end of the entry, and clears the row's mark. The caller
 * stores or drops the row. */
[[nodiscard]] int wp_page_start_later(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_row *row);
/* The message expired for the person or, with `refusal`, was refused. */
[[nodiscard]] int wp_stat_undelivered(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, int refusal);
/* The user's devices have changed. */
[[nodiscard]] int wp_stat_devices_changed(struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* Has the page record a step that calls for no decision. */
[[nodiscard]] int wp_trace_note(struct wp_machine *machine, struct wp_trace *trace, struct wp_step step);
/* Deletes the held text of the trace, if it has one. */
void wp_held_drop(struct wp_machine *machine, struct wp_trace *trace);

#endif
