/* Messages carry the time at which they were written, even if the sender was offline with a wrong clock. */
#include <stdint.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

#define MINUTE_MS 60000ull
#define HOUR_MS (60 * MINUTE_MS)
#define SYNC_MS 1800000000000ull

/* The device last connected at SYNC_MS, when its wall clock was one hour fast. */
static const struct wp_time_sample synced = {1, 9 * HOUR_MS, SYNC_MS + HOUR_MS, SYNC_MS};

TEST(the_estimate_keeps_the_last_offset)
{
    static const struct {
        struct wp_time_sample now;
        uint64_t expected_ms;
    } cases[] = {
        {{1, 11 * HOUR_MS, 5, 0}, SYNC_MS + 2 * HOUR_MS},                  /* The wall clock was set. */
        {{2, MINUTE_MS, SYNC_MS + 3 * HOUR_MS, 0}, SYNC_MS + 2 * HOUR_MS}, /* After a reboot. */
        {{2, MINUTE_MS, 5, 0}, SYNC_MS + MINUTE_MS},                       /* It restarted from 1970. */
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(wp_time_estimate_ms(&synced, &cases[i].now), cases[i].expected_ms);
    }
    const struct wp_time_sample never = {0};
    assert_int_equal(wp_time_estimate_ms(&never, &cases[1].now), cases[1].now.wall_ms);
}

/* The estimate is made two hours after SYNC_MS and corrected three hours later. */
TEST(an_estimate_is_corrected_by_the_most_reliable_clock)
{
    const uint64_t true_ms = SYNC_MS + 2 * HOUR_MS;
    const uint64_t now_ms = SYNC_MS + 5 * HOUR_MS;
    const uint64_t fast_ms = 100 * HOUR_MS;
    const struct {
        uint64_t estimate_ms;
        struct wp_time_sample now;
        uint64_t expected_ms;
    } cases[] = {
        {true_ms + fast_ms, {2, 4 * HOUR_MS, now_ms, now_ms}, true_ms},         /* The same boot. */
        {true_ms + fast_ms, {3, MINUTE_MS, now_ms + fast_ms, now_ms}, true_ms}, /* Still equally fast. */
        {true_ms, {3, MINUTE_MS, 5, now_ms}, true_ms},                          /* Restarted from 1970. */
        {true_ms, {3, MINUTE_MS, now_ms + 2 * fast_ms, now_ms}, true_ms},       /* Jumped ahead. */
        {true_ms + fast_ms, {3, MINUTE_MS, now_ms, now_ms}, now_ms - MINUTE_MS},
    };
    const struct wp_time_sample then = {2, HOUR_MS, true_ms + fast_ms, SYNC_MS};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(
            wp_time_correct_ms(cases[i].estimate_ms, &then, &cases[i].now), cases[i].expected_ms);
    }
}

static uint64_t number_of(const json_t *message, const char *member)
{
    return (uint64_t)json_integer_value(json_object_get(message, member));
}

static void send_with(struct rig_device *device, const char *lane, int ttl_s)
{
    rig_ask(device,
        json_pack("{s:s, s:s, s:s, s:s, s:i}", "do", "send", "to", "bob", "text", "now", "lane", lane, "ttl",
            ttl_s),
        NULL);
}

TEST(a_delay_on_either_side_marks_a_message_as_late)
{
    static const struct {
        const char *lane;
        uint64_t delay_ms;
        bool late;
    } cases[] = {{"stat", MINUTE_MS - 1, false}, {"stat", MINUTE_MS, true}, {"urgent", MINUTE_MS, true},
        {"routine", 5 * MINUTE_MS - 1, false}, {"routine", 5 * MINUTE_MS, true}, {"stat", 9 * HOUR_MS, true}};
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        struct rig_device *offline = i % 2 ? ann : bob;
        uint64_t written_ms = rig->now_ms;
        rig_down(offline);
        send_with(ann, cases[i / 2].lane, 0);
        rig_run(rig);
        rig->now_ms += cases[i / 2].delay_ms;
        rig_up(offline);
        rig_run(rig);
        const json_t *message = rig_last_in(bob, "@ann");
        assert_int_equal(number_of(message, "written"), written_ms);
        assert_int_equal(number_of(message, "received"), rig->now_ms);
        assert_int_equal(json_is_true(json_object_get(message, "late")), cases[i / 2].late);
        assert_null(json_object_get(rig_last_in(ann, "@bob"), "late"));
    }
    rig_destroy(rig);
}

static struct wp_time_sample clocks;

static struct wp_time_sample clocks_read(void *context)
{
    (void)context;
    return clocks;
}

/* Ann's agent starts offline with a clock that is `error_ms` fast. She writes, and connects `delay_ms` later.
 */
static void write_with_wrong_clock(struct rig_device *ann, int64_t error_ms, uint64_t delay_ms, int ttl_s)
{
    struct rig *rig = ann->rig;
    uint64_t true_ms = rig->now_ms;
    rig->now_ms += (uint64_t)error_ms;
    rig_kill(ann);
    rig_down(ann);
    ann->core->sample = clocks_read;
    clocks = (struct wp_time_sample){1, HOUR_MS, rig->now_ms, 0};
    send_with(ann, "stat", ttl_s);

    rig->now_ms = true_ms + delay_ms;
    clocks = (struct wp_time_sample){1, HOUR_MS + delay_ms, rig->now_ms, rig->now_ms};
    rig_kill(ann);
    ann->core->sample = clocks_read;
    rig_run(rig);
}

TEST(a_wrong_clock_neither_expires_nor_misdates_a_message)
{
    static const int64_t errors_ms[] = {-3 * (int64_t)HOUR_MS, 3 * (int64_t)HOUR_MS};
    struct rig *rig = rig_create();
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    for (size_t i = 0; i < 2; i++) {
        uint64_t written_ms = rig->now_ms;
        write_with_wrong_clock(ann, errors_ms[i], 2 * MINUTE_MS, 600);
        assert_int_equal(number_of(rig_last_in(bob, "@ann"), "written"), written_ms);
        assert_int_equal(number_of(rig_last_in(ann, "@bob"), "time"), written_ms);
        assert_int_equal(number_of(rig_last_in(desk, "@bob"), "time"), written_ms);
        write_with_wrong_clock(ann, errors_ms[i], 11 * MINUTE_MS, 600);
    }
    assert_string_equal(rig_chat(ann, "@bob"), "delivered now|expired now|delivered now|expired now");
    rig_destroy(rig);
}

/* A device of 0.1.0 does not correct its times. */
TEST(a_message_is_never_dated_in_the_future)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_down(ann);
    rig->now_ms += HOUR_MS;
    send_with(ann, "stat", 0);
    rig->now_ms -= HOUR_MS;
    rig_up(ann);
    rig_run(rig);
    assert_int_equal(number_of(rig_last_in(bob, "@ann"), "written"), rig->now_ms);
    rig_destroy(rig);
}

static const char *preview_of(struct rig_device *device)
{
    return text_at(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "chats.0.preview.text");
}

TEST(every_message_that_a_correction_overtook_is_marked)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_write(ann, "bob", "routine", "hello");
    rig_down(ann);
    for (int i = 0; i < 40; i++) {
        rig_write(ann, "bob", "routine", "give 10 units");
    }
    rig_write(ann, "bob", "urgent", "give 4 units");
    rig_up(ann);
    rig_run(rig);
    rig_kill(bob);
    assert_string_equal(text_at(rig_last(bob), "text"), "give 10 units");
    assert_string_equal(text_at(rig_last(bob), "overtaken"), "urgent");
    assert_string_equal(preview_of(bob), "give 4 units");
    rig_act(ann, "recall");
    assert_string_equal(preview_of(bob), "");
    rig_write(ann, "bob", "routine", "thanks");
    assert_null(at(rig_last(bob), "overtaken"));
    rig_destroy(rig);
}

TEST(the_message_that_was_written_last_is_the_preview)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    struct rig_device *cat = rig_add(rig, "cat", "phone");
    for (uint64_t minutes = 0; minutes < 2; minutes++) {
        rig_down(ann);
        rig_write(ann, "#" RIG_TEAM, "routine", "give it");
        rig->now_ms += minutes * MINUTE_MS;
        rig_write(cat, "#" RIG_TEAM, "routine", "hold it");
        rig_up(ann);
        rig_run(rig);
        assert_string_equal(preview_of(bob), "hold it");
    }
    rig_destroy(rig);
}
