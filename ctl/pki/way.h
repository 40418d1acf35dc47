/* What an enrolment link says about the way to the cluster: addresses of gateways, and the certificate by
 * which a device recognises them. For a playground it follows from its processes; for other clusters it
 * stands in gateways.json in the authority's folder. Single-threaded. */
#ifndef WP_CTL_WAY_H
#define WP_CTL_WAY_H

#include "ctl/api/playground.h"
#include "proto/crypto/link.h"

/* Each fills tls, tls_pin, gateway_count and gateways of `link` and nothing else. */

/* The gateways of a playground, the first WP_LINK_GATEWAYS_MAX of them; plain connections unless `tls`.
 * WP_E_IO with a sentence. */
int ctl_way_playground(const struct wp_playground *playground, bool tls, struct wp_enrol_link *link,
    char *ret_text, size_t text_size);

/* "HOST:PORT" words, and the file with the certificate that gateways prove themselves with: the last one in
 * it counts, the one that signed the others. WP_E_INVALID, WP_E_IO with a sentence. */
int ctl_way_make(char *const *gateways, unsigned count, const char *certificate, struct wp_enrol_link *link,
    char *ret_text, size_t text_size);

/* gateways.json in `dir`. Reading: WP_E_NOT_FOUND, WP_E_CONFIG, WP_E_IO with a sentence. */
int ctl_way_save(const char *dir, const struct wp_enrol_link *link, char *ret_text, size_t text_size);
int ctl_way_load(const char *dir, struct wp_enrol_link *link, char *ret_text, size_t text_size);

#endif
