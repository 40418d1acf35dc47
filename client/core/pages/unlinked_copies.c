#include "client/core/pages/unlinked_copies.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/page_people.h"
#include "proto/address.h"

static bool lacks(struct wp_core *core, const struct wp_copy_order *order, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message)
{
    return message != page && !wp_copies_was_given(message, order->person) &&
           !wp_copies_is_linked(core, page, message);
}

static void replies_queue(struct wp_core *core, int64_t key, Wp__HomeMessage *page, const char *person)
{
    struct wp_thread thread;
    const struct wp_copy_order order = {.person = person, .lane = WP__LANE__ROUTINE, .lacks = lacks};
    wp_thread_load(core, key, page, &thread);
    if (thread.key == key) {
        wp_copies_queue(core, &order, &thread);
    }
    /* Only the cluster knows whether the page has a list, without which nothing on it is linked. */
    if (thread.count > 0 && !page->list) {
        wp_page_people_fetch(core, key, page);
    }
}

void wp_unlinked_copies_for_covers(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) != WP_OK || !page->mine || !page->stat ||
        !wp_copies_stat_is_open(core, page)) {
        return;
    }
    for (size_t i = 0; i < page->stat->n_covers; i++) {
        if (wp_message_plans_for(page, page->stat->covers[i])) {
            replies_queue(core, key, page, page->stat->covers[i]);
        }
    }
    for (size_t i = 0; i < page->stat->n_viewers; i++) {
        replies_queue(core, key, page, page->stat->viewers[i]);
    }
}

/* Replies go to the page's address, and so reach these without help. */
static bool is_addressee(const Wp__HomeMessage *page, const char *person)
{
    if (wp_message_address(page).kind == WP_ADDRESS_ROLE) {
        return page->n_people == 0 || strcmp(page->people[0]->person, person) == 0;
    }
    return wp_message_had(page, person);
}

void wp_unlinked_copies_for_viewer(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &page, alias) == WP_OK &&
        wp_copies_stat_is_open(core, page) && wp_message_plans_for(page, person) &&
        !is_addressee(page, person) && wp_stat_ensure(core, page) &&
        wp_names_add(core, &page->stat->viewers, &page->stat->n_viewers, person)) {
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
        replies_queue(core, row.key, page, person);
    }
    wp_scope_end(core, outer);
}

void wp_unlinked_copies_for_taker(struct wp_core *core, int64_t key, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) != WP_OK || !wp_page_can_travel(page)) {
        return;
    }
    const Wp__HomeStat *stat = page->stat;
    if (!stat || stat->n_takers == 0 || strcmp(stat->takers[0]->name, person) != 0 || stat->closed ||
        strcmp(person, core->identity.user) == 0 || !wp_copies_is_recent(core, page)) {
        return;
    }
    /* Every member of a team would send the same. */
    bool was_paged_alone =
        !stat->covering && !stat->forwarded && wp_message_address(page).kind == WP_ADDRESS_USER;
    if (page->mine || was_paged_alone) {
        replies_queue(core, key, page, person);
    }
}

void wp_unlinked_copies_update(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    wp_unlinked_copies_for_covers(core, key);
    if (wp_message_get(core, key, &row, &page) == WP_OK && page->stat && page->stat->n_takers > 0) {
        wp_unlinked_copies_for_taker(core, key, page->stat->takers[0]->name);
    }
}
