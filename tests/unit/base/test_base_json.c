/* The JSON getters: what each returns for its own type, for another type and for a missing member. */
#include "base/json.h"
#include "tests/support/test.h"

TEST(test_a_getter_reads_only_its_own_type)
{
    static const struct {
        const char *json, *string;
        json_int_t number;
        bool is_true;
        size_t count;
    } rows[] = {
        {"{\"a\": \"7\"}", .string = "7"},
        {"{\"a\": \"\"}", .string = ""},
        {"{\"a\": -9007199254740993}", .number = -9007199254740993},
        {"{\"a\": true}", .is_true = true},
        {"{\"a\": [1, 2]}", .count = 2},
        {.json = "{\"a\": 2.0}"},
        {.json = "{\"a\": false}"},
        {.json = "{\"a\": null}"},
        {.json = "{\"a\": {\"a\": 1}}"},
        {.json = "{\"b\": \"7\"}"},
        {.json = "[\"a\"]"},
        {.json = NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *object = json_loads(rows[i].json, 0, NULL);
        const char *text = rows[i].string ? rows[i].string : "";
        assert_true(object || !rows[i].json);
        assert_ptr_equal(wp_json_string(object, "a"), rows[i].string ? wp_json_text(object, "a") : NULL);
        assert_string_equal(wp_json_text(object, "a"), text);
        assert_true(wp_json_is(object, "a", text));
        assert_false(wp_json_is(object, "a", "77"));
        assert_int_equal(wp_json_number(object, "a"), rows[i].number);
        assert_int_equal(wp_json_true(object, "a"), rows[i].is_true);
        assert_int_equal(wp_json_count(object, "a"), rows[i].count);
        json_decref(object);
    }
}
