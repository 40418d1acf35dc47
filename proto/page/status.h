/* The status of a page: who has which part in it, and which of its texts have been seen. rules.c has the
 * model and an example. summary.h says what the status means for one person.
 *
 * A page's home applies every act in the order of its log, and publishes the result. A device only decodes
 * that result. Nothing here does I/O, reads a clock or allocates. Names are borrowed from the acts.
 *
 * The numbers of the enums are stored, and equal those in page.proto. */
#ifndef WP_PROTO_PAGE_STATUS_H
#define WP_PROTO_PAGE_STATUS_H

#include <stdint.h>

#include "proto/schema.h"

#define WP_PAGE_PARTS_MAX 64U
#define WP_PAGE_TEXTS_MAX 64U
#define WP_ACT_NEW_PARTS_MAX 2U /* One act adds at most so many parts, and one text. */
#define WP_HAND_OVER_S 1800U
#define WP_PAGE_SETTLE_MS UINT64_C(43200000)

enum wp_side { WP_SIDE_READER, WP_SIDE_ASKER, WP_SIDE_ANSWERER, WP_SIDES };

/* A part is open while it is ASKED or TAKEN. The sender's part begins as TAKEN. */
enum wp_part_state {
    WP_PART_GIVEN,
    WP_PART_ASKED,
    WP_PART_TAKEN,
    WP_PART_DONE,
    WP_PART_DECLINED,
    WP_PART_RELIEVED,
    WP_PART_STATES
};

enum wp_act_kind {
    /* By a person. Each also reports the texts in `seen`, and may carry a text. */
    WP_ACT_OPEN,
    WP_ACT_WRITE,
    WP_ACT_TAKE,
    WP_ACT_DECLINE,
    WP_ACT_DONE,
    WP_ACT_THANK,
    WP_ACT_FORWARD,
    WP_ACT_HIDE,
    WP_ACT_LEAVE, /* The home no longer tracks the page. No later act changes the status. */

    /* What the cluster knows. */
    WP_ACT_ASK,     /* The turn of `person` has come, as the addressee or as a cover. */
    WP_ACT_HOLDER,  /* The page goes to `person` as the holder of its role. */
    WP_ACT_GONE,    /* `person` is off duty, or has no device left. */
    WP_ACT_BACK,    /* That is no longer so. */
    WP_ACT_OVERDUE, /* A STAT has begun to escalate. */
    WP_ACT_CLOSE,   /* An open STAT was closed. */
    WP_ACT_RECALL,  /* The writer has taken back the text `tag`. */
    WP_ACT_TIME,    /* The time has reached wp_page_status_due_ms. */
    WP_ACT_KINDS
};

enum wp_manner {
    WP_MANNER_NO_TEXT,
    WP_MANNER_NORMAL,     /* It sounds like its page, and the other side has to see it. */
    WP_MANNER_QUIET,      /* It rings nobody, reopens nothing, and nobody has to see it. */
    WP_MANNER_URGENT,     /* As NORMAL, but it sounds urgent and has a deadline. */
    WP_MANNER_NOTE,       /* As QUIET, but it rings whoever has an open part. */
    WP_MANNER_CORRECTION, /* From level 7: the sender's text replaces the heading (correction.h). */
    WP_MANNERS
};

enum wp_passing {
    WP_PASS_OWN_PART,
    WP_PASS_ADD,       /* An asker adds another. */
    WP_PASS_INSTEAD,   /* An asker asks somebody instead of the present answerers. */
    WP_PASS_FOR_ASKER, /* An answerer passes on the part of an asker who has gone. */
    WP_PASSINGS
};

/* Why the page needs somebody's attention although nobody has written to them. */
enum wp_page_alert {
    WP_PAGE_ALERT_OVERDUE = 1U << 0,        /* Nobody has the urgent page or STAT in time. */
    WP_PAGE_ALERT_DECLINED = 1U << 1,       /* Everybody who was asked has said Can't. */
    WP_PAGE_ALERT_UNSEEN = 1U << 2,         /* An Urgent text of this side was not seen in time. */
    WP_PAGE_ALERT_GONE = 1U << 3,           /* The other side has gone, and has left work. */
    WP_PAGE_ALERT_NOT_TAKEN_OVER = 1U << 4, /* Nobody has a hand-over in time. */
};

struct wp_page_act {
    enum wp_act_kind kind;
    enum wp_manner manner;
    enum wp_passing passing;
    bool is_hand_over; /* The forward is part of a change of shift. */
    bool is_last;      /* With this DECLINE or HIDE, no member of the addressed team is left to answer. */
    bool is_desk;      /* This ASK is a STAT's turn at the fallback or the last resort. */
    /* These three are as in wp_page_text. An act without a text can be outdated, and a Take can cross. */
    bool is_outdated, lost_race;
    uint8_t crossed;
    const char *person;
    /* The reader of a forward. For any other act with a text, the present holder of the page's role, or NULL.
     * For the RECALL of a forward, its reader if they have been asked again since. */
    const char *target;
    uint64_t seen; /* A bit for each text that the person has opened, by its index. */
    uint64_t time_ms;
    uint32_t tag;        /* Of its text. */
    uint32_t deadline_s; /* For whatever the act makes due; 0: none. See wp_act_deadline_s. */
};

struct wp_page_part {
    const char *name;      /* A person, or the addressed team for all its members without a part. */
    const char *forwarder; /* Who waits for this person to take a forward, or NULL. */
    uint64_t time_ms;      /* When `state` last changed. */
    uint64_t due_ms;       /* With `forwarder`: the forward's deadline. */
    uint64_t opened_ms;    /* When the person first opened the page since being asked, or 0. */
    uint64_t seen;         /* As in wp_page_act. */
    /* These four are numbers of the status, or 0. */
    uint32_t turn;        /* When a person's act asked this one. Whoever the cluster asks has turn 0. */
    uint32_t ended_at;    /* When somebody else ended the part. */
    uint32_t relieved_by; /* The turn of the person who took the part over. */
    uint32_t alerted_at;  /* When `alerts` last gained a bit. */
    uint32_t alerts;      /* Bits of enum wp_page_alert. */
    enum wp_side side;
    enum wp_part_state state;
    /* This and the next three describe the last forward to the person. */
    enum wp_part_state prior_state; /* What a recall of that forward restores. */
    enum wp_passing passing;
    bool is_hand_over, is_late;
    bool is_holder; /* The person has the part for the page's role, and not by name. */
    bool is_hidden, has_opened, has_taken, has_gone;
    bool asks_too;    /* An asker has passed their own part to this answerer, who had the page already. */
    bool is_desk;     /* The person has a STAT for the fallback or last resort, which finds somebody else. */
    bool owes_thanks; /* An answerer has written since this asker last wrote or thanked. */
    bool owes_correction; /* The person has acted on an earlier heading, and has to open the present one. */
};

struct wp_page_text {
    const char *writer;
    uint64_t time_ms, due_ms;
    uint32_t tag;
    uint32_t number; /* Of the status that it made. */
    enum wp_side side;
    enum wp_manner manner;
    bool is_answer; /* Its writer was an answerer at the time. */
    bool is_seen;   /* Or nobody has to see it. */
    bool is_late, is_recalled;
    /* From level 7. */
    const char *reader; /* To whom the text forwards the page, or NULL. */
    uint8_t crossed;    /* The text that its writer had not seen, as its index plus 1; or 0. */
    bool lost_race;     /* A colleague had taken the page, and its writer did not know. */
    bool is_outdated;   /* It belongs to a heading that has been corrected. */
    bool awaits_answer; /* It is an asker's Urgent text, and no answer or Take has followed. */
};

struct wp_page_status {
    const char *sender, *address;
    struct wp_page_part *parts; /* The caller owns both arrays. */
    struct wp_page_text *texts;
    uint64_t due_ms;     /* When a person's urgent page is overdue; 0: never. */
    uint64_t changed_ms; /* When a person last did more than open the page, or the page became settled. */
    uint32_t part_count, part_capacity;
    uint32_t text_count, text_capacity;
    uint32_t number;      /* Grows with each act that is applied. */
    uint32_t finished_at; /* The number at which an answerer last finished, or the page last ended; or 0. */
    uint32_t level;       /* The feature level whose rules the page has for its whole life; 0: level 6. */
    Wp__Lane lane;
    bool from_system;
    bool climbs;     /* Rule 5 applies to the page. */
    bool is_touched; /* Devices cannot tell the status from the page and its receipts alone. */
    bool was_taken;  /* An answerer has taken or finished the page at some time. */
    bool has_answer; /* An answerer has written or finished, and nobody new was asked since. */
    bool is_overdue;
    bool is_ended;  /* An asker, an operator or the time has ended every part. */
    bool was_ended; /* The same at some time, even if the page has gone on since. */
    bool is_homeless;
};

enum wp_act_verdict {
    WP_ACT_APPLIES,
    WP_ACT_OVERTAKEN, /* The act is void. wp_act_void says what is left of it. */
    WP_ACT_NO_ROOM,   /* The page has too many parts or texts. */
};

/* Why an act is void. The numbers are stored. */
enum wp_void_reason {
    WP_VOID_NONE,
    WP_VOID_PART_ENDED,  /* Somebody else has taken over or ended the person's part since. */
    WP_VOID_UNREAD_TEXT, /* The other side has written something that the person had not opened. */
    WP_VOID_CORRECTED,   /* The person has finished or hidden a heading that has been corrected. */
    WP_VOID_NOT_ASKED,   /* A Can't of somebody who is no longer asked. */
    WP_VOID_NOT_ASKER,   /* A Thanks of somebody who does not wait for the answer. */
    WP_VOID_BAD_TARGET,  /* The reader of a forward cannot have that part. */
    WP_VOID_OWN_WORK,    /* A Hide of work that nobody shares. */
    WP_VOID_REASONS
};

static inline bool wp_page_has_level_7(const struct wp_page_status *status)
{
    return status->level >= 7;
}

/* For the rules: the text is due after the act's deadline, if the act has one. */
static inline void wp_text_deadline_set(struct wp_page_text *text, const struct wp_page_act *act)
{
    text->is_late = false;
    text->due_ms = 0;
    if (act->deadline_s > 0) {
        text->due_ms = act->time_ms + act->deadline_s * UINT64_C(1000);
    }
}

/* Gives the sender and an addressed team their parts. The caller has set `sender`, `address`, `lane`,
 * `level`, `from_system`, `climbs` and the arrays. `deadline_s` is the policy for urgent pages, or 0. */
void wp_page_status_begin(struct wp_page_status *status, uint64_t time_ms, uint32_t deadline_s);
/* Sets `crossed` and `lost_race`, after `is_outdated`. `shown` has a bit for each text that the person's
 * device has displayed. */
void wp_act_crossing_find(
    const struct wp_page_status *status, struct wp_page_act *act, uint64_t shown, uint32_t basis);
/* Whether a person's act still applies. `basis` is the number of the status that the person had. */
enum wp_act_verdict wp_page_status_judge(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis);
/* Why wp_page_status_judge finds the act overtaken, or WP_VOID_NONE. */
enum wp_void_reason wp_act_void_reason(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis);
/* What is to be applied in place of an overtaken act: its text, or for a forward only the opening. */
struct wp_page_act wp_act_void(struct wp_page_act act);
/* The arrays must have room for what one act adds, or be at their maximum. A person's act must have been
 * judged, unless it is an OPEN, or a TAKE or DECLINE without a text. */
void wp_page_status_apply(struct wp_page_status *status, const struct wp_page_act *act);

/* Whom the act would ask for the first time or anew, so that they need the page's texts; or NULL. */
const char *wp_page_status_newcomer(const struct wp_page_status *status, const struct wp_page_act *act);
/* The deadline that the act is to have, from the policies for STATs and urgent pages. */
uint32_t wp_act_deadline_s(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t stat_s, uint32_t urgent_s);
/* When the status next needs WP_ACT_TIME; UINT64_MAX: never. */
uint64_t wp_page_status_due_ms(const struct wp_page_status *status);

#endif
