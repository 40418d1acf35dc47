#include "client/core/status/link_status.h"

#include <string.h>

#include "client/core/people/names.h"
#include "client/core/status/thread_status.h"

bool wp_acts_wait_for(const struct wp_core *core, int64_t key)
{
    for (uint32_t i = 0; i < core->acts.count; i++) {
        if (core->acts.pages[i].key == key) {
            return true;
        }
    }
    return false;
}

bool wp_reply_is_awaited(const struct wp_core *core, const Wp__HomeMessage *message)
{
    return message->link && message->link->state == WP_LINK(QUEUED) &&
           wp_acts_wait_for(core, message->page_key);
}

bool wp_link_has_failed(const Wp__HomeMessage *message)
{
    return message->link &&
           (message->link->state == WP_LINK(FULL) || message->link->state == WP_LINK(REFUSED));
}

bool wp_link_may_remain(const Wp__HomeMessage *message)
{
    return message->link && (message->link->state == WP_LINK(RECALLING) || message->link->was_released);
}

bool wp_page_lists(const Wp__HomeMessage *page, const char *person)
{
    const Wp__PageState *state = wp_page_people(page);
    for (size_t i = 0; state && i < state->n_people; i++) {
        if (strcmp(state->people[i]->name, person) == 0) {
            return true;
        }
    }
    return false;
}

void wp_link_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    static const char *const states[] = {[WP_LINK(QUEUED)] = "queued",
        [WP_LINK(LINKED)] = "linked",
        [WP_LINK(UNLISTED)] = "unlisted",
        [WP_LINK(FULL)] = "full",
        [WP_LINK(REFUSED)] = "refused",
        [WP_LINK(RECALLING)] = "recalling",
        [WP_LINK(RECALLED)] = "recalled"};
    const Wp__HomeLink *link = message->link;
    if (!link || (size_t)link->state >= sizeof states / sizeof states[0]) {
        return;
    }
    json_t *shown = json_pack("{s:s}", "state", states[link->state]);
    wp_flag_add(shown, "awaited", wp_reply_is_awaited(core, message));
    wp_people_json_add(core, link->read_by, link->n_read_by, "read_by", shown);
    json_object_set_new(out, "link", shown);
}

json_t *wp_link_note(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeLink *link = message->link;
    if (!link || message->recall) {
        return NULL;
    }
    if (wp_link_has_failed(message)) {
        return json_string("others on this page may not get it: call");
    }
    if (link->n_read_by == 0) {
        return NULL;
    }
    const char *name = wp_display_name(core, link->read_by[0]);
    if (link->n_read_by == 1) {
        return json_sprintf("read by %s", name);
    }
    return json_sprintf("read by %s and %zu more", name, link->n_read_by - 1);
}
