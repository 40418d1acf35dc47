/* From a machine's metrics to the alarms and warnings of the status, in simulated time. */
#include <stdlib.h>
#include <string.h>

#include "base/metric.h"
#include "cluster/meta/overview.h"
#include "tests/support/test.h"

#define HOUR_S UINT64_C(3600)
#define DAY_S (24 * HOUR_S)
#define BIT(check) (UINT64_C(1) << WP_HEALTH_##check)

static struct wp_health health;
static uint64_t now_s;

static int reset(void **state)
{
    (void)state;
    health = (struct wp_health){0};
    memset(wp_metric_values, 0, sizeof wp_metric_values);
    now_s = 1800000000;
    return 0;
}

TEST_FIXTURE(reset, reset);

static uint64_t failed_after(uint64_t seconds)
{
    for (uint64_t end_s = now_s + seconds; now_s < end_s;) {
        now_s += 5;
        wp_health_tick(&health, now_s * 1000, now_s);
    }
    return wp_health_own().failed;
}

TEST(an_idle_playground_passes_for_days)
{
    assert_int_equal(failed_after(2 * DAY_S), 0);
}

TEST(a_new_router_has_time_for_its_first_backup_and_archive)
{
    health.expects_timers = true;
    assert_int_equal(failed_after(HOUR_S), 0);
    assert_int_equal(failed_after(60), BIT(BACKUP_OVERDUE));
    assert_int_equal(failed_after(HOUR_S), BIT(BACKUP_OVERDUE) | BIT(ARCHIVE_SILENT));
    wp_metric_set(WP_M_BACKUP_TIME, now_s);
    wp_metric_set(WP_M_ARCHIVE_TIME, now_s);
    assert_int_equal(failed_after(13 * HOUR_S), 0);
    assert_int_equal(failed_after(13 * HOUR_S), BIT(ARCHIVE_SILENT));
    now_s += 2 * HOUR_S;
    health = (struct wp_health){0}; /* A restart hides neither. */
    assert_int_equal(failed_after(5), BIT(BACKUP_OVERDUE) | BIT(ARCHIVE_SILENT));
}

TEST(the_collector_has_time_to_find_a_router_that_was_off)
{
    wp_metric_set(WP_M_COLLECTOR_TIME, now_s - DAY_S);
    assert_int_equal(failed_after(100), 0);
    assert_int_equal(failed_after(30), BIT(JOURNAL_SILENT));
    wp_metric_set(WP_M_COLLECTOR_TIME, now_s);
    assert_int_equal(failed_after(1800), 0);
}

TEST(a_certificate_is_expiring_and_then_expired)
{
    wp_metric_set(WP_M_BRIDGE_EXPIRES, now_s + 14 * DAY_S + 10);
    assert_int_equal(failed_after(5), 0);
    assert_int_equal(failed_after(10), BIT(CERTIFICATE_EXPIRING));
    now_s += 14 * DAY_S;
    assert_int_equal(failed_after(5), BIT(CERTIFICATE_EXPIRED));
}

TEST(an_event_is_shown_for_its_window)
{
    wp_metric_add(WP_M_PAGES_RETURNED, 1);
    assert_int_equal(failed_after(5), BIT(PAGE_RETURNED));
    assert_int_equal(failed_after(275), BIT(PAGE_RETURNED));
    assert_int_equal(failed_after(25), 0);
}

TEST(the_few_refusals_of_a_restart_are_no_warning)
{
    for (unsigned minute = 0; minute < 12; minute++) {
        wp_metric_add(WP_M_FABRIC_REFUSED, 1);
        assert_int_equal(failed_after(60), minute < 10 ? 0 : BIT(PEER_REFUSED));
    }
}

TEST(a_disk_is_slow_while_over_one_percent_of_its_writes_are)
{
    for (unsigned slow = 1; slow <= 2; slow++) {
        for (unsigned i = 0; i < 1000; i++) {
            wp_metric_observe_us(WP_H_LOG_SYNC, i % 100 < slow ? 60000 : 50000);
            (void)failed_after(i % 100 == 99 ? 60 : 0);
        }
        assert_int_equal(wp_health_own().failed, slow == 2 ? BIT(DISK_SLOW) : 0);
    }
    assert_int_equal(failed_after(120), 0);
}

TEST(an_overdue_upgrade_is_an_alarm_after_ten_minutes)
{
    wp_metric_set(WP_M_UPGRADE_OVERDUE, 1);
    assert_int_equal(failed_after(600), 0);
    assert_int_equal(failed_after(5), BIT(UPGRADE_OVERDUE));
}

TEST(machines_share_one_alarm_which_leaves_the_cluster_safe)
{
    static struct wp_judgement judgement;
    struct wp_overview *overview = wp_overview_create(0);
    Wp__Health report = WP__HEALTH__INIT;
    report.failed = BIT(CERTIFICATE_EXPIRING);
    report.expires_s = now_s;
    wp_health_reports_put(&overview->health, "g2", &report, 1);
    report.failed |= BIT(BACKPRESSURE) | UINT64_C(1) << 63; /* A check of a later release. */
    report.expires_s = UINT64_MAX;
    wp_health_reports_put(&overview->health, "g1", &report, 2);
    wp_overview_judge(overview, &judgement);
    assert_true(judgement.safe);
    assert_string_equal(
        judgement.summary, "on g1, g2, a TLS certificate expires within 14 days (2027-01-15 08:00 UTC)");
    assert_int_equal(judgement.warning_count, 1);
    assert_string_equal(wp_alarm_word(judgement.warnings[0].kind), "backpressure");

    wp_health_reports_expire(&overview->health, WP_HEALTH_FRESH_MS + 2);
    assert_int_equal(overview->health.count, 1);
    wp_health_reports_put(&overview->health, "g1", NULL, 3);
    assert_int_equal(overview->health.count, 0);
    free(overview);
}
