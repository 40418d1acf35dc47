/* How many signatures a message to a team costs its sender. The members exist only as keys.
 *
 * The team has 20 members, in parts of two. With a number as its argument, which `make bench-signing` gives
 * it, the program takes that many members and parts of the real size. */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "tests/support/secure_fixture.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

#define MEMBERS_MAX 5000U

static unsigned member_count = 20;
static unsigned parts_max = 2;

static struct rig_device *ann;
static unsigned signatures, parts, keys, held_keys;

/* The members, and then the team's cover. */
static struct member {
    char name[16];
    struct wp_buffer devices; /* The answer to the RPC. */
} members[MEMBERS_MAX + 1];

typeof(crypto_sign_detached) __real_crypto_sign_detached, __wrap_crypto_sign_detached;

int __wrap_crypto_sign_detached(unsigned char *signature, unsigned long long *signature_size,
    const unsigned char *text, unsigned long long size, const unsigned char *key)
{
    signatures++;
    return __real_crypto_sign_detached(signature, signature_size, text, size, key);
}

static void member_enrol(struct member *member)
{
    uint64_t cluster_id = ann->identity.link.cluster_id;
    struct wp_sign_key grant;
    struct wp_device_keys own;
    uint8_t secret[WP_KEY_SIZE];
    struct wp_buffer bytes = WP_BUFFER_INIT;
    Wp__Chain chain = *ann->chain;
    Wp__DeviceKeys device = WP__DEVICE_KEYS__INIT;
    Wp__Devices devices = WP__DEVICES__INIT;
    wp_arena_reset(&rig->arena);
    wp_sign_key_make(&grant);
    wp_device_keys_make(&own);
    assert_int_equal(
        wp_grant_sign(&rig->issuer, cluster_id, member->name, grant.public_key, rig->now_ms, &bytes), WP_OK);
    chain.grant = signed_take(&bytes, &rig->arena);
    assert_int_equal(
        wp_device_sign(&grant, cluster_id, member->name, "phone", &own, rig->now_ms, &bytes), WP_OK);
    chain.device = signed_take(&bytes, &rig->arena);
    assert_int_equal(wp_prekey_make(&own, 1, rig->now_ms, secret, &bytes), WP_OK);
    device.prekey = signed_take(&bytes, &rig->arena);
    device.chain = &chain;
    devices.person = true;
    devices.devices = (Wp__DeviceKeys *[]){&device};
    devices.n_devices = 1;
    member->devices.size = 0;
    assert_int_equal(wp_pack(&devices.base, &member->devices), WP_OK);
    wp_buffer_free(&bytes);
}

static int team_answer(struct wp_buffer *out)
{
    static char *names[MEMBERS_MAX];
    Wp__Team team = WP__TEAM__INIT;
    for (unsigned i = 0; i < member_count; i++) {
        names[i] = members[i].name;
    }
    team.members = names;
    team.n_members = member_count;
    return wp_pack(&team.base, out);
}

static int plan_answer(const Wp__PlanAsk *ask, struct wp_buffer *out)
{
    char *cover = members[member_count].name;
    Wp__Plan plan = WP__PLAN__INIT;
    plan.people = plan.next = &cover;
    plan.n_people = ask->step;
    plan.n_next = !ask->step;
    return wp_pack(&plan.base, out);
}

static int answer(struct rig *unused, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)unused;
    if (strcmp(method, "team") == 0) {
        return team_answer(out);
    }
    if (strcmp(method, "plan") == 0) {
        return plan_answer(agent_unpack(&wp__plan_ask__descriptor, question), out);
    }
    if (strcmp(method, "devices") == 0) {
        const Wp__DevicesAsk *ask = agent_unpack(&wp__devices_ask__descriptor, question);
        if (ask->user[0] == 'm') {
            const struct wp_buffer *devices = &members[strtoul(ask->user + 1, NULL, 10)].devices;
            return wp_buffer_append(out, devices->data, devices->size);
        }
    }
    return RIG_PASS;
}

static void part_count(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    (void)from;
    if (publish->to_team) {
        parts++;
        keys += (unsigned)sealed->n_parts;
        held_keys += (unsigned)sealed->n_held;
    }
}

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    rig->parts_max = parts_max;
    rig_add(rig, "ann", "tablet"); /* It gets a copy of each message. */
    ann = rig_add(rig, "ann", "phone");
    for (unsigned i = 0; i <= member_count; i++) {
        (void)snprintf(members[i].name, sizeof members[i].name, "m%04u", i);
        member_enrol(&members[i]);
    }
    rig->answer = answer;
    rig->accept = part_count;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= member_count; i++) {
        wp_buffer_free(&members[i].devices);
    }
    rig_destroy(rig);
    return 0;
}

TEST_FIXTURE(setup, teardown);

static void team_write(const char *lane)
{
    signatures = parts = keys = held_keys = 0;
    rig_write(ann, "#" RIG_TEAM, lane, "see bed 4");
    printf("%s: members %u, parts %u, held key parts %u, signatures %u\n", lane, keys, parts, held_keys,
        signatures);
    assert_int_equal(keys, member_count);
    assert_true(parts > 1);
}

TEST(each_routine_message_is_signed_once)
{
    for (int i = 0; i < 2; i++) { /* The first one also starts the sessions. */
        team_write("routine");
        assert_int_equal(signatures, 1);
    }
}

TEST(a_stat_with_held_parts_is_signed_once)
{
    team_write("stat");
    assert_int_equal(held_keys, 1);
    assert_int_equal(signatures, 1);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        member_count = (unsigned)strtoul(argv[1], NULL, 10);
        parts_max = 0;
    }
    return member_count > MEMBERS_MAX || tests_run();
}
