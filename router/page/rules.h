/* The rule sets. A page keeps the one with which it began, so that an upgrade of the cluster changes nothing
 * for pages that are open. A released rule set never changes: replicas of two releases must agree. */
#ifndef WP_ROUTER_PAGE_RULES_H
#define WP_ROUTER_PAGE_RULES_H

#include <stdbool.h>
#include <stdint.h>

struct wp_page_rules {
    /* Shards report what the parties of each round can do, and the page moves on when nobody can answer.
     * Otherwise, it skips only a cover whose shard replies that it could not be notified. */
    bool detects_vacancy;
    /* The chain ends as soon as the last resort is called. Otherwise, it ends when no untried cover is left,
     * and stands still after its third. */
    bool ends_with_last_resort;
    /* It follows its parties to their newest devices, a team to its new members, and a role to its holder. */
    bool follows_people;
    /* Neither a delivery to an integration, if it is meant for people, nor an acknowledged notice ends it. */
    bool needs_reader;
    /* Its text is held for those who may yet get it. */
    bool holds_text;
    /* Below STAT, it goes down its chain until it is queued for somebody. */
    bool routes_below_stat;
    /* While it is overdue it never ages out, and before it is dropped the last resort is called. */
    bool kept_until_answered;
    /* A replacement continues it, and goes to everybody who was given its text. */
    bool continues_replaced;
    /* A text that is stored on a device, but was never shown, does not count as seen. */
    bool needs_shown_text;
    /* If it reaches nobody, it goes to the sender's next choice, the fallback and the last resort. */
    bool reroutes;
    /* Its text is held while it is open, whatever its time to live. */
    bool holds_text_until_end;
    /* A team's new member gets the held text, because they may have a key part as a cover. */
    bool releases_to_new_members;
    /* Those who have the text of a STAT are asked to pass it on to somebody who gets only a notice. */
    bool asks_readers;
    /* After the policy's time, it no longer follows a team to new members or a role to new holders. */
    bool ages;
    /* It starts no later than the home hears of it, even if the accepting shard's time is ahead. */
    bool starts_by_own_time;
    /* A STAT rings again for somebody who gets its role back or rejoins its team. */
    bool rings_on_return;
    /* How long after its start it counts for the alarm. */
    uint64_t alarm_ms;
};

/* Release 0.2.0. From level 3 it remains the rule set of messages that are only traced. */
extern const struct wp_page_rules wp_page_rules_level_2;
/* Release 0.3.0. */
extern const struct wp_page_rules wp_page_rules_level_3;
/* Release 0.4.0. */
extern const struct wp_page_rules wp_page_rules_level_4;

/* The rule set of a message that begins at this feature level. `is_page`: see state.h. */
const struct wp_page_rules *wp_page_rules_choose(uint32_t level, bool is_page);

#endif
