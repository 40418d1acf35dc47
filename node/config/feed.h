/* The settings of one feed of `wardpostctl role sync` (docs/operator/rota-feeds.md). */
#ifndef WP_NODE_CONFIG_FEED_H
#define WP_NODE_CONFIG_FEED_H

#include <stddef.h>

/* No text is NULL. An empty one stands for the default. */
struct wp_feed_config {
    char *url, *ca_file, *user_agent;
    /* As the options of `role schedule`. */
    char *zone, *handover, *date_order, *ignore, *encoding, *column, *shifts, *domains, *owner;
    char *layout, *clock_change, *after_midnight, *until;
    bool literal;
};

/* Loads and checks a file. WP_E_NOT_FOUND or WP_E_CONFIG, with a sentence that names the file and line. */
[[nodiscard]] int wp_feed_config_load(
    const char *path, struct wp_feed_config **ret_config, char *ret_text, size_t text_size);
void wp_feed_config_free(struct wp_feed_config **config);

#endif
