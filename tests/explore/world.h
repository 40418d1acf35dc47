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
#define SENT_MS 1000000U
#define LINKS 2U
#define BIT(person) (1U << (person))

/* The sender has no phone in the model, but can forward the page, and write and get messages. */
enum person : uint8_t { ANN, BOB, CAL, DEE, DESK, PEOPLE, NOBODY = PEOPLE, SENDER, USERS };

/* What is queued for a phone, or what it has stored. */
enum content {
    HAS_MESSAGE = 1,
    HAS_NOTICE = 2,
    HAS_NOTICE_TEXT = 4,
    HAS_REROUTE = 8,     /* The notice says that the page has reached nobody. */
    HAS_CORRECTION = 16, /* Below STAT, the notice has the text, in place of one that they were given. */
    HAS_TEXT = HAS_MESSAGE | HAS_NOTICE_TEXT,
    HAS_ANY_TEXT = HAS_TEXT | HAS_CORRECTION
};

/* Padding would make equal worlds hash differently. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wpadded"

enum forward_end { FORWARD_TAKEN = 1, FORWARD_DECLINED = 2, FORWARD_UNDONE = 4, FORWARD_OVERTAKEN = 8 };

/* The last forward to one person. Its times count from the sending of the page. */
struct forward {
    uint32_t sent_ms;
    uint32_t known_ms; /* With `is_known`: when the cluster was first at rest after the forward. */
    enum person by;
    bool exists, is_known;
    bool was_open;      /* The page was still an open STAT when the cluster knew of the forward. */
    uint8_t ends;       /* Bits of enum forward_end: what people have done. */
    uint8_t sure_ends;  /* Those that cannot have reached the cluster before the forward did. */
    uint8_t known_ends; /* Those that every shard has had the time to learn. */
    uint8_t warned;     /* They read that it has come back. */
};

/* A message that is linked to the page. */
struct link {
    uint32_t sent_ms; /* From the sending of the page. */
    enum person writer;
    uint8_t has;      /* The message or a notice of it is on their phone, or queued. */
    uint8_t released; /* The cluster gave them one of the two, and has not said that it is recalled. */
    uint8_t unasked;  /* They got only a notice, and the writer has not been asked for the message. */
    uint8_t opened, surely_opened, known_opened; /* As for the ends of a forward. */
    bool is_recalled, recall_is_known;
    bool was_taken; /* The cluster knew of a taker before the follow-up was due. */
    bool has_warned;
    uint8_t unused[1];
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
    uint8_t unopened;    /* They had a key part, and still acknowledged only the notice. */
    uint8_t rounds;      /* The steps that the trace has shown. */
    uint8_t turn_came;   /* Those who have held the role, or been at a step that was reached. */
    uint8_t readers;     /* They acknowledged it with the text before their eyes. */
    uint8_t passed;      /* They declined, or acknowledged a notice. */
    uint8_t rung;        /* Something of it was queued for them. */
    uint8_t silenced;    /* They got a receipt that it has ended. */
    uint8_t steady;      /* They could answer throughout the present round. In round 0: any holder could. */
    uint8_t earlier_readers; /* They acknowledged it before a restore. */
    bool recalled, closed, closed_by_sender;
    bool sender_saw_overdue, sender_saw_end;
    bool had_outage;      /* A deadline has passed while a signal was on its way. */
    bool reached_at_rest; /* A person had it, and every shard has had the time to learn that. */
    uint8_t final_rounds; /* Those for which the sender gets a final receipt. */

    /* These count only for a page with a list. */
    uint8_t opened;        /* They have looked at the text. */
    uint8_t holders;       /* They have held the role since the cluster was last at rest with a holder. */
    uint8_t covers;        /* It was queued for them in a later round. */
    uint8_t given;         /* Something of it was queued for them, or the sender was asked to resend it. */
    uint8_t sure_readers;  /* Below STAT: those of `readers` whose turn it certainly was. */
    uint8_t takers;        /* They have taken it, or the sender has followed up to them as the new holder. */
    uint8_t entitled;      /* They have it from another device, by a forward that is not known as undone. */
    uint8_t informed;      /* They were told that an owner has not opened the correction. */
    uint8_t known_opened;  /* Those of `opened` of whom every shard has had the time to learn. */
    bool surely_passed_on; /* As `was_passed_on`, and the cluster cannot take it for an earlier turn. */
    bool may_be_opened;    /* Somebody has opened it, whose shard may have thought that it was their turn. */
    bool opened_at_rest;   /* Somebody whose turn it is has opened it, and every shard has learnt that. */
    bool stored_at_rest;   /* The same for a phone that has stored the text. */
    bool sender_saw_unopened, sender_saw_refusal;
    uint8_t sure_covers; /* Those of `covers` who had nothing of it before. */
    uint8_t lacks_link;  /* They got only a notice of some linked message. */
    uint8_t stranded;    /* Their forward has returned to somebody who has left, and nobody else was told. */
    uint8_t link_count;
    struct forward forwards[PEOPLE]; /* By reader. */
    struct link links[LINKS];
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
    enum person holder;
    uint8_t members, left;
    bool has_text[SHARDS];
    uint8_t forwarded;         /* Their phone has the text from another device. */
    uint8_t link_parts[LINKS]; /* The home keeps a key part of the message for them. */
    uint8_t unused[6];
    struct { /* The same for the page that this one has replaced. */
        uint64_t page_hashes[SHARDS];
        uint8_t queued[PEOPLE], stored[PEOPLE];
        bool has_text[SHARDS];
        uint8_t forwarded;
        uint8_t unused[3];
    } earlier;

    struct wp_page *pages[SHARDS]; /* NULL: the shard has not heard of it. */
    struct wp_page *earlier_pages[SHARDS];
};

#pragma GCC diagnostic pop

extern const char *const round_addresses[ROUNDS];

/* The kinds of outside event that a scenario can have, besides fetching, answering and a hand-over. */
enum events {
    WITH_REPEATS = 1, /* Commands are repeated, and transfers are split. */
    WITH_ENDS = 2,    /* The page is taken back or closed. */
    WITH_TEAM = 4,
    WITH_LEAVERS = 8,
    WITH_NEW_PHONES = 16,
    WITH_EXPIRY = 32,
    WITH_UPHEAVALS = 64,
    WITH_CORRECTION = 128,
    WITH_OWNER = 256, /* The page is itself a correction. */
    WITH_OPENING = 512,
    WITH_FORWARDS = 1024,
    WITH_LINKS = 2048,
    WITH_DELAYS = 4096, /* Time passes while a signal is on its way. This multiplies the states the most. */
    WITH_ACTS = 8192,
};

#define ORACLES_MAX 4U

struct scenario {
    const char *name;
    struct wp_page_head head;
    const struct oracle *oracles[ORACLES_MAX + 1];
    unsigned events; /* Bits of enum events. */
    bool is_brief;   /* A run of all scenarios gives it one event less. */
    enum person first_holder;
};

extern const struct scenario scenarios[]; /* Its last row has no name. */
extern const struct scenario *scenario;   /* The one that is explored. */

static inline bool is_stat(void)
{
    return scenario->head.lane == WP__LANE__STAT;
}

/* Whether the scenario follows who takes the page, in any lane. */
static inline bool has_takers(void)
{
    return scenario->events & (WITH_FORWARDS | WITH_LINKS) || scenario->head.climbs;
}

/* How long the round lasts. The last has the policy's deadline. */
uint32_t round_wait_s(uint32_t round);
/* The deadline of an urgent page, its forwards, and any follow-up. */
#define URGENT_WAIT_S 600U

static inline bool is_at_rest(const struct world *world)
{
    return world->inbox[0].count + world->inbox[1].count == 0;
}

static inline uint32_t age_ms(const struct world *world)
{
    return (uint32_t)(world->now_ms - world->history.sent_ms);
}

/* Those who have any of these bits of enum content. */
unsigned having(const uint8_t contents[PEOPLE], unsigned content);
const char *person_name(enum person person);
uint32_t person_shard(enum person person);
/* Returns NOBODY for any other name. */
enum person person_named(const char *name);
bool has_key_part(const struct world *world, enum person person);

/* The world before the page is sent. */
struct world world_make(void);
uint64_t world_hash(const struct world *world);
/* What the page of this shard sees of the world. */
struct wp_page_world world_view(const struct world *world, uint32_t shard);

/* One log entry of a shard. It begins by giving the world a copy of that shard's pages, which the caller
 * frees with page_free when it is done with the world. */
void entry_begin(struct world *world, uint32_t shard);
/* Gives an event to the page, if the shard has one, and carries out the effects. */
void entry_apply(const struct wp_page_event *event);
/* The same for a device's request. Returns false if the device is told that the page is not found. */
bool entry_ask(const struct wp_page_event *event);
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
