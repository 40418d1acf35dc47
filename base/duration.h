/* Durations as people type them. Pure. */
#ifndef WP_BASE_DURATION_H
#define WP_BASE_DURATION_H

#include <stdint.h>

/* Parses up to six digits and one of the units s, m, h and d, such as "90m". Returns milliseconds, or 0 if
 * the text is anything else. */
uint64_t wp_duration_parse_ms(const char *text);

#endif
