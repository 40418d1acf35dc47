/* Acknowledgements and declines of STAT messages, reminders, and the cluster's notices
 * (README.md).
 *
 * Either is stored before it is sent, and its RPC is repeated until the cluster gives a final
 * answer. Reading a message does not acknowledge it. Notices may be repeated and may come in any order, also
 * before their message. */
#ifndef WP_CORE_STAT_H
#define WP_CORE_STAT_H

#include "client/core/state/request.h"

#define WP_REMIND_MS 28000U /* Two ticks of an idle device. */
#define WP_REMINDERS_MAX 10

/* Makes an incoming STAT acknowledgeable, before it is stored. Other messages are left unchanged. */
void wp_stat_prepare(
    struct wp_core *core, Wp__HomeMessage *message, const struct wp_connection_message *delivery);
/* A copy of the stored message `key` has arrived under `wire_id`. That is empty if the copy did not pass
 * through the cluster; an acknowledgement is then not sent there until one has. */
void wp_stat_received(struct wp_core *core, int64_t key, struct wp_slice wire_id);
/* Takes the body of the notice `status`, and keeps it if its page has yet to arrive. */
void wp_stat_status_take(struct wp_core *core, struct wp_slice body);
/* Applies the notices about `id` that came before message `key`. */
void wp_stat_catch_up(struct wp_core *core, int64_t key, struct wp_slice id);
void wp_stat_notice(struct wp_core *core, const struct wp_connection_receipt *receipt);
void wp_stat_notice_take(struct wp_core *core, struct wp_slice id, Wp__HomeNotice *notice);
/* Adds a notice to one of its lists, unless that is full or has the same answer of that person. */
bool wp_stat_list_add(struct wp_core *core, Wp__HomeNotice ***list, size_t *count, Wp__HomeNotice *notice);
/* Saves a message whose `stat` has changed, and updates the lists. */
int wp_stat_save(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message);
/* Saves this user's message after its state has changed. An urgent one that has failed is listed as delayed,
 * because the cluster sends no notice about what it never accepted. */
[[nodiscard]] int wp_stat_outcome_save(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);
/* The recipient `person` has acknowledged this user's STAT `id` on the direct path, which proves it. */
void wp_stat_acknowledged(struct wp_core *core, struct wp_slice id, const char *person, uint64_t time_ms);
/* Repeats the acknowledgement or decline of message `key`, if it was made here. */
void wp_stat_acknowledge_again(struct wp_core *core, int64_t key, const Wp__HomeMessage *message);

/* Finds an incoming STAT by an id under which the cluster knows it, or else a notice about it. */
[[nodiscard]] int wp_stat_find(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Finds a notice of the cluster about this STAT. */
bool wp_stat_notice_find(
    struct wp_core *core, const Wp__HomeMessage *text, struct wp_row *ret_row, Wp__HomeMessage **ret_notice);
/* Updates the lists of open pages for the new message `key`. `page` is that of its thread, or 0. */
void wp_stat_stored(struct wp_core *core, int64_t key, int64_t page, const Wp__HomeMessage *message);
/* This user answers a STAT that they can acknowledge. */
[[nodiscard]] int wp_stat_acknowledge(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);
[[nodiscard]] int wp_stat_decline(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);

/* Ends the reminders and warnings for message `key`, which is being recalled. The caller saves `message`. */
void wp_stat_recalled(struct wp_core *core, int64_t key, Wp__HomeMessage *message, uint64_t time_ms);
/* Records that the user closes their own STAT. The caller queues the RPCs. */
[[nodiscard]] int wp_stat_closing_note(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);

/* A message is about to be withdrawn or corrected. If it is a person's page that this user has opened, they
 * will have to confirm that. The caller saves `message`. */
void wp_stat_opened_note(struct wp_core *core, const struct wp_row *row, Wp__HomeMessage *message);
/* A message has been withdrawn. If it is a page that a person has corrected, it no longer counts as unread.
 */
void wp_stat_corrected_note(struct wp_row *row, const Wp__HomeMessage *message);

enum wp_stat_end { WP_STAT_RECALL, WP_STAT_CLOSE };

/* Queues the RPC `recall` or `close` for message `key`. With 0, the answer is not recorded. */
void wp_stat_end_queue(struct wp_core *core, enum wp_stat_end end, int64_t key, Wp__RecallAsk *ask);
/* Lets the cluster's notices find the incoming page `key`, and applies those that have come. */
void wp_stat_watch(struct wp_core *core, int64_t key, struct wp_slice id);
/* Queues the RPC `unopened` for a STAT that has come with a notice. */
void wp_stat_unopened_queue(struct wp_core *core, const Wp__Header *page);

/* The requests `acknowledge`, `decline` and `dismiss`. */
[[nodiscard]] int wp_stat_acknowledge_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_stat_decline_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_stat_dismiss_request(struct wp_core *core, struct wp_request *request);
/* Adds the lists of open pages to the reply to `chats`, unless they are empty. Resets the arena. */
void wp_stat_lists_add(struct wp_core *core, json_t *out);
/* The same for the list `delayed` alone. */
void wp_stat_delayed_add(struct wp_core *core, json_t *out);
/* Sends the event `remind` when it is due, and ends the calls that have lasted too long. Resets the arena. */
void wp_stat_tick(struct wp_core *core);
/* It is this user's turn for a STAT that was here before. Unless it needs no answer, it reminds at once, and
 * its reminders start again. */
void wp_stat_ring_again(struct wp_core *core, int64_t key);
/* The number of queued RPCs. It needs no key. */
int64_t wp_stat_unsent_count(struct wp_store *store);
/* Opens RPCs for all that is queued. */
void wp_stat_turn(struct wp_core *core);
/* Takes the answer to the RPC `name`. Returns false if it must be repeated. */
bool wp_stat_answer(struct wp_core *core, const char *name, int error);

#endif
