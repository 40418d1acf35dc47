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

static struct wp_slice word_at(struct wp_slice text, size_t at)
{
    while (is_digit(text, at + 1) && text.data[at] == '0') {
        at++;
    }
    return wp_slice(text.data + at, word_end(text, at) - at);
}

static bool is_place(struct wp_slice word)
{
    static const char *const places[] = {"bay", "bed", "cot", "cubicle", "room", "theatre", "ward"};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        if (wp_slice_equal(word, wp_slice(places[i], strlen(places[i])))) {
            return true;
        }
    }
    return false;
}

/* Whether the text gives the place only other numbers, as "bed 12, give 1 g" does for "bed" and "1". */
static bool is_elsewhere(struct wp_slice text, struct wp_slice place, struct wp_slice number)
{
    bool has_other = false;
    size_t at = 0;
    for (const uint8_t *found; (found = memmem(text.data + at, text.size - at, place.data, place.size));) {
        at = (size_t)(found - text.data) + place.size;
        while (at < text.size && strchr(" :#", text.data[at])) {
            at++;
        }
        if (is_digit(text, at)) {
            struct wp_slice own = word_at(text, at);
            if (contains(own, number, true)) {
                return false;
            }
            has_other = true;
            at = word_end(text, at);
        }
    }
    return has_other;
}

static bool contains_words(struct wp_slice text, struct wp_slice query)
{
    unsigned count = 0;
    struct wp_slice previous = wp_slice("", 0);
    for (size_t at = 0; at < query.size; at++) {
        size_t end = word_end(query, at);
        if (end == at) {
            continue;
        }
        struct wp_slice word = word_at(query, at);
        if (++count > WORDS_MAX || !contains(text, word, true) ||
            (is_digit(word, 0) && is_place(previous) && is_elsewhere(text, previous, word))) {
            return false;
        }
        previous = word;
        at = end;
    }
    return count > 0;
}

bool wp_text_matches(struct wp_slice text, struct wp_slice query)
{
    return query.size > 0 && (contains(text, query, false) || contains_words(text, query));
}
