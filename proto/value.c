/* The values of pages, as templates write them. */
#include "proto/value.h"

#include <ctype.h>
#include <stdckdint.h>

struct wp_slice wp_value_trim(struct wp_slice text)
{
    while (text.size > 0 && isspace(text.data[0])) {
        text = wp_slice(text.data + 1, text.size - 1);
    }
    while (text.size > 0 && isspace(text.data[text.size - 1])) {
        text.size--;
    }
    return text;
}

bool wp_value_is(struct wp_slice text, const char *word)
{
    text = wp_value_trim(text);
    size_t same = 0;
    while (same < text.size && word[same] && tolower(text.data[same]) == tolower((uint8_t)word[same])) {
        same++;
    }
    return same == text.size && !word[same];
}

bool wp_value_number(struct wp_slice text, uint64_t max, uint64_t *ret_number)
{
    text = wp_value_trim(text);
    uint64_t number = 0;
    size_t at = 0;
    for (; at < text.size && isdigit(text.data[at]); at++) {
        if (ckd_mul(&number, number, 10) || ckd_add(&number, number, text.data[at] - '0')) {
            return false;
        }
    }
    if (at == 0 || number > max) {
        return false;
    }
    /* In "1.000", the point may separate thousands. */
    const struct wp_slice rest = wp_slice(text.data + at, text.size - at);
    if (rest.size > 0 && !wp_value_is(rest, ".0") && !wp_value_is(rest, ".00")) {
        return false;
    }
    *ret_number = number;
    return true;
}

bool wp_value_boolean(struct wp_slice text, bool *ret_is_true)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on", "0", "1"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (wp_value_is(text, words[i])) {
            *ret_is_true = i % 2 == 1;
            return true;
        }
    }
    return false;
}

static bool has_word(struct wp_slice text, const char *word)
{
    for (size_t start = 0, end = 0; start < text.size; start = ++end) {
        while (end < text.size && isalpha(text.data[end])) {
            end++;
        }
        if (wp_value_is(wp_slice(text.data + start, end - start), word)) {
            return true;
        }
    }
    return false;
}

bool wp_value_lane_raise(struct wp_slice text, Wp__Lane *lane)
{
    if (wp_value_is(text, "routine")) {
        return true;
    }
    if (has_word(text, "stat")) {
        *lane = WP__LANE__STAT;
    } else if (*lane == WP__LANE__ROUTINE) {
        *lane = WP__LANE__URGENT;
    }
    return wp_value_is(text, "urgent") || wp_value_is(text, "stat");
}
