/* The system's trusted CA certificates. A library knows only the path of the distribution that built it,
 * and the portable tarball runs Debian's libraries elsewhere. It reads the file system. */
#ifndef WP_BASE_CA_BUNDLE_H
#define WP_BASE_CA_BUNDLE_H

/* Returns the static path of a PEM file. If the system has none, this is Debian's path, so that loading
 * fails and no server is trusted. */
const char *wp_ca_bundle_path(void);

#endif
