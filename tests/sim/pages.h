/* The ward's pages (ward.h): what each sender submitted and was told, and what people
 * did about it. The checks share these records, which know nothing of the path that the cluster chose. Sets
 * of users have a bit for each place in the ward. */
#ifndef WP_SIM_PAGES_H
#define WP_SIM_PAGES_H

#include "router/state/machine_inner.h"
#include "tests/sim/orders.h"
#include "tests/sim/ward.h"

#define SIM_PAGES_MAX 1024U
#define SIM_NURSES ((1U << SIM_WARD_NURSES) - 1)

/* A command that a person's phone has sent. It may take effect from `sent_us` on, whatever its answer. */
struct sim_act {
    const struct sim_order *order; /* NULL: there is none. */
    uint64_t sent_us;
    uint64_t settled_us; /* sim_pages_settled_us at that time. */
};

struct sim_page {
    Wp__Lane lane;
    Wp__Purpose purpose;
    uint8_t id[WP_UUID_SIZE], alert[WP_ALERT_SIZE];
    char sender[WP_ADDRESS_SIZE], to[WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE];
    bool to_team, to_role, skips_fallback, has_choice, has_key, from_person, is_plain, is_update, expires;
    bool has_deadline, reroutes_unopened; /* The policies of its home when it was sent. */
    bool may_climb, climbs;               /* These differ if its home lacked the policy. */
    bool has_level_7;
    bool
        is_answered_by_acts; /* Or by "acknowledge" and "decline", which below STAT need a page of level 6. */
    bool had_reader_as_holder; /* A holder of its role had its text as a correction. */
    uint32_t home, sealed_for;
    uint32_t first_holder; /* Who held its role when it was sent. */
    uint32_t off_duty;     /* The nurses who have been off duty ever since before it was sent. */
    uint32_t planned;      /* For whom its sender makes held key parts. */
    uint64_t sent_us;
    uint64_t sent_ms;                 /* In the home's elapsed time (clocks.h). */
    struct sim_page *earlier, *later; /* Its neighbours among the pages of its key that a shard has taken. */

    /* What its sender was told. */
    uint32_t members;                 /* Whose copies were accepted. */
    uint32_t finals, final_places;    /* The number of final receipts, and whom they name. */
    uint32_t turns;                   /* To whom it was routed or passed on. */
    uint32_t expired;                 /* In whose mailbox it has expired. */
    uint32_t owners;                  /* Who has acknowledged it. */
    bool is_accepted, is_unreachable; /* What a submit was answered. */
    bool is_misdated;                 /* It is refused for its id, and is still its key's page. */
    bool is_replaced, is_recalled, is_delayed, is_lost, is_warned;
    uint64_t ended_us; /* When its sender heard that it is answered, closed, recalled or replaced. */

    /* Each person's first report of opening it, and last Take and Can't. */
    struct sim_act opened[SIM_WARD_USERS], taken[SIM_WARD_USERS], declined[SIM_WARD_USERS];

    /* For unreached.c, if it is urgent: its deadline in the home's elapsed time, and how long the leader of
     * `term` has run since. */
    uint64_t due_ms, late_ms, term;
};

extern struct sim_page sim_pages[SIM_PAGES_MAX];
extern uint32_t sim_page_count;

void sim_pages_begin(void);
/* After each entry that a replica has applied. */
void sim_pages_look(const struct wp_machine *machine);
/* A shard stores a step of any page. */
void sim_pages_step(const struct wp_page *stored);
/* A page is about to be submitted for the first time. */
void sim_pages_send(const Wp__Header *header, uint32_t planned);
/* A message is encrypted for these users. */
void sim_pages_sealed(const Wp__Header *header, uint32_t users);
/* A submit of the last page has its answer. It carried the copies of `members`. */
void sim_pages_submitted(uint32_t members, int error);

/* Whether this is a person's urgent page, in a run that has the policy urgent_climbs at its end. */
bool sim_page_may_climb(const Wp__Header *header);
/* Returns NULL for any other message. */
struct sim_page *sim_page_find(const uint8_t *id);
/* An alert key whose last page somebody has acknowledged or opened; or NULL. */
const uint8_t *sim_pages_seen_key(void);
/* Whether a shard has accepted it, or has refused it and passed it on. */
bool sim_page_is_taken_in(const struct sim_page *page);
/* Whether it is a page below STAT that somebody has to open. */
bool sim_page_awaits_opening(const struct sim_page *page);
/* Whether the cluster has accepted it and has to keep a list of its people. */
bool sim_page_has_list(const struct sim_page *page);
/* The elapsed time (clocks.h) of the newest entry of the page's home. */
uint64_t sim_page_home_ms(const struct sim_page *page);

/* Shards hear of each other late, so a check may expect them to know only what was applied before this true
 * time. All that followed from it has passed through the outboxes. */
uint64_t sim_pages_settled_us(void);
struct sim_act sim_act_make(const struct sim_order *order);
/* Whether the cluster had confirmed the command before this time. */
bool sim_act_done_by(const struct sim_act *act, uint64_t time_us);

#endif
