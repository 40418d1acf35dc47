/* libwardpost: a program's access to an enrolled device, with everything that `wardpost` on the command line
 * can do with messages.
 *
 * The device itself (keys, messages, connection) belongs to the agent of its home directory, which is started
 * when it does not run; this library is a line to it. So a program holds no keys, a crash of it loses
 * nothing, and many can use one device.
 *
 *     struct wardpost *line;
 *     char why[256];
 *     if (wardpost_open(NULL, &line, why, sizeof why) != 0) { fprintf(stderr, "%s\n", why); return 1; }
 *     wardpost_send(line, &(struct wardpost_letter){.to = "bob", .text = "bed 4 needs you", .lane = "stat"},
 * NULL); wardpost_close(&line);
 *
 * Threads: one at a time for each `struct wardpost`; several lines are independent. Errors: 0, or a negative
 * code whose word is wardpost_word() and whose sentence for people is wardpost_sentence(). Strings are UTF-8
 * and end with NUL; what a function gives out is borrowed until the next call on the same line. Compile and
 * link with `pkg-config --cflags --libs wardpost`. */
#ifndef WARDPOST_H
#define WARDPOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct wardpost;

/* Connects to the agent of `home` (NULL: $WARDPOST_HOME, else ~/.wardpost) and starts it when it does not
 * run. When the store waits for its PIN, one line is read from the descriptor that $WARDPOST_PIN_FD names. On
 * failure a sentence is in ret_text. */
int wardpost_open(const char *home, struct wardpost **ret_line, char *ret_text, size_t text_size);
void wardpost_close(struct wardpost **line);

/* Stable word of an error ("mailbox-full"), and what happened last on this line, for people. */
const char *wardpost_word(int error);
const char *wardpost_sentence(const struct wardpost *line);

struct wardpost_message {
    int64_t key;      /* grows with each message of this device */
    const char *id;   /* UUID */
    const char *chat; /* "@bob", "#icu" or "%cardio" */
    const char *from; /* user */
    const char *text;
    const char *lane; /* "stat", "urgent", "routine" */
    const char
        *state; /* mine: waiting, sent, delivered, read, expired, refused; others': new, read, unreadable */
    const char
        *sealing; /* who could read it on its way: "device" (nobody), "gateway", "plain" (the cluster) */
    const char *reason; /* of a refusal; else "" */
    int64_t time_ms;    /* since 1970 */
    bool mine;          /* written by this person */
};

/* When the message that this line gave out last was written, in ms since 1970. Show this time to people: the
 * time_ms of an incoming message is when the cluster accepted it, which can be hours later. */
int64_t wardpost_written_ms(const struct wardpost *line);

struct wardpost_letter {
    const char *to; /* a user, or "%" and a role; or NULL and */
    const char *team;
    const char *text;
    const char *lane; /* NULL: routine */
    uint32_t ttl_s;   /* time to live; 0: the cluster's default */
    bool plain;       /* may leave unencrypted, to machines that read nothing else (else `refused`) */
};

/* The message is safe on this device when this returns 0, and leaves as soon as it can. `ret_message` may be
 * NULL. A message to a team also goes to those outside it who have just paged it. */
int wardpost_send(
    struct wardpost *line, const struct wardpost_letter *letter, struct wardpost_message *ret_message);

/* Calls `each` for up to `count` messages of a chat before `before` (0: the newest), oldest first. */
int wardpost_history(struct wardpost *line, const char *chat, int64_t before, unsigned count,
    void (*each)(void *context, const struct wardpost_message *message), void *context);

/* Marks everything of a chat as read; the senders are told. */
int wardpost_read(struct wardpost *line, const char *chat);

/* Acknowledges the incoming STAT message with this key. When this returns 0, the acknowledgement is stored
 * and is sent as soon as possible. Repeating it has no effect. It stops the escalation, so call it only for a
 * person who has been shown the text. */
int wardpost_acknowledge(struct wardpost *line, int64_t key);
/* Declines it, so that the cluster tells the next cover at once. Waits up to 3 s for the cluster. 0: it is
 * declined, or was already acknowledged or closed. "timeout": the decline is stored and is sent as soon as
 * possible. "denied": it is not declined and keeps ringing. */
int wardpost_decline(struct wardpost *line, int64_t key);
/* For the message that this line gave out last: the person who acknowledged it, or ""; and whether it is
 * unacknowledged after its deadline. */
const char *wardpost_acknowledged_by(const struct wardpost *line);
bool wardpost_overdue(const struct wardpost *line);
/* For the same message: who last declined it, if it is this person's own, or ""; and whether an operator has
 * closed it. */
const char *wardpost_declined_by(const struct wardpost *line);
bool wardpost_closed_by_operator(const struct wardpost *line);

/* For the same message: the role that it was written to or from ("%cardio"), or ""; and whether the person
 * who acknowledged it saw only a notice, without the text. */
const char *wardpost_role(const struct wardpost *line);
bool wardpost_acknowledged_unread(const struct wardpost *line);
/* For the same message: whether that person has signed the acknowledgement. Otherwise only the cluster reports
 * it; the signature may follow in a moment, and never comes from a device of release 0.3.0 or earlier. */
bool wardpost_acknowledgement_verified(const struct wardpost *line);

/* From now on wardpost_next gives each message that comes, and each whose state changes. */
int wardpost_watch(struct wardpost *line);
/* 0; "timeout" when there is none within `timeout_ms`; "closed" when the agent ended: open a new line. For a
 * loop of your own: poll wardpost_fd for reading, then call this with 0 until it says "timeout"; also after
 * each other call. */
int wardpost_next(struct wardpost *line, unsigned timeout_ms, struct wardpost_message *ret_message);
int wardpost_fd(const struct wardpost *line);

#ifdef __cplusplus
}
#endif

#endif
