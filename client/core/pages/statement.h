/* Reads a statement: the signed letter in which another of this user's devices says that the user has
 * finished or hidden a page that has no home (home.h). */
#ifndef WP_CORE_STATEMENT_H
#define WP_CORE_STATEMENT_H

#include "client/core/state/core.h"

/* The STAT that a message is, or that it is the cluster's notice about. It borrows from the message. */
Wp__Reference wp_stat_reference(const Wp__HomeMessage *message);
/* Turns the signed letter of `person` into a notice, which borrows from both. False: it is no statement. */
bool wp_statement_read(struct wp_core *core, const char *person, const Wp__Letter *letter, uint64_t time_ms,
    Wp__HomeNotice *ret_notice);

#endif
