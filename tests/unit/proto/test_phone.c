/* Telephone numbers as people write them. The web app's test reads the same examples. */
#include <stdio.h>
#include <string.h>

#include "proto/phone.h"
#include "tests/support/test.h"

TEST(a_number_has_one_reading_or_is_refused)
{
    FILE *file = fopen(WP_PHONE_VECTORS, "r");
    assert_non_null(file);
    char typed[64], expected[64];
    while (fscanf(file, "%63[^\t]\t%63s\n", typed, expected) == 2) {
        struct wp_phone phone = {.dialled = "refused"};
        if (!wp_phone_read(typed, &phone)) {
            assert_null(wp_profile_field_problem(WP_PROFILE_PHONE, phone.written));
        }
        if (strcmp(phone.dialled, expected) != 0) {
            fail_msg("\"%s\" gave %s", typed, phone.dialled);
        }
    }
    assert_true(feof(file));
    (void)fclose(file);
}

TEST(a_profile_keeps_the_writers_punctuation)
{
    static const char *const examples[][2] = {{"+44 (0)20 7946-0018 ext. 12", "+44 (0)20 7946-0018 ext. 12"},
        {"\u202a020\u202f7946\u20110018\u202c", "020 7946-0018"}, {"４７１１", "4711"}, {"'0201", "0201"},
        {"tel:+442079460018;ext=12", "+442079460018 x 12"}, {"", ""}};
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct wp_phone phone;
        const char *text = examples[i][0];
        assert_null(wp_phone_field_read(WP_PROFILE_PHONE, &text, &phone));
        assert_string_equal(text, examples[i][1]);
    }
}

TEST(what_earlier_releases_stored_stays_valid_for_replicas)
{
    assert_null(wp_profile_field_problem(WP_PROFILE_PHONE, "4100 / 4101"));
}
