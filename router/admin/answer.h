/* The response to an admin request. Any thread. */
#ifndef WP_ROUTER_ADMIN_ANSWER_H
#define WP_ROUTER_ADMIN_ANSWER_H

#include <jansson.h>

#include "node/http/management.h"

/* An HTTP status and a body that the receiver owns. */
struct admin_answer {
    int status;
    json_t *body;
};

/* Takes `body`; NULL yields an out-of-memory refusal. */
struct admin_answer admin_ok(int status, json_t *body);
/* A JSON string; NULL when out of memory. */
json_t *admin_base64_pack(struct wp_slice bytes);
/* {"error": SLUG, "message": TEXT}, with the HTTP status of `error`. */
struct admin_answer admin_refusal(int error, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The refusal for an error that the handler has no message of its own for. */
struct admin_answer admin_failure(int error);
/* `what` is "user", "device" or "team". */
struct admin_answer admin_name_refusal(const char *what, const char *name);
struct admin_answer admin_role_refusal(const struct wp_management_request *request, enum wp_role needed);

#endif
