/* What this user does with a page that has no home (docs/developer/pages.md, "Untracked pages"). */
#ifndef WP_CORE_PUT_AWAY_H
#define WP_CORE_PUT_AWAY_H

#include "client/core/state/core.h"

/* This user finishes or hides the page, or confirms its withdrawal, on their own devices only. Saves it. */
[[nodiscard]] int wp_page_put_away(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page, bool is_done);
/* Takes the signed letter in which another device says so, or keeps it if its page has yet to arrive. */
void wp_page_statement_take(
    struct wp_core *core, const char *person, const Wp__Answer *answer, uint64_t time_ms);

#endif
