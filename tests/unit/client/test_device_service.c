/* Enrolment, PIN, lease, kept share, lock and wipe of a phone, on a simulated host. */
#include <stdint.h>
#include <string.h>

#include "client/device/kept_share.h"
#include "proto/frame.h"
#include "tests/support/test.h"
#include "tests/unit/client/fake_host.h"

#define PIN "246813"
#define WRONG "111111"
#define SECRET "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define OTHER_SECRET "ff0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define MINUTE_MS 60000ull

static json_t *enrol_request(const struct fake *fake, const char *pin)
{
    return json_pack("{s:s, s:s, s:s*}", "do", "enrol", "link", fake->link, "pin", pin);
}

static const char *enrol(struct fake *fake, const char *pin)
{
    return fake_ask(fake, enrol_request(fake, pin));
}

static const char *unlock(struct fake *fake, const char *pin)
{
    return fake_ask(fake, json_pack("{s:s, s:s}", "do", "unlock", "pin", pin));
}

static const char *ask(struct fake *fake, const char *verb)
{
    return fake_ask(fake, json_pack("{s:s}", "do", verb));
}

static bool is(struct fake *fake, const char *member)
{
    return json_is_true(fake_state(fake, member));
}

/* An enrolled phone whose app has started again without a network. */
static struct fake *cold_start(void **state)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    fake->offline = true;
    fake_restart(fake, 0);
    return fake;
}

static void assert_needs_cluster(struct fake *fake)
{
    assert_null(fake_file(fake, WP_FILE_SHARE));
    assert_string_equal(unlock(fake, PIN), "unavailable");
    fake->offline = false;
    assert_string_equal(unlock(fake, PIN), "");
}

TEST_FIXTURE(fake_setup, fake_teardown);

TEST(a_link_is_used_only_by_a_valid_enrolment)
{
    struct fake *fake = *state;
    assert_false(is(fake, "enrolled"));
    assert_int_equal(json_integer_value(fake_state(fake, "pin_length_min")), 6);
    assert_string_equal(ask(fake, "chats"), "not-found");
    assert_string_equal(ask(fake, "link"), "malformed");
    assert_string_equal(fake_ask(fake, json_pack("{s:s, s:s}", "do", "link", "link", fake->link)), "");
    assert_string_equal(json_string_value(json_object_get(fake->reply, "user")), "ann");
    assert_string_equal(enrol(fake, "12345"), "invalid");
    fake->offline = true;
    assert_string_equal(enrol(fake, PIN), "unavailable");
    assert_int_equal(fake->cluster.certificate.size, 0);

    fake->offline = false;
    assert_string_equal(enrol(fake, PIN), "");
    assert_string_equal(json_string_value(json_object_get(fake->reply, "user")), "ann");
    assert_string_equal(json_string_value(json_object_get(fake->reply, "device")), "phone");
    assert_true(is(fake, "enrolled") && is(fake, "pin") && is(fake, "online") && !is(fake, "locked"));
    assert_string_equal(enrol(fake, PIN), "exists");
}

TEST(an_enrolment_killed_at_any_step_can_be_repeated)
{
    bool finished = false;
    unsigned after_use = 0;
    for (unsigned steps = 0; !finished; steps++) {
        fake_teardown(state);
        assert_int_equal(fake_setup(state), 0);
        struct fake *fake = *state;
        fake_request(fake, enrol_request(fake, PIN));
        for (unsigned i = 0; i < steps; i++) {
            assert_true(fake_step(fake));
        }
        finished = fake->reply != NULL;
        fake_restart(fake, 0);
        if (!is(fake, "enrolled")) {
            assert_false(finished);
            if (fake->cluster.certificate.size > 0) {
                after_use++;
                assert_string_equal(enrol(fake, WRONG), "wrong-pin");
            }
            assert_string_equal(enrol(fake, PIN), "");
        }
        assert_string_equal(unlock(fake, PIN), "");
        assert_true(is(fake, "online"));
        assert_int_equal(fake->cluster.wrong_pins, 0);
    }
    assert_true(after_use > 3);
}

TEST(an_enrolment_without_prekeys_fails_and_can_be_resumed)
{
    struct fake *fake = *state;
    fake->cluster.upload_error = WP_E_UNAVAILABLE;
    assert_string_equal(enrol(fake, PIN), "unavailable");
    assert_false(is(fake, "enrolled"));

    fake->cluster.upload_error = WP_E_DENIED;
    assert_string_equal(enrol(fake, PIN), "unavailable");
    assert_false(is(fake, "enrolled"));

    fake->cluster.upload_error = WP_OK;
    fake_restart(fake, 0);
    assert_string_equal(enrol(fake, PIN), "");
    assert_true(is(fake, "enrolled"));
}

TEST(the_pin_opens_offline_until_the_lease_ends)
{
    struct fake *fake = cold_start(state);
    assert_string_equal(ask(fake, "chats"), "wrong-pin");
    fake_restart(fake, FAKE_LEASE_MS - MINUTE_MS);
    assert_string_equal(unlock(fake, PIN), "");
    assert_string_equal(
        fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "bed 4")), "");
    fake_wait(fake, MINUTE_MS - 2000);
    assert_false(is(fake, "locked"));
    fake_wait(fake, 4000);
    assert_true(is(fake, "locked"));
    assert_needs_cluster(fake);
    assert_int_equal(json_integer_value(fake_state(fake, "waiting")), 1);
}

TEST(the_lease_ends_while_the_app_is_closed)
{
    struct fake *fake = cold_start(state);
    fake_restart(fake, FAKE_LEASE_MS);
    assert_needs_cluster(fake);
}

TEST(a_connection_renews_the_lease)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    fake_wait(fake, 2 * FAKE_LEASE_MS);
    fake->offline = true;
    fake_restart(fake, FAKE_LEASE_MS - 2 * MINUTE_MS);
    assert_string_equal(unlock(fake, PIN), "");
}

TEST(a_clock_set_back_before_a_start_deletes_the_share)
{
    struct fake *fake = cold_start(state);
    fake_wait(fake, 5 * MINUTE_MS);
    fake->clocks.wall_ms -= 4 * MINUTE_MS;
    fake_restart(fake, 0);
    assert_needs_cluster(fake);
}

TEST(a_clock_set_back_while_running_does_not_extend_the_lease)
{
    struct fake *fake = cold_start(state);
    fake->clocks.wall_ms -= 60 * MINUTE_MS;
    fake_wait(fake, FAKE_LEASE_MS / 2);
    fake_restart(fake, 0);
    assert_non_null(fake_file(fake, WP_FILE_SHARE));
    fake_wait(fake, FAKE_LEASE_MS / 2 + 2000);
    assert_needs_cluster(fake);
}

TEST(three_wrong_pins_delete_the_share_across_restarts)
{
    struct fake *fake = cold_start(state);
    assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    assert_string_equal(unlock(fake, PIN), ""); /* The count starts again. */
    for (unsigned i = 0; i < 3; i++) {
        fake_restart(fake, 0);
        assert_non_null(fake_file(fake, WP_FILE_SHARE));
        assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    }
    assert_needs_cluster(fake);
}

TEST(an_interrupted_attempt_counts_as_wrong)
{
    struct fake *fake = cold_start(state);
    for (unsigned i = 0; i < 3; i++) {
        fake_request(fake, json_pack("{s:s, s:s}", "do", "unlock", "pin", WRONG));
        fake_restart(fake, 0);
    }
    assert_needs_cluster(fake);
}

TEST(further_wrong_pins_reach_the_cluster_and_then_wait)
{
    struct fake *fake = cold_start(state);
    fake->offline = false;
    for (unsigned i = 0; i < 6; i++) {
        assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    }
    assert_int_equal(fake->cluster.wrong_pins, 3);
    assert_string_equal(unlock(fake, PIN), wp_error_slug(WP_E_RATE));
    fake_wait(fake, 2000);
    assert_string_equal(unlock(fake, PIN), "");
}

TEST(a_changed_pin_opens_offline)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    assert_string_equal(
        fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "pin", "old", PIN, "new", "975310")), "");
    fake->offline = true;
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake, PIN), "wrong-pin");
    assert_string_equal(unlock(fake, "975310"), "");
}

TEST(a_lock_deletes_the_share_and_is_confirmed)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    fake_refuse(fake, WP_E_LOCKED);
    fake_wait(fake, 3000);
    assert_string_equal(ask(fake, "chats"), "locked");
    assert_int_equal(fake->cluster.confirmed, WP_E_LOCKED);
    fake->offline = true;
    fake_restart(fake, 0);
    fake_refuse(fake, WP_OK);
    assert_needs_cluster(fake);
}

TEST(a_wipe_reaches_an_offline_phone_when_it_connects)
{
    struct fake *fake = cold_start(state);
    fake_refuse(fake, WP_E_WIPED);
    assert_string_equal(unlock(fake, PIN), "");
    fake->offline = false;
    wp_service_hurry(fake->service);
    fake_wait(fake, 3000);
    assert_string_equal(ask(fake, "chats"), "wiped");
    assert_null(fake_file(fake, WP_FILE_SHARE));
    assert_int_equal(fake->cluster.confirmed, WP_E_WIPED);
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake, PIN), "wiped");
}

TEST(the_policy_turns_offline_unlock_off)
{
    struct fake *fake = cold_start(state);
    fake->cluster.policy.online_unlock_only = true;
    fake->offline = false;
    assert_string_equal(unlock(fake, PIN), "");
    fake->offline = true;
    fake_restart(fake, 0);
    assert_needs_cluster(fake);
    assert_null(fake_file(fake, WP_FILE_SHARE));
}

static void share_lose(struct fake *fake)
{
    fake->cluster.share_lost = true;
    memset(fake->cluster.share, 0, sizeof fake->cluster.share);
    memset(fake->cluster.proof, 0, sizeof fake->cluster.proof);
    fake->offline = false;
}

TEST(a_phone_that_opens_deposits_a_lost_share_and_the_proof_of_its_pin)
{
    struct fake *fake = cold_start(state);
    assert_int_equal(fake->cluster.deposits, 0); /* The share does not leave unasked. */
    share_lose(fake);
    fake->cluster.deposit_error = WP_E_UNAVAILABLE;
    assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    fake_wait(fake, 1000);
    assert_int_equal(fake->cluster.deposits, 0);
    assert_string_equal(unlock(fake, PIN), "");
    fake_wait(fake, 1000);
    assert_int_equal(fake->cluster.deposits, 1);
    fake->cluster.deposit_error = WP_OK;
    fake_wait(fake, MINUTE_MS);
    assert_int_equal(fake->cluster.deposits, 2);

    fake->offline = true;
    fake_restart(fake, FAKE_LEASE_MS);
    assert_needs_cluster(fake);
    assert_int_equal(fake->cluster.wrong_pins, 0);
}

TEST(a_refused_deposit_is_not_repeated)
{
    struct fake *fake = cold_start(state);
    share_lose(fake);
    fake->cluster.deposit_error = WP_E_MALFORMED;
    assert_string_equal(unlock(fake, PIN), "");
    fake_wait(fake, MINUTE_MS);
    assert_int_equal(fake->cluster.deposits, 1);
    assert_true(is(fake, "online"));
}

TEST(a_phone_that_hears_of_its_lock_has_nothing_to_deposit)
{
    struct fake *fake = cold_start(state);
    assert_string_equal(unlock(fake, PIN), "");
    fake_refuse(fake, WP_E_LOCKED);
    share_lose(fake);
    fake_wait(fake, MINUTE_MS);
    fake_refuse(fake, WP_OK);
    fake_wait(fake, 5 * MINUTE_MS);
    assert_string_equal(unlock(fake, PIN), "share-lost");
    assert_int_equal(fake->cluster.deposits, 0);
}

TEST(a_terminal_never_keeps_the_share)
{
    struct fake *fake = *state;
    fake->options.keep_share = false;
    fake_restart(fake, 0);
    assert_needs_cluster(cold_start(state));
}

TEST(a_required_pin_is_set_after_enrolment)
{
    struct fake *fake = *state;
    fake->cluster.policy.pin_required = true;
    fake->cluster.policy.pin_length_min = 8;
    assert_string_equal(enrol(fake, PIN), "invalid");
    assert_true(is(fake, "enrolled") && is(fake, "pin_required") && !is(fake, "pin"));
    assert_int_equal(json_integer_value(fake_state(fake, "pin_length_min")), 8);
    assert_string_equal(ask(fake, "chats"), "pin-required");
    assert_string_equal(fake_ask(fake, json_pack("{s:s, s:s}", "do", "pin", "new", "24681357")), "");
    assert_string_equal(ask(fake, "chats"), "");
}

static const char *biometric_on(
    struct fake *fake, const char *pin, const char *credential, const char *secret)
{
    return fake_ask(fake, json_pack("{s:s, s:s*, s:s, s:s*}", "do", "biometric", "pin", pin, "credential",
                              credential, "secret", secret));
}

static const char *unlock_by(struct fake *fake, const char *secret)
{
    return fake_ask(fake, json_pack("{s:s, s:s, s:b}", "do", "unlock", "secret", secret, "check", true));
}

static const char *pin_change(struct fake *fake, const char *old_pin, const char *new_pin)
{
    return fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "pin", "old", old_pin, "new", new_pin));
}

static bool has_biometric(struct fake *fake)
{
    assert_string_equal(ask(fake, "state"), "");
    return json_object_get(fake->reply, "biometric") != NULL;
}

/* As cold_start, with biometric unlock on. */
static struct fake *biometric_start(void **state)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    assert_string_equal(biometric_on(fake, PIN, "c0ffee", SECRET), "");
    fake->offline = true;
    fake_restart(fake, 0);
    return fake;
}

TEST(biometric_unlock_is_turned_on_only_with_the_pin)
{
    struct fake *fake = cold_start(state);
    assert_string_equal(biometric_on(fake, PIN, "c0ffee", SECRET), "wrong-pin"); /* The store is closed. */
    assert_string_equal(unlock_by(fake, SECRET), "denied");
    assert_string_equal(unlock(fake, PIN), "");
    assert_string_equal(biometric_on(fake, WRONG, "c0ffee", SECRET), "wrong-pin");
    assert_string_equal(biometric_on(fake, NULL, "c0ffee", SECRET), "wrong-pin");
    static const char *const bad[] = {NULL, "", "00", SECRET "00", SECRET "x", "z" SECRET};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_string_equal(biometric_on(fake, PIN, "c0ffee", bad[i]), "invalid");
    }
    char too_long[WP_BIOMETRIC_CREDENTIAL_MAX + 2] = "";
    memset(too_long, 'a', sizeof too_long - 1);
    assert_string_equal(biometric_on(fake, PIN, too_long, SECRET), "invalid");
    assert_string_equal(biometric_on(fake, PIN, "", SECRET), "invalid");
    assert_false(has_biometric(fake));

    assert_string_equal(biometric_on(fake, PIN, "c0ffee", SECRET), "");
    fake_restart(fake, 0);
    assert_string_equal(json_string_value(fake_state(fake, "biometric")), "c0ffee");
    assert_string_equal(unlock_by(fake, SECRET), "");
    assert_string_equal(ask(fake, "biometric"), "");
    fake_restart(fake, 0);
    assert_false(has_biometric(fake));
    assert_string_equal(unlock_by(fake, SECRET), "denied");
}

TEST(a_secret_needs_the_share_as_a_pin_does)
{
    struct fake *fake = biometric_start(state);
    assert_string_equal(unlock_by(fake, SECRET), "");
    fake_restart(fake, FAKE_LEASE_MS);
    assert_string_equal(unlock_by(fake, SECRET), "unavailable");
    fake->offline = false;
    assert_string_equal(unlock_by(fake, SECRET), "");

    fake_refuse(fake, WP_E_LOCKED);
    fake_wait(fake, 3000);
    assert_string_equal(unlock_by(fake, SECRET), "locked");
    fake_refuse(fake, WP_OK);
    fake_restart(fake, 0);
    assert_string_equal(unlock_by(fake, SECRET), "");

    fake_refuse(fake, WP_E_WIPED);
    fake_wait(fake, 3000);
    fake->offline = true;
    fake_restart(fake, 0);
    assert_string_equal(unlock_by(fake, SECRET), "unavailable");
    fake->offline = false;
    assert_string_equal(unlock_by(fake, SECRET), "wiped");
    assert_true(is(fake, "locked"));
}

TEST(a_wrong_secret_neither_counts_as_a_wrong_pin_nor_forgives_one)
{
    struct fake *fake = biometric_start(state);
    for (unsigned i = 0; i < WP_WRONG_PINS_OFFLINE; i++) {
        for (unsigned k = 0; k < 4; k++) {
            assert_string_equal(unlock_by(fake, OTHER_SECRET), "denied");
        }
        fake_restart(fake, 0);
        assert_non_null(fake_file(fake, WP_FILE_SHARE));
        assert_string_equal(unlock(fake, WRONG), "wrong-pin");
    }
    assert_string_equal(unlock_by(fake, SECRET), "unavailable");
    fake->offline = false;
    assert_string_equal(unlock_by(fake, OTHER_SECRET), "denied");
    assert_int_equal(fake->cluster.wrong_pins, 0);
    assert_string_equal(unlock_by(fake, SECRET), "");
}

TEST(a_secret_outlives_a_change_of_pin_killed_at_any_step)
{
    struct fake *fake = biometric_start(state);
    fake->offline = false;
    uint8_t proof[WP_PROOF_SIZE];
    memcpy(proof, fake->cluster.proof, sizeof proof);
    bool changed = false;
    for (unsigned steps = 0; !changed; steps++) {
        assert_true(steps < 100);
        memcpy(
            fake->cluster.proof, proof, sizeof proof); /* A real one keeps both until the new one is used. */
        assert_string_equal(unlock_by(fake, SECRET), "");
        fake_request(fake, json_pack("{s:s, s:s, s:s}", "do", "pin", "old", PIN, "new", "975310"));
        for (unsigned i = 0; i < steps && !fake->reply; i++) {
            if (!fake_step(fake)) {
                fake->clocks.boot_ms += fake->due_ms;
                fake->clocks.awake_ms += fake->due_ms;
                fake->clocks.wall_ms += fake->due_ms;
            }
        }
        fake_restart(fake, 0);
        changed = strcmp(unlock(fake, "975310"), "") == 0;
        fake_restart(fake, 0);
    }
    fake_restart(fake, FAKE_LEASE_MS);
    assert_string_equal(unlock_by(fake, SECRET), ""); /* The cluster accepts its proof. */

    assert_string_equal(pin_change(fake, "975310", ""), "");
    assert_false(has_biometric(fake));
    assert_string_equal(biometric_on(fake, "", "c0ffee", SECRET), "invalid");
}

TEST(the_idle_time_follows_the_policy_and_is_remembered)
{
    struct fake *fake = cold_start(state);
    assert_string_equal(unlock(fake, PIN), "");
    assert_int_equal(json_integer_value(fake_state(fake, "idle_lock_s")), 300); /* The router named none. */
    fake->cluster.policy.idle_lock_s = 60;
    fake->offline = false;
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake, PIN), "");
    fake->offline = true;
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake, PIN), "");
    assert_int_equal(json_integer_value(fake_state(fake, "idle_lock_s")), 60);
}

TEST(an_unknown_or_held_device_keeps_its_store_and_keeps_trying)
{
    static const int refusals[] = {WP_E_UNKNOWN_DEVICE, WP_E_HELD};
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        fake_refuse(fake, refusals[i]);
        fake_wait(fake, 120000);
        assert_string_equal(json_string_value(fake_state(fake, "obstacle")), wp_error_slug(refusals[i]));
        assert_string_equal(ask(fake, "chats"), "");
        fake->cluster.refusal = WP_OK;
        fake_wait(fake, 11000);
        assert_true(is(fake, "online"));
        assert_null(json_object_get(fake->reply, "obstacle"));
    }
}

static const char *obstacle(struct fake *fake)
{
    assert_string_equal(ask(fake, "state"), "");
    const char *slug = json_string_value(json_object_get(fake->reply, "obstacle"));
    return slug ? slug : "";
}

/* An enrolled phone with one message in its outbox. */
static struct fake *queued_start(void **state)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    assert_string_equal(
        fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "bed 4")), "");
    return fake;
}

static void assert_nothing_is_lost(struct fake *fake)
{
    assert_false(is(fake, "locked"));
    assert_int_equal(json_integer_value(fake_state(fake, "waiting")), 1);
    assert_string_equal(fake_ask(fake, json_pack("{s:s, s:s}", "do", "messages", "chat", "@bob")), "");
    assert_int_equal(json_array_size(json_object_get(fake->reply, "messages")), 1);
}

TEST(a_device_names_its_level_and_its_release)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, PIN), "");
    assert_int_equal(fake->cluster.token_level, WP_FEATURE_LEVEL_MAX);
    assert_string_equal(json_string_value(fake_state(fake, "release")), WP_VERSION);
}

TEST(a_device_that_is_too_old_keeps_its_store_and_keeps_trying)
{
    struct fake *fake = queued_start(state);
    fake_refuse(fake, WP_E_VERSION);
    fake_wait(fake, MINUTE_MS);
    assert_string_equal(obstacle(fake), "version");
    assert_false(is(fake, "online"));
    assert_nothing_is_lost(fake);
    const unsigned logins = fake->cluster.logins;
    fake_wait(fake, MINUTE_MS);
    assert_in_range(fake->cluster.logins - logins, 1, 20);

    fake_restart(fake, 0);
    assert_string_equal(unlock(fake, PIN), "");
    fake_wait(fake, 1000);
    assert_string_equal(obstacle(fake), "version");
    assert_nothing_is_lost(fake);

    fake->cluster.refusal = WP_OK;
    fake_wait(fake, 11000);
    assert_true(is(fake, "online"));
    assert_string_equal(obstacle(fake), "");
    assert_nothing_is_lost(fake);
}

TEST(a_device_that_is_too_old_to_fetch_its_share_says_so_and_loses_nothing)
{
    struct fake *fake = queued_start(state);
    fake_refuse(fake, WP_E_VERSION);
    fake_restart(fake, FAKE_LEASE_MS);
    assert_string_equal(unlock(fake, PIN), "version");
    assert_string_equal(obstacle(fake), "version");
    fake->cluster.refusal = WP_OK;
    assert_string_equal(unlock(fake, PIN), "");
    assert_nothing_is_lost(fake);
}

TEST(an_enrolment_that_is_too_old_can_be_repeated)
{
    struct fake *fake = *state;
    fake_refuse(fake, WP_E_VERSION);
    assert_string_equal(enrol(fake, PIN), "version");
    assert_string_equal(obstacle(fake), "version");
    fake->cluster.refusal = WP_OK;
    assert_string_equal(enrol(fake, PIN), "");
    assert_string_equal(obstacle(fake), "");
}

TEST(a_device_leaves_a_cluster_below_the_floor_and_returns_when_its_level_has_risen)
{
    struct fake *fake = queued_start(state);
    fake->cluster.policy.feature_level = WP_FEATURE_LEVEL_FLOOR - 1;
    fake_refuse(fake, WP_OK);
    for (unsigned i = 0; i < 3; i++) {
        fake_wait(fake, MINUTE_MS);
        assert_string_equal(obstacle(fake), "feature-level");
        assert_false(is(fake, "online"));
    }
    assert_in_range(fake->cluster.logins, 3, 30);
    assert_nothing_is_lost(fake);

    fake->cluster.policy.feature_level = WP_FEATURE_LEVEL_FLOOR;
    fake_wait(fake, MINUTE_MS);
    assert_true(is(fake, "online"));
    assert_string_equal(obstacle(fake), "");
    assert_nothing_is_lost(fake);
}

TEST(a_device_that_enrols_with_a_cluster_below_the_floor_waits_for_its_level)
{
    struct fake *fake = *state;
    fake->cluster.policy.feature_level = WP_FEATURE_LEVEL_FLOOR - 1;
    assert_string_equal(enrol(fake, PIN), "");
    fake_wait(fake, MINUTE_MS);
    assert_string_equal(obstacle(fake), "feature-level");
    fake->cluster.policy.feature_level = WP_FEATURE_LEVEL_FLOOR;
    fake_wait(fake, MINUTE_MS);
    assert_true(is(fake, "online"));
}
