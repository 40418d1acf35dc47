/* A page's home without a cluster: feeds acts to proto/page as the router does. */
#ifndef WP_TESTS_SUPPORT_PAGE_HOME_H
#define WP_TESTS_SUPPORT_PAGE_HOME_H

#include "proto/page/codec.h"

#define PAGE_HOME_STAT_S 60U
#define PAGE_HOME_URGENT_S 300U

struct page_home {
    struct wp_page_status_buffer buffer;
    const char *holder; /* Of the page's role, or NULL. */
    uint64_t now_ms;
};

/* `page` has the members that wp_page_status_begin needs, except the arrays. `first` is the addressed person,
 * the role's holder, or NULL. */
void page_home_begin(struct page_home *home, const struct wp_page_status *page, const char *first);
void page_home_copy(struct page_home *to, const struct page_home *from);
/* Applies an act of the cluster, or one that nobody judges. */
void page_home_apply(struct page_home *home, struct wp_page_act act);
/* Judges a person's act, and applies what is left of it. A text's tag is its index plus one. */
enum wp_act_verdict page_home_act(struct page_home *home, struct wp_page_act act, uint32_t basis);
/* Marks what the act has crossed, for a person who has seen the heading of the status `basis`. */
struct wp_page_act page_home_act_place(const struct page_home *home, struct wp_page_act act, uint32_t basis);
/* The role passes to `holder`. */
void page_home_role_pass(struct page_home *home, const char *holder);
/* Applies the next deadline. Returns false if there is none up to `until_ms`. */
bool page_home_deadline_pass(struct page_home *home, uint64_t until_ms);

#endif
