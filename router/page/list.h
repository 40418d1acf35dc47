/* The list holds who gets a page's texts, whom the page was forwarded to, and which messages are linked. The
 * home keeps it, and the shard of a forward's reader also records that forward. Pages from below feature
 * level 5 have an empty list. Members that are marked as homeless_list.c's stay zero from level 7.
 *
 * Only replaying steps changes the list, so loading the steps again gives the same list. */
#ifndef WP_ROUTER_PAGE_LIST_H
#define WP_ROUTER_PAGE_LIST_H

#include "router/page/step.h"

#define WP_PAGE_LINKS_MAX 64U
#define WP_PAGE_FORWARDS_MAX 32U /* On each shard. */

struct wp_listed {
    const char *name;  /* Interned. */
    uint64_t since_ms; /* Whoever took over the name later is not meant. */
    bool is_given;     /* The person stays on the list. */
    bool has_taken;    /* The person is on the list for having taken the page. */
    bool is_member;    /* The person is on the list while in the addressed team. */
    bool has_earlier;  /* The person is on the list for having an earlier report. */
    bool has_left;     /* The person was given the page in a covering team, and has left that team. */
    bool has_acted;    /* The person has done more than open or hide the page. */
    /* These are homeless_list.c's. */
    bool is_relieved;    /* Somebody has taken this person's forward. */
    bool is_responsible; /* The person has taken the page or holds its role, and nobody has relieved them. */
    bool is_excused;     /* The person has declined the STAT, or the page that climbs. */
    bool cannot_report;  /* The person has only clients that do not report what was opened. */
    uint64_t opened_links; /* A bit for each link that the person has opened. */
};

struct wp_forward {
    const char *reader, *forwarder; /* Interned. */
    uint64_t time_ms;
    bool is_owed; /* The reader's shard has not been told of the forward's end. */
    bool is_undone;
    bool is_silent;      /* It rings as no STAT: its reader is an asker, or a taken STAT is handed over. */
    bool was_escalating; /* The page was an open STAT when it was forwarded. */
    /* These are homeless_list.c's. */
    bool is_taken; /* By the reader, or by another reader of the same forwarder. */
    uint64_t due_ms;
};

struct wp_link {
    const char *writer; /* Interned. */
    uint32_t tag;       /* The end of the message's ID. */
    bool is_recalled;
    /* These are homeless_list.c's. */
    const char *awaited; /* Interned. With `due_ms`: who must open the follow-up; "": any taker. */
    uint64_t due_ms;     /* When a follow-up must have been opened; 0: nothing is owed. */
};

struct wp_page_list {
    struct wp_listed *people;
    struct wp_forward *forwards;
    struct wp_link *links;
    uint32_t count, capacity;
    uint32_t forward_count, forward_capacity;
    uint32_t link_count, link_capacity;
    bool is_opened;        /* Somebody has opened the page in their turn. */
    bool is_opened_later;  /* That turn was in a later round than the addressee's. */
    bool has_older_reader; /* Somebody is asked whose clients report no Take. */
    bool has_members;      /* The members of the addressed team were listed when the page started. */
};

/* Applies a recorded step. `is_escalating`: the page is an open STAT. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_page_list_replay(
    struct wp_page_list *list, const struct wp_step *step, bool is_escalating);
/* The same for a person's act on a page that keeps its status. A member of a large team is listed by it. */
[[nodiscard]] int wp_page_list_act_replay(struct wp_page_list *list, const struct wp_step *step);
void wp_page_list_fini(struct wp_page_list *list);

/* What the following return is valid until the next step. */

/* For replaying. NULL for a stranger. */
struct wp_listed *wp_page_list_entry(const struct wp_page_list *list, const char *person);
/* Never NULL. A stranger has no name and no flags. */
const struct wp_listed *wp_page_list_find(const struct wp_page_list *list, const char *person);
/* The newest forward to the person that was not undone, or NULL. */
const struct wp_forward *wp_page_list_forward(const struct wp_page_list *list, const char *reader);
/* An owed forward to the person, by `forwarder` or with NULL by anybody; or NULL. */
const struct wp_forward *wp_page_list_forward_owed(
    const struct wp_page_list *list, const char *reader, const char *forwarder);

static inline bool wp_forward_rings(const struct wp_forward *forward)
{
    return forward->is_owed && !forward->is_taken && !forward->is_silent;
}

/* A number that grows whenever somebody comes onto the list. */
static inline uint32_t wp_page_list_version(const struct wp_page_list *list)
{
    return list->count + list->forward_count;
}

#endif
