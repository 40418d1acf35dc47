/* A letter to a large team leaves in parts: here for two devices at a time. Whatever happens between any two
 * of them, each device of each member has it once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "base/prng.h"
#include "client/core/history/messages.h"
#include "tests/unit/client/agent_rig.h"

static struct rig *team_rig(void)
{
    struct rig *rig = rig_create();
    rig->parts_max = 2;
    rig->folders = "/dev/shm"; /* many runs: nothing here depends on a disk */
    return rig;
}

/* How often a device shows a text in the team's chat. */
static unsigned shown(struct rig_device *device, const char *text)
{
    unsigned count = 0;
    char list[1 << 16], *rest = list;
    snprintf(list, sizeof list, "%s", rig_chat(device, "#" RIG_TEAM));
    for (char *message; (message = strsep(&rest, "|"));) {
        const char *its_text = strchr(message, ' ');
        count += its_text && strcmp(its_text + 1, text) == 0;
    }
    return count;
}

static json_t *last_message(struct rig_device *device)
{
    json_t *answer = rig_ask(
        device, json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", "#" RIG_TEAM, "count", 1), NULL);
    return json_array_get(json_object_get(answer, "messages"), 0);
}

static const char *state_of(json_t *message, const char *user)
{
    json_t *person;
    size_t i;
    json_array_foreach(json_object_get(message, "people"), i, person)
    {
        if (strcmp(json_string_value(json_object_get(person, "person")), user) == 0) {
            return json_string_value(json_object_get(person, "state"));
        }
    }
    return "not there";
}

static void parts_reach_everybody_once(void **state)
{
    (void)state;
    static const char *const users[] = {"eva", "bob", "dia", "cem"};
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *own = rig_add(rig, "ann", "tablet"), *others[6];
    for (unsigned i = 0; i < 4; i++) {
        others[i] = rig_add(rig, users[i], "phone");
    }
    others[4] = rig_add(rig, "bob", "tablet");
    others[5] = rig_add(rig, "fay", "phone");
    rig_down(ann); /* and asks for the person's own devices when it is back */
    rig_up(ann);
    rig_run(rig);
    unsigned before = ann->publishes;
    rig_send(ann, "#" RIG_TEAM, "hello");
    rig_run(rig);
    assert_int_equal(ann->publishes - before, 4); /* bob, cem and dia, eva and fay, and the copy */
    for (unsigned i = 0; i < 6; i++) {
        assert_string_equal(rig_chat(others[i], "#" RIG_TEAM), "new hello");
    }
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered hello");
    json_t *message = last_message(own); /* it knows the one id that all parts have */
    assert_int_equal(json_array_size(json_object_get(message, "people")), 5);
    assert_string_equal(state_of(message, "bob"), "delivered");
    assert_string_equal(state_of(message, "fay"), "delivered");
    rig_destroy(rig);
}

static void a_new_device_in_any_part_gets_it_alone(void **state)
{
    (void)state;
    static const char *const users[] = {"bob", "cem", "dia", "eva"};
    for (unsigned i = 0; i < 4; i++) {
        struct rig *rig = team_rig();
        struct rig_device *ann = rig_add(rig, "ann", "phone");
        for (unsigned j = 0; j < 4; j++) {
            rig_add(rig, users[j], "phone");
        }
        rig_send(ann, "#" RIG_TEAM, "one");
        rig_run(rig);
        struct rig_device *fresh = rig_add(rig, users[i], "new"); /* the sender has not heard of it */
        rig_send(ann, "#" RIG_TEAM, "two");
        rig_run(rig);
        assert_string_equal(rig_chat(fresh, "#" RIG_TEAM), "new two");
        for (unsigned j = 1; j < 5; j++) {
            assert_string_equal(rig_chat(&rig->devices[j], "#" RIG_TEAM), "new one|new two");
        }
        rig_destroy(rig);
    }
}

static void who_left_the_team_gets_nothing_more(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    struct rig_device *cem = rig_add(rig, "cem", "phone"), *dia = rig_add(rig, "dia", "phone");
    rig_send(ann, "#" RIG_TEAM, "one");
    rig_run(rig);
    rig->outsider = "bob";
    rig_send(ann, "#" RIG_TEAM, "two"); /* the sender still lists him */
    rig_run(rig);
    rig->now_ms += 600 * 1000;
    rig_send(ann, "#" RIG_TEAM, "three"); /* and now it does not */
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new one");
    assert_string_equal(rig_chat(cem, "#" RIG_TEAM), "new one|new two|new three");
    assert_string_equal(rig_chat(dia, "#" RIG_TEAM), "new one|new two|new three");
    rig_destroy(rig);
}

static void team_send(struct rig_device *device, const char *text, const char *lane, bool plain)
{
    rig_ask(device,
        json_pack("{s:s, s:s, s:s, s:s, s:b}", "do", "send", "team", RIG_TEAM, "text", text, "lane", lane,
            "plain", plain),
        NULL);
    rig_run(device->rig);
}

static void a_cached_list_refuses_nothing(void **state)
{
    (void)state;
    for (int keyless = 0; keyless < 2; keyless++) { /* The team is empty, or its member is an integration. */
        struct rig *rig = team_rig();
        struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
        *(keyless ? &rig->integration : &rig->outsider) = "bob";
        team_send(ann, "one", "urgent", false);
        rig->integration = rig->outsider = NULL;
        team_send(ann, "two", "urgent", false);
        assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "refused one|delivered two");
        assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new two");
        rig_destroy(rig);
    }
}

static void a_user_who_has_just_enrolled_is_not_refused(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig->integration = "bob";
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig->integration = NULL;
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "refused one|delivered two");
    rig_destroy(rig);
}

static void a_stat_for_an_empty_team_leaves_if_the_cluster_escalates_it(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    team_send(ann, "bed 4", "stat", false);
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "sent bed 4");
    assert_int_equal(rig->accepted_count, 1);
    rig_destroy(rig);
}

static void a_team_of_integrations_gets_plain_copies_after_consent(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "board", "phone");
    rig->integration = "board";
    team_send(ann, "one", "stat", false);
    assert_int_equal(rig->accepted_count, 0);
    team_send(ann, "two", "stat", true);
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "refused one|sent two");
    assert_string_equal(rig->plain, "two");
    assert_string_equal(json_string_value(json_object_get(last_message(ann), "sealing")), "plain");
    rig_destroy(rig);
}

/* Ann knows the six members of her team, which make three parts: bob and cem, dia and eva, fay and gil. */
static struct rig *three_parts(void)
{
    static const char *const users[] = {"bob", "cem", "dia", "eva", "fay", "gil"};
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    for (unsigned i = 0; i < 6; i++) {
        rig_add(rig, users[i], "phone");
    }
    rig_add(rig, "ann", "tablet");
    rig_down(ann); /* and asks for the person's own devices when it is back */
    rig_up(ann);
    rig_send(ann, "#" RIG_TEAM, "one");
    rig_run(rig);
    return rig;
}

/* Sends, and returns the number of publishes that left before the first answer. */
static unsigned send_unanswered(struct rig_device *device, const char *text)
{
    unsigned before = device->publishes;
    rig_send(device, "#" RIG_TEAM, text);
    while (device->publishes == before) {
        rig_step(device);
    }
    return device->publishes - before;
}

static void parts_leave_together(void **state)
{
    (void)state;
    struct rig *rig = three_parts();
    assert_int_equal(send_unanswered(&rig->devices[0], "two"), 3);
    rig_run(rig);
    assert_string_equal(rig_chat(&rig->devices[0], "#" RIG_TEAM), "delivered one|delivered two");
    rig_destroy(rig);
}

static void a_refusal_of_one_part_names_those_who_lack_it(void **state)
{
    (void)state;
    for (unsigned part = 0; part < 3; part++) {
        struct rig *rig = three_parts();
        for (unsigned i = 1; i <= 6; i += 2) { /* Their state cannot come from a receipt. */
            rig_down(&rig->devices[i]);
        }
        rig->refuse_with = WP_E_DENIED;
        rig->refuse_after = part;
        rig_send(&rig->devices[0], "#" RIG_TEAM, "two");
        rig_run(rig);
        for (unsigned i = 1; i <= 6; i++) {
            const char *expected = (i - 1) / 2 == part ? "refused" : i % 2 ? "sent" : "delivered";
            assert_string_equal(
                state_of(last_message(&rig->devices[0]), rig->devices[i].identity.user), expected);
        }
        assert_int_equal(shown(&rig->devices[7], "two"), 1); /* her tablet */
        rig_destroy(rig);
    }
}

/* One part is refused for now, and the others are accepted. Before the sender tries again, it may be killed,
 * and the team changes, so that parts cut anew would end at other names. */
static void refused_part_run(unsigned part, unsigned answers, bool killed, bool shrinks)
{
    struct rig *rig = three_parts();
    struct rig_device *ann = &rig->devices[0];
    rig->refuse_with = WP_E_FULL;
    rig->refuse_after = part;
    send_unanswered(ann, "two");
    for (unsigned i = 0; i < answers; i++) {
        rig_step(ann);
    }
    rig_down(ann);
    rig_send(ann, "#" RIG_TEAM, "three");
    if (shrinks) {
        rig->parts_max = ann->core->parts_max = 100; /* as if most members had left */
    } else {
        rig_add(rig, "cat", "phone");
        rig_add(rig, "don", "phone");
    }
    rig->now_ms += 600 * 1000;
    if (killed) {
        rig_kill(ann);
    }
    if (!ann->up) {
        rig_up(ann);
    }
    for (unsigned i = 0; i < 2; i++) {
        rig_run(rig);
        rig->now_ms += 30000;
    }
    for (unsigned i = 1; i <= 6; i++) {
        assert_string_equal(rig_chat(&rig->devices[i], "#" RIG_TEAM), "new one|new two|new three");
        assert_false(rig_missed(&rig->devices[i]));
    }
    rig_destroy(rig);
}

static void a_refused_part_is_repeated_before_the_next_message(void **state)
{
    (void)state;
    for (unsigned part = 0; part < 3; part++) {
        for (unsigned variant = 0; variant < 8; variant++) {
            refused_part_run(part, variant & 1 ? 3 : 0, variant & 2, variant & 4);
        }
    }
}

/* Of very many people lists have numbers, and those whom it did not reach; the message alone has everybody.
 */
static void very_many_people(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    struct rig_device *zoe = rig_add(rig, "zoe", "phone");
    rig->nobodies = RIG_NOBODIES_MAX;
    rig_send(ann, "#" RIG_TEAM, "hello");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new hello");
    assert_string_equal(rig_chat(zoe, "#" RIG_TEAM), "new hello");
    json_t *message = json_incref(last_message(ann)), *reach = json_object_get(message, "reach");
    assert_int_equal(json_integer_value(json_object_get(reach, "all")), RIG_NOBODIES_MAX + 2);
    assert_int_equal(json_integer_value(json_object_get(reach, "delivered")), 2);
    assert_int_equal(json_integer_value(json_object_get(reach, "failed")), RIG_NOBODIES_MAX);
    assert_int_equal(json_array_size(json_object_get(message, "people")), WP_PEOPLE_SHOWN);
    json_t *answer =
        rig_ask(ann, json_pack("{s:s, s:O}", "do", "message", "id", json_object_get(message, "id")), NULL);
    json_decref(message);
    message = json_object_get(answer, "message");
    assert_int_equal(json_array_size(json_object_get(message, "people")), RIG_NOBODIES_MAX + 2);
    assert_string_equal(state_of(message, "zoe"), "delivered");
    assert_string_equal(state_of(message, "x999"), "refused");
    rig_destroy(rig);
}

/* One team has members in a shard without a leader; another, whose members are known, does not wait for it.
 */
static void unanswered_questions_hold_no_other_team_back(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    rig->parts_max = ann->core->parts_max = 100;
    rig_send(ann, "#" RIG_TEAM, "one");
    rig_run(rig);
    rig->nobodies = 50;
    rig->nobodies_silent = true;
    rig_send(ann, "#everybody", "many");
    rig_run(rig);
    rig_send(ann, "#" RIG_TEAM, "two");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new one|new two");
    assert_string_equal(rig_chat(ann, "#everybody"), "waiting many");
    struct rig_device *dia = rig_add(rig, "dia", "phone"); /* and people who are not known can be asked for */
    rig_send(ann, "dia", "three");
    rig_run(rig);
    assert_string_equal(rig_chat(dia, "@ann"), "new three");
    rig->nobodies_silent = false;
    rig_down(ann);
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(rig_chat(cem, "#" RIG_TEAM), "new one|new two");
    assert_string_equal(rig_chat(cem, "#everybody"), "new many");
    rig_destroy(rig);
}

/* What came in one turn changes a message once, and programs are told once. */
static void receipts_of_a_turn_are_one_change(void **state)
{
    (void)state;
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    for (unsigned i = 0; i < 6; i++) {
        char name[8];
        snprintf(name, sizeof name, "m%u", i);
        rig_down(rig_add(rig, name, "phone"));
    }
    rig_send(ann, "#" RIG_TEAM, "hello");
    for (unsigned i = 0; i < 200; i++) {
        rig_step(ann);
    }
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "sent hello");
    for (unsigned i = 1; i < 7; i++) {
        rig_up(&rig->devices[i]);
        while (rig->devices[i].first) {
            rig_step(&rig->devices[i]);
        }
    }
    json_array_clear(ann->events);
    while (ann->first) {
        rig_take(ann);
    }
    assert_int_equal(wp_core_turn(ann->core), WP_OK);
    assert_int_equal(json_array_size(ann->events), 1);
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered hello");
    rig_destroy(rig);
}

/* False when the sender said less than `said` things in all. */
static bool kill_after(int said)
{
    static const char *const users[] = {"bob", "cem", "dia", "eva", "fay"};
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    for (unsigned i = 0; i < 5; i++) {
        rig_add(rig, users[i], "phone");
    }
    ann->say_left = said;
    rig_send(ann, "#" RIG_TEAM, "one");
    rig_send(ann, "#" RIG_TEAM, "two");
    rig_run(rig);
    bool reached = ann->say_left == -1;
    for (unsigned i = 1; i < 6; i++) {
        assert_string_equal(rig_chat(&rig->devices[i], "#" RIG_TEAM), "new one|new two");
    }
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered one|delivered two");
    rig_destroy(rig);
    return reached;
}

static void killed_between_any_two_things_it_says(void **state)
{
    (void)state;
    int said = 1;
    while (kill_after(said)) {
        said++;
    }
    assert_true(said > 15);
}

/* One random history: members and devices come and go, everybody is killed and cut off. */
static void schedule_run(uint64_t seed)
{
    static const char *const users[] = {"bob", "cem", "dia", "eva"};
    enum { COUNT = 25 };
    struct rig *rig = team_rig();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    unsigned there_since[RIG_DEVICES_MAX] = {0};
    struct wp_prng prng;
    wp_prng_init(&prng, seed);
    for (unsigned i = 0; i < 4; i++) {
        rig_add(rig, users[i], "phone");
    }
    for (unsigned i = 0; i < COUNT; i++) {
        char text[8], name[8];
        struct rig_device *hit = &rig->devices[wp_prng_below(&prng, rig->count)];
        snprintf(text, sizeof text, "t%u", i);
        rig->now_ms += 1000;
        rig_send(ann, "#" RIG_TEAM, text);
        switch (hit->gone ? 9 : wp_prng_below(&prng, 8)) {
        case 0:
            hit->say_left = 1 + (int)wp_prng_below(&prng, 12);
            break;
        case 1:
            rig_kill(hit);
            break;
        case 2:
            rig_down(hit);
            rig_up(hit);
            break;
        case 3: /* a new device of a member, or a new member */
            if (rig->count < RIG_DEVICES_MAX) {
                snprintf(name, sizeof name, "n%u", i);
                there_since[rig->count] = i + 1;
                bool joins = wp_prng_below(&prng, 2);
                rig_add(rig, joins ? name : users[wp_prng_below(&prng, 4)], name);
            }
            break;
        case 4: /* an old one goes; each member keeps one */
            if (strcmp(hit->identity.device, "phone") != 0) {
                rig_remove(hit);
            }
            break;
        case 5: /* one of the next parts has to be repeated */
            rig->refuse_with = WP_E_FULL;
            rig->refuse_after = (unsigned)wp_prng_below(&prng, 4);
            break;
        default:
            for (uint64_t steps = wp_prng_below(&prng, 30); steps > 0; steps--) {
                rig_step(hit->gone ? ann : hit);
            }
        }
    }
    for (unsigned i = 0; i < rig->count; i++) {
        rig->devices[i].say_left = -1;
    }
    for (unsigned i = 0; i < 3; i++) {
        rig_run(rig);
        rig->now_ms += 30000; /* what was refused is tried again */
    }
    for (unsigned i = 1; i < rig->count; i++) {
        if (rig_missed(&rig->devices[i])) {
            fail_msg("seed %llu: %s/%s misses what nobody kept back", (unsigned long long)seed,
                rig->devices[i].identity.user, rig->devices[i].identity.device);
        }
        for (unsigned j = there_since[i]; j < COUNT && !rig->devices[i].gone; j++) {
            char text[8];
            snprintf(text, sizeof text, "t%u", j);
            if (shown(&rig->devices[i], text) != 1) {
                fail_msg("seed %llu: %s/%s shows %s %u times", (unsigned long long)seed,
                    rig->devices[i].identity.user, rig->devices[i].identity.device, text,
                    shown(&rig->devices[i], text));
            }
        }
    }
    rig_destroy(rig);
}

static void random_histories(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 15; seed++) {
        schedule_run(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_reach_everybody_once),
        cmocka_unit_test(a_new_device_in_any_part_gets_it_alone),
        cmocka_unit_test(who_left_the_team_gets_nothing_more),
        cmocka_unit_test(a_cached_list_refuses_nothing),
        cmocka_unit_test(a_user_who_has_just_enrolled_is_not_refused),
        cmocka_unit_test(a_stat_for_an_empty_team_leaves_if_the_cluster_escalates_it),
        cmocka_unit_test(a_team_of_integrations_gets_plain_copies_after_consent),
        cmocka_unit_test(parts_leave_together),
        cmocka_unit_test(a_refusal_of_one_part_names_those_who_lack_it),
        cmocka_unit_test(a_refused_part_is_repeated_before_the_next_message),
        cmocka_unit_test(very_many_people),
        cmocka_unit_test(unanswered_questions_hold_no_other_team_back),
        cmocka_unit_test(receipts_of_a_turn_are_one_change),
        cmocka_unit_test(killed_between_any_two_things_it_says),
        cmocka_unit_test(random_histories),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
