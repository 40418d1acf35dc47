/* The routers' admin API (docs/reference/admin-api.md), called as wardpostctl calls it. The real handlers
 * run, and the world runs while they wait, so these functions must not be called from an event. */
#ifndef WP_SIM_PHONES_ADMIN_H
#define WP_SIM_PHONES_ADMIN_H

#include <jansson.h>

/* Asks one router after another until one can answer, for up to a minute. Takes `body`, which may be NULL.
 * `path` is a printf format. The answer is valid until the next call, and has the member "error" if the
 * request has failed. */
const json_t *sim_admin(const char *method, json_t *body, const char *path, ...)
    __attribute__((format(printf, 3, 4)));

#endif
