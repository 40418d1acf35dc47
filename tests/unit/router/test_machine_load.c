/* Loading: damaged or missing rows are noticed and nothing is served from them; only what is kept has rows,
 * and a machine that uses RocksDB is the same machine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/prng.h"
#include "base/try.h"
#include "proto/frame.h"
#include "proto/intake.h"
#include "proto/ring.h"
#include "router/state/paging/paging.h"
#include "router/state/records/epoch.h"
#include "router/state/tables/keys.h"
#include "tests/support/sim_store/sim.h"
#include "tests/support/storage_rocks.h"
#include "tests/unit/router/machine_fixture.h"

/* A team whose members live elsewhere, so that a message to it and the receipts of ann's stay in the outbox.
 */
static void fill_outbox(struct fixture *f, struct sender *ann)
{
    static const char *const users[] = {"ann", "bob", "eve", "far1", "far2", "far3", "far4"};
    static const struct wp_slice nothing[1];
    fixture_begin(f);
    fixture_team_add(f, "icu");
    fixture_members_add(f, "icu", users, 7);
    fixture_transfer(f, 1, 1, nothing, 1);
    fixture_apply(f);
    struct message message = {.recipient = "icu", .to_team = true, .body_size = 50};
    assert_int_equal(fixture_send(f, ann, &message)->error, WP_OK);
    struct wp_machine_totals totals;
    wp_machine_totals(f->machine, &totals);
    assert_true(totals.outbox_items > 0);
}

#define NOISE 500u /* messages that come and go */

static int epoch_begin(struct wp_machine *machine, void *context)
{
    return wp_machine_epoch_begin(machine, context, "root");
}

static int lost_pages_note(struct wp_machine *machine, void *context)
{
    char sender[16] = "lab-a";
    while (fixture_shard_of(context, sender) != FIXTURE_SHARD) {
        sender[4]++;
    }
    WP_TRY(wp_fallback_changed(machine, "#icu", 1));
    return wp_flood_add(machine, sender, 3);
}

static void fill_intake(struct fixture *f)
{
    uint8_t id[16];
    fixture_id(f, f->time_ms, id);
    Wp__Alias alias = WP__ALIAS__INIT, *changes = &alias;
    Wp__CommandAliases aliases = WP__COMMAND_ALIASES__INIT;
    Wp__CommandWatch watch = WP__COMMAND_WATCH__INIT;
    Wp__LedgerEntry page = WP__LEDGER_ENTRY__INIT;
    Wp__CommandLedgerClaim claim = WP__COMMAND_LEDGER_CLAIM__INIT;
    alias.alias = wp_lend_text("4W^412");
    alias.target = page.address = wp_lend_text("#icu");
    aliases.changes = &changes;
    aliases.n_changes = 1;
    watch.user = page.sender = wp_lend_text("bob");
    watch.silence_max_s = 600;
    page.id = wp_lend_bytes(id, sizeof id);
    page.complete = page.report = true;
    claim.entry = &page;
    fixture_begin(f);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_ALIASES, &aliases.base), WP_OK);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_WATCH, &watch.base), WP_OK);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_LEDGER_CLAIM, &claim.base), WP_OK);
    fixture_apply(f);
    assert_int_equal(wp_machine_edit(f->machine, 0, lost_pages_note, f), WP_OK);
    f->index++;
}

static void role_append(struct fixture *f, char *role, Wp__CommandRole__Action action, char *user)
{
    Wp__RoleEntry holder = WP__ROLE_ENTRY__INIT, *entries = &holder;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    holder.address = user;
    holder.until_ms = f->time_ms + HOUR_MS;
    command.role = role;
    command.action = action;
    command.entries = &entries;
    command.n_entries = user != NULL;
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_ROLE, &command.base), WP_OK);
}

static void fill_removed_role(struct fixture *f)
{
    char name[16] = "gone-a";
    while (fixture_shard_of(f, name) != FIXTURE_SHARD) {
        name[5]++;
    }
    fixture_begin(f);
    role_append(f, name, WP__COMMAND_ROLE__ACTION__ADD, NULL);
    role_append(f, name, WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, name);
    role_append(f, name, WP__COMMAND_ROLE__ACTION__REMOVE, NULL);
    fixture_apply(f);
}

static void fill_act(struct fixture *f, char *sender, uint8_t *id)
{
    uint8_t packed[128];
    char role[WP_ADDRESS_SIZE];
    Wp__Reference page = WP__REFERENCE__INIT;
    Wp__PageAsk named = WP__PAGE_ASK__INIT;
    Wp__Act act = WP__ACT__INIT;
    Wp__Signed body = WP__SIGNED__INIT;
    Wp__SignedAct signed_act = WP__SIGNED_ACT__INIT;
    Wp__ActAsk ask = WP__ACT_ASK__INIT;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    wp_address_format(WP_ADDRESS_ROLE, sender, role);
    page.id = named.id = act.id = wp_lend_bytes(id, WP_UUID_SIZE);
    page.sender = named.sender = act.person = command.user = sender;
    named.address = role;
    act.page = &page;
    body.body = wp_lend_bytes(packed, wp__act__pack(&act, packed));
    signed_act.act = &body;
    ask.page = &named;
    ask.act = &signed_act;
    command.device = wp_lend_text("d1");
    command.message = &ask;
    fixture_begin(f);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_ACT, &command.base), WP_OK);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
}

/* A role, and an open page to it with both keys and a held key part. One name of this shard serves for the
 * role, its holder and the alert's sender, whose records then all lie here. */
static void fill_role(struct fixture *f)
{
    char name[16] = "role-a";
    while (fixture_shard_of(f, name) != FIXTURE_SHARD) {
        name[5]++;
    }
    struct sender sender = {.user = name, .device = "d1", .epoch = 1};
    fixture_begin(f);
    role_append(f, name, WP__COMMAND_ROLE__ACTION__ADD, NULL);
    role_append(f, name, WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, name);
    fixture_apply(f);

    uint8_t id[16], alert[WP_ALERT_SIZE] = {1}, packed[256];
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(f, f->time_ms, id);
    part.device = wp_lend_text("pat/phone");
    held.parts = &parts;
    held.n_parts = 1;
    header.version = 1;
    header.message_id = wp_lend_bytes(id, sizeof id);
    header.sender = wp_lend_text(sender.user);
    header.sender_device = wp_lend_text(sender.device);
    header.recipient = name;
    header.to_role = true;
    header.lane = WP__LANE__STAT;
    header.sealing = WP__SEALING__GATEWAY;
    header.alert = wp_lend_bytes(alert, sizeof alert);
    header.alert_order = 1;
    header.link_key = header.alert;
    envelope.header = &header;
    envelope.held = &held;
    fixture_begin(f);
    fixture_submit_raw(f, &sender, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    assert_int_equal(fixture_apply(f)->error, WP_OK);

    fixture_id(f, f->time_ms, id); /* A later report, which is linked to that page. */
    header.alert.len = 0;
    header.alert_order = 0;
    fixture_begin(f);
    fixture_submit_raw(f, &sender, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    assert_int_equal(fixture_apply(f)->error, WP_OK);

    fixture_id(f, f->time_ms, id); /* A person's page, on which its sender acts. */
    header.link_key.len = 0;
    header.sealing = WP__SEALING__DEVICE;
    fixture_begin(f);
    fixture_submit_raw(f, &sender, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    assert_int_equal(fixture_apply(f)->error, WP_OK);
    fill_act(f, name, id);
}

/* Four receipts of one message, which share their index. */
static void fill_shared_index(struct fixture *f)
{
    static const char *const others[] = {"far2", "far3", "far4"};
    uint8_t id[16], packed[256];
    char *names[3];
    Wp__Receipt receipt = WP__RECEIPT__INIT;
    Wp__OutboxReceipt one = WP__OUTBOX_RECEIPT__INIT, *list = &one;
    Wp__OutboxReceipts receipts = WP__OUTBOX_RECEIPTS__INIT;
    Wp__OutboxItem item = WP__OUTBOX_ITEM__INIT;
    fixture_id(f, f->time_ms, id);
    receipt.message_id = wp_lend_bytes(id, sizeof id);
    receipt.person = wp_lend_text("far1");
    receipt.state = WP__RECEIPT_STATE__DELIVERED;
    receipt.time_ms = f->time_ms;
    for (one.others = names; one.n_others < 3; one.n_others++) {
        names[one.n_others] = wp_lend_text(others[one.n_others]);
    }
    one.sender = wp_lend_text("noisy");
    one.receipt = &receipt;
    receipts.receipts = &list;
    receipts.n_receipts = 1;
    item.receipts_4 = &receipts;
    const struct wp_slice bytes = wp_slice(packed, wp__outbox_item__pack(&item, packed));
    uint64_t epoch = fixture_attach_now(f, "noisy", "d1")->attach.epoch;
    fixture_begin(f);
    fixture_subscribe_receipts(f, "noisy", "d1", epoch, true, true);
    fixture_transfer(f, 1, wp_machine_taken(f->machine, 1) + 1, &bytes, 1);
    fixture_apply(f);
}

/* Pat gets a mailbox key, and a record of sign-ins. */
static void fill_history(struct fixture *f)
{
    static const uint8_t zeros[WP_MAILBOX_KEY_SIZE];
    uint8_t packed[128];
    Wp__MailboxKey body = WP__MAILBOX_KEY__INIT;
    Wp__Signed item = WP__SIGNED__INIT;
    Wp__SignedMailboxKey key = WP__SIGNED_MAILBOX_KEY__INIT;
    Wp__CommandMailboxKey command = WP__COMMAND_MAILBOX_KEY__INIT;
    Wp__CommandUserUnbar unbar = WP__COMMAND_USER_UNBAR__INIT;
    body.version = 1;
    body.user = command.user = unbar.user = wp_lend_text("pat");
    body.key = wp_lend_bytes(zeros, sizeof zeros);
    body.salt = wp_lend_bytes(zeros, WP_MAILBOX_SALT_SIZE);
    item.body = wp_lend_bytes(packed, wp__mailbox_key__pack(&body, packed));
    key.issuer = key.key = &item;
    command.key = &key;
    f->limits.history_hours = 72;
    fixture_begin(f);
    fixture_limits(f, 2, &f->limits);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_USER_UNBAR, &unbar.base), WP_OK);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_MAILBOX_KEY, &command.base), WP_OK);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
}

/* Something of everything. */
static void fill(struct fixture *f)
{
    f->limits.stat_per_minute_max = 100;
    fixture_ring(f, 4);
    fixture_begin(f);
    fixture_limits(f, 1, &f->limits);
    fixture_apply(f);
    assert_int_equal(
        wp_machine_edit(f->machine, 0, epoch_begin, &(struct wp_machine_epoch){.number = 1}), WP_OK);
    f->index++;
    uint64_t bob = fixture_user(f, "bob", 2);
    uint64_t eve = fixture_user(f, "eve", 1);
    struct sender ann = {.user = "ann", .device = "d1", .epoch = 1};
    fixture_fill(f, &ann, "bob", WP__LANE__ROUTINE, 4);
    fixture_fill(f, &ann, "bob", WP__LANE__STAT, 2);
    fixture_fill(f, &ann, "eve", WP__LANE__URGENT, 3);
    fill_outbox(f, &ann);
    fill_intake(f);
    fill_role(f);
    fill_removed_role(f);
    fixture_acknowledge_one(f, bob, 1, WP__LANE__ROUTINE, 2);
    fixture_acknowledge_one(f, eve, 1, WP__LANE__URGENT, 1);
    struct sender zoe = {.user = "zoe", .device = "d1", .epoch = 1};
    fixture_user(f, "noisy", 1);
    for (uint32_t i = 0; i < NOISE; i++) {
        fixture_fill(f, &zoe, "noisy", WP__LANE__ROUTINE, 1);
        fixture_acknowledge_one(f, 3, 1, WP__LANE__ROUTINE, i + 1);
    }
    fixture_fill(f, &zoe, "noisy", WP__LANE__URGENT, 2);
    fill_shared_index(f);
    fixture_begin(f); /* A pack. */
    fixture_submit(f, &zoe, &(struct message){.recipient = "noisy"});
    fixture_submit(f, &zoe, &(struct message){.recipient = "noisy"});
    assert_int_equal(fixture_apply(f)->error, WP_OK);
    fixture_begin(f);
    fixture_user_add(f, "pat"); /* a person */
    fixture_apply(f);
    assert_int_equal(fixture_enrol_now(f, "pat", "phone", 1)->error, WP_OK);
    fixture_begin(f);
    fixture_prekeys_put(f, "pat", "phone", 1, "\n\001p", 1, 2);
    fixture_push_set(f, 4, 1, "https://push.example/");
    fixture_grant_add(f, "pat", 2, MINUTE_MS);
    fixture_apply(f);
    struct message sealed = {
        .recipient = "pat", .sealing = WP__SEALING__DEVICE, .parts = {{"pat/phone", 1}}, .body_size = 9};
    assert_int_equal(fixture_send(f, &zoe, &sealed)->error, WP_OK);
    fill_history(f);
    fixture_begin(f);
    fixture_audit(f, "root", "bob");
    fixture_name(f, "bob", "Bob Müller");
    fixture_refusal(f, "bob", 1, false);
    fixture_group(f, "pat", NULL, "far1");
    Wp__CommandCover cover = WP__COMMAND_COVER__INIT;
    cover.address = wp_lend_text("bob");
    cover.cover = wp_lend_text("#icu");
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_COVER, &cover.base), WP_OK);
    Wp__RingTarget target = WP__RING_TARGET__INIT, *changes = &target;
    Wp__CommandRingTargets targets = WP__COMMAND_RING_TARGETS__INIT;
    target.address = wp_lend_text("eve");
    target.target = wp_lend_text("4711");
    targets.changes = &changes;
    targets.n_changes = 1;
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_RING_TARGETS, &targets.base), WP_OK);
    Wp__CommandIssuersRevoke revoke = WP__COMMAND_ISSUERS_REVOKE__INIT;
    revoke.before_ms = 1;
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_ISSUERS_REVOKE, &revoke.base), WP_OK);
    fixture_apply(f);
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    correction.number = 1;
    correction.time_ms = f->time_ms;
    fixture_begin(f);
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_TIME_SET, &correction.base), WP_OK);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
}

/* Bodies, deferred pages, detached envelopes and audit records are not read by a start. */
static bool is_read(uint8_t tag)
{
    bool is_unused = tag == 11;
    return tag != WP_KEY_MESSAGE && tag != WP_KEY_BODY && tag != WP_KEY_DEFERRED && tag != WP_KEY_PACK &&
           tag != WP_KEY_DETACHED && tag != WP_KEY_AUDIT && !is_unused;
}

struct keys {
    struct wp_key list[4096];
    uint32_t count;
};

static void keys_of(const struct fixture *f, struct keys *keys)
{
    struct wp_key from, to;
    wp_key_tag(&from, FIXTURE_SHARD, 0);
    wp_key_tag(&to, FIXTURE_SHARD, WP_KEY_END);
    keys->count = 0;
    struct wp_state_iter *iter = wp_state_iter_create(f->store, wp_key_slice(&from), wp_key_slice(&to));
    for (; wp_state_iter_valid(iter); wp_state_iter_next(iter)) {
        struct wp_slice key = wp_state_iter_key(iter);
        assert_true(keys->count < 4096);
        keys->list[keys->count].size = (uint32_t)key.size;
        memcpy(keys->list[keys->count++].data, key.data, key.size);
    }
    wp_state_iter_destroy(&iter);
}

static void test_only_what_is_kept_has_rows(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    fill(&f);
    assert_int_equal(fixture_rows(&f, WP_KEY_INDEX), 13);
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 11);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1); /* of two copies */
    assert_int_equal(fixture_rows(&f, WP_KEY_STREAM), 3);
    assert_int_equal(fixture_rows(&f, WP_KEY_MAILBOX), 4);
    uint64_t hash = fixture_hash(&f);
    fixture_restart(&f);
    assert_int_equal(fixture_hash(&f), hash);
    fixture_fini(&f);
}

static void test_flipped_bit_is_noticed_at_a_start(void **state)
{
    (void)state;
    static struct keys keys;
    struct fixture f;
    fixture_init(&f);
    fill(&f);
    wp_machine_destroy(&f.machine);
    assert_int_equal(wp_state_flush(f.store), WP_OK);
    keys_of(&f, &keys);
    uint64_t tags = 0;
    for (uint32_t i = 0; i < keys.count; i++) {
        uint8_t tag = keys.list[i].data[4];
        bool many = tag == WP_KEY_SEEN || tag == WP_KEY_ITEM;
        if (!is_read(tag) || (many && i % 50)) {
            continue; /* of the many a few */
        }
        tags |= 1ull << tag;
        struct wp_store *image = wp_sim_crash(f.store, 1);
        assert_int_equal(wp_sim_flip_state(image, wp_key_slice(&keys.list[i]), i), WP_OK);
        int error = wp_machine_create(image, FIXTURE_SHARD, &f.limits, &f.machine);
        assert_int_equal(error, WP_E_CORRUPT);
        wp_store_close(&image);
    }
    for (uint32_t tag = WP_KEY_MACHINE; tag < WP_KEY_END; tag++) {
        assert_true(!is_read((uint8_t)tag) || tags >> tag & 1);
    }
    assert_int_equal(wp_machine_create(f.store, FIXTURE_SHARD, &f.limits, &f.machine), WP_OK);
    fixture_fini(&f);
}

static void test_missing_row_is_noticed_at_a_start(void **state)
{
    (void)state;
    static struct keys keys;
    struct fixture f;
    fixture_init(&f);
    fill(&f);
    wp_machine_destroy(&f.machine);
    assert_int_equal(wp_state_flush(f.store), WP_OK);
    keys_of(&f, &keys);
    uint32_t tried = 0;
    for (uint32_t i = 0; i < keys.count; i++) {
        uint8_t tag = keys.list[i].data[4];
        if (tag != WP_KEY_USER && tag != WP_KEY_MAILBOX && tag != WP_KEY_INDEX && tag != WP_KEY_SHARED_INDEX &&
            tag != WP_KEY_PACK_INDEX) {
            continue; /* these are counted somewhere else; of the others any number may be there */
        }
        struct wp_store *image = wp_sim_crash(f.store, 1);
        struct wp_state_batch *batch = wp_state_batch_create(image);
        wp_state_delete(batch, wp_key_slice(&keys.list[i]));
        assert_int_equal(wp_state_commit(image, batch, FIXTURE_SHARD, f.index + 1, 1), WP_OK);
        wp_state_batch_destroy(&batch);
        assert_int_equal(wp_machine_create(image, FIXTURE_SHARD, &f.limits, &f.machine), WP_E_CORRUPT);
        wp_store_close(&image);
        tried++;
    }
    assert_int_equal(tried, 4 + 4 + 13 + 1 + 1);
    assert_int_equal(wp_machine_create(f.store, FIXTURE_SHARD, &f.limits, &f.machine), WP_OK);
    fixture_fini(&f);
}

/* What a start says to a store in which the row has this value, with a checksum that is right. */
static int start_with(struct fixture *f, struct wp_slice key, struct wp_slice value)
{
    struct wp_store *image = wp_sim_crash(f->store, 1);
    struct wp_state_batch *batch = wp_state_batch_create(image);
    wp_state_put(batch, key, value);
    assert_int_equal(wp_state_commit(image, batch, FIXTURE_SHARD, f->index + 1, 1), WP_OK);
    wp_state_batch_destroy(&batch);
    int error = wp_machine_create(image, FIXTURE_SHARD, &f->limits, &f->machine);
    if (error == WP_OK) {
        wp_machine_destroy(&f->machine);
    }
    wp_store_close(&image);
    return error;
}

/* Rows that are whole and say what cannot be: refused, or taken for another state, but never more than that.
 */
static void test_contradicting_rows_never_harm_a_start(void **state)
{
    (void)state;
    static struct keys keys;
    struct fixture f;
    struct wp_prng prng;
    uint32_t refused = 0, tried[WP_KEY_END] = {0};
    wp_prng_init(&prng, 1);
    fixture_init(&f);
    fill(&f);
    wp_machine_destroy(&f.machine);
    assert_int_equal(wp_state_flush(f.store), WP_OK);
    keys_of(&f, &keys);
    for (uint32_t i = 0; i < keys.count; i++) {
        struct wp_slice key = wp_key_slice(&keys.list[i]);
        uint8_t tag = key.data[4];
        if (tag == WP_KEY_JOURNAL && key.data[key.size - 1] > 0) {
            continue; /* a start reads only the journal's head */
        }
        if (!is_read(tag) || tried[tag]++ == 3) {
            tried[tag] = 3; /* of each kind a few */
            continue;
        }
        struct wp_buffer value = WP_BUFFER_INIT;
        assert_int_equal(wp_state_get(f.store, key, &value), WP_OK);
        if (tag != WP_KEY_MEMBER && tag != WP_KEY_ITEM) { /* nothing in them; read where it is sent to */
            assert_int_equal(start_with(&f, key, wp_slice("\xff", 1)), WP_E_CORRUPT);
        }
        if (tried[tag] == 1) { /* a key that is too short to name anything */
            int error = start_with(&f, wp_slice(key.data, 5), wp_slice(value.data, value.size));
            assert_true(error == WP_E_CORRUPT || key.size == 5);
        }
        for (uint32_t turn = 0; turn < 20 && value.size > 0; turn++) {
            uint8_t *byte = &value.data[wp_prng_below(&prng, value.size)], before = *byte;
            *byte = (uint8_t)(turn % 2 ? wp_prng_below(&prng, 256) : *byte ^ 1u << wp_prng_below(&prng, 8));
            int error = start_with(&f, key, wp_slice(value.data, value.size));
            assert_true(
                error == WP_OK || error == WP_E_CORRUPT || (tag == WP_KEY_LEVEL && error == WP_E_VERSION));
            refused += error != WP_OK;
            *byte = before;
        }
        wp_buffer_free(&value);
    }
    assert_true(refused > 200);
    assert_int_equal(wp_machine_create(f.store, FIXTURE_SHARD, &f.limits, &f.machine), WP_OK);
    fixture_fini(&f);
}

static void test_smaller_bounds_do_not_keep_a_shard_from_starting(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    fill(&f);
    f.limits.seen_ids_max = 64;
    f.limits.mailbox_messages_max = 1;
    f.limits.ttl_max_ms = 1000;
    fixture_begin(&f);
    fixture_limits(&f, 3, &f.limits);
    fixture_apply(&f);
    fixture_restart(&f);
    struct sender ann = {.user = "ann", .device = "d1", .epoch = 2};
    struct message message = {.recipient = "eve", .ttl_ms = 1000};
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_E_SEEN_FULL);
    uint32_t by_window;
    uint32_t by_outbox;
    wp_machine_lanes_refused(f.machine, f.time_ms, &by_window, &by_outbox);
    assert_true(by_window > 0 && by_outbox == 0);
    wp_machine_lanes_refused(f.machine, f.time_ms + 11 * MINUTE_MS, &by_window, &by_outbox);
    assert_int_equal(by_window, 0);
    f.time_ms += 11 * MINUTE_MS;
    struct message next = {.recipient = "eve", .ttl_ms = 1000};
    assert_int_equal(fixture_send(&f, &ann, &next)->error, WP_E_MAILBOX_FULL);
    fixture_acknowledge_one(&f, 2, 1, WP__LANE__URGENT, 2);
    fixture_acknowledge_one(&f, 2, 1, WP__LANE__URGENT, 3);
    fixture_acknowledge_one(&f, 2, 1, WP__LANE__ROUTINE, 1);
    struct message last = {.recipient = "eve", .ttl_ms = 1000};
    assert_int_equal(fixture_send(&f, &ann, &last)->error, WP_OK);
    fixture_restart(&f);
    fixture_fini(&f);
}

static void test_same_machine_on_rocksdb(void **state)
{
    (void)state;
    struct fixture sim, rocks;
    fixture_init(&sim);
    fixture_init(&rocks);
    char path[128];
    snprintf(path, sizeof path, "%s", rocks_directory_new());
    wp_machine_destroy(&rocks.machine);
    wp_store_close(&rocks.store);
    rocks.store = rocks_open(path);
    assert_int_equal(wp_machine_create(rocks.store, FIXTURE_SHARD, &rocks.limits, &rocks.machine), WP_OK);
    rocks.index = 0;
    fixture_upgrade(&rocks);

    fill(&sim);
    fill(&rocks);
    assert_int_equal(fixture_hash(&rocks), fixture_hash(&sim));
    wp_machine_destroy(&rocks.machine);
    wp_store_close(&rocks.store);
    rocks.store = rocks_open(path);
    assert_int_equal(wp_machine_create(rocks.store, FIXTURE_SHARD, &rocks.limits, &rocks.machine), WP_OK);
    assert_int_equal(fixture_hash(&rocks), fixture_hash(&sim));

    sim.time_ms = rocks.time_ms += 8ull * DAY_MS;
    assert_int_equal(
        fixture_expire_now(&sim, 100)->expire.expired, 14); /* one of fifteen was acknowledged */
    assert_int_equal(fixture_expire_now(&rocks, 100)->expire.expired, 14);
    assert_int_equal(fixture_hash(&rocks), fixture_hash(&sim));
    assert_int_equal(fixture_rows(&rocks, WP_KEY_MESSAGE) + fixture_rows(&rocks, WP_KEY_BODY), 0);
    fixture_fini(&sim);
    fixture_fini(&rocks);
    rocks_directory_remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_what_is_kept_has_rows),
        cmocka_unit_test(test_flipped_bit_is_noticed_at_a_start),
        cmocka_unit_test(test_missing_row_is_noticed_at_a_start),
        cmocka_unit_test(test_contradicting_rows_never_harm_a_start),
        cmocka_unit_test(test_smaller_bounds_do_not_keep_a_shard_from_starting),
        cmocka_unit_test(test_same_machine_on_rocksdb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
