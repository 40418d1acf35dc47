/* Commands, mailboxes, timers and other shards all affect a page. Each such input is an event, so that
 * replicas and tests drive the page in the same way. For example, Omar's phone stores a STAT
 * (WP_ON_DELIVERED), and Omar acknowledges (WP_ON_ANSWER) before the deadline (WP_ON_TIME).
 *
 * 1. The comment of each kind begins with the union member that the kind uses.
 * 2. An event's names are borrowed until all effects of the event are carried out. */
#ifndef WP_ROUTER_PAGE_EVENT_H
#define WP_ROUTER_PAGE_EVENT_H

#include "router/page/party.h"
#include "router/page/step.h"
#include "router/page/world.h"

enum wp_page_event_kind {
    /* From this shard's commands and mailboxes. */
    WP_ON_REJECTED,        /* rejected: a submit of the message was refused. */
    WP_ON_ACCEPTED,        /* accepted */
    WP_ON_TEXT_HELD,       /* Any text is now held, so the page can go to a role's holder. */
    WP_ON_TEXT_ARRIVED,    /* This shard had no text so far, and has just been given one. */
    WP_ON_DELIVERED,       /* delivered */
    WP_ON_LOST,            /* lost: an accepted copy expired or was refused. */
    WP_ON_ANSWER,          /* answer: a person acknowledges or declines. */
    WP_ON_OPENED,          /* opened */
    WP_ON_LINK,            /* link: at the home, with `message`. */
    WP_ON_LINK_RECALLED,   /* link: at the home. */
    WP_ON_FORWARD,         /* forward */
    WP_ON_ACT,             /* deed: at the home of a decided page, with its text in `message`. */
    WP_ON_CLOSE,           /* close */
    WP_ON_RECALL,          /* recall: at the home. */
    WP_ON_INHERIT,         /* inherit: at the home; the page replaces an unanswered page. */
    WP_ON_SUPERSEDED,      /* superseded: at the home; a later page has the same alert key. */
    WP_ON_TAKE_OVER,       /* inherit: at the home; an earlier STAT is handed over to this page. */
    WP_ON_TAKEN_OVER,      /* inherit: at the home; a later STAT has confirmed this hand-over. */
    WP_ON_READERS,         /* people: at the home; they have had an earlier text since the call's time. */
    WP_ON_OWNERS,          /* people: at the home; they have acknowledged an earlier page. */
    WP_ON_TIME,            /* The time has reached wp_page_due_ms. */
    WP_ON_TIME_LOST,       /* time_lost: nobody knows how much time has passed since then. */
    WP_ON_EVICT,           /* The page is about to be dropped, for room or for age. */
    WP_ON_DEVICES_CHANGED, /* party */
    WP_ON_PRESENCE,        /* presence: the person may have gone or come back, or has had a status. */
    WP_ON_STRANDED,        /* party: the person has lost the last device, with the page unopened. */
    WP_ON_TEAM_CHANGED,    /* team */
    WP_ON_HOLDER_CHANGED,  /* hand_over */
    WP_ON_NOTE,            /* step: a fact to record, which calls for no decision. */

    /* These events come at the end of an entry with a WP_DO_REVIEW. */
    WP_ON_REVIEW_PARTY, /* party */
    WP_ON_REVIEW,

    /* Signals, from the page of the same message on this or another shard. */
    WP_ON_STEP,          /* step: a report to the home, an outcome from the home, or a forward. */
    WP_ON_TEXT,          /* The signal only brings `text`. */
    WP_ON_CALL_COVER,    /* cover: at the shard of the cover's address. */
    WP_ON_CALL_PEOPLE,   /* people: they are covers. */
    WP_ON_ADD_PEOPLE,    /* people: they have joined the addressed team, or hold the addressed role. */
    WP_ON_REMOVE_PEOPLE, /* people: they have left the team or role of the call. */
    WP_ON_ADD_READERS,   /* people: as WP_ON_READERS, at their shard. */
    WP_ON_LINK_COPY,     /* people: one person, who is to get `message`. */
    WP_ON_LATER_READERS, /* people: at the home, from an earlier report's; they have that report. */
    WP_ON_INFORM, /* people: none at the shard of the call's address, and then that address's people. */

    /* A resend raises these events for the original page. */
    WP_ON_RESEND_ACCEPTED,  /* party */
    WP_ON_RESEND_DELIVERED, /* delivered */
    WP_ON_RESEND_ANSWERED,  /* answer, with `rank` set */

    /* From the page to itself, for what must wait until earlier effects are carried out. */
    WP_ON_COVER_CALLED,    /* cover: all the cover's people have been called. */
    WP_ON_COVER_TURN,      /* turn: the person is to get the open notice. */
    WP_ON_COVER_OFFERED,   /* turn */
    WP_ON_HOLDER_TURN,     /* turn: the person holds the role, and the home awaits this shard. */
    WP_ON_HOLDER_SERVED,   /* party */
    WP_ON_MESSAGE_TURN,    /* turn: the person is to get a role's message. */
    WP_ON_MESSAGE_OFFERED, /* turn */
    WP_ON_NOTICE_TURN,     /* party: no resend has come in time. */
    WP_ON_NOTICE_OFFERED,  /* turn */
    WP_ON_READER_TURN,     /* turn: the person has had an earlier text. */
    WP_ON_READER_OFFERED,  /* turn */
    WP_ON_FORWARD_TURN,    /* step: a WP_STEP_FORWARD_OWED whose reader lives on the home's shard. */
    WP_ON_HOLDER_REVIEW,   /* A role's message has been queued, and the holder may have changed meanwhile. */
    WP_ON_NOTICE_QUEUED,   /* party */
    WP_ON_TEXT_TURN,       /* party: the person had only a notice when the text arrived. */
    WP_ON_TEXT_OFFERED,    /* turn */

    WP_PAGE_EVENT_KINDS
};

enum wp_page_answer_kind {
    WP_ANSWER_ACKNOWLEDGE,
    WP_ANSWER_ACKNOWLEDGE_NOTICE, /* The page itself concludes this from a plain acknowledgement. */
    WP_ANSWER_DECLINE,
    WP_ANSWER_UNOPENED, /* The device reports a key part that does not open. The turn goes on. */
};

struct wp_page_answer {
    enum wp_page_answer_kind kind;
    const char *person, *device;
    uint64_t device_created_ms; /* 0: the device is gone. */
    bool opened;                /* The device reports having shown the text. */
    bool cannot_say;            /* The device runs release 0.2.0, which never sets `opened`. */
    enum wp_answer_rank rank;
};

/* A person's act, and what comes with it. */
struct wp_page_deed {
    struct wp_page_act act;
    const char *device;
    struct wp_page_people sent_to;    /* Addresses that the writer has served. */
    const Wp__RecordLink *enclosures; /* For the act's newcomer. */
    size_t enclosure_count;
    uint64_t enclosed;  /* A bit for each link that is among them. */
    bool is_unrecorded; /* The act would change nothing, and the page has too many acts to record it. */
};

struct wp_page_event {
    enum wp_page_event_kind kind;
    bool from_peer;             /* The event is a signal from another shard. */
    const Wp__RecordHeld *text; /* What such a signal brings, or NULL. */
    const Wp__RecordLink *message;
    union {
        struct {
            int error;
        } rejected;
        struct {
            const char *person; /* A recipient on this shard. NULL: they follow, or live elsewhere. */
            uint64_t time_ms;
            Wp__Choice *const *choices; /* The sender's further choices. */
            size_t choice_count;
        } accepted;
        struct {
            const char *person, *device;
            bool is_notice;
        } delivered;
        struct {
            const char *person;
            int error; /* WP_OK: the copy expired. */
        } lost;
        struct wp_page_answer answer;
        const struct wp_page_deed *deed;
        struct {
            const char *by, *to;
            bool undone;
            uint64_t brought; /* A bit for each link that the forwarder has passed on. */
            bool is_correction;
        } forward;
        struct {
            const char *person;
            bool is_link; /* The person has opened the link with this tag, and not the page. */
            uint32_t tag;
        } opened;
        struct {
            const char *writer;
            struct wp_page_people sent_to; /* Addresses that the writer has served. */
            uint32_t tag;
            uint32_t version; /* Of the list for which the key parts were made. */
            bool is_follow_up;
            const char
                *awaited; /* The only person whose opening of the follow-up counts; NULL or "": any taker. */
        } link;
        struct {
            const char *sender, *device; /* NULL: an operator closes the page. */
        } close;
        struct {
            enum wp_recall_reason reason;
        } recall;
        struct {
            uint64_t since_ms;
            bool overdue;
            bool for_people, capable; /* These flags describe the earlier STAT. */
        } inherit;
        struct {
            bool later_lacks_text; /* Nobody can read the later page. */
            bool stays;            /* The page passes on readers and owners, but does not end yet. */
        } superseded;
        struct {
            uint64_t before_ms;
        } time_lost;
        struct {
            const char *person;
        } party;
        struct {
            const char *person;
            enum wp_page_work work;
        } presence;
        struct {
            const char *address;
            uint64_t created_ms;
            struct wp_page_people people;
            bool joined; /* Otherwise they have left. */
        } team;
        struct {
            const char *address;
            const Wp__RecordRole *role; /* With its new holder, if any. */
            const char *former;         /* Empty: nobody. */
        } hand_over;
        struct wp_step step;
        struct {
            struct wp_page_call call;
            int32_t number; /* The cover's place in the chain. */
            int32_t shards; /* After the call: so many shards will report. */
            bool notified;  /* After the call: the cover's people are assumed to have the notice. */
        } cover;
        struct {
            struct wp_page_call call;
            struct wp_page_people list;
            bool only_opened; /* These owners have not taken the earlier page. */
        } people;
        struct {
            struct wp_page_call call;
            const char *person;
            int refusal;   /* After the offer: why the person cannot get the notice. */
            bool has_text; /* After the offer: the notice has the text for some device. */
        } turn;
    };
};

#endif
