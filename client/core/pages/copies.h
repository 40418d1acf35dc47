/* Passes stored messages on to further readers (docs/developer/threads.md, "Passing on"). Each copy is a
 * letter of its own that is not shown on this device. It carries the signed original, if there is one.
 *
 * A copy is recorded in its message, so that the user sees it and a recall follows it. */
#ifndef WP_CORE_COPIES_H
#define WP_CORE_COPIES_H

#include "client/core/history/thread.h"

#define WP_COPIES_MAX 48U /* That are recorded in one message. */

/* To whom copies go, and why. */
struct wp_copy_order {
    const char *person;
    Wp__Lane lane;
    int64_t reply;  /* HomeCopy.reply */
    int64_t before; /* Only messages with lower keys are passed on; 0: all. */
    /* If set, it chooses among the messages that may be passed on. For the page, both arguments are equal. */
    bool (*lacks)(struct wp_core *core, const struct wp_copy_order *order, const Wp__HomeMessage *page,
        const Wp__HomeMessage *message);
    const void *context;
};

/* Queues the page and its messages in their order, as far as the person lacks them. */
void wp_copies_queue(struct wp_core *core, const struct wp_copy_order *order, const struct wp_thread *thread);
/* Queues a thread ahead of a resend of its reply `key` to `person`, whose present device may lack the page.
 */
void wp_copies_for_resend(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *reply, const char *person, Wp__Lane lane);
/* Queues the corrections of the page `key`, behind a resend of that page to `person`. */
void wp_copies_for_corrections(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, const char *person, Wp__Lane lane);

/* Whether the message was written or received in the last 12 hours. */
bool wp_copies_is_recent(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether it is a recent STAT that nobody has answered, as far as this device knows. */
bool wp_copies_stat_is_open(struct wp_core *core, const Wp__HomeMessage *page);
/* Whether this device knows that a reply was sent or passed on to `person`. */
bool wp_copies_was_given(const Wp__HomeMessage *message, const char *person);

/* Whether an act may enclose the page, or this message of it. */
bool wp_copy_is_enclosable(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_row *row,
    const Wp__HomeMessage *message);
/* Adds a copy that has been sent to its message, which the caller saves. */
void wp_copy_record(struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeCopy *copy);
/* Whether the message that a queued letter passes on is still there, and still meant for its recipient. */
bool wp_copy_stands(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Adds that message to the letter, just before it is encrypted. An error fails the turn. */
[[nodiscard]] int wp_copy_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter);

/* Takes back the copies of a message that has been withdrawn. The caller saves `message`. */
void wp_copies_recall(struct wp_core *core, Wp__HomeMessage *message);
/* Repeats the recalls of its copies, because the cluster may have lost them. */
void wp_copies_recall_repeat(struct wp_core *core, const Wp__HomeMessage *message);
/* Takes back those that were sent with the reply `key`, as far as its forward is void. */
void wp_copies_recall_forward(
    struct wp_core *core, const struct wp_thread *thread, int64_t key, const Wp__HomeMessage *reply);

#endif
