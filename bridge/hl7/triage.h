/* Decides by its header and type what becomes of one message. */
#ifndef WP_BRIDGE_HL7_TRIAGE_H
#define WP_BRIDGE_HL7_TRIAGE_H

#include "bridge/core/adapter.h"
#include "bridge/hl7/ack.h"
#include "bridge/hl7/order.h"

/* Whether it is itself an acknowledgement, which is never answered. */
bool wp_hl7_is_ack(struct wp_slice header);

/* A call of wp_exchange_note, kept for the thread that may make it. */
struct wp_hl7_note {
    enum wp_bridge_note kind;
    const char *cause;
};

/* What the messages of one frame become. Pages and notes borrow from the frame's bytes and from `arena`. */
struct wp_hl7_frame {
    const struct wp_bridge_config *config;
    const struct wp_bridge_sender_config *sender;
    bool marked;    /* A byte order mark preceded it. */
    bool exhausted; /* There was no memory for a note or an answer. */
    struct wp_arena arena;
    struct wp_hl7_pages pages;
    struct wp_buffer notes; /* Of struct wp_hl7_note. */
};

/* Adds the message's pages, or refuses it and adds none. It notes a refusal, and what it takes without a
 * page. Any thread may call it. */
struct wp_hl7_verdict wp_hl7_triage(struct wp_hl7_frame *frame, struct wp_slice bytes);

/* Whether a message, however damaged, may be a real result or alarm. `bytes` is not empty. */
bool wp_hl7_may_page(const struct wp_bridge_sender_config *sender, struct wp_slice bytes);

#endif
