/* What a device believes about a colleague's shift devices and mailbox keys. */
#include <sodium.h>

#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "proto/crypto/mailbox.h"
#include "tests/unit/client/agent_fixture.h"

#define HOUR_MS UINT64_C(3600000)
#define SHIFT_MS (13 * HOUR_MS)

static struct wp_core *core;
static struct wp_arena arena;

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    core = rig_add(rig, "omar", "phone")->core;
    core->policy.history_hours = 72;
    core->policy.shift_hours = 13;
    wp_arena_init(&arena, 16U << 20);
    return 0;
}

static int teardown(void **state)
{
    wp_arena_fini(&arena);
    return agent_teardown(state);
}

TEST_FIXTURE(setup, teardown);

/* Frees `packed`. */
static void *decoded(const ProtobufCMessageDescriptor *type, struct wp_buffer *packed)
{
    ProtobufCMessage *message;
    assert_int_equal(wp_schema_decode(type, wp_slice(packed->data, packed->size), &arena, &message), WP_OK);
    wp_buffer_free(packed);
    return message;
}

/* A new device of Noor's, which comes with a mailbox key of this time. */
static Wp__Chain *chain_make(const char *name, uint64_t shift_ms)
{
    uint64_t cluster_id = core->identity.link->cluster_id;
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_device_keys keys;
    struct wp_sign_key grant;
    Wp__Grant body = WP__GRANT__INIT;
    Wp__Chain *chain = wp_arena_alloc(&arena, sizeof *chain);
    wp__chain__init(chain);
    wp_device_keys_make(&keys);
    wp_sign_key_make(&grant);
    body.created_ms = body.mailbox_key_ms = core->now_ms;
    body.expires_ms = core->now_ms + WP_GRANT_LIFE_MS;
    body.shift_ms = shift_ms;
    chain->issuer = rig->devices[0].chain->issuer;
    assert_int_equal(
        wp_grant_sign_body(&rig->issuer, cluster_id, "noor", grant.public_key, body, &packed), WP_OK);
    chain->grant = decoded(&wp__signed__descriptor, &packed);
    assert_int_equal(wp_device_sign(&grant, cluster_id, "noor", name, &keys, core->now_ms, &packed), WP_OK);
    chain->device = decoded(&wp__signed__descriptor, &packed);
    return chain;
}

static Wp__SignedMailboxKey *key_make(const char *user)
{
    static const uint8_t history_key[WP_HISTORY_KEY_SIZE] = {1};
    struct wp_buffer packed = WP_BUFFER_INIT;
    const struct wp_mailbox_issuer issuer = {&rig->issuer,
        wp_slice(rig->issuer_packed.data, rig->issuer_packed.size), history_key,
        core->identity.link->cluster_id};
    assert_int_equal(wp_mailbox_key_make(&issuer, user, core->now_ms, &packed), WP_OK);
    return decoded(&wp__signed_mailbox_key__descriptor, &packed);
}

static uint64_t id_of(const Wp__Chain *chain)
{
    return wp_certificate_key_id(wp_binary_slice(chain->device->body));
}

struct list {
    Wp__Chain *chains[2];
    Wp__SignedMailboxKey *key;
    uint64_t revoked;
};

/* Returns her contact, until the next call. */
static Wp__HomeContact *listed(struct list list)
{
    Wp__DeviceKeys keys[2] = {WP__DEVICE_KEYS__INIT, WP__DEVICE_KEYS__INIT};
    Wp__DeviceKeys *pointers[2] = {&keys[0], &keys[1]};
    Wp__Devices devices = WP__DEVICES__INIT;
    Wp__HomeContact *contact;
    devices.person = true;
    devices.devices = pointers;
    for (; devices.n_devices < 2 && list.chains[devices.n_devices]; devices.n_devices++) {
        keys[devices.n_devices].chain = list.chains[devices.n_devices];
    }
    devices.mailbox_key = list.key;
    devices.revoked = &list.revoked;
    devices.n_revoked = list.revoked != 0;
    wp_arena_reset(&core->arena);
    assert_int_equal(wp_contact_listed(core, "noor", &devices, NULL), WP_OK);
    assert_int_equal(wp_contact_load(core, "noor", &contact), WP_OK);
    return contact;
}

static void safety_get(const Wp__HomeContact *contact, char ret_safety[WP_SAFETY_SIZE])
{
    json_t *shown = wp_contact_json(core, contact);
    (void)snprintf(ret_safety, WP_SAFETY_SIZE, "%s", text_at(shown, "safety"));
    json_decref(shown);
}

static int sender_check(const Wp__Chain *chain)
{
    struct wp_sender sender;
    return wp_contact_sender(core, chain, "noor", "shared", &sender);
}

TEST(a_year_of_shifts_changes_no_safety_number_and_leaves_a_small_contact)
{
    char before[WP_SAFETY_SIZE], after[WP_SAFETY_SIZE];
    Wp__Chain *own = chain_make("phone", 0);
    safety_get(listed((struct list){.chains = {own}}), before);
    assert_true(before[0]);
    for (unsigned day = 0; day < 365; day++) {
        Wp__HomeContact *contact = listed((struct list){.chains = {own, chain_make("shared", SHIFT_MS)}});
        safety_get(contact, after);
        assert_string_equal(after, before);
        assert_false(contact->changed);
        assert_in_range(contact->n_devices, 2, 18);
        core->now_ms += 24 * HOUR_MS;
    }
}

TEST(a_shift_device_counts_as_a_change_unless_the_site_has_them)
{
    char before[WP_SAFETY_SIZE], after[WP_SAFETY_SIZE];
    core->policy.shift_hours = 0;
    Wp__Chain *own = chain_make("phone", 0);
    safety_get(listed((struct list){.chains = {own}}), before);
    Wp__HomeContact *contact = listed((struct list){.chains = {own, chain_make("shared", SHIFT_MS)}});
    safety_get(contact, after);
    assert_true(contact->changed);
    assert_string_not_equal(after, before);
}

TEST(a_retired_device_is_believed_and_a_revoked_one_is_not)
{
    Wp__Chain *retired = chain_make("shared", SHIFT_MS);
    listed((struct list){.chains = {retired}});
    core->now_ms += HOUR_MS;
    Wp__Chain *stolen = chain_make("shared", SHIFT_MS), *unseen = chain_make("shared", SHIFT_MS);
    Wp__HomeContact *contact = listed((struct list){.chains = {stolen}});
    assert_false(wp_device_counts(core, contact, contact->devices[0]));
    assert_true(wp_device_counts(core, contact, contact->devices[1]));
    listed((struct list){.revoked = id_of(stolen)});
    listed((struct list){.revoked = id_of(unseen)});
    assert_int_equal(sender_check(retired), WP_OK);
    assert_int_equal(sender_check(stolen), WP_E_UNTRUSTED);
    assert_int_equal(sender_check(unseen), WP_E_UNTRUSTED);
}

TEST(nothing_is_encrypted_for_an_ended_device_that_the_cluster_still_lists)
{
    Wp__Chain *chain = chain_make("shared", SHIFT_MS);
    core->now_ms += SHIFT_MS + HOUR_MS;
    Wp__HomeContact *contact = listed((struct list){.chains = {chain}});
    assert_false(wp_device_counts(core, contact, contact->devices[0]));
}

TEST(a_sender_never_returns_to_a_mailbox_key_that_a_phone_holds)
{
    Wp__SignedMailboxKey *first = key_make("noor");
    assert_int_equal(listed((struct list){.key = first})->mailbox_key.len, WP_KEY_SIZE);
    assert_int_equal(listed((struct list){.key = key_make("ida")})->mailbox_key.len, 0);
    assert_int_equal(listed((struct list){.key = first})->mailbox_key.len, WP_KEY_SIZE);
    core->now_ms += HOUR_MS;
    Wp__Chain *holder = chain_make("phone", 0);
    assert_int_equal(listed((struct list){.chains = {holder}, .key = first})->mailbox_key.len, 0);
    assert_int_equal(listed((struct list){.key = key_make("noor")})->mailbox_key.len, WP_KEY_SIZE);
    assert_int_equal(listed((struct list){.key = first})->mailbox_key.len, 0);
}
