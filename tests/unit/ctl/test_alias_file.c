/* Lists of aliases as spreadsheets save them. */
#include <stdint.h>

#include <stdio.h>
#include <string.h>

#include "ctl/import/alias_file.h"
#include "tests/support/test.h"

/* "ALIAS>TARGET" for each row, or the first problem. */
static const char *parsed_as(const char *text, bool literal, const char *layout)
{
    static char out[512];
    struct ctl_csv csv = {.literal = literal};
    struct ctl_columns columns = {.layout = layout};
    json_t *rows = ctl_alias_file_parse(&csv, &columns, text, strlen(text));
    const char *key;
    json_t *row;
    size_t used = 0;
    json_object_foreach(rows, key, row)
    {
        used += (size_t)snprintf(out + used, sizeof out - used, "%s>%s ",
            json_string_value(json_object_get(row, "alias")),
            json_string_value(json_object_get(row, "target")));
    }
    if (csv.problems) {
        (void)snprintf(out, sizeof out, "%s", json_string_value(json_array_get(csv.problems, 0)));
    }
    (void)ctl_columns_finish(&columns, &csv, NULL);
    json_decref(rows);
    return out;
}

static const char *parsed(const char *text, bool literal)
{
    return parsed_as(text, literal, NULL);
}

static void assert_refused(const char *text, const char *words)
{
    assert_non_null(strstr(parsed(text, false), words));
}

TEST(test_real_aliases_are_kept_as_written)
{
    assert_string_equal(
        parsed("Target;Alias\nAnn;4W^412/A\n#ICU;  4  West \n%cardio;+1 555-0100\nbob;0815\ndesk;*\n", false),
        "4W^412/A>ann 4 West>#icu +1 555-0100>%cardio 0815>bob *>desk ");
}

TEST(test_pagers_and_bleeps)
{
    assert_string_equal(parsed("Pager,User\n4711 / 4712,ann\n", false), "4711>ann 4712>ann ");
    assert_string_equal(
        parsed("Bleep No.;User\n0815, 0816 / 0817;ann\n", false), "0815>ann 0816>ann 0817>ann ");
    assert_string_equal(parsed("Bleep,User\n4711 / 4712,ann\n", true), "4711 / 4712>ann ");
    assert_string_equal(
        parsed("pager;alias;user\n1;412/1;a\n2;030 / 12345;b\n3;555 010;c\n4;123,456;d", false),
        "412/1>a 030 / 12345>b 555 010>c 123,456>d ");
    assert_string_equal(parsed("alias,user\n412/413,a\n020/794/600,b\n", false), "412/413>a 020/794/600>b ");
    assert_string_equal(
        parsed("Pager,User,Bleep No.\n11,a,12\n,b,22\n31,c,-\n", false), "11>a 12>a 22>b 31>c ");
    assert_refused("Pager,User,Bleep\n,a,\n", "line 2: the alias is missing");
    assert_refused("pager,user\n4711 / 4712,ann\n4712,bob\n", "line 3: the alias \"4712\" is already");
}

TEST(test_guards_of_numbers_are_removed)
{
    assert_string_equal(
        parsed("alias,target\n'0815,ann\n\"=\"\"007\"\"\",bob\n", false), "0815>ann 007>bob ");
}

TEST(test_numbers_that_a_spreadsheet_has_changed_are_refused)
{
    assert_refused("alias,target\n5.55123E+09,ann\n", "line 2: a spreadsheet");
    assert_refused("alias,target\n1,ann\n4711.0,ann\n", "line 3: a spreadsheet");
    assert_string_equal(parsed("alias,target\n4711.0,ann\n", true), "4711.0>ann ");
    assert_string_equal(parsed("alias,target\n4.12,ann\n4E12,bob\n", false), "4.12>ann 4E12>bob ");
}

TEST(test_an_alias_has_one_target)
{
    assert_string_equal(parsed("alias,target\nICU,ann\nicu,Ann\nspare,\nold,N/A\n", false), "ICU>ann ");
    assert_refused("alias,target\nICU,ann\nicu,bob\n", "line 3: the alias \"icu\" is already on line 2");
}

TEST(test_what_cannot_be_an_alias_is_named)
{
    assert_refused("alias,target\n#12,ann\n", "begins with @, # or %");
    assert_refused("alias,target\n,ann\n", "the alias is missing");
    assert_refused("alias,target\n12,Ann Lee\n", "not a valid target");
    assert_refused("alias,owner\n12,ann\n", "no column is known to be the target");
    assert_refused("alias,target\n12,\n", "no row has both");
}

TEST(test_a_layout_says_which_columns_have_aliases_and_targets)
{
    const char *text = "Switchboard\nLogin;Funk;Bleep;Room\nann;11;12;7\nbob;;22;8\n";
    assert_refused(text, "line 2: no column is known to be the target");
    assert_string_equal(parsed_as(text, false, "Login=target, *=ignore"), "12>ann 22>bob ");
    assert_string_equal(parsed_as(text, false, "Login=target, Funk=alias, Bleep=alias, Room=ignore"),
        "11>ann 12>ann 22>bob ");
    assert_string_equal(parsed_as(text, false, "Login=target, Room=alias, *=ignore"), "7>ann 8>bob ");
}
