/* What the phones show of one page, as the oracles read it. */
#ifndef WP_SIM_PHONES_VIEWS_H
#define WP_SIM_PHONES_VIEWS_H

#include "tests/sim/phones/facts.h"
#include "tests/sim/phones/phone.h"

struct sim_views {
    const struct sim_post *page;
    struct {
        const struct sim_phone *phone;
        json_t *found; /* As from sim_screen_find. */
    } of[SIM_PHONES_MAX];
    size_t count;
};

/* Asks every phone whose store is open. All must be awake. */
void sim_views_fill(struct sim_views *views, const struct sim_post *page);
void sim_views_free(struct sim_views *views);
/* Adds everybody's screen to the transcript. */
void sim_views_print(const struct sim_views *views);

/* The post on a phone of one of these people, or NULL. */
const json_t *sim_views_post(const struct sim_views *views, uint32_t people, const struct sim_post *post);
/* Who can read the post's text. */
uint32_t sim_views_readers(const struct sim_views *views, const struct sim_post *post);
/* Who has a phone that is usable, and has been in use ever since the post was written. Nobody who was removed
 * from the page's group counts. */
uint32_t sim_views_steady(const struct sim_views *views, const struct sim_post *post);
/* Who has the page on their list. */
uint32_t sim_views_listing(const struct sim_views *views);
/* Who reads these words in the page's status. */
uint32_t sim_views_reading(const struct sim_views *views, const char *words);

/* The post in a result of sim_screen_find, or NULL. */
const json_t *sim_screen_post(const json_t *found, const struct sim_post *post);
/* Its place among the replies there, or -1. */
int sim_screen_place(const json_t *found, const struct sim_post *post);

/* These take a message of a device, or NULL. */
bool sim_status_is(const json_t *message, const char *code);
const char *sim_status_text(const json_t *message);
/* Whether the words are in the status or in its note. */
bool sim_status_says(const json_t *message, const char *words);
/* The people whom the status names. `phone` is the one that shows it. */
uint32_t sim_status_people(const json_t *message, const struct sim_phone *phone);
bool sim_work_is(const json_t *page, const char *flag);
bool sim_work_is_askers(const json_t *page);

#endif
