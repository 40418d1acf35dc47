/* What keys do in the list, in a conversation and while a name is typed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/chat_new.h"
#include "client/cli/chat_state.h"
#include "client/cli/chat_target.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define EXCERPT_COLUMNS 24U
#define EXCERPT_BYTES 200U

/* `verb` answers the STAT messages that the text replies to. If it is NULL and there are any, the user is asked. */
static void message_send(struct wp_chat *chat, const char *verb)
{
    size_t blank = strspn(chat->edit.text, " \n");
    if (blank == chat->edit.size) {
        return;
    }
    const char *writer = wp_chat_notice_writer(chat);
    if (writer) {
        snprintf(chat->notice, sizeof chat->notice,
            "not sent: the Wardpost service takes no replies; write to %s or call them", writer);
        return;
    }
    const json_t *keys = json_object_get(wp_answers_reply(&chat->answers, chat->name), "keys");
    if (!verb && json_array_size(keys) > 0) {
        chat->answers.asking = true;
        return;
    }
    json_t *request = wp_target_send(chat);
    if (!request) {
        snprintf(chat->notice, sizeof chat->notice, "not sent yet: check who gets it, then press Enter");
        return;
    }
    json_array_append_new(chat->requests, request); /* also when the same words wait there */
    const json_t *key;
    size_t i;
    json_array_foreach(keys, i, key)
    {
        wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", verb, "key", json_integer_value(key)));
    }
    wp_edit_keep(&chat->edit);
    json_object_del(chat->drafts, chat->name);
    chat->lane = WP_CHAT_ROUTINE; /* the next message is not urgent by accident */
    chat->unread_key = 0;
    chat->scroll = 0;
    wp_target_ask(chat, false);
}

static void scroll(struct wp_chat *chat, int pages)
{
    unsigned step = chat->page > 2 ? chat->page - 1 : 1;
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
    for (size_t i = first; i < count; i++) {
        const char *id = wp_json_text(json_array_get(chat->messages, i), "id");
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "plain", "id", id));
    }
}

static void talk_key(struct wp_chat *chat, uint32_t key)
{
    if (wp_target_key(chat, key)) {
        return;
    }
    switch (key) {
    case WP_KEY_ENTER:
        message_send(chat, NULL);
        break;
    case WP_KEY_AGREE:
        kept_send(chat);
        break;
    case WP_KEY_TEAM_ONLY:
        wp_answers_team_only(&chat->answers, chat->name);
        if (chat->edit.size == 0) {
            snprintf(chat->notice, sizeof chat->notice, "type the message first, then press Ctrl-O");
        }
        break;
    case WP_KEY_TAB:
        chat->lane = (chat->lane + 1) % WP_CHAT_LANES;
        break;
    case WP_KEY_PAGE_UP:
    case WP_KEY_PAGE_DOWN:
        scroll(chat, key == WP_KEY_PAGE_UP ? -1 : 1);
        break;
    case WP_KEY_ESCAPE:
        wp_chat_draft_keep(chat);
        chat->mode = WP_CHAT_LIST;
        if (!chat->found) {
            wp_chat_top(chat);
        }
        break;
    default:
        if (chat->edit.size == 0) {
            wp_target_begin(chat);
        }
        if (!wp_edit_key(&chat->edit, key) && chat->edit.size >= WP_EDIT_SIZE_MAX - 4) {
            snprintf(chat->notice, sizeof chat->notice,
                "message limit reached (%u bytes); send it and continue in a new one", WP_EDIT_SIZE_MAX);
        }
        if (chat->edit.size == 0) {
            json_object_del(chat->drafts, chat->name);
            wp_target_ask(chat, false);
        }
    }
}

/* Asks first. Only Ctrl-Y deletes: letters may be a message that is typed while the list is open. */
static void delete_ask(struct wp_chat *chat)
{
    const char *name = wp_json_text(json_array_get(chat->chats, chat->chosen), "chat");
    if (name[0] && !chat->found) {
        snprintf(chat->doomed, sizeof chat->doomed, "%s", name);
        char label[WP_LABEL_SIZE];
        wp_label_chat(json_array_get(chat->chats, chat->chosen), label);
        snprintf(chat->notice, sizeof chat->notice, "Ctrl-Y delete chat with %.300s  Esc cancel", label);
    }
}

static void list_go(struct wp_chat *chat, size_t row)
{
    chat->chosen = row;
    chat->picked = true;
}

static void list_key(struct wp_chat *chat, uint32_t key)
{
    size_t count = json_array_size(wp_chat_rows(chat));
    switch (key) {
    case WP_KEY_UP:
    case 'k':
        list_go(chat, chat->chosen - (chat->chosen > 0));
        break;
    case WP_KEY_DOWN:
    case 'j':
        list_go(chat, chat->chosen + (chat->chosen + 1 < count));
        break;
    case WP_KEY_HOME:
        list_go(chat, 0);
        break;
    case WP_KEY_END:
        list_go(chat, count ? count - 1 : 0);
        break;
    case WP_KEY_ENTER:
    case WP_KEY_RIGHT:
        wp_chat_row_open(chat);
        break;
    case 'n':
        wp_chat_new_begin(chat);
        break;
    case '/':
        chat->mode = WP_CHAT_FIND;
        wp_edit_set(&chat->edit, "");
        break;
    case 'd':
        delete_ask(chat);
        break;
    case 'q':
        chat->over = true;
        break;
    case WP_KEY_ESCAPE:
        if (chat->found) {
            wp_chat_find_end(chat);
        } else if (chat->name[0]) {
            wp_chat_open(chat, chat->name);
        }
        break;
    default:
        snprintf(
            chat->notice, sizeof chat->notice, "use the arrow keys and Enter to open a chat, or q to quit");
    }
}

/* Opens the STAT that the banner showed, and answers it if its whole text has been on the screen. */
static void banner_answer(struct wp_chat *chat, const char *verb)
{
    json_int_t key = chat->answers.banner_key;
    enum wp_answer_press press = wp_answers_press(&chat->answers);
    static const char *const notices[] = {[WP_PRESS_NOTHING] = "no STAT message to answer",
        [WP_PRESS_REPEATED] = "",
        [WP_PRESS_EARLY] = "key ignored: read the STAT message in the banner, then press it again",
        [WP_PRESS_UNSEEN] = "not answered yet: read the whole STAT message, then press the key again",
        [WP_PRESS_ANSWER] = ""};
    snprintf(chat->notice, sizeof chat->notice, "%s", notices[press]);
    if (press == WP_PRESS_ANSWER) {
        wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", verb, "key", key));
    } else if (press != WP_PRESS_UNSEEN) {
        return;
    }
    if (chat->mode == WP_CHAT_TALK) {
        wp_chat_draft_keep(chat);
    }
    wp_chat_open(chat, chat->answers.banner_chat);
    chat->sought_key = key;
}

/* Asks first and names the STAT, because the banner may have changed just before the key. */
static void close_ask(struct wp_chat *chat)
{
    const json_t *closable = wp_chat_closable(chat), *message = closable ? closable : wp_chat_taken(chat);
    char *text = message ? wp_show_text(message, false) : NULL;
    if (!text) {
        snprintf(chat->notice, sizeof chat->notice, "no open STAT of yours to close, and no page here to mark done");
        return;
    }
    char label[WP_LABEL_SIZE];
    wp_label_chat(message, label);
    chat->closing_verb = closable ? "close" : "done";
    chat->closing_key = wp_json_number(message, "key");
    snprintf(chat->notice, sizeof chat->notice, "Ctrl-Y %s \"%.*s\" %s %.100s  Esc cancel", closable ? "stop escalating" : "mark as done",
        (int)wp_text_fit(text, strnlen(text, EXCERPT_BYTES), EXCERPT_COLUMNS), text, closable ? "to" : "from", label);
    free(text);
}

void wp_chat_key(struct wp_chat *chat, uint32_t key)
{
    static void (*const modes[])(struct wp_chat *, uint32_t) = {[WP_CHAT_LIST] = list_key,
        [WP_CHAT_TALK] = talk_key,
        [WP_CHAT_NAME] = wp_chat_new_key,
        [WP_CHAT_FIND] = wp_chat_find_key};
    if (key == WP_KEY_NONE) {
        return;
    }
    chat->notice[0] = '\0';
    bool was_asked = chat->answers.asking;
    chat->answers.asking = false;
    if (key == WP_KEY_QUIT) {
        chat->over = true;
    } else if (was_asked && (key == WP_KEY_ACKNOWLEDGE || key == WP_KEY_DECLINE)) {
        chat->answers.pause_end_ms = chat->answers.now_ms + WP_ANSWERS_PAUSE_MS;
        chat->answers.answered_key = chat->answers.banner_key;
        message_send(chat, key == WP_KEY_DECLINE ? "decline" : "acknowledge");
    } else if (was_asked && key == WP_KEY_ESCAPE) {
        return;
    } else if (chat->doomed[0]) {
        if (key == WP_KEY_AGREE) {
            wp_chat_ask(chat, json_pack("{s:s, s:s, s:b}", "do", "delete", "chat", chat->doomed, "keep_open", true));
            json_object_del(chat->drafts, chat->doomed);
            wp_chat_top(chat);
        }
        chat->doomed[0] = '\0';
    } else if (chat->closing_key) {
        if (key == WP_KEY_AGREE) {
            wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", chat->closing_verb, "key", chat->closing_key));
        }
        chat->closing_key = 0;
    } else if (key == WP_KEY_CLOSE) {
        close_ask(chat);
    } else if (key == WP_KEY_ACKNOWLEDGE || key == WP_KEY_DECLINE) {
        banner_answer(chat, key == WP_KEY_DECLINE ? "decline" : "acknowledge");
    } else if (key == WP_KEY_DISMISS && chat->overdue) {
        json_int_t overdue = wp_json_number(json_array_get(chat->overdue, 0), "key");
        wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", "dismiss", "key", overdue));
    } else {
        modes[chat->mode](chat, key);
    }
}
