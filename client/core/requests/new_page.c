#include "client/core/requests/new_page.h"

#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/page_source.h"
#include "client/core/history/photos.h"
#include "client/core/people/names.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/requests/reply.h"
#include "client/core/state/fold.h"
#include "client/core/status/home_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define UTC_OFFSET_MAX_S (INT64_C(18) * 3600)
#define TIME_SIZE 32U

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

/* The core knows no time zone, so the request states the user's. Otherwise the time is marked as UTC. */
[[nodiscard]] static int written_format(
    struct wp_request *request, const Wp__HomeMessage *message, char ret_text[TIME_SIZE])
{
    const json_t *offset = json_object_get(request->in, "utc_offset");
    json_int_t offset_s = json_integer_value(offset);
    if ((offset && !json_is_integer(offset)) || offset_s < -UTC_OFFSET_MAX_S || offset_s > UTC_OFFSET_MAX_S) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"utc_offset\" must be a number of seconds, within 18 hours");
    }
    time_t seconds = (time_t)(wp_message_written_ms(message) / 1000) + (time_t)offset_s;
    struct tm parts = {0};
    gmtime_r(&seconds, &parts);
    (void)strftime(ret_text, TIME_SIZE, offset ? "%Y-%m-%d %H:%M" : "%Y-%m-%d %H:%M UTC", &parts);
    return WP_OK;
}

[[nodiscard]] static int photo_add(struct wp_core *core, int64_t key, json_t *send)
{
    struct wp_slice jpeg;
    WP_TRY(wp_photo_load(core, key, &jpeg));
    size_t size = sodium_base64_ENCODED_LEN(jpeg.size, sodium_base64_VARIANT_ORIGINAL);
    char *text = wp_arena_alloc(&core->arena, size);
    if (!text) {
        return WP_E_NOMEM;
    }
    sodium_bin2base64(text, size, jpeg.data, jpeg.size, sodium_base64_VARIANT_ORIGINAL);
    if (json_object_set_new(send, "photo", json_string(text))) {
        return WP_E_NOMEM;
    }
    return WP_OK;
}

/* The page is urgent, because that is the lowest lane in which its sender is warned if nobody opens it. */
[[nodiscard]] static int quoting_page_make(struct wp_core *core, struct wp_request *request,
    struct wp_row *row, Wp__HomeMessage *message, json_t **ret_send)
{
    char written[TIME_SIZE];
    const char *to = wp_json_string(request->in, "to"), *note = wp_json_text(request->in, "text");
    if (!to || !wp_address_valid(to) || strcmp(to, core->identity.user) == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "\"to\" must name another user; for a role, name its holder");
    }
    WP_TRY(written_format(request, message, written));
    json_t *quoted = wp_text_json(row->body); /* Reading a name overwrites the row's text. */
    json_t *text = json_sprintf("%s%sForwarded from %s, %s: %s%s", note, note[0] ? "\n" : "",
        wp_display_name(core, message->from), written, message->photo ? "[photo] " : "",
        quoted ? json_string_value(quoted) : "");
    json_t *send = NULL;
    int error = WP_E_NOMEM;
    if (quoted && (send = json_pack("{s:s, s:s, s:O}", "to", to, "lane", "urgent", "text", text))) {
        error = WP_OK;
    }
    if (!error && message->photo) {
        error = photo_add(core, row->key, send);
    }
    json_decref(quoted);
    json_decref(text);
    if (!error) { /* A recall of the chat message cannot remove the quotation, and must say so. */
        message->exposed = true;
        error = wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, wp_slice(NULL, 0));
    }
    if (error) {
        json_decref(send);
        return error;
    }
    *ret_send = send;
    return WP_OK;
}

int wp_chat_forward_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    bool as_page = false;
    WP_TRY(as_page_read(request, &as_page));
    if (as_page) {
        WP_TRY(wp_named_message_get(core, request, NULL, &row, &message));
        if (wp_chat_forwards_as_page(&row, message)) {
            return quoting_page_make(core, request, &row, message, ret_send);
        }
    }
    return wp_forward_request_read(core, request, ret_send);
}
