/* What must hold for every page, whatever people do. Each function returns the breach, or NULL. The oracle
 * reads the parts, the texts and people's summaries, and uses none of the module's definitions of what is
 * owed or settled. */
#ifndef WP_TESTS_EXPLORE_RULES_ORACLE_H
#define WP_TESTS_EXPLORE_RULES_ORACLE_H

#include "tests/support/page_home.h"

#define PEOPLE 4U
extern const char *const people[PEOPLE];

const char *oracle_state_check(const struct page_home *home);
/* `act` is what was applied, after it was judged. */
const char *oracle_act_check(
    const struct page_home *before, const struct wp_page_act *act, const struct page_home *after);

#endif
