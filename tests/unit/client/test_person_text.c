/* Text of others on a terminal: nothing in it steers the terminal, and its width is known. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/cli/show.h"
#include "client/cli/text.h"

static void clean_is(const char *text, size_t size, bool lines, const char *wanted)
{
    char *clean = wp_text_clean(text, size, lines);
    assert_string_equal(clean, wanted);
    free(clean);
}

static void control_characters_become_signs(void **state)
{
    (void)state;
    clean_is("\x1b[2Jgone\x07\x7f", 10, true, "␛[2Jgone␇␡");
    clean_is("\xc2\x9b"
             "31m",
        5, true,
        "\xef\xbf\xbd"
        "31m"); /* CSI in one character */
    clean_is("a\0b", 3, true, "a␀b");
    clean_is("a\r\nb\rc", 6, true, "a\nb␍c");
}

static void what_turns_or_joins_characters_goes(void **state)
{
    (void)state;
    clean_is("abc\xe2\x80\xae"
             "fdp.exe",
        13, true, "abcfdp.exe");
    clean_is("👩‍⚕️", strlen("👩‍⚕️"), true, "👩⚕");
    clean_is("👍🏽", strlen("👍🏽"), true, "👍");
    clean_is("é", strlen("é"), true, "é");
}

static void many_accents_on_one_character_are_cut(void **state)
{
    (void)state;
    char text[1 + 2 * 50];
    text[0] = 'a';
    for (int i = 0; i < 50; i++) {
        memcpy(text + 1 + 2 * i, "\xcc\x81", 2);
    }
    char *clean = wp_text_clean(text, sizeof text, true);
    assert_int_equal(strlen(clean), 1 + 2 * 3);
    free(clean);
}

static void broken_utf8_is_replaced(void **state)
{
    (void)state;
    clean_is("a\xff"
             "b",
        3, true, "a�b");
    clean_is("\xc3", 1, true, "�");                /* ends too early */
    clean_is("\xc0\xaf", 2, true, "��");           /* longer than it needs to be */
    clean_is("\xed\xa0\x80", 3, true, "���");      /* half of a pair */
    clean_is("\xf4\x90\x80\x80", 4, true, "����"); /* above the last character */
}

static void line_ends_stay_or_are_spaces(void **state)
{
    (void)state;
    clean_is("one\ntwo\tthree", 13, true, "one\ntwo    three");
    clean_is("one\ntwo\xe2\x80\xa8three", 15, false, "one two three");
}

static void wraps_at_spaces_and_cuts_long_words(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        unsigned columns;
        const char *lines[5];
    } rows[] = {
        {"the quick brown fox", 10, {"the quick", "brown fox"}},
        {"exactly ten", 7, {"exactly", "ten"}},
        {"abcdefghij", 4, {"abcd", "efgh", "ij"}},
        {"one\n\ntwo", 20, {"one", "", "two"}},
        {"日本語です", 5, {"日本", "語で", "す"}},
        {"日本", 1, {"日", "本"}}, /* too narrow for any: one at a time */
        {"a    b", 3, {"a", "b"}},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *text = rows[i].text;
        size_t size = strlen(text), next = 0, line = 0;
        while (size > 0) {
            size_t taken = wp_text_line(text, size, rows[i].columns, &next);
            assert_non_null(rows[i].lines[line]);
            assert_int_equal(taken, strlen(rows[i].lines[line]));
            assert_memory_equal(text, rows[i].lines[line], taken);
            line++;
            text += next;
            size -= next;
        }
        assert_null(rows[i].lines[line]);
    }
}

static void widths_are_counted_in_columns(void **state)
{
    (void)state;
    assert_int_equal(wp_text_columns("äb日", strlen("äb日")), 4);
    assert_int_equal(wp_text_fit("äb日x", strlen("äb日x"), 3), 3);
    assert_int_equal(wp_text_fit("e\xcc\x81x", 4, 1), 3); /* the accent goes with its letter */
}

static void a_status_is_the_agents_and_is_clean(void **state)
{
    (void)state;
    char text[WP_STATUS_SIZE];
    json_t *message = json_pack("{s:{s:s, s:s}}", "status", "text", "Taken by Cem\n\033Ay", "note", "2 of 5");
    wp_show_status(message, text);
    assert_string_equal(text, "Taken by Cem ␛Ay, 2 of 5");
    json_decref(message);
}

static int setup(void **state)
{
    (void)state;
    return wp_text_init();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_characters_become_signs),
        cmocka_unit_test(what_turns_or_joins_characters_goes),
        cmocka_unit_test(many_accents_on_one_character_are_cut),
        cmocka_unit_test(broken_utf8_is_replaced),
        cmocka_unit_test(line_ends_stay_or_are_spaces),
        cmocka_unit_test(wraps_at_spaces_and_cuts_long_words),
        cmocka_unit_test(widths_are_counted_in_columns),
        cmocka_unit_test(a_status_is_the_agents_and_is_clean),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
