/* Replies to a team page. A sender outside a team gets none of its messages, so a member's reply is also sent
 * to that sender alone, who sees it in the team's conversation.
 *
 * A pager is an outside sender whose message to the team is recent or is a STAT that this user can still
 * acknowledge. A reply is for the pagers of one thread, because any other would take it for the answer to
 * their own question. A message leaves the team only for those whom its request names. */
#ifndef WP_CORE_PAGERS_H
#define WP_CORE_PAGERS_H

#include "client/core/history/thread.h"

#define WP_PAGERS_MAX 8U

struct wp_pagers {
    unsigned count;
    struct wp_pager {
        char user[WP_NAME_SIZE_MAX + 1];
        bool automated;    /* An integration without consent to unencrypted messages. It gets no reply. */
        uint64_t paged_ms; /* As in HomePerson. Set by wp_pagers_choose. */
    } list[WP_PAGERS_MAX];
};

/* Call for a message to a team whose sender says that they are not a member. The cached member list can be
 * months old, so this removes the sender from the list, which is fetched again before the next send. */
void wp_pagers_forget_member(struct wp_core *core, const char *chat, const char *user);
/* The pagers of a team's chat as JSON, newest first. With `only_plain`, pages and their replies do not count.
 * Resets the arena. */
json_t *wp_pagers_json(struct wp_core *core, const char *chat, bool only_plain);
/* Who outside the team takes part in the thread, however old it is, as JSON. `answered` is one of its
 * messages: whoever got that from this user is included. */
json_t *wp_pagers_of_thread(
    struct wp_core *core, const struct wp_thread *thread, const Wp__HomeMessage *answered);
/* Who gets the message of the request `send` besides its team: the users in `also`.
 * WP_E_INVALID: `also` is malformed. Resets the arena. */
[[nodiscard]] int wp_pagers_choose(struct wp_core *core, const json_t *send, struct wp_pagers *ret_pagers);
/* Queues a copy of the new team message `key` for each. WP_OK, WP_E_FULL or an error that fails the turn. */
[[nodiscard]] int wp_pagers_send(struct wp_core *core, int64_t key, const struct wp_pagers *pagers);

#endif
