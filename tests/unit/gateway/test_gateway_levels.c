/* What a gateway does at the two feature levels that it serves at, and when the level rises. */
#include "base/error.h"
#include "gateway/mqtt/refusal.h"
#include "gateway/relay/gateway_internal.h"
#include "tests/support/test.h"
#include "tests/unit/gateway/gateway_rig.h"

#define TEAM_EPOCH 7U
#define UNNAMED 0U /* The level in a token of release 0.6.0. */

static struct rig *rig;

static int set_up(void **)
{
    rig = rig_create(&(struct rig_options){.feature_level = WP_FEATURE_LEVEL_FLOOR});
    return 0;
}

static int tear_down(void **)
{
    rig_destroy(&rig);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void level_raise(void)
{
    rig->router.feature_level = WP_FEATURE_LEVEL_MAX;
    rig_map_send(&rig->router);
    RIG_UNTIL(rig, wp_routing_level(rig->gateway->routing) == WP_FEATURE_LEVEL_MAX);
}

static void assert_served(struct rig_client *client)
{
    rig_client_send(client, &(struct wp_mqtt_packet){.type = WP_MQTT_PINGREQ});
    rig_client_expect(client, WP_MQTT_PINGRESP);
}

/* Returns the packet's reason string. */
static struct wp_slice version_refusal_expect(struct rig_client *client, enum wp_mqtt_type type)
{
    const struct wp_mqtt_packet packet = rig_client_expect(client, type);
    assert_true(packet.properties.user_count > 0);
    assert_true(wp_slice_equal(packet.properties.user[0].name, wp_text_slice("wp-error")));
    assert_true(wp_slice_equal(packet.properties.user[0].value, wp_text_slice("version")));
    rig_client_expect_closed(client);
    rig_client_close(&client);
    return packet.properties.reason_string;
}

TEST(a_rising_level_ends_only_the_sessions_of_clients_that_lack_it)
{
    struct rig_client *old = rig_person_attach(rig, "ann/phone", UNNAMED);
    struct rig_client *served[] = {rig_person_attach(rig, "bob/phone", WP_FEATURE_LEVEL_MAX),
        rig_person_attach(rig, "cat/phone", WP_FEATURE_LEVEL_MAX + 1),
        rig_client_attach(rig, WP_MQTT_5, "lab/main")};
    rig_pass(rig, 300);
    assert_served(old);

    level_raise();
    const struct wp_slice reason = version_refusal_expect(old, WP_MQTT_DISCONNECT);
    assert_true(wp_slice_equal(reason, wp_text_slice(WP_REFUSAL_TOO_OLD)));
    RIG_UNTIL(rig, rig->router.detach_count == 1);
    for (size_t i = 0; i < 3; i++) {
        assert_served(served[i]);
        rig_client_close(&served[i]);
    }
}

TEST(a_client_that_is_admitted_while_the_level_rises_is_disconnected_too)
{
    rig->router.hold_attach = true;
    struct rig_client *old = rig_person_connect(rig, "ann/phone", UNNAMED);
    RIG_UNTIL(rig, rig->router.held_attach);
    level_raise();
    rig_attach_release(rig);
    rig_client_expect(old, WP_MQTT_CONNACK);
    version_refusal_expect(old, WP_MQTT_DISCONNECT);
}

TEST(a_routers_refusal_reaches_the_client_as_version)
{
    struct rig_client *kicked = rig_person_attach(rig, "ann/phone", UNNAMED);
    struct rig_client *resumed = rig_person_attach(rig, "bob/phone", UNNAMED);
    rig_kick(rig, "ann", WP_E_VERSION);
    version_refusal_expect(kicked, WP_MQTT_DISCONNECT);

    rig->router.attach_answer = WP_E_VERSION;
    rig_router_stop(rig);
    rig_router_start(rig);
    version_refusal_expect(resumed, WP_MQTT_DISCONNECT);

    const struct wp_slice reason =
        version_refusal_expect(rig_person_connect(rig, "cat/phone", UNNAMED), WP_MQTT_CONNACK);
    assert_true(wp_slice_equal(reason, wp_text_slice(WP_REFUSAL_TOO_OLD)));
}

TEST(a_copy_names_its_teams_epoch)
{
    /* The member has the team's name, so that both are on one shard, as the rig requires. */
    char *members[] = {wp_lend_text("icu")};
    uint8_t packed[64];
    Wp__Team team = WP__TEAM__INIT;
    team.members = members;
    team.n_members = 1;
    team.epoch = TEAM_EPOCH;
    rig->router.team = wp_slice(packed, wp__team__pack(&team, packed));
    rig->router.silent = true;

    struct rig_client *lab = rig_client_attach(rig, WP_MQTT_5, "lab/main");
    struct wp_mqtt_packet page = rig_publish_packet("wp/v1/team/icu/urgent", 1, "K 6.1");
    rig_client_send(lab, &page);
    RIG_UNTIL(rig, rig->router.submit_count == 1);
    rig_answer(&rig->router, 0, WP_E_NOT_SEALED);
    RIG_UNTIL(rig, rig->router.submit_count == 2);
    assert_int_equal(rig->router.submits[1].team_epoch, TEAM_EPOCH);
    rig_client_close(&lab);
}

TEST(a_report_says_that_it_corrects)
{
    struct rig_client *lab = rig_client_attach(rig, WP_MQTT_5, "lab/main");
    struct wp_mqtt_user_property user[] = {{wp_text_slice("wp-link"), wp_text_slice("F1")},
        {wp_text_slice("wp-link-corrects"), wp_text_slice("1")}};
    struct wp_mqtt_packet page = rig_publish_packet("wp/v1/to/lab/stat", 1, "K 2.4");
    page.properties.present |= 1U << WP_MQTT_P_USER_PROPERTY;
    page.properties.user = user;
    page.properties.user_count = 2;
    rig_client_send(lab, &page);
    RIG_UNTIL(rig, rig->router.submit_count == 1);
    assert_true(rig->router.submits[0].link_corrects);
    rig_client_close(&lab);
}
