/* Chooses lane and recipients, by the configuration's `hl7_rules` and the defaults. Pure. */
#ifndef WP_BRIDGE_HL7_RULES_H
#define WP_BRIDGE_HL7_RULES_H

#include "bridge/core/page.h"
#include "bridge/hl7/flag.h"
#include "bridge/hl7/message.h"
#include "node/config/bridge.h"

#define WP_HL7_CODES_MAX 3u
#define WP_HL7_FLAGS_MAX 16u

/* What the placeholders of a rule's `to` stand for. Each has up to two values. */
struct wp_hl7_parties {
    struct wp_slice values[WP_BRIDGE_HL7_PARTY_COUNT][2];
};

/* One result or alarm, as the conditions of a rule see it. */
struct wp_hl7_subject {
    const char *sender;
    struct wp_slice type; /* Such as ORU^R01. */
    const struct wp_hl7_parties *parties;
    struct wp_slice codes[WP_HL7_CODES_MAX];
    struct wp_slice flags[WP_HL7_FLAGS_MAX];
    unsigned flag_count;
    /* These are flags too, for which there is always room. Each may be empty. */
    struct wp_slice critical;      /* A word such as HH, or an alarm's PH, */
    struct wp_slice critical_code; /* and the flag that has it. */
    struct wp_slice stage;         /* "corrected", or an alarm's phase. */
    uint8_t excused_flag;          /* Of the OBX whose flags are added next; see range.h. */
    bool alarm, corrected;
    bool has_misplaced_flag; /* See wp_hl7_misplaced_flag. */
    bool foreign;            /* Its type cannot page, so only rules that name the type apply. */
    bool follows;            /* It only follows up an alarm that has paged. */
};

struct wp_hl7_route {
    bool pages;
    bool is_named;    /* The rule applies to this test by name and whatever its flags. */
    bool is_withheld; /* Such a rule silences the test. */
    Wp__Lane lane;
    const char *to;               /* In the syntax of a rule. */
    struct wp_slice unknown_flag; /* The first that neither HL7's table nor a matching rule has. */
};

/* Adds the flags of a field such as OBX-8. */
void wp_hl7_flags_add(
    struct wp_hl7_subject *subject, const struct wp_hl7_delimiters *delimiters, struct wp_slice field);
bool wp_hl7_has_flag(const struct wp_hl7_subject *subject, const char *words);
/* Whether one of a rule's lists has one of the values. */
bool wp_hl7_lists(const char *list, const struct wp_slice *values, size_t count);

/* Applies the first matching rule to `usual`. So that a broad rule cannot silence what matters, only one that
 * lists its flag can lower the lane of a critical or corrected subject. One with an unknown or misplaced flag
 * is at least urgent. */
struct wp_hl7_route wp_hl7_route(
    const struct wp_bridge_config *config, const struct wp_hl7_subject *subject, struct wp_hl7_route usual);

/* Sets the page's recipients. One with an empty placeholder, or too long to be an alias, is left out. */
void wp_hl7_recipients_set(struct wp_hl7_message *message, const char *to,
    const struct wp_hl7_parties *parties, struct wp_bridge_page *page);

#endif
