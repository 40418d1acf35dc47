/* Questions that wait for an answer: each is asked until somebody answers, answered once, and given up in
 * time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "gateway/upstream/asks.h"

/* What the fake links took. */
struct links {
    int error;
    uint32_t closed_shard; /* its link takes nothing */
    uint32_t count;
    uint64_t tickets[32];
    uint32_t shards[32];
};

static int take(void *context, const Wp__Ask *ask)
{
    struct links *links = context;
    if (links->error || ask->shard == links->closed_shard) {
        return links->error ? links->error : WP_E_CLOSED;
    }
    assert_string_equal(ask->user, "anna");
    assert_string_equal(ask->device, "phone");
    assert_string_equal(ask->method, "devices");
    assert_int_equal(ask->question.len, 3);
    assert_memory_equal(ask->question.data, "who", 3);
    links->tickets[links->count] = ask->ticket;
    links->shards[links->count++] = ask->shard;
    return WP_OK;
}

static int add(struct wp_asks *asks, uint64_t owner, uint32_t shard, uint64_t now_ms)
{
    char question[] = "who", correlation[] = {'n', (char)('0' + owner)};
    const struct wp_question asked = {.owner = owner,
        .shard = shard,
        .user = "anna",
        .device = "phone",
        .method = "devices",
        .question = wp_slice(question, 3),
        .correlation = wp_slice(correlation, 2)};
    int error = wp_asks_add(asks, &asked, now_ms);
    memset(question, 0, sizeof question); /* it is copied */
    return error;
}

static bool reply(struct wp_asks *asks, uint64_t ticket, int error, uint64_t now_ms, struct wp_answer *answer)
{
    Wp__AskReply frame = WP__ASK_REPLY__INIT;
    frame.ticket = ticket;
    frame.error = error;
    frame.answer = (ProtobufCBinaryData){4, (uint8_t *)(uintptr_t) "berta"};
    return wp_asks_reply(asks, &frame, now_ms, answer);
}

static int setup(void **state)
{
    return wp_asks_create((struct wp_asks **)state);
}

static int teardown(void **state)
{
    wp_asks_destroy((struct wp_asks **)state);
    return 0;
}

static void test_an_answer_comes_once_to_who_asked(void **state)
{
    struct wp_asks *asks = *state;
    struct links links = {0};
    struct wp_answer answer;
    assert_int_equal(add(asks, 1, 7, 100), WP_OK);
    assert_int_equal(add(asks, 2, 8, 100), WP_OK);
    wp_asks_pump(asks, 100, take, &links);
    wp_asks_pump(asks, 100, take, &links); /* nothing is asked twice */
    assert_int_equal(links.count, 2);
    assert_int_equal(wp_asks_shard_of(asks, links.tickets[1]), 8);
    assert_true(reply(asks, links.tickets[1], WP_OK, 110, &answer));
    assert_int_equal(answer.owner, 2);
    assert_int_equal(answer.error, WP_OK);
    assert_true(wp_slice_equal(answer.correlation, wp_slice("n2", 2)));
    assert_true(wp_slice_equal(answer.payload, wp_slice("bert", 4)));
    assert_false(reply(asks, links.tickets[1], WP_OK, 110, &answer));
    assert_int_equal(wp_asks_shard_of(asks, links.tickets[1]), 0);
    assert_true(reply(asks, links.tickets[0], WP_E_UNKNOWN_RECIPIENT, 110, &answer));
    assert_int_equal(answer.error, WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(answer.payload.size, 0);
    assert_int_equal(wp_asks_count(asks), 0);
}

static void test_a_new_leader_is_asked_again(void **state)
{
    struct wp_asks *asks = *state;
    struct links links = {0};
    struct wp_answer answer;
    assert_int_equal(add(asks, 1, 7, 100), WP_OK);
    assert_int_equal(add(asks, 2, 8, 100), WP_OK);
    wp_asks_pump(asks, 100, take, &links);
    wp_asks_shard_lost(asks, 7);
    links.closed_shard = 7;
    wp_asks_pump(asks, 200, take, &links);
    assert_int_equal(links.count, 2);
    links.closed_shard = 0;
    wp_asks_pump(asks, 300, take, &links);
    assert_int_equal(links.count, 3);
    assert_int_equal(links.shards[2], 7);
    assert_false(reply(asks, links.tickets[0], WP_OK, 310, &answer)); /* of the old leader */
    /* It leads, and cannot say yet. */
    assert_false(reply(asks, links.tickets[2], WP_E_UNAVAILABLE, 310, &answer));
    wp_asks_pump(asks, 310 + WP_ASK_RETRY_MS - 1, take, &links);
    assert_int_equal(links.count, 3);
    wp_asks_pump(asks, 310 + WP_ASK_RETRY_MS, take, &links);
    assert_int_equal(links.count, 4);
    assert_true(reply(asks, links.tickets[3], WP_OK, 500, &answer));
    assert_int_equal(answer.owner, 1);
}

static void test_what_nobody_answers_is_given_up(void **state)
{
    struct wp_asks *asks = *state;
    struct links links = {.error = WP_E_FULL};
    struct wp_answer answer;
    assert_int_equal(add(asks, 1, 7, 100), WP_OK);
    assert_int_equal(add(asks, 2, 7, 200), WP_OK);
    wp_asks_pump(asks, 100, take, &links);
    assert_false(wp_asks_give_up(asks, 99 + WP_ASK_WAIT_MS, &answer));
    assert_true(wp_asks_give_up(asks, 100 + WP_ASK_WAIT_MS, &answer));
    assert_int_equal(answer.owner, 1);
    assert_int_equal(answer.error, WP_E_UNAVAILABLE);
    assert_false(wp_asks_give_up(asks, 100 + WP_ASK_WAIT_MS, &answer));
    wp_asks_forget(asks, 2);
    assert_int_equal(wp_asks_count(asks), 0);
    assert_false(wp_asks_give_up(asks, 900 + WP_ASK_WAIT_MS, &answer));
}

static void test_bounds(void **state)
{
    struct wp_asks *asks = *state;
    static uint8_t large[WP_ASK_QUESTION_MAX + 1];
    struct wp_question asked = {
        .shard = 1, .user = "a", .device = "b", .method = "team", .question = wp_slice(large, sizeof large)};
    assert_int_equal(wp_asks_add(asks, &asked, 0), WP_E_TOO_LARGE);
    asked.question.size--;
    assert_int_equal(wp_asks_add(asks, &asked, 0), WP_OK);
    asked.correlation = wp_slice(large, WP_ASK_CORRELATION_MAX + 1);
    assert_int_equal(wp_asks_add(asks, &asked, 0), WP_E_TOO_LARGE);
    for (uint32_t i = 1; i < WP_ASKS_MAX; i++) {
        assert_int_equal(add(asks, 1, 7, 0), WP_OK);
    }
    assert_int_equal(add(asks, 1, 7, 0), WP_E_FULL);
    wp_asks_forget(asks, 0);
    assert_int_equal(add(asks, 1, 7, 0), WP_OK);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_an_answer_comes_once_to_who_asked),
        T(test_a_new_leader_is_asked_again),
        T(test_what_nobody_answers_is_given_up),
        T(test_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
