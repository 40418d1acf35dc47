/* Paging in a shard's state machine: the calls through which commands give events to pages, and the reads of
 * their state (docs/reference/page-rules.md). The pages' own decisions are in router/page. This is the only
 * header of the folder that other code includes, and other code only reads its structs.
 *
 * It belongs to the state machine's thread, and does nothing below feature level 2. Times are leader times.
 */
#ifndef WP_ROUTER_STATE_PAGING_H
#define WP_ROUTER_STATE_PAGING_H

#include <sys/queue.h>

#include "base/map.h"
#include "base/names.h"
#include "proto/alert_order.h"
#include "proto/role.h"
#include "router/page/page.h"
#include "router/state/directory/cover.h"
#include "router/state/machine.h"
#include "router/state/traces/traces.h"

/* The alert keys of this shard's integrations (alert_key.c). */
struct wp_alerts {
    struct wp_names by_key;
    TAILQ_HEAD(wp_alert_list, wp_alert_key) open, ended; /* The least recently changed first. */
    uint64_t last_number;
};

/* The recent pages with a link key of this shard's integrations (reports.c). */
struct wp_reports {
    struct wp_map by_key;
    TAILQ_HEAD(, wp_linked_page) all; /* Oldest first. */
    uint64_t last_number;
    /* The entry and the trace of the last announcement, which a team's further copies do not repeat. */
    uint64_t announced_index, announced_trace;
};

/* The integrations whose pages have lately reached nobody (flood.c). */
struct wp_floods {
    struct wp_flood *items;
    uint32_t count, capacity;
};

/* The following are reads. What they return is borrowed until the next apply. */

struct wp_stat_totals {
    uint32_t overdue;
    uint64_t oldest_ms; /* The age of the oldest unacknowledged one. */
};
/* Of the messages whose home this shard is. */
struct wp_stat_totals wp_machine_stat_totals(const struct wp_machine *machine, uint64_t now_ms);

/* A shard's trace records. Those of open pages cannot be dropped without harm. */
struct wp_trace_usage {
    uint64_t records, open, limit;
};
struct wp_trace_usage wp_machine_trace_usage(const struct wp_machine *machine);
/* The age at which a trace is removed. */
uint64_t wp_traces_keep_ms(const struct wp_machine *machine);
/* No STAT that was accepted after this time has lost its trace. Below feature level 4 that is not recorded,
 * so a shard that is nearly full vouches for nothing, and any other only for wp_traces_keep_ms. */
uint64_t wp_traces_dropped_ms(const struct wp_machine *machine);

/* Teams that had a person among their members, and have none now. */
struct wp_unstaffed {
    uint32_t count;
    const char *first; /* By name; empty if there is none. */
};
struct wp_unstaffed wp_machine_unstaffed(const struct wp_machine *machine);

/* Calls `each` for the open STAT messages and their notices that were queued since `since_ms`. For a
 * forwarded STAT that is owed, `queued_ms` is 0, because no row has woken its reader as for a STAT. */
void wp_machine_unacknowledged_each(const struct wp_machine *machine, uint64_t since_ms,
    void (*each)(void *context, uint64_t mailbox, uint64_t queued_ms), void *context);
/* Calls `each` for the people who were asked since `since_ms` to take an urgent page that still climbs. */
void wp_machine_untaken_each(const struct wp_machine *machine, uint64_t since_ms,
    void (*each)(void *context, uint64_t mailbox, uint64_t asked_ms), void *context);

/* Whether the appended row belongs to a message to a role. If its sender is to be warned of a person who
 * cannot be woken, `ret_message` names both, for the command UNREACHABLE; otherwise it is empty. */
bool wp_machine_role_copy(
    const struct wp_machine *machine, const struct wp_appended *appended, Wp__Undelivered *ret_message);

/* Whether the leader should propose STAT_DUE. It changes no replicated state. */
bool wp_machine_stat_due(struct wp_machine *machine, uint64_t now_ms);

/* The WP_UUID_SIZE bytes that identify an alert key's last cancel, or NULL. */
const uint8_t *wp_alert_last_cancel(struct wp_machine *machine, const char *sender, const uint8_t *key);

#define WP_PLAN_ELIGIBLE_MAX 16U

/* It must not be moved. */
struct wp_plan_part {
    Wp__Plan plan;
    char *people[WP_PLAN_PEOPLE_MAX];
    char *next[WP_ROLE_STEPS_MAX];
    char *eligible[WP_PLAN_ELIGIBLE_MAX];
};
/* Answers the RPC "plan". WP_OK, WP_E_INVALID or WP_E_UNKNOWN_RECIPIENT. */
[[nodiscard]] int wp_machine_plan(
    const struct wp_machine *machine, const Wp__PlanAsk *ask, uint64_t now_ms, struct wp_plan_part *ret_plan);

/* It must not be moved. */
struct wp_previous {
    Wp__Previous answer;
    Wp__TraceHead heads[3], *pages[3];
    Wp__TraceHead earlier_heads[WP_LINKED_PAGES_MAX], *earlier[WP_LINKED_PAGES_MAX];
    uint32_t shards[WP_PREVIOUS_READERS_MAX];
    char *readers[WP_PREVIOUS_READERS_MAX];
};
/* Answers the RPC "previous" of `sender`, and changes nothing. The answer also borrows from `ask`. WP_OK or
 * WP_E_INVALID. */
[[nodiscard]] int wp_machine_previous(struct wp_machine *machine, const char *sender,
    const Wp__PreviousAsk *ask, uint64_t now_ms, struct wp_previous *ret_previous);

#define WP_PAGE_PEOPLE_SHOWN_MAX 1024U

/* It must not be moved. */
struct wp_page_state_reply {
    Wp__PageState state;
    Wp__PagePerson people[WP_PAGE_PEOPLE_SHOWN_MAX], *list[WP_PAGE_PEOPLE_SHOWN_MAX];
    uint32_t links[WP_PAGE_LINKS_MAX];
};
/* Answers the RPC "page" of `user`, and changes nothing. WP_OK, WP_E_FEATURE_LEVEL, WP_E_INVALID or
 * WP_E_NOT_FOUND. */
[[nodiscard]] int wp_machine_page(struct wp_machine *machine, const char *user, const Wp__PageAsk *ask,
    struct wp_page_state_reply *ret_state);

/* The following are for the life of the machine. */

void wp_alerts_init(struct wp_alerts *alerts);
void wp_alerts_fini(struct wp_alerts *alerts);
void wp_reports_init(struct wp_reports *reports);
void wp_reports_fini(struct wp_reports *reports);

/* The following are for apply, and inform this module of what happened elsewhere. An int result is WP_OK or
 * WP_E_NOMEM. */

struct wp_mailbox;
struct wp_device;
struct wp_row;
struct wp_team;

/* In place of wp_stat_accepted, for the plain copy of a team's member who is no integration. */
[[nodiscard]] int wp_stat_plain_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person);
/* A submit was refused. */
[[nodiscard]] int wp_stat_rejected(struct wp_machine *machine, const Wp__Header *header, int refusal);
/* Whether a submit with this refusal is to reach a person all the same, from feature level 4. */
bool wp_stat_passes_on(const struct wp_machine *machine, const Wp__Header *header, int refusal);
/* Follows wp_stat_rejected, and starts the page without a recipient. The rest is as for wp_stat_hold. */
[[nodiscard]] int wp_stat_pass_on(struct wp_machine *machine, const Wp__Header *header, int refusal,
    struct wp_slice envelope, struct wp_slice parts);
/* So many of an integration's pages have reached nobody, and are not passed on. A person gets a notice with
 * their number. It does nothing below feature level 4. */
[[nodiscard]] int wp_flood_add(struct wp_machine *machine, const char *sender, uint32_t count);
/* The alias "*", which is this shard's, has a new target; empty: none. */
[[nodiscard]] int wp_fallback_changed(struct wp_machine *machine, const char *target, uint64_t named_ms);
/* Inside wp_machine_edit, takes the fallback from the shard that has its alias. A backup may have read the
 * two shards on either side of a change, and a recovery may have lost the signal between them. */
[[nodiscard]] int wp_machine_fallback_agree(struct wp_machine *machine, const struct wp_machine *owner);
/* The message is accepted, and `person` is one of its recipients. Empty: they follow, or live elsewhere. */
[[nodiscard]] int wp_stat_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person);
/* Whether the page of a message that is about to be queued can be deferred (deferred.h). With `is_copy`, it
 * is a team's and shares its body. */
bool wp_page_can_defer(const struct wp_machine *machine, const Wp__Header *header,
    const struct wp_mailbox *mailbox, bool is_copy);
/* In place of wp_stat_accepted and wp_stat_hold: marks the row, which must be the next one that is queued. */
[[nodiscard]] int wp_page_defer(struct wp_machine *machine, const Wp__Header *header,
    const struct wp_mailbox *mailbox, struct wp_slice envelope, struct wp_slice parts, struct wp_row *row);
/* Precedes wp_stat_delivered for a deferred row, and likewise clears its mark. */
[[nodiscard]] int wp_page_deferred_delivered(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_row *row);
/* The refusal with which an earlier attempt of this message was rerouted instead of to its address, or WP_OK.
 */
[[nodiscard]] int wp_stat_earlier_refusal(const struct wp_machine *machine, const Wp__Header *header);
/* Whether the message has begun to escalate. */
bool wp_stat_started(const struct wp_machine *machine, const Wp__Header *header);
/* After wp_stat_accepted, if the message has an alert key: it replaces the page before it. */
[[nodiscard]] int wp_alert_accepted(struct wp_machine *machine, const Wp__Header *header);
/* Likewise, if the message has a link key: it goes to the people of the key's earlier pages. */
[[nodiscard]] int wp_reports_accepted(struct wp_machine *machine, const Wp__Header *header);
/* Follows wp_stat_accepted. Keeps the packed HeldParts, if any, with the envelope that they were cut from,
 * and passes a message for a role to its holder. */
[[nodiscard]] int wp_stat_hold(
    struct wp_machine *machine, const Wp__Header *header, struct wp_slice envelope, struct wp_slice parts);
/* Announces the holders that have changed, by time or otherwise, and passes open STAT messages to them. */
[[nodiscard]] int wp_roles_hand_over(struct wp_machine *machine);
/* Records what a role's shard says about a user of this shard, and notifies the user. It ignores a malformed
 * update. */
[[nodiscard]] int wp_holding_handle(struct wp_machine *machine, const Wp__RecordHolding *update);
/* Whether the row is a role's message that has key parts only for the person's other devices. */
bool wp_stat_lacks_text(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, const struct wp_row *row);
/* The device confirmed that it has the row, which is a message in `lane`. */
[[nodiscard]] int wp_stat_delivered(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, const struct wp_row *row);
/* The person has opened the sender's page or, unless `link` is NULL, the follow-up with that ID. */
[[nodiscard]] int wp_stat_opened(struct wp_machine *machine, const char *person, const char *sender,
    const uint8_t *page, const uint8_t *link);
/* A push service took a wake-up for the row. Also notifies the sender. */
[[nodiscard]] int wp_machine_notified(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, struct wp_row *row);
/* Applies a packed TraceSignal from another shard, and ignores a malformed one. */
[[nodiscard]] int wp_machine_signal_apply(struct wp_machine *machine, struct wp_slice packed);
/* Reports the urgent messages on a lost device to their senders and its owner, or to the last resort. Call it
 * in apply, after a device was locked, unlocked, wiped or removed, or has got its first prekey. It reads all
 * of the shard's traces, and does nothing below feature level 4. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_lost_device_review(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* Tells a person that the holder of a role has signed out, so that somebody takes it. */
[[nodiscard]] int wp_notice_unattended_role(
    struct wp_machine *machine, const Wp__RecordHolding *holding, struct wp_mailbox *mailbox);
/* Tells the person's devices that another one, which gets their history, is being enrolled. */
[[nodiscard]] int wp_notice_new_device(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *device, bool is_shift);
/* Queues an urgent notice that the shift device is about to end, for that device alone. */
[[nodiscard]] int wp_notice_session_ending(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device);
/* Removes that notice, if the device has been warned, so that it passes to no other device. */
[[nodiscard]] int wp_notice_session_withdraw(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device);
/* These users have joined or left the team. */
[[nodiscard]] int wp_stat_team_changed(
    struct wp_machine *machine, const struct wp_team *team, char *const *users, size_t count, bool joined);
/* Reviews the STAT messages that the entry has touched, and removes the traces that exceed the bounds of age
 * and size. It makes notices, so it precedes wp_machine_ended_close. */
[[nodiscard]] int wp_paging_entry_close(struct wp_machine *machine);

/* For so long, a page hears that its people have gone or are back. Its home keeps it open no longer. */
#define WP_PRESENCE_AGE_MAX_MS (UINT64_C(7) * 24 * 3600 * 1000)

#endif
