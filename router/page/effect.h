/* A page does no I/O, so that tests can explore every order of events. The page returns effects for the
 * caller to carry out instead. For example, when Omar acknowledges Ann's STAT, the effects store the step and
 * queue Ann's receipt. The comment of each kind begins with the union member that the kind uses.
 *
 * 1. The caller carries out the effects of an event in order.
 * 2. Some effects raise another event. The caller finishes that event and that event's effects first.
 * 3. At most one notice is open at a time, and one event both opens and closes the notice. */
#ifndef WP_ROUTER_PAGE_EFFECT_H
#define WP_ROUTER_PAGE_EFFECT_H

#include "router/page/event.h"

enum wp_page_effect_kind {
    WP_DO_STORE,   /* step: append this recorded step to the page's trace. */
    WP_DO_CONFIRM, /* The answer, closing or change of people concerned this page. */
    WP_DO_RECEIPT, /* receipt. One with the state REFUSED raises WP_ON_LOST. */
    WP_DO_REVIEW, /* review: raise WP_ON_REVIEW at the end of the entry, after WP_ON_REVIEW_PARTY if named. */

    WP_DO_RAISE,          /* event: for this page. */
    WP_DO_RAISE_ORIGINAL, /* event: for the original of this resend. */
    WP_DO_SEND,           /* send: a signal for another shard. */
    WP_DO_SEND_PEOPLE,    /* send: signal each shard's people to that shard, or raise the signal here. */

    WP_DO_KEEP_TEXT, /* text: unless the page has one already. */
    WP_DO_WITHDRAW,  /* withdraw: remove the page from a mailbox. An undelivered copy raises WP_ON_LOST. */

    WP_DO_COUNT, /* count: the page goes to the fallback or last resort, singly or in a flood's notice. */

    /* The next two go to the newest page of the alert key, and may be carried out later in the entry. */
    WP_DO_HAND_OVER,    /* Give that page WP_ON_TAKE_OVER. On confirmation, raise WP_ON_TAKEN_OVER. */
    WP_DO_PASS_READERS, /* readers: give that page WP_ON_READERS for the people of wp_page_reader_since, and
                           WP_ON_OWNERS for those of wp_page_owner_since. */

    WP_DO_LINK_KEEP,   /* link: keep the event's message under this number. */
    WP_DO_LINK_SEND,   /* link: give the event, with the message of this number, to its person's shard. For a
                          later report, give the event to that report's home. */
    WP_DO_LINK_QUEUE,  /* link: queue the event's message for its person or, if recalled, withdraw it. */
    WP_DO_LINK_WARN,   /* link: tell the sender that the event's `party` has not opened this message. */
    WP_DO_LINK_REFUSE, /* link: tell the writer of the event's message that its person cannot get it. */
    WP_DO_RECIPIENT,   /* recipient: the writer of the act's text gets receipts for this person. */
    WP_DO_INFORM,      /* inform */

    WP_DO_NOTICE_OPEN,  /* notice */
    WP_DO_NOTICE_OFFER, /* event: raise with `has_text`, and with the mailbox's `refusal` if none is set. */
    WP_DO_NOTICE_QUEUE, /* queue. Each released key part raises WP_ON_NOTE. */
    WP_DO_NOTICE_CLOSE,
};

/* Why somebody gets a notice. */
enum wp_notice_reason {
    WP_NOTICE_OVERDUE,
    WP_NOTICE_DEVICE,
    WP_NOTICE_JOINED,
    WP_NOTICE_ROLE,
    WP_NOTICE_REPLACED,
    WP_NOTICE_LATER
};

struct wp_page_effect {
    enum wp_page_effect_kind kind;
    union {
        struct wp_step step;
        struct {
            const char *user; /* This user gets the receipt. */
            const char *name; /* The receipt is about this user, team or role. */
            Wp__ReceiptState state;
            int error;
        } receipt;
        struct {
            const char *person; /* Interned, or NULL. */
        } review;
        struct wp_page_event event;
        struct {
            struct wp_page_event event;
            uint32_t shard; /* Only for WP_DO_SEND. */
            bool with_text;
        } send;
        const Wp__RecordHeld *text;
        struct {
            const char *person;
            bool spare_text; /* Only notices go. The recall that follows takes the place of the text. */
        } withdraw;
        struct {
            bool is_merged, is_backlog;
        } count;
        struct {
            uint32_t first, end; /* Indexes of contacts. */
        } readers;
        struct {
            enum wp_notice_reason reason;
            const char *to;               /* The notice names this address. */
            const char *missed;           /* As in a call. */
            struct wp_page_people people; /* The notice carries these people's held key parts. */
            bool must_fit; /* The notice is for one person, and omits a text that does not fit the mailbox. */
        } notice;
        struct {
            const char *person;
            bool as_message; /* The notice counts as the message, so the sender gets receipts. */
        } queue;
        struct {
            struct wp_page_event event;
            uint32_t number; /* The link's place in the list. */
            int refusal;
        } link;
        const char *recipient; /* Interned. */
        struct {
            const char *person;
            struct wp_page_call call;
        } inform;
    };
};

/* A growing array. The caller frees `items`. */
struct wp_page_effects {
    struct wp_page_effect *items;
    uint32_t count, capacity;
};

#endif
