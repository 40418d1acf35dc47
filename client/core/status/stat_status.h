/* Reads the status of one STAT message: who has acknowledged it, and whether this user still can. Nothing
 * here changes a message or uses the store; stat.h does that. */
#ifndef WP_CORE_STAT_STATUS_H
#define WP_CORE_STAT_STATUS_H

#include "client/core/state/core.h"

#define WP_PAGE_RECENT_MS (3600ULL * 1000) /* How long the sender of a page can expect a reply. */

#define WP_SHIFT_MS (12ULL * 3600 * 1000) /* How long a page can be taken for unfinished work. */
#define WP_STAT_NOTICE_KINDS (WP__HOME_NOTICE__KIND__BY_RECIPIENT + 1)

/* For each kind of acknowledgement, its name in receipts and in JSON. NULL for the other kinds of notice. */
extern const char *const wp_stat_roles[WP_STAT_NOTICE_KINDS];

/* Whether the list has the same answer of the same person, in any role. */
bool wp_notices_have(Wp__HomeNotice *const *list, size_t count, const Wp__HomeNotice *notice);
/* Whether the person has acknowledged its text. `stat` may be NULL. */
bool wp_stat_has_taker(const Wp__HomeStat *stat, const char *person);
/* Whether it was acknowledged in the role `least` or a higher one. */
bool wp_stat_has_answer(const Wp__HomeStat *stat, Wp__HomeNotice__Kind least);
/* Whether any person has acknowledged its text. */
bool wp_stat_is_taken(const Wp__HomeStat *stat);
/* Whether it has no answer, or is this user's own and only a notice about it was acknowledged. */
bool wp_stat_is_unanswered(const Wp__HomeMessage *message);
/* Whether its sender is to be warned while it is open. */
static inline bool wp_stat_is_overdue(const Wp__HomeStat *stat)
{
    return stat->overdue || stat->lapsed;
}
/* The role in which this user acknowledges an incoming STAT: as its cover or as a recipient. */
Wp__HomeNotice__Kind wp_stat_own_role(const Wp__HomeStat *stat);
bool wp_stat_can_acknowledge(const Wp__HomeMessage *message);
/* Whether this user has declined it, and the cluster has not refused that. */
bool wp_stat_is_declined(const Wp__HomeStat *stat);
/* Whether an incoming STAT needs no attention although it may be unacknowledged: it is closed,
 * or this user has declined it. `stat` may be NULL. */
bool wp_stat_is_set_aside(const Wp__HomeStat *stat);
/* Whether it is this user's own STAT, which is queued or open. */
bool wp_stat_awaits_answer(const struct wp_row *row, const Wp__HomeMessage *message);
/* The same, unless its closing is queued. */
bool wp_stat_can_close(const struct wp_row *row, const Wp__HomeMessage *message);
/* Whether a device of a recipient has this user's message. An outsider's copy says nothing about a team. */
bool wp_stat_reached_somebody(const struct wp_row *row, const Wp__HomeMessage *message);
/* Whether this user's urgent message has failed or was reported as delayed, and has reached nobody since. */
bool wp_stat_is_delayed(const struct wp_row *row, const Wp__HomeMessage *message);
/* Adds the members about acknowledgement to a message's JSON. */
void wp_stat_json_add(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message, json_t *out);
/* Whether the person's signed act, or their acknowledgement on the direct path, shows that they took the
 * page. */
bool wp_take_is_proven(const Wp__HomeMessage *page, const char *person);

#endif
