/* The next steps of `cluster status` for five routers, of which a, b and c hold a shard without a leader. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/cluster/next_steps.h"
#include "ctl/pki/authority.h"
#include "tests/support/test.h"

#define START "systemctl start wardpost-router;"

static json_t *view_of(const char *a, const char *b, const char *c)
{
    return json_pack("{s:s, s:i, s:[{ssss}{ssss}{ssss}{ssss}{ssss}], s:[{s:[sss]}]}", "asked", "c",
        "replication", 3, "nodes", "node", "a", "condition", a, "node", "b", "condition", b, "node", "c",
        "condition", c, "node", "d", "condition", "up", "node", "e", "condition", "up", "shards", "wanted",
        "a", "b", "c");
}

/* Takes the view. */
static void assert_commands(json_t *view, const char *playground, const char *expected)
{
    char all[512] = "";
    json_t *steps = ctl_next_steps(view, playground);
    for (size_t i = 0, used = 0; i < json_array_size(steps); i++) {
        const char *command = json_string_value(json_object_get(json_array_get(steps, i), "command"));
        used += (size_t)snprintf(all + used, sizeof all - used, "%s;", command);
    }
    assert_string_equal(all, expected);
    json_decref(steps);
    json_decref(view);
}

TEST(test_the_majority_of_each_shard_decides)
{
    assert_commands(view_of("up", "up", "up"), NULL, "");
    assert_commands(view_of("down", "up", "up"), NULL, START);
    assert_commands(view_of("emptied", "up", "up"), NULL, "wardpostctl cluster await-safe;");
    assert_commands(view_of("emptied", "down", "up"), NULL, START "wardpostctl cluster recover --lost a,b;");
    assert_commands(view_of("emptied", "emptied", "up"), NULL, "wardpostctl cluster recover --lost a,b;");
    assert_commands(view_of("emptied", "emptied", "emptied"), NULL,
        "wardpostctl cluster recover --backup FILE --lost a,b,c;");
}

TEST(test_a_reboot_is_not_taken_for_a_loss)
{
    assert_commands(NULL, NULL, START);
    json_t *view = view_of("down", "down", "up");
    json_object_set_new(view, "uptime_s", json_integer(10));
    assert_commands(json_incref(view), NULL, START "wardpostctl cluster recover --lost a,b;");
    json_object_set_new(view, "uptime_s", json_integer(0));
    assert_commands(json_incref(view), NULL, "wardpostctl cluster await-safe;");
    json_object_set_new(view, "asked", json_string("f"));
    assert_commands(view, NULL, "wardpostctl cluster await-safe;");
}

/* Takes the view. */
static bool first_step_names(json_t *view, const char *playground, const char *runbook)
{
    json_t *steps = ctl_next_steps(view, playground);
    bool found = strstr(json_string_value(json_object_get(json_array_get(steps, 0), "text")), runbook);
    json_decref(steps);
    json_decref(view);
    return found;
}

TEST(test_a_real_cluster_is_pointed_to_its_runbook)
{
    assert_true(first_step_names(view_of("down", "up", "up"), NULL, "runbooks/changed-address.md"));
    assert_true(first_step_names(view_of("down", "down", "up"), NULL, "runbooks/lost-site.md"));
    assert_false(first_step_names(view_of("down", "down", "up"), "playground", "runbooks/"));
}

TEST(test_the_last_copy_is_started_first)
{
    assert_commands(view_of("down", "emptied", "emptied"), NULL,
        START "wardpostctl cluster recover --backup FILE --lost a,b,c;");
}

TEST(test_admission_is_advised_only_if_a_cluster_is_known)
{
    json_t *view = view_of("down", "down", "down");
    json_object_set_new(view, "asked", json_string("f"));
    assert_commands(json_incref(view), NULL,
        "wardpostctl cluster status;wardpostctl cluster init inventory.yaml --for-restore;"
        "wardpostctl backup restore FILE;");
    json_object_set_new(view, "roster_version", json_integer(7));
    assert_commands(view, NULL, "wardpostctl cluster admit BUNDLE --wait;");
}

TEST(test_upkeep_alarms_name_their_command_once)
{
    json_t *view = view_of("up", "up", "up");
    json_object_set_new(view, "alarms",
        json_pack("[{ss}{ss}{ss}{ss}{ss}]", "alarm", "gateway-down", "alarm", "certificate-expired", "alarm",
            "certificate-expiring", "alarm", "backup-overdue", "alarm", "archive-silent"));
    assert_commands(json_incref(view), "playground", "");
    assert_commands(view, NULL,
        "wardpostctl cluster init inventory.yaml && "
        "ansible-playbook -i wardpost-cluster/hosts.json /usr/share/wardpost/ansible/site.yml;"
        "systemctl start wardpost-gateway;systemctl start wardpost-backup;systemctl start wardpost-archive;");
}

static size_t issuer_warnings(const char *dir, uint64_t days_ahead)
{
    json_t *warnings = json_array();
    ctl_authority_expiry_warn(dir, wp_clock_wall_ms() + days_ahead * 86400000, warnings);
    size_t count = json_array_size(warnings);
    json_decref(warnings);
    return count;
}

TEST(test_rotation_is_advised_before_the_issuer_expires)
{
    char dir[] = "/tmp/wp-issuer-XXXXXX", text[256];
    assert_non_null(mkdtemp(dir));
    assert_int_equal(issuer_warnings(dir, 2000), 0);
    assert_int_equal(ctl_authority_make(dir, "0123456789abcdef", text, sizeof text), 0);
    assert_int_equal(issuer_warnings(dir, 1730), 0); /* An issuer lasts 1,825 days. */
    assert_int_equal(issuer_warnings(dir, 1740), 1);
    assert_int_equal(issuer_warnings(dir, 2000), 1);
    snprintf(text, sizeof text, "%s/issuer.key", dir);
    unlink(text);
    snprintf(text, sizeof text, "%s/root.key", dir);
    unlink(text);
    assert_int_equal(rmdir(dir), 0);
}

TEST(test_the_directory_is_quoted)
{
    assert_commands(view_of("down", "up", "up"), "playground", "wardpostctl playground up;");
    assert_commands(
        view_of("down", "up", "up"), "kim's ward", "wardpostctl playground up --dir 'kim'\\''s ward';");
}

TEST(test_a_gateway_may_need_a_restart_after_a_restore)
{
    json_t *view = view_of("up", "up", "up");
    json_object_set_new(view, "gateways", json_pack("[{s:b}]", "up", false));
    assert_commands(json_incref(view), NULL, "systemctl start wardpost-gateway;");
    json_object_set_new(view, "epoch", json_integer(1800000000));
    assert_commands(view, NULL, "systemctl start wardpost-gateway;systemctl restart wardpost-gateway;");
}

TEST(test_a_roster_without_a_leader_may_be_outdated)
{
    json_t *view = json_pack("{s:[{s:n}{s:s}]}", "shards", "leader", "leader", "c");
    assert_false(ctl_roster_is_current(view));
    json_object_set_new(json_array_get(json_object_get(view, "shards"), 0), "leader", json_string("c"));
    assert_true(ctl_roster_is_current(view));
    json_decref(view);
}
