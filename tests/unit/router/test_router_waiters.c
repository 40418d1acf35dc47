/* What those who wait for a command are told when its leader is none any more, and for what their entry
 * waits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/error.h"
#include "router/reactor/batching.h"
#include "router/reactor/reactor_state.h"

static void no_matter(void *context)
{
    (void)context;
}

struct asked {
    struct wp_answer answer; /* first */
    int errors[3];           /* by item; 1 = not answered */
};

static void asked_answered(struct wp_answer *answer, uint32_t item, int error)
{
    struct asked *asked = (struct asked *)answer;
    assert_int_equal(asked->errors[item], 1);
    asked->errors[item] = error;
}

static struct waiters waiters_of(struct asked *asked, uint32_t item)
{
    struct waiters waiters = {.items = calloc(1, sizeof(*waiters.items)), .count = 1, .capacity = 1};
    assert_non_null(waiters.items);
    waiters.items[0] = (struct waiter){.answer = wp_answer_relay, .number = item, .context = &asked->answer};
    return waiters;
}

static void proposal_add(struct proposals *list, struct asked *asked, uint32_t item)
{
    struct proposal *proposal = calloc(1, sizeof(*proposal));
    assert_non_null(proposal);
    proposal->waiters = waiters_of(asked, item);
    STAILQ_INSERT_TAIL(list, proposal, next);
}

/* A command in flight may still be committed: who hears "not leader" would give it again, and a device that
 * was added would exist with a secret that nobody knows. */
static void test_only_what_never_left_is_said_to_be_refused(void **state)
{
    (void)state;
    enum { IN_FLIGHT, SEALED, OPEN };
    struct asked asked = {.answer.answered = asked_answered, .errors = {1, 1, 1}};
    struct shard shard = {.number = 1, .log = &(struct shard_log){.in_flight_count = 0}};
    STAILQ_INIT(&shard.log->sealed);
    STAILQ_INIT(&shard.log->in_flight);
    proposal_add(&shard.log->in_flight, &asked, IN_FLIGHT);
    shard.log->in_flight_count = 1;
    proposal_add(&shard.log->sealed, &asked, SEALED);
    shard.log->open_waiters = waiters_of(&asked, OPEN);
    wp_shard_refuse_all(&shard, WP_E_NOT_LEADER);
    assert_int_equal(asked.errors[IN_FLIGHT], WP_E_TIMEOUT);
    assert_int_equal(asked.errors[SEALED], WP_E_NOT_LEADER);
    assert_int_equal(asked.errors[OPEN], WP_E_NOT_LEADER);
    assert_int_equal(shard.log->in_flight_count, 0);
    free(shard.log->open_waiters.items);
}

/* Under load entries become larger, not more: every replica pays for each. An idle shard waits for nothing.
 */
static void test_a_small_entry_waits_while_others_are_in_flight(void **state)
{
    (void)state;
    uv_loop_t loop;
    struct wp_reactor reactor = {.core = &(struct reactor_core){.pace = NULL}};
    struct shard shard = {.number = 1, .reactor = &reactor, .log = &(struct shard_log){.open.size = 100}};
    uv_loop_init(&loop);
    assert_int_equal(wp_pace_create(&loop, no_matter, NULL, &reactor.core->pace), WP_OK);
    for (shard.log->in_flight_count = 0; shard.log->in_flight_count < 2; shard.log->in_flight_count++) {
        assert_false(wp_shard_gathers(&shard));
    }
    assert_true(wp_shard_gathers(&shard));
    shard.log->open.size = 16 * 1024;
    assert_false(wp_shard_gathers(&shard));
    wp_pace_destroy(&reactor.core->pace);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
}

/* A STAT message in it lets the whole entry go, and the next one waits again. */
static void test_an_entry_that_hurries_does_not_wait(void **state)
{
    (void)state;
    struct wp_reactor reactor = {.core = &(struct reactor_core){.pace = NULL}};
    struct shard shard = {
        .number = 1, .reactor = &reactor, .log = &(struct shard_log){.open.size = 100, .in_flight_count = 2}};
    const struct waiter routine = {0};
    const struct waiter stat = {.hurries = true};
    STAILQ_INIT(&shard.log->sealed);
    STAILQ_INIT(&shard.log->in_flight);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(wp_shard_waiter_reserve(&shard), WP_OK);
        wp_shard_wait(&shard, &routine);
        assert_true(wp_shard_gathers(&shard));
        wp_shard_wait(&shard, &stat);
        wp_shard_wait(&shard, &routine);
        assert_false(wp_shard_gathers(&shard));
        wp_shard_refuse_all(&shard, WP_E_NOT_LEADER);
        shard.log->in_flight_count = 2;
        shard.log->open.size = 100;
    }
    free(shard.log->open_waiters.items);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_what_never_left_is_said_to_be_refused),
        cmocka_unit_test(test_a_small_entry_waits_while_others_are_in_flight),
        cmocka_unit_test(test_an_entry_that_hurries_does_not_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
