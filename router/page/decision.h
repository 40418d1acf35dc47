/* The status of a page at its home (proto/page/status.h), and the queries on it.
 *
 * A page is *decided* while its home applies the acts and publishes the status. From feature level 7, only
 * its recall ends that. Only wp_page_decision_replay changes the status, so loading the steps again gives the
 * same status. */
#ifndef WP_ROUTER_PAGE_DECISION_H
#define WP_ROUTER_PAGE_DECISION_H

#include "proto/page/query.h"
#include "router/page/state.h"

/* Applies a recorded step, before the rest of the page does. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_page_decision_replay(struct wp_page *page, const struct wp_step *step);
/* The step that records the act. The act's text is the last link. */
struct wp_step wp_page_act_step(const struct wp_page_act *act);
/* Whether the act, which has no text, would leave every part as it is. */
bool wp_page_act_is_idle(const struct wp_page *page, const struct wp_page_act *act);

/* Whether the page is of a kind that its home decides. Every shard can tell that. */
bool wp_page_can_be_decided(const struct wp_page *page);

static inline bool wp_page_is_decided(const struct wp_page *page)
{
    return page->status.number > 0 && !page->status.is_homeless && page->state != WP_PAGE_RECALLED;
}

/* Whether the list has the deadlines, in place of a status (homeless.h). */
static inline bool wp_page_is_homeless(const struct wp_page *page)
{
    return !page->head.rules->keeps_status && !wp_page_is_decided(page);
}

/* The next four ask the status from feature level 7, and the list below that level. */

/* Whether the person has taken the page or has been asked again, and has not been relieved. */
bool wp_page_is_responsible(const struct wp_page *page, const char *person);
/* Whether the person has forwarded the page, and has been relieved by its reader. */
bool wp_page_has_passed_on(const struct wp_page *page, const char *person);
bool wp_page_has_declined(const struct wp_page *page, const char *person);
bool wp_page_forward_is_taken(const struct wp_page *page, const struct wp_forward *forward);

bool wp_page_has_responsible(const struct wp_page *page);
/* Whether the step undoes a forward whose reader had taken the page, and is now left without a part. */
bool wp_page_step_undoes_take(const struct wp_page *page, const struct wp_step *step);
/* Whom the text with this index still waits for, or NULL if nobody need be told of that. */
const char *wp_page_text_missed_by(const struct wp_page *page, uint32_t index);
/* Whether it is a person's routine page to a team. A member who only opens it may leave it to the next shift.
 */
bool wp_page_waits_for_member(const struct wp_page *page);
/* At the home: whether a page that awaits opening has been opened; or if it climbs, taken; or if it waits for
 * a member, answered. */
bool wp_page_is_attended(const struct wp_page *page);
/* Whether the page is decided, and somebody has an open part that the home will see end. */
bool wp_page_has_open_part(const struct wp_page *page);
/* Whether the status says when the page goes to a new holder. It does for a person's page below STAT. */
bool wp_page_follows_by_status(const struct wp_page *page);
/* Until when such a page keeps its texts for a new holder; 0: it does not. */
uint64_t wp_page_follow_end_ms(const struct wp_page *page);
/* The text of the link with this number, or NULL if no act has brought the link. */
const struct wp_page_text *wp_page_link_text(const struct wp_page *page, uint32_t number);
/* Whether the status of a decided page still waits, within the deadline, for the forward's reader. */
bool wp_page_forward_is_pending(const struct wp_page *page, const struct wp_forward *forward);
/* When the status or the following next needs WP_ON_TIME; UINT64_MAX: never. */
uint64_t wp_page_decision_due_ms(const struct wp_page *page);
/* Whether the status wakes the person, who has had the status with the number `previous`. */
bool wp_page_status_wakes(const struct wp_page *page, const char *person, uint32_t previous);
/* Who has the page only by the forward with this tag, and has been asked again since finishing it; or NULL.
 * The status alone cannot tell, because asking again gives a part a new turn. */
const char *wp_page_reader_asked_again(const struct wp_page *page, uint32_t tag);

#endif
