/* Finds journal lines in logs of any size and layout. Memory grows only with the number of distinct entries
 * that the cluster signed. */
#include "router/journal/reader.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define LINES_MAX (1u << 21)
#define WINDOW_SIZE 16384u
#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

int wp_journal_series_compare(const struct wp_journal_line *a, const struct wp_journal_line *b)
{
    int order = ORDER(a->shard, b->shard);
    order = order ? order : ORDER(a->head.epoch, b->head.epoch);
    return order ? order : ORDER(a->head.began_ms, b->head.began_ms);
}

/* 0 if one of the lines makes the other redundant. */
static int place_compare(const struct wp_journal_line *a, const struct wp_journal_line *b)
{
    int order = wp_journal_series_compare(a, b);
    order = order ? order : ORDER(a->entry.sequence, b->entry.sequence);
    return order || a->entry.sequence ? order : strcmp(a->router, b->router);
}

/* A router's newest checkpoint comes first. */
static int line_compare(const void *left, const void *right)
{
    const struct wp_journal_line *a = left, *b = right;
    int order = place_compare(a, b);
    order = order ? order : ORDER(b->head.last, a->head.last);
    return order ? order : ORDER(b->entry.time_ms, a->entry.time_ms);
}

static void lines_compact(struct wp_journal *journal)
{
    if (journal->count == 0) {
        return;
    }
    qsort(journal->lines, journal->count, sizeof *journal->lines, line_compare);
    uint32_t kept = 1;
    for (uint32_t i = 1; i < journal->count; i++) {
        if (place_compare(&journal->lines[kept - 1], &journal->lines[i]) != 0) {
            journal->lines[kept++] = journal->lines[i];
        }
    }
    journal->count = kept;
}

[[nodiscard]] static int line_parse(struct wp_journal *journal, const char *start)
{
    char text[WP_JOURNAL_LINE_SIZE] = "";
    struct wp_journal_line line;
    memcpy(text, start, strnlen(start, sizeof text - 1));
    text[strcspn(text, "\r\n")] = '\0';
    int error = wp_journal_line_read(text, journal->cluster_id, journal->key, &line);
    if (error) {
        journal->forged += error == WP_E_AUTH;
        return WP_OK;
    }
    if (journal->count == journal->capacity) {
        lines_compact(journal);
        if (journal->count >= LINES_MAX / 2) {
            return WP_E_TOO_LARGE;
        }
        error = WP_ARRAY_RESERVE(journal->lines, 2 * journal->count, journal->capacity, 64);
    }
    if (!error) {
        journal->lines[journal->count++] = line;
    }
    return error;
}

/* Slides a window over the file, whose own lines may have any length. NUL bytes are dropped: a crash leaves
 * runs of them in logs, and without them UTF-16 reads as ASCII. */
[[nodiscard]] static int file_scan(struct wp_journal *journal, FILE *file)
{
    char window[WINDOW_SIZE + 1];
    size_t size = 0;
    int error = WP_OK;
    for (int byte = 0; byte != EOF && !error;) {
        while (size < WINDOW_SIZE && (byte = getc_unlocked(file)) != EOF) {
            window[size] = (char)byte;
            size += byte != 0;
        }
        window[size] = '\0';
        size_t done = byte == EOF ? size : size - WP_JOURNAL_LINE_SIZE;
        for (char *at = window; !error && (at = strstr(at, WP_JOURNAL_WORD)) && at < window + done; at++) {
            error = line_parse(journal, at);
        }
        size -= done;
        memmove(window, window + done, size);
    }
    return !error && ferror(file) ? WP_E_IO : error;
}

[[nodiscard]] static int file_read(
    struct wp_journal *journal, const char *path, char *ret_text, size_t text_size)
{
    FILE *file = fopen(path, "re");
    int error = file ? file_scan(journal, file) : errno == ENOENT ? WP_E_NOT_FOUND : WP_E_IO;
    if (error) {
        snprintf(ret_text, text_size, "cannot read the journal \"%s\": %s", path,
            error == WP_E_TOO_LARGE
                ? "it has too many entries; pass only the lines since the day before the backup"
                : strerror(errno));
    }
    if (file) {
        fclose(file);
    }
    return error;
}

int wp_journal_load(const char *paths, uint64_t cluster_id, const uint8_t audit_seed[32],
    struct wp_journal **ret_journal, char *ret_text, size_t text_size)
{
    struct wp_journal *journal = calloc(1, sizeof *journal);
    char *list = journal ? strdup(paths) : NULL, *rest = list;
    if (!list) {
        free(journal);
        snprintf(ret_text, text_size, "out of memory");
        return WP_E_NOMEM;
    }
    struct wp_sign_key key;
    wp_witness_key_derive(audit_seed, &key);
    memcpy(journal->key, key.public_key, sizeof journal->key);
    sodium_memzero(&key, sizeof key);
    journal->cluster_id = cluster_id;
    int error = WP_OK;
    while (rest && !error) {
        error = file_read(journal, strsep(&rest, ","), ret_text, text_size);
    }
    free(list);
    if (error) {
        wp_journal_destroy(&journal);
        return error;
    }
    lines_compact(journal);
    *ret_journal = journal;
    return WP_OK;
}

uint64_t wp_journal_last_epoch(const struct wp_journal *journal)
{
    uint64_t epoch = 0;
    for (uint32_t i = 0; journal && i < journal->count; i++) {
        epoch = MAX(epoch, journal->lines[i].head.epoch);
    }
    return epoch;
}

void wp_journal_destroy(struct wp_journal **journal)
{
    if (*journal) {
        free((*journal)->lines);
        free(*journal);
        *journal = NULL;
    }
}
