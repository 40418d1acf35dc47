/* Enrolment links that open the web app: URL/#CODE. Browsers never send the fragment to a server.
 *
 * The app's URL is kept in the file web-url of the certificate authority's directory. */
#ifndef WP_CTL_PKI_WEB_LINK_H
#define WP_CTL_PKI_WEB_LINK_H

#include "ctl/api/playground.h"
#include "proto/crypto/link.h"

#define CTL_WEB_URL_SIZE 256u
#define CTL_WEB_LINK_SIZE (CTL_WEB_URL_SIZE + WP_LINK_SIZE_MAX)

/* Records the app's URL in `dir`; "none" removes it. WP_E_INVALID or WP_E_IO with a sentence. */
[[nodiscard]] int ctl_web_url_save(const char *dir, const char *url, char *ret_text, size_t text_size);

/* Returns the URL recorded in `dir`, or else that of the first gateway of `playground` (NULL allowed) that
 * serves the app, or else an empty string. It has no trailing slash. WP_E_CONFIG with a sentence. */
[[nodiscard]] int ctl_web_url_load(const char *dir, const struct wp_playground *playground,
    char ret_url[CTL_WEB_URL_SIZE], char *ret_text, size_t text_size);

/* Converts the result of wp_enrol_link_write. An empty `url` gives an empty string. */
void ctl_web_link_write(const char *url, const char *link, char ret_link[CTL_WEB_LINK_SIZE]);

#endif
