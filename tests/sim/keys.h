/* Nobody gets a key who was not named (I41). Whatever enters a mailbox is checked, whether it is a key part,
 * a plain text, a page's status or only a notice. The check knows the commands of senders and operators
 * (namings.h), and no step that a page has taken.
 *
 * These people are named for a message, if the naming has held at any moment since its first submit:
 *
 * 1. Its sender, and whoever is at its address, at one of the sender's further choices, at the last resort,
 *    or at the fallback, unless the sender has ruled that out.
 * 2. For a role, whoever is at one of its steps. For a STAT to a user or team, whoever is at a cover.
 * 3. Somebody to whom it was forwarded, and the members for whom a gateway has submitted copies.
 * 4. Whoever is named for an earlier page with its alert key, or for a page with its link key.
 * 5. For a linked message, a recall or a resend, whoever is named for its page.
 *
 * A run with a recovery is not checked, because that may undo any command. */
#ifndef WP_SIM_KEYS_H
#define WP_SIM_KEYS_H

#include "tests/sim/entries.h"

void sim_keys_entry_begin(void);
/* Within a new entry, this packed Envelope enters the user's mailbox, as the message `id` or its notice. */
void sim_keys_queued(const uint8_t *id, const char *user, struct wp_slice envelope);
/* After the entry, for each of its commands. */
void sim_keys_follow(const struct wp_machine *machine, const struct sim_command *command);
/* Checks what the entry has queued. */
void sim_keys_entry_end(void);
void sim_keys_free(void);

#endif
