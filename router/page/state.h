/* One shard's state of a page, and the queries on that state.
 *
 * A page is a STAT, a message to a role, an urgent message to people, or an integration's message to people.
 * Other traced messages use the same structure, and never start.
 *
 * 1. Only the head and the steps are stored. wp_page_replay derives the rest, and no decision rereads steps.
 * 2. The shard of a page's address is the home. Only the home has the chain and the deadline.
 * 3. Outside this folder, a page is only read. Times are leader times. */
#ifndef WP_ROUTER_PAGE_STATE_H
#define WP_ROUTER_PAGE_STATE_H

#include <string.h>

#include "proto/group_id.h"
#include "proto/uuid.h"
#include "router/page/addressing.h"
#include "router/page/chain.h"
#include "router/page/lifecycle.h"
#include "router/page/list.h"
#include "router/page/party.h"
#include "router/page/rules.h"

#define WP_NOTICE_LIFE_MS UINT64_C(43200000)
#define WP_PAGE_FOLLOW_MS UINT64_C(43200000) /* An unopened page follows its role or team for one shift. */
#define WP_PAGE_KIND_WORDS ((WP_STEP_KINDS + 31) / 32)

/* What is fixed when a shard first hears of the message. */
struct wp_page_head {
    uint8_t id[WP_UUID_SIZE];
    uint8_t resends[WP_UUID_SIZE]; /* With `is_resend`: the id of the page whose deadline applies. */
    const char *sender, *address;  /* Both strings must outlive the page. */
    const struct wp_page_rules *rules;
    uint64_t time_ms;
    uint8_t alert[WP_ALERT_SIZE]; /* The alert key, if `alert_order` is set. */
    uint64_t alert_order;         /* 0: the page has no key, or began before feature level 4. */
    Wp__Lane lane;
    bool is_resend;
    bool resendable; /* A device encrypted the text, and can do so again. */
    /* These need a rule set that reroutes. */
    bool from_system;    /* An integration sent the page. */
    bool skips_fallback; /* The page does not go to the operator's fallback. */
    bool is_unrouted;    /* The page skips the addressee and the addressee's covers. */
    uint32_t merged;     /* If not 0, the page is only a count of so many messages that reached nobody. */
    /* These need a rule set that lists people. */
    bool awaits_opening; /* Storing does not end the page, which is below STAT. */
    bool warns_sender;   /* The sender is told if nobody opens the page in time. */
    bool is_update;      /* The page corrects nothing in the page that it replaces. */
    bool climbs;         /* A person's urgent page began under the policy urgent_climbs (climb.c). */
    bool has_link_key;
    bool link_corrects; /* The page corrects the earlier reports with its link key, even if it replaces none.
                         */
    uint8_t link_key[WP_ALERT_SIZE]; /* All reports of one order have the same. */
    uint64_t team_epoch; /* If not 0, only the members of this epoch of the team were sent a copy. */
    /* These are only reported. */
    const char *meant_for;  /* The address that the gateway skipped, or NULL. Borrowed like `address`. */
    uint64_t first_sent_ms; /* 0, unless the page was first sent before the last restore or recovery. */
};

/* Another shard that the home keeps informed. */
struct wp_page_peer {
    uint32_t shard;
    bool for_covers; /* A shard that has both recipients and covers is listed twice. */
    bool lacks_text; /* The shard has queued a notice before it had the text. */
};

/* A role of this shard that is the page's address or one of its covers. */
struct wp_page_role {
    const char *address; /* Interned. */
    uint32_t generation;
};

struct wp_page_timer {
    uint64_t started_ms;  /* 0: this shard awaits no answer. */
    uint64_t escalate_ms; /* When the next round is due; 0: never. */
    uint64_t resend_ms;   /* When the wait for resends ends; 0: there is none. */
    uint64_t planned_ms;  /* The sum of the waits of all rounds so far. */
    uint64_t since_ms;    /* The start of a wait that is inherited from unanswered pages; 0: none. */
    uint64_t reached_ms;  /* When a person's device first had the page; 0: none has. */
    uint64_t asked_ms;    /* When an asker of a decided page last asked; 0: over WP_PAGE_FOLLOW_MS ago. */
    uint32_t deadline_ms;
};

struct wp_page {
    struct wp_page_head head;
    const struct wp_page_addressing *addressing; /* The row for the kind of `head.address`. */
    bool is_home, has_outcome;
    bool was_passed_on; /* Below STAT: a person of a later round has the page. */
    enum wp_page_state state;
    enum wp_answer_rank rank; /* The rank of the last acknowledgement. */
    uint32_t step_count;
    uint32_t kinds[WP_PAGE_KIND_WORDS]; /* Each kind of recorded step has a bit; see wp_page_has. */
    struct wp_step outcome; /* With `has_outcome`: the step that ended the page, or WP_STEP_OVERDUE. */
    struct wp_page_timer timer;
    struct wp_parties parties;

    /* The home decides by these members. */
    struct wp_page_chain chain;
    struct wp_page_list list;
    struct wp_page_status status; /* Its number is 0 unless the page has been decided (decision.h). */
    uint32_t status_revision;     /* Grows whenever the status changes, or somebody new needs it. */
    struct wp_page_peer *peers;
    uint32_t peer_count, peer_capacity;
    const char *first_reached, *first_person_reached; /* Who had the page first; NULL: nobody. */

    /* This shard's first call for each cover. */
    struct wp_page_call *calls;
    uint32_t call_count, call_capacity;
    struct wp_page_role *roles;
    uint32_t role_count, role_capacity;
    uint8_t called_round;             /* The newest of their rounds. */
    uint8_t reported_round, reported; /* With `has_reported`: this shard's last report. */
    bool has_reported;
};

/* Copies the head, but borrows the head's names. */
void wp_page_init(struct wp_page *page, const struct wp_page_head *head, bool is_home);
void wp_page_fini(struct wp_page *page);
/* Changes the page by one step, which has a time, and interns the step's names in place. `shard` is the one
 * that the page is on. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_page_replay(
    struct wp_page *page, uint32_t shard, struct wp_intern *names, struct wp_step *step);
/* Returns the lasting copy of a name: "" for NULL, and NULL when out of memory. */
const char *wp_page_intern(struct wp_intern *names, const char *name);

static inline bool wp_page_has(const struct wp_page *page, enum wp_page_step_kind kind)
{
    return page->kinds[kind / 32] >> kind % 32 & 1;
}

static inline bool wp_page_is_stat(const struct wp_page *page)
{
    return page->head.lane == WP__LANE__STAT;
}

/* A member's shard can accept a team's message before the home hears of the message. */
static inline uint64_t wp_page_accepted_ms(const struct wp_page *page)
{
    if (page->timer.started_ms && page->timer.started_ms < page->head.time_ms) {
        return page->timer.started_ms;
    }
    return page->head.time_ms;
}

/* Returns how long the page had waited before being accepted by a restored or recovered cluster. */
static inline uint64_t wp_page_prior_wait_ms(const struct wp_page *page)
{
    if (!page->head.first_sent_ms || page->head.first_sent_ms > wp_page_accepted_ms(page)) {
        return 0;
    }
    return wp_page_accepted_ms(page) - page->head.first_sent_ms;
}

/* Whether the page, on reaching nobody, goes to the sender's further choices and the fallback. */
static inline bool wp_page_can_reroute(const struct wp_page *page)
{
    return page->head.rules->reroutes && (wp_page_is_stat(page) || page->head.from_system);
}

/* Whether any round can follow the first. */
static inline bool wp_page_has_chain(const struct wp_page *page)
{
    return wp_page_is_stat(page) || page->addressing->has_holder || page->head.from_system ||
           page->head.climbs;
}

/* Whether a page below STAT stays open until a device stores a copy, and not only until a copy is queued. */
static inline bool wp_page_awaits_delivery(const struct wp_page *page)
{
    /* From feature level 6, a person can mark a routine message to a user or team as a page. */
    bool is_marked = page->head.awaits_opening && !page->addressing->has_holder;
    return page->head.rules->reroutes && !wp_page_is_stat(page) &&
           (page->head.from_system || page->head.lane == WP__LANE__URGENT || is_marked);
}

static inline bool wp_page_is_to_group(const struct wp_page *page)
{
    return page->addressing->has_members && wp_group_id_valid(wp_address_parse(page->head.address).name);
}

/* Whether the page is a group's under rules that keep it among the members, and give it no list. */
static inline bool wp_page_stays_in_group(const struct wp_page *page)
{
    return !page->head.rules->lists_groups && wp_page_is_to_group(page);
}

static inline bool wp_page_has_list(const struct wp_page *page)
{
    return page->head.rules->lists_people && !page->head.is_resend && !wp_page_stays_in_group(page);
}

/* Whether openings are recorded: the page waits for one, or a correction may have to reach the opener. */
static inline bool wp_page_tracks_opening(const struct wp_page *page)
{
    return page->head.awaits_opening || (page->head.rules->lists_people && page->head.alert_order);
}

/* Whether the page goes to new holders or members for as long as nobody has opened it. */
static inline bool wp_page_follows_unopened(const struct wp_page *page)
{
    return page->head.awaits_opening && !page->head.is_unrouted && wp_page_has_list(page) &&
           (page->addressing->has_holder || page->addressing->has_members);
}

/* Whether a recipient of this page below STAT gets a notice in place of a copy for a former device. */
static inline bool wp_page_announces_stale_copy(const struct wp_page *page)
{
    return page->head.rules->announces_stale_copy && page->head.awaits_opening && page->head.resendable;
}

/* Whether the page still looks for a taker among the covers. Its only owners are those who have taken it. */
static inline bool wp_page_is_climbing(const struct wp_page *page)
{
    return page->head.climbs && wp_page_open(page->state) && !wp_page_has(page, WP_STEP_OWNER) &&
           !page->list.has_older_reader;
}

/* Whether the page waits for signed-out people of the fallback or last resort. The first of them to open it
 * must relieve the others, so it has to be a page whose opening is reported. */
static inline bool wp_page_waits_at_desk(const struct wp_page *page)
{
    const struct wp_page_head *head = &page->head;
    return head->rules->waits_at_desk && head->from_system && head->lane == WP__LANE__URGENT &&
           head->awaits_opening && !head->merged;
}

/* Whether the text may arrive after a notice, and is then released. Only a system cannot resend a text. */
static inline bool wp_page_serves_late_text(const struct wp_page *page)
{
    return page->head.rules->serves_late_text && page->head.from_system;
}

/* At the home: whether a page below STAT has come to the end of its path without reaching anybody. */
static inline bool wp_page_reached_nobody(const struct wp_page *page)
{
    return page->state == WP_PAGE_RETURNED || wp_page_has(page, WP_STEP_EXHAUSTED);
}

/* Whether somebody of a later round has the page, and can tell the owners whom it has not reached. */
static inline bool wp_page_has_stand_in(const struct wp_page *page)
{
    if (page->head.rules->lists_people) {
        return page->list.is_opened_later;
    }
    return page->was_passed_on;
}

/* Whether the page is a role's message that is neither queued for anybody nor refused. */
static inline bool wp_page_not_yet_queued(const struct wp_page *page)
{
    return page->addressing->has_holder && !page->head.is_unrouted && !wp_page_has(page, WP_STEP_STORED) &&
           !(wp_page_awaits_delivery(page) && page->chain.was_queued) &&
           !wp_party_find(&page->parties, page->head.address)->refusal;
}

/* Only the home starts a page, so the result is false on other shards. */
static inline bool wp_page_is_open_stat(const struct wp_page *page)
{
    return wp_page_is_stat(page) && page->timer.started_ms && wp_page_open(page->state);
}

/* Whether the page has ever been acknowledged, settled or closed. */
static inline bool wp_page_is_answered(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_ACKNOWLEDGED) || wp_page_has(page, WP_STEP_CLOSED);
}

/* Whether every submit of the message was refused. */
static inline bool wp_page_is_rejected(const struct wp_page *page)
{
    static const uint32_t rejected[WP_PAGE_KIND_WORDS] = {1U << WP_STEP_REJECTED};
    return memcmp(page->kinds, rejected, sizeof rejected) == 0;
}

/* At the home: whether a submit was refused, and no recipient has had a copy. */
static inline bool wp_page_has_no_copy(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_REJECTED) && !wp_page_has(page, WP_STEP_ACCEPTED) &&
           !wp_page_has(page, WP_STEP_JOINED);
}

/* At the home: whether the page is known to go to people, as a refused page does when rerouted. */
static inline bool wp_page_goes_to_people(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_CAPABLE) || wp_page_has(page, WP_STEP_FOR_PEOPLE) ||
           wp_page_has_no_copy(page);
}

/* Whether the page must be kept at any age. Below STAT, the time to live and the chain limit that age. */
static inline bool wp_page_is_pinned(const struct wp_page *page)
{
    if (page->state == WP_PAGE_ROUTING) {
        return page->head.from_system && !wp_page_is_rejected(page);
    }
    return page->head.rules->kept_until_answered && wp_page_overdue(page->state);
}

/* Whether a STAT's correction may be ringing a party. If so, it rings those who have a `correction_ms`. */
static inline bool wp_page_rings_takers(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_CORRECTION_OWED) && page->state != WP_PAGE_RECALLED;
}

/* Whether the message is an open page, as opposed to a resend or a message that is only traced. */
bool wp_page_needs_taker(const struct wp_page *page);
/* Whether the page is open, and this shard has started the page or has a party. */
bool wp_page_is_active(const struct wp_page *page);
/* Whether the page is active, or something is owed after its end. Only such a page needs events of time. */
bool wp_page_is_live(const struct wp_page *page);
/* Returns how long a round lasts if nobody answers, or 0 without a deadline. Only the home knows. */
uint64_t wp_page_wait_ms(const struct wp_page *page, uint32_t round);
/* Whether the page is open, and the present round has a deadline and had begun by `time_ms`. */
bool wp_page_round_began_by(const struct wp_page *page, uint64_t time_ms);
/* This shard's first call for the address, or NULL. */
const struct wp_page_call *wp_page_call_find(const struct wp_page *page, const char *address);
/* Whether `role`, which now has this address, is the role that the page turned to at `named_ms`. A new role
 * does not get the pages of a removed role with the same name. */
bool wp_page_means_role(
    const struct wp_page *page, const char *address, uint64_t named_ms, const Wp__RecordRole *role);
/* The user whose delivery counts as the answer to an open STAT, or NULL. */
const char *wp_page_settled_by(const struct wp_page *page);
/* Whether a replacement of this page inherits a wait. If so, *ret_since_ms is when a page would have had to
 * begin, to be this far along the chain by deadlines alone. `deadline_s` is the policy. */
bool wp_page_unanswered_since(
    const struct wp_page *page, uint64_t now_ms, uint32_t deadline_s, uint64_t *ret_since_ms);
/* Returns since when the contact's party counts as a reader of the alert key, or 0 if this contact does not
 * earn the party the replacement. A turn or a forward counts from `now_ms`. */
uint64_t wp_page_reader_since(
    const struct wp_page *page, const struct wp_party_contact *contact, uint64_t now_ms);
/* Returns since when the party counts as an owner for this page's replacement, or 0 for any other party. */
uint64_t wp_page_owner_since(const struct wp_page *page, const struct wp_party *party, uint64_t now_ms);
/* Whether that owner has only opened a page, and taken none. */
bool wp_page_owner_only_opened(const struct wp_party *party);
/* Returns until when the held text may be needed, or UINT64_MAX while the page is open. */
uint64_t wp_page_text_needed_ms(const struct wp_page *page);
/* What time has brought about by `now_ms`, or WP_WHEN_NOTHING. */
enum wp_page_trigger wp_page_trigger_due(const struct wp_page *page, uint64_t now_ms);
/* Returns when the page next needs WP_ON_TIME; UINT64_MAX: never. */
uint64_t wp_page_due_ms(const struct wp_page *page);
/* Returns when the sender is to hear that no device has stored an urgent message, in whichever round.
 * UINT64_MAX means never, or that the sender already knows of the delay or of a loss. */
uint64_t wp_page_delay_due_ms(const struct wp_page *page);

/* The following return a time, or UINT64_MAX for never. */

/* When the sender of an UNOPENED page is to be warned, and when that page ends. */
uint64_t wp_page_warning_due_ms(const struct wp_page *page);
uint64_t wp_page_unopened_end_ms(const struct wp_page *page);
/* When the home of a climbing page is to begin the next round. */
uint64_t wp_page_climb_due_ms(const struct wp_page *page);
/* When the home is to end the forward. */
uint64_t wp_page_forward_due_ms(const struct wp_page *page, const struct wp_forward *forward);
/* When the home of an ended STAT is to report the owners who have not opened it. */
uint64_t wp_page_owners_due_ms(const struct wp_page *page);

#endif
