/* One function decides both what a key is called on the screen and what it does, so the two cannot differ. */
#include "client/cli/chat_page.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "client/cli/carried.h"
#include "client/cli/chat_compose.h"
#include "client/cli/chat_new.h"

#define PAUSE_MS 700U /* Longer than the delay before a held key repeats. */
#define EXCERPT_COLUMNS 30U

void wp_page_drawn(struct wp_chat *chat, json_t *page, bool is_whole)
{
    bool is_same = wp_json_number(page, "key") == wp_json_number(chat->subject, "key") &&
                   wp_json_is(page, "text", wp_json_text(chat->subject, "text"));
    if (chat->subject && !is_same) {
        chat->pause_end_ms = chat->now_ms + PAUSE_MS;
    }
    chat->subject_seen = is_whole || (is_same && chat->subject_seen);
    wp_chat_keep(&chat->subject, json_incref(page));
    if (wp_chat_on_page(chat) && (chat->edit.size == 0 || chat->heading == 0)) {
        chat->heading = wp_json_number(wp_show_work(page), "heading");
    }
}

/* The request `verb` about `page`. Its context names the page in case of a refusal. */
static json_t *request_make(const char *verb, const json_t *page)
{
    char excerpt[WP_LINE_SIZE] = "";
    wp_show_excerpt(excerpt, page, EXCERPT_COLUMNS);
    json_t *version = strcmp(verb, "finish") == 0 ? json_object_get(wp_show_work(page), "version") : NULL;
    return json_pack("{s:s, s:I, s:O*, s:O*, s:{s:o*}}", "do", verb, "key", wp_json_number(page, "key"),
        "version", version, "heading", json_object_get(wp_show_work(page), "heading"), "context", "page",
        json_string(excerpt));
}

/* Whether a key may answer the subject now. If its text has not been shown yet, this shows it. */
static bool answer_check(struct wp_chat *chat)
{
    bool is_early = chat->now_ms < chat->pause_end_ms;
    chat->pause_end_ms = chat->now_ms + PAUSE_MS; /* So a held key answers only once. */
    if (is_early) {
        WP_CHAT_NOTICE(chat, "key ignored: read the page, then press it again");
    } else if (!chat->subject_seen) {
        WP_CHAT_NOTICE(chat, "not answered yet: read the whole page, then press the key again");
        if (wp_chat_on_page(chat)) {
            wp_details_open(chat, chat->subject);
        } else {
            wp_chat_open(chat, "", wp_json_number(chat->subject, "key"));
        }
    }
    return !is_early && chat->subject_seen;
}

/* Whether a Can't or a Done would take the typed text along. */
static bool has_last_words(const struct wp_chat *chat)
{
    return wp_chat_on_page(chat) && wp_compose_has_text(chat) && !wp_json_true(chat->subject, "mine") &&
           !wp_json_is(wp_show_work(chat->subject), "alert", "changed");
}

/* The request that answers the subject. NULL, with a notice, if the user has something to do first. */
static json_t *answer_make(struct wp_chat *chat, const char *verb)
{
    bool finishes = strcmp(verb, "finish") == 0;
    bool has_words = has_last_words(chat) && (finishes || strcmp(verb, "cant") == 0);
    if (has_words && chat->selected) {
        WP_CHAT_NOTICE(chat, "not sent yet: only Enter sends a quotation");
        return NULL;
    }
    if (!(finishes && wp_json_true(chat->subject, "mine")) && !answer_check(chat)) {
        return NULL;
    }
    json_t *request = request_make(verb, chat->subject);
    if (has_words && finishes && wp_compose_is_urgent(chat)) {
        json_object_set_new(request, "manner", json_string("urgent"));
    }
    if (has_words) {
        wp_compose_move(chat, request);
    }
    return request;
}

bool wp_page_answer(struct wp_chat *chat, const char *verb)
{
    json_t *request = answer_make(chat, verb);
    if (!request) {
        return false;
    }
    wp_chat_ask(chat, request);
    if (!wp_chat_on_page(chat)) {
        wp_chat_open(chat, "", wp_json_number(chat->subject, "key"));
    }
    return true;
}

void wp_chat_commit(struct wp_chat *chat)
{
    if (chat->finishing) {
        wp_chat_ask(chat, chat->finishing);
        chat->finishing = NULL;
        wp_chat_statuses_ask(chat);
    }
}

static void finish(struct wp_chat *chat)
{
    json_t *page = chat->subject;
    bool is_asker = wp_json_true(page, "mine") || wp_json_is(wp_show_work(page), "side", "asker");
    if (is_asker && wp_json_is(page, "lane", "stat") && wp_json_true(wp_show_work(page), "untaken")) {
        wp_chat_keep(&chat->proposal, request_make("finish", page));
        WP_CHAT_NOTICE(chat, "Nobody has taken this STAT.  Ctrl-Y end it and stop escalating  Esc cancel");
        return;
    }
    json_t *request = answer_make(chat, "finish");
    if (request) {
        wp_chat_commit(chat);
        chat->finishing = request;
        chat->finishing_ms = chat->now_ms;
        wp_chat_leave(chat);
        wp_chat_statuses_ask(chat);
    }
}

static void conversation_open(struct wp_chat *chat)
{
    bool mine = wp_json_true(chat->subject, "mine");
    const json_t *sender = json_object_get(json_object_get(chat->subject, "cover"), "sender");
    wp_chat_open(chat, wp_json_text(sender ? sender : chat->subject, "chat"), 0);
    if (mine && chat->edit.size == 0 && wp_address_parse_chat(chat->place.name).kind != WP_ADDRESS_ROLE &&
        !wp_compose_is_outsider(chat)) {
        chat->lane = WP_CHAT_URGENT; /* A routine message there would not be a page. */
    }
}

static bool has_text(const json_t *page)
{
    return !json_object_get(page, "cover") && !json_object_get(page, "service") &&
           !json_object_get(page, "notice") && !json_object_get(page, "recalled") &&
           !wp_show_outdated(page) && !wp_json_is(page, "state", "unreadable");
}

enum action {
    TAKE,
    QUIET,
    THANK,
    CANT,
    FORWARD,
    CONFIRM,
    FINISH,
    LATER_PAGES,
    URGENT,
    AS_STAT,
    CORRECT,
    NEW_PAGE,
    CONVERSATION,
    DISMISS,
    HIDE,
    END,
    ACTION_COUNT
};

struct offer {
    uint32_t key;
    bool is_offered;
    const char *hint;
};

static const char *forward_hint(const struct wp_chat *chat)
{
    const char *passing = wp_chat_new_passing(chat);
    if (!passing) {
        return wp_json_true(chat->subject, "mine") ? "Ctrl-F add a colleague" : "Ctrl-F forward";
    }
    return strcmp(passing, "instead") == 0 ? "Ctrl-F ask somebody else" : "Ctrl-F choose somebody";
}

/* The actions before URGENT are the main ones. */
static struct offer offer_of(const struct wp_chat *chat, enum action action)
{
    const json_t *page = chat->subject, *work = wp_show_work(page);
    bool mine = wp_json_true(page, "mine"), takes = wp_show_offers(page, "take");
    bool changed = wp_json_is(work, "alert", "changed"), calls = wp_json_is(work, "alert", "call");
    bool finishes = wp_show_offers(page, "finish"), declines = wp_show_offers(page, "cant");
    bool is_asker = wp_compose_is_asker(chat), is_typed = wp_compose_has_text(chat);
    bool has_words = has_last_words(chat);
    bool can_choose = wp_json_count(chat->page, "to") > 0;
    bool fits = strlen(wp_json_text(page, "text")) < WP_CARRIED_SIZE;
    const char *done = takes ? "Ctrl-T take and done" : "Ctrl-T done";
    const struct offer offers[ACTION_COUNT] = {
        [TAKE] = {WP_KEY_TAKE, takes, "Ctrl-G take"},
        [QUIET] = {WP_KEY_TAKE, !takes && is_asker && is_typed, "Ctrl-G send quietly"},
        [THANK] = {WP_KEY_TAKE, !takes && !is_typed && wp_show_offers(page, "thank"), "Ctrl-G thanks"},
        [CANT] = {WP_KEY_CANT, declines, has_words ? "Ctrl-R can't, for this reason" : "Ctrl-R can't"},
        [FORWARD] = {WP_KEY_FORWARD, wp_show_offers(page, "forward"), forward_hint(chat)},
        [CONFIRM] = {WP_KEY_DONE, changed, "Ctrl-T I have seen this"},
        [FINISH] = {WP_KEY_DONE, finishes && !mine && !changed, has_words ? "Ctrl-T send and finish" : done},
        [LATER_PAGES] = {WP_KEY_NEW, !mine && wp_show_outdated(page), "Ctrl-N the sender's later pages"},
        [URGENT] = {WP_KEY_TAB, can_choose, wp_compose_is_urgent(chat) ? "Tab not urgent" : "Tab urgent"},
        [AS_STAT] = {WP_KEY_STAT, has_text(page), "Ctrl-S send as STAT"},
        [CORRECT] = {WP_KEY_CANT, !declines && fits && wp_json_true(page, "correctable"), "Ctrl-R correct"},
        [NEW_PAGE] = {WP_KEY_NEW, mine, "Ctrl-N new page"},
        [CONVERSATION] = {WP_KEY_NEW, !mine && !wp_show_outdated(page), "Ctrl-N chat"},
        [DISMISS] = {WP_KEY_DISMISS, calls && !chat->selected, "Ctrl-X dismiss warning"},
        [HIDE] = {WP_KEY_DISMISS, wp_show_offers(page, "hide") && !calls && !chat->selected, "Ctrl-X hide"},
        [END] = {WP_KEY_DONE, finishes && mine, "Ctrl-T end page"},
    };
    return offers[action];
}

static void action_run(struct wp_chat *chat, enum action action)
{
    switch (action) {
    case TAKE:
    case CANT:
        wp_page_answer(chat, action == TAKE ? "take" : "cant");
        break;
    case THANK:
        wp_page_answer(chat, "thank");
        break;
    case QUIET:
        chat->pause_end_ms = chat->now_ms + PAUSE_MS; /* A held key does not go on to thank. */
        wp_compose_send(chat, true);
        break;
    case URGENT:
        chat->choice = wp_compose_is_urgent(chat) ? WP_CHAT_NORMAL : WP_CHAT_PRESSING;
        break;
    case FORWARD:
    case AS_STAT:
        wp_chat_new_begin(chat, action == FORWARD ? WP_CHAT_FOR_FORWARD : WP_CHAT_FOR_STAT);
        break;
    case CORRECT:
        wp_chat_new_begin(chat, WP_CHAT_FOR_CORRECTION);
        break;
    case NEW_PAGE:
    case LATER_PAGES:
    case CONVERSATION:
        conversation_open(chat);
        break;
    case DISMISS:
    case HIDE:
        wp_chat_ask(chat, request_make(action == HIDE ? "hide" : "dismiss", chat->subject));
        break;
    default:
        finish(chat);
    }
}

bool wp_page_key(struct wp_chat *chat, uint32_t key)
{
    for (enum action action = TAKE; chat->subject && action < ACTION_COUNT; action++) {
        struct offer offer = offer_of(chat, action);
        if (offer.is_offered && offer.key == key) {
            action_run(chat, action);
            return true;
        }
    }
    return false;
}

void wp_page_hints(const struct wp_chat *chat, bool is_main, char ret_text[WP_LINE_SIZE])
{
    ret_text[0] = '\0';
    for (enum action action = TAKE; chat->subject && action < ACTION_COUNT; action++) {
        struct offer offer = offer_of(chat, action);
        if (offer.is_offered && (action < URGENT) == is_main) {
            wp_show_append(ret_text, WP_LINE_SIZE, "%s  ", offer.hint);
        }
    }
}

static void details_show(struct wp_chat *chat, json_t *details)
{
    wp_chat_keep(&chat->details, details);
    chat->details_top = chat->details_seen = 0;
    chat->texts_seen = false;
    wp_chat_statuses_ask(chat);
}

void wp_details_open(struct wp_chat *chat, json_t *message)
{
    details_show(chat, json_pack("{s:O, s:[O]}", "message", message, "texts", message));
}

void wp_details_open_forwards(struct wp_chat *chat)
{
    json_t *pages = json_array();
    for (size_t i = 0; i < json_array_size(chat->list); i++) {
        json_t *page = json_array_get(chat->list, i);
        if (json_object_get(wp_show_work(page), "forwarded_by") && wp_show_offers(page, "take")) {
            json_array_append(pages, page);
        }
    }
    if (json_array_size(pages) > 0) {
        details_show(chat, json_pack("{s:O}", "texts", pages));
    }
    json_decref(pages);
}

bool wp_details_key(struct wp_chat *chat, uint32_t key)
{
    const json_t *texts = json_object_get(chat->details, "texts");
    if (key == WP_KEY_PAGE_DOWN || key == WP_KEY_PAGE_UP) {
        chat->details_top += key == WP_KEY_PAGE_DOWN ? (int)chat->height : -(int)chat->height;
        return true;
    }
    if (key == WP_KEY_TAKE && !json_object_get(chat->details, "message")) {
        if (!chat->texts_seen) {
            WP_CHAT_NOTICE(chat, "not taken yet: read all pages first.  PgDn more");
            return true;
        }
        for (size_t i = 0; i < json_array_size(texts); i++) {
            wp_chat_ask(chat, request_make("take", json_array_get(texts, i)));
        }
        chat->pause_end_ms = chat->now_ms + PAUSE_MS;
    }
    wp_chat_keep(&chat->details, NULL);
    return !wp_chat_on_page(chat) || key < WP_KEY_TAKE || key == WP_KEY_DETAILS;
}
