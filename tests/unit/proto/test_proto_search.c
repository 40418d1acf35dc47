/* Whom a directory search finds, and in which order (proto/search.c). */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "proto/search.h"
#include "proto/search_words.h"
#include "tests/support/test.h"

static const char *const staff[][4] = {
    {"omar", "Omar Haddad", "Registrar", "Cardiology"},
    {"ali", "Ali Haddad", "Porter", "Theatres"},
    {"hadi", "Haddadi Reza", "Nurse", "Cardiology"},
    {"lena", "Lena Hadad", "Pharmacist", "Pharmacy"},
    {"zoe", "Zoë Müller", "Cardiologist", "Heart centre"},
    {"maya", "Maya Lindqvist", "Charge nurse", "Intensive care"},
    {"ivo", "Ivo O'Brien", "Nurse", "ICU"},
    {"priya", "Dr Priya Raman", "", "Critical Care"},
    {"drew", "Drew Raman", "Clerk", "Ward 4"},
    {"mo", "Muhammad Khan", "RN", "PICU"},
    {"kat", "Katherine Li", "Consultant", "Neurology"},
    {"lisa", "Lisa Adams", "Anesthesiologist", "Ward 5"},
    {"olga", "Ольга Иванова", "Clerk", "A&E"},
    {"u1001", "李小明", "", ""},
    {"cardio", "Cardiology on call", "", ""},
    {"intensive-care", "", "", ""},
};

/* The ids, best first. Those that matched by a similar spelling have a '~'. */
static const char *found(const char *text)
{
    static struct wp_search_result result;
    static char ids[512];
    struct wp_search_query query;
    wp_search_query_parse(text, &query);
    wp_search_result_init(&result, WP_SEARCH_HITS_MAX);
    for (size_t i = 0; i < sizeof staff / sizeof staff[0]; i++) {
        char folded[WP_PROFILE_DESCRIBING][WP_SEARCH_FOLDED_SIZE];
        for (int k = 0; k < WP_PROFILE_DESCRIBING; k++) {
            wp_search_fold(staff[i][k + 1], folded[k]);
        }
        uint8_t order[WP_SEARCH_ORDER_SIZE];
        Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
        entry.id = wp_lend_text(staff[i][0]);
        entry.order = wp_lend_bytes(order, sizeof order);
        if (wp_search_match(
                &query, entry.id, (const char *const[]){folded[0], folded[1], folded[2]}, order)) {
            wp_search_offer(&result.people, &entry);
        }
    }
    size_t size = 0;
    ids[0] = '\0';
    for (uint32_t i = 0; i < result.people.count; i++) {
        const Wp__DirectoryEntry *entry = result.people.best[i];
        size += (size_t)snprintf(ids + size, sizeof ids - size, "%s%s%s", i ? " " : "",
            wp_search_is_approximate(entry) ? "~" : "", entry->id);
    }
    return ids;
}

TEST(whole_names_come_before_their_beginnings)
{
    assert_string_equal(found("Haddad"), "ali omar hadi ~lena");
    assert_string_equal(found("li"), "kat lisa maya");
    assert_string_equal(found("haddad, omar"), "omar");
    assert_string_equal(found("brien"), "ivo");
    assert_string_equal(found("小明"), "u1001");
}

TEST(an_honorific_is_optional_and_prefers_doctors)
{
    assert_string_equal(found("Dr Haddad"), "omar ali hadi ~lena");
    assert_string_equal(found("Dr. Raman"), "priya drew");
    assert_string_equal(found("Prof Dr Muller"), "zoe");
    assert_string_equal(found("Ms Lindq"), "maya");
    assert_string_equal(found("Sister Maya"), "maya");
    assert_string_equal(found("dre"), "drew");
    assert_string_equal(found("Dr Nobody"), "");
}

TEST(a_misspelt_name_is_found_after_the_right_one)
{
    assert_string_equal(found("Hadad"), "lena ~ali ~omar ~hadi");
    assert_string_equal(found("Omra Haddad"), "~omar");
    assert_string_equal(found("Catherine"), "~kat");
    assert_string_equal(found("Mohammed"), "~mo");
    assert_string_equal(found("obrian"), "~ivo");
    assert_string_equal(found("Ивнова"), "~olga");
    assert_string_equal(found("farmacist"), "");
    assert_string_equal(found("pharmcist"), "~lena");
}

TEST(a_job_is_found_by_its_usual_words)
{
    assert_string_equal(found("cardiologist"), "zoe omar cardio hadi");
    assert_string_equal(found("cardiologis"), "zoe cardio hadi omar");
    assert_string_equal(found("ICU nurse"), "ivo maya");
    assert_string_equal(found("nurse in intensive care"), "maya ivo");
    assert_string_equal(found("ICU"), "ivo priya intensive-care maya");
    assert_string_equal(found("cardiology doctor"), "omar zoe");
    assert_string_equal(found("anaesthetist"), "lisa");
    assert_string_equal(found("emergency"), "olga");
    assert_string_equal(found("cardiology on call"), "cardio");
    assert_string_equal(found("cardiologist on call"), "cardio");
}

TEST(a_neighbouring_word_with_another_meaning_is_not_found)
{
    assert_string_equal(found("NICU"), "");
    assert_string_equal(found("nephrology"), "");
    assert_string_equal(found("urology"), "");
    assert_string_equal(found("ward 4"), "drew");
    assert_string_equal(found("u1002"), "");
    assert_string_equal(found("registrar"), "omar");
    assert_string_equal(found("..."), "");
}

static bool finds(const char *text, const char *id, const char *name, bool role)
{
    struct wp_search_query query;
    char folded[WP_SEARCH_FOLDED_SIZE];
    uint8_t order[WP_SEARCH_ORDER_SIZE];
    wp_search_query_parse(text, &query);
    wp_search_fold(name, folded);
    return (role ? wp_search_match_role : wp_search_match)(
        &query, id, (const char *const[]){folded, "", ""}, order);
}

TEST(words_are_found_joined_or_apart)
{
    const char *const spellings[][4] = {{"ward 4", "ward4", "ward-4", "ward_4"},
        {"renal on call", "renal-oncall", "renaloncall", "renal.on-call"},
        {"anne marie", "annemarie", "anne-marie", "anne.marie"}};
    for (unsigned i = 0; i < 3 * 4 * 4; i++) {
        const char *typed = spellings[i / 16][i / 4 % 4];
        const char *listed = spellings[i / 16][i % 4];
        assert_true(finds(typed, "x", listed, false));
        assert_true(finds(typed, listed, "", false));
    }
    assert_string_equal(found("ward4"), "drew");
    assert_string_equal(found("oncall cardiology"), "cardio");
    assert_string_equal(found("o brien"), "ivo");
    assert_false(finds("ward 4", "ward14", "", false));
    assert_false(finds("ward 4", "smith4", "Ward 5", false));
    assert_false(finds("lia", "x", "Li Adams", false));
}

TEST(a_role_is_found_with_its_holders_grade)
{
    assert_true(finds("cardiology registrar on call", "cardio", "Cardiology on call", true));
    assert_true(finds("cardiology regis", "cardio", "Cardiology on call", true));
    assert_false(finds("cardiology registrar on call", "cardio", "Cardiology consultant on call", true));
    assert_false(finds("renal registrar on call", "cardio", "Cardiology on call", true));
    assert_false(finds("registrar", "cardio", "Cardiology on call", true));
    assert_false(finds("anna registrar", "anna", "Anna Berg", false));
}

#define WORD_SIZE 6U

/* The textbook's table for the optimal string alignment distance. */
static unsigned distance(const char *a, const char *b)
{
    unsigned d[WORD_SIZE + 1][WORD_SIZE + 1] = {{0}};
    for (size_t i = 0; i <= strlen(a); i++) {
        for (size_t k = 0; k <= strlen(b); k++) {
            unsigned best = i && k ? d[i - 1][k - 1] + (a[i - 1] != b[k - 1]) : (unsigned)(i + k);
            best = i && d[i - 1][k] + 1 < best ? d[i - 1][k] + 1 : best;
            best = k && d[i][k - 1] + 1 < best ? d[i][k - 1] + 1 : best;
            bool swapped = i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1];
            d[i][k] = swapped && d[i - 2][k - 2] + 1 < best ? d[i - 2][k - 2] + 1 : best;
        }
    }
    return d[strlen(a)][strlen(b)];
}

/* Every number gives another word of the letters a, b and c, after an x. */
static void word_make(unsigned number, char ret_word[WORD_SIZE + 1])
{
    size_t size = 0;
    ret_word[size++] = 'x';
    for (; number > 0; number = (number - 1) / 3) {
        ret_word[size++] = (char)('a' + (number - 1) % 3);
    }
    ret_word[size] = '\0';
}

TEST(resemblance_agrees_with_the_edit_distance)
{
    const unsigned words = 364; /* All with up to five of those letters. */
    for (unsigned pair = 0; pair < words * words; pair++) {
        char text[WORD_SIZE + 1];
        char word[WORD_SIZE + 1];
        word_make(pair / words, text);
        word_make(pair % words, word);
        for (unsigned edits = 1; edits <= 2; edits++) {
            assert_int_equal(wp_words_resemble(text, word, edits, false), distance(text, word) <= edits);
        }
    }
}
