/* The JSON of the RPCs "resolve", "previous", "state" and "changes" (docs/reference/mqtt-pages.md). Pure.
 *
 * A question is read into `arena`, and an answer is written there. The result is WP_OK, WP_E_INVALID or
 * WP_E_NOMEM. */
#ifndef WP_GATEWAY_RELAY_PAGE_JSON_H
#define WP_GATEWAY_RELAY_PAGE_JSON_H

#include "base/arena.h"
#include "gateway/relay/page_route.h"
#include "proto/schema.h"

[[nodiscard]] int wp_resolve_question_read(
    struct wp_slice json, struct wp_arena *arena, struct wp_page_request *ret_request, bool *ret_stat);
[[nodiscard]] int wp_resolve_answer_write(
    const struct wp_page_choice *choice, struct wp_arena *arena, struct wp_slice *ret_json);

/* The keys are hashed for `sender`. */
[[nodiscard]] int wp_previous_question_read(
    struct wp_slice json, const char *sender, struct wp_arena *arena, Wp__PreviousAsk *ret_ask);
/* `packed` is a Previous. */
[[nodiscard]] int wp_previous_answer_write(
    struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json);
/* The same for a page's address. */
[[nodiscard]] int wp_previous_address_write(
    const char *address, struct wp_arena *arena, struct wp_slice *ret_json);

[[nodiscard]] int wp_state_question_read(
    struct wp_slice json, struct wp_arena *arena, Wp__LedgerEntry *ret_page);
/* `packed` is a LedgerEntry. */
[[nodiscard]] int wp_state_answer_write(
    struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json);

[[nodiscard]] int wp_refused_question_read(struct wp_slice json, uint32_t *ret_count);
[[nodiscard]] int wp_changes_question_read(
    struct wp_slice json, struct wp_arena *arena, Wp__ChangesAsk *ret_ask);
/* `packed` is a Changes. */
[[nodiscard]] int wp_changes_answer_write(
    struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json);

#endif
