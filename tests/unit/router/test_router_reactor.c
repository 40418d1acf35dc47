/* The router as gateways see it: real reactors on real storage, frames over loopback. Attach, submit,
 * deliver, acknowledge; restart and resume; takeover; bad input. */
#include "tests/unit/router/router_fixture.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"

static void body_check(const struct arrival *deliver, const void *body, size_t size)
{
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, deliver->envelope.size, deliver->envelope.data);
    assert_non_null(envelope);
    assert_int_equal(envelope->body.len, size);
    assert_memory_equal(envelope->body.data, body, size);
    wp__envelope__free_unpacked(envelope, NULL);
}

static void test_message_travels(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);

    struct attach bad = {.user = "bob", .device = "phone", .secret = "no", .session = 1};
    assert_int_equal(gateway_attach(&gateway, &bad)->error, WP_E_AUTH);
    bad = (struct attach){.user = "nobody", .device = "phone", .secret = bob, .session = 1};
    assert_int_equal(gateway_attach(&gateway, &bad)->error, WP_E_AUTH);

    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 10};
    const struct arrival *reply = gateway_attach(&gateway, &to_bob);
    assert_int_equal(reply->error, WP_OK);
    assert_int_equal(reply->epoch, 1);
    assert_false(reply->session_present);
    assert_false(reply->inbox_subscribed);
    assert_int_equal(gateway_subscribe(&gateway, "bob", 10, 1, true)->error, WP_OK);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 11};
    uint64_t epoch = gateway_join(&gateway, &to_anna);

    struct submit submit = {
        "anna", "pager", epoch, 1, "bob", WP__LANE__URGENT, 0, "hello", 5, 0, NULL, 0, false};
    uint64_t ticket = gateway_submit(&gateway, &submit);
    reply = gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->number, ticket);
    assert_int_equal(reply->error, WP_OK);
    assert_false(reply->duplicate);
    const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
    assert_int_equal(deliver->session, 10);
    assert_int_equal(deliver->lane, WP__LANE__URGENT);
    assert_int_equal(deliver->number, 1);
    assert_false(deliver->dup);
    assert_in_range(deliver->remaining_ms, 86400000 - 60000, 86400000);
    body_check(deliver, "hello", 5);
    assert_int_equal(router_pending(&router, "bob", "phone", 1), 1);
    gateway_acknowledge(&gateway, "bob", 10, WP__LANE__URGENT, 1, 1);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);

    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void submit_many(
    struct gateway *gateway, uint64_t epoch, uint64_t *sequence, const char *to, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct submit submit = {
            "anna", "pager", epoch, ++*sequence, to, WP__LANE__ROUTINE, 0, "x", 1, 0, NULL, 0, false};
        gateway_submit(gateway, &submit);
    }
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(gateway_next(gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    }
}

static void test_backlog_survives_a_restart_and_comes_in_order(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    uint64_t sequence = 0;
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    submit_many(&gateway, epoch, &sequence, "bob", 300);
    gateway_down(&gateway);
    router_down(&router);

    router_up(&router);
    gateway_up(&gateway, &router);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2, .window = 7};
    gateway_join(&gateway, &to_bob);
    for (uint64_t i = 1; i <= 300; i++) {
        const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
        assert_int_equal(deliver->number, i);
        assert_false(deliver->dup);
        assert_int_equal(deliver->drained, i == 300);
        if (i % 7 == 0) {
            gateway_quiet(&gateway, WP_FRAME_DELIVER, 1);
            gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, i - 6, i);
        }
    }
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 295, 300);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    gateway_down(&gateway);
    router_down(&router);

    /* The cursor survived: nothing comes again. The stream of the sender did, too: a gap is refused. */
    router_up(&router);
    gateway_up(&gateway, &router);
    const struct arrival *reply = gateway_attach(&gateway, &to_bob);
    assert_true(reply->session_present && reply->inbox_subscribed);
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 50);
    struct submit gap = {"anna", "pager", epoch, 305, "bob", WP__LANE__ROUTINE, 0, "x", 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &gap);
    reply = gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_E_RESEND);
    assert_int_equal(reply->resend_from, 301);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* A team of anna and bob, in bob's shard or in another one. */
static void team_make(struct router *router, bool with_bob, char ret_name[16])
{
    char path[64], body[64];
    uint32_t number = 0;
    do {
        snprintf(ret_name, 16, "team%u", number++);
    } while ((router_shard(router, ret_name) == router_shard(router, "bob")) != with_bob);
    snprintf(body, sizeof(body), "{\"team\":\"%s\"}", ret_name);
    json_decref(router_request(router, 201, "POST", "/v1/teams", body));
    snprintf(path, sizeof(path), "/v1/teams/%s/members", ret_name);
    json_decref(router_request(router, 200, "POST", path, "{\"add\":[\"anna\",\"bob\"]}"));
}

/* Copies of team messages and direct messages to a member, mixed in the same entries, come in the order of
 * their positions. */
static void test_team_and_direct_messages_come_in_order(void **state)
{
    (void)state;
    enum { PAIRS = 100 };
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64], name[16];
    router_init(&router);
    router.plain_to_teams = true;
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    team_make(&router, true, name);
    gateway_up(&gateway, &router);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 1, .window = 1024};
    gateway_join(&gateway, &to_bob);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 2};
    struct submit submit = {.user = "anna", .device = "pager", .lane = WP__LANE__URGENT};
    submit.epoch = gateway_join(&gateway, &to_anna);
    submit.body = "x";
    submit.body_size = 1;
    for (uint32_t i = 0; i < 2 * PAIRS; i++) {
        submit.to_team = i % 2 == 0;
        submit.to = submit.to_team ? name : "bob";
        submit.sequence++;
        gateway_submit(&gateway, &submit);
    }
    for (uint64_t i = 1; i <= 2 * PAIRS; i++) {
        const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
        assert_int_equal(deliver->number, i);
        assert_false(deliver->dup);
    }
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 20);
    gateway_acknowledge(&gateway, "bob", 1, WP__LANE__URGENT, 1, 2 * PAIRS);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* What a team's message becomes in another shard leaves at once, also when its entry deletes as many items of
 * the outbox as it adds: those of the message before, which arrived meanwhile. Else it leaves with the next
 * tick, up to 25 ms later. */
static void test_team_message_does_not_wait_for_a_tick(void **state)
{
    (void)state;
    enum { MESSAGES = 15, PAUSE_MS = 130 };
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64], name[16];
    router_init(&router);
    router.plain_to_teams = true;
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    team_make(&router, false, name);
    gateway_up(&gateway, &router);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 1, .window = 1024};
    gateway_join(&gateway, &to_bob);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 2};
    struct submit submit = {.user = "anna", .device = "pager", .to = name, .to_team = true};
    submit.epoch = gateway_join(&gateway, &to_anna);
    submit.body = "x";
    submit.body_size = 1;
    router_ticks(&router, false);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        submit.sequence++;
        gateway_submit(&gateway, &submit);
        assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, submit.sequence);
        gateway_quiet(&gateway, WP_FRAME_DELIVER, PAUSE_MS);
    }
    router_ticks(&router, true);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* Without ticks, nothing leaves because it has waited long enough. */
static void test_quiet_message_leaves_with_another_shards_entry(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char secret[64], other[16] = "u";
    router_init(&router);
    router.reactor_count = 1;
    router_up(&router);
    while (router_shard(&router, other) == router_shard(&router, "anna")) {
        other[strlen(other)] = 'u';
    }
    router_device(&router, other, "phone", secret);
    router_device(&router, "anna", "pager", secret);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = secret, .session = 1};
    struct submit submit = {.user = "anna", .device = "pager", .sequence = 1, .body = "x", .body_size = 1};
    submit.epoch = gateway_join(&gateway, &to_anna);
    router_ticks(&router, false);
    gateway.quiet = true;
    submit.to = other;
    gateway_submit(&gateway, &submit);
    gateway.quiet = false;
    submit.to = "anna";
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);

    uint8_t old_id[WP_UUID_SIZE]; /* One that has waited on its device waits no longer. */
    wp_uuid7_make(wp_clock_wall_ms() - 1000, (const uint8_t[10]){0}, old_id);
    gateway.quiet = true;
    submit.to = other;
    submit.sequence = 2;
    submit.id = old_id;
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    router_ticks(&router, true);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_link_renewed_resumes_without_repeats(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    uint64_t sequence = 0;
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2, .window = 4};
    uint64_t anna_epoch = gateway_join(&gateway, &to_anna);
    uint64_t epoch = gateway_join(&gateway, &to_bob);
    submit_many(&gateway, anna_epoch, &sequence, "bob", 6);
    for (uint64_t i = 1; i <= 4; i++) {
        assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, i);
    }
    gateway_down(&gateway);

    gateway_up(&gateway, &router);
    uint64_t open[] = {1, 4};
    uint64_t done[] = {2, 3};
    Wp__Positions in_flight = WP__POSITIONS__INIT;
    Wp__Positions acknowledged = WP__POSITIONS__INIT;
    Wp__Positions *in_flight_list = &in_flight;
    Wp__Positions *acknowledged_list = &acknowledged;
    in_flight.sequence = open;
    in_flight.n_sequence = 2;
    acknowledged.sequence = done;
    acknowledged.n_sequence = 2;
    Wp__Resume resume = WP__RESUME__INIT;
    resume.epoch = epoch;
    resume.n_in_flight = resume.n_acknowledged = 1;
    resume.in_flight = &in_flight_list;
    resume.acknowledged = &acknowledged_list;
    struct attach renewed = {.user = "bob", .device = "phone", .session = 9, .window = 4, .resume = &resume};
    const struct arrival *reply = gateway_attach(&gateway, &renewed);
    assert_int_equal(reply->error, WP_OK);
    assert_int_equal(reply->epoch, epoch);
    assert_true(reply->inbox_subscribed);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, 5);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, 6);
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 20);
    assert_int_equal(router_pending(&router, "bob", "phone", 4), 4);
    gateway_acknowledge(&gateway, "bob", 9, WP__LANE__ROUTINE, 1, 6);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);

    /* A newer attachment wins over a resume of an older epoch. */
    struct attach newer = {.user = "bob", .device = "phone", .secret = bob, .session = 10};
    assert_int_equal(gateway_attach(&gateway, &newer)->epoch, epoch + 1);
    const struct arrival *kick = gateway_next(&gateway, WP_FRAME_KICK);
    assert_int_equal(kick->session, 9);
    assert_int_equal(kick->error, WP_E_STALE_EPOCH);
    renewed.session = 11;
    assert_int_equal(gateway_attach(&gateway, &renewed)->error, WP_E_STALE_EPOCH);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_unacknowledged_delivery_ends_the_session(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    uint64_t sequence = 0;
    router_init(&router);
    router.delivery_timeout_ms = 400;
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t anna_epoch = gateway_join(&gateway, &to_anna);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    gateway_join(&gateway, &to_bob);
    submit_many(&gateway, anna_epoch, &sequence, "bob", 1);
    for (uint64_t session = 2; session < 2 + WP_SET_ASIDE_ATTEMPTS; session++) {
        const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
        assert_int_equal(deliver->session, session);
        assert_int_equal(deliver->dup, session > 2);
        const struct arrival *kick = gateway_next(&gateway, WP_FRAME_KICK);
        assert_int_equal(kick->session, session);
        assert_int_equal(kick->error, WP_E_TIMEOUT);
        to_bob.session = session + 1;
        assert_int_equal(gateway_attach(&gateway, &to_bob)->error, WP_OK);
    }
    /* Set aside: this connection lives and gets what is new. */
    submit_many(&gateway, anna_epoch, &sequence, "bob", 1);
    const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
    assert_int_equal(deliver->number, 2);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_KICK)->error, WP_E_TIMEOUT);
    /* It ended without progress with a message set aside: held back. */
    to_bob.session = 50;
    const struct arrival *reply = gateway_attach(&gateway, &to_bob);
    assert_int_equal(reply->error, WP_E_RATE);
    assert_in_range(reply->retry_after_ms, 1, 1000);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_large_bodies_and_a_gateway_out_of_credit(void **state)
{
    (void)state;
    enum { BODY = 1 << 20, COUNT = 20 };
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    uint8_t *body = malloc(BODY);
    assert_non_null(body);
    for (uint32_t i = 0; i < COUNT; i++) {
        memset(body, (int)i + 1, BODY);
        struct submit submit = {
            "anna", "pager", epoch, i + 1, "bob", WP__LANE__ROUTINE, 0, body, BODY, 0, NULL, 0, false};
        gateway_submit(&gateway, &submit);
        assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    }
    /* One byte more than a body may have is refused by apply: the stream's number is used. */
    uint8_t *over = calloc(1, BODY + 1);
    assert_non_null(over);
    struct submit large = {
        "anna", "pager", epoch, COUNT + 1, "bob", WP__LANE__ROUTINE, 0, over, BODY + 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &large);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_BODY_TOO_LARGE);
    free(over);

    /* Nothing is acknowledged and no credit comes back: three fit into the 4 MiB that a session may have
     * open. */
    gateway.keep_credit = true;
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    gateway_join(&gateway, &to_bob);
    uint32_t got = 0;
    for (; got < 3; got++) {
        assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, got + 1);
    }
    gateway_quiet(&gateway, 0, 50);
    /* The session has room again, but the link's window (8 MiB, a quarter kept for urgent lanes) ends first.
     */
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 1, 3);
    for (; got < 5; got++) {
        assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, got + 1);
    }
    gateway_quiet(&gateway, 0, 50);
    gateway.keep_credit = false;
    wp_link_credit_return(gateway.links[(router_shard(&router, "bob") - 1) % 2], gateway.kept);
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 4, got);
    for (; got < COUNT; got++) {
        const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
        assert_int_equal(deliver->number, got + 1);
        memset(body, (int)got + 1, BODY);
        body_check(deliver, body, BODY);
        gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, got + 1, got + 1);
    }
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    free(body);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_each_device_gets_its_own_key_part(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], first[64], second[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "d0", first);
    router_device(&router, "bob", "d1", second);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    struct attach devices[] = {{.user = "bob", .device = "d0", .secret = first, .session = 20},
        {.user = "bob", .device = "d1", .secret = second, .session = 21}};
    gateway_join(&gateway, &devices[0]);
    gateway_join(&gateway, &devices[1]);
    struct submit submit = {
        "anna", "pager", epoch, 1, "bob", WP__LANE__STAT, 0, "sealed", 6, 3, NULL, 0, false};
    gateway_submit(&gateway, &submit);
    bool seen[2] = {false, false};
    for (int i = 0; i < 2; i++) {
        const struct arrival *deliver = gateway_next(&gateway, WP_FRAME_DELIVER);
        Wp__Envelope *envelope = wp__envelope__unpack(NULL, deliver->envelope.size, deliver->envelope.data);
        assert_non_null(envelope);
        assert_int_equal(envelope->n_key_parts, 1);
        assert_string_equal(envelope->key_parts[0]->device, deliver->session == 20 ? "bob/d0" : "bob/d1");
        seen[deliver->session - 20] = true;
        wp__envelope__free_unpacked(envelope, NULL);
    }
    assert_true(seen[0] && seen[1]);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_refusals_have_an_answer(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    uint64_t credit = wp_link_credit(gateway.links[0]) + wp_link_credit(gateway.links[1]);

    struct submit submit = {
        "anna", "pager", epoch, 1, "nobody", WP__LANE__ROUTINE, 0, "x", 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_UNKNOWN_RECIPIENT);
    submit.to = "bob";
    submit.shard = router.shard_count + router_shard(&router, "bob"); /* no such shard */
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_NOT_LEADER);
    submit.shard = 0;

    /* The same id again is accepted once. */
    uint8_t id[WP_UUID_SIZE];
    uint8_t random[10] = {1, 2, 3};
    wp_uuid7_make(wp_clock_wall_ms(), random, id);
    submit.id = id;
    uint64_t first = router_shard(&router, "nobody") == router_shard(&router, "bob") ? 2 : 1;
    submit.sequence = first;
    gateway_submit(&gateway, &submit);
    assert_false(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->duplicate);
    submit.sequence = first + 1;
    gateway_submit(&gateway, &submit);
    const struct arrival *reply = gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_OK);
    assert_true(reply->duplicate);

    /* A subscription needs the epoch of its session. */
    assert_int_equal(gateway_subscribe(&gateway, "anna", 1, epoch + 1, true)->error, WP_E_STALE_EPOCH);
    assert_int_equal(gateway_subscribe(&gateway, "anna", 99, epoch, true)->error, WP_E_STALE_EPOCH);

    /* An acknowledgement of nothing is counted, not obeyed. */
    uint64_t ignored = wp_metric_get(WP_M_ACKS_IGNORED);
    gateway_acknowledge(&gateway, "bob", 99, WP__LANE__ROUTINE, 1, 1);
    assert_int_equal(router_pending(&router, "bob", "phone", 1), 1);
    for (int i = 0; i < 1000 && wp_metric_get(WP_M_ACKS_IGNORED) == ignored; i++) {
        gateway_quiet(&gateway, 0, 1);
    }
    assert_int_equal(wp_metric_get(WP_M_ACKS_IGNORED), ignored + 1);

    /* Every answered submit gave its credit back. */
    for (int i = 0; i < 1000 && wp_link_credit(gateway.links[0]) + wp_link_credit(gateway.links[1]) != credit;
        i++) {
        gateway_quiet(&gateway, 0, 1);
    }
    assert_int_equal(wp_link_credit(gateway.links[0]) + wp_link_credit(gateway.links[1]), credit);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_a_lease_names_what_is_led_and_tells_the_time(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    router_init(&router);
    router_up(&router);
    gateway_up(&gateway, &router);
    uint32_t vouched = 0;
    for (uint32_t i = 0; i < router.reactor_count; i++) {
        Wp__Lease lease = WP__LEASE__INIT;
        lease.stamp_ms = 4711 + i;
        uint64_t asked_ms = wp_clock_wall_ms();
        assert_int_equal(wp_link_send(gateway.links[i], WP_LINK_CONTROL, WP_FRAME_LEASE, &lease.base), WP_OK);
        struct arrival *reply = gateway_next(&gateway, WP_FRAME_LEASE_REPLY);
        assert_int_equal(reply->number, 4711 + i);
        /* Leader time is the sum of two clocks that are each read in whole milliseconds. */
        assert_in_range(reply->leader_ms, asked_ms, wp_clock_wall_ms() + 1);
        vouched += reply->shard_count;
    }
    assert_int_equal(vouched, router.shard_count);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_removed_device_is_cut_off(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 3};
    gateway_join(&gateway, &to_bob);
    json_decref(router_request(&router, 200, "DELETE", "/v1/users/bob/devices/phone", NULL));
    const struct arrival *kick = gateway_next(&gateway, WP_FRAME_KICK);
    assert_int_equal(kick->session, 3);
    assert_int_equal(kick->error, WP_E_NOT_FOUND);
    assert_int_equal(gateway_attach(&gateway, &to_bob)->error, WP_E_AUTH);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* What only the removed device was to get goes to the one that stays, although that one is connected and has
 * been sent later messages: its gateway attaches it anew, and the device does not notice. */
static void test_messages_of_a_removed_device_reach_a_connected_one(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], phone[64], pager[64];
    uint64_t sequence = 0;
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", phone);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t anna_epoch = gateway_join(&gateway, &to_anna);
    submit_many(&gateway, anna_epoch, &sequence, "bob", 1);
    router_device(&router, "bob", "pager", pager);
    struct attach to_bob = {.user = "bob", .device = "pager", .secret = pager, .session = 2};
    uint64_t epoch = gateway_join(&gateway, &to_bob);
    submit_many(&gateway, anna_epoch, &sequence, "bob", 1);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, 2);

    json_decref(router_request(&router, 200, "DELETE", "/v1/users/bob/devices/phone", NULL));
    const struct arrival *kick = gateway_next(&gateway, WP_FRAME_KICK);
    assert_int_equal(kick->session, 2);
    assert_int_equal(kick->error, WP_E_UNAVAILABLE);
    uint64_t open = 2;
    Wp__Positions in_flight = WP__POSITIONS__INIT;
    Wp__Positions *in_flight_list = &in_flight;
    in_flight.sequence = &open;
    in_flight.n_sequence = 1;
    Wp__Resume resume = WP__RESUME__INIT;
    resume.epoch = epoch;
    resume.n_in_flight = 1;
    resume.in_flight = &in_flight_list;
    struct attach renewed = {.user = "bob", .device = "pager", .session = 2, .resume = &resume};
    assert_int_equal(gateway_attach(&gateway, &renewed)->error, WP_OK);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, 1);
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 1, 2);
    assert_int_equal(router_pending(&router, "bob", "pager", 0), 0);

    /* One that leaves nothing to the others does not disturb them. */
    router_device(&router, "bob", "phone", phone);
    json_decref(router_request(&router, 200, "DELETE", "/v1/users/bob/devices/phone", NULL));
    gateway_quiet(&gateway, WP_FRAME_KICK, 20);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* The gateway was not there to be told that the device was removed, and wants to go on where it was. Neither
 * may it when another device of the user, with a higher epoch, is removed afterwards. */
static void test_attachment_does_not_pass_to_the_next_device_of_a_name(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char bob[64], pager[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 3};
    Wp__Resume resume = WP__RESUME__INIT;
    resume.epoch = gateway_join(&gateway, &to_bob);
    router_device(&router, "bob", "pager", pager);
    struct attach to_pager = {.user = "bob", .device = "pager", .secret = pager, .session = 4};
    gateway_join(&gateway, &to_pager);
    to_pager.session++;
    assert_true(gateway_join(&gateway, &to_pager) > resume.epoch);
    gateway_down(&gateway);
    json_decref(router_request(&router, 200, "DELETE", "/v1/users/bob/devices/phone", NULL));
    json_decref(router_request(&router, 201, "POST", "/v1/users/bob/devices", "{\"device\":\"phone\"}"));
    gateway_up(&gateway, &router);
    struct attach renewed = {.user = "bob", .device = "phone", .session = 3, .window = 4, .resume = &resume};
    assert_int_equal(gateway_attach(&gateway, &renewed)->error, WP_E_STALE_EPOCH);
    resume.epoch++; /* of the new one, which never attached */
    assert_int_equal(gateway_attach(&gateway, &renewed)->error, WP_E_STALE_EPOCH);
    resume.epoch--;
    json_decref(router_request(&router, 200, "DELETE", "/v1/users/bob/devices/pager", NULL));
    assert_int_equal(gateway_attach(&gateway, &renewed)->error, WP_E_STALE_EPOCH);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_message_expires_at_its_time(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    struct submit submit = {
        "anna", "pager", epoch, 1, "bob", WP__LANE__ROUTINE, 300, "x", 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    assert_int_equal(router_pending(&router, "bob", "phone", 1), 1);
    uint64_t expired = wp_metric_get(WP_M_EXPIRED);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    for (int i = 0; i < 8000 && wp_metric_get(WP_M_EXPIRED) == expired; i++) {
        gateway_quiet(&gateway, 0, 1);
    }
    assert_int_equal(wp_metric_get(WP_M_EXPIRED), expired + 1);
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    gateway_join(&gateway, &to_bob);
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 30);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* As with a full disk; each of the two messages takes some 100 bytes. */
static void test_submits_are_refused_while_too_much_waits_for_the_memory(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    uint64_t sequence = 0;
    router_init(&router);
    router.queue_memory_bytes = 150;
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    submit_many(&gateway, epoch, &sequence, "bob", 2);
    gateway_quiet(&gateway, 0, 2200); /* each reactor counts once a second, and the first one adds up */
    struct submit submit = {"anna", "pager", epoch, 3, "bob", WP__LANE__URGENT, 0, "x", 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_DISK_RESERVE);

    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    gateway_join(&gateway, &to_bob);
    gateway_next(&gateway, WP_FRAME_DELIVER);
    gateway_next(&gateway, WP_FRAME_DELIVER);
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 1, 2);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    gateway_quiet(&gateway, 0, 2200);
    submit_many(&gateway, epoch, &sequence, "bob", 1);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static void test_disk_reserve_refuses_submits_only(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    uint64_t sequence = 0;
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    submit_many(&gateway, epoch, &sequence, "bob", 2);
    const uint8_t random[10] = {1};
    uint8_t id[WP_UUID_SIZE];
    wp_uuid7_make(wp_clock_wall_ms(), random, id);
    struct submit known = {"anna", "pager", epoch, 3, "bob", WP__LANE__ROUTINE, 0, "x", 1, 0, id, 0, false};
    gateway_submit(&gateway, &known);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    gateway_down(&gateway);
    router_down(&router);

    router.disk_reserve_bytes = UINT64_C(1) << 60; /* more than any disk has free */
    router_up(&router);
    gateway_up(&gateway, &router);
    gateway_quiet(&gateway, 0, 300); /* the store looks at the disk every 200 ms */
    struct submit submit = {"anna", "pager", epoch, 4, "bob", WP__LANE__URGENT, 0, "x", 1, 0, NULL, 0, false};
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_DISK_RESERVE);
    /* Accepted before, and the answer got lost. */
    gateway_submit(&gateway, &known);
    struct arrival *again = gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(again->error, WP_OK);
    assert_true(again->duplicate);
    json_decref(router_request(&router, 503, "POST", "/v1/users", "{\"user\":\"late\"}"));
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    gateway_join(&gateway, &to_bob);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, i);
    }
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 1, 3);
    assert_int_equal(router_pending(&router, "bob", "phone", 0), 0);
    gateway_down(&gateway);
    router_down(&router);

    /* The refused number was not used. */
    router.disk_reserve_bytes = 0;
    router_up(&router);
    gateway_up(&gateway, &router);
    sequence = 3;
    submit_many(&gateway, epoch, &sequence, "bob", 1);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

static int submit_error(struct gateway *gateway, struct submit *submit)
{
    gateway_submit(gateway, submit);
    int error = gateway_next(gateway, WP_FRAME_SUBMIT_REPLY)->error;
    submit->sequence += error == WP_OK;
    return error;
}

static void assert_status_says(struct router *router, const char *words)
{
    json_t *view = router_request(router, 200, "GET", "/v1/cluster", NULL);
    assert_memory_equal(json_string_value(json_object_get(view, "summary")), words, strlen(words));
    json_decref(view);
}

static void test_a_full_shard_has_a_bounded_reserve_for_stat(void **state)
{
    (void)state;
    static const char photo[600000];
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router.plain_to_teams = true;
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    char team[2] = "a";
    while (router_shard(&router, team) == router_shard(&router, "bob")) {
        team[0]++;
    }
    char path[64];
    snprintf(path, sizeof path, "{\"team\":\"%s\"}", team);
    json_decref(router_request(&router, 201, "POST", "/v1/teams", path));
    snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    json_decref(router_request(&router, 200, "POST", path, "{\"add\":[\"anna\",\"bob\"]}"));
    router_down(&router);

    router.disk_reserve_bytes = UINT64_C(1) << 60;
    router_up(&router);
    gateway_up(&gateway, &router);
    gateway_quiet(&gateway, 0, 300); /* the store looks at the disk every 200 ms */
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    struct submit submit = {"anna", "pager", epoch, 1, team, WP__LANE__STAT, 0, "x", 1, 0, NULL, 0, true};
    assert_int_equal(submit_error(&gateway, &submit), WP_OK);
    assert_int_equal(router_pending(&router, "bob", "phone", 1), 1);

    submit = (struct submit){
        "anna", "pager", epoch, 1, "bob", WP__LANE__STAT, 0, photo, sizeof photo, 0, NULL, 0, false};
    while (submit_error(&gateway, &submit) == WP_OK) {
        assert_true(submit.sequence <= 11);
    }
    assert_int_equal(submit.sequence, 11);
    submit.body_size = 100;
    assert_int_equal(submit_error(&gateway, &submit), WP_OK);
    submit.lane = WP__LANE__URGENT;
    assert_int_equal(submit_error(&gateway, &submit), WP_E_DISK_RESERVE);
    assert_status_says(&router, "routine and urgent pages are refused");
    submit.lane = WP__LANE__STAT;
    for (submit.body_size = sizeof photo; submit.body_size > 1000;) {
        if (submit_error(&gateway, &submit) != WP_OK) {
            submit.body_size /= 2;
        }
    }
    assert_status_says(&router, "routine, urgent and STAT pages are refused");
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* Without ticks the leader's lease runs out, as it does when the leader is cut off. */
static void test_only_a_confirmed_leader_lists_a_teams_members(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char anna[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    json_decref(router_request(&router, 201, "POST", "/v1/users", "{\"user\":\"bob\"}"));
    json_decref(router_request(&router, 201, "POST", "/v1/teams", "{\"team\":\"icu\"}"));
    json_decref(
        router_request(&router, 200, "POST", "/v1/teams/icu/members", "{\"add\":[\"anna\",\"bob\"]}"));
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    struct submit submit = {"anna", "pager", epoch, 1, "icu", WP__LANE__STAT, 0, "x", 1, 0, NULL, 0, true};
    router_ticks(&router, false);
    int error = WP_E_NOT_SEALED;
    for (int i = 0; i < 50 && error == WP_E_NOT_SEALED; i++) {
        gateway_quiet(&gateway, WP_FRAME_SUBMIT_REPLY, 100);
        error = submit_error(&gateway, &submit);
    }
    assert_int_equal(error, WP_E_UNAVAILABLE);
    router_ticks(&router, true);
    for (int i = 0; i < 50 && error == WP_E_UNAVAILABLE; i++) {
        gateway_quiet(&gateway, WP_FRAME_SUBMIT_REPLY, 100);
        error = submit_error(&gateway, &submit);
    }
    assert_int_equal(error, WP_E_NOT_SEALED);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

/* The user's reactor takes what was sent to it so far, and is given nothing to write. */
static void turn_take(struct gateway *gateway, const char *user)
{
    assert_int_equal(gateway_subscribe(gateway, user, 99, 0, true)->error, WP_E_STALE_EPOCH);
    gateway_quiet(gateway, WP_FRAME_KICK, 5);
}

/* Acknowledgements are gathered for a moment: the message does not expire in it. */
static void test_what_was_acknowledged_in_time_did_not_expire(void **state)
{
    (void)state;
    enum { TTL_MS = 3000 }; /* time enough for a slow disk */
    struct router router;
    struct gateway gateway;
    char anna[64], bob[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "pager", anna);
    router_device(&router, "bob", "phone", bob);
    gateway_up(&gateway, &router);
    struct attach to_anna = {.user = "anna", .device = "pager", .secret = anna, .session = 1};
    struct attach to_bob = {.user = "bob", .device = "phone", .secret = bob, .session = 2};
    uint64_t epoch = gateway_join(&gateway, &to_anna);
    gateway_join(&gateway, &to_bob);
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 3200); /* a new leader waits before it lets anything expire */
    uint64_t expired = wp_metric_get(WP_M_EXPIRED);
    struct submit submit = {
        "anna", "pager", epoch, 1, "bob", WP__LANE__ROUTINE, TTL_MS, "x", 1, 0, NULL, 0, false};
    router_ticks(&router, false); /* the moment lasts until the next tick */
    gateway_submit(&gateway, &submit);
    gateway_quiet(&gateway, WP_FRAME_KICK, TTL_MS - 100);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_DELIVER)->number, 1);
    turn_take(&gateway, "bob"); /* writes that it was sent, which would take the acknowledgement along */
    gateway_acknowledge(&gateway, "bob", 2, WP__LANE__ROUTINE, 1, 1);
    turn_take(&gateway, "bob");
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 120);
    router_ticks(&router, true);
    gateway_quiet(&gateway, WP_FRAME_DELIVER, 300);
    assert_int_equal(wp_metric_get(WP_M_EXPIRED), expired);
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_message_travels),
        cmocka_unit_test(test_backlog_survives_a_restart_and_comes_in_order),
        cmocka_unit_test(test_team_and_direct_messages_come_in_order),
        cmocka_unit_test(test_team_message_does_not_wait_for_a_tick),
        cmocka_unit_test(test_quiet_message_leaves_with_another_shards_entry),
        cmocka_unit_test(test_link_renewed_resumes_without_repeats),
        cmocka_unit_test(test_unacknowledged_delivery_ends_the_session),
        cmocka_unit_test(test_large_bodies_and_a_gateway_out_of_credit),
        cmocka_unit_test(test_each_device_gets_its_own_key_part),
        cmocka_unit_test(test_refusals_have_an_answer),
        cmocka_unit_test(test_a_lease_names_what_is_led_and_tells_the_time),
        cmocka_unit_test(test_removed_device_is_cut_off),
        cmocka_unit_test(test_messages_of_a_removed_device_reach_a_connected_one),
        cmocka_unit_test(test_attachment_does_not_pass_to_the_next_device_of_a_name),
        cmocka_unit_test(test_message_expires_at_its_time),
        cmocka_unit_test(test_what_was_acknowledged_in_time_did_not_expire),
        cmocka_unit_test(test_submits_are_refused_while_too_much_waits_for_the_memory),
        cmocka_unit_test(test_disk_reserve_refuses_submits_only),
        cmocka_unit_test(test_a_full_shard_has_a_bounded_reserve_for_stat),
        cmocka_unit_test(test_only_a_confirmed_leader_lists_a_teams_members),
    };
    cmocka_set_test_filter(getenv("WP_TEST_FILTER"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
