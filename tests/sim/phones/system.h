/* A hospital system, such as the laboratory. It connects for each page, and repeats the page until it has an
 * answer. These functions run the world. */
#ifndef WP_SIM_PHONES_SYSTEM_H
#define WP_SIM_PHONES_SYSTEM_H

#include <jansson.h>

#include "proto/uuid.h"

/* The members after `text` may be NULL. */
struct sim_system_page {
    const char *topic; /* Such as "wp/v1/page/urgent" or "wp/v1/cancel". */
    const char *text;
    const char *to, *alert_key, *link_key, *link_corrects;
};

/* Returns NULL, or why it failed. */
const char *sim_system_add(const char *name);
bool sim_system_exists(const char *name);
/* Returns NULL, or the slug of the refusal. `ret_id` is empty if the answer names no page. */
const char *sim_system_send(
    const char *name, const struct sim_system_page *page, char ret_id[WP_UUID_TEXT_SIZE]);
/* The person of each final receipt that the system has for this page, or NULL. Only the first call fetches
 * them. */
const json_t *sim_system_receipts(const char *name, const char *id);

#endif
