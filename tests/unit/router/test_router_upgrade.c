/* Clients of earlier releases at a running router: which are refused, and which hold back the feature level.
 * Each test begins in a rolling upgrade from 0.6.0, on a Tuesday at 10:00. */
#include <inttypes.h>
#include <string.h>

#include "base/metric.h"
#include "proto/health.h"
#include "router/admin/admin_state.h"
#include "router/admin/upgrade.h"
#include "tests/support/steady_clock.h"
#include "tests/support/test.h"
#include "tests/unit/router/device_steps.h"

#define HOUR_MS UINT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)
#define TUESDAY_10_MS UINT64_C(1799748000000) /* 2027-01-12, in UTC. */

enum release { RELEASE_0_5, RELEASE_0_6, RELEASE_CURRENT };

static struct rig rig;
static struct person bob;
static uint64_t offset_ms; /* Of the wall clock. It changes only while the router is down. */

typeof(wp_clock_wall_ms) __real_wp_clock_wall_ms, __wrap_wp_clock_wall_ms;

uint64_t __wrap_wp_clock_wall_ms(void)
{
    return __real_wp_clock_wall_ms() + offset_ms;
}

static void uptime_set(uint64_t uptime_ms)
{
    wp_health_tick(&(struct wp_health){.started_ms = 1}, 1 + uptime_ms, 0);
}

static int set_up(void **)
{
    assert_int_equal(setenv("TZ", "UTC0", 1), 0);
    steady_clock_start();
    offset_ms = TUESDAY_10_MS - __real_wp_clock_wall_ms();
    uptime_set(DAY_MS);
    rig_up_at(&rig, WP_FEATURE_LEVEL_FLOOR);
    return 0;
}

static int tear_down(void **)
{
    rig_down(&rig);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

/* Every device is disconnected afterwards. */
static void time_pass(uint64_t ms)
{
    gateway_down(&rig.gateway);
    router_down(&rig.router);
    offset_ms += ms;
    router_up(&rig.router);
    gateway_up(&rig.gateway, &rig.router);
}

static int log_in(struct person *person)
{
    wp_clock_sleep_ms(2); /* Each token must be later than the last. */
    return token(&rig, person, CLUSTER_ID, wp_clock_wall_ms());
}

static int resume(const struct person *person)
{
    Wp__Resume earlier = WP__RESUME__INIT;
    earlier.epoch = person->epoch;
    const struct attach attach = {
        .user = person->user, .device = person->device, .session = person->session, .resume = &earlier};
    return gateway_attach(&rig.gateway, &attach)->error;
}

static void prekey_put(const struct person *person, enum release release)
{
    uint8_t packed[64];
    Wp__Prekey prekey = WP__PREKEY__INIT;
    prekey.opens_held = prekey.signs = prekey.reports_pages = true;
    prekey.sends_acts = release >= RELEASE_0_6;
    if (release == RELEASE_CURRENT) {
        prekey.level = WP_FEATURE_LEVEL_MAX;
        prekey.release = wp_lend_text("0.7.1");
    }
    Wp__Signed signed_prekey = WP__SIGNED__INIT;
    signed_prekey.body = wp_lend_bytes(packed, wp__prekey__pack(&prekey, packed));
    Wp__PrekeysPut put = WP__PREKEYS_PUT__INIT;
    put.prekey = &signed_prekey;
    assert_int_equal(
        gateway_ask(&rig.gateway, person->user, person->device, person->user, "prekeys", &put.base)->error,
        WP_OK);
}

static void invite(struct person *person, const char *user, enum release release)
{
    *person = (struct person){.user = user, .device = "d0", .is_unnamed = release != RELEASE_CURRENT};
    wp_device_keys_make(&person->keys);
    user_add(&rig, user);
    grant_add(&rig, person, 201, user, wp_clock_wall_ms());
}

static void device_add(struct person *person, const char *user, enum release release)
{
    invite(person, user, release);
    assert_int_equal(enrol(&rig, person, wp_clock_wall_ms()), WP_OK);
    prekey_put(person, release);
}

static void client_update(struct person *person)
{
    person->is_unnamed = false;
    assert_int_equal(log_in(person), WP_OK);
    prekey_put(person, RELEASE_CURRENT);
}

/* The restart leaves no reactor with the earlier level. */
static void level_raise(void)
{
    post(&rig, 200, "/v1/cluster/upgrade", "{}");
    time_pass(0);
}

/* Compares one member of an answer. `expected` is JSON with single quotes. */
static void assert_member(const json_t *object, const char *member, const char *expected)
{
    char *text = json_dumps(json_object_get(object, member), JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);
    assert_non_null(text);
    for (char *quote = text; (quote = strchr(quote, '"'));) {
        *quote = '\'';
    }
    assert_string_equal(text, expected);
    free(text);
}

static void assert_listed(const char *user, const char *release, const char *outdated)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/v1/users/%s/devices", user);
    json_t *answer = router_request(&rig.router, 200, "GET", path, NULL);
    const json_t *device = json_array_get(json_object_get(answer, "devices"), 0);
    assert_member(device, "release", release);
    assert_member(device, "outdated", outdated);
    json_decref(answer);
}

static void assert_upgrade(const char *member, const char *expected)
{
    json_t *answer = router_request(&rig.router, 200, "GET", "/v1/cluster/upgrade", NULL);
    assert_member(json_object_get(answer, "upgrade"), member, expected);
    json_decref(answer);
}

/* Lets the thread that raises the level take one turn, and returns whether the level is the highest then. */
static bool level_rises(void)
{
    struct wp_admin *admin = rig.router.admin;
    assert_int_equal(wp_admin_upgrade_watch_start(admin), WP_OK);
    wp_admin_upgrade_watch_stop(admin);
    admin->upgrade_watch.run(admin);
    json_t *answer = router_request(&rig.router, 200, "GET", "/v1/cluster", NULL);
    bool has_risen = json_integer_value(json_object_get(answer, "feature_level")) == WP_FEATURE_LEVEL_MAX;
    assert_int_equal(json_is_null(json_object_get(answer, "upgrade")), has_risen);
    json_decref(answer);
    return has_risen;
}

TEST(the_previous_release_is_served_until_the_level_rises)
{
    device_add(&bob, "bob", RELEASE_0_6);
    assert_int_equal(resume(&bob), WP_OK);
    gateway_quiet(&rig.gateway, WP_FRAME_KICK, 50);
    assert_int_equal(log_in(&bob), WP_OK);
    assert_listed("bob", "'0.6.0'", "true");

    level_raise();
    uint64_t refused = wp_metric_get(WP_M_ATTACH_VERSION);
    assert_int_equal(log_in(&bob), WP_E_VERSION);
    assert_int_equal(wp_metric_get(WP_M_ATTACH_VERSION), refused + 1);
    /* A client asks like this whether it was removed, and would then close its store. */
    wp_sign_key_make(&bob.grant);
    assert_int_equal(enrol(&rig, &bob, wp_clock_wall_ms() + 1), WP_E_VERSION);

    client_update(&bob);
    assert_listed("bob", "'0.7.1'", "false");
}

TEST(an_older_release_is_recognised_by_its_prekey)
{
    invite(&bob, "bob", RELEASE_0_5);
    assert_int_equal(enrol(&rig, &bob, wp_clock_wall_ms()), WP_OK);
    assert_listed("bob", "null", "false");
    prekey_put(&bob, RELEASE_0_5);
    const struct arrival *kick = gateway_next(&rig.gateway, WP_FRAME_KICK);
    assert_int_equal(kick->error, WP_E_VERSION);
    assert_int_equal(kick->session, bob.session);
    assert_int_equal(resume(&bob), WP_E_VERSION);
    assert_int_equal(log_in(&bob), WP_E_VERSION);
    assert_listed("bob", "null", "true");

    client_update(&bob); /* The stored prekey does not keep out a client that names its level. */
    assert_int_equal(resume(&bob), WP_OK);
}

TEST(an_old_client_does_not_use_up_its_link)
{
    invite(&bob, "bob", RELEASE_0_6);
    level_raise();
    assert_int_equal(enrol(&rig, &bob, wp_clock_wall_ms()), WP_E_VERSION);
    bob.is_unnamed = false;
    assert_int_equal(enrol(&rig, &bob, wp_clock_wall_ms()), WP_OK);
}

TEST(a_wrong_key_a_lock_and_a_wipe_are_reported_first)
{
    device_add(&bob, "bob", RELEASE_0_5);
    level_raise();
    struct person impostor = bob;
    wp_device_keys_make(&impostor.keys);
    assert_int_equal(log_in(&impostor), WP_E_AUTH);

    post(&rig, 200, "/v1/users/bob/devices/d0/lock", NULL);
    assert_int_equal(log_in(&bob), WP_E_LOCKED);
    assert_int_equal(resume(&bob), WP_E_LOCKED);
    post(&rig, 200, "/v1/users/bob/devices/d0/unlock", NULL);
    assert_int_equal(log_in(&bob), WP_E_VERSION);

    post(&rig, 200, "/v1/policies/wipe_admins", "{\"value\":\"one\"}");
    post(&rig, 200, "/v1/users/bob/devices/d0/wipe", NULL);
    assert_int_equal(log_in(&bob), WP_E_WIPED);
    assert_int_equal(resume(&bob), WP_E_WIPED);
}

TEST(mail_waits_for_a_refused_client)
{
    char secret[64];
    device_add(&bob, "bob", RELEASE_0_5);
    router_device(&rig.router, "pump", "p1", secret);
    level_raise();
    const struct attach pump = {.user = "pump", .device = "p1", .secret = secret, .session = 1};
    struct submit submit = {"pump", "p1", 0, 1, "bob", WP__LANE__URGENT, 0, "sealed", 6, 0, NULL, 0, false};
    submit.epoch = gateway_join(&rig.gateway, &pump);
    gateway_submit(&rig.gateway, &submit);
    const struct arrival *reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    Wp__Devices *devices = wp__devices__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_int_equal(devices->n_devices, 1);
    const ProtobufCBinaryData certificate = devices->devices[0]->chain->device->body;
    uint64_t key_id = wp_certificate_key_id(wp_slice(certificate.data, certificate.len));
    wp__devices__free_unpacked(devices, NULL);
    rig.gateway.sealing = WP__SEALING__GATEWAY;
    rig.gateway.key_ids = &key_id;
    submit.key_parts = 1;
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);

    assert_int_equal(log_in(&bob), WP_E_VERSION);
    assert_int_equal(router_pending(&rig.router, "bob", "d0", 1), 1);
    client_update(&bob);
    assert_int_equal(gateway_subscribe(&rig.gateway, "bob", bob.session, bob.epoch, true)->error, WP_OK);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_DELIVER)->session, bob.session);
}

TEST(the_level_waits_for_the_servers_day_and_for_the_hour)
{
    uptime_set(DAY_MS - 2 * HOUR_MS);
    assert_false(level_rises());
    assert_upgrade("due_ms", "1799834400000"); /* Wednesday at 10:00. */
    uptime_set(DAY_MS);
    time_pass(DAY_MS - HOUR_MS);
    assert_false(level_rises());
    time_pass(HOUR_MS);
    assert_true(level_rises());
}

TEST(a_held_level_neither_rises_nor_is_overdue)
{
    uptime_set(8 * DAY_MS);
    post(&rig, 200, "/v1/policies/auto_upgrade", "{\"value\":\"off\"}");
    assert_false(level_rises());
    assert_int_equal(wp_metric_get(WP_M_UPGRADE_OVERDUE), 0);
    assert_upgrade("held", "true");
    assert_upgrade("due_ms", "null");
    post(&rig, 200, "/v1/policies/auto_upgrade", "{\"value\":\"on\"}");
    assert_true(level_rises());
    assert_int_equal(wp_metric_get(WP_M_UPGRADE_OVERDUE), 0);
}

TEST(an_outdated_device_holds_the_level_until_it_is_updated)
{
    device_add(&bob, "bob", RELEASE_0_6);
    assert_false(level_rises());
    assert_int_equal(wp_metric_get(WP_M_UPGRADE_OVERDUE), 0);
    assert_upgrade("devices", "[{'cover':false,'device':'d0','recent':true,'refused':false,'release':'0.6.0',"
                              "'role_holder':false,'user':'bob','waited_for':true}]");
    assert_upgrade("due_ms", "null");
    uptime_set(2 * DAY_MS);
    assert_false(level_rises());
    assert_int_equal(wp_metric_get(WP_M_UPGRADE_OVERDUE), 1);
    client_update(&bob);
    assert_true(level_rises());
    assert_int_equal(wp_metric_get(WP_M_UPGRADE_OVERDUE), 0);
}

TEST(an_outdated_device_holds_the_level_for_a_day_after_it_has_connected)
{
    device_add(&bob, "bob", RELEASE_0_6);
    time_pass(DAY_MS - HOUR_MS);
    assert_upgrade("devices_waited_for", "1");
    time_pass(HOUR_MS + 60000);
    assert_upgrade("devices",
        "[{'cover':false,'device':'d0','recent':false,'refused':false,'release':'0.6.0',"
        "'role_holder':false,'user':'bob','waited_for':false}]");
    assert_true(level_rises());
}

TEST(a_device_that_gets_no_pages_anyway_holds_nothing_back)
{
    struct person ann;
    device_add(&ann, "ann", RELEASE_0_6);
    post(&rig, 200, "/v1/users/ann/devices/d0/lock", NULL);
    device_add(&bob, "bob", RELEASE_0_5);
    assert_upgrade("devices", "[{'cover':false,'device':'d0','recent':true,'refused':true,'release':null,"
                              "'role_holder':false,'user':'bob','waited_for':false}]");
    assert_true(level_rises());
}

TEST(the_last_resort_and_a_roles_step_hold_the_level_with_an_unused_device)
{
    device_add(&bob, "bob", RELEASE_0_6);
    time_pass(7 * DAY_MS);
    assert_upgrade("devices_waited_for", "0");
    post(&rig, 200, "/v1/policies/default_cover", "{\"value\":\"bob\"}");
    assert_upgrade("devices_waited_for", "1");
    post(&rig, 200, "/v1/policies/default_cover", "{\"value\":\"none\"}");
    post(&rig, 201, "/v1/roles", "{\"role\":\"cardio\"}");
    assert_upgrade("devices_waited_for", "0");
    post(&rig, 200, "/v1/roles/cardio/steps", "{\"to\":[\"bob\"]}");
    assert_upgrade("devices_waited_for", "1");
    assert_false(level_rises());
}

TEST(an_unused_device_holds_the_level_from_a_day_before_its_owners_shift_until_its_end)
{
    char shift[128];
    device_add(&bob, "bob", RELEASE_0_6);
    post(&rig, 201, "/v1/roles", "{\"role\":\"cardio\"}");
    (void)snprintf(shift, sizeof shift, "{\"user\":\"bob\",\"from_ms\":%" PRIu64 ",\"until_ms\":%" PRIu64 "}",
        TUESDAY_10_MS + 60 * HOUR_MS, TUESDAY_10_MS + 68 * HOUR_MS);
    post(&rig, 201, "/v1/roles/cardio/overrides", shift);
    time_pass(35 * HOUR_MS);
    assert_upgrade("devices_waited_for", "0");
    time_pass(13 * HOUR_MS); /* Thursday at 10:00. */
    assert_false(level_rises());
    time_pass(19 * HOUR_MS);
    assert_upgrade("devices_waited_for", "1");
    time_pass(5 * HOUR_MS);
    assert_true(level_rises());
}
