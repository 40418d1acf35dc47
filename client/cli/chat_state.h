/* What chat.c (events, answers), chat_keys.c and chat_draw.c share. */
#ifndef WP_PERSON_CHAT_STATE_H
#define WP_PERSON_CHAT_STATE_H

#include "client/cli/chat.h"
#include "client/cli/chat_answer.h"
#include "proto/address.h"

enum wp_chat_mode {
    WP_CHAT_LIST, /* choose a conversation */
    WP_CHAT_TALK, /* one is open */
    WP_CHAT_NAME, /* a name is typed, for a new one */
    WP_CHAT_FIND, /* words are typed, to be found */
};

enum wp_chat_lane { WP_CHAT_ROUTINE, WP_CHAT_URGENT, WP_CHAT_STAT, WP_CHAT_LANES };

struct wp_chat {
    enum wp_chat_mode mode;
    char name[WP_NAME_SIZE_MAX + 2]; /* of the open conversation: "@bob", "#icu"; empty: none */
    json_t *state;
    json_t *chats;
    json_t *contacts;
    json_t *unacknowledged; /* Incoming STAT messages, newest first; or NULL. */
    json_t *overdue;        /* Outgoing ones likewise; without any, the urgent messages that are delayed. */
    json_t *taken; /* Pages that this user has not marked done, newest first; or NULL. */
    struct wp_answers answers;
    json_t *profile;  /* Of the person whose conversation is open; or NULL. */
    json_t *messages; /* of the open conversation, oldest first */
    json_t *drafts;   /* as wp_chat_drafts says */
    json_t *targets;  /* Who gets the text that is typed in each conversation (chat_target.c). */
    json_t *requests; /* for the agent, in order */
    json_t *found;    /* rows in the place of `chats`, one for each message that was found; NULL: none */
    json_t *matches;  /* of the directory for the typed name (people.h); NULL: not answered yet */
    size_t match;     /* the chosen one; their count: none */
    bool entered;     /* Enter came before the answer */
    bool older_done;  /* the first message is the first one there is */
    bool older_asked;
    json_int_t unread_key; /* the line "new" stands above it; 0: there is none */
    bool jump;             /* the first unread message, or the sought one, is still to be loaded and shown */
    json_int_t sought_key; /* of a message that was found; 0: none */
    json_int_t bottom_key; /* with scroll > 0: the message that lines are counted from */
    json_int_t shown_key;  /* of the last message on the screen */
    unsigned scroll;       /* lines between its end and the end of the screen */
    unsigned page;         /* lines of messages on the screen, as drawn last */
    size_t chosen;         /* row of the list */
    bool picked;           /* by the person, who is shown it wherever it moves */
    size_t rows;           /* of the list on the screen, as drawn last */
    enum wp_chat_lane lane;
    struct wp_edit edit;
    char notice[400];                  /* until the next key */
    char doomed[WP_NAME_SIZE_MAX + 2]; /* conversation that Ctrl-Y deletes; else empty */
    json_int_t closing_key;            /* The STAT that Ctrl-Y closes; 0: none. */
    const char *closing_verb; /* "close", or "done" for a page that this user took. */
    bool over;
    char why[400];
};

extern const char *const wp_chat_lanes[WP_CHAT_LANES];

/* Queues a request (taken) unless the same one waits already. */
void wp_chat_ask(struct wp_chat *chat, json_t *request);

/* Shows a conversation where something is new, else its end; what was typed for another stays with that one.
 */
void wp_chat_open(struct wp_chat *chat, const char *name);

/* What is typed stays with the open conversation, and so does how urgent it is and why it was refused. */
void wp_chat_draft_keep(struct wp_chat *chat);

/* How many new messages stand before the oldest one that is here; `ret_stat`: one of them is STAT. */
json_int_t wp_chat_older_new(const struct wp_chat *chat, bool *ret_stat);

/* The STAT message for the banner, or NULL. */
const json_t *wp_chat_acknowledgeable(const struct wp_chat *chat);

/* The STAT that Ctrl-T offers to close: that of the banner, or else the newest in the open conversation; or
 * NULL. */
const json_t *wp_chat_closable(const struct wp_chat *chat);

/* The newest page in the open conversation that this user has not marked done, or NULL. */
const json_t *wp_chat_taken(const struct wp_chat *chat);

/* The loaded message with this key, or NULL. */
const json_t *wp_chat_message(const struct wp_chat *chat, json_int_t key);

/* Who wrote the STAT, if the open conversation is the cluster's and ends with its notice; otherwise NULL. */
const char *wp_chat_notice_writer(const struct wp_chat *chat);

/* The row of the open conversation in `chats`, or NULL. */
const json_t *wp_chat_open_row(const struct wp_chat *chat);

/* Chooses the first row of the list, whatever that is by then. */
void wp_chat_top(struct wp_chat *chat);

/* Asks for what stands before the oldest message, once. */
void wp_chat_older(struct wp_chat *chat);

/* chat_find.c */
void wp_chat_find_key(struct wp_chat *chat, uint32_t key);
void wp_chat_found(struct wp_chat *chat, const json_t *answer);
void wp_chat_find_end(struct wp_chat *chat);
/* What the list shows: conversations, or what was found. */
json_t *wp_chat_rows(const struct wp_chat *chat);
/* Opens the chosen row. */
void wp_chat_row_open(struct wp_chat *chat);

#endif
