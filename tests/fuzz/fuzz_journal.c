/* Reads arbitrary bytes as a collected log, in which nothing may be believed. Then signs each of their lines,
 * to reach the field parser and the coverage check. */
#include <sodium.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/assert.h"
#include "router/journal/coverage.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t seed[32] = {1};

static struct wp_journal *load(int fd)
{
    char path[32], problem[100];
    struct wp_journal *journal;
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int error = wp_journal_load(path, 7, seed, &journal, problem, sizeof problem);
    WP_ASSERT(!error);
    return journal;
}

static void line_sign(int fd, const uint8_t *line, size_t size)
{
    struct wp_sign_key key;
    uint8_t signature[crypto_sign_BYTES];
    char encoded[100];
    wp_witness_key_derive(seed, &key);
    crypto_sign_detached(signature, NULL, line, size, key.secret_key);
    sodium_bin2base64(encoded, sizeof encoded, signature, sizeof signature, sodium_base64_VARIANT_ORIGINAL);
    ssize_t written = write(fd, line, size);
    WP_ASSERT(written == (ssize_t)size);
    dprintf(fd, " signature=%s\n", encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int fd = memfd_create("journal", 0);
    ssize_t written = write(fd, data, size);
    WP_ASSERT(written == (ssize_t)size);
    struct wp_journal *journal = load(fd);
    WP_ASSERT(journal->count == 0);
    wp_journal_destroy(&journal);

    for (size_t start = 0, end = 0, lines = 0; end < size && lines < 8; end++) {
        if (data[end] == '\n') {
            line_sign(fd, data + start, end - start);
            start = end + 1;
            lines++;
        }
    }
    journal = load(fd);
    for (uint32_t i = 0; i < journal->count; i++) {
        WP_ASSERT(journal->lines[i].entry.action < WP_JOURNAL_ACTION_COUNT);
        WP_ASSERT(i == 0 || wp_journal_series_compare(&journal->lines[i - 1], &journal->lines[i]) <= 0);
    }
    const struct wp_journal_head state = {.began_ms = 5};
    struct wp_journal_coverage coverage = wp_journal_coverage(journal->lines, journal->count, &state, 6);
    WP_ASSERT(coverage.problem[0] || coverage.current_ms > 0);
    wp_journal_destroy(&journal);
    close(fd);
    return 0;
}
