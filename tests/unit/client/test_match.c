/* What a search of messages finds. */
#include "client/core/history/match.h"
#include "client/core/state/core.h"
#include "client/core/state/fold.h"
#include "tests/support/test.h"

static bool finds(const char *query, const char *text)
{
    struct wp_buffer needle = WP_BUFFER_INIT, hay = WP_BUFFER_INIT;
    assert_int_equal(wp_text_fold(wp_text_slice(query), &needle), 0);
    assert_int_equal(wp_text_fold(wp_text_slice(text), &hay), 0);
    bool found = wp_text_matches(wp_slice(hay.data, hay.size), wp_slice(needle.data, needle.size));
    wp_buffer_free(&needle);
    wp_buffer_free(&hay);
    return found;
}

TEST(every_word_must_match_in_any_order)
{
    assert_true(finds("Tess Quill", "QUILL, Tess, ID 5521"));
    assert_true(finds("Quill, Tess", "Tess Quill needs a review"));
    assert_true(finds("pot  quill", "Quill^Tess\nPotassium 6.8"));
    assert_false(finds("Tess Quill", "Quill, Tom"));
    assert_false(finds("Ann Lee", "the cannula is bleeding"));
    assert_false(finds("?", "no question"));
}

TEST(a_part_of_the_text_is_found_as_it_is)
{
    assert_true(finds("kalaemia", "Hyperkalaemia"));
    assert_true(finds("?", "10 units?"));
    assert_true(finds("太郎 山田", "患者山田太郎です"));
}

TEST(a_number_matches_whole)
{
    assert_true(finds("bed 1", "Bed 12 is free, but not bed 1."));
    assert_true(finds("bed 4", "bed4a"));
    assert_true(finds("5521", "MRN 005521"));
    assert_true(finds("6.8 k", "K=6.8mmol/l"));
    assert_true(finds("90", "BP 90/60"));
    assert_true(finds("quill bed 04", "Bed 12 moves to bed: 4 (Quill)"));
    assert_false(finds("bed 1", "bed 12"));
    assert_false(finds("bed 1", "Bed 12: give 1 g at 01:30"));
    assert_false(finds("bed 1", "bed 21, bed 101, K 6.1, INR 1.5, trop 0.01"));
    assert_false(finds("6.8", "bed 6, 8 units, Hb 16.8"));
}

TEST(accents_and_a_keyboards_punctuation_do_not_matter)
{
    assert_true(finds("jose muller", "MÜLLER, José"));
    assert_true(finds("O’Brien\u00a0Seán", "Sean O'Brien"));
    assert_true(finds("obrien", "O’Brien"));
    assert_true(finds("иван петров", "ПЕТРОВ, Иван"));
}
