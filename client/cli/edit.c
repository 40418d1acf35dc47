#include "client/cli/edit.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/text.h"

static void text_drop(char **text)
{
    if (*text) {
        explicit_bzero(*text, strlen(*text));
        free(*text);
        *text = NULL;
    }
}

/* The place of the character before or behind `at`; accents go with what they stand on. */
static size_t place_left(const struct wp_edit *edit, size_t at)
{
    size_t taken;
    while (at > 0) {
        do {
            at--;
        } while (at > 0 && ((uint8_t)edit->text[at] & 0xc0) == 0x80);
        if (wp_text_rune_columns(wp_text_rune(edit->text + at, edit->size - at, &taken)) != 0) {
            break;
        }
    }
    return at;
}

static size_t place_right(const struct wp_edit *edit, size_t at)
{
    size_t taken = 0;
    if (at < edit->size) {
        wp_text_rune(edit->text + at, edit->size - at, &taken);
        at += taken;
    }
    while (at < edit->size &&
           wp_text_rune_columns(wp_text_rune(edit->text + at, edit->size - at, &taken)) == 0) {
        at += taken;
    }
    return at;
}

static size_t word_left(const struct wp_edit *edit)
{
    size_t at = edit->cursor;
    while (at > 0 && edit->text[at - 1] == ' ') {
        at--;
    }
    while (at > 0 && edit->text[at - 1] != ' ') {
        at--;
    }
    return at;
}

static size_t word_right(const struct wp_edit *edit)
{
    size_t at = edit->cursor;
    while (at < edit->size && edit->text[at] == ' ') {
        at++;
    }
    while (at < edit->size && edit->text[at] != ' ') {
        at++;
    }
    return at;
}

static void cut(struct wp_edit *edit, size_t first, size_t end)
{
    memmove(edit->text + first, edit->text + end, edit->size - end);
    edit->size -= end - first;
    edit->text[edit->size] = '\0';
    edit->cursor = first;
}

static int insert(struct wp_edit *edit, uint32_t rune)
{
    char text[4];
    size_t size = wp_text_encode(rune, text);
    if (edit->size + size > WP_EDIT_SIZE_MAX || (rune != '\n' && wp_text_rune_columns(rune) < 0)) {
        return 0;
    }
    memmove(edit->text + edit->cursor + size, edit->text + edit->cursor, edit->size - edit->cursor);
    memcpy(edit->text + edit->cursor, text, size);
    edit->size += size;
    edit->cursor += size;
    edit->text[edit->size] = '\0';
    return 1;
}

/* Older or newer lines; behind the newest stands an empty one. What was typed or changed is not replaced. */
static int line_show(struct wp_edit *edit, int step)
{
    bool newest = edit->line_at == edit->line_count;
    if ((step < 0 && edit->line_at == 0) || (step > 0 && newest) ||
        strcmp(edit->text, newest ? "" : edit->lines[edit->line_at]) != 0) {
        return 0;
    }
    unsigned at = edit->line_at + (unsigned)step;
    wp_edit_set(edit, at == edit->line_count ? "" : edit->lines[at]);
    edit->line_at = at;
    return 1;
}

int wp_edit_key(struct wp_edit *edit, uint32_t key)
{
    switch (key) {
    case WP_KEY_LINE:
        return insert(edit, '\n');
    case WP_KEY_BACKSPACE:
        cut(edit, place_left(edit, edit->cursor), edit->cursor);
        return 1;
    case WP_KEY_DELETE:
        cut(edit, edit->cursor, place_right(edit, edit->cursor));
        return 1;
    case WP_KEY_LEFT:
        edit->cursor = place_left(edit, edit->cursor);
        return 1;
    case WP_KEY_RIGHT:
        edit->cursor = place_right(edit, edit->cursor);
        return 1;
    case WP_KEY_WORD_LEFT:
        edit->cursor = word_left(edit);
        return 1;
    case WP_KEY_WORD_RIGHT:
        edit->cursor = word_right(edit);
        return 1;
    case WP_KEY_HOME:
        edit->cursor = 0;
        return 1;
    case WP_KEY_END:
        edit->cursor = edit->size;
        return 1;
    case WP_KEY_UP:
        return line_show(edit, -1);
    case WP_KEY_DOWN:
        return line_show(edit, 1);
    case WP_KEY_CUT_WORD:
        cut(edit, word_left(edit), edit->cursor);
        return 1;
    case WP_KEY_CUT_LEFT:
        cut(edit, 0, edit->cursor);
        return 1;
    case WP_KEY_CUT_RIGHT:
        cut(edit, edit->cursor, edit->size);
        return 1;
    default:
        return key < WP_KEY_NONE ? insert(edit, key) : 0;
    }
}

void wp_edit_set(struct wp_edit *edit, const char *text)
{
    size_t size = strnlen(text, WP_EDIT_SIZE_MAX);
    while (((uint8_t)text[size] & 0xc0) == 0x80) { /* no half character */
        size--;
    }
    explicit_bzero(edit->text, edit->size);
    memcpy(edit->text, text, size);
    edit->text[size] = '\0';
    edit->size = edit->cursor = size;
    edit->line_at = edit->line_count;
}

void wp_edit_keep(struct wp_edit *edit)
{
    char *line = edit->size > 0 ? strdup(edit->text) : NULL;
    if (line && edit->line_count == WP_EDIT_LINES) {
        text_drop(&edit->lines[0]);
        memmove(edit->lines, edit->lines + 1, (WP_EDIT_LINES - 1) * sizeof edit->lines[0]);
        edit->line_count--;
    }
    if (line) {
        edit->lines[edit->line_count++] = line;
    }
    wp_edit_set(edit, "");
}

void wp_edit_free(struct wp_edit *edit)
{
    for (unsigned i = 0; i < edit->line_count; i++) {
        text_drop(&edit->lines[i]);
    }
    explicit_bzero(edit, sizeof *edit);
}
