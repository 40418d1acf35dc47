/* What the parts of `wardpost chat` share. */
#ifndef WP_PERSON_CHAT_STATE_H
#define WP_PERSON_CHAT_STATE_H

#include "client/cli/chat.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "proto/address.h"
#include "client/core/state/core.h"

enum wp_chat_mode {
    WP_CHAT_LIST, /* choose a page or a conversation */
    WP_CHAT_TALK, /* one is open */
    WP_CHAT_NAME, /* a name is typed, for what `purpose` says */
    WP_CHAT_FIND, /* words are typed, to be found */
};

enum wp_chat_purpose { WP_CHAT_FOR_CHAT, WP_CHAT_FOR_FORWARD, WP_CHAT_FOR_STAT, WP_CHAT_FOR_CORRECTION };
enum wp_chat_lane { WP_CHAT_ROUTINE, WP_CHAT_URGENT, WP_CHAT_STAT, WP_CHAT_LANES };
/* How the user has chosen to send this text, against the screen's default: on a page, with Urgent off or on;
 * to a team that they are not in, as chat. */
enum wp_chat_choice { WP_CHAT_UNCHOSEN, WP_CHAT_NORMAL, WP_CHAT_PRESSING, WP_CHAT_ANNOUNCE };

/* A page has only `page_key`, and a chat only `name`. The draft of a page's STAT or correction has both. */
struct wp_chat_place {
    char name[WP_ADDRESS_SIZE]; /* "@bob", "#icu" */
    json_int_t page_key;
};

struct wp_chat {
    enum wp_chat_mode mode;
    enum wp_chat_purpose purpose;
    struct wp_chat_place place; /* What is open, or was last. */
    uint64_t now_ms;            /* Monotonic. */
    uint64_t refreshed_ms;
    uint64_t touched_ms; /* Of the start or the last key. */
    json_t *requests; /* for the agent, in order */
    json_t *names;    /* For wp_label_name. */

    /* The agent's replies to the requests of these names; each may be NULL. */
    json_t *state;
    json_t *overview;
    json_t *contacts;
    json_t *profile; /* Or `role`. */
    json_t *page;
    json_t *photo;   /* Of the page that is sent as a STAT or corrected. */
    bool corrects_in_place; /* As in the `work` of the page that is being corrected. */
    json_t *details; /* They cover the screen. `texts` is added: the messages to show in full. */
    int details_top; /* Rows that are scrolled away. */
    int details_seen; /* Rows from the first on that have been on the screen. */
    bool texts_seen;

    json_t *list;     /* The pages of `overview` that need this user, its other pages, then its chats. */
    json_t *found;    /* rows in the place of `list`: messages that were found, or finished pages; or NULL */
    bool is_archive;  /* `found` has finished pages. */
    size_t chosen;    /* row of the list */
    bool picked;      /* by the person, who is shown it wherever it moves */
    bool is_vacant;   /* The chosen row has left the screen, so none is chosen until the next key. */
    size_t rows;      /* of the list that fit on the screen, as drawn last; 0: not drawn yet */
    json_t *matches;  /* of the directory for the typed name (people.h); NULL: not answered yet */
    size_t match;     /* the chosen one; their count: none */
    bool entered;     /* Enter came before the answer */

    json_t *messages; /* of the open conversation, or the replies of the open page */
    bool older_done;  /* the first message is the first one there is */
    bool older_asked;
    json_int_t unread_key; /* the line "new" stands above it; 0: there is none */
    bool jump;             /* the first unread message, or the sought one, is still to be loaded and shown */
    json_int_t sought_key; /* of a message that was found; 0: none */
    json_int_t bottom_key; /* with scroll > 0: the message that lines are counted from */
    json_int_t shown_key;  /* of the last message on the screen */
    unsigned scroll;       /* lines between its end and the end of the screen */
    unsigned height;       /* lines of messages on the screen, as drawn last */

    json_t *drafts;   /* as wp_chat_drafts says */
    json_t *selected; /* The message to quote, or the card to open; or NULL. */
    enum wp_chat_lane lane;
    enum wp_chat_choice choice;
    json_int_t heading; /* Of the open page, when the typed text was begun; 0: not drawn yet. */
    struct wp_edit edit;

    json_t *subject;        /* The page that Take acts on, as it was last drawn; or NULL. */
    bool subject_seen;      /* Its whole text has been on the screen. */
    uint64_t pause_end_ms;  /* A key before this answers nothing. */
    json_int_t banner_key;  /* The banner that Ctrl-O opens, and the one that Ctrl-X dismisses; 0: none. */
    json_int_t warning_key;
    json_t *finishing;      /* The request `finish` that waits for Undo, with its text; or NULL. */
    uint64_t finishing_ms;

    char notice[WP_LINE_SIZE];  /* until the next key */
    char refusal[WP_LINE_SIZE]; /* Of an action on a page. It stays until Esc, because it can come unexpectedly. */
    json_t *proposal;           /* The request that the notice asks to confirm with Ctrl-Y; or NULL. */
    bool asks_send;             /* The notice asks whether the reply takes its page or is urgent, or whether to nudge. */
    bool over;
    char why[400];
};

#define WP_CHAT_NOTICE(chat, ...) (void)snprintf((chat)->notice, sizeof (chat)->notice, __VA_ARGS__)

/* Replaces `*kept` with `value`, which is taken and may be NULL. */
void wp_chat_keep(json_t **kept, json_t *value);

/* Queues a request (taken) unless the same one waits already. */
void wp_chat_ask(struct wp_chat *chat, json_t *request);
void wp_chat_ask_key(struct wp_chat *chat, const char *verb, json_int_t key);
/* Asks for the list, and for the open page and details. */
void wp_chat_statuses_ask(struct wp_chat *chat);
/* Checks whether the person whose conversation is open is off duty, or who holds its role. */
void wp_chat_profile_ask(struct wp_chat *chat);
/* Asks for the conversation's newest messages; and for what arrived before the oldest one, once. */
void wp_chat_newest(struct wp_chat *chat);
void wp_chat_older(struct wp_chat *chat);
/* Tells the agent, once, that an unread message's text is on the screen. */
void wp_chat_previewed(struct wp_chat *chat, json_t *message);

/* Shows a place where something is new, else its end; what was typed for another stays with that one. */
void wp_chat_open(struct wp_chat *chat, const char *name, json_int_t page_key);
/* Returns to the list. */
void wp_chat_leave(struct wp_chat *chat);
/* Chooses the first row of the list, whatever that is by then. */
void wp_chat_top(struct wp_chat *chat);

/* The name of the open place's draft in `drafts`. */
void wp_chat_draft_name(const struct wp_chat *chat, char ret_name[WP_ADDRESS_SIZE]);
/* Moves the text, lane, choice and quotation between the entry line and `drafts`. Without an open place, they do nothing. */
void wp_chat_draft_keep(struct wp_chat *chat);
void wp_chat_draft_show(struct wp_chat *chat);

/* Selects `message`, which is borrowed and may be NULL. */
void wp_chat_select(struct wp_chat *chat, json_t *message);
bool wp_chat_can_quote(const json_t *message);

bool wp_chat_on_page(const struct wp_chat *chat);
/* Where the message with this key is in `messages`; their number if it is not loaded. */
size_t wp_chat_index(const struct wp_chat *chat, json_int_t key);
/* The lowest key in `messages`, or 0. */
json_int_t wp_chat_oldest_key(const struct wp_chat *chat);
/* Whether the message is new, and is read by being shown among `messages`. A page's card is not. */
bool wp_chat_unread(const json_t *message);
/* The row of the open conversation in `overview`, or NULL. */
const json_t *wp_chat_open_row(const struct wp_chat *chat);

#endif
