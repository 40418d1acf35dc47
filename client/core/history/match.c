#include "client/core/history/match.h"

#include <string.h>

#include "base/assert.h"

#define WORDS_MAX 32U /* A longer query must stand in the text as it is. */

/* In these three, a position outside the text is allowed, also one that has wrapped below zero. */
static bool is_digit(struct wp_slice text, size_t at)
{
    return at < text.size && text.data[at] >= '0' && text.data[at] <= '9';
}

static bool is_letter(struct wp_slice text, size_t at)
{
    return at < text.size && text.data[at] >= 'a' && text.data[at] <= 'z';
}

static bool is_in_number(struct wp_slice text, size_t at)
{
    return is_digit(text, at) || (is_digit(text, at - 1) && is_digit(text, at + 1) && text.data[at] == '.');
}

/* Leading zeros do not count, because systems pad bed and record numbers. */
static bool cuts_number(struct wp_slice text, size_t start, size_t end)
{
    if (is_in_number(text, end - 1) && is_in_number(text, end)) {
        return true;
    }
    if (!is_in_number(text, start)) {
        return false;
    }
    while (start > 0 && text.data[start - 1] == '0') {
        start--;
    }
    return is_in_number(text, start - 1);
}

static bool contains(struct wp_slice text, struct wp_slice part, bool begins_word)
{
    WP_ASSERT(part.size > 0);
    for (size_t at = 0; at < text.size; at++) {
        const uint8_t *found = memmem(text.data + at, text.size - at, part.data, part.size);
        if (!found) {
            return false;
        }
        at = (size_t)(found - text.data);
        bool cuts_word = begins_word && is_letter(text, at) && is_letter(text, at - 1);
        if (!cuts_word && !cuts_number(text, at, at + part.size)) {
            return true;
        }
    }
    return false;
}

/* The end of the word or number that begins at `at`, which is `at` for punctuation. */
static size_t word_end(struct wp_slice query, size_t at)
{
    while (at < query.size && (is_letter(query, at) || is_in_number(query, at) || query.data[at] >= 0x80)) {
        at++;
    }
    return at;
}

static bool contains_words(struct wp_slice text, struct wp_slice query)
{
    unsigned count = 0;
    for (size_t at = 0; at < query.size; at++) {
        size_t end = word_end(query, at);
        if (end == at) {
            continue;
        }
        if (++count > WORDS_MAX || !contains(text, wp_slice(query.data + at, end - at), true)) {
            return false;
        }
        at = end;
    }
    return count > 0;
}

bool wp_text_matches(struct wp_slice text, struct wp_slice query)
{
    return query.size > 0 && (contains(text, query, false) || contains_words(text, query));
}
