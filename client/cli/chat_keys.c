/* What keys do on every screen, and in a conversation or a page. */
#include <stdio.h>

#include "client/cli/chat_compose.h"
#include "client/cli/chat_list.h"
#include "client/cli/chat_new.h"
#include "client/cli/chat_page.h"

static void scroll(struct wp_chat *chat, int pages)
{
    unsigned step = chat->height > 2 ? chat->height - 1 : 1;
    if (pages < 0) {
        if (chat->scroll == 0) {
            size_t count = json_array_size(chat->messages);
            chat->bottom_key = count ? wp_json_number(json_array_get(chat->messages, count - 1), "key") : 0;
        }
        chat->scroll += step;
        chat->older_asked = false; /* what was asked for before may have had no answer */
    } else {
        chat->scroll = chat->scroll > step ? chat->scroll - step : 0;
    }
}

/* The last messages were kept back since they would leave unencrypted: now they may. */
static void kept_send(struct wp_chat *chat)
{
    size_t count = json_array_size(chat->messages), first = count;
    while (first > 0 && wp_show_kept(json_array_get(chat->messages, first - 1))) {
        first--;
    }
    if (wp_chat_on_page(chat) && wp_show_kept(chat->subject)) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "plain", "id", wp_json_text(chat->subject, "id")));
    }
    for (size_t i = first; i < count; i++) {
        const char *id = wp_json_text(json_array_get(chat->messages, i), "id");
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "plain", "id", id));
    }
}

/* Selects the message at `index`, or none if there is none, and scrolls to it. */
static void select_at(struct wp_chat *chat, size_t index)
{
    wp_chat_select(chat, json_array_get(chat->messages, index));
    chat->sought_key = wp_json_number(chat->selected, "key");
    chat->jump = chat->selected != NULL;
    chat->scroll = 0;
}

/* Returns false if the key has nothing to do with the selection. */
static bool selection_key(struct wp_chat *chat, uint32_t key)
{
    json_int_t selected = wp_json_number(chat->selected, "key");
    if (key == WP_KEY_SELECT || (selected && key == WP_KEY_UP)) {
        select_at(chat, wp_chat_index(chat, selected) - 1);
    } else if (selected && key == WP_KEY_DOWN) {
        select_at(chat, wp_chat_index(chat, selected) + 1);
    } else if (selected && key == WP_KEY_ESCAPE) {
        select_at(chat, SIZE_MAX);
    } else if (selected && key == WP_KEY_DETAILS) {
        wp_details_open(chat, chat->selected);
    } else if (key == WP_KEY_ENTER && wp_show_work(chat->selected)) {
        wp_chat_open(chat, "", selected);
    } else if (key == WP_KEY_DISMISS && wp_json_true(chat->selected, "mine")) {
        wp_chat_keep(&chat->proposal, json_pack("{s:s, s:I}", "do", "recall", "key", selected));
        WP_CHAT_NOTICE(chat, "Ctrl-Y recall %s  Esc cancel",
            wp_show_work(chat->selected) ? "the page and all that you wrote on it" : "the selected message");
    } else {
        return false;
    }
    return true;
}

static void edit_key(struct wp_chat *chat, uint32_t key)
{
    if (chat->edit.size == 0 && key < WP_KEY_NONE) {
        wp_chat_profile_ask(chat);
    }
    if (!wp_edit_key(&chat->edit, key) && chat->edit.size >= WP_EDIT_SIZE_MAX - 4) {
        WP_CHAT_NOTICE(
            chat, "message limit reached (%u bytes); send it and continue in a new one", WP_EDIT_SIZE_MAX);
    }
    if (chat->edit.size == 0) {
        wp_chat_draft_keep(chat);
    }
}

static void talk_key(struct wp_chat *chat, uint32_t key)
{
    bool on_page = wp_chat_on_page(chat);
    if ((on_page && wp_page_key(chat, key)) || selection_key(chat, key)) {
        return;
    }
    if (key == WP_KEY_PAGE_UP || key == WP_KEY_PAGE_DOWN) {
        scroll(chat, key == WP_KEY_PAGE_UP ? -1 : 1);
    } else if (key == WP_KEY_ESCAPE && chat->place.page_key && !on_page) {
        wp_chat_open(chat, "", chat->place.page_key);
    } else if (key == WP_KEY_ESCAPE) {
        wp_chat_leave(chat);
    } else if (key == WP_KEY_DETAILS) {
        wp_details_open(chat,
            on_page ? chat->subject : json_array_get(chat->messages, json_array_size(chat->messages) - 1));
    } else if (key == WP_KEY_AGREE) {
        kept_send(chat);
    } else if (!wp_compose_possible(chat)) {
        WP_CHAT_NOTICE(chat, "nothing can be typed here");
    } else if (key == WP_KEY_ENTER) {
        wp_compose_enter(chat);
    } else if (key == WP_KEY_DONE && wp_compose_is_outsider(chat)) {
        chat->choice = chat->choice == WP_CHAT_ANNOUNCE ? WP_CHAT_UNCHOSEN : WP_CHAT_ANNOUNCE;
    } else if (key == WP_KEY_TAB && !chat->place.page_key) {
        chat->lane = (chat->lane + 1) % WP_CHAT_LANES;
    } else {
        edit_key(chat, key);
    }
}

/* Returns false if the key is not for a banner. On a page's screen, only Ctrl-O concerns another page. */
static bool banner_key(struct wp_chat *chat, uint32_t key)
{
    const char *verb = key == WP_KEY_TAKE ? "take" : "cant";
    if (key == WP_KEY_OPEN && chat->banner_key) {
        wp_chat_open(chat, "", chat->banner_key);
    } else if (key == WP_KEY_AGREE && chat->finishing) {
        wp_compose_return(chat, chat->finishing);
        wp_chat_open(chat, "", wp_json_number(chat->finishing, "key"));
        wp_chat_keep(&chat->finishing, NULL);
    } else if (key == WP_KEY_ESCAPE && chat->refusal[0]) {
        chat->refusal[0] = '\0';
    } else if (wp_chat_on_page(chat)) {
        return false;
    } else if ((key == WP_KEY_TAKE || key == WP_KEY_CANT) && wp_show_offers(chat->subject, verb)) {
        wp_page_answer(chat, verb);
    } else if (key == WP_KEY_DISMISS && chat->warning_key) {
        wp_chat_ask_key(chat, "dismiss", chat->warning_key);
    } else {
        return false;
    }
    return true;
}

void wp_chat_key(struct wp_chat *chat, uint32_t key)
{
    static void (*const modes[])(struct wp_chat *, uint32_t) = {[WP_CHAT_LIST] = wp_list_key,
        [WP_CHAT_TALK] = talk_key,
        [WP_CHAT_NAME] = wp_chat_new_key,
        [WP_CHAT_FIND] = wp_list_search_key};
    if (key == WP_KEY_NONE) {
        return;
    }
    chat->touched_ms = chat->now_ms;
    if (!wp_chat_on_page(chat) && (key == WP_KEY_FORWARD || key == WP_KEY_NEW)) { /* As in a shell. */
        key = key == WP_KEY_NEW ? WP_KEY_DOWN : WP_KEY_RIGHT;
    }
    bool was_asked = chat->asks_send;
    chat->asks_send = false;
    chat->notice[0] = '\0';
    if (key == WP_KEY_QUIT) {
        chat->over = true;
    } else if (chat->proposal) {
        if (key == WP_KEY_AGREE) {
            wp_chat_ask(chat, json_incref(chat->proposal));
            wp_chat_select(chat, NULL);
        }
        wp_chat_keep(&chat->proposal, NULL);
    } else if (was_asked && key == WP_KEY_TAB && wp_compose_asks_manner(chat)) {
        chat->choice = WP_CHAT_PRESSING;
        wp_compose_send(chat, false);
    } else if (was_asked && (key == WP_KEY_AGREE || key == WP_KEY_ESCAPE || (key == WP_KEY_TAKE && chat->edit.size > 0 && !wp_compose_asks_manner(chat)))) {
        if (key == WP_KEY_AGREE || (key == WP_KEY_TAKE && wp_page_answer(chat, "take"))) {
            wp_compose_send(chat, false);
        }
    } else if (!banner_key(chat, key) && !(chat->details && wp_details_key(chat, key))) {
        modes[chat->mode](chat, key);
    }
}
