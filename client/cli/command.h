/* What the verbs of `wardpost` share: options, exit codes, the device's profile. */
#ifndef WP_PERSON_COMMAND_H
#define WP_PERSON_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "client/agent/talk.h"
#include "client/mqtt/connection.h"
#include "client/mqtt/profile.h"

/* Exit codes of `wardpost` (sysexits.h), part of its interface: X(name, number, meaning). */
#define WP_EXIT_TABLE(X)                                                                                     \
    X(WP_EXIT_OK, 0, "success")                                                                              \
    X(WP_EXIT_USAGE, 64, "invalid options or arguments")                                                     \
    X(WP_EXIT_REFUSED, 65, "permanently rejected, or expired")                                               \
    X(WP_EXIT_MISSING, 66, "message, person or conversation not found")                                      \
    X(WP_EXIT_UNAVAILABLE, 69, "unavailable or timed out; a message may or may not have been sent")          \
    X(WP_EXIT_SOFTWARE, 70, "internal error")                                                                \
    X(WP_EXIT_IO, 74, "input or output error")                                                               \
    X(WP_EXIT_TEMPORARY, 75, "temporary failure; try again later")                                           \
    X(WP_EXIT_DENIED, 77, "wrong PIN or secret, device locked, or certificate not trusted")                  \
    X(WP_EXIT_CONFIG, 78, "this device is not enrolled, or the configuration is invalid")

enum wp_exit {
#define X(name, number, meaning) name = number,
    WP_EXIT_TABLE(X)
#undef X
};

struct wp_command {
    char home[WP_HOME_SIZE_MAX]; /* of the enrolled device */
    struct wp_profile profile;   /* of a device with a secret (--as) */
    bool json;
    Wp__Lane lane;
    bool has_lane;
    uint32_t ttl_s;
    uint32_t timeout_ms;
    uint32_t count; /* listen: end after so many messages; history, search: so many; 0 = not given */
    uint8_t id[WP_UUID_SIZE]; /* send --id */
    bool has_id;
    const char *team;   /* send: to it, instead of a user */
    bool plain;         /* send: also unencrypted, to machines that read nothing else */
    bool reply;         /* send: also to those outside the team who paged it */
    const char *reply_to; /* send: the ID of the message to answer, instead of a user */
    bool announces;     /* send: an urgent message to a group is no page */
    bool as_page;       /* send: a routine message is a page too */
    const char *manner; /* send, done: how the text sounds, as the agent names it; or NULL */
    const char *passing; /* forward: the member `as` of the request, or NULL */
    bool ids; /* Messages are printed with their IDs. */
    bool wait;          /* send: until it is known how it ended */
    const char *device; /* enrol: its name */
    bool pin;           /* enrol: ask for one */
    bool yes;           /* verify: the numbers are the same; delete: do not ask */
    bool all;           /* role: every role */
    bool no;            /* verify: they are not, or not any more */
    int argument_count; /* what follows the verb */
    char **arguments;
};

/* The verbs of an enrolled device, through its agent; each returns an exit code. */
int wp_person_send(const struct wp_command *command);
int wp_person_forward(const struct wp_command *command);
int wp_person_done(const struct wp_command *command);
int wp_person_thank(const struct wp_command *command);
int wp_person_continue(const struct wp_command *command);
int wp_person_nudge(const struct wp_command *command);
int wp_person_chat(const struct wp_command *command);
int wp_person_inbox(const struct wp_command *command);
int wp_person_listen(const struct wp_command *command);
int wp_person_chats(const struct wp_command *command);
int wp_person_history(const struct wp_command *command);
int wp_person_search(const struct wp_command *command);
int wp_person_photo(const struct wp_command *command);
int wp_person_ack(const struct wp_command *command);
int wp_person_decline(const struct wp_command *command);
int wp_person_close(const struct wp_command *command);
int wp_person_role(const struct wp_command *command);
int wp_person_correct(const struct wp_command *command);
int wp_person_recall(const struct wp_command *command);
int wp_person_duty(const struct wp_command *command);
int wp_person_delete(const struct wp_command *command);
int wp_person_status(const struct wp_command *command);
int wp_person_find(const struct wp_command *command);
int wp_person_group(const struct wp_command *command);
int wp_person_contacts(const struct wp_command *command);
int wp_person_verify(const struct wp_command *command);
int wp_person_enrol(const struct wp_command *command);
int wp_person_pin(const struct wp_command *command);
int wp_person_lock(const struct wp_command *command);
int wp_person_stop(const struct wp_command *command);
int wp_person_agent(const struct wp_command *command);

/* The verbs of a device with a secret, which connects by itself. */
int wp_command_send(const struct wp_command *command);
int wp_command_inbox(const struct wp_command *command);
int wp_command_listen(const struct wp_command *command);
int wp_command_notices(const struct wp_command *command);
int wp_command_receipts(const struct wp_command *command);

/* One line about how a message ended; flushed. WP_OK or WP_E_IO. */
int wp_receipt_print(const struct wp_command *command, const struct wp_connection_receipt *receipt);

/* Name of a lane: "stat", "urgent", "routine". */
const char *wp_lane_name(Wp__Lane lane);

/* The body of a message: the arguments from `first` on with spaces between them, or standard input when there
 * are none or only "-". It may be binary, so standard input loses only a final line end and a UTF-8 byte
 * order mark. Bounded by 1 MiB. WP_OK, WP_E_NOMEM, WP_E_IO, WP_E_BODY_TOO_LARGE. */
int wp_body_read(const struct wp_command *command, int first, struct wp_buffer *ret_body);

/* The same as a JSON string, for text that people read: standard input goes through wp_input_decode, and a
 * NUL byte or invalid UTF-8 is refused. Returns an exit code, after printing any error. */
int wp_body_text_read(const struct wp_command *command, int first, json_t **ret_text);

#endif
