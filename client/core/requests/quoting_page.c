/* A quotation is made from the JSON that the user is shown, so it has the present heading and keeps every
 * caution. */
#include "client/core/requests/quoting_page.h"

#include <sodium.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "client/core/history/replies.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/people/names.h"
#include "client/core/requests/named_message.h"
#include "client/core/sending/act_text.h"
#include "client/core/state/fold.h"
#include "client/core/status/refusal.h"
#include "proto/address.h"

#define UTC_OFFSET_MAX_S (INT64_C(18) * 3600)
#define TIME_SIZE 32U
#define QUOTED_SIZE_MAX 16384U /* Of the page, and of its texts together. */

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
    return json_object_set_new(send, "photo", json_string(text)) ? WP_E_NOMEM : WP_OK;
}

/* Appends to a JSON string. `before` and `after` are left out with an empty `text`. */
static void append(json_t *string, const char *before, const char *text, const char *after)
{
    if (text[0]) {
        json_t *longer = json_sprintf("%s%s%s%s", json_string_value(string), before, text, after);
        json_string_set(string, json_string_value(longer));
        json_decref(longer);
    }
}

/* Appends what follows the writer's name. */
static void quotation_append(json_t *string, const json_t *shown)
{
    const json_t *caution = json_object_get(shown, "caution");
    struct wp_slice text = wp_text_slice(wp_json_text(shown, "text"));
    if (!wp_json_is(caution, "code", "written")) {
        append(string, " (", wp_json_text(caution, "text"), ")");
    }
    append(string, " (about \"", wp_json_text(json_object_get(shown, "heading"), "text"), "\")");
    append(string, " (", wp_json_text(json_object_get(shown, "crossed"), "note"), ")");
    append(string, "", json_object_get(shown, "photo") ? ": [photo] " : ": ", "");
    json_t *kept = wp_text_json(text.size > QUOTED_SIZE_MAX ? wp_excerpt(text) : text);
    append(string, "", kept ? json_string_value(kept) : "", text.size > QUOTED_SIZE_MAX ? "..." : "");
    json_decref(kept);
}

/* Appends the newest texts of a page that have been sent, oldest first. */
static void texts_append(struct wp_core *core, int64_t key, json_t *string)
{
    struct wp_replies replies;
    struct wp_row row;
    Wp__HomeMessage *reply;
    json_t *later = json_string("");
    const struct wp_arena outer = wp_scope_begin(core);
    wp_replies_load(core, key, &replies);
    while (wp_reply_next(core, &replies, &row, &reply)) {
        bool is_quoted = !reply->recall && reply->error != WP_E_RECALLED && reply->error != WP_E_EXISTS &&
                         !(reply->thread && (reply->thread->is_automatic || reply->thread->is_correction));
        if (!is_quoted || json_string_length(later) > QUOTED_SIZE_MAX) {
            continue;
        }
        json_t *shown = wp_message_json(core, &row, reply);
        json_t *line = json_sprintf("\n%s", wp_display_name(core, reply->from));
        quotation_append(line, shown);
        append(line, "", json_string_value(later) ? json_string_value(later) : "", "");
        json_decref(shown);
        json_decref(later);
        later = line;
    }
    wp_scope_end(core, outer);
    if (json_string_length(later) > QUOTED_SIZE_MAX) {
        append(string, "\n", "(Earlier texts may be missing.)", "");
    }
    append(string, "", later ? json_string_value(later) : "", "");
    json_decref(later);
}

/* Fills `send` with a page about the message `key`. `reader` is whom it is forwarded to, or NULL. */
[[nodiscard]] static int page_fill(struct wp_core *core, struct wp_request *request, int64_t key,
    const json_t *reply, const char *reader, json_t *send)
{
    struct wp_row row;
    Wp__HomeMessage *old;
    char written[TIME_SIZE];
    WP_TRY(wp_message_get(core, key, &row, &old));
    WP_TRY(written_format(request, old, written));
    json_t *shown = wp_message_json(core, &row, old), *text = json_string("");
    json_int_t heading = wp_json_number(json_object_get(shown, "work"), "heading");
    bool is_page = wp_message_is_page(old), has_photo = json_object_get(shown, "photo") != NULL;
    append(text, "", wp_json_text(reply, "text"), "\n");
    const json_t *earlier = json_object_get(shown, "headings");
    const int64_t seen = wp_heading_seen(core, key, old);
    for (size_t i = 0; wp_json_text(reply, "text")[0] && i < json_array_size(earlier); i++) {
        if (wp_json_number(json_array_get(earlier, i), "key") == seen) {
            append(text, "(Written about \"", wp_json_text(json_array_get(earlier, i), "text"), "\")\n");
        }
    }
    append(text, reader ? "Forwarded from " : "About the page from ", wp_display_name(core, old->from), ", ");
    append(text, "", written, "");
    quotation_append(text, shown);
    json_decref(shown);
    if (reader && is_page) {
        texts_append(core, key, text);
    }
    /* A forwarded chat message is urgent, because a routine page has no deadline. */
    bool is_urgent = !is_page || old->lane != WP__LANE__ROUTINE || wp_json_is(reply, "manner", "urgent");
    const char *address = reader ? reader : wp_page_counterpart(core, old);
    const struct wp_address to = wp_address_parse(address);
    if (json_object_update_new(send,
            json_pack("{s:o, s:s, s:s, s:b, s:O*, s:O*}", "text", text,
                to.kind == WP_ADDRESS_TEAM ? "team" : "to", to.kind == WP_ADDRESS_TEAM ? to.name : address,
                "lane", is_urgent ? "urgent" : "routine", "as_page", true, "photo",
                json_object_get(reply, "photo"), "ends_draft", json_object_get(reply, "ends_draft")))) {
        return WP_E_NOMEM;
    }
    if (is_page) {
        json_object_set_new(send, "continues", json_integer(key));
    }
    if (reader && has_photo && !json_object_get(send, "photo")) {
        WP_TRY(photo_add(core, heading ? heading : key, send));
    }
    old->exposed = true; /* A recall cannot remove the quotation, and must say so. */
    return wp_row_save(core, WP_TABLE_MESSAGES, &row, &old->base, wp_slice(NULL, 0));
}

[[nodiscard]] static int page_make(struct wp_core *core, struct wp_request *request, int64_t key,
    const json_t *reply, const char *reader, json_t **ret_send)
{
    json_t *send = json_object();
    int error = page_fill(core, request, key, reply, reader, send);
    if (error) {
        json_decref(send);
        return error;
    }
    *ret_send = send;
    return WP_OK;
}

int wp_quoting_forward_make(struct wp_core *core, struct wp_request *request, int64_t key, json_t **ret_send)
{
    return page_make(core, request, key, request->in, wp_json_string(request->in, "to"), ret_send);
}

int wp_continuation_make(
    struct wp_core *core, struct wp_request *request, int64_t key, const json_t *reply, json_t **ret_send)
{
    if (!wp_json_text(reply, "text")[0] && !json_object_get(reply, "photo")) {
        return WP_REFUSE(request, WP_E_INVALID, "the message text must be 1 to 65536 bytes");
    }
    return page_make(core, request, key, reply, NULL, ret_send);
}

int wp_continue_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &text));
    if (!text->can_continue) {
        return WP_REFUSE(request, WP_E_INVALID, "this message is not waiting to be sent as a new page");
    }
    const Wp__Thread *thread = text->thread;
    json_t *shown = wp_message_json(core, &row, text), *words = json_string("");
    if (!thread->is_automatic) {
        append(words, thread->is_correction ? "Correction: " : "", wp_json_text(shown, "text"), "");
        append(words, " (about \"", wp_json_text(json_object_get(shown, "heading"), "text"), "\")");
    }
    json_decref(shown);
    json_t *reply = json_pack(
        "{s:o, s:s}", "text", words, "manner", text->lane == WP__LANE__URGENT ? "urgent" : "normal");
    int error = text->photo ? photo_add(core, row.key, reply) : WP_OK;
    if (!error) {
        error = page_make(core, request, text->page_key, reply,
            thread->n_newcomers > 0 ? thread->newcomers[0] : NULL, ret_send);
    }
    json_decref(reply);
    return error;
}

int wp_continue_request_end(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &text));
    wp_refused_text_end(core, text);
    text->error = WP_E_EXISTS;
    return wp_message_change_quietly(core, &row, text);
}
