/* One function decides both what a key is called on the screen and what it does, so the two cannot differ. */
#include "client/cli/chat_page.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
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
}

/* The request `verb` about `page`. Its context names the page in case of a refusal. */
static json_t *request_make(const char *verb, const json_t *page)
{
    char excerpt[WP_LINE_SIZE] = "";
    wp_show_excerpt(excerpt, page, EXCERPT_COLUMNS);
    json_t *version = strcmp(verb, "finish") == 0 ? json_object_get(wp_show_work(page), "version") : NULL;
    return json_pack("{s:s, s:I, s:O*, s:{s:o*}}", "do", verb, "key", wp_json_number(page, "key"), "version",
        version, "context", "page", json_string(excerpt));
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

bool wp_page_answer(struct wp_chat *chat, const char *verb)
{
    if (!answer_check(chat)) {
        return false;
    }
    wp_chat_ask(chat, request_make(verb, chat->subject));
    if (!wp_chat_on_page(chat)) {
        wp_chat_open(chat, "", wp_json_number(chat->subject, "key"));
    }
    return true;
}

void wp_chat_commit(struct wp_chat *chat)
{
    if (chat->finishing) {
        wp_chat_ask(chat, request_make("finish", chat->finishing));
        wp_chat_keep(&chat->finishing, NULL);
    }
}

static void finish(struct wp_chat *chat)
{
    json_t *page = chat->subject;
    bool mine = wp_json_true(page, "mine");
    if (mine && wp_json_is(page, "lane", "stat") && wp_json_true(wp_show_work(page), "untaken")) {
        wp_chat_keep(&chat->proposal, request_make("finish", page));
        WP_CHAT_NOTICE(chat, "Nobody has taken this STAT.  Ctrl-Y end it and stop escalating  Esc cancel");
    } else if (mine || answer_check(chat)) {
        wp_chat_commit(chat);
        chat->finishing = json_incref(page);
        chat->finishing_ms = chat->now_ms;
        wp_chat_leave(chat);
    }
}

static void conversation_open(struct wp_chat *chat)
{
    bool mine = wp_json_true(chat->subject, "mine");
    const json_t *sender = json_object_get(json_object_get(chat->subject, "cover"), "sender");
    wp_chat_open(chat, wp_json_text(sender ? sender : chat->subject, "chat"), 0);
    if (mine && chat->edit.size == 0 && wp_address_parse_chat(chat->place.name).kind != WP_ADDRESS_ROLE) {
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
    THANK,
    CANT,
    FORWARD,
    CONFIRM,
    TAKE_FINISH,
    FINISH,
    QUIET,
    REOPEN,
    NEW_PAGE,
    CORRECTION,
    AS_STAT,
    URGENT,
    MANNER,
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

/* Only an asker can write quietly, because an answer must be seen. */
static enum wp_chat_sequel manner_next(const struct wp_chat *chat)
{
    enum wp_chat_sequel manner = wp_compose_manner(chat);
    if (manner == WP_CHAT_PRESSING && wp_json_is(wp_show_work(chat->subject), "side", "asker")) {
        return WP_CHAT_QUIET;
    }
    if (manner == WP_CHAT_PRESSING || manner == WP_CHAT_QUIET) {
        return WP_CHAT_NORMAL;
    }
    return WP_CHAT_PRESSING;
}

/* The actions before AS_STAT are the main ones. */
static struct offer offer_of(const struct wp_chat *chat, enum action action)
{
    static const char *const manners[] = {
        [WP_CHAT_QUIET] = "Tab quiet", [WP_CHAT_NORMAL] = "Tab normal", [WP_CHAT_PRESSING] = "Tab urgent"};
    const json_t *page = chat->subject, *work = wp_show_work(page);
    bool mine = wp_json_true(page, "mine"), takes = wp_show_offers(page, "take");
    bool changed = wp_json_is(work, "alert", "changed"), calls = wp_json_is(work, "alert", "call");
    bool finishes = wp_show_offers(page, "finish");
    bool has_sides = wp_show_has_sides(page), has_readers = wp_json_count(chat->page, "to") > 0;
    bool has_sequel = wp_json_true(work, "finished") && has_readers && !has_sides;
    const struct offer offers[ACTION_COUNT] = {
        [TAKE] = {WP_KEY_TAKE, takes, "Ctrl-G take"},
        [THANK] = {WP_KEY_TAKE, !takes && wp_show_offers(page, "thank"), "Ctrl-G thanks"},
        [CANT] = {WP_KEY_CANT, wp_show_offers(page, "cant"), "Ctrl-R can't"},
        [FORWARD] = {WP_KEY_FORWARD, wp_show_offers(page, "forward"), "Ctrl-F forward"},
        [CONFIRM] = {WP_KEY_DONE, changed, "Ctrl-T I have seen this"},
        [TAKE_FINISH] = {WP_KEY_DONE, finishes && !mine && !changed && takes, "Ctrl-T take and done"},
        [FINISH] = {WP_KEY_DONE, finishes && !mine && !changed && !takes, "Ctrl-T done"},
        [QUIET] = {WP_KEY_SELECT, has_sequel && chat->sequel == WP_CHAT_UNCHOSEN, "Ctrl-Q quiet reply"},
        [REOPEN] = {WP_KEY_CANT,
            !has_sides && wp_show_offers(page, "reopen") && chat->sequel != WP_CHAT_REOPEN, "Ctrl-R reopen"},
        [URGENT] = {WP_KEY_TAB,
            !has_sides && !mine && !takes && has_text(page) && wp_json_is(page, "sealing", "device"),
            "Tab urgent"},
        [MANNER] = {WP_KEY_TAB, has_sides && has_readers, manners[manner_next(chat)]},
        [NEW_PAGE] = {WP_KEY_NEW, mine, "Ctrl-N new page"},
        [CORRECTION] = {WP_KEY_NEW, !mine && wp_show_outdated(page), "Ctrl-N the sender's later pages"},
        [AS_STAT] = {WP_KEY_STAT, has_text(page), "Ctrl-S send as STAT"},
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
    case MANNER:
        chat->sequel = manner_next(chat);
        break;
    case FORWARD:
    case AS_STAT:
        wp_chat_new_begin(chat, action == FORWARD ? WP_CHAT_FOR_FORWARD : WP_CHAT_FOR_STAT);
        break;
    case URGENT:
        wp_chat_new_begin(chat, WP_CHAT_FOR_URGENT);
        break;
    case QUIET:
    case REOPEN:
        chat->sequel = action == QUIET ? WP_CHAT_QUIET : WP_CHAT_REOPEN;
        break;
    case NEW_PAGE:
    case CORRECTION:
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
        if (offer.is_offered && (action < AS_STAT) == is_main) {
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
