/* What the helpdesk role may do to integrations and alarms, with and without management.helpdesk_powers.
 * test_router_devices.c has its wipes. */
#include <string.h>

#include "base/error.h"
#include "cluster/meta/sync_status.h"
#include "router/admin/meta.h"
#include "tests/support/test.h"
#include "tests/unit/router/router_fixture.h"

#define KEY "{\"key\":\"6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e5f\",\"grace_s\":1}"

static struct router router;

static void as_admin(int status, const char *method, const char *path, const char *body)
{
    json_decref(router_request(&router, status, method, path, body));
}

/* Returns the status, or 0 if the answer is a refusal that names the setting and `power`. */
static int as_desk(const char *power, const char *method, const char *path, const char *body)
{
    struct wp_buffer out = WP_BUFFER_INIT;
    const struct wp_management_request request = {.method = method,
        .path = path,
        .body = wp_text_slice(body),
        .actor = "maria(wardpost-console)",
        .role = WP_OPERATOR_HELPDESK};
    int status = wp_admin_handle(router.admin, &request, &out);
    assert_int_equal(wp_buffer_append(&out, "", 1), WP_OK);
    const char *text = (const char *)out.data;
    bool refused = status == 409 && strstr(text, "\"denied\"") && strstr(text, "administrator") &&
                   strstr(text, "management.helpdesk_powers") && strstr(text, power);
    wp_buffer_free(&out);
    return refused ? 0 : status;
}

static int up(void **state)
{
    (void)state;
    char secret[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "lab", "lis", secret);
    return 0;
}

static int down(void **state)
{
    (void)state;
    router_down(&router);
    router_fini(&router);
    return 0;
}

TEST_FIXTURE(up, down);

TEST(test_an_integration_is_changed_only_with_the_power)
{
    static const struct {
        const char *method, *path, *body;
        int status; /* With the power. */
    } changes[] = {
        {"POST", "/v1/users/lab/devices", "{\"device\":\"mine\"}", 201},
        {"POST", "/v1/users/lab/rules", "{}", 200},
        {"POST", "/v1/users/lab/devices/lis/lock", "", 200},
        {"POST", "/v1/users/lab/devices/lis/unlock", "", 200},
        {"POST", "/v1/users/lab/devices/lis/release", "", 200},
        {"DELETE", "/v1/users/lab/devices/lis", "", 200},
        {"POST", "/v1/users/lab/grants", "{}", 400},
        {"POST", "/v1/users/lab/directory", KEY, 409},
        {"POST", "/v1/users/lab/suspend", KEY, 409},
        {"POST", "/v1/users/lab/resume", KEY, 409},
        {"POST", "/v1/users/lab/expire", KEY, 409},
        {"POST", "/v1/users/lab/deactivate", "", 200},
        {"POST", "/v1/users/lab/reuse", "", 200},
    };
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        router.admin->config.helpdesk = (struct wp_helpdesk_powers){.wipe = true, .alarms = true};
        assert_int_equal(as_desk("secrets", changes[i].method, changes[i].path, changes[i].body), 0);
        router.admin->config.helpdesk = (struct wp_helpdesk_powers){.secrets = true};
        assert_int_equal(
            as_desk("secrets", changes[i].method, changes[i].path, changes[i].body), changes[i].status);
    }
}

/* A link would turn it into a person, which takes its name and ends its watch. */
TEST(test_an_integration_without_a_device_is_still_one)
{
    as_admin(200, "DELETE", "/v1/users/lab/devices/lis", NULL);
    as_admin(201, "POST", "/v1/users", "{\"user\":\"watched\"}");
    as_admin(200, "POST", "/v1/users/watched/watch", "{\"silence_max_s\":60}");
    as_admin(201, "POST", "/v1/users", "{\"user\":\"limited\"}");
    as_admin(200, "POST", "/v1/users/limited/rules", "{\"per_minute\":5}");
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/lab/grants", "{}"), 0);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/watched/grants", "{}"), 0);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/limited/grants", "{}"), 0);
}

TEST(test_a_new_name_is_managed_but_gets_no_secret)
{
    assert_int_equal(as_desk("secrets", "POST", "/v1/users", "{\"user\":\"ann\"}"), 201);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/ann/devices", "{\"device\":\"mine\"}"), 0);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/ann/deactivate", ""), 200);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/ann/reuse", ""), 200);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/nobody/deactivate", ""), 404);
    assert_int_equal(as_desk("secrets", "GET", "/v1/users/lab/devices", ""), 200);
    assert_int_equal(as_desk("secrets", "POST", "/v1/users/lab/profile", "{\"name\":\"Lab\"}"), 200);
}

TEST(test_a_watch_is_started_but_not_changed)
{
    const char *path = "/v1/users/lab/watch";
    router.admin->config.helpdesk = (struct wp_helpdesk_powers){.wipe = true, .secrets = true};
    assert_int_equal(as_desk("alarms", "POST", path, "{\"silence_max_s\":60}"), 200);
    assert_int_equal(as_desk("alarms", "POST", path, "{\"silence_max_s\":60}"), 200);
    assert_int_equal(as_desk("alarms", "POST", path, "{\"silence_max_s\":59}"), 0);
    assert_int_equal(as_desk("alarms", "POST", path, "{\"silence_max_s\":0}"), 0);
    router.admin->config.helpdesk = (struct wp_helpdesk_powers){.alarms = true};
    assert_int_equal(as_desk("alarms", "POST", path, "{\"silence_max_s\":0}"), 200);
}

static bool has_failed(const char *key)
{
    struct wp_roster *roster = NULL;
    assert_int_equal(admin_roster_get(router.admin, &roster), WP_OK);
    bool failed = wp_sync_status_read(roster, key).failed;
    wp_roster_release(&roster);
    return failed;
}

static void reports_check(const char *path, const char *key)
{
    const char *ok = "{\"result\":\"ok\"}";
    const char *stopped = "{\"result\":\"stopped\"}";
    router.admin->config.helpdesk = (struct wp_helpdesk_powers){.wipe = true, .secrets = true};

    /* A sync that only ever runs with this role is noticed. */
    assert_int_equal(as_desk("alarms", "POST", path, ok), 0);
    assert_true(has_failed(key));

    /* A refused success raises no false alarm, but its problems are not lost. */
    as_admin(200, "POST", path, ok);
    assert_int_equal(as_desk("alarms", "POST", path, ok), 0);
    assert_false(has_failed(key));
    assert_int_equal(as_desk("alarms", "POST", path, "{\"result\":\"ok\",\"problems\":1}"), 0);
    assert_true(has_failed(key));

    as_admin(200, "POST", path, ok);
    assert_int_equal(as_desk("alarms", "POST", path, "{\"result\":\"failed\"}"), 200);
    assert_int_equal(as_desk("alarms", "POST", path, ok), 0);
    assert_int_equal(as_desk("alarms", "POST", path, stopped), 0);
    assert_true(has_failed(key));

    router.admin->config.helpdesk = (struct wp_helpdesk_powers){.alarms = true};
    assert_int_equal(as_desk("alarms", "POST", path, stopped), 200);
    assert_false(has_failed(key));
}

TEST(test_a_report_raises_a_sync_alarm_but_ends_none)
{
    reports_check("/v1/directory/status", WP_SYNC_STATUS_KEY);
    reports_check("/v1/schedules/status", WP_SCHEDULES_STATUS_KEY);
}
