#include "tests/support/page_home.h"

#include <string.h>
#include <sys/param.h>

#include "proto/address.h"
#include "proto/page/correction.h"
#include "proto/page/query.h"

#define START_MS UINT64_C(1000000)

void page_home_begin(struct page_home *home, const struct wp_page_status *page, const char *first)
{
    struct wp_page_status *status = wp_page_status_buffer_init(&home->buffer);
    status->sender = page->sender;
    status->address = page->address;
    status->lane = page->lane;
    status->from_system = page->from_system;
    status->climbs = page->climbs;
    status->level = page->level;
    home->holder = NULL;
    home->now_ms = START_MS;
    wp_page_status_begin(status, home->now_ms, PAGE_HOME_URGENT_S);
    if (wp_address_parse(page->address).kind == WP_ADDRESS_ROLE) {
        page_home_role_pass(home, first);
    } else if (first) {
        page_home_apply(home, (struct wp_page_act){WP_ACT_ASK, .person = first});
    }
}

void page_home_copy(struct page_home *to, const struct page_home *from)
{
    struct wp_page_status *status = &to->buffer.status;
    *status = from->buffer.status;
    status->parts = memcpy(to->buffer.parts, status->parts, status->part_count * sizeof *status->parts);
    status->texts = memcpy(to->buffer.texts, status->texts, status->text_count * sizeof *status->texts);
    to->holder = from->holder;
    to->now_ms = from->now_ms;
}

void page_home_apply(struct page_home *home, struct wp_page_act act)
{
    act.time_ms = home->now_ms;
    if (act.kind == WP_ACT_RECALL) {
        act.deadline_s = PAGE_HOME_URGENT_S;
    }
    wp_page_status_apply(&home->buffer.status, &act);
}

enum wp_act_verdict page_home_act(struct page_home *home, struct wp_page_act act, uint32_t basis)
{
    const struct wp_page_status *status = &home->buffer.status;
    if (act.kind != WP_ACT_FORWARD && act.manner != WP_MANNER_NO_TEXT) {
        act.target = home->holder;
    }
    act.tag = status->text_count + 1;
    act.deadline_s = wp_act_deadline_s(status, &act, PAGE_HOME_STAT_S, PAGE_HOME_URGENT_S);
    enum wp_act_verdict verdict = wp_page_status_judge(status, &act, basis);
    if (verdict == WP_ACT_APPLIES) {
        page_home_apply(home, act);
    } else if (verdict == WP_ACT_OVERTAKEN) {
        page_home_apply(home, wp_act_void(act));
    }
    return verdict;
}

struct wp_page_act page_home_act_place(const struct page_home *home, struct wp_page_act act, uint32_t basis)
{
    const struct wp_page_status *status = &home->buffer.status;
    const struct wp_page_text *heading = wp_correction_newest(status);
    if (wp_page_has_level_7(status)) {
        act.is_outdated = heading && heading->number > basis && act.manner != WP_MANNER_CORRECTION;
        wp_act_crossing_find(status, &act, 0, basis);
    }
    return act;
}

void page_home_role_pass(struct page_home *home, const char *holder)
{
    const struct wp_page_status *status = &home->buffer.status;
    home->holder = holder;
    if (holder && (wp_page_status_follows_role(status) || wp_page_status_is_escalating(status))) {
        page_home_apply(home, (struct wp_page_act){WP_ACT_HOLDER, .person = holder});
    }
}

bool page_home_deadline_pass(struct page_home *home, uint64_t until_ms)
{
    uint64_t due_ms = wp_page_status_due_ms(&home->buffer.status);
    if (due_ms == UINT64_MAX || due_ms > until_ms) {
        return false;
    }
    home->now_ms = MAX(home->now_ms, due_ms);
    page_home_apply(home, (struct wp_page_act){.kind = WP_ACT_TIME});
    return true;
}
