#include "client/core/requests/text_act.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/status/home_status.h"
#include "client/core/status/status.h"
#include "proto/address.h"

static const char *const manners[WP_MANNERS] = {[WP_MANNER_NORMAL] = "normal",
    [WP_MANNER_QUIET] = "quiet",
    [WP_MANNER_URGENT] = "urgent",
    [WP_MANNER_NOTE] = "note"};
static const char *const passings[WP_PASSINGS] = {[WP_PASS_OWN_PART] = "own_part",
    [WP_PASS_ADD] = "add",
    [WP_PASS_INSTEAD] = "instead",
    [WP_PASS_FOR_ASKER] = "for_asker"};

/* The index of the member's word, or `count` if it has none of them. */
static size_t word_find(const json_t *object, const char *member, const char *const *words, size_t count)
{
    size_t index = 0;
    while (index < count && !(words[index] && wp_json_is(object, member, words[index]))) {
        index++;
    }
    return index;
}

int wp_manner_read(struct wp_core *core, struct wp_request *request, const struct wp_row *row,
    const Wp__HomeMessage *page, json_t *send)
{
    if (!json_object_get(request->in, "manner")) {
        return WP_OK;
    }
    if (json_object_get(request->in, "lane") || json_object_get(request->in, "quiet")) {
        return WP_REFUSE(request, WP_E_INVALID, "\"manner\" takes the place of \"lane\" and \"quiet\"");
    }
    enum wp_manner manner = (enum wp_manner)word_find(request->in, "manner", manners, WP_MANNERS);
    if (wp_json_is(request->in, "manner", "auto")) {
        struct wp_work work;
        wp_work_get(core, row, page, &work);
        manner = work.home.summary.manner;
    }
    if (manner == WP_MANNERS) {
        return WP_REFUSE(
            request, WP_E_INVALID, "invalid \"manner\": expected auto, normal, urgent, quiet or note");
    }
    bool is_urgent = wp_text_lane(page->lane, manner) == WP__LANE__URGENT;
    json_object_set_new(send, "manner", json_string(manners[manner]));
    json_object_set_new(send, "lane", json_string(is_urgent ? "urgent" : "routine"));
    bool is_empty = json_string_length(json_object_get(send, "text")) == 0 && !json_object_get(send, "photo");
    if (is_empty && wp_json_is(request->in, "manner", "urgent")) {
        json_object_set_new(send, "text", json_string("Please look at this page."));
    }
    return WP_OK;
}

enum wp_manner wp_manner_of(const struct wp_core *core, const json_t *send, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message)
{
    enum wp_manner stated = (enum wp_manner)word_find(send, "manner", manners, WP_MANNERS);
    if (wp_json_is(send, "do", "correct")) {
        return WP_MANNER_CORRECTION;
    }
    if (message->thread->n_newcomers > 0 || wp_json_is(send, "answer", "cant") ||
        wp_json_is(send, "answer", "thank")) {
        if (stated == WP_MANNER_QUIET) {
            return WP_MANNER_QUIET;
        }
        return WP_MANNER_NOTE;
    }
    if (stated != WP_MANNERS) {
        return stated;
    }
    if (message->lane == WP__LANE__URGENT) {
        return WP_MANNER_URGENT;
    }
    if (wp_page_side(core, page) == WP_SIDE_ASKER || wp_json_true(send, "quiet")) {
        return WP_MANNER_NOTE;
    }
    return WP_MANNER_NORMAL;
}

static enum wp_passing passing_of(const struct wp_core *core, const json_t *send, const Wp__HomeMessage *page)
{
    enum wp_passing stated = (enum wp_passing)word_find(send, "as", passings, WP_PASSINGS);
    if (stated != WP_PASSINGS) {
        return stated;
    }
    if (wp_json_true(send, "instead") && wp_page_side(core, page) == WP_SIDE_ASKER) {
        return WP_PASS_INSTEAD;
    }
    if (page->mine && !wp_json_true(send, "hand_over")) {
        return WP_PASS_ADD;
    }
    return WP_PASS_OWN_PART;
}

int wp_passing_check(struct wp_core *core, struct wp_request *request, const Wp__HomeMessage *page)
{
    if (!json_object_get(request->in, "as")) {
        return WP_OK;
    }
    enum wp_passing passing = (enum wp_passing)word_find(request->in, "as", passings, WP_PASSINGS);
    bool is_asker = wp_page_side(core, page) == WP_SIDE_ASKER;
    if (passing == WP_PASSINGS || json_object_get(request->in, "instead")) {
        return WP_REFUSE(request, WP_E_INVALID,
            "\"as\" must be own_part, add, instead or for_asker, and takes the place of \"instead\"");
    }
    if ((passing == WP_PASS_ADD || passing == WP_PASS_INSTEAD) && !is_asker) {
        return WP_REFUSE(request, WP_E_INVALID, "only somebody who is waiting for the answer can do that");
    }
    if (passing == WP_PASS_FOR_ASKER && is_asker) {
        return WP_REFUSE(request, WP_E_INVALID, "you cannot choose who waits for the answer to this page");
    }
    return WP_OK;
}

int wp_text_room_check(struct wp_request *request, const Wp__HomeMessage *page)
{
    if (page->n_acts >= WP_PAGE_ACTS_MAX) {
        return WP_REFUSE(request, WP_E_FULL,
            "too many messages are queued for this page; try again after this device reconnects");
    }
    return WP_OK;
}

/* Whether the reply has to reach its conversation's address, which a link would not. */
static bool needs_letter(const Wp__HomeMessage *page, const Wp__HomeMessage *message)
{
    bool is_systems = !page->mine && page->sealing != WP__SEALING__DEVICE && !page->unverified;
    return is_systems && wp_message_address(message).kind == WP_ADDRESS_USER;
}

enum wp_text_route wp_text_route_choose(
    struct wp_core *core, const json_t *send, int64_t page_key, const Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (json_object_get(send, "forward_to")) {
        return WP_TEXT_BY_ACT;
    }
    if (message->page_key == 0 || wp_message_get(core, page_key, &row, &page) != WP_OK ||
        !wp_page_has_home(page)) {
        return WP_TEXT_BY_LETTERS;
    }
    bool is_named =
        !json_object_get(send, "page") || json_object_get(send, "ttl") || wp_json_true(send, "plain");
    if (is_named || needs_letter(page, message)) {
        return WP_TEXT_BY_ACT_AS_WELL;
    }
    return WP_TEXT_BY_ACT;
}

static Wp__Act__Kind kind_of(const json_t *send, const Wp__HomeMessage *message)
{
    static const char *const answers[] = {[WP__ACT__KIND__TAKE] = "take",
        [WP__ACT__KIND__DECLINE] = "cant",
        [WP__ACT__KIND__DONE] = "finish",
        [WP__ACT__KIND__THANK] = "thank"};
    const size_t count = sizeof answers / sizeof answers[0],
                 index = word_find(send, "answer", answers, count);
    if (message->thread->n_newcomers > 0) {
        return WP__ACT__KIND__FORWARD;
    }
    if (index == count) {
        return WP__ACT__KIND__WRITE;
    }
    return (Wp__Act__Kind)index;
}

static void outsiders_note(struct wp_core *core, const json_t *send, Wp__HomeAct *queued)
{
    const json_t *also = json_object_get(send, "also");
    for (size_t i = 0; i < json_array_size(also); i++) {
        wp_names_add(core, &queued->also, &queued->n_also, json_string_value(json_array_get(also, i)));
    }
}

int wp_text_act_queue(struct wp_core *core, const json_t *send, int64_t key, enum wp_text_route route)
{
    static const Wp__HomeLink unlinked = WP__HOME_LINK__INIT;
    struct wp_row row, page_row;
    Wp__HomeMessage *message, *page;
    WP_TRY(wp_message_get(core, key, &row, &message));
    WP_TRY(wp_message_get(core, message->page_key, &page_row, &page));
    Wp__Act act = WP__ACT__INIT;
    act.id = message->id;
    act.kind = kind_of(send, message);
    act.manner = (Wp__Act__Manner)wp_manner_of(core, send, page, message);
    if (act.kind == WP__ACT__KIND__FORWARD) {
        act.target = message->thread->newcomers[0];
        act.passing = (Wp__Act__Passing)passing_of(core, send, page);
        act.is_hand_over = wp_json_true(send, "hand_over");
    }
    Wp__HomeAct *queued = wp_act_queue_add(core, page_row.key, page, act);
    if (!queued) {
        return core->failed;
    }
    queued->text = key;
    queued->has_letters = route == WP_TEXT_BY_ACT_AS_WELL;
    wp_act_queue_update(core, page_row.key, page);
    outsiders_note(core, send, queued);
    /* A role can change hands while the list looks fresh. */
    if (page->list && (act.kind == WP__ACT__KIND__FORWARD ||
                          wp_address_parse(page->home_address).kind == WP_ADDRESS_ROLE)) {
        page->list->is_outdated = true;
    }
    message->link = wp_arena_copy(core, &unlinked, sizeof unlinked, 0);
    WP_TRY(wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0)));
    return wp_message_change_quietly(core, &page_row, page);
}
