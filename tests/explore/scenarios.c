/* The pages that are explored, and what can happen to each. README.md describes them. */
#include "tests/explore/oracle.h"

#define HEAD(level) .address = ROLE, .time_ms = SENT_MS, .rules = &wp_page_rules_level_##level
#define NURSE .sender = "nurse", .resendable = true
#define LAB .sender = "lab", .from_system = true
#define STAT .lane = WP__LANE__STAT
#define URGENT .lane = WP__LANE__URGENT
#define NURSE_URGENT(level) HEAD(level), NURSE, URGENT, .awaits_opening = true, .warns_sender = true
#define LAB_URGENT(level) HEAD(level), LAB, URGENT, .awaits_opening = true
#define LAB_STAT(level) HEAD(level), LAB, STAT, .alert_order = 1
#define STAFF (WITH_TEAM | WITH_LEAVERS | WITH_NEW_PHONES)
#define PROMPT (WITH_REPEATS | WITH_ENDS | WITH_EXPIRY | STAFF)
#define USUAL (PROMPT | WITH_DELAYS)

const struct scenario scenarios[] = {
    {"stat", {HEAD(7), NURSE, STAT}, {&stat_oracle}, .events = USUAL},
    {"stat-upheavals", {HEAD(7), NURSE, STAT}, {&stat_oracle}, .events = USUAL | WITH_UPHEAVALS},
    {"lab-stat", {LAB_STAT(7)}, {&stat_oracle, &owner_oracle}, .events = USUAL | WITH_CORRECTION},
    {"lab-urgent", {LAB_URGENT(7)}, {&opening_oracle, &urgent_oracle}, .events = USUAL | WITH_OPENING},
    {"lab-correction", {LAB_URGENT(7), .alert_order = 2}, {&opening_oracle, &urgent_oracle},
        USUAL | WITH_OPENING | WITH_OWNER, .is_brief = true},

    {"urgent", {NURSE_URGENT(7)}, {&opening_oracle}, .events = USUAL | WITH_OPENING},
    {"urgent-far", {NURSE_URGENT(7)}, {&opening_oracle}, USUAL | WITH_OPENING, .first_holder = BOB},
    {"urgent-vacant", {NURSE_URGENT(7)}, {&opening_oracle}, USUAL | WITH_OPENING, .first_holder = NOBODY},
    {"urgent-climbs", {NURSE_URGENT(7), .climbs = true}, {&climb_oracle}, .events = USUAL | WITH_OPENING},
    {"urgent-climbs-vacant", {NURSE_URGENT(7), .climbs = true}, {&climb_oracle}, PROMPT | WITH_OPENING,
        .first_holder = NOBODY},

    {"stat-acts", {HEAD(7), NURSE, STAT}, {&act_oracle}, .events = WITH_ACTS},
    {"urgent-acts", {NURSE_URGENT(7)}, {&act_oracle},
        .events = WITH_ACTS | WITH_OPENING | WITH_ENDS | WITH_DELAYS},

    /* Only a page of level 6 accepts `forward`, `link` and, below STAT, `acknowledge`. */
    {"urgent-climbs-links", {NURSE_URGENT(6), .climbs = true}, {&climb_oracle, &forward_oracle, &link_oracle},
        .events = WITH_OPENING | WITH_FORWARDS | WITH_LINKS},
    {"lab-urgent-corrected", {LAB_URGENT(6), .alert_order = 1}, {&opening_oracle, &urgent_oracle},
        .events = PROMPT | WITH_OPENING | WITH_CORRECTION},
    {"lab-stat-corrected", {LAB_STAT(6)}, {&stat_oracle, &owner_oracle, &forward_oracle},
        .events = WITH_OPENING | WITH_CORRECTION | WITH_FORWARDS},
    {"stat-forwards", {HEAD(6), NURSE, STAT}, {&stat_oracle, &forward_oracle},
        .events = WITH_FORWARDS | WITH_ENDS},
    {"urgent-forwards", {NURSE_URGENT(6)}, {&opening_oracle, &forward_oracle},
        .events = WITH_OPENING | WITH_FORWARDS | WITH_ENDS | WITH_LEAVERS | WITH_DELAYS},
    {"stat-links", {HEAD(6), NURSE, STAT}, {&stat_oracle, &link_oracle},
        .events = WITH_LINKS | WITH_ENDS | STAFF},
    {"urgent-links", {NURSE_URGENT(6)}, {&opening_oracle, &forward_oracle, &link_oracle},
        .events = WITH_OPENING | WITH_FORWARDS | WITH_LINKS | WITH_NEW_PHONES},
    {"late-signals", {HEAD(6), NURSE, STAT}, {&stat_oracle, &forward_oracle, &link_oracle},
        WITH_FORWARDS | WITH_LINKS | WITH_DELAYS, .is_brief = true},

    {"level-6-stat", {HEAD(6), NURSE, STAT}, {&stat_oracle}, USUAL | WITH_UPHEAVALS, .is_brief = true},
    {"level-6-urgent", {NURSE_URGENT(6)}, {&opening_oracle}, USUAL | WITH_OPENING, .is_brief = true},
    {"level-6-climbs", {NURSE_URGENT(6), .climbs = true}, {&climb_oracle}, USUAL | WITH_OPENING,
        .is_brief = true},
    {"level-6-acts", {NURSE_URGENT(6)}, {&act_oracle}, WITH_ACTS | WITH_OPENING | WITH_ENDS | WITH_DELAYS,
        .is_brief = true},

    /* Stored data: a page that was open during an upgrade ends under its own rules. */
    {"level-4-stat", {HEAD(4), NURSE, STAT}, {&stat_oracle}, USUAL | WITH_UPHEAVALS, .is_brief = true},
    {"level-4-lab-stat", {LAB_STAT(4)}, {&stat_oracle}, USUAL | WITH_CORRECTION, .is_brief = true},
    {"level-4-lab-urgent", {HEAD(4), LAB, URGENT}, {&urgent_oracle}, USUAL, .is_brief = true},
    {"level-4-lab-correction", {HEAD(4), LAB, URGENT, .alert_order = 2}, {&urgent_oracle}, USUAL | WITH_OWNER,
        .is_brief = true},
    {0},
};
