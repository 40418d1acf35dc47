/* A restarted router and an operator both need to know what has happened to a page. A step records one such
 * fact. For example, the steps ACCEPTED, DELIVERED, OVERDUE and COVER show that Omar's phone stored a STAT,
 * that Omar did not answer, and who was called next.
 *
 * 1. Only the head and the steps of a page are stored, in the form that codec.h gives them.
 * 2. The comment of each kind names the members that the kind uses. All other members are zero. */
#ifndef WP_ROUTER_PAGE_STEP_H
#define WP_ROUTER_PAGE_STEP_H

#include <stdint.h>

#include "proto/page/status.h"

enum wp_page_step_kind {
    /* The copy for the recipient `name`. */
    WP_STEP_REJECTED,    /* The submit was refused with `refusal`. The step has no name. */
    WP_STEP_ACCEPTED,    /* The person is a recipient in `round`. */
    WP_STEP_REFUSED,     /* The copy met a `refusal`. Only a role's message has a `round` above 0. */
    WP_STEP_EXPIRED,     /* The copy of `round` expired before any delivery. */
    WP_STEP_PUSHED,      /* A wake-up was sent to `device`. */
    WP_STEP_RELEASED,    /* The held key part for `device` is queued. */
    WP_STEP_DELIVERED,   /* The delivery was to `device`. */
    WP_STEP_UNDELIVERED, /* The copy was recalled before being sent to any device. */
    WP_STEP_DEVICE_LOST, /* A device with the copy was lost, and `name` gets a notice of that. */

    /* The party `name`, on this shard. */
    WP_STEP_ADDED,               /* The party is a cover in `round`, or has joined that round's team. */
    WP_STEP_REMOVED,             /* The party has left the team or role of `round`. */
    WP_STEP_DECLINED,            /* The party declined on `device`. */
    WP_STEP_NOTICE_ACKNOWLEDGED, /* The party acknowledged on `device`, which had not shown the text. */
    WP_STEP_RESEND_ASKED,        /* The sender was asked to resend the text for the newest device. */
    WP_STEP_RESEND_DUE,          /* The wait for all resends is over. The step has no name. */
    WP_STEP_NOTICE_QUEUED,       /* For a recipient of `round`, in place of the text. */
    WP_STEP_NOTICE_DELIVERED,    /* The delivery was to `device`. */
    WP_STEP_COVER_NOTIFIED,      /* The notice for a cover of `round` is queued. */
    WP_STEP_COVER_DELIVERED,     /* The delivery was to `device`. */
    WP_STEP_COVER_REFUSED,       /* With `refusal`: a person in `round`, or a whole team or role. */
    WP_STEP_CALLED,              /* This shard takes part in `round`, a `call` to the address `name`. */
    WP_STEP_READER,              /* The `reader` has had the text of an earlier page since `time_ms`. */
    WP_STEP_FORWARDED,           /* The `forwarder` has made or undone a `forward` to the party. */
    WP_STEP_WANTED, /* The notice of `round` lacks the text, and was acknowledged on `device` if that is set.
                       The home also records this step when asking the readers. */
    WP_STEP_RING,   /* A call or text to the address `name` has begun or ended as `ring`, because of
                       `ring_cause`. No decision of the page reads this step. */
    WP_STEP_OPENED, /* The party has seen the text, as `opening` says, in `round`. The home records this too.
                     */

    /* This shard, from feature level 6. */
    WP_STEP_ROLE_BOUND,   /* The page has turned to this shard's role `name`, in the generation in `role`. */
    WP_STEP_TEXT_MISSING, /* The shard `join` had no text for the notice to `name`. The home records this too.
                           */
    WP_STEP_PRESENCE,     /* The `presence` of `name`, as the home has been told (presence.c). */
    WP_STEP_KEPT_FOR_HOLDER, /* A notice waits for the next device of `name`. The home records this too. */

    /* This shard, from feature level 7. */
    WP_STEP_CORRECTION_OWED, /* A STAT's `correction` begins or ceases to ring its taker `name`. */

    /* The list (list.h), at the home. The shard of a forward's reader also records that forward. */
    WP_STEP_LISTED,           /* `name` has the page since `round`, for the reason in `listed`. */
    WP_STEP_FORWARD_OWED,     /* `name` has until the deadline `start` to take the `forwarder`'s forward. */
    WP_STEP_FORWARD_ENDED,    /* That forward is no longer owed, for the reason in `forward_end`. */
    WP_STEP_FORWARD_RETURNED, /* Only a signal to the `forwarder`'s shard: `name` has not taken the page. */
    WP_STEP_LINKED,           /* `name` has written the message `link`. */
    WP_STEP_FOLLOW_UP,        /* The last link must be opened by the deadline `start`, by `name` if any. */
    WP_STEP_FOLLOW_UP_DUE, /* The deadline of `link` has passed. `name` has not opened it; empty: all is well.
                            */
    WP_STEP_LINK_OPENED,   /* `name` has opened `link`. */
    WP_STEP_LINK_RECALLED, /* The writer `name` has taken `link` back. Whoever has opened that answer has
                              `recall_s` to see this; 0: no deadline. */
    WP_STEP_LINK_WANTED,   /* Only a signal: `name` has no key part for a message that `forwarder` wrote. */

    /* The status (decision.h), at the home. */
    WP_STEP_ACT, /* The `act` of `name`, who has opened the texts in `seen`, with its `target`. Its text is
                    the last link. Other shards signal only WP_ACT_LEAVE. */
    WP_STEP_FOLLOW_ENDED, /* The page no longer follows its role, unless an asker asks again. */

    /* What the home learns. */
    WP_STEP_JOINED,         /* The shard `join` has recipients. */
    WP_STEP_COVER_JOINED,   /* The shard `join` has covers. */
    WP_STEP_EXPECTED,       /* `expected` shards will join in round 0, or report in a later `round`. */
    WP_STEP_REPORT,         /* `report` says what a shard's parties of `round` can do. */
    WP_STEP_CAPABLE,        /* A recipient has a device that can acknowledge. */
    WP_STEP_FOR_PEOPLE,     /* The page is for people, so a delivery to an integration does not count. */
    WP_STEP_REACHED,        /* The page or a resend was delivered to `device` of `name`. */
    WP_STEP_REACHED_PERSON, /* The person `name` has the page on `device`, as a cover if `round` is set. */
    WP_STEP_OWNER_REACHED,  /* The text was delivered to the owner `name`. */
    WP_STEP_HOLDER_REACHED, /* The shard of the holder `name` has handled the page. */
    WP_STEP_NEXT,           /* The cover number `next` has been covered by `name` since `time_ms`. */
    WP_STEP_NEXT_NOW,       /* As WP_STEP_NEXT, but that cover could not be notified. */

    /* What the home decides. */
    WP_STEP_PLANNED,   /* The role's next step is `name`, named at `time_ms`, and follows after `plan`. */
    WP_STEP_STARTED,   /* The deadline `start` runs. */
    WP_STEP_HOLDER,    /* `name` holds the addressed role; empty: nobody. */
    WP_STEP_VACANT,    /* Nobody at the cover `name` can answer; empty: at the addressee. */
    WP_STEP_CHOICE,    /* The sender's next further choice is `name`, named at `time_ms`. */
    WP_STEP_COVER,     /* The next round goes to the address `name`, as `cover`. */
    WP_STEP_DELAYED,   /* No device has taken an urgent message in time. */
    WP_STEP_MERGED,    /* The page reached nobody, and is counted in a notice instead of being rerouted. */
    WP_STEP_ENDED,     /* No cover is left. */
    WP_STEP_ALERT,     /* The page's alert key has been reported towards the sender's shard. */
    WP_STEP_INHERITED, /* The replaced pages have gone unanswered for `inherit`; see also `inherits_alarm`. */
    WP_STEP_DEADLINE,  /* A page without a deadline takes on the deadline `start` of an urgent page. */
    WP_STEP_OWNER,     /* `name` has been an `owner` since `time_ms`. Other shards record an awaited one. */
    WP_STEP_SUPERSEDED,   /* A later page has the same alert key. The other shards record this too. */
    WP_STEP_STORED,       /* A page below STAT goes to no further round, but has yet to be opened. */
    WP_STEP_EXHAUSTED,    /* As WP_STEP_STORED, for a page that is only queued and has no successor left. */
    WP_STEP_UNOPENED,     /* The sender was told that nobody has opened the page in time. */
    WP_STEP_OWNER_MISSED, /* Others were told that the owner `name` has not opened this STAT in time. */
    WP_STEP_TEXT_KEPT,    /* An earlier report is open, and whoever gets that report needs this text. */

    /* The outcomes, which the home announces to the other shards. They come last. */
    WP_STEP_OVERDUE,
    WP_STEP_ACKNOWLEDGED, /* By `name` on `device`, as `ack`. A delivery has no device. */
    WP_STEP_CLOSED,       /* The sender `name` closed the page on `device`; empty: an operator did. */
    WP_STEP_RECALLED,     /* The sender took the page back, for the reason in `recall`. */
    WP_STEP_ROUTED,       /* A page below STAT needs no further attention. */
    WP_STEP_RETURNED,     /* The page has reached nobody, because of `refusal`. */

    WP_STEP_KINDS
};

#define WP_STEP_DEADLINE_BITS 20
#define WP_STEP_KIND_BITS 8
static_assert(WP_STEP_KINDS < 1 << WP_STEP_KIND_BITS, "wp_step.kind must hold every kind.");

/* The numbers of the next eight enums are stored. */

/* An acknowledgement is announced only if all earlier acknowledgements have a lower rank. */
enum wp_answer_rank { WP_BY_NOBODY, WP_BY_DELIVERY, WP_BY_COVER, WP_BY_RECIPIENT };

/* How a sender took a message back: a person did, or an integration with an alert key. */
enum wp_recall_reason { WP_RECALL_PERSON, WP_RECALL_CANCELLED, WP_RECALL_REPLACED, WP_RECALL_REASONS };

/* The most that anybody in a round can do with a STAT. */
enum wp_ability : uint8_t { WP_CAN_NOTHING, WP_CAN_RECEIVE, WP_CAN_ANSWER, WP_ABILITY_COUNT };

/* Why an address has a round. A rule set that does not reroute stores only the first. */
enum wp_cover_kind {
    WP_COVER_NAMED,
    WP_COVER_CHOICE,
    WP_COVER_FALLBACK,
    WP_COVER_LAST_RESORT,
    WP_COVER_KINDS
};

/* An owner has acknowledged a STAT and acts on the text, so every replacement must reach the owner. */
enum wp_owner_kind {
    WP_OWNER_EARLIER, /* The owner of an earlier page is only passed on to later pages. */
    WP_OWNER_AWAITED, /* This page stays open until the owner of an earlier page has the text. */
    WP_OWNER_LATE,    /* The owner acknowledged this page too late to change the outcome. */
    WP_OWNER_OPENER,  /* As WP_OWNER_EARLIER, for somebody who has only opened the earlier page. */
    WP_OWNER_KINDS
};

enum wp_listed_reason {
    WP_LISTED_GIVEN,
    WP_LISTED_MEMBER,  /* As a member of the addressed team. */
    WP_LISTED_HOLDER,  /* The role had passed to this person when the sender followed up. */
    WP_LISTED_EXCUSED, /* The person has declined a STAT. */
    WP_LISTED_LATER,   /* The person has an earlier report of the same order. */
    WP_LISTED_COVER,   /* The person had the page as a member, and has now been called as a cover. */
    WP_LISTED_LEFT,    /* The person has left the covering team, and has no other turn. */
    WP_LISTED_REASONS
};

/* Whether somebody is there to do their part of a page. */
enum wp_presence : uint8_t {
    WP_PRESENT,
    WP_OFF_DUTY, /* The person is off duty, has not sent the page since, and does not hold its role. */
    WP_ABSENT,   /* The person has no usable device, or has left. */
    WP_PRESENCES
};

enum wp_forward_end {
    WP_FORWARD_TAKEN,
    WP_FORWARD_DECLINED,
    WP_FORWARD_LATE,
    WP_FORWARD_UNDONE,
    WP_FORWARD_OVERTAKEN, /* The STAT that was open has ended, or the page was taken back. */
    WP_FORWARD_UNTRACKED, /* The reader has only clients that do not report a Take. */
    WP_FORWARD_ENDS
};

struct wp_step {
    enum wp_page_step_kind kind : WP_STEP_KIND_BITS;
    uint8_t round;           /* 0 is the addressee's turn, and n is the nth cover's. */
    bool inherits_alarm : 1; /* A page that this page replaces is overdue. */
    bool is_outdated : 1;    /* This and `crossing` belong to `act`. */
    struct {
        uint8_t crossed : 7;
        bool lost_race : 1;
    } crossing;
    union {
        struct {
            int error;
        } refusal;
        struct {
            bool undone;
        } forward;
        struct {
            int outcome; /* A Wp__RingOutcome. */
        } ring;
        struct {
            uint32_t shard;
        } join;
        struct {
            bool unreached; /* As in wp_page_call. */
        } call;
        struct {
            int32_t shards;
        } expected;
        struct {
            uint16_t shard;
            enum wp_ability ability : 8;
        } report;
        struct {
            int32_t number;
        } next;
        struct {
            uint32_t delay_s;
        } plan;
        struct {
            enum wp_cover_kind kind : 8;
            bool is_desk; /* The address is that of the fallback or the last resort, whatever the kind. */
        } cover;
        struct {
            uint32_t deadline_s; /* 0: none. */
        } start;
        struct {
            uint32_t waited_ms;
        } inherit;
        struct {
            enum wp_owner_kind kind;
        } owner;
        struct {
            enum wp_answer_rank rank;
        } ack;
        struct {
            enum wp_recall_reason reason;
        } recall;
        struct {
            bool by_delivery; /* No device will report, so the delivery counts. */
            bool in_turn;
        } opening;
        struct {
            enum wp_listed_reason reason;
        } listed;
        struct {
            enum wp_forward_end reason;
        } forward_end;
        struct {
            uint32_t tag;
        } link;
        struct {
            uint32_t generation;
        } role;
        struct {
            enum wp_presence kind : 8;
            bool has_work; /* The person has an open part. */
        } presence;
        struct {
            bool is_owed;
        } correction;
        struct {
            bool of_earlier_report; /* Otherwise, this page replaces the reader's page. */
        } reader;
        struct { /* As in wp_page_act. */
            enum wp_act_kind kind : 5;
            enum wp_manner manner : 3;
            uint32_t passing : 2; /* An enum wp_passing, whose count needs a third bit. */
            bool is_hand_over : 1, is_last : 1;
            uint32_t deadline_s : WP_STEP_DEADLINE_BITS;
        } act;
    };
    uint64_t time_ms; /* When the fact came about, in leader time. Recording replaces 0 with the present. */
    /* Recording interns the strings that the kind uses. Until then, NULL stands for an empty string. */
    const char *name;
    union {
        const char *device;
        const char *target;
    };
    union {
        const char *forwarder;
        const char *ring_cause;
        uint64_t seen;
        uint32_t recall_s;
    };
};
static_assert(WP_ACT_KINDS <= 32 && WP_MANNERS <= 8 && WP_PASSINGS <= 4, "wp_step.act must hold every act.");
static_assert(sizeof(struct wp_step) <= 40, "A shard keeps every step of every trace in memory.");

static inline bool wp_step_is_outcome(const struct wp_step *step)
{
    return step->kind >= WP_STEP_OVERDUE;
}

/* Whether the step says that `name` has taken the page. */
static inline bool wp_step_is_take(const struct wp_step *step)
{
    return (step->kind == WP_STEP_ACKNOWLEDGED && step->ack.rank != WP_BY_DELIVERY) ||
           (step->kind == WP_STEP_OWNER && step->owner.kind == WP_OWNER_LATE);
}

/* Whether a timer of the page counts from the step's time. */
static inline bool wp_step_sets_timer(const struct wp_step *step)
{
    return step->kind == WP_STEP_STARTED || step->kind == WP_STEP_COVER || step->kind == WP_STEP_INHERITED ||
           step->kind == WP_STEP_DEADLINE || step->kind == WP_STEP_RESEND_ASKED ||
           step->kind == WP_STEP_FORWARD_OWED || step->kind == WP_STEP_FOLLOW_UP ||
           step->kind == WP_STEP_ACT || (step->kind == WP_STEP_LINK_RECALLED && step->recall_s > 0);
}

static inline bool wp_step_has_forwarder(const struct wp_step *step)
{
    return step->kind == WP_STEP_FORWARDED || step->kind == WP_STEP_FORWARD_OWED ||
           step->kind == WP_STEP_FORWARD_ENDED || step->kind == WP_STEP_FORWARD_RETURNED ||
           step->kind == WP_STEP_LINK_WANTED;
}

#endif
