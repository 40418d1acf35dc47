/* Shares of persons' devices in replicated state: who may have one, what ten wrong PINs do, and that a wipe
 * takes two. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/error.h"
#include "tests/unit/router/machine_fixture.h"

static int error_of(struct fixture *f)
{
    const struct wp_result *result = fixture_apply(f);
    assert_non_null(result);
    return result->error;
}

/* Everything that a start loads is as it was. */
static void reload(struct fixture *f)
{
    uint64_t before = fixture_hash(f);
    fixture_restart(f);
    assert_int_equal(fixture_hash(f), before);
}

static void begin(struct fixture *f)
{
    fixture_init(f);
    fixture_begin(f);
    fixture_user_add(f, "bob");
    assert_int_equal(error_of(f), WP_OK);
    assert_int_equal(fixture_enrol_now(f, "bob", "phone", 1)->error, WP_OK);
}

/* Proofs and shares are named by a byte; 0: none. */
static int ask(struct fixture *f, uint8_t proof, uint8_t new_proof, uint8_t share)
{
    fixture_begin(f);
    fixture_share_ask(f, "bob", "phone", 1, proof, new_proof, share);
    return error_of(f);
}

static int wipe(struct fixture *f, const char *device, const char *by, bool alone)
{
    fixture_begin(f);
    fixture_wipe(f, "bob", device, by, alone);
    return error_of(f);
}

static struct wp_share_view view(const struct fixture *f)
{
    struct wp_share_view found;
    assert_int_equal(wp_machine_share_find(f->machine, 1, 1, &found), WP_OK);
    return found;
}

static void test_the_first_proof_counts(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_null(view(&f).id);
    assert_int_equal(ask(&f, 7, 0, 0), WP_E_UNAVAILABLE); /* nothing to name */
    assert_int_equal(ask(&f, 7, 0, 3), WP_OK);
    assert_int_equal(view(&f).id[0], 3);
    reload(&f);
    assert_int_equal(ask(&f, 7, 0, 4), WP_OK);
    assert_int_equal(view(&f).id[0], 3); /* the first share stays */
    assert_int_equal(ask(&f, 8, 9, 0), WP_E_PIN);
    assert_int_equal(ask(&f, 9, 0, 0), WP_E_PIN);
    assert_int_equal(ask(&f, 7, 9, 0), WP_OK); /* a new PIN, but the device did not hear of it */
    reload(&f);
    assert_int_equal(ask(&f, 7, 0, 0), WP_OK);
    assert_int_equal(ask(&f, 7, 9, 0), WP_OK);
    assert_int_equal(ask(&f, 9, 0, 0), WP_OK);
    assert_int_equal(ask(&f, 7, 0, 0), WP_E_PIN); /* from now on */
    reload(&f);
    fixture_begin(&f);
    fixture_share_ask(&f, "bob", "phone", 2, 9, 0, 0); /* another device had that number */
    assert_int_equal(error_of(&f), WP_E_NOT_FOUND);
    fixture_fini(&f);
}

/* The answer to the first question is lost, and the device asks again with another salt. */
static void test_a_first_pin_that_the_device_did_not_hear_of_can_be_set_again(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_int_equal(ask(&f, 7, 8, 3), WP_OK);
    reload(&f);
    assert_int_equal(ask(&f, 7, 9, 0), WP_OK);
    assert_int_equal(ask(&f, 8, 0, 0), WP_E_PIN);
    assert_int_equal(ask(&f, 9, 0, 0), WP_OK);
    assert_int_equal(ask(&f, 7, 0, 0), WP_E_PIN);
    fixture_fini(&f);
}

static void test_ten_wrong_proofs_lock(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_int_equal(ask(&f, 7, 0, 3), WP_OK);
    for (int i = 0; i < 9; i++) {
        assert_int_equal(ask(&f, 8, 0, 0), WP_E_PIN);
    }
    assert_int_equal(ask(&f, 7, 0, 0), WP_OK); /* a right one begins anew */
    for (int i = 0; i < 9; i++) {
        assert_int_equal(ask(&f, 8, 0, 0), WP_E_PIN);
        reload(&f);
    }
    assert_int_equal(ask(&f, 8, 0, 0), WP_E_LOCKED);
    assert_int_equal(f.applied.event_count, 1);
    assert_int_equal(f.applied.events[0].type, WP_EVENT_DEVICE_LOCKED);
    assert_int_equal(ask(&f, 7, 0, 0), WP_E_LOCKED);
    reload(&f);
    fixture_begin(&f);
    fixture_lock(&f, "bob", "phone", false);
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(ask(&f, 7, 0, 0), WP_OK);
    fixture_fini(&f);
}

static void test_a_wipe_takes_two(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_int_equal(ask(&f, 7, 0, 3), WP_OK);
    assert_int_equal(wipe(&f, "tablet", "ann", false), WP_E_NOT_FOUND);
    assert_int_equal(wipe(&f, "phone", "", false), WP_E_INVALID);
    assert_int_equal(wipe(&f, "phone", "ann", false), WP_OK);
    assert_int_equal(wipe(&f, "phone", "ann", false), WP_OK); /* the same one again */
    assert_int_equal(view(&f).wiped_ms, 0);
    assert_string_equal(view(&f).asked_by, "ann");
    f.time_ms += 10 * MINUTE_MS;
    assert_int_equal(wipe(&f, "phone", "ben", false), WP_OK); /* too late: it begins anew */
    assert_int_equal(view(&f).wiped_ms, 0);
    reload(&f);
    assert_int_equal(ask(&f, 7, 0, 0), WP_OK);
    f.time_ms += 10 * MINUTE_MS - 1;
    assert_int_equal(wipe(&f, "phone", "ann", false), WP_OK);
    assert_int_equal(f.applied.event_count, 1);
    assert_int_equal(f.applied.events[0].type, WP_EVENT_DEVICE_LOCKED);
    assert_int_equal(view(&f).wiped_ms, f.time_ms);
    reload(&f);

    /* For ever. */
    assert_int_equal(ask(&f, 7, 0, 4), WP_E_WIPED);
    fixture_begin(&f);
    fixture_lock(&f, "bob", "phone", false);
    assert_int_equal(error_of(&f), WP_E_WIPED);
    fixture_begin(&f);
    fixture_attach_token(&f, "bob", "phone", 1, f.time_ms + 1, 9);
    assert_int_equal(error_of(&f), WP_E_WIPED);
    fixture_fini(&f);
}

static void test_one_is_enough_where_that_is_allowed(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_int_equal(wipe(&f, "phone", "ann", true), WP_OK); /* it had no share yet */
    assert_int_equal(view(&f).wiped_ms, f.time_ms);
    assert_int_equal(ask(&f, 7, 0, 4), WP_E_WIPED);
    fixture_user(&f, "pump", 1);
    fixture_begin(&f);
    fixture_wipe(&f, "pump", "d1", "ann", true);
    assert_int_equal(error_of(&f), WP_E_DENIED); /* it has a secret, and no store */
    fixture_fini(&f);
}

static bool possible(const struct fixture *f, uint64_t mailbox, uint32_t device, uint8_t share)
{
    uint8_t id[16];
    memset(id, share, sizeof id);
    return wp_machine_share_possible(f->machine, mailbox, device, id);
}

/* What a router may let go of: nothing that an entry it has not applied yet could name. */
static void test_only_what_can_never_be_named_is_not_needed(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    assert_true(possible(&f, 1, 1, 3)); /* neither user nor device yet */
    fixture_begin(&f);
    fixture_user_add(&f, "bob");
    assert_int_equal(error_of(&f), WP_OK);
    assert_true(possible(&f, 1, 1, 3));
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 1)->error, WP_OK);
    assert_true(possible(&f, 1, 1, 3));
    assert_int_equal(ask(&f, 7, 0, 3), WP_OK);
    assert_true(possible(&f, 1, 1, 3));
    assert_false(possible(&f, 1, 1, 4));
    assert_true(possible(&f, 1, 2, 4)); /* the next device */
    reload(&f);
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "phone");
    assert_int_equal(error_of(&f), WP_OK);
    assert_false(possible(&f, 1, 1, 3));
    assert_true(possible(&f, 1, 2, 3));
    fixture_user(&f, "pump", 1);
    assert_false(possible(&f, 2, 1, 3)); /* it has a secret, and no store */
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_first_proof_counts),
        cmocka_unit_test(test_a_first_pin_that_the_device_did_not_hear_of_can_be_set_again),
        cmocka_unit_test(test_ten_wrong_proofs_lock),
        cmocka_unit_test(test_a_wipe_takes_two),
        cmocka_unit_test(test_one_is_enough_where_that_is_allowed),
        cmocka_unit_test(test_only_what_can_never_be_named_is_not_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
