/* Releases improve the rules of a page, but replicas of two releases must get the same result from one log.
 * Each difference is therefore a member of a rule set. For example, a STAT to Omar that began at feature
 * level 3 never goes to the fallback, even if the cluster reaches level 4 before the deadline.
 *
 * 1. A page keeps one rule set from beginning to end. Level 1 has no pages.
 * 2. A released rule set never changes. */
#include "router/page/rules.h"

const struct wp_page_rules wp_page_rules_level_2 = {
    .alarm_ms = UINT64_C(12) * 3600 * 1000,
};

const struct wp_page_rules wp_page_rules_level_3 = {
    .detects_vacancy = true,
    .ends_with_last_resort = true,
    .follows_people = true,
    .needs_reader = true,
    .holds_text = true,
    .routes_below_stat = true,
    .kept_until_answered = true,
    .alarm_ms = UINT64_MAX,
};

const struct wp_page_rules wp_page_rules_level_4 = {
    .detects_vacancy = true,
    .ends_with_last_resort = true,
    .follows_people = true,
    .needs_reader = true,
    .holds_text = true,
    .routes_below_stat = true,
    .kept_until_answered = true,
    .continues_replaced = true,
    .needs_shown_text = true,
    .reroutes = true,
    .holds_text_until_end = true,
    .releases_to_new_members = true,
    .asks_readers = true,
    .ages = true,
    .starts_by_own_time = true,
    .rings_on_return = true,
    .alarm_ms = UINT64_MAX,
};

const struct wp_page_rules wp_page_rules_level_5 = {
    .detects_vacancy = true,
    .ends_with_last_resort = true,
    .follows_people = true,
    .needs_reader = true,
    .holds_text = true,
    .routes_below_stat = true,
    .kept_until_answered = true,
    .continues_replaced = true,
    .needs_shown_text = true,
    .reroutes = true,
    .holds_text_until_end = true,
    .releases_to_new_members = true,
    .asks_readers = true,
    .ages = true,
    .starts_by_own_time = true,
    .rings_on_return = true,
    .lists_people = true,
    .passes_backlog = true,
    .alarm_ms = UINT64_MAX,
};

const struct wp_page_rules wp_page_rules_level_6 = {
    .detects_vacancy = true,
    .ends_with_last_resort = true,
    .follows_people = true,
    .needs_reader = true,
    .holds_text = true,
    .routes_below_stat = true,
    .kept_until_answered = true,
    .continues_replaced = true,
    .needs_shown_text = true,
    .reroutes = true,
    .holds_text_until_end = true,
    .releases_to_new_members = true,
    .asks_readers = true,
    .ages = true,
    .starts_by_own_time = true,
    .rings_on_return = true,
    .lists_people = true,
    .passes_backlog = true,
    .outlasts_chain = true,
    .binds_roles = true,
    .leaves_off_duty = true,
    .serves_late_text = true,
    .owes_linked_corrections = true,
    .versions_holder = true,
    .waits_at_desk = true,
    .decides = true,
    .waits_for_holder = true,
    .skips_bare_notice = true,
    .announces_stale_copy = true,
    .alarm_ms = UINT64_MAX,
};

const struct wp_page_rules wp_page_rules_level_7 = {
    .detects_vacancy = true,
    .ends_with_last_resort = true,
    .follows_people = true,
    .needs_reader = true,
    .holds_text = true,
    .routes_below_stat = true,
    .kept_until_answered = true,
    .continues_replaced = true,
    .needs_shown_text = true,
    .reroutes = true,
    .holds_text_until_end = true,
    .releases_to_new_members = true,
    .asks_readers = true,
    .ages = true,
    .starts_by_own_time = true,
    .rings_on_return = true,
    .lists_people = true,
    .passes_backlog = true,
    .outlasts_chain = true,
    .binds_roles = true,
    .leaves_off_duty = true,
    .serves_late_text = true,
    .owes_linked_corrections = true,
    .versions_holder = true,
    .waits_at_desk = true,
    .decides = true,
    .waits_for_holder = true,
    .skips_bare_notice = true,
    .announces_stale_copy = true,
    .keeps_status = true,
    .lists_groups = true,
    .alarm_ms = UINT64_MAX,
};

const struct wp_page_rules *wp_page_rules_choose(uint32_t level, bool is_page)
{
    if (level >= 7 && is_page) {
        return &wp_page_rules_level_7;
    }
    if (level >= 6 && is_page) {
        return &wp_page_rules_level_6;
    }
    if (level >= 5 && is_page) {
        return &wp_page_rules_level_5;
    }
    if (level >= 4 && is_page) {
        return &wp_page_rules_level_4;
    }
    if (level >= 3 && is_page) {
        return &wp_page_rules_level_3;
    }
    return &wp_page_rules_level_2;
}
