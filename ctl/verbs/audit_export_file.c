/* Jansson parses every value. This file only steps over the punctuation of the outer object and of its array
 * "records". Memory is bounded by BUDGET, whatever the file contains. */
#include "ctl/verbs/audit_export_file.h"

#include <errno.h>
#include <string.h>

/* More than a record, and more than the other members together in a cluster of 4,096 shards. */
#define BUDGET ((size_t)2 << 20)

static bool fail(struct ctl_export_file *reader, const char *problem)
{
    if (!reader->problem[0]) {
        snprintf(reader->problem, sizeof reader->problem, "%s", problem);
    }
    return false;
}

static void advance(struct ctl_export_file *reader)
{
    int unit = getc_unlocked(reader->file);
    if (reader->encoding != CTL_EXPORT_BYTES && unit != EOF) {
        int second = getc_unlocked(reader->file) & 0xff;
        unit = reader->encoding == CTL_EXPORT_UTF16_LE ? second << 8 | unit : unit << 8 | second;
    }
    if (unit == EOF && ferror(reader->file)) {
        fail(reader, strerror(errno));
    }
    if (reader->budget == 0) {
        fail(reader, "it has 2 MiB without a record");
        unit = EOF;
    } else {
        reader->budget--;
    }
    reader->ahead = unit >= 0x80 ? '?' : unit;
}

/* Skips white space, and then `wanted` if that is next. */
static bool consume(struct ctl_export_file *reader, int wanted)
{
    while (reader->ahead > 0 && strchr(" \t\r\n", reader->ahead)) {
        advance(reader);
    }
    if (reader->ahead != wanted) {
        return false;
    }
    advance(reader);
    return true;
}

static bool expect(struct ctl_export_file *reader, int wanted)
{
    return consume(reader, wanted) ||
           fail(reader, reader->ahead == EOF ? "it ends too early" : "it is not the expected JSON");
}

/* One character at a time, so that Jansson reads nothing beyond a string, an array or an object. */
static size_t feed(void *buffer, size_t size, void *context)
{
    struct ctl_export_file *reader = context;
    if (reader->ahead == EOF || size == 0) {
        return 0;
    }
    *(char *)buffer = (char)reader->ahead;
    advance(reader);
    return 1;
}

static json_t *value_read(struct ctl_export_file *reader)
{
    json_error_t error;
    json_t *value = json_load_callback(feed, reader, JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &error);
    if (!value) {
        fail(reader, error.text);
    }
    return value;
}

/* Reads a member, and returns false, unless it is "records": that is read only up to its value. */
static bool member_read(struct ctl_export_file *reader)
{
    json_t *key = value_read(reader);
    bool named = json_is_string(key) || fail(reader, "it is not the expected JSON");
    bool records = named && strcmp(json_string_value(key), "records") == 0;
    json_decref(key);
    if (named && expect(reader, ':') && !records) {
        json_decref(value_read(reader));
    }
    return records;
}

bool ctl_export_file_begin(struct ctl_export_file *reader, FILE *file)
{
    *reader = (struct ctl_export_file){.file = file, .budget = BUDGET, .first = true};
    int mark = getc(file);
    if (mark == 0xff || mark == 0xfe) {
        reader->encoding = mark == 0xff ? CTL_EXPORT_UTF16_LE : CTL_EXPORT_UTF16_BE;
        (void)getc(file);
    } else if (mark == 0xef) {
        (void)getc(file);
        (void)getc(file);
    } else {
        ungetc(mark, file);
    }
    advance(reader);
    bool found = false;
    for (bool more = expect(reader, '{'); more;) {
        found = member_read(reader);
        more = !found && !reader->problem[0] && consume(reader, ',');
    }
    return (found || fail(reader, "it has no \"records\"")) && expect(reader, '[') && !reader->problem[0];
}

/* Reads what follows the records, so that a truncated file or two concatenated ones are noticed. */
static void rest_read(struct ctl_export_file *reader)
{
    while (!reader->problem[0] && consume(reader, ',')) {
        if (member_read(reader)) {
            fail(reader, "it has \"records\" twice");
        }
    }
    if (expect(reader, '}')) {
        expect(reader, EOF);
    }
}

json_t *ctl_export_file_next(struct ctl_export_file *reader)
{
    if (reader->ended || reader->problem[0]) {
        return NULL;
    }
    reader->budget = BUDGET;
    if (consume(reader, ']')) {
        reader->ended = true;
        rest_read(reader);
        return NULL;
    }
    json_t *record = reader->first || expect(reader, ',') ? value_read(reader) : NULL;
    reader->first = false;
    if (!json_is_integer(json_object_get(record, "shard")) ||
        !json_is_integer(json_object_get(record, "sequence"))) {
        fail(reader, "a record has no shard or sequence number");
        json_decref(record);
        return NULL;
    }
    return record;
}
