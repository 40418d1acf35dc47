/* RPCs to the cluster, retried until they are answered. At most one is open for each method and name. */
#ifndef WP_CORE_QUESTIONS_H
#define WP_CORE_QUESTIONS_H

#include "client/core/state/core.h"

#define WP_OWN_DEVICES_MS (3600ull * 1000) /* How often this user's own device list is refreshed. */

/* WP_OK, also if the same RPC is already open; WP_E_FULL: too many are open. */
[[nodiscard]] int wp_question_ask(struct wp_core *core, const char *method, const char *name,
    const char *renew, const ProtobufCMessage *message);
/* If `renew` is NULL, fetches the device list without prekeys, because each is handed out only once. */
[[nodiscard]] int wp_question_devices(struct wp_core *core, const char *user, const char *renew);
[[nodiscard]] int wp_question_team(struct wp_core *core, const char *team);
bool wp_question_open(const struct wp_core *core, const char *method, const char *name);
unsigned wp_questions_count(const struct wp_core *core);
/* The open RPC with this number, or NULL. */
struct wp_question *wp_question_get(struct wp_core *core, uint64_t number);
/* Frees an open RPC that has its final answer (answers.h). */
void wp_question_close(struct wp_core *core, struct wp_question *question);
/* Sends the open RPCs that are new, or whose answer is overdue. */
void wp_questions_send(struct wp_core *core);
/* The connection rejected the RPC; it is sent again in the next turn. */
void wp_question_refused(struct wp_core *core, uint64_t number);
void wp_questions_down(struct wp_core *core);
void wp_questions_free(struct wp_core *core);

#endif
