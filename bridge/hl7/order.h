/* The orders of a message, and the pages that they become. In an alarm message, each alarm is an order. */
#ifndef WP_BRIDGE_HL7_ORDER_H
#define WP_BRIDGE_HL7_ORDER_H

#include "bridge/hl7/rules.h"

/* The pages of one frame. Release `items` with free. */
struct wp_hl7_pages {
    uint32_t count, capacity;
    struct wp_bridge_page *items __attribute__((counted_by(capacity)));
    bool overflowed; /* There were more than WP_BRIDGE_BATCH_MAX. */
};

#define WP_HL7_COMBINED_MAX 32u

/* One of the orders that share a report: all but the last have CN in ORC-1 (HL7 table 0119). */
struct wp_hl7_request {
    struct wp_slice orc, obr;
    uint32_t begin, end;
};

/* A cursor. The caller sets the first group of members, and zeroes the rest. */
struct wp_hl7_order {
    struct wp_hl7_message *message;
    const struct wp_bridge_config *config;
    const char *sender;
    struct wp_hl7_pages *pages;
    struct wp_slice type; /* Such as ORU^R01. */
    bool test_data;
    bool keeps_open_pages; /* The message is in doubt, so it neither replaces nor cancels a page. */

    uint32_t begin, end;      /* Its segments. */
    struct wp_slice obr;      /* Empty if observations come without one. */
    uint32_t obr_index;       /* Or `begin`. In OUL^R22, observations of the specimen may precede it. */
    struct wp_slice spm;      /* Its first specimen. It may be empty. */
    struct wp_slice provider; /* The field that names who ordered it. */
    bool urgent;              /* It was ordered as STAT, or may have been. */
    bool cancelled;           /* By its ORC. */
    struct wp_hl7_parties parties;
    struct wp_slice patient, place; /* As a page shows them. */
    struct wp_slice patient_key, patient_number;
    struct wp_slice patient_notes, specimen_notes;
    bool has_patient;
    struct wp_slice unknown_flag; /* One of those in the message so far. */

    /* The cursor stops at each of these, from the last to the first, with the same segments. */
    struct wp_hl7_request requests[WP_HL7_COMBINED_MAX];
    unsigned request_count, request_index;
    uint32_t first_report_page;

    uint32_t first_page;                /* Of this message. */
    struct wp_slice origin;             /* Identifies the sending application. */
    struct wp_slice identity, contents; /* Stand for MSH-10, and for everything but MSH-7. */
};

/* Moves to the next order, with the patient and visit that it belongs to. Returns false after the last. */
bool wp_hl7_order_next(struct wp_hl7_order *order);

/* A digest of the parts, for keys. */
struct wp_slice wp_hl7_digest(struct wp_hl7_message *message, const struct wp_slice *parts, size_t count);

struct wp_hl7_draft {
    struct wp_hl7_route route;
    const char *title;
    struct wp_slice body;
    uint32_t segment; /* One that no other draft of the message has. */
    struct wp_slice alert_key;
    uint64_t alert_time_s;
    struct wp_slice former_alert_key; /* This and the next five are as in wp_bridge_page. */
    struct wp_bridge_link link;
    bool is_update, is_follow_up;
    struct wp_slice condition;
    uint8_t severity;
    bool cancels_parts;   /* The page that it replaces may have had more parts. */
    bool keeps_open_page; /* The alert key serves only to recognise repeats. */
    /* Unless empty, a repeat is what has this content and the alert key, whatever its MSH-10. */
    struct wp_slice repeat_content;
    bool continues; /* It says only that the condition lasts. After a cancel, its content is new again. */
};

/* Adds a page, or up to five if the body needs them. Each begins with the title, patient and place. */
void wp_hl7_order_page(struct wp_hl7_order *order, const struct wp_hl7_draft *draft);
/* Adds the cancellation of the draft's alert key. `part` counts the draft's cancellations from 0. */
void wp_hl7_order_cancel(struct wp_hl7_order *order, const struct wp_hl7_draft *draft, unsigned part);

#endif
