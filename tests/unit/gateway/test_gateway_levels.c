/* What a gateway leaves out while the cluster is below a feature level. A router of an earlier release
 * refuses an envelope with a field that it does not know, so such a field would lose pages in an upgrade. */
#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/gateway/gateway_rig.h"

#define TEAM_EPOCH 7U

/* Returns the team's epoch in the copy that the gateway makes of a system's page to a team. */
static uint64_t copied_team_epoch(uint32_t level)
{
    /* The member has the team's name, so that both are on one shard, as the rig requires. */
    char member[] = "icu";
    char *members[] = {member};
    uint8_t packed[64];
    Wp__Team team = WP__TEAM__INIT;
    team.members = members;
    team.n_members = 1;
    team.epoch = TEAM_EPOCH;

    struct rig *rig = rig_create(&(struct rig_options){.no_router = true});
    rig->router.feature_level = level;
    rig->router.team = wp_slice(packed, wp__team__pack(&team, packed));
    rig->router.silent = true;
    rig_router_start(rig);
    char why[200];
    RIG_UNTIL(rig, wp_routing_ready(wp_gateway_routing(rig->gateway), why, sizeof why));

    struct rig_client *lab = rig_client_attach(rig, WP_MQTT_5, "lab/main");
    struct wp_mqtt_packet page = rig_publish_packet("wp/v1/team/icu/urgent", 1, "K 6.1");
    rig_client_send(lab, &page);
    RIG_UNTIL(rig, rig->router.submit_count == 1);
    rig_answer(&rig->router, 0, WP_E_NOT_SEALED);
    RIG_UNTIL(rig, rig->router.submit_count == 2);

    uint64_t epoch = rig->router.submits[1].team_epoch;
    rig_client_close(&lab);
    rig_destroy(&rig);
    return epoch;
}

TEST(a_copy_names_its_teams_epoch_only_from_level_5)
{
    assert_int_equal(copied_team_epoch(4), 0);
    assert_int_equal(copied_team_epoch(5), TEAM_EPOCH);
}

static bool submits_link_corrects(uint32_t level)
{
    struct rig *rig = rig_create(&(struct rig_options){.no_router = true});
    rig->router.feature_level = level;
    rig->router.silent = true;
    rig_router_start(rig);
    char why[200];
    RIG_UNTIL(rig, wp_routing_ready(wp_gateway_routing(rig->gateway), why, sizeof why));

    struct rig_client *lab = rig_client_attach(rig, WP_MQTT_5, "lab/main");
    struct wp_mqtt_user_property user[] = {{wp_text_slice("wp-link"), wp_text_slice("F1")},
        {wp_text_slice("wp-link-corrects"), wp_text_slice("1")}};
    struct wp_mqtt_packet page = rig_publish_packet("wp/v1/to/lab/stat", 1, "K 2.4");
    page.properties.present |= 1U << WP_MQTT_P_USER_PROPERTY;
    page.properties.user = user;
    page.properties.user_count = 2;
    rig_client_send(lab, &page);
    RIG_UNTIL(rig, rig->router.submit_count == 1);

    bool corrects = rig->router.submits[0].link_corrects;
    rig_client_close(&lab);
    rig_destroy(&rig);
    return corrects;
}

TEST(a_report_says_that_it_corrects_only_from_level_6)
{
    assert_false(submits_link_corrects(5));
    assert_true(submits_link_corrects(6));
}
