/* A person's device from its link to its lock, as a gateway and the administrator see it, with real keys. */
#include "router/admin/admin_state.h"
#include "tests/unit/router/device_steps.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "proto/crypto/certificate.h"
#include "proto/crypto/mailbox.h"
#include "proto/crypto/signed.h"

static void rig_up(struct rig *rig)
{
    rig_up_at(rig, WP_FEATURE_LEVEL_MAX);
}

static Wp__Enrol *enrol_made(struct rig *rig, struct person *person, uint64_t time_ms)
{
    struct wp_buffer password = WP_BUFFER_INIT;
    uint8_t packed[WP_PASSWORD_SIZE_MAX];
    size_t size;
    assert_int_equal(wp_enrol_write(&person->keys, &person->grant, rig->root.public_key, CLUSTER_ID,
                         person->user, person->device, time_ms, &password),
        WP_OK);
    assert_int_equal(sodium_base642bin(packed, sizeof packed, (char *)password.data + 3, password.size - 3,
                         NULL, &size, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING),
        0);
    wp_buffer_free(&password);
    return wp__enrol__unpack(NULL, size, packed);
}

/* With a current token and a certificate that is dated `ahead_ms` later. */
static int enrol_ahead(struct rig *rig, struct person *person, uint64_t now_ms, uint64_t ahead_ms)
{
    Wp__Enrol *now = enrol_made(rig, person, now_ms), *later = enrol_made(rig, person, now_ms + ahead_ms);
    Wp__Enrol mixed = *now;
    uint8_t packed[WP_PASSWORD_SIZE_MAX], text[2 * WP_PASSWORD_SIZE_MAX] = "e1.";
    mixed.device = later->device;
    sodium_bin2base64((char *)text + 3, sizeof text - 3, packed, wp__enrol__pack(&mixed, packed),
        sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    wp__enrol__free_unpacked(now, NULL);
    wp__enrol__free_unpacked(later, NULL);
    return attach_with(rig, person, &(struct wp_buffer){.data = text});
}

/* How many records of a user's shard say so, with who was refused for `object`. */
static uint32_t records_of(struct rig *rig, const char *user, const char *object, const char *outcome)
{
    char path[64];
    uint32_t count = 0;
    snprintf(path, sizeof path, "/v1/audit/%u", router_shard(&rig->router, user));
    json_t *answer = router_request(&rig->router, 200, "GET", path, NULL);
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(answer, "records"), i, row)
    {
        uint8_t packed[1024];
        size_t size;
        const char *text = json_string_value(json_object_get(row, "record"));
        assert_int_equal(sodium_base642bin(packed, sizeof packed, text, strlen(text), NULL, &size, NULL,
                             sodium_base64_VARIANT_ORIGINAL),
            0);
        Wp__AuditRecord *record = wp__audit_record__unpack(NULL, size, packed);
        assert_non_null(record);
        count += !strcmp(record->actor, "gateway-1") && !strcmp(record->object, object) &&
                 !strcmp(record->outcome, outcome);
        wp__audit_record__free_unpacked(record, NULL);
    }
    json_decref(answer);
    return count;
}

static void recorded(struct rig *rig, const char *user, const char *object, const char *outcome)
{
    uint64_t end_us = wp_clock_mono_us() + 5000000;
    while (records_of(rig, user, object, outcome) != 1) {
        assert_true(wp_clock_mono_us() < end_us);
        usleep(10000);
    }
}

static void test_refusals_are_recorded_once(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, thief, guest = {.user = "nobody", .device = "phone"};
    rig_up(&rig);
    user_add(&rig, "bob");
    user_add(&rig, "eve");
    person_make(&rig, &bob, "bob", "phone");
    uint64_t now_ms = wp_clock_wall_ms();
    thief = bob;
    thief.device = "tablet";
    wp_device_keys_make(&thief.keys);
    for (uint32_t i = 0; i < 20; i++) {
        assert_int_equal(enrol(&rig, &thief, now_ms), WP_E_LINK_USED);
    }
    recorded(&rig, "bob", "bob/tablet", "link-used");
    thief.user = "eve";
    assert_int_equal(enrol(&rig, &thief, now_ms), WP_E_REMOVED); /* somebody else's link */
    recorded(&rig, "eve", "eve/tablet", "removed");
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 5), WP_OK);
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 5), WP_E_AUTH);
    recorded(&rig, "bob", "bob/phone", "token-used");
    assert_int_equal(
        token(&rig, &bob, CLUSTER_ID, now_ms - 3600000), WP_E_CLOCK); /* an old one: counted too */
    assert_int_equal(token(&rig, &bob, CLUSTER_ID + 1, now_ms + 6), WP_E_AUTH);
    recorded(&rig, "bob", "bob/phone", "bad-credentials");
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 3600000), WP_E_CLOCK); /* no attack */
    wp_device_keys_make(&guest.keys);
    assert_int_equal(token(&rig, &guest, CLUSTER_ID, now_ms), WP_E_AUTH);
    recorded(&rig, "nobody", "(others)", "bad-credentials");

    /* A good link under a name that is taken stays good. */
    struct person again = {.user = "bob", .device = "phone"};
    wp_device_keys_make(&again.keys);
    grant_add(&rig, &again, 201, "bob", now_ms);
    assert_int_equal(enrol(&rig, &again, now_ms), WP_E_EXISTS);
    recorded(&rig, "bob", "bob/phone", "exists");
    again.device = "laptop";
    struct wp_sign_key root = rig.root;
    wp_sign_key_make(&rig.root); /* somebody else's, in the link */
    assert_int_equal(enrol(&rig, &again, now_ms), WP_E_UNTRUSTED);
    recorded(&rig, "bob", "bob/laptop", "untrusted");
    rig.root = root;
    assert_int_equal(enrol(&rig, &again, now_ms), WP_OK);
    assert_int_equal(records_of(&rig, "bob", "bob/tablet", "link-used"), 1);
    assert_int_equal(records_of(&rig, "bob", "bob/phone", "token-used"), 1);
    rig_down(&rig);
}

static void test_enrolment_and_tokens(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob = {.user = "bob", .device = "phone"}, thief = bob;
    rig_up(&rig);
    wp_device_keys_make(&bob.keys);
    wp_device_keys_make(&thief.keys);
    uint64_t now_ms = wp_clock_wall_ms();
    grant_add(&rig, &bob, 404, "bob", now_ms); /* no such user */
    user_add(&rig, "bob");
    grant_add(&rig, &bob, 400, "ben", now_ms);                    /* a grant for somebody else */
    assert_int_equal(enrol(&rig, &bob, now_ms), WP_E_REMOVED);    /* nobody knows link or device */
    grant_add(&rig, &bob, 503, "bob", now_ms - WP_GRANT_LIFE_MS); /* it has expired */
    grant_add(&rig, &bob, 201, "bob", now_ms);
    assert_int_equal(enrol(&rig, &bob, now_ms - 10 * 60000), WP_E_CLOCK);
    assert_int_equal(enrol_ahead(&rig, &bob, now_ms, WP_TOKEN_WINDOW_MS + 1), WP_E_AUTH);
    assert_int_equal(enrol_ahead(&rig, &bob, now_ms, 0), WP_OK);
    assert_int_equal(enrol(&rig, &bob, now_ms + 1), WP_OK);     /* its answer was lost */
    assert_int_equal(enrol(&rig, &bob, now_ms + 1), WP_E_AUTH); /* somebody listened */
    recorded(&rig, "bob", "bob/phone", "token-used");
    thief.grant = bob.grant;
    assert_int_equal(enrol(&rig, &thief, now_ms + 2), WP_E_LINK_USED);

    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 2), WP_OK);
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 2), WP_E_AUTH); /* used */
    assert_int_equal(token(&rig, &bob, CLUSTER_ID + 1, now_ms + 3), WP_E_AUTH);
    assert_int_equal(token(&rig, &thief, CLUSTER_ID, now_ms + 3), WP_E_AUTH);
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 6 * 60000), WP_E_CLOCK);
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 3), WP_OK);
    const struct attach secret = {.user = "bob", .device = "phone", .secret = "nothing", .session = 7};
    assert_int_equal(gateway_attach(&rig.gateway, &secret)->error, WP_E_AUTH);
    struct attach broken = {.user = "bob", .device = "phone", .secret = "t1.!", .session = 7};
    assert_int_equal(gateway_attach(&rig.gateway, &broken)->error, WP_E_AUTH);

    /* No device with a secret beside it, and no grant for a user that has one. */
    json_decref(router_request(&rig.router, 409, "POST", "/v1/users/bob/devices", "{\"device\":\"old\"}"));
    char unused[64];
    router_device(&rig.router, "pump", "p1", unused);
    struct person pump = {.user = "pump"};
    grant_add(&rig, &pump, 409, "pump", now_ms);
    rig_down(&rig);
}

/* A token is refused alike for many reasons. With a link that nobody gave, a device learns that it was
 * removed, and nobody else learns anything. */
static void test_a_removed_device_can_tell(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, thief = {.user = "bob", .device = "phone"}, nobody = {.user = "bob", .device = "desk"};
    rig_up(&rig);
    user_add(&rig, "bob");
    person_make(&rig, &bob, "bob", "phone");
    wp_device_keys_make(&thief.keys);
    wp_sign_key_make(&thief.grant);
    nobody.keys = thief.keys;
    nobody.grant = thief.grant;
    wp_sign_key_make(&bob.grant);
    uint64_t now_ms = wp_clock_wall_ms();
    assert_int_equal(enrol(&rig, &thief, now_ms + 1), WP_E_REMOVED);
    assert_int_equal(enrol(&rig, &nobody, now_ms + 1), WP_E_REMOVED);
    assert_int_equal(enrol(&rig, &bob, now_ms + 1), WP_OK);
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/lock", ""));
    assert_int_equal(enrol(&rig, &bob, now_ms + 2), WP_E_LOCKED);
    json_decref(router_request(&rig.router, 200, "DELETE", "/v1/users/bob/devices/phone", ""));
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 3), WP_E_AUTH);
    assert_int_equal(enrol(&rig, &bob, now_ms + 4), WP_E_REMOVED);
    rig_down(&rig);
}

static Wp__Devices *devices_ask(struct rig *rig, const struct person *asker, const char *user, bool start)
{
    Wp__DevicesAsk ask = WP__DEVICES_ASK__INIT;
    char name[65];
    snprintf(name, sizeof(name), "%s", user);
    ask.user = name;
    ask.start = start;
    const struct arrival *reply =
        gateway_ask(&rig->gateway, asker->user, asker->device, user, "devices", &ask.base);
    assert_int_equal(reply->error, WP_OK);
    Wp__Devices *devices = wp__devices__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_non_null(devices);
    return devices;
}

static void prekeys_put(struct rig *rig, const struct person *person, uint32_t first, uint32_t left)
{
    uint8_t key[32] = {1};
    Wp__OneTimeKey one_time = WP__ONE_TIME_KEY__INIT;
    Wp__OneTimeKey *pointer = &one_time;
    one_time.id = first;
    one_time.key = (ProtobufCBinaryData){32, key};
    Wp__Signed signature = WP__SIGNED__INIT;
    Wp__Prekey prekey = WP__PREKEY__INIT;
    uint8_t packed[8];
    prekey.sends_acts = true;
    signature.body = (ProtobufCBinaryData){wp__prekey__pack(&prekey, packed), packed};
    Wp__PrekeysPut put = WP__PREKEYS_PUT__INIT;
    put.prekey = &signature;
    put.one_time = &pointer;
    put.n_one_time = 1;
    const struct arrival *reply =
        gateway_ask(&rig->gateway, person->user, person->device, person->user, "prekeys", &put.base);
    assert_int_equal(reply->error, WP_OK);
    Wp__PrekeysState *now = wp__prekeys_state__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_int_equal(now->one_time_left, left);
    wp__prekeys_state__free_unpacked(now, NULL);
}

static void test_questions(void **state)
{
    (void)state;
    struct rig rig;
    struct person ann, bob;
    struct wp_arena arena;
    Wp__DeviceCertificate *certificate;
    rig_up(&rig);
    wp_arena_init(&arena, 1u << 20);
    user_add(&rig, "ann");
    user_add(&rig, "bob");
    person_make(&rig, &ann, "ann", "phone");
    person_make(&rig, &bob, "bob", "phone");
    prekeys_put(&rig, &bob, 1, 1);
    prekeys_put(&rig, &bob, 2, 2);
    uint64_t lacking = wp_metric_get(WP_M_ONE_TIME_LACKING);
    for (uint32_t i = 0; i < 4; i++) { /* looked at, taken twice, run out */
        Wp__Devices *devices = devices_ask(&rig, &ann, "bob", i > 0);
        assert_true(devices->person);
        assert_int_equal(devices->n_devices, 1);
        const Wp__DeviceKeys *keys = devices->devices[0];
        assert_int_equal(wp_chain_check(keys->chain, rig.root.public_key, CLUSTER_ID, "bob", "phone", &arena,
                             &certificate),
            WP_OK);
        assert_memory_equal(certificate->sign_key.data, bob.keys.sign.public_key, WP_KEY_SIZE);
        assert_int_equal(keys->one_time ? keys->one_time->id : 0, i == 1 ? 1 : i == 2 ? 2 : 0);
        wp__devices__free_unpacked(devices, NULL);
    }
    assert_int_equal(wp_metric_get(WP_M_ONE_TIME_LACKING) - lacking, 1);

    json_decref(router_request(&rig.router, 201, "POST", "/v1/teams", "{\"team\":\"ward\"}"));
    json_decref(
        router_request(&rig.router, 200, "POST", "/v1/teams/ward/members", "{\"add\":[\"ann\",\"cid\"]}"));
    Wp__TeamAsk ask = WP__TEAM_ASK__INIT;
    char ward[] = "ward", none[] = "none";
    ask.team = ward;
    const struct arrival *reply = gateway_ask(&rig.gateway, "ann", "phone", "ward", "team", &ask.base);
    assert_int_equal(reply->error, WP_OK);
    Wp__Team *team = wp__team__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_int_equal(team->n_members, 2);
    assert_string_equal(team->members[1], "cid");
    wp__team__free_unpacked(team, NULL);
    assert_int_equal(
        gateway_ask(&rig.gateway, "bob", "phone", "ward", "team", &ask.base)->error, WP_E_DENIED);
    ask.team = none;
    assert_int_equal(
        gateway_ask(&rig.gateway, "ann", "phone", "none", "team", &ask.base)->error, WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(
        gateway_ask(&rig.gateway, "ann", "phone", "ann", "magic", &ask.base)->error, WP_E_NOT_FOUND);
    assert_int_equal(gateway_ask(&rig.gateway, "ann", "lost", "ann", "devices", &ask.base)->error, WP_E_AUTH);
    /* A gateway without the device's session does not speak for it. */
    Wp__PrekeysPut nothing = WP__PREKEYS_PUT__INIT;
    gateway_detach(&rig.gateway, "ann", ann.session, ann.epoch);
    assert_int_equal(
        gateway_ask(&rig.gateway, "ann", "phone", "ann", "prekeys", &nothing.base)->error, WP_E_UNAVAILABLE);
    wp_arena_fini(&arena);
    rig_down(&rig);
}

/* Whether a file of the router has this text. */
static bool on_disk(const struct router *router, const char *text)
{
    char command[256];
    snprintf(command, sizeof(command), "grep -rqaF '%s' '%s/data'", text, router->dir);
    int status = 0;
    for (int tries = 0; tries < 10 && (tries == 0 || WEXITSTATUS(status) == 2); tries++) {
        status = system(command); /* NOLINT(cert-env33-c): 2 means that the router renamed a file meanwhile */
    }
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) < 2);
    return WEXITSTATUS(status) == 0;
}

/* An integration repeats a message through a gateway that does not know the person's devices. */
static void test_plain_text_that_comes_again_never_gets_into_the_log(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    char secret[64];
    uint8_t id[16], random[10] = {0};
    rig_up(&rig);
    user_add(&rig, "bob");
    router_device(&rig.router, "pump", "p1", secret);
    struct attach pump = {.user = "pump", .device = "p1", .secret = secret, .session = 1};
    uint64_t epoch = gateway_join(&rig.gateway, &pump);
    person_make(&rig, &bob, "bob", "d0");
    wp_uuid7_make(wp_clock_wall_ms(), random, id);
    struct submit submit = {"pump", "p1", epoch, 1, "bob", WP__LANE__STAT, 0, "sealed", 6, 0, id, 0, false};
    gateway_submit(&rig.gateway, &submit);
    const struct arrival *reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_E_NOT_SEALED);
    Wp__Devices *devices = wp__devices__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_non_null(devices);
    const Wp__Signed *device = devices->devices[0]->chain->device;
    uint64_t key_id = wp_certificate_key_id(wp_slice(device->body.data, device->body.len));
    wp__devices__free_unpacked(devices, NULL);
    rig.gateway.sealing = WP__SEALING__GATEWAY;
    rig.gateway.key_ids = &key_id;
    submit.key_parts = 1;
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);

    rig.gateway.sealing = WP__SEALING__PLAIN;
    submit.key_parts = 0;
    submit.sequence = 2;
    submit.body = "bed-4-calls-again";
    submit.body_size = strlen(submit.body);
    gateway_submit(&rig.gateway, &submit);
    reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_OK);
    assert_true(reply->duplicate);
    assert_int_equal(router_pending(&rig.router, "bob", "d0", 1), 1);

    /* Its number was counted. */
    rig.gateway.sealing = WP__SEALING__GATEWAY;
    submit.key_parts = 1;
    submit.sequence = 3;
    submit.id = NULL;
    submit.body = "sealed";
    submit.body_size = 6;
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);

    /* What an integration gets is plain, and is found. */
    rig.gateway.sealing = WP__SEALING__PLAIN;
    submit.key_parts = 0;
    submit.to = "pump";
    submit.sequence = router_shard(&rig.router, "pump") == router_shard(&rig.router, "bob") ? 4 : 1;
    submit.body = "bed-5-calls-once!";
    submit.body_size = strlen(submit.body);
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    assert_true(on_disk(&rig.router, "bed-5-calls-once!"));
    assert_false(on_disk(&rig.router, "bed-4-calls-again"));
    rig_down(&rig);
}

static void test_plain_text_for_a_person_never_gets_into_the_log(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    char secret[64];
    uint8_t id[16], random[10] = {0};
    rig_up(&rig);
    user_add(&rig, "bob");
    router_device(&rig.router, "pump", "p1", secret);
    struct attach pump = {.user = "pump", .device = "p1", .secret = secret, .session = 1};
    uint64_t epoch = gateway_join(&rig.gateway, &pump);
    wp_uuid7_make(wp_clock_wall_ms(), random, id);
    struct submit submit = {"pump", "p1", epoch, 1, "bob", WP__LANE__STAT, 0, "bed 4", 5, 0, id, 0, false};

    /* Invited, but not enrolled yet: nothing to seal for. Number 1 stays free, as the rest shows. */
    submit.lane = WP__LANE__URGENT; /* A STAT would go into the log without its text, to be escalated. */
    bob = (struct person){.user = "bob", .device = "d0"};
    wp_device_keys_make(&bob.keys);
    grant_add(&rig, &bob, 201, "bob", wp_clock_wall_ms());
    gateway_submit(&rig.gateway, &submit);
    const struct arrival *reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_E_NO_DEVICE);
    assert_true(reply->envelope.size > 0);

    submit.lane = WP__LANE__STAT;
    assert_int_equal(enrol(&rig, &bob, wp_clock_wall_ms()), WP_OK);
    gateway_submit(&rig.gateway, &submit);
    reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_E_NOT_SEALED);
    Wp__Devices *devices = wp__devices__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_non_null(devices);
    assert_int_equal(devices->n_devices, 1);
    const Wp__Signed *device = devices->devices[0]->chain->device;
    uint64_t key_id = wp_certificate_key_id(wp_slice(device->body.data, device->body.len));
    wp__devices__free_unpacked(devices, NULL);

    /* Sealed for them it is taken, under the same id and number. */
    uint64_t wrong = key_id + 1;
    rig.gateway.sealing = WP__SEALING__GATEWAY;
    rig.gateway.key_ids = &key_id;
    submit.key_parts = 1;
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_OK);
    assert_int_equal(router_pending(&rig.router, "bob", "d0", 1), 1);
    uint64_t stale = wp_metric_get(WP_M_STALE_DEVICES);
    rig.gateway.key_ids = &wrong;
    submit.sequence = 2;
    submit.id = NULL;
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_STALE_DEVICES);
    assert_int_equal(wp_metric_get(WP_M_STALE_DEVICES) - stale, 1);
    rig_down(&rig);
}

static void test_plain_text_for_a_team_with_persons_never_gets_into_the_log(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    char secret[64];
    rig_up(&rig);
    user_add(&rig, "bob");
    router_device(&rig.router, "pump", "p1", secret);
    json_decref(router_request(&rig.router, 201, "POST", "/v1/teams", "{\"team\":\"ward\"}"));
    json_decref(router_request(&rig.router, 200, "POST", "/v1/teams/ward/members", "{\"add\":[\"bob\"]}"));
    struct attach pump = {.user = "pump", .device = "p1", .secret = secret, .session = 1};
    struct submit submit = {"pump", "p1", 0, 1, "ward", WP__LANE__STAT, 0, "bed 4", 5, 0, NULL, 0, true};
    submit.epoch = gateway_join(&rig.gateway, &pump);
    person_make(&rig, &bob, "bob", "phone");

    gateway_submit(&rig.gateway, &submit); /* no member: the number stays free */
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_DENIED);
    json_decref(router_request(&rig.router, 200, "POST", "/v1/teams/ward/members", "{\"add\":[\"pump\"]}"));
    gateway_submit(&rig.gateway, &submit);
    const struct arrival *reply = gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY);
    assert_int_equal(reply->error, WP_E_NOT_SEALED);
    Wp__Team *team = wp__team__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_non_null(team);
    assert_int_equal(team->n_members, 2);
    assert_string_equal(team->members[0], "bob");
    wp__team__free_unpacked(team, NULL);
    assert_int_equal(router_pending(&rig.router, "bob", "phone", 1), 0);
    submit.to = "none"; /* of which nobody is a member */
    gateway_submit(&rig.gateway, &submit);
    assert_int_equal(gateway_next(&rig.gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_UNKNOWN_RECIPIENT);
    rig_down(&rig);
}

/* What GET says of bob's only device. */
static bool device_is(struct rig *rig, const char *member)
{
    json_t *answer = router_request(&rig->router, 200, "GET", "/v1/users/bob/devices", NULL);
    assert_string_equal(json_string_value(json_object_get(answer, "kind")), "person");
    bool is = json_is_true(json_object_get(json_array_get(json_object_get(answer, "devices"), 0), member));
    json_decref(answer);
    return is;
}

static void test_a_lock_ends_the_session(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    rig_up(&rig);
    user_add(&rig, "bob");
    person_make(&rig, &bob, "bob", "phone");
    assert_true(device_is(&rig, "keys"));
    assert_false(device_is(&rig, "locked"));
    json_decref(router_request(&rig.router, 404, "POST", "/v1/users/bob/devices/none/lock", NULL));
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/lock", NULL));
    const struct arrival *kick = gateway_next(&rig.gateway, WP_FRAME_KICK);
    assert_int_equal(kick->error, WP_E_LOCKED);
    assert_int_equal(kick->session, bob.session);
    assert_true(device_is(&rig, "locked"));
    assert_false(device_is(&rig, "in_effect")); /* the gateway did not say so yet, nor is its lease over */
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, wp_clock_wall_ms() + 9), WP_E_LOCKED);
    Wp__Resume resume = WP__RESUME__INIT;
    resume.epoch = bob.epoch;
    const struct attach again = {.user = "bob", .device = "phone", .session = 9, .resume = &resume};
    assert_int_equal(gateway_attach(&rig.gateway, &again)->error, WP_E_LOCKED);
    Wp__PrekeysPut put = WP__PREKEYS_PUT__INIT;
    assert_int_equal(
        gateway_ask(&rig.gateway, "bob", "phone", "bob", "prekeys", &put.base)->error, WP_E_LOCKED);
    gateway_detach(&rig.gateway, "bob", bob.session, bob.epoch);
    gateway_quiet(&rig.gateway, WP_FRAME_KICK, 100);
    assert_true(device_is(&rig, "in_effect"));
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/unlock", NULL));
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, wp_clock_wall_ms() + 10), WP_OK);

    /* A gateway that says nothing: until its lease must be over. */
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/lock", NULL));
    uint64_t locked_us = wp_clock_mono_us();
    while (!device_is(&rig, "in_effect")) {
        assert_true(wp_clock_mono_us() - locked_us < 10000000);
        usleep(50000);
    }
    assert_true(wp_clock_mono_us() - locked_us > 5000000);
    rig_down(&rig);
}

static bool device_confirmed(struct rig *rig)
{
    json_t *answer = router_request(&rig->router, 200, "GET", "/v1/users/bob/devices", NULL);
    const json_t *row = json_array_get(json_object_get(answer, "devices"), 0);
    bool is = json_is_integer(json_object_get(row, "confirmed_ms"));
    json_decref(answer);
    return is;
}

static void test_a_device_says_that_it_heard_of_its_lock(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    rig_up(&rig);
    user_add(&rig, "bob");
    person_make(&rig, &bob, "bob", "phone");
    uint64_t before_ms = wp_clock_wall_ms();
    wp_clock_sleep_ms(5);
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/lock", NULL));
    wp_clock_sleep_ms(5);
    uint64_t now_ms = wp_clock_wall_ms();
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms), WP_E_LOCKED); /* told, and nothing said to it */
    assert_int_equal(
        token_heard(&rig, &bob, CLUSTER_ID, before_ms, WP_E_LOCKED), WP_E_CLOCK); /* of another lock */
    /* Its clock is wrong: it is to say it again. Who has nothing to say hears of the lock. */
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms - 3600000, WP_E_LOCKED), WP_E_CLOCK);
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms + 3600000, WP_E_LOCKED), WP_E_CLOCK);
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, now_ms + 3600000), WP_E_LOCKED);
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID + 1, now_ms, WP_E_LOCKED), WP_E_AUTH);
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms, WP_E_WIPED), WP_E_LOCKED);
    wp_clock_sleep_ms(300);
    assert_false(device_confirmed(&rig));
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms, WP_E_LOCKED), WP_E_LOCKED);
    uint64_t end_us = wp_clock_mono_us() + 5000000;
    while (!device_confirmed(&rig)) {
        assert_true(wp_clock_mono_us() < end_us);
        usleep(10000);
    }
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms - 3600000, WP_E_LOCKED), WP_E_LOCKED);
    json_decref(router_request(&rig.router, 200, "POST", "/v1/users/bob/devices/phone/unlock", NULL));
    assert_false(device_confirmed(&rig));
    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, wp_clock_wall_ms(), WP_E_LOCKED), WP_OK);
    rig_down(&rig);
}

/* Who hears that it is locked would wait for somebody to unlock it. */
static void test_a_wiped_device_hears_it(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    rig_up(&rig);
    user_add(&rig, "bob");
    person_make(&rig, &bob, "bob", "phone");
    json_decref(router_request(&rig.router, 404, "DELETE", "/v1/users/bob/devices/phone/wipe", NULL));
    /* Ann, whose name the machine does not find for a moment, is no second administrator. */
    static const struct {
        const char *name;
        int status;
    } administrators[] = {{"ann", 200}, {"uid:1000", 409}, {"eve", 200}};
    for (int i = 0; i < 3; i++) {
        struct wp_buffer out = WP_BUFFER_INIT;
        const struct wp_management_request wipe = {.method = "POST",
            .path = "/v1/users/bob/devices/phone/wipe",
            .actor = administrators[i].name,
            .role = WP_OPERATOR_ADMIN};
        assert_int_equal(wp_admin_handle(rig.router.admin, &wipe, &out), administrators[i].status);
        wp_buffer_free(&out);
    }
    assert_int_equal(token(&rig, &bob, CLUSTER_ID, wp_clock_wall_ms() + 1), WP_E_WIPED);
    rig_down(&rig);
}

/* Asks for the wipe of bob's phone, and returns whether it is wiped then. */
static bool wipe_ask(struct rig *rig, const char *actor, enum wp_role role, int status)
{
    struct wp_buffer out = WP_BUFFER_INIT;
    const struct wp_management_request wipe = {
        .method = "POST", .path = "/v1/users/bob/devices/phone/wipe", .actor = actor, .role = role};
    assert_int_equal(wp_admin_handle(rig->router.admin, &wipe, &out), status);
    wp_buffer_free(&out);
    json_t *answer = router_request(&rig->router, 200, "GET", wipe.path, NULL);
    bool wiped = json_is_true(json_object_get(answer, "wiped"));
    json_decref(answer);
    return wiped;
}

static void phone_renew(struct rig *rig)
{
    struct person bob;
    json_decref(router_request(&rig->router, 200, "DELETE", "/v1/users/bob/devices/phone", NULL));
    person_make(rig, &bob, "bob", "phone");
}

static void test_a_wipe_needs_an_administrator(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob;
    rig_up(&rig);
    user_add(&rig, "bob");
    person_make(&rig, &bob, "bob", "phone");
    assert_false(wipe_ask(&rig, "omar(desk)", WP_OPERATOR_HELPDESK, 200));
    assert_false(wipe_ask(&rig, "ann(desk)", WP_OPERATOR_HELPDESK, 200));
    assert_false(wipe_ask(&rig, "ann", WP_OPERATOR_ADMIN, 200)); /* She is one person. */
    assert_true(wipe_ask(&rig, "omar(desk)", WP_OPERATOR_HELPDESK, 200));

    phone_renew(&rig);
    assert_false(wipe_ask(&rig, "omar(desk)", WP_OPERATOR_HELPDESK, 200));
    assert_true(wipe_ask(&rig, "ann", WP_OPERATOR_ADMIN, 200));

    phone_renew(&rig);
    post(&rig, 200, "/v1/policies/wipe_admins", "{\"value\":\"one\"}");
    assert_false(wipe_ask(&rig, "omar(desk)", WP_OPERATOR_HELPDESK, 200));
    rig.router.admin->config.helpdesk.wipe = true;
    assert_true(wipe_ask(&rig, "omar(desk)", WP_OPERATOR_HELPDESK, 200));
    rig_down(&rig);
}

/* Appends a packed SignedMailboxKey that is newer than all before it. */
static void mailbox_key_make(struct rig *rig, const char *user, struct wp_buffer *out)
{
    static const uint8_t history_key[WP_HISTORY_KEY_SIZE] = {7};
    const struct wp_mailbox_issuer issuer = {
        &rig->issuer, wp_slice(rig->issuer_signed.data, rig->issuer_signed.size), history_key, CLUSTER_ID};
    assert_int_equal(wp_mailbox_key_make(&issuer, user, wp_clock_wall_ms() + ++rig->session, out), WP_OK);
}

/* Posts a key that was made for `owner`. It waits while the policy has not reached the shard. */
static int mailbox_key_post(struct rig *rig, const char *path, const char *owner)
{
    struct wp_buffer key = WP_BUFFER_INIT, out = WP_BUFFER_INIT;
    json_t *body = json_object();
    mailbox_key_make(rig, owner, &key);
    text_add(body, "key", key.data, key.size);
    char *text = json_dumps(body, 0);
    const struct wp_management_request request = {.method = "POST",
        .path = path,
        .body = wp_text_slice(text),
        .actor = "maria",
        .role = WP_OPERATOR_HELPDESK};
    uint64_t end_us = wp_clock_mono_us() + 10000000;
    int status;
    while ((status = wp_admin_handle(rig->router.admin, &request, &out)) == 503 && wp_clock_mono_us() < end_us) {
        usleep(10000);
    }
    free(text);
    json_decref(body);
    wp_buffer_free(&key);
    wp_buffer_free(&out);
    return status;
}

/* Bob has a phone and a mailbox key. */
static void history_up(struct rig *rig, struct person *bob)
{
    rig_up(rig);
    user_add(rig, "bob");
    person_make(rig, bob, "bob", "phone");
    post(rig, 200, "/v1/policies/history_hours", "{\"value\":\"72\"}");
    post(rig, 200, "/v1/policies/shift_hours", "{\"value\":\"12\"}");
    assert_int_equal(mailbox_key_post(rig, "/v1/users/bob/mailbox-key", "bob"), 201);
}

static json_t *bobs_devices(struct rig *rig)
{
    return router_request(&rig->router, 200, "GET", "/v1/users/bob/devices", NULL);
}

/* Makes a link from self-service for a new device of Bob's, which is named "shared". */
static void shift_link_add(struct rig *rig, struct person *person, int status, uint64_t hours)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__Grant fields = WP__GRANT__INIT;
    Wp__GrantTerms terms = WP__GRANT_TERMS__INIT;
    json_t *devices = bobs_devices(rig), *body = json_object();
    const char *id;
    assert_int_equal(json_unpack(devices, "{s:{s:[{s:s}]}}", "history", "keys", "id", &id), 0);
    mailbox_key_make(rig, "bob", &packed);
    terms.next_key = wp__signed_mailbox_key__unpack(NULL, packed.size, packed.data);
    terms.current_id = strtoull(id, NULL, 16);
    terms.is_self_service = true;
    terms.secrets = wp_lend_bytes("secrets", 7);
    packed.size = 0;
    assert_int_equal(wp_message_append(&terms.base, &packed), WP_OK);
    text_add(body, "terms", packed.data, packed.size);
    fields.created_ms = wp_clock_wall_ms();
    fields.shift_ms = hours * 3600 * 1000;
    *person = (struct person){.user = "bob", .device = "shared"};
    wp_device_keys_make(&person->keys);
    grant_post(rig, person, status, "bob", fields, body);
    wp__signed_mailbox_key__free_unpacked(terms.next_key, NULL);
    wp_buffer_free(&packed);
    json_decref(devices);
}

static void test_a_person_gets_one_first_mailbox_key(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, ann;
    history_up(&rig, &bob);
    user_add(&rig, "ann");
    assert_int_equal(mailbox_key_post(&rig, "/v1/users/ann/mailbox-key", "ann"), 404);
    person_make(&rig, &ann, "ann", "phone");
    post(&rig, 400, "/v1/users/ann/mailbox-key", "{\"key\":\"!\"}");
    post(&rig, 400, "/v1/users/ann/mailbox-key", "{\"key\":\"\"}");
    assert_int_equal(mailbox_key_post(&rig, "/v1/users/ann/mailbox-key", "bob"), 400);
    assert_int_equal(mailbox_key_post(&rig, "/v1/users/ann/mailbox-key", "ann"), 201);
    assert_int_equal(mailbox_key_post(&rig, "/v1/users/ann/mailbox-key", "ann"), 409);
    rig_down(&rig);
}

static size_t secrets_size(struct rig *rig, const struct person *asker)
{
    Wp__DevicesAsk ask = WP__DEVICES_ASK__INIT;
    ask.user = wp_lend_text("bob");
    const struct arrival *reply = gateway_ask(&rig->gateway, asker->user, asker->device, "bob", "devices", &ask.base);
    assert_int_equal(reply->error, WP_OK);
    Wp__Devices *devices = wp__devices__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_non_null(devices->mailbox_key);
    size_t size = devices->secrets.len;
    wp__devices__free_unpacked(devices, NULL);
    return size;
}

static void test_a_shift_device_signs_in_and_out(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, first, second;
    const Wp__HistoryAsk ask = WP__HISTORY_ASK__INIT;
    history_up(&rig, &bob);
    shift_link_add(&rig, &first, 400, 13);
    shift_link_add(&rig, &first, 201, 12);
    uint64_t now_ms = wp_clock_wall_ms();
    assert_int_equal(enrol(&rig, &first, now_ms), WP_OK);
    json_t *devices = bobs_devices(&rig);
    json_int_t until_ms;
    assert_int_equal(json_unpack(devices, "{s:[{}, {s:I}]}", "devices", "until_ms", &until_ms), 0);
    assert_int_equal(until_ms, now_ms + UINT64_C(12) * 3600 * 1000);
    json_decref(devices);
    assert_int_equal(secrets_size(&rig, &first), 7);
    assert_int_equal(secrets_size(&rig, &bob), 0);

    assert_int_equal(token_heard(&rig, &bob, CLUSTER_ID, now_ms + 1, WP_E_REMOVED), WP_E_AUTH);
    assert_int_equal(token_heard(&rig, &first, CLUSTER_ID, 1, WP_E_REMOVED), WP_E_DENIED);
    devices = bobs_devices(&rig);
    assert_int_equal(json_array_size(json_object_get(devices, "devices")), 1);
    json_decref(devices);

    shift_link_add(&rig, &second, 201, 12);
    assert_int_equal(enrol(&rig, &second, wp_clock_wall_ms()), WP_OK);
    assert_int_equal(token_heard(&rig, &first, CLUSTER_ID, 1, WP_E_REMOVED), WP_E_DENIED); /* It ends nothing. */
    const struct arrival *reply = gateway_ask(&rig.gateway, "bob", "shared", "bob", "history", &ask.base);
    assert_int_equal(reply->error, WP_OK);
    Wp__HistoryState *history = wp__history_state__unpack(NULL, reply->envelope.size, reply->envelope.data);
    assert_int_equal(history->n_sign_ins, 2);
    assert_true(history->sign_ins[0]->ended_ms == 0 && history->sign_ins[1]->ended_ms > 0);
    wp__history_state__free_unpacked(history, NULL);
    rig_down(&rig);
}

static void test_a_shared_phone_does_not_use_a_personal_link(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, shared;
    struct wp_buffer password = WP_BUFFER_INIT;
    history_up(&rig, &bob);
    shift_link_add(&rig, &shared, 201, 0);
    assert_int_equal(wp_enrol_write_for(&shared.keys, &shared.grant, rig.root.public_key, CLUSTER_ID, "bob",
                         "shared", wp_clock_wall_ms(), true, &password),
        WP_OK);
    assert_int_equal(attach_with(&rig, &shared, &password), WP_E_DENIED);
    wp_buffer_free(&password);
    assert_int_equal(enrol(&rig, &shared, wp_clock_wall_ms()), WP_OK);
    rig_down(&rig);
}

static void test_self_service_is_refused_after_a_lock_until_the_bar_is_lifted(void **state)
{
    (void)state;
    struct rig rig;
    struct person bob, shared;
    history_up(&rig, &bob);
    post(&rig, 200, "/v1/users/bob/devices/phone/lock", NULL);
    json_t *devices = bobs_devices(&rig);
    assert_true(json_integer_value(json_object_get(devices, "barred_ms")) > 0);
    json_decref(devices);
    shift_link_add(&rig, &shared, 409, 12);
    post(&rig, 404, "/v1/users/nobody/unbar", NULL);
    post(&rig, 200, "/v1/users/bob/unbar", NULL);
    shift_link_add(&rig, &shared, 201, 12);
    rig_down(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_enrolment_and_tokens),
        cmocka_unit_test(test_a_removed_device_can_tell),
        cmocka_unit_test(test_refusals_are_recorded_once),
        cmocka_unit_test(test_questions),
        cmocka_unit_test(test_plain_text_that_comes_again_never_gets_into_the_log),
        cmocka_unit_test(test_plain_text_for_a_person_never_gets_into_the_log),
        cmocka_unit_test(test_plain_text_for_a_team_with_persons_never_gets_into_the_log),
        cmocka_unit_test(test_a_lock_ends_the_session),
        cmocka_unit_test(test_a_device_says_that_it_heard_of_its_lock),
        cmocka_unit_test(test_a_wiped_device_hears_it),
        cmocka_unit_test(test_a_wipe_needs_an_administrator),
        cmocka_unit_test(test_a_person_gets_one_first_mailbox_key),
        cmocka_unit_test(test_a_shift_device_signs_in_and_out),
        cmocka_unit_test(test_a_shared_phone_does_not_use_a_personal_link),
        cmocka_unit_test(test_self_service_is_refused_after_a_lock_until_the_bar_is_lifted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
