/* Splits and decodes the query of a request's target. Any thread. */
#ifndef WP_NODE_HTTP_QUERY_H
#define WP_NODE_HTTP_QUERY_H

struct wp_http_argument {
    const char *name;
    const char *value; /* nullptr if the argument has no "=". */
};

/* Takes the next argument from `*query`, which is the text after the "?" or nullptr, and decodes it in place.
 * Returns false at the end. An encoded zero byte becomes a space, so that it cannot cut the text short. */
bool wp_http_query_next(char **query, struct wp_http_argument *ret_argument);

#endif
