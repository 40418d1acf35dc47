/* The keys of a feed's file. */
#include "node/config/feed.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "node/config/load.h"

/* The columns are those of table.h. */
#define KEYS(X, T)                                                                                           \
    X(T, TEXT, url, NULL, 1, 4000, "the feed's secret address, or the path of a file")                       \
    X(T, TEXT, ca_file, "", 0, 2000, "the CA of the server's certificate")                                   \
    X(T, TEXT, zone, "", 0, 63, "the time zone of times that name none")                                     \
    X(T, TEXT, handover, "", 0, 16, "the time of day at which an all-day entry begins")                      \
    X(T, TEXT, date_order, "", 0, 3, "dmy, mdy or ymd")                                                      \
    X(T, TEXT, ignore, "", 0, 128, "words that may stand beside a name")                                     \
    X(T, TEXT, column, "", 0, 128, "the heading of the role's column")                                       \
    X(T, TEXT, layout, "", 0, 4000, "what the columns mean")                                                 \
    X(T, TEXT, clock_change, "", 0, 6, "before or after")                                                    \
    X(T, TEXT, after_midnight, "", 0, 8, "same-day or next-day")                                             \
    X(T, TEXT, until, "", 0, 32, "how far ahead to import")                                                  \
    X(T, BOOL, literal, "false", 0, 1, "take every row and cell as written")                                 \
    X(T, TEXT, shifts, "", 0, 4000, "the hours of shifts that have only a name")                             \
    X(T, TEXT, domains, "", 0, 500, "the domains of the hospital's mail addresses")                          \
    X(T, TEXT, owner, "", 0, 64, "the user whose personal calendar this is")                                 \
    X(T, TEXT, user_agent, "", 0, 500, "the User-Agent header of the request")                               \
    X(T, TEXT, encoding, "", 0, 64, "the feed's encoding")

#define ROW(T, type, name, default_text, min, max, help)                                                     \
    {"", #name, WP_CONFIG_##type, default_text, min, max, help, offsetof(T, name), NULL, 0},

static const struct wp_config_row rows[] = {KEYS(ROW, struct wp_feed_config)};
static const cyaml_schema_field_t fields[] = {KEYS(WP_CONFIG_FIELD, struct wp_feed_config) CYAML_FIELD_END};
static const cyaml_schema_value_t schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct wp_feed_config, fields)};

[[nodiscard]] static int feed_check(struct wp_config_guard *guard, const void *loaded)
{
    const struct wp_feed_config *config = loaded;
    const char *url = config->url;
    const char *quotable[] = {config->zone, config->handover, config->encoding, config->column,
        config->shifts, config->domains, config->owner, config->layout};
    for (size_t i = 0; i < WP_CONFIG_COUNT(quotable); i++) {
        if (strstr(quotable[i], "://")) {
            return wp_config_guard_fail(guard, 1, "only \"url\" takes an address");
        }
    }
    if (strpbrk(config->user_agent, "\r\n")) {
        return wp_config_guard_fail(
            guard, wp_config_guard_line(guard, "", "user_agent"), "\"user_agent\" must be one line");
    }
    return url[0] == '/' || strstr(url, "://")
               ? WP_OK
               : wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "url"),
                     "\"url\" must begin with https, webcal, or the slash of an absolute path");
}

static const struct wp_config_kind kind = {.program = "Feed",
    .rows = rows,
    .row_count = WP_CONFIG_COUNT(rows),
    .schema = &schema,
    .check = feed_check};

int wp_feed_config_load(
    const char *path, struct wp_feed_config **ret_config, char *ret_text, size_t text_size)
{
    int error = wp_config_load(&kind, path, (void **)ret_config, ret_text, text_size);
    /* A misplaced address would be quoted as an unknown key or an invalid value. */
    char *address = error ? strstr(ret_text, "://") : NULL;
    if (address) {
        (void)snprintf(address, text_size - (size_t)(address - ret_text), "...");
    }
    return error;
}

void wp_feed_config_free(struct wp_feed_config **config)
{
    wp_config_free(&kind, (void **)config);
}
