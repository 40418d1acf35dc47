/* The newest lines of a log, oldest first, as redact.h allows them. Lines of another form, such as the output
 * of a directory sync, are only counted.
 *
 * Both functions return WP_OK, WP_E_NOT_FOUND if the period has no line, or another error. Each error comes
 * with a sentence, and what could be read is still written. */
#ifndef WP_CTL_SUPPORT_LOGS_H
#define WP_CTL_SUPPORT_LOGS_H

#include <jansson.h>
#include <stdio.h>

#define CTL_LOG_LINES_MAX 5000
#define CTL_LOG_UNITS_MAX 16u

/* Unix milliseconds, both inclusive; 0 is no limit. */
struct ctl_log_period {
    json_int_t since_ms, until_ms;
};

/* Reads the last 64 MiB of a playground's log file. */
[[nodiscard]] int ctl_log_file_write(
    FILE *out, const char *path, struct ctl_log_period period, char *ret_text, size_t text_size);

/* Reads the systemd journal of the units, which end with NULL, for up to 15 seconds. */
[[nodiscard]] int ctl_log_journal_write(
    FILE *out, const char *const *units, struct ctl_log_period period, char *ret_text, size_t text_size);

#endif
