/* What people, systems and the operator have done. The oracles judge the screens by these facts, which know
 * nothing of what the cluster or a device has concluded. A set of people has one bit for each person. */
#ifndef WP_SIM_PHONES_FACTS_H
#define WP_SIM_PHONES_FACTS_H

#include <jansson.h>
#include <stdint.h>

#include "proto/uuid.h"

/* Something that a person or a system has written. A SIM_POST_HEADING is a correction that stays on its page.
 */
struct sim_post {
    char label[32]; /* Its name in the story, or empty. */
    char id[WP_UUID_TEXT_SIZE];
    char text[256];
    char writer[16];
    char to[64]; /* "@omar", "#icu" or "%cardio"; for a forward its reader, and for a reply empty. */
    char lane[8];
    enum { SIM_POST_FIRST, SIM_POST_REPLY, SIM_POST_FORWARD, SIM_POST_HEADING } kind;
    struct sim_post *page; /* What it replies to or forwards. A first post names itself. */
    uint64_t written_us;
    uint32_t openers;        /* Who has opened it. */
    uint32_t readers;        /* Who has opened its text, and not only a notice of it. */
    uint32_t recall_openers; /* Who has opened it as withdrawn. */
    uint32_t responders;     /* Who has opened it, and then answered, taken or finished its page. */
    uint32_t receivers;      /* On whose phones it has been. */
    uint64_t follows;  /* A bit for each earlier post of its page, by age, that its writer had opened. */
    uint64_t has_read; /* The same for those whose text its writer had opened. */
    uint64_t knows;    /* The same for those that had been on a phone of its writer. */
    const struct sim_post
        *heading;            /* Of a reply: the page or correction that its writer saw when she began. */
    bool has_response;       /* Somebody is or was among `responders`. */
    uint32_t former_readers; /* Who had lost its page, through a withdrawn forward, when it was written. */
    bool is_linked;          /* Its writer's phone has reported that the cluster has it. */
    bool is_withdrawn;
    bool is_to_named; /* It forwards the page to somebody who was named for it already. */
    bool is_own_part; /* It forwards its writer's own part. */
    bool is_hand_over;
    bool is_by_stranger; /* Its writer has the page from a forward that was withdrawn, or that nobody made. */
    bool is_askers;      /* Its writer's screen showed them on the asking side. */
    enum { SIM_TEXT_ASIDE, SIM_TEXT_NORMAL, SIM_TEXT_URGENT } weight; /* Nobody has to see an aside. */
    uint32_t awaited; /* Who had taken the page, as its writer's screen said. */

    /* The rest is only for a first post. */
    bool is_from_system;
    bool has_level_7;
    const struct sim_post *draft_headings[32]; /* By the number of each person's bit. */
    bool is_announcement;
    bool was_vacant; /* At some time, nobody but its sender has held its role. */
    char alert_key[32], link_key[32];
    struct sim_post *correction; /* The next page with its alert key. */
    uint32_t named;              /* Who may get its texts. */
    uint32_t named_twice;        /* Who has it through more than one forward, or through its address. */
    uint32_t removed;     /* Who has since been removed from its group, and may get nothing more of it. */
    uint32_t takers;      /* Who has tapped Take or Done. */
    uint32_t dropped;     /* Who had it only through a forward that was withdrawn. */
    uint32_t unforwarded; /* To whom a forward of it was withdrawn, even if they may get it in another way. */
    char second_id[WP_UUID_TEXT_SIZE]; /* If it was sent under another ID after a long time offline. */
    uint32_t noticed; /* Who has since got a notice of a system's page that does not say which page it is. */
    uint32_t actors;  /* Who has tapped any button, or written. */
    uint32_t finishers; /* Who has tapped Done, Thanks or Hide, or closed the page. */
    uint32_t decliners; /* Who has tapped Can't. */
    uint32_t forwarded; /* To whom anybody has forwarded it. */
    /* Acts cross, so somebody can be in both of these sets. */
    uint32_t askers;    /* Who may have been on the asking side. */
    uint32_t answerers; /* Who may have been on the answering side. */
    uint32_t enders;    /* Which of `askers` has tapped Done, or closed the page. */
};

void sim_person_add(const char *user);
/* Takes a username, an address, a display name or the name of a phone. Returns 0 for anybody else. */
uint32_t sim_person_bit(const char *name);

/* Copies a post, which then lives until the run ends. A NULL `page` makes it a first post. */
struct sim_post *sim_post_add(const struct sim_post *post);
void sim_post_withdraw(struct sim_post *post);
/* The person answers, takes or finishes the page. */
void sim_response_note(const struct sim_post *page, uint32_t person);
/* Iterates in the order of writing; begin with NULL. */
struct sim_post *sim_post_next(const struct sim_post *post);
/* These return NULL if there is none. */
struct sim_post *sim_post_labelled(const char *label);
/* The post that a message of a device (docs/reference/agent-messages.md) is, or is a notice of. */
struct sim_post *sim_post_of(const json_t *message);
/* The message's text before any correction. */
const char *sim_message_first_text(const json_t *message);
/* The correction whose text the device's message `shown` has as its heading, or else `page`. */
const struct sim_post *sim_heading_of(const struct sim_post *page, const json_t *shown);
/* The first page of the series of corrections that `post` belongs to. */
const struct sim_post *sim_post_origin(const struct sim_post *post);

/* Puts the reader of a new forward on the side or sides that it may bring them to. */
void sim_forward_note(const struct sim_post *forward, bool is_instead);

/* Whether it is a group's, in a run that began below feature level 7. Such a page has no list or deadline. */
bool sim_post_stays_in_group(const struct sim_post *page);
/* Whether the post or its page was withdrawn, or its page corrected. */
bool sim_post_is_void(const struct sim_post *post);

/* Who holds a role, or belongs to a team or group. */
uint32_t sim_members(const char *address);
void sim_members_set(const char *address, uint32_t people);
void sim_signed_out_set(const char *user, bool is_signed_out);
/* Names a cover of a person or team, or a step of a role. With the address "*", it names a fallback or last
 * resort. */
void sim_cover_add(const char *address, const char *cover);
/* The people at the first cover or step that was named for the address. */
uint32_t sim_first_cover(const char *address);
/* Whether it is a person's urgent page under the policy urgent_climbs. */
bool sim_post_climbs(const struct sim_post *page);
/* The reply or forward has begun a new page instead, which quotes the old one. */
void sim_post_continue(struct sim_post *post, const char *address, const char *text);

#endif
