#include "client/core/requests/new_page.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/page_source.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/requests/reply.h"
#include "client/core/status/home_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

[[nodiscard]] static int as_page_read(struct wp_request *request, bool *ret_as_page)
{
    const json_t *as_page = json_object_get(request->in, "as_page");
    if (as_page && !json_is_boolean(as_page)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"as_page\" must be true or false");
    }
    *ret_as_page = json_is_true(as_page);
    return WP_OK;
}

[[nodiscard]] static int announcement_prepare(
    struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter)
{
    const json_t *announce = json_object_get(request->in, "announce");
    if (announce && !json_is_boolean(announce)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"announce\" must be true or false");
    }
    if (!json_is_true(announce)) {
        return WP_OK;
    }
    if (!wp_group_id_of_chat(message->chat) || message->lane != WP__LANE__URGENT ||
        json_object_get(request->in, "page") || wp_json_true(request->in, "as_page")) {
        return WP_REFUSE(request, WP_E_INVALID, "only an urgent message to a group can be an announcement");
    }
    message->is_announcement = letter->is_announcement = true;
    return WP_OK;
}

int wp_new_page_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter)
{
    bool as_page = false;
    WP_TRY(as_page_read(request, &as_page));
    WP_TRY(announcement_prepare(request, message, letter));
    if (wp_json_is(request->in, "do", "correct")) {
        struct wp_row row;
        Wp__HomeMessage *old;
        WP_TRY(wp_named_message_get(core, request, NULL, &row, &old));
        const Wp__Reference reference = wp_message_reference(old);
        message->corrects = letter->corrects = wp_arena_copy(core, &reference, sizeof reference, 0);
        WP_TRY(core->failed);
    }
    if (!as_page) {
        return WP_OK;
    }
    if (json_object_get(request->in, "page") || json_object_get(request->in, "reply_to") ||
        json_object_get(request->in, "people")) {
        return WP_REFUSE(request, WP_E_INVALID, "\"as_page\" begins a new page, so it cannot be a reply");
    }
    if (message->lane != WP__LANE__ROUTINE || wp_message_address(message).kind == WP_ADDRESS_ROLE) {
        return WP_OK; /* It is a page already. */
    }
    message->as_page = letter->as_page = true;
    return WP_OK;
}

static bool has_queued_correction(struct wp_core *core, int64_t key)
{
    bool found = false;
    for (size_t i = 0; i < core->outgoing_count && !found; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        struct wp_row row;
        Wp__HomeMessage *queued, *old;
        const struct wp_arena outer = wp_scope_begin(core);
        found = entry->message != 0 && !entry->cancelled &&
                wp_message_get(core, entry->message, &row, &queued) == WP_OK && queued->corrects &&
                wp_reference_find(core, queued->corrects, &row, &old) == WP_OK && row.key == key;
        wp_scope_end(core, outer);
    }
    return found;
}

/* A role gives no page to its sender. So if this user holds it now, the correction goes to whoever has the
 * page. */
static const char *correction_address(struct wp_core *core, const Wp__HomeMessage *old)
{
    const char *address = wp_address_of_chat(old->chat);
    if (wp_message_address(old).kind != WP_ADDRESS_ROLE || !wp_role_is_believed_held(core, address)) {
        return address;
    }
    const struct wp_home_view view = wp_home_work_get(core, NULL, old).home;
    const char *const candidates[] = {view.taker, view.summary.about, view.holder};
    for (size_t i = 0; i < sizeof candidates / sizeof candidates[0]; i++) {
        if (candidates[i] && strcmp(candidates[i], core->identity.user) != 0) {
            return candidates[i];
        }
    }
    return address;
}

int wp_correct_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"};
    struct wp_row row;
    Wp__HomeMessage *old;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &old));
    const char *obstacle = wp_correction_obstacle(old);
    if (obstacle) {
        return WP_REFUSE(request, WP_E_INVALID, "%s", obstacle);
    }
    if (has_queued_correction(core, row.key)) {
        return WP_REFUSE(
            request, WP_E_EXISTS, "a correction of this page is being sent; correct that instead");
    }
    json_t *send = json_pack("{s:s, s:I, s:s, s:b, s:I, s:O*, s:O*}", "do", "correct", "key",
        (json_int_t)row.key, "lane", lanes[MIN((unsigned)old->lane, WP__LANE__STAT)], "as_page", true, "ttl",
        (json_int_t)old->ttl_s, "text", json_object_get(request->in, "text"), "photo",
        json_object_get(request->in, "photo"));
    const struct wp_address to = wp_message_address(old);
    if (to.kind == WP_ADDRESS_TEAM) {
        json_object_set_new(send, "team", json_string(to.name));
    } else {
        json_object_set_new(send, "to", json_string(correction_address(core, old)));
    }
    *ret_send = send;
    if (!send) {
        return WP_E_NOMEM;
    }
    return WP_OK;
}

json_t *wp_correction_askers(struct wp_core *core, const struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *old;
    struct wp_page_status_buffer buffer;
    struct wp_request probe = *request; /* It takes the refusal. */
    json_t *names = json_array();
    if (wp_named_message_get(core, &probe, NULL, &row, &old) != WP_OK || wp_correction_obstacle(old)) {
        return names;
    }
    const struct wp_page_status *status = wp_home_status_get(core, old, &buffer);
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->side == WP_SIDE_ASKER && wp_part_is_engaged(status, part)) {
            json_array_append_new(names, json_string(part->name));
        }
    }
    return names;
}
