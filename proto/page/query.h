/* Questions about a page's status that the rules, the home and the screens share. Nothing here changes the
 * status. Results point into it. */
#ifndef WP_PROTO_PAGE_QUERY_H
#define WP_PROTO_PAGE_QUERY_H

#include "proto/page/status.h"

static inline bool wp_part_is_open(const struct wp_page_part *part)
{
    return part->state == WP_PART_ASKED || part->state == WP_PART_TAKEN;
}

/* Whether the person was forwarded the page, and does not have it yet. */
static inline bool wp_part_is_pending(const struct wp_page_part *part)
{
    return part->forwarder != NULL;
}

/* Whether Can't would end the part. An added asker has the page by opening it, and can still refuse it. */
static inline bool wp_part_may_decline(const struct wp_page_part *part)
{
    return part->state == WP_PART_ASKED ||
           (part->state == WP_PART_TAKEN && !part->has_taken && part->passing == WP_PASS_ADD);
}

/* Whether the person has finished the page as a cover, and may have been asked again since. Nobody has
 * forwarded it to them by name. */
static inline bool wp_part_has_covered(const struct wp_page_part *part)
{
    bool has_finished = part->state == WP_PART_DONE || (part->state == WP_PART_ASKED && part->turn > 0);
    return part->side == WP_SIDE_ANSWERER && has_finished && !part->is_holder && part->due_ms == 0;
}

/* Whether the act gives its person a part of their own, if they have none. */
static inline bool wp_act_needs_part(enum wp_act_kind kind)
{
    return kind > WP_ACT_OPEN && kind < WP_ACT_LEAVE;
}

static inline enum wp_side wp_side_other(enum wp_side side)
{
    if (side == WP_SIDE_ASKER) {
        return WP_SIDE_ANSWERER;
    }
    return WP_SIDE_ASKER;
}

/* Whether the other side has to see a text of this manner. */
static inline bool wp_manner_asks(enum wp_manner manner)
{
    return manner == WP_MANNER_NORMAL || manner == WP_MANNER_URGENT || manner == WP_MANNER_CORRECTION;
}

/* Whether the text counts as an answer to the page as it stands now. */
static inline bool wp_text_answers(const struct wp_page_text *text)
{
    return text->is_answer && !text->is_recalled && !text->is_outdated;
}

/* Whether the text's deadline, if it has one, still applies. */
static inline bool wp_text_is_pending(const struct wp_page_text *text)
{
    return !text->is_seen || text->awaits_answer;
}

/* Whether the page is a STAT for which the cluster still looks for a taker. */
static inline bool wp_page_status_is_escalating(const struct wp_page_status *status)
{
    return status->lane == WP__LANE__STAT && !status->was_taken && !status->was_ended;
}

/* The person's own part, or NULL. */
struct wp_page_part *wp_part_find(const struct wp_page_status *status, const char *name);
/* The part of the addressed team, or NULL. */
struct wp_page_part *wp_part_of_team(const struct wp_page_status *status);
/* The person's own part or else the team's, or NULL. The caller knows that the person has the page. */
const struct wp_page_part *wp_part_of(const struct wp_page_status *status, const char *person);
/* The first part of the side in this state, or NULL. */
const struct wp_page_part *wp_part_first(
    const struct wp_page_status *status, enum wp_side side, enum wp_part_state state);
/* The part that a full page gives up for somebody who acts, or NULL. */
struct wp_page_part *wp_part_spare(const struct wp_page_status *status);
/* Whether the person has written a text that is not recalled: any, or only one that was meant as an answer.
 */
bool wp_part_has_written(
    const struct wp_page_status *status, const struct wp_page_part *part, bool an_answer);
/* Whether the person is asked only as one of a team that is still asked. */
bool wp_part_is_shared(const struct wp_page_status *status, const struct wp_page_part *part);
/* Whether the person was only asked, and somebody on the same side who has not gone has the page too. */
bool wp_part_has_stand_in(const struct wp_page_status *status, const struct wp_page_part *part);
bool wp_side_is_open(const struct wp_page_status *status, enum wp_side side);
/* The index of the text, or the count of texts if there is none. */
uint32_t wp_text_index(const struct wp_page_status *status, uint32_t tag);

bool wp_take_is_optional(const struct wp_page_status *status);
/* Whether the page is a system's that an opening finishes. */
bool wp_opening_finishes(const struct wp_page_status *status, const struct wp_page_part *part);
/* The oldest text of the side that the other side has yet to see, or NULL. */
const struct wp_page_text *wp_text_unseen(const struct wp_page_status *status, enum wp_side side);
/* The newest text that the other side had to see, or NULL. An answer that has crossed a question, or that
 * belongs to an earlier heading, is not the last word. */
const struct wp_page_text *wp_text_last(const struct wp_page_status *status);
/* Somebody who has yet to open or answer a pending text; NULL if nobody is left. */
const struct wp_page_part *wp_text_awaited(const struct wp_page_status *status, uint32_t index);
/* Somebody who has yet to open the newest correction, or NULL. A doctor comes before the desk. */
const struct wp_page_part *wp_correction_awaited(const struct wp_page_status *status);
/* Whether the text counts as seen by what the parts have opened. */
bool wp_text_is_opened(const struct wp_page_status *status, uint32_t index);
/* The oldest unseen text that keeps the page on this part's list, or NULL. */
const struct wp_page_text *wp_text_unseen_for(
    const struct wp_page_status *status, const struct wp_page_part *part);
/* Whether the page's newest text rings for the person. */
bool wp_text_rings(const struct wp_page_status *status, const char *person);
/* The lane in which a text of this manner travels. */
Wp__Lane wp_text_lane(Wp__Lane page_lane, enum wp_manner manner);

/* Whether an asker has had the last word with an answerer who is still asked. It may be just a "Thanks". */
bool wp_page_status_awaits_reply(const struct wp_page_status *status);
/* Whether an asker has sent an Urgent text since an answerer last wrote or finished. */
bool wp_page_status_is_pressed(const struct wp_page_status *status);
/* Whether the page waits for the side to answer, finish or see something. */
bool wp_side_owes(const struct wp_page_status *status, enum wp_side side);
/* Somebody who has gone and has left that side's work to nobody, or NULL. */
const struct wp_page_part *wp_side_left_by(const struct wp_page_status *status, enum wp_side side);
/* Whether the page has had an answer, and waits for neither side. */
bool wp_page_status_is_settled(const struct wp_page_status *status);
/* Whether a person's urgent page would be overdue once its deadline has passed. */
bool wp_page_status_lacks_taker(const struct wp_page_status *status);
/* Whether the page goes to its role's next holder. */
bool wp_page_status_follows_role(const struct wp_page_status *status);
/* Whether an asker's text would ask `holder`, the role's present holder or NULL, in place of another. */
bool wp_page_status_passes_to(const struct wp_page_status *status, const char *holder);
/* Whether the forward passes an asker's own part to an answerer who has the page, and then has both parts. */
bool wp_forward_joins_sides(const struct wp_page_status *status, const struct wp_page_act *act);
/* The side on which a forward puts its target. */
enum wp_side wp_forward_side(const struct wp_page_status *status, const struct wp_page_act *act);
/* Whether the text has forwarded the page to the part, so that its recall undoes that forward. */
bool wp_forward_is_undone_by(const struct wp_page_part *reader, const struct wp_page_text *text);
/* A correction cannot be recalled, and neither can a forward whose reader has forwarded the page in turn. */
bool wp_text_can_be_recalled(const struct wp_page_status *status, uint32_t index);
/* A forward that nobody has in time and that concerns the part, or NULL. */
const struct wp_page_part *wp_forward_late_for(
    const struct wp_page_status *status, const struct wp_page_part *part);
/* The oldest text that is pending after its deadline and that concerns the part, or NULL. */
const struct wp_page_text *wp_text_late_for(
    const struct wp_page_status *status, const struct wp_page_part *part);
/* Whether the part's alerts mean "call now". Any other alert only asks the person to choose somebody. */
bool wp_part_needs_call(const struct wp_page_status *status, const struct wp_page_part *part);
/* The bits of enum wp_page_alert that hold for the part now. */
uint32_t wp_part_alerts(const struct wp_page_status *status, const struct wp_page_part *part);

#endif
