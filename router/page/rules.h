/* The rule set of each feature level. Handlers test these members, and never the level. */
#ifndef WP_ROUTER_PAGE_RULES_H
#define WP_ROUTER_PAGE_RULES_H

#include <stdint.h>

struct wp_page_rules {
    /* Shards report what the parties of each round can do, and the page moves on when nobody can answer.
     * Otherwise, the page skips only a cover who could not be notified. */
    bool detects_vacancy;
    /* The chain ends as soon as the last resort is called. Otherwise, the chain ends when no untried cover is
     * left, and stands still after the third cover. */
    bool ends_with_last_resort;
    /* The page follows parties to their newest devices, a team to new members, and a role to the holder. */
    bool follows_people;
    /* An acknowledged notice ends no page, and a delivery to an integration ends no page for people. */
    bool needs_reader;
    /* The text is held for people who may get the page later. */
    bool holds_text;
    /* A page below STAT goes down the chain until a copy is queued for somebody. */
    bool routes_below_stat;
    /* An overdue page never ages out, and the last resort is called before the page is dropped. */
    bool kept_until_answered;
    /* A replacement continues the escalation, and goes to everybody who was given the earlier text. */
    bool continues_replaced;
    /* A text that is stored on a device, but was never shown, does not count as seen. */
    bool needs_shown_text;
    /* A page that reaches nobody goes to the sender's next choice, the fallback and the last resort. */
    bool reroutes;
    /* The text is held while the page is open, whatever the time to live. */
    bool holds_text_until_end;
    /* A team's new member gets the held text, because they may have a key part as a cover. */
    bool releases_to_new_members;
    /* A STAT's readers are asked to pass the text on to somebody who gets only a notice. */
    bool asks_readers;
    /* After the policy's time, an overdue STAT no longer goes to new members or holders. */
    bool ages;
    /* The page never starts in the home's future, even if the accepting shard's time is ahead. */
    bool starts_by_own_time;
    /* A STAT rings again for somebody who gets the role back or rejoins the team. */
    bool rings_on_return;
    /* The home lists the page's people and gives them its messages. Openings count, and forwards are owed. */
    bool lists_people;
    /* Queued pages that become undeliverable have a much larger allowance than a flood of new pages. */
    bool passes_backlog;
    /* A queued page stays unopened when no successor is left, and so goes on following its role or team. */
    bool outlasts_chain;
    /* A generation tells a role from an earlier role of the same name. Otherwise, a time does. */
    bool binds_roles;
    /* A system's urgent page does not stay unopened on the phone of somebody who is off duty (delivery.c). */
    bool leaves_off_duty;
    /* A system's text that arrives after a notice is released to the people who have only that notice. */
    bool serves_late_text;
    /* A later report that corrects a STAT without replacing it is owed to that STAT's owners (link.c). */
    bool owes_linked_corrections;
    /* The version of the list also covers the role's new holder, who gets the links that are newer than it.
     */
    bool versions_holder;
    /* A system's urgent page waits for the people of the fallback or last resort who have signed out. */
    bool waits_at_desk;
    /* The home applies the acts of the page's people, and publishes a status (decision.h). */
    bool decides;
    /* A role's page waits in the mailbox of a holder who has a history but no usable device (holder.c). */
    bool waits_for_holder;
    /* A STAT does not wait for a recipient who has only a notice (review.c). */
    bool skips_bare_notice;
    /* Below STAT, a notice replaces a person's page that a new device cannot read, and that is not resent. */
    bool announces_stale_copy;
    /* The status has the rules of level 7, and decides the page for its whole life. An act that does not fit
     * is refused. */
    bool keeps_status;
    /* A group's page is a team's, except that it never reaches later members. Otherwise, it has no list. */
    bool lists_groups;
    /* An overdue page counts for the alarm until this long after the start. */
    uint64_t alarm_ms;
};

/* Release 0.2.0. From level 3, messages that are only traced still have this rule set. */
extern const struct wp_page_rules wp_page_rules_level_2;
/* Release 0.3.0. */
extern const struct wp_page_rules wp_page_rules_level_3;
/* Release 0.4.0. */
extern const struct wp_page_rules wp_page_rules_level_4;
/* Release 0.5.0. */
extern const struct wp_page_rules wp_page_rules_level_5;
/* Release 0.6.0. */
extern const struct wp_page_rules wp_page_rules_level_6;
/* Release 0.7.0. */
extern const struct wp_page_rules wp_page_rules_level_7;

/* The rule set of a message that begins at this feature level. `is_page`: see state.h. */
const struct wp_page_rules *wp_page_rules_choose(uint32_t level, bool is_page);

#endif
