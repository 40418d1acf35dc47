#include "client/core/pages/home.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/crossing.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/pages/page_people.h"
#include "client/core/pages/stat.h"
#include "client/core/status/home_status.h"
#include "proto/address.h"
#include "proto/crypto/act_signature.h"

static bool act_proves(const Wp__Act *act, const Wp__PageStatus *status, const Wp__PagePart *part)
{
    bool is_for_page = strcmp(act->page->sender, status->page->sender) == 0 &&
                       wp_slice_equal(wp_binary_slice(act->page->id), wp_binary_slice(status->page->id));
    bool is_done = part->state == WP__PAGE_PART__STATE__DONE;
    return is_for_page &&
           (act->kind == WP__ACT__KIND__DONE || (act->kind == WP__ACT__KIND__TAKE && !is_done));
}

/* The cluster's word for who has signed saves checking the wrong chains. */
static bool names(struct wp_core *core, const Wp__SignedAct *item, const char *person)
{
    const Wp__Act *said = NULL;
    if (item->act) {
        said = wp_decoded(core, &wp__act__descriptor, wp_binary_slice(item->act->body));
    }
    return said && strcmp(said->person, person) == 0;
}

static bool part_is_proven(struct wp_core *core, const Wp__PageStatus *status, const Wp__PagePart *part)
{
    const struct wp_enrol_link *link = core->identity.link;
    bool is_proven = false;
    const struct wp_arena outer = wp_scope_begin(core);
    for (size_t i = 0; i < status->n_acts && i < WP_PAGE_PARTS_MAX; i++) {
        if (names(core, status->acts[i], part->name)) {
            const Wp__Act *act =
                wp_act_verify(status->acts[i], link->root_key, link->cluster_id, part->name, &core->arena);
            is_proven = act && act_proves(act, status, part);
            break;
        }
    }
    wp_scope_end(core, outer);
    return is_proven;
}

/* Returns a bit for each part whose state a signed act confirms. */
static uint64_t proofs_check(struct wp_core *core, const Wp__HomeMessage *page, const Wp__PageStatus *status)
{
    uint64_t proven = 0;
    for (size_t i = 0; i < status->n_parts; i++) {
        const Wp__PagePart *part = status->parts[i], *known = NULL;
        if (page->status && i < page->status->n_parts && page->proven >> i & 1) {
            known = page->status->parts[i];
        }
        bool is_known = known && strcmp(known->name, part->name) == 0 && known->state == part->state;
        if (wp_page_part_needs_proof(part) && (is_known || part_is_proven(core, status, part))) {
            proven |= UINT64_C(1) << i;
        }
    }
    return proven;
}

/* The cluster's notice names only a STAT's first taker, and proves nothing. A proof outlasts its part. */
static void takers_note(struct wp_core *core, Wp__HomeMessage *page)
{
    Wp__HomeStat *stat = page->stat;
    for (size_t i = 0; page->lane == WP__LANE__STAT && i < page->status->n_parts; i++) {
        const Wp__PagePart *part = page->status->parts[i];
        Wp__HomeNotice take = WP__HOME_NOTICE__INIT, *kept;
        take.kind = WP__HOME_NOTICE__KIND__BY_RECIPIENT;
        take.name = part->name;
        take.time_ms = part->time_ms;
        if (page->proven >> i & 1 && part->turn == 0 && (kept = wp_arena_copy(core, &take, sizeof take, 0))) {
            wp_stat_list_add(core, &stat->takers, &stat->n_takers, kept);
            wp_stat_list_add(core, &stat->statements, &stat->n_statements, kept);
        }
    }
}

static bool is_newer(const Wp__PageStatus *status, const Wp__PageStatus *known)
{
    if (!known || status->epoch != known->epoch) {
        return !known || status->epoch > known->epoch;
    }
    return status->number > known->number;
}

/* A raised page may have a home under an older ID too (stat_raise.c). That counts only for a STAT, and only
 * until the newest ID has a status. Returns whether this status counts. */
static bool home_choose(const struct wp_core *core, Wp__HomeMessage *page, const Wp__PageStatus *status)
{
    const struct wp_slice id = wp_binary_slice(wp_page_newest_id(page));
    bool has_newest = page->status && wp_slice_equal(wp_binary_slice(page->status->page->id), id);
    if (status->epoch < core->epoch) {
        return false;
    }
    if (!wp_slice_equal(wp_binary_slice(status->page->id), id)) {
        return page->lane == WP__LANE__STAT && !has_newest;
    }
    if (!has_newest) {
        page->status = NULL;
        page->proven = 0;
    }
    return true;
}

bool wp_home_status_merge(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__PageStatus *status, bool *ret_alerts)
{
    struct wp_page_status_buffer buffer;
    if (wp_page_is_untracked(page) || !wp_page_status_decode(status, &buffer) ||
        strcmp(status->page->sender, page->from) != 0 || !wp_stat_ensure(core, page)) {
        return false;
    }
    if (page->first_sent_ms != 0 && !home_choose(core, page, status)) {
        return false;
    }
    /* The proof of an open STAT's Take can follow under the same number. */
    bool is_same =
        page->status && page->status->epoch == status->epoch && page->status->number == status->number;
    if (!is_newer(status, page->status) && !is_same) {
        return false;
    }
    const struct wp_page_part *own = wp_part_find(&buffer.status, core->identity.user);
    *ret_alerts = own && own->alerts != 0 && (!page->status || own->alerted_at > page->status->number);
    page->proven = proofs_check(core, page, status);
    Wp__PageStatus kept = *status;
    kept.n_acts = 0;
    page->status = wp_arena_copy(core, &kept, sizeof kept, 0);
    page->home_address = status->address;
    page->is_page = true;
    takers_note(core, page);
    page->is_put_away = page->is_put_away && (is_same || !wp_page_has_home(page));
    page->stat->dismissed = page->stat->dismissed && !*ret_alerts;
    if (page->mine && wp_page_awaits_reader(core, page)) {
        wp_list_set(core, WP_LIST_AWAITING, key, true);
    }
    if (*ret_alerts) {
        wp_list_set(core, WP_LIST_WARNED, key, true);
    }
    if (status->is_homeless || status->epoch < core->epoch) {
        page->is_untracked = true;
    }
    return !core->failed;
}

void wp_home_crossings_tell(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, uint32_t since)
{
    for (size_t i = 0; page->status && i < page->status->n_texts; i++) {
        const Wp__PageText *text = page->status->texts[i];
        struct wp_row row;
        Wp__HomeMessage *message;
        if (text->number > since && (text->crossed != 0 || text->lost_race) &&
            wp_crossing_text_find(core, key, text->writer, text->tag, &row, &message)) {
            wp_message_change_quietly(core, &row, message);
        }
    }
}

/* Only a device of release 0.6.0 tells other people, once it has gone on without the page's home. Anybody who
 * knows a page's ID can write that, so it never makes the status more reassuring. */
bool wp_page_statement_merge(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeNotice *statement)
{
    struct wp_page_status_buffer buffer;
    const Wp__HomeEvent__Kind kind = statement->event->kind;
    if (strcmp(statement->signed_for, page->from) != 0) {
        return false;
    }
    bool is_own = strcmp(statement->name, core->identity.user) == 0;
    if (kind == WP__HOME_EVENT__KIND__HIDDEN) {
        page->is_put_away = page->is_put_away || is_own;
        return is_own;
    }
    if (is_own && kind != WP__HOME_EVENT__KIND__TAKEN) {
        page->finished_ms = statement->time_ms;
    }
    bool is_party = is_own || wp_part_find(wp_home_status_get(core, page, &buffer), statement->name) ||
                    wp_message_had(page, statement->name);
    if (is_party && wp_page_has_home(page)) {
        page->is_untracked = true;
    }
    return is_party;
}
