/* A notice without text waits in a group of the table STATS that is made from its page's sender and ID. */
#include "client/core/pages/following.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/pages/merge.h"
#include "client/core/pages/tracking.h"
#include "client/core/status/proof.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

static bool is_page_notice(const struct wp_connection_message *delivery)
{
    return delivery->cover.present && delivery->lane != WP__LANE__STAT &&
           wp_slice_equal(delivery->service.kind, wp_text_slice("message"));
}

static int64_t notices_group(const struct wp_core *core, const char *sender, ProtobufCBinaryData id)
{
    uint8_t mark[WP_MARK_SIZE];
    wp_store_mark(core->store, WP_TABLE_STATS, wp_text_slice(sender), wp_binary_slice(id), mark);
    return (int64_t)wp_get_u64le(mark);
}

/* The address of the page that a notice is about, or NULL. */
static char *address_of(struct wp_core *core, const struct wp_connection_message *delivery)
{
    const struct wp_connection_cover *page = &delivery->cover;
    if (delivery->service.role.size > 0) {
        return wp_address_copy(core, WP_ADDRESS_ROLE, delivery->service.role);
    }
    return wp_address_copy(core, page->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, page->to);
}

void wp_following_prepare(struct wp_core *core, const struct wp_connection_message *delivery,
    const Wp__Letter *letter, Wp__HomeMessage *message)
{
    static const Wp__HomeService empty = WP__HOME_SERVICE__INIT;
    const struct wp_connection_cover *page = &delivery->cover;
    if (!is_page_notice(delivery)) {
        return;
    }
    if (strcmp(message->from, WP_SERVICE_NAME) != 0) { /* The cluster does not follow a reply or resend. */
        message->follows_role = page->followed &&
                                wp_address_parse(message->addressed).kind == WP_ADDRESS_ROLE &&
                                letter->id.len == 0 && !(letter->thread && letter->thread->page);
        return;
    }
    char *sender = wp_address_copy(core, WP_ADDRESS_USER, page->sender);
    char *to = address_of(core, delivery);
    if (sender && to && !message->service) { /* It is not about a role. */
        message->service = wp_arena_copy(core, &empty, sizeof empty, 0);
    }
    Wp__HomeService *service = message->service;
    if (!sender || !to || !service) {
        return;
    }
    service->kind = WP__HOME_SERVICE__KIND__MESSAGE;
    service->sender = sender;
    service->to = to;
    service->time_ms = page->time_ms;
    service->page_id = wp_lend_bytes(page->id, WP_UUID_SIZE);
}

/* Whether the stored message can stand in the place of a notice. */
static bool has_text(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    if (page->mine || page->lost || page->lane == WP__LANE__STAT || row->is_damaged ||
        (row->state != WP__HOME_STATE__HOME_NEW && row->state != WP__HOME_STATE__HOME_SEEN)) {
        return false;
    }
    return !wp_message_claims_person(core, page) && !(page->passed_by[0] && page->recall);
}

/* A colleague's copy never overrules what the cluster has said about the page. */
static void copy_announce(
    struct wp_core *core, Wp__HomeMessage *copy, char *addressed, uint64_t written_ms, Wp__Lane lane)
{
    if (!addressed || strcmp(addressed, core->identity.user) == 0) {
        addressed = wp_lend_text("");
    }
    wp_announcement_keep(core, copy, addressed, written_ms);
    if (wp_copy_is_unproven(copy)) {
        copy->lane = lane;
    }
}

/* The user may have read the page while it was somebody else's, so they have to open it again. */
static void page_assign(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page)
{
    if (page->stat) {
        page->stat->forwarded = false;
    }
    page->has_moved_on = false;
    page->offered = page->offered || wp_row_was_opened(row, page);
    page->is_set_aside = false;
    row->state = WP__HOME_STATE__HOME_NEW;
    wp_message_change(core, row, page, wp_slice(NULL, 0));
}

bool wp_following_absorb(struct wp_core *core, const struct wp_connection_message *delivery)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    Wp__Reference reference = WP__REFERENCE__INIT;
    /* A forward brings the later reports, for which the cluster has no key part. */
    bool is_report = delivery->cover.is_later && delivery->lane != WP__LANE__STAT;
    if (!is_page_notice(delivery) && !is_report) {
        return false;
    }
    reference.sender = wp_address_copy(core, WP_ADDRESS_USER, delivery->cover.sender);
    reference.id = wp_lend_bytes(delivery->cover.id, WP_UUID_SIZE);
    if (!reference.sender || wp_reference_find(core, &reference, &row, &page) != WP_OK ||
        !has_text(core, &row, page)) {
        return false;
    }
    /* The notice may carry a better form of a colleague's copy. */
    if (page->passed_by[0] && delivery->content_type.size > 0) {
        return false;
    }
    if (page->passed_by[0]) {
        copy_announce(core, page, address_of(core, delivery), delivery->cover.time_ms, delivery->lane);
    }
    if (is_report) {
        wp_message_change_quietly(core, &row, page);
    } else if (!page->recall) {
        page_assign(core, &row, page);
    }
    return true;
}

static void notices_replace(struct wp_core *core, int64_t key)
{
    struct wp_row row, notice_row;
    Wp__HomeMessage *page, *notice;
    if (wp_message_get(core, key, &row, &page) != WP_OK || !has_text(core, &row, page)) {
        return;
    }
    if (row.state == WP__HOME_STATE__HOME_SEEN) { /* The user has opened a lesser form of the same text. */
        wp_track_opened(core, &row, page);
    }
    int64_t group = notices_group(core, page->from, page->id);
    struct wp_scan scan = wp_list_scan(group);
    bool is_announced = false;
    for (int64_t notice_key; (notice_key = wp_list_next(core, &scan));) {
        wp_list_set(core, group, notice_key, false);
        if (wp_message_get(core, notice_key, &notice_row, &notice) == WP_OK &&
            wp_message_delete(core, notice_key, notice->chat) == WP_OK && page->passed_by[0]) {
            copy_announce(core, page, notice->service->to, notice->service->time_ms, notice->lane);
            is_announced = true;
        }
    }
    if (is_announced) {
        page_assign(core, &row, page);
    }
}

/* The cluster tells a holder only that the role has come or gone, not which pages go with it. */
static void role_pages_move(struct wp_core *core, const char *role, bool has_ended)
{
    struct wp_scan scan = wp_list_scan(WP_LIST_ACTIVE_PAGES);
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *page;
        struct wp_work work;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, &row, &page) == WP_OK && strcmp(page->addressed, role) == 0 &&
            (bool)page->has_moved_on != has_ended) {
            wp_work_get(core, &row, page, &work);
            if (work.follows_role || !has_ended) {
                page->has_moved_on = has_ended;
                wp_message_change_quietly(core, &row, page);
            }
        }
        wp_scope_end(core, outer);
    }
}

void wp_following_stored(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    const Wp__HomeService *service = message->service;
    if (service && service->page_id.len > 0) {
        wp_list_set(core, notices_group(core, service->sender, service->page_id), key, true);
    } else if (service && service->kind <= WP__HOME_SERVICE__KIND__ROLE_ENDED) {
        role_pages_move(core, service->role, service->kind == WP__HOME_SERVICE__KIND__ROLE_ENDED);
    } else if (message->lane != WP__LANE__ROUTINE || message->as_page || message->addressed[0] ||
               message->passed_by[0]) {
        notices_replace(core, key);
    }
}
