/* Pagers are derived from the stored conversation each time, so this user's other devices agree on them. */
#include "client/core/pages/pagers.h"
#include "client/core/status/home_status.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/outcome.h"
#include "client/core/people/names.h"
#include "client/core/status/proof.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define SCANNED_MAX 100U
#define PAGE_AGE_MAX_MS (12ULL * 3600 * 1000) /* Also for a STAT that is still open. */

/* Whether the team is known to have this member. Without a cached list, nobody is. */
static bool is_member(struct wp_core *core, const char *chat, const char *user)
{
    Wp__HomeContact *team;
    return wp_contact_load(core, chat, &team) == WP_OK && wp_contact_has_member(team, user);
}

void wp_pagers_forget_member(struct wp_core *core, const char *chat, const char *user)
{
    Wp__HomeContact *team;
    if (wp_contact_load(core, chat, &team) != WP_OK || !wp_contact_has_member(team, user)) {
        return;
    }
    bool has_since = team->n_since == team->n_members;
    size_t kept = 0;
    for (size_t i = 0; i < team->n_members; i++) {
        if (strcmp(team->members[i], user) == 0) {
            continue;
        }
        if (has_since) {
            team->since[kept] = team->since[i];
        }
        team->members[kept++] = team->members[i];
    }
    team->n_members = kept;
    team->n_since = has_since ? kept : 0;
    team->stale = true;
    wp_contact_save(core, team);
}

static void pager_add(
    struct wp_core *core, const char *chat, const char *user, bool automated, struct wp_pagers *pagers)
{
    bool known = strcmp(user, core->identity.user) == 0;
    for (unsigned i = 0; i < pagers->count && !known; i++) {
        known = strcmp(pagers->list[i].user, user) == 0;
    }
    if (!known && pagers->count < WP_PAGERS_MAX && !is_member(core, chat, user)) {
        struct wp_pager *pager = &pagers->list[pagers->count++];
        (void)snprintf(pager->user, sizeof pager->user, "%s", user);
        pager->automated = automated;
    }
}

static uint64_t age_ms(const struct wp_core *core, uint64_t time_ms)
{
    return core->now_ms > time_ms ? core->now_ms - time_ms : 0;
}

static bool awaits_reply(const struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    bool just_acknowledged = stat && stat->acknowledged_here && stat->answer &&
                             age_ms(core, stat->answer->time_ms) < WP_PAGE_RECENT_MS;
    return age_ms(core, message->received_ms) < WP_PAGE_RECENT_MS || wp_stat_can_acknowledge(message) ||
           just_acknowledged;
}

static bool is_notice(const Wp__HomeMessage *message)
{
    return message->stat && message->stat->cover_sender[0];
}

/* The cluster's notice about a STAT stands for that STAT. */
static const char *page_sender(const Wp__HomeMessage *message)
{
    return is_notice(message) ? message->stat->cover_sender : message->from;
}

static uint64_t page_time_ms(const Wp__HomeMessage *message)
{
    return is_notice(message) ? message->stat->cover_time_ms : wp_message_written_ms(message);
}

static void page_consider(struct wp_core *core, const Wp__HomeMessage *message, struct wp_pagers *pagers)
{
    bool notice = is_notice(message);
    bool from_integration = !notice && !message->non_member && message->sealing != WP__SEALING__DEVICE;
    if (!(notice || message->non_member || from_integration) || wp_copy_is_unproven(message)) {
        return;
    }
    const char *user = page_sender(message);
    Wp__HomeContact *contact;
    if (wp_contact_load(core, user, &contact) != WP_OK) {
        pager_add(core, message->chat, user, from_integration, pagers);
        return;
    }
    bool has_left = page_time_ms(message) < contact->reused_ms;
    if (!has_left && !(contact->person && from_integration)) { /* That is forged, or from a member. */
        pager_add(core, message->chat, user, !contact->person && !contact->plain, pagers);
    }
}

/* A cover who has taken the STAT is not in the team, but needs what follows. */
static void takers_consider(
    struct wp_core *core, const Wp__HomeMessage *message, bool any_age, struct wp_pagers *pagers)
{
    for (size_t i = 0; message->stat && i < message->stat->n_takers; i++) {
        const Wp__HomeNotice *taker = message->stat->takers[i];
        bool is_recent = wp_home_work_get(core, NULL, message).home.summary.headline != WP_HEADLINE_DONE &&
                         age_ms(core, taker->time_ms) < WP_PAGE_RECENT_MS;
        if (taker->kind == WP__HOME_NOTICE__KIND__BY_COVER && (any_age || is_recent)) {
            pager_add(core, message->chat, taker->name, false, pagers);
        }
    }
}

/* So does somebody to whom a page of the team was forwarded. */
static void forwards_consider(
    struct wp_core *core, const Wp__HomeMessage *message, bool any_age, struct wp_pagers *pagers)
{
    bool counts = !message->recall && (any_age || age_ms(core, message->time_ms) < WP_PAGE_RECENT_MS);
    for (size_t i = 0; counts && message->thread && i < message->thread->n_newcomers; i++) {
        pager_add(core, message->chat, message->thread->newcomers[i], false, pagers);
    }
}

static void message_consider(
    struct wp_core *core, const Wp__HomeMessage *message, bool any_age, struct wp_pagers *pagers)
{
    forwards_consider(core, message, any_age, pagers);
    if (!message->mine && (any_age || awaits_reply(core, message))) {
        page_consider(core, message, pagers);
    }
    takers_consider(core, message, any_age, pagers);
}

static void recipients_consider(
    struct wp_core *core, const Wp__HomeMessage *message, struct wp_pagers *pagers)
{
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        Wp__HomeContact *contact;
        if (person->outsider && (wp_contact_load(core, person->person, &contact) != WP_OK ||
                                    person->paged_ms >= contact->reused_ms)) {
            pager_add(core, message->chat, person->person, false, pagers);
        }
    }
}

/* The next older message, or NULL. Resets the arena. */
static Wp__HomeMessage *scan_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *row)
{
    ProtobufCMessage *message;
    wp_arena_reset(&core->arena);
    int error = wp_store_next(core->store, scan, row);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    if (error || wp_row_head(core, row, &wp__home_message__descriptor, &message) != WP_OK) {
        return NULL;
    }
    return (Wp__HomeMessage *)message;
}

static void pagers_find(struct wp_core *core, const char *chat, bool only_plain, struct wp_pagers *pagers)
{
    struct wp_scan scan = wp_chat_scan(core, chat);
    const Wp__HomeMessage *message;
    struct wp_row row;
    for (unsigned i = 0; i < SCANNED_MAX && (message = scan_next(core, &scan, &row)); i++) {
        if (!message->mine && age_ms(core, message->received_ms) > PAGE_AGE_MAX_MS) {
            return;
        }
        if (!only_plain || wp_message_is_plain(core, message)) {
            message_consider(core, message, false, pagers);
        }
    }
}

/* Notes when each last paged. That may be long ago, because a draft keeps its recipients. */
static void page_times_find(struct wp_core *core, const char *chat, struct wp_pagers *pagers)
{
    struct wp_scan scan = wp_chat_scan(core, chat);
    const Wp__HomeMessage *message;
    struct wp_row row;
    for (unsigned i = 0; i < SCANNED_MAX && pagers->count > 0 && (message = scan_next(core, &scan, &row));
        i++) {
        for (struct wp_pager *pager = pagers->list; pager < pagers->list + pagers->count; pager++) {
            if (pager->paged_ms == 0 && (strcmp(pager->user, page_sender(message)) == 0 ||
                                            wp_stat_has_taker(message->stat, pager->user) ||
                                            wp_message_introduces(message, pager->user))) {
                pager->paged_ms = page_time_ms(message);
            }
        }
    }
}

static json_t *list_json(struct wp_core *core, const struct wp_pagers *pagers)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < pagers->count; i++) {
        json_t *pager = wp_peer_json(core, pagers->list[i].user);
        if (pagers->list[i].automated) {
            json_object_set_new(pager, "automated", json_true());
        }
        json_array_append_new(list, pager);
    }
    return list;
}

json_t *wp_pagers_json(struct wp_core *core, const char *chat, bool only_plain)
{
    struct wp_pagers pagers = {0};
    pagers_find(core, chat, only_plain, &pagers);
    return list_json(core, &pagers);
}

json_t *wp_pagers_of_thread(
    struct wp_core *core, const struct wp_thread *thread, const Wp__HomeMessage *answered)
{
    struct wp_pagers pagers = {0};
    message_consider(core, thread->page, true, &pagers);
    recipients_consider(core, answered, &pagers);
    for (size_t i = 0; i < thread->count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &reply) == WP_OK) {
            message_consider(core, reply, true, &pagers);
        }
        wp_scope_end(core, outer);
    }
    return list_json(core, &pagers);
}

int wp_pagers_choose(struct wp_core *core, const json_t *send, struct wp_pagers *ret_pagers)
{
    const json_t *also = json_object_get(send, "also");
    const char *team = json_string_value(json_object_get(send, "team"));
    char chat[WP_ADDRESS_SIZE];
    *ret_pagers = (struct wp_pagers){0};
    if (also && (!team || !json_is_array(also) || json_array_size(also) > WP_PAGERS_MAX)) {
        return WP_E_INVALID;
    }
    if (!team || wp_group_id_valid(team)) { /* Nothing in a group goes to a non-member. */
        return WP_OK;
    }
    wp_address_format_chat(WP_ADDRESS_TEAM, team, chat);
    for (size_t i = 0; i < json_array_size(also); i++) {
        const char *user = json_string_value(json_array_get(also, i));
        if (!user || !wp_address_valid(user)) {
            return WP_E_INVALID;
        }
        pager_add(core, chat, user, false, ret_pagers);
    }
    page_times_find(core, chat, ret_pagers);
    wp_arena_reset(&core->arena);
    return WP_OK;
}

int wp_pagers_send(struct wp_core *core, int64_t key, const struct wp_pagers *pagers)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    size_t room = 0;
    int error = wp_message_get(core, key, &row, &message);
    for (unsigned i = 0; i < pagers->count && !error; i++) {
        WP_ASSERT(message->mine && wp_address_parse_chat(message->chat).kind == WP_ADDRESS_TEAM);
        Wp__HomePerson *person = wp_message_person(core, message, pagers->list[i].user, &room);
        if (!person) {
            return core->failed;
        }
        person->outsider = true;
        person->paged_ms = pagers->list[i].paged_ms;
        error = wp_message_again(core, &row, message, person->person, &room);
    }
    return error;
}
