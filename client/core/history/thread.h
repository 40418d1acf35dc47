/* Threads (docs/developer/threads.md): a page and the messages that name it. The cluster knows nothing of
 * them. Each device files a thread's messages in the conversation in which it has the page, and derives from
 * them who takes part. */
#ifndef WP_CORE_THREAD_H
#define WP_CORE_THREAD_H

#include "client/core/state/core.h"

#define WP_THREAD_PEOPLE_MAX 16U
#define WP_THREAD_MESSAGES_MAX 100U /* Of a longer thread, the newest count. */

struct wp_thread {
    int64_t key; /* Of the page. */
    Wp__HomeMessage *page;
    size_t count;
    int64_t keys[WP_THREAD_MESSAGES_MAX]; /* Of the other messages, oldest first. Some may be deleted. */
};

/* Never this user. The names are in the arena. */
struct wp_people {
    size_t count;
    char *names[WP_THREAD_PEOPLE_MAX];
};

/* Loads the thread of a stored message. One that answers nothing, or whose page is not on this device, is
 * the page of a thread of its own. */
void wp_thread_load(
    struct wp_core *core, int64_t key, Wp__HomeMessage *message, struct wp_thread *ret_thread);
/* Adds a valid name, unless it is this user's, is there already or has no room. */
void wp_people_add(const struct wp_core *core, struct wp_people *people, const char *name);
/* Adds the page's sender and addressee, whoever took it, and whoever has written or been written to since,
 * apart from former readers (former_readers.h). */
void wp_thread_people(struct wp_core *core, const struct wp_thread *thread, struct wp_people *people);
/* Whether it is a page that can reach further people, which a notice cannot. */
bool wp_page_can_travel(const Wp__HomeMessage *message);
/* Finds one of the newest 200 pages by its ID alone. */
bool wp_recent_page_find(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_page);
/* Counts a conversation's open pages, and finds the lowest key among them, or 0. */
size_t wp_open_pages_count(struct wp_core *core, const char *chat, int64_t *ret_oldest);

/* Sets message->thread from an authenticated letter, and moves the message to its page's conversation. With
 * `stays`, it moves only if both were written to one team. Returns the key of the page, or 0. */
int64_t wp_thread_file(struct wp_core *core, const Wp__Thread *said, bool stays, Wp__HomeMessage *message);
/* Records that the stored message `key` belongs to `page`, or with 0 that it has none yet. Replies that
 * name it and arrived before it join its thread. */
void wp_thread_add(struct wp_core *core, int64_t page, int64_t key, const Wp__HomeMessage *message);
/* Takes the stored message `key` out of the thread of `page`. */
void wp_thread_remove(struct wp_core *core, int64_t page, int64_t key);
/* Files a message that release 0.4.0 or earlier has stored. */
void wp_thread_upgrade(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);

#endif
