/* The line that a person types. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/cli/edit.h"
#include "client/cli/text.h"

static struct wp_edit edit;

static void type(const char *text)
{
    size_t taken;
    for (size_t size = strlen(text); size > 0; text += taken, size -= taken) {
        assert_int_equal(wp_edit_key(&edit, wp_text_rune(text, size, &taken)), 1);
    }
}

static void press(uint32_t key, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        wp_edit_key(&edit, key);
    }
}

static void edits_whole_characters(void **state)
{
    (void)state;
    type("Bär 日本");
    press(WP_KEY_LEFT, 1);
    press(WP_KEY_BACKSPACE, 1);
    assert_string_equal(edit.text, "Bär 本");
    press(WP_KEY_HOME, 1);
    press(WP_KEY_RIGHT, 1);
    press(WP_KEY_DELETE, 1);
    type("ee\xcc\x81");
    assert_string_equal(edit.text, "Bee\xcc\x81r 本");
    press(WP_KEY_BACKSPACE, 1); /* the letter with its accent */
    assert_string_equal(edit.text, "Ber 本");
}

static void moves_and_cuts_words(void **state)
{
    (void)state;
    type("one two  three");
    press(WP_KEY_CUT_WORD, 1);
    assert_string_equal(edit.text, "one two  ");
    press(WP_KEY_WORD_LEFT, 1);
    press(WP_KEY_CUT_RIGHT, 1);
    assert_string_equal(edit.text, "one ");
    press(WP_KEY_HOME, 1);
    press(WP_KEY_WORD_RIGHT, 1);
    press(WP_KEY_CUT_LEFT, 1);
    assert_string_equal(edit.text, " ");
}

static void keys_at_the_borders_do_nothing(void **state)
{
    (void)state;
    press(WP_KEY_LEFT, 2);
    press(WP_KEY_BACKSPACE, 1);
    press(WP_KEY_DELETE, 1);
    press(WP_KEY_RIGHT, 1);
    press(WP_KEY_WORD_LEFT, 1);
    press(WP_KEY_WORD_RIGHT, 1);
    assert_int_equal(edit.size, 0);
    assert_int_equal(wp_edit_key(&edit, 0x1b), 0); /* no control characters */
    assert_int_equal(wp_edit_key(&edit, WP_KEY_PAGE_UP), 0);
}

static void old_lines_come_back_and_replace_nothing_that_was_typed(void **state)
{
    (void)state;
    type("first");
    wp_edit_keep(&edit);
    type("second");
    wp_edit_keep(&edit);
    press(WP_KEY_UP, 1);
    assert_string_equal(edit.text, "second");
    press(WP_KEY_UP, 5);
    assert_string_equal(edit.text, "first");
    press(WP_KEY_DOWN, 5);
    assert_string_equal(edit.text, "");
    type("dra");
    press(WP_KEY_UP, 1);
    assert_string_equal(edit.text, "dra");
    press(WP_KEY_CUT_LEFT, 1);
    press(WP_KEY_UP, 1);
    type(" and more");
    press(WP_KEY_UP, 1);
    press(WP_KEY_DOWN, 1);
    assert_string_equal(edit.text, "second and more");
}

static void remembers_a_bounded_number_of_lines(void **state)
{
    (void)state;
    for (unsigned i = 0; i < WP_EDIT_LINES + 3; i++) {
        wp_edit_key(&edit, 'a' + i % 26);
        wp_edit_keep(&edit);
    }
    assert_int_equal(edit.line_count, WP_EDIT_LINES);
    press(WP_KEY_UP, WP_EDIT_LINES + 3);
    assert_string_equal(edit.text, "d");
}

static void a_full_line_takes_no_more(void **state)
{
    (void)state;
    press('x', WP_EDIT_SIZE_MAX - 1);
    assert_int_equal(wp_edit_key(&edit, 0xe4), 0); /* two bytes */
    assert_int_equal(wp_edit_key(&edit, 'y'), 1);
    assert_int_equal(wp_edit_key(&edit, 'z'), 0);
    assert_int_equal(edit.size, WP_EDIT_SIZE_MAX);
}

static int setup(void **state)
{
    (void)state;
    return wp_text_init();
}

static int empty(void **state)
{
    (void)state;
    wp_edit_free(&edit);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(edits_whole_characters, empty),
        cmocka_unit_test_teardown(moves_and_cuts_words, empty),
        cmocka_unit_test_teardown(keys_at_the_borders_do_nothing, empty),
        cmocka_unit_test_teardown(old_lines_come_back_and_replace_nothing_that_was_typed, empty),
        cmocka_unit_test_teardown(remembers_a_bounded_number_of_lines, empty),
        cmocka_unit_test_teardown(a_full_line_takes_no_more, empty),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
