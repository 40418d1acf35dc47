/* The lists that the simulator's option --faults takes, and that a breach prints. */
#include <stdio.h>
#include <string.h>

#include "tests/sim/fault_names.h"
#include "tests/sim/faults.h"
#include "tests/support/test.h"

static char output[4096];

static FILE *output_open(void)
{
    output[0] = '\0';
    FILE *file = fmemopen(output, sizeof output, "w");
    assert_non_null(file);
    return file;
}

static uint32_t parsed(const char *list)
{
    uint32_t kinds = 0;
    assert_true(sim_fault_names_parse(list, stderr, &kinds));
    return kinds;
}

static const char *printed(uint32_t kinds)
{
    FILE *file = output_open();
    sim_fault_names_print(kinds, file);
    assert_int_equal(fclose(file), 0);
    return output;
}

/* Returns the error message for a list that must be refused. */
static const char *refusal(const char *list)
{
    uint32_t kinds = SIM_FAULT_PAUSE;
    FILE *file = output_open();
    assert_false(sim_fault_names_parse(list, file, &kinds));
    assert_int_equal(fclose(file), 0);
    assert_int_equal(kinds, SIM_FAULT_PAUSE);
    return output;
}

TEST(a_list_is_the_union_of_its_items)
{
    assert_int_equal(parsed("kill"), SIM_FAULT_KILL);
    assert_int_equal(parsed("kill-all"), SIM_FAULT_KILL_ALL);
    assert_int_equal(parsed("roles,teams"), SIM_FAULT_ROLES | SIM_FAULT_TEAMS);
    assert_int_equal(parsed("kill,default,kill"), SIM_FAULT_EVERY);
    assert_int_equal(parsed("none"), 0);
}

TEST(names_mean_the_numbers_of_recorded_seeds)
{
    static const struct {
        const char *list;
        uint32_t number;
    } rows[] = {
        {"kill,pause,slow,clock-skew,routers", 341},
        {"kill-all,cut,disk,transfer,teams", 682},
        {"default", 1023},
        {"default,rollback", 2047},
        {"default,disaster", 3071},
        {"default,narrow", 17407},
        {"default,recall", 132095},
        {"default,repeats", 263167},
        {"default,roles", 525311},
        {"default,groups", 1049599},
        {"default,paging-no-rings", 1967103},
        {"default,rings", 4195327},
        {"default,paging", 6161407},
        {"default,paging,clock-steps", 8258559},
        {"default,history", 8389631},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(parsed(rows[i].list), rows[i].number);
        assert_string_equal(printed(rows[i].number), rows[i].list);
    }
}

TEST(an_item_may_be_a_decimal_number)
{
    assert_int_equal(parsed("6161407"), 6161407);
    assert_int_equal(parsed("0"), 0);
    assert_int_equal(parsed("010"), 10);
    assert_int_equal(parsed("4294967295"), UINT32_MAX);
    assert_int_equal(parsed("1023,disaster"), 3071);
}

TEST(an_unknown_item_is_quoted_with_the_valid_names)
{
    const char *message = refusal("default,pagin,roles");
    assert_non_null(strstr(message, "unknown fault \"pagin\""));
    assert_non_null(strstr(message, "\n  paging "));
    assert_non_null(strstr(message, "\n  history "));
}

TEST(near_misses_are_unknown)
{
    static const char *const lists[] = {"kills", "Kill", "kill cut", " 1", "-1", "+1", "0x10", "12kill",
        "4294967296", "18446744073709551617"};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        assert_non_null(strstr(refusal(lists[i]), "unknown fault"));
    }
}

TEST(an_empty_item_is_refused_with_the_valid_names)
{
    static const char *const lists[] = {"", ",", "default,", ",default", "kill,,cut"};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const char *message = refusal(lists[i]);
        assert_non_null(strstr(message, "empty name"));
        assert_non_null(strstr(message, "\n  default "));
    }
}

TEST(no_faults_and_unnamed_bits_can_be_printed)
{
    assert_string_equal(printed(0), "none");
    assert_string_equal(printed(4096), "4096");
    assert_string_equal(printed(SIM_FAULT_EVERY | 4096 | 8192), "default,12288");
}

TEST(a_printed_list_parses_to_the_same_faults)
{
    for (uint32_t bit = 0; bit < 32; bit++) {
        uint32_t one = UINT32_C(1) << bit;
        assert_int_equal(parsed(printed(one)), one);
        assert_int_equal(parsed(printed(~one)), ~one);
    }
}
