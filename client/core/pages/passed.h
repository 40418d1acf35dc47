/* Takes the copies that a colleague passes on (copies.h), and their recalls. */
#ifndef WP_CORE_PASSED_H
#define WP_CORE_PASSED_H

#include "client/core/state/core.h"

/* In place of a person, it marks the id of the letter that carried a copy among the ids of its message. */
#define WP_CARRIER_ALIAS "+"

/* Takes the copy in an authenticated letter. `carrier` describes that letter's delivery. Returns false if the
 * copy is malformed. */
bool wp_passed_take(struct wp_core *core, const Wp__Passed *passed, const Wp__HomeMessage *carrier);
/* The cluster has listed a user's devices. Copies that another device has signed are no longer verified,
 * and those in a person's name are no longer called automated. */
void wp_passed_check(struct wp_core *core, const char *user);
/* Whoever passed on a message takes it back, or says that its sender has. */
void wp_passed_recall(struct wp_core *core, const Wp__Letter *letter, const char *passer, struct wp_row *row,
    Wp__HomeMessage *message);

struct wp_forward_recall {
    Wp__RecallOutcome outcome; /* The worst among the copies; UNCONFIRMED if there are none. */
    bool has_copies;           /* One of them stays, or was passed on further. */
};

/* If the letter recalls a forward to this user, takes back what `passer` has passed on with it. */
struct wp_forward_recall wp_passed_recall_forward(
    struct wp_core *core, const Wp__Letter *letter, const char *passer);

#endif
