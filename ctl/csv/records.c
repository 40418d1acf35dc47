/* libcsv is fed one line at a time, so that a record is known by the line on which it begins. */
#include "ctl/csv/records.h"

#include <string.h>

#include "proto/profile.h"

/* By default libcsv also skips tabs, which would swallow empty cells of a tab-separated file. */
static int is_space(unsigned char c)
{
    return c == ' ';
}

void ctl_records_open(struct ctl_records *records, const char *text, const char *end, unsigned line,
    char delimiter, bool strict)
{
    *records = (struct ctl_records){.at = text, .end = end, .line = line};
    csv_init(&records->parser, CSV_APPEND_NULL | CSV_REPALL_NL | (strict ? CSV_STRICT | CSV_STRICT_FINI : 0));
    csv_set_delim(&records->parser, (unsigned char)delimiter);
    csv_set_space_func(&records->parser, is_space);
}

void ctl_records_close(struct ctl_records *records)
{
    csv_free(&records->parser);
    wp_buffer_free(&records->text);
}

static void cell_append(void *data, size_t size, void *context)
{
    struct ctl_records *records = context;
    struct ctl_record *record = &records->record;
    char *text = data;
    while (size > 0 && text[size - 1] == '\n') {
        text[--size] = '\0';
    }
    wp_profile_text_tidy(text);
    if (record->width++ < CTL_RECORD_CELLS_MAX && wp_buffer_append(&records->text, text, strlen(text) + 1)) {
        records->broken = true;
    }
    record->filled += text[0] != '\0';
    record->end = text[0] ? record->width : record->end;
}

static void record_end(int terminator, void *context)
{
    (void)terminator;
    ((struct ctl_records *)context)->ended = true;
}

/* libcsv drops such spaces, but they betray an unquoted comma, as in "Jung, Ida". */
static unsigned spaced_find(const char *text, const char *end, char delimiter, unsigned filled)
{
    unsigned cell = 0;
    unsigned first = 0;
    unsigned count = 0;
    bool quoted = false;
    for (const char *at = text; at + 2 < end; at++) {
        quoted = quoted != (*at == '"');
        cell += !quoted && *at == delimiter;
        if (!quoted && *at == delimiter && at[1] == ' ' && at[2] != delimiter) {
            first = count++ == 0 ? cell : first;
        }
    }
    return count + 1 < filled ? first : 0;
}

static void record_read(struct ctl_records *records)
{
    struct ctl_record *record = &records->record;
    const char *start = records->at;
    record->width = record->end = record->filled = 0;
    record->line = records->line + 1;
    records->text.size = 0;
    records->ended = false;
    while (!records->ended && !records->broken && records->at < records->end) {
        const char *stop = memchr(records->at, '\n', (size_t)(records->end - records->at));
        size_t size = (size_t)((stop ? stop + 1 : records->end) - records->at);
        records->broken |=
            csv_parse(&records->parser, records->at, size, cell_append, record_end, records) != size;
        records->at += size;
        records->line++;
    }
    if (!records->ended && !records->broken && csv_fini(&records->parser, cell_append, record_end, records)) {
        records->broken = true;
    }
    record->spaced = spaced_find(start, records->at, (char)csv_get_delim(&records->parser), record->filled);
}

struct ctl_record *ctl_records_next(struct ctl_records *records)
{
    struct ctl_record *record = &records->record;
    record->filled = 0;
    while (record->filled == 0 && !records->broken && records->at < records->end) {
        record_read(records);
    }
    if (record->filled == 0 || records->broken) {
        return NULL;
    }
    char *at = (char *)records->text.data;
    for (unsigned i = 0; i < CTL_RECORD_CELLS_MAX; i++) {
        record->cells[i] = i < record->width ? at : (char *)records->text.data + records->text.size - 1;
        at += i < record->width ? strlen(at) + 1 : 0;
    }
    return record;
}
