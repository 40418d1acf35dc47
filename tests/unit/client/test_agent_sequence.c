/* A device sets its clock at each connection, and is then behind by the time that the gateway's answer took.
 * So on a weak link its clock steps back between two messages, which must keep their order. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

#define MESSAGES_MAX 200U

static struct rig *rig;
static struct rig_device *ann, *bob;

static void ward_create(void)
{
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    rig_run(rig);
    rig->now_ms += 60000;
}

static int message_compare(const void *first, const void *second)
{
    const json_t *a = *(const json_t *const *)first, *b = *(const json_t *const *)second;
    json_int_t difference = json_integer_value(at(a, "order")) - json_integer_value(at(b, "order"));
    if (difference == 0) {
        difference = json_integer_value(at(a, "key")) - json_integer_value(at(b, "key"));
    }
    return (difference > 0) - (difference < 0);
}

/* Both devices show the writer's messages as "0", "1" and so on. */
static void order_check(const char *writer, unsigned count)
{
    for (unsigned side = 0; side < 2; side++) {
        json_t *request =
            json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", side ? "@ann" : "@bob", "count", 1000);
        const json_t *messages = at(rig_ask(side ? bob : ann, request, NULL), "messages");
        const json_t *shown[MESSAGES_MAX];
        size_t found = 0;
        for (size_t i = 0; i < json_array_size(messages) && found < MESSAGES_MAX; i++) {
            if (strcmp(text_at(json_array_get(messages, i), "from"), writer) == 0) {
                shown[found++] = json_array_get(messages, i);
            }
        }
        assert_int_equal(found, count);
        qsort((void *)shown, found, sizeof(const json_t *), message_compare);
        for (size_t i = 0; i < found; i++) {
            assert_int_equal(strtoul(text_at(shown[i], "text"), NULL, 10), i);
        }
    }
}

static void number_send(struct rig_device *device, unsigned number)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%u", number);
    rig->now_ms++;
    rig_send(device, device == ann ? "bob" : "ann", text);
}

TEST(a_message_stays_below_those_queued_before_the_clock_stepped_back)
{
    static const uint64_t lags_ms[] = {30, 900, 8000};
    for (size_t i = 0; i < sizeof lags_ms / sizeof lags_ms[0]; i++) {
        for (unsigned restart_at = 0; restart_at <= 3; restart_at++) {
            ward_create();
            rig_down(ann);
            for (unsigned number = 0; number < 3; number++) {
                if (number == restart_at) {
                    rig_restart_offline(ann);
                }
                number_send(ann, number);
            }
            rig_reconnect(ann, lags_ms[i]);
            number_send(ann, 3);
            rig_run(rig);
            order_check("ann", 4);
            rig_destroy(rig);
        }
    }
}

TEST(a_fast_clock_does_not_place_queued_messages_in_the_future)
{
    ward_create();
    ann->lag_ms = (uint64_t)-3600000;
    rig_restart_offline(ann);
    for (unsigned number = 0; number < 3; number++) {
        number_send(ann, number);
    }
    rig_reconnect(ann, 0);
    number_send(ann, 3);
    rig_run(rig);
    order_check("ann", 4);
    assert_int_equal(json_integer_value(at(rig_last_in(ann, "@bob"), "order")), rig->now_ms * 1000);
    rig_destroy(rig);
}

/* While both clocks are behind the conversation, all its messages fall into one millisecond. */
TEST(messages_that_cross_within_a_millisecond_keep_their_order)
{
    ward_create();
    number_send(ann, 0);
    rig_run(rig);
    rig_reconnect(ann, 900);
    rig_reconnect(bob, 900);
    for (unsigned number = 1; number < 10; number++) {
        number_send(ann, number);
    }
    for (unsigned number = 0; number < 6; number++) {
        number_send(bob, number);
    }
    rig_run(rig);
    number_send(ann, 10);
    rig_run(rig);
    order_check("ann", 11);
    rig_destroy(rig);
}

TEST(each_writers_order_survives_random_cuts_and_restarts)
{
    for (unsigned seed = 1; seed <= 30; seed++) {
        unsigned dice = seed, written[2] = {0};
        ward_create();
        for (unsigned step = 0; step < MESSAGES_MAX; step++) {
            unsigned side = (unsigned)rand_r(&dice) % 2, roll = (unsigned)rand_r(&dice) % 20;
            struct rig_device *device = side ? bob : ann;
            if (roll == 0) {
                rig_restart_offline(device);
            } else if (roll <= 2) {
                rig_reconnect(device, (unsigned)rand_r(&dice) % (seed % 2 ? 30 : 5000));
            } else if (roll == 3) {
                rig_run(rig);
            } else if (roll <= 10) {
                rig_step(device);
            } else {
                number_send(device, written[side]++);
            }
        }
        rig_reconnect(ann, 0);
        rig_reconnect(bob, 0);
        rig_run(rig);
        order_check("ann", written[0]);
        order_check("bob", written[1]);
        rig_destroy(rig);
    }
}
