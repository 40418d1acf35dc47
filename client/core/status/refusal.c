#include "client/core/status/refusal.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/people/names.h"
#include "client/core/status/home_status.h"
#include "proto/address.h"

bool wp_page_takes_texts(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    return wp_page_has_home(page) && !page->is_full &&
           wp_home_status_get(core, page, &buffer)->text_count < WP_PAGE_TEXTS_MAX;
}

/* Somebody else on the side who is in this state, and has not gone; or NULL. */
static const char *person_find(const struct wp_core *core, const struct wp_page_status *status,
    enum wp_side side, enum wp_part_state state)
{
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->side == side && part->state == state && !part->has_gone && wp_address_valid(part->name) &&
            strcmp(part->name, core->identity.user) != 0) {
            return part->name;
        }
    }
    return NULL;
}

const char *wp_page_counterpart(const struct wp_core *core, const Wp__HomeMessage *page)
{
    static const enum wp_part_state states[] = {WP_PART_TAKEN, WP_PART_ASKED, WP_PART_DONE};
    struct wp_page_status_buffer buffer;
    enum wp_side side = wp_side_other(wp_page_side(core, page));
    const char *last_resort = page->mine ? wp_address_of_chat(page->chat) : page->from;
    wp_home_status_get(core, page, &buffer);
    size_t count = sizeof states / sizeof states[0];
    if (side == WP_SIDE_ANSWERER && wp_address_parse(buffer.status.address).kind != WP_ADDRESS_USER) {
        last_resort =
            buffer.status.address; /* Unless somebody works on the page, it is for whoever is on call. */
        count = 1;
    }
    for (size_t i = 0; i < count; i++) {
        const char *person = person_find(core, &buffer.status, side, states[i]);
        if (person) {
            return person;
        }
    }
    return last_resort;
}

const char *wp_page_continues_to(const struct wp_core *core, const Wp__HomeMessage *page)
{
    bool is_withdrawn = page->recall || wp_stat_of(page)->withdrawn;
    if (is_withdrawn || !(wp_page_has_home(page) || wp_page_is_untracked(page)) ||
        wp_page_takes_texts(core, page)) {
        return NULL;
    }
    const char *address = wp_page_counterpart(core, page);
    bool is_system = page->sealing != WP__SEALING__DEVICE && !page->unverified &&
                     (page->mine || strcmp(address, page->from) == 0);
    return is_system ? NULL : address;
}

bool wp_refusal_dismiss(Wp__HomeMessage *page)
{
    bool had_any = wp_refusal_needs_user(page);
    page->awaits_look = false;
    page->refused_texts = 0;
    return had_any;
}

static json_t *act_note(const Wp__HomeMessage *page)
{
    static const char *const names[] = {
        [WP__ACT__KIND__TAKE] = "Take", [WP__ACT__KIND__DECLINE] = "Can't", [WP__ACT__KIND__DONE] = "Done"};
    Wp__Act__Kind kind = page->overtaken_act->kind;
    if (kind < WP__ACT__KIND__TAKE || kind > WP__ACT__KIND__DONE) {
        return json_sprintf("not forwarded: %s", page->refusal);
    }
    return json_sprintf("your %s was not sent: %s", names[kind], page->refusal);
}

void wp_refusal_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    json_t *status = json_object_get(out, "status"), *work = json_object_get(out, "work");
    if (message->can_continue) {
        json_object_set_new(out, "can_continue", json_true());
        json_object_set_new(status, "note", json_string(message->reason));
    } else if (message->page_key != 0 && message->error == WP_E_EXISTS) {
        json_object_set_new(status, "text", json_string("Sent as a new page"));
        json_object_del(status, "failed");
    }
    if (!work) {
        return;
    }
    if (message->first_sent_ms != 0) {
        json_object_set_new(out, "first_sent", json_integer((json_int_t)message->first_sent_ms));
    }
    wp_flag_add(work, "full", wp_page_has_home(message) && !wp_page_takes_texts(core, message));
    const char *next = wp_page_continues_to(core, message);
    if (next) {
        json_object_set_new(work, "continues_to", wp_peer_json(core, next));
    }
    if (wp_refusal_needs_user(message)) {
        json_object_set_new(work, "needs_me", json_true());
        json_object_set_new(work, "refused", json_true());
    }
    if (message->overtaken_act && message->refusal[0] && wp_json_true(work, "open")) {
        json_object_set_new(status, "note", act_note(message));
    } else if (message->refused_texts > 0) {
        json_object_set_new(status, "note", json_string("your text was not sent"));
    }
}
