/* What a page asks its caller to do. The comment of a kind begins with the member of the union that it uses.
 *
 * 1. The caller carries out the effects of an event in order.
 * 2. Some effects raise another event. The caller finishes that one, with all its effects, before it goes on.
 * 3. At most one notice is open at a time, and the event that opens it also closes it. */
#ifndef WP_ROUTER_PAGE_EFFECT_H
#define WP_ROUTER_PAGE_EFFECT_H

#include "router/page/event.h"

enum wp_page_effect_kind {
    WP_DO_STORE,   /* step: the page has recorded it, and it is the next in its trace. */
    WP_DO_CONFIRM, /* The answer, closing or change of people concerned this page. */
    WP_DO_RECEIPT, /* receipt. One with the state REFUSED raises WP_ON_LOST. */
    WP_DO_REVIEW, /* review: raise WP_ON_REVIEW at the end of the entry, after WP_ON_REVIEW_PARTY if named. */

    WP_DO_RAISE,       /* event: for this page. */
    WP_DO_RAISE_ORIGINAL,     /* event: for the original of this resend. */
    WP_DO_SEND,        /* send: a signal for another shard. */
    WP_DO_SEND_PEOPLE, /* send: a signal for each shard of its people, with those people. This shard's is
                          raised. */

    WP_DO_KEEP_TEXT, /* text: unless the page has one already. */
    WP_DO_WITHDRAW,  /* withdraw: remove the page from a mailbox. An undelivered copy raises WP_ON_LOST. */

    WP_DO_COUNT, /* count: the page goes to the fallback or last resort, singly or in a flood's notice. */

    /* These two are for the newest page of its alert key, and may be carried out later in the entry. */
    WP_DO_HAND_OVER,    /* Give it WP_ON_TAKE_OVER. If it confirms, raise WP_ON_TAKEN_OVER. */
    WP_DO_PASS_READERS, /* readers: give it WP_ON_READERS for those of wp_page_reader_since. From the home,
                           also give it WP_ON_OWNERS for the owners who are awaited. */

    WP_DO_NOTICE_OPEN,  /* notice */
    WP_DO_NOTICE_OFFER, /* event: raise it with `has_text`, and with the mailbox's `refusal` unless it has
                           one. */
    WP_DO_NOTICE_QUEUE, /* queue. Each key part that it releases raises WP_ON_NOTE. */
    WP_DO_NOTICE_CLOSE,
};

/* Why somebody gets a notice. */
enum wp_notice_reason {
    WP_NOTICE_OVERDUE,
    WP_NOTICE_DEVICE,
    WP_NOTICE_JOINED,
    WP_NOTICE_ROLE,
    WP_NOTICE_REPLACED
};

struct wp_page_effect {
    enum wp_page_effect_kind kind;
    union {
        struct wp_step step;
        struct {
            const char *user; /* Who gets it. */
            const char *name; /* Whom it is about. */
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
            bool is_merged;
        } count;
        struct {
            uint32_t first, end; /* Indexes of contacts. */
        } readers;
        struct {
            enum wp_notice_reason reason;
            const char *to;               /* The address that it names. */
            const char *missed;           /* As in a call. */
            struct wp_page_people people; /* Their held key parts go with it. */
            bool must_fit; /* It is for one person, and loses the text if their mailbox has no room for that.
                            */
        } notice;
        struct {
            const char *person;
            bool as_message; /* It counts as the message itself, whose sender gets receipts for it. */
        } queue;
    };
};

/* A growing array, which its owner frees. */
struct wp_page_effects {
    struct wp_page_effect *items;
    uint32_t count, capacity;
};

#endif
