/* The context of one event, and the tools that all handlers share. An int result is WP_OK or WP_E_NOMEM.
 *
 * A handler that has emitted an effect which may raise an event must record nothing more. The handler raises
 * an event for the remaining work instead. */
#ifndef WP_ROUTER_PAGE_RUN_H
#define WP_ROUTER_PAGE_RUN_H

#include "router/page/effect.h"
#include "router/page/state.h"

struct wp_page_run {
    struct wp_page *page;
    const struct wp_page_world *world;
    struct wp_page_effects *effects;
    bool has_raised; /* An effect so far may raise an event for this page. */
};

typedef int wp_page_handler(struct wp_page_run *run, const struct wp_page_event *event);

[[nodiscard]] int wp_page_emit(struct wp_page_run *run, struct wp_page_effect effect);
/* Applies the step to the page, and emits WP_DO_STORE. */
[[nodiscard]] int wp_page_record(struct wp_page_run *run, struct wp_step step);
/* Records the step after the effects so far have been carried out. */
[[nodiscard]] int wp_page_record_later(struct wp_page_run *run, struct wp_step step);
/* Has the page take this event after the effects so far have been carried out. */
[[nodiscard]] int wp_page_raise(struct wp_page_run *run, struct wp_page_event event);
/* Sends a signal to the shard of `address`. A signal for this shard is raised instead. */
[[nodiscard]] int wp_page_send(
    struct wp_page_run *run, const char *address, struct wp_page_event event, bool with_text);
/* The same for a step. */
[[nodiscard]] int wp_page_step_send(struct wp_page_run *run, const char *address, struct wp_step step);
/* Sends one of the signals that name people, to each of their shards. */
[[nodiscard]] int wp_page_send_people(struct wp_page_run *run, enum wp_page_event_kind kind,
    struct wp_page_call call, struct wp_page_people people);
/* Queues a receipt for `user` that is about the user, team or role `name`. */
[[nodiscard]] int wp_page_receipt(
    struct wp_page_run *run, const char *user, Wp__ReceiptState state, const char *name, int error);
/* Asks for a review at the end of the entry, if the page is active. `person` is a party who may lack the
 * page, or NULL. */
[[nodiscard]] int wp_page_review_later(struct wp_page_run *run, const char *person);
/* Opens, offers and closes a notice for one person. The offer raises an event of the kind `reply`. */
[[nodiscard]] int wp_page_notice_offer(struct wp_page_run *run, enum wp_notice_reason reason,
    enum wp_page_event_kind reply, struct wp_page_call call, const char *person);
/* Queues the open notice. */
[[nodiscard]] int wp_page_notice_queue(struct wp_page_run *run, const char *person, bool as_message);
/* Records which role of this shard the address means now, if there is one (wp_page_means_role). */
[[nodiscard]] int wp_page_role_bind(struct wp_page_run *run, const char *address);

struct wp_page_user wp_page_user_find(const struct wp_page_run *run, const char *name);
/* Checks that the user is active, and is the one who had the username at `named_ms`. Returns WP_OK,
 * WP_E_UNKNOWN_RECIPIENT or WP_E_REASSIGNED. */
[[nodiscard]] int wp_page_user_check(const struct wp_page_user *user, uint64_t named_ms);
/* The contact that gave the person the page on this shard, unless the name is another's now; or NULL. */
const struct wp_party_contact *wp_page_copy_find(const struct wp_page_run *run, const char *person);
bool wp_page_is_sender(const struct wp_page *page, const char *name);
/* Whether a name in a signal is a username, and not the sender's. */
bool wp_page_can_be_party(const struct wp_page *page, const char *name);
/* How many shards other than this one have any of these people. `except` is left out, and may be "". */
int32_t wp_page_other_shards(const struct wp_page_run *run, struct wp_page_people people, const char *except);

#endif
