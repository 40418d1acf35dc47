/* History and shift devices for the person of holder.h. Most links bring a mailbox key, and
 * half of those make a device for a shift of a few seconds. The phones acknowledge what they are owed, sign
 * out or run out. They still never connect, so their commands go straight to the shard. Checks I80
 * (README.md).
 *
 * A phone is known by its number in holder.c, and a set of phones has a bit for each. */
#ifndef WP_SIM_REPLAY_H
#define WP_SIM_REPLAY_H

#include "router/state/machine_inner.h"
#include "tests/sim/history.h"

#define SIM_PHONES_MAX 64U /* In a whole run. */

void sim_replay_begin(bool is_present);
bool sim_replay_present(void);

/* The phone's link with terms, or NULL if it is to have none. `replaces` may be NULL. Both are borrowed until
 * the run ends. */
const Wp__CommandGrantTerms *sim_replay_link(uint32_t phone, Wp__CommandGrantAdd *grant, char *replaces);
/* When the phone ends if it enrols now; 0: it is a personal one. */
uint64_t sim_replay_shift_begin(uint32_t phone);
/* What an unlocked phone does next, or NULL if that is up to the operator. */
const ProtobufCMessage *sim_replay_command(uint32_t phone, uint8_t *ret_command);

/* Fills in the name and id of the part for the mailbox key. Returns false if this sender makes none. */
bool sim_replay_seal(struct sim_message *message, Wp__KeyPart *part);
/* The phones that can open the message's mailbox part. */
uint64_t sim_replay_readers(const struct sim_message *message);
/* The phones that may have been retired by this time. */
uint64_t sim_replay_retired(uint64_t time_ms);
/* Whether a shift device has yet to end. That is not awaited once the time may have been set back by hours.
 */
bool sim_replay_has_shift(void);

/* Checks the mailbox after each entry, once. `phones` has the number of each of its devices. */
void sim_replay_look(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const uint32_t *phones);

#endif
