#include "client/core/status/reaction_status.h"

#include <string.h>

#include "client/core/status/home_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/role_status.h"
#include "client/core/status/status.h"

bool wp_page_awaits_taker(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    struct wp_work work;
    wp_work_get(core, row, page, &work);
    if (work.is_escalating || !work.was_taken) {
        return true;
    }
    if (work.is_finished) {
        return false;
    }
    return !work.home.taker || work.home.summary.keeper;
}

bool wp_page_awaits_own_answer(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    struct wp_work work;
    wp_work_get(core, row, page, &work);
    return work.is_open && wp_page_side(core, page) == WP_SIDE_ANSWERER;
}

static bool shows_reactions(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    return !message->recall && !(wp_message_is_page(message) && wp_page_awaits_taker(core, row, message));
}

bool wp_reaction_is_possible(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool has_text = !row->is_damaged && !message->lost && row->state < WP__HOME_STATE__HOME_UNREADABLE;
    bool is_from_person = message->sealing == WP__SEALING__DEVICE && !message->change && !message->service &&
                          !wp_copy_is_unproven(message);
    bool lacks_page = message->lacks_page && message->thread && message->thread->is_chosen;
    return !message->mine && has_text && is_from_person && !lacks_page && shows_reactions(core, row, message);
}

static bool is_sending(const struct wp_core *core, int64_t key)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        if (core->outgoing[i].answers == key) {
            return true;
        }
    }
    return false;
}

void wp_reactions_json_add(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, json_t *out)
{
    if (message->n_reactions == 0 || !shows_reactions(core, row, message)) {
        return;
    }
    json_t *people = json_array();
    for (size_t i = 0; i < message->n_reactions; i++) {
        const Wp__HomeReaction *reaction = message->reactions[i];
        if (reaction->is_removed) {
            continue;
        }
        json_t *person = wp_person_json(core, reaction->person);
        if (strcmp(reaction->person, core->identity.user) == 0) {
            json_object_set_new(person, "mine", json_true());
            if (is_sending(core, row->key)) {
                json_object_set_new(person, "sending", json_true());
            }
        }
        json_array_append_new(people, person);
    }
    if (json_array_size(people) > 0) {
        json_object_set(out, "reactions", people);
    }
    json_decref(people);
}
