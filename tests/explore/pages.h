/* Copies and hashes of pages, which only a search needs. Running out of memory ends the program. */
#ifndef WP_TESTS_EXPLORE_PAGES_H
#define WP_TESTS_EXPLORE_PAGES_H

#include "router/page/state.h"

struct wp_page *page_make(const struct wp_page_head *head, bool is_home);
struct wp_page *page_copy(const struct wp_page *page);
/* It may be NULL. */
void page_free(struct wp_page *page);
/* Equal for two pages of the same message that will take every event alike. Without `has_links`, no
 * message may be linked to them. */
uint64_t page_hash(const struct wp_page *page, bool has_links, bool has_acts);

#endif
