#include "client/core/sending/link_seal.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/page_people.h"
#include "client/core/sending/seal.h"
#include "client/core/status/link_status.h"
#include "proto/address.h"

#define SENT_TO_MAX 80U
#define LATER_MIN_MS 250U
#define LATER_MAX_MS 30000U

void wp_link_wake_at(struct wp_core *core, uint64_t due_ms)
{
    if (core->plan_due_ms == 0 || due_ms < core->plan_due_ms) {
        core->plan_due_ms = due_ms;
    }
}

void wp_link_postpone(struct wp_core *core, struct wp_acting_page *entry)
{
    if (entry->tries > 0) {
        entry->later_ms =
            core->now_ms + MIN((uint64_t)LATER_MIN_MS << MIN(entry->tries - 1, 8), LATER_MAX_MS);
    }
    entry->tries += entry->tries < UINT8_MAX;
    entry->since_ms = 0;
}

/* A refusal of this device says nothing about the page, and an unlock or a restore may end it. `full` is
 * the page's bound only if the home says so. A gateway, which refuses with a reason code, is merely busy. */
bool wp_link_refusal_is_temporary(const struct wp_connection_event *event)
{
    if (event->error == WP_E_FULL) {
        return event->code != 0;
    }
    return event->error == WP_E_AUTH || event->error == WP_E_LOCKED ||
           (event->error && wp_error_class(event->error) == WP_CLASS_RETRY);
}

static void name_add(struct wp_core *core, struct wp_link_names *names, const char *name)
{
    if (names->count < WP_PLAN_PEOPLE_MAX && !wp_names_have(names->list, names->count, name)) {
        names->list[names->count++] = wp_text_copy(core, name);
    }
}

bool wp_link_page_is_queued(const struct wp_core *core, const struct wp_link_text *link)
{
    bool found = link->page->unrecorded;
    for (size_t i = 0; i < core->outgoing_count && !found; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        found = entry->message == link->page_row.key && (!entry->alone || entry->replay);
    }
    return found;
}

void wp_link_sent_to_find(
    struct wp_core *core, const Wp__HomeMessage *message, struct wp_link_names *ret_addresses)
{
    bool is_listed = wp_message_is_listed(message);
    ret_addresses->count = 0;
    if (!is_listed) {
        name_add(core, ret_addresses, wp_address_of_chat(message->chat));
    }
    for (size_t i = 0; i < message->n_people && ret_addresses->count < SENT_TO_MAX; i++) {
        if (is_listed || message->people[i]->outsider) {
            name_add(core, ret_addresses, message->people[i]->person);
        }
    }
}

static void reader_add(struct wp_core *core, const struct wp_link_names *sent_to,
    struct wp_link_names *readers, const char *name)
{
    bool has_it = strcmp(name, core->identity.user) == 0;
    for (size_t i = 0; i < sent_to->count && !has_it; i++) {
        has_it = wp_address_includes(core, sent_to->list[i], name);
    }
    if (!has_it) {
        name_add(core, readers, name);
    }
}

/* A person's urgent page to a user or a team goes to covers only if it climbs. */
static bool follows_plan(const struct wp_core *core, const Wp__HomeMessage *page)
{
    bool climbs = page->lane == WP__LANE__URGENT && core->policy.urgent_climbs;
    return wp_page_people(page)->is_open &&
           (page->lane == WP__LANE__STAT || climbs || page->sealing != WP__SEALING__DEVICE ||
               wp_address_parse(page->home_address).kind == WP_ADDRESS_ROLE);
}

/* Adds the people of one walk. Returns false while the link should wait for an answer. */
static bool walk_add(struct wp_core *core, struct wp_link_text *link, struct wp_plan_walk *walk,
    const struct wp_link_names *sent_to, struct wp_link_names *readers)
{
    walk->lane = WP__LANE__STAT; /* It waits as briefly as a STAT does. */
    walk->since_ms = link->entry->since_ms;
    walk->began_ms = link->entry->began_ms;
    bool is_ready = wp_held_parts_walk(core, walk);
    link->entry->began_ms = walk->began_ms;
    if (!is_ready) {
        wp_link_wake_at(core, walk->due_ms);
    }
    for (uint32_t i = 0; i < walk->count; i++) {
        reader_add(core, sent_to, readers, walk->people[i]);
    }
    return is_ready;
}

bool wp_link_readers_find(struct wp_core *core, struct wp_link_text *link, const char *newcomer,
    const struct wp_link_names *sent_to, struct wp_link_names *ret_readers)
{
    const Wp__HomeMessage *page = link->page;
    const Wp__PageState *state = wp_page_people(page);
    ret_readers->count = 0;
    if (page->sealing == WP__SEALING__DEVICE || page->unverified) {
        reader_add(core, sent_to, ret_readers, page->from);
    }
    if (newcomer) {
        reader_add(core, sent_to, ret_readers, newcomer);
    }
    for (size_t i = 0; i < state->n_people; i++) {
        reader_add(core, sent_to, ret_readers, state->people[i]->name);
    }
    /* The walk of a plan leaves out its addressee, who may be a reader here. */
    struct wp_plan_walk walk = {
        .address = "", .readers = ret_readers->list, .reader_count = ret_readers->count};
    bool is_ready = walk_add(core, link, &walk, sent_to, ret_readers);
    if (follows_plan(core, page)) {
        walk = (struct wp_plan_walk){.address = page->home_address,
            .skips_fallback = page->lane != WP__LANE__STAT && page->sealing == WP__SEALING__DEVICE};
        is_ready = walk_add(core, link, &walk, sent_to, ret_readers) && is_ready;
    }
    return is_ready;
}

void wp_link_reused_remove(struct wp_core *core, const Wp__HomeMessage *page, struct wp_link_names *readers)
{
    size_t kept = 0;
    for (size_t i = 0; i < readers->count; i++) {
        Wp__HomeContact *contact;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_contact_load(core, readers->list[i], &contact) == WP_OK &&
            contact->reused_ms <= wp_message_written_ms(page)) {
            readers->list[kept++] = readers->list[i];
        }
        wp_scope_end(core, outer);
    }
    readers->count = kept;
}

bool wp_link_photo_yields(const struct wp_core *core)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        bool is_due = entry->later_ms <= core->now_ms;
        if (entry->lane == WP__LANE__STAT || (is_due && (entry->photo || entry->lane == WP__LANE__URGENT))) {
            return true;
        }
    }
    return false;
}

Wp__Sealed *wp_link_seal(struct wp_core *core, struct wp_link_text *link, ProtobufCBinaryData id,
    const struct wp_link_names *readers)
{
    Wp__HomeOutgoing source;
    Wp__Letter letter;
    if (readers->count == 0 ||
        wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, link->row.key, &link->row)) !=
            WP_OK ||
        link->row.is_damaged ||
        wp_message_letter(core, &link->row, link->message, &source, &letter) != WP_OK ||
        wp_photo_fill(core, &source, &letter) != WP_OK) {
        return NULL;
    }
    /* A page that was queued for long has got another ID since the message named it. */
    Wp__Reference page = wp_message_reference(link->page);
    Wp__Thread thread = *link->message->thread;
    thread.page = &page;
    letter.thread = &thread;
    letter.lane = link->message->lane;
    const char *people[WP_PLAN_PEOPLE_MAX];
    size_t count = readers->count;
    for (size_t i = 0; i < count; i++) {
        people[i] = readers->list[i];
    }
    Wp__Sealed *sealed = wp_letter_seal_held(core, link->page->home_address, id, &letter, people, &count);
    Wp__HomeLink *stored = link->message->link;
    for (size_t i = 0; sealed && i < count; i++) {
        wp_names_add(core, &stored->readers, &stored->n_readers, people[i]);
    }
    return sealed;
}
