/* Statements: acknowledgements and declines that go from device to device, in signed letters.
 *
 * The cluster decides about escalation by the RPCs of stat.h, and reports them in notices, which it could
 * forge. A statement confirms such a report. It waits in its reader's mailbox, so it also replaces a notice
 * that a restore has lost. */
#ifndef WP_CORE_STATEMENT_H
#define WP_CORE_STATEMENT_H

#include "client/core/state/core.h"

/* The STAT that a message is, or that it is the cluster's notice about. It borrows from the message. */
Wp__Reference wp_stat_reference(const Wp__HomeMessage *message);
/* Turns the signed letter of `person` into a notice, which borrows from both. False: it is no statement. */
bool wp_statement_read(struct wp_core *core, const char *person, const Wp__Letter *letter, uint64_t time_ms,
    Wp__HomeNotice *ret_notice);
/* Whether a statement about this message counts without the cluster's report. If so, its role is corrected
 * to what this device knows. */
bool wp_statement_counts(
    const struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeNotice *statement);

#endif
