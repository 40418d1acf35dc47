/* Why: what programs of a person may ask about messages, one function each (docs/integrator/agent.md). */
#include "client/core/requests/requests.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/directory/directory.h"
#include "client/core/history/heading.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "client/core/history/preferences.h"
#include "client/core/history/sequence.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/listed_reply.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/pagers.h"
#include "client/core/pages/placeholder.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/tracking.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/people/ring_callers.h"
#include "client/core/recall/recall.h"
#include "client/core/receiving/direct.h"
#include "client/core/requests/chat_requests.h"
#include "client/core/requests/correct.h"
#include "client/core/requests/details.h"
#include "client/core/requests/drafts.h"
#include "client/core/requests/duty.h"
#include "client/core/requests/group_requests.h"
#include "client/core/requests/message_search.h"
#include "client/core/requests/named_message.h"
#include "client/core/requests/new_page.h"
#include "client/core/requests/page_actions.h"
#include "client/core/requests/page_lists.h"
#include "client/core/requests/push.h"
#include "client/core/requests/quoting_page.h"
#include "client/core/requests/reply.h"
#include "client/core/requests/role_requests.h"
#include "client/core/requests/sign_ins.h"
#include "client/core/requests/text_act.h"
#include "client/core/sending/enclosures.h"
#include "client/core/sending/plain.h"
#include "client/core/state/effects.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define COUNT_STANDARD 50
#define COUNT_MAX 1000
#define ANSWER_SIZE_MAX (2u << 20) /* bytes of texts in one answer */

static json_int_t number_get(
    const struct wp_request *request, const char *name, json_int_t standard, json_int_t highest)
{
    json_t *value = json_object_get(request->in, name);
    json_int_t number = json_is_integer(value) ? json_integer_value(value) : standard;
    return number < 0 ? 0 : number > highest ? highest : number;
}

/* "@user", "#team" or "%role" */
static int chat_get(struct wp_request *request, const char **ret_chat)
{
    const char *chat = json_string_value(json_object_get(request->in, "chat"));
    struct wp_address peer = wp_address_parse_chat(chat ? chat : "");
    if (peer.kind == WP_ADDRESS_NONE || !wp_address_valid(peer.name)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"chat\" must be %s", "@USER, #TEAM or %ROLE");
    }
    *ret_chat = chat;
    return WP_OK;
}

static int send_read(struct wp_core *core, struct wp_request *request, Wp__HomeOutgoing *outgoing)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"};
    const char *to = json_string_value(json_object_get(request->in, "to"));
    const char *team = json_string_value(json_object_get(request->in, "team"));
    const char *lane = json_string_value(json_object_get(request->in, "lane"));
    if (json_object_get(request->in, "people")) {
        if (to || team) {
            return WP_REFUSE(request, WP_E_INVALID, "%s", "\"people\" takes the place of \"to\" and \"team\"");
        }
        to = "";
    } else if (!to == !team || !wp_address_valid(team ? team : wp_address_skip_sigil(to, WP_ADDRESS_ROLE))) {
        return WP_REFUSE(request, WP_E_INVALID, "a message needs %s",
            "either \"to\" (a user or %ROLE) or \"team\"; names use a-z, 0-9 and . _ -");
    }
    if (to && strcmp(to, core->identity.user) == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "%s", "you cannot send a message to yourself");
    }
    if (team && !json_object_get(request->in, "page") && wp_group_id_valid(team) &&
        wp_groups_is_out(wp_groups_find(core, team))) {
        return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT, "%s", "you are not in this group");
    }
    outgoing->to = wp_text_copy(core, team ? team : to);
    outgoing->to_team = team != NULL;
    if (wp_json_true(request->in, "announce")) {
        outgoing->lane = WP__LANE__URGENT;
    }
    outgoing->ttl_s = (uint32_t)number_get(request, "ttl", 0, 30 * 24 * 3600);
    outgoing->plain = json_is_true(json_object_get(request->in, "plain"));
    for (int i = 0; lane && i < 3; i++) {
        if (strcmp(lane, lanes[i]) == 0) {
            outgoing->lane = (Wp__Lane)i;
            lane = NULL;
        }
    }
    return lane ? WP_REFUSE(
                      request, WP_E_INVALID, "invalid lane \"%s\": expected stat, urgent or routine", lane)
                : WP_OK;
}

/* Decodes and checks the member "photo", if there is one. */
static int photo_read(
    struct wp_core *core, struct wp_request *request, const json_t *photo, struct wp_slice *ret_jpeg,
    Wp__HomePhoto **ret_photo)
{
    size_t length = json_string_length(photo), size = 0;
    if (!photo || json_is_null(photo)) {
        return WP_OK;
    }
    int error = length > (WP_PHOTO_SIZE_MAX + 2) / 3 * 4 ? WP_E_TOO_LARGE : WP_OK;
    uint8_t *data = error ? NULL : wp_arena_alloc(&core->arena, length + 1);
    if (!error && !data) {
        return WP_E_NOMEM;
    }
    if (!error && (length == 0 || sodium_base642bin(data, length, json_string_value(photo), length, NULL,
                                      &size, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)) {
        return WP_REFUSE(request, WP_E_INVALID, "%s", "\"photo\" must be a JPEG image in base64");
    }
    *ret_jpeg = wp_slice(data, size);
    error = error ? error : wp_photo_describe(core, *ret_jpeg, ret_photo);
    if (error == WP_E_TOO_LARGE) {
        return WP_REFUSE(request, error,
            "the photo is too large: the limit is %u bytes and %u pixels per side", WP_PHOTO_SIZE_MAX,
            WP_PHOTO_SIDE_MAX);
    }
    return error == WP_E_INVALID
               ? WP_REFUSE(request, error, "%s", "the photo is damaged or is not a JPEG image")
               : error;
}

static int message_send(struct wp_core *core, struct wp_request *request)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    json_t *text = json_object_get(request->in, "text");
    struct wp_slice body = wp_slice(json_string_value(text), json_string_length(text));
    uint8_t id[WP_UUID_SIZE];
    char chat[WP_NAME_SIZE_MAX + 2];
    struct wp_slice jpeg = wp_slice(NULL, 0);
    struct wp_pagers pagers;
    if (wp_pagers_choose(core, request->in, &pagers) != WP_OK) {
        return WP_REFUSE(request, WP_E_INVALID, "\"also\" needs \"team\", and must list at most %u usernames",
            WP_PAGERS_MAX);
    }
    WP_TRY(send_read(core, request, &outgoing));
    int error = photo_read(core, request, json_object_get(request->in, "photo"), &jpeg, &message.photo);
    if (error) {
        return error;
    }
    if ((body.size == 0 && !message.photo) || body.size > WP_TEXT_SIZE_MAX) {
        return WP_REFUSE(request, body.size ? WP_E_TOO_LARGE : WP_E_INVALID, "the message text must be %s",
            "1 to 65536 bytes");
    }
    if (core->outgoing_count + pagers.count >= WP_OUTBOX_MAX) {
        return WP_REFUSE(request, WP_E_FULL, "%s",
            "10000 messages are already queued; try again after this device reconnects");
    }
    wp_id_make(core, id);
    struct wp_address to = wp_address_parse(outgoing.to);
    wp_address_format_chat(outgoing.to_team ? WP_ADDRESS_TEAM : to.kind, to.name, chat);
    message.people_known = to.kind == WP_ADDRESS_ROLE; /* The cluster names them one by one. */
    message.id = outgoing.id = wp_binary(wp_slice(id, sizeof id));
    message.chat = chat;
    message.from = wp_text_copy(core, core->identity.user);
    message.from_device = wp_text_copy(core, core->identity.device);
    message.mine = true;
    message.time_ms = letter.written_ms = core->now_ms;
    message.time_corrected = letter.time_corrected =
        true; /* The outbox corrects an estimate before sending. */
    message.lane = outgoing.lane;
    message.ttl_s = outgoing.ttl_s;
    message.sealing = WP__SEALING__DEVICE;
    letter.text = wp_binary(body);
    WP_TRY(wp_new_page_prepare(request, &message, &letter));
    int64_t page;
    WP_TRY(wp_reply_prepare(core, request, &message, &page));
    wp_sequence_stamp(core, &message);
    letter.floor_us = message.floor_us;
    letter.reply = message.reply;
    letter.thread = message.thread;
    const enum wp_text_route route = wp_text_route_choose(core, request->in, page, &message);
    WP_TRY(wp_message_add(core, &message, WP__HOME_STATE__HOME_WAITING, body, &outgoing.message));
    wp_thread_add(core, page, outgoing.message, &message);
    wp_forward_take(core, page, &message);
    wp_stat_stored(core, outgoing.message, page, &message);
    if (message.photo) {
        error = wp_photo_save(core, outgoing.message, jpeg);
        error = error ? error : wp_photo_attach(core, &outgoing, &letter);
    }
    outgoing.has_outsiders = pagers.count > 0 && route != WP_TEXT_BY_ACT;
    WP_TRY(error);
    if (route != WP_TEXT_BY_ACT && wp_message_is_listed(&message)) {
        error = wp_reply_send(core, outgoing.message);
    } else if (route != WP_TEXT_BY_ACT) {
        error = wp_outbox_add(core, &outgoing, &letter);
    }
    error = error || !outgoing.has_outsiders ? error : wp_pagers_send(core, outgoing.message, &pagers);
    if (!error && route != WP_TEXT_BY_LETTERS) {
        error = wp_text_act_queue(core, request->in, outgoing.message, route);
    }
    const json_t *continued = json_object_get(request->in, "continues");
    if (continued) {
        page = json_integer_value(continued);
        json_object_set_new(request->out, "continued", json_true());
    }
    if (!error && json_is_true(json_object_get(request->in, "ends_draft"))) {
        error = wp_draft_delete(
            core, continued || json_object_get(request->in, "page") ? wp_page_draft_name(core, page) : message.chat);
    }
    struct wp_row row;
    Wp__HomeMessage *stored = NULL;
    error = error ? error : wp_message_get(core, outgoing.message, &row, &stored);
    if (!error && json_object_set_new(request->out, "message", wp_message_json(core, &row, stored))) {
        return WP_E_NOMEM;
    }
    return error;
}

/* Runs `send` with the members that `read` makes of the request, if it makes any. */
static int send_as(struct wp_core *core, struct wp_request *request,
    int (*read)(struct wp_core *, struct wp_request *, json_t **), int (*send)(struct wp_core *, struct wp_request *))
{
    json_t *in = request->in, *members = NULL;
    WP_TRY(read(core, request, &members));
    if (!members) {
        return WP_OK;
    }
    request->in = members;
    int error = send(core, request);
    request->in = in;
    json_decref(members);
    return error;
}

static int do_forward(struct wp_core *core, struct wp_request *request)
{
    return send_as(core, request, wp_forward_request_read, message_send);
}

/* Each person in `people` who is new to the thread gets a forward. The reply has the first. */
static int newcomers_forward(struct wp_core *core, struct wp_request *request, const json_t *forwards)
{
    json_t *in = request->in;
    int error = WP_OK;
    for (size_t i = 0; i < json_array_size(forwards) && !error; i++) {
        json_t *first = json_incref(json_object_get(request->out, "message"));
        request->in = json_array_get(forwards, i);
        wp_arena_reset(&core->arena);
        error = json_object_get(request->in, "people") ? message_send(core, request) : do_forward(core, request);
        if (first) {
            json_object_set_new(request->out, "message", first);
        }
    }
    request->in = in;
    return error;
}

static int do_send(struct wp_core *core, struct wp_request *request)
{
    json_t *forwards = NULL;
    if (json_object_get(request->in, "page")) {
        return send_as(core, request, wp_page_reply_read, message_send);
    }
    WP_TRY(wp_newcomers_read(core, request, &forwards));
    int error = forwards ? newcomers_forward(core, request, forwards) : message_send(core, request);
    json_decref(forwards);
    return error;
}

static int do_continue(struct wp_core *core, struct wp_request *request)
{
    WP_TRY(send_as(core, request, wp_continue_request_read, message_send));
    return wp_continue_request_end(core, request);
}

/* Sends a photo after the message `first`, and on its page if it has one: four photos are not four STATs. */
static int sequel_send(struct wp_core *core, const json_t *in, const json_t *first, json_t *photo)
{
    json_t *page = json_object_get(first, json_object_get(first, "work") ? "key" : "page_key");
    struct wp_request sequel = {.out = json_object()};
    if (page) {
        sequel.in = json_pack("{s:O, s:O, s:b}", "photo", photo, "page", page, "quiet", true);
    } else {
        sequel.in = json_pack("{s:O, s:O*, s:O*, s:O*}", "photo", photo, "to", json_object_get(in, "to"), "team",
            json_object_get(in, "team"), "also", json_object_get(in, "also"));
    }
    json_object_set(sequel.in, "ttl", json_object_get(in, "ttl"));
    wp_arena_reset(&core->arena);
    int error = do_send(core, &sequel);
    json_decref(sequel.in);
    json_decref(sequel.out);
    return error;
}

/* The message and its `more_photos` are stored in one commit, or not at all. */
static int do_send_all(struct wp_core *core, struct wp_request *request)
{
    const json_t *more = json_object_get(request->in, "more_photos");
    if (more && (!json_is_array(more) || json_array_size(more) >= WP_DRAFT_PHOTOS_MAX ||
                    json_object_get(request->in, "people"))) {
        return WP_REFUSE(request, WP_E_INVALID, "\"more_photos\" must list at most %u photos, without \"people\"",
            WP_DRAFT_PHOTOS_MAX - 1);
    }
    for (size_t i = 0; i < json_array_size(more); i++) {
        struct wp_slice jpeg;
        Wp__HomePhoto *photo = NULL;
        WP_TRY(photo_read(core, request, json_array_get(more, i), &jpeg, &photo));
        if (!photo) {
            return WP_REFUSE(request, WP_E_INVALID, "\"more_photos\" must list JPEG images in base64");
        }
    }
    WP_TRY(do_send(core, request));
    for (size_t i = 0; i < json_array_size(more); i++) {
        const json_t *first = json_object_get(request->out, "message");
        WP_TRY(wp_core_fail(core, sequel_send(core, request->in, first, json_array_get(more, i))));
    }
    return WP_OK;
}

static int do_recall(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_request probe = *request; /* It takes the refusal. */
    if (wp_named_message_get(core, &probe, NULL, &row, &message) == WP_OK) {
        wp_enclosures_presume(core, row.key, message);
    }
    return wp_recall_request(core, request);
}

/* A page that cannot be corrected in place is recalled, once the new one is stored. */
static int do_correct(struct wp_core *core, struct wp_request *request)
{
    WP_TRY(send_as(core, request, wp_correct_request_read, do_send));
    if (json_object_get(json_object_get(request->out, "message"), "page_key")) {
        return WP_OK;
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    WP_TRY(wp_named_page_get(core, request, NULL, &row, &page));
    struct wp_request recall = {.in = json_pack("{s:s, s:I}", "do", "correct", "key", (json_int_t)row.key), .out = json_object()};
    int error = wp_core_fail(core, do_recall(core, &recall));
    json_object_set(request->out, "recalled", json_object_get(recall.out, "message"));
    json_decref(recall.in);
    json_decref(recall.out);
    return error;
}

static int do_page_action(struct wp_core *core, struct wp_request *request)
{
    WP_TRY(send_as(core, request, wp_page_action_begin, do_send));
    return wp_page_action_end(core, request);
}

/* For a STAT that was forwarded to this user, `acknowledge` and `decline` are Take and Can't. */
static int do_stat_answer(struct wp_core *core, struct wp_request *request)
{
    if (wp_page_is_forwarded_stat(core, request)) {
        return do_page_action(core, request);
    }
    if (wp_json_is(request->in, "do", "decline")) {
        return wp_stat_decline_request(core, request);
    }
    return wp_stat_acknowledge_request(core, request);
}

static int do_photo(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_slice jpeg;
    json_int_t key = number_get(request, "key", 0, INT64_MAX);
    int error = wp_message_get(core, key, &row, &message); /* A queued copy can outlive its message. */
    if (!error && wp_message_is_page(message) && !json_object_get(request->in, "heading")) {
        key = wp_heading_present(core, key, message);
    } else if (!error && core->request_heading != 0) {
        key = core->request_heading;
    }
    error = error ? error : wp_photo_load(core, key, &jpeg);
    if (error) {
        return error == WP_E_NOT_FOUND
                   ? WP_REFUSE(request, error, "there is no photo %lld on this device", (long long)key)
                   : error;
    }
    size_t capacity = sodium_base64_ENCODED_LEN(jpeg.size, sodium_base64_VARIANT_ORIGINAL);
    char *data = wp_arena_alloc(&core->arena, capacity);
    if (!data) {
        return WP_E_NOMEM;
    }
    sodium_bin2base64(data, capacity, jpeg.data, jpeg.size, sodium_base64_VARIANT_ORIGINAL);
    bool failed = json_object_set_new(request->out, "type", json_string(WP_PHOTO_TYPE)) != 0 ||
                  json_object_set_new(request->out, "data", json_string(data)) != 0;
    return failed ? WP_E_NOMEM : WP_OK;
}

static int id_get(struct wp_request *request, uint8_t ret_id[WP_UUID_SIZE])
{
    const char *text = json_string_value(json_object_get(request->in, "id"));
    return text && wp_uuid_parse(wp_slice(text, strlen(text)), ret_id) == WP_OK
               ? WP_OK
               : WP_REFUSE(request, WP_E_INVALID, "%s", "invalid message ID: expected a UUID");
}

static int do_plain(struct wp_core *core, struct wp_request *request)
{
    uint8_t id[WP_UUID_SIZE];
    struct wp_row row;
    Wp__HomeMessage *message;
    int error = id_get(request, id);
    if (error) {
        return error;
    }
    error = wp_plain_send(core, wp_slice(id, sizeof id), &row, &message);
    if (error) {
        return WP_REFUSE(request, error, "%s",
            error == WP_E_INVALID ? "this message is not waiting for permission to be sent unencrypted"
                                  : wp_error_text(error));
    }
    json_object_set_new(request->out, "message", wp_message_json(core, &row, message));
    return WP_OK;
}

/* Messages of a scan, as many as are wanted; oldest first when `reverse`. */
static int messages_list(
    struct wp_core *core, struct wp_request *request, struct wp_scan *scan, json_int_t count, bool reverse)
{
    json_t *list = json_array();
    struct wp_row row;
    size_t size = 0;
    int error = list ? WP_OK : WP_E_NOMEM;
    while (!error && (json_int_t)json_array_size(list) < count && size < ANSWER_SIZE_MAX) {
        Wp__HomeMessage *message;
        wp_arena_reset(&core->arena);
        error = wp_store_next(core->store, scan, &row);
        error = error ? error
                      : wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&message);
        if (error) {
            break;
        }
        json_t *shown = wp_message_json(core, &row, message);
        if (!json_object_get(shown, "page_key") || !json_is_false(json_object_get(request->in, "replies"))) {
            size += row.head.size + row.body.size; /* the people of a team stand in its head */
            json_array_append(list, shown);
        }
        json_decref(shown);
    }
    for (size_t i = 0, n = json_array_size(list); reverse && i < n / 2; i++) {
        json_t *first = json_incref(json_array_get(list, i)),
               *last = json_incref(json_array_get(list, n - 1 - i));
        json_array_set_new(list, i, last);
        json_array_set_new(list, n - 1 - i, first);
    }
    json_object_set_new(request->out, "messages", list);
    return error == WP_E_NOT_FOUND ? WP_OK : wp_core_fail(core, error);
}

static int do_messages(struct wp_core *core, struct wp_request *request)
{
    const char *chat;
    int error = chat_get(request, &chat);
    if (error) {
        return error;
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat),
        .from = number_get(request, "before", 0, INT64_MAX)};
    return messages_list(core, request, &scan, number_get(request, "count", COUNT_STANDARD, COUNT_MAX), true);
}

static int do_message(struct wp_core *core, struct wp_request *request)
{
    uint8_t id[WP_UUID_SIZE];
    int error = id_get(request, id);
    if (error) {
        return error;
    }
    struct wp_row row;
    Wp__HomeMessage *message;
    error = wp_message_find_any(core, wp_slice(id, sizeof id), &row, &message);
    if (error == WP_E_NOT_FOUND) {
        return WP_REFUSE(request, error, "there is no message \"%s\" on this device",
            json_string_value(json_object_get(request->in, "id")));
    }
    json_t *out = error ? NULL : wp_message_json(core, &row, message);
    if (json_object_get(out, "people")) {
        json_object_set_new(out, "people", wp_people_json(core, message, false));
    }
    json_object_set_new(request->out, "message", out);
    return error;
}

static int chat_compare(const void *a, const void *b)
{
    json_int_t first =
        json_integer_value(json_object_get(json_object_get(*(json_t *const *)a, "last"), "key"));
    json_int_t second =
        json_integer_value(json_object_get(json_object_get(*(json_t *const *)b, "last"), "key"));
    return (first < second) - (first > second);
}

/* Whether a message in `lane` with a key below `below` (0: any) is unread. Resets the arena. */
static bool lane_unread(struct wp_core *core, int64_t group, Wp__Lane lane, int64_t below)
{
    static const Wp__HomeState states[] = {WP__HOME_STATE__HOME_NEW, WP__HOME_STATE__HOME_UNREADABLE};
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
            .down = true,
            .by_group = true,
            .by_state = true,
            .group = group,
            .state = states[i],
            .from = below};
        struct wp_row row;
        Wp__HomeMessage *message;
        while (wp_store_next(core->store, &scan, &row) == WP_OK) {
            wp_arena_reset(&core->arena);
            if (wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&message) !=
                WP_OK) {
                return false;
            }
            if (message->lane == lane && !wp_stat_is_set_aside(message->stat)) {
                return true;
            }
        }
    }
    return false;
}

/* For `overview`, `in_pages` has the number of unread messages that each conversation's pages account for. */
static json_t *chat_json(struct wp_core *core, const Wp__HomeChat *chat, int64_t last, const json_t *in_pages)
{
    int64_t group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat->chat);
    int64_t unread = wp_messages_unread(core, &group) - json_integer_value(json_object_get(in_pages, chat->chat));
    bool has_lanes = unread > 0 && !in_pages;
    json_t *out = json_pack("{s:s, s:I}", "chat", chat->chat, "unread", (json_int_t)unread);
    /* This copy of the name outlasts a reset of the arena. */
    const char *copy = json_string_value(json_object_get(out, "chat"));
    struct wp_address peer = wp_address_parse_chat(copy ? copy : "");
    if (peer.kind == WP_ADDRESS_USER || peer.kind == WP_ADDRESS_ROLE) {
        wp_name_add_profile(core, out, wp_address_of_chat(copy));
    }
    int64_t stat_below = chat->stat + 1, urgent_below = chat->urgent_below;
    json_object_set_new(
        out, "stat", json_boolean(has_lanes && lane_unread(core, group, WP__LANE__STAT, stat_below)));
    json_object_set_new(
        out, "urgent", json_boolean(has_lanes && lane_unread(core, group, WP__LANE__URGENT, urgent_below)));
    if (copy && wp_group_id_of_chat(copy)) {
        json_object_set_new(out, "group", wp_groups_json(core, peer.name, false));
    } else if (peer.kind == WP_ADDRESS_TEAM) {
        json_object_set_new(out, "pagers", wp_pagers_json(core, copy, in_pages != NULL));
        wp_name_add_profile(core, out, copy);
    }
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, last, &row, &message) != WP_OK ||
        json_object_set_new(out, "last", wp_message_json(core, &row, message)) != 0) {
        json_decref(out);
        return NULL;
    }
    if (!in_pages) {
        json_object_set_new(out, "preview", wp_sequence_preview(core, message));
    }
    Wp__HomeContact *contact;
    if (peer.kind == WP_ADDRESS_USER && wp_contact_load(core, peer.name, &contact) == WP_OK) {
        json_object_set_new(out, "changed", contact->changed ? json_true() : NULL);
        json_object_set_new(
            out, "reused", contact->reused_ms ? json_integer((json_int_t)contact->reused_ms) : NULL);
    }
    return out;
}

static json_int_t last_time(const json_t *chat)
{
    return json_integer_value(json_object_get(json_object_get(chat, "last"), "time"));
}

/* A device can learn of a group's change long after it happened, so such a line is placed by its time. */
static void lines_place(json_t *list)
{
    json_t *lines = json_array();
    for (size_t i = json_array_size(list); i-- > 0;) {
        json_t *chat = json_array_get(list, i);
        if (json_object_get(json_object_get(chat, "last"), "change")) {
            json_array_append(lines, chat);
            json_array_remove(list, i);
        }
    }
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *chat = json_array_get(lines, i);
        size_t at = 0;
        while (at < json_array_size(list) && last_time(json_array_get(list, at)) > last_time(chat)) {
            at++;
        }
        json_array_insert(list, at, chat);
    }
    json_decref(lines);
}

/* Newest first. A chat whose messages are all gone is gone. */
static int chats_list(struct wp_core *core, struct wp_request *request, const json_t *in_pages)
{
    struct wp_scan scan = {.table = WP_TABLE_CHATS};
    struct wp_row row;
    json_t **chats = NULL;
    size_t count = 0, capacity = 0;
    int error;
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        Wp__HomeChat *head;
        wp_arena_reset(&core->arena);
        error = wp_row_head(core, &row, &wp__home_chat__descriptor, (ProtobufCMessage **)&head);
        if (error) {
            break;
        }
        if (count == capacity) {
            capacity = capacity ? capacity * 2 : 64;
            json_t **more = realloc(chats, capacity * sizeof(json_t *));
            if (!more) {
                error = WP_E_NOMEM;
                break;
            }
            chats = more;
        }
        chats[count] = chat_json(core, head, in_pages ? wp_chat_last_plain(core, &row, head) : row.group, in_pages);
        count += chats[count] != NULL;
    }
    json_t *list = json_array();
    if (count > 0) {
        qsort(chats, count, sizeof(json_t *), chat_compare);
    }
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(list, chats[i]);
    }
    free(chats);
    lines_place(list);
    wp_preferences_json_add(core, list);
    json_object_set_new(request->out, "chats", list);
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

static int do_chats(struct wp_core *core, struct wp_request *request)
{
    WP_TRY(chats_list(core, request, NULL));
    wp_stat_lists_add(core, request->out);
    return WP_OK;
}

static int do_overview(struct wp_core *core, struct wp_request *request)
{
    json_t *in_pages = wp_active_pages_add(core, request->out);
    int error = chats_list(core, request, in_pages);
    json_decref(in_pages);
    wp_empty_pinned_add(core, request->out);
    wp_stat_delayed_add(core, request->out);
    return error;
}

/* The scan's next message that is neither a page nor a reply to one. */
static int plain_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *row)
{
    Wp__HomeMessage *message;
    bool is_plain = false;
    const struct wp_arena outer = wp_scope_begin(core);
    while (!is_plain && wp_message_next(core, scan, row, &message)) {
        is_plain = wp_message_is_plain(core, message);
        wp_arena_reset(&core->arena);
    }
    wp_scope_end(core, outer);
    if (!is_plain) {
        return WP_E_NOT_FOUND;
    }
    return wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, row);
}

/* The next message in the scan's state. With `keys`, it is one of those, in any conversation, and scan->from
 * counts them. */
static int shown_next(struct wp_core *core, const json_t *in, struct wp_scan *scan, struct wp_row *row)
{
    const json_t *keys = json_object_get(in, "keys");
    if (wp_json_true(in, "skipped")) {
        return plain_next(core, scan, row);
    }
    if (!keys) {
        return wp_store_next(core->store, scan, row);
    }
    while ((size_t)scan->from < json_array_size(keys)) {
        int64_t key = json_integer_value(json_array_get(keys, (size_t)scan->from++));
        if (wp_store_get(core->store, WP_TABLE_MESSAGES, key, row) == WP_OK && row->state == scan->state) {
            return WP_OK;
        }
    }
    return WP_E_NOT_FOUND;
}

/* The person saw that a message could not be opened; its sender knows of that already. */
static int unreadable_read(struct wp_core *core, const json_t *in, struct wp_scan scan, int64_t until)
{
    struct wp_row row;
    int error;
    scan.state = WP__HOME_STATE__HOME_UNREADABLE;
    while ((error = shown_next(core, in, &scan, &row)) == WP_OK && row.key <= until) {
        Wp__HomeMessage *message;
        wp_arena_reset(&core->arena);
        error = wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&message);
        row.state = WP__HOME_STATE__HOME_UNREADABLE_SEEN;
        error = error ? error : wp_message_change(core, &row, message, wp_slice(NULL, 0));
        if (error) {
            return error;
        }
    }
    return error == WP_E_NOT_FOUND ? WP_OK : wp_core_fail(core, error);
}

/* Marks what is new, up to WP_READ_MAX messages of one sender at a time. */
static int do_read(struct wp_core *core, struct wp_request *request)
{
    const char *chat;
    int error = chat_get(request, &chat);
    if (error) {
        return error;
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .by_group = true,
        .by_state = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat),
        .state = WP__HOME_STATE__HOME_NEW,
        .from = number_get(request, "from", 1, INT64_MAX) - 1};
    int64_t until = number_get(request, "until", INT64_MAX, INT64_MAX);
    ProtobufCBinaryData ids[WP_READ_MAX], unproven[WP_READ_MAX];
    const char *from = NULL;
    size_t count = 0, unproven_count = 0, marked = 0;
    bool more = false;
    struct wp_row row;
    const json_t *keys = json_object_get(request->in, "keys");
    if (keys && (!json_is_array(keys) || json_array_size(keys) > COUNT_MAX || scan.from != 0 || until != INT64_MAX)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"keys\" must list at most %d messages, without a range", COUNT_MAX);
    }
    const json_t *skipped = json_object_get(request->in, "skipped");
    bool is_skipped = json_is_true(skipped);
    if ((skipped && !json_is_boolean(skipped)) || (is_skipped && keys)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"skipped\" must be true or false, without \"keys\"");
    }
    error = unreadable_read(core, request->in, scan, until);
    if (error) {
        return error;
    }
    while ((error = shown_next(core, request->in, &scan, &row)) == WP_OK) {
        Wp__HomeMessage *message;
        if (row.key > until) {
            error = WP_E_NOT_FOUND; /* came after what was shown */
            break;
        }
        error = wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&message);
        if (error) {
            return error;
        }
        if (from && strcmp(from, message->from) != 0) {
            more = true; /* the next time */
            continue;
        }
        from = message->from;
        /* The real message with its id may be unread. A mark must not overtake the routed copy. */
        if (!message->lost && !message->change && !message->unrecorded && !row.is_damaged &&
            !wp_message_unauthenticated(core, message)) {
            ids[count++] = message->id;
        } else if (!message->change && !message->unrecorded && !row.is_damaged) {
            unproven[unproven_count++] = message->id;
        }
        message->is_set_aside = false;
        if (!is_skipped) {
            wp_track_opened(core, &row, message);
        }
        row.state = WP__HOME_STATE__HOME_SEEN;
        error = wp_message_change(core, &row, message, wp_slice(NULL, 0));
        if (error || ++marked == WP_READ_MAX) {
            break;
        }
    }
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    more = more || error == WP_OK;
    if (unproven_count > 0 && core->policy.history_hours > 0) {
        WP_TRY(wp_unproven_marks_send(core, from, unproven, unproven_count));
    }
    if (count > 0 && is_skipped) {
        WP_TRY(wp_skip_marks_send(core, from, ids, count));
    } else if (count > 0) {
        WP_TRY(wp_read_marks_send(core, from, ids, count));
    }
    return more ? WP_E_BUSY : WP_OK;
}

static int do_draft(struct wp_core *core, struct wp_request *request)
{
    json_int_t page = number_get(request, "page", 0, INT64_MAX);
    if (page != 0) {
        wp_list_set(core, WP_LIST_ACTIVE_PAGES, page, true);
        return wp_draft_request(core, request, wp_page_draft_name(core, page));
    }
    const char *chat;
    int error = chat_get(request, &chat);
    return error ? error : wp_draft_request(core, request, chat);
}

static int do_delete(struct wp_core *core, struct wp_request *request)
{
    const char *chat;
    int64_t left = 0;
    int error = chat_get(request, &chat);
    WP_TRY(error);
    int64_t kept = 0;
    if (json_is_true(json_object_get(request->in, "keep_open"))) {
        wp_open_pages_count(core, chat, &kept);
    }
    error = wp_chat_delete(core, chat, kept, &left);
    if (!error) {
        error = wp_placeholder_deletion_note(core, chat);
    }
    error = error ? error : wp_draft_delete(core, chat);
    if (error == WP_E_NOT_FOUND) {
        return WP_REFUSE(request, error, "there is no conversation with \"%s\"", wp_address_of_chat(chat));
    }
    if (!error) {
        wp_groups_tidy(core);
        wp_page_drafts_tidy(core);
        json_object_set_new(request->out, "waiting", json_integer(left));
        if (kept) {
            json_object_set_new(request->out, "open", json_true());
        }
        wp_effect_tell(core, 0, json_pack("{s:s, s:s}", "event", "delete", "chat", chat));
    }
    return error;
}

static int do_contacts(struct wp_core *core, struct wp_request *request)
{
    struct wp_scan scan = {.table = WP_TABLE_CONTACTS};
    struct wp_row row;
    json_t *list = json_array();
    int error;
    json_object_set_new(request->out, "contacts", list);
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        Wp__HomeContact *contact;
        wp_arena_reset(&core->arena);
        error = wp_row_head(core, &row, &wp__home_contact__descriptor, (ProtobufCMessage **)&contact);
        if (error) {
            return error;
        }
        if (wp_address_parse(contact->name).kind == WP_ADDRESS_USER && contact->person &&
            strcmp(contact->name, core->identity.user) != 0) {
            json_array_append_new(list, wp_contact_json(core, contact));
        }
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

static int do_verify(struct wp_core *core, struct wp_request *request)
{
    const char *user = json_string_value(json_object_get(request->in, "user"));
    Wp__HomeContact *contact;
    if (!user || !wp_address_valid(user)) {
        return WP_REFUSE(request, WP_E_INVALID, "%s", "\"user\" must name the contact to verify");
    }
    int error = wp_contact_load(core, user, &contact);
    if (error) {
        return error == WP_E_NOT_FOUND
                   ? WP_REFUSE(request, error, "\"%s\" is not a contact yet; send a message first", user)
                   : error;
    }
    const char *compared = json_string_value(json_object_get(request->in, "safety"));
    json_t *now = wp_contact_json(core, contact);
    bool same = !compared || strcmp(compared, json_string_value(json_object_get(now, "safety"))) == 0;
    json_decref(now);
    if (!same) {
        return WP_REFUSE(request, WP_E_STALE_DEVICES,
            "the safety number for \"%s\" has changed since it was shown; compare the new one", user);
    }
    contact->verified = json_is_true(json_object_get(request->in, "verified"));
    contact->changed = false; /* the person looked at it */
    error = wp_contact_save(core, contact);
    json_t *answer = error ? NULL : wp_contact_json(core, contact);
    json_object_update(request->out, answer);
    json_decref(answer);
    return error;
}

int wp_request_do(struct wp_core *core, struct wp_request *request)
{
    static const struct {
        const char *name;
        int (*run)(struct wp_core *core, struct wp_request *request);
    } verbs[] = {{"send", do_send_all}, {"push", wp_push_request}, {"draft", do_draft},
        {"drafts", wp_drafts_request}, {"plain", do_plain}, {"chats", do_chats}, {"messages", do_messages},
        {"message", do_message}, {"read", do_read}, {"delete", do_delete}, {"search", wp_search_request},
        {"contacts", do_contacts}, {"verify", do_verify}, {"photo", do_photo}, {"direct", wp_direct_request},
        {"acknowledge", do_stat_answer}, {"dismiss", wp_stat_dismiss_request}, {"decline", do_stat_answer},
        {"duty", wp_duty_request}, {"profile", wp_profile_request}, {"role", wp_role_request},
        {"roles", wp_roles_request}, {"plan", wp_plan_request}, {"steps", wp_steps_request},
        {"group", wp_groups_request_one}, {"groups", wp_groups_request_all}, {"reach", wp_reach_request},
        {"thread", wp_thread_request}, {"forward", do_forward}, {"overview", do_overview},
        {"pages", wp_pages_request}, {"page", wp_page_request}, {"take", do_page_action},
        {"cant", do_page_action}, {"finish", do_page_action}, {"hide", do_page_action},
        {"done", do_page_action}, {"thank", do_page_action}, {"details", wp_details_request},
        {"callers", wp_ring_callers_request}, {"recall", do_recall},
        {"previewed", wp_recall_previewed_request}, {"react", wp_react_request},
        {"preference", wp_preference_request}, {"close", wp_recall_close_request},
        {"directory", wp_directory_request}, {"correct", do_correct}, {"continue", do_continue}, {"sign-ins", wp_sign_ins_request},
        {"end-session", wp_end_session_request}, {"extend", wp_extend_request}};
    const char *name = json_string_value(json_object_get(request->in, "do"));
    for (unsigned i = 0; name && i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verbs[i].name, name) == 0) {
            wp_arena_reset(&core->arena);
            int error = wp_request_heading_read(core, request);
            if (!error) {
                error = verbs[i].run(core, request);
            }
            core->request_heading = 0;
            return error;
        }
    }
    return WP_E_VERSION;
}
