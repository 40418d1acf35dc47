/* The small world in which one page is explored: two shards that run the product's page, and a model of all
 * that lies around it. README.md describes its people.
 *
 * A world is a plain value, except for its pages. Sets of people have a bit for each. */
#ifndef WP_TESTS_EXPLORE_WORLD_H
#define WP_TESTS_EXPLORE_WORLD_H

#include "router/page/page.h"

#define SHARDS 2U
#define HOME 0U /* The index of the role's shard. A shard's number is its index plus one. */
#define TEAM_SHARD 1U
#define SIGNALS_MAX 31U
#define ROUNDS 4U /* The holder, the team, Bob and the last resort. */
#define ROLE "%cardio"
#define TEAM "#ward"
#define BIT(person) (1U << (person))

enum person { ANN, BOB, CAL, DEE, DESK, PEOPLE, NOBODY = PEOPLE };

/* What is queued for a phone, or what it has stored. */
enum content {
    HAS_MESSAGE = 1,
    HAS_NOTICE = 2,
    HAS_NOTICE_TEXT = 4,
    HAS_REROUTE = 8,     /* The notice says that the page has reached nobody. */
    HAS_CORRECTION = 16, /* Below STAT, the notice has the text, in place of one that they were given. */
    HAS_TEXT = HAS_MESSAGE | HAS_NOTICE_TEXT
};

/* What people did and were shown. The oracle judges by this alone. */
struct history {
    uint64_t sent_ms;
    uint64_t round_ms;         /* When the trace showed the present round to begin. */
    uint64_t earlier_round_ms; /* The same for the page that it replaces, if that was open. */
    uint8_t earlier_rounds;
    bool was_replaced;
    uint8_t owner;        /* They acknowledged the STAT that an urgent page corrects. */
    uint8_t told;         /* Their phone has had the text of that correction. */
    bool was_passed_on;   /* A phone has had the notice that it has reached nobody. */
    uint8_t lacking;      /* Their phone has had only a notice while they could answer. */
    uint8_t sender_asked; /* The sender was asked to send them the text. */
    uint8_t
        unasked[PEOPLE]; /* For each who is lacking: those who had the text then, and are yet to be asked. */
    uint8_t unused[3];
    uint8_t unopened;  /* They had a key part, and still acknowledged only the notice. */
    uint8_t rounds;    /* The steps that the trace has shown. */
    uint8_t turn_came; /* Those who have held the role, or been at a step that was reached. */
    uint8_t readers;   /* They acknowledged it with the text before their eyes. */
    uint8_t passed;    /* They declined, or acknowledged a notice. */
    uint8_t rung;      /* Something of it was queued for them. */
    uint8_t silenced;  /* They got a receipt that it has ended. */
    uint8_t steady;    /* They could answer throughout the present round. In round 0: any holder could. */
    uint8_t earlier_readers; /* They acknowledged it before a restore. */
    bool recalled, closed, closed_by_sender;
    bool sender_saw_overdue, sender_saw_end;
    bool had_outage;      /* A deadline has passed while a signal was on its way. */
    bool reached_at_rest; /* A person had it, and every shard has had the time to learn that. */
    uint8_t final_rounds; /* Those for which the sender gets a final receipt. */
};

struct world {
    /* Everything up to `pages` is the world's identity. It has no padding. */
    uint64_t now_ms;
    uint64_t phone_ms[PEOPLE]; /* When it was enrolled. Only a first phone has a held key part. */
    uint64_t page_hashes[SHARDS];
    struct history history;
    struct {
        uint16_t count, ids[SIGNALS_MAX];
    } inbox[SHARDS];                        /* The signals on their way from the other shard. */
    uint8_t queued[PEOPLE], stored[PEOPLE]; /* Bits of enum content. */
    uint8_t holder;                         /* An enum person. */
    uint8_t members, left;
    bool has_text[SHARDS];
    uint8_t unused[1];
    struct { /* The same for the page that this one has replaced. */
        uint64_t page_hashes[SHARDS];
        uint8_t queued[PEOPLE], stored[PEOPLE];
        bool has_text[SHARDS];
        uint8_t unused[4];
    } earlier;

    struct wp_page *pages[SHARDS]; /* NULL: the shard has not heard of it. */
    struct wp_page *earlier_pages[SHARDS];
};

extern const char *const person_names[PEOPLE];
extern const char *const round_addresses[ROUNDS];

struct scenario {
    const char *name;
    struct wp_page_head head;
    uint32_t wait_s[ROUNDS]; /* Of each round. The last is the policy's. */
    size_t step_count;       /* The role's. With one, Bob is the fallback. */
    const struct oracle *oracle;
    bool has_upheavals; /* It has the rarer events too, and so a lower bound. */
    uint32_t bound_max;
};

extern const struct scenario scenarios[]; /* Its last row has no name. */
extern const struct scenario *scenario;   /* The one that is explored. */

uint32_t person_shard(enum person person);
/* Returns NOBODY for any other name. */
enum person person_named(const char *name);
bool has_key_part(const struct world *world, enum person person);

/* The world before the page is sent. */
struct world world_make(void);
uint64_t world_hash(const struct world *world);

/* One log entry of a shard. It begins by giving the world a copy of that shard's pages, which the caller
 * frees with page_free when it is done with the world. */
void entry_begin(struct world *world, uint32_t shard);
/* Gives an event to the page, if the shard has one, and carries out the effects. */
void entry_apply(const struct wp_page_event *event);
/* Gives the page the sender's submit. */
void entry_submit(void);
/* Gives an event to the page that was replaced. */
void entry_apply_earlier(const struct wp_page_event *event);
/* The page becomes the earlier one, and a new one is submitted with its alert key. */
void entry_replace(void);
/* Takes the oldest signal from the shard's inbox. Returns whether the entry that sent it also sent the next.
 */
bool entry_receive(void);
/* Reports that the person's copy is lost, as a refusal's receipt does. */
void entry_lose(enum person person, int error);
void entry_end(void);

#endif
