/* Seeded bugs: deliberate faults that a test must find (docs/developer/testing.md, "Seeded bugs").
 *
 * In the product WP_BUG is the constant 0, so the compiler removes every one of them. */
#ifndef WP_BASE_BUG_H
#define WP_BASE_BUG_H

/* A row has the bug's name, its number and what goes wrong. */
#define WP_BUG_TABLE(X)                                                                                      \
    X(ALARM_REPEATED, 80, "a deadline raises the alarm again")                                               \
    X(DEADLINE_EARLY, 81, "a deadline fires early")                                                          \
    X(LAST_RESORT_SKIPPED, 90, "the last resort is notified only if there is no other cover")                \
    X(DISPLAY_SETTLES_STAT, 91, "a ward display settles a STAT for people")                                  \
    X(RECALL_STAYS_AT_HOME, 147, "other shards ignore a recall")                                             \
    X(ALERT_PAGE_NOT_STORED, 148, "the page of an alert key is not stored")                                  \
    X(REPLACEMENT_RESTARTS_WAIT, 149, "each replacement has a deadline of its own")                          \
    X(LAST_ARRIVAL_WINS, 150, "of two pages with one key, the last to arrive wins")                          \
    X(ROLE_STEP_EARLY, 155, "a role's step fires early")                                                     \
    X(ROLE_STEP_REPEATED, 156, "a role's first step fires twice")                                            \
    X(PART_GOES_TO_NEW_DEVICE, 157, "a held part goes to another device of the same name")                   \
    X(LATER_PARTS_RELEASED, 158, "the parts of later steps are released with the first")                     \
    X(STEPS_OUTLAST_ANSWER, 159, "a role's steps go on after the acknowledgement")                           \
    X(PARTS_OUTLIVE_PAGE, 160, "held parts outlive the page")                                                \
    X(HAND_OVER_STOPS_DEADLINE, 161, "a hand-over stops the deadline")                                       \
    X(VACANT_DURING_HAND_OVER, 162, "a role counts as vacant during a hand-over")                            \
    X(OVERDUE_NOT_HANDED_OVER, 163, "an overdue STAT is not handed over")                                    \
    X(NOTICE_ENDS_STAT, 186, "the acknowledgement of a notice ends the STAT")

enum wp_seeded_bug {
#define X(name, number, fault) WP_BUG_##name = (number),
    WP_BUG_TABLE(X)
#undef X
};

#define WP_BUG_IS(name) (WP_BUG == WP_BUG_##name)

#endif
