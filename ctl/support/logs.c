/* Reads log files, and the journal through journalctl. See logs.h. */
#include "ctl/support/logs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json.h"
#include "ctl/access/filter.h"
#include "ctl/io/program.h"
#include "ctl/support/redact.h"

#define FILE_TAIL_SIZE ((off_t)64 << 20)
#define JOURNAL_TIMEOUT_S 15u

/* Consecutive lines of another form become one line with their number. */
struct writer {
    FILE *out;
    unsigned withheld;
};

static void withheld_flush(struct writer *writer)
{
    if (writer->withheld > 0) {
        (void)fprintf(
            writer->out, "[%u line%s withheld]\n", writer->withheld, writer->withheld == 1 ? "" : "s");
    }
    writer->withheld = 0;
}

static void sentence_write(struct writer *writer, const char *prefix, const char *sentence)
{
    withheld_flush(writer);
    (void)fputs(prefix, writer->out);
    ctl_redact_sentence(writer->out, sentence);
    (void)fputc('\n', writer->out);
}

/* `stamp` is written before a line that has no time of its own. */
static void line_write(struct writer *writer, const char *stamp, const char *line)
{
    if (ctl_redact_is_log_line(line)) {
        withheld_flush(writer);
        ctl_redact_log_line(writer->out, line);
    } else if (ctl_redact_is_config_error(line)) {
        sentence_write(writer, stamp, line);
    } else {
        writer->withheld++;
    }
}

[[nodiscard]] static int empty_refuse(char *ret_text, size_t text_size)
{
    (void)snprintf(ret_text, text_size, "there are no lines from this period");
    return WP_E_NOT_FOUND;
}

/* Reads a line, and skips what does not fit. */
static bool line_read(FILE *file, char line[CTL_REDACT_SIZE_MAX])
{
    size_t size = 0;
    int letter;
    while ((letter = getc_unlocked(file)) != EOF && letter != '\n') {
        if (size < CTL_REDACT_SIZE_MAX - 1) {
            line[size++] = (char)letter;
        }
    }
    line[size] = '\0';
    return letter != EOF || size > 0;
}

/* A line without a time has that of the line before it. */
static void time_update(const char *line, json_int_t *time_ms)
{
    char text[sizeof "2026-01-02T03:04:05"];
    (void)snprintf(text, sizeof text, "%.*s", (int)sizeof text - 1, line);
    json_int_t found_ms = ctl_time_parse_ms(text);
    if (found_ms > 0) {
        *time_ms = found_ms;
    }
}

[[nodiscard]] static int tail_write(FILE *out, FILE *file, off_t size, struct ctl_log_period period)
{
    char line[CTL_REDACT_SIZE_MAX];
    char (*ring)[CTL_REDACT_SIZE_MAX] = calloc(CTL_LOG_LINES_MAX, sizeof *ring);
    if (!ring) {
        return WP_E_NOMEM;
    }
    if (size > FILE_TAIL_SIZE && fseeko(file, size - FILE_TAIL_SIZE, SEEK_SET) == 0) {
        (void)line_read(file, line);
    }
    size_t count = 0;
    json_int_t time_ms = 0;
    while (ftello(file) < size && line_read(file, line)) {
        time_update(line, &time_ms);
        if (time_ms >= period.since_ms / 1000 * 1000 &&
            (period.until_ms == 0 || time_ms <= period.until_ms)) {
            memcpy(ring[count++ % CTL_LOG_LINES_MAX], line, strlen(line) + 1);
        }
    }
    struct writer writer = {.out = out};
    for (size_t i = count > CTL_LOG_LINES_MAX ? count - CTL_LOG_LINES_MAX : 0; i < count; i++) {
        line_write(&writer, "", ring[i % CTL_LOG_LINES_MAX]);
    }
    withheld_flush(&writer);
    free(ring);
    if (ferror(file)) {
        return WP_E_IO;
    }
    return count > 0 ? WP_OK : WP_E_NOT_FOUND;
}

int ctl_log_file_write(
    FILE *out, const char *path, struct ctl_log_period period, char *ret_text, size_t text_size)
{
    struct stat info;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* A pipe must not block. */
    FILE *file = fd >= 0 && fstat(fd, &info) == 0 ? fdopen(fd, "r") : nullptr;
    int error = file ? tail_write(out, file, info.st_size, period) : WP_E_IO;
    (void)snprintf(ret_text, text_size, "cannot read %s: %s", path, strerror(errno));
    if (file) {
        (void)fclose(file);
    } else if (fd >= 0) {
        close(fd);
    }
    return error == WP_E_NOT_FOUND ? empty_refuse(ret_text, text_size) : error;
}

/* systemd's own lines say how and when a service ended. */
static void entry_write(struct writer *writer, const json_t *entry)
{
    char seconds[32] = "";
    char stamp[64];
    struct tm utc;
    bool is_systemd = wp_json_is(entry, "SYSLOG_IDENTIFIER", "systemd");
    unsigned long long time_ms = strtoull(wp_json_text(entry, "__REALTIME_TIMESTAMP"), nullptr, 10) / 1000;
    if (gmtime_r(&(time_t){(time_t)(time_ms / 1000)}, &utc)) {
        (void)strftime(seconds, sizeof seconds, "%Y-%m-%dT%H:%M:%S", &utc);
    }
    (void)snprintf(
        stamp, sizeof stamp, "%s.%03lluZ %s", seconds, time_ms % 1000, is_systemd ? "systemd: " : "");
    if (is_systemd) {
        sentence_write(writer, stamp, wp_json_text(entry, "MESSAGE"));
    } else {
        line_write(writer, stamp, wp_json_text(entry, "MESSAGE"));
    }
}

/* The newest entries come first, so that they are what remains after a timeout. Without --system, a user who
 * may not read the journal would get an empty answer instead of an error. */
[[nodiscard]] static int journalctl_run(
    const char *const *units, struct ctl_log_period period, struct wp_buffer *output)
{
    char lines[32];
    char since[48];
    char until[48];
    const char *words[10 + 2 * CTL_LOG_UNITS_MAX] = {"journalctl", "--system", "--no-pager", "--reverse",
        "--output=json", "--output-fields=MESSAGE,SYSLOG_IDENTIFIER", lines};
    size_t count = 7;
    (void)snprintf(lines, sizeof lines, "--lines=%d", CTL_LOG_LINES_MAX);
    (void)snprintf(since, sizeof since, "--since=@%lld", period.since_ms / 1000);
    (void)snprintf(until, sizeof until, "--until=@%lld", period.until_ms / 1000 + 1);
    if (period.since_ms > 0) {
        words[count++] = since;
    }
    if (period.until_ms > 0) {
        words[count++] = until;
    }
    for (size_t i = 0; units[i]; i++) {
        WP_ASSERT(i < CTL_LOG_UNITS_MAX);
        words[count++] = "--unit";
        words[count++] = units[i];
    }
    return ctl_program_run_within(words, JOURNAL_TIMEOUT_S, output);
}

/* Writes the entries from the last line to the first, and returns their number. `ret_complaint` is the last
 * message of journalctl itself, or stays as it is. */
static size_t entries_write(FILE *out, char *output, const char **ret_complaint)
{
    struct writer writer = {.out = out};
    const char *complaint = nullptr;
    size_t count = 0;
    for (char *end = output + strlen(output); end > output;) {
        char *newline = memrchr(output, '\n', (size_t)(end - output));
        char *line = newline ? newline + 1 : output;
        json_t *entry = json_loads(line, 0, nullptr);
        if (entry) {
            entry_write(&writer, entry);
            count++;
        } else if (!complaint && line[0] >= 'A' && line[0] <= 'Z') {
            complaint = line;
        }
        json_decref(entry);
        end = newline ? newline : output;
        *end = '\0';
    }
    withheld_flush(&writer);
    if (complaint) {
        *ret_complaint = complaint;
    }
    return count;
}

int ctl_log_journal_write(
    FILE *out, const char *const *units, struct ctl_log_period period, char *ret_text, size_t text_size)
{
    struct wp_buffer output = WP_BUFFER_INIT;
    const char *complaint = "";
    size_t count = 0;
    int status = journalctl_run(units, period, &output);
    if (wp_buffer_append(&output, "", 1) == WP_OK) {
        count = entries_write(out, (char *)output.data, &complaint);
    }
    int error = WP_E_IO;
    if (status == 127) {
        (void)snprintf(ret_text, text_size, "journalctl is not installed");
    } else if (status < 0) {
        (void)snprintf(ret_text, text_size, "journalctl did not finish in %u s", JOURNAL_TIMEOUT_S);
    } else if (status > 0 || (count == 0 && complaint[0])) {
        /* A message can also be the rest of an entry that it has interrupted, so only its first words count.
         */
        (void)snprintf(ret_text, text_size, "journalctl: %.*s%s", (int)strcspn(complaint, "\"{"), complaint,
            geteuid() == 0 ? "" : " Run this as root, or as a member of the group systemd-journal.");
    } else if (count == 0) {
        error = empty_refuse(ret_text, text_size);
    } else {
        error = WP_OK;
    }
    wp_buffer_free(&output);
    return error;
}
