/* The message history that the user sees, and its retention. A message is identified by its sender and id,
 * and its row key is never reused. Adding or changing one sends an event to watching programs. */
#ifndef WP_CORE_MESSAGES_H
#define WP_CORE_MESSAGES_H

#include "client/core/status/thread_status.h"

#define WP_PEOPLE_SHOWN 256u
#define WP_READ_MAX 256u /* Messages in one read receipt. */

/* WP_E_EXISTS: the message is already stored. */
[[nodiscard]] int wp_message_add(struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, int64_t *ret_key);
/* Finds by the original id (`ret_person` is then "") or by the id of a resend to `ret_person`. */
[[nodiscard]] int wp_message_find(struct wp_core *core, const char *from, struct wp_slice id,
    struct wp_row *ret_row, Wp__HomeMessage **ret_message, char ret_person[WP_NAME_SIZE_MAX + 1]);
[[nodiscard]] int wp_reference_find(struct wp_core *core, const Wp__Reference *reference,
    struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Finds by the id alone: this user's own, or that of a contact or of a conversation's peer. */
[[nodiscard]] int wp_message_find_any(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Records another id of message `key`: that of a resend to `person`, or with "" to all its recipients. */
int wp_message_alias_add(struct wp_core *core, int64_t key, struct wp_slice id, const char *person);
/* The same for an id that `from` has given it. */
int wp_message_alias_put(
    struct wp_core *core, int64_t key, const char *from, struct wp_slice id, const char *person);
[[nodiscard]] int wp_message_get(
    struct wp_core *core, int64_t key, struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Saves `row` and `message`. An empty `text` keeps the stored text. */
int wp_message_change(
    struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message, struct wp_slice text);
/* The same for a change that must make no sound. Its event says `quiet`. */
int wp_message_change_quietly(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message);
/* What a recall of an incoming message would report now. */
Wp__RecallOutcome wp_message_recall_outcome(const struct wp_row *row, const Wp__HomeMessage *message);
/* Deletes the text and the photo of a recalled message, and sets `message->recall`. It sends no event. */
int wp_message_erase(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, uint64_t time_ms);
/* Saves a message that this device recalls, and leaves the event to wp_recall_turn. */
int wp_message_recall_note(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message);
/* Overwrites the message in `row`, which belongs to `old_chat`, and moves it to its own chat. */
int wp_message_replace(struct wp_core *core, struct wp_row *row, const char *old_chat,
    const Wp__HomeMessage *message, struct wp_slice text);
/* Deletes one message with its photo. */
int wp_message_purge(struct wp_core *core, int64_t key, const char *chat);
/* The same, and sends the event `remove`. */
int wp_message_delete(struct wp_core *core, int64_t key, const char *chat);
/* Whether it is plain or anonymously encrypted although keys of its sender are known, or is an unproven
 * copy (proof.h). */
bool wp_message_unauthenticated(struct wp_core *core, const Wp__HomeMessage *message);
/* Finds or adds a recipient; NULL if out of memory. `room` is the spare capacity, 0 after loading. */
Wp__HomePerson *wp_message_person(
    struct wp_core *core, Wp__HomeMessage *message, const char *person, size_t *room);
/* A scan of a conversation that begins with its last arrival, and the next message of a scan. */
struct wp_scan wp_chat_scan(struct wp_core *core, const char *chat);
bool wp_message_next(
    struct wp_core *core, struct wp_scan *scan, struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Whether it stands on a page's screen. A reply that has outlived its page is chat. */
bool wp_message_is_reply(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether it is chat: neither a page nor such a reply. */
bool wp_message_is_plain(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether this user may give it a thumbs-up. */
bool wp_message_is_reactable(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);
/* The message's `stat`, which is added if need be. NULL after a failure. */
Wp__HomeStat *wp_stat_ensure(struct wp_core *core, Wp__HomeMessage *message);
/* Adds every team member except this user as a recipient. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_message_people(
    struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeContact *team);
/* Prepares a resend with the stored text, lane and time to live. The caller sets the recipient. */
[[nodiscard]] int wp_message_letter(struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, Wp__HomeOutgoing *ret_outgoing, Wp__Letter *ret_letter);
/* The lane of one person's copy. An outsider gets no STAT, which it could acknowledge in the team's place. */
static inline Wp__Lane wp_message_lane_for(const Wp__HomePerson *person, Wp__Lane lane)
{
    return person->outsider && lane == WP__LANE__STAT ? WP__LANE__URGENT : lane;
}
/* With more than WP_PEOPLE_SHOWN recipients, the result has only counts and the failed recipients. */
json_t *wp_message_json(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);
/* The member `photo`, or NULL. */
json_t *wp_photo_json(const Wp__HomeMessage *message);
/* Counts in one chat, or in all if `group` is NULL. Includes messages that could not be decrypted. */
int64_t wp_messages_unread(struct wp_core *core, const int64_t *group);
/* Lists all recipients or, if `failed`, the first WP_PEOPLE_SHOWN who were not reached. */
json_t *wp_people_json(struct wp_core *core, const Wp__HomeMessage *message, bool failed);
void wp_message_mark(
    const struct wp_core *core, const char *from, struct wp_slice id, uint8_t ret_mark[WP_MARK_SIZE]);
/* Restores the highest row key when the store is opened. */
[[nodiscard]] int wp_message_keys_load(struct wp_core *core);
/* Deletes one batch of a chat's messages, keeping those still queued (*ret_left counts them) and, unless it
 * is 0, those from the key `kept` on. WP_OK; WP_E_BUSY: call again; WP_E_NOT_FOUND: no such chat. */
[[nodiscard]] int wp_chat_delete(struct wp_core *core, const char *chat, int64_t kept, int64_t *ret_left);
/* Deletes one batch of messages beyond the retention settings. Returns 1 if more remain. */
[[nodiscard]] int wp_messages_tidy(struct wp_core *core);

#endif
