/* The web app's files as HTTP resources: which paths exist, their types, caching and security policy.
 *
 * The folder is flat. It is opened by name for every request, so its files, or the folder itself, can be
 * replaced at any time. Any thread. */
#ifndef WP_GATEWAY_WEB_SITE_H
#define WP_GATEWAY_WEB_SITE_H

#include <stdint.h>

struct wp_site_file {
    int fd; /* The caller closes it. */
    uint64_t size;
    const char *type; /* static text */
    bool gzip;        /* `fd` is the compressed sibling. */
    bool immutable;   /* The name contains a hash of the content. */
    char etag[80];    /* with its quotes; changes whenever the file is written or replaced */
};

/* Opens the file for a decoded request path, where "/" means index.html. With `gzip`, prefers NAME.gz unless
 * it predates NAME. WP_E_NOT_FOUND: anything but a regular file directly in `root`, including symbolic
 * links and names that begin with a dot. WP_E_IO: it exists but cannot be opened. */
[[nodiscard]] int wp_site_open(const char *root, const char *path, bool gzip, struct wp_site_file *ret_file);

/* Whether an Accept-Encoding header, which may be NULL, admits gzip (RFC 9110 section 12.5.3). */
bool wp_site_accepts_gzip(const char *header);

/* Each takes a validated list of WebSocket URLs (proto/origin.h) and returns text that the caller frees, or
 * NULL when out of memory. */
char *wp_site_policy(const char *gateways, const char *enrol_url); /* the Content-Security-Policy header */
char *wp_site_config(const char *gateways, const char *enrol_url); /* config.json; the URL may be empty */

/* Returns the policy of the file at `path` as static text, or NULL if wp_site_policy applies to it. */
const char *wp_site_own_policy(const char *path);

#endif
