/* A person's correction is a text that replaces the page's heading (feature level 7). The page keeps its
 * people, texts, deadlines and escalation. This module decides who has to see the new heading, and whom it
 * rings. */
#ifndef WP_PROTO_PAGE_CORRECTION_H
#define WP_PROTO_PAGE_CORRECTION_H

#include "proto/page/status.h"

enum wp_correction_ring {
    WP_CORRECTION_SILENT,
    WP_CORRECTION_IF_SHOWN,   /* It rings once, if a device of the person may have displayed the page. */
    WP_CORRECTION_IF_ON_DUTY, /* It rings once, if the person is on duty. */
    WP_CORRECTION_URGENT,     /* It rings like an Urgent text. */
    WP_CORRECTION_STAT,       /* It rings and telephones like a STAT, until the person opens it. */
};

/* The text that is the page's heading, or NULL if the page has not been corrected. */
const struct wp_page_text *wp_correction_newest(const struct wp_page_status *status);
/* How the newest correction sounds for a person who has the page. */
enum wp_correction_ring wp_correction_ring_get(const struct wp_page_status *status, const char *person);

/* The rest is for rules.c. */
/* The act's text, which is the last, has corrected the page. Those who had finished have been asked again. */
void wp_correction_begin(struct wp_page_status *status, const struct wp_page_act *act);
/* The person has taken, answered or tried to finish the page under an earlier heading. */
void wp_correction_miss(
    struct wp_page_status *status, struct wp_page_part *part, const struct wp_page_act *act);
/* Frees those who have opened the correction, or no longer have the page. */
void wp_correction_review(struct wp_page_status *status);

#endif
