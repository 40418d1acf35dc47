/* A ward whose people are paged while their lives go on: phones are locked, wiped and replaced, people leave,
 * teams and covers change, and STAT messages are read, acknowledged, declined, ignored or closed. A display
 * is in its teams. In most runs the desk is the last resort, and in half of them the office is the fallback.
 *
 * Pages in every lane also go to an unknown name and to a team without phones. Where mailboxes are small, one
 * nurse's is full. stat.c and unreached.c check the outcome.
 *
 * Phones sleep and nurses overlook messages. People report what they open (openings.h), and take or decline
 * pages. Forwards and replies need a real device, so only real phones make them (phones/). */
#ifndef WP_SIM_WARD_H
#define WP_SIM_WARD_H

#include "router/state/machine.h"

#define SIM_WARD_SENDER "lab"
#define SIM_WARD_DESK "desk"
#define SIM_WARD_PHONES_MAX 3U

/* Places of the ward's users. The nurses come first. */
enum {
    SIM_WARD_NURSES = 5,
    SIM_WARD_DISPLAY = SIM_WARD_NURSES,
    SIM_WARD_LAST_RESORT,
    SIM_WARD_FALLBACK,
    SIM_WARD_PORTER, /* He never has a phone. */
    SIM_WARD_USERS,
};

/* With `takes_back`, its sender also recalls STAT messages, and replaces pages by alert keys. */
void sim_ward_create(bool takes_back);
/* The place of a user of the ward, or -1. */
int sim_ward_place(struct wp_slice user);
/* The bit of that place, or 0. */
uint32_t sim_ward_bit(const char *user);
/* Whether the name may have had another holder. */
bool sim_ward_has_left(int place);
/* Whether the desk has been the last resort, or the office the fallback, ever since this time, with a phone
 * and room in its mailbox. */
bool sim_ward_on_duty(int place, uint64_t since_us);
/* The address that the operator makes the fallback, or "". */
const char *sim_ward_fallback(void);
/* A bit for the number of each usable phone; 0 if the name may have had another holder. */
uint64_t sim_ward_phones(int place);
/* A bit for the id of each usable phone's key. */
uint64_t sim_ward_keys(int place);
/* Whether the same phones of the user have been usable since this time, and their mailbox has had room. */
bool sim_ward_is_steady(int place, uint64_t since_us);
/* Whether the user has had usable phones at any time since then, of which none reports what was opened. */
bool sim_ward_was_silent(int place, uint64_t since_us);

/* It must not be moved. */
struct sim_parts {
    char devices[SIM_WARD_USERS * SIM_WARD_PHONES_MAX][40];
    Wp__KeyPart items[SIM_WARD_USERS * SIM_WARD_PHONES_MAX], *list[SIM_WARD_USERS * SIM_WARD_PHONES_MAX];
};
/* Makes a key part for each phone of `users`, which has a bit for each place, and returns their number. */
size_t sim_ward_parts_make(uint32_t users, struct sim_parts *parts);
/* A command for the shard of `name`. The name and the message are copied. */
struct sim_order *sim_ward_order(const char *name, uint8_t command, const ProtobufCMessage *message);
/* The name of the user at this place. */
char *sim_ward_user(int place);
/* After each entry that a replica has applied. */
void sim_ward_look(const struct wp_machine *machine);
/* Nothing new happens from now on. Once every STAT has come to rest, the nurses leave. */
void sim_ward_calm(void);
/* Returns NULL, or what is still awaited. */
const char *sim_ward_unfinished(void);
void sim_ward_free(void);

#endif
