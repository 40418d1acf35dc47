/* Stories of one page, played through proto/page.
 *
 * A story begins with "SENDER LANE ADDRESS"; "lab" is a system, and Marta holds every role at first. "urgent"
 * climbs, and "urgent-unclimbing" does not. Each further line is "STEPS > EXPECTATIONS", with semicolons
 * between several of either. A STORY is played at both feature levels, and a line that begins with "6:" or
 * "7:" only at that one.
 *
 * A step is a row of `person_acts` or a name in cluster_step_play. A person acts with the page open, so has
 * seen every text, unless the step "NAME offline" has frozen their phone; "NAME online" ends that.
 *
 * An expectation is one of these:
 *
 *     NAME LIST HEADLINE [ABOUT] [unseen] [!ALERT...]   all that the person's row shows
 *     rings NAME... | rings nobody                      for the newest text
 *     corrects NAME:RING... | corrects nobody           how the newest correction rings
 *     crossed N | crossed nothing [lost] [outdated]     the newest text; N counts the texts from 1
 *     NAME also [takers N] [answerer NAME] [gone] [chooses | starts-urgent]   the rest of the row
 *     overtaken | settled | unsettled                   any other act must apply
 *
 * LIST is "needs" (Needs me), "waits" (Waiting for others) or "off".
 *
 * "Week: N" names one of the 25 situations of an ordinary week on a ward. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/page/correction.h"
#include "proto/page/summary.h"
#include "tests/support/page_home.h"
#include "tests/support/test.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define WORDS_MAX 8U
#define LINE_SIZE 256U

static const char *const people[] = {"ana", "cal", "marta", "ben", "ines"};

static const struct {
    const char *verb;
    struct wp_page_act act;
} person_acts[] = {
    {"opens", {.kind = WP_ACT_OPEN}},
    {"writes", {WP_ACT_WRITE, .manner = WP_MANNER_NORMAL}},
    {"urges", {WP_ACT_WRITE, .manner = WP_MANNER_URGENT}},
    {"writes-quietly", {WP_ACT_WRITE, .manner = WP_MANNER_QUIET}},
    {"takes", {.kind = WP_ACT_TAKE}},
    {"takes-with-text", {WP_ACT_TAKE, .manner = WP_MANNER_NORMAL}},
    {"declines", {WP_ACT_DECLINE, .manner = WP_MANNER_NOTE}},
    {"declines-last", {WP_ACT_DECLINE, .manner = WP_MANNER_NOTE, .is_last = true}},
    {"finishes", {.kind = WP_ACT_DONE}},
    {"finishes-with-text", {WP_ACT_DONE, .manner = WP_MANNER_NORMAL}},
    {"cancels", {WP_ACT_DONE, .manner = WP_MANNER_NOTE}},
    {"thanks", {WP_ACT_THANK, .manner = WP_MANNER_QUIET}},
    {"hides", {.kind = WP_ACT_HIDE}},
    {"hides-last", {WP_ACT_HIDE, .is_last = true}},
    {"corrects", {WP_ACT_WRITE, .manner = WP_MANNER_CORRECTION}},
    {"forwards", {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET}},
    {"hands-over", {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .is_hand_over = true}},
    {"adds", {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_ADD}},
    {"asks-instead", {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_INSTEAD}},
    {"tells-instead", {WP_ACT_FORWARD, .manner = WP_MANNER_QUIET, .passing = WP_PASS_FOR_ASKER}},
};

/* These are applied without being judged. */
static const struct {
    const char *verb;
    enum wp_act_kind kind;
} cluster_acts[] = {
    {"covers", WP_ACT_ASK},
    {"leaves", WP_ACT_GONE},
    {"returns", WP_ACT_BACK},
    {"acknowledges", WP_ACT_TAKE},
    {"refuses", WP_ACT_DECLINE},
    {"escalates", WP_ACT_OVERDUE},
    {"closes", WP_ACT_CLOSE},
};

struct play {
    struct page_home home;
    struct {
        bool is_offline;
        uint32_t basis, text_count;
    } phones[COUNT(people)];
    const char *line;
    bool is_overtaken;
};

static size_t person_find(const char *name)
{
    size_t i = 0;
    while (i < COUNT(people) - 1 && strcmp(people[i], name) != 0) {
        i++;
    }
    assert_string_equal(people[i], name);
    return i;
}

/* Missing words are empty. */
static void words_split(char *text, const char *ret_words[WORDS_MAX])
{
    char *rest = NULL;
    for (size_t i = 0; i < WORDS_MAX; i++, text = NULL) {
        ret_words[i] = strtok_r(text, " ", &rest);
        if (!ret_words[i]) {
            ret_words[i] = "";
        }
    }
}

static void person_act_play(struct play *play, size_t person, struct wp_page_act act, const char *target)
{
    const struct wp_page_status *status = &play->home.buffer.status;
    if (!play->phones[person].is_offline) {
        play->phones[person].basis = status->number;
        play->phones[person].text_count = status->text_count;
    }
    act.person = people[person];
    act.seen = (UINT64_C(1) << play->phones[person].text_count) - 1;
    if (target[0]) {
        act.target = people[person_find(target)];
    }
    act = page_home_act_place(&play->home, act, play->phones[person].basis);
    if (page_home_act(&play->home, act, play->phones[person].basis) != WP_ACT_APPLIES) {
        play->is_overtaken = true;
    }
}

/* "NAME recalls" takes back the person's newest text. */
static void recall_play(struct play *play, const char *person)
{
    const struct wp_page_status *status = &play->home.buffer.status;
    uint32_t tag = 0;
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (strcmp(status->texts[i].writer, person) == 0 && !status->texts[i].is_recalled) {
            tag = status->texts[i].tag;
        }
    }
    page_home_apply(&play->home, (struct wp_page_act){WP_ACT_RECALL, .tag = tag});
}

static void cluster_step_play(struct play *play, size_t person, const char *verb)
{
    const struct wp_page_status *status = &play->home.buffer.status;
    for (size_t i = 0; i < COUNT(cluster_acts); i++) {
        if (strcmp(cluster_acts[i].verb, verb) == 0) {
            page_home_apply(
                &play->home, (struct wp_page_act){cluster_acts[i].kind, .person = people[person]});
            return;
        }
    }
    if (strcmp(verb, "holds") == 0) {
        page_home_role_pass(&play->home, people[person]);
    } else if (strcmp(verb, "is-last-resort") == 0) {
        const struct wp_page_act ask = {WP_ACT_ASK, .person = people[person], .is_desk = true};
        page_home_apply(&play->home, ask);
    } else if (strcmp(verb, "recalls") == 0) {
        recall_play(play, people[person]);
    } else if (strcmp(verb, "offline") == 0) {
        play->phones[person].is_offline = true;
        play->phones[person].basis = status->number;
        play->phones[person].text_count = status->text_count;
    } else {
        assert_string_equal(verb, "online");
        play->phones[person].is_offline = false;
    }
}

/* "N minutes" and "N hours" let time pass. Any other step takes a second. */
static void step_play(struct play *play, char *step)
{
    const char *words[WORDS_MAX];
    words_split(step, words);
    uint64_t until_ms = play->home.now_ms + 1000;
    if (strcmp(words[1], "minutes") == 0) {
        until_ms += strtoull(words[0], NULL, 10) * 60000;
    } else if (strcmp(words[1], "hours") == 0) {
        until_ms += strtoull(words[0], NULL, 10) * 3600000;
    } else if (words[0][0]) {
        size_t row = 0;
        while (row < COUNT(person_acts) && strcmp(person_acts[row].verb, words[1]) != 0) {
            row++;
        }
        if (row < COUNT(person_acts)) {
            person_act_play(play, person_find(words[0]), person_acts[row].act, words[2]);
        } else {
            cluster_step_play(play, person_find(words[0]), words[1]);
        }
    }
    while (page_home_deadline_pass(&play->home, until_ms)) {
    }
    play->home.now_ms = until_ms;
}

static void word_append(char line[LINE_SIZE], const char *word)
{
    size_t length = strlen(line);
    (void)snprintf(line + length, LINE_SIZE - length, " %s", word);
}

static void row_describe(const struct wp_page_status *status, const char *person, char line[LINE_SIZE])
{
    static const char *const headlines[] = {"waiting", "taken", "answered", "done", "closed", "correction",
        "overdue", "declined", "gone", "not-taken-over"};
    static const char *const alerts[] = {"!overdue", "!declined", "!unseen", "!gone", "!not-taken-over"};
    const struct wp_page_summary summary = wp_page_summary_get(status, person);
    word_append(line, person);
    if (summary.needs_person) {
        assert_true(summary.is_open);
        word_append(line, "needs");
    } else if (summary.is_open) {
        word_append(line, "waits");
    } else {
        word_append(line, "off");
    }
    word_append(line, headlines[summary.headline]);
    if (summary.about) {
        word_append(line, summary.about);
    }
    if (summary.unseen) {
        word_append(line, "unseen");
    }
    for (size_t i = 0; i < COUNT(alerts); i++) {
        if (summary.part->alerts >> i & 1) {
            word_append(line, alerts[i]);
        }
    }
}

static void rings_describe(const struct wp_page_status *status, char line[LINE_SIZE])
{
    word_append(line, "rings");
    for (size_t i = 0; i < COUNT(people); i++) {
        if (wp_text_rings(status, people[i])) {
            word_append(line, people[i]);
        }
    }
    if (strcmp(line, " rings") == 0) {
        word_append(line, "nobody");
    }
}

static void correction_describe(const struct wp_page_status *status, char line[LINE_SIZE])
{
    static const char *const rings[] = {"", "if-shown", "if-on-duty", "urgent", "stat"};
    word_append(line, "corrects");
    for (size_t i = 0; i < COUNT(people); i++) {
        enum wp_correction_ring ring = wp_correction_ring_get(status, people[i]);
        char word[32];
        (void)snprintf(word, sizeof word, "%s:%s", people[i], rings[ring]);
        if (ring != WP_CORRECTION_SILENT) {
            word_append(line, word);
        }
    }
    if (strcmp(line, " corrects") == 0) {
        word_append(line, "nobody");
    }
}

static void number_append(char line[LINE_SIZE], int number)
{
    char word[16];
    (void)snprintf(word, sizeof word, "%d", number);
    word_append(line, word);
}

static void crossing_describe(const struct wp_page_text *text, char line[LINE_SIZE])
{
    word_append(line, "crossed");
    if (text->crossed == 0) {
        word_append(line, "nothing");
    } else {
        number_append(line, text->crossed);
    }
    if (text->lost_race) {
        word_append(line, "lost");
    }
    if (text->is_outdated) {
        word_append(line, "outdated");
    }
}

static void rest_describe(const struct wp_page_status *status, const char *person, char line[LINE_SIZE])
{
    const struct wp_page_summary summary = wp_page_summary_get(status, person);
    word_append(line, person);
    word_append(line, "also");
    if (summary.takers) {
        word_append(line, "takers");
        number_append(line, __builtin_popcountll(summary.takers));
    }
    if (summary.answerer) {
        word_append(line, "answerer");
        word_append(line, summary.answerer);
    }
    if (summary.has_gone) {
        word_append(line, "gone");
    }
    if (summary.chooses_manner) {
        word_append(line, "chooses");
    }
    if (summary.manner == WP_MANNER_URGENT) {
        word_append(line, "starts-urgent");
    }
}

static void expectation_check(struct play *play, const char *expected)
{
    const struct wp_page_status *status = &play->home.buffer.status;
    char actual[LINE_SIZE] = "", subject[32] = "";
    assert_int_equal(sscanf(expected, "%31s", subject), 1);
    if (strcmp(subject, "rings") == 0) {
        rings_describe(status, actual);
    } else if (strcmp(subject, "corrects") == 0) {
        correction_describe(status, actual);
    } else if (strcmp(subject, "crossed") == 0) {
        crossing_describe(&status->texts[status->text_count - 1], actual);
    } else if (strstr(expected, " also")) {
        rest_describe(status, people[person_find(subject)], actual);
    } else if (strcmp(subject, "overtaken") == 0) {
        word_append(actual, play->is_overtaken ? "overtaken" : "applied");
        play->is_overtaken = false;
    } else if (strstr(subject, "settled")) {
        word_append(actual, wp_page_status_is_settled(status) ? "settled" : "unsettled");
    } else {
        row_describe(status, people[person_find(subject)], actual);
    }
    if (strcmp(actual, expected) != 0) {
        fail_msg("level %u, \"%s\": expected%s, but got%s", status->level, play->line, expected, actual);
    }
}

static void line_play(struct play *play, const char *line)
{
    char copy[LINE_SIZE], *rest = copy;
    assert_true(snprintf(copy, sizeof copy, "%s", line) < (int)sizeof copy);
    play->line = line;
    for (char *steps = strsep(&rest, ">"); steps;) {
        step_play(play, strsep(&steps, ";"));
    }
    while (rest) {
        expectation_check(play, strsep(&rest, ";"));
    }
    if (play->is_overtaken) {
        fail_msg("\"%s\": an act did not apply", line);
    }
}

static void story_play(const char *const *lines, size_t count, uint32_t level)
{
    struct play play = {0};
    char heading[LINE_SIZE];
    const char *words[WORDS_MAX], *first = "marta";
    (void)snprintf(heading, sizeof heading, "%s", lines[0]);
    words_split(heading, words);
    struct wp_page_status page = {.sender = words[0],
        .address = words[2],
        .lane = WP__LANE__ROUTINE,
        .level = level,
        .from_system = strcmp(words[0], "lab") == 0};
    if (strcmp(words[1], "stat") == 0) {
        page.lane = WP__LANE__STAT;
    } else if (strcmp(words[1], "routine") != 0) {
        page.lane = WP__LANE__URGENT;
        page.climbs = !page.from_system && strcmp(words[1], "urgent") == 0;
    }
    if (page.address[0] == '#') {
        first = NULL;
    }
    page_home_begin(&play.home, &page, first);
    for (size_t i = 1; i < count; i++) {
        if (lines[i][1] != ':') {
            line_play(&play, lines[i]);
        } else if (strtoul(lines[i], NULL, 10) == level) {
            line_play(&play, lines[i] + 2);
        }
    }
}

#define STORY_FROM(first_level, name, ...)                                                                   \
    TEST(name)                                                                                               \
    {                                                                                                        \
        static const char *const lines[] = {__VA_ARGS__};                                                    \
        for (uint32_t level = first_level; level <= 7; level++) {                                            \
            story_play(lines, COUNT(lines), level);                                                          \
        }                                                                                                    \
    }
#define STORY(...) STORY_FROM(6, __VA_ARGS__)
#define STORY_7(...) STORY_FROM(7, __VA_ARGS__)

/* clang-format off */

/* Rule 1: a glance finishes no work, and words decide nothing. */

STORY(a_glance_finishes_nothing, "ana routine %medicine", /* Week: 1. */
    "> ana waits waiting marta; marta needs waiting marta",
    "marta opens; 48 hours > ana waits waiting marta; marta needs waiting marta")

STORY(an_answer_and_thanks, "ana routine %medicine", /* Week: 2. */
    "marta finishes-with-text > rings ana; ana needs done marta; marta waits done marta unseen",
    "ana opens > ana needs done marta; marta off done marta",
    "ana thanks > rings nobody; ana off done marta; marta off done marta")

STORY(done_without_a_text_finishes_both_sides, "ana routine marta",
    "marta takes > ana waits taken marta; marta needs taken marta",
    "marta finishes > ana off done marta; marta off done marta")

STORY(a_doctor_who_only_types, "ana routine %medicine", /* Week: 2. */
    "marta writes > rings ana; ana needs answered marta; marta needs answered marta unseen; unsettled",
    "ana opens > marta needs answered marta; settled",
    "ana thanks > rings nobody; ana off done; marta off done")

STORY(nobody_taps_anything_and_both_go_home, "ana routine %medicine", /* Week: 5. */
    "marta writes; ana opens; ben holds; marta leaves; ana leaves > ana needs answered marta",
    "11 hours > marta needs answered marta; ben off answered marta",
    "1 hours > ana off done; marta off done")

STORY(an_order_that_is_read_next_day_stays_on_the_list, "ana routine marta",
    "marta finishes-with-text; 14 hours; ana opens > ana needs done marta",
    "11 hours > ana needs done marta",
    "1 hours > ana off done marta")

STORY(a_typed_thanks_rings_once_and_ends_by_itself, "ana routine %medicine",
    "marta finishes-with-text; ana writes > rings marta; marta needs waiting marta",
    "marta opens; ben holds; marta leaves > ana waits waiting marta; ben off waiting marta; settled",
    "12 hours > ana off closed marta; marta off closed marta")

STORY(a_page_that_the_nurse_ends_after_a_typed_thanks_is_done, "ana routine marta",
    "marta writes; ana writes; marta opens; ana finishes > ana off done; marta off done")

STORY(a_typed_thanks_after_the_change_of_shift_ends_too, "ana routine %medicine",
    "marta writes; ben holds; marta leaves; ana writes > rings ben; marta off waiting ben",
    "ben opens; ines holds > ines off waiting ben; settled",
    "12 hours > ana off closed ben; ben off closed ben")

STORY(an_order_after_thanks, "ana routine marta",
    "marta finishes-with-text; ana thanks",
    "marta writes > rings ana; ana needs done marta; marta waits done marta unseen",
    "48 hours > ana needs done marta; marta waits done marta unseen")

STORY(thanks_before_the_answer_ends_nothing, "ana urgent marta",
    "marta takes-with-text; ana thanks > rings nobody; ana waits taken marta; marta needs taken marta",
    "48 hours > ana waits taken marta",
    "marta finishes > ana off done marta")

STORY(never_mind, "ana routine marta", /* Week: 17. */
    "ana finishes > ana off closed; marta off closed")

STORY(a_cancelled_page_names_nobody_as_having_finished_it, "ana routine marta",
    "marta takes; ana cancels > rings marta; ana off done; marta off done")

STORY(a_reply_to_a_cancelled_urgent_page_raises_no_alarm, "ana urgent %medicine",
    "ana finishes; marta writes; 10 minutes > ana needs done",
    "ana thanks > ana off done; marta off done")

STORY(a_reply_to_a_closed_stat_raises_no_alarm, "ana stat marta",
    "ana escalates; marta declines; ana closes > ana off closed",
    "marta writes > ana needs done",
    "ana opens; 12 hours > ana off done")

STORY(a_page_that_was_cancelled_by_mistake_is_asked_again, "ana routine marta",
    "ana finishes; ana writes > rings marta",
    "marta opens; 48 hours > ana waits waiting marta; marta needs waiting marta")

/* Rule 2: a text sounds like its page, whoever writes it. */

STORY(a_question_back, "ana routine %medicine", /* Week: 6. */
    "marta writes > rings ana",
    "ana writes > rings marta; ana waits waiting marta unseen; marta needs waiting marta",
    "marta finishes-with-text > rings ana; ana needs done marta")

STORY(a_question_after_done, "ana routine marta",
    "marta finishes; ana writes > rings marta; ana waits waiting marta unseen; marta needs waiting marta",
    "48 hours > marta needs waiting marta",
    "marta opens > marta needs waiting marta",
    "marta finishes > ana off done marta")

STORY(a_quiet_text_reopens_nothing, "ana routine marta",
    "ana writes-quietly > rings nobody; ana waits waiting marta",
    "marta finishes; ana writes-quietly > rings nobody; ana off done marta; marta off done marta")

STORY(a_nudge, "ana routine marta", /* Week: 9. */
    "20 minutes; ana urges > rings marta; ana waits waiting marta unseen",
    "5 minutes > ana needs waiting marta unseen !unseen",
    "6: marta opens > ana waits waiting marta",
    "7: marta opens > ana needs waiting marta unseen !unseen",
    "marta takes > ana waits taken marta")

STORY(an_urgent_text_is_owed_an_answer_whatever_follows_it, "ana routine %medicine",
    "marta writes; ana urges; ana writes; marta opens; 48 hours > marta needs waiting marta; unsettled",
    "marta finishes; ana writes; marta opens > settled")

STORY(only_the_next_nurse_opens_the_worse_pressure, "ana stat marta",
    "marta takes; ana adds cal > rings cal; cal needs taken marta",
    "cal opens; ana urges > rings cal marta",
    "cal opens; 5 minutes > ana needs taken marta unseen !unseen; cal needs taken marta unseen !unseen",
    "6: marta opens > ana waits taken marta",
    "marta writes > ana needs taken marta")

STORY(an_urgent_order_after_done, "ana routine marta",
    "marta finishes; marta urges; 5 minutes > marta needs done marta unseen !unseen",
    "ana opens > marta off done marta")

STORY(three_people_on_a_page, "ana routine marta", /* Week: 24. */
    "ana adds cal; cal opens; marta finishes-with-text > rings ana cal",
    "cal thanks > cal off done marta; marta off done marta; ana needs done marta",
    "ana writes > rings marta; cal off waiting marta")

STORY(a_doctor_who_writes_after_the_desk_has_to_see_the_reply, "ana stat marta",
    "ines is-last-resort; ines takes; marta writes; ana urges > rings marta ines",
    "ines opens > ana waits taken ines unseen",
    "marta opens > ana waits taken ines")

STORY(the_desk_has_to_see_a_text_when_the_doctor_cannot, "ana stat marta",
    "ines is-last-resort; ines takes; marta writes; marta declines; ana urges > rings ines",
    "ines opens > ana waits taken ines")

STORY(a_remark_after_a_doctors_take_asks_nobody, "ana stat marta",
    "ben covers; ines is-last-resort; ben takes; marta writes; ana urges > rings ben")

STORY(the_next_operator_is_the_desk_too, "ana stat marta",
    "ines is-last-resort; ines takes; ines hands-over ben; ben takes",
    "marta writes; ana urges > rings marta ben")

STORY(each_taker_has_to_see_a_text, "ana stat marta",
    "ben covers; ben offline; marta takes; ben takes; ben online",
    "ana urges; marta opens > ana waits taken ben unseen",
    "ben opens > ana waits taken ben")

/* Rule 3: nobody is relieved until the new person has the page. */

STORY(not_my_patient, "ana routine marta", /* Week: 18. */
    "marta forwards ben > rings ben; ana waits waiting ben; marta waits waiting ben; ben needs waiting ben",
    "ben opens > marta waits waiting ben",
    "ben writes > rings ana; marta off answered ben; ana needs answered ben")

STORY(cannot_and_somebody_else, "ana routine marta", /* Week: 18. */
    "marta declines > rings ana; ana needs declined marta !declined; marta off declined marta",
    "ana writes > rings marta",
    "ana asks-instead ben > rings ben; ana waits waiting ben unseen",
    "ben finishes > ana off done ben")

STORY(a_forward_that_is_sent_back_rings, "ana routine marta",
    "marta forwards ben; ben forwards marta > rings ana marta; marta needs waiting marta; ben off waiting marta")

STORY(a_forward_that_comes_full_circle, "ana routine marta",
    "marta forwards ben; ben forwards ines; ines forwards marta > rings ana marta; marta needs waiting marta")

STORY(a_hand_over_that_nobody_takes_comes_back, "ana urgent %medicine",
    "marta takes; marta hands-over ben; ben holds; marta leaves; 29 minutes > ana waits waiting ben",
    "1 minutes > ana needs not-taken-over ben !gone !not-taken-over",
    "ben takes > ana waits taken ben; marta off taken ben; ben needs taken ben")

STORY(an_answered_page_that_is_handed_over_stays_answered, "ana routine %medicine", /* Week: 10. */
    "marta writes; ana opens; marta hands-over ben; ben holds; marta leaves",
    "ben takes > ana needs answered marta; marta off answered marta; settled",
    "12 hours > ana off done; ben off done")

STORY(an_answered_page_that_nobody_takes_over_alarms_nobody, "ana routine %medicine",
    "marta writes; ana opens; marta hands-over ben; ana hands-over cal; marta leaves; ana leaves",
    "1 hours > ana needs answered marta; marta needs answered marta; cal needs answered marta",
    "12 hours > ana off done; marta off done; ben off done; cal off done")

STORY(the_successor_waits_for_an_unseen_order, "ana routine %medicine",
    "marta finishes-with-text; marta hands-over ben; ben takes > marta off answered marta",
    "ben finishes; ana leaves > ben needs gone ana unseen !gone",
    "ana opens > ben needs gone ana unseen !gone",
    "ana thanks > ben off done ben")

STORY(the_next_nurse_gets_the_answer, "ana routine marta", /* Week: 11. */
    "ana hands-over cal; ana leaves; cal takes > ana off waiting marta; cal waits waiting marta",
    "marta finishes-with-text > rings cal; marta waits done marta unseen",
    "cal thanks > cal off done marta; marta off done marta; ana off done marta")

STORY(an_added_colleague_takes_nothing_over, "ana routine marta",
    "ana adds cal; marta writes; 30 minutes > marta needs answered marta unseen")

STORY(a_result_is_finished_by_opening_it, "lab urgent %medicine",
    "ben holds > marta off waiting ben; ben needs waiting ben",
    "ben opens > ben off done ben",
    "ben writes > rings nobody; ben off done ben")

STORY(a_forwarded_result_is_answered_to_its_forwarder, "lab urgent %medicine",
    "marta opens; marta forwards ben; ben opens > marta waits waiting ben; ben needs waiting ben",
    "ben finishes-with-text > rings marta; marta needs done ben; ben waits done ben unseen",
    "marta thanks > marta off done ben; ben off done ben")

STORY(a_result_that_is_handed_over_leaves_no_asker, "lab stat %medicine",
    "marta takes; marta hands-over ben; ben takes-with-text > marta off taken ben; ben needs taken ben")

/* Rule 4: work does not rest with somebody who has gone. */

STORY(the_nurse_goes_home_before_the_answer, "ana routine marta", /* Week: 11. */
    "ana leaves > marta needs waiting marta",
    "marta finishes-with-text > marta needs gone ana unseen !gone",
    "marta tells-instead cal > rings cal; marta waits done marta unseen",
    "cal takes > ana off done marta; marta off done marta; cal needs done marta")

STORY(the_doctor_goes_home_before_the_answer, "ana routine marta", /* Week: 23. */
    "marta opens; marta leaves > ana needs gone marta !gone",
    "marta returns > ana waits waiting marta")

STORY(asking_again_asks_the_cover_until_the_role_has_a_new_holder, "ana urgent %medicine",
    "ines covers; ines finishes-with-text; ana writes > rings ines",
    "ines opens; ben holds; ana urges > rings ben; ines off waiting ben",
    "ben finishes; ana writes > rings ben")

STORY(asking_again_stays_with_a_doctor_who_was_asked_by_name, "ana urgent %medicine",
    "marta forwards ines; ines finishes; ben holds; ana urges > rings ines")

STORY(thanks_from_home_does_not_bring_the_nurse_back, "ana routine marta",
    "marta writes; ana opens; ana leaves; ana thanks",
    "marta writes > marta needs gone ana unseen !gone")

STORY(an_order_that_is_opened_at_home_is_not_seen, "ana routine marta",
    "ana leaves; marta finishes-with-text; ana opens > marta needs gone ana unseen !gone",
    "ana writes-quietly > marta needs gone ana unseen !gone",
    "ana returns > marta off done marta; ana needs done marta")

STORY(a_nurse_at_home_can_accept_an_order, "ana routine marta",
    "ana leaves; marta finishes-with-text; ana thanks > marta off done marta; ana off done marta",
    "marta writes; ana writes > marta needs waiting marta")

STORY(an_order_that_is_handed_over_from_home_waits_for_the_colleague, "ana routine marta",
    "ana leaves; marta finishes-with-text; ana hands-over cal > marta waits done marta unseen",
    "cal opens > marta off done marta")

STORY(an_order_that_was_opened_on_duty_stays_seen, "ana routine marta",
    "marta finishes-with-text; ana opens; ana leaves > marta off done marta")

STORY(a_typed_thanks_from_home_does_not_bring_her_back_either, "ana routine marta",
    "marta writes; ana leaves; ana writes",
    "marta writes > marta needs gone ana unseen !gone")

STORY(a_nurse_who_is_off_duty_can_ask_again, "ana routine marta",
    "ana leaves; marta finishes; ana writes",
    "marta finishes-with-text > rings ana; marta waits done marta unseen")

STORY(a_doctor_who_is_off_duty_can_take_a_page, "ana urgent marta",
    "marta leaves; marta takes > ana waits taken marta")

STORY(a_former_holder_learns_that_her_late_order_reaches_nobody, "ana routine %medicine",
    "ben holds; ben finishes; ana leaves",
    "marta writes > marta needs gone ana unseen !gone")

STORY(a_role_changes_hands_at_each_step, "ana routine %medicine", /* Week: 10. */
    "marta opens; ben holds > marta off waiting ben; ben needs waiting ben",
    "ben writes; ines holds > ines off answered ben",
    "ana writes > rings ines; ben off waiting ines",
    "marta holds > ines off waiting marta; marta needs waiting marta",
    "marta takes; ben holds; ana writes > rings marta; ben off taken marta",
    "marta finishes; ana writes > rings ben; marta off waiting ben")

STORY(an_open_stat_is_handed_over_with_its_role, "ana stat %medicine",
    "marta hands-over ben; ben holds > ben needs waiting ben; marta off waiting ben")

/* Rule 5: an urgent page climbs until it is taken. */

STORY(the_doctor_sleeps, "ana urgent %medicine", /* Week: 14. */
    "4 minutes > ana waits waiting marta",
    "1 minutes; ben covers > ana needs overdue ben !overdue",
    "ben takes > ana waits taken ben; marta off taken ben")

STORY(busy_stops_nothing, "ana urgent marta", /* Week: 12. */
    "marta writes; ana opens; 5 minutes > ana needs overdue marta !overdue",
    "marta declines > ana needs declined marta !declined")

STORY(without_the_policy_opening_is_enough, "ana urgent-unclimbing marta",
    "5 minutes > ana needs overdue marta !overdue",
    "marta opens > ana waits waiting marta; marta needs waiting marta")

STORY(a_stat_is_taken_thanked_for_and_finished, "ana stat %medicine", /* Week: 13. */
    "ana escalates > ana needs overdue marta !overdue",
    "marta acknowledges; marta takes; ana thanks; 1 hours > rings nobody; ana waits taken marta",
    "marta finishes > ana off done marta; marta off done marta")

/* Teams. */

STORY(one_pharmacist_takes_the_page, "ana routine #pharmacy", /* Week: 24. */
    "ben writes; ana opens > marta needs waiting #pharmacy; unsettled",
    "marta takes > ana needs taken marta; ben off taken marta; ines off taken marta",
    "marta finishes; ana writes > rings marta")

STORY(two_pharmacists_do_not_both_send_the_dose, "ana routine #pharmacy",
    "ben offline; marta takes; ben writes",
    "ben takes > overtaken; ana needs taken marta")

STORY(a_team_declines_only_with_its_last_member, "ana routine #pharmacy",
    "marta declines; ines hides > ana waits waiting #pharmacy; ines off waiting #pharmacy",
    "ines declines; ben declines-last > ana needs declined ben !declined")

/* Acts that cross. */

STORY(done_crosses_a_worse_pressure, "ana routine marta", /* Week: 20. */
    "marta takes; marta offline; ana urges",
    "marta finishes-with-text > overtaken; rings ana; marta needs taken marta unseen")

STORY(thanks_crosses_an_order, "ana routine marta",
    "marta writes; ana opens; ana offline; marta writes",
    "ana thanks > overtaken; ana needs answered marta; marta needs answered marta unseen")

STORY(take_crosses_never_mind, "ana routine marta",
    "marta offline; ana finishes",
    "marta takes > overtaken; marta off closed")

STORY(hiding_crosses_a_forward, "ana routine marta",
    "marta finishes-with-text; marta offline; ana asks-instead marta",
    "marta hides > overtaken; marta needs waiting marta")

STORY(the_second_arrival_of_a_take_changes_nothing, "ana stat marta",
    "marta offline; marta acknowledges; ana cancels; marta takes > marta off done",
    "marta acknowledges > marta off done")

STORY(a_late_acknowledgement_does_not_undo_done, "ana stat marta",
    "marta takes; marta finishes; marta acknowledges > marta off done marta")

STORY(the_second_arrival_of_a_refusal_changes_nothing, "ana stat marta",
    "marta refuses; marta declines > rings ana; marta off declined marta",
    "marta takes; marta refuses > ana waits taken marta")

STORY(a_late_refusal_does_not_undo_the_answer, "ana stat marta",
    "ben covers; ben finishes-with-text; marta refuses > ana needs done ben")

/* Recalls, and unusual forwards. */

STORY(a_recalled_answer_is_no_answer, "ana routine %medicine", /* Week: 16. */
    "marta writes; marta recalls > ana waits waiting marta; unsettled",
    "ben holds > ben needs waiting ben")

STORY(a_recalled_answer_takes_its_done_along, "ana routine %medicine",
    "marta writes; ana writes; marta finishes-with-text; marta recalls > marta needs waiting marta; unsettled",
    "ben holds > ben needs waiting ben")

STORY(a_done_of_its_own_outlasts_a_recall, "ana routine marta",
    "marta writes; marta finishes; marta recalls > marta off done marta")

STORY(a_recalled_order_needs_the_nurse_who_has_thanked_for_it, "ana routine marta",
    "marta writes; ana thanks; marta recalls > ana needs waiting marta",
    "ana opens > marta needs waiting marta",
    "marta finishes > ana needs done marta",
    "ana thanks > ana off done marta")

STORY(a_recalled_second_order_asks_the_doctor_nothing, "ana routine marta",
    "marta finishes-with-text; marta writes; ana opens; 13 hours > ana off done marta",
    "marta recalls; 11 hours > ana needs done marta",
    "6: > marta off done marta",
    "ana thanks > ana off done marta; marta off done marta")

STORY(a_recall_does_not_undo_never_mind, "ana routine marta",
    "marta writes; ana finishes; marta recalls > ana needs done",
    "6: > marta off done",
    "7: > marta waits done unseen",
    "ana opens > marta off done")

STORY(a_recalled_urgent_text_has_no_deadline, "ana routine marta",
    "marta writes; ana urges; ana recalls; 10 minutes > ana waits answered marta; settled")

STORY(a_recalled_forward_gives_the_page_back, "ana urgent marta",
    "marta takes; marta forwards ben; ben takes; marta recalls > marta needs taken marta; ben off taken marta")

STORY(a_forward_that_is_recalled_after_done_leaves_the_page_finished, "ana routine marta",
    "marta forwards ben; ben finishes; marta recalls > ana off done; marta off done",
    "ana writes > rings marta; ben off waiting marta")

STORY(a_recalled_forward_leaves_its_reader_what_she_had, "ana routine marta",
    "ana asks-instead marta; ana recalls > marta needs waiting marta")

STORY(a_recalled_forward_leaves_the_page_answered, "ana routine marta",
    "marta finishes; ana asks-instead ben; ana recalls > ana waits done marta",
    "ana writes > rings marta")

STORY(a_colleague_who_is_asked_to_answer_leaves_the_sender_as_asker, "ana routine marta",
    "ana hands-over cal; cal takes; cal finishes; marta forwards cal > ana waits waiting cal")

STORY(the_only_answerer_cannot_become_an_asker, "ana routine marta",
    "marta declines; ana hands-over marta > overtaken; ana needs declined marta !declined")

STORY(a_remark_on_a_forwarded_result_does_not_take_it_back, "lab routine marta",
    "marta opens; marta forwards ben; marta writes > rings ben; ben needs waiting ben")

/* Corrections. */

STORY_7(a_typo_that_is_corrected_at_once_adds_no_deadline, "ana routine marta",
    "ana corrects > corrects marta:if-shown; ana waits waiting marta; marta needs waiting marta",
    "48 hours > ana waits waiting marta",
    "marta writes > crossed nothing; ana needs answered marta")

STORY_7(a_correction_keeps_the_deadline_of_its_page, "ana urgent marta",
    "4 minutes; ana corrects; 1 minutes > ana needs overdue marta !overdue")

STORY_7(a_taker_has_to_open_the_correction, "ana urgent marta",
    "marta takes; ana corrects > corrects marta:urgent; ana waits correction marta unseen",
    "5 minutes > ana needs correction marta unseen !unseen",
    "marta opens > ana waits taken marta; marta needs taken marta")

STORY_7(a_second_correction_keeps_the_first_ones_deadline, "ana routine marta",
    "marta takes; ana corrects; marta offline; 4 minutes; ana corrects; marta opens",
    "1 minutes > ana needs correction marta unseen !unseen",
    "marta online; marta opens > ana waits taken marta")

STORY_7(an_unseen_warning_outlasts_the_correction, "ana routine marta",
    "marta offline; ana urges; 4 minutes; ana corrects; 1 minutes > ana needs waiting marta unseen !unseen")

STORY_7(an_answer_to_the_old_heading_is_no_answer, "ana routine marta",
    "marta writes; ana opens; ana corrects > corrects marta:urgent; ana waits correction marta unseen",
    "marta opens; 48 hours > ana waits waiting marta; marta needs waiting marta; unsettled",
    "marta writes > ana needs answered marta")

STORY_7(an_order_is_written_in_the_lift_while_its_bed_is_corrected, "ana routine marta",
    "marta offline; ana corrects",
    "marta finishes-with-text > overtaken; crossed 1 outdated; rings ana; ana needs correction marta unseen",
    "5 minutes > ana needs correction marta unseen !unseen",
    "marta online; marta opens; ana opens > ana needs waiting marta; marta needs waiting marta; unsettled")

STORY_7(a_bare_done_of_the_old_heading_finishes_nothing, "ana routine #pharmacy",
    "ben offline; ana corrects",
    "ben finishes > overtaken; ana waits correction ben unseen; ben needs waiting #pharmacy")

STORY_7(a_take_of_the_old_heading_stands_and_owes_the_opening, "ana stat marta",
    "marta offline; ana corrects; marta acknowledges; marta takes > ana waits correction marta unseen; corrects marta:stat",
    "marta online; marta opens > ana waits taken marta")

STORY_7(a_hide_of_the_old_heading_is_void, "ana routine #pharmacy",
    "ben offline; ana corrects",
    "ben hides > overtaken; ben needs waiting #pharmacy")

STORY_7(the_desks_opening_of_a_correction_does_not_count_for_the_doctor, "ana stat marta",
    "ines is-last-resort; ines takes; marta takes; ana corrects > corrects marta:stat ines:stat",
    "ines opens > ana waits correction marta unseen",
    "marta opens > ana waits taken marta")

STORY_7(a_finished_stat_asks_again_as_an_urgent_text, "ana stat marta",
    "ben covers; marta finishes; ana corrects > corrects marta:urgent; marta needs waiting marta",
    "marta opens; 1 hours > ana waits waiting marta")

STORY_7(a_correction_spares_those_who_have_only_declined, "ana urgent marta",
    "ben covers; ines covers; marta declines; ines writes; ben takes",
    "ana corrects > corrects ben:urgent ines:if-on-duty")

STORY_7(a_correction_rings_the_colleague_who_has_thanked_for_the_order, "ana routine marta",
    "ana adds cal; cal opens; marta finishes-with-text; cal thanks",
    "ana corrects > corrects cal:if-shown marta:urgent")

STORY_7(the_correction_of_a_cancelled_page_binds_nobody, "ana urgent marta",
    "ben covers; ana finishes; ana corrects > corrects marta:if-shown ben:if-shown; ana waits waiting ben")

STORY_7(the_next_holder_gets_the_correction_of_an_answered_page, "ana routine %medicine",
    "marta writes; ana opens; ben holds; ana corrects > corrects marta:if-on-duty ben:urgent")

STORY_7(a_colleagues_question_under_the_old_heading_is_the_last_word, "ana routine marta",
    "ana adds cal; cal opens; cal offline; ana corrects; marta writes; ana opens",
    "cal writes; marta opens > ana needs waiting marta")

/* Crossed texts. */

STORY_7(an_order_does_not_answer_what_it_crossed, "ana routine marta",
    "marta offline; ana urges; marta writes > crossed 1; rings ana",
    "marta online; marta opens; ana opens; 5 minutes > ana needs waiting marta unseen !unseen; unsettled",
    "marta writes > crossed nothing; ana needs answered marta")

STORY_7(a_question_crosses_an_order, "ana routine marta",
    "ana offline; marta writes; ana writes > crossed 1; marta needs waiting marta unseen")

STORY_7(a_quiet_text_crosses_nothing, "ana routine marta",
    "marta offline; ana writes-quietly; marta writes > crossed nothing",
    "ana writes; marta writes-quietly > crossed nothing")

STORY_7(two_members_answer_at_once, "ana routine #pharmacy",
    "ben offline; marta writes; ben writes > crossed 1")

STORY_7(the_loser_of_a_race_is_marked, "ana routine #pharmacy",
    "ben offline; marta takes",
    "ben takes-with-text > overtaken; crossed nothing lost; ben waits taken marta unseen",
    "ben online; ben writes > crossed nothing")

STORY_7(a_take_does_not_answer_what_it_crossed, "ana urgent marta",
    "marta offline; ana urges; marta takes; marta online; marta opens",
    "5 minutes > ana needs taken marta unseen !unseen")

/* The smaller rules of level 7. */

STORY_7(a_recalled_answer_gives_the_urgent_text_a_deadline_again, "ana routine marta",
    "marta takes; ana urges; marta writes; 10 minutes; marta recalls > ana waits taken marta",
    "5 minutes > ana needs taken marta unseen !unseen",
    "marta writes > ana needs taken marta")

STORY_7(a_take_outlasts_the_recall_of_an_answer, "ana routine marta",
    "ana urges; marta takes; marta writes; marta recalls; 10 minutes > ana waits taken marta")

STORY_7(the_recall_of_an_opened_answer_has_a_deadline, "ana routine marta",
    "marta writes; ana opens; marta recalls; 5 minutes > marta needs waiting marta unseen !unseen",
    "ana opens > marta needs waiting marta")

STORY(a_forward_that_was_passed_on, "ana routine marta",
    "marta forwards ben; ben forwards ines; marta recalls",
    "6: > marta needs waiting marta; ines off waiting marta",
    "7: > marta waits waiting ines; ines needs waiting ines")

STORY_7(the_last_members_hide_is_a_cant, "ana routine #pharmacy",
    "marta hides; ben hides-last > ana needs declined ben !declined; marta off declined marta")

STORY(the_headline_names_every_taker, "ana stat marta",
    "ben covers > ana also starts-urgent",
    "marta takes; ben takes > ana also takers 2 chooses")

STORY(an_overdue_page_names_its_answerer, "ana urgent marta",
    "marta writes; 5 minutes > ana needs overdue marta !overdue; ana also answerer marta chooses")

STORY(a_row_says_that_its_answerer_has_gone, "ana routine marta",
    "marta writes; ana writes; marta opens; marta leaves > ana waits waiting marta; ana also gone")

/* clang-format on */
