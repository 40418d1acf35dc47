/* Reads the body of a request as a JSON object. Pure. */
#ifndef WP_BRIDGE_HTTP_BODY_H
#define WP_BRIDGE_HTTP_BODY_H

#include "bridge/core/adapter.h"

#define WP_BODY_PROBLEM_SIZE 128U

struct wp_request_body {
    json_t *object;      /* The caller owns it. A name that occurs again has spaces appended. */
    const char *warning; /* A static sentence, or NULL. */
    bool is_plain;       /* The member "text" holds the whole body, whose structure is unknown. */
    char problem[WP_BODY_PROBLEM_SIZE]; /* After WP_E_INVALID. It holds nothing of the request. */
};

/* Reads `text`, which is all or part of the body. Returns WP_OK, WP_E_INVALID or WP_E_NOMEM. */
[[nodiscard]] int wp_request_json_read(
    const struct wp_bridge_request *request, struct wp_slice text, struct wp_request_body *body);
/* The same for the whole body, which may also be a form or, if the URL names the recipient, any text. */
[[nodiscard]] int wp_request_body_read(const struct wp_bridge_request *request, struct wp_request_body *body);

#endif
