#include "proto/search_words.h"

#include <string.h>

#include "base/assert.h"

#define EDITS_MAX 2U

static bool is_gap(char c)
{
    return c == ' ' || c == '.' || c == '_' || c == '-';
}

static bool ends_word(char c)
{
    return c == '\0' || is_gap(c);
}

static const char *apostrophes_skip(const char *text)
{
    while (*text == '\'') {
        text++;
    }
    return text;
}

enum wp_word_fit wp_words_begin(const char *text, const char *word, size_t size)
{
    size_t joint = 0; /* Where in `word` the last separator is missing. */
    for (size_t i = 0; i < size; i++, text++) {
        text = apostrophes_skip(text);
        if (i > 0 && word[i] != ' ' && is_gap(*text)) {
            text = apostrophes_skip(text + 1);
            joint = i;
        }
        if (*text != word[i] && !(word[i] == ' ' && is_gap(*text))) {
            return WP_WORD_ABSENT;
        }
    }
    if (joint == 0) {
        return ends_word(*text) ? WP_WORD_WHOLE : WP_WORD_PREFIX;
    }
    /* One letter of the next word is mostly chance: "anna" does not mean Ann Adams. */
    bool chance = joint + 1 == size && word[joint] > '9' && !ends_word(*text);
    return chance ? WP_WORD_ABSENT : WP_WORD_JOINED;
}

enum wp_word_fit wp_words_find(const char *text, const char *word, size_t size)
{
    enum wp_word_fit best = WP_WORD_ABSENT;
    for (const char *at = strchr(text, word[0]); at; at = strchr(at + 1, word[0])) {
        if (at == text || at[-1] == '\'' || is_gap(at[-1])) {
            enum wp_word_fit fit = wp_words_begin(at, word, size);
            best = fit > best ? fit : best;
        }
    }
    return best;
}

/* The bytes of the UTF-8 character at `text`; 0 at the end of a word. */
static size_t character_size(const char *text)
{
    size_t size = !ends_word(*text);
    while (size > 0 && ((unsigned char)text[size] & 0xc0U) == 0x80U) {
        size++;
    }
    return size;
}

/* The bytes of the character that both begin with, or 0. */
static size_t shared_size(const char *text, const char *word)
{
    size_t size = *text == *word ? character_size(word) : 0;
    return size <= 1 || strncmp(text, word, size) == 0 ? size : 0;
}

/* What is left to compare after some edits. */
struct attempt {
    const char *text;
    const char *word;
    unsigned edits;
};

/* Tries each of the four edits at the first difference, depth first. */
static bool start_resembles(struct attempt first, bool prefix)
{
    struct attempt open[1 + 3 * EDITS_MAX];
    size_t count = 0;
    open[count++] = first;
    while (count > 0) {
        const struct attempt at = open[--count];
        const char *text = apostrophes_skip(at.text);
        const char *word = at.word;
        for (size_t size = 0; (size = shared_size(text, word)) > 0; word += size) {
            text = apostrophes_skip(text + size);
        }
        if (!*word && (prefix || ends_word(*text))) {
            return true;
        }
        if (at.edits == 0) {
            continue;
        }
        const char *text_next = text + character_size(text);
        const char *word_next = word + character_size(word);
        open[count++] = (struct attempt){text_next, word, at.edits - 1};
        open[count++] = (struct attempt){text, word_next, at.edits - 1};
        open[count++] = (struct attempt){text_next, word_next, at.edits - 1};
        if (shared_size(text, word_next) && shared_size(text_next, word)) {
            open[count++] = (struct attempt){
                text_next + character_size(text_next), word_next + character_size(word_next), at.edits - 1};
        }
    }
    return false;
}

bool wp_words_resemble(const char *text, const char *word, unsigned edits, bool prefix)
{
    WP_ASSERT(edits <= EDITS_MAX && word[0] != '\0');
    for (const char *at = text; *at; at++) {
        if (at != text && at[-1] != '\'' && !is_gap(at[-1])) {
            continue;
        }
        bool likely = at[0] == word[0] || at[0] == word[1] || at[1] == word[0] || at[1] == word[1];
        if (likely && start_resembles((struct attempt){at, word, edits}, prefix)) {
            return true;
        }
    }
    return false;
}
