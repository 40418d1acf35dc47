/* Persons' devices in replicated state: grants are used once, tokens too, one-time keys too; who may get what
 * kind of message; and nothing is left of a device that was removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/state/tables/keys.h"
#include "tests/unit/router/machine_fixture.h"

static int error_of(struct fixture *f)
{
    const struct wp_result *result = fixture_apply(f);
    assert_non_null(result);
    return result->error;
}

static void user_add(struct fixture *f, const char *user)
{
    fixture_begin(f);
    fixture_user_add(f, user);
    assert_int_equal(error_of(f), WP_OK);
}

static int enrol(struct fixture *f, const char *device, uint8_t grant, uint8_t keys, uint64_t token_ms)
{
    fixture_begin(f);
    fixture_enrol(f, "bob", device, grant, keys, token_ms);
    return error_of(f);
}

static int grant(struct fixture *f, uint8_t number, uint64_t life_ms)
{
    fixture_begin(f);
    fixture_grant_add(f, "bob", number, life_ms);
    return error_of(f);
}

/* Everything that a start loads is as it was. */
static void reload(struct fixture *f)
{
    uint64_t before = fixture_hash(f);
    fixture_restart(f);
    assert_int_equal(fixture_hash(f), before);
}

static void test_a_shard_without_a_time_defers_a_grant(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_old_level(&f, WP_FEATURE_LEVEL_MIN);
    f.time_ms = 0;
    fixture_upgrade(&f); /* A new cluster records its level before it has a time. */
    user_add(&f, "bob");
    assert_int_equal(grant(&f, 1, FIXTURE_START_MS + MINUTE_MS), WP_E_UNAVAILABLE);
    f.time_ms = FIXTURE_START_MS;
    assert_int_equal(grant(&f, 1, MINUTE_MS), WP_OK);
    fixture_fini(&f);
}

static void test_a_grant_adds_one_device(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    assert_int_equal(grant(&f, 1, 10 * MINUTE_MS), WP_E_NOT_FOUND); /* no such user */
    user_add(&f, "bob");
    assert_int_equal(enrol(&f, "phone", 1, 1, 5), WP_E_AUTH); /* no such grant */
    assert_int_equal(grant(&f, 1, 10 * MINUTE_MS), WP_OK);
    assert_int_equal(grant(&f, 1, 10 * MINUTE_MS), WP_OK); /* its answer was lost */
    reload(&f);
    assert_int_equal(enrol(&f, "phone", 1, 1, 5), WP_OK);
    assert_int_equal(f.applied.results[0].attach.epoch, 1);
    reload(&f);
    assert_int_equal(enrol(&f, "phone", 1, 1, 6), WP_OK); /* the answer was lost: it only attaches */
    assert_int_equal(f.applied.results[0].attach.epoch, 2);
    assert_int_equal(enrol(&f, "phone", 1, 2, 7), WP_E_LINK_USED); /* another device */
    assert_int_equal(enrol(&f, "tablet", 1, 1, 7), WP_E_LINK_USED);
    assert_int_equal(grant(&f, 1, 20 * MINUTE_MS), WP_E_EXISTS);

    assert_int_equal(grant(&f, 2, 10 * MINUTE_MS), WP_OK);
    assert_int_equal(enrol(&f, "phone", 2, 2, 7), WP_E_EXISTS); /* the name is taken, the grant stays good */
    f.time_ms += 10 * MINUTE_MS;
    assert_int_equal(enrol(&f, "tablet", 2, 2, 7), WP_E_LINK_EXPIRED);
    assert_int_equal(grant(&f, 3, 0), WP_E_LINK_EXPIRED);
    assert_int_equal(grant(&f, 3, 31ull * DAY_MS + 1), WP_E_INVALID);

    /* Forgotten a day after they expired, and too old to be believed again by then. */
    f.time_ms += 25 * HOUR_MS;
    assert_int_equal(grant(&f, 4, 10 * MINUTE_MS), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_GRANT), 1);
    assert_int_equal(enrol(&f, "tablet", 1, 1, 7), WP_E_AUTH);
    for (uint8_t i = 1; i < WP_GRANTS_MAX; i++) {
        assert_int_equal(grant(&f, 4 + i, 10 * MINUTE_MS), WP_OK);
    }
    assert_int_equal(grant(&f, 99, 10 * MINUTE_MS), WP_E_FULL);
    reload(&f);
    fixture_fini(&f);
}

/* A plain message of ann's. */
static int plain(
    const struct fixture *f, const char *recipient, const char *team, bool to_team, uint64_t size)
{
    Wp__Header header = WP__HEADER__INIT;
    header.sender = (char *)(uintptr_t) "ann";
    header.recipient = (char *)(uintptr_t)recipient;
    header.team = (char *)(uintptr_t)team;
    header.to_team = to_team;
    return wp_machine_plain_check(f->machine, &header, size);
}

static void test_the_first_device_decides(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    fixture_user(&f, "pump", 1);
    fixture_begin(&f);
    fixture_grant_add(&f, "pump", 1, MINUTE_MS);
    assert_int_equal(error_of(&f), WP_E_DENIED);
    user_add(&f, "bob");
    assert_int_equal(grant(&f, 2, MINUTE_MS), WP_OK);
    assert_int_equal(plain(&f, "bob", "", false, 100), WP_E_NO_DEVICE);
    /* A grant that nobody used yet is no device. */
    fixture_begin(&f);
    fixture_device_add(&f, "bob", "old");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_GRANT), 0);
    assert_int_equal(grant(&f, 3, MINUTE_MS), WP_E_DENIED);
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "old");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(grant(&f, 3, MINUTE_MS), WP_OK);
    assert_int_equal(enrol(&f, "phone", 3, 3, 1), WP_OK);
    assert_int_equal(plain(&f, "bob", "", false, 100), WP_E_NOT_SEALED);
    assert_int_equal(plain(&f, "pump", "", false, 100), WP_OK);
    reload(&f);
    /* Once a person, always one: nobody sends plain text because the only phone was lost. */
    for (int i = 0; i < 2; i++) {
        fixture_begin(&f);
        fixture_device_add(&f, "bob", "old");
        assert_int_equal(error_of(&f), WP_E_DENIED);
        fixture_begin(&f);
        fixture_device_remove(&f, "bob", "phone");
        assert_int_equal(error_of(&f), i == 0 ? WP_OK : WP_E_NOT_FOUND);
    }
    fixture_fini(&f);
}

static int attach(
    struct fixture *f, const char *device, uint32_t number, uint64_t token_ms, uint64_t connection)
{
    fixture_begin(f);
    fixture_attach_token(f, "bob", device, number, token_ms, connection);
    return error_of(f);
}

static bool confirmed(const struct fixture *f, const char *device)
{
    struct wp_device_view view;
    assert_int_equal(wp_machine_device_find(f->machine, "bob", device, &view), WP_OK);
    return view.confirmed;
}

static int confirm(struct fixture *f, uint32_t number, int heard)
{
    fixture_begin(f);
    fixture_confirm(f, "bob", "phone", number, heard);
    return error_of(f);
}

static void lock(struct fixture *f, bool locked)
{
    fixture_begin(f);
    fixture_lock(f, "bob", "phone", locked);
    assert_int_equal(error_of(f), WP_OK);
}

/* What the administrator sees of a lock is of this lock, and of a wipe of the wipe. */
static void test_a_device_confirms_its_lock_and_its_wipe(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    user_add(&f, "bob");
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 1)->error, WP_OK);
    assert_int_equal(confirm(&f, 1, WP_E_LOCKED), WP_OK);
    assert_false(confirmed(&f, "phone")); /* it is not locked */
    lock(&f, true);
    assert_int_equal(confirm(&f, 2, WP_E_LOCKED), WP_E_NOT_FOUND);
    assert_int_equal(confirm(&f, 1, WP_E_WIPED), WP_OK);
    assert_false(confirmed(&f, "phone"));
    assert_int_equal(confirm(&f, 1, WP_E_LOCKED), WP_OK);
    assert_true(confirmed(&f, "phone"));
    lock(&f, true); /* once more is the same lock */
    reload(&f);
    assert_true(confirmed(&f, "phone"));
    lock(&f, false);
    assert_false(confirmed(&f, "phone"));
    lock(&f, true);
    assert_false(confirmed(&f, "phone"));
    assert_int_equal(confirm(&f, 1, WP_E_LOCKED), WP_OK);
    fixture_begin(&f);
    fixture_wipe(&f, "bob", "phone", "ann", true);
    assert_int_equal(error_of(&f), WP_OK);
    assert_false(confirmed(&f, "phone"));
    assert_int_equal(confirm(&f, 1, WP_E_LOCKED), WP_OK);
    assert_false(confirmed(&f, "phone"));
    assert_int_equal(confirm(&f, 1, WP_E_WIPED), WP_OK);
    reload(&f);
    assert_true(confirmed(&f, "phone"));
    fixture_fini(&f);
}

static void test_a_token_opens_one_connection(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    user_add(&f, "bob");
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 1)->error, WP_OK);
    uint64_t last_ms = f.time_ms;
    assert_int_equal(attach(&f, "phone", 1, last_ms, 7), WP_E_AUTH);
    assert_int_equal(attach(&f, "phone", 1, 0, 0), WP_E_AUTH); /* without one */
    assert_int_equal(attach(&f, "phone", 1, last_ms + 1, 7), WP_OK);
    reload(&f);
    assert_int_equal(attach(&f, "phone", 1, last_ms + 1, 8), WP_E_AUTH); /* somebody saw it */
    assert_int_equal(attach(&f, "phone", 1, last_ms + 1, 7), WP_OK);     /* asked again, no answer came */
    assert_int_equal(attach(&f, "phone", 1, last_ms, 7), WP_E_AUTH);

    fixture_begin(&f);
    fixture_lock(&f, "bob", "phone", true);
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(f.applied.event_count, 1);
    assert_int_equal(f.applied.events[0].type, WP_EVENT_DEVICE_LOCKED);
    reload(&f);
    assert_int_equal(attach(&f, "phone", 1, last_ms + 2, 9), WP_E_LOCKED);
    assert_int_equal(enrol(&f, "phone", 1, 1, last_ms + 3), WP_E_LOCKED);
    fixture_begin(&f);
    fixture_lock(&f, "bob", "phone", false);
    fixture_lock(&f, "bob", "nothing", true);
    assert_int_equal(error_of(&f), WP_E_NOT_FOUND);
    assert_int_equal(attach(&f, "phone", 1, last_ms + 2, 9), WP_OK);

    /* Removed, and another one under its name: what was checked for the old one is not taken for it. */
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "phone");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(enrol(&f, "phone", 1, 1, last_ms + 5), WP_E_LINK_USED);
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 2)->error, WP_OK);
    assert_int_equal(attach(&f, "phone", 1, last_ms + 9, 9), WP_E_AUTH);
    assert_int_equal(attach(&f, "phone", 2, last_ms + 9, 9), WP_OK);
    fixture_fini(&f);
}

static void put(struct fixture *f, uint32_t number, uint32_t from, uint32_t to, int error, uint32_t left)
{
    fixture_begin(f);
    fixture_prekeys_put(f, "bob", number == 1 ? "phone" : "tablet", number, "\n\001p", from, to);
    assert_int_equal(error_of(f), error);
    if (!error) {
        assert_int_equal(f->applied.results[0].prekeys.one_time_left, left);
    }
}

/* Ids of the keys given out, of device 1 and 2; 0: none. */
static void take(struct fixture *f, uint32_t except, uint32_t first, uint32_t second)
{
    fixture_begin(f);
    fixture_prekey_take(f, "bob", except);
    const struct wp_result *result = fixture_apply(f);
    uint32_t ids[3] = {0};
    for (uint32_t i = 0; i < result->taken.count; i++) {
        const struct wp_taken_key *key = &wp_machine_keys_given(f->machine)[result->taken.first + i];
        ids[key->device] = key->id;
        assert_int_equal(key->key[0], key->device);
    }
    assert_int_equal(ids[1], first);
    assert_int_equal(ids[2], second);
}

static void test_a_one_time_key_is_given_out_once(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    user_add(&f, "bob");
    fixture_enrol_now(&f, "bob", "phone", 1);
    fixture_enrol_now(&f, "bob", "tablet", 2);
    take(&f, 0, 0, 0);
    assert_int_equal(f.applied.results[0].taken.lacking, 2);
    put(&f, 1, 1, 3, WP_OK, 3);
    put(&f, 2, 7, 9, WP_OK, 3);
    take(&f, 0, 1, 7);
    reload(&f);
    take(&f, 1, 0, 8);          /* device 1 asks itself */
    put(&f, 1, 1, 3, WP_OK, 2); /* the answer was lost: key 1 does not come back */
    take(&f, 0, 2, 9);
    take(&f, 0, 3, 0);
    take(&f, 0, 0, 0);
    put(&f, 1, 4, 203, WP_OK, 200);
    put(&f, 1, 204, 204, WP_E_FULL, 0);
    put(&f, 1, 0, 0, WP_OK, 200); /* the prekey alone */
    fixture_begin(&f);
    fixture_prekeys_put(&f, "bob", "phone", 2, NULL, 300, 300); /* meant for an earlier phone */
    assert_int_equal(error_of(&f), WP_E_NOT_FOUND);
    reload(&f);
    assert_int_equal(fixture_rows(&f, WP_KEY_ONE_TIME), 200);
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "phone");
    fixture_device_remove(&f, "bob", "tablet");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_ONE_TIME), 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_ENROLLED), 0);
    reload(&f);
    fixture_fini(&f);
}

static void test_devices_as_others_see_them(void **state)
{
    (void)state;
    struct fixture f;
    struct wp_buffer out = WP_BUFFER_INIT;
    fixture_init(&f);
    fixture_user(&f, "pump", 1);
    user_add(&f, "bob");
    fixture_enrol_now(&f, "bob", "phone", 1);
    fixture_enrol_now(&f, "bob", "tablet", 2);
    put(&f, 1, 5, 6, WP_OK, 2);
    fixture_begin(&f);
    fixture_prekey_take(&f, "bob", 0);
    fixture_apply(&f);
    assert_int_equal(
        wp_machine_devices_pack(f.machine, "bob", wp_machine_keys_given(f.machine), 1, &out), WP_OK);
    Wp__Devices *devices = wp__devices__unpack(NULL, out.size, out.data);
    assert_non_null(devices);
    assert_true(devices->person);
    assert_int_equal(devices->n_devices, 2);
    assert_int_equal(devices->devices[0]->one_time->id, 5);
    assert_int_equal(devices->devices[0]->one_time->key.len, 32);
    assert_non_null(devices->devices[0]->prekey);
    assert_null(devices->devices[1]->one_time);
    assert_null(devices->devices[1]->prekey);
    assert_non_null(devices->devices[1]->chain);
    wp__devices__free_unpacked(devices, NULL);
    out.size = 0;
    assert_int_equal(wp_machine_devices_pack(f.machine, "pump", NULL, 0, &out), WP_OK);
    assert_int_equal(out.size, 0); /* no person, no keys */
    assert_int_equal(wp_machine_devices_pack(f.machine, "nobody", NULL, 0, &out), WP_E_NOT_FOUND);
    wp_buffer_free(&out);
    fixture_fini(&f);
}

static void test_only_what_can_be_read_is_queued(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    fixture_user(&f, "pump", 1);
    user_add(&f, "bob");
    struct sender ann = {.user = "ann", .device = "phone", .epoch = 1};
    struct message plain = {.recipient = "bob", .body_size = 10};
    assert_int_equal(fixture_send(&f, &ann, &plain)->error, WP_E_NO_DEVICE); /* may be a person */
    assert_int_equal(grant(&f, 1, MINUTE_MS), WP_OK);
    assert_int_equal(fixture_send(&f, &ann, &plain)->error, WP_E_NO_DEVICE);
    assert_int_equal(enrol(&f, "phone", 1, 1, 1), WP_OK);
    fixture_enrol_now(&f, "bob", "tablet", 2);
    static const struct {
        const char *to;
        Wp__Sealing sealing;
        struct sealed_for parts[4];
        int error;
    } rows[] = {
        {"bob", WP__SEALING__PLAIN, {{0}}, WP_E_NOT_SEALED},
        {"bob", WP__SEALING__DEVICE, {{0}}, WP_E_STALE_DEVICES},
        {"bob", WP__SEALING__DEVICE, {{"bob/phone", 1}}, WP_E_STALE_DEVICES},
        {"bob", WP__SEALING__DEVICE, {{"bob/phone", 1}, {"bob/tablet", 9}}, WP_E_STALE_DEVICES},
        {"bob", WP__SEALING__DEVICE, {{"bob/phone", 1}, {"ben/tablet", 2}}, WP_E_STALE_DEVICES},
        {"bob", WP__SEALING__DEVICE, {{"bob/phone", 1}, {"bob/tablet", 2}, {"bob/lost", 3}},
            WP_E_STALE_DEVICES},
        {"bob", WP__SEALING__GATEWAY, {{"bob/phone", 1}, {"bob/tablet", 2}}, WP_OK},
        {"bob", WP__SEALING__DEVICE, {{"bob/tablet", 2}, {"ben/x", 7}, {"bob/phone", 1}}, WP_OK},
        {"pump", WP__SEALING__DEVICE, {{0}}, WP_E_STALE_DEVICES},
        {"pump", WP__SEALING__PLAIN, {{0}}, WP_OK},
    };
    uint64_t kept = fixture_messages(&f);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct message message = {.recipient = rows[i].to, .body_size = 10, .sealing = rows[i].sealing};
        memcpy(message.parts, rows[i].parts, sizeof rows[i].parts);
        assert_int_equal(fixture_send(&f, &ann, &message)->error, rows[i].error);
        kept += rows[i].error == WP_OK;
        assert_int_equal(fixture_messages(&f), kept);
        if (rows[i].error == WP_E_STALE_DEVICES && rows[i].to[0] == 'b') {
            /* Sealed again under the same id it is taken. */
            const struct sealed_for now[] = {{"bob/phone", 1}, {"bob/tablet", 2}, {0}};
            memcpy(message.parts, now, sizeof now);
            const struct wp_result *again = fixture_send(&f, &ann, &message);
            assert_int_equal(again->error, WP_OK);
            assert_false(again->submit.duplicate);
            kept++;
        }
    }
    /* The device that sends needs no part of its own. */
    struct sender phone = {.user = "bob", .device = "phone", .epoch = 1};
    struct message copy = {
        .recipient = "bob", .sealing = WP__SEALING__DEVICE, .parts = {{"bob/tablet", 2}}, .body_size = 10};
    assert_int_equal(fixture_send(&f, &phone, &copy)->error, WP_OK);
    reload(&f);
    fixture_fini(&f);
}

/* The receipts of `user`, oldest first, as "person:state:error ...". */
static const char *receipts(struct fixture *f, uint64_t mailbox)
{
    static char text[512];
    struct wp_pending pending = {0};
    text[0] = '\0';
    while (wp_machine_next_pending(
        f->machine, mailbox, 1, WP__LANE__RECEIPT, pending.sequence, f->time_ms, &pending)) {
        struct wp_receipt_view view;
        assert_int_equal(wp_machine_receipt(f->machine, mailbox, pending.sequence, &view), WP_OK);
        size_t size = strlen(text);
        snprintf(text + size, sizeof text - size, "%s%s:%d:%s", size ? " " : "", view.person, (int)view.state,
            wp_error_slug(view.error));
    }
    return text;
}

static uint64_t nurse(struct fixture *f)
{
    uint64_t ann = fixture_user(f, "ann", 1);
    uint64_t epoch = fixture_attach_now(f, "ann", "d1")->attach.epoch;
    fixture_begin(f);
    fixture_subscribe_receipts(f, "ann", "d1", epoch, true, true);
    assert_int_equal(error_of(f), WP_OK);
    return ann;
}

static void test_members_get_what_they_can_read(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    uint64_t ann = nurse(&f);
    fixture_user(&f, "pump", 1);
    user_add(&f, "bob");
    user_add(&f, "ben");
    fixture_enrol_now(&f, "bob", "phone", 1);
    fixture_enrol_now(&f, "ben", "phone", 2);
    const char *members[] = {"ann", "ben", "bob", "pump"};
    fixture_begin(&f);
    fixture_team_add(&f, "ward");
    fixture_members_add(&f, "ward", members, 4);
    assert_int_equal(error_of(&f), WP_OK);
    struct sender sender = {.user = "ann", .device = "d1", .epoch = 1};
    struct message plain = {.recipient = "ward", .to_team = true, .body_size = 10};
    assert_int_equal(fixture_send(&f, &sender, &plain)->error, WP_OK);
    assert_string_equal(receipts(&f, ann), "");
    struct message sealed = {.recipient = "ward",
        .to_team = true,
        .body_size = 10,
        .sealing = WP__SEALING__DEVICE,
        .parts = {{"bob/phone", 1}, {"ben/phone", 1}}};
    assert_int_equal(fixture_send(&f, &sender, &sealed)->error, WP_OK);
    assert_string_equal(receipts(&f, ann), "ben:3:stale-devices pump:3:stale-devices");
    assert_int_equal(fixture_messages(&f), 4); /* plain to pump, bob and ben, sealed to bob */
    fixture_fini(&f);
}

/* Of a team that has persons each member gets a copy; they have one id, and some are for one shard. */
static void test_copies_for_members_are_told_apart(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    uint64_t ann = nurse(&f);
    fixture_user(&f, "pump", 1);
    user_add(&f, "bob");
    fixture_user(&f, "eve", 1);
    fixture_enrol_now(&f, "bob", "phone", 1);
    assert_int_equal(plain(&f, "pump", "ward", false, 100), WP_OK);
    assert_int_equal(plain(&f, "bob", "ward", false, 100), WP_E_NOT_SEALED);
    assert_int_equal(plain(&f, "nobody", "ward", false, 100), WP_E_NOT_SEALED);
    assert_int_equal(plain(&f, "nobody", "", false, 100), WP_E_NOT_FOUND);

    struct sender sender = {.user = "ann", .device = "d1", .epoch = 1};
    struct message stale = {.recipient = "bob",
        .team = "ward",
        .lane = WP__LANE__STAT,
        .body_size = 10,
        .sealing = WP__SEALING__GATEWAY,
        .parts = {{"bob/phone", 7}}};
    assert_int_equal(fixture_send(&f, &sender, &stale)->error, WP_E_STALE_DEVICES);
    struct message to_bob = stale, to_pump = stale, to_nobody = stale, to_eve = stale;
    to_bob.parts[0].key_id = 1;
    to_pump.recipient = "pump";
    to_pump.sealing = WP__SEALING__PLAIN;
    to_pump.parts[0].device = to_nobody.parts[0].device = NULL;
    to_nobody.recipient = "nobody";
    to_eve = to_nobody;
    to_eve.recipient = "eve";
    struct message *const copies[] = {&to_bob, &to_pump, &to_nobody};
    for (int again = 0; again < 2; again++) {
        for (int i = 0; i < 3; i++) {
            const struct wp_result *result = fixture_send(&f, &sender, copies[i]);
            assert_int_equal(result->error, WP_OK);
            assert_int_equal(result->submit.duplicate, again);
        }
        reload(&f);
    }
    assert_int_equal(fixture_messages(&f), 2);
    assert_string_equal(receipts(&f, ann), "nobody:3:unknown-recipient");
    /* To an integration sealed: the gateway takes another look. */
    assert_int_equal(fixture_send(&f, &sender, &to_eve)->error, WP_E_STALE_DEVICES);
    fixture_fini(&f);
}

static void test_which_teams_get_copies(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    fixture_begin(&f);
    fixture_team_add(&f, "ward");
    fixture_team_add(&f, "others");
    fixture_members_add(&f, "ward", (const char *const[]){"ann", "bob"}, 2);
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(plain(&f, "ward", "", true, WP_TEAM_BYTES_MAX / 2), WP_E_NOT_SEALED);
    assert_int_equal(plain(&f, "ward", "", true, WP_TEAM_BYTES_MAX / 2 + 1), WP_E_BODY_TOO_LARGE);
    assert_int_equal(plain(&f, "others", "", true, 100), WP_E_DENIED);
    assert_int_equal(plain(&f, "none", "", true, 100), WP_E_NOT_FOUND);
    fixture_fini(&f);
}

static void prekey_put(struct fixture *f, const char *device, uint32_t number)
{
    fixture_begin(f);
    fixture_prekeys_put(f, "bob", device, number, PREKEY_CURRENT, 0, 0);
    assert_int_equal(error_of(f), WP_OK);
}

static void test_what_nobody_can_read_goes_back(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    uint64_t ann = nurse(&f);
    user_add(&f, "bob");
    fixture_enrol_now(&f, "bob", "phone", 1);
    struct sender sender = {.user = "ann", .device = "d1", .epoch = 1};
    struct message message = {
        .recipient = "bob", .sealing = WP__SEALING__DEVICE, .parts = {{"bob/phone", 1}}, .body_size = 10};
    assert_int_equal(fixture_send(&f, &sender, &message)->error, WP_OK);
    /* A new phone beside the lost one: what was sealed for the lost one goes back when that is removed. */
    fixture_enrol_now(&f, "bob", "new", 2);
    prekey_put(&f, "new", 2);
    assert_string_equal(receipts(&f, ann), "");
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "phone");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(f.applied.removal_count, 1);
    assert_string_equal(receipts(&f, ann), "bob:3:stale-devices");
    assert_int_equal(fixture_messages(&f), 0);
    /* The lost one removed first: it waits until there is somebody to seal it for. */
    message = (struct message){
        .recipient = "bob", .sealing = WP__SEALING__DEVICE, .parts = {{"bob/new", 2}}, .body_size = 10};
    assert_int_equal(fixture_send(&f, &sender, &message)->error, WP_OK);
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "new");
    assert_int_equal(error_of(&f), WP_OK);
    assert_int_equal(fixture_messages(&f), 1);
    fixture_enrol_now(&f, "bob", "third", 3);
    prekey_put(&f, "third", 3);
    assert_int_equal(fixture_messages(&f), 0);
    assert_string_equal(receipts(&f, ann), "bob:3:stale-devices bob:5:locked bob:5:ok bob:3:stale-devices");
    reload(&f);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_shard_without_a_time_defers_a_grant),
        cmocka_unit_test(test_a_grant_adds_one_device),
        cmocka_unit_test(test_the_first_device_decides),
        cmocka_unit_test(test_a_token_opens_one_connection),
        cmocka_unit_test(test_a_device_confirms_its_lock_and_its_wipe),
        cmocka_unit_test(test_a_one_time_key_is_given_out_once),
        cmocka_unit_test(test_devices_as_others_see_them),
        cmocka_unit_test(test_only_what_can_be_read_is_queued),
        cmocka_unit_test(test_members_get_what_they_can_read),
        cmocka_unit_test(test_copies_for_members_are_told_apart),
        cmocka_unit_test(test_which_teams_get_copies),
        cmocka_unit_test(test_what_nobody_can_read_goes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
