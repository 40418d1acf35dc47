/* What the ward's phones have stored, and what their owners have been shown (ward.h). A phone knows only the
 * envelopes in its mailbox and its own key. A person is shown a message later, or never if the phone is lost
 * first. A page's status counts neither as its text nor as a notice. Sets of users have a bit for each place
 * in the ward, and sets of phones one for each number. */
#ifndef WP_SIM_SCREENS_H
#define WP_SIM_SCREENS_H

#include "tests/sim/ward.h"

/* Who has had a page. */
struct sim_sight {
    uint8_t id[WP_UUID_SIZE];
    uint64_t phones[SIM_WARD_USERS]; /* They have stored its text or a notice of it. */
    uint32_t holders;                /* A phone of theirs has stored its text. */
    uint32_t addressees;    /* Likewise, and not as a notice that passes it on or corrects another. */
    uint32_t deputies;      /* A phone of theirs has stored a notice that passes it on to them. */
    uint32_t bare_deputies; /* Likewise, and without the text. */
    uint32_t viewers;       /* They were shown its text or a notice of it. */
    uint32_t readers;       /* They were shown its text. */
    uint32_t keyed;         /* A phone of theirs for which it had a held part has stored something. */
    uint32_t called;        /* A notice was queued for them as covers, or as readers of an earlier page. */
    uint64_t queued_us[SIM_WARD_USERS]; /* When the first copy or notice entered their mailbox. */
    uint32_t count;                     /* If it is the notice of a flood, it stands for so many pages */
    char sender[WP_ADDRESS_SIZE];       /* of this sender. */
    uint64_t began_ms;                  /* At its home, in elapsed time (clocks.h); 0: not yet. */
    bool is_sealed;
    uint64_t held[SIM_WARD_USERS];  /* A bit for the id of each key that its sender made a held part for. */
    uint64_t given[SIM_WARD_USERS]; /* Likewise, for each key that opens a text that entered their mailbox. */
    uint32_t fanned_out;            /* As members, they get a copy without the held parts. */
    uint32_t text_shards;           /* A bit for each shard that has accepted it with held parts. */
    bool lost_text;                 /* A late reader found the text of this ended replacement erased. */
    bool has_early_round;           /* A round began before its home had heard from a shard with the text. */
    uint32_t early;                 /* Despite their key part, they got a mere notice of such a round. */
};

/* What a person knows of a page from one phone. */
struct sim_screen {
    const uint8_t *id; /* NULL: there is none. */
    uint32_t phone;
    bool opened; /* This phone has shown the text, and not only a notice. */
};

/* A sender packs the page, or a batch of its copies, with held parts for these keys. */
void sim_screens_seal(const uint8_t *id, const uint64_t held[SIM_WARD_USERS], uint32_t fanned_out);
/* This shard accepts the page with held parts. */
void sim_screens_hold(const uint8_t *id, uint32_t shard);
/* Its home has started the page at this elapsed time. */
void sim_screens_start(const uint8_t *id, uint64_t elapsed_ms);
/* The page's home begins a round, and has heard from these shards. */
void sim_screens_round(const uint8_t *id, uint32_t shards);
/* The phone stores the message at this position of its mailbox. A notice must bring the text if every batch
 * had a held part for the phone, unless it takes the place of a copy that was fanned out, or the text has yet
 * to reach the home (I45). That text must follow (unreached.c). */
void sim_screens_store(int place, uint32_t phone, uint64_t key_id, Wp__Lane lane, uint64_t sequence);
/* The person looks at one message that is new on these phones. Nurses overlook some
 * messages for good. */
struct sim_screen sim_screens_show(int place, uint64_t phones);
/* The person goes back to a recent message that these phones have shown. */
struct sim_screen sim_screens_revisit(int place, uint64_t phones);

/* Never NULL, and valid until the run ends. */
const struct sim_sight *sim_screens_sight(const uint8_t *id);
/* Whether the page has entered the person's mailbox, but in no form that a usable phone of theirs can read.
 */
bool sim_screens_is_unreadable(const uint8_t *id, int place);
/* The number of this sender's pages that the notices of floods have counted, as far as people were shown
 * them. */
uint32_t sim_screens_counted(const char *sender);
/* How often the person was shown that `owner` has not opened a correction. */
uint32_t sim_screens_missed_count(int place, int owner);
void sim_screens_free(void);

#endif
