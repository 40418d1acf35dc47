/* When the feature level rises by itself, as far as the servers and the calendar decide. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "cluster/meta/upgrade.h"
#include "tests/support/test.h"

#define HOUR_S UINT64_C(3600)
#define DAY_S WP_UPGRADE_DAY_S
#define TIME_FORMAT "%a %Y-%m-%d %H:%M:%S"
#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define CAIRO "EET-2EEST,M4.5.5/0,M10.5.4/24" /* Its clocks change on weekdays. */

static const char *const names[] = {"router-1", "gateway-1", "bridge-1"};
static struct wp_overview *overview;
static struct wp_upgrade_servers servers;

static void report(const char *name, uint32_t level, uint64_t uptime_s)
{
    Wp__Health health = WP__HEALTH__INIT;
    health.level = level;
    health.uptime_s = uptime_s;
    wp_health_reports_put(&overview->health, name, &health, 1);
    wp_upgrade_servers_check(overview, &servers);
}

static void report_all(uint64_t uptime_s)
{
    for (size_t i = 0; i < 3; i++) {
        report(names[i], WP_FEATURE_LEVEL_MAX, uptime_s);
    }
}

static void zone_set(const char *zone)
{
    assert_int_equal(setenv("TZ", zone, 1), 0);
    tzset();
}

/* One server of each kind is connected, and has run this release for a day. */
static int set_up(void **)
{
    overview = wp_overview_create(0);
    overview->node_count = overview->gateway_count = 1;
    overview->nodes[0] = (struct wp_overview_node){.name = "router-1", .reachable = true};
    overview->gateways[0] = (struct wp_roster_gateway){.name = "gateway-1"};
    overview->gateway_links[0].connected = true;
    wp_bridges_note(&overview->bridges, "bridge-1", true, "", 1);
    report_all(DAY_S);
    zone_set("UTC0");
    return 0;
}

static int tear_down(void **)
{
    free(overview);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static const char *waited_for(void)
{
    static char text[128];
    size_t used = 0;
    text[0] = '\0';
    wp_upgrade_servers_check(overview, &servers);
    for (uint32_t i = 0; i < servers.count; i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s", i ? ", " : "",
            servers.waited_for[i].name, servers.waited_for[i].is_absent ? " absent" : "");
    }
    return text;
}

/* Both times are in UTC. */
static const char *rise_after(const char *now)
{
    static char text[32];
    struct tm parts = {};
    assert_non_null(strptime(now, TIME_FORMAT, &parts));
    time_t rise = (time_t)wp_upgrade_time_s(&servers, (uint64_t)timegm(&parts));
    assert_true(strftime(text, sizeof text, TIME_FORMAT, gmtime_r(&rise, &parts)) > 0);
    return text;
}

TEST(a_server_of_the_previous_release_is_waited_for)
{
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(waited_for(), "");
        report(names[i], 0, 0); /* Release 0.6.0 reports neither. */
        assert_string_equal(waited_for(), names[i]);
        wp_health_reports_put(&overview->health, names[i], NULL, 1); /* A bridge of it reports only faults. */
        assert_string_equal(waited_for(), names[i]);
        report(names[i], WP_FEATURE_LEVEL_MAX + 1, DAY_S);
    }
}

TEST(an_absent_server_is_waited_for_until_it_is_removed)
{
    overview->nodes[0].reachable = overview->gateway_links[0].connected = false;
    overview->nodes[0].state = WP_NODE_DRAINING;
    overview->bridges.rows[0].state = WP_BRIDGE_UNKNOWN;
    assert_string_equal(waited_for(), "router-1 absent, gateway-1 absent, bridge-1 absent");

    overview->nodes[0].state = WP_NODE_REMOVED;
    overview->gateways[0].revoked = true;
    assert_string_equal(waited_for(), "bridge-1 absent");
}

TEST(the_level_rises_in_the_hour_from_10_on_a_weekday)
{
    assert_string_equal(rise_after("Tue 2027-01-12 09:59:59"), "Tue 2027-01-12 10:00:00");
    assert_string_equal(rise_after("Tue 2027-01-12 10:00:00"), "Tue 2027-01-12 10:00:00");
    assert_string_equal(rise_after("Tue 2027-01-12 10:59:59"), "Tue 2027-01-12 10:59:59");
    assert_string_equal(rise_after("Tue 2027-01-12 11:00:00"), "Wed 2027-01-13 10:00:00");
    assert_string_equal(rise_after("Fri 2027-01-15 11:00:00"), "Mon 2027-01-18 10:00:00");
    assert_string_equal(rise_after("Sat 2027-01-16 10:30:00"), "Mon 2027-01-18 10:00:00");
    assert_string_equal(rise_after("Sun 2027-01-17 10:30:00"), "Mon 2027-01-18 10:00:00");
    assert_string_equal(rise_after("Fri 2027-12-31 23:59:59"), "Mon 2028-01-03 10:00:00");
}

TEST(a_restart_of_any_server_begins_the_day_again)
{
    for (size_t i = 0; i < 3; i++) {
        report_all(3 * DAY_S);
        report(names[i], WP_FEATURE_LEVEL_MAX, 0);
        assert_string_equal(rise_after("Tue 2027-01-12 10:15:00"), "Wed 2027-01-13 10:15:00");
        assert_string_equal(rise_after("Thu 2027-01-14 11:00:00"), "Mon 2027-01-18 10:00:00");
        report(names[i], WP_FEATURE_LEVEL_MAX, DAY_S - 1);
        assert_string_equal(rise_after("Tue 2027-01-12 10:15:00"), "Tue 2027-01-12 10:15:01");
        assert_string_equal(rise_after("Tue 2027-01-12 10:59:59"), "Wed 2027-01-13 10:00:00");
    }
}

TEST(the_hour_and_the_weekday_are_local)
{
    zone_set("NZST-12");
    assert_string_equal(rise_after("Fri 2027-01-15 10:00:00"), "Sun 2027-01-17 22:00:00");
    zone_set("IST-5:30");
    assert_string_equal(rise_after("Tue 2027-01-12 00:00:00"), "Tue 2027-01-12 04:30:00");
}

TEST(the_hour_follows_daylight_saving_time)
{
    zone_set(BERLIN);
    assert_string_equal(rise_after("Fri 2027-03-26 09:30:00"), "Fri 2027-03-26 09:30:00");
    assert_string_equal(rise_after("Fri 2027-03-26 10:00:00"), "Mon 2027-03-29 08:00:00");
    assert_string_equal(rise_after("Fri 2027-10-29 09:00:00"), "Mon 2027-11-01 09:00:00");

    /* The day without a restart has 24 hours, however many the calendar's has. */
    zone_set(CAIRO);
    report_all(0);
    assert_string_equal(rise_after("Thu 2027-04-29 07:30:00"), "Fri 2027-04-30 07:30:00");
    assert_string_equal(rise_after("Thu 2027-04-29 08:30:00"), "Mon 2027-05-03 07:00:00");
    assert_string_equal(rise_after("Thu 2027-10-28 07:30:00"), "Fri 2027-10-29 08:00:00");
}

TEST(waiting_for_a_server_or_device_is_overdue_after_two_days)
{
    for (uint64_t uptime_s = 2 * DAY_S - 1; uptime_s <= 2 * DAY_S; uptime_s++) {
        report_all(HOUR_S);
        report("router-1", WP_FEATURE_LEVEL_MAX, uptime_s);
        assert_false(wp_upgrade_is_overdue(&servers, false));
        assert_int_equal(wp_upgrade_is_overdue(&servers, true), uptime_s == 2 * DAY_S);
        report("bridge-1", 0, 0);
        assert_int_equal(wp_upgrade_is_overdue(&servers, false), uptime_s == 2 * DAY_S);
    }
}

TEST(waiting_for_a_server_that_keeps_restarting_is_overdue_after_a_week)
{
    report_all(HOUR_S);
    report("router-1", WP_FEATURE_LEVEL_MAX, 7 * DAY_S - 1);
    assert_false(wp_upgrade_is_overdue(&servers, false));
    report("router-1", WP_FEATURE_LEVEL_MAX, 7 * DAY_S);
    assert_true(wp_upgrade_is_overdue(&servers, false));
}
