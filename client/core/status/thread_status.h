/* Reads one message's place in a thread, and who has passed it on (docs/developer/threads.md). Nothing here
 * changes a message or uses the store. */
#ifndef WP_CORE_THREAD_STATUS_H
#define WP_CORE_THREAD_STATUS_H

#include "client/core/state/core.h"

/* A flag of a message's JSON is either true or absent. */
static inline void wp_flag_add(json_t *out, const char *name, bool is_set)
{
    if (is_set) {
        json_object_set_new(out, name, json_true());
    }
}

/* Whether it went to a list of people, each in a copy of their own. */
static inline bool wp_message_is_listed(const Wp__HomeMessage *message)
{
    return message->thread && message->thread->n_people > 0;
}

static inline bool wp_message_is_follow_up(const Wp__HomeMessage *message)
{
    return message->thread && (message->thread->effect == WP__THREAD__EFFECT__FOLLOWS_UP ||
                                  message->thread->effect == WP__THREAD__EFFECT__REOPENS);
}

/* Whether a text is the Thanks of the request `thank`. `thread` may be NULL. */
static inline bool wp_thread_is_thanks(const Wp__Thread *thread)
{
    return thread && thread->is_quiet && thread->is_automatic && thread->n_newcomers == 0;
}

/* Whether the user has been shown the incoming message. */
static inline bool wp_row_was_opened(const struct wp_row *row, const Wp__HomeMessage *message)
{
    return row->state == WP__HOME_STATE__HOME_SEEN && !message->is_set_aside;
}

static inline bool wp_row_is_unread(const struct wp_row *row)
{
    return row->state == WP__HOME_STATE__HOME_NEW || row->state == WP__HOME_STATE__HOME_UNREADABLE;
}

/* Whether the message asks somebody to act (docs/developer/threads.md). */
bool wp_message_is_page(const Wp__HomeMessage *message);
/* To whom this user's message went. The kind is WP_ADDRESS_NONE for a list, whatever its conversation. */
struct wp_address wp_message_address(const Wp__HomeMessage *message);
/* Names, in the letter for one person, the conversation to which this user's message belongs. */
void wp_resend_address(const Wp__HomeMessage *message, const char *person, Wp__Letter *letter);
/* How other devices know the message. It borrows from it. */
Wp__Reference wp_message_reference(const Wp__HomeMessage *message);
/* The STAT that a message is, or that it is the cluster's notice about. It borrows from the message. */
Wp__Reference wp_stat_reference(const Wp__HomeMessage *message);
bool wp_names_have(char *const *names, size_t count, const char *name);
/* Appends a name, which is borrowed, unless the list has it. Returns whether it did. */
bool wp_names_add(struct wp_core *core, char ***names, size_t *count, const char *name);
/* Whether `person` was the recipient, or a member of the team when the message was sent. */
bool wp_message_had(const Wp__HomeMessage *message, const char *person);
/* Whether a key part was held for this person. */
bool wp_message_plans_for(const Wp__HomeMessage *message, const char *person);
/* The member `quote`, or NULL: what its writer chose, or else its page. Programs written for release 0.4.0
 * list all pages in one conversation, and have only this to tell their replies apart. */
const Wp__Reference *wp_message_quote(const Wp__HomeMessage *message);
/* Whether the message forwards its page to this person. */
bool wp_message_introduces(const Wp__HomeMessage *message, const char *person);
/* Whether the incoming message is to make no sound for this person. */
bool wp_message_is_quiet(const Wp__HomeMessage *message, const char *person);
/* Whether this user's reply was refused only because the system that sent its page has no keys. */
bool wp_reply_is_to_system(const Wp__HomeMessage *message);
/* When it was written. The `time_ms` of a copy that was passed on or resent is that of the copy. */
uint64_t wp_message_written_ms(const Wp__HomeMessage *message);
/* Its place in its conversation, in microseconds (sequence.h). */
uint64_t wp_message_order(const Wp__HomeMessage *message);
/* Whether its text is known to have been given to somebody, so that a recall may not reach every copy. */
bool wp_message_has_copies(const Wp__HomeMessage *message);
/* The lane of one person's copy. A forward makes a page theirs, so it rings even if they are off duty. */
Wp__Lane wp_reply_lane(const Wp__HomeMessage *reply, const char *person);
/* Whether the reply was to forward its page to `person`, or with NULL to anybody, but was recalled, or is
 * this user's and will never reach them. */
bool wp_forward_is_void(const Wp__HomeMessage *reply, const char *person);
/* Whether some of those copies are still to be taken back. */
bool wp_message_owes_recalls(const Wp__HomeMessage *message);

/* Adds a list of {"person", "name"}, unless it would be empty. */
void wp_people_json_add(
    struct wp_core *core, char *const *names, size_t count, const char *member, json_t *out);
/* Adds `page`, `to`, `forwarded_to`, `passed_by` and `passed_to`, as far as they apply. */
void wp_thread_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);
/* The start of a text, cut at a character's boundary. */
struct wp_slice wp_excerpt(struct wp_slice text);

#endif
