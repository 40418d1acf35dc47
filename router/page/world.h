/* A page's decisions depend on the time, the policies and the staff, but the rules must also run without a
 * router. The world is the page's only access to those facts. For example, when a STAT to Omar is overdue,
 * the page asks the view for Omar's cover. A router answers from the shard, and a test from a small model.
 *
 * 1. The view only reads, and knows the users, teams, roles and covers of one shard.
 * 2. Names from the view are borrowed until all effects of the event are carried out. */
#ifndef WP_ROUTER_PAGE_WORLD_H
#define WP_ROUTER_PAGE_WORLD_H

#include <stddef.h>
#include <stdint.h>

#include "proto/schema.h"
#include "router/page/step.h"
#include "router/state/tables/intern.h"

/* A list of usernames. A list of one needs no array. */
struct wp_page_people {
    size_t count;
    char *const *many;
    char *one;
};

static inline struct wp_page_people wp_page_people_one(const char *person)
{
    return (struct wp_page_people){.count = 1, .one = wp_lend_text(person)};
}

/* The result may point into `people`. */
static inline char *const *wp_page_people_names(const struct wp_page_people *people)
{
    if (people->many) {
        return people->many;
    }
    return &people->one;
}

/* An address that somebody has named. Whoever took over the name later is not meant. */
struct wp_page_target {
    const char *address; /* Empty: nobody. */
    uint64_t named_ms;
};

/* The numbers are sent between shards. */
enum wp_call_reason : uint8_t {
    WP_CALL_TURN,             /* Or, for readers, a replacement. */
    WP_CALL_LATER_REPORT,     /* They have an earlier report of the same order. */
    WP_CALL_OWNER_MISSED,     /* The owner in `missed` has not opened a correction. */
    WP_CALL_FORWARD_STRANDED, /* The reader in `missed` has not taken a forward, whose writer has no device.
                               */
    WP_CALL_STRANDED,         /* The person in `missed` has not opened the page, and has no usable device. */
    WP_CALL_SENDER_CHECK,     /* Only to the sender, who is being warned. Nobody is told of this call. */
    WP_CALL_SENDER_GONE,      /* The sender has no usable device on which to read that warning. */
    WP_CALL_AFTER_END,        /* The page has ended, and its status asks the role's new holder. */
    WP_CALL_EARLIER_TAKER,    /* As WP_CALL_LATER_REPORT, and a correction is owed to them as takers. */
    WP_CALL_EARLIER_OPENER,   /* The same for people who have only opened the earlier report. */
    WP_CALL_TAKEN_BACK, /* Nobody has taken a STAT since the recall of a forward left it without a taker. */
    WP_CALL_REASONS
};

/* A call asks the people of an address to take part in one round. */
struct wp_page_call {
    const char *address;
    uint64_t named_ms; /* Whoever took over a name later is not meant. */
    uint8_t round;
    enum wp_call_reason reason;
    bool wakes;      /* For a link: the people's phones are woken. */
    bool keeps_text; /* For a later report: the earlier page is open, and may bring further readers. */
    /* Below STAT, the people get a notice with the text instead of the message. The sender's final receipt
     * comes from another round, and there must be no second one. */
    bool as_notice;
    bool unreached; /* The notice of a STAT says that the STAT has reached nobody. */
    /* Lists the owners whom the page has not reached, separated by commas; or is NULL or "". If the page has
     * reached nobody, the first name is empty, and stands for the addressee. */
    const char *missed;
    /* For a link that an act has brought or sends. */
    struct {
        uint8_t lane;      /* A Wp__Lane. The copy is queued in this lane at least, even if it is quiet. */
        bool has_receipts; /* The copy counts as the message, so its writer hears how it ends. */
        bool is_enclosure; /* The message is a forwarder's copy, and no link of the page. */
        bool is_hand_over; /* It passes the page on at a change of shift, and raises no alarm. */
        uint8_t correction_ring; /* For a correction, an enum wp_correction_ring, which can void `wakes`. */
        bool is_stat;            /* The wake-up sounds like a STAT's. */
    } copy;
};

enum wp_page_user_kind {
    WP_PAGE_USER_UNKNOWN,
    WP_PAGE_USER_UNDECIDED, /* The user has never had a device. */
    WP_PAGE_USER_INTEGRATION,
    WP_PAGE_USER_PERSON,
};

struct wp_page_user {
    enum wp_page_user_kind kind;
    bool deactivated;
    bool can_acknowledge;   /* On some usable device. */
    bool reports_pages;     /* Some usable device reports which pages are opened and taken. */
    bool has_older_device;  /* Some usable device has a prekey, and sends no acts. */
    bool has_other_device;  /* A further device is usable besides `device`. */
    bool is_on_shift;       /* The newest usable device is a shift device. */
    bool awaits_device;     /* No device is usable, and the history keeps messages for the next one. */
    bool has_prekey;        /* A sender can start a session with some usable device. */
    bool device_has_prekey; /* With `device` itself. */
    uint64_t reused_ms;     /* When the name passed to this user; 0: the name was never reused. */
    const char *device;     /* The newest usable one, since an older one may lie in a drawer; or NULL. */
    uint64_t device_created_ms;
};

struct wp_page_team {
    bool exists, is_group, had_person;
    struct wp_page_people members;
};

struct wp_page_covers {
    struct wp_page_target chosen;    /* By the person, when going off duty. */
    struct wp_page_target standing;  /* By an operator. */
    struct wp_page_target in_effect; /* The first of the two who has not left. */
};

struct wp_page_view {
    /* Returns the shard of a user, team or role. The name has no sigil. */
    uint32_t (*shard_of)(void *context, const char *name);
    struct wp_page_user (*user)(void *context, const char *name);
    /* The members are borrowed only until the next call. WP_OK or WP_E_NOMEM. */
    int (*team)(void *context, const char *name, struct wp_page_team *ret_team);
    bool (*is_member)(void *context, const char *team, const char *person);
    /* The members who joined after this epoch of the team. They replace the members that `team` returned. */
    int (*newcomers)(void *context, const char *team, uint64_t epoch, struct wp_page_people *ret_people);
    /* Returns NULL if there is none. */
    const Wp__RecordRole *(*role)(void *context, const char *name);
    struct wp_page_covers (*covers)(void *context, const char *address);
    /* Whether this page holds a key part for the person's newest usable device, or with `awaits_device` for
     * the next device. */
    bool (*has_key_part)(void *context, const char *person);
    /* Whether the page, a resend or a notice is queued for the newest usable device, which the person must
     * have. */
    bool (*is_queued)(void *context, const char *person);
    /* The same for a resend alone. */
    bool (*is_resend_queued)(void *context, const char *person);
    /* Whether the linked message has a key part for the newest usable device, which the person must have. */
    bool (*opens)(void *context, const Wp__RecordLink *message, const char *person);
    /* Whether this shard has lately passed on so many of the sender's pages that further ones are counted.
     * Pages of a backlog have an allowance of their own. */
    bool (*is_flooded)(void *context, const char *sender, bool is_backlog);
    enum wp_presence (*presence)(void *context, const char *person);
};

struct wp_page_world {
    uint64_t now_ms; /* Leader time. */
    uint32_t shard, shard_count;
    uint32_t deadline_s;     /* For new pages; 0: none. */
    const char *last_resort; /* Empty: none. */
    struct wp_page_target fallback;
    uint32_t urgent_deadline_s; /* For new pages; 0: none. */
    uint64_t ring_ms;           /* How long an overdue STAT follows a team or role; 0: without end. */
    bool reroutes_unopened;     /* Every urgent page of a system goes onward until it is opened. */
    bool has_original;          /* The page is a resend whose original is on this shard. */
    bool holds_text;            /* This shard holds the page's text, as of the start of the event. */
    struct wp_intern *names;    /* This pool holds the names that pages keep, and must outlive the pages. */
    const struct wp_page_view *view;
    void *context;
};

#endif
